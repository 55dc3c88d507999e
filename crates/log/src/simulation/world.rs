//! The hosts of a simulated cluster, and the virtual time in which they run.

use super::application::{Access, Handle, Later, Launch, Started, poll};
use super::clients::Clients;
use super::digest::{self, Digested, Effect};
use super::driver::{Driver, Machine};
use super::failing_node::Algorithms;
use super::ledger::{DELAYS, LaterLedger, Ledger, PROGRAM, Program};
use super::oracle::{Oracle, View, host_of};
use super::store::Store;
use super::system::Process;
use super::true_time::TIMED;
use super::volume::{Mount, Volume};
use super::{CLIENT_PORT, MS, PEER_PORT, TIMEOUT};
use crate::config::settings::Settings;
use crate::error::ReplicaError;
use crate::message::Message;
use crate::platform::environment::{Environment, lock};
use crate::progress::Heartbeat;
use crate::remedies::Remedies;
use crate::run::{Admission, Contact};
use crate::state::fault::StateFault;
use crate::{Config, Error, Event, Members, OnDisk, Ordering, Start};
use heardof_sim::platform::{Network, Random, Weather};
use std::cell::{Cell, RefCell};
use std::io;
use std::net::SocketAddr;
use std::rc::Rc;
use std::sync::Arc;
use std::task::Poll;
use std::time::Duration;

pub(super) const SECRET: &str = "sesame";
/// How many bytes of entries a replica keeps for subscribers: none, one entry, a few, or all.
const KEPT_ENTRIES: [usize; 6] = [0, 1, 2000, 2000, 1 << 20, 1 << 20];

thread_local! {
    /// The time and the host for the events that are printed; `None`: they are not.
    static TRACE: Cell<Option<(u64, usize)>> = const { Cell::new(None) };
    /// Set to make the running replica shut down.
    static IS_TERMINATED: Cell<bool> = const { Cell::new(false) };
}

/// What a cluster is like.
#[derive(Clone, Copy, Debug)]
pub(super) struct Shape {
    pub(super) replicas: usize,
    pub(super) has_disks: bool,
    pub(super) is_typed: bool,
    /// The typed state is on disk, in a [`Store`].
    pub(super) has_store: bool,
    /// See [`Environment::size_divisor`].
    pub(super) size_divisor: u64,
}

/// How a process ends at once.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum Crash {
    Process,
    Power,
}

/// Whether the command lines consent to found a cluster.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum Consent {
    UntilFounded,
    /// The operator has left it there.
    Kept,
    Withdrawn,
}

/// A user's state, which the replicas run together with the ledger.
pub(super) trait Guest {
    fn launch(&self, launch: Launch) -> Started;
    /// Is called whenever a replica has worked, with the error that has stopped it. It may end the
    /// run by unwinding.
    fn inspect(&self, error: Option<&ReplicaError>);
}

pub(super) struct Host {
    pub(super) machine: Rc<Machine>,
    pub(super) volume: Volume,
    /// It was not among the first members, and is started to join.
    pub(super) is_joiner: bool,
    /// It is started to follow the members instead, and has no data directory.
    pub(super) is_learner: bool,
    /// Its members and addresses, if it belongs to another cluster.
    pub(super) config: Option<Config>,
    pub(super) program: Program,
    /// How many milliseconds its wall clock is ahead.
    pub(super) skew: u64,
    /// Differs after each power failure, and from those of all other hosts.
    boot: u64,
    running: Option<(Later<(), ReplicaError>, Arc<Process>)>,
    is_terminated: bool,
    /// When its next background task runs.
    task_at: u64,
    /// When the sync on its worker ends.
    sync_at: Option<u64>,
    pub(super) clients: Clients,
    /// What its replicas have written, without the files that background tasks prepare.
    pub(super) written_bytes: u64,
    /// The error with which its last process has ended.
    pub(super) error: Option<ReplicaError>,
}

impl Host {
    pub(super) fn is_running(&self) -> bool {
        self.running.is_some()
    }

    #[cfg(test)]
    pub(super) fn process(&self) -> Arc<Process> {
        self.running.as_ref().expect("it runs").1.clone()
    }

    pub(super) fn view(&self) -> View {
        self.machine.view.borrow().clone()
    }
}

