//! The result of a command as a self-contained HTML page, and its pictures for papers and slides.
//!
//! ```text
//!   counterexample, traces ──tell──► Run ─┐
//!                 what a command says ────┴► Story ──► diagram, states ──► Page
//!                                    figures ──► Plot ───────────────────► Page
//! ```
//!
//! Everything is plain data by then: nothing here is compiled for an algorithm.

mod card;
mod diagram;
pub mod played;
pub mod plot;
pub(crate) mod sequence;
mod states;
pub mod story;
mod svg;
pub mod tell;
mod terse;

use sequence::Sequence;
use story::{Run, Story};
use svg::{DECISIONS, Drawing, PALETTE};
pub use svg::{cut, escaped, grouped};
pub use terse::{added, terse};

/// How many rounds of a run are shown.
const MOST_ROUNDS: usize = 90;

const STYLE: &str = include_str!("page/page.css");
const SCRIPT: &str = include_str!("page/page.js");

/// A page as far as it is written, with the pictures on it.
#[derive(Debug, Default)]
pub struct Page {
    title: String,
    sections: String,
    /// What they are of, with their verdicts.
    stories: Vec<String>,
    pictures: Vec<(String, Drawing)>,
}

impl Page {
    /// An empty page.
    pub fn new(title: &str) -> Page {
        Page { title: title.into(), ..Page::default() }
    }

    /// Adds a run with what is said of it.
    pub fn story(&mut self, story: Story) {
        self.add_story(story, None);
    }

    /// The same for a run of the model. It begins with a sequence diagram, which leaves out the
    /// changes of `outboxes`.
    pub fn model_story(&mut self, story: Story, outboxes: &[&str]) {
        self.add_story(story, Some(outboxes));
    }

    fn add_story(&mut self, story: Story, outboxes: Option<&[&str]>) {
        let Story { of, verdict, holds, remarks, reproduce, run } = story;
        let (number, rounds) = (self.stories.len(), run.rounds.len());
        let run = run.shortened(MOST_ROUNDS);
        self.stories.push(format!("{of}: {verdict}"));
        self.add(&format!(
            "<section class=story id=s{number}>\n<p class=of>{}</p>\n",
            escaped(&of)
        ));
        self.add(&format!(
            "<h2 class={}>{}</h2>\n",
            if holds { "good" } else { "bad" },
            prose(&verdict)
        ));
        remarks.iter().for_each(|remark| self.add(&format!("<p>{}</p>\n", prose(remark))));
        if let Some(outboxes) = outboxes.filter(|_| !run.processes.is_empty()) {
            self.add(&Sequence { run: &run, outboxes, first: None }.html());
            self.add("<h3>Heard-of sets</h3>\n");
        }
        if !run.processes.is_empty() {
            let title = format!(
                "{of}: {verdict}. {} processes, {rounds} rounds; the table below has the same data",
                run.processes.len()
            );
            self.add("<figure>\n");
            diagram::draw(&run).iter().for_each(|row| self.add(&row.inline(&title)));
            let caption = legend(&run) + &decisions_legend(&run) + &squares_legend(&run);
            self.add(&format!("<figcaption>{caption}</figcaption>\n</figure>\n"));
            self.pictures.push((title, diagram::drawn(&run)));
        }
        self.add(&format!(
            "<p class=reproduce><span>reproduce</span> <code>{}</code></p>\n",
            escaped(&reproduce)
        ));
        if !run.processes.is_empty() {
            self.add(&states::table(&run));
        }
        self.add("</section>\n");
    }

    /// Adds a verdict without a run, and lines of text that go with it.
    pub fn verdict(&mut self, of: &str, verdict: &str, holds: bool, text: &str) {
        let class = if holds { "good" } else { "bad" };
        let (of, verdict, text) = (escaped(of), prose(verdict), escaped(text.trim_end()));
        self.add(&format!("<section>\n<p class=of>{of}</p>\n<h2 class={class}>{verdict}</h2>\n<pre>{text}</pre>\n</section>\n"));
    }

    /// Adds curves.
    pub fn plot(&mut self, plot: &plot::Plot) {
        let (title, drawing) = (plot.title.clone(), plot.draw());
        self.add(&format!(
            "<section>\n<figure>\n{}</figure>\n</section>\n",
            drawing.inline(&title)
        ));
        self.pictures.push((title, drawing));
    }

    fn add(&mut self, markup: &str) {
        self.sections += markup;
    }

