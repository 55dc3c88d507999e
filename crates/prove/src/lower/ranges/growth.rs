//! Estimates whether an algorithm computes large numbers by itself.
//!
//! The estimate follows data through variables, fields, helpers and closures, regardless of the
//! order of statements and of guards. A number from outside, such as n or an input, counts as 1. A
//! calculation that multiplies its own earlier result grows without a bound.
//!
//! Example: in `let c = p.k; p.k = c + c;` both operands depend on the sum, so `k` is large. In
//! `p.k += 1` only one does, so `k` is a counter.

use heardof_core::ir::Op;
use heardof_core::typed::{
    AdapterOp, Builtin, ConsumerOp, Effects, Expr, Function, IntegerOp, Member, Node, Pattern,
    SourceOp, Ty, Typed, WordOp,
};
use std::collections::{BTreeMap, BTreeSet};

/// Whether a field or a size may reach `limit`.
pub(super) fn reaches(algorithm: &Typed, limit: u64) -> bool {
    let mut flow = Flow { algorithm, limit, points: vec![], cells: BTreeMap::new(), loops: vec![] };
    for function in algorithm.all_functions() {
        if let Ok(body) = &function.body {
            let result = flow.of(body);
            flow.store(Cell::result_of(function), result);
        }
    }

    let estimates = flow.estimates();
    let mut kept =
        flow.cells.iter().filter(|(cell, _)| matches!(cell, Cell::Field(_) | Cell::Size));
    kept.any(|(_, point)| estimates[*point] >= limit)
}

/// Something that holds every number that is ever stored in it.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Cell<'a> {
    Variable(u32),
    /// The fields of this name in all types. A positional field is part of its value instead.
    Field(&'a str),
    /// By the address of the function.
    Result(usize),
    Size,
}

impl<'a> Cell<'a> {
    fn field(member: &'a Member) -> Option<Self> {
        member.name.parse::<usize>().is_err().then_some(Cell::Field(&member.name))
    }

    fn result_of(function: &Function) -> Self {
        Cell::Result(std::ptr::from_ref(function).addr())
    }
}

/// How an estimate follows from those of the operands.
#[derive(Clone, Copy)]
enum Rule {
    Fixed(u64),
    Largest,
    Sum,
    /// A sum whose operand at this position is its own earlier result.
    Counter(usize),
    Product,
}

const UNBOUNDED: Rule = Rule::Fixed(u64::MAX);

/// An expression or a cell. Points refer to each other by their indices.
struct Point {
    rule: Rule,
    operands: Vec<usize>,
    /// The limit, or the end of a narrower type.
    ceiling: u64,
}

struct Flow<'a> {
    algorithm: &'a Typed,
    limit: u64,
    points: Vec<Point>,
    cells: BTreeMap<Cell<'a>, usize>,
    /// The sources of the enclosing loops that may add.
    loops: Vec<usize>,
}

impl<'a> Flow<'a> {
    fn point(&mut self, rule: Rule, operands: Vec<usize>) -> usize {
        self.points.push(Point { rule, operands, ceiling: self.limit });
        self.points.len() - 1
    }

    fn cell(&mut self, cell: Cell<'a>) -> usize {
        let known = self.cells.get(&cell).copied();
        let point = known.unwrap_or_else(|| self.point(Rule::Largest, vec![]));
        self.cells.insert(cell, point);
        point
    }

    fn store(&mut self, cell: Cell<'a>, value: usize) {
        let point = self.cell(cell);
        self.points[point].operands.push(value);
    }

    fn assign(&mut self, place: &'a Expr, value: usize) {
        match &place.node {
            Node::Field(_, member) if let Some(cell) = Cell::field(member) => {
                self.store(cell, value)
            }
            Node::Field(of, _) => self.assign(of, value),
            Node::Var(variable) => self.store(Cell::Variable(variable.id), value),
            // A temporary value is not read again.
            _ => {}
        }
    }

    fn bind(&mut self, pattern: &'a Pattern, value: usize) {
        match pattern {
            Pattern::Wild | Pattern::Nat(_) | Pattern::Bool(_) => {}
            Pattern::Bind(variable) => self.store(Cell::Variable(variable.id), value),
            Pattern::At(variable, inner) => {
                self.store(Cell::Variable(variable.id), value);
                self.bind(inner, value);
            }
            Pattern::Tuple(parts) | Pattern::Or(parts) => {
                parts.iter().for_each(|part| self.bind(part, value));
            }
            Pattern::Construct(_, fields) => {
                for (member, part) in fields {
                    let value = Cell::field(member).map_or(value, |cell| self.cell(cell));
                    self.bind(part, value);
                }
            }
        }
    }

