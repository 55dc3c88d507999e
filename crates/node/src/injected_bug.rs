//! Bugs to inject: mistakes that somebody could make here, and that a simulation has to find (`crates/canaries`).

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
    /// The next instance in a place finds messages of the last.
    PlaceStays "place-stays",
    /// A message that comes twice counts twice.
    DuplicateCounts "duplicate-counts",
    /// Who catches up skips `update`.
    UpdateSkipped "update-skipped",
    /// The coordinator of the first phase stays it.
    CoordinatorStays "coordinator-stays",
    /// `Block` is taken for `Deadline`.
    BlockIgnored "block-ignored",
    /// The deadline ends a round that says `Block`.
    BlockExpires "block-expires",
    /// The deadline ends no round.
    DeadlineIgnored "deadline-ignored",
    /// A timer that is late by more than a seventh of a time-out is lost.
    TimerLate "timer-late",
    /// A timer set for an earlier round is taken for that of this one.
    TimerReused "timer-reused",
    /// Of several timers that are due one is served.
    OneTimer "one-timer",
    /// A time-out never grows.
    TimeoutFixed "timeout-fixed",
    /// A timer has 43 bits: two and a half hours.
    TimerShort "timer-short",
    /// When a clock has jumped back, time stands still until it is there again.
    TimeStands "time-stands",
    /// A blocked process does not ask for what it misses.
    NeverAsks "never-asks",
    /// Who is asked for a message sends that of another round.
    WrongAnswer "wrong-answer",
    /// Who has decided answers nobody.
    SilentInTheEnd "silent-in-the-end",
    /// What two instances say is taken for the same if it is as long.
    SectionsMerged "sections-merged",
    /// Two instances whose numbers meet in the index are taken for one.
    NumbersMeet "numbers-meet",
    /// The checksum of a frame is not looked at.
    FrameUnchecked "frame-unchecked",
    /// A process speaks before its state is durable.
    SentBeforeSync "sent-before-sync",
    /// A process waits for its disk no longer than for messages.
    SyncExpires "sync-expires",
    /// Who comes back is one round ahead of its record.
    RoundAhead "round-ahead",
    /// Who comes back tosses the coin of its round again.
    CoinForgotten "coin-forgotten",
    /// Who comes back does not know what it sent in earlier rounds.
    DebtsForgotten "debts-forgotten",
    /// Who comes back does not know which instances are over.
    EndForgotten "end-forgotten",
    /// Recovery does not read the last batch.
    LastBatchUnread "last-batch-unread",
    /// The next batch is written behind a torn one.
    TornBatchStays "torn-batch-stays",
    /// The checksum of a batch is not looked at.
    BatchUnchecked "batch-unchecked",
    /// Recovery ends at the first damage, whatever follows.
    DamageIsTheEnd "damage-is-the-end",
    /// A last batch with one changed bit is taken for a torn one.
    FlipIsTorn "flip-is-torn",
}

/// To whom a message of `from` is credited.
#[inline(always)]
pub(crate) fn credited<M>(from: Pid, mailbox: &Mailbox<M>, n: usize) -> Pid {
    if injected(Bug::DuplicateCounts) && mailbox.has_heard(from) {
        return Pid::all(n).find(|q| !mailbox.has_heard(*q)).unwrap_or(from);
    }
    from
}
