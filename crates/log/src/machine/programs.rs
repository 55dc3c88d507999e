//! What replicas tell each other about their programs. A heartbeat has the line
//!
//! ```text
//!   program ID TERM RANK - REFERENCE BASE DIFFERENCES FLAGS
//! ```
//!
//! Release 0.1.7 ends it before `REFERENCE`. The rules are in `deployment/lineage.rs`.

use super::{FaultCell, SnapshotReader, SnapshotWriter};
use crate::obstacle::Obstacle;
use crate::program_id::{ProgramId, ProgramStatus};
use heardof_net::ClientId;
use std::fmt;

/// What the state of a replica is good for, the least first.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(crate) enum Rank {
    /// At most for its own reads.
    Cache,
    /// It may become the reference as a last resort.
    Replayed,
    /// The same, and a member of 0.1.7 has confirmed its answers.
    Compared,
    /// The replica also keeps the state with which this term has begun.
    Predecessor,
    /// It is that of the reference program, but this replica has another program.
    Exact,
    /// It is exact, and this replica has the reference program.
    Authority,
}

const RANKS: [(Rank, &str); 6] = [
    (Rank::Cache, "cache"),
    (Rank::Replayed, "unchecked"),
    (Rank::Compared, "compared"),
    (Rank::Predecessor, "predecessor"),
    (Rank::Exact, "exact"),
    (Rank::Authority, "authority"),
];

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct ProgramReport {
    pub(crate) status: ProgramStatus,
    /// The index of the last takeover; 0 before the first.
    pub(crate) term: u64,
    pub(crate) rank: Rank,
    /// `None` from release 0.1.7.
    pub(crate) details: Option<Details>,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub(crate) struct Details {
    /// The index of the last command in its last exact state.
    pub(crate) base: u64,
    /// This run has read a current state of the reference program.
    pub(crate) has_joined: bool,
    /// Its disk has the state with which the term has begun.
    pub(crate) is_stored: bool,
    /// It has answered nothing since an orderly stop, at which it has stored its state.
    pub(crate) was_closed: bool,
}

/// The sum of the hashes of all answers, as release 0.1.7 has it at the index `position`.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Attestation {
    pub(crate) term: u64,
    pub(crate) position: u64,
    pub(crate) answers: u64,
}

#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Query {
    /// Propose this command. `is_first`: no earlier one of the sender is open.
    Pass { ticket: u64, is_first: bool, is_tagged: bool, command: Vec<u8> },
    /// Can your program decode this command?
    Trial { ticket: u64, command: Vec<u8> },
    /// What have you answered up to this index? Release 0.1.7 knows no `since`.
    Answers { position: u64, since: Option<u64> },
}

#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Reply {
    /// The answer or the error of a command, from a state with this index.
    Outcome {
        ticket: u64,
        index: u64,
        outcome: Vec<u8>,
    },
    /// Neither this command nor a later one is proposed. After `is_final`, none ever is.
    Declined {
        ticket: u64,
        is_final: bool,
    },
    /// `refusal` is empty if it can.
    Trial {
        ticket: u64,
        refusal: Vec<u8>,
    },
    /// The sum of the hashes of the answers between two indices, if the sender has it.
    Growth {
        position: u64,
        since: u64,
        sum: Option<u64>,
    },
    Answers(Attestation),
}

/// What comes from the network. A member is named by its process id.
pub enum Notice {
    Query(ClientId, Query),
    Reply(usize, Reply),
    CallerGone(ClientId),
    LinkLost(usize),
    /// All connections have ended with their epoch.
    Reset,
}

pub enum Letter {
    Query(usize, Query),
    Reply(ClientId, Reply),
}

/// Another member that answers heartbeats.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) struct Peer {
    pub(crate) who: usize,
    pub(crate) report: ProgramReport,
}

/// What the server knows.
#[derive(Clone, Debug, Default)]
pub struct ProgramSurvey {
    pub(crate) peers: Vec<Peer>,
    pub(crate) members: usize,
    /// The process id of this replica.
    pub(crate) me: usize,
    pub(crate) is_member: bool,
    /// Its commands reach a majority.
    pub(crate) is_serving: bool,
    pub(crate) is_ready: bool,
    /// A member or a learner with another program has called.
    pub(crate) has_strangers: bool,
    /// How many slots the last durable snapshot of this run has.
    pub(crate) stored_slots: u64,
    /// The disk is about to get another one.
    pub(crate) is_storing: bool,
    pub(crate) lacks_space: bool,
}

impl ProgramSurvey {
    pub(crate) fn reports(&self) -> impl Iterator<Item = &ProgramReport> + Clone {
        self.peers.iter().map(|peer| &peer.report)
    }

    /// The peers that speak for the reference program of this term, or of a later one.
    pub(crate) fn authorities(&self, term: u64) -> impl Iterator<Item = &Peer> + Clone {
        self.peers.iter().filter(move |peer| peer.report.is_authority_since(term))
    }

