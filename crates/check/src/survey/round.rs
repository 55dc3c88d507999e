//! One round with given heard-of sets: one of the successors that `Stepper::successors` enumerates.
//!
//! Example: under no-split, a move in which p0 hears {p0} and p1 hears {p1} is excluded.

use crate::hash::members;
use crate::joint::{Numbered, Trouble};
use crate::predicate::Disturbance;
use crate::random::Random;
use crate::step::{Clients, Draw, Situation, Stepper, StuckAt, Viewed};
use heardof_core::Pid;

/// What the adversary chooses in a round. A move can be tried in any state.
#[derive(Clone, Default, Debug)]
pub(super) struct Move {
    /// Selects what is sent, where that depends on coins or requests.
    pub(super) way: usize,
    /// One for each process.
    pub(super) acts: Vec<Act>,
}

/// What one process hears, and which of the resulting states it takes.
#[derive(Clone, Copy, Default, Debug)]
pub(super) struct Act {
    pub(super) mask: u64,
    /// The senders whose messages are not forged.
    pub(super) safe: u64,
    /// The coin, if a predicate reads it.
    pub(super) coin: bool,
    /// The next local state. If the process cannot reach it, the number selects another one.
    pub(super) local: u32,
}

/// The state after `chosen`; `None` if the rule or the fault model excludes the move.
pub(super) fn take(
    stepper: &mut Stepper<'_>,
    row: &[u32],
    firsts: &[u32],
    rule: &Numbered,
    chosen: &Move,
) -> Result<Option<Vec<u32>>, Trouble> {
    let Some(next) = unlimited(stepper, row, firsts, (rule, rule.rule.disturbance), chosen)? else {
        return Ok(None);
    };
    if !stepper.has_limits() || stepper.admits(&next, firsts)? {
        return Ok(Some(next));
    }

    // A round without late messages and restarts is within every limit, so the walk can go on.
    unlimited(stepper, row, firsts, (rule, Disturbance::Calm), chosen)
}

/// The same without the limits on late messages and restarts.
fn unlimited(
    stepper: &mut Stepper<'_>,
    row: &[u32],
    firsts: &[u32],
    (rule, disturbance): (&Numbered, Disturbance),
    chosen: &Move,
) -> Result<Option<Vec<u32>>, Trouble> {
    let n = stepper.set.n;
    let at = |p: usize| move |why| Trouble::Stuck(StuckAt { process: Pid::new(p), why });
    let (s, _) = stepper.situation(row, chosen.way, disturbance)?;
    let system = rule.rule.reads_state.then(|| stepper.system(row, firsts));
    let view = Viewed { system: system.as_ref() };
    if !stepper.admits_silence(&s, rule, &view)? {
        return Ok(None);
    }
    let active = || (0..n).filter(|p| s.active >> p & 1 == 1);
    if stepper.set.facts.ready_may_panic >> (s.round % stepper.rounds) & 1 == 1 {
        for p in active() {
            stepper.blocking(Pid::new(p), &s, stepper.now(row[p])).map_err(at(p))?;
        }
    }
    let Some(rule) =
        (if s.active == 0 { Some(rule) } else { stepper.past_guards(&s, rule, &view) })
    else {
        return Ok(None);
    };
    let speaking = stepper.speaking(&s);
    let acts: Vec<Act> = chosen
        .acts
        .iter()
        .map(|act| Act { mask: act.mask & speaking, safe: act.safe & act.mask & s.active, ..*act })
        .collect();
    let (mut next, mut kernel, mut stuck) = (row.to_vec(), s.kernel, None);
    for p in active() {
        let Act { mask, safe, coin, local } = acts[p];
        let is_altered_too_much =
            (mask & s.active & !safe).count_ones() as usize > stepper.set.fault.alter;
        if is_altered_too_much || rule.rule.coins && !s.draws[p].tosses(coin) {
            return Ok(None);
        }
        let coin = rule.rule.coins.then_some(coin);
        let choice = stepper.choice(
            Pid::new(p),
            &s,
            stepper.now(row[p]),
            (mask, safe),
            coin,
            &rule.rule,
            rule.number,
            &view,
        );
        let Some(choice) = choice.map_err(at(p))? else { return Ok(None) };
        let Some(other) = choice.outcomes.get(local as usize % choice.outcomes.len().max(1)) else {
            return Ok(None);
        };
        next[p] =
            stepper.moved(row[p], if choice.outcomes.contains(&local) { local } else { *other });
        kernel &= mask;
        stuck = stuck.or(choice.stuck.map(at(p)));
    }
    if s.active != 0 && !rule.rule.is_local() && !are_related(stepper, &s, rule, &view, &acts)? {
        return Ok(None);
    }
    next[n] = stepper.next_round(s.round) as u32;
    if stepper.set.facts.uses_kernel {
        next[n + 1] = kernel as u32;
    }
    // A stuck process counts only in a round that the rule admits.
    stuck.map_or(Ok(()), Err)?;
    Clients::track(stepper, row, &mut next);
    Ok(Some(next))
}

