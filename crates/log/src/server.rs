//! A replica with its clients: the service that [`heardof_net::serve`] runs.
//!
//! ```text
//!   client ──► [`Protocol`] ──► command ──► replica ──┬──► the log, if it leads
//!   client ◄── [`Protocol`] ◄── answer ◄── state      └──► the leader's port, if not; the answer comes from the own state all the same
//! ```
//!
//! Replicas are each other's clients: a connection whose first byte is 0 carries commands for the
//! leader, and the log for a replica that is behind.
//!
//! A [`Server`] gathers facts for its parts, and carries out what they decide:
//!
//! | module | what it does |
//! |---|---|
//! | `service` | the steps of a turn, as the node calls them |
//! | `clients`, `protocol` | connections and their limits; what a protocol may ask of the replica |
//! | `peers`, `redial`, `dispatch` | the links to the other replicas; when one is given up; the handler of each message |
//! | `authentication`, `dismissal` | the proofs of the secret; what the certificate of a removed member is told |
//! | `refusals` | which refused frames and connections are alarms |
//! | `scout` | asks at configured addresses that are not those of members |
//! | `heartbeats`, `peer_table` | asks the others how far they are; keeps their reports |
//! | `timing`, `topology`, `comparison` | how long they take; which of them reach each other; whether they have the same state |
//! | `programs` | which program each has; the commands that one passes to another |
//! | `clocks` | which time their wall clocks show |
//! | `health`, `readiness`, `warm_up` | whether commands can reach a majority, and what is in their way; whether the next member may go |
//! | `catch_up`, `fetching` | decides how to get the log or a state when this replica is behind; does so |
//! | `serving`, `transfer` | serves replicas that are behind; streams a state |
//! | `reads` | sends and answers the questions of reads |
//! | `startup` | asks whether an earlier incarnation of a replica without stored votes may have voted |
//! | `consent`, `probation` | whether empty directories may found a cluster; when a moved or restored one votes |
//! | `founders` | compares the initial state of a replica without data with that of the cluster |
//! | `identity` | gives the cluster its identity, and checks the identity and the history of every other replica |
//! | `membership`, `joining` | which replicas there are, and how this one becomes one of them |
//! | `formats` | finalises the formats, and refuses replicas that cannot read them |
//! | `segments` | runs an algorithm in the place of the slots, by the rules in the crate's `ordering` |
//! | `operations`, `renewal` | transfers of the leadership, snapshots on demand, backups; new and expiring certificates |
//! | `events`, `shutdown` | what the operator learns; how the replica ends |

mod authentication;
mod catch_up;
mod clients;
mod clocks;
mod command_versions;
mod comparison;
mod consent;
mod dismissal;
mod dispatch;
mod events;
mod fetching;
mod formats;
mod founders;
mod health;
mod heartbeats;
mod identity;
mod joining;
mod log_request;
mod membership;
mod operations;
mod peer_table;
mod peers;
mod probation;
mod programs;
mod protocol;
mod readiness;
mod reads;
mod redial;
mod refusals;
mod renewal;
mod scout;
mod segments;
mod service;
mod serving;
mod shutdown;
mod startup;
mod timing;
mod topology;
mod transfer;
mod warm_up;

pub use crate::metrics::Figures;
use authentication::{Authentication, Lendable};
use catch_up::CatchUp;
use clients::connections::{Connection, Connections, Flow, WAITING_READS};
use clients::embedded::Sessions;
use clients::handle::{Calls, Handle, ServerState};
use clients::operators::Operators;
use clients::waiting::Waiting;
use clocks::Clocks;
use command_versions::CommandVersions;
use comparison::Comparison;
use consent::Consent;
use events::Events;
use formats::Negotiation;
use founders::FoundingReports;
use heartbeats::Schedule;
use identity::{Acceptance, Histories, Identity, Rivals};
use joining::Joining;
use membership::Changes;
use operations::Operations;
use peer_table::PeerTable;
use peers::Peers;
use probation::Evidence;
use programs::Programs;
pub use protocol::{Denial, Embedded, Protocol, ReplicaHandle, Requests, Wait, Wake};
use reads::UnansweredPolls;
use redial::Callers;
use refusals::OwnNames;
use renewal::Renewal;
use scout::Scout;
#[cfg(any(test, feature = "testing"))]
pub(crate) use segments::Recorded;
pub(crate) use segments::Segmented;
use serving::Outgoing;
use serving::spool::Spool;
use shutdown::Shutdown;
use startup::{ASK_PEERS_AGAIN, Startup};
use timing::Timing;
use warm_up::WarmUp;

