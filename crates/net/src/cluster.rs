//! The cluster file.
//!
//! ```toml
//! cluster = "demo"
//! algorithm = "last_voting"          # optional: refuses to run another
//! transport = "tcp"                  # or "tls", or "udp", the default
//! certificates = "certificates"      # the default: the folder, beside this file, with ca.pem, p0.pem, p0.key, .. for "tls"
//! round_timeout = "50ms"             # the default
//! assume = []                        # the safety predicates that the network is trusted to keep
//! recovery = "disk"                  # processes that crash come back from their disks; "none", the default: they stay away
//! barrier = "Store"                  # optional, for `Linearizable`: the roles of which a call needs a majority
//! loss = 0.2                         # optional, for tests: this share of what comes in is thrown away
//!
//! [parameters]                       # of the algorithm, if it has any
//! first = "p0"
//!
//! [[process]]
//! id = 0
//! address = "127.0.0.1:7000"         # or a host name: "db1.example:7000"
//! role = "Store"                     # if the algorithm has roles
//! ```

mod barrier;
mod roles;

use crate::{Address, Endpoint, INSECURE_HINT, NetError, Protection};
use barrier::BarrierRoles;
use heardof_core::assumptions::network_predicates;
use heardof_core::ir::typed::Typed;
use heardof_core::ir::{Algorithm, SpecKind};
use heardof_core::value::Value;
use heardof_core::{Datum, MAX_PROCESSES, Pid, Sort};
use roles::WrittenRoles;
use serde::Deserialize;
use std::collections::BTreeMap;
use std::fmt;
use std::net::SocketAddr;
use std::ops::Range;
use std::path::{Path, PathBuf};
use std::time::Duration;
use toml::Spanned;

/// The time-out of a round where the file names none.
pub const DEFAULT_ROUND_TIMEOUT: Duration = Duration::from_millis(50);

/// The longest round time-out that makes sense. Guards against mistaken units.
pub(crate) const MAX_ROUND_TIMEOUT: Duration = Duration::from_secs(3600);

/// The folder with the certificates where the file names none.
pub(crate) const CERTIFICATES: &str = "certificates";

/// The assumption that the network authenticates senders. An algorithm for Byzantine processes
/// needs it to run without TLS.
pub const AUTHENTIC_LINKS: &str = "authentic_links";

/// The safety predicates that the algorithm does not enforce by waiting: the network must keep
/// them.
pub fn assumed_predicates(algorithm: &Algorithm) -> Vec<String> {
    let predicates = algorithm.specs.iter().filter(|spec| spec.kind == SpecKind::Safety);
    match Typed::new(algorithm) {
        Ok(typed) => network_predicates(&typed),
        Err(_) => predicates.map(|spec| spec.name.clone()).collect(),
    }
}

/// Why an algorithm with an assumed predicate allows no restart: the heard-of set of the process is
/// empty in the rounds that it missed.
pub fn must_not_restart(algorithm: &str, predicate: &str) -> String {
    format!(
        "{algorithm} assumes `{predicate}` of every round, so a crashed process must not restart: \
         it has missed rounds"
    )
}

/// What becomes of a process that has crashed.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Recovery {
    /// It must not restart, because it could contradict messages that it has forgotten.
    None,
    /// It recovers from its disk.
    Disk,
}

impl fmt::Display for Recovery {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Recovery::None => "none",
            Recovery::Disk => "disk",
        })
    }
}

