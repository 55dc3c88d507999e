//! Sends and answers the questions of reads: for example, p1 asks p0 and p2 where their committed
//! entries end. The rules are in `replica/reads/question.rs`.

use super::{Protocol, Server};
use crate::machine::InnerMachine;
use crate::message::Message;
use crate::platform::network::Network;
use crate::replica::RunEnd;
use heardof_core::Pid;
use heardof_net::ClientId;

/// How many polls are kept until the next turn. The senders of further ones use markers.
const MAX_UNANSWERED: usize = 1024;

/// The polls that have arrived since the last turn, with their connections.
#[derive(Default)]
pub(super) struct UnansweredPolls(Vec<(ClientId, u64)>);

impl UnansweredPolls {
    pub(super) fn push(&mut self, from: ClientId, question: u64) {
        if self.0.len() < MAX_UNANSWERED {
            self.0.push((from, question));
        }
    }
}

impl<S: InnerMachine, F: Protocol> Server<S, F> {
    /// Answers the polls, and prepares the own ones of this turn. `end` is that of a live run that
    /// was scanned after the last sync; a run that is frozen or has stopped has none.
    #[inline]
    pub(super) fn report_run(&mut self, end: Option<RunEnd>) {
        let end = end.map(|end| RunEnd { slot: end.slot.max(self.replica.applied()), ..end });
        self.replica.question.prepare_polls(end, self.timing.poll_timeout());
        if !self.polls.0.is_empty() {
            self.answer_polls(end);
        }
    }

    #[inline(never)]
    fn answer_polls(&mut self, end: Option<RunEnd>) {
        // The reader waits until it has applied what this replica reports.
        self.replica.hurry();

        while let Some((to, question)) = self.polls.0.pop() {
            self.connections.send(to, &Message::PollReport { question, end });
        }
    }

    pub(super) fn answer_reach(&mut self, to: ClientId, question: u64) {
        self.replica.offer_barrier(question);
        if let Some(slot) = self.replica.reach() {
            self.connections.send(to, &Message::Reach { question, slot });
        }
    }

    /// Asks the other replicas what reads have to wait for.
    #[inline]
    pub(super) fn ask_for_reads(&mut self, clients: &mut impl Network) {
        if let Some(question) = self.replica.question.take_poll() {
            self.ask(self.peers.others(), clients, &Message::Poll { question });
        }

        let (question, peers) = self.replica.questions();
        if !peers.is_empty() {
            self.ask(peers.into_iter().map(Pid::index), clients, &Message::AskReach { question });
        }
    }
}