use crate::batch::MAX_COMMAND;
use crate::cluster::directory::Directory;
use crate::cluster::members::Members;
use crate::config::settings::Settings;
use crate::disk::Disk;
use crate::error::ReplicaError;
use crate::events::Event;
use crate::injected_bug::{Bug, injected};
use crate::machine::{InnerMachine, Milestone, TurnStep};
use crate::message::Side;
use crate::meters::Stopwatch;
use crate::obstacle::Obstacle;
use crate::ordering::Orderings;
use crate::ordering::fallback::Fallback;
use crate::ordering::handover::Handover;
use crate::platform::environment::Environment;
use crate::platform::network::Network;
use crate::progress::Health;
use crate::replica::{CommitTimer, Replica, VOTES, WINDOW};
use heardof_core::Pid;
use heardof_net::clients::{MOST_UNUSED, TOO_MUCH_TO_READ};
use heardof_net::{Address, ClientId, SHORTEST_SLEEP, ServeOptions};
use heardof_node::lineage::SILENT;
use std::time::Duration;

/// What a server is made of, and what it returns when it ends.
pub(crate) type Parts<S, F> = (Replica<S>, Option<Disk>, F);

/// Why a server begins.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Beginning {
    Start,
    ChangeOfMembers,
    /// A witness has shown that the directory is an older copy.
    OlderCopy,
}

/// Why a server has ended without an error.
pub(crate) enum Ending {
    Requested,
    /// The log has decided other members.
    NextEpoch,
    /// This replica does not vote, and begins anew with these members.
    Redirected(Members, Beginning),
}

/// A replica with its clients.
pub(crate) struct Server<S, F: Protocol> {
    replica: Replica<S>,
    disk: Option<Disk>,
    protocol: F,
    me: Pid,
    /// The replicas of this epoch. A learner has added itself at the end.
    members: Members,

    // Its clients.
    connections: Connections<F::Connection>,
    waiting: Waiting,
    /// It has a queue for each session.
    stopwatch: Stopwatch,
    /// Sessions of the embedding application.
    embedded: Option<Sessions>,
    operations: Operations,
    operators: Operators,
    renewal: Renewal,

    // The other replicas.
    peers: Peers,
    callers: Callers,
    own_names: OwnNames,
    authentication: Lendable,
    table: PeerTable,
    heartbeats: Schedule,
    scout: Scout,
    clocks: Clocks,
    identity: Identity,
    rivals: Rivals,
    histories: Histories,
    comparison: Comparison,
    programs: Programs,
    command_versions: CommandVersions,
    formats: Negotiation,
    polls: UnansweredPolls,
    outgoing: Outgoing,
    catch_up: CatchUp,

    // Its place among them.
    /// What they have answered to a replica without stored votes.
    startup: Startup,
    consent: Consent,
    evidence: Evidence,
    acceptance: Acceptance,
    founders: FoundingReports,
    joining: Joining,
    changes: Changes,
    shutdown: Shutdown,

    // Who orders the log.
    /// What the program links.
    orderings: Orderings,
    handover: Handover,
    fallback: Fallback,
    /// The algorithm of the segment was frozen here, or had failed, at the last look.
    is_suspended: bool,

