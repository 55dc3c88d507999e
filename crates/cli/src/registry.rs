//! The algorithms that a command line knows, each with its types erased.

mod entry;

pub use entry::{Entry, Known, Place};
pub(crate) use entry::{outermost, parts, quoted, split_component};

use crate::Failure;
use crate::text::{Lazy, Text};
use crate::typed::Benched;
use heardof_core::describe::DescribeError;
use heardof_core::ir::Algorithm;
use heardof_core::value::digest_bytes;
use heardof_core::{Described, Machine, Native};
use heardof_reader::File;
use std::fmt;
use std::path::Path;
use std::sync::OnceLock;

/// The algorithms of a command line, in the order they were added, and what `demo` shows of them.
#[derive(Default)]
pub struct Registry {
    entries: Vec<Entry>,
    demos: Vec<&'static [&'static str]>,
    reasons: Vec<(&'static str, &'static str)>,
    gaps: Vec<(&'static str, &'static str)>,
    ways: &'static str,
    listing: &'static str,
    errors: Vec<DescribeError>,
    benched: Vec<Benched>,
    wraps: bool,
    /// Those that were read from files, apart from the others: `--all` does not mean them.
    read: Vec<Entry>,
    problems: &'static str,
    texts: Vec<Text>,
}

impl fmt::Debug for Registry {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_list().entries(&self.entries).finish()
    }
}

const WRONG: &str = "this is a wrong variant, kept as test data for `check` and `prove`: it \
                     cannot be run or simulated";

impl Registry {
    /// No algorithm.
    pub fn new() -> Self {
        Self::default()
    }

    /// Tells how the algorithms were compiled: `probe` is `|zero| zero - 1`, written in the crate
    /// that has them. Where that does not panic the build has no overflow checks, and `check`
    /// refuses to run compiled functions that might wrap unnoticed.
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
    pub fn wraps(&self) -> bool {
        self.wraps
    }

    /// Adds an algorithm under the name of its type in snake case.
    #[must_use]
    pub fn with<P: Described>(self) -> Self {
        self.add::<P>(None, Box::new(crate::typed::Of::<P>::default()))
    }

    /// Adds algorithms that are not compiled. Add the problems that they inherit first:
    /// [`Registry::with_problems`].
    #[must_use]
    pub fn with_texts(mut self, texts: &'static [Text]) -> Self {
        self.texts.extend(texts);
        for text in texts {
            let program = Lazy::of(*text, texts, self.problems);
            let (machine, typed) = (Box::new(program.clone()), Box::new(program));
            self.entries.push(Entry {
                name: text.name.into(),
                wrong: text.wrong,
                machine,
                typed,
                file: None,
                sources: vec![],
                is_compiled: false,
                known: OnceLock::new(),
                components: OnceLock::new(),
                derived: None,
            });
            self.reasons.extend((!text.reasons.is_empty()).then_some((text.name, text.reasons)));
            self.gaps.extend(text.gap.map(|why| (text.name, why)));
        }
        self
    }

    /// Adds a module of `heardof_algorithms` that files may use. It has only a generic algorithm,
    /// which no command takes without type arguments.
    #[must_use]
    pub fn with_generic(mut self, text: Text) -> Self {
        self.texts.push(text);
        self
    }

    /// Adds an algorithm for checker and prover only: `why` is what `simulate`, `cluster` and `run`
    /// say of it.
    #[must_use]
    pub fn with_text<P: Described>(self, why: &'static str) -> Self {
        self.add::<P>(None, Box::new(crate::typed::Unsimulated(why)))
    }

    /// Adds a wrong variant of an algorithm, and says what is wrong with it. It is checked and
    /// proved, and neither run nor simulated: that would take longer to compile than all the rest.
    /// `list` shows it apart, and `--all` leaves it out.
    #[must_use]
    pub fn with_wrong<P: Described>(self, why: &'static str) -> Self {
        self.add::<P>(Some(why), Box::new(crate::typed::Unsimulated(WRONG)))
    }

    /// The same, simulated and run too.
    #[must_use]
    pub fn with_wrong_simulated<P: Described>(self, why: &'static str) -> Self {
        self.add::<P>(Some(why), Box::new(crate::typed::Of::<P>::default()))
    }

