//! Whether the survivors of a run can be asked to decide.

use crate::task::is_true;
use heardof_core::heard_of::HeardOfData;
use heardof_core::ir::lifetime::{self, Lifetime};
use heardof_core::ir::{Algorithm, Speaks, SpecKind};
use heardof_core::process::Rounds;
use heardof_core::spec::{Spec, Specified};
use heardof_core::{HeardOf, Pid, Set, Sort, Value};

/// Whether an algorithm has no output to decide.
pub fn endless<P: Specified>() -> bool {
    let Sort::Struct(_, sorts) = P::sort() else { return true };
    let decides = |name: &str| sorts.iter().any(|(field, sort)| *field == name && matches!(sort, Sort::Option(_)));
    !P::fields().iter().any(|field| field.output && decides(field.name))
}

/// Whether the algorithm has a termination property.
pub fn terminates<P: Specified>() -> bool {
    !Spec::<P>::of(&|kind| *kind == SpecKind::Termination).is_empty()
}

/// Whether it decides once, and its termination property requires every process to set its outputs.
/// Without a text, any termination property does.
pub fn promises_outputs<P: Specified>(text: Option<&Algorithm>) -> bool {
    text.map_or_else(terminates::<P>, |text| lifetime::promises_outputs(text) && !Lifetime::of(text).is_long_lived())
}

/// Checks whether the survivors have to decide. They do if some phase in which every process hears exactly the survivors satisfies the
/// safety and liveness predicates, whatever the coins, and every such phase the `eventually_always` ones. Then the proved bound applies.
///
/// # Errors
/// Why they need not.
pub fn obliged<P: Specified>(alive: &[bool], parameters: &P::Parameters, promises_outputs: bool) -> Result<(), String> {
    if endless::<P>() {
        return Err("the algorithm has no output to decide".into());
    }
    if !terminates::<P>() {
        return Err("the algorithm has no termination property".into());
    }
    if !promises_outputs {
        return Err("the termination property does not require every process to set its outputs".into());
    }
    let n = alive.len();
    let survivors: Set<Pid> = Pid::all(n).filter(|p| alive[p.index()]).collect();
    if survivors.is_empty() {
        return Err("no process survives".into());
    }
    let names = P::Rounds::names();
    let specs = P::specs();
    // Coordinators rotate: a phase of each.
    let unsatisfied = |predicate: String| format!("{} of {n} processes survive, which does not satisfy `{predicate}`", survivors.len());
    let lasting = Spec::<P>::of(&SpecKind::is_eventually_always);
    if !lasting.is_empty() {
        (0..n).try_for_each(|phase| good(&lasting, phase, &names, &survivors, n, parameters)).map_err(unsatisfied)?;
    }
    let mut reason = String::new();
    for phase in 0..n {
        match good(&specs, phase, &names, &survivors, n, parameters) {
            Ok(()) => return Ok(()),
            Err(why) => reason = why,
        }
    }
    Err(unsatisfied(reason))
}

/// Checks that a phase in which every process hears the survivors is good. The error names the violated predicate.
fn good<P: Specified>(
    specs: &[Spec<P>],
    phase: usize,
    names: &[&str],
    survivors: &Set<Pid>,
    n: usize,
    parameters: &P::Parameters,
) -> Result<(), String> {
    for (k, name) in names.iter().enumerate() {
        for coin in [false, true] {
            let heard = vec![survivors.clone(); n];
            let data = HeardOfData {
                safe: heard.clone(),
                heard,
                coins: vec![coin; n],
                active: Pid::all(n).collect(),
                byzantine: Set::new(),
                round: phase * P::Rounds::len() + k,
                kernel_before: survivors.clone(),
                parameters: parameters.to_datum(),
            };
            let ho = HeardOf::<P>::from_data(data).expect("parameters written by `to_datum` are read by `from_datum`");
            for spec in specs {
                let speaks = match &spec.kind {
                    SpecKind::Safety => true,
                    SpecKind::Liveness { rounds, .. } => rounds.is_empty() || rounds.iter().any(|round| round == name),
                    _ => false,
                };
                // The states are unknown here, so a predicate that needs them counts as false.
                let holds = is_true(|| spec.run.of_round(None, Some(&ho), &ho).unwrap_or(spec.run.speaks() != Speaks::StateHeard));
                if speaks && !holds {
                    return Err(spec.name.to_string());
                }
            }
        }
    }
    Ok(())
}
