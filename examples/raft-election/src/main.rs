//! Lets `heardof conform` drive one server of the `raft` crate. After `cargo build`:
//!
//! ```text
//! heardof conform election.rs -- target/debug/raft-election
//! ```

use raft_election::{Fallible, Server};
use serde_json::{Value, json};

fn main() -> Fallible<()> {
    let mut current = None;
    for line in std::io::stdin().lines() {
        let call: Value = serde_json::from_str(&line?)?;
        if call["op"] == "init" {
            current = Some(Server::new(&call)?);
        }

        let server = current.as_mut().ok_or("a test begins with init")?;
        match call["op"].as_str() {
            Some("send") => {
                println!("{}", json!({ "messages": server.take_messages() }));
                continue;
            }
            Some("update") => server.update(&call)?,
            Some("restart") => server.restart()?,
            _ => {}
        }
        println!("{}", json!({ "state": server.state() }));
    }
    Ok(())
}
