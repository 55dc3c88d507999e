//! Written types. The IR needs them because they can decide the type of an integer, of `collect()`
//! and of `Default::default()`.
//!
//! A macro cannot resolve a name, so every name other than an integer type or a collection is
//! written with [`UNRESOLVED`] behind it. Inference reports arithmetic whose type depends on such a
//! name; the reader replaces it by what it resolves to.
//!
//! | written | ascribed |
//! |---|---|
//! | `&Option<(u8, V)>`, with a type parameter `V` | `Option<(u8, _)>` |
//! | `bool`, `&Set<V>` | nothing |
//! | `Slot` | `Slot?` |
//! | `&[Slot]` | `Vec<Slot?>` |
//! | `[u8; 3]` | `[u8; _]` |

use super::Lower;
use crate::sexp::{list, quoted, tidy};
use crate::visit::{self, Visit};
use proc_macro2::{Group, Ident, Span, TokenStream, TokenTree};
use quote::ToTokens;
use syn::ext::IdentExt;
use syn::{GenericArgument, LitInt, Pat, Path, PathArguments, Type};

/// The integer types of the language.
pub const INTEGERS: [&str; 7] = ["usize", "u8", "u16", "u32", "u64", "i32", "i64"];
/// The number types of Rust that the language does not have.
pub const OTHER_NUMBERS: [&str; 7] = ["i8", "i16", "i128", "u128", "isize", "f32", "f64"];
/// The generic types that an ascription spells out.
pub const CONTAINERS: [&str; 3] = ["Option", "Set", "Map"];
/// The collections of the standard library that the language has, with the number of their type
/// arguments.
pub const COLLECTIONS: [(&str, usize); 3] = [("Vec", 1), ("BTreeSet", 1), ("BTreeMap", 2)];
/// The operations whose meaning depends on the type of their result.
pub(crate) const DECIDED_BY_RESULT: [&str; 3] = ["collect", "default", "unwrap_or_default"];
/// The suffix of a type whose name has not been resolved.
pub const UNRESOLVED: char = '?';
/// The variable of an ascription that stands for a parameter of the enclosing closure; its position
/// follows.
pub const CLOSURE_PARAMETER: &str = "closure-";
/// Marks a parameter that would keep a mutable reference mutable: see [`may_be_mutable_reference`].
pub(super) const OPAQUE_PARAMETER: &str = ".opaque";
/// Marks a `&mut` parameter that may point to a mutable reference.
pub(super) const OPAQUE_POINTEE: &str = ".opaque-pointee";
/// The type of the argument of `u8::from`.
pub(super) const BYTE_OR_BOOL: &str = "u8 or bool";
/// A type that says nothing about integers.
pub const ANY: &str = "_";

/// The message and the hint for one of [`OTHER_NUMBERS`].
pub fn unsupported_number(name: &str) -> (String, String) {
    (
        format!("`{name}` is not a number type of the language"),
        format!("write one of {}", INTEGERS.map(|n| format!("`{n}`")).join(", ")),
    )
}

/// Whether the types in a function's text matter beyond their integers.
pub fn needs_exact_types(text: &str) -> bool {
    let name = text.split(' ').nth(1).unwrap_or_default();
    name.contains("::")
        || [" $default)", " collect ", " unwrap_or_default "]
            .iter()
            .any(|operation| text.contains(operation))
}

/// The name of the collection of the standard library that a type is spelled like.
pub(crate) fn collection(path: &Path) -> Option<&'static str> {
    let last = path.segments.last()?;
    let is_it = |(name, arity): &(&str, usize)| {
        last.ident == name && arguments(&last.arguments).len() == *arity
    };
    COLLECTIONS.into_iter().find(is_it).map(|(name, _)| name)
}

/// The type arguments of a segment.
pub(crate) fn arguments(arguments: &PathArguments) -> Vec<&Type> {
    let PathArguments::AngleBracketed(list) = arguments else { return vec![] };
    list.args
        .iter()
        .filter_map(|arg| if let GenericArgument::Type(ty) = arg { Some(ty) } else { None })
        .collect()
}

/// The name of a path with one segment.
pub(crate) fn single(path: &Path) -> Option<String> {
    (path.leading_colon.is_none() && path.segments.len() == 1)
        .then(|| path.segments[0].ident.unraw().to_string())
}

/// Whether a written type may stand for `&mut T`, as a type parameter or an alias may.
pub(super) fn may_be_mutable_reference(ty: &Type) -> bool {
    match ty {
        Type::Paren(ty) => may_be_mutable_reference(&ty.elem),
        Type::Group(ty) => may_be_mutable_reference(&ty.elem),
        Type::Reference(reference) => reference.mutability.is_some(),
        Type::Tuple(_) => false,
        Type::Path(ty) => single(&ty.path).is_none_or(|name| !INTEGERS.contains(&name.as_str())),
        _ => true,
    }
}

