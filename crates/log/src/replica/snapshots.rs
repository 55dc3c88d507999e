//! Snapshots: all that is applied, for a replica that is further behind than the log goes back, and
//! for the disk.
//!
//! `applied slots │ time │ terms │ sessions │ members │ the state of the machine`
//!
//! The members are text. Once the cluster has a charter, four lines come before them:
//!
//! ```text
//!   head 2
//!   cluster ID FOUNDER..
//!   history HASH            0 if the slot with the charter is not applied
//!   removed LIFE..
//! ```
//!
//! After the first seal the format is `head 3`, and its second line is `segment FIRST ORDERING`. While
//! an algorithm is abandoned it is `head 4`, which has `abandoned ORDERING=CAUSE ..` before that line.
//! Once a directory has been replaced, `head 5` and the line `holders ..` precede all that.
//! While the clock of the log has an offset, `head 6` and the line `offset MILLISECONDS` come first.

use super::Replica;
use super::integrity::History;
use super::leadership::Term;
use super::log::Log;
use super::sessions::{LastCommands, Sessions};
use crate::cluster::holders::Holders;
use crate::cluster::members::Members;
use crate::cluster::{Charter, ClusterId};
use crate::error::{MachineStep, ReplicaError};
use crate::injected_bug::{Bug, injected};
use crate::machine::{FaultCell, Frozen, InnerMachine, SnapshotReader, SnapshotWriter};
use crate::ordering::segment::{Abandoned, Segment};
use heardof_core::Pid;
use std::collections::BTreeMap;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::Arc;

const FORMAT: &str = "head 2\n";
const FORMAT_WITH_SEGMENT: &str = "head 3\n";
const FORMAT_WITH_ABANDONED: &str = "head 4\n";
const FORMAT_WITH_HOLDERS: &str = "head 5\n";
const FORMAT_WITH_OFFSET: &str = "head 6\noffset ";
/// No log has more slots, so that sums of slots do not overflow.
const MAX_APPLIED: u64 = i64::MAX as u64;

/// What a snapshot holds besides the state of the machine.
pub(super) struct Head {
    pub(super) applied: u64,
    /// The time of the log.
    pub(super) time: u64,
    offset: i64,
    terms: Vec<Term>,
    pub(super) sessions: Sessions,
    pub(super) members: Members,
    charter: Option<Charter>,
    history: History,
    removed: Vec<u64>,
    holders: Holders,
    segment: Segment,
    abandoned: Abandoned,
}

impl Head {
    /// What a snapshot begins with, and the rest.
    pub(super) fn read(snapshot: &[u8]) -> Option<(Head, &[u8])> {
        let mut rest = snapshot;
        let mut word = || {
            let (word, more) = rest.split_first_chunk::<8>()?;
            rest = more;
            Some(u64::from_le_bytes(*word))
        };
        let (applied, time) = (word()?, word()?);
        let terms = (0..word()?)
            .map(|_| Some(Term { from: word()?, leader: Pid::new(word()? as usize) }))
            .collect::<Option<_>>()?;
        let sessions = (0..word()?)
            .map(|_| {
                let (incarnation, count) = (word()?, word()?);
                let numbers =
                    (0..count).map(|_| word().map(|last| last as u32)).collect::<Option<_>>()?;
                Some(LastCommands { incarnation, numbers })
            })
            .collect::<Option<_>>()?;
        let length = word()?;
        let (text, state) = rest.split_at_checked(length as usize)?;
        let (mut text, mut charter, mut history, mut removed) =
            (std::str::from_utf8(text).ok()?, None, None, vec![]);
        let mut offset = 0;
        if let Some(rest) = text.strip_prefix(FORMAT_WITH_OFFSET) {
            let (number, rest) = rest.split_once('\n')?;
            offset = number.parse().ok()?;
            text = rest;
        }
        let mut holders = Holders::default();
        if let Some(rest) = text.strip_prefix(FORMAT_WITH_HOLDERS) {
            let (line, rest) = rest.split_once('\n')?;
            holders = Holders::parse(line)?;
            text = rest;
        }
        let (abandoned, with_segment) = match text.strip_prefix(FORMAT_WITH_ABANDONED) {
            Some(rest) => {
                let (abandoned, rest) = rest.split_once('\n')?;
                (Abandoned::parse(abandoned)?, Some(rest))
            }
            None => (Abandoned::default(), text.strip_prefix(FORMAT_WITH_SEGMENT)),
        };
        let (segment, extended) = match with_segment {
            Some(rest) => {
                let (segment, extended) = rest.split_once('\n')?;
                (Segment::parse(segment)?, Some(extended))
            }
            None => (Segment::default(), text.strip_prefix(FORMAT)),
        };
        if segment.first > applied || applied > MAX_APPLIED {
            return None;
        }
        if let Some(extended) = extended {
            let [cluster, hash, lives, members] = extended.splitn(4, '\n').collect::<Vec<_>>()[..]
            else {
                return None;
            };
            (text, charter) = (members, Some(cluster.parse().ok()?));
            history = std::num::NonZeroU64::new(hash.strip_prefix("history ")?.parse().ok()?);
            removed = lives
                .strip_prefix("removed")?
                .split_whitespace()
                .map(|life| life.parse().ok())
                .collect::<Option<_>>()?;
        }
        Some((
            Head {
                applied,
                time,
                offset,
                terms,
                sessions: Sessions(sessions),
                members: Members::parse(text)?,
                charter,
                history,
                removed,
                holders,
                segment,
                abandoned,
            },
            state,
        ))
    }
}

