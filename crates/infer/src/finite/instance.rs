//! An algorithm at one size: questions about clauses, and the rows of their counterexamples.
//!
//! Processes are interchangeable in the formulas. So if a clause fails at all, it fails for (i,
//! j) = (0, 0) or (0, 1) in some counterexample, and m is one of these or the next process.

use super::circuit::Wire;
use super::ground::{Grounder, Unsupported};
use super::ranges::{Dimensions, Size};
use super::sat::{Answer, Sat};
use super::smt::Smt;
use crate::budget::propagations;
use crate::rows::{Key, Literal, Row};
use heardof_prove::lower::open::Open;
use heardof_prove::solver::Choice;
use heardof_prove::term::{Fun, Term, Var};
use std::collections::{BTreeMap, BTreeSet};

/// The work of grounding one subterm, in propagations.
const GROUNDING_WORK: u64 = 8;

/// The most atoms at all points together.
const MAX_WIRES: usize = 8_000_000;

/// What the small systems of one algorithm share besides its formulas.
pub(crate) struct Layout {
    /// How each atom uses the key.
    pub keys: Vec<Key>,
    /// By round, the variable for its old messages.
    pub variables: BTreeMap<usize, MessageVariable>,
    /// The solver for unbounded numbers, if there are some.
    pub solver: Option<Choice>,
}

pub(crate) struct MessageVariable {
    pub history: Fun,
    pub parts: Vec<Var>,
    /// The atom that says that it was sent.
    pub guard: usize,
}

impl Layout {
    /// The round of the message that a clause speaks of.
    fn message(&self, clause: &[Literal]) -> Option<usize> {
        clause.iter().find_map(|literal| self.keys[literal.atom].message())
    }
}

/// What a question is about. Each stage has a solver of its own.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(crate) enum Stage {
    /// The initial states.
    Initial,
    /// The states before a round.
    Before(usize),
    /// A state before a round and one after it, which the round need not connect.
    Around(usize),
    /// A round.
    Through(usize),
    /// A round in which only hypotheses bound the numbers of values.
    Uncounted(usize),
    /// A condition with hypotheses over several rounds, from this one on.
    Alone(usize),
}

/// Where atoms are evaluated.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(crate) enum Side {
    Before,
    /// After a round within the phase.
    Within,
    /// After the last round of the phase.
    Ending,
}

impl Side {
    pub(crate) fn after(round: usize, rounds: usize) -> Side {
        if round + 1 == rounds { Side::Ending } else { Side::Within }
    }
}

/// What is to follow.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Question<'q> {
    Clause(&'q [Literal], Side),
    /// A goal, from further hypotheses.
    Formula(&'q [Term], Term),
}

pub(crate) enum Outcome {
    /// It follows from the assumed clauses at these positions.
    Follows(Vec<usize>),
    /// [`Instance::rows`] describes the counterexample.
    Fails,
    /// The question is too hard or too large.
    Unknown,
}

impl Outcome {
    pub(crate) fn follows(&self) -> bool {
        matches!(self, Outcome::Follows(_))
    }
}

/// Values of i, j and m, and of k or a message.
struct Point {
    processes: [i64; 3],
    /// The round of its message.
    message: Option<usize>,
    element: Vec<(Var, i64)>,
    correct: Wire,
    /// The wire of each atom, by side.
    atoms: [Vec<Wire>; 3],
}

pub(crate) struct Instance<'a> {
    pub size: Size,
    pub(super) open: &'a Open,
    pub(super) grounder: Grounder<'a>,
    layout: &'a Layout,
    points: Vec<Point>,
    /// By side, how many nodes of the circuit its atoms need.
    ends: [usize; 3],
    solvers: BTreeMap<Stage, Sat>,
    /// Takes their place where numbers are unbounded.
    smt: Option<Smt>,
    /// The wire that says that a clause holds at all points.
    clauses: BTreeMap<(Vec<Literal>, Side), Wire>,
    /// The stage of the last satisfying assignment, and the values of the nodes that were needed so
    /// far.
    model: (Stage, Vec<bool>),
    /// The work outside of the solvers, in propagations.
    work: u64,
}

impl<'a> Instance<'a> {
    /// Every atom of `open` has a formula.
    ///
    /// # Errors
    /// If it is too large: the work that was wasted, in propagations.
    pub(crate) fn new(
        open: &'a Open,
        dimensions: &'a Dimensions,
        layout: &'a Layout,
        size: Size,
    ) -> Result<Self, u64> {
        let mut instance = Instance {
            size,
            open,
            layout,
            grounder: Grounder::new(open, dimensions, size),
            points: vec![],
            ends: [0; 3],
            solvers: BTreeMap::new(),
            smt: layout.solver.as_ref().map(|choice| Smt::start(choice).ok_or(0u64)).transpose()?,
            clauses: BTreeMap::new(),
            model: (Stage::Initial, vec![]),
            work: 0,
        };
        match instance.ground() {
            Ok(()) => Ok(instance),
            Err(Unsupported) => {
                let Grounder { computed, branches, .. } = instance.grounder;
                Err((computed + instance.nodes() as u64) * GROUNDING_WORK + 2 * branches)
            }
        }
    }

