//! Finds the numbers that can come from a forged message, and the operations that calculate with
//! them.
//!
//! With Byzantine or value faults every number in a mailbox may be any number of its type. This
//! analysis follows these numbers through variables, calls, collections and the state. It follows
//! data, not control: a count of messages is not forged, and neither is a counter that a message
//! advances. The exception is a range with a forged end, which decides how often a loop calculates.
//!
//! Example: after `p.best = p.best.max(*m); p.tick += 1;` the field `best` is forged and `tick` is
//! not. So `p.best + 1` is reported, in whichever function it stands.

use super::flow::{self, Flow, Rules};
use super::{
    AdapterOp, Builtin, Constructor, ConsumerOp, Effects, Expr, FunctionOp, MailboxOp, NewOp, Node,
    Pattern, PhaseOp, SourceOp, Type, Typed, WordOp,
};
use heardof_model::Sort;
use std::collections::{BTreeMap, BTreeSet};

/// The temporary variable that takes the argument of `Vec::with_capacity`.
pub(crate) const CAPACITY: &str = "capacity";

/// The numbers of one sort in the messages of one round, by its index.
type Origin = (usize, Sort);
type Origins = BTreeSet<Origin>;

/// Which parts of a value may be forged.
pub type Taint = flow::Taint<Origin>;

/// Where forged numbers get to. It refers to the expressions of one [`Typed`], which must not be
/// moved or dropped.
#[derive(Default)]
pub struct ForgedNumbers {
    pub(crate) state: Taint,
    /// By the address of an expression: whether its first and its last operand may be forged.
    pub(crate) calculations: BTreeMap<usize, [bool; 2]>,
    /// The origins that a process calculates with.
    calculated: Origins,
    /// The origins that may decide the length of a range or of a new `Vec`.
    lengths: Origins,
    /// The addresses of the ranges, repetitions and capacities whose size may be forged.
    pub(crate) sizes: BTreeSet<usize>,
    /// The indices of the helpers that may return a forged number.
    pub(crate) results: BTreeSet<usize>,
}

impl ForgedNumbers {
    /// Analyses `typed`. Nothing is forged if its faults are benign.
    pub fn of(typed: &Typed) -> ForgedNumbers {
        if !typed.may_forge() {
            return ForgedNumbers::default();
        }

        let mut flow = Flow::new(typed, Analysis::default());
        while run_rounds(typed, &mut flow) {}

        let calculated = flow.rules.found.calculated.clone();
        let lengths = flow.rules.found.lengths.clone();
        typed.specs.iter().for_each(|spec| _ = flow.run(&spec.function, vec![]));
        let results =
            (0..typed.helpers.len()).filter(|k| !flow.results_of(*k).is_empty()).collect();
        ForgedNumbers { calculated, lengths, results, ..flow.rules.found }
    }

    /// Whether any function, also of the specification, calculates with a forged number.
    pub fn has_calculations(&self) -> bool {
        !self.calculations.is_empty() || !self.sizes.is_empty()
    }

    /// Whether `e` turns a number that may be forged into that many items. Only a range,
    /// `vec![x; k]` and a capacity do: every other iterator runs over what is in memory.
    pub fn decides_size(&self, e: &Expr) -> bool {
        self.sizes.contains(&std::ptr::from_ref(e).addr())
    }

    /// If `e` calculates with a forged number: whether its first and its last operand may be
    /// forged.
    pub fn operands(&self, e: &Expr) -> Option<[bool; 2]> {
        self.calculations.get(&std::ptr::from_ref(e).addr()).copied()
    }

    /// The forged parts of the state.
    pub fn state(&self) -> &Taint {
        &self.state
    }

    /// The sorts of the numbers in the messages of a round whose extreme values are worth
    /// executing: a process calculates with them, and they decide no length, for which an execution
    /// would not end.
    pub fn extreme_sorts(&self, round: usize) -> Vec<Sort> {
        self.calculated
            .difference(&self.lengths)
            .filter(|(of, _)| *of == round)
            .map(|(_, sort)| sort.clone())
            .collect()
    }
}

impl Expr {
    /// The argument, if this statement is what `Vec::with_capacity` does with it.
    pub fn reserved_capacity(&self) -> Option<&Expr> {
        let Node::Let(Pattern::Bind(variable), capacity) = &self.node else { return None };
        (variable.name.strip_prefix('$') == Some(CAPACITY)).then_some(capacity)
    }
}

