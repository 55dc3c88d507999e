//! What a replica does when it may be behind: whom it asks for the log, when it takes a state
//! instead, and when it turns to another source. `fetching.rs` carries these decisions out.
//!
//! ```text
//!   ask for the log ─┬─ slots ───────► apply them, and ask the same replica for more
//!                    ├─ no slot ─────► it is level
//!                    ├─ no answer ───► ask the next replica, when it next seems to be behind
//!                    └─ an offer ────► hold own commands, fetch the state, install it, ask for the log
//! ```
//!
//! A source offers its state if its log does not go back so far. Slots and offers count only after
//! the hashes of both logs were compared. The replica is not ready during a fetch.
//!
//! | during a fetch | the replica |
//! |---|---|
//! | another replica offers its state | ignores that |
//! | the link to the source carries nothing | leaves it to the [rule for links](heardof_node::redial), and then resumes; if no probe is answered, it calls the next one |
//! | the link has ended, or carries no part for a second | calls the source again; at each second time, it calls the next one |
//! | one side cannot copy or store the state | keeps its own, pauses, and asks the next one |
//! | its log reaches the slot of the state | discards the parts |

#[cfg(test)]
mod tests;

use super::transfer::{SILENT, StateReceiver};
use std::ops::Range;

/// How long a replica that is behind waits for an answer before it asks the next one, in
/// nanoseconds.
const ASK_AGAIN: u64 = 100_000_000;
/// So long after its start a replica does without an answer to the question whether it is behind.
const CAUGHT_UP: u64 = 300_000_000;
/// So long after the start of a replica it does not write its state on its disk: it may be about to
/// take that of another one.
pub(super) const SETTLED: u64 = 2_000_000_000;

/// How long the offers of other replicas are declined while the [`Donor`] does not answer, in
/// nanoseconds.
const DONOR_TIMEOUT: u64 = 5 * SILENT;

/// How much longer a source may be silent while its link is being probed, in nanoseconds.
const PROBE_TIME: u64 = 3 * SILENT / 2;

/// The pause after a failed transfer doubles so often, from [`ASK_AGAIN`] to 12.8 seconds.
const MAX_DOUBLINGS: u32 = 7;

/// The present, and how much later than usual an answer may come; in nanoseconds.
#[derive(Clone, Copy)]
pub(super) struct Time {
    pub(super) now: u64,
    pub(super) answer_delay: u64,
}

/// The answer of a replica whose log does not go back far enough.
#[derive(Clone, Copy)]
pub(super) enum Offer<'a> {
    Stream { slot: u64, id: u64, head: u64 },
    NoCopy(&'a [u8]),
}

/// What follows from an [`Offer`].
#[derive(PartialEq, Eq, Debug)]
pub(super) enum Response {
    Decline,
    /// An interrupted transfer goes on.
    Continue,
    /// The caller [begins](CatchUp::receive) a transfer, or [gives up](CatchUp::give_up) without a
    /// copy.
    Begin,
}

/// What a fetch needs in this turn.
pub(super) enum Step {
    Wait,
    /// The log has brought more than this state has.
    Discard(Transfer),
    /// This replica cannot store the state, and has to [give up](CatchUp::give_up).
    Fail {
        source: usize,
        why: String,
    },
    /// A stream is read to its end.
    Install {
        source: usize,
        receiver: StateReceiver,
    },
    /// Ask what the source has, after closing the link to a `silent` replica.
    AskLog {
        source: usize,
        resumed: Option<u64>,
        silent: Option<usize>,
    },
    /// Ask for the [next ranges](CatchUp::next_range).
    AskParts {
        source: usize,
    },
}

/// How far the state of another replica has come.
pub(super) enum Transfer {
    /// The source has yet to offer it.
    Awaited,
    /// A transfer has failed, and the next source is asked at this time.
    Paused(u64),
    /// Some parts of a stream, which are read already.
    Stream(StateReceiver),
}

pub(super) struct CatchUp {
    ring: Ring,
    /// Which replica is asked for the log.
    source: usize,
    /// When the next one may be asked.
    ask_at: u64,
    /// The source is to be asked in this turn.
    is_due: bool,
    /// The logs are to be compared first: the request does not continue the last answer.
    needs_comparison: bool,
    /// A replica has sent some slots, and there may be more.
    has_learned: bool,
    /// The latest segment for whose seal this replica has asked at once.
    sought_segment: u64,
    fetch: Option<Fetch>,
    /// How many transfers have failed while so many slots were applied.
    failures: u32,
    failed_at: u64,
    donor: Option<Donor>,
}

