//! The arguments of commands that run processes or read their traces.

use super::help::{Brief, Epilogue};
use super::{Pictures, parse};
use crate::brief::Detail;
use clap::Args as Arguments;
use heardof_net::TransportKind;
use heardof_node::faulty::Lie;
use heardof_sim::Condition;
use std::path::{Path, PathBuf};
use std::time::Duration;

/// `run`
#[derive(Arguments, Debug)]
#[command(epilogue = "Examples:\n  heardof run one_third_rule --cluster cluster.toml --id 0 \
                      --input 7 --in-memory\n  heardof run paxos.rs --cluster \
                      cluster.toml --id 0 --storage data --new-cluster\n  \
                      printf '7\\n8\\n' | heardof run raft --cluster \
                      cluster.toml --id 0 --in-memory\n\nA long-lived algorithm reads \
                      requests from standard input and writes outputs to standard output, one \
                      JSON value per line.\n\nExit codes: 0 decided or halted, or a long-lived \
                      process reached its limit; 1 stopped by an alarm, or an assumed \
                      predicate was violated; 2 usage or environment: wrong file, port in use, \
                      no peer answers, a log that cannot be trusted, a line that is not a \
                      request; 3 ended undecided")]
pub(crate) struct Run {
    /// The algorithm: a name, which `heardof list` shows, a file, or `FILE:NAME` for one of several
    /// in a file
    #[arg(value_name = "ALGORITHM|FILE")]
    #[arg(brief = "A name from `heardof list`, or a file")]
    pub algorithm: String,
    /// The cluster file (TOML): name, transport, and the address of every process
    #[arg(long, value_name = "FILE", brief = "The cluster file (TOML)")]
    pub cluster: PathBuf,
    /// The process to run: its id in the cluster file
    #[arg(long, value_parser = parse::process)]
    #[arg(brief = "The id of this process in the cluster file")]
    pub id: usize,
    /// The input of this process [default: a value derived from its id]
    #[arg(long, value_name = "VALUE", brief = "The input of this process")]
    pub input: Option<String>,
    /// Records the run here, for `replay`
    #[arg(long, value_name = "FILE")]
    #[arg(brief = "Records the run here, for `replay`")]
    pub trace: Option<PathBuf>,
    /// Stores the state of the process in this folder. After a restart with the same folder, the
    /// process resumes from that state and ignores its input. Requires recovery = "disk" in the
    /// cluster file
    #[arg(long, value_name = "FOLDER")]
    #[arg(brief = "Stores the state here, to survive a restart")]
    pub storage: Option<PathBuf>,
    /// Lets the process begin in a --storage folder that lacks its state. Give it to each process,
    /// only at its first start. HEARDOF_NEW_CLUSTER=1 does the same
    #[arg(long)]
    pub new_cluster: bool,
    /// Runs without --storage. The process must not be started again in the same cluster, because
    /// it could decide a second value
    #[arg(long, conflicts_with = "storage")]
    #[arg(brief = "Runs without --storage, and must not restart")]
    pub in_memory: bool,
    /// Runs beyond loopback without TLS, with a key that all users can read, or beside the
    /// authority's key. HEARDOF_INSECURE=1 does the same
    #[arg(long)]
    pub insecure: bool,
    /// How long to wait for the first message of another process before giving up
    #[arg(long, value_parser = parse::duration, default_value = "10s", value_name = "TIME")]
    pub wait: Duration,
    /// How long to answer other processes after deciding
    #[arg(long, value_parser = parse::duration, default_value = "2s", value_name = "TIME")]
    pub linger: Duration,
    /// Seed of coins and injected loss [default: random]
    #[arg(long, value_parser = parse::seed, value_name = "NUMBER")]
    pub seed: Option<u64>,
    /// Exits with code 3 after this time without a decision, and reports which predicates the last
    /// rounds did not satisfy. A long-lived process ends normally
    #[arg(long, value_parser = parse::duration, value_name = "TIME")]
    #[arg(brief = "Stops after this time without a decision")]
    pub time_limit: Option<Duration>,
    /// Ends a long-lived process when it has completed at least this number of rounds
    #[arg(long, value_parser = parse::count, value_name = "NUMBER")]
    pub rounds: Option<usize>,
    /// Runs an algorithm that decides once as a long-lived one: it reads requests, and stays after
    /// its decision
    #[arg(long)]
    pub long_lived: bool,
    /// A long-lived process begins each phase at once, also without a request
    #[arg(long)]
    pub no_rest: bool,
    /// For `cluster`: injects this process's part of a lasting condition
    #[arg(long, hide = true, value_parser = parse::condition, requires = "condition_seed")]
    pub condition: Option<Condition>,
    /// The seed that selects the members and delays of that condition
    #[arg(long, hide = true, requires = "condition")]
    pub condition_seed: Option<u64>,
    /// Prints one JSON object per line
    #[arg(long, brief = "Prints one JSON object per line")]
    pub json: bool,
}

