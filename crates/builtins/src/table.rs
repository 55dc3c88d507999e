//! The primitive operations, which the evaluator and the prover implement: one row each, grouped by
//! the type of the receiver.
//!
//! A row is `Variant "name" (parameters) -> result, [bounds], [effects];`. Both lists are
//! mandatory. A name that begins with `$` is reserved: the source has syntax for the operation, or
//! only expansions of [`Derived`](crate::Derived) operations use it.

use crate::Bound::{Known, Lattice, Number, Ordered, Same, Storable};
use crate::Parameter::{Arg, Array, Closure};
use crate::Type::*;
use crate::{Effects, Signature};

table! {
    /// A primitive operation.
    enum Builtin;
    /// A group of primitive operations with the same receiver.
    enum Owner;

    /// A free or associated function.
    Function(FunctionOp) on None => {
        Broadcast "broadcast" (Arg(A)) -> Outbox(&A), [], [];
        To "to" (Arg(Pid), Arg(A)) -> Outbox(&A), [], [];
        ToAll "to_all" (Arg(Ref(&Set(&Pid))), Arg(A)) -> Outbox(&A), [], [];
        Each "each" (Arg(Ref(&Set(&Pid))), Closure(&[Pid], Opt(&A))) -> Outbox(&A), [], [];
        Silent "silent" () -> Outbox(&A), [], [];
        Implies "implies" (Arg(Bool), Arg(Bool)) -> Bool, [], [];
        SetNew "Set::new" () -> Set(&A), [Storable(A)], [];
        SetOf "Set::of" (Array(A)) -> Set(&A), [Storable(A)], [];
        MapNew "Map::new" () -> Map(&A, &B), [], [];
        MapOn "Map::on" (Arg(Ref(&Set(&A))), Closure(&[Ref(&A)], B)) -> Map(&A, &B), [Storable(B)], [];
        PhaseNew "Phase::new" (Arg(Usize)) -> Phase, [], [];
    }

    /// A method of `Context`.
    Context(ContextOp) on Some(Ref(&Context)) => {
        Id "id" () -> Pid, [], [OWN_ID];
        N "n" () -> Usize, [], [];
        Round "round" () -> Usize, [], [ROUND];
        Phase "phase" () -> Phase, [], [PHASE];
        Coordinator "coordinator" () -> Pid, [], [COORDINATOR];
        IsCoordinator "is_coordinator" () -> Bool, [], [COORDINATOR];
        IsQuorum "is_quorum" (Arg(Usize)) -> Bool, [], [PARAMETERS];
        Parameters "parameters" () -> Ref(&Parameters), [], [PARAMETERS];
        Coin "coin" () -> Bool, [], [COIN];
        Request "request" () -> Opt(&Ref(&Request)), [], [REQUEST];
        Processes "processes" () -> Set(&Pid), [], [];
        ChooseFrom "choose_from" (Arg(Ref(&Set(&A)))) -> Opt(&A), [], [TIE, CHOICE];
    }

    /// A method of `Mailbox`.
    Mailbox(MailboxOp) on Some(Ref(&Mailbox(&A))) => {
        Len "len" () -> Usize, [], [];
        IsEmpty "is_empty" () -> Bool, [], [];
        Senders "senders" () -> Set(&Pid), [], [];
        From "from" (Arg(Pid)) -> Opt(&Ref(&A)), [], [];
        Count "count" (Closure(&[Ref(&A)], Bool)) -> Usize, [], [];
        Any "any" (Closure(&[Ref(&A)], Bool)) -> Bool, [], [];
        All "all" (Closure(&[Ref(&A)], Bool)) -> Bool, [], [];
        Pick "pick" (Closure(&[Ref(&A)], Bool)) -> Opt(&Ref(&A)), [], [TIE];
        Min "min" () -> Opt(&Ref(&A)), [Ordered(A)], [];
        Max "max" () -> Opt(&Ref(&A)), [Ordered(A)], [];
        MostOften "most_often" () -> Opt(&Ref(&A)), [Ordered(A)], [];
        MostOftenLargest "most_often_largest" () -> Opt(&Ref(&A)), [Ordered(A)], [];
        Ranked "ranked" (Arg(Usize)) -> Opt(&Ref(&A)), [Ordered(A)], [];
        MeanRanked "mean_ranked" (Arg(Usize), Arg(Usize), Arg(Usize)) -> Opt(&Usize), [Same(A, Usize)], [];
        MaxByKey "max_by_key" (Closure(&[Ref(&A)], B)) -> Opt(&Ref(&A)), [Ordered(B)], [TIE];
        MinByKey "min_by_key" (Closure(&[Ref(&A)], B)) -> Opt(&Ref(&A)), [Ordered(B)], [TIE];
        Join "join" (Closure(&[Ref(&A)], B)) -> Opt(&B), [Lattice(B)], [];
        Merge "merge" (Closure(&[Ref(&A)], Map(&B, &C))) -> Map(&B, &C), [], [TIE];
        Map "map" (Closure(&[Ref(&A)], Opt(&B))) -> Mailbox(&B), [], [];
    }

    /// A method of `System`.
    System(SystemOp) on Some(Ref(&System)) => {
        N "n" () -> Usize, [], [];
        Round "round" () -> Usize, [], [ROUND];
        Phase "phase" () -> Phase, [], [PHASE];
        Parameters "parameters" () -> Ref(&Parameters), [], [PARAMETERS];
        Coordinator "coordinator" () -> Pid, [], [COORDINATOR];
        Kernel "kernel" () -> Ref(&Set(&Pid)), [], [PAST_KERNEL];
        Initially "initially" (Arg(Pid)) -> Ref(&State), [], [INITIAL_STATE];
        Forall "forall" (Closure(&[Pid], Bool)) -> Bool, [], [QUANTIFIES];
        Exists "exists" (Closure(&[Pid], Bool)) -> Bool, [], [QUANTIFIES];
        ForallPairs "forall_pairs" (Closure(&[Pid, Pid], Bool)) -> Bool, [], [QUANTIFIES];
        Count "count" (Closure(&[Pid], Bool)) -> Usize, [], [QUANTIFIES, COUNTS];
        Set "set" (Closure(&[Pid], Bool)) -> Set(&Pid), [], [QUANTIFIES, COUNTS];
        Image "image" (Closure(&[Pid], Opt(&A))) -> Set(&A), [], [QUANTIFIES, COUNTS];
        Join "join" (Closure(&[Pid], A)) -> Opt(&A), [Lattice(A)], [QUANTIFIES, COUNTS];
        ExistsPhase "exists_phase" (Closure(&[Phase], Bool)) -> Bool, [], [PHASE];
        ForallPhase "forall_phase" (Closure(&[Phase], Bool)) -> Bool, [], [PHASE];
        ExistsValue "exists_value" (Closure(&[Ref(&A)], Bool)) -> Bool, [Known(A)], [OCCURRING_VALUES];
        ForallValue "forall_value" (Closure(&[Ref(&A)], Bool)) -> Bool, [Known(A)], [OCCURRING_VALUES];
    }

    /// A method of `HeardOf`.
    HeardOf(HeardOfOp) on Some(Ref(&HeardOf)) => {
        N "n" () -> Usize, [], [];
        Round "round" () -> Usize, [], [ROUND];
        Phase "phase" () -> Phase, [], [PHASE];
        Parameters "parameters" () -> Ref(&Parameters), [], [PARAMETERS];
        Coordinator "coordinator" () -> Pid, [], [COORDINATOR];
        Of "of" (Arg(Pid)) -> Ref(&Set(&Pid)), [], [HEARD_BY_ONE];
        Safe "safe" (Arg(Pid)) -> Ref(&Set(&Pid)), [], [HEARD_BY_ONE];
        Coin "coin" (Arg(Pid)) -> Bool, [], [HEARD_BY_ONE, COIN];
        Kernel "kernel" () -> Set(&Pid), [], [HEARD_BY_ALL];
        SecureKernel "secure_kernel" () -> Set(&Pid), [], [HEARD_BY_ALL];
        KernelBefore "kernel_before" () -> Ref(&Set(&Pid)), [], [PAST_KERNEL];
        Uniform "uniform" () -> Bool, [], [HEARD_BY_ALL];
        IsCalm "is_calm" () -> Bool, [], [];
        MinLen "min_len" () -> Usize, [], [HEARD_BY_ALL];
        Forall "forall" (Closure(&[Pid], Bool)) -> Bool, [], [QUANTIFIES];
        Exists "exists" (Closure(&[Pid], Bool)) -> Bool, [], [QUANTIFIES];
        ForallPairs "forall_pairs" (Closure(&[Pid, Pid], Bool)) -> Bool, [], [QUANTIFIES];
        Count "count" (Closure(&[Pid], Bool)) -> Usize, [], [QUANTIFIES, COUNTS];
    }

    /// A method of `Option`.
    Option(OptionOp) on Some(Opt(&A)) => {
        IsSome "is_some" () -> Bool, [], [];
        IsNone "is_none" () -> Bool, [], [];
        Is "is" (Arg(Ref(&A))) -> Bool, [], [];
        IsSomeAnd "is_some_and" (Closure(&[A], Bool)) -> Bool, [], [];
        IsNoneOr "is_none_or" (Closure(&[A], Bool)) -> Bool, [], [];
        Map "map" (Closure(&[A], B)) -> Opt(&B), [Storable(B)], [];
        AndThen "and_then" (Closure(&[A], Opt(&B))) -> Opt(&B), [], [];
        Filter "filter" (Closure(&[Ref(&A)], Bool)) -> Opt(&A), [], [];
        UnwrapOr "unwrap_or" (Arg(A)) -> A, [], [];
        MapOr "map_or" (Arg(B), Closure(&[A], B)) -> B, [], [];
        Or "or" (Arg(Opt(&A))) -> Opt(&A), [], [];
    }

    /// A method of `Set`.
    Set(SetOp) on Some(Ref(&Set(&A))) => {
        Len "len" () -> Usize, [], [];
        IsEmpty "is_empty" () -> Bool, [], [];
        Contains "contains" (Arg(Ref(&A))) -> Bool, [], [];
        Insert "insert" (Arg(A)) -> Unit, [], [ASSIGNS];
        Remove "remove" (Arg(Ref(&A))) -> Unit, [], [ASSIGNS];
        Union "union" (Arg(Ref(&Set(&A)))) -> Set(&A), [], [];
        Intersection "intersection" (Arg(Ref(&Set(&A)))) -> Set(&A), [], [];
        Difference "difference" (Arg(Ref(&Set(&A)))) -> Set(&A), [], [];
        IsSubset "is_subset" (Arg(Ref(&Set(&A)))) -> Bool, [], [];
        Filter "filter" (Closure(&[Ref(&A)], Bool)) -> Set(&A), [], [];
        Any "any" (Closure(&[Ref(&A)], Bool)) -> Bool, [], [];
        All "all" (Closure(&[Ref(&A)], Bool)) -> Bool, [], [];
        Count "count" (Closure(&[Ref(&A)], Bool)) -> Usize, [], [];
        First "first" () -> Opt(&Ref(&A)), [Ordered(A)], [];
        Map "map" (Closure(&[Ref(&A)], B)) -> Set(&B), [Storable(B)], [];
    }

    /// A method of `Map`.
    Map(MapOp) on Some(Ref(&Map(&A, &B))) => {
        Len "len" () -> Usize, [], [];
        IsEmpty "is_empty" () -> Bool, [], [];
        Get "get" (Arg(Ref(&A))) -> Opt(&Ref(&B)), [], [];
        Insert "insert" (Arg(A), Arg(B)) -> Unit, [], [ASSIGNS];
        Remove "remove" (Arg(Ref(&A))) -> Unit, [], [ASSIGNS];
        Keys "keys" () -> Set(&A), [], [];
        Values "values" () -> Set(&B), [], [];
        Merge "merge" (Arg(Ref(&Map(&A, &B)))) -> Map(&A, &B), [], [];
        MaxKey "max_key" () -> Opt(&Ref(&A)), [Ordered(A)], [];
    }

    /// A method of the integer types.
    Integer(IntegerOp) on Some(A) => {
        SaturatingSub "saturating_sub" (Arg(A)) -> A, [], [];
        AbsDiff "abs_diff" (Arg(A)) -> Unsigned(&A), [], [];
    }

    /// A method of `Phase`.
    Phase(PhaseOp) on Some(Phase) => {
        Number "number" () -> Usize, [], [];
        IsFirst "is_first" () -> Bool, [], [];
        Rotate "rotate" (Arg(Usize)) -> Pid, [], [NUMBERING];
        RotateFrom "rotate_from" (Arg(Pid), Arg(Usize)) -> Pid, [], [NUMBERING];
        AnyProcess "any_process" (Arg(Usize)) -> Pid, [], [NUMBERING, ANY_COORDINATOR];
    }

    /// A method of `Pid`.
    Pid(PidOp) on Some(Pid) => {
        Index "index" () -> Usize, [], [NUMBERING];
        Successor "successor" (Arg(Usize)) -> Pid, [], [NUMBERING];
    }

    /// A method of `Ord` or `JoinSemilattice`, on any value that meets the bound.
    Value(ValueOp) on Some(A) => {
        Min "min" (Arg(A)) -> A, [Ordered(A)], [];
        Max "max" (Arg(A)) -> A, [Ordered(A)], [];
        Join "join" (Arg(Ref(&A))) -> A, [Lattice(A)], [];
        Leq "leq" (Arg(Ref(&A))) -> Bool, [Lattice(A)], [];
    }

    /// A panic.
    Panic(PanicOp) on None => {
        Reached "$panic" () -> A, [], [];
        Assertion "$assertion" () -> Unit, [], [];
        Unwrap "$unwrap" (Arg(Opt(&A))) -> A, [], [];
    }

    /// An operation on the bits or the range of an integer.
    Word(WordOp) on Some(A) => {
        And "$and" (Arg(A)) -> A, [Number(A)], [];
        Or "$or" (Arg(A)) -> A, [Number(A)], [];
        Xor "$xor" (Arg(A)) -> A, [Number(A)], [];
        Not "$not" () -> A, [Number(A)], [];
        ShiftLeft "$shl" (Arg(B)) -> A, [Number(A), Number(B)], [];
        ShiftRight "$shr" (Arg(B)) -> A, [Number(A), Number(B)], [];
        Cast "$cast" () -> B, [Number(A), Number(B)], [];
        Pow "pow" (Arg(U32)) -> A, [Number(A)], [];
        CountOnes "count_ones" () -> U32, [Number(A)], [];
        CheckedAdd "checked_add" (Arg(A)) -> Opt(&A), [Number(A)], [];
        CheckedSub "checked_sub" (Arg(A)) -> Opt(&A), [Number(A)], [];
        CheckedMul "checked_mul" (Arg(A)) -> Opt(&A), [Number(A)], [];
        SaturatingAdd "saturating_add" (Arg(A)) -> A, [Number(A)], [];
        SaturatingMul "saturating_mul" (Arg(A)) -> A, [Number(A)], [];
        WrappingAdd "wrapping_add" (Arg(A)) -> A, [Number(A)], [];
        WrappingSub "wrapping_sub" (Arg(A)) -> A, [Number(A)], [];
        WrappingMul "wrapping_mul" (Arg(A)) -> A, [Number(A)], [];
    }

    /// A constructor of a sequence or of a process id.
    New(NewOp) on None => {
        Vec "$vec" (Array(A)) -> Seq(&A), [Storable(A)], [];
        Repeat "$repeat" (Arg(A), Arg(Usize)) -> Seq(&A), [Storable(A)], [];
        Pid "Pid::new" (Arg(Usize)) -> Pid, [], [NUMBERING];
    }

    /// A method of a sequence: a `Vec`, a slice or an array.
    Vec(VecOp) on Some(Ref(&Seq(&A))) => {
        Len "len" () -> Usize, [], [];
        Get "get" (Arg(Usize)) -> Opt(&Ref(&A)), [], [];
        Last "last" () -> Opt(&Ref(&A)), [], [];
        StartsWith "starts_with" (Arg(Ref(&Seq(&A)))) -> Bool, [], [];
        At "$at" (Arg(Usize)) -> A, [], [];
        Slice "$slice" (Arg(Usize), Arg(Usize)) -> Seq(&A), [], [];
        Concat "$concat" (Arg(Seq(&A))) -> Seq(&A), [], [];
        With "$with" (Arg(Usize), Arg(A)) -> Seq(&A), [], [];
        Sorted "$sorted" (Closure(&[Ref(&A)], B)) -> Seq(&A), [Ordered(B)], [];
    }

    /// The start of an iterator chain. Sets, maps and mailboxes yield in ascending order of their
    /// keys.
    Source(SourceOp) on None => {
        Range "$range" (Arg(A), Arg(A)) -> Iter(&A), [Number(A)], [];
        RangeInclusive "$range-inclusive" (Arg(A), Arg(A)) -> Iter(&A), [Number(A)], [];
        Vec "$iter-vec" (Arg(Seq(&A))) -> Iter(&A), [], [];
        Option "$iter-option" (Arg(Opt(&A))) -> Iter(&A), [], [];
        Set "$iter-set" (Arg(Set(&A))) -> Iter(&A), [Ordered(A)], [];
        Map "$iter-map" (Arg(Map(&A, &B))) -> Iter(&Pair(&A, &B)), [Ordered(A)], [];
        Mailbox "$iter-mailbox" (Arg(Mailbox(&A))) -> Iter(&Pair(&Pid, &A)), [], [NUMBERING];
    }

    /// A lazy iterator adapter.
    Adapter(AdapterOp) on Some(Iter(&A)) => {
        Map "map" (Closure(&[A], B)) -> Iter(&B), [Storable(B)], [];
        Filter "filter" (Closure(&[Ref(&A)], Bool)) -> Iter(&A), [], [];
        FilterMap "filter_map" (Closure(&[A], Opt(&B))) -> Iter(&B), [], [];
        Enumerate "enumerate" () -> Iter(&Pair(&Usize, &A)), [], [];
        Take "take" (Arg(Usize)) -> Iter(&A), [], [];
        Skip "skip" (Arg(Usize)) -> Iter(&A), [], [];
        StepBy "step_by" (Arg(Usize)) -> Iter(&A), [], [];
        TakeWhile "take_while" (Closure(&[Ref(&A)], Bool)) -> Iter(&A), [], [];
        SkipWhile "skip_while" (Closure(&[Ref(&A)], Bool)) -> Iter(&A), [], [];
        Rev "rev" () -> Iter(&A), [], [];
        Zip "$zip" (Arg(Iter(&B))) -> Iter(&Pair(&A, &B)), [], [];
        Chain "$chain" (Arg(Iter(&A))) -> Iter(&A), [], [];
        FlatMap "$flat-map" (Closure(&[A], Iter(&B))) -> Iter(&B), [], [];
    }

    /// The end of an iterator chain. Of equal keys, `max_by_key` returns the last and `min_by_key`
    /// the first. `$to-map` keeps the first value of a key.
    Consumer(ConsumerOp) on Some(Iter(&A)) => {
        All "all" (Closure(&[A], Bool)) -> Bool, [], [];
        Any "any" (Closure(&[A], Bool)) -> Bool, [], [];
        Count "count" () -> Usize, [], [];
        Next "next" () -> Opt(&A), [], [];
        Last "last" () -> Opt(&A), [], [];
        Max "max" () -> Opt(&A), [Ordered(A)], [];
        Min "min" () -> Opt(&A), [Ordered(A)], [];
        MaxByKey "max_by_key" (Closure(&[Ref(&A)], B)) -> Opt(&A), [Ordered(B)], [];
        MinByKey "min_by_key" (Closure(&[Ref(&A)], B)) -> Opt(&A), [Ordered(B)], [];
        Sum "sum" () -> A, [Number(A)], [];
        Fold "fold" (Arg(B), Closure(&[B, A], B)) -> B, [Storable(B)], [];
        ToVec "$to-vec" () -> Seq(&A), [], [];
        ToSet "$to-set" () -> Set(&A), [], [];
        ToMap "$to-map" () -> Map(&B, &C), [Same(A, Pair(&B, &C))], [];
    }
}
