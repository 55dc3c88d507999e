//! Gathers the facts for a replica on [probation](crate::cluster::probation), and ends that. For
//! example, a moved member claims its vote as soon as both others answer.

use super::startup::FOUNDING_DELAY;
use super::{Protocol, Server};
use crate::cluster::probation::{Census, Probation, Release, RunningClusters};
use crate::config::settings::Settings;
use crate::error::ReplicaError;
use crate::machine::InnerMachine;
use crate::obstacle::Obstacle;
use crate::platform::environment::Environment;
use crate::platform::flag_file::FlagFile;
use crate::progress::{Heartbeat, Role};
use heardof_node::lineage::SILENT;

/// What a server has learned for the probation of its replica.
pub(super) struct Evidence {
    running: RunningClusters,
    /// The operator's word that a moved directory is no older copy.
    is_latest: Option<FlagFile>,
}

impl Evidence {
    pub(super) fn new(env: &Environment, config: &Settings) -> Evidence {
        let file = |directory| FlagFile::new(&env.files, directory, "assume-latest");
        Evidence { running: Default::default(), is_latest: config.storage.as_deref().map(file) }
    }
}

impl<S: InnerMachine, F: Protocol> Server<S, F> {
    /// Stops a restored or recovered replica if a call or an answer shows a running cluster.
    pub(super) fn look_for_running_cluster(&mut self, beat: &Heartbeat) {
        let is_foreign = beat.credentials.charter() != self.replica.charter();
        if self.replica.probation() == Some(Probation::Forked)
            && is_foreign
            && let Some(running) = beat.add_voters_to(&mut self.evidence.running)
        {
            self.replica.fail(ReplicaError::ClusterRuns(running));
        }
    }

    pub(super) fn review_probation(&mut self) {
        let release = match self.replica.probation() {
            None => None,
            // The next server goes on, with the members of a later epoch.
            Some(_) if self.changes.redirect.is_some() => None,
            // It has lost its vote meanwhile, and claims it in any case.
            Some(_) if !self.replica.knows_place() => Some(Release::Resume),
            Some(Probation::Forked) => {
                let delay = if self.scout.awaits_answer() { SILENT } else { FOUNDING_DELAY };
                (self.now >= delay).then_some(Release::Resume)
            }
            Some(Probation::Moved) => self.release_after_move(),
        };

        let Some(release) = release else { return };
        self.replica.set_probation(None);
        if release == Release::Claim {
            self.give_up_vote();
        }
    }

    fn release_after_move(&self) -> Option<Release> {
        // The member may still run at its old address, and then this is a copy.
        if self.table.doubts(self.now).next().is_some() {
            return None;
        }

        let members = &self.members.list;
        let has_moved = |who: usize| self.peers.directory.has_moved(&members[who]);
        let progress = self.progress();
        let is_withholding = |who: &usize| {
            progress[*who].role == Role::Starting
                && has_moved(*who)
                && !self.table.is_voteless(*who, self.now)
        };
        let census = Census {
            members: members.len(),
            moved: (0..members.len()).filter(|who| has_moved(*who)).count(),
            voting: self.peers.others().filter(|who| progress[*who].votes()).count(),
            withholding: self.peers.others().filter(is_withholding).count(),
        };

        let is_assumed = self.evidence.is_latest.as_ref().is_some_and(FlagFile::take);
        census.release().or(is_assumed.then_some(Release::Resume))
    }

    pub(super) fn probation_obstacle(&self) -> Option<Obstacle> {
        Some(match self.replica.probation()? {
            Probation::Forked => Obstacle::OldCluster,
            Probation::Moved => {
                let progress = self.progress();
                let missing = self.peers.others().filter(|who| !progress[*who].votes());
                Obstacle::Moved {
                    missing: missing.map(|who| self.name(who)).collect(),
                    file: self.evidence.is_latest.as_ref()?.absolute_path(),
                }
            }
        })
    }
}
