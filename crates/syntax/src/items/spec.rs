//! `#[spec(Consensus)] impl P { .. }`: the specification of an algorithm;
//! `#[problem] trait Consensus: Process { .. }`: one that many algorithms take over. Marked
//! functions are formulas; unmarked ones are helpers of the block, or methods that an algorithm
//! gives by `#[pure] impl Consensus for ..`.

use super::{Read, standard, wrong_item};
use crate::errors::Errors;
use crate::lower::{self, Item as Place, Lowered, Outer, Rules, Sibling};
use crate::parse::attrs::{KnownAttributes, NoCfg, doc, take_native};
use crate::parse::marks::{Mark, Taken, take_mark};
use crate::valid;
use crate::visit::Visit;
use proc_macro2::TokenStream;
use std::collections::BTreeMap;
use syn::ext::IdentExt;
use syn::parse::Parser;
use syn::punctuated::Punctuated;
use syn::{
    Attribute, Block, Ident, ImplItem, Item, ItemImpl, ItemTrait, Path, Signature, Token,
    TraitItem, Type, TypeParamBound, WherePredicate,
};

const SPEC: &str =
    "write it above `impl State { .. }`, with the problems solved: `#[spec(Consensus)]`";
const PROBLEM: &str = "write it above `pub trait Name: Process { .. }`";

/// The specification of an algorithm.
pub struct Spec {
    /// The item, without marks.
    pub item: ItemImpl,
    /// The problems it takes over.
    pub problems: Vec<Path>,
    /// The marked functions.
    pub marked: Vec<Marked>,
    /// The texts of the others.
    pub helpers: Vec<Lowered>,
}

/// A specification that many algorithms take over.
pub struct Problem {
    /// The item, without marks.
    pub item: ItemTrait,
    /// The marked functions.
    pub marked: Vec<Marked>,
}

/// A marked function.
pub struct Marked {
    /// Its signature.
    pub sig: Signature,
    /// Its mark.
    pub mark: Mark,
    /// Its documentation.
    pub doc: String,
    /// Its text.
    pub text: Lowered,
}

/// A function of a block without its marks.
struct Part {
    sig: Signature,
    /// The mark, if it is good.
    mark: Option<Mark>,
    /// Whether a mark, good or bad, was on it.
    marked: bool,
    native: Option<String>,
    body: Option<Block>,
    doc: String,
}

impl Part {
    /// Takes marks and `#[native]` off the attributes; `fits` looks at the arguments of a good
    /// mark.
    fn new(
        sig: &Signature,
        attrs: &mut Vec<Attribute>,
        body: Option<&Block>,
        fits: impl FnOnce(&Mark, &mut Errors) -> bool,
        errors: &mut Errors,
    ) -> Part {
        let native = take_native(attrs, errors);
        let (mark, marked) = match take_mark(attrs, errors) {
            Taken::Mark(mark) => (Some(mark).filter(|m| fits(m, errors)), true),
            Taken::Wrong => (None, true),
            Taken::Nothing => (None, false),
        };
        Part { sig: sig.clone(), mark, marked, native, body: body.cloned(), doc: doc(attrs) }
    }
}

fn with_text(parts: &[Part]) -> Vec<Ident> {
    parts
        .iter()
        .filter(|part| part.native.is_none() && part.body.is_some())
        .map(|part| part.sig.ident.clone())
        .collect()
}

/// Which functions of a block may be called, and how.
fn siblings(parts: &[Part]) -> BTreeMap<String, Sibling> {
    let sibling = |p: &Part| match p.marked {
        true => Sibling::Marked,
        false if p.sig.receiver().is_some() => Sibling::Method,
        false => Sibling::Function,
    };
    parts.iter().map(|p| (p.sig.ident.unraw().to_string(), sibling(p))).collect()
}

/// Reads the item below `#[spec(..)]`.
pub fn spec(args: &TokenStream, item: Item, errors: &mut Errors) -> Read<Spec> {
    let problems = problems(args, errors);
    let mut item = match item {
        Item::Impl(item) if item.trait_.is_none() => item,
        other => {
            wrong_item("spec", &other, SPEC, errors);
            return Err(Box::new(other));
        }
    };
    let native = take_native(&mut item.attrs, errors);
    NoCfg(errors).visit_item_impl(&item);
    let mut parts: Vec<Part> = vec![];
    for function in &mut item.items {
        if let ImplItem::Fn(f) = function {
            let fits = |m: &Mark, errors: &mut Errors| valid::arguments(m, &f.sig, errors);
            let part = Part::new(&f.sig, &mut f.attrs, Some(&f.block), fits, errors);
            parts.push(Part { native: part.native.or(native.clone()), ..part });
        }
    }
    valid::members(&item, Place::Spec, with_text(&parts), errors);
    let rules = Rules { item: Place::Spec, siblings: siblings(&parts) };
    for part in parts.iter().filter(|p| !p.marked) {
        valid::free_name(&part.sig.ident, part.sig.receiver().is_some(), errors);
    }
    let texts = texts(
        Outer { generics: &item.generics, ty: Some(&item.self_ty) },
        &parts,
        |_| true,
        &rules,
        errors,
    );
    let calls: Vec<(Ident, Vec<String>)> = parts
        .iter()
        .zip(&texts)
        .filter(|(p, _)| !p.marked)
        .map(|(p, t)| (p.sig.ident.clone(), t.calls.clone()))
        .collect();
    valid::no_cycles(&calls, errors);
    let (marked, helpers) = sorted(parts, texts);
    Ok(Spec { item, problems, marked, helpers })
}

