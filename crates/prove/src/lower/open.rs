//! The formulas that a search for invariants needs: the rounds, the conditions, and *atoms* with
//! free variables.
//!
//! An atom is given as a function of the specification whose body is `s.forall_pairs(|i, j| ATOM)`,
//! perhaps with `s.forall(|m| ..)` and then `s.forall_value(|k| ..)` around `ATOM`. Its formula is
//! that of `ATOM`, and all atoms share the variables i, j, m and k. Nothing here is a verdict: what the search finds is
//! lowered and proved like any written invariant.
//!
//! A variable with another name in the place of k stands for a message, which may have parts.
//!
//! Example: the atom `s[i].x == s[j].x` is `x(i) = x(j)` before a round, and `x_(i) = x_(j)` after
//! it.

use super::bounds::check_value;
use super::conditions::{Assembly, Draft, after};
use super::dependencies::{Basis, Conclusion};
use super::eval::{Eval, closure, trouble};
use super::nested::filler;
use super::record::{Meaning, Reserved, Selector, Whole};
use super::substitute::as_terms;
use super::symbols::{Symbols, scalar};
use super::value::{Faults, Value, keys};
use super::world::{Helper, Lowered, Place};
use super::{LIMITS, with_conditions};
use crate::condition::{Condition, ConditionKind};
use crate::eliminate::eliminate;
use crate::limit;
use crate::origin::Origin;
use crate::requirement::Subject;
use crate::term::{Fun, Sort, Term, Terms, Var};
use heardof_core::ir::adversary::Extension;
use heardof_core::ir::{Algorithm, Speaks, SpecKind};
use heardof_core::typed::{Lambda, Pattern, Spec, SystemOp, Typed};
use std::collections::{BTreeMap, BTreeSet};

/// An algorithm as a transition system, with atoms.
#[derive(Clone, Debug)]
pub struct Open {
    /// All formulas.
    pub terms: Terms,
    /// i and j.
    pub processes: [Var; 2],
    /// m, if an atom has it.
    pub third: Option<Var>,
    /// k, if an atom has it.
    pub key: Option<Var>,
    /// By the name of a variable for messages, the variables for their parts.
    pub messages: BTreeMap<String, Vec<Var>>,
    /// That none of these processes is Byzantine.
    pub correct: Term,
    /// In the order of their functions. An atom is `None` if it has no formula, or if it may be
    /// undefined and is not marked as an invariant.
    pub atoms: Vec<Option<OpenAtom>>,
    /// What holds in initial states.
    pub initial: Vec<Term>,
    /// For each round of the phase.
    pub rounds: Vec<OpenRound>,
    /// The conditions that assume invariants.
    pub goals: Vec<OpenGoal>,
    /// What the symbols stand for.
    pub symbols: OpenSymbols,
}

/// The formulas of an atom.
#[derive(Clone, Copy, Debug)]
pub struct OpenAtom {
    /// In the state before a round; `None` for an atom over two states.
    pub before: Option<Term>,
    /// In the state after a round, or of both states: within a phase, and at its end.
    pub after: [Term; 2],
}

/// The hypotheses of a round. Each list includes the facts about the symbols of the atoms.
#[derive(Clone, Debug)]
pub struct OpenRound {
    /// About the state before the round, with the written invariants.
    pub before: Vec<Term>,
    /// About both states, with the written lemmas, and without the relation of the round.
    pub around: Vec<Term>,
    /// All of them.
    pub through: Vec<Term>,
}

/// A condition that further invariants may help to prove.
#[derive(Clone, Debug)]
pub struct OpenGoal {
    /// The round that follows its first state.
    pub round: usize,
    /// The function of the specification that it is about, if any.
    pub requirement: Option<String>,
    /// The condition.
    pub condition: Condition,
}

/// The symbols with a meaning that a search must know.
#[derive(Clone, Debug, Default)]
pub struct OpenSymbols {
    /// Each symbol of the state before a round, with that of the state after it.
    pub successors: BTreeMap<Fun, Fun>,
    /// What the adversary chooses anew in each round, apart from the heard-of sets.
    pub choices: BTreeSet<Fun>,
    /// The heard-of sets of the first round.
    pub heard: Option<Fun>,
    /// The inputs of the processes.
    pub inputs: BTreeSet<Fun>,
    /// The fields of the parameters that are one symbol, by their position.
    pub parameters: BTreeMap<Fun, usize>,
    /// Conversions between sorts of numbers.
    pub identities: BTreeSet<Fun>,
    /// The number of the phase.
    pub phase: Option<Fun>,
    /// The number of the round.
    pub round: Option<Fun>,
    /// The order of the lattice.
    pub below: Option<Fun>,
    /// The bound on numbers that are not forged, and its least value.
    pub large: Option<(Fun, i64)>,
    /// How many of the messages that a process hears may be altered.
    pub altered: Option<Term>,
    /// Whether processes may be Byzantine.
    pub is_byzantine: bool,
    /// The sets of sent messages before and after a round, each with the round that sends them and
    /// their sort. The arguments are the sender, the receiver and the parts of a message.
    pub histories: BTreeMap<Fun, (usize, heardof_core::Sort)>,
    /// What a message has in the place of a process that its variant lacks.
    pub no_process: Option<Term>,
    /// The role of a process, as the index of its variant.
    pub role: Option<Fun>,
}

