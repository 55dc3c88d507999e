//! What a replica knows of all replicas, and the heartbeat in which it reports that.
//!
//! ```text
//!   heartbeat 1
//!   from IDENTITY APPLIED VERSION
//!   run NUMBER                                      tells the sender from other processes with its name
//!   to EPOCH PROCESS IDENTITY                       the intended receiver
//!   replica IDENTITY ROLE BEHIND [PEERS CLIENTS]    for each replica
//!   digest SLOT DIGEST                              of the last states of a bare state machine
//!   state SLOT LAYOUT FIELDS DIGEST                 the same for a typed state
//!   answers LAYOUT FIELDS SERIES SLOT:SUM,..        the running digest of a state on disk
//!   protocol 8 EPOCH MEMBERS                        the epoch of the sender, and how many of the replicas are members
//!   formats FINALIZED HOLD LEARNERS                 protocols: the final one, the held one, the least one of its learners
//!   versions USED UNDERSTOOD                        of commands: the newest in its log, and the newest that it and its learners know
//!   program ID TERM RANK ..                         of a typed state: its program, and what is known of its state
//!   runs IDENTITY ID REFERENCE DIFFERENCES          the same for each replica, in the answer to an operator
//!   founding confirmed|proposed LAYOUT:DIGEST       the initial state of a typed log; `-` if it has no digest
//!   cluster ID FOUNDER..  or  founders FOUNDER..    its credentials
//!   history SLOT HASH                               of its log before that slot
//!   conflict SLOT                                   the sender stops, because two logs differ before that slot
//!   orderings SEGMENT PREFERRED,ACCEPTED,.. [retry] unless the sender knows only the slots
//!   failed CAUSE                                    the algorithm of that segment has failed at the sender
//!   ending ..                                       its report for a forced seal
//!   stall NANOSECONDS                               how long a turn of the sender may take, unless they are quick
//!   waiting                                         the sender waits, so a receiver with slow syncs probes its disk
//!   unheard PROCESS,..  or  -                       the sender sends keepalives, and misses those of these members
//!   outlook NANOSECONDS|- PROCESS,..|- DROPS [stalled]    the round trip to its nearest majority, and the members that it has lost
//!   pace BYTES                                      the log is to grow by at most so much each second, for a transfer
//!   follows                                         the sender is a learner that will not join
//!   unready                                         the sender is not ready, so it counts as no copy of the data
//!   voteless                                        the sender is a member whose directory has no vote
//!   rival RUN unverified|twin|copy                  a caller that the sender does not take for the member of its name
//!   directory ..  and  witness ..                   what it confirms of its directory, and what the others have
//!   holders ..  and  claim ..                       the directories that have replaced others; a request for that
//!   clock SLOT MILLISECONDS [starting]              a time of the log that shortens no lease of the earlier slots
//!   wall MILLISECONDS                               its wall clock, since 1970
//!   time NANOSECONDS                                when the question was sent; the answer repeats it
//! ```
//!
//! A later version may add lines, and words at the end of any line but the credentials, the holders
//! and a claim: a reader ignores them.

use crate::Location;
use crate::activity::Hang;
use crate::cluster::formats::{FormatReport, Formats, Outdated};
use crate::cluster::holders::{Claim, Holders};
use crate::cluster::log_time::Reading;
use crate::cluster::occupant::{Doubt, Presence};
use crate::cluster::probation::{RunningCluster, RunningClusters};
use crate::cluster::witness::{Confirmation, Witness};
use crate::cluster::{ClusterId, Credentials, Founders, MIN_PROTOCOL};
use crate::machine::digests::{AnswerSums, Digest, Digests};
use crate::machine::founding::FoundingReport;
use crate::machine::programs::ProgramReport;
use crate::obstacle::Obstacle;
use crate::ordering::ending::Report;
use crate::ordering::segment::{Cause, OrderingId, OrderingReport, Segment, Support};
use crate::program_id::ProgramStatus;
use std::fmt;
use std::net::SocketAddr;
use std::num::NonZeroU64;
use std::sync::Arc;

