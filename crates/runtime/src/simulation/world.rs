//! The hosts of a run, their clients and the virtual time. For example, `crash(0, Crash::Power, ..)`
//! ends the process of host 0 and tears its files, and `run_until` restarts it later.

use super::forgery::Forgery;
use super::machine::Machine;
use super::oracle::Oracle;
use super::program::{Algorithm, Handle, Launched, Task};
use super::register::Register;
use crate::Error;
use heardof_log::internal::lock;
use heardof_sim::platform::{Content, Limits, MS, Network, Random, Weather};
use std::cell::RefCell;
use std::collections::BTreeMap;
use std::rc::Rc;
use std::task::{Context, Poll, Waker};
use std::time::Duration;

pub(super) const SECOND: u64 = 1000 * MS;

/// How often each event has happened in a run.
pub type Coverage = BTreeMap<&'static str, u64>;

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum Crash {
    /// What the process has written stays in the page cache.
    Kill,
    Power,
}

/// A request without an answer.
struct Open {
    id: u64,
    sent_at: u64,
    answer: Task<Result<u64, Error>>,
}

struct Process {
    /// No other process of the run has it.
    number: u64,
    launched: Launched,
    /// `None` until its start has completed.
    handle: Option<Box<dyn Handle>>,
    open: Vec<Open>,
    /// The forgeries that it prepares.
    chores: Vec<Task<()>>,
    /// How many commands it has applied.
    applied: u64,
    is_closing: bool,
}

pub(super) struct Host {
    pub(super) machine: Rc<Machine>,
    process: Option<Process>,
    /// When a process starts, if none runs.
    pub(super) starts_at: u64,
    /// What happens when the volume lets the process die, and for how long it is down then.
    pub(super) death: (Crash, u64),
}

impl Host {
    pub(super) fn is_faulty(&self) -> bool {
        self.machine.liar.borrow().is_some()
    }

    /// Whether it has a process that takes requests.
    pub(super) fn is_started(&self) -> bool {
        self.process.as_ref().is_some_and(|process| process.handle.is_some() && !process.is_closing)
    }

    /// Whether its process reports ready. The question does not wake it.
    pub(super) fn is_ready(&self) -> bool {
        let handle = self.process.as_ref().and_then(|process| process.handle.as_ref());
        handle.is_some_and(|handle| handle.health().is_ready)
    }

    /// How many commands its process has applied.
    pub(super) fn applied(&self) -> u64 {
        self.process.as_ref().map_or(0, |process| process.applied)
    }
}

pub(super) struct World {
    pub(super) algorithm: Algorithm,
    pub(super) random: Random,
    pub(super) network: Rc<RefCell<Network>>,
    pub(super) hosts: Vec<Host>,
    pub(super) oracle: Oracle,
    /// It is empty unless the algorithm is one.
    pub(super) register: Register,
    /// For each successful request, by its id, the time until its answer.
    pub(super) latencies: BTreeMap<u64, u64>,
    /// The host that has given the last successful answer.
    pub(super) last_answerer: usize,
    /// The run fails when the processes have used these up.
    pub(super) turns_left: u64,
    processes: u64,
    coverage: Coverage,
    traces: bool,
}

/// Polls a task that needs no waker, because the world knows when it can go on.
pub(super) fn poll<T>(task: &mut Task<T>) -> Option<T> {
    match task.as_mut().poll(&mut Context::from_waker(Waker::noop())) {
        Poll::Ready(value) => Some(value),
        Poll::Pending => None,
    }
}

impl World {
    /// A cluster whose processes start at the time 0.
    pub(super) fn new(
        mut random: Random,
        algorithm: Algorithm,
        n: usize,
        size_divisor: u64,
        traces: bool,
    ) -> World {
        let mut network = Network::default();
        network.random = Random::new(random.number());
        network.weather = Weather::calm();
        // With limits, frames keep their order, as on the connections of a runtime.
        network.limits = vec![Limits::default(); n];
        let network = Rc::new(RefCell::new(network));

        let host = |host| Host {
            machine: Rc::new(Machine::new(host, &network, size_divisor)),
            process: None,
            starts_at: 0,
            death: (Crash::Power, 0),
        };
        let world = World {
            algorithm,
            random,
            hosts: (0..n).map(host).collect(),
            network,
            oracle: Oracle::default(),
            register: Register::default(),
            latencies: BTreeMap::new(),
            last_answerer: 0,
            turns_left: u64::MAX,
            processes: 0,
            coverage: Coverage::new(),
            traces,
        };
        world.trace(format_args!("{n} hosts run {algorithm:?}"));
        world
    }

    pub(super) fn now(&self) -> u64 {
        self.network.borrow().now
    }

    pub(super) fn any_host(&mut self) -> usize {
        self.random.below(self.hosts.len() as u64) as usize
    }

    pub(super) fn trace(&self, event: std::fmt::Arguments<'_>) {
        if self.traces {
            println!("{:>12.3} ms  {event}", self.now() as f64 / MS as f64);
        }
    }

    pub(super) fn count(&mut self, event: &'static str) {
        *self.coverage.entry(event).or_default() += 1;
    }

