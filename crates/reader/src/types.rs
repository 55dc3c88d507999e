//! Which sort a type is.
//!
//! Worked example: in a round of `X<u64>`, written `impl<V: Value> Round<X<V>> for R`, the type `Option<(V, Phase)>` is the sort
//! `Option((Word("u64"), Phase))`. References are erased, as they are in the text.

use crate::attributes::meant;
use crate::items::Content;
use crate::names::{bare, item_of, last};
use crate::world::{Found, Id, Space, World};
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
const VALUES: &str =
    "write `#[derive(Data)]` on it; the built-in values are bool, integers, String, Pid, Phase, (), tuples, Option, Set and Map";
/// Types of the standard library, and what takes their place.
const INSTEAD: [(&str, &str); 16] = [
    ("Vec", "a `Map<usize, T>` keeps an order, a `Set<T>` does not"),
    ("VecDeque", "a `Map<usize, T>` keeps an order"),
    ("HashMap", "write `Map<K, V>`"),
    ("BTreeMap", "write `Map<K, V>`"),
    ("HashSet", "write `Set<T>`"),
    ("BTreeSet", "write `Set<T>`"),
    ("Box", "write the type itself: the language has no pointers"),
    ("Rc", "write the type itself: the language has no pointers"),
    ("Arc", "write the type itself: the language has no pointers"),
    ("str", "write `String`"),
    ("char", "use a number or an enum"),
    ("f32", "scale to natural numbers"),
    ("f64", "scale to natural numbers"),
    ("u128", "write `u64`, or a pair of them"),
    ("i128", "write `i64`, or a pair of them"),
    ("Result", "write an `Option`, or an enum with `#[derive(Data)]`"),
];
const WORDS: [&str; 6] = ["u8", "u16", "u32", "u64", "i32", "i64"];

/// What names of types mean in an item.
#[derive(Clone, Default)]
pub struct Scope {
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
pub fn arguments(path: &Path) -> Vec<&Type> {
    match path.segments.last().map(|s| &s.arguments) {
        Some(PathArguments::AngleBracketed(args)) => {
            args.args.iter().filter_map(|arg| if let GenericArgument::Type(ty) = arg { Some(ty) } else { None }).collect()
        }
        _ => vec![],
    }
}

impl World<'_> {
    /// The sort of a type of values. `None` if it is none, which is reported.
    pub fn sort(&self, ty: &Type, scope: &Scope) -> Option<Sort> {
        match bare(ty) {
            Type::Tuple(tuple) if tuple.elems.is_empty() => Some(Sort::Unit),
            Type::Tuple(tuple) if tuple.elems.len() > 5 || tuple.elems.len() == 1 => {
                self.report(scope.module, tuple, "a tuple of values has two to five parts", "write a struct with `#[derive(Data)]`");
                None
            }
            Type::Tuple(tuple) => tuple.elems.iter().map(|t| self.sort(t, scope)).collect::<Option<_>>().map(Sort::Tuple),
            Type::Path(path) if path.qself.is_none() => self.named(&path.path, scope),
            other => {
                self.report(scope.module, other, "this is not a value of the language", VALUES);
                None
            }
        }
    }

