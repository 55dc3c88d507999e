//! What the derives use to make rustc reject a value type that gives `min`, `max`, `borrow` or `*` a meaning of its own.

use std::ops::Deref;

/// A method of the standard library, and the function that the same name resolves to on the type.
///
/// `(&&resolved).verdict()` finds the first of [`Standard`], [`Unary`] or [`Binary`], and [`Unrelated`] that applies.
pub struct Resolved<Ours, Written>(pub Ours, pub Written);

/// The result that the derives do not accept. Its name is the message.
pub struct RenameTheInherentMethodMinOrMax;

/// The type has no such function of its own.
pub trait Standard {
    /// Accepted.
    fn verdict(&self) {}
}
impl<F> Standard for &Resolved<F, F> {}

/// The type has one with two parameters, which `a.min(b)` could call.
pub trait Binary<A, B> {
    /// Not accepted.
    fn verdict(&self) -> RenameTheInherentMethodMinOrMax {
        RenameTheInherentMethodMinOrMax
    }
}
impl<A, B, R, Ours, Written: Fn(A, B) -> R> Binary<A, B> for &&Resolved<Ours, Written> {}

/// The result for an inherent `borrow(&self)`, which the text would erase.
pub struct RenameTheInherentMethodBorrow;

/// The type has one with one parameter, which `a.borrow()` could call.
pub trait Unary<A> {
    /// Not accepted.
    fn verdict(&self) -> RenameTheInherentMethodBorrow {
        RenameTheInherentMethodBorrow
    }
}
impl<A, R, Ours, Written: Fn(A) -> R> Unary<A> for &&Resolved<Ours, Written> {}

/// The type has one with another number of parameters.
pub trait Unrelated {
    /// Accepted.
    fn verdict(&self) {}
}
impl<Ours, Written> Unrelated for Resolved<Ours, Written> {}

/// `<T as MustNotImplementDeref<_>>::check()` is ambiguous if `T` implements `Deref`.
pub trait MustNotImplementDeref<Which> {
    /// Does nothing.
    fn check() {}
}
impl<T> MustNotImplementDeref<()> for T {}
impl<T: Deref> MustNotImplementDeref<u8> for T {}
