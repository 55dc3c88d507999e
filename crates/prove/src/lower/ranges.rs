//! Range conditions for 64-bit arithmetic on numbers that can come from a forged message. The
//! numbers that may grow fast count as forged here: see [`Growth`].
//!
//! A formula has no number of 64 bits, so the ends of these types are multiples of a symbol,
//! `large`, which stands for 2^47:
//!
//! ```text
//! 2^34 ≤ large        i64::MAX = 2^16·large − 1        u64::MAX = usize::MAX = 2^17·large − 1
//! ```
//!
//! What is proved holds for every such value of `large`, and so for 2^47. A number that may be
//! forged is anywhere in the range of its type. Every other number is assumed to be below `large`,
//! which is the form that "64 bits do not overflow" takes here. `large` has no upper bound, so this
//! assumption contradicts no hypothesis.
//!
//! Worked example: for a received `m: u64`, `m + 1` demands `m + 1 ≤ 2^17·large − 1`. That is false
//! for the largest `m`, and true under a guard such as `m < other`, `m < 1000` or `m <= p.count`.
//! Only conditions that mention `large` assume the facts of this module. Those about the size of a
//! range or an allocation assume others: see `sizes`.

mod growth;
mod sizes;

pub(crate) use sizes::bounds_size;

use super::eval::Eval;
use super::symbols::Symbols;
use super::words::{Number, Numbers, bounds, is_signed};
use super::world::{Fact, Provenance, Ranges, World};
use crate::origin::Origin;
use crate::term::{Fun, Role, Sort, Term, Terms};
use heardof_core::Sort as Data;
use heardof_core::ir::growth::Growth;
use heardof_core::typed::forged::Taint;
use heardof_core::typed::{Expr, Typed};

/// The name of the symbol.
pub(crate) const LARGE: &str = "two_to_the_47";
/// The number that the symbol stands for.
pub(crate) const LARGE_VALUE: i64 = 1 << 47;
/// Its least value in formulas, with which every literal is still a number of `i64`.
pub(crate) const LEAST_LARGE: i64 = 1 << 34;
/// `large` times this factor is 2^63.
const SIGNED_FACTOR: i64 = 1 << 16;

impl Ranges {
    pub(super) fn new(algorithm: &Typed, words_matter: bool, terms: &mut Terms) -> Ranges {
        let forged = Growth::of(algorithm).into_unbounded();
        let has_large_numbers = sizes::has_large_numbers(algorithm);
        let large = (forged.has_calculations() || has_large_numbers)
            .then(|| terms.declare(LARGE, &[], Sort::Int, Role::Given));
        let mut ranges = Ranges {
            words_matter,
            forged: forged.into(),
            large,
            facts: vec![],
            size_facts: vec![],
            has_large_numbers,
        };
        if let Some(about) = large {
            let (large, n) = (terms.constant(about), terms.n());
            let mut parts = vec![terms.lt(n, large)];
            // Each of these says `LEAST_LARGE ≤ large`. They name the ends of the types, because
            // finite models try the numerals of a formula.
            let signed = algorithm
                .numbers
                .contains(&Data::Word("i64"))
                .then_some([SIGNED_FACTOR, -SIGNED_FACTOR]);
            for factor in signed.into_iter().flatten().chain([2 * SIGNED_FACTOR]) {
                let (least, end) = (terms.int(factor * LEAST_LARGE), terms.times(factor, large));
                parts.push(if factor > 0 { terms.le(least, end) } else { terms.le(end, least) });
            }
            ranges.facts.push(Fact {
                about,
                label: Origin::Sort(LARGE).to_string(),
                formula: terms.and(parts),
            });
            ranges.size_facts.push(sizes::least_bound(algorithm, &ranges.forged, terms, about));
        }
        ranges
    }
}

fn is_wide(data: &Data) -> bool {
    *data == Data::Phase || data.range().is_some() && bounds(data)[1].is_none()
}

/// That a number of `word` is in the range of that type if it `is_forged`, and otherwise below
/// `large`.
fn bounded(terms: &mut Terms, large: Fun, word: &Data, value: Term, is_forged: bool) -> Term {
    let factor = match (is_forged, is_signed(word)) {
        (false, _) => 1,
        (true, true) => SIGNED_FACTOR,
        (true, false) => 2 * SIGNED_FACTOR,
    };
    let large = terms.constant(large);
    let (least, beyond) = (terms.times(-factor, large), terms.times(factor, large));
    let parts = [is_signed(word).then(|| terms.le(least, value)), Some(terms.lt(value, beyond))];
    terms.and(parts.into_iter().flatten())
}

