//! The evaluator: it compiles the typed program once, and runs it at each step.
//!
//! * [`Program`] is a [`Machine`](crate::Machine), so a text is checked and replayed by it; a text
//!   that was never compiled runs in a node and in the simulator as [`TextProcess`], one process
//!   type for all algorithms
//! * `resolve` makes `code` of the text, `run` runs it; `value` is what it computes with, `format`
//!   how that is written
//!
//! The tests and the campaign compare it with compiled Rust, call by call.
//!
//! Worked example. `Program::new(&algorithm)` of One-Third Rule, made permanent and put in force,
//! decides as the compiled algorithm does:
//!
//! ```text
//! let program = Program::new(&algorithm)?.permanent();
//! let tally = program.in_force(|| heardof_sim::campaign::<TextProcess>(..));
//! ```

mod answer;
pub mod branches;
mod code;
mod converted;
mod format;
mod fragment;
mod machine;
pub(crate) mod object;
mod parts;
mod process;
mod resolve;
mod run;
mod step;
mod subject;
#[cfg(test)]
mod tests;
mod value;

pub use converted::keep_few_conversions;
pub use fragment::Fragment;
pub use process::{InForce, TextRound, TextRounds};
pub use step::{Given, TextInput, TextParameters, TextProcess, TextRequest};
pub use value::AnyValue;

use crate::ir::sorts::SortError;
use crate::ir::{Algorithm, Speaks, adversary};
use crate::process::{Faults, Progress, provided};
use crate::semantics::Stuck;
use crate::typed::{Effects, Typed};
use crate::value::digest_bytes;
use crate::{Mailbox, Outbox, Phase, Pid};
use branches::Marks;
use code::Routine;
use format::Format;
use resolve::{Binding, Param, Resolver};
use run::{Frame, Sight};
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use step::{Step, Surroundings, wrong};
use subject::Subjects;

/// An algorithm that runs without having been compiled.
#[derive(Clone, Debug)]
pub struct Program {
    /// Tells it from all others of this process.
    number: u64,
    typed: Arc<Typed>,
    init: Routine,
    halted: Option<Routine>,
    coordinator: Option<Routine>,
    faults: Option<Routine>,
    restart: Option<Routine>,
    rounds: Vec<RoundProgram>,
    specs: Vec<Routine>,
    helpers: Vec<Routine>,
    state: Format,
    parameters: Format,
    request: Format,
    input: Format,
    /// The places of the output fields.
    outputs: Vec<usize>,
}

#[derive(Clone, Debug)]
struct RoundProgram {
    send: Routine,
    update: Routine,
    ready: Option<Routine>,
    message: Format,
    may_block: bool,
}

impl Program {
    /// The program of an algorithm.
    ///
    /// # Errors
    /// If the sorts of its text do not fit.
    pub fn new(algorithm: &Algorithm) -> Result<Program, SortError> {
        Ok(Program::of_typed(Arc::new(Typed::new(algorithm)?)))
    }

    pub(crate) fn of_typed(typed: Arc<Typed>) -> Program {
        Program::with_marks(typed, &Marks::new(), None)
    }

    /// The same with `marks` compiled into `send` and `update`, or with `everywhere` compiled into
    /// all functions.
    fn with_marks(typed: Arc<Typed>, marks: &Marks, everywhere: Option<&Marks>) -> Program {
        let algorithm = &typed.source;
        let (mut resolver, coordinator) = Resolver::marking(&typed, everywhere);
        let (process, context, mailbox) = (
            Param::Known(Binding::Process),
            Param::Known(Binding::Context),
            Param::Known(Binding::Mailbox),
        );
        let init = resolver.function(&typed.init, &[Param::Value, context.clone()]);
        let halted =
            typed.halted.as_ref().map(|f| resolver.function(f, std::slice::from_ref(&process)));
        let faults = typed.faults.as_ref().map(|f| resolver.function(f, &[PARAMETERS]));
        let restart = adversary::restart(&typed)
            .map(|f| resolver.function(f, &[Param::Value, context.clone()]));
        let mut rounds = vec![];
        for round in &typed.rounds {
            rounds.push(RoundProgram {
                send: resolver.marked(marks, &round.send, &[process.clone(), context.clone()]),
                update: resolver.marked(
                    marks,
                    &round.update,
                    &[Param::Value, mailbox.clone(), context.clone()],
                ),
                ready: round.ready.as_ref().map(|f| {
                    resolver.function(f, &[process.clone(), mailbox.clone(), context.clone()])
                }),
                message: Format::of(&round.message),
                may_block: round
                    .ready
                    .as_ref()
                    .is_some_and(|ready| ready.effects().contains(Effects::BLOCKS)),
            });
        }
        let specs = typed
            .specs
            .iter()
            .map(|spec| resolver.function(&spec.function, subjects_of(spec.speaks)))
            .collect();
        static NEXT: AtomicU64 = AtomicU64::new(0);
        Program {
            number: NEXT.fetch_add(1, Ordering::Relaxed),
            init,
            halted,
            coordinator,
            faults,
            restart,
            rounds,
            specs,
            helpers: resolver.helpers,
            state: Format::of(&algorithm.state),
            parameters: Format::of(&algorithm.parameters),
            request: Format::of(&algorithm.request),
            input: Format::of(&algorithm.input),
            outputs: algorithm
                .fields
                .iter()
                .enumerate()
                .filter(|(_, field)| field.output)
                .map(|(k, _)| k)
                .collect(),
            typed,
        }
    }

    /// The typed program that it runs.
    pub fn typed(&self) -> &Typed {
        &self.typed
    }

    /// Whether a step is stuck at a limit that compiled code does not have.
    pub fn is_limit(stuck: &Stuck) -> bool {
        matches!(stuck, Stuck::Sort(why) if why == step::TOO_LONG || why == step::TOO_MANY_INSTANCES)
            || object::is_limit(stuck)
    }

