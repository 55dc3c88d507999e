//! Operands: the parts of a state that atoms speak of, as Rust expressions.
//!
//! In their text, `@` stands for the process that has the state, `$` for a second process, and `k`
//! for a key.
//!
//! Example: the field `votes: Map<usize, Vote<V>>` gives `s[@].votes`,
//! `s[@].votes.contains_key(&k)`, `s[@].votes.get(&k)` and `s[@].votes.get(&k).map(|e| e.ballot)`,
//! among others.

use super::sorts::Sorts;
use crate::finite::Dimension;
use crate::rust;
use heardof_core::Sort;

/// Where the body of a quantifier over keys goes.
pub(crate) const BODY: &str = "BODY";
/// How the operand for a field of a variant ends.
const PAYLOAD: &str = " { Some(e) } else { None })";
/// How deep operands reach into options, structs and collections.
const MAX_DEPTH: usize = 4;

/// The Rust type of an operand with the sort `T`.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum Form {
    /// A place of type `T`, or a value if `T` is `Copy`.
    Plain,
    /// The same with `Option<T>`.
    Optional,
    /// A value of type `Option<&T>`, where `T` is not `Copy`.
    Borrowed,
    /// A condition that is computed from the state.
    Test,
}

/// What an operand is a part of.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum Root {
    State,
    Initial,
    /// The process itself, or the key.
    Variable,
    Global,
    /// An expression of the program, which may have an operator.
    Computed,
}

#[derive(Clone, Debug)]
pub(super) struct Operand {
    pub text: String,
    /// For the names of invariants.
    pub name: String,
    pub sort: Sort,
    pub form: Form,
    pub root: Root,
    /// For the test that a collection has the key `k`: the quantifier over its keys.
    pub binder: Option<String>,
    /// For a number of a design, once it is [measured](super::usage::measure).
    pub dimension: Option<Dimension>,
}

impl Operand {
    pub fn new(
        text: impl Into<String>,
        name: impl Into<String>,
        sort: Sort,
        root: Root,
    ) -> Operand {
        Operand {
            text: text.into(),
            name: name.into(),
            sort,
            form: Form::Plain,
            root,
            binder: None,
            dimension: None,
        }
    }
    pub fn test(text: impl Into<String>, name: impl Into<String>, root: Root) -> Operand {
        Operand { form: Form::Test, ..Operand::new(text, name, Sort::Bool, root) }
    }

    /// The operand of one process, with `other` as the second process.
    pub fn at(&self, process: &str, other: &str) -> Operand {
        let fill = |text: &String| text.replace('@', process).replace('$', other);
        Operand { text: fill(&self.text), binder: self.binder.as_ref().map(fill), ..self.clone() }
    }
    /// The operand in the state after a round.
    pub fn after(&self) -> Operand {
        let new = |text: &String| rust::rename(text, "s", "new");
        Operand {
            text: new(&self.text),
            binder: self.binder.as_ref().map(new),
            name: format!("new_{}", self.name),
            ..self.clone()
        }
    }
    pub fn is_optional(&self) -> bool {
        matches!(self.form, Form::Optional | Form::Borrowed)
    }
    /// Whether it is a set of processes, or a map from them.
    pub fn has_processes(&self) -> bool {
        let contents = self.sort.as_btree().unwrap_or(&self.sort);
        matches!(contents, Sort::Set(key) | Sort::Map(key, _) if **key == Sort::Pid)
    }
    /// Whether the two are fields of different variants of one value.
    pub fn excludes(&self, other: &Operand) -> bool {
        self.variant().zip(other.variant()).is_some_and(|(a, b)| a.0 == b.0 && a.1 != b.1)
    }
    /// If it is within a variant: the text of the enum, and the path of the variant.
    fn variant(&self) -> Option<(&str, &str)> {
        let (arm, _) = self.text.strip_prefix("(if let ")?.split_once(PAYLOAD)?;
        let (pattern, subject) = arm.split_once(" = ")?;
        Some((subject, pattern.split(['(', ' ']).next()?))
    }
    /// As a reference.
    pub fn reference(&self) -> String {
        match self.text.strip_prefix('*') {
            Some(reference) => reference.into(),
            None if self.root == Root::Computed => format!("&({})", self.text),
            None => format!("&{}", self.text),
        }
    }
    /// That it has a value, whose reference `e` passes a test.
    pub fn is_some_and(&self, test: &str) -> String {
        let arm = self.text.strip_prefix("(if let ").and_then(|arm| arm.strip_suffix(PAYLOAD));
        match arm.and_then(|arm| arm.split_once(" = ")) {
            Some((pattern, subject)) => format!("matches!({subject}, {pattern} if {test})"),
            None => format!("{}.is_some_and(|e| {test})", self.borrowed()),
        }
    }
    /// As an `Option<&T>`.
    pub fn borrowed(&self) -> String {
        match self.form {
            Form::Plain | Form::Test => format!("Some({})", self.reference()),
            Form::Optional => format!("{}.as_ref()", self.text),
            Form::Borrowed => self.text.clone(),
        }
    }
}

