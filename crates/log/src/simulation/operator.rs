//! What operators do to a simulated cluster, right and wrong.

use super::ledger::Program;
use super::operations::name_of;
use super::oracle::Fork;
use super::volume::{Content, Volume};
use super::world::{Crash, Host, Shape, World, address};
use super::{MS, PEER_PORT, TIMEOUT};
use crate::cluster::members::Change;
use crate::error::ReplicaError;
use crate::journal::{Generation, stamped_offset, unstamp};
use crate::operation::Action;
use crate::platform::environment::lock;
use crate::replica::WINDOW;
use crate::state::fault::StateFault;
use heardof_net::NetError;
use heardof_node::lineage::SILENT;
use heardof_sim::platform::Weather;
use std::collections::BTreeMap;

/// How long a cluster may take to recover once nothing goes wrong any more.
pub(super) const RECOVERY_TIME: u64 = 30_000 * MS;

/// The files that hold data. A start may remove the others.
fn data_files(content: &Content) -> BTreeMap<String, Vec<u8>> {
    let mut files = content.files();
    let first = files
        .keys()
        .filter_map(|name| name.strip_prefix("snapshot.")?.parse::<u64>().ok())
        .max()
        .unwrap_or(0);
    let number = |name: &str| {
        name.strip_prefix("journal.").or(name.strip_prefix("snapshot."))?.parse::<u64>().ok()
    };
    files.retain(|name, _| number(name).is_some_and(|number| number >= first));
    files
}

/// Why a typed state has stopped its replica.
pub(super) fn state_fault(error: &ReplicaError) -> Option<&StateFault> {
    match error {
        ReplicaError::At(_, error) => state_fault(error),
        ReplicaError::Machine(_, Some(fault)) => fault.downcast_ref(),
        _ => None,
    }
}

fn is_executed_here(error: &ReplicaError) -> bool {
    matches!(state_fault(error), Some(StateFault::ExecutedHere(_)))
}

impl World {
    pub(super) fn count(&self, event: &'static str) {
        self.trace(format_args!("{event}"));
        self.oracle.borrow_mut().count(event);
    }

    /// Whether all members run and vote in the newest epoch.
    pub(super) fn is_whole(&self) -> bool {
        let epoch = self.oracle.borrow().members.epoch;
        self.members()
            .into_iter()
            .map(|host| self.hosts[host].view())
            .all(|view| view.votes && view.epoch == epoch && view.has_identity)
    }

    /// Starts the replicas that have stopped, as a service manager does. Only a few errors may have
    /// stopped one.
    pub(super) fn supervise(&mut self) {
        for host in 0..self.hosts.len() {
            let is_removed = self.oracle.borrow().removed.contains(&host);
            match &self.hosts[host].error {
                // The members may still need it to learn of the removal.
                None if is_removed && !self.is_whole() => {}
                None | Some(ReplicaError::Removed | ReplicaError::JoinRefused(_)) if is_removed => {
                    continue;
                }
                None | Some(ReplicaError::Contact(..) | ReplicaError::JoinTimedOut) => {}
                // A contact that is behind does not list a member that has lost its data.
                Some(ReplicaError::Removed)
                    if self.hosts[host].is_joiner && self.members().contains(&host) => {}
                // The message asks for a restart, and for an empty directory if that fails, too.
                Some(error @ ReplicaError::At(..)) if is_executed_here(error) => {
                    self.hosts[host].volume = Volume::default()
                }
                Some(error) if is_executed_here(error) => {}
                Some(error) => panic!("host {host} has stopped: {error}"),
            }
            self.start(host);
        }
    }

    /// Ends all faults of the network and the machines.
    pub(super) fn calm(&mut self) {
        self.network.borrow_mut().weather = Weather::calm();
        self.network.borrow_mut().lift_limits();
        self.task_delay = MS;
        for Host { machine, volume, .. } in &self.hosts {
            machine.sync_time.set(MS);
            machine.turn_time.set(0);
            machine.task_time.set(0);
            machine.limits.take();
            machine.blocked_until.set(machine.blocked_until.get().min(self.now()));
            let mut content = lock(volume);
            (content.is_full, content.changes_left) = (false, None);
        }
    }

    /// Ends all faults, and waits until the condition holds.
    pub(super) fn recover(&mut self, what: &str, is_done: impl Fn(&World) -> bool) {
        self.await_fallback();
        self.recover_within(RECOVERY_TIME, what, is_done);
    }

