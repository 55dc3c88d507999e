//! The derived operations. The typed program contains their expansions into primitives, so no tool
//! has to know them.
//!
//! The rows have the form of those in `table.rs`. The only effect is `ASSIGNS`: the receiver is
//! `&mut self`. The expansions are in `heardof-ir`, in `typed/expand`.

use crate::Bound::{Collects, Iterable, Number, Ordered, Same, Storable};
use crate::Parameter::{Arg, Array, Closure};
use crate::Type::*;
use crate::{Effects, Signature, Type};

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

/// `Result<A, B>`, and the same with `C` for the value or the error.
const RESULT: Type = Result(&A, &B);
const NEW_VALUE: Type = Result(&C, &B);
const NEW_ERROR: Type = Result(&A, &C);

table! {
    /// An operation that expands to primitives.
    enum Derived;
    /// A group of derived operations with the same receiver.
    enum DerivedOwner;

    /// A free or associated function.
    Function(StdFunction) on None => {
        Default "$default" () -> A, [Storable(A)], [];
        VecNew "Vec::new" () -> Seq(&A), [Storable(A)], [];
        VecWithCapacity "Vec::with_capacity" (Arg(Usize)) -> Seq(&A), [Storable(A)], [];
        BTreeSetNew "BTreeSet::new" () -> BTreeSet(&A), [Storable(A)], [];
        BTreeSetFrom "BTreeSet::from" (Array(A)) -> BTreeSet(&A), [Storable(A)], [];
        BTreeMapNew "BTreeMap::new" () -> BTreeMap(&A, &B), [], [];
        BTreeMapFrom "BTreeMap::from" (Array(Pair(&A, &B))) -> BTreeMap(&A, &B), [], [];
        VecFrom "Vec::from" (Array(A)) -> Seq(&A), [Storable(A)], [];
        SetFrom "Set::from" (Array(A)) -> Set(&A), [Storable(A)], [];
        MapFrom "Map::from" (Array(Pair(&A, &B))) -> Map(&A, &B), [], [];
    }

    /// A method of a sequence: a `Vec`, a slice or an array.
    Vec(StdVec) on Some(Ref(&Seq(&A))) => {
        IsEmpty "is_empty" () -> Bool, [], [];
        First "first" () -> Opt(&Ref(&A)), [], [];
        Contains "contains" (Arg(Ref(&A))) -> Bool, [], [];
        EndsWith "ends_with" (Arg(Ref(&Seq(&A)))) -> Bool, [], [];
        IsSorted "is_sorted" () -> Bool, [Ordered(A)], [];
        ToVec "to_vec" () -> Seq(&A), [], [];
        AsSlice "as_slice" () -> Ref(&Seq(&A)), [], [];
        Iter "iter" () -> Iter(&Ref(&A)), [], [];
        IntoIter "into_iter" () -> Iter(&A), [], [];
        Windows "windows" (Arg(Usize)) -> Iter(&Ref(&Seq(&A))), [], [];
        SplitAt "split_at" (Arg(Usize)) -> Pair(&Ref(&Seq(&A)), &Ref(&Seq(&A))), [], [];
        SplitFirst "split_first" () -> Opt(&Pair(&Ref(&A), &Ref(&Seq(&A)))), [], [];
        SplitLast "split_last" () -> Opt(&Pair(&Ref(&A), &Ref(&Seq(&A)))), [], [];
        Push "push" (Arg(A)) -> Unit, [], [ASSIGNS];
        Pop "pop" () -> Opt(&A), [], [ASSIGNS];
        Insert "insert" (Arg(Usize), Arg(A)) -> Unit, [], [ASSIGNS];
        Remove "remove" (Arg(Usize)) -> A, [], [ASSIGNS];
        Truncate "truncate" (Arg(Usize)) -> Unit, [], [ASSIGNS];
        Clear "clear" () -> Unit, [], [ASSIGNS];
        Resize "resize" (Arg(Usize), Arg(A)) -> Unit, [], [ASSIGNS];
        Extend "extend" (Arg(B)) -> Unit, [Iterable(B, A)], [ASSIGNS];
        ExtendFromSlice "extend_from_slice" (Arg(Ref(&Seq(&A)))) -> Unit, [], [ASSIGNS];
        SplitOff "split_off" (Arg(Usize)) -> Seq(&A), [], [ASSIGNS];
        Retain "retain" (Closure(&[Ref(&A)], Bool)) -> Unit, [], [ASSIGNS];
        Swap "swap" (Arg(Usize), Arg(Usize)) -> Unit, [], [ASSIGNS];
        Reverse "reverse" () -> Unit, [], [ASSIGNS];
        Dedup "dedup" () -> Unit, [], [ASSIGNS];
        Sort "sort" () -> Unit, [Ordered(A)], [ASSIGNS];
        SortUnstable "sort_unstable" () -> Unit, [Ordered(A)], [ASSIGNS];
        SortByKey "sort_by_key" (Closure(&[Ref(&A)], B)) -> Unit, [Ordered(B)], [ASSIGNS];
        Keys "$keys" () -> Iter(&Usize), [], [];
        Element "$element" (Arg(Usize)) -> A, [], [];
        SliceFrom "$slice-from" (Arg(Usize)) -> Seq(&A), [], [];
        GetSlice "$get-slice" (Arg(Usize), Arg(Usize)) -> Opt(&Seq(&A)), [], [];
        SortBy "sort_by" (Closure(&[Ref(&A), Ref(&A)], Ordering)) -> Unit, [], [ASSIGNS];
        SortUnstableBy "sort_unstable_by" (Closure(&[Ref(&A), Ref(&A)], Ordering)) -> Unit,
            [], [ASSIGNS];
        GetSliceInclusive "$get-slice-inclusive" (Arg(Usize), Arg(Usize)) -> Opt(&Seq(&A)), [], [];
        GetSliceFrom "$get-slice-from" (Arg(Usize)) -> Opt(&Seq(&A)), [], [];
        Drain "$drain" (Arg(Usize), Arg(Usize)) -> Iter(&A), [], [ASSIGNS];
        DrainFrom "$drain-from" (Arg(Usize)) -> Iter(&A), [], [ASSIGNS];
    }

    /// A method of an iterator. `contains` and `is_empty` are methods of ranges only.
    Iterator(StdIterator) on Some(Iter(&A)) => {
        IntoIter "into_iter" () -> Iter(&A), [], [];
        Zip "zip" (Arg(B)) -> Iter(&Pair(&A, &C)), [Iterable(B, C)], [];
        Chain "chain" (Arg(B)) -> Iter(&A), [Iterable(B, A)], [];
        FlatMap "flat_map" (Closure(&[A], B)) -> Iter(&C), [Iterable(B, C)], [];
        Flatten "flatten" () -> Iter(&B), [Iterable(A, B)], [];
        Find "find" (Closure(&[Ref(&A)], Bool)) -> Opt(&A), [], [];
        FindMap "find_map" (Closure(&[A], Opt(&B))) -> Opt(&B), [], [];
        Position "position" (Closure(&[A], Bool)) -> Opt(&Usize), [], [];
        Rposition "rposition" (Closure(&[A], Bool)) -> Opt(&Usize), [], [];
        Nth "nth" (Arg(Usize)) -> Opt(&A), [], [];
        NextBack "next_back" () -> Opt(&A), [], [];
        Reduce "reduce" (Closure(&[A, A], A)) -> Opt(&A), [], [];
        Collect "collect" () -> B, [Collects(B, A)], [];
        MaxBy "max_by" (Closure(&[Ref(&A), Ref(&A)], Ordering)) -> Opt(&A), [], [];
        MinBy "min_by" (Closure(&[Ref(&A), Ref(&A)], Ordering)) -> Opt(&A), [], [];
        Copied "$copied" () -> Iter(&A), [], [];
        Contains "contains" (Arg(Ref(&A))) -> Bool, [], [];
        IsEmpty "is_empty" () -> Bool, [], [];
    }

    /// A method of `Option`.
    Option(StdOption) on Some(Opt(&A)) => {
        Unwrap "unwrap" () -> A, [], [];
        UnwrapOrElse "unwrap_or_else" (Closure(&[], A)) -> A, [], [];
        UnwrapOrDefault "unwrap_or_default" () -> A, [], [];
        MapOrElse "map_or_else" (Closure(&[], B), Closure(&[A], B)) -> B, [], [];
        OrElse "or_else" (Closure(&[], Opt(&A))) -> Opt(&A), [], [];
        And "and" (Arg(Opt(&B))) -> Opt(&B), [], [];
        Xor "xor" (Arg(Opt(&A))) -> Opt(&A), [], [];
        Zip "zip" (Arg(Opt(&B))) -> Opt(&Pair(&A, &B)), [], [];
        Flatten "flatten" () -> Opt(&B), [Same(A, Opt(&B))], [];
        Iter "iter" () -> Iter(&Ref(&A)), [], [];
        IntoIter "into_iter" () -> Iter(&A), [], [];
        Take "take" () -> Opt(&A), [], [ASSIGNS];
        Replace "replace" (Arg(A)) -> Opt(&A), [], [ASSIGNS];
        OkOr "ok_or" (Arg(B)) -> RESULT, [Storable(B)], [];
        OkOrElse "ok_or_else" (Closure(&[], B)) -> RESULT, [Storable(B)], [];
        Transpose "transpose" () -> Result(&Opt(&C), &B), [Same(A, NEW_VALUE)], [];
    }

    /// A method or an operator of `bool`.
    Bool(StdBool) on Some(Bool) => {
        Then "then" (Closure(&[], A)) -> Opt(&A), [Storable(A)], [];
        ThenSome "then_some" (Arg(A)) -> Opt(&A), [Storable(A)], [];
        And "$and" (Arg(Bool)) -> Bool, [], [];
        Or "$or" (Arg(Bool)) -> Bool, [], [];
        Xor "$xor" (Arg(Bool)) -> Bool, [], [];
        Cast "$cast" () -> A, [Number(A)], [];
    }

    /// A method of the integer types.
    Integer(StdInteger) on Some(A) => {
        DivCeil "div_ceil" (Arg(A)) -> A, [Number(A)], [];
        IsMultipleOf "is_multiple_of" (Arg(A)) -> Bool, [Number(A)], [];
        Abs "abs" () -> A, [Number(A)], [];
    }

    /// A method of `Ord`.
    Value(StdValue) on Some(A) => {
        Clamp "clamp" (Arg(A), Arg(A)) -> A, [Ordered(A)], [];
        Cmp "cmp" (Arg(Ref(&A))) -> Ordering, [Ordered(A)], [];
        CloneFrom "clone_from" (Arg(Ref(&A))) -> Unit, [], [ASSIGNS];
    }

    /// A method of `Mailbox`.
    Mailbox(StdMailbox) on Some(Ref(&Mailbox(&A))) => {
        Iter "iter" () -> Iter(&Pair(&Pid, &Ref(&A))), [], [];
        Values "values" () -> Iter(&Ref(&A)), [], [];
        Filter "filter" (Closure(&[Ref(&A)], Bool)) -> Mailbox(&A), [], [];
        Get "get" (Arg(Pid)) -> Opt(&Ref(&A)), [], [];
        ContainsKey "contains_key" (Arg(Ref(&Pid))) -> Bool, [], [];
    }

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
        Zero "time::Duration::ZERO" () -> Duration, [], [];
        Max "time::Duration::MAX" () -> Duration, [], [];
        New "time::Duration::new" (Arg(U64), Arg(U32)) -> Duration, [], [];
        FromHours "time::Duration::from_hours" (Arg(U64)) -> Duration, [], [];
        FromMins "time::Duration::from_mins" (Arg(U64)) -> Duration, [], [];
        FromSecs "time::Duration::from_secs" (Arg(U64)) -> Duration, [], [];
        FromMillis "time::Duration::from_millis" (Arg(U64)) -> Duration, [], [];
        FromMicros "time::Duration::from_micros" (Arg(U64)) -> Duration, [], [];
        FromNanos "time::Duration::from_nanos" (Arg(U64)) -> Duration, [], [];
    }

    /// A method of `Duration`.
    Duration(StdDuration) on Some(Duration) => {
        IsZero "is_zero" () -> Bool, [], [];
        AsSecs "as_secs" () -> U64, [], [];
        AsMillis "as_millis" () -> U128, [], [];
        AsMicros "as_micros" () -> U128, [], [];
        AsNanos "as_nanos" () -> U128, [], [];
        SubsecMillis "subsec_millis" () -> U32, [], [];
        SubsecMicros "subsec_micros" () -> U32, [], [];
        SubsecNanos "subsec_nanos" () -> U32, [], [];
        AbsDiff "abs_diff" (Arg(Duration)) -> Duration, [], [];
        CheckedAdd "checked_add" (Arg(Duration)) -> Opt(&Duration), [], [];
        CheckedSub "checked_sub" (Arg(Duration)) -> Opt(&Duration), [], [];
        CheckedMul "checked_mul" (Arg(U32)) -> Opt(&Duration), [], [];
        CheckedDiv "checked_div" (Arg(U32)) -> Opt(&Duration), [], [];
        SaturatingAdd "saturating_add" (Arg(Duration)) -> Duration, [], [];
        SaturatingSub "saturating_sub" (Arg(Duration)) -> Duration, [], [];
        SaturatingMul "saturating_mul" (Arg(U32)) -> Duration, [], [];
    }

    /// An operation on a `u128`.
    Wide(StdWide) on Some(U128) => {
        Cast "$cast" () -> A, [Number(A)], [];
    }

    /// A method of `std::cmp::Ordering`.
    Ordering(StdOrdering) on Some(Ordering) => {
        Reverse "reverse" () -> Ordering, [], [];
        Then "then" (Arg(Ordering)) -> Ordering, [], [];
        ThenWith "then_with" (Closure(&[], Ordering)) -> Ordering, [], [];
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

    /// A method of `Set`.
    Set(StdSet) on Some(Ref(&Set(&A))) => {
        Iter "iter" () -> Iter(&Ref(&A)), [], [];
        IntoIter "into_iter" () -> Iter(&A), [], [];
        Last "last" () -> Opt(&Ref(&A)), [Ordered(A)], [];
        IsSuperset "is_superset" (Arg(Ref(&Set(&A)))) -> Bool, [], [];
        IsDisjoint "is_disjoint" (Arg(Ref(&Set(&A)))) -> Bool, [], [];
        Clear "clear" () -> Unit, [], [ASSIGNS];
        Retain "retain" (Closure(&[Ref(&A)], Bool)) -> Unit, [], [ASSIGNS];
        Extend "extend" (Arg(B)) -> Unit, [Iterable(B, A)], [ASSIGNS];
    }

    /// A method of `Map`.
    Map(StdMap) on Some(Ref(&Map(&A, &B))) => {
        Iter "iter" () -> Iter(&Pair(&Ref(&A), &Ref(&B))), [], [];
        IntoIter "into_iter" () -> Iter(&Pair(&A, &B)), [], [];
        BorrowedKeys "$keys" () -> Iter(&A), [], [];
        Element "$element" (Arg(A)) -> Pair(&A, &B), [], [];
        ContainsKey "contains_key" (Arg(Ref(&A))) -> Bool, [], [];
        FirstKeyValue "first_key_value" () -> Opt(&Pair(&Ref(&A), &Ref(&B))), [Ordered(A)], [];
        LastKeyValue "last_key_value" () -> Opt(&Pair(&Ref(&A), &Ref(&B))), [Ordered(A)], [];
        Clear "clear" () -> Unit, [], [ASSIGNS];
        Retain "retain" (Closure(&[Ref(&A), Ref(&B)], Bool)) -> Unit, [], [ASSIGNS];
        Extend "extend" (Arg(C)) -> Unit, [Iterable(C, Pair(&A, &B))], [ASSIGNS];
    }

    /// A method of `BTreeSet`.
    BTreeSet(StdBTreeSet) on Some(Ref(&BTreeSet(&A))) => {
        Len "len" () -> Usize, [], [];
        IsEmpty "is_empty" () -> Bool, [], [];
        Contains "contains" (Arg(Ref(&A))) -> Bool, [], [];
        First "first" () -> Opt(&Ref(&A)), [Ordered(A)], [];
        Last "last" () -> Opt(&Ref(&A)), [Ordered(A)], [];
        Iter "iter" () -> Iter(&Ref(&A)), [], [];
        IntoIter "into_iter" () -> Iter(&A), [], [];
        IsSubset "is_subset" (Arg(Ref(&BTreeSet(&A)))) -> Bool, [], [];
        IsSuperset "is_superset" (Arg(Ref(&BTreeSet(&A)))) -> Bool, [], [];
        IsDisjoint "is_disjoint" (Arg(Ref(&BTreeSet(&A)))) -> Bool, [], [];
        Union "union" (Arg(Ref(&BTreeSet(&A)))) -> Iter(&Ref(&A)), [], [];
        Intersection "intersection" (Arg(Ref(&BTreeSet(&A)))) -> Iter(&Ref(&A)), [], [];
        Difference "difference" (Arg(Ref(&BTreeSet(&A)))) -> Iter(&Ref(&A)), [], [];
        Insert "insert" (Arg(A)) -> Bool, [], [ASSIGNS];
        Remove "remove" (Arg(Ref(&A))) -> Bool, [], [ASSIGNS];
        PopFirst "pop_first" () -> Opt(&A), [Ordered(A)], [ASSIGNS];
        Clear "clear" () -> Unit, [], [ASSIGNS];
        Retain "retain" (Closure(&[Ref(&A)], Bool)) -> Unit, [], [ASSIGNS];
        Extend "extend" (Arg(B)) -> Unit, [Iterable(B, A)], [ASSIGNS];
        // `range`. Each bound is followed by whether it is included.
        Between "$between" (Arg(A), Arg(Bool), Arg(A), Arg(Bool)) -> Iter(&Ref(&A)),
            [Ordered(A)], [];
        From "$from" (Arg(A), Arg(Bool)) -> Iter(&Ref(&A)), [Ordered(A)], [];
        Until "$until" (Arg(A), Arg(Bool)) -> Iter(&Ref(&A)), [Ordered(A)], [];
    }

    /// A method of `BTreeMap`.
    BTreeMap(StdBTreeMap) on Some(Ref(&BTreeMap(&A, &B))) => {
        Len "len" () -> Usize, [], [];
        IsEmpty "is_empty" () -> Bool, [], [];
        Get "get" (Arg(Ref(&A))) -> Opt(&Ref(&B)), [], [];
        BorrowedKeys "$keys" () -> Iter(&A), [], [];
        Element "$element" (Arg(A)) -> Pair(&A, &B), [], [];
        ContainsKey "contains_key" (Arg(Ref(&A))) -> Bool, [], [];
        FirstKeyValue "first_key_value" () -> Opt(&Pair(&Ref(&A), &Ref(&B))), [Ordered(A)], [];
        LastKeyValue "last_key_value" () -> Opt(&Pair(&Ref(&A), &Ref(&B))), [Ordered(A)], [];
        Iter "iter" () -> Iter(&Pair(&Ref(&A), &Ref(&B))), [], [];
        IntoIter "into_iter" () -> Iter(&Pair(&A, &B)), [], [];
        Keys "keys" () -> Iter(&Ref(&A)), [], [];
        Values "values" () -> Iter(&Ref(&B)), [], [];
        IntoKeys "into_keys" () -> Iter(&A), [], [];
        IntoValues "into_values" () -> Iter(&B), [], [];
        Insert "insert" (Arg(A), Arg(B)) -> Opt(&B), [], [ASSIGNS];
        Remove "remove" (Arg(Ref(&A))) -> Opt(&B), [], [ASSIGNS];
        PopFirst "pop_first" () -> Opt(&Pair(&A, &B)), [Ordered(A)], [ASSIGNS];
        Clear "clear" () -> Unit, [], [ASSIGNS];
        Retain "retain" (Closure(&[Ref(&A), Ref(&B)], Bool)) -> Unit, [], [ASSIGNS];
        Extend "extend" (Arg(C)) -> Unit, [Iterable(C, Pair(&A, &B))], [ASSIGNS];
        // `range`. Each bound is followed by whether it is included.
        Between "$between" (Arg(A), Arg(Bool), Arg(A), Arg(Bool)) -> Iter(&Pair(&Ref(&A), &Ref(&B))),
            [Ordered(A)], [];
        From "$from" (Arg(A), Arg(Bool)) -> Iter(&Pair(&Ref(&A), &Ref(&B))), [Ordered(A)], [];
        Until "$until" (Arg(A), Arg(Bool)) -> Iter(&Pair(&Ref(&A), &Ref(&B))), [Ordered(A)], [];
    }
}

impl Derived {
    /// Whether users call it by its name. The others have syntax.
    pub const fn is_public(self) -> bool {
        !self.signature().is_reserved()
    }
}
