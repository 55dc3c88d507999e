//! Decomposes communication predicates, so that the adversary's choices are filtered process by
//! process.
//!
//! Worked example: `ho.uniform() && 3 * ho.min_len() > 2 * ho.n()` is the flag [`Rule::uniform`]
//! and the condition `3 * ho.of(p).len() > 2 * ho.n()` on each process.
//! `ho.forall_pairs(|p, q| ..)` relates two processes ([`Rule::two`]), if it reads the heard-of sets
//! of both. What has another shape is evaluated on complete assignments ([`Rule::whole`]), which is
//! only possible for small n.

mod universal;

use crate::error::CheckError;
use crate::hash::members;
use crate::inline::{conjuncts, fresh, inlined};
use crate::partial::{may_overflow, may_panic};
use heardof_core::heard_of::HeardOfData;
use heardof_core::ir::adversary::is_calm;
use heardof_core::ir::{Op, Speaks, SpecKind};
use heardof_core::machine::{Interpreted, Stuck, Subject};
use heardof_core::program::Fragment;
use heardof_core::system::SystemData;
use heardof_core::typed::{
    Builtin, Effects, Expr, FunctionOp, HeardOfOp, Node, Owner, Pattern, SetOp, Spec, Ty, Typed,
    Variable,
};
use heardof_core::{Pid, Program, Set};
use std::rc::Rc;
use universal::Condition;

/// The most variables of one predicate that are replaced by their terms. Each may double its size.
const MAX_ALIASES: usize = 8;

/// Which late messages and restarts a round may have.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Default)]
pub(crate) enum Disturbance {
    /// Whatever the algorithm declares.
    #[default]
    Any,
    /// Only restarts: the run has had all its late messages.
    Restarts,
    /// None: the round belongs to a good phase.
    Calm,
    /// Only late messages: the limits exclude a restart, or a round is compared with one.
    LateMessages,
    /// Both, but the application makes no request. It serves to compare a round with one.
    WithoutRequests,
}

/// What restricts the adversary in a round.
#[derive(Clone, Default)]
pub(crate) struct Rule {
    /// Conditions on what each process hears.
    one: Vec<Part>,
    /// Conditions on what a certain process hears: the condition, the process.
    at: Vec<(Part, Part)>,
    /// Conditions on what two processes hear.
    pub two: Vec<Part>,
    /// All processes hear the same set.
    pub uniform: bool,
    /// Conditions on the kernel of the round, and on nothing else that is heard.
    pub kernel: Vec<Part>,
    /// Conditions of another shape.
    pub whole: Vec<Part>,
    /// The predicates as they are written.
    written: Vec<Part>,
    /// Whether messages may be late and processes may restart.
    pub disturbance: Disturbance,
    /// Some condition reads a coin.
    pub coins: bool,
    /// Some condition reads the state.
    pub reads_state: bool,
    /// Some condition on two processes reads the state: else which of their choices go together is
    /// the same in every state.
    pub pairs_read_state: bool,
    /// If every condition that reads the state reads no heard-of set: the rule without these
    /// *guards*. Its results can be cached.
    pub unguarded: Option<Box<Rule>>,
    /// The numbers of the predicates, unless one reads an initial state.
    specs: Option<Vec<usize>>,
    /// The state that the conditions read in place of the present one.
    bound: Option<Rc<SystemData>>,
}

/// A part of a predicate, as a function of the processes that it is about.
#[derive(Clone)]
pub(crate) struct Part {
    code: Rc<Fragment>,
    /// How many processes it takes.
    arity: usize,
    reads_state: bool,
    /// An earlier conjunct may prevent its evaluation.
    is_guarded: bool,
}

/// A predicate that the checker cannot use.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) struct Unsupported {
    /// Its name.
    pub predicate: String,
    /// Why not, and what to write instead.
    pub why: String,
}

impl From<Unsupported> for CheckError {
    fn from(Unsupported { predicate, why }: Unsupported) -> CheckError {
        CheckError::Unsupported { what: format!("the predicate `{predicate}` {why}") }
    }
}

