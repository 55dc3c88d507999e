//! Resolves the types that `heardof-syntax` ascribes to expressions, as far as they decide the type
//! of an integer, of `collect()` or of `Default::default()`.
//!
//! Worked example: with `type Entry = (u8, Phase);`, `(ascribe "Entry?" e)` becomes
//! `(ascribe "(u8, _)" e)`.

use crate::items::Content;
use crate::names::name_of;
use crate::paths::last_name;
use crate::types::{Scope, arguments};
use crate::world::{Found, MAX_NESTING, MAX_PARTS, Space, World};
use crate::{durations, imported};
use heardof_syntax::lower::Lowered;
use heardof_syntax::lower::types::{
    ANY, CLOSURE_PARAMETER, COLLECTIONS, CONTAINERS, INTEGERS, OTHER_NUMBERS, UNKNOWN, UNRESOLVED,
    needs_exact_types, tuple_of, unsupported_number,
};
use std::collections::BTreeMap;
use syn::ext::IdentExt;
use syn::{Path, Type};

/// Why a type has no text.
enum Fault {
    /// A number type that the language does not have.
    Number(String),
    /// A `&mut`, through which a function could change its argument.
    Mutable,
    /// An alias that contains itself, or that expands to too much.
    Endless(String),
}

/// The text of a function of this module with resolved ascriptions and imports.
pub(crate) fn resolved(world: &World<'_>, module: usize, function: &Lowered) -> String {
    if !function.text.starts_with("(fn ") {
        return function.text.clone();
    }
    // Types have no quotes, and are the only strings in a text. Every other one of these pieces is
    // a type.
    let mut pieces: Vec<String> = function.text.split('"').map(str::to_string).collect();
    let spells_all = needs_exact_types(&function.text);
    for k in (1..pieces.len()).step_by(2) {
        let is_ascribed = pieces[k - 1]
            .rsplit_once('(')
            .is_some_and(|(_, list)| list.starts_with("ascribe") && !list.contains(')'));
        let is_typed_parameter = pieces.get(k + 1).is_some_and(|next| next.starts_with(')'));
        let is_exact = pieces[k - 1]
            .split_whitespace()
            .last()
            .is_some_and(|variable| variable.starts_with(CLOSURE_PARAMETER));
        if is_ascribed
            && !is_typed_parameter
            && let Ok(ty) = syn::parse_str::<Type>(&pieces[k].replace(UNRESOLVED, ""))
            && let Ok(text) = (Expansion { is_exact, spells_all, ..Expansion::new(world) }).of(
                &ty,
                module,
                &BTreeMap::new(),
            )
        {
            pieces[k] = text;
        }
    }
    let text = imported::qualified(world, module, &pieces.join("\""));
    durations::qualified(world, module, function, text)
}

/// Reports a written type that does not exist, or whose meaning the text cannot express.
pub(crate) fn check(world: &World<'_>, module: usize, path: &Path) {
    if world.resolve(module, path, Space::Type).is_none()
        && world.built_in_name(module, path).is_none()
    {
        return world.unknown(
            &last_name(path),
            path,
            &Scope { module, is_of_helper: true, ..Default::default() },
            None,
        );
    }
    let (message, help) = match Expansion::new(world).path(path, module, &BTreeMap::new()) {
        Ok(_) => return,
        Err(Fault::Number(name)) => unsupported_number(&name),
        Err(Fault::Mutable) => (
            "a `&mut` inside a type is outside the subset".into(),
            "take `&T` and return the new value".into(),
        ),
        Err(Fault::Endless(name)) => (
            format!("the alias `{name}` contains itself, or is too large"),
            "write the type itself".into(),
        ),
    };
    world.report(module, path, message, help);
}

struct Expansion<'w, 'l> {
    world: &'w World<'l>,
    /// How many aliases are being expanded.
    depth: usize,
    /// How many were expanded in all.
    count: usize,
    /// Whether types without integers are spelled too: the parameter of `exists_value` decides what
    /// it ranges over.
    is_exact: bool,
    /// Whether every type is spelled, also a generic one.
    spells_all: bool,
}

impl<'w, 'l> Expansion<'w, 'l> {
    fn new(world: &'w World<'l>) -> Self {
        Expansion { world, depth: 0, count: 0, is_exact: false, spells_all: false }
    }

