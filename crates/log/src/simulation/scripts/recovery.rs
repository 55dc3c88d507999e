//! Scripts about backups, restores and recoveries. For example, a backup at a member that is behind
//! must have every acknowledged write.

use crate::disk::Contents;
use crate::injected_bug::Bug;
use crate::operation::Action;
use crate::platform::environment::lock;
use crate::simulation::TIMEOUT;
use crate::simulation::ledger::Command;
use crate::simulation::operations::BACKUP;
use crate::simulation::operator::RECOVERY_TIME;
use crate::simulation::restore::forks::Source;
use crate::simulation::script::{
    LOST, assert_kept, assert_refused, await_voter, back_up, detects, prefer_ordering, propose,
    single, start_intact, unjudged, unstarted, write,
};
use crate::simulation::volume::{Content, Volume};
use crate::simulation::world::{Crash, Shape, World};
use crate::{RestoreError, SubscriptionError, backup};
use heardof_sim::platform::Cut;
use std::io::{self, Read};

const MIXED: &str = "the old and the new cluster disturb each other";
const OVERLOOKED: &str = "a start overlooks an interrupted recovery";
const RESUMES: &str = "a subscriber resumes in another history";

/// Begins a new history at host 0, and waits until its replica votes.
fn begin_history(world: &mut World, source: &Source) {
    world.fork(source, &[]);
    await_voter(world, 0);
}

/// Stops all hosts, and returns their volumes.
fn stop_all(world: &mut World) -> [Content; 3] {
    (0..3).for_each(|host| world.crash(host, Crash::Process));
    [0, 1, 2].map(|host| world.content(host))
}

/// The log in the data directory of a stopped replica.
fn stored_log(world: &mut World, content: &Content) -> Contents {
    let env = world.tool(&Volume::new(content.clone().into()));
    Contents::read(&env, "data".as_ref()).expect("the directory is intact")
}

#[test]
#[ignore = "slow"]
fn a_backup_at_a_member_that_is_behind_has_every_acknowledged_write() {
    detects(Bug::BackupWithoutBarrier, "a backup lacks an acknowledged write", || {
        let mut world = unjudged(Shape::TYPED);
        write(&mut world, 2, [1]);
        world.cut(RECOVERY_TIME, Cut::Isolate(2));
        write(&mut world, 0, [2]);

        let call = world.call_handle(2, Action::BackupTo(BACKUP.into())).expect("host 2 is open");
        world.run_for(2 * TIMEOUT);
        let is_behind = world.hosts[2].view().applied < world.hosts[0].view().applied;
        world.assert_reached("host 2 has missed a write", is_behind);

        world.calm();
        let (answer, volume) = world.finish(call, RECOVERY_TIME);
        world.assert_reached("the backup is reported", matches!(answer, Some(Ok(_))));
        let file = lock(&volume).files().remove(BACKUP).expect("the backup is reported");
        assert_eq!(world.content_of(&file), [1, 2], "a backup lacks an acknowledged write");
    });
}

#[test]
fn a_reported_backup_survives_a_power_failure() {
    detects(Bug::BackupUnsynced, "a reported backup is lost", || {
        let mut world = single(Shape::TYPED);
        write(&mut world, 0, [1, 2]);
        back_up(&mut world);

        lock(&world.hosts[0].volume).tear(BACKUP, 0);
        world.crash(0, Crash::Power);
        let file = world.content(0).files().remove(BACKUP).unwrap_or_default();
        if let Err(error) = backup::read(&file[..], BACKUP.as_ref(), |_| ()) {
            panic!("a reported backup is lost: {error}");
        }
        assert_eq!(world.content_of(&file), [1, 2]);
    });
}

/// Host 0 begins a new history from a `source` with the command 1. The two other members, which
/// also have the command 2, return afterwards. Each history must keep its own commands.
fn fork_beside_old_members(source: impl Fn(&mut World) -> Source) {
    let mut world = unjudged(Shape::TYPED);
    write(&mut world, 0, [1]);
    let source = source(&mut world);
    world.crash(0, Crash::Process);
    write(&mut world, 1, [2]);
    stop_all(&mut world);

    begin_history(&mut world, &source);
    write(&mut world, 0, [3]);
    (1..3).for_each(|host| world.start(host));
    world.run_for(10 * TIMEOUT);

    let is_old = |host: usize| world.hosts[host].view().epoch == 0;
    let are_apart = world.hosts.iter().all(|host| host.is_running()) && is_old(1) && is_old(2);
    assert!(are_apart, "{MIXED}:\n{}", world.describe());
    assert_kept(&mut world, 0, &[1, 3]);
    assert_kept(&mut world, 1, &[1, 2]);
}

