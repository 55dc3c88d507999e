//! Type checking of one function against the types that its author wrote.
//!
//! [`infer`](super::infer) trusts rustc and finds one sort for everything. Where a text was read
//! without rustc, each function is checked by itself first: its parameters and result have the
//! types written in its head, type parameters stand for nothing but themselves, and every error is
//! found, not only the first.
//!
//! Worked example: in `fn least<V: Value>(a: &V, b: &V) -> V { a.min(b).clone() }` the type
//! parameter `V` is the type `Ty::Named("V")`. `min` demands an order of it, which the [`Bounds`]
//! of `V` do not promise: write `V: Value + Ord`.

use super::standard::{mention_durations, no_arithmetic};
use super::ty::{DURATION, Solver};
use super::{
    Callee, Demand, Inference, Inferred, MissingMember, SortError, Ty, collect, exhaustive,
};
use heardof_model::datum::Sort;
use heardof_model::ir::{Arm, Expr, ExprNode, Function, Pat, Pos};
use std::collections::BTreeMap;

/// The types in the head of a function.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Signature {
    /// The names of its type parameters.
    pub generics: Vec<String>,
    /// Its parameters.
    pub params: Vec<Ty>,
    /// Its result.
    pub result: Ty,
}

impl Signature {
    /// The same with an unknown for each type parameter: what one call sees of it.
    pub(super) fn fresh(self, solver: &mut Solver) -> Signature {
        if self.generics.is_empty() {
            return self;
        }
        let unknowns: BTreeMap<&str, Ty> =
            self.generics.iter().map(|name| (name.as_str(), solver.fresh())).collect();
        let with = |ty: &Ty| ty.with(&|name| unknowns.get(name).cloned());
        Signature {
            params: self.params.iter().map(with).collect(),
            result: with(&self.result),
            generics: vec![],
        }
    }
}

/// What the author of a function wrote around it.
#[derive(Clone, Debug)]
pub struct Written {
    /// Sorts whose structs and enums it may name. A type parameter is a struct without fields.
    pub types: Vec<Sort>,
    /// The state of the algorithm.
    pub state: Sort,
    /// Its parameters.
    pub parameters: Sort,
    /// Its requests.
    pub request: Sort,
    /// The functions and methods that it may call.
    pub functions: BTreeMap<String, Signature>,
    /// The type parameters, with what is promised of them.
    pub generics: BTreeMap<String, Bounds>,
}

/// What the bounds of a type parameter promise.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct Bounds {
    /// `Ord`
    pub ordered: bool,
    /// `JoinSemilattice`
    pub joined: bool,
}

/// Everything that is wrong with the types of a function whose head says `params` and `result`.
pub fn check(
    function: &Function,
    params: Vec<Ty>,
    result: Ty,
    written: &Written,
) -> Vec<SortError> {
    let function = &super::bodies::running(function);
    let (mut inference, end) = infer(function, params, result, written);

    let mut errors = inference.passed.take().unwrap_or_default();
    errors.extend(end.err());
    // An unknown that an error left behind explains nothing.
    if errors.is_empty() {
        errors.extend(inference.unmet(written));
        errors.extend(inference.left_out());
        errors.extend(inference.check_literals().err());
    }
    errors
}

/// The methods that the function calls on the user's types, and that `written` does not have.
pub fn missing_methods(
    function: &Function,
    params: Vec<Ty>,
    result: Ty,
    written: &Written,
) -> Vec<MissingMember> {
    let function = &super::bodies::running(function);
    infer(function, params, result, written).0.resolution.missing
}

fn has_duration(ty: &Ty) -> bool {
    *ty == Ty::DURATION || ty.children().into_iter().any(has_duration)
}

/// Infers one function, and passes over the errors of its statements.
fn infer<'a>(
    function: &'a Function,
    params: Vec<Ty>,
    result: Ty,
    written: &Written,
) -> (Inference<'a>, Inferred<()>) {
    let mut structs = BTreeMap::new();
    let around = [&written.state, &written.parameters, &written.request];
    around.into_iter().chain(&written.types).for_each(|sort| collect(sort, &mut structs));
    let mut inference =
        Inference::around(around, Solver::default(), structs, written.functions.clone());
    inference.passed = Some(vec![]);

    let results = written.functions.values().map(|signature| &signature.result);
    inference.own.has_durations = params.iter().chain(results).any(has_duration)
        || mention_durations(around.into_iter().chain(&written.types), std::iter::once(function));

    let end = inference.one(function, params, result).and_then(|()| {
        // A type does not carry its arguments, so the result of a generic type's method stays
        // unknown until the whole algorithm is inferred.
        inference.resolve_pending()?;
        let is_generic_member = |name: &str| {
            name.contains("::")
                && written.functions.get(name).is_some_and(|f| !f.generics.is_empty())
        };
        let is_open = inference
            .resolution
            .callees
            .values()
            .any(|callee| matches!(callee, Callee::Helper(name) if is_generic_member(name)));
        if is_open { Ok(()) } else { inference.settle() }
    });
    (inference, end)
}

