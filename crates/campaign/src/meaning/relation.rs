//! The relation of a round against `send` and `update`: the states that it allows, for some choice of its aggregates that satisfies their
//! axioms, are exactly those that the interpreter can reach with some resolution of ties.

use super::ground::{Model, Val};
use super::scene::{Scene, Teller, aggregates};
use super::symbols;
use crate::dice::Dice;
use heardof_core::{Datum, Machine};
use heardof_prove::condition::{Condition, Problem};
use heardof_prove::origin::Origin;
use heardof_prove::term::{Fun, Term, TermNode, Terms, Var};
use std::collections::{BTreeMap, BTreeSet};

/// Choices of aggregates that are looked at for one process.
const MOST_CHOICES: usize = 4_000;

/// The relation of a round and the axioms about what it uses.
pub struct Relation<'a> {
    terms: &'a Terms,
    parts: Vec<Term>,
    axioms: Vec<Term>,
    aggregates: Vec<Fun>,
    /// The symbols in the relation itself.
    read: BTreeSet<Fun>,
    /// What each symbol is said to be equal to, and the variable that is the process.
    equals: BTreeMap<Fun, Vec<(Option<Var>, Term)>>,
}

/// Collects what symbols are said to be equal to. Terms are shared, and each is looked at once.
fn equations(terms: &Terms, t: Term, process: Option<Var>, seen: &mut BTreeSet<Term>, out: &mut BTreeMap<Fun, Vec<(Option<Var>, Term)>>) {
    if !seen.insert(t) {
        return;
    }
    if let TermNode::Eq(a, b) = terms.node(t) {
        for (symbol, other) in [(a, b), (b, a)] {
            if let TermNode::App(fun, _) = terms.node(*symbol) {
                out.entry(*fun).or_default().push((process, *other));
            }
        }
    }
    terms.children(t).into_iter().for_each(|child| equations(terms, child, process, seen, out));
}

impl<'a> Relation<'a> {
    /// The relation of a round, as the conditions on it assume it; none where no condition does.
    pub fn of(problem: &'a Problem, round: &str) -> Option<Relation<'a>> {
        let prefixes = ["property", "inductive", "lemma"].map(|kind| format!("{kind}/{round}/"));
        let says = |c: &&Condition| {
            prefixes.iter().any(|prefix| c.name.starts_with(prefix)) && c.hypotheses.iter().any(|h| h.origin().round() == Some(round))
        };
        let condition = problem.conditions.iter().find(says)?;
        let formulas = |wanted: &dyn Fn(Origin<'_>) -> bool| -> Vec<Term> {
            condition.hypotheses.iter().filter(|h| wanted(h.origin())).map(|h| h.formula).collect()
        };
        let parts = formulas(&|origin| origin.round() == Some(round));
        // The size of the smallest heard-of set is a matter of predicates.
        let axioms = formulas(&|origin| matches!(origin, Origin::Axiom(name) if name != "min_len"));
        let read = symbols(&problem.terms, &parts);
        let mentioned = symbols(&problem.terms, &[parts.clone(), axioms.clone()].concat());
        let mut equals = BTreeMap::new();
        for part in &parts {
            let (process, body) = match problem.terms.node(*part) {
                TermNode::Forall(variables, body) => (variables.first().copied(), *body),
                _ => (None, *part),
            };
            equations(&problem.terms, body, process, &mut BTreeSet::new(), &mut equals);
        }
        Some(Relation { terms: &problem.terms, parts, axioms, aggregates: aggregates(&problem.terms, &mentioned), read, equals })
    }

    /// The value of an option that is none: a formula still calculates one, and no range bounds it.
    fn absent(&self, model: &Model, fun: Fun, p: usize) -> Option<Vec<Val>> {
        let mut values = model.choices(self.terms.symbol(fun).result)?;
        for (process, term) in self.equals.get(&fun).into_iter().flatten() {
            if let Some(value) = model.value_for(self.terms, *term, *process, p)
                && !values.contains(&value)
            {
                values.push(value);
            }
        }
        Some(values)
    }

    /// Every model with one more symbol, which has each of the values that `of` gives.
    fn chosen(&self, models: &[Model], fun: Fun, at: &[i64], of: impl Fn(&Model) -> Option<Vec<Val>>) -> Option<Vec<Model>> {
        let mut all = vec![];
        for model in models {
            for value in of(model)? {
                let mut model = model.clone();
                model.put(fun, at, value);
                all.push(model);
            }
        }
        (all.len() <= MOST_CHOICES).then_some(all)
    }

    /// All ways to choose the aggregates of process `p` as the axioms demand; none where there are too many, or the model says too little.
    pub fn choices(&self, model: &Model, p: usize) -> Option<Vec<Model>> {
        let mut models = vec![model.clone()];
        for fun in &self.aggregates {
            let at = [p as i64];
            let symbol = self.terms.symbol(*fun);
            models = self.chosen(&models, *fun, at.get(..symbol.arguments.len())?, |model| model.choices(symbol.result))?;
        }
        let mut fitting = vec![];
        // What the relation does not read makes no difference.
        let mut seen = BTreeSet::new();
        for model in models {
            if self.all(&self.axioms, &model, p)? {
                let read = self.aggregates.iter().filter(|fun| self.read.contains(fun));
                if seen.insert(read.map(|fun| model.tables[fun].values().next_back().cloned()).collect::<Vec<Option<Val>>>()) {
                    fitting.push(model);
                }
            }
        }
        Some(fitting)
    }

    fn all(&self, formulas: &[Term], model: &Model, p: usize) -> Option<bool> {
        for formula in formulas {
            if !model.holds_for(self.terms, *formula, p)? {
                return Some(false);
            }
        }
        Some(true)
    }

    /// Whether process `p` may be in `state` afterwards.
    pub fn allows(&self, scene: &Scene, choices: &[Model], p: usize, state: &Datum, dice: &mut Dice) -> Option<bool> {
        let (sort, at) = (&scene.machine.algorithm().state, [p as i64]);
        for model in choices {
            let mut told = vec![model.clone()];
            let open = Teller { terms: self.terms, model: &mut told[0], dice }.datum("", "_", sort, state, &at);
            for fun in open {
                told = self.chosen(&told, fun, &at, |model| self.absent(model, fun, p))?;
            }
            for model in told {
                if self.all(&self.parts, &model, p)? {
                    return Some(true);
                }
            }
        }
        Some(false)
    }
}
