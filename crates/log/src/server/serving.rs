//! Serves replicas that are behind: with slots of the log, or with the state if the log does not go
//! back so far.
//!
//! ```text
//!   AskLog ──┬──► Decided, Decided .. LogEnd
//!            ├──► OfferStream   ◄── AskParts ──► Part .. StreamEnd   the state, while it is written: `streams`
//!            └──► NoCopy                                             the state cannot be copied now
//! ```

pub(super) mod backlog;
pub(super) mod brake;
pub(super) mod spool;
mod streams;

use super::programs::Gift;
use super::{Protocol, Server};
use crate::config::settings::Settings;
use crate::disk::Disk;
use crate::events::Event;
use crate::machine::InnerMachine;
use crate::message::{Asker, Message};
use crate::platform::network::Network;
use crate::replica::WINDOW;
use backlog::Backlog;
use brake::Brake;
use heardof_net::ClientId;
use spool::Spool;
use std::collections::BTreeMap;
use std::ops::Range;
use streams::Streams;

/// A replica that is to replace its state retains so many times more of the log, which has to continue
/// the copy.
const RETAINED_FOR_COPY: u64 = 16;

/// The state of this replica for others.
#[derive(Default)]
pub(super) struct Outgoing {
    /// The state for replicas that read it while it is written.
    pub(super) streams: Streams,
    pub(super) backlog: Backlog,
    pub(super) brake: Brake,
    /// The disk has no room for more journals than usual.
    pub(super) lacks_space: bool,
    /// Learners that have the whole log, and the slot that each waits for.
    pub(super) learners: BTreeMap<ClientId, u64>,
    /// How many bytes of the log are kept at least.
    retained: u64,
}

impl Outgoing {
    pub(super) fn new(config: &Settings, spool: Spool) -> Outgoing {
        Outgoing {
            retained: config.retained_log as u64,
            backlog: Backlog::new(spool),
            brake: Brake::new(config.transfer_share),
            ..Outgoing::default()
        }
    }

    pub(super) fn is_gone(&mut self, client: ClientId, now: u64) {
        self.backlog.is_gone(client, now);
        self.streams.is_gone(client, now);
        self.learners.remove(&client);
    }

    /// Applies the lowest pace that a replica asks for. Returns the event of a change.
    pub(super) fn set_pace(
        &mut self,
        pace: Option<u64>,
        log_bytes: u64,
        now: u64,
    ) -> Option<Event> {
        let was_on = self.brake.is_on();
        self.brake.set_pace(pace, log_bytes, now);
        match (was_on, pace.filter(|_| self.brake.is_on())) {
            (false, Some(pace)) => Some(Event::warn("paced").with("bytes_per_second", pace)),
            (true, None) => Some(Event::info("pace_ended")),
            _ => None,
        }
    }

    /// Looks at the disk and at the speed of the receivers. Returns a warning if one cannot finish.
    pub(super) fn review(
        &mut self,
        disk: Option<&Disk>,
        log_bytes: u64,
        now: u64,
    ) -> Option<Event> {
        if !self.backlog.is_needed() && !self.is_there() {
            return None;
        }

        let space = disk.and_then(Disk::spare_space);
        self.lacks_space = space.is_some_and(|space| !space.allows_postponement);
        self.backlog.set_spare_bytes(space.map(|space| space.bytes));

        let (received, written) = self.backlog.take_speeds(log_bytes, now)?;
        let why = "at these speeds the receiver never catches up; widen its link, write less, or \
                   raise the transfer share";
        (received < self.brake.unbraked(written)).then(|| {
            let event = Event::warn("transfer_too_slow").with("received_per_second", received);
            event.with("written_per_second", written).with("why", why)
        })
    }

    /// Whether there is something in memory that is as long as the state, or soon will be.
    pub(super) fn is_there(&self) -> bool {
        !self.streams.is_empty()
    }

    /// Whether a thread is writing what a replica waits for.
    pub(super) fn is_being_written(&self) -> bool {
        self.streams.wait()
    }
}

