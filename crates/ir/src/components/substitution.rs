//! Puts expressions into generated code, without changing what they mean.
//!
//! Example: a component without parameters has `()` in the place of `s.parameters()`. If the
//! receiver is `{ seen = true; s }`, it must still be evaluated.

use heardof_model::ir::text::parse_expr;
use heardof_model::ir::{Expr, ExprNode, Pat};

/// Parses `text`, and replaces each `#k` by a part. The parts may use the variables of `text`.
pub(crate) fn template(text: &str, parts: &[&Expr]) -> Expr {
    let mut e = parse_expr(text).expect("generated text parses");
    e.walk_mut(&mut |part| {
        if let Some(k) = placeholder(part) {
            *part = parts[k].clone();
        }
    });
    e
}

/// The same for the operands of a call: each is evaluated once, in their order, and in the scope of
/// the call.
pub(super) fn applied(text: &str, operands: &[&Expr]) -> Expr {
    let pattern = parse_expr(text).expect("generated text parses");
    let mut uses = vec![];
    let mut has_scope = false;
    pattern.walk(&mut |e| {
        uses.extend(placeholder(e));
        has_scope |= !matches!(
            e.node,
            ExprNode::Call(..)
                | ExprNode::Method(..)
                | ExprNode::Variant(..)
                | ExprNode::Op(..)
                | ExprNode::Ascribe(..)
        ) && e.any(&|part| part != e && placeholder(part).is_some());
    });

    // Generated text binds only names that start with `$`.
    let is_inert = |e: &&Expr| match &e.unascribed().node {
        ExprNode::Var(name) => !name.starts_with('$'),
        _ => false,
    };
    let is_direct = !has_scope && uses.into_iter().eq(0..operands.len());
    if is_direct || operands.iter().all(is_inert) {
        return template(text, operands);
    }

    let mut statements = vec![];
    let mut variables = vec![];
    for (k, operand) in operands.iter().enumerate() {
        let name = format!("$operand{k}");
        let value = Box::new((*operand).clone());
        statements.push(Expr::new(ExprNode::Let(Pat::Bind(name.clone()), value)));
        variables.push(Expr::new(ExprNode::Var(name)));
    }
    statements.push(template(text, &Vec::from_iter(&variables)));
    Expr::new(ExprNode::Block(statements))
}

fn placeholder(e: &Expr) -> Option<usize> {
    let ExprNode::Var(name) = &e.node else { return None };
    name.strip_prefix('#')?.parse().ok()
}

/// Frees a generated `name` in a function, which may have been imported before: `name` becomes
/// `name_`, `name_` becomes `name__`, and so on. Generated code binds such names only as parameters.
pub(super) fn rename(params: &mut [String], body: &mut Expr, name: &str) {
    let shift = |variable: &mut String| {
        if variable.trim_end_matches('_') == name {
            variable.push('_');
        }
    };

    params.iter_mut().for_each(shift);
    body.walk_mut(&mut |e| match &mut e.node {
        ExprNode::Var(variable) => shift(variable),
        ExprNode::Lambda(closure) => {
            for (pattern, _) in &mut closure.params {
                if let Pat::Bind(variable) = pattern {
                    shift(variable);
                }
            }
        }
        _ => {}
    });
}

#[cfg(test)]
mod tests {
    use super::*;

    fn parsed(text: &str) -> Expr {
        parse_expr(text).unwrap()
    }

    #[test]
    fn no_operand_is_dropped_repeated_reordered_or_captured() {
        let [a, b] = [parsed("(call f)"), parsed("(call g)")];
        for (text, is_direct) in [
            ("(call h #0 (method m #1))", true),
            ("(call h #0)", false),
            ("(call h #0 #1 #1)", false),
            ("(call h #1 #0)", false),
            ("(method m #0 (lam ($p) #1))", false),
            ("(if c #0 #1)", false),
        ] {
            let named = text.replace('#', "$operand");
            let bound =
                format!("(block (let $operand0 (call f)) (let $operand1 (call g)) {named})");
            let expected = if is_direct { template(text, &[&a, &b]) } else { parsed(&bound) };
            assert_eq!(applied(text, &[&a, &b]), expected, "{text}");
        }

        assert_eq!(applied("(call h #0 #0)", &[&parsed("s")]), parsed("(call h s s)"));
    }

    #[test]
    fn renaming_keeps_the_keys_of_all_levels_apart() {
        let mut params = ["p", "$key_", "$key"].map(String::from);
        let mut body = parsed("(method all $key (lam ($key) (call f $key_ $key $keys)))");
        rename(&mut params, &mut body, "$key");

        assert_eq!(params, ["p", "$key__", "$key_"]);
        assert_eq!(body, parsed("(method all $key_ (lam ($key_) (call f $key__ $key_ $keys)))"));
    }
}
