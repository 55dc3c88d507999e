//! Which program has produced the state of this replica, and whether clients may see that state.
//!
//! The log names one *reference program* at a time, and its results are the true ones. A *term* begins
//! with a [`Takeover`]: the state of its proposer becomes the reference, and so does its program. A
//! replica with that state and that program is an *authority*, and answers at once. Any other one
//! holds its answers back until an authority attests that it has had the same.
//!
//! ```text
//!   Exact ── another program executes ─┬─ what an earlier run has ─► Replayed ◄── is replaced by a copy
//!                                      ├─ what it has missed ──────► CatchingUp ─┐ the same answers
//!                                      └─ new commands ────────────► Compared ◄──┘
//!                                                                       └── other answers ──► Differs
//! ```
//!
//! [`succession`] says who takes over when no authority is left. `testdata/models/programs.rs` is the
//! proved model of these rules; change it with them.

pub(crate) mod succession;
mod term;
#[cfg(test)]
mod tests;

pub(crate) use term::{ProgramTerm, Takeover};

use crate::injected_bug::{Bug, injected};
use crate::machine::programs::{Attestation, Rank};
use crate::program_id::ProgramId;
use crate::state::command::CommandId;
use std::collections::{BTreeMap, VecDeque};
use term::Provenance;

/// A replica with more unconfirmed commands takes a copy of the state instead.
const MAX_UNCONFIRMED: usize = 1 << 20;

/// The program of this replica.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Program {
    pub(crate) id: ProgramId,
    pub(crate) hashes_answers: bool,
    /// The operator intends other answers than those of the reference program.
    pub(crate) accepts_changes: bool,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Fidelity {
    Exact,
    Compared,
    /// It becomes `Compared` with its first attestation.
    CatchingUp,
    /// Equal answers do not suffice, because they need not show all that a command has changed.
    Replayed,
    /// It has executed this command, which the log has left out.
    Spoiled(CommandId),
    /// Some answer up to this index was not that of the reference program.
    Differs(u64),
}

/// What clients may get from the state.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub(crate) enum Access {
    #[default]
    Open,
    /// An answer waits until this position is confirmed.
    After(u64),
    Closed,
}

/// The state after a record, until an authority has attested it.
#[derive(Clone, Copy)]
struct Step {
    position: u64,
    answers: u64,
    command: Option<CommandId>,
}

pub(crate) struct Lineage {
    program: Program,
    /// `None` before the first takeover. Then every replica answers at once.
    term: Option<ProgramTerm>,
    fidelity: Fidelity,
    /// This run is past the commands from before its start: it has passed a read barrier, been
    /// confirmed or given a state, or been ready without need of an authority.
    has_joined: bool,
    /// An earlier run may have executed the commands up to this index.
    executed_before: u64,
    /// The position of the state that was installed last.
    base: u64,
    unconfirmed: VecDeque<Step>,
    /// For each proposer, its first command that was executed without a step.
    unrecorded: BTreeMap<u64, u64>,
    /// How many commands another program has executed since the last attestation.
    unchecked: u64,
    /// An attestation for a position that this replica has not reached.
    ahead: Option<Attestation>,
    /// The last one that it has reached.
    reached: Option<Attestation>,
}

impl Lineage {
    pub(crate) fn new(program: Program) -> Lineage {
        Lineage {
            program,
            term: None,
            fidelity: Fidelity::Exact,
            has_joined: false,
            executed_before: u64::MAX,
            base: 0,
            unconfirmed: VecDeque::new(),
            unrecorded: BTreeMap::new(),
            unchecked: 0,
            ahead: None,
            reached: None,
        }
    }

    pub(crate) fn program(&self) -> Program {
        self.program
    }

    pub(crate) fn term(&self) -> Option<&ProgramTerm> {
        self.term.as_ref()
    }

    pub(crate) fn term_number(&self) -> u64 {
        self.term.as_ref().map_or(0, |term| term.number)
    }

    pub(crate) fn fidelity(&self) -> Fidelity {
        self.fidelity
    }

    pub(crate) fn unchecked(&self) -> u64 {
        self.unchecked
    }

    pub(crate) fn has_reference_program(&self) -> bool {
        self.term.as_ref().is_some_and(|term| term.program == self.program.id)
    }

    pub(crate) fn is_authority(&self) -> bool {
        self.fidelity == Fidelity::Exact && self.has_reference_program()
    }

    /// Whether it needs an authority.
    #[inline]
    pub(crate) fn is_dependent(&self) -> bool {
        self.term.is_some() && !self.is_authority()
    }

    pub(crate) fn rank(&self) -> Rank {
        match self.fidelity {
            Fidelity::Exact if self.has_reference_program() => Rank::Authority,
            Fidelity::Exact => Rank::Exact,
            Fidelity::Compared => Rank::Compared,
            Fidelity::CatchingUp | Fidelity::Replayed | Fidelity::Spoiled(_) => Rank::Unchecked,
            Fidelity::Differs(_) => Rank::Differs,
        }
    }

