//! Which numbers are keys of collections: positions in a log, slots of a map.
//!
//! A collection is a function of a process and a key. Keys, terms of office and counters may all
//! have the sort `Int`, but numbers that no formula compares with each other are as good as numbers
//! of different sorts. So they are divided into classes. Classes only guide the searches: no
//! verdict depends on them being right.
//!
//! Worked example: in `∀i, k. k < len(i) ⇒ entry(i, k) ≤ term(i)` the variable k, the results of
//! `len` and the second argument of `entry` are one class, a class of keys. The results of `entry`
//! and `term` are another.

use crate::term::{Fun, Role, Sort, Symbol, Term, TermNode, Terms, Var};
use std::collections::{BTreeMap, BTreeSet};

/// Whether a collection or a sum occurs in the formulas.
pub fn occur(terms: &Terms, formulas: &[Term]) -> bool {
    let has_keys = |fun| is_collection(terms.symbol(fun)) || terms.sum(fun).is_some();
    terms.occurring(formulas).into_iter().any(has_keys)
}

/// Whether a symbol is a part of a collection: in the state with any keys, in an input or in a
/// message with integers as keys.
pub(crate) fn is_collection(symbol: &Symbol) -> bool {
    let takes = |sort| symbol.arguments.contains(&sort);
    match symbol.role {
        Role::State | Role::Primed => symbol.arguments.len() > 1,
        Role::Given => takes(Sort::Process) && takes(Sort::Int) && symbol.result != Sort::Process,
        _ => false,
    }
}

/// Where numbers stand. One place represents each class.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum Place {
    /// Cardinalities and n.
    Count,
    /// The results of a function, or their elements.
    Result(Fun),
    /// The argument of a function at this position.
    Argument(Fun, usize),
    /// A variable in a group of formulas.
    Variable(usize, Var),
}

/// The classes of the numbers in some formulas.
#[derive(Clone, Debug, Default)]
pub struct Classes {
    /// Leads from every place to the one that represents its class.
    parents: BTreeMap<Place, Place>,
    keys: BTreeSet<Place>,
    /// How many groups of formulas there are.
    pub(crate) groups: usize,
}

impl Classes {
    /// The classes of groups of formulas. A variable that occurs in two groups counts as two
    /// variables.
    pub fn new<'a>(terms: &Terms, groups: impl IntoIterator<Item = &'a [Term]>) -> Classes {
        let mut classes = Classes::default();
        if let Some(n) = terms.find("n") {
            classes.join([Place::Count, Place::Result(n)]);
        }
        for (group, formulas) in groups.into_iter().enumerate() {
            classes.groups += 1;
            let mut walk = Walk { terms, classes: &mut classes, group, seen: BTreeMap::new() };
            formulas.iter().for_each(|&formula| _ = walk.place(formula));
        }
        for sum in terms.sums() {
            let symbols = [sum.total, sum.summand];
            classes.join(symbols.map(Place::Result));
            for position in 0..sum.parameters().len() {
                classes.join(symbols.map(|fun| Place::Argument(fun, position)));
            }
        }
        for (fun, symbol) in terms.symbols().filter(|(_, symbol)| is_collection(symbol)) {
            for (position, _) in
                symbol.arguments.iter().enumerate().filter(|(_, sort)| sort.is_number())
            {
                classes.keys.insert(classes.of(Place::Argument(fun, position)));
            }
        }
        classes
    }
    /// The place that represents the class of this one.
    pub fn of(&self, mut place: Place) -> Place {
        while let Some(&parent) = self.parents.get(&place) {
            place = parent;
        }
        place
    }
    /// The class of a ground number; none for a numeral, which belongs to all.
    pub fn of_term(&self, terms: &Terms, term: Term) -> Option<Place> {
        match terms.node(term) {
            TermNode::App(fun, _) => Some(self.of(Place::Result(*fun))),
            TermNode::Card(_) => Some(self.of(Place::Count)),
            TermNode::Ite(_, a, b) => self.of_term(terms, *a).or_else(|| self.of_term(terms, *b)),
            _ => terms.children(term).into_iter().find_map(|child| self.of_term(terms, child)),
        }
    }
    /// Whether the numbers in a place are compared with keys.
    pub fn is_key(&self, place: Place) -> bool {
        self.keys.contains(&self.of(place))
    }
    /// Puts the results of a new symbol into the class of a place.
    pub(crate) fn adopt(&mut self, fun: Fun, place: Place) {
        self.parents.insert(Place::Result(fun), place);
    }

    fn join(&mut self, places: impl IntoIterator<Item = Place>) -> Option<Place> {
        let roots: BTreeSet<Place> = places.into_iter().map(|place| self.of(place)).collect();
        let first = *roots.first()?;
        self.parents.extend(roots.into_iter().skip(1).map(|root| (root, first)));
        Some(first)
    }
}

struct Walk<'a> {
    terms: &'a Terms,
    classes: &'a mut Classes,
    group: usize,
    seen: BTreeMap<Term, Option<Place>>,
}

impl Walk<'_> {
    /// Joins what a term compares, and returns the place of a number, or of the elements of a set
    /// of numbers.
    fn place(&mut self, term: Term) -> Option<Place> {
        if let Some(&known) = self.seen.get(&term) {
            return known;
        }
        let below: Vec<Option<Place>> =
            self.terms.children(term).into_iter().map(|child| self.place(child)).collect();
        let place = match *self.terms.node(term) {
            TermNode::Var(var) | TermNode::Comprehension(var, _) => {
                Some(Place::Variable(self.group, var))
            }
            TermNode::Card(_) => Some(Place::Count),
            TermNode::App(fun, _) => {
                for (position, argument) in below.into_iter().enumerate() {
                    self.classes.join(argument.into_iter().chain([Place::Argument(fun, position)]));
                }
                Some(Place::Result(fun))
            }
            _ => self.classes.join(below.into_iter().flatten()),
        };
        let sort = self.terms.sort(term);
        let place = place.filter(|_| sort.element().unwrap_or(sort).is_number());
        self.seen.insert(term, place);
        place
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::smtlib::read_one;

    #[test]
    fn a_field_with_any_key_is_a_collection() {
        for (arguments, expected) in [
            (&[Sort::Process][..], false),
            (&[Sort::Process; 2], true),
            (&[Sort::Process, Sort::Time], true),
        ] {
            let field = Symbol {
                name: "field".into(),
                arguments: arguments.to_vec(),
                result: Sort::Bool,
                role: Role::State,
            };
            assert_eq!(is_collection(&field), expected, "{arguments:?}");
        }
    }

    #[test]
    fn what_is_compared_with_a_key_is_a_key() {
        let declarations = "(declare-sort Pid 0)(declare-fun entry (Pid Int) Int)(declare-fun len \
                            (Pid) Int)(declare-fun x () Int)";
        for (claim, expected) in [
            ("(< (entry i k) x)", [true, false, false]),
            ("(< (entry i (+ k x)) 3)", [true, true, false]),
            ("(< (entry i k) (ite (< x 0) k 0))", [true, false, true]),
        ] {
            let script = read_one(
                declarations,
                &format!("(forall ((i Pid) (k Int)) (=> (< k (len i)) {claim}))"),
            )
            .expect("a formula");
            let (terms, formulas) = (&script.terms, [script.assertions[0].formula]);
            let classes = Classes::new(terms, [&formulas[..]]);
            let is_key =
                |name| classes.is_key(Place::Result(terms.find(name).expect("it is declared")));
            assert!(occur(terms, &formulas), "{claim}");
            assert_eq!(["len", "x", "entry"].map(is_key), expected, "{claim}");
        }
    }
}
