//! Scripts about an algorithm that commits nothing while a member is gone, so that no forced seal
//! helps. For example, the others report the stall, and an operator recovers one of them.

use crate::config::settings::Settings;
use crate::ordering::Orderings;
use crate::ordering::stall_clock::STALL_TIMEOUTS;
use crate::run::{Skip, inspect_in};
use crate::simulation::TIMEOUT;
use crate::simulation::ledger::{Answer, Ledger};
use crate::simulation::script::{
    after_one_write, check_writes, launch_with, new_increment, propose, unstarted,
};
use crate::simulation::volume::Volume;
use crate::simulation::world::{Crash, Shape, World};
use crate::{Batches, Config, Inspection, Ordering, Pending};
use stalling::Stalling;
use std::sync::atomic::{AtomicU64, Ordering::Relaxed};
use std::sync::{Arc, LazyLock};

mod stalling {
    use heardof::prelude::*;

    /// Each process keeps its requests, and commits none.
    #[derive(State)]
    #[requests(C)]
    pub struct Stalling<C> {
        #[output]
        pub log: Vec<C>,
        pub held: Vec<C>,
    }

    #[process]
    impl<C: Value> Process for Stalling<C> {
        type Input = ();
        type Rounds = (Hold,);
        const TRANSFERABLE: bool = false;
        fn init(_input: (), _ctx: &Context<(), C>) -> Self {
            Self { log: Vec::new(), held: Vec::new() }
        }
    }

    pub struct Hold;

    #[round]
    impl<C: Value> Round<Stalling<C>> for Hold {
        type Message = ();
        fn send(_p: &Stalling<C>, _ctx: &Context<(), C>) -> Outbox<()> {
            broadcast(())
        }
        fn update(p: &mut Stalling<C>, _mailbox: &Mailbox<()>, ctx: &Context<(), C>) {
            let new = ctx.request().cloned().filter(|request| !p.held.contains(request));
            p.held.extend(new);
        }
        fn ready(_p: &Stalling<C>, _mailbox: &Mailbox<()>, _ctx: &Context<(), C>) -> Progress {
            Progress::Deadline
        }
    }

    #[spec]
    impl<C: Value> Stalling<C> {
        #[property]
        pub fn prefix_agreement(s: &System<Self>) -> bool {
            s.forall_pairs(|i, j| {
                s[i].log.starts_with(&s[j].log) || s[j].log.starts_with(&s[i].log)
            })
        }
        #[property]
        pub fn append_only(old: &System<Self>, new: &System<Self>) -> bool {
            new.forall(|i| new[i].log.starts_with(&old[i].log))
        }
    }
}

static STALLING: LazyLock<Ordering> = LazyLock::new(Ordering::of::<Stalling<Batches>>);

fn link(world: &World, host: usize, preferred: &Ordering) {
    let orderings =
        Orderings { preferred: preferred.clone(), allows_unproved: true, ..Orderings::default() };
    world.hosts[host].machine.orderings.replace(orderings);
}

/// Restarts a cluster with the algorithm, stops host 2, and proposes a write at each other host.
/// The cluster needs a reference program already, because no command is proposed without one.
fn stall(world: &mut World) -> [Pending<Answer>; 2] {
    for host in 0..3 {
        world.terminate(host);
        link(world, host, &STALLING);
    }
    (0..3).for_each(|host| world.start(host));
    world.reach("all members serve under the algorithm", |world| {
        (0..3).all(|host| {
            let view = world.hosts[host].view();
            view.is_ready && view.segment.ordering.is_algorithm() && world.handle(host).is_some()
        })
    });

    world.terminate(2);
    [0, 1].map(|host| propose(world, host, new_increment(world)))
}

fn inspect(world: &mut World, host: usize) -> Inspection {
    let env = world.tool(&Volume::new(world.content(host).into()));
    let mut settings = Settings::from(Config::new(0, vec![], vec![]));
    settings.orderings = world.hosts[host].machine.orderings.borrow().clone();
    inspect_in(&env, &settings, "data".as_ref()).expect("the directory is intact")
}

/// A stopped cluster with one acknowledged write. Host 0 holds its own open request, and a later
/// one that also carries the write of host 1.
fn stopped_with_open_requests() -> World {
    let mut world = after_one_write(unstarted(Shape::TYPED));
    let _requests = stall(&mut world);

    // A member relays its request long before it reports a stall.
    world.run_for(STALL_TIMEOUTS / 4 * TIMEOUT);
    (0..2).for_each(|host| world.terminate(host));

    let inspection = inspect(&mut world, 0);
    world.assert_reached("host 0 holds several requests", inspection.open_requests > Some(1));
    world
}

/// Starts the recovered host 0 with the slots, and returns its counter 0.
fn read_recovered(world: &mut World) -> u32 {
    world.crash(0, Crash::Power);
    world.suspend_oracle();
    link(world, 0, &Ordering::slots());
    world.start(0);

    check_writes(world, 0);
    world.read_ledger(0).answer(0).sum
}

#[test]
#[ignore = "slow"]
fn a_member_reports_a_stall_once_and_is_not_ready() {
    let mut world = after_one_write(unstarted(Shape::TYPED));
    let events = Arc::new(AtomicU64::new(0));
    let counted = events.clone();
    launch_with(&mut world, move |mut launch| {
        let (counted, on_event) = (counted.clone(), launch.settings.on_event);
        launch.settings.events.set_callback(Arc::new(move |event| {
            counted.fetch_add(u64::from(event.event == "ordering_stalled"), Relaxed);
            on_event(event);
        }));
        launch.typed(Ledger::default())
    });
    let _requests = stall(&mut world);

    let have_reported =
        world.run_until(4 * STALL_TIMEOUTS * TIMEOUT, |_| events.load(Relaxed) == 2);
    assert!(have_reported, "a stall is not reported:\n{}", world.describe());

    world.run_for(10 * TIMEOUT);
    for host in 0..2 {
        let log = world.handle(host).expect("a stall closes no handle");
        assert_eq!(log.metrics().get("stalls_total"), Some(1), "host {host}");
        assert!(!log.is_ready(), "host {host} is ready");
    }
    assert_eq!(events.load(Relaxed), 2);
}

#[test]
#[ignore = "slow"]
fn a_recovery_with_all_directories_drops_the_open_requests() {
    let mut world = stopped_with_open_requests();
    let inspection = inspect(&mut world, 0);
    assert!(inspection.has_ordering, "{inspection}");

    // No directory has committed a request, so none was acknowledged.
    let copies = [1, 2].map(|host| world.content(host));
    let kept = world.attempt_recovery(&copies, Skip::default());
    assert_eq!(kept.ok(), Some(inspection.committed.expect("the rounds can be replayed")));
    assert_eq!(read_recovered(&mut world), 1);
}

#[test]
#[ignore = "slow"]
fn a_recovery_does_not_guess_the_order_of_open_requests() {
    let mut world = stopped_with_open_requests();
    let refusal = world.attempt_recovery(&[], Skip::default()).expect_err("the order is unknown");
    assert!(refusal.contains("Ordering::with_log"), "{refusal}");

    // The last request has the writes of both members. An earlier one may end with the seal for the
    // absent member, after which nothing counts.
    let log = |state: &Stalling<Batches>| Vec::from_iter(state.held.last().cloned());
    link(&world, 0, &Ordering::with_log((), log));
    world.attempt_recovery(&[], Skip::default()).expect("the operator has named the order");
    assert_eq!(read_recovered(&mut world), 3);
}
