//! Which program has produced the state of this replica, and what that state may be used for.
//!
//! The log names one *reference program* for each command. A *term* begins with a [`Takeover`], and
//! with the state of the earlier program. A replica with that state and the reference program is an
//! *authority*. Only authorities propose and answer commands, and only their states are sent and
//! stored. The state of any other replica is a cache for its reads.
//!
//! ```text
//!   Exact ── a command of another program ─┬─► Cached ── a difference ──► Discarded ── a copy ──► Exact
//!                                          └─► Replayed or Tentative ── no copy exists ──► Exact
//! ```
//!
//! [`succession`] says when the program changes. `testdata/models/programs.rs` is the proved model of
//! these rules; change it with them.

pub(crate) mod succession;
mod tally;
mod term;
#[cfg(test)]
mod tests;

pub(crate) use term::{ProgramTerm, Takeover};

use crate::injected_bug::{Bug, injected};
use crate::machine::programs::{Attestation, Query, Rank, Reply};
use crate::program_id::ProgramId;
use crate::remedies::Gap;
use crate::state::command::CommandId;
use tally::Tally;

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Fidelity {
    Exact,
    /// Reads see it as far as an authority has had the same answers.
    Cached,
    /// No command is executed in it.
    Discarded,
    /// The operator has consented to the replay, or the commands are from before release 0.2, or
    /// there are none since such a state has become the reference.
    Replayed,
    /// It counts if no member has run since its orderly stop, so that nobody has answered them.
    Tentative,
}

/// What clients may get from the state.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub(crate) enum Access {
    #[default]
    Open,
    /// An answer waits until this index is confirmed.
    After(u64),
    Closed,
}

/// Where a command comes from.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Occasion {
    /// A stored state has it.
    Stored,
    Journal,
    Log,
}

/// The result of a comparison with an authority.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Comparison {
    Equal(u64),
    Different(u64),
    Impossible,
}

pub(crate) struct Lineage {
    pub(crate) id: ProgramId,
    pub(crate) has_consent: bool,
    /// `None` before the first takeover, when any program counts as the reference.
    term: Option<ProgramTerm>,
    fidelity: Fidelity,
    /// A stored state has to reach this index in order to stand for the last exact one.
    base: u64,
    /// The commands since.
    gap: Option<Gap>,
    /// See [`Details`](crate::machine::programs::Details).
    pub(crate) has_joined: bool,
    pub(crate) was_closed: bool,
    /// All members report that.
    pub(crate) were_all_closed: bool,
    has_met_authority: bool,
    /// `None` while no replica needs the hashes of the answers.
    tally: Option<Tally>,
    confirmed: u64,
}

impl Lineage {
    pub(crate) fn new(id: ProgramId, has_consent: bool, was_closed: bool) -> Lineage {
        Lineage {
            id,
            has_consent,
            term: None,
            fidelity: Fidelity::Exact,
            base: 0,
            gap: None,
            has_joined: false,
            was_closed,
            were_all_closed: false,
            has_met_authority: false,
            tally: None,
            confirmed: 0,
        }
    }

    pub(crate) fn term(&self) -> Option<&ProgramTerm> {
        self.term.as_ref()
    }

    pub(crate) fn term_number(&self) -> u64 {
        self.term.as_ref().map_or(0, |term| term.number)
    }

    pub(crate) fn reference(&self) -> Option<ProgramId> {
        self.term.as_ref().map(|term| term.program)
    }

    pub(crate) fn fidelity(&self) -> Fidelity {
        self.fidelity
    }

    pub(crate) fn gap(&self) -> Gap {
        let program = self.reference().unwrap_or(self.id);
        self.gap.unwrap_or(Gap { program, own: self.id, commands: 0 })
    }

    pub(crate) fn is_exact(&self) -> bool {
        self.fidelity == Fidelity::Exact
    }

    pub(crate) fn is_tentative(&self) -> bool {
        self.fidelity == Fidelity::Tentative
    }

    /// Whether a command that fails here is no matter for the log.
    pub(crate) fn is_cache(&self) -> bool {
        !matches!(self.fidelity, Fidelity::Exact | Fidelity::Replayed)
    }

    pub(crate) fn is_authority(&self) -> bool {
        self.is_exact() && self.reference() == Some(self.id)
    }

    pub(crate) fn is_dependent(&self) -> bool {
        self.term.is_some() && !self.is_authority()
    }