impl Rule {
    /// The rule made of these predicates.
    pub(crate) fn of<'a>(
        program: &Program,
        specs: impl Iterator<Item = &'a Spec>,
    ) -> Result<Rule, Unsupported> {
        let (calm, specs): (Vec<&Spec>, Vec<&Spec>) =
            specs.partition(|spec| is_calm(&spec.function.name));
        let mut rule = Rule::decomposed(program, &specs)?;
        if !calm.is_empty() {
            rule.disturbance = Disturbance::Calm;
        }

        let at = rule.at.iter().flat_map(|(part, process)| [part, process]);
        let on_choices = rule
            .one
            .iter()
            .filter(|part| part.arity > 0)
            .chain(at)
            .chain(&rule.two)
            .chain(&rule.kernel)
            .chain(&rule.whole);
        let reading_state = on_choices.filter(|part| part.reads_state).count();
        if rule.reads_state && reading_state == 0 {
            let mut rest = Rule { reads_state: false, ..Rule::decomposed(program, &specs)? };
            rest.disturbance = rule.disturbance;
            rest.one.retain(|part| !part.reads_state);
            rule.unguarded = Some(Box::new(rest));
        }

        let number = |spec: &&Spec| {
            let number = program.typed().specs.iter().position(|other| std::ptr::eq(other, *spec));
            number.filter(|_| !spec.function.effects().contains(Effects::INITIAL_STATE))
        };
        rule.specs = specs.iter().map(number).collect();
        Ok(rule)
    }

    /// The same rule without late messages and restarts.
    pub(crate) fn calm(self) -> Rule {
        let unguarded = self.unguarded.map(|rest| Box::new(rest.calm()));
        Rule { disturbance: Disturbance::Calm, unguarded, ..self }
    }

    /// The rule that always admits what this one admits in `system`.
    pub(crate) fn bound_to(&self, system: SystemData) -> Rule {
        let bound = Some(Rc::new(system));
        Rule { reads_state: false, pairs_read_state: false, bound, ..self.clone() }
    }

    /// Whether its conditions read a fixed state.
    pub(crate) fn is_bound(&self) -> bool {
        self.bound.is_some()
    }

    /// The numbers of its predicates, unless one reads an initial state.
    pub(crate) fn specs_of_current_states(&self) -> Option<&[usize]> {
        self.specs.as_deref()
    }

    /// How many conditions [`Rule::admits_one`] may evaluate.
    pub(crate) fn conditions_on_one(&self) -> u64 {
        (self.one.len() + self.two.len() + self.at.len()) as u64
    }

    fn seen<'a>(&'a self, view: View<'a>) -> View<'a> {
        View { system: self.bound.as_deref().or(view.system), ..view }
    }

    fn decomposed(program: &Program, specs: &[&Spec]) -> Result<Rule, Unsupported> {
        let mut rule = Rule::default();
        for spec in specs {
            let unsupported = |why: String| Unsupported { predicate: spec.name.clone(), why };
            let reason = |reason: &String| {
                unsupported(format!("is native ({reason}) and cannot be analysed"))
            };
            let body = spec.function.body.as_ref().map_err(reason)?;
            match spec.speaks {
                Speaks::Heard => {}
                Speaks::StateHeard => rule.reads_state = true,
                Speaks::HeardTwice => {
                    return Err(unsupported(
                        "relates several rounds; write it over one round, or with `kernel_before`"
                            .into(),
                    ));
                }
                Speaks::State | Speaks::Step | Speaks::Size => {
                    return Err(unsupported("does not refer to heard-of sets".into()));
                }
            }
            let body = inlined(program.typed(), body);
            let make = |vars: &[Variable], body: &Expr, is_guarded| Part {
                is_guarded,
                code: Fragment::new(program, spec.speaks, &spec.function.params, vars, body).into(),
                arity: vars.len(),
                reads_state: body.any(&|e| e.ty == Ty::System),
            };
            rule.coins |= body.effects().contains(Effects::COIN);
            rule.written.push(make(&[], &body, false));
            let body = without_aliases(body);
            for (k, part) in independent_conjuncts(program.typed(), &body).into_iter().enumerate() {
                rule.add(program.typed(), part, &|vars, body| make(vars, body, k > 0));
            }
        }
        rule.pairs_read_state = rule.two.iter().any(|part| part.reads_state);
        Ok(rule)
    }

    /// Whether it restricts nothing.
    pub(crate) fn is_trivial(&self) -> bool {
        self.one.is_empty() && self.at.is_empty() && self.is_local()
    }

    /// Whether it only restricts each process by itself.
    pub(crate) fn is_local(&self) -> bool {
        self.two.is_empty() && !self.uniform && self.kernel.is_empty() && self.whole.is_empty()
    }

    fn add(&mut self, typed: &Typed, part: &Expr, make: &dyn Fn(&[Variable], &Expr) -> Part) {
        if hearers(part).is_some_and(|hearers| hearers.is_empty()) {
            self.one.push(make(&[], part));
        } else if on_variable(part, HeardOfOp::Uniform).is_some() {
            self.uniform = true;
        } else if let Some(conditions) = universal::conditions(typed, part) {
            for condition in conditions {
                match condition {
                    Condition::Each(p, body) => self.one.push(make(&[p], &body)),
                    Condition::Pairs(pair, body) => self.two.push(make(&pair, &body)),
                    Condition::Named { body, process } => {
                        self.at.push((make(&[], &body), make(&[], &process)))
                    }
                }
            }
        } else if is_of_each(part) {
            self.one.push(make(&[fresh(0)], &for_one_process(part, fresh(0))));
        } else if reads_kernel_only(part) {
            self.kernel.push(make(&[], part));
        } else if let Some(process) = only_process(part).filter(|_| is_named_alone(typed, part)) {
            self.at.push((make(&[], part), make(&[], process)));
        } else {
            self.whole.push(make(&[], part));
        }
    }

    /// Whether process `p`, hearing what `ho` says it hears, satisfies its conditions: those that
    /// read the state, or the others.
    pub(crate) fn admits_one(
        &self,
        text: &Interpreted,
        view: View<'_>,
        p: Pid,
        of_state: bool,
    ) -> Result<bool, Stuck> {
        let view = self.seen(view);
        let now = |part: &&Part| part.reads_state == of_state;
        for part in self.one.iter().filter(now) {
            if !part.holds(text, view, &[p])? {
                return Ok(false);
            }
        }
        // Pairs are any two processes, equal ones included.
        for part in self.two.iter().filter(now) {
            if !part.holds(text, view, &[p, p])? {
                return Ok(false);
            }
        }
        for (part, process) in self.at.iter().filter(|(part, _)| now(&part)) {
            if process.process(text, view)? == p && !part.holds(text, view, &[])? {
                return Ok(false);
            }
        }
        Ok(true)
    }

    /// Whether two processes, hearing what `ho` says they hear, satisfy the conditions on pairs,
    /// both ways round.
    pub(crate) fn admits_two(
        &self,
        text: &Interpreted,
        view: View<'_>,
        p: Pid,
        q: Pid,
    ) -> Result<bool, Stuck> {
        let view = self.seen(view);
        for part in &self.two {
            for pair in [[p, q], [q, p]] {
                if !part.holds(text, view, &pair)? {
                    return Ok(false);
                }
            }
        }
        Ok(true)
    }

    /// Whether some condition is on what a certain process hears.
    pub(crate) fn names_one(&self) -> bool {
        !self.at.is_empty()
    }

    /// Whether the conditions on processes that do not take part are satisfied. If no process takes
    /// part, the whole predicates are evaluated as written.
    pub(crate) fn admits_absent(&self, text: &Interpreted, view: View<'_>) -> Result<bool, Stuck> {
        let view = self.seen(view);
        if view.heard.active.is_empty() {
            for part in &self.written {
                if !part.holds(text, view, &[])? {
                    return Ok(false);
                }
            }
            return Ok(true);
        }
        for (part, process) in &self.at {
            let p = process.process(text, view)?;
            if !view.heard.active.contains(&p)
                && !view.heard.byzantine.contains(&p)
                && !part.holds(text, view, &[])?
            {
                return Ok(false);
            }
        }
        Ok(true)
    }

    /// Whether a complete assignment satisfies the conditions on its kernel and those of another
    /// shape.
    pub(crate) fn admits_whole(&self, text: &Interpreted, view: View<'_>) -> Result<bool, Stuck> {
        let view = self.seen(view);
        for part in self.kernel.iter().chain(&self.whole) {
            if !part.holds(text, view, &[])? {
                return Ok(false);
            }
        }
        Ok(true)
    }
}

