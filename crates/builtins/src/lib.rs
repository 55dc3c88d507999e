//! The built-in operations of the language. Each is declared once, in `table.rs`, with its Rust signature and its effects.
//!
//! The macros and the reader take names and arities from here, type inference takes the signatures, the analyses take the effects, and
//! the campaign generates calls from the rows. The evaluator and the prover match on [`Builtin`] without a wildcard, so the compiler
//! names a missing case. For that reason the enums are exhaustive, and this crate has no stable API.
//!
//! ```
//! use heardof_builtins::{Builtin, Effects, HeardOfOp, Owner};
//!
//! let coin = Builtin::find(Owner::HeardOf, "coin").unwrap();
//! assert_eq!(coin, Builtin::HeardOf(HeardOfOp::Coin));
//! assert!(coin.effects().contains(Effects::COIN));
//! ```

mod effects;
mod signature;
mod table;

pub use effects::Effects;
pub use signature::{Bound, Parameter, Signature, Type};
pub use table::*;

impl Builtin {
    /// The operation of `owner` with this name.
    pub fn find(owner: Owner, name: &str) -> Option<Builtin> {
        Builtin::ALL.iter().copied().find(|op| op.owner() == owner && op.name() == name)
    }

    /// The name in Rust: `len`, `Set::new`.
    pub const fn name(self) -> &'static str {
        self.signature().name
    }

    /// What the operation itself reads or does, apart from its arguments.
    pub const fn effects(self) -> Effects {
        self.signature().effects
    }

    /// Whether users can call it. The other operations have no Rust method and occur in mutants only.
    pub const fn is_public(self) -> bool {
        !matches!(self, Builtin::Mailbox(MailboxOp::MostOftenLargest | MailboxOp::MinByKey))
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
        assert_eq!(Builtin::find(Owner::Set, "ranked"), None);
    }
}
