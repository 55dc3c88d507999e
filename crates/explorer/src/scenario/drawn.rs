//! A run as the data of a picture.
//!
//! Example: `drawn(model, run, 10..20)` has the rounds that lead to the frames 10 to 19, and the
//! violations in them.

use super::findings::Kind;
use super::model::Model;
use super::run::{Report, Run};
use super::step::{Frame, Round, last_sent};
use super::{Earlier, Link};
use crate::diagnosis::outboxes;
use crate::object::{request_text, shown_fields};
use crate::page::story::{self, End, Field, Late, Mark, Message, Process, State, Step};
use crate::page::tell::texts;
use crate::page::terse;
use heardof_core::Pid;
use std::ops::Range;

/// The fields that only hold messages in this run.
pub fn outboxes_of(model: &Model<'_>, run: &Run) -> Vec<&'static str> {
    outboxes(run.machine(model), run.frames().iter().map(|frame| &frame.state))
}

/// The rounds that lead to these frames.
pub fn drawn(model: &Model<'_>, run: &Run, report: &Report, frames: Range<usize>) -> story::Run {
    let (algorithm, Some(first)) = (model.algorithm(), run.frames().first()) else {
        return story::Run::default();
    };
    let (n, shown) = (first.state.now.len(), &run.frames()[frames]);
    let rounds = || shown.iter().filter_map(|frame| frame.round.as_ref());
    let process = |p: Pid| {
        let byzantine = first.state.byzantine.contains(&p);
        let halted = rounds().find(|round| !byzantine && !round.sets.active.contains(&p));
        Process {
            start: state(first, p),
            byzantine,
            end: halted.map(|round| (round.sets.round, End::Halted)),
        }
    };
    let round = |round: &Round| story::Round {
        number: round.sets.round,
        name: model.round(round.sets.round).name.clone(),
        phase: round.sets.round / algorithm.rounds.len(),
        coordinator: Some(round.coordinator.index()).filter(|p| model.has_coordinator && *p < n),
        good: run.is_in_good_phase(model, round.sets.round - first.state.round + 1),
        steps: Pid::all(n)
            .map(|p| step(model, run, round.sets.round - first.state.round, round, p))
            .collect(),
    };
    // One mark for each round: the labels of several would overlap.
    let mut marks: Vec<Mark> = vec![];
    let mut findings = Vec::from_iter(report.findings.iter().chain(&report.expected));
    findings.retain(|(_, it)| {
        matches!(it.kind, Kind::Violation | Kind::Outside)
            || it.function.is_some() && it.kind == Kind::Unmet
    });
    findings.sort_by_key(|(frame, _)| *frame);
    for (frame, finding) in findings {
        let Some(after) = frame.map(|frame| first.state.round + frame) else { continue };
        let name = finding.function.as_deref().unwrap_or(if finding.kind == Kind::Outside {
            "too many faults"
        } else {
            "no result"
        });
        marks.extend(marks.last().is_none_or(|last| last.after < after).then(|| Mark {
            after,
            process: None,
            says: format!("✗ {name}"),
        }));
    }
    marks.extend(run.closed_loop(model).map(Mark::of_loop));

    story::Run {
        fields: shown_fields(algorithm).iter().map(Field::from).collect(),
        processes: Pid::all(n).map(process).collect(),
        rounds: rounds().map(round).collect(),
        marks,
    }
    .with_roles(&first.state.parameters)
}

fn state(frame: &Frame, p: Pid) -> State {
    texts((!frame.state.byzantine.contains(&p)).then(|| &frame.state.now[p.index()]))
}

/// What `to` does in `round`, which has this index in `run`.
fn step(model: &Model<'_>, run: &Run, index: usize, round: &Round, to: Pid) -> Step {
    let (previous, frame) = (&run.frames()[index], &run.frames()[index + 1]);
    let arrived = round.late();
    let late = |ends: (Pid, Pid)| {
        let message = arrived.get(&ends)?;
        let phase = match run.scenario().rounds[index].links[&ends] {
            Link::Late(Earlier::Phase(phase)) => Some(phase),
            _ => last_sent(model.algorithm(), &run.frames()[..=index], ends, message),
        };
        Some(Late { phase })
    };

    let (mailbox, acts) = (&round.mailboxes[to.index()], round.sets.active.contains(&to));
    let heard = mailbox.iter().map(|(from, message)| Message {
        from: from.index(),
        text: if round.is_forged(from, to) { terse(message) } else { message.to_string() },
        forged: round.is_forged(from, to),
        late: late((from, to)),
    });
    let unheard = Pid::all(frame.state.now.len()).filter(|from| acts && !mailbox.has_heard(*from));
    let is_down = round.crashed.contains(&to);
    let missed = unheard.filter(|from| !round.crashed.contains(from)).filter_map(|from| {
        let text = round.sent(from, to)?.to_string();
        Some(Message { from: from.index(), text, forged: false, late: None })
    });
    // A predicate may need a true coin that the process does not read.
    let coin = round.sets.coins[to.index()];
    let is_assumed = coin && model.predicates_read_coins;
    let after = (!round.is_stuck).then(|| &frame.state.now[to.index()]);
    Step {
        acts,
        is_down,
        came_back: !is_down && previous.crashed().contains(&to),
        heard: heard.collect(),
        missed: missed.collect(),
        coin: (round.tossed[to.index()] || is_assumed).then_some(coin),
        ties: round.scripts[to.index()].clone(),
        request: round.request(to).map(|it| request_text(model.algorithm(), &it, after)),
        restarts: round.restarted().contains(&to),
        after: state(frame, to),
    }
}
