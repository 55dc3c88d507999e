//! Whether safety depends only on the order of the phases that states store.
//!
//! If so, a search may replace the stored phases by their ranks, and drop a state that an earlier
//! phase had: see `diagram::ranks`. The analysis accepts what this table lists. With any other use of
//! a phase or of the round number, the checker keeps the numbers.
//!
//! | use | consequence |
//! |---|---|
//! | the current phase, and generic operations such as `==`, `<`, `max` or `Map::insert` | none |
//! | `Phase::new(2)`, `is_first` of a stored phase, a phase in `init` | phases up to that one keep their numbers |
//! | `is_first` of the current phase | phase 0 is unlike the later ones |
//! | the current round or phase modulo a literal | phases are alike only with that period |
//! | a coordinator that is constant, or `rotate` or `rotate_from` of its phase | the period is n, unless the processes rotate with it |
//! | `exists_phase` or `forall_phase` whose variable is only tested by `t <= x` | none: `t` acts like the next phase that is stored or current |
//!
//! Example: LastVoting stores `ts: Option<Phase>`, takes its maximum, and compares it with the
//! current phase. The timestamps 3, 7, 7 behave like 0, 1, 1.

use crate::injected_bug::{Bug, injected};
use crate::remainders::{common_multiple, is_getter, modulus};
use heardof_core::Sort;
use heardof_core::ir::adversary::given_request;
use heardof_core::ir::{Op, SpecKind};
use heardof_core::typed::{
    Builtin, Constructor, Effects, Expr, Function, FunctionOp, Node, Pattern, PhaseOp, SystemOp,
    Ty, Typed, Variable,
};

/// The largest literal in `Phase::new` that is understood.
const MAX_CONSTANT: u64 = 255;

/// How far an algorithm can tell phases apart, besides their order.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct PhaseOrder {
    /// Stored phases below this one keep their numbers.
    pub pinned: usize,
    /// The first phase that is like later ones. It is at least `pinned`.
    pub settled: usize,
    /// From there on, phases are alike if this divides their distance, apart from their coordinators.
    pub period: usize,
    /// The coordinator is read, and passes to the next process in each phase.
    pub rotates: bool,
}

impl PhaseOrder {
    /// `None` if no state stores a phase, or the analysis does not understand some use of one.
    pub(crate) fn of(typed: &Typed) -> Option<PhaseOrder> {
        PhaseOrder::of_marks(typed, is_of_safety)
    }

    /// The same, if the functions of liveness count too.
    pub(crate) fn with_liveness(typed: &Typed) -> Option<PhaseOrder> {
        PhaseOrder::of_marks(typed, |kind| *kind != SpecKind::Resilience)
    }

    fn of_marks(typed: &Typed, counts: fn(&SpecKind) -> bool) -> Option<PhaseOrder> {
        let a = &typed.source;
        let has_phase = |sort: &Sort| sort.any(&|sort| *sort == Sort::Phase);
        // The checker chooses these values, and forged messages, by their numbers.
        let chosen = [&a.input, given_request(a), &a.parameters];
        if !has_phase(&a.state) || chosen.into_iter().any(has_phase) || a.faults.is_some() {
            return None;
        }

        let specs = typed.specs.iter().filter(|spec| counts(&spec.kind)).map(|spec| &spec.function);
        let functions = typed.round_functions().chain([&typed.init]).chain(&typed.halted);
        let functions = Vec::from_iter(functions.chain(specs));
        let effects: Effects = functions.iter().copied().map(Function::effects).collect();
        if effects.contains(Effects::NATIVE) {
            return None;
        }

        let rotates = coordinator_rotates(typed)? && effects.contains(Effects::COORDINATOR);
        let mut order = PhaseOrder { pinned: 0, settled: 0, period: 1, rotates };
        // A claim may compare with the initial states, which are not renamed.
        if typed.init.effects().contains(Effects::PHASE) {
            order.pin(0);
        }
        for body in typed.reachable(functions) {
            order.include(body)?;
        }
        Some(order)
    }

    fn pin(&mut self, phase: usize) {
        if !injected(Bug::PhaseConstantRenamed) {
            self.pinned = self.pinned.max(phase + 1);
        }
        self.settled = self.settled.max(phase + 1);
    }

