//! Bugs to inject: ways in which a run and the model can be confused, which the campaign of random algorithms has to find (`crates/canaries`).

heardof_core::bugs! {
    /// Outputs are passed on although a claim depends on whose they are.
    AlwaysPassedOn "always-passed-on",
    /// The last state of a crashed process is compared with later states of the others.
    CrashedCompared "crashed-compared",
}
