//! A small validity test for the laws of loops. It needs no solver, so the conditions of an
//! algorithm do not depend on one.
//!
//! It splits cases on the atoms that a formula depends on, and knows that the order of integers is
//! transitive. Every other atom, and every application of a function, is an unknown that only its
//! form identifies. So "valid" is always right, and "not valid" may be wrong.
//!
//! Worked example: `a < b ∧ b < c ⇒ a < c` has three cases, and in the last the bounds `a − b ≤ −1`
//! and `b − c ≤ −1` decide `a < c`.

use super::answers::Question;
use crate::lower::reserved::Reserved;
use crate::term::{Fun, Sort, Term, TermNode, Terms, Var};
use heardof_core::context::Coin;
use rustc_hash::FxHashMap;

/// How many terms one test may evaluate.
const MAX_WORK: u32 = 4_000_000;

/// The same where a summary is the alternative.
const MAX_WORK_WITH_CONGRUENCE: u32 = 200_000;
/// After this much work, a test tries [`PROBES`] scattered cases before it continues in order.
const WORK_BEFORE_PROBES: u32 = 10_000;
const PROBES: u64 = 64;
/// The same for one of the many guesses about a loop.
const MAX_WORK_FOR_GUESS: u32 = 100_000;

/// What the test knows.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Theory {
    /// The order of integers.
    Order,
    /// Also that equal arguments give equal results, and that its index identifies a process.
    Congruence,
}

/// Whether the formula holds for all values of its symbols and free variables.
pub(super) fn is_valid(terms: &Terms, formula: Term, theory: Theory) -> bool {
    let max_work = match theory {
        Theory::Order => MAX_WORK,
        Theory::Congruence => MAX_WORK_WITH_CONGRUENCE,
    };
    decide(terms, formula, theory, max_work)
}

/// Whether a short search shows that the formula is valid.
pub(super) fn is_evident(terms: &Terms, formula: Term) -> bool {
    decide(terms, formula, Theory::Congruence, MAX_WORK_FOR_GUESS)
}

fn decide(terms: &Terms, formula: Term, theory: Theory, max_work: u32) -> bool {
    let is_identity =
        |symbol: &Reserved| matches!(symbol, Reserved::Index | Reserved::Conversion(..));
    let reserved = Reserved::all().filter(is_identity).filter(|_| theory == Theory::Congruence);
    let identities: Vec<Fun> = reserved.filter_map(|symbol| terms.find(&symbol.name())).collect();
    let mut search = Search::new(terms, &identities);
    let mut cases = vec![Case::default()];
    let mut question = None;
    let answer = loop {
        let Some(mut case) = cases.pop() else { break true };
        if question.is_none() && search.work > WORK_BEFORE_PROBES {
            let long = question.insert(Question::new(terms, formula, &identities, max_work));
            if let Some(answer) = long.recall() {
                return answer;
            }

            // The search would come to the same case, so the probes change no result.
            let mut probes = Search::new(terms, &identities);
            if (0..PROBES).any(|seed| probes.probe_fails(formula, theory, seed)) {
                break false;
            }
        }

        match search.closes(&mut case, formula, theory) {
            Ok(true) => {}
            Err(Some(atom)) if search.work < max_work => {
                cases.extend([true, false].map(|truth| case.with(atom, truth)))
            }
            Ok(false) | Err(_) => break false,
        }
    };

    question.into_iter().for_each(|question| question.remember(answer));
    answer
}

/// Identifies a [`Form`].
type Name = usize;

/// A sum of unknowns with their factors, and a constant. The names ascend, and no factor is 0.
#[derive(Clone, Default, PartialEq, Eq, Hash)]
struct Sum(Vec<(Name, i64)>, i64);

