//! A text with its names resolved: variables are places on a stack, fields and variants are
//! numbers, and what a method means is known from the types. [`super::resolve`] makes it,
//! [`super::run`] runs it.
//!
//! Worked example. The text `(op > (op * 2 (method len mailbox)) (method n ctx))` becomes
//!
//! ```text
//! Test::Numbers(Op::Gt, Count::Calculate(Op::Mul, Count::Number(2), Count::Heard(Messages::Own)), Count::N)
//! ```
//!
//! Conditions and unsigned numbers are trees of their own, [`Test`] and [`Count`], so that they are
//! computed without making values of them.

mod chain;

pub(super) use chain::{Adapter, Chain, Consumer};

use super::format::Format;
use super::step::Step;
use super::value::AnyValue;
use crate::Mailbox;
use crate::datum::Sort;
use crate::ir::{Op, Pos};
use crate::semantics::Stuck;
use crate::typed::WordOp;

/// A compiled function.
#[derive(Clone, Debug)]
pub(super) struct Routine {
    /// How many variables it has at most; its arguments are the first.
    pub(super) locals: usize,
    pub(super) registers: usize,
    /// Whether it may read initial states.
    pub(super) looks_back: bool,
    pub(super) body: Code,
}

pub(super) type Unary = fn(&AnyValue) -> Step<AnyValue>;
pub(super) type Binary = fn(&AnyValue, &AnyValue) -> Step<AnyValue>;
/// A function that may panic. The error is the message.
pub(super) type Partial = fn(&[AnyValue]) -> Step<Result<AnyValue, String>>;
/// A function of a mailbox and further arguments.
pub(super) type OnMailbox = fn(&Mailbox<AnyValue>, &[AnyValue]) -> Step<AnyValue>;
/// A function of the messages, each after the result of a closure for it.
pub(super) type Keyed = fn(&Mailbox<(AnyValue, AnyValue)>) -> Step<AnyValue>;

/// The number of a variable on the stack of a function.
pub(super) type Local = u32;

/// The number of a variable that is bound by going through processes or messages: it only says
/// which one it is, so no value is made for it.
pub(super) type Register = u32;

/// Where a value is that is there already: it is read without a copy.
#[derive(Clone, Debug)]
pub(super) struct Place {
    pub(super) root: Root,
    /// Then these fields, from the outside to the inside.
    pub(super) fields: Box<[u32]>,
}

/// Where a [`Place`] begins. Systems and heard-of sets are known by their number among the
/// arguments of a specification function.
#[derive(Clone, Copy, Debug)]
pub(super) enum Root {
    Local(Local),
    /// The state of the process that takes the step.
    Process,
    /// The parameters of the instance.
    Parameters,
    ParametersOfSystem(usize),
    ParametersOfHeard(usize),
    /// The state of a process.
    Now(usize, Who),
    /// Its first state.
    First(usize, Who),
    /// The message that a closure is asked about.
    Message(Register),
}

/// Where the id of a process is.
#[derive(Clone, Copy, Debug)]
pub(super) enum Who {
    Register(Register),
    Local(Local),
}

/// An expression.
#[derive(Clone, Debug)]
pub(super) enum Code {
    Value(AnyValue),
    Read(Place),
    Field(Box<Code>, u32),
    /// The id of the process in a register.
    Pid(Register),
    /// The state of a process that has to be computed; the first one if `first`.
    State {
        system: usize,
        first: bool,
        process: Box<Code>,
    },
    Test(Box<Test>),
    Count(Box<Count>),
    /// `a op b` in a signed word.
    Signed(Box<(Sort, Op, Code, Code)>),
    /// `a.saturating_sub(b)` in a signed word.
    SignedSaturating(Box<(Sort, Code, Code)>),
    Tuple(Box<[Code]>),
    Make(Box<Make>),
    Some(Box<Code>),
    If(Box<(Test, Code, Code)>),
    Match(Box<(Code, Box<[Arm]>)>),
    Block(Box<[Code]>),
    Let(Box<(Pattern, Code)>),
    Assign(Box<(Target, Code)>),
    Change(Box<(Target, Change)>),
    /// A helper, by its number, and its arguments.
    Call(usize, Box<[Code]>),
    /// The same where the result may be kept: the number of the helper in the typed program.
    CachedCall(u32, u32, Box<[Code]>),
    Send(Box<Send>),
    /// `Progress::Sync`
    Sync(Box<Count>),
    Method(Box<Method>),
    Consume(Box<(Chain, Consumer)>),
    Stuck(Box<Stuck>),
    /// Records that a branch is taken.
    Mark(super::branches::Mark),
}

