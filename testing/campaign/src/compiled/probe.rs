//! Calls every function of two machines with the same seeded arguments.
//!
//! The states need not be reachable. For each number of processes the first mailbox and the first
//! heard-of sets are empty, and the second are full. Where an operation has ties, the sets of all
//! possible results are compared.

use super::{Disagreement, Outcome};
use crate::dice::Dice;
use heardof_core::heard_of::HeardOfData;
use heardof_core::ir::{Algorithm, Speaks};
use heardof_core::machine::{Moment, Stuck, Subject};
use heardof_core::mailbox::Tape;
use heardof_core::system::SystemData;
use heardof_core::{Datum, Machine, Mailbox, Phase, Pid, Progress, Set, Sort};
use std::collections::BTreeSet;
use std::fmt::Debug;
use std::sync::Arc;

const MAX_PROCESSES: usize = 4;
const SAMPLES_PER_SIZE: usize = 10;
/// With more ways to break the ties of one call, only the node's way is compared.
const MAX_TIE_SCRIPTS: usize = 32;

/// Compares the compiled code with the evaluator, up to the first difference.
pub fn compare(native: &dyn Machine, evaluator: &dyn Machine) -> Outcome {
    let mut comparison = Comparison { machines: [native, evaluator], calls: 0, panics: 0 };
    for (n, sample) in
        (1..=MAX_PROCESSES).flat_map(|n| (0..SAMPLES_PER_SIZE).map(move |sample| (n, sample)))
    {
        let dice = Dice::new((n * SAMPLES_PER_SIZE + sample) as u64);
        let heard_percent = [0, 100].get(sample).copied().unwrap_or(65);
        let mut sampler = Sampler { algorithm: native.algorithm(), dice, n, heard_percent };
        if let Err(difference) =
            comparison.process(&mut sampler).and_then(|()| comparison.specification(&mut sampler))
        {
            return Outcome::Disagree(Disagreement::Result, difference);
        }
    }
    Outcome::Agree { calls: comparison.calls, panics: comparison.panics }
}

struct Comparison<'a> {
    machines: [&'a dyn Machine; 2],
    calls: usize,
    panics: usize,
}

impl Comparison<'_> {
    fn call<T: PartialEq + Debug>(
        &mut self,
        name: &str,
        arguments: &dyn Debug,
        call: impl Fn(&dyn Machine) -> Result<T, Stuck>,
    ) -> Result<(), String> {
        let [native, evaluated] =
            self.machines.map(|machine| call(machine).map_err(without_message));
        self.calls += 1;
        self.panics += usize::from(native.is_err());
        // This error means that the arguments do not fit, so nothing was compared.
        if native == evaluated && !matches!(native, Err(Stuck::Sort(_))) {
            return Ok(());
        }
        Err(format!(
            "`{name}` gives {native:?} when compiled and {evaluated:?} when evaluated, for \
             {arguments:?}"
        ))
    }

    fn process(&mut self, sampler: &mut Sampler<'_>) -> Result<(), String> {
        let (algorithm, n) = (sampler.algorithm, sampler.n);
        let (parameters, input, state) = (
            sampler.datum(&algorithm.parameters),
            sampler.datum(&algorithm.input),
            sampler.datum(&algorithm.state),
        );
        let request = sampler.dice.percent(60).then(|| sampler.datum(&algorithm.request));
        let phase = Phase::new(sampler.dice.below(4));
        self.call("halted", &state, |machine| machine.halted(&state))?;
        self.call("coordinator", &(phase, n, &parameters), |machine| {
            machine.coordinator(phase, n, &parameters)
        })?;
        self.call("faults", &parameters, |machine| machine.faults(&parameters))?;
        for (k, round) in algorithm.rounds.iter().enumerate() {
            let at = Moment {
                id: sampler.pid(),
                n,
                round: phase.number() * algorithm.rounds.len() + k,
                phase,
                coordinator: sampler.pid(),
                parameters: &parameters,
                coin: sampler.dice.percent(50),
                request: request.as_ref(),
                drew: false.into(),
            };
            let senders = sampler.processes(sampler.heard_percent);
            let mailbox: Mailbox<Datum> =
                senders.iter().map(|sender| (*sender, sampler.datum(&round.message))).collect();
            let (name, arguments) =
                (|function: &str| format!("{}::{function}", round.name), (&state, &mailbox, &at));
            self.call("init", &(&input, &at), |machine| {
                with_coin(&at, |at| machine.init(&input, at))
            })?;
            self.call(&name("send"), &(&state, &at), |machine| {
                with_coin(&at, |at| machine.send(k, &state, at))
            })?;
            self.call(&name("ready"), &arguments, |machine| {
                machine.ready(k, &state, &mailbox, &at.clone()).map(capped)
            })?;
            self.call(&name("update"), &arguments, |machine| {
                with_coin(&at, |at| machine.update(k, &state, &mailbox, at))
            })?;
            let updates = |machine: &dyn Machine| {
                with_all_ties(&mailbox, |mailbox| machine.update(k, &state, mailbox, &at.clone()))
            };
            if let [Some(native), Some(evaluated)] = self.machines.map(updates)
                && native != evaluated
            {
                let name = name("update");
                return Err(format!(
                    "ties let `{name}` give {native:?} when compiled and {evaluated:?} when \
                     evaluated, for {arguments:?}"
                ));
            }
        }
        Ok(())
    }

    fn specification(&mut self, sampler: &mut Sampler<'_>) -> Result<(), String> {
        let algorithm = sampler.algorithm;
        let (parameters, round) = (sampler.datum(&algorithm.parameters), sampler.dice.below(5));
        let byzantine = sampler.processes(if algorithm.faults.is_some() { 20 } else { 0 });
        let old = sampler.system(round, &parameters, &byzantine);
        let new = SystemData {
            first: old.first.clone(),
            ..sampler.system(round + 1, &parameters, &byzantine)
        };
        let [before, now] =
            [round, round + 1].map(|round| sampler.heard_of(round, &parameters, &byzantine));
        for (k, spec) in algorithm.specs.iter().enumerate() {
            let subject = match spec.speaks {
                Speaks::State => Subject::State(&old),
                Speaks::Step => Subject::Step(&old, &new),
                Speaks::Heard => Subject::Heard(&before),
                Speaks::StateHeard => Subject::StateHeard(&old, &before),
                Speaks::HeardTwice => Subject::HeardTwice(&before, &now),
                Speaks::Size => Subject::Size(sampler.n, &parameters),
            };
            self.call(&spec.name, &subject, |machine| machine.holds(k, subject))?;
        }
        Ok(())
    }
}

