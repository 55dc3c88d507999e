//! Each process announces a counter, and keeps the largest one of its last mailbox. That is too
//! little if a message is late, or if a process restarts. The tests enable the lines that begin
//! with `//late`, `//sent` and `//restart`.
use heardof::prelude::*;

#[derive(State)]
pub struct Beacon {
    pub tick: usize,
    pub seen: usize,
    //sent #[sent(Announce)] pub announced: Set<(Pid, usize)>,
    //restart #[restarts] pub restarts: usize,
}

#[process]
impl Process for Beacon {
    type Input = ();
    type Rounds = (Announce, Count);
    //late const LATE_MESSAGES: bool = true;
    fn init(_: (), _: &Context) -> Self {
        Self {
            tick: 0,
            seen: 0,
            //sent announced: Set::new(),
            //restart restarts: 0,
        }
    }
    //restart fn restart(p: &mut Self, _: &Context) { p.seen = 0; }
}

pub struct Announce;

#[round]
impl Round<Beacon> for Announce {
    type Message = usize;
    fn send(p: &Beacon, _: &Context) -> Outbox<usize> {
        broadcast(p.tick)
    }
    fn update(p: &mut Beacon, mailbox: &Mailbox<usize>, _: &Context) {
        if let Some(tick) = mailbox.max() {
            p.seen = *tick;
        }
    }
}

pub struct Count;

#[round]
impl Round<Beacon> for Count {
    type Message = ();
    fn send(_: &Beacon, _: &Context) -> Outbox<()> {
        silent()
    }
    fn update(p: &mut Beacon, _: &Mailbox<()>, _: &Context) {
        if p.tick < 2 {
            p.tick += 1;
        }
    }
}

#[spec]
impl Beacon {
    #[invariant]
    pub fn bounded(s: &System<Self>) -> bool {
        s.forall(|i| s[i].tick <= 2)
    }

    #[property]
    pub fn monotone(old: &System<Self>, new: &System<Self>) -> bool {
        old.forall(|i| old[i].seen <= new[i].seen)
    }

    #[liveness]
    pub fn all_heard(ho: &HeardOf<Self>) -> bool {
        ho.forall(|i| ho.of(i).len() == ho.n())
    }

    #[termination]
    pub fn counted(s: &System<Self>) -> bool {
        s.forall(|i| s[i].tick > 0)
    }

    //restart #[restart_limit] pub fn only_one(s: &System<Self>) -> bool { s.count(|i| s[i].restarts > 0) <= 1 }
}
