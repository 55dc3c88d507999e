//! Which type arguments a proof covers. That follows from what the code does with the values,
//! because a bound can have any name.
//!
//! For example, `x.max(V::default())` is `x` for `u64`, but not for `i64`.

use heardof_core::Sort;
use heardof_core::ir::sorts::{Ty, ordered};
use heardof_core::ir::typed::Resolution;
use heardof_core::ir::{Algorithm, Expr, ExprNode};

/// The argument whose proof covers the others. Generic code only copies and compares values, and
/// those of a run can be numbered in order. Of a semilattice the prover uses only the laws.
pub(super) fn general(bounds: &str) -> Sort {
    let number = Sort::Word("u64");
    if has_bound(bounds, "JoinSemilattice") { Sort::Set(Box::new(number)) } else { number }
}

pub(super) fn is_numeric(sort: &Sort) -> bool {
    match sort {
        Sort::Set(element) => is_numeric(element),
        _ => matches!(sort, Sort::Nat | Sort::Word(_)),
    }
}

/// The linked argument of a type parameter with these bounds.
pub(super) struct Argument<'a> {
    pub(super) bounds: &'a str,
    pub(super) sort: &'a Sort,
}

impl Argument<'_> {
    /// Whether the `linked` algorithm and its components cannot tell it from the [general] one.
    /// `abstracted` gives them with `opaque` as the argument, which no other value has as its type.
    pub(super) fn is_covered(
        &self,
        linked: &[Algorithm],
        opaque: &Sort,
        abstracted: &dyn Fn() -> Vec<Algorithm>,
    ) -> bool {
        // The general default is the least value. So are the empty text and the empty set.
        let is_default_least = matches!(self.sort, Sort::Text | Sort::Set(_));
        if is_default_least
            || !has_default(linked, self.sort)
            || !has_default(&abstracted(), opaque)
        {
            return true;
        }

        let contains_it = |sort: &Sort| sort.any(&|part| part == self.sort);
        let is_unordered = |part| ordered(part).is_ok_and(|sorts| !sorts.iter().any(contains_it));
        let has_order = ["Ord", "JoinSemilattice"].iter().any(|name| has_bound(self.bounds, name));
        !has_order && linked.iter().all(is_unordered)
    }
}

fn has_bound(bounds: &str, name: &str) -> bool {
    bounds.split(|c: char| !c.is_alphanumeric()).any(|word| word == name)
}

fn is_default(e: &Expr) -> bool {
    let (ExprNode::Call(name, _) | ExprNode::Method(name, ..)) = &e.node else { return false };
    name == "$default" || name.ends_with("_default")
}

/// Whether the code may create the default of this sort. Ill-typed code may.
fn has_default(parts: &[Algorithm], sort: &Sort) -> bool {
    // The default of a struct is a function of the algorithm, and that of a collection is empty.
    fn includes(ty: &Ty, wanted: &Ty) -> bool {
        ty == wanted
            || matches!(ty, Ty::Tuple(items) if items.iter().any(|ty| includes(ty, wanted)))
    }

    let wanted = Ty::of(sort);
    parts.iter().any(|part| {
        let mut defaults = vec![];
        for body in part.all_functions().filter_map(|function| function.body.as_ref().ok()) {
            body.walk(&mut |e| defaults.extend(is_default(e).then_some(e)));
        }
        if defaults.is_empty() {
            return false;
        }

        let Ok(resolution) = Resolution::of(part) else { return true };
        defaults.iter().any(|e| resolution.ty(e).is_none_or(|ty| includes(ty, &wanted)))
    })
}