/// Whether a type parameter has a bound other than the common ones. `T: Into<u8>` decides the type
/// of a literal, and `T: Default` creates values.
pub(super) fn has_unknown_bound(generics: &syn::Generics) -> bool {
    const COMMON: [&str; 13] = [
        "Value",
        "JoinSemilattice",
        "Clone",
        "Copy",
        "Debug",
        "Eq",
        "Hash",
        "Ord",
        "PartialEq",
        "PartialOrd",
        "Send",
        "Sized",
        "Sync",
    ];
    struct Finder(bool);
    impl<'ast> Visit<'ast> for Finder {
        fn visit_trait_bound(&mut self, bound: &'ast syn::TraitBound) {
            self.0 |= !bound.path.segments.last().is_some_and(|last| {
                last.arguments.is_none() && COMMON.iter().any(|name| last.ident == name)
            });
        }
    }

    let mut finder = Finder(false);
    finder.visit_generics(generics);
    finder.0
}

/// Whether one of these names occurs in the tokens.
pub(crate) fn has_name(tokens: TokenStream, names: &[&str]) -> bool {
    tokens.into_iter().any(|token| match token {
        TokenTree::Ident(ident) => names.iter().any(|name| ident.unraw() == name),
        TokenTree::Group(group) => has_name(group.stream(), names),
        _ => false,
    })
}

impl Lower<'_> {
    /// `value`, which has the written type.
    pub(super) fn ascribe(&mut self, ty: &Type, at: Span, value: String) -> String {
        let ty = self.written(ty);
        ascribed(&ty, at, value)
    }

    /// `body`, in which the variable `name` has the written type.
    pub(super) fn ascribe_variable(
        &mut self,
        name: &str,
        ty: &Type,
        at: Span,
        body: String,
    ) -> String {
        let ty = self.written(ty);
        if ty == ANY { body } else { list("ascribe-variable", at, [name, &quoted(&ty), &body]) }
    }

    /// The type of a constructor such as `Set::<u8>::new` or `None::<u8>`, which builds a
    /// `container`.
    pub(super) fn constructed(&mut self, container: &str, path: &Path) -> String {
        let given: Vec<String> = path
            .segments
            .iter()
            .flat_map(|s| arguments(&s.arguments))
            .map(|ty| self.written(ty))
            .collect();
        if given.iter().all(|ty| ty == ANY) {
            ANY.to_string()
        } else {
            format!("{container}<{}>", given.join(", "))
        }
    }

    /// The type of the arguments and the result of a call such as `f::<u8>(..)`. The call does not
    /// show which of them have that type.
    pub(super) fn instantiated(&mut self, path: &Path) -> String {
        if self.constructed("", path) == ANY { ANY.to_string() } else { UNKNOWN.to_string() }
    }

    /// `value`, which is matched against these patterns.
    pub(super) fn matched<'p>(
        &mut self,
        patterns: impl IntoIterator<Item = &'p Pat>,
        at: Span,
        value: String,
    ) -> String {
        let typed: Vec<&Pat> =
            patterns.into_iter().filter(|pattern| names_a_type(pattern)).collect();
        let value = if typed.is_empty() { value } else { ascribed(UNKNOWN, at, value) };
        let shown: std::collections::BTreeSet<String> =
            typed.into_iter().flat_map(suffix_types).collect();
        shown.iter().fold(value, |value, ty| ascribed(ty, at, value))
    }

    /// The text of a type for an ascription. Reports number types that the language does not have.
    pub(super) fn written(&mut self, ty: &Type) -> String {
        match ty {
            Type::Reference(ty) => self.written(&ty.elem),
            Type::Paren(ty) => self.written(&ty.elem),
            Type::Group(ty) => self.written(&ty.elem),
            Type::Infer(_) => ANY.to_string(),
            Type::Tuple(tuple) => {
                let parts: Vec<String> = tuple.elems.iter().map(|ty| self.written(ty)).collect();
                if parts.iter().all(|ty| ty == ANY) {
                    ANY.to_string()
                } else {
                    format!("({})", tuple_of(&parts))
                }
            }
            Type::Slice(slice) => format!("Vec<{}>", self.written(&slice.elem)),
            Type::Array(array) => format!("[{}; _]", self.written(&array.elem)),
            Type::Path(written) if written.qself.is_none() => self.written_path(&written.path),
            _ => UNKNOWN.to_string(),
        }
    }

    /// The text of a built-in generic type, with `_` for the arguments that are not written.
    pub(super) fn container(&mut self, path: &Path) -> Option<String> {
        let last = path.segments.last()?;
        let (name, arity) = [("Option", 1), ("Set", 1), ("Map", 2)]
            .into_iter()
            .chain(COLLECTIONS)
            .find(|(name, _)| last.ident == name)?;
        let mut given: Vec<String> =
            arguments(&last.arguments).into_iter().map(|ty| self.written(ty)).collect();
        given.resize(arity, ANY.to_string());
        Some(format!("{name}<{}>", given.join(", ")))
    }

    fn written_path(&mut self, path: &Path) -> String {
        let last = path.segments.last().map(|s| s.ident.unraw().to_string()).unwrap_or_default();
        if OTHER_NUMBERS.contains(&last.as_str()) {
            let (message, help) = unsupported_number(&last);
            self.errors.add(path, message, help);
            return ANY.to_string();
        }
        if last == "Result"
            && let Some(&[value, error]) =
                path.segments.last().map(|last| arguments(&last.arguments)).as_deref()
            && path.segments.len() == 1
        {
            return format!("Result<{}, {}>", self.written(value), self.written(error));
        }

        let has_array = path.to_token_stream().to_string().contains(';');
        let is_spelled = (self.spells_containers || has_array)
            && path.segments.len() == 1
            && !path.segments[0].arguments.is_none();
        if let Some(container) =
            (is_spelled || collection(path).is_some()).then(|| self.container(path)).flatten()
        {
            return container;
        }
        let applied = self.constructed(&last, path);
        match single(path).as_deref() {
            Some(name)
                if name == "bool"
                    || name == "Self"
                    || self.type_parameters.iter().any(|p| p == name) =>
            {
                ANY.to_string()
            }
            Some(name) if INTEGERS.contains(&name) => last,
            Some(name)
                if CONTAINERS.contains(&name) && has_name(path.to_token_stream(), &INTEGERS) =>
            {
                applied
            }
            _ => format!("{}{UNRESOLVED}", tidy(self.without_parameters(path.to_token_stream()))),
        }
    }

    /// The tokens with `_` for each type parameter.
    fn without_parameters(&self, tokens: TokenStream) -> TokenStream {
        let replace = |token| match token {
            TokenTree::Ident(ident) if self.type_parameters.iter().any(|p| ident.unraw() == p) => {
                Ident::new(ANY, ident.span()).into()
            }
            TokenTree::Group(group) => {
                Group::new(group.delimiter(), self.without_parameters(group.stream())).into()
            }
            other => other,
        };
        tokens.into_iter().map(replace).collect()
    }
}