    pub(crate) fn access(&self) -> Access {
        match self.unconfirmed.back() {
            _ if self.rank() < Rank::Compared => Access::Closed,
            Some(last) if !injected(Bug::AnswersUnconfirmed) => Access::After(last.position),
            _ => Access::Open,
        }
    }

    /// Until it has joined, the next slot may close the access, and the answer would be lost.
    pub(crate) fn takes_commands(&self) -> bool {
        !self.is_dependent() || self.has_joined && self.rank() >= Rank::Compared
    }

    pub(crate) fn compares_answers(&self) -> bool {
        self.hashes_answers() && !self.program.accepts_changes
    }

    #[inline]
    pub(crate) fn hashes_answers(&self) -> bool {
        self.program.hashes_answers && self.term.as_ref().is_some_and(|term| term.hashes_answers)
    }

    /// The states of replicas with the reference program have to be equal, not only their answers.
    pub(crate) fn needs_copy(&self) -> bool {
        match self.fidelity {
            Fidelity::Exact | Fidelity::Differs(_) => false,
            Fidelity::Compared | Fidelity::CatchingUp => self.has_reference_program(),
            Fidelity::Replayed | Fidelity::Spoiled(_) => true,
        }
    }

    /// The index of the last record that has changed the state, or its meaning.
    pub(crate) fn position(&self, last_command: u64) -> u64 {
        self.term.as_ref().map_or(last_command, |term| term.marked.max(last_command))
    }

    pub(crate) fn answers(&self) -> u64 {
        self.term.as_ref().map_or(0, |term| term.answers)
    }

    /// Whether the state is known not to be the reference. It is never stored or copied.
    pub(crate) fn is_wrong(&self) -> bool {
        matches!(self.fidelity, Fidelity::Spoiled(_) | Fidelity::Differs(_))
    }

    /// What a snapshot stores.
    pub(crate) fn stored(&self) -> Option<ProgramTerm> {
        let provenance = match self.fidelity {
            Fidelity::Exact => Provenance::Exact,
            Fidelity::Compared => Provenance::Compared,
            _ => Provenance::Replayed,
        };
        self.term.clone().map(|term| ProgramTerm { provenance, ..term })
    }
}

/// The start of a run, and other states.
impl Lineage {
    /// The journals are replayed. The data directory shows that an earlier run has come so far.
    pub(crate) fn end_replay(&mut self, recorded: u64) {
        // A replica that begins at slot 0 executes the commands of all earlier programs.
        if self.base > 0 {
            self.executed_before = recorded;
        }
    }

    pub(crate) fn has_joined(&self) -> bool {
        self.has_joined
    }

    pub(crate) fn join(&mut self) {
        self.has_joined = true;
        if self.executed_before == u64::MAX {
            self.executed_before = 0;
        }
    }

    /// The machine has another state, whose last command has this index.
    pub(crate) fn install(&mut self, term: Option<ProgramTerm>, last_command: u64) {
        let provenance = term.as_ref().map_or(Provenance::Exact, |term| term.provenance);
        self.term = term;
        self.base = self.position(last_command);
        self.become_exact();

        // A rollback must not keep a state that only the answers have confirmed.
        if provenance == Provenance::Compared && !self.has_reference_program() {
            self.fidelity = Fidelity::CatchingUp;
            self.push(self.base, None);
        } else if provenance != Provenance::Exact {
            self.fidelity = Fidelity::Replayed;
            self.unchecked = 1;
        }
    }

    /// That state is from another replica.
    pub(crate) fn note_fetched(&mut self) {
        self.has_joined = true;
        self.executed_before = 0;
    }

    /// The state is the reference, or has been found equal to it.
    pub(crate) fn become_exact(&mut self) {
        self.fidelity = Fidelity::Exact;
        self.unconfirmed.clear();
        self.unrecorded.clear();
        self.unchecked = 0;
        self.ahead = None;
    }

    pub(crate) fn distrust(&mut self) {
        if !injected(Bug::ReplayTrusted) {
            self.fidelity = Fidelity::Replayed;
        }
    }
}

/// The records of the log.
impl Lineage {
    /// `hash` is that of a command's id and answer.
    #[inline]
    pub(crate) fn add_answer(&mut self, hash: u64) {
        if let Some(term) = &mut self.term {
            term.answers = term.answers.wrapping_add(hash);
        }
    }

    /// A replica that [is dependent](Lineage::is_dependent) has executed a command.
    pub(crate) fn note_command(&mut self, index: u64, id: CommandId) {
        self.unchecked += 1;
        if matches!(self.fidelity, Fidelity::Exact | Fidelity::Compared | Fidelity::CatchingUp) {
            self.fidelity = self.standing_after(index);
        }

        if matches!(self.fidelity, Fidelity::Compared | Fidelity::CatchingUp) {
            self.push(index, Some(id));
        } else {
            self.unrecorded.entry(id.incarnation).or_insert(id.number);
        }
    }

