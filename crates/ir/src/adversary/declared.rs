//! What an algorithm declares about the adversary. [`Algorithm`] is frozen, so this is the text of
//! an entry of `generics`, with a line for each fact:
//!
//! ```text
//! late
//! sent Ask calls
//! restarts crashes
//! ```

use crate::components::import::state_parameter;
use crate::components::substitution::template;
use crate::sorts::{Ty, written};
use heardof_model::declarations::Declarations;
use heardof_model::ir::local::{ADVERSARY, RESTART};
use heardof_model::ir::{Algorithm, Expr, Function, Sort};

#[derive(Clone, Default, PartialEq)]
pub(super) struct Declared {
    /// Messages may arrive late.
    pub(super) is_late: bool,
    /// The most late messages in a run, for a bounded check.
    pub(super) max_late: Option<u8>,
    /// The algorithm has the function [`RESTART`].
    pub(super) may_restart: bool,
    /// The fields with `#[sent(..)]`, each behind the name of its round.
    pub(super) histories: Vec<(String, String)>,
    /// The fields with `#[restarts]`.
    pub(super) counters: Vec<String>,
}

impl Declared {
    pub(super) fn of(algorithm: &Algorithm) -> Declared {
        let mut declared = Declared::default();
        for line in algorithm.adversary().unwrap_or_default().lines() {
            match Vec::from_iter(line.split(' '))[..] {
                ["late"] => declared.is_late = true,
                ["at-most", count] => declared.max_late = count.parse().ok(),
                ["restart"] => declared.may_restart = true,
                ["sent", round, field] => declared.histories.push((round.into(), field.into())),
                ["restarts", field] => declared.counters.push(field.into()),
                // `limit` only makes the entry exist.
                _ => {}
            }
        }
        declared
    }

    pub(super) fn store(&self, algorithm: &mut Algorithm) {
        let mut lines = vec![];
        lines.extend(self.is_late.then(|| "late".to_string()));
        lines.extend(self.max_late.map(|count| format!("at-most {count}")));
        lines.extend(self.may_restart.then(|| "restart".to_string()));
        lines.extend(self.histories.iter().map(|(round, field)| format!("sent {round} {field}")));
        lines.extend(self.counters.iter().map(|field| format!("restarts {field}")));
        replace_entry(algorithm, &lines);
    }

    /// The field with the history of the round at `position`: the user's, or a hidden one.
    pub(super) fn history(&self, algorithm: &Algorithm, position: usize) -> String {
        let name = &algorithm.rounds[position].name;
        let own = self.histories.iter().find(|(round, _)| round == name);
        own.map_or_else(|| format!("$sent{position}"), |(_, field)| field.clone())
    }
}

fn replace_entry(algorithm: &mut Algorithm, lines: &[String]) {
    algorithm.generics.retain(|(name, ..)| name != ADVERSARY);
    if !lines.is_empty() {
        algorithm.generics.push((ADVERSARY.into(), lines.join("\n"), Sort::Unit));
    }
}

/// Records what `impl Process`, the marks of the state and the specification declare. Returns
/// `restart` as a helper.
pub(crate) fn declare(
    algorithm: &mut Algorithm,
    is_late: bool,
    restart: Option<Function>,
    declarations: &Declarations,
) -> Option<Function> {
    let mut lines = vec![];
    lines.extend(is_late.then(|| "late".to_string()));
    lines.extend(restart.as_ref().map(|_| "restart".to_string()));
    lines.extend(algorithm.restart_limits().next().map(|_| "limit".to_string()));
    let marks = declarations.filled_fields(&algorithm.type_name);
    lines.extend(marks.map(|(field, mark)| format!("{mark} {field}")));
    replace_entry(algorithm, &lines);

    // Nothing calls it yet, so it states its own types.
    let mut restart = restart?;
    restart.name = RESTART.into();
    if let (Ok(body), [_, _]) = (&mut restart.body, restart.params.as_slice()) {
        let state = state_parameter(&mut restart.params);
        let ty = written(&Ty::of(&algorithm.state));
        let text = format!(
            "(ascribe-variable 0 \"{ty}\" (ascribe-variable 1 \"Context\" \
             (call $mut #0 (block #1 (unit)))))"
        );
        let at = body.at;
        *body = template(&text, &[&state, body]);
        body.at = at;
    }
    Some(restart)
}

/// `function` as a helper that nothing calls, and that therefore states its own types.
pub(crate) fn uncalled(
    mut function: Function,
    name: String,
    params: &[Ty],
    result: &Ty,
) -> Function {
    let mut text = format!("(ascribe \"{}\" #0)", written(result));
    for (position, ty) in params.iter().enumerate() {
        text = format!("(ascribe-variable {position} \"{}\" {text})", written(ty));
    }

    if let Ok(body) = &mut function.body {
        *body = Expr { at: body.at, ..template(&text, &[body]) };
    }
    Function { name, ..function }
}
