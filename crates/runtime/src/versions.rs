//! Which commands count where members may lie and run different programs: see
//! [`Builder::earlier_commands`](crate::Builder::earlier_commands).
//!
//! A program cannot tell a later kind of command from the garbage of a faulty member. So the stream
//! has a version, and a command counts if the type of that version decodes it. Each member announces
//! the version of its program, and the stream has the highest one that n − f members have reached.
//! So f members can neither raise it nor keep it down.

use heardof_core::Pid;
use std::collections::BTreeMap;

pub(crate) const FIRST_VERSION: u64 = 1;

/// Whether the type of an earlier version decodes a command.
pub(crate) type Decodes = fn(&[u8]) -> bool;

/// What this program knows of commands.
#[derive(Clone)]
pub(crate) struct Vocabulary {
    /// The oldest first.
    earlier: Vec<Decodes>,
    faulty: usize,
}

impl Vocabulary {
    fn version(&self) -> u64 {
        FIRST_VERSION + self.earlier.len() as u64
    }

    /// Whether a command does not count in a stream of this earlier version.
    pub(crate) fn excludes(&self, version: u64, command: &[u8]) -> bool {
        version < self.version() && !self.earlier[(version - FIRST_VERSION) as usize](command)
    }

    /// Why other members may apply a command that this program cannot decode, and that is not
    /// excluded. So many members have signed such commands.
    pub(crate) fn objection(&self, version: u64, signers: usize) -> Option<String> {
        if version > self.version() {
            Some(format!("the cluster has commands of version {version}; upgrade this program"))
        } else if version < self.version() {
            Some(format!("this program has to decode all commands of version {version}"))
        } else {
            (signers > self.faulty).then(|| {
                "more than f members have submitted such commands, so this program is outdated; \
                 upgrade it, and apply all commands again"
                    .into()
            })
        }
    }
}

/// The announcements in the stream.
pub(crate) struct Versions {
    pub(crate) own: Vocabulary,
    members: usize,
    announced: BTreeMap<Pid, u64>,
}

impl Versions {
    pub(crate) fn new(earlier: Vec<Decodes>, members: usize, faulty: usize) -> Versions {
        Versions { own: Vocabulary { earlier, faulty }, members, announced: BTreeMap::new() }
    }

    /// What this member has yet to announce.
    pub(crate) fn unannounced(&self, me: Pid) -> Option<u64> {
        let announced = self.announced.get(&me).copied().unwrap_or(FIRST_VERSION);
        Some(self.own.version()).filter(|own| *own > announced)
    }

    /// Returns the version of the stream from here on. A repeated announcement never lowers it.
    pub(crate) fn announce(&mut self, member: Pid, version: u64) -> u64 {
        let known = self.announced.entry(member).or_insert(FIRST_VERSION);
        *known = version.max(*known);

        let mut versions = Vec::from_iter(self.announced.values().copied());
        versions.sort_unstable();
        let last_of_quorum = self.members.saturating_sub(self.own.faulty + 1);
        versions.into_iter().nth_back(last_of_quorum).unwrap_or(FIRST_VERSION)
    }
}
