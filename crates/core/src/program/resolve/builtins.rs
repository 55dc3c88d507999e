//! The evaluation of every built-in operation. No match here has a wildcard, so a new row of the
//! table needs an arm.
//!
//! A new operation needs that arm alone: [`Resolver::unary`], [`Resolver::binary`],
//! [`Resolver::on_mailbox`] and [`Resolver::keyed`] take its meaning as a function. The operations
//! that most steps consist of have instructions of their own.

use super::{Resolved, Resolver, Term, closure, read, signed, state, wrong};
use crate::datum::Sort;
use crate::mailbox::mean_ranked;
use crate::program::code::{
    Binary, Change, Code, Count, Domain, Keyed, Method, OnMailbox, Root, Send, Test, Unary,
};
use crate::program::format::Format;
use crate::program::parts::{elements, entries, nat, pid, position, ring_size, union, usize};
use crate::program::step::Step;
use crate::program::value::{AnyValue, Bare};
use crate::semantics::caught;
use crate::typed::{
    Builtin, ContextOp, Expr, FunctionOp, HeardOfOp, IntegerOp, MailboxOp, MapOp, OptionOp,
    PhaseOp, PidOp, SetOp, SystemOp, ValueOp,
};
use crate::{Mailbox, Map, phase_from_u64};
use std::cmp::Reverse;
use std::collections::BTreeMap;

impl<'a> Resolver<'a> {
    /// `args` fit the operation's row, with the receiver first.
    pub(super) fn builtin(&mut self, e: &'a Expr, op: Builtin, args: &'a [Expr]) -> Resolved<Term> {
        Ok(match op {
            Builtin::Function(op) => self.of_function(op, args)?,
            Builtin::Context(op) if self.known(&args[0]).is_some() => self.of_context(op, args),
            // A computed context is still the only one, but computing it can panic.
            Builtin::Context(op) => Term::Code(Code::Block(
                [self.code(&args[0]), self.of_context(op, args).code()].into(),
            )),
            Builtin::Mailbox(op) => self.of_mailbox(op, args)?,
            Builtin::System(op) => self.of_system(op, self.subject(&args[0])?, args)?,
            Builtin::HeardOf(op) => self.of_heard(op, self.subject(&args[0])?, args)?,
            Builtin::Option(op) => self.of_option(op, args)?,
            Builtin::Set(op) => self.of_set(op, args)?,
            Builtin::Map(op) => self.of_map(op, args)?,
            Builtin::Integer(op) => self.of_integer(op, &args[0], &args[1]),
            Builtin::Phase(PhaseOp::Number) => Term::Count(Count::OfPhase(self.code(&args[0]))),
            Builtin::Phase(PhaseOp::IsFirst) => Term::Test(Test::IsFirst(self.code(&args[0]))),
            Builtin::Phase(PhaseOp::Rotate | PhaseOp::AnyProcess) => {
                Term::method(Method::Rotate(self.code(&args[0]), self.count(&args[1])))
            }
            Builtin::Phase(PhaseOp::RotateFrom) => Term::method(Method::RotateFrom(
                self.code(&args[0]),
                self.code(&args[1]),
                self.count(&args[2]),
            )),
            Builtin::Pid(PidOp::Index) => Term::Count(Count::OfPid(self.code(&args[0]))),
            Builtin::Pid(PidOp::Successor) => self.binary(args, |process, n| {
                let (process, n) = (pid(process)?, ring_size(usize(n)?)?);
                Ok(AnyValue::pid(caught(|| process.successor(n))?))
            }),
            Builtin::Panic(op) => self.of_panic(e, op, args),
            Builtin::Word(op) => self.of_word(e, op, args)?,
            Builtin::New(op) => self.of_new(e, op, args),
            Builtin::Vec(op) => self.of_vec(e, op, args)?,
            Builtin::Consumer(op) => self.of_consumer(e, op, args)?,
            Builtin::Source(_) | Builtin::Adapter(_) => return wrong("an iterator is not a value"),
            Builtin::Value(ValueOp::Min) => self.binary(args, |a, b| Ok(a.min(b).clone())),
            Builtin::Value(ValueOp::Max) => self.binary(args, |a, b| Ok(a.max(b).clone())),
            // Sets are the only lattices with an IR.
            Builtin::Value(ValueOp::Join) => self.binary(args, union),
            Builtin::Value(ValueOp::Leq) => self.of_set(SetOp::IsSubset, args)?,
        })
    }

