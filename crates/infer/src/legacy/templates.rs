//! The templates: shapes of invariants, filled with the words of an algorithm.
//!
//! What the papers' invariants are made of: no process has done something yet; a process that has
//! done one thing has done another, is the coordinator, or has a quorum behind it; votes agree;
//! values come from inputs; and, once a process has decided, a quorum holds the decision. A *mark*
//! of a process is something it has done: it holds an option, has raised a flag, or carries the
//! stamp of this phase.
//!
//! Worked example: for One-Third Rule (`x`, `decision`, threshold 3·k > 2·n) the template `locked`
//! gives, among others,
//!
//! ```text
//! s.forall(|i| s[i].decision.is_none())
//!     || s.exists_value(|v: &V| 3 * s.count(|i| s[i].x == *v) > 2 * s.n() && s.forall(|i| implies(s[i].decision.is_some(), s[i].decision.is(v))))
//! ```

mod locked;

use crate::legacy::build::{
    and, at, eq, first, forall, implies, lambda, method, more_than, not, of_s, op, or, over, pairs,
    s, some, var,
};
use crate::legacy::vocabulary::Vocabulary;
use heardof_core::ir::{Expr, Op};
use heardof_core::typed::{OptionOp, SystemOp};

/// A shape of invariants.
#[derive(Clone, Copy, Debug)]
pub struct Template {
    /// Its name.
    pub name: &'static str,
    /// What its instances say, in words.
    pub says: &'static str,
    fill: fn(&Vocabulary) -> Vec<Filled>,
}

/// A name for a function, and its body.
pub type Filled = (String, Expr);

/// All templates, the simplest first.
pub const TEMPLATES: [Template; 10] = [
    Template { name: "nobody", says: "no process has set a given option or flag", fill: nobody },
    Template {
        name: "stamped",
        says: "timestamps are at most, or less than, the current phase",
        fill: stamped,
    },
    Template { name: "only", says: "only the coordinator sets a given field", fill: only },
    Template { name: "also", says: "a process that has set one field has set another", fill: also },
    Template {
        name: "own",
        says: "an option is a value of the same process, or of the coordinator",
        fill: own,
    },
    Template {
        name: "quorum",
        says: "a process that has set a field is backed by a quorum",
        fill: quorum,
    },
    Template { name: "same", says: "options of two processes agree", fill: same },
    Template {
        name: "together",
        says: "once any process has set one field, all have set another",
        fill: together,
    },
    Template { name: "inputs", says: "values come from inputs", fill: inputs },
    Template {
        name: "locked",
        says: "no process has decided, or a quorum or all processes hold a value, and every \
               decision is that value",
        fill: locked::locked,
    },
];

impl Template {
    /// Its instances for these words.
    #[inline]
    pub fn fill(&self, words: &Vocabulary) -> Vec<Filled> {
        (self.fill)(words)
    }
}

/// What a process has done.
#[derive(Clone, Copy)]
pub(crate) enum Mark<'a> {
    /// It holds this option.
    Holds(&'a str),
    /// It has raised this flag.
    Raised(&'a str),
    /// It carries the stamp of this phase.
    Stamped(&'a str),
}

impl Mark<'_> {
    /// That process `i` has done it.
    #[inline]
    pub(crate) fn of(self, i: Expr) -> Expr {
        match self {
            Mark::Holds(option) => method(OptionOp::IsSome, at(i, option), []),
            Mark::Raised(flag) => at(i, flag),
            Mark::Stamped(stamp) => eq(at(i, stamp), some(of_s(SystemOp::Phase))),
        }
    }
    /// That it has not.
    #[inline]
    pub(crate) fn not_of(self, i: Expr) -> Expr {
        match self {
            Mark::Holds(option) => method(OptionOp::IsNone, at(i, option), []),
            mark => not(mark.of(i)),
        }
    }
    #[inline]
    pub(crate) fn name(self) -> String {
        match self {
            Mark::Holds(name) | Mark::Raised(name) => name.into(),
            Mark::Stamped(name) => format!("{name}_now"),
        }
    }
}

#[inline]
pub(crate) fn marks(words: &Vocabulary) -> Vec<Mark<'_>> {
    let holds = words.options.iter().map(|o| Mark::Holds(o));
    let raised = words.flags.iter().map(|f| Mark::Raised(f));
    holds.chain(raised).chain(words.stamps.iter().map(|t| Mark::Stamped(t))).collect()
}

