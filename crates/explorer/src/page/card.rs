//! The labels on the line of a process: what a round changed, or how the process ended.

use super::story::{End, Message, Run, State, Step, brief};
use super::svg::{DECISIONS, Drawing, cut, escaped};
use super::terse::{added, terse};
use heardof_core::Datum;

/// The width of a character.
const CHAR: f64 = 7.3;
/// The height of a line.
const LINE: f64 = 15.0;
/// How much of a state is written; all of it is in the table.
const MOST_CHARS: usize = 48;
const MOST_LINES: usize = 4;
/// A longer line is abbreviated.
const MOST_PLAIN_CHARS: usize = 26;

/// The most characters of a forged message beside its arrow.
const MOST_ARROW_CHARS: usize = 12;

/// Whether a forged message is written beside its arrow. If not, the receiver's card has it.
pub(crate) fn fits_arrow(message: &Message) -> bool {
    message.text.chars().count() <= MOST_ARROW_CHARS
}

/// Lines of text in a frame; without any a dot.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub(crate) struct Card {
    /// The lines.
    pub lines: Vec<String>,
    /// The decision that the process has made by then, by its number.
    pub decided: Option<usize>,
    /// It tells of this decision.
    pub decides: bool,
    /// It says how the process ended, or the process is down.
    pub last: bool,
}

impl Card {
    fn new(lines: Vec<String>, decided: Option<usize>, decides: bool) -> Card {
        let all = lines.len();
        let mut lines: Vec<String> = lines.iter().map(|line| cut(line, MOST_CHARS)).collect();
        if all > MOST_LINES {
            lines.truncate(MOST_LINES - 1);
            lines.push(format!("and {} more", all + 1 - MOST_LINES));
        }
        Card { lines, decided, decides: decides && decided.is_some(), last: false }
    }

    /// How much room it takes.
    pub(crate) fn width(&self) -> f64 {
        let most = self.lines.iter().map(|line| line.chars().count()).max();
        most.map_or(12.0, |chars| chars as f64 * CHAR + 14.0)
    }

    /// How high it is.
    pub(crate) fn height(&self) -> f64 {
        self.lines.len() as f64 * LINE + 8.0
    }

    /// Draws it for process `p`, beginning at `x`, on the line at `y`.
    pub(crate) fn draw(&self, out: &mut Drawing, x: f64, y: f64, p: usize) {
        let word = if self.decides { "decides" } else { "decided" };
        let colour = self.decided.map_or(String::new(), |d| format!(" {word} d{}", d % DECISIONS));
        if self.lines.is_empty() {
            out.add(format_args!(
                "<circle class=\"dot{colour}\" data-to=\"{p}\" cx=\"{:.0}\" cy=\"{y:.0}\" \
                 r=\"5\"/>",
                x + 6.0
            ));
            return;
        }
        let (top, ending) = (y - self.height() / 2.0, if self.last { " last" } else { "" });
        out.add(format_args!("<g class=\"card{colour}{ending}\" data-to=\"{p}\">"));
        out.add(format_args!(
            "<rect x=\"{x:.0}\" y=\"{top:.1}\" width=\"{:.0}\" height=\"{:.0}\" rx=\"5\"/>",
            self.width(),
            self.height()
        ));
        for (k, line) in self.lines.iter().enumerate() {
            let y = top + LINE * (k as f64 + 1.0) + 0.5;
            out.add(format_args!(
                "<text x=\"{:.0}\" y=\"{y:.1}\">{}</text>",
                x + 7.0,
                escaped(line)
            ));
        }
        out.add(format_args!("</g>"));
    }
}

/// The cards of a run.
pub(crate) struct Cards<'a> {
    run: &'a Run,
    decisions: Vec<&'a str>,
}

