//! A durable, replicated counter. A client sends one line: `add KEY AMOUNT` or `get`.

use heardof_log::{Answers, Builder, Config, Entry, Error, Log, RequestId, State};
use serde::{Deserialize, Serialize};
use signal_hook::consts::{SIGINT, SIGTERM};
use std::io::{BufRead, BufReader, Read, Write};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::{env, net::TcpListener, thread, time::Duration};

type Result<T> = std::result::Result<T, Box<dyn std::error::Error>>;

const TIMEOUT: Duration = Duration::from_secs(5);
const MAX_REQUEST_BYTES: u64 = 1024;

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
struct Counter {
    total: u64,
}

#[derive(Debug, Serialize, Deserialize)]
enum Command {
    Add { amount: u64 },
}

impl State for Counter {
    type Command = Command;
    /// The new total, or `None` if it would overflow.
    type Answer = Option<u64>;
    const ANSWERS: Answers<Self::Answer> = Answers::KEPT;

    fn apply(&mut self, command: Command, _entry: &Entry) -> Option<u64> {
        match command {
            Command::Add { amount } => self.total = self.total.checked_add(amount)?,
        }
        Some(self.total)
    }
}

fn answer(log: &Log<Counter>, client: impl Read) -> Result<u64> {
    let mut line = String::new();
    BufReader::new(client.take(MAX_REQUEST_BYTES)).read_line(&mut line)?;
    let line = line.strip_suffix('\n').ok_or("the request is incomplete")?;

    match line.split_whitespace().collect::<Vec<_>>()[..] {
        ["add", key, amount] => {
            let command = Command::Add { amount: amount.parse()? };
            let request = log.submit_once(&RequestId::new(key, 0), command);
            Ok(request.timeout(TIMEOUT).wait()?.ok_or("the total would overflow")?)
        }
        ["get"] => Ok(log.read(|counter| counter.total).timeout(TIMEOUT).wait()?),
        _ => Err("expected `add KEY AMOUNT` or `get`".into()),
    }
}

fn main() -> Result<()> {
    let arguments: Vec<String> = env::args().collect();
    let [_, id, peers, clients, address] = &arguments[..] else {
        return Err("usage: counter ID PEERS CLIENTS ADDRESS".into());
    };

    let stop = Arc::new(AtomicBool::new(false));
    for signal in [SIGINT, SIGTERM] {
        signal_hook::flag::register(signal, stop.clone())?;
    }

    let mut config = Config::parse(id.parse()?, peers, clients)?;
    config.storage = Some(format!("data/{id}").into());
    let builder = Builder::new(config)
        .on_event(|event| eprintln!("{event}"))
        .stop_when(move || stop.load(Ordering::Relaxed));
    let log = builder.open(Counter::default()).wait()?;
    let mut status = log.watch();

    let listener = TcpListener::bind(address)?;
    println!("serving on {address}");
    thread::spawn(move || {
        for mut client in listener.incoming().flatten() {
            let log = log.clone();
            thread::spawn(move || match answer(&log, &client) {
                Ok(total) => writeln!(client, "{total}"),
                Err(error) => writeln!(client, "error: {error}"),
            });
        }
    });

    // The process exits when its replica has stopped: after a signal, or because the disk fails.
    loop {
        match status.wait() {
            Ok(_) => {}
            Err(Error::Closed) => return Ok(()),
            Err(error) => return Err(error.into()),
        }
    }
}
