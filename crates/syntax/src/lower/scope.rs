//! The variables in scope, and which of them may change.

use super::Lower;

/// What is known of a variable.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum Variable {
    /// It never changes.
    Value,
    /// `let mut`: a place of its own.
    Place,
    /// A parameter of type `&mut`: a place, whose name alone is a reference to it.
    Reference,
    /// Bound by taking a `&mut` parameter apart: a mutable reference, through which the subset only reads.
    Part,
    /// Bound by something outside the subset: reported there, so nothing more is said of it.
    Unknown,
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
        self.scope.iter().rposition(|(n, _)| n == name)
    }

    /// Runs `f` and forgets the variables that it brought into scope.
    pub(super) fn scoped<T>(&mut self, f: impl FnOnce(&mut Self) -> T) -> T {
        let mark = self.scope.len();
        let result = f(self);
        self.scope.truncate(mark);
        result
    }
}
