//! A part of an iterator: the items, as functions of key variables, and their order.
//!
//! Worked example: `log.iter().skip(2).rev()` has the key x, the span `2 < x ≤ len`, the item
//! `log_at(x)` and the rank `−x`.

use crate::lower::eval::Obligation;
use crate::lower::nested::filler;
use crate::lower::reserved::rank;
use crate::lower::substitute::{Substitution, as_terms, for_all, fresh, minus, substitute, sum};
use crate::lower::value::{Fit, Value, is_true, merge};
use crate::term::linear::linear;
use crate::term::{Sort, Term, TermNode, Terms, Var};
use std::collections::BTreeSet;

/// Up to this literal number of items, each gets a formula of its own.
pub(in crate::lower) const MAX_UNROLLED: i64 = 8;

/// The numbers k with `after < k ≤ last`.
#[derive(Clone, Copy, Debug)]
pub(in crate::lower) struct Span {
    pub(in crate::lower) after: Term,
    pub(in crate::lower) last: Term,
    /// Whether `after ≤ last` wherever control comes. Axioms must not rely on it.
    pub(in crate::lower) is_proper: bool,
    pub(in crate::lower) descends: bool,
}

/// One item for each valuation of the keys that satisfies the guard. There are finitely many.
#[derive(Clone, Debug)]
pub(in crate::lower) struct Segment {
    pub(in crate::lower) keys: Vec<Var>,
    /// The part of the guard that bounds the only key.
    pub(in crate::lower) span: Option<Span>,
    /// The part of the guard that leaves gaps.
    pub(in crate::lower) filter: Term,
    /// The part of the guard that follows from the others wherever the number of items matters.
    pub(in crate::lower) implied: Term,
    pub(in crate::lower) item: Value,
    /// Items come in the lexicographic order of these numbers, which tell all items apart.
    pub(in crate::lower) rank: Vec<Term>,
    /// What must hold of keys that Rust evaluates, including those that a filter drops.
    pub(in crate::lower) duties: Vec<Obligation>,
}

/// Values for some keys of a segment.
pub(super) type Selection = Vec<(Var, Term)>;

/// The smaller of two numbers.
pub(in crate::lower) fn least(terms: &mut Terms, a: Term, b: Term) -> Term {
    let is_a = terms.le(a, b);
    terms.ite(is_a, a, b)
}

/// The larger of two numbers.
pub(in crate::lower) fn greatest(terms: &mut Terms, a: Term, b: Term) -> Term {
    let is_b = terms.le(a, b);
    terms.ite(is_b, b, a)
}

impl Span {
    /// How many numbers it has.
    pub(in crate::lower) fn len(self, terms: &mut Terms) -> Term {
        let (difference, zero) = (minus(terms, self.last, self.after), terms.int(0));
        if self.is_proper { difference } else { greatest(terms, zero, difference) }
    }

    /// The number with `position` others before it.
    pub(in crate::lower) fn key_at(self, terms: &mut Terms, position: Term) -> Term {
        let one = terms.int(1);
        if self.descends {
            minus(terms, self.last, position)
        } else {
            sum(terms, [self.after, position, one])
        }
    }

    /// The numbers before `key`, which is in the span or directly behind it.
    pub(in crate::lower) fn before(self, terms: &mut Terms, key: Term) -> Span {
        let (back, span) = (terms.int(-1), Span { is_proper: true, ..self });
        if self.descends {
            Span { after: key, ..span }
        } else {
            Span { last: sum(terms, [key, back]), ..span }
        }
    }

    /// The numbers from `key` on, which does not come before the span.
    pub(in crate::lower) fn from(self, terms: &mut Terms, key: Term) -> Span {
        let (back, span) = (terms.int(-1), Span { is_proper: false, ..self });
        if self.descends {
            Span { last: key, ..span }
        } else {
            Span { after: sum(terms, [key, back]), ..span }
        }
    }

    pub(in crate::lower) fn contains(self, terms: &mut Terms, key: Term) -> Term {
        let bounds = [terms.lt(self.after, key), terms.le(key, self.last)];
        terms.and(bounds)
    }
}

impl Segment {
    /// The items in ascending order of their keys.
    pub(in crate::lower) fn new(
        terms: &mut Terms,
        keys: Vec<Var>,
        filter: Term,
        item: Value,
    ) -> Segment {
        let parts = as_terms(terms, &keys);
        let rank = parts.into_iter().map(|key| rank(terms, key)).collect();
        Segment { keys, span: None, filter, implied: terms.bool(true), item, rank, duties: vec![] }
    }

