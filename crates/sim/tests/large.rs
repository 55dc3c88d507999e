//! A long-lived algorithm whose state and messages exceed a frame: fragments, checkpoints, and
//! rounds without a digest.

use crate::programs::program;
use heardof::prelude::*;
use heardof_core::program::{TextInput, TextParameters, TextProcess};
use heardof_core::trace::NO_DIGEST;
use heardof_core::{Datum, Value};
use heardof_node::limits::{JOURNAL_GROWTH, MAX_MESSAGE};
use heardof_sim::faults::MS;
use heardof_sim::{Choices, FaultKind, FaultPlan, Plan, Swarm, judged, traces};

/// Adopts the largest text that it hears, and counts the messages.
#[derive(State)]
pub struct Relay {
    pub text: String,
    #[output]
    pub heard: usize,
}

#[process]
impl Process for Relay {
    type Input = String;
    type Rounds = (Flood,);
    fn init(input: String, _ctx: &Context) -> Self {
        Self { text: input, heard: 0 }
    }
}

pub struct Flood;

#[round]
impl Round<Relay> for Flood {
    type Message = String;
    fn send(p: &Relay, _ctx: &Context) -> Outbox<String> {
        broadcast(p.text.clone())
    }
    fn update(p: &mut Relay, mailbox: &Mailbox<String>, _ctx: &Context) {
        p.text = mailbox.max().cloned().unwrap_or(p.text.clone());
        p.heard += mailbox.len();
    }
}

#[spec]
impl Relay {
    #[property]
    pub fn counts_up(old: &System<Self>, new: &System<Self>) -> bool {
        new.forall(|i| old[i].heard <= new[i].heard)
    }
}

#[test]
#[ignore = "slow"]
fn large_messages_arrive_and_checkpoints_are_recovered() {
    program::<Relay>().in_force(|| {
        let input = |letter: &str| {
            TextInput::from_datum(&Datum::Text(letter.repeat(MAX_MESSAGE + 1000).into()))
                .expect("a string")
        };
        let mut choices = Choices::<TextProcess>::all(&[3], 2).with_rounds(40);
        choices.of_size.insert(
            3,
            (
                vec![input("a"), input("b")],
                vec![TextParameters::from_datum(&Datum::Unit).expect("no parameters")],
            ),
        );
        let weather = FaultPlan::default()
            .with(FaultKind::Restart, 400)
            .with(FaultKind::TornWrite, 500)
            .with(FaultKind::Duplicate, 100);
        let (swarm, timeout) = (Swarm { sizes: vec![3], slots: 1, ..Swarm::default() }, 3 * MS);
        let plan = |seed| Plan {
            weather: weather.clone(),
            durable: true,
            timeout,
            grace: timeout,
            turn: 1,
            stormy: 10 * timeout,
            ..swarm.plan(seed)
        };
        let (mut after_checkpoint, mut undigested) = (0, 0);
        for plan in (0..3).map(plan) {
            for trace in traces(&plan, &choices, 0).0 {
                // Each message of a peer is as large as the state, so this many fill a journal.
                let of_peers = |round: usize| {
                    trace.rounds[..round]
                        .iter()
                        .map(|record| record.heard.len().saturating_sub(1))
                        .sum::<usize>()
                };
                after_checkpoint += trace
                    .recovered
                    .iter()
                    .filter(|round| of_peers(**round) > 2 * JOURNAL_GROWTH)
                    .count();
                undigested +=
                    trace.rounds.iter().filter(|record| record.state == NO_DIGEST).count();
            }
            assert_eq!(
                judged(plan.clone(), &choices, &Default::default()).failures,
                [],
                "seed {}",
                plan.seed
            );
        }
        assert!(
            after_checkpoint > 0 && undigested > 0,
            "{after_checkpoint} recoveries of checkpoints, {undigested} rounds without a digest"
        );
    });
}
