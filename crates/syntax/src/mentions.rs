//! The names that the functions of an item use.
//!
//! [`lower`](crate::lower) interprets a name by its spelling: `Some` is the variant of `Option`,
//! `limit` in a pattern is a new variable. The surrounding module can give these names another
//! meaning. The reader resolves each mention and compares; the macros generate code that makes
//! rustc compare.

use crate::errors::Errors;
use crate::lower::imports::{self, Glob};
use crate::lower::names::{self, Name, Standard, classify, constructor};
use crate::lower::types::{CONTAINERS, DECIDED_BY_RESULT, INTEGERS, collection, has_name, single};
use crate::lower::{Lowered, bounds};
use crate::visit::{self, Visit};
use quote::ToTokens;
use syn::ext::IdentExt;
use syn::parse::ParseStream;
use syn::{Block, Expr, FnArg, Ident, Pat, Path, Signature, Token};

pub use crate::lower::names::Constructor;

/// The mentions in the functions that have a text. Native functions are ordinary Rust, and are left
/// out.
#[derive(Default)]
#[non_exhaustive]
pub struct Mentions {
    /// The variables that `match` arms and `if let` bind. A constant of that name would turn the
    /// binding into a comparison.
    pub refutable_bindings: Vec<Ident>,
    /// The other variables: parameters, and those of `let` and closures.
    pub other_bindings: Vec<Ident>,
    /// The named fields that are read, assigned, initialised or matched.
    pub fields: Vec<Ident>,
    /// Paths of structs and variants, in expressions and patterns.
    pub constructors: Vec<(Path, Constructor)>,
    /// Patterns of structs and variants without `..`, with the number of their fields.
    pub complete_patterns: Vec<(Path, usize)>,
    /// The paths of all written types, including those inside other types.
    pub types: Vec<Path>,
    /// Those of `types` that are on a closure parameter, where the IR keeps their spelling.
    pub closure_types: Vec<Path>,
    /// The suffixes of integer literals, which the text spells like written types.
    pub suffixes: Vec<Ident>,
    /// The type parameters of the item and of its functions.
    pub type_parameters: Vec<String>,
    /// The methods that are called, with the number of arguments after the receiver.
    pub methods: Vec<(Ident, usize)>,
    /// The functions that are called as `Self::name(..)`.
    pub associated: Vec<Ident>,
    /// The names in camel case that are a whole pattern. Without a variant of that name in scope,
    /// each would be a variable.
    pub bare_patterns: Vec<Ident>,
    /// The names in upper case that are a whole pattern. Each is taken for a constant.
    pub constant_patterns: Vec<Ident>,
    /// The paths of values and functions that begin with a generic parameter, except `T::default`.
    pub generic_paths: Vec<Path>,
    /// Whether `default` is called through `Self`, `<..>` or a type parameter.
    pub has_indirect_default: bool,
    /// The types in `T::default()`.
    pub defaulted: Vec<Path>,
    /// The functions of the standard library that are called, each with its path below `std`.
    pub standard: Vec<(Path, &'static str)>,
    /// The members of built-in types and traits that are named by a path: `Vec::len`, `u8::MAX`.
    pub built_in_members: Vec<Path>,
    /// The macros that are called.
    pub macros: Vec<Path>,
    /// The enums that a block imports by a glob.
    pub globs: Vec<Glob>,
    /// The names of structs and variants that these may provide. [`Mentions`] leaves them out.
    pub globbed: Vec<Globbed>,
    /// `Ok` and `Err` as expressions.
    pub results: Vec<Ident>,
    /// Whether a function has an operation that takes its meaning from a written type.
    has_typed_operation: bool,
}

/// The name of a struct or a variant inside a block with `use Kind::*`.
#[non_exhaustive]
pub struct Globbed {
    /// The enums to search, in order.
    pub enums: Vec<Path>,
    /// The name.
    pub name: Ident,
    /// The number of fields, in a pattern without `..`.
    pub fields: Option<usize>,
    /// Whether the name is a whole pattern.
    pub is_bare_pattern: bool,
}

impl Mentions {
    /// The mentions in the functions of `item` whose lowered forms are among `texts`.
    pub fn of<'a>(item: Owner<'_>, texts: impl IntoIterator<Item = &'a Lowered>) -> Mentions {
        let lowered = texts
            .into_iter()
            .filter(|f| f.errors == 0)
            .filter_map(|f| f.text.strip_prefix("(fn ")?.split(' ').next()?.rsplit(':').next());
        let mut collector = Collector {
            lowered: lowered.collect(),
            parameters: vec![],
            const_parameters: vec![],
            globs: vec![],
            is_refutable: false,
            found: Mentions::default(),
        };
        match item {
            Owner::Impl(item) => {
                collector.type_parameters(&item.generics);
                item.items.iter().for_each(|member| {
                    if let syn::ImplItem::Fn(f) = member {
                        collector.function(&f.sig, &f.block);
                    }
                });
            }
            Owner::Trait(item) => item.items.iter().for_each(|member| {
                if let syn::TraitItem::Fn(syn::TraitItemFn { sig, default: Some(body), .. }) =
                    member
                {
                    collector.function(sig, body);
                }
            }),
            Owner::Function(item) => collector.function(&item.sig, &item.block),
        }
        collector.found
    }

