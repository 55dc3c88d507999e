//! Operands: the parts of a state that atoms speak of, as terms with their types.
//!
//! Example: the field `votes: Map<usize, Vote<V>>` gives `s[@].votes`,
//! `s[@].votes.contains_key(&k)`, `s[@].votes.get(&k)` and `s[@].votes.get(&k).map(|e| e.ballot)`,
//! among others. `@` is [`OWN`].

use super::sorts::Sorts;
use crate::finite::Dimension;
use crate::term::{BODY, E, IGNORED, K, NEW, Node, OTHER, OWN, S, Term};
use crate::term::{call, number, pair, path, some};
use heardof_core::Sort;
use heardof_core::datum::Variant;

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
    /// An expression of the program.
    Computed,
}

#[derive(Clone, Debug)]
pub(super) struct Operand {
    pub term: Term,
    /// For the names of invariants. The same place has the same name at every process.
    pub name: String,
    pub sort: Sort,
    pub form: Form,
    pub root: Root,
    /// For the test that a collection has the key `k`: the quantifier over its keys.
    pub binder: Option<Term>,
    /// For a number of a design, once it is [measured](super::usage::measure).
    pub dimension: Option<Dimension>,
}

impl Operand {
    pub(crate) fn new(term: Term, name: impl Into<String>, sort: Sort, root: Root) -> Operand {
        let name = name.into();
        Operand { term, name, sort, form: Form::Plain, root, binder: None, dimension: None }
    }
    pub(crate) fn test(term: Term, name: impl Into<String>, root: Root) -> Operand {
        Operand { form: Form::Test, ..Operand::new(term, name, Sort::Bool, root) }
    }

    pub(crate) fn mentions(&self, part: &Term) -> bool {
        self.term.mentions(part)
    }
    pub(crate) fn replace(&self, from: &Term, to: &Term) -> Operand {
        let binder = self.binder.as_ref().map(|it| it.replace(from, to));
        Operand { term: self.term.replace(from, to), binder, ..self.clone() }
    }
    /// The operand of one process, with `other` as the second process.
    pub(crate) fn at(&self, process: &Term, other: &Term) -> Operand {
        self.replace(&OWN, process).replace(&OTHER, other)
    }
    /// The operand in the state after a round.
    pub(crate) fn after(&self) -> Operand {
        Operand { name: format!("new_{}", self.name), ..self.replace(&S, &NEW) }
    }
    pub(crate) fn is_optional(&self) -> bool {
        matches!(self.form, Form::Optional | Form::Borrowed)
    }
    /// Whether it is a `usize` outside of any option.
    pub(crate) fn is_nat(&self) -> bool {
        self.sort == Sort::Nat && self.form == Form::Plain
    }
    /// Whether it is an integer or a phase.
    pub(crate) fn is_numeric(&self) -> bool {
        matches!(self.sort, Sort::Nat | Sort::Word(_) | Sort::Phase)
    }
    /// Whether it belongs to [`OWN`], and has neither a second process nor the key.
    pub(crate) fn is_own(&self) -> bool {
        self.mentions(&OWN) && !self.mentions(&OTHER) && !self.mentions(&K)
    }
    /// Its sort, or that of the set or the map within a B-tree.
    pub(crate) fn contents(&self) -> &Sort {
        self.sort.as_btree().unwrap_or(&self.sort)
    }
    /// Whether it is a set of processes, or a map from them.
    pub(crate) fn has_processes(&self) -> bool {
        matches!(self.contents(), Sort::Set(key) | Sort::Map(key, _) if **key == Sort::Pid)
    }
    /// Whether the two are fields of different variants of one value.
    pub(crate) fn excludes(&self, other: &Operand) -> bool {
        let variants = variant(&self.term).zip(variant(&other.term));
        variants.is_some_and(|(a, b)| a.0 == b.0 && a.1 != b.1)
    }
    /// That it has a value, whose reference [`E`] passes a test.
    pub(crate) fn is_some_and(&self, test: &Term) -> Term {
        match self.term.node() {
            Some((Node::Payload, [subject, pattern])) => {
                Node::Matches.of(&[subject, pattern, test])
            }
            _ => self.borrowed().with("is_some_and", &E, test),
        }
    }
    /// As an `Option<&T>`.
    pub(crate) fn borrowed(&self) -> Term {
        match self.form {
            Form::Plain | Form::Test => some(&self.term.reference()),
            Form::Optional => self.term.get("as_ref"),
            Form::Borrowed => self.term.clone(),
        }
    }
}

