//! The operations of `Phase` and `Pid`, and the coordinator.
//!
//! A rotation is an arbitrary function of its arguments, and a coordinator that depends on the
//! numbering is an arbitrary function of the phase. Only if formulas use the indices of processes
//! (`reserved`), two of these functions have a law:
//!
//! ```text
//! the default coordinator:  ∀k. 0 ≤ k < n ⇒ index_of(coord(k)) = k ∧ |{p | index_of(p) ≤ k}| = k + 1
//! `successor(n)`:           ∀p. index_of(successor(p)) = if index_of(p) + 1 < n then index_of(p) + 1 else 0
//! ```

use super::eval::{Eval, Obligation, trouble};
use super::members::Candidates;
use super::nested::is_extended;
use super::reserved::{Reserved, index};
use super::sources::{Revision, Source};
use super::substitute::converted;
use super::value::Value;
use super::world::{Fact, Helper, Lowered, Place, Rotation, World};
use crate::injected_bug::{Bug, injected};
use crate::origin::Origin;
use crate::term::{Fun, Role, Sort, Term, TermNode, Terms, Var};
use heardof_core::ir::Pos;
use heardof_core::typed::{Builtin, Effects, Expr, Function, PhaseOp, PidOp};

impl<'a> Eval<'_, 'a> {
    pub(super) fn of_phase(&mut self, at: Pos, op: PhaseOp, args: &'a [Expr]) -> Lowered<Value> {
        let phase = self.number(&args[0])?;
        Ok(Value::Scalar(match op {
            PhaseOp::Number => phase,
            PhaseOp::IsFirst => {
                let zero = self.terms().int(0);
                let first = self.terms().eq(phase, zero);
                self.here(first)
            }
            // A choice between literal phases has the sort of a count, hence `phase_of`.
            PhaseOp::Rotate | PhaseOp::AnyProcess => {
                let from = vec![(self.phase_of(phase), Sort::Time)];
                self.rotated(at, op.into(), Rotation::Rotate, from, &args[1])?
            }
            PhaseOp::RotateFrom => {
                let from = vec![
                    (self.phase_of(phase), Sort::Time),
                    (self.scalar(&args[1])?, Sort::Process),
                ];
                self.rotated(at, op.into(), Rotation::RotateFrom, from, &args[2])?
            }
        }))
    }

    pub(super) fn of_pid(&mut self, at: Pos, op: PidOp, args: &'a [Expr]) -> Lowered<Value> {
        let process = self.scalar(&args[0])?;
        Ok(Value::Scalar(match op {
            PidOp::Successor => self.rotated(
                at,
                op.into(),
                Rotation::Successor,
                vec![(process, Sort::Process)],
                &args[1],
            )?,
            PidOp::Index => index(self.terms(), process),
        }))
    }

    /// `Pid::new(number)`, which must be below n.
    pub(super) fn process_at(&mut self, at: Pos, number: &'a Expr) -> Lowered<Value> {
        let number = self.number(number)?;
        let terms = self.terms();
        let variable = terms.variable("p", Sort::Process);
        let (p, zero, n) = (terms.var(variable), terms.int(0), terms.n());
        let (own, natural, exists) = (index(terms, p), terms.le(zero, number), terms.lt(number, n));
        // There are n different indices below n, so each number below n is one of them.
        let (guard, some) = (terms.eq(own, number), terms.and([natural, exists]));
        self.demand("pid", at, exists);

        // A constant takes far fewer instances than a function for each occurrence.
        let is_constant = match self.world.sources.revision {
            Revision::Of016 | Revision::Current => self.world.is_fixed(number),
            Revision::Of013 => {
                let terms = &self.world.terms;
                matches!(terms.node(number), TermNode::Int(_)) && is_extended(terms)
            }
        };
        if is_constant {
            let definition = self.terms().implies(some, guard);
            return Ok(Value::Scalar(self.constant_process(number, variable, definition)));
        }
        let candidates = Candidates { variables: &[variable], guard, rank: None };
        Ok(Value::Scalar(self.choose_given(at, "pid", candidates, some)?[0].1))
    }

    /// The constant for the process with an index, of which `definition` holds.
    fn constant_process(&mut self, number: Term, variable: Var, definition: Term) -> Term {
        let World { terms, facts, rotations, .. } = &mut *self.world;
        let declare = || {
            let name = match terms.node(number) {
                TermNode::Int(number) => format!("pid{number}"),
                _ => "pid".into(),
            };
            let about = terms.declare(&name, &[], Sort::Process, Role::Aggregate);
            let process = terms.constant(about);
            let formula = terms.substitute(definition, &[(variable, process)]);
            facts.push(Fact { about, label: Origin::Axiom("pid").to_string(), formula });
            about
        };
        let symbol = *rotations.entry(Helper::Process(number)).or_insert_with(declare);
        terms.constant(symbol)
    }

    /// The phase with a number: the same number, of another sort.
    pub(super) fn phase_of(&mut self, number: Term) -> Term {
        if matches!(self.world.terms.node(number), TermNode::Int(_))
            || self.world.terms.sort(number) == Sort::Time
        {
            return number;
        }
        let about = match self.world.rotations.get(&Helper::PhaseOf) {
            Some(fun) => *fun,
            None => {
                let terms = self.terms();
                let about = terms.declare("phase_of", &[Sort::Int], Sort::Time, Role::Given);
                let variable = terms.variable("k", Sort::Int);
                let k = terms.var(variable);
                let phase = terms.app(about, &[k]);
                let same = terms.eq(phase, k);
                let formula = terms.forall(&[variable], same);
                self.world.facts.push(Fact {
                    about,
                    label: Origin::Axiom("phase_of").to_string(),
                    formula,
                });
                self.world.rotations.insert(Helper::PhaseOf, about);
                about
            }
        };
        let number = converted(self.terms(), number, Sort::Int);
        self.terms().app(about, &[number])
    }

    /// An arbitrary function of `from`, and of the size of the ring unless that is n. The size must
    /// be between 1 and n.
    fn rotated(
        &mut self,
        at: Pos,
        op: Builtin,
        rotation: Rotation,
        from: Vec<(Term, Sort)>,
        ring: &'a Expr,
    ) -> Lowered<Term> {
        let name = op.name();
        let (mut from, mut sorts): (Vec<Term>, Vec<Sort>) = from.into_iter().unzip();
        let (ring, n) = (self.scalar(ring)?, self.terms().n());
        let has_ring = ring != n;
        // The size may be n only under a premise.
        self.skipped += usize::from(!has_ring);
        if has_ring {
            if !self.world.terms.fits(ring, Sort::Int) {
                return trouble(
                    at,
                    format!("`{name}` on a ring whose size is a phase number is unsupported"),
                );
            }
            let terms = self.terms();
            let one = terms.int(1);
            let (some, not_more) = (terms.le(one, ring), terms.le(ring, n));
            let inside = terms.and([some, not_more]);
            self.demand("ring", at, inside);
            sorts.push(Sort::Int);
            from.push(ring);
        } else if rotation == Rotation::Rotate && self.world.algorithm.coordinator.is_none() {
            return Ok(self.rotation(from[0]));
        }
        let helper = Helper::Rotation { rotation, has_ring };
        let fun = match self.world.rotations.get(&helper) {
            Some(fun) => *fun,
            None => {
                let name = if has_ring { format!("{name}_within") } else { name.to_string() };
                let fun = self.terms().declare(&name, &sorts, Sort::Process, Role::Given);
                self.world.rotations.insert(helper, fun);
                if injected(Bug::SuccessorDiffers) && sorts == [Sort::Process] {
                    self.assume_no_fixed_point(fun);
                }
                fun
            }
        };
        Ok(self.terms().app(fun, &from))
    }
    /// The wrong axiom of [`Bug::SuccessorDiffers`].
    fn assume_no_fixed_point(&mut self, about: Fun) {
        let terms = self.terms();
        let variable = terms.variable("p", Sort::Process);
        let p = terms.var(variable);
        let next = terms.app(about, &[p]);
        let same = terms.eq(next, p);
        let differs = terms.not(same);
        let formula = terms.forall(&[variable], differs);
        self.world.facts.push(Fact {
            about,
            label: Origin::Axiom("successor").to_string(),
            formula,
        });
    }
    /// The unknown function that the coordinator is.
    fn rotation(&mut self, phase: Term) -> Term {
        let coordinator = match self.world.coordinator.symbol {
            Some(coordinator) => coordinator,
            None => self.terms().declare("coord", &[Sort::Time], Sort::Process, Role::Given),
        };
        self.world.coordinator.symbol = Some(coordinator);
        self.terms().app(coordinator, &[phase])
    }

    /// The coordinator of the phase at a place: the result of `coordinator` if that has a formula,
    /// else some function of the phase.
    pub(super) fn coordinator(&mut self, place: Place) -> Lowered<Term> {
        let phase = self.world.phase(place);
        if self.world.coordinator.is_followed {
            return self.coordinator_text(phase);
        }
        Ok(self.rotation(phase))
    }
    /// The result of the algorithm's `coordinator` for a phase.
    pub(super) fn coordinator_text(&mut self, phase: Term) -> Lowered<Term> {
        let algorithm = self.world.algorithm;
        let Some(function) = &algorithm.coordinator else {
            return trouble(Pos::default(), "rotation is not modelled");
        };
        if function.effects().contains(Effects::NUMBERING) {
            return trouble(Pos::default(), "the prover does not model rotations");
        }
        self.coordinator_by(function, phase)
    }
    fn coordinator_by(&mut self, function: &'a Function, phase: Term) -> Lowered<Term> {
        let n = self.terms().n();
        let parameters = self.world.parameter_values();
        let result =
            self.call(function, vec![Value::Scalar(phase), Value::Scalar(n), parameters])?;
        self.as_scalar(Pos::default(), result)
    }
    /// What must hold for `coordinator` to be defined in a phase.
    pub(super) fn coordinator_obligations(
        mut self,
        function: &'a Function,
        phase: Term,
    ) -> Lowered<Vec<Obligation>> {
        self.coordinator_by(function, phase)?;
        self.world.sources.note(Source::Coordinator, &[], &self.obligations);
        Ok(self.obligations)
    }
}

