//! The default form of a run: the first states, each step of its outline with its causes, and the last
//! states.
//!
//! ```text
//!   phase  round    who     change ← cause
//!          start    all     x: 1, decision: None
//!   φ0     0 Offer  p0, p1  decision: Some(1) ← 1 from p0, p1
//!                   p2      no change ← lost 1 from p0
//! ```
//!
//! With one round in a phase, that round has only its number.

use super::changes::{changes, fields};
use heardof_check::Counterexample;
use heardof_core::ir::Algorithm;
use heardof_core::ir::adversary::visible;
use heardof_core::typed::{Effects, Typed};
use heardof_core::{Datum, Pid};
use heardof_explorer::diagnosis::{Message, Outline, Reason, Step};
use heardof_explorer::repetition::Loop;

/// The columns of a line.
const WIDTH: usize = 100;

/// The columns that the last cell has at least, however long the names of the rounds are.
const MIN_TEXT_WIDTH: usize = 50;

/// The first rounds of a run are those of an earlier run.
#[derive(Clone, Copy)]
pub(crate) struct Shared<'a> {
    /// The function that the earlier run belongs to.
    pub name: &'a str,
    pub rounds: usize,
}

/// A run to print.
#[derive(Clone, Copy)]
pub(crate) struct Brief<'a> {
    pub a: &'a Algorithm,
    pub typed: &'a Typed,
    pub run: &'a Counterexample,
    pub outline: &'a Outline,
    /// Why the run is a violation.
    pub reason: Option<&'a Reason>,
    /// The rounds at the end that repeat for ever.
    pub repeated: Option<Loop>,
    /// The phase that begins after the run and its coordinator, if the function that the run
    /// belongs to reads the coordinator.
    pub last_coordinator: Option<(usize, Pid)>,
}

#[derive(Default)]
struct Row {
    phase: String,
    round: String,
    who: String,
    text: Text,
}

/// Fields and their causes. A line breaks between two items if it can.
#[derive(Default, PartialEq)]
struct Text {
    fields: Vec<String>,
    causes: Vec<String>,
}

impl Text {
    fn of(text: impl Into<String>) -> Text {
        Text { fields: vec![text.into()], causes: vec![] }
    }
}

