//! Expressions. [`Lower::expr`] knows every kind; [`reject`](super::reject) has the words for those outside the subset.

use super::types::{INTEGERS, ascribed, erased, unsupported_number};
use super::{HOLE, Lower, MAX_RECURSION, Variable, builtins, reject};
use crate::errors::NATIVE;
use crate::sexp::{list, named, plain};
use proc_macro2::Span;
use syn::ext::IdentExt;
use syn::spanned::Spanned;
use syn::{
    Arm, BinOp, Expr, ExprBinary, ExprField, ExprIf, ExprLit, ExprMatch, ExprPath, ExprStruct, ExprUnary, Lit, LitInt, Member, Pat, UnOp,
};

impl Lower<'_> {
    /// An expression whose value is wanted: nothing outside it changes.
    pub(super) fn value(&mut self, e: &Expr) -> String {
        let floor = std::mem::replace(&mut self.floor, self.scope.len());
        let text = self.expr(e);
        self.floor = floor;
        text
    }

    /// An expression in a position where the name of a `&mut` parameter alone is as good as a shared reference: before a field or a
    /// method, behind `&` and `*`, as an argument.
    pub(super) fn read(&mut self, e: &Expr) -> String {
        match strip(e) {
            Expr::Path(path) => match path.path.get_ident().and_then(|i| self.variable(&self.name(i))) {
                Some(k) => self.scope[k].0.clone(),
                None => self.value(e),
            },
            _ => self.value(e),
        }
    }

    /// Any expression, in the position of a statement.
    pub(super) fn expr(&mut self, e: &Expr) -> String {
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
            Expr::Paren(e) => self.expr(&e.expr),
            Expr::Group(e) => self.expr(&e.expr),
            Expr::Reference(e) if e.mutability.is_none() => self.read(&e.expr),
            Expr::Unary(e) => self.unary(e),
            Expr::Lit(e) => self.literal(e),
            Expr::Path(e) => self.path(e),
            Expr::Field(e) => {
                let base = self.read(&e.base);
                list("field", field_position(e), [base, member(&e.member)])
            }
            Expr::Index(e) => {
                if !self.rules.item.speaks_of_systems() {
                    self.errors.add(e, "indexing is outside the subset here", "write `map.get(&k)`, or `mailbox.from(q)` for one message");
                }
                let parts = [self.read(&e.expr), self.value(&e.index)];
                list("index", e.bracket_token.span.open(), parts)
            }
            Expr::Binary(e) => self.binary(e),
            Expr::Assign(e) => self.assign(e),
            Expr::Call(e) => self.call(e),
            Expr::MethodCall(e) => self.method_call(e),
            Expr::Tuple(e) if e.elems.is_empty() => list("unit", e.span(), [""; 0]),
            Expr::Tuple(e) => {
                let parts: Vec<String> = e.elems.iter().map(|e| self.value(e)).collect();
                list("tuple", e.paren_token.span.open(), parts)
            }
            Expr::Struct(e) => self.structure(e),
            Expr::If(e) => self.conditional(e),
            Expr::Match(e) => self.matching(e),
            Expr::Block(e) if e.label.is_none() => self.block(&e.block),
            other => {
                let (message, help) = reject::expression(other);
                self.errors.add(other, message, help);
                HOLE.to_string()
            }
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
            _ => {
                self.errors.add(
                    e,
                    "negative numbers are outside the subset: numbers are natural",
                    "write `a - b` where a is at least b, or compare sums",
                );
                HOLE.to_string()
            }
        }
    }

    fn literal(&mut self, e: &ExprLit) -> String {
        match &e.lit {
            Lit::Bool(b) => b.value.to_string(),
            Lit::Int(k) if INTEGERS.contains(&k.suffix()) => ascribed(k.suffix(), k.span(), self.number(k)),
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
                self.errors.add(k, "this is not a natural number of 64 bits", "numbers are 0 ..= 18446744073709551615");
                HOLE.to_string()
            }
        }
    }

    /// The name that `e` is, if it is that of a `&mut` parameter or of a part of one.
    pub(super) fn mutable_reference(&self, e: &Expr) -> Option<String> {
        self.root(strip(e)).filter(|(_, variable, _)| matches!(variable, Variable::Reference | Variable::Part)).map(|(name, ..)| name)
    }

    /// Reports `e` if it is a mutable reference.
    pub(super) fn refuse_mutable_reference(&mut self, e: &Expr) {
        if let Some(name) = self.mutable_reference(e) {
            let help = format!("write `{name}.clone()` for its value, `&*{name}` to borrow it");
            self.errors.add(e, format!("`{name}` alone is a mutable reference"), help);
        }
    }

    fn path(&mut self, e: &ExprPath) -> String {
        let name = e.path.get_ident().map(|i| self.name(i));
        if let Some(k) = name.as_ref().and_then(|n| self.variable(n)) {
            self.refuse_mutable_reference(&Expr::Path(e.clone()));
            return self.scope[k].0.clone();
        }
        self.item_path(e)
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
            other => {
                self.errors.add(
                    other,
                    "bit operators are outside the subset",
                    format!("write `&&`, `||` or `!=` on booleans, or {NATIVE}"),
                );
                "&&"
            }
        };
        // A comparison only borrows its operands.
        let compares = matches!(symbol, "==" | "!=" | "<" | "<=" | ">" | ">=");
        let [left, right] = [&*e.left, &*e.right].map(|operand| {
            let is_part = matches!(self.root(strip(operand)), Some((_, Variable::Part, _)));
            if compares && is_part { self.read(operand) } else { self.value(operand) }
        });
        list("op", e.op.span(), [symbol.to_string(), left, right])
    }

    /// `if c { a } else { b }`
    fn conditional(&mut self, e: &ExprIf) -> String {
        let parts = self.scoped(|lower| {
            let condition = lower.condition(&e.cond);
            [condition, lower.block(&e.then_branch)]
        });
        let otherwise = match &e.else_branch {
            Some((_, branch)) => self.expr(branch),
            None => list("unit", e.if_token.span, [""; 0]),
        };
        list("if", e.if_token.span, parts.into_iter().chain([otherwise]))
    }

    /// A condition with `let` among its conjuncts; what they bind stays in scope.
    fn condition(&mut self, e: &Expr) -> String {
        match e {
            Expr::Binary(ExprBinary { left, op: BinOp::And(and), right, .. }) => {
                let parts = ["&&".to_string(), self.condition(left), self.condition(right)];
                list("op", and.spans[0], parts)
            }
            Expr::Let(e) => {
                let value = self.scrutinee(&e.expr, [&*e.pat].into_iter(), e.let_token.span);
                let pattern = self.pattern_of(&e.pat, &e.expr);
                list("letc", e.let_token.span, [pattern, value])
            }
            other => self.value(other),
        }
    }

    fn matching(&mut self, e: &ExprMatch) -> String {
        let mut parts = vec![self.scrutinee(&e.expr, e.arms.iter().map(unguarded), e.match_token.span)];
        parts.extend(e.arms.iter().map(|arm| self.scoped(|lower| lower.arm(arm, &e.expr))));
        list("match", e.match_token.span, parts)
    }

    /// A value that is matched against patterns. A `&mut` parameter may be taken apart, but `mut q` would be a second way to change it.
    pub(super) fn scrutinee<'p>(&mut self, e: &Expr, patterns: impl Iterator<Item = &'p Pat> + Clone, at: Span) -> String {
        let value = if patterns.clone().any(binds_whole_mutably) { self.value(e) } else { self.read(e) };
        self.matched(patterns, at, value)
    }

    /// A pattern that `matched` is matched against. The parts of a mutable reference are mutable references.
    pub(super) fn pattern_of(&mut self, pattern: &Pat, matched: &Expr) -> String {
        let (is_mutable, mark) = (self.mutable_reference(matched).is_some(), self.scope.len());
        let text = self.pattern(pattern);
        for (_, variable) in self.scope[mark..].iter_mut().filter(|(_, variable)| is_mutable && *variable == Variable::Value) {
            *variable = Variable::Part;
        }
        text
    }

    fn arm(&mut self, arm: &Arm, matched: &Expr) -> String {
        let mut parts = match &arm.pat {
            Pat::Guard(guarded) => {
                self.guard_runs_once(&guarded.pat, &guarded.guard);
                vec![self.pattern_of(&guarded.pat, matched), self.value(&guarded.guard)]
            }
            pattern => vec![self.pattern_of(pattern, matched)],
        };
        parts.push(self.expr(&arm.body));
        plain("arm", parts)
    }

    /// `Self { .. }`, `Leader { first: q }`, `Faults::Value { at_most: k }`
    fn structure(&mut self, e: &ExprStruct) -> String {
        let name = self.type_name(e.qself.as_ref(), &e.path);
        if name == "Self" && !self.rules.item.self_is_state() {
            self.errors.add(&e.path, "`Self` is not the state here", "write the name of the state");
        }
        let fields: Vec<(String, String)> = e.fields.iter().map(|f| (member(&f.member), self.value(&f.expr))).collect();
        let fields = named(fields);
        match &e.rest {
            Some(base) => {
                let base = self.read(base);
                list("struct", e.span(), [name, fields, base])
            }
            None if name.contains("::") => list("variant", e.span(), [name, fields]),
            None => list("struct", e.span(), [name, fields]),
        }
    }
}