/// Lowers `algorithm`, whose last `atoms` functions of the specification are atoms.
///
/// # Errors
/// Why `init` or a round has no formula, or which limit was reached.
pub fn open(algorithm: &Algorithm, atoms: usize) -> Result<Open, String> {
    let mut typed = Typed::new(algorithm).map_err(|error| error.to_string())?;
    let written = typed.specs.len() - atoms;
    let atoms = typed.specs.split_off(written);
    typed.source.specs.truncate(written);
    let mut assembly = with_conditions(&typed, LIMITS)?;
    if let Some((_, gap)) = assembly.coverage.gaps.iter().find(|(_, gap)| gap.is_total()) {
        return Err(gap.to_string());
    }
    let opened =
        limit::within(LIMITS, || assembly.open(&atoms)).map_err(|exceeded| exceeded.to_string())?;
    opened.map_err(|trouble| format!("{}: {}", trouble.at, trouble.what))
}

/// The variables that all atoms share.
struct Shared {
    processes: [Var; 2],
    third: Option<Var>,
    key: Option<Var>,
    messages: BTreeMap<String, Vec<Var>>,
    correct: Term,
}

/// The closure of `s.forall_pairs(|i, j| ..)`.
fn over_pairs(atom: &Spec) -> Option<&Lambda> {
    atom.function.body.as_ref().ok()?.call_of(SystemOp::ForallPairs)?[1].closure()
}

/// The closure of `s.forall(|m| ..)`. A quantifier with another variable is a part of the atom.
fn over_third(pair: &Lambda) -> Option<&Lambda> {
    let third = pair.body.call_of(SystemOp::Forall)?[1].closure()?;
    matches!(&third.params[0].0, Pattern::Bind(variable) if &*variable.name == "m").then_some(third)
}

impl<'a> Assembly<'a> {
    fn open(&mut self, functions: &'a [Spec]) -> Lowered<Open> {
        let processes = ["i", "j"].map(|name| self.world.terms.variable(name, Sort::Process));
        let has_third =
            functions.iter().any(|atom| over_pairs(atom).and_then(over_third).is_some());
        let third = has_third.then(|| self.world.terms.variable("m", Sort::Process));

        let mut eval = Eval::new(&mut self.world);
        let follows = |variable| {
            let process = eval.terms().var(variable);
            eval.follows(process)
        };
        let follow: Vec<Term> = processes.into_iter().chain(third).map(follows).collect();
        let correct = self.world.terms.and(follow);

        let mut shared = Shared { processes, third, key: None, messages: BTreeMap::new(), correct };
        let atoms: Vec<Option<OpenAtom>> =
            functions.iter().map(|function| self.atom(function, &mut shared).ok()).collect();
        let before: Vec<Term> =
            atoms.iter().flatten().filter_map(|atom| atom.before).chain([shared.correct]).collect();

        let mut rounds = vec![];
        for k in 0..self.algorithm.rounds.len() {
            let ends = usize::from(k + 1 == self.algorithm.rounds.len());
            let both: Vec<Term> = atoms
                .iter()
                .flatten()
                .map(|atom| atom.after[ends])
                .chain(before.iter().copied())
                .collect();
            let mut draft = self.before(k);
            let state = self.with_facts(&draft, &before)?;
            self.assume_lemmas(&mut draft, k, 0);
            let around = self.with_facts(&draft, &both)?;
            self.assume_round(&mut draft, k, 0, &[])?;
            rounds.push(OpenRound {
                before: state,
                around,
                through: self.with_facts(&draft, &both)?,
            });
        }
        let initial = self.initial_hypotheses(&before)?;
        let Shared { processes, third, key, messages, correct } = shared;
        let goals = self.open_goals();
        let mut symbols = self.open_symbols();
        if symbols
            .histories
            .values()
            .any(|(_, sort)| sort.any(&|it| *it == heardof_core::Sort::Pid))
        {
            symbols.no_process = Some(filler(&mut self.world.terms, Sort::Process));
        }

        Ok(Open {
            terms: self.world.terms.clone(),
            processes,
            third,
            key,
            messages,
            correct,
            atoms,
            initial,
            rounds,
            goals,
            symbols,
        })
    }

