//! Scripts that imitate a solver, for tests.

use super::Choice;

/// What a program does that reads everything and answers nothing.
pub(crate) const LISTEN: &str = "while read line; do :; done";

/// A program that answers `--version` like a solver and then does `then`; [`forget`] removes it.
pub(crate) fn impostor(name: &str, version: &str, then: &str) -> Choice {
    let folder = std::env::temp_dir().join(format!("heardof-solver-{}-{name}", std::process::id()));
    std::fs::create_dir_all(&folder).unwrap();
    let path = folder.join("solver");
    let text =
        format!("#!/bin/sh\nif [ \"$1\" = --version ]; then echo '{version}'; exit; fi\n{then}\n");
    // Another process writes it: a file that this one has open for writing would be inherited by
    // what other tests start, and be busy.
    let write = "printf %s \"$1\" > \"$2\" && chmod 755 \"$2\"";
    let written =
        std::process::Command::new("sh").args(["-c", write, "sh", &text]).arg(&path).status();
    assert!(written.unwrap().success(), "{}", path.display());
    Choice::At(path)
}

pub(crate) fn forget(impostor: &Choice) {
    let Choice::At(path) = impostor else { unreachable!("an impostor is at a path") };
    std::fs::remove_dir_all(path.parent().unwrap()).unwrap();
}