pub(super) struct World {
    pub(super) shape: Shape,
    pub(super) hosts: Vec<Host>,
    pub(super) network: Rc<RefCell<Network>>,
    pub(super) oracle: Rc<RefCell<Oracle>>,
    pub(super) random: Random,
    /// The longest pause of a client between operations; `None`: the cluster is idle.
    pub(super) load: Option<u64>,
    /// Only the clients of this host begin operations.
    pub(super) lone_host: Option<usize>,
    /// The host in the command lines of joiners; `None`: any that runs.
    pub(super) contact: Option<usize>,
    /// The longest time before a background task runs.
    pub(super) task_delay: u64,
    /// How a process dies within a disk operation; `None`: at random.
    pub(super) death: Option<Crash>,
    pub(super) consent: Consent,
    /// The operator knows that all programs give the same results.
    pub(super) accepts_replays: bool,
    /// How many bytes of entries a replica that starts keeps for subscribers; `None`: at random.
    pub(super) kept_entries: Option<usize>,
    pub(super) is_traced: bool,
    pub(super) guest: Option<Rc<dyn Guest>>,
    /// The orderings among which the operator changes.
    pub(super) orderings: Vec<Ordering>,
    pub(super) algorithms: Algorithms,
}

pub(super) fn address(first_port: u16, host: usize) -> SocketAddr {
    ([127, 0, 0, 1], first_port + host as u16).into()
}

fn note_event(event: &Event) {
    let line = event.to_string();
    let is_inquiry = || line.contains(&StateFault::AwaitsVerdict.to_string());
    assert!(event.event != "copy_failed" || !is_inquiry(), "a false alarm: {line}");

    digest::note(Effect::Event, &[], line.as_bytes());
    TRACE.get().inspect(|(now, host)| {
        println!("{:9.3} ms  host {host}: {event}", *now as f64 / MS as f64)
    });
}

impl World {
    /// The hosts of the first members, none of them running.
    pub(super) fn new(seed: u64, shape: Shape) -> World {
        let mut random = Random::new(seed);
        let (mut network, mut oracle) = (Network::default(), Oracle::default());
        (network.random, network.weather) = (Random::new(random.number()), Weather::calm());
        let [peers, clients] = [PEER_PORT, CLIENT_PORT]
            .map(|port| (0..shape.replicas).map(|host| address(port, host)).collect::<Vec<_>>());
        (oracle.members, oracle.first_id) = (Members::first(&peers, &clients), 1);
        let (network, oracle) = (Rc::new(network.into()), Rc::new(oracle.into()));
        let mut world = World {
            shape,
            hosts: vec![],
            network,
            oracle,
            random,
            load: None,
            lone_host: None,
            contact: None,
            task_delay: MS,
            death: None,
            // The calls of the others must then keep an empty founder from a second cluster.
            consent: if shape.replicas == 1 { Consent::Kept } else { Consent::UntilFounded },
            accepts_replays: false,
            kept_entries: None,
            is_traced: false,
            guest: None,
            orderings: vec![],
            algorithms: Algorithms::Correct,
        };
        (0..shape.replicas).for_each(|_| _ = world.add_host(false));
        world
    }

    pub(super) fn add_host(&mut self, is_joiner: bool) -> usize {
        let (machine, host) = (Rc::<Machine>::default(), self.hosts.len());
        machine.sync_time.set(MS);
        if let Some(first) = self.hosts.first() {
            machine.orderings.replace(first.machine.orderings.borrow().clone());
        }
        self.hosts.push(Host {
            machine,
            volume: Volume::default(),
            is_joiner,
            is_learner: false,
            config: None,
            program: self.hosts.first().map_or(Program::Defective, |first| first.program),
            skew: 0,
            boot: host as u64,
            running: None,
            is_terminated: false,
            task_at: u64::MAX,
            sync_at: None,
            clients: Clients::new(host, Access::Stopped),
            written_bytes: 0,
            error: None,
        });
        host
    }

    pub(super) fn now(&self) -> u64 {
        self.network.borrow().now
    }

    /// The hosts of the newest members.
    pub(super) fn members(&self) -> Vec<usize> {
        self.oracle.borrow().members.list.iter().map(host_of).collect()
    }

    pub(super) fn trace(&self, what: std::fmt::Arguments<'_>) {
        if self.is_traced {
            println!("{:9.3} ms  {what}", self.now() as f64 / MS as f64);
        }
    }