    fn named(&self, path: &Path, scope: &Scope) -> Option<Sort> {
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
                self.report(scope.module, path, format!("`Self::{last}` is not known here"), meant(&last, &names, "write the type itself"));
            }
            return known;
        }
        match self.resolve(scope.module, path, Space::Type) {
            Some(Found::Item(id)) => self.instance(id, path, scope),
            found => self.built_in(&last, path, scope, found),
        }
    }

    /// `Option<T>`, `Pid`, ..: what is known without a file.
    fn built_in(&self, name: &str, path: &Path, scope: &Scope, found: Option<Found>) -> Option<Sort> {
        let given = |count: usize| {
            let args = arguments(path);
            if args.len() != count {
                let plural = if count == 1 { "" } else { "s" };
                let example = ["", "<T>", "<K, V>"].get(count).copied().unwrap_or_default();
                self.report(scope.module, path, format!("`{name}` takes {count} type{plural}"), format!("write `{name}{example}`"));
                return None;
            }
            args.into_iter().map(|ty| self.sort(ty, scope).map(Box::new)).collect::<Option<Vec<_>>>()
        };
        let key = |sort: Box<Sort>| match unordered(&sort, &scope.bounds) {
            Some(parameter) => {
                // Inside a struct, the code that uses the struct has to provide the `Ord` bound.
                let asked = self.asked.borrow().clone().filter(|_| !self.inside.borrow().is_empty());
                let (module, path) = asked.unwrap_or_else(|| (scope.module, path.clone()));
                let help = format!("write `{parameter}: Value + Ord`");
                self.report(module, path, format!("`{name}` needs an order, and `{parameter}` has none"), help);
                None
            }
            None => Some(sort),
        };
        match name {
            "bool" => given(0).map(|_| Sort::Bool),
            "usize" => given(0).map(|_| Sort::Nat),
            "String" => given(0).map(|_| Sort::Text),
            "Option" => Some(Sort::Option(given(1)?.remove(0))),
            word if WORDS.contains(&word) => given(0).map(|_| Sort::Word(interned(word))),
            "Pid" | "Phase" | "Set" | "Map" if found == Some(Found::Word) => match name {
                "Pid" => given(0).map(|_| Sort::Pid),
                "Phase" => given(0).map(|_| Sort::Phase),
                "Set" => Some(Sort::Set(key(given(1)?.remove(0))?)),
                _ => {
                    let mut given = given(2)?;
                    let value = given.remove(1);
                    Some(Sort::Map(key(given.remove(0))?, value))
                }
            },
            _ => {
                self.unknown(name, path, scope, found);
                None
            }
        }
    }

    /// Reports a type that is not there, or no value.
    fn unknown(&self, name: &str, path: &Path, scope: &Scope, found: Option<Found>) {
        let instead = INSTEAD.iter().find(|(n, _)| *n == name).map(|(_, help)| help.to_string());
        if found.is_some() || instead.is_some() {
            if scope.is_of_helper {
                return;
            }
            let help = instead.unwrap_or_else(|| VALUES.to_string());
            return self.report(scope.module, path, format!("`{name}` is not a value of the language"), help);
        }
        self.missing(scope.module, path, name, &scope.generics.keys().cloned().collect::<Vec<_>>());
    }

    /// Reports a name of a type or trait that is not there.
    pub fn missing(&self, module: usize, path: &Path, name: &str, more: &[String]) {
        if self.find(module, "Process", Space::Type).is_none() && crate::world::WORDS.contains(&name) {
            return self.report(
                module,
                path,
                format!("`{name}` is not in scope"),
                "write `use heardof::prelude::*;` at the top of the module",
            );
        }
        let here = self.module(module);
        let own = here.items.entries.iter().filter(|e| matches!(e.content, Content::Type(_) | Content::Alias(_) | Content::Problem(_)));
        let own: Vec<String> = own.filter_map(|e| e.name.as_ref()).map(|n| n.unraw().to_string()).collect();
        let known =
            own.iter().chain(more).map(String::as_str).chain(crate::world::WORDS).chain(WORDS).chain(["Option", "String", "usize", "bool"]);
        let help = match (nearest(name, known), here.items.macros.first()) {
            (Some(near), _) => format!("did you mean `{near}`?"),
            (None, Some(mac)) => format!("declare it or import it; items that `{mac}!` writes are not read"),
            (None, None) => "declare it, or import it with `use`".to_string(),
        };
        self.report(module, path, format!("there is no type `{name}` here"), help);
    }

    /// A struct, enum or alias with the type arguments in `path`.
    fn instance(&self, id: Id, path: &Path, scope: &Scope) -> Option<Sort> {
        let name = path.segments.last()?.ident.unraw().to_string();
        if self.inside.borrow().contains(&id) {
            let help = "types cannot be recursive: refer to other values by a number or a `Pid`, and store them in a `Map`";
            self.report(scope.module, path, format!("`{name}` contains itself"), help);
            return None;
        }
        let given = self.given(id, path, scope)?;
        let entry = self.entry(id);
        let generics = generics(&entry.content)?;
        if self.inside.borrow().is_empty() {
            *self.asked.borrow_mut() = Some((scope.module, path.clone()));
        }
        self.inside.borrow_mut().push(id);
        let sort = self.of_item(id, &name, inner(id.0, generics, given, &scope.bounds), path, scope);
        self.inside.borrow_mut().pop();
        sort
    }

    /// The type arguments in `path`, as many as the type takes.
    pub fn given(&self, id: Id, path: &Path, scope: &Scope) -> Option<Vec<Sort>> {
        let name = path.segments.last()?.ident.unraw().to_string();
        let entry = self.entry(id);
        let Some(generics) = generics(&entry.content) else {
            if !matches!(entry.content, Content::Other) {
                let help = "write a struct or an enum with `#[derive(Data)]`";
                self.report(scope.module, path, format!("`{name}` is not a type"), help);
            }
            return None;
        };
        let (args, params) = (arguments(path), generics.type_params().map(|p| p.ident.to_string()).collect::<Vec<_>>());
        if args.len() != params.len() {
            let help = if params.is_empty() { format!("write `{name}`") } else { format!("write `{name}<{}>`", params.join(", ")) };
            let plural = if params.len() == 1 { "" } else { "s" };
            self.report(scope.module, path, format!("`{name}` takes {} type{plural}, not {}", params.len(), args.len()), help);
            return None;
        }
        args.into_iter().map(|ty| self.sort(ty, scope)).collect()
    }

    fn of_item(&self, id: Id, name: &str, inner: Scope, path: &Path, scope: &Scope) -> Option<Sort> {
        let entry = self.entry(id);
        let item = match &entry.content {
            Content::Alias(item) => return self.sort(&item.ty, &inner),
            Content::Type(item) => item,
            _ => return None,
        };
        let Some(shape) = item.shape() else {
            self.report(scope.module, path, format!("`{name}` is not a value of the language"), VALUES);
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
    pub fn ty(&self, ty: &Type, scope: &Scope) -> Option<Ty> {
        let Type::Path(written) = bare(ty) else { return self.sort(ty, scope).map(|s| Ty::of(&s)) };
        let path = &written.path;
        let name = path.segments.last()?.ident.unraw().to_string();
        let args = arguments(path);
        match self.resolve(scope.module, path, Space::Type) {
            Some(Found::Item(id)) if !scope.generics.contains_key(&name) => {
                if let Content::Alias(item) = &self.entry(id).content {
                    let given = args.iter().map(|ty| self.sort(ty, scope)).collect::<Option<Vec<_>>>()?;
                    let context = scope.context.clone();
                    return self.ty(&item.ty, &Scope { context, ..inner(id.0, &item.generics, given, &scope.bounds) });
                }
            }
            Some(Found::Word) => match (name.as_str(), args.as_slice()) {
                ("Context", args) => return self.context(path, args, scope),
                ("Mailbox", [message]) => return Some(Ty::Mailbox(Box::new(Ty::of(&self.sort(message, scope)?)))),
                ("Outbox", [message]) => return Some(Ty::Outbox(Box::new(Ty::of(&self.sort(message, scope)?)))),
                ("System" | "HeardOf", [of]) => {
                    self.process(of, scope)?;
                    return Some(if name == "System" { Ty::System } else { Ty::HeardOf });
                }
                ("Progress", []) => return Some(Ty::Progress),
                ("Faults", []) => return Some(Ty::Faults),
                ("Mailbox" | "Outbox" | "System" | "HeardOf", _) => {
                    self.report(scope.module, path, format!("`{name}` takes 1 type"), format!("write `{name}<..>` with one type"));
                    return None;
                }
                _ => {}
            },
            _ => {}
        }
        self.sort(ty, scope).map(|s| Ty::of(&s))
    }

    /// What a system consists of: a state, or a type parameter that stands for one. Anything else is reported.
    fn process(&self, ty: &Type, scope: &Scope) -> Option<()> {
        let name = last(ty);
        let is_state = |id| matches!(&self.entry(id).content, Content::Type(item) if item.state().is_some());
        match item_of(self, scope.module, ty) {
            _ if name == "Self" || scope.generics.contains_key(&name) => Some(()),
            Some(id) if is_state(id) => Some(()),
            _ => {
                self.report(scope.module, ty, format!("`{name}` is not the state of a process"), "write `Self` in a `#[spec]` block");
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
            let message = "this is not the context of the algorithm: the state declares the types of parameters and requests";
            self.report(scope.module, path, message, format!("write `{wanted}`, or change `#[parameters(..)]` and `#[requests(..)]`"));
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
fn inner(module: usize, generics: &Generics, given: Vec<Sort>, bounds: &BTreeMap<String, Bounds>) -> Scope {
    let names = generics.type_params().map(|p| p.ident.unraw().to_string());
    Scope { module, generics: names.zip(given).collect(), bounds: bounds.clone(), ..Scope::default() }
}
