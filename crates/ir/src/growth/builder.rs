//! Turns each calculation into a rule of the graph.
//!
//! Example: `total += *x` in a loop over a mailbox is a sum that is executed up to n times.

use super::graph::{Graph, Id, Quantity, Rule};
use super::sources::{Origin, Origins, Sources, address, ceiling, is_unsigned, length_of};
use crate::typed::{
    AdapterOp, Builtin, ConsumerOp, Expr, Function, IntegerOp, NewOp, Node, SourceOp, Ty, Typed,
    ValueOp, VecOp, WordOp,
};
use heardof_model::ir::Op;
use std::collections::BTreeMap;

/// Through how many nested sums a factor n is distributed.
const MAX_SUMMANDS: usize = 2;

/// An expression that panics if a number is too large.
pub(super) struct Site {
    pub(super) address: usize,
    pub(super) function: String,
    pub(super) line: u32,
    pub(super) kind: SiteKind,
    /// Its result, or its number of items.
    pub(super) value: Id,
}

#[derive(Clone, Copy)]
pub(super) enum SiteKind {
    /// A sum, a signed difference or a product of 64 bits, with its two operands.
    Calculation([Id; 2]),
    /// A range, `vec![x; k]` or a capacity.
    Size,
    /// It appends one `Vec` to another.
    Concatenation,
}

pub(super) struct Builder<'a> {
    typed: &'a Typed,
    sources: &'a Sources,
    pub(super) graph: Graph,
    pub(super) sites: Vec<Site>,
    points: BTreeMap<Origin, Id>,
    /// For each helper: how often each of its calls is executed.
    calls: Vec<Vec<Id>>,
}

impl<'a> Builder<'a> {
    pub(super) fn build(typed: &'a Typed, sources: &'a Sources) -> Builder<'a> {
        let mut builder = Builder {
            typed,
            sources,
            graph: Graph::default(),
            sites: vec![],
            points: BTreeMap::new(),
            calls: vec![vec![]; typed.helpers.len()],
        };

        for (index, (ceiling, origins)) in sources.stored.iter().enumerate() {
            let values = origins.iter().map(|origin| builder.point(*origin)).collect();
            let point = builder.point(Origin::Stored(index));
            builder.graph.define(point, Rule::Stored(values), *ceiling as f64);
        }

        for (index, ceiling) in sources.supplied.iter().enumerate() {
            let point = builder.point(Origin::Supplied(index));
            builder.graph.define(point, Rule::Given(Quantity::Inputs), *ceiling as f64);
        }

        let once = builder.constant(1);
        let is_helper = |f: &&Function| typed.helpers.iter().any(|other| std::ptr::eq(*f, other));
        for root in typed.all_functions().filter(|f| !is_helper(f)) {
            builder.function(root, once);
        }

