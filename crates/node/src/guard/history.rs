//! The hashes by which processes find out that they have committed different logs, for example
//! after a data directory was restored from a copy.

use crate::lineage::extend_history;
use heardof_core::ir::typed::{Expr, Node, Pattern, SystemOp, Typed, Variable};
use heardof_core::ir::{Op, Speaks, SpecKind};
use std::num::NonZeroU64;

/// The beginning of a history.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) struct Prefix {
    pub(super) length: u64,
    pub(super) hash: u64,
}

/// The hash of every prefix of the durable log, by length.
#[derive(Debug)]
pub(crate) struct History(Vec<NonZeroU64>);

impl History {
    pub(super) fn new() -> History {
        History(vec![NonZeroU64::MIN])
    }

    pub(crate) fn length(&self) -> u64 {
        self.0.len() as u64 - 1
    }

    pub(crate) fn push(&mut self, origin: u64, number: u64) {
        self.0.push(extend_history(self.0[self.0.len() - 1], origin, number));
    }

    /// The longest prefix with at most `length` entries.
    pub(super) fn prefix(&self, length: u64) -> Prefix {
        let length = length.min(self.length());
        Prefix { length, hash: self.0[length as usize].get() }
    }
}

/// The first output of type `Vec`, if a property says that of any two processes one has a prefix of
/// the other's. The outputs of other algorithms may differ.
pub fn agreed_stream(typed: &Typed) -> Option<&'static str> {
    let stream = typed.source.fields.iter().find(|field| {
        field.output && field.sort.as_sequence().is_some() && field.sort.array_len().is_none()
    })?;
    let properties = typed
        .specs
        .iter()
        .filter(|spec| spec.kind == SpecKind::Property && spec.speaks == Speaks::State);
    let mut bodies = properties.filter_map(|spec| spec.function.body.as_ref().ok());
    bodies.any(|body| is_prefix_agreement(typed, body, stream.name)).then_some(stream.name)
}

/// Whether `e` is `s.forall_pairs(|i, j| a.starts_with(b) || b.starts_with(a))`, where `a` and `b`
/// are the streams of `i` and `j`.
fn is_prefix_agreement(typed: &Typed, e: &Expr, stream: &str) -> bool {
    let operands = |test| match &unbraced(test).node {
        Node::Builtin(op, operands) if op.name() == "starts_with" => {
            operands.iter().map(|operand| stream_owner(typed, operand, stream)).collect()
        }
        _ => None::<Vec<_>>,
    };
    if let Some([_, closure]) = unbraced(e).call_of(SystemOp::ForallPairs)
        && let Some(closure) = closure.closure()
        && let [(Pattern::Bind(i), _), (Pattern::Bind(j), _)] = &closure.params[..]
        && let Node::Op(Op::Or, left, right) = &unbraced(&closure.body).node
    {
        let found = [operands(left), operands(right)];
        return found.contains(&Some(vec![i, j])) && found.contains(&Some(vec![j, i]));
    }
    false
}

/// Whether a property is `new.forall(|i| new[i].stream.starts_with(old[i].stream))`.
pub fn claims_append_only(typed: &Typed, stream: &str) -> bool {
    let place = |e| match &state_of(typed, e, stream)?.node {
        Node::Index(system, process) => system.variable().zip(process.variable()),
        _ => None,
    };
    typed.specs.iter().filter(|spec| spec.kind == SpecKind::Property).any(|spec| {
        if let ([old, new], Ok(body)) = (&spec.function.params[..], &spec.function.body)
            && let Some([_, closure]) = unbraced(body).call_of(SystemOp::Forall)
            && let Some(closure) = closure.closure()
            && let [(Pattern::Bind(i), _)] = &closure.params[..]
            && let Node::Builtin(op, operands) = &unbraced(&closure.body).node
        {
            return op.name() == "starts_with"
                && operands.iter().map(place).eq([Some((new, i)), Some((old, i))]);
        }
        false
    })
}

/// `i`, if `e` is the stream of `s[i]`.
fn stream_owner<'a>(typed: &Typed, e: &'a Expr, stream: &str) -> Option<&'a Variable> {
    let Node::Index(_, process) = &state_of(typed, e, stream)?.node else { return None };
    process.variable()
}

/// `state`, if `e` is `state.stream` or calls a function that returns it.
fn state_of<'a>(typed: &Typed, e: &'a Expr, stream: &str) -> Option<&'a Expr> {
    match &unbraced(e).node {
        Node::Field(state, member) if member.name == stream => Some(state),
        Node::Call(callee, arguments) => {
            let accessor = typed.function(*callee);
            let read = state_of(typed, accessor.body.as_ref().ok()?, stream)?.variable()?;
            arguments.get(accessor.params.iter().position(|parameter| parameter == read)?)
        }
        _ => None,
    }
}

fn unbraced(e: &Expr) -> &Expr {
    match &e.node {
        Node::Block(statements) if statements.len() == 1 => unbraced(&statements[0]),
        _ => e,
    }
}
