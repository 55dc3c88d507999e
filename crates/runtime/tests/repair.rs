//! A chain whose `validate` was defective, or rejects a block that it has accepted.

use crate::byzantine::site;
use crate::support::{Site, all};
use heardof_algorithms::Tendermint;
use heardof_runtime::{Error, Event, Instances, Payload, Pending, Runtime};
use heardof_test_support::wait_until;
use std::sync::atomic::{AtomicBool, Ordering::SeqCst};
use std::sync::{Arc, mpsc};
use std::time::Duration;

type Chain = Tendermint<Payload<String>>;
type Member = Runtime<Chain, Instances>;

fn block(text: &str) -> Payload<String> {
    Payload::new(&text.into()).unwrap()
}

fn accepting(site: &Site, id: usize, valid: &'static str) -> heardof_runtime::Builder<Chain> {
    site.on_disk(id).validate(move |_, block: &String| block == valid)
}

/// The block on which all these members agree.
fn agreed(members: &[Member], ask: impl Fn(&Member) -> Pending<Chain>) -> String {
    let states = all(members.iter().map(ask).collect());
    assert!(states.iter().all(|state| state.decision == states[0].decision));
    states[0].decision.as_ref().unwrap().get().unwrap()
}

fn close(members: &[Member]) {
    all(members.iter().map(Member::close).collect());
}

fn await_readiness(members: &[Member], is_ready: bool) {
    let has_it = |it: &Member| it.health().has_majority && it.health().is_ready == is_ready;
    wait_until("the readiness changes", || members.iter().all(has_it));
}

#[test]
#[ignore = "slow"]
fn a_height_without_an_acceptable_input_is_reported_and_can_be_ended() {
    const OLD: [&str; 4] = ["a", "b", "c", "d"];
    let site = site("repair-own");
    let members = site.all(|id| accepting(&site, id, OLD[id]).start_instances(|_| None));
    await_readiness(&members, true);
    let open = Vec::from_iter(members.iter().zip(OLD).map(|(it, own)| it.propose(0, block(own))));
    await_readiness(&members, false);
    drop(open);
    close(&members);

    let (sender, events) = mpsc::channel();
    let start = |id| {
        let sender = sender.clone();
        let builder = accepting(&site, id, "new").on_event(move |it| _ = sender.send(it.clone()));
        builder.start_instances(|_| None)
    };
    let members = site.all(start);
    await_readiness(&members, false);
    wait_until("it is named", || events.try_iter().any(|it| it == Event::Blocked { instance: 0 }));

    // One member may stay out of it.
    let unchecked = |member: &Member| member.propose_unchecked(0, block("new"));
    let decided = agreed(&members[..3], unchecked);
    assert!(OLD.contains(&&*decided), "no input has changed");
    await_readiness(&members, true);
    for member in &members {
        assert_eq!(member.propose(0, block("new")).wait(), Err(Error::Unknown));
    }
    let rejected = Event::RejectedDecision { instance: 0 };
    wait_until("the error is explained", || events.try_iter().any(|it| it == rejected));

    assert!(members[0].propose_unchecked(1, block("a")).wait().unwrap_err().is_not_executed());
    assert_eq!(agreed(&members, |member| member.propose(1, block("new"))), "new");
    close(&members);
    assert_eq!(agreed(&site.all(start), unchecked), decided);
}

#[test]
#[ignore = "slow"]
fn a_block_of_an_earlier_program_is_not_reported_as_valid() {
    let site = site("repair-equal");
    let start = |id, valid| accepting(&site, id, valid).start_instances(|_| None);
    close(&site.all(|id| start(id, "old")));
    for pair in [[0, 1], [2, 3]] {
        let members = all(pair.map(|id| start(id, "old")).into());
        let propose =
            |it: &Member| it.with_timeout(Duration::from_secs(3)).propose(0, block("old"));
        for open in Vec::from_iter(members.iter().map(propose)) {
            assert_eq!(open.wait(), Err(Error::Unknown));
        }
        close(&members);
    }

    let members = site.all(|id| start(id, "new"));
    for answer in Vec::from_iter(members.iter().map(|it| it.propose(0, block("new")))) {
        assert_eq!(answer.wait(), Err(Error::Unknown));
    }
    assert_eq!(agreed(&members, |member| member.propose_unchecked(0, block("new"))), "old");
}

#[test]
#[ignore = "slow"]
fn a_decided_block_is_never_called_not_executed() {
    let site = site("repair-spent");
    let is_spent = Arc::new(AtomicBool::new(false));
    let start = |id| {
        let is_spent = is_spent.clone();
        let validate = move |_, _: &String| !is_spent.load(SeqCst);
        site.on_disk::<Chain>(id).validate(validate).start_instances(|_| None)
    };

    let members = site.all(start);
    for _ in 0..2 {
        assert_eq!(agreed(&members, |member| member.propose(0, block("pay"))), "pay");
        is_spent.store(true, SeqCst);
    }
    close(&members);

    let alone = [start(0).wait().unwrap()];
    assert_eq!(alone[0].propose(0, block("pay")).wait(), Err(Error::Unknown));
    assert_eq!(agreed(&alone, |member| member.propose_unchecked(0, block("pay"))), "pay");
}
