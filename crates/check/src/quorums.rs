//! The number of processes at which the thresholds of an algorithm are tightest.
//!
//! More than 2n/3 means 5 of 6, and 5 of 7: only the latter exceeds the threshold by the smallest
//! possible margin. A quorum that is too small may cause a violation only when every quorum of the
//! algorithm is that tight, which may be beyond the default sizes.
//!
//! Worked example: deciding on more than 2n/3 equal values and recovering from more than n/2 loses
//! a decision from n = 7 on. 2n/3 and n/2 are both exceeded by the smallest margin at n = 7, as 3 ·
//! 5 − 2 · 7 = 1 and 2 · 4 − 7 = 1.

use crate::options::MAX_N;
use heardof_core::Machine;
use heardof_core::ir::Op;
use heardof_core::machine::Interpreted;
use heardof_core::typed::{Builtin, ContextOp, Expr, HeardOfOp, Node, SystemOp, Typed};

/// `x > n · part / whole`, or `>=` if not `strict`; or the opposite of one of these.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
struct Threshold {
    part: u64,
    whole: u64,
    strict: bool,
}

impl Threshold {
    /// Whether no n has a smaller part of its processes above the threshold.
    fn is_tight(self, n: u64) -> bool {
        let missed = self.part * n % self.whole;
        if self.strict { (missed + 1).is_multiple_of(self.whole) } else { missed == 0 }
    }
}

/// The smallest n > 1, up to [`MAX_N`], at which all thresholds of the text are tight; `None`
/// without thresholds.
pub(crate) fn tightest(machine: &dyn Machine) -> Option<usize> {
    let all = thresholds(&*machine.typed_program().ok()?);
    (2..=MAX_N)
        .find(|n| !all.is_empty() && all.iter().all(|threshold| threshold.is_tight(*n as u64)))
}

/// The sizes of sets of `n` processes that just reach a threshold of the text, twice each, and that
/// just miss it. A majority and all processes but one always count as thresholds.
pub(crate) fn boundaries(text: &Interpreted, n: usize) -> Vec<usize> {
    let written = text.program().map_or(vec![], |program| thresholds(program.typed()));
    let least = |t: &Threshold| if t.strict { t.part * n as u64 / t.whole + 1 } else { (t.part * n as u64).div_ceil(t.whole) } as usize;
    let quorums =
        crate::step::distinct(written.iter().map(least).chain([n / 2 + 1, n.max(2) - 1]).collect());
    quorums.into_iter().flat_map(|quorum| [quorum, quorum, quorum - 1]).collect()
}

fn thresholds(typed: &Typed) -> Vec<Threshold> {
    let mut all = vec![];
    for body in typed.all_functions().filter_map(|f| f.body.as_ref().ok()) {
        body.walk(&mut |e| all.extend(threshold(e)));
    }
    all
}

fn threshold(e: &Expr) -> Option<Threshold> {
    let Node::Op(op @ (Op::Gt | Op::Ge | Op::Lt | Op::Le), left, right) = &e.node else {
        return None;
    };
    let has_n = |e: &Expr| e.any(&is_n);
    let (count, n, strict) = match (has_n(left), has_n(right)) {
        (false, true) => (left, right, matches!(op, Op::Gt | Op::Le)),
        (true, false) => (right, left, matches!(op, Op::Lt | Op::Ge)),
        _ => return None,
    };
    let ((times, parts), (part, whole)) = (fraction(count, false)?, fraction(n, true)?);
    let (part, whole) = (part.checked_mul(parts)?, whole.checked_mul(times)?);
    let common = divisor(part, whole);
    (0 < part && part < whole).then(|| Threshold {
        part: part / common,
        whole: whole / common,
        strict,
    })
}

fn is_n(e: &Expr) -> bool {
    matches!(
        e.node,
        Node::Builtin(
            Builtin::Context(ContextOp::N)
                | Builtin::System(SystemOp::N)
                | Builtin::HeardOf(HeardOfOp::N),
            _
        )
    )
}

/// The greatest common divisor [Euclid].
fn divisor(a: u64, b: u64) -> u64 {
    if b == 0 { a } else { divisor(b, a % b) }
}

/// `k * e / m` as (k, m), where `e` is the number of processes or, if not `of_n`, anything without
/// a factor.
fn fraction(e: &Expr, of_n: bool) -> Option<(u64, u64)> {
    match &e.node {
        Node::Op(Op::Mul, a, b) => {
            let (k, rest) = match (&a.node, &b.node) {
                (Node::Nat(k), _) => (*k, b),
                (_, Node::Nat(k)) => (*k, a),
                _ => return None,
            };
            let (times, parts) = fraction(rest, of_n)?;
            Some((times.checked_mul(k)?, parts))
        }
        Node::Op(Op::Div, a, b) => {
            let Node::Nat(m) = b.node else { return None };
            let (times, parts) = fraction(a, of_n)?;
            Some((times, parts.checked_mul(m)?))
        }
        _ if of_n => is_n(e).then_some((1, 1)),
        Node::Builtin(..) | Node::Call(..) | Node::Var(_) => Some((1, 1)),
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use heardof_algorithms::one_third_rule::OneThirdRule;
    use heardof_core::ir::text::parse_functions;

    #[test]
    fn thresholds_are_read_both_ways_round() {
        let n = "(method n ctx)";
        for (text, expected) in [
            (format!("(op > (op * 3 (method len m)) (op * 2 {n}))"), Some((2, 3, true))),
            (format!("(op > (method len m) (op / (op * 2 {n}) 3))"), Some((2, 3, true))),
            (format!("(op < {n} (op * 2 (method len m)))"), Some((1, 2, true))),
            (format!("(op <= (op * 4 k) (op * {n} 3))"), Some((3, 4, true))),
            (format!("(op > (op * 6 k) (op * {n} 4))"), Some((2, 3, true))),
            (format!("(op >= (op * 2 k) {n})"), Some((1, 2, false))),
            (format!("(op > k {n})"), None),
            (format!("(op > k (op - {n} f))"), None),
            ("(op > k 2)".into(), None),
        ] {
            let mut a =
                heardof_core::describe::<OneThirdRule<u64>>().expect("it has a description");
            a.rounds[0].update = parse_functions(&format!(
                "(fn update (p m ctx) (block (let k 1) (let f 1) {text}))"
            ))
            .expect(&text)
            .remove(0);
            let update =
                Typed::new(&a).expect(&text).rounds.remove(0).update.body.expect("it has a body");
            let found = threshold(update.children()[2]);
            assert_eq!(found.map(|t| (t.part, t.whole, t.strict)), expected, "{text}");
        }
    }

    #[test]
    fn few_sizes_leave_least_room() {
        let tight = |part, whole, strict| {
            let threshold = Threshold { part, whole, strict };
            (1..=9).filter(|n| threshold.is_tight(*n)).collect::<Vec<_>>()
        };
        assert_eq!(tight(2, 3, true), [1, 4, 7]);
        assert_eq!(tight(1, 2, true), [1, 3, 5, 7, 9]);
        assert_eq!(tight(1, 3, true), [2, 5, 8]);
        assert_eq!(tight(1, 2, false), [2, 4, 6, 8]);
    }
}