/// Separates the head of a snapshot that arrives in pieces from the state of the machine.
#[derive(Default)]
pub(crate) struct HeadSplitter {
    head: Vec<u8>,
    is_complete: bool,
}

impl HeadSplitter {
    /// Takes the next piece, and gives `state` what belongs to the machine.
    pub(crate) fn put(&mut self, piece: &[u8], state: impl FnOnce(&[u8])) {
        if self.is_complete {
            return state(piece);
        }
        self.head.extend_from_slice(piece);
        if let Some((_, rest)) = Head::read(&self.head) {
            state(rest);
            self.head.truncate(self.head.len() - rest.len());
            self.is_complete = true;
        }
    }

    pub(crate) fn bytes(&self) -> &[u8] {
        &self.head
    }

    pub(crate) fn is_complete(&self) -> bool {
        self.is_complete
    }

    pub(crate) fn members(&self) -> Vec<crate::Member> {
        Head::read(&self.head).map(|(head, _)| head.members.list).unwrap_or_default()
    }

    /// The applied slots, the time of the log, and the cluster; `None` if no head was found.
    pub(crate) fn position(&self) -> Option<(u64, u64, Option<ClusterId>)> {
        Head::read(&self.head)
            .map(|(head, _)| (head.applied, head.time, head.charter.map(|charter| charter.id)))
    }
}

impl<S: InnerMachine> Replica<S> {
    /// A snapshot of the applied state.
    pub fn snapshot(&self) -> Vec<u8> {
        self.freeze()()
    }

    /// Freezes the current state. The returned function writes its snapshot.
    pub fn freeze(&self) -> Box<dyn FnOnce() -> Vec<u8> + Send> {
        let write = self.frozen();
        Box::new(move || {
            let mut out = vec![];
            write(&mut out);
            out
        })
    }

    /// The same, appended.
    pub(crate) fn frozen(&self) -> Frozen {
        let (head, machine) = (self.snapshot_head(), self.machine.freeze());
        Box::new(move |out| {
            out.extend_from_slice(&head);
            machine(out);
        })
    }

    /// The same in pieces. A failure or a panic of the machine fails only this copy, and `fault`
    /// gets the reason.
    pub(crate) fn writer(&self, fault: &FaultCell) -> SnapshotWriter {
        let head = self.snapshot_head();
        let machine =
            catch_unwind(AssertUnwindSafe(|| self.machine.reporting_writer(fault.clone()))).ok();
        let fault = fault.clone();
        Arc::new(move |take| {
            let is_whole = machine.as_ref().and_then(|machine| {
                catch_unwind(AssertUnwindSafe(|| take(&head) && machine(take))).ok()
            });
            if is_whole.is_none() {
                fault.set("the state machine has panicked");
            }
            is_whole == Some(true)
        })
    }

    /// What a snapshot holds besides the state of the machine, which follows.
    pub(crate) fn head(&self) -> Vec<u8> {
        let mut head = vec![];
        let mut put = |word: u64| head.extend_from_slice(&word.to_le_bytes());
        put(self.applied - u64::from(injected(Bug::SnapshotBehind)));
        put(self.clock.log);
        let terms = self.leadership.terms();
        put(terms.len() as u64);
        terms.iter().for_each(|term| {
            [term.from, term.leader.index() as u64].into_iter().for_each(&mut put)
        });
        let sessions = if injected(Bug::SessionsLost) { &[][..] } else { &self.sessions.0 };
        put(sessions.len() as u64);
        for LastCommands { incarnation, numbers } in sessions {
            put(*incarnation);
            put(numbers.len() as u64);
            numbers.iter().for_each(|last| put((*last).into()));
        }
        let mut members = self.membership.members().to_string();
        if let Some(charter) = self.charter() {
            let history = self.integrity.history.map_or(0, u64::from);
            let removed: String =
                self.membership.removed().iter().map(|life| format!(" {life}")).collect();
            let format = match self.segment() {
                segment if !self.chain.abandoned().is_empty() => {
                    format!("{FORMAT_WITH_ABANDONED}{}\n{segment}\n", self.chain.abandoned())
                }
                Segment { first: 0, .. } => FORMAT.into(),
                segment => format!("{FORMAT_WITH_SEGMENT}{segment}\n"),
            };
            members = format!("{format}{charter}\nhistory {history}\nremoved{removed}\n{members}");
        }
        let holders = self.membership.holders();
        if !holders.is_empty() {
            members = format!("{FORMAT_WITH_HOLDERS}{holders}\n{members}");
        }
        if self.clock.applied_offset() != 0 {
            members = format!("{FORMAT_WITH_OFFSET}{}\n{members}", self.clock.applied_offset());
        }
        put(members.len() as u64);
        head.extend_from_slice(members.as_bytes());
        head
    }

