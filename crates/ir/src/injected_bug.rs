//! Bugs to inject: misreadings of Rust, which the comparison with compiled code has to find
//! (`testing/canaries`).

heardof_builtins::bugs! {
    /// An assignment to a part copies the whole before it evaluates its value.
    WriteBackFirst "write-back-first",
    /// Unreachable code and the messages of panics decide no integer type.
    DroppedCodeUntyped "dropped-code-untyped",
    /// The default of a type parameter is an empty sequence, even for an array.
    GenericDefaultEmpty "generic-default-empty",
}
