//! Carries out the [operations](crate::operation) of handles and of operators' connections.
//!
//! | operation | after a read barrier | is complete when |
//! |---|---|---|
//! | remove, transfer | the leader is asked, again and again | this replica has applied the change |
//! | retry the ordering | the heartbeats carry the request | this replica has applied the seal |
//! | backup | the state is frozen once it has all that is applied | the file is durable, or the last part is sent |
//! | backup after the loss of the directory | the same, or without a barrier if none passes | the same |
//! | finalize | needs none | every member that answers knows of it |
//! | snapshot | needs none | the data directory has one with all that was applied at the request |

use super::transfer::{STALL_TIMEOUT, StateSender, StateSource};
use super::{Protocol, Server};
use crate::backup::Writer;
use crate::cluster::members::{CHANGE_TIMEOUT, Change, ChangeReply};
use crate::config::settings::{Settings, StopCondition};
use crate::events::Event;
use crate::injected_bug::{Bug, injected};
use crate::machine::{FaultCell, InnerMachine, SnapshotWriter};
use crate::message::Message;
use crate::obstacle::Obstacle;
use crate::operation::{Action, Answer, Control, OperationError, Outcome, WAIT, format_answer};
use crate::platform::environment::Environment;
use crate::platform::network::Network;
use crate::replica::{Barrier, ForwardReason};
use crate::{Backup, identity};
use heardof_core::Pid;
use heardof_net::{ClientId, SHORTEST_SLEEP};
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

/// How often the leader is asked, and how often a connection hears that its operation goes on; in
/// nanoseconds.
const REPEAT: u64 = 200_000_000;
/// How long a successor has to become able to lead, in nanoseconds. Heartbeats report that ten
/// times meanwhile.
const SUCCESSOR_TIMEOUT: u64 = 2_000_000_000;
/// How long a backup waits for its barrier at a replica that has lost its directory.
const RESCUE_DELAY: u64 = 2_000_000_000;
/// A successor may be this many slots behind.
const MAX_SUCCESSOR_LAG: u64 = 1024;

pub(super) struct Operations {
    pub(super) control: Arc<Control>,
    reloads: Option<StopCondition>,
    tasks: Vec<Task>,
    downloads: Vec<Download>,
    /// A part of a backup was sent in this turn, and more may follow at once.
    has_sent: bool,
    /// When connections next hear that their operations go on.
    tell_at: u64,
}

struct Task {
    action: Action,
    caller: Caller,
    stage: Stage,
    started_at: u64,
    /// When the leader is asked next.
    ask_at: u64,
}

enum Caller {
    Handle(oneshot::Sender<Answer>),
    Connection(ClientId),
}

#[derive(Clone, PartialEq, Eq)]
enum Stage {
    New,
    Barrier(Barrier),
    /// The barrier has passed at this time, with so many slots applied.
    Current {
        since: u64,
        applied: u64,
    },
    /// The snapshot is to have so many slots. The disk had been full so often before, and so many
    /// snapshots had failed.
    Snapshot {
        applied: u64,
        full: u64,
        failed: u64,
    },
    Refused(String),
}

enum Step {
    Wait,
    Answer(Answer),
    /// The state has everything that the backup needs.
    Freeze,
}

/// A backup on its way over a connection.
struct Download {
    sender: StateSender,
    fault: FaultCell,
    /// When the connection last took something, or had nothing left to take.
    progressed_at: u64,
}

impl Operations {
    pub(super) fn new(settings: &Settings) -> Operations {
        let (control, reloads) = (settings.control.clone(), settings.reloads.clone());
        Operations {
            control,
            reloads,
            tasks: vec![],
            downloads: vec![],
            has_sent: false,
            tell_at: 0,
        }
    }

    fn push(&mut self, action: Action, caller: Caller, now: u64) {
        self.tasks.push(Task { action, caller, stage: Stage::New, started_at: now, ask_at: now });
    }

    /// A connection has one operation at a time. `None`: it is to be closed.
    pub(super) fn request(&mut self, from: ClientId, action: Action, now: u64) -> Option<()> {
        let is_busy = self.tasks.iter().any(|task| task.is_of(from))
            || self.downloads.iter().any(|download| download.sender.to == from);
        (!is_busy).then(|| self.push(action, Caller::Connection(from), now))
    }

    pub(super) fn is_gone(&mut self, client: ClientId) {
        self.tasks.retain(|task| !task.is_of(client));
        self.downloads.retain(|download| download.sender.to != client);
    }