    /// Takes the state of another replica, if that has applied more. Returns the sessions of own
    /// clients some of whose commands were executed meanwhile: their answers are lost. `None`: the
    /// snapshot cannot be read, or contradicts what this replica has applied; then the replica has
    /// stopped.
    pub fn restore(&mut self, snapshot: &[u8]) -> Option<Vec<u32>> {
        self.take_state(snapshot, |machine, state| machine.restore(state))
    }

    /// The same for a state that was read already, and what came before it. `is_readable`: the
    /// reader has taken all of it.
    pub(crate) fn adopt(
        &mut self,
        head: &[u8],
        reader: Box<dyn SnapshotReader>,
        is_readable: bool,
    ) -> Option<Vec<u32>> {
        // The machine gets an unsuccessful reader, too, so that it can report the cause.
        self.take_state(head, |machine, rest| {
            rest.is_empty() && machine.adopt(reader) && is_readable
        })
    }

    pub(super) fn take_state(
        &mut self,
        snapshot: &[u8],
        restore: impl FnOnce(&mut S, &[u8]) -> bool,
    ) -> Option<Vec<u32>> {
        let Some((
            Head {
                applied,
                time,
                offset,
                terms,
                sessions,
                members,
                charter,
                history,
                removed,
                holders,
                segment,
                abandoned,
            },
            state,
        )) = Head::read(snapshot)
        else {
            self.fail_machine(MachineStep::ReadSnapshot);
            return None;
        };
        if applied <= self.applied {
            return Some(vec![]);
        }
        charter.into_iter().for_each(|charter| self.adopt_charter(charter));
        if !sessions.include(&self.sessions) && !injected(Bug::ConflictIgnored) {
            self.fail(ReplicaError::Conflict { slot: self.applied });
        }
        self.machine.enter_slot(applied);
        if !self.has_failed()
            && !restore(&mut self.machine, state)
            && !injected(Bug::RestoreUnchecked)
        {
            self.fail_machine(MachineStep::ReadSnapshot);
        }
        if self.has_failed() {
            return None;
        }
        let before = self.applied;
        assert!(applied > before, "a snapshot moves the replica forward");
        self.catch_up.skip(before, applied);
        self.decisions.skip(before, applied - before);
        (self.applied, self.sessions, self.log) = (applied, sessions, Log::default());
        self.integrity.history = history;
        self.leadership.set_terms(terms);
        let place = self.membership.restore(members, removed, self.voter(before));
        self.update_place(place);
        if let Some(ended) = self.chain.restore(segment, abandoned) {
            self.enter_segment(&ended, before);
        }
        self.membership.restore_holders(holders);
        self.follow_holder();
        self.proposals.skip_to(applied);
        let mut unanswered: BTreeMap<u32, usize> = BTreeMap::new();
        self.commands
            .sessions()
            .into_iter()
            .for_each(|session| *unanswered.entry(session).or_default() += 1);
        self.send_again();
        self.commands
            .sessions()
            .into_iter()
            .for_each(|session| *unanswered.entry(session).or_default() -= 1);
        unanswered.retain(|_, count| *count > 0);
        unanswered.keys().for_each(|session| self.forget_reads(*session));
        self.restore_time(time, offset);
        self.machine.time(time);
        self.advance();
        Some(unanswered.into_keys().collect())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::machine::Plain;

    #[test]
    fn a_snapshot_with_an_impossible_position_is_refused() {
        let new = || Replica::new(Pid::new(0), 1, 7, Plain::default());
        for (applied, first, is_taken) in
            [(5, 5, true), (5, 6, false), (MAX_APPLIED, 1, true), (MAX_APPLIED + 1, 1, false)]
        {
            let mut source = new();
            source.apply_charter("cluster a 1".parse().expect("a charter"));
            source.applied = applied;
            source.chain.restore(Segment { first, ..Segment::default() }, Abandoned::default());
            assert_eq!(new().restore(&source.snapshot()).is_some(), is_taken, "{applied}, {first}");
        }
    }
}
