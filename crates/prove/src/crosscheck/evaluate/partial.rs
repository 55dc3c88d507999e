//! Evaluates the body of a quantifier before all its variables have values. A history of messages
//! has a variable for each part of a message, and far too many combinations to try.
//!
//! Worked example: if `sent(p0)` is {(p1, 3, 4)}, then `sent(p0, q, a, b) ⇒ a < b` is true for
//! q = p1 and a = 0, whatever b is.

use super::{Evaluated, Evaluator};
use crate::crosscheck::window::Window;
use crate::term::{Fun, Sort, Term, TermNode, Var};

impl Evaluator<'_> {
    /// As `exists`, but skips the later variables wherever the earlier ones decide the body.
    pub(super) fn exists_pruned(
        &mut self,
        window: &Window<'_>,
        variables: &[Var],
        body: Term,
        wanted: bool,
    ) -> Evaluated<bool> {
        if let Some(truth) = self.decided(window, body, variables)? {
            return Ok(truth == wanted);
        }

        // A process selects the collection, so it comes before the parts of keys.
        let is_process = |variable: &Var| self.terms.variable_sort(*variable) == Sort::Process;
        let mut later = variables.to_vec();
        let first = later.remove(variables.iter().position(is_process).unwrap_or(0));

        let searched = super::Body { later: &later, formula: body, wanted };
        self.search(window, first, searched, |this, _| {
            this.exists_pruned(window, &later, body, wanted)
        })
    }

    /// The truth value of `formula`, if it is evidently the same for all values of `open`.
    fn decided(
        &mut self,
        window: &Window<'_>,
        formula: Term,
        open: &[Var],
    ) -> Evaluated<Option<bool>> {
        if !self.mentions(formula, open) {
            return self.truth(window, formula).map(Some);
        }
        self.work += 1;

        let terms = self.terms;
        Ok(match terms.node(formula) {
            TermNode::Not(inner) => self.decided(window, *inner, open)?.map(|truth| !truth),
            TermNode::And(parts) => self.junction(window, parts, open, false)?,
            TermNode::Or(parts) => self.junction(window, parts, open, true)?,
            TermNode::Eq(a, b) if terms.sort(*a) == Sort::Bool => {
                let sides = self.decided(window, *a, open)?.zip(self.decided(window, *b, open)?);
                sides.map(|(a, b)| a == b)
            }
            TermNode::Ite(condition, a, b) => match self.decided(window, *condition, open)? {
                Some(truth) => self.decided(window, if truth { *a } else { *b }, open)?,
                None => {
                    let first = self.decided(window, *a, open)?;
                    let second = self.decided(window, *b, open)?;
                    first.filter(|_| first == second)
                }
            },
            TermNode::App(fun, arguments) => {
                self.lacks_key(window, *fun, arguments, open)?.then_some(false)
            }
            _ => None,
        })
    }

    /// A conjunction or a disjunction, which one part with the value `decisive` decides.
    fn junction(
        &mut self,
        window: &Window<'_>,
        parts: &[Term],
        open: &[Var],
        decisive: bool,
    ) -> Evaluated<Option<bool>> {
        let mut result = Some(!decisive);
        for part in parts {
            match self.decided(window, *part, open)? {
                Some(truth) if truth == decisive => return Ok(Some(decisive)),
                Some(_) => {}
                None => result = None,
            }
        }
        Ok(result)
    }

    /// Whether `fun` tests for a key, and no key has the parts that are known.
    fn lacks_key(
        &mut self,
        window: &Window<'_>,
        fun: Fun,
        arguments: &[Term],
        open: &[Var],
    ) -> Evaluated<bool> {
        let Some(meaning) = self.plan.meaning(fun) else { return Ok(false) };

        let mut known = vec![];
        for argument in arguments {
            let is_known = !self.mentions(*argument, open);
            known.push(is_known.then(|| self.value(window, *argument)).transpose()?);
        }
        Ok(window.lacks_key(meaning, &known)?)
    }

    fn mentions(&self, term: Term, variables: &[Var]) -> bool {
        self.terms.free(term).iter().any(|variable| variables.contains(variable))
    }
}
