//! `#[derive(State)]`: the fields with their marks, parameters, requests, documentation.

use super::Shape;
use crate::errors::Errors;
use crate::parse::attrs::doc;
use proc_macro2::Ident;
use syn::ext::IdentExt;
use syn::{Attribute, Data, DeriveInput, Fields, Meta, Type, parse_quote};

/// The state of a process.
pub struct State {
    /// The type as a value.
    pub shape: Shape,
    /// The type in `#[parameters(Q)]`; `()` without.
    pub parameters: Type,
    /// The type in `#[requests(C)]`; `()` without.
    pub request: Type,
    /// The fields.
    pub fields: Vec<StateField>,
    /// The documentation.
    pub doc: String,
}

/// A field of the state.
pub struct StateField {
    /// Its name in the item.
    pub ident: Ident,
    /// The same as text.
    pub name: String,
    /// Its type.
    pub ty: Type,
    /// Marked `#[output]`.
    pub output: bool,
    /// Marked `#[ghost]`, `#[sent(..)]` or `#[restarts]`.
    pub ghost: bool,
}

/// Reads the type below `#[derive(State)]`; `None` if it is not even a value.
pub fn state(input: &DeriveInput, errors: &mut Errors) -> Option<State> {
    let shape = Shape::new(input, errors)?;
    misplaced(&input.attrs, &["output", "ghost", "sent", "restarts"], "a field", errors);
    let parameters = associated(&input.attrs, "parameters", "Thresholds", errors);
    let request = associated(&input.attrs, "requests", "Command", errors);
    Some(State {
        shape,
        parameters,
        request,
        fields: fields(input, errors),
        doc: doc(&input.attrs),
    })
}

fn is_called(attr: &Attribute, name: &str) -> bool {
    attr.path().get_ident().is_some_and(|ident| ident.unraw() == name)
}

/// Reports attributes of the derive that rustc accepts here, and that would have no effect.
fn misplaced(attrs: &[Attribute], names: &[&str], place: &str, errors: &mut Errors) {
    for attr in attrs.iter().filter(|attr| names.iter().any(|name| is_called(attr, name))) {
        errors.add(attr, format!("this attribute belongs on {place}"), "move it there");
    }
}

fn associated(attrs: &[Attribute], name: &str, example: &str, errors: &mut Errors) -> Type {
    let mut found: Option<Type> = None;
    for attr in attrs.iter().filter(|attr| is_called(attr, name)) {
        if found.is_some() {
            errors.add(
                attr,
                format!("a second `#[{name}]`"),
                "put all of them into one struct with `#[derive(Data)]`",
            );
        }
        match attr.parse_args::<Type>() {
            Ok(ty) => found = Some(ty),
            Err(_) => errors.add(
                attr,
                format!("`#[{name}]` takes one type"),
                format!("write `#[{name}({example})]`"),
            ),
        }
    }
    found.unwrap_or_else(|| parse_quote!(()))
}

fn fields(input: &DeriveInput, errors: &mut Errors) -> Vec<StateField> {
    let fields = match &input.data {
        Data::Struct(data) => match &data.fields {
            Fields::Named(fields) => &fields.named,
            _ => {
                errors.add(
                    &input.ident,
                    "the state of a process is a struct with named fields",
                    "write `pub struct Name { pub x: V, .. }`",
                );
                return vec![];
            }
        },
        _ => {
            errors.add(
                &input.ident,
                "the state of a process is a struct",
                "put the enum into a field: `pub struct Name { pub mode: Mode, .. }`",
            );
            return vec![];
        }
    };
    let mut out = vec![];
    for field in fields {
        misplaced(&field.attrs, &["parameters", "requests"], "the struct", errors);
        let output = marked(&field.attrs, "output", errors);
        let ghost = marked(&field.attrs, "ghost", errors) | filling(&field.attrs, errors).is_some();
        if output && ghost {
            let help = "a node reports an output, but a ghost field is only for the \
                        specification: delete one of the two";
            errors.add(&field.ident, "a field is `#[output]` and `#[ghost]`", help);
        }
        let named = |ident: Ident| StateField {
            name: ident.unraw().to_string(),
            ident,
            ty: field.ty.clone(),
            output,
            ghost,
        };
        out.extend(field.ident.clone().map(named));
    }
    out
}

/// The mark of a field that the tools fill.
pub enum Filling {
    /// `#[sent(..)]`, with the name of the round.
    Sent(String),
    /// `#[restarts]`
    Restarts,
}

/// The fields that the tools fill, each with its mark.
pub fn filled_fields(input: &DeriveInput) -> Vec<(String, Filling)> {
    let Data::Struct(data) = &input.data else { return vec![] };

    // `state` reports the errors.
    let filled = |field: &syn::Field| {
        let name = field.ident.as_ref()?.unraw().to_string();
        Some((name, filling(&field.attrs, &mut Errors::default())?))
    };
    data.fields.iter().filter_map(filled).collect()
}

fn filling(attrs: &[Attribute], errors: &mut Errors) -> Option<Filling> {
    let mut mark = marked(attrs, "restarts", errors).then_some(Filling::Restarts);
    for attr in attrs.iter().filter(|attr| is_called(attr, "sent")) {
        if mark.is_some() {
            errors.add(attr, "a field records one thing", "add a field for this mark");
        }

        let path = attr.parse_args::<syn::Path>().ok();
        match path.as_ref().and_then(|path| path.segments.last()) {
            Some(round) => mark = Some(Filling::Sent(round.ident.unraw().to_string())),
            None => errors.add(attr, "`#[sent]` takes one round", "write `#[sent(Propose)]`"),
        }
    }
    mark
}

fn marked(attrs: &[Attribute], name: &str, errors: &mut Errors) -> bool {
    let mut found = attrs.iter().filter(|attr| is_called(attr, name));
    let Some(first) = found.next() else { return false };
    if !matches!(first.meta, Meta::Path(_)) {
        errors.add(first, format!("`#[{name}]` takes no arguments"), format!("write `#[{name}]`"));
    }
    for second in found {
        errors.add(second, format!("a second `#[{name}]`"), "one is enough");
    }
    true
}
