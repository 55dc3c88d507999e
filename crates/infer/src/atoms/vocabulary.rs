//! The operands of one algorithm: its fields and their parts, its methods, its inputs, and the
//! global numbers that it reads.
//!
//! Example: LastVoting has `x`, `ts`, `vote`, `ready` and `decision`, the initial `x`, the phase,
//! the coordinator and two parameters.

use super::operand::{Operand, Root, parts};
use super::phrases::{last_segment, phrases};
use super::sorts::Sorts;
use super::{Breadth, processes};
use crate::rust;
use heardof_core::Sort;
use heardof_core::ir::adversary::is_hidden;
use heardof_core::typed::{
    Constructor, Effects, Expr, Function, Node, OptionOp, Pattern, PhaseOp, Ty, Typed,
};
use heardof_prove::lower::open::Open;

/// The operands in the order of preference: of two atoms with the same formula the first is kept.
pub(super) fn operands(
    typed: &Typed,
    sorts: &Sorts,
    open: &Open,
    breadth: Breadth,
) -> Vec<Operand> {
    let algorithm = &typed.source;
    let mut all = vec![];
    let fields = || algorithm.fields.iter().filter(|field| !is_hidden(field.name));
    for field in fields() {
        all.extend(parts(
            Operand::new(
                format!("s[@].{}", rust::member(field.name)),
                field.name,
                field.sort.clone(),
                Root::State,
            ),
            sorts,
        ));
    }
    // A method has a better name than the expression that it stands for.
    let methods = typed.helpers[..algorithm.functions.len()]
        .iter()
        .filter_map(|function| method(typed, function, sorts));
    all.splice(
        ..0,
        methods
            .flat_map(
                |method| {
                    if method.sort == Sort::Bool { vec![method] } else { parts(method, sorts) }
                },
            )
            .collect::<Vec<_>>(),
    );
    let has_inputs = breadth != Breadth::Design || algorithm.input != Sort::Unit;
    for field in fields().filter(|field| has_inputs && !is_constant_at_first(typed, field.name)) {
        let text = format!("s.initially(@).{}", rust::member(field.name));
        all.extend(parts(
            Operand::new(
                text,
                format!("initial_{}", field.name),
                field.sort.clone(),
                Root::Initial,
            ),
            sorts,
        ));
    }
    all.push(Operand::new("@", "process", Sort::Pid, Root::Variable));
    all.extend(sorts.key().map(|key| {
        Operand::new(
            if sorts.is_copy(key) { "k" } else { "*k" },
            "key",
            key.clone(),
            Root::Variable,
        )
    }));
    all.extend(globals(typed, sorts, breadth));
    all.extend(processes::constants(typed, breadth));

    let stored = processes::stored(typed, sorts, &all);
    if breadth > Breadth::Types {
        all.extend(predicates(typed));
        all.extend(phrases(typed, sorts));
    }

    // Only variables are known to be correct processes, and a third one can be any of these.
    if !open.symbols.is_byzantine && breadth < Breadth::Triples {
        all.extend(processes::named(&all));
    }
    if !open.symbols.is_byzantine && breadth == Breadth::Program {
        all.extend(stored);
    }
    all
}

/// The helpers of the specification that test the system and up to two processes.
fn predicates(typed: &Typed) -> Vec<Operand> {
    let predicate = |function: &Function| {
        let body = function.body.as_ref().ok().filter(|body| body.ty == Ty::Bool)?;
        let (system, processes) = function.params.split_first()?;
        let has_type = |variable, ty| body.any(&|e| e.variable() == Some(variable) && e.ty == ty);
        let fits = has_type(system, Ty::System) && processes.iter().all(|q| has_type(q, Ty::Pid));
        let arguments = ["s", "s, @", "s, @, $"].get(processes.len()).filter(|_| fits)?;

        let name = last_segment(&function.name);
        let path =
            if name == function.name { format!("Self::{name}") } else { function.name.clone() };
        Some(Operand::test(format!("{path}({arguments})"), name, Root::State))
    };
    typed.helpers[..typed.source.functions.len()].iter().filter_map(predicate).collect()
}

