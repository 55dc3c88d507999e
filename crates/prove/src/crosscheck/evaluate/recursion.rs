//! Computes the states inside and after a loop from their definitions, so that a summary is
//! compared with the values of the execution and not with any values that satisfy it.
//!
//! Example: `x_in_loop(p0, p2)` is the body at `x_in_loop(p0, p1)`, if p0 has heard p1 and p2.

use super::{Cell, Choices, Evaluated, Evaluator, Range, add};
use crate::crosscheck::Obstacle;
use crate::crosscheck::window::Window;
use crate::lower::record::Recursion;
use crate::term::{Term, TermNode};

/// How many iterations may depend on each other. The stack limits them.
const MAX_ITERATIONS: usize = 32;

/// The applications that were computed in the current window.
#[derive(Default)]
pub(super) struct Unfolded {
    pub(super) known: Vec<Application>,
    depth: usize,
}

#[derive(Clone)]
pub(super) struct Application {
    cell: Cell,
    value: i64,
    pub(super) depends_on: Choices,
    /// For each argument, the numbers that it was compared with.
    suggestions: Vec<Vec<i64>>,
}

impl Evaluator<'_> {
    /// The value of `cell`, whose arguments are the values of `arguments`.
    pub(super) fn unfold(
        &mut self,
        window: &Window<'_>,
        recursion: Recursion,
        cell: Cell,
        arguments: &[Term],
    ) -> Evaluated<i64> {
        let application = match self.unfolded.known.iter().rfind(|known| known.cell == cell) {
            Some(known) => known.clone(),
            None => self.by_definition(window, recursion, cell)?,
        };
        self.depends_on |= application.depends_on;

        // A quantifier over the keys of a collection must find those that the loop has inserted.
        for (argument, values) in arguments.iter().zip(application.suggestions) {
            let node = self.terms.node(*argument);
            let own = self.ranges.iter_mut().rfind(|range| *node == TermNode::Var(range.variable));
            if let Some(range) = own {
                values.iter().for_each(|value| add(&mut range.values, *value));
            }
        }
        Ok(application.value)
    }

    fn by_definition(
        &mut self,
        window: &Window<'_>,
        recursion: Recursion,
        cell: Cell,
    ) -> Evaluated<Application> {
        if self.unfolded.depth == MAX_ITERATIONS {
            return Err(Obstacle::TooLong.into());
        }
        let ranges = std::mem::take(&mut self.ranges);
        let outer = std::mem::take(&mut self.depends_on);
        let mut shadowed = vec![];
        for (parameter, value) in
            self.terms.children(recursion.application).into_iter().zip(&cell.arguments)
        {
            let variable = self.terms.free(parameter)[0];
            shadowed.extend(self.binding(variable).map(|binding| (variable, binding.value)));
            self.bind(variable, *value);
            self.ranges.push(Range { variable, values: vec![] });
        }

        self.unfolded.depth += 1;
        let value = self.value(window, recursion.value);
        self.unfolded.depth -= 1;

        shadowed.into_iter().for_each(|(variable, value)| self.bind(variable, value));
        let own = std::mem::replace(&mut self.ranges, ranges);
        let mut suggestions: Vec<_> = own.into_iter().map(|range| range.values).collect();
        // Only the keys of the cell need them. For an item they could go on for ever.
        suggestions[..cell.arguments.len() - recursion.keys].fill(vec![]);
        let depends_on = std::mem::replace(&mut self.depends_on, outer);
        let application = Application { cell, value: value?, depends_on, suggestions };
        self.unfolded.known.push(application.clone());
        Ok(application)
    }
}
