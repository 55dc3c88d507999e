//! The commands of a runtime become the state of a log.

use crate::support::{Site, all, assert_says};
use heardof_algorithms::StableLog;
use heardof_log::{Builder, Config, Entry, Log, State};
use heardof_runtime::{Batch, Runtime};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

type Member = Runtime<StableLog<Batch<String>>>;

#[derive(Clone, Default, Serialize, Deserialize)]
struct Lines(Vec<String>);

impl State for Lines {
    type Command = String;
    type Answer = ();
    fn apply(&mut self, line: String, _: &Entry) {
        self.0.push(line);
    }
}

fn config(site: &Site, directory: &str) -> Config {
    let address = site.cluster.addresses[0];
    let config = Config::parse(0, &format!("{address}/votes"), &format!("{address}/log")).unwrap();
    Config { storage: Some(site.directory.join(directory)), ..config }
}

/// Returns the acknowledged commands with their indices.
fn write_until_sealed(member: &Member, id: usize) -> Vec<(u64, String)> {
    let mut acknowledged = vec![];
    loop {
        let line = format!("{id} {}", acknowledged.len());
        match member.submit(line.clone()).wait() {
            Ok(index) => acknowledged.push((index, line)),
            Err(error) => {
                assert!(error.is_not_executed() && error.to_string().contains("sealed"), "{error}");
                return acknowledged;
            }
        }
    }
}

#[test]
#[ignore = "slow"]
fn a_seal_under_load_carries_over_exactly_the_acknowledged_commands() {
    let site = Site::new("carry-over", 3);
    let members: Vec<Member> = site.all(|id| site.on_disk(id).start(()));
    let (acknowledged, seals) = std::thread::scope(|scope| {
        let members = &members;
        let writers = [0, 1, 2].map(|id| scope.spawn(move || write_until_sealed(&members[id], id)));
        members[0].commands().from(50).wait().unwrap();
        let seals = [0, 1, 2].map(|id| members[id].seal()).map(|seal| seal.wait().is_ok());
        let written = writers.into_iter().flat_map(|writer| writer.join().unwrap());
        (written.collect::<BTreeMap<_, _>>(), seals)
    });
    let sealers: Vec<usize> = (0..3).filter(|id| seals[*id]).collect();
    let [sealer] = sealers[..] else { panic!("{sealers:?} have sealed") };
    all(members.iter().map(Member::close).collect());

    // The seal outlives the processes.
    let other: Member = site.on_disk((sealer + 1) % 3).start(()).wait().unwrap();
    assert_says(other.submit("late".into()), &format!("p{sealer} has sealed"));
    other.close().wait().unwrap();
    let member: Member = site.on_disk(sealer).start(()).wait().unwrap();
    member.seal().wait().unwrap();
    member.close().wait().unwrap();

    let config = config(&site, "log");
    let commands = member.commands().until_seal().unwrap();
    Builder::new(config.clone()).import(Lines::default(), commands).unwrap();
    let log = Log::<Lines>::open(config).wait().unwrap();
    assert_eq!(log.read(|lines| lines.0.clone()).wait(), Ok(acknowledged.into_values().collect()));
}

#[test]
fn no_log_begins_with_a_part_of_the_commands() {
    let site = Site::new("unsealed", 1);
    let member: Member = site.on_disk(0).start(()).wait().unwrap();
    member.submit("kept".into()).wait().unwrap();
    assert!(member.commands().until_seal().is_err());
    member.close().wait().unwrap();

    assert_says(Log::<Lines>::open(config(&site, "0")), "directory of a runtime (`p0.log`)");
    let member: Member = site.on_disk(0).start(()).wait().unwrap();
    assert_eq!(member.commands().wait(), Ok((0, "kept".into())));
}
