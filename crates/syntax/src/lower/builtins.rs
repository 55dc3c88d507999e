//! What the subset knows by name: methods and functions with the arguments they take.
//!
//! A proc macro sees tokens, not types, so this module projects the table of `heardof-builtins` to names and arguments, whatever the
//! receiver. Type inference in the core crate selects the operation.

mod shapes;

/// One way to call something: a letter for each argument, `e` an expression, `1` or `2` a closure with so many parameters.
type Shape = &'static str;

/// Methods, with every way to call them.
pub const METHODS: &[(&str, &[Shape])] = shapes::METHODS;

/// Functions, with the way to call them; `[..]` stands for one array literal.
pub const FUNCTIONS: &[(&str, Shape)] = shapes::FUNCTIONS;

/// Methods that are nothing in logic: values are values.
pub const ERASED: &[&str] = &["clone", "as_ref", "cloned", "copied", "borrow"];

/// Those of [`ERASED`] that the standard library gives to every struct and enum of the language.
pub(crate) const ERASED_ON_EVERY_VALUE: &[&str] = &["clone", "borrow"];

/// The variants of an enum of the language; none for another name.
pub fn variants(name: &str) -> &'static [&'static str] {
    match name {
        "Progress" => &["GoAhead", "Deadline", "Sync", "Block"],
        "Faults" => &["Benign", "Value", "Byzantine"],
        _ => &[],
    }
}

/// Methods that change their receiver.
pub const MUTATING: &[&str] = shapes::MUTATING;

/// Methods of rounds and processes, and of surroundings for components: calling them is composition.
pub const COMPOSITION: &[&str] = &["init", "send", "update", "ready", "halted", "component", "with"];

/// Methods of the standard library that are outside the subset wherever they are called, and what to write instead.
pub const FOREIGN: &[(&str, &str)] = &[
    ("unwrap", "write `if let Some(v) = ..`, `unwrap_or(..)` or `is_some_and(..)`"),
    ("expect", "write `if let Some(v) = ..`, `unwrap_or(..)` or `is_some_and(..)`"),
    ("unwrap_or_default", "write `unwrap_or(..)` with the value"),
    ("unwrap_or_else", "write `unwrap_or(..)` with the value"),
    ("iter", "use a method of the collection: `all`, `any`, `count`, `filter`, `map`"),
    ("iter_mut", "use a method of the collection: `all`, `any`, `count`, `filter`, `map`"),
    ("into_iter", "use a method of the collection: `all`, `any`, `count`, `filter`, `map`"),
    ("collect", "`filter` and `map` on a `Set` give a `Set`"),
    ("to_string", "strings are outside the subset: use a number or an enum"),
    ("as_str", "strings are outside the subset: use a number or an enum"),
    ("to_owned", "write `.clone()`"),
    ("into", "write the value in the expected type"),
    ("as_mut", "assign to the field: `p.field = ..`"),
    ("take", "read the field, then assign to it: `p.field = None;`"),
    ("replace", "read the field, then assign to it: `p.field = ..;`"),
];

/// The name among `known` of which `name` may be a misspelling.
pub fn nearest<'a>(name: &str, known: impl IntoIterator<Item = &'a str>) -> Option<&'a str> {
    let scored = known.into_iter().map(|k| (strsim::damerau_levenshtein(&name.to_lowercase(), &k.to_lowercase()), k));
    scored.min().filter(|(distance, k)| *distance <= (k.len() / 3).max(1)).map(|(_, k)| k)
}

/// The ways to call method `name`, if it is known.
pub fn method(name: &str) -> Option<&'static [Shape]> {
    METHODS.iter().find(|(n, _)| *n == name).map(|(_, shapes)| *shapes)
}

/// Whether every method `name` takes shared references only, to which a mutable one coerces.
pub(crate) fn only_borrows(name: &str) -> bool {
    use heardof_builtins::{Builtin, Parameter, Type};
    let mut parameters = Builtin::ALL.iter().filter(|op| op.name() == name).flat_map(|op| op.signature().parameters);
    parameters.all(|parameter| matches!(parameter, Parameter::Arg(Type::Ref(_)) | Parameter::Closure(..)))
}

/// The way to call function `name`, if it is known.
pub fn function(name: &str) -> Option<Shape> {
    FUNCTIONS.iter().find(|(n, _)| *n == name).map(|(_, shape)| *shape)
}

/// `e1` → `(value, |x| ..)`
pub fn describe(shape: &str) -> String {
    let argument = |c| match c {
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
        let table =
            [("legnth", None), ("lenn", Some("len")), ("mostoften", Some("most_often")), ("is_emtpy", Some("is_empty")), ("size", None)];
        for (name, meant) in table {
            assert_eq!(nearest(name, METHODS.iter().map(|(n, _)| *n)), meant, "{name}");
        }
    }

    #[test]
    fn names_are_in_one_table_only() {
        let foreign = FOREIGN.iter().map(|(n, _)| *n);
        let mut all: Vec<&str> = METHODS.iter().map(|(n, _)| *n).chain(ERASED.iter().copied()).chain(foreign).collect();
        let count = all.len();
        all.sort_unstable();
        all.dedup();
        assert_eq!(all.len(), count);
        assert!(MUTATING.iter().all(|m| method(m).is_some()));
    }
}
