//! Symbolic evaluation of the typed program: expressions to [`Value`]s, paths to conditions.
//!
//! Evaluation proceeds as in the evaluator of the core, with terms for values. Both branches of a
//! choice are followed, and their assignments are merged. `path` holds the conditions under which
//! control reaches the expression. `known` also holds the premises of enclosing `implies`, and
//! simplifies formulas.
//!
//! The assignments of a guard, and of the right operand of `&&` or `||`, are merged like those of a
//! branch: see [`Eval::conditionally`]. A closure may assign only to its own variables: see
//! [`Eval::read_only`]. A branch that ends in a panic contributes nothing to the result.
//!
//! Worked example: in `if let Some(v) = mailbox.from(c) { p.x = v.clone(); }` the condition is
//! `c ∈ HO(i) ∧ has_vote(c)`, the pattern binds `v` to `vote(c)`, and the field `x` of `p` is
//! afterwards `if c ∈ HO(i) ∧ has_vote(c) then vote(c) else x(i)`.

use super::bounds::{Usage, check_value};
use super::simplify::under;
pub(super) use super::sources::Obligation;
use super::value::{Fit, Value, is_true, merge};
use super::world::{Lowered, Place, Trouble, World};
use crate::term::{Term, TermNode, Terms, Var};
use heardof_core::ir::objects::Unknown;
use heardof_core::ir::{Op, Pos};
use heardof_core::typed::{Arm, Builtin, Effects, Expr, Function, Lambda, Node, PanicOp, Variable};

/// The evaluating process and its round: what `ctx` stands for.
#[derive(Clone, Copy, Debug)]
pub(super) struct Moment {
    pub(super) id: Term,
    /// In `send`: the receiver.
    pub(super) receiver: Option<Term>,
    pub(super) place: Place,
    /// The round whose coin is meant; `None` in `init`.
    pub(super) step: Option<usize>,
}

/// The heard-of sets of one round.
#[derive(Clone, Copy, Debug)]
pub(super) struct Hearing {
    pub(super) step: usize,
    pub(super) place: Place,
}

/// What an operation computes from the elements that satisfy its closure.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum Quantifier {
    Forall,
    Exists,
    Count,
    /// The set of these elements.
    Collect,
}

impl Quantifier {
    /// The result over the values of `variables` that satisfy `among`. `Count` and `Collect` take
    /// one variable.
    pub(super) fn of(
        self,
        terms: &mut Terms,
        variables: &[Var],
        among: Term,
        holds: Term,
    ) -> Value {
        let body = if self == Quantifier::Forall {
            terms.implies(among, holds)
        } else {
            terms.and([among, holds])
        };
        match self {
            Quantifier::Forall => Value::Scalar(terms.forall(variables, body)),
            Quantifier::Exists => Value::Scalar(terms.exists(variables, body)),
            Quantifier::Count => {
                let set = terms.comprehension(variables[0], body);
                Value::Scalar(terms.card(set))
            }
            Quantifier::Collect => Value::Set(Some(terms.comprehension(variables[0], body))),
        }
    }
}

/// One evaluation. After an error it is not to be used any more: assumptions of where the error
/// occurred are still in place.
pub(super) struct Eval<'w, 'a> {
    pub(super) world: &'w mut World<'a>,
    pub(super) me: Option<Moment>,
    pub(super) systems: [Option<Place>; 2],
    pub(super) heard: [Option<Hearing>; 2],
    /// The variables bound around the expression.
    pub(super) scope: Vec<Var>,
    pub(super) known: Vec<Term>,
    path: Vec<Term>,
    /// The variables in scope, by id.
    vars: Vec<(u32, Value)>,
    /// How many of `vars` must not be assigned.
    read_only: usize,
    /// Whether what is evaluated has to be defined, or is evaluated for its value only.
    owes: bool,
    /// Whether `Roles::only` is taken to be defined. Only the atoms of a search do that.
    pub(super) trusts_roles: bool,
    /// How much of `scope` and of `path` obligations leave out: see [`Eval::deferring`].
    deferred: (usize, usize),
    /// How many side conditions and branches were skipped. Soundness does not depend on this
    /// count, but the names in stored certificates do: see [`Eval::formula_supposing`].
    pub(super) skipped: usize,
    pub(super) obligations: Vec<Obligation>,
    usage: Usage,
}

/// How much was assumed.
#[derive(Clone, Copy)]
pub(super) struct Mark(usize, usize);

