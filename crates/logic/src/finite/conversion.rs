//! The identities between the sorts of numbers, such as `value_from_int`.
//!
//! No finite table satisfies `∀k. value_from_int(k) = k`. So every model interprets these symbols as
//! the identity, as it interprets `n` as its size.

use crate::term::{Role, Sort, Term, TermNode, Terms};

/// The name of the identity from one sort of numbers to another.
pub fn conversion_name(from: Sort, to: Sort) -> String {
    format!("{to}_from_{from}").to_lowercase()
}

/// The argument, if the term is a conversion.
pub(super) fn converted(terms: &Terms, term: Term) -> Option<Term> {
    let TermNode::App(fun, arguments) = terms.node(term) else { return None };
    let symbol = terms.symbol(*fun);
    let [from] = symbol.arguments[..] else { return None };

    let is_candidate = symbol.role == Role::Given && from.is_number() && symbol.result.is_number();
    (is_candidate && symbol.name == conversion_name(from, symbol.result)).then(|| arguments[0])
}