/// A struct, or a variant of an enum.
#[derive(Clone, Debug)]
pub(super) struct Make {
    pub(super) variant: Option<u32>,
    /// In the order in which they are computed, with their places.
    pub(super) fields: Box<[(u32, Code)]>,
    /// How many fields there are.
    pub(super) len: usize,
    /// Where the others come from.
    pub(super) base: Option<Code>,
}

/// An arm of a `match`.
#[derive(Clone, Debug)]
pub(super) struct Arm {
    pub(super) pattern: Pattern,
    pub(super) guard: Option<Test>,
    pub(super) body: Code,
}

/// What an assignment changes: a variable, or a field in it.
#[derive(Clone, Debug)]
pub(super) struct Target {
    pub(super) local: Local,
    pub(super) fields: Box<[u32]>,
}

/// What happens to a set or a map that is changed in place.
#[derive(Clone, Debug)]
pub(super) enum Change {
    Insert(Code),
    InsertEntry(Code, Code),
    Remove(Code),
}

#[derive(Clone, Debug)]
pub(super) enum Pattern {
    Wild,
    Bind(Local),
    At(Local, Box<Pattern>),
    Nat(u64),
    Bool(bool),
    None,
    Some(Box<Pattern>),
    /// All fields of a tuple, or some of a struct, with their places.
    Fields(Box<[(u32, Pattern)]>),
    Variant(u32, Box<[(u32, Pattern)]>),
    Or(Box<[Pattern]>),
}

/// A closure.
#[derive(Clone, Debug)]
pub(super) struct Lambda {
    pub(super) params: Box<[Pattern]>,
    pub(super) body: Code,
}

/// A closure that is a condition.
#[derive(Clone, Debug)]
pub(super) struct Filter {
    pub(super) params: Box<[Pattern]>,
    pub(super) body: Test,
}

/// A closure of a process or of a message, or of two processes in registers that follow each other.
#[derive(Clone, Debug)]
pub(super) struct Each<T> {
    pub(super) register: Register,
    pub(super) body: T,
}

/// A mailbox: that of the round, or one that the text has made of it.
#[derive(Clone, Debug)]
pub(super) enum Messages {
    Own,
    Of(Code),
}

/// What processes are quantified over.
#[derive(Clone, Copy, Debug)]
pub(super) enum Domain {
    /// Those of a system that follow the text.
    System(usize),
    /// Those that heard-of sets speak of.
    Heard(usize),
}