/// What a predicate is evaluated on.
#[derive(Clone, Copy)]
pub(crate) struct View<'a> {
    /// The state before the round; needed where a predicate reads it.
    pub system: Option<&'a SystemData>,
    /// The heard-of sets.
    pub heard: &'a HeardOfData,
}

impl<'a> View<'a> {
    fn subject(self, with_state: bool) -> Subject<'a> {
        self.system
            .filter(|_| with_state)
            .map_or(Subject::Heard(self.heard), |system| Subject::StateHeard(system, self.heard))
    }
}

impl Part {
    fn holds(&self, text: &Interpreted, view: View<'_>, processes: &[Pid]) -> Result<bool, Stuck> {
        self.code
            .holds(text.program()?, view.subject(self.reads_state), &processes[..self.arity])
            .map_err(|why| match why {
                // The conjuncts are evaluated apart, so this panic may be one that the predicate as
                // a whole avoids.
                Stuck::Underflow | Stuck::Overflow | Stuck::DivisionByZero if self.is_guarded => {
                    Stuck::Sort(format!(
                        "{why} after a `&&` in a predicate; put that conjunct first, or guard it \
                         with `if`"
                    ))
                }
                why => why,
            })
    }
    fn process(&self, text: &Interpreted, view: View<'_>) -> Result<Pid, Stuck> {
        self.code.process(text.program()?, view.subject(self.reads_state))
    }
}

