//! The evaluation of sequences, panics and operations on the bits of integers.

use super::{Resolved, Resolver, Term, wrong};
use crate::datum::Sort;
use crate::program::code::{Method, Partial};
use crate::program::parts::{fields, position, sequence_len};
use crate::program::value::AnyValue;
use crate::typed::{Expr, NewOp, PanicOp, Ty, VecOp, WordOp};
use crate::{MAX_PROCESSES, Pid};

impl<'a> Resolver<'a> {
    fn partial(&mut self, e: &'a Expr, args: &'a [Expr], meaning: Partial) -> Term {
        Term::method(Method::Partial(
            args.iter().map(|arg| self.code(arg)).collect(),
            meaning,
            e.at,
        ))
    }

    /// The sort of an integer type.
    pub(super) fn word(&self, ty: &Ty) -> Resolved<Sort> {
        self.typed
            .sort(ty)
            .filter(|sort| sort.range().is_some())
            .map_or_else(|| wrong("not an integer type"), Ok)
    }

    pub(super) fn of_panic(&mut self, e: &'a Expr, op: PanicOp, args: &'a [Expr]) -> Term {
        let meaning: Partial = match op {
            PanicOp::Reached => |_| Ok(Err("`panic!` or `unreachable!` is reached".into())),
            // The library of roles has one assertion, and no places.
            PanicOp::Assertion
                if args.is_empty()
                    && e.at.line == 0
                    && self.typed.source.parameters.has_roles() =>
            {
                |_| Ok(Err("`Roles::only` needs a role with exactly one process".into()))
            }
            PanicOp::Assertion if !args.is_empty() => {
                |_| Ok(Err(heardof_model::Stuck::REVERSED_RANGE.into()))
            }
            PanicOp::Assertion => |_| Ok(Err("an assertion fails".into())),
            PanicOp::Unwrap => |args| {
                Ok(args[0]
                    .clone()
                    .inside()
                    .ok_or_else(|| "`unwrap` of `None`, or a missing key".into()))
            },
        };
        self.partial(e, args, meaning)
    }

    pub(super) fn of_word(&mut self, e: &'a Expr, op: WordOp, args: &'a [Expr]) -> Resolved<Term> {
        let result = if let Ty::Option(inner) = &e.ty { inner } else { &e.ty };
        let sorts = [self.word(&args[0].ty)?, self.word(result)?];
        Ok(Term::method(Method::Word(op, sorts, args.iter().map(|arg| self.code(arg)).collect())))
    }

    pub(super) fn of_new(&mut self, e: &'a Expr, op: NewOp, args: &'a [Expr]) -> Term {
        match op {
            NewOp::Vec => {
                Term::method(Method::Sequence(args.iter().map(|arg| self.code(arg)).collect()))
            }
            NewOp::Repeat => self.binary(args, |element, len| {
                Ok(AnyValue::fields(vec![element.clone(); sequence_len(position(len)?)?]))
            }),
            NewOp::Pid => self.partial(e, args, |args| {
                let index = position(&args[0])?;
                let pid = (index < MAX_PROCESSES).then(|| AnyValue::pid(Pid::new(index)));
                Ok(pid
                    .ok_or_else(|| format!("process number {index} is not below {MAX_PROCESSES}")))
            }),
        }
    }

    pub(super) fn of_vec(&mut self, e: &'a Expr, op: VecOp, args: &'a [Expr]) -> Resolved<Term> {
        Ok(match op {
            VecOp::Len => self.unary(args, |v| Ok(AnyValue::nat(fields(v)?.len() as u64))),
            VecOp::Get => self.binary(args, |v, index| {
                Ok(AnyValue::option(fields(v)?.get(position(index)?).cloned()))
            }),
            VecOp::Last => self.unary(args, |v| Ok(AnyValue::option(fields(v)?.last().cloned()))),
            VecOp::StartsWith => self.binary(args, |v, prefix| {
                Ok(AnyValue::bool(fields(v)?.starts_with(fields(prefix)?)))
            }),
            VecOp::Concat => self.binary(args, |a, b| {
                sequence_len(fields(a)?.len() + fields(b)?.len())?;
                Ok(AnyValue::fields([fields(a)?, fields(b)?].concat()))
            }),
            VecOp::At => self.partial(e, args, |args| {
                let (v, index) = (fields(&args[0])?, position(&args[1])?);
                Ok(v.get(index).cloned().ok_or_else(|| out_of_bounds(index, v)))
            }),
            VecOp::With => self.partial(e, args, |args| {
                let (mut v, index) = (fields(&args[0])?.to_vec(), position(&args[1])?);
                let Some(element) = v.get_mut(index) else {
                    return Ok(Err(out_of_bounds(index, &v)));
                };
                *element = args[2].clone();
                Ok(Ok(AnyValue::fields(v)))
            }),
            VecOp::Slice => self.partial(e, args, |args| {
                let (v, from, to) = (fields(&args[0])?, position(&args[1])?, position(&args[2])?);
                let slice = v.get(from..to).map(|slice| AnyValue::fields(slice.to_vec()));
                Ok(slice.ok_or_else(|| {
                    format!("the range {from}..{to} is out of bounds: the length is {}", v.len())
                }))
            }),
            VecOp::Sorted => {
                Term::method(Method::Sorted(self.code(&args[0]), self.lambda(&args[1])?))
            }
        })
    }
}

fn out_of_bounds(index: usize, v: &[AnyValue]) -> String {
    format!("the index {index} is out of bounds: the length is {}", v.len())
}
