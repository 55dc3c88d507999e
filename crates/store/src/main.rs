//! `heardof-store`: one replica of a key-value store that speaks as Redis does.

/// After a backlog it gives memory back, of which the C library keeps most.
#[cfg(feature = "allocator")]
#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

fn main() -> std::process::ExitCode {
    heardof_store::main(heardof_bundle::version!("crates/store"))
}
