//! The calculations for which a proof assumes that 64-bit numbers are unbounded.
//!
//! Example: `p.term + 1` is one. `2 * mailbox.len()` is not, because no system has enough processes
//! for it to overflow. `vec![x; p.term]` and `0..=p.term` are such calculations too: Rust computes
//! their size in bytes, or their length.

use heardof_core::ir::Op;
use heardof_core::ir::components::{is_generated, written_name};
use heardof_core::typed::{
    Builtin, ConsumerOp, ContextOp, Expr, HeardOfOp, MailboxOp, NewOp, Node, PidOp, SetOp,
    SourceOp, SystemOp, Ty, Typed, VecOp, WordOp,
};
use serde_json::{Value, json};
use std::collections::BTreeSet;

/// How many places the text names.
const MAX_SHOWN: usize = 6;
/// More processes than any system has.
const MAX_PROCESSES: i64 = 1 << 32;
/// A number of items whose size in bytes cannot overflow.
const MAX_ITEMS: i64 = 1 << 40;

/// The line and the function of each such calculation. The line is 0 in a problem of the library,
/// and in a component, which stands for all its functions.
#[derive(Default)]
pub struct Unbounded(BTreeSet<(u32, String)>);

impl Unbounded {
    pub fn of(typed: &Typed) -> Unbounded {
        let mut places = BTreeSet::new();
        for function in typed.all_functions() {
            let Ok(body) = &function.body else { continue };
            body.walk(&mut |e| {
                if may_exceed_64_bits(e) {
                    let line = if is_generated(&function.name) { 0 } else { e.at.line };
                    places.insert((line, written_name(&function.name).into()));
                }
            });
        }
        Unbounded(places)
    }

    /// The line of the report, if the assumption is used.
    pub fn text(&self) -> Option<String> {
        let place = |(line, function): &(u32, String)| match line {
            0 => format!("`{function}`"),
            line => format!("`{function}` (line {line})"),
        };
        let mut places: Vec<String> = self.0.iter().take(MAX_SHOWN).map(place).collect();
        if self.0.len() > MAX_SHOWN {
            places.push(format!("and {} more", self.0.len() - MAX_SHOWN));
        }

        (!places.is_empty()).then(|| {
            format!(
                "assumed: 64-bit numbers are unbounded and do not overflow, in {}",
                places.join(", ")
            )
        })
    }

    pub fn json(&self) -> Value {
        self.0
            .iter()
            .map(|(line, function)| json!({ "function": function, "line": line }))
            .collect()
    }
}

fn may_exceed_64_bits(e: &Expr) -> bool {
    use WordOp::{
        Cast, CheckedAdd, CheckedMul, CheckedSub, Pow, SaturatingAdd, SaturatingMul, ShiftLeft,
    };
    let is_wide = |e: &Expr| matches!(e.ty, Ty::Nat | Ty::Word("u64" | "i64"));
    let is_signed = |e: &Expr| e.ty == Ty::Word("i64");
    let grows = match &e.node {
        Node::Op(Op::Add | Op::Mul, ..) | Node::Builtin(Builtin::Consumer(ConsumerOp::Sum), _) => {
            is_wide(e)
        }
        Node::Op(Op::Sub, ..) => is_signed(e),
        // It adds two lengths. A `push` adds only one.
        Node::Builtin(Builtin::Vec(VecOp::Concat), parts) => parts[1].call_of(NewOp::Vec).is_none(),
        Node::Builtin(Builtin::Word(op), operands) => match op {
            CheckedAdd | CheckedMul | Pow | SaturatingAdd | SaturatingMul | ShiftLeft => {
                is_wide(&operands[0])
            }
            CheckedSub => is_signed(&operands[0]),
            Cast => is_signed(e) && is_wide(&operands[0]),
            _ => false,
        },
        _ => false,
    };
    let is_any_size = |size: &Expr| {
        is_wide(size)
            && size.call_of(VecOp::Len).is_none()
            && magnitude(size).is_none_or(|items| items > MAX_ITEMS)
    };
    grows && magnitude(e).is_none() || sizes(e).iter().any(is_any_size)
}