/// What a heartbeat begins with, before the number of its format.
const MARK: &str = "heartbeat ";

/// What a replica does, as another one sees it.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub enum Role {
    /// It votes and proposes.
    Leader,
    /// It votes.
    Follower,
    /// It is a member that may not vote yet.
    Starting,
    /// It follows the log and is no member.
    Learner,
    /// It does not answer.
    Silent,
    /// It shuts down, and leaves the rounds of an algorithm to the others.
    Closing,
}

impl Role {
    const ALL: [Role; 6] =
        [Role::Leader, Role::Follower, Role::Starting, Role::Learner, Role::Silent, Role::Closing];

    /// The name of the role.
    pub fn name(self) -> &'static str {
        match self {
            Role::Leader => "leader",
            Role::Follower => "follower",
            Role::Starting => "starting",
            Role::Learner => "learner",
            Role::Silent => "silent",
            Role::Closing => "closing",
        }
    }
}

/// The role and lag of a replica.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Progress {
    /// Its [identity](crate::identity).
    pub identity: SocketAddr,
    /// Its name and addresses, if they are known.
    pub location: Option<Location>,
    /// Its role.
    pub role: Role,
    /// How many slots the furthest replica has applied and it has not; `None`: it has never
    /// reported.
    pub behind: Option<u64>,
    /// Its program, as it has last reported it; `None` for a bare state machine.
    pub program: Option<ProgramStatus>,
}

impl Progress {
    pub(crate) fn votes(&self) -> bool {
        matches!(self.role, Role::Leader | Role::Follower)
    }

    /// Its name, or its identity.
    pub fn name(&self) -> String {
        self.location.as_ref().map_or_else(|| self.identity.to_string(), Location::name)
    }
}

/// The cluster as a replica sees it.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
#[non_exhaustive]
pub struct Health {
    /// It exchanges votes with a majority, its commands are committed, it has caught up, and its
    /// state is durable. So the next member may be stopped. Otherwise
    /// [`waits_for`](Health::waits_for) has the reason.
    pub is_ready: bool,
    /// It is ready, or only has to catch up or to store its state.
    pub(crate) is_serving: bool,
    /// It has had time to reach a majority, and reaches none.
    pub(crate) is_isolated: bool,
    /// The members in their order, and then the learners.
    pub replicas: Arc<[Progress]>,
    /// The last slot at which a majority had the same state as this replica. For a state on disk
    /// without [contents](crate::DiskState::contents): the same answers.
    pub verified: Option<u64>,
    /// How many replicas had another state than this one when they last compared.
    pub differing: usize,
    /// The slot at which its state has differed, while it serves nothing for that reason.
    pub(crate) dispute: Option<u64>,
    /// The identity of the cluster. `None` until all members have answered at the first start.
    pub cluster: Option<ClusterId>,
    pub(crate) formats: Formats,
    pub(crate) versions: VersionSurvey,
    /// A member or a learner runs release 0.1.7, or not all have had the time to say so.
    pub(crate) may_have_earlier_release: bool,
    /// It serves, and no replica has reported more slots than it has applied.
    pub(crate) is_caught_up: bool,
    /// How many other members and learners answer, and have applied no slot.
    pub(crate) stateless: usize,
    pub(crate) segment: Segment,
    pub(crate) is_unproved: bool,
    /// All members prefer another ordering than the current one.
    pub(crate) is_switching: bool,
    pub(crate) abandoned: Option<Cause>,
    pub(crate) load: Load,
    pub(crate) hang: Option<Hang>,
    pub(crate) obstacle: Option<Obstacle>,
}

/// What slows a replica down, for its metrics. Times are nanoseconds.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub(crate) struct Load {
    pub(crate) sync: u64,
    pub(crate) timeout: u64,
    pub(crate) slow_turns: u64,
    pub(crate) queued_bytes: u64,
    pub(crate) seals: u64,
    /// How often the ordering has stalled, and whether it is stalled now.
    pub(crate) stalls: u64,
    pub(crate) has_stalled: bool,
    /// How many members it has lost.
    pub(crate) lost_members: u64,
    /// In seconds since 1970; `None` without TLS.
    pub(crate) certificate_expiry: Option<u64>,
    pub(crate) clocks: ClockErrors,
}

