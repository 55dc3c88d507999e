//! How the frames of a long-lived node travel: they wait for the journal, and go around a
//! [link](crate::links) that is down. For example, p0 puts a frame for p1 into a `Relay` signal for
//! p2, which passes it on as `Relayed`.
//!
//! A relay could forge the sender, so nothing is relayed if processes may lie.

use super::Node;
use crate::app::App;
use crate::signal::Signal;
use crate::wire;
use heardof_core::Pid;
use heardof_core::process::Process;

impl<P: Process> Node<P> {
    /// [`poll_transmit`](Node::poll_transmit) for a node with signals.
    pub(super) fn next_routed_frame(&mut self, frame: &mut Vec<u8>) -> Option<Pid> {
        if let Some((to, section)) = self.shared.send_queues.next_express() {
            *frame = wire::frame(&self.header, &section);
            self.stamp(frame);
            return Some(to);
        }

        let mut to = self.next_paced_frame(frame)?;
        while self.guard.as_ref().is_some_and(|guard| guard.withholds_from(to)) {
            to = self.next_paced_frame(frame)?;
        }
        self.stamp(frame);
        Some(self.route(to, frame))
    }

    /// Returns the peer that gets a frame for `to`, and wraps the frame if that peer is a relay.
    fn route(&mut self, to: Pid, frame: &mut Vec<u8>) -> Pid {
        let Some(relay) = self.shared.links().and_then(|links| links.relay_for(to)) else {
            return to;
        };
        *frame = wire::frame(&self.header, &Signal::Relay { to, frame }.section());
        self.stamp(frame);
        relay
    }

    pub(super) fn is_syncing(&self) -> bool {
        self.shared.journal.as_ref().is_some_and(|journal| journal.is_syncing())
    }

    /// Handles a `Ping`, `Pong`, `Relay` or `Relayed`.
    pub(super) fn link_signal(
        &mut self,
        now: u64,
        sender: Pid,
        signal: Signal<'_>,
        app: &mut dyn App<P>,
    ) {
        let is_benign =
            self.long_lived_place().is_some_and(|place| self.instances.get(place).is_benign());
        // These signals concern a direct link. Ignoring relayed ones also bounds the recursion.
        let Some(links) = self.shared.links().filter(|links| is_benign && !links.is_unwrapping)
        else {
            return;
        };

        match signal {
            Signal::Ping(report) => {
                links.handle_ping(now, sender, report);
                if links.is_down(sender) {
                    self.shared.report_links(sender, now, Signal::ping);
                }
                self.shared.report_links(sender, report.pinged_at, Signal::pong);

                // The sender may wait because of a report from here, so that has to be current.
                if report.load(self.shared.config.n).is_some_and(|load| load.is_waiting)
                    && let Some(place) = self.long_lived_place()
                {
                    self.shared.note_wait();
                    self.event(now, place, app, |instance, turn| instance.ping_in_wait(turn));
                }
            }
            Signal::Pong(report) => links.handle_pong(now, sender, report),
            Signal::Relay { to, frame } => {
                let relayed = Signal::Relayed { from: sender, frame };
                let is_sent = self.shared.send_queues.express(to, relayed);
                self.shared.counters.lane_full += u64::from(!is_sent);
            }
            Signal::Relayed { from, frame } => {
                links.is_unwrapping = true;
                self.handle_frame(now, from, frame, app);
                self.shared.links().into_iter().for_each(|links| links.is_unwrapping = false);
            }
            _ => {}
        }
    }
}
