//! Compares the reader and the evaluator with rustc on random algorithms.
//!
//! The sources that the reader accepts become the modules of one program (`rustc`). That program
//! links this crate and compares each compiled algorithm with the reader's (`driver`, `probe`). The
//! sources that the reader refuses are only type-checked.

pub mod driver;
#[allow(unreachable_pub, reason = "an algorithm, as users write one")]
pub mod probe;
mod rustc;

pub use rustc::{Compiler, CompilerError};

use crate::dice::Dice;
use crate::mistake::inject_mistake;
use crate::panics::guarded;
use crate::reading::read;
use crate::rewrite::Rewrite;
use crate::synthesize::{Profile, synthesize};
use crate::tree::Source;
use serde::{Deserialize, Serialize};
use std::fmt;

/// One seed in this many gets a type error.
const SEEDS_PER_MISTAKE: u64 = 7;

/// The source of a seed: a random algorithm after up to three rewrites, sometimes with a type
/// error.
pub fn source(seed: u64) -> Source {
    let (mut source, _) = synthesize(seed, Profile::Broad);
    let dice = &mut Dice::new(!seed);
    for _ in 0..dice.below(4) {
        source = Rewrite::random(&source, dice).1;
    }
    if seed % SEEDS_PER_MISTAKE == SEEDS_PER_MISTAKE - 1 {
        inject_mistake(&mut source, dice);
    }
    source
}

/// The result for one source.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub enum Outcome {
    /// Both accept the source, and every call had the same result.
    Agree {
        /// The calls that were compared.
        calls: usize,
        /// Those of them that panic in the compiled code.
        panics: usize,
    },
    /// rustc and the reader refuse the source. This is rustc's first error.
    BothRefuse(String),
    /// rustc accepts the source and the reader refuses it with this error. No wrong verdict can
    /// follow.
    ReaderRefuses(String),
    /// rustc and the reader accept the source, and `describe` refuses it with this error. No wrong
    /// verdict can follow.
    MacrosRefuse(String),
    /// A defect, with its details.
    Disagree(Disagreement, String),
}

/// The kinds of defect.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Serialize, Deserialize)]
pub enum Disagreement {
    /// The reader accepts a source that rustc refuses.
    OnlyReaderAccepts,
    /// The macros and the reader describe different algorithms.
    Description,
    /// A function has another result in the evaluator than in compiled code.
    Result,
    /// The reader or the evaluator panics, or the program that compares them crashes.
    Crash,
}

impl fmt::Display for Disagreement {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Disagreement::OnlyReaderAccepts => "the reader accepts what rustc refuses",
            Disagreement::Description => "the macros and the reader describe different algorithms",
            Disagreement::Result => "the evaluator and the compiled code differ",
            Disagreement::Crash => "a tool crashes",
        })
    }
}

/// The outcome for each of these files. Each has to call its state `Case`.
///
/// # Errors
/// If rustc cannot be run, or fails for a reason that is in none of the files.
pub fn compare(compiler: &Compiler, texts: &[String]) -> Result<Vec<Outcome>, CompilerError> {
    let readings: Vec<_> = texts.iter().map(|text| guarded(|| read(text).map(drop))).collect();
    let (accepted, refused): (Vec<usize>, Vec<usize>) =
        (0..texts.len()).partition(|k| readings[*k] == Ok(Ok(())));
    let select = |indices: &[usize]| indices.iter().map(|k| texts[*k].as_str()).collect::<Vec<_>>();
    let mut ran = compiler.run(&select(&accepted))?.into_iter();
    let mut checked = compiler.type_check(&select(&refused))?.into_iter();
    let outcome = |reading: Result<Result<(), String>, String>| match reading {
        Ok(Ok(())) => {
            let ran = ran.next().expect("`run` answers for each file");
            ran.unwrap_or_else(|error| Outcome::Disagree(Disagreement::OnlyReaderAccepts, error))
        }
        refusal => match (refusal, checked.next().expect("`type_check` answers for each file")) {
            (Err(panic), _) => {
                Outcome::Disagree(Disagreement::Crash, format!("the reader: {panic}"))
            }
            (Ok(Err(error)), Ok(())) => Outcome::ReaderRefuses(error),
            (Ok(_), checked) => Outcome::BothRefuse(checked.err().unwrap_or_default()),
        },
    };
    Ok(readings.into_iter().map(outcome).collect())
}