/// The faulty members of a local cluster.
#[derive(Arguments, Debug)]
pub(crate) struct Liars {
    /// Makes these processes faulty members, such as `3` or `0,5`. The algorithm must tolerate that
    /// many
    #[arg(long, value_delimiter = ',', value_parser = parse::process, value_name = "PROCESSES")]
    #[arg(brief = "Makes these processes faulty members")]
    pub faulty: Vec<usize>,
    /// What faulty members do: `twins` (equivocate), `favour` (send selectively or late), `forge`
    /// (payloads), `claim` (false rounds and decisions)
    #[arg(long, value_delimiter = ',', value_parser = parse::lie, default_value = "twins,forge", requires = "faulty", value_name = "KINDS")]
    pub lies: Vec<Lie>,
}

/// The faults of a local cluster that last for the whole run.
#[derive(Arguments, Debug)]
pub(crate) struct LastingFaults {
    /// The probability, from 0 to below 1, that a message is thrown away on arrival: 0.2 loses a
    /// fifth of all messages
    #[arg(long, value_parser = parse::probability, default_value = "0", value_name = "PROBABILITY")]
    #[arg(brief = "The share of lost messages")]
    pub loss: f64,
    /// Runs a long-lived algorithm under a lasting condition: `distant`, `distant-member`,
    /// `slow-link`, `slow-syncs`, `answers-last`, `partial-partition`, `one-way-partition`,
    /// `deaf-member` or `mute-member`. The seed selects members and delays
    #[arg(long, value_parser = parse::condition, conflicts_with = "faulty", value_name = "KIND")]
    pub condition: Option<Condition>,
}

/// `cluster`
#[derive(Arguments, Debug)]
#[command(epilogue = "Examples:\n  heardof cluster one_third_rule -n 4 --loss 0.2 --kill \
                      2@50ms\n  heardof cluster paxos.rs -n 3 --kill 0@0ms\n  heardof cluster \
                      last_voting -n 3 --transport tcp --kill 0@0ms --inputs 7,8,9\n  heardof \
                      cluster last_voting -n 5 --loss 0.2 --restarts 5\n  heardof cluster \
                      ben_or -n 5 --repeat 50\n  heardof cluster pbft_normal -n 4 --transport \
                      tls --faulty 3\n  heardof cluster last_voting -n 3 --html run.html\n  \
                      heardof cluster raft -n 3 --lasts 5s --restarts 10\n  heardof cluster \
                      stable_log -n 3 --condition partial-partition\n  heardof cluster \
                      abd -n 3 --rounds 300 --loss 0.1\n\nExit codes: 0 the recorded run \
                      replays and satisfies the specification; 1 it does not, and the problem \
                      is shown; 2 usage or environment; 3 inconclusive: the run tested \
                      nothing, ran out of time, or the network violated an assumption")]