impl Brief<'_> {
    pub(crate) fn text(self, shared: Option<Shared<'_>>) -> String {
        let Brief { run, repeated, .. } = self;
        let loop_start = repeated.map(|it| it.start);
        let has_coordinator =
            self.typed.visibly_has(self.typed.all_functions(), Effects::COORDINATOR);
        let has_phases =
            self.has_named_rounds() || has_coordinator || run.rounds.iter().any(|round| round.good);

        let mut rows = vec![Row {
            phase: "phase".into(),
            round: "round".into(),
            who: "who".into(),
            text: Text::of("change ← cause"),
        }];
        if let Some(Shared { name, rounds }) = shared {
            rows.push(Row {
                round: self.numbers(0, rounds),
                text: Text::of(format!("as in the run of `{name}`")),
                ..Row::default()
            });
        } else {
            if run.path.inputs.is_empty() && run.start().first != run.start().now {
                rows.extend(self.states("initially", &run.start().first));
            }
            rows.extend(self.states(
                if run.path.inputs.is_empty() { "before" } else { "start" },
                &run.start().now,
            ));
            if !run.start().byzantine.is_empty() {
                rows.push(Row {
                    who: listed(run.start().byzantine.iter().copied()),
                    text: Text::of("Byzantine"),
                    ..Row::default()
                });
            }
        }
        let (mut k, mut previous_phase) = (shared.map_or(0, |shared| shared.rounds), String::new());
        while k < run.rounds.len() {
            if let Some(repeated) = repeated.filter(|it| it.start == k) {
                let text = Text::of(repeated.mark());
                rows.push(Row { round: "loop".into(), text, ..Row::default() });
            }
            let (mut steps, mut end) = (self.steps(k), k + 1);
            if steps.is_empty() && self.outline.left_out.is_some() {
                k += 1;
                continue;
            } else if steps.is_empty() {
                let is_folded = |j: &usize| {
                    loop_start != Some(*j)
                        && run.rounds[*j].good == run.rounds[k].good
                        && self.steps(*j).is_empty()
                };
                end += (end..run.rounds.len()).take_while(is_folded).count();
                steps.push(Row { text: Text::of("no change"), ..Row::default() });
            }
            let phase = self.phases(k, end, has_coordinator);
            if phase != previous_phase {
                steps[0].phase.clone_from(&phase);
            }
            let number = run.path.states[k].round;
            steps[0].round = match end == k + 1 {
                true if self.has_named_rounds() => {
                    format!("{} {}", number, self.a.rounds[number % self.a.rounds.len()].name)
                }
                true => number.to_string(),
                false => self.numbers(k, end),
            };
            rows.extend(steps);
            (k, previous_phase) = (end, phase);
        }
        rows.extend(self.end());
        rows.iter_mut().filter(|_| !has_phases).for_each(|row| row.phase.clear());
        layout(&rows)
    }

    fn has_named_rounds(self) -> bool {
        self.a.rounds.len() > 1
    }

    /// The last states, unless the reason has all that matters of them.
    fn end(self) -> Vec<Row> {
        let is_told = self.outline.left_out.is_some() && self.reason.is_some_and(Reason::has_facts);
        if self.run.rounds.is_empty() || is_told && self.last_coordinator.is_none() {
            return vec![];
        }

        let mut rows = self.states("end", self.run.states_before(self.run.rounds.len()));
        if let Some((first, (phase, coordinator))) = rows.first_mut().zip(self.last_coordinator) {
            first.phase = format!("φ{phase} by {coordinator}");
        }
        rows
    }

    /// `6–8`, for the rounds with the indices `from..to`.
    fn numbers(self, from: usize, to: usize) -> String {
        format!("{}–{}", self.run.path.states[from].round, self.run.path.states[to - 1].round)
    }

    /// `φ2`, `φ2 by p1, good` or `φ2–φ4`, for the rounds with the indices `from..to`.
    fn phases(self, from: usize, to: usize, has_coordinator: bool) -> String {
        let [first, last] =
            [from, to - 1].map(|k| self.run.path.states[k].round / self.a.rounds.len());
        let good = if self.run.rounds[from].good { ", good" } else { "" };
        match (first == last, has_coordinator) {
            (true, true) => format!("φ{first} by {}{good}", self.outline.coordinators[from]),
            (true, false) => format!("φ{first}{good}"),
            (false, _) => format!("φ{first}–φ{last}{good}"),
        }
    }

    fn correct(self) -> impl Iterator<Item = Pid> {
        Pid::all(self.run.n).filter(move |p| !self.run.start().byzantine.contains(p))
    }

    /// The states of all correct processes. If they are long, the fields that are equal in all of
    /// them are shown once.
    fn states(self, label: &str, states: &[Datum]) -> Vec<Row> {
        // The messages that are waiting before the first round may be its causes.
        let left_out = if label == "before" { &[][..] } else { &self.outline.outboxes };
        let all: Vec<(Pid, Vec<String>)> =
            self.correct().map(|p| (p, fields(&visible(&states[p.index()]), left_out))).collect();
        let is_long = all.iter().any(|(_, fields)| width(&fields.join(", ")) > WIDTH * 2 / 3);
        let is_common =
            |field: &String| is_long && all.iter().all(|(_, fields)| fields.contains(field));
        let common: Vec<String> = all
            .iter()
            .take(1)
            .flat_map(|(_, fields)| fields)
            .filter(|field| is_common(field))
            .cloned()
            .collect();
        let own = |fields: &[String]| {
            fields.iter().filter(|field| !is_common(field)).cloned().collect::<Vec<_>>()
        };
        let texts = all
            .iter()
            .map(|(p, _)| (*p, common.clone()))
            .chain(all.iter().map(|(p, fields)| (*p, own(fields))));
        let mut rows = self.grouped(
            texts
                .filter(|(_, fields)| !fields.is_empty())
                .map(|(p, fields)| (p, Text { fields, causes: vec![] })),
        );
        rows.iter_mut().take(1).for_each(|row| row.round = label.into());
        rows
    }

    /// The rows of the round with index `k`; none if it is idle.
    fn steps(self, k: usize) -> Vec<Row> {
        let step = |p: Pid| {
            let step = self.outline.steps[k][p.index()].as_ref()?;
            let before = visible(&self.run.states_before(k)[p.index()]);

            let mut fields = Vec::from_iter(step.causes.restarts.then(|| "restarts".into()));
            fields.extend(changes(&before, &visible(&step.after)));
            let renewed = changes(&visible(&step.unrenewed), &before);
            fields.extend(renewed.into_iter().map(|change| change + " again"));
            fields.extend(step.causes.halts.then(|| "halts".into()));
            if fields.is_empty() && (step.fills_outbox || !step.is_partial) {
                fields.push(if step.fills_outbox { "sends" } else { "no change" }.into());
            }
            fields.extend(step.is_partial.then(|| "…".into()));
            Some((p, Text { fields, causes: self.causes_text(step) }))
        };
        self.grouped(self.correct().filter_map(step))
    }

    /// One row for each text, with all processes that have it.
    fn grouped(self, texts: impl Iterator<Item = (Pid, Text)>) -> Vec<Row> {
        let row = |(text, processes): (Text, Vec<Pid>)| {
            let is_all = processes.len() == self.run.n && self.run.n > 1;
            Row {
                who: if is_all { "all".into() } else { listed(processes) },
                text,
                ..Row::default()
            }
        };
        groups(texts).into_iter().map(row).collect()
    }

    fn causes_text(self, step: &Step) -> Vec<String> {
        let Step { causes, chosen, duplicates, has_idle_coin, .. } = step;
        let texts = |messages: &[Message], prefix: &str| {
            let label = |message: &Message| match (
                message.is_forged,
                self.run.start().byzantine.contains(&message.from),
            ) {
                _ if let Some(phase) = message.sent_in => {
                    let unit = if self.has_named_rounds() { "φ" } else { "round " };
                    let kind = if duplicates.contains(&message.from) { " duplicate" } else { "" };
                    format!("{prefix}late{kind} {} of {unit}{} from", message.value, phase.number())
                }
                (false, _) => format!("{prefix}{} from", message.value),
                (true, false) => format!("altered {} from", message.value),
                (true, true) => format!("{} from Byzantine", message.value),
            };
            let groups = groups(messages.iter().map(|message| (message.from, label(message))));
            groups
                .into_iter()
                .map(|(label, senders)| format!("{label} {}", listed(senders)))
                .collect::<Vec<_>>()
        };
        let mut all = [texts(&causes.messages, ""), texts(&causes.lost, "lost ")].concat();
        all.extend(causes.coin.map(|coin| format!("coin {coin}")));
        all.extend(has_idle_coin.then(|| "coin true (no effect)".into()));
        all.extend(causes.request.as_ref().map(|request| format!("request {request}")));

        let values = Vec::from_iter(chosen.iter().map(Datum::to_string));
        let position = |(position, size): &(usize, usize)| format!("{} of {size}", position + 1);
        let positions = Vec::from_iter(causes.chosen.iter().map(position));
        let choice = match (values.is_empty(), positions.is_empty()) {
            (false, _) => format!("chose {}", values.join(", ")),
            (true, false) => format!("chose element {}", positions.join(", ")),
            (true, true) => "one of several choices".into(),
        };
        all.extend(causes.has_choice.then_some(choice));
        all
    }
}

