//! Injectable bugs in how a run is related to the model. The campaign of random algorithms has to
//! find them (`testing/canaries`).

heardof_core::bugs! {
    /// Outputs are passed on although a claim depends on whose they are.
    AlwaysPassedOn "always-passed-on",
    /// The last state of a crashed process is compared with later states of the others.
    CrashedCompared "crashed-compared",
}