    /// The leader has refused a change of the members.
    pub(super) fn refuse_removals(&mut self, why: &str) {
        let has_asked = |task: &&mut Task| {
            matches!((&task.action, &task.stage), (Action::Remove { .. }, Stage::Current { .. }))
        };
        self.tasks
            .iter_mut()
            .filter(has_asked)
            .for_each(|task| task.stage = Stage::Refused(why.into()));
    }

    /// Leaves the operations of handles to the server of the next epoch. Connections end with this
    /// one.
    pub(super) fn pass_on(&mut self) {
        for Task { action, caller, .. } in self.tasks.drain(..) {
            if let Caller::Handle(sender) = caller {
                self.control.push((action, sender));
            }
        }
    }

    /// How long the server may sleep, if an operation limits that.
    #[inline]
    pub(super) fn patience(&self) -> Option<Duration> {
        (!self.is_idle()).then_some(if self.has_sent { Duration::ZERO } else { SHORTEST_SLEEP })
    }

    #[inline]
    fn is_idle(&self) -> bool {
        self.tasks.is_empty() && self.downloads.is_empty()
    }
}

impl Task {
    fn is_of(&self, client: ClientId) -> bool {
        matches!(self.caller, Caller::Connection(from) if from == client)
    }

    fn is_due(&mut self, now: u64) -> bool {
        let is_due = now >= self.ask_at;
        if is_due {
            self.ask_at = now + REPEAT;
        }
        is_due
    }
}

fn fail(error: OperationError) -> Step {
    Step::Answer(Err(error))
}

fn unwritable(fault: &FaultCell) -> OperationError {
    fault
        .get()
        .map_or(OperationError::StateUnwritable, |why| OperationError::CopyFailed(why.to_string()))
}

fn send_text(clients: &mut impl Network, to: ClientId, text: &str) {
    clients.write(to, |out| Message::Text(text).encode(out));
}

impl<S: InnerMachine, F: Protocol> Server<S, F> {
    #[inline]
    pub(super) fn operate(&mut self, clients: &mut impl Network) {
        if self.operations.reloads.as_ref().is_some_and(|is_due| is_due()) {
            // The events report the result.
            let _ = self.reload_certificates();
        }
        if self.operations.control.has_orders() || !self.operations.is_idle() {
            self.advance_operations(clients);
        }
    }

    #[cold]
    fn advance_operations(&mut self, clients: &mut impl Network) {
        for (action, sender) in self.operations.control.take() {
            self.operations.push(action, Caller::Handle(sender), self.now);
        }
        let tells = self.now >= self.operations.tell_at;
        if tells {
            self.operations.tell_at = self.now + REPEAT;
        }
        for mut task in std::mem::take(&mut self.operations.tasks) {
            match (self.step(&mut task, clients), task.caller) {
                (Step::Wait, caller) => {
                    if let (Caller::Connection(to), true) = (&caller, tells) {
                        send_text(clients, *to, WAIT);
                    }
                    self.operations.tasks.push(Task { caller, ..task });
                }
                // The caller may have stopped waiting.
                (Step::Answer(answer), Caller::Handle(sender)) => _ = sender.send(answer),
                (Step::Answer(answer), Caller::Connection(to)) => {
                    send_text(clients, to, &format_answer(&answer))
                }
                (Step::Freeze, caller) => self.start_backup(task.action, caller),
            }
        }
        self.send_backups(clients, tells);
    }

