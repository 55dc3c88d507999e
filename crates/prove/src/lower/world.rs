//! What all formulas of one algorithm share: symbols, facts about them, and where a formula stands.
//!
//! A [`Place`] is a round boundary seen from the condition it occurs in: which copy of the state,
//! and how many rounds and phases after the first copy. The number of the phase (or round) at the
//! first copy is a symbol; later ones are sums, so that nothing has to be said about how they
//! change.
//!
//! A [`Fact`] is what is known of a symbol by its definition: the axiom of an aggregate, the range
//! of a natural number, the kernel after a round. A condition assumes the facts about exactly the
//! symbols it mentions.

use super::arithmetic::Operation;
use super::nested::declare_codes;
use super::reserved::Reserved;
pub(crate) use super::sources::Fact;
use super::sources::Sources;
pub(super) use super::sources::{Place, Waiting};
use super::symbols::{Declared, Symbols, without};
use super::value::{Faults, Mailbox, Value, is_true};
use crate::injected_bug::{Bug, injected};
use crate::origin::Origin;
use crate::term::{self, Fun, Role, Sort, Term, TermNode, Terms, Var};
use heardof_core::Sort as Data;
use heardof_core::ir::Pos;
use heardof_core::ir::adversary::{Extension, given_request};
use heardof_core::ir::components::Contract;
use heardof_core::typed::forged::ForgedNumbers;
use heardof_core::typed::{Effects, Round, Typed};
use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;

/// Why something has no formula, and where it stands.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(super) struct Trouble {
    pub(super) at: Pos,
    pub(super) what: String,
}

pub(super) type Lowered<T> = Result<T, Trouble>;

/// An operation that steps along a ring of processes.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(crate) enum Rotation {
    Rotate,
    RotateFrom,
    Successor,
}

/// A function that is declared when a formula first needs it.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(super) enum Helper {
    /// With `has_ring`, the size of the ring is the last argument; otherwise it is n.
    Rotation {
        rotation: Rotation,
        has_ring: bool,
    },
    PhaseOf,
    /// The process with this index, which is the same throughout an execution.
    Process(Term),
    /// The only process of the role with this index.
    Member(Term),
    Zero,
    /// With the sorts of its first and its last operand.
    Operation(Operation, [Sort; 2]),
}

/// Which code has formulas.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Encoding {
    /// Stored certificates depend on these formulas, and on where the translation stops.
    Basic,
    /// Also summaries of loops, sums, sorting, over-approximations and the codes of `nested`.
    Extended,
}

/// The symbols of the adversary's choice in one round.
#[derive(Clone, Debug)]
pub(super) struct Chance {
    pub(super) heard: Fun,
    pub(super) coin: Fun,
    pub(super) request: Option<Symbols>,
}

/// The symbols of lattices that formulas have used.
#[derive(Clone, Default)]
pub(super) struct LatticeSymbols {
    /// The sorts that instantiate `JoinSemilattice` parameters.
    pub(super) sorts: Vec<Data>,
    /// The order.
    pub(super) below: Option<Fun>,
    /// The joins over all processes, and the variable that they are over.
    pub(super) joins: Vec<(Mailbox, Value)>,
    pub(super) joining: Option<Var>,
}

/// The symbols of ranking arguments, declared when they are first spoken of.
#[derive(Clone, Default)]
pub(super) struct RankSymbols {
    /// The process that a goal takes.
    pub(super) process: Option<Fun>,
    /// By the index of a rank and the copy of the state, each with its definition.
    pub(super) values: BTreeMap<(usize, usize), (Symbols, Term)>,
    /// By the same key: for each component of the rank, the set whose size it is.
    pub(super) counted: BTreeMap<(usize, usize), Vec<Option<Term>>>,
    /// How many phases or rounds the formulas leave out before the phase of an event, by its number
    /// and the unit.
    pub(super) skipped: BTreeMap<(usize, &'static str), Fun>,
}

/// What range conditions need: see `ranges`.
#[derive(Clone)]
pub(super) struct Ranges {
    /// Numbers of words are more than values in an order: see `words`.
    pub(super) words_matter: bool,
    pub(super) forged: Rc<ForgedNumbers>,
    /// The symbol for 2^47, if the algorithm calculates with forged numbers.
    pub(super) large: Option<Fun>,
    /// The bounds of other symbols in terms of `large`.
    pub(super) facts: Vec<Fact>,
    /// What the conditions about sizes assume instead.
    pub(super) size_facts: Vec<Fact>,
    /// Whether a message may select a large number that is not forged.
    pub(super) has_large_numbers: bool,
}

/// Where the numbers of some symbols come from.
#[derive(Clone, Copy)]
pub(super) enum Provenance {
    Trusted,
    Forged,
    /// Each field is forged or not, as the analysis has found.
    State,
}

/// Everything that the formulas of an algorithm share.
#[derive(Clone)]
pub(super) struct World<'a> {
    pub(super) algorithm: &'a Typed,
    pub(super) contracts: Rc<[Contract]>,
    pub(super) terms: Terms,
    pub(super) facts: Vec<Fact>,
    /// Symbols of which a fact says that they are never negative.
    pub(super) naturals: BTreeSet<Fun>,
    pub(super) parameters: Symbols,
    pub(super) input: Symbols,
    pub(super) coordinator: Coordinator,
    /// Other functions that the text may use outside of `coordinator`.
    pub(super) rotations: BTreeMap<Helper, Fun>,
    pub(super) lattice: LatticeSymbols,
    pub(super) sources: Sources,
    pub(super) copies: Vec<Symbols>,
    /// The size of the smallest heard-of set of a round, and where that round begins.
    pub(super) least: BTreeMap<usize, (Fun, Place)>,
    /// `phase` and `round`, if some formula spoke of them.
    pub(super) numbers: BTreeMap<&'static str, Fun>,
    kernels: BTreeMap<usize, Fun>,
    pub(super) chances: Vec<Chance>,
    pub(super) faults: Faults,
    pub(super) corruption: Corruption,
    pub(super) waiting: Waiting,
    pub(super) ranges: Ranges,
    pub(super) ranks: RankSymbols,
}

