//! Subscribers that move between replicas. Each keeps its position and the hash of the commands so
//! far, and nothing else.
//!
//! A subscriber that is told `Lagged` tries another replica, or begins again with
//! `read_and_subscribe`.

use super::application::{Feed, Handle, Later, poll};
use super::ledger::{Answer, extend_hash};
use super::oracle::{Cursor, Oracle};
use crate::SubscriptionError;
use heardof_sim::platform::Random;
use std::task::Poll;

/// The subscriber at one replica.
#[derive(Default)]
pub(super) enum Subscriber {
    #[default]
    Absent,
    Reading(Later<(Answer, u64, Feed)>),
    Following(Cursor, Feed),
}

impl Subscriber {
    /// Lets a subscriber come, take its entries, or leave.
    pub(super) fn act(&mut self, log: &dyn Handle, random: &mut Random, oracle: &mut Oracle) {
        match self {
            Subscriber::Absent if random.one_in(4) => {
                *self = match oracle.cursors.pop_front() {
                    Some(cursor) => {
                        oracle.count("resumed subscriptions");
                        Subscriber::Following(cursor, log.subscribe(cursor.index))
                    }
                    None if random.one_in(4) => {
                        Subscriber::Following(Cursor::default(), log.subscribe(0))
                    }
                    None => Subscriber::Reading(log.read_and_subscribe()),
                }
            }
            Subscriber::Absent => {}
            _ if random.one_in(16) => self.leave(oracle),
            _ => {
                if let Some(cursor) = self.take_entries(oracle).filter(|_| random.one_in(2)) {
                    oracle.cursors.push_back(cursor);
                }
            }
        }
    }

    /// Takes the entries that are there. Returns the cursor if the replica cannot serve it.
    pub(super) fn take_entries(&mut self, oracle: &mut Oracle) -> Option<Cursor> {
        if let Subscriber::Reading(read) = self
            && let Poll::Ready(read) = poll(read)
        {
            *self = read.map_or(Subscriber::Absent, |(Answer { count, hash, .. }, index, feed)| {
                oracle.count("subscriptions that begin with a read");
                Subscriber::Following(Cursor { index, count, hash }, feed)
            });
        }
        let Subscriber::Following(cursor, feed) = self else { return None };
        let error = loop {
            match feed() {
                Ok(Some(applied)) if applied.command.id == 0 => {}
                Ok(Some(applied)) => {
                    assert!(applied.index > cursor.index, "the indices of a subscription increase");
                    *cursor = Cursor {
                        index: applied.index,
                        count: cursor.count + 1,
                        hash: extend_hash(cursor.hash, applied.command.id),
                    };
                    oracle.deliver(*cursor, &applied);
                }
                Ok(None) => return None,
                Err(error) => break error,
            }
        };
        if let SubscriptionError::Lagged { missed_until } = error {
            // After a rollback its position may be that of the other history.
            let is_behind = missed_until > cursor.index;
            assert!(is_behind || oracle.is_suspended, "a subscriber that lags is behind");
            oracle.count("subscribers that lag");
        }
        let cursor = *cursor;
        *self = Subscriber::Absent;
        Some(cursor)
    }

    /// The subscriber goes on at another replica, or at this one after its restart.
    pub(super) fn leave(&mut self, oracle: &mut Oracle) {
        if let Subscriber::Following(cursor, _) = std::mem::take(self) {
            oracle.cursors.push_back(cursor);
        }
    }

    /// How many commands it has seen, if it follows the replica.
    pub(super) fn count(&self) -> Option<u32> {
        if let Subscriber::Following(cursor, _) = self { Some(cursor.count) } else { None }
    }
}
