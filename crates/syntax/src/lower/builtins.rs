//! What the subset knows by name: methods and functions with the arguments they take.
//!
//! A proc macro sees tokens, not types, so this module projects the table of `heardof-builtins` to
//! names and arguments, whatever the receiver. Type inference in the core crate selects the
//! operation.

mod shapes;

use heardof_builtins::{Builtin, Derived, Owner, Parameter, Type};

/// One way to call something: a letter for each argument, `e` an expression, `0`, `1` or `2` a
/// closure with so many parameters.
type Shape = &'static str;

/// Methods, with every way to call them.
pub const METHODS: &[(&str, &[Shape])] = shapes::METHODS;

/// Functions, with the way to call them; `[..]` stands for one array literal.
pub const FUNCTIONS: &[(&str, Shape)] = shapes::FUNCTIONS;

/// Methods that are nothing in logic: values are values.
pub const ERASED: &[&str] = &["clone", "as_ref", "cloned", "copied", "borrow", "to_owned"];

/// Those of [`ERASED`] that the standard library gives to every struct and enum of the language.
pub(crate) const ERASED_ON_EVERY_VALUE: &[&str] = &["clone", "borrow", "to_owned"];

/// The variants of an enum of the language; none for another name.
pub fn variants(name: &str) -> &'static [&'static str] {
    match name {
        "Progress" => &["GoAhead", "Deadline", "Sync", "Block"],
        "Faults" => &["Benign", "Value", "Byzantine"],
        _ => &[],
    }
}

/// Methods that change their receiver, for some of its types.
pub const MUTATING: &[&str] = shapes::MUTATING;

/// The functions of another algorithm that a process or a round may call.
pub(crate) const CALLABLE: [&str; 4] = ["init", "send", "update", "ready"];

/// Methods of rounds, processes, systems and contexts. No helper is called by such a name.
pub const COMPOSITION: &[&str] =
    &["init", "send", "update", "ready", "halted", "component", "with"];

/// Methods of the standard library that are outside the subset wherever they are called, and what
/// to write instead.
pub const FOREIGN: &[(&str, &str)] = &[
    ("to_string", "strings are outside the subset: use a number or an enum"),
    ("as_str", "strings are outside the subset: use a number or an enum"),
    ("into", "write the value in the expected type; convert a number with `as`"),
    ("try_into", "compare the number with the bounds, and convert it with `as`"),
    ("and_modify", "call it on `entry(key)`, before `or_insert(..)` or a `;`"),
    ("or_insert_with", "call it directly on `entry(key)`"),
];

/// The name among `known` of which `name` may be a misspelling.
pub fn nearest<'a>(name: &str, known: impl IntoIterator<Item = &'a str>) -> Option<&'a str> {
    let scored = known
        .into_iter()
        .map(|k| (strsim::damerau_levenshtein(&name.to_lowercase(), &k.to_lowercase()), k));
    scored.min().filter(|(distance, k)| *distance <= (k.len() / 3).max(1)).map(|(_, k)| k)
}

/// The ways to call method `name`, if it is known.
pub fn method(name: &str) -> Option<&'static [Shape]> {
    METHODS.iter().find(|(n, _)| *n == name).map(|(_, shapes)| *shapes)
}

/// Whether a method of the language's own types or of `Option` has this name, which a method of a
/// specification therefore cannot have.
pub fn is_reserved_method(name: &str) -> bool {
    let is_standard = |op: &Builtin| {
        matches!(op.owner(), Owner::Word | Owner::Vec | Owner::Adapter | Owner::Consumer)
    };
    Builtin::ALL.iter().any(|op| {
        op.name() == name && op.is_public() && op.signature().receiver.is_some() && !is_standard(op)
    })
}

/// Whether a method `name` with so many arguments takes one of any type by value, so that a mutable
/// reference would stay one.
pub(crate) fn may_keep_argument(name: &str, count: usize) -> bool {
    let signatures = Builtin::ALL
        .iter()
        .map(|op| op.signature())
        .chain(Derived::ALL.iter().map(|op| op.signature()));
    let mut parameters = signatures
        .filter(|op| op.name == name && op.parameters.len() == count)
        .flat_map(|op| op.parameters);
    parameters.any(|parameter| matches!(parameter, Parameter::Arg(Type::A | Type::B | Type::C)))
}

/// The way to call function `name`, if it is known.
pub fn function(name: &str) -> Option<Shape> {
    FUNCTIONS.iter().find(|(n, _)| *n == name).map(|(_, shape)| *shape)
}

/// `e1` → `(value, |x| ..)`
pub fn describe(shape: &str) -> String {
    let argument = |c| match c {
        '0' => "|| ..",
        '1' => "|x| ..",
        '2' => "|x, y| ..",
        _ => "value",
    };
    if shape == "[..]" {
        return "([a, b, ..])".to_string();
    }
    format!("({})", shape.chars().map(argument).collect::<Vec<_>>().join(", "))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn misspelt_names_are_recognised() {
        let table = [
            ("legnth", None),
            ("lenn", Some("len")),
            ("mostoften", Some("most_often")),
            ("is_emtpy", Some("is_empty")),
            ("shuffle", None),
        ];
        for (name, meant) in table {
            assert_eq!(nearest(name, METHODS.iter().map(|(n, _)| *n)), meant, "{name}");
        }
    }

    #[test]
    fn names_are_in_one_table_only() {
        let foreign = FOREIGN.iter().map(|(n, _)| *n);
        let mut all: Vec<&str> =
            METHODS.iter().map(|(n, _)| *n).chain(ERASED.iter().copied()).chain(foreign).collect();
        let count = all.len();
        all.sort_unstable();
        all.dedup();
        assert_eq!(all.len(), count);
        assert!(MUTATING.iter().all(|m| method(m).is_some()));
    }
}
