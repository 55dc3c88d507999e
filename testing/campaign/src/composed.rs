//! Modular proofs against the checker, which runs the flattened algorithm and knows no contract.
//!
//! Example: the even seeds from 0 to 18 share one random component, which keeps the claims that the
//! prover shows. Each puts another algorithm around it. An odd seed gives `nested` algorithms that
//! calculate. [`object_source`] gives an algorithm that is generic in an object, and
//! [`request_source`] one whose component has its own requests. If a source is proved, no run may
//! panic or violate its claims.

mod nested;
mod objects;
mod requests;
mod source;

use crate::dice::Dice;
use crate::reading::read;
use heardof_check::{CheckError, Monitor, Options, Violation, ViolationKind, assess};
use heardof_core::Interpreted;
use heardof_core::ir::Algorithm;
use heardof_core::ir::components::{standalone, with_contracts};
use heardof_core::ir::objects::{Split, split};
use heardof_prove::condition::Problem;
use heardof_prove::lower::{Lowering, lower};
use heardof_prove::prove::{Settings, Verdict, prove};
use heardof_prove::solver::{Choice, locate};
use heardof_prove::{canonical, crosscheck};
use source::Inner;
use std::collections::BTreeMap;
use std::error::Error;
use std::time::Duration;

const SEEDS_PER_COMPONENT: u64 = 20;
/// The checker gives up a size after this many successors.
const MAX_SUCCESSORS: u64 = 100_000;

type Failure = Box<dyn Error>;

/// How the two tools agree on a case.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum Agreement {
    /// It is proved, and no run violates it.
    Proved,
    /// A run violates it, and only conditions that the component requires prevent its proof.
    StoppedByRequirement,
    /// A run violates it, and something else prevents its proof.
    Violated,
    /// It is not proved, and no run violates it.
    Open,
}

/// A source whose first algorithm is generic in an object.
pub fn object_source(seed: u64) -> String {
    objects::file(&mut Dice::new(seed))
}

/// A source whose first algorithm gives a component its own requests.
pub fn request_source(seed: u64) -> String {
    requests::file(&mut Dice::new(seed))
}

/// The state of a campaign.
pub struct Composer {
    settings: Settings,
    /// The current component, with its number.
    inner: Option<(u64, Inner)>,
    /// Whether a condition was proved, by its canonical text.
    known: BTreeMap<String, bool>,
}

impl Composer {
    /// # Errors
    /// If there is no solver.
    pub fn new() -> Result<Composer, Failure> {
        let timeout = Duration::from_millis(300);
        let settings = Settings { solver: locate(&Choice::Z3)?, seed: 0, timeout, threads: 1 };
        Ok(Composer { settings, inner: None, known: BTreeMap::new() })
    }

    /// The source of a seed. Its first algorithm is the composed one.
    ///
    /// # Errors
    /// If the solver fails.
    pub fn source(&mut self, seed: u64) -> Result<String, Failure> {
        if seed % 2 == 1 {
            return Ok(nested::file(seed / 2, &mut Dice::new(!seed)));
        }

        let number = seed / SEEDS_PER_COMPONENT;
        let inner = match self.inner.take() {
            Some((known, inner)) if known == number => inner,
            _ => self.proved_component(number)?,
        };

        let text = inner.inside_outer(&mut Dice::new(!seed));
        self.inner = Some((number, inner));
        Ok(text)
    }