/// The order in which replica `me` of `n` tries the others.
#[derive(Clone, Copy)]
struct Ring {
    me: usize,
    n: usize,
}

/// The state of another replica on its way.
struct Fetch {
    source: usize,
    transfer: Transfer,
    /// When the source is asked again what it has; none while parts come.
    ask_at: Option<u64>,
    /// When the source counts as silent.
    silent_at: u64,
    /// How often it did.
    silences: usize,
    /// Nothing at all arrives on the link to the source.
    is_link_in_doubt: bool,
}

/// The replica whose state this one has last taken. No other one has the
/// [backlog](super::serving::backlog), so each of them would begin a new transfer.
struct Donor {
    source: usize,
    /// When the first offer since its last answer was declined.
    awaited_since: Option<u64>,
}

/// Asking for the log.
impl CatchUp {
    /// The next replica is asked at once: there may be a log already.
    pub(super) fn new(me: usize, n: usize) -> CatchUp {
        let ring = Ring { me, n };
        CatchUp {
            ring,
            source: ring.after(me),
            ask_at: 0,
            is_due: n > 1,
            needs_comparison: false,
            has_learned: false,
            sought_segment: 0,
            fetch: None,
            failures: 0,
            failed_at: 0,
            donor: None,
        }
    }

    /// Whether it awaits neither an answer nor a state.
    #[inline]
    pub(super) fn may_ask(&self, now: u64) -> bool {
        now >= self.ask_at && self.fetch.is_none()
    }

    /// Whether own commands need not wait any longer for the end of the log.
    #[inline]
    pub(super) fn releases_commands(&self, now: u64) -> bool {
        now > CAUGHT_UP && self.fetch.is_none()
    }

    /// Any replica may have more slots. The one that was asked before may have stopped.
    pub(super) fn ask_next(&mut self, time: Time) {
        if self.ring.n > 1 {
            self.ask_soon(self.ring.after(self.source), time);
        }
    }

    /// This source has more slots. It is asked unless an earlier request is open.
    pub(super) fn ask_soon(&mut self, source: usize, time: Time) {
        if self.may_ask(time.now) {
            self.ask(source, time);
        }
    }

    /// A member is in the segment with the first slot `theirs`. The member that commits a seal
    /// leaves the rounds, so the others often learn it in this way. Returns whether it is asked at
    /// once, which happens once for each later segment.
    pub(super) fn seek_seal(&mut self, source: usize, theirs: u64, own: u64, time: Time) -> bool {
        let asks = theirs > self.sought_segment.max(own) && self.fetch.is_none();
        if asks {
            self.sought_segment = theirs;
            self.ask(source, time);
        }
        asks
    }

    /// The replica to ask for the log in this turn.
    #[inline]
    pub(super) fn take_question(&mut self) -> Option<usize> {
        std::mem::take(&mut self.is_due).then_some(self.source)
    }

    /// Whether a comparison of the logs has to precede that question.
    pub(super) fn take_comparison(&mut self) -> bool {
        std::mem::take(&mut self.needs_comparison)
    }

    /// A replica has sent what a slot has decided.
    pub(super) fn note_slot(&mut self, time: Time) {
        self.has_learned = true;
        self.ask_at = time.after(ASK_AGAIN);
    }

    /// A replica has sent all that it had to send. If that was something, there may be more.
    /// Returns whether this replica is level with it.
    pub(super) fn note_log_end(&mut self, from: Option<usize>) -> bool {
        // If it was to send its state, none is needed after all.
        self.fetch.take_if(|fetch| {
            matches!(fetch.transfer, Transfer::Awaited) && from == Some(fetch.source)
        });
        if let Some(donor) = self.donor.as_mut().filter(|donor| from == Some(donor.source)) {
            donor.awaited_since = None;
        }

        if std::mem::take(&mut self.has_learned) {
            self.source = from.unwrap_or(self.source);
            self.is_due = true;
            return false;
        }
        self.fetch.is_none()
    }

    /// A long message is half here. It is not asked for again before its rest has been missing for
    /// a while.
    pub(super) fn note_arriving(&mut self, from: usize, time: Time) {
        match &mut self.fetch {
            Some(fetch) if fetch.source == from => fetch.silent_at = time.after(SILENT),
            Some(_) => {}
            None => self.ask_at = time.after(SILENT),
        }
    }

