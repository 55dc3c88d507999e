//! Records the first execution of each command of a seed, and compares every later one with it.
//!
//! The simulated clients send commands of the ledger. A replica that executes the nth of them also
//! executes the nth command of the user, so a list is executed in its order whatever the network
//! loses. A finding ends the run: see [`check`].

use super::failure::{Cause, Failure};
use super::value::{Value, difference};
use crate::Entry;
use crate::encoding::decode_command;
use crate::state::fault::message;
use heardof_sim::platform::Random;
use serde::Serialize;
use serde::de::DeserializeOwned;
use std::any::Any;
use std::cell::RefCell;
use std::fmt::Debug;
use std::panic::{AssertUnwindSafe, catch_unwind, resume_unwind};
use std::rc::Rc;

thread_local! {
    /// The recorder of the running seed. A state that the log has deserialized has no other way to
    /// it.
    static RECORDER: RefCell<Option<Recorder>> = const { RefCell::new(None) };
}

/// A command of the user: as `Debug` prints it, and encoded.
#[derive(Clone)]
pub(super) struct Input {
    pub(super) text: String,
    pub(super) bytes: Result<Vec<u8>, String>,
}

/// Makes the command at a position of the log.
pub(super) type Draw = Rc<dyn Fn(usize, &mut Random) -> Input>;
type Observe = dyn Fn(&dyn Any) -> Box<dyn Value>;

#[derive(Clone)]
pub(super) struct Observer(Rc<Observe>);

impl Observer {
    pub(super) fn new<S: 'static, V: PartialEq + Debug + 'static>(
        observe: impl Fn(&S) -> V + 'static,
    ) -> Observer {
        Observer(Rc::new(move |state| {
            Box::new(observe(state.downcast_ref().expect("a kit has one type of state")))
        }))
    }

    pub(super) fn observe(&self, state: &dyn Any) -> Box<dyn Value> {
        self.0(state)
    }
}

/// Where a copy of the state comes from. A deserialized one has the default.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Default)]
pub(super) enum Origin {
    Initial,
    Restart,
    #[default]
    Snapshot,
}

impl Origin {
    fn describe(self) -> &'static str {
        match self {
            Origin::Initial => "a copy that has executed all commands",
            Origin::Restart => "a copy that was opened again",
            Origin::Snapshot => "a copy that was restored from a snapshot",
        }
    }
}

/// What the first copy has shown.
type Seen = Option<(Origin, Box<dyn Value>)>;

/// A position of the log. Position 0 has only a state.
#[derive(Default)]
struct Step {
    answer: Seen,
    state: Seen,
}

pub(super) struct Recorder {
    seed: u64,
    random: Random,
    draw: Draw,
    observer: Observer,
    commands: Vec<(Input, Entry)>,
    steps: Vec<Step>,
    failure: Option<Failure>,
    /// How many replicas have installed the snapshot of another one.
    pub(super) transfers: u64,
}

/// Unwinds to [`Recorder::record`] after a finding.
struct Found;

fn with<T>(work: impl FnOnce(&mut Recorder) -> T) -> T {
    RECORDER.with_borrow_mut(|recorder| {
        work(recorder.as_mut().expect("a seed is running in this thread"))
    })
}

impl Recorder {
    pub(super) fn new(seed: u64, draw: Draw, observer: Observer) -> Recorder {
        Recorder {
            seed,
            random: Random::new(!seed),
            draw,
            observer,
            commands: vec![],
            steps: vec![],
            failure: None,
            transfers: 0,
        }
    }

    /// Runs `work` with this recorder as that of the thread, until the first finding.
    pub(super) fn record(self, work: impl FnOnce()) -> (Recorder, Result<(), Failure>) {
        RECORDER.set(Some(self));
        if let Err(panic) = catch_unwind(AssertUnwindSafe(work)) {
            report(Cause::Cluster, None, message(&*panic));
        }
        let mut recorder = RECORDER.take().expect("it was just set");
        let result = recorder.failure.take().map_or(Ok(()), Err);
        (recorder, result)
    }

    pub(super) fn entries(&self) -> Vec<Entry> {
        self.commands.iter().map(|(_, entry)| *entry).collect()
    }

    /// Keeps the commands, so that the next execution is the first one.
    pub(super) fn forget_executions(&mut self) {
        self.steps.clear();
    }

    pub(super) fn has_state_changed(&self) -> bool {
        let mut states = self.steps.iter().flat_map(|step| &step.state).map(|(_, state)| &**state);
        states.next().is_some_and(|first| states.any(|state| difference([first, state]).is_some()))
    }
}

