//! Sort inference: which sort every variable has.
//!
//! The attributes see tokens, not types, so the text they write is untyped. rustc has type-checked
//! the native copy; this module finds the sorts again, by unification, from the sorts of fields,
//! messages, parameters and inputs. All functions of an algorithm are solved together. A method
//! call whose receiver is not known yet waits until it is.
//!
//! Worked example: in `s.exists_value(|v| s.count(|i| s[i].x == *v) > 0)` the closure's `v` starts
//! as an unknown ?1; `s[i]` is the state, `s[i].x` has the sort of the field, and `==` makes ?1 the
//! same. That sort is what `exists_value` ranges over, so it is written into the closure
//! ([`Lambda::sorts`](heardof_model::ir::Lambda::sorts)).

pub(crate) mod bodies;
mod collections;
mod copied;
mod data;
mod derived;
pub(crate) mod dropped;
mod exhaustive;
pub(crate) mod fragment;
mod instances;
mod methods;
pub(crate) mod missing;
mod numbers;
pub(crate) mod ordering;
mod overridden;
mod pending;
pub(crate) mod resolution;
pub(crate) mod standard;
#[cfg(test)]
mod tests;
pub(crate) mod ty;
pub mod typing;
mod written;

use heardof_model::datum::Sort;
use heardof_model::declarations::Declarations;
use heardof_model::ir::ascription::{self, Ascription, Mark};
use heardof_model::ir::{
    Algorithm, Arm, Expr, ExprNode, Function, Lambda, Op, Pos, Speaks, SpecKind,
};
use pending::{Pending, Use};
use resolution::{Callee, Resolution};
use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use ty::Solver;
use typing::Signature;
use written::Generics;

pub use missing::MissingMember;
pub use ty::Ty;
pub use written::spell_out_types;

pub(crate) use collections::item_of;
pub(crate) use derived::infer_derived;
pub(crate) use methods::instance;
pub(crate) use numbers::calculates;
pub(crate) use written::written;

/// The most nodes in a type; a struct or enum counts as one. `let b = (a, a);` doubles a type.
const MAX_TYPE_SIZE: usize = 500;

/// The sorts of a text do not fit.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct SortError {
    /// The function.
    pub function: String,
    /// The place in the user's file, as near as known.
    pub at: Pos,
    /// What does not fit.
    pub message: String,
}

impl fmt::Display for SortError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "`{}`, {}: {}", self.function, self.at, self.message)
    }
}

impl std::error::Error for SortError {}

/// Infers every sort of `algorithm` and writes the sorts of closure parameters into the closures.
/// If the written types of `let` statements, literals and helpers decide nothing, they are removed.
pub fn infer(algorithm: &mut Algorithm) -> Result<(), SortError> {
    let inference = solve(algorithm)?;
    inference.check_operands()?;
    let mut sorts = vec![];
    visit(algorithm, &mut |e| {
        if let ExprNode::Lambda(closure) = &e.node {
            // These sorts are part of the fingerprint, in which an unconstrained integer is
            // `usize`.
            let sort = |ty| {
                inference
                    .solver
                    .sort(&inference.solver.settled_with(ty, &Ty::Nat), &inference.structs)
                    .unwrap_or(Sort::Unit)
            };
            sorts.push(inference.resolution.parameters(closure).iter().map(sort).collect());
        }
    });
    if let Some(erased) = ascription::erased(algorithm)
        && resolve(&erased)
            .is_ok_and(|without| types(&erased, &without) == types(algorithm, &inference.finish()))
    {
        *algorithm = erased;
    }
    let mut sorts = sorts.into_iter();
    for body in algorithm.bodies_mut() {
        body.walk_mut(&mut |e| {
            if let ExprNode::Lambda(closure) = &mut e.node {
                closure.sorts =
                    sorts.next().expect("both walks meet the closures in the same order");
            }
        });
    }
    Ok(())
}

