//! Successors of a state: products of outcomes, for rules on single processes and for rules that
//! relate them.
//!
//! For a rule on single processes the outcomes are independent; interchangeable processes in the
//! same state form a group, and a successor is a multiset of outcomes for each group. For a rule on
//! pairs or on the kernel, processes are taken one after the other; what has been chosen so far is
//! carried as (outcomes, what each later process may still choose, kernels), and equal ones are
//! merged with their number of assignments.
//!
//! Worked example: under no-split with n = 2, process 0 that heard {0} leaves process 1 the choices
//! {0} and {0, 1}; when it heard {0, 1} all non-empty ones. The two are carried apart only because
//! they leave different choices.

mod local;
mod product;
mod shapes;

use crate::hash::{FastMap, members};
use crate::limits::MAX_SUCCESSORS;
use crate::options::MAX_N;
use crate::predicate::{Disturbance, View};
use crate::step::{
    Choice, Clients, Draws, Inboxes, Obstacle, Rows, STUCK, Situation, Stepper, StuckAt, Viewed,
    going_on, sort_free, subsets,
};
use crate::work;
use heardof_core::Pid;
use heardof_core::machine::Stuck;
use product::{Chosen, Product, Seat, count_multisets, multisets};
use std::rc::Rc;

pub(crate) use crate::numbered::Numbered;

/// Complete assignments that a rule of no special shape may cost for one state.
pub(crate) const WHOLE_LIMIT: u128 = 1 << 22;

/// What the successors of a state cover.
#[derive(Clone, Copy, Default, Debug)]
pub(crate) struct Covered {
    /// Heard-of assignments; 0: the rule admits none.
    pub assignments: u128,
    /// Products of distinct outcomes, before interchangeable processes are taken together.
    pub products: u128,
}

/// Why the successors of a state cannot be listed.
#[derive(Debug)]
pub(crate) enum Trouble {
    /// A step is stuck.
    Stuck(StuckAt),
    /// Too many complete assignments.
    TooLarge {
        /// How many.
        assignments: u128,
    },
    /// More than [`MAX_SUCCESSORS`] successors.
    Successors,
    /// At least this many forged messages or mailboxes with valid signatures, which are too many.
    Forgeries(u128),
}

impl From<Obstacle> for Trouble {
    fn from(obstacle: Obstacle) -> Self {
        match obstacle {
            Obstacle::Stuck(at) => Trouble::Stuck(at),
            Obstacle::Forgeries(count) => Trouble::Forgeries(count),
        }
    }
}

impl From<StuckAt> for Trouble {
    fn from(at: StuckAt) -> Self {
        Trouble::Stuck(at)
    }
}

fn at(p: Pid) -> impl Fn(Stuck) -> Trouble {
    move |why| Trouble::Stuck(StuckAt { process: p, why })
}

