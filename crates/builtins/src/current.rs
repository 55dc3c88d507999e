//! All operations of the language. This module has no stable API.
//!
//! The root of the crate lacks the derived operations that are declared here, such as `correct`.

pub use crate::table::*;
pub use crate::{Bound, Effects, Parameter, Signature, Type};
pub use extended::*;

/// `std::cmp::Ordering` in a signature. [`Type`] cannot gain a variant, and `()` has no unsigned type.
pub const ORDERING: Type = Type::Unsigned(&Type::Unit);

/// `std::time::Duration` in a signature.
pub const DURATION: Type = Type::Unsigned(&Type::Bool);
/// `u64` in a signature.
pub const U64: Type = Type::Unsigned(&Type::Usize);
/// `u128` in a signature. Only `as_millis` and its like have this type.
pub const U128: Type = Type::Unsigned(&Type::Pid);

/// `Result<T, E>` in a signature, where `pair` is `(T, E)`.
pub const fn result(pair: &'static Type) -> Type {
    Type::Unsigned(pair)
}

/// The `T` and the `E` of a [`result`].
pub const fn as_result(ty: &Type) -> Option<[&'static Type; 2]> {
    if let Type::Unsigned(Type::Pair(value, error)) = ty { Some([value, error]) } else { None }
}

/// The module of `Duration`. The rows of its functions have this prefix, so that a user's type of
/// that name keeps its own functions.
pub const TIME: &str = "time::";

