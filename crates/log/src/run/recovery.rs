//! Makes a stopped replica the only member of a new cluster, with all that its own data directory
//! and the copies from other members hold: `builder.recover_with(Copies::new(["copy/1"]), state)`.
//!
//! The directories are [merged](super::salvage) first, so a refusal changes nothing.

use super::Start;
use super::admission::Admission;
use super::old_cluster::{Ask, ask_replicas, refuse_running};
use super::salvage::{Salvage, Salvaged};
use super::skip::{Evidence, Refusal, Skip};
use super::survey::{DirectorySurvey, TermOf};
use crate::batch::{Batch, Record};
use crate::cluster::Fork;
use crate::cluster::directory::Directory;
use crate::config::settings::Settings;
use crate::disk::{Contents, Disk, Purpose, ReadLock};
use crate::erased::BoxedMachine;
use crate::error::{MachineStep, ReplicaError};
use crate::injected_bug::{Bug, injected};
use crate::machine::InnerMachine;
use crate::note::founding::stored_founding;
use crate::platform::environment::Environment;
use heardof_net::NetError;
use std::any::Any;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::{fmt, io};

/// The data directories of other members, or copies of them, for a
/// [recovery](crate::Builder::recover_with). They are only read.
#[derive(Clone, Default)]
#[non_exhaustive]
pub struct Copies {
    directories: Vec<PathBuf>,
    term_of: Option<Arc<TermOf>>,
    skip: Skip,
}

impl Copies {
    /// These directories, in any order. The list may include the own one.
    pub fn new(directories: impl IntoIterator<Item = impl Into<PathBuf>>) -> Copies {
        Copies {
            directories: directories.into_iter().map(Into::into).collect(),
            ..Copies::default()
        }
    }

    /// Says which log counts if those of [`Ordering::with_log`](crate::Ordering::with_log) differ.
    /// `term` returns the term, ballot or phase in which a process has accepted its last request.
    /// The highest one counts, and within it the longest log.
    #[must_use]
    pub fn with_term<P: Any>(self, term: fn(&P) -> u64) -> Copies {
        let term_of = move |state: &dyn Any| state.downcast_ref().map(term);
        Copies { term_of: Some(Arc::new(term_of)), ..self }
    }

    /// Leaves out a command that no replica can finish. A bare machine has to
    /// [allow](crate::StateMachine::allows_skips) that. The events `hang`, `command_failed` and
    /// `command_hazardous` name its index. Call this again for a later command at which the recovery
    /// stops.
    ///
    /// The recovery is refused unless the directory of every member records that its replica has
    /// not finished the first of these commands. So no client has seen its effect.
    #[must_use]
    pub fn skip_command(mut self, index: u64) -> Copies {
        self.skip.indices.insert(index);
        self
    }

    /// Lets a recovery [skip](Copies::skip_command) a command without a record of the member with
    /// this [name](crate::Location::name). **If that member has finished the command, acknowledged
    /// writes may be lost.** The recovery is still refused if its directory shows that, which it
    /// does after a [`close`](crate::Log::close) that has succeeded.
    #[must_use]
    pub fn assume_unfinished(mut self, member: impl Into<String>) -> Copies {
        self.skip.assumed.push(member.into());
        self
    }
}

impl fmt::Debug for Copies {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Copies")
            .field("directories", &self.directories)
            .field("skip", &self.skip)
            .finish_non_exhaustive()
    }
}

/// The other directories, each with its file system.
#[derive(Default)]
pub(crate) struct Sources<'a> {
    pub(crate) directories: Vec<(Environment, &'a Path)>,
    pub(crate) term_of: Option<&'a TermOf>,
    pub(crate) skip: Skip,
    /// `None` if the old members are not asked.
    pub(crate) ask: Option<Ask<'a>>,
}

#[derive(Debug, thiserror::Error)]
#[error(
    "the interrupted recovery has found {earlier} slots, and this one finds only {now}. Recover \
     with the same directories, or delete the file `recovering` to give up the other slots"
)]
struct FewerSlots {
    earlier: u64,
    now: u64,
}

#[derive(Debug, thiserror::Error)]
#[error("its log has begun with another initial state than this program has; recover this member")]
struct OtherFounding;

/// The work of [`Builder::recover_machine`](crate::Builder::recover_machine).
pub(crate) fn recover(
    config: &Settings,
    copies: &Copies,
    machine: BoxedMachine<'_>,
) -> Result<u64, NetError> {
    let env = Environment::os();
    let admission = Admission::new(&env, config, &Start::Member, None)
        .map_err(|error| error.into_public("configuration"))?;

    let own = config.storage.as_ref().and_then(|own| own.canonicalize().ok());
    let is_other = |path: &&PathBuf| own.is_none() || path.canonicalize().ok() != own;
    let others = || copies.directories.iter().filter(is_other);
    let _locks = others().map(|path| ReadLock::acquire(path)).collect::<Result<Vec<_>, _>>()?;

    let sources = Sources {
        directories: others().map(|path| (env.clone(), path.as_path())).collect(),
        term_of: copies.term_of.as_deref(),
        skip: copies.skip.clone(),
        ask: Some(&ask_replicas),
    };
    recover_directory(&admission, config, &sources, machine)
        .map_err(|error| error.into_public(admission.own.name()))
}

