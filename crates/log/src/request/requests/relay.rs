//! The commands of a program that may not simply propose them. For example, a canary passes each to a
//! member with the reference program, which proposes it and returns the answer.
//!
//! They keep their order: none takes another way while an earlier one is under way.

use super::Proposal;
use crate::machine::programs::{Peer, Query};
use crate::message::MAX_BODY_BYTES;
use crate::state::command::RecordKind;
use std::collections::VecDeque;

/// No further command is sent while so many bytes have no reply.
const WINDOW_BYTES: usize = 4 << 20;

#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub(crate) enum Route {
    #[default]
    Log,
    Hold,
    /// To one of these authorities.
    Pass(Vec<usize>),
    /// Into the log, once all of these members can decode it. That is for a state on disk, which
    /// has no reference program, and for an authority of release 0.1.7.
    Trial(Vec<Peer>),
}

pub(super) struct Command<A> {
    pub(super) bytes: Vec<u8>,
    pub(super) version: u16,
    pub(super) proposal: Proposal<A>,
}

struct Sent<A> {
    command: Command<A>,
    ticket: u64,
    /// The members whose trials are open.
    judges: Vec<usize>,
}

pub(super) struct Relay<A> {
    route: Route,
    unsent: VecDeque<Command<A>>,
    sent: VecDeque<Sent<A>>,
    /// The authority that may propose those that are sent; `None` for trials.
    target: Option<usize>,
    /// The authorities that have declined a command since the last review.
    declining: Vec<usize>,
    next_ticket: u64,
    unsent_bytes: usize,
    sent_bytes: usize,
}

impl<A> Relay<A> {
    /// No other run has tickets near the first.
    pub(super) fn new(first_ticket: u64) -> Relay<A> {
        Relay {
            route: Route::Log,
            unsent: VecDeque::new(),
            sent: VecDeque::new(),
            target: None,
            declining: vec![],
            next_ticket: first_ticket >> 1,
            unsent_bytes: 0,
            sent_bytes: 0,
        }
    }

    pub(super) fn route(&self) -> &Route {
        &self.route
    }

    pub(super) fn len(&self) -> usize {
        self.unsent.len() + self.sent.len()
    }

    pub(super) fn bytes(&self) -> usize {
        self.unsent_bytes + self.sent_bytes
    }

    pub(super) fn push(&mut self, command: Command<A>) {
        self.unsent_bytes += command.bytes.len();
        self.unsent.push_back(command);
    }

    pub(super) fn set_route(&mut self, route: Route) {
        let judges = |route: &Route| match route {
            Route::Trial(peers) => {
                Vec::from_iter(peers.iter().map(|it| (it.who, it.report.status.id)))
            }
            _ => vec![],
        };
        if self.target.is_none() && judges(&route) != judges(&self.route) {
            self.take_back(0);
        }
        self.route = route;
    }

    /// The commands from this ticket on are not executed, and are sent again.
    fn take_back(&mut self, first: u64) {
        while let Some(Sent { command, .. }) = self.sent.pop_back_if(|it| it.ticket >= first) {
            self.sent_bytes -= command.bytes.len();
            self.unsent_bytes += command.bytes.len();
            self.unsent.push_front(command);
        }
    }

    fn pop_unsent(&mut self) -> Option<Command<A>> {
        self.unsent.pop_front().inspect(|command| self.unsent_bytes -= command.bytes.len())
    }

    pub(super) fn take(&mut self, ticket: u64) -> Option<Command<A>> {
        let position = self.sent.binary_search_by_key(&ticket, |it| it.ticket).ok()?;
        let Sent { command, .. } = self.sent.remove(position)?;
        self.sent_bytes -= command.bytes.len();
        Some(command)
    }

    /// The next command that this replica may propose itself.
    pub(super) fn pop_admitted(&mut self) -> Option<Command<A>> {
        match (&self.route, self.sent.front()) {
            (Route::Log, None) => self.pop_unsent(),
            (Route::Trial(_), Some(first)) if self.target.is_none() && first.judges.is_empty() => {
                self.take(first.ticket)
            }
            _ => None,
        }
    }

    pub(super) fn send(&mut self, send: &mut dyn FnMut(usize, Query)) {
        let judges = match self.route.clone() {
            Route::Pass(mut authorities) => {
                authorities.retain(|who| !self.declining.contains(who));
                if self.sent.is_empty() {
                    self.target = authorities.first().copied();
                }
                let Some(_) = self.target.filter(|who| authorities.contains(who)) else { return };
                vec![]
            }
            Route::Trial(peers) if self.sent.is_empty() || self.target.is_none() => {
                self.target = None;
                peers
            }
            _ => return,
        };

        while self.sent_bytes < WINDOW_BYTES
            && let Some(command) = self.pop_unsent()
        {
            if command.proposal.reply.is_given_up() {
                continue;
            }
            let ticket = self.next_ticket;
            self.next_ticket += 1;

            let is_tagged = command.proposal.kind == RecordKind::Tagged;
            if let Some(who) = self.target {
                let (is_first, command) = (self.sent.is_empty(), command.bytes.clone());
                send(who, Query::Pass { ticket, is_first, is_tagged, command });
            }
            // Release 0.1.7 takes no command in several messages.
            let plain = super::without_tag(&command.bytes, is_tagged);
            let fits = |it: &&Peer| it.report.details.is_some() || plain.len() <= MAX_BODY_BYTES;
            let judges = Vec::from_iter(judges.iter().filter(fits).map(|peer| peer.who));
            judges
                .iter()
                .for_each(|who| send(*who, Query::Trial { ticket, command: plain.into() }));

            self.sent_bytes += command.bytes.len();
            self.sent.push_back(Sent { command, ticket, judges });
        }
    }

    pub(super) fn approve(&mut self, who: usize, ticket: u64) {
        if let Ok(position) = self.sent.binary_search_by_key(&ticket, |it| it.ticket) {
            self.sent[position].judges.retain(|judge| *judge != who);
        }
    }

    pub(super) fn decline(&mut self, who: usize, ticket: u64, is_final: bool) {
        self.declining.push(who);
        let is_open = self.sent.iter().any(|sent| sent.ticket == ticket);
        if self.target == Some(who) && (is_open || is_final) {
            self.take_back(ticket);
        }
    }

    pub(super) fn forget_declines(&mut self) {
        if self.sent.is_empty() {
            self.declining.clear();
        }
    }

    /// No reply comes from these members any more. Returns the commands whose outcomes are unknown.
    pub(super) fn lose(&mut self, is_lost: impl Fn(usize) -> bool) -> Vec<Command<A>> {
        if self.target.is_some_and(&is_lost) {
            self.sent_bytes = 0;
            return self.sent.drain(..).map(|sent| sent.command).collect();
        }
        if self.sent.iter().flat_map(|sent| &sent.judges).any(|who| is_lost(*who)) {
            self.take_back(0);
        }
        vec![]
    }

    /// The commands that no log has got. The others are [lost](Relay::lose) before.
    pub(super) fn drain(&mut self) -> impl Iterator<Item = Command<A>> {
        self.take_back(0);
        self.unsent_bytes = 0;
        self.unsent.drain(..)
    }
}
