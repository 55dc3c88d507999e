//! Compiles iterator chains and loops.
//!
//! The closures of a chain run interleaved, so no two parts of a chain share a stack slot.

use super::{Resolved, Resolver, Term, closure, wrong};
use crate::program::code::{Adapter, Chain, Code, Consumer, Lambda, Pattern, Place, Root};
use crate::typed::{AdapterOp, Builtin, ConsumerOp, Expr, Loop, Node, SourceOp};

impl<'a> Resolver<'a> {
    pub(super) fn repetition(&mut self, repeated: &'a Loop) -> Resolved<Term> {
        self.consumed(&repeated.source, |this| {
            let (pattern, body) = (this.pattern(&repeated.pattern)?, this.code(&repeated.body));
            Ok(Consumer::Loop {
                pattern,
                body,
                until: repeated.until.as_ref().map(|until| this.test(until)),
            })
        })
    }

    pub(super) fn of_consumer(
        &mut self,
        e: &'a Expr,
        op: ConsumerOp,
        args: &'a [Expr],
    ) -> Resolved<Term> {
        self.consumed(&args[0], |this| {
            Ok(match op {
                ConsumerOp::All | ConsumerOp::Any => {
                    Consumer::Test { all: op == ConsumerOp::All, test: this.filter(&args[1])? }
                }
                ConsumerOp::Count => Consumer::Count,
                ConsumerOp::Next => Consumer::Next,
                ConsumerOp::Last => Consumer::Last,
                ConsumerOp::Max | ConsumerOp::Min => {
                    Consumer::Extreme { is_max: op == ConsumerOp::Max, key: None }
                }
                ConsumerOp::MaxByKey | ConsumerOp::MinByKey => Consumer::Extreme {
                    is_max: op == ConsumerOp::MaxByKey,
                    key: Some(this.lambda(&args[1])?),
                },
                ConsumerOp::Sum => Consumer::Sum(this.word(&e.ty)?),
                ConsumerOp::Fold => Consumer::Fold(this.code(&args[1]), this.lambda(&args[2])?),
                ConsumerOp::ToVec => Consumer::ToVec,
                ConsumerOp::ToSet => Consumer::ToSet,
                ConsumerOp::ToMap => Consumer::ToMap,
            })
        })
    }

    fn consumed(
        &mut self,
        source: &'a Expr,
        consumer: impl FnOnce(&mut Self) -> Resolved<Consumer>,
    ) -> Resolved<Term> {
        self.scoped(|this| {
            Ok(Term::Code(Code::Consume(Box::new((this.chain(source)?, consumer(this)?)))))
        })
    }

    fn chain(&mut self, e: &'a Expr) -> Resolved<Chain> {
        let chain = match &e.node {
            Node::Builtin(Builtin::Source(op), args) => match op {
                SourceOp::Range | SourceOp::RangeInclusive => Chain::Range {
                    from: self.code(&args[0]),
                    to: self.code(&args[1]),
                    is_inclusive: *op == SourceOp::RangeInclusive,
                },
                SourceOp::Vec | SourceOp::Set | SourceOp::Map => {
                    Chain::Collection(self.code(&args[0]))
                }
                SourceOp::Option => Chain::Option(self.code(&args[0])),
                SourceOp::Mailbox => Chain::Mailbox(self.messages(&args[0])),
            },
            Node::Builtin(Builtin::Adapter(op), args) => {
                match (self.chain(&args[0])?, self.adapter(*op, args)?) {
                    (Chain::Mailbox(of), Adapter::Map(f)) if is_second(&f) => Chain::Messages(of),
                    (Chain::Collection(of), Adapter::Map(f))
                        if is_second(&f) && args[0].call_of(SourceOp::Map).is_some() =>
                    {
                        Chain::Values(of)
                    }
                    adapted => Chain::Adapted(Box::new(adapted)),
                }
            }
            Node::Block(all) if let Some((last, statements)) = all.split_last() => Chain::After(
                statements.iter().map(|statement| self.code(statement)).collect(),
                Box::new(self.chain(last)?),
            ),
            _ => return wrong("expected an iterator chain"),
        };
        self.next = self.most;
        Ok(match self.marks.and_then(|marks| marks.get(&std::ptr::from_ref(e))) {
            Some(mark) => Chain::After([Code::Mark(mark.clone())].into(), Box::new(chain)),
            None => chain,
        })
    }

    fn adapter(&mut self, op: AdapterOp, args: &'a [Expr]) -> Resolved<Adapter> {
        Ok(match op {
            AdapterOp::Map => Adapter::Map(self.lambda(&args[1])?),
            AdapterOp::Filter => Adapter::Filter(self.filter(&args[1])?),
            AdapterOp::FilterMap => Adapter::FilterMap(self.lambda(&args[1])?),
            AdapterOp::Enumerate => Adapter::Enumerate,
            AdapterOp::Take => Adapter::Take(self.count(&args[1])),
            AdapterOp::Skip => Adapter::Skip(self.count(&args[1])),
            AdapterOp::StepBy => Adapter::StepBy(self.count(&args[1])),
            AdapterOp::TakeWhile => Adapter::TakeWhile(self.filter(&args[1])?),
            AdapterOp::SkipWhile => Adapter::SkipWhile(self.filter(&args[1])?),
            AdapterOp::Rev => Adapter::Rev,
            AdapterOp::Zip => Adapter::Zip(self.chain(&args[1])?),
            AdapterOp::Chain => Adapter::Chain(self.chain(&args[1])?),
            AdapterOp::FlatMap => {
                let closure = closure(&args[1])?;
                Adapter::FlatMap(self.pattern(&closure.params[0].0)?, self.chain(&closure.body)?)
            }
        })
    }
}

/// Whether a closure is `|(_, value)| value`.
fn is_second(closure: &Lambda) -> bool {
    let ([Pattern::Fields(parts)], Code::Read(Place { root: Root::Local(result), fields })) =
        (&*closure.params, &closure.body)
    else {
        return false;
    };
    let is_bound = matches!(**parts, [(0, Pattern::Wild), (1, Pattern::Bind(b))] if b == *result);
    is_bound && fields.is_empty()
}