/// Two different marks, in both orders.
#[inline]
fn couples(words: &Vocabulary) -> Vec<(Mark<'_>, Mark<'_>)> {
    let marks = marks(words);
    let pairs = marks.iter().flat_map(|&a| marks.iter().map(move |&b| (a, b)));
    pairs.filter(|(a, b)| a.name() != b.name()).collect()
}

#[inline]
pub(crate) fn i() -> Expr {
    var("i")
}
#[inline]
fn j() -> Expr {
    var("j")
}
#[inline]
fn coordinator() -> Expr {
    of_s(SystemOp::Coordinator)
}

/// `s[process].option.is(value)`
#[inline]
fn is(process: Expr, option: &str, value: Expr) -> Expr {
    method(OptionOp::Is, at(process, option), [value])
}

/// That every process `i` with this mark satisfies `claim`.
#[inline]
fn all_with(mark: Mark<'_>, claim: Expr) -> Expr {
    forall(implies(mark.of(i()), claim))
}

/// Each option with each field that holds a value.
#[inline]
fn options_with_values(words: &Vocabulary) -> impl Iterator<Item = (&String, &String)> {
    words.options.iter().flat_map(|o| words.values.iter().map(move |x| (o, x)))
}

#[inline]
fn nobody(words: &Vocabulary) -> Vec<Filled> {
    let fill = |mark: Mark<'_>| (format!("no_{}", mark.name()), forall(mark.not_of(i())));
    marks(words).into_iter().map(fill).collect()
}

#[inline]
fn stamped(words: &Vocabulary) -> Vec<Filled> {
    let compared = |stamp: &String, (name, than): (&str, Op)| {
        (format!("{stamp}_{name}"), forall(op(than, at(i(), stamp), some(of_s(SystemOp::Phase)))))
    };
    let orders = [("past", Op::Lt), ("not_ahead", Op::Le)];
    words.stamps.iter().flat_map(|stamp| orders.map(|order| compared(stamp, order))).collect()
}

#[inline]
fn only(words: &Vocabulary) -> Vec<Filled> {
    let fill = |mark: Mark<'_>| {
        (format!("only_coordinator_{}", mark.name()), all_with(mark, eq(i(), coordinator())))
    };
    marks(words).into_iter().filter(|_| words.coordinator).map(fill).collect()
}

#[inline]
fn also(words: &Vocabulary) -> Vec<Filled> {
    let all = |mark: Mark<'_>| (format!("all_{}", mark.name()), forall(mark.of(i())));
    let mut out = Vec::from_iter(marks(words).into_iter().map(all));
    for (a, b) in couples(words) {
        let (x, y) = (a.name(), b.name());
        out.push((format!("{x}_is_{y}"), all_with(a, b.of(i()))));
        out.push((format!("{x}_is_not_{y}"), all_with(a, b.not_of(i()))));
        if words.coordinator {
            out.push((format!("{x}_of_coordinators_{y}"), all_with(a, b.of(coordinator()))));
        }
    }
    out
}

#[inline]
fn own(words: &Vocabulary) -> Vec<Filled> {
    let mut out = vec![];
    for (option, value) in options_with_values(words) {
        let is_value = |of: Expr| is(of, option, at(i(), value));
        let name = format!("{option}_is_own_{value}");
        out.push((name, all_with(Mark::Holds(option), is_value(i()))));
        for mark in marks(words).into_iter().filter(|_| words.coordinator) {
            let name = format!("{value}_at_{}_is_coordinators_{option}", mark.name());
            out.push((name, all_with(mark, is_value(coordinator()))));
        }
    }
    out
}

