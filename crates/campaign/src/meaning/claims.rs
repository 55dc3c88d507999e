//! The formulas of specification functions against what the interpreter says of the same states and heard-of sets.

use super::ground::Model;
use super::reached::{boundary, settle};
use super::scene::Scene;
use super::{Compared, symbols};
use crate::dice::Dice;
use heardof_core::ir::{Algorithm, Speaks};
use heardof_core::machine::{Machine, Subject};
use heardof_core::system::SystemData;
use heardof_core::{Bounds, Pid};
use heardof_prove::condition::{Condition, Problem};
use heardof_prove::lower::is_asked;
use heardof_prove::origin::Origin;
use heardof_prove::term::Term;
use std::collections::BTreeSet;

/// Compares every formula of the specification, as hypothesis and as goal, in so many systems for each round.
///
/// # Errors
/// What the two disagree on.
pub fn claims(algorithm: &Algorithm, problem: &Problem, scenes: usize, dice: &mut Dice) -> Result<Compared, String> {
    let mut judged = Judged { algorithm, problem, count: [0; 2] };
    for k in 0..algorithm.rounds.len() {
        for _ in 0..scenes {
            // Where something has no value, the rest of the system is not looked at.
            if let Some(Err(disagreement)) = judged.system(k, dice) {
                return Err(disagreement);
            }
        }
    }
    Ok(judged.count)
}

struct Judged<'a> {
    algorithm: &'a Algorithm,
    problem: &'a Problem,
    count: Compared,
}

/// None: nothing can be said.
type Said = Option<Result<(), String>>;

