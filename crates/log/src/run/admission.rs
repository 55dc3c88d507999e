//! How a replica finds its place at a start: from its configuration, its data directory, and the
//! replica that it was told to contact.
//!
//! | the data directory | started as a member | started to join |
//! |---|---|---|
//! | is new | one of the configured members; a joiner, if a restored cluster neither lists nor has removed it | a learner that asks to be added; a member that has lost its votes, if it is listed |
//! | lists it as a member | that member | that member, whatever the contact says |
//! | has a request to join | continues it, if it has the members | continues it |
//! | says that it was removed | stops when the members know that, too | the same |
//! | is of another cluster | stops when the members say so | the same; see [`Admission::outranks`] |

use super::Start;
use crate::activity::Watchdog;
use crate::admin::Admin;
use crate::cluster::directory::Directory;
use crate::cluster::probation::{Census, Probation};
use crate::cluster::standing::Ticket;
use crate::cluster::{MIN_PROTOCOL, Mismatch};
use crate::config::exposure;
use crate::config::settings::Settings;
use crate::disk::{Disk, Purpose, has_unfinalized_log};
use crate::error::ReplicaError;
use crate::injected_bug::{Bug, injected};
use crate::machine::InnerMachine;
use crate::machine::Milestone;
use crate::platform::environment::Environment;
use crate::platform::fenced::Fenced;
use crate::progress::Heartbeat;
use crate::replica::Replica;
use crate::{Config, Event, Location, Members};
use heardof_core::Pid;
use heardof_net::NetError;
use heardof_node::storage::Refusal;
use std::io;
use std::path::Path;
use std::sync::Arc;

/// What a running replica has answered to one that joins or follows.
pub(crate) struct Contact {
    pub(crate) heartbeat: Heartbeat,
    pub(crate) members: Members,
}

/// What a replica knows of its cluster before it opens its data directory.
pub(crate) struct Admission {
    pub(crate) env: Environment,
    pub(crate) own: Location,
    /// The locations in the configuration.
    given: Vec<Location>,
    pub(super) start: Start,
    /// `None` for [`Start::Member`].
    contact: Option<io::Result<Contact>>,
}

impl Contact {
    fn mismatch<S: InnerMachine>(&self, replica: &Replica<S>) -> Option<Mismatch> {
        replica.credentials().admit(&self.heartbeat.credentials).err()
    }
}

impl Admission {
    /// Asks a running replica if the start needs one, which blocks.
    pub(crate) fn ask(
        env: &Environment,
        config: &Settings,
        start: &Start,
    ) -> Result<Admission, ReplicaError> {
        let mut admission = Admission::new(env, config, start, None)?;
        let contact = match start {
            Start::Member => None,
            Start::Join(address) | Start::Learner(address) => Some(address),
        };
        exposure::check_tls(config, contact).map_err(ReplicaError::Config)?;
        exposure::check_operators(config).map_err(ReplicaError::Config)?;

        if let Some(address) = contact {
            let admin = Admin::with_protection(config, config.protection, address.clone())?;
            admission.contact = Some(
                admin
                    .heartbeat()
                    .and_then(|heartbeat| Ok(Contact { heartbeat, members: admin.members()? })),
            );
        }
        Ok(admission)
    }

    pub(crate) fn new(
        env: &Environment,
        config: &Config,
        start: &Start,
        contact: Option<io::Result<Contact>>,
    ) -> Result<Admission, ReplicaError> {
        let given = config.locations().map_err(ReplicaError::Config)?;
        match (start, &config.storage) {
            (Start::Join(_), None) => {
                Err(ReplicaError::Config("a replica that joins needs a storage folder".into()))
            }
            (Start::Learner(_), Some(_)) => {
                Err(ReplicaError::Config("expected a learner without a storage folder".into()))
            }
            _ => Ok(Admission {
                env: Environment { files: Arc::new(Fenced::new(env.files.clone())), ..env.clone() },
                own: given[config.me].clone(),
                given,
                start: start.clone(),
                contact,
            }),
        }
    }

    fn contact_error(&self, kind: io::ErrorKind, why: impl ToString) -> ReplicaError {
        let (Start::Join(address) | Start::Learner(address)) = &self.start else {
            return ReplicaError::NotJoined;
        };
        ReplicaError::Contact(address.to_string(), io::Error::new(kind, why.to_string()))
    }