/// What identifies an unknown.
#[derive(PartialEq, Eq, Hash)]
enum Form {
    /// With the choices in its arguments decided.
    Application(Fun, Vec<Sum>),
    Sum(Sum),
    /// A node of a term, with a number for what its children do not tell.
    Node(&'static str, i64, Vec<Name>),
}

#[derive(Clone, Copy)]
enum Atom {
    Unknown(Name),
    /// `x − y ≤ c`
    Bound(Name, Name, i64),
}

/// A value, or an atom that it depends on. Without an atom, a number is too large.
type Partial<T> = Result<T, Option<Atom>>;

/// What is assumed. It is consistent as far as this test can tell.
#[derive(Default)]
struct Case {
    truths: FxHashMap<Name, bool>,
    /// The least known c with `x − y ≤ c`; closed under transitivity.
    bounds: FxHashMap<(Name, Name), i64>,
    /// How many terms on the trail of the search have their values in this case.
    decided: usize,
}

impl Case {
    fn with(&self, atom: Atom, truth: bool) -> Case {
        let mut case = Case { truths: self.truths.clone(), bounds: self.bounds.clone(), ..*self };
        let (x, y, c) = match atom {
            Atom::Unknown(name) => {
                case.truths.insert(name, truth);
                return case;
            }
            Atom::Bound(x, y, c) if truth => (x, y, c),
            Atom::Bound(x, y, c) => (y, x, !c),
        };
        let into = self
            .bounds
            .iter()
            .filter(|((_, to), _)| *to == x)
            .map(|((from, _), d)| (*from, *d))
            .chain([(x, 0)]);
        for (from, d) in into {
            let out = self
                .bounds
                .iter()
                .filter(|((from, _), _)| *from == y)
                .map(|((_, to), e)| (*to, *e))
                .chain([(y, 0)]);
            for (to, bound) in
                out.filter_map(|(to, e)| Some((to, c.checked_add(d)?.checked_add(e)?)))
            {
                case.bounds
                    .entry((from, to))
                    .and_modify(|known| *known = bound.min(*known))
                    .or_insert(bound);
            }
        }
        case
    }

    fn decide(&self, atom: Atom) -> Partial<bool> {
        let is_known = |x, y, c| self.bounds.get(&(x, y)).is_some_and(|bound| *bound <= c);
        match atom {
            Atom::Unknown(name) => self.truths.get(&name).copied().ok_or(Some(atom)),
            Atom::Bound(x, y, c) if x == y => Ok(0 <= c),
            Atom::Bound(x, y, c) if is_known(x, y, c) => Ok(true),
            // `!c` is −c − 1.
            Atom::Bound(x, y, c) if is_known(y, x, !c) => Ok(false),
            Atom::Bound(..) => Err(Some(atom)),
        }
    }
}

impl Sum {
    fn constant(k: i64) -> Sum {
        Sum(vec![], k)
    }

    fn plus(mut self, factor: i64, other: &Sum) -> Partial<Sum> {
        let added = |own: i64, other: i64| {
            other.checked_mul(factor).and_then(|product| product.checked_add(own)).ok_or(None)
        };
        for &(name, k) in &other.0 {
            match self.0.binary_search_by_key(&name, |(own, _)| *own) {
                Ok(position) => self.0[position].1 = added(self.0[position].1, k)?,
                Err(position) => self.0.insert(position, (name, added(0, k)?)),
            }
        }
        self.0.retain(|(_, k)| *k != 0);
        Ok(Sum(self.0, added(self.1, other.1)?))
    }
}

struct Search<'t> {
    terms: &'t Terms,
    /// The functions that return their argument, if a process is taken for its index.
    identities: &'t [Fun],
    /// The values of terms in the current case, and the order in which they were computed.
    values: FxHashMap<Term, Partial<Sum>>,
    trail: Vec<Term>,
    names: FxHashMap<Form, Name>,
    /// The results of [`Search::split`].
    sides: FxHashMap<Vec<(Name, i64)>, [Name; 2]>,
    /// The names of terms without bound variables.
    forms: FxHashMap<Term, Name>,
    work: u32,
}