    /// The whole page.
    pub fn text(&self) -> String {
        let link = |(k, says): (usize, &String)| format!("<a href=#s{k}>{}</a>\n", prose(says));
        let links: String = self.stories.iter().enumerate().map(link).collect();
        let links =
            if self.stories.len() > 1 { format!("<nav>\n{links}</nav>\n") } else { String::new() };
        document(
            &self.title,
            &[svg::STYLE, sequence::STYLE].concat(),
            &format!("{links}{}<script>\n{SCRIPT}</script>\n", self.sections),
        )
    }

    /// The first picture as an SVG file.
    pub fn first_picture(&self) -> Option<String> {
        self.pictures.first().map(|(title, drawing)| drawing.file(title))
    }
}

/// The colours as variables of a style sheet, light and dark.
pub fn palette() -> String {
    let colours = |pick: fn(&svg::Colour) -> &str| {
        PALETTE.iter().map(|c| format!("--{}:{};", c.0, pick(c))).collect::<String>()
    };
    format!(
        ":root{{{}}}\n@media screen and (prefers-color-scheme:dark){{:root{{{}}}}}\n",
        colours(|c| c.1),
        colours(|c| c.2)
    )
}

/// A whole document that needs nothing else, with a heading; `style` may use the palette.
pub fn document(title: &str, style: &str, body: &str) -> String {
    let (palette, title) = (palette(), escaped(title));
    format!(
        "<!doctype html>\n<html lang=en>\n<head>\n<meta charset=utf-8>\n<meta name=viewport content=\"width=device-width\">\n\
         <title>{title}</title>\n<style>\n{palette}{STYLE}{style}</style>\n</head>\n<body>\n<h1>{title}</h1>\n{body}</body>\n</html>\n"
    )
}

/// A sentence with `` `names` ``.
pub fn prose(text: &str) -> String {
    let parts = escaped(text);
    let parts = parts.split('`').enumerate();
    parts
        .map(|(k, part)| if k % 2 == 1 { format!("<code>{part}</code>") } else { part.to_string() })
        .collect()
}

/// What the signs of a diagram mean, of those that are there.
fn legend(run: &Run) -> String {
    let steps = || run.rounds.iter().flat_map(|round| &round.steps);
    let mut out = String::new();
    let line = |class: &str| format!("<path class={class} d=\"M2 7H34\"/>");
    let head = |class: &str| format!("<path class={class} d=\"M2 7H34M26 3.5L34 7L26 10.5\"/>");
    let signs = [
        (steps().any(|s| s.heard.iter().any(|m| !m.forged)), head("h"), "heard"),
        (
            steps().any(|s| !s.missed.is_empty()),
            format!("{}<path class=cross d=\"M14 3L22 11M14 11L22 3\"/>", line("x")),
            "sent, not heard",
        ),
        (
            steps().any(|s| s.heard.iter().any(|m| m.forged)),
            head("f"),
            "heard, but altered or forged",
        ),
        (
            steps().any(|s| s.heard.iter().any(|m| m.late.is_some())),
            head("late"),
            "heard, but sent in an earlier phase",
        ),
        (
            run.rounds.iter().any(|r| r.coordinator.is_some()),
            "<path class=lead d=\"M18 1l6 6l-6 6l-6 -6z\"/>".into(),
            "coordinator",
        ),
        (steps().any(|s| s.is_down), line("rest"), "crashed"),
    ];
    signs
        .iter()
        .filter(|(there, ..)| *there)
        .for_each(|(_, markup, says)| out += &sign(markup, says));
    out
}

/// The colour of each decision.
fn decisions_legend(run: &Run) -> String {
    let mut out = String::new();
    for (number, decision) in run.decisions().iter().enumerate() {
        let markup =
            format!("<path class=\"life decided d{}\" d=\"M2 7H34\"/>", number % DECISIONS);
        out += &sign(&markup, &format!("has decided {decision}"));
    }
    out
}

/// An entry of a legend.
pub fn sign(markup: &str, says: &str) -> String {
    format!(
        "<span><svg class=picture width=36 height=14 aria-hidden=true>{markup}</svg> {}</span>\n",
        escaped(says)
    )
}

/// The legend of the heard-of sets below a diagram.
fn squares_legend(run: &Run) -> String {
    let mut out = sign("<path class=\"cell h\" d=\"M12 1h12v12h-12z\"/>", "row hears column");
    if run.processes.len() > diagram::MOST_PROCESSES {
        out += &format!(
            "<span>lines and states are drawn for up to {} processes</span>\n",
            diagram::MOST_PROCESSES
        );
    }
    out
}

#[cfg(test)]
mod tests;
