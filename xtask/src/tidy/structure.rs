//! The rules on the structure of a crate: no circles of modules, and one style of folders.
//!
//! A module counts together with the modules in its folder. So a path from `a/x.rs` to `b.rs` and
//! one from `b.rs` to `a/y.rs` are a circle of `a` and `b`. A module may use its parent. Tests
//! and the arguments of macros are not read.

use super::Finding;
use std::collections::{BTreeMap, BTreeSet};
use syn::visit::{self, Visit};
use syn::{Attribute, UseTree};

/// The folder of a crate, followed by the names of modules and items.
type Path = Vec<String>;

/// The findings in these files, given by name and text.
pub(crate) fn check(sources: &[(String, String)]) -> Vec<Finding> {
    let mut project = Project::default();
    for (file, text) in sources {
        let Some((folder, inside)) = file.split_once("/src/") else { continue };
        let names = inside
            .trim_end_matches(".rs")
            .split('/')
            .filter(|name| !["lib", "main"].contains(name));
        let module: Path = [folder].into_iter().chain(names).map(String::from).collect();
        if module.iter().any(|name| name == "tests") {
            continue;
        }
        project.files.insert(module.clone(), file.clone());
        let mut reader = Reader { project: &mut project, file, module };
        match syn::parse_file(text) {
            Ok(_) if file.ends_with("/mod.rs") => {
                reader.report("a module with a folder is `name.rs` beside `name/`".into())
            }
            Ok(parsed) => reader.visit_file(&parsed),
            Err(error) => reader.report(format!("does not parse: {error}")),
        }
    }
    let circles = project.circles();
    [project.findings, circles].concat()
}

#[derive(Default)]
struct Project {
    files: BTreeMap<Path, String>,
    /// For each imported name, where it comes from.
    imports: BTreeMap<Path, Path>,
    /// Each module, with each path in it.
    uses: BTreeSet<(Path, Path)>,
    findings: Vec<Finding>,
}

impl Project {
    /// The two siblings that contain `module` and the item at `path`.
    fn siblings<'a>(
        &'a self,
        module: &'a [String],
        mut path: &'a [String],
    ) -> Option<(&'a [String], &'a [String])> {
        // A chain of imports is longer than this only if it is endless, as in `use name::name`.
        for _ in 0..8 {
            let common = module.iter().zip(path).take_while(|(a, b)| a == b).count();
            let other = path.get(..=common)?;
            if self.files.contains_key(other) {
                return Some((module.get(..=common)?, other));
            }
            path = self.imports.get(other)?;
        }
        None
    }

    fn circles(&self) -> Vec<Finding> {
        let arrows: BTreeSet<_> =
            self.uses.iter().filter_map(|(module, path)| self.siblings(module, path)).collect();
        let mut findings = vec![];
        for (first, file) in &self.files {
            // Breadth first, for a shortest circle. It is reported at its alphabetically first
            // module.
            let mut ways = vec![vec![&first[..]]];
            let mut next = 0;
            while let Some(way) = ways.get(next).cloned() {
                let last = way[way.len() - 1];
                if arrows.contains(&(last, &first[..])) {
                    let names: Vec<&str> = way
                        .iter()
                        .chain(&way[..1])
                        .map(|module| module[module.len() - 1].as_str())
                        .collect();
                    findings.push(Finding {
                        file: file.clone(),
                        line: 1,
                        what: format!("a cycle of modules: {}", names.join(" -> ")),
                    });
                    break;
                }
                for (_, to) in arrows.iter().filter(|(from, to)| *from == last && *to > &first[..])
                {
                    if ways.iter().all(|way| way.last() != Some(to)) {
                        ways.push([&way[..], &[*to]].concat());
                    }
                }
                next += 1;
            }
        }
        findings
    }
}

struct Reader<'a> {
    project: &'a mut Project,
    file: &'a str,
    module: Path,
}

impl Reader<'_> {
    fn report(&mut self, what: String) {
        self.project.findings.push(Finding { file: self.file.into(), line: 1, what });
    }

    /// Notes that the module uses this path, and returns it without `crate`, `super` and `self`.
    fn note(&mut self, written: impl IntoIterator<Item = String>) -> Path {
        let mut path = self.module.clone();
        for name in written {
            match name.as_str() {
                "crate" => path.truncate(1),
                "super" => drop(path.pop()),
                "self" => {}
                _ => path.push(name),
            }
        }
        self.project.uses.insert((self.module.clone(), path.clone()));
        path
    }

    fn import(&mut self, before: &[String], tree: &UseTree) {
        let with = |path: &[String], name: &syn::Ident| [path, &[name.to_string()]].concat();
        let (item, name) = match tree {
            UseTree::Path(path) => return self.import(&with(before, &path.ident), &path.tree),
            UseTree::Group(group) => {
                return group.items.iter().for_each(|tree| self.import(before, tree));
            }
            UseTree::Glob(_) => return drop(self.note(before.to_vec())),
            UseTree::Name(name) => (&name.ident, &name.ident),
            UseTree::Rename(name) => (&name.ident, &name.rename),
        };
        let source = self.note(with(before, item));
        self.project.imports.insert(with(&self.module, name), source);
    }
}

fn is_skipped(attribute: &Attribute) -> bool {
    attribute.path().is_ident("cfg")
        && attribute.parse_args::<syn::Ident>().is_ok_and(|word| word == "test")
}

impl Visit<'_> for Reader<'_> {
    fn visit_item_mod(&mut self, item: &syn::ItemMod) {
        if !item.attrs.iter().any(is_skipped) {
            self.module.push(item.ident.to_string());
            visit::visit_item_mod(self, item);
            self.module.pop();
        }
    }
    fn visit_item_use(&mut self, item: &syn::ItemUse) {
        if !item.attrs.iter().any(is_skipped) {
            self.import(&[], &item.tree);
        }
    }
    fn visit_path(&mut self, path: &syn::Path) {
        self.note(path.segments.iter().map(|segment| segment.ident.to_string()));
        visit::visit_path(self, path);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn findings_of_small_crates() {
        let cases = [
            (
                "a: use crate::b::B; | b: fn f() { super::a::g() }",
                "a cycle of modules: a -> b -> a",
            ),
            (
                "a: | a/x: use crate::b::*; | a/y: | b: use crate::{c, d}; | c: use \
                 crate::a::y::Y;",
                "a cycle of modules: a -> b -> c -> a",
            ),
            (
                "lib: pub use a::A as Z; | a: use crate::b::B; | b: use crate::Z;",
                "a cycle of modules: a -> b -> a",
            ),
            ("a: use x::X; | a/x: use super::A;", ""),
            (
                "a: use crate::b::B; | b: #[cfg(test)] mod \
                 tests { use crate::a::A; }",
                "",
            ),
            ("a/mod:", "a module with a folder is `name.rs` beside `name/`"),
        ];
        for (files, expected) in cases {
            let sources = files.split(" | ").filter_map(|file| file.split_once(':'));
            let sources: Vec<_> = sources
                .map(|(name, text)| (format!("c/src/{name}.rs"), text.to_string()))
                .collect();
            assert_eq!(
                check(&sources).into_iter().map(|finding| finding.what).collect::<String>(),
                expected,
                "{files}"
            );
        }
    }
}
