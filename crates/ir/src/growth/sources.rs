//! Finds where the operands of each calculation come from.
//!
//! Example: in `p.total += mailbox.len()`, the first operand is the stored field, and the second a
//! number of processes. The field is its first value, or the result of this sum.

use super::graph::Quantity;
use crate::adversary::Extension;
use crate::inflow::Inflow;
use crate::typed::flow::{self, Flow, Rules};
use crate::typed::{
    AdapterOp, Builtin, ConsumerOp, ContextOp, Expr, FunctionOp, HeardOfOp, MailboxOp, MapOp,
    NewOp, Node, PhaseOp, PidOp, SetOp, SourceOp, SystemOp, Ty, Type, Typed, ValueOp, VecOp,
    WordOp,
};
use heardof_model::Sort;
use heardof_model::ir::{Op, Speaks};
use std::collections::{BTreeMap, BTreeSet};

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(super) enum Origin {
    /// A number of at most this magnitude.
    Constant(u64),
    Given(Quantity),
    /// Exactly the number of processes.
    N,
    /// A number of the state before the round, by its index in [`Sources::stored`].
    Stored(usize),
    /// A number of an [`Inflow`], by its index in [`Sources::supplied`].
    Supplied(usize),
    /// The result of the expression at this [address].
    Result(usize),
}

pub(super) type Origins = BTreeSet<Origin>;
pub(super) type Taint = flow::Taint<Origin>;

/// The data flow of a program.
#[derive(Default)]
pub(super) struct Sources {
    /// The state, with an [`Origin::Stored`] for each number.
    pub(super) state: Taint,
    /// For each of these: the largest magnitude of its type, and what is stored in it.
    pub(super) stored: Vec<(u64, Origins)>,
    /// By the address of each calculation, range or size that can be reached.
    pub(super) operands: BTreeMap<usize, Vec<Origins>>,
    /// The operator of each of these that has an unsigned result.
    pub(super) operators: BTreeMap<usize, Op>,
    /// By the index of a helper.
    pub(super) results: Vec<Origins>,
    /// Each [`Inflow`], with an [`Origin::Supplied`] for each number.
    pub(super) inflows: [Taint; Inflow::ALL.len()],
    /// For each of these: the largest magnitude of its type.
    pub(super) supplied: Vec<u64>,
    /// The groups of numbers that may be compared with each other.
    pub(super) compared: BTreeSet<Origins>,
}

pub(super) fn address(e: &Expr) -> usize {
    std::ptr::from_ref(e).addr()
}

/// The largest magnitude of a number of this sort.
pub(super) fn ceiling(sort: &Sort) -> u64 {
    let largest = sort.range().map(|range| range.start().abs().max(*range.end()));
    largest.and_then(|largest| u64::try_from(largest).ok()).unwrap_or(u64::MAX)
}

/// What bounds the length of a collection of this type.
pub(super) fn length_of(ty: &Ty) -> Quantity {
    match ty {
        Ty::Mailbox(_) => Quantity::Processes,
        Ty::Set(key) | Ty::Map(key, _) if **key == Ty::Pid => Quantity::Processes,
        _ => Quantity::Entries,
    }
}

pub(super) fn is_unsigned(ty: &Ty) -> bool {
    matches!(ty, Ty::Nat | Ty::Phase | Ty::Word("u8" | "u16" | "u32" | "u64"))
}

pub(super) fn is_signed(ty: &Ty) -> bool {
    matches!(ty, Ty::Word(_)) && !is_unsigned(ty)
}

fn given(quantity: Quantity) -> Taint {
    Taint::of(Origin::Given(quantity))
}

/// A late message travels in a request, but it is no input. The extended `send` passes it on only
/// if the written one has returned it before, and so it has the origins of that result.
fn origins_of(inflow: Inflow, typed: &Typed, supplied: &mut Vec<u64>) -> Taint {
    let mut of_sort = |sort: &Sort| {
        let mut origins = Taint::of_sort::<Sources>(sort, &mut |number| {
            supplied.push(ceiling(number));
            Origin::Supplied(supplied.len() - 1)
        });
        // The stated size is one for all numbers, whatever their types.
        origins.join(&given(Quantity::Inputs));
        origins
    };
    if inflow != Inflow::Request || Extension::of(&typed.source).is_none() {
        return of_sort(inflow.sort(&typed.source));
    }

    let Sort::Struct(_, parts) = &typed.source.request else { unreachable!("it is extended") };
    let origins = parts.iter().map(|(name, sort)| match *name {
        "late" => Taint::default(),
        _ => of_sort(sort),
    });
    Taint::record(origins.enumerate())
}

impl Sources {
    pub(super) fn of(typed: &Typed) -> Sources {
        let mut stored = vec![];
        let state = Taint::of_sort::<Sources>(&typed.source.state, &mut |sort| {
            stored.push((ceiling(sort), Origins::new()));
            Origin::Stored(stored.len() - 1)
        });
        let mut supplied = vec![];
        let inflows = Inflow::ALL.map(|inflow| origins_of(inflow, typed, &mut supplied));
        let [input, parameters, _] = inflows.clone();
        let sources =
            Sources { state: state.clone(), stored, inflows, supplied, ..Sources::default() };
        let mut flow = Flow::new(typed, sources);

        let [first, _] = flow.run(&typed.init, vec![input]);
        flow.rules.store(&state, &first);
        for round in &typed.rounds {
            let [mut received, _] = flow.run(&round.send, vec![state.clone()]);
            if typed.may_forge() {
                let mut any = |sort: &Sort| Origin::Constant(ceiling(sort));
                received.join(&Taint::of_sort::<Sources>(&round.message, &mut any));
            }

            let arguments = vec![state.clone(), received];
            round.ready.iter().for_each(|ready| _ = flow.run(ready, arguments.clone()));
            let [_, next] = flow.run(&round.update, arguments);
            flow.rules.store(&state, &next);
        }

        let of_phase = [given(Quantity::Rounds), given(Quantity::Processes), parameters];
        typed.halted.iter().for_each(|halted| _ = flow.run(halted, vec![state.clone()]));
        typed.coordinator.iter().for_each(|f| _ = flow.run(f, of_phase.to_vec()));
        typed.faults.iter().for_each(|f| _ = flow.run(f, of_phase[2..].to_vec()));
        for spec in &typed.specs {
            let arguments = if spec.speaks == Speaks::Size { &of_phase[1..] } else { &[] };
            flow.run(&spec.function, arguments.to_vec());
        }

        let results = (0..typed.helpers.len()).map(|helper| flow.results_of(helper)).collect();
        Sources { results, ..flow.rules }
    }