    /// Sends a request as an operator does, and returns the answer if it comes soon.
    pub(super) fn ask(&mut self, host: usize, question: &str) -> Option<String> {
        let mut out = crate::secret::disclosure(SECRET);
        Message::Text(question).encode(&mut out);
        let end = self.network.borrow_mut().connect(None, host);
        self.network.borrow_mut().send(end, out);
        let is_over = |world: &World| {
            let socket = &world.network.borrow().sockets[end];
            socket.is_broken || !socket.received.is_empty()
        };
        self.run_until(200 * MS, is_over);
        let answer = self.network.borrow().sockets[end]
            .received
            .get(4 + 1 + 8..)
            .map(|text| String::from_utf8_lossy(text).into_owned());
        self.network.borrow_mut().close(end);
        answer
    }

    /// The command line of a host, which never changes but for the member that a joiner contacts.
    fn command_line(&mut self, host: usize) -> (Config, Start, Option<io::Result<Contact>>) {
        let listed =
            if self.hosts[host].is_joiner { host..host + 1 } else { 0..self.shape.replicas };
        let [peers, clients] = [PEER_PORT, CLIENT_PORT]
            .map(|port| listed.clone().map(|host| address(port, host)).collect());
        let usual = || Config::new(host - listed.start, peers, clients);
        let config = Config {
            timeout: Duration::from_nanos(TIMEOUT),
            storage: (self.shape.has_disks && !self.hosts[host].is_learner).then(|| "data".into()),
            secret: SECRET.into(),
            compare_every: Duration::from_millis(500),
            ends: || IS_TERMINATED.get(),
            on_event: note_event,
            ..self.hosts[host].config.clone().unwrap_or_else(usual)
        };
        if !self.hosts[host].is_joiner {
            return (config, Start::Member, None);
        }
        // Only the hosts with their own data are named; a removed one may be the last that knows of
        // its removal.
        let others: Vec<usize> = (0..self.hosts.len())
            .filter(|other| *other != host && !self.hosts[*other].machine.is_foreign.get())
            .collect();
        let running: Vec<usize> =
            others.iter().copied().filter(|other| self.hosts[*other].view().has_identity).collect();
        let asked = self.random.pick(if running.is_empty() { &others } else { &running });
        let asked = self.contact.unwrap_or(asked);
        let heartbeat = self
            .ask(asked, &Heartbeat::default().to_string())
            .and_then(|text| Heartbeat::parse(&text));
        let contact = heartbeat.and_then(|heartbeat| {
            Some(Contact { heartbeat, members: Members::parse(&self.ask(asked, "")?)? })
        });
        let start = if self.hosts[host].is_learner { Start::Learner } else { Start::Join };
        (
            config,
            start(address(CLIENT_PORT, asked).into()),
            Some(contact.ok_or(io::ErrorKind::TimedOut.into())),
        )
    }

    /// A new process at a host.
    pub(super) fn prepare(&mut self, host: usize) -> (Arc<Process>, Launch) {
        self.withdraw_consent();
        let (config, start, contact) = self.command_line(host);
        self.trace(format_args!("host {host} starts as {start:?}"));
        let seed = self.random.number();
        let mut process = Process::new(seed);
        (process.boot, process.drift) = (self.hosts[host].boot, [0, 500, 1000][host % 3]);
        process.set_time(self.now(), self.hosts[host].skew);
        if self.shape.is_typed && seed.is_multiple_of(4) {
            self.count("large states");
            process.has_large_state = true;
        }

        let process = Arc::new(process);
        let Host { machine, volume, .. } = &self.hosts[host];
        let env = Environment {
            system: process.clone(),
            files: Arc::new(Digested(Mount::new(volume))),
            size_divisor: self.shape.size_divisor,
        };
        let admission =
            Admission::new(&env, &config, &start, contact).expect("the configuration is valid");
        let (network, oracle) = (self.network.clone(), self.oracle.clone());
        let driver =
            Driver { host, machine: machine.clone(), volume: volume.clone(), network, oracle };
        let orderings = machine.orderings.borrow().clone();
        let hold = machine.hold.get();
        let program = Some(self.hosts[host].program.id());
        let max_request_keys = super::attempts::max_keys(host);
        let kept_entries = if self.shape.is_typed { self.random.pick(&KEPT_ENTRIES) } else { 0 };
        let kept_entries = self.kept_entries.unwrap_or(kept_entries);
        (
            process,
            Launch {
                driver,
                admission,
                settings: Settings {
                    kept_entries,
                    max_request_keys,
                    orderings,
                    hold,
                    program,
                    remedies: Remedies {
                        accepts_changed_results: self.accepts_replays,
                        ..Remedies::default()
                    },
                    is_in_memory: true,
                    is_new_cluster: self.consent != Consent::Withdrawn,
                    ..config.into()
                },
            },
        )
    }

