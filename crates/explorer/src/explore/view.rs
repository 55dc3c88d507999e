//! The HTML of the page for one point of a run. Its size does not grow with the run: it shows the
//! rounds near that point.
//!
//! A control carries its action as JSON. Example:
//! `<button data-act='{"do":"next"}' data-key="ArrowRight">`.

mod expressions;
mod grid;
mod markup;
mod setup;
mod source;
mod tables;

use super::action::Action;
use super::inspector::Inspector;
use crate::Verdict;
use crate::page::sequence::Sequence;
use crate::page::{escaped, prose};
use crate::scenario::Choices;
use crate::scenario::Subject;
use crate::scenario::drawn::{drawn, outboxes_of};
use crate::scenario::findings::Kind;
use crate::scenario::model::Model;
use crate::scenario::run::{Placed, Report, Run};
use heardof_check::scope::counted;
use heardof_core::ir::schedule;
use heardof_core::{Pid, Sort, coverage, roles};
use markup::{act, button};

/// How many rounds before and after the current one the timeline has.
const TIMELINE_ROUNDS: usize = 30;

/// The most rounds of the diagram. A run with more is cut around the current one.
const DIAGRAM_ROUNDS: usize = 64;

/// The most findings that are listed.
const MAX_FINDINGS: usize = 30;

/// A sentence about the last action, or about the run.
pub(crate) enum Notice {
    Remark(String),
    /// The action has changed nothing, for this reason.
    Refusal(String),
}

pub(crate) fn page(
    model: &Model<'_>,
    run: &Run,
    at: usize,
    inspector: &Inspector,
    notices: &[Notice],
) -> String {
    let (report, scenario) = (run.report(model), run.scenario());
    let mut facts = vec![format!("n = {}", scenario.setup.n)];
    facts.extend(scenario.setup.parameters.iter().map(|(name, value)| format!("{name} = {value}")));
    facts.extend(scenario.setup.faulty.iter().map(|p| format!("{p} is faulty")));
    let late = scenario.late.bound.map(|count| counted(count.into(), "late message"));
    facts.extend(late.map(|late| format!("at most {late}")));
    let files = [
        button(&Action::New, "New run", "", "Start again with another setup"),
        button(&Action::Text, "Edit as text", "t", "Show the scenario, edit it, or open a file"),
        button(&Action::SaveScenario, "Save scenario", "s", "Save the run as a regression test"),
        button(
            &Action::SaveItf,
            "Export ITF",
            "",
            "Save the run in the trace format of Apalache and Quint",
        ),
    ];
    let (mut remarks, mut refusals) = (String::new(), String::new());
    for notice in notices.iter().chain(&missing_roles(model, run)) {
        match notice {
            Notice::Remark(text) => {
                remarks += &format!("<p class=\"notice\" role=\"status\">{}</p>", prose(text))
            }
            Notice::Refusal(text) => {
                refusals += &format!(
                    "<p class=\"notice refusal\" role=\"alert\">Nothing was changed: {}</p>",
                    prose(text)
                )
            }
        }
    }

    let frame = run.frames().get(at);
    let main = if at == 0 { setup::form(model, run) } else { grid::round(model, run, at) };
    let rest = frame.map(|frame| {
        [
            tables::specification(run.machine(model).algorithm(), frame),
            tables::operations(model, run.machine(model), &run.frames()[..=at]).unwrap_or_default(),
            expressions::panel(model, run, at, inspector),
            source::panel(model, run, at, inspector).unwrap_or_default(),
            tables::states(model, run, at),
        ]
        .concat()
    });
    format!(
        "{}<div class=\"controls\">{}{}</div>{refusals}<div class=\"frame\"><div \
         class=\"panels\"><div id=\"now\">{}{remarks}{main}{}</div>{}</div></div>",
        header(&scenario.subject, &facts.join(", "), &files.concat()),
        toolbar(run, at),
        timeline(model, run, &report, at),
        verdict(model, run, &report, at),
        rest.unwrap_or_default(),
        frame.map(|_| diagram(model, run, &report, at)).unwrap_or_default(),
    )
}

/// Without a process of some role, a run may do nothing.
fn missing_roles(model: &Model<'_>, run: &Run) -> Option<Notice> {
    let (_, sort) = roles::parameter(schedule::given_sort(model.algorithm()))?;
    let Sort::Enum(_, variants) = sort.as_roles()? else { return None };
    let first = &run.frames().first()?.state;

    let is_filled = |role: &str| {
        Pid::all(first.now.len()).any(|p| coverage::has_role(&first.parameters, p, role))
    };
    let missing = variants.iter().filter(|(role, _)| !is_filled(role));
    let missing = Vec::from_iter(missing.map(|(role, _)| format!("`{role}`"))).join(" or ");
    let text = format!("No process has the role {missing}. The setup assigns the roles.");
    (!missing.is_empty()).then_some(Notice::Remark(text))
}

