//! The counter of the book keeps its total and its request ids when all its processes are killed.

use heardof_net::reserve_addresses;
use heardof_test_support::wait_for;
use std::io::{self, Write};
use std::net::{SocketAddr, TcpStream};
use std::path::Path;
use std::process::{Child, Command, Stdio};

/// A process, which is killed when it is dropped.
struct Server(Child);

impl Server {
    /// `addresses` has three each for peers, for the log's clients, and for the service.
    fn start(directory: &Path, id: usize, addresses: &[SocketAddr]) -> Server {
        let addresses = Vec::from_iter(addresses.iter().map(SocketAddr::to_string));
        let child = Command::new(env!("CARGO_BIN_EXE_counter"))
            .env("HEARDOF_NEW_CLUSTER", "1")
            .args([id.to_string(), addresses[..3].join(","), addresses[3..6].join(",")])
            .arg(&addresses[6 + id])
            .current_dir(directory)
            .stdout(Stdio::null())
            .spawn();
        Server(child.expect("it starts"))
    }

    fn terminate(&mut self) {
        let sent = Command::new("kill").arg(self.0.id().to_string()).status();
        assert!(sent.expect("it runs").success());
        assert!(self.0.wait().expect("it ends").success());
    }
}

impl Drop for Server {
    fn drop(&mut self) {
        // It may have exited already.
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
}

fn send(server: SocketAddr, request: &str) -> io::Result<String> {
    let mut stream = TcpStream::connect(server)?;
    writeln!(stream, "{request}")?;
    io::read_to_string(stream)
}

/// Repeats a request until its answer is a total.
fn total(server: SocketAddr, request: &str) -> u64 {
    wait_for(request, || send(server, request).ok()?.trim().parse().ok())
}

#[test]
#[ignore = "slow"]
fn it_survives_the_kill_of_all_processes() {
    let directory = tempfile::tempdir().expect("there is a temporary directory");
    let addresses = reserve_addresses(9).expect("there are free ports");
    let start = || [0, 1, 2].map(|id| Server::start(directory.path(), id, &addresses));
    let service = &addresses[6..];

    let servers = start();
    assert_eq!(total(service[0], "add first 5"), 5);
    assert_eq!(total(service[1], "add second 2"), 7);
    drop(servers);

    let mut servers = start();
    assert_eq!(total(service[2], "add first 5"), 5);
    assert_eq!(total(service[2], "get"), 7);

    assert_eq!(total(service[2], "add third 1"), 8);
    servers[2].terminate();
    assert_eq!(total(service[0], "get"), 8);
}

#[test]
fn the_book_shows_the_whole_crate() {
    let page = include_str!("../../docs/book/src/counter.md");
    assert!(page.contains(include_str!("../counter/Cargo.toml")));
    assert!(page.contains(include_str!("../counter/src/main.rs")));
}
