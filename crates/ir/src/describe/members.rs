//! Methods and `Default`. The text of a call does not name their type, so each type offers its own,
//! and inference selects.
//!
//! Worked example: `p.log.last()` and `p.last()` both bring `Raft::last` into the pool. It stays
//! only if inference resolves a call to it.

use super::pool::{self, TextReader};
use super::{DescribeError, Passage, names};
use crate::sorts::resolution::Resolution;
use crate::sorts::{self, MissingMember, Ty};
use heardof_model::datum::Sort;
use heardof_model::declarations::{Declarations, Member};
use heardof_model::ir::{Algorithm, Expr, ExprNode, Function, Pos};
use std::collections::{BTreeMap, BTreeSet};

const DEFAULT: &str = "default";
/// A helper whose name has this prefix says that the state has an inherent function with the name
/// of a problem's method.
const HIDING: &str = "Self::";

/// Whether the value of `e` may be the default of its type.
fn is_default(e: &Expr) -> bool {
    match &e.node {
        ExprNode::Call(name, _) => name == "$default",
        ExprNode::Method(name, ..) => name == "unwrap_or_default",
        _ => false,
    }
}

/// The names of the methods that a function calls.
fn note_methods(function: &Function, names: &mut BTreeSet<String>) {
    let Ok(body) = &function.body else { return };
    body.walk(&mut |e| match &e.node {
        _ if is_default(e) => names.extend([DEFAULT.to_string()]),
        ExprNode::Method(name, ..) => names.extend([name.clone()]),
        _ => {}
    });
}

/// Gives the algorithm its pool, with the members that it may call. Returns the names of the
/// functions that came with these.
pub(crate) fn add(
    algorithm: &mut Algorithm,
    mut reader: TextReader,
    declarations: &Declarations,
) -> Result<Vec<String>, DescribeError> {
    let (named, mut methods) = (reader.functions.len(), BTreeSet::new());
    algorithm
        .all_functions()
        .chain(&reader.functions)
        .for_each(|function| note_methods(function, &mut methods));
    let mut waiting: Vec<(&(String, String), &Vec<Member>)> = declarations.members.iter().collect();
    while let Some(k) = waiting.iter().position(|((_, name), _)| methods.contains(name)) {
        let before = reader.functions.len();
        // Two types of one name must agree.
        for passage in
            waiting.remove(k).1.iter().map(passage).collect::<Option<Vec<_>>>().unwrap_or_default()
        {
            let functions = reader.read(&passage)?;
            reader.add(functions)?;
        }
        reader.functions[before..].iter().for_each(|function| note_methods(function, &mut methods));
    }
    algorithm.functions = reader.functions;
    Ok(algorithm.functions[named..].iter().map(|function| function.name.clone()).collect())
}

fn passage(member: &Member) -> Option<Passage> {
    let mut texts = match member {
        Member::Compiled(texts) => texts(),
        Member::Read(texts) => texts.clone(),
    };
    Some(Passage {
        text: texts.pop()?.into(),
        helpers: texts.into_iter().map(Into::into).collect(),
    })
}

/// Writes out the default of each field that is a sequence. Inference gives an array the type of a
/// `Vec`, and the sort has its length.
pub(crate) fn spell_out_sequences(algorithm: &mut Algorithm) -> Result<(), DescribeError> {
    fn default_of(sort: &Sort, at: Pos) -> Expr {
        let node = match (sort, sort.as_sequence(), sort.array_len()) {
            (_, Some(element), Some(len)) => ExprNode::Call(
                "$repeat".into(),
                vec![default_of(element, at), Expr::new(ExprNode::Nat(len as u64))],
            ),
            (_, Some(_), None) => ExprNode::Call("$vec".into(), vec![]),
            (Sort::Tuple(parts), ..) => {
                ExprNode::Tuple(parts.iter().map(|part| default_of(part, at)).collect())
            }
            _ => ExprNode::Call("$default".into(), vec![]),
        };
        Expr { at, ..Expr::new(node) }
    }
    let mut types: BTreeMap<String, Sort> = names::types(algorithm)?
        .into_iter()
        .map(|(name, sort)| (name.into(), sort.clone()))
        .collect();
    types.insert("Self".into(), algorithm.state.clone());
    for body in algorithm.all_functions_mut().filter_map(|function| function.body.as_mut().ok()) {
        body.walk_mut(&mut |e| {
            let ExprNode::Struct(name, values, _) = &mut e.node else { return };
            let Some(Sort::Struct(_, fields)) = types.get(name) else { return };
            for (field, value) in values {
                if matches!(&value.unascribed().node, ExprNode::Call(name, _) if name == "$default")
                    && let Some((_, sort)) = fields.iter().find(|(name, _)| name == field)
                    && sort.any(&|part| part.as_sequence().is_some())
                {
                    *value = default_of(sort, value.at);
                }
            }
        });
    }
    Ok(())
}

