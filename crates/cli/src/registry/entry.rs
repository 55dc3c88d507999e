//! One algorithm of the registry, and what commands derive from it.
//!
//! Example: `prove` derives from `consensus_commit` an entry with contracts, and the entry
//! `consensus_commit@consensus` for its component.

use crate::Failure;
use heardof_core::ir::Component;
use heardof_core::ir::components::standalone;
use heardof_core::ir::{Algorithm, Function, Pos, SpecKind, SpecText, adversary, objects};
use heardof_core::machine::Compiled;
use heardof_core::typed::Typed;
use heardof_core::{Datum, Interpreted};
use heardof_drivers::text::Lazy;
use heardof_drivers::typed::{self, Fixed};
use std::fmt;
use std::ops::Deref;
use std::sync::{Arc, OnceLock};

/// What follows the `@` in the name of the object of a generic algorithm.
const OBJECT: &str = "apply";

/// An algorithm of the registry.
pub struct Entry {
    /// Its name on the command line.
    pub name: String,
    /// `Some(why)`: a wrong variant, kept as test data, with what is wrong with it and where it was
    /// published.
    pub wrong: Option<&'static str>,
    /// The compiled algorithm, or the program of its text.
    pub machine: Box<dyn Compiled>,
    /// Everything that needs its types.
    pub typed: Box<dyn typed::Typed>,
    /// The file that it was read from, if it was not compiled.
    pub(crate) file: Option<Place>,
    /// The names and texts of all files that were read for it.
    pub(crate) sources: Vec<(String, String)>,
    /// Whether its machine runs compiled functions.
    pub(crate) is_compiled: bool,
    /// The entry of its `Sequential` object, if that has claims.
    pub(super) object: Option<Arc<Entry>>,
    pub(super) known: OnceLock<Known>,
    pub(super) components: OnceLock<Vec<Entry>>,
    /// If a command has derived it from an entry of the registry.
    pub(super) derived: Option<Derived>,
}

/// What a derived entry keeps of its origin, and how it differs.
pub(super) struct Derived {
    digest: String,
    argument: String,
    fixed: Vec<(String, Datum)>,
    /// The object of its origin, if it has [an unknown one](objects::split) instead.
    object: Option<Algorithm>,
    /// The algorithm as it is written, if the prover takes one with other code in its rounds.
    written: Option<Algorithm>,
}

/// What is known of an algorithm once its text is read. It reads as fields of [`Entry`].
#[derive(Debug)]
pub struct Known {
    /// A digest of what runs: processes and traces of another one refuse each other.
    pub fingerprint: u64,
}

impl Deref for Entry {
    type Target = Known;
    fn deref(&self) -> &Known {
        self.known.get_or_init(|| Known { fingerprint: self.machine.algorithm().fingerprint() })
    }
}

impl Entry {
    /// A correct algorithm that is neither compiled nor from a file.
    pub(super) fn new(
        name: String,
        machine: Box<dyn Compiled>,
        typed: Box<dyn typed::Typed>,
    ) -> Entry {
        Entry {
            name,
            wrong: None,
            machine,
            typed,
            file: None,
            sources: vec![],
            is_compiled: false,
            object: None,
            known: OnceLock::new(),
            components: OnceLock::new(),
            derived: None,
        }
    }

    /// An algorithm that the evaluator executes.
    pub(super) fn interpreted(algorithm: &Algorithm) -> Entry {
        let text = Lazy::read(algorithm);
        Entry::new(algorithm.name.clone(), Box::new(text.clone()), Box::new(text))
    }

    /// Identifies the text with everything that is claimed of it, as JSON has it.
    pub fn digest(&self) -> String {
        self.derived.as_ref().map_or_else(
            || format!("{:016x}", self.machine.algorithm().digest()),
            |derived| derived.digest.clone(),
        )
    }

    /// The typed program of its machine.
    pub(crate) fn program(&self) -> Arc<Typed> {
        self.machine.typed_program().expect("an algorithm is type-checked before it is registered")
    }

    /// The entry with another text, for one command. `fixed` are the parameters that `--param` has
    /// fixed in it.
    pub(crate) fn derive(&self, machine: Interpreted, fixed: Vec<(String, Datum)>) -> Entry {
        let options: String = fixed
            .iter()
            .map(|(name, value)| format!(" --param {}", quoted(&format!("{name}={value}"))))
            .collect();
        Entry {
            name: self.name.clone(),
            wrong: self.wrong,
            machine: Box::new(machine),
            typed: self
                .typed
                .fixing(Fixed { parameters: fixed.clone(), ..self.typed.fixed().clone() }),
            file: self.file.clone(),
            sources: self.sources.clone(),
            is_compiled: false,
            object: self.object.clone(),
            known: OnceLock::new(),
            components: OnceLock::new(),
            derived: Some(Derived {
                digest: self.digest(),
                argument: format!("{}{options}", self.argument()),
                fixed,
                object: self.derived.as_ref().and_then(|derived| derived.object.clone()),
                written: self.written().cloned(),
            }),
        }
    }

