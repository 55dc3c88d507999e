//! The space-time diagram of a run: a line for each process, a column for each round, and below it
//! the heard-of sets.
//!
//! ```text
//!         round 0          round 1
//!   p0 ───────╲────►[x = 1]──────►●──      ─►  heard            [x = 1]  what the round changed
//!   p1 ────────╲───►●────────×   ►●──      ─×  sent, not heard  ●        nothing
//!            0 1              0 1
//!          0 ■ ■            0 ■ □          row: who hears; column: whom
//!          1 □ ■            1 ■ ■
//! ```
//!
//! Rounds that do not fit in one row continue in the next.

use super::card::{Card, Cards, fits_arrow};
use super::story::{Message, Run, Step};
use super::svg::{DECISIONS, Drawing, cut, escaped};
use std::fmt::Write as _;

/// With more processes no lines are drawn, only the heard-of sets.
pub(crate) const MOST_PROCESSES: usize = 16;

/// How wide a row of rounds may become, in pixels.
const WIDTH: f64 = 1180.0;
/// Where the lines begin.
const LEFT: f64 = 40.0;
/// How high the headings of rounds are.
const HEAD: f64 = 62.0;
/// The width of a character of a heading.
const NOTE_CHAR: f64 = 6.7;
/// Room for what is wrong, below the lines.
const FLAGS: f64 = 26.0;
/// Room for the numbers above the squares.
const DIGITS: f64 = 26.0;

/// What a column shows.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
enum What {
    Start,
    /// The round at this place among those shown.
    Round(usize),
    /// Rounds are left out, from this one up to that one.
    Gap(usize, usize),
    /// What became of each process.
    End,
}

struct Column {
    what: What,
    /// Whether a phase begins with it.
    opens: bool,
    /// How much of it is for messages.
    arrows: f64,
    width: f64,
    /// What stands on the line of each process.
    cards: Vec<Option<Card>>,
}

/// Where things are in a row of columns.
struct Frame {
    /// How high the line of a process is.
    high: f64,
    /// Where the squares begin.
    squares: f64,
    /// How large one is.
    cell: f64,
}

impl Frame {
    fn y(&self, p: usize) -> f64 {
        HEAD + self.high * (p as f64 + 0.5)
    }
}

/// Draws a run: pictures to put below each other.
pub(crate) fn draw(run: &Run) -> Vec<Drawing> {
    let artist = Artist::new(run);
    let columns = artist.columns();
    let widest = rows(&columns, WIDTH);
    // As many rows as it takes, and all about as long.
    let even =
        (WIDTH as usize / 2..WIDTH as usize).step_by(20).map(|width| rows(&columns, width as f64));
    even.into_iter()
        .find(|rows| rows.len() == widest.len())
        .unwrap_or(widest)
        .into_iter()
        .map(|row| artist.row(row))
        .collect()
}

/// As many columns in a row as fit; neither the start nor the end stands alone, and a phase stays
/// together where it can.
fn rows(columns: &[Column], width: f64) -> Vec<&[Column]> {
    let has_round = |columns: &[Column]| columns.iter().any(|column| column.what != What::Start);
    let (mut rows, mut first) = (vec![], 0);
    for (k, column) in columns.iter().enumerate() {
        let used = LEFT + columns[first..=k].iter().map(|column| column.width).sum::<f64>();
        if used > width && column.what != What::End && has_round(&columns[first..k]) {
            let opens = (first + 1..=k)
                .rev()
                .find(|at| columns[*at].opens && has_round(&columns[first..*at]))
                .unwrap_or(k);
            rows.push(&columns[first..opens]);
            first = opens;
        }
    }
    rows.push(&columns[first..]);
    rows
}

/// The same as one picture.
pub(crate) fn drawn(run: &Run) -> Drawing {
    let mut all = Drawing::default();
    for row in draw(run) {
        let at = if all.height > 0.0 { all.height + 20.0 } else { 0.0 };
        all.add(format_args!("<g transform=\"translate(0 {at:.0})\">{}</g>", row.body));
        (all.width, all.height) = (all.width.max(row.width), at + row.height);
    }
    all
}

