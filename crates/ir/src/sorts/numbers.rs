//! The words in which a text calculates, and whether its literals fit them.
//!
//! Worked example: in `p.x + 1` with `x: u8` the literal starts as an unknown number; `+` makes it
//! a `u8`, and so is the sum. `p.x + 300` is refused, as rustc does.

use super::resolution::Resolution;
use super::standard::no_arithmetic;
use super::ty::{DURATION, Ty};
use super::{Demand, Inference, Inferred, SortError};
use heardof_builtins::IntegerOp;
use heardof_model::ir::{Expr, ExprNode, Op};

/// Whether the meaning of an expression depends on its integer type, beyond its parts.
pub(crate) fn calculates(resolution: &Resolution<'_>, e: &Expr) -> bool {
    matches!(
        e.node,
        ExprNode::Nat(_) | ExprNode::Op(Op::Add | Op::Sub | Op::Mul | Op::Div | Op::Rem, ..)
    ) || resolution.builtin(e) == Some(IntegerOp::SaturatingSub.into())
}

impl Inference<'_> {
    /// The sort of a literal.
    pub(super) fn literal(&mut self, value: u64) -> Ty {
        let ty = self.solver.number();
        self.literals.push((value, ty.clone(), self.function.clone(), self.at));
        ty
    }

    /// The written name that alone could decide the integer type `ty`.
    pub(super) fn alias_of(&self, ty: &Ty) -> Option<&str> {
        let (_, name) = self
            .opaque
            .iter()
            .find(|(unknown, _)| self.solver.is_integer(ty) && self.solver.contains(unknown, ty))?;
        Some(name)
    }

    /// Refuses arithmetic in, and quantifiers over, a type that only an unknown alias decides.
    /// Elsewhere the width does not matter.
    pub(super) fn check_aliases(&mut self) -> Inferred<()> {
        let calculated = self
            .demands
            .iter()
            .filter(|demand| matches!(demand.is, Demand::Number | Demand::Sum))
            .map(|d| (&d.of, &d.function, d.at));
        let solver = &self.solver;
        let quantified = self.ranged.iter().flat_map(|(domain, function, at)| {
            let integers = self
                .literals
                .iter()
                .map(|(_, ty, ..)| ty)
                .filter(move |ty| solver.contains(domain, ty));
            integers.map(move |ty| (ty, function, *at))
        });
        for (ty, function, at) in calculated.chain(quantified) {
            if let Some(name) = self.alias_of(ty) {
                let message = format!(
                    "the integer type behind `{name}` is not visible here; write the type itself, \
                     such as `u8`"
                );
                return Err(SortError { function: function.clone(), at, message });
            }
        }
        let undecided: Vec<Ty> = self
            .literals
            .iter()
            .map(|(_, ty, ..)| ty.clone())
            .filter(|ty| self.alias_of(ty).is_some())
            .collect();
        undecided.iter().try_for_each(|ty| self.unify(ty, &Ty::Nat))
    }

    /// Refuses arithmetic and joins on types that have them only through the user's own code.
    pub(super) fn check_operands(&self) -> Inferred<()> {
        for demand in &self.demands {
            let message = match (demand.is, self.solver.settled(&demand.of)) {
                (Demand::Order | Demand::Value | Demand::Default, _)
                | (_, Ty::Var(_))
                | (Demand::Number | Demand::Sum | Demand::Pattern, Ty::Nat | Ty::Word(_))
                | (Demand::Sum, Ty::Named(DURATION)) => {
                    continue;
                }
                (Demand::Number | Demand::Sum | Demand::Pattern, ty)
                    if let Some(message) = no_arithmetic(&ty) =>
                {
                    message
                }
                (Demand::Number | Demand::Sum | Demand::Pattern, ty) => {
                    format!("`{ty}` is not a number; write a `#[pure] fn` instead of the operator")
                }
                // A struct or an enum can implement `JoinSemilattice`. The tools that need its
                // `join` report that they lack it.
                (Demand::Join, Ty::Set(_) | Ty::Named(_)) => continue,
                (Demand::Join, ty) if self.generics.values().any(|sort| Ty::of(sort) == ty) => {
                    continue;
                }
                (Demand::Join, ty) => format!(
                    "`{ty}` is not a join-semilattice; take a `Set`, or a type parameter `L: \
                     JoinSemilattice`"
                ),
            };
            return Err(SortError { function: demand.function.clone(), at: demand.at, message });
        }
        Ok(())
    }

    /// Refuses a literal outside the range of its type.
    pub(super) fn check_literals(&self) -> Inferred<()> {
        for (value, ty, function, at) in
            self.literals.iter().filter(|(_, ty, ..)| self.alias_of(ty).is_none())
        {
            if let Some(sort) = self.solver.sort(ty, &self.structs)
                && let Some(range) =
                    sort.range().filter(|range| !range.contains(&i128::from(*value)))
            {
                let message = format!(
                    "{value} is out of the range of {sort}, which is {} to {}",
                    range.start(),
                    range.end()
                );
                return Err(SortError { function: function.clone(), at: *at, message });
            }
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use crate::sample::of_values;
    use crate::sorts::infer;
    use heardof_model::datum::Sort;
    use heardof_model::ir::text::parse_functions;

    /// What is wrong with an update of a state whose field `x` has this word; the empty string
    /// where nothing is.
    fn error(word: &'static str, body: &str) -> String {
        let mut algorithm = of_values(Sort::Word(word));
        algorithm.rounds[0].update =
            parse_functions(&format!("(fn update (p mailbox ctx) {body})")).expect(body).remove(0);
        infer(&mut algorithm).err().map(|error| error.to_string()).unwrap_or_default()
    }

    #[test]
    fn a_literal_fits_its_word() {
        for (word, body, expected) in [
            ("u8", "(set (field p x) 255)", ""),
            ("u8", "(set (field p x) 256)", "256 is out of the range of u8, which is 0 to 255"),
            (
                "u8",
                "(op@3:5 < (field p x) 300)",
                "`update`, line 3, column 5: 300 is out of the range of u8, which is 0 to 255",
            ),
            ("u8", "(op < (method len mailbox) 300)", ""),
            ("u8", "(set (field p vote) (variant Some ((0 999))))", "999 is out"),
            // The word is known only after the literal was met.
            ("u8", "(block (let k 300) (set (field p x) k))", "300 is out"),
            ("u8", "(block (let k 300) (method ranked mailbox k))", ""),
            (
                "u8",
                "(match@4:1 (field p x) (arm 256 1) (arm _ 2))",
                "`update`, line 4, column 1: 256 is out",
            ),
            ("u16", "(set (field p x) 65536)", "which is 0 to 65535"),
            ("u32", "(set (field p x) 4294967296)", "which is 0 to 4294967295"),
            ("u64", "(set (field p x) 18446744073709551615)", ""),
            ("i32", "(set (field p x) 2147483647)", ""),
            ("i32", "(set (field p x) 2147483648)", "which is -2147483648 to 2147483647"),
            ("i64", "(set (field p x) 9223372036854775808)", "9223372036854775808 is out"),
            ("u8", "(op > 2147483648 1)", "out of the range of i32"),
            ("u64", "(op > (ascribe \"u8\" 256) 1)", "out of the range of u8"),
            (
                "u64",
                "(block (let k 256) (ascribe-variable k \"&'a mut u8\" k))",
                "out of the range of u8",
            ),
            (
                "u64",
                "(ascribe \"heardof::Set<(u16, _)>\" (call Set::of (tuple 65536 1)))",
                "out of the range of u16",
            ),
            ("u64", "(ascribe \"i128\" 1)", "`i128` is outside the subset"),
            ("u64", "(op + (field p vote) (field p vote))", "`Option<u64>` is not a number"),
            (
                "u64",
                "(method join (field p vote) (field p vote))",
                "`Option<u64>` is not a join-semilattice",
            ),
            // An alias that a macro cannot see through.
            ("u64", "(op + (ascribe \"Term\" 1) 1)", "the integer type behind `Term`"),
            (
                "u64",
                "(op + (field (ascribe \"Pair\" (tuple 1 2)) 0) 1)",
                "the integer type behind `Pair`",
            ),
            ("u64", "(op + (ascribe \"Term\" 1) (field p x))", ""),
            ("u64", "(op > (ascribe \"Term\" 5000000000) 1)", ""),
            // Of signed numbers the distance is unsigned.
            ("i32", "(op < (method abs_diff (field p x) 7) 4294967295)", ""),
            (
                "i32",
                "(set@5:1 (field p x) (method abs_diff (field p x) 7))",
                "`i32` and `u32` are different types",
            ),
        ] {
            let found = error(word, body);
            assert!(
                found.contains(expected) && found.is_empty() == expected.is_empty(),
                "{word}: {body}: {found}"
            );
        }
    }
}
