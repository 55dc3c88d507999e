//! Why rustc has not confirmed a reading. For example, there is no rustc, or it rejects the file.

use heardof_prove::solver::CACHE_VARIABLE;
use std::path::{Path, PathBuf};
use std::{fmt, io};

#[derive(Debug)]
pub(crate) enum Error {
    /// A program of the toolchain, and why it does not run.
    NoToolchain(&'static str, String),
    NoCache,
    Io(PathBuf, io::Error),
    /// Why the library cannot be built.
    Library(String),
    LibraryTimedOut,
    /// The files cannot be copied as a crate.
    Layout(io::Error),
    /// The algorithm itself uses another crate or file. The text is rustc's first error.
    NotSelfContained(String),
    /// The errors of rustc.
    Rejected(String),
    Comparison(heardof_compare::Error),
    TimedOut,
    /// The limit in bytes.
    Memory(u64),
    /// What has failed instead of giving a result.
    Broken(String),
}

impl Error {
    pub(crate) fn at(path: &Path) -> impl Fn(io::Error) -> Error {
        move |error| Error::Io(path.into(), error)
    }

    /// Whether no comparison can be made here. That says nothing against the reading.
    pub(crate) fn is_unavailable(&self) -> bool {
        use Error::*;
        match self {
            NoToolchain(..) | NoCache | Io(..) | Library(_) | LibraryTimedOut | Layout(_)
            | NotSelfContained(_) => true,
            Rejected(_) | Comparison(_) | TimedOut | Memory(_) | Broken(_) => false,
        }
    }
}

impl fmt::Display for Error {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Error::NoToolchain(program, why) => write!(
                f,
                "there is no Rust toolchain (`{program}`: {why}); install Rust {} or newer",
                env!("CARGO_PKG_RUST_VERSION")
            ),
            Error::NoCache => write!(f, "there is no cache directory; set {CACHE_VARIABLE} to an absolute path"),
            Error::Io(path, error) => write!(f, "{}: {error}", path.display()),
            Error::Library(why) => write!(f, "the model library cannot be built:\n{why}"),
            Error::LibraryTimedOut => f.write_str(
                "the model library was not built within --timeout; the next command continues with it",
            ),
            Error::Layout(error) => write!(f, "the file cannot be compiled alone: {error}"),
            Error::NotSelfContained(error) => write!(
                f,
                "the algorithm needs another crate or file ({error}); use `heardof::cli!` in its crate"
            ),
            Error::Rejected(errors) => write!(f, "the file does not compile:\n{}", errors.trim_end()),
            Error::Comparison(error) => error.fmt(f),
            Error::TimedOut => f.write_str("the comparison did not end in time; raise --timeout"),
            Error::Memory(bytes) => write!(f, "the compiled code needs more than {} MiB", bytes >> 20),
            Error::Broken(what) => f.write_str(what.trim_end()),
        }
    }
}