/// Which variables an operand may still use as keys.
#[derive(Clone, Copy)]
struct Reach {
    depth: usize,
    key: bool,
    other: bool,
}

/// A place, and all its parts.
pub(super) fn parts(whole: Operand, sorts: &Sorts) -> Vec<Operand> {
    let is_of_process = whole.root != Root::Global;
    Parts { sorts }.of(whole, Reach { depth: MAX_DEPTH, key: is_of_process, other: is_of_process })
}

/// The same for a place of a process behind an `Option<&T>`.
pub(super) fn referred(whole: Operand, sorts: &Sorts) -> Vec<Operand> {
    let reach = Reach { depth: MAX_DEPTH, key: true, other: true };
    Parts { sorts }.entry(whole.text, whole.name, &whole.sort, whole.root, reach)
}

struct Parts<'a> {
    sorts: &'a Sorts,
}

impl Parts<'_> {
    fn of(&self, whole: Operand, reach: Reach) -> Vec<Operand> {
        let Operand { text, name, root, .. } = &whole;
        let deeper = Reach { depth: reach.depth.saturating_sub(1), ..reach };
        let field = |member: &str, sort: &Sort| {
            let part = Operand::new(
                format!("{text}.{}", rust::member(member)),
                format!("{name}_{member}"),
                sort.clone(),
                *root,
            );
            self.of(part, deeper)
        };
        let contents = whole.sort.as_btree().unwrap_or(&whole.sort);
        let inner: Vec<Operand> = match contents {
            Sort::Unit => return vec![],
            _ if self.sorts.is_generic(&whole.sort) || whole.sort.is_duration() => vec![],
            Sort::Option(content) => {
                let option =
                    Operand { sort: (**content).clone(), form: Form::Optional, ..whole.clone() };
                return std::iter::once(option.clone())
                    .chain(self.inside(&option, deeper).into_iter().skip(1))
                    .collect();
            }
            _ if reach.depth == 0 => vec![],
            _ if let Some(element) = contents.as_sequence() => {
                self.of_sequence(&whole, element, deeper)
            }
            Sort::Set(key) => self.of_keys(&whole, key, None, deeper),
            Sort::Map(key, value) => self.of_keys(&whole, key, Some(value), deeper),
            // The fields of signatures are private.
            Sort::Struct(_, fields) => fields
                .iter()
                .filter(|(f, _)| !f.starts_with("heardof_"))
                .flat_map(|(f, sort)| field(f, sort))
                .collect(),
            Sort::Tuple(items) => {
                items.iter().enumerate().flat_map(|(k, sort)| field(&k.to_string(), sort)).collect()
            }
            Sort::Enum(ty, variants) => variants
                .iter()
                .flat_map(|variant| self.of_variant(&whole, ty, variant, deeper))
                .collect(),
            _ => vec![],
        };
        std::iter::once(whole).chain(inner).collect()
    }

    /// The content of an option and its parts.
    fn inside(&self, option: &Operand, reach: Reach) -> Vec<Operand> {
        let (borrowed, content) = (
            option.borrowed(),
            Operand::new("e", option.name.clone(), option.sort.clone(), option.root),
        );
        let wrap = |part: Operand| {
            let (is_copy, inner) = (self.sorts.is_copy(&part.sort), &part.text);
            let (text, form) = match part.form {
                Form::Test => (option.is_some_and(inner), Form::Test),
                Form::Plain if inner == "e" && is_copy => {
                    (format!("{borrowed}.copied()"), Form::Optional)
                }
                Form::Plain if inner == "e" => (borrowed.clone(), Form::Borrowed),
                Form::Plain if is_copy => (format!("{borrowed}.map(|e| {inner})"), Form::Optional),
                Form::Plain => (format!("{borrowed}.map(|e| &{inner})"), Form::Borrowed),
                Form::Optional if inner == "e" && is_copy => {
                    (format!("{borrowed}.and_then(|e| *e)"), Form::Optional)
                }
                Form::Optional if is_copy => {
                    (format!("{borrowed}.and_then(|e| {inner})"), Form::Optional)
                }
                Form::Borrowed
                    if let Some(choice) =
                        inner.strip_prefix("(if ").and_then(|rest| rest.strip_suffix("})")) =>
                {
                    (format!("{borrowed}.and_then(|e| if {choice}}})"), Form::Borrowed)
                }
                Form::Optional | Form::Borrowed => {
                    (format!("{borrowed}.and_then(|e| {})", part.borrowed()), Form::Borrowed)
                }
            };
            Operand {
                text,
                form,
                binder: part
                    .binder
                    .as_ref()
                    .map(|binder| format!("{borrowed}.is_none_or(|e| {binder})")),
                ..part
            }
        };
        let is_nested = matches!(option.sort, Sort::Option(_));
        let whole = is_nested.then(|| wrap(content.clone()));
        whole.into_iter().chain(self.of(content, reach).into_iter().map(wrap)).collect()
    }

    /// The parts of an expression of type `Option<&T>`.
    fn entry(
        &self,
        text: String,
        name: String,
        sort: &Sort,
        root: Root,
        reach: Reach,
    ) -> Vec<Operand> {
        self.inside(
            &Operand { form: Form::Borrowed, ..Operand::new(text, name, sort.clone(), root) },
            reach,
        )
    }

    fn of_sequence(&self, whole: &Operand, element: &Sort, reach: Reach) -> Vec<Operand> {
        let Operand { text, name, root, .. } = whole;
        let mut parts =
            vec![Operand::new(format!("{text}.len()"), format!("{name}_len"), Sort::Nat, *root)];
        parts.extend(self.entry(
            format!("{text}.last()"),
            format!("last_{name}"),
            element,
            *root,
            reach,
        ));
        if reach.key && self.sorts.key() == Some(&Sort::Nat) {
            let binder = Some(format!("(0..{text}.len()).all(|k| {BODY})"));
            parts.push(Operand {
                binder,
                ..Operand::test(format!("{text}.get(k).is_some()"), name.clone(), *root)
            });
            parts.extend(self.entry(
                format!("{text}.get(k)"),
                name.clone(),
                element,
                *root,
                Reach { key: false, ..reach },
            ));
        }
        parts
    }

    fn of_keys(
        &self,
        whole: &Operand,
        key: &Sort,
        value: Option<&Sort>,
        reach: Reach,
    ) -> Vec<Operand> {
        let Operand { text, name, root, .. } = whole;
        let (has, keys) =
            if value.is_some() { ("contains_key", "keys") } else { ("contains", "iter") };
        let (argument, binder, reach) = match key {
            Sort::Pid if reach.other => ("&$", None, Reach { other: false, ..reach }),
            _ if let Some((process, other)) = self.sorts.pair(key)
                && reach.key
                && reach.other
                && self.sorts.key() == Some(other) =>
            {
                let (argument, pattern) = [("&($, k)", "&(_, k)"), ("&(k, $)", "&(k, _)")][process];
                let own = format!("{text}.{keys}().filter(|e| e.{process} == $)");
                let binder = format!("{own}.all(|{pattern}| {BODY})");
                (argument, Some(binder), Reach { key: false, other: false, ..reach })
            }
            _ if reach.key && self.sorts.key() == Some(key) => {
                let (argument, pattern) =
                    if self.sorts.is_copy(key) { ("&k", "&k") } else { ("k", "k") };
                (
                    argument,
                    Some(format!("{text}.{keys}().all(|{pattern}| {BODY})")),
                    Reach { key: false, ..reach },
                )
            }
            _ => return vec![],
        };
        let mut parts = vec![Operand {
            binder,
            ..Operand::test(format!("{text}.{has}({argument})"), name.clone(), *root)
        }];
        parts.extend(value.into_iter().flat_map(|value| {
            self.entry(format!("{text}.get({argument})"), name.clone(), value, *root, reach)
        }));
        parts
    }

    fn of_variant(
        &self,
        whole: &Operand,
        ty: &str,
        (variant, fields): &heardof_core::datum::Variant,
        reach: Reach,
    ) -> Vec<Operand> {
        let name = heardof_core::describe::snake_case(variant);
        let ty = if whole.sort.as_result().is_some() { "Result" } else { ty };
        let pattern = |bound: Option<&str>| match fields.first() {
            None => format!("{ty}::{variant}"),
            Some(("0", _)) => {
                let each: Vec<&str> = fields
                    .iter()
                    .map(|(field, _)| if Some(*field) == bound { "e" } else { "_" })
                    .collect();
                format!("{ty}::{variant}({})", each.join(", "))
            }
            Some(_) => {
                format!(
                    "{ty}::{variant} {{ {}.. }}",
                    bound.map(|field| format!("{}: e, ", rust::member(field))).unwrap_or_default()
                )
            }
        };
        let subject = if whole.text == "e" { "e".into() } else { whole.reference() };
        let mut parts = vec![Operand::test(
            format!("matches!({subject}, {})", pattern(None)),
            name.clone(),
            whole.root,
        )];
        for (field, sort) in fields {
            let text = format!("(if let {} = {subject}{PAYLOAD}", pattern(Some(field)));
            let name = if *field == "0" {
                format!("{}_{name}", whole.name)
            } else {
                format!("{name}_{field}")
            };
            parts.extend(self.entry(text, name, sort, whole.root, reach));
        }
        parts
    }
}
