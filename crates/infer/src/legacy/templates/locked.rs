//! Once a process has decided, a value is locked: the heart of every proof of agreement.
//!
//! `locked = no process has a mark, or some value v has a lock and every speaker holds v`. Three
//! choices: which marks (decided; decided or another mark), which lock (a quorum holds v; all hold
//! v; a quorum carries stamps of a phase since t and all of these hold v), and which speakers (the
//! decided; a second option as well; every process, by one of two options).

use super::{Filled, Mark, i, is, marks, share, some_value};
use crate::legacy::build::{and, at, eq, forall, implies, more_than, op, or, over, some, var};
use crate::legacy::vocabulary::Vocabulary;
use heardof_core::ir::{Expr, Op};
use heardof_core::typed::SystemOp;

#[inline]
pub(super) fn locked(words: &Vocabulary) -> Vec<Filled> {
    let mut out = vec![];
    for decision in &words.outputs {
        for (marked, marks) in marked(words, decision) {
            for (lock, held) in locks(words) {
                for (who, said) in speakers(words, decision) {
                    let name = format!("{decision}{marked}_locks_{lock}{who}");
                    let nobody = forall(and(marks.iter().map(|m| m.not_of(i()))));
                    out.push((name, or(nobody, some_value(words, held(said)))));
                }
            }
        }
    }
    out
}

/// The decision alone, and with one more mark.
#[inline]
fn marked<'a>(words: &'a Vocabulary, decision: &'a str) -> Vec<(String, Vec<Mark<'a>>)> {
    let own = Mark::Holds(decision);
    let others =
        marks(words).into_iter().filter(|m| m.name() != decision && !matches!(m, Mark::Stamped(_)));
    let both = others.map(|m| (format!("_or_{}", m.name()), vec![own, m]));
    std::iter::once((String::new(), vec![own])).chain(both).collect()
}

/// Puts a lock on v around what is said of each process `i`.
type Lock<'a> = Box<dyn Fn(Vec<Expr>) -> Expr + 'a>;

#[inline]
fn locks(words: &Vocabulary) -> Vec<(String, Lock<'_>)> {
    let mut out: Vec<(String, Lock<'_>)> = vec![];
    for x in &words.values {
        let holds = move || eq(at(i(), x), var("v"));
        for &quorum in &words.thresholds {
            let lock = move |said| and([more_than(quorum, "i", holds()), forall(and(said))]);
            out.push((share(quorum), Box::new(lock)));
            for stamp in &words.stamps {
                let lock = move |said| since(holds(), stamp, quorum, said);
                out.push((format!("{}_since", share(quorum)), Box::new(lock)));
            }
        }
        let lock = move |said| forall(and(std::iter::once(holds()).chain(said)));
        out.push(("all".into(), Box::new(lock)));
    }
    out
}

/// A quorum carries stamps of some phase t or later, and every process with such a stamp holds v.
#[inline]
fn since(holds: Expr, stamp: &str, quorum: (u64, u64), said: Vec<Expr>) -> Expr {
    let later = || op(Op::Ge, at(i(), stamp), some(var("t")));
    let all = forall(and(std::iter::once(implies(later(), holds)).chain(said)));
    over(SystemOp::ExistsPhase, "t", and([more_than(quorum, "i", later()), all]))
}

/// The claims about process `i`: if it has set these options, they hold v.
#[inline]
fn speakers(words: &Vocabulary, decision: &str) -> Vec<(String, Vec<Expr>)> {
    let is_v = |o: &str| is(i(), o, var("v"));
    let says = |o: &str| implies(Mark::Holds(o).of(i()), is_v(o));
    let mut out = vec![(String::new(), vec![says(decision)])];
    for other in words.options.iter().filter(|o| *o != decision) {
        out.push((format!("_and_{other}"), vec![says(decision), says(other)]));
        let undecided = and([Mark::Holds(decision).not_of(i()), is_v(other)]);
        out.push((format!("_or_all_{other}"), vec![or(is_v(decision), undecided)]));
    }
    out
}