impl<S: InnerMachine, F: Protocol> Server<S, F> {
    /// A replica asks for the log from this slot on.
    pub(super) fn serve_log(&mut self, to: ClientId, slot: u64, asker: Asker) {
        if let Asker::Replacing { resumed } = asker {
            let is_current =
                slot <= self.replica.applied() && self.replica.machine().standstill().is_none();
            match self.gift() {
                // Commands wait until one member has it, which is sooner without a second transfer.
                Gift::Bequest(bequest) if self.outgoing.streams.is_taken(bequest.slot, to) => {}
                Gift::Bequest(bequest) => return self.offer_stream(to, resumed, bequest.slot),
                Gift::Present if is_current => return self.offer_stream(to, resumed, slot),
                Gift::Present | Gift::Nothing => {}
            }
        }

        // A replica without data would execute a void command before it meets the verdict. That may
        // end its process at each start.
        let is_unreplayable = slot == 0 && self.replica.machine().has_voided();
        let needs_state = matches!(asker, Asker::Stateless { .. }) && slot < self.replica.applied();
        self.outgoing.streams.note_position(to, slot);
        let spooled = self.outgoing.backlog.read(&self.env, slot);
        let is_kept = spooled.is_some() || self.replica.log_from(slot).is_some();
        if is_unreplayable || needs_state || slot < self.replica.applied() && !is_kept {
            return match asker {
                Asker::Behind { resumed }
                | Asker::Stateless { resumed }
                | Asker::Replacing { resumed } => self.offer_stream(to, resumed, 0),
                Asker::Learner => self.offer_stream(to, None, 0),
            };
        }

        let old = spooled.iter().flat_map(|(block, at)| (*at..block.len()).map(|k| block.slot(k)));
        let batches = old.chain(self.replica.log_from(slot).into_iter().flatten());
        let mut out = vec![];
        for (batch, slot) in batches.zip(slot..).take(2 * WINDOW as usize) {
            Message::Decided { slot, batch }.encode(&mut out);
            // The asker waits a round trip for each portion, and has to gain on the log.
            if out.len() > self.replica.window.bytes() {
                break;
            }
        }
        self.outgoing.backlog.note_served(to, slot, out.len(), self.now);

        Message::LogEnd { slot, time: self.replica.log_time() }.encode(&mut out);
        self.connections.out.push((to, out));
    }

    /// Sends learners the slots that they wait for.
    #[inline]
    pub(super) fn serve_learners(&mut self) {
        while let Some((&to, &slot)) =
            self.outgoing.learners.iter().find(|(_, slot)| **slot < self.replica.applied())
        {
            self.outgoing.learners.remove(&to);
            self.serve_log(to, slot, Asker::Learner);
        }
    }

    /// A replica asks for these bytes of a stream.
    pub(super) fn serve_parts(&mut self, to: ClientId, id: u64, range: Range<u64>) {
        if self.outgoing.streams.goes_on(&self.env, to, id, &range, self.now) {
            self.outgoing.backlog.note_request(to, self.now);
        } else {
            self.offer_stream(to, None, 0);
        }
    }

    /// Sends the parts that were asked for, and frees what no replica asks for.
    pub(super) fn send_parts(&mut self, clients: &mut impl Network) {
        let Outgoing { streams, backlog, .. } = &mut self.outgoing;
        streams.send(clients, backlog, self.now);
        if let Some(why) = streams.close_failed(clients, &self.env, self.now) {
            self.events.emit(&Event::warn("copy_failed").with("why", why));
        }
        if streams.close_idle(&self.env, self.now) {
            self.events
                .emit(&Event::warn("copy_abandoned").with("why", "its receiver has stalled"));
        }

        let has_backlog = backlog.is_needed();
        if has_backlog {
            let full_disks = self.disk.as_ref().map_or(0, |disk| disk.full);
            if let Err(why) = backlog.turn(&self.env, &mut self.replica, full_disks, self.now) {
                self.events.emit(&Event::warn("copy_abandoned").with("why", why));
            }
        }

        let state_bytes = self.disk.as_ref().map_or(0, Disk::snapshot_bytes).max(streams.furthest);
        // A state on disk may be far larger than the memory.
        let state_bytes = if self.replica.has_own_storage() { 0 } else { state_bytes };
        let factor = if self.programs.wants_copy() { RETAINED_FOR_COPY } else { 1 };
        self.replica.retain_for(
            self.env.scaled(self.outgoing.retained).saturating_mul(factor),
            state_bytes,
            has_backlog || self.outgoing.is_there(),
        );
    }
}