    pub(super) fn open_store(&self, host: usize) -> OnDisk<Store> {
        // Every version of the program can open its store.
        PROGRAM.set(Program::Repaired);
        let Host { volume, program, .. } = &self.hosts[host];
        let store = Store::open(Mount::new(volume), Ledger::initial(*program));
        OnDisk::new(store.expect("a store holds whole commits"))
    }

    /// Starts the replica of a host, unless it runs.
    pub(super) fn start(&mut self, host: usize) {
        if self.hosts[host].is_running() {
            return;
        }
        let (process, launch) = self.prepare(host);
        let program = self.hosts[host].program;
        let (replica, access) = match &self.guest {
            Some(guest) => guest.launch(launch),
            None if self.shape.has_store => launch.typed(self.open_store(host)),
            None if program == Program::Later => launch.typed(LaterLedger::default()),
            None if self.shape.is_typed => launch.typed(Ledger::initial(program)),
            None => launch.bare(Ledger::default()),
        };
        let now = self.now();
        let Host { machine, running, clients, error, is_terminated, .. } = &mut self.hosts[host];
        machine.wakes_at.set(now);
        machine.blocked_until.set(now);
        (*running, *clients, *error, *is_terminated) =
            (Some((replica, process)), Clients::new(host, access), None, false);
        self.step(host);
    }

    pub(super) fn crash(&mut self, host: usize, crash: Crash) {
        self.trace(format_args!("host {host} crashes: {crash:?}"));
        self.remove_process(host);
        if crash == Crash::Power {
            self.hosts[host].boot += 100;
        }
        if crash == Crash::Power && lock(&self.hosts[host].volume).lose_power(&mut self.random) {
            self.oracle.borrow_mut().count("lost commits of a store");
        }
        if crash == Crash::Power && lock(&self.hosts[host].volume).spoil_spare(&mut self.random) {
            self.oracle.borrow_mut().count("damaged spare files");
        }
    }

    /// Asks a replica to shut down, and waits for that.
    pub(super) fn terminate(&mut self, host: usize) {
        self.hosts[host].is_terminated = true;
        assert!(
            self.run_until(30_000 * MS, |world| !world.hosts[host].is_running()),
            "host {host} does not shut down"
        );
    }

    fn withdraw_consent(&mut self) {
        let is_founded = || self.hosts.iter().any(|host| host.view().has_identity);
        if self.consent == Consent::UntilFounded && is_founded() {
            self.consent = Consent::Withdrawn;
        }
    }

    fn remove_process(&mut self, host: usize) {
        self.withdraw_consent();
        if self.hosts[host].sync_at.take().is_some() {
            self.count("ends of a process during a sync on its worker");
        }

        let Host { machine, volume, running, clients, task_at, .. } = &mut self.hosts[host];
        lock(volume).detach();
        if let Some((replica, process)) = running.take() {
            process.kill();
            drop(replica);
            process.kill();
        }
        clients.collect(&mut self.network.borrow_mut(), &mut self.oracle.borrow_mut());
        std::mem::replace(clients, Clients::new(host, Access::Stopped))
            .abandon(self.network.borrow().now, &mut self.oracle.borrow_mut());
        *task_at = u64::MAX;
        machine.view.take();
        machine.is_frozen.take();
    }

    /// Makes the thread-local state that of a host.
    pub(super) fn enter(&self, host: usize) {
        let Host { machine, program, is_terminated, running, skew, .. } = &self.hosts[host];
        PROGRAM.set(*program);
        TIMED.take();
        DELAYS.set(machine.delays.clone());
        IS_TERMINATED.set(*is_terminated);
        digest::enter(self.now(), host);
        TRACE.set(self.is_traced.then(|| (self.now(), host)));
        running.iter().for_each(|(_, process)| process.set_time(self.now(), *skew));
    }

