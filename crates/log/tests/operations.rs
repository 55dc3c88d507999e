//! Operating real replicas through handles and through `Admin`.

use crate::cluster::{Counters, add, configs, consenting, open};
use crate::members::{folder, with_disks};
use heardof_log::admin::{Access, Admin};
use heardof_log::{Address, Config, Log, OperationError, Progress};
use heardof_test_support::wait_until;
use std::path::Path;

fn name(config: &Config) -> String {
    config.peer_addresses[config.me].to_string()
}

fn admin(config: &Config, certificates: Option<&Path>) -> Admin {
    Admin::new(
        &Access::of("", certificates).expect("they are there"),
        config.client_addresses[config.me].clone(),
    )
}

#[test]
fn handles_and_admin_transfer_snapshot_and_remove() {
    let folder = folder("operations");
    let configs = with_disks(3, &folder);
    let logs = open(&configs);
    add(&logs[0], "a", 1).expect("it is executed");
    logs[1].transfer_leadership(&name(&configs[2])).wait().expect("it runs");
    wait_until("the successor leads", || logs[2].status().leads);
    admin(&configs[0], None).transfer_leadership(&name(&configs[1])).expect("it runs");
    wait_until("the successor leads", || logs[1].status().leads);
    assert!(
        matches!(admin(&configs[0], None).transfer_leadership("typo"), Err(OperationError::NotAMember(name)) if name == "typo")
    );
    assert!(matches!(logs[0].remove_member("typo").wait(), Err(OperationError::NotAMember(_))));

    let applied = logs[0].status().applied;
    assert!(admin(&configs[0], None).snapshot().expect("there is room") >= applied);
    assert!(folder.join("0/snapshot.1").exists() && !folder.join("0/journal.0").exists());

    logs[0].remove_member(&name(&configs[1])).wait().expect("a majority is up");
    let members = logs[0].members().wait().expect("it runs");
    assert_eq!(
        members.iter().map(Progress::name).collect::<Vec<_>>(),
        [name(&configs[0]), name(&configs[2])]
    );
    assert_eq!(add(&logs[2], "a", 1), Ok(2));
    wait_until("the removed replica ends", || {
        matches!(logs[1].members().wait(), Err(OperationError::Stopped))
    });
}

#[test]
fn replicas_without_disks_and_certificates_name_what_they_lack() {
    let configs = configs(2);
    let logs = open(&configs);
    assert!(matches!(admin(&configs[0], None).snapshot(), Err(OperationError::NoDataDirectory)));
    assert!(matches!(logs[0].reload_certificates().wait(), Err(OperationError::NoCertificates)));
    logs.iter().for_each(|log| {
        assert!(matches!(
            log.remove_member(&name(&configs[1])).wait(),
            Err(OperationError::Refused(_))
        ))
    });
}

#[test]
fn a_replica_listens_at_other_addresses_than_it_advertises() {
    let (advertised, listen) = (configs(1).remove(0), configs(1).remove(0));
    let (peers, clients) = (listen.peer_addresses[0].clone(), listen.client_addresses[0].clone());
    let builder = consenting(advertised.clone()).listen_for_peers(peers.clone());
    let shared: Address = format!("{clients}/orders").parse().expect("an address");
    let refusal = builder
        .clone()
        .listen_for_clients(shared)
        .open(Counters::default())
        .wait()
        .expect_err("callers would name no service");
    assert!(refusal.to_string().contains("expected the same service"), "{refusal}");
    let _log = builder
        .listen_for_clients(clients.clone())
        .open(Counters::default())
        .wait()
        .expect("the ports are free");
    let location = admin(&listen, None).progress().expect("it listens there").remove(0).location;
    assert_eq!(location, advertised.locations().expect("it is valid").pop());
    let is_open = |address: &Address| std::net::TcpStream::connect(address.to_string()).is_ok();
    assert_eq!(
        [&peers, &advertised.peer_addresses[0], &advertised.client_addresses[0]].map(is_open),
        [true, false, false]
    );
}

