//! Conditional compilation, as in an ordinary build: `test` and `doc` are off. Other conditions
//! depend on the build, and are errors.

use crate::attributes::is_harmless;
use heardof_syntax::Errors;
use proc_macro2::{TokenStream, TokenTree};
use syn::ext::IdentExt;
use syn::parse::Parser;
use syn::punctuated::Punctuated;
use syn::{Attribute, Data, DeriveInput, Fields, Meta, Token};

/// Expands `cfg_attr` and takes `cfg` off. Returns whether the code below these attributes is
/// compiled.
pub(crate) fn configure(attrs: &mut Vec<Attribute>, errors: &mut Errors) -> bool {
    let mut pending: Vec<Attribute> = attrs.drain(..).rev().collect();
    let mut undecided = vec![];
    while let Some(attr) = pending.pop() {
        let arguments =
            attr.meta.require_list().map(|list| list.tokens.clone()).unwrap_or_default();
        match attr.path().get_ident().map(|name| name.unraw().to_string()).as_deref() {
            Some("test") => return false,
            Some("cfg") => match only(arguments) {
                Some(true) => {}
                Some(false) => return false,
                None => undecided.push(attr),
            },
            Some("cfg_attr") => {
                let mut tokens = arguments.into_iter();
                let condition = evaluate(
                    &tokens.by_ref().take_while(|token| !is_comma(token)).collect::<Vec<_>>(),
                );
                let inner =
                    Punctuated::<Meta, Token![,]>::parse_terminated.parse2(tokens.collect());
                let inner = inner.map(|list| {
                    list.into_iter()
                        .map(|meta| Attribute { meta, ..attr.clone() })
                        .collect::<Vec<_>>()
                });
                match (condition, inner) {
                    (_, Err(error)) => errors.push(error),
                    (Some(true), Ok(inner)) => pending.extend(inner.into_iter().rev()),
                    (None, Ok(inner)) if !inner.iter().all(is_harmless) => undecided.push(attr),
                    _ => {}
                }
            }
            _ => attrs.push(attr),
        }
    }
    for attr in undecided {
        let help = "delete it, or move the code that depends on it to a file that is compiled";
        errors.add(
            attr,
            "only a build can evaluate this condition, and this file is read without a build",
            help,
        );
    }
    true
}

/// Removes the fields and variants that are not compiled, as rustc does before it runs a derive.
pub(crate) fn configure_members(input: &mut DeriveInput, errors: &mut Errors) {
    match &mut input.data {
        Data::Struct(data) => configure_fields(&mut data.fields, errors),
        Data::Enum(data) => {
            let variants = std::mem::take(&mut data.variants).into_iter();
            data.variants = variants
                .filter_map(|mut variant| configure(&mut variant.attrs, errors).then_some(variant))
                .collect();
            data.variants
                .iter_mut()
                .for_each(|variant| configure_fields(&mut variant.fields, errors));
        }
        Data::Union(_) => {}
    }
}

fn configure_fields(fields: &mut Fields, errors: &mut Errors) {
    let list = match fields {
        Fields::Named(fields) => &mut fields.named,
        Fields::Unnamed(fields) => &mut fields.unnamed,
        Fields::Unit => return,
    };
    *list = std::mem::take(list)
        .into_iter()
        .filter_map(|mut field| configure(&mut field.attrs, errors).then_some(field))
        .collect();
}

/// The value of a condition; `None` if it depends on the build or is malformed.
fn evaluate(condition: &[TokenTree]) -> Option<bool> {
    match condition {
        [TokenTree::Ident(name)] => match name.to_string().as_str() {
            "true" => Some(true),
            "false" | "test" | "doc" | "doctest" => Some(false),
            _ => None,
        },
        [TokenTree::Ident(name), TokenTree::Group(group)] => {
            // One operand with this value decides the result.
            let decisive = match name.to_string().as_str() {
                "not" => return only(group.stream()).map(|value| !value),
                "any" => true,
                "all" => false,
                _ => return None,
            };
            let values = operands(group.stream());
            if values.contains(&Some(decisive)) {
                Some(decisive)
            } else {
                (!values.contains(&None)).then_some(!decisive)
            }
        }
        _ => None,
    }
}

/// The value of a list with exactly one condition.
fn only(list: TokenStream) -> Option<bool> {
    if let [value] = operands(list).as_slice() { *value } else { None }
}

fn operands(list: TokenStream) -> Vec<Option<bool>> {
    let tokens: Vec<TokenTree> = list.into_iter().collect();
    tokens.split(is_comma).filter(|condition| !condition.is_empty()).map(evaluate).collect()
}

fn is_comma(token: &TokenTree) -> bool {
    matches!(token, TokenTree::Punct(punct) if punct.as_char() == ',')
}
