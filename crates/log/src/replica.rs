//! One replica of the log, without I/O: in which slots it votes, what it proposes, what it has
//! applied.
//!
//! ```text
//!   slots   0 ··· applied │ ················ window ················ │ not to be joined yet
//!           └ in the log ─┘ └ instances of SlotVoting, many at once ─┘
//! ```
//!
//! The leader of a slot, a parameter of its instance, is decided by the slots that are a [`WINDOW`]
//! before it. A replica that has not applied those must not join: it would not know the leader.
//! That is the invariant of the log; what a slot decides is safe by the proof of SlotVoting.
//!
//! # Where to look
//!
//! Each part of a [`Replica`] is a type in a module of its own. What happens to a client's command:
//!
//! ```text
//!   submit ──► commands ──┬── this replica leads ──► proposals ──► a slot decides ──► log ──► apply ──► answers
//!                 ▲       └── another one does ──► forwarding ──► the leader              │
//!                 └──────── sent again until it is applied: retry ◄───────────────────────┘
//! ```
//!
//! The session of a client numbers its commands, and each replica executes only the next one. So a
//! command is executed once, even if it is sent twice. The replica that has the client answers from
//! its own state: no answer has to find its way back.
//!
//! | module | what it owns |
//! |---|---|
//! | `commands`, `retry`, `answers` | own clients' commands until they are applied, when they count as lost, and the answers |
//! | `reads` | reads of own clients, which need no slot; the same under an algorithm |
//! | `sessions` | which commands were executed |
//! | `forwarding` | commands on their way to the leader, and those of other replicas' clients |
//! | `proposals`, `window` | what this replica proposes while it leads; how many bytes may be under way, and when a slot opens |
//! | `leadership` | which replica leads which slot; silent leaders, candidates and successors |
//! | `advice` | what the server knows of the links between the members |
//! | `voting` | in which slots this replica votes |
//! | `recovery` | what an earlier incarnation has voted, and may have forgotten |
//! | `log`, `catch_up` | what slots have decided; serving a replica that is behind, and learning when this one is |
//! | `snapshots` | all that is applied, for a replica that is further behind, and for the disk |
//! | `replacement` | a copy of the state in place of one that another program has produced |
//! | `own_storage` | the commits of a state machine that keeps its state on disk |
//! | `membership`, `epochs` | which replicas there are, and how that changes |
//! | `seals`, `offers`, `relay` | what a new segment changes; what this replica asks its algorithm to commit, and through whom |
//! | `clock` | the time of the log |
//! | `checkpoints` | the slots at which replicas compare their states |
//! | `integrity` | the hash of the applied log; the failure that has stopped this replica |

mod advice;
mod answers;
mod catch_up;
mod checkpoints;
mod clock;
mod commands;
mod epochs;
mod forwarding;
mod integrity;
mod leadership;
mod log;
mod membership;
mod offers;
mod own_storage;
mod proposals;
mod reads;
mod recovery;
mod relay;
mod replacement;
mod retry;
mod seals;
mod sessions;
mod snapshots;
mod voting;
mod window;

pub(crate) use advice::{Access, Advice};
pub(crate) use answers::Answered;
pub(crate) use forwarding::ForwardReason;
pub(crate) use log::Block;
pub(crate) use own_storage::CommitTimer;
pub(crate) use reads::{Barrier, RunEnd};
pub(crate) use recovery::{Incarnations, Past, VOTES, Vote};
pub(crate) use relay::{Intake, MAX_RELAYED_BYTES};
pub(crate) use snapshots::HeadSplitter;
#[cfg(any(test, feature = "testing"))]
pub(crate) use voting::Begun;

#[cfg(any(test, feature = "testing"))]
pub(crate) use clock::SLACK;

use answers::Answers;
use catch_up::CatchUp;
use checkpoints::Checkpoints;
use clock::LogClock;
use commands::Commands;
use forwarding::Forwarded;
use integrity::Integrity;
use leadership::Leadership;
use log::{Decisions, Log};
use membership::Membership;
use offers::Offers;
use proposals::Proposals;
use reads::{Question, ReadQueue};
use recovery::Recovery;
use sessions::Sessions;
use voting::Voting;
use window::Window;

