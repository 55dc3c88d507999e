//! Terms: the Rust expressions of which atoms and clauses consist. Only [`print`] makes text of them.
//!
//! Example: `state(&I).field("votes").get("len")` is `s[i].votes.len()`.

mod print;

use heardof_core::ir::Op;
use std::rc::Rc;

/// The system; in a lemma, the systems before and after the round.
pub(crate) const S: Term = Term::Variable("s");
pub(crate) const OLD: Term = Term::Variable("old");
pub(crate) const NEW: Term = Term::Variable("new");
/// The processes and the key of a clause.
pub(crate) const I: Term = Term::Variable("i");
pub(crate) const J: Term = Term::Variable("j");
pub(crate) const M: Term = Term::Variable("m");
pub(crate) const K: Term = Term::Variable("k");
/// The process, the key and the element that an atom binds itself.
pub(crate) const Q: Term = Term::Variable("q");
pub(crate) const L: Term = Term::Variable("l");
pub(crate) const E: Term = Term::Variable("e");
pub(crate) const IGNORED: Term = Term::Variable("_");
/// In an operand: the process that has the state, and a second one.
pub(crate) const OWN: Term = Term::Variable("@");
pub(crate) const OTHER: Term = Term::Variable("$");
/// In a quantifier: where its body goes.
pub(crate) const BODY: Term = Term::Variable("BODY");

#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub(crate) enum Term {
    Variable(&'static str),
    Compound(Rc<(Node, Vec<Term>)>),
}

/// A kind of term, and what its parts are.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub(crate) enum Node {
    Number(u64),
    /// A constant, a variant, or a variable that is named after something in the algorithm.
    Path(String),
    Field(String),
    /// The receiver and the arguments.
    Method(String),
    /// The arguments. A tuple has no path.
    Call(String),
    Index,
    /// The patterns and the body.
    Closure,
    Op(Op),
    Not,
    Reference,
    Dereference,
    /// The start, if there is one, and the end.
    Range,
    /// `if a { b } else { None }`.
    If,
    /// A pattern of a variant with named fields. It binds one of them to [`E`], or none.
    Record(String, Option<String>),
    /// The subject, the pattern, and perhaps a guard.
    Matches,
    /// What the pattern binds to [`E`] in the subject, as an option.
    Payload,
    /// A block as the user has written it. Its part is the system.
    Written(String),
}

impl Node {
    pub(crate) fn of(self, parts: &[&Term]) -> Term {
        Term::Compound(Rc::new((self, parts.iter().map(|it| (*it).clone()).collect())))
    }
}

impl Term {
    /// `None` for a variable.
    pub(crate) fn node(&self) -> Option<(&Node, &[Term])> {
        if let Term::Compound(it) = self { Some((&it.0, &it.1)) } else { None }
    }
    pub(crate) fn parts(&self) -> &[Term] {
        self.node().map_or(&[], |(_, parts)| parts)
    }
    /// The receiver and the arguments, if it calls this method.
    pub(crate) fn call_of(&self, method: &str) -> Option<&[Term]> {
        matches!(self.node()?.0, Node::Method(name) if name == method).then(|| self.parts())
    }
    /// The name of the field, if it is one.
    pub(crate) fn field_name(&self) -> Option<&str> {
        if let Node::Field(name) = self.node()?.0 { Some(name) } else { None }
    }
    pub(crate) fn is(&self, node: &Node) -> bool {
        self.node().is_some_and(|(own, _)| own == node)
    }

    /// How many of its subterms pass a test, itself included.
    pub(crate) fn count(&self, test: &dyn Fn(&Term) -> bool) -> usize {
        usize::from(test(self)) + self.parts().iter().map(|it| it.count(test)).sum::<usize>()
    }
    pub(crate) fn mentions(&self, part: &Term) -> bool {
        self == part || self.parts().iter().any(|it| it.mentions(part))
    }
    /// Also replaces a variable where a closure binds it.
    pub(crate) fn replace(&self, from: &Term, to: &Term) -> Term {
        match self.node() {
            _ if self == from => to.clone(),
            Some((node, parts)) if self.mentions(from) => {
                let parts = parts.iter().map(|it| it.replace(from, to)).collect();
                Term::Compound(Rc::new((node.clone(), parts)))
            }
            _ => self.clone(),
        }
    }