    pub(super) fn unary(&mut self, args: &'a [Expr], meaning: Unary) -> Term {
        Term::method(Method::Unary(self.code(&args[0]), meaning))
    }
    pub(super) fn binary(&mut self, args: &'a [Expr], meaning: Binary) -> Term {
        let (a, b) = self.pair(&args[0], &args[1]);
        Term::method(Method::Binary(a, b, meaning))
    }
    /// A method of a mailbox whose arguments are values.
    fn on_mailbox(&mut self, args: &'a [Expr], meaning: OnMailbox) -> Term {
        Term::method(Method::OnMailbox(
            self.messages(&args[0]),
            args[1..].iter().map(|e| self.code(e)).collect(),
            meaning,
        ))
    }
    /// A method of a mailbox that applies a closure to every message.
    fn keyed(&mut self, args: &'a [Expr], meaning: Keyed) -> Resolved<Term> {
        Ok(Term::method(Method::Keyed(
            self.messages(&args[0]),
            self.of_message(&args[1], Term::code)?,
            meaning,
        )))
    }

    fn of_function(&mut self, op: FunctionOp, args: &'a [Expr]) -> Resolved<Term> {
        let send = |send| Term::Code(Code::Send(Box::new(send)));
        Ok(match op {
            FunctionOp::Broadcast => send(Send::Broadcast(self.code(&args[0]))),
            FunctionOp::Silent => send(Send::Silent),
            FunctionOp::To => send(Send::To(self.code(&args[0]), self.code(&args[1]))),
            FunctionOp::ToAll => send(Send::ToAll(self.code(&args[0]), self.code(&args[1]))),
            FunctionOp::Each => send(Send::Each(self.code(&args[0]), self.lambda(&args[1])?)),
            FunctionOp::Implies => {
                let (premise, conclusion) = (self.test(&args[0]), self.test(&args[1]));
                Term::Test(if self.total.test(&conclusion) {
                    Test::Or(Box::new((Test::Not(Box::new(premise)), conclusion)))
                } else {
                    Test::Implies(Box::new((premise, conclusion)))
                })
            }
            FunctionOp::SetNew => Term::Code(Code::Value(AnyValue::set(vec![]))),
            FunctionOp::SetOf => {
                Term::method(Method::SetOf(args.iter().map(|e| self.code(e)).collect()))
            }
            FunctionOp::MapNew => Term::Code(Code::Value(AnyValue::bare(Bare::Map([].into())))),
            FunctionOp::MapOn => {
                Term::method(Method::MapOn(self.code(&args[0]), self.lambda(&args[1])?))
            }
            FunctionOp::PhaseNew => {
                self.unary(args, |number| Ok(AnyValue::phase(phase_from_u64(nat(number)?))))
            }
        })
    }

    fn of_context(&mut self, op: ContextOp, args: &'a [Expr]) -> Term {
        match op {
            ContextOp::Id => Term::method(Method::Id),
            ContextOp::N => Term::Count(Count::N),
            ContextOp::Round => Term::Count(Count::Round),
            ContextOp::Phase => Term::method(Method::Phase),
            ContextOp::Coordinator => Term::method(Method::Coordinator),
            ContextOp::IsCoordinator => Term::Test(Test::IsCoordinator),
            ContextOp::IsQuorum => Term::Test(Test::IsQuorum(self.count(&args[1]))),
            ContextOp::Parameters => Term::Code(read(Root::Parameters)),
            ContextOp::Coin => Term::Test(Test::Coin),
            ContextOp::Request => Term::method(Method::Request),
            ContextOp::Processes => Term::method(Method::AllProcesses),
            ContextOp::ChooseFrom => {
                // Only a set that is always empty has elements of an unknown type.
                let element = match self.typed.sort(&args[1].ty) {
                    Some(Sort::Set(element)) => Format::of(&element),
                    _ => Format::Unit,
                };
                Term::method(Method::Choose(self.code(&args[1]), Box::new(element)))
            }
        }
    }

    fn quantifier(&mut self, all: bool, domain: Domain, test: &'a Expr) -> Resolved<Term> {
        Ok(Term::Test(Test::Processes {
            all,
            domain,
            test: Box::new(self.of_pids(test, Term::test)?),
        }))
    }