    /// Proves and checks a source.
    ///
    /// # Errors
    /// The disagreement, or why a tool refuses the source.
    pub fn compare(&mut self, source: &str) -> Result<Agreement, Failure> {
        let flat = read(source)?;
        let (general, object) = match split(&flat) {
            Some(Split { general, object, .. }) => (general, Some(object)),
            None => (flat.clone(), None),
        };

        let modular = with_contracts(&general)?;
        let (lowering, mut open) = self.open_conditions(&modular)?;
        let options = crosscheck::Options::default().runs(3);
        crosscheck::cross_check(&lowering, &Interpreted::new(modular), &options)
            .map_err(|disagreement| disagreement.to_string())?;
        if open.is_empty() {
            open = self.open_in_components(&general)?;
        }
        if let Some(object) = object {
            open.extend(self.open_conditions(&objects::with_invariant(object))?.1);
        }

        let violations = violations(flat)?;
        // Checker and prover share the flattening, so both may agree on a wrong one.
        if let Some(Violation { property, run, .. }) =
            violations.iter().find(|violation| violation.property == nested::TRUE_BY_CONSTRUCTION)
        {
            return Err(format!("n = {} violates `{property}`, which is true", run.n).into());
        }

        Ok(match violations.first() {
            Some(Violation { kind, property, run, .. }) if open.is_empty() => {
                return Err(
                    format!("proved, but n = {} violates {kind} `{property}`", run.n).into()
                );
            }
            Some(_) if open.iter().all(|name| name.starts_with("component/")) => {
                Agreement::StoppedByRequirement
            }
            Some(_) => Agreement::Violated,
            None if open.is_empty() => Agreement::Proved,
            None => Agreement::Open,
        })
    }

    /// What is open in the modular proofs of the components, at any depth.
    fn open_in_components(&mut self, flat: &Algorithm) -> Result<Vec<String>, Failure> {
        let mut open = vec![];
        for component in &flat.components {
            let inner = standalone(component, flat)?;
            if inner.components.is_empty() {
                open.extend(self.open_conditions(&inner)?.1);
            } else {
                open.extend(self.open_conditions(&with_contracts(&inner)?)?.1);
                open.extend(self.open_in_components(&inner)?);
            }
        }
        Ok(open)
    }

    /// Draws a component, and drops claims until the others are proved.
    fn proved_component(&mut self, number: u64) -> Result<Inner, Failure> {
        self.known.clear();
        let mut inner = Inner::new(&mut Dice::new(number));
        loop {
            let (lowering, open) = self.open_conditions(&read(&inner.file())?)?;
            let mut failed = vec![];
            for requirement in lowering.requirements.iter() {
                if requirement.conditions.iter().any(|name| open.contains(name)) {
                    failed.push(requirement.name.rsplit('_').next().unwrap_or_default().parse()?);
                }
            }
            if failed.is_empty() {
                return Ok(inner);
            }

            let kept = inner.claims.iter().enumerate().filter(|(k, _)| !failed.contains(k));
            inner.claims = kept.map(|(_, claim)| *claim).collect();
        }
    }

    /// The names of the conditions that are not proved, and what is not covered.
    fn open_conditions(
        &mut self,
        algorithm: &Algorithm,
    ) -> Result<(Lowering, Vec<String>), Failure> {
        let lowering = lower(algorithm, Duration::MAX);
        let problem = &lowering.problem;
        if !problem.uncovered.is_empty() {
            let gaps = problem.uncovered.iter().map(ToString::to_string).collect();
            return Ok((lowering, gaps));
        }

        let with_text = |condition| (canonical::text(&problem.terms, condition), condition);
        let all = Vec::from_iter(problem.conditions.iter().map(with_text));
        let new = Vec::from_iter(all.iter().filter(|(text, _)| !self.known.contains_key(text)));
        let conditions = new.iter().map(|(_, condition)| (*condition).clone()).collect();
        let proofs = prove(&Problem { conditions, ..problem.clone() }, &self.settings, &|_| ())?;
        for ((text, _), proof) in new.into_iter().zip(proofs) {
            self.known.insert(text.clone(), matches!(proof.verdict, Verdict::Proved(_)));
        }

        let open = all.iter().filter(|(text, _)| !self.known[text]);
        let open = open.map(|(_, condition)| condition.name.clone()).collect();
        Ok((lowering, open))
    }
}

/// The violations with up to three processes.
fn violations(algorithm: Algorithm) -> Result<Vec<Violation>, CheckError> {
    let options = Options {
        n: Some(1..=3),
        phases: Some(3),
        threads: 1,
        limit_asked: Some(MAX_SUCCESSORS),
        ..Options::default()
    };
    let assessment = assess(&Interpreted::new(algorithm), &options, Monitor::default())?;
    let found = assessment.report.violations.into_iter();
    Ok(found.filter(|violation| violation.kind != ViolationKind::Vacuous).collect())
}
