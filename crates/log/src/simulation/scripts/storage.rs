//! Scripts about journals, snapshots and states on disk. For example, a replica whose last journal
//! is missing must refuse to start.

use crate::OperationError;
use crate::error::ReplicaError;
use crate::injected_bug::Bug;
use crate::journal::{FILLER, Generation, SECTOR};
use crate::operation::Action;
use crate::platform::environment::lock;
use crate::simulation::TIMEOUT;
use crate::simulation::application::HasLedger;
use crate::simulation::defects::{Deviation, PlannedError};
use crate::simulation::ledger::{Command, Program};
use crate::simulation::operations::BACKUP;
use crate::simulation::operator::RECOVERY_TIME;
use crate::simulation::script::{
    LOST, REFUSED, assert_kept, assert_refused, compact, detects, operate, pause, single, snapshot,
    start_intact, unjudged, write,
};
use crate::simulation::state_faults::COMPARISON_TIME;
use crate::simulation::world::{Crash, Shape, World};
use crate::state::fault::StorageStep;

/// The symptoms of [`assert_survives`] and [`deviate`].
const STOPS: &str = "stops the replica";
const UNNOTICED: &str = "goes unnoticed";

/// The names of the journals of host 0, from the first to the last.
fn journals(world: &World) -> Vec<String> {
    let mut names = lock(&world.hosts[0].volume).names();
    names.retain(|name| name.starts_with("journal."));
    names.sort_by_key(String::len);
    names
}

fn last_journal(world: &World) -> (String, Vec<u8>) {
    let name = journals(world).pop().expect("the replica has run");
    let bytes = lock(&world.hosts[0].volume).file(&name).expect("the file is listed").into();
    (name, bytes)
}

/// Whether the store of host 0 has committed the command with this id.
fn is_committed(world: &World, id: u32) -> bool {
    world.open_store(0).ledger().executed.contains(&id)
}

/// Makes the next call of a method of a store fail.
fn fail_once(world: &World, host: usize, step: StorageStep) {
    let error = PlannedError { step, points: 0..1, panics: false };
    lock(&world.hosts[host].volume).defects.error = Some(error);
}

/// Asserts that a host runs on after a failure, also when it executes a command.
fn assert_survives(world: &mut World, host: usize, failure: &str) {
    if let Some(answer) = world.handle(host).map(|log| log.propose(Command::default())) {
        world.wait_for(host, answer, RECOVERY_TIME);
    }
    world.run_for(2 * TIMEOUT);
    assert!(world.hosts[host].is_running(), "{failure} {STOPS}: {:?}", world.hosts[host].error);
}

#[test]
fn a_snapshot_that_cannot_be_decoded_is_refused() {
    detects(Bug::RestoreUnchecked, LOST, || {
        let mut world = single(Shape::TYPED);
        write(&mut world, 0, [1, 2]);
        snapshot(&mut world, 0);
        world.crash(0, Crash::Process);

        world.accepts_replays = true;
        let program = std::mem::replace(&mut world.hosts[0].program, Program::OtherState);
        assert_refused(&mut world, "another type", &[1, 2]);

        world.hosts[0].program = program;
        start_intact(&mut world, 0);
        assert_kept(&mut world, 0, &[1, 2]);
    });
}

/// Asks for a snapshot whose serialization fails halfway. Returns whether the operator is told so.
fn fail_snapshot(world: &mut World) -> bool {
    let program = std::mem::replace(&mut world.hosts[0].program, Program::Unwritable);
    let answer = operate(world, 0, Action::Snapshot);
    world.hosts[0].program = program;
    matches!(answer, Some(Err(OperationError::CopyFailed(_))))
}

#[test]
fn an_incomplete_snapshot_replaces_no_journal() {
    detects(Bug::WriteUnchecked, REFUSED, || {
        let mut world = single(Shape::TYPED);
        write(&mut world, 0, [1, 2]);
        let has_failed = fail_snapshot(&mut world);

        world.crash(0, Crash::Process);
        start_intact(&mut world, 0);
        assert_kept(&mut world, 0, &[1, 2]);
        world.assert_reached("the snapshot has failed", has_failed);
    });
}

