//! Applies the user's edits to a run. An edit that does not fit the algorithm is refused, and
//! changes nothing.
//!
//! Example: `Toggle { from: 0, to: 1 }` adds `lose p0 to p1` to the round, and removes it the
//! second time.

use super::action::{RoundEdit, SetupEdit};
use super::crash;
use crate::scenario::findings::Kind;
use crate::scenario::model::{Model, value};
use crate::scenario::run::Run;
use crate::scenario::start::suggested;
use crate::scenario::step::{Frame, Round};
use crate::scenario::{Choices, Earlier, Link, MAX_PROCESSES, MAX_ROUNDS, Scenario};
use heardof_core::ir::adversary::has_late_messages;
use heardof_core::{Pid, Sort};
use std::collections::BTreeSet;

fn process(index: usize, n: usize) -> Result<Pid, String> {
    if index < n { Ok(Pid::new(index)) } else { Err(format!("there is no process p{index}")) }
}

/// A value as a scenario writes it.
fn written(text: &str, sort: &Sort, n: usize) -> Result<String, String> {
    value(text.trim(), sort, n).map(|value| value.to_string())
}

/// Reads `from phase 1` or `= MESSAGE`. An empty text names no message.
fn earlier(text: &str, sort: &Sort, n: usize) -> Result<Option<Earlier>, String> {
    if text.is_empty() {
        return Ok(None);
    }
    if let Some(message) = text.strip_prefix('=') {
        return Ok(Some(Earlier::Message(written(message, sort, n)?)));
    }

    let phase = text.strip_prefix("from phase ").and_then(|number| number.parse().ok());
    Ok(Some(Earlier::Phase(phase.ok_or("expected `from phase NUMBER` or `= MESSAGE`")?)))
}

fn toggle(set: &mut BTreeSet<Pid>, p: Pid) {
    if !set.insert(p) {
        set.remove(&p);
    }
}

/// Cuts these links, or restores them if all are cut. A faulty process is heard only where a
/// message is forged, so its links stay.
fn toggle_all(choices: &mut Choices, links: &[(Pid, Pid)]) {
    if links.iter().all(|link| choices.links.get(link).is_some_and(Link::is_loss)) {
        choices.links.retain(|link, _| !links.contains(link));
    } else {
        links.iter().for_each(|link| _ = choices.links.insert(*link, Link::Cut));
    }
}

/// Edits the round that leads to the frame `at`.
pub(crate) fn round(
    model: &Model<'_>,
    run: &mut Run,
    at: usize,
    edit: &RoundEdit,
) -> Result<(), String> {
    let Some(old @ Frame { round: Some(taken), .. }) = run.frames().get(at) else {
        return Err("there is no round at the start".into());
    };
    let choices = edited(model, taken, run.scenario().rounds[at - 1].clone(), edit)?;
    // Other edits may well make an expectation or an earlier choice inapplicable. The page then
    // shows that.
    if let RoundEdit::Forge { .. }
    | RoundEdit::Late { .. }
    | RoundEdit::Restart { .. }
    | RoundEdit::Request { .. }
    | RoundEdit::Pick { .. } = edit
    {
        let mut attempted = choices.clone();
        attempted.expected.clear();

        let findings = run.attempt(model, at - 1, &attempted).map(|frame| frame.findings);
        let refusal = findings
            .into_iter()
            .flatten()
            .find(|found| found.kind == Kind::Inapplicable && !old.findings.contains(found));
        refusal.filter(|found| found.function.is_none()).map_or(Ok(()), |found| Err(found.text))?;
    }
    crash::set_round(model, run, at, choices);
    Ok(())
}

