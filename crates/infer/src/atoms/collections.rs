//! Atoms about the contents of sets and maps, beyond the variables of a clause.
//!
//! | atom | example |
//! |---|---|
//! | a collection has an operand | `s[j].asked.contains(&s[i].query)` |
//! | two collections have no common key | `s[i].votes.is_disjoint(&s[j].votes)` |

use super::operand::{Form, Operand, Root};
use super::relation::A;
use super::{Generator, Kind, core};
use crate::term::{E, I, L, Term, pair};
use heardof_core::Sort;

/// A set or a map.
struct Collection<'a> {
    operand: &'a Operand,
    key: &'a Sort,
    is_map: bool,
}

impl<'a> Collection<'a> {
    fn of(operand: &'a Operand) -> Option<Collection<'a>> {
        match operand.contents() {
            Sort::Set(key) => Some(Collection { operand, key, is_map: false }),
            Sort::Map(key, _) => Some(Collection { operand, key, is_map: true }),
            _ => None,
        }
    }

    /// That it exists and has the key behind a reference.
    fn has(&self, reference: &Term) -> Term {
        let method = if self.is_map { "contains_key" } else { "contains" };
        if self.operand.is_optional() {
            self.operand.is_some_and(&E.method(method, &[reference]))
        } else {
            self.operand.term.method(method, &[reference])
        }
    }

    /// That `other` has none of its keys.
    fn avoids(&self, other: &Collection<'_>) -> Term {
        let Operand { term, form, sort, .. } = self.operand;
        let are_plain = *form == Form::Plain && other.operand.form == Form::Plain;
        if are_plain && !self.is_map && *sort == other.operand.sort {
            return term.method("is_disjoint", &[&other.operand.term.reference()]);
        }

        let keys = if self.is_map { "keys" } else { "iter" };
        let key = Term::Variable("x");
        let all = |own: &Term| own.get(keys).with("all", &key, &other.has(&key).negated());
        if self.operand.is_optional() {
            self.operand.borrowed().with("is_none_or", &A, &all(&A))
        } else {
            all(term)
        }
    }
}

/// That `collection` has `key`, if it is a collection of such keys.
pub(super) fn contains(collection: &Operand, key: &Operand) -> Option<Term> {
    let collection = Collection::of(collection).filter(|it| *it.key == key.sort)?;
    match key.form {
        Form::Test => None,
        Form::Plain => Some(collection.has(&key.term.reference())),
        Form::Optional | Form::Borrowed => {
            Some(key.borrowed().with("is_some_and", &A, &collection.has(&A)))
        }
    }
}

impl Generator {
    pub(super) fn contents(&mut self, operands: &[Operand]) {
        let is_fixed = |operand: &&Operand| operand.root == Root::Initial;
        let concrete = operands.iter().filter(|operand| !self.sorts.is_generic(&operand.sort));
        let collections = Vec::from_iter(concrete.filter_map(Collection::of));

        for (position, collection) in collections.iter().enumerate() {
            for element in operands.iter().filter(|it| it.root != Root::Variable && !is_fixed(it)) {
                self.membership(collection.operand, element);
            }

            self.pairs(collection, operands);

            // Other keys are the variable k, with which a clause says the same.
            if self.sorts.key() != Some(collection.key) && !is_fixed(&collection.operand) {
                let later = collections[position + 1..].iter();
                for other in later.filter(|other| other.key == collection.key) {
                    self.disjointness(collection, other);
                }
            }
        }
    }

    pub(super) fn membership(&mut self, collection: &Operand, key: &Operand) {
        let Some(term) = contains(collection, key) else { return };

        let of = [key, collection];
        let words = ["not_in", "in"].map(|word| format!("{}_{word}_{}", of[0].name, of[1].name));
        self.add(Kind::Test, term, words, &of, [core(15), core(13)]);
    }

    /// That a collection has the pair of i and a stored number.
    fn pairs(&mut self, collection: &Collection<'_>, operands: &[Operand]) {
        let Some((process, sort)) = self.sorts.pair(collection.key) else { return };
        let pair = |other: &Term| if process == 0 { pair(&I, other) } else { pair(other, &I) };

        let is_key = |it: &&Operand| {
            it.root == Root::State && it.sort == *sort && it.dimension.is_some_and(|it| it.is_key)
        };
        for number in operands.iter().filter(is_key) {
            let term = match number.is_optional() {
                true => number.term.with("map", &L, &pair(&L)),
                false => pair(&number.term),
            };
            let key = Operand { term, sort: collection.key.clone(), ..number.clone() };
            self.membership(collection.operand, &key);
        }
    }

    fn disjointness(&mut self, a: &Collection<'_>, b: &Collection<'_>) {
        let of = [a.operand, b.operand];
        let word = if of[0].name == of[1].name {
            format!("disjoint_{}", of[0].name)
        } else {
            format!("{}_disjoint_from_{}", of[0].name, of[1].name)
        };
        self.claim(Kind::Test, a.avoids(b), word, &of, core(14));
    }
}
