//! Which part of the items of an iterator is different in each item.
//!
//! A map that gets one entry for each such key is the same for every order of the items.
//!
//! Example: the items of `mailbox.iter().map(|(q, m)| (q, m.term))` differ in their first field.

use heardof_core::typed::{
    AdapterOp, Builtin, Constructor, Effects, Expr, Lambda, Node, OptionOp, Pattern, SourceOp,
};

/// A variable and the indices of fields in it.
pub(super) type Path = (u32, Vec<usize>);

pub(super) fn path(e: &Expr) -> Option<Path> {
    match &e.node {
        Node::Var(variable) => Some((variable.id, vec![])),
        Node::Field(of, member) => {
            path(of).map(|(root, fields)| (root, [fields, vec![member.index]].concat()))
        }
        _ => None,
    }
}

/// Whether no two of these pairs have the same first field.
pub(super) fn are_distinct(pairs: &Expr) -> bool {
    distinct_part(pairs).is_some_and(|fields| fields.first() == Some(&0))
}

/// What differs in each of `items`, in terms of the variables of a `pattern` that matches one.
pub(super) fn key(items: &Expr, pattern: &Pattern) -> Option<Path> {
    bound(pattern, &distinct_part(items)?)
}

/// The indices of the fields that lead to the part that differs in each item.
fn distinct_part(items: &Expr) -> Option<Vec<usize>> {
    let (op, args) = match &items.node {
        Node::Builtin(op, args) => (op, args),
        Node::Block(statements) => return distinct_part(statements.last()?),
        _ => return None,
    };
    match op {
        Builtin::Source(SourceOp::Mailbox | SourceOp::Map) => Some(vec![0]),
        Builtin::Source(SourceOp::Set) => Some(vec![]),
        Builtin::Adapter(AdapterOp::Filter | AdapterOp::Rev) => distinct_part(&args[0]),
        Builtin::Adapter(adapter @ (AdapterOp::Map | AdapterOp::FilterMap)) => {
            let closure = pure(&args[1])?;
            let key = key(&args[0], &closure.params.first()?.0)?;
            match adapter {
                AdapterOp::Map => position(&closure.body, &key),
                _ => position_in_some(&closure.body, &key),
            }
        }
        _ => None,
    }
}

/// The closure that `e` is, if it changes no variable.
fn pure(e: &Expr) -> Option<&Lambda> {
    e.closure().filter(|_| !e.effects().contains(Effects::ASSIGNS))
}

fn bound(pattern: &Pattern, fields: &[usize]) -> Option<Path> {
    match pattern {
        Pattern::Bind(variable) => Some((variable.id, fields.to_vec())),
        Pattern::Tuple(parts) => {
            let (first, rest) = fields.split_first()?;
            bound(parts.get(*first)?, rest)
        }
        _ => None,
    }
}

/// Where the value of `e` contains `key`.
fn position(e: &Expr, key: &Path) -> Option<Vec<usize>> {
    match &e.node {
        Node::Tuple(parts) => parts.iter().enumerate().find_map(|(index, part)| {
            position(part, key).map(|fields| [vec![index], fields].concat())
        }),
        Node::Block(statements) => position(statements.last()?, key),
        _ => {
            let (_, fields) = path(e).filter(|(root, _)| *root == key.0)?;
            key.1.strip_prefix(fields.as_slice()).map(<[usize]>::to_vec)
        }
    }
}

/// The same for the value inside the option `e`, whenever there is one.
fn position_in_some(e: &Expr, key: &Path) -> Option<Vec<usize>> {
    match &e.node {
        Node::Construct(Constructor::Some, fields, _) => position(&fields.first()?.1, key),
        Node::Builtin(Builtin::Option(OptionOp::Map), args) => {
            position(&args[1].closure()?.body, key)
        }
        Node::If(_, some, none) if matches!(none.node, Node::Construct(Constructor::None, ..)) => {
            position_in_some(some, key)
        }
        Node::Block(statements) => position_in_some(statements.last()?, key),
        _ => None,
    }
}