pub(crate) struct Cluster {
    /// The algorithm: a name, which `heardof list` shows, a file, or `FILE:NAME` for one of several
    /// in a file
    #[arg(value_name = "ALGORITHM|FILE")]
    #[arg(brief = "A name from `heardof list`, or a file")]
    pub algorithm: String,
    /// How many processes, 1 to 64 [default: 4, or as many as fill every role]
    #[arg(short, value_parser = parse::count, value_name = "NUMBER")]
    #[arg(brief = "How many processes [default: 4]", conflicts_with = "roles")]
    pub n: Option<usize>,
    /// The inputs, one per process [default: distinct values, if the type has enough]
    #[arg(long, value_delimiter = ',', value_name = "A,B,..")]
    #[arg(brief = "The inputs, one per process")]
    pub inputs: Vec<String>,
    /// The transport: `udp` (one datagram per message), `tcp`, or `tls` (with certificates created
    /// for this run)
    #[arg(long, value_parser = parse::transport, default_value = "udp", value_name = "udp|tcp|tls")]
    #[arg(brief = "The transport")]
    pub transport: TransportKind,
    /// The faults that last for the whole run
    #[command(flatten)]
    pub lasting: LastingFaults,
    /// Kills a process, as with `kill -9`, some time after the start: `2@50ms`; may be given
    /// several times
    #[arg(long = "kill", value_parser = parse::kill, value_name = "PROCESS@TIME")]
    #[arg(brief = "Kills a process, such as `2@50ms`")]
    pub kills: Vec<(usize, Duration)>,
    /// Kills undecided or long-lived processes this many times in total, as with `kill -9`, at
    /// random moments. Each restarts at once or after a pause, and recovers from its disk
    #[arg(long, value_parser = parse::count, value_name = "NUMBER")]
    #[arg(brief = "Kills and restarts processes this often")]
    pub restarts: Option<usize>,
    #[command(flatten)]
    pub liars: Liars,
    /// Fixes a parameter, such as `--param f=1` [default: the first admissible value that tolerates
    /// the most faulty members]
    #[arg(long = "param", value_name = "NAME=VALUE")]
    pub parameters: Vec<String>,
    /// The roles of the processes
    #[command(flatten)]
    pub roles: super::Roles,
    /// The deadline of a round: a process that has not heard enough by then continues, unless the
    /// algorithm blocks
    #[arg(long, value_parser = parse::duration, default_value = "20ms", value_name = "TIME")]
    pub round_timeout: Duration,
    /// How many rounds a long-lived algorithm runs [default: 1000, unless there is --lasts, --kill,
    /// --restarts or --condition]
    #[arg(long, value_parser = parse::count, value_name = "NUMBER")]
    pub rounds: Option<usize>,
    /// How long a long-lived algorithm runs [default without --rounds: until 2s after the last
    /// --kill, and longer if a log needs that to show progress]
    #[arg(long, value_parser = parse::duration, value_name = "TIME")]
    pub lasts: Option<Duration>,
    /// Time limit for one run of the whole cluster, on top of --lasts; processes that are still
    /// running then are killed
    #[arg(long, value_parser = parse::duration, default_value = "30s", value_name = "TIME")]
    pub timeout: Duration,
    /// Number of consecutive runs, with seeds S, S + 1, ..; prints one line per run, and details
    /// only for failed runs
    #[arg(long, value_parser = parse::count, default_value = "1", value_name = "NUMBER")]
    pub repeat: usize,
    /// Seed of coins and injected loss [default: random, and printed]
    #[arg(long, value_parser = parse::seed, value_name = "NUMBER")]
    pub seed: Option<u64>,
    /// Where the files of a run are
    #[command(flatten)]
    pub folders: Folders,
    /// Where to draw what was found
    #[command(flatten)]
    pub pictures: Pictures,
    /// Prints one JSON object
    #[arg(long, brief = "Prints one JSON object")]
    pub json: bool,
    /// Set by `demo`.
    #[arg(skip)]
    pub detail: Detail,
}

