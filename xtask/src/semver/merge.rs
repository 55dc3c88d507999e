//! Merges the rustdoc JSON of several crates into one file, whose `roots` are their modules.
//!
//! The JSON of a crate does not describe what it re-exports from another. After the merge,
//! `pub use b::Item` in crate `a` leads to the item of `b`.
//!
//! Each file numbers items on its own. Its table `index` has the items that it defines, and `paths`
//! has the kind and the defining path of those that it mentions, which identify them across files.

use crate::files::at;
use serde_json::{Map, Value, json};
use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::Path;

/// The `crate_id` of the crate that a file describes.
const LOCAL: usize = 0;
/// The `crate_id` of all dependencies after the merge.
const FOREIGN: usize = 1;
/// The version of rustdoc's JSON that the check understands. The listing could miss a break in
/// another one.
const FORMAT_VERSION: u64 = 57;

/// Merges all files in the directory `crates`.
pub fn files(crates: &Path) -> Result<Value, String> {
    let mut files = BTreeMap::new();
    for entry in fs::read_dir(crates).map_err(at(crates))? {
        let path = entry.map_err(at(crates))?.path();
        files.insert(path.file_stem().unwrap_or_default().to_string_lossy().into_owned(), path);
    }

    let mut api = Api { members: files.keys().cloned().collect(), ..Api::default() };
    for path in files.values() {
        let text = fs::read_to_string(path).map_err(at(path))?;
        let file: Value = text.parse().map_err(at(path))?;
        if file["format_version"] != FORMAT_VERSION {
            let found = &file["format_version"];
            return Err(format!("expected rustdoc's format {FORMAT_VERSION}, found {found}"));
        }
        api.add(file).ok_or("unknown format of rustdoc JSON").map_err(at(path))?;
    }
    api.finish().map_err(at(crates))
}

/// The merged crate.
#[derive(Default)]
struct Api {
    /// The names of the crates that are merged.
    members: BTreeSet<String>,
    /// The new id for each kind and defining path.
    named: BTreeMap<String, u64>,
    last_id: u64,
    roots: Vec<u64>,
    index: Map<String, Value>,
    paths: Map<String, Value>,
}

impl Api {
    fn fresh_id(&mut self) -> u64 {
        self.last_id += 1;
        self.last_id
    }

    /// Adds one crate. Returns `None` if a field is missing.
    fn add(&mut self, mut file: Value) -> Option<()> {
        let mut table = |name: &str| file.get_mut(name)?.as_object_mut().map(std::mem::take);
        let crate_ids = self.crate_ids(table("external_crates")?)?;
        let index = table("index")?;
        let mut ids = self.add_paths(table("paths")?, &index, &crate_ids)?;

        // rustdoc copies each blanket impl to every type that it applies to. The copies are most of
        // a file. Only those of our own traits can replace an ordinary impl.
        let is_ours = |id: &Value| {
            let summary = id.as_u64().and_then(|id| self.paths.get(&ids.get(&id)?.to_string()));
            summary.is_some_and(|summary| summary["crate_id"] == LOCAL)
        };
        let copies: BTreeSet<u64> = index
            .values()
            .filter(|item| !item["inner"]["impl"]["blanket_impl"].is_null())
            .filter(|item| !is_ours(&item["inner"]["impl"]["trait"]["id"]))
            .filter_map(|item| item["id"].as_u64())
            .collect();

        for mut item in index.into_values() {
            if copies.contains(&item["id"].as_u64()?) {
                continue;
            }
            self.renumber(&mut item["id"], &mut ids, &copies);
            self.renumber(&mut item["inner"], &mut ids, &copies);
            self.index.insert(item["id"].to_string(), item);
        }

        self.roots.push(*ids.get(&file["root"].as_u64()?)?);
        Some(())
    }

    /// Returns the new `crate_id` for each one of a file.
    fn crate_ids(&self, crates: Map<String, Value>) -> Option<BTreeMap<u64, usize>> {
        let mut crate_ids = BTreeMap::from([(0, LOCAL)]);
        for (old, external) in crates {
            let is_member = self.members.contains(external["name"].as_str()?);
            crate_ids.insert(old.parse().ok()?, if is_member { LOCAL } else { FOREIGN });
        }
        Some(crate_ids)
    }

    /// Returns the new id of each item of a file that has a path.
    fn add_paths(
        &mut self,
        paths: Map<String, Value>,
        index: &Map<String, Value>,
        crate_ids: &BTreeMap<u64, usize>,
    ) -> Option<BTreeMap<u64, u64>> {
        let mut ids = BTreeMap::new();
        let mut defined = BTreeSet::new();
        for (mut old, mut summary) in paths {
            // rustdoc lists the path of a derive macro under another id than the macro itself.
            if summary["kind"] == "proc_derive" && summary["crate_id"] == LOCAL {
                let (id, _) = index.iter().find(|(_, item)| {
                    item["inner"]["proc_macro"].is_object() && item["name"] == summary["path"][1]
                })?;
                old.clone_from(id);
            }

            let name = format!("{} {}", summary["kind"], summary["path"]);
            let mut new = self.fresh_id();
            // Items that cannot be named, such as `const _`, may share a path and must stay apart.
            if summary["crate_id"] != LOCAL || defined.insert(name.clone()) {
                new = *self.named.entry(name).or_insert(new);
            }

            summary["crate_id"] = json!(crate_ids.get(&summary["crate_id"].as_u64()?)?);
            self.paths.insert(new.to_string(), summary);
            ids.insert(old.parse().ok()?, new);
        }
        Some(ids)
    }

    /// Replaces every number in `value`, and removes the `dropped` ones from lists. In the field
    /// `inner` of an item, all numbers are ids: lengths and discriminants are strings.
    fn renumber(
        &mut self,
        value: &mut Value,
        ids: &mut BTreeMap<u64, u64>,
        dropped: &BTreeSet<u64>,
    ) {
        if let Some(old) = value.as_u64() {
            *value = Value::from(*ids.entry(old).or_insert_with(|| self.fresh_id()));
        } else if let Value::Array(list) = value {
            list.retain(|part| part.as_u64().is_none_or(|id| !dropped.contains(&id)));
            list.iter_mut().for_each(|part| self.renumber(part, ids, dropped));
        } else if let Value::Object(fields) = value {
            fields.values_mut().for_each(|part| self.renumber(part, ids, dropped));
        }
    }

    /// Returns the merged file.
    fn finish(self) -> Result<Value, String> {
        if self.roots.is_empty() {
            return Err("no published library".into());
        }

        // Nothing would be listed for a re-export that leads nowhere.
        for import in self.index.values().filter_map(|item| item["inner"].get("use")) {
            let id = import["id"].to_string();
            let is_ours = self.paths.get(&id).is_some_and(|summary| summary["crate_id"] == LOCAL);
            if is_ours && !self.index.contains_key(&id) {
                return Err(format!("cannot resolve the re-export of {}", import["source"]));
            }
        }

        let mut merged = json!({ "roots": self.roots });
        merged["index"] = self.index.into();
        merged["paths"] = self.paths.into();
        Ok(merged)
    }
}