struct Artist<'a> {
    run: &'a Run,
    cards: Cards<'a>,
}

impl<'a> Artist<'a> {
    fn new(run: &'a Run) -> Artist<'a> {
        Artist { run, cards: Cards::new(run) }
    }

    fn n(&self) -> usize {
        self.run.processes.len()
    }

    fn has_lines(&self) -> bool {
        self.n() <= MOST_PROCESSES
    }

    fn columns(&self) -> Vec<Column> {
        let each =
            |card: &dyn Fn(usize) -> Option<Card>| (0..self.n()).map(card).collect::<Vec<_>>();
        let mut columns = vec![self.column(What::Start, 0.0, 90.0, each(&|p| self.cards.start(p)))];
        let mut next = self.run.rounds.first().map_or(0, |round| round.number);
        for (k, round) in self.run.rounds.iter().enumerate() {
            if round.number > next {
                columns.push(self.column(
                    What::Gap(next, round.number),
                    0.0,
                    80.0,
                    each(&|_| None),
                ));
            }
            next = round.number + 1;
            let heading = (round.name.chars().count() + if round.good { 6 } else { 0 }).max(14)
                as f64
                * NOTE_CHAR
                + 16.0;
            let squares = if self.has_lines() { 0.0 } else { 8.0 * self.n() as f64 + 30.0 };
            let is_quiet =
                round.steps.iter().all(|step| step.heard.is_empty() && step.missed.is_empty());
            let arrows = if is_quiet { 26.0 } else { (56.0 + 13.0 * self.n() as f64).min(170.0) };
            columns.push(self.column(
                What::Round(k),
                arrows,
                heading.max(squares),
                each(&|p| self.cards.round(k, p)),
            ));
        }
        let ends = each(&|p| self.cards.end(p, next));
        if ends.iter().any(Option::is_some) {
            columns.push(self.column(What::End, 14.0, 90.0, ends));
        }
        columns
    }

    fn column(&self, what: What, arrows: f64, least: f64, cards: Vec<Option<Card>>) -> Column {
        let opens = match what {
            What::Round(k) => k == 0 || self.run.rounds[k - 1].phase != self.run.rounds[k].phase,
            _ => true,
        };
        if !self.has_lines() {
            return Column { what, opens, arrows: 0.0, width: least, cards };
        }
        let widest = cards.iter().flatten().map(Card::width).fold(0.0, f64::max);
        Column { what, opens, arrows, width: (arrows + widest + 12.0).max(least), cards }
    }

    /// Columns beside each other.
    fn row(&self, columns: &[Column]) -> Drawing {
        let highest = columns
            .iter()
            .flat_map(|column| column.cards.iter().flatten())
            .map(Card::height)
            .fold(0.0, f64::max);
        let high = if self.has_lines() { (highest + 16.0).max(46.0) } else { 0.0 };
        let marks = self.marks(columns);
        let lines = HEAD + high * self.n() as f64;
        let squares = lines + if marks.is_empty() { 0.0 } else { FLAGS } + DIGITS;
        let frame = Frame { high, squares, cell: if self.has_lines() { 14.0 } else { 8.0 } };
        let width = LEFT + columns.iter().map(|column| column.width).sum::<f64>() + 12.0;
        let height = squares + frame.cell * self.n() as f64 + 8.0;
        let mut out = Drawing { width, height, body: String::new() };
        let mut x = LEFT;
        let mut phase = None;
        for column in columns {
            match column.what {
                What::Round(k) => {
                    let opens =
                        phase.replace(self.run.rounds[k].phase) != Some(self.run.rounds[k].phase);
                    self.round(&mut out, &frame, (k, opens), x, column);
                }
                _ => self.edge(&mut out, &frame, x, column),
            }
            x += column.width;
        }
        self.names(&mut out, &frame);

        for (at, says) in marks {
            let x = LEFT + columns[..=at].iter().map(|column| column.width).sum::<f64>() - 3.0;
            out.add(format_args!(
                "<g class=\"after\" data-after=\"{}\">",
                self.done(columns[at].what).1
            ));
            out.line("flag", (x, HEAD - 4.0), (x, lines + 20.0));
            let (class, x) =
                if x > width / 2.0 { ("says end", x - 7.0) } else { ("says", x + 7.0) };
            out.text(class, x, lines + 17.0, &says);
            out.add(format_args!("</g>"));
        }
        out
    }

    fn names(&self, out: &mut Drawing, frame: &Frame) {
        for p in (0..self.n()).filter(|_| self.has_lines()) {
            out.text("label", 4.0, frame.y(p) + 4.0, &format!("p{p}"));
        }
    }

    /// How many rounds of the algorithm there have been where a column begins, and where it ends.
    fn done(&self, what: What) -> (usize, usize) {
        let rounds = &self.run.rounds;
        let (first, last) = (
            rounds.first().map_or(0, |round| round.number),
            rounds.last().map_or(0, |round| round.number + 1),
        );
        match what {
            What::Start => (first, first),
            What::Round(k) => (rounds[k].number, rounds[k].number + 1),
            What::Gap(from, until) => (from, until),
            What::End => (last, last),
        }
    }

    /// What is wrong after which of these columns. What is said of a place several times is said
    /// once.
    fn marks(&self, columns: &[Column]) -> Vec<(usize, String)> {
        let shows = |column: &Column, after: usize| match (column.what, self.done(column.what)) {
            (What::End, _) => false,
            (What::Start, (_, end)) => after <= end,
            (_, (begin, end)) => begin < after && after <= end,
        };
        let mut found: Vec<(usize, String)> = vec![];
        for mark in &self.run.marks {
            let Some(at) = columns.iter().position(|column| shows(column, mark.after)) else {
                continue;
            };
            match found.iter_mut().find(|(place, _)| *place == at) {
                Some((_, said)) if said.contains(&mark.says) => {}
                Some((_, said)) => *said += &format!("; {}", mark.says),
                None => found.push((at, mark.says.clone())),
            }
        }
        found
    }

    /// Anything but a round.
    fn edge(&self, out: &mut Drawing, frame: &Frame, x: f64, column: &Column) {
        out.add(format_args!("<g class=\"after\" data-after=\"{}\">", self.done(column.what).1));
        match column.what {
            What::Start => out.text("note", x, 32.0, "at the start"),
            What::Gap(from, until) => {
                out.text("note", x + 8.0, 32.0, &format!("{} rounds", until - from));
                out.text("note", x + 8.0, 47.0, "left out");
            }
            _ => out.text("note", x + 14.0, 32.0, "in the end"),
        }
        for (p, card) in column.cards.iter().enumerate().filter(|_| self.has_lines()) {
            let (y, to) = (frame.y(p), x + column.width);
            match (card, column.what) {
                _ if self.run.processes[p].byzantine => {
                    out.line("lies", (x, y), (to, y));
                    if column.what == What::Start {
                        out.text("note lie halo", x, y - 7.0, "Byzantine");
                    }
                }
                (Some(card), What::Start) => {
                    out.line(&line("life", card.decided), (x, y), (to, y));
                    card.draw(out, x, y, p);
                }
                (Some(card), _) => {
                    out.line(&line("rest", self.cards.last(p)), (x, y), (x + column.arrows, y));
                    card.draw(out, x + column.arrows, y, p);
                }
                (None, What::Gap(..)) => out.line("rest", (x, y), (to, y)),
                (None, _) => {}
            }
        }
        out.add(format_args!("</g>"));
    }

    /// The `k`-th round shown; `opens`: the first here of its phase.
    fn round(
        &self,
        out: &mut Drawing,
        frame: &Frame,
        (k, opens): (usize, bool),
        x: f64,
        column: &Column,
    ) {
        let round = &self.run.rounds[k];
        out.add(format_args!("<g class=\"round\" data-round=\"{}\">", round.number));
        let ground = if round.phase.is_multiple_of(2) { "ground" } else { "ground band" };
        let (width, height) = (column.width, out.height);
        out.add(format_args!(
            "<rect class=\"{ground}\" x=\"{x:.0}\" width=\"{width:.0}\" height=\"{height:.0}\"/>"
        ));
        let good =
            |text: String| if round.good { ("note good", text + ", good") } else { ("note", text) };
        let has_phases = self.run.rounds.iter().any(|round| round.phase != round.number);
        if has_phases && opens {
            let (class, text) = good(format!("phase {}", round.phase));
            out.text(class, x + 8.0, 14.0, &text);
        }
        out.text("label", x + 8.0, 32.0, &format!("round {}", round.number));
        let (class, text) =
            if has_phases { ("note", round.name.clone()) } else { good(round.name.clone()) };
        out.text(class, x + 8.0, 47.0, &text);
        if self.has_lines() {
            let (from, to) = (x + 8.0, x + column.arrows);
            for (p, step) in round.steps.iter().enumerate() {
                self.life(out, frame.y(p), x, (k, p, step), column);
            }
            for (p, step) in round.steps.iter().enumerate() {
                step.missed
                    .iter()
                    .for_each(|m| missed(out, (from, frame.y(m.from)), (to, frame.y(p)), p, m));
            }
            for (p, step) in round.steps.iter().enumerate() {
                for m in &step.heard {
                    heard(out, (from, frame.y(m.from)), (to, frame.y(p)), p, m);
                }
            }
            if let Some(p) = round.coordinator {
                let y = frame.y(p);
                out.add(format_args!(
                    "<path class=\"lead\" d=\"M{from:.0} {:.0}l6 6l-6 6l-6 -6z\"><title>p{p} \
                     coordinates phase {}</title></path>",
                    y - 6.0,
                    round.phase
                ));
            }
            for (p, card) in column.cards.iter().enumerate() {
                card.iter().for_each(|card| card.draw(out, to, frame.y(p), p));
                if round.steps[p].came_back {
                    out.text("note halo", from, frame.y(p) - 8.0, "recovered");
                }
            }
        }
        self.squares(out, frame, x + 22.0, &round.steps);
        out.add(format_args!("</g>"));
    }

    /// The line of a process through a round, in the colour of its decision.
    fn life(
        &self,
        out: &mut Drawing,
        y: f64,
        x: f64,
        (k, p, step): (usize, usize, &Step),
        column: &Column,
    ) {
        let (middle, to) = (x + column.arrows, x + column.width);
        let process = &self.run.processes[p];
        let before = self.cards.decided(p, self.run.before(k, p));
        if process.byzantine {
            out.line("lies", (x, y), (to, y));
        } else if step.is_down {
            out.line(&line("rest", before), (x, y), (to, y));
        } else if step.acts {
            out.line(&line("life", before), (x, y), (middle, y));
            out.line(&line("life", self.cards.decided(p, &step.after)), (middle, y), (to, y));
        } else if column.cards[p].is_some() {
            out.line(&line("life", before), (x, y), (middle, y));
            out.line(&line("rest", before), (middle, y), (to, y));
        } else {
            out.line(&line("rest", before), (x, y), (to, y));
        }
    }

    /// The heard-of sets: a row for each process that executes the round, a column for each sender.
    fn squares(&self, out: &mut Drawing, frame: &Frame, x: f64, steps: &[Step]) {
        let (top, cell) = (frame.squares, frame.cell);
        let mut kinds = [
            ("cell", String::new()),
            ("cell h", String::new()),
            ("cell f", String::new()),
            ("cell x", String::new()),
        ];
        for (p, step) in steps.iter().enumerate().filter(|(_, step)| step.acts) {
            for q in 0..self.n() {
                let of =
                    |messages: &[Message]| messages.iter().find(|m| m.from == q).map(|m| m.forged);
                let kind = match (of(&step.heard), of(&step.missed)) {
                    (Some(forged), _) => 1 + usize::from(forged),
                    (None, Some(_)) => 3,
                    (None, None) => 0,
                };
                let (left, top, size) =
                    (x + q as f64 * cell + 1.0, top + p as f64 * cell + 1.0, cell - 2.0);
                write!(kinds[kind].1, "M{left:.0} {top:.0}h{size:.0}v{size:.0}h-{size:.0}z")
                    .expect("a string takes all text");
            }
        }
        for (class, path) in kinds.iter().filter(|(_, path)| !path.is_empty()) {
            out.add(format_args!("<path class=\"{class}\" d=\"{path}\"/>"));
        }
        for p in (0..self.n()).filter(|_| self.has_lines()) {
            let at = (p as f64 + 0.5) * cell;
            out.text("digit", x + at, top - 4.0, &p.to_string());
            out.text("digit", x - 8.0, top + at + 3.0, &p.to_string());
        }
    }
}

/// The class of a line in the colour of a decision.
fn line(class: &str, decided: Option<usize>) -> String {
    decided.map_or(class.into(), |d| format!("{class} decided d{}", d % DECISIONS))
}

fn title(to: usize, message: &Message, what: &str) -> String {
    format!("<title>p{} → p{to}: {}{what}</title>", message.from, escaped(&cut(&message.text, 200)))
}

/// An arrow whose head is part of the line, so that it has its colour.
fn heard(out: &mut Drawing, from: (f64, f64), to: (f64, f64), p: usize, message: &Message) {
    let (dx, dy) = (to.0 - from.0, to.1 - from.1);
    let length = dx.hypot(dy);
    let (ux, uy) = (dx / length, dy / length);
    let side = |turn: f64| (to.0 - 8.0 * ux - turn * 3.5 * uy, to.1 - 8.0 * uy + turn * 3.5 * ux);
    let ((ax, ay), (bx, by)) = (side(1.0), side(-1.0));
    let (class, what) = match message.late {
        Some(late) => ("late", format!(", {late}")),
        None if message.forged => ("f", ", which is not what was sent".into()),
        None => ("h", String::new()),
    };
    out.add(format_args!(
        "<path class=\"{class} to{p}\" d=\"M{:.1} {:.1}L{:.1} {:.1}M{ax:.1} {ay:.1}L{:.1} \
         {:.1}L{bx:.1} {by:.1}\">{}</path>",
        from.0,
        from.1,
        to.0,
        to.1,
        to.0,
        to.1,
        title(p, message, &what)
    ));
    if message.forged && fits_arrow(message) {
        let at = |share: f64| (from.0 + share * dx, from.1 + share * dy - 4.0);
        out.text("note lie halo", at(0.72).0, at(0.72).1, &message.text);
    }
}

/// A line that does not arrive.
fn missed(out: &mut Drawing, from: (f64, f64), to: (f64, f64), p: usize, message: &Message) {
    let (x, y) = (from.0 + 0.62 * (to.0 - from.0), from.1 + 0.62 * (to.1 - from.1));
    out.add(format_args!(
        "<path class=\"x to{p}\" d=\"M{:.1} {:.1}L{x:.1} {y:.1}\">{}</path>",
        from.0,
        from.1,
        title(p, message, ", not heard")
    ));
    let (a, b, c, d) = (x - 4.0, y - 4.0, x + 4.0, y + 4.0);
    out.add(format_args!(
        "<path class=\"cross to{p}\" d=\"M{a:.1} {b:.1}L{c:.1} {d:.1}M{a:.1} {d:.1}L{c:.1} \
         {b:.1}\"/>"
    ));
}
