//! Describes a stopped data directory for an operator: `println!("{}", builder.inspect("data")?)`.

use super::survey::{DirectorySurvey, Run};
use crate::cluster::ClusterId;
use crate::cluster::directory::Directory;
use crate::config::settings::Settings;
use crate::disk::{Contents, ReadLock};
use crate::error::ReplicaError;
use crate::ordering::segment::OrderingId;
use crate::platform::environment::Environment;
use crate::replica::Vote;
use crate::{Location, Member};
use heardof_net::NetError;
use std::fmt;
use std::path::Path;

/// What a stopped data directory holds: see [`Builder::inspect`](crate::Builder::inspect). It is
/// shown as lines of `name: value`.
#[derive(Clone, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub struct Inspection {
    /// `None` if the cluster has no identity yet.
    pub cluster: Option<ClusterId>,
    /// The name of its replica. `None` if neither the directory nor the configuration lists it.
    pub member: Option<String>,
    /// The number of changes of the members in the applied slots.
    pub epoch: u64,
    /// The names of the members in that epoch. It is empty until a snapshot or a change stores
    /// them.
    pub members: Vec<String>,
    /// Whether it is a copy of the data. It is not while its replica has yet to store the state of
    /// another member.
    pub has_state: bool,
    /// How many slots a restart from the directory would apply.
    pub applied: u64,
    /// The same with the entries that the algorithm has committed in its stored rounds. `None` if
    /// these cannot be replayed.
    pub committed: Option<u64>,
    /// How many votes or requests with commands follow the committed slots. Another member may have
    /// committed them. `None` as for `committed`.
    pub open_requests: Option<usize>,
    /// The first slot of the segment that follows the applied slots.
    pub segment: u64,
    /// The name of its algorithm, or `slots`.
    pub ordering: String,
    /// The fingerprint of that algorithm.
    pub ordering_fingerprint: Option<u64>,
    /// Whether the program links that ordering.
    pub has_ordering: bool,
    /// Whether it has recorded every vote of its member since the applied slots. A directory that
    /// has just replaced a lost one has not.
    pub remembers_votes: bool,
    /// Why the stored rounds cannot be replayed.
    pub replay_error: Option<String>,
    /// The content of the file `diverged`, which says why no replica may start from the directory.
    pub diverged: Option<String>,
    /// The index of the command at which its replica has hung or failed, and which it has not
    /// finished since.
    pub unfinished: Option<u64>,
}

pub(crate) fn inspect(config: &Settings, directory: &Path) -> Result<Inspection, NetError> {
    let _lock = ReadLock::acquire(directory)?;
    inspect_in(&Environment::os(), config, directory)
        .map_err(|error| error.into_public(directory.display()))
}

pub(crate) fn inspect_in(
    env: &Environment,
    config: &Settings,
    directory: &Path,
) -> Result<Inspection, ReplicaError> {
    let contents = Contents::read(env, directory)?;
    let (mut survey, mut replica) =
        DirectorySurvey::new(directory, contents, &config.orderings, None)?;

    // The configuration is needed only for names, so it may be empty.
    let given = config.locations().unwrap_or_default();
    let addresses = Directory::open(&env.files, Some(directory), given.clone())?;
    let members = replica.members().clone();
    let located = addresses.locations().chain(&given).map(|at: &Location| at.member(0));
    let mut candidates = located.chain(members.list.iter().copied());
    let own: Option<Member> = candidates.find(|member| survey.belongs_to(member));

    let segment = replica.segment().clone();
    let ordering_fingerprint = match segment.ordering {
        OrderingId::Slots => None,
        OrderingId::Algorithm { fingerprint, .. } => Some(fingerprint),
    };

    let applied = replica.applied();
    let has_state = survey.has_state && (applied > 0 || survey.votes_from == Some(0));
    replica.replay(std::mem::take(&mut survey.decided));
    let committed = replica.applied();
    let is_open = |vote: &&Vote| {
        let has_commands = vote.x.has_commands() && vote.x.records().next().is_some();
        has_commands && vote.epoch >= members.epoch && !segment.ordering.is_algorithm()
    };
    let open_requests = match &survey.run {
        None => Ok(survey.votes.range(committed..).map(|(_, vote)| vote).filter(is_open).count()),
        Some((_, Ok(run))) => Ok(Run::open_requests([run], &mut replica).len()),
        Some((_, Err(error))) => Err(error.to_string()),
    };

    Ok(Inspection {
        cluster: survey.credentials.charter().map(|charter| charter.id),
        member: own.map(|member| addresses.name(&member)),
        epoch: members.epoch,
        members: members.list.iter().map(|member| addresses.name(member)).collect(),
        has_state,
        applied,
        committed: open_requests.is_ok().then_some(committed),
        open_requests: open_requests.as_ref().ok().copied(),
        segment: segment.first,
        ordering: segment.ordering.name().into(),
        ordering_fingerprint,
        has_ordering: !segment.ordering.is_algorithm()
            || config.orderings.find(&segment.ordering).is_some(),
        remembers_votes: has_state && survey.votes_from.is_some_and(|from| from <= applied),
        replay_error: open_requests.err(),
        diverged: survey.diverged,
        unfinished: survey.unfinished.map(|command| command.index),
    })
}

impl fmt::Display for Inspection {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let yes_or_no = |is_so| if is_so { "yes" } else { "no" };
        let members = Some(self.members.join(", ")).filter(|names| !names.is_empty());
        let fingerprint = self.ordering_fingerprint.map(|number| format!("/{number:016x}"));

        writeln!(f, "cluster: {}", or_unknown(self.cluster))?;
        writeln!(f, "member: {}", or_unknown(self.member.as_ref()))?;
        writeln!(f, "epoch: {}", self.epoch)?;
        writeln!(f, "members: {}", members.as_deref().unwrap_or("as first configured"))?;
        writeln!(f, "applied slots: {}", self.applied)?;
        writeln!(f, "committed slots: {}", or_unknown(self.committed))?;
        writeln!(f, "open requests: {}", or_unknown(self.open_requests))?;
        writeln!(f, "segment: {}", self.segment)?;
        writeln!(f, "ordering: {}{}", self.ordering, fingerprint.unwrap_or_default())?;
        writeln!(f, "ordering in this program: {}", yes_or_no(self.has_ordering))?;
        write!(f, "remembers its votes: {}", yes_or_no(self.remembers_votes))?;
        if !self.has_state {
            write!(f, "\nstate: not stored yet; this directory is no copy of the data")?;
        }
        self.unfinished.iter().try_for_each(|index| write!(f, "\nunfinished command: {index}"))?;
        self.replay_error.iter().try_for_each(|why| write!(f, "\nreplay error: {why}"))?;
        self.diverged.iter().try_for_each(|why| write!(f, "\ndiverged: {why}"))
    }
}

fn or_unknown(value: Option<impl ToString>) -> String {
    value.map_or("unknown".into(), |value| value.to_string())
}
