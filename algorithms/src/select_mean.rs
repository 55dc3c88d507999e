//! Approximate agreement among Byzantine processes.

use heardof::prelude::*;

/// Where values are, and how many processes may be faulty.
#[derive(Data)]
pub struct Range {
    /// Values are 0, 1, .., up to this one.
    pub largest: usize,
    /// At most so many processes do not follow the text: f.
    pub f: usize,
}

/// The asynchronous algorithm of [Dolev, Lynch, Pinter, Stark, Weihl, Reaching approximate
/// agreement in the presence of faults, JACM 1986, section 5]: of what it hears everybody leaves
/// out the f smallest and the f largest, and goes to the mean of every 2f-th of the others. In
/// every round the range of the values is divided by as many as are taken.
#[derive(State)]
#[parameters(Range)]
pub struct SelectMean {
    /// The value.
    pub x: usize,
    /// Values differ by at most so much: known to all, whatever they hear.
    pub width: usize,
    /// The decision.
    #[output]
    pub decision: Option<usize>,
}

#[process]
impl Process for SelectMean {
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
    fn faults(p: &Range) -> Faults {
        Faults::Byzantine { at_most: p.f }
    }
}

/// Values go to all.
pub struct Exchange;

#[round]
impl Round<SelectMean> for Exchange {
    type Message = usize;
    fn send(p: &SelectMean, _ctx: &Context<Range>) -> Outbox<usize> {
        broadcast(p.x)
    }
    /// As many are taken as n − f messages have for sure, so that all take the same number.
    fn update(p: &mut SelectMean, mailbox: &Mailbox<usize>, ctx: &Context<Range>) {
        let f = ctx.parameters().f;
        let step = if f == 0 { 1 } else { 2 * f };
        let taken = (ctx.n() - 3 * f - 1) / step + 1;
        if let Some(mean) = mailbox.mean_ranked(f, step, taken) {
            p.x = mean;
        }
        p.width -= p.width * (taken - 1) / taken;
        if p.decision.is_none() && p.width <= 1 {
            p.decision = Some(p.x);
        }
    }
    fn ready(_p: &SelectMean, mailbox: &Mailbox<usize>, ctx: &Context<Range>) -> Progress {
        if mailbox.len() + ctx.parameters().f >= ctx.n() {
            Progress::GoAhead
        } else {
            Progress::Block
        }
    }
}

#[pure]
impl ApproximateAgreement for SelectMean {
    /// Whole numbers come no closer.
    fn epsilon(_: &Range) -> usize {
        1
    }
    fn proposal(&self) -> usize {
        self.x
    }
    fn decision(&self) -> Option<usize> {
        self.decision
    }
}

#[spec(ApproximateAgreement)]
impl SelectMean {
    /// More than five times as many processes as may be faulty, and another one to come near to.
    #[resilience]
    pub fn enough(n: usize, range: &Range) -> bool {
        n > 5 * range.f && n > 1
    }
    /// Everybody hears all but f.
    #[safety]
    pub fn all_but_f(ho: &HeardOf<Self>) -> bool {
        ho.forall(|p| ho.of(p).len() + ho.parameters().f >= ho.n())
    }
    /// All know the same width, and values differ by no more.
    #[invariant]
    pub fn near(s: &System<Self>) -> bool {
        s.forall_pairs(|i, j| s[i].width == s[j].width && s[i].x <= s[j].x + s[j].width)
    }
    /// The round in which values get near enough. Every run has one, after as many rounds as the
    /// range can be divided.
    #[liveness]
    pub fn last_round(s: &System<Self>, _ho: &HeardOf<Self>) -> bool {
        s.forall(|i| s[i].width <= 2)
    }
    /// Everybody has decided.
    #[progress(stage = 1)]
    pub fn all_decided(s: &System<Self>) -> bool {
        s.forall(|i| s[i].decision.is_some())
    }
}
