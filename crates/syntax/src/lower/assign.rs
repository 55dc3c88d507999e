//! Assignments. Rust evaluates the value before the place.
//!
//! Example: `v[k + 1] += x` is `{ let key = k + 1; v[key] = v[key] + x }`.

use super::expr::{operation, strip};
use super::order::{before_reading, separate};
use super::place::Used;
use super::text::{Step, UNCHANGEABLE, has_effects, has_exit, is_fixed, preceded, unit};
use super::tree::Tree;
use super::types::{erased, has_name};
use super::{HOLE, Item, Lower, Variable};
use crate::sexp::{list, plain, quoted};
use proc_macro2::Span;
use quote::ToTokens;
use syn::spanned::Spanned;
use syn::{Block, Expr, ExprAssign, ExprBinary, Stmt, UnOp};

impl Lower<'_> {
    /// `place = e`, `(a, b) = e`
    pub(super) fn assign(&mut self, e: &ExprAssign) -> String {
        let (at, value) = (e.eq_token.span, self.value(&e.right));
        if !matches!(strip(&e.left), Expr::Tuple(_) | Expr::Infer(_)) {
            return self.store(&e.left, at, value, self.is_constant(&e.right));
        }
        let mut targets = vec![];
        let mut steps = vec![Step::Bind(self.assignee(&e.left, &mut targets), value)];
        steps.extend(
            targets
                .into_iter()
                .map(|(target, variable)| Step::Run(self.store(target, at, variable, true))),
        );
        preceded(at, &steps, unit(at))
    }

    /// The pattern for the left side of a destructuring assignment. `targets` gets its places, each
    /// with its variable.
    fn assignee<'e>(&mut self, e: &'e Expr, targets: &mut Vec<(&'e Expr, String)>) -> String {
        match strip(e) {
            Expr::Infer(_) => "_".to_string(),
            Expr::Tuple(tuple) if tuple.elems.is_empty() => "_".to_string(),
            Expr::Tuple(tuple) => plain(
                "tp",
                tuple.elems.iter().map(|e| self.assignee(e, targets)).collect::<Vec<_>>(),
            ),
            target => {
                let variable = self.fresh("value");
                targets.push((target, variable.clone()));
                variable
            }
        }
    }

    fn store(&mut self, target: &Expr, at: Span, value: String, is_constant: bool) -> String {
        if let Some(name) = self.mutable_reference(target).filter(|_| value != HOLE) {
            let help = format!(
                "write `*{name} = ..` to change what it points to, or bind a new reference with `let`"
            );
            return self.refuse(
                target,
                format!("the reference `{name}` cannot be redirected"),
                help,
            );
        }

        let mut steps = vec![];
        let place = self.place(target, Used::Once, &mut steps);

        let is_ordered = is_constant
            || steps.is_empty()
                && (is_fixed(&place) || !has_effects(&place) && !has_effects(&value));
        let value = if is_ordered { value } else { self.first(value, &mut steps) };
        preceded(at, &steps, list("set", at, [place, value]))
    }

    /// `place += e` is `place = place + e`.
    pub(super) fn compound(&mut self, e: &ExprBinary, symbol: &str) -> String {
        let (at, mut steps) = (e.op.span(), vec![]);
        let mut value = self.read(&e.right);
        let place = self.place(&e.left, Used::Repeatedly, &mut steps);
        let is_right_first = is_never_reference(&e.right) || self.is_part_of_state(&e.right);
        if !is_right_first {
            self.in_either_order(e, &mut value, &place, &mut steps);
        }
        let needs_integer = is_right_first && may_depend_on_order(&value, &place, &steps);

        let is_ordered = self.is_constant(&e.right)
            || steps.is_empty() && self.leaves_alone(&e.right, &mut value, &place);
        let value =
            if is_ordered { before_reading(&place, value) } else { self.first(value, &mut steps) };
        let result = operation(at, symbol, &place, &value);
        let result = if needs_integer { erased("right-first", false, at, result) } else { result };
        preceded(at, &steps, list("set", at, [place, result]))
    }

    /// Whether `e` is a field or an element within the state, which holds no references.
    fn is_part_of_state(&self, e: &Expr) -> bool {
        let whole = match strip(e) {
            Expr::Field(e) => strip(&e.base),
            Expr::Index(e) => strip(&e.expr),
            _ => return false,
        };
        match self.root(whole) {
            Some((_, _, index)) => index == 0 && self.state_parameter().is_some(),
            None => self.is_part_of_state(whole),
        }
    }

    /// Rust evaluates the left side of `+=` first if the right side is a reference. The IR does not
    /// know references, so both orders must agree.
    fn in_either_order(
        &mut self,
        e: &ExprBinary,
        value: &mut String,
        place: &str,
        steps: &mut [Step],
    ) {
        let left_exits = steps.iter().any(|step| has_exit(&step.statement(e.op.span())));
        if has_exit(value) && !is_fixed(place) || left_exits && has_effects(value) {
            let message = "which side of this assignment runs before the exit depends on a type";
            self.errors.add(e.op, message, "bind the right side with `let` first");
        }

        for step in steps {
            match step {
                Step::Bind(_, operand) => separate(operand, value, None),
                // If the left side runs first, its collection stays borrowed.
                Step::Run(text) | Step::Test(text) => separate(text, value, Some(place)),
            }
        }
    }

    /// A variable that is bound to `value` before all `steps`.
    fn first(&mut self, value: String, steps: &mut Vec<Step>) -> String {
        let variable = self.fresh("value");
        steps.insert(0, Step::Bind(variable.clone(), value));
        variable
    }

    /// Whether the number at `place` can be read before `value`, the text of `source`. A helper
    /// that gets the whole state of `update` by its name loses the permission to change it.
    fn leaves_alone(&self, source: &Expr, value: &mut String, place: &str) -> bool {
        let (Some(mut tree), Some(place)) = (Tree::parse(value), Tree::parse(place)) else {
            return true;
        };
        let is_by_name =
            self.rules.item == Item::Round && !has_name(source.to_token_stream(), &["mut"]);
        tree.rewrite(&mut |node| {
            let is_helper = node.head == "call" && !node.word.contains("::") && is_by_name;
            for argument in node.parts.iter_mut().filter(|_| is_helper) {
                if argument.is_changeable()
                    && argument.parts[0].is_atom()
                    && self.is_parameter(&argument.parts[0].word)
                {
                    argument.word = quoted(UNCHANGEABLE);
                }
            }
        });
        let changes = |node: &Tree| {
            let is_of_number = |target: &Tree| {
                node.head == "method" && node.parts[0].is_changeable() && is_same(target, &place)
            };
            let only_reads = node.is("method", "min") || node.is("method", "max");
            !only_reads
                && node.targets().any(|target| {
                    target.overlaps(&place)
                        && !(std::ptr::eq(target, &node.parts[0]) && is_of_number(target))
                })
        };
        let is_left_alone =
            !tree.any(&changes) && (!has_exit(value) || is_fixed(&place.to_string()));
        if is_left_alone {
            *value = tree.to_string();
        }
        is_left_alone
    }

    fn is_parameter(&self, name: &str) -> bool {
        self.scope.iter().any(|(variable, kind)| variable == name && *kind == Variable::Reference)
    }
}

