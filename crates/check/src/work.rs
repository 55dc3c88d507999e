//! Counts the work of a search, so that its budget ends at the same point on every machine.
//!
//! One unit is about a nanosecond of a release build. The engine spends a fixed amount whenever a
//! loop polls its signals, and [`Metered`] spends an amount for each call of the algorithm that
//! grows with the size of the values, and of the formula.
//!
//! Example: `update` costs about twice as much on a state with two logs of four entries as on a
//! state with three scalars.

use heardof_core::ir::adversary::visible;
use heardof_core::machine::wrapper::{Call, Wrapper};
use heardof_core::machine::{Interpreted, Machine, Moment, Stuck, Subject};
use heardof_core::mailbox::Mailbox;
use heardof_core::typed::{Builtin, Effects, Expr, Function, Node, Ty, Typed};
use heardof_core::{Datum, Outbox, Program};
use std::sync::atomic::AtomicU64;
use std::sync::atomic::Ordering::Relaxed;

/// The units of work in a second.
pub(crate) const PER_SECOND: u64 = 1_000_000_000;

/// One iteration of a loop of the engine.
pub(crate) const POLL: u64 = 250;

/// One call of the algorithm or its specification.
pub(crate) const CALL: u64 = 1_000;

/// Extending a partial heard-of assignment by one process, under a predicate that relates
/// processes.
pub(crate) const COMBINATION: u64 = 300;

/// One evaluation of a part of a formula or of a predicate.
pub(crate) const FRAGMENT: u64 = 600;

/// One look-up in a cache.
pub(crate) const LOOKUP: u64 = 20;

/// Working out and keeping the outcomes of a process, without the calls of the algorithm.
pub(crate) const SEAT: u64 = 600;

/// Applying one result of `update` to another state.
pub(crate) const PATCH: u64 = 80;

/// One scalar or container in the arguments of a call.
const NODE: u64 = 70;

/// One operation of a formula. It is low because `&&`, `||` and quantifiers skip most operations.
const OPERATION: u64 = 2;

/// No formula counts for more operations.
const MAX_OPERATIONS: u64 = 1 << 20;

/// Generating a successor and looking it up.
const SUCCESSOR: u64 = 100;

/// Renaming the stored ids of a successor, for each pair of processes.
const RENAMING: u64 = 20;

/// Storing a new state and judging it, if the verdicts are cached.
const STATE: u64 = 600;

/// One body of a closure or a helper, in an evaluation that has more than [`USUAL_INSTANCES`].
const INSTANCE: u64 = 10;

/// The other constants include so many bodies.
const USUAL_INSTANCES: u64 = 256;

/// The result of `evaluate`, and its work beyond that of a usual call. A formula that searches, such
/// as one for linearizability, costs far more than the size of its arguments suggests.
#[inline]
pub(crate) fn with_excess<T>(evaluate: impl FnOnce() -> T) -> (T, u64) {
    let before = Program::instances();
    let result = evaluate();
    (result, INSTANCE * (Program::instances() - before).saturating_sub(USUAL_INSTANCES))
}

/// The work for so many successors of so many states, without the calls of the algorithm. The stored
/// ids of so many processes are `renamed`.
#[inline]
pub(crate) fn of_rows(successors: u64, states: usize, renamed: usize) -> u64 {
    (SUCCESSOR + RENAMING * (renamed * renamed) as u64) * successors
        + (STATE + 2 * POLL) * states as u64
}

/// The work of one call of the algorithm outside the engine, which passes it no hidden field.
pub(crate) fn evaluation(state: &Datum, mailbox: &Mailbox<Datum>) -> u64 {
    let size = nodes(&visible(state)) + mailbox.values().map(nodes).sum::<u64>();
    (CALL + NODE * size) / 2
}

/// Whether the specification builds collections in nested loops, as a test of linearizability does.
pub(crate) fn has_searching_claim(text: &Interpreted) -> bool {
    let builds = |e: &Expr| {
        e.node.own_effects().contains(Effects::ASSIGNS)
            && e.children()
                .first()
                .is_some_and(|place| !matches!(place.ty, Ty::Bool | Ty::Nat | Ty::Word(_)))
    };
    let repeats = |e: &Expr, test: &dyn Fn(&Expr) -> bool| match &e.node {
        Node::For(each) => each.body.any(test),
        _ => false,
    };
    let searches = |outer: &Expr| repeats(outer, &|inner| repeats(inner, &builds));

    text.program().is_ok_and(|program| {
        let specs = program.typed().specs.iter().map(|spec| &spec.function);
        program.typed().reachable(specs).into_iter().any(|body| body.any(&searches))
    })
}

/// The work of one job, which runs on one thread at a time.
#[derive(Debug)]
pub(crate) struct Meter {
    limit: u64,
    spent: AtomicU64,
}

impl Meter {
    pub(crate) fn new(limit: u64) -> Meter {
        Meter { limit, spent: AtomicU64::new(0) }
    }

    /// Adds `work`, and returns whether the limit is exceeded.
    #[inline]
    pub(crate) fn spend(&self, work: u64) -> bool {
        let spent = self.spent().saturating_add(work);
        self.spent.store(spent, Relaxed);
        spent > self.limit
    }

