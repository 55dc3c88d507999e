//! A faulty member of a real cluster, for tests. It lies as the faulty members of the simulator do.
//!
//! Example: with `Behaviour::new(&[Lie::Twins], seed)` and two different inputs, the member
//! equivocates.

use super::{INSTANCE, Options, config, own_seed};
use crate::disk::Truncation;
use crate::host::{Host, Identity};
use crate::{Cluster, NetError, Recovery, TransportKind, signing_keys};
use heardof_core::Pid;
use heardof_core::process::{Faults, Process};
use heardof_node::faulty::{Behaviour, FaultyMember, Lie};
use heardof_node::turn::LONGEST_SLEEP;
use heardof_node::{Config, Engine, InstanceId, LongLived, Node, statement_sort};
use std::collections::BTreeMap;
use std::rc::Rc;

/// How a faulty member runs.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct FaultyOptions {
    /// Those of the correct processes. The member records and stores nothing, and has no limit of
    /// time.
    pub options: Options,
    /// Its lies.
    pub behaviour: Behaviour,
    /// The settings of its nodes, if the algorithm runs as a long-lived one.
    pub long_lived: Option<LongLived>,
    /// Whether its peers [check](Node::check_amnesia) for lost states, and so wait for its answer.
    pub checks_amnesia: bool,
}

impl FaultyOptions {
    /// For a cluster of processes that [run](super::run) one instance.
    pub fn new(options: Options, behaviour: Behaviour) -> FaultyOptions {
        FaultyOptions { options, behaviour, long_lived: None, checks_amnesia: false }
    }
}

/// Runs process `me` as a faulty member until `stop` returns true. It proposes instance 0, and
/// joins the others. `inputs` gives the input of its twin 0 or 1 in an instance, or `None` to stay
/// out. Returns how often it has told each of its lies.
///
/// # Errors
/// Those of the environment, as for [`run`](super::run).
pub fn run_faulty<P: Process>(
    cluster: &Cluster,
    me: Pid,
    faulty: &FaultyOptions,
    inputs: &dyn Fn(InstanceId, usize) -> Option<P::Input>,
    stop: &dyn Fn() -> bool,
) -> Result<BTreeMap<Lie, u64>, NetError> {
    let FaultyOptions { options, behaviour, long_lived, checks_amnesia } = faulty;
    let identity = Identity::of::<P>(cluster, me, options.fingerprint)?;
    let mut without_disk = cluster.clone();
    without_disk.recovery = Some(Recovery::None);
    let seed = own_seed(options, me);
    let (mut host, _) = Host::open(&without_disk, &identity, None, seed, Truncation::Unnoticed)?;
    let start = |config: Config| {
        let mut node = match long_lived {
            Some(settings) => Node::<P>::long_lived(config, *settings),
            None => Node::<P>::new(config),
        }
        .map_err(NetError::Start)?;
        crate::keys::equip(&mut node, cluster, me)?;
        if cluster.transport != TransportKind::Udp {
            node.allow_large_messages();
        }
        node.expect_liars(identity.liars);
        if *checks_amnesia {
            node.check_amnesia();
        }
        Ok::<_, NetError>(node)
    };
    let config = config(cluster, me, options, &host);
    let parameters = cluster.parameters()?;
    let mut member = FaultyMember::new(&config, behaviour, &parameters, Rc::new(inputs), &start)?;
    if statement_sort::<P>().is_some()
        && matches!(P::faults(&parameters), Faults::Byzantine { at_most: 1.. })
    {
        member.set_keys(signing_keys(cluster, me)?);
    }
    member.propose(0, INSTANCE);
    member.handle_start(0);
    while !stop() {
        host.settle(&mut member, &mut |_, _| ())?;
        host.wait(host.idle(&member).min(LONGEST_SLEEP), &mut member, &mut |_, _, _| ())?;
    }
    Ok(behaviour.lies.iter().map(|lie| (*lie, member.times(*lie))).collect())
}