/// A cluster, as its file describes it.
#[derive(Clone, PartialEq, Debug)]
pub struct Cluster {
    /// Where it was read, for messages.
    pub file: String,
    /// Its name: processes of clusters with different names ignore each other.
    pub name: String,
    /// The algorithm it runs, if the file insists.
    pub algorithm: Option<String>,
    /// How frames travel.
    pub transport: TransportKind,
    /// How long a round waits for messages at first.
    pub round_timeout: Duration,
    /// Where the certificates for [`TransportKind::Tls`] are: `ca.pem`, and `p0.pem` and `p0.key`
    /// for process 0.
    pub certificates: PathBuf,
    /// The names in the processes' certificates, which also name their files. Empty: `p0.demo` and
    /// so on.
    pub holders: Vec<String>,
    /// Whether exposed addresses and keys are refused. No key of the file waives that.
    pub protection: Protection,
    /// The safety predicates that the operator trusts the network to keep, and perhaps
    /// [`AUTHENTIC_LINKS`].
    pub assume: Vec<String>,
    /// How a crashed process recovers. `None`, for a cluster without a file: from disk if its
    /// options name a storage folder.
    pub recovery: Option<Recovery>,
    /// The share of incoming frames that is thrown away, for tests.
    pub loss: f64,
    /// Where the processes are, by id. A host name appears here as `0.0.0.0`, and in `endpoints`.
    pub addresses: Vec<SocketAddr>,
    /// The addresses to use instead, by id, if processes have host names, share ports or may move.
    /// UDP looks names up only at the start, and shares no ports.
    pub endpoints: Vec<Endpoint>,
    parameters: BTreeMap<String, toml::Value>,
    roles: WrittenRoles,
    barrier: Option<BarrierRoles>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct File {
    cluster: String,
    algorithm: Option<String>,
    transport: Option<Spanned<String>>,
    certificates: Option<PathBuf>,
    round_timeout: Option<Spanned<String>>,
    #[serde(default)]
    assume: Vec<String>,
    recovery: Option<Spanned<String>>,
    barrier: Option<BarrierRoles>,
    loss: Option<Spanned<f64>>,
    #[serde(default)]
    parameters: BTreeMap<String, toml::Value>,
    #[serde(default)]
    process: Vec<ProcessEntry>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct ProcessEntry {
    id: Spanned<i64>,
    address: Spanned<String>,
    role: Option<String>,
}

/// What is wrong, and where in the text.
type Problem = (Option<Range<usize>>, String);

fn wrong<T>(at: &Spanned<T>, problem: String) -> Problem {
    (Some(at.span()), problem)
}

impl Cluster {
    /// Reads a cluster file.
    pub fn read(path: &Path) -> Result<Cluster, NetError> {
        let text = std::fs::read_to_string(path)
            .map_err(|error| NetError::File { path: path.to_path_buf(), error })?;
        Cluster::parse(&path.display().to_string(), &text)
    }

    /// Reads the text of a cluster file; `file` names it in messages.
    pub fn parse(file: &str, text: &str) -> Result<Cluster, NetError> {
        let parsed = toml::from_str::<File>(text)
            .map_err(|error| (error.span(), error.message().replace('\n', ", ")))
            .and_then(|parsed| Cluster::from_file(file, parsed));
        parsed.map_err(|(span, problem)| {
            let line =
                span.map(|span| 1 + text[..span.start.min(text.len())].matches('\n').count());
            NetError::Cluster { file: file.to_string(), line, problem }
        })
    }

    /// A local cluster of n processes at these addresses, without a file.
    pub fn local(name: &str, transport: TransportKind, addresses: Vec<SocketAddr>) -> Cluster {
        Cluster {
            file: "local".into(),
            name: name.to_string(),
            algorithm: None,
            transport,
            certificates: CERTIFICATES.into(),
            holders: vec![],
            protection: Protection::default(),
            round_timeout: DEFAULT_ROUND_TIMEOUT,
            assume: vec![],
            recovery: None,
            loss: 0.0,
            addresses,
            endpoints: vec![],
            parameters: BTreeMap::new(),
            roles: WrittenRoles::default(),
            barrier: None,
        }
    }

    fn from_file(file: &str, parsed: File) -> Result<Cluster, Problem> {
        let transport = match &parsed.transport {
            None => TransportKind::Udp,
            Some(name) => TransportKind::from_name(name.get_ref()).ok_or_else(|| {
                wrong(
                    name,
                    format!(
                        "expected transport \"udp\", \"tcp\" or \"tls\", found {:?}",
                        name.get_ref()
                    ),
                )
            })?,
        };
        let round_timeout = match &parsed.round_timeout {
            None => DEFAULT_ROUND_TIMEOUT,
            Some(text) => humantime::parse_duration(text.get_ref())
                .ok()
                .filter(|d| !d.is_zero() && *d <= MAX_ROUND_TIMEOUT)
                .ok_or_else(|| {
                    wrong(
                        text,
                        format!(
                            "expected a round_timeout such as \"50ms\", found {:?}",
                            text.get_ref()
                        ),
                    )
                })?,
        };
        let loss = match &parsed.loss {
            None => 0.0,
            Some(loss) if (0.0..1.0).contains(loss.get_ref()) => *loss.get_ref(),
            Some(loss) => {
                return Err(wrong(
                    loss,
                    format!("expected a loss from 0 to below 1, found {}", loss.get_ref()),
                ));
            }
        };
        let recovery = recovery(parsed.recovery.as_ref())?;
        let addresses = addresses(&parsed.process)?;
        // `addresses` has checked the ids.
        let role = |entry: ProcessEntry| Some((*entry.id.get_ref() as usize, entry.role?));
        let has_names = addresses.iter().any(|address| address.plain().is_none());
        let folder = Path::new(file).parent().unwrap_or(Path::new(""));
        Ok(Cluster {
            file: file.to_string(),
            name: parsed.cluster,
            algorithm: parsed.algorithm,
            transport,
            certificates: folder.join(parsed.certificates.unwrap_or_else(|| CERTIFICATES.into())),
            holders: vec![],
            protection: Protection::default(),
            round_timeout,
            assume: parsed.assume,
            recovery: Some(recovery),
            loss,
            addresses: addresses.iter().map(Address::unresolved).collect(),
            endpoints: addresses.iter().filter(|_| has_names).map(Endpoint::at).collect(),
            parameters: parsed.parameters,
            roles: parsed.process.into_iter().filter_map(role).collect(),
            barrier: parsed.barrier,
        })
    }

    /// The number of processes.
    pub fn n(&self) -> usize {
        self.addresses.len()
    }

    pub(crate) fn endpoint(&self, process: Pid) -> Endpoint {
        self.endpoints
            .get(process.index())
            .cloned()
            .unwrap_or_else(|| self.addresses[process.index()].into())
    }

    /// The addresses with their host names looked up, which may block.
    pub(crate) fn resolve(&self) -> Result<Vec<SocketAddr>, NetError> {
        let resolve = |q: Pid| match self.endpoint(q).address() {
            Some(name) if self.addresses[q.index()].ip().is_unspecified() => name
                .resolve()
                .map(|found| found[0])
                .map_err(|error| self.problem(format!("cannot find the host of {q}: {error}"))),
            _ => Ok(self.addresses[q.index()]),
        };
        Pid::all(self.n()).map(resolve).collect()
    }

    /// The process with this id, if the file has it.
    pub fn process(&self, id: usize) -> Result<Pid, NetError> {
        if id < self.n() {
            return Ok(Pid::new(id));
        }
        Err(self.problem(format!(
            "expected an id of 0 to {}, because the cluster has {} processes; found {id}",
            self.n() - 1,
            self.n()
        )))
    }

    /// Checks that the process has a storage folder exactly if `recovery` requires one.
    pub(crate) fn admits(&self, storage: Option<&Path>) -> Result<(), NetError> {
        match (self.recovery, storage) {
            (Some(Recovery::Disk), None) => Err(self.problem(
                "recovery = \"disk\": expected a storage folder for the durable state of the \
                 process, found none"
                    .into(),
            )),
            (Some(Recovery::None), Some(folder)) => {
                let folder = folder.display();
                Err(self.problem(format!(
                    "expected recovery = \"disk\" for a process with a storage folder, found \
                     \"none\" and {folder}"
                )))
            }
            _ => Ok(()),
        }
    }

    /// Refuses a cluster whose frames would leave the machine without TLS.
    pub(crate) fn check_transport(&self) -> Result<(), NetError> {
        let addresses = Pid::all(self.n()).filter_map(|process| self.endpoint(process).address());
        match self.protection.first_exposed(&Vec::from_iter(addresses)) {
            Some(address) if self.transport != TransportKind::Tls => Err(self.problem(format!(
                "{address} is not a loopback address, and over {} anybody who reaches it can read \
                 the data and act as a process; set transport = \"tls\", and run `heardof \
                 certificates --cluster {}`. {INSECURE_HINT}",
                self.transport, self.file
            ))),
            _ => Ok(()),
        }
    }

    /// Checks that the cluster may run this algorithm. Returns the safety predicates that are
    /// [assumed](assumed_predicates).
    ///
    /// # Errors
    /// If the file names another algorithm or does not accept an assumption, or if processes would
    /// restart although they must not.
    pub fn accepts(&self, algorithm: &Algorithm, restarts: bool) -> Result<Vec<String>, NetError> {
        let (name, assumed) = (&algorithm.name, assumed_predicates(algorithm));
        if let Some(other) = self.algorithm.as_ref().filter(|other| *other != name) {
            return Err(self.problem(format!("the cluster runs {other}, not {name}")));
        }
        if self.barrier.is_some() && algorithm.linearizable().is_none() {
            return Err(
                self.problem(format!("expected no barrier, because {name} is not `Linearizable`"))
            );
        }
        if let Some(missing) = assumed.iter().find(|predicate| !self.assume.contains(predicate)) {
            return Err(self.problem(format!(
                "{name} assumes `{missing}` of the network; accept it with assume = [{missing:?}]"
            )));
        }
        match assumed.first().filter(|_| restarts) {
            Some(predicate) => Err(self.problem(format!(
                "expected recovery = \"none\": {}",
                must_not_restart(name, predicate)
            ))),
            None => Ok(assumed),
        }
    }

    /// The parameters of an algorithm, from `[parameters]` and the roles of the processes; other
    /// entries are refused.
    pub fn parameters<Q: Value>(&self) -> Result<Q, NetError> {
        let sort = Q::sort();
        let fields: &[(&str, Sort)] = match &sort {
            Sort::Unit => &[],
            Sort::Struct(_, fields) => fields,
            other => {
                return Err(self.problem(format!(
                    "expected parameters of struct type, found {other}: give them in code"
                )));
            }
        };
        if let Some(unknown) =
            self.parameters.keys().find(|key| !fields.iter().any(|(name, _)| name == key))
        {
            let names: Vec<&str> = fields.iter().map(|(name, _)| *name).collect();
            let expected = if names.is_empty() {
                "no parameters".to_string()
            } else {
                format!("the parameters {}", names.join(", "))
            };
            return Err(
                self.problem(format!("[parameters]: expected {expected}, found `{unknown}`"))
            );
        }
        match heardof_core::roles::parameter(&sort) {
            None => self.roles.refuse("the algorithm has no roles"),
            Some((name, _)) if self.parameters.contains_key(name) => {
                self.roles.refuse(&format!("[parameters] has `{name}`"))
            }
            Some(_) => Ok(()),
        }
        .map_err(|why| self.problem(why))?;

        let mut values = vec![];
        for (name, sort) in fields {
            let value = self.parameters.get(*name);
            if value.is_none() && sort.as_roles().is_some() {
                let roles = self.roles.value(sort, self.n()).map_err(|why| self.problem(why))?;
                values.push(format!("{name}: {roles}"));
                continue;
            }
            let value = value.ok_or_else(|| {
                self.problem(format!("[parameters]: expected `{name}`, a {sort}, found none"))
            })?;
            let text = match value {
                toml::Value::String(text) => text.clone(),
                other => other.to_string(),
            };
            let datum = Datum::parse(&text, sort);
            let datum = datum.map_err(|e| {
                self.problem(format!("[parameters] {name}: expected a {sort}, found {value}: {e}"))
            })?;
            if let Some(why) = heardof_core::roles::misfit(&datum, self.n()) {
                return Err(self.problem(format!("[parameters] {name}: {why}")));
            }
            values.push(format!("{name}: {datum}"));
        }
        let text = match &sort {
            Sort::Struct(name, _) => format!("{name} {{ {} }}", values.join(", ")),
            _ => "()".to_string(),
        };
        let read = Datum::parse(&text, &sort).ok().as_ref().and_then(Q::from_datum);
        read.ok_or_else(|| self.problem(format!("[parameters]: expected a {sort}, found {text}")))
    }

    /// The same with one parameter set, as text: what `--param k=v` does.
    pub fn with_parameter(mut self, name: &str, value: &str) -> Cluster {
        self.parameters.insert(name.to_string(), toml::Value::String(value.to_string()));
        self
    }

    /// The same with `barrier = [ROLE, ..]`: a call needs only a majority of the processes with
    /// these roles.
    pub fn with_barrier(mut self, roles: impl IntoIterator<Item: Into<String>>) -> Cluster {
        self.barrier = Some(BarrierRoles::Several(roles.into_iter().map(Into::into).collect()));
        self
    }

    /// The members of the round barrier of an algorithm with these parameters, in the order of their
    /// ids.
    pub fn barrier_members(&self, parameters: &Datum) -> Result<Vec<Pid>, NetError> {
        match &self.barrier {
            Some(roles) => roles.members(parameters, self.n()).map_err(|why| self.problem(why)),
            None => Ok(Pid::all(self.n()).collect()),
        }
    }

    /// An error in this file, without a line.
    pub fn problem(&self, problem: String) -> NetError {
        NetError::Cluster { file: self.file.clone(), line: None, problem }
    }
}

fn recovery(text: Option<&Spanned<String>>) -> Result<Recovery, Problem> {
    let Some(text) = text else { return Ok(Recovery::None) };
    match text.get_ref().as_str() {
        "none" => Ok(Recovery::None),
        "disk" => Ok(Recovery::Disk),
        "quorum" => Err(wrong(
            text,
            "expected recovery \"none\" or \"disk\", found \"quorum\", which is not implemented"
                .into(),
        )),
        other => {
            Err(wrong(text, format!("expected recovery \"none\" or \"disk\", found {other:?}")))
        }
    }
}

/// The addresses by id: every id of 0..n once.
fn addresses(entries: &[ProcessEntry]) -> Result<Vec<Address>, Problem> {
    let n = entries.len();
    if n == 0 || n > MAX_PROCESSES {
        return Err((
            None,
            format!("expected 1 to {MAX_PROCESSES} entries [[process]], found {n}"),
        ));
    }
    let mut by_id: BTreeMap<usize, Address> = BTreeMap::new();
    for ProcessEntry { id, address, .. } in entries {
        let number = usize::try_from(*id.get_ref()).ok().filter(|k| *k < n);
        let number = number.ok_or_else(|| {
            wrong(
                id,
                format!(
                    "expected an id of 0 to {} in a cluster of {n}, found {}",
                    n - 1,
                    id.get_ref()
                ),
            )
        })?;
        let parsed = address.get_ref().parse::<Address>().ok();
        let parsed = parsed.filter(|parsed| parsed.service().is_none()).ok_or_else(|| {
            wrong(
                address,
                format!(
                    "expected an address such as \"127.0.0.1:7000\", found {:?}",
                    address.get_ref()
                ),
            )
        })?;
        if let Some((other, _)) = by_id.iter().find(|(_, known)| **known == parsed) {
            return Err(wrong(
                address,
                format!(
                    "expected a unique address for process {number}, found that of process \
                     {other}, {parsed}"
                ),
            ));
        }
        if by_id.insert(number, parsed).is_some() {
            return Err(wrong(
                id,
                format!("expected each id once, found a second process {number}"),
            ));
        }
    }
    // n entries, all ids below n, none twice: all are there, in order.
    Ok(by_id.into_values().collect())
}

/// How frames travel.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum TransportKind {
    /// One datagram a frame.
    Udp,
    /// One connection for each pair of processes, with length-prefixed frames.
    Tcp,
    /// The same with TLS 1.3: both sides show the certificate of their process.
    Tls,
}

impl TransportKind {
    /// By its name in cluster files and on the command line.
    pub fn from_name(name: &str) -> Option<TransportKind> {
        [TransportKind::Udp, TransportKind::Tcp, TransportKind::Tls]
            .into_iter()
            .find(|kind| kind.to_string() == name)
    }
}

impl fmt::Display for TransportKind {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            TransportKind::Udp => "udp",
            TransportKind::Tcp => "tcp",
            TransportKind::Tls => "tls",
        })
    }
}