/// How formulas state the coordinator.
#[derive(Clone, Default)]
pub(super) struct Coordinator {
    /// The text of `coordinator` has a logic: it does not rotate.
    pub(super) is_followed: bool,
    /// The coordinator as a function of the phase, where its text is not followed.
    pub(super) symbol: Option<Fun>,
}

/// An earlier state of a [`World`].
pub(super) struct Checkpoint<'a> {
    terms: term::Checkpoint,
    /// A copy of everything but the terms, which are too many to copy.
    rest: World<'a>,
}

impl<'a> World<'a> {
    pub(super) fn new(
        algorithm: &'a Typed,
        lattices: Vec<Data>,
        words_matter: bool,
        encoding: Encoding,
    ) -> World<'a> {
        let source = &algorithm.source;
        let [state_sort, parameters_sort, input_sort] =
            [&source.state, &source.parameters, &source.input].map(|sort| without(sort, &lattices));
        let mut terms = Terms::new();
        if !lattices.is_empty() {
            // `symbols::LATTICE`
            terms.declare_sort("element");
        }
        if encoding == Encoding::Extended {
            declare_codes(&mut terms);
        }
        let process = [Sort::Process];
        let of_state = Declared { arguments: &process, role: Role::State };
        let given = |arguments| Declared { arguments, role: Role::Given };
        let state = Symbols::declare(&mut terms, ("", ""), &state_sort, of_state);
        let stem = if matches!(parameters_sort, Data::Struct(..)) { "" } else { "parameters" };
        let parameters = Symbols::declare(&mut terms, (stem, ""), &parameters_sort, given(&[]));
        let stem = if matches!(input_sort, Data::Struct(..)) { "" } else { "input" };
        let input = Symbols::declare(&mut terms, (stem, ""), &input_sort, given(&process));
        let naturals = terms.find("n").into_iter().collect();
        let ranges = Ranges::new(algorithm, words_matter, &mut terms);
        let mut world = World {
            algorithm,
            contracts: Contract::all(source).into(),
            terms,
            facts: vec![],
            naturals,
            parameters,
            input,
            coordinator: Coordinator::default(),
            rotations: BTreeMap::new(),
            lattice: LatticeSymbols { sorts: lattices, ..LatticeSymbols::default() },
            sources: Sources::default(),
            copies: vec![state],
            least: BTreeMap::new(),
            numbers: BTreeMap::new(),
            kernels: BTreeMap::new(),
            chances: vec![],
            faults: Faults::Benign,
            corruption: Corruption::default(),
            waiting: Waiting::Block,
            ranges,
            ranks: RankSymbols::default(),
        };
        let (state, parameters, input) =
            (world.copies[0].clone(), world.parameters.clone(), world.input.clone());
        world.ranges(&state, &state_sort, &process, Provenance::State);
        world.ranges(&parameters, &parameters_sort, &[], Provenance::Trusted);
        world.ranges(&input, &input_sort, &process, Provenance::Trusted);
        world
    }

    pub(super) fn checkpoint(&mut self) -> Checkpoint<'a> {
        let terms = std::mem::take(&mut self.terms);
        let rest = self.clone();
        self.terms = terms;
        Checkpoint { terms: self.terms.checkpoint(), rest }
    }
    /// Undoes every change since the checkpoint. Newer terms and symbols become invalid.
    pub(super) fn roll_back(&mut self, checkpoint: Checkpoint<'a>) {
        self.terms.roll_back(checkpoint.terms);
        *self = World { terms: std::mem::take(&mut self.terms), ..checkpoint.rest };
    }

    /// Numbers are in the range of their sort.
    pub(super) fn ranges(
        &mut self,
        symbols: &Symbols,
        data: &Data,
        arguments: &[Sort],
        provenance: Provenance,
    ) {
        self.words(symbols, data, arguments);
        self.wide_ranges(symbols, data, arguments, provenance);
        let terms = &mut self.terms;
        let variables: Vec<_> = arguments.iter().map(|sort| terms.variable("i", *sort)).collect();
        let at: Vec<Term> = variables.iter().map(|v| terms.var(*v)).collect();
        let (mut bounds, always) = (vec![], terms.bool(true));
        symbols.ranges(terms, &at, always, &mut bounds);
        for (about, body) in bounds {
            if terms.conjuncts(body).into_iter().any(|bound| is_natural(terms, bound, about)) {
                self.naturals.insert(about);
            }
            let keys = terms.free(body).iter().filter(|variable| !variables.contains(variable));
            let bound: Vec<Var> = variables.iter().chain(keys).copied().collect();
            let formula = terms.forall(&bound, body);
            let formula = terms.renamed(formula);
            if !is_true(terms, formula) {
                self.facts.push(Fact {
                    about,
                    label: Origin::Sort(&terms.symbol(about).name).to_string(),
                    formula,
                });
            }
        }
    }

    /// Adds the facts about the reserved symbols that terms have needed so far.
    pub(super) fn define_reserved(&mut self) {
        for reserved in Reserved::all() {
            let name = reserved.name();
            let Some(about) = self
                .terms
                .find(&name)
                .filter(|about| self.facts.iter().all(|fact| fact.about != *about))
            else {
                continue;
            };
            let laws = reserved.laws(&mut self.terms);
            self.facts.extend(laws.into_iter().map(|formula| Fact {
                about,
                label: Origin::Axiom(&name).to_string(),
                formula,
            }));
        }
    }

    /// A constant that is declared when it is first spoken of; natural numbers.
    fn number(&mut self, name: &'static str, sort: Sort) -> Term {
        let fun = match self.numbers.get(name) {
            Some(fun) => *fun,
            None => {
                let fun = self.terms.declare(name, &[], sort, Role::State);
                self.ranges(&Symbols::Scalar(fun), &Data::Nat, &[], Provenance::Trusted);
                self.numbers.insert(name, fun);
                fun
            }
        };
        self.terms.constant(fun)
    }
    /// The number of the phase at a place.
    pub(super) fn phase(&mut self, place: Place) -> Term {
        let first = if place.start { self.terms.int(0) } else { self.number("phase", Sort::Time) };
        let later = self.terms.int(place.phases as i64);
        let skipped = self.skipped(place, "phase", Sort::Time);
        self.terms.add([first, later].into_iter().chain(skipped))
    }
    /// The number of the round at a place.
    pub(super) fn round(&mut self, place: Place) -> Term {
        let first = if place.start { self.terms.int(0) } else { self.number("round", Sort::Int) };
        let later = self.terms.int(place.copy as i64);
        let skipped = self.skipped(place, "round", Sort::Int);
        self.terms.add([first, later].into_iter().chain(skipped))
    }

    /// The parameters of the instance.
    pub(super) fn parameter_values(&mut self) -> Value {
        self.parameters.at(&mut self.terms, &[])
    }

    /// The symbols of the state, copy by copy: `x`, `x'`, `x''`.
    pub(super) fn state(&mut self, copy: usize) -> Lowered<Symbols> {
        while self.copies.len() <= copy {
            let prime = "'".repeat(self.copies.len());
            let of = Declared { arguments: &[Sort::Process], role: Role::Primed };
            let sort = self.abstracted(&self.algorithm.source.state);
            let symbols = Symbols::declare(&mut self.terms, ("", &prime), &sort, of);
            self.ranges(&symbols, &sort, of.arguments, Provenance::State);
            self.copies.push(symbols);
        }
        Ok(self.copies[copy].clone())
    }
    /// The state of a process.
    pub(super) fn state_at(&mut self, copy: usize, process: Term) -> Lowered<Value> {
        Ok(self.state(copy)?.at(&mut self.terms, &[process]))
    }

    /// The processes that all heard in every round before a place.
    pub(super) fn kernel(&mut self, place: Place) -> Term {
        if place.start {
            return self.terms.universe();
        }
        let fun = match self.kernels.get(&place.copy) {
            Some(fun) => *fun,
            None => {
                let role = if place.copy == 0 { Role::State } else { Role::Primed };
                let fun = self.terms.declare(
                    &format!("kernel{}", "'".repeat(place.copy)),
                    &[],
                    Sort::ProcessSet,
                    role,
                );
                self.kernels.insert(place.copy, fun);
                fun
            }
        };
        self.terms.constant(fun)
    }
    /// The kernel at a copy, if some formula spoke of it.
    pub(super) fn kernel_symbol(&self, copy: usize) -> Option<Fun> {
        self.kernels.get(&copy).copied()
    }

    /// What the adversary chooses in the round after a copy of the state.
    pub(super) fn chance(&mut self, step: usize) -> Lowered<Chance> {
        while self.chances.len() <= step {
            let prime = "'".repeat(self.chances.len());
            let of = Declared { arguments: &[Sort::Process], role: Role::Given };
            let request = match &self.algorithm.source.request {
                _ if !requests(self.algorithm) => None,
                sort => {
                    let sort = Data::Option(Box::new(self.abstracted(sort)));
                    let symbols = Symbols::declare(&mut self.terms, ("request", &prime), &sort, of);
                    self.request_ranges(&symbols, &sort, of.arguments);
                    Some(symbols)
                }
            };
            let heard =
                self.terms.declare(&format!("HO{prime}"), of.arguments, Sort::ProcessSet, of.role);
            let coin =
                self.terms.declare(&format!("coin{prime}"), of.arguments, Sort::Bool, of.role);
            self.chances.push(Chance { heard, coin, request });
        }
        Ok(self.chances[step].clone())
    }
    /// A late message travels in a request, but it is no input: it may have any number that its
    /// sender has computed.
    fn request_ranges(&mut self, symbols: &Symbols, sort: &Data, arguments: &[Sort]) {
        let source = &self.algorithm.source;
        if Extension::of(source).is_none() {
            return self.ranges(symbols, sort, arguments, Provenance::Trusted);
        }

        self.ranges(symbols, sort, arguments, Provenance::Forged);
        if let Symbols::Option(_, choices) = symbols
            && let Some(given) = choices.part("request").filter(|given| **given != Symbols::Unit)
        {
            let sort = Data::Option(Box::new(self.abstracted(given_request(source))));
            self.wide_ranges(given, &sort, arguments, Provenance::Trusted);
        }
    }
    /// The position of a round in the phase.
    pub(super) fn index_of(&self, round: &Round) -> usize {
        self.algorithm
            .rounds
            .iter()
            .position(|known| std::ptr::eq(known, round))
            .expect("a round of this algorithm")
    }
    /// The contract of the component that runs in round `k` of the phase.
    pub(super) fn contract_of(&self, k: usize) -> Option<&Contract> {
        self.contracts.iter().find(|contract| contract.component.rounds.contains(&k))
    }
    /// The place before round `k` of the phase, if `step` rounds have passed since copy 0.
    pub(super) fn before_round(&self, k: usize, step: usize) -> Place {
        Place {
            copy: step,
            start: false,
            phases: step.saturating_sub(k).div_ceil(self.algorithm.rounds.len()),
        }
    }
    /// The place after that round.
    pub(super) fn after_round(&self, k: usize, step: usize) -> Place {
        self.before_round((k + 1) % self.algorithm.rounds.len(), step + 1)
    }
    /// Of how many rounds some formula spoke.
    pub(super) fn steps(&self) -> usize {
        self.chances.len()
    }
    /// HO(p) in the round after a copy of the state.
    pub(super) fn heard(&mut self, step: usize, process: Term) -> Lowered<Term> {
        let heard = self.chance(step)?.heard;
        Ok(self.terms.app(heard, &[process]))
    }
}

