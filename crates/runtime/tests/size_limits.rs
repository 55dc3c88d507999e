//! A process refuses the numbers that are larger than the proof of its algorithm assumes.

use crate::support::{Site, assert_says};
use heardof::objects::*;
use heardof::prelude::*;
use heardof_algorithms::{Midpoint, Replicated};
use heardof_runtime::Cluster;
use std::sync::mpsc;
use std::time::Duration;

#[derive(Data, Copy)]
pub struct Deposit {
    id: u64,
    amount: u64,
}

#[derive(Data, Default)]
pub struct Account {
    balance: u64,
    last: u64,
}

#[pure]
impl Sequential<Deposit, u64> for Account {
    fn apply(&mut self, deposit: &Deposit) -> u64 {
        if deposit.id != self.last {
            self.balance += deposit.amount;
        }
        self.last = deposit.id;
        self.balance
    }
}

/// Decides the successor of an input that it hears.
#[derive(State)]
pub struct Successor {
    pub input: u64,
    #[output]
    pub decision: Option<u64>,
}

#[process]
impl Process for Successor {
    type Input = u64;
    type Rounds = (Add,);
    fn init(input: u64, _ctx: &Context) -> Self {
        Self { input, decision: None }
    }
}

pub struct Add;

#[round]
impl Round<Successor> for Add {
    type Message = u64;
    fn send(p: &Successor, _ctx: &Context) -> Outbox<u64> {
        broadcast(p.input)
    }
    fn update(p: &mut Successor, mailbox: &Mailbox<u64>, _ctx: &Context) {
        if p.decision.is_none() {
            p.decision = mailbox.max().map(|largest| *largest + 1);
        }
    }
}

#[spec]
impl Successor {}

#[test]
fn a_large_operation_is_refused_for_good_and_the_object_goes_on() {
    let site = Site::new("large-operation", 1);
    let account = site.in_memory::<Replicated<Account, Deposit, u64>>(0).start(()).wait().unwrap();
    assert_eq!(account.call(Deposit { id: u64::MAX, amount: 100 }).wait(), Ok(100));

    let large = Deposit { id: 1, amount: u64::MAX };
    let error = assert_says(account.call(large), "expected a number below 2^22 in the request");
    assert!(error.is_not_executed() && !error.is_transient());
    assert_eq!(assert_says(account.request(large), "overflow"), error);
    assert_eq!(account.call(Deposit { id: 2, amount: 1 }).wait(), Ok(101));
}

#[test]
fn a_large_input_starts_no_instance() {
    let site = Site::new("large-input", 2);
    assert_says(site.in_memory::<Successor>(0).start(u64::MAX), "below 2^60 in the input");

    let (sender, asked) = mpsc::channel();
    let members = site.all(|id| {
        let sender = sender.clone();
        site.in_memory::<Successor>(id).start_instances(move |_| {
            _ = sender.send(());
            Some(u64::MAX)
        })
    });
    assert_says(members[0].propose(0, 1 << 60), "below 2^60 in the input");

    let first = members[0].propose(0, 7);
    asked.recv_timeout(Duration::from_secs(30)).expect("the peer is invited");
    for proposal in [first, members[1].propose(0, 7)] {
        assert_eq!(proposal.wait().unwrap().decision, Some(8));
    }
}

#[test]
fn a_large_parameter_needs_consent() {
    let mut site = Site::new("large-parameter", 1);
    let text = format!(
        "cluster = 'large'\ntransport = 'tcp'\n[parameters]\nlargest = {}\nepsilon = 1\n\
         [[process]]\nid = 0\naddress = '{}'",
        1u64 << 60,
        site.addresses[0]
    );
    site.cluster = Cluster::parse("cluster.toml", &text).unwrap();

    let builder = || site.in_memory::<Midpoint>(0);
    assert_says(builder().start_instances(|_| None), "below 2^60 in the parameters");
    builder().allow_unproved(true).start_instances(|_| None).wait().unwrap();
}
