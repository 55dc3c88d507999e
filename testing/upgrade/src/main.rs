//! One replica of a typed log, for the rolling-upgrade test. `xtask earlier` also compiles this
//! file against the last release, so it may use only the API that both releases have.
//!
//! `typed-replica ID PEERS CLIENTS DIRECTORY [PROGRAM_NAME]` opens the log, prints `ready`, and then
//! executes the lines of its standard input:
//!
//! | line | effect |
//! |---|---|
//! | `load N` | proposes commands as client N until the log closes; prints `proposed COMMAND` before, and `acknowledged COMMAND` after each |
//! | `state` | prints `applied COMMAND` for each command in the state, and then `end` |
//! | `close`, or the end of the input | closes the log and exits |

use heardof_log::{Builder, Config, Entry, Error, Log, State};
use serde::{Deserialize, Serialize};
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr};
use std::time::Duration;

const COMMANDS_IN_FLIGHT: u32 = 4;
/// The pause between batches of commands keeps the state small.
const PAUSE: Duration = Duration::from_millis(10);

/// Every command that was applied, in order.
#[derive(Clone, Default, Serialize, Deserialize)]
struct History {
    commands: Vec<Command>,
}

/// The shapes whose encoding can differ between releases. Each command is unique through its client
/// and its sequence number.
#[derive(Clone, Debug, Serialize, Deserialize)]
enum Command {
    Allow { client: u32, sequence: u32, address: IpAddr },
    Transfer { client: u32, sequence: u32, credit: u64, debit: u64, note: Option<String> },
    Mark(u32, u32),
}

impl Command {
    fn numbered(client: u32, sequence: u32) -> Command {
        match sequence % 5 {
            0 => Command::Allow { client, sequence, address: Ipv4Addr::from(sequence).into() },
            1 => Command::Allow {
                client,
                sequence,
                address: Ipv6Addr::from(u128::from(sequence) << 64).into(),
            },
            2 => Command::Transfer {
                client,
                sequence,
                credit: sequence.into(),
                debit: 0,
                note: None,
            },
            3 => Command::Transfer {
                client,
                sequence,
                credit: 0,
                debit: sequence.into(),
                note: Some(format!("note {sequence}")),
            },
            _ => Command::Mark(client, sequence),
        }
    }
}

impl State for History {
    type Command = Command;
    type Answer = ();
    fn apply(&mut self, command: Command, _entry: &Entry) {
        self.commands.push(command);
    }
}

fn main() -> Result<(), Box<dyn std::error::Error>> {
    let arguments: Vec<String> = std::env::args().skip(1).collect();
    let [id, peers, clients, directory, name @ ..] = &arguments[..] else {
        return Err("usage: typed-replica ID PEERS CLIENTS DIRECTORY [PROGRAM_NAME]".into());
    };
    let mut config = Config::parse(id.parse()?, peers, clients)?;
    config.storage = Some(directory.into());
    // No comparison during the test may stop a replica, whatever the releases of the others.
    config.compare_every = Duration::from_millis(200);
    let builder = name.iter().fold(Builder::new(config), Builder::program);
    let log = builder.open(History::default()).wait()?;
    let mut watch = log.watch();
    let mut status = watch.now();
    while !status.health.is_ready {
        status = watch.wait()?;
    }
    println!("ready");

    for line in std::io::stdin().lines() {
        match line?.split(' ').collect::<Vec<_>>()[..] {
            ["load", client] => {
                let (log, client) = (log.clone(), client.parse()?);
                std::thread::spawn(move || {
                    if let Err(error) = propose_until_closed(&log, client) {
                        println!("error {error}");
                    }
                });
            }
            ["state"] => {
                let history = log.read(History::clone).wait()?;
                history.commands.iter().for_each(|command| println!("applied {command:?}"));
                println!("end");
            }
            ["close"] => break,
            ref words => return Err(format!("unknown request {words:?}").into()),
        }
    }
    Ok(log.close().wait()?)
}

fn propose_until_closed(log: &Log<History>, client: u32) -> Result<(), Error> {
    for first in (0..).step_by(COMMANDS_IN_FLIGHT as usize) {
        let commands: Vec<Command> = (first..first + COMMANDS_IN_FLIGHT)
            .map(|sequence| Command::numbered(client, sequence))
            .collect();
        commands.iter().for_each(|command| println!("proposed {command:?}"));
        for (command, answer) in commands.iter().zip(log.propose_all(commands.clone())) {
            match answer.wait() {
                Ok(()) => println!("acknowledged {command:?}"),
                // The replica closed, or installed a snapshot, before it knew the outcome.
                Err(Error::Unknown) => {}
                Err(Error::Closed) => return Ok(()),
                Err(error) => return Err(error),
            }
        }
        std::thread::park_timeout(PAUSE);
    }
    Ok(())
}
