//! Recurring good phases with other phases between them, for algorithms that depend on the phase number.
//!
//! No state of such an algorithm repeats, so there are no cycles to search for. Instead runs are followed for some phases: each phase is
//! good, or delivers as few messages as the predicates admit. A run that has not terminated after [`MANY`] good phases counts as never
//! terminating.
//!
//! Worked example: an algorithm that decides only in even phases. Two good phases in a row are always enough, and yet a good phase in every odd
//! round, with silence between them, never decides.

use super::{Phases, advance, after, all_hold};
use crate::explore::Halt;
use crate::hash::{FastMap, States};
use crate::joint::Numbered;
use crate::judge::Judge;
use crate::step::{Stepper, going_on, subsets};
use heardof_core::Pid;
use std::collections::BTreeMap;

/// So many good phases have to be enough.
pub const MANY: usize = 8;

/// The largest number of good phases, up to [`MANY`], after which `spec` need not hold in runs from these rows that end with round `last`.
pub fn put_off(
    stepper: &mut Stepper<'_>,
    judge: &mut Judge<'_>,
    phases: &Phases,
    firsts: &[u32],
    starts: impl IntoIterator<Item = Vec<u32>>,
    spec: usize,
    last: usize,
) -> Result<usize, Halt> {
    let Some(good) = phases.good.last() else { return Ok(0) };
    // By round: rows in which it does not hold, and how many good phases there were at most.
    let mut open: BTreeMap<usize, FastMap<Vec<u32>, usize>> = BTreeMap::new();
    for row in starts {
        open.entry(stepper.round(&row)).or_default().insert(row, 0);
    }
    let mut most = 0;
    while let Some((round, rows)) = open.pop_first() {
        if round + stepper.rounds > last {
            continue;
        }
        for (row, count) in rows {
            for (rules, more) in [(good, 1), (&phases.any, 0)] {
                let later = phase(stepper, rules, firsts, &row, more == 0)?;
                for row in (0..later.len()).map(|k| later.row(k)) {
                    if all_hold(stepper, judge, &[spec], row, firsts)? {
                        continue;
                    }
                    most = most.max(count + more);
                    if most >= MANY {
                        return Ok(most);
                    }
                    let known = open.entry(round + stepper.rounds).or_default().entry(row.to_vec()).or_insert(0);
                    *known = (count + more).max(*known);
                }
            }
        }
    }
    Ok(most)
}

/// The rows one phase after `row`; those of a `quiet` phase are only some of them.
fn phase(stepper: &mut Stepper<'_>, rules: &[Numbered], firsts: &[u32], row: &[u32], quiet: bool) -> Result<States, Halt> {
    let mut rows = States::new(stepper.width());
    rows.insert(row);
    for rule in rules {
        if !quiet {
            rows = advance(stepper, &rows, firsts, rule)?.rows;
            continue;
        }
        let mut next = States::new(stepper.width());
        for k in 0..rows.len() {
            hush(stepper, rows.row(k), firsts, rule, &mut next)?;
        }
        rows = next;
    }
    Ok(rows)
}

/// Puts into `next` what becomes of `row` when every process hears as few as the rule admits; anything that it admits where it relates processes.
fn hush(stepper: &mut Stepper<'_>, row: &[u32], firsts: &[u32], rule: &Numbered, next: &mut States) -> Result<(), Halt> {
    if !rule.rule.is_local() || stepper.set.facts.uses_kernel {
        return after(stepper, row, firsts, rule, &mut |row| _ = next.insert(row));
    }
    let stuck = |why| Halt::Function("update", why);
    let system = rule.rule.reads_state.then(|| stepper.system(row, firsts));
    let (s, _) = stepper.situation(row, 0).map_err(|at| Halt::Function("send", at.why))?;
    let n = stepper.set.n;
    let mut rows = vec![row.to_vec()];
    for p in subsets(s.active).filter(|set| set.count_ones() == 1).map(|set| set.trailing_zeros() as usize) {
        let view = crate::step::Viewed { system: system.as_ref() };
        let choices = stepper.choices(Pid::new(p), &s, row[p], &rule.rule, rule.number, &view).map_err(stuck)?;
        going_on(&choices).map_err(stuck)?;
        let Some(least) = choices.iter().min_by_key(|choice| choice.mask.count_ones()) else { return Ok(()) };
        let procs: Vec<u32> = least.outcomes.iter().map(|local| stepper.moved(row[p], *local)).collect();
        let with = |row: &Vec<u32>, proc: u32| {
            let mut row = row.clone();
            row[p] = proc;
            row
        };
        rows = rows.iter().flat_map(|row| procs.iter().map(move |proc| with(row, *proc))).collect();
    }
    for mut row in rows {
        row[n] = stepper.next_round(s.round) as u32;
        stepper.canonical(&mut row).map_err(|why| Halt::Function("coordinator", why))?;
        next.insert(&row);
    }
    Ok(())
}