#[test]
#[ignore = "slow"]
fn certificates_are_replaced_without_a_restart_and_bad_ones_are_refused() {
    let folder = folder("reload");
    let [first, second, live] = ["first", "second", "live"].map(|name| folder.join(name));
    let secure = |config: Config, certificates: &Path| Config {
        certificates: Some(certificates.into()),
        ..config
    };
    let config = secure(with_disks(1, &folder).remove(0), &live);
    let joiner = secure(with_disks(1, &folder.join("joiner")).remove(0), &first);
    let holders = [&config, &joiner]
        .map(|config| config.locations().expect("it is valid")[0].certificate_names());
    [&first, &second].into_iter().for_each(|folder| {
        heardof_net::issue_certificates(folder, &holders).expect("there is room")
    });
    let own = holders[0][0].split('.').next().expect("it has a name");
    let (certificate, key) = (format!("{own}.pem"), format!("{own}.key"));
    let install = |from: &Path, names: &[&str]| {
        names.iter().for_each(|name| {
            _ = std::fs::copy(from.join(name), live.join(name)).expect("it is there")
        })
    };
    std::fs::create_dir(&live).expect("there is room");
    install(&first, &["ca.pem", &certificate, &key]);
    let log = open(std::slice::from_ref(&config)).remove(0);
    let refusal = || {
        admin(&config, Some(&first))
            .reload_certificates()
            .expect_err("the files do not fit")
            .to_string()
    };

    install(&second, &[&key]);
    assert!(refusal().contains("KeyMismatch"), "{}", refusal());
    install(&second, &[&certificate]);
    assert!(refusal().contains("not signed by the authority"), "{}", refusal());
    std::fs::write(live.join(&certificate), "").expect("there is room");
    assert!(refusal().contains("expected a certificate in PEM, found none"), "{}", refusal());
    // A change of the members opens the ports anew, with the certificates in memory.
    let _joined: Log<Counters> = Log::join(joiner, config.client_addresses[0].clone())
        .wait()
        .expect("the earlier certificates are in use");
    assert_eq!(add(&log, "a", 1), Ok(1));

    install(&second, &["ca.pem", &certificate, &key]);
    log.reload_certificates().wait().expect("the files fit");
    assert_eq!(
        [&first, &second].map(|folder| admin(&config, Some(folder)).members().is_ok()),
        [false, true]
    );

    install(&first, &["ca.pem", &certificate, &key]);
    wait_until("the files are read unasked", || admin(&config, Some(&first)).members().is_ok());
}

#[test]
#[ignore = "slow"]
fn a_replica_with_an_expired_certificate_is_not_ready_until_it_is_renewed() {
    let folder = folder("expiry");
    let certificates = folder.join("certificates");
    let config = with_disks(1, &folder).remove(0);
    let config = Config { certificates: Some(certificates.clone()), ..config };
    let holders = [config.locations().expect("it is valid")[0].certificate_names()];
    let issue = |days| {
        let own = holders[0][0].split('.').next().expect("it has a name");
        for extension in ["pem", "key"] {
            let _ = std::fs::remove_file(certificates.join(format!("{own}.{extension}")));
        }
        let issuance = heardof_net::Issuance::default().valid_for_days(days);
        issuance.issue(&certificates, &holders).is_ok()
    };

    // This certificate ends with the present second, so it may expire before it is checked.
    wait_until("it is issued", || issue(0));
    let (sender, events) = std::sync::mpsc::channel();
    let builder = consenting(config).on_event(move |it| _ = sender.send(it.event));
    let log = builder.open(Counters::default()).wait().expect("it opens");
    wait_until("it warns", || events.try_iter().any(|event| event == "certificates_expire"));
    let reason = || log.status().health.waits_for().unwrap_or_default();
    wait_until("it is not ready", || reason().contains("has expired"));
    assert_eq!(add(&log, "a", 1), Ok(1));

    let expiry = || log.metrics().get("certificate_expiry_seconds").expect("it uses TLS");
    let earlier = expiry();
    assert!(issue(30));
    wait_until("it has the new one", || {
        reason().is_empty() && expiry() >= earlier + 30 * 24 * 3600
    });
}