    fn of_system(&mut self, op: SystemOp, system: usize, args: &'a [Expr]) -> Resolved<Term> {
        let domain = Domain::System(system);
        Ok(match op {
            SystemOp::N => Term::Count(Count::NOf(domain)),
            SystemOp::Round => Term::Count(Count::RoundOf(domain)),
            SystemOp::Phase => Term::method(Method::PhaseOf(domain)),
            SystemOp::Coordinator => Term::method(Method::CoordinatorOf(domain)),
            SystemOp::Parameters => Term::Code(read(Root::ParametersOfSystem(system))),
            SystemOp::Kernel => Term::method(Method::KernelBefore(domain)),
            SystemOp::Initially => Term::Code(state(system, true, self.code(&args[1]))),
            SystemOp::Forall | SystemOp::Exists => {
                self.quantifier(op == SystemOp::Forall, domain, &args[1])?
            }
            SystemOp::ForallPairs => {
                Term::Test(Test::Pairs(domain, Box::new(self.of_pids(&args[1], Term::test)?)))
            }
            SystemOp::Count => {
                Term::Count(Count::Processes(domain, Box::new(self.of_pids(&args[1], Term::test)?)))
            }
            SystemOp::Set => {
                Term::method(Method::SetOfProcesses(system, self.of_pids(&args[1], Term::test)?))
            }
            SystemOp::Image => {
                Term::method(Method::Image(system, self.of_pids(&args[1], Term::code)?))
            }
            SystemOp::Join => {
                Term::method(Method::JoinProcesses(system, self.of_pids(&args[1], Term::code)?))
            }
            SystemOp::ExistsPhase | SystemOp::ForallPhase => Term::Test(Test::Phases {
                all: op == SystemOp::ForallPhase,
                system,
                test: Box::new(self.filter(&args[1])?),
            }),
            SystemOp::ExistsValue | SystemOp::ForallValue => {
                let Some(sort) = self.typed.sort(&closure(&args[1])?.params[0].1) else {
                    return wrong("the values have no sort");
                };
                Term::Test(Test::Values {
                    all: op == SystemOp::ForallValue,
                    system,
                    of: Box::new((sort, self.filter(&args[1])?)),
                })
            }
        })
    }

    fn of_heard(&mut self, op: HeardOfOp, heard: usize, args: &'a [Expr]) -> Resolved<Term> {
        let domain = Domain::Heard(heard);
        Ok(match op {
            HeardOfOp::N => Term::Count(Count::NOf(domain)),
            HeardOfOp::Round => Term::Count(Count::RoundOf(domain)),
            HeardOfOp::Phase => Term::method(Method::PhaseOf(domain)),
            HeardOfOp::Coordinator => Term::method(Method::CoordinatorOf(domain)),
            HeardOfOp::Parameters => Term::Code(read(Root::ParametersOfHeard(heard))),
            HeardOfOp::Of => Term::method(Method::HeardBy(heard, self.code(&args[1]))),
            HeardOfOp::Safe => Term::method(Method::SafeOf(heard, self.code(&args[1]))),
            HeardOfOp::Coin => Term::Test(Test::CoinOf(heard, self.code(&args[1]))),
            HeardOfOp::Kernel => Term::method(Method::Kernel(heard)),
            HeardOfOp::SecureKernel => Term::method(Method::SecureKernel(heard)),
            HeardOfOp::KernelBefore => Term::method(Method::KernelBefore(domain)),
            HeardOfOp::Uniform => Term::Test(Test::Uniform(heard)),
            HeardOfOp::IsCalm => Term::Test(Test::Always(true)),
            HeardOfOp::MinLen => Term::Count(Count::MinLen(heard)),
            HeardOfOp::Forall | HeardOfOp::Exists => {
                self.quantifier(op == HeardOfOp::Forall, domain, &args[1])?
            }
            HeardOfOp::ForallPairs => {
                Term::Test(Test::Pairs(domain, Box::new(self.of_pids(&args[1], Term::test)?)))
            }
            HeardOfOp::Count => {
                Term::Count(Count::Processes(domain, Box::new(self.of_pids(&args[1], Term::test)?)))
            }
        })
    }

