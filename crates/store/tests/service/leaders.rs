//! Real replicas in processes of their own: any client can use any of them, and when the leader is
//! killed nothing that was acknowledged is lost.
//!
//! `KILLS=100 cargo test --release -p heardof-store --test service -- --include-ignored
//! --nocapture` kills a hundred leaders and prints the length of the outages.

use crate::cluster::{
    Client, Cluster, PATIENCE, folder, now, silence, takes_part, under_load, under_watched_load,
};
use heardof_linear::broken;
use heardof_log::admin;
use heardof_net::reserve_addresses;
use heardof_test_support::wait_until;
use std::io::{BufRead, Read, Write};
use std::net::SocketAddr;
use std::process::{Command, Stdio};

#[test]
fn every_replica_answers_every_client() {
    let cluster = Cluster::start(3);
    let until = now() + PATIENCE;
    let mut clients: Vec<Client> = cluster
        .client_addresses
        .iter()
        .map(|address| Client::new(*address, until).expect("it lets clients in"))
        .collect();
    assert_eq!(clients[1].ask("SET greeting hello").as_deref(), Some("+OK"));
    for client in &mut clients {
        assert_eq!(client.ask("GET greeting").as_deref(), Some("$5"));
        let mut value = String::new();
        client.0.read_line(&mut value).expect("the value");
        assert_eq!(value, "hello\r\n");
    }
    // A client that speaks another protocol does no harm.
    let mut stranger = Client::new(cluster.client_addresses[0], until).expect("it lets clients in");
    assert_eq!(
        stranger.ask("*1\r\n:3").as_deref(),
        Some("-ERR Protocol error: expected '$' and a length")
    );
    // Nor does one that poses as a replica and sends a decision for slot 5.
    let mut liar = Client::new(cluster.client_addresses[0], until).expect("it lets clients in");
    let decided = [&[0, 35, 0, 0, 0, 3, 5][..], &[0; 7], &[0; 26]].concat();
    liar.0.get_mut().write_all(&decided).expect("it is not refused yet");
    assert_eq!(liar.0.read_line(&mut String::new()).expect("the end"), 0);
    assert_eq!(clients[0].ask("INCR count").as_deref(), Some(":1"));
    // More at once than is taken in a turn.
    clients[1]
        .0
        .get_mut()
        .write_all("INCR many\r\n".repeat(3000).as_bytes())
        .expect("there is room");
    let answers: Vec<String> =
        clients[1].0.by_ref().lines().take(3000).map(|line| line.expect("an answer")).collect();
    assert_eq!(answers.last().map(String::as_str), Some(":3000"));
}

#[test]
fn nothing_acknowledged_is_lost_when_the_leader_is_killed() {
    let kills = std::env::var("KILLS").map_or(2, |text| text.parse().expect("KILLS is a number"));
    let (mut silences, mut operations) = (vec![], 0);
    for kill in 0..kills {
        let mut cluster = Cluster::start(3);
        let start = now();
        assert!(
            Client::new(cluster.client_addresses[2], start + PATIENCE)
                .and_then(|mut client| client.ask("PING"))
                .is_some(),
            "it answers"
        );
        let (client_addresses, mut killed) = (cluster.client_addresses.clone(), 0);
        let history = under_watched_load(&client_addresses, start, |load| {
            load.wait_for_answers();
            killed = start.elapsed().as_nanos() as u64;
            cluster.replicas[0].kill().expect("it runs");
            load.wait_for_answers();
        });
        assert_eq!(
            broken(&history),
            None,
            "kill {kill}: a counter whose history is not linearizable"
        );
        let last_answer = history.iter().filter_map(|o| o.returned).map(|(at, _)| at).max();
        silences.push(silence(&history, killed, last_answer.unwrap_or(killed)));
        operations += history.len();
    }
    silences.sort_unstable();
    let (median, most) = (silences[silences.len() / 2], silences[silences.len() - 1]);
    println!(
        "{kills} leaders killed, {operations} operations linearizable; nobody was answered for \
         {median} ms (median), at most {most} ms"
    );
}

#[test]
#[ignore = "slow"]
fn all_can_be_killed_at_once_if_they_have_disks() {
    let folder = folder("disks");
    let mut cluster = Cluster::with(3, Some(folder));
    let start = now();
    let client_addresses = cluster.client_addresses.clone();
    let kills = std::env::var("KILLS").map_or(3, |text| text.parse().expect("KILLS is a number"));
    let history = under_watched_load(&client_addresses, start, |load| {
        for _ in 0..kills {
            load.wait_for_answers();
            cluster.replicas.iter_mut().for_each(|replica| replica.kill().expect("it runs"));
            cluster
                .replicas
                .iter_mut()
                .for_each(|replica| assert!(replica.wait().is_ok(), "it is gone"));
            cluster.replicas = (0..3).map(|id| cluster.replica(id)).collect();
            let answers = Client::new(client_addresses[0], now() + PATIENCE)
                .and_then(|mut client| client.ask("PING"));
            assert!(answers.is_some(), "they answer again");
        }
        load.wait_for_answers();
    });
    assert_eq!(broken(&history), None, "a counter whose history is not linearizable");
    let answered = history.iter().filter(|o| o.returned.is_some()).count();
    println!("all killed {kills} times, {answered} operations answered");
}