/// The standard library and the evaluator word an index out of bounds differently.
fn without_message(stuck: Stuck) -> Stuck {
    if let Stuck::Panic(_) = stuck { Stuck::Panic(String::new()) } else { stuck }
}

/// The evaluator saturates the count of `Sync` just below 2^64. No system can tell counts above its
/// largest size apart.
fn capped(progress: Progress) -> Progress {
    if let Progress::Sync(count) = progress {
        Progress::Sync(count.min(heardof_core::MAX_PROCESSES + 1))
    } else {
        progress
    }
}

/// The result of a call, and whether it read the coin. The checker tries the other side only if it
/// did.
fn with_coin<T>(
    at: &Moment<'_>,
    call: impl Fn(&Moment<'_>) -> Result<T, Stuck>,
) -> Result<(T, bool), Stuck> {
    let at = at.clone();
    Ok((call(&at)?, at.drew.get()))
}

/// The results of `update` for every way to break ties, with `None` for a panic. `None` if there
/// are too many ways.
fn with_all_ties(
    mailbox: &Mailbox<Datum>,
    update: impl Fn(&Mailbox<Datum>) -> Result<Datum, Stuck>,
) -> Option<BTreeSet<Option<Datum>>> {
    let (mut results, mut script) = (BTreeSet::new(), vec![]);
    for _ in 0..MAX_TIE_SCRIPTS {
        let tape = Tape::new(script);
        results.insert(update(&mailbox.clone().with_ties(tape.clone())).ok());
        let Some(next) = tape.next_script() else { return Some(results) };
        script = next;
    }
    None
}

struct Sampler<'a> {
    algorithm: &'a Algorithm,
    dice: Dice,
    n: usize,
    /// The probability that a process hears another.
    heard_percent: usize,
}