pub(super) fn trouble<T>(at: Pos, what: impl Into<String>) -> Lowered<T> {
    Err(Trouble { at, what: what.into() })
}

/// An argument that is a closure according to the operation's row.
pub(super) fn closure(argument: &Expr) -> Lowered<&Lambda> {
    argument.closure().map_or_else(|| trouble(argument.at, "expected a closure"), Ok)
}

/// Whether no evaluation of `e` has a value.
fn always_panics(e: &Expr) -> bool {
    match &e.node {
        Node::Builtin(Builtin::Panic(PanicOp::Reached | PanicOp::Assertion), _) => true,
        Node::Block(items) => items.iter().any(always_panics),
        _ => false,
    }
}

impl<'w, 'a> Eval<'w, 'a> {
    pub(super) fn new(world: &'w mut World<'a>) -> Self {
        let (systems, heard) = ([None; 2], [None; 2]);
        let (scope, known, path, vars, read_only, deferred, obligations, usage) =
            Default::default();
        Eval {
            world,
            me: None,
            systems,
            heard,
            scope,
            known,
            path,
            vars,
            read_only,
            owes: true,
            trusts_roles: false,
            deferred,
            skipped: 0,
            obligations,
            usage,
        }
    }
    pub(super) fn terms(&mut self) -> &mut Terms {
        &mut self.world.terms
    }
    /// A shape that does not fit is reported where the expression stands.
    pub(super) fn fit<T>(&self, at: Pos, result: Fit<T>) -> Lowered<T> {
        result.map_err(|what| Trouble { at, what })
    }

    // Assumptions.

    /// What must hold for control to come to what follows.
    pub(super) fn assume(&mut self, t: Term) -> Mark {
        let mark = Mark(self.known.len(), self.path.len());
        let parts = self.world.terms.conjuncts(t);
        self.known.extend(&parts);
        self.path.extend(parts);
        mark
    }
    /// Whether control comes here only where `t` holds, as far as it shows.
    pub(super) fn comes_with(&self, t: Term) -> bool {
        self.known.contains(&t) && self.path.contains(&t)
    }
    /// The formula of `e`, simplified by `premise`. Control reaches `e` whether the premise holds
    /// or not.
    pub(super) fn formula_supposing(&mut self, premise: Term, e: &'a Expr) -> Lowered<Term> {
        // The values of assignments outlive the premise.
        if e.effects().contains(Effects::ASSIGNS) {
            return self.formula(e);
        }
        let (mark, skipped) = (Mark(self.known.len(), self.path.len()), self.skipped);
        let owes = std::mem::replace(&mut self.owes, false);
        let parts = self.world.terms.conjuncts(premise);
        self.known.extend(parts);
        let formula = self.formula(e)?;
        self.release(mark);
        self.owes = owes;

        // Side conditions must hold without the premise, so a second evaluation collects them. The
        // first cannot tell whether there are any: the premise may have removed their code.
        // Certificates number variables and symbols in the order of their creation, and count
        // those of the second evaluation only if the first has skipped something.
        if owes && self.skipped > skipped {
            self.eval(e)?;
        } else if owes {
            self.collect_obligations(e)?;
        }
        Ok(formula)
    }
    /// Notes the obligations of `e`, which assigns nothing. If none is new, nothing changes.
    fn collect_obligations(&mut self, e: &'a Expr) -> Lowered<()> {
        let checkpoint = self.world.checkpoint();
        let mark = Mark(self.known.len(), self.path.len());
        let vars = self.vars.clone();
        let noted = self.obligations.len();

        self.eval(e)?;
        self.release(mark);
        self.vars = vars;

        // Outside the world, only a new obligation can still refer to a new term.
        if self.obligations.len() == noted {
            self.world.roll_back(checkpoint);
        }
        Ok(())
    }
    pub(super) fn release(&mut self, mark: Mark) {
        self.known.truncate(mark.0);
        self.path.truncate(mark.1);
    }
    pub(super) fn here(&mut self, t: Term) -> Term {
        let Eval { world, known, .. } = self;
        under(&mut world.terms, known, t)
    }
    /// Notes that `side` must hold here.
    pub(super) fn demand(&mut self, what: &'static str, at: Pos, side: Term) {
        self.owe(Obligation { what, at, formula: side, exact: true });
    }
    /// Notes that the formula of `obligation` must hold here.
    pub(super) fn owe(&mut self, obligation: Obligation) {
        if !self.owes {
            self.skipped += 1;
            return;
        }
        let side = self.here(obligation.formula);
        let (scope, path) =
            (self.scope[self.deferred.0..].to_vec(), self.path[self.deferred.1..].to_vec());
        let terms = self.terms();
        let premise = terms.and(path);
        let body = terms.implies(premise, side);
        let formula = terms.forall(&scope, body);
        let obligation = Obligation { formula, ..obligation };
        if !is_true(&self.world.terms, formula) && !self.obligations.contains(&obligation) {
            self.obligations.push(obligation);
        }
    }