/// How far two clocks are ahead of the [wall time](crate::cluster::wall_time), in milliseconds.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub(crate) struct ClockErrors {
    pub(crate) log: i64,
    /// The wall clock of this machine.
    pub(crate) own: i64,
}

impl Health {
    /// Why a running replica is not ready, as a sentence for its operator.
    pub fn waits_for(&self) -> Option<String> {
        let hang = self.hang.as_ref().map(Hang::to_string);
        hang.or_else(|| self.obstacle.as_ref().map(Obstacle::to_string))
    }

    /// The call of its state in which this replica hangs. It is not ready meanwhile, and the rest
    /// of its status is from before that call.
    pub fn hang(&self) -> Option<Hang> {
        self.hang
    }

    /// Whether the replicas can return to an earlier release: see
    /// [`Builder::hold_formats`](crate::Builder::hold_formats).
    pub fn formats(&self) -> Formats {
        self.formats
    }

    /// The name of the current [ordering](crate::Ordering): `slots`, or that of an algorithm.
    pub fn ordering(&self) -> &str {
        self.segment.ordering.name()
    }

    /// Tells the versions and parameters of an algorithm apart. `None` for the slots.
    pub fn ordering_fingerprint(&self) -> Option<u64> {
        match self.segment.ordering {
            OrderingId::Slots => None,
            OrderingId::Algorithm { fingerprint, .. } => Some(fingerprint),
        }
    }

    /// Why the log has abandoned the algorithm that this replica prefers: `stall`, `panic`, `halt`,
    /// or `oversize` for a message that is too long. The log avoids that algorithm until
    /// [`retry_ordering`](crate::Log::retry_ordering).
    pub fn ordering_abandoned(&self) -> Option<&'static str> {
        self.abandoned.map(Cause::name)
    }

    /// Whether the current ordering, or the one that this replica prefers, has no
    /// [proof record](crate::Builder::proof) that covers it.
    pub fn is_unproved(&self) -> bool {
        self.is_unproved
    }

    /// The first slot of the current segment; 0 before the first seal.
    pub fn segment(&self) -> u64 {
        self.segment.first
    }
}

/// The [versions of the commands](crate::State::VERSION) at one replica.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct VersionReport {
    /// The newest one that it has executed; 0 before the first command.
    pub(crate) used: u16,
    /// The newest one that it and its learners understand.
    pub(crate) understood: u16,
}

/// The same for all replicas that answer.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub(crate) struct VersionSurvey {
    pub(crate) used: u16,
    pub(crate) understood: u16,
    /// All members answer.
    pub(crate) is_complete: bool,
}

/// The sender of a heartbeat.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct Sender {
    pub(crate) identity: SocketAddr,
    pub(crate) applied: u64,
    /// See [`StateMachine::program_version`](crate::StateMachine::program_version).
    pub(crate) version: u32,
}

/// The replica that a connection is meant for.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct Callee {
    pub(crate) epoch: u64,
    pub(crate) process: usize,
    pub(crate) identity: SocketAddr,
}

impl Callee {
    /// In the first epoch each replica has the members from its own configuration, so only their
    /// places can be compared.
    pub(crate) fn is(&self, other: &Callee) -> bool {
        if (self.epoch, other.epoch) == (0, 0) {
            self.process == other.process
        } else {
            self.identity == other.identity
        }
    }
}

