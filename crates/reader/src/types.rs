//! Which sort a type is.
//!
//! Worked example: in a round of `X<u64>`, written `impl<V: Value> Round<X<V>> for R`, the type
//! `Option<(V, Phase)>` is the sort `Option((Word("u64"), Phase))`. References are erased, as they
//! are in the text.

use crate::attributes::meant;
use crate::items::Content;
use crate::lengths;
use crate::names::{bare, item_of, last, name_of, path_of};
use crate::paths::last_name;
use crate::world::{Found, Id, MAX_NESTING, MAX_PARTS, Space, World};
use heardof_core::Sort;
use heardof_core::datum::interned;
use heardof_core::ir::sorts::Ty;
use heardof_core::ir::sorts::typing::{Bounds, unordered};
use heardof_syntax::items::{Field, Variant};
use heardof_syntax::lower::builtins::nearest;
use std::collections::BTreeMap;
use syn::ext::IdentExt;
use syn::{GenericArgument, Generics, Path, PathArguments, Type};

/// The built-in values, as rustc names them where a type is none.
const VALUES: &str = "write `#[derive(Data)]` on it; the built-in values are bool, integers, \
                      String, Pid, Phase, (), tuples, Option, Result, Vec, arrays, Set, Map, \
                      BTreeSet, BTreeMap and Duration";
/// Types of the standard library, and what takes their place.
const INSTEAD: [(&str, &str); 15] = [
    (
        "VecDeque",
        "write `Vec<T>`, with `push(x)` and `remove(0)`; see \
         `heardof manual recipes#loops-and-collections` and \
         `heardof manual recipes#a-fifo-channel`",
    ),
    ("LinkedList", "write `Vec<T>`"),
    ("BinaryHeap", "write `BTreeSet<T>`, or a sorted `Vec<T>`"),
    (
        "HashMap",
        "write `BTreeMap<K, V>` or `Map<K, V>`: the order of a hash table differs between runs; \
         see `heardof manual recipes#loops-and-collections`",
    ),
    (
        "HashSet",
        "write `BTreeSet<T>` or `Set<T>`: the order of a hash table differs between runs; \
         see `heardof manual recipes#loops-and-collections`",
    ),
    ("Box", "write the type itself: the language has no pointers"),
    ("Rc", "write the type itself: the language has no pointers"),
    ("Arc", "write the type itself: the language has no pointers"),
    ("str", "write `String`"),
    ("char", "use a number or an enum"),
    ("f32", "scale to natural numbers"),
    ("f64", "scale to natural numbers"),
    ("u128", "write `u64`, or a pair of them"),
    ("i128", "write `i64`, or a pair of them"),
    ("Instant", "a round reads no clock: keep the time since the start as a `Duration`"),
];
const WORDS: [&str; 6] = ["u8", "u16", "u32", "u64", "i32", "i64"];

/// The sorts directly inside a sort.
pub(crate) fn parts(sort: &Sort) -> Vec<&Sort> {
    match sort {
        Sort::Struct(_, fields) => fields.iter().map(|(_, sort)| sort).collect(),
        Sort::Enum(_, variants) => {
            variants.iter().flat_map(|(_, fields)| fields).map(|(_, sort)| sort).collect()
        }
        Sort::Tuple(items) => items.iter().collect(),
        Sort::Option(item) | Sort::Set(item) => vec![item],
        Sort::Map(key, value) => vec![key, value],
        _ => vec![],
    }
}

/// Collects the structs and enums in a sort.
pub(crate) fn named<'a>(sort: &'a Sort, found: &mut BTreeMap<&'a str, &'a Sort>) {
    if let Sort::Struct(name, _) | Sort::Enum(name, _) = sort
        && !sort.is_of_std()
    {
        found.insert(name, sort);
    }
    parts(sort).into_iter().for_each(|part| named(part, found));
}

/// The depth of a sort, and the number of its parts.
fn measure(sort: &Sort) -> (usize, usize) {
    parts(sort)
        .into_iter()
        .map(measure)
        .fold((1, 1), |(depth, size), part| (depth.max(part.0 + 1), size + part.1))
}

