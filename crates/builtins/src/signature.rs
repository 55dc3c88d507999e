//! Rust signatures as data.

use crate::Effects;

/// A row of the table.
#[derive(Clone, Copy, Debug)]
pub struct Signature {
    /// The name in Rust.
    pub name: &'static str,
    /// The type of `self`; `None` for a free function.
    pub receiver: Option<Type>,
    /// The parameters after `self`.
    pub parameters: &'static [Parameter],
    /// The result.
    pub result: Type,
    /// The `where` clause.
    pub bounds: &'static [Bound],
    /// What the operation reads or does.
    pub effects: Effects,
}

impl Signature {
    /// Whether the name is no Rust identifier, so that no source can spell it.
    pub const fn is_reserved(&self) -> bool {
        self.name.as_bytes()[0] == b'$'
    }
}

/// A parameter of an operation.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Parameter {
    /// An expression of this type.
    Arg(Type),
    /// A closure with these parameters and this result.
    Closure(&'static [Type], Type),
    /// An array literal with elements of this type. In the IR the elements are the arguments.
    Array(Type),
}

/// A type in a signature.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Type {
    /// The first type parameter.
    A,
    /// The second type parameter.
    B,
    /// The third type parameter.
    C,
    /// `()`
    Unit,
    /// `bool`
    Bool,
    /// `usize`
    Usize,
    /// `u32`
    U32,
    /// `u64`
    U64,
    /// `u128`. Only `as_millis` and its like have this type.
    U128,
    /// `std::time::Duration`
    Duration,
    /// `std::cmp::Ordering`
    Ordering,
    /// `Pid`
    Pid,
    /// `Phase`
    Phase,
    /// The state of a process of the algorithm.
    State,
    /// The parameters of the algorithm.
    Parameters,
    /// A request to the algorithm.
    Request,
    /// `Context`
    Context,
    /// `System`
    System,
    /// `HeardOf`
    HeardOf,
    /// `&T`. The IR erases references; generated Rust needs them.
    Ref(&'static Type),
    /// `Option<T>`
    Opt(&'static Type),
    /// `Result<T, E>`
    Result(&'static Type, &'static Type),
    /// `Set<T>`
    Set(&'static Type),
    /// `Map<K, V>`
    Map(&'static Type, &'static Type),
    /// `Vec<T>`, `[T]` or `[T; N]`
    Seq(&'static Type),
    /// `impl Iterator<Item = T>`
    Iter(&'static Type),
    /// `(T, U)`
    Pair(&'static Type, &'static Type),
    /// `BTreeSet<T>`
    BTreeSet(&'static Type),
    /// `BTreeMap<K, V>`
    BTreeMap(&'static Type, &'static Type),
    /// `Mailbox<M>`
    Mailbox(&'static Type),
    /// `Outbox<M>`
    Outbox(&'static Type),
    /// The unsigned integer type as wide as this integer type.
    Unsigned(&'static Type),
}

/// A requirement on a type in a signature.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Bound {
    /// The result depends on the type's order.
    Ordered(Type),
    /// The type is a `JoinSemilattice`.
    Lattice(Type),
    /// The type is a `Value`.
    Storable(Type),
    /// The operation enumerates values of the type, so inference must determine it.
    Known(Type),
    /// The type is an integer type.
    Number(Type),
    /// The first type is `IntoIterator`, with the second as its item.
    Iterable(Type, Type),
    /// The first type is `FromIterator` of the second.
    Collects(Type, Type),
    /// The two types are equal.
    Same(Type, Type),
}
