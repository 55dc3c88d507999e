//! The properties as the user has written them. The IR has no borrows, so only this text can become
//! an invariant in the file.
//!
//! Example: `fn safe(t: &System<Self>) -> bool { t.forall(|i| t[i].ok) }` gives the atom
//! `{ s.forall(|i_| s[i_].ok) }`, and an invariant with the body as it is.

use crate::rust;
use heardof_core::ir::{Algorithm, Expr, Speaks, SpecKind, SpecText};
use heardof_syntax::visit::Visit;
use proc_macro2::{Span, TokenStream, TokenTree};
use syn::spanned::Spanned;

/// The variables of clauses.
const RESERVED: [&str; 5] = ["s", "i", "j", "m", "k"];

/// A property of one state, or a termination.
#[derive(Clone, Debug)]
pub(crate) struct Property {
    pub name: String,
    /// Its body on one line, as a condition on `s` that mentions no other variable of clauses.
    pub atom: String,
    /// The name of its parameter.
    pub system: String,
    /// Its body with the braces, indented for a function of a block that is not indented itself.
    pub body: String,
}

/// The properties of `algorithm` that these files define.
pub(crate) fn properties(algorithm: &Algorithm, texts: &[&str]) -> Vec<Property> {
    let is_wanted = |spec: &&SpecText| {
        matches!(spec.kind, SpecKind::Property | SpecKind::Termination)
            && spec.speaks == Speaks::State
            && spec.problem.is_none()
            && !algorithm.is_object()
    };
    let mut finder =
        Finder { wanted: algorithm.specs.iter().filter(is_wanted).collect(), found: vec![] };

    for text in texts {
        if let Ok(file) = syn::parse_file(text) {
            finder.visit_file(&file);
        }
    }
    finder.found
}

struct Finder<'a> {
    wanted: Vec<&'a SpecText>,
    found: Vec<Property>,
}

impl Visit<'_> for Finder<'_> {
    fn visit_impl_item_fn(&mut self, item: &syn::ImplItemFn) {
        let span = item.block.span();
        let lines = span.start().line..=span.end().line;
        let is_this = |spec: &&SpecText| {
            let is_inside = |body: &Expr| lines.contains(&(body.at.line as usize));
            item.sig.ident == spec.name && spec.function.body.as_ref().is_ok_and(is_inside)
        };

        if let Some(position) = self.wanted.iter().position(is_this) {
            let spec = self.wanted.remove(position);
            self.found.extend(property(spec, span, item.span().start().column));
        }
    }
}

/// `indent` is the column at which the function begins.
fn property(spec: &SpecText, block: Span, indent: usize) -> Option<Property> {
    let text = block.source_text()?;
    let system = spec.function.params.first()?.clone();

    let new_name = |name: &str| match name {
        _ if name == system => Some("s".into()),
        _ => RESERVED.contains(&name).then(|| format!("{name}_")),
    };
    let atom = renamed(text.parse().ok()?, &new_name).to_string();
    // A field may have the name of a variable.
    let atom = RESERVED
        .iter()
        .fold(atom, |atom, name| atom.replace(&format!(". {name}_ "), &format!(".{name} ")));
    rust::read(&format!("fn f(s: &System<Self>) -> bool {atom}")).ok()?;

    let outdented = |line: &str| {
        let spaces = line.len() - line.trim_start_matches(' ').len();
        format!("    {}", &line[spaces.min(indent)..]).trim_end().to_string()
    };
    let lines: Vec<String> = text.lines().map(outdented).collect();
    let body = lines.join("\n").trim_start().to_string();
    Some(Property { name: spec.name.clone(), atom, system, body })
}

fn renamed(tokens: TokenStream, new_name: &dyn Fn(&str) -> Option<String>) -> TokenStream {
    let token = |token| match token {
        TokenTree::Ident(name) if let Some(new) = new_name(&name.to_string()) => {
            proc_macro2::Ident::new(&new, name.span()).into()
        }
        TokenTree::Group(group) => {
            proc_macro2::Group::new(group.delimiter(), renamed(group.stream(), new_name)).into()
        }
        other => other,
    };
    tokens.into_iter().map(token).collect()
}