    pub(super) fn written_bytes(&self) -> u64 {
        self.hosts.iter().map(|host| lock(&host.machine.volume).written_bytes).sum()
    }

    /// Ends the run.
    pub(super) fn coverage(mut self) -> Coverage {
        let compactions = self.hosts.iter().map(|host| host.machine.compactions.get()).sum();
        let totals = [
            ("compactions of a running process", compactions),
            ("bytes sent", self.network.borrow().sent_bytes),
            ("bytes written", self.written_bytes()),
            ("ms of virtual time", self.now() / MS),
        ];
        self.coverage.extend(totals);
        for host in &self.hosts {
            self.coverage
                .extend(host.machine.liar.borrow().iter().flat_map(|liar| liar.told.clone()));
        }
        self.coverage
    }

    /// The handle of the host's process, once that has started.
    pub(super) fn handle(&self, host: usize) -> Option<&dyn Handle> {
        self.hosts[host].machine.wake();
        self.hosts[host].process.as_ref()?.handle.as_deref()
    }

    /// Whether each correct host has a process that takes requests.
    pub(super) fn are_all_started(&self) -> bool {
        self.correct().all(Host::is_started)
    }

    /// Whether the request with this id waits for its answer.
    pub(super) fn is_open(&self, id: u64) -> bool {
        self.running().flat_map(|process| &process.open).any(|open| open.id == id)
    }

    pub(super) fn has_open_requests(&self) -> bool {
        self.running().any(|process| !process.open.is_empty())
    }

    /// Whether each running process has applied all committed commands.
    pub(super) fn has_converged(&self) -> bool {
        self.running().all(|process| process.applied == self.oracle.length())
    }

    pub(super) fn correct(&self) -> impl Iterator<Item = &Host> {
        self.hosts.iter().filter(|host| !host.is_faulty())
    }

    fn running(&self) -> impl Iterator<Item = &Process> {
        self.correct().filter_map(|host| host.process.as_ref())
    }

    /// Lets the faulty member of a log request a batch that it has invented.
    pub(super) fn forge(&mut self, host: usize, forgery: Forgery) {
        self.trace(format_args!("p{host} forges {forgery:?}"));
        let Host { machine, process, .. } = &mut self.hosts[host];
        if let Some(Process { handle: Some(handle), chores, .. }) = process {
            chores.extend(handle.forge(forgery));
            machine.wake();
        }
    }

    /// Submits a command of so many bytes, or proposes for `instance`. Returns the id of the
    /// request, or `None` if the host has no started process.
    pub(super) fn request(
        &mut self,
        host: usize,
        bytes: u64,
        instance: u64,
        timeout: u64,
    ) -> Option<u64> {
        let sent_at = self.now();
        let Host { machine, process, .. } = &mut self.hosts[host];
        let Process { number, handle, open, .. } = process.as_mut()?;
        let handle = handle.as_ref()?;

        let request = self.oracle.send(*number, bytes, instance);
        if self.algorithm.is_register() {
            self.register.begin(request.id, request.operation());
        }
        let answer = handle.request(request, Duration::from_nanos(timeout));
        open.push(Open { id: request.id, sent_at, answer });
        machine.wake();
        self.trace(format_args!("p{host} gets {request:?}"));
        Some(request.id)
    }

    /// Closes the process of a host. Another one starts when it has ended.
    pub(super) fn close(&mut self, host: usize) {
        let Host { machine, process, .. } = &mut self.hosts[host];
        if let Some(Process { handle: Some(handle), is_closing, .. }) = process {
            handle.close();
            *is_closing = true;
            machine.wake();
        }
    }

    /// Ends the process of a host at once, if there is one. The next starts after `down_for`.
    pub(super) fn crash(&mut self, host: usize, crash: Crash, down_for: u64) {
        self.trace(format_args!("p{host} crashes: {crash:?}"));
        self.stop(host, down_for);
        if crash == Crash::Kill {
            return self.count("kills");
        }

        self.count("losses of power");
        let volume = self.hosts[host].machine.volume.clone();
        if lose_power(&mut lock(&volume), &format!("p{host}.log"), &mut self.random) {
            self.count("torn batches that lack a single bit");
        }
    }

    fn stop(&mut self, host: usize, down_for: u64) {
        let starts_at = self.now().saturating_add(down_for);
        let host = &mut self.hosts[host];
        host.process = None;
        host.starts_at = starts_at;
        host.machine.release();
    }

    /// Runs until `is_done`, at most for `duration`. Returns whether it is done.
    pub(super) fn run_until(
        &mut self,
        duration: u64,
        mut is_done: impl FnMut(&World) -> bool,
    ) -> bool {
        let end = self.now() + duration;
        while !is_done(self) {
            if !self.step(end) {
                return false;
            }
        }
        true
    }

    pub(super) fn run_for(&mut self, duration: u64) {
        self.run_until(duration, |_| false);
    }