impl World<'_> {
    /// Notes the bounds of the numbers of 32 and 64 bits among `symbols`.
    pub(super) fn wide_ranges(
        &mut self,
        symbols: &Symbols,
        data: &Data,
        arguments: &[Sort],
        provenance: Provenance,
    ) {
        let Some(large) = self.ranges.large else { return };
        let terms = &mut self.terms;
        let variables: Vec<_> = arguments.iter().map(|sort| terms.variable("i", *sort)).collect();
        let at: Vec<Term> = variables.iter().map(|variable| terms.var(*variable)).collect();
        let mut parts = vec![];
        match provenance {
            Provenance::State => fields(symbols, data, self.ranges.forged.state(), &mut parts),
            _ => parts.push((symbols, data, matches!(provenance, Provenance::Forged))),
        }
        for (symbols, data, is_forged) in parts {
            let (mut found, always) =
                (Numbers::such_that(sizes::may_be_too_large), terms.bool(true));
            found.add(terms, symbols, data, &at, always);
            for Number { about, value, given, word, is_length } in found.list {
                // The entries of a collection are in memory, whoever has sent them.
                let is_forged = is_forged && !is_length;
                let inside = bounded(terms, large, &word, value, is_forged);
                let body = terms.implies(given, inside);
                let variables = terms.free(body).to_vec();
                let formula = terms.forall(&variables, body);
                let label =
                    Origin::Sort(&format!("{} in 64 bits", terms.symbol(about).name)).to_string();
                let fact = Fact { about, label, formula: terms.renamed(formula) };
                let may_be_large = self.ranges.has_large_numbers
                    && matches!(provenance, Provenance::State)
                    && !is_length;
                self.ranges.size_facts.extend((!is_forged && !may_be_large).then(|| fact.clone()));
                self.ranges.facts.extend(is_wide(&word).then_some(fact));
            }
        }
    }
}

/// Splits a part of the state into its fields, each with whether it may be forged.
fn fields<'s>(
    symbols: &'s Symbols,
    data: &'s Data,
    taint: &Taint,
    out: &mut Vec<(&'s Symbols, &'s Data, bool)>,
) {
    let parts: Vec<(&Symbols, &Data)> = match (symbols, data) {
        (Symbols::Tuple(items), Data::Tuple(sorts)) => items.iter().zip(sorts).collect(),
        (Symbols::Struct(_, items), Data::Struct(_, sorts)) if data.as_btree().is_none() => {
            items.iter().zip(sorts).map(|(item, sort)| (&item.1, &sort.1)).collect()
        }
        _ => return out.push((symbols, data, !taint.is_empty())),
    };
    parts
        .into_iter()
        .enumerate()
        .for_each(|(index, (symbols, data))| fields(symbols, data, &taint.part(index), out));
}

impl Eval<'_, '_> {
    /// Demands that the `result` of `e`, which has a type of 64 bits, is in range if one of the
    /// `operands` may be forged.
    pub(super) fn demand_in_wide_range(
        &mut self,
        what: &'static str,
        e: &Expr,
        word: &Data,
        operands: [Term; 2],
        result: Term,
    ) {
        let (Some(large), Some(are_forged)) =
            (self.world.ranges.large, self.world.ranges.forged.operands(e))
        else {
            return;
        };
        // The facts bound symbols. A trusted operand may also be a count or the result of a
        // calculation.
        let trusted = operands
            .into_iter()
            .zip(are_forged)
            .filter(|(operand, is_forged)| !is_forged && self.literal(*operand).is_none());
        let trusted: Vec<Term> = trusted.map(|(operand, _)| operand).collect();
        // A Byzantine process does not execute the function, and no invariant restricts its state.
        let is_correct = self.me.and_then(|me| self.world.correct(me.id));
        let terms = self.terms();
        let assumed: Vec<Term> = trusted
            .into_iter()
            .map(|operand| bounded(terms, large, word, operand, false))
            .chain(is_correct)
            .collect();
        let (assumed, inside) = (terms.and(assumed), bounded(terms, large, word, result, true));
        let side = terms.implies(assumed, inside);
        self.demand(what, e.at, side);
    }
}
