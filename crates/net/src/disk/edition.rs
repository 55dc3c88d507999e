//! Which texts of an algorithm may use a log, in a file beside it. A process whose text was edited
//! harmlessly keeps the fingerprint with which its log began, so its peers, signatures and
//! recordings stay valid. For example, `p0.algorithm` holds:
//!
//! ```text
//! algorithm 1
//! first c86057ef2f5a407c        the fingerprint in the log and in frames
//! last 1024ff6bf094cf7a         the fingerprint of the text of the last start
//! behaviour 5be0cd19137e2179    the digest of what that text computes
//! ```
//!
//! Without the file, the log accepts only its first text.

use crate::NetError;
use crate::files::{OsFiles, is_full, parent_directory, sync_directory};
use heardof_core::Pid;
use heardof_node::disk::FileSystem;
use std::io::{self, ErrorKind};
use std::path::{Path, PathBuf};

const FORMAT: &str = "algorithm 1";

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct Edition {
    pub(crate) first: u64,
    pub(crate) last: u64,
    pub(crate) behaviour: u64,
}

fn path(directory: &Path, process: Pid) -> PathBuf {
    directory.join(format!("{process}.algorithm"))
}

impl Edition {
    /// Whether `next` may take over the log. Another release may compute another digest of the
    /// same text.
    pub(crate) fn admits(&self, next: &Edition) -> bool {
        self.last == next.last || self.behaviour == next.behaviour
    }

    /// What differs about a log that has refused the fingerprint of `own`.
    pub(crate) fn explain(stored: Option<&Edition>, own: &Edition) -> &'static str {
        match stored {
            Some(stored) if stored.admits(own) => {
                "algorithm setting: the number of processes, the parameters, the barrier or the \
                 signing keys have changed"
            }
            Some(_) => {
                "algorithm: the types differ, or the code that a process executes, or a `ready` \
                 that can block"
            }
            None => {
                "algorithm, number of processes or parameters (start with the algorithm and the \
                 cluster file that have written it; harmless edits are accepted after that start)"
            }
        }
    }

    pub(crate) fn read(directory: &Path, process: Pid) -> Result<Option<Edition>, NetError> {
        let path = path(directory, process);
        let bytes = match std::fs::read(&path) {
            Ok(bytes) => bytes,
            Err(error)
                if matches!(error.kind(), ErrorKind::NotFound | ErrorKind::NotADirectory) =>
            {
                return Ok(None);
            }
            Err(error) => return Err(NetError::Storage { process, path, error }),
        };

        Edition::parse(&encoding_rs::UTF_8.decode(&bytes).0).map(Some).ok_or_else(|| {
            let error = io::Error::other(format!(
                "expected the format `{FORMAT}` in UTF-8; restore this file, or delete it and \
                 start with the text of the algorithm that has created the directory"
            ));
            NetError::File { path, error }
        })
    }

    fn parse(text: &str) -> Option<Edition> {
        let mut lines = text.lines();
        lines.next().filter(|line| *line == FORMAT)?;
        let mut number = |key: &str| u64::from_str_radix(lines.next()?.strip_prefix(key)?, 16).ok();
        Some(Edition {
            first: number("first ")?,
            last: number("last ")?,
            behaviour: number("behaviour ")?,
        })
    }

    /// Replaces the file atomically. On a full disk the earlier one stays, which is still true.
    pub(crate) fn store(&self, directory: &Path, process: Pid) -> Result<(), NetError> {
        let Edition { first, last, behaviour } = self;
        let text =
            format!("{FORMAT}\nfirst {first:016x}\nlast {last:016x}\nbehaviour {behaviour:016x}\n");
        let path = path(directory, process);
        let beside = path.with_extension("algorithm.new");

        let stored = OsFiles
            .write_new(&beside, text.as_bytes())
            .and_then(|_| std::fs::rename(&beside, &path))
            .and_then(|()| sync_directory(parent_directory(&path)));
        match stored {
            Err(error) if !is_full(&error) => Err(NetError::Storage { process, path, error }),
            _ => Ok(()),
        }
    }
}