/// What names of types mean in an item.
#[derive(Clone, Default)]
pub(crate) struct Scope {
    /// The module.
    pub module: usize,
    /// The type parameters.
    pub generics: BTreeMap<String, Sort>,
    /// What is promised of those that stand for themselves, under their names as sorts.
    pub bounds: BTreeMap<String, Bounds>,
    /// `Self::Name`
    pub own: BTreeMap<String, Sort>,
    /// `Self`
    pub this: Option<Sort>,
    /// What `Context<Q, C>` must say.
    pub context: Option<(Sort, Sort)>,
    /// Whether types that are no values are passed over: the head of a helper may have them.
    pub is_of_helper: bool,
}

/// The type arguments of the last segment.
pub(crate) fn arguments(path: &Path) -> Vec<&Type> {
    match path.segments.last().map(|s| &s.arguments) {
        Some(PathArguments::AngleBracketed(args)) => args
            .args
            .iter()
            .filter_map(|arg| if let GenericArgument::Type(ty) = arg { Some(ty) } else { None })
            .collect(),
        _ => vec![],
    }
}

impl World<'_> {
    /// The sort of a type of values. `None` if it is none, which is reported.
    pub(crate) fn sort(&self, ty: &Type, scope: &Scope) -> Option<Sort> {
        let sort = self.unmeasured(ty, scope)?;
        let (depth, size) = measure(&sort);
        if depth > MAX_NESTING || size > MAX_PARTS {
            self.too_large(scope.module, ty);
            return None;
        }
        Some(sort)
    }

    fn too_large(&self, module: usize, ty: impl quote::ToTokens) {
        self.is_too_large.set(true);
        let message = format!(
            "this type is nested more than {MAX_NESTING} deep, or has more than {MAX_PARTS} parts"
        );
        self.report(module, ty, message, "store repeated parts in a `Map` or a `Set`");
    }

    fn unmeasured(&self, ty: &Type, scope: &Scope) -> Option<Sort> {
        match bare(ty) {
            Type::Tuple(tuple) if tuple.elems.is_empty() => Some(Sort::Unit),
            Type::Tuple(tuple) if tuple.elems.len() > 5 || tuple.elems.len() == 1 => {
                self.report(
                    scope.module,
                    tuple,
                    "a tuple of values has two to five parts",
                    "write a struct with `#[derive(Data)]`",
                );
                None
            }
            Type::Tuple(tuple) => tuple
                .elems
                .iter()
                .map(|t| self.sort(t, scope))
                .collect::<Option<_>>()
                .map(Sort::Tuple),
            Type::Slice(slice) => self.sort(&slice.elem, scope).map(Sort::sequence),
            Type::Array(array) => Some(Sort::array(
                self.sort(&array.elem, scope)?,
                lengths::of(self, scope.module, &array.len)?,
            )),
            Type::Path(path) if path.qself.is_none() => self.named(&path.path, scope),
            other => {
                self.report(scope.module, other, "this is not a value of the language", VALUES);
                None
            }
        }
    }

    /// The sort of a type that is written as a path.
    pub(crate) fn named(&self, path: &Path, scope: &Scope) -> Option<Sort> {
        let last = path.segments.last()?.ident.unraw().to_string();
        if let Some(ident) = path.get_ident() {
            if let Some(sort) = scope.generics.get(&last) {
                return Some(sort.clone());
            }
            if ident == "Self"
                && let Some(sort) = &scope.this
            {
                return Some(sort.clone());
            }
        }
        if path.segments.len() == 2 && path.segments[0].ident == "Self" {
            let known = scope.own.get(&last).cloned();
            if known.is_none() {
                let names: Vec<&str> = scope.own.keys().map(String::as_str).collect();
                self.report(
                    scope.module,
                    path,
                    format!("`Self::{last}` is not known here"),
                    meant(&last, &names, "write the type itself"),
                );
            }
            return known;
        }
        match self.resolve(scope.module, path, Space::Type) {
            Some(Found::Item(id)) => self.instance(id, path, scope),
            found => match self.built_in_name(scope.module, path) {
                Some(name) => self.built_in(&name, path, scope, found),
                None => {
                    self.unknown(&last, path, scope, found);
                    None
                }
            },
        }
    }

    /// `Option<T>`, `Pid`, ..: what is known without a file.
    fn built_in(
        &self,
        name: &str,
        path: &Path,
        scope: &Scope,
        found: Option<Found>,
    ) -> Option<Sort> {
        let given = |count: usize| {
            let args = arguments(path);
            if args.len() != count {
                let plural = if count == 1 { "" } else { "s" };
                let pair = if name == "Result" { "<T, E>" } else { "<K, V>" };
                let example = ["", "<T>", pair].get(count).copied().unwrap_or_default();
                self.report(
                    scope.module,
                    path,
                    format!("`{name}` takes {count} type{plural}"),
                    format!("write `{name}{example}`"),
                );
                return None;
            }
            args.into_iter()
                .map(|ty| self.sort(ty, scope).map(Box::new))
                .collect::<Option<Vec<_>>>()
        };
        let key = |sort: Box<Sort>| match unordered(&sort, &scope.bounds) {
            Some(parameter) => {
                // Inside a struct, the code that uses the struct has to provide the `Ord` bound.
                let asked =
                    self.asked.borrow().clone().filter(|_| !self.inside.borrow().is_empty());
                let (module, path) = asked.unwrap_or_else(|| (scope.module, path.clone()));
                let help = format!("write `{parameter}: Value + Ord`");
                self.report(
                    module,
                    path,
                    format!("`{name}` needs an order, and `{parameter}` has none"),
                    help,
                );
                None
            }
            None => Some(sort),
        };
        let wrapped = |contents: Sort| {
            if name.starts_with("BTree") { Sort::btree(contents) } else { contents }
        };
        match name {
            "bool" => given(0).map(|_| Sort::Bool),
            "usize" => given(0).map(|_| Sort::Nat),
            "String" => given(0).map(|_| Sort::Text),
            "Option" => Some(Sort::Option(given(1)?.remove(0))),
            "Result" => {
                let mut given = given(2)?;
                Some(Sort::result(*given.remove(0), *given.remove(0)))
            }
            "Duration" => given(0).map(|_| Sort::duration()),
            "Vec" => Some(Sort::sequence(*given(1)?.remove(0))),
            word if WORDS.contains(&word) => given(0).map(|_| Sort::Word(interned(word))),
            "Pid" => given(0).map(|_| Sort::Pid),
            "Phase" => given(0).map(|_| Sort::Phase),
            "Set" | "BTreeSet" => Some(wrapped(Sort::Set(key(given(1)?.remove(0))?))),
            "Map" | "BTreeMap" => {
                let mut given = given(2)?;
                let value = given.remove(1);
                Some(wrapped(Sort::Map(key(given.remove(0))?, value)))
            }
            _ => {
                self.unknown(name, path, scope, found);
                None
            }
        }
    }

    /// Reports a type that is not there, or no value.
    pub(crate) fn unknown(&self, name: &str, path: &Path, scope: &Scope, found: Option<Found>) {
        let instead = INSTEAD.iter().find(|(n, _)| *n == name).map(|(_, help)| help.to_string());
        if found.is_some() || instead.is_some() {
            if scope.is_of_helper {
                return;
            }
            let help = instead.unwrap_or_else(|| VALUES.to_string());
            return self.report(
                scope.module,
                path,
                format!("`{name}` is not a value of the language"),
                help,
            );
        }
        self.missing(scope.module, path, name, &scope.generics.keys().cloned().collect::<Vec<_>>());
    }

    /// Reports a name of a type or trait that is not there.
    pub(crate) fn missing(&self, module: usize, path: &Path, name: &str, more: &[String]) {
        if self.is_quiet.get() {
            return;
        }
        if matches!(name, "Ordering" | "Reverse") {
            let help = format!("write `use std::cmp::{name};`");
            return self.report(module, path, format!("`{name}` is not in scope"), help);
        }
        if name == "Replicated" {
            let help = "write `use heardof_algorithms::Replicated;`";
            return self.report(module, path, "`Replicated` is not in scope", help);
        }
        if name == "Duration" {
            let help = "write `use std::time::Duration;`";
            return self.report(module, path, "`Duration` is not in scope", help);
        }
        if matches!(name, "BTreeSet" | "BTreeMap") {
            return self.report(
                module,
                path,
                format!("`{name}` is not in scope"),
                format!("write `use std::collections::{name};`"),
            );
        }
        if self.find(module, "Process", Space::Type).is_none()
            && crate::world::WORDS.contains(&name)
        {
            return self.report(
                module,
                path,
                format!("`{name}` is not in scope"),
                "write `use heardof::prelude::*;` at the top of the module",
            );
        }
        let here = self.module(module);
        let own = here.items.entries.iter().filter(|e| {
            matches!(e.content, Content::Type(_) | Content::Alias(_) | Content::Problem(_))
        });
        let own: Vec<String> =
            own.filter_map(|e| e.name.as_ref()).map(|n| n.unraw().to_string()).collect();
        let known = own
            .iter()
            .chain(more)
            .map(String::as_str)
            .chain(crate::world::WORDS)
            .chain(WORDS)
            .chain(["Option", "String", "Vec", "usize", "bool"]);
        let help = match nearest(name, known) {
            Some(near) => format!("did you mean `{near}`?"),
            None => "declare it, or import it with `use`".to_string(),
        };
        self.report(module, path, format!("there is no type `{name}` here"), help);
    }

    /// Whether a struct or an enum has one of these sorts.
    pub(crate) fn is_among(&self, id: Id, sorts: &BTreeMap<&str, &Sort>) -> bool {
        sorts
            .get(name_of(self, id).as_str())
            .is_some_and(|sort| self.arguments_of(id, sort).is_some())
    }

    /// The sort of a struct or an enum without type parameters.
    pub(crate) fn plain_sort(&self, id: Id) -> Option<Sort> {
        let path = self.entry(id).name.clone()?.into();
        self.quietly(|| self.instance(id, &path, &Scope { module: id.0, ..Scope::default() }))
    }

    /// A struct, enum or alias with the type arguments in `path`.
    fn instance(&self, id: Id, path: &Path, scope: &Scope) -> Option<Sort> {
        let given = self.given(id, path, scope)?;
        let entry = self.entry(id);
        let inner = inner(id.0, generics(&entry.content)?, given.clone(), &scope.bounds);
        let sort = self
            .within(id, path, scope, || self.of_item(id, &name_of(self, id), inner, path, scope))?;
        self.instances.borrow_mut().entry(id).or_default().insert(sort.clone(), given);
        Some(sort)
    }

    /// Runs `f` inside an item. A type that contains itself is reported instead.
    fn within<T>(
        &self,
        id: Id,
        path: &Path,
        scope: &Scope,
        f: impl FnOnce() -> Option<T>,
    ) -> Option<T> {
        if self.is_too_large.get() {
            return None;
        }
        if self.inside.borrow().contains(&id) {
            let help = "types cannot be recursive: refer to other values by a number or a `Pid`, \
                        and store them in a `Map`";
            self.report(scope.module, path, format!("`{}` contains itself", last_name(path)), help);
            return None;
        }
        if self.inside.borrow().is_empty() {
            *self.asked.borrow_mut() = Some((scope.module, path.clone()));
            self.expanded.set(0);
        }
        self.expanded.set(self.expanded.get() + 1);
        if self.inside.borrow().len() == MAX_NESTING || self.expanded.get() > MAX_PARTS {
            let (module, path) = self.asked.borrow().clone()?;
            self.too_large(module, path);
            return None;
        }
        self.inside.borrow_mut().push(id);
        let result = f();
        self.inside.borrow_mut().pop();
        result
    }

    /// The struct or enum that a type is, behind all aliases, with its type arguments. `None` if it
    /// is none, which is reported.
    pub(crate) fn applied(&self, ty: &Type, scope: &Scope) -> Option<(Id, Vec<Sort>)> {
        let path =
            path_of(ty).filter(|path| !scope.generics.keys().any(|name| path.is_ident(name)));
        match path.map(|path| (path, self.resolve(scope.module, path, Space::Type))) {
            Some((path, Some(Found::Item(id)))) => {
                let given = self.given(id, path, scope)?;
                let Content::Alias(alias) = &self.entry(id).content else {
                    return Some((id, given));
                };
                return self.within(id, path, scope, || {
                    self.applied(&alias.ty, &inner(id.0, &alias.generics, given, &scope.bounds))
                });
            }
            Some((_, None)) => self.missing(scope.module, path?, &last(ty), &[]),
            _ => self.report(
                scope.module,
                ty,
                "this is not the state of a process",
                "write the name of a struct with `#[derive(State)]`",
            ),
        }
        None
    }

    /// The type arguments in `path`, as many as the type takes.
    fn given(&self, id: Id, path: &Path, scope: &Scope) -> Option<Vec<Sort>> {
        let name = path.segments.last()?.ident.unraw().to_string();
        let entry = self.entry(id);
        let Some(generics) = generics(&entry.content) else {
            if !matches!(entry.content, Content::Other) {
                let help = "write a struct or an enum with `#[derive(Data)]`";
                self.report(scope.module, path, format!("`{name}` is not a type"), help);
            }
            return None;
        };
        let (args, params) = (
            arguments(path),
            generics.type_params().map(|p| p.ident.to_string()).collect::<Vec<_>>(),
        );
        if args.len() != params.len() {
            let help = if params.is_empty() {
                format!("write `{name}`")
            } else {
                format!("write `{name}<{}>`", params.join(", "))
            };
            let plural = if params.len() == 1 { "" } else { "s" };
            self.report(
                scope.module,
                path,
                format!("`{name}` takes {} type{plural}, not {}", params.len(), args.len()),
                help,
            );
            return None;
        }
        args.into_iter().map(|ty| self.sort(ty, scope)).collect()
    }

    fn of_item(
        &self,
        id: Id,
        name: &str,
        inner: Scope,
        path: &Path,
        scope: &Scope,
    ) -> Option<Sort> {
        let entry = self.entry(id);
        let item = match &entry.content {
            Content::Alias(item) => return self.sort(&item.ty, &inner),
            Content::Type(item) => item,
            _ => return None,
        };
        let Some(shape) = item.shape() else {
            self.report(
                scope.module,
                path,
                format!("`{name}` is not a value of the language"),
                VALUES,
            );
            return None;
        };
        let fields = |v: &Variant| {
            let field = |f: &Field| Some((interned(&f.name), self.sort(&f.ty, &inner)?));
            v.fields.iter().map(field).collect::<Option<Vec<_>>>()
        };
        Some(if shape.is_enum {
            let variant = |v: &Variant| Some((interned(&v.name), fields(v)?));
            Sort::Enum(interned(name), shape.variants.iter().map(variant).collect::<Option<_>>()?)
        } else {
            Sort::Struct(interned(name), fields(shape.variants.first()?)?)
        })
    }

    /// The type of a parameter or result of a function. `None` if it is none, which is reported.
    pub(crate) fn ty(&self, ty: &Type, scope: &Scope) -> Option<Ty> {
        let Type::Path(written) = bare(ty) else { return self.sort(ty, scope).map(|s| Ty::of(&s)) };
        let path = &written.path;
        let args = arguments(path);
        let is_resolvable =
            written.qself.is_none() && !scope.generics.keys().any(|name| path.is_ident(name));
        match is_resolvable.then(|| self.resolve(scope.module, path, Space::Type)).flatten() {
            Some(Found::Item(id)) => {
                if let Content::Alias(item) = &self.entry(id).content {
                    let given =
                        args.iter().map(|ty| self.sort(ty, scope)).collect::<Option<Vec<_>>>()?;
                    let context = scope.context.clone();
                    let inner =
                        Scope { context, ..inner(id.0, &item.generics, given, &scope.bounds) };
                    return self.within(id, path, scope, || self.ty(&item.ty, &inner));
                }
            }
            Some(Found::Standard("cmp::Ordering")) => return Some(Ty::Named("Ordering")),
            Some(Found::Word(name)) => match (name, args.as_slice()) {
                ("Context", args) => return self.context(path, args, scope),
                ("Mailbox", [message]) => {
                    return Some(Ty::Mailbox(Box::new(Ty::of(&self.sort(message, scope)?))));
                }
                ("Outbox", [message]) => {
                    return Some(Ty::Outbox(Box::new(Ty::of(&self.sort(message, scope)?))));
                }
                ("System" | "HeardOf", [of]) => {
                    self.process(of, scope)?;
                    return Some(if name == "System" { Ty::System } else { Ty::HeardOf });
                }
                ("Progress", []) => return Some(Ty::Progress),
                ("Faults", []) => return Some(Ty::Faults),
                ("Mailbox" | "Outbox" | "System" | "HeardOf", _) => {
                    self.report(
                        scope.module,
                        path,
                        format!("`{name}` takes 1 type"),
                        format!("write `{name}<..>` with one type"),
                    );
                    return None;
                }
                _ => {}
            },
            _ => {}
        }
        self.sort(ty, scope).map(|s| Ty::of(&s))
    }

    /// What a system consists of: a state, or a type parameter that stands for one. Anything else
    /// is reported.
    fn process(&self, ty: &Type, scope: &Scope) -> Option<()> {
        let name = last(ty);
        let is_state =
            |id| matches!(&self.entry(id).content, Content::Type(item) if item.state().is_some());
        match item_of(self, scope.module, ty) {
            _ if name == "Self" || scope.generics.contains_key(&name) => Some(()),
            Some(id) if is_state(id) => Some(()),
            _ => {
                self.report(
                    scope.module,
                    ty,
                    format!("`{name}` is not the state of a process"),
                    "write `Self` in a `#[spec]` block",
                );
                None
            }
        }
    }

    /// `Context<Parameters, Requests>`, both `()` unless they are written.
    fn context(&self, path: &Path, args: &[&Type], scope: &Scope) -> Option<Ty> {
        let given = args.iter().map(|ty| self.sort(ty, scope)).collect::<Option<Vec<_>>>()?;
        let of = |k: usize| given.get(k).cloned().unwrap_or(Sort::Unit);
        if let Some((parameters, request)) = &scope.context
            && (of(0), of(1)) != (parameters.clone(), request.clone())
        {
            let wanted = match (parameters, request) {
                (Sort::Unit, Sort::Unit) => "Context".to_string(),
                (_, Sort::Unit) => format!("Context<{parameters}>"),
                _ => format!("Context<{parameters}, {request}>"),
            };
            let message = "this is not the context of the algorithm: the state declares the types \
                           of parameters and requests";
            self.report(
                scope.module,
                path,
                message,
                format!("write `{wanted}`, or change `#[parameters(..)]` and `#[requests(..)]`"),
            );
            return None;
        }
        Some(Ty::Context)
    }
}

/// The generics of a type or an alias.
fn generics(content: &Content) -> Option<&Generics> {
    match content {
        Content::Type(item) => Some(&item.generics),
        Content::Alias(item) => Some(&item.generics),
        _ => None,
    }
}

/// The scope inside an item with these type arguments.
fn inner(
    module: usize,
    generics: &Generics,
    given: Vec<Sort>,
    bounds: &BTreeMap<String, Bounds>,
) -> Scope {
    let names = generics.type_params().map(|p| p.ident.unraw().to_string());
    Scope {
        module,
        generics: names.zip(given).collect(),
        bounds: bounds.clone(),
        ..Scope::default()
    }
}
