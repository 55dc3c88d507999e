//! Refuses a replica that other machines could use without credentials. For example, one at
//! `10.0.0.7:7100` needs certificates.

use super::settings::Settings;
use crate::Event;
use heardof_net::{Address, INSECURE_HINT, Protection, is_dns_name};

/// Checks all addresses at which a replica listens or calls. `contact` is that of a joiner.
pub(crate) fn check_tls(settings: &Settings, contact: Option<&Address>) -> Result<(), String> {
    let Some(address) = unencrypted(settings, contact, settings.protection) else { return Ok(()) };

    let remedy = if settings.cluster_name().is_some() {
        "set transport = \"tls\" in the cluster file, and run `heardof certificates --cluster FILE`"
    } else {
        "run `heardof-store --certify certificates` once, with the addresses of all replicas, and \
         give each replica its files as --certificates (`Config::certificates`)"
    };
    Err(format!(
        "{address} is not a loopback address, and without TLS anybody who reaches it can read the \
         data and act as a replica; {remedy}. {INSECURE_HINT}"
    ))
}

/// For a replica whose protocol serves clients without credentials.
pub(crate) fn check_open_protocol(settings: &Settings) -> Result<(), String> {
    let own = settings.client_addresses.get(settings.me);
    match settings.protection.first_exposed(own.into_iter().chain(&settings.listen.clients)) {
        None => Ok(()),
        Some(address) => Err(format!(
            "{address} is not a loopback address, and any client that reaches it could read and \
             delete the data; give all replicas the same --password FILE, for example from `(umask \
             077; openssl rand -hex 32 > password)`. A protocol of your own has to check \
             credentials: see `Protocol::authenticates_clients`. {INSECURE_HINT}"
        )),
    }
}

/// Operators are known by the DNS names in their certificates, so any other text would match none.
pub(crate) fn check_operators(settings: &Settings) -> Result<(), String> {
    match settings.operators.iter().find(|name| !is_dns_name(name)) {
        None => Ok(()),
        Some(name) => Err(format!(
            "expected a DNS name such as backup.example.com in --operators (`Builder::operators`), \
             found {name:?}; other names in a certificate, such as a URI or an address, do not count"
        )),
    }
}

/// A process can inherit the variable without anybody having chosen that for it.
pub(crate) fn warning(settings: &Settings) -> Option<Event> {
    let address = unencrypted(settings, None, Protection::Required)?;
    let why = "HEARDOF_INSECURE=1 lets this replica run without TLS, so anybody who reaches it can \
               read the data and act as a replica";
    (Protection::default() == Protection::Waived)
        .then(|| Event::warn("unprotected").with("clients", address).with("why", why))
}

fn unencrypted<'a>(
    settings: &'a Settings,
    contact: Option<&'a Address>,
    protection: Protection,
) -> Option<&'a Address> {
    let advertised = settings.client_addresses.iter().chain(&settings.peer_addresses);
    let all = advertised.chain(&settings.listen.clients).chain(&settings.listen.peers);
    protection.first_exposed(all.chain(contact)).filter(|_| settings.certificates.is_none())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{Builder, Config};

    #[test]
    fn an_operator_has_a_dns_name() {
        let valid = ["Backup.example.com", "backup", "ops_1.example", "*.example.com"];
        let invalid = ["spiffe://example.com/a", "alice@example.com", "10.0.0.1", "CN=a", "a.", ""];
        for name in valid.into_iter().chain(invalid) {
            let builder = Builder::new(Config::parse(0, "db:1", "db:2").unwrap());
            let found = check_operators(&builder.operators(["first.example", name]).settings);
            assert_eq!(found.is_ok(), valid.contains(&name), "{name}");
        }
    }

    #[test]
    fn each_address_beyond_loopback_needs_tls_and_each_client_address_credentials() {
        let far: Address = "192.0.2.1:9".parse().unwrap();
        let lists = |peers, clients| Builder::new(Config::parse(0, peers, clients).unwrap());
        let local = || lists("127.0.0.1:1,localhost:2", "[::1]:3,localhost:4");

        // Whether it may run without TLS, and with a protocol that checks no credentials.
        for (builder, contact, expected) in [
            (local(), None, [true, true]),
            (local(), Some(&far), [false, true]),
            (local().listen_for_peers(far.clone()), None, [false, true]),
            (local().listen_for_clients(far.clone()), None, [false, false]),
            (lists("localhost:1,db:2", "localhost:3,localhost:4"), None, [false, true]),
            (lists("localhost:1", "0.0.0.0:3"), None, [false, false]),
            (lists("db:1", "db:3").insecure(), None, [true, true]),
        ] {
            let mut settings = builder.settings;
            settings.config.secret = "sesame".into();
            let found = [check_tls(&settings, contact), check_open_protocol(&settings)];
            assert_eq!(found.each_ref().map(Result::is_ok), expected, "{found:?}");

            settings.config.certificates = Some("keys".into());
            assert_eq!(check_tls(&settings, contact), Ok(()));
        }
    }
}
