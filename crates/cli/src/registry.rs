//! The algorithms that a command line knows, each with its types erased.

mod entry;

pub use entry::Entry;
pub(crate) use entry::Place;
pub(crate) use entry::{outermost, parts, quoted, split_component};

use crate::Failure;
use heardof_core::declarations::Declarations;
use heardof_core::describe::DescribeError;
use heardof_core::ir::Algorithm;
use heardof_core::ir::objects::{self, claims::Signature};
use heardof_core::value::digest_bytes;
use heardof_core::{Described, Machine, Native, Value};
use heardof_drivers::text::{Lazy, Text};
use heardof_drivers::typed::{Benched, Of};
use heardof_reader::File;
use std::fmt;
use std::path::Path;
use std::sync::Arc;

/// The algorithms of a command line, in the order they were added.
///
/// ```
/// let registry = heardof::cli::Registry::new().with::<heardof_algorithms::OneThirdRule<u8>>();
/// ```
#[derive(Default)]
pub struct Registry {
    entries: Vec<Entry>,
    /// Those that were read from files, apart from the others: `--all` does not mean them.
    read: Vec<Entry>,
    errors: Vec<DescribeError>,
    wraps: bool,
    catalogue: Catalogue,
}

/// The algorithms that a program embeds as source, and their data.
#[derive(Default)]
pub struct Catalogue {
    /// The text of the problems that algorithms may take over, such as `Consensus`.
    pub problems: &'static str,
    /// The correct algorithms. One may use another.
    pub algorithms: &'static [Text],
    /// Modules of `heardof_algorithms` that files may use. Each has only a generic algorithm, which
    /// no command takes without type arguments.
    pub generic: &'static [Text],
    /// The wrong variants, by folder.
    pub wrong: &'static [&'static [Text]],
    /// The rows that [`current_listing`](crate::current_listing) has returned, so that `list` reads
    /// no algorithm. It ignores them if a text has changed since.
    pub listing: &'static str,
    /// What `prove` tries first: the file that `prove --ways` wrote.
    pub ways: &'static str,
    /// The command lines that `demo` runs, such as `check one_third_rule`.
    pub demos: &'static [&'static str],
    /// The compiled algorithms that `bench` puts under load.
    pub benched: Vec<Benched>,
}

impl Catalogue {
    fn texts(&self) -> impl Iterator<Item = &'static Text> {
        self.algorithms.iter().chain(self.generic).chain(self.wrong.iter().copied().flatten())
    }

    fn text(&self, name: &str) -> Option<&'static Text> {
        self.texts().find(|text| text.name == name)
    }
}

impl From<Catalogue> for Registry {
    fn from(catalogue: Catalogue) -> Registry {
        let mut entries = vec![];
        for texts in [&catalogue.algorithms].into_iter().chain(catalogue.wrong) {
            for text in *texts {
                let program = Lazy::of(*text, texts, catalogue.problems);
                let entry =
                    Entry::new(text.name.into(), Box::new(program.clone()), Box::new(program));
                entries.push(Entry { wrong: text.wrong, ..entry });
            }
        }
        Registry { entries, catalogue, ..Registry::default() }
    }
}

impl fmt::Debug for Registry {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_list().entries(&self.entries).finish()
    }
}

impl Registry {
    /// No algorithm.
    pub fn new() -> Self {
        Self::default()
    }

    /// Tells how the algorithms were compiled: `probe` is `|zero| zero - 1`, written in the crate
    /// that has them. Where that does not panic the build has no overflow checks, and `check`
    /// refuses to run compiled functions that might wrap unnoticed.
    #[doc(hidden)]
    #[must_use]
    pub fn built_like(mut self, probe: fn(u64) -> u64) -> Self {
        // The probe would end the program, and so would an overflow in a compiled function.
        if cfg!(panic = "abort") {
            return Registry { wraps: true, ..self };
        }

        let hook = std::panic::take_hook();
        std::panic::set_hook(Box::new(|_| {}));
        self.wraps = std::panic::catch_unwind(|| probe(std::hint::black_box(0))).is_ok();
        std::panic::set_hook(hook);
        self
    }

    /// Whether arithmetic of the compiled functions wraps.
    pub(crate) fn wraps(&self) -> bool {
        self.wraps
    }

    /// Adds an algorithm under the name of its type in snake case. If it is generic in an object that
    /// has claims, that object is added too.
    #[must_use]
    pub fn with<P: Described>(mut self) -> Self {
        match Native::<P>::new() {
            Ok(native) => {
                let name = native.algorithm().name.clone();
                let object = self.add_objects::<P>(native.algorithm());
                let entry = Entry::new(name, Box::new(native), Box::new(Of::<P>::default()));
                self.entries.push(Entry { is_compiled: true, object, ..entry });
            }
            Err(error) => self.errors.push(error),
        }
        self
    }

