//! The steps from which a regression test builds its situation.
//!
//! A script must fail if it no longer tests anything. So it waits for each situation with
//! [`World::reach`], and [`detects`] runs it a second time with the bug that it is about:
//!
//! ```text
//! detects(Bug::VoteUnkept, LOST, || {
//!     let mut world = World::whole(Shape::TYPED);
//!     ..
//!     world.reach("host 1 has voted", |world| ..);
//!     world.crash(1, Crash::Power);
//!     world.check();
//! });
//! ```
//!
//! | module | has the steps for |
//! |---|---|
//! | `worlds` | the cluster with which a script begins |
//! | `clients` | writes and reads |
//! | `hosts` | starts, pauses and disks; what a replica reports |
//! | `operator` | snapshots, backups, transfers of the leadership and joins |
//! | `links`, `frames` | faults and limits of the network; single frames |
//! | `ledgers` | assertions on the executed commands |

mod clients;
mod frames;
mod hosts;
mod ledgers;
mod links;
mod operator;
mod worlds;

pub(super) use {clients::*, frames::*, hosts::*, ledgers::*, links::*, operator::*, worlds::*};

use super::TIMEOUT;
use super::operator::RECOVERY_TIME;
use super::world::{Shape, World};
use crate::injected_bug::{Bug, INJECTED};
use heardof_node::lineage::SILENT;
use heardof_sim::platform::Cut;
use std::panic::{AssertUnwindSafe, catch_unwind};

/// In this time each member gets a new answer to its heartbeats, and none is taken for silent.
pub(super) const HEARTBEAT_TIME: u64 = SILENT / 4;
/// How long a script waits for an event that must not happen.
pub(super) const OBSERVATION_TIME: u64 = 40 * TIMEOUT;
/// Begins the message of a script that has missed its situation.
const NOT_REACHED: &str = "the script has not reached its situation";

/// Asserts that `script` passes, and that with `bug` it fails with `symptom` in its message.
///
/// A missed situation is no symptom. The output of a test that fails has both runs.
#[track_caller]
pub(super) fn detects(bug: Bug, symptom: &str, script: impl Fn()) {
    assert!(!symptom.is_empty(), "any failure would count as a detection");
    script();

    println!("the script passes without {bug:?}, and now runs with it");
    INJECTED.set(Some(bug));
    let outcome = catch_unwind(AssertUnwindSafe(script));
    INJECTED.set(None);

    let Err(panic) = outcome else { panic!("the script does not detect {bug:?}") };
    let formatted = panic.downcast_ref::<String>().map(String::as_str);
    let message = formatted.or(panic.downcast_ref::<&str>().copied()).unwrap_or_default();
    assert!(
        message.contains(symptom) && !message.starts_with(NOT_REACHED),
        "with {bug:?}, the script must fail with `{symptom}`, but fails with: {message}"
    );
}

impl Shape {
    /// Three replicas with disks, whose clients use sockets.
    pub(super) const BARE: Shape = Shape {
        replicas: 3,
        has_disks: true,
        is_typed: false,
        has_store: false,
        size_divisor: 1 << 6,
    };
    /// The same with a typed state in memory, whose clients use a handle.
    pub(super) const TYPED: Shape = Shape { is_typed: true, ..Shape::BARE };
    /// The same with a typed state on disk.
    pub(super) const STORE: Shape = Shape { has_store: true, ..Shape::TYPED };
}

impl World {
    /// An idle cluster in which all members vote.
    pub(super) fn whole(shape: Shape) -> World {
        let mut world = unstarted(shape);
        world.make_whole();
        world
    }

    /// Runs until the `situation` holds. No fault ends, and no replica is restarted.
    #[track_caller]
    pub(super) fn reach(&mut self, situation: &str, holds: impl Fn(&World) -> bool) {
        let is_reached = self.run_until(RECOVERY_TIME, holds);
        self.assert_reached(situation, is_reached);
    }

    /// Asserts a `situation` that the rest of a script relies on.
    #[track_caller]
    pub(super) fn assert_reached(&self, situation: &str, holds: bool) {
        assert!(holds, "{NOT_REACHED}: {situation}\n{}", self.describe());
        self.trace(format_args!("reached: {situation}"));
    }

    /// The leader that `host` follows.
    pub(super) fn leader_at(&self, host: usize) -> usize {
        self.hosts[host].view().leader
    }

    /// Cuts links for `duration`, or until [`World::calm`].
    pub(super) fn cut(&self, duration: u64, cut: Cut) {
        self.network.borrow_mut().weather.cut = Some((self.now() + duration, cut));
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::injected_bug::injected;

    #[test]
    fn a_script_that_fails_only_with_its_bug_detects_it() {
        detects(Bug::Twice, "twice", || assert!(!injected(Bug::Twice), "it runs twice"));
        assert!(!injected(Bug::Twice));
    }

    #[test]
    #[should_panic(expected = "does not detect Twice")]
    fn a_script_that_always_passes_is_reported() {
        detects(Bug::Twice, "twice", || {});
    }

    #[test]
    #[should_panic(expected = "but fails with: another failure")]
    fn another_failure_is_no_detection() {
        detects(Bug::Twice, "twice", || assert!(!injected(Bug::Twice), "another failure"));
    }

    #[test]
    #[should_panic(expected = "but fails with: the script has not reached")]
    fn a_missed_situation_is_no_detection() {
        let world = World::new(0, Shape::BARE);
        detects(Bug::Twice, "twice", || world.assert_reached("twice", !injected(Bug::Twice)));
    }
}
