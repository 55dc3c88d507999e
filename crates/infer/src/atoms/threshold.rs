//! The thresholds that an algorithm compares its counts with. They are read from the lowered
//! rounds, where helpers are inlined.
//!
//! A round counts messages, and an invariant counts processes. If messages can be altered, a count
//! of messages shows fewer processes. If processes can be Byzantine, it shows that few correct
//! processes fail the test.
//!
//! Example: `2 * mailbox.count(..) > ctx.n() + f` with Byzantine faults becomes
//! `s.n() > 2 * s.count(|q| !test) + s.parameters().f`.

use crate::finite::subterms;
use crate::term::{self, S, joined, number, over_processes};
use heardof_core::Sort as Data;
use heardof_core::ir::{Algorithm, Op};
use heardof_prove::condition::ConditionKind;
use heardof_prove::lower::open::Open;
use heardof_prove::slice::counts_values;
use heardof_prove::term::linear::{difference, linear};
use heardof_prove::term::{Term, TermNode};
use std::collections::{BTreeMap, BTreeSet};

/// Larger coefficients are the limits of types.
const MAX_COEFFICIENT: i64 = 1000;

/// The coefficients of n (`None`) and of the parameters with these names, and a constant.
type Sum = (BTreeMap<Option<&'static str>, i64>, i64);

/// `factor * count + rest > 0`, where `factor` is positive.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(super) struct Threshold {
    factor: i64,
    rest: Sum,
    /// Whether the count is n minus the number of correct processes that fail the test.
    is_complement: bool,
}

impl Threshold {
    pub(crate) fn is_two(&self) -> bool {
        self.factor == 1 && self.rest == (BTreeMap::new(), -1)
    }

    /// That enough processes `q` pass a test.
    pub(crate) fn of_processes(&self, test: &term::Term) -> term::Term {
        if !self.is_complement {
            return self.of_number(over_processes("count", test));
        }
        let mut rest = self.rest.clone();
        *rest.0.entry(None).or_default() += self.factor;
        positive((over_processes("count", &test.negated()), -self.factor), &rest)
    }
    /// That a number is large enough.
    pub(crate) fn of_number(&self, number: term::Term) -> term::Term {
        positive((number, self.factor), &self.rest)
    }
}

/// That a sum is positive, without negative coefficients and with `count` on the left.
fn positive(count: (term::Term, i64), (rest, constant): &Sum) -> term::Term {
    // `a + 1 > b` reads better as `a >= b`.
    let (constant, operators) =
        if *constant == 1 { (0, [Op::Ge, Op::Le]) } else { (*constant, [Op::Gt, Op::Lt]) };
    let global = |name: Option<&str>| name.map_or(S.get("n"), |it| S.get("parameters").field(it));
    let side = |sign: i64| {
        let summands =
            [count.clone()].into_iter().chain(rest.iter().map(|(it, k)| (global(*it), *k)));
        let summands = summands.filter(|(_, k)| k * sign > 0);
        let summands = summands.map(|(it, k)| it.times(&number(k.unsigned_abs())));
        let constant = (constant * sign > 0).then(|| number(constant.unsigned_abs()));
        joined(Op::Add, summands.chain(constant)).unwrap_or(number(0))
    };
    let sign = count.1.signum();
    side(sign).op(operators[usize::from(sign < 0)], &side(-sign))
}

/// The thresholds of the rounds, and those of the properties and the written invariants.
pub(super) fn thresholds(algorithm: &Algorithm, open: &Open) -> Vec<Threshold> {
    let (mut of_rounds, mut of_specification) = (vec![], vec![]);
    for goal in &open.goals {
        let hypotheses = goal.condition.hypotheses.iter();
        of_rounds.extend(hypotheses.filter(|h| h.origin().round().is_some()).map(|h| h.formula));
        if matches!(goal.condition.kind, ConditionKind::Property | ConditionKind::Inductive) {
            of_specification.push(goal.condition.goal);
        }
    }
    // A round may occur in no condition, such as one that no invariant follows.
    for round in &open.rounds {
        let own = round.through.iter().filter(|formula| !round.around.contains(formula));
        of_rounds.extend(own.filter(|formula| is_relation(open, **formula)));
    }

    let reader = Reader { algorithm, open, quotients: quotients(open) };
    let altered = open.symbols.altered.and_then(|it| reader.sum(linear(&open.terms, it)));
    let mut found = reader.thresholds(&of_specification, |term| !counts_values(&open.terms, term));
    for Threshold { factor, mut rest, .. } in reader.thresholds(&of_rounds, |_| true) {
        altered.iter().for_each(|altered| add(&mut rest, factor, altered));
        found.insert(Threshold { factor, rest, is_complement: open.symbols.is_byzantine });
    }
    found.into_iter().collect()
}

