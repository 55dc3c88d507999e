//! Which replica takes over, and when. For example, the last member with the old program is stopped,
//! and the two with the new one lose their authority: one of them becomes it.
//!
//! A replica bids only if no authority can confirm a majority of the members, and leaves the turn to
//! one whose state is better known. These rules keep takeovers rare and well-founded. Any takeover is
//! safe in the sense of the model: all replicas follow the first one in the log.

use super::{Fidelity, Lineage};
use crate::machine::programs::{Peer, ProgramSurvey, Rank};
use heardof_node::lineage::is_majority;

/// These count in milliseconds. A replica is not ready after so long without a confirmation.
const OVERDUE: u64 = 2000;
/// Then the authorities count as gone, although they answer heartbeats.
const STALL_TIMEOUT: u64 = 5000;
/// So long a replica waits for the first report of a member in a new term, which may be its authority.
const REPORT_TIMEOUT: u64 = 2000;
/// So long it waits for a member that may have a better state.
const PATIENCE: u64 = 10_000;

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Decision {
    Wait,
    TakeOver,
    /// The state is wrong, and nobody can replace it.
    GiveUp,
}

#[derive(Default)]
pub(crate) struct Succession {
    /// The oldest unconfirmed position, and since when it is that.
    waiting: Option<(u64, u64)>,
    /// The term in which a majority lacks an authority, and since when.
    vacancy: Option<(u64, u64)>,
}

impl Succession {
    /// `question` is the oldest position that waits for an authority.
    pub(crate) fn note_wait(&mut self, question: Option<u64>, now: u64) {
        self.waiting.take_if(|(position, _)| Some(*position) != question);
        self.waiting = self.waiting.or(question.map(|position| (position, now)));
    }

    pub(crate) fn is_overdue(&self, now: u64) -> bool {
        self.waited(now) > OVERDUE
    }

    fn waited(&self, now: u64) -> u64 {
        self.waiting.map_or(0, |(_, since)| now.saturating_sub(since))
    }

    pub(crate) fn review(
        &mut self,
        lineage: &Lineage,
        survey: &ProgramSurvey<'_>,
        now: u64,
    ) -> Decision {
        let may_propose = survey.is_member && survey.is_serving;
        if !may_propose || !self.is_vacant(lineage, survey, now) {
            self.vacancy = None;
            return Decision::Wait;
        }

        let term = lineage.term_number();
        self.vacancy.take_if(|(vacant, _)| *vacant != term);
        let (_, since) = *self.vacancy.get_or_insert((term, now));
        let waited = now.saturating_sub(since);
        let is_patient = waited < PATIENCE;

        let program = lineage.program();
        let mut reports = survey.peers.iter().map(|peer| peer.report);
        if lineage.term().is_none() {
            // The first reference is the most common program.
            let count = |id| reports.clone().filter(|report| report.id == id).count();
            let is_rarer = reports.clone().any(|report| count(report.id) > count(program.id) + 1);

            // An algorithm may elect whoever has the first request. That is to be the first member,
            // which clients know as the leader.
            let yields =
                waited < REPORT_TIMEOUT && survey.peers.iter().any(|it| it.who < survey.me);
            let waits = yields || is_rarer && is_patient;
            return if waits { Decision::Wait } else { Decision::TakeOver };
        }

        let is_better = |rank| rank > lineage.rank() && rank != Rank::Authority;
        let may_be_better = reports.clone().any(|report| is_better(report.rank))
            || lineage.rank() < Rank::Compared && survey.peers.len() + 1 < survey.members;

        let is_outdated = waited < REPORT_TIMEOUT && reports.clone().any(|it| it.term < term);
        let is_refuted = reports.any(|it| it.id == program.id && it.rank == Rank::Differs);
        match lineage.fidelity() {
            _ if is_outdated || may_be_better && is_patient => Decision::Wait,
            Fidelity::Spoiled(_) => Decision::GiveUp,
            Fidelity::Differs(_) => Decision::Wait,
            _ if is_refuted && !program.accepts_changes => Decision::Wait,
            _ => Decision::TakeOver,
        }
    }

    fn is_vacant(&self, lineage: &Lineage, survey: &ProgramSurvey<'_>, now: u64) -> bool {
        let term = lineage.term_number();
        let is_authority = |peer: &&Peer| peer.report.is_authority_since(term);
        let authorities = survey.peers.iter().filter(is_authority).count();

        let is_behind = survey.peers.iter().any(|peer| peer.report.term > term);
        let is_stalled = self.waited(now) > STALL_TIMEOUT;
        let dependents = 1 + survey.peers.len() - authorities;
        !lineage.is_authority()
            && !is_behind
            && (authorities == 0 || is_stalled)
            && is_majority(dependents, survey.members)
    }
}