impl Typed {
    /// Whether its fault model may let a process receive what was not sent.
    pub fn may_forge(&self) -> bool {
        let models = [Constructor::Byzantine, Constructor::ValueFaults];
        models.into_iter().any(|model| self.constructs(&self.faults, model))
            || self.faults.as_ref().is_some_and(|faults| faults.effects().contains(Effects::NATIVE))
    }
}

/// Analyses the functions of a process once. Returns whether more of the state is forged
/// afterwards.
fn run_rounds(typed: &Typed, flow: &mut Flow<'_, Analysis>) -> bool {
    let before = flow.rules.state();
    flow.forget_calls();
    typed.halted.iter().for_each(|halted| _ = flow.run(halted, vec![before.clone()]));

    for (k, round) in typed.rounds.iter().enumerate() {
        let received = Taint::of_sort::<Analysis>(&round.message, &mut |sort| (k, sort.clone()));
        let arguments = vec![flow.rules.state(), received];
        flow.run(&round.send, arguments[..1].to_vec());
        round.ready.iter().for_each(|ready| _ = flow.run(ready, arguments.clone()));
        let [_, after] = flow.run(&round.update, arguments);
        flow.rules.found.state.join(&after);
    }
    flow.rules.found.state != before
}

#[derive(Default)]
struct Analysis {
    found: ForgedNumbers,
    /// The origins that decide how often the current expression is evaluated.
    repeats: Origins,
}

impl Analysis {
    /// Notes that these origins decide how many items `e` has.
    fn size(&mut self, e: &Expr, origins: Origins) {
        if !origins.is_empty() {
            self.found.sizes.insert(std::ptr::from_ref(e).addr());
            self.found.lengths.extend(origins);
        }
    }
}

impl Rules for Analysis {
    type Origin = Origin;
    type Context = Origins;

    /// Certificates contain the conditions that follow from this analysis.
    const IS_PRECISE: bool = false;

    fn context(&self) -> Origins {
        self.repeats.clone()
    }

    fn restore(&mut self, repeats: Origins) {
        self.repeats = repeats;
    }

    fn state(&self) -> Taint {
        self.found.state.clone()
    }

    fn literal(&self, _: u64) -> Taint {
        Taint::default()
    }

    fn provided(&self, _: &Type) -> Taint {
        Taint::default()
    }

    /// It may return any of its arguments.
    fn native(&self, arguments: &[Taint]) -> Taint {
        Taint::flat(arguments.iter().flat_map(Taint::all).collect())
    }

    fn capacity(&mut self, e: &Expr, items: &Taint) {
        self.size(e, items.all());
    }

    fn calculation(&mut self, e: &Expr, operands: &[Taint]) -> Taint {
        let origins: Origins =
            operands.iter().flat_map(Taint::all).chain(self.repeats.iter().cloned()).collect();
        if !origins.is_empty() {
            let is_forged = |operand: Option<&Taint>| {
                !self.repeats.is_empty() || operand.is_some_and(|taint| !taint.is_empty())
            };
            let (first, last) = (is_forged(operands.first()), is_forged(operands.last()));
            let known = self.found.calculations.entry(std::ptr::from_ref(e).addr()).or_default();
            *known = [known[0] || first, known[1] || last];
            self.found.calculated.extend(origins.iter().cloned());
        }
        Taint::flat(origins)
    }

    fn result(&mut self, e: &Expr, op: Builtin, operands: &[Taint]) -> Option<Taint> {
        let all = || operands.iter().flat_map(Taint::all).collect::<Origins>();
        match op {
            Builtin::Word(WordOp::CountOnes) => None,
            Builtin::Word(_) | Builtin::Integer(_) | Builtin::Consumer(ConsumerOp::Sum) => {
                Some(self.calculation(e, operands))
            }
            Builtin::Function(FunctionOp::PhaseNew)
            | Builtin::Phase(PhaseOp::Number)
            | Builtin::Mailbox(MailboxOp::MeanRanked) => Some(Taint::flat(all())),
            // The rest of the chain, up to its consumer or to the end of its loop, is repeated that
            // often.
            Builtin::Source(SourceOp::Range | SourceOp::RangeInclusive) => {
                self.repeats.extend(all());
                self.size(e, all());
                None
            }
            // The position of an item can be as large as the length of its range.
            Builtin::Adapter(AdapterOp::Enumerate) => {
                let position = Taint::flat(self.repeats.clone());
                Some(Taint::record([(0, position), (1, operands[0].clone())]))
            }
            Builtin::New(NewOp::Repeat) => {
                self.size(e, operands[1].all());
                None
            }
            Builtin::Consumer(ConsumerOp::Count) => Some(Taint::flat(self.repeats.clone())),
            _ => None,
        }
    }
}