    /// Returns the obligations of `work` instead of noting them. They are relative to the current
    /// scope and path, so that [`Eval::owe`] can note them later, once it is known whether Rust
    /// evaluates the code.
    pub(super) fn deferring<T>(
        &mut self,
        work: impl FnOnce(&mut Self) -> Lowered<T>,
    ) -> Lowered<(T, Vec<Obligation>)> {
        let deferred = std::mem::replace(&mut self.deferred, (self.scope.len(), self.path.len()));
        let outer = std::mem::take(&mut self.obligations);
        let result = work(self);
        self.deferred = deferred;
        // Also after an error: the obligations up to an error are demanded, and these have free
        // variables.
        let own = std::mem::replace(&mut self.obligations, outer);
        Ok((result?, own))
    }

    // Variables.

    pub(super) fn declare(&mut self, variable: &Variable, value: Value) {
        self.vars.push((variable.id, value));
    }
    /// The index of a variable in `vars`.
    fn slot(&self, at: Pos, variable: &Variable) -> Lowered<usize> {
        let slot = self.vars.iter().rposition(|(id, _)| *id == variable.id);
        slot.map_or_else(|| trouble(at, format!("`{}` is not bound", variable.name)), Ok)
    }
    /// The value of a variable, if it is in scope.
    pub(super) fn value_of(&self, variable: &Variable) -> Option<&Value> {
        self.vars.iter().rfind(|(id, _)| *id == variable.id).map(|(_, value)| value)
    }
    /// Evaluates code whose variables end with it.
    pub(super) fn scoped<T>(&mut self, work: impl FnOnce(&mut Self) -> Lowered<T>) -> Lowered<T> {
        let scope = self.vars.len();
        let result = work(self);
        self.vars.truncate(scope);
        result
    }
    /// Evaluates code that Rust runs only if `c` holds. Its assignments take effect only then; the
    /// variables that it binds stay.
    pub(super) fn conditionally<T>(
        &mut self,
        at: Pos,
        c: Term,
        work: impl FnOnce(&mut Self) -> Lowered<T>,
    ) -> Lowered<T> {
        let before = self.vars.clone();
        let result = work(self)?;
        for (k, (_, old)) in before.into_iter().enumerate() {
            if self.vars[k].1 != old {
                self.vars[k].1 = self.merged(at, c, self.vars[k].1.clone(), old)?;
                check_value(&self.world.terms, at, &self.vars[k].1)?;
            }
        }
        Ok(result)
    }
    /// Evaluates a closure. An assignment to a variable that is in scope now is an error there,
    /// because it would take effect exactly once.
    pub(super) fn read_only<T>(
        &mut self,
        work: impl FnOnce(&mut Self) -> Lowered<T>,
    ) -> Lowered<T> {
        let outer = std::mem::replace(&mut self.read_only, self.vars.len());
        let result = work(self);
        self.read_only = outer;
        result
    }
    pub(super) fn assign(&mut self, place: &'a Expr, value: Value) -> Lowered<()> {
        if let Node::Field(of, member) = &place.node {
            let mut whole = self.eval(of)?;
            *self.fit(place.at, whole.field_mut(member.index))? = value;
            return self.assign(of, whole);
        }
        let Some(variable) = place.variable() else {
            return trouble(place.at, "cannot assign to this expression");
        };
        self.overwrite(place.at, variable, value)
    }
    pub(super) fn overwrite(&mut self, at: Pos, variable: &Variable, value: Value) -> Lowered<()> {
        let slot = self.slot(at, variable)?;
        if slot < self.read_only {
            return trouble(
                at,
                format!("an assignment to `{}` inside a closure is unsupported", variable.name),
            );
        }
        check_value(&self.world.terms, at, &value)?;
        self.vars[slot].1 = value;
        Ok(())
    }

    // Functions.

