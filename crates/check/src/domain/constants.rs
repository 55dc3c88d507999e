//! Finds the numbers that an algorithm and its specification name.
//!
//! Example: `m.len() > 3 && m[0] == p.epoch + 10` has the constants 0, 3 and 10, and the offset 10.

use super::pool::{Pool, number_sorts};
use heardof_core::ir::Op;
use heardof_core::typed::{
    Builtin, ContextOp, Expr, FunctionOp, MailboxOp, NewOp, Node, Pattern, PhaseOp, SourceOp,
    SystemOp, Typed, VecOp, WordOp,
};
use heardof_core::{Bounds, Sort};
use std::collections::BTreeSet;
use std::ops::RangeInclusive;

/// The largest constant that is tried if a number may bound a range or the length of a new `Vec`.
/// No limit can interrupt a single call of the algorithm.
const MAX_ITERATIONS: i128 = 1 << 12;

/// By default, the constants in inputs, requests and parameters have at most so many bits.
const GIVEN_BITS: u32 = 47;

/// The depth to which constant expressions and their calls are evaluated.
const MAX_FOLDING_DEPTH: usize = 8;

/// The numbers in the source of an algorithm.
#[derive(Clone, Default, Debug)]
pub(crate) struct Constants {
    /// They are not kept by sort, because a cast may lie between a value and its constant.
    numbers: BTreeSet<i128>,
    /// The constants that are added to a number, or subtracted from it, other than to count.
    offsets: BTreeSet<i128>,
    /// The sorts that have a literal or a calculation. Values of other sorts are only copied and
    /// compared with each other, like those of a type parameter.
    numeric: BTreeSet<Sort>,
    /// Whether a number may decide how long a call runs.
    has_open_range: bool,
    /// In the place of [`GIVEN_BITS`].
    given_bits: Option<u32>,
}

impl Constants {
    pub(crate) fn of(typed: &Typed) -> Constants {
        let mut found = Constants { numeric: typed.numbers.clone(), ..Constants::default() };
        found.numeric.insert(Sort::Nat);
        for body in typed.reachable(typed.all_functions()) {
            found.add(typed, body);
        }
        found
    }

    /// The same constants, of which inputs, requests and parameters take only those below 2^`bits`.
    pub(crate) fn below(&self, bits: u32) -> Constants {
        Constants { given_bits: Some(bits), ..self.clone() }
    }

    /// Instead of the constants, the largest and the smallest numbers that may be given.
    pub(crate) fn extremes(&self) -> Constants {
        let largest = match self.has_open_range {
            true => MAX_ITERATIONS.min(self.max_given()),
            false => self.max_given(),
        };
        let ranges = self.numeric.iter().filter_map(Sort::range);
        let ends =
            ranges.flat_map(|range| [(*range.start()).max(-largest), largest.min(*range.end())]);
        Constants { numbers: ends.filter(|end| *end != 0).collect(), ..self.clone() }
    }

    fn max_given(&self) -> i128 {
        (1 << self.given_bits.unwrap_or(GIVEN_BITS)) - 1
    }

    /// Whether the algorithm treats the values of `sort` as numbers.
    pub(crate) fn is_numeric(&self, sort: &Sort) -> bool {
        self.numeric.contains(sort)
    }

    /// Whether a value of `sort` may hold a number or a length that a [`Pool`] varies.
    pub(crate) fn can_vary(&self, sort: &Sort) -> bool {
        sort.has_vec() || sort.any(&|part| self.is_numeric(part))
    }

    /// The constants, and then their neighbours.
    pub(crate) fn with_neighbours(&self) -> impl Iterator<Item = i128> {
        let shifted = |offset| self.numbers.iter().map(move |number| number + offset);
        [0, 1, -1].into_iter().flat_map(shifted).filter(|number| self.is_executable(*number))
    }