    fn step(&mut self, task: &mut Task, clients: &mut impl Network) -> Step {
        let is_late = self.now > task.started_at + CHANGE_TIMEOUT.as_nanos() as u64;
        // The process ids of this server are those of the replica's members only within its epoch.
        let is_in_epoch = self.replica.membership.knows_epoch() && !self.replica.has_left_epoch();
        match (&mut task.action, task.stage.clone()) {
            (Action::ReloadCertificates, _) => return Step::Answer(self.reload_certificates()),
            (Action::Snapshot, _) => return self.step_snapshot(&mut task.stage),
            (Action::ListMembers, _) if !self.replica.has_left_epoch() => {
                return Step::Answer(Ok(Outcome::Members(self.progress())));
            }
            (Action::Remove { name, was_member: true }, _)
                if self.replica.members().place(identity(name)).is_none() =>
            {
                return Step::Answer(Ok(Outcome::Done));
            }
            (Action::RetryOrdering, Stage::Current { .. })
                if self.replica.choice.abandonment(&self.replica.chain).is_none() =>
            {
                return Step::Answer(Ok(Outcome::Done));
            }
            (_, Stage::Refused(why)) => return fail(OperationError::Refused(why)),
            _ if is_late => return fail(OperationError::TimedOut),
            _ if !is_in_epoch => return Step::Wait,
            (Action::FinalizeFormats, _) => {
                return self.step_finalization(task.started_at).map_or(Step::Wait, Step::Answer);
            }
            (_, Stage::New) => task.stage = Stage::Barrier(self.replica.reads.request_barrier()),
            _ => {}
        }
        if matches!(task.stage, Stage::Barrier(barrier) if self.replica.reads.has_passed(barrier) || injected(Bug::BackupWithoutBarrier))
            || self.rescues_state(task)
        {
            task.stage = Stage::Current { since: self.now, applied: self.replica.applied() };
        }
        let Stage::Current { since, applied } = task.stage else { return Step::Wait };
        match task.action.clone() {
            Action::Remove { name, .. } => self.step_removal(task, name, clients),
            Action::Transfer(_) if self.replica.has_algorithm() => {
                fail(OperationError::NotOffered(self.replica.segment().ordering.name().into()))
            }
            Action::Transfer(name) => self.step_transfer(task, name, since, clients),
            Action::RetryOrdering => self.step_retry(since),
            Action::BackupTo(_) | Action::StreamBackup
                if let Some(slot) = self.replica.dispute() =>
            {
                fail(OperationError::CopyFailed(Obstacle::Dispute { slot }.to_string()))
            }
            // A restore would make a cache the reference, so the disk takes a copy first.
            _ if self.programs.is_dependent() => match &mut self.disk {
                Some(disk) if disk.snapshot_slot() >= Some(applied) => Step::Freeze,
                Some(disk) => {
                    disk.request_snapshot(applied);
                    Step::Wait
                }
                None => fail(OperationError::CopyFailed(
                    "the state of this replica is only a cache; ask another member".into(),
                )),
            },
            // A snapshot before the first slot could not be told from no state.
            _ if self.replica.snapshot_slot() >= applied.max(1) => Step::Freeze,
            _ if applied == 0 => {
                self.replica.demand_progress();
                Step::Wait
            }
            _ => Step::Wait,
        }
    }

    /// Without a majority of directories no barrier passes, and nothing more is acknowledged. The
    /// state in memory is then saved, once it has all that the others have applied.
    fn rescues_state(&self, task: &Task) -> bool {
        matches!(task.action, Action::BackupTo(_) | Action::StreamBackup)
            && matches!(task.stage, Stage::Barrier(_))
            && self.lost_directory().is_some()
            && self.now >= task.started_at + RESCUE_DELAY
            && self.table.furthest(self.now) <= Some(self.replica.applied())
    }

    fn step_removal(&mut self, task: &mut Task, name: String, clients: &mut impl Network) -> Step {
        let (identity, leader) = (identity(&name), self.proposer_of_changes());
        if self.replica.members().place(identity).is_none() {
            return fail(OperationError::NotAMember(name));
        }
        task.action = Action::Remove { name, was_member: true };
        if !task.is_due(self.now) {
            return Step::Wait;
        }
        let request = Change::Remove(identity).request();
        // At a follower this makes the members replace a silent leader.
        if let ChangeReply::Refused(why) = self.change_members(&request) {
            return fail(OperationError::Refused(why));
        }
        if leader != self.me {
            self.ask([leader.index()], clients, &Message::ChangeMembers(&request));
        }
        Step::Wait
    }

    fn step_transfer(
        &mut self,
        task: &mut Task,
        name: String,
        since: u64,
        clients: &mut impl Network,
    ) -> Step {
        let Some(successor) = self.replica.members().place(identity(&name)) else {
            return fail(OperationError::NotAMember(name));
        };
        let (progress, leader) = (self.progress().swap_remove(successor), self.replica.leader());
        if !progress.votes() || progress.behind.is_some_and(|behind| behind > MAX_SUCCESSOR_LAG) {
            return if self.now > since + SUCCESSOR_TIMEOUT {
                fail(OperationError::NotReady(name))
            } else {
                Step::Wait
            };
        }
        if leader.index() == successor {
            return Step::Answer(Ok(Outcome::Done));
        }
        match task.is_due(self.now) {
            true if leader == self.me => self.replica.hand_over(Pid::new(successor)),
            true => {
                // A silent leader has to be replaced first.
                self.replica.demand_progress();
                let lead = Message::Forward {
                    reason: ForwardReason::Lead,
                    incarnation: successor as u64,
                    records: &[],
                };
                self.ask([leader.index()], clients, &lead);
            }
            false => {}
        }
        Step::Wait
    }