    /// The replicas have become quicker.
    pub(super) fn shorten_deadlines(&mut self, time: Time) {
        self.ask_at = self.ask_at.min(time.after(ASK_AGAIN));
        if let Some(fetch) = self.fetch.as_mut().filter(|fetch| !fetch.is_paused()) {
            fetch.ask_at = fetch.ask_at.map(|at| at.min(time.after(ASK_AGAIN)));
            fetch.silent_at = fetch.silent_at.min(time.after(SILENT));
        }
    }

    fn ask(&mut self, source: usize, time: Time) {
        self.source = source;
        self.ask_at = time.after(ASK_AGAIN);
        self.is_due = true;
        self.needs_comparison = true;
    }
}

/// Fetching a state.
impl CatchUp {
    #[inline]
    pub(super) fn is_fetching(&self) -> bool {
        self.fetch.is_some()
    }

    /// Whether the source of the state is about to have something to send.
    #[inline]
    pub(super) fn waits(&self) -> bool {
        matches!(self.fetch, Some(Fetch { transfer: Transfer::Awaited | Transfer::Stream(_), .. }))
    }

    /// Takes an offer if its state is ahead of the `applied` slots, and none comes from another
    /// replica.
    pub(super) fn consider(
        &mut self,
        source: usize,
        offer: Offer<'_>,
        applied: u64,
        time: Time,
    ) -> Response {
        let is_busy =
            self.fetch.as_ref().is_some_and(|fetch| fetch.source != source || fetch.is_paused());
        let is_old = matches!(offer, Offer::Stream { slot, .. } if slot <= applied);
        let has_all = matches!(&self.fetch, Some(Fetch { transfer: Transfer::Stream(it), .. }) if it.has_all());
        if is_busy || is_old || has_all {
            return Response::Decline;
        }
        if let Some(donor) = self.donor.as_mut().filter(|donor| donor.source != source)
            && donor.is_worth_waiting_for(time)
        {
            let donor = donor.source;
            self.ask(donor, time);
            return Response::Decline;
        }

        self.donor = None;
        let new = Fetch {
            source,
            transfer: Transfer::Awaited,
            ask_at: None,
            silent_at: 0,
            silences: 0,
            is_link_in_doubt: false,
        };
        let fetch = self.fetch.get_or_insert(new);
        fetch.ask_at = None;
        fetch.silent_at = time.after(SILENT);

        match (offer, &mut fetch.transfer) {
            (Offer::Stream { slot, id, .. }, Transfer::Stream(receiver))
                if (receiver.slot, receiver.id) == (slot, id) =>
            {
                receiver.ask_again();
                Response::Continue
            }
            _ => Response::Begin,
        }
    }

    pub(super) fn receive(&mut self, transfer: Transfer) {
        self.fetch.as_mut().expect("a transfer follows an accepted offer").transfer = transfer;
    }

    /// Turns to the next source after a pause, which grows while no slot is applied. Returns what
    /// has come so far.
    pub(super) fn give_up(&mut self, applied: u64, now: u64) -> Transfer {
        if std::mem::replace(&mut self.failed_at, applied) != applied {
            self.failures = 0;
        }
        let pause = ASK_AGAIN << MAX_DOUBLINGS.min(self.failures);
        self.failures += 1;

        let fetch = self.fetch.as_mut().expect("only a fetch fails");
        fetch.source = self.ring.after(fetch.source);
        std::mem::replace(&mut fetch.transfer, Transfer::Paused(now + pause))
    }

    /// Precedes each step. The function tells whether the link to a source may be dead.
    pub(super) fn note_link(&mut self, is_in_doubt: impl Fn(usize) -> bool) {
        self.fetch.iter_mut().for_each(|fetch| fetch.is_link_in_doubt = is_in_doubt(fetch.source));
    }

    pub(super) fn step(&mut self, applied: u64, time: Time) -> Step {
        if let Some(fetch) =
            self.fetch.take_if(|fetch| fetch.slot().is_some_and(|slot| slot <= applied))
        {
            return Step::Discard(fetch.transfer);
        }
        let Some(fetch) = &mut self.fetch else { return Step::Wait };

        match &fetch.transfer {
            Transfer::Paused(until) if time.now < *until => return Step::Wait,
            Transfer::Paused(_) => {
                fetch.transfer = Transfer::Awaited;
                fetch.ask_anew(time);
            }
            Transfer::Stream(receiver) => {
                // In this order, no fault of a finished transfer is missed.
                let is_over = receiver.is_over();
                if let Some(fault) = receiver.fault.get() {
                    return Step::Fail { source: fetch.source, why: fault.to_string() };
                }
                if is_over {
                    return self.finish_stream(applied, time);
                }
                if !receiver.waits() {
                    // The source has nothing to send: what has come is being read.
                    fetch.silent_at = time.after(SILENT);
                }
            }
            Transfer::Awaited => {}
        }
        fetch.request(self.ring, time)
    }

