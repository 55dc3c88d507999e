//! The algorithms of the simulation, and the application that uses the handle of each. For example,
//! the application of a log submits numbered commands, and notes the ones that it applies.

use super::echo_log::EchoLog;
use super::forgery::{CLUSTER, Command, Forgery};
use super::machine::Machine;
use super::served_register::ServedRegister;
use crate::builder::{Checked, Prepared};
use crate::service::Work;
use crate::{
    Batch, Builder, Cluster, Described, Error, Instances, Mode, Payload, Pending, Runtime,
    TransportKind, Validity,
};
use heardof::prelude::Linearizable;
use heardof_algorithms::abd::Operation;
use heardof_algorithms::{Abd, Hotstuff, LastVoting, Raft, StableLog, Tendermint};
use heardof_core::{Pid, Process, Set};
use heardof_log::internal::lock;
use heardof_net::Setup;
use heardof_node::faulty::{Behaviour, FaultyMember, Forger};
use heardof_node::{Config, Health, Node};
use heardof_sim::platform::keys_of;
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

/// The id of a block that correct members reject.
const INVALID: u64 = JOINED - 2;

/// With this much padding, messages name a block by its digest.
const LONG: u64 = 1100;

/// Beside a faulty member, processes join only the instances below this one, and the last.
pub(super) const HEIGHTS: u64 = 64;

/// What Byzantine instances decide: the id of a request, and padding.
type Block = Payload<Command>;
type ByzantineLog = EchoLog<Batch<Command>>;

pub(super) type Task<T> = Pin<Box<dyn Future<Output = T>>>;

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum Algorithm {
    StableLog,
    Raft,
    /// A register that takes calls.
    Abd,
    /// The same on so many servers, which are the first hosts and form the barrier.
    ServedRegister(usize),
    /// In the mode of instances.
    LastVoting,
    /// These tolerate a faulty member: a log, and two in the mode of instances.
    EchoLog,
    Tendermint,
    Hotstuff,
}

/// A command for a log, a proposal of its id, or a [call](Request::operation).
#[derive(Clone, Copy, Debug)]
pub(super) struct Request {
    pub(super) id: u64,
    /// The length of the padding of a command.
    pub(super) bytes: u64,
    /// The instance of a proposal.
    pub(super) instance: u64,
}

impl Request {
    /// Half of the requests are reads, and no two writes have the same value.
    pub(super) fn operation(self) -> Operation {
        if self.bytes.is_multiple_of(2) { Operation::Read } else { Operation::Write(self.id + 1) }
    }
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
    /// Completes with the index of the command, the decision of the instance, or the answer of the call.
    fn request(&self, request: Request, timeout: Duration) -> Task<Result<u64, Error>>;
    /// Completes with the leader that the process follows, if the algorithm has a stable one.
    fn leader(&self) -> Task<Option<Pid>> {
        Box::pin(async { None })
    }
    /// Completes when the forgery is requested, if the algorithm is a log that tolerates it.
    fn forge(&self, _forgery: Forgery) -> Option<Task<()>> {
        None
    }
    /// Completes with the signers of a certificate, if the algorithm runs as instances.
    fn certify(&self, _instance: u64) -> Option<Task<Result<Vec<Pid>, Error>>> {
        None
    }
    /// Completes when the instances below this one are released, if the algorithm has any.
    fn release(&self, _below: u64) -> Option<Task<Result<(), Error>>> {
        None
    }
    fn health(&self) -> Health;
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
        matches!(self, Algorithm::StableLog | Algorithm::Raft | Algorithm::EchoLog)
    }

    pub(super) fn is_register(self) -> bool {
        matches!(self, Algorithm::Abd | Algorithm::ServedRegister(_))
    }

    /// Forges the messages of the algorithm, unless they need signatures.
    pub(super) fn forger(self, n: usize, seed: u64) -> Option<Forger> {
        (self == Algorithm::EchoLog).then(|| Forger::new::<ByzantineLog>(n, seed))
    }

    /// Launches the process of a machine in a cluster of `n`.
    pub(super) fn launch(self, machine: &Rc<Machine>, n: usize) -> Launched {
        // No socket is opened.
        let address = |host| SocketAddr::from((Ipv4Addr::LOCALHOST, 1000 + host as u16));
        let cluster = Cluster::local(CLUSTER, TransportKind::Tcp, (0..n).map(address).collect());
        match self {
            Algorithm::StableLog => launch_log::<StableLog<Batch<Command>>>(
                machine,
                cluster,
                |state| state.leader,
                |_| &[],
            ),
            Algorithm::Raft => {
                launch_log::<Raft<Batch<Command>>>(machine, cluster, |_| None, |_| &[])
            }
            Algorithm::Abd => launch_register::<Abd>(machine, cluster),
            Algorithm::ServedRegister(servers) => {
                let role = |host| if host < servers { "Server" } else { "Client" };
                let roles = format!("[{}]", Vec::from_iter((0..n).map(role)).join(", "));
                let cluster = cluster.with_parameter("roles", &roles).with_barrier(["Server"]);
                launch_register::<ServedRegister>(machine, cluster)
            }
            Algorithm::LastVoting => {
                let cluster =
                    cluster.with_parameter("first", "p0").with_parameter("shortcut", "false");
                let decision = |state: LastVoting<u64>| state.decision;
                let builder = builder(machine, cluster);
                launch_instances(machine, builder, |_| Some(JOINED), |it| it.id, decision)
            }
            Algorithm::EchoLog => launch_log::<ByzantineLog>(
                machine,
                with_liar(cluster),
                |_| None,
                |state| &state.log[..],
            ),
            Algorithm::Tendermint => {
                launch_chain(machine, cluster, |state: Tendermint<Block>| id_of(state.decision))
            }
            Algorithm::Hotstuff => {
                launch_chain(machine, cluster, |state: Hotstuff<Block>| id_of(state.decision))
            }
        }
    }
}

