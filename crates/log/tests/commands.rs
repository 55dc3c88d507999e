//! What becomes of commands and reads.

use crate::cluster::{Command, Counters, add, configs, open, open_log};
use heardof_log::{Config, Error, Log, MAX_PROPOSAL};
use std::future::Future;
use std::pin::pin;
use std::sync::Arc;
use std::task::{Context, Poll, Wake, Waker};
use std::thread::Thread;

/// The smallest runtime there is: it polls when it is woken.
fn block_on<T>(future: impl Future<Output = T>) -> T {
    struct Unpark(Thread);
    impl Wake for Unpark {
        fn wake(self: Arc<Self>) {
            self.0.unpark();
        }
    }
    let waker = Waker::from(Arc::new(Unpark(std::thread::current())));
    let mut future = pin!(future);
    loop {
        match future.as_mut().poll(&mut Context::from_waker(&waker)) {
            Poll::Ready(value) => return value,
            Poll::Pending => std::thread::park(),
        }
    }
}

#[test]
fn what_is_answered_once_is_seen_everywhere() {
    let logs = open(&configs(3));
    for k in 0..30u64 {
        let (at, other) = (&logs[k as usize % 3], &logs[(k as usize + 1) % 3]);
        assert_eq!(add(at, "a", 1), Ok(k + 1));
        assert_eq!(other.read(|state| state.counts["a"]).wait(), Ok(k + 1));
    }
    // The same without a thread that waits, and many at once.
    let sum = block_on(async {
        let all: Vec<_> =
            (0..1000).map(|k| logs[k % 3].propose(Command::Add("b".into(), 1))).collect();
        for one in all {
            one.await.expect("it is executed");
        }
        logs[0].read(|state| state.counts["b"]).await
    });
    assert_eq!(sum, Ok(1000));
}

#[test]
fn a_command_that_panics_changes_nothing_and_stops_nobody() {
    let logs = open(&configs(3));
    for (take, expected) in [(7, None), (3, Some(2)), (3, None), (2, Some(0))] {
        if take == 7 {
            add(&logs[1], "a", 5).expect("it is executed");
        }
        let answer = logs[0].propose(Command::Take("a".into(), take)).wait();
        match expected {
            Some(left) => assert_eq!(answer, Ok(left)),
            None => assert!(
                matches!(&answer, Err(Error::Panicked(why)) if why.starts_with("a has")),
                "{answer:?}"
            ),
        }
    }
    let states: Vec<Counters> =
        logs.iter().map(|log| log.read(Clone::clone).wait().expect("it answers")).collect();
    assert!(states.iter().all(|state| state.counts["a"] == 0), "{states:?}");
    let read = logs[2].read(|state| state.counts["nothing"]).wait();
    assert!(matches!(read, Err(Error::Panicked(_))), "{read:?}");
    assert_eq!(add(&logs[2], "a", 1), Ok(1));
}

#[test]
fn a_panic_spares_the_commands_that_were_proposed_with_it() {
    let logs = open(&configs(3));
    let name = || String::from("a counter with a long name");
    let commands = [Command::Add(name(), 1), Command::Take(name(), 9), Command::Add(name(), 2)];

    let answers = Vec::from_iter(logs[1].propose_all(commands).into_iter().map(|one| one.wait()));
    assert!(matches!(answers[..], [Ok(1), Err(Error::Panicked(_)), Ok(3)]), "{answers:?}");
    for log in &logs {
        assert_eq!(log.read(move |state| state.counts[&name()]).wait(), Ok(3));
    }
}

#[test]
fn long_commands_are_executed_and_too_long_ones_refused() {
    let logs = open(&configs(3));
    for length in [0, 100, 48 << 10, 3 << 20] {
        let before = logs[1].read(|state| state.text).wait().expect("it answers");
        assert_eq!(
            logs[0].propose(Command::Text("x".repeat(length))).wait(),
            Ok(before + length as u64)
        );
    }
    let refused = logs[0].propose(Command::Text("x".repeat(MAX_PROPOSAL))).wait();
    assert!(
        matches!(&refused, Err(Error::Refused(why)) if why.to_string().contains("at most")),
        "{refused:?}"
    );
}

#[test]
fn what_is_closed_says_so() {
    let configs = configs(3);
    let logs = open(&configs);
    let leader = logs.iter().position(|log| log.status().leads).unwrap_or(0);
    add(&logs[leader], "a", 1).expect("it is executed");
    logs[leader].close().wait().expect("it ends");
    assert_eq!(add(&logs[leader], "a", 1), Err(Error::Closed));
    assert_eq!(logs[leader].read(|state| state.text).wait(), Err(Error::Closed));
    assert!(logs[leader].watch().wait().is_err());
    // The others go on, and it may come back.
    let other = (leader + 1) % 3;
    assert_eq!(add(&logs[other], "a", 1), Ok(2));
    let again: Log<Counters> =
        open_log(configs[leader].clone()).wait().expect("it takes part again");
    assert_eq!(again.read(|state| state.counts["a"]).wait(), Ok(2));
}

#[test]
fn a_wrong_configuration_is_told() {
    let config = configs(3).remove(0);
    let short =
        Config { client_addresses: config.client_addresses[1..].to_vec(), ..config.clone() };
    for (config, expected) in
        [(Config { me: 3, ..config }, "found me = 3"), (short, "found 2 and 3")]
    {
        let refused = open_log::<Counters>(config).wait();
        assert!(
            matches!(&refused, Err(Error::Failed(why)) if why.contains(expected)),
            "{refused:?}"
        );
    }
}

#[test]
fn a_port_in_use_is_told() {
    let taken = std::net::TcpListener::bind("127.0.0.1:0").expect("there is a free port");
    let address = taken.local_addr().expect("it has an address");
    let refused = open_log::<Counters>(Config::new(0, vec![address], vec![address])).wait();
    assert!(
        matches!(&refused, Err(Error::Failed(why)) if why.contains(&address.to_string())),
        "{refused:?}"
    );
}

#[test]
fn commands_that_are_proposed_together_keep_their_order() {
    let logs = open(&configs(3));
    let answers = logs[1].propose_all((0..50_000).map(|_| Command::Add("a".into(), 1)));
    assert!(answers.into_iter().map(|answer| answer.wait()).eq((1..=50_000).map(Ok)));
}
