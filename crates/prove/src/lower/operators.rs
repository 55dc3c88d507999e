//! Operators, constructors and free functions.
//!
//! Arithmetic is on natural numbers and must be linear; other numbers are in `words`. `a - b` demands `b ≤ a`. `a / k` for a literal k
//! is a new number `q` with `k·q ≤ a < k·(q + 1)`; that nothing passes 2^64 is an assumption, not a condition.

use super::eval::{Eval, trouble};
use super::value::{Faults, Value, at_most, equal, less};
use super::world::{Fact, Helper, Lowered};
use crate::injected_bug::{Bug, injected};
use crate::origin::Origin;
use crate::term::{Role, Sort, Term, TermNode};
use heardof_core::ir::widths::word_of;
use heardof_core::ir::{Algorithm, Expr, ExprNode, Lambda, Op, Pos};

/// The closure that a function expects.
pub(super) fn lambda(at: Pos, arguments: &[Expr], k: usize) -> Lowered<&Lambda> {
    match arguments.get(k).map(|e| &e.node) {
        Some(ExprNode::Lambda(l)) => Ok(l),
        _ => trouble(at, "a closure is expected"),
    }
}

/// How deep functions of a text are looked into.
const MOST_CALLS: u32 = 8;

/// Whether an expression has an operation that is not always defined, itself or in a function that it calls.
fn may_fail(algorithm: &Algorithm, e: &Expr, calls: u32) -> bool {
    let calls_one = |name: &str| match algorithm.function(name).map(|f| &f.body) {
        Some(Ok(body)) => calls == 0 || may_fail(algorithm, body, calls - 1),
        _ => false,
    };
    e.any(&|e| match &e.node {
        ExprNode::Op(Op::Sub, ..) => true,
        ExprNode::Op(Op::Div | Op::Rem, _, by) => !matches!(by.node, ExprNode::Nat(1..)),
        ExprNode::Call(name, _) => word_of(name).is_some() || calls_one(name),
        ExprNode::Method(name, ..) => matches!(name.as_str(), "rotate" | "rotate_from" | "successor") || calls_one(name),
        _ => false,
    })
}

