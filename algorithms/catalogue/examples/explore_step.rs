//! Measures a step of `heardof explore` at round 20 and at round 200, with seven processes, as the
//! page's call sees it.
//!
//! `cargo run --release -p heardof-catalogue -F examples --example explore_step -- raft tendermint`. Each
//! earlier round loses one message. The exit code is 1 if a step at round 200 takes more than twice
//! as long.

#![allow(unreachable_pub, reason = "a program exports nothing")]

#[path = "../tests/program/explore/client.rs"]
mod client;

use client::Server;
use serde_json::json;
use std::process::{Command, ExitCode};
use std::time::{Duration, Instant};

const SAMPLES: usize = 101;

fn main() -> ExitCode {
    let mut algorithms: Vec<String> = std::env::args().skip(1).collect();
    // This program is also the server that it measures.
    if algorithms.first().is_some_and(|word| word == "explore") {
        return heardof::cli::main(heardof_catalogue::registry());
    }
    if algorithms.is_empty() {
        algorithms = ["raft", "last_voting", "tendermint"].map(String::from).to_vec();
    }
    let mut is_within = true;
    for algorithm in algorithms {
        let mut servers = [20, 200].map(|round| before(&algorithm, round));
        // The samples alternate, so that other load on the machine affects both alike.
        let samples: Vec<[Duration; 2]> =
            (0..SAMPLES).map(|_| servers.each_mut().map(step)).collect();
        let [early, late] = [0, 1].map(|which| {
            let mut times: Vec<Duration> = samples.iter().map(|sample| sample[which]).collect();
            times.sort();
            times[SAMPLES / 2]
        });
        let ratio = late.div_duration_f64(early);
        println!(
            "{algorithm}: median {early:.2?} at round 20, {late:.2?} at round 200, ratio \
             {ratio:.2}"
        );
        is_within &= ratio <= 2.0;
    }
    ExitCode::from(u8::from(!is_within))
}

/// A server whose next step is this round.
fn before(algorithm: &str, round: usize) -> Server {
    let mut server = Server::start(
        Command::new(std::env::current_exe().expect("this program"))
            .args(["explore", algorithm, "-n", "7"]),
    );
    for earlier in 1..round {
        server.call(json!({ "do": "next" }));
        server.call(json!({ "do": "toggle", "from": earlier % 7, "to": (earlier + 1) % 7 }));
    }
    server
}

/// Takes a step, and takes it back.
#[expect(clippy::disallowed_methods, reason = "a benchmark reads the clock")]
fn step(server: &mut Server) -> Duration {
    let start = Instant::now();
    let reply = server.call(json!({ "do": "next" }));
    let time = start.elapsed();
    assert_eq!(reply["evaluated"], 1, "the step evaluates its round");
    server.call(json!({ "do": "back" }));
    server.call(json!({ "do": "branch" }));
    time
}