    /// The text of a type in a module. `parameters` has the texts for the type parameters of the
    /// enclosing alias.
    fn of(
        &mut self,
        ty: &Type,
        module: usize,
        parameters: &BTreeMap<String, String>,
    ) -> Result<String, Fault> {
        match ty {
            Type::Reference(ty) if ty.mutability.is_some() => Err(Fault::Mutable),
            Type::Reference(ty) => self.of(&ty.elem, module, parameters),
            Type::Paren(ty) => self.of(&ty.elem, module, parameters),
            Type::Infer(_) => Ok(ANY.to_string()),
            Type::Tuple(tuple) => Ok(self
                .list(tuple.elems.iter(), module, parameters)?
                .map_or(ANY.to_string(), |list| format!("({})", tuple_of(&list)))),
            Type::Slice(slice) => Ok(format!("Vec<{}>", self.of(&slice.elem, module, parameters)?)),
            Type::Array(array) => Ok(format!("[{}; _]", self.of(&array.elem, module, parameters)?)),
            Type::Path(ty) if ty.qself.is_none() => self.path(&ty.path, module, parameters),
            _ => Ok(UNKNOWN.to_string()),
        }
    }

    /// The texts of these types; `None` if none says anything.
    fn list<'t>(
        &mut self,
        types: impl Iterator<Item = &'t Type>,
        module: usize,
        parameters: &BTreeMap<String, String>,
    ) -> Result<Option<Vec<String>>, Fault> {
        let texts =
            types.map(|ty| self.of(ty, module, parameters)).collect::<Result<Vec<_>, _>>()?;
        Ok(texts.iter().any(|text| text != ANY).then_some(texts))
    }

    fn path(
        &mut self,
        path: &Path,
        module: usize,
        parameters: &BTreeMap<String, String>,
    ) -> Result<String, Fault> {
        if let Some(text) =
            path.get_ident().and_then(|name| parameters.get(&name.unraw().to_string()))
        {
            return Ok(text.clone());
        }
        let found = self.world.resolve(module, path, Space::Type);
        if let Some(Found::Item(id)) = found
            && let Content::Alias(alias) = &self.world.entry(id).content
        {
            let mut given = arguments(path).into_iter();
            let mut inner = BTreeMap::new();
            for parameter in alias.generics.type_params() {
                let text = given
                    .next()
                    .map_or(Ok(UNKNOWN.to_string()), |ty| self.of(ty, module, parameters))?;
                inner.insert(parameter.ident.unraw().to_string(), text);
            }
            (self.depth, self.count) = (self.depth + 1, self.count + 1);
            let text = if self.depth > MAX_NESTING || self.count > MAX_PARTS {
                None
            } else {
                Some(self.of(&alias.ty, id.0, &inner)?)
            };
            self.depth -= 1;
            return text
                .filter(|text| text.len() <= MAX_PARTS)
                .ok_or_else(|| Fault::Endless(name_of(self.world, id)));
        }
        let given = self.list(arguments(path).into_iter(), module, parameters)?;
        Ok(match (self.world.built_in_name(module, path), given) {
            (Some(name), _) if OTHER_NUMBERS.contains(&name.as_str()) => {
                return Err(Fault::Number(name));
            }
            (Some(name), _) if INTEGERS.contains(&name.as_str()) => name,
            (Some(name), _) if name == "Duration" => "$duration".to_string(),
            (Some(name), given)
                if name == "Result"
                    || COLLECTIONS.iter().any(|(known, _)| *known == name)
                    || self.spells_all && CONTAINERS.contains(&&*name) =>
            {
                let given = given.unwrap_or_else(|| vec![ANY.to_string(); arguments(path).len()]);
                if given.is_empty() {
                    UNKNOWN.to_string()
                } else {
                    format!("{name}<{}>", given.join(", "))
                }
            }
            (Some(name), None)
                if self.spells_all && matches!(name.as_str(), "bool" | "Pid" | "Phase") =>
            {
                name
            }
            (None, _)
                if self.spells_all
                    && let Some(Found::Item(id)) = found =>
            {
                name_of(self.world, id)
            }
            (Some(name), Some(given))
                if CONTAINERS.iter().chain(&["Mailbox", "Outbox"]).any(|known| *known == name) =>
            {
                format!("{name}<{}>", given.join(", "))
            }
            (Some(name), None) if self.is_exact && arguments(path).is_empty() => name,
            (None, None)
                if self.is_exact
                    && arguments(path).is_empty()
                    && let Some(Found::Item(id)) = found =>
            {
                name_of(self.world, id)
            }
            (Some(_), None) => ANY.to_string(),
            // The fields of a struct or an enum have the sorts that the algorithm knows it with.
            (None, _) if matches!(found, Some(Found::Item(_))) => ANY.to_string(),
            _ => UNKNOWN.to_string(),
        })
    }
}