fn with_liar(cluster: Cluster) -> Cluster {
    let mut cluster = cluster.with_parameter("f", "1");
    cluster.assume.push("authentic_links".into());
    cluster
}

fn block(id: u64, bytes: u64) -> Block {
    Payload::new(&(id, "x".repeat(bytes as usize))).expect("a block is short")
}

fn is_valid((id, padding): &Command) -> bool {
    *id != INVALID && padding.bytes().all(|byte| byte == b'x')
}

/// The check of a correct member. Now and then it cannot tell yet.
fn validator() -> impl FnMut(u64, &Command) -> Validity {
    let mut calls = 0;
    move |_, block| {
        calls += 1;
        if calls % 11 == 0 { Validity::Unknown } else { is_valid(block).into() }
    }
}

fn id_of(decision: Option<Block>) -> Option<u64> {
    let block = decision?.get().ok().filter(is_valid);
    Some(block.expect("a correct member reports only valid blocks").0)
}

fn builder<P: Described>(machine: &Machine, cluster: Cluster) -> Builder<P> {
    Runtime::builder(cluster, machine.host).storage("data").new_cluster().on_event(|_| ())
}

/// The result of `check` for `P`, with the keys of a machine. It is kept, because it takes longer
/// than a whole run.
fn checked<P: 'static>(
    machine: &Machine,
    check: impl FnOnce() -> Result<Checked, Error>,
) -> Checked {
    thread_local!(static KEPT: RefCell<BTreeMap<TypeId, Checked>> = RefCell::default());
    let check = || check().expect("the cluster accepts the algorithm");
    let mut checked =
        KEPT.with_borrow_mut(|kept| kept.entry(TypeId::of::<P>()).or_insert_with(check).clone());
    checked.extensions.keys = Some(keys_of(Set::of([Pid::new(machine.host)])));
    checked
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
    stream: fn(&P) -> &[Batch<Command>],
) -> Launched {
    let mut random = || machine.network.borrow_mut().random.number();
    let builder = builder::<P>(machine, cluster).earlier_commands::<Command>();
    let checked = checked::<P>(machine, || builder.check_long_lived());
    let prepared = builder.prepare(checked, (), &mut random);

    let applied = Arc::new(Mutex::new(vec![]));
    let calls = applied.clone();
    let count = machine.applied.clone();
    let delays = machine.delays.clone();
    let apply = move |index, (id, padding): Command| {
        lock(&calls).push(Applied { index, id, bytes: padding.len() as u64 });
        count.fetch_add(1, Ordering::Relaxed);
        delays.note_executed(id);
    };
    launch(machine, prepared, applied, move |runtime: Runtime<P>| {
        // The oracle notices if the calls end early.
        drop(runtime.apply(0, apply));
        Box::new(Log { runtime, leader, stream })
    })
}

fn launch_register<P>(machine: &Rc<Machine>, cluster: Cluster) -> Launched
where
    P: Described<Input = (), Request = Operation> + Linearizable<Answer = u64>,
{
    let mut random = || machine.network.borrow_mut().random.number();
    let builder = builder::<P>(machine, cluster);
    let checked = checked::<P>(machine, || builder.check_long_lived());
    let prepared = builder.prepare(checked, (), &mut random);
    launch(machine, prepared, Arc::default(), |runtime: Runtime<P>| Box::new(runtime))
}

fn launch_instances<P: Described>(
    machine: &Rc<Machine>,
    builder: Builder<P>,
    join: fn(u64) -> Option<P::Input>,
    input: fn(Request) -> P::Input,
    decision: fn(P) -> Option<u64>,
) -> Launched {
    let seed = machine.network.borrow_mut().random.number();
    let checked = checked::<P>(machine, || builder.check_instances());
    let prepared = builder.prepare_instances(checked, Box::new(join), seed);
    launch(machine, prepared, Arc::default(), move |runtime| {
        Box::new(Decider { runtime, input, decision })
    })
}