    /// The value of a function's body, in a scope of its own.
    pub(super) fn call(&mut self, function: &'a Function, arguments: Vec<Value>) -> Lowered<Value> {
        Ok(self.run(function, arguments)?.0)
    }
    /// The same, and what its parameters are afterwards.
    pub(super) fn run(
        &mut self,
        function: &'a Function,
        arguments: Vec<Value>,
    ) -> Lowered<(Value, Vec<Value>)> {
        let body = match &function.body {
            Ok(body) => body,
            Err(reason) => {
                return trouble(Pos::default(), format!("`{}` is native: {reason}", function.name));
            }
        };
        if function.params.len() != arguments.len() {
            return trouble(
                body.at,
                format!("`{}` takes {} arguments", function.name, function.params.len()),
            );
        }
        if let Some(unknown) = Unknown::of(&function.name) {
            return Ok((self.of_any_object(unknown, &arguments)?, arguments));
        }
        let member = match self.only_member(function, &arguments)? {
            Some(member) if self.trusts_roles => return Ok((member, arguments)),
            member => member,
        };
        let parameters =
            function.params.iter().map(|variable| variable.id).zip(arguments).collect();
        let outer = std::mem::replace(&mut self.vars, parameters);
        let read_only = std::mem::take(&mut self.read_only);
        let result = self.eval(body).map(|value| member.unwrap_or(value));
        self.read_only = read_only;
        let inner = std::mem::replace(&mut self.vars, outer);
        Ok((result?, inner.into_iter().take(function.params.len()).map(|(_, v)| v).collect()))
    }
    pub(super) fn apply(
        &mut self,
        at: Pos,
        lambda: &'a Lambda,
        arguments: Vec<Value>,
    ) -> Lowered<Value> {
        self.within_closure(at, lambda, arguments, |eval| eval.eval(&lambda.body))
    }
    /// Evaluates the body of a closure with `work`.
    pub(super) fn within_closure<T>(
        &mut self,
        at: Pos,
        lambda: &'a Lambda,
        arguments: Vec<Value>,
        work: impl FnOnce(&mut Self) -> Lowered<T>,
    ) -> Lowered<T> {
        let scope = self.vars.len();
        let result = self.read_only(|eval| {
            for ((pattern, _), argument) in lambda.params.iter().zip(arguments) {
                eval.bind_irrefutable(at, pattern, argument)?;
            }
            work(eval)
        });
        self.vars.truncate(scope);
        result
    }
    /// Applies a closure that Rust calls only if `condition` holds.
    pub(super) fn apply_if(
        &mut self,
        at: Pos,
        condition: Term,
        function: &'a Expr,
        argument: Value,
    ) -> Lowered<Value> {
        let mark = self.assume(condition);
        let result = self.apply(at, closure(function)?, vec![argument])?;
        self.release(mark);
        Ok(result)
    }
    /// Quantifies a closure over the values of `variables` that satisfy `among`.
    pub(super) fn quantify(
        &mut self,
        at: Pos,
        quantifier: Quantifier,
        variables: &[Var],
        among: Term,
        test: &'a Lambda,
    ) -> Lowered<Value> {
        let arguments =
            variables.iter().map(|variable| Value::Scalar(self.terms().var(*variable))).collect();
        let holds = self.about_member(variables, among, |eval| eval.test(at, test, arguments))?;
        Ok(quantifier.of(self.terms(), variables, among, holds))
    }
    /// A closure's result as a formula.
    pub(super) fn test(
        &mut self,
        at: Pos,
        lambda: &'a Lambda,
        arguments: Vec<Value>,
    ) -> Lowered<Term> {
        let result = self.apply(at, lambda, arguments)?;
        let t = self.as_scalar(at, result)?;
        Ok(self.here(t))
    }

    // Expressions.

    pub(super) fn as_scalar(&self, at: Pos, value: Value) -> Lowered<Term> {
        match value {
            Value::Scalar(t) => Ok(t),
            _ => trouble(
                at,
                "a structured value where the prover supports only a truth value, number or \
                 process",
            ),
        }
    }
    pub(super) fn scalar(&mut self, e: &'a Expr) -> Lowered<Term> {
        let value = self.eval(e)?;
        self.as_scalar(e.at, value)
    }
    pub(super) fn formula(&mut self, e: &'a Expr) -> Lowered<Term> {
        let t = self.scalar(e)?;
        Ok(self.here(t))
    }

    /// `if c { a } else { b }`
    pub(super) fn merged(&mut self, at: Pos, c: Term, a: Value, b: Value) -> Lowered<Value> {
        let merged = merge(self.terms(), c, a, b);
        self.fit(at, merged)
    }

