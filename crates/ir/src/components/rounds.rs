//! Flattens components into rounds, as `crates/model/src/components` runs them in compiled code.
//!
//! The user's text is checked with one placeholder round for each component. Then `Agree` is
//! replaced by `Agree.Collect` and so on, whose `update` is
//!
//! ```text
//! p.consensus = Some(Agree.Collect::update(Agree.state(p, ctx), mailbox, ctx));
//! p = Agree::update(p, ctx);
//! ```
//!
//! The fingerprints of composed algorithms depend on these texts.

use super::import::{Embedding, Importer, Mode, state_parameter};
use super::substitution::template;
use super::{error_at, expand_marks, function, suppliers, texts};
use crate::sorts::{SortError, Ty, written};
use crate::typed::{Effects, Typed};
use heardof_model::ir::{Algorithm, Component, Expr, ExprNode, Function, Round, Sort};

/// The most rounds in a phase that a node runs.
const MAX_ROUNDS: usize = 8;

/// What the user wrote for a component.
pub(crate) struct Declaration {
    /// The position of its placeholder among the written rounds.
    pub(crate) position: usize,
    pub(crate) name: String,
    pub(crate) functions: Vec<Function>,
    pub(crate) algorithm: Algorithm,
}

impl Declaration {
    /// Checks it, and adds its placeholder to `outer`. Returns its functions as helpers.
    pub(crate) fn place(
        self,
        outer: &mut Algorithm,
        placed: &mut Vec<Component>,
    ) -> Result<Vec<Function>, SortError> {
        let find = |name: &str| self.functions.iter().find(|function| function.name == name);
        let accessor = find("state").unwrap_or(&outer.init);
        let (field, key) =
            self.check(outer, placed, accessor).map_err(|why| error_at(accessor, why))?;

        let start = self.position + placed.iter().map(|c| c.rounds.len() - 1).sum::<usize>();
        let rounds = start..start + self.algorithm.rounds.len();
        let component =
            Component { name: self.name, field, key, rounds, algorithm: self.algorithm };

        let mut helpers = self.functions;
        helpers.retain(|function| function.name != "state");
        outer.rounds.insert(self.position, placeholder(&component, &helpers));
        for helper in &mut helpers {
            if let Ok(body) = &mut helper.body {
                let at = body.unascribed().at;
                *body = match result(&component, &helper.name) {
                    Some(sort) => Expr { at, ..template(&typed(&sort, "#0"), &[body]) },
                    None => {
                        template("(block #0 #1)", &[body, &state_parameter(&mut helper.params)])
                    }
                };
            }
            helper.name = component.member(&helper.name);
        }

        placed.push(component);
        Ok(helpers)
    }

    /// Returns its field and the sort of its keys.
    fn check(
        &self,
        outer: &Algorithm,
        placed: &[Component],
        accessor: &Function,
    ) -> Result<(String, Option<Sort>), String> {
        let Declaration { name, algorithm: inner, .. } = self;
        let has = |name: &str| self.functions.iter().any(|function| function.name == name);
        let ty = &inner.type_name;

        let field = match accessor.body.as_ref().map(|body| &body.unascribed().node) {
            Ok(ExprNode::Field(_, name)) => outer.fields.iter().find(|field| field.name == name),
            _ => None,
        };
        let field = field.ok_or("the tools cannot read this `state`; write `&p.name`")?;
        let key = match (&field.sort, has("keys")) {
            (Sort::Option(state), false) if **state == inner.state => None,
            (Sort::Map(key, state), true) if **state == inner.state => Some((**key).clone()),
            _ => {
                return Err(format!(
                    "the field `{}` does not hold the algorithm of `{name}`; a `Component` needs \
                     `Option<{ty}>`, and `Copies` need `Map<Key, {ty}>`",
                    field.name
                ));
            }
        };

        check_embeddable(inner)?;
        let typed = Typed::new(inner).map_err(|error| error.to_string())?;
        let fault = if placed.iter().any(|other| other.field == field.name)
            || outer.rounds.iter().any(|round| round.name == *name)
        {
            "shares its field or its name; run each component once in a phase, in its own field"
        } else if inner.halted.is_some() {
            "has `halted`, but the process around it goes on; let it send `silent()` instead"
        } else if !has("parameters")
            && ![&Sort::Unit, &outer.parameters].contains(&&inner.parameters)
        {
            "has parameters of another type; write `fn parameters`, which computes them"
        } else if has("request") && [&Sort::Unit, &outer.request].contains(&&inner.request) {
            "has no requests of its own type; delete `fn request`, or give them another type"
        } else if typed.reads_requests() && inner.request != outer.request && !has("request") {
            "reads requests of another type; write the same `#[requests(..)]` on both states, or \
             `fn request` in a `Component`"
        } else if key.is_some()
            && typed.visibly_has(typed.all_functions(), Effects::BLOCKS | Effects::CHOICE)
        {
            "uses `Block`, `Sync` or `choose_from`, which copies cannot; take another algorithm"
        } else {
            return Ok((field.name.into(), key));
        };
        Err(format!("the component `{name}` ({ty}) {fault}"))
    }
}