/// The page while the source of the algorithm cannot be read.
pub(crate) fn source_errors(subject: &Subject, errors: &str) -> String {
    let says =
        "The source has errors. Your choices are kept, and are replayed when you save it again.";
    format!(
        "{}<div id=\"verdict\" class=\"verdict undecided\" \
         role=\"alert\">{says}</div><pre>{}</pre>",
        header(subject, "", ""),
        escaped(errors)
    )
}

/// The page for a run that cannot be read, with its text to repair.
pub(crate) fn unreadable(subject: &Subject, problem: &str, text: &str) -> String {
    format!(
        "{}<div id=\"verdict\" class=\"verdict undecided\" role=\"alert\"><span>{}</span></div>\
         <textarea id=\"repair\" rows=\"18\" spellcheck=\"false\" \
         aria-label=\"Scenario\">{}</textarea><p><button {} data-field=\"repair\">Open this \
         text</button></p>",
        header(subject, "", &button(&Action::New, "New run", "", "Start again")),
        prose(problem),
        escaped(text),
        act(&Action::Load { value: String::new() }),
    )
}

fn header(subject: &Subject, facts: &str, buttons: &str) -> String {
    let facts: Vec<&str> = subject
        .file
        .as_deref()
        .into_iter()
        .chain([facts])
        .filter(|fact| !fact.is_empty())
        .collect();
    format!(
        "<header><h1>{}</h1><span class=\"facts\">{}</span><span class=\"group\">{buttons}<button \
         data-local=\"help\" data-key=\"?\">Help</button></span></header>",
        escaped(&subject.algorithm),
        escaped(&facts.join(" · "))
    )
}

fn toolbar(run: &Run, at: usize) -> String {
    let is_last = at >= run.scenario().rounds.len();
    let has_state = run.frames().get(at).is_some_and(|frame| !frame.is_stuck());
    let only_if = |is_enabled: bool, button: String| {
        if is_enabled {
            button
        } else {
            button.replacen("<button", "<button aria-disabled=\"true\"", 1)
        }
    };
    let moves = [
        only_if(at > 0, button(&Action::Back, "← Back", "ArrowLeft", "Show the previous round")),
        only_if(
            has_state,
            button(
                &Action::Next,
                if is_last { "Next round →" } else { "Forward →" },
                "ArrowRight",
                "Show the next round",
            ),
        ),
        only_if(
            has_state && at > 0,
            button(
                &Action::Repeat,
                "Repeat losses →",
                "r",
                "Take the next round with the losses of this one",
            ),
        ),
    ];
    let branches = [
        only_if(
            !is_last,
            button(
                &Action::Branch,
                "Branch here",
                "b",
                "Drop the later rounds, and keep a link to them",
            ),
        ),
        only_if(
            has_state,
            button(
                &Action::Search,
                "Find a violation from here",
                "f",
                if at == 0 {
                    "Let the checker try these inputs, then others"
                } else {
                    "Let the checker continue this run"
                },
            ),
        ),
    ];
    format!(
        "<nav class=\"toolbar\" aria-label=\"Run\"><span class=\"group steps\">{}</span><span \
         class=\"group\"><button data-local=\"undo\" data-key=\"u\" title=\"Undo the last change \
         (u)\">Undo</button><button data-local=\"redo\" data-key=\"U\" title=\"Redo it \
         (Shift+U)\">Redo</button></span><span class=\"group\">{}</span></nav>",
        moves.concat(),
        branches.concat()
    )
}

/// A button for each round near the current one, grouped by phase.
fn timeline(model: &Model<'_>, run: &Run, report: &Report, at: usize) -> String {
    let (scenario, last) = (run.scenario(), run.frames().len().saturating_sub(1));
    let (shown, length) = (
        at.saturating_sub(TIMELINE_ROUNDS).max(1)..=last.min(at + TIMELINE_ROUNDS),
        model.algorithm().rounds.len(),
    );
    let number = |frame: usize| scenario.setup.first_round() + frame - 1;
    let chip = |frame: usize, label: &str, title: &str| {
        let worst = report
            .findings
            .iter()
            .chain(&report.expected)
            .filter(|(place, _)| *place == Some(frame))
            .map(|(_, found)| found.kind.verdict());
        let class = worst.fold(Verdict::Holds, Verdict::and).word();
        let chosen = if frame > 0 && scenario.rounds[frame - 1] != Choices::default() {
            " chosen"
        } else {
            ""
        };
        let (current, key) = (
            if frame == at { " aria-current=\"step\"" } else { " tabindex=\"-1\"" },
            if frame == 0 { " data-key=\"Home\"" } else { "" },
        );
        format!(
            "<button class=\"{class}{chosen}\"{current}{key} {} title=\"{}\">{label}</button>",
            act(&Action::Go { at: frame }),
            escaped(title)
        )
    };
    let mut out = format!(
        "<span class=\"phase\"><small>&nbsp;</small>{}</span>",
        chip(0, "Setup", "Processes, parameters and inputs")
    );
    out += if *shown.start() > 1 { "<span class=\"gap\">…</span>" } else { "" };
    for phase in shown
        .clone()
        .collect::<Vec<_>>()
        .chunk_by(|a, b| length == 1 || number(*a) / length == number(*b) / length)
    {
        let chips: String = phase
            .iter()
            .map(|frame| {
                chip(*frame, &number(*frame).to_string(), &model.round(number(*frame)).name)
            })
            .collect();
        let label = if length == 1 {
            "rounds".into()
        } else {
            format!("phase {}", number(phase[0]) / length)
        };
        out += &format!("<span class=\"phase\"><small>{label}</small>{chips}</span>");
    }
    let end =
        if *shown.end() < last { format!(">… {}", number(last)) } else { " hidden>".into() };
    format!(
        "<nav class=\"timeline\" aria-label=\"Rounds\">{out}<button {} \
         data-key=\"End\"{end}</button></nav>",
        act(&Action::Last)
    )
}