/// The predicates of round `k` of the phase: every `#[safety]`, and for a good phase of `stage` the
/// `#[liveness]` ones that speak of it.
pub(crate) fn of_round<'a>(
    specs: &'a [Spec],
    round: &'a str,
    good_for: Option<usize>,
) -> impl Iterator<Item = &'a Spec> {
    specs.iter().filter(move |s| {
        s.kind == SpecKind::Safety || good_for.is_some_and(|stage| s.kind.constrains(stage, round))
    })
}

/// A set of process ids as a bit mask.
pub(crate) fn set_of(mask: u64) -> Set<Pid> {
    members(mask).map(Pid::new).collect()
}

/// The conjuncts of `e`, which a rule evaluates in any order. `e` stays whole if the order decides
/// whether one of them panics.
fn independent_conjuncts<'e>(typed: &Typed, e: &'e Expr) -> Vec<&'e Expr> {
    let panics = |e: &Expr| match e.node {
        Node::Call(callee, _) => {
            typed.reachable([typed.function(callee)]).into_iter().any(|body| body.any(&may_panic))
        }
        _ => may_panic(e),
    };
    // `ho.n() - ho.parameters().f` has the same result for all heard-of sets and states.
    let varies = |e: &Expr| reads_choices(e) || e.variable().is_some() && e.ty != Ty::HeardOf;
    let parts = conjuncts(e);
    let is_ordered = |part: &&Expr| {
        typed.reaches(part, &Expr::is_partial) || part.any(&|e| panics(e) && e.any(&varies))
    };
    if parts.iter().any(is_ordered) { vec![e] } else { parts }
}

/// The arguments of `e`, if it calls `op` on the predicate's parameter.
fn on_variable(e: &Expr, op: HeardOfOp) -> Option<&[Expr]> {
    e.call_of(op).filter(|args| args[0].variable().is_some())
}