/// A condition.
#[derive(Clone, Debug)]
pub(super) enum Test {
    Always(bool),
    Code(Code),
    Not(Box<Test>),
    And(Box<(Test, Test)>),
    Or(Box<(Test, Test)>),
    /// Both sides are computed, as the arguments of a function are.
    Implies(Box<(Test, Test)>),
    If(Box<(Test, Test, Test)>),
    Numbers(Op, Box<(Count, Count)>),
    Equal(Box<(Code, Code)>),
    /// The same of two process ids.
    SameProcess(Box<(Code, Code)>),
    Ordered(Op, Box<(Code, Code)>),
    IsSome(Code),
    /// `option.is(value)`
    Is(Box<(Code, Code)>),
    /// `let pattern = value` as a condition.
    Fits(Box<(Pattern, Code)>),
    /// `is_some_and`, and `is_none_or` if what there is without a value is `true`.
    Inside(bool, Box<(Code, Filter)>),
    IsCoordinator,
    IsQuorum(Count),
    Coin,
    IsFirst(Code),
    NothingHeard(Box<Messages>),
    IsEmpty(Code),
    Contains(Box<(Code, Code)>),
    IsSubset(Box<(Code, Code)>),
    /// Whether all are so, else whether one is.
    Messages {
        all: bool,
        of: Box<(Messages, Each<Test>)>,
    },
    Elements {
        all: bool,
        of: Box<(Code, Filter)>,
    },
    Processes {
        all: bool,
        domain: Domain,
        test: Box<Each<Test>>,
    },
    Pairs(Domain, Box<Each<Test>>),
    /// Of the phases up to that of a system.
    Phases {
        all: bool,
        system: usize,
        test: Box<Filter>,
    },
    /// Of the values of this sort in the states of a system.
    Values {
        all: bool,
        system: usize,
        of: Box<(Sort, Filter)>,
    },
    CoinOf(usize, Code),
    Uniform(usize),
}

/// An unsigned number.
#[derive(Clone, Debug)]
pub(super) enum Count {
    Number(u64),
    Code(Code),
    /// The number of processes and of the round, as the context has them.
    N,
    Round,
    NOf(Domain),
    RoundOf(Domain),
    MinLen(usize),
    /// How many messages there are, and how many of a kind.
    Heard(Messages),
    Messages(Box<(Messages, Each<Test>)>),
    Processes(Domain, Box<Each<Test>>),
    Elements(Box<(Code, Filter)>),
    /// The size of a set or map.
    Len(Code),
    /// `a op b` where the largest number is `most`.
    Calculate {
        op: Op,
        most: u64,
        of: Box<(Count, Count)>,
    },
    Saturating(Box<(Count, Count)>),
    Distance(Box<(Count, Count)>),
    SignedDistance(Box<(Code, Code)>),
    /// The number of a phase, or of a process.
    OfPhase(Code),
    OfPid(Code),
}

/// What a process sends.
#[derive(Clone, Debug)]
pub(super) enum Send {
    Silent,
    Broadcast(Code),
    To(Code, Code),
    ToAll(Code, Code),
    Each(Code, Lambda),
}

/// What else is computed, by what it is computed of.
#[derive(Clone, Debug)]
pub(super) enum Method {
    Unary(Code, Unary),
    Binary(Code, Code, Binary),
    // Of the context.
    Id,
    Coordinator,
    Phase,
    Request,
    AllProcesses,
    /// With the format of the elements.
    Choose(Code, Box<Format>),
    // Of a mailbox.
    OnMailbox(Messages, Box<[Code]>, OnMailbox),
    Keyed(Messages, Each<Code>, Keyed),
    From(Messages, Code),
    Pick(Messages, Each<Test>),
    JoinMessages(Messages, Each<Code>),
    MapMessages(Messages, Each<Code>),
    // Of systems and heard-of sets.
    PhaseOf(Domain),
    CoordinatorOf(Domain),
    KernelBefore(Domain),
    SetOfProcesses(usize, Each<Test>),
    Image(usize, Each<Code>),
    JoinProcesses(usize, Each<Code>),
    HeardBy(usize, Code),
    SafeOf(usize, Code),
    Kernel(usize),
    SecureKernel(usize),
    // Of an option.
    MapOption(Code, Lambda),
    AndThen(Code, Lambda),
    FilterOption(Code, Filter),
    MapOr(Code, Code, Lambda),
    // Of sets and maps.
    SetOf(Box<[Code]>),
    MapOn(Code, Lambda),
    FilterSet(Code, Filter),
    MapSet(Code, Lambda),
    // Of sequences and integers.
    Sequence(Box<[Code]>),
    Sorted(Code, Lambda),
    /// An operation that may panic, with its position.
    Partial(Box<[Code]>, Partial, Pos),
    Word(WordOp, [Sort; 2], Box<[Code]>),
    // Of other values.
    Rotate(Code, Count),
    RotateFrom(Code, Code, Count),
}
