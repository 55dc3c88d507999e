//! The systems under test: how their three replicas start, and what a write looks like.

use crate::Fallible;
use hyper::http::request::Builder;
use serde_json::Value;
use std::net::SocketAddr;
use std::path::Path;
use std::process::{Child, Command, Stdio};

/// Makes this program a replica of the system with that name.
pub const ROLE: &str = "HEARDOF_BENCH_REPLICA";
const REPLICAS: usize = 3;

#[derive(Clone, Copy, PartialEq, Eq, Debug, clap::ValueEnum)]
pub enum System {
    Etcd,
    Plain,
    Proved,
}

/// One write of one client.
pub struct Write {
    pub client: usize,
    pub sequence: u64,
    /// Less than 10,000.
    pub key: u64,
}

/// Its processes are killed when it is dropped.
pub struct Cluster {
    pub addresses: Vec<SocketAddr>,
    replicas: Vec<Child>,
}

impl System {
    pub fn name(self) -> &'static str {
        match self {
            System::Etcd => "etcd",
            System::Plain => "plain",
            System::Proved => "proved",
        }
    }

    /// The head and the body of the request. Only ours have an idempotency key.
    pub fn request(self, Write { client, sequence, key }: Write) -> (Builder, String) {
        if self == System::Etcd {
            // Eight digits are valid Base64, for six bytes.
            let body = format!(r#"{{"key":"{key:08}","value":"{:08}"}}"#, sequence % 100_000_000);
            return (hyper::Request::post("/v3/kv/put"), body);
        }

        let head = hyper::Request::post("/commands").header("idempotency-key", client);
        let body = format!(r#"{{"Put":{{"key":{key},"value":{sequence}}}}}"#);
        (head.header("idempotency-sequence", sequence), body)
    }

    /// How many writes the cluster had executed, including the one with this answer.
    pub fn revision(self, answer: &[u8]) -> Option<u64> {
        let answer: Value = serde_json::from_slice(answer).ok()?;
        match self {
            System::Etcd => {
                answer["header"]["revision"].as_str()?.parse::<u64>().ok()?.checked_sub(1)
            }
            System::Plain | System::Proved => answer["answer"].as_u64(),
        }
    }

    /// It answers 200 when the replica takes writes.
    pub fn probe(self) -> &'static str {
        if self == System::Etcd { "/health" } else { "/ready" }
    }

    /// Starts the replicas with their default settings, in which each write is synced.
    pub fn start(self, etcd: &Path, directory: &Path) -> Fallible<Cluster> {
        let ports = heardof_net::reserve_addresses(3 * REPLICAS)?.leak();
        let [http, peers, operators] = [0, 1, 2].map(|k| &ports[k * REPLICAS..][..REPLICAS]);
        let list = |of: &[SocketAddr], entry: fn((usize, &SocketAddr)) -> String| {
            Vec::from_iter(of.iter().enumerate().map(entry)).join(",")
        };

        let mut cluster = Cluster { addresses: http.to_vec(), replicas: vec![] };
        for (id, (http, peer)) in http.iter().zip(peers).enumerate() {
            let (program, arguments) = if self == System::Etcd {
                let all = list(peers, |(id, peer)| format!("r{id}=http://{peer}"));
                let arguments = format!(
                    "--name r{id} --initial-cluster {all} --logger zap --log-level error --listen-peer-urls \
                     http://{peer} --initial-advertise-peer-urls http://{peer} --listen-client-urls \
                     http://{http} --advertise-client-urls http://{http} --data-dir"
                );
                (etcd.into(), arguments)
            } else {
                let [peers, clients] = [peers, operators].map(|of| list(of, |it| it.1.to_string()));
                let arguments = format!(
                    "--id {id} --peers {peers} --clients {clients} --http {http} --new-cluster --storage"
                );
                (std::env::current_exe()?, arguments)
            };

            let mut command = Command::new(&program);
            command.args(arguments.split(' ')).arg(directory.join(id.to_string()));
            let child = command.env(ROLE, self.name()).stdout(Stdio::null()).spawn();
            cluster
                .replicas
                .push(child.map_err(|error| format!("{}: {error}", program.display()))?);
        }
        Ok(cluster)
    }
}

impl Drop for Cluster {
    fn drop(&mut self) {
        // A replica may have exited already.
        self.replicas.iter_mut().for_each(|replica| _ = replica.kill());
        self.replicas.iter_mut().for_each(|replica| _ = replica.wait());
    }
}
