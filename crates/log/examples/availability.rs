//! A member of a replicated counter with default settings, which `benches/availability` starts.
//!
//! It answers each line at the address `SERVICE` with `:NUMBER`, or with `-ERROR`:
//!
//! | line | effect |
//! |---|---|
//! | `INCR KEY` | adds one; there is only one counter |
//! | `SLEEP MILLISECONDS` | adds one, and takes so long at every member |
//! | `SCAN MILLISECONDS` | reads the counter, and takes so long at this member |
//! | `SNAPSHOT` | writes a snapshot |
//! | `METRICS` | none; the answer is the text of the metrics |

use heardof_algorithms::StableLog;
use heardof_log::{Batches, Builder, Config, Entry, Log, State};
use heardof_test_support::deliberate_delay;
use serde::{Deserialize, Serialize};
use std::io::{self, BufRead, BufReader, Read, Write};
use std::net::{TcpListener, TcpStream};
use std::os::unix::net::UnixStream;
use std::time::Duration;
use std::{env, thread};

type Result<T> = std::result::Result<T, Box<dyn std::error::Error + Send + Sync>>;

const USAGE: &str = "usage: availability slots|stable_log ID PEERS CLIENTS DIRECTORY SERVICE \
                     [--listen-peers ADDRESS --listen-clients ADDRESS]";
/// Longer than any client of the benchmark waits.
const REQUEST_TIMEOUT: Duration = Duration::from_secs(300);
/// During an outage, each retry of a client leaves a waiting thread behind.
const CLIENT_STACK_BYTES: usize = 256 << 10;

#[derive(Clone, Default, Serialize, Deserialize)]
struct Counter(u64);

impl State for Counter {
    /// How long the command takes, in milliseconds.
    type Command = u64;
    type Answer = u64;

    fn apply(&mut self, millis: u64, _: &Entry) -> u64 {
        deliberate_delay(Duration::from_millis(millis));
        self.0 += 1;
        self.0
    }
}

fn main() -> Result<()> {
    let arguments = Vec::from_iter(env::args().skip(1));
    let [ordering, id, peers, clients, directory, service, options @ ..] = &arguments[..] else {
        return Err(USAGE.into());
    };

    let mut config = Config::parse(id.parse()?, peers, clients)?;
    config.storage = Some(directory.into());

    let builder =
        Builder::new(config).in_memory().new_cluster().on_event(|event| eprintln!("{event}"));
    let builder = match ordering.as_str() {
        "slots" => builder,
        "stable_log" => builder.ordered_by::<StableLog<Batches>>(),
        _ => return Err(USAGE.into()),
    };
    let builder = match options {
        [] => builder,
        [first, peers, second, clients]
            if first == "--listen-peers" && second == "--listen-clients" =>
        {
            builder.listen_for_peers(peers.parse()?).listen_for_clients(clients.parse()?)
        }
        _ => return Err(USAGE.into()),
    };
    let log = builder.open(Counter::default()).wait()?;

    let (mut terminated, notifier) = UnixStream::pair()?;
    signal_hook::low_level::pipe::register(signal_hook::consts::SIGTERM, notifier)?;

    let listener = TcpListener::bind(service)?;
    let served = log.clone();
    thread::spawn(move || accept(&listener, &served));

    terminated.read_exact(&mut [0])?;
    Ok(log.close().wait()?)
}

fn accept(listener: &TcpListener, log: &Log<Counter>) {
    for client in listener.incoming().flatten() {
        let log = log.clone();
        let thread = thread::Builder::new().stack_size(CLIENT_STACK_BYTES);
        if let Err(error) = thread.spawn(move || serve(&client, &log)) {
            eprintln!("cannot serve a client: {error}");
        }
    }
}

fn serve(mut client: &TcpStream, log: &Log<Counter>) -> io::Result<()> {
    for line in BufReader::new(client).lines() {
        let text = answer(log, &line?).unwrap_or_else(|error| format!("-{error}"));
        client.write_all((text + "\n").as_bytes())?;
    }
    Ok(())
}

fn answer(log: &Log<Counter>, line: &str) -> Result<String> {
    let number = match line.split_once(' ').unwrap_or((line, "")) {
        ("INCR", _) => log.submit(0).timeout(REQUEST_TIMEOUT).wait()?,
        ("SLEEP", millis) => log.submit(millis.parse()?).timeout(REQUEST_TIMEOUT).wait()?,
        ("SCAN", millis) => {
            let duration = Duration::from_millis(millis.parse()?);
            let scan = move |counter: &Counter| {
                deliberate_delay(duration);
                counter.0
            };
            log.read(scan).timeout(REQUEST_TIMEOUT).wait()?
        }
        ("SNAPSHOT", _) => log.snapshot().wait()?,
        ("METRICS", _) => return Ok(log.metrics().to_string()),
        _ => return Err("unknown request".into()),
    };
    Ok(format!(":{number}"))
}
