//! The reads of this program that have no answer yet.

use super::answering::Answering;
use super::claim::Claim;
use super::clock::AttemptClock;
use crate::Error;
use crate::activity::Activity;
use crate::deployment::panics::Delivery;
use crate::injected_bug::{Bug, injected};
use crate::state::command::{Record, RecordKind};
use std::any::Any;
use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

/// Which state a read needs.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Freshness {
    /// Whatever this replica has applied.
    Applied,
    /// It has all commands that were answered anywhere before.
    Current,
    /// A current one, in a log whose clock is current, too.
    Timed,
    /// A current one that its own storage has committed.
    Committed,
}

impl Freshness {
    pub(crate) const COUNT: usize = Freshness::Committed as usize + 1;
}

/// What a read sees.
#[derive(Clone, Copy)]
pub(crate) struct View<'a> {
    /// It has the type of the handle that asks.
    pub(crate) state: &'a dyn Any,
    /// Where a subscription to the following commands begins.
    pub(crate) last_index: u64,
    /// That of the last slot, in milliseconds.
    pub(crate) time: u64,
    /// Its own storage has executed commands since its last commit.
    pub(crate) has_open_batch: bool,
    pub(crate) activity: &'a Arc<Activity>,
}

/// A closure that reads the state and answers.
type Read = Box<dyn FnOnce(Result<View<'_>, Error>, Answering) -> Option<Delivery> + Send>;

/// Whether the state takes a read at this monotonic time.
pub(crate) type Admits = fn(&dyn Any, Duration) -> bool;

pub(crate) struct Question {
    pub(crate) freshness: Freshness,
    pub(crate) read: Read,
    /// `None` if the state takes it at any time.
    pub(crate) admits: Option<Admits>,
    /// `None` if the replica itself asks.
    pub(crate) claim: Option<Claim>,
}

impl Question {
    /// Calls `then` when this replica has applied all that was answered anywhere before.
    pub(crate) fn barrier(then: impl FnOnce() + Send + 'static) -> Question {
        let read: Read = Box::new(move |view, _| {
            if view.is_ok() {
                then();
            }
            None
        });
        Question { freshness: Freshness::Current, read, admits: None, claim: None }
    }

    pub(crate) fn fail(self, why: Error) {
        (self.read)(Err(why), Answering::Now);
    }

    fn is_wanted(&self) -> bool {
        !self.claim.as_ref().is_some_and(Claim::is_withdrawn) || injected(Bug::ExpiredReadRuns)
    }
}

/// A [barrier](Question::barrier) that its owner polls.
pub(crate) struct Barrier(Arc<AtomicBool>);

impl Barrier {
    pub(crate) fn ask(questions: &mut Questions) -> Barrier {
        let has_passed = Arc::new(AtomicBool::new(false));
        let barrier = Barrier(has_passed.clone());
        questions.put(Question::barrier(move || has_passed.store(true, Ordering::Relaxed)));
        barrier
    }

    pub(crate) fn has_passed(&self) -> bool {
        self.0.load(Ordering::Relaxed)
    }
}

/// How many reads of callers have ended, for the metrics.
#[derive(Default)]
pub(crate) struct Ended {
    pub(crate) by_freshness: [u64; Freshness::COUNT],
    /// Those of them that have not run, because their callers had given up.
    pub(crate) abandoned: u64,
}

/// Whether a question is still wanted. Otherwise it is counted as abandoned.
fn is_kept(question: &Question, ended: &mut Option<Ended>) -> bool {
    let is_wanted = question.is_wanted();
    if !is_wanted {
        let ended = ended.get_or_insert_default();
        ended.by_freshness[question.freshness as usize] += 1;
        ended.abandoned += 1;
    }
    is_wanted
}

pub(crate) struct Questions {
    pub(crate) incarnation: u64,
    open: BTreeMap<u64, Question>,
    /// Those that the replica does not have.
    unasked: VecDeque<u64>,
    /// The same for those that need no other replica.
    stale: VecDeque<u64>,
    /// The state is current enough for these, but its storage has not committed it.
    awaiting_commit: Vec<Question>,
    /// The state has not [admitted](Admits) these. The next sweep asks them again.
    postponed: Vec<Question>,
    /// These wait for a state with this index in place of a cache.
    parked: BTreeMap<u64, u64>,
    next_number: u64,
    /// No later question is [timed](Freshness::Timed).
    last_timed: u64,
    ended: Option<Ended>,
}

impl Questions {
    pub(crate) fn new(incarnation: u64) -> Questions {
        Questions {
            incarnation,
            open: BTreeMap::new(),
            unasked: VecDeque::new(),
            stale: VecDeque::new(),
            awaiting_commit: vec![],
            postponed: vec![],
            parked: BTreeMap::new(),
            next_number: 1,
            last_timed: 0,
            ended: None,
        }
    }

    pub(crate) fn len(&self) -> usize {
        self.open.len() + self.awaiting_commit.len() + self.postponed.len()
    }

    pub(crate) fn has_unasked(&self) -> bool {
        !self.unasked.is_empty()
    }

    /// Whether an open question may be a timed one.
    #[inline]
    pub(crate) fn need_time(&self) -> bool {
        self.last_timed > 0 && self.open.keys().next().is_some_and(|it| *it <= self.last_timed)
    }

    pub(crate) fn put(&mut self, question: Question) {
        match question.freshness {
            Freshness::Applied => self.stale.push_back(self.next_number),
            Freshness::Current | Freshness::Committed => self.unasked.push_back(self.next_number),
            Freshness::Timed => {
                self.last_timed = self.next_number;
                self.unasked.push_back(self.next_number);
            }
        }
        self.open.insert(self.next_number, question);
        self.next_number += 1;
    }

    /// The next question for the replica, as a record.
    pub(crate) fn ask(&mut self) -> Option<Vec<u8>> {
        self.unasked.pop_front().map(|number| self.record(number))
    }

    /// The next question that the replica answers at once, as a record.
    #[inline]
    pub(crate) fn ask_stale(&mut self) -> Option<Vec<u8>> {
        self.stale.pop_front().map(|number| self.record(number))
    }

    fn record(&self, number: u64) -> Vec<u8> {
        let incarnation = self.incarnation;
        let mut record = Vec::new();
        Record { kind: RecordKind::Read, version: 0, incarnation, number, bytes: &[] }
            .write(&mut record);
        record
    }

    /// Questions get new numbers: the replica may still have the old ones.
    pub(crate) fn ask_again(&mut self) {
        self.unasked.clear();
        self.stale.clear();
        self.parked.clear();
        for question in std::mem::take(&mut self.open).into_values() {
            self.put(question);
        }
    }

    pub(crate) fn park(&mut self, number: u64, index: u64) {
        self.parked.insert(number, index);
    }

    /// Returns the parked questions that a state with this index answers, and asks the others again.
    pub(crate) fn unpark(&mut self, index: u64) -> Vec<Question> {
        let mut answerable = vec![];
        for (number, needed) in std::mem::take(&mut self.parked) {
            match self.take(number) {
                Some(question) if needed <= index => answerable.push(question),
                question => question.into_iter().for_each(|question| self.put(question)),
            }
        }
        answerable
    }

    pub(crate) fn has_caller(&self, number: u64) -> bool {
        self.open.get(&number).is_some_and(|question| question.claim.is_some())
    }

    pub(crate) fn take(&mut self, number: u64) -> Option<Question> {
        self.open.remove(&number).filter(|question| is_kept(question, &mut self.ended))
    }

    /// Returns the question if it is to be answered now, and postpones it otherwise.
    pub(crate) fn admit(
        &mut self,
        question: Question,
        view: View<'_>,
        clock: &AttemptClock,
    ) -> Option<Question> {
        let now = || Duration::from_millis(clock.monotonic_time());
        if question.admits.is_some_and(|admits| !admits(view.state, now())) {
            self.postponed.push(question);
            return None;
        }

        if question.claim.is_some() {
            self.ended.get_or_insert_default().by_freshness[question.freshness as usize] += 1;
        }
        Some(question)
    }

    /// The reads that have ended since the last call, if there are any.
    #[inline]
    pub(crate) fn take_ended(&mut self) -> Option<Ended> {
        self.ended.take()
    }

    pub(crate) fn await_commit(&mut self, question: Question) {
        self.awaiting_commit.push(question);
    }

    pub(crate) fn take_awaiting(&mut self) -> impl Iterator<Item = Question> + use<> {
        self.awaiting_commit.retain(|question| is_kept(question, &mut self.ended));
        std::mem::take(&mut self.awaiting_commit).into_iter()
    }

    /// Asks the postponed questions again, and frees those that nobody waits for.
    pub(crate) fn sweep(&mut self) {
        std::mem::take(&mut self.postponed).into_iter().for_each(|question| self.put(question));

        self.open.retain(|_, question| is_kept(question, &mut self.ended));
        self.awaiting_commit.retain(|question| is_kept(question, &mut self.ended));
        self.unasked.retain(|number| self.open.contains_key(number));
        self.parked.retain(|number, _| self.open.contains_key(number));
    }

    /// Answers all with this error.
    pub(crate) fn fail(&mut self, why: &Error) {
        let open = std::mem::take(&mut self.open).into_values();
        for question in open.chain(self.awaiting_commit.drain(..)).chain(self.postponed.drain(..)) {
            question.fail(why.clone());
        }
    }
}
