//! Dijkstra's self-stabilising token ring.

use heardof::prelude::*;

/// Mutual exclusion on a ring that mends itself [Dijkstra, Self-stabilizing systems in spite of
/// distributed control, CACM 1974, the K-state machines]: every process compares its counter with
/// that of the one before it, and whoever finds what entitles it to move has the token. However the
/// counters start, in the end there is one token; and where there is one, there stays one, whatever
/// the network does.
#[derive(State)]
pub struct TokenRing {
    /// The counter, from 0 to n.
    pub counter: usize,
}

#[process]
impl Process for TokenRing {
    type Input = usize;
    type Rounds = (Pass,);
    fn init(input: usize, ctx: &Context) -> Self {
        Self { counter: if input > ctx.n() { ctx.n() } else { input } }
    }
}

/// Everybody tells the next process its counter.
pub struct Pass;

#[round]
impl Round<TokenRing> for Pass {
    type Message = usize;
    fn send(p: &TokenRing, ctx: &Context) -> Outbox<usize> {
        to(ctx.id().successor(ctx.n()), p.counter)
    }
    fn update(p: &mut TokenRing, mailbox: &Mailbox<usize>, ctx: &Context) {
        if let Some(before) = mailbox.pick(|_| true) {
            if ctx.id().index() > 0 {
                p.counter = *before;
            } else if p.counter == *before {
                p.counter = if p.counter == ctx.n() { 0 } else { p.counter + 1 };
            }
        }
    }
}

#[spec]
impl TokenRing {
    /// Whether the process after `i` has the token.
    pub fn passes(s: &System<Self>, i: Pid) -> bool {
        (i.successor(s.n()).index() == 0) == (s[i].counter == s[i.successor(s.n())].counter)
    }
    /// There is always a token.
    #[property]
    pub fn a_token(s: &System<Self>) -> bool {
        s.exists(|i| Self::passes(s, i))
    }
    /// One token stays one.
    #[property]
    pub fn closure(old: &System<Self>, new: &System<Self>) -> bool {
        old.count(|i| Self::passes(old, i)) > 1 || new.count(|i| Self::passes(new, i)) == 1
    }
}
