//! How `heardof-log` ends a segment without the help of its algorithm. This is a model of that code,
//! and no algorithm to deploy.
//! - The algorithm of the segment is abstract. By prefix agreement, a length stands for the entries.
//! - A ballot is a phase, as in LastVoting. A member ignores a ballot below its promise, which is a
//!   lost message here. Only the news of a chosen outcome outlives its ballot.
//! - A member stores its state before it sends a message, so a restart changes nothing.
//! - A phase commits and copies at most one entry. Phases without a ballot stand for a batch.
//! - Lost disks, changes of members, and the next segment are not modelled.

use heardof::prelude::*;

/// What a ballot proposes.
#[derive(Data, Copy)]
pub enum Outcome {
    /// The members resume the algorithm. A later ballot may replace this outcome, even if chosen.
    Cancel,
    /// The segment ends after this number of entries.
    End(usize),
}

/// The reply of a member that has promised a ballot.
#[derive(Data)]
pub struct Promise {
    /// The last ballot in which it has accepted an outcome.
    pub voted: Option<Phase>,
    /// That outcome.
    pub accepted: Outcome,
    /// Its number of entries, if it is frozen.
    pub length: Option<usize>,
}

/// The forced seal: all members freeze at one length, and Paxos chooses between that end and a
/// cancellation. A majority suffices to cancel, or to complete an end that was proposed.
#[derive(State)]
pub struct ForcedSeal {
    /// The committed entries that a restart finds on this disk.
    #[output]
    pub durable: usize,
    /// The algorithm takes no step at this member.
    pub is_frozen: bool,
    /// The highest ballot that the member has promised or accepted.
    pub promised: Option<Phase>,
    /// The last ballot in which it has accepted an outcome.
    pub voted: Option<Phase>,
    /// That outcome; `Cancel` before the first.
    pub accepted: Outcome,
    /// What the coordinator proposes in this ballot.
    pub proposal: Option<Outcome>,
    /// The last ballot of this coordinator that has chosen `Cancel`.
    pub cancelled: Option<Phase>,
    /// The decided length of the segment.
    pub end: Option<usize>,
    /// The entries that clients have seen at this member.
    #[ghost]
    pub answered: usize,
    /// The entries that a read has found in the last round.
    #[ghost]
    pub read: Option<usize>,
}

#[process]
impl Process for ForcedSeal {
    type Input = ();
    type Rounds = (Run, Share, Prepare, Report, Propose, Acknowledge, Learn);
    const TRANSFERABLE: bool = false; // Each process has its own disk.
    fn init(_input: (), _ctx: &Context) -> Self {
        Self {
            durable: 0,
            is_frozen: false,
            promised: None,
            voted: None,
            accepted: Outcome::Cancel,
            proposal: None,
            cancelled: None,
            end: None,
            answered: 0,
            read: None,
        }
    }
    fn coordinator(phase: Phase, n: usize, _parameters: &()) -> Pid {
        phase.any_process(n)
    }
}

/// The algorithm may commit an entry at a member that is not frozen.
pub struct Run;
/// A member answers what is durable at any member, and may copy it. A read asks all members.
pub struct Share;
/// Members promise the ballot. Any member may freeze, also one that does not hear of it.
pub struct Prepare;
/// They report to the coordinator, which selects an outcome.
pub struct Report;
/// Members accept that outcome.
pub struct Propose;
/// The outcome is chosen if a majority has accepted it.
pub struct Acknowledge;
/// Members learn outcomes that were chosen in this ballot or in any earlier one.
pub struct Learn;

#[round]
impl Round<ForcedSeal> for Run {
    type Message = ();
    fn send(_p: &ForcedSeal, _ctx: &Context) -> Outbox<()> {
        silent()
    }
    fn update(p: &mut ForcedSeal, _mailbox: &Mailbox<()>, ctx: &Context) {
        if !p.is_frozen && ctx.coin() {
            p.durable += 1;
        }
    }
}