    /// For the own storage of a learner, which has no journal that would commit it.
    commit_timer: CommitTimer,
    /// The state has more to [reclaim](crate::StateMachine::reclaim).
    is_reclaiming: bool,
    health: Health,
    warm_up: WarmUp,
    events: Events,
    timing: Timing,
    env: Environment,
    /// The threads that start a turn have got its waker.
    has_waker: bool,
    /// When the last turn was, in nanoseconds.
    now: u64,
}

impl<S: InnerMachine, F: Protocol> Server<S, F> {
    pub(crate) fn new(
        env: &Environment,
        me: Pid,
        members: Members,
        config: &Settings,
        directory: Directory,
        beginning: Beginning,
        (mut replica, disk, protocol): Parts<S, F>,
    ) -> Self {
        let n = members.list.len();
        replica.checkpoint_every(config.compare_every);
        replica.limit_answers(TOO_MUCH_TO_READ);
        replica.set_support(config.orderings.support(replica.place().1));
        if let Some(why) = config.orderings.preferred.violation(replica.place().1) {
            config.events.emit(&Event::warn("ordering_unused").with("why", why));
        }
        // The receivers of the last epoch have lost their connections.
        replica.keep_surplus(false);
        let spool = Spool::new(env, disk.as_ref().map(Disk::directory));
        let warm_up = match beginning {
            Beginning::Start => WarmUp::after_start(),
            Beginning::ChangeOfMembers | Beginning::OlderCopy => WarmUp::after_change_of_members(),
        };
        Server {
            comparison: Comparison::new(env, config, &mut replica),
            operations: Operations::new(config),
            operators: Operators::new(config),
            authentication: Lendable::new(Authentication::new(
                &config.secret,
                replica.incarnation(),
                n,
                config.certificates.is_some(),
                replica.is_learner(),
            )),
            scout: Scout::new(config, &directory, &members),
            callers: Callers::default(),
            own_names: OwnNames::default(),
            rivals: Rivals::default(),
            clocks: Clocks::new(env, disk.as_ref()),
            acceptance: Acceptance::new(beginning),
            table: PeerTable::new(me, n, replica.incarnation()),
            renewal: Renewal::default(),
            events: Events::new(config.events.clone(), disk.as_ref()),
            peers: Peers::new(me, &members, directory, config),
            identity: Identity::new(replica.credentials()),
            histories: Histories::new(n),
            command_versions: CommandVersions::new(members.epoch, me, n),
            formats: Negotiation::new(n, replica.membership.formats(), config.hold),
            changes: Changes::new(&replica, disk.is_some()),
            startup: Startup::new(me.index() as u16, replica.life(), n),
            consent: Consent::new(env, config),
            evidence: Evidence::new(env, config),
            founders: FoundingReports::default(),
            programs: Programs::new(replica.machine().program().is_some()),
            timing: Timing::new(config.timeout, me, n, replica.place().1),
            replica,
            disk,
            protocol,
            me,
            connections: Connections::default(),
            waiting: Waiting::default(),
            stopwatch: Stopwatch::new(config.meters.clone()),
            members,
            heartbeats: Schedule::default(),
            outgoing: Outgoing::new(config, spool),
            catch_up: CatchUp::new(me.index(), n),
            embedded: None,
            polls: UnansweredPolls::default(),
            joining: Joining::default(),
            orderings: config.orderings.clone(),
            handover: Handover::default(),
            fallback: Fallback::new(me),
            is_suspended: false,
            commit_timer: CommitTimer::default(),
            is_reclaiming: false,
            health: Health::default(),
            warm_up,
            shutdown: Shutdown::new(config.stops.clone()),
            env: env.clone(),
            has_waker: false,
            now: 0,
        }
    }

    pub(crate) fn me(&self) -> Pid {
        self.me
    }

    #[cfg(any(test, feature = "testing"))]
    pub(crate) fn replica(&mut self) -> &mut Replica<S> {
        &mut self.replica
    }

    #[cfg(any(test, feature = "testing"))]
    pub(crate) fn is_ready(&self) -> bool {
        self.health.is_ready
    }

    #[cfg(any(test, feature = "testing"))]
    pub(crate) fn is_fetching(&self) -> bool {
        self.catch_up.is_fetching()
    }

