//! The formula of `sort` and `sort_by_key`.
//!
//! The entry at each place is a chosen item of the iterators from which the sequence was collected.
//! So the axioms about a sorted mailbox count senders, as those of `ranked` do.
//!
//! Worked example: for the sorted messages m of the senders S, and `1 ≤ k < l ≤ |S|`:
//!
//! ```text
//! sorted(k) ∈ S        m(sorted(k)) ≤ m(sorted(l))        ∀j ∈ S. ∃k. m(sorted(k)) = m(j)
//! |{j ∈ S | m(j) < m(sorted(k))}| < k ≤ |{j ∈ S | m(j) ≤ m(sorted(k))}|
//! ```

use super::segment::{Selection, greatest};
use super::{Segment, Stream, entries};
use crate::lower::eval::Eval;
use crate::lower::substitute::{for_all, fresh, function_of, substitute, sum};
use crate::lower::value::{Fit, Piece, Sequence, Value, at_most, equal, is_place, less};
use crate::lower::world::{Fact, Lowered};
use crate::origin::Origin;
use crate::term::{Sort, Term, Terms, Var};
use heardof_core::ir::Pos;
use heardof_core::typed::Expr;

/// What the axioms of one call speak of.
struct Sorting {
    items: Segment,
    /// Their number, also where control does not come.
    len: Term,
    /// What an item is sorted by.
    key: Value,
    place: Var,
    /// The keys of the item at that place.
    chosen: Vec<(Var, Term)>,
}

impl<'a> Eval<'_, 'a> {
    /// The sequence in stable order by the closure `key`.
    pub(in crate::lower) fn sorted(
        &mut self,
        at: Pos,
        sequence: Sequence,
        key: &'a Expr,
    ) -> Lowered<Sequence> {
        self.require_extended(at)?;

        let (parts, len) = self.items_of(&sequence);
        if parts.is_empty() {
            return Ok(sequence);
        }
        let joined = Segment::joined(self.terms(), &parts);
        let (mut items, selections) = self.fit(at, joined)?;
        let key = self.applied(&mut items, key)?;
        // Rust computes no key of a single entry.
        let one = self.terms().int(1);
        let compares = self.terms().lt(one, len);
        self.settle(&mut items, compares);

        let terms = self.terms();
        let mut all = vec![key.clone(), items.item.clone()];
        all.extend(items.rank.iter().chain([&items.filter, &len]).map(|t| Value::Scalar(*t)));
        let mut around = Vec::from_iter(Value::Tuple(all).free(terms));
        around.retain(|variable| !items.keys.contains(variable));
        let place = terms.variable("k", Sort::Int);
        around.push(place);

        let mut symbols = vec![];
        let mut chosen = vec![];
        for &variable in &items.keys {
            let (symbol, t) = function_of(terms, "sorted", &around, terms.variable_sort(variable));
            symbols.push(symbol);
            chosen.push((variable, t));
        }
        let entry = items.item.substituted(terms, &chosen);

        let sorting = Sorting { items, len, key, place, chosen };
        let laws = sorting.laws(terms, &parts, &selections);
        for (name, law) in self.fit(at, laws)? {
            let formula = for_all(self.terms(), &around, law);
            let label = Origin::Axiom(name).to_string();
            let fact = |&about| Fact { about, label: label.clone(), formula };
            self.world.facts.extend(symbols.iter().map(fact));
        }
        Ok(Sequence::new(sequence.len, place, Some(entry)))
    }

    /// The entries over fresh keys, and their number.
    fn items_of(&mut self, sequence: &Sequence) -> (Stream, Term) {
        let mut parts = vec![];
        let mut lengths = vec![];
        for piece in sequence.pieces() {
            let terms = self.terms();
            match piece {
                Piece::Collected { keys, guard, item, rank, len } => {
                    let (new, renaming) = fresh(terms, &keys);
                    let segment = Segment { rank, ..Segment::new(terms, keys, guard, item) };
                    parts.push(segment.substituted(terms, &renaming, new));
                    lengths.push(len);
                }
                Piece::Entries(sequence) => {
                    let Some(segment) = entries(terms, &sequence) else { continue };
                    let zero = terms.int(0);
                    lengths.push(greatest(terms, zero, sequence.len));
                    parts.extend(self.unrolled(&segment).unwrap_or_else(|| vec![segment]));
                }
            }
        }
        (parts, sum(self.terms(), lengths))
    }
}