#[test]
fn a_replica_with_complete_journals_survives_a_failed_snapshot() {
    detects(Bug::FailedSnapshotStops, STOPS, || {
        let mut world = single(Shape::TYPED);
        write(&mut world, 0, [1, 2]);
        let has_failed = fail_snapshot(&mut world);

        assert_survives(&mut world, 0, "a failed snapshot");
        assert_kept(&mut world, 0, &[1, 2]);
        world.assert_reached("the snapshot has failed", has_failed);
    });
}

#[test]
fn a_journal_whose_end_is_zeroed_is_refused() {
    detects(Bug::DamageIsTorn, LOST, || {
        let mut world = single(Shape::BARE);
        write(&mut world, 0, [1]);
        let (name, before) = last_journal(&world);
        write(&mut world, 0, [2]);
        world.crash(0, Crash::Power);

        let (last, after) = last_journal(&world);
        world.assert_reached("one journal has both commands", last == name && after != before);
        let common = before.iter().zip(&after).take_while(|(old, new)| old == new).count();
        lock(&world.hosts[0].volume).damage(&name, |bytes| bytes[common..].fill(0));

        assert_refused(&mut world, "cut short or overwritten", &[1, 2]);
    });
}

/// Whether a journal has sectors that an earlier use of its file has written.
fn has_old_sectors(journal: &[u8]) -> bool {
    let Some(generation) = Generation::of(journal) else { return false };
    let mut sectors = (0..).step_by(SECTOR).zip(journal.chunks(SECTOR));
    sectors.any(|(at, sector)| sector != [FILLER; SECTOR] && generation.ignores(at, sector))
}

#[test]
fn a_journal_in_a_reused_file_ignores_the_old_sectors() {
    const MAX_WRITES: usize = 1000;

    detects(Bug::OldSectorsRead, REFUSED, || {
        let mut world = single(Shape { size_divisor: 1 << 13, ..Shape::BARE });
        let is_reused = |world: &World| has_old_sectors(&last_journal(world).1);
        let mut ids = vec![];
        while !is_reused(&world) && ids.len() < MAX_WRITES {
            let id = ids.len() as u32 + 1;
            write(&mut world, 0, [id]);
            ids.push(id);
        }

        world.crash(0, Crash::Process);
        world.assert_reached("the last journal is in a reused file", is_reused(&world));
        start_intact(&mut world, 0);
        assert_kept(&mut world, 0, &ids);
    });
}

#[test]
fn a_directory_without_its_last_journal_is_refused() {
    detects(Bug::LastJournalOptional, LOST, || {
        let mut world = single(Shape::BARE);
        write(&mut world, 0, [1]);

        // A restart begins a journal. The snapshot that would replace the first one is delayed.
        world.crash(0, Crash::Process);
        world.hosts[0].machine.task_time.set(RECOVERY_TIME);
        start_intact(&mut world, 0);
        write(&mut world, 0, [2]);
        world.crash(0, Crash::Process);
        world.calm();

        let has_two = journals(&world) == ["journal.0", "journal.1"];
        world.assert_reached("each command is in a journal of its own", has_two);
        lock(&world.hosts[0].volume).set_file("journal.1", None);
        assert_refused(&mut world, "the file is missing", &[1, 2]);
    });
}

#[test]
fn a_store_is_synced_before_its_journals_are_deleted() {
    detects(Bug::CheckpointUnsynced, REFUSED, || {
        let mut world = single(Shape::STORE);
        write(&mut world, 0, [1, 2]);
        let (journal, _) = last_journal(&world);
        snapshot(&mut world, 0);
        world.assert_reached("the journal is deleted", !journals(&world).contains(&journal));

        lock(&world.hosts[0].volume).store.lose_unsynced();
        world.crash(0, Crash::Power);
        start_intact(&mut world, 0);
        assert_kept(&mut world, 0, &[1, 2]);
    });
}

#[test]
fn a_store_keeps_its_request_ids_across_a_restart() {
    detects(Bug::RequestIdsUnstored, "a retry is executed again", || {
        let mut world = single(Shape::STORE);
        world.await_handles();
        let order = world.order(0, 1);
        let answer = world.execute(0, &order);
        world.reach("no replay repeats the command", |world| is_committed(world, order.command.id));

        world.crash(0, Crash::Process);
        world.await_handles();
        assert_eq!(world.outcome(0, &order), Ok(answer), "a retry is executed again");
    });
}

