//! The commands of this replica's own clients, from `submit` until they are applied here.
//!
//! ```text
//!   records  │ proposed or forwarded │ not sent yet │
//!            0                     sent            end
//! ```
//!
//! A command stays in `records` until it is applied, so that it can be sent again: a leader may
//! stop, and a proposal may lose its slot to another one. Every replica executes only the next
//! command of a session, so a command that is sent twice is executed once.

use super::retry::{CommandId, Retry};
use super::window::MIN_BYTES;
use super::{Replica, WINDOW};
use crate::batch::{Batch, Record, Records, put_command, speakers, whole};
use crate::machine::InnerMachine;
use std::collections::BTreeSet;
use std::fmt;

/// Applied commands are removed when `records` has doubled and grown by so many bytes.
const GROWTH: usize = 1 << 20;
/// The capacity that `records` and `scratch` retain, which change places. A full window doubles and
/// grows within it.
pub(super) const ROOM: usize = 2 * MIN_BYTES + 2 * GROWTH;

/// Commands of own clients.
#[derive(Default)]
pub(super) struct Commands {
    /// Commands in the order in which they came. Some may be applied already.
    records: Vec<u8>,
    /// How many bytes of `records` were proposed or forwarded.
    sent: usize,
    /// How many had been before they were last to be sent again.
    exposed: usize,
    /// Sessions whose commands were abandoned, and may be executed nevertheless.
    retired: BTreeSet<u32>,
    /// The number of the last command, by session.
    numbers: Vec<u32>,
    /// How many commands are not applied.
    pub(super) open: u64,
    /// How many bytes of `records` they take.
    pub(super) open_bytes: usize,
    /// How many were applied.
    pub(super) applied: u64,
    /// The length of `records` when applied commands were last removed.
    compacted: usize,
    /// When commands were last sent again, the slots before this one had been proposed already: a
    /// command that is missing there is no new loss.
    resent_for: u64,
    /// Since the last turn a command has come, and none was open before.
    pub(super) has_first: bool,
    /// No command is forwarded: the replica is about to take the state of another one, which would
    /// not contain the answers.
    pub(super) on_hold: bool,
    /// Commands were forwarded while this replica did not vote, and so to any replica instead of
    /// the leader; or their route has ended with a segment or a connection.
    pub(super) are_misrouted: bool,
    pub(super) retry: Retry,
    /// Memory for records that are put together, used again and again.
    pub(super) scratch: Vec<u8>,
}

impl fmt::Debug for Commands {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} commands open, {} of {} bytes sent", self.open, self.sent, self.records.len())
    }
}

impl Commands {
    #[inline]
    pub(super) fn push(&mut self, session: u32, command: &[u8]) {
        let session_at = session as usize;
        if self.numbers.len() <= session_at {
            self.numbers.resize(session_at + 1, 0);
        }
        self.numbers[session_at] = self.numbers[session_at].wrapping_add(1);
        let before = self.records.len();
        put_command(&mut self.records, session, self.numbers[session_at], command);
        self.open_bytes += self.records.len() - before;
        self.has_first |= self.open == 0;
        self.open += 1;
    }

    /// The number of the next command in a session.
    pub(super) fn next_number(&self, session: u32) -> u32 {
        self.numbers.get(session as usize).copied().unwrap_or(0).wrapping_add(1)
    }

    /// Whether every command was proposed or forwarded.
    #[inline]
    pub(super) fn are_sent(&self) -> bool {
        self.sent == self.records.len()
    }

    #[inline]
    pub(super) fn unsent_bytes(&self) -> usize {
        self.records.len() - self.sent
    }

    /// Whether no command was sent, or all are to be sent again.
    pub(super) fn is_sent_afresh(&self) -> bool {
        self.sent == 0
    }

    /// The next commands to send, as many as fit into so many bytes.
    #[inline]
    pub(super) fn send(&mut self, room: usize) -> &[u8] {
        let from = self.sent;
        self.sent += whole(&self.records[from..], room);
        &self.records[from..self.sent]
    }

