//! Documentation, `#[native("reason")]`, and what must not be on a function whose text is read.
//!
//! `#[native("why")]` below (or, moved there by the macro `native`, above) another attribute takes
//! an item or one of its functions out of the subset: its text is `(native send (p ctx) "why")`.

pub use crate::inert::is_inert;

use crate::errors::Errors;
use crate::lower::builtins::nearest;
use crate::visit::Visit;
use proc_macro2::{Ident, TokenStream};
use syn::ext::IdentExt;
use syn::{Attribute, Expr, ExprLit, Lit, LitStr, Meta};

/// The names of the marks.
pub(crate) const MARKS: [&str; 13] = [
    "property",
    "invariant",
    "lemma",
    "progress",
    "safety",
    "liveness",
    "initial",
    "resilience",
    "termination",
    "sometimes",
    "restart_limit",
    "fair",
    "rank",
];

/// The documentation: lines trimmed, joined by line breaks.
pub fn doc(attrs: &[Attribute]) -> String {
    let line = |attr: &Attribute| match &attr.meta {
        Meta::NameValue(meta) if meta.path.is_ident("doc") => match &meta.value {
            Expr::Lit(ExprLit { lit: Lit::Str(text), .. }) => Some(text.value().trim().to_string()),
            _ => None,
        },
        _ => None,
    };
    attrs.iter().filter_map(line).collect::<Vec<_>>().join("\n").trim().to_string()
}

/// Whether the last segment of the attribute's path is `name`.
pub fn is(attr: &Attribute, name: &str) -> bool {
    attr.path().segments.last().is_some_and(|s| s.ident == name)
}

/// Takes `#[native("reason")]` off and returns the reason. A wrong one counts as native, so that
/// nothing else is reported.
pub fn take_native(attrs: &mut Vec<Attribute>, errors: &mut Errors) -> Option<String> {
    let mut found = None;
    attrs.retain(|attr| {
        if !is(attr, "native") {
            return true;
        }
        let reason = match &attr.meta {
            Meta::List(list) => native_reason(list.tokens.clone()),
            other => Err(missing_reason(other)),
        };
        if found.is_some() {
            errors.add(attr, "a second `#[native]` on one item", "one reason is enough");
        }
        found = Some(reason.unwrap_or_else(|error| {
            errors.push(error);
            String::new()
        }));
        false
    });
    found
}

/// The reason between the parentheses of `#[native(..)]`.
pub fn native_reason(args: TokenStream) -> syn::Result<String> {
    if args.is_empty() {
        return Err(missing_reason(&args));
    }
    match syn::parse2::<LitStr>(args.clone()) {
        Ok(reason) if !reason.value().trim().is_empty() => Ok(reason.value()),
        Ok(reason) => Err(missing_reason(&reason)),
        Err(_) => Err(syn::Error::new_spanned(
            args,
            "`#[native]` takes one string\nhelp: write `#[native(\"why this is outside the \
             subset\")]`",
        )),
    }
}

fn missing_reason(tokens: &impl quote::ToTokens) -> syn::Error {
    let message = "`#[native]` without a reason\nhelp: write `#[native(\"why this is outside the \
                   subset\")]`: the reason is shown by every tool";
    syn::Error::new_spanned(tokens, message)
}

/// Whether this is `cfg` or `cfg_attr`.
pub fn is_conditional(attr: &Attribute) -> bool {
    attr.path().get_ident().is_some_and(|name| name.unraw() == "cfg" || name.unraw() == "cfg_attr")
}

/// Whether the attribute ends with the name of a mark.
pub fn is_mark(attr: &Attribute) -> bool {
    attr.path()
        .segments
        .last()
        .is_some_and(|last| MARKS.iter().any(|mark| last.ident.unraw() == mark))
}

/// Reports a mark where no tool would see it.
pub fn misplaced_mark(attr: &Attribute, errors: &mut Errors) {
    let name = attr.path().segments.last().map(|s| s.ident.unraw().to_string()).unwrap_or_default();
    let help = format!(
        "write `#[{name}]`, without a path, on a function of the `#[spec]` block or of a \
         `#[problem]` trait"
    );
    errors.add(attr, format!("`{name}` is not a mark here"), help);
}

/// Reports the attributes of an item that are not inert: an attribute macro could rewrite the code
/// after its text was taken.
pub(crate) struct KnownAttributes<'a> {
    errors: &'a mut Errors,
    /// The functions of the item that have a text. The others are ordinary Rust.
    with_text: Vec<Ident>,
    /// Whether the current attribute can reach one of those.
    reaches_text: bool,
}

impl<'a> KnownAttributes<'a> {
    pub(crate) fn new(with_text: Vec<Ident>, errors: &'a mut Errors) -> Self {
        KnownAttributes { errors, reaches_text: !with_text.is_empty(), with_text }
    }

    fn in_function(&mut self, name: &Ident, visit: impl FnOnce(&mut Self)) {
        let outer = std::mem::replace(&mut self.reaches_text, self.with_text.contains(name));
        visit(self);
        self.reaches_text = outer;
    }
}

impl<'ast> Visit<'ast> for KnownAttributes<'_> {
    fn visit_impl_item_fn(&mut self, f: &'ast syn::ImplItemFn) {
        self.in_function(&f.sig.ident, |this| crate::visit::visit_impl_item_fn(this, f));
    }

    fn visit_trait_item_fn(&mut self, f: &'ast syn::TraitItemFn) {
        self.in_function(&f.sig.ident, |this| crate::visit::visit_trait_item_fn(this, f));
    }

    fn visit_attribute(&mut self, attr: &'ast Attribute) {
        // `NoCfg` reports conditions.
        if is_inert(attr) || is_conditional(attr) {
            return;
        }
        if is_mark(attr) {
            return misplaced_mark(attr, self.errors);
        }
        if !self.reaches_text {
            return;
        }
        let name =
            attr.path().segments.iter().map(|s| s.ident.to_string()).collect::<Vec<_>>().join("::");
        let help = match nearest(&name, ["native"]) {
            Some(near) if near != name => format!("did you mean `{near}`?"),
            _ => "delete it: the tools cannot tell how it changes the code".to_string(),
        };
        self.errors.add(attr.path(), format!("there is no attribute `{name}` here"), help);
    }
}

/// Reports conditional compilation inside an item: the text would not know which branch was
/// compiled.
pub struct NoCfg<'a>(pub &'a mut Errors);

impl<'ast> Visit<'ast> for NoCfg<'_> {
    fn visit_attribute(&mut self, attr: &'ast Attribute) {
        if is_conditional(attr) {
            let help = "put it on the whole item, above the attributes of the language";
            self.0.add(attr, "conditional compilation inside an item is outside the subset", help);
        }
    }
}

impl<'ast> syn::visit::Visit<'ast> for NoCfg<'_> {
    fn visit_attribute(&mut self, attr: &'ast Attribute) {
        Visit::visit_attribute(self, attr);
    }
}
