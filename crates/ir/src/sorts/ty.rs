//! Sorts with unknowns, and unification.

use heardof_model::collections::{BTREE, POSITION};
use heardof_model::datum::Sort;
use heardof_model::standard::{DURATION_FIELDS, RESULT};
use std::collections::BTreeMap;
use std::fmt;

/// A sort during inference: [`Sort`], plus unknowns, plus what only texts have (contexts,
/// mailboxes, ..).
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Ty {
    /// An unknown.
    Var(usize),
    /// `()`
    Unit,
    /// `bool`
    Bool,
    /// `usize`
    Nat,
    /// Another machine word, by its name.
    Word(&'static str),
    /// `String`
    Text,
    /// `Pid`
    Pid,
    /// `Phase`
    Phase,
    /// A tuple of one or more.
    Tuple(Vec<Ty>),
    /// `Option`
    Option(Box<Ty>),
    /// `Set`
    Set(Box<Ty>),
    /// `Map`
    Map(Box<Ty>, Box<Ty>),
    /// A struct, an enum or a type parameter, by name.
    Named(&'static str),
    /// `Mailbox`
    Mailbox(Box<Ty>),
    /// `Outbox`
    Outbox(Box<Ty>),
    /// `Context`
    Context,
    /// `System`
    System,
    /// `HeardOf`
    HeardOf,
    /// `Progress`
    Progress,
    /// `Faults`
    Faults,
}

impl Ty {
    /// The same as a sort of values.
    pub fn of(sort: &Sort) -> Ty {
        match sort {
            _ if let Some(element) = sort.as_sequence() => Ty::sequence(Ty::of(element)),
            _ if let Some(contents) = sort.as_btree() => Ty::btree(Ty::of(contents)),
            _ if let Some([value, error]) = sort.as_result() => {
                Ty::result(Ty::of(value), Ty::of(error))
            }
            _ if sort.is_duration() => Ty::DURATION,
            Sort::Unit => Ty::Unit,
            Sort::Bool => Ty::Bool,
            Sort::Nat => Ty::Nat,
            Sort::Word(name) => Ty::Word(name),
            Sort::Text => Ty::Text,
            Sort::Pid => Ty::Pid,
            Sort::Phase => Ty::Phase,
            Sort::Tuple(sorts) => Ty::Tuple(sorts.iter().map(Ty::of).collect()),
            Sort::Option(s) => Ty::Option(Box::new(Ty::of(s))),
            Sort::Set(s) => Ty::Set(Box::new(Ty::of(s))),
            Sort::Map(k, v) => Ty::Map(Box::new(Ty::of(k)), Box::new(Ty::of(v))),
            Sort::Struct(name, _) | Sort::Enum(name, _) => Ty::Named(name),
        }
    }

    /// The sort, if it is a type of values. An unknown that remains after inference has no values,
    /// and becomes `()`.
    pub(crate) fn sort(&self, structs: &BTreeMap<String, Sort>) -> Option<Sort> {
        let boxed = |t: &Ty| t.sort(structs).map(Box::new);
        Some(match self {
            _ if let Some(contents) = self.as_btree() => Sort::btree(contents.sort(structs)?),
            _ if self.as_iterator().is_some() => return None,
            _ if let Some([value, error]) = self.as_result() => {
                Sort::result(value.sort(structs)?, error.sort(structs)?)
            }
            Ty::Named(DURATION) => Sort::duration(),
            Ty::Named(U128) => {
                let [high, low] = DURATION_FIELDS;
                Sort::Struct(U128, vec![(high, Sort::Word("u64")), (low, Sort::Word("u32"))])
            }
            Ty::Unit | Ty::Var(_) => Sort::Unit,
            Ty::Bool => Sort::Bool,
            Ty::Nat => Sort::Nat,
            Ty::Word(name) => Sort::Word(name),
            Ty::Text => Sort::Text,
            Ty::Pid => Sort::Pid,
            Ty::Phase => Sort::Phase,
            Ty::Tuple(items) => {
                Sort::Tuple(items.iter().map(|t| t.sort(structs)).collect::<Option<_>>()?)
            }
            Ty::Option(t) => Sort::Option(boxed(t)?),
            Ty::Set(t) => Sort::Set(boxed(t)?),
            Ty::Map(k, v) => Sort::Map(boxed(k)?, boxed(v)?),
            Ty::Named(name) => structs.get(*name)?.clone(),
            _ => return None,
        })
    }

    /// Whether it can be kept in an option, a tuple or a set. The others are what functions are
    /// given, and only asked.
    pub(crate) fn is_value(&self) -> bool {
        !matches!(self, Ty::Context | Ty::System | Ty::HeardOf | Ty::Mailbox(_) | Ty::Outbox(_))
            && self.as_iterator().is_none()
    }

    /// The same with other types for some names.
    pub(super) fn with(&self, named: &dyn Fn(&str) -> Option<Ty>) -> Ty {
        let boxed = |t: &Ty| Box::new(t.with(named));
        match self {
            Ty::Named(name) => named(name).unwrap_or_else(|| self.clone()),
            Ty::Tuple(items) => Ty::Tuple(items.iter().map(|t| t.with(named)).collect()),
            Ty::Option(t) => Ty::Option(boxed(t)),
            Ty::Set(t) => Ty::Set(boxed(t)),
            Ty::Map(k, v) => Ty::Map(boxed(k), boxed(v)),
            Ty::Mailbox(t) => Ty::Mailbox(boxed(t)),
            Ty::Outbox(t) => Ty::Outbox(boxed(t)),
            other => other.clone(),
        }
    }

    /// Whether it contains an unknown.
    pub(crate) fn has_unknowns(&self) -> bool {
        matches!(self, Ty::Var(_)) || self.children().into_iter().any(Ty::has_unknowns)
    }

    pub(crate) fn children(&self) -> Vec<&Ty> {
        match self {
            Ty::Tuple(items) => items.iter().collect(),
            Ty::Option(t) | Ty::Set(t) | Ty::Mailbox(t) | Ty::Outbox(t) => vec![t],
            Ty::Map(k, v) => vec![k, v],
            _ => vec![],
        }
    }
}

/// The key in the type of an iterator.
const ITERATOR: &str = "$iterator";
/// The name of the `Duration` of std in types, also in written ones.
pub(crate) const DURATION: &str = "$duration";
/// The name of `u128`.
pub(crate) const U128: &str = "$u128";

/// The types that [`heardof_model::standard`] describes.
impl Ty {
    pub(crate) const DURATION: Ty = Ty::Named(DURATION);
    /// The result of `as_millis`. It is represented like the duration of so many nanoseconds.
    pub(crate) const U128: Ty = Ty::Named(U128);

    /// `Result<value, error>`
    pub(crate) fn result(value: Ty, error: Ty) -> Ty {
        Ty::keyed(RESULT, Ty::Tuple(vec![value, error]))
    }

    /// The types of the value and of the error, if it is a `Result`.
    pub(crate) fn as_result(&self) -> Option<&[Ty; 2]> {
        if let Ty::Tuple(parts) = self.as_keyed(RESULT)? { parts.as_array() } else { None }
    }

    /// The name, if it is a struct, an enum or a type parameter of the user.
    pub(crate) fn users_name(&self) -> Option<&'static str> {
        match self {
            Ty::Named(DURATION | U128) => None,
            Ty::Named(name) => Some(name),
            _ => None,
        }
    }
}

/// The types that [`heardof_model::collections`] describes.
impl Ty {
    fn keyed(word: &'static str, inner: Ty) -> Ty {
        Ty::Map(Box::new(Ty::Word(word)), Box::new(inner))
    }

    fn as_keyed(&self, word: &'static str) -> Option<&Ty> {
        match self {
            Ty::Map(key, inner) if **key == Ty::Word(word) => Some(inner),
            _ => None,
        }
    }

    /// A `Vec`, a slice or an array.
    pub fn sequence(element: Ty) -> Ty {
        Ty::keyed(POSITION, element)
    }

    /// The type of the elements, if it is a sequence.
    pub fn as_sequence(&self) -> Option<&Ty> {
        self.as_keyed(POSITION)
    }

    /// An iterator.
    pub fn iterator(item: Ty) -> Ty {
        Ty::keyed(ITERATOR, item)
    }

    /// The type of the items, if it is an iterator.
    pub fn as_iterator(&self) -> Option<&Ty> {
        self.as_keyed(ITERATOR)
    }

    /// The `BTreeSet` or `BTreeMap` with the contents of this `Set` or `Map`.
    pub fn btree(contents: Ty) -> Ty {
        Ty::keyed(BTREE, contents)
    }

    /// The `Set` or `Map` inside, if it is a `BTreeSet` or a `BTreeMap`.
    pub fn as_btree(&self) -> Option<&Ty> {
        self.as_keyed(BTREE)
    }

    /// Whether it is the key of one of these types, and so no type of values.
    pub(crate) fn is_reserved(&self) -> bool {
        matches!(self, Ty::Word(POSITION | ITERATOR | BTREE | RESULT))
    }
}

impl fmt::Display for Ty {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            _ if let Some(element) = self.as_sequence() => write!(f, "Vec<{element}>"),
            _ if let Some(item) = self.as_iterator() => write!(f, "impl Iterator<Item = {item}>"),
            _ if let Some(contents) = self.as_btree() => write!(f, "BTree{contents}"),
            _ if let Some([value, error]) = self.as_result() => {
                write!(f, "Result<{value}, {error}>")
            }
            Ty::Named(DURATION) => f.write_str("Duration"),
            Ty::Named(U128) => f.write_str("u128"),
            Ty::Var(_) => f.write_str("?"),
            Ty::Unit => f.write_str("()"),
            Ty::Bool => f.write_str("bool"),
            Ty::Nat => f.write_str("usize"),
            Ty::Word(name) | Ty::Named(name) => f.write_str(name),
            Ty::Text => f.write_str("String"),
            Ty::Tuple(items) => {
                let items: Vec<String> = items.iter().map(Ty::to_string).collect();
                write!(f, "({})", items.join(", "))
            }
            Ty::Option(t) => write!(f, "Option<{t}>"),
            Ty::Set(t) => write!(f, "Set<{t}>"),
            Ty::Map(k, v) => write!(f, "Map<{k}, {v}>"),
            Ty::Mailbox(t) => write!(f, "Mailbox<{t}>"),
            Ty::Outbox(t) => write!(f, "Outbox<{t}>"),
            other => write!(f, "{other:?}"),
        }
    }
}

