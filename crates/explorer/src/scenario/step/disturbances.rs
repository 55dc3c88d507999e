//! The late messages and the restarts of a round. They reach the machine in the requests.
//!
//! Example: `late p0 to p1 from phase 1` looks up what p0 sent p1 in that phase, and the request of
//! p0 makes its `send` repeat that message.

use super::{Frame, Round, Step};
use crate::scenario::Earlier;
use crate::scenario::findings::Finding;
use crate::scenario::model::value;
use crate::scenario::text::late_statement;
use heardof_check::scope::counted;
use heardof_core::ir::Algorithm;
use heardof_core::ir::adversary::{Choices, Extension};
use heardof_core::{Datum, Pid, Set};
use std::collections::BTreeMap;

/// The rounds among `frames` that have the same place in their phase as the round after the last
/// frame, each with its phase. The latest comes first.
fn same_rounds<'a>(
    algorithm: &Algorithm,
    frames: &'a [Frame],
) -> impl Iterator<Item = (usize, &'a Round)> + use<'a> {
    let length = algorithm.rounds.len();
    let rounds = frames.iter().rev().skip(length - 1).step_by(length);
    rounds.flat_map(|frame| &frame.round).map(move |round| (round.sets.round / length, round))
}

/// The last phase among `frames` in which `message` was sent on a link, in the round that has the
/// same place as the one after them.
pub(crate) fn last_sent(
    algorithm: &Algorithm,
    frames: &[Frame],
    (from, to): (Pid, Pid),
    message: &Datum,
) -> Option<usize> {
    let mut rounds = same_rounds(algorithm, frames);
    rounds.find(|(_, round)| round.sent(from, to) == Some(message)).map(|(phase, _)| phase)
}

/// At most `limit` different messages that can arrive late on a link in the round after `frames`,
/// the latest first. `algorithm` is that of their machine.
pub(crate) fn earlier_messages<'a>(
    algorithm: &Algorithm,
    frames: &'a [Frame],
    (from, to): (Pid, Pid),
    limit: usize,
) -> Vec<(Earlier, &'a Datum)> {
    let extension = Extension::of(algorithm).filter(Extension::has_late_messages);
    let (Some(extension), [first, ..], [.., last]) = (extension, frames, frames) else {
        return vec![];
    };

    let in_run = same_rounds(algorithm, frames)
        .filter_map(|(phase, round)| Some((Earlier::Phase(phase), round.sent(from, to)?)));
    let place = last.state.round % algorithm.rounds.len();
    let history = extension.sent(place, &first.state.now[from.index()]).into_iter();
    let before_run = history
        .filter(|(receiver, _)| *receiver == to)
        .map(|(_, message)| (Earlier::Message(message.to_string()), message));

    let mut distinct: Vec<(Earlier, &Datum)> = vec![];
    for (earlier, message) in in_run.chain(before_run) {
        if distinct.len() == limit {
            break;
        }
        if distinct.iter().all(|(_, known)| *known != message) {
            distinct.push((earlier, message));
        }
    }
    distinct
}

impl Round {
    /// The request of the application to `p`.
    pub fn request(&self, p: Pid) -> Option<Datum> {
        self.passed(p).request
    }

    /// By sender and receiver: the messages that arrive in place of the current ones.
    pub fn late(&self) -> BTreeMap<(Pid, Pid), Datum> {
        let of_sender = |from: Pid| {
            self.passed(from).late.into_iter().map(move |(to, message)| ((from, to), message))
        };
        Pid::all(self.requests.len()).flat_map(of_sender).collect()
    }

    /// The processes that restart after their `update`.
    pub fn restarted(&self) -> Set<Pid> {
        Pid::all(self.requests.len()).filter(|p| self.passed(*p).restarts).collect()
    }

    fn passed(&self, p: Pid) -> Choices {
        Choices::of(self.requests[p.index()].as_ref())
    }
}

