//! The few numbers that a variable can be, once the variables around it have their values.
//!
//! Worked example: if `sent` has the rows (1, 7) and (2, 90), and a is 2, then `sent(a, b) ⇒ φ` can
//! be false only where b is 90.

use super::super::model::Element;
use super::{Evaluation, Obstacle};
use crate::term::{Fun, Sort, Term, TermNode, Var};
use std::collections::BTreeSet;

/// Larger tables take longer to read than numbers take to try.
const MOST_ROWS: usize = 100;

/// `None` stands for all numbers.
type Numbers = Result<Option<BTreeSet<i64>>, Obstacle>;

impl Evaluation<'_> {
    /// A set that has `var` whenever the formula has this truth value, whatever the other variables
    /// without a value are.
    pub(super) fn possible(&mut self, var: Var, formula: Term, value: bool) -> Numbers {
        self.step()?;
        let terms = self.terms;
        if self.is_known(formula) {
            return Ok((self.truth(formula)? != value).then(BTreeSet::new));
        }

        let is_variable = |term: Term| *terms.node(term) == TermNode::Var(var);
        match (terms.node(formula), value) {
            (TermNode::Not(inner), _) => self.possible(var, *inner, !value),
            (TermNode::And(parts), true) | (TermNode::Or(parts), false) => {
                self.possible_in_all(var, parts, value)
            }
            (TermNode::And(parts) | TermNode::Or(parts), _) => {
                self.possible_in_any(var, parts, value)
            }
            (&TermNode::Ite(_, a, b), _) => self.possible_in_any(var, &[a, b], value),
            // One of two different truth values is true.
            (&TermNode::Eq(a, b), false) if terms.sort(a) == Sort::Bool => {
                self.possible_in_any(var, &[a, b], true)
            }
            (&(TermNode::Eq(a, b) | TermNode::Eq(b, a)), true)
                if is_variable(a) && self.is_known(b) =>
            {
                Ok(Some(BTreeSet::from([self.number(b)?])))
            }
            (TermNode::App(fun, arguments), true) => {
                let position = arguments.iter().position(|it| is_variable(*it));
                position.map_or(Ok(None), |position| self.column(*fun, arguments, position))
            }
            _ => Ok(None),
        }
    }

    fn is_known(&self, term: Term) -> bool {
        self.terms.free(term).iter().all(|var| self.scope.iter().any(|(bound, _)| bound == var))
    }

    fn possible_in_all(&mut self, var: Var, formulas: &[Term], value: bool) -> Numbers {
        let mut all: Option<BTreeSet<i64>> = None;
        for formula in formulas {
            let Some(own) = self.possible(var, *formula, value)? else { continue };
            let common = all.get_or_insert_with(|| own.clone());
            common.retain(|number| own.contains(number));
            if common.is_empty() {
                break;
            }
        }
        Ok(all)
    }

    fn possible_in_any(&mut self, var: Var, formulas: &[Term], value: bool) -> Numbers {
        let mut all = BTreeSet::new();
        for formula in formulas {
            let Some(own) = self.possible(var, *formula, value)? else { return Ok(None) };
            all.extend(own);
        }
        Ok(Some(all))
    }

    /// The numbers at a position in the true rows that agree with the known arguments.
    fn column(&mut self, fun: Fun, arguments: &[Term], position: usize) -> Numbers {
        let model = self.model;
        let Some(table) = model.tables.get(&fun).filter(|table| table.len() <= MOST_ROWS) else {
            return Ok(None);
        };

        let mut rows = Vec::from_iter(table.iter().filter(|(_, it)| **it == Element::Bool(true)));
        for (k, argument) in arguments.iter().enumerate() {
            if self.is_known(*argument) {
                let known = self.element(*argument)?;
                rows.retain(|(key, _)| key[k] == known || key[k] == Element::Elsewhere);
            }
        }

        let number = |it: &Element| if let Element::Number(k) = it { Some(*k) } else { None };
        Ok(rows.iter().map(|(key, _)| number(&key[position])).collect())
    }
}
