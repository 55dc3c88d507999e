//! Makes a round and the restarts after it two steps, for the properties of steps.
//!
//! The extension executes both in one `update`, and keeps what a restart overwrites in hidden
//! fields. So a property `holds(old, new)` can be judged on the state between them:
//!
//! ```text
//! holds(old, between) && (no field that it reads has changed || holds(between, new))
//! ```
//!
//! A property that reads no field which a restart can change stays as it is, and so do its
//! conditions. A `#[sometimes]` needs only one of the two steps.

use super::declared::uncalled;
use super::fields::{Restart, mentions_field, uses_whole_state};
use super::silence::guard_answers;
use crate::components::substitution::template;
use crate::components::{error_at, function};
use crate::sorts::{SortError, Ty, callable, written};
use crate::typed::{self, Builtin, Resolution, Typed};
use heardof_model::Datum;
use heardof_model::ir::ascription::{Ascription, Subject};
use heardof_model::ir::{
    Adversary, Algorithm, Expr, ExprNode, Function, Pat, Pos, Speaks, SpecKind, SpecText,
};
use std::collections::BTreeMap;

/// The prefix of the hidden field with the value that the last restart has overwritten, if any.
const WAS: &str = "$was_";
/// The helper that gives a state as it was before its last restart.
pub const BETWEEN: &str = "$restart.before::state";
/// The helper that gives it without the hidden values.
pub(crate) const AFTER: &str = "$restart.after::state";
/// The prefix of the helpers that keep the written texts of the properties.
const WRITTEN: &str = "$restart.written::";

/// The name of the hidden field for `field`.
pub(super) fn was(field: &str) -> String {
    format!("{WAS}{field}")
}

/// The fields that the last restart of an extended `state` has changed, with their earlier values,
/// as far as a property of steps reads them.
pub fn overwritten(state: &Datum) -> Vec<(&'static str, &Datum)> {
    let Datum::Struct(_, names, values) = state else { return vec![] };
    let mut all = vec![];
    for (name, value) in names.iter().zip(values.iter()) {
        if let (Some(field), Datum::Option(Some(earlier))) = (name.strip_prefix(WAS), value)
            && state.field(field) != Some(earlier)
        {
            all.push((field, &**earlier));
        }
    }
    all
}

/// `state` with these values.
pub fn before_restart(state: &Datum) -> Datum {
    let restore = |state: Datum, (field, earlier): (&str, &Datum)| {
        state.with_field(field, earlier.clone()).expect("it is a field of this state")
    };
    overwritten(state).into_iter().fold(state.clone(), restore)
}

/// Whether `field` is the hidden field of `other`.
pub fn is_earlier_value(field: &str, other: &str) -> bool {
    field.strip_prefix(WAS) == Some(other)
}

/// An extended algorithm with its properties as they were written. `None` if it has them already.
pub(crate) fn with_written_properties(algorithm: &Algorithm) -> Option<Algorithm> {
    algorithm.function(BETWEEN)?;
    let mut result = algorithm.clone();
    for spec in &mut result.specs {
        if let Some(original) = algorithm.function(&format!("{WRITTEN}{}", spec.name)) {
            spec.function = Function { name: spec.function.name.clone(), ..original.clone() };
        }
    }
    Some(result)
}

/// The functions of steps that a restart can affect.
#[derive(Default)]
pub(super) struct Watchers {
    /// By index of `specs`: the fields that it reads, and that a restart may change.
    fields: BTreeMap<usize, Vec<&'static str>>,
}

impl Watchers {
    pub(super) fn of(typed: &Typed, declared: &Adversary) -> Watchers {
        let Some(restart) = Restart::of(typed) else { return Watchers::default() };
        let is_counter = |name: &str| declared.counters.iter().any(|counter| counter == name);
        let mut changed = typed.source.fields.clone();
        changed.retain(|it| is_counter(it.name) || !it.ghost && restart.may_change(it.name));

        let mut fields = BTreeMap::new();
        for k in (0..typed.specs.len()).filter(|k| is_of_steps(&typed.source.specs[*k])) {
            let bodies = typed.reachable([&typed.specs[k].function]);
            let is_read = |field: &&str| {
                let reads = |e: &typed::Expr| {
                    mentions_field(typed, e, &|name| name == *field)
                        || uses_whole_state(typed, e)
                        || e.node.own_effects().contains(typed::Effects::OCCURRING_VALUES)
                };
                bodies.iter().any(|body| body.any(&reads))
            };
            let read = Vec::from_iter(changed.iter().map(|field| field.name).filter(is_read));
            fields.extend((!read.is_empty()).then_some((k, read)));
        }
        Watchers { fields }
    }

