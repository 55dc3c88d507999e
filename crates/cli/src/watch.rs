//! `--watch`: the same command again whenever a file changes.
//!
//! The command runs in a process of its own, so that a change ends it, however long it would have
//! taken.

use crate::args::Command;
use crate::registry::Registry;
use crate::source;
use std::collections::BTreeMap;
use std::io::{IsTerminal, stdout};
use std::path::PathBuf;
use std::process::{Child, Command as Program, ExitCode};
use std::sync::mpsc;
use std::time::Duration;

/// How often the files are looked at.
const PAUSE: Duration = Duration::from_millis(150);

/// The files that are to be watched, if that was asked for.
pub(crate) fn asked(command: &Command) -> Option<Vec<String>> {
    let (watch, words) = match command {
        Command::Explain(a) => (a.watch, &a.algorithms),
        Command::Check(a) => (a.watch, &a.algorithms),
        Command::Prove(a) => (a.aids.watch, &a.algorithms),
        Command::Mutants(a) => (a.watch, &a.algorithms),
        _ => return None,
    };
    watch.then(|| words.iter().filter(|word| source::is_file(word)).cloned().collect())
}

/// What the files have in them, those that they use too. A file that is just being replaced counts
/// as empty.
pub(crate) fn contents(files: &[String], registry: &Registry) -> BTreeMap<PathBuf, Vec<u8>> {
    let read = files.iter().filter_map(|file| source::load(source::parts(file).0, registry).ok());
    let used = read.flat_map(|reading| reading.files).map(|file| file.path);
    let named = files.iter().map(|file| PathBuf::from(source::parts(file).0));
    used.chain(named).map(|path| (path.clone(), std::fs::read(path).unwrap_or_default())).collect()
}

/// Whether the files still have these [`contents`].
pub(crate) fn is_unchanged(contents: &BTreeMap<PathBuf, Vec<u8>>) -> bool {
    contents.iter().all(|(path, text)| std::fs::read(path).unwrap_or_default() == *text)
}

/// Runs this command line without `--watch`, and again after every change, until it is interrupted.
pub(crate) fn watch(files: &[String], registry: &Registry) -> ExitCode {
    if files.is_empty() || files.iter().any(|file| file == "-") {
        eprintln!(
            "error: --watch: expected files, such as `paxos.rs`; a built-in algorithm cannot \
             change"
        );
        return ExitCode::from(2);
    }
    // Nothing is ever sent: waiting for it is waiting for the next look.
    let (_open, never) = mpsc::channel::<()>();
    loop {
        let before = contents(files, registry);
        if stdout().is_terminal() {
            print!("\x1b[2J\x1b[H");
        }
        let mut child = match again() {
            Ok(child) => Some(child),
            Err(error) => {
                eprintln!("error: --watch: {error}");
                return ExitCode::from(2);
            }
        };
        while is_unchanged(&before) {
            if child.as_mut().is_some_and(|child| matches!(child.try_wait(), Ok(Some(_)))) {
                child = None;
                eprintln!("watching {}; Ctrl-C ends it", files.join(", "));
            }
            let _ = never.recv_timeout(PAUSE);
        }
        if let Some(mut child) = child {
            // It may have ended meanwhile.
            let _ = child.kill().and_then(|()| child.wait());
        }
    }
}

/// This command line, without `--watch`.
fn again() -> std::io::Result<Child> {
    let words = std::env::args_os().skip(1).filter(|word| word != "--watch");
    Program::new(std::env::current_exe()?).args(words).spawn()
}