    /// The members that the contact knows, if they are of this epoch or a later one.
    fn reported_members(&self, min_epoch: u64) -> Result<&Members, ReplicaError> {
        match &self.contact {
            None => Err(ReplicaError::NotJoined),
            Some(Err(error)) => Err(self.contact_error(error.kind(), error)),
            Some(Ok(Contact { members, .. }))
                if !members.list.is_empty() && members.epoch >= min_epoch =>
            {
                Ok(members)
            }
            Some(Ok(_)) => Err(self.contact_error(
                io::ErrorKind::Other,
                "this replica is behind, and does not know the members yet",
            )),
        }
    }

    /// The process id of this replica among these members; after them for a learner; `None` if it
    /// was removed.
    pub(super) fn place<S: InnerMachine>(
        &self,
        replica: &Replica<S>,
        members: &Members,
    ) -> Option<Pid> {
        let (place, n) = (members.place(self.own.identity()), members.list.len());
        let place = match self.start {
            Start::Learner(_) => place.is_none().then_some(n),
            Start::Member | Start::Join(_) => place.or(replica
                .membership
                .ticket()
                .is_some_and(|ticket| ticket.admitted.is_none())
                .then_some(n)),
        };
        place.map(Pid::new)
    }

    /// Reads a data directory into a new replica.
    pub(super) fn restore<S: InnerMachine>(
        &self,
        directory: &Path,
        purpose: Purpose,
        config: &Settings,
        machine: S,
    ) -> Result<(Disk, Replica<S>), ReplicaError> {
        if let Some(release) = config.hold.filter(|release| !release.can_be_held())
            && has_unfinalized_log(&self.env, directory, &self.own.owner())
        {
            return Err(ReplicaError::ImpossibleHold(release).at(directory));
        }

        let mut replica = Replica::new(Pid::new(0), 1, self.env.system.random(), machine);
        self.watch(config, &mut replica);
        replica.membership.set_configured(self.configured_members());
        replica.activity().unfinished.open(self.env.files.clone(), directory);

        match Disk::restore(
            &self.env,
            directory,
            &self.own,
            purpose,
            &config.orderings,
            &mut replica,
        ) {
            // Where the owner has a cluster, a replica has its name.
            Err(ReplicaError::Environment(NetError::Refused {
                path,
                refusal: Refusal::Foreign { what: "cluster" },
            })) => Err(NetError::Refused {
                path,
                refusal: Refusal::Foreign { what: "replica, by its name or address" },
            }
            .into()),
            restored => {
                replica.activity().unfinished.end_replay();
                restored.map(|disk| (disk, replica))
            }
        }
    }

    fn watch<S: InnerMachine>(&self, config: &Settings, replica: &mut Replica<S>) {
        let activity = replica.activity().clone();
        let system = self.env.system.clone();
        let watchdog = Watchdog::start(activity, system, config.events.clone(), config.timeout);
        replica.set_watchdog(watchdog);
    }

    /// The replica with what its data directory has, and the members with which it goes on. A
    /// refused directory is not written to.
    pub(super) fn open<S: InnerMachine>(
        &self,
        config: &Settings,
        machine: S,
    ) -> Result<(Replica<S>, Option<Disk>, Members), ReplicaError> {
        let (mut disk, mut replica) = match &config.storage {
            Some(directory) => self
                .restore(directory, Purpose::Run, config, machine)
                .map(|(disk, replica)| (Some(disk), replica))?,
            None => (None, self.replica_without_directory(config, machine)?),
        };
        if disk.as_ref().is_some_and(Disk::is_new) {
            replica.begin_life();
        }
        // A founder under an earlier release has not stored its initial state.
        if disk.is_some() && replica.votes_from() == Some(0) && replica.lacks_founding() {
            replica.note_milestone(Milestone::Founded);
        }
        if let Some(release) = config.hold.filter(|release| release.can_be_held()) {
            let mut formats = replica.membership.formats();
            formats.hold_at(release.protocol());
            replica.membership.set_formats(formats);
        }
        let members = self.members(config, &mut replica)?;
        self.join_if_restored(config, &mut replica, &members);
        let is_learner = matches!(self.start, Start::Learner(_));
        let me = match self.place(&replica, &members) {
            Some(me) => me,
            None if is_learner => {
                return Err(ReplicaError::Config(
                    "expected a learner with a name that no member has".into(),
                ));
            }
            // It may be the only replica that knows of its removal. As a learner it serves the log
            // until the members have it.
            None => Pid::new(members.list.len()),
        };
        let lacks_members = self.start != Start::Member
            && replica.members().list.is_empty()
            && members.epoch == 0
            && me.index() < members.list.len();
        replica.seat(me, &members);
        replica.take_failure().map_or(Ok(()), Err)?;
        replica.hold(is_learner || members.list.len() > 1 || replica.is_learner());
        replica.note_milestone(Milestone::Opened);
        if let Some(disk) = &mut disk {
            disk.starts_large = config.has_large_journals;
            if lacks_members {
                disk.require_members();
            }
            disk.begin_provisionally(&mut replica)?;
        }
        Ok((replica, disk, members))
    }

