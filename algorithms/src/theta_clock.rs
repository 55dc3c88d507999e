//! A clock that ticks together among Byzantine processes.

use heardof::prelude::*;

/// How many may be faulty.
#[derive(Data)]
pub struct Faulty {
    /// At most so many processes do not follow the text: f.
    pub f: usize,
}

/// The round synchroniser of the Θ-model [Widder, Schmid, The Theta-Model: achieving synchrony
/// without clocks, Distributed Computing 22(1), 2009, after Srikanth and Toueg]: a process ticks
/// when n − f are where it is, and takes over what f + 1 say, for one of them follows the text. No
/// clock is read.
#[derive(State)]
#[parameters(Faulty)]
pub struct ThetaClock {
    /// The number of the tick.
    pub tick: usize,
}

#[process]
impl Process for ThetaClock {
    type Input = ();
    type Rounds = (Tick,);
    fn init(_input: (), _ctx: &Context<Faulty>) -> Self {
        Self { tick: 0 }
    }
    fn faults(p: &Faulty) -> Faults {
        Faults::Byzantine { at_most: p.f }
    }
}

/// Everybody tells all its tick.
pub struct Tick;

#[round]
impl Round<ThetaClock> for Tick {
    type Message = usize;
    fn send(p: &ThetaClock, _ctx: &Context<Faulty>) -> Outbox<usize> {
        broadcast(p.tick)
    }
    fn update(p: &mut ThetaClock, mailbox: &Mailbox<usize>, ctx: &Context<Faulty>) {
        let here = p.tick;
        if mailbox.count(|m| *m > here) > ctx.parameters().f
            || mailbox.count(|m| *m >= here) + ctx.parameters().f >= ctx.n()
        {
            p.tick = here + 1;
        }
    }
}

#[spec]
impl ThetaClock {
    /// More than three times as many processes as may be faulty.
    #[resilience]
    pub fn enough(n: usize, p: &Faulty) -> bool {
        n > 3 * p.f
    }
    /// Nobody runs away: whoever is at a tick, n − 2f that follow the text have been at the one
    /// before.
    #[invariant]
    pub fn together(s: &System<Self>) -> bool {
        s.forall(|i| {
            s[i].tick == 0
                || s.count(|j| s[j].tick + 1 >= s[i].tick) + 2 * s.parameters().f >= s.n()
        })
    }
    /// Clocks never go back.
    #[property]
    pub fn forward(old: &System<Self>, new: &System<Self>) -> bool {
        new.forall(|i| old[i].tick <= new[i].tick)
    }
}
