//! From a function of the Rust subset to its text. Fail closed: what is not known to mean the same
//! in logic is an error.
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
//! References, dereferences, `clone`, `as_ref`, `cloned`, `copied`, `borrow` and parentheses are
//! erased: values are values. That is sound only if nothing changes behind a reference, so no value
//! contains a mutable one. A mutable reference stands for its place, whose root is a `&mut`
//! parameter or a `let mut`. A closure cannot change the variables around it.
//!
//! The erased methods and `*` leave a mark on their receiver, which `describe` checks and removes.
//! So does a place that a call may change.
//!
//! The place of a node is its operator or its method name, so that the nodes of `a && b && c` have
//! different places.
//!
//! | files | job |
//! |---|---|
//! | `signature`, `block`, `assign`, `expr`, `choice`, `sequence`, `macros` | parameters, statements and the kinds of expression |
//! | `call`, `standard`, `method`, `replaced`, `bounds`, `closure` | calls and their arguments |
//! | `pattern`, `guard` | patterns and their guards |
//! | `scope`, `constants`, `place`, `borrow`, `iteration` | variables, places and mutable references |
//! | `flow`, `results`, `text`, `tree`, `exits`, `hygiene` | loops and exits, and the passes over the text that restructure them |
//! | `dropped`, `order`, `captures` | what assembly needs to infer the types of dropped code, and to check the order of evaluation |
//! | [`types`], `names`, `paths`, `imports`, [`builtins`], `reject` | written types, what a name stands for, and the words for what is outside |

mod assign;
mod block;
mod borrow;
pub(crate) mod bounds;
pub mod builtins;
mod call;
mod captures;
mod choice;
mod closure;
mod constants;
mod dropped;
mod exits;
mod expr;
mod flow;
mod guard;
mod hygiene;
pub mod imports;
mod iteration;
mod macros;
mod method;
pub(crate) mod names;
mod order;
mod paths;
mod pattern;
mod place;
mod reject;
mod replaced;
mod results;
mod scope;
mod sequence;
mod signature;
mod standard;
#[cfg(test)]
mod tests;
mod text;
mod tree;
pub mod types;

pub use names::{hidden_member, hidden_name, visible_path};

use crate::errors::Errors;
use crate::sexp;
use quote::ToTokens;
use scope::Variable;
use std::collections::BTreeMap;
use syn::ext::IdentExt;
use syn::{Block, Generics, Ident, Path, Signature, Type};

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
    /// `#[pure] fn`, `#[pure] const`, and the members of `#[pure] impl T`
    Helper,
}

impl Item {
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
#[derive(Clone, Default)]
pub struct Lowered {
    /// `(fn name (params) body)` or `(native name (params) "reason")`
    pub text: String,
    /// Paths of the hidden functions that know the texts of the `#[pure]` helpers it calls.
    pub helpers: Vec<Path>,
    /// The functions of the language that it calls: the path as written, without arguments, and the
    /// name.
    pub builtins: Vec<(Path, String)>,
    /// The functions and methods of its own block that it calls.
    pub calls: Vec<String>,
    /// How many errors are in it. Its text is of use only if there are none.
    pub errors: usize,
}

/// Lowers one function. Errors go to `errors`.
pub fn function(
    sig: &Signature,
    body: &Block,
    native: Option<&str>,
    rules: &Rules,
    errors: &mut Errors,
) -> Lowered {
    member(Outer { generics: &Generics::default(), ty: None }, sig, body, native, rules, errors)
}

/// The `impl` or the trait around a function.
#[derive(Clone, Copy)]
pub(crate) struct Outer<'a> {
    pub(crate) generics: &'a Generics,
    /// What `Self` is, if it is known.
    pub(crate) ty: Option<&'a Type>,
}