    /// Adds the work for the successors of one state.
    pub(crate) fn expanded(&self, successors: u64, new_states: usize) {
        self.spend(SUCCESSOR * successors + STATE * new_states as u64);
    }

    #[inline]
    pub(crate) fn spent(&self) -> u64 {
        self.spent.load(Relaxed)
    }

    pub(crate) fn is_exceeded(&self) -> bool {
        self.spent() > self.limit
    }
}

/// A machine whose calls count as work.
pub(crate) struct Metered<'a> {
    machine: &'a dyn Machine,
    meter: &'a Meter,
    /// For each specification function: the work for its formula.
    formulas: Vec<u64>,
}

impl<'a> Metered<'a> {
    /// For systems of `n` processes. `text` is the algorithm of `machine`.
    pub(crate) fn new(
        machine: &'a dyn Machine,
        text: &Interpreted,
        n: usize,
        meter: &'a Meter,
    ) -> Self {
        let formulas = text.program().map_or(vec![], |program| {
            let (typed, mut helpers) = (program.typed(), vec![]);
            typed
                .specs
                .iter()
                .map(|spec| OPERATION * operations(typed, &spec.function, n as u64, &mut helpers))
                .collect()
        });
        Metered { machine, meter, formulas }
    }

    fn evaluated<T>(&self, evaluate: impl FnOnce() -> T) -> T {
        let (result, excess) = with_excess(evaluate);
        self.meter.spend(excess);
        result
    }

    fn call<'d>(&self, arguments: impl IntoIterator<Item = &'d Datum>) {
        self.meter.spend(CALL + NODE * arguments.into_iter().map(nodes).sum::<u64>());
    }
}

impl Wrapper for Metered<'_> {
    fn inner(&self) -> &dyn Machine {
        self.machine
    }
    fn before(&self, call: Call<'_>) {
        match call {
            Call::Init(value) | Call::Restart(value) => self.call([value]),
            Call::Ready(mailbox) => self.call(mailbox.values()),
            Call::Coordinator => _ = self.meter.spend(POLL),
            _ => self.call([]),
        }
    }
    fn on_send(&self, k: usize, state: &Datum, at: &Moment<'_>) -> Result<Outbox<Datum>, Stuck> {
        self.call([state]);
        self.evaluated(|| self.machine.send(k, state, at))
    }
    fn on_update(
        &self,
        k: usize,
        state: &Datum,
        mailbox: &Mailbox<Datum>,
        at: &Moment<'_>,
    ) -> Result<Datum, Stuck> {
        self.call(mailbox.values().chain([state]));
        self.evaluated(|| self.machine.update(k, state, mailbox, at))
    }
    fn on_holds(&self, spec: usize, of: Subject<'_>) -> Result<bool, Stuck> {
        self.meter.spend(self.formulas.get(spec).copied().unwrap_or(0));
        match of {
            Subject::State(system) | Subject::StateHeard(system, _) | Subject::Step(_, system) => {
                self.call(&system.now)
            }
            Subject::Heard(_) | Subject::HeardTwice(..) | Subject::Size(..) => self.call([]),
        }
        self.evaluated(|| self.machine.holds(spec, of))
    }
}

/// The operations of `function` if every quantifier visits all `n` processes. `known` has the
/// result for the helpers so far.
fn operations<'t>(
    typed: &'t Typed,
    function: &'t Function,
    n: u64,
    known: &mut Vec<(&'t Function, u64)>,
) -> u64 {
    fn of<'t>(typed: &'t Typed, e: &Expr, n: u64, known: &mut Vec<(&'t Function, u64)>) -> u64 {
        let inner: u64 = e.children().into_iter().map(|child| of(typed, child, n, known)).sum();
        let all = match &e.node {
            Node::Call(callee, _) => inner + operations(typed, typed.function(*callee), n, known),
            Node::Builtin(op, args) if op.effects().contains(Effects::QUANTIFIES) => {
                inner
                    * n.pow(
                        args.iter()
                            .filter_map(Expr::closure)
                            .map(|closure| closure.params.len() as u32)
                            .max()
                            .unwrap_or(0),
                    )
            }
            // Collections mostly have about as many elements as there are processes.
            Node::For(_) | Node::Builtin(Builtin::Consumer(_), _) => inner * n,
            _ => inner,
        };
        (all + 1).min(MAX_OPERATIONS)
    }
    if let Some((_, count)) = known.iter().find(|(other, _)| std::ptr::eq(*other, function)) {
        return *count;
    }
    let count = function.body.as_ref().map_or(0, |body| of(typed, body, n, known));
    known.push((function, count));
    count
}

/// The scalars and containers of a value.
pub(crate) fn nodes(value: &Datum) -> u64 {
    1 + match value {
        Datum::Tuple(items) | Datum::Struct(_, _, items) | Datum::Variant(_, _, _, items) => {
            items.iter().map(nodes).sum()
        }
        Datum::Option(Some(item)) => nodes(item),
        Datum::Set(items) => items.iter().map(nodes).sum(),
        Datum::Map(items) => items.iter().map(|(key, item)| nodes(key) + nodes(item)).sum(),
        _ => 0,
    }
}