impl Judged<'_> {
    fn system(&mut self, k: usize, dice: &mut Dice) -> Said {
        let (a, terms) = (self.algorithm, &self.problem.terms);
        let mut scene = Scene::random(a, k, dice)?;
        let mut model = scene.model(terms, dice)?;
        let bounds = Bounds { n: scene.n(), values: 3, phases: 4, nat: 3 };
        let now = scene.system.now.iter().map(|old| if dice.below(3) == 0 { old.clone() } else { dice.state(a, old, &bounds) }).collect();
        let next = scene.next(now)?;
        let result = self.hypotheses(&scene, &model);
        scene.tell_next(terms, &mut model, &next, dice);
        let result = result.and_then(|()| self.conclusions(&scene, &model, &next)).and_then(|()| self.enforced(&scene, &model));
        if result.is_err() {
            return Some(result);
        }
        self.start(&mut scene, dice)
    }

    /// Compares the formulas with what the interpreter says, if both say something.
    fn compare(&mut self, what: &str, formulas: &[Term], model: &Model, scene: &Scene, wanted: Option<bool>) -> Result<(), String> {
        let mut model = model.clone();
        let found = self.define(formulas, &mut model).and_then(|()| {
            let all = formulas.iter().map(|t| model.holds(&self.problem.terms, *t)).collect::<Option<Vec<bool>>>()?;
            Some(!all.contains(&false))
        });
        let (Some(found), Some(wanted)) = (found, wanted) else { return Ok(()) };
        self.count[usize::from(wanted)] += 1;
        if found == wanted {
            return Ok(());
        }
        Err(format!("`{what}` is {wanted}, but its formula is {found}, in {:?}, {:?}", scene.system, scene.ho))
    }

    /// The goals of a condition's name, numbers and places aside.
    fn goals(&self, stem: &str) -> Vec<Term> {
        let named = |c: &&Condition| c.name == stem || c.name.strip_prefix(stem).is_some_and(|rest| rest.starts_with(['.', ':']));
        self.problem.conditions.iter().filter(named).map(|c| c.goal).collect()
    }

    /// Formulas over the state before a round and its heard-of sets.
    fn hypotheses(&mut self, scene: &Scene, model: &Model) -> Result<(), String> {
        let (a, terms) = (self.algorithm, &self.problem.terms);
        let round = &a.rounds[scene.k].name;
        let spec = |origin: Origin<'_>| match origin {
            Origin::Invariant(name) | Origin::Safety(name) | Origin::Liveness(name) | Origin::Progress(name) | Origin::Resilience(name) => {
                a.specs.iter().position(|s| s.name == name)
            }
            _ => None,
        };
        // In a condition over several rounds a predicate may speak of a later one, and not show it.
        let here = |c: &&Condition| c.name.contains(&format!("/{round}/")) && boundary(a, c).0 == scene.k && boundary(a, c).1 <= 1;
        let mut seen = BTreeSet::new();
        for hypothesis in self.problem.conditions.iter().filter(here).flat_map(|c| &c.hypotheses) {
            let later = symbols(terms, &[hypothesis.formula]).iter().any(|f| terms.symbol(*f).name.ends_with('_'));
            if later || !seen.insert(hypothesis.formula) {
                continue;
            }
            if matches!(hypothesis.origin(), Origin::Sort(_)) {
                self.compare(&hypothesis.label, &[hypothesis.formula], model, scene, Some(true))?;
            }
            let Some(spec) = spec(hypothesis.origin()) else { continue };
            let subject = match a.specs[spec].speaks {
                Speaks::State => Subject::State(&scene.system),
                Speaks::Heard => Subject::Heard(&scene.ho),
                Speaks::StateHeard => Subject::StateHeard(&scene.system, &scene.ho),
                Speaks::Size => Subject::Size(scene.n(), &scene.system.parameters),
                Speaks::Step | Speaks::HeardTwice => continue,
            };
            let wanted = scene.machine.holds(spec, subject).ok();
            let name = &a.specs[spec].name;
            // One that speaks of the next phase may not be due here, and then owes nothing.
            if wanted.is_none() && (is_asked(&a.specs[spec].kind, scene.k, round) || a.specs[spec].speaks == Speaks::Size) {
                // What limits parameters is asked before any round.
                let of = if a.rounds.len() == 1 || a.specs[spec].speaks == Speaks::Size { name.clone() } else { format!("{round}/{name}") };
                self.compare(&format!("{name} has a value"), &self.goals(&format!("defined/{of}")), model, scene, Some(false))?;
            }
            self.compare(name, &[hypothesis.formula], model, scene, wanted)?;
        }
        Ok(())
    }

    /// Formulas over the state after a round, which need not be one that the round can lead to.
    fn conclusions(&mut self, scene: &Scene, model: &Model, next: &SystemData) -> Result<(), String> {
        let a = self.algorithm;
        let round = &a.rounds[scene.k].name;
        for (spec, text) in a.specs.iter().enumerate() {
            let now = match text.speaks {
                Speaks::Step => Subject::Step(&scene.system, next),
                _ => Subject::State(&scene.system),
            };
            for (stem, subject) in [
                (format!("inductive/{round}/{}", text.name), Subject::State(next)),
                (format!("lemma/{round}/{}", text.name), Subject::Step(&scene.system, next)),
                (format!("property/{round}/{}", text.name), now),
            ] {
                let goals = self.goals(&stem);
                if !goals.is_empty() {
                    let wanted = scene.machine.holds(spec, subject).ok();
                    self.compare(&stem, &goals, model, scene, wanted)?;
                }
            }
        }
        Ok(())
    }

    /// Tests the claim that no process waits forever.
    fn enforced(&mut self, scene: &Scene, model: &Model) -> Result<(), String> {
        let round = &self.algorithm.rounds[scene.k].name;
        for condition in self.problem.conditions.iter().filter(|c| c.name.starts_with("enforced/") && c.name.ends_with(round)) {
            let Some(said) = condition.hypotheses.iter().find(|h| matches!(h.origin(), Origin::Unblocked(_))) else { continue };
            let blocking = scene.ho.active.iter().map(|p| scene.blocks(*p)).collect::<Option<Vec<bool>>>();
            self.compare(&said.label, &[said.formula], model, scene, blocking.map(|all| !all.contains(&true)))?;
        }
        Ok(())
    }

    /// The first states, and what must hold of them.
    fn start(&mut self, scene: &mut Scene, dice: &mut Dice) -> Said {
        let (a, terms) = (self.algorithm, &self.problem.terms);
        (scene.system.round, scene.system.kernel) = (0, Pid::all(scene.n()).collect());
        if dice.below(2) == 0 {
            scene.system.now.clone_from(&scene.system.first);
        }
        let initial = self.problem.conditions.iter().find(|c| c.name.starts_with("initial/"))?;
        let first = initial.hypotheses.iter().find(|h| h.origin() == Origin::InitialStates)?;
        let mut model = scene.model(terms, dice)?;
        let mut found = true;
        for (p, open) in scene.tell_copy(terms, &mut model, 0, dice).into_iter().enumerate() {
            found &= settle(terms, &mut model, &open, p, &[first])?;
        }
        let wanted = scene.system.now == scene.system.first;
        self.count[usize::from(wanted)] += 1;
        if wanted != found {
            return Some(Err(format!("`init` yields the state: {wanted}, the formulas admit it: {found}, in {:?}", scene.system)));
        }
        for (spec, text) in a.specs.iter().enumerate() {
            let goals = self.goals(&format!("initial/{}", text.name));
            if !goals.is_empty() {
                let wanted = scene.machine.holds(spec, Subject::State(&scene.system)).ok();
                if let Err(disagreement) = self.compare(&text.name, &goals, &model, scene, wanted) {
                    return Some(Err(disagreement));
                }
            }
        }
        Some(Ok(()))
    }

    /// Gives the constants that only axioms define the value that these demand; none where there is none among the values looked at.
    fn define(&self, formulas: &[Term], model: &mut Model) -> Option<()> {
        let terms = &self.problem.terms;
        let axioms: BTreeSet<Term> = self
            .problem
            .conditions
            .iter()
            .flat_map(|c| &c.hypotheses)
            .filter(|h| matches!(h.origin(), Origin::Axiom(_)))
            .map(|h| h.formula)
            .collect();
        for fun in symbols(terms, formulas) {
            if model.tables.contains_key(&fun) || !terms.symbol(fun).arguments.is_empty() {
                continue;
            }
            let about: Vec<Term> = axioms.iter().copied().filter(|axiom| symbols(terms, &[*axiom]).contains(&fun)).collect();
            let fits = model.domain(terms.symbol(fun).result)?.into_iter().any(|value| {
                model.put(fun, &[], value);
                about.iter().all(|axiom| model.holds(terms, *axiom) == Some(true))
            });
            if !fits || about.is_empty() {
                return None;
            }
        }
        Some(())
    }
}