fn globals(typed: &Typed, sorts: &Sorts, breadth: Breadth) -> Vec<Operand> {
    let has = |effects| typed.visibly_has(typed.all_functions(), effects);
    let calls = |op: PhaseOp| {
        typed
            .reachable(typed.all_functions())
            .iter()
            .any(|body| body.any(&|e| e.call_of(op).is_some()))
    };
    let global = |name: &str, sort| Operand::new(format!("s.{name}()"), name, sort, Root::Global);
    let mut all = vec![global("n", Sort::Nat)];
    all.extend(has(Effects::PHASE).then(|| global("phase", Sort::Phase)));
    all.extend(has(Effects::COORDINATOR).then(|| global("coordinator", Sort::Pid)));
    all.extend(
        (has(Effects::ROUND) || has(Effects::PAST_KERNEL)).then(|| global("round", Sort::Nat)),
    );
    all.extend(
        calls(PhaseOp::Number)
            .then(|| Operand::new("s.phase().number()", "phase", Sort::Nat, Root::Global)),
    );
    all.extend(
        calls(PhaseOp::IsFirst)
            .then(|| Operand::test("s.phase().is_first()", "first_phase", Root::Global)),
    );
    if has(Effects::PAST_KERNEL) {
        all.push(Operand::new(KERNEL_SIZE, "kernel", Sort::Nat, Root::Global));
        all.push(Operand::test("s.kernel().contains(&@)", "always_heard", Root::State));
    }
    if let Sort::Struct(_, fields) = &typed.source.parameters {
        let parameter = |(name, sort): &(&str, Sort)| {
            Operand::new(
                format!("s.parameters().{}", rust::member(name)),
                *name,
                sort.clone(),
                Root::Global,
            )
        };
        let plain = fields.iter().filter(|(_, sort)| sort.as_roles().is_none());
        all.extend(plain.flat_map(|field| parts(parameter(field), sorts)));
    }
    all.extend(super::roles::operands(typed, breadth));
    all
}

/// The number of processes that all have heard in every round so far.
pub(super) const KERNEL_SIZE: &str = "s.kernel().len()";

/// A method of the state that computes a `Copy` value from it, or a condition from it and another
/// state.
fn method(typed: &Typed, function: &Function, sorts: &Sorts) -> Option<Operand> {
    let body = function
        .body
        .as_ref()
        .ok()
        .filter(|_| function.is_method() && !is_hidden(&function.name))?;
    let sort = typed.sort(&body.ty).filter(|sort| sorts.is_copy(sort))?;
    let is_state = |variable| {
        body.any(&|e| e.variable() == Some(variable) && e.ty == Ty::of(&typed.source.state))
    };
    // The typed program does not show references, and a method that only reads a field may well
    // return one.
    if !function.params.iter().all(is_state) || is_access(body) {
        return None;
    }
    let name = rust::member(&function.name);
    match (function.params.len(), &sort) {
        (1, Sort::Bool) => {
            Some(Operand::test(format!("s[@].{name}()"), &function.name, Root::State))
        }
        (2, Sort::Bool) => {
            Some(Operand::test(format!("s[@].{name}(&s[$])"), &function.name, Root::State))
        }
        (1, _) => Some(Operand::new(format!("s[@].{name}()"), &function.name, sort, Root::State)),
        _ => None,
    }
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

/// That `process` has halted, as the text of an atom, if `halted` tests one field.
pub(crate) fn halted(typed: &Typed, process: &str) -> Option<String> {
    let body = result(typed.halted.as_ref()?.body.as_ref().ok()?);
    let (field, test) =
        body.call_of(OptionOp::IsSome).map_or((body, ""), |operands| (&operands[0], ".is_some()"));
    let Node::Field(_, member) = &field.node else { return None };
    Some(format!("s[{process}].{}{test}", rust::member(&member.name)))
}

/// The expression that gives a block its value.
fn result(e: &Expr) -> &Expr {
    if let Node::Block(items) = &e.node { items.last().map_or(e, result) } else { e }
}
