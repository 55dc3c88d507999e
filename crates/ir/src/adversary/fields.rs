//! Which fields of the state a restart and its limits read and write, also through their callees.
//!
//! Example: `*p = Self { lost: true, ..p.clone() }` changes the ghost field `lost`, and
//! `*p = Self { lost: p.lost, ..Self::default() }` does not.

use super::extension::RESTARTED;
use crate::sorts::Ty;
use crate::typed::{
    Builtin, ConsumerOp, Effects, Expr, Function, Member, Node, OptionOp, Pattern, SystemOp, Typed,
    names_field,
};
use heardof_model::ir::Adversary;
use heardof_model::ir::reserved::RESTART;

/// The limits of an extended algorithm that depend only on who restarts, as indices of `specs`.
/// They read no fields but `#[restarts]` counters that no round changes, so they can be judged
/// before a step.
pub fn counting_limits(typed: &Typed) -> Vec<usize> {
    let mut counters = Adversary::of(&typed.source).counters;
    counters.retain(|counter| {
        let mut updates = typed.rounds.iter().map(|round| &round.update);
        updates.all(|update| count_writes(typed, update, counter) == GENERATED_WRITES)
    });

    let is_other = |name: &str| name != RESTARTED && counters.iter().all(|known| known != name);
    let only_counts = |spec: &usize| {
        let limit = &typed.specs[*spec].function;
        let reads_other = |body: &Expr| body.any(&|e| mentions_field(typed, e, &is_other));
        !limit.effects().contains(Effects::PAST_KERNEL)
            && !typed.reachable([limit]).into_iter().any(reads_other)
    };
    typed.source.restart_limits().map(|(spec, _)| spec).filter(only_counts).collect()
}

/// The extension of `update` copies a counter for `restart`, and increments it.
const GENERATED_WRITES: usize = 2;

/// The function `restart`, with what it calls.
pub(super) struct Restart<'a> {
    typed: &'a Typed,
    function: &'a Function,
    nodes: Vec<&'a Expr>,
    /// The values that `init` gives to fields.
    initial: Vec<&'a (Member, Expr)>,
}

impl<'a> Restart<'a> {
    pub(super) fn of(typed: &'a Typed) -> Option<Restart<'a>> {
        let function = typed.helpers.iter().find(|helper| helper.name == RESTART)?;
        let initial = nodes(typed, &typed.init).into_iter().flat_map(|e| given_fields(typed, e));
        Some(Restart { typed, function, nodes: nodes(typed, function), initial: initial.collect() })
    }

    pub(super) fn function(&self) -> &'a Function {
        self.function
    }

    /// Whether the node assigns to a ghost field, or builds a state with a new value in one.
    pub(super) fn changes_ghost(&self, e: &Expr) -> bool {
        let fields = &self.typed.source.fields;
        let is_ghost = |name: &str| fields.iter().any(|field| field.ghost && field.name == name);
        let is_new = |(field, value): &(Member, Expr)| {
            is_ghost(&field.name) && !self.is_copy(field, value) && !self.is_filler(field, value)
        };
        assigns_field(self.typed, e, &is_ghost) || given_fields(self.typed, e).iter().any(is_new)
    }

    /// Whether the field may have another value after it.
    pub(super) fn may_change(&self, name: &str) -> bool {
        let is_new =
            |(field, value): &(Member, Expr)| field.name == name && !self.is_copy(field, value);

        self.nodes.iter().any(|e| {
            assigns_field(self.typed, e, &|field| field == name)
                || given_fields(self.typed, e).iter().any(is_new)
                || self.may_give_foreign_state(e)
        })
    }

    /// Whether the value of the node may contain a state that is neither the process's own, nor
    /// built by another node. The parameters may hold one, for example.
    fn may_give_foreign_state(&self, e: &Expr) -> bool {
        let only_passes_values = matches!(
            e.node,
            Node::Var(_)
                | Node::Field(..)
                | Node::Call(..)
                | Node::Construct(..)
                | Node::Tuple(_)
                | Node::If(..)
                | Node::Match(..)
                | Node::Block(_)
        );
        !only_passes_values && has_state(self.typed, e)
    }

    /// Whether the node reads a field only to put it into the same field of a new state.
    pub(super) fn only_keeps(&self, e: &Expr) -> bool {
        let mut given = self.nodes.iter().flat_map(|node| given_fields(self.typed, node));
        given.any(|(field, value)| std::ptr::eq(value, e) && self.is_copy(field, value))
    }

    /// Whether `value` is this field of a state, or a constant variable that holds it.
    fn is_copy(&self, field: &Member, value: &Expr) -> bool {
        match &value.node {
            Node::Field(..) => mentions_field(self.typed, value, &|name| name == field.name),
            Node::Var(variable) => {
                let binds = |e: &&Expr| match &e.node {
                    Node::Let(Pattern::Bind(bound), to) => {
                        bound == variable && self.is_copy(field, to)
                    }
                    _ => false,
                };
                let mut places = self.nodes.iter().filter_map(|e| assigned_place(e));
                self.nodes.iter().any(binds) && !places.any(|place| place.mentions(variable))
            }
            _ => false,
        }
    }