    pub(super) fn is_empty(&self) -> bool {
        self.fields.is_empty()
    }

    /// The index in `specs` of the first one, and the first such field that it reads.
    pub(super) fn first(&self) -> Option<(usize, &'static str)> {
        let (spec, fields) = self.fields.first_key_value()?;
        Some((*spec, *fields.first()?))
    }

    /// Whether the function with this index of `specs` is one of them.
    pub(super) fn contains(&self, spec: usize) -> bool {
        self.fields.contains_key(&spec)
    }

    /// Whether the value of `field` before a restart is needed.
    pub(super) fn reads(&self, field: &str) -> bool {
        self.fields.values().flatten().any(|read| *read == field)
    }

    /// Rewrites the functions in `extended`, whose state has the hidden fields.
    pub(super) fn split(&self, extended: &Algorithm) -> Result<Algorithm, SortError> {
        let mut copier =
            Copier { source: extended, resolution: Resolution::of(extended)?, copies: vec![] };
        let mut result = extended.clone();
        for (k, fields) in &self.fields {
            let spec = &extended.specs[*k];
            let mut body = format!("(call {} old new)", copier.of_spec(spec, Step::Round)?);

            // The history of the clients says what a restart means for `linearizable`.
            if extended.linearizable() != Some(*k) {
                let restart = format!("(call {} new new)", copier.of_spec(spec, Step::Restart)?);
                let stays = unchanged(fields);
                body = match spec.kind == SpecKind::Sometimes {
                    true => format!("(op || {body} (op && (not {stays}) {restart}))"),
                    false => format!("(op && {body} (op || {stays} {restart}))"),
                };
            }

            let both = function(&format!("(fn both (old new) {body})"));
            result.specs[*k].function = Function { name: spec.function.name.clone(), ..both };
            let name = format!("{WRITTEN}{}", spec.name);
            let systems = [Ty::System, Ty::System];
            result.functions.push(uncalled(spec.function.clone(), name, &systems, &Ty::Bool));
        }

        result.functions.extend(copier.copies);
        result.functions.extend([View::Between, View::After].map(|view| self.view(extended, view)));
        Ok(result)
    }

    /// The helper that gives a local state in `view`. Equal states have equal views.
    fn view(&self, extended: &Algorithm, view: View) -> Function {
        let mut fields = String::new();
        for name in extended.fields.iter().map(|field| field.name).filter(|it| self.reads(it)) {
            let hidden = was(name);
            fields += &format!("({hidden} (variant None ()))");
            if view == View::Between {
                fields +=
                    &format!("({name} (method unwrap_or (field p {hidden}) (field p {name})))");
            }
        }

        let state = Ty::of(&extended.state);
        let text = format!("(fn view (p) (struct {} ({fields}) p))", extended.type_name);
        uncalled(function(&text), view.helper().into(), std::slice::from_ref(&state), &state)
    }
}

fn is_of_steps(spec: &SpecText) -> bool {
    spec.speaks == Speaks::Step && matches!(spec.kind, SpecKind::Property | SpecKind::Sometimes)
}

/// The text of the condition that no restart has changed one of these fields.
fn unchanged(fields: &[&str]) -> String {
    let stays = |field: &&str| {
        let hidden = was(field);
        format!(
            "(method is_none_or (field (index new i) {hidden}) \
             (lam (earlier) (op == earlier (field (index new i) {field}))))"
        )
    };
    let all = fields.iter().map(stays).reduce(|a, b| format!("(op && {a} {b})"));
    format!("(method forall new (lam (i) {}))", all.unwrap_or_else(|| "true".into()))
}

#[derive(Clone, Copy, PartialEq)]
enum Step {
    Round,
    Restart,
}

/// Which local states a system shows.
#[derive(Clone, Copy, PartialEq, Debug)]
enum View {
    /// Those before the restarts.
    Between,
    After,
}

impl View {
    fn helper(self) -> &'static str {
        match self {
            View::Between => BETWEEN,
            View::After => AFTER,
        }
    }
}

/// The view of each variable that holds a system, by the address of its name.
type Views = BTreeMap<*const u8, View>;

