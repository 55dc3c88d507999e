//! The expansions of the methods of `Result`, and of those of `Option` that return one.
//!
//! Example: `r.map_err(|e| f(e))` becomes `match r { Ok(value) => Ok(value), Err(e) => Err(f(e)) }`.

use super::Expanded;
use super::build::{Site, member, parts};
use super::iterators::item;
use crate::typed::{Arm, Constructor, Expr, Node, Pattern, StdResult, Ty};
use heardof_model::ir::Pos;
use heardof_model::standard::{RESULT, RESULT_VARIANTS};

const OK: usize = 0;
const ERR: usize = 1;

/// What the content of a variant is bound to, and the value for that variant.
type Case = (Pattern, Expr);

/// The variant of `Result` with this index.
pub(in crate::typed) fn result_constructor(index: usize) -> Constructor {
    Constructor::Variant { of: RESULT, index, name: RESULT_VARIANTS[index] }
}

fn variant_pattern(index: usize, content: Pattern) -> Pattern {
    Pattern::Construct(result_constructor(index), vec![(member(0), content)])
}

/// The type of the content of a variant, in a result of type `ty`.
fn content(ty: &Ty, index: usize) -> Ty {
    ty.as_result().expect("inference has found a `Result`")[index].clone()
}

/// The parameter and the body of a closure.
fn applied(closure: &Expr) -> Case {
    let (mut params, body) = parts(closure);
    (params.remove(0).0, body)
}

impl Site<'_> {
    pub(super) fn of_result(&mut self, op: StdResult, operands: &[Expr], ty: &Ty) -> Expanded {
        let result = operands[0].clone();
        let given = |k: usize| (Pattern::Wild, operands[k].clone());
        let truth = |value| (Pattern::Wild, self.node(Node::Bool(value), Ty::Bool));
        let (yes, no) = (truth(true), truth(false));
        let value = self.fresh("value", &content(&result.ty, OK));
        let error = self.fresh("error", &content(&result.ty, ERR));
        let ok = |(pattern, value): Case| (pattern, self.variant(OK, value, ty));
        let err = |(pattern, error): Case| (pattern, self.variant(ERR, error, ty));

        let cases = match op {
            StdResult::Unwrap => return Ok(self.unwrapped_result(result, OK, value)),
            StdResult::UnwrapErr => return Ok(self.unwrapped_result(result, ERR, error)),
            StdResult::Iter | StdResult::IntoIter => return self.iterate(result),
            StdResult::Ok => return Ok(self.ok(result)),
            StdResult::Transpose => return Ok(self.transposed_result(result, [value, error], ty)),
            StdResult::IsOk => [yes, no],
            StdResult::IsErr => [no, yes],
            StdResult::IsOkAnd => [applied(&operands[1]), no],
            StdResult::IsErrAnd => [no, applied(&operands[1])],
            StdResult::Err => [(Pattern::Wild, self.none(ty)), (error.0, self.some(error.1))],
            StdResult::Map => [ok(applied(&operands[1])), err(error)],
            StdResult::MapErr => [ok(value), err(applied(&operands[1]))],
            StdResult::MapOr => [applied(&operands[2]), given(1)],
            StdResult::MapOrElse => [applied(&operands[2]), applied(&operands[1])],
            StdResult::And => [given(1), err(error)],
            StdResult::AndThen => [applied(&operands[1]), err(error)],
            StdResult::Or => [ok(value), given(1)],
            StdResult::OrElse => [ok(value), applied(&operands[1])],
            StdResult::UnwrapOr | StdResult::UnwrapOrDefault => [value, given(1)],
            StdResult::UnwrapOrElse => [value, applied(&operands[1])],
            StdResult::Flatten => [value, err(error)],
        };
        Ok(by_variant(result, cases))
    }

    /// `result.ok()`
    pub(super) fn ok(&mut self, result: Expr) -> Expr {
        let (pattern, value) = self.fresh("value", &content(&result.ty, OK));
        let some = self.some(value);
        let none = self.none(&some.ty);
        by_variant(result, [(pattern, some), (Pattern::Wild, none)])
    }

    /// A result of type `ty`. `error` is evaluated only for `None`.
    pub(super) fn ok_or(&mut self, option: Expr, error: Expr, ty: &Ty) -> Expr {
        let (pattern, value) = self.fresh("value", &item(&option));
        self.if_some(option, pattern, self.variant(OK, value, ty), self.variant(ERR, error, ty))
    }

    /// `option.transpose()`, which has the type `ty`.
    pub(super) fn transposed_option(&mut self, option: Expr, ty: &Ty) -> Expr {
        let (pattern, result) = self.fresh("result", &item(&option));
        let value = self.fresh("value", &content(&result.ty, OK));
        let error = self.fresh("error", &content(&result.ty, ERR));

        let ok = (value.0, self.variant(OK, self.some(value.1), ty));
        let err = (error.0, self.variant(ERR, error.1, ty));
        let nothing = self.variant(OK, self.none(&content(ty, OK)), ty);
        self.if_some(option, pattern, by_variant(result, [ok, err]), nothing)
    }

    fn transposed_result(&mut self, result: Expr, [option, error]: [Case; 2], ty: &Ty) -> Expr {
        let inner = crate::sorts::item_of(ty).expect("inference has found an `Option`");
        let (pattern, value) = self.fresh("value", &item(&option.1));

        let some = self.some(self.variant(OK, value, &inner));
        let ok = (option.0, self.if_some(option.1, pattern, some, self.none(ty)));
        let err = (error.0, self.some(self.variant(ERR, error.1, &inner)));
        by_variant(result, [ok, err])
    }

    /// The content of the variant `index`, and a panic for the other variant. It has the form of a
    /// variant's field, so it is a place if `result` is one.
    fn unwrapped_result(&mut self, result: Expr, index: usize, (pattern, content): Case) -> Expr {
        let ty = content.ty.clone();
        self.builder.variants.push((result_constructor(index), vec![(member(0), ty.clone())]));

        let node = self.of_variant(result, variant_pattern(index, pattern), content);
        Expr::new(node, ty, Pos::default())
    }

    fn variant(&self, index: usize, content: Expr, ty: &Ty) -> Expr {
        let fields = vec![(member(0), content)];
        self.node(Node::Construct(result_constructor(index), fields, None), ty.clone())
    }
}

/// `match result { Ok(..) => .., Err(..) => .. }`
fn by_variant(result: Expr, [ok, err]: [Case; 2]) -> Expr {
    let ty = ok.1.ty.clone();
    let arm =
        |index, (content, body)| Arm { pat: variant_pattern(index, content), guard: None, body };
    let otherwise = |body| Arm { pat: Pattern::Wild, guard: None, body };

    // With a last arm `_`, the prover need not show that an arm fits.
    let arms = match (ok, err) {
        (ok, (Pattern::Wild, body)) => vec![arm(OK, ok), otherwise(body)],
        ((Pattern::Wild, body), err) => vec![arm(ERR, err), otherwise(body)],
        (ok, err) => vec![arm(OK, ok), arm(ERR, err)],
    };
    Expr::new(Node::Match(Box::new(result), arms), ty, Pos::default())
}
