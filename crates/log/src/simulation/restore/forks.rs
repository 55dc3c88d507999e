//! Restores and recoveries at host 0: killed at any step, of the same data several times, and of
//! each other's results.

use crate::erased::BoxedMachine;
use crate::handle::machine_at_rest;
use crate::operation::{Action, Outcome};
use crate::platform::environment::lock;
use crate::platform::fs::FileSystem;
use crate::run::{Skip, Sources, recover_directory};
use crate::simulation::TIMEOUT;
use crate::simulation::ledger::Ledger;
use crate::simulation::operations::BACKUP;
use crate::simulation::operator::RECOVERY_TIME;
use crate::simulation::volume::{Content, Mount, Volume};
use crate::simulation::world::{Crash, World};
use crate::{Backup, BackupError, OperationError, SubscriptionError};
use std::path::PathBuf;

/// What a new history begins with.
#[derive(Clone)]
pub(in crate::simulation) enum Source {
    Backup(Vec<u8>),
    /// The directory of host 0, and copies from other members.
    Directories(Vec<Content>),
    /// The same without some commands.
    #[cfg(test)]
    Skipping(Vec<Content>, Skip),
    /// The ids of commands to import.
    #[cfg(test)]
    Commands(&'static [u32]),
}

/// The number of disk operations after which a process dies, and how.
pub(super) type Kill = (u64, Crash);

impl World {
    /// Gives a stopped host a copy of this content.
    pub(in crate::simulation) fn mount(&mut self, host: usize, content: &Content) {
        self.hosts[host].volume = Volume::new(content.clone().into());
    }

    pub(in crate::simulation) fn content(&self, host: usize) -> Content {
        lock(&self.hosts[host].volume).clone()
    }

    /// The slot and the epoch with which host 0 starts, and whether it has a vote; or its error.
    fn try_start(&mut self) -> Result<(u64, u64, bool), String> {
        let content = self.content(0);
        self.start(0);
        let view = self.hosts[0].view();
        let error = self.hosts[0].error.take();
        self.crash(0, Crash::Process);
        self.mount(0, &content);
        error.map_or(Ok((view.applied, view.epoch, view.votes_from.is_some())), |error| {
            Err(error.to_string())
        })
    }

    /// Runs the restore or the recovery once.
    pub(in crate::simulation) fn attempt_fork(&mut self, source: &Source) -> Result<(), String> {
        match source {
            #[cfg(test)]
            Source::Commands(ids) => self.import(ids).map(drop).map_err(|error| error.to_string()),
            Source::Backup(file) => {
                self.restore(0, &file[..]).map(drop).map_err(|error| error.to_string())
            }
            Source::Directories(contents) => {
                self.attempt_recovery(&contents[1..], Skip::default()).map(drop)
            }
            #[cfg(test)]
            Source::Skipping(contents, skip) => {
                self.attempt_recovery(&contents[1..], skip.clone()).map(drop)
            }
        }
    }

    /// Recovers the directory of host 0 once. Returns how many slots that has kept.
    pub(in crate::simulation) fn attempt_recovery(
        &mut self,
        copies: &[Content],
        skip: Skip,
    ) -> Result<u64, String> {
        let volumes: Vec<(Volume, PathBuf)> = (1..)
            .zip(copies)
            .map(|(k, content)| (Volume::new(content.clone().into()), format!("copy-{k}").into()))
            .collect();
        let mut sources = Sources { skip, ..Sources::default() };
        for (volume, path) in &volumes {
            // The first change of a copy would end the recovery.
            lock(volume).changes_left = Some(0);
            sources.directories.push((self.tool(volume), path.as_path()));
        }

        let (process, launch) = self.prepare(0);
        let env = &launch.admission.env;
        let machine = if self.shape.has_store {
            BoxedMachine::new(machine_at_rest(env, &launch.settings, self.open_store(0)))
        } else if self.shape.is_typed {
            BoxedMachine::new(machine_at_rest(env, &launch.settings, Ledger::default()))
        } else {
            BoxedMachine::new(Ledger::default())
        };
        let result = recover_directory(&launch.admission, &launch.settings, &sources, machine);
        process.kill();
        assert!(volumes.iter().all(|(volume, _)| !lock(volume).has_died), "a copy is changed");
        result.map_err(|error| error.to_string())
    }

