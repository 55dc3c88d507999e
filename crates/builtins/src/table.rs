//! The table: one row for each operation, grouped by the type of the receiver.
//!
//! A row is `Variant "name" (parameters) -> result, [bounds], [effects];`. Both lists are mandatory.

use crate::Bound::{Known, Lattice, Ordered, Same, Storable};
use crate::Parameter::{Arg, Array, Closure};
use crate::Type::*;
use crate::{Effects, Signature};

macro_rules! table {
    ($(
        #[doc = $doc:literal]
        $owner:ident($group:ident) on $receiver:expr => {
            $($op:ident $name:literal ($($parameter:expr),*) -> $result:expr, [$($bound:expr),*], [$($effect:ident),*];)*
        }
    )*) => {
        /// A built-in operation.
        #[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
        pub enum Builtin {
            $(#[doc = $doc] $owner($group),)*
        }

        /// A group of operations with the same receiver.
        #[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
        pub enum Owner {
            $(#[doc = $doc] $owner,)*
        }

        $(
            #[doc = $doc]
            #[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
            pub enum $group {
                $(#[doc = concat!("`", $name, "`")] $op,)*
            }

            impl From<$group> for Builtin {
                fn from(op: $group) -> Builtin {
                    Builtin::$owner(op)
                }
            }
        )*

        impl Builtin {
            /// Every operation.
            pub const ALL: &[Builtin] = &[$($(Builtin::$owner($group::$op),)*)*];

            /// The group of the operation.
            pub const fn owner(self) -> Owner {
                match self {
                    $(Builtin::$owner(_) => Owner::$owner,)*
                }
            }

            /// The row of the operation.
            pub const fn signature(self) -> &'static Signature {
                match self {
                    $($(Builtin::$owner($group::$op) => &const {
                        Signature {
                            name: $name,
                            receiver: $receiver,
                            parameters: &[$($parameter),*],
                            result: $result,
                            bounds: &[$($bound),*],
                            effects: Effects::NONE$(.union(Effects::$effect))*,
                        }
                    },)*)*
                }
            }
        }
    };
}

table! {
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
}
