//! A faulty member as a process of a run. It never crashes, and has nothing to decide.
//!
//! Example: its first twin has the member's own input, and the second one the first input of
//! another process that differs.

use crate::keys;
use crate::machine::{Member, node};
use crate::rotation::Rotation;
use heardof_core::process::Process;
use heardof_node::faulty::{Behaviour, FaultyMember, Inputs, Lie};
use heardof_node::storage::Entry;
use heardof_node::{Config, InstanceId, LongLived, RecoverError};
use std::convert::Infallible;
use std::ops::Range;
use std::rc::Rc;

/// The faulty process of `config`. `inputs` has those of all processes, for each instance.
pub(crate) fn member<'a, P: Process>(
    config: &Config,
    behaviour: &Behaviour,
    parameters: &P::Parameters,
    inputs: &'a [Vec<P::Input>],
    long_lived: Option<LongLived>,
    rotation: Rotation,
) -> FaultyMember<'a> {
    let me = config.me.index();
    let inputs: Inputs<'a, P> = Rc::new(move |instance, twin| {
        let all = inputs.get(instance as usize)?;
        Some(all.iter().find(|input| twin > 0 && **input != all[me]).unwrap_or(&all[me]).clone())
    });
    let config = Config { max_finished: 1 << 20, ..config.clone() };
    let Ok(mut member) = FaultyMember::new(&config, behaviour, parameters, inputs, &|config| {
        Ok::<_, Infallible>(node::<P>(config, long_lived, rotation))
    });
    member.set_keys(keys::of(behaviour.accomplices.clone()));
    member
}

impl Member for FaultyMember<'_> {
    fn request(&mut self, _: u64) {}
    fn propose(&mut self, now: u64, instances: Range<InstanceId>) {
        instances.for_each(|instance| FaultyMember::propose(self, now, instance));
    }
    fn decided(&self) -> &[bool] {
        &[]
    }
    fn open(&self) -> usize {
        0
    }
    fn recover(&mut self, _: InstanceId, _: &Entry) -> Result<(), RecoverError> {
        unreachable!("a faulty member never restarts")
    }
    fn forget(&mut self, _: Config) {
        unreachable!("a faulty member never restarts")
    }
    fn times(&self, lie: Lie) -> u64 {
        FaultyMember::times(self, lie)
    }
}
