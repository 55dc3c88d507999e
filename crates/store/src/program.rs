//! The command line of `heardof-store`.

use crate::lines::Lines;
use crate::{Resp, Store, config};
use heardof_log::{Event, Setup, admin, certificate_names, events};
use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::path::Path;
use std::process::ExitCode;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, LazyLock};
use std::time::Duration;

const HELP: &str = "\
One replica of a key-value store: any Redis client can use any replica.

Usage: heardof-store --id NUMBER --peers ADDRESS,.. --clients ADDRESS,.. [--storage FOLDER] [--timeout MILLISECONDS]
       heardof-store --config FILE [--id NUMBER] ..
       heardof-store --join ADDRESS --peers ADDRESS --clients ADDRESS --storage FOLDER [--timeout MILLISECONDS]
       heardof-store --members ADDRESS [--remove ADDRESS]
       heardof-store --certify FOLDER --peers ADDRESS,.. --clients ADDRESS,..

  --id           which of the replicas this is, from 0
  --peers        where the replicas speak with each other
  --clients      where they let clients in
  --storage      the folder in which this replica keeps what it must not forget
  --config       a file that says all this; what is on the command line, too, counts
  --join         become one more replica; one that is there lets clients in at this address, and the other addresses are those of the new one
  --members      say who the replicas are, as the one knows that lets clients in there
  --remove       remove the replica that speaks with the others there; it ends
  --password     a file with the password that clients have to say (AUTH), and replicas to each other
  --certificates a folder with certificates: all connections are secured (TLS 1.3)
  --certify      make certificates for these replicas, and an authority for them if the folder has none
  --timeout      how long a silent leader is waited for [default: 50]

Example, each in a terminal of its own:
  heardof-store --id 0 --peers 127.0.0.1:7100,127.0.0.1:7101,127.0.0.1:7102 --clients 127.0.0.1:6380,127.0.0.1:6381,127.0.0.1:6382
  heardof-store --id 1 ..the same..
  heardof-store --id 2 ..the same..
  redis-cli -p 6381 set greeting hello

Every replica has the whole state in memory. With --storage a command is answered once it is on the disks of a majority, and all replicas may stop at once.
Without, one that has stopped learns the state from the others: at least half of them must be there.
SIGTERM and SIGINT end a replica: it answers what it has taken, and another one leads. What happens is written line by line, for people and programs.
Exit codes: 2 usage or environment";

/// Somebody has asked the program to end.
static ENDS: LazyLock<Arc<AtomicBool>> = LazyLock::new(Arc::default);
/// What happens, for whoever reads it.
static LINES: LazyLock<Lines> = LazyLock::new(|| Lines::to(std::io::stdout()));

/// Does what the command line asks for.
pub fn main() -> ExitCode {
    let words: Vec<String> = std::env::args().skip(1).collect();
    if words.is_empty() || words.iter().any(|word| word == "--help" || word == "-h") {
        println!("{HELP}");
        return ExitCode::SUCCESS;
    }
    match Given::read(&words).and_then(|given| run(&given)) {
        Ok(()) => ExitCode::SUCCESS,
        Err(message) => {
            eprintln!("error: {message}");
            ExitCode::from(2)
        }
    }
}

/// What the command line and the configuration file say.
struct Given(BTreeMap<String, String>);

impl Given {
    fn read(words: &[String]) -> Result<Given, String> {
        const NAMES: [&str; 12] = [
            "--id",
            "--peers",
            "--clients",
            "--storage",
            "--config",
            "--join",
            "--members",
            "--remove",
            "--password",
            "--certificates",
            "--certify",
            "--timeout",
        ];
        let mut said = BTreeMap::new();
        for pair in words.chunks(2) {
            let [name, value] = pair else { return Err(format!("{}: expected something after it; --help shows an example", pair[0])) };
            if !NAMES.contains(&name.as_str()) {
                return Err(format!("{name}: expected one of {}; --help shows an example", NAMES.join(", ")));
            }
            said.insert(name.clone(), value.clone());
        }
        let mut all = said.get("--config").map_or(Ok(BTreeMap::new()), |file| config::read(Path::new(file)))?;
        all.extend(said);
        Ok(Given(all))
    }

    fn get(&self, name: &str) -> Option<&String> {
        self.0.get(name)
    }

    fn needed(&self, name: &str) -> Result<&String, String> {
        self.get(name).ok_or(format!("{name} is missing; --help shows an example"))
    }

