//! The form for what is chosen before the first round: the size, the parameters, the inputs and the
//! faulty members.
//!
//! Example: for Tendermint it has the parameter `f`, and for each process an input and a button
//! "faulty".

use super::markup::{act, field, select, suggestions};
use crate::explore::action::SetupEdit;
use crate::page::{escaped, prose};
use crate::scenario::MAX_PROCESSES;
use crate::scenario::model::Model;
use crate::scenario::run::Run;
use crate::scenario::start::examples;
use heardof_core::ir::adversary::has_late_messages;
use heardof_core::ir::schedule;
use heardof_core::{Faults, Pid, Sort};
use std::collections::BTreeSet;

/// The bounds on late messages that are offered. The text of a scenario can set others.
const LATE_BOUNDS: [u8; 5] = [1, 2, 3, 5, 10];

pub(crate) fn form(model: &Model<'_>, run: &Run) -> String {
    let (setup, algorithm) = (&run.scenario().setup, model.algorithm());
    let lines = algorithm.doc.lines().map(|line| {
        if line.is_empty() || line.starts_with("- ") {
            format!("\n{line} ")
        } else {
            format!("{line} ")
        }
    });
    let summary: String = lines.collect();
    let title = format!(
        "<div class=\"title\"><h2><b>Setup</b></h2></div><p class=\"doc\">{}</p>",
        prose(&summary)
    );
    if let Some(origin) = &setup.origin {
        let says = format!(
            "The run starts before round {} in the state below, which no run needs to reach.",
            origin.round
        );
        return format!(
            "<section class=\"main\">{title}<p>{says} “Edit as text” changes it.</p></section>"
        );
    }
    let sizes = (1..=MAX_PROCESSES).map(|n| (n.to_string(), n.to_string()));
    let size =
        select(&SetupEdit::Size { value: String::new() }, "Processes", &setup.n.to_string(), sizes);
    let mut rows = format!(
        "<tr><th scope=\"row\">processes</th><td>{size}</td><td class=\"idle\">another size \
         starts a new run</td></tr>"
    );
    for (index, (name, sort)) in model.parameters().into_iter().enumerate() {
        let (action, list) = (
            SetupEdit::Parameter { name: name.into(), value: String::new() },
            format!("parameter{index}"),
        );
        let input =
            field(&action, &format!("Parameter {name}"), setup.parameters.get(name), sort, &list)
                + &suggestions(&list, &examples(sort, setup.n));
        rows += &format!(
            "<tr><th scope=\"row\">{name}</th><td>{input}</td><td class=\"idle\">{}</td></tr>",
            escaped(&sort.to_string())
        );
    }
    let faults = run
        .frames()
        .first()
        .map(|first| model.plain().faults(schedule::given(&first.state.parameters)));
    let may_be_faulty =
        !setup.faulty.is_empty() || matches!(faults, Some(Ok(Faults::Byzantine { at_most: 1.. })));
    let has_input = algorithm.input != Sort::Unit;
    for p in Pid::all(setup.n).filter(|_| has_input || may_be_faulty) {
        let (action, is_faulty) =
            (SetupEdit::Input { p: p.index(), value: String::new() }, setup.faulty.contains(&p));
        let input = (has_input && !is_faulty).then(|| {
            field(
                &action,
                &format!("Input of {p}"),
                setup.inputs.get(&p),
                &algorithm.input,
                "inputs",
            )
        });
        let toggle = act(&SetupEdit::Faulty { p: p.index() });
        let faulty = may_be_faulty.then(|| {
            format!(
                "<button {toggle} aria-pressed=\"{is_faulty}\" title=\"You write the messages of \
                 {p}\">faulty</button>"
            )
        });
        let label = if has_input { format!("input of {p}") } else { p.to_string() };
        rows += &format!(
            "<tr><th scope=\"row\">{label}</th><td>{}</td><td>{}</td></tr>",
            input.unwrap_or_default(),
            faulty.unwrap_or_default()
        );
    }
    // Late messages are not supported together with forged ones.
    let max_late = run.scenario().late.bound;
    if max_late.is_some() || matches!(faults, Some(Ok(Faults::Benign))) {
        rows += &late_messages(has_late_messages(algorithm), max_late);
    }
    format!(
        "<section class=\"main\">{title}<table class=\"setup\">{rows}</table>{}</section>",
        suggestions("inputs", &examples(&algorithm.input, setup.n))
    )
}

/// The row for the bound on late messages.
fn late_messages(is_declared: bool, max_late: Option<u8>) -> String {
    let unbounded = if is_declared { "any number" } else { "none" };
    let bounds = BTreeSet::from_iter(LATE_BOUNDS.into_iter().chain(max_late));
    let bounds = bounds.iter().map(|count| (count.to_string(), format!("at most {count}")));
    let choice = select(
        &SetupEdit::MaxLate { value: String::new() },
        "Late messages",
        &max_late.map(|count| count.to_string()).unwrap_or_default(),
        [(String::new(), unbounded.into())].into_iter().chain(bounds),
    );
    format!(
        "<tr><th scope=\"row\">late messages</th><td>{choice}</td><td class=\"idle\">a message of \
         an earlier phase arrives in place of the current one</td></tr>"
    )
}