    /// Adds the points of `e`, and returns that of its value.
    fn of(&mut self, e: &'a Expr) -> usize {
        if let Node::For(repeated) = &e.node {
            let source = self.of(&repeated.source);
            self.bind(&repeated.pattern, source);

            let may_add = |part: &Expr| {
                matches!(part.node, Node::Call(..))
                    || matches!(rule(self.algorithm, part), Rule::Sum)
            };
            let outer = self.loops.len();
            self.loops.extend(repeated.body.any(&may_add).then_some(source));
            repeated.until.iter().chain([&repeated.body]).for_each(|part| _ = self.of(part));
            self.loops.truncate(outer);
            return self.point(Rule::Largest, vec![]);
        }

        let parts: Vec<usize> = e.children().into_iter().map(|part| self.of(part)).collect();
        if e.has_size() {
            self.store(Cell::Size, parts[parts.len() - 1]);
        }

        let operands = self.operands(e, parts);
        // The type of an iterator or a closure does not tell what it yields.
        let is_truth = e.ty == Ty::Bool && !matches!(e.node, Node::Builtin(..) | Node::Lambda(_));
        let point = self.point(rule(self.algorithm, e), if is_truth { vec![] } else { operands });
        if let Some(range) = self.algorithm.sort(&e.ty).and_then(|sort| sort.range()) {
            self.points[point].ceiling = (*range.end()).min(self.limit.into()) as u64;
        }
        point
    }

    /// Notes what `e` stores, and returns what its value is made of. `parts` are its children.
    fn operands(&mut self, e: &'a Expr, mut parts: Vec<usize>) -> Vec<usize> {
        match &e.node {
            Node::Var(variable) => vec![self.cell(Cell::Variable(variable.id))],
            Node::Field(_, member) if let Some(cell) = Cell::field(member) => vec![self.cell(cell)],
            Node::Construct(_, fields, _) => {
                for (position, (member, _)) in fields.iter().enumerate().rev() {
                    if let Some(cell) = Cell::field(member) {
                        self.store(cell, parts.remove(position));
                    }
                }
                parts
            }
            Node::Call(callee, _) => {
                let function = self.algorithm.function(*callee);
                for (parameter, argument) in function.params.iter().zip(parts) {
                    self.store(Cell::Variable(parameter.id), argument);
                }
                vec![self.cell(Cell::result_of(function))]
            }
            Node::Let(pattern, _) | Node::LetCond(pattern, _) => {
                self.bind(pattern, parts[0]);
                vec![]
            }
            Node::Set(place, _) => {
                // A step that is repeated k times adds k.
                parts.extend(&self.loops);
                let value = self.point(Rule::Sum, parts.split_off(1));
                self.assign(place, value);
                vec![]
            }
            Node::Match(_, arms) => {
                arms.iter().for_each(|arm| self.bind(&arm.pat, parts[0]));
                parts.split_off(1)
            }
            Node::If(..)
            | Node::Op(Op::Rem, ..)
            | Node::Builtin(Builtin::Source(SourceOp::Range | SourceOp::RangeInclusive), _) => {
                parts.split_off(1)
            }
            Node::Block(_) => parts.pop().into_iter().collect(),
            Node::Builtin(op, args) => self.builtin(*op, args, parts),
            _ => parts,
        }
    }

    fn builtin(&mut self, op: Builtin, args: &'a [Expr], mut parts: Vec<usize>) -> Vec<usize> {
        let values = args.iter().zip(&parts).filter(|(arg, _)| arg.closure().is_none());
        let given = self.point(Rule::Largest, values.map(|(_, part)| *part).collect());
        for closure in args.iter().filter_map(Expr::closure) {
            closure.params.iter().for_each(|(pattern, _)| self.bind(pattern, given));
            if op == ConsumerOp::Fold.into() {
                self.bind(&closure.params[0].0, parts[2]);
            }
        }

        if op.effects().contains(Effects::ASSIGNS) {
            parts.iter().for_each(|part| self.assign(&args[0], *part));
        }

        // Both are products. The limit has fewer than 64 bits, so higher exponents change nothing.
        if let Builtin::Word(op @ (WordOp::Pow | WordOp::ShiftLeft)) = op {
            let exponent = if let Node::Nat(k) = args[1].node { k.min(64) } else { 64 };
            let is_shift = op == WordOp::ShiftLeft;
            let factor = if is_shift { self.point(Rule::Fixed(2), vec![]) } else { parts[0] };
            parts.truncate(usize::from(is_shift));
            parts.extend((0..exponent).map(|_| factor));
        }
        parts
    }

