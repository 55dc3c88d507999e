//! Random algorithms that assume synchrony, on a network that loses nothing and reorders frames.
//! Every round that waits has to hear every message that was sent in it.
//!
//! Example: p0 sends to p1 in round 4, and nothing in round 5. If its notice of round 5 arrives
//! first, p1 still waits for the message.

use heardof::prelude::*;
use heardof_core::describe::{Described, describe};
use heardof_node::{Attempt, Config, LongLived, NoApp, Node, Timing};
use heardof_test_support::by_tier;
use proptest::prelude::*;
use proptest::test_runner::{RngAlgorithm, TestRng};
use std::collections::BTreeMap;

const TIMEOUT: u64 = 50_000_000;
const ROUNDS: u64 = 36;
/// The most rounds after which a script repeats.
const MAX_PERIOD: usize = 6;
/// All rounds of a period fit into one time-out.
const MAX_DELAY: u64 = TIMEOUT / (4 * MAX_PERIOD as u64);

/// What a process does in one round.
#[derive(Data)]
struct Part {
    receivers: Set<Pid>,
    is_broadcast: bool,
    /// It leaves the round at once.
    goes_ahead: bool,
}

/// A part for each process in each round of a period.
#[derive(Data)]
pub struct Script {
    parts: Vec<Part>,
}

type Ctx = Context<Script, u8>;

#[pure]
fn part(ctx: &Ctx, q: Pid) -> Part {
    let parts = &ctx.parameters().parts;
    parts[(ctx.round() * ctx.n() + q.index()) % parts.len()].clone()
}

/// An algorithm that follows a script, and counts the messages that it misses.
macro_rules! scripted {
    ($module:ident, $($round:ident),+) => {
        mod $module {
            use super::*;

            #[derive(State, Default)]
            #[parameters(Script)]
            #[requests(u8)]
            pub struct Scripted {
                pub missed: usize,
                #[output]
                pub log: Vec<u8>,
            }

            #[process]
            impl Process for Scripted {
                type Input = ();
                type Rounds = ($($round,)+);
                fn init(_: (), _: &Ctx) -> Self {
                    Self::default()
                }
            }

            $(
                pub struct $round;

                #[round]
                impl Round<Scripted> for $round {
                    type Message = ();
                    fn send(_: &Scripted, ctx: &Ctx) -> Outbox<()> {
                        let own = part(ctx, ctx.id());
                        if own.is_broadcast {
                            broadcast(())
                        } else if own.receivers.is_empty() {
                            silent()
                        } else {
                            to_all(&own.receivers, ())
                        }
                    }
                    fn update(p: &mut Scripted, mailbox: &Mailbox<()>, ctx: &Ctx) {
                        let sent = ctx.processes().count(|q| {
                            let other = part(ctx, *q);
                            other.is_broadcast || other.receivers.contains(&ctx.id())
                        });
                        if !part(ctx, ctx.id()).goes_ahead {
                            p.missed += sent - mailbox.len();
                        }
                        p.log.extend(ctx.request().copied());
                    }
                    fn ready(_: &Scripted, _: &Mailbox<()>, ctx: &Ctx) -> Progress {
                        let goes_ahead = part(ctx, ctx.id()).goes_ahead;
                        if goes_ahead { Progress::GoAhead } else { Progress::Deadline }
                    }
                }
            )+

            #[spec]
            impl Scripted {
                #[safety]
                fn synchronous(ho: &HeardOf<Self>) -> bool {
                    ho.forall(|i| ho.of(i).len() == ho.n())
                }
            }

            impl Counted for Scripted {
                fn missed(&self) -> usize {
                    self.missed
                }
            }
        }
    };
}

scripted!(one, First);
scripted!(three, First, Second, Third);

trait Counted: Described<Input = (), Parameters = Script, Request = u8> {
    fn missed(&self) -> usize;
}

/// A replicated log with a `ready`. Its settings spare the notices, unless synchrony is assumed.
#[derive(State, Default)]
#[requests(u8)]
struct Ledger {
    #[output]
    log: Vec<u8>,
}

#[process]
impl Process for Ledger {
    type Input = ();
    type Rounds = (Append,);
    const TRANSFERABLE: bool = false;
    fn init(_: (), _: &Context<(), u8>) -> Self {
        Self::default()
    }
}

struct Append;

#[round]
impl Round<Ledger> for Append {
    type Message = u8;
    fn send(_: &Ledger, ctx: &Context<(), u8>) -> Outbox<u8> {
        broadcast_some(&ctx.request().copied())
    }
    fn update(p: &mut Ledger, mailbox: &Mailbox<u8>, _: &Context<(), u8>) {
        p.log.extend(mailbox.max().copied());
    }
    fn ready(_: &Ledger, _: &Mailbox<u8>, _: &Context<(), u8>) -> Progress {
        Progress::Deadline
    }
}