/// Whether the node itself depends on the adversary's choices in this round, or on which processes
/// take part.
fn reads_choices(e: &Expr) -> bool {
    let is_about_heard = match &e.node {
        Node::Builtin(op, _) => op.owner() == Owner::HeardOf,
        Node::Call(_, args) => args.iter().any(|arg| arg.ty == Ty::HeardOf),
        _ => false,
    };
    is_about_heard
        && e.node
            .own_effects()
            .intersects(Effects::HEARD_BY_ONE | Effects::HEARD_BY_ALL | Effects::QUANTIFIES)
}

/// The process `p` of `ho.of(p)`, `ho.safe(p)` or `ho.coin(p)`.
fn hearer(e: &Expr) -> Option<&Expr> {
    match &e.node {
        Node::Builtin(op, args) if op.effects().contains(Effects::HEARD_BY_ONE) => args.get(1),
        _ => None,
    }
}

/// The processes whose heard-of sets or coins `e` reads; `None` if it reads those of all, or if a
/// helper may. A quantifier reads only which processes take part.
fn hearers(e: &Expr) -> Option<Vec<&Expr>> {
    let is_quantifier = |e: &Expr| matches!(e.node, Node::Builtin(op, _) if op.effects().contains(Effects::QUANTIFIES));
    let mut hearers = vec![];
    e.walk(&mut |e| hearers.extend((reads_choices(e) && !is_quantifier(e)).then(|| hearer(e))));
    hearers.into_iter().collect()
}

/// `body` with the variables replaced that only abbreviate a term, as `let c = ho.coordinator();`
/// does. Its conjuncts are then visible.
fn without_aliases(body: Expr) -> Expr {
    if body.effects().contains(Effects::ASSIGNS) {
        return body;
    }
    // A term that may panic must be evaluated where it stands.
    let is_plain = |e: &Expr| match &e.node {
        Node::Var(_) | Node::Field(..) | Node::Nat(_) => true,
        Node::Builtin(Builtin::HeardOf(_) | Builtin::Set(SetOp::Len), _) => true,
        Node::Op(..) => !may_panic(e) && !may_overflow(e),
        _ => false,
    };

    let mut budget = MAX_ALIASES;
    body.rewritten(&mut |e| {
        let Node::Block(statements) = &e.node else { return e };
        let mut rest = statements.clone();
        while let [first, _, ..] = rest.as_slice()
            && let Node::Let(Pattern::Bind(alias), term) = first.node.clone()
            && !term.any(&|e| !is_plain(e))
            && budget > 0
        {
            budget -= 1;
            let replace =
                &mut |e: Expr| if e.variable() == Some(&alias) { Expr::clone(&term) } else { e };
            rest = rest.drain(1..).map(|statement| statement.rewritten(replace)).collect();
        }

        match rest.as_slice() {
            [only] if e.ty == Ty::Bool => only.clone(),
            _ => e,
        }
    })
}

/// Whether the heard-of sets and coins in `e` are only those of `vars`.
fn reads_only(e: &Expr, vars: &[Variable]) -> bool {
    !e.any(&|e| {
        reads_choices(e)
            && !hearer(e).and_then(Expr::variable).is_some_and(|process| vars.contains(process))
    })
}

/// Whether `part` reads the choices by `ho.kernel()` only, and neither the state nor the
/// coordinator.
fn reads_kernel_only(part: &Expr) -> bool {
    !part.effects().contains(Effects::COORDINATOR)
        && !part.any(&|e| {
            e.ty == Ty::System || reads_choices(e) && e.call_of(HeardOfOp::Kernel).is_none()
        })
}

/// Whether `part` holds if and only if it holds [for each process](for_one_process). A guard before it
/// may read anything but the choices, as in `ho.round() > 0 || ho.min_len() > 1`.
fn is_of_each(part: &Expr) -> bool {
    match (&part.node, part.call_of(FunctionOp::Implies)) {
        (Node::Op(Op::Or, guard, rest), _) => reads_only(guard, &[]) && is_of_each(rest),
        (_, Some([guard, rest])) => reads_only(guard, &[]) && is_of_each(rest),
        _ => is_in_kernel(part) || bounds_min_len(part),
    }
}

