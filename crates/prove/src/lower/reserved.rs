//! Symbols that are declared when a term first needs them, and are found again by their names.
//!
//! ```text
//! index_of:       ∀p. 0 ≤ index_of(p) < n        ∀p, q. index_of(p) = index_of(q) ⇒ p = q
//! int_from_time:  ∀k. int_from_time(k) = k       and so for every two sorts of numbers
//! ```
//!
//! Processes are ordered as their indices are. `rotations` relates indices to the default
//! coordinator and to `successor`.

use super::nested::{CODE, Nested};
use crate::origin::Origin;
use crate::term::{Fun, Role, Sort, Term, Terms};

const NUMBERS: [Sort; 3] = [Sort::Int, Sort::Value, Sort::Time];

/// A symbol whose name no field of an algorithm gets.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Reserved {
    /// The index of a process.
    Index,
    /// The identity from one sort of numbers to another.
    Conversion(Sort, Sort),
}

/// Whether a hypothesis says that a conversion is the identity.
pub(crate) fn defines_conversion(origin: Origin<'_>) -> bool {
    let mut conversions = Reserved::all().filter(|symbol| *symbol != Reserved::Index);
    matches!(origin, Origin::Axiom(name) if conversions.any(|symbol| symbol.name() == name))
}

impl Reserved {
    pub(crate) fn all() -> impl Iterator<Item = Reserved> {
        let conversions =
            NUMBERS.into_iter().flat_map(|from| NUMBERS.map(|to| Reserved::Conversion(from, to)));
        std::iter::once(Reserved::Index).chain(conversions)
    }

    pub(crate) fn name(self) -> String {
        match self {
            Reserved::Index => "index_of".into(),
            Reserved::Conversion(from, to) => heardof_logic::finite::conversion_name(from, to),
        }
    }

    /// The name of the symbol of a field that is called `name`.
    pub(crate) fn avoided(name: &str) -> String {
        if Reserved::all().any(|reserved| reserved.name() == name) || Nested::named(name).is_some()
        {
            format!("{name}_field")
        } else {
            name.into()
        }
    }

    pub(super) fn symbol(self, terms: &mut Terms) -> Fun {
        let (from, to) = match self {
            Reserved::Index => (Sort::Process, Sort::Int),
            Reserved::Conversion(from, to) => (from, to),
        };
        terms
            .find(&self.name())
            .unwrap_or_else(|| terms.declare(&self.name(), &[from], to, Role::Given))
    }

    /// What is true of the symbol.
    pub(super) fn laws(self, terms: &mut Terms) -> Vec<Term> {
        let symbol = self.symbol(terms);
        let sort = terms.symbol(symbol).arguments[0];
        let variables = ["k", "p", "q"].map(|name| terms.variable(name, sort));
        let [k, p, q] = variables.map(|variable| terms.var(variable));
        let [of_k, of_p, of_q] = [k, p, q].map(|argument| terms.app(symbol, &[argument]));
        if self != Reserved::Index {
            let same = terms.eq(of_k, k);
            return vec![terms.forall(&variables, same)];
        }
        let (zero, n) = (terms.int(0), terms.n());
        let bounds = [terms.le(zero, of_k), terms.lt(of_k, n)];
        let (same_index, same) = (terms.eq(of_p, of_q), terms.eq(p, q));
        let laws = [terms.and(bounds), terms.implies(same_index, same)];
        laws.map(|law| terms.forall(&variables, law)).to_vec()
    }
}

/// The index of a process.
pub(super) fn index(terms: &mut Terms, process: Term) -> Term {
    let symbol = Reserved::Index.symbol(terms);
    terms.app(symbol, &[process])
}

/// The number by which a part of a key is ordered.
pub(super) fn rank(terms: &mut Terms, part: Term) -> Term {
    match terms.sort(part) {
        Sort::Process => index(terms, part),
        CODE => Nested::Rank.at(terms, &[part]),
        _ => part,
    }
}