fn edited(
    model: &Model<'_>,
    taken: &Round,
    mut choices: Choices,
    edit: &RoundEdit,
) -> Result<Choices, String> {
    let n = taken.mailboxes.len();
    let before = choices.links.clone();
    match edit {
        RoundEdit::Toggle { from, to } => {
            let (from, to) = (process(*from, n)?, process(*to, n)?);
            if let Some(p) = taken.crashed_end(model, from, to) {
                return Err(format!(
                    "{p} has crashed; for a crash while sending, lose some of its messages and \
                     crash it in the next round"
                ));
            }
            if choices.links.remove(&(from, to)).is_none() {
                choices.links.insert(
                    (from, to),
                    if taken.sent(from, to).is_some() { Link::Lost } else { Link::Cut },
                );
            }
        }
        RoundEdit::Isolate { p } => {
            toggle_all(&mut choices, &Choices::links_of(process(*p, n)?, n).collect::<Vec<_>>())
        }
        RoundEdit::Silence { p } => {
            let p = process(*p, n)?;
            toggle_all(
                &mut choices,
                &Choices::links_of(p, n).filter(|(from, _)| *from == p).collect::<Vec<_>>(),
            );
        }
        RoundEdit::Coin { p } => toggle(&mut choices.coins, process(*p, n)?),
        RoundEdit::Request { p, value } if value.trim().is_empty() => {
            _ = choices.requests.remove(&process(*p, n)?)
        }
        RoundEdit::Request { p, value } => {
            _ = choices
                .requests
                .insert(process(*p, n)?, written(value, &model.algorithm().request, n)?)
        }
        RoundEdit::Forge { from, to, value } => {
            let (link, sort) =
                ((process(*from, n)?, process(*to, n)?), &model.round(taken.sets.round).message);
            choices.links.remove(&link);
            if !value.trim().is_empty() {
                choices.links.insert(link, Link::Forged(written(value, sort, n)?));
            }
        }
        RoundEdit::Late { from, to, value } => {
            let link = (process(*from, n)?, process(*to, n)?);
            let earlier = earlier(value, &model.round(taken.sets.round).message, n)?;
            choices.links.remove(&link);
            choices.links.extend(earlier.map(|earlier| (link, Link::Late(earlier))));
        }
        RoundEdit::Restart { p } => {
            let p = process(*p, n)?;
            toggle(&mut choices.restarts, p);
            // `restart` may have choices of its own.
            choices.picks.remove(&p);
        }
        RoundEdit::Pick { p, value } => {
            let script: Result<Vec<usize>, _> = value.split_whitespace().map(str::parse).collect();
            choices.pick(process(*p, n)?, &script.map_err(|_| "expected numbers")?);
        }
        RoundEdit::Reset => choices = Choices { expected: choices.expected, ..Choices::default() },
    }
    // With another mailbox, a process has other ties.
    let after = &choices.links;
    let is_changed =
        |to: &Pid| Pid::all(n).any(|from| before.get(&(from, *to)) != after.get(&(from, *to)));
    let changed: Vec<Pid> = Pid::all(n).filter(is_changed).collect();
    choices.picks.retain(|p, _| !changed.contains(p));
    Ok(choices)
}

/// The choices of the round after the frame `at`, with the losses of the round before it.
pub(crate) fn repeated(scenario: &Scenario, at: usize) -> Choices {
    let mut next = scenario.rounds.get(at).cloned().unwrap_or_default();
    next.links.retain(|_, link| !link.is_loss());

    let links = at.checked_sub(1).into_iter().flat_map(|index| &scenario.rounds[index].links);
    for (ends, _) in links.filter(|(_, link)| link.is_loss()) {
        next.links.insert(*ends, Link::Cut);
    }
    next
}

/// The scenario after an edit of its setup. Another size starts a new run.
pub(crate) fn setup(
    model: &Model<'_>,
    mut scenario: Scenario,
    edit: &SetupEdit,
) -> Result<Scenario, String> {
    let (setup, algorithm) = (&mut scenario.setup, model.algorithm());
    match edit {
        SetupEdit::Size { value } => {
            let n = value
                .parse()
                .ok()
                .filter(|n| (1..=MAX_PROCESSES).contains(n))
                .ok_or(format!("expected 1 to {MAX_PROCESSES} processes"))?;
            let constraint = || {
                format!(
                    "with n = {n}, no parameters were found that satisfy {}",
                    crate::parameters::constraint(algorithm)
                )
            };
            let setup = suggested(model, Some(n), &[]).ok_or_else(constraint)?;
            return Ok(Scenario { subject: scenario.subject, setup, ..Default::default() });
        }
        SetupEdit::Parameter { name, value } => {
            let known = model.parameters();
            let (_, sort) = known
                .iter()
                .find(|(known, _)| known == name)
                .ok_or("the algorithm has no such parameter")?;
            setup.parameters.insert(name.clone(), written(value, sort, setup.n)?);
            setup.parameters.retain(|name, _| known.iter().any(|(known, _)| known == name));
        }
        SetupEdit::Input { p, value } => {
            _ = setup
                .inputs
                .insert(process(*p, setup.n)?, written(value, &algorithm.input, setup.n)?)
        }
        SetupEdit::Faulty { p } => {
            let p = process(*p, setup.n)?;
            toggle(&mut setup.faulty, p);
            for choices in &mut scenario.rounds {
                let is_between_others = |(from, to): &(Pid, Pid)| *from != p && *to != p;
                choices.links.retain(|ends, link| is_between_others(ends) || *link == Link::Cut);
                choices.transitions.remove(&p);
                choices.coins.remove(&p);
                choices.requests.remove(&p);
                choices.picks.remove(&p);
                choices.restarts.remove(&p);
            }
        }
        SetupEdit::MaxLate { value } if value.is_empty() => {
            scenario.late.set_bound(None);
            // In the text of the run, a remaining statement would allow its own late message.
            for choices in scenario.rounds.iter_mut().filter(|_| !has_late_messages(algorithm)) {
                choices.links.retain(|_, link| link.earlier().is_none());
            }
        }
        SetupEdit::MaxLate { value } => {
            let max_late = Some(crate::arguments::late_messages(value)?);
            model.extended(max_late).map_err(|refusal| refusal.message.clone())?;
            scenario.late.set_bound(max_late);
        }
        SetupEdit::Coordinator { phase, value } => {
            let index = value
                .parse()
                .ok()
                .filter(|_| *phase <= MAX_ROUNDS)
                .ok_or("expected the number of a process")?;
            setup.coordinators.insert(*phase, process(index, setup.n)?);
        }
    }
    Ok(scenario)
}