impl<'t> Search<'t> {
    fn new(terms: &'t Terms, identities: &'t [Fun]) -> Search<'t> {
        Search {
            terms,
            identities,
            values: FxHashMap::default(),
            trail: vec![],
            names: FxHashMap::default(),
            sides: FxHashMap::default(),
            forms: FxHashMap::default(),
            work: 0,
        }
    }

    fn name(&mut self, form: Form) -> Name {
        let next = self.names.len();
        *self.names.entry(form).or_insert(next)
    }

    fn truth(&mut self, case: &Case, formula: Term) -> Partial<bool> {
        Ok(self.value(case, formula)?.1 == 1)
    }

    /// Whether the formula holds in this case, or the case is impossible.
    fn closes(&mut self, case: &mut Case, formula: Term, theory: Theory) -> Partial<bool> {
        // Cases come depth first, so the trail begins with what the enclosing cases have decided.
        for t in self.trail.split_off(case.decided) {
            self.values.remove(&t);
        }
        let is_closed = match self.truth(case, formula) {
            Ok(false) if theory == Theory::Congruence => self.breaks_congruence(case),
            truth => truth,
        };

        for t in self.trail.split_off(case.decided) {
            match self.values[&t] {
                Ok(_) => self.trail.push(t),
                Err(_) => _ = self.values.remove(&t),
            }
        }
        case.decided = self.trail.len();
        is_closed
    }

    /// Whether the formula fails in the one case that `seed` selects.
    fn probe_fails(&mut self, formula: Term, theory: Theory, mut seed: u64) -> bool {
        let mut case = Case::default();
        loop {
            seed = Coin::scramble(seed ^ u64::from(self.work));
            match self.closes(&mut case, formula, theory) {
                Ok(true) => return false,
                Err(Some(atom)) => case = case.with(atom, seed & 1 == 1),
                Ok(false) | Err(None) => return true,
            }
        }
    }

    /// Whether two applications with equal arguments have different results in this case.
    fn breaks_congruence(&mut self, case: &Case) -> Partial<bool> {
        let terms = self.terms;
        let is_application =
            |t: &Term| matches!(terms.node(*t), TermNode::App(..) | TermNode::Member(..));
        let evaluated = self.values.iter().filter(|(_, value)| value.is_ok()).map(|(t, _)| *t);
        let mut applications: Vec<Term> = evaluated.filter(is_application).collect();
        applications.sort_unstable();

        let mut result = Ok(false);
        for (position, &a) in applications.iter().enumerate() {
            for &b in &applications[..position] {
                self.work += 1;
                let mut is_known =
                    |(x, y): (&Term, &Term)| matches!(self.equal(case, *x, *y), Ok(true));
                let is_congruent = match (terms.node(a), terms.node(b)) {
                    (TermNode::App(f, x), TermNode::App(g, y)) => {
                        f == g && x.iter().zip(y).all(is_known)
                    }
                    (TermNode::Member(x, s), TermNode::Member(y, t)) => s == t && is_known((x, y)),
                    _ => false,
                };
                match is_congruent.then(|| self.equal(case, a, b)) {
                    Some(Ok(false)) => return Ok(true),
                    Some(Err(atom)) => result = result.and(Err(atom)),
                    Some(Ok(true)) | None => {}
                }
            }
        }
        result
    }

    fn equal(&mut self, case: &Case, a: Term, b: Term) -> Partial<bool> {
        Ok(self.at_most(case, a, b)? && self.at_most(case, b, a)?)
    }

    /// A truth value is the constant 0 or 1. Processes are taken for integers, of which only
    /// equality is asked.
    fn value(&mut self, case: &Case, t: Term) -> Partial<Sum> {
        self.work += 1;
        if let Some(known) = self.values.get(&t) {
            return known.clone();
        }
        let value = self.compute(case, t);
        self.values.insert(t, value.clone());
        self.trail.push(t);
        value
    }

    fn compute(&mut self, case: &Case, t: Term) -> Partial<Sum> {
        let terms = self.terms;
        let truth = match terms.node(t) {
            TermNode::Int(k) => return Ok(Sum::constant(*k)),
            TermNode::Add(parts) => {
                return parts
                    .iter()
                    .try_fold(Sum::default(), |sum, part| sum.plus(1, &self.value(case, *part)?));
            }
            TermNode::Mul(factor, a) => {
                return Sum::default().plus(*factor, &self.value(case, *a)?);
            }
            TermNode::Ite(c, a, b) => {
                return self
                    .truth(case, *c)
                    .and_then(|c| self.value(case, if c { *a } else { *b }));
            }
            TermNode::Bool(truth) => *truth,
            TermNode::Not(a) => !self.truth(case, *a)?,
            TermNode::And(parts) => !self.any(case, parts, false)?,
            TermNode::Or(parts) => self.any(case, parts, true)?,
            TermNode::Le(a, b) => self.at_most(case, *a, *b)?,
            TermNode::Lt(a, b) => !self.at_most(case, *b, *a)?,
            TermNode::Eq(a, b) => self.equal(case, *a, *b)?,
            TermNode::App(symbol, arguments) if self.identities.contains(symbol) => {
                return self.value(case, arguments[0]);
            }
            TermNode::App(symbol, arguments) => {
                let arguments = arguments
                    .iter()
                    .map(|argument| self.value(case, *argument))
                    .collect::<Partial<_>>()?;
                let name = self.name(Form::Application(*symbol, arguments));
                return self.unknown(case, t, name);
            }
            TermNode::Var(_)
            | TermNode::Member(..)
            | TermNode::Card(_)
            | TermNode::Forall(..)
            | TermNode::Exists(..)
            | TermNode::Comprehension(..) => {
                let name = self.form(t, &[]);
                return self.unknown(case, t, name);
            }
        };
        Ok(Sum::constant(truth.into()))
    }

    fn unknown(&self, case: &Case, t: Term, name: Name) -> Partial<Sum> {
        Ok(if self.terms.sort(t) == Sort::Bool {
            Sum::constant(case.decide(Atom::Unknown(name))?.into())
        } else {
            Sum([(name, 1)].into(), 0)
        })
    }

    /// Whether one of the formulas has this truth value.
    fn any(&mut self, case: &Case, formulas: &[Term], wanted: bool) -> Partial<bool> {
        let mut result = Ok(false);
        for formula in formulas {
            match self.truth(case, *formula) {
                Ok(truth) if truth == wanted => return Ok(true),
                Ok(_) => {}
                Err(atom) => result = result.and(Err(atom)),
            }
        }
        result
    }

    fn at_most(&mut self, case: &Case, a: Term, b: Term) -> Partial<bool> {
        let Sum(summands, constant) = self.value(case, a)?.plus(-1, &self.value(case, b)?)?;
        let [x, y] = match self.sides.get(&summands) {
            Some(known) => *known,
            None => self.split(summands)?,
        };
        case.decide(Atom::Bound(x, y, constant.checked_neg().ok_or(None)?))
    }

    /// The names of two sums with positive factors, whose difference has these summands.
    fn split(&mut self, summands: Vec<(Name, i64)>) -> Partial<[Name; 2]> {
        let (positive, negative) = summands.iter().partition(|(_, factor)| *factor > 0);
        let negative = Sum::default().plus(-1, &Sum(negative, 0))?;

        let sides = [Sum(positive, 0), negative].map(|side| self.name(Form::Sum(side)));
        self.sides.insert(summands, sides);
        Ok(sides)
    }

    /// A name that two terms share only if they are equal up to bound variables and the order of
    /// operands.
    fn form(&mut self, t: Term, bound: &[Var]) -> Name {
        let terms = self.terms;
        let is_closed = !terms.free(t).iter().any(|variable| bound.contains(variable));
        if let Some(name) = self.forms.get(&t).filter(|_| is_closed) {
            return *name;
        }
        let (kind, number, own): (&'static str, i64, &[Var]) = match terms.node(t) {
            TermNode::Var(variable) => match bound.iter().rposition(|other| other == variable) {
                Some(level) => ("bound", level as i64, &[]),
                None => ("free", variable.0.into(), &[]),
            },
            TermNode::Bool(truth) => ("truth", (*truth).into(), &[]),
            TermNode::Int(k) => ("integer", *k, &[]),
            TermNode::App(symbol, _) => ("apply", symbol.0.into(), &[]),
            TermNode::Mul(factor, _) => ("*", *factor, &[]),
            TermNode::Forall(variables, _) => ("forall", 0, variables),
            TermNode::Exists(variables, _) => ("exists", 0, variables),
            TermNode::Comprehension(variable, _) => ("set", 0, std::slice::from_ref(variable)),
            TermNode::Not(_) => ("not", 0, &[]),
            TermNode::And(_) => ("and", 0, &[]),
            TermNode::Or(_) => ("or", 0, &[]),
            TermNode::Add(_) => ("+", 0, &[]),
            TermNode::Eq(..) => ("=", 0, &[]),
            TermNode::Le(..) => ("<=", 0, &[]),
            TermNode::Lt(..) => ("<", 0, &[]),
            TermNode::Ite(..) => ("if", 0, &[]),
            TermNode::Member(..) => ("in", 0, &[]),
            TermNode::Card(_) => ("size", 0, &[]),
        };
        let inner = [if is_closed { &[] } else { bound }, own].concat();
        let mut children: Vec<Name> =
            terms.children(t).into_iter().map(|child| self.form(child, &inner)).collect();
        if matches!(kind, "and" | "or" | "+" | "=") {
            children.sort_unstable();
        }
        // Which level a binder has, and whether it ranges over processes, belongs to its form.
        for (level, variable) in inner.iter().enumerate().skip(inner.len() - own.len()) {
            let sort = match terms.variable_sort(*variable) {
                Sort::Process => "process",
                sort if sort.is_number() => "number",
                _ => "element",
            };
            children.push(self.name(Form::Node(sort, level as i64, vec![])));
        }
        let name = self.name(Form::Node(kind, number, children));
        if is_closed {
            self.forms.insert(t, name);
        }
        name
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::term::Role;

    /// Implications between comparisons of a, b, f(a) and f(b), against all functions on 0..4.
    #[test]
    fn congruence_accepts_only_what_enumeration_confirms() {
        let mut terms = Terms::new();
        let f = terms.declare("f", &[Sort::Int], Sort::Int, Role::Given);
        let symbols = ["a", "b"].map(|name| terms.declare(name, &[], Sort::Int, Role::Given));
        let [a, b] = symbols.map(|symbol| terms.constant(symbol));
        let numbers = [a, b, terms.app(f, &[a]), terms.app(f, &[b])];
        let values = (0..256).map(|bits| [0, 2, 4, 6].map(|shift| bits >> shift & 3));
        let models: Vec<[u32; 4]> = values.filter(|m| m[0] != m[1] || m[2] == m[3]).collect();

        for bits in 0..4096 {
            let pairs = [0, 4, 8].map(|shift| (bits >> shift & 3, bits >> (shift + 2) & 3));
            let [p, q, r] = pairs.map(|(x, y)| terms.le(numbers[x], numbers[y]));
            let premise = terms.and([p, q]);
            let claim = terms.implies(premise, r);
            let holds = |m: &[u32; 4]| pairs.map(|(x, y)| m[x] <= m[y]) != [true, true, false];
            assert_eq!(
                is_evident(&terms, claim),
                models.iter().all(holds),
                "{}",
                terms.show(claim)
            );
        }
    }

    /// Every implication between three comparisons of three numbers, against all orders of these.
    #[test]
    fn comparisons_are_decided_as_by_enumeration() {
        let mut terms = Terms::new();
        let numbers = ["a", "b", "c"]
            .map(|name| terms.declare(name, &[], Sort::Int, Role::Given))
            .map(|symbol| terms.constant(symbol));
        let mut atoms: Vec<(Term, u64)> = vec![];
        for (x, y) in [(0, 1), (1, 0), (1, 2), (2, 1), (0, 2), (2, 0)] {
            let models = |holds: fn(&u32, &u32) -> bool| {
                (0..27)
                    .filter(|m| holds(&(m / 3u32.pow(x) % 3), &(m / 3u32.pow(y) % 3)))
                    .map(|m| 1 << m)
                    .sum()
            };
            let (a, b) = (numbers[x as usize], numbers[y as usize]);
            atoms.extend([
                (terms.lt(a, b), models(u32::lt)),
                (terms.le(a, b), models(u32::le)),
                (terms.eq(a, b), models(u32::eq)),
            ]);
        }
        for (first, of_first) in &atoms {
            for (second, of_second) in &atoms {
                for (conclusion, of_conclusion) in &atoms {
                    let premise = terms.and([*first, *second]);
                    let claim = terms.implies(premise, *conclusion);
                    assert_eq!(
                        is_valid(&terms, claim, Theory::Order),
                        of_first & of_second & !of_conclusion == 0,
                        "{}",
                        terms.show(claim)
                    );
                }
            }
        }
    }
}