    /// Notes that a part of the state gets this value.
    fn store(&mut self, part: &Taint, value: &Taint) {
        for origin in &part.whole {
            if let Origin::Stored(index) = origin {
                self.stored[*index].1.extend(value.all());
            }
        }
        part.parts.iter().for_each(|(index, inner)| self.store(inner, &value.part(*index)));
    }
}

impl Rules for Sources {
    type Origin = Origin;
    type Context = ();

    const IS_PRECISE: bool = true;

    fn context(&self) {}

    fn restore(&mut self, (): ()) {}

    fn state(&self) -> Taint {
        self.state.clone()
    }

    fn literal(&self, number: u64) -> Taint {
        Taint::of(Origin::Constant(number))
    }

    fn provided(&self, ty: &Type) -> Taint {
        match ty {
            Type::Phase => given(Quantity::Rounds),
            Type::Parameters => self.inflows[Inflow::Parameters as usize].clone(),
            Type::Request => self.inflows[Inflow::Request as usize].clone(),
            // `result` knows the operations that give a small number.
            Type::Usize | Type::U32 => self.literal(u64::MAX),
            _ => Taint::default(),
        }
    }

    fn native(&self, _: &[Taint]) -> Taint {
        self.literal(u64::MAX)
    }

    fn calculation(&mut self, e: &Expr, operands: &[Taint]) -> Taint {
        let known = self.operands.entry(address(e)).or_default();
        known.resize(operands.len(), Origins::new());
        known.iter_mut().zip(operands).for_each(|(known, operand)| known.extend(operand.all()));

        if let Node::Op(op, ..) = e.node
            && is_unsigned(&e.ty)
        {
            self.operators.insert(address(e), op);
        }
        Taint::of(Origin::Result(address(e)))
    }

    fn comparison(&mut self, values: &Taint) {
        if values.whole.len() > 1 && !self.compared.contains(&values.whole) {
            self.compared.insert(values.whole.clone());
        }
        values.parts.keys().for_each(|index| self.comparison(&values.part(*index)));
    }

    fn capacity(&mut self, e: &Expr, items: &Taint) {
        self.calculation(e, std::slice::from_ref(items));
    }

    fn result(&mut self, e: &Expr, op: Builtin, operands: &[Taint]) -> Option<Taint> {
        let is_wide_natural = |e: &Expr| matches!(e.ty, Ty::Nat | Ty::Word("u64"));
        Some(match op {
            Builtin::Word(WordOp::Cast)
                if is_wide_natural(e) && is_wide_natural(e.children()[0]) =>
            {
                operands[0].clone()
            }
            Builtin::Word(_)
            | Builtin::Integer(_)
            | Builtin::Consumer(ConsumerOp::Sum | ConsumerOp::Count) => {
                self.calculation(e, operands)
            }
            Builtin::Value(ValueOp::Min) if is_unsigned(&e.ty) => self.calculation(e, operands),
            Builtin::Value(ValueOp::Min | ValueOp::Max) if is_signed(&e.ty) => {
                self.calculation(e, operands)
            }
            Builtin::Adapter(AdapterOp::Enumerate) => {
                Taint::record([(0, self.calculation(e, &[])), (1, operands[0].clone())])
            }
            // Only their operands matter, which decide a number of items.
            Builtin::Source(SourceOp::Range | SourceOp::RangeInclusive)
            | Builtin::Adapter(AdapterOp::Take)
            | Builtin::New(NewOp::Repeat)
            | Builtin::Vec(VecOp::Concat) => {
                self.calculation(e, operands);
                return None;
            }
            Builtin::Function(FunctionOp::PhaseNew)
            | Builtin::Phase(PhaseOp::Number)
            | Builtin::Mailbox(MailboxOp::MeanRanked) => operands[0].clone(),

            Builtin::Context(ContextOp::Round)
            | Builtin::System(SystemOp::Round)
            | Builtin::HeardOf(HeardOfOp::Round) => given(Quantity::Rounds),
            Builtin::Context(ContextOp::N)
            | Builtin::System(SystemOp::N)
            | Builtin::HeardOf(HeardOfOp::N) => Taint::of(Origin::N),
            Builtin::System(SystemOp::Count)
            | Builtin::HeardOf(HeardOfOp::Count | HeardOfOp::MinLen)
            | Builtin::Pid(PidOp::Index) => given(Quantity::Processes),
            Builtin::Mailbox(MailboxOp::Len | MailboxOp::Count)
            | Builtin::Set(SetOp::Len | SetOp::Count)
            | Builtin::Map(MapOp::Len)
            | Builtin::Vec(VecOp::Len) => given(length_of(&e.children()[0].ty)),
            _ => return None,
        })
    }
}
