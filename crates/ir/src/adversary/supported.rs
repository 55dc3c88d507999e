//! Refuses what the extension of an algorithm would give another meaning.
//!
//! Example: `old[i] == new[i]` would also compare the hidden history of messages.

use super::fields::{Restart, mentions_field, uses_whole_state};
use super::steps::Watchers;
use crate::components::error_at;
use crate::sorts::{SortError, Ty};
use crate::typed::{Constructor, Effects, Expr, Function, Node, Typed};
use heardof_model::ir::reserved::RESTART;
use heardof_model::ir::{self, Adversary, Algorithm, Sort, SpecKind};

/// Fails at the first unsupported combination.
pub(super) fn check(
    typed: &Typed,
    declared: &Adversary,
    watchers: &Watchers,
) -> Result<(), SortError> {
    let algorithm = &typed.source;
    marks(algorithm, declared).map_err(|message| error_at(&algorithm.init, message))?;
    fault_model(typed, declared)?;

    if let Some(native) = algorithm.all_functions().find(|function| function.body.is_err()) {
        let message = "late messages and restarts need the text of every function; write this one \
                       without `#[native]`";
        return Err(error_at(native, message.into()));
    }
    if declared.is_late || algorithm.restart_limits().next().is_some() {
        whole_states(typed, "late messages or a limit on restarts", &Watchers::default())?;
    } else if let Some((spec, field)) = watchers.first() {
        let property = &algorithm.specs[spec].name;
        let cause = format!("a restart that may change `{field}`, which `{property}` reads");
        whole_states(typed, &cause, watchers)?;
    }
    unread_histories(typed, declared)?;
    kept_ghosts(typed)
}

fn marks(algorithm: &Algorithm, declared: &Adversary) -> Result<(), String> {
    let sort_of = |name: &str| algorithm.fields.iter().find(|f| f.name == name).map(|f| &f.sort);

    for (k, (name, field)) in declared.histories.iter().enumerate() {
        let rounds = Vec::from_iter(algorithm.rounds.iter().filter(|round| round.name == *name));
        let [round] = rounds[..] else {
            return Err(format!(
                "`#[sent({name})]` does not identify a round; name one that occurs once in `Rounds`"
            ));
        };
        if !declared.is_late {
            return Err(format!(
                "only late messages fill `{field}`; write `const LATE_MESSAGES: bool = true;` in \
                 `impl Process`"
            ));
        }
        if declared.histories[..k].iter().any(|(earlier, _)| earlier == name) {
            return Err(format!("two fields have `#[sent({name})]`; delete one of them"));
        }
        if sort_of(field) != Some(&history_sort(&round.message)) {
            return Err(format!(
                "`{field}` holds the receivers and messages of {name}; give it the type \
                 `Set<(Pid, {})>`",
                Ty::of(&round.message)
            ));
        }
    }

    if let Some(field) = declared.counters.iter().find(|field| sort_of(field) != Some(&Sort::Nat)) {
        return Err(format!("`{field}` counts restarts; give it the type `usize`"));
    }
    let limit = algorithm.restart_limits().map(|(_, spec)| &spec.name);
    match declared.counters.iter().chain(limit).next().filter(|_| !declared.may_restart) {
        Some(name) => Err(format!(
            "`{name}` speaks of restarts, and there are none; write `fn restart` in `impl Process`"
        )),
        None => Ok(()),
    }
}

pub(super) fn history_sort(message: &Sort) -> Sort {
    Sort::Set(Box::new(Sort::Tuple(vec![Sort::Pid, message.clone()])))
}

fn fault_model(typed: &Typed, declared: &Adversary) -> Result<(), SortError> {
    let algorithm = &typed.source;

    // A bounded check names what it leaves out, but a proof must leave out nothing.
    let is_claimed = declared.may_restart || declared.max_late.is_none();
    if let Some(halted) = algorithm.halted.as_ref().filter(|_| is_claimed) {
        let message = "a halted process is never heard and never restarts, which would leave out \
                       runs; delete `halted`, and test its condition in `send` and `update`";
        return Err(error_at(halted, message.into()));
    }

    let forges = [Constructor::ValueFaults, Constructor::Byzantine]
        .into_iter()
        .any(|faults| typed.constructs(&typed.faults, faults));
    if let Some(faults) = algorithm.faults.as_ref().filter(|_| forges && declared.is_late) {
        let message = "late messages are not supported together with forged ones; use \
                       `Faults::Benign`, or leave out the late messages";
        return Err(error_at(faults, message.into()));
    }

    if algorithm.has_signatures() {
        let message = "late messages and restarts are not supported together with signatures; \
                       leave out one of them";
        return Err(error_at(&algorithm.init, message.into()));
    }
    Ok(())
}