    /// Whether it has to see each command.
    pub(crate) fn is_watchful(&self) -> bool {
        let is_summed = self.term.as_ref().is_some_and(|term| term.hashes_answers);
        self.is_dependent() || self.tally.is_some() || is_summed
    }

    fn may_replay(&self) -> bool {
        let is_earlier = self.term.as_ref().is_none_or(ProgramTerm::is_earlier);
        self.has_consent || is_earlier || injected(Bug::ReplayUnchecked)
    }

    pub(crate) fn rank(&self) -> Rank {
        match self.fidelity {
            Fidelity::Exact if self.is_authority() => Rank::Authority,
            Fidelity::Exact => Rank::Exact,
            Fidelity::Cached if self.may_replay() => Rank::Compared,
            Fidelity::Replayed => Rank::Replayed,
            Fidelity::Tentative if self.were_all_closed => Rank::Replayed,
            Fidelity::Cached | Fidelity::Tentative | Fidelity::Discarded => Rank::Cache,
        }
    }

    pub(crate) fn access(&self, last_command: u64) -> Access {
        match self.fidelity {
            Fidelity::Exact => Access::Open,
            Fidelity::Cached if injected(Bug::AnswersUnconfirmed) => Access::Open,
            Fidelity::Cached if self.confirmed < last_command => Access::After(last_command),
            Fidelity::Cached => Access::Open,
            _ => Access::Closed,
        }
    }

    /// The index of the last record that has changed the state, or its meaning.
    pub(crate) fn position(&self, last_command: u64) -> u64 {
        self.term.as_ref().map_or(last_command, |term| term.marked.max(last_command))
    }

    pub(crate) fn base(&self, last_command: u64) -> u64 {
        if self.is_exact() { self.base.max(last_command) } else { self.base }
    }
}

/// What changes the fidelity.
impl Lineage {
    /// The machine has another state, whose last command has this index.
    pub(crate) fn install(&mut self, term: Option<ProgramTerm>, last_command: u64) {
        let is_exact = term.as_ref().is_none_or(ProgramTerm::is_exact);
        self.fidelity = if is_exact { Fidelity::Exact } else { Fidelity::Replayed };
        self.term = term;
        self.base = last_command;
        self.gap = None;
        self.tally = None;
    }

    /// A replica that [is dependent](Lineage::is_dependent) comes to a command.
    pub(crate) fn meet_command(&mut self, occasion: Occasion, last_command: u64) {
        if self.is_exact() {
            self.leave(occasion, last_command);
        } else if self.fidelity == Fidelity::Replayed && !self.may_replay() {
            self.fidelity = Fidelity::Discarded;
        }
        self.gap = Some(Gap { commands: self.gap().commands + 1, ..self.gap() });
    }

    fn leave(&mut self, occasion: Occasion, last_command: u64) {
        self.base = self.base(last_command);
        self.confirmed = last_command;
        self.tally = Some(Tally::after(last_command));

        let is_alone = !self.has_met_authority;
        self.fidelity = match occasion {
            Occasion::Stored => Fidelity::Discarded,
            _ if is_alone && self.may_replay() => Fidelity::Replayed,
            _ if is_alone && self.was_closed => Fidelity::Tentative,
            Occasion::Log if self.has_joined => Fidelity::Cached,
            Occasion::Log | Occasion::Journal => Fidelity::Discarded,
        };
    }

    pub(crate) fn discard(&mut self) {
        self.fidelity = Fidelity::Discarded;
    }

    /// A copy can be had, so no replay is needed.
    pub(crate) fn meet_authority(&mut self) {
        self.has_met_authority = true;
        self.was_closed = false;
        if matches!(self.fidelity, Fidelity::Replayed | Fidelity::Tentative) {
            self.discard();
        }
    }

    pub(crate) fn note_verdict(&mut self, index: u64) {
        self.term.iter_mut().for_each(|term| term.marked = index);
    }

    /// Another program continues from the state that the reference program has now.
    pub(crate) fn hand_over(&mut self, mut term: ProgramTerm, last_command: u64) {
        // Nothing tells which program has answered the commands before the first term.
        if self.term.is_none() && term.program != self.id && last_command > self.base {
            self.fidelity = Fidelity::Replayed;
        }
        term.answers = self.term.as_ref().map_or(0, |earlier| earlier.answers);
        self.term = Some(term);

        if injected(Bug::CachePromoted) && self.reference() == Some(self.id) && self.has_joined {
            self.fidelity = Fidelity::Exact;
        }
    }

