//! The service that `heardof new` creates, as the book runs it: three processes answer requests,
//! also while one is killed and after it has restarted, with or without its data.

use heardof_net::reserve_addresses;
use std::fs;
use std::io::{BufRead, BufReader};
use std::net::SocketAddr;
use std::path::Path;
use std::process::{Child, Command, Stdio};

const PROGRAM: &str = env!("CARGO_BIN_EXE_starter");
const CLUSTER: &str = include_str!("../../crates/cli/template/cluster.toml");

struct Server(Child);

impl Server {
    fn start(directory: &Path, id: usize, clients: SocketAddr, option: &[&str]) -> Server {
        let words = ["serve".to_string(), id.to_string(), clients.to_string()];
        Server(
            Command::new(PROGRAM)
                .args(words)
                .args(option)
                .current_dir(directory)
                .stdout(Stdio::piped())
                .spawn()
                .expect("it starts"),
        )
    }

    /// Sends a signal, on which the process must close its log and succeed.
    fn stop(mut self, signal: &str) {
        let sent = Command::new("kill").args([signal, &self.0.id().to_string()]).status();
        assert!(sent.expect("it runs").success());
        assert!(self.0.wait().expect("it ends").success(), "{signal}");
    }

    fn wait_until_ready(&mut self) {
        let mut line = String::new();
        BufReader::new(self.0.stdout.as_mut().expect("it is piped"))
            .read_line(&mut line)
            .expect("it prints text");
        assert!(line.contains("serves clients on"), "{line}");
    }
}

impl Drop for Server {
    fn drop(&mut self) {
        // It may have exited already.
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
}

/// What `send` prints.
fn send(server: SocketAddr, request: &str) -> String {
    let output = Command::new(PROGRAM)
        .args(["send", &server.to_string()])
        .args(request.split(' '))
        .output()
        .expect("it runs");
    assert_eq!(output.status.success(), output.stderr.is_empty());
    String::from_utf8_lossy(&[output.stdout, output.stderr].concat()).trim_end().to_string()
}

#[test]
#[ignore = "slow"]
fn three_processes_answer_and_survive_kills() {
    let directory = Path::new(env!("CARGO_TARGET_TMPDIR")).join("starter");
    // It exists only if the test ran before.
    let _ = fs::remove_dir_all(&directory);
    fs::create_dir_all(&directory).expect("the target directory is writable");
    let addresses = reserve_addresses(6).expect("there are free ports");
    let (peers, clients) = addresses.split_at(3);
    let cluster = (0..3).fold(CLUSTER.to_string(), |text, id| {
        text.replace(&format!("127.0.0.1:740{id}\""), &format!("{}\"", peers[id]))
    });
    fs::write(directory.join("cluster.toml"), cluster).expect("the directory is writable");
    let start_with = |ids: &[usize], option: &[&str]| {
        let mut servers: Vec<Server> =
            ids.iter().map(|id| Server::start(&directory, *id, clients[*id], option)).collect();
        servers.iter_mut().for_each(Server::wait_until_ready);
        servers
    };
    let start = |ids: &[usize]| start_with(ids, &[]);

    let mut servers = start_with(&[0, 1, 2], &["--new-cluster"]);
    assert_eq!(send(clients[2], "get greeting"), "not found");
    assert_eq!(send(clients[0], "set greeting hello, world"), "ok");
    assert_eq!(send(clients[1], "get greeting"), "value: hello, world");
    assert_eq!(send(clients[1], "delete greeting"), "error: expected `set KEY VALUE` or `get KEY`");

    drop(servers.remove(0));
    assert_eq!(send(clients[1], "set greeting goodbye"), "ok");
    servers.extend(start(&[0]));
    assert_eq!(send(clients[0], "get greeting"), "value: goodbye");

    for signal in ["-INT", "-TERM"] {
        servers.pop().expect("p0 runs").stop(signal);
        servers.extend(start(&[0]));
    }

    drop(servers.pop());
    fs::remove_dir_all(directory.join("data/0")).expect("p0 has data");
    servers.extend(start(&[0]));
    assert_eq!(send(clients[0], "get greeting"), "value: goodbye");

    drop(servers);
    let majority = start(&[0, 2]);
    assert_eq!(send(clients[2], "get greeting"), "value: goodbye");
    assert_eq!(send(clients[2], "set farewell see you"), "ok");

    // Only the directories of the others have the last write.
    drop(majority);
    let inspection = Command::new(PROGRAM).args(["inspect", "1"]).current_dir(&directory).output();
    let inspection = String::from_utf8(inspection.expect("it runs").stdout).expect("it is text");
    assert!(inspection.contains("member: p1@"), "{inspection}");
    let recovery = Command::new(PROGRAM).args(["recover", "1"]).current_dir(&directory).status();
    assert!(recovery.expect("it runs").success());
    let _survivor = start(&[1]);
    fs::remove_dir_all(directory.join("data/2")).expect("p2 has data");
    let mut joiner = Server::start(&directory, 2, clients[2], &["--join", "1"]);
    joiner.wait_until_ready();
    assert_eq!(send(clients[2], "get greeting"), "value: goodbye");
    assert_eq!(send(clients[2], "get farewell"), "value: see you");
}