#[test]
fn a_view_of_a_store_has_every_answered_command() {
    detects(Bug::ViewBeforeCommit, "a view lacks an answered command", || {
        let mut world = single(Shape::STORE);
        write(&mut world, 0, [1]);
        world.assert_reached("the command is in an open batch", !is_committed(&world, 1));

        let read = world.handle(0).expect("the replica has answered").read_snapshot(0);
        let view = world.wait_for(0, read, RECOVERY_TIME).and_then(Result::ok);
        assert_eq!(view.expect("the view opens").count, 1, "a view lacks an answered command");
    });
}

/// The store of host 2 begins to differ from the two others. Only its replica must stop.
fn deviate(deviation: Deviation) {
    let mut world = unjudged(Shape::STORE);
    world.await_handles();
    lock(&world.hosts[2].volume).defects.deviation = Some(deviation);
    world.probe(2, 2 * COMPARISON_TIME);

    let error = &world.hosts[2].error;
    let has_diverged = matches!(error, Some(ReplicaError::Diverged { .. }));
    assert!(has_diverged, "{deviation:?} {UNNOTICED}: {error:?}");
    assert_kept(&mut world, 0, &[]);
}

#[test]
#[ignore = "slow"]
fn a_store_with_other_answers_stops_its_replica() {
    detects(Bug::AnswersUncompared, UNNOTICED, || deviate(Deviation::Answers(1)));
}

#[test]
#[ignore = "slow"]
fn a_store_with_other_contents_stops_its_replica() {
    detects(Bug::ContentsUncompared, UNNOTICED, || deviate(Deviation::Contents(1)));
}

#[test]
fn a_replica_survives_a_failed_copy_of_its_store() {
    detects(Bug::FailedCopyStops, STOPS, || {
        let mut world = single(Shape::STORE);
        write(&mut world, 0, [1]);
        fail_once(&world, 0, StorageStep::Snapshot);
        let answer = operate(&mut world, 0, Action::BackupTo(BACKUP.into()));
        let has_failed = lock(&world.hosts[0].volume).defects.errors == 1;
        world.assert_reached("the copy has failed", has_failed);

        assert_survives(&mut world, 0, "a failed copy");
        assert!(matches!(answer, Some(Err(OperationError::CopyFailed(_)))), "{answer:?}");
        assert_kept(&mut world, 0, &[1]);
    });
}

#[test]
#[ignore = "slow"]
fn a_replica_that_cannot_store_a_received_state_asks_again() {
    detects(Bug::FailedReceiveStops, STOPS, || {
        let mut world = unjudged(Shape::STORE);
        world.crash(2, Crash::Process);
        write(&mut world, 0, [1, 2]);
        compact(&mut world, &[0, 1]);

        fail_once(&world, 2, StorageStep::Receive);
        world.start(2);
        let defects = |world: &World| lock(&world.hosts[2].volume).defects.clone();
        world.reach("the transfer has failed", |world| defects(world).errors == 1);
        world.reach("another transfer has ended, or the replica", |world| {
            defects(world).installs == 1 || !world.hosts[2].is_running()
        });

        assert_survives(&mut world, 2, "a failed transfer");
        assert_kept(&mut world, 2, &[1, 2]);
    });
}

/// A simulated job cannot block. A real writer holds its view while it waits for its receiver, so
/// the script counts the views.
#[test]
#[ignore = "slow"]
fn a_stalled_receiver_blocks_no_other() {
    detects(Bug::ViewShared, "needs the view that a stalled receiver holds", || {
        let mut world = single(Shape::STORE);
        write(&mut world, 0, [1]);
        compact(&mut world, &[0]);
        world.contact = Some(0);
        let defects = |world: &World, host: usize| lock(&world.hosts[host].volume).defects.clone();

        let stalled = world.add_learner();
        world.start(stalled);
        world.reach("a view is written", |world| defects(world, 0).written_views == 1);
        pause(&world, stalled);
        world.assert_reached("the transfer is unfinished", defects(&world, stalled).installs == 0);

        let other = world.add_learner();
        world.start(other);
        world.reach("the other learner has the state", |world| defects(world, other).installs == 1);
        let views = defects(&world, 0).written_views;
        assert_eq!(views, 2, "a learner needs the view that a stalled receiver holds");

        world.calm();
        assert_eq!(world.read_ledger(stalled).executed, [1]);
    });
}