    /// The peers that run the reference program. Each is an authority once it has the state.
    pub(crate) fn heirs(
        &self,
        reference: Option<ProgramId>,
    ) -> impl Iterator<Item = &ProgramReport> {
        self.reports().filter(move |report| Some(report.status.id) == reference)
    }
}

/// The state with which a term begins, as the earlier program has frozen it.
#[derive(Clone)]
pub(crate) struct Bequest {
    /// The first slot that is not applied in it, and the head of its snapshot.
    pub(crate) slot: u64,
    pub(crate) head: Vec<u8>,
    pub(crate) state: SnapshotWriter,
    pub(crate) fault: FaultCell,
}

/// What the machine asks of the server.
#[derive(Clone, Default)]
pub struct Needs {
    /// The members that have a state of the reference program.
    pub(crate) sources: Vec<usize>,
    /// A copy is to replace the own state.
    pub(crate) lacks_state: bool,
    /// The own state must not be sent or stored, so the disk takes copies.
    pub(crate) is_dependent: bool,
    /// A snapshot should wait, because the earlier program may not read it.
    pub(crate) keeps_journals: bool,
    pub(crate) bequest: Option<Bequest>,
    pub(crate) obstacle: Option<Obstacle>,
    /// It may have letters in any turn.
    pub(crate) has_letters: bool,
    /// It has something new to submit.
    pub(crate) has_requests: bool,
}

impl Needs {
    /// Takes the result of a later review, and keeps a wish that was not reported yet.
    pub(crate) fn follow(&mut self, later: Option<Needs>) {
        let Some(later) = later else { return };
        *self = Needs { has_requests: self.has_requests || later.has_requests, ..later };
    }

    pub(crate) fn report(&mut self) -> Needs {
        Needs { has_requests: std::mem::take(&mut self.has_requests), ..self.clone() }
    }
}

/// A typed state, as the server sees it.
pub trait Deployment {
    /// Is called at least with each heartbeat.
    fn review(&mut self, survey: ProgramSurvey) -> Needs;
    fn hear(&mut self, notice: Notice);
    /// Passes on the letters that are due.
    fn send(&mut self, is_closing: bool, send: &mut dyn FnMut(Letter));
    /// The slot with a takeover has ended. `head` is that of a snapshot, if the replica has one.
    fn end_takeover(&mut self, head: Option<Vec<u8>>);
    /// Takes a copy from before this slot in place of a cache. False if it cannot read it.
    fn replace(&mut self, slot: u64, reader: Box<dyn SnapshotReader>) -> bool;
    fn may_have_wrong_state(&self) -> bool;
    /// Whether a caller waits for another replica, or another replica for this one.
    fn has_waiting_callers(&self) -> bool;
}

impl ProgramReport {
    /// Whether the sender speaks for the reference program of this term, or of a later one.
    pub(crate) fn is_authority_since(&self, term: u64) -> bool {
        self.rank == Rank::Authority && self.term >= term
    }

    pub(crate) fn has_joined(&self) -> bool {
        self.details.is_some_and(|details| details.has_joined)
    }

    pub(crate) fn base(&self) -> u64 {
        self.details.map_or(0, |details| details.base)
    }

    /// Takes the words after `program`.
    pub(crate) fn parse(words: &[&str]) -> Option<ProgramReport> {
        let [id, term, rank, _, ref more @ ..] = *words else { return None };
        let rank = RANKS.into_iter().find(|(_, name)| *name == rank);
        let mut report = ProgramReport {
            status: ProgramStatus { id: id.parse().ok()?, reference: None, differences: 0 },
            term: term.parse().ok()?,
            rank: rank.map_or(Rank::Cache, |(rank, _)| rank),
            details: None,
        };

        if let [reference, base, differences, flags, ..] = *more {
            report.status.reference = reference.parse::<ProgramId>().ok();
            report.status.differences = differences.parse().ok()?;
            let [has_joined, is_stored, was_closed] = ['j', 's', 'c'].map(|it| flags.contains(it));
            let base = base.parse().ok()?;
            report.details = Some(Details { base, has_joined, is_stored, was_closed });
        }
        Some(report)
    }
}

impl fmt::Display for ProgramReport {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let ProgramStatus { id, differences, .. } = self.status;
        write!(f, "program {id} {} {} -", self.term, RANKS[self.rank as usize].1)?;
        let Some(it) = self.details else { return Ok(()) };

        let flags = [(it.has_joined, 'j'), (it.is_stored, 's'), (it.was_closed, 'c')];
        let flags = String::from_iter(flags.map(|(is_set, flag)| if is_set { flag } else { '-' }));
        write!(f, " {} {} {differences} {flags}", self.status.reference_name(), it.base)
    }
}