#[round]
impl Round<ForcedSeal> for Share {
    type Message = usize;
    fn send(p: &ForcedSeal, _ctx: &Context) -> Outbox<usize> {
        broadcast(p.durable)
    }
    fn update(p: &mut ForcedSeal, lengths: &Mailbox<usize>, ctx: &Context) {
        let Some(&longest) = lengths.max() else { return };
        p.answered = p.answered.max(longest);

        if lengths.len() == ctx.n() {
            p.read = Some(longest);
        }
        if p.durable < longest && ctx.coin() {
            p.durable += 1;
        }
    }
}

#[round]
impl Round<ForcedSeal> for Prepare {
    type Message = ();
    fn send(_p: &ForcedSeal, ctx: &Context) -> Outbox<()> {
        if ctx.is_coordinator() { broadcast(()) } else { silent() }
    }
    fn update(p: &mut ForcedSeal, mailbox: &Mailbox<()>, ctx: &Context) {
        p.read = None;
        p.is_frozen |= ctx.coin();
        if mailbox.from(ctx.coordinator()).is_some() {
            p.promised = Some(ctx.phase());
        }
    }
}

#[round]
impl Round<ForcedSeal> for Report {
    type Message = Promise;
    fn send(p: &ForcedSeal, ctx: &Context) -> Outbox<Promise> {
        if p.promised == Some(ctx.phase()) {
            let length = if p.is_frozen { Some(p.durable) } else { None };
            to(ctx.coordinator(), Promise { voted: p.voted, accepted: p.accepted, length })
        } else {
            silent()
        }
    }
    fn update(p: &mut ForcedSeal, reports: &Mailbox<Promise>, ctx: &Context) {
        if !ctx.is_coordinator() || 2 * reports.len() <= ctx.n() {
            return;
        }
        let Some(latest) = reports.max_by_key(|report| report.voted) else { return };

        if latest.accepted != Outcome::Cancel {
            p.proposal = Some(latest.accepted);
        } else if let Some(length) = latest.length
            && reports.len() == ctx.n()
            && reports.all(|report| report.length == Some(length))
            && ctx.coin()
        {
            p.proposal = Some(Outcome::End(length));
        } else {
            p.proposal = Some(Outcome::Cancel);
        }
    }
}

#[round]
impl Round<ForcedSeal> for Propose {
    type Message = Outcome;
    fn send(p: &ForcedSeal, _ctx: &Context) -> Outbox<Outcome> {
        broadcast_some(&p.proposal)
    }
    fn update(p: &mut ForcedSeal, mailbox: &Mailbox<Outcome>, ctx: &Context) {
        if let Some(&outcome) = mailbox.from(ctx.coordinator()) {
            p.promised = Some(ctx.phase());
            p.voted = Some(ctx.phase());
            p.accepted = outcome;
        }
    }
}

#[round]
impl Round<ForcedSeal> for Acknowledge {
    type Message = ();
    fn send(p: &ForcedSeal, ctx: &Context) -> Outbox<()> {
        if p.voted == Some(ctx.phase()) { to(ctx.coordinator(), ()) } else { silent() }
    }
    fn update(p: &mut ForcedSeal, mailbox: &Mailbox<()>, ctx: &Context) {
        if 2 * mailbox.len() > ctx.n() {
            match p.proposal {
                Some(Outcome::End(length)) => p.end = Some(length),
                Some(Outcome::Cancel) => p.cancelled = Some(ctx.phase()),
                None => {}
            }
        }
        p.proposal = None;
    }
}

#[round]
impl Round<ForcedSeal> for Learn {
    type Message = (Option<usize>, Option<Phase>);
    fn send(p: &ForcedSeal, _ctx: &Context) -> Outbox<Self::Message> {
        broadcast((p.end, p.cancelled))
    }
    fn update(p: &mut ForcedSeal, mailbox: &Mailbox<Self::Message>, _ctx: &Context) {
        if let Some((end, _)) = mailbox.pick(|(end, _)| end.is_some()) {
            p.end = *end;
        }
        if mailbox.any(|(_, cancelled)| cancelled.is_some() && *cancelled >= p.promised) {
            p.is_frozen = false;
        }
    }
}

