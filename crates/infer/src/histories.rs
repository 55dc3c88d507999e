//! The sets of sent messages, under names that invariants can use.
//!
//! With late messages, the tools keep such a set for each round, in a hidden field unless the state
//! has one with `#[sent]`. Inferred functions call the hidden field by the name that the user
//! would give it.
//!
//! Example: `s[i].sent_ask` reads the hidden `$sent0`, if `Ask` is the first round.

use crate::term::{I, J, Term, pair, path, state};
use heardof_core::Sort;
use heardof_core::describe::snake_case;
use heardof_core::ir::adversary::{Extension, is_hidden};
use heardof_core::ir::components::is_generated;
use heardof_core::ir::{Algorithm, ExprNode, SpecText};

/// What a process has sent in one round of all phases so far.
#[derive(Clone, Debug)]
pub(crate) struct History {
    /// The position of the round.
    pub round: usize,
    /// The name of the field in Rust.
    pub field: String,
    /// Its name in the algorithm, if the file does not declare it.
    pub hidden: Option<String>,
    /// The variable for one of its messages, which is a reference, and its name.
    pub variable: Term,
    pub name: String,
    pub message: Sort,
}

impl History {
    /// Those that `#[sent]` can name.
    pub(crate) fn all(algorithm: &Algorithm) -> Vec<History> {
        let Some(extension) = Extension::of(algorithm) else { return vec![] };

        let mut all: Vec<History> = vec![];
        for (position, (round, own)) in
            algorithm.rounds.iter().zip(extension.histories()).enumerate()
        {
            let stem = snake_case(&round.name);
            let namesakes = algorithm.rounds.iter().filter(|it| snake_case(&it.name) == stem);
            if is_generated(&round.name) || namesakes.count() > 1 {
                continue;
            }

            let mut unused = format!("sent_{stem}");
            while algorithm.fields.iter().any(|field| field.name == unused) {
                unused += "_messages";
            }
            all.push(History {
                round: position,
                field: if is_hidden(own) { unused } else { own.clone() },
                hidden: is_hidden(own).then(|| own.clone()),
                variable: path(format!("old_{stem}")),
                name: format!("old_{stem}"),
                message: round.message.clone(),
            });
        }
        all
    }

    /// The set of a process.
    pub(crate) fn of(&self, process: &Term) -> Term {
        state(process).field(&self.field)
    }

    /// That i has sent the message in the variable to j.
    pub(crate) fn guard(&self) -> Term {
        self.of(&I).method("contains", &[&pair(&J, &self.variable.get("clone")).reference()])
    }

    /// Makes a function read the hidden field. Returns whether it uses that.
    pub(crate) fn resolve(&self, spec: &mut SpecText) -> bool {
        let (Some(hidden), Ok(body)) = (&self.hidden, &mut spec.function.body) else {
            return false;
        };

        let mut is_used = false;
        body.walk_mut(&mut |e| {
            if let ExprNode::Field(of, name) = &mut e.node
                && matches!(of.unascribed().node, ExprNode::Index(..))
                && *name == self.field
            {
                name.clone_from(hidden);
                is_used = true;
            }
        });
        is_used
    }
}

/// The sort of the state, with `()` in the place of each set of sent messages.
pub(crate) fn without_histories(algorithm: &Algorithm) -> Sort {
    let mut state = algorithm.state.clone();
    if let (Sort::Struct(_, fields), Some(extension)) = (&mut state, Extension::of(algorithm)) {
        for (name, sort) in fields {
            if extension.histories().iter().any(|history| history == name) {
                *sort = Sort::Unit;
            }
        }
    }
    state
}
