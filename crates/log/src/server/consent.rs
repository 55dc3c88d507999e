//! Whether a replica without data may found a cluster. For example, three members start before
//! their volumes are mounted. They cannot tell that from a first start, so they wait.
//!
//! The consent of one member suffices, because it [begins the log](super::startup) only when all
//! others have answered without data.

use crate::config::settings::Settings;
use crate::injected_bug::{Bug, injected};
use crate::obstacle::{Names, Obstacle};
use crate::platform::environment::Environment;
use crate::platform::flag_file::FlagFile;

pub(super) enum Consent {
    Given,
    /// The operator can still give it with this file.
    Awaited(FlagFile),
    /// The replica runs in memory, so each start of all members is a first one.
    Implied,
}

impl Consent {
    pub(super) fn new(env: &Environment, config: &Settings) -> Consent {
        match &config.storage {
            _ if config.is_new_cluster || injected(Bug::FoundsUnasked) => Consent::Given,
            Some(directory) => {
                Consent::Awaited(FlagFile::new(&env.files, directory, "new-cluster"))
            }
            None => Consent::Implied,
        }
    }

    pub(super) fn look_for_file(&mut self) {
        if matches!(self, Consent::Awaited(file) if file.take()) {
            *self = Consent::Given;
        }
    }

    /// A member in memory does not speak for the directories of others, which may be the wrong ones.
    pub(super) fn is_given(&self, have_others_directories: bool) -> bool {
        match self {
            Consent::Given => true,
            Consent::Awaited(_) => false,
            Consent::Implied => !have_others_directories,
        }
    }

    pub(super) fn obstacle(&self, silent: Names) -> Option<Obstacle> {
        let Consent::Awaited(file) = self else { return None };
        Some(Obstacle::Consent { file: file.absolute_path(), silent })
    }
}
