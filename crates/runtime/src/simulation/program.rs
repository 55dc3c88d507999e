//! The algorithms of the simulation, and the application that uses the handle of each. For example,
//! the application of a log submits numbered commands, and notes the ones that it applies.

use super::machine::Machine;
use crate::builder::{Checked, Prepared};
use crate::service::Work;
use crate::{
    Batch, Builder, Cluster, Described, Error, Instances, Mode, Pending, Runtime, TransportKind,
};
use heardof_algorithms::{LastVoting, Raft, StableLog};
use heardof_core::{Pid, Process};
use heardof_log::shared::lock;
use std::any::TypeId;
use std::cell::RefCell;
use std::collections::BTreeMap;
use std::net::{Ipv4Addr, SocketAddr};
use std::pin::Pin;
use std::rc::Rc;
use std::sync::atomic::Ordering;
use std::sync::{Arc, Mutex};
use std::time::Duration;

/// The input of a process that joins an instance. No request has this id.
pub(super) const JOINED: u64 = u64::MAX;

/// The id of a request, and padding.
type Command = (u64, String);

pub(super) type Task<T> = Pin<Box<dyn Future<Output = T>>>;

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum Algorithm {
    StableLog,
    Raft,
    /// In the mode of instances.
    LastVoting,
}

/// A command for a log, or a proposal of its id.
#[derive(Clone, Copy, Debug)]
pub(super) struct Request {
    pub(super) id: u64,
    /// The length of the padding of a command.
    pub(super) bytes: u64,
    /// The instance of a proposal.
    pub(super) instance: u64,
}

/// A call of `apply`.
#[derive(Clone, Copy, Debug)]
pub(super) struct Applied {
    pub(super) index: u64,
    pub(super) id: u64,
    pub(super) bytes: u64,
}

/// The handle of a process, whatever its algorithm.
pub(super) trait Handle {
    /// Completes with the index of the command, or with the decision of the instance.
    fn request(&self, request: Request, timeout: Duration) -> Task<Result<u64, Error>>;
    /// Completes with the leader that the process follows, if the algorithm has a stable one.
    fn leader(&self) -> Task<Option<Pid>> {
        Box::pin(async { None })
    }
    fn close(&self);
    fn ended(&self) -> Pending<()>;
}

/// A process that was launched.
pub(super) struct Launched {
    /// Its thread.
    pub(super) thread: Task<()>,
    pub(super) started: Task<Result<Box<dyn Handle>, Error>>,
    /// The calls of `apply` that the oracle has not seen.
    pub(super) applied: Arc<Mutex<Vec<Applied>>>,
}

impl Algorithm {
    pub(super) fn is_log(self) -> bool {
        self != Algorithm::LastVoting
    }

    /// Launches the process of a machine in a cluster of `n`.
    pub(super) fn launch(self, machine: &Rc<Machine>, n: usize) -> Launched {
        // No socket is opened.
        let address = |host| SocketAddr::from((Ipv4Addr::LOCALHOST, 1000 + host as u16));
        let cluster =
            Cluster::local("simulated", TransportKind::Tcp, (0..n).map(address).collect());
        match self {
            Algorithm::StableLog => {
                launch_log::<StableLog<Batch<Command>>>(machine, cluster, |state| state.leader)
            }
            Algorithm::Raft => launch_log::<Raft<Batch<Command>>>(machine, cluster, |_| None),
            Algorithm::LastVoting => launch_instances(machine, cluster),
        }
    }
}

fn builder<P: Described>(machine: &Machine, cluster: Cluster) -> Builder<P> {
    Runtime::builder(cluster, machine.host).storage("data").on_event(|_| ())
}

/// The result of `check` for `P`. It is kept, because it takes longer than a whole run.
fn checked<P: 'static>(check: impl FnOnce() -> Result<Checked, Error>) -> Checked {
    thread_local!(static KEPT: RefCell<BTreeMap<TypeId, Checked>> = RefCell::default());
    let check = || check().expect("the cluster accepts the algorithm");
    KEPT.with_borrow_mut(|kept| kept.entry(TypeId::of::<P>()).or_insert_with(check).clone())
}

fn launch<P: Process, W: Work<P> + 'static, M: Mode + 'static>(
    machine: &Rc<Machine>,
    prepared: Result<Prepared<P, W, M>, Error>,
    applied: Arc<Mutex<Vec<Applied>>>,
    adopt: impl FnOnce(Runtime<P, M>) -> Box<dyn Handle> + 'static,
) -> Launched {
    let Prepared { process, started } = prepared.expect("the settings fit the algorithm");
    let machine = machine.clone();
    Launched {
        thread: Box::pin(async move { machine.run::<P, W>(process).await }),
        started: Box::pin(async { started.await.map(adopt) }),
        applied,
    }
}

fn launch_log<P: Described<Input = (), Request = Batch<Command>>>(
    machine: &Rc<Machine>,
    cluster: Cluster,
    leader: fn(&P) -> Option<Pid>,
) -> Launched {
    let mut random = || machine.network.borrow_mut().random.number();
    let builder = builder::<P>(machine, cluster);
    let checked = checked::<P>(|| builder.check_long_lived());
    let prepared = builder.prepare(checked, (), &mut random);

    let applied = Arc::new(Mutex::new(vec![]));
    let calls = applied.clone();
    let count = machine.applied.clone();
    let apply = move |index, (id, padding): Command| {
        lock(&calls).push(Applied { index, id, bytes: padding.len() as u64 });
        count.fetch_add(1, Ordering::Relaxed);
    };
    launch(machine, prepared, applied, move |runtime: Runtime<P>| {
        // The oracle notices if the calls end early.
        drop(runtime.apply(0, apply));
        Box::new(Log { runtime, leader })
    })
}

fn launch_instances(machine: &Rc<Machine>, cluster: Cluster) -> Launched {
    let cluster = cluster.with_parameter("first", "p0").with_parameter("shortcut", "false");
    let seed = machine.network.borrow_mut().random.number();
    let builder = builder::<LastVoting<u64>>(machine, cluster);
    let checked = checked::<LastVoting<u64>>(|| builder.check_instances());
    let prepared = builder.prepare_instances(checked, Box::new(|_| Some(JOINED)), seed);
    launch(machine, prepared, Arc::default(), |runtime| Box::new(runtime))
}

struct Log<P: Process> {
    runtime: Runtime<P>,
    leader: fn(&P) -> Option<Pid>,
}

impl<P: Process<Request = Batch<Command>>> Handle for Log<P> {
    fn request(&self, request: Request, timeout: Duration) -> Task<Result<u64, Error>> {
        let command = (request.id, "x".repeat(request.bytes as usize));
        Box::pin(self.runtime.with_timeout(timeout).submit(command))
    }

    fn leader(&self) -> Task<Option<Pid>> {
        let read = self.runtime.read(self.leader);
        Box::pin(async { read.await.expect("a running process can be read") })
    }

    fn close(&self) {
        drop(self.runtime.close());
    }

    fn ended(&self) -> Pending<()> {
        self.runtime.ended()
    }
}

impl Handle for Runtime<LastVoting<u64>, Instances> {
    fn request(&self, request: Request, timeout: Duration) -> Task<Result<u64, Error>> {
        let proposed = self.with_timeout(timeout).propose(request.instance, request.id);
        Box::pin(async { Ok(proposed.await?.decision.expect("an instance ends with a decision")) })
    }

    fn close(&self) {
        drop(Runtime::close(self));
    }

    fn ended(&self) -> Pending<()> {
        Runtime::ended(self)
    }
}