impl Cluster {
    const DEFAULT_PROCESSES: usize = 4;

    /// The number of processes.
    pub(crate) fn n(&self) -> usize {
        self.n.unwrap_or(Cluster::DEFAULT_PROCESSES)
    }
}

/// `faulty-member`: a process that `cluster --faulty` starts.
#[derive(Arguments, Debug)]
#[command(epilogue = "Example: heardof cluster pbft_normal --faulty 3\n\nThat command starts \
                      this one, which runs until its standard input ends.\n\nExit codes: 0 \
                      ended; 2 usage or environment")]
pub(crate) struct FaultyMember {
    /// The algorithm
    pub algorithm: String,
    /// The cluster file
    #[arg(long)]
    pub cluster: PathBuf,
    /// Its id
    #[arg(long, value_parser = parse::process)]
    pub id: usize,
    /// The input of each twin
    #[arg(long = "input", required = true)]
    pub inputs: Vec<String>,
    /// Its lies
    #[arg(long, value_delimiter = ',', value_parser = parse::lie)]
    pub lies: Vec<Lie>,
    /// Each faulty member
    #[arg(long = "accomplice", value_parser = parse::process)]
    pub accomplices: Vec<usize>,
    /// The seed of its lies
    #[arg(long)]
    pub seed: u64,
    /// As for `run`
    #[arg(long)]
    pub long_lived: bool,
    /// As for `run`
    #[arg(long)]
    pub no_rest: bool,
}

/// `certificates`
#[derive(Arguments, Debug)]
#[command(epilogue = "Example: heardof certificates --cluster cluster.toml\n\nCreates a \
                      certificate authority, and a certificate, a key and a signing key for \
                      every process, in the folder that the cluster file names. The \
                      authority's key, FOLDER.authority/ca.key, is only for --renew: store it \
                      offline.\n\n\
                      Exit codes: 0 created; 2 usage or \
                      environment: wrong file, a cluster name that TLS does not allow, or \
                      certificates already exist")]
pub(crate) struct Certificates {
    /// The cluster file (TOML)
    #[arg(long, value_name = "FILE", brief = "The cluster file (TOML)")]
    pub cluster: PathBuf,
    /// The lifetime of the certificates [default: until the year 4096]
    #[arg(long, value_parser = clap::value_parser!(u16).range(1..), brief = "The lifetime of the certificates")]
    pub days: Option<u16>,
    /// Replace the certificate and the key of every process, and keep the authority and the signing
    /// keys. It needs ca.key and --days
    #[arg(long, requires = "days", brief = "Replace the certificates, and keep the authority")]
    pub renew: bool,
}

/// `replay`
#[derive(Arguments, Debug)]
#[command(epilogue = "Examples:\n  heardof replay traces/p0.trace traces/p1.trace \
                      traces/p2.trace\n  heardof replay traces/p0.trace --html run.html\n  \
                      heardof replay traces/p0.trace paxos.rs\n  heardof replay \
                      figure8.scenario raft.rs\n\nThe replay of a long-lived algorithm also \
                      evaluates its properties and invariants. So does that of a scenario, \
                      which `heardof explore` saves.\n\nExit codes: 0 every state agrees; 1 a \
                      mismatch or a violation, and it is shown; 2 usage or environment: a \
                      trace is damaged, or belongs to another run or algorithm; 3 a long-lived \
                      run has no round, or a scenario no longer applies or breaks an assumption")]
pub(crate) struct Replay {
    /// The traces of all processes of one run, or scenarios (*.scenario), and the source file
    /// (*.rs) of the algorithm unless it is built into this program
    #[arg(required = true, value_name = "TRACE")]
    #[arg(brief = "The traces of one run, or scenarios, and the algorithm's file")]
    pub traces: Vec<PathBuf>,
    /// Evaluates every property and invariant in every round, however long that takes [default: for
    /// about a second each]
    #[arg(long, brief = "Evaluates every property in every round")]
    pub all_rounds: bool,
    /// Where to draw what was found
    #[command(flatten)]
    pub pictures: Pictures,
    /// Prints one JSON object
    #[arg(long, brief = "Prints one JSON object")]
    pub json: bool,
}

