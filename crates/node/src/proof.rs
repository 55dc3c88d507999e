//! Proof records: `prove` writes one, and a service compares it with the algorithm that it links.
//! They guard against mistakes, not against forgery.
//!
//! For example, a record of `Raft<u64>` covers `Raft<Batches>`, but not after an edit of a round or
//! of the specification.

mod arguments;
mod object;
mod outdated;
mod source;
mod text;

pub use object::{BrokenClaim, ProvedObject, check_object};
pub use outdated::Outdated;
pub use text::{FormatError, Records};

use heardof_core::Datum;
use heardof_core::ir::inflow::Inflow;
use heardof_core::ir::size_limits::{SizeLimits, TooLarge};
use heardof_core::ir::typed::Typed;
use heardof_core::ir::{Algorithm, SpecKind};
use heardof_core::value::digest_bytes;
use outdated::PROVER_VERSION;
use source::{Generic, Spelling};
use std::collections::BTreeSet;
use std::fmt;

/// The result of `prove` for one algorithm.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
#[non_exhaustive]
pub struct Record {
    /// The name of the algorithm.
    pub algorithm: String,
    /// The command that renews the record.
    pub command: String,
    /// The parameters that the proof has fixed, with their values as text.
    pub parameters: Vec<(String, String)>,
    /// The proved functions of the specification. There are none after a failed proof.
    pub proved: Vec<String>,
    /// What the proof assumes, for readers. The digest covers the functions that state it.
    pub assumptions: Vec<String>,
    /// The properties that hold only in lock-step, for readers.
    pub lock_step: Vec<String>,
    /// The invariants of an object that the proof has added to its source, as text of the IR.
    pub inferred: Vec<String>,
    /// For readers, too: it depends on the type arguments, and omits the specification.
    fingerprint: u64,
    digest: u64,
    generics: Vec<Generic>,
    /// The digests of the declarations around the proved source. A record of 0.1.4 has none.
    surroundings: Option<Surroundings>,
    /// The version of the prover's rules. A record from before 0.2.0 has none.
    prover: Option<u8>,
}

/// The rules by which `prove` lists the surroundings.
const SURROUNDINGS_VERSION: u8 = 3;

#[derive(Clone, PartialEq, Eq, Debug)]
struct Surroundings {
    /// Of the rules by which they were listed, from 1.
    version: u8,
    digests: BTreeSet<u64>,
}

impl Surroundings {
    fn of(algorithm: &Algorithm) -> Surroundings {
        let digests = declarations(algorithm).map(|(_, declaration)| digest_of(declaration));
        Surroundings { version: SURROUNDINGS_VERSION, digests: digests.collect() }
    }

    /// A declaration around `algorithm` that they would list, and do not.
    fn find_new<'a>(&self, algorithm: &'a Algorithm) -> Option<&'a str> {
        let covered = declarations(algorithm).filter(|(since, _)| *since <= self.version);
        covered
            .map(|(_, it)| it)
            .find(|declaration| !self.digests.contains(&digest_of(declaration)))
    }
}

/// The declarations around `algorithm`, each after the first version that lists it.
fn declarations(algorithm: &Algorithm) -> impl Iterator<Item = (u8, &str)> {
    algorithm.surroundings.0.iter().map(|line| match line.split_once("| ") {
        Some((mark, declaration)) if let Ok(since) = mark.parse() => (since, declaration),
        _ => (1, line.as_str()),
    })
}

/// Why an algorithm does not count as proved.
#[derive(Clone, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub struct Unproved {
    /// The name of the algorithm.
    pub algorithm: String,
    /// What is missing.
    pub cause: Cause,
    /// The command that renews its record, if it has one.
    pub command: Option<String>,
}

/// What an [`Unproved`] algorithm lacks.
#[derive(Clone, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub enum Cause {
    /// The program passes no record.
    NoRecord,
    /// The record cannot be parsed.
    Unreadable(FormatError),
    /// The record is about other algorithms.
    NotListed,
    /// The source has changed since the proof.
    Edited,
    /// The source has changed, or this type parameter has another argument than in the proof.
    TypeArgument(String),
    /// The proof covers only this value of a parameter, such as `f=1`.
    Parameter(String),
    /// A number in the parameters is larger than the proof assumes.
    LargeParameter(TooLarge),
    /// The last proof of this source has failed.
    Failed,
    /// The record does not list this property as proved.
    Property(String),
    /// This declaration of ordinary Rust was not beside the proved source, and may change what a
    /// name in the algorithm means.
    Declaration(String),
    /// The compiled object has no text to compare, for this reason.
    Undescribed(String),
}

impl Record {
    /// The record of `algorithm`, with nothing proved yet.
    pub fn new(algorithm: &Algorithm, command: String) -> Record {
        let (digest, generics) = source::identify(algorithm);
        Record {
            algorithm: algorithm.name.clone(),
            command,
            fingerprint: algorithm.fingerprint(),
            digest,
            generics,
            surroundings: Some(Surroundings::of(algorithm)),
            prover: Some(PROVER_VERSION),
            ..Record::default()
        }
    }

    /// Whether it was made for this source, with type arguments that cover those of `algorithm`.
    pub fn is_about(&self, algorithm: &Algorithm) -> bool {
        self.check_source(algorithm).is_ok()
    }

