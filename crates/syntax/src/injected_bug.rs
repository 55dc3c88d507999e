//! Bugs to inject: misreadings of Rust, which the comparison with compiled code has to find
//! (`testing/canaries`).

heardof_builtins::bugs! {
    /// Attributes in the arguments of a macro are ignored.
    CfgInMacro "cfg-in-macro",
    /// Swapping two mutable references swaps the values that they point to.
    SwapThroughReferences "swap-through-references",
}
