//! Whether `ready` lets the processes finish a round.
//!
//! No process may block on a heard-of set that the predicates of a good round admit, whatever the
//! requests and the forged messages are.
//!
//! Example: UniformVoting enforces no-split by waiting for a majority. It blocks on the uniform
//! assignment {p0}, which satisfies no-split, so its `#[liveness]` predicates also have to demand a
//! majority.

use crate::joint::{Numbered, Trouble};
use crate::predicate::Disturbance;
use crate::step::{Choice, STUCK, Situation, Stepper, StuckAt, Viewed};
use heardof_core::Pid;
use heardof_core::typed::Effects;
use std::rc::Rc;

/// A process that cannot leave a round.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Waiting {
    /// The process.
    pub process: Pid,
    /// The largest heard-of set that its own conditions admit and on which it blocks, as a mask.
    pub heard: u64,
}

impl Stepper<'_> {
    /// Whether nobody has halted in `row`, and a process blocks on some mailbox that cannot grow.
    pub(crate) fn is_deadlocked(&mut self, row: &[u32]) -> Result<bool, Trouble> {
        let program =
            self.set.text.program().map_err(|why| StuckAt { process: Pid::new(0), why })?;
        let ready = &program.typed().rounds[self.round(row) % self.rounds].ready;
        if !ready.as_ref().is_some_and(|ready| {
            ready.effects().contains(Effects::BLOCKS) && !ready.effects().contains(Effects::NATIVE)
        }) {
            return Ok(false);
        }
        let n = self.set.n;
        let (mut way, mut ways) = (0, 1);
        while way < ways {
            let (s, count) = self.situation(row, way, Disturbance::Any)?;
            if self.speaking(&s).count_ones() as usize != n {
                return Ok(false);
            }
            for p in Pid::all(n).filter(|p| s.active >> p.index() & 1 == 1) {
                let hearings = self
                    .blocking(p, &s, self.now(row[p.index()]))
                    .map_err(|why| StuckAt { process: p, why })?;

                // A mailbox keeps the first message of each sender, also a late or a forged one.
                if hearings.iter().any(|hearing| hearing.0 == self.speaking(&s)) {
                    return Ok(true);
                }
            }
            (way, ways) = (way + 1, count);
        }
        Ok(false)
    }

    /// A process that blocks, if `ready` keeps the round that `rule` admits from `row` from ending.
    pub(crate) fn waiting(
        &mut self,
        row: &[u32],
        firsts: &[u32],
        rule: &Numbered,
    ) -> Result<Option<Waiting>, Trouble> {
        let program =
            self.set.text.program().map_err(|why| StuckAt { process: Pid::new(0), why })?;
        let ready = &program.typed().rounds[self.round(row) % self.rounds].ready;
        if !ready.as_ref().is_some_and(|ready| ready.effects().contains(Effects::BLOCKS)) {
            return Ok(None);
        }
        let (mut way, mut ways) = (0, 1);
        while way < ways {
            let (s, count) = self.situation(row, way, rule.rule.disturbance)?;
            if let Some(waiting) = self.waiting_in(&s, row, firsts, rule)? {
                return Ok(Some(waiting));
            }
            (way, ways) = (way + 1, count);
        }
        Ok(None)
    }

    fn waiting_in(
        &mut self,
        s: &Situation,
        row: &[u32],
        firsts: &[u32],
        rule: &Numbered,
    ) -> Result<Option<Waiting>, Trouble> {
        let active: Vec<usize> = (0..self.set.n).filter(|p| s.active >> p & 1 == 1).collect();
        let at = |p: usize| move |why| StuckAt { process: Pid::new(p), why };
        let mut blocking = vec![];
        for p in active.iter().copied() {
            blocking.push(self.blocking(Pid::new(p), s, self.now(row[p])).map_err(at(p))?);
        }
        if blocking.iter().all(|hearings| hearings.is_empty()) {
            return Ok(None);
        }
        let system = rule.rule.reads_state.then(|| self.system(row, firsts));
        let view = Viewed { system: system.as_ref() };
        // Each choice gets one outcome: `STUCK` if the process blocks, else its present state.
        let mut marked = vec![];
        for (p, hearings) in active.iter().copied().zip(&blocking) {
            let choices = self
                .choices(Pid::new(p), s, row[p], &rule.rule, rule.number, &view)
                .map_err(at(p))?;
            let mark = |choice: &Choice| {
                let coins = [false, true]
                    .into_iter()
                    .filter(|coin| choice.coin.is_none_or(|fixed| fixed == *coin));
                let blocks = coins
                    .into_iter()
                    .any(|coin| hearings.binary_search(&(choice.mask, choice.safe, coin)).is_ok());
                Choice {
                    outcomes: vec![if blocks { STUCK } else { self.now(row[p]) }],
                    stuck: None,
                    ..*choice
                }
            };
            marked.push(Rc::new(choices.iter().map(mark).collect::<Vec<_>>()));
        }
        let may_block =
            marked.iter().any(|choices| choices.iter().any(|choice| choice.outcomes == [STUCK]));
        if !may_block || !self.admits_silence(s, rule, &view)? {
            return Ok(None);
        }
        // The first process that blocks in some admitted assignment.
        let mut first: Option<usize> = None;
        self.related(s, row, &active, &marked, rule, &view, &mut |outcomes, _| {
            first =
                first.into_iter().chain(active.iter().position(|p| outcomes[*p] == STUCK)).min();
        })?;
        Ok(first.map(|k| {
            let masks = marked[k]
                .iter()
                .filter(|choice| choice.outcomes == [STUCK])
                .map(|choice| choice.mask);
            Waiting {
                process: Pid::new(active[k]),
                heard: masks.max_by_key(|mask| mask.count_ones()).unwrap_or(0),
            }
        }))
    }
}