    /// Whether its state has reached the last segment that it has started.
    #[cfg(any(test, feature = "testing"))]
    pub(crate) fn keeps_its_segment(&self) -> bool {
        self.disk.as_ref().is_none_or(|disk| disk.rounds().first() <= self.replica.segment().first)
    }

    /// Where it accepts connections from its start. A joiner opens that port itself.
    pub(crate) fn client_address(&self) -> Option<Address> {
        self.peers.listen_address().filter(|_| !self.is_joiner())
    }

    /// How its node is set up.
    pub(crate) fn options(&self) -> ServeOptions {
        ServeOptions {
            linger: SHORTEST_SLEEP,
            votes: if self.disk.is_some() { VOTES } else { 0 },
            // Replicas that come from the last epoch are connected soon; one that has joined may
            // take longer.
            gather: if self.members.epoch == 0 {
                Duration::from_secs(1)
            } else {
                Duration::from_nanos(self.timing.timeout())
            },
            max_instances: 4 * WINDOW as usize,
            // A replica that is further behind asks for the log.
            max_finished: WINDOW as usize,
            ..ServeOptions::new(crate::fingerprint())
        }
    }

    /// Takes a server apart that has ended. A data directory with a history of its own is marked,
    /// so that a restart does not serve it.
    pub(crate) fn finish(mut self) -> Result<(Ending, Parts<S, F>, Directory), ReplicaError> {
        self.operations.pass_on();
        if let Some(failure) = self.replica.take_failure() {
            self.replica.note_milestone(Milestone::Failed);
            if failure.condemns_directory()
                && let Some(Err(error)) =
                    self.disk.as_ref().map(|disk| disk.condemn(&failure.to_string()))
            {
                self.events.emit(
                    &Event::warn("diverged")
                        .with("why", format_args!("the data directory cannot be marked: {error}")),
                );
            }
            return Err(failure);
        }
        self.store_clock(true);

        let ending = match self.changes.redirect.take() {
            _ if self.shutdown.is_draining() => Ending::Requested,
            _ if self.changes.is_retired => return Err(ReplicaError::Removed),
            _ if self.replica.has_left_epoch() => Ending::NextEpoch,
            Some(members) if self.acceptance.is_older_copy() => {
                Ending::Redirected(members, Beginning::OlderCopy)
            }
            Some(members) => Ending::Redirected(members, Beginning::ChangeOfMembers),
            None => Ending::Requested,
        };
        Ok((ending, (self.replica, self.disk, self.protocol), self.peers.directory))
    }

    /// Writes what a turn has produced to the connections.
    pub(crate) fn write_to(&mut self, clients: &mut impl Network) {
        let mut authentication = self.authentication.lend();
        self.write_guarded(&mut authentication.guard(clients, self.now));
        self.authentication = authentication;
    }

    fn write_guarded(&mut self, clients: &mut impl Network) {
        if !self.has_waker {
            match clients.waker() {
                Ok(waker) => {
                    self.has_waker = true;
                    self.disk.iter_mut().for_each(|disk| disk.overlap.set_waker(waker.clone()));
                    self.begin_embedded(waker, clients);
                }
                // The next turn tries again.
                Err(error) => self.events.emit(&Event::warn("no_waker").with("why", error)),
            }
        }
        self.connections.update_overflow(clients);
        self.answer_clients(clients);
        if self.replica.has_failed() {
            self.report_conflict(clients);
            return self.connections.flush(clients);
        }
        self.update_waiting(clients);
        self.listen_again(clients);
        self.announce_credentials(clients);
        self.serve_learners();
        if self.heartbeats.take_due(self.now) {
            self.beat(clients);
        } else if self.warm_up.needs_write() {
            self.update_health();
        }
        self.ask_for_histories(clients);
        self.connections.flush(clients);
        self.operate(clients);
        self.forward(clients);
        if self.replica.has_offers() {
            self.relay(clients);
        }
        self.ask_for_reads(clients);
        if self.programs.is_busy() {
            self.exchange_letters(clients);
        }
        if self.now >= self.peers.ask_at
            && (self.replica.has_left_epoch() || !self.replica.is_member())
        {
            self.peers.ask_at = self.now + ASK_PEERS_AGAIN;
            match (self.replica.is_learner(), self.replica.has_left_epoch()) {
                _ if self.changes.is_retired => self.ask_who_has_moved(clients),
                (false, true) => self.ask_who_has_moved(clients),
                (false, false) => self.ask_peers(clients),
                (true, false) => self.ask_to_join(clients),
                (true, true) => {}
            }
        }
        if let Some(source) = self.catch_up.take_question() {
            self.ask_for_log(source, clients);
        }
        self.send_parts(clients);
        if self.catch_up.is_fetching() {
            self.advance_fetch(clients);
        }
        self.replica.run_deferred(TurnStep::End);
    }