    fn ground(&mut self) -> Result<(), Unsupported> {
        self.points = self.blank_points()?;
        for side in [Side::Before, Side::Within, Side::Ending] {
            if side != Side::Within || self.open.rounds.len() > 1 {
                (0..self.points.len()).try_for_each(|point| self.ground_atoms(point, side))?;
            }
            self.ends[side as usize] = self.grounder.circuit.len();
        }
        self.work = self.grounder.forget() as u64 * GROUNDING_WORK;

        for stage in (0..self.open.rounds.len()).map(Stage::Through).chain([Stage::Initial]) {
            self.hypotheses(stage)?;
        }
        Ok(())
    }

    fn blank_points(&self) -> Result<Vec<Point>, Unsupported> {
        let mut elements = match self.open.key {
            Some(key) => self.grounder.range(key)?.map(|it| (None, vec![(key, it)])).collect(),
            None => vec![(None, vec![])],
        };
        for (round, MessageVariable { history, parts, .. }) in &self.layout.variables {
            for message in self.grounder.messages_of(*history, 0).ok_or(Unsupported)? {
                elements.push((Some(*round), parts.iter().copied().zip(message).collect()));
            }
        }

        let n = self.size.n;
        let thirds = if self.open.third.is_some() { n } else { 1 };
        let pairs = (0..n).flat_map(|i| (0..n).map(move |j| [i, j]));
        let mut points = vec![];
        for processes in pairs.flat_map(|[i, j]| (0..thirds).map(move |m| [i, j, m])) {
            for (message, element) in elements.iter().cloned() {
                let atoms = Default::default();
                points.push(Point { processes, message, element, correct: Wire::TRUE, atoms });
            }
        }
        if points.len() * self.open.atoms.len() > MAX_WIRES { Err(Unsupported) } else { Ok(points) }
    }

    /// An atom is false at a point that lacks its key or its message.
    fn ground_atoms(&mut self, point: usize, side: Side) -> Result<(), Unsupported> {
        let Instance { open, grounder, .. } = self;
        let point = &mut self.points[point];
        let processes = open.processes.into_iter().chain(open.third).zip(point.processes);
        for (variable, value) in processes.chain(point.element.iter().copied()) {
            grounder.bind(variable, value);
        }
        point.correct = grounder.truth(open.correct)?;

        for (atom, key) in open.atoms.iter().flatten().zip(&self.layout.keys) {
            let formula = match side {
                _ if *key != Key::Absent && key.message() != point.message => None,
                Side::Before => atom.before,
                _ => Some(atom.after[side as usize - 1]),
            };
            point.atoms[side as usize]
                .push(formula.map_or(Ok(Wire::FALSE), |it| grounder.truth(it))?);
        }
        Ok(())
    }

    /// The size of its circuit, which its memory is proportional to.
    pub(crate) fn nodes(&self) -> usize {
        self.grounder.circuit.len()
    }

    /// The work so far, in propagations.
    pub(crate) fn work(&self) -> u64 {
        self.work
            + self.solvers.values().map(Sat::propagations).sum::<u64>()
            + self.smt.as_ref().map_or(0, |smt| propagations(smt.work()))
    }

    /// Whether the answer to `question` is yes at a stage where the `assumed` clauses hold at
    /// `side`.
    pub(crate) fn ask(
        &mut self,
        stage: Stage,
        assumed: &[&[Literal]],
        side: Side,
        question: Question<'_>,
    ) -> Outcome {
        let Ok(mut given) = self.hypotheses(stage) else { return Outcome::Unknown };
        let Ok(failures) = self.failures(&mut given, question) else { return Outcome::Unknown };
        let clauses: Vec<Wire> = assumed.iter().map(|clause| self.clause(clause, side)).collect();
        let (mut needed, mut is_decided) = (BTreeSet::new(), true);
        for failure in failures {
            let first = given.len() + failure.len();
            match self.solve(stage, &[&given[..], &failure, &clauses].concat()) {
                Answer::Satisfiable => return Outcome::Fails,
                Answer::Unsatisfiable(core) => needed
                    .extend(core.into_iter().filter_map(|position| position.checked_sub(first))),
                Answer::GivenUp => is_decided = false,
            }
        }
        if is_decided { Outcome::Follows(needed.into_iter().collect()) } else { Outcome::Unknown }
    }

    pub(crate) fn has_initial_state(&mut self) -> bool {
        let wires = self.hypotheses(Stage::Initial);
        wires.is_ok_and(|wires| matches!(self.solve(Stage::Initial, &wires), Answer::Satisfiable))
    }

    /// Whether `formula` can hold in an initial state.
    pub(crate) fn admits(&mut self, formula: Term) -> bool {
        let wires = self
            .hypotheses(Stage::Initial)
            .and_then(|given| Ok([given, vec![self.grounder.truth(formula)?]].concat()));
        wires.is_ok_and(|wires| matches!(self.solve(Stage::Initial, &wires), Answer::Satisfiable))
    }

