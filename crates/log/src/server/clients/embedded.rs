//! Commands of the program that a replica is part of. They need no connection: the program puts
//! them into a queue of its own, and wakes the replica.
//!
//! ```text
//!   program ──► its queue ──► [`Embedded::submit`] ──► replica ──► [`StateMachine::apply`](crate::StateMachine::apply)
//! ```
//!
//! Answers do not come back this way: the state machine belongs to the program, so the program sees
//! each command when it is executed.

use super::connections::Flow;
use super::handle::{Calls, Handle, ServerState};
use crate::machine::InnerMachine;
use crate::platform::network::Network;
use crate::replica::Answered;
use crate::server::{Protocol, Requests, Server};
use heardof_net::{ClientId, Waker};
use std::time::Duration;

/// A session of the program in the log.
struct Session {
    client: ClientId,
    flow: Flow,
    has_more: bool,
}

/// One for commands and one for reads.
pub(crate) struct Sessions([Session; 2]);

impl Sessions {
    /// Counts answers, if they are for one of these sessions.
    pub(crate) fn answered(&mut self, client: ClientId, answered: &[Answered]) -> bool {
        let Some(session) = self.0.iter_mut().find(|session| session.client == client) else {
            return false;
        };
        answered.iter().for_each(|answered| session.flow.answer(answered.to - answered.from));
        true
    }

    /// The answers to what this session has under way are lost, and nothing is to wait for them.
    /// False: it is none of these sessions.
    pub(crate) fn forget(&mut self, client: ClientId) -> bool {
        let session = self.0.iter_mut().find(|session| session.client == client);
        session.map(|session| session.flow.open = 0).is_some()
    }

    /// The machine has given the program something to submit.
    pub(crate) fn wake(&mut self) {
        self.0.iter_mut().for_each(|session| session.has_more = true);
    }

    /// How long the program can do without a turn.
    #[inline]
    pub(crate) fn patience(&self) -> Option<Duration> {
        self.0[0].flow.wake_after
    }

    /// Whether a request waits that there is room for now.
    pub(crate) fn have_more(&self) -> bool {
        self.0.iter().any(|session| session.has_more && session.flow.open < session.flow.most())
    }
}

impl<S: InnerMachine, F: Protocol> Server<S, F> {
    /// Gives the program its sessions, before the first client has one.
    pub(crate) fn begin_embedded(&mut self, waker: Waker, clients: &mut impl Network) {
        let Some(program) = self.protocol.embedded() else { return };
        program.begin(waker);
        self.embedded = Some(Sessions([(); 2].map(|()| {
            let client = clients.reserve();
            Session {
                client,
                flow: Flow::new(client, &mut self.connections.sessions, &self.replica)
                    .without_answers(),
                has_more: true,
            }
        })));
    }

    /// The log has stood still for long. If callers have given commands up, the program submits the
    /// others again in a new session.
    #[cold]
    pub(crate) fn withdraw_embedded(&mut self) {
        let Server { replica, protocol, connections, embedded, outgoing, .. } = self;
        let (Some(Sessions([commands, _])), Some(program)) = (embedded, protocol.embedded()) else {
            return;
        };
        if !program.withdraw() {
            return;
        }

        outgoing.brake.release(|session, command| replica.submit(session, command));
        connections.sessions.abandon(&[commands.flow.session], replica);
        commands.flow =
            Flow::new(commands.client, &mut connections.sessions, replica).without_answers();
    }

    /// Takes the program's requests of this turn.
    pub(crate) fn submit_embedded(&mut self) {
        if self.handover.is_closing() {
            // Nothing would commit them. They stay in the queue, and fail as not executed.
            return;
        }
        let Server {
            replica,
            protocol,
            connections,
            me,
            disk,
            waiting,
            embedded,
            health,
            outgoing,
            ..
        } = self;
        let (Some(Sessions(sessions)), Some(program)) = (embedded, protocol.embedded()) else {
            return;
        };
        sessions[0].flow.wake_after = None;
        let state = ServerState::of(disk.as_ref(), connections, health);
        for (Session { client, flow, has_more }, kind) in
            sessions.iter_mut().zip([Requests::Commands, Requests::Reads])
        {
            let mut handle = Handle {
                replica: &mut *replica,
                me: *me,
                client: *client,
                flow,
                brake: &mut outgoing.brake,
                waiting,
                stopwatch: None,
                state,
                calls: Calls::default(),
            };
            *has_more = program.submit(kind, &mut handle);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn lost_answers_take_no_room() {
        let replica = crate::replica::Replica::new(
            heardof_core::Pid::new(0),
            1,
            7,
            crate::machine::Plain::default(),
        );
        let flow = |client| Flow::new(client, &mut Default::default(), &replica).without_answers();
        let session = |client| Session { client, flow: flow(client), has_more: false };
        let mut sessions = Sessions([session(7), session(8)]);
        sessions.0[1].flow.open = sessions.0[1].flow.most();
        sessions.0[1].has_more = true;
        assert!(!sessions.have_more());
        assert!(!sessions.forget(9) && !sessions.have_more());
        assert!(sessions.forget(8) && sessions.have_more());
    }
}