#[inline]
fn quorum(words: &Vocabulary) -> Vec<Filled> {
    let mut out = vec![];
    for &(k, m) in &words.thresholds {
        let size = share((k, m));
        for (o, x) in options_with_values(words) {
            let is_held = lambda(&["w"], None, more_than((k, m), "j", eq(at(j(), x), var("w"))));
            let body = forall(method(OptionOp::IsNoneOr, at(i(), o), [is_held]));
            out.push((format!("{o}_held_by_{size}"), body));
        }
        for (a, b) in couples(words).into_iter().filter(|(a, _)| !matches!(a, Mark::Stamped(_))) {
            let name = format!("{}_after_{size}_{}", a.name(), b.name());
            out.push((name, all_with(a, more_than((k, m), "j", b.of(j())))));
        }
    }
    out
}

#[inline]
fn same(words: &Vocabulary) -> Vec<Filled> {
    let mut out = vec![];
    for (k, a) in words.options.iter().enumerate() {
        for b in &words.options[k..] {
            let both = and([Mark::Holds(a).of(i()), Mark::Holds(b).of(j())]);
            let name = if a == b { format!("one_{a}") } else { format!("{a}_agrees_with_{b}") };
            out.push((name, pairs(implies(both, eq(at(i(), a), at(j(), b))))));
        }
    }
    out
}

#[inline]
fn together(words: &Vocabulary) -> Vec<Filled> {
    let once = |a: Mark<'_>, what: Expr| implies(over(SystemOp::Exists, "i", a.of(i())), what);
    let marked = couples(words)
        .into_iter()
        .map(|(a, b)| (format!("all_{}_once_{}", b.name(), a.name()), once(a, forall(b.of(i())))));
    let equal = |x: &String| pairs(eq(at(i(), x), at(j(), x)));
    let values = marks(words).into_iter().flat_map(|a| {
        words.values.iter().map(move |x| (format!("same_{x}_once_{}", a.name()), once(a, equal(x))))
    });
    marked.chain(values).collect()
}

#[inline]
fn inputs(words: &Vocabulary) -> Vec<Filled> {
    let Some(input) = &words.input else { return vec![] };
    if words.binary {
        return unanimous(words, input);
    }
    let some_input = |test: Expr| over(SystemOp::Exists, "j", test);
    let values = words.values.iter().map(|x| {
        (format!("{x}_from_inputs"), forall(some_input(eq(at(i(), x), first(j(), input)))))
    });
    let options = words.options.iter().map(|o| {
        let is_input = some_input(is(i(), o, first(j(), input)));
        (format!("{o}_from_inputs"), all_with(Mark::Holds(o), is_input))
    });
    values.chain(options).collect()
}

/// With two values only, every value held is an input unless all inputs are the same; then all hold
/// that one.
#[inline]
fn unanimous(words: &Vocabulary, input: &str) -> Vec<Filled> {
    let exists = |test: Expr| over(SystemOp::Exists, "i", test);
    let both = || and([exists(first(i(), input)), exists(not(first(i(), input)))]);
    let or_all = |said: Expr| {
        or(both(), some_value(words, forall(and([eq(first(i(), input), var("v")), said]))))
    };
    let is_v = |o: &str| is(i(), o, var("v"));
    let mut out: Vec<Filled> = vec![];
    for x in &words.values {
        out.push((format!("unanimous_{x}"), or_all(eq(at(i(), x), var("v")))));
    }
    for o in &words.options {
        out.push((format!("unanimous_{o}"), or_all(implies(Mark::Holds(o).of(i()), is_v(o)))));
        for d in words.outputs.iter().filter(|d| *d != o) {
            let name = format!("unanimous_{o}_before_{d}");
            out.push((name, or_all(or(Mark::Holds(d).of(i()), is_v(o)))));
        }
    }
    out
}

/// A threshold in a name.
#[inline]
pub(crate) fn share(threshold: (u64, u64)) -> String {
    match threshold {
        (2, 1) => "majority".into(),
        (3, 2) => "two_thirds".into(),
        (k, m) => format!("{m}_of_{k}"),
    }
}

/// `s.exists_value(|v: &V| body)`
#[inline]
pub(crate) fn some_value(words: &Vocabulary, body: Expr) -> Expr {
    method(SystemOp::ExistsValue, s(), [lambda(&["v"], Some(format!("&{}", words.value)), body)])
}

#[cfg(test)]
mod tests;
