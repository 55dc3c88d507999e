//! Crashes that respect the fault model of the algorithm, which is its `#[safety]` predicates.
//!
//! Example: FloodMin with f = 1 allows one crash, and no recovery. A process whose message is lost
//! there has crashed while sending, so it crashes in the next round.

use crate::scenario::Choices;
use crate::scenario::Transition;
use crate::scenario::findings::Kind;
use crate::scenario::model::Model;
use crate::scenario::run::Run;
use crate::scenario::step::Frame;
use heardof_core::{Pid, Set};

/// Crashes `p` in the round that leads to the frame `at`, or lets it run if it is down there.
pub(crate) fn toggle(model: &Model<'_>, run: &mut Run, at: usize, p: Pid) -> Result<(), String> {
    let old = run.scenario().clone();
    let mut new = old.clone();
    let was_down = run.frames()[at - 1].crashed().contains(&p);
    let goes_down = !run.frames()[at].crashed().contains(&p);
    let transition = if goes_down { Transition::Crash } else { Transition::Recover };

    // The next transition of `p` would repeat this one.
    new.rounds[at..].iter_mut().find_map(|later| later.transitions.remove(&p));
    let choices = &mut new.rounds[at - 1];
    choices.transitions.remove(&p);
    choices.transitions.extend((was_down != goes_down).then_some((p, transition)));
    // With another mailbox, a process has other ties.
    choices.picks.clear();

    let admitted = run.frames().iter().position(Frame::is_outside).unwrap_or(usize::MAX);
    run.replace(model, new);
    follow_losses(model, run, at);
    let broken = run.frames().iter().take(admitted).enumerate().find_map(|(index, frame)| {
        let finding = frame.findings.iter().find(|finding| finding.kind == Kind::Outside)?;
        Some(format!("{} {}", finding.text, run.place(model, index)))
    });
    let Some(broken) = broken else { return Ok(()) };

    run.replace(model, old);
    let verb = if goes_down { "crash" } else { "run again" };
    Err(format!("the fault model does not let {p} {verb} here; if it does, {broken}"))
}

/// Crashes the processes that were missed up to the frame `at`, if the next round satisfies the
/// assumptions only then.
pub(crate) fn follow_losses(model: &Model<'_>, run: &mut Run, at: usize) {
    if !model.assumes_crashes || !run.frames().get(at + 1).is_some_and(Frame::is_outside) {
        return;
    }

    let frame = &run.frames()[at];
    let next = run.frames()[at + 1].round.iter().flat_map(|round| round.sets.active.iter());
    let missed = next.filter(|p| !frame.state.kernel.contains(p) && !frame.crashed().contains(p));
    let mut choices = run.scenario().rounds[at].clone();
    choices.transitions.extend(missed.map(|p| (*p, Transition::Crash)));
    if run.attempt(model, at, &choices).is_some_and(|next| !next.is_outside()) {
        run.set(model, at, choices);
    }
}

/// Sets the choices of the round that leads to the frame `at`. The crashes that follow from its
/// losses come and go with them.
pub(crate) fn set_round(model: &Model<'_>, run: &mut Run, at: usize, choices: Choices) {
    let kernel = |run: &Run| run.frames()[at].state.kernel.clone();
    let before = kernel(run);
    run.set(model, at - 1, choices);

    let heard_again: Set<Pid> = kernel(run).filter(|p| !before.contains(p));
    if model.assumes_crashes
        && !heard_again.is_empty()
        && let Some(mut next) = run.scenario().rounds.get(at).cloned()
    {
        next.transitions.retain(|p, _| !heard_again.contains(p));
        run.set(model, at, next);
    }

    follow_losses(model, run, at - 1);
    follow_losses(model, run, at);
}