/// For each process a random act that its own conditions admit; `None` if one has none.
pub(super) fn random_acts(
    stepper: &mut Stepper<'_>,
    (row, firsts): (&[u32], &[u32]),
    (s, rule): (&Situation, &Numbered),
    random: &mut Random,
) -> Option<Vec<Act>> {
    let system = stepper.system(row, firsts);
    let view = Viewed { system: Some(&system) };
    let mut acts = vec![Act::default(); stepper.set.n];
    for p in members(s.active) {
        let choices =
            stepper.choices(Pid::new(p), s, row[p], &rule.rule, rule.number, &view).ok()?;
        let choice = choices.get(random.below(choices.len().max(1)))?;
        let local = *choice.outcomes.get(random.below(choice.outcomes.len().max(1)))?;
        acts[p] =
            Act { mask: choice.mask, safe: choice.safe, coin: choice.coin == Some(true), local };
    }
    Some(acts)
}

/// The next local states of `p` if it hears `mask` as it was sent, in the order of its ties and
/// choices. There are none if `update` is stuck.
pub(super) fn unforged_runs(
    stepper: &mut Stepper<'_>,
    s: &Situation,
    p: usize,
    local: u32,
    mask: u64,
    draw: Draw,
) -> Vec<u32> {
    let heard = stepper.current_messages(s, p, mask);
    let runs = stepper.runs(Pid::new(p), s, local, &heard, draw);
    runs.map_or(vec![], |(runs, _)| runs.into_iter().map(|(local, _)| local).collect())
}

/// Whether the acts satisfy the parts of the rule that relate processes to each other.
fn are_related(
    stepper: &Stepper<'_>,
    s: &Situation,
    rule: &Numbered,
    view: &Viewed<'_>,
    acts: &[Act],
) -> Result<bool, Trouble> {
    let active: Vec<usize> = (0..stepper.set.n).filter(|p| s.active >> p & 1 == 1).collect();
    if rule.rule.uniform && active.iter().any(|p| acts[*p].mask != acts[active[0]].mask) {
        return Ok(false);
    }
    let coin = |p: usize| acts[p].coin && rule.rule.coins && active.contains(&p);
    let heard = view.heard(s, &|p| (acts[p].mask, acts[p].safe), &coin, &stepper.set);
    let at = |p: usize| move |why| Trouble::Stuck(StuckAt { process: Pid::new(p), why });
    for (k, p) in active.iter().enumerate().filter(|_| !rule.rule.two.is_empty()) {
        for q in &active[k + 1..] {
            stepper.signals.poll().map_err(at(*p))?;
            if !rule
                .rule
                .admits_two(stepper.set.text, view.with(&heard), Pid::new(*p), Pid::new(*q))
                .map_err(at(*p))?
            {
                return Ok(false);
            }
        }
    }
    rule.rule.admits_whole(stepper.set.text, view.with(&heard)).map_err(at(0))
}
