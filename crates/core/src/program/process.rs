//! One process type for all texts: node, simulator and drivers are compiled for it once.
//!
//! A process type provides much without a value: the sort of its messages, the coordinator, the
//! number of rounds. For [`TextProcess`] these come from the [`Program`] that is *in force* in this
//! thread: [`Program::in_force`]. Several programs run side by side in threads of their own, or one
//! after the other. A thread that is started inside gets the program by [`InForce`]. Without a
//! program the first query panics and names the cause. The associated constants of compiled types
//! have no value here, so code that reads one for an interpreted algorithm does not compile.

use super::step::{Given, Step, Surroundings, TextInput, TextParameters, TextProcess, TextRequest};
use super::subject::{HeardIn, Snapshot, Subjects};
use super::{AnyValue, Program};
use crate::datum::{Datum, Sort, interned};
use crate::describe::{ProcessText, RoundSource, RoundTexts, Source};
use crate::ir::{Algorithm, Field, Speaks};
use crate::process::{
    Faults, PooledVisitor, Process, Progress, Round, RoundVisitor, Rounds, State,
};
use crate::semantics::Stuck;
use crate::spec::{Spec, SpecFn, Specified};
use crate::value::{DecodeError, Value};
use crate::{Mailbox, Outbox, Phase, Pid, Pool};
use std::any::Any;
use std::cell::Cell;

#[derive(Clone, Copy)]
struct Current {
    program: Option<&'static Program>,
    /// The round that is visited: of its messages values are read and written.
    round: usize,
}

thread_local! {
    static CURRENT: Cell<Current> = const { Cell::new(Current { program: None, round: 0 }) };
}

/// Puts back what was there before, also after a panic.
struct Restore(Current);

impl Drop for Restore {
    fn drop(&mut self) {
        CURRENT.set(self.0);
    }
}

#[inline]
fn program() -> &'static Program {
    CURRENT.get().program.expect(
        "no text is in force in this thread: start it by `Program::in_force` or `InForce::during`",
    )
}

#[inline]
fn round() -> usize {
    CURRENT.get().round
}

#[inline]
fn in_round<T>(round: usize, work: impl FnOnce() -> T) -> T {
    let before = CURRENT.get();
    let _restore = Restore(before);
    CURRENT.set(Current { round, ..before });
    work()
}

impl Program {
    /// The same for as long as this process lives, as the names of its sorts do.
    pub fn permanent(self) -> &'static Program {
        Box::leak(Box::new(self))
    }

    /// What [`TextProcess`] means while `work` runs in this thread.
    pub fn in_force<T>(&'static self, work: impl FnOnce() -> T) -> T {
        InForce(Some(self)).during(work)
    }
}

/// The program that is in force in a thread, to be handed on to one that it starts. For compiled
/// algorithms there is none, and nothing happens.
#[derive(Clone, Copy, Debug)]
pub struct InForce(Option<&'static Program>);

impl InForce {
    /// That of this thread.
    pub fn here() -> InForce {
        InForce(CURRENT.get().program)
    }
    /// Puts it in force in this thread while `work` runs.
    pub fn during<T>(self, work: impl FnOnce() -> T) -> T {
        let _restore = Restore(CURRENT.get());
        CURRENT.set(Current { program: self.0, round: 0 });
        work()
    }
}

/// The result of a step. One that is stuck panics, as compiled code does, and in its words.
#[inline]
fn sure<T>(result: Step<T>) -> T {
    result.unwrap_or_else(|stuck| fail(&stuck))
}

#[cold]
fn fail(stuck: &Stuck) -> ! {
    match stuck {
        Stuck::Underflow => panic!("attempt to subtract with overflow"),
        Stuck::DivisionByZero => panic!("attempt to divide by zero"),
        Stuck::Overflow => panic!("attempt to calculate with overflow"),
        other => panic!("{other}"),
    }
}

/// A message of the round that is visited.
#[diagnostic::do_not_recommend]
impl Value for AnyValue {
    fn sort() -> Sort {
        program().typed.source.rounds[round()].message.clone()
    }
    fn to_datum(&self) -> Datum {
        program().rounds[round()].message.datum(self)
    }
    fn from_datum(datum: &Datum) -> Option<Self> {
        program().rounds[round()].message.value(datum)
    }
    fn visit(&self, f: &mut dyn FnMut(&dyn Any)) {
        f(self);
    }
    #[inline]
    fn encode(&self, out: &mut Vec<u8>) {
        program().rounds[round()].message.encode(self, out);
    }
    #[inline]
    fn decode(input: &mut &[u8]) -> Result<Self, DecodeError> {
        program().rounds[round()].message.decode(input)
    }
}

impl TextInput {
    /// An input for a number, for load: different ones for different numbers, as far as the type
    /// has enough.
    pub fn drawn(number: u64) -> TextInput {
        Given(program().input.drawn(number))
    }
}

impl<const WHAT: usize> Given<WHAT> {
    #[inline]
    fn format() -> &'static super::Format {
        let program = program();
        [&program.parameters, &program.request, &program.input][WHAT]
    }
}

