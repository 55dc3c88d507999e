//! From a function of the Rust subset to its text. Fail closed: what is not known to mean the same in logic is an error.
//!
//! Worked example. The body of
//!
//! ```text
//! fn update(p: &mut LastVoting<V>, mailbox: &Mailbox<V>, ctx: &Context<Leader>) {
//!     if let Some(v) = mailbox.from(ctx.coordinator()) { p.x = v.clone(); }
//! }
//! ```
//!
//! becomes, positions left out,
//!
//! ```text
//! (fn update (p mailbox ctx)
//!   (if (letc (pv Some ((0 v))) (method from mailbox (method coordinator ctx))) (set (field p x) (ascribe ".clone" v)) (unit)))
//! ```
//!
//! References, dereferences, `clone`, `as_ref`, `cloned`, `copied`, `borrow` and parentheses are erased: values are values. That is
//! sound only if nothing changes behind a reference, so an assignment needs a root that is known to be a place of its own: the
//! `&mut` parameter of `update`, or a `let mut`. Where a value is computed (a condition, an argument, the body of a closure), only
//! variables of that very expression may change; see `Lower::value`.
//!
//! The erased methods and `*` leave a mark on their receiver, which `describe` checks and removes. So does a mutable reference that is
//! passed to a helper: `describe` demands that the helper takes it as a shared one, so that no value can contain a mutable reference.
//!
//! The place of a node is its operator or its method name, so that the nodes of `a && b && c` have different places.
//!
//! Files: `expr` the kinds of expression, `block` statements and places, `call` functions and methods, `pattern` patterns, `guard` their
//! guards, [`types`] written types, `names` what a path stands for, `reject` what is outside and how to say it, [`builtins`] the names that are known.

mod block;
pub mod builtins;
mod call;
mod expr;
mod flow;
mod guard;
mod method;
pub(crate) mod names;
mod paths;
mod pattern;
mod reject;
mod scope;
#[cfg(test)]
mod tests;
pub mod types;

pub use call::hidden_name;

use crate::errors::Errors;
use crate::sexp;
use scope::Variable;
use std::collections::BTreeMap;
use syn::ext::IdentExt;
use syn::{Block, FnArg, Generics, Ident, Pat, Path, ReceiverKind, ReturnType, Signature, Type};

/// Where a function stands: what its body may use.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Item {
    /// `#[process] impl Process`
    Process,
    /// `#[round] impl Round`
    Round,
    /// `#[spec] impl`
    Spec,
    /// `#[problem] trait`
    Problem,
    /// `#[pure] impl Problem`
    Methods,
    /// `#[pure] fn`
    Helper,
}

impl Item {
    /// Whether a whole system may occur: `s[i]`, `s[i].decision()`.
    fn speaks_of_systems(self) -> bool {
        !matches!(self, Item::Process | Item::Round)
    }
    /// Whether `Self { .. }` is the state.
    fn self_is_state(self) -> bool {
        !matches!(self, Item::Round | Item::Helper)
    }
}

/// A function of the same block that others may call.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Sibling {
    /// `Self::f(..)`
    Function,
    /// `x.f(..)`
    Method,
    /// A marked function: a formula of its own, which cannot be called.
    Marked,
}

/// What a function may use.
pub struct Rules {
    /// Where it stands.
    pub item: Item,
    /// The other functions of its block.
    pub siblings: BTreeMap<String, Sibling>,
}

impl Rules {
    /// For an item without siblings.
    pub fn of(item: Item) -> Rules {
        Rules { item, siblings: BTreeMap::new() }
    }
}

/// A function in the form of the text.
#[derive(Default)]
pub struct Lowered {
    /// `(fn name (params) body)` or `(native name (params) "reason")`
    pub text: String,
    /// Paths of the hidden functions that know the texts of the `#[pure]` helpers it calls.
    pub helpers: Vec<Path>,
    /// The functions of the language that it calls: the path as written, without arguments, and the name.
    pub builtins: Vec<(Path, String)>,
    /// The functions and methods of its own block that it calls.
    pub calls: Vec<String>,
    /// How many errors are in it. Its text is of use only if there are none.
    pub errors: usize,
}

/// Lowers one function. Errors go to `errors`.
pub fn function(sig: &Signature, body: &Block, native: Option<&str>, rules: &Rules, errors: &mut Errors) -> Lowered {
    member(&Generics::default(), sig, body, native, rules, errors)
}

/// Lowers a function of an `impl` that has these generics.
pub(crate) fn member(outer: &Generics, sig: &Signature, body: &Block, native: Option<&str>, rules: &Rules, errors: &mut Errors) -> Lowered {
    let (name, before) = (sig.ident.unraw().to_string(), errors.len());
    let mut lower = Lower::new(rules, name.clone(), errors);
    lower.type_parameters = outer.type_params().chain(sig.generics.type_params()).map(|p| p.ident.unraw().to_string()).collect();
    let params = lower.parameters(sig);
    let text = match native {
        Some(reason) => format!("(native {name} {} {})", sexp::names(&params), sexp::quoted(reason)),
        None => format!("(fn {name} {} {})", sexp::names(&params), lower.body(sig, &params, body)),
    };
    let is_too_deep = lower.is_too_deep;
    let mut lowered = Lowered { text, helpers: lower.helpers, builtins: lower.builtins, calls: lower.calls, errors: 0 };
    if is_too_deep || sexp::depth(&lowered.text) > MAX_DEPTH {
        let help = "give inner parts names with `let`, or put them into `#[pure]` functions";
        errors.add(&sig.ident, format!("`{name}` has expressions that are nested more than {MAX_DEPTH} deep"), help);
    }
    lowered.errors = errors.len() - before;
    lowered
}

