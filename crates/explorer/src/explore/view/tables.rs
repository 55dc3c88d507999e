//! The states of the processes at one point of a run, and the value of each function of the
//! specification.
//!
//! Example: after a round in which p0 decides, its field `decision` is marked as changed, and
//! `agreement` has a ✓.

use super::markup::{shortened, shown};
use crate::object::{shown_fields, shown_values};
use crate::page::{escaped, prose, terse};
use crate::report::is_conjunct;
use crate::scenario::findings::{Role, role};
use crate::scenario::model::Model;
use crate::scenario::run::Run;
use crate::scenario::step::Frame;
use heardof_core::ir::{Algorithm, SpecKind, SpecText};
use heardof_core::machine::Stuck;
use heardof_core::object::ONE_OBJECT;
use heardof_core::{Datum, Machine, Pid};
use std::collections::BTreeSet;

const GROUPS: [&str; 5] =
    ["Properties", "Invariants and lemmas", "Assumptions", "Good rounds", "Progress"];

const LEGEND: &str = "<p class=\"legend\"><span>✓ holds</span><span>✗ fails</span><span>● ○ true \
                      or false, and may be either</span><span>– does not apply here</span></p>";

/// A longer value is shown without the names of its parts, which its tooltip has.
const MAX_PLAIN_CHARS: usize = 48;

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

/// `algorithm` is that of the machine which has computed `frame`.
pub(crate) fn specification(algorithm: &Algorithm, frame: &Frame) -> String {
    let is_generated = |spec: &SpecText| {
        is_conjunct(algorithm, &spec.name) || algorithm.is_object() && spec.name == ONE_OBJECT
    };
    let list = |(index, title): (usize, &&str)| {
        let specs = algorithm
            .specs
            .iter()
            .zip(&frame.values)
            .filter(|(spec, _)| group(spec) == Some(index) && !is_generated(spec));
        let items: String = specs.map(|(spec, value)| item(spec, value.as_ref())).collect();
        if items.is_empty() { items } else { format!("<h3>{title}</h3><ul>{items}</ul>") }
    };
    let lists: String = GROUPS.iter().enumerate().map(list).collect();
    let footer = if lists.is_empty() {
        "<p class=\"idle\">The algorithm has no specification.</p>"
    } else {
        LEGEND
    };
    format!("<section class=\"specification\"><h2>Specification here</h2>{lists}{footer}</section>")
}

/// The operations of a `Linearizable` algorithm in these frames, on a time line.
pub(crate) fn operations(
    model: &Model<'_>,
    machine: &dyn Machine,
    frames: &[Frame],
) -> Option<String> {
    let clients = model.clients.as_ref()?;
    let run = Vec::from_iter(frames.iter().map(Frame::point));
    let timeline = escaped(&clients.timeline(machine, &run)?.to_string());
    Some(format!("<section><h2>Operations of the clients</h2><pre>{timeline}</pre></section>"))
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

/// A field of the state, or of one instance of a component.
struct Column<'a> {
    field: &'static str,
    /// The key of a copy.
    key: Option<&'a Datum>,
    /// The field of the component.
    inner: Option<&'static str>,
}

impl<'a> Column<'a> {
    fn all(algorithm: &Algorithm, states: &'a [Datum]) -> Vec<Column<'a>> {
        let components = &algorithm.components;
        let mut columns = vec![];
        for field in shown_fields(algorithm).iter().map(|field| field.name) {
            let mut keys = BTreeSet::new();
            for value in states.iter().filter_map(|state| state.field(field)) {
                match value {
                    Datum::Map(copies) => keys.extend(copies.keys().map(Some)),
                    _ => _ = keys.insert(None),
                }
            }

            let found = components.iter().find(|component| component.field == field);
            let Some(component) = found.filter(|_| !keys.is_empty()) else {
                columns.push(Column { field, key: None, inner: None });
                continue;
            };
            for key in keys {
                let inner = component.algorithm.fields.iter().map(|inner| Some(inner.name));
                columns.extend(inner.map(|inner| Column { field, key, inner }));
            }
        }
        columns
    }

    /// `None` if the component has not started.
    fn value<'s>(&self, state: &'s Datum) -> Option<&'s Datum> {
        let (_, value) = shown_values(state).into_iter().find(|(name, _)| *name == self.field)?;
        match (value, self.inner) {
            (Datum::Option(instance), Some(inner)) => instance.as_ref()?.field(inner),
            (Datum::Map(copies), Some(inner)) => copies.get(self.key?)?.field(inner),
            (value, _) => Some(value),
        }
    }
}

/// The row above the names of the fields, which names their components. It is empty without any.
fn component_heads(columns: &[Column<'_>]) -> String {
    if columns.iter().all(|column| column.inner.is_none()) {
        return String::new();
    }

    let head = |group: &[Column<'_>]| {
        let Column { field, key, inner: Some(_) } = group[0] else { return "<td></td>".into() };
        let name = key.map_or(field.into(), |key| format!("{field}[{key}]"));
        format!("<th scope=\"colgroup\" colspan=\"{}\">{}</th>", group.len(), escaped(&name))
    };
    let groups = columns.chunk_by(|a, b| (a.field, a.key) == (b.field, b.key));
    format!("<tr><td></td>{}</tr>", groups.map(head).collect::<String>())
}

/// A row for each correct process, and a column for each field.
pub(crate) fn states(model: &Model<'_>, run: &Run, at: usize) -> String {
    let (state, before) = (&run.frames()[at].state, &run.frames()[at.saturating_sub(1)].state);
    let columns = Column::all(model.algorithm(), &state.now);
    let groups = component_heads(&columns);
    let names = columns.iter().map(|column| escaped(column.inner.unwrap_or(column.field)));
    let head: String = names.map(|name| format!("<th scope=\"col\">{name}</th>")).collect();

    let row = |p: Pid| {
        let cell = |column: &Column<'_>| {
            let new = column.value(&state.now[p.index()]);
            let full = new.map(shown).unwrap_or_default();
            let long = new.filter(|_| full.chars().count() > MAX_PLAIN_CHARS);
            let text = long.map_or(full.clone(), |value| shortened(&terse(value)));
            let length = if text.chars().count() > 32 { "long" } else { "short" };
            if column.value(&before.now[p.index()]) == new {
                format!("<td class=\"{length}\" title=\"{full}\">{text}</td>")
            } else {
                format!("<td class=\"{length}\" title=\"{full}\"><mark>{text}</mark></td>")
            }
        };
        let cells: String = columns.iter().map(cell).collect();
        format!("<tr><th scope=\"row\">{p}</th>{cells}</tr>")
    };
    let rows: String =
        Pid::all(state.now.len()).filter(|p| !state.byzantine.contains(p)).map(row).collect();
    let when =
        if at == 0 { "at the start".into() } else { format!("after round {}", before.round) };
    format!(
        "<section class=\"states\"><h2>States {when}</h2><div \
         class=\"scroll\"><table><thead>{groups}<tr><td></td>{head}</tr></thead>\
         <tbody>{rows}</tbody></table></div></section>"
    )
}