    /// Whether `value` only completes a fresh state: it is what `init` writes, or it is empty and
    /// `init` writes no other constant.
    fn is_filler(&self, field: &Member, value: &Expr) -> bool {
        let initial = || self.initial.iter().filter(|(own, _)| own == field).map(|(_, e)| e);
        let varies = |e: &Expr| e.any(&|part| part.variable().is_some());
        initial().any(|first| first == value)
            || is_empty(value) && initial().all(|first| is_empty(first) || varies(first))
    }
}

/// Whether the node itself reads or assigns a field of the state whose name satisfies `test`.
pub(super) fn mentions_field(typed: &Typed, e: &Expr, test: &dyn Fn(&str) -> bool) -> bool {
    let state = Ty::of(&typed.source.state);
    let in_pattern = |pattern| names_field(pattern, &state, test);
    match &e.node {
        Node::Field(of, member) => of.ty == state && test(&member.name),
        Node::Let(pattern, _) | Node::LetCond(pattern, _) => in_pattern(pattern),
        Node::For(repeated) => in_pattern(&repeated.pattern),
        Node::Match(_, arms) => arms.iter().any(|arm| in_pattern(&arm.pat)),
        Node::Lambda(closure) => closure.params.iter().any(|(pattern, _)| in_pattern(pattern)),
        _ => false,
    }
}

fn assigns_field(typed: &Typed, e: &Expr, test: &dyn Fn(&str) -> bool) -> bool {
    assigned_place(e).is_some_and(|place| place.any(&|part| mentions_field(typed, part, test)))
}

fn assigned_place(e: &Expr) -> Option<&Expr> {
    match &e.node {
        Node::Set(place, _) => Some(place),
        Node::Builtin(op, args) if op.effects().contains(Effects::ASSIGNS) => args.first(),
        _ => None,
    }
}

/// The fields that the node names, if it builds a state.
fn given_fields<'e>(typed: &Typed, e: &'e Expr) -> &'e [(Member, Expr)] {
    match &e.node {
        Node::Construct(_, fields, _) if e.ty == Ty::of(&typed.source.state) => fields,
        _ => &[],
    }
}

/// `0`, `false`, `None`, an empty collection, or a record of these.
fn is_empty(e: &Expr) -> bool {
    use crate::typed::Constructor::{None, Struct};
    match &e.node {
        Node::Nat(0) | Node::Bool(false) | Node::Unit => true,
        Node::Builtin(_, args) => args.is_empty(),
        Node::Tuple(_) | Node::Construct(None | Struct(_), ..) => {
            e.children().into_iter().all(is_empty)
        }
        _ => false,
    }
}

/// The places that write `field` in `function` and in its callees other than `restart`.
fn count_writes(typed: &Typed, function: &Function, field: &str) -> usize {
    let writes = |e: &&Expr| {
        assigns_field(typed, e, &|name| name == field)
            || given_fields(typed, e).iter().any(|(member, _)| member.name == field)
    };
    nodes(typed, function).into_iter().filter(writes).count()
}

/// The nodes of `function` and of its callees other than `restart`.
fn nodes<'a>(typed: &'a Typed, function: &'a Function) -> Vec<&'a Expr> {
    let mut is_done = Vec::from_iter(typed.helpers.iter().map(|helper| helper.name == RESTART));
    let mut nodes = Vec::from_iter(&function.body);
    let mut next = 0;

    while let Some(e) = nodes.get(next).copied() {
        nodes.extend(e.children());
        if let Node::Call(callee, _) = e.node
            && !std::mem::replace(&mut is_done[callee.index], true)
        {
            nodes.extend(&typed.function(callee).body);
        }
        next += 1;
    }
    nodes
}

/// Whether the value of the node is a state, or contains one.
fn has_state(typed: &Typed, e: &Expr) -> bool {
    typed.sort(&e.ty).is_some_and(|sort| sort.any(&|part| *part == typed.source.state))
}

/// Whether the node compares or stores a whole state.
pub(super) fn uses_whole_state(typed: &Typed, e: &Expr) -> bool {
    let has_state = |e: &Expr| has_state(typed, e);
    match &e.node {
        Node::Op(_, left, _) => has_state(left),
        Node::Builtin(op, args) => {
            !only_passes(*op) && (has_state(e) || args.iter().any(has_state))
        }
        _ => false,
    }
}

/// Whether an operation neither compares nor stores the values that it is given.
fn only_passes(op: Builtin) -> bool {
    use ConsumerOp::{All, Any, Count, Fold, Last, Next, ToVec};
    match op {
        Builtin::Option(op) => op != OptionOp::Is,
        Builtin::Consumer(op) => matches!(op, All | Any | Count | Fold | Last | Next | ToVec),
        Builtin::Source(_) | Builtin::Adapter(_) | Builtin::Panic(_) => true,
        other => other == SystemOp::Initially.into(),
    }
}