    fn addresses(&self, name: &str) -> Result<Vec<SocketAddr>, String> {
        self.needed(name)?.split(',').map(|a| address(name, a)).collect()
    }

    /// The replicas: where they speak with each other, and where they let clients in.
    fn replicas(&self) -> Result<(Vec<SocketAddr>, Vec<SocketAddr>), String> {
        let (peers, doors) = (self.addresses("--peers")?, self.addresses("--clients")?);
        if peers.len() != doors.len() {
            return Err(format!("--clients: expected {} addresses, as many as --peers, found {}", peers.len(), doors.len()));
        }
        Ok((peers, doors))
    }

    fn password(&self) -> Result<String, String> {
        let Some(path) = self.get("--password") else { return Ok(String::new()) };
        let text = std::fs::read_to_string(path).map_err(|error| format!("--password {path}: {error}"))?;
        match text.trim() {
            "" => Err("--password: expected a password in the file, found nothing".into()),
            password => Ok(password.into()),
        }
    }
}

fn address(name: &str, a: &str) -> Result<SocketAddr, String> {
    a.parse().map_err(|_| format!("{name} {a}: expected an address such as 127.0.0.1:7100"))
}

fn run(given: &Given) -> Result<(), String> {
    let secret = given.password()?;
    let certificates = given.get("--certificates").map(Into::into);
    if let Some(folder) = given.get("--certify") {
        let (peers, doors) = given.replicas()?;
        let names: Vec<_> = peers.into_iter().zip(doors).map(|(peer, door)| certificate_names(peer, door)).collect();
        heardof_net::issue_certificates(Path::new(folder), &names).map_err(|error| error.to_string())?;
        names.iter().flat_map(|names| names.first()?.split('.').next()).for_each(|name| println!("{folder}/{name}.pem"));
        return Ok(());
    }
    if let Some(door) = given.get("--members") {
        let (at, access) = (address("--members", door)?, admin::Access::of(&secret, certificates.as_deref()));
        let access = access.map_err(|error| error.to_string())?;
        let members = match given.get("--remove") {
            Some(peer) => admin::remove(&access, at, address("--remove", peer)?),
            None => admin::members(&access, at),
        };
        print!("{}", members.map_err(|error| format!("{door}: {error}"))?);
        return Ok(());
    }
    let (peers, doors) = given.replicas()?;
    let joins = given.get("--join").map(|door| address("--join", door)).transpose()?;
    if joins.is_some() && (peers.len() != 1 || given.get("--storage").is_none()) {
        return Err("--join: expected one address for --peers and --clients each, and --storage".into());
    }
    let id = if joins.is_some() { "0" } else { given.needed("--id")? };
    let me = id.parse().ok().filter(|me| *me < peers.len()).ok_or(format!("--id {id}: expected 0 to {}", peers.len() - 1))?;
    let timeout = given.get("--timeout").map_or(Ok(50), |t| t.parse().map_err(|_| format!("--timeout {t}: expected milliseconds")))?;
    for signal in [signal_hook::consts::SIGTERM, signal_hook::consts::SIGINT] {
        signal_hook::flag::register(signal, ENDS.clone()).map_err(|error| format!("the system does not tell of signals: {error}"))?;
    }
    let setup = Setup {
        timeout: Duration::from_millis(timeout),
        storage: given.get("--storage").map(Into::into),
        secret,
        certificates,
        ends: || ENDS.load(Ordering::Relaxed),
        tell: on_event,
        ..Setup::new(me, peers, doors)
    };
    let starts = Event::info("starts").with("clients", setup.doors[me]).with("peers", setup.peers[me]);
    on_event(&starts.with("replicas", setup.peers.len()).with("disk", setup.storage.is_some()).with("tls", setup.certificates.is_some()));
    let protocol = Resp(setup.secret.clone());
    let served = match joins {
        Some(door) => heardof_log::join(&setup, door, Store::default(), protocol),
        None => heardof_log::run(&setup, Store::default(), protocol),
    };
    if served.is_ok() {
        on_event(&Event::info("ended"));
    }
    LINES.end();
    served.map(|_| ()).map_err(|error| error.to_string())
}

/// Prints a line for each event.
fn on_event(event: &Event) {
    LINES.put(format!("time={} {event}", events::date(heardof_net::unix_time())));
}