    /// Whether a snapshot for the disk should wait: something else as large as the state is in
    /// memory, or may be soon. An earlier release or program may need the journals, too.
    fn postpones_snapshot(&self) -> bool {
        self.outgoing.is_there() && !self.outgoing.lacks_space
            || self.catch_up.is_fetching()
            || self.peers.has_others() && self.now < catch_up::SETTLED
            || !self.may_write()
            || self.identity.is_nameless()
            || self.programs.keeps_journals()
    }

    /// Releases the writes that a transfer has held back, and drops the commands that are not wanted
    /// any more. It precedes the replica's turn, which may send them again.
    #[inline]
    fn review_requests(&mut self, now: u64) {
        let Server { replica, outgoing, connections, timing, .. } = self;
        let passed = now.saturating_sub(self.now);
        timing.pass(passed);
        // The time-out follows the syncs, so a lastingly slow disk is no pause.
        let explained = || if injected(Bug::SlowSyncIsPause) { 0 } else { timing.timeout() };
        if passed > SILENT && passed - SILENT > explained() && replica.drop_forwarded() {
            timing.note_drop();
        }

        if outgoing.brake.is_active() {
            outgoing.brake.turn(replica.log_bytes(), now, |session, command| {
                replica.submit(session, command)
            });
        }
        if connections.sessions.is_due(now)
            && connections.sessions.review(replica, timing.timeout(), timing.allowance(), now)
        {
            self.withdraw_embedded();
        }
    }

    fn answer_clients(&mut self, clients: &mut impl Network) {
        let Server { replica, protocol, connections, waiting, embedded, stopwatch, .. } = self;
        for client in
            replica.overflowed_sessions().map(|session| connections.sessions.client_of(session))
        {
            if !embedded.as_mut().is_some_and(|embedded| embedded.forget(client)) {
                clients.cut(client);
            }
        }
        if !connections.early.is_empty() {
            connections.early.drain(..).for_each(|(client, bytes)| clients.send(client, &bytes));
        }
        replica.answers(|answered, bytes| {
            let client = connections.sessions.client_of(answered[0].session);
            if embedded.as_mut().is_some_and(|embedded| embedded.answered(client, answered)) {
                return;
            }
            let Some(Connection::Client(connection, flow)) = connections.all.get_mut(&client)
            else {
                return;
            };
            let first = flow.first;
            let open = flow.open;
            clients.write(client, |out| {
                // The next client of the same session does not get them.
                for answered in
                    answered.iter().filter(|answered| answered.number.wrapping_sub(first) < 1 << 31)
                {
                    let answer = &bytes[answered.from..answered.to];
                    flow.answer(answer.len());
                    stopwatch.meters().errors.add(protocol.is_error(answer).into());
                    protocol.answer(connection, answer, out);
                }
            });
            stopwatch.end(flow.session as usize, (open - flow.open) as u64);

            if flow.waits || protocol.waits(connection).is_some() {
                waiting.turned.push(client);
            }
        });
        if let Some(program) = protocol.embedded() {
            program.note_answers();
        }
    }