/// Copies a function for each combination of views in which it gets systems.
struct Copier<'a> {
    source: &'a Algorithm,
    resolution: Resolution<'a>,
    copies: Vec<Function>,
}

impl Copier<'_> {
    fn of_spec(&mut self, spec: &SpecText, step: Step) -> Result<String, SortError> {
        let views = match step {
            Step::Round => [View::After, View::Between],
            Step::Restart => [View::Between, View::After],
        };
        let name = self.copy(&spec.function, &format!("spec.{}", spec.name), &views.map(Some))?;

        // A restart answers no client, whatever `answer` makes of its two states.
        if step == Step::Restart && self.source.is_of_object(spec) {
            let copy = self.copies.last_mut().expect("it follows its callees");
            guard_answers(copy, "true");
        }
        Ok(name)
    }

    /// Returns the name of the copy. `views` has an entry for each parameter.
    fn copy(
        &mut self,
        function: &Function,
        stem: &str,
        views: &[Option<View>],
    ) -> Result<String, SortError> {
        let group = String::from_iter(views.iter().flatten().map(|view| format!("{view:?}")));
        let name = format!("$restart.{group}::{stem}");
        let Ok(original) = &function.body else {
            return Err(error_at(function, "a property of steps needs its text here".into()));
        };
        if self.copies.iter().any(|known| known.name == name) {
            return Ok(name);
        }

        let parameters = function.params.iter().zip(views);
        let mut bound =
            parameters.filter_map(|(name, view)| Some((name.as_ptr(), (*view)?))).collect();
        let mut body = original.clone();
        self.rewrite(original, &mut body, &mut bound).map_err(|at| SortError {
            function: function.name.clone(),
            at,
            message:
                "with restarts, a property of steps may pass a system only in a variable that \
                      never changes; choose between the local states instead"
                    .into(),
        })?;

        // The types of the original may depend on other callers.
        let types = function.params.iter().map(|name| self.resolution.bound(name));
        let positions = (0..).map(Subject::Parameter);
        for (subject, ty) in
            [(Subject::Value, self.resolution.ty(original))].into_iter().chain(positions.zip(types))
        {
            if let Some(ty) = ty {
                body.node = Ascription::Type(subject, written(ty)).around(body.clone());
            }
        }
        self.copies.push(Function {
            name: name.clone(),
            params: function.params.clone(),
            body: Ok(body),
        });
        Ok(name)
    }

    /// Changes `copy`, which is a clone of `original`. An error is the place of a system whose view
    /// is unknown.
    fn rewrite(&mut self, original: &Expr, copy: &mut Expr, views: &mut Views) -> Result<(), Pos> {
        for (from, to) in original.children().into_iter().zip(copy.children_mut()) {
            self.rewrite(from, to, views)?;
        }

        let is_system = |e: &Expr| self.resolution.ty(e) == Some(&Ty::System);
        let view_of = |e: &Expr| {
            if !is_system(e) {
                return Ok(None);
            }
            let binder = self.resolution.uses.get(&std::ptr::from_ref(e.unascribed()));
            binder.and_then(|binder| views.get(binder)).map(|view| Some(*view)).ok_or(original.at)
        };
        let at = copy.at;
        match &original.node {
            ExprNode::Index(system, _) if let Some(view) = view_of(system)? => {
                *copy = Expr { at, ..template(&format!("(call {} #0)", view.helper()), &[copy]) };
            }
            ExprNode::Let(Pat::Wild, _) => {}
            ExprNode::Let(Pat::Bind(name), value) if let Some(view) = view_of(value)? => {
                views.insert(name.as_ptr(), view);
            }
            _ if let Some(helper) = self.resolution.helper(original).map(String::from) => {
                let arguments: Vec<_> =
                    original.children().into_iter().map(view_of).collect::<Result<_, _>>()?;
                if arguments.iter().any(Option::is_some) {
                    let callee = callable(self.source).find(|it| it.name == helper).ok_or(at)?;
                    let name = self.copy(callee, &helper, &arguments).map_err(|error| error.at)?;
                    copy.node =
                        ExprNode::Call(name, copy.children().into_iter().cloned().collect());
                }
            }
            // No operation of a system reads its present states, except through a closure.
            _ if matches!(self.resolution.builtin(original), Some(Builtin::System(_)))
                || original.is_ascription() => {}
            // Any other use of a system, such as an assignment, could separate it from its view.
            _ if original.children().into_iter().any(is_system) => return Err(original.at),
            _ => {}
        }
        Ok(())
    }
}
