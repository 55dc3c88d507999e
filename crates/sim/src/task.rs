//! What a run is to do, and how its claims are evaluated.

use heardof_core::Pid;
use heardof_core::process::Process;
use heardof_node::InstanceId;
use std::cell::RefCell;

/// What the processes propose, and the parameters of the instances.
#[derive(Clone, Debug)]
pub struct Task<P: Process> {
    /// For each instance the input of each process.
    pub inputs: Vec<Vec<P::Input>>,
    /// The parameters of all instances.
    pub parameters: P::Parameters,
    /// The decisions reported to applications during the run: instance, process and outputs.
    pub told: RefCell<Vec<(InstanceId, Pid, P)>>,
}

/// A claim without a result does not hold. Outside of the safety predicates that can happen to one
/// that is proved to be defined.
pub(crate) fn is_true(claim: impl FnOnce() -> bool) -> bool {
    std::panic::catch_unwind(std::panic::AssertUnwindSafe(claim)).unwrap_or(false)
}