    /// Evaluates a part that counts as one more level of nesting.
    pub(super) fn nested<T>(
        &mut self,
        at: Pos,
        work: impl FnOnce(&mut Self) -> Lowered<T>,
    ) -> Lowered<T> {
        self.usage.enter(at)?;
        let result = work(self);
        self.usage.leave();
        result
    }

    pub(super) fn eval(&mut self, e: &'a Expr) -> Lowered<Value> {
        self.usage.enter(e.at)?;
        let result = self
            .eval_node(e)
            .and_then(|value| check_value(&self.world.terms, e.at, &value).map(|()| value));
        let result = result.map(|value| {
            if let Value::Scalar(t) = value { Value::Scalar(self.typed(&e.ty, t)) } else { value }
        });
        self.usage.leave();
        // The nearest known place.
        result.map_err(|trouble| {
            if trouble.at == Pos::default() { Trouble { at: e.at, ..trouble } } else { trouble }
        })
    }
    fn eval_node(&mut self, e: &'a Expr) -> Lowered<Value> {
        Ok(match &e.node {
            Node::Nat(k) => Value::Scalar(self.integer_literal(e, *k)?),
            Node::Bool(b) => Value::Scalar(self.terms().bool(*b)),
            Node::Unit => Value::Unit,
            Node::Var(variable) => self.vars[self.slot(e.at, variable)?].1.clone(),
            Node::Field(of, member) => {
                let of = self.eval(of)?;
                self.fit(e.at, of.field(member.index))?.clone()
            }
            Node::Index(system, process) => {
                let (place, process) = (self.system(system)?, self.scalar(process)?);
                self.state_of(e.at, place, process)?
            }
            Node::Call(callee, arguments) => {
                let arguments = self.eval_all(arguments)?;
                self.call(self.world.algorithm.function(*callee), arguments)?
            }
            Node::Builtin(op, arguments) => self.builtin(e, *op, arguments)?,
            Node::For(repeated) => self.repeat(e.at, repeated)?,
            Node::Op(op, a, b) => Value::Scalar(self.operation(e, *op, a, b)?),
            Node::LetCond(..) => Value::Scalar(self.closed_condition(e)?),
            Node::Not(inner) => {
                let t = self.formula(inner)?;
                Value::Scalar(self.terms().not(t))
            }
            Node::Lambda(_) => return trouble(e.at, "expected a value, found a closure"),
            Node::Construct(constructor, fields, base) => {
                self.construct(e, *constructor, fields, base.as_deref())?
            }
            Node::Tuple(items) => Value::Tuple(self.eval_all(items)?),
            Node::If(c, a, b) => self.choice(e.at, c, a, b)?.unwrap_or_else(|| self.undefined(e)),
            Node::Match(of, arms) => {
                let of = self.eval(of)?;
                self.arms(e.at, of, arms)?.unwrap_or_else(|| self.undefined(e))
            }
            Node::Block(items) => {
                let scope = self.vars.len();
                let mut last = Value::Unit;
                for item in items {
                    last = self.eval(item)?;
                }
                self.vars.truncate(scope);
                last
            }
            Node::Let(pattern, of) => {
                let value = self.eval(of)?;
                if let (Some(_), Value::Scalar(capacity)) = (e.reserved_capacity(), &value) {
                    self.demand_size(e, *capacity);
                }
                self.bind_irrefutable(e.at, pattern, value)?;
                Value::Unit
            }
            Node::Set(place, of) => {
                let value = self.eval(of)?;
                self.assign(place, value)?;
                Value::Unit
            }
        })
    }
    fn eval_all(&mut self, expressions: &'a [Expr]) -> Lowered<Vec<Value>> {
        expressions.iter().map(|e| self.eval(e)).collect()
    }

    /// A condition that guards nothing: its assumptions and variables end with it.
    pub(super) fn closed_condition(&mut self, e: &'a Expr) -> Lowered<Term> {
        let (scope, mark) = (self.vars.len(), Mark(self.known.len(), self.path.len()));
        let c = self.condition(e)?;
        self.release(mark);
        self.vars.truncate(scope);
        Ok(c)
    }

    /// A condition, with what it assumes and binds left in place for what it guards.
    pub(super) fn condition(&mut self, e: &'a Expr) -> Lowered<Term> {
        match &e.node {
            Node::Op(Op::And, a, b) => {
                self.usage.enter(e.at)?;
                let a = self.condition(a)?;
                let b = self.further_condition(a, b)?;
                self.usage.leave();
                Ok(self.terms().and([a, b]))
            }
            Node::LetCond(pattern, of) => {
                let value = self.eval(of)?;
                let c = self.bind(e.at, pattern, value)?;
                let c = self.here(c);
                self.assume(c);
                Ok(c)
            }
            _ => {
                let c = self.formula(e)?;
                self.assume(c);
                Ok(c)
            }
        }
    }