#[diagnostic::do_not_recommend]
impl<const WHAT: usize> Value for Given<WHAT> {
    fn sort() -> Sort {
        let algorithm = &program().typed.source;
        [&algorithm.parameters, &algorithm.request, &algorithm.input][WHAT].clone()
    }
    fn to_datum(&self) -> Datum {
        Self::format().datum(&self.0)
    }
    fn from_datum(datum: &Datum) -> Option<Self> {
        Self::format().value(datum).map(Given)
    }
    fn visit(&self, f: &mut dyn FnMut(&dyn Any)) {
        f(self);
    }
    fn encode(&self, out: &mut Vec<u8>) {
        Self::format().encode(&self.0, out);
    }
    fn decode(input: &mut &[u8]) -> Result<Self, DecodeError> {
        Self::format().decode(input).map(Given)
    }
}

impl TextProcess {
    /// A digest of the output fields.
    pub fn digest_outputs(&self) -> u64 {
        program().digest_outputs(&self.0)
    }
}

#[diagnostic::do_not_recommend]
impl Value for TextProcess {
    fn sort() -> Sort {
        program().typed.source.state.clone()
    }
    fn to_datum(&self) -> Datum {
        program().state.datum(&self.0)
    }
    fn from_datum(datum: &Datum) -> Option<Self> {
        program().state.value(datum).map(TextProcess)
    }
    fn visit(&self, f: &mut dyn FnMut(&dyn Any)) {
        f(self);
    }
    #[inline]
    fn encode(&self, out: &mut Vec<u8>) {
        program().state.encode(&self.0, out);
    }
    fn decode(input: &mut &[u8]) -> Result<Self, DecodeError> {
        program().state.decode(input).map(TextProcess)
    }
}

#[diagnostic::do_not_recommend]
impl State for TextProcess {
    type Parameters = TextParameters;
    type Request = TextRequest;
    fn doc() -> &'static str {
        &program().typed.source.doc
    }
    fn fields() -> Vec<Field> {
        program().typed.source.fields.clone()
    }
    fn settled(&self) -> bool {
        program().is_settled(&self.0)
    }
    fn heardof_output(&self, field: &str, skip: usize) -> Option<Datum> {
        program().output(&self.0, field, skip)
    }
    fn heardof_shorten_ghost(&mut self, field: &str, count: usize) {
        program().state.shorten_field(&mut self.0, field, count);
    }
}

#[diagnostic::do_not_recommend]
impl Process for TextProcess {
    type Input = TextInput;
    type Rounds = TextRounds;
    const TRANSFERABLE: bool = panic!("call `transferable()` for an interpreted algorithm");
    fn type_name() -> &'static str {
        &program().typed.source.type_name
    }
    fn transferable() -> bool {
        program().typed.source.transferable
    }
    fn init(input: TextInput, ctx: &Surroundings) -> Self {
        TextProcess(sure(program().init_of(input.0, ctx)))
    }
    fn halted(&self) -> bool {
        sure(program().is_halted(&self.0))
    }
    fn coordinator(phase: Phase, n: usize, parameters: &TextParameters) -> Pid {
        sure(program().coordinator_of(phase, n, &parameters.0))
    }
    fn faults(parameters: &TextParameters) -> Faults {
        sure(program().faults_of(&parameters.0))
    }
}

/// The round of the text in force that is visited.
#[derive(Debug)]
pub struct TextRound;

#[diagnostic::do_not_recommend]
impl Round<TextProcess> for TextRound {
    type Message = AnyValue;
    const MAY_BLOCK: bool = panic!("call `may_block()` for an interpreted algorithm");
    fn may_block() -> bool {
        program().rounds[round()].may_block
    }
    fn send(p: &TextProcess, ctx: &Surroundings) -> Outbox<AnyValue> {
        sure(program().send_in(round(), &p.0, ctx))
    }
    fn update(p: &mut TextProcess, mailbox: &Mailbox<AnyValue>, ctx: &Surroundings) {
        sure(program().update_in(round(), &mut p.0, mailbox, ctx));
    }
    fn ready(p: &TextProcess, mailbox: &Mailbox<AnyValue>, ctx: &Surroundings) -> Progress {
        sure(program().ready_in(round(), &p.0, mailbox, ctx))
    }
}

