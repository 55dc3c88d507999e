//! The words in which a text calculates, and whether its literals fit them.
//!
//! Worked example: in `p.x + 1` with `x: u8` the literal starts as an unknown number; `+` makes it a `u8`, and so is the sum. `p.x + 300`
//! is refused, as rustc does.

use super::ty::Ty;
use super::{Inference, Inferred, SortError, solve};
use crate::datum::Sort;
use crate::ir::{Algorithm, ExprNode, Op, Pos};
use std::collections::BTreeSet;

/// What a text calculates with.
pub(in crate::ir) struct Numbers {
    /// The sorts of all expressions that [`calculates`], in the order of [`Expr::walk`](crate::ir::Expr::walk) over
    /// [`Algorithm::all_functions`].
    pub(in crate::ir) in_order: Vec<Sort>,
    /// Each of them once, with those of the numbers in patterns.
    pub(in crate::ir) sorts: BTreeSet<Sort>,
}

/// What `algorithm` calculates with.
pub(in crate::ir) fn numbers(algorithm: &Algorithm) -> Result<Numbers, SortError> {
    Ok(solve(algorithm, false)?.numbers)
}

/// Whether what an expression means depends on the word that it is of, beyond its parts.
pub(in crate::ir) fn calculates(node: &ExprNode) -> bool {
    match node {
        ExprNode::Nat(_) | ExprNode::Op(Op::Add | Op::Sub | Op::Mul | Op::Div | Op::Rem, ..) => true,
        ExprNode::Method(name, ..) => name == "saturating_sub",
        _ => false,
    }
}

/// What was met so far.
#[derive(Default)]
pub(super) struct Noted {
    sorts: Vec<Option<Ty>>,
    literals: Vec<(u64, Ty, String, Pos)>,
}

impl Noted {
    /// Parents come first: their place is taken before their parts are looked at.
    pub(super) fn place(&mut self, node: &ExprNode) -> Option<usize> {
        calculates(node).then(|| {
            self.sorts.push(None);
            self.sorts.len() - 1
        })
    }
    pub(super) fn note(&mut self, place: Option<usize>, ty: &Ty) {
        if let Some(place) = place {
            self.sorts[place] = Some(ty.clone());
        }
    }
}

impl Inference<'_> {
    /// The sort of a literal.
    pub(super) fn literal(&mut self, value: u64) -> Ty {
        let ty = self.solver.number();
        self.numbers.literals.push((value, ty.clone(), self.function.clone(), self.at));
        ty
    }

    /// What was noted, when all is solved. A literal that its word has not is an error.
    pub(super) fn numbers(&self) -> Inferred<Numbers> {
        let sort = |ty: &Ty| self.solver.sort(ty, &self.structs).unwrap_or(Sort::Nat);
        for (value, ty, function, at) in &self.numbers.literals {
            let sort = sort(ty);
            if let Some(range) = sort.range().filter(|range| !range.contains(&i128::from(*value))) {
                let message = format!("{value} is out of the range of {sort}, which is {} to {}", range.start(), range.end());
                return Err(SortError { function: function.clone(), at: *at, message });
            }
        }
        let in_order: Vec<Sort> = self.numbers.sorts.iter().flatten().map(sort).collect();
        let sorts = in_order.iter().cloned().chain(self.numbers.literals.iter().map(|(_, ty, ..)| sort(ty))).collect();
        Ok(Numbers { in_order, sorts })
    }
}

#[cfg(test)]
mod tests {
    use crate::datum::Sort;
    use crate::ir::sample::of_values;
    use crate::ir::sorts::infer;
    use crate::ir::text::parse_functions;

    /// What is wrong with an update of a state whose field `x` has this word; the empty string where nothing is.
    fn error(word: &'static str, body: &str) -> String {
        let mut algorithm = of_values(Sort::Word(word));
        algorithm.rounds[0].update = parse_functions(&format!("(fn update (p mailbox ctx) {body})")).expect(body).remove(0);
        infer(&mut algorithm).err().map(|error| error.to_string()).unwrap_or_default()
    }

    #[test]
    fn a_literal_fits_its_word() {
        for (word, body, expected) in [
            ("u8", "(set (field p x) 255)", ""),
            ("u8", "(set (field p x) 256)", "256 is out of the range of u8, which is 0 to 255"),
            ("u8", "(op@3:5 < (field p x) 300)", "`update`, line 3, column 5: 300 is out of the range of u8, which is 0 to 255"),
            ("u8", "(op < (method len mailbox) 300)", ""),
            ("u8", "(set (field p vote) (variant Some ((0 999))))", "999 is out"),
            // The word is known only after the literal was met.
            ("u8", "(block (let k 300) (set (field p x) k))", "300 is out"),
            ("u8", "(block (let k 300) (method ranked mailbox k))", ""),
            ("u8", "(match@4:1 (field p x) (arm 256 1) (arm _ 2))", "`update`, line 4, column 1: 256 is out"),
            ("u16", "(set (field p x) 65536)", "which is 0 to 65535"),
            ("u32", "(set (field p x) 4294967296)", "which is 0 to 4294967295"),
            ("u64", "(set (field p x) 18446744073709551615)", ""),
            ("i32", "(set (field p x) 2147483647)", ""),
            ("i32", "(set (field p x) 2147483648)", "which is -2147483648 to 2147483647"),
            ("i64", "(set (field p x) 9223372036854775808)", "9223372036854775808 is out"),
            // Of signed numbers the distance is unsigned.
            ("i32", "(op < (method abs_diff (field p x) 7) 4294967295)", ""),
            ("i32", "(set@5:1 (field p x) (method abs_diff (field p x) 7))", "`i32` and `u32` are different types"),
        ] {
            let found = error(word, body);
            assert!(found.contains(expected) && found.is_empty() == expected.is_empty(), "{word}: {body}: {found}");
        }
    }
}