    pub(crate) fn field(&self, name: &str) -> Term {
        Node::Field(name.into()).of(&[self])
    }
    pub(crate) fn method(&self, name: &str, arguments: &[&Term]) -> Term {
        Node::Method(name.into()).of(&[&[self], arguments].concat())
    }
    /// `self.name()`.
    pub(crate) fn get(&self, name: &str) -> Term {
        self.method(name, &[])
    }
    /// `self.name(|pattern| body)`.
    pub(crate) fn with(&self, name: &str, pattern: &Term, body: &Term) -> Term {
        self.method(name, &[&Node::Closure.of(&[pattern, body])])
    }
    pub(crate) fn op(&self, op: Op, other: &Term) -> Term {
        Node::Op(op).of(&[self, other])
    }
    pub(crate) fn and(&self, other: &Term) -> Term {
        self.op(Op::And, other)
    }
    pub(crate) fn or(&self, other: &Term) -> Term {
        self.op(Op::Or, other)
    }
    pub(crate) fn equals(&self, other: &Term) -> Term {
        self.op(Op::Eq, other)
    }
    pub(crate) fn at_most(&self, other: &Term) -> Term {
        self.op(Op::Le, other)
    }
    pub(crate) fn plus(&self, other: &Term) -> Term {
        self.op(Op::Add, other)
    }
    /// `factor * self`, without a factor of 1.
    pub(crate) fn times(&self, factor: &Term) -> Term {
        if *factor == number(1) { self.clone() } else { factor.op(Op::Mul, self) }
    }
    pub(crate) fn reference(&self) -> Term {
        Node::Reference.of(&[self])
    }
    pub(crate) fn dereference(&self) -> Term {
        Node::Dereference.of(&[self])
    }

    /// The opposite condition, as a person would write it.
    pub(crate) fn negated(&self) -> Term {
        match self.node() {
            Some((Node::Not, [inner])) => inner.clone(),
            Some((Node::Op(Op::Eq), [a, b])) => a.op(Op::Ne, b),
            Some((Node::Op(Op::Ne), [a, b])) => a.equals(b),
            Some((Node::Op(Op::Lt), [a, b])) => b.at_most(a),
            Some((Node::Op(Op::Le), [a, b])) => b.op(Op::Lt, a),
            Some((Node::Op(Op::Gt), [a, b])) => a.at_most(b),
            Some((Node::Op(Op::Ge), [a, b])) => a.op(Op::Lt, b),
            Some((Node::Op(Op::And), [a, b])) => a.negated().or(&b.negated()),
            Some((Node::Op(Op::Or), [a, b])) => a.negated().and(&b.negated()),
            _ if let Some([option]) = self.call_of("is_some") => option.get("is_none"),
            _ if let Some([option]) = self.call_of("is_none") => option.get("is_some"),
            _ if let Some([system, closure]) = self.call_of("forall") => {
                system.with("exists", &closure.parts()[0], &closure.parts()[1].negated())
            }
            _ => Node::Not.of(&[self]),
        }
    }
}

pub(crate) fn number(value: u64) -> Term {
    Node::Number(value).of(&[])
}
pub(crate) fn path(path: impl Into<String>) -> Term {
    Node::Path(path.into()).of(&[])
}
pub(crate) fn call(path: &str, arguments: &[&Term]) -> Term {
    Node::Call(path.into()).of(arguments)
}
pub(crate) fn some(value: &Term) -> Term {
    call("Some", &[value])
}
pub(crate) fn pair(first: &Term, second: &Term) -> Term {
    call("", &[first, second])
}
/// `s[process]`.
pub(crate) fn state(process: &Term) -> Term {
    Node::Index.of(&[&S, process])
}
/// `s.forall(|q| body)`, or the same with `exists`, `count` or `image`.
pub(crate) fn over_processes(quantifier: &str, body: &Term) -> Term {
    S.with(quantifier, &Q, body)
}
pub(crate) fn forall_pairs(first: &Term, second: &Term, body: &Term) -> Term {
    S.method("forall_pairs", &[&Node::Closure.of(&[first, second, body])])
}
/// The terms with an operator between them; `None` if there are none.
pub(crate) fn joined(op: Op, terms: impl IntoIterator<Item = Term>) -> Option<Term> {
    terms.into_iter().reduce(|all, next| all.op(op, &next))
}
/// `implies(premises, conclusion)`, or the conclusion alone.
pub(crate) fn implies(premises: &[Term], conclusion: &Term) -> Term {
    let premise = joined(Op::And, premises.iter().cloned());
    premise.map_or_else(|| conclusion.clone(), |it| call("implies", &[&it, conclusion]))
}
