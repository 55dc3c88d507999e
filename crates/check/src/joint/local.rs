//! The outcomes of all processes under a rule that restricts each by itself.
//!
//! Example: of four processes in the states a, b, a, a, the three in a get neighbouring seats with
//! the same outcomes, and only multisets of these are enumerated.

use super::product::Seat;
use super::{Covered, Numbered, Trouble, at};
use crate::hash::members;
use crate::step::{Inboxes, Stepper, Summary, Viewed};
use heardof_core::Pid;

impl Stepper<'_> {
    /// Gives every active process a seat with its outcomes under a rule on single processes;
    /// interchangeable processes in the same state one after the other.
    #[inline]
    pub(super) fn seat_all(
        &mut self,
        inboxes: &Inboxes,
        row: &[u32],
        rule: &Numbered,
        view: &Viewed<'_>,
        seats: &mut [Seat],
    ) -> Result<Covered, Trouble> {
        let apart = self.told_apart(inboxes.round).map_err(at(Pid::new(0)))?;
        let is_free = |p: usize| apart >> p & 1 == 0;
        let cached = rule.kept;
        let mut listed = None;

        let mut covered = Covered { assignments: 1, products: 1 };
        for (count, p) in members(inboxes.active).enumerate() {
            let is_alike = |seat: &Seat| {
                let q = seat.process;
                is_free(q) && row[q] == row[p] && self.draws(inboxes, q) == self.draws(inboxes, p)
            };
            let like = if is_free(p) { seats[..count].iter().rposition(is_alike) } else { None };
            let known = like
                .map(|k| seats[k].outcomes)
                .or_else(|| self.known_outcomes(inboxes, p, row[p], cached?));
            let outcomes = match known {
                Some(outcomes) => outcomes,
                None => {
                    let s = self.listed_once(&mut listed, inboxes, row)?;
                    let proc = self.seat_representative(inboxes.step, row[p]);
                    let next = self
                        .next_locals(Pid::new(p), &s, proc, &rule.rule, rule.number, view)
                        .map_err(at(Pid::new(p)))?;
                    self.new_outcomes(inboxes, (p, row[p]), cached, next)
                }
            };

            if let Summary::Assignments(sets) = outcomes.summary {
                covered.assignments = covered.assignments.saturating_mul(sets.into());
            }
            covered.products = covered.products.saturating_mul(outcomes.count() as u128);
            seats[count] = Seat { process: p, outcomes, follows: like.is_some() };
            if let Some(k) = like {
                seats[k + 1..=count].rotate_right(1);
            }
        }
        if covered.assignments == 0 {
            covered.products = 0;
        }
        Ok(covered)
    }
}
