//! Late messages, restarts and roles against an explicit encoding that uses none of them.
//!
//! Each seed gives one algorithm in both forms. The checker must give both the same verdicts, with
//! and without reduction, and the prover must prove nothing that the checker refutes.
//!
//! Example: `features --seed 7 --cases 1` calls [`Case::compare`] on `Case::new(7)`, and
//! `--print` shows its [`Case::sources`].

mod checked;
mod design;
mod proved;
mod rules;
mod text;

use crate::panics::guarded;
use crate::reading::read_without_problems;
use checked::{Checked, options};
use design::{Bounds, Claim, Design, Kind, Late};
use heardof_check::{Options, sift};
use heardof_core::ir::Algorithm;
use heardof_core::ir::adversary::{extended, with_late_messages};
use heardof_core::{Interpreted, Machine};
use heardof_prove::prove::Settings;
use heardof_prove::solver::{Choice, SolverError, locate};
use proved::Prover;
use std::collections::BTreeSet;
use std::time::Duration;
use text::{Form, source};

/// Of the claims that hold without the features, and of the others, an algorithm keeps so many.
const MAX_TRUE_CLAIMS: usize = 8;
const MAX_FALSE_CLAIMS: usize = 2;
/// How many violated claims a thorough prover gets, and how many others, besides those of liveness.
const MAX_PROVER_CLAIMS: usize = 3;
/// The bounds of an algorithm that is too large for its own.
const SMALLEST: Bounds = Bounds { n: 2, phases: 2, has_clock: true };
const PROVER_TIMEOUT: Duration = Duration::from_millis(100);

/// What was compared for one algorithm. The numbers count claims.
#[derive(Clone, Copy, Default, PartialEq, Eq, Debug)]
pub struct Compared {
    /// The number of processes.
    pub n: usize,
    /// Properties and invariants with equal verdicts.
    pub safety: usize,
    /// Terminations and stages of progress with equal verdicts.
    pub liveness: usize,
    /// They hold without the features, and are violated with them.
    pub broken: usize,
    /// They hold with the features.
    pub holding: usize,
    /// They are violated, and the prover has tried them in vain.
    pub not_proved: usize,
    /// They hold, and the prover has tried them.
    pub attempted: usize,
    /// They are proved.
    pub proved: usize,
    /// Of these, the invariants of a `#[sent]` or `#[restarts]` field.
    pub proved_of_filled: usize,
}

/// How the tools disagree on an algorithm.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Disagreement {
    /// The step of the comparison that has failed.
    pub kind: &'static str,
    /// The difference or the error, with the bounds.
    pub details: String,
}

/// The settings of the prover for [`Case::compare`].
///
/// # Errors
/// If there is no solver.
pub fn prover_settings() -> Result<Settings, SolverError> {
    Ok(Settings { solver: locate(&Choice::Z3)?, seed: 0, timeout: PROVER_TIMEOUT, threads: 1 })
}

/// The algorithm of a seed.
pub struct Case {
    design: Design,
    /// The claims that hold without the features.
    true_in_baseline: BTreeSet<String>,
}

/// The checker's results on a case.
struct Checks {
    /// With the features, the same without reduction, and with the encoding.
    results: [Checked; 3],
    /// The extended algorithm without a bound on late messages, unless it does not declare them.
    for_prover: Option<Algorithm>,
}

impl Case {
    /// Draws it.
    pub fn new(seed: u64) -> Case {
        Case { design: Design::new(seed), true_in_baseline: BTreeSet::new() }
    }

    /// Its features in words, such as "late messages + roles".
    pub fn features(&self) -> String {
        self.design.features()
    }