    fn step_retry(&mut self, since: u64) -> Step {
        let learner = self.replica.is_learner().then_some(self.me.index());
        match learner.or_else(|| self.replica.choice.dissenter(&self.table.orderings(self.now))) {
            None => self.replica.choice.retry(),
            Some(who) if self.now > since + SUCCESSOR_TIMEOUT => {
                return fail(OperationError::NotUnanimous(self.name(who)));
            }
            Some(_) => {}
        }
        Step::Wait
    }

    fn step_snapshot(&mut self, stage: &mut Stage) -> Step {
        if let Some(obstacle) = self.lost_directory() {
            return fail(OperationError::CopyFailed(obstacle.to_string()));
        }
        let Some(disk) = &mut self.disk else { return fail(OperationError::NoDataDirectory) };
        let Stage::Snapshot { applied, full, failed } = *stage else {
            *stage = Stage::Snapshot {
                applied: self.replica.applied(),
                full: disk.full,
                failed: disk.failed_snapshots().0,
            };
            disk.request_snapshot(self.replica.applied());
            return Step::Wait;
        };
        match disk.snapshot_slot() {
            Some(slot) if slot >= applied => {
                self.events.emit(&Event::info("snapshot_written").with("slot", slot));
                Step::Answer(Ok(Outcome::Slot(slot)))
            }
            _ if disk.full > full => fail(OperationError::DiskFull),
            _ if disk.failed_snapshots().0 > failed => {
                fail(OperationError::CopyFailed(disk.failed_snapshots().1.clone()))
            }
            _ => Step::Wait,
        }
    }

    fn reload_certificates(&self) -> Answer {
        let answer = match self.operations.control.certificates.reload() {
            Ok(true) => Ok(Outcome::Done),
            Ok(false) => Err(OperationError::NoCertificates),
            Err(error) => Err(OperationError::Certificates(error.to_string())),
        };
        self.events.emit(&match &answer {
            Ok(_) => Event::info("certificates"),
            Err(error) => Event::warn("certificates_refused").with("why", error),
        });
        answer
    }

    fn start_backup(&mut self, action: Action, caller: Caller) {
        self.events.emit(&Event::info("backup").with("slot", self.replica.snapshot_slot()));
        let fault = FaultCell::default();
        let state = match &self.disk {
            Some(disk) if self.programs.is_dependent() => disk.snapshot_writer(&fault),
            _ => self.replica.writer(&fault),
        };
        match (action, caller) {
            (Action::BackupTo(path), Caller::Handle(sender)) => {
                let env = self.env.clone();
                let control = self.operations.control.clone();
                self.env.spawn(move || {
                    let backup = write_backup(&env, &control, state, &fault, &path);
                    _ = sender.send(backup.map(Outcome::Backup));
                });
            }
            (Action::StreamBackup, Caller::Connection(to)) => {
                let source = StateSource::of_writer(state, fault, self.env.system.random());
                let sender = StateSender::new(&self.env, &source, to, &(0..u64::MAX));
                let download = Download { sender, fault: source.fault, progressed_at: self.now };
                self.operations.downloads.push(download);
            }
            (action, _) => unreachable!("this caller cannot ask for {action:?}"),
        }
    }

    fn send_backups(&mut self, clients: &mut impl Network, tells: bool) {
        let (Operations { downloads, has_sent, .. }, now) = (&mut self.operations, self.now);
        *has_sent = false;
        downloads.retain_mut(|Download { sender, fault, progressed_at }| {
            let mut is_drained = false;
            clients.write(sender.to, |out| {
                let has_put = sender.put(out);
                (*has_sent, is_drained) = (*has_sent || has_put, out.is_empty());
                if has_put || is_drained {
                    *progressed_at = now;
                }
            });
            let is_stalled = now > *progressed_at + STALL_TIMEOUT;
            if sender.has_failed {
                send_text(clients, sender.to, &format_answer(&Err(unwritable(fault))));
            } else if is_stalled {
                clients.cut(sender.to);
            } else if is_drained && tells {
                send_text(clients, sender.to, WAIT);
            }
            !(sender.has_failed || is_stalled || sender.has_sent_all())
        });
    }
}

/// Runs in the background, and gives up when the replica ends.
fn write_backup(
    env: &Environment,
    control: &Control,
    state: SnapshotWriter,
    fault: &FaultCell,
    path: &Path,
) -> Result<Backup, OperationError> {
    let (mut writer, mut written) = (Writer::create(env, path)?, Ok(()));
    let is_whole = state(&mut |bytes| {
        if written.is_ok() {
            written = if control.is_closed() {
                Err(OperationError::Stopped)
            } else {
                writer.put(bytes).map_err(Into::into)
            };
        }
        written.is_ok()
    });
    written?;
    if is_whole { Ok(writer.finish()?) } else { Err(unwritable(fault)) }
}
