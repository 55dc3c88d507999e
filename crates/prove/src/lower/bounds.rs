//! Bounds on one evaluation and on one formula.
//!
//! Helpers are inlined and variables are substituted, so a short function can have an enormous
//! formula: each `let k = if k > 1 { k - 1 } else { k + 1 }` triples it. Later passes recurse over
//! formulas and write them out; these bounds keep their time and their stack small.

use super::value::{Value, ValueExtent};
use super::world::{Lowered, Trouble};
use crate::term::{Term, Terms};
use heardof_core::ir::Pos;

/// The most expressions that one evaluation visits.
const MAX_EXPRESSIONS: u32 = 200_000;
/// The deepest nesting of expressions, match arms and calls.
const MAX_NESTING: u32 = 400;
/// The most components of a value.
const MAX_VALUE_PARTS: usize = 10_000;
/// The most nodes of a formula that is written out.
const MAX_FORMULA_SIZE: u32 = 200_000;
/// The deepest nesting of a formula.
const MAX_FORMULA_DEPTH: u32 = 400;

/// What one evaluation has used.
#[derive(Default)]
pub(super) struct Usage {
    expressions: u32,
    nesting: u32,
}

impl Usage {
    /// Counts an expression whose evaluation begins.
    pub(super) fn enter(&mut self, at: Pos) -> Lowered<()> {
        self.expressions += 1;
        self.nesting += 1;
        if self.expressions > MAX_EXPRESSIONS {
            return Err(Trouble {
                at,
                what: format!(
                    "with its helpers inlined, the function has more than {MAX_EXPRESSIONS} \
                     expressions"
                ),
            });
        }
        if self.nesting > MAX_NESTING {
            return Err(Trouble {
                at,
                what: format!(
                    "expressions, match arms and calls are nested more than {MAX_NESTING} deep"
                ),
            });
        }
        Ok(())
    }
    /// The evaluation of that expression has ended.
    pub(super) fn leave(&mut self) {
        self.nesting -= 1;
    }
}

/// An error if the value is too large.
pub(super) fn check_value(terms: &Terms, at: Pos, value: &Value) -> Lowered<()> {
    let mut extent = ValueExtent::default();
    value.measure(terms, &mut extent);
    let what = if extent.parts > MAX_VALUE_PARTS {
        format!("the value has more than {MAX_VALUE_PARTS} components")
    } else if extent.size > MAX_FORMULA_SIZE {
        format!(
            "the formula has more than {MAX_FORMULA_SIZE} terms, with variables substituted and \
             helpers inlined"
        )
    } else if extent.depth > MAX_FORMULA_DEPTH {
        format!(
            "the formula is nested more than {MAX_FORMULA_DEPTH} deep, with variables substituted \
             and helpers inlined"
        )
    } else {
        return Ok(());
    };
    Err(Trouble { at, what })
}

/// The formula, or an error if it is too large or not closed.
pub(super) fn checked(terms: &Terms, formula: Term) -> Lowered<Term> {
    if terms.facts(formula).open {
        return Err(Trouble {
            at: Pos::default(),
            what: "its formula has a free variable, which is a defect of Heardof".into(),
        });
    }
    check_value(terms, Pos::default(), &Value::Scalar(formula)).map(|()| formula)
}
