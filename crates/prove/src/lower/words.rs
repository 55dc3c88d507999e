//! Integers: the range of their type, and arithmetic that may leave it.
//!
//! A field `x: u8` has the fact `∀i. 0 ≤ x(i) ≤ 255`, and `p.x + 1` demands `x(i) + 1 ≤ 255`. Of
//! `u64` and `usize` only the bound at zero is known, and of `i64` no bound: that no number of 64
//! bits overflows is an assumption. `ranges` demands it of forged numbers.
//!
//! `a / k` for a positive literal k is a new number `q` with `k·q ≤ a < k·(q + 1)`. Arithmetic that
//! is not linear is over-approximated: see `uninterpreted`.
//!
//! An algorithm that only compares its values has no facts about `u64`: whatever holds of all
//! integers holds of those, and a counterexample can be shifted into the program's range
//! ([`crate::finite::from_zero`]).

use super::arithmetic::Operation;
pub(super) use super::arithmetic::{bounds, within};
use super::eval::{Eval, trouble};
use super::substitute::function_of;
use super::symbols::{Length, Symbols, scalar};
use super::value::Value;
use super::world::{Fact, Helper, Lowered, World};
use crate::injected_bug::{Bug, injected};
use crate::origin::Origin;
use crate::term::{Fun, Role, Sort, Term, TermNode, Terms};
use heardof_core::Sort as Data;
use heardof_core::ir::sorts::Ty;
use heardof_core::ir::{Op, Pos};
use heardof_core::typed::{Builtin, ConsumerOp, Expr, IntegerOp, Node, SourceOp, Typed};
use std::collections::BTreeMap;

/// The largest number in formulas. Later passes add a few of these and must stay far below 2^63.
const LARGEST_NUMBER: u64 = 1 << 50;

/// How large the numbers in a term are at most, with what they are multiplied by.
fn largest(terms: &Terms, t: Term, known: &mut BTreeMap<Term, u64>) -> u64 {
    if let Some(found) = known.get(&t) {
        return *found;
    }
    let found = match terms.node(t) {
        TermNode::Int(k) => k.unsigned_abs(),
        TermNode::Mul(k, a) => k.unsigned_abs().saturating_mul(largest(terms, *a, known)),
        TermNode::Add(parts) => {
            parts.iter().fold(0, |sum: u64, part| sum.saturating_add(largest(terms, *part, known)))
        }
        TermNode::Ite(_, a, b) => largest(terms, *a, known).max(largest(terms, *b, known)),
        _ => 1,
    };
    known.insert(t, found);
    found
}

/// The number that a term is, if it is a literal. Signed literals contain the symbol `zero`.
pub(super) fn literal(terms: &Terms, zero: Option<Fun>, t: Term) -> Option<i64> {
    match terms.node(t) {
        TermNode::Int(k) => Some(*k),
        TermNode::App(fun, _) if zero == Some(*fun) => Some(0),
        TermNode::Add(parts) => {
            parts.iter().try_fold(0, |sum: i64, part| sum.checked_add(literal(terms, zero, *part)?))
        }
        TermNode::Mul(factor, inner) => factor.checked_mul(literal(terms, zero, *inner)?),
        _ => None,
    }
}

pub(super) fn is_signed(word: &Data) -> bool {
    word.range().is_some_and(|range| *range.start() < 0)
}

