//! What a path stands for, by its spelling: the conventions of Rust's names are the only types a
//! proc macro has.
//!
//! | path | is |
//! |---|---|
//! | `Some`, `None`, `Option::None` | the variants of `Option` |
//! | `Progress::Block`, `a::Progress::Block` | a variant |
//! | `Leader`, `a::Leader` | a struct, or an imported variant such as `Ok` |
//! | `broadcast`, `Set::new` | of the language |
//! | `majority`, `quorum::majority` | a `#[pure]` helper |
//! | `Entry::new` | a function of a `#[pure] impl` |
//! | `LIMIT`, `usize::MAX` | a constant |

use super::builtins;
use super::types::INTEGERS;
use quote::format_ident;
use syn::ext::IdentExt;
use syn::{ExprPath, Ident, Path, PathArguments, Type};

/// What a path stands for.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) enum Name {
    /// `Some`
    Some,
    /// `None`
    None,
    /// `Enum::Variant`
    Variant(String),
    /// A struct.
    Struct(String),
    /// A function of the language.
    Builtin(String),
    /// `Self::f`
    Own(String),
    /// `Type::f`: the type, the function
    Associated(String, String),
    /// A lower-case path.
    Helper(String),
    /// A constant or static.
    Constant(String),
    /// A function of the standard library.
    Standard(String),
    /// `<T as Trait>::f`
    Qualified,
}

/// The types and traits of the standard library whose methods a path can name.
pub(crate) const STANDARD_OWNERS: [&str; 10] =
    ["Option", "Vec", "Set", "Map", "BTreeSet", "BTreeMap", "Pid", "Phase", "Clone", "Ord"];

/// The functions of this type of std are called like those of the user's types, which may have the
/// same name. Assembly tells them apart.
pub(crate) const DURATION: &str = "Duration";

/// Whether `name` is spelled like a variant of `Result`.
pub(crate) fn is_result_variant(name: &str) -> bool {
    matches!(name, "Ok" | "Err")
}

const PRIMITIVE: &[&str] = &[
    "std", "core", "alloc", "bool", "usize", "u8", "u16", "u32", "u64", "u128", "isize", "i8",
    "i16", "i32", "i64", "i128", "f32", "f64", "str", "char",
];

/// Whether `name` is written like a type or a variant.
pub(crate) fn camel(name: &str) -> bool {
    name.starts_with(char::is_uppercase)
        && (name.chars().count() == 1 || name.contains(char::is_lowercase))
}

/// Whether `name` is written like a constant.
pub(crate) fn constant(name: &str) -> bool {
    name.contains(char::is_uppercase) && !name.contains(char::is_lowercase)
}

/// The segments of a path without arguments.
pub(crate) fn segments(path: &Path) -> Vec<String> {
    path.segments.iter().map(|s| s.ident.unraw().to_string()).collect()
}

/// The path without type arguments.
pub(crate) fn without_arguments(path: &Path) -> Path {
    let mut path = path.clone();
    path.segments.iter_mut().for_each(|segment| segment.arguments = PathArguments::None);
    path
}

/// The path of a type, without arguments.
pub(crate) fn path_of(ty: &Type) -> Option<Path> {
    match ty {
        Type::Paren(ty) => path_of(&ty.elem),
        Type::Group(ty) => path_of(&ty.elem),
        Type::Path(ty) if ty.qself.is_none() => Some(without_arguments(&ty.path)),
        _ => None,
    }
}

/// Whether the last name of a path is written like a type.
pub(crate) fn is_type(path: &Path) -> bool {
    segments(path).last().is_some_and(|name| name.starts_with(char::is_uppercase))
}

/// The path without its last segment.
pub(crate) fn parent(path: &Path) -> Path {
    Path {
        leading_colon: path.leading_colon,
        segments: path.segments.iter().take(path.segments.len() - 1).cloned().collect(),
    }
}

const HIDDEN: &str = "__heardof_pure_";

/// The hidden function that knows the text of the helper `name`.
pub fn hidden_name(name: &Ident) -> Ident {
    format_ident!("{HIDDEN}{}", name.unraw(), span = name.span())
}

/// The hidden function of the type `owner` that knows the text of its member `name`. A call through
/// an alias of the type does not find it.
pub fn hidden_member(owner: &Ident, name: &Ident) -> Ident {
    format_ident!("{HIDDEN}{}_of_{}", name.unraw(), owner.unraw(), span = name.span())
}

/// The path of the helper or the member that a hidden function belongs to.
pub fn visible_path(hidden: &Path) -> Path {
    let suffix = segments(&parent(hidden))
        .pop()
        .filter(|_| is_type(&parent(hidden)))
        .map(|owner| format!("_of_{owner}"));
    let mut path = hidden.clone();
    if let Some(last) = path.segments.last_mut() {
        let name = last.ident.to_string();
        let name = name.strip_prefix(HIDDEN).unwrap_or(&name);
        let name = suffix.and_then(|suffix| name.strip_suffix(&suffix)).unwrap_or(name);
        let is_keyword = syn::parse_str::<Ident>(name).is_err();
        last.ident = if is_keyword {
            Ident::new_raw(name, last.ident.span())
        } else {
            Ident::new(name, last.ident.span())
        };
    }
    path
}

/// A function of the standard library that the subset knows.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) enum Standard {
    /// `Default::default`, `T::default`, `<T>::default`
    Default,
    /// `u64::from`, `usize::max`: the type and the function.
    OfInteger(String, String),
    /// A free function, by its path below `std`.
    Function(&'static str),
}

