//! Judges only the outputs reported to applications: a black-box test, without recordings or the
//! model.

use crate::oracle::Oracle;
use crate::task::{Task, is_true};
use heardof_core::ir::Speaks;
use heardof_core::process::Process;
use heardof_core::spec::Specified;
use heardof_core::{Context, Phase, Pid, Set, System};
use heardof_node::InstanceId;

/// The properties that the reported outputs violate, by instance. These properties depend only on
/// inputs and on outputs that never change once set, so the time of each report does not matter.
pub(crate) fn broken<P: Specified>(
    task: &Task<P>,
    oracle: &Oracle<P>,
    byzantine: &Set<Pid>,
) -> Vec<(InstanceId, &'static str)> {
    let (told, parameters, mut broken) = (task.told.borrow(), &task.parameters, vec![]);
    let instances: Set<InstanceId> = told.iter().map(|(instance, ..)| *instance).collect();
    for instance in instances.iter().copied() {
        let inputs = &task.inputs[instance as usize];
        let (n, first) = (inputs.len(), first::<P>(inputs, parameters));
        let at = |states: &[P]| {
            System::at(states.to_vec(), first.clone(), 0, parameters.clone(), Pid::all(n).collect())
                .without(byzantine.clone())
        };
        let (mut states, mut knows) = (first.clone(), vec![false; n]);
        let mut fails = |old: Option<&System<P>>, now: &System<P>| {
            let asked = oracle
                .told
                .iter()
                .filter(|property| (property.run.speaks() == Speaks::Step) == old.is_some());
            let fails = asked
                .filter(|property| !is_true(|| property.run.of_state(old, now).unwrap_or(true)));
            broken.extend(fails.map(|property| (instance, property.name)));
        };
        for (_, p, outputs) in told.iter().filter(|told| told.0 == instance) {
            let before = std::mem::replace(&mut knows[p.index()], true).then(|| at(&states));
            states[p.index()] = outputs.clone();
            before.iter().for_each(|before| fails(Some(before), &at(&states)));
        }
        fails(None, &at(&states));
    }
    broken
}

/// The states in which processes begin with these inputs.
pub(crate) fn first<P: Process>(inputs: &[P::Input], parameters: &P::Parameters) -> Vec<P> {
    let (n, phase) = (inputs.len(), Phase::new(0));
    let coordinator = P::coordinator(phase, n, parameters);
    let ctx = |p| {
        Context::new(p, n, 0, phase, coordinator, parameters.clone())
            .with_faults(P::faults(parameters))
    };
    Pid::all(n).zip(inputs).map(|(p, input)| P::init(input.clone(), &ctx(p))).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use heardof_algorithms::OneThirdRule;

    #[test]
    fn what_is_told_is_judged_by_itself() {
        // Two instances. Each entry is an instance, a process and its decision.
        let judged = |told: &[(u64, usize, u64)]| {
            let told = told.iter().map(|(instance, p, v)| {
                (*instance, Pid::new(*p), OneThirdRule { x: 9, decision: Some(*v) })
            });
            let task = Task {
                inputs: vec![vec![1, 2, 2]; 2],
                parameters: (),
                told: told.collect::<Vec<_>>().into(),
            };
            broken(&task, &Oracle::<OneThirdRule<u64>>::default(), &Set::new())
        };
        assert_eq!(
            judged(&[(0, 0, 2), (0, 2, 2), (1, 1, 1), (0, 0, 2)]),
            [],
            "instances may differ, and who comes back is told again"
        );
        assert_eq!(judged(&[(0, 0, 2), (1, 0, 2), (1, 2, 1)]), [(1, "agreement")]);
        assert_eq!(judged(&[(0, 1, 3)]), [(0, "validity")]);
        assert_eq!(judged(&[(0, 1, 1), (0, 1, 2)]), [(0, "irrevocability")]);
    }
}
