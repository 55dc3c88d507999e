//! Bugs to inject: ways in which a prover can be wrong, which the campaign of random algorithms or
//! the cross-check has to find (`testing/canaries`).

heardof_core::bugs! {
    /// An optional number is taken for a natural one, although none is written −1.
    OptionIsNatural "option-is-natural",
    /// The premise of `implies` guards its conclusion, which Rust evaluates all the same.
    PremiseGuards "premise-guards",
    /// In which direction a comparison counts is read off one occurrence of a number.
    OneOccurrence "one-occurrence",
    /// The text of `coordinator` owes neither defined operations nor a process that exists.
    CoordinatorFree "coordinator-free",
    /// That `#[resilience]` is defined is proved from itself.
    ResilienceAssumed "resilience-assumed",
    /// Requests without content are taken for no requests.
    RequestsForgotten "requests-forgotten",
    /// A choice with a quantified condition is drawn out of a set as if it were a parameter.
    ChoiceDrawnOut "choice-drawn-out",
    /// A termination may rest on hearing processes that have halted.
    HaltedHeard "halted-heard",
    /// A rank may rise in the phases between fair events.
    RankMayRise "rank-may-rise",
    /// All fair events are assumed to happen in the same phase.
    EventsCoincide "events-coincide",
    /// Only the first component of a rank must not rise.
    OnlyFirstComponent "only-first-component",
    /// The number of a phase stands in the place of a count.
    PhaseIsCount "phase-is-count",
    /// The axiom of `ranked` also covers a negative rank, which `len() - 1` is for an empty mailbox
    /// on a path that is not taken.
    RankedBelowZero "ranked-below-zero",
    /// The axiom of `min` claims a smallest message even in an empty mailbox.
    MinOfNothing "min-of-nothing",
    /// The axiom of `most_often` resolves a tie in favour of the largest message.
    TieTakesLargest "tie-takes-largest",
    /// The axiom of `max_by_key` claims that no other message has the largest key.
    KeysNeverTie "keys-never-tie",
    /// An axiom claims that no process is its own successor, which is false only for n = 1.
    SuccessorDiffers "successor-differs",
    /// The axiom of division excludes the remainder 0.
    RemainderPositive "remainder-positive",
    /// The axiom of `join` claims that the result is one of its arguments.
    JoinIsArgument "join-is-argument",
    /// The summary of a loop claims that at most one item changes a variable.
    LoopChangesOnce "loop-changes-once",
    /// The summary of a loop claims that its numbers are monotone, without a test of the step.
    LoopStepSkipped "loop-step-skipped",
    /// The bound on altered messages is strict.
    FewerFaults "fewer-faults",
    /// The kernel after a round ignores the earlier rounds.
    KernelForgets "kernel-forgets",
    /// The range of a machine word excludes its largest number.
    WordTooNarrow "word-too-narrow",
    /// `exists_value` ranges over all numbers instead of those that occur in a state.
    AnyValueOccurs "any-value-occurs",
    /// A law claims that a sum over a sequence has no entries beyond those of the processes.
    SumEndsAtN "sum-ends-at-n",
}