/// As [`infer`], for IR that was lowered from Rust. Refuses what rustc gives another meaning than
/// inference does.
pub(crate) fn infer_lowered(
    algorithm: &mut Algorithm,
    declarations: &Declarations,
) -> Result<(), SortError> {
    let inference = solve(algorithm)?;
    inference.check_own_operations(algorithm, declarations)?;
    inference.check_generic_defaults(algorithm)?;
    inference.check_assumed_types(algorithm)?;
    let resolution = inference.finish();
    overridden::check_changed_places(algorithm.all_functions(), &resolution)?;
    instances::check(algorithm, &resolution, declarations)?;
    Erasure::of(algorithm, &resolution).apply(algorithm);
    infer(algorithm)
}

/// The same if only the last helper was just lowered. The other functions have lost their marks.
pub(crate) fn infer_last_helper(algorithm: &mut Algorithm) -> Result<(), SortError> {
    let resolution = resolve(algorithm)?;
    overridden::check_changed_places(algorithm.functions.last(), &resolution)?;
    Erasure::of(algorithm, &resolution).apply(algorithm);
    infer(algorithm)
}

/// What the types decide about the marks of the translation, in the order of the marks.
struct Erasure {
    have_values: Vec<bool>,
    of_sets: Vec<bool>,
}

impl Erasure {
    fn of(algorithm: &Algorithm, resolution: &Resolution<'_>) -> Erasure {
        let mut have_values = vec![];
        visit(algorithm, &mut |e| {
            if let Some((Mark::Statement, inner)) = e.mark() {
                have_values.push(resolution.ty(inner) != Some(&Ty::Unit));
            }
        });
        Erasure { have_values, of_sets: copied::of_sets(algorithm, resolution) }
    }

    fn apply(self, algorithm: &mut Algorithm) {
        copied::keep(algorithm, &self.of_sets);
        ascription::remove_marks(algorithm, &self.have_values);
    }
}

/// The sorts that some part of the text compares by order (`<`, `min`, `most_often`, `max_by_key`,
/// ..), equality aside.
pub fn ordered(algorithm: &Algorithm) -> Result<Vec<Sort>, SortError> {
    Ok(resolve(algorithm)?.ordered)
}

/// The types of all expressions of `algorithm`, and what its names refer to.
pub(crate) fn resolve(algorithm: &Algorithm) -> Result<Resolution<'_>, SortError> {
    Ok(solve(algorithm)?.finish())
}

/// The functions that an algorithm can call.
pub(crate) fn callable(algorithm: &Algorithm) -> impl Iterator<Item = &Function> {
    algorithm
        .functions
        .iter()
        .chain(algorithm.specs.iter().filter(|s| s.kind == SpecKind::Helper).map(|s| &s.function))
}

/// The types of the parameters of a marked function, in an algorithm with these parameters.
pub(super) fn spec_parameters(speaks: Speaks, parameters: &Ty) -> Vec<Ty> {
    match speaks {
        Speaks::State => vec![Ty::System],
        Speaks::Step => vec![Ty::System, Ty::System],
        Speaks::Heard => vec![Ty::HeardOf],
        Speaks::StateHeard => vec![Ty::System, Ty::HeardOf],
        Speaks::HeardTwice => vec![Ty::HeardOf, Ty::HeardOf],
        Speaks::Size => vec![Ty::Nat, parameters.clone()],
    }
}

fn visit<'a>(algorithm: &'a Algorithm, visit: &mut dyn FnMut(&'a Expr)) {
    algorithm
        .all_functions()
        .filter_map(|f| f.body.as_ref().ok())
        .for_each(|body| body.walk(visit));
}

/// The types of all expressions but the ascriptions, in order. As text, in which all unknowns are
/// equal.
fn types(algorithm: &Algorithm, resolution: &Resolution<'_>) -> Vec<String> {
    let mut types = vec![];
    visit(algorithm, &mut |e| {
        types.extend(resolution.ty(e).filter(|_| !e.is_ascription()).map(Ty::to_string))
    });
    types
}

