//! Which [versions of the commands](crate::State::VERSION) the other replicas understand, from their
//! heartbeats. For example, two members report version 2 and the third is down: the survey is
//! incomplete, because that one may return with any program.
//!
//! Calls count as well as answers. So when a restarted member has heard all others, they have heard it.

use crate::progress::{Heartbeat, Role, VersionReport, VersionSurvey};
use heardof_core::Pid;
use heardof_node::lineage::SILENT;
use std::collections::BTreeMap;

pub(super) struct CommandVersions {
    epoch: u64,
    /// The other members, by process id.
    members: BTreeMap<usize, Option<Heard>>,
    /// For each version, when a learner of it has last called.
    learners: BTreeMap<u16, u64>,
    /// The newest version that a member has found in the log.
    used: u16,
    /// Until this time, a replica of release 0.1.7 counts as present.
    earlier_release_until: u64,
}

#[derive(Clone, Copy)]
struct Heard {
    at: u64,
    /// By the member and its learners.
    understood: u16,
}

/// Only a bare state machine can have a larger version, and it ignores the survey.
fn narrow(version: u32) -> u16 {
    version.try_into().unwrap_or(u16::MAX)
}

impl CommandVersions {
    pub(super) fn new(epoch: u64, me: Pid, n: usize) -> CommandVersions {
        let members = (0..n).filter(|who| *who != me.index()).map(|who| (who, None)).collect();
        CommandVersions {
            epoch,
            members,
            learners: BTreeMap::new(),
            used: 0,
            earlier_release_until: 0,
        }
    }

    /// `member` is the process id of the sender, if it has one.
    pub(super) fn hear(&mut self, member: Option<usize>, beat: &Heartbeat, now: u64) {
        let Some((sender, progress)) = beat.sender() else { return };
        if beat.program.is_some_and(|report| report.details.is_none()) {
            self.earlier_release_until = now + SILENT;
        }

        let version = narrow(sender.version);
        if progress.role == Role::Learner {
            self.learners.insert(version, now);
        }
        let Some(heard) = member.and_then(|who| self.members.get_mut(&who)) else { return };

        // Another epoch may have members that this replica does not know.
        let is_current = beat.epoch.number == self.epoch;
        let understood = beat.versions.map_or(version, |report| report.understood);
        *heard = is_current.then_some(Heard { at: now, understood });

        // A sender without the identity may belong to another cluster.
        if let Some(report) = beat.versions.filter(|_| beat.credentials.charter().is_some()) {
            self.used = self.used.max(report.used);
        }
    }

    /// Whether a replica may be running that cannot read a timer step. A member that stays silent
    /// must not stop the timers of the others.
    pub(super) fn may_have_earlier_release(&self, now: u64) -> bool {
        let is_unheard = now < SILENT && self.members.values().any(Option::is_none);
        is_unheard || now < self.earlier_release_until
    }

    pub(super) fn note_disconnect(&mut self, who: usize) {
        self.members.entry(who).and_modify(|heard| *heard = None);
    }

    /// For a replica whose program has the version `own`, and which has executed commands up to
    /// the version `used`. `None` if that program has no choice.
    pub(super) fn report(&self, own: u32, used: u16, now: u64) -> Option<VersionReport> {
        let learners = self.learners.iter().filter(|(_, at)| now < **at + SILENT);
        let understood = learners.map(|(version, _)| *version).fold(narrow(own), u16::min);
        (own > 1).then_some(VersionReport { used, understood })
    }

    pub(super) fn survey(&self, own: VersionReport, now: u64) -> VersionSurvey {
        let recent = || self.members.values().flatten().filter(|heard| now < heard.at + SILENT);
        VersionSurvey {
            used: self.used.max(own.used),
            understood: recent().map(|heard| heard.understood).fold(own.understood, u16::min),
            is_complete: recent().count() == self.members.len(),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn beat(role: &str, version: u16, more: &str) -> Heartbeat {
        let text = format!(
            "heartbeat 1\nfrom 127.0.0.1:1 0 {version}\nreplica 127.0.0.1:1 {role} 0\n\
             protocol 8 5 2\n{more}\n"
        );
        Heartbeat::parse(&text).expect("a heartbeat")
    }

    #[test]
    fn an_earlier_release_counts_until_it_is_silent() {
        let earlier = "program 00000000000000a1 5 cache -";
        let current = format!("{earlier} 00000000000000a1 0 0 js-");
        let mut versions = CommandVersions::new(5, Pid::new(0), 2);
        assert!(versions.may_have_earlier_release(0) && !versions.may_have_earlier_release(SILENT));

        versions.hear(Some(1), &beat("leader", 1, &current), 0);
        assert!(!versions.may_have_earlier_release(0));

        versions.hear(None, &beat("learner", 1, earlier), SILENT);
        assert!(versions.may_have_earlier_release(2 * SILENT - 1));
        assert!(!versions.may_have_earlier_release(2 * SILENT));
    }

    #[test]
    fn a_report_counts_while_it_is_recent_and_of_this_epoch() {
        // A replica of version 3 has one other member. The sender, its heartbeat, its age; the
        // understood version, and whether the survey is complete.
        for (member, beat, age, expected) in [
            (Some(1), beat("leader", 2, ""), SILENT - 1, (2, true)),
            (Some(1), beat("leader", 2, ""), SILENT, (3, false)),
            (Some(1), beat("leader", 4, "protocol 8 5 2"), 0, (3, true)),
            (Some(1), beat("leader", 3, "protocol 8 6 3"), 0, (3, false)),
            (Some(1), beat("leader", 3, "versions 1 2"), 0, (2, true)),
            (None, beat("learner", 2, ""), SILENT - 1, (2, false)),
            (None, beat("learner", 2, ""), SILENT, (3, false)),
        ] {
            let mut versions = CommandVersions::new(5, Pid::new(0), 2);
            versions.hear(member, &beat, 0);
            let own = versions.report(3, 1, age).unwrap();
            let survey = versions.survey(own, age);
            assert_eq!((survey.understood, survey.is_complete), expected, "{beat}");

            versions.note_disconnect(1);
            assert!(!versions.survey(own, age).is_complete);
        }
    }
}