/// A question and its answer have the same form. That of an operator is empty.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub(crate) struct Heartbeat {
    pub(crate) from: Option<Sender>,
    pub(crate) to: Option<Callee>,
    pub(crate) replicas: Vec<Progress>,
    pub(crate) digests: Digests,
    pub(crate) run: u64,
    /// `None` from 0.1.7.
    pub(crate) clock: Option<Reading>,
    pub(crate) wall: u64,
    pub(crate) epoch: Epoch,
    pub(crate) formats: FormatReport,
    pub(crate) versions: Option<VersionReport>,
    pub(crate) program: Option<ProgramReport>,
    pub(crate) founding: Option<FoundingReport>,
    pub(crate) credentials: Credentials,
    /// Slots, and the hash of the log before each.
    pub(crate) histories: Vec<(u64, NonZeroU64)>,
    /// The slot before which the sender has found two logs.
    pub(crate) conflict: Option<u64>,
    pub(crate) orderings: OrderingReport,
    pub(crate) ending: Option<Report>,
    pub(crate) stall: u64,
    pub(crate) is_waiting: bool,
    /// `None` if the sender sends no keepalives.
    pub(crate) unheard: Option<Vec<usize>>,
    /// `None` for a learner.
    pub(crate) outlook: Option<Outlook>,
    pub(crate) pace: Option<u64>,
    pub(crate) only_follows: bool,
    pub(crate) is_unready: bool,
    pub(crate) is_voteless: bool,
    /// By run.
    pub(crate) rivals: Vec<(u64, Doubt)>,
    pub(crate) directory: Option<Confirmation>,
    pub(crate) witness: Witness,
    pub(crate) holders: Holders,
    pub(crate) claim: Option<Claim>,
    pub(crate) time: Option<u64>,
    /// It has the programs of all replicas.
    pub(crate) is_for_operator: bool,
}

/// Whom a member reaches at present.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub(crate) struct Outlook {
    /// The round trip to its nearest majority, in nanoseconds; `None` if it reaches none.
    pub(crate) nearest: Option<u64>,
    /// The members whose answers or frames it misses.
    pub(crate) lost: Vec<usize>,
    /// How often it has dropped forwarded commands as stale.
    pub(crate) drops: u64,
    /// It has waited for the next slot for longer than a working leader explains.
    pub(crate) is_stalled: bool,
}

fn parse_members(list: &str) -> Vec<usize> {
    list.split(',').flat_map(str::parse).collect()
}

fn format_members(members: &[usize]) -> String {
    let members: Vec<String> = members.iter().map(usize::to_string).collect();
    if members.is_empty() { "-".into() } else { members.join(",") }
}

/// The epoch in which the sender of a heartbeat takes part.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub(crate) struct Epoch {
    pub(crate) number: u64,
    pub(crate) members: usize,
    /// The [protocol](crate::cluster::PROTOCOL) of the sender; 0 if it reports none.
    pub(crate) protocol: u32,
}

impl Heartbeat {
    /// Why a replica whose formats are not final cannot work with the sender.
    pub(crate) fn outdated(&self) -> Option<Outdated> {
        if self.epoch.protocol < MIN_PROTOCOL {
            return Some(Outdated::Release);
        }
        self.formats.state.has_outdated_hold().then_some(Outdated::Hold)
    }

    /// Whether a message about the members is a heartbeat.
    pub(crate) fn is_in(body: &[u8]) -> bool {
        body.starts_with(MARK.as_bytes())
    }