#[test]
#[ignore = "slow"]
fn replicas_join_and_leave_while_clients_go_on() {
    let folder = folder("members");
    let mut cluster = Cluster::with(3, Some(folder.clone()));
    let new = reserve_addresses(4).expect("there are free ports").leak();
    let (start, first) = (now(), cluster.client_addresses[1]);
    assert!(
        Client::new(first, start + PATIENCE).and_then(|mut client| client.ask("PING")).is_some(),
        "it answers"
    );
    let client_addresses = [&cluster.client_addresses[..], &new[2..]].concat();
    let history = under_watched_load(&client_addresses, start, |load| {
        for k in 0..2 {
            let begun = now();
            let mut command = Command::new(env!("CARGO_BIN_EXE_heardof-store"));
            command.args([
                "--join",
                &first.to_string(),
                "--peers",
                &new[k].to_string(),
                "--clients",
                &new[2 + k].to_string(),
            ]);
            command.arg("--storage").arg(folder.join(format!("new {k}"))).stdout(Stdio::null());
            cluster.replicas.push(command.spawn().expect("it starts"));
            let answers = Client::new(new[2 + k], now() + PATIENCE)
                .and_then(|mut client| client.ask("INCRBY 0 0"));
            assert!(answers.is_some_and(|answer| answer.starts_with(':')), "the new one answers");
            println!("{} replicas after {} ms", 4 + k, begun.elapsed().as_millis());
        }

        // A joiner serves clients before it votes, and a replica may learn of a change late.
        assert!(new[2..].iter().all(|address| takes_part(*address)), "the new ones take part");
        let operator = admin::Admin::new(&admin::Access::default(), first.into());
        wait_until("there are five members", || {
            operator.members().expect("it answers").list.len() == 5
        });

        // The first to go is the one that leads.
        for gone in [0, 2] {
            let begun = now();
            let members = operator.remove(&cluster.peers[gone].to_string()).expect("it goes");
            assert_eq!(members.place(cluster.peers[gone]), None);
            assert!(cluster.replicas[gone].wait().expect("it ends by itself").success());
            println!("{} replicas after {} ms", members.list.len(), begun.elapsed().as_millis());
        }
        // Three are left, and one of them is enough to lose.
        cluster.replicas[1].kill().expect("it runs");
        load.wait_for_answers();
    });
    assert_eq!(broken(&history), None, "a counter whose history is not linearizable");
    let times: Vec<u64> = history.iter().filter_map(|o| o.returned.map(|(at, _)| at)).collect();
    let (first, last) =
        (times.iter().min().copied().unwrap_or(0), times.iter().max().copied().unwrap_or(0));
    println!(
        "{} operations answered; nobody was answered for {} ms at most",
        times.len(),
        silence(&history, first, last)
    );
}

/// Each in turn is killed and started again, under load. `forgets`: what it had on its disk is
/// gone.
fn started_again(cluster: &mut Cluster, forgets: &dyn Fn(usize)) {
    let start = now();
    let ask = |address: SocketAddr| {
        Client::new(address, now() + PATIENCE).and_then(|mut client| client.ask("PING"))
    };
    assert!(ask(cluster.client_addresses[2]).is_some(), "it answers");
    let client_addresses = cluster.client_addresses.clone();
    let history = under_load(&client_addresses, start, || {
        for id in 0..3 {
            cluster.replicas[id].kill().expect("it runs");
            cluster.replicas[id].wait().expect("it is gone");
            forgets(id);
            let begun = now();
            cluster.replicas[id] = cluster.replica(id);
            assert!(ask(cluster.client_addresses[id]).is_some(), "replica {id} answers again");
            let answers = begun.elapsed();
            assert!(takes_part(cluster.client_addresses[id]), "replica {id} takes part again");
            println!(
                "replica {id} answers again after {} ms, and takes part after {}",
                answers.as_millis(),
                begun.elapsed().as_millis()
            );
        }
    });
    assert_eq!(broken(&history), None, "a counter whose history is not linearizable");
}

#[test]
fn one_after_the_other_can_be_started_again() {
    started_again(&mut Cluster::start(3), &|_| ());
}

#[test]
#[ignore = "slow"]
fn one_after_the_other_may_lose_its_disk() {
    let folder = folder("lost disks");
    let gone =
        |id: usize| std::fs::remove_dir_all(folder.join(id.to_string())).expect("it was there");
    started_again(&mut Cluster::with(3, Some(folder.clone())), &gone);
}