    /// Accounts for `e`, without the helpers that it calls; `None` if it is not understood.
    fn include(&mut self, e: &Expr) -> Option<()> {
        if let Some(modulus) = modulus(e) {
            if !injected(Bug::PhasePeriodIgnored) {
                self.period = common_multiple(self.period, modulus)?;
            }
            return Some(());
        }

        match &e.node {
            _ if is_getter(e, Effects::PHASE) => {}
            Node::Builtin(Builtin::Function(FunctionOp::PhaseNew), args) => match args[0].node {
                Node::Nat(phase @ ..=MAX_CONSTANT) => self.pin(phase as usize),
                _ => return None,
            },
            Node::Builtin(Builtin::Phase(PhaseOp::IsFirst), args) => {
                match is_getter(&args[0], Effects::PHASE) {
                    true => self.settled = self.settled.max(1),
                    false => self.pin(0),
                }
            }
            Node::Builtin(Builtin::Phase(PhaseOp::Number), _)
                if injected(Bug::PhaseNumberIgnored) => {}
            Node::Builtin(Builtin::System(SystemOp::ExistsPhase | SystemOp::ForallPhase), args) => {
                let test = args[1].closure()?;
                let ignores_gaps = match &test.params.first()?.0 {
                    Pattern::Bind(phase) => is_only_lower_bound(phase, &test.body),
                    pattern => *pattern == Pattern::Wild,
                };
                (ignores_gaps || injected(Bug::PhaseGapsIgnored)).then_some(())?;
            }
            _ if may_read_number(e) => return None,
            _ => {}
        }
        e.children().into_iter().try_for_each(|child| self.include(child))
    }
}

/// Whether a check of safety may evaluate a function with this mark on its states.
fn is_of_safety(kind: &SpecKind) -> bool {
    match kind {
        SpecKind::Initial
        | SpecKind::Safety
        | SpecKind::Property
        | SpecKind::Invariant(_)
        | SpecKind::Lemma { .. }
        | SpecKind::Sometimes
        | SpecKind::RestartLimit
        | SpecKind::Helper => true,
        SpecKind::Resilience
        | SpecKind::Liveness { .. }
        | SpecKind::Progress { .. }
        | SpecKind::Termination
        | SpecKind::TerminationOfEach
        | SpecKind::Fair { .. }
        | SpecKind::Rank { .. } => false,
    }
}

/// Whether the coordinator rotates, or else is constant; `None` if it may be neither.
fn coordinator_rotates(typed: &Typed) -> Option<bool> {
    let Some(coordinator) = &typed.coordinator else { return Some(true) };
    let [phase, n, ..] = coordinator.params.as_slice() else { return None };
    let mut body = coordinator.body.as_ref().ok()?;
    if !body.mentions(phase) {
        return Some(false);
    }

    while let Node::Block(statements) = &body.node
        && let [only] = statements.as_slice()
    {
        body = only;
    }
    match body.call_of(PhaseOp::Rotate).or(body.call_of(PhaseOp::RotateFrom))? {
        [receiver, first @ .., count] => {
            let is_plain = receiver.variable() == Some(phase) && count.variable() == Some(n);
            (is_plain && !first.iter().any(|first| first.mentions(phase))).then_some(true)
        }
        _ => None,
    }
}

/// Whether the node itself may depend on the number of a phase or a round. An operation that is
/// generic in its values can only move them and compare them.
fn may_read_number(e: &Expr) -> bool {
    let has_phase =
        |e: &Expr| e.ty == Ty::Phase || e.children().iter().any(|it| it.ty == Ty::Phase);
    match &e.node {
        Node::Builtin(op, _) if op.effects().intersects(Effects::ROUND | Effects::PHASE) => true,
        Node::Builtin(Builtin::Phase(_), _) => true,
        Node::Builtin(Builtin::Integer(_) | Builtin::Word(_), _) | Node::Nat(_) => has_phase(e),
        Node::Op(Op::Eq | Op::Ne | Op::Lt | Op::Le | Op::Gt | Op::Ge, ..) => false,
        Node::Op(..) => has_phase(e),
        _ => false,
    }
}

/// Whether `e` uses `phase` only in tests of `phase <= x` and their negations, perhaps inside `Some`.
fn is_only_lower_bound(phase: &Variable, e: &Expr) -> bool {
    fn is_bound(phase: &Variable, e: &Expr) -> bool {
        match &e.node {
            Node::Construct(Constructor::Some, fields, _) => is_bound(phase, &fields[0].1),
            _ => e.variable() == Some(phase),
        }
    }

    match &e.node {
        // If `x` is another quantified phase, its own quantifier is not understood.
        Node::Op(Op::Le | Op::Gt, bound, x) | Node::Op(Op::Ge | Op::Lt, x, bound)
            if is_bound(phase, bound) =>
        {
            is_only_lower_bound(phase, x)
        }
        Node::Var(variable) => variable != phase,
        _ => e.children().into_iter().all(|child| is_only_lower_bound(phase, child)),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use heardof_core::typed::Owner;

    /// A new operation on phases must get a case in the analysis.
    #[test]
    fn every_other_operation_is_generic_in_phases() {
        for op in Builtin::ALL {
            let signature = op.signature();
            let types =
                format!("{:?}", (signature.receiver, signature.parameters, signature.result));
            let is_considered = op.owner() == Owner::Phase
                || op.effects().contains(Effects::PHASE)
                || *op == FunctionOp::PhaseNew.into();
            assert_eq!(types.contains("Phase"), is_considered, "{op:?}");
        }
    }
}
