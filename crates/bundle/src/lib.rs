//! Embeds the sources of Heardof's libraries in a program, for `heardof new`, their commit, for
//! `--version`, and the book, for `heardof manual`. This crate is internal, and has no stable API.
//!
//! For example, `sources!()` contains `("crates/log/src/lib.rs", include_bytes!(..))`.
//!
//! These are macros because rustc then tracks the files for the one target that calls them. A build
//! script would rebuild its whole package and all dependents after every edit or commit.

mod book;
mod commit;
mod workspace;

use proc_macro::TokenStream;
use std::path::Path;
use workspace::File;

/// How many hexadecimal digits of a commit a version shows.
const COMMIT_DIGITS: usize = 8;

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

/// Expands to the version of the calling package as a `&str`, such as `0.1.7 (a1b2c3d4)`. It has no
/// commit if that is unknown, as in an archive of the sources or a copy in another repository.
///
/// The argument is the directory of the package in Heardof's repository:
/// `version!("crates/store")`. Call it in `main.rs`, because every commit rebuilds the caller.
#[proc_macro]
pub fn version(location: TokenStream) -> TokenStream {
    let package = std::env::var("CARGO_MANIFEST_DIR").unwrap_or_default();
    let number = r#"env!("CARGO_PKG_VERSION")"#;

    let code = match commit::find(Path::new(&package), location.to_string().trim_matches('"')) {
        Some(commit) => {
            let tracked: String = commit.tracked.iter().map(|file| track(file)).collect();
            let hash = &commit.hash[..COMMIT_DIGITS];
            format!(r#"{{ {tracked} concat!({number}, " ({hash})") }}"#)
        }
        None => number.into(),
    };
    code.parse().expect("`Debug` writes strings as Rust literals")
}

/// Expands to a `&[(&str, &str)]`: the name and the content of each file in the directory `book` of
/// the calling package.
///
/// Call it in `main.rs`, because every edit of a page rebuilds the caller. A new page does so
/// through its line in `SUMMARY.md`.
#[proc_macro]
pub fn book(_: TokenStream) -> TokenStream {
    let package = std::env::var_os("CARGO_MANIFEST_DIR").unwrap_or_default();
    let directory = Path::new(&package).join("book");

    let code = match book::files(&directory) {
        Ok(files) => {
            let pairs = files.iter().map(|(name, path)| {
                format!("({name:?}, include_str!({:?})),", path.to_string_lossy())
            });
            format!("&[{}]", String::from_iter(pairs))
        }
        Err(error) => {
            let message = format!("cannot embed the book: {}: {error}", directory.display());
            format!("compile_error!({message:?})")
        }
    };
    code.parse().expect("`Debug` writes strings as Rust literals")
}

fn element(file: &File) -> String {
    let content = match &file.rewritten {
        Some(text) => format!("{{ {} {text:?}.as_bytes() }}", track(&file.origin)),
        None => include(&file.origin),
    };
    format!("({:?}, {content}),", file.path)
}

/// An unused constant, which makes rustc track `file`.
fn track(file: &Path) -> String {
    format!("const _: &[u8] = {};", include(file))
}

fn include(file: &Path) -> String {
    format!("include_bytes!({:?})", file.to_string_lossy())
}