    fn of_mailbox(&mut self, op: MailboxOp, args: &'a [Expr]) -> Resolved<Term> {
        let of = &args[0];
        Ok(match op {
            MailboxOp::Len => Term::Count(Count::Heard(self.messages(of))),
            MailboxOp::IsEmpty => Term::Test(Test::NothingHeard(Box::new(self.messages(of)))),
            MailboxOp::From => Term::method(Method::From(self.messages(of), self.code(&args[1]))),
            MailboxOp::Senders => {
                self.on_mailbox(args, |mailbox, _| Ok(AnyValue::pids(&mailbox.senders())))
            }
            MailboxOp::Min => self.on_mailbox(args, |mailbox, _| found(mailbox.min())),
            MailboxOp::Max => self.on_mailbox(args, |mailbox, _| found(mailbox.max())),
            MailboxOp::MostOften => self.on_mailbox(args, |mailbox, _| found(mailbox.most_often())),
            MailboxOp::MostOftenLargest => {
                self.on_mailbox(args, |mailbox, _| found(most_often_largest(mailbox)))
            }
            MailboxOp::Ranked => {
                self.on_mailbox(args, |mailbox, args| found(mailbox.ranked(position(&args[0])?)))
            }
            MailboxOp::MeanRanked => self.on_mailbox(args, |mailbox, args| {
                let (numbers, first, step, count) = (
                    mailbox.values().map(nat).collect::<Step<_>>()?,
                    usize(&args[0])?,
                    usize(&args[1])?,
                    usize(&args[2])?,
                );
                Ok(AnyValue::option(
                    caught(|| mean_ranked(numbers, first, step, count))?.map(AnyValue::nat),
                ))
            }),
            MailboxOp::Count => Term::Count(Count::Messages(Box::new((
                self.messages(of),
                self.of_message(&args[1], Term::test)?,
            )))),
            MailboxOp::Any | MailboxOp::All => {
                let of = Box::new((self.messages(of), self.of_message(&args[1], Term::test)?));
                Term::Test(Test::Messages { all: op == MailboxOp::All, of })
            }
            MailboxOp::Pick => Term::method(Method::Pick(
                self.messages(of),
                self.of_message(&args[1], Term::test)?,
            )),
            MailboxOp::MaxByKey => self.keyed(args, |keyed| {
                found(keyed.max_by_key(|(key, _)| key.clone()).map(|(_, m)| m))
            })?,
            MailboxOp::MinByKey => self.keyed(args, |keyed| {
                found(keyed.max_by_key(|(key, _)| Reverse(key.clone())).map(|(_, m)| m))
            })?,
            MailboxOp::Merge => self.keyed(args, |keyed| {
                let merged: Map<AnyValue, AnyValue> =
                    keyed.merge(|(map, _)| entries(map).into_iter().flatten().cloned().collect());
                Ok(AnyValue::bare(Bare::Map(
                    merged.iter().map(|(key, value)| (key.clone(), value.clone())).collect(),
                )))
            })?,
            MailboxOp::Join => Term::method(Method::JoinMessages(
                self.messages(of),
                self.of_message(&args[1], Term::code)?,
            )),
            MailboxOp::Map => Term::method(Method::MapMessages(
                self.messages(of),
                self.of_message(&args[1], Term::code)?,
            )),
        })
    }

    fn of_option(&mut self, op: OptionOp, args: &'a [Expr]) -> Resolved<Term> {
        let of = &args[0];
        Ok(match op {
            OptionOp::IsSome => Term::Test(Test::IsSome(self.code(of))),
            OptionOp::IsNone => Term::Test(Test::Not(Box::new(Test::IsSome(self.code(of))))),
            OptionOp::Is => Term::Test(Test::Is(Box::new(self.pair(of, &args[1])))),
            OptionOp::IsSomeAnd | OptionOp::IsNoneOr => Term::Test(Test::Inside(
                op == OptionOp::IsNoneOr,
                Box::new((self.code(of), self.filter(&args[1])?)),
            )),
            OptionOp::Map => Term::method(Method::MapOption(self.code(of), self.lambda(&args[1])?)),
            OptionOp::AndThen => {
                Term::method(Method::AndThen(self.code(of), self.lambda(&args[1])?))
            }
            OptionOp::Filter => {
                Term::method(Method::FilterOption(self.code(of), self.filter(&args[1])?))
            }
            OptionOp::MapOr => Term::method(Method::MapOr(
                self.code(of),
                self.code(&args[1]),
                self.lambda(&args[2])?,
            )),
            OptionOp::UnwrapOr => self.binary(args, |option, other| {
                Ok(option.clone().inside().unwrap_or_else(|| other.clone()))
            }),
            OptionOp::Or => self.binary(args, |option, other| {
                Ok(if option.is_some() { option } else { other }.clone())
            }),
        })
    }

    fn change(&mut self, place: &'a Expr, change: Change) -> Resolved<Term> {
        Ok(Term::Code(Code::Change(Box::new((self.target(place)?, change)))))
    }