fn problems(args: &TokenStream, errors: &mut Errors) -> Vec<Path> {
    match Punctuated::<Path, Token![,]>::parse_terminated.parse2(args.clone()) {
        Ok(paths) => paths.into_iter().collect(),
        Err(_) => {
            errors.add(
                args,
                "`#[spec]` takes the names of problems",
                "write `#[spec(Consensus)]`, or `#[spec]` for none",
            );
            vec![]
        }
    }
}

fn texts(
    outer: Outer<'_>,
    parts: &[Part],
    wanted: impl Fn(&Part) -> bool,
    rules: &Rules,
    errors: &mut Errors,
) -> Vec<Lowered> {
    let text = |p: &Part| {
        let body = p.body.as_ref().filter(|_| wanted(p));
        body.map(|b| lower::member(outer, &p.sig, b, p.native.as_deref(), rules, errors))
            .unwrap_or_default()
    };
    parts.iter().map(text).collect()
}

/// The functions with a good mark, and the texts of those without any.
fn sorted(parts: Vec<Part>, texts: Vec<Lowered>) -> (Vec<Marked>, Vec<Lowered>) {
    let (mut marked, mut helpers) = (vec![], vec![]);
    for (part, text) in parts.into_iter().zip(texts) {
        match part.mark {
            Some(mark) => marked.push(Marked { sig: part.sig, mark, doc: part.doc, text }),
            None if !part.marked => helpers.push(text),
            None => {}
        }
    }
    (marked, helpers)
}

/// Reads the item below `#[problem]`.
pub fn problem(args: &TokenStream, item: Item, errors: &mut Errors) -> Read<Problem> {
    valid::no_arguments("problem", args, errors);
    let Item::Trait(mut item) = item else {
        wrong_item("problem", &item, PROBLEM, errors);
        return Err(Box::new(item));
    };
    standard::expand(&mut item, errors);
    NoCfg(errors).visit_item_trait(&item);
    if take_native(&mut item.attrs, errors).is_some() {
        errors.add(
            &item.ident,
            "a problem cannot be native",
            "write `#[native(\"why\")]` on single functions of it",
        );
    }
    if !item.generics.params.is_empty() {
        errors.add(
            &item.generics,
            "a problem cannot have generic parameters",
            "use associated types",
        );
    }
    let mut parts: Vec<Part> = vec![];
    for function in &mut item.items {
        let TraitItem::Fn(f) = function else { continue };
        let fits =
            |m: &Mark, errors: &mut Errors| of_a_problem(m, &f.sig, f.default.is_some(), errors);
        let part = Part::new(&f.sig, &mut f.attrs, f.default.as_ref(), fits, errors);
        let is_provided = provided_method(&item.ident).is_some_and(|name| part.sig.ident == name);
        if !part.marked && part.body.is_some() && !is_provided {
            let help = "mark it, delete its body, or write a free `#[pure] fn`";
            errors.add(&part.sig.ident, "an unmarked function of a problem has a body", help);
        }
        if !part.marked {
            valid::free_name(&part.sig.ident, part.sig.receiver().is_some(), errors);
        }
        parts.push(part);
    }
    KnownAttributes::new(with_text(&parts), errors).visit_item_trait(&item);
    for member in item.items.iter().filter(|member| matches!(member, TraitItem::Verbatim(_))) {
        errors.add(
            member,
            "the tools cannot read this member of a problem",
            "write the code that it expands to",
        );
    }
    let mut rules = Rules { item: Place::Problem, siblings: siblings(&parts) };
    // An attribute cannot see the functions of a supertrait, so it knows those of the library.
    if supertraits(&item).iter().any(|path| path.is_ident("Linearizable")) {
        for inherited in ["initial_object", "execute", "is_refusal"] {
            rules.siblings.entry(inherited.into()).or_insert(Sibling::Function);
        }
    }
    let texts =
        texts(Outer { generics: &item.generics, ty: None }, &parts, |p| p.marked, &rules, errors);
    let (marked, _) = sorted(parts, texts);
    Ok(Problem { item, marked })
}

/// The method of a problem of the library that has a default, which the tools know.
pub fn provided_method(problem: &Ident) -> Option<&'static str> {
    let provided = [("Linearizable", "is_refusal"), ("AtomicObject", "read_position")];
    provided.into_iter().find(|(name, _)| problem == name).map(|(_, method)| method)
}

/// The supertraits of a trait, including those in `where Self: ..`.
pub fn supertraits(item: &ItemTrait) -> Vec<&Path> {
    let predicates = item.generics.where_clause.iter().flat_map(|clause| &clause.predicates);
    let of_self = predicates.filter_map(|predicate| match predicate {
        WherePredicate::Type(predicate) if matches!(&predicate.bounded_ty, Type::Path(ty) if ty.path.is_ident("Self")) => {
            Some(&predicate.bounds)
        }
        _ => None,
    });
    let bounds = item.supertraits.iter().chain(of_self.flatten());
    bounds
        .filter_map(
            |bound| if let TypeParamBound::Trait(bound) = bound { Some(&bound.path) } else { None },
        )
        .collect()
}

fn of_a_problem(mark: &Mark, sig: &Signature, has_body: bool, errors: &mut Errors) -> bool {
    if let Some(round) = mark.kind.rounds().first() {
        errors.add(
            round,
            "a problem cannot refer to rounds",
            "state it in the `#[spec]` block of an algorithm",
        );
        return false;
    }
    if !has_body {
        errors.add(&sig.ident, "a marked function of a problem has no body", "write the formula");
        return false;
    }
    valid::arguments(mark, sig, errors)
}