/// The lines that say why a claim is false.
pub(crate) fn why(reason: &Reason) -> String {
    const LABEL: &str = "  why: ";
    let lines =
        reason.lines().into_iter().flat_map(|line| Text::of(line).lines(WIDTH - LABEL.len()));
    let labels = [LABEL].into_iter().chain(std::iter::repeat(""));
    labels.zip(lines).map(|(label, line)| format!("{label:0$}{line}\n", LABEL.len())).collect()
}

/// The processes of each different item, in the order of first occurrence.
fn groups<T: PartialEq>(items: impl Iterator<Item = (Pid, T)>) -> Vec<(T, Vec<Pid>)> {
    let mut groups: Vec<(T, Vec<Pid>)> = vec![];
    for (p, item) in items {
        match groups.iter_mut().find(|(known, _)| *known == item) {
            Some((_, processes)) => processes.push(p),
            None => groups.push((item, vec![p])),
        }
    }
    groups
}

/// `p0, p1`, or `p0–p2, p5`.
fn listed(processes: impl IntoIterator<Item = Pid>) -> String {
    let processes: Vec<Pid> = processes.into_iter().collect();
    let range = |range: &[Pid]| match range {
        [first, _, .., last] => format!("{first}–{last}"),
        few => few.iter().map(Pid::to_string).collect::<Vec<_>>().join(", "),
    };
    processes.chunk_by(|p, q| p.index() + 1 == q.index()).map(range).collect::<Vec<_>>().join(", ")
}