    /// Counts the next commands as sent, as far as these batches have them in their order. A later
    /// one would be dropped behind a gap. `own` is the incarnation of this replica.
    pub(super) fn skip_offered<'a>(&mut self, batches: impl Iterator<Item = &'a Batch>, own: u64) {
        for batch in batches {
            let mut origin = batch.origin();
            for record in batch.records() {
                if let Record::Origin(next) = record {
                    origin = next;
                } else if origin == own
                    && Records(&self.records[self.sent..]).next() == Some(record)
                {
                    self.sent += record.length();
                }
            }
        }
    }

    /// One command is applied, of so many bytes.
    #[inline]
    pub(super) fn is_applied(&mut self, length: usize) {
        self.open -= 1;
        self.applied += 1;
        self.open_bytes -= length;
    }

    #[inline]
    pub(super) fn is_retired(&self, session: u32) -> bool {
        !self.retired.is_empty() && self.retired.contains(&session)
    }

    /// Whether commands that are missing in this slot were lost since they were last sent again.
    pub(super) fn were_sent_for(&self, slot: u64) -> bool {
        slot >= self.resent_for
    }

    /// Whether applied commands take so much room that it is time to remove them.
    pub(super) fn are_many(&self) -> bool {
        self.records.len() > 2 * self.compacted + GROWTH
    }

    /// All commands are applied.
    pub(super) fn clear(&mut self) {
        (self.sent, self.exposed, self.compacted) = (0, 0, 0);
        self.records.clear();
        self.records.shrink_to(ROOM);
    }

    /// The sessions of all commands that are in memory.
    pub(super) fn sessions(&self) -> Vec<u32> {
        speakers(&self.records)
    }

    /// The oldest command.
    pub(super) fn oldest(&self) -> Option<CommandId> {
        Records(&self.records).next().and_then(|record| match record {
            Record::Command { session, number, .. } => Some(CommandId { session, number }),
            Record::Origin(_) => None,
        })
    }

    /// Removes the commands that are not `is_kept`. That also learns whether one has ever left.
    fn retain(&mut self, mut is_kept: impl FnMut(&Record<'_>, bool) -> bool) {
        let mut kept = std::mem::take(&mut self.scratch);
        kept.clear();
        kept.shrink_to(ROOM);
        let sent = std::mem::take(&mut self.sent);
        let exposed = std::mem::take(&mut self.exposed).max(sent);
        self.open = 0;

        let mut records = Records(&self.records);
        while let Some(record) = records.next() {
            let end = self.records.len() - records.0.len();
            if is_kept(&record, end <= exposed) {
                record.put(&mut kept);
                self.open += 1;
                self.sent = if end <= sent { kept.len() } else { self.sent };
                self.exposed = if end <= exposed { kept.len() } else { self.exposed };
            }
        }
        assert!(records.0.is_empty(), "own commands are whole records");

        self.scratch = std::mem::replace(&mut self.records, kept);
        self.compacted = self.records.len();
        self.open_bytes = self.records.len();
    }

    /// Drops the commands of these sessions. None is applied, and `last` has the number before them.
    /// Returns the sessions that may be used again.
    fn abandon(&mut self, sessions: &[u32], last: impl Fn(u32) -> u32) -> Vec<u32> {
        let abandoned = BTreeSet::from_iter(sessions.iter().copied());
        let mut retired = BTreeSet::new();
        self.retain(|record, is_exposed| match record {
            Record::Command { session, .. } if abandoned.contains(session) => {
                retired.extend(is_exposed.then_some(*session));
                false
            }
            _ => true,
        });

        // A copy that is on its way would be taken for the next command with its number.
        let reusable = Vec::from_iter(abandoned.difference(&retired).copied());
        for session in &reusable {
            self.numbers.get_mut(*session as usize).into_iter().for_each(|it| *it = last(*session));
        }
        self.retired.extend(retired);
        reusable
    }
}

impl<S: InnerMachine> Replica<S> {
    /// Removes own commands that are applied.
    pub(super) fn remove_applied(&mut self) {
        let own = self.sessions.of(self.incarnation);
        self.commands.retain(|record, _| self.sessions.is_new(own, record));
    }

    pub(crate) fn has_open_commands(&mut self, session: u32) -> bool {
        let own = self.sessions.of(self.incarnation);
        self.next(session).wrapping_sub(1) != self.sessions.last(own, session)
    }

    /// Sends no open command of these sessions again. Returns those that may be used again.
    pub(crate) fn abandon(&mut self, sessions: &[u32]) -> Vec<u32> {
        self.remove_applied();
        if self.has_algorithm() {
            self.offers.drop_commands();
            self.send_again();
        }

        let own = self.sessions.of(self.incarnation);
        self.commands.abandon(sessions, |session| self.sessions.last(own, session))
    }

    /// Has all own commands sent again that are not applied.
    pub(super) fn send_again(&mut self) {
        self.commands.resent_for = if self.leader() == self.me && !self.has_algorithm() {
            self.proposals.next
        } else {
            self.applied + WINDOW
        };
        self.remove_applied();
        self.commands.sent = 0;
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::batch::put_origin;

    /// A batch of incarnation 7 with these commands of session 0, each with its incarnation.
    fn batch(commands: &[(u64, u32)]) -> Batch {
        let mut records = vec![];
        for (origin, number) in commands {
            put_origin(&mut records, *origin);
            put_command(&mut records, 0, *number, b"command");
        }
        Batch::new(7, 1, None, 0, &records)
    }

    #[test]
    fn only_own_commands_without_a_gap_count_as_offered() {
        for (offered, next) in [
            (vec![batch(&[(7, 1)]), batch(&[(8, 1), (7, 2)])], 3),
            (vec![batch(&[(7, 2)]), batch(&[(7, 1), (7, 3)])], 2),
            (vec![batch(&[(8, 1), (7, 2)])], 1),
        ] {
            let mut commands = Commands::default();
            (0..3).for_each(|_| commands.push(0, b"command"));
            commands.skip_offered(offered.iter(), 7);

            let first = Records(commands.send(usize::MAX)).next();
            assert_eq!(
                first,
                Some(Record::Command { session: 0, number: next, bytes: b"command" })
            );
        }
    }
}
