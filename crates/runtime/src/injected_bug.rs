//! Bugs to inject, as in `heardof_node`: plausible mistakes that the simulation of the runtime must
//! find (`testing/canaries`).

heardof_core::bugs! {
    /// A batch counts for the member that it names, whoever has signed it.
    OriginTrusted "origin-trusted",
    /// A misnumbered batch of a faulty member ends the process.
    GapStops "gap-stops",
    /// One member seals the stream although it may lie.
    OneSeals "one-seals",
    /// A command of a faulty member that cannot be decoded stops the readers.
    GarbageStops "garbage-stops",
}
