//! Creates a log from the commands of another system, for example
//! `builder.import(state, runtime.commands().until_seal()?)`.

use crate::disk::Disk;
use crate::erased::BoxedMachine;
use crate::platform::environment::Environment;
use crate::run::Founding;
use crate::{Builder, Config, Replicated, RestoreError};
use std::fmt::Display;

impl Builder {
    /// Applies commands to `state`, and makes the result the data of the only member of a new
    /// cluster. Blocks until that is durable, and returns the number of commands. They all get the
    /// present [time](crate::Entry::time).
    ///
    /// The rules are those of [`restore`](Builder::restore): the configuration lists this replica
    /// [alone](Config::alone), with an empty data directory, and the others join afterwards.
    /// No replica starts from a part of the commands. A state on disk gets them in one batch.
    ///
    /// # Errors
    /// If an item is an error, a command panics, or the replica has data already.
    pub fn import<S: Replicated, E: Display>(
        self,
        state: S,
        commands: impl IntoIterator<Item = Result<S::Command, E>>,
    ) -> Result<u64, RestoreError> {
        self.import_in(&Environment::os(), state, commands)
    }

    pub(crate) fn import_in<S: Replicated, E: Display>(
        self,
        env: &Environment,
        state: S,
        commands: impl IntoIterator<Item = Result<S::Command, E>>,
    ) -> Result<u64, RestoreError> {
        let time = env.system.unix_time();
        self.offline(state, |mut machine| {
            let founding = Founding::begin(env, &self.settings, &machine)?;
            machine.begin_import();

            let mut index = 0;
            for command in commands {
                let imported = command
                    .map_err(|error| error.to_string())
                    .and_then(|command| machine.import(&command, index, time));
                if let Err(why) = imported {
                    return Err(founding.refuse(RestoreError::Command { index, why }));
                }
                index += 1;
            }
            founding.finish(BoxedMachine::new(machine), time).map(|()| index)
        })
    }
}

impl Config {
    /// Whether the data directory has a log, so that an [import](Builder::import) is no longer due.
    pub fn has_log(&self) -> bool {
        self.storage.as_ref().is_some_and(|directory| Disk::exists(&Environment::os(), directory))
    }
}