    /// Whether a clause can hold before the first round of a phase.
    pub(crate) fn allows(&mut self, literals: &[Literal]) -> bool {
        let clause = self.clause(literals, Side::Before);
        self.hypotheses(Stage::Before(0)).is_ok_and(|mut wires| {
            wires.push(clause);
            matches!(self.solve(Stage::Before(0), &wires), Answer::Satisfiable)
        })
    }

    /// The rows of one side of the last counterexample, without repetitions.
    pub(crate) fn rows(&mut self, side: Side) -> Vec<Row> {
        self.evaluate(self.ends[side as usize]);
        let nodes = &self.model.1;
        let is_sent = |point: &Point, round| {
            point.atoms[side as usize][self.layout.variables[&round].guard].value(nodes)
        };
        let correct = self.points.iter().filter(|point| {
            point.correct.value(nodes) && point.message.is_none_or(|round| is_sent(point, round))
        });
        let mut rows: Vec<Row> = correct
            .map(|point| Row::new(point.atoms[side as usize].iter().map(|atom| atom.value(nodes))))
            .collect();
        self.work += (self.points.len() * self.open.atoms.len() / 32) as u64;
        rows.sort_unstable();
        rows.dedup();
        rows
    }

    /// The values of the first `end` nodes in the last satisfying assignment.
    pub(super) fn evaluate(&mut self, end: usize) -> &[bool] {
        let (stage, nodes) = &mut self.model;
        let circuit = &self.grounder.circuit;
        self.work += end.saturating_sub(nodes.len()) as u64 / 8;
        if let Some(smt) = &self.smt {
            circuit.evaluate(nodes, end, |node, earlier| smt.input(circuit, node, earlier));
        } else {
            let solver = &self.solvers[stage];
            circuit.evaluate(nodes, end, |node, _| solver.input(node));
        }
        nodes
    }

    pub(super) fn solve(&mut self, stage: Stage, assumptions: &[Wire]) -> Answer {
        self.model.0 = stage;
        self.model.1.clear();
        if let Some(smt) = &mut self.smt {
            return smt.solve(&self.grounder.circuit, assumptions).unwrap_or(Answer::GivenUp);
        }
        let solver = self.solvers.entry(stage).or_insert_with(Sat::new);
        solver.solve(&self.grounder.circuit, assumptions)
    }

    pub(super) fn hypotheses(&mut self, stage: Stage) -> Result<Vec<Wire>, Unsupported> {
        let open = self.open;
        let formulas = match stage {
            Stage::Initial => &open.initial,
            Stage::Before(round) | Stage::Alone(round) => &open.rounds[round].before,
            Stage::Around(round) => &open.rounds[round].around,
            Stage::Through(round) | Stage::Uncounted(round) => &open.rounds[round].through,
        };
        let opaque = self.grounder.opaque;
        let is_opaque = matches!(stage, Stage::Uncounted(_));
        let mode = (opaque != Wire::FALSE).then_some(Ok(opaque.with(is_opaque)));
        formulas.iter().map(|formula| self.grounder.truth(*formula)).chain(mode).collect()
    }

    /// The ways in which a question can fail. Adds its own hypotheses to the `given` ones.
    fn failures(
        &mut self,
        given: &mut Vec<Wire>,
        question: Question<'_>,
    ) -> Result<Vec<Vec<Wire>>, Unsupported> {
        match question {
            Question::Formula(hypotheses, goal) => {
                for hypothesis in hypotheses {
                    given.push(self.grounder.truth(*hypothesis)?);
                }
                Ok(vec![vec![!self.grounder.truth(goal)?]])
            }
            Question::Clause(literals, side) => {
                let message = self.layout.message(literals);
                let representatives = self.points.iter().filter(|it| {
                    it.message == message && matches!(it.processes, [0, 0, ..=1] | [0, 1, ..=2])
                });
                let mut failures: Vec<Vec<Wire>> =
                    representatives.map(|point| point.failure(literals, side).collect()).collect();
                failures.sort_unstable();
                failures.dedup();
                // The messages are too many for a question each.
                if message.is_some() || self.smt.is_some() {
                    let circuit = &mut self.grounder.circuit;
                    let each = Vec::from_iter(failures.into_iter().map(|wires| circuit.and(wires)));
                    failures = vec![vec![circuit.or(each)]];
                }
                Ok(failures)
            }
        }
    }

    fn clause(&mut self, literals: &[Literal], side: Side) -> Wire {
        let circuit = &mut self.grounder.circuit;
        let message = self.layout.message(literals);
        let points = self.points.iter().filter(|point| point.message == message);
        *self.clauses.entry((literals.to_vec(), side)).or_insert_with(|| {
            let each: Vec<Wire> =
                points.map(|point| !circuit.and(point.failure(literals, side))).collect();
            circuit.and(each)
        })
    }
}

impl Point {
    /// The wires that are all true if the clause fails here.
    fn failure(&self, literals: &[Literal], side: Side) -> impl Iterator<Item = Wire> {
        let atoms = &self.atoms[side as usize];
        literals.iter().map(|it| atoms[it.atom].with(!it.positive)).chain([self.correct])
    }
}