    /// Handles the next event, unless it comes after `end`.
    fn step(&mut self, end: u64) -> bool {
        let due_at = |host: &Host| match host.process {
            Some(_) => host.machine.due_at(),
            None => host.starts_at,
        };
        let (due_at, host) = self.hosts.iter().map(due_at).zip(0..).min().expect("there are hosts");
        let mut network = self.network.borrow_mut();
        let arrives_at = network.next_arrival();
        let at = due_at.min(arrives_at);
        network.now = network.now.max(at.min(end));
        if at > end {
            return false;
        }

        if arrives_at < due_at {
            network.deliver().into_iter().for_each(|host| self.hosts[host].machine.wake());
        } else {
            drop(network);
            self.turns_left = self.turns_left.checked_sub(1).expect("the processes come to rest");
            self.count("turns");
            self.run_process(host);
        }
        true
    }

    fn launch(&mut self, host: usize) -> Process {
        self.trace(format_args!("p{host} is launched"));
        self.processes += 1;
        Process {
            number: self.processes,
            launched: self.algorithm.launch(&self.hosts[host].machine, self.hosts.len()),
            handle: None,
            open: vec![],
            chores: vec![],
            applied: 0,
            is_closing: false,
        }
    }

    /// Lets the thread of a process run until it waits, and shows its results to the oracle.
    fn run_process(&mut self, host: usize) {
        let machine = self.hosts[host].machine.clone();
        let mut process = self.hosts[host].process.take().unwrap_or_else(|| self.launch(host));
        let has_ended = poll(&mut process.launched.thread).is_some();

        let mut start_error = None;
        if process.handle.is_none() {
            match poll(&mut process.launched.started) {
                Some(Ok(handle)) => {
                    self.trace(format_args!("p{host} has started"));
                    process.handle = Some(handle);
                    machine.wake();
                }
                Some(Err(error)) => start_error = Some(error),
                None => {}
            }
        }

        let chores = process.chores.len();
        process.chores.retain_mut(|chore| poll(chore).is_none());
        if process.chores.len() < chores {
            self.count("forged batches");
            machine.wake();
        }

        let is_faulty = self.hosts[host].is_faulty();
        let applied = std::mem::take(&mut *lock(&process.launched.applied));
        for applied in applied.into_iter().filter(|_| !is_faulty) {
            self.trace(format_args!("p{host} applies {applied:?}"));
            self.oracle.applied(host, process.applied, applied);
            process.applied += 1;
        }
        if !machine.is_applying() {
            process.open.retain_mut(|open| !self.take_answer(host, open));
        }

        if lock(&machine.volume).has_died {
            self.count("deaths at a file operation");
            let (crash, down_for) = self.hosts[host].death;
            self.crash(host, crash, down_for);
        } else if has_ended && is_faulty {
            self.stop(host, SECOND);
        } else if has_ended {
            self.check_end(host, &process, start_error);
            self.stop(host, 50 * MS);
        } else {
            self.hosts[host].process = Some(process);
        }
    }

    /// Returns whether the request has an answer now.
    fn take_answer(&mut self, host: usize, open: &mut Open) -> bool {
        let Some(answer) = poll(&mut open.answer) else { return false };
        self.trace(format_args!("p{host} answers request {}: {answer:?}", open.id));
        if self.algorithm.is_register() {
            self.register.end(open.id, &answer);
        }

        match answer {
            Ok(_) if self.algorithm.is_register() => {}
            Ok(index) if self.algorithm.is_log() => self.oracle.acknowledged(open.id, index),
            Ok(decision) => self.oracle.decided_as(host, open.id, decision),
            Err(error) => {
                self.oracle.failed(open.id, &error);
                self.count(if error.is_not_executed() { "refusals" } else { "unknown outcomes" });
                return true;
            }
        }

        self.count("successful requests");
        self.latencies.insert(open.id, self.now() - open.sent_at);
        self.last_answerer = host;
        true
    }

    /// A process may end only because it was closed, or has no room for its first file.
    fn check_end(&mut self, host: usize, process: &Process, start_error: Option<Error>) {
        assert!(process.open.is_empty(), "p{host} has ended without answering all requests");
        let error = start_error.or_else(|| process.handle.as_ref()?.ended().wait().err());
        let Some(error) = error else {
            assert!(process.is_closing, "p{host} has ended although it was not closed");
            return self.count("closed processes");
        };

        let content = lock(&self.hosts[host].machine.volume);
        let lacks_room = content.is_full && content.file(&format!("p{host}.log")).is_none();
        assert!(lacks_room, "p{host} has ended: {error}");
    }
}

/// Loses what is not synced. A node rightly refuses a torn batch that lacks a single bit, which
/// looks like damage. Then that bit is kept too, and the result is true.
fn lose_power(content: &mut Content, log: &str, random: &mut Random) -> bool {
    content.lose_names(random);
    let written = content.file(log).unwrap_or_default().to_vec();
    content.lose_power(random);

    let kept = content.file(log).unwrap_or_default();
    let lost_bits: u32 = kept.iter().zip(&written).map(|(a, b)| (a ^ b).count_ones()).sum();
    if lost_bits == 1 {
        content.set_file(log, Some(written));
    }
    lost_bits == 1
}
