//! The example as its users see it: three servers, of which the leader's is killed while clients
//! add and reserve.

use crate::http::{PATIENCE, Servers, Stop, ask, await_start, now};
use heardof_linear::{Object, Operation, broken};
use heardof_net::reserve_addresses;
use heardof_test_support::wait_until;
use std::net::SocketAddr;
use std::process::{Command, Stdio};
use std::sync::atomic::{AtomicBool, Ordering::Relaxed};
use std::time::Instant;

/// How many requests each client makes after the leader is gone.
const AFTER: usize = 60;

/// Starts them, and waits until all take requests.
fn start(http: &[SocketAddr], peers: &[SocketAddr], clients: &[SocketAddr]) -> Servers {
    let list =
        |of: &[SocketAddr]| of.iter().map(SocketAddr::to_string).collect::<Vec<_>>().join(",");
    let directory = concat!(env!("CARGO_TARGET_TMPDIR"), "/inventory");
    // It is there only if the test ran before.
    let _ = std::fs::remove_dir_all(directory);
    std::fs::create_dir_all(directory).expect("the target directory is writable");

    let mut servers = Servers(vec![]);
    for (me, http) in http.iter().enumerate() {
        let words = [http.to_string(), me.to_string(), list(peers), list(clients)];
        servers.0.push(
            Command::new(env!("CARGO_BIN_EXE_inventory"))
                .env("HEARDOF_NEW_CLUSTER", "1")
                .args(words)
                .current_dir(directory)
                .stdout(Stdio::piped())
                .spawn()
                .expect("it starts"),
        );
    }
    servers.0.iter_mut().for_each(await_start);
    servers
}

/// One item: how many there are.
#[derive(Debug)]
struct Stock;

#[derive(Clone, PartialEq, Debug)]
enum Request {
    Add(u32),
    Reserve(u32),
    Count,
}

impl Object for Stock {
    type Input = Request;
    /// `None`: too few.
    type Output = Option<u32>;
    type State = u32;
    fn step(stock: &u32, request: &Request) -> (u32, Option<u32>) {
        let next = match request {
            Request::Add(count) => Some(stock + count),
            Request::Reserve(count) => stock.checked_sub(*count),
            Request::Count => Some(*stock),
        };
        (next.unwrap_or(*stock), next)
    }
}

/// What a client sees that goes to the next server when one does not answer.
fn client(
    http: &[SocketAddr],
    first: usize,
    start: Instant,
    stop: &AtomicBool,
) -> Vec<Operation<Stock>> {
    let (mut at, mut history, mut after, until) = (first, vec![], 0, now() + 2 * PATIENCE);
    for k in first.. {
        if after == AFTER {
            break;
        }
        assert!(now() < until, "client {first} is answered again");
        let (key, count) = (k as u64 % 5, 1 + k as u32 % 4);
        let request = [Request::Add(count), Request::Reserve(count), Request::Count][k % 3].clone();
        let (method, path) = match &request {
            Request::Add(count) => ("POST", format!("/item{key}/add/{count}")),
            Request::Reserve(count) => ("POST", format!("/item{key}/reserve/{count}")),
            Request::Count => ("GET", format!("/item{key}")),
        };
        let nanos = || start.elapsed().as_nanos() as u64;
        let called = nanos();
        let output = match ask(http[at % http.len()], method, &path, "") {
            Some((200, body)) => Some(Some(body.parse().unwrap_or_else(|_| panic!("{body}")))),
            Some((409, _)) => Some(None),
            other => {
                assert!(other.as_ref().is_none_or(|(status, _)| *status == 503), "{other:?}");
                at += 1;
                None
            }
        };
        after += usize::from(output.is_some() && stop.load(Relaxed));
        history.push(Operation {
            key,
            input: request,
            called,
            returned: output.map(|output| (nanos(), output)),
        });
    }
    history
}

#[test]
fn killing_the_leader_loses_nothing() {
    let addresses = reserve_addresses(9).expect("there are free ports").leak();
    let [http, peers, clients] = [0, 3, 6].map(|k| &addresses[k..k + 3]);
    let mut servers = start(http, peers, clients);
    let (began, stop) = (now(), AtomicBool::new(false));
    let history: Vec<Operation<Stock>> = std::thread::scope(|scope| {
        let clients: Vec<_> = (0..4)
            .map(|first| {
                scope.spawn({
                    let stop = &stop;
                    move || client(http, first, began, stop)
                })
            })
            .collect();
        let stop = Stop(&stop);
        // The first one leads a new log. It is killed once it has answered under load.
        wait_until("clients add to the stock", || {
            ask(http[0], "GET", "/item1", "").is_some_and(|(_, count)| count != "0")
        });
        servers.0[0].kill().expect("it runs");
        drop(stop);
        clients.into_iter().flat_map(|client| client.join().expect("a history")).collect()
    });
    let answered = history.iter().filter(|operation| operation.returned.is_some()).count();
    assert!(answered >= 4 * AFTER, "{answered} answers");
    assert_eq!(broken(&history), None, "{history:?}");
}
