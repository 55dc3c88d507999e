//! The application of a node: it chooses the instances to join, and receives their decisions.

use crate::InstanceId;
use crate::keeper::Keeper;
use heardof_core::Pid;
use heardof_core::process::Process;

/// The application's answer when a message arrives for an instance that the node does not know.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Join<P: Process> {
    /// Take part in it.
    Yes {
        /// Its parameters: the same at every process.
        parameters: P::Parameters,
        /// What this process proposes.
        input: P::Input,
    },
    /// Not now. The messages are dropped, unless the node
    /// [keeps](crate::Node::keep_unjoined_messages) them. Their senders continue without this process.
    No,
    /// The instance has finished here, and the node has forgotten it. The application must track
    /// finished instances, or a late message would start one again.
    Finished,
}

/// The application. Its panics are not caught.
pub trait App<P: Process> {
    /// A message has arrived for an unknown instance. Called for each such message until the answer
    /// is [`Join::Yes`].
    fn join(&mut self, instance: InstanceId) -> Join<P>;
    /// An instance has decided. Only the output fields of `outputs` count. It is the local state,
    /// or that of the process `told_by`, which finished earlier and forwarded it. Called once per
    /// instance; the node then remembers the instance for a while to answer stragglers.
    fn decided(&mut self, instance: InstanceId, outputs: &P, told_by: Option<Pid>);
    /// An instance has halted without its outputs, so [`decided`](App::decided) is never called for
    /// it. It has [finished](Join::Finished) all the same, and must not be joined or proposed
    /// again.
    fn halted(&mut self, _instance: InstanceId) {}
    /// With [`Config::votes`](crate::Config::votes): make this state durable, then call
    /// [`Node::handle_durable`](crate::Node::handle_durable). Only then does the instance enter
    /// `round`.
    fn keep(&mut self, _instance: InstanceId, _round: u64, _state: &P) {}
    /// The part of the application that keeps the finished instances.
    fn keeper(&mut self) -> Option<&mut dyn Keeper> {
        None
    }
}

impl<P: Process, A: App<P> + ?Sized> App<P> for &mut A {
    fn join(&mut self, instance: InstanceId) -> Join<P> {
        (**self).join(instance)
    }
    fn decided(&mut self, instance: InstanceId, outputs: &P, told_by: Option<Pid>) {
        (**self).decided(instance, outputs, told_by);
    }
    fn halted(&mut self, instance: InstanceId) {
        (**self).halted(instance);
    }
    fn keep(&mut self, instance: InstanceId, round: u64, state: &P) {
        (**self).keep(instance, round, state);
    }
    fn keeper(&mut self) -> Option<&mut dyn Keeper> {
        (**self).keeper()
    }
}

/// An application that joins no instance and ignores decisions, for nodes whose instances are all
/// proposed explicitly.
#[derive(Clone, Copy, Debug, Default)]
pub struct NoApp;

impl<P: Process> App<P> for NoApp {
    fn join(&mut self, _: InstanceId) -> Join<P> {
        Join::No
    }
    fn decided(&mut self, _: InstanceId, _: &P, _: Option<Pid>) {}
}
