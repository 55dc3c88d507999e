//! The *surroundings* of an algorithm: the ordinary Rust that may decide what its names mean.
//!
//! An attribute sees only its own item. For example, the IR has `Ord::max` for `a.max(b)`, also
//! beside `impl Ballot { fn max(..) }`. The reader sees that method, and `prove` records the
//! surroundings that it has accepted. `#[process]` lists those of the compiled file with the same
//! code, so a service notices a declaration that no proof has seen.
//!
//! Every item counts by its tokens, except for these:
//!
//! - an item with an attribute of the language, and the body of a function: the IR has what is used;
//! - a function, a constant or a type whose name the algorithm does not mention, and the `impl`s
//!   beside such a type;
//! - a unit struct, an import from Heardof, `cli!`, and what only tests compile;
//! - in the body of a macro, what depends on its arguments.
//!
//! `surroundings 1` has the algorithm's file, and those that its paths name. `surroundings 2` adds
//! the files behind re-exports, and the [hiding](Hiding) functions of the whole crate, if its root
//! is the nearest `lib.rs` or `main.rs`. `surroundings 3` adds both for every other root, and the
//! hiding functions that have an attribute of the language.

mod files;
mod hiding;
mod manifest;
#[cfg(test)]
mod tests;
mod tokens;

pub use files::{Load, named_roots, normalised};
pub use hiding::{Hiding, in_crate as hiding_in_crate};

use files::Crates;
use proc_macro2::LineColumn;
use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use tokens::{Item, Token, imported, items, outer_paths, paths, words};

/// For each version of `surroundings`: what begins a declaration that the earlier ones do not list.
/// `heardof_node::proof` knows these too.
const VERSION_MARKS: [&str; 3] = ["", "2| ", "3| "];

/// The most files that are read for one algorithm. It ends a circle of `#[path]` attributes.
const MAX_FILES: usize = 256;

/// The declarations around all algorithms of a file, each as one line.
pub fn of_file(file: &Path, load: Load<'_>) -> BTreeSet<String> {
    let text = load(file).unwrap_or_default();
    around(&|token| token.is_attribute("process"), &[&tokens::of_text(&text)], file, load)
}

/// The declarations around all `Sequential` objects of a file, each as one line.
pub fn of_objects(file: &Path, load: Load<'_>) -> BTreeSet<String> {
    let text = load(file).unwrap_or_default();
    let is_trait = |token: &Token| matches!(token, Token::Word(word) if word == "Sequential");
    around(&is_trait, &[&tokens::of_text(&text)], file, load)
}

/// The declarations around the algorithm or object whose `impl` begins at this place. `None` if
/// the file has no `impl` there, as for generated code.
pub fn of_process(file: &Path, at: LineColumn, load: Load<'_>) -> Option<BTreeSet<String>> {
    const MARKER: &str = "__heardof_this_process";
    let text = load(file)?;
    // The columns of rustc do not count a byte-order mark.
    let text = text.trim_start_matches('\u{feff}');
    let line: usize = text.split_inclusive('\n').take(at.line.checked_sub(1)?).map(str::len).sum();
    let (column, _) = text[line..].char_indices().nth(at.column)?;

    // In a macro, the tokens of a parsed text have no places.
    let (before, after) = text.split_at(line + column);
    let marked = after.starts_with("impl").then(|| format!("{before} #[{MARKER}] {after}"))?;
    Some(around(&|token| token.is_attribute(MARKER), &[&tokens::of_text(&marked)], file, load))
}

/// The surroundings of all items with such a token within the last of the nested `modules`.
fn around(
    is_start: &dyn Fn(&Token) -> bool,
    modules: &[&[Token]],
    file: &Path,
    load: Load<'_>,
) -> BTreeSet<String> {
    let mut found = BTreeSet::new();
    for token in modules[modules.len() - 1] {
        if let Token::Group(_, inner) = token {
            found.extend(around(is_start, &[modules, &[inner]].concat(), file, load));
        } else if is_start(token) {
            found.extend(Survey::of(modules, file, load));
        }
    }
    found
}

#[derive(Default)]
struct Survey {
    declarations: BTreeSet<String>,
    /// Those that count only if their name is mentioned, each after that name.
    named: Vec<(String, String)>,
    mentioned: BTreeSet<String>,
    /// The names of the types that derive `Data` or `State`.
    values: BTreeSet<String>,
}