/// How deep the lists of a text may nest: as deep as its parsers allow.
const MAX_DEPTH: usize = 200;
/// How deep this pass recurses. Parentheses and references count here, but leave no list in the text.
const MAX_RECURSION: usize = 2 * MAX_DEPTH;

/// The state of the pass over one function.
struct Lower<'a> {
    rules: &'a Rules,
    /// The function's own name.
    own: String,
    errors: &'a mut Errors,
    /// The variables in scope, innermost last.
    scope: Vec<(String, Variable)>,
    /// Variables of the scope below this index may not change here.
    floor: usize,
    flow: flow::Flow,
    helpers: Vec<Path>,
    builtins: Vec<(Path, String)>,
    calls: Vec<String>,
    /// The type parameters of the function and of its `impl`.
    type_parameters: Vec<String>,
    /// How many expressions enclose the current one.
    depth: usize,
    /// Whether an expression was skipped at [`MAX_RECURSION`].
    is_too_deep: bool,
}

/// Stands where an error was found, so that the pass can go on.
const HOLE: &str = "(unit)";

impl<'a> Lower<'a> {
    fn new(rules: &'a Rules, own: String, errors: &'a mut Errors) -> Self {
        Lower {
            rules,
            own,
            errors,
            scope: vec![],
            floor: 0,
            flow: flow::Flow::default(),
            helpers: vec![],
            builtins: vec![],
            calls: vec![],
            type_parameters: vec![],
            depth: 0,
            is_too_deep: false,
        }
    }

    /// The body of a function. The types in its signature are ascribed, unless a trait of the language or a mark fixes them.
    fn body(&mut self, sig: &Signature, names: &[String], body: &Block) -> String {
        let mut text = self.function_body(sig, body);
        if matches!(self.rules.item, Item::Process | Item::Round) || self.rules.siblings.get(&self.own) == Some(&Sibling::Marked) {
            return text;
        }
        let at = body.brace_token.span.open();
        for (k, input) in sig.inputs.iter().enumerate().filter(|_| self.rules.item == Item::Helper) {
            if matches!(input, FnArg::Typed(typed) if types::may_be_mutable_reference(&typed.ty)) {
                text = sexp::list("ascribe-variable", at, [k.to_string(), sexp::quoted(types::OPAQUE_PARAMETER), text]);
            }
        }
        if let ReturnType::Type(_, ty) = &sig.output {
            text = self.ascribe(ty, at, text);
        }
        for (k, (name, input)) in names.iter().zip(&sig.inputs).enumerate().rev() {
            let FnArg::Typed(typed) = input else { continue };
            let variable = if name == "_" { k.to_string() } else { name.clone() };
            text = self.ascribe_variable(&variable, &typed.ty, at, text);
        }
        text
    }

    /// The names of the parameters; they enter the scope.
    fn parameters(&mut self, sig: &Signature) -> Vec<String> {
        let mut names = vec![];
        if let Some(word) = &sig.asyncness {
            self.errors.add(word, "`async` and `await` are outside the subset", "delete it: there is nothing to wait for");
        }
        for input in &sig.inputs {
            let (name, variable) = match input {
                FnArg::Receiver(receiver) => {
                    if receiver.mutability.is_some() || matches!(receiver.kind, ReceiverKind::Reference(_, _, Some(_))) {
                        self.errors.add(receiver, "a method that changes `self` is not pure", "write `&self`");
                    }
                    ("self".to_string(), Variable::Value)
                }
                FnArg::Typed(typed) => (self.parameter_name(&typed.pat), self.parameter_kind(&typed.pat, &typed.ty)),
            };
            if name != "_" && names.contains(&name) {
                self.errors.add(input, format!("`{name}` is bound twice"), "give one of the two another name");
            }
            self.scope.push((name.clone(), variable));
            names.push(name);
        }
        names
    }

    fn parameter_name(&mut self, pat: &Pat) -> String {
        match pat {
            Pat::Wild(_) => "_".to_string(),
            Pat::Ident(ident) if ident.subpat.is_none() && ident.by_ref.is_none() => self.variable_name(&ident.ident),
            other => {
                let help = "give it a name and write `let (a, b) = name;` in the body";
                self.errors.add(other, "a pattern as a parameter is outside the subset", help);
                "_".to_string()
            }
        }
    }

    fn parameter_kind(&mut self, pat: &Pat, ty: &Type) -> Variable {
        let mutable = matches!(pat, Pat::Ident(ident) if ident.mutability.is_some());
        match ty {
            Type::Paren(ty) => self.parameter_kind(pat, &ty.elem),
            Type::Group(ty) => self.parameter_kind(pat, &ty.elem),
            Type::Reference(reference) if reference.mutability.is_some() => {
                if self.rules.item != Item::Round {
                    self.errors.add(ty, "a function that changes its argument is not pure", "take `&T` and return the new value");
                }
                if self.rules.item == Item::Round { Variable::Reference } else { Variable::Unknown }
            }
            _ if mutable => Variable::Place,
            _ => Variable::Value,
        }
    }

    /// The text of a name.
    fn name(&self, ident: &Ident) -> String {
        ident.unraw().to_string()
    }

    /// The text of a new variable's name.
    fn variable_name(&mut self, ident: &Ident) -> String {
        let name = self.name(ident);
        if matches!(name.as_str(), "true" | "false") {
            self.errors.add(ident, format!("a variable called `{name}` is outside the subset"), "choose another name");
        }
        name
    }
}