#[test]
#[ignore = "slow"]
fn a_restored_cluster_and_the_old_members_stay_apart() {
    detects(Bug::RestoreKeepsIdentity, MIXED, || {
        fork_beside_old_members(|world| Source::Backup(back_up(world)));
    });
}

#[test]
#[ignore = "slow"]
fn a_recovered_cluster_and_the_old_members_stay_apart() {
    detects(Bug::RecoveryKeepsIdentity, MIXED, || {
        fork_beside_old_members(|world| {
            world.terminate(0);
            Source::Directories(vec![world.content(0)])
        });
    });
}

/// A single replica with the command 1, and its backup. Later runs keep all entries.
fn with_backup() -> (World, Source) {
    let mut world = single(Shape::TYPED);
    world.kept_entries = Some(usize::MAX);
    write(&mut world, 0, [1]);
    let backup = Source::Backup(back_up(&mut world));
    (world, backup)
}

/// Asserts that host 0 tells a subscriber at this position to begin again.
fn assert_foreign(world: &mut World, position: u64) {
    let mut feed = world.handle(0).expect("host 0 has answered").subscribe(position);
    // The subscription checks the position with a read, which ends before this one.
    world.read_ledger(0);
    let next = feed();
    assert!(matches!(next, Err(SubscriptionError::Lagged { .. })), "{RESUMES}: {next:?}");
}

#[test]
#[ignore = "slow"]
fn a_subscriber_cannot_resume_in_another_restore_of_its_backup() {
    detects(Bug::ForksOverlap, RESUMES, || {
        let (mut world, backup) = with_backup();
        begin_history(&mut world, &backup);
        write(&mut world, 0, [2]);
        let position = world.last_position().expect("host 0 has answered");

        begin_history(&mut world, &backup);
        write(&mut world, 0, 3..10);
        assert_foreign(&mut world, position);
    });
}

#[test]
#[ignore = "slow"]
fn a_subscriber_cannot_resume_ahead_of_the_history() {
    detects(Bug::PositionUnchecked, RESUMES, || {
        let (mut world, backup) = with_backup();
        world.crash(0, Crash::Process);
        let original = world.content(0);
        begin_history(&mut world, &backup);
        write(&mut world, 0, [2]);
        let position = world.last_position().expect("host 0 has answered");

        // The operator returns to the original data directory.
        world.crash(0, Crash::Process);
        world.mount(0, &original);
        start_intact(&mut world, 0);
        write(&mut world, 0, [3]);
        let is_ahead = world.last_position() < Some(position);
        world.assert_reached("the subscriber is ahead of the history", is_ahead);
        assert_foreign(&mut world, position);
    });
}

#[test]
#[ignore = "slow"]
fn no_replica_starts_from_an_interrupted_recovery() {
    detects(Bug::RecoveryUnmarked, OVERLOOKED, || {
        let mut world = unjudged(Shape::TYPED);
        write(&mut world, 0, [1, 2]);
        let [original, ..] = stop_all(&mut world);
        let source = Source::Directories(vec![original.clone()]);
        let is_new = |name: &String| name.starts_with("journal.") && original.file(name).is_none();

        // The kill comes one step later each time, until the new history has its first journal.
        for steps in 0.. {
            world.mount(0, &original);
            lock(&world.hosts[0].volume).changes_left = Some(steps);
            let is_killed = world.attempt_fork(&source).is_err() && world.content(0).has_died;
            world.assert_reached("the recovery is killed", is_killed);
            world.crash(0, Crash::Process);

            let content = world.content(0);
            let has_journal = content.names().iter().any(is_new);
            if has_journal || content.file("recovering").is_some() {
                world.start(0);
                let error = world.hosts[0].error.take().map(|error| error.to_string());
                let has_advice = error.as_ref().is_some_and(|it| it.ends_with("and recover again"));
                assert!(has_advice, "{OVERLOOKED}: {error:?}");
            }
            if has_journal {
                break;
            }
        }

        world.attempt_fork(&source).expect("a recovery can be repeated");
        start_intact(&mut world, 0);
        assert_kept(&mut world, 0, &[1, 2]);
    });
}

