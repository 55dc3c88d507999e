//! Events for the operator: what has changed since the last turn.

use super::{Protocol, Server};
use crate::disk::Disk;
use crate::events::{Event, EventSink};
use crate::machine::InnerMachine;
use crate::obstacle::{Obstacle, Reporter};
use crate::ordering::segment::{Abandoned, OrderingId, Segment, Support};
use heardof_core::Pid;

/// The least time between two reports of a full disk, in nanoseconds.
const FULL_DISK_INTERVAL: u64 = 10_000_000_000;

/// Where events go, and what was reported last.
pub(super) struct Events {
    pub(super) sink: EventSink,
    leader: Option<Pid>,
    takes_part: bool,
    full_disk: u64,
    /// When a full disk may be reported again.
    full_disk_due: u64,
    failed_snapshots: u64,
    has_lost_directory: bool,
    ordering: OrderingId,
    abandoned: Abandoned,
    /// How many slots were applied when the last stall was reported.
    stalled_at: Option<u64>,
    stalls: u64,
    waits: Reporter,
}

impl Events {
    pub(super) fn new(sink: EventSink, disk: Option<&Disk>) -> Events {
        let failed_snapshots = disk.map_or(0, |disk| disk.failed_snapshots().0);
        Events {
            sink,
            leader: None,
            takes_part: false,
            full_disk: 0,
            full_disk_due: 0,
            failed_snapshots,
            has_lost_directory: false,
            ordering: OrderingId::Slots,
            abandoned: Abandoned::default(),
            stalled_at: None,
            stalls: 0,
            waits: Reporter::default(),
        }
    }

    /// Reports each stall once, although a changing time-out may make it seem to end.
    pub(super) fn report_stall(&mut self, applied: u64, segment: &Segment) {
        if self.stalled_at.replace(applied) != Some(applied) {
            let why = "a majority answers, but the algorithm commits nothing; the log leaves it \
                       when all members are up and have it (see `Builder::accepting`); if a member is \
                       gone, recover";
            let event = Event::warn("ordering_stalled").with("ordering", &segment.ordering);
            self.emit(&event.with("why", why));
            self.stalls += 1;
        }
    }

    pub(super) fn report_wait(&mut self, now: u64, obstacle: Option<&Obstacle>) {
        self.waits.update(now, obstacle).inspect(|event| self.emit(event));
    }

    /// Returns whether that is news.
    pub(super) fn report_lost_directory(&mut self, obstacle: &Obstacle) -> bool {
        let is_news = !std::mem::replace(&mut self.has_lost_directory, true);
        if is_news {
            self.emit(&Event::warn("directory_lost").with("why", obstacle));
        }
        is_news
    }

    /// Warns of each newly abandoned algorithm that the program has.
    pub(super) fn report_abandoned(&mut self, abandoned: &Abandoned, support: &Support) {
        if self.abandoned == *abandoned {
            return;
        }

        let known = std::mem::replace(&mut self.abandoned, abandoned.clone());
        for (ordering, cause) in abandoned.iter() {
            if known.cause_of(ordering).is_none() && support.includes(ordering) {
                let event = Event::warn("ordering_abandoned").with("ordering", ordering);
                let next = "roll out another algorithm, or call `Log::retry_ordering`";
                self.emit(&event.with("cause", cause).with("next", next));
            }
        }
    }

    /// How many stalls were reported.
    pub(super) fn stalls(&self) -> u64 {
        self.stalls
    }

    pub(super) fn emit(&self, event: &Event) {
        self.sink.emit(event);
    }
}

impl<S: InnerMachine, F: Protocol> Server<S, F> {
    /// Reports another leader or ordering, a full disk, a failed snapshot, and whether this replica
    /// takes part.
    pub(super) fn report_changes(&mut self) {
        let Server { events, replica, members, me, peers, heartbeats, .. } = self;
        let (leader, takes_part) = (replica.leader(), replica.is_member());
        let full_disk = self.disk.as_ref().map_or(0, |disk| disk.full);
        let slot = replica.applied();
        if takes_part != events.takes_part {
            let event = if takes_part { Event::info("takes_part") } else { Event::info("learns") };
            events.emit(&event.with("slot", slot));
        }
        if takes_part && events.leader != Some(leader) && !replica.has_left_epoch() {
            let peer = peers.directory.name(&members.list[leader.index()]);
            heartbeats.hurry();
            events.emit(
                &Event::info("leader")
                    .with("slot", slot)
                    .with("leader", peer)
                    .with("here", leader == *me),
            );
            events.leader = Some(leader);
        }
        if replica.segment().ordering != events.ordering {
            events.ordering = replica.segment().ordering.clone();
            let event = if replica.supports_segment() || replica.is_learner() {
                Event::info("ordering")
            } else {
                Event::warn("ordering_missing")
            };
            events.emit(&event.with("slot", slot).with("ordering", &events.ordering));
            heartbeats.hurry();
        }
        if full_disk > events.full_disk && self.now >= events.full_disk_due {
            let why = "a write has found no space in the data directory; see \
                       `heardof manual recovery#a-disk-is-full`";
            events.emit(&Event::warn("disk_full").with("slot", slot).with("why", why));
            events.full_disk_due = self.now + FULL_DISK_INTERVAL;
        }
        if let Some((count, why)) = self.disk.as_ref().map(Disk::failed_snapshots)
            && std::mem::replace(&mut events.failed_snapshots, *count) < *count
        {
            events.emit(&Event::warn("snapshot_failed").with("slot", slot).with("why", why));
        }
        (events.takes_part, events.full_disk) = (takes_part, full_disk);
    }
}
