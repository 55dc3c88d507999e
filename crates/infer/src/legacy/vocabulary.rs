//! What the text gives templates to speak of: fields by their role, thresholds, the coordinator.
//!
//! Worked example: LastVoting has the value `x`, which is the input at first, the options `vote`
//! and `decision`, of which `decision` is an output, the flag `ready`, the stamp `ts`, a
//! coordinator, and the threshold 2·k > n, from its `2 * mailbox.len() > ctx.n()`.

use heardof_core::Sort;
use heardof_core::ir::{Algorithm, Field, Op, SpecKind};
use heardof_core::typed::{
    Builtin, Constructor, ContextOp, Effects, Expr, HeardOfOp, Node, SystemOp, Typed,
};

/// The words of an algorithm.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Vocabulary {
    /// The type of values as Rust has it: `V`, `bool`.
    pub value: String,
    /// Whether values are truth values: there are two of them.
    pub binary: bool,
    /// Fields that hold a value.
    pub values: Vec<String>,
    /// The field that is the input in first states.
    pub input: Option<String>,
    /// Fields that hold a value or nothing.
    pub options: Vec<String>,
    /// The options marked `#[output]`.
    pub outputs: Vec<String>,
    /// Truth values that are no values in this sense.
    pub flags: Vec<String>,
    /// Fields that hold a phase or nothing.
    pub stamps: Vec<String>,
    /// (k, m) of guards `k * count > m * n`.
    pub thresholds: Vec<(u64, u64)>,
    /// Whether rounds ask for the coordinator.
    pub coordinator: bool,
}

impl Vocabulary {
    /// Reads the rounds, `init` and the safety predicates; no invariant is looked at. An ill-typed
    /// algorithm has no words.
    #[inline]
    pub fn of(a: &Algorithm) -> Vocabulary {
        let Ok(typed) = Typed::new(a) else { return Vocabulary::default() };
        let safety =
            || typed.specs.iter().filter(|s| s.kind == SpecKind::Safety).map(|s| &s.function);
        let every_round = || typed.round_functions().chain(safety());
        let generic = a.generics.iter().find(|(_, _, sort)| *sort == a.input);
        let mut words = Vocabulary {
            value: generic.map_or_else(|| a.input.to_string(), |(name, ..)| name.clone()),
            binary: a.input == Sort::Bool,
            input: input_field(&typed),
            coordinator: typed.visibly_has(every_round(), Effects::COORDINATOR),
            ..Vocabulary::default()
        };
        a.fields.iter().filter(|f| !f.ghost).for_each(|f| words.field(f, &a.input));
        for body in typed.reachable(every_round()) {
            body.walk(&mut |e| words.thresholds.extend(threshold(e)));
        }
        words.thresholds.sort_unstable();
        words.thresholds.dedup();
        words
    }
    #[inline]
    fn field(&mut self, field: &Field, value: &Sort) {
        let name = field.name.to_string();
        match &field.sort {
            Sort::Bool if Some(&name) != self.input.as_ref() => self.flags.push(name),
            sort if sort == value => self.values.push(name),
            Sort::Option(sort) if **sort == *value => {
                self.options.push(name.clone());
                self.outputs.extend(field.output.then_some(name));
            }
            Sort::Option(sort) if **sort == Sort::Phase => self.stamps.push(name),
            _ => {}
        }
    }
}

/// The field that `init` sets to its first parameter.
#[inline]
fn input_field(typed: &Typed) -> Option<String> {
    let (parameter, body) = (typed.init.params.first()?, typed.init.body.as_ref().ok()?);
    let mut found = None;
    body.walk(&mut |e| {
        if let Node::Construct(Constructor::Struct(_), fields, _) = &e.node {
            let input = fields.iter().find(|(_, e)| e.variable() == Some(parameter));
            found = found.take().or(input.map(|(member, _)| member.name.clone()));
        }
    });
    found
}

/// `k * e > m * n` with numbers k and m; either side may come first.
#[inline]
fn threshold(e: &Expr) -> Option<(u64, u64)> {
    let Node::Op(op, a, b) = &e.node else { return None };
    let (large, small) = match op {
        Op::Gt | Op::Ge => (a, b),
        Op::Lt | Op::Le => (b, a),
        _ => return None,
    };
    let sizes: [Builtin; 3] = [ContextOp::N.into(), SystemOp::N.into(), HeardOfOp::N.into()];
    let is_n = |e: &Expr| matches!(&e.node, Node::Builtin(op, _) if sizes.contains(op));
    // Of the two sides only the one that is not n counts something; `n > k * count` asks the same
    // of the rest.
    match (multiple(large), multiple(small)) {
        ((k, of), (m, n)) | ((m, n), (k, of)) if is_n(n) && !is_n(of) && k > m => Some((k, m)),
        _ => None,
    }
}

/// `k * e` as (k, e).
#[inline]
fn multiple(e: &Expr) -> (u64, &Expr) {
    match &e.node {
        Node::Op(Op::Mul, k, of) if let Node::Nat(k) = k.node => (k, of),
        _ => (1, e),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use heardof_core::ir::text::parse_expr;

    #[test]
    fn thresholds_are_read_off_guards() {
        let table = [
            ("(op > (op * 3 (method len mailbox)) (op * 2 (method n ctx)))", Some((3, 2))),
            ("(op < (method n ctx) (op * (ascribe \"usize\" 2) yes))", Some((2, 1))),
            ("(op >= yes 1)", None),
            ("(op > (method len mailbox) (method n ctx))", None),
        ];
        let mut algorithm =
            heardof_core::describe::<heardof_algorithms::OneThirdRule<u8>>().unwrap();
        for (text, expected) in table {
            algorithm.rounds[0].update.body =
                Ok(parse_expr(&format!("(block (let yes (method len mailbox)) {text})")).unwrap());
            let words = Vocabulary::of(&algorithm);
            assert_eq!(
                (words.input.as_deref(), words.thresholds),
                (Some("x"), Vec::from_iter(expected)),
                "{text}"
            );
        }
    }
}