    fn standing_after(&self, index: u64) -> Fidelity {
        let is_uncheckable = !self.has_joined && !self.compares_answers();
        let needs_copy = index <= self.executed_before || is_uncheckable;

        if needs_copy && !injected(Bug::ReplayTrusted) || self.unconfirmed.len() >= MAX_UNCONFIRMED
        {
            Fidelity::Replayed
        } else if self.has_joined && self.fidelity != Fidelity::CatchingUp {
            Fidelity::Compared
        } else {
            Fidelity::CatchingUp
        }
    }

    fn push(&mut self, position: u64, command: Option<CommandId>) {
        self.unconfirmed.push_back(Step { position, answers: self.answers(), command });
    }

    pub(crate) fn note_verdict(&mut self, index: u64) {
        self.term.iter_mut().for_each(|term| term.marked = index);
    }

    /// Whether this run has executed the command, and has shown nothing that depends on it.
    pub(crate) fn has_withheld(&self, id: CommandId) -> bool {
        self.unrecorded.get(&id.incarnation).is_some_and(|first| *first <= id.number)
            || self.unconfirmed.iter().any(|step| step.command == Some(id))
    }

    /// The log has left out a command that this replica has executed.
    pub(crate) fn spoil(&mut self, id: CommandId) {
        if self.rank() != Rank::Differs {
            self.fidelity = Fidelity::Spoiled(id);
        }
    }

    /// The log has a takeover from the current term. `is_own`: this replica has proposed it, for the
    /// state that it has. `last_command` is the index of the last executed command.
    pub(crate) fn begin_term(&mut self, term: ProgramTerm, is_own: bool, last_command: u64) {
        let is_first = self.term.is_none();
        let number = term.number;
        self.term = Some(ProgramTerm { answers: self.answers(), ..term });

        if is_own && !self.is_wrong() {
            self.become_exact();
        } else if is_first && (self.has_reference_program() || last_command <= self.base) {
            // The reference program has executed all commands so far, as far as anybody can tell.
        } else if is_first && !self.has_joined {
            self.unchecked += 1;
            self.distrust();
        } else if matches!(self.fidelity, Fidelity::Exact | Fidelity::Compared) {
            self.fidelity = Fidelity::Compared;
            self.push(number, None);
        } else if self.fidelity == Fidelity::CatchingUp {
            self.push(number, None);
        }
    }
}

/// Attestations.
impl Lineage {
    pub(crate) fn attestation(&self, last_command: u64) -> Attestation {
        let position = self.position(last_command);
        Attestation { term: self.term_number(), position, answers: self.answers() }
    }

    /// The position to ask an authority for. A state that differs goes on asking: the next start
    /// has to find an attestation that is not before its snapshot.
    pub(crate) fn question(&self, last_command: u64) -> Option<u64> {
        let position = self.position(last_command);
        match self.fidelity {
            _ if self.ahead.is_some() => None,
            Fidelity::Compared | Fidelity::CatchingUp => Some(self.unconfirmed.front()?.position),
            Fidelity::Differs(_) if self.reached?.position < position => Some(position),
            _ => None,
        }
    }

    pub(crate) fn reached(&self) -> Option<Attestation> {
        self.reached
    }

    pub(crate) fn hear(&mut self, attestation: Attestation) {
        if self.is_dependent() && attestation.term >= self.term_number() {
            self.ahead.get_or_insert(attestation);
        }
    }

    /// Compares the answers, if the record with this index has reached an attestation. Returns the
    /// position up to which they are confirmed.
    #[inline]
    pub(crate) fn compare(&mut self, index: u64) -> Option<u64> {
        let attestation = self.ahead.take_if(|ahead| ahead.position <= index)?;
        let Attestation { term, position, answers } = attestation;
        if term != self.term_number() || self.reached.is_some_and(|it| it.position > position) {
            return None;
        }
        self.reached = Some(attestation);

        let count = self.unconfirmed.partition_point(|step| step.position <= position);
        let own = self.unconfirmed.get(count.checked_sub(1)?)?.answers;
        if !matches!(self.fidelity, Fidelity::Compared | Fidelity::CatchingUp) {
            return None;
        }
        if self.compares_answers() && own != answers {
            // With the reference program, only the state can be at fault, and a copy repairs that.
            let is_program_wrong = !self.has_reference_program();
            self.fidelity =
                if is_program_wrong { Fidelity::Differs(position) } else { Fidelity::Replayed };
            return None;
        }

        let confirmed = self.unconfirmed.drain(..count).filter(|step| step.command.is_some());
        self.unchecked = self.unchecked.saturating_sub(confirmed.count() as u64);
        self.fidelity = Fidelity::Compared;
        self.join();
        Some(position)
    }

    /// Compares the answers so far with those that an earlier run has stored. `None`: they cannot be
    /// compared, for example because a command has panicked only here.
    pub(crate) fn matches(&mut self, stored: Attestation, last_command: u64) -> Option<bool> {
        let own = self.attestation(last_command);
        if (own.term, own.position) != (stored.term, stored.position) || !self.hashes_answers() {
            return None;
        }

        if own == stored {
            self.unchecked = 0;
        }
        Some(own == stored)
    }
}