    pub(super) fn recover_within(
        &mut self,
        time: u64,
        what: &str,
        is_done: impl Fn(&World) -> bool,
    ) {
        self.calm();
        let deadline = self.now() + time;
        self.supervise();
        while !self.run_until(10 * TIMEOUT, &is_done) {
            assert!(self.now() < deadline, "{what}:\n{}", self.describe());
            self.supervise();
        }
    }

    pub(super) fn make_whole(&mut self) {
        self.recover("not all members vote", World::is_whole);
    }

    pub(super) fn describe(&self) -> String {
        let line = |(k, host): (usize, &Host)| {
            format!("host {k}: {:?}, {:?}\n", host.is_running().then(|| host.view()), host.error)
        };
        format!(
            "{}members {:?}",
            self.hosts.iter().enumerate().map(line).collect::<String>(),
            self.members()
        )
    }

    /// Lets the cluster recover under its load. No operation may starve while others keep the log
    /// busy.
    pub(super) fn await_answers(&mut self) {
        self.load = self.load.map(|_| 5 * MS);
        let called = self.oracle.borrow().operations();
        self.recover("an operation starves", |world| {
            world
                .members()
                .into_iter()
                .all(|host| world.hosts[host].clients.are_answered_before(called))
        });
    }

    /// Lets the cluster recover, and checks that every member has every acknowledged write.
    pub(super) fn check(&mut self) {
        self.await_answers();
        self.load = None;
        let is_settled = |world: &World| {
            let members: Vec<&Host> =
                world.members().into_iter().map(|host| &world.hosts[host]).collect();
            let is_level = members.iter().all(|host| {
                host.view().applied == members[0].view().applied
                    && host.clients.are_answered_before(usize::MAX)
            });
            let oracle = world.oracle.borrow();
            let has_joined =
                |host: &usize| world.members().contains(host) || oracle.removed.contains(host);
            is_level && world.is_whole() && oracle.joiners.keys().all(has_joined)
        };
        // The members may all lack the last slots after a crash. A read makes them decide those
        // again.
        self.recover("the members do not settle", is_settled);
        let before: u64 = self.hosts.iter().map(|host| host.clients.answers).sum();
        self.load = Some(5 * MS);
        self.recover("no client is answered", |world| {
            world.hosts.iter().map(|host| host.clients.answers).sum::<u64>() > before + 4
        });
        self.load = None;
        self.recover("the members do not settle", is_settled);
        let mut executed = vec![];
        for host in self.members() {
            executed = self.read_ledger(host).executed;
            self.oracle.borrow().check_commands(host, &executed);
            let live = self.hosts[host].view().live_instances;
            assert!(live <= WINDOW as usize, "{live} instances are live at host {host}");
        }
        self.oracle.borrow_mut().check_history(&executed);
    }

    /// Adds a host that starts to join. It may find its port taken, and crash at any point.
    pub(super) fn join(&mut self) {
        let needed = self
            .hosts
            .iter()
            .filter(|host| host.is_running())
            .map(|host| host.view().applied)
            .min();
        let host = self.add_host(true);
        self.oracle.borrow_mut().joiners.insert(host, Some(needed.unwrap_or(0)));
        if self.random.one_in(4) {
            self.count("joiners whose port is taken");
            self.hosts[host].machine.is_port_taken.set(true);
            self.start(host);
            self.hosts[host].machine.is_port_taken.set(false);
            self.hosts[host].error = None;
            self.run_for(2 * TIMEOUT);
            assert!(!self.members().contains(&host), "a replica that cannot listen is added");
        }
        self.start(host);
        for _ in 0..self.random.below(3) {
            let (lifetime, waits_until_added) =
                (self.random.below(10 * TIMEOUT), self.random.one_in(2));
            self.run_until(lifetime, |world| waits_until_added && world.members().contains(&host));
            self.count("crashes of joiners");
            let crash = self.random.pick(&[Crash::Process, Crash::Power]);
            self.crash(host, crash);
            self.start(host);
        }
    }

