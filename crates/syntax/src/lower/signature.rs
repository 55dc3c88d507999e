//! The head of a function: its parameters, and the marks and written types that it puts around the
//! body.
//!
//! Worked example: `fn bump(k: &mut u8, (a, _): (u8, bool)) { .. }` becomes, without the written
//! types,
//!
//! ```text
//! (fn bump (k __argument1) (changing k (block (let (tp a _) __argument1) ..)))
//! ```

use super::{Item, Lower, Sibling, Variable, types};
use crate::sexp::{list, quoted};
use quote::ToTokens;
use std::borrow::Cow;
use syn::{
    Block, FnArg, Ident, Pat, PatType, Receiver, ReceiverKind, ReturnType, Signature, Type,
    parse_quote_spanned,
};

const IMPURE: &str =
    "move it into a `#[pure] fn` or a `#[pure] impl` of the type, or return the new value";

/// A type that a trait bound may decide. It is no name, so that nothing resolves it.
const BOUNDED: &str = "the bound of a type parameter";

/// The type without parentheses.
fn bare(ty: &Type) -> &Type {
    match ty {
        Type::Paren(ty) => bare(&ty.elem),
        Type::Group(ty) => bare(&ty.elem),
        other => other,
    }
}

fn is_mutable_reference(ty: &Type) -> bool {
    matches!(bare(ty), Type::Reference(reference) if reference.mutability.is_some())
}

fn is_changed(input: &FnArg) -> bool {
    match input {
        FnArg::Receiver(receiver) => {
            matches!(receiver.kind, ReceiverKind::Reference(_, _, Some(_)))
        }
        FnArg::Typed(typed) => is_mutable_reference(&typed.ty),
    }
}

/// Whether `&mut` occurs anywhere in a type.
fn contains_mutable_reference(ty: &Type) -> bool {
    struct Finder(bool);
    impl<'ast> crate::visit::Visit<'ast> for Finder {
        fn visit_type_reference(&mut self, reference: &'ast syn::TypeReference) {
            self.0 |= reference.mutability.is_some();
            crate::visit::visit_type_reference(self, reference);
        }
    }
    let mut finder = Finder(false);
    crate::visit::Visit::visit_type(&mut finder, ty);
    finder.0
}

/// The name of the parameter at this position, if a pattern takes it apart.
fn unnamed(position: usize) -> String {
    format!("__argument{position}")
}

