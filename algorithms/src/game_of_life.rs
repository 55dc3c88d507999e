//! Conway's Game of Life, one process a cell.

use heardof::prelude::*;

/// The torus.
#[derive(Data)]
pub struct Torus {
    /// So many cells are in a row.
    pub width: usize,
}

/// Conway's Game of Life on a torus [Gardner, Scientific American 223, 1970]: not a fault-tolerant
/// algorithm, but one that is nothing without lock-step. Every cell waits for all around it, so
/// that each generation is the right one, however slow the network.
#[derive(State)]
#[parameters(Torus)]
pub struct GameOfLife {
    /// Whether this cell lives.
    pub alive: bool,
}

#[process]
impl Process for GameOfLife {
    type Input = bool;
    type Rounds = (Generation,);
    fn init(input: bool, _ctx: &Context<Torus>) -> Self {
        Self { alive: input }
    }
}

/// Whether two numbers of `size` on a circle are the same or next to each other.
#[pure]
pub fn near(a: usize, b: usize, size: usize) -> bool {
    a == b || (a + 1) % size == b || (b + 1) % size == a
}

/// Whether `q` is one of the cells around `p`, on a torus of `n` cells.
#[pure]
pub fn around(p: Pid, q: Pid, width: usize, n: usize) -> bool {
    p != q
        && near(p.index() % width, q.index() % width, width)
        && near(p.index() / width, q.index() / width, n / width)
}

/// Every cell tells those around it whether it lives.
pub struct Generation;

#[round]
impl Round<GameOfLife> for Generation {
    type Message = bool;
    fn send(p: &GameOfLife, ctx: &Context<Torus>) -> Outbox<bool> {
        to_all(
            &ctx.processes().filter(|q| around(ctx.id(), *q, ctx.parameters().width, ctx.n())),
            p.alive,
        )
    }
    fn update(p: &mut GameOfLife, mailbox: &Mailbox<bool>, _ctx: &Context<Torus>) {
        let living = mailbox.count(|alive| *alive);
        p.alive = living == 3 || (p.alive && living == 2);
    }
    fn ready(_p: &GameOfLife, mailbox: &Mailbox<bool>, ctx: &Context<Torus>) -> Progress {
        if mailbox.len()
            == ctx.processes().count(|q| around(ctx.id(), *q, ctx.parameters().width, ctx.n()))
        {
            Progress::GoAhead
        } else {
            Progress::Block
        }
    }
}

#[spec]
impl GameOfLife {
    /// The cells fill the torus, and no cell is on two sides of another.
    #[resilience]
    pub fn rectangle(n: usize, t: &Torus) -> bool {
        t.width > 0 && n / t.width * t.width == n
    }
    /// Everybody hears all around it.
    #[safety]
    pub fn neighbours(ho: &HeardOf<Self>) -> bool {
        ho.forall_pairs(|p, q| {
            !around(p, q, ho.parameters().width, ho.n()) || ho.of(p).contains(&q)
        })
    }
    /// Whatever changes, changes by the rules; a cell that has crashed stays as it is.
    #[property]
    pub fn rules(old: &System<Self>, new: &System<Self>) -> bool {
        new.forall(|i| {
            let living =
                old.count(|j| around(i, j, old.parameters().width, old.n()) && old[j].alive);
            new[i].alive == old[i].alive
                || new[i].alive == (living == 3 || (old[i].alive && living == 2))
        })
    }
}