/// The thresholds that the specification compares numbers of values with.
pub(super) fn limits(algorithm: &Algorithm, open: &Open) -> Vec<Threshold> {
    let goals: Vec<Term> = open.goals.iter().map(|goal| goal.condition.goal).collect();
    let reader = Reader { algorithm, open, quotients: quotients(open) };

    reader.thresholds(&goals, |term| counts_values(&open.terms, term)).into_iter().collect()
}

/// Whether a hypothesis relates the states before and after a round.
fn is_relation(open: &Open, formula: Term) -> bool {
    let symbols = open.terms.occurring(&[formula]);
    open.symbols.successors.values().any(|next| symbols.contains(next))
}

/// The quotients q with `d * q <= dividend` among the hypotheses, with d and the dividend.
fn quotients(open: &Open) -> BTreeMap<Term, (i64, Term)> {
    let hypotheses = open.rounds.iter().flat_map(|round| &round.through);
    let definitions = hypotheses.filter(|it| matches!(open.terms.node(**it), TermNode::And(_)));
    let quotient = |bound: Term| match *open.terms.node(bound) {
        TermNode::Le(multiple, dividend)
            if let TermNode::Mul(divisor, quotient) = *open.terms.node(multiple) =>
        {
            let is_auxiliary = matches!(open.terms.node(quotient), TermNode::App(fun, _) if !open.symbols.parameters.contains_key(fun));
            is_auxiliary.then_some((quotient, (divisor, dividend)))
        }
        _ => None,
    };
    definitions.flat_map(|it| open.terms.children(*it)).filter_map(quotient).collect()
}

fn add(sum: &mut Sum, factor: i64, other: &Sum) {
    other.0.iter().for_each(|(name, k)| *sum.0.entry(*name).or_default() += factor * k);
    sum.0.retain(|_, k| *k != 0);
    sum.1 += factor * other.1;
}

struct Reader<'a> {
    algorithm: &'a Algorithm,
    open: &'a Open,
    quotients: BTreeMap<Term, (i64, Term)>,
}

impl Reader<'_> {
    /// Those of the wanted comparisons in these formulas.
    fn thresholds(&self, formulas: &[Term], wanted: impl Fn(Term) -> bool) -> BTreeSet<Threshold> {
        let comparisons = subterms(&self.open.terms, formulas).into_iter().filter(|it| wanted(*it));
        comparisons.filter_map(|term| self.threshold(term)).collect()
    }

    /// A comparison of one count with n and the parameters, or its negation, as
    /// `factor * count + rest > 0`.
    fn threshold(&self, comparison: Term) -> Option<Threshold> {
        let terms = &self.open.terms;
        let (mut sum, constant, is_strict) = difference(terms, comparison)?;
        if sum.values().chain([&constant]).any(|k| k.abs() > MAX_COEFFICIENT) {
            return None;
        }
        let mut constant = constant + i64::from(!is_strict);
        let count = *sum.keys().find(|term| matches!(terms.node(**term), TermNode::Card(_)))?;
        if sum[&count] < 0 {
            sum.values_mut().for_each(|k| *k = -*k);
            constant = 1 - constant;
        }
        let mut factor = sum.remove(&count)?;
        let mut quotients = self.quotients.iter();
        let quotient = quotients.find_map(|(term, division)| Some((sum.remove(term)?, *division)));
        let mut rest = self.sum((sum, constant))?;
        if let Some((sign @ (1 | -1), (divisor, dividend))) = quotient {
            // m > ⌊e / d⌋ means d·m > e, and m + ⌊e / d⌋ > 0 means d·(m − 1) + e + 1 > 0.
            let mut scaled = (BTreeMap::new(), if sign == 1 { 1 - divisor } else { 0 });
            add(&mut scaled, divisor, &rest);
            add(&mut scaled, sign, &self.sum(linear(terms, dividend))?);
            (factor, rest) = (factor * divisor, scaled);
        } else if quotient.is_some() {
            return None;
        }
        // "At least one" needs no count.
        let needs_count = !rest.0.is_empty() || rest.1 < 0;
        needs_count.then_some(Threshold { factor, rest, is_complement: false })
    }

    /// `None` unless it is a sum of n and parameters.
    fn sum(&self, (sum, constant): (BTreeMap<Term, i64>, i64)) -> Option<Sum> {
        let name = |term: Term| {
            let TermNode::App(fun, _) = self.open.terms.node(term) else { return None };
            match (&self.algorithm.parameters, self.open.symbols.parameters.get(fun)) {
                _ if self.open.terms.find("n") == Some(*fun) => Some(None),
                (Data::Struct(_, fields), Some(position)) if fields[*position].1 == Data::Nat => {
                    Some(Some(fields[*position].0))
                }
                _ => None,
            }
        };
        let factors = sum.into_iter().map(|(term, k)| Some((name(term)?, k)));
        Some((factors.collect::<Option<_>>()?, constant))
    }
}
