//! Direct calls of another algorithm, such as `Relay::update(&mut p.below, mailbox, ctx)`.
//!
//! The called functions become helpers. The caller may pass them any state and any mailbox, so
//! its proof assumes none of that algorithm's properties.

use super::import::{Importer, Mode};
use super::substitution::template;
use super::{function, rounds};
use crate::sorts::SortError;
use heardof_model::ir::{Algorithm, Expr, ExprNode, Function};

/// The functions of the `called` algorithms that `outer` calls, and their helpers.
pub(crate) fn imports(outer: &Algorithm, called: &[Algorithm]) -> Result<Vec<Function>, SortError> {
    let mut importers = vec![];
    for algorithm in called {
        importers.push(Importer::new(algorithm, None)?);
    }

    let mut imported: Vec<Function> = vec![];
    for (caller, call, name) in calls(outer) {
        let fail = |message| SortError { function: caller.name.clone(), at: call.at, message };
        let candidates = called.iter().zip(&mut importers);
        let mut found =
            candidates.filter_map(|(inner, importer)| Some((inner, importer, find(inner, name)?)));
        let (Some((inner, importer, callee)), None) = (found.next(), found.next()) else {
            return Err(fail(format!(
                "`{name}` must belong to exactly one of the algorithms that `init` starts; \
                 write `Name::init(input, ctx)` there, or declare a `Component`"
            )));
        };
        if (&inner.parameters, &inner.request) != (&outer.parameters, &outer.request) {
            return Err(fail(format!(
                "`{}` has other parameters or requests; declare a `Component`",
                inner.type_name
            )));
        }
        rounds::check_embeddable(inner).map_err(fail)?;

        match callee {
            Callee::Written(callee) => importer.import(callee, name, Mode::Round)?,
            Callee::DefaultReady if imported.iter().any(|known| known.name == name) => {}
            Callee::DefaultReady => imported.push(function(&format!(
                "(fn {name} (_ mailbox ctx) {})",
                rounds::go_ahead_if("(op == (method len mailbox) (method n ctx))")
            ))),
        }
    }

    imported.extend(importers.into_iter().flat_map(|importer| importer.functions));
    Ok(imported)
}

/// An imported function with only its signature. The checks of the caller need no more, and the
/// body has lost the marks that they read.
pub(crate) fn stub(function: &Function) -> Function {
    fn empty(e: &mut Expr) {
        if matches!(e.node, ExprNode::Ascribe(..) | ExprNode::Changing(..)) {
            e.children_mut().pop().into_iter().for_each(empty);
        } else {
            *e = template("(call $panic)", &[]);
        }
    }

    let mut stub = function.clone();
    stub.body.iter_mut().for_each(empty);
    stub
}

enum Callee<'a> {
    Written(&'a Function),
    DefaultReady,
}

fn find<'a>(algorithm: &'a Algorithm, name: &str) -> Option<Callee<'a>> {
    let (owner, function) = name.split_once("::")?;
    let round = algorithm.rounds.iter().find(|round| round.name == owner);
    match function {
        "init" => (algorithm.type_name == owner).then_some(Callee::Written(&algorithm.init)),
        "send" => Some(Callee::Written(&round?.send)),
        "update" => Some(Callee::Written(&round?.update)),
        _ => Some(round?.ready.as_ref().map_or(Callee::DefaultReady, Callee::Written)),
    }
}

/// Each direct call, with its caller and the name that it calls. Generated calls have no place.
fn calls(outer: &Algorithm) -> Vec<(&Function, &Expr, &str)> {
    let mut calls = vec![];
    for caller in outer.all_functions() {
        let Ok(body) = &caller.body else { continue };
        body.walk(&mut |e| {
            if let ExprNode::Call(name, _) = &e.node
                && let Some((_, "init" | "send" | "update" | "ready")) = name.split_once("::")
                && e.at.line > 0
            {
                calls.push((caller, e, name.as_str()));
            }
        });
    }
    calls
}
