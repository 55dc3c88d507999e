//! Asks at configured addresses that are not those of members. It asks as an operator does, so the
//! receiver learns nothing from it.
//!
//! | whom | when | what the answer shows |
//! |---|---|---|
//! | the contact of a joiner | while no majority answers | where the members are, after all have moved |
//! | configured replicas | after a restore or a recovery, until they have joined | whether each was made a cluster of its own, or the old cluster still runs |

use super::clients::connections::Connection;
use super::{Protocol, Server};
use crate::cluster::directory::Directory;
use crate::cluster::members::Members;
use crate::config::settings::Settings;
use crate::machine::InnerMachine;
use crate::message::Message;
use crate::platform::network::Network;
use crate::progress::Heartbeat;
use heardof_net::{Address, ClientId, Endpoint};
use heardof_node::lineage::is_majority;
use std::net::SocketAddr;

/// The shortest and the longest pause between two questions to one address, in nanoseconds.
const MIN_PAUSE: u64 = 1_000_000_000;
const MAX_PAUSE: u64 = 60_000_000_000;
/// How long an answer may take.
const ANSWER_TIMEOUT: u64 = 5_000_000_000;

pub(super) struct Scout(Vec<Target>);

#[derive(Clone, Copy, PartialEq, Eq)]
enum Purpose {
    Contact,
    /// A configured replica with this identity.
    Absentee(SocketAddr),
}

struct Target {
    purpose: Purpose,
    address: Address,
    /// The name in its certificate.
    name: String,
    /// Its host is looked up from the first question on.
    endpoint: Option<Endpoint>,
    link: Option<ClientId>,
    asked_at: u64,
}

impl Scout {
    pub(super) fn new(config: &Settings, directory: &Directory, members: &Members) -> Scout {
        let target = |purpose, address: &Address, name| Target {
            purpose,
            address: address.clone(),
            name,
            endpoint: None,
            link: None,
            asked_at: 0,
        };

        let contact = directory.contact().map(|address| {
            let name = config.certificate_holder_at(address).unwrap_or_else(|| address.host());
            target(Purpose::Contact, address, name)
        });
        let absentees = directory.given().iter().filter_map(|location| {
            let identity = location.identity();
            let name = config.certificate_holder(identity);
            let is_absent = members.place(identity).is_none();
            is_absent.then(|| target(Purpose::Absentee(identity), &location.clients, name))
        });
        Scout(contact.into_iter().chain(absentees).collect())
    }

    pub(super) fn awaits_answer(&self) -> bool {
        self.0.iter().any(|target| target.link.is_some())
    }

    pub(super) fn note_disconnect(&mut self, link: ClientId) {
        self.take(link);
    }

    fn take(&mut self, link: ClientId) -> Option<Purpose> {
        let target = self.0.iter_mut().find(|target| target.link == Some(link))?;
        target.link = None;
        Some(target.purpose)
    }
}

impl Target {
    fn is_due(&self, now: u64) -> bool {
        let pause = match self.purpose {
            _ if self.link.is_some() => ANSWER_TIMEOUT,
            Purpose::Contact => MIN_PAUSE,
            // Most of them start at about the same time as this replica, or never.
            Purpose::Absentee(_) => (now / 4).clamp(MIN_PAUSE, MAX_PAUSE),
        };
        now >= self.asked_at + pause
    }

    fn call(&mut self, clients: &mut impl Network, now: u64) -> Option<ClientId> {
        self.link.take().into_iter().for_each(|unanswered| clients.cut(unanswered));
        self.asked_at = now;

        let endpoint = self.endpoint.get_or_insert_default();
        endpoint.set(&self.address);
        self.link = clients.call_named(&self.name, endpoint).ok();
        self.link
    }
}

impl<S: InnerMachine, F: Protocol> Server<S, F> {
    pub(super) fn send_scouts(&mut self, clients: &mut impl Network) {
        let Some(charter) = self.replica.charter() else { return };
        let answering = self.peers.others().filter(|who| self.table.is_answering(*who, self.now));
        let has_majority = is_majority(1 + answering.count(), self.members.list.len());

        for target in &mut self.scout.0 {
            let is_needed = match target.purpose {
                Purpose::Contact => !has_majority,
                Purpose::Absentee(_) => charter.restored_at().is_some(),
            };
            // The first call to a host name only starts its look-up.
            let is_urgent = self.replica.probation().is_some() && target.link.is_none();
            if is_needed
                && (is_urgent || target.is_due(self.now))
                && let Some(link) = target.call(clients, self.now)
            {
                self.connections.all.insert(link, Connection::Called);
                clients.send(link, &Message::Heartbeat(Box::default()).to_bytes());
            }
        }
    }

    /// Takes an answer on a connection that is no link to a member. `None`: it is to be closed.
    pub(super) fn hear_scout(&mut self, link: ClientId, beat: &Heartbeat) -> Option<()> {
        // Otherwise it is a late answer on a link that this replica has given up.
        let Some(purpose) = self.scout.take(link) else { return Some(()) };
        let sender = beat.from?.identity;
        beat.credentials.charter()?;

        match (purpose, self.replica.credentials().admit(&beat.credentials)) {
            (Purpose::Contact, Ok(())) => self.learn_locations(beat, None),
            (Purpose::Absentee(identity), Err(mismatch))
                if identity == sender && beat.credentials.restored_at().is_some() =>
            {
                self.refuse(beat, mismatch)
            }
            _ => {}
        }
        None
    }
}
