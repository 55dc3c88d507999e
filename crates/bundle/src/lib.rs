//! Embeds the sources of Heardof's libraries in the program, for `heardof new`. Internal: no stable
//! API.
//!
//! For example, `sources!()` contains `("crates/log/src/lib.rs", include_bytes!(..))`.
//!
//! This is a macro because rustc then tracks the files for the one target that calls it. A build
//! script would rebuild its whole package and all dependents after every edit of an embedded file.

mod workspace;

use proc_macro::TokenStream;
use std::path::Path;
use workspace::File;

/// Expands to a `&[(&str, &[u8])]`: the relative path and the content of each file of a workspace
/// with the libraries that a new crate needs.
///
/// The slice is empty if the caller is built without those sources, as a registry's package is.
#[proc_macro]
pub fn sources(_: TokenStream) -> TokenStream {
    let package = std::env::var_os("CARGO_MANIFEST_DIR").unwrap_or_default();
    let code = match workspace::files(Path::new(&package)) {
        Ok(files) => format!("const {{ &[{}] }}", files.iter().map(element).collect::<String>()),
        Err(error) => format!("compile_error!({:?})", format!("cannot embed the sources: {error}")),
    };
    code.parse().expect("`Debug` writes strings as Rust literals")
}

fn element(file: &File) -> String {
    let original = format!("include_bytes!({:?})", file.origin.to_string_lossy());
    let content = match &file.rewritten {
        // The unused constant makes rustc track the original.
        Some(text) => format!("{{ const _: &[u8] = {original}; {text:?}.as_bytes() }}"),
        None => original,
    };
    format!("({:?}, {content}),", file.path)
}