    /// Asks for the removal of a member for a while, and perhaps starts it again afterwards.
    pub(super) fn remove(&mut self, host: usize) {
        let request = Change::Remove(address(PEER_PORT, host)).request();
        for attempt in 0..20 {
            if self.oracle.borrow().removed.contains(&host) {
                break;
            }
            let asked = self.random.pick(&self.members());
            let leader = self.hosts[asked].view().leader;
            let asked =
                if leader < self.hosts.len() && self.random.one_in(2) { leader } else { asked };
            // A handle repeats the request by itself.
            let action = Action::Remove { name: name_of(host), was_member: false };
            match (attempt == 0 && self.random.one_in(2))
                .then(|| self.call_handle(asked, action))
                .flatten()
            {
                Some(call) => {
                    let is_done =
                        self.finish(call, 10 * TIMEOUT).0.is_some_and(|answer| answer.is_ok());
                    assert!(
                        !is_done || !self.members().contains(&host),
                        "host {host} is reported to be removed"
                    );
                }
                None => _ = self.ask(asked, &request),
            }
            self.run_for(TIMEOUT / 2);
        }
        if self.oracle.borrow().removed.contains(&host) && self.random.one_in(2) {
            let lifetime = self.random.below(4 * TIMEOUT);
            self.run_for(lifetime);
            self.count("restarts of removed replicas");
            self.crash(host, Crash::Process);
            self.start(host);
        }
    }

    /// Restarts a replica of a whole cluster with an empty data directory, or without its memory.
    pub(super) fn lose_data(&mut self, host: usize) {
        self.count(if self.shape.has_disks {
            "lost data directories"
        } else {
            "restarts without a disk"
        });
        self.oracle.borrow_mut().note_loss(host, self.hosts[host].view());
        self.crash(host, Crash::Process);
        self.hosts[host].volume = Volume::default();
        self.start(host);
        if self.shape.replicas == 1 {
            // Only a call of the other members keeps it from creating a new cluster.
            self.run_for(10 * TIMEOUT);
        }
    }

    /// Runs a stopped replica with other content in its data directory for a while, then gives it
    /// its own again. Returns the other one.
    fn try_directory(
        &mut self,
        host: usize,
        content: Content,
        duration: u64,
    ) -> (Content, Option<ReplicaError>) {
        let own = std::mem::replace(&mut self.hosts[host].volume, Volume::new(content.into()));
        self.start(host);
        self.run_until(duration, |world| !world.hosts[host].is_running());
        self.crash(host, Crash::Process);
        let other = std::mem::replace(&mut self.hosts[host].volume, own);
        (lock(&other).clone(), self.hosts[host].error.take())
    }

    /// Starts a member of a whole cluster with the data directory of an earlier cluster at the same
    /// addresses.
    pub(super) fn use_foreign_directory(&mut self, host: usize) {
        self.count("foreign data directories");
        let mut earlier = World::new(
            self.random.number(),
            Shape { replicas: self.shape.replicas.max(host + 1), ..self.shape },
        );
        earlier.guest = self.guest.clone();
        earlier.oracle.borrow_mut().first_id = 1 << 30;
        earlier.make_whole();
        earlier.load = Some(2 * MS);
        earlier.run_for(self.random.below(100 * MS));
        earlier.crash(host, Crash::Process);
        let content = lock(&earlier.hosts[host].volume).clone();
        let is_outnumbered = earlier.shape.replicas >= 3 && self.members() == earlier.members();
        self.crash(host, Crash::Process);
        self.hosts[host].machine.is_foreign.set(true);
        // A directory with few members may form a cluster by itself, whose clients are not those of
        // this one.
        let load = if earlier.shape.replicas == 1 { self.load.take() } else { self.load };
        let (_, error) = self.try_directory(host, content, 20 * TIMEOUT);
        self.load = load;
        self.hosts[host].machine.is_foreign.set(false);
        // A joiner stops if its only member is foreign.
        let members = self.members();
        let joiners =
            self.hosts.iter_mut().enumerate().filter(|(other, _)| !members.contains(other));
        joiners.for_each(|(_, joiner)| {
            _ = joiner.error.take_if(|error| matches!(error, ReplicaError::OtherCluster(_)))
        });

        // If a join completes meanwhile, the replica may find that the others have outgrown it.
        let has_grown = members.len() > earlier.shape.replicas;
        let is_refused = match error {
            Some(ReplicaError::OtherCluster(_) | ReplicaError::Contact(..)) => true,
            Some(ReplicaError::SplitFrom(_)) => has_grown,
            _ => false,
        };
        assert!(
            is_refused || !is_outnumbered,
            "host {host} runs with a foreign data directory: {error:?}"
        );
    }

