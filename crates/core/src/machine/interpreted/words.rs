//! Calculations in signed words and in words of less than 64 bits, which the text names ([`widths`](crate::ir::widths)).
//!
//! Worked example: `in u8(p.x + 1)` evaluates `p.x` and 1, adds them as integers and is stuck where the sum is 256.

use super::methods::{Step, wrong};
use super::{Frame, Val};
use crate::datum::{Datum, Sort};
use crate::ir::{Expr, ExprNode};

fn integer(value: Val) -> Step<i128> {
    match value {
        Val::Data(Datum::Nat(k)) => Ok(k.into()),
        Val::Data(Datum::Int(k)) => Ok(k.into()),
        other => wrong(format!("{other:?} is not a number")),
    }
}

impl<'a> Frame<'a> {
    /// The value of a literal, an operation or `saturating_sub` of the word `word`.
    pub(super) fn calculation(&mut self, word: &Sort, e: &'a Expr) -> Step<Val> {
        match &e.node {
            ExprNode::Nat(k) => match word.number((*k).into()) {
                Some(k) => Ok(Val::Data(k)),
                None => wrong(format!("{k} is out of the range of {word}")),
            },
            ExprNode::Op(op, a, b) => {
                let (a, b) = (integer(self.eval(a)?)?, integer(self.eval(b)?)?);
                word.calculate(*op, a, b).map(Val::Data)
            }
            ExprNode::Method(name, receiver, args) => match (self.eval(receiver)?, args.as_slice()) {
                (Val::Data(Datum::Int(a)), [b]) => {
                    let difference = word.saturating_sub(a.into(), integer(self.eval(b)?)?);
                    difference.map_or_else(|| wrong(format!("`{name}` of {word}")), |d| Ok(Val::Data(d)))
                }
                // A method of the text that has the same name.
                (value, _) => self.method_of(value, name, receiver, args),
            },
            _ => self.eval(e),
        }
    }
}
