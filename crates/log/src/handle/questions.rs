//! The reads of this program that have no answer yet.

use super::answering::Answering;
use super::command::{Record, RecordKind};
use super::panics::Delivery;
use crate::Error;
use std::any::Any;
use std::collections::{BTreeMap, VecDeque};

/// What a read sees.
pub(crate) struct View<'a> {
    /// It has the type of the handle that asks.
    pub(crate) state: &'a dyn Any,
    /// Where a subscription to the following commands begins.
    pub(crate) last_index: u64,
}

/// A closure that reads the state and answers.
pub(crate) type Question =
    Box<dyn FnOnce(Result<View<'_>, Error>, Answering) -> Option<Delivery> + Send>;

pub(crate) struct Questions {
    incarnation: u64,
    open: BTreeMap<u64, Question>,
    /// Those that the replica does not have.
    unasked: VecDeque<u64>,
    next_number: u64,
}

impl Questions {
    pub(crate) fn new(incarnation: u64) -> Questions {
        Questions { incarnation, open: BTreeMap::new(), unasked: VecDeque::new(), next_number: 1 }
    }

    pub(crate) fn len(&self) -> usize {
        self.open.len()
    }

    pub(crate) fn has_unasked(&self) -> bool {
        !self.unasked.is_empty()
    }

    pub(crate) fn put(&mut self, question: Question) {
        self.unasked.push_back(self.next_number);
        self.open.insert(self.next_number, question);
        self.next_number += 1;
    }

    /// The next question for the replica, as a record.
    pub(crate) fn ask(&mut self) -> Option<Vec<u8>> {
        let number = self.unasked.pop_front()?;
        let incarnation = self.incarnation;
        let mut record = Vec::new();
        Record { kind: RecordKind::Read, version: 0, incarnation, number, bytes: &[] }
            .write(&mut record);
        Some(record)
    }

    /// Questions get new numbers: the replica may still have the old ones.
    pub(crate) fn ask_again(&mut self) {
        self.unasked.clear();
        for question in std::mem::take(&mut self.open).into_values() {
            self.put(question);
        }
    }

    pub(crate) fn take(&mut self, number: u64) -> Option<Question> {
        self.open.remove(&number)
    }

    /// Answers all with this error.
    pub(crate) fn fail(&mut self, why: &Error) {
        for question in std::mem::take(&mut self.open).into_values() {
            question(Err(why.clone()), Answering::Now);
        }
    }
}