    pub(crate) fn parse(text: &str) -> Option<Heartbeat> {
        let mut beat = Heartbeat::default();
        let mut words = Vec::with_capacity(16);
        for line in text.strip_prefix(MARK)?.lines().skip(1) {
            words.clear();
            words.extend(line.split(' '));
            match words[..] {
                ["from", identity, applied, version, ..] => {
                    beat.from = Some(Sender {
                        identity: identity.parse().ok()?,
                        applied: applied.parse().ok()?,
                        version: version.parse().ok()?,
                    });
                }
                ["run", run, ..] => beat.run = run.parse().ok()?,
                ["to", epoch, process, identity, ..] => {
                    beat.to = Some(Callee {
                        epoch: epoch.parse().ok()?,
                        process: process.parse().ok()?,
                        identity: identity.parse().ok()?,
                    });
                }
                ["replica", identity, role, behind, ref location @ ..] => {
                    beat.replicas.push(Progress {
                        identity: identity.parse().ok()?,
                        location: location
                            .first_chunk()
                            .and_then(|[peers, clients]| Location::parse(peers, clients).ok()),
                        role: Role::ALL
                            .into_iter()
                            .find(|known| known.name() == role)
                            .unwrap_or(Role::Starting),
                        behind: behind.parse().ok(),
                        program: None,
                    })
                }
                ["runs", identity, id, reference, differences, ..] => {
                    let identity = identity.parse::<SocketAddr>().ok()?;
                    let replica = beat.replicas.iter_mut().find(|it| it.identity == identity)?;
                    let (id, differences) = (id.parse().ok()?, differences.parse().ok()?);
                    let reference = reference.parse().ok();
                    replica.program = Some(ProgramStatus { id, reference, differences });
                }
                ["digest", slot, digest, ..] => {
                    let digest = Digest::new(None, digest.parse().ok()?);
                    beat.digests.states.push((slot.parse().ok()?, digest));
                }
                ["state", slot, layout, fields, digest, ..] => {
                    let layout = Some(layout.parse().ok()?);
                    let digest = Digest {
                        layout,
                        fields: fields.parse().ok()?,
                        value: digest.parse().ok()?,
                    };
                    beat.digests.states.push((slot.parse().ok()?, digest));
                }
                ["answers", layout, fields, series, sums, ..] => {
                    let sums = sums.split(',').map(|pair| {
                        let (slot, sum) = pair.split_once(':')?;
                        Some((slot.parse().ok()?, sum.parse().ok()?))
                    });
                    beat.digests.answers = Some(AnswerSums {
                        layout: layout.parse().ok()?,
                        fields: fields.parse().ok()?,
                        series: series.parse().ok()?,
                        sums: sums.collect::<Option<_>>()?,
                    });
                }
                ["protocol", protocol, number, members, ..] => {
                    beat.epoch = Epoch {
                        number: number.parse().ok()?,
                        members: members.parse().ok()?,
                        protocol: protocol.parse().ok()?,
                    }
                }
                ["formats", finalized, hold, learners, ..] => {
                    beat.formats = FormatReport::parse(finalized, hold, learners)?
                }
                ["versions", used, understood, ..] => {
                    beat.versions = Some(VersionReport {
                        used: used.parse().ok()?,
                        understood: understood.parse().ok()?,
                    })
                }
                ["cluster", ..] => beat.credentials = Credentials::Chartered(line.parse().ok()?),
                ["founders", ref founders @ ..] => {
                    beat.credentials = Credentials::Founded(Founders::parse(founders)?)
                }
                ["program", ref words @ ..] => beat.program = Some(ProgramReport::parse(words)?),
                ["founding", standing, digest, ..] => {
                    beat.founding = Some(FoundingReport::parse(standing, digest)?)
                }
                ["conflict", slot, ..] => beat.conflict = Some(slot.parse().ok()?),
                ["history", slot, hash, ..] => {
                    beat.histories.push((slot.parse().ok()?, hash.parse().ok()?))
                }
                ["orderings", segment, support, ref more @ ..] => {
                    beat.orderings = OrderingReport {
                        segment: segment.parse().ok()?,
                        support: Support::parse(support)?,
                        is_retrying: more.first() == Some(&"retry"),
                        ..beat.orderings
                    }
                }
                ["failed", cause, ..] => beat.orderings.failure = Cause::parse(cause),
                ["ending", ref words @ ..] => beat.ending = Report::parse(words),
                ["stall", stall, ..] => beat.stall = stall.parse().ok()?,
                ["waiting", ..] => beat.is_waiting = true,
                ["unheard", members, ..] => beat.unheard = Some(parse_members(members)),
                ["outlook", nearest, lost, drops, ref more @ ..] => {
                    beat.outlook = Some(Outlook {
                        drops: drops.parse().ok()?,
                        nearest: nearest.parse().ok(),
                        lost: parse_members(lost),
                        is_stalled: more.first() == Some(&"stalled"),
                    })
                }
                ["pace", pace, ..] => beat.pace = Some(pace.parse().ok()?),
                ["follows", ..] => beat.only_follows = true,
                ["unready", ..] => beat.is_unready = true,
                ["voteless", ..] => beat.is_voteless = true,
                ["rival", run, doubt, ..] => {
                    beat.rivals.push((run.parse().ok()?, Doubt::parse(doubt)))
                }
                ["directory", ref words @ ..] => beat.directory = Some(Confirmation::parse(words)?),
                ["witness", ref words @ ..] => beat.witness.read(words)?,
                ["holders", ..] => beat.holders = Holders::parse(line)?,
                ref words @ ["claim", ..] => beat.claim = Claim::parse(words),
                ["clock", ref words @ ..] => beat.clock = Some(Reading::parse(words)?),
                ["wall", wall, ..] => beat.wall = wall.parse().ok()?,
                ["time", time, ..] => beat.time = Some(time.parse().ok()?),
                _ => {}
            }
        }
        Some(beat)
    }

