//! Which certificates may act as a replica or as an operator. For example, a company's authority
//! also signs that of a web shop, which must not take a backup.

use crate::cluster::directory::{identity, identity_of_holder};
use crate::cluster::members::REMOVED_NAME;
use crate::config::settings::Settings;
use crate::events::Event;
use heardof_net::ClientId;
use std::collections::{BTreeMap, BTreeSet};
use std::net::SocketAddr;

/// How many refused names are reported.
const MAX_REPORTED: usize = 64;

pub(crate) struct Operators {
    names: Vec<String>,
    /// The name of the cluster file, if the replicas have the certificates of its processes.
    cluster: Option<String>,
    /// The last connection with another certificate, and the first name in that.
    stranger: Option<(ClientId, String)>,
    /// The connections with the certificate of a removed member, with its name and identity.
    removed: BTreeMap<ClientId, (String, SocketAddr)>,
    reported: BTreeSet<String>,
}

impl Operators {
    pub(crate) fn new(config: &Settings) -> Operators {
        Operators {
            names: config.operators.clone(),
            cluster: config.cluster_name().map(String::from),
            stranger: None,
            removed: BTreeMap::new(),
            reported: BTreeSet::new(),
        }
    }

    /// Whether the certificate of a connection, which has these DNS names, is one of those. That
    /// of a removed member is, so that it can be told of its removal.
    pub(crate) fn admit(
        &mut self,
        client: ClientId,
        names: &[String],
        is_removed: impl Fn(SocketAddr) -> bool,
    ) -> bool {
        let mut replicas =
            names.iter().filter_map(|name| Some((name.clone(), self.identity(name)?)));
        if let Some(removed) = replicas.find(|(_, identity)| is_removed(*identity)) {
            self.removed.insert(client, removed);
        }

        let is_admitted =
            names.iter().any(|name| self.identity(name).is_some() || self.is_named(name));
        if !is_admitted {
            self.stranger = Some((client, names.first().cloned().unwrap_or_default()));
        }
        is_admitted
    }

    /// The removed member whose certificate a connection has.
    #[inline]
    pub(crate) fn removed(&self, client: ClientId) -> Option<SocketAddr> {
        self.removed.get(&client).map(|(_, identity)| *identity)
    }

    pub(crate) fn note_disconnect(&mut self, client: ClientId) {
        self.removed.remove(&client);
    }

    /// This connection has begun as an operator does.
    pub(crate) fn refuse(&mut self, client: ClientId) -> Option<Event> {
        let (_, name) = self.stranger.take_if(|(stranger, _)| *stranger == client)?;
        let why = "only the certificate of a replica may act as an operator, or one with a DNS \
                   name that the setting `operators` lists";
        self.report(name, why)
    }

    /// The certificate of a removed member has asked for an operation.
    pub(crate) fn refuse_removed(&mut self, client: ClientId) -> Option<Event> {
        self.report(self.removed.get(&client)?.0.clone(), REMOVED_NAME)
    }

    /// Each name is reported once.
    fn report(&mut self, name: String, why: &str) -> Option<Event> {
        let is_new = self.reported.len() < MAX_REPORTED && self.reported.insert(name.clone());
        is_new.then(|| Event::warn("operator_refused").with("certificate", name).with("why", why))
    }

    /// The replica that a name stands for. A joiner and a learner are no members, so the form of the
    /// name decides.
    fn identity(&self, name: &str) -> Option<SocketAddr> {
        let (host, domain) = name.split_once('.')?;
        let is_process = host.strip_prefix('p').is_some_and(|id| id.parse::<usize>().is_ok())
            && self.cluster.as_ref().is_some_and(|cluster| cluster.eq_ignore_ascii_case(domain));
        if is_process {
            Some(identity(&format!("{host}@{domain}")))
        } else {
            identity_of_holder(name)
        }
    }

    fn is_named(&self, name: &str) -> bool {
        self.names.iter().any(|operator| operator.eq_ignore_ascii_case(name))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::Config;
    use crate::cluster::directory::holder;

    #[test]
    fn a_certificate_of_another_service_is_refused() {
        let address = vec![([127, 0, 0, 1], 1).into()];
        let config = Config::new(0, address.clone(), address);
        let config = Config { names: vec![Some("p0@demo".into())], ..config };
        let settings = Settings { operators: vec!["Backup.example".into()], ..config.into() };

        for (name, is_admitted) in [
            (&*holder(identity("a")), true),
            ("p7.demo", true),
            ("backup.example", true),
            ("p7.other", false),
            ("shop.demo", false),
            ("shop.heardof-store", false),
            ("replica-1.heardof-store.example", false),
        ] {
            let mut operators = Operators::new(&settings);
            for is_first in [true, false] {
                assert_eq!(operators.admit(1, &[name.into()], |_| false), is_admitted, "{name}");
                assert_eq!(operators.refuse(1).is_some(), is_first && !is_admitted, "{name}");
            }
        }

        let mut operators = Operators::new(&settings);
        let removed = [identity("a"), identity("p1@demo")];
        let names = [holder(removed[0]), "p1.Demo".into(), "p2.demo".into()];
        for (client, name) in (0..).zip(names) {
            operators.admit(client, &["backup.example".into(), name], |it| removed.contains(&it));
            assert_eq!(operators.removed(client), removed.get(client as usize).copied());
        }
    }
}
