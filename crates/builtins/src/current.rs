//! All operations of the language. This module has no stable API.
//!
//! The root of the crate lacks the derived operations that are declared here, such as `correct`.

pub use crate::table::*;
pub use crate::{Bound, Effects, Parameter, Signature, Type};
pub use extended::*;

/// `std::cmp::Ordering` in a signature. [`Type`] cannot gain a variant, and `()` has no unsigned type.
pub const ORDERING: Type = Type::Unsigned(&Type::Unit);

/// The methods of iterators that also apply to a `Set`, such as the result of `keys`. `$copied`
/// stands for `copied` and `cloned`.
pub const ITERATOR_METHODS_OF_SET: &[&str] = &[
    "$copied",
    "chain",
    "collect",
    "enumerate",
    "filter_map",
    "find",
    "find_map",
    "flat_map",
    "fold",
    "max_by_key",
    "min_by_key",
    "next",
    "position",
    "rev",
    "skip",
    "sum",
    "take",
    "zip",
];

mod extended {
    use super::ORDERING;

    derived! {
        functions {
            VecFrom "Vec::from" (Array(A)) -> Seq(&A), [Storable(A)], [];
            SetFrom "Set::from" (Array(A)) -> Set(&A), [Storable(A)], [];
            MapFrom "Map::from" (Array(Pair(&A, &B))) -> Map(&A, &B), [], [];
        }
        of_vec {
            SortBy "sort_by" (Closure(&[Ref(&A), Ref(&A)], ORDERING)) -> Unit, [], [ASSIGNS];
            SortUnstableBy "sort_unstable_by" (Closure(&[Ref(&A), Ref(&A)], ORDERING)) -> Unit,
                [], [ASSIGNS];
            GetSliceInclusive "$get-slice-inclusive" (Arg(Usize), Arg(Usize)) -> Opt(&Seq(&A)), [], [];
        }
        of_iterator {
            MaxBy "max_by" (Closure(&[Ref(&A), Ref(&A)], ORDERING)) -> Opt(&A), [], [];
            MinBy "min_by" (Closure(&[Ref(&A), Ref(&A)], ORDERING)) -> Opt(&A), [], [];
            Copied "$copied" () -> Iter(&A), [], [];
        }
        of_value {
            Cmp "cmp" (Arg(Ref(&A))) -> ORDERING, [Ordered(A)], [];
            CloneFrom "clone_from" (Arg(Ref(&A))) -> Unit, [], [ASSIGNS];
        }
        of_mailbox {
            Get "get" (Arg(Pid)) -> Opt(&Ref(&A)), [], [];
            ContainsKey "contains_key" (Arg(Ref(&Pid))) -> Bool, [], [];
        }
        groups {
            /// A method of `std::cmp::Ordering`.
            Ordering(StdOrdering) on Some(ORDERING) => {
                Reverse "reverse" () -> ORDERING, [], [];
                Then "then" (Arg(ORDERING)) -> ORDERING, [], [];
                ThenWith "then_with" (Closure(&[], ORDERING)) -> ORDERING, [], [];
                IsEq "is_eq" () -> Bool, [], [];
                IsNe "is_ne" () -> Bool, [], [];
                IsLt "is_lt" () -> Bool, [], [];
                IsLe "is_le" () -> Bool, [], [];
                IsGt "is_gt" () -> Bool, [], [];
                IsGe "is_ge" () -> Bool, [], [];
            }

            /// A method of `System`.
            System(StdSystem) on Some(Ref(&System)) => {
                Correct "correct" () -> Set(&Pid), [], [];
            }

            /// A method of `HeardOf`.
            HeardOf(StdHeardOf) on Some(Ref(&HeardOf)) => {
                Crashes "crashes" (Arg(Usize)) -> Bool, [], [];
            }
        }
    }
}
