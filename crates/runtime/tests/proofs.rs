//! A process compares its algorithm with a proof record.

use crate::support::{Site, assert_says};
use heardof_algorithms::StableLog;
use heardof_runtime::{Batch, Builder, Described, Event};
use std::sync::mpsc;

#[path = "../../cli/template/src/algorithm.rs"]
mod starter;

type Own = starter::ReplicatedLog<Batch<String>>;

const RECORD: &str = include_str!("../../cli/template/src/algorithm.proof");

/// Whether a process warns, and whether its health has the flag.
fn signs<P: Described<Input = ()>>(set: impl FnOnce(Builder<P>) -> Builder<P>) -> [bool; 2] {
    let site = Site::new("proofs", 1);
    let (sender, events) = mpsc::channel();
    let builder = site.in_memory(0).on_event(move |event| _ = sender.send(event.clone()));
    let process = set(builder).start(()).wait().unwrap();

    let has_warned = events.try_iter().any(|event| matches!(event, Event::Unproved(_)));
    [has_warned, process.health().is_unproved]
}

#[test]
fn only_a_record_that_does_not_cover_the_algorithm_prevents_the_start() {
    assert_eq!(signs::<StableLog<Batch<String>>>(|builder| builder), [false; 2]);
    assert_eq!(signs::<Own>(|builder| builder.proof(RECORD)), [false; 2]);
    assert_eq!(signs::<Own>(|builder| builder), [true; 2]);

    let digest = RECORD.lines().find(|line| line.starts_with("digest")).unwrap();
    let stale = RECORD.replace(digest, "digest 1");
    assert_eq!(signs::<Own>(|builder| builder.proof(&stale).allow_unproved(true)), [true; 2]);

    let site = Site::new("stale", 1);
    let refused = site.in_memory::<Own>(0).proof(&stale).start(());
    assert_says(refused, "run `heardof prove src/algorithm.rs --record`");
}
