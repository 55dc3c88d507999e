//! Whether a replica without data may replay the log from the initial state that its program passes.
//! For example, a new member with another `SCHEMA` takes the state of the others instead.

use crate::injected_bug::{Bug, injected};
use crate::machine::founding::FoundingReport;
use std::collections::BTreeMap;

/// What the members have answered.
#[derive(Default)]
pub(super) struct FoundingReports {
    reports: BTreeMap<usize, FoundingReport>,
    has_log_begun: bool,
    has_found_other: bool,
}

/// How the founding state of the cluster relates to the own initial state.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum Finding {
    Same,
    /// It is reported once.
    Other,
}

impl FoundingReports {
    /// A member has answered a heartbeat. A bare state machine sends no report.
    pub(super) fn hear(
        &mut self,
        who: usize,
        own: FoundingReport,
        theirs: Option<FoundingReport>,
        applied: u64,
    ) -> Option<Finding> {
        let has_slots = applied > 0;
        self.has_log_begun |= has_slots;
        self.reports.extend(theirs.map(|theirs| (who, theirs)));

        match theirs.filter(|_| !injected(Bug::FoundingUnshared)) {
            _ if own.is_confirmed() => None,
            // Such a member cannot tell, and sends its log in any case.
            None => has_slots.then_some(Finding::Same),
            Some(theirs) if !theirs.is_confirmed() => None,
            Some(theirs) if theirs.matches(own) => Some(Finding::Same),
            Some(theirs) if theirs.contradicts(own) && !self.has_found_other => {
                self.has_found_other = true;
                Some(Finding::Other)
            }
            Some(_) => None,
        }
    }

    /// Whether a member has applied slots. If it has not confirmed the own initial state, this
    /// replica needs a snapshot.
    pub(super) fn has_log_begun(&self) -> bool {
        self.has_log_begun
    }

    /// A member that certainly has another initial state.
    pub(super) fn other_than(&self, own: FoundingReport) -> Option<usize> {
        self.reports.iter().find(|(_, theirs)| theirs.contradicts(own)).map(|(who, _)| *who)
    }
}

#[cfg(test)]
mod tests {
    use super::Finding::{Other, Same};
    use super::*;

    fn report(text: &str) -> Option<FoundingReport> {
        let (standing, digest) = text.split_once(' ')?;
        FoundingReport::parse(standing, digest)
    }

    #[test]
    fn only_the_same_founding_state_allows_a_replay() {
        // The own report, that of a member, its slots; the finding, and whether the two differ.
        for case @ (own, theirs, applied, finding, differs) in [
            ("proposed 0:7", "confirmed 0:7", 0, Some(Same), false),
            ("proposed 0:7", "confirmed 0:8", 9, Some(Other), true),
            ("proposed 0:7", "confirmed 1:7", 9, None, false),
            ("proposed 0:7", "proposed 0:7", 9, None, false),
            ("proposed 0:7", "proposed 0:8", 0, None, true),
            ("proposed -", "confirmed -", 9, None, false),
            ("proposed 0:7", "", 0, None, false),
            ("proposed 0:7", "", 9, Some(Same), false),
            ("confirmed 0:7", "confirmed 0:8", 9, None, true),
        ] {
            let own = report(own).expect("it is a report");
            let mut founders = FoundingReports::default();
            let mut hear = || founders.hear(1, own, report(theirs), applied);

            assert_eq!([hear(), hear()], [finding, finding.filter(|it| *it == Same)], "{case:?}");
            assert_eq!(founders.other_than(own).is_some(), differs, "{case:?}");
            assert_eq!(founders.has_log_begun(), applied > 0, "{case:?}");
        }
    }
}
