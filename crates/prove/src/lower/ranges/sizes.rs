//! Bounds on the work and the memory that a forged message can cause.
//!
//! Only a range, `vec![x; k]` and a capacity turn a number into that many items. If the number may
//! be forged, it must be below `8·large`, whatever is done with the items. Such a condition knows
//! only that trusted numbers are below `large`, and that `8·large` is at least 2^24. So it needs a
//! small literal or a trusted number as the bound; the end of a type of 32 bits does not suffice.
//!
//! Worked example: for a received `m`, `for k in 0..m` is proved under `m < 1000` and under
//! `m <= p.log.len()`, but not under `m < 10_000_000_000`.
//!
//! A message can also select a number that the algorithm itself makes large. In such an algorithm
//! every size needs a bound, and of the state only lengths are trusted.

use super::LARGE;
use super::growth;
use crate::condition::Condition;
use crate::lower::eval::Eval;
use crate::lower::value::Faults;
use crate::lower::world::Fact;
use crate::name::Topic;
use crate::origin::Origin;
use crate::term::{Fun, Term, TermNode, Terms};
use heardof_core::Sort as Data;
use heardof_core::ir::Op;
use heardof_core::typed::forged::ForgedNumbers;
use heardof_core::typed::{Constructor, Expr, Function, NewOp, Node, Ty, Typed, WordOp};
use std::collections::{BTreeMap, BTreeSet};

/// A literal bound has at most this many bits. Nested sizes multiply, so they share the bits.
const MAX_SIZE_BITS: u32 = 24;
/// A size may be the sum of this many trusted numbers.
const MAX_SUMMANDS: i64 = 8;
/// What the names of these conditions call the operation.
const OPERATION: &str = "length";

/// Whether this is a condition about a size.
pub(crate) fn bounds_size(condition: &Condition) -> bool {
    condition
        .topic()
        .and_then(Topic::operation)
        .is_some_and(|(operation, _)| operation == OPERATION)
}

/// Whether the type of a number does not bound a size by itself.
pub(super) fn may_be_too_large(data: &Data) -> bool {
    *data == Data::Phase || data.range().is_some_and(|range| *range.end() >= 1 << MAX_SIZE_BITS)
}

/// Whether there are faults, and a process may compute a number that is too large for a size: a
/// large constant outside a comparison, or the result of its own calculations.
pub(super) fn has_large_numbers(algorithm: &Typed) -> bool {
    fn is_in(e: &Expr) -> bool {
        let compares = matches!(e.node, Node::Op(..)) && e.ty == Ty::Bool;
        constant(e).is_some_and(|k| k >= 1 << MAX_SIZE_BITS)
            || e.children()
                .into_iter()
                .any(|part| !(compares && constant(part).is_some()) && is_in(part))
    }

    let forges = [Constructor::Byzantine, Constructor::ValueFaults]
        .into_iter()
        .any(|model| algorithm.constructs(&algorithm.faults, model));
    let bodies = || algorithm.all_functions().flat_map(|function| &function.body);
    forges
        && bodies().any(|body| body.any(&Expr::has_size))
        && (bodies().any(is_in) || growth::reaches(algorithm, 1 << MAX_SIZE_BITS))
}

/// The value of a literal, or of a product, a power or a shift of such.
fn constant(e: &Expr) -> Option<u64> {
    let power =
        |base: u64, exponent| Some(base.saturating_pow(constant(exponent)?.try_into().ok()?));
    match &e.node {
        Node::Nat(k) => Some(*k),
        Node::Op(Op::Mul, a, b) => Some(constant(a)?.saturating_mul(constant(b)?)),
        _ if let Some([a, b]) = e.call_of(WordOp::Pow) => power(constant(a)?, b),
        _ if let Some([a, b]) = e.call_of(WordOp::ShiftLeft) => {
            Some(constant(a)?.saturating_mul(power(2, b)?))
        }
        _ => None,
    }
}

/// What a condition about a size knows of the symbol `about`, which is `large`.
pub(super) fn least_bound(
    algorithm: &Typed,
    forged: &ForgedNumbers,
    terms: &mut Terms,
    about: Fun,
) -> Fact {
    let mut nesting = Nesting {
        algorithm,
        forged,
        variables: BTreeMap::new(),
        places: vec![],
        helpers: BTreeMap::new(),
    };
    let depth =
        algorithm.all_functions().map(|function| nesting.of_function(function)).fold(1, u32::max);

    let large = terms.constant(about);
    let n = terms.n();
    let least = terms.int(1 << (MAX_SIZE_BITS / depth));
    let limit = terms.times(MAX_SUMMANDS, large);
    let parts = [terms.lt(n, large), terms.le(least, limit)];
    Fact { about, label: Origin::Sort(LARGE).to_string(), formula: terms.and(parts) }
}

impl Eval<'_, '_> {
    /// Whether messages may be forged, so that sizes may need a bound.
    pub(in crate::lower) fn has_forgeries(&self) -> bool {
        self.world.faults != Faults::Benign
    }