    fn of_set(&mut self, op: SetOp, args: &'a [Expr]) -> Resolved<Term> {
        let of = &args[0];
        Ok(match op {
            SetOp::Len => Term::Count(Count::Len(self.code(of))),
            SetOp::IsEmpty => Term::Test(Test::IsEmpty(self.code(of))),
            SetOp::Contains => Term::Test(Test::Contains(Box::new(self.pair(of, &args[1])))),
            SetOp::IsSubset => Term::Test(Test::IsSubset(Box::new(self.pair(of, &args[1])))),
            SetOp::Insert | SetOp::Remove => {
                let element = self.code(&args[1]);
                self.change(
                    of,
                    if op == SetOp::Insert {
                        Change::Insert(element)
                    } else {
                        Change::Remove(element)
                    },
                )?
            }
            SetOp::First => self.unary(args, |set| found(elements(set)?.first())),
            SetOp::Union => self.binary(args, union),
            SetOp::Intersection => self.binary(args, |a, b| select(a, b, true)),
            SetOp::Difference => self.binary(args, |a, b| select(a, b, false)),
            SetOp::Filter => Term::method(Method::FilterSet(self.code(of), self.filter(&args[1])?)),
            SetOp::Map => Term::method(Method::MapSet(self.code(of), self.lambda(&args[1])?)),
            SetOp::Any | SetOp::All => Term::Test(Test::Elements {
                all: op == SetOp::All,
                of: Box::new((self.code(of), self.filter(&args[1])?)),
            }),
            SetOp::Count => {
                Term::Count(Count::Elements(Box::new((self.code(of), self.filter(&args[1])?))))
            }
        })
    }

    fn of_map(&mut self, op: MapOp, args: &'a [Expr]) -> Resolved<Term> {
        Ok(match op {
            MapOp::Len => Term::Count(Count::Len(self.code(&args[0]))),
            MapOp::IsEmpty => Term::Test(Test::IsEmpty(self.code(&args[0]))),
            MapOp::Insert => {
                let change = Change::InsertEntry(self.code(&args[1]), self.code(&args[2]));
                self.change(&args[0], change)?
            }
            MapOp::Remove => {
                let change = Change::Remove(self.code(&args[1]));
                self.change(&args[0], change)?
            }
            MapOp::Get => self.binary(args, |map, key| {
                let entries = entries(map)?;
                found(
                    entries
                        .binary_search_by(|(k, _)| k.cmp(key))
                        .ok()
                        .map(|index| &entries[index].1),
                )
            }),
            MapOp::Keys => self.unary(args, |map| {
                Ok(AnyValue::set(entries(map)?.iter().map(|(key, _)| key.clone()).collect()))
            }),
            MapOp::Values => self.unary(args, |map| {
                Ok(AnyValue::set(entries(map)?.iter().map(|(_, value)| value.clone()).collect()))
            }),
            MapOp::MaxKey => {
                self.unary(args, |map| found(entries(map)?.last().map(|(key, _)| key)))
            }
            MapOp::Merge => self.binary(args, |a, b| {
                // The sort is stable, so the receiver's entry wins.
                let mut merged = [entries(a)?, entries(b)?].concat();
                merged.sort_by(|(a, _), (b, _)| a.cmp(b));
                merged.dedup_by(|(later, _), (first, _)| later == first);
                Ok(AnyValue::bare(Bare::Map(merged.into())))
            }),
        })
    }

    fn of_integer(&mut self, op: IntegerOp, a: &'a Expr, b: &'a Expr) -> Term {
        match (op, signed(&a.ty)) {
            (IntegerOp::SaturatingSub, None) => {
                Term::Count(Count::Saturating(Box::new((self.count(a), self.count(b)))))
            }
            (IntegerOp::SaturatingSub, Some(sort)) => {
                Term::Code(Code::SignedSaturating(Box::new((sort, self.code(a), self.code(b)))))
            }
            (IntegerOp::AbsDiff, None) => {
                Term::Count(Count::Distance(Box::new((self.count(a), self.count(b)))))
            }
            (IntegerOp::AbsDiff, Some(_)) => {
                Term::Count(Count::SignedDistance(Box::new((self.code(a), self.code(b)))))
            }
        }
    }
}

fn found(value: Option<&AnyValue>) -> Step<AnyValue> {
    Ok(AnyValue::option(value.cloned()))
}

/// The elements of `a` that are in `b`, or those that are not.
fn select(a: &AnyValue, b: &AnyValue, inside: bool) -> Step<AnyValue> {
    let b = elements(b)?;
    Ok(AnyValue::set(
        elements(a)?.iter().filter(|v| b.binary_search(v).is_ok() == inside).cloned().collect(),
    ))
}

/// The largest of the most frequent messages.
fn most_often_largest(mailbox: &Mailbox<AnyValue>) -> Option<&AnyValue> {
    let mut counts: BTreeMap<&AnyValue, usize> = BTreeMap::new();
    mailbox.iter().for_each(|(_, m)| *counts.entry(m).or_default() += 1);
    // Of equal counts `max_by_key` returns the last, which is the largest message.
    counts.into_iter().max_by_key(|(_, count)| *count).map(|(m, _)| m)
}