    /// The entry with more invariants and lemmas.
    pub(crate) fn extended(&self, algorithm: Algorithm) -> Entry {
        let mut entry = self.derive(Interpreted::new(algorithm), vec![]);
        entry.derived.iter_mut().for_each(|derived| derived.fixed = self.fixed().to_vec());
        entry
    }

    /// The entry with an unknown object, if it is generic in one. Its own becomes a component.
    pub(crate) fn generalized(&self) -> Option<Entry> {
        let split = objects::split(self.machine.algorithm())?;
        let mut entry = self.extended(split.general);
        entry.derived.as_mut()?.object = Some(split.object);
        Some(entry)
    }

    /// The same entry, whose rounds were rewritten from those of `origin`.
    pub(crate) fn rewritten_from(mut self, origin: &Entry) -> Entry {
        let written = origin.machine.algorithm();
        self.derived.iter_mut().for_each(|derived| derived.written = Some(written.clone()));
        self
    }

    /// The algorithm from which its rounds were rewritten, if they were.
    pub(crate) fn written(&self) -> Option<&Algorithm> {
        self.derived.as_ref()?.written.as_ref()
    }

    /// The algorithms whose proofs its own needs. Each component is called `outer@field`. The object
    /// of a generic algorithm follows, as `outer@apply`, or under its own name if it has claims.
    pub(crate) fn components(&self) -> &[Entry] {
        let outer = self.machine.algorithm();
        self.components.get_or_init(|| {
            let entry = |component: &Component| {
                let algorithm = standalone(component, outer);
                self.part(&component.field, &algorithm.expect("assembly has checked its types"))
            };
            let object = self.derived.as_ref().and_then(|derived| derived.object.clone());
            let object = object.or_else(|| Some(objects::split(outer)?.object));
            // Without `advance`, the algorithm of the claims takes the same steps.
            let object = object.map(|algorithm| match &self.object {
                Some(claimed) => claimed.extended(claimed.machine.algorithm().clone()),
                None => self.part(OBJECT, &algorithm),
            });
            outer.contracted_components().iter().map(entry).chain(object).collect()
        })
    }

    fn part(&self, name: &str, algorithm: &Algorithm) -> Entry {
        let text = Lazy::read(algorithm);
        let argument = self.argument().split(" --param ").next().unwrap_or_default();
        Entry {
            name: format!("{}@{name}", self.name),
            wrong: None,
            machine: Box::new(text.clone()),
            typed: Box::new(text),
            file: None,
            sources: self.sources.clone(),
            is_compiled: false,
            object: None,
            known: OnceLock::new(),
            components: OnceLock::new(),
            derived: Some(Derived {
                digest: format!("{:016x}", algorithm.digest()),
                argument: format!("{argument}@{name}"),
                fixed: vec![],
                object: None,
                written: None,
            }),
        }
    }

    /// Whether it is one of the texts of the program, as it stands there.
    pub(crate) fn is_embedded(&self) -> bool {
        !self.is_compiled && self.file.is_none() && self.derived.is_none()
    }

    /// Whether it is a component of another entry.
    pub(crate) fn is_component(&self) -> bool {
        self.name.contains('@')
    }

    /// Whether it is an object, with its own claims or as a part of a generic algorithm.
    pub(crate) fn is_object(&self) -> bool {
        self.machine.algorithm().is_object()
            || split_component(&self.name).is_some_and(|(_, name)| name == OBJECT)
    }

    /// The entry for runs with at most `count` late messages.
    pub(crate) fn with_late_messages(&self, count: u8) -> Entry {
        self.extended(adversary::with_late_messages(self.machine.algorithm(), count))
    }

    /// What `check` explores instead if the coordinator is arbitrary, or if the algorithm has late
    /// messages or restarts.
    pub(crate) fn scheduled(&self) -> Result<Option<Entry>, Failure> {
        let machine = heardof_check::coordinators::explored_machine(&*self.machine);
        Ok(machine
            .map_err(|error| Failure::usage(format!("{}: {error}", self.name)))?
            .map(|machine| self.derive(machine, vec![])))
    }

    /// The parameters that `--param` has fixed for `prove`, `certify` or `simulate`.
    pub(crate) fn fixed(&self) -> &[(String, Datum)] {
        self.derived.as_ref().map_or(&[], |derived| &derived.fixed)
    }

    /// What limits a result to these parameters: ` with f = 1 only`, or nothing.
    pub(crate) fn restriction(&self) -> String {
        let each: Vec<String> =
            self.fixed().iter().map(|(name, value)| format!("{name} = {value}")).collect();
        if each.is_empty() { String::new() } else { format!(" with {} only", each.join(", ")) }
    }

    /// Its name above what is found out about it.
    pub fn heading(&self) -> String {
        self.heading_as("read, not compiled")
    }

