//! Reports what is wrong with ordinary Rust once an algorithm may use it. For example, a function
//! under `#[cfg(unix)]` is an error if a round mentions its name.

use crate::file;
use crate::items::Subject;
use crate::world::World;
use heardof_syntax::Errors;
use heardof_syntax::surroundings::{Hiding, hiding_in_crate, normalised};
use std::collections::BTreeSet;
use std::path::{Path, absolute};
use syn::ext::IdentExt;

impl World<'_> {
    /// Reports the doubts about the items that the algorithms use so far.
    pub(crate) fn report_doubts(&self) {
        if (0..self.len()).all(|k| self.module(k).items.doubts.all.is_empty()) {
            return;
        }

        let used = self.used_names();
        for k in 0..self.len() {
            let module = self.module(k);
            let counts = |subject: &Subject| match subject {
                Subject::Names(names) => names.iter().any(|name| used.contains(name)),
                Subject::Module(name) => {
                    let child = module.children.borrow().get(name).copied().flatten();
                    used.contains(name) || child.is_some_and(|child| self.contains_language(child))
                }
            };

            let mut errors = Errors::default();
            let doubts = module.items.doubts.all.iter().filter(|doubt| counts(&doubt.subject));
            doubts.flat_map(|doubt| doubt.errors.clone()).for_each(|error| errors.push(error));
            self.report_all(module.file, errors);
        }
    }

    fn contains_language(&self, module: usize) -> bool {
        let is_inside = |k: &usize| self.ancestors(*k).any(|around| around == module);
        (0..self.len()).filter(is_inside).any(|k| self.module(k).items.has_language())
    }

    /// The names in the parts of algorithms, and those that an alias, a constant or an import of
    /// such a name leads to.
    fn used_names(&self) -> BTreeSet<String> {
        let mut used = BTreeSet::new();
        let mut definitions = vec![];
        for module in (0..self.len()).filter(|k| self.is_users(*k)).map(|k| self.module(k)) {
            let doubts = &module.items.doubts;
            used.extend(doubts.mentioned.0.iter().cloned());
            definitions
                .extend(doubts.definitions.iter().map(|(it, to)| (it.clone(), to.0.clone())));

            for import in &module.items.imports {
                let path = import.path.iter().map(|name| name.unraw().to_string());
                match &import.name {
                    Some(name) => definitions.push((name.unraw().to_string(), path.collect())),
                    None => used.extend(path),
                }
            }
        }

        // `_` is a pattern in an algorithm, and no name.
        used.remove("_");
        while let Some(k) = definitions.iter().position(|(name, _)| used.contains(name)) {
            used.extend(definitions.swap_remove(k).1);
        }
        used
    }

    /// Reports the functions that could hide a method of a value, in files of the crate that were
    /// not read.
    pub(crate) fn report_unread_impls(&self) {
        let files = self.files.borrow();
        let paths = files.iter().map(|file| Some(normalised(&absolute(&file.path).ok()?)));
        let Some(paths) = paths.collect::<Option<Vec<_>>>() else { return };
        let load = |path: &Path| String::from_utf8((self.load)(path).ok()?).ok();

        // An algorithm that has a type has read the file of its declaration.
        let mut unread = hiding_in_crate(&paths[0], &load);
        unread.retain(|it| !it.is_beside_type && !paths.contains(&it.file));
        if unread.is_empty() {
            return;
        }

        let used = self.used_names();
        for Hiding { file, owner, name, .. } in unread {
            if used.contains(&name) || name == "default" && used.contains("Default") {
                let message = format!(
                    "the algorithm calls `{name}`, and rustc may take it for `{owner}::{name}` in \
                     {}, which the tools do not read",
                    file.display()
                );
                let help = "give that function another name";
                self.report_at(file::at(1, 1, message, help));
            }
        }
    }
}