impl<'a> Inference<'a> {
    /// A statement of a block. If errors are passed over, what it binds is unknown, and the next
    /// statement is looked at.
    pub(super) fn statement(&mut self, e: &'a Expr) -> Inferred<Ty> {
        let (scope, outer) = (self.vars.len(), self.at);
        let result = self.expr(e);
        let (Err(_), Some(_)) = (&result, &self.passed) else { return result };
        self.pass_over(result.map(|_| ()))?;
        self.at = outer;
        self.vars.truncate(scope);
        if let ExprNode::Let(pat, _) = &e.node {
            self.unknown(pat);
        }
        Ok(self.solver.fresh())
    }

    /// Notes an error and goes on, or ends with it.
    pub(super) fn pass_over(&mut self, result: Inferred<()>) -> Inferred<()> {
        match (result, &mut self.passed) {
            (Err(error), Some(passed)) => {
                passed.push(error);
                Ok(())
            }
            (result, _) => result,
        }
    }

    fn unknown(&mut self, pat: &'a Pat) {
        match pat {
            Pat::Bind(name) | Pat::At(name, _) => {
                let ty = self.solver.fresh();
                self.vars.push((name, ty));
            }
            Pat::Tuple(pats) | Pat::Or(pats) => pats.iter().for_each(|p| self.unknown(p)),
            Pat::Variant(_, fields) | Pat::Struct(_, fields) => {
                fields.iter().for_each(|(_, p)| self.unknown(p))
            }
            Pat::Wild | Pat::Nat(_) | Pat::Bool(_) => {}
        }
    }

    /// Each `match` that has no arm for some value.
    fn left_out(&self) -> Vec<SortError> {
        let one = |(arms, of, function, at): &(&[Arm], Ty, String, Pos)| {
            let patterns: Vec<&Pat> =
                arms.iter().filter(|arm| arm.guard.is_none()).map(|arm| &arm.pat).collect();
            let value = exhaustive::left_out(&patterns, &self.solver.sort(of, &self.structs)?)?;
            let message = format!("this `match` has no arm for `{value}`; write one, or `_ => ..`");
            Some(SortError { function: function.clone(), at: *at, message })
        };
        self.matches.iter().filter_map(one).collect()
    }

    /// The demands that the types do not meet.
    fn unmet(&self, written: &Written) -> Vec<SortError> {
        let unmet = self.demands.iter().filter_map(|demanded| {
            let ty = self.solver.settled(&demanded.of);
            let message = match (demanded.is, &ty) {
                (_, Ty::Var(_))
                | (Demand::Default, _)
                | (Demand::Number | Demand::Sum | Demand::Pattern, Ty::Nat | Ty::Word(_))
                | (Demand::Sum, Ty::Named(DURATION)) => return None,
                (Demand::Value, ty) if ty.is_value() => return None,
                (Demand::Value, ty) if ty.as_iterator().is_some() => {
                    "an iterator cannot be stored; `collect` it into a `Vec`".to_string()
                }
                (Demand::Value, _) => {
                    format!("a `{ty}` argument can be queried, but not used as a value")
                }
                (Demand::Number | Demand::Sum | Demand::Pattern, _) => {
                    no_arithmetic(&ty).unwrap_or_else(|| format!("`{ty}` is not a number"))
                }
                (Demand::Order, ty) if !ty.is_value() => format!("a `{ty}` argument has no order"),
                (Demand::Order, _) => {
                    let name =
                        unordered(&self.solver.sort(&ty, &self.structs)?, &written.generics)?;
                    format!("`{name}` has no order; write `{name}: Value + Ord`")
                }
                (Demand::Join, Ty::Set(_)) => return None,
                (Demand::Join, Ty::Named(name))
                    if written.generics.get(*name).is_some_and(|b| b.joined) =>
                {
                    return None;
                }
                (Demand::Join, _) => format!(
                    "`{ty}` is not a join-semilattice; take a `Set`, or a type parameter `L: \
                     JoinSemilattice`"
                ),
            };
            Some(SortError { function: demanded.function.clone(), at: demanded.at, message })
        });
        unmet.collect()
    }
}

/// A type parameter inside `sort` that has no order.
pub fn unordered(sort: &Sort, generics: &BTreeMap<String, Bounds>) -> Option<String> {
    let inside = |sort: &Sort| unordered(sort, generics);
    match sort {
        Sort::Struct(name, _) if generics.contains_key(*name) => {
            (!generics[*name].ordered).then(|| name.to_string())
        }
        Sort::Struct(_, fields) => fields.iter().find_map(|(_, sort)| inside(sort)),
        Sort::Enum(_, variants) => {
            variants.iter().flat_map(|(_, fields)| fields).find_map(|(_, sort)| inside(sort))
        }
        Sort::Tuple(sorts) => sorts.iter().find_map(inside),
        Sort::Option(sort) | Sort::Set(sort) => inside(sort),
        Sort::Map(key, value) => inside(key).or_else(|| inside(value)),
        _ => None,
    }
}
