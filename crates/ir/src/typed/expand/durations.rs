//! The expansions of the operations of `Duration`, which calculate with seconds and nanoseconds as
//! std does. So a result overflows exactly if its seconds leave `u64`.
//!
//! Example: `a + b` adds the nanoseconds, and carries a whole second into `a.secs + b.secs`.

use super::build::Site;
use crate::sorts::ty::U128;
use crate::typed::{
    Constructor, Expr, Member, Node, OptionOp, StdDuration, StdNewDuration, Ty, WordOp,
};
use heardof_model::ir::Op;
use heardof_model::standard::{DURATION, DURATION_FIELDS, NANOS_PER_SECOND, NANOSECONDS};

const U64: Ty = Ty::Word("u64");
const U32: Ty = Ty::Word("u32");

/// Units of time in nanoseconds.
const SECOND: u64 = NANOS_PER_SECOND as u64;
const MILLISECOND: u64 = 1_000_000;
const MICROSECOND: u64 = 1_000;

const SECONDS_PER_MINUTE: u64 = 60;
const SECONDS_PER_HOUR: u64 = 3_600;

fn field(index: usize) -> Member {
    Member { index, name: DURATION_FIELDS[index].into() }
}

/// Every operand of these functions may be read any number of times.
impl Site<'_> {
    pub(super) fn new_duration(&mut self, op: StdNewDuration, operands: &[Expr]) -> Expr {
        let mut of_seconds = |factor| {
            let secs = self.op_number(operands[0].clone(), Op::Mul, factor);
            self.whole_seconds(secs)
        };
        match op {
            StdNewDuration::Zero => self.constant(0, 0, Ty::DURATION),
            StdNewDuration::Max => self.constant(u64::MAX, SECOND - 1, Ty::DURATION),
            StdNewDuration::FromHours => of_seconds(SECONDS_PER_HOUR),
            StdNewDuration::FromMins => of_seconds(SECONDS_PER_MINUTE),
            StdNewDuration::FromSecs => self.whole_seconds(operands[0].clone()),
            StdNewDuration::FromMillis => self.of_units(&operands[0], MILLISECOND),
            StdNewDuration::FromMicros => self.of_units(&operands[0], MICROSECOND),
            StdNewDuration::FromNanos => self.of_units(&operands[0], 1),
            StdNewDuration::New => {
                let nanos = self.cast(operands[1].clone(), &U64);
                let [carry, nanos] = self.split(nanos);
                let secs = self.op(operands[0].clone(), Op::Add, carry);
                self.pair([secs, nanos], Ty::DURATION)
            }
        }
    }

    pub(super) fn of_duration(&mut self, op: StdDuration, operands: &[Expr]) -> Expr {
        let duration = &operands[0];
        let [secs, nanos] = self.fields(duration);
        let zero = self.new_duration(StdNewDuration::Zero, &[]);
        match op {
            StdDuration::IsZero => self.op(duration.clone(), Op::Eq, zero),
            StdDuration::AsSecs => secs,
            StdDuration::AsMillis => self.in_units(duration, MILLISECOND),
            StdDuration::AsMicros => self.in_units(duration, MICROSECOND),
            StdDuration::AsNanos => self.pair([secs, nanos], Ty::U128),
            StdDuration::SubsecMillis => self.op_number(nanos, Op::Div, MILLISECOND),
            StdDuration::SubsecMicros => self.op_number(nanos, Op::Div, MICROSECOND),
            StdDuration::SubsecNanos => nanos,
            StdDuration::AbsDiff => {
                let (is_defined, difference) = self.guarded_difference(duration, &operands[1]);
                let reversed = self.nested(|site| site.difference(&operands[1], duration));
                self.choice(is_defined, difference, reversed)
            }
            StdDuration::CheckedSub => {
                let (is_defined, difference) = self.guarded_difference(duration, &operands[1]);
                self.some_if(is_defined, difference)
            }
            StdDuration::SaturatingSub => {
                let (is_defined, difference) = self.guarded_difference(duration, &operands[1]);
                self.choice(is_defined, difference, zero)
            }
            StdDuration::CheckedDiv => {
                let is_defined = self.op_number(operands[1].clone(), Op::Ne, 0);
                let quotient =
                    self.nested(|site| site.quotient(duration, &operands[1], Ty::DURATION));
                self.some_if(is_defined, quotient)
            }
            StdDuration::CheckedAdd => self.checked(duration, Op::Add, &operands[1]),
            StdDuration::CheckedMul => self.checked(duration, Op::Mul, &operands[1]),
            StdDuration::SaturatingAdd | StdDuration::SaturatingMul => {
                let op = if op == StdDuration::SaturatingAdd { Op::Add } else { Op::Mul };
                self.saturating(duration, op, &operands[1])
            }
        }
    }

    /// `left op right` for an arithmetic operator, if the result is a duration.
    pub(super) fn calculated_duration(&mut self, left: &Expr, op: Op, right: &Expr) -> Expr {
        match op {
            _ if left.ty != Ty::DURATION => self.calculated_duration(right, op, left),
            Op::Sub => self.difference(left, right),
            Op::Div => self.quotient(left, right, Ty::DURATION),
            _ => {
                let ([secs, operand], [carry, nanos]) = self.with_carry(left, op, right);
                let secs = self.op(secs, op, operand);
                let secs = self.op(secs, Op::Add, carry);
                self.pair([secs, nanos], Ty::DURATION)
            }
        }
    }

    /// A literal of type `u128`.
    pub(super) fn wide_literal(&mut self, value: u64) -> Expr {
        self.constant(value / SECOND, value % SECOND, Ty::U128)
    }

    /// `wide as ty`, which keeps the low bits.
    pub(super) fn narrowed(&mut self, wide: &Expr, ty: &Ty) -> Expr {
        let [high, low] = self.fields(wide);
        let low = self.cast(low, &U64);
        let base = self.number(SECOND, &U64);
        let shifted = self.call(WordOp::WrappingMul, [high.clone(), base]);
        let sum = self.call(WordOp::WrappingAdd, [shifted, low.clone()]);

        // The prover over-approximates wrapping arithmetic, so small numbers avoid it.
        let is_small = self.op_number(high, Op::Eq, 0);
        self.cast(self.choice(is_small, low, sum), ty)
    }

    /// For `+` and `*`: the operands for the seconds, then the carry and the nanoseconds.
    fn with_carry(&mut self, duration: &Expr, op: Op, right: &Expr) -> ([Expr; 2], [Expr; 2]) {
        let [secs, nanos] = self.fields(duration);
        if op == Op::Mul {
            let factor = self.cast(right.clone(), &U64);
            let nanos = self.cast(nanos, &U64);
            let product = self.op(nanos, Op::Mul, factor.clone());
            return ([secs, factor], self.split(product));
        }

        let [other_secs, other_nanos] = self.fields(right);
        let sum = self.op(nanos, Op::Add, other_nanos);
        let sum = self.bind(sum);
        let has_carry = self.op_number(sum.clone(), Op::Ge, SECOND);
        let rest = self.op_number(sum.clone(), Op::Sub, SECOND);
        let carry = self.one_if(has_carry.clone());
        ([secs, other_secs], [carry, self.choice(has_carry, rest, sum)])
    }

    /// `checked_add` and `checked_mul`
    fn checked(&mut self, duration: &Expr, op: Op, right: &Expr) -> Expr {
        let (operands, [carry, nanos]) = self.with_carry(duration, op, right);
        let word_op = if op == Op::Add { WordOp::CheckedAdd } else { WordOp::CheckedMul };
        let secs = self.call(word_op, operands);

        let add_carry =
            self.closure("secs", &U64, |site, secs| site.call(WordOp::CheckedAdd, [secs, carry]));
        let secs = self.call(OptionOp::AndThen, [secs, add_carry]);
        let complete =
            self.closure("secs", &U64, |site, secs| site.pair([secs, nanos], Ty::DURATION));
        self.call(OptionOp::Map, [secs, complete])
    }

    /// `saturating_add` and `saturating_mul`. The prover has no formula for the literal `u64::MAX`,
    /// so the seconds of `MAX` come from saturating arithmetic.
    fn saturating(&mut self, duration: &Expr, op: Op, right: &Expr) -> Expr {
        let checked = self.checked(duration, op, right);
        let (pattern, exact) = self.fresh("exact", &Ty::DURATION);
        let max = self.nested(|site| {
            let (operands, [carry, _]) = site.with_carry(duration, op, right);
            let word_op = if op == Op::Add { WordOp::SaturatingAdd } else { WordOp::SaturatingMul };
            let secs = site.call(word_op, operands);
            let parts =
                [site.call(WordOp::SaturatingAdd, [secs, carry]), site.number(SECOND - 1, &U32)];
            site.pair(parts, Ty::DURATION)
        });
        self.if_some(checked, pattern, exact, max)
    }

    fn difference(&mut self, left: &Expr, right: &Expr) -> Expr {
        let [secs, nanos] = self.fields(left);
        let [other_secs, other_nanos] = self.fields(right);
        let borrows = self.op(nanos.clone(), Op::Lt, other_nanos.clone());

        let secs = self.op(secs, Op::Sub, other_secs);
        let borrowed = self.one_if(borrows.clone());
        let secs = self.op(secs, Op::Sub, borrowed);

        let raised = self.op_number(nanos.clone(), Op::Add, SECOND);
        let nanos = self.op(self.choice(borrows, raised, nanos), Op::Sub, other_nanos);
        self.pair([secs, nanos], Ty::DURATION)
    }

    /// Whether `left - right` is defined, and that difference.
    fn guarded_difference(&mut self, left: &Expr, right: &Expr) -> (Expr, Expr) {
        self.builder.ordered.push(Ty::DURATION);
        let is_defined = self.op(left.clone(), Op::Ge, right.clone());
        (is_defined, self.nested(|site| site.difference(left, right)))
    }

    /// `duration / divisor` with the type `ty`. The divisor is a `u32`, so nothing overflows.
    fn quotient(&mut self, duration: &Expr, divisor: &Expr, ty: Ty) -> Expr {
        let [secs, nanos] = self.fields(duration);
        let divisor = self.cast(divisor.clone(), &U64);

        let rest = self.op(secs.clone(), Op::Rem, divisor.clone());
        let rest = self.op_number(rest, Op::Mul, SECOND);
        let nanos = self.cast(nanos, &U64);
        let rest = self.op(rest, Op::Add, nanos);
        let nanos = self.op(rest, Op::Div, divisor.clone());

        let secs = self.op(secs, Op::Div, divisor);
        self.pair([secs, nanos], ty)
    }

    /// The number of whole units in a duration. A unit has `unit` nanoseconds.
    fn in_units(&mut self, duration: &Expr, unit: u64) -> Expr {
        let unit = self.number(unit, &U32);
        self.quotient(duration, &unit, Ty::U128)
    }

    /// The duration of `count` units. A unit has `unit` nanoseconds.
    fn of_units(&mut self, count: &Expr, unit: u64) -> Expr {
        let per_second = SECOND / unit;
        if let Node::Nat(count) = count.node {
            return self.constant(count / per_second, count % per_second * unit, Ty::DURATION);
        }

        let secs = self.op_number(count.clone(), Op::Div, per_second);
        let rest = self.op_number(count.clone(), Op::Rem, per_second);
        let nanos = self.op_number(rest, Op::Mul, unit);
        self.pair([secs, nanos], Ty::DURATION)
    }

    fn whole_seconds(&mut self, secs: Expr) -> Expr {
        let nanos = self.number(0, &U32);
        self.pair([secs, nanos], Ty::DURATION)
    }

    /// The whole seconds in a `u64` of nanoseconds, and the rest.
    fn split(&mut self, nanos: Expr) -> [Expr; 2] {
        let nanos = self.simple(nanos);
        let rest = self.op_number(nanos.clone(), Op::Rem, SECOND);
        [self.op_number(nanos, Op::Div, SECOND), rest]
    }

    fn one_if(&mut self, condition: Expr) -> Expr {
        let [one, zero] = [1, 0].map(|value| self.number(value, &U64));
        self.choice(condition, one, zero)
    }

    fn cast(&mut self, number: Expr, ty: &Ty) -> Expr {
        match number.node {
            _ if number.ty == *ty => number,
            Node::Nat(value) if *ty == U64 => self.number(value, ty),
            _ => self.call_as(WordOp::Cast, vec![number], ty.clone()),
        }
    }

    fn constant(&mut self, secs: u64, nanos: u64, ty: Ty) -> Expr {
        let parts = [self.number(secs, &U64), self.number(nanos, &U32)];
        self.pair(parts, ty)
    }

    /// The seconds as a `u64`, and the nanoseconds as a `u32`.
    fn fields(&mut self, duration: &Expr) -> [Expr; 2] {
        self.note_numbers();
        [(0, U64), (1, U32)]
            .map(|(index, ty)| self.node(Node::Field(Box::new(duration.clone()), field(index)), ty))
    }

    /// The duration or the `u128` with these fields. The second is less than [`SECOND`], so it
    /// may be a `u64` without a cast, for which the prover would need large numbers.
    fn pair(&mut self, [secs, nanos]: [Expr; 2], ty: Ty) -> Expr {
        self.note_numbers();
        let name = if ty == Ty::DURATION { DURATION } else { U128 };
        let fields = vec![(field(0), secs), (field(1), nanos)];
        self.node(Node::Construct(Constructor::Struct(name), fields, None), ty)
    }

    /// Records that the fields are numbers, and not only values in an order.
    fn note_numbers(&mut self) {
        self.builder.numbers.extend([U64, Ty::Word(NANOSECONDS)]);
    }
}
