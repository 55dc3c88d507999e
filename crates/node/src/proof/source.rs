//! The digest of what a proof is about: code, types, specification and components, without comments
//! and positions.
//!
//! `prove` reads `Raft<C>` with `u64` as `C`, and a log links it with `Batches`. The IR has only the
//! resulting sorts. So a record lists the *places* that have `u64`, and the comparison puts `u64`
//! back where the linked algorithm has its own argument in such a place. Places number the nodes of
//! all sorts and the bytes of all written types, in the proved algorithm.

use heardof_core::Sort;
use heardof_core::ir::ascription::Ascription;
use heardof_core::ir::components::Component;
use heardof_core::ir::local::COMPONENT;
use heardof_core::ir::sorts::Ty;
use heardof_core::ir::typed::Typed;
use heardof_core::ir::{Algorithm, Expr, ExprNode};
use heardof_core::value::digest_bytes;

/// A type parameter that was proved with its [general] argument.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(super) struct Generic {
    pub(super) name: String,
    pub(super) places: Vec<usize>,
}

/// The digest of a proved algorithm, and the type parameters that may have other arguments.
pub(super) fn identify(algorithm: &Algorithm) -> (u64, Vec<Generic>) {
    let mut parts = parts(algorithm);
    let mut generics = vec![];
    for (name, bounds, sort) in algorithm.type_parameters() {
        if *sort == general(bounds) {
            generics.push(Generic { name: name.clone(), places: places(&mut parts, sort) });
        }
    }
    (digest(&parts), generics)
}

/// Whether `algorithm` is an instance of the one for which [`identify`] has returned these.
pub(super) fn matches(algorithm: &Algorithm, proved: u64, generics: &[Generic]) -> bool {
    let mut replacements = vec![];
    for (name, bounds, linked) in algorithm.type_parameters() {
        let general = general(bounds);
        if let Some(places) = free_places(name, bounds, linked, generics)
            && *linked != general
        {
            replacements.push(Replacement { places, linked, new: general.clone(), general });
        }
    }

    let mut parts = parts(algorithm);
    let mut restored = parts.clone();
    replace(&mut restored, &replacements);
    if digest(&restored) != proved {
        return false;
    }

    // With `u8` as the argument, a counter that was narrowed from `u64` to `u8` looks like a use of
    // the parameter. But no code that calculates with it is well typed for an opaque type.
    let mut numbers = replacements.iter_mut().filter(|each| is_numeric(each.linked)).peekable();
    if numbers.peek().is_none() {
        return true;
    }
    numbers.for_each(|each| each.new = Sort::Struct("HeardofOpaque", vec![]));
    replace(&mut parts, &replacements);
    parts.iter().all(|part| Typed::new(part).is_ok())
}

/// A type parameter that must have the argument of the proof.
pub(super) fn fixed_type_parameter(algorithm: &Algorithm, generics: &[Generic]) -> Option<String> {
    let mut parameters = algorithm.type_parameters();
    let fixed = parameters.find(|(name, bounds, sort)| {
        *sort != general(bounds) && free_places(name, bounds, sort, generics).is_none()
    });
    fixed.map(|(name, ..)| name.clone())
}

/// The argument whose proof covers all others. Generic code only copies and compares values, and
/// those of a run can be numbered in order. Of a semilattice the prover uses only the laws.
fn general(bounds: &str) -> Sort {
    let number = Sort::Word("u64");
    if has_bound(bounds, "JoinSemilattice") { Sort::Set(Box::new(number)) } else { number }
}

/// The places of a type parameter, if the proof covers the argument `linked`.
fn free_places<'a>(
    name: &str,
    bounds: &str,
    linked: &Sort,
    generics: &'a [Generic],
) -> Option<&'a [usize]> {
    // The default of `u64` is its least value. So is the empty text, but not the default of `i64`.
    let compares_default =
        has_bound(bounds, "Default") && ["Ord", "PartialOrd"].iter().any(|b| has_bound(bounds, b));
    let generic = generics.iter().find(|generic| generic.name == name)?;
    (!compares_default || *linked == Sort::Text).then_some(&generic.places)
}

fn has_bound(bounds: &str, name: &str) -> bool {
    bounds.split(|c: char| !c.is_alphanumeric()).any(|word| word == name)
}

fn is_numeric(sort: &Sort) -> bool {
    match sort {
        Sort::Set(element) => is_numeric(element),
        _ => matches!(sort, Sort::Nat | Sort::Word(_)),
    }
}

