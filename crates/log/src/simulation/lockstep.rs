//! Every slot of a run once more, in lock-step: what each process went through has to be an
//! execution of the model, also where it crashed in between.
//!
//! A restarted process continues with its last vote. In the model it heard no process while it was
//! down, and none of the messages that led to a vote that was not durable.

use super::segments::SegmentRecordings;
use crate::batch::Batch;
use crate::replica::Begun;
use heardof_algorithms_log::SlotVoting;
use heardof_algorithms_log::slot_voting::{Acknowledge, Collect, Decide, Leader, Propose};
use heardof_core::process::{Process, Round};
use heardof_core::trace::RoundRecord;
use heardof_core::value::{Value, digest_bytes, encoded};
use heardof_core::{Context, Mailbox, Phase, Pid};
use std::collections::BTreeMap;

type State = SlotVoting<Batch>;

/// A process in one of its lives.
struct Life {
    begun: Begun,
    rounds: Vec<RoundRecord>,
}

/// What was recorded of a slot.
struct Slot {
    n: usize,
    lives: Vec<Vec<Life>>,
}

/// What was recorded of all slots, by the epoch of the replicas.
#[derive(Default)]
pub(super) struct Recordings {
    slots: BTreeMap<(u64, u64), Slot>,
    pub(super) segments: SegmentRecordings,
}

/// A process in the model.
struct Player {
    state: State,
    /// Its estimate before the last vote, and whether any process has heard of that vote.
    before: (Batch, Option<Phase>),
    is_known: bool,
}

impl Recordings {
    pub(super) fn begun(&mut self, epoch: u64, (me, n): (Pid, usize), begun: Begun) {
        let slot = self
            .slots
            .entry((epoch, begun.slot))
            .or_insert_with(|| Slot { n, lives: (0..n).map(|_| vec![]).collect() });
        slot.lives[me.index()].push(Life { begun, rounds: vec![] });
    }

    pub(super) fn round(&mut self, epoch: u64, slot: u64, me: Pid, record: RoundRecord) {
        let lives = self.slots.get_mut(&(epoch, slot)).map(|slot| &mut slot.lives[me.index()]);
        lives.and_then(|lives| lives.last_mut()).expect("it has begun").rounds.push(record);
    }

    /// How many rounds of processes there were. `decided` are told what each slot of an epoch has
    /// decided, as far as a process came to it by its rounds.
    pub(super) fn replay(
        &self,
        mut decided: impl FnMut(u64, u64, &Batch) -> Result<(), String>,
    ) -> Result<usize, String> {
        let mut count = 0;
        for ((epoch, number), slot) in &self.slots {
            let told = |what: String| format!("slot {number} in epoch {epoch}: {what}");
            let (rounds, decision) = slot.replay().map_err(told)?;
            count += rounds;
            if let Some(decision) = decision {
                decided(*epoch, *number, &decision).map_err(told)?;
            }
        }
        Ok(count)
    }
}

impl Slot {
    fn replay(&self) -> Result<(usize, Option<Batch>), String> {
        let mut begun = self
            .lives
            .iter()
            .enumerate()
            .flat_map(|(p, lives)| lives.iter().map(move |life| (p, &life.begun)));
        let (_, Begun { leader, .. }) = begun.next().ok_or("nobody has begun")?;
        if let Some((p, other)) = begun.find(|(_, begun)| begun.leader != *leader) {
            return Err(format!("for p{p} {:?} leads it, for others {leader:?}", other.leader));
        }
        let end = |life: &Life| life.begun.round as usize + life.rounds.len();
        let (mut players, mut count, mut decision) =
            ((0..self.n).map(|_| None).collect::<Vec<Option<Player>>>(), 0, None);
        for round in 0..=self.lives.iter().flatten().map(end).max().unwrap_or(0) {
            self.begin(round, &mut players)?;
            count += match round % 4 {
                0 => self.step::<Collect>(round, leader, &mut players),
                1 => self.step::<Propose>(round, leader, &mut players),
                2 => self.step::<Acknowledge>(round, leader, &mut players),
                _ => self.step::<Decide>(round, leader, &mut players),
            }?;
            for found in
                players.iter().flatten().filter_map(|player| player.state.decision.as_ref())
            {
                if decision.get_or_insert_with(|| found.clone()) != found {
                    return Err(format!("two decisions: {decision:?} and {found:?}"));
                }
            }
        }
        Ok((count, decision))
    }