    /// A condition that Rust evaluates only if `earlier` holds.
    fn further_condition(&mut self, earlier: Term, e: &'a Expr) -> Lowered<Term> {
        // The variables of a pattern that cannot match may have no values.
        if self.world.terms.node(earlier) == &TermNode::Bool(false) {
            self.skipped += 1;
            return Ok(earlier);
        }
        if !e.effects().contains(Effects::ASSIGNS) {
            return self.condition(e);
        }
        self.conditionally(e.at, earlier, |eval| eval.condition(e))
    }

    /// The value of a branch; `None` if it ends in a panic.
    fn branch(&mut self, e: &'a Expr) -> Lowered<Option<Value>> {
        let value = self.eval(e)?;
        Ok((!always_panics(e)).then_some(value))
    }

    fn choice(&mut self, at: Pos, c: &'a Expr, a: &'a Expr, b: &'a Expr) -> Lowered<Option<Value>> {
        let (scope, mark) = (self.vars.len(), Mark(self.known.len(), self.path.len()));
        let c = self.condition(c)?;
        self.branches(at, c, (scope, mark), &mut |eval| eval.branch(a), &mut |eval| eval.branch(b))
    }

    /// Both branches of a choice, merged. `within` is what was in scope, and assumed, before the
    /// condition.
    fn branches(
        &mut self,
        at: Pos,
        c: Term,
        within: (usize, Mark),
        a: &mut dyn FnMut(&mut Self) -> Lowered<Option<Value>>,
        b: &mut dyn FnMut(&mut Self) -> Lowered<Option<Value>>,
    ) -> Lowered<Option<Value>> {
        let (scope, mark) = within;
        let before = self.vars[..scope].to_vec();
        self.skipped += usize::from(matches!(self.world.terms.node(c), TermNode::Bool(_)));
        let value_a =
            if self.world.terms.node(c) == &TermNode::Bool(false) { None } else { a(self)? };
        self.vars.truncate(scope);
        self.release(mark);
        if is_true(&self.world.terms, c) {
            return Ok(value_a);
        }
        let after_a = std::mem::replace(&mut self.vars, before);
        let not_c = self.terms().not(c);
        let mark = self.assume(not_c);
        let value_b = b(self)?;
        self.vars.truncate(scope);
        self.release(mark);
        let Some(value_a) = value_a else { return Ok(value_b) };
        let Some(value_b) = value_b else {
            self.vars = after_a;
            return Ok(Some(value_a));
        };
        for (k, (_, value)) in after_a.into_iter().enumerate() {
            if self.vars[k].1 != value {
                self.vars[k].1 = self.merged(at, c, value, self.vars[k].1.clone())?;
                check_value(&self.world.terms, at, &self.vars[k].1)?;
            }
        }
        self.merged(at, c, value_a, value_b).map(Some)
    }

    /// The arms in order; rustc has checked that one of them fits, which is demanded again where it
    /// does not show.
    fn arms(&mut self, at: Pos, of: Value, arms: &'a [Arm]) -> Lowered<Option<Value>> {
        let Some((arm, rest)) = arms.split_first() else {
            return trouble(at, "a match without arms");
        };
        let (scope, mark) = (self.vars.len(), Mark(self.known.len(), self.path.len()));
        let fits = self.bind(at, &arm.pat, of.clone())?;
        let mut c = self.here(fits);
        self.assume(c);
        if let Some(guard) = &arm.guard {
            let guard = self.further_condition(c, guard)?;
            c = self.terms().and([c, guard]);
        }
        if rest.is_empty() {
            self.release(mark);
            if arm.guard.is_some() || !is_true(&self.world.terms, fits) {
                self.demand("match", at, c);
            }
            self.assume(c);
            let value = if self.world.terms.node(fits) == &TermNode::Bool(false) {
                None
            } else {
                self.branch(&arm.body)?
            };
            self.vars.truncate(scope);
            self.release(mark);
            return Ok(value);
        }
        self.usage.enter(at)?;
        let value =
            self.branches(at, c, (scope, mark), &mut |eval| eval.branch(&arm.body), &mut |eval| {
                eval.arms(at, of.clone(), rest)
            });
        self.usage.leave();
        value
    }
}
