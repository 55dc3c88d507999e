//! Sets the sizes of the module's stack and memory.

/// The browser's own call stack overflows before this one.
const STACK_BYTES: u64 = 32 << 20;

/// An allocation beyond this ends the worker with a message, before the browser ends the page.
const MAX_MEMORY_BYTES: u64 = 2 << 30;

fn main() {
    println!("cargo:rerun-if-changed=build.rs");
    println!("cargo:rustc-link-arg=-zstack-size={STACK_BYTES}");
    println!("cargo:rustc-link-arg=--max-memory={MAX_MEMORY_BYTES}");
}
