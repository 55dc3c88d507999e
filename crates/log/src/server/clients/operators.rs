//! Which certificates may act as a replica or as an operator. For example, a company's authority
//! also signs that of a web shop, which must not take a backup.

use crate::config::settings::Settings;
use crate::events::Event;
use heardof_net::ClientId;
use std::collections::BTreeSet;

/// How many refused names are reported.
const MAX_REPORTED: usize = 64;

pub(crate) struct Operators {
    names: Vec<String>,
    /// The name of the cluster file, if the replicas have the certificates of its processes.
    cluster: Option<String>,
    /// The last connection with another certificate, and the first name in that.
    stranger: Option<(ClientId, String)>,
    reported: BTreeSet<String>,
}

impl Operators {
    pub(crate) fn new(config: &Settings) -> Operators {
        Operators {
            names: config.operators.clone(),
            cluster: config.cluster_name().map(String::from),
            stranger: None,
            reported: BTreeSet::new(),
        }
    }

    /// Whether the certificate of a connection, which has these DNS names, is one of those.
    pub(crate) fn admit(&mut self, client: ClientId, names: &[String]) -> bool {
        let is_admitted = names.iter().any(|name| self.is_replica(name) || self.is_named(name));
        if !is_admitted {
            self.stranger = Some((client, names.first().cloned().unwrap_or_default()));
        }
        is_admitted
    }

    /// This connection has begun as an operator does. Each name is reported once.
    pub(crate) fn refuse(&mut self, client: ClientId) -> Option<Event> {
        let (_, name) = self.stranger.take_if(|(stranger, _)| *stranger == client)?;
        let is_new = self.reported.len() < MAX_REPORTED && self.reported.insert(name.clone());

        let why = "only the certificate of a replica may act as an operator, or one with a DNS \
                   name that the setting `operators` lists";
        is_new.then(|| Event::warn("operator_refused").with("certificate", name).with("why", why))
    }

    /// A joiner and a learner are no members, so the form of the name decides.
    fn is_replica(&self, name: &str) -> bool {
        let Some((host, domain)) = name.split_once('.') else { return false };
        let is_process = host.strip_prefix('p').is_some_and(|id| id.parse::<usize>().is_ok())
            && self.cluster.as_ref().is_some_and(|cluster| cluster.eq_ignore_ascii_case(domain));
        is_process || host.starts_with("replica-") && domain == "heardof-store"
    }

    fn is_named(&self, name: &str) -> bool {
        self.names.iter().any(|operator| operator.eq_ignore_ascii_case(name))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::Config;
    use crate::cluster::directory::{holder, identity};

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
                assert_eq!(operators.admit(1, &[name.into()]), is_admitted, "{name}");
                assert_eq!(operators.refuse(1).is_some(), is_first && !is_admitted, "{name}");
            }
        }
    }
}