#[spec]
impl Ledger {
    #[safety]
    fn synchronous(ho: &HeardOf<Self>) -> bool {
        ho.forall(|i| ho.of(i).len() == ho.n())
    }
    #[property]
    fn prefix_agreement(s: &System<Self>) -> bool {
        s.forall_pairs(|i, j| s[i].log.starts_with(&s[j].log) || s[j].log.starts_with(&s[i].log))
    }
}

struct Dice(TestRng);

impl Dice {
    fn new(seed: u64) -> Dice {
        Dice(TestRng::from_seed(RngAlgorithm::ChaCha, &seed.to_le_bytes().repeat(4)))
    }

    fn below(&mut self, bound: u64) -> u64 {
        self.0.next_u64() % bound
    }

    fn script(&mut self, n: usize) -> Script {
        let period = 1 + self.below(MAX_PERIOD as u64) as usize;
        let may_hurry = self.below(2) == 0;

        let part = |position: usize| {
            let kind = self.below(3);
            // A process that never waits would leave the others behind.
            let goes_ahead = may_hurry && position >= n && self.below(2) == 0;
            let receivers = Pid::all(n).filter(|_| kind == 1 && self.below(2) == 0).collect();
            Part { receivers, is_broadcast: kind == 0, goes_ahead }
        };
        Script { parts: (0..period * n).map(part).collect() }
    }
}

/// Runs the script of a seed, as a long-lived instance if there are `settings`. Returns how many
/// messages the processes have missed.
fn missed<P: Counted>(seed: u64, settings: Option<LongLived>) -> usize {
    let mut dice = Dice::new(seed);
    let n = 2 + dice.below(3) as usize;
    let script = dice.script(n);

    let start = |me: Pid| {
        let timing = Timing { round_timeout: TIMEOUT, grace: TIMEOUT, gather: TIMEOUT };
        let config = Config { timing, ..Config::new("test", 0, me, n) };
        let mut node: Node<P> = match settings {
            Some(settings) => Node::long_lived(config, settings).unwrap(),
            None => Node::new(config).unwrap(),
        };
        // The frames of the first round may overtake the heartbeats and the confirmations.
        if settings.is_some() && seed % 2 == 1 {
            node.guard(4 * seed + me.index() as u64);
            node.check_amnesia();
        }
        node.handle_propose(0, 0, script.clone(), (), &mut NoApp).unwrap();
        node.handle_start(0, &mut NoApp);
        node
    };
    let mut nodes = Vec::from_iter(Pid::all(n).map(start));

    // The sender, the receiver and the bytes of each frame, by arrival and serial number.
    let mut frames = BTreeMap::new();
    let mut serial = 0;
    let mut now = 0;
    while nodes.iter().any(|node| node.round(0) < Some(ROUNDS)) {
        assert!(now < 1000 * ROUNDS * TIMEOUT, "seed {seed}: the rounds have stopped");

        let mut frame = vec![];
        for (from, node) in Pid::all(n).zip(&mut nodes) {
            if settings.is_some() && dice.below(20) == 0 {
                node.handle_offer(now, Some(1), Attempt::First, &mut NoApp);
            }
            while let Some(to) = node.poll_transmit(&mut frame) {
                serial += 1;
                frames.insert((now + dice.below(MAX_DELAY), serial), (from, to, frame.clone()));
            }
        }

        let arrival = frames.keys().next().map(|(at, _)| *at);
        let timers = nodes.iter().filter_map(Node::poll_timer);
        now = now.max(timers.chain(arrival).min().expect("a round has a deadline"));
        if arrival <= Some(now)
            && let Some((_, (from, to, frame))) = frames.pop_first()
        {
            nodes[to.index()].handle_frame(now, from, &frame, &mut NoApp);
        } else {
            nodes.iter_mut().for_each(|node| node.handle_timer(now, &mut NoApp));
        }
    }
    nodes.iter().map(|node| node.state(0).expect("it never finishes").missed()).sum()
}

fn assert_all_heard<P: Counted>(settings: Option<LongLived>) {
    let seeds = 0..by_tier(60, 2000);
    let failed = Vec::from_iter(seeds.filter(|seed| missed::<P>(*seed, settings) > 0));
    assert!(failed.is_empty(), "{} seeds miss a message: {failed:?}", failed.len());
}

fn settings<P: Described>() -> Option<LongLived> {
    Some(LongLived::of(&describe::<P>().unwrap()))
}

#[test]
fn a_long_lived_instance_hears_every_timely_message() {
    assert_all_heard::<one::Scripted>(settings::<one::Scripted>());
    assert_all_heard::<three::Scripted>(settings::<three::Scripted>());
}

#[test]
fn a_log_hears_every_timely_message() {
    assert_all_heard::<one::Scripted>(settings::<Ledger>());
}

#[test]
fn a_single_decision_hears_every_timely_message() {
    assert_all_heard::<one::Scripted>(None);
    assert_all_heard::<three::Scripted>(None);
}