    /// Lets a replica run until it waits again.
    fn step(&mut self, host: usize) {
        self.enter(host);
        let Host { running: Some((replica, _)), volume, written_bytes, .. } = &mut self.hosts[host]
        else {
            return;
        };
        let before = lock(volume).written_bytes;
        let ended = poll(replica);
        *written_bytes += lock(volume).written_bytes - before;
        self.after_work(host, ended);
    }

    fn after_work(&mut self, host: usize, ended: Poll<Result<(), ReplicaError>>) {
        self.judge_time(host);

        let now = self.now();
        let Host { machine, volume, running, clients, task_at, sync_at, .. } =
            &mut self.hosts[host];
        clients.collect(&mut self.network.borrow_mut(), &mut self.oracle.borrow_mut());
        if *task_at == u64::MAX && running.as_ref().is_some_and(|(_, process)| process.has_tasks())
        {
            *task_at = now + machine.task_time.get() + self.random.below(self.task_delay);
        }

        if !running.as_ref().is_some_and(|(_, process)| process.is_syncing()) {
            *sync_at = None;
        } else if sync_at.is_none() {
            *sync_at = Some(machine.sync_ends_at(now) + self.random.below(machine.sync_time.get()));
        }

        if lock(volume).has_died {
            self.oracle.borrow_mut().count("crashes within a disk operation");
            let crash = self.random.pick(&[Crash::Process, Crash::Power, Crash::Power]);
            self.crash(host, self.death.unwrap_or(crash));
        } else if let Poll::Ready(result) = ended {
            let outcome = format!("{:?}", result.as_ref().map_err(ToString::to_string));
            digest::note(Effect::Exit, &[], outcome.as_bytes());
            self.trace(format_args!("host {host} exits: {outcome}"));
            self.remove_process(host);
            self.hosts[host].error = result.err();
        }
        self.guest.iter().for_each(|guest| guest.inspect(self.hosts[host].error.as_ref()));
    }

    /// Runs until the condition holds, at most so long. Returns whether it holds.
    pub(super) fn run_until(&mut self, duration: u64, is_done: impl Fn(&World) -> bool) -> bool {
        #[derive(PartialEq, Eq, PartialOrd, Ord)]
        enum Due {
            Packet,
            Clients(usize),
            Replica(usize),
            Task(usize),
            Sync(usize),
        }
        let end = self.now() + duration;
        while !is_done(self) {
            let of_hosts = self
                .hosts
                .iter()
                .enumerate()
                .filter(|(_, host)| host.is_running())
                .flat_map(|(k, host)| {
                    let replica = host.machine.wakes_at.get().max(host.machine.blocked_until.get());
                    let paused_until = host.machine.delays.paused_until();
                    let load = self.load.filter(|_| self.lone_host.is_none_or(|lone| lone == k));
                    [
                        (replica.max(paused_until), Due::Replica(k)),
                        (host.task_at.max(paused_until), Due::Task(k)),
                        (host.sync_at.map_or(u64::MAX, |at| at.max(paused_until)), Due::Sync(k)),
                        (load.map_or(u64::MAX, |_| host.clients.next_at()), Due::Clients(k)),
                    ]
                });
            let (at, due) =
                of_hosts.fold((self.network.borrow().next_arrival(), Due::Packet), Ord::min);
            let now = self.now().max(at.min(end));
            self.network.borrow_mut().now = now;
            match due {
                _ if at > end => return false,
                Due::Packet => self.deliver(),
                Due::Replica(host) => self.step(host),
                Due::Clients(host) => {
                    self.enter(host);
                    self.hosts[host].clients.call(
                        &mut self.network.borrow_mut(),
                        &mut self.oracle.borrow_mut(),
                        self.load.unwrap_or(0),
                    );
                    self.wake(host);
                }
                Due::Task(host) => {
                    self.enter(host);
                    self.hosts[host].task_at = u64::MAX;
                    self.hosts[host]
                        .running
                        .iter()
                        .for_each(|(_, process)| process.run_task(&mut self.random));
                    if self.hosts[host].running.iter().any(|(_, it)| it.has_large_state) {
                        self.wake(host);
                    }
                    self.after_work(host, Poll::Pending);
                }
                Due::Sync(host) => {
                    self.enter(host);
                    self.hosts[host].running.iter().for_each(|(_, process)| process.end_sync());
                    self.wake(host);
                    self.after_work(host, Poll::Pending);
                }
            }
        }
        true
    }

    pub(super) fn run_for(&mut self, duration: u64) {
        self.run_until(duration, |_| false);
    }