/// Whether there are requests. Their sort does not tell: `()` is the default, and also the sort of
/// requests without content.
pub(crate) fn requests(algorithm: &Typed) -> bool {
    let of_rounds = algorithm
        .rounds
        .iter()
        .flat_map(|round| [&round.send, &round.update].into_iter().chain(&round.ready));
    let effects: Effects = of_rounds.map(|function| function.effects()).collect();
    algorithm.source.request != Data::Unit
        || effects.contains(Effects::REQUEST) && !injected(Bug::RequestsForgotten)
}

/// Whether a bound says that a symbol is not negative.
fn is_natural(terms: &Terms, bound: Term, about: Fun) -> bool {
    let TermNode::Le(least, value) = terms.node(bound) else { return false };
    matches!(terms.node(*least), TermNode::Int(0..))
        && matches!(terms.node(*value), TermNode::App(fun, _) if *fun == about)
}

/// The symbols of faults, declared when they are first spoken of.
#[derive(Clone, Default)]
pub(super) struct Corruption {
    pub(super) altered: BTreeMap<usize, Fun>,
    pub(super) faulty: Option<Fun>,
    /// By the round, and the copy of the state before it.
    pub(super) forged: BTreeMap<(usize, usize), Symbols>,
    /// The symbols of forged messages whose signatures have no formula.
    pub(super) unrestricted: BTreeSet<Fun>,
}
