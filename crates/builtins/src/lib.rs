//! The built-in operations of the language. Each is declared once, with its Rust signature and its
//! effects: a primitive in `table.rs`, an operation that expands to primitives in `derived.rs`.
//! This crate is internal, and has no stable API.
//!
//! The macros and the reader take names and arities from here, type inference takes the signatures,
//! the analyses take the effects, and the campaign generates calls from the rows. The evaluator and
//! the prover match on [`Builtin`] without a wildcard, so the compiler names a missing case. For
//! that reason the enums are exhaustive.
//!
//! ```
//! use heardof_builtins::{Builtin, Effects, HeardOfOp, Owner};
//!
//! let coin = Builtin::find(Owner::HeardOf, "coin").unwrap();
//! assert_eq!(coin, Builtin::HeardOf(HeardOfOp::Coin));
//! assert!(coin.effects().contains(Effects::COIN));
//! ```

#[macro_use]
mod rows;

mod derived;
mod effects;
mod injected_bug;
pub mod missing;
mod signature;
mod table;

pub use derived::*;
pub use effects::Effects;
pub use signature::{Bound, Parameter, Signature, Type};
pub use table::*;

impl Builtin {
    /// Whether users call it by its name. The others have syntax, or occur only in mutants and
    /// expansions.
    pub const fn is_public(self) -> bool {
        !self.signature().is_reserved()
            && !matches!(self, Builtin::Mailbox(MailboxOp::MostOftenLargest | MailboxOp::MinByKey))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn owner_and_name_identify_an_operation() {
        for op in Builtin::ALL {
            assert_eq!(Builtin::find(op.owner(), op.name()), Some(*op));
        }
        for op in Derived::ALL {
            assert_eq!(Derived::find(op.owner(), op.name()), Some(*op));
        }
        assert_eq!(Builtin::find(Owner::Set, "ranked"), None);
    }
}