    /// Forks a history and starts its replica. After each kill, a start must find everything as
    /// before, or the new history, or say what to do; the operator then does that. Returns how many
    /// of the kills came in time.
    pub(in crate::simulation) fn fork(&mut self, source: &Source, kills: &[Kill]) -> usize {
        let (original, advice) = match source {
            Source::Backup(_) => (&Content::default(), "and restore again"),
            #[cfg(test)]
            Source::Commands(_) => (&Content::default(), "and restore again"),
            Source::Directories(contents) => (&contents[0], "and recover again"),
            #[cfg(test)]
            Source::Skipping(contents, _) => (&contents[0], "and recover again"),
        };
        self.crash(0, Crash::Process);
        self.mount(0, original);
        let before = self.try_start().expect("the original content is intact");

        let mut deaths = 0;
        loop {
            let (steps, crash) = kills.get(deaths).copied().unzip();
            lock(&self.hosts[0].volume).changes_left = steps;
            let result = self.attempt_fork(source);
            let has_died = lock(&self.hosts[0].volume).has_died;
            assert!(result.is_ok() || has_died, "a fork fails after {kills:?}: {result:?}");
            deaths += usize::from(has_died);
            self.crash(0, crash.filter(|_| has_died).unwrap_or(Crash::Power));

            match self.try_start() {
                Ok((_, epoch, true)) if epoch > before.1 => break,
                found if result.is_ok() => panic!("a fork that was reported is lost: {found:?}"),
                Ok(found) => assert_eq!(found, before, "half of a fork starts after {kills:?}"),
                Err(error) => {
                    assert!(error.ends_with(advice), "no advice after {kills:?}: {error}");
                    self.count("starts refused after an interrupted restore or recovery");
                    if advice == "and restore again" {
                        self.mount(0, original);
                    }
                }
            }
        }
        self.start(0);
        deaths
    }

    pub(super) fn fork_with_kills(&mut self, source: &Source) {
        let kills = [(); 3].map(|()| {
            let most = self.random.pick(&[4, 32, 64]);
            (self.random.below(most), self.random.pick(&[Crash::Process, Crash::Power]))
        });
        self.fork(source, &kills);
    }

    /// Recovers the data directory of host 0, which is stopped, and starts its replica.
    pub(in crate::simulation) fn recover_with_kills(&mut self) {
        self.fork_with_kills(&Source::Directories(vec![self.content(0)]));
    }

    /// A backup of host 0.
    pub(super) fn back_up(&mut self) -> (Backup, Vec<u8>) {
        let call = self.call(0, Action::StreamBackup);
        match self.finish(call, RECOVERY_TIME) {
            (Some(Ok(Outcome::Backup(backup))), volume) => {
                (backup, lock(&volume).files()[BACKUP].clone())
            }
            // The file is from before a fork. The operator moves it aside, as the message says.
            (Some(Err(OperationError::Backup(BackupError::OtherCluster(_)))), volume) => {
                self.count("backups refused over that of another cluster");
                Mount::new(&volume).remove(BACKUP.as_ref()).expect("the earlier backup is there");
                self.back_up()
            }
            (answer, _) => panic!("a backup ends with {answer:?}"),
        }
    }

    /// The position of a subscriber that has all commands of host 0, if that has a handle.
    pub(in crate::simulation) fn last_position(&mut self) -> Option<u64> {
        let read = self.handle(0)?.read_and_subscribe();
        Some(self.wait_for(0, read, RECOVERY_TIME).and_then(Result::ok).expect("host 0 reads").1)
    }

    fn expect_refusal(&mut self, position: u64) {
        let mut feed = self.handle(0).expect("it has given out a position").subscribe(position);
        self.last_position();
        match feed() {
            Err(SubscriptionError::Lagged { .. }) => self.count("subscribers of another history"),
            Err(SubscriptionError::NotKept) => {}
            next => panic!("a subscriber resumes in another history: {next:?}"),
        }
    }

    /// Grows a tree of histories from a cluster of three. Each has the commands of its source and
    /// an identity of its own, and serves no subscriber of another one.
    pub(in crate::simulation) fn fork_repeatedly(&mut self) {
        self.count("repeated restores and recoveries");
        self.suspend_oracle();
        self.make_whole();
        // Host 0 is then part of every majority, so its directory has all commands.
        self.crash(2, Crash::Process);

        let mut sources = vec![];
        let mut clusters = vec![];
        let mut positions = vec![];
        let mut expected = vec![];
        for history in 1..=5 {
            for id in (100 * history..).take(1 + self.random.below(8) as usize) {
                self.write_directly(0, id);
                expected.push(id);
            }
            assert_eq!(self.read_ledger(0).executed, expected, "the commands of a fork");

            let own = self.last_position();
            // As of a deleted cluster that had come a little further.
            let ahead = own.map(|own| own + (1 << 24));
            positions.iter().chain(&ahead).for_each(|other| self.expect_refusal(*other));
            positions.extend(own);

            let (backup, file) = self.back_up();
            assert!(!clusters.contains(&backup.cluster), "two histories have one identity");
            clusters.push(backup.cluster);

            (0..2).for_each(|host| self.crash(host, Crash::Power));
            sources.push((Source::Backup(file), expected.clone()));
            sources.push((Source::Directories(vec![self.content(0)]), expected));
            let (source, commands) = self.random.pick(&sources);
            self.fork_with_kills(&source);
            expected = commands;
        }

        // The majority of the first history returns when host 0 serves, and calls it.
        let has_started = self.run_until(RECOVERY_TIME, |world| world.hosts[0].view().votes);
        assert!(has_started, "a fork does not start:\n{}", self.describe());
        (1..3).for_each(|host| self.start(host));
        self.run_for(10 * TIMEOUT);
        self.write_directly(1, 1);
        assert_eq!(self.read_ledger(0).executed, expected, "old members change a fork");
    }

    /// For scenarios with several histories, which check their commands themselves.
    pub(in crate::simulation) fn suspend_oracle(&self) {
        let mut oracle = self.oracle.borrow_mut();
        oracle.is_suspended = true;
        oracle.recordings = None;
    }
}