    /// The constants above 1, by which the time of an object may advance, in ascending order.
    pub(crate) fn durations(&self) -> impl DoubleEndedIterator<Item = u64> {
        let is_given = |number: &&i128| (2..=self.max_given()).contains(*number);
        let given = self.numbers.iter().filter(is_given).filter(|it| self.is_executable(**it));
        Vec::from_iter(given.filter_map(|number| u64::try_from(*number).ok())).into_iter()
    }

    /// How often one constant, or 1, fits into another: the ticks until a timeout. Only the results
    /// within `range` are listed.
    pub(crate) fn quotients(&self, range: &RangeInclusive<i128>) -> Vec<usize> {
        let positive = || self.numbers.range(1..).copied();
        let of = |timeout: i128| positive().chain([1]).map(move |tick| timeout / tick);
        let within = positive().flat_map(of).filter(|ticks| range.contains(ticks));
        let ticks: BTreeSet<i128> = within.collect();
        ticks.into_iter().map(|ticks| ticks as usize).collect()
    }

    /// The distances from a number at which a comparison with it may change its result.
    pub(crate) fn distances(&self) -> impl Iterator<Item = i128> {
        let offsets = self.offsets.iter().flat_map(|offset| [*offset, offset + 1]);
        std::iter::once(1).chain(offsets).flat_map(|distance| [distance, -distance])
    }

    /// Whether a call of the algorithm with this number ends soon.
    pub(crate) fn is_executable(&self, number: i128) -> bool {
        !self.has_open_range || number.abs() <= MAX_ITERATIONS
    }

    /// The constants, n and their neighbours, for inputs, requests or parameters of `sort`.
    pub(crate) fn pool(&self, sort: &Sort, bounds: &Bounds) -> Pool {
        let n = bounds.n as i128;
        let sorts = number_sorts(sort);
        let trusted = self.with_neighbours().filter(|number| number.abs() <= self.max_given());

        let mut pool = Pool::default();
        for number in trusted.chain([n, n + 1, 2 * n + 1]) {
            for sort in sorts.iter().filter(|sort| self.is_numeric(sort)) {
                pool.add_number(sort, number, bounds);
            }
            if sort.has_vec() {
                pool.add_length(number, bounds);
            }
        }
        pool
    }

    /// Divides the constants into groups whose pools have at most `limit` entries, unless that of a
    /// single constant has more.
    pub(crate) fn groups(&self, sort: &Sort, bounds: &Bounds, limit: usize) -> Vec<Constants> {
        let empty = Constants { numbers: BTreeSet::new(), ..self.clone() };
        let mut groups = vec![];
        let mut group = empty.clone();
        for number in &self.numbers {
            group.numbers.insert(*number);
            if group.numbers.len() > 1 && group.pool(sort, bounds).len() > limit {
                let next = Constants { numbers: group.numbers.split_off(number), ..empty.clone() };
                groups.push(std::mem::replace(&mut group, next));
            }
        }
        groups.push(group);
        groups
    }

    /// Whether the pool has every constant, and at most `limit` entries.
    pub(crate) fn fits(&self, sort: &Sort, bounds: &Bounds, limit: usize) -> bool {
        self.numbers
            .iter()
            .all(|number| self.is_executable(*number) && number.abs() <= self.max_given())
            && self.pool(sort, bounds).len() <= limit
    }

