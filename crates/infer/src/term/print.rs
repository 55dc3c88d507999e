//! Terms as Rust, with no more parentheses and dereferences than rustc needs.
//!
//! Example: the field `epoch` of `*old_ask` is `old_ask.epoch`.

use super::{BODY, Node, Term, path};
use crate::rust::member;
use heardof_core::ir::Op;
use std::fmt;

/// The strength of `!`, `&` and `*`. That of a binary operator is [`Op::strength`].
const PREFIX: u8 = u8::MAX - 1;
/// That of a term which needs no parentheses.
const TIGHT: u8 = u8::MAX;

impl fmt::Display for Term {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (node, parts) = match self {
            Term::Variable(name) => return f.write_str(name),
            Term::Compound(it) => (&it.0, &it.1[..]),
        };
        let list = |parts: &[Term]| Vec::from_iter(parts.iter().map(Term::to_string)).join(", ");

        match (node, parts) {
            (Node::Number(value), _) => write!(f, "{value}"),
            (Node::Path(text) | Node::Written(text), _) => f.write_str(text),
            (Node::Field(name), [of]) => write!(f, "{}.{}", of.receiver(), member(name)),
            (Node::Method(name), [of, rest @ ..]) => {
                write!(f, "{}.{}({})", of.receiver(), member(name), list(rest))
            }
            (Node::Call(path), _) => write!(f, "{path}({})", list(parts)),
            (Node::Index, [of, index]) => write!(f, "{of}[{index}]"),
            (Node::Closure, [patterns @ .., body]) => write!(f, "|{}| {body}", list(patterns)),
            (Node::Op(op), [a, b]) => {
                // Comparisons do not chain, and only `&&` and `||` may be regrouped.
                let is_comparison = op.strength() == Op::Eq.strength();
                let a = a.within(op.strength() + u8::from(is_comparison));
                let b = b.within(op.strength() + u8::from(!matches!(op, Op::And | Op::Or)));
                write!(f, "{a} {} {b}", op.symbol())
            }
            (Node::Not, [inner]) => write!(f, "!{}", inner.within(PREFIX)),
            (Node::Reference, [place]) if place.is(&Node::Dereference) => place.parts()[0].fmt(f),
            (Node::Reference, [inner]) => write!(f, "&{}", inner.within(PREFIX)),
            (Node::Dereference, [inner]) => write!(f, "*{}", inner.within(PREFIX)),
            (Node::Range, [start @ .., end]) => write!(f, "{}..{end}", list(start)),
            (Node::If, [test, value]) => write!(f, "if {test} {{ {value} }} else {{ None }}"),
            (Node::Record(path, None), _) => write!(f, "{path} {{ .. }}"),
            (Node::Record(path, Some(field)), _) => {
                write!(f, "{path} {{ {}: e, .. }}", member(field))
            }
            (Node::Matches, [of, pattern]) => write!(f, "matches!({of}, {pattern})"),
            (Node::Matches, [of, pattern, test]) => {
                write!(f, "matches!({of}, {pattern} if {test})")
            }
            (Node::Payload, [of, pattern]) => {
                write!(f, "if let {pattern} = {of} {{ Some(e) }} else {{ None }}")
            }
            _ => unreachable!("{node:?} has no form with {} parts", parts.len()),
        }
    }
}

impl Term {
    /// The text as an operand of an operator of this strength.
    pub(crate) fn within(&self, strength: u8) -> String {
        let own = match self.node().map(|(node, _)| node) {
            Some(Node::Op(op)) => op.strength(),
            Some(Node::Not | Node::Reference | Node::Dereference) => PREFIX,
            Some(Node::Range | Node::If | Node::Payload) => 0,
            _ => TIGHT,
        };
        if own < strength { format!("({self})") } else { self.to_string() }
    }

    /// The text of a quantifier up to its [`BODY`].
    pub(crate) fn opening(&self) -> String {
        let mut text = self.replace(&BODY, &path("")).to_string();
        text.pop();
        text
    }

    fn receiver(&self) -> String {
        if self.is(&Node::Dereference) { &self.parts()[0] } else { self }.within(TIGHT)
    }
}