    fn deliver(&mut self) {
        let Some(host) = self.network.borrow_mut().deliver() else { return };
        if self.network.borrow().ports.get(&host).is_some_and(|ports| !ports.inbox.is_empty()) {
            self.wake(host);
        }
        if !self.shape.is_typed {
            self.hosts[host]
                .clients
                .collect(&mut self.network.borrow_mut(), &mut self.oracle.borrow_mut());
        }
    }

    pub(super) fn wake(&self, host: usize) {
        self.hosts[host].machine.wakes_at.set(self.now());
    }

    /// The handle of a typed replica, once it is open.
    pub(super) fn handle(&self, host: usize) -> Option<&dyn Handle> {
        self.enter(host);
        if let Access::Handle(log) = &self.hosts[host].clients.access { Some(&**log) } else { None }
    }

    /// Runs until a request to the handle of a host is answered, at most so long.
    pub(super) fn wait_for<F: Future + Unpin>(
        &mut self,
        host: usize,
        request: F,
        duration: u64,
    ) -> Option<F::Output> {
        self.wake(host);
        let (request, answer) = (RefCell::new(request), RefCell::new(None));
        self.run_until(duration, |_| {
            let Poll::Ready(ready) = poll(&mut *request.borrow_mut()) else { return false };
            answer.replace(Some(ready));
            true
        });
        answer.into_inner()
    }

    /// The ledger of a member of an idle cluster. The subscriber there must have all its commands.
    pub(super) fn read_ledger(&mut self, host: usize) -> Ledger {
        const PATIENCE: u64 = 30_000 * MS;
        if !self.shape.is_typed {
            let machine = self.hosts[host].machine.clone();
            machine.snapshot.replace(Some(vec![]));
            self.wake(host);
            assert!(self.run_until(PATIENCE, |_| {
                machine.snapshot.borrow().as_ref().is_some_and(|bytes| !bytes.is_empty())
            }));
            // The state of a guest follows the ledger.
            return rmp_serde::from_read(
                &machine.snapshot.take().expect("it was just written")[..],
            )
            .expect("it was just written");
        }
        assert!(
            self.run_until(PATIENCE, |world| world.handle(host).is_some()),
            "host {host} does not open"
        );

        // A cancelled command may be applied just after a read. The next read must have it.
        let mut delivered = 0;
        let mut differences = Some(self.hosts[host].view().differences);
        loop {
            let read = self.handle(host).expect("it has just opened").read_ledger();
            let ledger = match self.wait_for(host, read, PATIENCE) {
                Some(Ok(ledger)) => ledger,
                // A cache that differs fails the reads under way. Without load, the next copy lasts.
                Some(Err(Error::Unknown))
                    if differences.is_some_and(|it| self.hosts[host].view().differences > it) =>
                {
                    self.count("last reads from a cache that differs");
                    differences = None;
                    continue;
                }
                failure => panic!("host {host} answers no read: {:?}", failure.map(Result::err)),
            };

            let executed = ledger.executed.len();
            assert!(executed >= delivered, "a read at host {host} lacks delivered entries");

            self.enter(host);
            let subscriber = &mut self.hosts[host].clients.subscriber;
            subscriber.take_entries(&mut self.oracle.borrow_mut());
            delivered = subscriber.count().map_or(executed, |count| count as usize);
            assert!(delivered >= executed, "a subscriber of host {host} lacks entries");
            if delivered == executed {
                return ledger;
            }
        }
    }

    /// Proposes a poisoned command at a host, and waits for the answer. Returns whether that says
    /// that it has panicked.
    pub(super) fn poison(&mut self, host: usize) -> bool {
        self.enter(host);
        let Some((operation, pending)) =
            self.hosts[host].clients.poison(self.now(), &mut self.oracle.borrow_mut())
        else {
            return false;
        };
        let has_panicked =
            matches!(self.wait_for(host, pending, 5000 * MS), Some(Err(crate::Error::Panicked(_))));
        if has_panicked {
            self.oracle.borrow_mut().refuse(operation);
        }
        has_panicked
    }
}

impl Drop for World {
    fn drop(&mut self) {
        for Host { volume, running, .. } in &mut self.hosts {
            lock(volume).detach();
            if let Some((replica, process)) = running.take() {
                drop(replica);
                process.kill();
            }
        }
    }
}
