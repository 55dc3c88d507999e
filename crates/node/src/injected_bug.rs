//! Plausible bugs that can be injected into the node, and that the simulation has to find
//! (`testing/canaries`).

use heardof_core::{Mailbox, Pid};

heardof_core::bugs! {
    /// A message of an earlier round counts in this one.
    LateCounts "late-counts",
    /// A message of a later round counts in this one.
    EarlyCounts "early-counts",
    /// A message of a later phase counts in this one.
    PhasesMixed "phases-mixed",
    /// A mailbox is not emptied after its round.
    MailboxStays "mailbox-stays",
    /// An instance in a reused place sees messages of the previous one.
    PlaceStays "place-stays",
    /// A message that comes twice counts twice.
    DuplicateCounts "duplicate-counts",
    /// A process that catches up skips `update`.
    UpdateSkipped "update-skipped",
    /// The coordinator never changes after the first phase.
    CoordinatorStays "coordinator-stays",
    /// `Block` is treated as `Deadline`.
    BlockIgnored "block-ignored",
    /// The deadline ends a round although `ready` returns `Block`.
    BlockExpires "block-expires",
    /// The deadline ends no round.
    DeadlineIgnored "deadline-ignored",
    /// A timer that is late by more than a seventh of a time-out is lost.
    TimerLate "timer-late",
    /// A timer set for an earlier round is mistaken for that of this one.
    TimerReused "timer-reused",
    /// Only one of several due timers fires.
    OneTimer "one-timer",
    /// A time-out never grows.
    TimeoutFixed "timeout-fixed",
    /// A timer has 43 bits: two and a half hours.
    TimerShort "timer-short",
    /// When a clock has jumped back, time stands still until the clock catches up.
    TimeStands "time-stands",
    /// A blocked process does not request missing messages.
    NeverAsks "never-asks",
    /// A request for a message is answered with that of another round.
    WrongAnswer "wrong-answer",
    /// A finished instance does not answer stragglers.
    SilentInTheEnd "silent-in-the-end",
    /// Messages of two instances are merged if their lengths are equal.
    SectionsMerged "sections-merged",
    /// Two instances whose numbers collide in the index are treated as one.
    NumbersMeet "numbers-meet",
    /// The checksum of a frame is not verified.
    FrameUnchecked "frame-unchecked",
    /// A process sends before its state is durable.
    SentBeforeSync "sent-before-sync",
    /// A process waits for its disk no longer than for messages.
    SyncExpires "sync-expires",
    /// A restarted process is one round ahead of its record.
    RoundAhead "round-ahead",
    /// A restarted process tosses the coin of its round again.
    CoinForgotten "coin-forgotten",
    /// A restarted process forgets what it sent in earlier rounds.
    DebtsForgotten "debts-forgotten",
    /// A restarted process forgets which instances have retired.
    EndForgotten "end-forgotten",
    /// Recovery does not read the last batch.
    LastBatchUnread "last-batch-unread",
    /// The next batch is written behind a torn one.
    TornBatchStays "torn-batch-stays",
    /// The checksum of a batch is not verified.
    BatchUnchecked "batch-unchecked",
    /// Recovery ends at the first damage, whatever follows.
    DamageIsTheEnd "damage-is-the-end",
    /// A last batch with one flipped bit is mistaken for a torn one.
    FlipIsTorn "flip-is-torn",
    /// The directory is not synced after a running process has compacted its log.
    RenameUnsynced "rename-unsynced",
    /// With liars and assumed synchrony, a process that has heard all leaves its round early.
    RoundEndsEarly "round-ends-early",
    /// With liars, a deadline starts without n − f processes in the round, and one late sender
    /// raises the time-out.
    LiarSetsPace "liar-sets-pace",
    /// A helping instance does not request missing messages.
    HelperNeverPulls "helper-never-pulls",
    /// A decided instance retires when one process, which may lie, claims a decision.
    OneDecisionRetires "one-decision-retires",
    /// A forged value is accepted although it is too large to be forwarded.
    ValueUnlimited "value-unlimited",
    /// A forged process id of n or more is delivered.
    IdUnchecked "id-unchecked",
    /// A forged value that makes `update` panic stops the instance.
    ForgedValueStops "forged-value-stops",
    /// A long-lived instance ignores round trips, and its time-out shrinks in skipped rounds.
    RoundTripIgnored "round-trip-ignored",
    /// Time-outs ignore how long syncs take.
    StallsIgnored "stalls-ignored",
    /// A slow sync counts although the disk has recovered.
    NeverProbes "never-probes",
    /// The time-out follows a member that the fastest majority does not need.
    SlowestSetsPace "slowest-sets-pace",
    /// Long messages are sent again while a link still delivers them.
    FlowUncontrolled "flow-uncontrolled",
    /// No frame is relayed around a link that is down.
    NeverRelays "never-relays",
    /// A link that has worked once is never dialled again, however long it carries nothing.
    DeadLinkKept "dead-link-kept",
    /// A reply leaves although the rounds before it are deferred.
    SyncSkipped "sync-skipped",
    /// Frames leave while the entries of the journal are being written.
    BarrierIgnored "barrier-ignored",
    /// An entry of a log is reported although no process has it on its disk.
    ReceiptAssumed "receipt-assumed",
    /// A request is acknowledged before the sync that makes its entry durable.
    AckBeforeSync "ack-before-sync",
    /// A decision that was adopted from peers is reported, but stays in memory.
    AdoptedVolatile "adopted-volatile",
    /// The file of the decisions is not synced before their entries leave the log.
    DecisionsUnsynced "decisions-unsynced",
    /// Among liars, a process ignores peers that are more than 128 rounds ahead.
    ReachLimited "reach-limited",
    /// Messages of an instance that the application has not entered are dropped.
    UnjoinedDropped "unjoined-dropped",
    /// Each round waits a whole time-out for a coordinator that is known to be down.
    DeadLeaderAwaited "dead-leader-awaited",
    /// A call is read without asking a majority for its rounds.
    CallReadAtOnce "call-read-at-once",
    /// An answer leaves before a majority has entered its round.
    AnswerLeavesAtOnce "answer-leaves-at-once",
    /// A reply to an earlier question about rounds counts for a later call.
    OldReplyCounts "old-reply-counts",
}

/// The sender under which a message of `from` enters the mailbox.
#[inline(always)]
pub(crate) fn credited<M>(from: Pid, mailbox: &Mailbox<M>, n: usize) -> Pid {
    if injected(Bug::DuplicateCounts) && mailbox.has_heard(from) {
        return Pid::all(n).find(|q| !mailbox.has_heard(*q)).unwrap_or(from);
    }
    from
}
