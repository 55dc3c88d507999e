//! The variables in scope, and which of them may change.
//!
//! Example: after `let e = &mut p.log[k];` the variable `e` is an alias of the place
//! `(index (field p log) k)`.

use super::Lower;
use super::hygiene::{tagged, untagged};
use syn::Expr;

/// What is known of a variable.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum Variable {
    /// It never changes.
    Value,
    /// `let mut`: a place of its own.
    Place,
    /// A parameter of type `&mut`: a place, whose name alone is a reference to it.
    Reference,
    /// A mutable reference to a place.
    Alias,
    /// An alias that is bound by taking the state of `update` apart. Only a call that is known to
    /// change it may do so.
    Part,
    /// A closure, which is inlined where it is called.
    Closure,
    /// Bound by something outside the subset: reported there, so nothing more is said of it.
    Unknown,
}

impl Variable {
    pub(super) fn is_mutable_reference(self) -> bool {
        matches!(self, Variable::Reference | Variable::Alias | Variable::Part)
    }
}

/// Which parts of a matched value are mutable references, and to what.
#[derive(Clone)]
pub(super) enum Shape {
    /// None.
    Value,
    /// None, but `ref mut` can borrow from this place.
    Place(String),
    /// The value is one.
    Reference(Borrowed),
    /// Each variable that a pattern binds is one: the value is a part of what a mutable reference
    /// points to.
    Behind(Borrowed),
    /// `Option<&mut T>`
    Optional(Box<Shape>),
    /// A tuple with mutable references.
    Tuple(Vec<Shape>),
}

/// What a mutable reference points to.
#[derive(Clone)]
pub(super) struct Borrowed {
    /// The place, if it can be changed here.
    pub place: Option<String>,
    /// What a variable that binds it is.
    pub kind: Variable,
}

impl Shape {
    pub(super) fn reference(place: String) -> Shape {
        Shape::Reference(Borrowed { place: Some(place), kind: Variable::Alias })
    }

    /// The shape of a part that a pattern selects. `step` leads from the place of the whole to that
    /// of the part.
    pub(super) fn part(&self, step: impl FnOnce(&str) -> Option<String>) -> Shape {
        match self {
            Shape::Place(place) => step(place).map_or(Shape::Value, Shape::Place),
            Shape::Reference(whole) | Shape::Behind(whole) => Shape::Behind(Borrowed {
                place: whole.place.as_deref().and_then(step),
                kind: whole.kind,
            }),
            Shape::Value | Shape::Optional(_) | Shape::Tuple(_) => Shape::Value,
        }
    }
}

impl Lower<'_> {
    /// Runs `f`; if it reports an error, the variables that it brought into scope are unknown.
    pub(super) fn suspect<T>(&mut self, f: impl FnOnce(&mut Self) -> T) -> T {
        let (mark, count) = (self.scope.len(), self.errors.len());
        let result = f(self);
        if self.errors.len() > count {
            self.scope[mark..].iter_mut().for_each(|(_, variable)| *variable = Variable::Unknown);
        }
        result
    }

    pub(super) fn variable(&self, name: &str) -> Option<usize> {
        self.scope.iter().rposition(|(variable, _)| untagged(variable) == name)
    }

    /// The variable that `e` is: its text, its kind and its index in the scope.
    pub(super) fn root(&self, e: &Expr) -> Option<(String, Variable, usize)> {
        let Expr::Path(path) = e else { return None };
        let k = self.variable(&self.name(path.path.get_ident()?))?;
        Some((self.scope[k].0.clone(), self.scope[k].1, k))
    }

    /// Whether the variable with this index, or what it points to, may change here.
    pub(super) fn may_change(&self, k: usize) -> bool {
        let (name, variable) = &self.scope[k];
        let has_place = self.flow.aliases.get(name).is_some_and(Option::is_some);
        k >= self.floor && (matches!(variable, Variable::Place | Variable::Reference) || has_place)
    }

    /// Runs `f` and forgets the variables that it brought into scope.
    pub(super) fn scoped<T>(&mut self, f: impl FnOnce(&mut Self) -> T) -> T {
        let mark = self.scope.len();
        let result = f(self);
        self.scope.truncate(mark);
        result
    }

    /// Runs `f`, in which no variable that is now in scope may change.
    pub(super) fn frozen<T>(&mut self, f: impl FnOnce(&mut Self) -> T) -> T {
        let floor = std::mem::replace(&mut self.floor, self.scope.len());
        let result = f(self);
        self.floor = floor;
        result
    }

    /// `&mut self`, or the state of `update`. Their types contain no references.
    pub(super) fn state_parameter(&self) -> Option<&str> {
        let (name, kind) = self.scope.first()?;
        let is_state = name == "self" || self.rules.item == super::Item::Round;
        (is_state && *kind == Variable::Reference).then_some(name)
    }

    pub(super) fn next_id(&mut self) -> usize {
        self.flow.id += 1;
        self.flow.id
    }

    /// A variable or label that differs from all others.
    pub(super) fn fresh(&mut self, name: &str) -> String {
        tagged(name, self.next_id())
    }
}