    fn finish_stream(&mut self, applied: u64, time: Time) -> Step {
        let Some(Fetch { source, transfer: Transfer::Stream(receiver), .. }) = self.fetch.take()
        else {
            unreachable!("a stream is being fetched");
        };
        assert!(receiver.has_all(), "only a whole state is installed");
        assert!(receiver.slot > applied, "the state is ahead of the own one");

        self.ask(source, time);
        Step::Install { source, receiver }
    }

    /// The id of the state, and the next bytes to ask for, if there is room for them.
    pub(super) fn next_range(&mut self) -> Option<(u64, Range<u64>)> {
        match &mut self.fetch.as_mut()?.transfer {
            Transfer::Awaited | Transfer::Paused(_) => None,
            Transfer::Stream(receiver) => Some((receiver.id, receiver.wants()?)),
        }
    }

    /// Takes a part of a stream, which ends in a [step](CatchUp::step).
    pub(super) fn put_part(&mut self, id: u64, place: u64, bytes: &[u8], time: Time) {
        if let Some(Fetch { transfer: Transfer::Stream(receiver), silent_at, .. }) = &mut self.fetch
            && receiver.put(id, place, bytes)
        {
            *silent_at = time.after(SILENT);
        }
    }

    pub(super) fn end_stream(&mut self, id: u64, length: u64, digest: u64) {
        if let Some(Fetch { transfer: Transfer::Stream(receiver), .. }) = &mut self.fetch {
            receiver.ends(id, length, digest);
        }
    }

    /// The link to a replica has ended: the parts that were asked for there do not come.
    pub(super) fn note_disconnect(&mut self, who: usize, now: u64) {
        if let Some(fetch) = self.fetch.as_mut().filter(|fetch| fetch.source == who) {
            fetch.silent_at = fetch.silent_at.min(now + ASK_AGAIN);
        }
    }

    /// This replica has the state that this source has streamed.
    pub(super) fn note_installed(&mut self, source: usize) {
        self.donor = Some(Donor { source, awaited_since: None });
    }

    pub(super) fn has_donor(&self) -> bool {
        self.donor.is_some()
    }

    /// This replica is as far as the others have reported.
    pub(super) fn note_caught_up(&mut self) {
        self.donor = None;
    }
}

impl Fetch {
    /// Which slot is next after the state, if that is known.
    fn slot(&self) -> Option<u64> {
        match &self.transfer {
            Transfer::Awaited | Transfer::Paused(_) => None,
            Transfer::Stream(receiver) => Some(receiver.slot),
        }
    }

    fn is_paused(&self) -> bool {
        matches!(self.transfer, Transfer::Paused(_))
    }

    fn ask_anew(&mut self, time: Time) {
        self.ask_at = Some(time.now);
        self.silent_at = time.after(SILENT);
    }

    fn request(&mut self, ring: Ring, time: Time) -> Step {
        let probe_time = if self.is_link_in_doubt { PROBE_TIME } else { 0 };
        let silent = (time.now >= self.silent_at + probe_time).then_some(self.source);
        if silent.is_some() {
            // A source that has not answered a probe would not answer a new link either.
            self.silences = if self.is_link_in_doubt { 0 } else { self.silences + 1 };
            if self.silences.is_multiple_of(2) {
                self.source = ring.after(self.source);
            }
            self.ask_anew(time);
        }
        if self.ask_at.is_none_or(|at| time.now < at) {
            return Step::AskParts { source: self.source };
        }

        self.ask_at = Some(time.after(ASK_AGAIN));
        let resumed =
            if let Transfer::Stream(receiver) = &self.transfer { Some(receiver.id) } else { None };
        Step::AskLog { source: self.source, resumed, silent }
    }
}

impl Donor {
    fn is_worth_waiting_for(&mut self, Time { now, answer_delay }: Time) -> bool {
        now < *self.awaited_since.get_or_insert(now) + DONOR_TIMEOUT + answer_delay
    }
}

impl Ring {
    fn after(self, who: usize) -> usize {
        let next = (who + 1) % self.n;
        if next == self.me { (next + 1) % self.n } else { next }
    }
}

impl Time {
    /// The deadline for an answer that may usually take so long.
    fn after(self, patience: u64) -> u64 {
        self.now + patience + self.answer_delay
    }
}
