//! What an authority does for replicas with other programs. For example, it proposes the command of
//! a canary like one of its own handles, and sends the answer back.

use crate::apply::executor::{Executor, Replicated};
use crate::machine::programs::{Letter, Reply};
use crate::request::claim::{Claim, Claimant};
use crate::request::requests::{Proposal, Requests, Route, without_tag};
use crate::state::command::RecordKind;
use crate::state::fault::message;
use crate::{Error, Request, RequestError};
use heardof_net::ClientId;
use std::collections::{BTreeMap, VecDeque};
use std::panic::catch_unwind;
use std::task::Poll;

const MAX_REFUSAL_CHARS: usize = 512;

pub(super) struct Guests<S: Replicated> {
    callers: BTreeMap<ClientId, Caller<S::Answer>>,
    pub(super) replies: Vec<(ClientId, Reply)>,
    is_closed: bool,
}

struct Caller<A> {
    /// Dropping a request withdraws it, unless the log has it.
    open: VecDeque<(u64, Claim, Request<A>)>,
    /// The ticket after the last one that it has sent; `None` once a command was declined.
    next: Option<u64>,
}

/// The version that the command requires, or why this program cannot decode it.
pub(super) fn try_command<S: Replicated>(command: &[u8]) -> Result<u16, String> {
    let version =
        |it: S::Command| S::Executor::check(&it).map(|()| S::Executor::required_version(&it));
    let decode =
        || super::decode::<S>(command).map_err(|error| error.to_string()).and_then(version);
    let why = match catch_unwind(decode) {
        Ok(Ok(version)) => return Ok(version),
        Ok(Err(why)) => why,
        Err(panic) => format!("decoding has panicked: {}", message(&*panic)),
    };
    let why = String::from_iter(why.chars().take(MAX_REFUSAL_CHARS));
    Err(format!("the program of another member cannot read it: {why}"))
}

impl<S: Replicated> Guests<S> {
    pub(super) fn new() -> Self {
        Guests { callers: BTreeMap::new(), replies: vec![], is_closed: false }
    }

    pub(super) fn is_empty(&self) -> bool {
        self.replies.is_empty()
            && self.callers.values().all(|it| it.open.is_empty() && it.next.is_none())
    }

    pub(super) fn forget(&mut self, is_gone: impl Fn(ClientId) -> bool) {
        self.callers.retain(|caller, _| !is_gone(*caller));
        self.replies.retain(|(caller, _)| !is_gone(*caller));
    }

    pub(super) fn take(
        &mut self,
        (from, ticket, is_first): (ClientId, u64, bool),
        (command, is_tagged): (&[u8], bool),
        requests: &mut Requests<S::Answer>,
    ) {
        let caller =
            self.callers.entry(from).or_insert(Caller { open: VecDeque::new(), next: None });
        // The sender takes back all that follow a declined one.
        if caller.next.is_none() && !is_first {
            return;
        }
        if self.is_closed || *requests.route() != Route::Log {
            caller.next = None;
            return self.replies.push((from, Reply::Declined { ticket, is_final: false }));
        }
        caller.next = Some(ticket + 1);

        let (reply, request) = Request::new();
        let claim = reply.claim().expect("a request has a claim").clone();
        caller.open.push_back((ticket, claim, request));
        let kind = if is_tagged { RecordKind::Tagged } else { RecordKind::Last };
        match try_command::<S>(without_tag(command, is_tagged)) {
            Ok(_) if is_tagged && S::Executor::ANSWERS.0.is_none() => {
                reply.fail(Error::refused_for_now("the reference program keeps no answers"))
            }
            Ok(required) => requests.put_guest(command, Proposal { kind, required, reply }),
            Err(why) => reply.fail(Error::refused_for_now(why)),
        }
    }

    /// This replica stops proposing. The commands that the log has not got go back.
    pub(super) fn decline(&mut self) {
        for (from, caller) in &mut self.callers {
            let mut first = None;
            let is_withdrawn = |(_, claim, _): &mut (u64, Claim, _)| claim.take(Claimant::Caller);
            while let Some((ticket, ..)) = caller.open.pop_back_if(is_withdrawn) {
                first = Some(ticket);
            }
            if let Some(ticket) = first {
                caller.next = None;
                self.replies.push((*from, Reply::Declined { ticket, is_final: false }));
            }
        }
    }

    /// Sends the outcomes that are known, in a state whose last command has this index.
    pub(super) fn send(&mut self, index: u64, is_closing: bool, send: &mut dyn FnMut(Letter)) {
        self.is_closed |= is_closing;
        self.replies.drain(..).for_each(|(to, reply)| send(Letter::Reply(to, reply)));

        let encode = S::Executor::CODEC.0.map(|codec| codec.encode);
        for (to, caller) in &mut self.callers {
            // Otherwise the outcome of a command that crosses the end of this replica is unknown.
            if let Some(ticket) = caller.next.take_if(|_| is_closing) {
                send(Letter::Reply(*to, Reply::Declined { ticket, is_final: true }));
            }
            while let Some(Poll::Ready(outcome)) = caller.open.front_mut().map(|it| it.2.peek())
                && let Some((ticket, ..)) = caller.open.pop_front()
            {
                let answer = outcome.and_then(|answer| {
                    let bytes = encode.and_then(|encode| encode(&answer));
                    bytes
                        .filter(|it| it.len() <= crate::MAX_PROPOSAL)
                        .ok_or(RequestError::AnswerLost)
                });
                let outcome = RequestError::encode(answer);
                send(Letter::Reply(*to, Reply::Outcome { ticket, index, outcome }));
            }
        }
    }
}
