//! Snapshots: all that is applied, for a replica that is further behind than the log goes back, and for the disk.
//!
//! `applied slots │ time │ terms │ sessions │ members │ the state of the machine`

use super::Replica;
use super::leadership::Term;
use super::log::Log;
use crate::injected_bug::{Bug, injected};
use crate::machine::{Frozen, SnapshotReader, SnapshotWriter, StateMachine};
use crate::members::Members;
use crate::sessions::{LastCommands, Sessions};
use heardof_core::Pid;
use std::collections::BTreeMap;
use std::sync::Arc;

/// What a snapshot holds besides the state of the machine.
struct Head {
    applied: u64,
    /// The time of the log.
    time: u64,
    terms: Vec<Term>,
    sessions: Sessions,
    members: Members,
}

impl Head {
    /// What a snapshot begins with, and the rest.
    fn read(snapshot: &[u8]) -> Option<(Head, &[u8])> {
        let mut rest = snapshot;
        let mut word = || {
            let (word, more) = rest.split_first_chunk::<8>()?;
            rest = more;
            Some(u64::from_le_bytes(*word))
        };
        let (applied, time) = (word()?, word()?);
        let terms = (0..word()?).map(|_| Some(Term { from: word()?, leader: Pid::new(word()? as usize) })).collect::<Option<_>>()?;
        let sessions = (0..word()?)
            .map(|_| {
                let (incarnation, count) = (word()?, word()?);
                let numbers = (0..count).map(|_| word().map(|last| last as u32)).collect::<Option<_>>()?;
                Some(LastCommands { incarnation, numbers })
            })
            .collect::<Option<_>>()?;
        let length = word()?;
        let (members, state) = rest.split_at_checked(length as usize)?;
        let members = Members::parse(std::str::from_utf8(members).ok()?)?;
        Some((Head { applied, time, terms, sessions: Sessions(sessions), members }, state))
    }
}

/// How many bytes of a snapshot come before the state of the machine; `None`: more than these.
pub(crate) fn head_length(snapshot: &[u8]) -> Option<usize> {
    Head::read(snapshot).map(|(_, state)| snapshot.len() - state.len())
}

impl<S: StateMachine> Replica<S> {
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
        let (head, machine) = (self.head(), self.machine.freeze());
        Box::new(move |out| {
            out.extend_from_slice(&head);
            machine(out);
        })
    }

    /// The same in pieces.
    pub(crate) fn writer(&self) -> SnapshotWriter {
        let (head, machine) = (self.head(), self.machine.snapshot_writer());
        Arc::new(move |take| take(&head) && machine(take))
    }

    /// What a snapshot holds besides the state of the machine, which follows.
    pub(crate) fn head(&self) -> Vec<u8> {
        let mut head = vec![];
        let mut put = |word: u64| head.extend_from_slice(&word.to_le_bytes());
        put(self.applied - u64::from(injected(Bug::SnapshotBehind)));
        put(self.clock.log);
        let terms = self.leadership.terms();
        put(terms.len() as u64);
        terms.iter().for_each(|term| [term.from, term.leader.index() as u64].into_iter().for_each(&mut put));
        let sessions = if injected(Bug::SessionsLost) { &[][..] } else { &self.sessions.0 };
        put(sessions.len() as u64);
        for LastCommands { incarnation, numbers } in sessions {
            put(*incarnation);
            put(numbers.len() as u64);
            numbers.iter().for_each(|last| put((*last).into()));
        }
        let members = self.membership.members.to_string();
        put(members.len() as u64);
        head.extend_from_slice(members.as_bytes());
        head
    }

    /// Takes the state of another replica, if that has applied more. Returns the sessions of own clients some of whose commands were executed meanwhile: their
    /// answers are lost. `None`: it is no snapshot.
    pub fn restore(&mut self, snapshot: &[u8]) -> Option<Vec<u32>> {
        self.take_state(snapshot, |machine, state| machine.restore(state))
    }

    /// The same for a state that was read already, and what came before it.
    pub(crate) fn adopt(&mut self, head: &[u8], reader: Box<dyn SnapshotReader>) -> Option<Vec<u32>> {
        self.take_state(head, |machine, rest| rest.is_empty() && machine.adopt(reader))
    }

    fn take_state(&mut self, snapshot: &[u8], restore: impl FnOnce(&mut S, &[u8]) -> bool) -> Option<Vec<u32>> {
        let (Head { applied, time, terms, sessions, members }, state) = Head::read(snapshot)?;
        if applied <= self.applied {
            return Some(vec![]);
        }
        self.catch_up.skip(self.applied, applied);
        self.decisions.skip(self.applied, applied - self.applied);
        (self.applied, self.sessions, self.log, self.clock.log) = (applied, sessions, Log::default(), time);
        self.leadership.set_terms(terms);
        self.membership.members = members;
        self.proposals.skip_to(applied);
        let mut unanswered: BTreeMap<u32, usize> = BTreeMap::new();
        self.commands.sessions().into_iter().for_each(|session| *unanswered.entry(session).or_default() += 1);
        self.send_again();
        self.commands.sessions().into_iter().for_each(|session| *unanswered.entry(session).or_default() -= 1);
        unanswered.retain(|_, count| *count > 0);
        unanswered.keys().for_each(|session| self.forget_reads(*session));
        let restored = restore(&mut self.machine, state);
        self.machine.time(time);
        self.advance();
        restored.then(|| unanswered.into_keys().collect())
    }
}