pub(crate) fn recover_directory(
    admission: &Admission,
    config: &Settings,
    sources: &Sources<'_>,
    mut machine: BoxedMachine<'_>,
) -> Result<u64, ReplicaError> {
    let Admission { env, own, .. } = admission;
    let directory = config.storage.as_deref().filter(|directory| Disk::exists(env, directory));
    let directory = directory.ok_or(ReplicaError::NothingToRecover)?;

    if !sources.skip.indices.is_empty() {
        if !machine.skip_commands(&sources.skip.indices) {
            return Err(error_at(directory, Refusal::BareMachine));
        }
        // An interrupted recovery needs the record again.
        machine.activity().unfinished.preserve();
    }

    let salvaged = salvage(admission, directory, config, sources, &machine)?;
    if machine.needs_preview() {
        // The verdict on a command in the own journals may be in another directory.
        let batches = salvaged.iter().flat_map(|salvaged| salvaged.slots.values());
        for record in batches.flat_map(Batch::records) {
            if let Record::Command { bytes, .. } = record {
                machine.preview(bytes);
            }
        }
    }

    let (disk, mut replica) = admission.restore(directory, Purpose::Recover, config, machine)?;
    let mut fork = match salvaged {
        Some(Salvaged { snapshot, slots, end, .. }) => {
            snapshot.map_or(Ok(()), |snapshot| snapshot.install(&mut replica))?;
            if replica.lacks_founding() {
                check_founding(sources, replica.machine())?;
            }
            replica.replay(slots);
            replica.take_failure().map_or(Ok(()), Err)?;
            assert_eq!(replica.applied(), end, "the replica has applied the merged log");
            if let Some(index) = replica.machine().unmet_skip() {
                return Err(error_at(directory, Refusal::NoCommand(index)));
            }

            Fork::draw(&*env.system, end, replica.members().epoch, replica.charter())
                .map_err(|why| error_at(directory, why))?
        }
        None => {
            Disk::stored_fork(env, directory, &replica)?.ok_or(ReplicaError::NothingToRecover)?
        }
    };
    if let Some(old) = replica.charter().filter(|_| injected(Bug::RecoveryKeepsIdentity)) {
        fork.charter = old.clone();
    }

    replica.begin_history(own.member(0), &fork, env.system.unix_time());
    if let Some(fault) = replica.machine().fault() {
        return Err(ReplicaError::Machine(MachineStep::WriteSnapshot, Some(fault.clone())));
    }
    disk.recover(&mut replica, &fork).map(|()| fork.kept)
}

/// The own directory has no state yet, so the log is replayed from that which the program passes.
fn check_founding(sources: &Sources<'_>, machine: &BoxedMachine<'_>) -> Result<(), ReplicaError> {
    let contradicts = |(env, path): &&(Environment, &Path)| {
        let reports = stored_founding(env, path).zip(machine.founding());
        reports.is_some_and(|(stored, own)| stored.contradicts(own))
    };
    let other = sources.directories.iter().find(contradicts);
    other.map_or(Ok(()), |(_, path)| Err(error_at(path, OtherFounding)))
}

/// The log in all directories. `None` if an interrupted recovery has stored its result already.
fn salvage(
    admission: &Admission,
    directory: &Path,
    config: &Settings,
    sources: &Sources<'_>,
    machine: &BoxedMachine<'_>,
) -> Result<Option<Salvaged>, ReplicaError> {
    let Admission { env, own, .. } = admission;
    let stored = machine.own_storage();
    let (_lock, unfinished) = Disk::prepare_recovery(env, directory, &own.owner())?;
    if let Some(fault) = machine.fault() {
        return Err(ReplicaError::Machine(MachineStep::ReadSnapshot, Some(fault.clone())));
    }
    if unfinished.as_ref().zip(stored).is_some_and(|(fork, stored)| fork.slot == stored.slot) {
        return Ok(None);
    }

    let survey = |path: &Path, contents| {
        DirectorySurvey::new(path, contents, &config.orderings, sources.term_of)
            .map(|(survey, _)| survey)
    };
    let first = survey(directory, Contents::read_unchecked(env, directory)?)?;
    if unfinished
        .as_ref()
        .is_some_and(|fork| fork.begins_at(first.applied, first.credentials.charter()))
    {
        return Ok(None);
    }

    let mut salvage = Salvage::default();
    let mut evidence = vec![Evidence::of(&first)];
    salvage.add(first)?;
    for (env, path) in &sources.directories {
        let copy = survey(path, Contents::read(env, path)?)?;
        evidence.push(Evidence::of(&copy));
        salvage.add(copy)?;
    }
    let head = stored.map(|stored| &stored.head[..]);
    let salvaged = salvage.finish(head, &admission.configured_members().list)?;

    if let Some(ask) = sources.ask {
        let addresses = Directory::open(&env.files, Some(directory), vec![])?;
        let stored = Vec::from_iter(salvaged.members.iter().filter_map(|it| addresses.locate(it)));
        refuse_running(ask, config, &stored).map_err(ReplicaError::ClusterRuns)?;
    }

    let locations = config.locations().map_err(ReplicaError::Config)?;
    let checked = sources.skip.check(&evidence, &salvaged.members, &locations);
    checked.map_err(|refusal| error_at(directory, refusal))?;

    match unfinished {
        Some(fork) if fork.kept > salvaged.end => {
            Err(error_at(directory, FewerSlots { earlier: fork.kept, now: salvaged.end }))
        }
        _ if salvaged.end == 0 => Err(ReplicaError::NothingToRecover),
        _ => Ok(Some(salvaged)),
    }
}

fn error_at(directory: &Path, why: impl std::error::Error + Send + Sync + 'static) -> ReplicaError {
    NetError::File { path: directory.into(), error: io::Error::other(why) }.into()
}
