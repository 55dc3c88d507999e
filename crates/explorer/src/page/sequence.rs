//! A run as a sequence diagram in HTML: time goes down, so the width does not grow with the run.
//!
//! ```text
//!            p0        p1        p2
//!   0 Step    │         │         │     p2  request: Timeout, term = 1
//!   1 Step    AskVote { term: 1 }
//!             ◄─────────×─────────●     p0  term = 1, vote = p2
//! ```
//!
//! A message to several receivers has one arrow. Positions are attributes of small pictures, because
//! the explorer's server forbids inline styles.

use super::card::Cards;
use super::story::{Message, Run};
use super::svg::{cut, escaped};

pub(crate) const STYLE: &str = include_str!("sequence.css");

/// The most characters of a message or of one change.
const MAX_CHARS: usize = 300;

/// What to draw.
pub(crate) struct Sequence<'a> {
    pub run: &'a Run,
    /// The fields whose changes are left out.
    pub outboxes: &'a [&'a str],
    /// The number of the first round that is drawn; `None` also draws the start.
    pub first: Option<usize>,
}

/// One text from one sender.
struct Arrow<'a> {
    message: &'a Message,
    /// Each with whether it hears the message.
    receivers: Vec<(usize, bool)>,
}

impl Sequence<'_> {
    pub(crate) fn html(&self) -> String {
        let run = self.run;
        let cards = Cards::new(run);
        let name = |p: usize| format!("<text x=\"{}\" y=\"15\">p{p}</text>", self.x(p));
        let mut out = format!(
            "<div class=\"sequence\"><div class=\"row head\"><div>round</div><svg height=\"20\">{}</svg>\
             <div>changes of the states</div></div>\n",
            String::from_iter(self.processes().map(name))
        );

        if self.first.is_none() {
            let lines = |p: usize| match run.processes[p].byzantine {
                true => vec!["Byzantine".into()],
                false => cards.start_lines(p),
            };
            out += &self.row("", "start", "", &lines);
            out += &self.marks(run.rounds.first().map_or(0, |round| round.number));
        }

        let mut next = run.rounds.first().map_or(0, |round| round.number);
        for (k, round) in run.rounds.iter().enumerate() {
            if round.number > std::mem::replace(&mut next, round.number + 1) {
                out += &self.row("", "…", "<p class=\"gap\">rounds are left out</p>", &|_| vec![]);
            }
            if self.first.is_none_or(|first| round.number >= first) {
                let lines = |p: usize| cards.round_lines(k, p, self.outboxes);
                let arrows = String::from_iter(self.arrows(k).iter().map(|it| self.arrow(it)));
                let attributes = format!(" data-round=\"{}\"", round.number);
                out += &self.row(&attributes, &self.heading(k), &arrows, &lines);
                out += &self.marks(round.number + 1);
            }
        }
        out + "</div>\n"
    }

    fn processes(&self) -> std::ops::Range<usize> {
        0..self.run.processes.len()
    }

    /// The position of a lifeline.
    fn x(&self, p: usize) -> String {
        format!("{:.1}%", (p as f64 + 0.5) * 100.0 / self.run.processes.len() as f64)
    }

    fn heading(&self, k: usize) -> String {
        let round = &self.run.rounds[k];
        let opens = k == 0 || self.run.rounds[k - 1].phase != round.phase;
        let has_phases = self.run.rounds.iter().any(|round| round.phase != round.number);

        let mut notes =
            Vec::from_iter((has_phases && opens).then(|| format!("phase {}", round.phase)));
        notes.extend(round.coordinator.filter(|_| opens).map(|p| format!("by p{p}")));
        notes.extend((round.good && opens).then(|| "good".into()));
        format!(
            "<b>{}</b> {} <small>{}</small>",
            round.number,
            escaped(&round.name),
            notes.join(", ")
        )
    }

    /// `lines` gives the changes of a process.
    fn row(
        &self,
        attributes: &str,
        heading: &str,
        arrows: &str,
        lines: &dyn Fn(usize) -> Vec<String>,
    ) -> String {
        let mut groups: Vec<(Vec<String>, Vec<String>)> = vec![];
        for (p, lines) in self.processes().map(|p| (p, lines(p))).filter(|(_, it)| !it.is_empty()) {
            match groups.iter_mut().find(|(_, known)| *known == lines) {
                Some((names, _)) => names.push(format!("p{p}")),
                None => groups.push((vec![format!("p{p}")], lines)),
            }
        }

        let change = |(names, lines): &(Vec<String>, Vec<String>)| {
            let item = |line: &String| format!("<span>{}</span>", escaped(&cut(line, MAX_CHARS)));
            let items = Vec::from_iter(lines.iter().map(item));
            format!("<p><b>{}</b> {}</p>", names.join(", "), items.join(", "))
        };
        let lifeline = |p| format!("<line x1=\"{0}\" x2=\"{0}\" y2=\"100%\"/>", self.x(p));
        format!(
            "<div class=\"row\"{attributes}><div>{heading}</div><div class=\"arrows\"><svg \
             class=\"lifelines\" aria-hidden=\"true\">{}</svg>{arrows}</div><div>{}</div></div>\n",
            String::from_iter(self.processes().map(lifeline)),
            String::from_iter(groups.iter().map(change))
        )
    }

    fn marks(&self, after: usize) -> String {
        let marks = self.run.marks.iter().filter(|mark| mark.after == after);
        marks.map(|mark| format!("<p class=\"wrong\">{}</p>\n", escaped(&mark.says))).collect()
    }

    /// Those of the `k`-th round, by sender.
    fn arrows(&self, k: usize) -> Vec<Arrow<'_>> {
        let round = &self.run.rounds[k];
        let mut arrows: Vec<Arrow<'_>> = vec![];
        for (p, step) in round.steps.iter().enumerate() {
            let heard = step.heard.iter().map(|message| (message, true));
            for (message, is_heard) in heard.chain(step.missed.iter().map(|it| (it, false))) {
                match arrows.iter_mut().find(|it| it.message == message) {
                    Some(arrow) => arrow.receivers.push((p, is_heard)),
                    None => arrows.push(Arrow { message, receivers: vec![(p, is_heard)] }),
                }
            }
        }
        arrows.sort_by_key(|arrow| arrow.message.from);
        arrows
    }

    fn arrow(&self, Arrow { message, receivers }: &Arrow<'_>) -> String {
        let from = message.from;
        let mut parts = String::new();
        // A line to a receiver that hears it covers those to the others.
        for class in ["missed", "heard"] {
            for (to, _) in receivers.iter().filter(|(_, is_heard)| *is_heard == (class == "heard"))
            {
                let [x1, x2] = [from, *to].map(|p| self.x(p));
                parts +=
                    &format!("<line class=\"{class}\" x1=\"{x1}\" x2=\"{x2}\" y1=\"8\" y2=\"8\"/>");
            }
        }
        parts += &format!("<circle cx=\"{}\" cy=\"8\" r=\"3.5\"/>", self.x(from));
        parts.extend(receivers.iter().map(|(to, is_heard)| self.tip((from, *to), *is_heard)));

        let (class, note) = match message.late {
            Some(late) => ("late", format!(" ({late})")),
            None if message.forged => ("forged", " (forged)".into()),
            None => ("sent", String::new()),
        };
        let ends = || receivers.iter().map(|(to, _)| *to).chain([from]);
        let twice_middle = ends().min().unwrap_or(from) + ends().max().unwrap_or(from) + 1;
        let left = 50.0 * twice_middle as f64 / self.run.processes.len() as f64;
        // The two gaps shrink in proportion, so the label always covers the middle of its arrow.
        format!(
            "<div class=\"{class}\"><p><svg width=\"{left:.1}%\" height=\"0\"></svg><span>{}{note}</span>\
             <svg width=\"{:.1}%\" height=\"0\"></svg></p><svg height=\"16\">{parts}</svg></div>",
            escaped(&cut(&message.text, MAX_CHARS)),
            100.0 - left
        )
    }

    /// An arrowhead, or a cross for a message that is not heard. The explorer reacts to a click.
    fn tip(&self, (from, to): (usize, usize), is_heard: bool) -> String {
        let (class, path) = match to.cmp(&from) {
            _ if !is_heard => ("missed", "M-5 3l10 10m-10 0l10 -10"),
            std::cmp::Ordering::Less => ("heard", "M9 3l-9 5l9 5"),
            std::cmp::Ordering::Greater => ("heard", "M-9 3l9 5l-9 5"),
            std::cmp::Ordering::Equal => ("heard", "M0 2a6 6 0 1 0 .1 0"),
        };
        format!(
            "<svg x=\"{}\"><path class=\"{class}\" d=\"{path}\"/><rect class=\"target\" \
             data-link=\"{from} {to}\" x=\"-12\" width=\"24\" height=\"16\"><title>p{from} → p{to}: \
             {class}</title></rect></svg>",
            self.x(to)
        )
    }
}
