//! The operands of one algorithm: its fields and their parts, its methods, its inputs, and the
//! global numbers that it reads.
//!
//! Example: LastVoting has `x`, `ts`, `vote`, `ready` and `decision`, the initial `x`, the phase,
//! the coordinator and two parameters.

use super::operand::{Operand, Root, parts};
use super::roles::Role;
use super::sorts::Sorts;
use crate::term::{K, OTHER, OWN, S, Term, call, state};
use heardof_core::Sort;
use heardof_core::ir::Field;
use heardof_core::ir::adversary::is_hidden;
use heardof_core::typed::{
    Constructor, Effects, Expr, Function, Node, OptionOp, Pattern, PhaseOp, Ty, Typed,
};
use heardof_prove::lower::open::Open;

/// An algorithm, and the operands that it has so far. Of two atoms with the same formula the first
/// is kept, so earlier operands are preferred.
pub(super) struct Vocabulary<'a> {
    pub typed: &'a Typed,
    pub open: &'a Open,
    /// Those of all functions, with helpers [inlined](super::program).
    pub bodies: Vec<Expr>,
    pub sorts: Sorts,
    pub roles: Vec<Role>,
    pub operands: Vec<Operand>,
}

impl Vocabulary<'_> {
    pub(crate) fn visible_fields(&self) -> impl Iterator<Item = &Field> {
        // The ghost fields of an object only show its last step to the claims.
        let source = &self.typed.source;
        let is_last_step = |field: &Field| field.ghost && source.is_object();
        source.fields.iter().filter(move |field| !is_hidden(field.name) && !is_last_step(field))
    }
}

/// The methods and the fields. A method has a better name than the expression that it stands for.
pub(super) fn states(it: &Vocabulary<'_>) -> Vec<Operand> {
    let helpers = &it.typed.helpers[..it.typed.source.functions.len()];
    let methods = helpers.iter().filter_map(|function| method(it.typed, function, &it.sorts));
    let fields = it.visible_fields().map(|field| {
        Operand::new(state(&OWN).field(field.name), field.name, field.sort.clone(), Root::State)
    });
    methods.chain(fields).flat_map(|whole| parts(whole, &it.sorts)).collect()
}

pub(super) fn initial_states(it: &Vocabulary<'_>) -> Vec<Operand> {
    let initial = |field: &Field| {
        let term = S.method("initially", &[&OWN]).field(field.name);
        Operand::new(term, format!("initial_{}", field.name), field.sort.clone(), Root::Initial)
    };
    let fields = it.visible_fields().filter(|field| !is_constant_at_first(it.typed, field.name));
    fields.flat_map(|field| parts(initial(field), &it.sorts)).collect()
}

/// The initial states, if they depend on an input.
pub(super) fn inputs(it: &Vocabulary<'_>) -> Vec<Operand> {
    if it.typed.source.input == Sort::Unit { vec![] } else { initial_states(it) }
}

pub(super) fn variables(Vocabulary { sorts, .. }: &Vocabulary<'_>) -> Vec<Operand> {
    let key = sorts.key().map(|key| {
        let term = if sorts.is_copy(key) { K } else { K.dereference() };
        Operand::new(term, "key", key.clone(), Root::Variable)
    });
    [Operand::new(OWN, "process", Sort::Pid, Root::Variable)].into_iter().chain(key).collect()
}

pub(super) fn roles(it: &Vocabulary<'_>) -> Vec<Operand> {
    it.roles.iter().flat_map(|role| [&role.member].into_iter().chain(&role.size)).cloned().collect()
}

/// The members of roles, and the process of each role that has only one.
pub(super) fn members(it: &Vocabulary<'_>) -> Vec<Operand> {
    it.roles.iter().flat_map(|role| [&role.member].into_iter().chain(&role.only)).cloned().collect()
}

/// The helpers of the specification that test the system and up to two processes.
pub(super) fn predicates(Vocabulary { typed, .. }: &Vocabulary<'_>) -> Vec<Operand> {
    let predicate = |function: &Function| {
        let body = function.body.as_ref().ok().filter(|body| body.ty == Ty::Bool)?;
        let (system, processes) = function.params.split_first()?;
        let has_type = |variable, ty| body.any(&|e| e.variable() == Some(variable) && e.ty == ty);
        let fits = has_type(system, Ty::System) && processes.iter().all(|q| has_type(q, Ty::Pid));
        let variables = [&S, &OWN, &OTHER];
        let arguments = variables.get(..=processes.len()).filter(|_| fits)?;

        let name = last_segment(&function.name);
        let path =
            if name == function.name { format!("Self::{name}") } else { function.name.clone() };
        Some(Operand::test(call(&path, arguments), name, Root::State))
    };
    typed.helpers[..typed.source.functions.len()].iter().filter_map(predicate).collect()
}