    fn replica_without_directory<S: InnerMachine>(
        &self,
        config: &Settings,
        machine: S,
    ) -> Result<Replica<S>, ReplicaError> {
        let mut replica = Replica::restarted(Pid::new(0), 1, self.env.system.random(), machine);
        if replica.has_own_storage() && !matches!(self.start, Start::Learner(_)) {
            return Err(ReplicaError::Config(
                "a member with its state on disk needs a storage folder for the log".into(),
            ));
        }
        self.watch(config, &mut replica);
        replica.resume_storage();
        replica.take_failure().map_or(Ok(replica), Err)
    }

    /// The members with which the replica starts.
    fn members<S: InnerMachine>(
        &self,
        config: &Settings,
        replica: &mut Replica<S>,
    ) -> Result<Members, ReplicaError> {
        if let Some(Ok(contact)) = &self.contact {
            if let Some(mismatch) = contact.mismatch(replica) {
                let stored =
                    self.stored_members(replica).filter(|_| self.outranks(replica, contact));
                let members = stored.ok_or(ReplicaError::OtherCluster(mismatch))?;
                config.events.emit(&Event::warn("contact_ignored").with("why", mismatch));
                return Ok(members);
            }
            self.follow_contact(&contact.heartbeat, replica)?;
        }

        match self.start {
            Start::Member if replica.membership.ticket().is_none() => {
                Ok(self.stored_members(replica).unwrap_or_else(|| self.configured_members()))
            }
            Start::Member => self.stored_members(replica).ok_or(ReplicaError::NotJoined),
            Start::Join(_) => self.members_of_joiner(replica),
            Start::Learner(_) => self.reported_members(0).cloned(),
        }
    }

    /// Takes the identity and the final formats of a contact in the same cluster.
    fn follow_contact<S: InnerMachine>(
        &self,
        contact: &Heartbeat,
        replica: &mut Replica<S>,
    ) -> Result<(), ReplicaError> {
        let mut formats = replica.membership.formats();
        if let Some(why) = contact.outdated().filter(|_| !formats.allows_writes()) {
            return Err(self.contact_error(io::ErrorKind::Other, format!("this replica {why}")));
        }

        if let Some(charter) = contact.credentials.charter() {
            replica.adopt_charter(charter.clone());
            if contact.formats.state.allows_writes() {
                formats.finalize(MIN_PROTOCOL);
                replica.membership.set_formats(formats);
            }
        }
        Ok(())
    }

    /// Whether a directory starts although its contact is of another cluster. It does unless that
    /// would revive a cluster that the operator has given up: one that has only ever had this
    /// replica, or one that a member has left by a later restore or recovery.
    fn outranks<S: InnerMachine>(&self, replica: &Replica<S>, contact: &Contact) -> bool {
        let known = replica.members();
        let was_alone = known.epoch == 0 && known.list.len() == 1;
        let is_succeeded = contact.heartbeat.credentials.restored_at()
            > replica.credentials().restored_at()
            && contact.members.list.iter().any(|member| known.place(member.peer).is_some());
        matches!(self.start, Start::Join(_)) && !was_alone && !is_succeeded
    }

    /// The members with which a directory can go on by itself.
    fn stored_members<S: InnerMachine>(&self, replica: &mut Replica<S>) -> Option<Members> {
        let known = Some(replica.members().clone()).filter(|known| !known.list.is_empty())?;
        let is_open = |ticket: &Ticket| ticket.admitted.is_none_or(|epoch| known.epoch < epoch);
        if let Some(ticket) = replica.membership.ticket().filter(is_open) {
            // A state from before the request may list an earlier replica of its name.
            if known.epoch < ticket.epoch || known.place(self.own.identity()).is_some() {
                return None;
            }
            // If it has lost the slots that have added it, it learns them again.
            replica.membership.issue_ticket(ticket.member, ticket.epoch);
        }
        Some(known)
    }

    /// A restore or a recovery leaves one member. The other configured ones join it, unless they
    /// were removed. `members` are durable here, so a restart can continue the request.
    pub(super) fn join_if_restored<S: InnerMachine>(
        &self,
        config: &Settings,
        replica: &mut Replica<S>,
        members: &Members,
    ) {
        let own = self.own.identity();
        let is_new = !replica.knows_place() && replica.membership.ticket().is_none();
        let is_missed = replica.credentials().restored_at().is_some()
            && members.place(own).is_none()
            && !replica.membership.has_removed(own);

        if self.start == Start::Member && config.storage.is_some() && is_new && is_missed {
            replica.request_membership(self.own.member(replica.life()), members.epoch);
        }
    }