#[spec]
impl ForcedSeal {
    /// No end is below an entry that any member has answered, before or after the decision.
    #[property]
    pub fn keeps_answers(s: &System<Self>) -> bool {
        s.forall_pairs(|i, j| s[i].end.is_none_or(|end| s[j].answered <= end))
    }
    /// All members that end the segment do so at the same length.
    #[property]
    pub fn agreement(s: &System<Self>) -> bool {
        s.forall_pairs(|i, j| s[i].end.is_none() || s[j].end.is_none() || s[i].end == s[j].end)
    }
    /// A member never changes its end.
    #[property]
    pub fn irrevocability(old: &System<Self>, new: &System<Self>) -> bool {
        old.forall(|i| old[i].end.is_none() || new[i].end == old[i].end)
    }
    /// Every disk has exactly the entries before the end. So no particular member is needed later.
    #[property]
    pub fn end_is_on_every_disk(s: &System<Self>) -> bool {
        s.forall_pairs(|i, j| s[i].end.is_none_or(|end| s[j].durable == end))
    }
    /// A read that asks all members for their lengths finds every entry that was answered.
    #[property]
    pub fn reads_miss_nothing(s: &System<Self>) -> bool {
        s.forall_pairs(|i, j| s[i].read.is_none_or(|read| s[j].answered <= read))
    }

    /// All members are frozen at this length, and no chosen `Cancel` can unfreeze one.
    pub fn is_sealed(s: &System<Self>, length: usize) -> bool {
        s.forall(|i| s[i].is_frozen && s[i].durable == length)
            && s.forall_pairs(|i, j| s[j].cancelled < s[i].promised)
    }
    /// A majority has voted after member `i`, so no coordinator selects what `i` has accepted.
    pub fn is_superseded(s: &System<Self>, i: Pid) -> bool {
        2 * s.count(|j| s[j].voted > s[i].voted) > s.n()
    }

    /// Every answered entry is on some disk.
    #[invariant(always)]
    pub fn answers_are_durable(s: &System<Self>) -> bool {
        s.forall(|i| s.exists(|j| s[i].answered <= s[j].durable))
    }
    /// An accepted end stays valid for as long as a coordinator can select it.
    #[invariant(always)]
    pub fn accepted_end_is_sealed(s: &System<Self>) -> bool {
        s.forall(|i| match s[i].accepted {
            Outcome::End(length) => Self::is_sealed(s, length) || Self::is_superseded(s, i),
            Outcome::Cancel => true,
        })
    }
    /// A proposed end is valid.
    #[invariant(before(Propose, Acknowledge))]
    pub fn proposed_end_is_sealed(s: &System<Self>) -> bool {
        match s[s.coordinator()].proposal {
            Some(Outcome::End(length)) => Self::is_sealed(s, length),
            _ => true,
        }
    }
    /// A decided end is valid.
    #[invariant(always)]
    pub fn decided_end_is_sealed(s: &System<Self>) -> bool {
        s.forall(|i| s[i].end.is_none_or(|end| Self::is_sealed(s, end)))
    }
    /// After a decision, no coordinator is free to cancel.
    #[invariant(always)]
    pub fn end_is_final(s: &System<Self>) -> bool {
        s.forall(|i| s[i].end.is_none())
            || s.forall(|i| {
                s[i].proposal != Some(Outcome::Cancel)
                    && implies(s[i].accepted == Outcome::Cancel, Self::is_superseded(s, i))
            })
    }
    /// No member knows a later ballot than this one.
    #[invariant(always)]
    pub fn no_later_ballot(s: &System<Self>) -> bool {
        s.forall(|i| s[i].promised <= Some(s.phase()) && s[i].voted <= Some(s.phase()))
    }
    /// No member has voted in this ballot yet.
    #[invariant(before(Run, Share, Prepare, Report, Propose))]
    pub fn no_vote_yet(s: &System<Self>) -> bool {
        s.forall(|i| s[i].voted < Some(s.phase()) && s[i].cancelled < Some(s.phase()))
    }
    /// A member that has voted in this ballot has accepted the proposal.
    #[invariant(before(Acknowledge))]
    pub fn adopted(s: &System<Self>) -> bool {
        s.forall(|i| {
            implies(
                s[i].voted == Some(s.phase()),
                s[s.coordinator()].proposal == Some(s[i].accepted),
            )
        })
    }
    /// No later ballot has been cancelled.
    #[invariant(before(Acknowledge, Learn))]
    pub fn no_later_cancel(s: &System<Self>) -> bool {
        s.forall(|i| s[i].cancelled <= Some(s.phase()))
    }
    /// Only the coordinator proposes.
    #[invariant(before(Propose, Acknowledge))]
    pub fn one_proposer(s: &System<Self>) -> bool {
        s.forall(|i| implies(s[i].proposal.is_some(), i == s.coordinator()))
    }
    /// A proposal ends with its ballot.
    #[invariant(before(Run, Share, Prepare, Report, Learn))]
    pub fn no_proposal(s: &System<Self>) -> bool {
        s.forall(|i| s[i].proposal.is_none())
    }
    /// A read has found the longest log.
    #[invariant(before(Prepare))]
    pub fn read_is_longest(s: &System<Self>) -> bool {
        s.forall_pairs(|i, j| s[i].read.is_none_or(|read| s[j].durable <= read))
    }
    /// A read lasts for one round.
    #[invariant(before(Run, Share, Report, Propose, Acknowledge, Learn))]
    pub fn no_read(s: &System<Self>) -> bool {
        s.forall(|i| s[i].read.is_none())
    }