    /// The estimate of each point.
    fn estimates(&mut self) -> Vec<u64> {
        let mut users = vec![vec![]; self.points.len()];
        for (index, point) in self.points.iter().enumerate() {
            point.operands.iter().for_each(|operand| users[*operand].push(index));
        }
        for (index, point) in self.points.iter_mut().enumerate() {
            point.resolve_feedback(index, &users);
        }

        // No rule on a cycle increases its own operand any more, so the estimates settle.
        let mut estimates = vec![1; self.points.len()];
        let mut pending: BTreeSet<usize> = (0..self.points.len()).collect();
        while let Some(index) = pending.pop_first() {
            let estimate = self.points[index].estimate(&estimates);
            if estimate > estimates[index] {
                estimates[index] = estimate;
                pending.extend(&users[index]);
            }
        }
        estimates
    }
}

impl Point {
    /// Replaces the rule of a calculation that depends on its own result.
    fn resolve_feedback(&mut self, index: usize, users: &[Vec<usize>]) {
        if !matches!((self.rule, self.operands.len()), (Rule::Sum, 2..) | (Rule::Product, _)) {
            return;
        }

        let mut is_dependent = vec![false; users.len()];
        let mut pending = vec![index];
        while let Some(next) = pending.pop() {
            if !std::mem::replace(&mut is_dependent[next], true) {
                pending.extend(&users[next]);
            }
        }

        let mut own = (0..self.operands.len()).filter(|k| is_dependent[self.operands[*k]]);
        self.rule = match (self.rule, own.next(), own.next()) {
            (rule, None, _) => rule,
            (Rule::Sum, Some(position), None) => Rule::Counter(position),
            _ => UNBOUNDED,
        };
    }

    fn estimate(&self, estimates: &[u64]) -> u64 {
        let operands = self.operands.iter().map(|operand| estimates[*operand]);
        let estimate = match self.rule {
            Rule::Fixed(k) => k,
            Rule::Largest => operands.fold(1, u64::max),
            Rule::Sum => operands.fold(0, u64::saturating_add),
            // The step and the number of rounds share the bits, like nested sizes.
            Rule::Counter(own) => operands
                .enumerate()
                .map(|(position, k)| if position == own { k } else { k.saturating_mul(k) })
                .fold(1, u64::max),
            Rule::Product => operands.fold(1, u64::saturating_mul),
        };
        estimate.min(self.ceiling)
    }
}

fn rule(algorithm: &Typed, e: &Expr) -> Rule {
    use WordOp::*;

    let is_signed = |e: &Expr| {
        algorithm.sort(&e.ty).and_then(|sort| sort.range()).is_some_and(|range| *range.start() < 0)
    };
    let difference = if is_signed(e) { Rule::Sum } else { Rule::Largest };
    match &e.node {
        Node::Nat(k) => Rule::Fixed(*k),
        Node::Op(Op::Add, ..) => Rule::Sum,
        Node::Op(Op::Sub, ..) => difference,
        Node::Op(Op::Mul, ..) => Rule::Product,
        Node::Builtin(op, args) => match op {
            Builtin::Word(op) => match op {
                Cast if is_signed(&args[0]) && !is_signed(e) => UNBOUNDED,
                And | Or | Xor | ShiftRight | Cast | CountOnes => Rule::Largest,
                CheckedAdd | SaturatingAdd | WrappingAdd | CheckedSub => Rule::Sum,
                CheckedMul | SaturatingMul | WrappingMul | ShiftLeft | Pow => Rule::Product,
                Not | WrappingSub => UNBOUNDED,
            },
            Builtin::Integer(IntegerOp::SaturatingSub) => difference,
            Builtin::Integer(_) | Builtin::Consumer(ConsumerOp::Fold) => Rule::Sum,
            Builtin::Adapter(AdapterOp::Chain) if e.any(&Expr::has_size) => Rule::Sum,
            Builtin::Adapter(AdapterOp::FlatMap) if e.any(&Expr::has_size) => Rule::Product,
            Builtin::Consumer(ConsumerOp::Sum) => Rule::Product,
            _ => Rule::Largest,
        },
        _ => Rule::Largest,
    }
}
