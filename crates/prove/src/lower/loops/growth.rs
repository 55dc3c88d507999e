//! Bounds the numbers of 64 bits that a loop multiplies.
//!
//! Such a number overflows within one round if n is large enough, so the assumption that 64 bits do
//! not overflow must not cover it. For example, `x *= 2` and `(x, y) = (y, x + y)` get a condition
//! `growth`, and `total += count` gets none.

use super::cells::Cells;
use super::trace::Trace;
use crate::lower::arithmetic::{FITS, Operation, within};
use crate::lower::eval::Obligation;
use crate::lower::substitute::for_all;
use crate::lower::world::World;
use crate::origin::Origin;
use crate::term::{Fun, Term, TermNode, Terms};
use heardof_core::ir::Pos;
use std::collections::BTreeMap;

/// For each multiplied cell: that the iteration at the keys keeps it, or makes it small.
/// `in_loop` has the symbols of the cells before an iteration.
pub(super) fn obligations(
    world: &mut World<'_>,
    at: Pos,
    trace: &Trace,
    in_loop: &Cells,
) -> Vec<Obligation> {
    let product = Origin::Axiom(Operation::Product.name());
    let products = world.facts.iter().filter(|fact| Origin::of(&fact.label) == product);
    let products =
        products.map(|fact| (fact.about, in_loop.read_in(&world.terms, &[fact.formula])));
    let multiplied = Flow { terms: &world.terms, trace, products: products.collect() }.multiplied();

    let terms = &mut world.terms;
    let bound = |cell: usize| {
        let exists = trace.at(terms, trace.present[cell], &trace.body);
        let least = trace.cells.all[cell].position.range[0].is_none().then_some(-FITS);
        let cases = [
            terms.not(exists),
            terms.eq(trace.before[cell], trace.body[cell]),
            within(terms, trace.body[cell], [least, Some(FITS)]),
        ];
        let body = terms.or(cases);
        let formula = for_all(terms, trace.keys(cell), body);
        Obligation { what: "growth", at, formula, exact: false }
    };
    multiplied.into_iter().map(bound).collect()
}

/// How one iteration adds the cells to each other.
struct Flow<'f> {
    terms: &'f Terms,
    trace: &'f Trace,
    /// The products of two variables, each with the cells that its factors read.
    products: Vec<(Fun, Vec<usize>)>,
}

impl Flow<'_> {
    /// The cells that take more than one copy of themselves, and of the cells that they flow into.
    fn multiplied(&self) -> Vec<usize> {
        let mut wide = self.trace.traced.clone();
        wide.retain(|&cell| {
            self.terms.sort(self.trace.before[cell]).is_number()
                && self.trace.cells.all[cell].position.range[1].is_none()
        });

        let gain = |cell: usize, sources: &[usize]| {
            self.gain(self.trace.step[cell], sources, &mut BTreeMap::new()).unsigned_abs()
        };
        let is_multiplied = |&cell: &usize| {
            let mut reached = vec![cell];
            while let Some(next) =
                wide.iter().find(|other| !reached.contains(other) && gain(**other, &reached) > 0)
            {
                reached.push(*next);
            }
            gain(cell, &reached) > 1
        };
        wide.iter().copied().filter(is_multiplied).collect()
    }

    /// The sum of the coefficients of `sources` in a number, in its steepest branch.
    fn gain(&self, t: Term, sources: &[usize], known: &mut BTreeMap<Term, i64>) -> i64 {
        if let Some(gain) = known.get(&t) {
            return *gain;
        }

        let mut of = |part: &Term| self.gain(*part, sources, known);
        let gain = match self.terms.node(t) {
            TermNode::Add(parts) => parts.iter().map(of).fold(0, i64::saturating_add),
            TermNode::Mul(factor, part) => factor.saturating_mul(of(part)),
            TermNode::Ite(_, a, b) => std::cmp::max_by_key(of(a), of(b), |k| k.unsigned_abs()),
            TermNode::App(symbol, _) => match self.products.iter().find(|(own, _)| own == symbol) {
                Some((_, read)) => 2 * i64::from(read.iter().any(|cell| sources.contains(cell))),
                None => sources.iter().any(|c| self.trace.cells.all[*c].symbol == *symbol).into(),
            },
            _ => 0,
        };
        known.insert(t, gain);
        gain
    }
}