    /// Damages written bytes of a stopped replica. It has to refuse them, and leave them as they
    /// are.
    pub(super) fn damage(&mut self, host: usize) {
        self.crash(host, Crash::Power);
        // A start completes what the crash has interrupted, so that all written bytes are known to
        // be durable.
        self.start(host);
        let has_started = self.hosts[host].is_running() && !lock(&self.hosts[host].volume).is_full;
        self.crash(host, Crash::Process);

        if has_started {
            // A replica may run without a missing file, so that comes last.
            for event in [
                "truncated files",
                "zeroed ends of files",
                "zeroed sectors",
                "flipped bits",
                "missing files",
            ] {
                self.damage_file(host, event);
            }
        }
    }

    fn damage_file(&mut self, host: usize, event: &'static str) {
        let mut content = lock(&self.hosts[host].volume).clone();
        let files = data_files(&content);
        let names: Vec<&String> = files.keys().collect();
        if names.is_empty() {
            return;
        }
        let name = self.random.pick(&names);
        let mut data = files[name].clone();
        let written = valid_length(&data);
        let at = self.random.below(written as u64) as usize;
        match event {
            "truncated files" => data.truncate(at),
            "flipped bits" => data[at] ^= 1 << self.random.below(8),
            "zeroed ends of files" => data[at..].fill(0),
            _ => data.iter_mut().skip(at / 512 * 512).take(512).for_each(|byte| *byte = 0),
        }
        let is_removed = event == "missing files";
        if !is_removed && data.get(..written) == files[name].get(..written) {
            return;
        }
        self.count(event);
        if Generation::of(&files[name]).is_some_and(|found| found != Generation::FIRST) {
            self.count("damaged journals in reused files");
        }
        content.set_file(name, (!is_removed).then_some(data));
        let damaged = content.files();
        let (after, error) = self.try_directory(host, content, 0);
        let is_refused = matches!(error, Some(ReplicaError::Environment(NetError::Refused { .. })));
        // The files before a snapshot may still be there, and replace it.
        let is_redundant = is_removed && name.starts_with("snapshot") && error.is_none();
        assert!(
            is_refused || is_redundant,
            "host {host} starts with {event} ({name} at {at}): {error:?}"
        );
        assert!(
            is_redundant || after.files() == damaged,
            "host {host} changes a damaged data directory"
        );
        if is_redundant {
            // It has run with the other directory, and may have voted there.
            self.hosts[host].volume = Volume::new(after.into());
        }
    }

    /// Runs a replica with a program that does not fit its data for a while. It may stop, but must
    /// not lose anything.
    pub(super) fn use_wrong_program(&mut self, host: usize) {
        let wrong =
            self.random.pick(&[Program::OtherCommands, Program::OtherState, Program::Unwritable]);
        self.crash(host, Crash::Process);
        self.accepts_replays |= self.members().len() < 3;
        let before = data_files(&lock(&self.hosts[host].volume));
        let right = std::mem::replace(&mut self.hosts[host].program, wrong);
        self.start(host);
        if matches!(self.hosts[host].error, Some(ReplicaError::At(..))) {
            assert!(
                data_files(&lock(&self.hosts[host].volume)) == before,
                "host {host} changes data that it cannot decode"
            );
        }
        self.run_until(
            if wrong == Program::OtherCommands { 500 * MS } else { 2500 * MS },
            |world| !world.hosts[host].is_running(),
        );
        self.crash(host, Crash::Process);
        self.hosts[host].program = right;
        match self.hosts[host]
            .error
            .take_if(|error| matches!(error, ReplicaError::At(..) | ReplicaError::Machine(..)))
        {
            Some(ReplicaError::At(..)) => self.count("starts refused for undecodable data"),
            Some(_) => self.count("stops for undecodable or unwritable data"),
            None => {}
        }
    }

    /// Makes a command panic, and then installs the repaired program: on all hosts at once, or on
    /// one after the other.
    pub(super) fn repair_panic(&mut self, host: usize) {
        if self.hosts[host].program == Program::Repaired || !self.poison(host) {
            return;
        }
        self.count("repaired panics");
        let is_rolling = !self.shape.has_disks || self.random.one_in(2);
        // The operator waits for no member, so the state of the earlier program may get lost.
        self.accepts_replays = true;
        for host in 0..self.hosts.len() {
            if !self.shape.has_disks {
                self.make_whole();
            }
            self.crash(host, Crash::Process);
            self.hosts[host].program = Program::Repaired;
            if is_rolling {
                self.start(host);
                self.run_for(TIMEOUT);
            }
        }
    }