/// Lowers a function of a block. A helper that belongs to a type is called `Type::name`.
pub(crate) fn member(
    outer: Outer<'_>,
    sig: &Signature,
    body: &Block,
    native: Option<&str>,
    rules: &Rules,
    errors: &mut Errors,
) -> Lowered {
    let (owner, before) = (outer.ty.and_then(names::path_of), errors.len());
    let prefix = owner
        .as_ref()
        .filter(|_| rules.item == Item::Helper)
        .and_then(|owner| names::segments(owner).pop());
    let name = prefix.iter().map(|owner| format!("{owner}::")).collect::<String>()
        + &sig.ident.unraw().to_string();
    let mut lower = Lower::new(rules, name.clone(), errors);
    lower.owner = owner;
    lower.spells_containers =
        prefix.is_some() || types::has_name(body.to_token_stream(), &types::DECIDED_BY_RESULT);
    lower.type_parameters = outer
        .generics
        .type_params()
        .chain(sig.generics.type_params())
        .map(|p| p.ident.unraw().to_string())
        .collect();
    lower.has_unknown_bounds =
        [outer.generics, &sig.generics].into_iter().any(types::has_unknown_bound);
    let params = lower.parameters(sig);
    let text = match native {
        Some(reason) => {
            format!("(native {name} {} {})", sexp::names(&params), sexp::quoted(reason))
        }
        None => {
            let (body, _) = imports::expand(body, lower.errors);
            format!("(fn {name} {} {})", sexp::names(&params), lower.body(sig, &params, &body))
        }
    };
    let is_too_deep = lower.is_too_deep;
    let mut lowered = Lowered {
        text,
        helpers: lower.helpers,
        builtins: lower.builtins,
        calls: lower.calls,
        errors: 0,
    };
    if is_too_deep || sexp::depth(&lowered.text) > MAX_DEPTH {
        let help = "give inner parts names with `let`, or put them into `#[pure]` functions";
        errors.add(
            &sig.ident,
            format!("`{name}` has expressions that are nested more than {MAX_DEPTH} deep"),
            help,
        );
    }
    lowered.errors = errors.len() - before;
    lowered
}

/// How deep the lists of a text may nest: as deep as its parsers allow.
const MAX_DEPTH: usize = 200;
/// How deep this pass recurses. Parentheses and references count here, but leave no list in the
/// text.
const MAX_RECURSION: usize = 2 * MAX_DEPTH;

/// The state of the pass over one function.
struct Lower<'a> {
    rules: &'a Rules,
    /// The function's own name.
    own: String,
    /// The path of `Self`, without arguments.
    owner: Option<Path>,
    /// Whether a written `Option`, `Set` or `Map` is ascribed even if it has no integers.
    spells_containers: bool,
    errors: &'a mut Errors,
    /// The variables in scope, innermost last.
    scope: Vec<(String, Variable)>,
    /// Variables of the scope below this index may not change here.
    floor: usize,
    flow: flow::Flow,
    /// The constants of the enclosing blocks, innermost last.
    constants: Vec<constants::Constant>,
    /// The enums that the enclosing blocks import by a glob, innermost last.
    globs: Vec<Path>,
    helpers: Vec<Path>,
    builtins: Vec<(Path, String)>,
    calls: Vec<String>,
    /// The type parameters of the function and of its `impl`.
    type_parameters: Vec<String>,
    /// Whether one of them has a bound that may decide a type or provide a default.
    has_unknown_bounds: bool,
    /// The code that the IR leaves out, by the number of its anchor.
    dropped: Vec<Option<String>>,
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
            owner: None,
            spells_containers: false,
            errors,
            scope: vec![],
            floor: 0,
            flow: flow::Flow::default(),
            constants: vec![],
            globs: vec![],
            helpers: vec![],
            builtins: vec![],
            calls: vec![],
            type_parameters: vec![],
            has_unknown_bounds: false,
            dropped: vec![],
            depth: 0,
            is_too_deep: false,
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
            self.errors.add(
                ident,
                format!("a variable called `{name}` is outside the subset"),
                "choose another name",
            );
        }
        name
    }
}
