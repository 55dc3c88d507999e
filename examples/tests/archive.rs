//! Logs, runtimes and proof records that releases 0.1.1 to 0.2.0 stored. These types wrote the
//! data: if they no longer compile, repair the library and not the test.
//!
//! Each test first reads every member alone, so that no peer can make up for what it misreads.

mod answers;
mod books;
mod cellar;
mod clerks;
mod cloakroom;
mod cluster;
mod deeds;
mod depot;
mod desk;
mod diary;
mod ledger;
mod library;
mod logs;
mod minutes;
mod notebook;
mod notice;
mod objects;
mod orders;
mod proved;
mod runtimes;
mod till;
mod turnstile;
mod vault;
mod versions;

use crate::http::PATIENCE;
use heardof_log::{Builder, Pending};
use std::path::Path;
use std::sync::{Arc, Mutex};
use std::{fs, mem, process};

/// The names of the events of some replicas.
#[derive(Clone, Default)]
struct Events(Arc<Mutex<Vec<&'static str>>>);

impl Events {
    fn watch(&self, builder: Builder) -> Builder {
        let events = self.clone();
        builder.on_event(move |it| events.0.lock().unwrap().push(it.event))
    }

    /// Whether one of them has had this event since the last call.
    fn took(&self, event: &str) -> bool {
        self.took_any(&[event])
    }

    fn took_any(&self, events: &[&str]) -> bool {
        mem::take(&mut *self.0.lock().unwrap()).iter().any(|event| events.contains(event))
    }
}

/// Replaces the directory `to`.
fn copy(from: &Path, to: &Path) {
    if to.exists() {
        fs::remove_dir_all(to).unwrap();
    }
    fs::create_dir_all(to.parent().unwrap()).unwrap();
    assert!(process::Command::new("cp").arg("-R").args([from, to]).status().unwrap().success());
}

#[track_caller]
fn wait<T>(pending: Pending<T>) -> T {
    pending.timeout(PATIENCE).wait().unwrap()
}

/// Starts all operations before it waits for the first.
fn wait_all<T>(pending: impl IntoIterator<Item = Pending<T>>) -> Vec<T> {
    Vec::from_iter(pending).into_iter().map(wait).collect()
}
