//! Sequences, the bits of words, and panics.
//!
//! Example: `p.log.push(e)` is `log_p := log_p ++ [e]`, and `a.starts_with(&b[..k])` is
//! `b[0..k] ≼ a`.

use super::formula::{Formula, Level, Notation, atom};
use super::layout::{Doc, cat, enclosed, separated, text};
use crate::typed::{Expr, NewOp, Node, PanicOp, VecOp, WordOp};

impl Notation<'_> {
    pub(super) fn of_new(&self, op: NewOp, args: &[Expr]) -> Formula {
        let all =
            |separator| separated(args.iter().map(|e| self.at(e, Level::Any)).collect(), separator);
        match op {
            NewOp::Vec => (Level::Atom, enclosed("[", all(","), "]")),
            NewOp::Repeat => (Level::Atom, enclosed("[", all(";"), "]")),
            NewOp::Pid => self.formula(&args[0]),
        }
    }

    /// `Some` is not printed, so neither is its removal.
    pub(super) fn of_panic(&self, op: PanicOp, args: &[Expr]) -> Formula {
        match op {
            PanicOp::Reached | PanicOp::Assertion => atom("panic"),
            PanicOp::Unwrap => self.formula(&args[0]),
        }
    }

    pub(super) fn of_sequence(&self, op: VecOp, of: &Expr, args: &[Expr]) -> Option<Formula> {
        let term = |e: &Expr| self.at(e, Level::Sum).flat();
        let indexed = |index: String| {
            (Level::Atom, cat([self.at(of, Level::Atom), text(format!("[{index}]"))]))
        };
        Some(match (op, args) {
            (VecOp::Len, _) => (Level::Atom, enclosed("|", self.at(of, Level::Any), "|")),
            (VecOp::Get | VecOp::At, [k]) => indexed(term(k)),
            (VecOp::Slice, [from, to])
                if to.call_of(VecOp::Len).is_some_and(|args| term(&args[0]) == term(of)) =>
            {
                indexed(format!("{}..", term(from)))
            }
            (VecOp::Slice, [from, to]) => indexed(format!("{}..{}", term(from), term(to))),
            (VecOp::With, [k, value]) => indexed(format!("{} ↦ {}", term(k), term(value))),
            (VecOp::Concat, [other]) => (
                Level::Sum,
                cat([self.at(of, Level::Sum), text(" ++ "), self.at(other, Level::Product)]),
            ),
            _ => return None,
        })
    }

    pub(super) fn of_word(&self, op: WordOp, of: &Expr, args: &[Expr]) -> Option<Formula> {
        let sign = match op {
            WordOp::Not => return Some((Level::Atom, cat([text("~"), self.at(of, Level::Atom)]))),
            WordOp::Pow => "^",
            WordOp::And => " & ",
            WordOp::Or => " bitor ",
            WordOp::Xor => " xor ",
            WordOp::ShiftLeft => " << ",
            WordOp::ShiftRight => " >> ",
            _ => return None,
        };
        let operation =
            cat([self.at(of, Level::Atom), text(sign), self.at(args.first()?, Level::Atom)]);
        Some(if op == WordOp::Pow {
            (Level::Product, operation)
        } else {
            (Level::Atom, enclosed("(", operation, ")"))
        })
    }

    /// `of as T`, where `cast` has the type `T`. A conversion that keeps every number is not
    /// printed.
    pub(super) fn converted(&self, cast: &Expr, of: &Expr) -> Formula {
        let range = |e: &Expr| self.typed.sort(&e.ty).and_then(|sort| Some((sort.range()?, sort)));
        match (range(of), range(cast)) {
            (Some((from, _)), Some((to, sort)))
                if from.start() < to.start() || from.end() > to.end() =>
            {
                (
                    Level::Atom,
                    enclosed(
                        "(",
                        cat([self.at(of, Level::Atom), text(format!(" as {sort}"))]),
                        ")",
                    ),
                )
            }
            _ => self.formula(of),
        }
    }

    /// `place := value`; `v := v[k ↦ x]` is `v[k] := x`.
    pub(super) fn assignment(&self, place: &Expr, value: &Expr) -> Doc {
        let (mut place, mut value, mut inner) =
            (self.at(place, Level::Any).flat(), value, self.clone());
        loop {
            match &value.node {
                Node::Block(es) if let Some(found) = inner.substituted(es) => {
                    (inner, value) = found
                }
                _ if let Some([of, k, element]) = value.call_of(VecOp::With)
                    && inner.at(of, Level::Any).flat() == place =>
                {
                    (place, value) =
                        (format!("{place}[{}]", inner.at(k, Level::Sum).flat()), element);
                }
                _ => return cat([text(format!("{place} := ")), inner.at(value, Level::Any)]),
            }
        }
    }
}
