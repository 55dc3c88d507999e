//! The program `heardof`: all commands for the algorithms of the catalogue.

use std::process::ExitCode;

/// A simulated round takes a dozen short allocations, and the checker lives of them.
#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

fn main() -> ExitCode {
    heardof_cli::embed_sources(heardof_bundle::sources!());
    heardof_cli::embed_book(heardof_bundle::book!());
    heardof_cli::set_version(heardof_bundle::version!("algorithms/catalogue"));
    heardof_cli::set_package_directory(env!("CARGO_MANIFEST_DIR"));

    heardof::cli::main(heardof_catalogue::registry())
}