    fn atom(&mut self, function: &'a Spec, shared: &mut Shared) -> Lowered<OpenAtom> {
        let mut at = |old: Place, new: Place| self.atom_at(function, shared, [old, new]);
        let [within, ending] = [false, true].map(|ends| after(1, ends));
        Ok(match function.speaks {
            Speaks::Step => OpenAtom {
                before: None,
                after: [at(Place::HERE, within)?, at(Place::HERE, ending)?],
            },
            _ => OpenAtom {
                before: Some(at(Place::HERE, Place::HERE)?),
                after: [at(within, within)?, at(ending, ending)?],
            },
        })
    }

    fn atom_at(
        &mut self,
        spec: &'a Spec,
        shared: &mut Shared,
        places: [Place; 2],
    ) -> Lowered<Term> {
        let Some(pair) = over_pairs(spec) else {
            return trouble(Default::default(), "an atom quantifies over pairs");
        };
        let at = pair.body.at;
        let third = over_third(pair);
        let keyed = third
            .unwrap_or(pair)
            .body
            .call_of(SystemOp::ForallValue)
            .map(|operands| closure(&operands[1]))
            .transpose()?;
        let key = keyed.map(|keyed| self.key_of(keyed, shared)).transpose()?;

        let mut eval = Eval::new(&mut self.world);
        eval.systems = places.map(Some);
        // An atom names the only member of a role only if the program does.
        eval.trusts_roles = true;
        spec.function
            .params
            .iter()
            .enumerate()
            .for_each(|(k, system)| eval.declare(system, Value::System(k)));
        eval.scope.extend(shared.processes.into_iter().chain(shared.third));
        eval.assume(shared.correct);

        let innermost = |eval: &mut Eval<'_, 'a>| match keyed.zip(key) {
            None => eval.eval(&third.unwrap_or(pair).body),
            Some((keyed, (variables, key))) => {
                eval.scope.extend(variables);
                eval.apply(at, keyed, vec![key])
            }
        };
        let processes =
            shared.processes.map(|variable| Value::Scalar(eval.terms().var(variable))).to_vec();
        let value =
            eval.within_closure(at, pair, processes, |eval| match third.zip(shared.third) {
                None => innermost(eval),
                Some((third, variable)) => {
                    let process = Value::Scalar(eval.terms().var(variable));
                    eval.within_closure(at, third, vec![process], innermost)
                }
            })?;
        let formula = eval.as_scalar(at, value)?;

        // An atom takes its constant ids from the program, which needs them to exist too.
        let is_partial = eval.obligations.iter().any(|it| it.what != "pid");
        if is_partial && !matches!(spec.kind, SpecKind::Invariant(_)) {
            return trouble(at, "an atom is defined in every state");
        }
        let formula = eliminate(&mut self.world.terms, formula);
        check_value(&self.world.terms, at, &Value::Scalar(formula)).map(|()| formula)
    }

    /// The key or the message that the closure of an atom binds, after its variables.
    fn key_of(&mut self, keyed: &Lambda, shared: &mut Shared) -> Lowered<(Vec<Var>, Value)> {
        let at = keyed.body.at;
        let (pattern, ty) = &keyed.params[0];
        let Some(data) = self.algorithm.sort(ty).map(|sort| self.world.abstracted(&sort)) else {
            return trouble(at, "the key of an atom has a sort");
        };
        let terms = &mut self.world.terms;

        if let Pattern::Bind(message) = pattern
            && &*message.name != "k"
        {
            let Ok(fresh) = keys::variables(terms, &data) else {
                return trouble(at, "the message of an atom has parts");
            };
            let variables = shared.messages.entry(message.name.to_string()).or_insert(fresh);
            let parts = as_terms(terms, variables);
            return Ok((variables.clone(), keys::decode(terms, &data, &parts)));
        }

        let Some(sort) = scalar(&data) else {
            return trouble(at, "the key of an atom is a scalar");
        };
        let key = *shared.key.get_or_insert_with(|| terms.variable("k", sort));
        if terms.variable_sort(key) != sort {
            return trouble(at, "the keys of all atoms have one sort");
        }
        Ok((vec![key], Value::Scalar(terms.var(key))))
    }

    /// The hypotheses of a draft, and the facts about their symbols and about those of `atoms`.
    fn with_facts(&mut self, draft: &Draft, atoms: &[Term]) -> Lowered<Vec<Term>> {
        // A conjunction of the atoms could simplify to `false`, which mentions no symbol.
        let mut mentioning = draft.clone();
        atoms
            .iter()
            .for_each(|atom| mentioning.assume(Origin::Other("atom"), Basis::Assumption, *atom));
        let (mentions, goal) =
            (draft.hypotheses.len()..mentioning.hypotheses.len(), self.world.terms.bool(true));
        let (name, kind, hypotheses) =
            (String::new(), ConditionKind::Helper, mentioning.hypotheses);
        let mut condition =
            Condition { name, kind, hypotheses, goal, steps: vec![], missing: vec![] };
        self.add_facts(&mut condition, draft.boundary)?;
        condition.hypotheses.drain(mentions);
        Ok(condition.hypotheses.into_iter().map(|hypothesis| hypothesis.formula).collect())
    }

