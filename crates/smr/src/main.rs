//! `heardof-store`, for commands that name this package.

/// After a backlog it gives memory back, of which the C library keeps most.
#[cfg(feature = "allocator")]
#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

fn main() -> std::process::ExitCode {
    heardof_store::main_with_version(heardof_bundle::version!("crates/smr"))
}