impl Replay {
    fn is_text(file: &Path) -> bool {
        file.extension().is_some_and(|e| e == "rs")
    }
    /// The recordings among the files.
    pub(crate) fn recordings(&self) -> Vec<PathBuf> {
        self.traces.iter().filter(|file| !Self::is_text(file)).cloned().collect()
    }
    /// The files of algorithms among them.
    pub(crate) fn algorithms(&self) -> Vec<String> {
        self.traces
            .iter()
            .filter(|file| Self::is_text(file))
            .map(|file| file.display().to_string())
            .collect()
    }
}

/// `bench`
#[derive(Arguments, Debug)]
#[command(epilogue = "Examples:\n  heardof bench last_voting --in-flight 1,1000 --html \
                      bench.html\n  heardof bench paxos.rs --in-flight 20\n  taskset -c 0 \
                      heardof bench slot_voting   # all processes on one core\n  heardof bench \
                      raft --lasts 5s\n\nExit codes: 0 measured, and all processes decided the \
                      same; 1 they did not, or one failed; 2 usage or environment; 3 a \
                      long-lived algorithm made no progress")]
pub(crate) struct Bench {
    /// The algorithm: a name, a file, or `FILE:NAME` for one of several in a file
    #[arg(value_name = "ALGORITHM|FILE")]
    #[arg(brief = "A name from `heardof list`, or a file")]
    pub algorithm: String,
    /// How many processes, 1 to 64
    #[arg(short, value_parser = parse::count, default_value = "3", value_name = "NUMBER")]
    #[arg(brief = "How many processes")]
    pub n: usize,
    /// How many instances run at once: one measurement each. A long-lived algorithm has one
    /// instance, and ignores this
    #[arg(long, value_delimiter = ',', default_value = "1,20,1000,10000", value_parser = clap::value_parser!(u64).range(1..=50_000), value_name = "A,B,..")]
    #[arg(brief = "Instances at once")]
    pub in_flight: Vec<u64>,
    /// How long each measurement proposes new values
    #[arg(long, value_parser = parse::duration, default_value = "2s", value_name = "TIME")]
    #[arg(brief = "Length of each measurement")]
    pub lasts: Duration,
    /// The transport: `udp`, `tcp` or `tls`
    #[arg(long, value_parser = parse::transport, default_value = "tcp", value_name = "udp|tcp|tls")]
    #[arg(brief = "The transport")]
    pub transport: TransportKind,
    /// Makes every state durable in this folder before anything that depends on it is sent
    #[arg(long, value_name = "FOLDER")]
    #[arg(brief = "Makes every state durable in this folder")]
    pub storage: Option<PathBuf>,
    /// Where to draw what was found
    #[command(flatten)]
    pub pictures: Pictures,
    /// Prints one JSON object
    #[arg(long, brief = "Prints one JSON object")]
    pub json: bool,
    /// One process of a measurement
    #[arg(long, hide = true, requires = "cluster")]
    pub process: Option<usize>,
    /// Its cluster file
    #[arg(long, hide = true)]
    pub cluster: Option<PathBuf>,
}

/// Where `cluster` writes its files.
#[derive(Arguments, Debug)]
pub(crate) struct Folders {
    /// Stores the state of the processes in a new folder inside this one, removed after a
    /// successful run [default with --restarts: next to the traces]
    #[arg(long, value_name = "FOLDER")]
    pub storage: Option<PathBuf>,
    /// Saves the cluster file and the traces in this folder [default: a temporary folder, removed
    /// after a successful run]
    #[arg(long, value_name = "FOLDER")]
    pub keep: Option<PathBuf>,
}