/// If it is within a variant: the enum, and the path of the variant.
fn variant(term: &Term) -> Option<(&Term, &str)> {
    let (Node::Payload, [subject, pattern]) = term.node()? else {
        return variant(term.parts().first()?);
    };
    let (Node::Call(path) | Node::Record(path, _), _) = pattern.node()? else { return None };
    Some((subject, path))
}

/// Which variables an operand may still use as keys.
#[derive(Clone, Copy)]
struct Reach {
    depth: usize,
    key: bool,
    other: bool,
}

/// A place, and all its parts. It may be behind an `Option<&T>`.
pub(super) fn parts(whole: Operand, sorts: &Sorts) -> Vec<Operand> {
    let is_of_process = whole.root != Root::Global;
    let reach = Reach { depth: MAX_DEPTH, key: is_of_process, other: is_of_process };
    match whole.form {
        Form::Borrowed => Parts { sorts }.inside(&whole, reach),
        _ => Parts { sorts }.of(whole, reach),
    }
}

struct Parts<'a> {
    sorts: &'a Sorts,
}

impl Parts<'_> {
    fn of(&self, whole: Operand, reach: Reach) -> Vec<Operand> {
        let Operand { term, name, root, .. } = &whole;
        let deeper = Reach { depth: reach.depth.saturating_sub(1), ..reach };
        let field = |member: &str, sort: &Sort| {
            let name = format!("{name}_{member}");
            self.of(Operand::new(term.field(member), name, sort.clone(), *root), deeper)
        };
        let inner: Vec<Operand> = match whole.contents() {
            Sort::Unit => return vec![],
            _ if self.sorts.is_generic(&whole.sort) || whole.sort.is_duration() => vec![],
            Sort::Option(content) => {
                let sort = (**content).clone();
                let option = Operand { sort, form: Form::Optional, ..whole.clone() };
                let inner = self.inside(&option, deeper).into_iter().skip(1);
                return std::iter::once(option).chain(inner).collect();
            }
            _ if reach.depth == 0 => vec![],
            _ if let Some(element) = whole.contents().as_sequence() => {
                self.of_sequence(&whole, element, deeper)
            }
            Sort::Set(key) | Sort::Map(key, _) => self.of_keys(&whole, key, deeper),
            // The fields of signatures are private.
            Sort::Struct(_, fields) => {
                let public = fields.iter().filter(|(f, _)| !f.starts_with("heardof_"));
                public.flat_map(|(f, sort)| field(f, sort)).collect()
            }
            Sort::Tuple(items) => {
                items.iter().enumerate().flat_map(|(k, sort)| field(&k.to_string(), sort)).collect()
            }
            Sort::Enum(ty, variants) => {
                variants.iter().flat_map(|it| self.of_variant(&whole, ty, it, deeper)).collect()
            }
            _ => vec![],
        };
        std::iter::once(whole).chain(inner).collect()
    }

    /// The content of an option and its parts.
    fn inside(&self, option: &Operand, reach: Reach) -> Vec<Operand> {
        let borrowed = option.borrowed();
        let content = Operand::new(E, &option.name, option.sort.clone(), option.root);
        let wrap = |part: Operand| {
            let inner = &part.term;
            let then = |method, body: &Term| borrowed.with(method, &E, body);
            let (term, form) = match (part.form, self.sorts.is_copy(&part.sort), *inner == E) {
                (Form::Test, ..) => (option.is_some_and(inner), Form::Test),
                (Form::Plain, true, true) => (borrowed.get("copied"), Form::Optional),
                (Form::Plain, false, true) => (borrowed.clone(), Form::Borrowed),
                (Form::Plain, true, _) => (then("map", inner), Form::Optional),
                (Form::Plain, false, _) => (then("map", &inner.reference()), Form::Borrowed),
                (Form::Optional, true, true) => {
                    (then("and_then", &E.dereference()), Form::Optional)
                }
                (Form::Optional, true, _) => (then("and_then", inner), Form::Optional),
                _ => (then("and_then", &part.borrowed()), Form::Borrowed),
            };
            let binder = part.binder.as_ref().map(|binder| then("is_none_or", binder));
            Operand { term, form, binder, ..part }
        };
        let is_nested = matches!(option.sort, Sort::Option(_));
        let whole = is_nested.then(|| wrap(content.clone()));
        whole.into_iter().chain(self.of(content, reach).into_iter().map(wrap)).collect()
    }

    /// The parts of an expression of type `Option<&T>`.
    fn entry(&self, term: Term, name: &str, sort: &Sort, root: Root, reach: Reach) -> Vec<Operand> {
        let entry = Operand::new(term, name, sort.clone(), root);
        self.inside(&Operand { form: Form::Borrowed, ..entry }, reach)
    }

    fn of_sequence(&self, whole: &Operand, element: &Sort, reach: Reach) -> Vec<Operand> {
        let Operand { term, name, root, .. } = whole;
        let len = term.get("len");
        let mut parts = vec![Operand::new(len.clone(), format!("{name}_len"), Sort::Nat, *root)];
        parts.extend(self.entry(term.get("last"), &format!("last_{name}"), element, *root, reach));

        if reach.key && self.sorts.key() == Some(&Sort::Nat) {
            let entry = term.method("get", &[&K]);
            let binder = Some(Node::Range.of(&[&number(0), &len]).with("all", &K, &BODY));
            parts.push(Operand { binder, ..Operand::test(entry.get("is_some"), name, *root) });
            parts.extend(self.entry(entry, name, element, *root, Reach { key: false, ..reach }));
        }
        parts
    }

    fn of_keys(&self, whole: &Operand, key: &Sort, reach: Reach) -> Vec<Operand> {
        let Operand { term, name, root, .. } = whole;
        let value = if let Sort::Map(_, value) = whole.contents() { Some(&**value) } else { None };
        let (has, keys) =
            if value.is_some() { ("contains_key", "keys") } else { ("contains", "iter") };
        let (argument, binder, reach) = match key {
            Sort::Pid if reach.other => (OTHER.reference(), None, Reach { other: false, ..reach }),
            _ if let Some((process, other)) = self.sorts.pair(key)
                && reach.key
                && reach.other
                && self.sorts.key() == Some(other) =>
            {
                let with = |it| if process == 0 { pair(it, &K) } else { pair(&K, it) }.reference();
                let is_own = E.field(&process.to_string()).equals(&OTHER);
                let own = term.get(keys).with("filter", &E, &is_own);
                let binder = own.with("all", &with(&IGNORED), &BODY);
                (with(&OTHER), Some(binder), Reach { key: false, other: false, ..reach })
            }
            _ if reach.key && self.sorts.key() == Some(key) => {
                let key = if self.sorts.is_copy(key) { K.reference() } else { K };
                let binder = term.get(keys).with("all", &key, &BODY);
                (key, Some(binder), Reach { key: false, ..reach })
            }
            _ => return vec![],
        };

        let has = Operand::test(term.method(has, &[&argument]), name, *root);
        let entry = |value| self.entry(term.method("get", &[&argument]), name, value, *root, reach);
        [Operand { binder, ..has }].into_iter().chain(value.into_iter().flat_map(entry)).collect()
    }

    fn of_variant(&self, whole: &Operand, ty: &str, it: &Variant, reach: Reach) -> Vec<Operand> {
        let (variant, fields) = it;
        let name = heardof_core::describe::snake_case(variant);
        let ty = if whole.sort.as_result().is_some() { "Result" } else { ty };
        let variant = format!("{ty}::{variant}");
        let pattern = |bound: Option<&str>| match fields.first() {
            None => path(&variant),
            Some(("0", _)) => {
                let each = fields.iter().map(|it| if Some(it.0) == bound { E } else { IGNORED });
                call(&variant, &Vec::from_iter(&Vec::from_iter(each)))
            }
            Some(_) => Node::Record(variant.clone(), bound.map(String::from)).of(&[]),
        };

        let subject = if whole.term == E { E } else { whole.term.reference() };
        let is_variant = Node::Matches.of(&[&subject, &pattern(None)]);
        let mut parts = vec![Operand::test(is_variant, &name, whole.root)];
        for (field, sort) in fields {
            let payload = Node::Payload.of(&[&subject, &pattern(Some(field))]);
            let name = match *field {
                "0" => format!("{}_{name}", whole.name),
                _ => format!("{name}_{field}"),
            };
            parts.extend(self.entry(payload, &name, sort, whole.root, reach));
        }
        parts
    }
}
