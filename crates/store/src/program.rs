//! The command line of `heardof-store`.

use crate::lines::Lines;
use crate::{Resp, Store, config};
use heardof_log::admin::{Access, Admin};
use heardof_log::{Address, Config, Event, Location, Progress, Role, Start, events};
use std::collections::BTreeMap;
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
       heardof-store --follow ADDRESS --peers ADDRESS --clients ADDRESS
       heardof-store --members ADDRESS [--remove NAME]
       heardof-store --recover FOLDER --id NUMBER --peers ADDRESS,.. --clients ADDRESS,..
       heardof-store --certify FOLDER --peers ADDRESS,.. --clients ADDRESS,..

  --id           the index of this replica in the address lists, from 0
  --peers        the addresses for traffic between replicas: HOST:PORT, or NAME=HOST:PORT for a replica that may move.
                 A replica without a name is named by its address, so OLD=NEW moves it
  --clients      the addresses at which the replicas accept clients
  --storage      the folder for this replica's journals and snapshots
  --config       a configuration file; options on the command line override it
  --join         join a cluster through a member's client address; --peers and --clients are the new replica's own addresses
  --follow       like --join, but as a learner, which serves clients, does not vote and has no folder
  --members      list the replicas and how far each is behind, as the replica at this client address sees them
  --remove       remove the replica with this name; it then exits
  --recover      after most disks are lost: make the stopped replica in this folder the only member. Writes it lacks are lost
  --password     a file with the password with which clients (AUTH) and replicas authenticate
  --certificates a folder with certificates: all connections are secured (TLS 1.3)
  --certify      create certificates for these replicas, and a certificate authority if the folder has none
  --timeout      how long to wait for a silent leader, in milliseconds [default: 50]
  --compare      how often the replicas compare their states, in seconds; 0: never [default: 300]

Example, each in a terminal of its own:
  heardof-store --id 0 --peers 127.0.0.1:7100,127.0.0.1:7101,127.0.0.1:7102 --clients 127.0.0.1:6380,127.0.0.1:6381,127.0.0.1:6382
  heardof-store --id 1 ..the same..
  heardof-store --id 2 ..the same..
  redis-cli -p 6381 set greeting hello

Every replica has the whole state in memory. With --storage a command is answered once it is on the disks of a majority,
and all replicas may stop at once. Without it, a restarted replica fetches the state from the others: at least half of all
replicas must still have it.
SIGTERM and SIGINT stop a replica: it answers the commands it has accepted and hands over leadership.
Events are logged to standard output, one per line, as key=value pairs.
Exit codes: 2 usage, environment, data that is damaged or of another cluster, or a state that differs from that of the others";

/// Set when a signal asks the program to stop.
static ENDS: LazyLock<Arc<AtomicBool>> = LazyLock::new(Arc::default);
/// The event log on standard output.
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
        const NAMES: [&str; 15] = [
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
            "--follow",
            "--recover",
            "--compare",
        ];
        let mut said = BTreeMap::new();
        for pair in words.chunks(2) {
            let [name, value] = pair else { return Err(format!("{}: expected a value after it; --help shows an example", pair[0])) };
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

    fn address(&self, name: &str) -> Result<Option<Address>, String> {
        self.get(name).map(|address| address.parse().map_err(|why| format!("{name} {why}"))).transpose()
    }

    fn number(&self, name: &str, unit: &str) -> Result<Option<u64>, String> {
        self.get(name).map(|number| number.parse().map_err(|_| format!("{name} {number}: expected {unit}"))).transpose()
    }

    /// The replicas, of which this is the first.
    fn replicas(&self) -> Result<Config, String> {
        Config::parse(0, self.needed("--peers")?, self.needed("--clients")?).map_err(|why| format!("--peers, --clients: {why}"))
    }

    /// This replica, and how it starts.
    fn replica(&self) -> Result<(Config, Start), String> {
        let replicas = self.replicas()?;
        let (n, has_disk) = (replicas.peer_addresses.len(), self.get("--storage").is_some());
        let start = match (self.address("--join")?, self.address("--follow")?) {
            (None, None) => Start::Member,
            (Some(address), None) if n == 1 && has_disk => Start::Join(address),
            (None, Some(address)) if n == 1 && !has_disk => Start::Learner(address),
            (Some(_), None) => return Err("--join: expected one address for --peers and --clients each, and --storage".into()),
            _ => return Err("--follow: expected one address for --peers and --clients each, and neither --storage nor --join".into()),
        };
        let id = if start == Start::Member { self.needed("--id")? } else { "0" };
        let config = Config {
            me: id.parse().ok().filter(|me| *me < n).ok_or(format!("--id {id}: expected 0 to {}", n - 1))?,
            timeout: self.number("--timeout", "milliseconds")?.map_or(replicas.timeout, Duration::from_millis),
            compare_every: self.number("--compare", "seconds")?.map_or(replicas.compare_every, Duration::from_secs),
            storage: self.get("--storage").map(Into::into),
            secret: self.password()?,
            certificates: self.get("--certificates").map(Into::into),
            ends: || ENDS.load(Ordering::Relaxed),
            on_event,
            ..replicas
        };
        Ok((config, start))
    }

    fn password(&self) -> Result<String, String> {
        let Some(path) = self.get("--password") else { return Ok(String::new()) };
        let text = config::read_text(Path::new(path)).map_err(|error| format!("--password {path}: {error}"))?;
        match text.trim() {
            "" => Err("--password: expected a password in the file, found nothing".into()),
            password => Ok(password.into()),
        }
    }
}