impl Stepper<'_> {
    /// Calls `emit` with every successor of `row` under the rule, first as its processes come out
    /// of `row`, then in canonical form, and returns what they cover. A successor may come more
    /// than once. None at all: the rule admits no assignment.
    pub(crate) fn successors(
        &mut self,
        row: &[u32],
        firsts: &[u32],
        rule: &Numbered,
        emit: &mut dyn FnMut(&[u32], &[u32]),
    ) -> Result<Covered, Trouble> {
        if self.renames_ids() {
            return self.with_renaming(|this, emit| this.limited(row, firsts, rule, emit), emit);
        }
        self.limited(row, firsts, rule, emit)
    }

    /// The same, except that ids inside states are not renamed.
    #[inline]
    fn limited(
        &mut self,
        row: &[u32],
        firsts: &[u32],
        rule: &Numbered,
        emit: &mut dyn FnMut(&[u32], &[u32]),
    ) -> Result<Covered, Trouble> {
        if !self.has_limits() {
            return self.sorted(row, firsts, rule, rule.rule.disturbance, emit);
        }

        let mut rows = vec![];
        let covered =
            self.sorted(row, firsts, rule, rule.rule.disturbance, &mut |next, sorted| {
                rows.extend_from_slice(next);
                rows.extend_from_slice(sorted);
            })?;

        // Each admitted assignment keeps a successor: the one without late messages and restarts.
        for (next, sorted) in rows.chunks(2 * row.len()).map(|both| both.split_at(row.len())) {
            self.signals.spend(work::LOOKUP);
            if self.admits(next, firsts)? {
                emit(next, sorted);
            }
        }
        Ok(covered)
    }

    /// The same, with those that exceed the limits on late messages and restarts.
    pub(crate) fn sorted(
        &mut self,
        row: &[u32],
        firsts: &[u32],
        rule: &Numbered,
        disturbance: Disturbance,
        emit: &mut dyn FnMut(&[u32], &[u32]),
    ) -> Result<Covered, Trouble> {
        if self.clients.is_none() {
            return self.untracked(row, firsts, rule, disturbance, emit);
        }

        // No process is renamed, so each successor is canonical.
        let mut rows = vec![];
        let keep = &mut |next: &[u32], _: &[u32]| rows.extend_from_slice(next);
        let covered = self.untracked(row, firsts, rule, disturbance, keep);
        Clients::track(self, row, &mut rows);
        rows.chunks(row.len()).for_each(|next| emit(next, next));
        covered
    }

    /// The same, except that the history of the clients stays that of `row`.
    fn untracked(
        &mut self,
        row: &[u32],
        firsts: &[u32],
        rule: &Numbered,
        disturbance: Disturbance,
        emit: &mut dyn FnMut(&[u32], &[u32]),
    ) -> Result<Covered, Trouble> {
        let (inboxes, ways) = self.inboxes(row, 0, disturbance)?;
        if ways > MAX_SUCCESSORS {
            return Err(Trouble::Successors);
        }
        let bound = self.bound(rule, &inboxes, row, firsts);
        let rule = bound.as_deref().unwrap_or(rule);
        let system = rule.rule.reads_state.then(|| self.system(row, firsts));
        let view = Viewed { system: system.as_ref() };

        let mut covered = self.successors_in(&inboxes, row, rule, &view, emit)?;
        for way in 1..ways {
            self.signals.poll().map_err(at(Pid::new(0)))?;
            let (inboxes, _) = self.inboxes(row, way, disturbance)?;
            // Some process sends this only with a draw that is excluded.
            if members(inboxes.active).any(|p| self.draws(&inboxes, p) == Draws(0)) {
                continue;
            }
            let more = self.successors_in(&inboxes, row, rule, &view, emit)?;
            covered.assignments = covered.assignments.max(more.assignments);
            covered.products = covered.products.saturating_add(more.products);
        }
        Ok(covered)
    }

    /// For a rule that reads the state: the rule of the class of `row`, if it has one.
    #[inline]
    fn bound(
        &mut self,
        rule: &Numbered,
        inboxes: &Inboxes,
        row: &[u32],
        firsts: &[u32],
    ) -> Option<Rc<Numbered>> {
        if !rule.rule.reads_state || !self.set.facts.shares_results {
            return None;
        }
        let mut classes = std::mem::take(&mut self.classes);
        let bound = classes.bound(self, rule, inboxes, Rows { old: row, new: None, firsts });
        self.classes = classes;
        bound
    }

    /// The successors in one situation of `row`.
    fn successors_in(
        &mut self,
        inboxes: &Inboxes,
        row: &[u32],
        rule: &Numbered,
        view: &Viewed<'_>,
        emit: &mut dyn FnMut(&[u32], &[u32]),
    ) -> Result<Covered, Trouble> {
        let (n, width) = (self.set.n, row.len());
        // On the stack: this is asked for every state.
        let mut next = [0; MAX_N + 3];
        next.iter_mut().zip(row).for_each(|(next, word)| *next = *word);
        next[n] = self.next_round(inboxes.round) as u32;

        let apart = self.placed(next[n] as usize).map_err(at(Pid::new(0)))?;
        let with_kernel = self.set.facts.uses_kernel;
        let mut emit = |next: &[u32; MAX_N + 3]| {
            let mut sorted = *next;
            sort_free(&mut sorted[..width], n, apart, with_kernel);
            emit(&next[..width], &sorted[..width]);
        };

        if inboxes.active != self.following() {
            let s = self.listed(inboxes);
            if !self.admits_silence(&s, rule, view)? {
                return Ok(Covered::default());
            }
        }
        if inboxes.active == 0 {
            // No local state changes, but another process may lead.
            emit(&next);
            return Ok(Covered { assignments: 1, products: 1 });
        }

        let mut rule = rule;
        if rule.unguarded.is_some() {
            let s = self.listed(inboxes);
            self.try_ready(&s, row)?;
            let Some(rest) = self.past_guards(&s, rule, view) else {
                return Ok(Covered::default());
            };
            rule = rest;
        }

        if rule.rule.is_local() && !with_kernel {
            let mut seats = [Seat::EMPTY; MAX_N];
            let seats = &mut seats[..inboxes.active.count_ones() as usize];
            let covered = self.seat_all(inboxes, row, rule, view, seats)?;
            if covered.products > MAX_SUCCESSORS as u128
                && count_multisets(seats) > MAX_SUCCESSORS as u128
            {
                return Err(Trouble::Successors);
            }
            if covered.assignments > 0 {
                multisets(self.seats.procs(), seats, &mut next, self.signals, &mut emit);
            }
            return Ok(covered);
        }
        self.joint_cached(inboxes, row, rule, view, &mut |outcomes, kernel| {
            next.iter_mut().zip(outcomes).for_each(|(next, word)| *next = *word);
            if with_kernel {
                next[n + 1] = kernel as u32;
            }
            emit(&next);
        })
    }

    /// Fails if `ready` panics. A node calls it while messages arrive, so also on mailboxes that
    /// the predicates exclude. Outcomes are kept only after this has succeeded.
    fn try_ready(&mut self, s: &Situation, row: &[u32]) -> Result<(), Trouble> {
        if self.set.facts.ready_may_panic >> (s.round % self.rounds) & 1 == 1 {
            for p in members(s.active).map(Pid::new) {
                self.blocking(p, s, self.now(row[p.index()])).map_err(at(p))?;
            }
        }
        Ok(())
    }

    /// The rule that remains once the conditions on the state alone have been evaluated; `None` if
    /// one of them is false.
    pub(crate) fn past_guards<'r>(
        &self,
        s: &Situation,
        rule: &'r Numbered,
        view: &Viewed<'_>,
    ) -> Option<&'r Numbered> {
        let Some(rest) = rule.unguarded.as_deref().filter(|_| self.set.facts.shares_results) else {
            return Some(rule);
        };
        let evaluate = || {
            self.signals.spend(work::FRAGMENT);
            let heard = view.heard(s, &|_| (0, 0), &|_| false, &self.set);
            rule.rule.admits_one(self.set.text, view.with(&heard), Pid::new(0), true).ok()
        };
        match if rule.rule.is_bound() { *rule.guards.get_or_init(evaluate) } else { evaluate() } {
            Some(holds) => holds.then_some(rest),
            // The complete rule reports the panic if some admitted heard-of set gets that far.
            None => Some(rule),
        }
    }

    /// Whether a rule admits that halted processes hear nothing. A condition on each process
    /// applies only to active ones; but a predicate may refer to a particular process, or to the
    /// whole system when no process is active.
    pub(crate) fn admits_silence(
        &self,
        s: &Situation,
        rule: &Numbered,
        view: &Viewed<'_>,
    ) -> Result<bool, Trouble> {
        if s.active == self.following() || (s.active != 0 && !rule.rule.names_one()) {
            return Ok(true);
        }
        let heard = view.heard(s, &|_| (0, 0), &|_| false, &self.set);
        rule.rule.admits_absent(self.set.text, view.with(&heard)).map_err(at(Pid::new(0)))
    }

    /// The situation of `row`, after [`Stepper::try_ready`]. `listed` keeps it for the next call.
    fn listed_once(
        &mut self,
        listed: &mut Option<Rc<Situation>>,
        inboxes: &Inboxes,
        row: &[u32],
    ) -> Result<Rc<Situation>, Trouble> {
        if let Some(s) = listed {
            return Ok(s.clone());
        }
        let s = self.listed(inboxes);
        self.try_ready(&s, row)?;
        Ok(listed.insert(s).clone())
    }

    /// The outcomes of a rule that relates processes, or where the kernel counts: process numbers
    /// and kernel.
    fn joint(
        &mut self,
        s: &Situation,
        row: &[u32],
        rule: &Numbered,
        view: &Viewed<'_>,
        emit: &mut dyn FnMut(&[u32], u64),
    ) -> Result<Covered, Trouble> {
        let active: Vec<usize> = (0..self.set.n).filter(|p| s.active >> p & 1 == 1).collect();
        let mut choices = vec![];
        for p in &active {
            choices.push(
                self.choices(Pid::new(*p), s, row[*p], &rule.rule, rule.number, view)
                    .map_err(at(Pid::new(*p)))?,
            );
        }
        let (mut stuck, mut products) = (None, 0);
        let assignments = self.related(
            s,
            row,
            &active,
            &choices,
            rule,
            view,
            &mut |outcomes, kernel| match active.iter().position(|p| outcomes[*p] == STUCK) {
                Some(k) => stuck = stuck.or(Some(k)),
                None => {
                    products += 1;
                    emit(outcomes, kernel);
                }
            },
        )?;
        stuck.map_or(Ok(()), |k| going_on(&choices[k]).map_err(at(Pid::new(active[k]))))?;
        Ok(Covered { assignments, products })
    }

    /// The same of these choices; where the rule admits that a process is stuck, it is [`STUCK`].
    #[expect(
        clippy::too_many_arguments,
        reason = "a situation with its choices, the rule, and where results go"
    )]
    pub(crate) fn related(
        &mut self,
        s: &Situation,
        row: &[u32],
        active: &[usize],
        choices: &[Rc<Vec<Choice>>],
        rule: &Numbered,
        view: &Viewed<'_>,
        emit: &mut dyn FnMut(&[u32], u64),
    ) -> Result<u128, Trouble> {
        let n = self.set.n;
        if !rule.rule.uniform {
            return self.fold(s, row, active, choices, rule, view, emit);
        }
        let independent = rule.rule.two.is_empty()
            && rule.rule.kernel.is_empty()
            && rule.rule.whole.is_empty()
            && !self.set.facts.uses_kernel;
        let mut later: Vec<&[Choice]> = choices.iter().map(|c| c.as_slice()).collect();
        let mut assignments = 0u128;
        let mut product = Product::new(active, &row[..n]);
        for mask in subsets(self.speaking(s)) {
            // Choices come in the order of their masks.
            let same: Vec<&[Choice]> = later
                .iter()
                .map(|c| &c[..c.iter().take_while(|c| c.mask == mask).count()])
                .collect();
            later.iter_mut().zip(&same).for_each(|(later, same)| *later = &later[same.len()..]);
            if same.iter().any(|c| c.is_empty()) {
                continue;
            }
            assignments = assignments.saturating_add(if independent {
                product.clear();
                for (p, here) in active.iter().zip(&same) {
                    product.push(
                        here.iter()
                            .flat_map(|c| &c.outcomes)
                            .map(|local| self.moved(row[*p], *local)),
                    );
                }
                product.each(0, self.signals, &mut |row| emit(row, s.kernel));
                same.iter().fold(1, |product: u128, c| product.saturating_mul(c.len() as u128))
            } else {
                let same: Vec<Rc<Vec<Choice>>> = same.iter().map(|c| Rc::new(c.to_vec())).collect();
                self.fold(s, row, active, &same, rule, view, emit)?
            });
        }
        Ok(assignments)
    }

    #[expect(
        clippy::too_many_arguments,
        reason = "a situation with its choices, the rule, and where results go"
    )]
    fn fold(
        &mut self,
        s: &Situation,
        row: &[u32],
        active: &[usize],
        choices: &[Rc<Vec<Choice>>],
        rule: &Numbered,
        view: &Viewed<'_>,
        emit: &mut dyn FnMut(&[u32], u64),
    ) -> Result<u128, Trouble> {
        if !rule.rule.whole.is_empty() {
            return self.whole(s, row, active, choices, rule, view, emit);
        }
        let n = self.set.n;
        let kernel_counts = self.set.facts.uses_kernel;
        let related = !rule.rule.two.is_empty();
        if related && choices.iter().any(|c| c.len() > 128) {
            return Err(Trouble::TooLarge {
                assignments: choices.iter().fold(1, |a: u128, c| a.saturating_mul(c.len() as u128)),
            });
        }
        let meets = !rule.rule.kernel.is_empty();
        let families = choices.iter().map(|c| if related { ones(c.len()) } else { 0 }).collect();
        let mut front: FastMap<Chosen, u128> = FastMap::default();
        front.insert(
            Chosen { outcomes: row[..n].to_vec(), families, kernel: s.kernel, meet: u64::MAX },
            1,
        );
        for (k, p) in active.iter().enumerate() {
            let mut tables = vec![];
            for later in k + 1..active.len() {
                tables.push(if related {
                    self.pairs(s, rule, view, active, choices, k, later)?
                } else {
                    Rc::new(vec![])
                });
            }
            let mut next: FastMap<Chosen, u128> = FastMap::default();
            for (Chosen { outcomes, families, kernel, meet }, count) in front {
                self.signals.poll().map_err(at(Pid::new(*p)))?;
                if next.len() > MAX_SUCCESSORS {
                    return Err(Trouble::Successors);
                }
                for (c, choice) in choices[k].iter().enumerate() {
                    if related && families[0] >> c & 1 == 0 {
                        continue;
                    }
                    let families: Vec<u128> = if related {
                        tables.iter().zip(&families[1..]).map(|(t, f)| f & t[c]).collect()
                    } else {
                        families[1..].to_vec()
                    };
                    if related && families.contains(&0) {
                        continue;
                    }
                    let kernel = if kernel_counts { kernel & choice.mask } else { kernel };
                    let meet = if meets { meet & choice.mask } else { meet };
                    for (number, local) in choice.outcomes.iter().enumerate() {
                        self.signals.spend(work::COMBINATION);
                        let mut outcomes = outcomes.clone();
                        outcomes[*p] = self.moved(row[*p], *local);
                        let added = if number == 0 { count } else { 0 };
                        let total = next
                            .entry(Chosen { outcomes, families: families.clone(), kernel, meet })
                            .or_insert(0);
                        *total = total.saturating_add(added);
                    }
                }
            }
            front = next;
        }
        let mut assignments = 0u128;
        let mut admitted: FastMap<u64, bool> = FastMap::default();
        for (Chosen { outcomes, kernel, meet, .. }, count) in front {
            let fits = match admitted.get(&meet) {
                Some(fits) => *fits,
                None => {
                    let fits = !meets || self.admits_kernel(s, rule, view, active, meet)?;
                    admitted.insert(meet, fits);
                    fits
                }
            };
            if fits {
                assignments = assignments.saturating_add(count);
                emit(&outcomes, kernel);
            }
        }
        Ok(assignments)
    }

    /// Whether a rule on the kernel admits this one: a condition that reads nothing else cannot
    /// tell how it came about.
    fn admits_kernel(
        &self,
        s: &Situation,
        rule: &Numbered,
        view: &Viewed<'_>,
        active: &[usize],
        kernel: u64,
    ) -> Result<bool, Trouble> {
        let masks = |q: usize| if active.contains(&q) { (kernel, kernel) } else { (0, 0) };
        let heard = view.heard(s, &masks, &|_| false, &self.set);
        rule.rule.admits_whole(self.set.text, view.with(&heard)).map_err(at(Pid::new(0)))
    }

    /// For each choice of process number `k`: the choices of the later process that go with it.
    #[expect(
        clippy::too_many_arguments,
        reason = "two processes, their choices, a situation and a rule"
    )]
    fn pairs(
        &mut self,
        s: &Situation,
        rule: &Numbered,
        view: &Viewed<'_>,
        active: &[usize],
        choices: &[Rc<Vec<Choice>>],
        k: usize,
        later: usize,
    ) -> Result<Rc<Vec<u128>>, Trouble> {
        let (p, q) = (active[k], active[later]);
        let key = [
            (p as u64) << 32 | q as u64,
            (s.active << 32) | s.round as u64,
            s.kernel,
            summed(&choices[k]),
            summed(&choices[later]),
        ];
        if let Some(found) = rule.pairs.borrow().get(&key).filter(|_| !rule.rule.pairs_read_state) {
            return Ok(found.clone());
        }
        let mut table = vec![];
        for a in choices[k].iter() {
            self.signals.spend(work::CALL * choices[later].len() as u64);
            self.signals.poll().map_err(at(Pid::new(p)))?;
            let mut with = 0u128;
            for (number, b) in choices[later].iter().enumerate() {
                let masks = |r: usize| if r == p { (a.mask, a.safe) } else { (b.mask, b.safe) };
                let coin = |r: usize| if r == p { a.coin } else { b.coin } == Some(true);
                let heard = view.heard(s, &masks, &coin, &self.set);
                let view = view.with(&heard);
                if rule
                    .rule
                    .admits_two(self.set.text, view, Pid::new(p), Pid::new(q))
                    .map_err(at(Pid::new(p)))?
                {
                    with |= 1 << number;
                }
            }
            table.push(with);
        }
        let table = Rc::new(table);
        if !rule.rule.pairs_read_state {
            rule.pairs.borrow_mut().insert(key, table.clone());
        }
        Ok(table)
    }

    /// Complete assignments, one by one.
    #[expect(
        clippy::too_many_arguments,
        reason = "a situation with its choices, the rule, and where results go"
    )]
    fn whole(
        &mut self,
        s: &Situation,
        row: &[u32],
        active: &[usize],
        choices: &[Rc<Vec<Choice>>],
        rule: &Numbered,
        view: &Viewed<'_>,
        emit: &mut dyn FnMut(&[u32], u64),
    ) -> Result<u128, Trouble> {
        let n = self.set.n;
        let admitted = self.admitted_wholes(s, active, choices, rule, view)?;
        let mut product = Product::new(active, &row[..n]);
        for number in admitted.iter() {
            let chosen = assignment(*number, n, active, choices);
            let kernel = active.iter().fold(s.kernel, |k, p| k & chosen[*p].map_or(0, |c| c.mask));
            product.clear();
            for p in active {
                product.push(
                    chosen[*p]
                        .iter()
                        .flat_map(|c| &c.outcomes)
                        .map(|local| self.moved(row[*p], *local)),
                );
            }
            product.each(0, self.signals, &mut |row| emit(row, kernel));
        }
        Ok(admitted.len() as u128)
    }

    /// The numbers of the complete assignments that a rule admits. They depend on the state only if
    /// the rule reads it. Otherwise the choices of each process follow from the round, the active
    /// processes, the kernel and, if all hear the same set, that set.
    fn admitted_wholes(
        &mut self,
        s: &Situation,
        active: &[usize],
        choices: &[Rc<Vec<Choice>>],
        rule: &Numbered,
        view: &Viewed<'_>,
    ) -> Result<Rc<Vec<u32>>, Trouble> {
        let size =
            choices.iter().fold(1, |product: u128, c| product.saturating_mul(c.len() as u128));
        if size > WHOLE_LIMIT {
            return Err(Trouble::TooLarge { assignments: size });
        }
        let same = choices.first().and_then(|c| c.first()).map_or(0, |c| c.mask);
        let key = [s.round as u64, s.active, s.kernel, same];
        // With fewer than two values to forge it depends on the messages which of them can be
        // altered; what is sent may fix the coins.
        let fault = self.set.fault;
        let fixed = s.draws.iter().any(|draws| *draws != Draws::ALL);
        let lasting = !fixed
            && !rule.rule.reads_state
            && (fault.is_benign() || fault.forgeries[s.round % self.rounds].len() > 1);
        if let Some(found) = rule.wholes.borrow().get(&key).filter(|_| lasting) {
            return Ok(found.clone());
        }
        let mut admitted = vec![];
        for number in 0..size as u32 {
            self.signals.spend(2 * work::FRAGMENT);
            self.signals.poll().map_err(at(Pid::new(0)))?;
            let chosen = assignment(number, self.set.n, active, choices);
            let masks = |q: usize| chosen[q].map_or((0, 0), |c| (c.mask, c.safe));
            let heard = view.heard(
                s,
                &masks,
                &|q| chosen[q].is_some_and(|c| c.coin == Some(true)),
                &self.set,
            );
            let seen = view.with(&heard);
            if rule.rule.admits_whole(self.set.text, seen).map_err(at(Pid::new(0)))?
                && self.all_pairs(rule, seen, active)?
            {
                admitted.push(number);
            }
        }
        let admitted = Rc::new(admitted);
        if lasting {
            rule.wholes.borrow_mut().insert(key, admitted.clone());
        }
        Ok(admitted)
    }

    fn all_pairs(
        &self,
        rule: &Numbered,
        view: View<'_>,
        active: &[usize],
    ) -> Result<bool, Trouble> {
        if rule.rule.two.is_empty() {
            return Ok(true);
        }
        for p in active {
            for q in active {
                if !rule
                    .rule
                    .admits_two(self.set.text, view, Pid::new(*p), Pid::new(*q))
                    .map_err(at(Pid::new(*p)))?
                {
                    return Ok(false);
                }
            }
        }
        Ok(true)
    }
}

/// A number that tells lists of choices apart, by what is heard and the coin [FNV].
fn summed(choices: &[Choice]) -> u64 {
    let words = choices.iter().flat_map(|c| [c.mask << 2 | c.coin.map_or(2, u64::from), c.safe]);
    words.fold(choices.len() as u64, |sum, word| sum.wrapping_mul(0x100_0000_01b3) ^ word)
}

/// Complete assignment number so much: a choice for each active process.
fn assignment<'c>(
    number: u32,
    n: usize,
    active: &[usize],
    choices: &'c [Rc<Vec<Choice>>],
) -> Vec<Option<&'c Choice>> {
    let (mut chosen, mut rest) = (vec![None; n], number as usize);
    for (p, c) in active.iter().zip(choices) {
        chosen[*p] = Some(&c[rest % c.len()]);
        rest /= c.len();
    }
    chosen
}

fn ones(count: usize) -> u128 {
    if count >= 128 { u128::MAX } else { (1 << count) - 1 }
}