impl Step<'_> {
    pub(super) fn read_restarts(&mut self) {
        for p in &self.choices.restarts {
            let statement = format!("restart {p}");
            if !self.extension.as_ref().is_some_and(Extension::may_restart) {
                let why = "the algorithm has no `fn restart` in `impl Process`";
                self.findings.push(Finding::inapplicable(statement, why));
            } else if self.round.sets.active.contains(p) {
                self.restarted.insert(*p);
            } else {
                self.note(statement, format_args!("{p} takes no step"));
            }
        }
    }

    /// Needs the messages that are sent now.
    pub(super) fn read_late_messages(&mut self) {
        for ((from, to), earlier) in self.choices.late() {
            let statement = late_statement(from, &[to], earlier);
            let message = match self.earlier_message((from, to), earlier) {
                Ok(found) => found,
                Err(why) => {
                    self.findings.push(Finding::inapplicable(statement, why));
                    continue;
                }
            };

            if let Some(p) = self.round.crashed_end(self.model, from, to) {
                self.note(statement, format_args!("{p} is down"));
            } else if !self.round.sets.active.contains(&to) {
                self.note(statement, format_args!("{to} takes no step"));
            } else if self.round.sent(from, to) == Some(&message) {
                self.note(statement, format_args!("{from} sends the same message now"));
            } else if let Some(bound) = self.exhausted_bound() {
                let why = format!("the run allows only {}", counted(bound, "late message"));
                self.findings.push(Finding::inapplicable(statement, why));
            } else {
                self.late.insert((from, to), message);
            }
        }
    }

    /// The bound on late messages, if the run has reached it.
    fn exhausted_bound(&self) -> Option<usize> {
        let extension = self.extension.as_ref()?;
        let bound = extension.max_late()?;
        let earlier: u64 = self.before.now.iter().map(|state| extension.delayed(state)).sum();
        (earlier + self.late.len() as u64 >= bound.into()).then_some(bound.into())
    }

    /// The message that a statement names, if the history of its sender has it.
    fn earlier_message(&self, (from, to): (Pid, Pid), earlier: &Earlier) -> Result<Datum, String> {
        let extension = self.extension.as_ref().filter(|it| it.has_late_messages());
        let extension = extension.ok_or("the run allows no late message")?;
        if !self.round.sets.active.contains(&from) {
            return Err(format!("{from} has halted, and is not heard any more"));
        }

        let algorithm = self.machine.algorithm();
        let code = &algorithm.rounds[self.place()];
        match earlier {
            Earlier::Phase(phase) if *phase >= self.before.round / algorithm.rounds.len() => {
                Err(format!("phase {phase} is not an earlier phase"))
            }
            Earlier::Phase(phase) => {
                let mut rounds = same_rounds(algorithm, self.frames);
                let (_, round) = rounds.find(|(known, _)| known == phase).ok_or_else(|| {
                    format!("the run starts later; write `late {from} to {to} = MESSAGE`")
                })?;
                let message = round.sent(from, to).ok_or_else(|| {
                    format!("{from} sent {to} nothing in phase {phase} {}", code.name)
                })?;
                Ok(message.clone())
            }
            Earlier::Message(text) => {
                let message = value(text, &code.message, self.n())?;
                let history = extension.sent(self.place(), &self.before.now[from.index()]);
                if !history.contains(&(to, &message)) {
                    return Err(format!(
                        "{from} sent {to} no such message in {} of an earlier phase",
                        code.name
                    ));
                }
                Ok(message)
            }
        }
    }

    /// Builds the requests that pass the machine all choices that have been read.
    pub(super) fn pass_choices(&mut self) {
        let request = |p: Pid| {
            let mut choices = Choices::default();
            choices.request = self.requests[p.index()].clone();
            choices.restarts = self.restarted.contains(&p);
            for (&(from, to), message) in &self.late {
                choices.late.extend((from == p).then(|| (to, message.clone())));
                choices.delayed += u8::from(to == p);
            }
            choices.into_request(self.machine.algorithm(), self.place())
        };
        self.round.requests = Pid::all(self.n()).map(request).collect();
    }

    /// What the machine sends on a link, with the late message that was chosen for it.
    pub(super) fn arriving(&mut self, from: Pid, to: Pid) -> Option<Datum> {
        if !self.late.contains_key(&(from, to)) {
            return self.round.sent(from, to).cloned();
        }

        let outbox = self.round.plain(self.machine, self.before).send(from, &self.round.act(from));
        self.unless_stuck(format_args!("`send` of {from}"), outbox)?.message_to(to).cloned()
    }
}