fn solve(algorithm: &Algorithm) -> Inferred<Inference<'_>> {
    let mut inference = Inference::new(algorithm);
    inference.all(algorithm)?;
    inference.settle()?;
    inference.resolution.types.values().try_for_each(|ty| inference.check_size(ty))?;
    inference.check_aliases()?;
    inference.check_literals()?;
    inference.check_defaults()?;
    for (param, function, at) in &inference.ranged {
        if inference.solver.sort(param, &inference.structs).is_none() {
            let message = "the sort of the values quantified over is not known; write it on the \
                           closure: `|v: &V|`"
                .to_string();
            return Err(SortError { function: function.clone(), at: *at, message });
        }
    }
    Ok(inference)
}

/// An argument of a method: a value, or a closure with parameters and result.
#[derive(Clone, Debug)]
enum Arg {
    Value(Ty),
    Closure(Vec<Ty>, Ty),
}

/// What an operation demands of the sort that it works on.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
enum Demand {
    /// `<`, `min`, `most_often`, `max_by_key`, ..: an order.
    Order,
    /// `*`, `/`, ..: a number.
    Number,
    /// `+`, `-`: a number or a duration.
    Sum,
    /// A number as a pattern: no `u128`.
    Pattern,
    /// `join`, `leq`: a semilattice.
    Join,
    /// `Some(..)`, `Set::new()`, `(..)`: a value.
    Value,
    /// `Default::default()`, `unwrap_or_default`: a default value.
    Default,
}

/// A demand, and where it is made.
struct Demanded {
    is: Demand,
    of: Ty,
    function: String,
    at: Pos,
}

/// The types that the algorithm declares for itself.
struct OwnTypes {
    state: Ty,
    parameters: Ty,
    request: Ty,
    /// Whether a `*` or a `/` may have a `Duration` as an operand.
    has_durations: bool,
}

