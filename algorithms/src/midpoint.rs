//! Approximate agreement by midpoints.

use heardof::prelude::*;

/// Where values are, and how close they have to come.
#[derive(Data)]
pub struct Range {
    /// Values are 0, 1, .., up to this one.
    pub largest: usize,
    /// Decisions differ by at most so much: ε, at least 1.
    pub epsilon: usize,
}

/// The midpoint algorithm [Charron-Bost, Függer, Nowak, Approximate consensus in highly dynamic
/// networks, ICALP 2015]: everybody goes to the middle of what it hears. As long as any two
/// processes hear a common one, the range of the values halves in every round.
#[derive(State)]
#[parameters(Range)]
pub struct Midpoint {
    /// The value.
    pub x: usize,
    /// Values differ by at most so much: known to all, whatever they hear.
    pub width: usize,
    /// The decision.
    #[output]
    pub decision: Option<usize>,
}

#[process]
impl Process for Midpoint {
    type Input = usize;
    type Rounds = (Exchange,);
    /// Decisions are near each other, not the same.
    const TRANSFERABLE: bool = false;
    /// What is out of range counts as its end.
    fn init(input: usize, ctx: &Context<Range>) -> Self {
        Self {
            x: input.min(ctx.parameters().largest),
            width: ctx.parameters().largest,
            decision: None,
        }
    }
}

/// Values go to all.
pub struct Exchange;

#[round]
impl Round<Midpoint> for Exchange {
    type Message = usize;
    fn send(p: &Midpoint, _ctx: &Context<Range>) -> Outbox<usize> {
        broadcast(p.x)
    }
    fn update(p: &mut Midpoint, mailbox: &Mailbox<usize>, ctx: &Context<Range>) {
        p.x = (mailbox.min().unwrap_or(&p.x) + mailbox.max().unwrap_or(&p.x)) / 2;
        p.width -= p.width / 2;
        if p.decision.is_none() && p.width <= ctx.parameters().epsilon {
            p.decision = Some(p.x);
        }
    }
    fn ready(_p: &Midpoint, mailbox: &Mailbox<usize>, ctx: &Context<Range>) -> Progress {
        if 2 * mailbox.len() > ctx.n() { Progress::GoAhead } else { Progress::Block }
    }
}

#[pure]
impl ApproximateAgreement for Midpoint {
    fn epsilon(range: &Range) -> usize {
        range.epsilon
    }
    fn proposal(&self) -> usize {
        self.x
    }
    fn decision(&self) -> Option<usize> {
        self.decision
    }
}

#[spec(ApproximateAgreement)]
impl Midpoint {
    /// Whole numbers come no closer than 1.
    #[resilience]
    pub fn some_distance(_n: usize, range: &Range) -> bool {
        range.epsilon >= 1
    }
    /// No split: any two processes hear a common one. Majorities meet, so waiting for one is
    /// enough.
    #[safety]
    pub fn no_split(ho: &HeardOf<Self>) -> bool {
        ho.forall_pairs(|p, q| !ho.of(p).intersection(ho.of(q)).is_empty())
    }
    /// All know the same width, and decide in the same round.
    #[invariant]
    pub fn in_step(s: &System<Self>) -> bool {
        s.forall_pairs(|i, j| {
            s[i].width == s[j].width && s[i].decision.is_some() == s[j].decision.is_some()
        })
    }
    /// It is the width.
    #[invariant]
    pub fn near(s: &System<Self>) -> bool {
        s.forall_pairs(|i, j| s[i].x <= s[j].x + s[j].width)
    }
    /// Decisions are near each other.
    #[invariant]
    pub fn decided_near(s: &System<Self>) -> bool {
        s.forall_pairs(|i, j| {
            s[i].decision
                .is_none_or(|a| s[j].decision.is_none_or(|b| a <= b + s.parameters().epsilon))
        })
    }
    /// Values and decisions are between inputs.
    #[invariant]
    pub fn between(s: &System<Self>) -> bool {
        s.forall(|i| {
            s.exists(|j| s.initially(j).x <= s[i].x)
                && s.exists(|j| s[i].x <= s.initially(j).x)
                && s[i].decision.is_none_or(|d| {
                    s.exists(|j| s.initially(j).x <= d) && s.exists(|j| d <= s.initially(j).x)
                })
        })
    }
    /// Every process hears the majority that `ready` waits for.
    #[liveness]
    pub fn rounds_end(ho: &HeardOf<Self>) -> bool {
        2 * ho.min_len() > ho.n()
    }
    /// The round in which values get near enough. Every run has one, after as many rounds as the
    /// range can be halved.
    #[liveness]
    pub fn last_round(s: &System<Self>, _ho: &HeardOf<Self>) -> bool {
        s.forall(|i| s[i].width <= 2 * s.parameters().epsilon)
    }
    /// Everybody has decided.
    #[progress(stage = 1)]
    pub fn all_decided(s: &System<Self>) -> bool {
        s.forall(|i| s[i].decision.is_some())
    }
}
