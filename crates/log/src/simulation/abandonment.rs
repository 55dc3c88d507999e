//! Writes at a member that is cut off. For example, one whose client gives up is not executed when
//! the links return ten seconds later, whereas one without a caller is.

use super::MS;
use super::ledger::{Command, request};
use super::orderings::orderings_named;
use super::world::{Shape, World};
use heardof_sim::platform::Limits;

const SECOND: u64 = 1000 * MS;

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
enum Client {
    /// It closes its connection after a second.
    Closes,
    /// It keeps its connection open.
    Waits,
    /// It drops its request after a second.
    Cancels,
    /// It proposes, and never waits.
    Proposes,
}

/// Whether the write is executed, which begins so long after the cut.
fn is_executed(ordering: &str, client: Client, host: usize, delay: u64) -> bool {
    let is_typed = matches!(client, Client::Cancels | Client::Proposes);
    let shape =
        Shape { replicas: 3, has_disks: true, is_typed, has_store: false, size_divisor: 64 };
    let mut world = World::new(0, shape);
    world.network.borrow_mut().limits = vec![Limits::default(); 3];
    world.use_orderings(orderings_named(ordering));
    world.make_whole();
    world.await_preferred_ordering();
    if is_typed {
        world.await_handles();
    }
    write_at(&mut world, None);

    let others = (0..3).filter(|other| *other != host);
    let ways = Vec::from_iter(others.flat_map(|other| [(host, other), (other, host)]));
    world.network.borrow_mut().break_links(&ways);
    world.run_for(delay);

    let command = write_and_give_up(&mut world, client, host);
    write_at(&mut world, Some((host + 1) % 3));
    world.run_for(8 * SECOND);

    // The later commands of that member must not wait for the missing one.
    world.network.borrow_mut().break_links(&[]);
    world.run_for(2 * SECOND);
    write_at(&mut world, Some(host));
    world.check();
    world.read_ledger(host).executed.contains(&command.id)
}

fn write_at(world: &mut World, host: Option<usize>) {
    world.lone_host = host;
    world.load = Some(100 * MS);
    world.run_for(SECOND);

    world.load = None;
    world.lone_host = None;
    world.run_for(SECOND);
}

fn write_and_give_up(world: &mut World, client: Client, host: usize) -> Command {
    let (_, command) = world.oracle.borrow_mut().call(world.now(), 0, 1, false);
    if !world.shape.is_typed {
        let end = world.network.borrow_mut().connect(None, host);
        world.network.borrow_mut().send(end, request(false, command));
        world.run_for(SECOND);
        if client == Client::Closes {
            world.network.borrow_mut().close(end);
        }
        return command;
    }

    let handle = world.handle(host).expect("it is open");
    let request = (client == Client::Cancels).then(|| handle.submit(None, command));
    if request.is_none() {
        drop(handle.propose(command));
    }
    world.wake(host);
    world.run_for(SECOND);
    command
}

#[test]
#[ignore = "slow"]
fn a_write_ends_with_its_client_unless_it_has_none() {
    let mut wrong = vec![];
    for ordering in ["slots", "stable_log"] {
        for client in [Client::Closes, Client::Waits, Client::Cancels, Client::Proposes] {
            let is_wanted = matches!(client, Client::Waits | Client::Proposes);

            // The write leaves before the cut is noticed, or waits at the member.
            for (host, delay) in [(0, 0), (1, 0), (0, 500 * MS), (2, 500 * MS), (1, 6 * SECOND)] {
                if is_executed(ordering, client, host, delay) != is_wanted {
                    wrong.push((ordering, client, host, delay / MS));
                }
            }
        }
    }
    assert!(wrong.is_empty(), "{wrong:?}");
}
