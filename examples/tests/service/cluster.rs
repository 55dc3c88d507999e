//! The replicas of a service as processes, and plain HTTP to them.

use crate::http::PATIENCE;
use heardof_net::reserve_addresses;
use heardof_service::{Client, ClientConfig};
use heardof_test_support::{wait_for, wait_until};
use serde_json::Value;
use std::collections::BTreeMap;
use std::io::{Read, Write};
use std::net::{SocketAddr, TcpStream};
use std::path::Path;
use std::process::{Child, Command, Stdio};

pub const JSON: &str = "content-type: application/json\r\n";

/// Its processes are killed when it is dropped.
pub struct Cluster {
    /// What the next process runs.
    pub program: &'static str,
    directory: tempfile::TempDir,
    founders: usize,
    /// For peers, operators and HTTP. The last ones are for a replica that joins.
    addresses: Vec<[SocketAddr; 3]>,
    running: BTreeMap<usize, Child>,
}

impl Cluster {
    /// Writes `service.toml`, and starts nothing.
    pub fn new(program: &'static str, founders: usize) -> Cluster {
        let addresses = reserve_addresses(3 * founders + 3).expect("there are free ports").leak();
        let addresses = addresses.as_chunks().0.to_vec();
        let entries = addresses[..founders].iter().enumerate().map(|(id, [peers, clients, http])| {
            format!("[[replica]]\nname = 'r{id}'\npeers = '{peers}'\nclients = '{clients}'\nhttp = '{http}'\n")
        });

        let directory = tempfile::tempdir().expect("it is writable");
        let file = directory.path().join("service.toml");
        std::fs::write(file, String::from_iter(entries)).expect("it is writable");
        Cluster { program, directory, founders, addresses, running: BTreeMap::new() }
    }

    pub fn founded(program: &'static str, founders: usize) -> Cluster {
        let mut cluster = Cluster::new(program, founders);
        (0..founders).for_each(|id| cluster.start(id, "--new-cluster"));
        (0..founders).for_each(|id| cluster.await_ready(id));
        cluster
    }

    pub fn directory(&self) -> &Path {
        self.directory.path()
    }

    pub fn operator(&self, id: usize) -> SocketAddr {
        self.addresses[id][1]
    }

    pub fn http(&self, id: usize) -> SocketAddr {
        self.addresses[id][2]
    }

    /// The options of a replica that lists only itself.
    pub fn alone(&self, id: usize) -> String {
        let [peers, clients, http] = self.addresses[id];
        format!("--id 0 --peers r{id}={peers} --clients {clients} --http {http} --storage data{id}")
    }

    /// The options of a founder, or of a replica that joins.
    pub fn options(&self, id: usize) -> String {
        if id < self.founders {
            format!("--config service.toml --id {id} --storage data{id}")
        } else {
            format!("{} --join {}", self.alone(id), self.operator(0))
        }
    }

    pub fn start(&mut self, id: usize, more: &str) {
        self.spawn(id, &format!("{} {more}", self.options(id)));
    }

    pub fn spawn(&mut self, id: usize, line: &str) {
        let child = self.command(line).stdout(Stdio::null()).spawn().expect("it starts");
        assert!(self.running.insert(id, child).is_none(), "r{id} runs already");
    }

    /// The exit code and the output of a command that ends by itself.
    pub fn run(&self, line: &str) -> (Option<i32>, String) {
        let output = self.command(line).output().expect("it starts");
        let text = String::from_utf8_lossy(&[output.stdout, output.stderr].concat()).into_owned();
        (output.status.code(), text)
    }

    #[track_caller]
    pub fn expect(&self, line: &str, code: i32, text: &str) {
        let (found, output) = self.run(line);
        assert!(found == Some(code) && output.contains(text), "{line}: {found:?}\n{output}");
    }

    pub fn signal(&self, id: usize, signal: &str) {
        let process = self.running[&id].id().to_string();
        let sent = Command::new("kill").args(["-s", signal, &process]).status();
        assert!(sent.expect("it runs").success());
    }

    /// Returns the exit code.
    pub fn stop(&mut self, id: usize, signal: &str) -> Option<i32> {
        self.signal(id, signal);
        let child = self.running.get_mut(&id).expect("it runs");
        let status = wait_for("it has exited", || child.try_wait().expect("it is our child"));
        self.running.remove(&id);
        status.code()
    }

    pub fn await_ready(&self, id: usize) {
        let is_ready = || ask(self.http(id), "GET /ready", "", "").is_some_and(|it| it.0 == 200);
        wait_until(&format!("r{id} is ready"), is_ready);
    }

    /// For all addresses, also the one at which no replica runs yet.
    pub fn client_config(&self, scheme: &str) -> ClientConfig {
        let urls = self.addresses.iter().map(|[.., http]| format!("{scheme}://{http}"));
        ClientConfig::new(urls).timeout(PATIENCE)
    }

    pub fn client(&self) -> Client<Value, Value> {
        Client::new(self.client_config("http")).expect("the addresses are valid")
    }

    fn command(&self, line: &str) -> Command {
        let mut command = Command::new(self.program);
        command.args(line.split_whitespace()).current_dir(self.directory());
        command.env_remove("HEARDOF_INSECURE").env_remove("HEARDOF_NEW_CLUSTER");
        command
    }
}

impl Drop for Cluster {
    fn drop(&mut self) {
        for child in self.running.values_mut() {
            // It may have exited already.
            let _ = child.kill();
            let _ = child.wait();
        }
    }
}

/// The status and the body of the answer to a request such as `GET /ready`.
pub fn ask(address: SocketAddr, target: &str, headers: &str, body: &str) -> Option<(u16, String)> {
    let length = body.len();
    let request = format!(
        "{target} HTTP/1.1\r\nhost: {address}\r\nconnection: close\r\ncontent-length: {length}\r\n\
         {headers}\r\n{body}"
    );
    let mut stream = TcpStream::connect(address).ok()?;
    stream.set_read_timeout(Some(PATIENCE)).ok()?;
    stream.write_all(request.as_bytes()).ok()?;

    let mut answer = String::new();
    stream.read_to_string(&mut answer).ok()?;
    Some((answer.split(' ').nth(1)?.parse().ok()?, answer.split_once("\r\n\r\n")?.1.into()))
}