/// Notes a finding at this position of the log, or else at its end. The first one counts.
pub(super) fn report(cause: Cause, position: Option<usize>, detail: String) {
    with(|recorder| {
        let commands = recorder
            .commands
            .iter()
            .take(position.unwrap_or(usize::MAX))
            .map(|(input, _)| input.text.clone());
        recorder.failure.get_or_insert_with(|| Failure {
            cause,
            seed: Some(recorder.seed),
            commands: commands.collect(),
            detail,
        });
    });
}

/// Ends the run if there is a finding. It must not be called within a replica, which would catch
/// the unwinding.
pub(super) fn check() {
    if with(|recorder| recorder.failure.is_some()) {
        resume_unwind(Box::new(Found));
    }
}

/// Ends the run with a finding.
pub(super) fn abort(cause: Cause, position: Option<usize>, detail: String) -> ! {
    report(cause, position, detail);
    resume_unwind(Box::new(Found))
}

/// Calls code of the user, and reports its panic.
pub(super) fn guard<T>(what: &str, position: usize, work: impl FnOnce() -> T) -> Option<T> {
    let result = catch_unwind(AssertUnwindSafe(work));
    result
        .map_err(|panic| {
            report(
                Cause::Panic,
                Some(position),
                format!("{what} has panicked: {}", message(&*panic)),
            )
        })
        .ok()
}

/// Like [`guard`], outside of a replica.
pub(super) fn require<T>(what: &str, position: usize, work: impl FnOnce() -> T) -> T {
    guard(what, position, work).unwrap_or_else(|| resume_unwind(Box::new(Found)))
}

/// How many commands were executed so far.
pub(super) fn length() -> usize {
    with(|recorder| recorder.commands.len())
}

pub(super) fn count_transfer() {
    with(|recorder| recorder.transfers += 1);
}

fn compare(
    what: &str,
    position: usize,
    origin: Origin,
    value: Box<dyn Value>,
    field: fn(&mut Step) -> &mut Seen,
) {
    let finding = with(|recorder| {
        recorder.steps.resize_with(recorder.steps.len().max(position + 1), Step::default);
        match field(&mut recorder.steps[position]) {
            Some((first, expected)) => Some((*first, difference([&**expected, &*value])?)),
            unseen => {
                *unseen = Some((origin, value));
                None
            }
        }
    });
    let Some((first, [expected, found])) = finding else { return };
    let cause = match first.max(origin) {
        Origin::Initial if position == 0 => Cause::InitialState,
        Origin::Initial => Cause::NonDeterministic,
        Origin::Restart => Cause::Restart,
        Origin::Snapshot => Cause::Snapshot,
    };
    let other = if first == origin { "another one" } else { origin.describe() };
    report(
        cause,
        Some(position),
        format!("the {what} differ\n  {}: {expected}\n  {other}: {found}", first.describe()),
    );
}

/// Compares a state that has executed so many commands.
pub(super) fn compare_state(state: &dyn Any, position: usize, origin: Origin) {
    let Observer(observe) = with(|recorder| recorder.observer.clone());
    if let Some(value) = guard("the observer", position, || observe(state)) {
        compare("states", position, origin, value, |step| &mut step.state);
    }
}

/// The command at this position, which counts from 1.
fn command(position: usize, entry: &Entry) -> Option<Vec<u8>> {
    if length() + 1 == position {
        let (draw, mut random) = with(|recorder| (recorder.draw.clone(), recorder.random.clone()));
        let input = guard("the generator", 0, || draw(position - 1, &mut random))?;
        with(|recorder| {
            recorder.random = random;
            recorder.commands.push((input, *entry));
        });
    }
    let bytes = with(|recorder| Some(recorder.commands.get(position - 1)?.0.bytes.clone()))?;
    bytes.map_err(|error| report(Cause::Command, Some(position), error)).ok()
}

/// Executes the command at this position, and compares the answer and the state. `apply` reports
/// its own errors.
pub(super) fn execute<S: 'static, A: Value>(
    state: &mut S,
    (position, origin): (usize, Origin),
    entry: &Entry,
    apply: impl FnOnce(&mut S, &[u8]) -> Option<A>,
) {
    if let Some(answer) = command(position, entry)
        .and_then(|bytes| guard("`apply`", position, || apply(state, &bytes))?)
    {
        compare("answers", position, origin, Box::new(answer), |step| &mut step.answer);
        compare_state(state, position, origin);
    }
}

/// Decodes a command anew for each copy, as replicas do.
pub(super) fn decode<C: Serialize + DeserializeOwned>(bytes: &[u8], position: usize) -> Option<C> {
    decode_command(bytes, &[], &mut |_| ())
        .map_err(|error| report(Cause::Command, Some(position), error.to_string()))
        .ok()
}
