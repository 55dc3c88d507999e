//! Rust source of functions of a specification, translated to IR as the reader does it.
//!
//! Inference writes only Rust, so what it proves is what it prints.

use heardof_core::ir::ascription::{Ascription, Subject};
use heardof_core::ir::{Boundary, Function, Pos, Speaks, SpecKind, SpecText, text};
use heardof_syntax::Errors;
use heardof_syntax::lower::{self, Item, Rules, Sibling};
use heardof_syntax::visit::Visit;
use syn::punctuated::Punctuated;
use syn::{Attribute, Ident, ItemFn, Meta, Token};

/// The most stages of progress that inference writes.
pub(crate) const MAX_STAGES: usize = 4;

/// Reads functions that are marked `#[invariant]`, `#[lemma]` or `#[progress]`. One without a mark
/// becomes a property.
///
/// # Errors
/// What is wrong with the first function that cannot be read.
pub(crate) fn read(source: &str) -> Result<Vec<SpecText>, String> {
    let file = syn::parse_file(source).map_err(|error| error.to_string())?;
    let function = |item: &syn::Item| match item {
        syn::Item::Fn(function) => spec(function),
        _ => Err("expected a function".into()),
    };
    file.items.iter().map(function).collect()
}

fn spec(item: &ItemFn) -> Result<SpecText, String> {
    let mut calls = OwnCalls(Rules::of(Item::Spec));
    calls.visit_block(&item.block);

    let mut errors = Errors::default();
    let lowered = lower::function(&item.sig, &item.block, None, &calls.0, &mut errors);
    if let Some(error) = errors.into_iter().next() {
        return Err(error.to_string());
    }
    let mut functions = text::parse_functions(&lowered.text).map_err(|error| error.to_string())?;
    let mut function = functions.pop().ok_or("expected a body")?;
    // Other ascriptions mark borrows and the types of the systems. The positions are in no file.
    function.body.iter_mut().for_each(|body| {
        body.remove_ascriptions(&|ascription| !is_integer(ascription));
        body.walk_mut(&mut |e| e.at = Pos::default());
    });
    let kind = item.attrs.first().map_or(Some(SpecKind::Property), mark);
    let kind = kind.ok_or_else(|| {
        format!("`{}`: expected `#[invariant]`, `#[lemma]` or `#[progress]`", function.name)
    })?;
    Ok(spec_text(kind, function))
}

/// A function of a specification, about one state or about two.
pub(crate) fn spec_text(kind: SpecKind, function: Function) -> SpecText {
    let name = function.name.clone();
    let speaks = if function.params.len() == 2 { Speaks::Step } else { Speaks::State };
    SpecText { name, kind, speaks, problem: None, doc: String::new(), function }
}

/// Whether it gives a literal or a conversion its type.
fn is_integer(ascription: &Ascription) -> bool {
    let Ascription::Type(Subject::Value, written) = ascription else { return false };
    matches!(written.strip_prefix(['u', 'i']), Some("8" | "16" | "32" | "64" | "size"))
}

/// Takes each `Self::f` for a helper of the block. The types show later whether there is one.
struct OwnCalls(Rules);

impl Visit<'_> for OwnCalls {
    fn visit_path(&mut self, path: &syn::Path) {
        if path.segments.len() == 2 && path.segments[0].ident == "Self" {
            self.0.siblings.insert(path.segments[1].ident.to_string(), Sibling::Function);
        }
    }
}

/// The marks that inference writes.
fn mark(attribute: &Attribute) -> Option<SpecKind> {
    let rounds = |list: &syn::MetaList| {
        let names = list.parse_args_with(Punctuated::<Ident, Token![,]>::parse_terminated).ok()?;
        Some(names.iter().map(Ident::to_string).collect::<Vec<String>>())
    };
    let argument = match &attribute.meta {
        Meta::List(list) => Some(list.parse_args::<Meta>().ok()?),
        _ => None,
    };
    Some(match (attribute.path().get_ident()?.to_string().as_str(), argument) {
        ("invariant", None) => SpecKind::Invariant(Boundary::Phase),
        ("invariant", Some(Meta::Path(path))) if path.is_ident("always") => {
            SpecKind::Invariant(Boundary::Always)
        }
        ("invariant", Some(Meta::List(list))) if list.path.is_ident("before") => {
            SpecKind::Invariant(Boundary::Before(rounds(&list)?))
        }
        ("lemma", None) => SpecKind::Lemma { rounds: vec![] },
        ("lemma", Some(Meta::List(list))) if list.path.is_ident("rounds") => {
            SpecKind::Lemma { rounds: rounds(&list)? }
        }
        ("progress", Some(Meta::NameValue(stage))) if stage.path.is_ident("stage") => {
            let syn::Expr::Lit(syn::ExprLit { lit: syn::Lit::Int(number), .. }) = stage.value
            else {
                return None;
            };
            // Stage 0 would be an assumption of stage 1.
            let stage =
                number.base10_parse().ok().filter(|stage| (1..=MAX_STAGES).contains(stage))?;
            SpecKind::Progress { stage, before: vec![] }
        }
        _ => return None,
    })
}

/// A field as it is written after a dot.
pub(crate) fn member(name: &str) -> String {
    let is_keyword = syn::parse_str::<syn::Member>(name).is_err();
    if is_keyword { format!("r#{name}") } else { name.into() }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_keyword_is_a_raw_field() {
        assert_eq!(["type", "0", "vote"].map(member), ["r#type", "0", "vote"]);
    }

    #[test]
    fn a_conversion_keeps_its_type() {
        let body = |to: &str| {
            let source = format!("fn f(s: &System<Self>) -> bool {{ s.n() as {to} > 0 }}");
            read(&source).expect("it is in the subset").remove(0).function.body
        };
        assert_ne!(body("u8"), body("u64"));
    }

    #[test]
    fn only_claims_are_read() {
        let kind = |mark: &str| {
            read(&format!("{mark} pub fn f(s: &System<Self>) -> bool {{ true }}"))
                .map(|specs| specs[0].kind.clone())
        };
        assert_eq!(
            kind("#[invariant(before(A, B))]"),
            Ok(SpecKind::Invariant(Boundary::Before(vec!["A".into(), "B".into()])))
        );
        assert_eq!(kind("#[lemma]"), Ok(SpecKind::Lemma { rounds: vec![] }));
        assert_eq!(
            kind("#[progress(stage = 2)]"),
            Ok(SpecKind::Progress { stage: 2, before: vec![] })
        );
        assert!(
            [
                "#[progress(stage = 0)]",
                "#[liveness]",
                "#[safety]",
                "#[resilience]",
                "#[invariant(never)]",
                "struct A;"
            ]
            .iter()
            .all(|mark| kind(mark).is_err())
        );
    }
}
