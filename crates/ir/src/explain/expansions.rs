//! Hides the temporaries that expansions introduce. Their names begin with `$`.
//!
//! Example: `p.step_down(t)` expands to `let ($a, $b) = step_down(p, t); p = $b; $a`, and is
//! printed as `state_p := step_down_p(t)`.

use super::formula::{Formula, Level, Meaning, Notation, applied, is_stable};
use super::layout::{Doc, cat, text};
use super::synthesized::{Shown, is_temporary};
use crate::typed::{Constructor, Expr, Node, Pattern, Ty, Variable};

impl Notation<'_> {
    /// How to print the first of these statements of a block. The notation learns what its
    /// temporaries stand for.
    pub(super) fn shown(&mut self, statements: &[Expr]) -> Shown {
        let Some((first, later)) = statements.split_first() else { return Shown::Hidden };
        match &first.node {
            // A helper copies a parameter that it changes.
            Node::Let(Pattern::Bind(name), value)
                if value.variable().is_some_and(|parameter| parameter.name == name.name) =>
            {
                self.scope.extend(self.meaning(value).map(|meaning| (name.clone(), meaning)));
                Shown::Hidden
            }
            Node::Let(Pattern::Bind(name), value)
                if is_temporary(name) && is_stable(name, value, later) =>
            {
                self.name(name, value);
                Shown::Hidden
            }
            Node::Let(pattern @ Pattern::Tuple(_), call)
                if matches!(call.node, Node::Call(..))
                    && pattern.variables().iter().any(|name| is_temporary(name)) =>
            {
                Shown::As(self.changing_call(&pattern.variables(), call, later))
            }
            Node::Set(place, value)
                if value.variable().is_some_and(is_temporary) && self.is_same(place, value) =>
            {
                Shown::Hidden
            }
            Node::Var(_) if first.ty == Ty::Unit => Shown::Hidden,
            _ => Shown::AsItIs,
        }
    }

    fn is_same(&self, a: &Expr, b: &Expr) -> bool {
        self.at(a, Level::Any).flat() == self.at(b, Level::Any).flat()
    }

    /// `result, place := call`. The temporaries have the result, and then the new values that
    /// `later` statements assign.
    fn changing_call(&mut self, temporaries: &[&Variable], call: &Expr, later: &[Expr]) -> Doc {
        let (right, mut targets) = (self.at(call, Level::Any), vec![]);
        let has_result = !matches!(&call.ty, Ty::Tuple(types) if types[0] == Ty::Unit);
        for (k, temporary) in temporaries.iter().enumerate().skip(usize::from(!has_result)) {
            let place = later.iter().find_map(|e| match &e.node {
                Node::Set(place, value) if value.variable() == Some(*temporary) => {
                    Some(self.at(place, Level::Any).flat())
                }
                _ => None,
            });
            let target =
                place.unwrap_or_else(|| self.reserve(if k == 0 { "result" } else { "changed" }));
            self.scope.push(((*temporary).clone(), Meaning::Term(target.clone())));
            targets.push(target);
        }
        cat([text(format!("{} := ", targets.join(", "))), right])
    }

    /// `take(place)`, if the statements are the expansion of `place.take()`.
    pub(super) fn taken(&self, statements: &[Expr]) -> Option<Formula> {
        let [Node::Let(Pattern::Bind(old), option), Node::Set(place, new), Node::Var(result)] =
            statements.iter().map(|e| &e.node).collect::<Vec<_>>()[..]
        else {
            return None;
        };
        let is_take = option == place
            && old == result
            && matches!(new.node, Node::Construct(Constructor::None, ..));
        is_take.then(|| applied("take_out", vec![self.at(place, Level::Any)]))
    }
}