    /// Restores a copy of a data directory, so that a new cluster of three decides slots twice. The
    /// replicas have to notice that before any of them appends a slot of the other history.
    pub(super) fn roll_back(&mut self) {
        self.count("data directories rolled back");
        let write = |world: &mut World, host: usize, min_slots: u64| {
            // A replica stores that a slot is decided only with a later vote, and an election
            // decides a window of slots at once. So the writes go on for more than a window.
            let slots = world.hosts[host].view().applied + WINDOW + 10 + world.random.below(100);
            let slots = slots.max(min_slots);
            world.load = Some(5 * MS);
            assert!(
                world.run_until(RECOVERY_TIME, |world| world.hosts[host].view().applied > slots),
                "host {host} does not write {slots} slots:\n{}",
                world.describe()
            );
            world.load = None;
            world.run_for(2 * TIMEOUT);
        };
        self.make_whole();
        write(self, 0, 0);
        self.crash(2, Crash::Process);
        let copy = lock(&self.hosts[1].volume).clone();
        write(self, 0, 0);
        let first_length = self.hosts[0].view().applied;

        // Host 0 keeps the first history, while it is down or paused.
        let is_paused = self.random.one_in(3);
        if is_paused {
            self.hosts[0].machine.blocked_until.set(u64::MAX / 2);
        } else {
            self.crash(0, Crash::Process);
        }
        self.crash(1, Crash::Process);
        // A heartbeat that is still under way would make host 2 a witness against the copy.
        self.run_for(TIMEOUT);
        self.oracle.borrow_mut().is_suspended = true;
        self.oracle.borrow_mut().recordings = None;
        self.hosts[1].volume = Volume::new(copy.into());
        lock(&self.hosts[1].volume).detach();
        (1..3).for_each(|host| self.start(host));
        let min_slots = self.random.pick(&[0, first_length]);
        write(self, 1, min_slots);
        if is_paused {
            self.count("histories that diverge during a pause");
            self.run_for(2 * SILENT);
        }

        let kept = data_files(&lock(&self.hosts[0].volume));
        self.oracle.borrow_mut().fork =
            Some(Fork { keeper: 0, from: self.hosts[1].view().applied });
        self.load = self.random.pick(&[None, Some(MS)]);
        // Votes and decisions may arrive long before the first heartbeat.
        self.network.borrow_mut().stalled_until = self.now() + self.random.pick(&[0, 4 * TIMEOUT]);
        self.hosts[0].machine.blocked_until.set(self.now());
        self.start(0);
        let before = self.hosts[0].view();
        let has_stopped = |world: &World| {
            world.hosts.iter().all(|host| matches!(host.error, Some(ReplicaError::Conflict { .. })))
        };
        // An idle replica may first have to catch up, and each stays to report the conflict.
        // An algorithm may wait for the replica of the other history in each phase before that.
        let patience = if self.orderings.is_empty() { 30 * TIMEOUT } else { 100 * TIMEOUT };
        assert!(
            self.run_until(patience, has_stopped),
            "two histories go unnoticed:\n{}",
            self.describe()
        );
        let after = lock(&self.hosts[0].volume).files();
        assert!(after.contains_key("diverged"), "a conflict is not recorded");
        if kept.iter().all(|(name, data)| after.get(name) == Some(data)) {
            return;
        }

        // The journal has grown, or a snapshot has replaced the files.
        self.count("snapshots before a conflict");
        lock(&self.hosts[0].volume).set_file("diverged", None);
        self.start(0);
        let after = self.hosts[0].view();
        assert!(self.hosts[0].is_running() && after.history.is_some(), "a history is lost");
        assert_eq!((after.applied, after.history), (before.applied, before.history));
    }
}

/// The length of the valid batches of a file. What follows them is filler, or a write that was
/// never durable.
fn valid_length(data: &[u8]) -> usize {
    if let Ok(plain) = unstamp(data.to_vec(), None) {
        return stamped_offset(valid_length(&plain));
    }

    let mut at = heardof_node::storage::HEADER;
    for number in 0.. {
        let batch = data[at..]
            .first_chunk()
            .and_then(|head| heardof_node::storage::batch_length(*head))
            .and_then(|length| data[at..].get(..length));
        match batch
            .filter(|batch| heardof_node::storage::visit_batch(batch, number, &mut |_, _, _| ()))
        {
            Some(batch) => at += batch.len(),
            None => break,
        }
    }
    at
}