use crate::activity::{Activity, Watchdog};
use crate::batch::{Batch, MAX_COMMAND, Record};
use crate::error::{MachineStep, ReplicaError};
use crate::injected_bug::{Bug, injected};
use crate::machine::programs::Deployment;
use crate::machine::{InnerMachine, Milestone};
use crate::ordering::chain::{Boundary, Chain};
use crate::ordering::choice::Choice;
use heardof_algorithms_log::SlotVoting;
use heardof_core::Pid;
use heardof_node::Node;
use std::fmt;
use std::ops::Range;
use std::sync::Arc;

/// How many slots may be open at once.
pub const WINDOW: u64 = 64;
/// How many bytes of commands a slot takes at most.
pub(crate) const MOST: usize = 56 * 1024;
/// How many bytes of applied slots are kept at least for replicas that are behind.
pub(crate) const RETAINED: usize = 64 << 20;
/// After so many time-outs without a decision a replica asks whether there was one.
pub(crate) const QUIET: u64 = 20;
/// How many bytes of commands of other replicas wait at most. What does not fit is sent again.
pub(crate) const FORWARDED: usize = 64 << 20;

/// One replica of the log and of the state machine.
pub struct Replica<S> {
    me: Pid,
    /// The number of this run of the replica: no other run, of this replica or another one, has it.
    incarnation: u64,
    machine: S,
    /// All slots before this one are applied.
    applied: u64,
    /// Which commands were executed.
    sessions: Sessions,
    /// What later slots have decided.
    decisions: Decisions,
    /// What the last applied slots have decided, for replicas that are behind.
    log: Log,
    commands: Commands,
    answers: Answers,
    pub(crate) reads: ReadQueue,
    pub(crate) question: Question,
    forwarded: Forwarded,
    proposals: Proposals,
    pub(crate) window: Window,
    leadership: Leadership,
    /// `None` without a server. The replica then stands for election whenever its timer expires.
    advice: Option<Advice>,
    voting: Voting,
    recovery: Recovery,
    catch_up: CatchUp,
    pub(crate) membership: Membership,
    pub(crate) chain: Chain,
    pub(crate) choice: Choice,
    offers: Offers,
    /// Slots after a seal whose instances may still run.
    void_slots: Range<u64>,
    clock: LogClock,
    checkpoints: Checkpoints,
    integrity: Integrity,
    /// Which call of its state it is in.
    activity: Arc<Activity>,
    watchdog: Option<Arc<Watchdog>>,
}

/// What kinds of commands a slot had.
#[derive(Clone, Copy, Default)]
struct Executed {
    /// Commands of own clients were executed.
    own: bool,
    /// Commands of other replicas' clients were executed.
    foreign: bool,
    /// A command of an own client is missing: one that follows it is there.
    has_gap: bool,
}

impl<S: InnerMachine> Replica<S> {
    /// The replica at process `me` of `n`. No two replicas, and no two runs of one, have the same
    /// `incarnation`.
    pub fn new(me: Pid, n: usize, incarnation: u64, machine: S) -> Replica<S> {
        let activity = machine.activity();
        Replica {
            me,
            incarnation,
            machine,
            applied: 0,
            sessions: Sessions::default(),
            decisions: Decisions::default(),
            log: Log::default(),
            commands: Commands::default(),
            answers: Answers::default(),
            reads: ReadQueue::default(),
            question: Question::after(incarnation),
            forwarded: Forwarded::default(),
            proposals: Proposals::default(),
            window: Window::default(),
            leadership: Leadership::new(me, incarnation),
            advice: None,
            voting: Voting::default(),
            recovery: Recovery::default(),
            catch_up: CatchUp::default(),
            membership: Membership::new(n),
            chain: Chain::default(),
            choice: Choice::default(),
            offers: Offers::default(),
            void_slots: 0..0,
            clock: LogClock::default(),
            checkpoints: Checkpoints::default(),
            integrity: Integrity::default(),
            activity,
            watchdog: None,
        }
    }

    /// Its process id, and the number of replicas.
    pub(crate) fn place(&self) -> (Pid, usize) {
        (self.me, self.membership.n())
    }

    /// The number of this run of the replica, by which its commands are known.
    pub fn incarnation(&self) -> u64 {
        self.incarnation
    }

    /// Whether it remembers all its votes and knows the leader. A new replica must first learn the
    /// slot at which its epoch begins.
    #[inline]
    pub fn is_member(&self) -> bool {
        self.may_vote_in(self.applied)
    }

