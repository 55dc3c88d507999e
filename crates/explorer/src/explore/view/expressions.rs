//! The user's expressions, each with its values along the run. Equal neighbours share a cell.
//!
//! ```text
//!   p.decision     start  0  1        2
//!             p0   None      Some(1)
//! ```

use super::markup::{act, shown};
use crate::explore::action::{Action, FocusEdit};
use crate::explore::address::MAX_EXPRESSIONS;
use crate::explore::inspector::Inspector;
use crate::expression::{Expression, Systems};
use crate::page::{cut, escaped, prose, terse};
use crate::scenario::model::Model;
use crate::scenario::run::Run;
use heardof_core::{Datum, Pid};

/// How many rounds before and after the current one are evaluated.
const NEARBY_ROUNDS: usize = 30;

/// The most characters of a value in a cell.
const MAX_CELL_CHARS: usize = 60;

const HINT: &str = "Rust, as in the specification: `s` or `new` is the system after a round, \
                    `old` the one before, `ho` the heard-of sets, `p0` a process id, and `p0.x` its \
                    field. With `p` (a state) or `i` (its id), each process gets a row.";

const OBJECT_HINT: &str = "Rust, as in a claim: `s` or `new` is the object after a step, `old` the \
                           one before its last call, and `operation`, `answer` and `now` are those \
                           of the step.";

pub(crate) fn panel(model: &Model<'_>, run: &Run, at: usize, inspector: &Inspector) -> String {
    let name = model.algorithm().fields.first().map_or(String::new(), |f| format!(".{}", f.name));
    let (example, hint) = match model.algorithm().is_object() {
        true => ("new == old".into(), OBJECT_HINT),
        false => (format!("s.count(|q| s[q]{name} == p{name})"), HINT),
    };
    let example = escaped(&format!("Add one, such as {example}"));
    let watch = |index: usize| act(&FocusEdit::Watch { index, value: String::new() });
    let input = |index: usize, text: &str| {
        format!(
            "<input {} aria-label=\"Expression {}\" value=\"{}\" placeholder=\"{example}\" \
             autocomplete=\"off\" autocapitalize=\"off\" spellcheck=\"false\">",
            watch(index),
            index + 1,
            escaped(text)
        )
    };

    let mut out = String::new();
    for (index, (text, compiled)) in inspector.expressions().enumerate() {
        out += &format!(
            "<div class=\"expression\">{}<button data-once {}>Remove</button></div>",
            input(index, text),
            act(&FocusEdit::Unwatch { text: text.clone() })
        );
        out += &match compiled {
            Ok(expression) => table(run, at, expression),
            Err(why) => format!("<p class=\"error\">{}</p>", prose(&why.to_string())),
        };
    }

    let count = inspector.focus.expressions.len();
    if count < MAX_EXPRESSIONS {
        out += &format!("<div class=\"expression\">{}</div>", input(count, ""));
    }
    format!(
        "<section class=\"expressions\"><h2>Expressions along the run</h2>{out}<p \
         class=\"hint\">{}</p></section>",
        prose(hint)
    )
}

fn table(run: &Run, at: usize, expression: &Expression) -> String {
    let frames = run.frames();
    let nearby = at.saturating_sub(NEARBY_ROUNDS)..frames.len().min(at + NEARBY_ROUNDS + 1);
    let head = |frame: usize| {
        let round = frames[frame].round.as_ref();
        format!(
            "<th scope=\"col\"><button tabindex=\"-1\" aria-pressed=\"{}\" {}>{}</button></th>",
            frame == at,
            act(&Action::Go { at: frame }),
            round.map_or("start".into(), |round| round.sets.round.to_string())
        )
    };

    let value = |k: usize, p: Pid| {
        let frame = Some(&frames[k]).filter(|frame| !frame.is_stuck())?;
        let old = k.checked_sub(1).map(|previous| &frames[previous].state);
        let sets = frame.round.as_ref().map(|round| &round.sets);
        expression.value(Systems { old, now: &frame.state, sets }, p)
    };
    let row = |p: Pid| {
        let values: Vec<_> = nearby.clone().map(|k| (k, value(k, p))).collect();
        let name = if expression.is_per_process() { p.to_string() } else { String::new() };
        let mut out = format!("<tr><th scope=\"row\">{name}</th>");
        for equal in values.chunk_by(|(_, a), (_, b)| a == b) {
            let (class, text, title) = match &equal[0].1 {
                None => ("idle", "–".into(), "no value here".into()),
                Some(Err(why)) => ("error", why.to_string(), escaped(&why.to_string())),
                Some(Ok(value @ Datum::Bool(true))) => ("true", terse(value), shown(value)),
                Some(Ok(value)) => ("value", terse(value), shown(value)),
            };
            let current = if equal.iter().any(|(k, _)| *k == at) { " current" } else { "" };
            out += &format!(
                "<td class=\"{class}{current}\" title=\"{title}\" colspan=\"{}\"><span>{}</span></td>",
                equal.len(),
                escaped(&cut(&text, MAX_CELL_CHARS))
            );
        }
        out + "</tr>"
    };

    let setup = &run.scenario().setup;
    let correct = Pid::all(setup.n).filter(|p| !setup.faulty.contains(p));
    let count = if expression.is_per_process() { setup.n } else { 1 };
    format!(
        "<div class=\"values scroll\"><table><thead><tr><th scope=\"row\">round</th>{}</tr></thead>\
         <tbody>{}</tbody></table></div>",
        nearby.clone().map(head).collect::<String>(),
        correct.take(count).map(row).collect::<String>()
    )
}
