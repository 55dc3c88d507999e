//! Iterator chains and loops.

use super::{Code, Count, Filter, Lambda, Messages, Pattern, Test};
use crate::datum::Sort;

/// An iterator.
#[derive(Clone, Debug)]
pub(in crate::program) enum Chain {
    Range {
        from: Code,
        to: Code,
        is_inclusive: bool,
    },
    /// The items of a sequence, a set or a map.
    Collection(Code),
    Option(Code),
    Mailbox(Messages),
    /// The messages of a mailbox without their senders.
    Messages(Messages),
    /// The values of a map without their keys.
    Values(Code),
    /// Statements whose variables the iterator reads.
    After(Box<[Code]>, Box<Chain>),
    Adapted(Box<(Chain, Adapter)>),
}

#[derive(Clone, Debug)]
pub(in crate::program) enum Adapter {
    Map(Lambda),
    Filter(Filter),
    FilterMap(Lambda),
    Enumerate,
    Take(Count),
    Skip(Count),
    StepBy(Count),
    TakeWhile(Filter),
    SkipWhile(Filter),
    Rev,
    Zip(Chain),
    Chain(Chain),
    FlatMap(Pattern, Chain),
}

/// What is done with the items.
#[derive(Clone, Debug)]
pub(in crate::program) enum Consumer {
    /// Whether all satisfy the test, or else whether one does.
    Test {
        all: bool,
        test: Filter,
    },
    Count,
    Next,
    Last,
    /// The last largest item, or the first smallest.
    Extreme {
        is_max: bool,
        key: Option<Lambda>,
    },
    Sum(Sort),
    Fold(Code, Lambda),
    ToVec,
    ToSet,
    ToMap,
    Loop {
        pattern: Pattern,
        body: Code,
        until: Option<Test>,
    },
}

impl Chain {
    /// Whether its length is known before a closure has run, as for an `ExactSizeIterator`.
    pub(in crate::program) fn is_exact(&self) -> bool {
        match self {
            Chain::Range { .. } | Chain::Collection(_) | Chain::Option(_) => true,
            Chain::Mailbox(_) | Chain::Messages(_) | Chain::Values(_) => true,
            Chain::After(_, inner) => inner.is_exact(),
            Chain::Adapted(of) => match &of.1 {
                Adapter::Map(_)
                | Adapter::Enumerate
                | Adapter::Take(_)
                | Adapter::Skip(_)
                | Adapter::StepBy(_)
                | Adapter::Rev => of.0.is_exact(),
                Adapter::Zip(other) | Adapter::Chain(other) => of.0.is_exact() && other.is_exact(),
                Adapter::Filter(_)
                | Adapter::FilterMap(_)
                | Adapter::TakeWhile(_)
                | Adapter::SkipWhile(_)
                | Adapter::FlatMap(..) => false,
            },
        }
    }
}