/// The row of `Duration::from_secs` and its like, by that name.
pub fn duration_function(name: &str) -> Option<Derived> {
    Derived::ALL.iter().copied().find(|op| op.name().strip_prefix(TIME) == Some(name))
}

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
    use super::{DURATION, ORDERING, U64, U128, result};

    /// `Result<A, B>`, and the same with `C` for the value or the error.
    const RESULT: crate::Type = result(&Pair(&A, &B));
    const NEW_VALUE: crate::Type = result(&Pair(&C, &B));
    const NEW_ERROR: crate::Type = result(&Pair(&A, &C));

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
        of_option {
            OkOr "ok_or" (Arg(B)) -> RESULT, [Storable(B)], [];
            OkOrElse "ok_or_else" (Closure(&[], B)) -> RESULT, [Storable(B)], [];
            Transpose "transpose" () -> result(&Pair(&Opt(&C), &B)), [Same(A, NEW_VALUE)], [];
        }
        of_value {
            Cmp "cmp" (Arg(Ref(&A))) -> ORDERING, [Ordered(A)], [];
            CloneFrom "clone_from" (Arg(Ref(&A))) -> Unit, [], [ASSIGNS];
        }
        of_mailbox {
            Get "get" (Arg(Pid)) -> Opt(&Ref(&A)), [], [];
            ContainsKey "contains_key" (Arg(Ref(&Pid))) -> Bool, [], [];
        }
        // `range`. Each bound is followed by whether it is included.
        of_btree_set {
            Between "$between" (Arg(A), Arg(Bool), Arg(A), Arg(Bool)) -> Iter(&Ref(&A)),
                [Ordered(A)], [];
            From "$from" (Arg(A), Arg(Bool)) -> Iter(&Ref(&A)), [Ordered(A)], [];
            Until "$until" (Arg(A), Arg(Bool)) -> Iter(&Ref(&A)), [Ordered(A)], [];
        }
        of_btree_map {
            Between "$between" (Arg(A), Arg(Bool), Arg(A), Arg(Bool)) -> Iter(&Pair(&Ref(&A), &Ref(&B))),
                [Ordered(A)], [];
            From "$from" (Arg(A), Arg(Bool)) -> Iter(&Pair(&Ref(&A), &Ref(&B))), [Ordered(A)], [];
            Until "$until" (Arg(A), Arg(Bool)) -> Iter(&Pair(&Ref(&A), &Ref(&B))), [Ordered(A)], [];
        }
        groups {
            /// A method of `Result`.
            Result(StdResult) on Some(RESULT) => {
                IsOk "is_ok" () -> Bool, [], [];
                IsErr "is_err" () -> Bool, [], [];
                IsOkAnd "is_ok_and" (Closure(&[A], Bool)) -> Bool, [], [];
                IsErrAnd "is_err_and" (Closure(&[B], Bool)) -> Bool, [], [];
                Ok "ok" () -> Opt(&A), [], [];
                Err "err" () -> Opt(&B), [], [];
                Map "map" (Closure(&[A], C)) -> NEW_VALUE, [Storable(C)], [];
                MapErr "map_err" (Closure(&[B], C)) -> NEW_ERROR, [Storable(C)], [];
                MapOr "map_or" (Arg(C), Closure(&[A], C)) -> C, [], [];
                MapOrElse "map_or_else" (Closure(&[B], C), Closure(&[A], C)) -> C, [], [];
                And "and" (Arg(NEW_VALUE)) -> NEW_VALUE, [], [];
                AndThen "and_then" (Closure(&[A], NEW_VALUE)) -> NEW_VALUE, [], [];
                Or "or" (Arg(NEW_ERROR)) -> NEW_ERROR, [], [];
                OrElse "or_else" (Closure(&[B], NEW_ERROR)) -> NEW_ERROR, [], [];
                Unwrap "unwrap" () -> A, [], [];
                UnwrapErr "unwrap_err" () -> B, [], [];
                UnwrapOr "unwrap_or" (Arg(A)) -> A, [], [];
                UnwrapOrElse "unwrap_or_else" (Closure(&[B], A)) -> A, [], [];
                UnwrapOrDefault "unwrap_or_default" () -> A, [], [];
                Flatten "flatten" () -> NEW_VALUE, [Same(A, NEW_VALUE)], [];
                Transpose "transpose" () -> Opt(&NEW_VALUE), [Same(A, Opt(&C))], [];
                Iter "iter" () -> Iter(&Ref(&A)), [], [];
                IntoIter "into_iter" () -> Iter(&A), [], [];
            }

            /// A function or a constant of `Duration`.
            NewDuration(StdNewDuration) on None => {
                Zero "time::Duration::ZERO" () -> DURATION, [], [];
                Max "time::Duration::MAX" () -> DURATION, [], [];
                New "time::Duration::new" (Arg(U64), Arg(U32)) -> DURATION, [], [];
                FromHours "time::Duration::from_hours" (Arg(U64)) -> DURATION, [], [];
                FromMins "time::Duration::from_mins" (Arg(U64)) -> DURATION, [], [];
                FromSecs "time::Duration::from_secs" (Arg(U64)) -> DURATION, [], [];
                FromMillis "time::Duration::from_millis" (Arg(U64)) -> DURATION, [], [];
                FromMicros "time::Duration::from_micros" (Arg(U64)) -> DURATION, [], [];
                FromNanos "time::Duration::from_nanos" (Arg(U64)) -> DURATION, [], [];
            }

            /// A method of `Duration`.
            Duration(StdDuration) on Some(DURATION) => {
                IsZero "is_zero" () -> Bool, [], [];
                AsSecs "as_secs" () -> U64, [], [];
                AsMillis "as_millis" () -> U128, [], [];
                AsMicros "as_micros" () -> U128, [], [];
                AsNanos "as_nanos" () -> U128, [], [];
                SubsecMillis "subsec_millis" () -> U32, [], [];
                SubsecMicros "subsec_micros" () -> U32, [], [];
                SubsecNanos "subsec_nanos" () -> U32, [], [];
                AbsDiff "abs_diff" (Arg(DURATION)) -> DURATION, [], [];
                CheckedAdd "checked_add" (Arg(DURATION)) -> Opt(&DURATION), [], [];
                CheckedSub "checked_sub" (Arg(DURATION)) -> Opt(&DURATION), [], [];
                CheckedMul "checked_mul" (Arg(U32)) -> Opt(&DURATION), [], [];
                CheckedDiv "checked_div" (Arg(U32)) -> Opt(&DURATION), [], [];
                SaturatingAdd "saturating_add" (Arg(DURATION)) -> DURATION, [], [];
                SaturatingSub "saturating_sub" (Arg(DURATION)) -> DURATION, [], [];
                SaturatingMul "saturating_mul" (Arg(U32)) -> DURATION, [], [];
            }

            /// An operation on a `u128`.
            Wide(StdWide) on Some(U128) => {
                Cast "$cast" () -> A, [Number(A)], [];
            }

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
