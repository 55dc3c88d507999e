//! `#[round] impl Component<P> for C`, the same of `Copies`, and direct calls of another
//! algorithm, such as `Relay::send(&p.below, ctx)`.

use crate::errors::Errors;
use crate::lower::builtins::CALLABLE;
use crate::lower::names::{Name, classify};
use crate::parse::attrs::is_inert;
use crate::visit::{self, Visit};
use syn::ext::IdentExt;
use syn::{Expr, FnArg, ImplItem, ImplItemFn, ItemImpl, Member, Pat, Path, Stmt};

/// The functions of a component that have a text.
pub(super) const FUNCTIONS: [&str; 6] =
    ["state", "keys", "input", "parameters", "request", "update"];

/// The trait below `#[round]`.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Form {
    /// One round.
    Round,
    /// The rounds of another algorithm.
    Component,
    /// The rounds of several instances of another algorithm.
    Copies,
}

impl Form {
    /// Any other trait counts as a misspelt `Round`.
    pub fn of(item: &ItemImpl) -> Form {
        let last = item.trait_.as_ref().and_then(|(path, _)| path.segments.last());
        let is_named = |form: &Form| last.is_some_and(|last| last.ident == form.name());
        [Form::Component, Form::Copies].into_iter().find(is_named).unwrap_or(Form::Round)
    }

    /// The name of the trait.
    pub fn name(self) -> &'static str {
        match self {
            Form::Round => "Round",
            Form::Component => "Component",
            Form::Copies => "Copies",
        }
    }

    fn parameters(self, function: &str) -> Option<&'static [&'static str]> {
        Some(match (function, self) {
            ("input", Form::Copies) => &["p", "key"],
            ("parameters", Form::Copies) => &["parameters", "key"],
            ("state" | "state_mut" | "input" | "request", _) => &["p"],
            ("parameters", _) => &["parameters"],
            ("keys", _) => &["processes", "parameters"],
            ("update", _) => &["p", "ctx"],
            _ => return None,
        })
    }
}

/// A call of a function of another algorithm.
pub struct DirectCall {
    /// The state or the round in front of the function.
    pub owner: Path,
    /// The name of the function.
    pub function: String,
    /// The number of its arguments.
    pub arguments: usize,
    /// The field, if the call stands in `Self { field: call }`.
    pub field: Option<Member>,
}

/// The direct calls in an `impl` whose text is `text`. Those of native functions are not in it.
pub fn direct_calls(item: &ItemImpl, text: &[crate::lower::Lowered]) -> Vec<DirectCall> {
    let mut finder = CallFinder(vec![]);
    finder.visit_item_impl(item);

    let is_lowered = |name: &str| text.iter().any(|f| f.text.contains(&format!(" {name} ")));
    finder.0.into_iter().filter(|(name, _)| is_lowered(name)).map(|(_, call)| call).collect()
}

/// Reports wrong signatures, accessors of different fields, and members that the tools cannot see.
pub(super) fn check(item: &ItemImpl, errors: &mut Errors) {
    const HIDDEN: &str = "a macro in a component is outside the subset";
    let mut attributes = Vec::from_iter(&item.attrs);
    let mut field = None;
    for member in &item.items {
        if let ImplItem::Macro(call) = member {
            errors.add(call, HIDDEN, "write the functions that it expands to");
        }
        let ImplItem::Fn(function) = member else { continue };
        attributes.extend(&function.attrs);

        let name = function.sig.ident.unraw();
        if let Some(expected) = Form::of(item).parameters(&name.to_string())
            && expected.len() != function.sig.inputs.len()
        {
            let message = format!("`{name}` has the wrong number of parameters");
            let help = format!("write `fn {name}({})`, with their types", expected.join(", "));
            errors.add(&function.sig, &message, &help);
        }

        if (name == "state" || name == "state_mut")
            && borrowed_field(function).is_none_or(|own| *field.get_or_insert(own) != own)
        {
            let message = "`state` and `state_mut` must only borrow one and the same field";
            errors.add(&function.block, message, "write `&p.name` and `&mut p.name`");
        }
    }

    for attribute in attributes.into_iter().filter(|attribute| !is_inert(attribute)) {
        errors.add(attribute, HIDDEN, "delete this attribute");
    }
}

/// The field, if the whole body is `&p.field` or `&mut p.field` of the parameter `p`.
fn borrowed_field(function: &ImplItemFn) -> Option<&Member> {
    if let [Stmt::Expr(Expr::Reference(borrow), None)] = function.block.stmts.as_slice()
        && let Expr::Field(field) = &*borrow.expr
        && let Expr::Path(base) = &*field.base
        && let FnArg::Typed(parameter) = function.sig.inputs.first()?
        && let Pat::Ident(parameter) = &*parameter.pat
    {
        return base.path.is_ident(&parameter.ident).then_some(&field.member);
    }
    None
}

/// Each call with its name in the text.
struct CallFinder(Vec<(String, DirectCall)>);

impl<'ast> Visit<'ast> for CallFinder {
    fn visit_expr_call(&mut self, call: &'ast syn::ExprCall) {
        self.0.extend(direct_call(call, None));
        visit::visit_expr_call(self, call);
    }

    fn visit_expr_struct(&mut self, literal: &'ast syn::ExprStruct) {
        for field in &literal.fields {
            match &field.expr {
                Expr::Call(call) if literal.path.is_ident("Self") => {
                    self.0.extend(direct_call(call, Some(field.member.clone())));
                    visit::visit_expr_call(self, call);
                }
                other => self.visit_expr(other),
            }
        }
        literal.rest.iter().for_each(|rest| self.visit_expr(rest));
    }
}

fn direct_call(call: &syn::ExprCall, field: Option<Member>) -> Option<(String, DirectCall)> {
    let Expr::Path(path) = &*call.func else { return None };
    let Name::Associated(owner, function) = classify(path) else { return None };
    CALLABLE.contains(&function.as_str()).then(|| {
        let name = format!("{owner}::{function}");
        let owner = crate::lower::names::parent(&path.path);
        (name, DirectCall { owner, function, arguments: call.args.len(), field })
    })
}