/// Whether `part` is `ho.kernel().contains(t)`, which says that every process hears t.
fn is_in_kernel(part: &Expr) -> bool {
    part.call_of(SetOp::Contains).is_some_and(|args| {
        on_variable(&args[0], HeardOfOp::Kernel).is_some() && reads_only(&args[1], &[])
    })
}

/// Whether `part` is a lower bound on `ho.min_len()`, such as `k * ho.min_len() > e` or
/// `ho.min_len() == ho.n()`.
fn bounds_min_len(part: &Expr) -> bool {
    fn is_min_len(e: &Expr) -> bool {
        on_variable(e, HeardOfOp::MinLen).is_some()
    }
    fn monotone(e: &Expr) -> bool {
        let is_literal = |e: &Expr| matches!(e.node, Node::Nat(_));
        match &e.node {
            Node::Op(Op::Mul, a, b) => {
                (is_literal(a) && monotone(b)) || (is_literal(b) && monotone(a))
            }
            Node::Op(Op::Add, a, b) => {
                (monotone(a) && reads_only(b, &[])) || (monotone(b) && reads_only(a, &[]))
            }
            _ => is_min_len(e),
        }
    }
    let is_n = |e: &Expr| on_variable(e, HeardOfOp::N).is_some();
    match &part.node {
        // No heard-of set is larger than n, so this is `>=`.
        Node::Op(Op::Eq, a, b) => (is_min_len(a) && is_n(b)) || (is_min_len(b) && is_n(a)),
        Node::Op(Op::Gt | Op::Ge, a, b) | Node::Op(Op::Lt | Op::Le, b, a) => {
            monotone(a) && reads_only(b, &[])
        }
        _ => false,
    }
}

/// `part` with `ho.of(process)` for `ho.kernel()`, and `ho.of(process).len()` for `ho.min_len()`.
fn for_one_process(part: &Expr, process: Variable) -> Expr {
    part.clone().rewritten(&mut |e| {
        let Node::Builtin(Builtin::HeardOf(op @ (HeardOfOp::Kernel | HeardOfOp::MinLen)), args) =
            &e.node
        else {
            return e;
        };
        let process = Expr::new(Node::Var(process.clone()), Ty::Pid, e.at);
        let heard = Expr::new(
            Node::Builtin(HeardOfOp::Of.into(), vec![args[0].clone(), process]),
            Ty::Set(Box::new(Ty::Pid)),
            e.at,
        );
        if *op == HeardOfOp::Kernel {
            heard
        } else {
            Expr::new(Node::Builtin(SetOp::Len.into(), vec![heard]), Ty::Nat, e.at)
        }
    })
}

/// Whether `part` may become a condition on the process that it names. Such a condition is skipped if
/// that process is Byzantine, which would also skip what a quantifier says of the others.
fn is_named_alone(typed: &Typed, part: &Expr) -> bool {
    typed.faults.is_none() || !part.any(&|e| reads_choices(e) && hearer(e).is_none())
}

/// The term t, if the only heard-of set or coin in `part` is that of t, and t has no other variable
/// than the heard-of sets.
fn only_process(part: &Expr) -> Option<&Expr> {
    let hearers = hearers(part)?;
    let first = *hearers.first()?;
    let is_closed =
        reads_only(first, &[]) && !first.any(&|e| e.variable().is_some() && e.ty != Ty::HeardOf);
    // A second variable for the heard-of sets may be bound inside `part`.
    let is_direct = !part.any(&|e| {
        matches!(&e.node, Node::Let(..) | Node::LetCond(..) | Node::Match(..))
            && e.children()[0].ty == Ty::HeardOf
    });
    (is_closed && is_direct && hearers.iter().all(|hearer| *hearer == first)).then_some(first)
}
