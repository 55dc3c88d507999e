//! What the proof of an algorithm knows of the requests that it gives to a component.
//!
//! No property can mention a request, so a contract does not say which ones the component has read.
//! Its `#[ghost]` fields record that, and they get the values that its code computes.
//!
//! Example: after `PreVote` of `StableLog`, `requested` has at most one more entry, which is the
//! result of the user's `request`.

use super::eval::{Eval, Obligation};
use super::symbols::Symbols;
use super::value::{Fit, Value};
use super::world::{Lowered, World};
use crate::term::{Term, Terms};
use heardof_core::ir::Component;
use heardof_core::ir::Pos;
use heardof_core::typed::Round;

/// The default is that of a round which gives no requests to a component.
#[derive(Default)]
pub(super) struct Requests {
    /// Those of `request`. The proof of the component covers its own code.
    pub(super) obligations: Vec<Obligation>,
    /// The symbols of the next state, except in the ghost fields of the component.
    next: Option<Value>,
}

impl Requests {
    /// Those of a round of `component`, between these states of the process that `eval` is about.
    pub(super) fn of<'a>(
        eval: &mut Eval<'_, 'a>,
        round: &'a Round,
        component: &Component,
        [state, next]: [&Value; 2],
    ) -> Lowered<Requests> {
        let at = Pos::default();
        let helpers = &eval.world.algorithm.helpers;
        let helper = |name: String| {
            helpers.iter().find(|helper| helper.name == name).expect("assembly has added it")
        };
        eval.call(helper(component.member("request")), vec![state.clone()])?;
        let obligations = std::mem::take(&mut eval.obligations);

        let field = eval.world.field_of(component);
        let fields = &component.algorithm.fields;
        let marked = Vec::from_iter((0..fields.len()).filter(|k| fields[*k].ghost));
        let ghosts = |inner: &Value| -> Fit<Vec<Value>> {
            marked.iter().map(|k| inner.field(*k).cloned()).collect()
        };
        let stored = helper(format!("{}.state", component.name));
        let old = eval.call(stored, vec![state.clone(), Value::Context])?;
        let old = eval.fit(at, ghosts(&old))?;

        // Most rounds leave these fields alone, and then need none of the terms of their code.
        let checkpoint = eval.world.checkpoint();
        let mailbox = Value::Mailbox(eval.mailbox(round)?);
        let (_, mut changed) =
            eval.run(&round.update, vec![state.clone(), mailbox, Value::Context])?;
        let new = eval.fit(at, started(&mut changed[0], field).and_then(|it| ghosts(it)))?;
        eval.obligations.clear();
        if new == old {
            eval.world.roll_back(checkpoint);
        }

        let mut next = next.clone();
        let inner = eval.fit(at, started(&mut next, field))?;
        for (k, value) in marked.iter().zip(new) {
            *eval.fit(at, inner.field_mut(*k))? = value;
        }
        Ok(Requests { obligations, next: Some(next) })
    }

    /// The equations for the ghost fields, in the symbols of the state `after` the round.
    pub(super) fn formulas(
        &self,
        terms: &mut Terms,
        after: &Symbols,
        process: Term,
    ) -> Fit<Vec<Term>> {
        let mut equations = vec![];
        if let Some(next) = &self.next {
            after.equations(terms, &[process], next, &mut equations)?;
        }
        equations.retain(|equation| equation.symbol != equation.value);
        Ok(equations.iter().map(|equation| equation.formula(terms)).collect())
    }
}

/// The state of the component in this field, after one of its rounds.
fn started(state: &mut Value, field: usize) -> Fit<&mut Value> {
    match state.field_mut(field)? {
        Value::Option { value: Some(inner), .. } => Ok(inner),
        other => Err(other.is_not("a component")),
    }
}

impl World<'_> {
    /// The index of the field that holds a component.
    pub(super) fn field_of(&self, component: &Component) -> usize {
        let mut fields = self.algorithm.source.fields.iter();
        fields
            .position(|field| field.name == component.field)
            .expect("assembly has found the field")
    }
}