/// Refuses signatures: the adversary could replay those of one instance in another.
pub(super) fn check_embeddable(inner: &Algorithm) -> Result<(), String> {
    if inner.has_signatures() {
        let ty = &inner.type_name;
        return Err(format!("`{ty}` uses signatures, which a component cannot; copy its rounds"));
    }
    Ok(())
}

/// Replaces the placeholders by the rounds of the components.
pub(crate) fn flatten(outer: &mut Algorithm, components: &[Component]) -> Result<(), SortError> {
    let added: usize = components.iter().map(|component| component.rounds.len() - 1).sum();
    let phase_length = outer.rounds.len() + added;
    if phase_length > MAX_ROUNDS {
        let message = format!(
            "the phase has {phase_length} rounds, and the limit is {MAX_ROUNDS}; merge rounds, or \
             run instances of one algorithm as `Copies`"
        );
        return Err(error_at(&outer.init, message));
    }

    for component in components {
        check_reserved(outer, component)?;
        let embedding = Embedding { outer, component, phase_length };
        let mut importer = Importer::new(&component.algorithm, Some(embedding))?;
        let state = state_helper(embedding, &mut importer)?;
        let mut rounds = vec![];
        for inner in &component.algorithm.rounds {
            rounds.push(round(embedding, inner, &mut importer)?);
        }

        let mut functions = importer.functions;
        functions.push(state);
        outer.functions.append(&mut functions);
        // The earlier components are flat already, so this is the position of the placeholder.
        outer.rounds.splice(component.rounds.start..=component.rounds.start, rounds);
        outer.components.push(component.clone());
    }

    expand_marks(outer);
    Ok(())
}

pub(super) fn go_ahead_if(condition: &str) -> String {
    format!("(if {condition} (variant Progress::GoAhead ()) (variant Progress::Deadline ()))")
}

/// Refuses an inherent function that would be taken for an optional one of the component.
fn check_reserved(outer: &Algorithm, component: &Component) -> Result<(), SortError> {
    let placeholder = &outer.rounds[component.rounds.start].update.body;
    for name in suppliers(component, outer).into_iter().chain([component.member("update")]) {
        let is_call = |e: &Expr| matches!(&e.node, ExprNode::Call(called, _) if *called == name);
        let is_declared = placeholder.as_ref().is_ok_and(|body| body.any(&is_call));
        if let Some(other) = outer.function(&name).filter(|_| !is_declared) {
            return Err(error_at(other, format!("`{name}` is reserved; choose another name")));
        }
    }
    Ok(())
}

/// A round that gives the user's functions their types.
fn placeholder(component: &Component, functions: &[Function]) -> Round {
    let name = &component.name;
    let key = component.key.as_ref().map_or(String::new(), |key| typed(key, "(call $panic)"));

    let mut statements = String::new();
    for function in functions {
        let call = |arguments: &str| format!("(call {name}::{} {arguments} {key})", function.name);
        let statement = match function.name.as_str() {
            "input" | "request" => call("p"),
            "parameters" => call("(method parameters ctx)"),
            "keys" => keys(component),
            _ => format!("(set p (call {name}::update p ctx))"),
        };
        statements += &match result(component, &function.name) {
            Some(sort) => typed(&sort, &statement),
            None => statement,
        };
    }

    Round {
        name: name.clone(),
        message: Sort::Unit,
        send: function("(fn send (p ctx) (call silent))"),
        update: function(&format!("(fn update (p mailbox ctx) (block {statements} (unit)))")),
        ready: None,
        doc: String::new(),
    }
}

/// The sort that a function of the user must return. `update` has none.
fn result(component: &Component, function: &str) -> Option<Sort> {
    match function {
        "input" => Some(component.algorithm.input.clone()),
        "parameters" => Some(component.algorithm.parameters.clone()),
        "request" => Some(Sort::Option(Box::new(component.algorithm.request.clone()))),
        "keys" => component.key.clone().map(|key| Sort::Set(Box::new(key))),
        _ => None,
    }
}

fn typed(sort: &Sort, e: &str) -> String {
    format!("(ascribe \"{}\" {e})", written(&Ty::of(sort)))
}