fn run(given: &Given) -> Result<(), String> {
    if let Some(folder) = given.get("--certify") {
        return certify(given, folder);
    }
    if let Some(address) = given.address("--members")? {
        let access = Access::of(&given.password()?, given.get("--certificates").map(Path::new)).map_err(|error| error.to_string())?;
        return members(&Admin::new(&access, address.clone()), given.get("--remove")).map_err(|error| format!("{address}: {error}"));
    }
    let (config, start) = given.replica()?;
    let Some(folder) = given.get("--recover") else { return serve(&config, &start) };
    let slots =
        heardof_log::recover(&Config { storage: Some(folder.into()), ..config }, Store::default()).map_err(|error| error.to_string())?;
    println!("{folder}: recovered up to slot {slots}. This replica is the only member now: start it, then add others with --join");
    Ok(())
}

fn certify(given: &Given, folder: &str) -> Result<(), String> {
    let names: Vec<_> = given.replicas()?.locations()?.iter().map(Location::certificate_names).collect();
    heardof_net::issue_certificates(Path::new(folder), &names).map_err(|error| error.to_string())?;
    names.iter().flat_map(|names| names.first()?.split('.').next()).for_each(|name| println!("{folder}/{name}.pem"));
    Ok(())
}

/// Prints the members, after one was removed perhaps, and the learners.
fn members(admin: &Admin, remove: Option<&String>) -> std::io::Result<()> {
    // First, for the replica that is asked may be the one that goes.
    let progress = admin.progress()?;
    if let Some(name) =
        remove.filter(|name| !progress.is_empty() && progress.iter().all(|replica| replica.identity != heardof_log::identity(name)))
    {
        eprintln!("warning: {name} is not a member");
    }
    let members = remove.map_or_else(|| admin.members(), |name| admin.remove(name))?;
    let line = |replica: &Progress, life: u64| {
        let location = replica.location.as_ref().map_or_else(|| format!("{} ?", replica.identity), Location::to_string);
        format!("{location} {life} {} behind={}", replica.role.name(), replica.behind.map_or("?".into(), |slots| slots.to_string()))
    };
    println!("epoch {}", members.epoch);
    for member in &members.list {
        let replica = progress.iter().find(|replica| replica.identity == member.peer);
        println!("{}", replica.map_or_else(|| member.to_string(), |replica| line(replica, member.life)));
    }
    progress.iter().filter(|replica| replica.role == Role::Learner).for_each(|replica| println!("{}", line(replica, 0)));
    Ok(())
}

fn serve(config: &Config, start: &Start) -> Result<(), String> {
    for signal in [signal_hook::consts::SIGTERM, signal_hook::consts::SIGINT] {
        signal_hook::flag::register(signal, ENDS.clone()).map_err(|error| format!("cannot install a signal handler: {error}"))?;
    }
    let Config { me, peer_addresses, client_addresses, storage, certificates, secret, .. } = config;
    let starts = Event::info("starts").with("clients", &client_addresses[*me]).with("peers", &peer_addresses[*me]);
    on_event(&starts.with("replicas", peer_addresses.len()).with("disk", storage.is_some()).with("tls", certificates.is_some()));
    let served = heardof_log::run_as(config, start, Store::default(), Resp(secret.clone()));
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
