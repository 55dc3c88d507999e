//! The digest of what a proof is about: code, types, specification and components, without comments
//! and positions.
//!
//! `prove` reads `Raft<C>` with `u64` as `C`, and a log links it with `Batches`. The IR has only the
//! resulting sorts. So a record lists the *places* that have `u64`, and the comparison puts `u64`
//! back where the linked algorithm has its own argument in such a place. Places number the nodes of
//! all sorts and the bytes of all written types, in the proved algorithm.

use super::Cause;
use super::arguments::{Argument, general, is_numeric};
use heardof_core::Sort;
use heardof_core::ir::ascription::Ascription;
use heardof_core::ir::encoding::ascription_prefix;
use heardof_core::ir::sorts::{Ty, spell_out_types};
use heardof_core::ir::typed::Typed;
use heardof_core::ir::{Algorithm, Expr, ExprNode};
use heardof_core::value::digest_bytes;

/// A type parameter that was proved with its [general] argument.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(super) struct Generic {
    pub(super) name: String,
    pub(super) places: Vec<usize>,
}

/// How the written types of an algorithm enter its digest.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Spelling {
    /// As in the records of 0.1.4. Reader and macros may differ in it.
    Written,
    Inferred,
}

/// The digest of a proved algorithm, and the type parameters that may have other arguments.
pub(super) fn identify(algorithm: &Algorithm) -> (u64, Vec<Generic>) {
    let mut parts = parts(algorithm, Spelling::Inferred);
    let mut generics = vec![];
    for (name, bounds, sort) in &algorithm.generics {
        if *sort == general(bounds) {
            generics.push(Generic { name: name.clone(), places: places(&mut parts, sort) });
        }
    }
    (digest(&parts), generics)
}

/// Succeeds if `algorithm` is an instance of the one for which [`identify`] has returned these.
pub(super) fn compare(
    algorithm: &Algorithm,
    spelling: Spelling,
    proved: u64,
    generics: &[Generic],
) -> Result<(), Cause> {
    let mut replacements = vec![];
    let mut mismatch = Cause::Edited;
    for (name, bounds, linked) in &algorithm.generics {
        let general = general(bounds);
        match generics.iter().find(|generic| generic.name == *name) {
            _ if *linked == general => {}
            Some(Generic { places, .. }) => {
                let new = general.clone();
                replacements.push(Replacement { name, bounds, places, linked, general, new });
            }
            None => mismatch = Cause::TypeArgument(name.clone()),
        }
    }

    let parts = parts(algorithm, spelling);
    if digest(&replaced(&parts, &replacements)) != proved {
        return Err(mismatch);
    }

    let opaque = Sort::Struct("HeardofOpaque", vec![]);
    let with_opaque = |is_chosen: &dyn Fn(&Sort) -> bool| {
        let mut replacements = replacements.clone();
        let chosen = replacements.iter_mut().filter(|each| is_chosen(each.linked));
        chosen.for_each(|each| each.new = opaque.clone());
        replaced(&parts, &replacements)
    };
    for &Replacement { name, bounds, linked, .. } in &replacements {
        let argument = Argument { bounds, sort: linked };
        if !argument.is_covered(&parts, &opaque, &|| with_opaque(&|sort| sort == linked)) {
            return Err(Cause::TypeArgument(name.into()));
        }
    }

    // With `u8` as the argument, a counter that was narrowed from `u64` to `u8` looks like a use of
    // the parameter. But no code that calculates with it is well typed for an opaque type.
    let is_narrowed = replacements.iter().any(|each| is_numeric(each.linked))
        && with_opaque(&is_numeric).iter().any(|part| Typed::new(part).is_err());
    if is_narrowed { Err(Cause::Edited) } else { Ok(()) }
}

/// The algorithm and its components at any depth, without what follows from the rest.
fn parts(algorithm: &Algorithm, spelling: Spelling) -> Vec<Algorithm> {
    let mut own = algorithm.bare();
    if spelling == Spelling::Inferred {
        spell_out_types(&mut own);
    }
    own.components.clear();
    for_each_expression(&mut own, &mut |e| {
        if let ExprNode::Lambda(closure) = &mut e.node {
            closure.sorts.clear();
        }
    });

    let mut all = vec![own];
    for component in &algorithm.components {
        all.extend(parts(&component.algorithm, spelling));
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
        let mut adversary = Sort::Unit;
        let mut pending = declared_sorts(part, &mut adversary);
        while let Some(sort) = pending.pop() {
            places.extend((sort == wanted).then_some(next));
            next += 1;
            pending.extend(inner_sorts(sort));
        }

        for_each_written_type(part, &mut |skipped, text| {
            next += skipped;
            places.extend(text.match_indices(&name).map(|(offset, _)| next + offset));
            next += text.len();
        });
    }
    places
}

/// Puts `new` into those `places` that have `linked`. The proved algorithm has `general` there.
#[derive(Clone)]
struct Replacement<'a> {
    name: &'a str,
    bounds: &'a str,
    places: &'a [usize],
    linked: &'a Sort,
    general: Sort,
    new: Sort,
}

fn replaced(parts: &[Algorithm], replacements: &[Replacement<'_>]) -> Vec<Algorithm> {
    let mut parts = parts.to_vec();
    let at = |place: usize| replacements.iter().filter(move |each| each.places.contains(&place));
    let mut next = 0;
    for part in &mut parts {
        let mut adversary = Sort::Unit;
        let mut pending = declared_sorts(part, &mut adversary);
        while let Some(sort) = pending.pop() {
            if let Some(found) = at(next).find(|each| each.linked == sort) {
                sort.clone_from(&found.new);
                next += node_count(&mut found.general.clone());
            } else {
                next += 1;
                pending.extend(inner_sorts(sort));
            }
        }

        for_each_written_type(part, &mut |skipped, text| {
            next += skipped;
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
    parts
}

/// The rest of `text`, if it begins with the whole name of this type.
fn after_type<'a>(text: &'a str, sort: &Sort) -> Option<&'a str> {
    text.strip_prefix(&written(sort)).filter(|rest| !rest.starts_with(char::is_alphanumeric))
}

/// A type as the code of a flattened component names it.
fn written(sort: &Sort) -> String {
    Ty::of(sort).to_string()
}

/// In the order of the encoding, which has one more sort for a declared `adversary`.
fn declared_sorts<'a>(algorithm: &'a mut Algorithm, adversary: &'a mut Sort) -> Vec<&'a mut Sort> {
    let adversary = algorithm.adversary.is_some().then_some(adversary);
    let Algorithm {
        generics,
        own_types,
        imported_types,
        state,
        fields,
        parameters,
        request,
        input,
        rounds,
        ..
    } = algorithm;
    let mut sorts = vec![state, parameters, request, input];
    sorts.extend(generics.iter_mut().map(|(.., sort)| sort));
    sorts.extend(adversary.into_iter().chain(own_types).chain(imported_types));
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

/// `change` also gets the number of bytes that the encoding has before the type.
fn for_each_written_type(algorithm: &mut Algorithm, change: &mut dyn FnMut(usize, &mut String)) {
    for_each_expression(algorithm, &mut |e| {
        if let ExprNode::Ascribe(Ascription::Type(subject, written), _) = &mut e.node {
            change(ascription_prefix(subject).len(), written);
        }
    });
}

fn for_each_expression(algorithm: &mut Algorithm, change: &mut dyn FnMut(&mut Expr)) {
    algorithm.bodies_mut().for_each(|body| body.walk_mut(change));
}