/// Whether numbers of words are more to the algorithm than values in an order: it writes some,
/// calculates, or has words with other ends than `u64`.
pub(super) fn matter(typed: &Typed) -> bool {
    let algorithm = &typed.source;
    let is_word = |sort: &Data| matches!(sort, Data::Word(_));
    let ends = |sort: &Data| {
        is_word(sort) && sort.range().is_some_and(|range| Some(range) != Data::Nat.range())
    };
    let sorts = [&algorithm.state, &algorithm.parameters, &algorithm.input, &algorithm.request];
    let mut sorts = sorts.into_iter().chain(algorithm.rounds.iter().map(|round| &round.message));
    let calculates = |e: &Expr| match &e.node {
        Node::Builtin(
            Builtin::Word(_) | Builtin::Source(SourceOp::Range | SourceOp::RangeInclusive),
            operands,
        ) => {
            operands.iter().chain([e]).any(|e| typed.sort(&e.ty).is_some_and(|sort| is_word(&sort)))
        }
        Node::Builtin(Builtin::Consumer(ConsumerOp::Sum), _)
        | Node::Nat(_)
        | Node::Op(Op::Add | Op::Sub | Op::Mul | Op::Div | Op::Rem, ..) => {
            typed.sort(&e.ty).is_some_and(|sort| is_word(&sort))
        }
        _ => false,
    };
    let mut bodies = typed.all_functions().filter_map(|function| function.body.as_ref().ok());
    bodies.any(|body| body.any(&calculates))
        || typed.numbers.iter().any(is_word)
        || sorts.any(|sort| sort.any(&ends))
}

/// An integer or a phase, the symbol that it comes from, and what holds where there is one.
pub(super) struct Number {
    pub(super) about: Fun,
    pub(super) value: Term,
    pub(super) given: Term,
    pub(super) word: Data,
    /// It is the length of a sequence.
    pub(super) is_length: bool,
}

/// The numbers of some types among symbols.
pub(super) struct Numbers {
    wanted: fn(&Data) -> bool,
    pub(super) list: Vec<Number>,
}

impl Numbers {
    pub(super) fn such_that(wanted: fn(&Data) -> bool) -> Numbers {
        Numbers { wanted, list: vec![] }
    }

    /// Adds the numbers that the symbols of a thing of sort `data` hold at `arguments`, where
    /// `given` holds.
    pub(super) fn add(
        &mut self,
        terms: &mut Terms,
        symbols: &Symbols,
        data: &Data,
        arguments: &[Term],
        given: Term,
    ) {
        match (symbols, data) {
            (Symbols::Scalar(about), _) if (self.wanted)(data) => {
                self.list.push(Number {
                    about: *about,
                    value: terms.app(*about, arguments),
                    given,
                    word: data.clone(),
                    is_length: false,
                });
            }
            (Symbols::Optional(about), Data::Option(data)) => {
                self.add(terms, &Symbols::Scalar(*about), data, arguments, given)
            }
            (Symbols::Option(some, value), Data::Option(data)) => {
                let some = terms.app(*some, arguments);
                let given = terms.and([given, some]);
                self.add(terms, value, data, arguments, given);
            }
            (Symbols::Tuple(items), Data::Tuple(sorts)) => {
                items
                    .iter()
                    .zip(sorts)
                    .for_each(|(item, data)| self.add(terms, item, data, arguments, given));
            }
            (Symbols::Struct(_, fields), Data::Struct(_, sorts)) => {
                fields.iter().zip(sorts).for_each(|((_, field), (_, data))| {
                    self.add(terms, field, data, arguments, given)
                });
            }
            (Symbols::Enum(_, tag, variants), Data::Enum(_, sorts)) => {
                for (k, (fields, (_, sorts))) in variants.iter().zip(sorts).enumerate() {
                    let (tag, number) = (terms.app(*tag, arguments), terms.int(k as i64));
                    let this = terms.eq(tag, number);
                    let given = terms.and([given, this]);
                    fields.iter().zip(sorts).for_each(|(field, (_, data))| {
                        self.add(terms, field, data, arguments, given)
                    });
                }
            }
            (Symbols::Set(about), Data::Set(word))
                if let Some(sort) = scalar(word).filter(|_| (self.wanted)(word)) =>
            {
                let element = terms.variable("e", sort);
                let (value, set) = (terms.var(element), terms.app(*about, arguments));
                let inside = terms.member(value, set);
                self.list.push(Number {
                    about: *about,
                    value,
                    given: terms.and([given, inside]),
                    word: (**word).clone(),
                    is_length: false,
                });
            }
            _ if let Some(contents) = symbols.contents(terms, arguments) => {
                if let Symbols::Sequence { len: Length::Symbol(about), .. } = symbols
                    && (self.wanted)(&Data::Nat)
                {
                    self.list.push(Number {
                        about: *about,
                        value: terms.app(*about, arguments),
                        given,
                        word: Data::Nat,
                        is_length: true,
                    });
                }
                let given = terms.and([given, contents.present]);
                if let Symbols::Map { sort, variables, has, .. } = symbols {
                    let parts =
                        super::value::keys::parts(sort).into_iter().flatten().zip(variables);
                    for (part, key) in
                        parts.filter(|(part, _)| part.sort.is_number() && part.ends[1].is_none())
                    {
                        let word = part.word.unwrap_or(Data::Nat);
                        if (self.wanted)(&word) {
                            self.list.push(Number {
                                about: *has,
                                value: terms.var(*key),
                                given,
                                word,
                                is_length: false,
                            });
                        }
                    }
                }
                if let Data::Map(_, data) = data {
                    self.add(terms, contents.symbols, data, &contents.arguments, given);
                }
            }
            _ => {}
        }
    }
}