    /// Whether it is a running member that knows its epoch, and no earlier incarnation has voted in
    /// this slot without a record.
    #[inline]
    fn may_vote_in(&self, slot: u64) -> bool {
        self.recovery.participation.includes(slot)
            && self.recovery.probation.is_none()
            && self.membership.knows_epoch()
            && !self.is_learner()
            && !self.has_failed()
            && self.supports_segment()
    }

    /// Whether it follows the log without a vote. Its process id is the one after those of the
    /// members.
    #[inline]
    pub(crate) fn is_learner(&self) -> bool {
        self.me.index() == self.membership.n()
    }

    /// Whether it is a member, or a learner that has caught up since its start.
    #[inline]
    pub(crate) fn knows_log(&self) -> bool {
        self.is_member()
            || self.is_learner() && self.membership.knows_epoch() && !self.commands.on_hold
    }

    /// The state as far as it is applied here.
    pub fn machine(&self) -> &S {
        &self.machine
    }

    /// Whether it may not apply slot 0, because the cluster may have begun with another state.
    #[inline]
    pub(crate) fn lacks_founding(&self) -> bool {
        self.applied == 0 && self.machine.founding().is_some_and(|own| !own.is_confirmed())
    }

    pub(crate) fn note_milestone(&mut self, milestone: Milestone) {
        self.machine.note_milestone(milestone);
        if milestone == Milestone::Founded && self.machine.fault().is_some() {
            self.fail_machine(MachineStep::Commit);
        } else if milestone == Milestone::Founded {
            self.advance();
        }
    }

    pub(crate) fn deployment(&mut self) -> Option<&mut dyn Deployment> {
        self.machine.deployment()
    }

    /// What waiting clients may find now: see [`InnerMachine::appeared`].
    pub(crate) fn appeared(&mut self, listens: bool) -> Vec<Vec<u8>> {
        self.machine.appeared(listens)
    }
    /// See [`StateMachine::reclaim`](crate::StateMachine::reclaim).
    pub(crate) fn reclaim(&mut self) -> bool {
        self.machine.reclaim()
    }
    /// All slots before this one are applied.
    pub fn applied(&self) -> u64 {
        self.applied
    }
    /// How many commands of this replica's clients are not applied yet, plus one if reads are
    /// waiting.
    pub fn open(&self) -> u64 {
        self.commands.open + u64::from(self.reads.wait())
    }
    /// How many bytes of own commands are not applied.
    #[inline]
    pub fn waiting(&self) -> usize {
        self.commands.open_bytes
    }
    /// How many more bytes of own commands may wait for their answers.
    #[inline]
    pub(crate) fn room(&self) -> usize {
        self.window.waiting_bytes().saturating_sub(self.commands.open_bytes)
    }

    /// Submits a command from a client of this replica.
    ///
    /// # Panics
    /// If it is longer than [`MAX_COMMAND`].
    #[inline]
    pub fn submit(&mut self, session: u32, command: &[u8]) {
        self.submit_as(session, command, self.machine.is_read(command));
    }

    /// The same, for a caller that knows whether it [is a read](InnerMachine::is_read).
    #[inline]
    pub(crate) fn submit_as(&mut self, session: u32, command: &[u8], is_read: bool) {
        assert!(
            command.len() <= MAX_COMMAND,
            "expected a command of at most {MAX_COMMAND} bytes, found {}",
            command.len()
        );
        if !self.takes_read(session, command, is_read) {
            self.commands.push(session, command);
        }
    }

    /// What number the next command of a session will have.
    pub fn next(&self, session: u32) -> u32 {
        self.commands.next_number(session)
    }