/// The first node in these functions and their callees that satisfies `test`, as an error.
fn refuse<'a>(
    typed: &'a Typed,
    roots: impl IntoIterator<Item = &'a Function>,
    test: &dyn Fn(&Expr) -> bool,
    message: &str,
) -> Result<(), SortError> {
    let reachable = typed.reachable(roots);
    for function in typed.all_functions() {
        let Ok(body) = &function.body else { continue };
        if reachable.iter().any(|other| std::ptr::eq(*other, body)) {
            refuse_in(function, test, message)?;
        }
    }
    Ok(())
}

/// The same without callees.
fn refuse_in(
    function: &Function,
    test: &dyn Fn(&Expr) -> bool,
    message: &str,
) -> Result<(), SortError> {
    let mut found = None;
    if let Ok(body) = &function.body {
        body.walk(&mut |e| found = found.or_else(|| test(e).then_some(e.at)));
    }
    found.map_or(Ok(()), |at| {
        Err(SortError { function: function.name.clone(), at, message: message.into() })
    })
}

/// The extension adds fields to the state, or fills some. So nothing may depend on a state as a
/// whole, or on the values that occur in it. The `exempt` functions see states without these fields.
fn whole_states(typed: &Typed, cause: &str, exempt: &Watchers) -> Result<(), SortError> {
    let algorithm = &typed.source;
    let rule = format!("with {cause}, a whole state must not be sent, stored or compared");

    let mut others = algorithm.declared_sorts().into_iter().skip(1);
    if let Some(holder) = others.find(|sort| sort.any(&|part| *part == algorithm.state)) {
        let (place, function) = declaration(algorithm, holder);
        let message = format!("{rule}, but {place} has one; give that type the fields instead");
        return Err(error_at(function, message));
    }

    let is_exempt = |function: &Function| {
        let mut specs = typed.specs.iter().enumerate();
        specs.any(|(k, spec)| exempt.contains(k) && std::ptr::eq(&spec.function, function))
    };
    let is_root = |function: &&Function| {
        function.name == RESTART
            || !typed.helpers.iter().any(|helper| std::ptr::eq(helper, *function))
    };
    let roots = typed.all_functions().filter(|function| is_root(function) && !is_exempt(function));
    let message = format!("{rule}; use its fields");
    refuse(typed, roots, &|e| uses_whole_state(typed, e), &message)?;

    let ranges = |e: &Expr| matches!(e.node, Node::Builtin(op, _) if op.effects().contains(Effects::OCCURRING_VALUES));
    let message = "the values that occur would include those of earlier messages or states; \
                   quantify over processes and their fields";
    refuse(typed, claims_and_assumptions(typed), &ranges, message)
}

/// Describes one of the declared sorts. A type has no position, so a function stands in for it.
fn declaration<'a>(algorithm: &'a Algorithm, sort: &Sort) -> (String, &'a ir::Function) {
    if let Some(round) = algorithm.rounds.iter().find(|round| round.message == *sort) {
        return (format!("the message type of `{}`", round.name), &round.send);
    }

    let roles = [
        (&algorithm.parameters, "the parameter type"),
        (&algorithm.input, "the input type"),
        (&algorithm.request, "the request type"),
    ];
    let role = roles.iter().find(|(declared, _)| *declared == sort);
    let role = role.map_or("the type", |(_, role)| role);
    (format!("{role} `{}`", Ty::of(sort)), &algorithm.init)
}

/// The marked functions that also speak of the runs of a node. The others only argue for them.
fn claims_and_assumptions(typed: &Typed) -> impl Iterator<Item = &Function> {
    let specs = typed.specs.iter().zip(&typed.source.specs);
    let is_argument = |kind: &SpecKind| {
        matches!(kind, SpecKind::Invariant(_) | SpecKind::Lemma { .. } | SpecKind::Progress { .. })
    };
    specs
        .filter(move |(spec, text)| !is_argument(&spec.kind) && text.kind != SpecKind::Helper)
        .map(|(spec, _)| &spec.function)
}

/// A node leaves the histories empty, so neither its rounds nor the claims about it may use them.
fn unread_histories(typed: &Typed, declared: &Adversary) -> Result<(), SortError> {
    for (_, field) in &declared.histories {
        let mentions = |e: &Expr| mentions_field(typed, e, &|name| name == field);
        let message = format!(
            "only the tools fill `{field}`, and a node leaves it empty; use it in an `#[invariant]`, \
             a `#[lemma]` or a `#[progress]`"
        );
        let roots = typed.round_functions().chain(claims_and_assumptions(typed));
        refuse(typed, roots, &mentions, &message)?;

        if let Some(restart) = Restart::of(typed) {
            let uses = |e: &Expr| mentions(e) && !restart.only_keeps(e);
            refuse(typed, [restart.function()], &uses, &message)?;
        }
    }
    Ok(())
}

/// What `restart` or its callees write to a ghost field would have no effect.
fn kept_ghosts(typed: &Typed) -> Result<(), SortError> {
    let Some(restart) = Restart::of(typed) else { return Ok(()) };
    let message = "a ghost field keeps its value in a restart; delete this assignment: a field \
                   with `#[restarts]` counts restarts by itself";
    refuse(typed, [restart.function()], &|e| restart.changes_ghost(e), message)
}