impl World<'_> {
    /// Adds the laws of the rotations that terms have needed so far, if they have needed indices
    /// too.
    pub(super) fn define_rotations(&mut self) {
        if self.terms.find(&Reserved::Index.name()).is_none() {
            return;
        }
        let rotating = self.coordinator.symbol.filter(|_| self.algorithm.coordinator.is_none());
        let successor = self
            .rotations
            .get(&Helper::Rotation { rotation: Rotation::Successor, has_ring: false })
            .copied();
        self.define_rotation(rotating, first_turn);
        self.define_rotation(successor, next_index);
    }
    fn define_rotation(&mut self, rotation: Option<Fun>, law: fn(&mut Terms, Fun) -> Term) {
        let Some(about) =
            rotation.filter(|about| self.facts.iter().all(|fact| fact.about != *about))
        else {
            return;
        };
        let formula = law(&mut self.terms, about);
        self.facts.push(Fact {
            about,
            label: Origin::Axiom(&self.terms.symbol(about).name).to_string(),
            formula,
        });
    }
}

/// Each of the first n phases is coordinated by the process with its number, so k + 1 processes
/// have had a turn after phase k.
fn first_turn(terms: &mut Terms, coordinator: Fun) -> Term {
    let variable = terms.variable("k", Sort::Time);
    let (k, zero, n) = (terms.var(variable), terms.int(0), terms.n());
    let process = terms.app(coordinator, &[k]);
    let (bounds, own) = ([terms.le(zero, k), terms.lt(k, n)], index(terms, process));
    let (early, same) = (terms.and(bounds), terms.eq(own, k));
    let member = terms.variable("p", Sort::Process);
    let (p, one) = (terms.var(member), terms.int(1));
    let of_member = index(terms, p);
    let had_turn = terms.le(of_member, k);
    let so_far = terms.comprehension(member, had_turn);
    let (size, turns) = (terms.card(so_far), terms.add([k, one]));
    let counted = terms.eq(size, turns);
    let both = terms.and([same, counted]);
    let law = terms.implies(early, both);
    terms.forall(&[variable], law)
}

/// The successor has the next index, and that of the last process has index 0.
fn next_index(terms: &mut Terms, successor: Fun) -> Term {
    let variable = terms.variable("p", Sort::Process);
    let (p, zero, one, n) = (terms.var(variable), terms.int(0), terms.int(1), terms.n());
    let next = terms.app(successor, &[p]);
    let (own, of_next) = (index(terms, p), index(terms, next));
    let above = terms.add([own, one]);
    let exists = terms.lt(above, n);
    let expected = terms.ite(exists, above, zero);
    let law = terms.eq(of_next, expected);
    terms.forall(&[variable], law)
}
