//! The states of the processes at one point of a run, and the value of each function of the
//! specification.
//!
//! Example: after a round in which p0 decides, its field `decision` is marked as changed, and
//! `agreement` has a ✓.

use super::markup::shown;
use crate::page::{escaped, prose};
use crate::scenario::findings::{Role, role};
use crate::scenario::model::Model;
use crate::scenario::run::Run;
use crate::scenario::step::Frame;
use heardof_core::Pid;
use heardof_core::ir::{SpecKind, SpecText};
use heardof_core::machine::Stuck;

const GROUPS: [&str; 5] =
    ["Properties", "Invariants and lemmas", "Assumptions", "Good rounds", "Progress"];

/// The index in [`GROUPS`].
fn group(spec: &SpecText) -> Option<usize> {
    Some(match (role(spec)?, &spec.kind) {
        (Role::Claim, SpecKind::Property) => 0,
        (Role::Claim, _) => 1,
        (Role::Assumption, _) => 2,
        (Role::Observation, SpecKind::Liveness { .. }) => 3,
        (Role::Observation, _) => 4,
    })
}

pub fn specification(model: &Model<'_>, frame: &Frame) -> String {
    let list = |(index, title): (usize, &&str)| {
        let specs = model
            .algorithm()
            .specs
            .iter()
            .zip(&frame.values)
            .filter(|(spec, _)| group(spec) == Some(index));
        let items: String = specs.map(|(spec, value)| item(spec, value.as_ref())).collect();
        if items.is_empty() { items } else { format!("<h3>{title}</h3><ul>{items}</ul>") }
    };
    let lists: String = GROUPS.iter().enumerate().map(list).collect();
    let lists = if lists.is_empty() {
        "<p class=\"idle\">The algorithm has no specification.</p>"
    } else {
        &lists
    };
    format!("<section class=\"specification\"><h2>Specification here</h2>{lists}</section>")
}

fn item(spec: &SpecText, value: Option<&Result<bool, Stuck>>) -> String {
    let (class, mark, says) = match (value, role(spec)) {
        (None, _) => ("idle", "–", "does not apply at this point".to_string()),
        (Some(Err(why)), _) => ("undecided", "!", format!("has no result: {why}")),
        (Some(Ok(true)), Some(Role::Observation)) => ("reached", "●", "is true".into()),
        (Some(Ok(false)), Some(Role::Observation)) => ("open", "○", "is false".into()),
        (Some(Ok(true)), _) => ("holds", "✓", "holds".into()),
        (Some(Ok(false)), Some(Role::Assumption)) => ("undecided", "✗", "does not hold".into()),
        (Some(Ok(false)), _) => ("violated", "✗", "is violated".into()),
    };
    let detail = match value {
        Some(Err(_)) => format!("<small>{}</small>", escaped(&says)),
        Some(Ok(false)) if role(spec) != Some(Role::Observation) => {
            format!("<small>{}</small>", prose(&spec.doc))
        }
        _ => String::new(),
    };
    let (name, says, doc) = (escaped(&spec.name), escaped(&says), escaped(&spec.doc));
    format!(
        "<li class=\"{class}\" title=\"{name} {says}. {doc}\"><i role=\"img\" \
         aria-label=\"{says}\">{mark}</i> <code>{name}</code>{detail}</li>"
    )
}

/// A row for each correct process, and a column for each field.
pub fn states(model: &Model<'_>, run: &Run, at: usize) -> String {
    let (state, before) = (&run.frames()[at].state, &run.frames()[at.saturating_sub(1)].state);
    let fields = &model.algorithm().fields;
    let head: String = fields
        .iter()
        .map(|field| format!("<th scope=\"col\">{}</th>", escaped(field.name)))
        .collect();
    let row = |p: Pid| {
        let cell = |name: &str| {
            let (old, new) = (before.now[p.index()].field(name), state.now[p.index()].field(name));
            let text = new.map(shown).unwrap_or_default();
            let length = if text.len() > 24 { "long" } else { "short" };
            if old == new {
                format!("<td class=\"{length}\">{text}</td>")
            } else {
                format!("<td class=\"{length}\"><mark>{text}</mark></td>")
            }
        };
        format!(
            "<tr><th scope=\"row\">{p}</th>{}</tr>",
            fields.iter().map(|field| cell(field.name)).collect::<String>()
        )
    };
    let rows: String =
        Pid::all(state.now.len()).filter(|p| !state.byzantine.contains(p)).map(row).collect();
    let when =
        if at == 0 { "at the start".into() } else { format!("after round {}", before.round) };
    format!(
        "<section class=\"states\"><h2>States {when}</h2><div \
         class=\"scroll\"><table><thead><tr><td></td>{head}</tr></thead><tbody>{rows}</tbody></\
         table></div></section>"
    )
}
