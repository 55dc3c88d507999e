//! What a process is given in a round besides messages: its coin, and perhaps a request of the
//! application.
//!
//! `send` and `update` of one round see the same coin and the same request. Where what is sent
//! depends on them, the state has one situation for each combination of what its processes may
//! send, and `update` is run only with what leads to that.
//!
//! Worked example: with `if ctx.coin() { broadcast(()) } else { silent() }` and two processes a
//! state has four situations; in the one in which only process 0 sends, its coin is true in
//! `update`, too.

use super::Stepper;
use crate::limits::MOST_REQUESTS;
use heardof_core::Datum;
use heardof_core::Pid;
use heardof_core::ir::adversary::Choices;
use heardof_core::machine::Stuck;
use heardof_core::typed::Effects;
use std::rc::Rc;

/// The coin and the request of a process in a round.
#[derive(Clone, Copy, PartialEq, Eq, Default, Debug)]
pub(crate) struct Draw {
    /// The coin.
    pub coin: bool,
    /// 0 for no request; else the number of the request in
    /// [`Setting::requests`](super::Setting::requests), from 1.
    pub request: usize,
}

/// A set of draws.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub(crate) struct Draws(pub u64);

impl Draws {
    /// Any coin and any request.
    pub(crate) const ALL: Draws = Draws(u64::MAX);

    /// Whether this draw is in it.
    pub(crate) fn contains(self, draw: Draw) -> bool {
        self.0 >> (2 * draw.request + usize::from(draw.coin)) & 1 == 1
    }
    fn insert(&mut self, draw: Draw) {
        self.0 |= 1 << (2 * draw.request + usize::from(draw.coin));
    }
    /// All draws but those of the `requests` whose choices are excluded.
    pub(super) fn unless(requests: &[Datum], is_excluded: fn(Choices) -> bool) -> Draws {
        let numbered = requests.iter().zip(1..);
        let excluded = numbered.filter(|(request, _)| is_excluded(Choices::of(Some(request))));
        Draws(excluded.fold(u64::MAX, |draws, (_, number)| draws & !(0b11 << (2 * number))))
    }
    /// Whether the coin may have fallen so.
    pub(crate) fn tosses(self, coin: bool) -> bool {
        (0..=MOST_REQUESTS).any(|request| self.contains(Draw { coin, request }))
    }
}

/// What a process sends to each, as message number + 1, or 0; and the draws with which it does.
pub(crate) type Sent = (Rc<[u32]>, Draws);

impl Stepper<'_> {
    /// Everything that `p` may send in this local state.
    pub(super) fn sends(&mut self, p: Pid, round: usize, local: u32) -> Result<Vec<Sent>, Stuck> {
        let mut all: Vec<Sent> = vec![];
        let requests = self.set.requests.len();
        let effects = self.dependences[round % self.rounds].send.effects;
        let reads_request = effects.contains(Effects::REQUEST);
        for request in 0..=if reads_request { requests } else { 0 } {
            for coin in [false, true] {
                let draw = Draw { coin, request };
                let moment = self.moment(p, round, draw)?;
                let out = self.set.machine.send(
                    round % self.rounds,
                    self.locals.value(local),
                    &moment,
                )?;
                let mut number = |m: &Datum| self.messages.number_of(m) + 1;
                let mut sent: Rc<[u32]> = Pid::all(self.set.n)
                    .map(|q| out.message_to(q).map_or(0, &mut number))
                    .collect();
                if let Some(adversary) = &mut self.situations.adversary {
                    let sender = (round % self.rounds, self.locals.value(local));
                    adversary.offer(&mut self.messages, sender, Rc::make_mut(&mut sent));
                }
                let looked = moment.drew.get();
                let known = all.iter().position(|(other, _)| *other == sent).unwrap_or_else(|| {
                    all.push((sent, Draws(0)));
                    all.len() - 1
                });
                let ignores_coin = !looked && !coin;
                for request in request..=if reads_request { request } else { requests } {
                    all[known].1.insert(Draw { coin, request });
                    all[known].1.insert(Draw { coin: coin || ignores_coin, request });
                }
                if ignores_coin {
                    break;
                }
            }
        }
        if let [(_, draws)] = all.as_mut_slice() {
            *draws = Draws::ALL;
        }
        Ok(all)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn draws_are_a_set_of_pairs() {
        let mut draws = Draws(0);
        draws.insert(Draw { coin: true, request: MOST_REQUESTS });
        assert!(
            draws.contains(Draw { coin: true, request: MOST_REQUESTS })
                && !draws.contains(Draw { coin: true, request: 0 })
        );
        assert!(draws.tosses(true) && !draws.tosses(false) && Draws::ALL.tosses(false));
    }
}