/// The function of the standard library that a path stands for.
pub(crate) fn standard(e: &ExprPath) -> Option<Standard> {
    const FUNCTIONS: [&str; 8] = [
        "cmp::min",
        "cmp::max",
        "mem::take",
        "mem::replace",
        "mem::swap",
        "iter::once",
        "iter::empty",
        "iter::repeat_n",
    ];
    let names = segments(&e.path);
    let names: Vec<&str> = names.iter().map(String::as_str).collect();
    match (names.as_slice(), &e.qself) {
        (["default"] | [.., "Default", "default"], Some(_)) => Some(Standard::Default),
        (_, Some(_)) => None,
        ([.., owner, "default"], _)
            if owner.starts_with(char::is_uppercase)
                || *owner == "bool"
                || INTEGERS.contains(owner) =>
        {
            Some(Standard::Default)
        }
        ([integer, name], _) if INTEGERS.contains(integer) => {
            Some(Standard::OfInteger(integer.to_string(), name.to_string()))
        }
        ([module, name] | ["std" | "core", module, name], _) => FUNCTIONS
            .into_iter()
            .find(|known| known.split_once("::") == Some((module, name)))
            .map(Standard::Function),
        _ => None,
    }
}

/// What the path of a struct or a variant stands for.
#[derive(Clone, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub enum Constructor {
    /// `Some`
    Some,
    /// `None`
    None,
    /// The name of an enum, and the name of its variant.
    Variant(String, String),
    /// The name of a struct, or `Self`.
    Struct(String),
}

impl Constructor {
    /// The name of a variant in the IR.
    pub(super) fn variant(&self) -> Option<String> {
        match self {
            Constructor::Some => Some("Some".to_string()),
            Constructor::None => Some("None".to_string()),
            Constructor::Variant(owner, name) => Some(format!("{owner}::{name}")),
            Constructor::Struct(_) => None,
        }
    }
}

/// A path is a variant if its last two segments are in camel case.
pub(crate) fn constructor(path: &Path) -> Constructor {
    match segments(path).as_slice() {
        [.., owner, name] if owner != "Option" && camel(owner) && camel(name) => {
            Constructor::Variant(owner.clone(), name.clone())
        }
        [.., name] if name == "Some" => Constructor::Some,
        [.., name] if name == "None" => Constructor::None,
        names => Constructor::Struct(names.last().cloned().unwrap_or_default()),
    }
}

/// What an expression path stands for. Variables are not considered here.
pub(crate) fn classify(e: &ExprPath) -> Name {
    if e.qself.is_some() {
        return Name::Qualified;
    }
    let names = segments(&e.path);
    let language = names.first().is_some_and(|first| first == "heardof");
    match names.as_slice() {
        [name] => single(name),
        [.., owner, name] if owner == "Option" && name == "Some" => Name::Some,
        [.., owner, name] if owner == "Option" && name == "None" => Name::None,
        [.., owner, name] if builtins::function(&format!("{owner}::{name}")).is_some() => {
            Name::Builtin(format!("{owner}::{name}"))
        }
        [.., name] if language && builtins::function(name).is_some() => Name::Builtin(name.clone()),
        [owner, name] if owner == "Self" => Name::Own(name.clone()),
        [.., owner, name] if camel(owner) && camel(name) => {
            Name::Variant(format!("{owner}::{name}"))
        }
        [.., name] if constant(name) => Name::Constant(names.join("::")),
        [.., module, name] if module == "cmp" && name == "Reverse" => Name::Struct(name.clone()),
        [.., owner, name] if owner == DURATION => Name::Associated(owner.clone(), name.clone()),
        [first, ..] if PRIMITIVE.contains(&first.as_str()) => Name::Standard(names.join("::")),
        [.., owner, name] if owner.starts_with(char::is_uppercase) => {
            Name::Associated(owner.clone(), name.clone())
        }
        [.., name] if camel(name) => Name::Struct(name.clone()),
        _ => Name::Helper(names.last().cloned().unwrap_or_default()),
    }
}

fn single(name: &str) -> Name {
    match name {
        "Some" => Name::Some,
        "None" => Name::None,
        _ if builtins::function(name).is_some() => Name::Builtin(name.to_string()),
        _ if constant(name) => Name::Constant(name.to_string()),
        _ if camel(name) => Name::Struct(name.to_string()),
        _ => Name::Helper(name.to_string()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn paths_are_told_apart_by_spelling() {
        let check = |text: &str, want: Name| {
            assert_eq!(classify(&syn::parse_str(text).expect("a path")), want, "{text}")
        };
        check("Some", Name::Some);
        check("Option::None", Name::None);
        check("Reply::None", Name::Variant("Reply::None".into()));
        check("a::Progress::Block", Name::Variant("Progress::Block".into()));
        check("Kind::A", Name::Variant("Kind::A".into()));
        check("Leader", Name::Struct("Leader".into()));
        check("a::Leader", Name::Struct("Leader".into()));
        check("std::cmp::Reverse", Name::Struct("Reverse".into()));
        check("Set::<Pid>::new", Name::Builtin("Set::new".into()));
        check("heardof::prelude::to", Name::Builtin("to".into()));
        check("majority", Name::Helper("majority".into()));
        check("quorum::to", Name::Helper("to".into()));
        check("Self::token", Name::Own("token".into()));
        check("Heartbeat::update", Name::Associated("Heartbeat".into(), "update".into()));
        check("N", Name::Constant("N".into()));
        check("limits::MOST", Name::Constant("limits::MOST".into()));
        check("usize::MAX", Name::Constant("usize::MAX".into()));
        check("Limits::MOST", Name::Constant("Limits::MOST".into()));
        check("std::mem::swap", Name::Standard("std::mem::swap".into()));
        check("usize::max", Name::Standard("usize::max".into()));
        check("<V as Ord>::max", Name::Qualified);
    }
}