fn keys(component: &Component) -> String {
    format!("(call {}::keys (method processes ctx) (method parameters ctx))", component.name)
}

/// `Agree.state(p, ctx)`: the component's state, or its initial state before its first update.
fn state_helper(
    Embedding { outer, component, .. }: Embedding<'_>,
    importer: &mut Importer<'_>,
) -> Result<Function, SortError> {
    let name = &component.name;
    let key = texts::key_argument(component);
    importer.import(&component.algorithm.init, &format!("{name}.init"), Mode::Round)?;

    let request = texts::request_argument(component, outer);
    let initial = format!("(call {name}.init (call {name}::input p {key}) ctx {key}{request})");
    let mut body = texts::state_or(component, "p", &initial);
    // Compiled code computes the parameters even if the component does not read them.
    if outer.function(&component.member("parameters")).is_some() {
        let parameters = texts::parameters(component, outer, "(method parameters ctx)");
        let parameters = typed(&component.algorithm.parameters, &parameters);
        body = format!("(block (let _ {parameters}) {body})");
    }
    Ok(function(&format!("(fn {name}.state (p ctx {key}) {body})")))
}

fn round(
    Embedding { outer, component, .. }: Embedding<'_>,
    inner: &Round,
    importer: &mut Importer<'_>,
) -> Result<Round, SortError> {
    let name = format!("{}.{}", component.name, inner.name);
    let sending = if component.key.is_some() { Mode::Receiver } else { Mode::Round };
    importer.import(&inner.send, &format!("{name}::send"), sending)?;
    importer.import(&inner.update, &format!("{name}::update"), Mode::Round)?;
    if let Some(ready) = &inner.ready {
        importer.import(ready, &format!("{name}::ready"), Mode::Round)?;
    }

    let state = format!("(call {}.state p ctx {})", component.name, texts::key_argument(component));
    let Bodies { message, send, next, ready } = match &component.key {
        None => of_single(inner, &name, &state, &texts::request_argument(component, outer)),
        Some(key) => of_copies(inner, &name, &state, key, &keys(component)),
    };
    let after = outer.function(&component.member("update"));
    let after = after.map_or(String::new(), |f| format!("(set p (call {} p ctx))", f.name));
    let update = format!("(block (set (field p {}) {next}) {after})", component.field);

    Ok(Round {
        name,
        message,
        send: function(&format!("(fn send (p ctx) {send})")),
        update: function(&format!("(fn update (p mailbox ctx) {update})")),
        ready: Some(function(&format!("(fn ready (p mailbox ctx) {ready})"))),
        doc: inner.doc.clone(),
    })
}

struct Bodies {
    message: Sort,
    send: String,
    /// The value of the component's field after the round.
    next: String,
    ready: String,
}

fn of_single(inner: &Round, name: &str, state: &str, request: &str) -> Bodies {
    let all_heard = go_ahead_if("(op == (method len mailbox) (method n ctx))");
    Bodies {
        message: inner.message.clone(),
        send: format!("(call {name}::send {state} ctx {request})"),
        next: format!("(variant Some ((0 (call {name}::update {state} mailbox ctx {request}))))"),
        ready: match inner.ready {
            Some(_) => format!("(call {name}::ready {state} mailbox ctx {request})"),
            None => format!("(block (let _ {state}) {all_heard})"),
        },
    }
}

fn of_copies(inner: &Round, name: &str, state: &str, key: &Sort, keys: &str) -> Bodies {
    let of_each = |body: &str| format!("(call Map::on {keys} (lam ($key) {body}))");
    let mailbox = "(method map mailbox (lam (messages) (method get messages $key)))";

    let sent = format!("(call {name}::send {state} ctx receiver $key)");
    let send = format!(
        "(call each (method processes ctx) (lam (receiver) (block
           (let sending (method filter {keys} (lam ($key) (method is_some {sent}))))
           (method then_some (not (method is_empty sending))
             (call Map::on sending (lam ($key) (method unwrap {sent})))))))"
    );

    let is_ready = match inner.ready {
        Some(_) => format!("(call {name}::ready {state} {mailbox} ctx $key)"),
        None => format!("(block (let _ {state}) (op == (method len {mailbox}) (method n ctx)))"),
    };
    let none_waits = format!("(op == (method count {keys} (lam ($key) (not {is_ready}))) 0)");

    Bodies {
        message: Sort::Map(Box::new(key.clone()), Box::new(inner.message.clone())),
        send,
        next: of_each(&format!("(call {name}::update {state} {mailbox} ctx $key)")),
        ready: go_ahead_if(&none_waits),
    }
}