    /// An item for each number of an ascending span.
    pub(in crate::lower) fn dense(terms: &mut Terms, key: Var, span: Span, item: Value) -> Segment {
        let always = terms.bool(true);
        Segment { span: Some(span), ..Segment::new(terms, vec![key], always, item) }
    }

    /// One segment without a span for the items of several, which have different keys; and for each
    /// of these the values that the other keys have at its items. A new first key tells them apart.
    pub(super) fn joined(terms: &mut Terms, parts: &[Segment]) -> Fit<(Segment, Vec<Selection>)> {
        let selector = (parts.len() > 1).then(|| terms.variable("part", Sort::Int));
        let never = terms.bool(false);
        let mut all = Segment::new(terms, Vec::from_iter(selector), never, parts[0].item.clone());
        let keys: Vec<Var> = parts.iter().flat_map(|part| part.keys.clone()).collect();
        all.keys.extend(&keys);

        let mut selections = vec![];
        for (number, part) in (0..).zip(parts) {
            let mut selection = Vec::from_iter(selector.map(|key| (key, terms.int(number))));
            for &key in keys.iter().filter(|key| !part.keys.contains(key)) {
                selection.push((key, filler(terms, terms.variable_sort(key))));
            }
            let mut equations = vec![];
            for &(key, value) in &selection {
                let key = terms.var(key);
                equations.push(terms.eq(key, value));
            }

            let is_part = equations.first().copied().unwrap_or_else(|| terms.bool(true));
            all.item = merge(terms, is_part, part.item.clone(), all.item)?;
            all.rank.extend(&part.rank);
            let is_selected = terms.and(equations);
            let both = [is_selected, part.guard(terms)];
            let has_item = terms.and(both);
            all.filter = terms.or([all.filter, has_item]);

            let mut part = part.clone();
            part.excuse(terms, is_selected);
            all.duties.extend(part.duties);
            selections.push(selection);
        }
        Ok((all, selections))
    }

    /// If the key runs from 1 to n, makes the process with the index `key − 1` the key.
    pub(super) fn key_by_process(&mut self, terms: &mut Terms) {
        if !self.span.is_some_and(|span| span.after == terms.int(0) && span.last == terms.n()) {
            return;
        }
        let key = terms.variable("q", Sort::Process);
        let process = terms.var(key);
        let parts = [rank(terms, process), terms.int(1)];
        let binding = [(self.keys[0], terms.add(parts))];
        *self = Segment { span: None, ..self.substituted(terms, &binding, vec![key]) };
    }

    /// The span, if each of its numbers has an item.
    pub(in crate::lower) fn without_gaps(&self, terms: &Terms) -> Option<Span> {
        self.span.filter(|_| is_true(terms, self.filter))
    }

    /// That the keys have an item.
    pub(in crate::lower) fn guard(&self, terms: &mut Terms) -> Term {
        let inside = self.span.map(|span| {
            let key = terms.var(self.keys[0]);
            span.contains(terms, key)
        });
        terms.and(inside.into_iter().chain([self.filter, self.implied]))
    }

    /// Keeps the items that satisfy `test`.
    pub(in crate::lower) fn retain(&mut self, terms: &mut Terms, test: Term) {
        self.filter = terms.and([self.filter, test]);
    }

    /// Makes the obligations apply only where `pulled` holds.
    pub(in crate::lower) fn excuse(&mut self, terms: &mut Terms, pulled: Term) {
        self.duties.iter_mut().for_each(|duty| duty.formula = terms.implies(pulled, duty.formula));
    }

    /// The segment with terms in the place of variables, and these keys.
    pub(in crate::lower) fn substituted(
        &self,
        terms: &mut Terms,
        binding: &[(Var, Term)],
        keys: Vec<Var>,
    ) -> Segment {
        let mut substitution = Substitution::new(binding);
        let mut put = |t: Term| substitution.apply(terms, t);
        Segment {
            keys,
            span: self.span,
            filter: put(self.filter),
            implied: put(self.implied),
            item: self.item.map(&mut put),
            rank: self.rank.iter().map(|t| put(*t)).collect(),
            duties: self
                .duties
                .iter()
                .map(|duty| Obligation { formula: put(duty.formula), ..*duty })
                .collect(),
        }
    }

    /// The items whose `key` is `value`.
    pub(in crate::lower) fn pinned(&self, terms: &mut Terms, key: Var, value: Term) -> Segment {
        let plain = Segment {
            span: None,
            filter: self.guard(terms),
            implied: terms.bool(true),
            ..self.clone()
        };
        plain.substituted(
            terms,
            &[(key, value)],
            self.keys.iter().copied().filter(|other| *other != key).collect(),
        )
    }