    /// Proposes waiting commands, and handles slots that have made no progress for `patience`
    /// nanoseconds, the time-out.
    pub fn turn(&mut self, node: &mut Node<SlotVoting<Batch>>, now: u64, patience: u64) {
        if self.postpones_turn() {
            return;
        }
        self.resume_after_pause();
        if self.has_left_epoch() || self.has_failed() {
            return;
        }
        self.abandon_learned(node, now);
        self.abandon_void(node, now);
        let has_applied = self.leadership.timer.turn(now, patience, self.applied);
        if has_applied {
            self.clock.applied_at = now;
            self.leadership.demand = None;
            // The window has moved.
            self.bypass_suspect(node, now);
        } else if std::mem::take(&mut self.commands.has_first) || !self.waits() {
            self.leadership.timer.reset();
        }
        let with_transfers = patience.saturating_add(self.leadership.timer.allowance);
        self.catch_up.turn(now, with_transfers, has_applied);
        self.run_clock(now);
        if self.recovery.is_needed() {
            self.resume(node, now);
        }
        self.read(now, with_transfers);
        self.retry_lost(self.leadership.timer.awake, patience);
        self.propose(node, now);
        if std::mem::take(&mut self.forwarded.is_urgent) {
            node.hurry();
            self.forwarded.has_hurried = true;
        }
        if self.leadership.timer.expires(patience) {
            self.time_out(node, now);
        }
        if self.leadership.deposed.is_some() {
            self.depose(node, now);
        }
    }

    /// Another replica waits for the decisions so far.
    pub(crate) fn hurry(&mut self) {
        self.forwarded.is_urgent = true;
    }

    /// Whether another replica has waited for a decision since the last call.
    #[inline]
    pub(crate) fn take_hurry(&mut self) -> bool {
        std::mem::take(&mut self.forwarded.has_hurried)
    }

    /// Whether anything waits for the next decision.
    #[inline]
    pub(crate) fn waits(&self) -> bool {
        self.commands.open > 0
            || !self.decisions.is_empty()
            || !self.forwarded.to_propose.is_empty()
            || self.read_to() > self.applied
            || self.leadership.demand.is_some()
    }

    /// The `k`th slot that is not applied has decided this.
    fn put_decision(&mut self, k: usize, batch: Batch) {
        self.decisions.put(k, batch);
        self.advance();
    }

    /// Applies what is next, at once: the message that comes after a decision may be of a slot that
    /// this makes room for.
    fn advance(&mut self) {
        while !self.has_left_epoch()
            && !self.has_failed()
            && !self.awaits_commit()
            && !self.lacks_founding()
            && let Some(batch) = self.decisions.next(self.applied)
        {
            let slot = self.applied;
            self.apply(&batch);
            let is_applied = self.applied == slot + 1;
            assert!(is_applied || self.has_failed(), "slots are applied one by one, in order");
            self.pause_if_batch_is_full();
        }
    }

    fn apply(&mut self, batch: &Batch) {
        let slot = self.applied;
        assert!(!self.has_failed(), "only a running replica applies slots");
        assert!(slot >= self.segment().first, "the segment of a slot has begun");
        assert!(self.log.len() as u64 <= slot, "the log retains only applied slots");

        if slot == 0 {
            self.machine.note_milestone(Milestone::Founded);
            if self.machine.fault().is_some() {
                return self.fail_machine(MachineStep::Apply { slot });
            }
        }

        self.applied += 1;
        self.log.push(batch.bytes(), self.integrity.history);
        self.integrity.extend(batch);
        if self.has_algorithm() {
            self.close_offers(batch);
        }
        if !batch.has_commands() {
            match (batch.changes(), batch.charter()) {
                (Some(members), _) if members.epoch == self.membership.members().epoch + 1 => {
                    return self.apply_change(members);
                }
                // The leader has proposed it more than once.
                (Some(_), _) => self.apply_boundary(Boundary::ChangeOfMembers),
                (None, Some(charter)) => self.apply_charter(charter),
                (None, None) => match batch.marker() {
                    Some(marker) => self.apply_marker(marker, batch.origin()),
                    None => return self.fail(ReplicaError::UnknownEntry { slot }),
                },
            }
        }
        let before = self.clock.log;
        if self.apply_time(slot, batch) {
            self.pass_time(slot, before, batch.time());
            self.machine.time(batch.time());
        }
        let decided = (batch.origin(), batch.number());
        let lost =
            self.proposals.close(slot).filter(|own| decided != (self.incarnation, own.number));
        let is_replaced = lost.is_some();
        if lost.is_some_and(|lost| lost.has_forwarded) && self.proposer() == self.me {
            // Without a new leader or a later command, nothing shows their senders the loss.
            self.forwarded.has_lost = true;
        }
        self.machine.enter_slot(slot);
        self.activity.unless_lent().inspect(|activity| activity.enter_slot(slot));
        let Executed { own, foreign, has_gap } = self.execute(batch);
        self.activity.unless_lent().inspect(|activity| activity.leave_slot());
        let has_takeover = self.machine.leave_slot();
        if own || foreign {
            self.leadership.count_own_slot(!foreign);
        }
        if own
            && batch.origin() != self.incarnation
            && self.offers.are_open()
            && !injected(Bug::ExecutedRelayed)
        {
            let place = self.sessions.of(self.incarnation);
            self.offers.drop_executed(&self.sessions, place);
        }
        let mut is_lost = (is_replaced || has_gap) && self.commands.were_sent_for(slot);
        if let Some(leader) = batch.lead()
            && self.leadership.elect(slot + WINDOW, leader)
        {
            self.commands.retry.route = retry::Route::Direct;
            // What was on its way to the old leader is for the new one.
            is_lost = true;
            if leader == self.me {
                self.forwarded.take_back();
            }
        }
        if self.is_reserved(slot) && batch.origin() != self.incarnation
            || is_replaced
            || self.leadership.timer.expired > 0
        {
            self.skip_reserved();
        }
        self.leadership.pass(slot, batch.lead());
        if batch.lead().is_none() && self.leader_of(slot) != self.me && self.proposer() != self.me {
            self.forwarded.set_aside(slot);
        }
        // A successor waits for the last decisions of this leader, which no proposal takes along.
        let is_outgoing = self.leader_of(slot) == self.me && self.proposer() != self.me;
        let has_other_clients = foreign && self.has_algorithm();
        self.forwarded.is_urgent |=
            slot < self.forwarded.awaited || is_outgoing || has_other_clients;
        if self.commands.open == 0 {
            self.commands.clear();
        } else if is_lost {
            self.send_again();
        } else if self.commands.are_many() {
            self.remove_applied();
        }
        if has_takeover {
            self.end_takeover();
        }
    }