        let mut executions = vec![];
        for helper in &typed.helpers {
            executions.push(builder.graph.add(Rule::Max(vec![])));
            builder.function(helper, executions[executions.len() - 1]);
        }
        for (point, calls) in executions.into_iter().zip(std::mem::take(&mut builder.calls)) {
            let total = calls.into_iter().reduce(|a, b| builder.sum(a, b));
            builder.graph.define(point, Rule::Max(Vec::from_iter(total)), f64::INFINITY);
        }
        builder
    }

    /// The point of an origin. It has no bound until it is defined.
    pub(super) fn point(&mut self, origin: Origin) -> Id {
        *self.points.entry(origin).or_insert_with(|| {
            self.graph.add(match origin {
                Origin::Constant(number) => Rule::Constant(number as f64),
                Origin::Given(quantity) => Rule::Given(quantity),
                Origin::N => Rule::Given(Quantity::Processes),
                Origin::Stored(_) | Origin::Supplied(_) | Origin::Result(_) => {
                    Rule::Constant(f64::INFINITY)
                }
            })
        })
    }

    pub(super) fn points(&mut self, origins: impl IntoIterator<Item = Origin>) -> Vec<Id> {
        origins.into_iter().map(|origin| self.point(origin)).collect()
    }

    /// The largest of these.
    pub(super) fn largest(&mut self, origins: &Origins) -> Id {
        let points = self.points(origins.iter().copied());
        self.graph.add(Rule::Max(points))
    }

    fn constant(&mut self, number: u64) -> Id {
        self.point(Origin::Constant(number))
    }

    fn sum(&mut self, a: Id, b: Id) -> Id {
        self.graph.add(Rule::Sum { operands: [a, b], times: None })
    }

    fn function(&mut self, function: &Function, times: Id) {
        function.body.iter().for_each(|body| self.visit(&function.name, body, times));
    }

    /// `times` counts the executions of `e` that can see each other's results. Only loops and
    /// `fold` pass a value from one iteration to the next.
    fn visit(&mut self, function: &str, e: &Expr, times: Id) {
        let children = e.children();
        let is_fold = e.call_of(ConsumerOp::Fold).is_some();
        let repeated = (is_fold || matches!(e.node, Node::For(_))).then(|| {
            let items = self.items(children[0]);
            self.graph.add(Rule::Product(times, items))
        });
        for (position, child) in children.iter().enumerate() {
            let is_body = position > usize::from(is_fold);
            self.visit(function, child, repeated.filter(|_| is_body).unwrap_or(times));
        }

        if let Node::Call(callee, _) = &e.node {
            self.calls[callee.index].push(times);
        }
        let Some(operands) = self.operands(e) else { return };
        let value = self.point(Origin::Result(address(e)));
        let rule = self.rule(e, &operands, times);
        let ty = if let Ty::Option(content) = &e.ty { content } else { &e.ty };
        let largest = self.typed.sort(ty).map_or(u64::MAX, |sort| ceiling(&sort));
        self.graph.define(value, rule, largest as f64);

        let is_wide = largest > u32::MAX.into();
        let kind = match &e.node {
            Node::Op(Op::Sub, ..) if is_unsigned(ty) => return,
            Node::Op(Op::Add | Op::Sub | Op::Mul, ..) if is_wide => {
                SiteKind::Calculation([operands[0], operands[1]])
            }
            _ if e.call_of(ConsumerOp::Sum).is_some() && is_wide => {
                SiteKind::Calculation([value, operands[0]])
            }
            // A `push` appends a literal.
            _ if let Some([_, other]) = e.call_of(VecOp::Concat)
                && other.call_of(NewOp::Vec).is_none() =>
            {
                SiteKind::Concatenation
            }
            _ if e.has_size() => SiteKind::Size,
            _ => return,
        };
        let function = function.into();
        self.sites.push(Site { address: address(e), function, line: e.at.line, kind, value });
    }

    /// `None` if `e` calculates nothing, or is not reached.
    fn operands(&mut self, e: &Expr) -> Option<Vec<Id>> {
        let operands = self.sources.operands.get(&address(e))?;
        Some(operands.iter().map(|origins| self.largest(origins)).collect())
    }

    fn rule(&mut self, e: &Expr, operands: &[Id], times: Id) -> Rule {
        let children = e.children();
        if let Node::Builtin(Builtin::Adapter(_) | Builtin::Consumer(_), _) = e.node {
            let items = self.items(children[0]);
            return match e.call_of(ConsumerOp::Sum) {
                Some(_) => Rule::Product(items, operands[0]),
                None => Rule::Max(vec![items]),
            };
        }

        let a = operands[0];
        let b = operands[operands.len() - 1];
        let sum = Rule::Sum { operands: [a, b], times: Some(times) };
        let first = Rule::Max(vec![a]);
        let any = Rule::Constant(f64::INFINITY);
        let is_signed = !is_unsigned(&children[0].ty);
        let literal = children.get(1).and_then(|e| match e.node {
            Node::Nat(number) => Some(number as f64),
            _ => None,
        });
        let mut divided = |divisor: f64| {
            Rule::Product(a, self.graph.add(Rule::Constant(divisor.max(1.0).recip())))
        };

        match &e.node {
            Node::Op(Op::Add, ..) => sum,
            Node::Op(Op::Sub, ..) if is_signed => sum,
            Node::Op(Op::Mul, ..) => match &self.sources.operands[&address(e)][..] {
                [factor, n] | [n, factor] if is_n(n) => self.times_n(factor, times, MAX_SUMMANDS),
                _ => Rule::Product(a, b),
            },
            Node::Op(Op::Div, ..) => literal.map_or(first, divided),
            Node::Builtin(Builtin::Value(op), _) if is_signed => {
                // A number that is clamped from both sides lies between these bounds.
                let opposite = if *op == ValueOp::Min { ValueOp::Max } else { ValueOp::Min };
                let inner = children[0].call_of(opposite).and_then(|_| self.operands(children[0]));
                Rule::Max(vec![inner.map_or(a, |operands| operands[1]), b])
            }
            Node::Op(Op::Rem, ..) | Node::Builtin(Builtin::Value(ValueOp::Min), _) => {
                Rule::Min(a, b)
            }
            Node::Builtin(Builtin::Integer(_), _) if is_signed => sum,
            Node::Builtin(Builtin::Integer(IntegerOp::AbsDiff), _) => Rule::Max(vec![a, b]),
            Node::Op(Op::Sub, ..) | Node::Builtin(Builtin::Integer(_), _) => first,
            Node::Builtin(Builtin::Word(op), _) => {
                // The prover demands that no negative number wraps around in an unsigned type of
                // 64 bits. In a narrower one it may.
                let may_wrap = is_unsigned(&e.ty) && !matches!(e.ty, Ty::Nat | Ty::Word("u64"));
                match op {
                    WordOp::CheckedAdd | WordOp::SaturatingAdd | WordOp::WrappingAdd => sum,
                    WordOp::CheckedSub | WordOp::WrappingSub if is_signed => sum,
                    WordOp::WrappingSub if may_wrap => any,
                    WordOp::CheckedSub | WordOp::WrappingSub => first,
                    WordOp::CheckedMul | WordOp::SaturatingMul | WordOp::WrappingMul => {
                        Rule::Product(a, b)
                    }
                    WordOp::And if !is_signed => Rule::Min(a, b),
                    WordOp::And | WordOp::Or | WordOp::Xor => sum,
                    WordOp::Not => any,
                    WordOp::Cast if is_signed && may_wrap => any,
                    WordOp::Cast => first,
                    WordOp::CountOnes => Rule::Constant(64.0),
                    WordOp::Pow => Rule::Power { base: a, exponent: b },
                    // A signed shift rounds away from zero.
                    WordOp::ShiftRight => match literal.filter(|_| !is_signed) {
                        Some(distance) => divided(distance.min(63.0).exp2()),
                        None => first,
                    },
                    WordOp::ShiftLeft => {
                        let base = self.constant(2);
                        Rule::Product(a, self.graph.add(Rule::Power { base, exponent: b }))
                    }
                }
            }
            Node::Builtin(Builtin::Source(_), _) => Rule::Max(vec![self.items(e)]),
            Node::Builtin(Builtin::Vec(VecOp::Concat), _) => Rule::Given(Quantity::Entries),
            _ if e.has_size() => Rule::Max(vec![b]),
            _ => any,
        }
    }

    /// A number times n. That cancels a division by n, as in the next ballot `(b / n + 1) * n`.
    fn times_n(&mut self, factor: &Origins, times: Id, depth: usize) -> Rule {
        let sources = self.sources;
        let mut products = vec![];
        for origin in factor {
            let calculation = match origin {
                Origin::Result(at) => sources.operators.get(at).zip(sources.operands.get(at)),
                _ => None,
            };

            let rule = match calculation.map(|(op, operands)| (op, &operands[..])) {
                Some((Op::Div, [dividend, n])) if is_n(n) => {
                    Rule::Max(vec![self.largest(dividend)])
                }
                Some((Op::Add, [a, b])) if depth > 0 => {
                    let operands = [a, b].map(|summand| {
                        let rule = self.times_n(summand, times, depth - 1);
                        self.graph.add(rule)
                    });
                    Rule::Sum { operands, times: Some(times) }
                }
                _ => Rule::Product(self.point(*origin), self.point(Origin::N)),
            };
            products.push(self.graph.add(rule));
        }
        Rule::Max(products)
    }

    /// How many items an iterator yields.
    fn items(&mut self, e: &Expr) -> Id {
        let children = e.children();
        let operands = self.operands(e).unwrap_or_default();
        let rule = match (&e.node, &operands[..]) {
            (Node::Builtin(Builtin::Source(_), _), [start, end]) => {
                let is_natural = is_unsigned(&children[0].ty);
                let distance = if is_natural { *end } else { self.sum(*start, *end) };
                Rule::Sum { operands: [distance, self.constant(1)], times: None }
            }
            (Node::Builtin(Builtin::Source(SourceOp::Option), _), _) => Rule::Constant(1.0),
            (Node::Builtin(Builtin::Source(_), _), _) => match children[0].call_of(NewOp::Vec) {
                Some(elements) => Rule::Constant(elements.len() as f64),
                None => Rule::Given(length_of(&children[0].ty)),
            },
            (Node::Builtin(Builtin::Adapter(AdapterOp::Take), _), [_, count]) => {
                Rule::Min(self.items(children[0]), *count)
            }
            (Node::Builtin(Builtin::Adapter(op), _), _) => {
                let first = self.items(children[0]);
                match op {
                    AdapterOp::Zip => Rule::Min(first, self.items(children[1])),
                    AdapterOp::Chain => {
                        Rule::Sum { operands: [first, self.items(children[1])], times: None }
                    }
                    AdapterOp::FlatMap => Rule::Product(first, self.items(children[1])),
                    _ => return first,
                }
            }
            (Node::Block(_) | Node::Lambda(_), _) if let Some(last) = children.last() => {
                return self.items(last);
            }
            _ => Rule::Constant(f64::INFINITY),
        };
        self.graph.add(rule)
    }
}

fn is_n(origins: &Origins) -> bool {
    origins.iter().eq([&Origin::N])
}

impl Expr {
    /// Whether it turns a number into that many items.
    pub fn has_size(&self) -> bool {
        let operands = self.call_of(SourceOp::Range).or(self.call_of(SourceOp::RangeInclusive));
        operands.or(self.call_of(NewOp::Repeat)).is_some() || self.reserved_capacity().is_some()
    }
}