    /// The name and the text of each form. After a comparison, they have only the claims that it
    /// has selected.
    pub fn sources(&self) -> [(&'static str, String); 3] {
        let forms = [
            ("featured", Form::Featured),
            ("explicit", Form::Explicit),
            ("baseline", Form::Baseline),
        ];
        forms.map(|(name, form)| (name, source(&self.design, form)))
    }

    /// Compares the verdicts; `None` if even the smallest bounds have too many states. The prover
    /// gets one claim that the features violate. With `is_thorough` it gets several violated
    /// claims, and some that hold.
    ///
    /// # Errors
    /// The first difference, a panic of a tool, or why a tool refuses a form.
    pub fn compare(
        &mut self,
        settings: &Settings,
        is_thorough: bool,
    ) -> Result<Option<Compared>, Disagreement> {
        self.select_claims().map_err(self.failure("the baseline is not checked"))?;

        let mut checks = self.checks()?;
        if checks.is_none() {
            self.design.bounds = SMALLEST;
            checks = self.checks()?;
        }
        let Some(Checks { for_prover, results: [featured, unreduced, explicit] }) = checks else {
            return Ok(None);
        };

        featured.compare(&unreduced).map_err(self.failure("reduction changes a verdict"))?;
        let liveness = featured
            .compare(&explicit)
            .map_err(self.failure("the encoding has another verdict"))?;

        let claims = self.safety_claims();
        let is_broken =
            |name: &str| featured.violates(name) && self.true_in_baseline.contains(name);
        let mut compared = Compared {
            n: self.design.bounds.n,
            safety: claims.len(),
            liveness,
            broken: claims.iter().filter(|name| is_broken(name)).count(),
            holding: claims.iter().filter(|name| !featured.violates(name)).count(),
            ..Compared::default()
        };

        if let Some(algorithm) = &for_prover {
            let prover = Prover { settings, algorithm, checked: &featured };
            let proof = self.prove(&prover, is_thorough, &mut compared);
            proof.map_err(self.failure("the prover disagrees"))?;
        }
        Ok(Some(compared))
    }

    fn read(&self, form: Form) -> Result<Algorithm, String> {
        read_without_problems(&source(&self.design, form))
    }

    fn failure(&self, kind: &'static str) -> impl Fn(String) -> Disagreement + use<> {
        let Bounds { n, phases, .. } = self.design.bounds;
        let late = match self.design.late {
            Late::Bounded { count, .. } => format!(" --late {count}"),
            Late::Never | Late::Declared => String::new(),
        };
        move |why| Disagreement { kind, details: format!("-n {n} --phases {phases}{late}: {why}") }
    }

    /// Keeps mostly those claims that hold without the features, because only they can show what
    /// the features add.
    fn select_claims(&mut self) -> Result<(), String> {
        let machine = Interpreted::new(self.read(Form::Baseline)?);
        let sifted = guarded(|| sift(&machine, &options(self.design.bounds)))?;
        let violated = sifted.map_err(|error| error.to_string())?.violated;
        let specs = machine.algorithm().specs.iter().enumerate();
        let holding = specs.filter(|(k, _)| !violated.contains(k));
        self.true_in_baseline = holding.map(|(_, spec)| spec.name.clone()).collect();

        let mut true_claims = 0..MAX_TRUE_CLAIMS;
        let mut false_claims = 0..MAX_FALSE_CLAIMS;
        self.design.claims.retain(|Claim { name, kind, .. }| match kind {
            Kind::Filled | Kind::Staged | Kind::Consecutive => true,
            _ if self.true_in_baseline.contains(name) => true_claims.next().is_some(),
            _ => false_claims.next().is_some(),
        });
        Ok(())
    }

    /// `None` if a check has too many successors.
    fn checks(&self) -> Result<Option<Checks>, Disagreement> {
        let refusal = self.failure("a form is refused");
        let written = self.read(Form::Featured).map_err(&refusal)?;
        let explicit = self.read(Form::Explicit).map_err(&refusal)?;

        // The checker would extend it again for each check and each replay.
        let extend = |algorithm: &Algorithm| match extended(algorithm) {
            Ok(extended) => Ok(extended.unwrap_or_else(|| algorithm.clone())),
            Err(error) => Err(refusal(error.to_string())),
        };
        let unbounded = extend(&written)?;
        let featured = match self.design.late {
            Late::Bounded { count, .. } => extend(&with_late_messages(&written, count))?,
            Late::Never | Late::Declared => unbounded.clone(),
        };
        let for_prover = (!self.design.late.is_undeclared()).then_some(unbounded);
        let [featured, explicit] = [featured, explicit].map(Interpreted::new);

        let reduced = options(self.design.bounds);
        let unreduced = Options { reduce: false, ..reduced.clone() };
        let mut all = vec![];
        for (kind, machine, options) in [
            ("the check with the features fails", &featured, &reduced),
            ("the check without reduction fails", &featured, &unreduced),
            ("the check of the encoding fails", &explicit, &reduced),
        ] {
            match Checked::new(machine, options).map_err(self.failure(kind))? {
                Some(checked) => all.push(checked),
                None => return Ok(None),
            }
        }
        Ok(all.try_into().ok().map(|results| Checks { results, for_prover }))
    }

    /// The names of the properties and invariants. Those that hold in the baseline are first.
    fn safety_claims(&self) -> Vec<&str> {
        let is_safety = |claim: &&Claim| !matches!(claim.kind, Kind::Staged | Kind::Consecutive);
        let mut claims = Vec::from_iter(self.design.claims.iter().filter(is_safety));
        claims.sort_by_key(|claim| !self.true_in_baseline.contains(&claim.name));
        claims.into_iter().map(|claim| claim.name.as_str()).collect()
    }

    fn prove(
        &self,
        prover: &Prover<'_>,
        is_thorough: bool,
        compared: &mut Compared,
    ) -> Result<(), String> {
        let (mut violated, mut confirmed): (Vec<&str>, Vec<&str>) =
            self.safety_claims().into_iter().partition(|name| prover.checked.violates(name));
        violated.truncate(if is_thorough { MAX_PROVER_CLAIMS } else { compared.broken.min(1) });
        compared.not_proved = prover.fails_on(&violated)?;

        if is_thorough {
            let is_filled = |name: &str| {
                self.design.claims.iter().any(|c| c.name == name && c.kind == Kind::Filled)
            };
            confirmed.sort_by_key(|name| !is_filled(name));
            confirmed.truncate(MAX_PROVER_CLAIMS);

            let proved = prover.proves(&confirmed)?;
            compared.attempted = confirmed.len();
            compared.proved = proved.len();
            compared.proved_of_filled = proved.iter().filter(|name| is_filled(name)).count();
        }
        Ok(())
    }
}