    /// Executes the commands of a slot that were not executed before.
    #[inline]
    fn execute(&mut self, batch: &Batch) -> Executed {
        let mut executed = Executed::default();
        let mut incarnation = batch.origin();
        let mut sessions = self.sessions.of(incarnation);
        for record in batch.records() {
            let (session, number, bytes) = match record {
                Record::Command { session, number, bytes } => (session, number, bytes),
                Record::Origin(of) => {
                    // Its clients are at another replica, which is to learn of the decision soon.
                    self.forwarded.is_urgent = true;
                    (incarnation, sessions) = (of, self.sessions.of(of));
                    continue;
                }
            };
            let last = self.sessions.last_mut(sessions, session);
            // Not the next one: it was executed before, or comes again after the one that is
            // missing.
            let again = injected(Bug::Twice) && number == *last;
            if number != last.wrapping_add(1) && !again {
                executed.has_gap |=
                    incarnation == self.incarnation && number.wrapping_sub(*last) < 1 << 31;
                continue;
            }
            *last = number;
            let from = self.answers.bytes.len();
            let is_own = incarnation == self.incarnation && !self.commands.is_retired(session);
            if is_own {
                self.machine.apply(bytes, &mut self.answers.bytes);
            } else {
                self.machine.apply_unanswered(bytes, &mut self.answers.bytes);
            }
            if self.machine.fault().is_some() {
                self.fail_machine(MachineStep::Apply { slot: self.applied - 1 });
                break;
            }
            if is_own {
                self.commands.is_applied(record.length());
                self.answers.push(session, number, from);
                executed.own = true;
            } else {
                executed.foreign = true;
                self.answers.bytes.truncate(from);
            }
        }
        executed
    }

    #[inline]
    fn is_decided(&self, slot: u64) -> bool {
        slot < self.applied || self.decisions.is_known(slot, self.applied)
    }
}

impl<S> fmt::Debug for Replica<S> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (known, terms) = (self.decisions.count(), self.leadership.terms());
        write!(
            f,
            "{}: {} slots applied, {known} more decided, {terms:?}, ",
            self.me, self.applied
        )?;
        write!(f, "{:?}, {} parts of others, ", self.commands, self.forwarded.to_propose.len())?;
        write!(
            f,
            "next slot {}, takes part {:?}, suspects {:?}",
            self.proposals.next, self.recovery.participation, self.leadership.suspicion
        )
    }
}
