//! A number becomes a text: the same one every time.

use crate::dice::Dice;
use crate::generate::generate;
use crate::mutate::mutate;
use crate::ordinary;
use crate::reading::read;
use crate::sieve::sieve;
use heardof_core::ir::Algorithm;
use std::ops::Range;
use std::path::{Path, PathBuf};

/// Texts to begin with.
#[derive(Clone, Default, Debug)]
pub struct Sources {
    texts: Vec<(PathBuf, String)>,
    generators: Generators,
}

/// Which generators the seeds go to.
#[derive(Clone, Copy, Default, PartialEq, Eq, Debug)]
enum Generators {
    #[default]
    Mixed,
    Ordinary,
    Loops,
}

/// A text, and where it comes from.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Case {
    /// The file that it is a mutant of; none: it is made up.
    pub of: Option<PathBuf>,
    /// The file.
    pub text: String,
}

/// A case that can be read.
#[derive(Clone, Debug)]
pub struct Drawn {
    /// Its number.
    pub seed: u64,
    /// The text, and where it comes from.
    pub case: Case,
    /// What the text says.
    pub algorithm: Algorithm,
}

/// How many texts are judged together: they share a solver.
const TOGETHER: usize = 16;

impl Sources {
    /// The algorithms in these folders that need no other file, in the order of their names.
    ///
    /// # Errors
    /// If a folder cannot be read.
    pub fn of(folders: &[PathBuf]) -> std::io::Result<Sources> {
        let mut texts = vec![];
        for folder in folders {
            let entries = std::fs::read_dir(folder)?
                .map(|entry| entry.map(|entry| entry.path()))
                .collect::<Result<Vec<_>, _>>()?;
            let files =
                entries.into_iter().filter(|path| path.extension().is_some_and(|end| end == "rs"));
            for path in files {
                let text = std::fs::read_to_string(&path)?;
                texts.push((path, text));
            }
        }
        Ok(Sources::readable(texts))
    }
    /// Those of the catalogue, wrong variants included.
    pub fn of_the_catalogue() -> Sources {
        let folder = folder("algorithms/src");
        Sources::readable(
            heardof_algorithms::TEXTS
                .iter()
                .map(|(name, text)| (folder.join(format!("{name}.rs")), (*text).into())),
        )
    }
    /// The texts of this project that say most: the catalogue, and what tools were wrong about
    /// before.
    ///
    /// # Errors
    /// If the folder of the latter cannot be read.
    pub fn of_the_project() -> std::io::Result<Sources> {
        let mut sources = Sources::of_the_catalogue();
        sources.texts.extend(Sources::of(&[folder("testdata/soundness")])?.texts);
        sources.texts.sort();
        Ok(sources)
    }
    /// Only sources in [`ordinary`] Rust. Otherwise one seed in three has such a source.
    pub fn ordinary() -> Sources {
        Sources { texts: vec![], generators: Generators::Ordinary }
    }
    /// Only sources of [`ordinary::loops`].
    pub fn loops() -> Sources {
        Sources { texts: vec![], generators: Generators::Loops }
    }
    fn readable(texts: impl IntoIterator<Item = (PathBuf, String)>) -> Sources {
        let mut texts: Vec<_> = texts.into_iter().filter(|(_, text)| read(text).is_ok()).collect();
        texts.sort();
        Sources { texts, generators: Generators::Mixed }
    }
    /// The next texts to judge together, taken from the front of `seeds`; none when these are used
    /// up.
    pub fn batch(&self, seeds: &mut Range<u64>) -> Vec<Drawn> {
        let drawn = |seed| {
            let case = self.case(seed)?;
            let algorithm = read(&case.text).ok()?;
            Some(Drawn { seed, case, algorithm })
        };
        seeds.filter_map(drawn).take(TOGETHER).collect()
    }
    /// The text with this number; none where what was drawn cannot be read.
    pub fn case(&self, seed: u64) -> Option<Case> {
        if self.generators == Generators::Loops {
            return Some(Case { of: None, text: ordinary::loops::source(seed) });
        }
        if self.generators == Generators::Ordinary || seed % 3 == 2 {
            return Some(Case { of: None, text: ordinary::source(seed) });
        }
        let dice = &mut Dice::new(seed);
        // They have more conditions than texts that are made up, and take most of the time all the
        // same.
        if !self.texts.is_empty() && dice.percent(12) {
            let (path, text) = dice.one_of(&self.texts);
            return Some(Case { of: Some(path.clone()), text: mutate(text, dice)? });
        }
        let mut text = generate(dice);
        read(&text).ok()?;
        // What is false shows provers that believe too much, and takes them little time.
        if dice.percent(40) {
            text = sieve(text, dice);
        }
        if dice.percent(30) {
            text = mutate(&text, dice)?;
        }
        Some(Case { of: None, text })
    }
}

fn folder(name: &str) -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("../..").join(name)
}