impl<'a> Eval<'_, 'a> {
    pub(super) fn operate(&mut self, at: Pos, op: Op, a: Value, b: Value) -> Lowered<Value> {
        let terms = &mut self.world.terms;
        let compared = match op {
            Op::Add | Op::Sub | Op::Mul | Op::Div | Op::Rem => {
                let (a, b) = (self.number(at, a)?, self.number(at, b)?);
                return self.arithmetic(at, op, a, b).map(Value::Scalar);
            }
            Op::Eq => equal(terms, &a, &b),
            Op::Ne => equal(terms, &a, &b).map(|same| terms.not(same)),
            Op::Lt => less(terms, &a, &b),
            Op::Le => at_most(terms, &a, &b),
            Op::Gt => less(terms, &b, &a),
            Op::Ge => at_most(terms, &b, &a),
            Op::And | Op::Or => return trouble(at, "a connective is evaluated elsewhere"),
        };
        let compared = self.fit(at, compared)?;
        let compared = self.of_each_heard(compared)?;
        Ok(Value::Scalar(self.here(compared)))
    }

    pub(super) fn number(&self, at: Pos, value: Value) -> Lowered<Term> {
        match value {
            Value::Scalar(t) if self.world.terms.sort(t).is_number() => Ok(t),
            other => trouble(at, format!("arithmetic is on numbers, rounds and phases, not on {other:?}")),
        }
    }

    fn literal(&self, t: Term) -> Option<i64> {
        match self.world.terms.node(t) {
            TermNode::Int(k) => Some(*k),
            _ => None,
        }
    }

    fn arithmetic(&mut self, at: Pos, op: Op, a: Term, b: Term) -> Lowered<Term> {
        self.stays_small(at, op, a, b)?;
        match op {
            Op::Add => Ok(self.terms().add([a, b])),
            Op::Sub => {
                let side = self.terms().le(b, a);
                self.demand("sub", at, side);
                Ok(self.terms().minus(a, b))
            }
            Op::Mul => match (self.literal(a), self.literal(b)) {
                (Some(k), _) => Ok(self.terms().times(k, b)),
                (_, Some(k)) => Ok(self.terms().times(k, a)),
                _ => trouble(at, "a product of two numbers that are not literals is not linear"),
            },
            _ => {
                let zero = self.terms().int(0);
                let side = self.terms().lt(zero, b);
                self.demand(if op == Op::Div { "div" } else { "rem" }, at, side);
                let Some(k) = self.literal(b).filter(|k| *k > 0) else {
                    return trouble(at, "division by a number that is not a literal is not linear");
                };
                let quotient = self.quotient(a, k);
                let multiple = self.terms().times(k, quotient);
                Ok(if op == Op::Div { quotient } else { self.terms().minus(a, multiple) })
            }
        }
    }

    /// ⌊a / k⌋ as a function of the variables in `a`.
    pub(super) fn quotient(&mut self, a: Term, k: i64) -> Term {
        let terms = self.terms();
        if let TermNode::Int(a) = *terms.node(a) {
            return terms.int(a.div_euclid(k));
        }
        let variables = terms.free(a).to_vec();
        let sorts: Vec<Sort> = variables.iter().map(|v| terms.variable_sort(*v)).collect();
        let sort = if terms.sort(a) == Sort::Value { Sort::Value } else { Sort::Int };
        let about = terms.declare("quotient", &sorts, sort, Role::Aggregate);
        let at: Vec<Term> = variables.iter().map(|v| terms.var(*v)).collect();
        let quotient = terms.app(about, &at);
        let (multiple, step) = (terms.times(k, quotient), terms.int(k));
        let next = terms.add([multiple, step]);
        let below = if injected(Bug::RemainderPositive) { terms.lt(multiple, a) } else { terms.le(multiple, a) };
        let above = terms.lt(a, next);
        let body = terms.and([below, above]);
        let formula = terms.forall(&variables, body);
        self.world.facts.push(Fact { about, label: Origin::Axiom("division").to_string(), formula });
        quotient
    }

    pub(super) fn structure(&mut self, at: Pos, name: &str, fields: &'a [(String, Expr)], base: Option<&'a Expr>) -> Lowered<Value> {
        let Some(shape) = self.world.shapes.get(name).cloned() else { return trouble(at, format!("unknown struct `{name}`")) };
        let mut values: Vec<Option<Value>> = vec![None; shape.fields.len()];
        for (field, e) in fields {
            let Some(k) = shape.fields.iter().position(|n| n == field) else { return trouble(e.at, format!("no field `{field}`")) };
            values[k] = Some(self.eval(e)?);
        }
        if let Some(base) = base
            && let Value::Struct(_, old) = self.eval(base)?
        {
            values.iter_mut().zip(old).for_each(|(new, (_, old))| *new = new.take().or(Some(old)));
        }
        let mut named = vec![];
        for (field, value) in shape.fields.iter().zip(values) {
            let Some(value) = value else { return trouble(at, format!("the field `{field}` of `{name}` is missing")) };
            named.push((*field, value));
        }
        Ok(Value::Struct(shape.name, named))
    }

    pub(super) fn variant(&mut self, at: Pos, name: &str, fields: &'a [(String, Expr)]) -> Lowered<Value> {
        let mut values = vec![];
        for (field, e) in fields {
            values.push((field.as_str(), self.eval(e)?));
        }
        let blocks = |eval: &mut Self, blocks| Ok(Value::Progress { blocks: eval.terms().bool(blocks) });
        match (name, values.len()) {
            ("None", 0) => return Ok(Value::none(self.terms())),
            ("Some", 1) => return Ok(Value::some(self.terms(), values.remove(0).1)),
            ("Progress::GoAhead" | "Progress::Deadline", 0) | ("Progress::Sync", 1) => return blocks(self, false),
            ("Progress::Block", 0) => return blocks(self, true),
            ("Faults::Benign", 0) => return Ok(Value::Faults(Faults::Benign)),
            ("Faults::Value" | "Faults::Byzantine", 1) => {
                let at_most = self.as_scalar(at, values.remove(0).1)?;
                let faults = if name == "Faults::Value" { Faults::Value(at_most) } else { Faults::Byzantine(at_most) };
                return Ok(Value::Faults(faults));
            }
            _ => {}
        }
        let shape = self.world.shapes.get(name).cloned();
        let Some((shape, (k, count))) = shape.and_then(|s| s.variant.map(|v| (s, v))) else {
            return trouble(at, format!("unknown variant `{name}`"));
        };
        let mut payload = vec![];
        for field in &shape.fields {
            match values.iter().find(|(n, _)| n == field) {
                Some((_, value)) => payload.push(value.clone()),
                None => return trouble(at, format!("`{name}` without its field `{field}`")),
            }
        }
        let tag = self.terms().int(k as i64);
        let mut variants = vec![None; count];
        variants[k] = Some(payload);
        Ok(Value::Enum(shape.name, tag, variants))
    }

    fn argument(&mut self, at: Pos, arguments: &'a [Expr], k: usize) -> Lowered<Value> {
        match arguments.get(k) {
            Some(e) => self.eval(e),
            None => trouble(at, format!("argument {k} is missing")),
        }
    }

    pub(super) fn free_call(&mut self, at: Pos, name: &str, arguments: &'a [Expr]) -> Lowered<Value> {
        match name {
            "broadcast" => {
                let message = self.argument(at, arguments, 0)?;
                Ok(Value::Outbox { sent: self.terms().bool(true), message: Some(Box::new(message)) })
            }
            "silent" => Ok(Value::Outbox { sent: self.terms().bool(false), message: None }),
            "to" => {
                let to = self.argument(at, arguments, 0)?;
                let (to, message) = (self.as_scalar(at, to)?, self.argument(at, arguments, 1)?);
                let receiver = self.receiver(at)?;
                Ok(Value::Outbox { sent: self.terms().eq(receiver, to), message: Some(Box::new(message)) })
            }
            "to_all" => {
                let (set, message) = (self.argument(at, arguments, 0)?, self.argument(at, arguments, 1)?);
                let receiver = self.receiver(at)?;
                let sent = self.contains(at, set, Value::Scalar(receiver))?;
                Ok(Value::Outbox { sent, message: Some(Box::new(message)) })
            }
            "each" => {
                let set = self.argument(at, arguments, 0)?;
                let receiver = self.receiver(at)?;
                let inside = self.contains(at, set, Value::Scalar(receiver))?;
                let mark = self.assume(inside);
                let message = self.apply(at, lambda(at, arguments, 1)?, vec![Value::Scalar(receiver)])?;
                self.release(mark);
                let Some((some, message)) = message.parts(self.terms()) else { return trouble(at, "`each` needs an option") };
                Ok(Value::Outbox { sent: self.terms().and([inside, some]), message: message.map(Box::new) })
            }
            "implies" => self.implication(at, arguments),
            "Set::new" => Ok(Value::Set(None)),
            "Set::of" => self.set_of(at, arguments),
            "Phase::new" => {
                let number = self.argument(at, arguments, 0)?;
                let number = self.number(at, number)?;
                Ok(Value::Scalar(self.phase_of(number)))
            }
            _ => {
                if let ([calculation], Some(word)) = (arguments, word_of(name)) {
                    return self.calculation(at, &word, calculation);
                }
                let algorithm = self.world.algorithm;
                let Some(function) = algorithm.function(name) else { return trouble(at, format!("`{name}` is unsupported")) };
                let arguments = arguments.iter().map(|e| self.eval(e)).collect::<Lowered<_>>()?;
                self.call(function, arguments)
            }
        }
    }

    /// `implies(a, b)`: the value of b matters only where a holds, but it is a function, and b is evaluated anywhere.
    fn implication(&mut self, at: Pos, arguments: &'a [Expr]) -> Lowered<Value> {
        let premise = self.argument(at, arguments, 0)?;
        let premise = self.as_scalar(at, premise)?;
        let premise = self.here(premise);
        let algorithm = self.world.algorithm;
        let owes = self.owes;
        let again = owes && !injected(Bug::PremiseGuards) && arguments.get(1).is_some_and(|e| may_fail(algorithm, e, MOST_CALLS));
        self.owes = owes && !again;
        let mark = if injected(Bug::PremiseGuards) { self.assume(premise) } else { self.suppose(premise) };
        let conclusion = self.argument(at, arguments, 1)?;
        let conclusion = self.as_scalar(at, conclusion)?;
        let conclusion = self.here(conclusion);
        self.release(mark);
        self.owes = owes;
        if again {
            self.argument(at, arguments, 1)?;
        }
        Ok(Value::Scalar(self.terms().implies(premise, conclusion)))
    }

    /// The phase with a number: the same number, of another sort.
    pub(super) fn phase_of(&mut self, number: Term) -> Term {
        if self.literal(number).is_some() || self.world.terms.sort(number) == Sort::Time {
            return number;
        }
        let about = match self.world.rotations.get(&Helper::PhaseOf) {
            Some(fun) => *fun,
            None => {
                let terms = self.terms();
                let about = terms.declare("phase_of", &[Sort::Int], Sort::Time, Role::Given);
                let variable = terms.variable("k", Sort::Int);
                let k = terms.var(variable);
                let phase = terms.app(about, &[k]);
                let same = terms.eq(phase, k);
                let formula = terms.forall(&[variable], same);
                self.world.facts.push(Fact { about, label: Origin::Axiom("phase_of").to_string(), formula });
                self.world.rotations.insert(Helper::PhaseOf, about);
                about
            }
        };
        self.terms().app(about, &[number])
    }

    fn receiver(&self, at: Pos) -> Lowered<Term> {
        match self.me.and_then(|me| me.receiver) {
            Some(receiver) => Ok(receiver),
            None => trouble(at, "a message outside of `send`"),
        }
    }

    fn set_of(&mut self, at: Pos, arguments: &'a [Expr]) -> Lowered<Value> {
        let mut elements = vec![];
        for e in arguments {
            elements.push(self.scalar(e)?);
        }
        let Some(first) = elements.first() else { return Ok(Value::Set(None)) };
        let terms = self.terms();
        let sort = terms.sort(*first);
        if sort.set().is_none() {
            return trouble(at, format!("sets of {sort} are unsupported"));
        }
        let variable = terms.variable("e", sort);
        let e = terms.var(variable);
        let cases: Vec<Term> = elements.into_iter().map(|x| terms.eq(e, x)).collect();
        let body = terms.or(cases);
        Ok(Value::Set(Some(terms.comprehension(variable, body))))
    }
}
