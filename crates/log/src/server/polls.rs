//! The messages of the polls for reads: for example, p1 asks p0 and p2 where their committed entries
//! end. The rules are in `replica/poll.rs`.
//!
//! A poll is a [`REACH`](kind::REACH) with one more byte. An earlier release ignores that byte and
//! offers a marker, which answers the read as well.

use super::messages::{POLL, kind};
use super::{Protocol, Server};
use crate::machine::StateMachine;
use crate::platform::network::Network;
use crate::replica::RunEnd;
use heardof_core::Pid;
use heardof_net::ClientId;

/// How many polls are kept until the next turn. The senders of further ones use markers.
const MAX_UNANSWERED: usize = 1024;

/// The polls that have arrived since the last turn, with their connections.
#[derive(Default)]
pub(super) struct Unanswered(Vec<(ClientId, u64)>);

impl Unanswered {
    pub(super) fn push(&mut self, from: ClientId, question: u64) {
        if self.0.len() < MAX_UNANSWERED {
            self.0.push((from, question));
        }
    }
}

impl<S: StateMachine, F: Protocol> Server<S, F> {
    /// Answers the polls, and prepares the own ones of this turn. `end` is that of a live run that
    /// was scanned after the last sync; a run that is frozen or has stopped has none.
    #[inline]
    pub(super) fn report_run(&mut self, end: Option<RunEnd>) {
        let end = end.map(|end| RunEnd { slot: end.slot.max(self.replica.applied()), ..end });
        self.replica.prepare_polls(end, self.timing.poll_timeout());
        if !self.polls.0.is_empty() {
            self.answer_polls(end);
        }
    }

    #[inline(never)]
    fn answer_polls(&mut self, end: Option<RunEnd>) {
        // The reader waits until it has applied what this replica reports.
        self.replica.hurry();

        while let Some((to, question)) = self.polls.0.pop() {
            // No algorithm orders the segment that begins at slot 0.
            let RunEnd { segment, slot } = end.unwrap_or(RunEnd { segment: 0, slot: 0 });
            let [question, slot, segment] = [question, slot, segment].map(u64::to_le_bytes);
            self.send(to, kind::REACHED, &[&question, &slot, &segment]);
        }
    }

    #[inline]
    pub(super) fn send_poll(&mut self, clients: &mut impl Network) {
        if let Some(question) = self.replica.take_poll() {
            self.ask(
                self.peers.others(),
                clients,
                kind::REACH,
                &[&question.to_le_bytes(), &[POLL]],
            );
        }
    }

    /// Takes a [`REACHED`](kind::REACHED). `None`: it is malformed.
    pub(super) fn heard_reach(&mut self, from: ClientId, question: u64, body: &[u8]) -> Option<()> {
        let (slot, rest) = body.split_first_chunk()?;
        let slot = u64::from_le_bytes(*slot);
        let Some(who) = self.peers.at(from).map(Pid::new) else { return Some(()) };

        match rest.first_chunk().map(|segment| u64::from_le_bytes(*segment)) {
            None => self.replica.reached(who, question, slot),
            Some(0) => self.replica.hear_report(who, question, None),
            Some(segment) => {
                self.replica.hear_report(who, question, Some(RunEnd { segment, slot }))
            }
        }
        Some(())
    }
}