    /// The built-in types that ascriptions rely on, by the name as it is written.
    pub fn built_in_types(&self) -> impl Iterator<Item = &Ident> {
        let is_relied_on = |path: &&Path| match single(path).as_deref() {
            Some(name) if self.type_parameters.iter().any(|p| p == name) => false,
            Some(name) if CONTAINERS.contains(&name) => {
                self.has_typed_operation || has_name(path.to_token_stream(), &INTEGERS)
            }
            Some(name) => name == "bool" || INTEGERS.contains(&name),
            None => false,
        };
        self.types.iter().filter(is_relied_on).map(|path| &path.segments[0].ident)
    }

    /// The types that are spelled like `Vec<T>`, `BTreeSet<T>` or `BTreeMap<K, V>`, each with that
    /// name.
    pub fn collections(&self) -> impl Iterator<Item = (&Path, &'static str)> {
        self.types.iter().filter_map(|path| Some((path, collection(path)?)))
    }
}

/// An item with functions.
#[derive(Clone, Copy)]
#[non_exhaustive]
pub enum Owner<'a> {
    /// A process, round, specification, or the methods of a problem.
    Impl(&'a syn::ItemImpl),
    /// A problem.
    Trait(&'a syn::ItemTrait),
    /// A helper.
    Function(&'a syn::ItemFn),
}

struct Collector<'a> {
    /// The names of the functions that have a text.
    lowered: Vec<&'a str>,
    /// The parameters of the current function, and whether each has a `&mut` type.
    parameters: Vec<Ident>,
    const_parameters: Vec<Ident>,
    /// The enums that the enclosing blocks import by a glob, innermost last.
    globs: Vec<Path>,
    is_refutable: bool,
    found: Mentions,
}

impl Collector<'_> {
    fn type_parameters(&mut self, generics: &syn::Generics) {
        self.const_parameters.extend(generics.const_params().map(|p| p.ident.unraw()));
        self.found
            .type_parameters
            .extend(generics.type_params().map(|p| p.ident.unraw().to_string()));
    }

    fn function(&mut self, sig: &Signature, body: &Block) {
        if !self.lowered.iter().any(|name| sig.ident.unraw() == name) {
            return;
        }
        let (body, globs) = imports::expand(body, &mut Errors::default());
        self.found.globs.extend(globs);

        self.type_parameters(&sig.generics);
        self.found.has_typed_operation |= has_name(body.to_token_stream(), &DECIDED_BY_RESULT);
        self.parameters.clear();
        for input in &sig.inputs {
            let FnArg::Typed(typed) = input else { continue };
            if let Pat::Ident(name) = &*typed.pat {
                self.parameters.push(name.ident.unraw());
                self.found.other_bindings.push(name.ident.clone());
                self.visit_type(&typed.ty);
            } else {
                self.visit_pat_type(typed);
            }
        }
        self.visit_return_type(&sig.output);
        self.visit_block(&body);
    }

    fn is_parameter(&self, path: &Path) -> bool {
        path.get_ident().is_some_and(|name| self.parameters.contains(&name.unraw()))
    }

    fn constructor(&mut self, path: &Path) {
        self.pattern(path, None);
    }

    fn pattern(&mut self, path: &Path, all_fields: Option<usize>) {
        if let Some(globbed) = self.globbed(path) {
            return self.found.globbed.push(Globbed { fields: all_fields, ..globbed });
        }
        self.found.constructors.push((path.clone(), constructor(path)));
        self.found.complete_patterns.extend(all_fields.map(|count| (path.clone(), count)));
    }

    fn bare_pattern(&mut self, name: &Ident) {
        let path = name.clone().into();
        if let Some(globbed) = self.globbed(&path) {
            return self.found.globbed.push(Globbed {
                fields: Some(0),
                is_bare_pattern: true,
                ..globbed
            });
        }
        self.found.bare_patterns.push(name.clone());
        self.pattern(&path, Some(0));
    }

    /// The mention of `path`, if a glob in the function may provide it.
    fn globbed(&self, path: &Path) -> Option<Globbed> {
        single(path).filter(|name| !self.globs.is_empty() && imports::may_be_variant(name))?;
        Some(Globbed {
            enums: self.globs.iter().rev().cloned().collect(),
            name: path.segments[0].ident.clone(),
            fields: None,
            is_bare_pattern: false,
        })
    }

    /// The integer type at the start of `u64::MAX` or `u64::from`.
    fn integer(&mut self, path: &Path) {
        self.found.types.push(names::parent(path));
        self.found.suffixes.push(path.segments[0].ident.clone());
    }

    /// Notes a path whose meaning does not follow from the items of the module.
    fn indirect_path(&mut self, e: &syn::ExprPath) {
        let Some(first) = e.path.segments.first().map(|first| first.ident.unraw()) else { return };
        let is_generic = if e.path.segments.len() == 1 {
            self.const_parameters.contains(&first)
        } else {
            self.found.type_parameters.iter().any(|name| first == name)
        };
        if names::standard(e) == Some(Standard::Default) {
            self.found.has_indirect_default |= is_generic || first == "Self" || e.qself.is_some();
        } else if is_generic {
            self.found.generic_paths.push(e.path.clone());
        }
    }

    /// A path that is a value or a function.
    fn path(&mut self, e: &syn::ExprPath) {
        self.indirect_path(e);
        if single(&e.path).is_some_and(|name| names::is_result_variant(&name)) {
            self.found.results.push(e.path.segments[0].ident.clone());
        }
        if let [.., owner, _] = names::segments(&e.path).as_slice()
            && names::STANDARD_OWNERS
                .iter()
                .chain(&INTEGERS)
                .chain(&["bool"])
                .any(|name| name == owner)
            && !matches!(classify(e), Name::Builtin(_) | Name::Some | Name::None | Name::Variant(_))
        {
            self.found.built_in_members.push(e.path.clone());
        }

        match (names::standard(e), classify(e)) {
            (Some(Standard::Function(name)), _) => {
                self.found.standard.push((names::without_arguments(&e.path), name))
            }
            (Some(Standard::OfInteger(..)), _) => self.integer(&e.path),
            (Some(Standard::Default), Name::Associated(owner, _)) if owner != "Default" => {
                self.found.defaulted.push(names::parent(&e.path))
            }
            (Some(Standard::Default), Name::Associated(..)) => {
                self.found.standard.push((e.path.clone(), "default::Default::default"))
            }
            (_, Name::Constant(_))
                if e.path.segments.len() == 2
                    && INTEGERS.iter().any(|name| e.path.segments[0].ident == name) =>
            {
                self.integer(&e.path);
            }
            (_, Name::Some | Name::None | Name::Variant(_) | Name::Struct(_)) => {
                self.constructor(&e.path)
            }
            (_, Name::Own(_)) => {
                self.found.associated.extend(e.path.segments.last().map(|s| s.ident.clone()))
            }
            _ => {}
        }
    }

    /// The arguments of `matches!`, or the first `count` of another macro, which are expressions.
    fn arguments(
        &mut self,
        input: ParseStream<'_>,
        count: usize,
        has_pattern: bool,
    ) -> syn::Result<()> {
        for _ in (0..count).take_while(|_| !input.is_empty()) {
            self.visit_expr(&input.parse()?);
            input.parse::<Option<Token![,]>>()?;
            input.parse::<Option<Token![;]>>()?;
            if has_pattern && !input.is_empty() {
                self.refutable(&Pat::parse_multi_with_leading_vert(input)?);
                input.parse::<Option<Token![if]>>()?;
                input.parse::<Option<Token![,]>>()?;
                return self.arguments(input, 1, false);
            }
        }
        Ok(())
    }

    fn refutable(&mut self, pattern: &Pat) {
        self.is_refutable = true;
        self.visit_pat(pattern);
        self.is_refutable = false;
    }
}