    /// Demands a bound on the `size` of `e`, which is a range, a repetition or a capacity.
    pub(in crate::lower) fn demand_size(&mut self, e: &Expr, size: Term) {
        let ranges = &self.world.ranges;
        let is_bounded = if let Some(large) =
            ranges.large.filter(|_| ranges.has_large_numbers || ranges.forged.decides_size(e))
        {
            self.below_trusted(large, size)
        } else if self.has_forgeries()
            && literal_part(&self.world.terms, size) >= 1 << MAX_SIZE_BITS
        {
            // A message may select this literal, or decide when a loop over it ends.
            let limit = self.terms().int(1 << MAX_SIZE_BITS);
            self.terms().lt(size, limit)
        } else {
            return;
        };

        // A Byzantine process does not execute the function, and no invariant restricts its state.
        let is_correct = self.me.and_then(|me| self.world.correct(me.id));
        let assumed = self.terms().and(is_correct);
        let side = self.terms().implies(assumed, is_bounded);
        self.demand(OPERATION, e.at, side);
    }

    /// That `size` is below the limit. The sets that it is compared with are in memory, so their
    /// sizes are trusted.
    fn below_trusted(&mut self, large: Fun, size: Term) -> Term {
        let mut pending = [self.known.as_slice(), &[size]].concat();
        let terms = self.terms();
        let large = terms.constant(large);

        let mut seen = BTreeSet::new();
        let mut trusted = vec![];
        while let Some(t) = pending.pop() {
            match terms.node(t) {
                _ if !seen.insert(t) => {}
                TermNode::Card(_) => trusted.push(terms.lt(t, large)),
                TermNode::Forall(..) | TermNode::Exists(..) | TermNode::Comprehension(..) => {}
                _ => pending.extend(terms.children(t)),
            }
        }

        let trusted = terms.and(trusted);
        let limit = terms.times(MAX_SUMMANDS, large);
        let is_below = terms.lt(size, limit);
        terms.implies(trusted, is_below)
    }
}

/// The largest value of a number, over its choices, if all of its symbols are zero.
fn literal_part(terms: &Terms, t: Term) -> i64 {
    fn scaled(terms: &Terms, factor: i64, t: Term) -> i64 {
        match terms.node(t) {
            TermNode::Int(k) => factor.saturating_mul(*k),
            TermNode::Mul(k, a) => scaled(terms, factor.saturating_mul(*k), *a),
            TermNode::Add(parts) => {
                parts.iter().map(|part| scaled(terms, factor, *part)).fold(0, i64::saturating_add)
            }
            TermNode::Ite(_, a, b) => scaled(terms, factor, *a).max(scaled(terms, factor, *b)),
            _ => 0,
        }
    }
    scaled(terms, 1, t)
}

/// Counts the forged sizes that multiply, as in nested loops or in `vec![vec![x; k]; k]`.
struct Nesting<'a> {
    algorithm: &'a Typed,
    forged: &'a ForgedNumbers,
    /// By the id of a variable: the count of the expression that it is bound to.
    variables: BTreeMap<u32, u32>,
    /// The same for the collections that are assigned.
    places: Vec<(&'a Expr, u32)>,
    /// By the index of a helper.
    helpers: BTreeMap<usize, u32>,
}

impl<'a> Nesting<'a> {
    fn of_function(&mut self, function: &'a Function) -> u32 {
        function.body.as_ref().map_or(0, |body| self.of(body))
    }

    fn of(&mut self, e: &'a Expr) -> u32 {
        // A constant size that exceeds its half of the bits counts like a forged one.
        let is_long = |size: &Expr| constant(size).is_some_and(|k| k > 1 << (MAX_SIZE_BITS / 2));
        let own = u32::from(
            self.forged.decides_size(e) || e.has_size() && e.children().pop().is_some_and(is_long),
        );
        if let Some([item, count]) = e.call_of(NewOp::Repeat) {
            return (self.of(item) + self.of(count).max(own)).min(MAX_SIZE_BITS);
        }

        let assigned = self.places.iter().filter(|(place, _)| *place == e);
        let mut once = assigned.map(|(_, count)| *count).fold(own, u32::max);
        let mut repeated = 0;
        for (position, child) in e.children().into_iter().enumerate() {
            if child.closure().is_some() || position > 0 && matches!(e.node, Node::For(_)) {
                repeated = self.of(child).max(repeated);
            } else {
                once = self.of(child).max(once);
            }
        }

        match &e.node {
            Node::Var(variable) => {
                once = self.variables.get(&variable.id).map_or(once, |count| once.max(*count))
            }
            Node::Set(place, _)
                if once > 0 && !matches!(place.ty, Ty::Bool | Ty::Nat | Ty::Word(_)) =>
            {
                self.places.push((place, once))
            }
            Node::Let(pattern, _) | Node::LetCond(pattern, _) => {
                self.variables.extend(pattern.variables().iter().map(|bound| (bound.id, once)));
            }
            Node::Call(callee, _) => {
                let known = self.helpers.get(&callee.index).copied();
                repeated =
                    known.unwrap_or_else(|| self.of_function(self.algorithm.function(*callee)));
                self.helpers.insert(callee.index, repeated);
            }
            _ => {}
        }
        (once + repeated).min(MAX_SIZE_BITS)
    }
}