    fn check_source(&self, algorithm: &Algorithm) -> Result<(), Cause> {
        let Some(known) = &self.surroundings else {
            return source::compare(algorithm, Spelling::Written, self.digest, &self.generics);
        };
        source::compare(algorithm, Spelling::Inferred, self.digest, &self.generics)?;

        // A declaration that is gone captures no name, and the digest has what the names mean now.
        let new = known.find_new(algorithm);
        new.map_or(Ok(()), |declaration| Err(Cause::Declaration(declaration.into())))
    }

    fn check(&self, algorithm: &Algorithm, parameters: &Datum) -> Result<(), Cause> {
        self.check_source(algorithm)?;
        if self.proved.is_empty() {
            return Err(Cause::Failed);
        }

        for (name, value) in &self.parameters {
            if parameters.field(name).map(Datum::to_string).as_ref() != Some(value) {
                return Err(Cause::Parameter(format!("{name}={value}")));
            }
        }

        // A service recognises its claims by their form, under any name. So it demands all.
        let is_claim = |kind: &SpecKind| match kind {
            SpecKind::Invariant(_) => algorithm.is_object(),
            kind => *kind == SpecKind::Property,
        };
        let mut properties = algorithm.specs.iter().filter(|spec| is_claim(&spec.kind));
        let open = properties.find(|property| !self.proved.contains(&property.name));
        open.map_or(Ok(()), |property| Err(Cause::Property(property.name.clone())))
    }
}

fn digest_of(declaration: &str) -> u64 {
    digest_bytes(declaration.as_bytes())
}

/// Succeeds if the `given` records, or those of the `catalogue`, prove all properties of `algorithm`
/// with these parameters. The result says whether that record should be renewed.
///
/// # Errors
/// What the given records lack.
pub fn check(
    algorithm: &Algorithm,
    parameters: &Datum,
    given: Option<&[u8]>,
    catalogue: &str,
) -> Result<Option<Outdated>, Unproved> {
    let unproved = |cause, command| Unproved { algorithm: algorithm.name.clone(), cause, command };
    let check_in = |bytes| {
        let records =
            Records::parse(bytes).map_err(|error| unproved(Cause::Unreadable(error), None))?;
        let record = records.get(&algorithm.name).ok_or(unproved(Cause::NotListed, None))?;
        let checked = record.check(algorithm, parameters);
        checked.map_err(|cause| unproved(cause, Some(record.command.clone())))?;
        Ok(Outdated::of(record, algorithm))
    };

    // An edited copy of a catalogue's algorithm has its name, and is as unknown as any other.
    let outdated = check_in(catalogue.as_bytes())
        .or_else(|_| given.map_or(Err(unproved(Cause::NoRecord, None)), check_in))?;

    if *parameters != Datum::Unit {
        let typed = Typed::new(algorithm).expect("assembly has checked its types");
        let checked = SizeLimits::of(&typed).check(Inflow::Parameters, parameters);
        checked.map_err(|why| unproved(Cause::LargeParameter(why), None))?;
    }
    Ok(outdated)
}

impl Unproved {
    /// Why a service does not start, unless it allows experiments. `None` without a record: a runtime
    /// then warns, and a log decides by the orderings that it has already run.
    pub fn refusal(&self) -> Option<String> {
        (self.cause != Cause::NoRecord)
            .then(|| format!("{self}; for an experiment, set `Builder::allow_unproved`"))
    }
}

impl fmt::Display for Unproved {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Unproved { algorithm, cause, command } = self;
        write!(f, "{algorithm} is not known to be proved: {cause}; ")?;

        let command = command.as_deref().unwrap_or("heardof prove FILE --record");
        match cause {
            Cause::NoRecord => write!(f, "run `{command}`, and pass the file to `Builder::proof`"),
            Cause::Undescribed(_) => f.write_str(
                "write `#[pure]` above its `impl Sequential`, and above each `impl` and function \
                 that this calls",
            ),
            Cause::LargeParameter(_) => f.write_str("choose smaller parameters"),
            _ => write!(f, "run `{command}` in its crate until it succeeds, and build again"),
        }
    }
}

impl std::error::Error for Unproved {}

impl fmt::Display for Cause {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Cause::NoRecord => f.write_str("the program has no proof record for it"),
            Cause::Unreadable(error) => write!(f, "its proof record is unreadable ({error})"),
            Cause::NotListed => f.write_str("the proof record does not list it"),
            Cause::Edited => f.write_str("its source has changed since the proof"),
            Cause::Declaration(text) => {
                write!(
                    f,
                    "its source has changed since the proof, which has not seen `{text:.100}`"
                )
            }
            Cause::TypeArgument(name) => write!(
                f,
                "its source has changed since the proof, or the proof does not cover this type as \
                 `{name}`"
            ),
            Cause::Parameter(value) => write!(f, "its proof covers only `{value}`"),
            Cause::LargeParameter(why) => why.fmt(f),
            Cause::Undescribed(why) => write!(f, "the tools cannot read its compiled code ({why})"),
            Cause::Failed => f.write_str("its last proof has failed"),
            Cause::Property(name) => write!(f, "its proof record lacks the claim `{name}`"),
        }
    }
}