/// Whether it may matter if `value` runs before or after the `steps` that lead to `place`. For a
/// `Duration` it runs after them.
fn may_depend_on_order(value: &str, place: &str, steps: &[Step]) -> bool {
    let interferes = |step: &Step| match step {
        Step::Bind(_, operand) => has_effects(operand) || has_effects(value),
        Step::Run(text) | Step::Test(text) => has_exit(text) && has_effects(value),
    };
    !is_fixed(place) && (has_exit(value) || steps.iter().any(interferes))
}

/// Whether the form of `e` shows that it is a number or a `bool` itself.
fn is_never_reference(e: &Expr) -> bool {
    let ends_so = |block: &Block| matches!(block.stmts.last(), Some(Stmt::Expr(last, None)) if is_never_reference(last));
    match strip(e) {
        Expr::Lit(_) | Expr::Binary(_) | Expr::Cast(_) => true,
        Expr::Unary(e) => !matches!(e.op, UnOp::Deref(_)),
        Expr::Block(e) => ends_so(&e.block),
        Expr::If(e) => {
            ends_so(&e.then_branch)
                || e.else_branch.as_ref().is_some_and(|(_, e)| is_never_reference(e))
        }
        Expr::Match(e) => e.arms.iter().any(|arm| is_never_reference(&arm.body)),
        _ => false,
    }
}

/// Whether both are the same variable or field.
fn is_same(a: &Tree, b: &Tree) -> bool {
    a.path() == b.path() && is_fixed(&a.to_string()) && is_fixed(&b.to_string())
}