    /// The same with what was done to its file.
    pub(crate) fn heading_as(&self, done: &str) -> String {
        let file = self.file.as_ref().map(|place| format!(" ({}: {done})", place.users_file()));
        let file = file.unwrap_or_default();
        format!("{}{file}{}", self.name, self.restriction())
    }

    /// Where a function of its specification stands, if it was read from a file. Those that a
    /// problem brings are not in the file: then where the specification takes the problem over.
    pub fn place(&self, function: &str) -> Option<(&str, Pos)> {
        let file = self.file.as_ref()?;
        let spec = self.machine.algorithm().spec(function).filter(|spec| spec.problem.is_none());
        let mut at = Pos::default();
        if let Some(Ok(body)) = spec.map(|spec| &spec.function.body) {
            body.walk(&mut |e| at = if at == Pos::default() { e.at } else { at });
        }
        Some((&file.file, if at == Pos::default() { file.at } else { at }))
    }

    /// Why it cannot take a step: it was read, and a function that has to run is native.
    pub fn missing_text(&self) -> Option<String> {
        let a = self.machine.algorithm();
        let of_rounds = a.rounds.iter().flat_map(|r| [&r.send, &r.update]);
        self.native(
            std::iter::once(&a.init)
                .chain(&a.halted)
                .chain(&a.coordinator)
                .chain(&a.faults)
                .chain(of_rounds),
        )
    }

    /// Why it cannot run in a cluster or in a simulation, where all of its functions are needed but
    /// those that only a proof asks for.
    pub fn cannot_run(&self) -> Option<String> {
        let a = self.machine.algorithm();
        if a.is_object() {
            let help =
                "serve it with `heardof-service`, or name `Replicated<..>` in `heardof::cli!`";
            return Some(format!("{}: an object has no protocol to run; {help}", self.argument()));
        }

        let is_judged = |spec: &&SpecText| {
            matches!(
                spec.kind,
                SpecKind::Initial
                    | SpecKind::Resilience
                    | SpecKind::Safety
                    | SpecKind::Property
                    | SpecKind::Liveness { .. }
            )
        };
        let of_specs = a.specs.iter().filter(is_judged).map(|spec| &spec.function);
        let functions =
            a.rounds.iter().filter_map(|r| r.ready.as_ref()).chain(&a.functions).chain(of_specs);
        self.missing_text().or_else(|| self.native(functions))
    }

    fn native<'a>(&self, mut functions: impl Iterator<Item = &'a Function>) -> Option<String> {
        self.file.as_ref()?;
        let (name, why) = functions.find_map(|f| Some((&f.name, f.body.as_ref().err()?)))?;
        let help = "only a compiled program can run it: see `heardof::cli!`";
        Some(format!(
            "{}: `{name}` is native ({why}), and the file is read, not compiled; {help}",
            self.argument()
        ))
    }

    /// What names it on the command line: its name, or its file.
    pub fn argument(&self) -> &str {
        let own = self.file.as_ref().map_or(&self.name, |file| &file.argument);
        self.derived.as_ref().map_or(own, |derived| &derived.argument)
    }
}

/// `commit.rs@consensus` is the component in the field `consensus` of `commit.rs`.
pub(crate) fn split_component(word: &str) -> Option<(&str, &str)> {
    word.rsplit_once('@')
        .filter(|(_, field)| field.chars().all(|c| c.is_alphanumeric() || c == '_'))
}

/// A word without the components at its end.
pub(crate) fn outermost(word: &str) -> &str {
    split_component(word).map_or(word, |(outer, _)| outermost(outer))
}

/// `paxos.rs:fast` is the algorithm `fast` of the file.
pub(crate) fn parts(word: &str) -> (&str, Option<&str>) {
    let word = outermost(word);
    match word.rsplit_once(".rs:") {
        Some((file, name)) => (&word[..file.len() + 3], Some(name)),
        None => (word, None),
    }
}

/// A word as a shell takes it.
pub(crate) fn quoted(word: &str) -> String {
    if word.chars().all(|c| c.is_alphanumeric() || "=_-,".contains(c)) {
        word.into()
    } else {
        format!("'{}'", word.replace('\'', "'\\''"))
    }
}

impl fmt::Debug for Entry {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Entry({})", self.name)
    }
}

/// Where an algorithm was read.
#[derive(Clone, Debug)]
pub(crate) struct Place {
    /// The word of the command line that asked for it.
    pub word: String,
    /// What means this algorithm and no other: the file, with `:name` if there are several in it.
    pub argument: String,
    /// The file with its specification, as a person calls it.
    pub file: String,
    /// Where in it that begins.
    pub at: Pos,
}

impl Place {
    /// The file with the specification. If the catalogue has that, the file that names it.
    pub(crate) fn users_file(&self) -> &str {
        let is_shipped = self.file.starts_with(heardof_reader::CATALOGUE);
        if is_shipped { parts(&self.word).0 } else { &self.file }
    }
}