    /// How many bodies of closures and helpers all programs have evaluated on this thread. It is a
    /// measure of work that does not depend on the machine.
    pub fn instances() -> u64 {
        run::instances()
    }

    fn init_of(&self, input: AnyValue, ctx: &Surroundings) -> Step<AnyValue> {
        Frame::run(self, Sight::of(None, None, ctx), |frame| frame.start(&self.init, [input]))
    }

    fn is_halted(&self, state: &AnyValue) -> Step<bool> {
        let Some(halted) = &self.halted else { return Ok(provided::HALTED) };
        Frame::run(self, Sight { process: Some(state), ..Sight::default() }, |frame| {
            frame.decide(halted, [])
        })
    }

    fn coordinator_of(&self, phase: Phase, n: usize, parameters: &AnyValue) -> Step<Pid> {
        let Some(coordinator) = &self.coordinator else {
            return Ok(provided::coordinator(phase, n));
        };
        Frame::run(self, Sight { parameters: Some(parameters), ..Sight::default() }, |frame| {
            parts::pid(
                &frame.start(coordinator, [AnyValue::phase(phase), AnyValue::nat(n as u64)])?,
            )
        })
    }

    fn faults_of(&self, parameters: &AnyValue) -> Step<Faults> {
        let Some(faults) = &self.faults else { return Ok(provided::FAULTS) };
        let answer = Frame::run(
            self,
            Sight { parameters: Some(parameters), ..Sight::default() },
            |frame| frame.start(faults, []),
        )?;
        answer::faults(&answer).map_or_else(|| wrong("`faults` gives no fault model"), Ok)
    }

    fn send_in(&self, k: usize, state: &AnyValue, ctx: &Surroundings) -> Step<Outbox<AnyValue>> {
        Frame::run(self, Sight::of(Some(state), None, ctx), |frame| {
            let sent = frame.start(&self.rounds[k].send, [])?;
            frame.outbox(&sent)
        })
    }

    /// Whether there are outputs, and all of them are there.
    fn is_settled(&self, state: &AnyValue) -> bool {
        parts::fields(state).is_ok_and(|fields| {
            !self.outputs.is_empty() && self.outputs.iter().all(|k| fields[*k].is_some())
        })
    }

    fn output(&self, state: &AnyValue, field: &str, skip: usize) -> Option<crate::Datum> {
        let Format::Struct(_, names, formats) = &self.state else { return None };
        let k = names.iter().position(|name| *name == field)?;
        let value = &parts::fields(state).ok()?[k];
        let Format::Sequence(element, None) = &formats[k] else {
            return Some(formats[k].datum(value));
        };
        Some(crate::Datum::sequence(
            parts::fields(value)
                .ok()?
                .get(skip..)?
                .iter()
                .map(|value| element.datum(value))
                .collect(),
        ))
    }

    fn digest_outputs(&self, state: &AnyValue) -> u64 {
        let mut bytes = vec![];
        if let (Format::Struct(_, _, formats), Ok(fields)) = (&self.state, parts::fields(state)) {
            self.outputs.iter().for_each(|k| formats[*k].encode(&fields[*k], &mut bytes));
        }
        digest_bytes(&bytes)
    }

    /// Changes the state in place. Where the text gets stuck it stays as it is then, as with
    /// compiled code.
    fn update_in(
        &self,
        k: usize,
        state: &mut AnyValue,
        mailbox: &Mailbox<AnyValue>,
        ctx: &Surroundings,
    ) -> Step<()> {
        Frame::run(self, Sight::of(None, Some(mailbox), ctx), |frame| {
            let result =
                frame.start(&self.rounds[k].update, [std::mem::replace(state, AnyValue::UNIT)]);
            *state = frame.first();
            mailbox.tape().inspect(|tape| tape.report_unread(frame.unread()));
            result.map(|_| ())
        })
    }

    fn ready_in(
        &self,
        k: usize,
        state: &AnyValue,
        mailbox: &Mailbox<AnyValue>,
        ctx: &Surroundings,
    ) -> Step<Progress> {
        let Some(ready) = &self.rounds[k].ready else {
            return Ok(provided::ready(mailbox.len(), ctx.n()));
        };
        let answer = Frame::run(self, Sight::of(Some(state), Some(mailbox), ctx), |frame| {
            frame.start(ready, [])
        })?;
        answer::progress(&answer).map_or_else(|| wrong("`ready` gives no answer"), Ok)
    }

    fn holds_of(&self, spec: usize, subjects: Subjects<'_>) -> Step<bool> {
        Frame::run(self, Sight { subjects, ..Sight::default() }, |frame| {
            frame.decide(&self.specs[spec], [])
        })
    }

    /// The same of a condition on the number of processes and the parameters.
    fn admits(&self, spec: usize, n: usize, parameters: &AnyValue) -> Step<bool> {
        let sight = Sight { parameters: Some(parameters), ..Sight::default() };
        Frame::run(self, sight, |frame| frame.decide(&self.specs[spec], [AnyValue::nat(n as u64)]))
    }
}

const PARAMETERS: Param = Param::Known(Binding::Parameters);

/// What the arguments of a specification function are.
fn subjects_of(speaks: Speaks) -> &'static [Param] {
    const FIRST: Param = Param::Known(Binding::Subject(0));
    match speaks {
        Speaks::State | Speaks::Heard => &[FIRST],
        Speaks::StateHeard => &[FIRST, FIRST],
        Speaks::Step | Speaks::HeardTwice => &[FIRST, Param::Known(Binding::Subject(1))],
        Speaks::Size => &[Param::Value, PARAMETERS],
    }
}
