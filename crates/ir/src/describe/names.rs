//! The IR refers to types, rounds and functions by their names without a path. These checks make
//! sure that each name has one meaning, and that every mark refers to something that the tools look
//! at.

use super::DescribeError;
use crate::components::written_name;
use crate::sorts::SortError;
use heardof_model::datum::Sort;
use heardof_model::ir::{Algorithm, Boundary, Function, Pos, Round, SpecKind, SpecText};
use std::collections::BTreeMap;

/// The first of these faults in an algorithm.
pub(crate) fn check(algorithm: &Algorithm) -> Result<(), DescribeError> {
    types(algorithm)?;
    rounds(&algorithm.rounds)?;
    check_requirement_names(algorithm).map_err(DescribeError::Sort)?;
    algorithm.specs.iter().try_for_each(|spec| mark(algorithm, spec))
}

/// Refuses two functions of a specification with one name, whatever their marks and origins.
/// Verdicts, the premises of a proof and proof records identify such a function by its name alone.
pub fn check_requirement_names(algorithm: &Algorithm) -> Result<(), SortError> {
    let mut known = BTreeMap::new();
    for second in &algorithm.specs {
        let Some(first) = known.insert(&second.name, second) else { continue };
        let origin = match first.problem.as_ref().or(second.problem.as_ref()) {
            Some(problem) => format!(", one of them in the problem `{problem}`"),
            None => String::new(),
        };

        // The problems come first, then the `#[spec]` block, and last what the tools add.
        let function = if first.problem.is_none() { &first.function } else { &second.function };
        return Err(SortError {
            function: function.name.clone(),
            at: place(function),
            message: format!(
                "two requirements are called `{}`{origin}; rename the one that you have written, \
                 or list fewer problems in `#[spec(..)]`",
                second.name
            ),
        });
    }
    Ok(())
}

/// Where the body of a function begins.
pub(crate) fn place(f: &Function) -> Pos {
    f.body.as_ref().map_or(Pos::default(), |body| body.at)
}

/// The function without the places of its parts.
pub(crate) fn anywhere(f: &Function) -> Function {
    let mut f = f.clone();
    if let Ok(body) = &mut f.body {
        body.walk_mut(&mut |e| e.at = Pos::default());
    }
    f
}

/// Removes the places from the functions of `heardof::signatures` and `heardof::roles`, because
/// they are not in the user's file.
pub(crate) fn unplace_library(algorithm: &mut Algorithm) {
    let Algorithm { functions, rounds, state, parameters, .. } = algorithm;
    for function in functions {
        if heardof_model::signatures::is_library(
            &function.name,
            rounds.iter().map(|round| &round.message).chain([&*state]),
        ) || heardof_model::roles::is_library(&function.name, parameters)
        {
            *function = anywhere(function);
        }
    }
}

/// An error at a function.
pub(crate) fn error(function: &Function, message: String) -> DescribeError {
    error_at(&function.name, place(function), message)
}

/// An error at a place in a function.
pub(crate) fn error_at(function: &str, at: Pos, message: String) -> DescribeError {
    DescribeError::Sort(SortError { function: function.to_string(), at, message })
}

/// The structs and enums of an algorithm, by their names.
pub(crate) fn types(algorithm: &Algorithm) -> Result<BTreeMap<&str, &Sort>, DescribeError> {
    let mut pending = algorithm.declared_sorts();
    let mut known: BTreeMap<&str, &Sort> = BTreeMap::new();
    while let Some(sort) = pending.pop() {
        match sort {
            Sort::Struct(_, fields) => pending.extend(fields.iter().map(|(_, sort)| sort)),
            Sort::Enum(_, variants) => {
                pending.extend(variants.iter().flat_map(|(_, fields)| fields).map(|(_, sort)| sort))
            }
            Sort::Tuple(items) => pending.extend(items),
            Sort::Option(item) | Sort::Set(item) => pending.push(item),
            Sort::Map(key, value) => pending.extend([&**key, &**value]),
            _ => {}
        }
        if let Sort::Struct(name, _) | Sort::Enum(name, _) = sort
            && !sort.is_of_std()
            && known.insert(name, sort).is_some_and(|other| other != sort)
        {
            let help = "give each its own name, also if one belongs to a component, and use a \
                        generic type with one list of arguments only";
            return Err(error(
                &algorithm.init,
                format!("two different types are called `{name}`; {help}"),
            ));
        }
    }
    Ok(known)
}

/// A round may occur twice in a phase, but two different rounds need two names.
fn rounds(rounds: &[Round]) -> Result<(), DescribeError> {
    let code = |r: &Round| {
        (r.message.clone(), anywhere(&r.send), anywhere(&r.update), r.ready.as_ref().map(anywhere))
    };
    for (k, round) in rounds.iter().enumerate() {
        if rounds[..k]
            .iter()
            .any(|earlier| earlier.name == round.name && code(earlier) != code(round))
        {
            return Err(error(
                &round.send,
                format!(
                    "two different rounds are called `{}`; give one of them another name",
                    round.name
                ),
            ));
        }
    }
    Ok(())
}

fn mark(algorithm: &Algorithm, spec: &SpecText) -> Result<(), DescribeError> {
    let fail = |message: String| Err(error(&spec.function, message));
    if let Some(problem) =
        spec.problem.as_ref().filter(|problem| !algorithm.problems.contains(problem))
    {
        return fail(format!(
            "the problem `{problem}` is a supertrait of a problem that is solved; add it to \
             `#[spec(..)]`"
        ));
    }
    if let SpecKind::Rank { goal, is_for_each } = &spec.kind {
        let has_goal = |other: &&SpecText| matches!(&other.kind, SpecKind::Rank { goal: of, .. } if of == goal);
        match algorithm.spec(goal).filter(|goal| goal.kind.is_goal()) {
            None => return fail(format!("`{goal}` is no `#[termination]` function")),
            Some(found) if *is_for_each && !found.kind.is_for_each() => {
                return fail(format!("the rank takes a process, but its goal `{goal}` takes none"));
            }
            Some(_) if algorithm.specs.iter().filter(has_goal).count() > 1 => {
                return fail(format!("`{goal}` has two ranks; combine them in a tuple"));
            }
            Some(_) => {}
        }
    }
    let named: &[String] = match &spec.kind {
        SpecKind::Lemma { rounds }
        | SpecKind::Fair { rounds, .. }
        | SpecKind::Invariant(Boundary::Before(rounds))
        | SpecKind::Liveness { rounds, .. }
        | SpecKind::Progress { before: rounds, .. } => rounds,
        _ => &[],
    };
    for name in named {
        match algorithm
            .rounds
            .iter()
            .rposition(|round| round.name == *name || round.name == written_name(name))
        {
            None => {
                return fail(format!(
                    "`{name}` does not identify a round of the phase; name a round of `Rounds` \
                     that has its own name"
                ));
            }
            // Waypoints lie between the rounds of a good phase.
            Some(0) if matches!(spec.kind, SpecKind::Progress { .. }) => {
                let help = "name a later round, or state it in the stage before or as an invariant";
                return fail(format!(
                    "`{}` is a waypoint before `{name}`, the first round of the phase; {help}",
                    spec.name
                ));
            }
            Some(_) => {}
        }
    }
    Ok(())
}