    /// The state of the proposer becomes the reference. Without an `occasion`, that is this state.
    pub(crate) fn adopt(&mut self, term: ProgramTerm, occasion: Option<Occasion>, last: u64) {
        let number = term.number;
        match occasion {
            None => {
                self.install(self.term.clone(), number);
                self.fidelity = Fidelity::Exact;
            }
            // The proposer answers no command before a majority stores its state. If it never gets
            // so far, the cluster can go on from this one.
            Some(occasion) if self.is_exact() => {
                self.leave(occasion, last);
                self.fidelity = Fidelity::Replayed;
            }
            Some(_) => {}
        }
        if matches!(self.fidelity, Fidelity::Cached | Fidelity::Tentative) {
            self.discard();
        }
        self.hand_over(term, 0);
    }
}

/// The comparison of the answers.
impl Lineage {
    /// An authority hashes its answers only while a replica may ask for them.
    pub(crate) fn keep_tally(&mut self, is_needed: bool, last_command: u64) {
        if self.is_exact() {
            let kept = self.tally.take().unwrap_or_else(|| Tally::after(last_command));
            self.tally = is_needed.then_some(kept);
        }
    }

    pub(crate) fn add_answer(&mut self, index: u64, id: CommandId, hash: u64) {
        self.tally.iter_mut().for_each(|tally| tally.add(index, id, hash));
        if let Some(term) = self.term.as_mut().filter(|term| term.hashes_answers) {
            term.answers = term.answers.wrapping_add(hash);
        }
    }

    /// Whether this run has met the command, and has shown nothing that depends on it.
    pub(crate) fn has_withheld(&self, id: CommandId) -> bool {
        let index = self.tally.as_ref().and_then(|tally| tally.index_of(id));
        index.is_some_and(|index| index > self.confirmed)
    }

    pub(crate) fn attestation(&self, last_command: u64) -> Attestation {
        let answers = self.term.as_ref().map_or(0, |term| term.answers);
        Attestation { term: self.term_number(), position: self.position(last_command), answers }
    }

    pub(crate) fn question(&self, last_command: u64) -> Option<Query> {
        let is_open = self.fidelity == Fidelity::Cached && self.confirmed < last_command;
        is_open.then_some(Query::Answers { position: last_command, since: Some(self.confirmed) })
    }

    fn growth(&self, since: u64, position: u64) -> Option<u64> {
        self.tally.as_ref()?.between(since, position)
    }

    /// The reply of an authority that has come to `position`.
    pub(crate) fn reply(&self, position: u64, since: Option<u64>, last_command: u64) -> Reply {
        match since {
            Some(since) => Reply::Growth { position, since, sum: self.growth(since, position) },
            None => Reply::Answers(self.attestation(last_command)),
        }
    }

    /// Takes a reply for a position that this replica has reached. `None` if it is outdated.
    pub(crate) fn compare(&mut self, reply: &Reply) -> Option<Comparison> {
        let term = self.term.as_ref().filter(|_| self.fidelity == Fidelity::Cached)?;
        let (position, own, theirs) = match *reply {
            Reply::Growth { position, since, sum } if since == self.confirmed => {
                (position, self.growth(since, position), sum)
            }
            Reply::Answers(it) if it.term != term.number || it.position <= self.confirmed => {
                return None;
            }
            Reply::Answers(it) if term.hashes_answers => {
                let later = self.growth(it.position, u64::MAX);
                (it.position, later.map(|sum| term.answers.wrapping_sub(sum)), Some(it.answers))
            }
            // Release 0.1.7 hashes no answers of this program.
            Reply::Answers(it) => (it.position, Some(0), Some(0)),
            _ => return None,
        };

        let Some((own, theirs)) = own.zip(theirs) else { return Some(Comparison::Impossible) };
        if own != theirs {
            return Some(Comparison::Different(position));
        }
        self.confirmed = position;
        Some(Comparison::Equal(position))
    }

    /// Whether a replay has had other answers than release 0.1.7 has stored.
    pub(crate) fn contradicts(&self, stored: Attestation, last_command: u64) -> bool {
        let own = self.attestation(last_command);
        let is_summed = self.term.as_ref().is_some_and(|term| term.hashes_answers);
        let is_comparable = is_summed && (own.term, own.position) == (stored.term, stored.position);
        self.fidelity == Fidelity::Replayed && is_comparable && own != stored
    }
}