    /// The last incarnation of a process that had begun by this round. From there on, no process
    /// may have heard an earlier one.
    fn life(&self, p: usize, round: usize) -> Option<&Life> {
        self.lives[p].iter().rev().find(|life| life.begun.round as usize <= round)
    }

    fn begin(&self, round: usize, players: &mut [Option<Player>]) -> Result<(), String> {
        for (p, player) in players.iter_mut().enumerate() {
            let Some(Begun { x, ts, .. }) = self
                .life(p, round)
                .map(|life| &life.begun)
                .filter(|begun| begun.round as usize == round)
            else {
                continue;
            };
            if let Some(Player { state, before, is_known }) = player {
                let same = |x_then: &Batch, ts_then: Option<Phase>| {
                    ts_then == *ts && (ts.is_none() || x_then == x)
                };
                if !same(&state.x, state.ts) && (*is_known || !same(&before.0, before.1)) {
                    return Err(format!(
                        "p{p} comes back into round {round} without its vote of {:?}, with {ts:?}",
                        state.ts
                    ));
                }
            }
            let state =
                SlotVoting { x: x.clone(), ts: *ts, vote: None, ready: false, decision: None };
            *player = Some(Player { state, before: (x.clone(), *ts), is_known: false });
        }
        Ok(())
    }

    fn step<R: Round<State>>(
        &self,
        round: usize,
        leader: &Leader,
        players: &mut [Option<Player>],
    ) -> Result<usize, String>
    where
        R::Message: Value,
    {
        let phase = Phase::new(round / 4);
        let context = |p: usize| {
            Context::new(
                Pid::new(p),
                self.n,
                round,
                phase,
                State::coordinator(phase, self.n, leader),
                leader.clone(),
            )
        };
        let (mut next, mut heard_of) = (vec![], vec![]);
        for p in 0..self.n {
            let Some(record) = self
                .life(p, round)
                .and_then(|life| life.rounds.get(round - life.begun.round as usize))
            else {
                continue;
            };
            assert_eq!(record.round, round, "rounds are recorded in their order");
            let mut mailbox = Mailbox::default();
            for (q, digest) in &record.heard {
                let sender = players[q.index()].as_ref().ok_or_else(|| {
                    format!("p{p} hears {q} in round {round}, which has not begun")
                })?;
                let outbox = R::send(&sender.state, &context(q.index()));
                let message = outbox
                    .message_to(Pid::new(p))
                    .filter(|message| digest_bytes(&encoded(*message)) == *digest);
                let message = message.ok_or_else(|| {
                    format!("p{p} hears of {q} in round {round} what it does not say in the model")
                })?;
                mailbox.deliver(*q, message.clone());
                heard_of.extend((*q != Pid::new(p)).then_some(q.index()));
            }
            let mut state = players[p].as_ref().expect("it has begun").state.clone();
            R::update(&mut state, &mailbox, &context(p));
            if digest_bytes(&encoded(&state)) != record.state {
                return Err(format!(
                    "p{p} is not in the state of the model after round {round}: {state:?}"
                ));
            }
            next.push((p, state));
        }
        // Only of its vote: what it says of estimates it had before.
        heard_of
            .into_iter()
            .filter(|_| round % 4 == 2)
            .for_each(|q| players[q].as_mut().expect("it was heard").is_known = true);
        let count = next.len();
        for (p, state) in next {
            let player = players[p].as_mut().expect("it has begun");
            if state.ts != player.state.ts {
                (player.before, player.is_known) =
                    ((player.state.x.clone(), player.state.ts), false);
            }
            player.state = state;
        }
        Ok(count)
    }
}