impl<'a> Cards<'a> {
    /// Those of this run.
    pub(crate) fn new(run: &'a Run) -> Cards<'a> {
        Cards { run, decisions: run.decisions() }
    }

    fn number(&self, decision: &str) -> Option<usize> {
        self.decisions.iter().position(|d| *d == decision)
    }

    /// The number of what process `p` has decided in a state.
    pub(crate) fn decided(&self, p: usize, state: &State) -> Option<usize> {
        self.run.decided(p, state).and_then(|decision| self.number(decision))
    }

    /// The number of what process `p` had decided by its rounds in the end.
    pub(crate) fn last(&self, p: usize) -> Option<usize> {
        let state = self
            .run
            .rounds
            .last()
            .map_or(&self.run.processes[p].start, |round| &round.steps[p].after);
        self.decided(p, state)
    }

    /// `x = 3`. A long value loses the names of its parts, and a long collection that has grown
    /// from `old` shows its new elements: `log += (φ1, 7)`.
    fn field(&self, f: usize, old: Option<&String>, value: &str) -> String {
        let Some(field) = self.run.fields.get(f) else { return value.into() };
        let assignment = |value: &str| format!("{} = {}", field.name, brief(value));
        let fits = |line: &str| line.chars().count() <= MOST_PLAIN_CHARS;
        let parse = |text: &str| Datum::parse(text, field.sort.as_ref()?).ok();

        let plain = assignment(value);
        let Some(new) = Some(value).filter(|_| !fits(&plain)).and_then(parse) else { return plain };

        let short = assignment(&terse(&new));
        let gained = old.filter(|_| !fits(&short)).and_then(|old| added(&parse(old)?, &new));
        gained.map_or(short, |gained| format!("{} += {gained}", field.name))
    }

    /// Of the first state what tells processes apart; if nothing does, what is not empty.
    pub(crate) fn start(&self, p: usize) -> Option<Card> {
        let lines = self.start_lines(p);
        let decided = self.decided(p, &self.run.processes[p].start);
        (!lines.is_empty()).then(|| Card::new(lines, decided, true))
    }

    /// The whole text of that card.
    pub(crate) fn start_lines(&self, p: usize) -> Vec<String> {
        let state = &self.run.processes[p].start;
        let known = || {
            self.run
                .processes
                .iter()
                .map(|process| &process.start)
                .filter(|start| !start.is_empty())
        };
        let differs = |f: &usize| known().any(|other| other.get(*f) != state.get(*f));
        let is_blank = |f: &usize| {
            ["None", "false", "0", "φ0", "{}", "()", "[]"].contains(&state[*f].as_str())
        };
        let fields = || 0..state.len();
        let mut shown: Vec<usize> = fields().filter(differs).collect();
        if shown.is_empty() {
            shown = fields().filter(|f| !is_blank(f)).collect();
        }
        if shown.is_empty() {
            shown = fields().take(1).collect();
        }
        shown.into_iter().map(|f| self.field(f, None, &state[f])).collect()
    }

    /// What the `k`-th round shown changes at process `p`, or how the process ends in it. `None`:
    /// it has no part in it.
    pub(crate) fn round(&self, k: usize, p: usize) -> Option<Card> {
        let step = &self.run.rounds[k].steps[p];
        if !step.acts {
            return self.ending(k, p);
        }

        // A long card loses its last lines, so the faults come first.
        let late = |message: &Message| {
            let late = message.late?;
            Some(format!("p{}, {late}: {}", message.from, message.text))
        };
        let mut lines = self.faults(k, p);
        lines.extend(step.heard.iter().filter_map(late));
        lines.extend(self.changes(k, p, &[]));
        lines.extend(given(step));
        let forged = step.heard.iter().filter(|message| message.forged && !fits_arrow(message));
        lines.extend(forged.map(|message| format!("from p{}: {}", message.from, message.text)));

        let (before, after) =
            (self.decided(p, self.run.before(k, p)), self.decided(p, &step.after));
        Some(Card { last: step.is_down, ..Card::new(lines, after, before != after) })
    }

    /// The same as whole lines, without messages and without the changes of `outboxes`.
    pub(crate) fn round_lines(&self, k: usize, p: usize, outboxes: &[&str]) -> Vec<String> {
        let step = &self.run.rounds[k].steps[p];
        let recovery = Vec::from_iter(step.came_back.then(|| "recovered".into()));
        match step.acts {
            true => {
                [recovery, given(step), self.faults(k, p), self.changes(k, p, outboxes)].concat()
            }
            false => self.ending(k, p).map_or(vec![], |card| card.lines),
        }
    }

    fn ending(&self, k: usize, p: usize) -> Option<Card> {
        let (ends, end) = self.run.processes[p].end.as_ref()?;
        (*ends == self.run.rounds[k].number).then(|| self.ended(end))
    }

    fn faults(&self, k: usize, p: usize) -> Vec<String> {
        let round = &self.run.rounds[k];
        let was_down = k > 0 && self.run.rounds[k - 1].steps[p].is_down;
        let faults = [
            (round.steps[p].is_down && !was_down, "✕ crashed"),
            (round.steps[p].restarts, "↻ restarts"),
        ];
        faults.into_iter().filter(|(occurs, _)| *occurs).map(|(_, text)| text.into()).collect()
    }

    fn changes(&self, k: usize, p: usize, left_out: &[&str]) -> Vec<String> {
        let changed = self.run.changed(k, p);
        let after = &self.run.rounds[k].steps[p].after;
        let is_shown = |f: &usize| {
            changed[*f] && self.run.fields.get(*f).is_none_or(|it| !left_out.contains(&&*it.name))
        };
        let text = |f: usize| self.field(f, self.run.before(k, p).get(f), &after[f]);
        (0..changed.len()).filter(is_shown).map(text).collect()
    }

    /// What became of process `p` by round `next`, after the last one shown. `None`: there is
    /// nothing to say.
    pub(crate) fn end(&self, p: usize, next: usize) -> Option<Card> {
        let state = self
            .run
            .rounds
            .last()
            .map_or(&self.run.processes[p].start, |round| &round.steps[p].after);
        let decision = self
            .run
            .decided(p, state)
            .map(|decision| Card::new(vec![decision.to_string()], self.number(decision), true));
        match &self.run.processes[p].end {
            Some((ends, end @ (End::Crashed | End::Stopped | End::Told(_)))) if *ends >= next => {
                Some(self.ended(end))
            }
            Some((_, end @ End::Told(_))) => Some(self.ended(end)),
            _ => decision,
        }
    }

    fn ended(&self, end: &End) -> Card {
        let (lines, decided) = match end {
            End::Crashed => (vec!["✕ crashed".into()], None),
            End::Halted => (vec!["halted".into()], None),
            End::Retired => (vec!["done".into()], None),
            End::Stopped => (vec!["✕ stopped".into()], None),
            End::Told(outputs) => {
                let lines = outputs
                    .iter()
                    .map(|(field, value)| format!("learned: {field} = {}", brief(value)))
                    .collect();
                (lines, outputs.first().and_then(|(_, value)| self.number(brief(value))))
            }
        };
        Card { last: true, ..Card::new(lines, decided, true) }
    }
}

/// The coin and the request of a step.
fn given(step: &Step) -> Vec<String> {
    let coin = step.coin.map(|coin| format!("coin: {coin}"));
    coin.into_iter().chain(step.request.iter().map(|it| format!("request: {it}"))).collect()
}
