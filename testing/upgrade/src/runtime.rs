//! Like `main.rs`, with a runtime that `raft` orders. It has no clients, and ignores `CLIENTS`.

use heardof_algorithms::Raft;
use heardof_runtime::{Batch, Cluster, Error, Runtime, TransportKind};
use std::time::Duration;

/// A client and its sequence number. `None` is a barrier before a read.
type Command = Option<(u32, u64)>;
type Member = Runtime<Raft<Batch<Command>>>;

/// The pause between commands keeps the log small.
const PAUSE: Duration = Duration::from_millis(10);
/// How long a command may take, also on a busy machine.
const TIMEOUT: Duration = Duration::from_secs(60);

fn main() -> Result<(), Box<dyn std::error::Error>> {
    let arguments: Vec<String> = std::env::args().skip(1).collect();
    let [id, peers, _, directory] = &arguments[..] else {
        return Err("usage: runtime-replica ID PEERS CLIENTS DIRECTORY".into());
    };
    let addresses = peers.split(',').map(str::parse).collect::<Result<_, _>>()?;
    let cluster = Cluster::local("upgrade", TransportKind::Tcp, addresses);
    let builder = Member::builder(cluster, id.parse()?).storage(directory);
    let member = builder.start(()).wait()?.with_timeout(TIMEOUT);
    member.ready().wait()?;
    println!("ready");

    for line in std::io::stdin().lines() {
        match line?.split(' ').collect::<Vec<_>>()[..] {
            ["load", client] => {
                let (member, client) = (member.clone(), client.parse()?);
                std::thread::spawn(move || submit_until_closed(&member, client));
            }
            ["state"] => {
                member.submit(None).wait()?;
                let mut commands = member.commands();
                while let Some((_, command)) = commands.try_next()? {
                    command.iter().for_each(|command| println!("applied {command:?}"));
                }
                println!("end");
            }
            ["close"] => break,
            ref words => return Err(format!("unknown request {words:?}").into()),
        }
    }
    Ok(member.close().wait()?)
}

fn submit_until_closed(member: &Member, client: u32) {
    for command in (0..).map(|sequence| (client, sequence)) {
        println!("proposed {command:?}");
        match member.submit(Some(command)).wait() {
            Ok(_) => println!("acknowledged {command:?}"),
            // The member closed before it knew the outcome.
            Err(Error::Unknown) => {}
            Err(Error::Closed) => return,
            Err(error) => return println!("error {error}"),
        }
        std::thread::park_timeout(PAUSE);
    }
}