fn width(text: &str) -> usize {
    text.chars().count()
}

fn layout(rows: &[Row]) -> String {
    let widest =
        |cell: fn(&Row) -> &str| rows.iter().map(|row| width(cell(row))).max().unwrap_or(0);
    let (phase, round, who) =
        (widest(|row| &row.phase), widest(|row| &row.round), widest(|row| &row.who));
    let mut out = String::new();
    for row in rows {
        let gap = if phase == 0 { "" } else { "  " };
        let mut cells =
            format!("  {:phase$}{gap}{:round$}  {:who$}  ", row.phase, row.round, row.who);
        for line in row.text.lines(WIDTH.saturating_sub(width(&cells)).max(MIN_TEXT_WIDTH)) {
            out += &format!("{cells}{line}\n");
            cells = " ".repeat(width(&cells));
        }
    }
    out
}

impl Text {
    /// Lines of at most `columns`, unless a single word is longer. Those after the first are
    /// indented.
    fn lines(&self, columns: usize) -> Vec<String> {
        let separated = |items: &[String], first: &str, separator: &str| -> Vec<String> {
            let item = |(k, item)| {
                format!(
                    "{}{item}{}",
                    if k == 0 { first } else { "" },
                    if k + 1 < items.len() { separator } else { "" }
                )
            };
            items.iter().enumerate().map(item).collect()
        };
        let mut lines: Vec<String> = vec![];
        for item in
            separated(&self.fields, "", ",").into_iter().chain(separated(&self.causes, "← ", ";"))
        {
            let pieces: Vec<&str> =
                if width(&item) + 2 <= columns { vec![&item] } else { item.split(' ').collect() };
            for piece in pieces {
                match lines.last_mut() {
                    Some(line) if width(line) + 1 + width(piece) <= columns => {
                        *line += &format!(" {piece}")
                    }
                    Some(_) => lines.push(format!("  {piece}")),
                    None => lines.push(piece.into()),
                }
            }
        }
        lines
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn lines_break_between_items_and_lose_nothing() {
        let items = |text: &str| text.split('|').map(String::from).collect();
        let text = Text {
            fields: items("x: 1|log: {0: 1, 1: 2, 2: 3}"),
            causes: items("1 from p0, p1|coin true"),
        };
        assert_eq!(text.lines(80), ["x: 1, log: {0: 1, 1: 2, 2: 3} ← 1 from p0, p1; coin true"]);
        assert_eq!(
            text.lines(30),
            ["x: 1, log: {0: 1, 1: 2, 2: 3}", "  ← 1 from p0, p1; coin true"]
        );
        assert_eq!(
            text.lines(18),
            ["x: 1, log: {0: 1,", "  1: 2, 2: 3}", "  ← 1 from p0, p1;", "  coin true"]
        );
    }

    #[test]
    fn three_consecutive_processes_are_a_range() {
        assert_eq!(listed([0, 1, 3, 4, 5, 7].map(Pid::new)), "p0, p1, p3–p5, p7");
    }
}