impl Survey {
    /// Begins at the innermost of the nested `modules` that takes no name from outside.
    fn of(modules: &[&[Token]], file: &Path, load: Load<'_>) -> BTreeSet<String> {
        let is_closed =
            |module: &&[Token]| items(module).into_iter().all(|item| outer_paths(item).is_empty());
        let depth = modules.iter().rposition(is_closed).unwrap_or(0);
        let mut survey = Survey::default();
        survey.add_all(modules[depth], "");

        let mut seen = BTreeMap::from([(file.to_path_buf(), routes(modules[depth], 0))]);
        let mut pending = used_files(modules[depth], file, load);
        while let Some(file) = pending.pop().filter(|_| seen.len() < MAX_FILES) {
            let Some(text) = load(&file).filter(|_| !seen.contains_key(&file)) else { continue };
            let module = tokens::of_text(&text);
            survey.add_all(&module, &place_of(&file));
            seen.insert(file.clone(), routes(&module, 0));

            // The files that ordinary Rust uses are the rest of the application.
            if items(&module).into_iter().any(Item::is_marked) {
                pending.extend(used_files(&module, &file, load));
            }
        }

        // An `impl` needs no import.
        for item in modules[..depth].iter().flat_map(|module| items(module)) {
            let is_inherent = item.keyword() == "impl" && !item.head().contains(&"for");
            if is_inherent && item.head().iter().any(|word| survey.values.contains(*word)) {
                survey.add(item, "super: ");
            }
        }

        let crates = Crates::of(file, load);
        let mut hiding = hiding::among(&crates);
        let is_usual = |it: &mut Hiding| !it.is_marked && crates.usual.contains(&it.file);
        let usual = Vec::from_iter(hiding.extract_if(.., is_usual));
        // The survey has the algorithm's own file in full.
        hiding.retain(|it| it.file != normalised(file));

        let first = survey.lines();
        survey.follow_exports(seen.clone(), &[], load);
        survey.add_hiding(&usual);

        let second = survey.lines();
        if !crates.other_roots.is_empty() {
            survey.follow_exports(seen, &crates.other_roots, load);
        }
        survey.add_hiding(&hiding);

        let marked = |line: String| {
            let version = [&first, &second].into_iter().filter(|it| !it.contains(&line)).count();
            format!("{}{line}", VERSION_MARKS[version])
        };
        survey.lines().into_iter().map(marked).collect()
    }

    fn add_hiding(&mut self, all: &[Hiding]) {
        for Hiding { file, owner, name, .. } in all {
            self.declare(&place_of(file), &["impl", owner, "{", "fn", name, "}"]);
        }
    }

    fn lines(&self) -> BTreeSet<String> {
        let used = self.named.iter().filter(|(name, _)| self.mentioned.contains(name));
        used.map(|(_, declaration)| declaration).chain(&self.declarations).cloned().collect()
    }

    /// Adds the files that a mentioned name may come from, on any route from the `seen` ones.
    fn follow_exports(
        &mut self,
        mut seen: BTreeMap<PathBuf, Vec<Route>>,
        roots: &[PathBuf],
        load: Load<'_>,
    ) {
        while seen.len() < MAX_FILES {
            let mut reached = BTreeSet::new();
            for (file, routes) in &mut seen {
                for route in routes.extract_if(.., |route| route.is_taken(&self.mentioned)) {
                    let path = Vec::from_iter(route.path.iter().map(String::as_str));
                    reached.extend(files::reached_by(&path, file, roots, load));
                }
            }

            reached.retain(|file| !seen.contains_key(file));
            if reached.is_empty() {
                break;
            }
            for file in reached {
                let module = tokens::of_text(&load(&file).unwrap_or_default());
                self.add_exporter(&module, &place_of(&file));
                seen.insert(file, routes(&module, 0));
            }
        }
    }

    /// A file without a part of an algorithm, such as a root, matters only for the names in it.
    fn add_exporter(&mut self, module: &[Token], place: &str) {
        if items(module).into_iter().any(Item::is_marked) {
            return self.add_all(module, place);
        }

        for item in items(module) {
            match item.keyword() {
                "use" => {
                    for path in paths(item) {
                        let name = path.last().copied().unwrap_or_default();
                        let import = [item.reach(), vec!["use"], path.clone()].concat();
                        match name {
                            "*" | "_" => self.declare(place, &import),
                            _ => self.named.push((name.into(), line(place, &import))),
                        }
                    }
                }
                "mod" if item.body().is_none() => {}
                "" | "impl" | "macro_rules" => {}
                _ => self.named.push((item.name().into(), line(place, &signature(item)))),
            }
        }
    }

    fn add_all(&mut self, module: &[Token], place: &str) {
        let all = items(module);
        for item in &all {
            let has_inner_impl = || item.body().is_some_and(|body| words(body).contains(&"impl"));
            match item.owner_among(&all) {
                // No algorithm has a value of a type that it does not mention.
                Some(owner) if !owner.is_marked() && !item.is_marked() && !has_inner_impl() => {
                    let mut own = Survey::default();
                    own.add(*item, place);
                    let lines = own.declarations.into_iter();
                    self.named.extend(lines.map(|line| (owner.name().into(), line)));
                }
                _ => self.add(*item, place),
            }
        }
    }