    /// One segment without keys for each number of the span, if it has a literal length of at most
    /// `most`.
    pub(in crate::lower) fn unrolled(&self, terms: &mut Terms, most: i64) -> Option<Vec<Segment>> {
        let span = self.span?;
        let len = minus(terms, span.last, span.after);
        let TermNode::Int(len) = *terms.node(len) else { return None };
        let one = |position: i64| {
            let position = terms.int(position);
            let key = span.key_at(terms, position);
            self.pinned(terms, self.keys[0], key)
        };
        (len <= most).then(|| (0..len).map(one).collect())
    }

    /// That the item at the keys `first` comes before the item at the keys `second`. An empty
    /// binding stands for the keys themselves.
    pub(in crate::lower) fn precedes(
        &self,
        terms: &mut Terms,
        first: &[(Var, Term)],
        second: &[(Var, Term)],
    ) -> Term {
        let never = terms.bool(false);
        self.rank.iter().rfold(never, |later, part| {
            let (a, b) = (substitute(terms, *part, first), substitute(terms, *part, second));
            let (less, same) = (terms.lt(a, b), terms.eq(a, b));
            let tied = terms.and([same, later]);
            terms.or([less, tied])
        })
    }

    /// The items before that at the keys, over new keys; and the renaming. The former keys stay
    /// free.
    pub(in crate::lower) fn earlier(&self, terms: &mut Terms) -> (Segment, Vec<(Var, Term)>) {
        let (keys, renaming) = fresh(terms, &self.keys);
        let mut earlier =
            Segment { duties: vec![], ..self.clone() }.substituted(terms, &renaming, keys);
        if let Some(span) = self.span {
            let (key, inside) = (terms.var(self.keys[0]), span.contains(terms, renaming[0].1));
            (earlier.span, earlier.implied) =
                (Some(span.before(terms, key)), terms.and([earlier.implied, inside]));
        } else {
            let is_earlier = self.precedes(terms, &renaming, &[]);
            earlier.retain(terms, is_earlier);
        }
        (earlier, renaming)
    }

    /// That all items before that at the keys satisfy `test`.
    pub(in crate::lower) fn all_earlier(&self, terms: &mut Terms, test: Term) -> Term {
        let (earlier, renaming) = self.earlier(terms);
        let test = substitute(terms, test, &renaming);
        earlier.all(terms, test)
    }

    /// That all items satisfy `test`.
    pub(in crate::lower) fn all(&self, terms: &mut Terms, test: Term) -> Term {
        let guard = self.guard(terms);
        let body = terms.implies(guard, test);
        for_all(terms, &self.keys, body)
    }

    /// Shifts the key so that it is itself an argument of a function, as in `log_at(k)` instead of
    /// `log_at(k + 1)`: the engine finds instances for such a variable only. Returns `result`,
    /// which speaks of the key, after the shift.
    pub(in crate::lower) fn align(&mut self, terms: &mut Terms, result: Value) -> Value {
        let Some(span) = self.span else { return result };
        let mut parts = vec![self.filter];
        result.map(&mut |t| {
            parts.push(t);
            t
        });
        let mut around = result.free(terms);
        around.extend(terms.free(self.filter));
        let Some(offset) = offset(terms, self.keys[0], &around, parts) else { return result };
        let key = terms.var(self.keys[0]);
        let shift = [(self.keys[0], minus(terms, key, offset))];
        *self = self.substituted(terms, &shift, self.keys.clone());
        self.rank = vec![terms.times(if span.descends { -1 } else { 1 }, key)];
        self.span = Some(Span {
            after: sum(terms, [span.after, offset]),
            last: sum(terms, [span.last, offset]),
            ..span
        });
        result.substituted(terms, &shift)
    }
}

/// A term d over the variables `around` such that `key + d` is an argument in one of the terms,
/// unless the key itself is one.
fn offset(
    terms: &mut Terms,
    key: Var,
    around: &BTreeSet<Var>,
    mut pending: Vec<Term>,
) -> Option<Term> {
    let (name, mut seen, mut arguments) = (terms.var(key), BTreeSet::new(), vec![]);
    while let Some(t) = pending.pop() {
        if !terms.free(t).contains(&key) || !seen.insert(t) {
            continue;
        }
        match terms.node(t) {
            TermNode::App(_, list) => arguments.extend(list.iter().copied()),
            TermNode::Member(element, _) => arguments.push(*element),
            _ => {}
        }
        pending.extend(terms.children(t));
    }
    if arguments.contains(&name) {
        return None;
    }
    arguments.into_iter().find_map(|argument| {
        linear(terms, argument).0.get(&name).filter(|factor| **factor == 1)?;
        let offset = minus(terms, argument, name);
        terms
            .free(offset)
            .iter()
            .all(|variable| *variable != key && around.contains(variable))
            .then_some(offset)
    })
}
