//! When the reference program changes. For example, the second of three members starts with a new
//! program, and the third hands over to it.
//!
//! A hand-over is safe at any time: it changes no state. These rules only keep it rare, and keep a
//! replayed state from becoming the reference while an exact one can be had.
//!
//! Only the new program knows the results of the commands that follow a hand-over in the log. So a
//! member proposes no command in a term in which it may have been counted for another program. After
//! a rollback it first *renews* the term, with a hand-over to the same program. Only the first
//! takeover of a term counts, so a hand-over that is still under way precedes the renewal or is void.

use super::Lineage;
use crate::injected_bug::{Bug, injected};
use crate::machine::programs::{ProgramReport, ProgramSurvey, Rank};
use crate::program_id::ProgramId;
use heardof_node::lineage::is_majority;

/// So many milliseconds a replica waits for the report of a member that may be an authority by now.
const REPORT_TIMEOUT: u64 = 2000;
/// So long it waits for a member that may have a better state.
const PATIENCE: u64 = 10_000;

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Decision {
    Wait,
    HandOver(ProgramId),
    /// The own state is to become the reference, although it is not exact.
    Adopt,
    /// All members answer, and none has a state that may count.
    GiveUp,
}

pub(crate) struct Succession {
    /// The term without an authority, and since when it has none.
    vacancy: Option<(u64, u64)>,
    /// The other program that the last run of this replica has reported, until a term begins.
    replaced: Option<ProgramId>,
}

/// The program of a majority of the members, among these reports. Release 0.1.7 cannot be handed one.
pub(crate) fn common_program<'a>(
    reports: impl Iterator<Item = &'a ProgramReport> + Clone,
    members: usize,
) -> Option<ProgramId> {
    let mut ids = reports.filter(|it| it.details.is_some()).map(|it| it.status.id);
    let all = ids.clone();
    ids.find(|id| is_majority(all.clone().filter(|other| other == id).count(), members))
}

impl Succession {
    pub(crate) fn new(replaced: Option<ProgramId>) -> Succession {
        Succession { vacancy: None, replaced }
    }

    /// This run has seen a term begin, so no hand-over of an earlier term counts any more.
    pub(crate) fn note_term(&mut self) {
        self.replaced = None;
    }

    /// Whether an authority has to renew its term before it proposes a command.
    pub(crate) fn needs_renewal(&self, lineage: &Lineage, survey: &ProgramSurvey) -> bool {
        // Release 0.1.7 takes every takeover for a change of the state.
        let has_earlier_release = || {
            lineage.term().is_some_and(|term| term.is_earlier())
                || survey.reports().any(|it| it.details.is_none())
        };
        self.replaced.is_some() && survey.is_member && !has_earlier_release()
    }

    /// `is_awaited`: commands of this replica wait.
    pub(crate) fn review(
        &mut self,
        lineage: &Lineage,
        (own, survey): (&ProgramReport, &ProgramSurvey),
        is_awaited: bool,
        now: u64,
    ) -> Decision {
        let peers = survey.reports();
        let all = peers.clone().chain([own]);
        let is_complete = survey.peers.len() + 1 >= survey.members;
        let is_vacant = !all.clone().any(|it| it.is_authority_since(own.term));
        let may_propose =
            survey.is_member && survey.is_serving && peers.clone().all(|it| it.term <= own.term);

        self.vacancy.take_if(|(term, _)| *term != own.term || !is_vacant || !may_propose);
        if !may_propose || !is_vacant && !lineage.is_authority() {
            return Decision::Wait;
        }
        if lineage.is_authority() {
            // A report from before a renewal may be that of a run that has been replaced.
            let readers = all.clone().filter(|it| it.has_joined() && it.term == own.term);
            let successor = common_program(readers, survey.members).filter(|id| *id != lineage.id);
            // The rules of release 0.1.7 end when no member has it any more.
            let is_outdated = lineage.term().is_some_and(|term| term.is_earlier())
                && is_complete
                && all.clone().all(|it| it.details.is_some());
            // The members drop their bequests at a takeover, so the state has to be stored first.
            let is_stored = own.details.is_some_and(|details| details.is_stored);
            let renews = is_outdated || is_stored && self.needs_renewal(lineage, survey);
            let next = successor.or(renews.then_some(lineage.id));
            return next.map_or(Decision::Wait, Decision::HandOver);
        }

        let waited = now.saturating_sub(self.vacancy.get_or_insert((own.term, now)).1);
        let is_patient = waited < PATIENCE;
        let common = common_program(all.clone(), survey.members);
        if lineage.term().is_none() {
            // An algorithm may elect whoever has the first request. That is to be the first member,
            // which clients know as the leader.
            let is_first = survey.peers.iter().all(|peer| peer.who > survey.me);
            let is_due = is_first || is_awaited || waited >= REPORT_TIMEOUT;
            let first = Decision::HandOver(common.unwrap_or(lineage.id));
            return if is_due { first } else { Decision::Wait };
        }

        // A member with the reference program becomes an authority as soon as it has the state.
        let has_heir = all.clone().any(|it| Some(it.status.id) == lineage.reference());
        let gives =
            |it: &ProgramReport| it.rank >= Rank::Exact || it.rank == Rank::Predecessor && has_heir;
        // A member that has lost its data has the initial state, but may wait for a copy itself.
        let is_empty = |it: &ProgramReport| it.details.is_some() && it.term == 0 && it.base() == 0;
        let awaits_empty = is_patient || injected(Bug::EmptySourceAwaited);
        let mut sources = peers.clone().filter(|it| awaits_empty || !is_empty(it));
        let has_source = sources.any(|it| gives(it) && it.base() >= own.base());
        let is_outdated = waited < REPORT_TIMEOUT && peers.clone().any(|it| it.term < own.term);
        let is_better = |it: &ProgramReport| {
            it.base() > own.base() || it.base() == own.base() && it.rank > lineage.rank()
        };

        match (lineage.rank(), common) {
            _ if is_outdated || own.rank == Rank::Exact && !lineage.is_exact() => Decision::Wait,
            (Rank::Exact, Some(id)) if Some(id) != lineage.reference() => Decision::HandOver(id),
            (Rank::Exact, _) if has_heir || !is_complete && is_patient => Decision::Wait,
            (Rank::Exact, _) => Decision::HandOver(lineage.id),
            _ if has_source || gives(own) => Decision::Wait,
            (Rank::Compared, _) if !lineage.has_consent => Decision::Adopt,
            (Rank::Compared | Rank::Replayed, _) => {
                let may_be_better = !is_complete || peers.clone().any(is_better);
                if may_be_better && is_patient { Decision::Wait } else { Decision::Adopt }
            }
            _ if peers.clone().any(|it| matches!(it.rank, Rank::Replayed | Rank::Compared)) => {
                Decision::Wait
            }
            _ if is_complete && (waited >= REPORT_TIMEOUT || survey.members == 1) => {
                Decision::GiveUp
            }
            _ => Decision::Wait,
        }
    }
}