    fn add(&mut self, item: Item<'_>, place: &str) {
        let all = [item.reach(), words(item.tokens)].concat();
        if item.is_marked() || item.keyword() == "use" {
            self.mentioned.extend(all.iter().map(ToString::to_string));
        }

        let inside = || format!("{place}{}: ", item.head().join(" "));
        match (item.keyword(), item.body()) {
            ("mod", Some(body)) => self.add_all(body, &inside()),
            ("struct" | "enum", _) if item.is_marked() => {
                _ = self.values.insert(item.name().into())
            }
            _ if item.is_marked() => {}
            ("macro_rules", _) => self.declare(place, &all),
            _ if item.head().contains(&"$") => {}
            ("use", _) => {
                for path in imported(&item.tokens[1..]) {
                    let is_ours = matches!(path[..], ["heardof" | "heardof_algorithms", ..]);
                    if !is_ours || path.contains(&"as") {
                        let path = path.join("::").replace("::as::", " as ");
                        self.declare(place, &[item.reach(), vec!["use", &path]].concat());
                    }
                }
            }
            ("impl" | "trait", Some(body)) => {
                self.declare(place, &item.head());
                for member in items(body).into_iter().map(signature) {
                    if !member.contains(&"$") {
                        self.declare(&inside(), &member);
                    }
                }
            }
            // A round is a unit struct, and the attributes check that no pattern means one.
            ("struct", None) if item.tokens.len() == 3 => {}
            ("const" | "enum" | "fn" | "static" | "struct" | "type" | "union", _)
                if !has_inner_impl(item) =>
            {
                self.named.push((item.name().into(), line(place, &signature(item))));
            }
            ("", _) if !all.contains(&"!") || all.windows(2).any(|call| call == ["cli", "!"]) => {}
            _ => self.declare(place, &all),
        }
    }

    fn declare(&mut self, place: &str, words: &[&str]) {
        self.declarations.insert(line(place, words));
    }
}

/// A path by which a module takes a name from elsewhere.
#[derive(Clone)]
struct Route {
    path: Vec<String>,
    /// The name that an import gives, unless it is a glob.
    name: Option<String>,
}

impl Route {
    fn is_taken(&self, mentioned: &BTreeSet<String>) -> bool {
        self.name.as_ref().is_none_or(|name| mentioned.contains(name))
    }
}

/// The routes of a module that is `depth` levels inside its file, as seen from the file.
fn routes(module: &[Token], depth: usize) -> Vec<Route> {
    let mut found = vec![];
    for item in items(module) {
        match (item.keyword(), item.body()) {
            ("mod", Some(body)) => found.extend(routes(body, depth + 1)),
            (keyword, _) if keyword == "use" || item.is_marked() => {
                for path in paths(item) {
                    let name = path.last().filter(|last| keyword == "use" && **last != "*");
                    let inside = path.iter().take(depth).take_while(|word| **word == "super");
                    let outside = path.iter().skip(inside.count()).map(ToString::to_string);
                    found
                        .push(Route { path: outside.collect(), name: name.map(|it| (*it).into()) });
                }
            }
            _ => {}
        }
    }
    found
}

fn place_of(file: &Path) -> String {
    format!("{}: ", file.file_name().unwrap_or_default().display())
}

fn line(place: &str, words: &[&str]) -> String {
    format!("{place}{}", words.join(" ")).replace('\n', "\\n")
}

/// An `impl` applies to the whole crate, also from inside a function or a constant.
fn has_inner_impl(item: Item<'_>) -> bool {
    item.tokens.iter().filter_map(Token::in_braces).any(|block| words(block).contains(&"impl"))
}

/// An item without the body of a function.
fn signature(item: Item<'_>) -> Vec<&str> {
    if item.keyword() == "fn" && !has_inner_impl(item) {
        return item.head();
    }
    [item.reach(), words(item.tokens)].concat()
}

/// Where the modules may be that `module` declares, or names after `crate` or `super`.
fn used_files(module: &[Token], file: &Path, load: Load<'_>) -> Vec<PathBuf> {
    let mut modules = vec![];
    let mut files = vec![];
    for item in items(module).into_iter().filter(|it| it.keyword() == "mod" && it.body().is_none())
    {
        match files::given_path(item) {
            Some(given) => files.push(file.with_file_name(given)),
            None => modules.extend([
                file.with_file_name(item.name()),
                file.with_extension("").join(item.name()),
            ]),
        }
    }

    let paths = BTreeSet::from_iter(items(module).into_iter().flat_map(outer_paths));
    for directory in file.ancestors().skip(1).filter(|_| !paths.is_empty()) {
        for path in &paths {
            modules.extend((1..=path.len()).map(|end| directory.join(path[..end].join("/"))));
        }
        let has = |name| load(&directory.join(name)).is_some();
        if ["lib.rs", "main.rs", "Cargo.toml"].into_iter().any(has) {
            break;
        }
    }

    files.extend(modules.iter().flat_map(|path| [path.with_extension("rs"), path.join("mod.rs")]));
    files
}