    /// A majority hears the coordinator.
    #[liveness(eventually_always, rounds(Prepare, Propose, Learn))]
    pub fn majority_hears_coordinator(ho: &HeardOf<Self>) -> bool {
        2 * ho.count(|i| ho.of(i).contains(&ho.coordinator())) > ho.n()
    }
    /// The coordinator hears a majority of the members, among those that have heard it.
    #[liveness(eventually_always, rounds(Report))]
    pub fn majority_reports(s: &System<Self>, ho: &HeardOf<Self>) -> bool {
        let heard = ho.of(ho.coordinator());
        2 * s.count(|i| heard.contains(&i) && s[i].promised == Some(s.phase())) > s.n()
    }
    /// The same holds for the acknowledgements.
    #[liveness(eventually_always, rounds(Acknowledge))]
    pub fn majority_acknowledges(s: &System<Self>, ho: &HeardOf<Self>) -> bool {
        let heard = ho.of(ho.coordinator());
        2 * s.count(|i| heard.contains(&i) && s[i].voted == Some(s.phase())) > s.n()
    }
    /// The coordinator has a proposal.
    #[progress(stage = 1, before(Propose, Acknowledge))]
    pub fn proposed(s: &System<Self>) -> bool {
        s[s.coordinator()].proposal.is_some()
    }
    /// It knows a chosen outcome that no member can ignore.
    #[progress(stage = 1, before(Learn))]
    pub fn chosen(s: &System<Self>) -> bool {
        let coordinator = &s[s.coordinator()];
        coordinator.end.is_some() || coordinator.cancelled == Some(s.phase())
    }
    /// An attempt never stops a majority: its members end the segment or resume the algorithm.
    #[progress(stage = 1)]
    pub fn majority_goes_on(s: &System<Self>) -> bool {
        2 * s.count(|i| s[i].end.is_some() || !s[i].is_frozen) > s.n()
    }

    /// A segment ends after a client has seen an entry.
    #[sometimes]
    pub fn ends_after_an_answer(s: &System<Self>) -> bool {
        s.exists(|i| s[i].end.is_some() && s[i].answered > 0)
    }
    /// A segment ends after an earlier attempt was cancelled.
    #[sometimes]
    pub fn ends_after_a_cancel(s: &System<Self>) -> bool {
        s.exists(|i| s[i].end.is_some() && s[i].cancelled.is_some())
    }
    /// A frozen member resumes.
    #[sometimes]
    pub fn resumes(old: &System<Self>, new: &System<Self>) -> bool {
        old.exists(|i| old[i].is_frozen && !new[i].is_frozen)
    }
}
