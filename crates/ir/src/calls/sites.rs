//! The functions that get the assertions about calls: those through which every round ends.
//!
//! A contract hides the rounds of a component from the prover, except for the `update` that the user
//! wrote for it. If only that can start or answer a call, it gets the assertions, and the proof of
//! the component is reused. Otherwise the components are flattened.

use crate::adversary::needs_extension;
use crate::components::is_read_by;
use crate::sorts::SortError;
use crate::typed::{self, Typed};
use heardof_model::ir::{Algorithm, Expr, Function};

#[derive(Clone, PartialEq, Eq)]
pub(super) enum Site {
    /// The round with this index.
    Round(usize),
    /// The helper `Order::update(p, ctx)`, which follows each round of a component and returns `p`.
    AfterComponent(String),
}

/// Whether the assertions leave the contracts of all components usable.
pub(super) fn keeps_components(algorithm: &Algorithm) -> Result<bool, SortError> {
    // Stored certificates of registers have the flat formulas.
    if !algorithm.claims_atomic_object() || needs_extension(algorithm) {
        return Ok(false);
    }

    let typed = Typed::new(algorithm)?;
    for component in &algorithm.components {
        let shares_requests = !component.has_own_requests(algorithm)
            && Typed::new(&component.algorithm)?.reads_requests();
        if shares_requests
            || algorithm.function(&component.member("update")).is_none()
            || is_read_by(component, &typed, &["pending", "answer"])
        {
            return Ok(false);
        }
    }
    Ok(true)
}

impl Site {
    /// Those of an algorithm whose components all satisfy [`keeps_components`].
    pub(super) fn all(algorithm: &Algorithm) -> Vec<Site> {
        let components = &algorithm.components;
        let is_own = |k: &usize| components.iter().all(|component| !component.rounds.contains(k));
        let rounds = (0..algorithm.rounds.len()).filter(is_own).map(Site::Round);
        rounds
            .chain(components.iter().map(|it| Site::AfterComponent(it.member("update"))))
            .collect()
    }

    pub(super) fn update<'a>(&self, algorithm: &'a Algorithm) -> &'a Function {
        match self {
            Site::Round(k) => &algorithm.rounds[*k].update,
            Site::AfterComponent(name) => algorithm.function(name).expect("the site exists"),
        }
    }

    /// The body of its `update`, and the names of the parameters. Each gets one if it has none.
    pub(super) fn open<'a>(&self, algorithm: &'a mut Algorithm) -> (&'a mut Expr, Parameters) {
        let (update, names) = match self {
            Site::Round(k) => {
                (&mut algorithm.rounds[*k].update, &["$state", "$mailbox", "$ctx"][..])
            }
            Site::AfterComponent(name) => {
                let helper = algorithm.functions.iter_mut().find(|helper| helper.name == *name);
                (helper.expect("the site exists"), &["$state", "$ctx"][..])
            }
        };
        for (param, name) in update.params.iter_mut().zip(names).filter(|(param, _)| *param == "_")
        {
            *param = name.to_string();
        }

        let body =
            update.body.as_mut().expect("an algorithm with native functions has no assertions");
        (body, Parameters(update.params.clone()))
    }

    /// The text with which its `update` has to end.
    pub(super) fn result<'a>(&self, parameters: &'a Parameters) -> &'a str {
        match self {
            Site::Round(_) => "",
            Site::AfterComponent(_) => parameters.state(),
        }
    }

    /// Its `send`, unless that is a component's, and its `update`.
    pub(super) fn typed<'a>(
        &self,
        typed: &'a Typed,
    ) -> (Option<&'a typed::Function>, &'a typed::Function) {
        match self {
            Site::Round(k) => (Some(&typed.rounds[*k].send), &typed.rounds[*k].update),
            Site::AfterComponent(name) => {
                let helper = typed.helpers.iter().find(|helper| helper.name == *name);
                (None, helper.expect("the site exists"))
            }
        }
    }
}

/// The names of the parameters of an `update`.
pub(super) struct Parameters(Vec<String>);

impl Parameters {
    pub(super) fn state(&self) -> &str {
        &self.0[0]
    }

    pub(super) fn context(&self) -> &str {
        &self.0[self.0.len() - 1]
    }

    /// All behind the state, as arguments.
    pub(super) fn others(&self) -> String {
        self.0[1..].join(" ")
    }
}