/// The names of the user's functions that `e` itself calls.
pub(crate) fn called(resolution: &Resolution<'_>, e: &Expr) -> Vec<String> {
    fn defaults(ty: &Ty) -> Vec<String> {
        match ty {
            _ if let Some(name) = ty.users_name() => vec![format!("{name}::{DEFAULT}")],
            Ty::Tuple(parts) => parts.iter().flat_map(defaults).collect(),
            _ => vec![],
        }
    }
    match (resolution.helper(e), resolution.ty(e)) {
        (Some(name), _) => vec![name.to_string()],
        (None, Some(ty)) if is_default(e) => defaults(ty),
        _ => vec![],
    }
}

/// Removes the `offered` functions that nothing else calls.
pub(crate) fn keep_called(
    algorithm: &mut Algorithm,
    offered: &[String],
) -> Result<(), DescribeError> {
    if offered.is_empty() {
        return Ok(());
    }
    let resolution = sorts::resolve(algorithm).map_err(DescribeError::Sort)?;
    let mut pending: Vec<&Function> = algorithm
        .all_functions()
        .filter(|f| !algorithm.functions.iter().any(|g| std::ptr::eq(*f, g)))
        .collect();
    pending.extend(algorithm.functions.iter().filter(|function| !offered.contains(&function.name)));
    let mut unused: BTreeSet<&String> = offered.iter().collect();
    while let Some(function) = pending.pop() {
        let callees = pool::callees(function, &algorithm.functions, &|e| called(&resolution, e));
        pending.extend(callees.into_iter().filter(|callee| unused.remove(&callee.name)));
    }
    algorithm.functions.retain(|function| !unused.contains(&function.name));
    Ok(())
}

/// Removes the notes about hidden methods from the pool. Returns the names of the problems' methods
/// that an inherent function hides.
pub(crate) fn take_hidden(algorithm: &mut Algorithm) -> Vec<String> {
    let own = format!("{}::", algorithm.type_name);
    let name = |function: &Function| {
        function.name.strip_prefix(HIDING).or(function.name.strip_prefix(&own)).map(str::to_string)
    };
    let hidden = algorithm
        .functions
        .iter()
        .filter_map(name)
        .filter(|name| algorithm.functions.iter().any(|f| f.name == *name))
        .collect();
    algorithm.functions.retain(|function| !function.name.starts_with(HIDING));
    hidden
}

/// The type whose default `callee` is, if the algorithm has no such function.
fn without_default<'a>(algorithm: &Algorithm, callee: &'a str) -> Option<&'a str> {
    callee
        .strip_suffix("::default")
        .filter(|_| algorithm.functions.iter().all(|f| f.name != callee))
}

/// The defaults that the algorithm needs and does not have.
pub(crate) fn missing_defaults(algorithm: &Algorithm) -> Result<Vec<MissingMember>, DescribeError> {
    let resolution = sorts::resolve(algorithm).map_err(DescribeError::Sort)?;
    let mut callees = vec![];
    for body in algorithm.all_functions().filter_map(|function| function.body.as_ref().ok()) {
        body.walk(&mut |e| callees.extend(called(&resolution, e)));
    }

    let owners = callees.iter().filter_map(|callee| without_default(algorithm, callee));
    Ok(owners.map(|owner| MissingMember { owner: owner.into(), name: DEFAULT.into() }).collect())
}

/// Refuses a default that has no text, and a call that rustc and the tools may resolve to different
/// methods of one name.
pub(crate) fn check(
    algorithm: &Algorithm,
    resolution: &Resolution<'_>,
    hidden: &[String],
) -> Result<(), DescribeError> {
    let own = format!("{}::", algorithm.type_name);
    for function in algorithm.all_functions() {
        let Ok(body) = &function.body else { continue };
        // A problem is generic in the state, so it calls its own method, and every other function
        // calls the inherent one.
        let is_of_problem = algorithm
            .specs
            .iter()
            .any(|spec| spec.problem.is_some() && std::ptr::eq(&spec.function, function));
        let fault = |name: String| match without_default(algorithm, &name) {
            Some(of) => Some(format!(
                "the tools cannot read the default of `{of}`; write `#[derive(Default)]` on it, \
                 or `#[pure]` above `impl Default for {of}`"
            )),
            None => {
                let (is_inherent, method) =
                    name.strip_prefix(&own).map_or((false, name.as_str()), |method| (true, method));
                let is_confused =
                    is_inherent == is_of_problem && hidden.iter().any(|name| name == method);
                is_confused.then(|| {
                    format!(
                        "the state has its own `{method}`, which hides that of a problem; give \
                         the state's function another name"
                    )
                })
            }
        };
        let mut first = None;
        body.walk(&mut |e| {
            first = first.take().or_else(|| {
                called(resolution, e).into_iter().find_map(|name| Some((e.at, fault(name)?)))
            })
        });
        if let Some((at, message)) = first {
            return Err(names::error_at(&function.name, at, message));
        }
    }
    Ok(())
}