/// Reads a backup, and keeps the content that a kill during each read would leave.
struct Watched<'a> {
    file: &'a [u8],
    volume: Volume,
    contents: Vec<Content>,
}

impl Read for Watched<'_> {
    fn read(&mut self, out: &mut [u8]) -> io::Result<usize> {
        self.contents.push(lock(&self.volume).clone());
        self.file.read(out)
    }
}

#[test]
#[ignore = "slow"]
fn no_replica_starts_from_a_restore_that_was_killed_while_it_read_the_backup() {
    detects(Bug::RestoreMarkedLate, LOST, || {
        let mut world = single(Shape::TYPED);
        write(&mut world, 0, [1, 2]);
        let file = back_up(&mut world);
        world.crash(0, Crash::Process);
        world.mount(0, &Content::default());

        let volume = world.hosts[0].volume.clone();
        let mut watched = Watched { file: &file, volume, contents: vec![] };
        world.restore(0, &mut watched).expect("the file is a backup");
        world.assert_reached("the restore reads the backup", !watched.contents.is_empty());

        for content in watched.contents {
            world.mount(0, &content);
            world.crash(0, Crash::Power);
            assert_refused(&mut world, "and restore again", &[1, 2]);

            // A rejected backup does not remove the mark of the interrupted restore.
            assert!(matches!(world.restore(0, &file[..40]), Err(RestoreError::Backup(_))));
            assert_refused(&mut world, "and restore again", &[1, 2]);

            world.restore(0, &file[..]).expect("the directory has only the mark");
            start_intact(&mut world, 0);
            assert_kept(&mut world, 0, &[1, 2]);
            world.crash(0, Crash::Process);
        }
    });
}

#[test]
#[ignore = "slow"]
fn a_recovery_prefers_a_decision_to_a_vote() {
    detects(Bug::VoteBeatsDecision, "other commands than were acknowledged", || {
        let mut world = unjudged(Shape::TYPED);
        write(&mut world, 0, [1]);
        world.assert_reached("host 0 leads", world.leader_at(0) == 0);

        // The leader votes for a command that no other member sees.
        world.cut(RECOVERY_TIME, Cut::Isolate(0));
        let command = Command { id: 9, amount: 1, ..Command::default() };
        drop(propose(&world, 0, command));
        write(&mut world, 1, [2, 3]);
        let [own, copy, _] = stop_all(&mut world);
        world.calm();

        let votes = stored_log(&mut world, &own).past.votes;
        let decided = stored_log(&mut world, &copy).past.decided;
        let differs = votes.iter().any(|(slot, vote)| {
            vote.ts.is_some() && decided.get(slot).is_some_and(|batch| *batch != vote.x)
        });
        world.assert_reached("host 1 has decided against a vote of host 0", differs);

        begin_history(&mut world, &Source::Directories(vec![own, copy]));
        assert_kept(&mut world, 0, &[1, 2, 3]);
    });
}

#[test]
#[ignore = "slow"]
fn a_recovery_keeps_a_write_that_is_only_in_the_rounds_of_a_copy() {
    detects(Bug::CopiedRoundsIgnored, LOST, || {
        let mut world = unstarted(Shape::TYPED);
        world.suspend_oracle();
        prefer_ordering(&mut world, "raft");
        world.make_whole();
        world.await_preferred_ordering();
        write(&mut world, 0, [1]);

        world.crash(0, Crash::Process);
        write(&mut world, 1, [2, 3]);
        let end = world.hosts[1].view().applied;
        let [own, copies @ ..] = stop_all(&mut world);

        let copy = copies.into_iter().find(|copy| stored_log(&mut world, copy).journaled < end);
        world.assert_reached("a member has not stored the last slot as applied", copy.is_some());
        begin_history(&mut world, &Source::Directories([own].into_iter().chain(copy).collect()));
        assert_kept(&mut world, 0, &[1, 2, 3]);
    });
}