/// Whether the text compares with a pattern of this name. It binds `_LIMIT`.
fn is_constant_pattern(name: &Ident) -> bool {
    let name = name.unraw().to_string();
    name.starts_with(char::is_uppercase) && names::constant(&name)
}

impl<'ast> Visit<'ast> for Collector<'_> {
    fn visit_attribute(&mut self, _: &'ast syn::Attribute) {}

    fn visit_block(&mut self, block: &'ast Block) {
        let outer = self.globs.len();
        self.globs.extend(imports::globs(block));
        visit::visit_block(self, block);
        self.globs.truncate(outer);
    }

    fn visit_expr(&mut self, e: &'ast Expr) {
        match e {
            Expr::MethodCall(call) if let Some((receiver, ends)) = bounds::of_range(e) => {
                self.found.methods.push((call.method.clone(), 1));
                self.visit_expr(receiver);
                for end in ends {
                    self.found
                        .standard
                        .extend(end.variant.map(|(path, name)| (path.clone(), name)));
                    end.key.iter().for_each(|(key, _)| self.visit_expr(key));
                }
                return;
            }
            Expr::Path(path) if !self.is_parameter(&path.path) => self.path(path),
            Expr::Call(syn::ExprCall { func, .. })
                if let Expr::Path(f) = &**func
                    && f.path.segments.len() == 1
                    && matches!(classify(f), Name::Constant(_)) =>
            {
                self.constructor(&f.path);
            }
            Expr::Struct(e) => self.constructor(&e.path),
            Expr::MethodCall(e) => self.found.methods.push((e.method.clone(), e.args.len())),
            Expr::Let(e) => {
                self.refutable(&e.pat);
                return self.visit_expr(&e.expr);
            }
            Expr::Closure(e) => {
                let before = self.found.types.len();
                e.inputs.iter().for_each(|input| self.visit_pat(input));
                self.found.closure_types.extend_from_slice(&self.found.types[before..]);
                self.visit_return_type(&e.output);
                return self.visit_expr(&e.body);
            }
            _ => {}
        }
        visit::visit_expr(self, e);
    }

    fn visit_macro(&mut self, call: &'ast syn::Macro) {
        self.found.macros.push(call.path.clone());
        let name = names::segments(&call.path).pop().unwrap_or_default();
        // The text has no messages.
        let count = match name.as_str() {
            "panic" | "unreachable" | "todo" | "unimplemented" => 0,
            "assert" | "debug_assert" => 1,
            "assert_eq" | "assert_ne" | "debug_assert_eq" | "debug_assert_ne" => 2,
            _ => usize::MAX,
        };
        // What does not parse is part of a message, or an error of lowering.
        call.parse_body_with(|input: ParseStream<'_>| {
            self.arguments(input, count, name == "matches")
        })
        .ok();
    }

    fn visit_local(&mut self, local: &'ast syn::Local) {
        let Some(syn::LocalInit { expr, diverge: Some((_, otherwise)), .. }) = &local.init else {
            return visit::visit_local(self, local);
        };
        self.refutable(&local.pat);
        self.visit_expr(expr);
        self.visit_expr(otherwise);
    }

    fn visit_arm(&mut self, arm: &'ast syn::Arm) {
        match &arm.pat {
            Pat::Guard(guarded) => {
                self.refutable(&guarded.pat);
                self.visit_expr(&guarded.guard);
            }
            pattern => self.refutable(pattern),
        }
        self.visit_expr(&arm.body);
    }

    fn visit_pat(&mut self, pattern: &'ast Pat) {
        match pattern {
            Pat::Ident(name) if name.ident.unraw() == "None" => {
                self.constructor(&name.ident.clone().into())
            }
            Pat::Ident(name) if is_constant_pattern(&name.ident) => {
                self.found.constant_patterns.push(name.ident.clone())
            }
            Pat::Path(e) if matches!(classify(e), Name::Constant(_) | Name::Own(_)) => self.path(e),
            Pat::Ident(name) if name.ident.unraw().to_string().starts_with(char::is_uppercase) => {
                self.bare_pattern(&name.ident);
            }
            Pat::Ident(name) if self.is_refutable => {
                self.found.refutable_bindings.push(name.ident.clone())
            }
            Pat::Ident(name) => self.found.other_bindings.push(name.ident.clone()),
            Pat::Path(pattern) => self.pattern(&pattern.path, Some(0)),
            Pat::TupleStruct(pattern) => {
                let has_rest = pattern.elems.iter().any(|field| matches!(field, Pat::Rest(_)));
                self.pattern(&pattern.path, (!has_rest).then_some(pattern.elems.len()));
            }
            Pat::Struct(pattern) => {
                self.pattern(&pattern.path, pattern.rest.is_none().then_some(pattern.fields.len()))
            }
            _ => {}
        }
        visit::visit_pat(self, pattern);
    }

    fn visit_lit_int(&mut self, literal: &'ast syn::LitInt) {
        if INTEGERS.contains(&literal.suffix()) {
            self.found.suffixes.push(Ident::new(literal.suffix(), literal.span()));
        }
    }

    fn visit_member(&mut self, member: &'ast syn::Member) {
        if let syn::Member::Named(name) = member {
            self.found.fields.push(name.clone());
        }
    }

    fn visit_type_path(&mut self, ty: &'ast syn::TypePath) {
        if ty.qself.is_none() {
            self.found.types.push(ty.path.clone());
        }
        visit::visit_type_path(self, ty);
    }
}
