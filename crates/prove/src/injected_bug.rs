//! Bugs to inject: ways in which a prover can be wrong, which the campaign of random algorithms has to find (`crates/canaries`).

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
    /// The number of a phase stands in the place of a count.
    PhaseIsCount "phase-is-count",
}