    fn add(&mut self, typed: &Typed, e: &Expr) {
        let constant = |e: &Expr| folded(typed, e, MAX_FOLDING_DEPTH);
        if let Some(number) = constant(e) {
            self.numbers.insert(number);
            return;
        }

        let mut children = e.children();
        match &e.node {
            // A factor, as in `n > 3 * f`, is no threshold.
            Node::Op(Op::Mul, ..) => children.retain(|factor| constant(factor).is_none()),
            // Nor is the step of a counter.
            Node::Set(place, value)
                if let Node::Op(Op::Add | Op::Sub, old, step) = &value.node
                    && old == place
                    && constant(step).is_some() =>
            {
                return;
            }
            Node::Op(Op::Add | Op::Sub, ..) => {
                self.offsets.extend(children.iter().copied().filter_map(constant));
            }
            Node::Let(pattern, of) | Node::LetCond(pattern, of) => {
                self.add_pattern(typed, pattern, of);
            }
            Node::Match(of, arms) => {
                arms.iter().for_each(|arm| self.add_pattern(typed, &arm.pat, of));
            }
            Node::Builtin(
                Builtin::Word(_) | Builtin::Integer(_) | Builtin::Phase(PhaseOp::Number),
                args,
            ) => self
                .numeric
                .extend([&args[0].ty, &e.ty].into_iter().filter_map(|ty| typed.sort(ty))),
            Node::Builtin(Builtin::Function(FunctionOp::PhaseNew), _) => {
                self.numeric.insert(Sort::Phase);
            }
            Node::Builtin(
                Builtin::Source(SourceOp::Range | SourceOp::RangeInclusive)
                | Builtin::New(NewOp::Repeat),
                args,
            ) => self.has_open_range |= constant(&args[1]).is_none() && !is_size(&args[1]),
            _ => {}
        }
        self.has_open_range |= e.reserved_capacity().is_some_and(|capacity| !is_size(capacity));

        children.into_iter().for_each(|child| self.add(typed, child));
    }

    fn add_pattern(&mut self, typed: &Typed, pattern: &Pattern, of: &Expr) {
        match pattern {
            Pattern::Nat(number) => {
                self.numbers.insert((*number).into());
                self.numeric.extend(typed.sort(&of.ty).iter().flat_map(number_sorts));
            }
            Pattern::At(_, inner) => self.add_pattern(typed, inner, of),
            Pattern::Tuple(parts) | Pattern::Or(parts) => {
                parts.iter().for_each(|part| self.add_pattern(typed, part, of));
            }
            Pattern::Construct(_, fields) => {
                fields.iter().for_each(|(_, part)| self.add_pattern(typed, part, of));
            }
            Pattern::Wild | Pattern::Bind(_) | Pattern::Bool(_) => {}
        }
    }
}

fn is_size(e: &Expr) -> bool {
    let sizes: [Builtin; 4] =
        [ContextOp::N.into(), SystemOp::N.into(), MailboxOp::Len.into(), VecOp::Len.into()];
    matches!(e.node, Node::Builtin(op, _) if sizes.contains(&op))
}

/// The value of a constant expression, such as `-5`, `2 * LIMIT` or `1 << 10`.
fn folded(typed: &Typed, e: &Expr, depth: usize) -> Option<i128> {
    let depth = depth.checked_sub(1)?;
    let of = |e: &Expr| folded(typed, e, depth);
    let power = |base: i128, exponent: &Expr| base.checked_pow(of(exponent)?.try_into().ok()?);

    let value = match &e.node {
        Node::Nat(number) => Some((*number).into()),
        Node::Block(statements) if let [only] = &statements[..] => of(only),
        Node::Call(callee, args) if args.is_empty() => {
            of(typed.function(*callee).body.as_ref().ok()?)
        }
        Node::Op(Op::Add, a, b) => of(a)?.checked_add(of(b)?),
        Node::Op(Op::Sub, a, b) => of(a)?.checked_sub(of(b)?),
        Node::Op(Op::Mul, a, b) => of(a)?.checked_mul(of(b)?),
        Node::Op(Op::Div, a, b) => of(a)?.checked_div(of(b)?),
        Node::Builtin(Builtin::Word(WordOp::Cast), args) => of(&args[0]),
        Node::Builtin(Builtin::Word(WordOp::Pow), args) => power(of(&args[0])?, &args[1]),
        Node::Builtin(Builtin::Word(WordOp::ShiftLeft), args) => {
            of(&args[0])?.checked_mul(power(2, &args[1])?)
        }
        _ => None,
    };
    value.filter(|value| value.unsigned_abs() <= u64::MAX.into())
}
