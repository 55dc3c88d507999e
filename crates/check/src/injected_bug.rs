//! Bugs to inject: ways in which a checker can be wrong, which the campaign of random algorithms
//! has to find (`testing/canaries`).

heardof_core::bugs! {
    /// First states are explored apart from current ones although a claim asks one process for
    /// both.
    FirstApart "first-apart",
    /// Processes are renamed although a text names them.
    Renamed "renamed",
    /// Stored process ids are renamed although a result depends on their order.
    OrderIgnored "order-ignored",
    /// The coin of a process is another one in `update` than in `send`.
    TwoCoins "two-coins",
    /// A message to an earlier process is lost in a diagram, unless that process is the next one.
    ImageLosesMessage "image-loses-message",
    /// The union of nodes of a diagram leaves one of them out.
    UnionDropsNode "union-drops-node",
    /// The projection of a diagram ignores the fields that a formula compares between processes.
    ProjectionTooCoarse "projection-too-coarse",
    /// Phases are stored by rank although an algorithm calculates with their numbers.
    PhaseNumberIgnored "phase-number-ignored",
    /// A stored phase that a constant names is replaced by its rank.
    PhaseConstantRenamed "phase-constant-renamed",
    /// Phases are stored by rank although a quantifier sees the phases between them.
    PhaseGapsIgnored "phase-gaps-ignored",
    /// A state of an earlier phase is dropped although a remainder of the phase differs.
    PhasePeriodIgnored "phase-period-ignored",
    /// States are compared up to a rotation although the algorithm tells processes apart.
    RotatesNamedProcesses "rotates-named-processes",
    /// A termination is violated where one good phase is not enough.
    OneGoodPhase "one-good-phase",
}