impl World<'_> {
    /// Numbers of words are in the range of their word.
    pub(super) fn words(&mut self, symbols: &Symbols, data: &Data, arguments: &[Sort]) {
        if !self.ranges.words_matter {
            return;
        }
        let terms = &mut self.terms;
        let variables: Vec<_> = arguments.iter().map(|sort| terms.variable("i", *sort)).collect();
        let at: Vec<Term> = variables.iter().map(|v| terms.var(*v)).collect();
        let (mut found, always) =
            (Numbers::such_that(|data| matches!(data, Data::Word(_))), terms.bool(true));
        found.add(terms, symbols, data, &at, always);
        for Number { about, value, given, word, .. } in found.list {
            let [least, most] = bounds(&word);
            let inside = within(
                terms,
                value,
                [least, most.map(|most| most - i64::from(injected(Bug::WordTooNarrow)))],
            );
            let body = terms.implies(given, inside);
            let variables = terms.free(body).to_vec();
            let formula = terms.forall(&variables, body);
            let formula = terms.renamed(formula);
            if !super::value::is_true(terms, formula) {
                self.facts.push(Fact {
                    about,
                    label: Origin::Sort(&terms.symbol(about).name).to_string(),
                    formula,
                });
            }
        }
    }

    /// 0 as a number of a signed word: a literal could be taken for a count, and those are not
    /// negative.
    fn zero(&mut self) -> Term {
        let about = match self.rotations.get(&Helper::Zero) {
            Some(about) => *about,
            None => {
                let terms = &mut self.terms;
                let about = terms.declare("zero", &[], Sort::Value, Role::Given);
                let (constant, zero) = (terms.constant(about), terms.int(0));
                let formula = terms.eq(constant, zero);
                self.facts.push(Fact { about, label: Origin::Axiom("zero").to_string(), formula });
                self.rotations.insert(Helper::Zero, about);
                about
            }
        };
        self.terms.constant(about)
    }
}