    /// Adds the objects of a compiled algorithm that have claims, and returns the last of them.
    fn add_objects<P: Described>(&mut self, algorithm: &Algorithm) -> Option<Arc<Entry>> {
        let mut declarations = Declarations::default();
        [P::declare, P::Request::declare].iter().for_each(|declare| declare(&mut declarations));

        let mut last = None;
        for signature in objects::signatures(algorithm) {
            let name = signature.name();
            if declarations.objects.get(name).is_some_and(|it| it.has_advance) {
                self.errors.push(DescribeError::Clock { object: name.into() });
            } else if declarations.claims.contains_key(name) {
                match signature.describe(&declarations) {
                    Ok(object) => {
                        let is_new = |entry: &Entry| {
                            entry.name != object.name || *entry.machine.algorithm() != object
                        };
                        if self.entries.iter().all(is_new) {
                            self.entries.push(Entry::interpreted(&object));
                        }
                        last = Some(Arc::new(Entry::interpreted(&object)));
                    }
                    Err(error) => self.errors.push(error),
                }
            }
        }
        last
    }

    /// Why an algorithm is not proved for every n, if it is not.
    pub fn gap(&self, algorithm: &str) -> Option<&'static str> {
        self.catalogue.text(algorithm)?.gap
    }

    /// See [`Catalogue::ways`].
    pub(crate) fn ways(&self) -> &'static str {
        self.catalogue.ways
    }

    /// See [`Catalogue::listing`].
    pub(crate) fn listing(&self) -> &'static str {
        self.catalogue.listing
    }

    /// Identifies the embedded algorithms and problems.
    pub(crate) fn digest_of_texts(&self) -> u64 {
        let parts = self
            .catalogue
            .texts()
            .flat_map(|text| [text.name, text.text])
            .chain([self.catalogue.problems]);
        let digests = parts.flat_map(|part| digest_bytes(part.as_bytes()).to_le_bytes());
        digest_bytes(&Vec::from_iter(digests))
    }

    /// The algorithms that can be put under load.
    pub(crate) fn benched(&self) -> &[Benched] {
        &self.catalogue.benched
    }

    /// Why mutants of an algorithm survive; empty if nothing is written.
    pub fn reasons(&self, algorithm: &str) -> &'static str {
        self.catalogue.text(algorithm).map_or("", |text| text.reasons)
    }

    /// The same for an algorithm that may have been read. Reasons are about one text: a file with
    /// another has none.
    pub(crate) fn reasons_of(&self, entry: &Entry) -> &'static str {
        let is_known = |e: &Entry| e.name == entry.name && e.digest() == entry.digest();
        if entry.file.is_none() || self.entries.iter().any(is_known) {
            self.reasons(&entry.name)
        } else {
            ""
        }
    }

    /// Gives the text of the problems that files may take over, such as `Consensus`.
    #[doc(hidden)]
    #[must_use]
    pub fn with_problems(mut self, text: &'static str) -> Self {
        self.catalogue.problems = text;
        self
    }

    /// That text.
    pub(crate) fn problems(&self) -> &'static str {
        self.catalogue.problems
    }

    /// The text of an embedded algorithm, if `path` is its module in the catalogue.
    pub(crate) fn module(&self, path: &Path) -> Option<&'static str> {
        let file = path.strip_prefix(heardof_reader::CATALOGUE).ok()?.to_str()?;
        let name = file.strip_suffix(".rs")?;
        self.catalogue.text(name).filter(|text| text.wrong.is_none()).map(|text| text.text)
    }

    /// The files of an algorithm. A compiled one has none.
    pub(crate) fn files(&self, entry: &Entry) -> Vec<File> {
        let file = |(path, text): &(String, String)| File { path: path.into(), text: text.clone() };
        match self.catalogue.text(outermost(&entry.name)) {
            Some(text) if entry.sources.is_empty() && !entry.is_compiled => {
                text.reading(
                    &Vec::from_iter(self.catalogue.texts().copied()),
                    self.catalogue.problems,
                )
                .files
            }
            _ => entry.sources.iter().map(file).collect(),
        }
    }

    /// The algorithm that a recording is of: from a file that was given, or else a compiled one.
    pub(crate) fn recorded(&self, name: &str) -> Result<&Entry, Failure> {
        self.read.iter().find(|e| e.name == name).map_or_else(|| self.find(name), Ok)
    }

    /// Adds the algorithms of a file, or only the one called `wanted`.
    pub(crate) fn add_read(
        &mut self,
        read: &[(Algorithm, Place)],
        wanted: Option<&str>,
        sources: &[(String, String)],
    ) {
        let entry = |(algorithm, place): &(Algorithm, Place)| Entry {
            file: Some(place.clone()),
            sources: sources.to_vec(),
            ..Entry::interpreted(algorithm)
        };
        for own in read.iter().filter(|(it, _)| wanted.is_none_or(|name| it.name == name)) {
            let signatures = objects::signatures(&own.0);
            let is_its_object = |(other, _): &&(Algorithm, Place)| {
                Signature::of(other).is_some_and(|signature| signatures.contains(&signature))
            };
            let object = read.iter().find(is_its_object).map(entry).map(Arc::new);
            self.read.push(Entry { object, ..entry(own) });
        }
    }

    /// As [`Registry::named`], without the objects that the named algorithms replicate.
    pub(crate) fn protocols(&self, words: &[String]) -> Result<Vec<&Entry>, Failure> {
        Ok(without_replicated_objects(self.named(words)?))
    }

    /// The algorithms that these words mean: a name means one, a file all that are in it.
    pub(crate) fn named(&self, words: &[String]) -> Result<Vec<&Entry>, Failure> {
        let mut found = vec![];
        for word in words {
            if let Some((outer, field)) = split_component(word) {
                found.push(self.component(outer, field)?);
                continue;
            }

            let before = found.len();
            found.extend(
                self.read.iter().filter(|e| e.file.as_ref().is_some_and(|file| file.word == *word)),
            );
            if found.len() == before {
                found.push(self.find(word)?);
            }
        }
        Ok(found)
    }

    fn component(&self, outer: &str, field: &str) -> Result<&Entry, Failure> {
        let all =
            Vec::from_iter(self.named(&[outer.into()])?.into_iter().flat_map(Entry::components));
        let mut matching = all.iter().filter(|entry| entry.name.ends_with(&format!("@{field}")));
        if let (Some(only), None) = (matching.next(), matching.next()) {
            return Ok(only);
        }

        let known = Vec::from_iter(all.iter().map(|entry| entry.argument())).join(" or ");
        let help = if all.is_empty() { "it has none".into() } else { format!("write {known}") };
        Err(Failure::usage(format!("{outer}: expected one component in `{field}`: {help}")))
    }

    /// The one algorithm that this word means, to be run.
    pub(crate) fn running(&self, word: &str) -> Result<&Entry, Failure> {
        let found = self.protocols(&[word.to_string()])?;
        let [entry] = found.as_slice() else {
            let names: Vec<&str> = found.iter().map(|entry| entry.argument()).collect();
            return Err(Failure::usage(format!(
                "{word}: expected one algorithm, found several: write {}",
                names.join(" or ")
            )));
        };
        entry.cannot_run().map_or(Ok(entry), |why| Err(Failure::usage(why)))
    }

    /// The algorithms.
    pub fn entries(&self) -> &[Entry] {
        &self.entries
    }

    /// The algorithms that are not wrong variants.
    pub fn right(&self) -> impl Iterator<Item = &Entry> {
        self.entries.iter().filter(|e| e.wrong.is_none())
    }

    /// What `demo` runs: what was registered for it, else a check and a cluster of each algorithm.
    pub(crate) fn demos(&self) -> Vec<Vec<String>> {
        let owned = |words: &[&str]| words.iter().map(|w| w.to_string()).collect::<Vec<_>>();
        if !self.catalogue.demos.is_empty() {
            return self
                .catalogue
                .demos
                .iter()
                .map(|line| line.split(' ').map(String::from).collect())
                .collect();
        }
        without_replicated_objects(self.right().collect())
            .into_iter()
            .flat_map(|e| [owned(&["check", &e.name]), owned(&["cluster", &e.name])])
            .collect()
    }

    /// An error of the registry itself: a text that could not be read.
    pub fn error(&self) -> Option<Failure> {
        self.errors.first().map(|e| Failure::usage(format!("an algorithm has no description: {e}")))
    }

    /// The algorithm called `name`, or the nearest names.
    pub fn find(&self, name: &str) -> Result<&Entry, Failure> {
        if let Some(entry) = self.entries.iter().find(|e| e.name == name) {
            return Ok(entry);
        }
        let mut near: Vec<(f64, &str)> = self
            .entries
            .iter()
            .map(|e| (strsim::jaro_winkler(name, &e.name), e.name.as_str()))
            .collect();
        near.sort_by(|a, b| b.0.total_cmp(&a.0));
        let near: Vec<&str> =
            near.iter().take(3).filter(|(score, _)| *score > 0.6).map(|(_, name)| *name).collect();
        let hint = if near.is_empty() {
            format!("`{} list` shows all", crate::show::program())
        } else {
            format!("did you mean {}?", near.join(", "))
        };
        Err(Failure::usage(format!("unknown algorithm `{name}`: {hint}")))
    }
}

/// The entries without the objects that others among them replicate.
pub(crate) fn without_replicated_objects(mut entries: Vec<&Entry>) -> Vec<&Entry> {
    let objects = Vec::from_iter(entries.iter().filter_map(|entry| entry.object.as_deref()));
    entries.retain(|entry| objects.iter().all(|object| object.name != entry.name));
    entries
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_build_that_wraps_is_noticed() {
        assert!(Registry::new().built_like(|zero| zero.wrapping_sub(1)).wraps());
        assert!(!Registry::new().built_like(|zero| zero.checked_sub(1).expect("overflow")).wraps());
    }
}