impl Sorting {
    /// The axioms, with their names. Together they determine every entry.
    fn laws(
        &self,
        terms: &mut Terms,
        parts: &[Segment],
        selections: &[Selection],
    ) -> Fit<Vec<(&'static str, Term)>> {
        let place = terms.var(self.place);
        let inside = is_place(terms, place, self.len);
        let is_item = self.is_item(terms);
        let mut laws = vec![("sort", terms.implies(inside, is_item))];

        // The engine does not know the cardinality of a span.
        let counts = parts.iter().all(|part| part.span.is_none() && part.keys.len() <= 1);
        if counts {
            let below = self.count(terms, parts, selections, less)?;
            let up_to = self.count(terms, parts, selections, at_most)?;
            let bounds = [terms.lt(below, place), terms.le(place, up_to)];
            let ranked = terms.and(bounds);
            laws.push(("sort counts", terms.implies(inside, ranked)));
        }

        // Equal items need no order among them if the counts say how often each occurs.
        let has_ties = counts && self.key == self.items.item;
        let mut order = self.key.clone();
        if !has_ties {
            let ranks = self.items.rank.iter().map(|t| Value::Scalar(*t));
            order = Value::Tuple([order].into_iter().chain(ranks).collect());
        }
        let own = order.substituted(terms, &self.chosen);
        let (other, renaming) = fresh(terms, &[self.place]);
        let of_other = own.substituted(terms, &renaming);
        let is_inside = substitute(terms, inside, &renaming);

        let ascends = if has_ties { at_most } else { less }(terms, &of_other, &own)?;
        let premises = [inside, is_inside, terms.lt(renaming[0].1, place)];
        let premise = terms.and(premises);
        let body = terms.implies(premise, ascends);
        laws.push(("sort order", for_all(terms, &other, body)));

        let both = [is_inside, equal(terms, &of_other, &order)?];
        let is_there = terms.and(both);
        let occurs = terms.exists(&other, is_there);
        let body = terms.implies(self.items.filter, occurs);
        for (part, selection) in parts.iter().zip(selections) {
            let body = substitute(terms, body, selection);
            laws.push(("sort keeps", for_all(terms, &part.keys, body)));
        }
        Ok(laws)
    }

    /// That the chosen keys have an item. Numbers are named by an equation, from which the
    /// cross-check takes its candidates.
    fn is_item(&self, terms: &mut Terms) -> Term {
        let mut body = self.items.filter;
        for &(variable, chosen) in self.chosen.iter().rev() {
            if terms.variable_sort(variable).is_number() {
                let key = terms.var(variable);
                let both = [body, terms.eq(key, chosen)];
                let both = terms.and(both);
                body = terms.exists(&[variable], both);
            } else {
                body = substitute(terms, body, &[(variable, chosen)]);
            }
        }
        body
    }

    /// How many items have a key in this relation to that of the chosen one.
    fn count(
        &self,
        terms: &mut Terms,
        parts: &[Segment],
        selections: &[Selection],
        relation: fn(&mut Terms, &Value, &Value) -> Fit<Term>,
    ) -> Fit<Term> {
        let own = self.key.substituted(terms, &self.chosen);
        let both = [self.items.filter, relation(terms, &self.key, &own)?];
        let holds = terms.and(both);
        let [zero, one] = [0, 1].map(|k| terms.int(k));

        let mut counts = vec![];
        for (part, selection) in parts.iter().zip(selections) {
            let holds = substitute(terms, holds, selection);
            let set = part.keys.first().map(|key| terms.comprehension(*key, holds));
            counts.push(match set {
                Some(set) => terms.card(set),
                None => terms.ite(holds, one, zero),
            });
        }
        Ok(terms.add(counts))
    }
}