    pub(crate) fn presence(&self) -> Presence {
        Presence { run: Some(self.run), life: self.directory.map(|directory| directory.life) }
    }

    /// Returns the cluster of the sender if a majority of it is now known to vote.
    pub(crate) fn add_voters_to(&self, running: &mut RunningClusters) -> Option<RunningCluster> {
        let members = self.replicas.iter().take(self.epoch.members);
        let voters = members.filter(|member| member.votes()).map(Progress::name);
        running.hear(self.credentials.charter()?.id, self.epoch.members, voters)
    }

    /// The sender, and what it reports of itself.
    pub(crate) fn sender(&self) -> Option<(Sender, &Progress)> {
        let from = self.from?;
        Some((from, self.replicas.iter().find(|replica| replica.identity == from.identity)?))
    }
}

impl fmt::Display for Heartbeat {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        writeln!(f, "{MARK}1")?;
        let Some(from) = self.from else { return Ok(()) };

        writeln!(f, "from {} {} {}", from.identity, from.applied, from.version)?;
        writeln!(f, "run {}", self.run)?;
        self.to
            .iter()
            .try_for_each(|to| writeln!(f, "to {} {} {}", to.epoch, to.process, to.identity))?;
        for Progress { identity, location, role, behind, program } in &self.replicas {
            write!(
                f,
                "replica {identity} {} {}",
                role.name(),
                behind.map_or("-".into(), |behind| behind.to_string())
            )?;
            location.iter().try_for_each(|location| write!(f, " {location}"))?;
            writeln!(f)?;
            if let Some(it) = program.filter(|_| self.is_for_operator) {
                writeln!(
                    f,
                    "runs {identity} {} {} {}",
                    it.id,
                    it.reference_name(),
                    it.differences
                )?;
            }
        }
        for (slot, Digest { layout, fields, value }) in &self.digests.states {
            match layout {
                Some(layout) => writeln!(f, "state {slot} {layout} {fields} {value}")?,
                None => writeln!(f, "digest {slot} {value}")?,
            }
        }
        if let Some(AnswerSums { layout, fields, series, sums }) = &self.digests.answers {
            let sums: Vec<_> = sums.iter().map(|(slot, sum)| format!("{slot}:{sum}")).collect();
            writeln!(f, "answers {layout} {fields} {series} {}", sums.join(","))?;
        }
        let Epoch { number, members, protocol } = self.epoch;
        writeln!(f, "protocol {protocol} {number} {members}")?;
        writeln!(f, "{}", self.formats)?;
        if let Some(VersionReport { used, understood }) = self.versions {
            writeln!(f, "versions {used} {understood}")?;
        }
        self.program.iter().try_for_each(|program| writeln!(f, "{program}"))?;
        self.founding.iter().try_for_each(|founding| writeln!(f, "{founding}"))?;
        match &self.credentials {
            Credentials::Founded(founders) => writeln!(f, "founders{founders}")?,
            Credentials::Chartered(charter) => writeln!(f, "{charter}")?,
        }
        self.histories.iter().try_for_each(|(slot, hash)| writeln!(f, "history {slot} {hash}"))?;
        self.conflict.iter().try_for_each(|slot| writeln!(f, "conflict {slot}"))?;
        if self.orderings != OrderingReport::default() {
            let OrderingReport { segment, support, is_retrying, failure } = &self.orderings;
            let retry = if *is_retrying { " retry" } else { "" };
            writeln!(f, "orderings {segment} {support}{retry}")?;
            failure.iter().try_for_each(|cause| writeln!(f, "failed {cause}"))?;
        }
        self.ending.iter().try_for_each(|report| writeln!(f, "{report}"))?;
        if self.stall > 0 {
            writeln!(f, "stall {}", self.stall)?;
        }
        if self.is_waiting {
            writeln!(f, "waiting")?;
        }
        if let Some(unheard) = &self.unheard {
            writeln!(f, "unheard {}", format_members(unheard))?;
        }
        if let Some(Outlook { nearest, lost, drops, is_stalled }) = &self.outlook {
            let nearest = nearest.map_or("-".into(), |nearest| nearest.to_string());
            let stalled = if *is_stalled { " stalled" } else { "" };
            writeln!(f, "outlook {nearest} {} {drops}{stalled}", format_members(lost))?;
        }
        self.pace.iter().try_for_each(|pace| writeln!(f, "pace {pace}"))?;
        if self.only_follows {
            writeln!(f, "follows")?;
        }
        if self.is_unready {
            writeln!(f, "unready")?;
        }
        if self.is_voteless {
            writeln!(f, "voteless")?;
        }
        for (run, doubt) in &self.rivals {
            writeln!(f, "rival {run} {}", doubt.name())?;
        }
        self.directory.iter().try_for_each(|own| writeln!(f, "directory {own}"))?;
        write!(f, "{}", self.witness)?;
        if !self.holders.is_empty() {
            writeln!(f, "{}", self.holders)?;
        }
        self.claim.iter().try_for_each(|claim| writeln!(f, "{claim}"))?;
        self.clock.iter().try_for_each(|reading| writeln!(f, "clock {reading}"))?;
        writeln!(f, "wall {}", self.wall)?;
        self.time.iter().try_for_each(|time| writeln!(f, "time {time}"))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_heartbeat_of_a_later_version_is_understood() {
        let text = "heartbeat 1\nfrom 127.0.0.1:1 7 2\nrun 4\nto 3 1 127.0.0.1:2\nreplica 127.0.0.1:1 \
                    leader 0 127.0.0.1:1=db:1 db:2\nreplica 127.0.0.1:2 silent -\ndigest 5 99\n\
                    state 5 1 - 98\nanswers 1 - 2 5:97,7:96\nprotocol 8 3 2\nformats - 4 5\nversions 1 2\n\
                    program 00000000000000ff 9 compared - 00000000000000fe 8 2 j-c\n\
                    founding confirmed 0:7\nfounders 4 6\n\
                    waiting\nunheard 0,2\noutlook 5 1,2 3 stalled\npace 9\nfollows\n\
                    voteless\nrival 5 copy\nclock 7 15 starting\n\
                    wall 17\n";
        let later = text.replace("heartbeat 1", "heartbeat 2\nzone west").replace('\n', " more\n");
        let later = later.replace("founders 4 6 more", "founders 4 6");
        for read in [text, &later] {
            assert_eq!(Heartbeat::parse(read).map(|beat| beat.to_string()).as_deref(), Some(text));
        }
        assert_eq!(Heartbeat::parse("ask 127.0.0.1:1"), None);
    }

    #[test]
    fn a_sender_before_the_oldest_protocol_is_recognised() {
        for (lines, expected) in [
            ("", Some(Outdated::Release)),
            ("protocol 7 0 3\nformats 7 - 7", Some(Outdated::Release)),
            ("protocol 8 0 3\nformats 7 7 8", Some(Outdated::Hold)),
            ("protocol 8 0 3\nformats - 4 8", Some(Outdated::Hold)),
            ("protocol 8 0 3\nformats - - 8", None),
            ("protocol 8 0 3\nformats 8 - 7", None),
            ("protocol 9 0 3\nformats 8 8 9", None),
        ] {
            let beat = Heartbeat::parse(&format!("heartbeat 1\nfrom 127.0.0.1:1 7 2\n{lines}"));
            assert_eq!(beat.expect("a heartbeat").outdated(), expected, "{lines}");
        }
    }
}