pub(super) fn globals(Vocabulary { typed, bodies, sorts, .. }: &Vocabulary<'_>) -> Vec<Operand> {
    let has = |effects| typed.visibly_has(typed.all_functions(), effects);
    let calls = |op: PhaseOp| bodies.iter().any(|body| body.any(&|e| e.call_of(op).is_some()));
    let global = |name: &str, sort| Operand::new(S.get(name), name, sort, Root::Global);
    let phase = S.get("phase");

    let mut all = vec![global("n", Sort::Nat)];
    all.extend(has(Effects::PHASE).then(|| global("phase", Sort::Phase)));
    all.extend(has(Effects::COORDINATOR).then(|| global("coordinator", Sort::Pid)));
    if has(Effects::ROUND) || has(Effects::PAST_KERNEL) {
        all.push(global("round", Sort::Nat));
    }
    if calls(PhaseOp::Number) {
        all.push(Operand::new(phase.get("number"), "phase", Sort::Nat, Root::Global));
    }
    if calls(PhaseOp::IsFirst) {
        all.push(Operand::test(phase.get("is_first"), "first_phase", Root::Global));
    }
    if has(Effects::PAST_KERNEL) {
        all.push(Operand::new(kernel_size(), "kernel", Sort::Nat, Root::Global));
        all.push(Operand::test(in_kernel(&OWN), "always_heard", Root::State));
    }

    if let Sort::Struct(_, fields) = &typed.source.parameters {
        for (name, sort) in fields.iter().filter(|(_, sort)| sort.as_roles().is_none()) {
            let term = S.get("parameters").field(name);
            all.extend(parts(Operand::new(term, *name, sort.clone(), Root::Global), sorts));
        }
    }
    all
}

/// The number of processes that all have heard in every round so far.
pub(super) fn kernel_size() -> Term {
    S.get("kernel").get("len")
}

pub(super) fn in_kernel(process: &Term) -> Term {
    S.get("kernel").method("contains", &[&process.reference()])
}

/// A method of the state that computes a `Copy` value from it, or a condition from it and another
/// state.
fn method(typed: &Typed, function: &Function, sorts: &Sorts) -> Option<Operand> {
    let is_visible = function.is_method() && !is_hidden(&function.name);
    let body = function.body.as_ref().ok().filter(|_| is_visible)?;
    let sort = typed.sort(&body.ty).filter(|sort| sorts.is_copy(sort))?;
    let is_state = |variable| {
        body.any(&|e| e.variable() == Some(variable) && e.ty == Ty::of(&typed.source.state))
    };
    // The typed program does not show references, and a method that only reads a field may well
    // return one.
    if !function.params.iter().all(is_state) || is_access(body) {
        return None;
    }
    let name = &function.name;
    let call = |arguments: &[&Term]| state(&OWN).method(name, arguments);
    match (function.params.len(), &sort) {
        (1, Sort::Bool) => Some(Operand::test(call(&[]), name, Root::State)),
        (2, Sort::Bool) => {
            Some(Operand::test(call(&[&state(&OTHER).reference()]), name, Root::State))
        }
        (1, _) => Some(Operand::new(call(&[]), name, sort, Root::State)),
        _ => None,
    }
}

pub(super) fn last_segment(path: &str) -> &str {
    path.rsplit("::").next().unwrap_or(path)
}

fn is_access(e: &Expr) -> bool {
    match &e.node {
        Node::Var(_) => true,
        Node::Field(of, _) => is_access(of),
        Node::Block(items) => items.last().is_some_and(is_access),
        _ => false,
    }
}

/// Whether `init` evidently sets a field without regard to the input.
fn is_constant_at_first(typed: &Typed, field: &str) -> bool {
    let Ok(body) = typed.init.body.as_ref().map(written_init).map(result) else { return false };
    let Node::Construct(Constructor::Struct(_), fields, _) = &body.node else { return false };
    let is_local = |e: &Expr| e.variable().is_some() && e.ty != Ty::Context;
    fields.iter().any(|(member, value)| member.name == field && !value.any(&is_local))
}

/// The body of `init` without the generated code that resets the fields which the tools fill.
fn written_init(body: &Expr) -> &Expr {
    let Node::Block(items) = &body.node else { return body };
    match items.first().map(|first| &first.node) {
        Some(Node::Let(Pattern::Bind(state), written)) if &*state.name == "$p" => written,
        _ => body,
    }
}

/// That `process` has halted, if `halted` tests one field.
pub(crate) fn halted(typed: &Typed, process: &Term) -> Option<Term> {
    let body = result(typed.halted.as_ref()?.body.as_ref().ok()?);
    let option = body.call_of(OptionOp::IsSome).map(|operands| &operands[0]);
    let Node::Field(_, member) = &option.unwrap_or(body).node else { return None };
    let field = state(process).field(&member.name);
    Some(if option.is_some() { field.get("is_some") } else { field })
}

/// The expression that gives a block its value.
fn result(e: &Expr) -> &Expr {
    if let Node::Block(items) = &e.node { items.last().map_or(e, result) } else { e }
}