/// The operands that decide how many items `e` has at most.
fn sizes(e: &Expr) -> &[Expr] {
    match &e.node {
        Node::Builtin(Builtin::Source(SourceOp::Range | SourceOp::RangeInclusive), ends) => {
            if ends[0].ty == Ty::Word("i64") { ends } else { &ends[1..] }
        }
        Node::Builtin(Builtin::New(NewOp::Repeat), operands) => &operands[1..],
        _ => e.reserved_capacity().map_or(&[], std::slice::from_ref),
    }
}

/// A bound on the absolute value of a number that is made of literals and counts of processes.
fn magnitude(e: &Expr) -> Option<i64> {
    match &e.node {
        Node::Nat(literal) => i64::try_from(*literal).ok(),
        Node::Op(Op::Add | Op::Sub, a, b) => magnitude(a)?.checked_add(magnitude(b)?),
        Node::Op(Op::Mul, a, b) => magnitude(a)?.checked_mul(magnitude(b)?),
        Node::Op(Op::Div, bound, _) | Node::Op(Op::Rem, _, bound) => magnitude(bound),
        Node::Builtin(op, operands) => match op {
            Builtin::Word(WordOp::Cast) => {
                magnitude(&operands[0]).filter(|_| operands[0].ty == Ty::Nat)
            }
            Builtin::Set(SetOp::Len) if operands[0].ty == Ty::Set(Box::new(Ty::Pid)) => {
                Some(MAX_PROCESSES)
            }
            Builtin::Context(ContextOp::N)
            | Builtin::Mailbox(MailboxOp::Len | MailboxOp::Count)
            | Builtin::System(SystemOp::N | SystemOp::Count)
            | Builtin::HeardOf(HeardOfOp::N | HeardOfOp::Count | HeardOfOp::MinLen)
            | Builtin::Pid(PidOp::Index) => Some(MAX_PROCESSES),
            _ => None,
        },
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::path::Path;

    const SOURCE: &str = "
        use heardof::prelude::*;
        #[derive(State)]
        pub struct P { pub k: usize, pub signed: i64, pub v: Vec<()> }
        #[process]
        impl Process for P {
            type Input = P;
            type Rounds = (A,);
            fn init(input: P, _ctx: &Context) -> Self { input }
        }
        pub struct A;
        #[round]
        impl Round<P> for A {
            type Message = ();
            fn send(_p: &P, _ctx: &Context) -> Outbox<()> { silent() }
            fn update(p: &mut P, _mailbox: &Mailbox<()>, ctx: &Context) { UPDATE }
        }
        #[spec]
        impl P {}";

    #[test]
    fn sizes_that_may_overflow_are_named() {
        for (update, is_named) in [
            ("p.k = (0..=p.k).count();", true),
            ("p.k = (p.signed..0).chain(p.signed..0).count();", true),
            ("p.k = vec![1u64; p.k].len();", true),
            ("p.k = Vec::<u64>::with_capacity(p.k).len();", true),
            ("p.v.extend(p.v.clone());", true),
            ("p.k = vec![1u64; 1_000_000_000_000_000].len();", true),
            ("p.v.push(());", false),
            ("p.k = (p.k..p.v.len()).count();", false),
            ("p.v = vec![(); 2 * ctx.n()];", false),
        ] {
            let load = |_: &Path| Ok(SOURCE.replace("UPDATE", update).into_bytes());
            let reading = heardof_reader::read(Path::new("p.rs"), &load, "").expect("it parses");
            let typed = Typed::new(&reading.algorithms[0].algorithm).expect("its types fit");

            assert_eq!(Unbounded::of(&typed).text().is_some(), is_named, "{update}");
        }
    }
}