    /// Takes what a connection has sent. Returns how many bytes are used; `None`: the connection is
    /// to be closed.
    fn handle_client_bytes(&mut self, client: ClientId, bytes: &[u8]) -> Option<usize> {
        let Server { replica, connections, peers, operators, events, .. } = self;
        let connection = connections.all.entry(client).or_insert(Connection::New);
        if let Connection::New | Connection::Certified = connection {
            let flow = || Flow::new(client, &mut connections.sessions, replica);
            let trust = self.authentication.first_trust();
            let Some(identified) = connection.identified(bytes, peers, trust, flow) else {
                operators.refuse(client).inspect(|event| events.emit(event));
                return None;
            };
            *connection = identified;
            if let Connection::Caller { .. } = connection {
                return self
                    .handle_messages(client, Side::Caller, &bytes[1..])
                    .map(|used| used + 1);
            }
        }
        match connection {
            Connection::Client(..) => self.handle_requests(client, bytes),
            Connection::Denied => None,
            Connection::Called => self.handle_messages(client, Side::Callee, bytes),
            Connection::New | Connection::Certified | Connection::Caller { .. } => {
                self.handle_messages(client, Side::Caller, bytes)
            }
        }
    }

    /// The same for a connection that speaks the protocol of the clients.
    fn handle_requests(&mut self, client: ClientId, bytes: &[u8]) -> Option<usize> {
        if self.shutdown.is_draining() {
            return Some(0);
        }
        if self.connections.overflow.contains(&client) && !self.protocol.is_health_check(bytes) {
            self.deny(client, Denial::TooManyClients);
            return None;
        }

        let Server { replica, protocol, connections, disk, waiting, health, .. } = self;
        let state = ServerState::of(disk.as_ref(), connections, health);
        let Connections { all, held, is_full, early, out, input, .. } = connections;
        let Some(Connection::Client(connection, flow)) = all.get_mut(&client) else { return None };
        if let Some(slot) = replica.dispute().filter(|_| !protocol.is_health_check(bytes)) {
            let why = Obstacle::Dispute { slot }.to_string();
            out.push((client, protocol.refusal(Denial::Unavailable(&why))));
            return None;
        }
        let mut handle = Handle {
            replica,
            me: self.me,
            client,
            flow,
            brake: &mut self.outgoing.brake,
            waiting,
            stopwatch: Some(&mut self.stopwatch),
            state,
            calls: Calls::default(),
        };
        let used = protocol.hear(connection, bytes, &mut handle);
        let (open, room) = (handle.flow.open, handle.room());
        let Calls { said, is_early, refused, woken } = handle.calls;
        let waits = protocol.waits(connection).is_some();
        if used.is_some_and(|used| used > 0) {
            flow.served_at = self.now;
        }
        // More of a request than that is not read, so it would never be complete.
        let is_endless = used == Some(0) && bytes.len() > MOST_UNUSED && room > 0 && open == 0;
        let used = used.filter(|_| !refused && (!is_endless || waits));
        *is_full |= replica.room() == 0 || replica.reads.bytes() > WAITING_READS;
        if room == 0 && !std::mem::replace(&mut flow.is_held, true) {
            held.push(client);
        }
        if waits {
            waiting.turned.push(client);
        }
        if !said.is_empty() {
            let errors = said.iter().filter(|said| protocol.is_error(said)).count();
            self.stopwatch.meters().errors.add(errors as u64);
            if is_early { early } else { out }.push((client, said.concat()));
        }

        let unused = used.map_or(0, |used| bytes.len().saturating_sub(used));
        input.update(&mut flow.input, unused + protocol.buffered_bytes(connection));
        woken.into_iter().for_each(|(client, why)| self.wake(client, why));
        if self.connections.input.is_exceeded() {
            self.shed_input(client);
            if let Some(Connection::Denied) = self.connections.all.get(&client) {
                return None;
            }
        }
        used
    }
}

const _: () = assert!(MAX_COMMAND < crate::replica::MOST);
