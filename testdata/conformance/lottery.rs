//! A process draws a ticket, keeps it for a round, and then shows it. It has a choice in `update`
//! and in `restart`, a coin, a request, an input, a parameter, a ghost field and a dead branch.

use heardof::prelude::*;

#[derive(Data)]
pub struct Rules {
    pub adds: bool,
}

#[derive(State)]
#[parameters(Rules)]
#[requests(())]
pub struct Lottery {
    pub ticket: usize,
    pub best: usize,
    pub lucky: bool,
    #[ghost]
    pub has_drawn: bool,
}

#[process]
impl Process for Lottery {
    type Input = bool;
    type Rounds = (Draw, Show);
    fn init(lucky: bool, _: &Context<Rules, ()>) -> Self {
        Self { ticket: 0, best: 0, lucky, has_drawn: false }
    }
    fn restart(p: &mut Self, ctx: &Context<Rules, ()>) {
        let kept: Set<usize> = [0, p.best].into_iter().collect();
        p.best = ctx.choose_from(&kept).unwrap_or(0);
    }
}

pub struct Draw;
pub struct Show;

#[round]
impl Round<Lottery> for Draw {
    type Message = bool;
    fn send(p: &Lottery, _: &Context<Rules, ()>) -> Outbox<bool> {
        broadcast(p.lucky)
    }
    fn update(p: &mut Lottery, _: &Mailbox<bool>, ctx: &Context<Rules, ()>) {
        if ctx.request().is_some() {
            let tickets: Set<usize> = [1, 2, 3].into_iter().collect();
            p.ticket = ctx.choose_from(&tickets).unwrap_or(0);
            p.lucky = ctx.coin();
            p.has_drawn = true;
        }
    }
}

#[round]
impl Round<Lottery> for Show {
    type Message = usize;
    fn send(p: &Lottery, _: &Context<Rules, ()>) -> Outbox<usize> {
        if p.ticket > 3 { silent() } else { broadcast(p.ticket) }
    }
    fn update(p: &mut Lottery, mailbox: &Mailbox<usize>, ctx: &Context<Rules, ()>) {
        if 2 * mailbox.len() > ctx.n() {
            p.best = mailbox.max().copied().unwrap_or(0) + usize::from(ctx.parameters().adds);
        }
    }
}

#[spec]
impl Lottery {
    #[property]
    pub fn small(s: &System<Self>) -> bool {
        s.forall(|i| s[i].best <= 4)
    }
}
