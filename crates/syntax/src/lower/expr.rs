//! Expressions. [`Lower::expr`] knows every kind; [`reject`](super::reject) has the words for those
//! outside the subset.

use super::hygiene::untagged;
use super::text::{ARRAY, method, op, unit};
use super::types::{INTEGERS, ascribed, erased, unsupported_number};
use super::{HOLE, Lower, MAX_RECURSION, Variable, reject};
use crate::sexp::{list, named};
use proc_macro2::Span;
use syn::ext::IdentExt;
use syn::spanned::Spanned;
use syn::{
    BinOp, Expr, ExprBinary, ExprCall, ExprCast, ExprField, ExprLit, ExprPath, ExprStruct,
    ExprUnary, Lit, LitInt, Member, UnOp,
};

impl Lower<'_> {
    /// An expression in a position where a mutable reference is as good as a shared one: before a
    /// field, behind `&` and `*`, as an operand.
    pub(super) fn read(&mut self, e: &Expr) -> String {
        match self.root(strip(e)) {
            Some((text, variable, _)) if variable.is_mutable_reference() => text,
            _ if self.borrows(e) => self.pointed_to(e),
            _ => self.value(e),
        }
    }

    /// Any expression that is no mutable reference.
    pub(super) fn value(&mut self, e: &Expr) -> String {
        if self.depth == MAX_RECURSION {
            self.is_too_deep = true;
            return HOLE.to_string();
        }
        self.depth += 1;
        let text = self.by_kind(e);
        self.depth -= 1;
        text
    }

    fn by_kind(&mut self, e: &Expr) -> String {
        match e {
            _ if self.borrows(e) || self.borrows_optionally(e) || self.is_mutable_iterator(e) => {
                let (message, help) = if self.is_mutable_iterator(e) {
                    reject::mutable_iterator()
                } else {
                    reject::mutable_value()
                };
                self.refuse(e, message, help)
            }
            Expr::Paren(e) => self.value(&e.expr),
            Expr::Group(e) => self.value(&e.expr),
            Expr::Reference(e) => self.read(&e.expr),
            Expr::Unary(e) => self.unary(e),
            Expr::Lit(e) => self.literal(e),
            Expr::Path(e) => self.path(e),
            Expr::Field(e) => {
                let base = self.read(&e.base);
                list("field", field_position(e), [base, member(&e.member)])
            }
            Expr::Index(e) => self.index(e),
            Expr::Range(e) => self.range(e),
            Expr::Array(_) | Expr::Repeat(_) => ascribed(ARRAY, e.span(), self.array(e, e.span())),
            Expr::Cast(e) => self.cast(e),
            Expr::Binary(e) => self.binary(e),
            Expr::Assign(e) => self.assign(e),
            Expr::Call(e) => self.any_call(e),
            Expr::MethodCall(e) => self.method_call(e),
            Expr::Tuple(e) if e.elems.is_empty() => unit(e.span()),
            Expr::Tuple(e) => {
                let parts: Vec<String> = e.elems.iter().map(|e| self.value(e)).collect();
                list("tuple", e.paren_token.span.open(), parts)
            }
            Expr::Struct(e) => self.structure(e),
            Expr::If(e) => self.conditional(e),
            Expr::Match(e) => self.matching(e),
            Expr::Block(e) => match &e.label {
                Some(label) => self.labelled(label, &e.block),
                None => self.block(&e.block),
            },
            Expr::ForLoop(e) => self.for_loop(e),
            Expr::Return(e) => self.early_return(e),
            Expr::Break(e) => self.early_break(e),
            Expr::Continue(e) => self.early_continue(e),
            Expr::Try(e) => {
                let option = self.value(&e.expr);
                self.question(e.question_token, &option)
            }
            Expr::Macro(e) => self.macro_call(&e.mac),
            other => {
                let (message, help) = reject::expression(other);
                self.refuse(other, message, help)
            }
        }
    }

    fn any_call(&mut self, e: &ExprCall) -> String {
        match self.root(strip(&e.func)) {
            Some((_, Variable::Closure, k)) => self.inline(e, k),
            _ => self.standard_function(e).unwrap_or_else(|| self.call(e)),
        }
    }

    fn unary(&mut self, e: &ExprUnary) -> String {
        match e.op {
            UnOp::Deref(star) => match strip(&e.expr) {
                Expr::Reference(reference) if reference.mutability.is_none() => self.read(&e.expr),
                // A named field is never a reference, so only `Deref` gives `*` a meaning there.
                operand => {
                    let is_field = matches!(operand, Expr::Field(field) if matches!(field.member, Member::Named(_)));
                    erased("*", is_field, star.span, self.read(&e.expr))
                }
            },
            UnOp::Not(not) => {
                let operand = self.value(&e.expr);
                list("not", not.span, [operand])
            }
            _ => match strip(&e.expr) {
                Expr::Lit(ExprLit { lit: Lit::Int(k), .. }) => self.negative(k),
                _ => op(e.op.span(), "-", "0", &self.value(&e.expr)),
            },
        }
    }

    /// `-k` is `0 - k`. The magnitude of the least number of a type is outside the type.
    fn negative(&mut self, k: &LitInt) -> String {
        let at = k.span();
        let magnitude = self.number(&LitInt::new(
            &format!("{}{}", k.base10_digits().trim_start_matches('-'), k.suffix()),
            at,
        ));
        let text = match magnitude.parse::<u64>() {
            Ok(least) if least == 1 << 31 || least == 1 << 63 => {
                op(at, "-", &op(at, "-", "0", &(least - 1).to_string()), "1")
            }
            _ => op(at, "-", "0", &magnitude),
        };
        if k.suffix().is_empty() { text } else { ascribed(k.suffix(), at, text) }
    }

    /// `e as u64`. A literal without a suffix takes the type of its cast.
    fn cast(&mut self, e: &ExprCast) -> String {
        fn is_literal(e: &Expr) -> bool {
            match strip(e) {
                Expr::Unary(e) => !matches!(e.op, UnOp::Deref(_)) && is_literal(&e.expr),
                Expr::Block(e) => {
                    matches!(e.block.stmts.last(), Some(syn::Stmt::Expr(last, None)) if is_literal(last))
                }
                other => {
                    matches!(other, Expr::Lit(ExprLit { lit: Lit::Int(k), .. }) if k.suffix().is_empty())
                }
            }
        }
        let (at, value) = (e.as_token.span, self.value(&e.expr));
        self.ascribe(
            &e.ty,
            at,
            if is_literal(&e.expr) { value } else { method(at, "$cast", &[&value]) },
        )
    }

    fn literal(&mut self, e: &ExprLit) -> String {
        match &e.lit {
            Lit::Bool(b) => b.value.to_string(),
            Lit::Int(k) if k.base10_digits().starts_with('-') => self.negative(k),
            Lit::Int(k) if INTEGERS.contains(&k.suffix()) => {
                ascribed(k.suffix(), k.span(), self.number(k))
            }
            Lit::Int(k) => self.number(k),
            other => {
                let (message, help) = reject::literal(other);
                self.errors.add(other, message, help);
                HOLE.to_string()
            }
        }
    }

    /// `17`, `17usize`, `0xff`
    pub(super) fn number(&mut self, k: &LitInt) -> String {
        if !k.suffix().is_empty() && !INTEGERS.contains(&k.suffix()) {
            let (message, help) = unsupported_number(k.suffix());
            self.errors.add(k, message, help);
        }
        match k.base10_parse::<u64>() {
            Ok(value) => value.to_string(),
            Err(_) => {
                self.errors.add(
                    k,
                    "this is not a natural number of 64 bits",
                    "numbers are 0 ..= 18446744073709551615",
                );
                HOLE.to_string()
            }
        }
    }

    fn path(&mut self, e: &ExprPath) -> String {
        let Some(k) = e.path.get_ident().and_then(|ident| self.variable(&self.name(ident))) else {
            return self.item_path(e);
        };
        let (text, variable) = self.scope[k].clone();
        let name = untagged(&text);
        if variable.is_mutable_reference() {
            let help = format!("write `{name}.clone()` for its value, `&*{name}` to borrow it");
            self.errors.add(e, format!("`{name}` alone is a mutable reference"), help);
        } else if variable == Variable::Closure {
            let (message, help) = reject::closure_value();
            self.errors.add(e, message, help);
        }
        text
    }

    fn binary(&mut self, e: &ExprBinary) -> String {
        if let Some(symbol) = reject::compound(&e.op) {
            return self.compound(e, symbol);
        }
        let symbol = match e.op {
            BinOp::Add(_) => "+",
            BinOp::Sub(_) => "-",
            BinOp::Mul(_) => "*",
            BinOp::Div(_) => "/",
            BinOp::Rem(_) => "%",
            BinOp::Eq(_) => "==",
            BinOp::Ne(_) => "!=",
            BinOp::Lt(_) => "<",
            BinOp::Le(_) => "<=",
            BinOp::Gt(_) => ">",
            BinOp::Ge(_) => ">=",
            BinOp::And(_) => "&&",
            BinOp::Or(_) => "||",
            BinOp::BitAnd(_) => "&",
            BinOp::BitOr(_) => "|",
            BinOp::BitXor(_) => "^",
            BinOp::Shl(_) => "<<",
            BinOp::Shr(_) => ">>",
            other => {
                return self.refuse(
                    other,
                    "this operator is outside the subset",
                    crate::errors::NATIVE,
                );
            }
        };
        let [left, right] = [&*e.left, &*e.right].map(|operand| self.read(operand));
        operation(e.op.span(), symbol, &left, &right)
    }

    /// `Self { .. }`, `Leader { first: q }`, `Faults::Value { at_most: k }`
    fn structure(&mut self, e: &ExprStruct) -> String {
        let name = self.type_name(e.qself.as_ref(), &e.path);
        if name == "Self" && !self.rules.item.self_is_state() {
            self.errors.add(&e.path, "`Self` is not the state here", "write the name of the state");
        }
        let fields: Vec<(String, String)> =
            e.fields.iter().map(|f| (member(&f.member), self.value(&f.expr))).collect();
        let fields = named(fields);
        match &e.rest {
            Some(base) => {
                let base = self.read(base);
                // A variant has no base.
                list("struct", e.span(), [name.rsplit('|').next().unwrap_or(&name), &fields, &base])
            }
            None if name.contains("::") => list("variant", e.span(), [name, fields]),
            None => list("struct", e.span(), [name, fields]),
        }
    }
}

/// The place of a field access. In `x.0.1` both accesses are at the first dot: `0.1` is one token,
/// which a macro cannot split.
pub(super) fn field_position(e: &ExprField) -> Span {
    match &*e.base {
        Expr::Field(base) if matches!(base.member, Member::Unnamed(_)) => field_position(base),
        _ => e.dot_token.span,
    }
}

/// A binary operator. Those on bits are methods in the IR.
pub(super) fn operation(at: Span, symbol: &str, left: &str, right: &str) -> String {
    let name = match symbol {
        "&" => "$and",
        "|" => "$or",
        "^" => "$xor",
        "<<" => "$shl",
        ">>" => "$shr",
        _ => return op(at, symbol, left, right),
    };
    method(at, name, &[left, right])
}

/// The expression without parentheses.
pub(crate) fn strip(e: &Expr) -> &Expr {
    match e {
        Expr::Paren(e) => strip(&e.expr),
        Expr::Group(e) => strip(&e.expr),
        other => other,
    }
}

/// The name of a field, the number of a tuple field.
pub(super) fn member(member: &Member) -> String {
    match member {
        Member::Named(ident) => ident.unraw().to_string(),
        Member::Unnamed(index) => index.index.to_string(),
    }
}