/// A value of a generic struct or enum whose type arguments are not known to be those of the
/// algorithm.
pub(super) struct Open {
    pub name: &'static str,
    pub fields: Vec<OpenField>,
}

/// A field whose type depends on the type arguments.
pub(super) struct OpenField {
    pub name: String,
    pub ty: Ty,
    /// Its type with the type arguments of the algorithm.
    pub declared: Ty,
}

/// What the unknowns are, as far as found out.
#[derive(Default)]
pub(super) struct Solver {
    bound: Vec<Option<Ty>>,
    /// Unknowns that are numbers: `i32` unless something says otherwise, as in Rust.
    numbers: Vec<bool>,
    /// Unknowns that are instances of a generic type.
    open: BTreeMap<usize, Open>,
}

impl Solver {
    pub(super) fn fresh(&mut self) -> Ty {
        self.bound.push(None);
        self.numbers.push(false);
        Ty::Var(self.bound.len() - 1)
    }

    pub(super) fn number(&mut self) -> Ty {
        let ty = self.fresh();
        *self.numbers.last_mut().expect("just pushed") = true;
        ty
    }

    pub(super) fn open(&mut self, open: Open) -> Ty {
        self.open.insert(self.bound.len(), open);
        self.fresh()
    }

    /// The name of the struct or enum, if it is known.
    pub(super) fn name(&self, ty: &Ty) -> Option<&'static str> {
        match self.resolve(ty) {
            Ty::Var(k) => Some(self.open.get(&k)?.name),
            known => known.users_name(),
        }
    }

    /// The type of a field, if it depends on type arguments that are still open.
    pub(super) fn open_field(&self, ty: &Ty, name: &str) -> Option<Ty> {
        let Ty::Var(k) = self.resolve(ty) else { return None };
        self.open
            .get(&k)?
            .fields
            .iter()
            .find(|field| field.name == name)
            .map(|field| field.ty.clone())
    }

    /// Passes the fields of the unknown `k` on to `ty`, which it was just bound to.
    fn transfer_fields(&mut self, k: usize, ty: &Ty) -> bool {
        let Some(open) = self.open.remove(&k) else { return true };
        if let (Ty::Var(target), None) = (ty, self.name(ty)) {
            self.open.insert(*target, open);
            return true;
        }
        self.name(ty) == Some(open.name)
            && open.fields.iter().all(|field| {
                let other =
                    self.open_field(ty, &field.name).unwrap_or_else(|| field.declared.clone());
                self.unify(&field.ty, &other)
            })
    }

    /// Follows unknowns at the top.
    pub(super) fn resolve(&self, ty: &Ty) -> Ty {
        let mut ty = ty;
        while let Ty::Var(k) = ty
            && let Some(bound) = &self.bound[*k]
        {
            ty = bound;
        }
        ty.clone()
    }

    fn occurs(&self, k: usize, ty: &Ty) -> bool {
        match self.resolve(ty) {
            Ty::Var(j) => j == k,
            ty => ty.children().into_iter().any(|t| self.occurs(k, t)),
        }
    }

    /// Makes two sorts equal; false if they cannot be.
    pub(super) fn unify(&mut self, a: &Ty, b: &Ty) -> bool {
        let (a, b) = (self.resolve(a), self.resolve(b));
        match (&a, &b) {
            (Ty::Var(j), Ty::Var(k)) if j == k => true,
            (Ty::Var(j), Ty::Var(k)) => {
                let number = self.numbers[*j] || self.numbers[*k];
                self.numbers[*k] = number;
                self.bound[*j] = Some(b.clone());
                self.transfer_fields(*j, &b)
            }
            (Ty::Var(k), ty) | (ty, Ty::Var(k)) => {
                // A `Map` with an unknown key is no `Vec`.
                if ty.is_reserved()
                    || self.occurs(*k, ty)
                    || (self.numbers[*k] && !matches!(ty, Ty::Nat | Ty::Word(_) | Ty::Named(U128)))
                {
                    return false;
                }
                self.bound[*k] = Some(ty.clone());
                self.transfer_fields(*k, ty)
            }
            _ => {
                let (xs, ys) = (a.children(), b.children());
                let same_head = std::mem::discriminant(&a) == std::mem::discriminant(&b)
                    && xs.len() == ys.len();
                if xs.is_empty() {
                    a == b
                } else {
                    same_head && xs.into_iter().zip(ys).all(|(x, y)| self.unify(x, y))
                }
            }
        }
    }

    /// Whether `ty` has at most `budget` nodes.
    pub(super) fn fits(&self, ty: &Ty, budget: &mut usize) -> bool {
        match ty {
            Ty::Var(k) if let Some(bound) = &self.bound[*k] => self.fits(bound, budget),
            _ if *budget == 0 => false,
            _ => {
                *budget -= 1;
                ty.children().into_iter().all(|part| self.fits(part, budget))
            }
        }
    }

    /// Whether it is an integer literal's type that nothing has decided yet.
    pub(super) fn is_integer(&self, ty: &Ty) -> bool {
        matches!(self.resolve(ty), Ty::Var(k) if self.numbers[k])
    }

    /// Whether the unknown `inner` occurs in `ty`.
    pub(super) fn contains(&self, ty: &Ty, inner: &Ty) -> bool {
        matches!(self.resolve(inner), Ty::Var(k) if self.occurs(k, ty))
    }

    /// The type with everything known filled in.
    pub(super) fn settled(&self, ty: &Ty) -> Ty {
        self.settled_with(ty, &Ty::Word("i32"))
    }

    /// The same with another type for undecided integers.
    pub(super) fn settled_with(&self, ty: &Ty, integer: &Ty) -> Ty {
        let boxed = |t: &Ty| Box::new(self.settled_with(t, integer));
        match self.resolve(ty) {
            Ty::Var(k) if self.numbers[k] => integer.clone(),
            Ty::Tuple(items) => Ty::Tuple(items.iter().map(|t| *boxed(t)).collect()),
            Ty::Option(t) => Ty::Option(boxed(&t)),
            Ty::Set(t) => Ty::Set(boxed(&t)),
            Ty::Map(k, v) => Ty::Map(boxed(&k), boxed(&v)),
            Ty::Mailbox(t) => Ty::Mailbox(boxed(&t)),
            Ty::Outbox(t) => Ty::Outbox(boxed(&t)),
            other => other,
        }
    }

    /// The sort, if it is fully known and a sort of values.
    pub(super) fn sort(&self, ty: &Ty, structs: &BTreeMap<String, Sort>) -> Option<Sort> {
        Some(self.settled(ty)).filter(|ty| !ty.has_unknowns())?.sort(structs)
    }
}
