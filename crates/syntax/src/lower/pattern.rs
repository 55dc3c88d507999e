//! Patterns. `&pat`, `ref` and parentheses are erased.
//!
//! The IR has no patterns for ranges, constants and slices. Each binds a variable instead, which
//! further steps test and take apart: `Some([a, ..])` is `Some(v)`, then `v.len() >= 1`, then
//! `let a = v[0]`.

use super::expr::member;
use super::guard::is_constant;
use super::hygiene::{tagged, untagged};
use super::scope::{Borrowed, Shape};
use super::text::{Step, choice, conjunction, method, op};
use super::{Lower, Variable};
use crate::errors::NATIVE;
use crate::sexp::{list, named, plain};
use quote::ToTokens;
use std::collections::BTreeSet;
use syn::spanned::Spanned;
use syn::{
    Expr, ExprPath, Lit, Pat, PatIdent, PatOr, PatRange, PatSlice, PatStruct, PatTuple,
    PatTupleStruct, RangeLimits,
};

/// What the parts of one pattern share.
struct Context<'a> {
    /// The tag of its variables, the same in all alternatives.
    id: usize,
    steps: &'a mut Vec<Step>,
}

impl Lower<'_> {
    /// A pattern for a value of this shape. It matches if `steps` then succeed. What it binds
    /// enters the scope.
    pub(super) fn pattern(&mut self, pat: &Pat, shape: &Shape, steps: &mut Vec<Step>) -> String {
        let id = self.next_id();
        self.subpattern(pat, shape, &mut Context { id, steps })
    }

    /// Appends the steps that match `value` against a pattern.
    pub(super) fn bind(&mut self, pat: &Pat, value: String, shape: &Shape, steps: &mut Vec<Step>) {
        let position = steps.len();
        let pattern = self.pattern(pat, shape, steps);
        steps.insert(position, Step::Bind(pattern, value));
    }

    fn subpattern(&mut self, pat: &Pat, shape: &Shape, context: &mut Context<'_>) -> String {
        let start = self.scope.len();
        let text = self.pattern_by_kind(pat, shape, context);
        let mut seen = BTreeSet::new();
        let mut bound = self.scope.split_off(start);
        if let Some((name, _)) = bound
            .iter()
            .find(|(name, _)| !seen.insert(name.clone()))
            .filter(|_| !matches!(pat, Pat::Or(_)))
        {
            self.errors.add(
                pat,
                format!("`{}` is bound twice", untagged(name)),
                "give one of the two another name",
            );
        }
        // Alternatives bind the same names.
        seen.clear();
        bound.retain(|(name, _)| seen.insert(name.clone()));
        self.scope.extend(bound);
        text
    }

    fn pattern_by_kind(&mut self, pat: &Pat, shape: &Shape, context: &mut Context<'_>) -> String {
        match pat {
            Pat::Wild(_) | Pat::Rest(_) => "_".to_string(),
            Pat::Paren(p) => self.subpattern(&p.pat, shape, context),
            Pat::Type(p) => self.subpattern(&p.pat, shape, context),
            Pat::Reference(p) => match (shape, p.mutability) {
                (Shape::Reference(Borrowed { place: Some(place), .. }), Some(_)) => {
                    self.subpattern(&p.pat, &Shape::Place(place.clone()), context)
                }
                _ => self.subpattern(&p.pat, &Shape::Value, context),
            },
            Pat::Ident(p) => self.binder(p, shape, context),
            Pat::Lit(p) => match &p.lit {
                Lit::Bool(b) => b.value.to_string(),
                Lit::Int(k) if k.base10_digits().starts_with('-') => {
                    self.compared(&Expr::Lit(p.clone()), context)
                }
                Lit::Int(k) => self.number(k),
                _ => self.reject_pattern(
                    pat,
                    "this literal is outside the subset as a pattern",
                    "use numbers, `true`, `false`",
                ),
            },
            Pat::Tuple(p) => self.tuple_pattern(p, shape, context),
            Pat::TupleStruct(p) => self.tuple_struct(p, shape, context),
            Pat::Struct(p) => self.struct_pattern(p, shape, context),
            Pat::Path(p) => self.path_pattern(p, context),
            Pat::Or(p) => self.alternatives(p, shape, context),
            Pat::Range(p) => self.range_pattern(p, context),
            Pat::Slice(p) => self.slice_pattern(p, shape, context),
            other => self.reject_pattern(other, "this pattern is outside the subset", NATIVE),
        }
    }

    fn reject_pattern(&mut self, tokens: impl ToTokens, message: &str, help: &str) -> String {
        self.errors.add(tokens, message, help);
        "_".to_string()
    }

    /// `x`, `mut x`, `ref x`, `ref mut x`, `x @ pat`; in upper case a variant or a constant.
    fn binder(&mut self, p: &PatIdent, shape: &Shape, context: &mut Context<'_>) -> String {
        let name = self.variable_name(&p.ident);
        if name.starts_with(char::is_uppercase) {
            if p.by_ref.is_some() || p.mutability.is_some() || p.subpat.is_some() {
                return self.reject_pattern(
                    p,
                    "a variable in upper case is outside the subset",
                    "write its name in lower case",
                );
            }
            let path = ExprPath { attrs: vec![], qself: None, path: p.ident.clone().into() };
            return if is_constant(&path) {
                self.compared(&Expr::Path(path), context)
            } else {
                plain("pv", [&self.globbed(&path.path, name), "()"])
            };
        }
        let variable = tagged(&name, context.id);
        let kind = self.binding_kind(p, &variable, shape);
        self.scope.push((variable.clone(), kind));
        match &p.subpat {
            Some((_, pat)) if !matches!(**pat, Pat::Rest(_)) => {
                plain("at", [variable, self.subpattern(pat, shape, context)])
            }
            _ => variable,
        }
    }

    /// Follows Rust's binding modes, and records the place of a mutable reference.
    fn binding_kind(&mut self, p: &PatIdent, variable: &str, shape: &Shape) -> Variable {
        let borrowed = match (p.by_ref.is_some(), p.mutability.is_some(), shape) {
            (true, false, _) | (false, false, Shape::Value | Shape::Place(_)) => {
                return Variable::Value;
            }
            (false, true, Shape::Value | Shape::Place(_) | Shape::Behind(_)) => {
                return Variable::Place;
            }
            (true, true, Shape::Place(place)) => {
                Borrowed { place: Some(place.clone()), kind: Variable::Alias }
            }
            (false, _, Shape::Reference(borrowed)) | (_, _, Shape::Behind(borrowed)) => {
                borrowed.clone()
            }
            (true, true, _) => {
                self.errors.add(
                    p,
                    "`ref mut` needs a place to borrow from",
                    "bind the matched value with `let mut` first",
                );
                return Variable::Unknown;
            }
            (false, _, Shape::Optional(_) | Shape::Tuple(_)) => {
                let message = format!(
                    "`{}` would hold a mutable reference inside an option or a tuple",
                    p.ident
                );
                self.errors.add(p, message, "take it apart at once: `Some(x)`, `(a, b)`");
                return Variable::Unknown;
            }
        };
        // Alternatives may bind the name to different places.
        let place = self.flow.aliases.entry(variable.to_string()).and_modify(|place| *place = None);
        place.or_insert(borrowed.place);
        borrowed.kind
    }

    /// A pattern that matches what equals `constant`.
    fn compared(&mut self, constant: &Expr, context: &mut Context<'_>) -> String {
        let value = self.fresh("value");
        context.steps.push(Step::Test(op(constant.span(), "==", &value, &self.value(constant))));
        value
    }

    fn path_pattern(&mut self, p: &ExprPath, context: &mut Context<'_>) -> String {
        if is_constant(p) {
            return self.compared(&Expr::Path(p.clone()), context);
        }
        let name = self.type_name(p.qself.as_ref(), &p.path);
        if name != "None" && !name.contains("::") {
            self.errors.add(
                p,
                "this path is outside the subset as a pattern",
                "write the variant with its enum, `Kind::Variant`",
            );
        }
        plain("pv", [&name, "()"])
    }

    fn range_pattern(&mut self, p: &PatRange, context: &mut Context<'_>) -> String {
        let (at, value) = (p.limits.span(), self.fresh("value"));
        if let Some(start) = &p.start {
            context.steps.push(Step::Test(op(at, ">=", &value, &self.value(start))));
        }
        if let Some(end) = &p.end {
            let symbol = if matches!(p.limits, RangeLimits::Closed(_)) { "<=" } else { "<" };
            context.steps.push(Step::Test(op(at, symbol, &value, &self.value(end))));
        }
        value
    }

    /// `[a, b]`, `[first, .., last]`, `[first, rest @ ..]`
    fn slice_pattern(&mut self, p: &PatSlice, shape: &Shape, context: &mut Context<'_>) -> String {
        let (at, items) = (p.bracket_token.span.open(), self.fresh("items"));
        let slice = method(at, "as_slice", &[&items]);
        let length = method(at, "len", &[&slice]);
        let rest = p.elems.iter().position(is_rest);
        let fixed = p.elems.len() - usize::from(rest.is_some());
        context.steps.push(Step::Test(op(
            at,
            if rest.is_some() { ">=" } else { "==" },
            &length,
            &fixed.to_string(),
        )));
        let from_end = |count: usize| op(at, "-", &length, &count.to_string());
        for (k, element) in p
            .elems
            .iter()
            .enumerate()
            .filter(|(_, element)| !matches!(element, Pat::Wild(_) | Pat::Rest(_)))
        {
            let key = if rest.is_some_and(|rest| k > rest) {
                from_end(p.elems.len() - k)
            } else {
                k.to_string()
            };
            let (value, shape) = match rest {
                Some(rest) if rest == k => (
                    method(at, "$slice", &[&items, &key, &from_end(fixed - k)]),
                    shape.part(|_| None),
                ),
                _ => (
                    list("index", at, [&items, &key]),
                    shape.part(|place| Some(list("index", at, [place, &key]))),
                ),
            };
            let position = context.steps.len();
            let pattern = self.subpattern(element, &shape, context);
            context.steps.insert(position, Step::Bind(pattern, value));
        }
        items
    }

    fn alternatives(&mut self, p: &PatOr, shape: &Shape, context: &mut Context<'_>) -> String {
        let (at, mark) = (p.span(), self.scope.len());
        let case = |pat| {
            let mut steps = vec![];
            (self.subpattern(pat, shape, &mut Context { id: context.id, steps: &mut steps }), steps)
        };
        let cases: Vec<(String, Vec<Step>)> = p.cases.iter().map(case).collect();
        if cases.iter().all(|(_, steps)| steps.is_empty()) {
            return plain("or", cases.into_iter().map(|(pattern, _)| pattern));
        }
        if self.scope.len() > mark {
            let message = "alternatives with variables and a range, a constant or a slice are \
                           outside the subset";
            return self.reject_pattern(p, message, "write an arm for each alternative");
        }
        let value = self.fresh("value");
        let tests = cases.into_iter().map(|(pattern, mut steps)| {
            steps.insert(0, Step::Bind(pattern, value.clone()));
            choice(at, &conjunction(at, &steps), "true", "false")
        });
        context.steps.extend(tests.reduce(|a, b| op(at, "||", &a, &b)).map(Step::Test));
        value
    }

    fn tuple_pattern(&mut self, p: &PatTuple, shape: &Shape, context: &mut Context<'_>) -> String {
        if p.elems.is_empty() {
            return "_".to_string();
        }
        if let Some(rest) = p.elems.iter().find(|p| matches!(p, Pat::Rest(_))) {
            self.errors.add(
                rest,
                "`..` in a tuple is outside the subset",
                "write `_` for each element",
            );
        }
        let element = |(k, pat): (usize, &Pat)| {
            let shape = match shape {
                Shape::Tuple(shapes) => shapes.get(k).cloned().unwrap_or(Shape::Value),
                whole => {
                    whole.part(|place| Some(list("field", pat.span(), [place, &k.to_string()])))
                }
            };
            self.subpattern(pat, &shape, context)
        };
        plain("tp", p.elems.iter().enumerate().map(element).collect::<Vec<_>>())
    }

    /// `Some(p)`, `Kind::A(p, _)`, `Wrapper(p)`
    fn tuple_struct(
        &mut self,
        p: &PatTupleStruct,
        shape: &Shape,
        context: &mut Context<'_>,
    ) -> String {
        let name = self.type_name(p.qself.as_ref(), &p.path);
        let mut fields = vec![];
        for (k, element) in p.elems.iter().enumerate() {
            match element {
                Pat::Rest(_) if k + 1 == p.elems.len() => {}
                Pat::Rest(rest) => self.errors.add(
                    rest,
                    "`..` before other fields is outside the subset",
                    "write `_` for each field",
                ),
                element => {
                    fields.push(self.field_pattern(&name, k.to_string(), element, shape, context))
                }
            }
        }
        let head = if name == "Some" || name.contains("::") { "pv" } else { "ps" };
        plain(head, [name, named(fields)])
    }

    /// `Thresholds { t, e: limit, .. }`, `Faults::Value { at_most }`
    fn struct_pattern(
        &mut self,
        p: &PatStruct,
        shape: &Shape,
        context: &mut Context<'_>,
    ) -> String {
        let name = self.type_name(p.qself.as_ref(), &p.path);
        if name == "Self" && !self.rules.item.self_is_state() {
            self.errors.add(&p.path, "`Self` is not the state here", "write the name of the state");
        }
        let fields: Vec<_> = p
            .fields
            .iter()
            .map(|f| self.field_pattern(&name, member(&f.member), &f.pat, shape, context))
            .collect();
        let head = if name.contains("::") { "pv" } else { "ps" };
        plain(head, [name, named(fields)])
    }

    /// The pattern for a field of the struct or variant `owner`, of which `whole` is the shape.
    fn field_pattern(
        &mut self,
        owner: &str,
        field: String,
        pat: &Pat,
        whole: &Shape,
        context: &mut Context<'_>,
    ) -> (String, String) {
        let owner = owner.rsplit('|').next().unwrap_or(owner);
        let shape = match whole {
            // Only `as_mut` of a `Result` has this variant. The place begins with its `unwrap`.
            Shape::Optional(content)
                if owner.rsplit("::").next() == Some("Err")
                    && let Shape::Reference(Borrowed { place: Some(place), .. }) = &**content =>
            {
                Shape::reference(place.replacen(" unwrap ", " unwrap_err ", 1))
            }
            Shape::Optional(content) => (**content).clone(),
            _ if owner == "Some" => {
                whole.part(|place| Some(method(pat.span(), "unwrap", &[place])))
            }
            _ => whole.part(|place| {
                Some(list("field", pat.span(), [place, &format!("{owner}.{field}")]))
            }),
        };
        (field, self.subpattern(pat, &shape, context))
    }
}

/// Whether the pattern is `..` or `name @ ..`.
fn is_rest(pat: &Pat) -> bool {
    match pat {
        Pat::Ident(PatIdent { subpat: Some((_, inner)), .. }) => is_rest(inner),
        other => matches!(other, Pat::Rest(_)),
    }
}