struct Inference<'a> {
    /// The types of the parameters of the closure that was entered last.
    closure: Vec<Ty>,
    solver: Solver,
    structs: BTreeMap<String, Sort>,
    generics: BTreeMap<String, Sort>,
    own: OwnTypes,
    /// The functions that texts may call, by name.
    signatures: BTreeMap<String, Signature>,
    /// Those of them that take `self`.
    methods: BTreeSet<String>,
    vars: Vec<(&'a str, Ty)>,
    function: String,
    at: Pos,
    pending: Vec<Pending<'a>>,
    demands: Vec<Demanded>,
    ranged: Vec<(Ty, String, Pos)>,
    /// Every `match`: its arms, and the sort of what they take apart.
    matches: Vec<(&'a [Arm], Ty, String, Pos)>,
    /// What was wrong in statements that were passed over; `None` if the first error ends it.
    passed: Option<Vec<SortError>>,
    literals: Vec<(u64, Ty, String, Pos)>,
    /// The unknowns that stand for written names which inference does not know, with those names.
    opaque: Vec<(Ty, String)>,
    instances: instances::Instances<'a>,
    /// The types of the elements of all arrays in sorts and written types.
    array_elements: Vec<Ty>,
    /// The result so far; its types still contain unknowns.
    resolution: Resolution<'a>,
}

type Inferred<T> = Result<T, SortError>;

fn collect(sort: &Sort, structs: &mut BTreeMap<String, Sort>) {
    match sort {
        _ if let Some(contents) = sort.as_btree() => collect(contents, structs),
        _ if let Some(parts) = sort.as_result() => parts.iter().for_each(|s| collect(s, structs)),
        _ if sort.is_duration() => {}
        Sort::Struct(name, fields) => {
            structs.insert(name.to_string(), sort.clone());
            fields.iter().for_each(|(_, s)| collect(s, structs));
        }
        Sort::Enum(name, variants) => {
            structs.insert(name.to_string(), sort.clone());
            variants.iter().flat_map(|(_, fields)| fields).for_each(|(_, s)| collect(s, structs));
        }
        Sort::Tuple(sorts) => sorts.iter().for_each(|s| collect(s, structs)),
        Sort::Option(s) | Sort::Set(s) => collect(s, structs),
        Sort::Map(k, v) => {
            collect(k, structs);
            collect(v, structs);
        }
        _ => {}
    }
}

/// The type of a parameter, if it is `self`: `T` in a function `T::name`, otherwise the state.
fn parameter(
    function: &Function,
    name: &str,
    state: &Sort,
    structs: &BTreeMap<String, Sort>,
) -> Option<Ty> {
    let owner = function.name.split_once("::").map_or(Some(state), |(owner, _)| structs.get(owner));
    owner.filter(|_| name == "self").map(Ty::of)
}

impl<'a> Inference<'a> {
    fn new(algorithm: &'a Algorithm) -> Self {
        let mut structs = BTreeMap::new();
        let sorts = algorithm.declared_sorts();
        sorts.iter().for_each(|s| collect(s, &mut structs));
        let mut solver = Solver::default();
        let mut signatures = BTreeMap::new();
        for f in callable(algorithm) {
            let params = f
                .params
                .iter()
                .map(|p| {
                    parameter(f, p, &algorithm.state, &structs).unwrap_or_else(|| solver.fresh())
                })
                .collect();
            signatures.insert(
                f.name.clone(),
                Signature { generics: vec![], params, result: solver.fresh() },
            );
        }
        let mut inference = Inference {
            generics: algorithm
                .generics
                .iter()
                .map(|(name, _, sort)| (name.clone(), sort.clone()))
                .collect(),
            methods: callable(algorithm)
                .filter(|f| f.params.first().is_some_and(|p| p == "self"))
                .map(|f| f.name.clone())
                .collect(),
            ..Self::around(
                [&algorithm.state, &algorithm.parameters, &algorithm.request],
                solver,
                structs,
                signatures,
            )
        };
        inference.own.has_durations =
            standard::mention_durations(sorts.iter().copied(), algorithm.all_functions());
        inference.array_elements =
            sorts.into_iter().flat_map(collections::array_elements).collect();
        inference.resolution.changing =
            callable(algorithm).map(|f| (f.name.as_str(), f.changed_parameters())).collect();
        inference
    }

    /// Before the first function, in a text with these sorts of state, parameters and request.
    fn around(
        [state, parameters, request]: [&Sort; 3],
        solver: Solver,
        structs: BTreeMap<String, Sort>,
        signatures: BTreeMap<String, Signature>,
    ) -> Self {
        Inference {
            array_elements: structs.values().flat_map(collections::array_elements).collect(),
            solver,
            structs,
            generics: BTreeMap::new(),
            own: OwnTypes {
                has_durations: false,
                state: Ty::of(state),
                parameters: Ty::of(parameters),
                request: Ty::of(request),
            },
            methods: signatures.keys().cloned().collect(),
            signatures,
            vars: vec![],
            function: String::new(),
            at: Pos::default(),
            pending: vec![],
            demands: vec![],
            ranged: vec![],
            matches: vec![],
            passed: None,
            literals: vec![],
            closure: vec![],
            opaque: vec![],
            instances: instances::Instances::default(),
            resolution: Resolution::default(),
        }
    }

    fn finish(self) -> Resolution<'a> {
        let Inference { solver, structs, demands, literals, mut resolution, .. } = self;
        let types = resolution.types.values_mut().chain(resolution.binders.values_mut());
        types
            .chain(resolution.ascribed.values_mut())
            .chain(resolution.closures.values_mut().flatten())
            .for_each(|ty| *ty = solver.settled(ty));
        let ordered = demands
            .iter()
            .filter(|d| d.is == Demand::Order)
            .filter_map(|d| solver.sort(&d.of, &structs));
        resolution.ordered = ordered.collect::<BTreeSet<Sort>>().into_iter().collect();
        resolution.literals = literals.iter().map(|(_, ty, ..)| solver.settled(ty)).collect();
        Resolution { structs, ..resolution }
    }

    /// Every function, in the order of [`Algorithm::all_functions`].
    fn all(&mut self, a: &'a Algorithm) -> Inferred<()> {
        let state = self.own.state.clone();
        self.one(&a.init, vec![Ty::of(&a.input), Ty::Context], state.clone())?;
        if let Some(f) = &a.halted {
            self.one(f, vec![state.clone()], Ty::Bool)?;
        }
        if let Some(f) = &a.coordinator {
            self.one(f, vec![Ty::Phase, Ty::Nat, self.own.parameters.clone()], Ty::Pid)?;
        }
        if let Some(f) = &a.faults {
            self.one(f, vec![self.own.parameters.clone()], Ty::Faults)?;
        }
        for round in &a.rounds {
            let message = Ty::of(&round.message);
            self.one(
                &round.send,
                vec![state.clone(), Ty::Context],
                Ty::Outbox(Box::new(message.clone())),
            )?;
            let mailbox = Ty::Mailbox(Box::new(message));
            self.one(&round.update, vec![state.clone(), mailbox.clone(), Ty::Context], Ty::Unit)?;
            if let Some(f) = &round.ready {
                self.one(f, vec![state.clone(), mailbox, Ty::Context], Ty::Progress)?;
            }
        }
        for f in &a.functions {
            if self.is_instantiated(f) {
                continue;
            }
            let Signature { params, result, .. } = self.signatures[&f.name].clone();
            self.one(f, params, result)?;
        }
        for spec in &a.specs {
            let params = match (spec.kind == SpecKind::Helper, spec.speaks) {
                (true, _) if self.is_instantiated(&spec.function) => continue,
                (true, _) => {
                    let Signature { params, result, .. } =
                        self.signatures[&spec.function.name].clone();
                    self.unify(&result, &Ty::Bool)?;
                    params
                }
                (false, speaks) => spec_parameters(speaks, &self.own.parameters),
            };
            self.one(&spec.function, params, Ty::Bool)?;
        }
        Ok(())
    }

    fn one(&mut self, f: &'a Function, params: Vec<Ty>, result: Ty) -> Inferred<()> {
        self.function.clone_from(&f.name);
        self.at = Pos::default();
        let Ok(body) = &f.body else { return Ok(()) };
        if f.params.len() != params.len() {
            return self.fail(format!(
                "{} parameters expected, found {}",
                params.len(),
                f.params.len()
            ));
        }
        self.vars.clear();
        f.params.iter().zip(params).for_each(|(name, ty)| self.bind(name, ty));
        let ty = self.expr(body)?;
        if result == Ty::Unit { Ok(()) } else { self.unify(&ty, &result) }
    }

    fn bind(&mut self, name: &'a str, ty: Ty) {
        self.resolution.binders.insert(name.as_ptr(), ty.clone());
        self.vars.push((name, ty));
    }

    /// The innermost variable with this name: the name at its binder, and its type.
    fn variable(&self, name: &str) -> Inferred<(&'a str, Ty)> {
        self.vars
            .iter()
            .rev()
            .find(|(n, _)| *n == name)
            .cloned()
            .map_or_else(|| self.fail(format!("`{name}` is not bound")), Ok)
    }

    fn fail<T>(&self, message: impl Into<String>) -> Inferred<T> {
        Err(SortError { function: self.function.clone(), at: self.at, message: message.into() })
    }

    fn unify(&mut self, a: &Ty, b: &Ty) -> Inferred<()> {
        if self.solver.unify(a, b) {
            return Ok(());
        }
        let (a, b) = (self.solver.settled(a), self.solver.settled(b));
        self.fail(format!("`{a}` and `{b}` are different types"))
    }

    fn demand(&mut self, is: Demand, of: &Ty) {
        self.demands.push(Demanded {
            is,
            of: of.clone(),
            function: self.function.clone(),
            at: self.at,
        });
    }

    fn expr(&mut self, e: &'a Expr) -> Inferred<Ty> {
        let outer = self.at;
        if e.at != Pos::default() {
            self.at = e.at;
        }
        let ty = match self.node(e) {
            // A fragment is only printed, so its ill-typed parts stay without a type.
            Err(_) if self.resolution.fragment.is_some() => self.solver.fresh(),
            result => result?,
        };
        self.check_size(&ty)?;
        self.resolution.types.insert(e, ty.clone());
        self.note_arithmetic(e);
        self.at = outer;
        Ok(ty)
    }

    fn check_size(&self, ty: &Ty) -> Inferred<()> {
        if self.solver.fits(ty, &mut { MAX_TYPE_SIZE }) {
            Ok(())
        } else {
            self.fail(format!("a type has more than {MAX_TYPE_SIZE} parts"))
        }
    }

    fn node(&mut self, e: &'a Expr) -> Inferred<Ty> {
        if let Some(receiver) = copied::receiver(e) {
            let receiver = self.expr(receiver)?;
            return self.used(&receiver, Use::Copied);
        }
        Ok(match &e.node {
            ExprNode::Nat(k) => self.literal(*k),
            ExprNode::Bool(_) => Ty::Bool,
            ExprNode::Unit => Ty::Unit,
            ExprNode::Var(name) => {
                let (binder, ty) = self.variable(name)?;
                self.resolution.uses.insert(e, binder.as_ptr());
                ty
            }
            ExprNode::Field(of, name) => {
                let of = self.expr(of)?;
                self.used(&of, Use::Field(name))?
            }
            ExprNode::Index(of, index) => {
                let (of, index) = (self.expr(of)?, self.expr(index)?);
                self.used(&of, Use::Index(index))?
            }
            ExprNode::Ascribe(Ascription::Mark(mark), inner) => {
                let ty = self.expr(inner)?;
                if *mark == Mark::Statement { Ty::Unit } else { ty }
            }
            ExprNode::Ascribe(Ascription::Type(subject, written), inner) => {
                self.ascribed(subject, written, inner)?
            }
            ExprNode::For { source, body, until } => {
                self.repetition(source, body, until.as_deref())?
            }
            ExprNode::Changing(changed, body) => {
                changed.iter().try_for_each(|variable| self.expr(variable).map(drop))?;
                self.expr(body)?
            }
            ExprNode::Call(name, args) => {
                let args = self.args(args)?;
                self.call(e, name, &args)?
            }
            ExprNode::Method(name, receiver, args) => {
                let receiver = self.expr(receiver)?;
                let args = self.args(args)?;
                self.used(&receiver, Use::Method(e, name, args))?
            }
            ExprNode::Op(op, a, b) => {
                let (a, b) = (self.expr(a)?, self.expr(b)?);
                self.operator(*op, a, b)?
            }
            ExprNode::Not(e) => {
                let ty = self.expr(e)?;
                let result = self.used(&ty, Use::Not)?;
                self.unify(&result, &ty)?;
                ty
            }
            ExprNode::Lambda(_) => return self.fail("expected a value, found a closure"),
            ExprNode::Struct(name, fields, base) => {
                self.structure(name, fields, base.as_deref())?
            }
            ExprNode::Variant(name, fields) => self.variant(name, fields)?,
            ExprNode::Tuple(es) => {
                let items: Vec<Ty> = es.iter().map(|e| self.expr(e)).collect::<Inferred<_>>()?;
                items.iter().for_each(|item| self.demand(Demand::Value, item));
                Ty::Tuple(items)
            }
            ExprNode::If(c, a, b) => self.branches(c, a, b)?,
            ExprNode::LetCond(pat, of) => {
                let of = self.expr(of)?;
                self.pattern(pat, &of)?;
                Ty::Bool
            }
            ExprNode::Match(of, arms) => self.arms(of, arms)?,
            ExprNode::Block(es) => {
                let scope = self.vars.len();
                let mut last = Ty::Unit;
                for e in es {
                    last = self.statement(e)?;
                }
                self.vars.truncate(scope);
                last
            }
            ExprNode::Let(pat, e) => {
                let ty = self.expr(e)?;
                self.pattern(pat, &ty)?;
                Ty::Unit
            }
            ExprNode::Set(place, e) => {
                let (place, e) = (self.expr(place)?, self.expr(e)?);
                self.unify(&place, &e)?;
                Ty::Unit
            }
        })
    }

    fn branches(&mut self, c: &'a Expr, a: &'a Expr, b: &'a Expr) -> Inferred<Ty> {
        let scope = self.vars.len();
        let c = self.expr(c)?;
        self.unify(&c, &Ty::Bool)?;
        let a = self.expr(a)?;
        self.vars.truncate(scope);
        let b = self.expr(b)?;
        self.vars.truncate(scope);
        self.unify(&a, &b)?;
        Ok(a)
    }

    fn arms(&mut self, of: &'a Expr, arms: &'a [Arm]) -> Inferred<Ty> {
        let of = self.expr(of)?;
        let result = self.solver.fresh();
        for arm in arms {
            let scope = self.vars.len();
            self.pattern(&arm.pat, &of)?;
            if let Some(guard) = &arm.guard {
                let guard = self.expr(guard)?;
                self.unify(&guard, &Ty::Bool)?;
            }
            let body = self.expr(&arm.body)?;
            self.unify(&result, &body)?;
            self.vars.truncate(scope);
        }
        self.matches.push((arms, of, self.function.clone(), self.at));
        Ok(result)
    }

    fn args(&mut self, args: &'a [Expr]) -> Inferred<Vec<Arg>> {
        let one = |e: &'a Expr| match &e.node {
            ExprNode::Lambda(l) => self.closure(l),
            _ => self.expr(e).map(Arg::Value),
        };
        args.iter().map(one).collect()
    }

    fn closure(&mut self, l: &'a Lambda) -> Inferred<Arg> {
        let scope = self.vars.len();
        let mut params = vec![];
        let generics =
            if self.is_in_instance() { Generics::Unknown } else { Generics::Instantiated };
        for (pat, written) in &l.params {
            let ty = self.written(written.as_deref().unwrap_or("_"), generics)?;
            self.pattern(pat, &ty)?;
            params.push(ty);
        }
        self.resolution.closures.insert(l, params.clone());
        self.closure.clone_from(&params);
        let result = self.expr(&l.body)?;
        self.vars.truncate(scope);
        Ok(Arg::Closure(params, result))
    }

    fn operator(&mut self, op: Op, a: Ty, b: Ty) -> Inferred<Ty> {
        if matches!(op, Op::Mul | Op::Div) && self.own.has_durations {
            return self.used(&a, Use::Product(op, b));
        }

        self.unify(&a, &b)?;
        match op {
            Op::And | Op::Or => {
                self.unify(&a, &Ty::Bool)?;
                Ok(Ty::Bool)
            }
            Op::Add | Op::Sub => {
                self.demand(Demand::Sum, &a);
                Ok(a)
            }
            Op::Mul | Op::Div | Op::Rem => {
                self.demand(Demand::Number, &a);
                Ok(a)
            }
            Op::Eq | Op::Ne => Ok(Ty::Bool),
            Op::Lt | Op::Le | Op::Gt | Op::Ge => {
                self.demand(Demand::Order, &a);
                Ok(Ty::Bool)
            }
        }
    }
}