/// The verdict on the whole run, and its other findings. Those of the frame `at` have their reasons.
fn verdict(model: &Model<'_>, run: &Run, report: &Report, at: usize) -> String {
    let link = |frame: usize| {
        format!(
            " <button class=\"link\" {}>{}</button>",
            act(&Action::Go { at: frame }),
            escaped(&run.place(model, frame))
        )
    };
    let line = |(frame, finding): &Placed| {
        // The checker adds the expectation of a goal, so the user need not know it.
        let text = match (&finding.function, finding.kind) {
            (Some(name), Kind::Unmet) => format!("`{name}` does not hold"),
            _ => finding.text.clone(),
        };
        format!("{}{}", prose(&text), frame.map(link).unwrap_or_default())
    };

    let rounds = counted(run.frames().len().saturating_sub(1), "round");
    let (tone, mut headline) = match (report.headline(), report.verdict) {
        (None, verdict) => (verdict, format!("✓ No violation in this run of {rounds}")),
        (Some(cause), Verdict::Violated) => (Verdict::Violated, format!("✗ {}", line(cause))),
        (Some(cause), Verdict::Undecided) => {
            (Verdict::Undecided, format!("No verdict: {}", line(cause)))
        }
        (Some(expected), Verdict::Holds) => {
            (Verdict::Violated, format!("✗ {}, as the scenario expects", line(expected)))
        }
    };
    headline.extend(run.closed_loop(model).map(|repeated| format!("; {}", repeated.clause())));

    let others: Vec<&Placed> = report
        .findings
        .iter()
        .chain(&report.expected)
        .filter(|it| Some(*it) != report.headline())
        .collect();
    let why = |found: &Placed| {
        let lines = run.remarks(model, found).into_iter();
        String::from_iter(lines.map(|line| format!("<p class=\"why\">{}</p>", prose(&line))))
    };
    let item = |found: &&Placed| {
        let why = if found.0 == Some(at) { why(found) } else { String::new() };
        format!("<li class=\"{}\">{}{why}</li>", found.1.kind.verdict().word(), line(found))
    };
    let noun = if others.iter().all(|(_, found)| found.kind == Kind::Note) {
        "note"
    } else {
        "more finding"
    };
    let items: String = others.iter().take(MAX_FINDINGS).map(item).collect();
    let rest = if others.len() > MAX_FINDINGS { "<li>…</li>" } else { "" };
    let details = format!(
        "<details id=\"findings\"><summary>{}</summary><ul>{items}{rest}</ul></details>",
        counted(others.len(), noun)
    );
    let details = if others.is_empty() { "" } else { &details };
    let why = report.headline().map(why).unwrap_or_default();
    format!(
        "<div id=\"verdict\" class=\"verdict {}\" \
         role=\"status\"><span>{headline}</span>{details}{why}</div>",
        tone.word()
    )
}

fn diagram(model: &Model<'_>, run: &Run, report: &Report, at: usize) -> String {
    // The frame before the first round that is drawn tells what that round changes.
    let frames = run.frames().len();
    let before =
        at.saturating_sub(DIAGRAM_ROUNDS / 2).min(frames.saturating_sub(DIAGRAM_ROUNDS + 1));
    let shown = before..frames.min(before + DIAGRAM_ROUNDS + 1);
    let first = run.scenario().setup.first_round();

    let part = match shown.len() < frames {
        true => {
            format!(": rounds {} to {} of {}", first + before, first + shown.end - 2, frames - 1)
        }
        false => String::new(),
    };

    let picture = drawn(model, run, report, shown);
    let sequence = Sequence {
        run: &picture,
        outboxes: &outboxes_of(model, run),
        first: (before > 0).then_some(first + before),
    };
    let html = sequence.html();
    let phases = if html.contains('φ') { " <code>φ2</code> means phase 2." } else { "" };

    format!(
        "<section class=\"diagram\"><h2>Run{part}</h2><div id=\"diagram\" data-first=\"{first}\" \
         data-at=\"{at}\">{html}</div><p class=\"hint\">A message goes from the dot to each \
         arrowhead or ring, and is lost at a cross. Click one of these to change that.{phases}</p>\
         </section>"
    )
}
