//! What replicas tell each other about their programs. A heartbeat has the line
//!
//! ```text
//!   program ID TERM RANK ORIGIN        for example: program 00c0ffee00c0ffee 4097 compared pending
//! ```
//!
//! and only replicas that send it get a [`Query`]. The rules are in `deployment/lineage.rs`.

use crate::obstacle::Obstacle;
use crate::program_id::ProgramId;
use std::fmt;

/// How much is known about the state of a replica, the least first.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(crate) enum Rank {
    /// Its program has given other answers than the reference program.
    Differs,
    Unchecked,
    /// Another program has executed commands in it, with the same answers.
    Compared,
    /// It is the state of the reference program, but this replica has another program.
    Exact,
    /// It is exact, and this replica has the reference program.
    Authority,
}

const RANKS: [(Rank, &str); 5] = [
    (Rank::Differs, "differs"),
    (Rank::Unchecked, "unchecked"),
    (Rank::Compared, "compared"),
    (Rank::Exact, "exact"),
    (Rank::Authority, "authority"),
];

/// The digest of the state that a replica had when the term began.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub(crate) enum Origin {
    #[default]
    Unknown,
    Pending,
    Digest(u64),
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct ProgramReport {
    pub(crate) id: ProgramId,
    /// The index of the last takeover; 0 before the first.
    pub(crate) term: u64,
    pub(crate) rank: Rank,
    pub(crate) origin: Origin,
}

/// The hash of all answers of the reference program, up to the record with the index `position`.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Attestation {
    pub(crate) term: u64,
    pub(crate) position: u64,
    pub(crate) answers: u64,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Query<'a> {
    /// For an authority, which replies when it has come so far.
    Answers { position: u64 },
    /// Can your program decode this command?
    Trial { number: u64, command: &'a [u8] },
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Reply<'a> {
    Answers(Attestation),
    /// `refusal` is empty if it can.
    Trial {
        number: u64,
        refusal: &'a [u8],
    },
}

/// Another member that answers heartbeats.
#[derive(Clone, Debug)]
pub(crate) struct Peer {
    pub(crate) who: usize,
    pub(crate) name: String,
    pub(crate) report: ProgramReport,
}

/// What the server knows.
#[derive(Clone, Copy, Debug, Default)]
pub struct ProgramSurvey<'a> {
    pub(crate) peers: &'a [Peer],
    pub(crate) members: usize,
    /// The process id of this replica.
    pub(crate) me: usize,
    pub(crate) is_member: bool,
    /// Its commands reach a majority.
    pub(crate) is_serving: bool,
    pub(crate) is_ready: bool,
    /// How many slots the last durable snapshot of this run has.
    pub(crate) stored_slots: u64,
    pub(crate) lacks_space: bool,
}

/// What the machine asks of the server.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Needs {
    /// The members from which a copy of the state is to replace the own one.
    pub(crate) sources: Vec<usize>,
    pub(crate) obstacle: Option<Obstacle>,
    /// A snapshot should wait until more is known about the state.
    pub(crate) is_undecided: bool,
    /// A snapshot would end the way back to the earlier program.
    pub(crate) has_way_back: bool,
    /// The state has become exact, which the next start should find.
    pub(crate) wants_snapshot: bool,
    /// It may have queries in any turn.
    pub(crate) has_queries: bool,
    /// It has something new to submit.
    pub(crate) has_requests: bool,
}

impl Needs {
    /// Takes the result of a later review, and keeps the wishes that were not reported yet.
    pub(crate) fn follow(&mut self, later: Option<Needs>) {
        let Some(later) = later else { return };
        *self = Needs {
            wants_snapshot: self.wants_snapshot || later.wants_snapshot,
            has_requests: self.has_requests || later.has_requests,
            ..later
        };
    }

    /// Each wish is reported once.
    pub(crate) fn report(&mut self) -> Needs {
        Needs {
            wants_snapshot: std::mem::take(&mut self.wants_snapshot),
            has_requests: std::mem::take(&mut self.has_requests),
            ..self.clone()
        }
    }
}

/// A typed state, as the server sees it.
pub trait Deployment {
    /// Is called at least with each heartbeat.
    fn review(&mut self, survey: &ProgramSurvey<'_>) -> Needs;
    /// Passes on the queries that are due, each with the process id of its receiver.
    fn ask(&mut self, send: &mut dyn FnMut(usize, Query<'_>));
    /// `None` until it is an authority that has come so far.
    fn attest(&self, position: u64) -> Option<Attestation>;
    /// Why this program cannot decode the command.
    fn try_command(&self, command: &[u8]) -> Option<String>;
    fn hear(&mut self, reply: Reply<'_>);
    fn may_have_wrong_state(&self) -> bool;
    /// Whether a caller waits for a reply from another replica.
    fn has_waiting_callers(&self) -> bool;
}

impl ProgramReport {
    /// Whether the sender speaks for the reference program of this term, or of a later one.
    pub(crate) fn is_authority_since(&self, term: u64) -> bool {
        self.rank == Rank::Authority && self.term >= term
    }

    /// Takes the words after `program`.
    pub(crate) fn parse(words: &[&str]) -> Option<ProgramReport> {
        let [id, term, rank, origin, ..] = *words else { return None };
        let rank = RANKS.into_iter().find(|(_, name)| *name == rank);
        let origin = match origin {
            "pending" => Origin::Pending,
            digest => digest.parse().map_or(Origin::Unknown, Origin::Digest),
        };

        let rank = rank.map_or(Rank::Unchecked, |(rank, _)| rank);
        Some(ProgramReport { id: id.parse().ok()?, term: term.parse().ok()?, rank, origin })
    }
}

impl fmt::Display for ProgramReport {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (_, rank) = RANKS[self.rank as usize];
        write!(f, "program {} {} {rank} ", self.id, self.term)?;
        match self.origin {
            Origin::Unknown => f.write_str("-"),
            Origin::Pending => f.write_str("pending"),
            Origin::Digest(digest) => write!(f, "{digest}"),
        }
    }
}