impl Lower<'_> {
    /// The names of the parameters; they enter the scope.
    pub(super) fn parameters(&mut self, sig: &Signature) -> Vec<String> {
        let mut names = vec![];
        if let Some(word) = &sig.asyncness {
            self.errors.add(
                word,
                "`async` and `await` are outside the subset",
                "delete it: there is nothing to wait for",
            );
        }
        for (position, input) in sig.inputs.iter().enumerate() {
            let (name, variable) = match input {
                FnArg::Receiver(receiver) => ("self".to_string(), self.receiver_kind(receiver)),
                FnArg::Typed(typed) => {
                    (self.parameter_name(typed, position), self.parameter_kind(typed))
                }
            };
            if name != "_" && names.contains(&name) {
                self.errors.add(
                    input,
                    format!("`{name}` is bound twice"),
                    "give one of the two another name",
                );
            }
            self.scope.push((name.clone(), variable));
            names.push(name);
        }
        names
    }

    /// The body of a function. The types in its signature are ascribed, unless a trait of the
    /// language or a mark fixes them.
    pub(super) fn body(&mut self, sig: &Signature, names: &[String], body: &Block) -> String {
        let at = body.brace_token.span.open();
        let changed: Vec<String> = names
            .iter()
            .zip(&sig.inputs)
            .filter(|(name, input)| is_changed(input) && *name != "_")
            .map(|(n, _)| n.clone())
            .collect();
        let body = self.destructured(sig, names, body);
        let mut text = self.function_body(sig, &body);
        if matches!(self.rules.item, Item::Process | Item::Round)
            || self.rules.siblings.get(&self.own) == Some(&Sibling::Marked)
        {
            // Only a rank has integers in its result, and no mark fixes their types.
            let is_marked = !matches!(self.rules.item, Item::Process | Item::Round);
            return match &sig.output {
                ReturnType::Type(_, ty)
                    if is_marked && types::has_name(ty.to_token_stream(), &types::INTEGERS) =>
                {
                    self.ascribe(ty, at, text)
                }
                _ => text,
            };
        }
        if !changed.is_empty() {
            self.refuse_mutable_result(sig);
            text = list("changing", at, changed.into_iter().chain([text]));
        }
        for (k, input) in sig.inputs.iter().enumerate().filter(|_| self.rules.item == Item::Helper)
        {
            let FnArg::Typed(typed) = input else { continue };
            let bounded = self.is_bounded(&typed.ty).then_some(BOUNDED);
            for mark in self.opacity(&typed.ty).into_iter().chain(bounded) {
                text = list("ascribe-variable", at, [k.to_string(), quoted(mark), text]);
            }
        }
        if let ReturnType::Type(_, ty) = &sig.output {
            text = self.ascribe(ty, at, text);
            if self.is_bounded(ty) {
                text = types::ascribed(BOUNDED, at, text);
            }
        }
        for (k, (name, input)) in names.iter().zip(&sig.inputs).enumerate().rev() {
            let FnArg::Typed(typed) = input else { continue };
            let variable = if name == "_" { k.to_string() } else { name.clone() };
            text = self.ascribe_variable(&variable, &typed.ty, at, text);
        }
        text
    }

    /// The mark of a parameter through which a mutable reference could become a value.
    fn opacity(&self, ty: &Type) -> Option<&'static str> {
        match bare(ty) {
            Type::Reference(reference) if reference.mutability.is_some() => {
                let is_concrete = match bare(&reference.elem) {
                    Type::Path(pointee) => {
                        pointee.qself.is_none()
                            && !self
                                .type_parameters
                                .contains(&self.name(&pointee.path.segments[0].ident))
                    }
                    other => matches!(other, Type::Slice(_) | Type::Array(_) | Type::Tuple(_)),
                };
                (!is_concrete).then_some(types::OPAQUE_POINTEE)
            }
            _ => types::may_be_mutable_reference(ty).then_some(types::OPAQUE_PARAMETER),
        }
    }

    /// Whether a bound that inference does not know may decide a part of this type.
    fn is_bounded(&self, ty: &Type) -> bool {
        let parameters: Vec<&str> = self.type_parameters.iter().map(String::as_str).collect();
        self.has_unknown_bounds && types::has_name(ty.to_token_stream(), &parameters)
    }

    /// The body behind a `let` for each parameter that is a pattern.
    fn destructured<'b>(
        &mut self,
        sig: &Signature,
        names: &[String],
        body: &'b Block,
    ) -> Cow<'b, Block> {
        let (at, mut body) = (body.brace_token.span.open(), Cow::Borrowed(body));
        for (position, (input, name)) in sig.inputs.iter().zip(names).enumerate().rev() {
            let FnArg::Typed(PatType { pat, ty, .. }) = input else { continue };
            if *name != unnamed(position) || matches!(&**pat, Pat::Ident(own) if own.ident == name)
            {
                continue;
            }
            if is_mutable_reference(ty) {
                self.errors.add(
                    pat,
                    "a pattern for a `&mut` parameter is outside the subset",
                    "give it a name, and use its fields",
                );
            }
            let name = Ident::new(name, at);
            body.to_mut().stmts.insert(0, parse_quote_spanned!(at=> let #pat = #name;));
        }
        body
    }

    fn refuse_mutable_result(&mut self, sig: &Signature) {
        if let ReturnType::Type(_, ty) = &sig.output
            && contains_mutable_reference(ty)
        {
            self.errors.add(
                ty,
                "a `&mut` as a result is outside the subset",
                "make the change in this function, or return the index",
            );
        }
    }

    fn receiver_kind(&mut self, receiver: &Receiver) -> Variable {
        let is_changed = match &receiver.kind {
            ReceiverKind::Reference(_, _, mutability) => mutability.is_some(),
            ReceiverKind::Typed(_, ty) if contains_mutable_reference(ty) => {
                self.errors.add(
                    receiver,
                    "this form of `self` is outside the subset",
                    "write `&mut self`",
                );
                return Variable::Unknown;
            }
            _ => false,
        };
        if self.rules.item != Item::Helper && (is_changed || receiver.mutability.is_some()) {
            self.errors.add(receiver, "a method of this block cannot change `self`", IMPURE);
            return Variable::Unknown;
        }
        match (is_changed, receiver.mutability) {
            (true, _) => Variable::Reference,
            (false, Some(_)) => Variable::Place,
            (false, None) => Variable::Value,
        }
    }

    fn parameter_name(&mut self, typed: &PatType, position: usize) -> String {
        match &*typed.pat {
            Pat::Wild(_) => "_".to_string(),
            Pat::Tuple(unit) if unit.elems.is_empty() => "_".to_string(),
            Pat::Ident(ident) if ident.subpat.is_none() && ident.by_ref.is_none() => {
                self.variable_name(&ident.ident)
            }
            _ => unnamed(position),
        }
    }

    fn parameter_kind(&mut self, typed: &PatType) -> Variable {
        let is_mutable = matches!(&*typed.pat, Pat::Ident(ident) if ident.mutability.is_some());
        match self.rules.item {
            _ if !is_mutable_reference(&typed.ty) => {
                [Variable::Value, Variable::Place][usize::from(is_mutable)]
            }
            Item::Helper if is_mutable => {
                self.errors.add(
                    &typed.pat,
                    "a `&mut` parameter that is itself `mut` is outside the subset",
                    "delete the first `mut`",
                );
                Variable::Unknown
            }
            Item::Round | Item::Helper => Variable::Reference,
            Item::Process if self.own == "restart" => Variable::Reference,
            _ => {
                self.errors.add(
                    &typed.ty,
                    "a function of this block cannot change its argument",
                    IMPURE,
                );
                Variable::Unknown
            }
        }
    }
}
