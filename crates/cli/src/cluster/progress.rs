//! Follows the progress of a replicated log in a local cluster. Each member has a numbered request,
//! which is repeated until it is in that member's log.
//!
//! Example: the last restart was at 1 s and the run ends at 9 s. p2 still lacks an entry that p0
//! reported at 2 s, so it has waited for 7 s.

use heardof_core::Datum;
use heardof_sim::LogOutput;
use std::fmt;
use std::time::Duration;

/// What the members have committed, and when. Times count from the start of the cluster.
pub(crate) struct Commits {
    pub log: LogOutput,
    members: Vec<Member>,
    /// When each entry was first reported.
    appended_at: Vec<Duration>,
    /// The last start or kill of a process.
    calm_since: Duration,
    /// When the first process reached its limit. The others owe no progress after that.
    ended_at: Option<Duration>,
}

#[derive(Clone, Default)]
struct Member {
    length: usize,
    /// How many of its numbered requests have committed, and when the last one did.
    serial: u64,
    committed_at: Duration,
}

/// What the time after the last fault shows.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Progress {
    /// Every connected member has committed a request and kept up, in the second half of that time.
    Shown,
    /// A member has not, but the run was too short to tell why.
    Open(Wait),
    Stalled(Wait),
}

/// What a member waited for at the end of the run.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct Wait {
    member: usize,
    time: Duration,
    /// The first entry that it lacks; `None` if it waits for its own request.
    entry: Option<usize>,
}

impl fmt::Display for Wait {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "p{} waited {:.2} s for ", self.member, self.time.as_secs_f64())?;
        match self.entry {
            Some(index) => write!(f, "the committed entry {index}"),
            None => f.write_str("its request to commit"),
        }
    }
}

impl Commits {
    pub(crate) fn new(log: LogOutput, n: usize) -> Commits {
        let members = vec![Member::default(); n];
        Commits { log, members, appended_at: vec![], calm_since: Duration::ZERO, ended_at: None }
    }

    /// The numbered request that a member waits for.
    pub(crate) fn request(&self, id: usize) -> Option<Datum> {
        self.log.request(id, self.members.len(), self.members[id].serial)
    }

    /// How many entries a member has reported, in any of its lives.
    pub(crate) fn length(&self, id: usize) -> usize {
        self.members[id].length
    }

    /// Notes the next entry of a member.
    pub(crate) fn append(&mut self, id: usize, entry: Datum, now: Duration) {
        let requests = self.log.requests_in(&[entry]);
        let is_own = self.request(id).is_some_and(|request| requests.contains(&request));

        let member = &mut self.members[id];
        member.length += 1;
        if member.length > self.appended_at.len() {
            self.appended_at.push(now);
        }
        if is_own {
            member.serial += 1;
            member.committed_at = now;
        }
    }

    /// Notes that a process has started or was killed.
    pub(crate) fn disturb(&mut self, now: Duration) {
        if self.ended_at.is_none() {
            self.calm_since = now;
        }
    }

    pub(crate) fn end(&mut self, now: Duration) {
        self.ended_at.get_or_insert(now);
    }

    /// `None` if no member is connected. A wait of `limit` is a stall.
    pub(crate) fn progress(&self, connected: &[usize], limit: Duration) -> Option<Progress> {
        let end = self.ended_at?;
        let since = |at: Duration| end.saturating_sub(at.max(self.calm_since));
        let waits = connected.iter().flat_map(|&member| {
            let Member { length, committed_at, .. } = self.members[member];
            let lag = |at: &Duration| Wait { member, time: since(*at), entry: Some(length) };
            let own = Wait { member, time: since(committed_at), entry: None };
            std::iter::once(own).chain(self.appended_at.get(length).map(lag))
        });

        let longest = waits.max_by_key(|wait| wait.time)?;
        Some(if longest.time >= limit {
            Progress::Stalled(longest)
        } else if longest.time >= since(self.calm_since) / 2 {
            Progress::Open(longest)
        } else {
            Progress::Shown
        })
    }
}