    /// Unlike the conditions `initial/..`, these speak of the phase, the round and the kernel by
    /// their symbols, as the atoms do.
    fn initial_hypotheses(&mut self, atoms: &[Term]) -> Lowered<Vec<Term>> {
        let mut draft = self.draft(0);
        draft.assume(Origin::InitialStates, Basis::of(Conclusion::Init), self.first_states()?);
        let initial = self.of_kind(|kind| *kind == SpecKind::Initial);
        self.assume_specs(&mut draft, Origin::Initial, &initial, Place::START);
        let terms = &mut self.world.terms;
        for number in self.world.numbers.values() {
            let (number, zero) = (terms.constant(*number), terms.int(0));
            draft.assume(Origin::InitialStates, Basis::Definition, terms.eq(number, zero));
        }
        if self.world.kernel_symbol(0).is_some() {
            let (kernel, all) = (self.world.kernel(Place::HERE), self.world.kernel(Place::START));
            let is_whole = self.world.terms.subset(all, kernel);
            draft.assume(Origin::InitialStates, Basis::Definition, is_whole);
        }
        self.with_facts(&draft, atoms)
    }

    fn open_goals(&self) -> Vec<OpenGoal> {
        let goal = |condition: &Condition| {
            let requirement = match self.coverage.subjects.get(&condition.name)? {
                Subject::Spec(spec) => Some(self.name(*spec).to_string()),
                Subject::Liveness | Subject::Algorithm => None,
            };
            Some(OpenGoal {
                round: *self.boundaries.get(&condition.name)?,
                requirement,
                condition: condition.clone(),
            })
        };
        self.conditions.iter().filter_map(goal).collect()
    }

    fn open_symbols(&self) -> OpenSymbols {
        let meanings = self.world.record().meanings;
        let of = |wanted: &Meaning| {
            meanings.iter().find(|(_, meaning)| *meaning == wanted).map(|(fun, _)| *fun)
        };
        let mut symbols = OpenSymbols {
            heard: of(&Meaning::Heard { step: 0 }),
            identities: self.world.rotations.get(&Helper::PhaseOf).copied().into_iter().collect(),
            phase: of(&Meaning::Phase),
            round: of(&Meaning::Round),
            below: of(&Meaning::Below),
            large: of(&Meaning::Large).map(|large| (large, super::record::LEAST_LARGE)),
            altered: if let Faults::Value(at_most) = self.world.faults {
                Some(at_most)
            } else {
                None
            },
            is_byzantine: matches!(self.world.faults, Faults::Byzantine(_)),
            role: match self.world.parameters.role() {
                Some(Symbols::Enum(_, role, _)) => Some(*role),
                _ => None,
            },
            ..OpenSymbols::default()
        };
        let source = &self.algorithm.source;
        let extension = Extension::of(source);
        let histories = extension.as_ref().map_or(&[][..], Extension::histories);

        for (&fun, meaning) in &meanings {
            if let Meaning::Part { of: Whole::State { .. }, path, .. } = meaning
                && let Some(Selector::Field(field)) = path.first()
                && let Some(round) =
                    histories.iter().position(|it| it == source.fields[*field].name)
            {
                symbols.histories.insert(fun, (round, source.rounds[round].message.clone()));
            }

            match meaning {
                Meaning::Part { of: Whole::State { copy: 0 }, path, leaf } => {
                    let next = Meaning::Part {
                        of: Whole::State { copy: 1 },
                        path: path.clone(),
                        leaf: *leaf,
                    };
                    symbols.successors.extend(of(&next).map(|next| (fun, next)));
                }
                Meaning::Kernel { copy: 0 } => symbols
                    .successors
                    .extend(of(&Meaning::Kernel { copy: 1 }).map(|next| (fun, next))),
                Meaning::Part { of: Whole::Input, .. } => _ = symbols.inputs.insert(fun),
                Meaning::Part { of: Whole::Parameters, path, .. }
                    if let [Selector::Field(position)] = path[..] =>
                {
                    symbols.parameters.insert(fun, position);
                }
                Meaning::Part { of: Whole::Request { .. } | Whole::Forged { .. }, .. }
                | Meaning::Coin { .. }
                | Meaning::Altered { .. } => {
                    symbols.choices.insert(fun);
                }
                Meaning::Reserved(Reserved::Conversion(..)) => _ = symbols.identities.insert(fun),
                _ => {}
            }
        }
        symbols
    }
}