    /// Adds a command line to what `demo` runs, such as `&["check", "one_third_rule"]`.
    #[must_use]
    pub fn with_demo(mut self, command: &'static [&'static str]) -> Self {
        self.demos.push(command);
        self
    }

    /// Adds the written reasons of the mutants of an algorithm that survive: lines
    /// `<mutant id> = <reason>`.
    #[must_use]
    pub fn with_reasons(mut self, algorithm: &'static str, text: &'static str) -> Self {
        self.reasons.push((algorithm, text));
        self
    }

    /// Says why an algorithm is not proved for every n yet, and what was checked instead: `list`
    /// shows it, and `prove --all` leaves it out and says so.
    #[must_use]
    pub fn with_gap(mut self, algorithm: &'static str, why: &'static str) -> Self {
        self.gaps.push((algorithm, why));
        self
    }

    /// Why an algorithm is not proved for every n, if it is not.
    pub fn gap(&self, algorithm: &str) -> Option<&'static str> {
        self.gaps.iter().find(|(name, _)| *name == algorithm).map(|(_, why)| *why)
    }

    /// What `prove` tries first: the file that `prove --ways` wrote.
    #[must_use]
    pub fn with_ways(mut self, text: &'static str) -> Self {
        self.ways = text;
        self
    }

    /// That file; empty if there is none.
    pub fn ways(&self) -> &'static str {
        self.ways
    }

    /// Gives `list` the rows that [`Registry::current_listing`] has returned, so that it reads no
    /// algorithm. It ignores them if a text has changed since.
    #[doc(hidden)]
    #[must_use]
    pub fn with_listing(mut self, text: &'static str) -> Self {
        self.listing = text;
        self
    }

    /// That text; empty if there is none.
    pub(crate) fn listing(&self) -> &'static str {
        self.listing
    }

    /// Identifies the embedded algorithms and problems.
    pub(crate) fn digest_of_texts(&self) -> u64 {
        let parts =
            self.texts.iter().flat_map(|text| [text.name, text.text]).chain([self.problems]);
        let digests = parts.flat_map(|part| digest_bytes(part.as_bytes()).to_le_bytes());
        digest_bytes(&Vec::from_iter(digests))
    }

    /// Adds an algorithm to those that `bench` puts under load.
    #[must_use]
    pub fn with_bench(mut self, benched: Benched) -> Self {
        self.benched.push(benched);
        self
    }

    /// The algorithms that can be put under load.
    pub fn benched(&self) -> &[Benched] {
        &self.benched
    }

    /// The reasons of an algorithm; empty if none were added.
    pub fn reasons(&self, algorithm: &str) -> &'static str {
        self.reasons.iter().find(|(name, _)| *name == algorithm).map_or("", |(_, text)| text)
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
    #[must_use]
    pub fn with_problems(mut self, text: &'static str) -> Self {
        self.problems = text;
        self
    }

    /// That text.
    pub(crate) fn problems(&self) -> &'static str {
        self.problems
    }

    /// The text of an embedded algorithm, if `path` is its module in the catalogue.
    pub(crate) fn module(&self, path: &Path) -> Option<&'static str> {
        let file = path.strip_prefix(heardof_reader::CATALOGUE).ok()?.to_str()?;
        let name = file.strip_suffix(".rs")?;
        self.texts
            .iter()
            .find(|text| text.name == name && text.wrong.is_none())
            .map(|text| text.text)
    }

    /// The files of an algorithm. A compiled one has none.
    pub(crate) fn files(&self, entry: &Entry) -> Vec<File> {
        let file = |(path, text): &(String, String)| File { path: path.into(), text: text.clone() };
        match self.texts.iter().find(|text| text.name == outermost(&entry.name)) {
            Some(text) if entry.sources.is_empty() && !entry.is_compiled => {
                text.reading(&self.texts, self.problems).files
            }
            _ => entry.sources.iter().map(file).collect(),
        }
    }

    /// The algorithm that a recording is of: from a file that was given, or else a compiled one.
    pub(crate) fn recorded(&self, name: &str) -> Result<&Entry, Failure> {
        self.read.iter().find(|e| e.name == name).map_or_else(|| self.find(name), Ok)
    }

    /// Adds an algorithm that was read from a file.
    pub(crate) fn add_read(
        &mut self,
        algorithm: Algorithm,
        file: Place,
        sources: Vec<(String, String)>,
    ) {
        let text = Lazy::read(&algorithm);
        self.read.push(Entry {
            name: algorithm.name,
            wrong: None,
            machine: Box::new(text.clone()),
            typed: Box::new(text),
            file: Some(file),
            sources,
            is_compiled: false,
            known: OnceLock::new(),
            components: OnceLock::new(),
            derived: None,
        });
    }

    /// The algorithms that these words mean: a name means one, a file all that are in it.
    pub fn named(&self, words: &[String]) -> Result<Vec<&Entry>, Failure> {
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
    pub fn running(&self, word: &str) -> Result<&Entry, Failure> {
        let found = self.named(&[word.to_string()])?;
        let [entry] = found.as_slice() else {
            let names: Vec<&str> = found.iter().map(|entry| entry.argument()).collect();
            return Err(Failure::usage(format!(
                "{word}: expected one algorithm, found several: write {}",
                names.join(" or ")
            )));
        };
        entry.cannot_run().map_or(Ok(entry), |why| Err(Failure::usage(why)))
    }

    fn add<P: Described>(
        mut self,
        wrong: Option<&'static str>,
        typed: Box<dyn crate::typed::Typed>,
    ) -> Self {
        match Native::<P>::new() {
            Ok(native) => {
                let name = native.algorithm().name.clone();
                self.entries.push(Entry {
                    name,
                    wrong,
                    machine: Box::new(native),
                    typed,
                    file: None,
                    sources: vec![],
                    is_compiled: true,
                    known: OnceLock::new(),
                    components: OnceLock::new(),
                    derived: None,
                });
            }
            Err(error) => self.errors.push(error),
        }
        self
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
    pub fn demos(&self) -> Vec<Vec<String>> {
        let owned = |words: &[&str]| words.iter().map(|w| w.to_string()).collect::<Vec<_>>();
        if !self.demos.is_empty() {
            return self.demos.iter().map(|d| owned(d)).collect();
        }
        self.right()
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

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_build_that_wraps_is_noticed() {
        assert!(Registry::new().built_like(|zero| zero.wrapping_sub(1)).wraps());
        assert!(!Registry::new().built_like(|zero| zero.checked_sub(1).expect("overflow")).wraps());
    }
}