impl<'a> Eval<'_, 'a> {
    pub(super) fn of_integer(
        &mut self,
        at: Pos,
        op: IntegerOp,
        args: &'a [Expr],
    ) -> Lowered<Value> {
        let word = self.word(&args[0])?;
        let (a, b) = self.operands(at, Op::Sub, &args[0], &args[1])?;
        Ok(Value::Scalar(match op {
            IntegerOp::SaturatingSub if is_signed(&word) => {
                let difference = self.terms().minus(a, b);
                self.clamped(at, &word, difference)?
            }
            IntegerOp::SaturatingSub | IntegerOp::AbsDiff => {
                let terms = self.terms();
                let (fits, down, up, zero) =
                    (terms.le(b, a), terms.minus(a, b), terms.minus(b, a), terms.int(0));
                terms.ite(fits, down, if op == IntegerOp::AbsDiff { up } else { zero })
            }
        }))
    }

    /// The integer type of an expression.
    pub(super) fn word(&self, e: &Expr) -> Lowered<Data> {
        match self.world.algorithm.sort(&e.ty) {
            Some(word @ (Data::Nat | Data::Word(_))) => Ok(word),
            _ => trouble(e.at, format!("arithmetic on `{}` is unsupported", e.ty)),
        }
    }
    /// The value of an expression that is an integer or a phase.
    pub(super) fn number(&mut self, e: &'a Expr) -> Lowered<Term> {
        match self.eval(e)? {
            Value::Scalar(t) if self.world.terms.sort(t).is_number() => Ok(t),
            other => trouble(e.at, format!("expected a number, found {other:?}")),
        }
    }

    /// The value of `e`, which is the literal `k`.
    pub(super) fn integer_literal(&mut self, e: &Expr, k: u64) -> Lowered<Term> {
        if !is_signed(&self.word(e)?) {
            return self.written(e.at, k);
        }
        let (zero, k) = (self.world.zero(), self.written(e.at, k)?);
        Ok(self.terms().add([zero, k]))
    }
    /// A literal of the source, as a term.
    pub(super) fn written(&mut self, at: Pos, k: u64) -> Lowered<Term> {
        match i64::try_from(k) {
            Ok(number) if k <= LARGEST_NUMBER => Ok(self.terms().int(number)),
            _ => trouble(at, format!("{k} is too large a number; use an `Option`, or 32 bits")),
        }
    }
    /// The number that a term is, if it is a literal of an unsigned or a signed type.
    pub(super) fn literal(&self, t: Term) -> Option<i64> {
        literal(&self.world.terms, self.zero_symbol(), t)
    }
    pub(super) fn zero_symbol(&self) -> Option<Fun> {
        self.world.rotations.get(&Helper::Zero).copied()
    }
    /// The number `t` as a value of type `ty`, or of an option of it. A signed one must not have
    /// the sort of counts, whose options are numbers that are negative for `None`.
    pub(super) fn typed(&mut self, ty: &Ty, t: Term) -> Term {
        let word = if let Ty::Option(content) = ty { content } else { ty };
        if self.world.terms.sort(t) == Sort::Value
            || !matches!(word, Ty::Word(name) if is_signed(&Data::Word(name)))
        {
            return t;
        }
        let zero = self.world.zero();
        self.terms().add([zero, t])
    }

    /// The values of two operands, unless the result would contain too large a number.
    fn operands(&mut self, at: Pos, op: Op, a: &'a Expr, b: &'a Expr) -> Lowered<(Term, Term)> {
        let (a, b) = (self.number(a)?, self.number(b)?);
        self.check_size(at, op, a, b).map(|()| (a, b))
    }
    fn check_size(&self, at: Pos, op: Op, a: Term, b: Term) -> Lowered<()> {
        let [x, y] = [a, b].map(|t| largest(&self.world.terms, t, &mut BTreeMap::new()));
        let result = if op == Op::Mul { x.saturating_mul(y) } else { x.saturating_add(y) };
        if result <= LARGEST_NUMBER {
            Ok(())
        } else {
            trouble(at, format!("`{}` makes too large a number", op.symbol()))
        }
    }
    /// The sum, difference or product of two integers, whatever their type.
    pub(super) fn exactly(&mut self, at: Pos, op: Op, a: Term, b: Term) -> Lowered<Term> {
        self.check_size(at, op, a, b)?;
        Ok(match (op, self.literal(a), self.literal(b)) {
            (Op::Add, ..) => self.terms().add([a, b]),
            (Op::Sub, ..) => self.terms().minus(a, b),
            (_, Some(k), _) => self.terms().times(k, b),
            (_, _, Some(k)) => self.terms().times(k, a),
            (_, None, None) => self.uninterpreted(at, Operation::Product, &[a, b])?,
        })
    }
    /// Demands that a result does not overflow. That an unsigned result is not negative is a
    /// separate condition of subtraction.
    pub(super) fn demand_in_range(
        &mut self,
        what: &'static str,
        e: &Expr,
        word: &Data,
        operands: [Term; 2],
        result: Term,
    ) {
        let [least, most] = bounds(word);
        if most.is_none() {
            return self.demand_in_wide_range(what, e, word, operands, result);
        }
        let inside = within(self.terms(), result, [least.filter(|_| is_signed(word)), most]);
        self.demand(what, e.at, inside);
    }

    /// `a + b`, which has the type and the position of `e`.
    pub(super) fn added(&mut self, e: &Expr, a: Term, b: Term) -> Lowered<Term> {
        let (word, sum) = (self.word(e)?, self.exactly(e.at, Op::Add, a, b)?);
        self.demand_in_range("add", e, &word, [a, b], sum);
        Ok(sum)
    }

    pub(super) fn difference(&mut self, e: &Expr, a: &'a Expr, b: &'a Expr) -> Lowered<Term> {
        let at = e.at;
        let (word, (a, b)) = (self.word(a)?, self.operands(at, Op::Sub, a, b)?);
        if is_signed(&word) {
            let difference = self.terms().minus(a, b);
            self.demand_in_range("sub", e, &word, [a, b], difference);
            return Ok(difference);
        }
        let not_negative = self.terms().le(b, a);
        self.demand("sub", at, not_negative);
        Ok(self.terms().minus(a, b))
    }

    pub(super) fn product(&mut self, e: &Expr, a: &'a Expr, b: &'a Expr) -> Lowered<Term> {
        let (word, a, b) = (self.word(a)?, self.number(a)?, self.number(b)?);
        let product = self.exactly(e.at, Op::Mul, a, b)?;
        if self.literal(a).or(self.literal(b)).is_none() {
            self.demand_small_factor(e.at, &word, [a, b]);
        }
        self.demand_in_range("mul", e, &word, [a, b], product);
        Ok(product)
    }

    /// `a / b` or `a % b`.
    pub(super) fn division(&mut self, at: Pos, op: Op, a: &'a Expr, b: &'a Expr) -> Lowered<Term> {
        let (word, (dividend, divisor)) = (self.word(a)?, self.operands(at, op, a, b)?);
        let Some(k) = self.literal(divisor).filter(|k| *k > 0) else {
            return self.divided(at, op, &word, [dividend, divisor]);
        };
        // The divisor may be constant only under a premise.
        self.skipped += usize::from(!matches!(b.node, Node::Nat(_)));
        let mut quotient = self.floor_quotient(dividend, k);
        if is_signed(&word) {
            // Rust rounds towards zero: for a negative dividend, a / k is -(-a / k).
            let zero = self.terms().int(0);
            let opposite = self.terms().minus(zero, dividend);
            let of_opposite = self.floor_quotient(opposite, k);
            let terms = self.terms();
            let (natural, negated) = (terms.le(zero, dividend), terms.minus(zero, of_opposite));
            quotient = terms.ite(natural, quotient, negated);
        }
        let multiple = self.terms().times(k, quotient);
        Ok(if op == Op::Div { quotient } else { self.terms().minus(dividend, multiple) })
    }

    /// ⌊a / k⌋ as a function of the variables in `a`.
    pub(super) fn floor_quotient(&mut self, a: Term, k: i64) -> Term {
        let terms = self.terms();
        if let TermNode::Int(a) = *terms.node(a) {
            return terms.int(a.div_euclid(k));
        }
        let variables = terms.free(a).to_vec();
        let sort = if terms.sort(a) == Sort::Value { Sort::Value } else { Sort::Int };
        let (about, quotient) = function_of(terms, "quotient", &variables, sort);
        let (multiple, step) = (terms.times(k, quotient), terms.int(k));
        let next = terms.add([multiple, step]);
        let below = if injected(Bug::RemainderPositive) {
            terms.lt(multiple, a)
        } else {
            terms.le(multiple, a)
        };
        let above = terms.lt(a, next);
        let body = terms.and([below, above]);
        let formula = terms.forall(&variables, body);
        self.world.facts.push(Fact {
            about,
            label: Origin::Axiom("division").to_string(),
            formula,
        });
        quotient
    }
}
