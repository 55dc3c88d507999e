//! A cluster moves to a new version of its algorithm while it runs, and what one algorithm comes to
//! is the input of the next.

use heardof_algorithms::last_voting::Leader;
use heardof_algorithms::{LastVoting, OneThirdRule};
use heardof_core::{Pid, Process};
use heardof_node::{App, Config, Engine, Hosted, InstanceId, Join, Node, Timing, Together};

const MS: u64 = 1_000_000;
const N: usize = 4;

/// Joins what others start, with this input, and remembers decisions.
struct Log<P: Process> {
    parameters: P::Parameters,
    input: u64,
    decided: Vec<(InstanceId, u64)>,
}

macro_rules! log {
    ($algorithm:ident) => {
        impl App<$algorithm<u64>> for Log<$algorithm<u64>> {
            fn join(&mut self, _: InstanceId) -> Join<$algorithm<u64>> {
                Join::Yes { parameters: self.parameters.clone(), input: self.input }
            }
            fn decided(&mut self, instance: InstanceId, outputs: &$algorithm<u64>, _: Option<Pid>) {
                self.decided.push((instance, outputs.decision.expect("decided")));
            }
        }
    };
}
log!(OneThirdRule);
log!(LastVoting);

type Host<P> = Hosted<P, Log<P>>;

fn host<P: Process>(me: usize, fingerprint: u64, parameters: P::Parameters) -> Host<P> {
    let timing = Timing { round_timeout: 50 * MS, grace: 0, gather: 0 };
    let node = Node::new(Config { timing, ..Config::new("moves", fingerprint, Pid::new(me), N) })
        .expect("a node");
    Hosted { node, app: Log { parameters, input: 10 + me as u64, decided: vec![] } }
}

/// Hands frames over until there are none. Every process has both versions but those that are `old`
/// still.
fn turn(
    old: &mut [Host<OneThirdRule<u64>>],
    new: &mut [Host<LastVoting<u64>>],
    now: u64,
    still_old: &[usize],
) {
    let mut frame = vec![];
    loop {
        let mut processes: Vec<Together<'_>> = old
            .iter_mut()
            .zip(new.iter_mut())
            .enumerate()
            .map(|(k, (old, new))| {
                let mut nodes: Vec<(u64, &mut dyn Engine)> = vec![(1, old)];
                if !still_old.contains(&k) {
                    nodes.push((2, new));
                }
                Together::new(nodes)
            })
            .collect();
        let Some((from, to)) = (0..N)
            .find_map(|from| Some((from, processes[from].poll_transmit(&mut frame)?.index())))
        else {
            return;
        };
        processes[to].handle_frame(now, Pid::new(from), &frame);
    }
}

#[test]
fn instances_finish_under_the_version_that_started_them() {
    let mut old: Vec<Host<OneThirdRule<u64>>> = (0..N).map(|k| host(k, 1, ())).collect();
    let leader = || Leader { first: Pid::new(0), shortcut: true };
    let mut new: Vec<Host<LastVoting<u64>>> = (0..N).map(|k| host(k, 2, leader())).collect();
    old.iter_mut().for_each(|host| host.handle_start(0));
    new.iter_mut().for_each(|host| host.handle_start(0));
    turn(&mut old, &mut new, 0, &[]);
    // The old version decides what it has started, p3 without the new one.
    let Hosted { node, app } = &mut old[1];
    node.handle_propose(MS, 7, (), 11, app).expect("new");
    turn(&mut old, &mut new, MS, &[3]);
    assert!(old.iter().all(|host| host.app.decided == [(7, 10)]), "{:?}", old[0].app.decided);
    // What it came to is proposed to the new version; the three that have it are enough.
    let came_to = old[0].app.decided[0].1;
    let Hosted { node, app } = &mut new[0];
    node.handle_propose(2 * MS, 8, leader(), 100 + came_to, app).expect("new");
    turn(&mut old, &mut new, 2 * MS, &[3]);
    assert!(new[..3].iter().all(|host| host.app.decided == [(8, 110)]), "{:?}", new[1].app.decided);
    assert!(
        new[3].app.decided.is_empty() && old[3].counters().wrong_fingerprint > 0,
        "p3 refuses what it does not run"
    );
    // It catches up as soon as it has the new version.
    let Hosted { node, app } = &mut new[3];
    node.handle_propose(3 * MS, 8, leader(), 0, app).expect("new");
    for k in 1..20 {
        new.iter_mut().for_each(|host| host.handle_timer(k * 60 * MS));
        turn(&mut old, &mut new, k * 60 * MS, &[]);
    }
    assert_eq!(new[3].app.decided, [(8, 110)]);
}
