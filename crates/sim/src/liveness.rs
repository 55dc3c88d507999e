//! Whether the survivors of a run can be asked to decide.

use crate::task::is_true;
use heardof_core::heard_of::HeardOfData;
use heardof_core::ir::{Speaks, SpecKind};
use heardof_core::process::{Faults, Rounds};
use heardof_core::spec::{Spec, Specified};
use heardof_core::typed::Typed;
use heardof_core::{Datum, HeardOf, Pid, Set, Sort, Value};

/// Whether an algorithm has no output to decide.
pub(crate) fn endless<P: Specified>() -> bool {
    let Sort::Struct(_, sorts) = P::sort() else { return true };
    let decides = |name: &str| {
        sorts.iter().any(|(field, sort)| *field == name && matches!(sort, Sort::Option(_)))
    };
    !P::fields().iter().any(|field| field.output && decides(field.name))
}

/// Whether the algorithm has a termination property.
pub(crate) fn terminates<P: Specified>() -> bool {
    !Spec::<P>::of(&|kind| *kind == SpecKind::Termination).is_empty()
}

/// Whether termination is claimed only for fair runs. No number of good phases bounds it then.
pub(crate) fn assumes_fairness<P: Specified>() -> bool {
    !Spec::<P>::of(&|kind| matches!(kind, SpecKind::Fair { .. })).is_empty()
}

/// Whether the algorithm's own specification says anything about liveness. If not, it does not
/// claim the termination of the problems that it lists.
fn claims_termination<P: Specified>() -> bool {
    P::specs().iter().any(|spec| match spec.kind {
        SpecKind::Liveness { .. } | SpecKind::Progress { .. } => true,
        SpecKind::Termination => spec.problem.is_none(),
        _ => false,
    })
}

/// Whether it decides once, and its termination property requires every process to set its outputs.
/// Without a text, any termination property does.
pub(crate) fn promises_outputs<P: Specified>(text: Option<&Typed>) -> bool {
    text.map_or_else(terminates::<P>, |text| {
        text.promises_outputs() && !text.lifetime().is_long_lived()
    })
}

/// Checks whether the survivors have to decide. They do if some phase in which every process hears
/// exactly the survivors satisfies the safety and liveness predicates, whatever the coins, and
/// every such phase the `eventually_always` ones. Then the proved bound applies.
///
/// Faulty members keep lying, so the phase has to be good whether none, all or some processes hear
/// them. With Byzantine faults, crashed processes count as faulty too.
///
/// # Errors
/// Why they need not.
pub(crate) fn obliged<P: Specified>(
    alive: &[bool],
    faulty: &Set<Pid>,
    parameters: &P::Parameters,
    promises_outputs: bool,
) -> Result<(), String> {
    if endless::<P>() {
        return Err("the algorithm has no output to decide".into());
    }
    if !terminates::<P>() {
        return Err("the algorithm has no termination property".into());
    }
    if !claims_termination::<P>() {
        return Err(
            "the specification has no `#[liveness]` predicate, so it claims only safety".into()
        );
    }
    if assumes_fairness::<P>() {
        return Err("termination rests on `#[fair]` functions, which no finite run refutes".into());
    }
    if !promises_outputs {
        return Err(
            "the termination property does not require every process to set its outputs".into()
        );
    }
    let n = alive.len();
    let survivors: Set<Pid> = Pid::all(n).filter(|p| alive[p.index()]).collect();
    if survivors.is_empty() {
        return Err("no process survives".into());
    }
    let byzantine = match P::faults(parameters) {
        Faults::Byzantine { at_most: f @ 1.. } if n - survivors.len() > f => {
            return Err(format!(
                "{} of {n} processes are faulty or have crashed, and {f} are tolerated",
                n - survivors.len()
            ));
        }
        Faults::Byzantine { at_most: 1.. } => Pid::all(n).filter(|p| !alive[p.index()]).collect(),
        _ => Set::new(),
    };
    let calm = Calm { n, survivors: &survivors, faulty, byzantine: &byzantine };
    let specs = P::specs();
    // Coordinators rotate: a phase of each.
    let unsatisfied = |predicate: String| {
        format!(
            "{} of {n} processes survive, which does not satisfy `{predicate}`",
            survivors.len()
        )
    };
    let lasting = Spec::<P>::of(&SpecKind::is_eventually_always);
    if !lasting.is_empty() {
        (0..n)
            .try_for_each(|phase| calm.check(&lasting, phase, parameters))
            .map_err(unsatisfied)?;
    }
    let mut reason = String::new();
    for phase in 0..n {
        match calm.check(&specs, phase, parameters) {
            Ok(()) => return Ok(()),
            Err(why) => reason = why,
        }
    }
    Err(unsatisfied(reason))
}

/// The processes of a run after its faults have ended.
struct Calm<'a> {
    n: usize,
    survivors: &'a Set<Pid>,
    /// The faulty members, which still send.
    faulty: &'a Set<Pid>,
    byzantine: &'a Set<Pid>,
}

impl Calm<'_> {
    /// Checks that a phase in which every process hears the survivors is good. The error names the
    /// violated predicate.
    fn check<P: Specified>(
        &self,
        specs: &[Spec<P>],
        phase: usize,
        parameters: &P::Parameters,
    ) -> Result<(), String> {
        let listeners = if self.faulty.is_empty() { 0..=0 } else { 0..=self.survivors.len() };
        for (k, name) in P::Rounds::names().iter().enumerate() {
            for (coin, listeners) in
                listeners.clone().flat_map(|listeners| [(false, listeners), (true, listeners)])
            {
                let data = self.round(
                    phase * P::Rounds::len() + k,
                    coin,
                    listeners,
                    parameters.to_datum(),
                );
                let ho = HeardOf::<P>::from_data(data)
                    .expect("parameters written by `to_datum` are read by `from_datum`");
                for spec in specs {
                    let speaks = match &spec.kind {
                        SpecKind::Safety => true,
                        SpecKind::Liveness { rounds, .. } => {
                            rounds.is_empty() || rounds.iter().any(|round| round == name)
                        }
                        _ => false,
                    };
                    // The states are unknown here, so a predicate that needs them counts as false.
                    let holds = || {
                        spec.run
                            .of_round(None, Some(&ho), &ho)
                            .unwrap_or(spec.run.speaks() != Speaks::StateHeard)
                    };
                    if speaks && !is_true(holds) {
                        return Err(spec.name.to_string());
                    }
                }
            }
        }
        Ok(())
    }

    /// A round in which every process hears the survivors, and the first `listeners` of these also
    /// hear the faulty members.
    fn round(&self, round: usize, coin: bool, listeners: usize, parameters: Datum) -> HeardOfData {
        let safe = vec![self.survivors.clone(); self.n];
        let mut heard = safe.clone();
        self.survivors
            .iter()
            .take(listeners)
            .for_each(|p| heard[p.index()] = self.survivors.union(self.faulty));
        HeardOfData {
            heard,
            safe,
            coins: vec![coin; self.n],
            active: Pid::all(self.n).filter(|p| !self.byzantine.contains(p)).collect(),
            byzantine: self.byzantine.clone(),
            round,
            kernel_before: self.survivors.clone(),
            parameters,
        }
    }
}