/// The place of a field access. In `x.0.1` both accesses are at the first dot: `0.1` is one token, which a macro cannot split.
pub(super) fn field_position(e: &ExprField) -> Span {
    match &*e.base {
        Expr::Field(base) if matches!(base.member, Member::Unnamed(_)) => field_position(base),
        _ => e.dot_token.span,
    }
}

fn unguarded(arm: &Arm) -> &Pat {
    if let Pat::Guard(guarded) = &arm.pat { &guarded.pat } else { &arm.pat }
}

/// Whether a pattern binds the whole value to a `mut` variable.
fn binds_whole_mutably(pattern: &Pat) -> bool {
    match pattern {
        Pat::Ident(name) => name.mutability.is_some() || name.subpat.as_ref().is_some_and(|(_, inner)| binds_whole_mutably(inner)),
        Pat::Paren(inner) => binds_whole_mutably(&inner.pat),
        Pat::Or(alternatives) => alternatives.cases.iter().any(binds_whole_mutably),
        _ => false,
    }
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

/// Whether the value of `e` is `()` because it changes a place.
pub(super) fn is_change(e: &Expr) -> bool {
    match strip(e) {
        Expr::Assign(_) => true,
        Expr::Binary(e) => reject::compound(&e.op).is_some(),
        Expr::MethodCall(e) => builtins::MUTATING.contains(&e.method.unraw().to_string().as_str()),
        _ => false,
    }
}