impl Sampler<'_> {
    fn pid(&mut self) -> Pid {
        Pid::new(self.dice.below(self.n))
    }

    fn processes(&mut self, percent: usize) -> Set<Pid> {
        Pid::all(self.n).filter(|_| self.dice.percent(percent)).collect()
    }

    fn system(&mut self, round: usize, parameters: &Datum, byzantine: &Set<Pid>) -> SystemData {
        let [now, first] =
            [(); 2].map(|()| (0..self.n).map(|_| self.datum(&self.algorithm.state)).collect());
        SystemData {
            now,
            first,
            round,
            parameters: parameters.clone(),
            kernel: self.processes(65),
            byzantine: byzantine.clone(),
        }
    }

    fn heard_of(&mut self, round: usize, parameters: &Datum, byzantine: &Set<Pid>) -> HeardOfData {
        let heard: Vec<Set<Pid>> =
            (0..self.n).map(|_| self.processes(self.heard_percent)).collect();
        HeardOfData {
            safe: heard.iter().map(|heard| heard.intersection(&self.processes(80))).collect(),
            heard,
            coins: (0..self.n).map(|_| self.dice.percent(50)).collect(),
            active: self.processes(90).difference(byzantine),
            byzantine: byzantine.clone(),
            round,
            kernel_before: self.processes(65),
            parameters: parameters.clone(),
        }
    }

    /// A random value. Most numbers are small, so that they are often equal; the others are at the
    /// ends of their range.
    fn datum(&mut self, sort: &Sort) -> Datum {
        let count = self.dice.below(4);
        match sort {
            _ if let Some(element) = sort.as_sequence() => Datum::sequence(
                (0..sort.array_len().unwrap_or(count)).map(|_| self.datum(element)).collect(),
            ),
            Sort::Unit => Datum::Unit,
            Sort::Bool => Datum::Bool(self.dice.percent(50)),
            Sort::Nat | Sort::Word(_) => {
                let (least, most) = sort.range().expect("an integer type has a range").into_inner();
                let unusual = [least, most, most - 1, most / 2 + 1, least.max(-1), least.max(-3)];
                let number =
                    if self.dice.percent(20) { *self.dice.one_of(&unusual) } else { count as i128 };
                sort.number(number).expect("the number is in the range")
            }
            Sort::Text => Datum::Text("a".repeat(count).into()),
            Sort::Pid => Datum::Pid(self.pid()),
            Sort::Phase => Datum::Phase(Phase::new(count)),
            Sort::Tuple(sorts) => Datum::tuple(sorts.iter().map(|sort| self.datum(sort)).collect()),
            Sort::Option(_) if count == 0 => Datum::NONE,
            Sort::Option(inner) => Datum::some(self.datum(inner)),
            Sort::Set(element) => Datum::set((0..count).map(|_| self.datum(element))),
            Sort::Map(key, value) => {
                Datum::map((0..count).map(|_| (self.datum(key), self.datum(value))).collect())
            }
            Sort::Struct(name, fields) => {
                let (names, values) = self.fields(fields);
                Datum::Struct(name, names, values)
            }
            Sort::Enum(_, variants) => {
                let k = self.dice.below(variants.len());
                let (names, values) = self.fields(&variants[k].1);
                Datum::Variant(k as u32, variants[k].0, names, values)
            }
        }
    }

    /// A `Datum` needs `'static` names. The process ends after one batch, so they are leaked.
    fn fields(
        &mut self,
        fields: &[(&'static str, Sort)],
    ) -> (&'static [&'static str], Arc<Vec<Datum>>) {
        let (names, values): (Vec<&'static str>, Vec<Datum>) =
            fields.iter().map(|(name, sort)| (*name, self.datum(sort))).unzip();
        (names.leak(), Arc::new(values))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::reading::read;
    use heardof_core::Program;

    const TEXT: &str = "use heardof::prelude::*;
        #[derive(State)]
        pub struct Case { pub a: u8 }
        #[process]
        impl Process for Case {
            type Input = u8;
            type Rounds = (First,);
            fn init(input: u8, ctx: &Context) -> Self { Self { a: input / 2 } }
            fn halted(&self) -> bool { self.a > 2 }
        }
        pub struct First;
        #[round]
        impl Round<Case> for First {
            type Message = u8;
            fn send(p: &Case, ctx: &Context) -> Outbox<u8> { to(ctx.id(), p.a) }
            fn ready(p: &Case, mailbox: &Mailbox<u8>, ctx: &Context) -> Progress { \
                        Progress::GoAhead }
            fn update(p: &mut Case, mailbox: &Mailbox<u8>, ctx: &Context) {
                p.a = mailbox.pick(|m| true).cloned().unwrap_or(9);
            }
        }
        #[spec]
        impl Case {
            #[safety]
            pub fn network(ho: &HeardOf<Self>) -> bool { ho.n() > 0 }
        }";

    #[test]
    fn a_difference_in_any_function_is_found() {
        let program = |text: &str| Program::new(&read(text).expect(text)).expect(text);
        assert!(matches!(
            compare(&program(TEXT), &program(TEXT)),
            Outcome::Agree { calls: 320, panics: 0 }
        ));
        for (old, new, function) in [
            ("input / 2", "(input + 1 - 1) / 2", "`init`"),
            ("self.a > 2", "self.a > 1", "`halted`"),
            ("ctx.id()", "ctx.coordinator()", "`First::send`"),
            ("GoAhead", "Deadline", "`First::ready`"),
            ("unwrap_or(9)", "unwrap_or(8)", "`First::update`"),
            (
                "pick(|m| true)",
                "from(mailbox.senders().first().cloned().unwrap_or(ctx.id()))",
                "ties let `First::update`",
            ),
            ("ho.n() > 0", "ho.n() > 1", "`network`"),
        ] {
            let outcome = compare(&program(TEXT), &program(&TEXT.replace(old, new)));
            assert!(
                matches!(&outcome, Outcome::Disagree(Disagreement::Result, what) if what.starts_with(function)),
                "{new}: {outcome:?}"
            );
        }
    }
}
