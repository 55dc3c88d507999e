//! The whole service over TLS, from a cluster file, with an algorithm as its ordering.

use crate::cluster::{Command, Counters, add, consenting};
use crate::members::folder;
use heardof_algorithms::StableLog;
use heardof_log::admin::Admin;
use heardof_log::{Batches, Config, Log, Pending, RequestId, Start};
use heardof_net::{Cluster, make_certificates, reserve_addresses};
use heardof_test_support::wait_until;
use std::path::Path;

fn secured(folder: &Path) -> [Config; 3] {
    let mut text = "cluster = 'shop'\ntransport = 'tls'\nround_timeout = '200ms'\n".to_string();
    for (id, address) in reserve_addresses(3).unwrap().leak().iter().enumerate() {
        text += &format!("[[process]]\nid = {id}\naddress = '{address}'\n");
    }
    let file = folder.join("cluster.toml");
    std::fs::create_dir_all(folder).unwrap();
    std::fs::write(&file, text).unwrap();

    make_certificates(&Cluster::read(&file).unwrap()).unwrap();
    [0, 1, 2].map(|id| Config::from_cluster_file(&file, id, folder.join(id.to_string())).unwrap())
}

fn start(config: &Config, start: Start) -> Pending<Log<Counters>> {
    let builder = consenting(config.clone()).ordered_by::<StableLog<Batches>>().segment_bytes(1);
    builder.keep_entries(1 << 20).start(start).open(Counters::default())
}

fn await_algorithm(log: &Log<Counters>) {
    wait_until("it is ready, with the algorithm", || {
        let health = log.status().health;
        health.is_ready && health.ordering() == "stable_log"
    });
}

#[test]
#[ignore = "slow"]
fn request_ids_subscriptions_health_and_backups_work_across_seals() {
    let folder = folder("service");
    let configs = secured(&folder);
    let logs = configs.each_ref().map(|config| start(config, Start::Member));
    let logs = logs.map(|log| log.wait().unwrap());
    logs.iter().for_each(await_algorithm);

    let segment = logs[0].status().health.segment();
    let mut entries = logs[2].subscribe(0);
    let command = |k| Command::Add(format!("key {k}"), k);
    let once =
        |log: &Log<Counters>, k| log.submit_once(&RequestId::new("till", k), command(k)).wait();
    for k in 1..=20 {
        logs.iter().for_each(|log| assert_eq!(once(log, k), Ok(k)));
        assert_eq!(entries.wait().unwrap().command, command(k));
    }
    wait_until("there was a seal", || logs[0].status().health.segment() > segment);

    let backup = folder.join("backup");
    let contact = configs[0].client_addresses[1].clone();
    Admin::of(&configs[0], contact.clone()).unwrap().backup(&backup).unwrap();
    assert_eq!(add(&logs[0], "key 1", 100), Ok(101));

    logs[..2].iter().for_each(|log| log.close().wait().unwrap());
    wait_until("a minority is not ready", || !logs[2].status().health.is_ready);
    logs[2].close().wait().unwrap();

    (0..3).for_each(|id| std::fs::remove_dir_all(folder.join(id.to_string())).unwrap());
    consenting(configs[1].alone()).restore(&backup, Counters::default()).unwrap();
    let restored = start(&configs[1], Start::Member).wait().unwrap();
    await_algorithm(&restored);
    let joined = start(&configs[0], Start::Join(contact)).wait().unwrap();
    await_algorithm(&joined);
    assert_eq!(once(&joined, 20), Ok(20));
    assert_eq!(add(&joined, "key 1", 1), Ok(2));
}