/// The rounds of the text in force, at most eight as of a compiled one.
#[derive(Debug)]
pub struct TextRounds;

#[diagnostic::do_not_recommend]
impl Rounds<TextProcess> for TextRounds {
    const LEN: usize = panic!("call `len()` for an interpreted algorithm");
    type Boxes = [Mailbox<AnyValue>; 8];
    type Pools = Pool<AnyValue>;
    fn len() -> usize {
        program().rounds.len()
    }
    fn names() -> Vec<&'static str> {
        program().typed.source.rounds.iter().map(|round| round.name.as_str()).collect()
    }
    fn messages() -> Vec<Sort> {
        program().typed.source.rounds.iter().map(|round| round.message.clone()).collect()
    }
    #[inline]
    fn visit<W: RoundVisitor<TextProcess>>(
        k: usize,
        boxes: &mut Self::Boxes,
        visitor: W,
    ) -> W::Output {
        in_round(k, || visitor.visit::<TextRound>(&mut boxes[k]))
    }
    #[inline]
    fn visit_pooled<W: PooledVisitor<TextProcess>>(
        k: usize,
        boxes: &mut Self::Boxes,
        pool: &mut Self::Pools,
        visitor: W,
    ) -> W::Output {
        in_round(k, || visitor.visit::<TextRound>(&mut boxes[k], pool))
    }
}

#[diagnostic::do_not_recommend]
impl Specified for TextProcess {
    fn heardof_text() -> Option<Algorithm> {
        Self::read()
    }
    fn specs() -> Vec<Spec<Self>> {
        let program = program();
        let run = |k: usize, speaks| -> SpecFn<Self> {
            let none = Subjects::default;
            let holds = move |subjects: Subjects<'_>| sure(program.holds_of(k, subjects));
            match speaks {
                Speaks::State => SpecFn::State(Box::new(move |s| {
                    holds(Subjects { systems: [Some(Snapshot::of(s)), None], ..none() })
                })),
                Speaks::Step => SpecFn::Step(Box::new(move |old, new| {
                    holds(Subjects {
                        systems: [Some(Snapshot::of(old)), Some(Snapshot::of(new))],
                        ..none()
                    })
                })),
                Speaks::Heard => SpecFn::Heard(Box::new(move |ho| {
                    holds(Subjects { heard: [Some(HeardIn::of(ho)), None], ..none() })
                })),
                Speaks::StateHeard => SpecFn::StateHeard(Box::new(move |s, ho| {
                    holds(Subjects {
                        systems: [Some(Snapshot::of(s)), None],
                        heard: [Some(HeardIn::of(ho)), None],
                    })
                })),
                Speaks::HeardTwice => SpecFn::HeardTwice(Box::new(move |before, now| {
                    holds(Subjects {
                        heard: [Some(HeardIn::of(before)), Some(HeardIn::of(now))],
                        ..none()
                    })
                })),
                Speaks::Size => SpecFn::Size(Box::new(move |n, parameters: &TextParameters| {
                    sure(program.admits(k, n, &parameters.0))
                })),
            }
        };
        let spec = |(k, spec): (usize, &'static crate::ir::SpecText)| Spec {
            name: &spec.name,
            kind: spec.kind.clone(),
            problem: spec.problem.as_deref(),
            doc: &spec.doc,
            source: NO_SOURCE,
            run: run(k, spec.speaks),
        };
        program.typed.source.specs.iter().enumerate().map(spec).collect()
    }
    fn sources() -> Vec<Source> {
        vec![]
    }
    fn problems() -> Vec<&'static str> {
        program().typed.source.problems.iter().map(|name| interned(name)).collect()
    }
}

/// The text is there as a whole: see [`ProcessText::read`].
const NO_SOURCE: Source = Source { text: "", helpers: vec![] };

#[diagnostic::do_not_recommend]
impl ProcessText for TextProcess {
    fn source() -> Source {
        NO_SOURCE
    }
    fn generics() -> Vec<(&'static str, &'static str, Sort)> {
        vec![]
    }
    fn read() -> Option<Algorithm> {
        Some(program().typed.source.clone())
    }
}

#[diagnostic::do_not_recommend]
impl RoundTexts<TextProcess> for TextRounds {
    fn texts() -> Vec<RoundSource> {
        vec![]
    }
}
