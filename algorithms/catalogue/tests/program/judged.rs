//! `judge` on histories of clients and on the logs of processes.

mod histories;
mod logs;
mod timed;

use crate::files::{folder, run};
use std::path::PathBuf;

/// A new folder with some files.
struct Files(PathBuf);

impl Files {
    fn new(test: &str) -> Files {
        Files(folder(&format!("judged_{test}")))
    }

    fn with(&self, name: &str, text: impl AsRef<[u8]>) -> &Files {
        std::fs::write(self.0.join(name), text).expect("the folder is writable");
        self
    }

    fn read(&self, name: &str) -> String {
        std::fs::read_to_string(self.0.join(name)).expect("the command has written it")
    }

    #[track_caller]
    fn expect(&self, line: &str, code: i32, words: &[&str]) {
        let (found, output) = run(&self.0, line, "");
        let says = words.iter().all(|words| output.contains(words));
        assert!(found == Some(code) && says, "{line}: {found:?}: {output}");
    }
}