/// The algorithm and its components at any depth, without what follows from the rest.
fn parts(algorithm: &Algorithm) -> Vec<Algorithm> {
    let mut own = algorithm.bare();
    own.generics.retain(|(name, ..)| name != COMPONENT);
    for_each_expression(&mut own, &mut |e| {
        if let ExprNode::Lambda(closure) = &mut e.node {
            closure.sorts.clear();
        }
    });

    let mut all = vec![own];
    for component in Component::all(algorithm) {
        all.extend(parts(&component.algorithm));
    }
    all
}

fn digest(parts: &[Algorithm]) -> u64 {
    let mut bytes = vec![];
    for part in parts {
        bytes.extend(part.digest().to_le_bytes());
        bytes.push(part.transferable.into());
    }
    digest_bytes(&bytes)
}

/// The places that have this sort.
fn places(parts: &mut [Algorithm], wanted: &Sort) -> Vec<usize> {
    let name = written(wanted);
    let mut places = vec![];
    let mut next = 0;
    for part in parts {
        let mut pending = declared_sorts(part);
        while let Some(sort) = pending.pop() {
            places.extend((sort == wanted).then_some(next));
            next += 1;
            pending.extend(inner_sorts(sort));
        }

        for_each_written_type(part, &mut |text| {
            places.extend(text.match_indices(&name).map(|(offset, _)| next + offset));
            next += text.len();
        });
    }
    places
}

/// Puts `new` into those `places` that have `linked`. The proved algorithm has `general` there.
struct Replacement<'a> {
    places: &'a [usize],
    linked: &'a Sort,
    general: Sort,
    new: Sort,
}

fn replace(parts: &mut [Algorithm], replacements: &[Replacement<'_>]) {
    let at = |place: usize| replacements.iter().filter(move |each| each.places.contains(&place));
    let mut next = 0;
    for part in parts {
        let mut pending = declared_sorts(part);
        while let Some(sort) = pending.pop() {
            if let Some(found) = at(next).find(|each| each.linked == sort) {
                sort.clone_from(&found.new);
                next += node_count(&mut found.general.clone());
            } else {
                next += 1;
                pending.extend(inner_sorts(sort));
            }
        }

        for_each_written_type(part, &mut |text| {
            let old = std::mem::take(text);
            let mut rest = old.as_str();
            while let Some(first) = rest.chars().next() {
                let found = at(next).find_map(|each| Some((each, after_type(rest, each.linked)?)));
                if let Some((found, after)) = found {
                    text.push_str(&written(&found.new));
                    next += written(&found.general).len();
                    rest = after;
                } else {
                    text.push(first);
                    next += first.len_utf8();
                    rest = &rest[first.len_utf8()..];
                }
            }
        });
    }
}

/// The rest of `text`, if it begins with the whole name of this type.
fn after_type<'a>(text: &'a str, sort: &Sort) -> Option<&'a str> {
    text.strip_prefix(&written(sort)).filter(|rest| !rest.starts_with(char::is_alphanumeric))
}

/// A type as the code of a flattened component names it.
fn written(sort: &Sort) -> String {
    Ty::of(sort).to_string()
}

fn declared_sorts(algorithm: &mut Algorithm) -> Vec<&mut Sort> {
    let Algorithm { generics, state, fields, parameters, request, input, rounds, .. } = algorithm;
    let mut sorts = vec![state, parameters, request, input];
    sorts.extend(generics.iter_mut().map(|(.., sort)| sort));
    sorts.extend(fields.iter_mut().map(|field| &mut field.sort));
    sorts.extend(rounds.iter_mut().map(|round| &mut round.message));
    sorts
}

fn inner_sorts(sort: &mut Sort) -> Vec<&mut Sort> {
    match sort {
        Sort::Option(item) | Sort::Set(item) => vec![item],
        Sort::Map(key, value) => vec![key, value],
        Sort::Tuple(items) => items.iter_mut().collect(),
        Sort::Struct(_, fields) => fields.iter_mut().map(|(_, sort)| sort).collect(),
        Sort::Enum(_, variants) => {
            variants.iter_mut().flat_map(|(_, fields)| fields).map(|(_, sort)| sort).collect()
        }
        _ => vec![],
    }
}

fn node_count(sort: &mut Sort) -> usize {
    1 + inner_sorts(sort).into_iter().map(node_count).sum::<usize>()
}

fn for_each_written_type(algorithm: &mut Algorithm, change: &mut dyn FnMut(&mut String)) {
    for_each_expression(algorithm, &mut |e| match &mut e.node {
        ExprNode::Call(name, _) if Ascription::named(name).is_some() => change(name),
        _ => {}
    });
}

fn for_each_expression(algorithm: &mut Algorithm, change: &mut dyn FnMut(&mut Expr)) {
    for body in algorithm.all_functions_mut().filter_map(|function| function.body.as_mut().ok()) {
        body.walk_mut(change);
    }
}