    pub(super) fn configured_members(&self) -> Members {
        Members { epoch: 0, list: self.given.iter().map(|location| location.member(0)).collect() }
    }

    fn members_of_joiner<S: InnerMachine>(
        &self,
        replica: &mut Replica<S>,
    ) -> Result<Members, ReplicaError> {
        let (known, own) = (replica.members().clone(), self.own.identity());
        match replica.membership.ticket() {
            // It stays with the members that it knows: all replicas may have lost later slots, and
            // then need its vote to decide them again.
            Some(Ticket { admitted: Some(epoch), .. }) if known.epoch >= epoch => return Ok(known),
            // Its state is from before it was added, and may list an earlier replica of its name.
            Some(ticket) => {
                let min_epoch = ticket.admitted.unwrap_or(ticket.epoch).max(known.epoch);
                let reported = self.reported_members(min_epoch).cloned();
                return reported.or_else(|error| self.stored_members(replica).ok_or(error));
            }
            None => {}
        }
        // A member has no ticket after a recovery, if it has replaced a lost directory, or if it has
        // joined under an earlier release. It starts as any member does.
        if known.place(own).is_some() {
            let later = self.reported_members(known.epoch + 1);
            let is_removed = later.is_ok_and(|later| later.place(own).is_none());
            return if is_removed { Err(ReplicaError::Removed) } else { Ok(known) };
        }

        let reported = self.reported_members(0)?;
        let is_listed = reported.place(own).is_some();
        let is_blank = !replica.knows_place() && replica.applied() == 0;
        if is_blank && !is_listed {
            replica.request_membership(self.own.member(replica.life()), reported.epoch);
        } else if !known.list.is_empty() && known.epoch >= reported.epoch {
            return Ok(known);
        } else if !is_listed {
            return Err(ReplicaError::Removed);
        } else if replica.membership.standing().life.is_some() {
            // The listed member may be a later replica of this name. Only earlier releases add a
            // joiner without a ticket.
            replica.forget_place();
        }
        Ok(reported.clone())
    }

    /// The addresses of the replicas. Puts this one on probation if need be.
    pub(super) fn directory<S: InnerMachine>(
        &self,
        config: &Settings,
        replica: &mut Replica<S>,
        members: &Members,
    ) -> Result<Directory, ReplicaError> {
        let mut directory =
            Directory::open(&self.env.files, config.storage.as_deref(), self.given.clone())?;
        if let Start::Join(contact) = &self.start {
            directory.set_contact(contact.clone());
        }

        let reported = self
            .contact
            .iter()
            .flatten()
            // A contact without the identity may be founding another cluster with the same names.
            .filter(|contact| {
                replica.applied() == 0
                    || contact.heartbeat.credentials.charter() == replica.charter()
            })
            .flat_map(|contact| &contact.heartbeat.replicas)
            .filter_map(|replica| replica.location.as_ref());
        reported.chain([&self.own]).for_each(|location| _ = directory.learn(location));

        let probation = self.probation(replica, members, &directory);
        replica.set_probation(probation);
        if probation == Some(Probation::Moved) {
            // So a restart finds the move again.
            directory.suspend_storing();
        }

        // A replica starts on a full disk, too.
        if let Err(error) = directory.store() {
            config.events.emit(&Event::warn("address").with("why", error));
        }
        Ok(directory)
    }

    fn probation<S: InnerMachine>(
        &self,
        replica: &Replica<S>,
        members: &Members,
        directory: &Directory,
    ) -> Option<Probation> {
        let charter = replica.charter().filter(|_| replica.knows_place())?;
        let own = members.list[members.place(self.own.identity())?];

        let is_unchanged =
            replica.history_before(replica.applied()) == Some(charter.first_history());
        if charter.restored_at().is_some() && is_unchanged && members.list.len() == 1 {
            return Some(Probation::Forked);
        }

        let moved = members.list.iter().filter(|member| directory.has_moved(member)).count();
        let census = Census { members: members.list.len(), moved, ..Census::default() };
        // The formats of an earlier release may have no claims.
        let can_claim = replica.membership.formats().allows_writes() && !injected(Bug::MovedVotes);
        (directory.has_moved(&own) && census.release().is_none() && can_claim)
            .then_some(Probation::Moved)
    }
}
