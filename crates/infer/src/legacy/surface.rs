//! Candidates as Rust, to be pasted into a `#[spec]` block.
//!
//! The IR has no references; Rust has. Two names stand for references: what `exists_value` binds,
//! and what a closure on an option binds. So `s[i].x == v` is written `s[i].x == *v`, the argument
//! of `is` with a `&` unless it is such a name, and `is_none_or` behind `as_ref`.

use crate::legacy::build::operation;
use heardof_check::mutants::with_references;
use heardof_core::ir::{Expr, ExprNode, Op};

/// The widest line, as in the project's own files.
const WIDTH: usize = 110;

/// A formula as the body of a function, its alternatives on lines of their own where one line would
/// be too wide.
#[inline]
pub fn body(formula: &Expr, indent: usize) -> String {
    let text = line(formula);
    let pad = " ".repeat(indent);
    match &formula.node {
        ExprNode::Op(op @ (Op::Or | Op::And), a, b) if indent + text.len() > WIDTH => {
            let own = op.strength();
            let (a, b) =
                (with_references(a, own, &operation), with_references(b, own + 1, &operation));
            format!("{pad}{a}\n{pad}    {} {b}", op.symbol())
        }
        _ => format!("{pad}{text}"),
    }
}

/// A formula on one line.
#[inline]
pub fn line(formula: &Expr) -> String {
    with_references(formula, 0, &operation)
}

#[cfg(test)]
mod tests {
    use super::*;
    use heardof_core::ir::text::parse_expr;

    #[test]
    fn references_are_put_back() {
        let table = [
            (
                "(method forall s (lam (i) (not (field (index s i) ready))))",
                "s.forall(|i| !s[i].ready)",
            ),
            (
                "(method exists_value s (lam ((typed v \"&V\")) (op && (op > (op * 3 (method \
                 count s (lam (i) (op == (field (index s i) x) v)))) (method n s)) (method is \
                 (field (index s i) d) v))))",
                "s.exists_value(|v: &V| 3 * s.count(|i| s[i].x == *v) > s.n() && s[i].d.is(v))",
            ),
            ("(method is (field (index s i) d) (field (index s i) x))", "s[i].d.is(&s[i].x)"),
            (
                "(method is_none_or (field (index s i) vote) (lam (w) (op == (field (index s i) \
                 x) w)))",
                "s[i].vote.as_ref().is_none_or(|w| s[i].x == *w)",
            ),
            ("(op >= (field (index s i) ts) (variant Some ((0 t))))", "s[i].ts >= Some(t)"),
            (
                "(op && (op || a b) (call implies a (op == i (method coordinator s))))",
                "(a || b) && implies(a, i == s.coordinator())",
            ),
        ];
        for (text, expected) in table {
            assert_eq!(line(&parse_expr(text).unwrap()), expected);
        }
    }

    #[test]
    fn a_wide_formula_has_a_line_for_each_alternative() {
        let wide = format!("(op || {} {})", "a".repeat(70), "b".repeat(70));
        assert_eq!(
            body(&parse_expr(&wide).unwrap(), 4),
            format!("    {}\n        || {}", "a".repeat(70), "b".repeat(70))
        );
    }
}