/// A type that rustc knows and the text does not. It is no name, so that nothing resolves it.
pub const UNKNOWN: &str = "a type argument or suffix or path";

/// The inside of a tuple type with these parts.
pub fn tuple_of(parts: &[String]) -> String {
    parts.join(", ") + if parts.len() == 1 { "," } else { "" }
}

/// `value`, which has the type with this text.
pub(super) fn ascribed(ty: &str, at: Span, value: String) -> String {
    if ty == ANY { value } else { list("ascribe", at, [quoted(ty), value]) }
}

/// The types that the suffixed literals of a pattern give the matched value: `(_, Some(0u8))` gives
/// `(_, Option<u8>)`.
fn suffix_types(pattern: &Pat) -> Vec<String> {
    match pattern {
        Pat::Lit(syn::PatLit { lit: syn::Lit::Int(k), .. }) if INTEGERS.contains(&k.suffix()) => {
            vec![k.suffix().to_string()]
        }
        Pat::Paren(inner) => suffix_types(&inner.pat),
        Pat::Reference(inner) => suffix_types(&inner.pat),
        Pat::Ident(binding) => {
            binding.subpat.iter().flat_map(|(_, inner)| suffix_types(inner)).collect()
        }
        Pat::Or(alternatives) => alternatives.cases.iter().flat_map(suffix_types).collect(),
        Pat::TupleStruct(some) if some.path.is_ident("Some") => {
            some.elems.iter().flat_map(suffix_types).map(|ty| format!("Option<{ty}>")).collect()
        }
        Pat::Tuple(tuple) => {
            let at = |k, ty: String| {
                (0..tuple.elems.len())
                    .map(|j| if j == k { ty.clone() } else { ANY.to_string() })
                    .collect::<Vec<_>>()
            };
            let parts = tuple
                .elems
                .iter()
                .enumerate()
                .flat_map(|(k, part)| suffix_types(part).into_iter().map(move |ty| (k, ty)));
            parts.map(|(k, ty)| format!("({})", tuple_of(&at(k, ty)))).collect()
        }
        _ => vec![],
    }
}

/// `receiver`, to which the source applies an operation that the IR erases. Inference refuses the
/// operation if it is the user's own. `is_never_standard` says that it always is on a struct or an
/// enum.
pub(super) fn erased(
    operation: &str,
    is_never_standard: bool,
    at: Span,
    receiver: String,
) -> String {
    ascribed(&format!(".{operation}{}", if is_never_standard { "!" } else { "" }), at, receiver)
}

/// Whether a pattern has a suffixed literal or type arguments.
pub(super) fn names_a_type(pattern: &Pat) -> bool {
    struct Finder(bool);
    impl<'ast> Visit<'ast> for Finder {
        fn visit_lit_int(&mut self, literal: &'ast LitInt) {
            self.0 |= !literal.suffix().is_empty();
        }
        fn visit_path_arguments(&mut self, arguments: &'ast PathArguments) {
            self.0 |= !arguments.is_none();
        }
        fn visit_pat(&mut self, pattern: &'ast Pat) {
            visit::visit_pat(
                self,
                if let Pat::Type(typed) = pattern { &typed.pat } else { pattern },
            );
        }
    }
    let mut finder = Finder(false);
    finder.visit_pat(pattern);
    finder.0
}
