//! The paths under which a program can name the items of the merged crate.
//!
//! For example, `heardof::core::Pid` and `heardof_model::Pid` lead to one item. Its name is the
//! shortest path, so a move to another module or crate changes nothing if the paths stay.

use serde_json::Value;
use std::collections::BTreeMap;

/// The number of an item in one merged file.
pub type Id = u64;

/// Items in different namespaces can have the same path.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
enum Namespace {
    Types,
    Values,
    Macros,
}

/// What a path leads to.
#[derive(Clone, Copy)]
struct Export {
    id: Id,
    is_hidden: bool,
}

/// A merged file, with all its paths.
pub struct Exports {
    file: Value,
    paths: BTreeMap<(String, Namespace), Export>,
    names: BTreeMap<Id, String>,
}

impl Exports {
    pub fn new(file: Value) -> Exports {
        let mut exports = Exports { file, paths: BTreeMap::new(), names: BTreeMap::new() };
        let mut paths = BTreeMap::new();
        for root in list(&exports.file["roots"]) {
            let root = exports.item(root);
            exports.walk(root, text(&root["name"]), false, &mut vec![], &mut paths);
        }

        let mut ranked = Vec::from_iter(&paths);
        ranked.sort_by_key(|((path, _), export)| (export.is_hidden, path.matches("::").count()));
        for ((path, _), export) in ranked {
            exports.names.entry(export.id).or_insert_with(|| path.clone());
        }
        Exports { paths, ..exports }
    }

    /// Gives each item the name that `later` has for the item under one of its paths.
    pub fn name_like(&mut self, later: &Exports) {
        let mut names = BTreeMap::new();
        for (path, export) in &self.paths {
            if let Some(same) = later.paths.get(path) {
                names.entry(export.id).or_insert_with(|| later.names[&same.id].clone());
            }
        }
        self.names.extend(names);
    }

    /// The paths that the documentation shows, each with its item.
    pub fn public(&self) -> impl Iterator<Item = (&str, Id)> {
        let public = self.paths.iter().filter(|(_, export)| !export.is_hidden);
        public.map(|((path, _), export)| (path.as_str(), export.id))
    }

    /// `Null` for an item of a dependency, and for one that is private.
    pub fn item(&self, id: &Value) -> &Value {
        &self.file["index"][id.to_string()]
    }

    /// The name of an item. `None`: it is ours, and no path leads to it.
    pub fn name(&self, id: Id) -> Option<String> {
        let id = self.resolve_alias(id);
        let summary = &self.file["paths"][id.to_string()];
        if summary["crate_id"] == 0 || summary.is_null() {
            return self.names.get(&id).cloned();
        }

        // Dependencies move items among their private modules.
        let path = Vec::from_iter(list(&summary["path"]).map(text));
        let is_standard = ["std", "core", "alloc"].contains(path.first()?);
        let owner = if is_standard { path.get(1) } else { path.first() };
        Some(format!("{}::{}", owner?, path.last()?))
    }

    /// Adds the paths below `module`. The `open` modules end a cycle of re-exports.
    fn walk<'a>(
        &'a self,
        module: &'a Value,
        prefix: &str,
        is_in_hidden: bool,
        open: &mut Vec<&'a Value>,
        paths: &mut BTreeMap<(String, Namespace), Export>,
    ) {
        if open.contains(&&module["id"]) {
            return;
        }
        open.push(&module["id"]);

        // A named item shadows that of a glob.
        let (_, inner) = kind(module);
        let members = list(&inner["items"]).chain(list(&inner["variants"]));
        let mut members = Vec::from_iter(members.map(|id| self.item(id)));
        members.sort_by_key(|member| member["inner"]["use"]["is_glob"] == true);

        for member in members {
            let (id, name) = match kind(member) {
                ("impl", _) => continue,
                ("module", inner) if inner["is_stripped"] == true => continue,
                ("use", import) => (&import["id"], &import["name"]),
                _ => (&member["id"], &member["name"]),
            };
            let target = self.item(id);
            let hides = |item| is_hidden(item) && !is_deprecated(member);
            let is_hidden = is_in_hidden || hides(member) || hides(target);

            if member["inner"]["use"]["is_glob"] == true && !target.is_null() {
                self.walk(target, prefix, is_hidden, open, paths);
                continue;
            }

            let Some(id) = id.as_u64() else { continue };
            let path = format!("{prefix}::{}", text(name));
            let key = (path.clone(), self.namespace(id));
            if paths.contains_key(&key) {
                continue;
            }

            paths.insert(key, Export { id: self.resolve_alias(id), is_hidden });
            if kind(target).0 == "module" {
                self.walk(target, &path, is_hidden, open, paths);
            }
        }
        open.pop();
    }

    fn namespace(&self, id: Id) -> Namespace {
        let item = self.item(&id.into());
        let external = text(&self.file["paths"][id.to_string()]["kind"]);
        match if item.is_null() { external } else { kind(item).0 } {
            "function" | "constant" | "static" => Namespace::Values,
            "macro" | "proc_macro" | "proc_attribute" | "proc_derive" => Namespace::Macros,
            _ => Namespace::Types,
        }
    }

    /// An alias without parameters or arguments stands for its type.
    fn resolve_alias(&self, id: Id) -> Id {
        let alias = &self.item(&id.into())["inner"]["type_alias"];
        let target = &alias["type"]["resolved_path"];
        let is_plain = list(&alias["generics"]["params"]).next().is_none()
            && list(&target["args"]["angle_bracketed"]["args"]).next().is_none();

        match target["id"].as_u64() {
            Some(target) if is_plain => self.resolve_alias(target),
            _ => id,
        }
    }
}

/// Whether an item is no part of the API. A deprecated one is hidden only to discourage its use.
pub fn is_hidden(item: &Value) -> bool {
    list(&item["attrs"]).any(|attribute| attribute["other"] == "#[doc(hidden)]")
        && !is_deprecated(item)
}

fn is_deprecated(item: &Value) -> bool {
    !item["deprecation"].is_null()
}

/// The kind of an item, such as `struct`, and its details.
pub fn kind(item: &Value) -> (&str, &Value) {
    variant(&item["inner"])
}

/// The name and the content of an enum's value in rustdoc's JSON.
pub fn variant(value: &Value) -> (&str, &Value) {
    match value.as_object().and_then(|fields| fields.iter().next()) {
        Some((name, content)) => (name, content),
        None => (text(value), &Value::Null),
    }
}

/// The elements of an array. Other values have none.
pub fn list(value: &Value) -> impl Iterator<Item = &Value> {
    value.as_array().into_iter().flatten()
}

/// The text of a string. That of other values is empty.
pub fn text(value: &Value) -> &str {
    value.as_str().unwrap_or_default()
}