/// Instances that decide blocks beside a faulty member.
fn launch_chain<P: Described<Input = Block>>(
    machine: &Rc<Machine>,
    cluster: Cluster,
    decision: fn(P) -> Option<u64>,
) -> Launched {
    let cluster = with_liar(cluster);
    let behaviour = machine.liar.borrow().as_ref().and_then(|liar| liar.twins.clone());
    if let Some(behaviour) = behaviour {
        return launch_twins::<P>(machine, cluster, &behaviour);
    }

    let builder = builder::<P>(machine, cluster);
    let input = |request: Request| block(request.id, request.bytes);
    if machine.liar.borrow().is_some() {
        let join = |height| joining([JOINED - 1, INVALID][(height / 4 % 2) as usize], height);
        return launch_instances(machine, builder, join, input, decision);
    }

    let join = |height| joining(JOINED, height);
    launch_instances(machine, builder.validate(validator()), join, input, decision)
}

/// The block with which a member joins a height. Two of three are long.
fn joining(id: u64, height: u64) -> Option<Block> {
    let bytes = if height % 3 == 2 { 0 } else { LONG + height % HEIGHTS };
    (height < HEIGHTS || height == u64::MAX).then(|| block(id, bytes))
}

/// The faulty member of `heardof cluster`, which signs what it forges.
fn launch_twins<P: Described<Input = Block>>(
    machine: &Rc<Machine>,
    cluster: Cluster,
    behaviour: &Behaviour,
) -> Launched {
    const FITS: &str = "the settings fit the algorithm";
    let builder = builder::<P>(machine, cluster);
    let checked = checked::<P>(machine, || builder.check_instances());
    let keys = checked.extensions.keys.clone().expect("a simulated process has keys");
    let mut process =
        builder.prepare_instances(checked, Box::new(|_| None), 0).expect(FITS).process;
    let (cluster, me) = (&process.cluster, process.me);
    let setup = Setup::new::<P>(cluster, me, &process.options, &mut process.worker).expect(FITS);

    let start = |config| {
        Node::<P>::new(config).map(|mut node| {
            node.set_keys(keys.clone());
            node.expect_liars(1);
            node.check_amnesia();
            node
        })
    };
    let config = Config::new(CLUSTER, setup.owner().fingerprint, me, cluster.n());
    let inputs = Rc::new(|height, twin: usize| {
        let second = if height % 2 == 0 { INVALID } else { JOINED - 3 };
        joining([JOINED - 1, second][twin], height).filter(|_| height < HEIGHTS)
    });
    let parameters = cluster.parameters().expect(FITS);
    let mut member =
        FaultyMember::new(&config, behaviour, &parameters, inputs, &start).expect(FITS);
    member.set_keys(keys);

    let machine = machine.clone();
    Launched {
        thread: Box::pin(async move { machine.run_engine(member).await }),
        started: Box::pin(std::future::pending()),
        applied: Arc::default(),
    }
}

struct Log<P: Process> {
    runtime: Runtime<P>,
    leader: fn(&P) -> Option<Pid>,
    /// What a faulty member takes as templates.
    stream: fn(&P) -> &[Batch<Command>],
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

    fn forge(&self, forgery: Forgery) -> Option<Task<()>> {
        let (runtime, stream) = (self.runtime.clone(), self.stream);
        let forged = runtime.read(move |state| forgery.batch(stream(state)));
        Some(Box::pin(async move {
            let Ok(batch) = forged.await else { return };
            // The algorithm may drop a request, and nothing repeats this one.
            (0..3).for_each(|_| drop(runtime.request(batch.clone())));
        }))
    }

    fn health(&self) -> Health {
        self.runtime.health()
    }

    fn close(&self) {
        drop(self.runtime.close());
    }

    fn ended(&self) -> Pending<()> {
        self.runtime.ended()
    }
}

impl<P: Linearizable<Request = Operation, Answer = u64>> Handle for Runtime<P> {
    fn request(&self, request: Request, timeout: Duration) -> Task<Result<u64, Error>> {
        Box::pin(self.with_timeout(timeout).call(request.operation()))
    }

    fn health(&self) -> Health {
        Runtime::health(self)
    }

    fn close(&self) {
        drop(Runtime::close(self));
    }

    fn ended(&self) -> Pending<()> {
        Runtime::ended(self)
    }
}

struct Decider<P: Process> {
    runtime: Runtime<P, Instances>,
    input: fn(Request) -> P::Input,
    decision: fn(P) -> Option<u64>,
}

impl<P: Process> Handle for Decider<P> {
    fn certify(&self, instance: u64) -> Option<Task<Result<Vec<Pid>, Error>>> {
        let certificate = self.runtime.certificate(instance);
        Some(Box::pin(async { Ok(certificate.await?.signers()) }))
    }

    fn release(&self, below: u64) -> Option<Task<Result<(), Error>>> {
        Some(Box::pin(self.runtime.release(below)))
    }

    fn request(&self, request: Request, timeout: Duration) -> Task<Result<u64, Error>> {
        let proposed =
            self.runtime.with_timeout(timeout).propose(request.instance, (self.input)(request));
        let decision = self.decision;
        Box::pin(
            async move { Ok(decision(proposed.await?).expect("an instance ends with a decision")) },
        )
    }

    fn health(&self) -> Health {
        self.runtime.health()
    }

    fn close(&self) {
        drop(self.runtime.close());
    }

    fn ended(&self) -> Pending<()> {
        self.runtime.ended()
    }
}
