//! The heard-of sets of a recorded round, as the predicates see them.
//!
//! A recording has only the senders of messages. The model may also count a process as heard that
//! has entered the round and sends nothing, because that changes no mailbox. For example, everybody
//! hears everybody in a round without loss in which only the coordinator sends.

use super::recorded::Recorded;
use super::{Depth, Execution, has_heard};
use crate::heard_of::HeardOfData;
use crate::ir::Speaks;
use crate::machine::{Moment, Subject};
use crate::{Pid, Set};

/// Which silent senders count as heard. A predicate may also forbid to hear a process, such as one
/// that was missed earlier, so these are tried in turn.
#[derive(Clone, Copy)]
enum Silent {
    All,
    /// Those that everybody has heard in all earlier rounds.
    InKernel,
    /// Those of the kernel whose messages of this round were all heard.
    Unmissed,
    Nobody,
}

/// A process that has entered the round, and what the others have recorded of it.
struct Sender {
    id: Pid,
    /// The processes to which it sends nothing.
    unaddressed: Vec<Pid>,
    /// One of its messages is lost.
    is_missed: bool,
}

impl Execution<'_> {
    /// The heard-of sets of the next round that satisfy the safety predicates. If there are none,
    /// the largest, and the predicates that these violate.
    pub(super) fn explain(
        &mut self,
        recorded: &Recorded<'_>,
        moments: &[Moment<'_>],
    ) -> (HeardOfData, Vec<usize>) {
        // A continuation without predicates can do with any sets.
        let is_read = self.setup.depth == Depth::Predicates || !self.safety.is_empty();
        let senders = if is_read { self.senders(recorded, moments) } else { vec![] };

        let largest = self.with_silent(recorded, &senders, Silent::All);
        let violated = self.violated_by(&largest);
        if violated.is_empty() {
            return (largest, violated);
        }

        let kinds = [Silent::All, Silent::InKernel, Silent::Unmissed, Silent::Nobody].into_iter();
        let mut candidates = kinds.map(|silent| self.with_silent(recorded, &senders, silent));
        let allowed = candidates.find(|sets| self.is_allowed(sets));
        allowed.map_or((largest, violated), |sets| (sets, vec![]))
    }

    /// Whether the safety predicates allow these sets. A process whose recording ends in this round
    /// need not have crashed: the round may also be allowed if that process completes it.
    fn is_allowed(&self, sets: &HeardOfData) -> bool {
        let is_last = |p: &Pid| self.is_running(*p) && self.recorded_rounds(*p) == Some(self.round);
        let ending = Vec::from_iter(Pid::all(self.n()).filter(is_last));

        let holds = |sets: &HeardOfData| self.violated_by(sets).is_empty();
        holds(sets)
            || !ending.is_empty() && self.completed(sets, &ending).is_some_and(|it| holds(&it))
    }

    fn senders(&mut self, recorded: &Recorded<'_>, moments: &[Moment<'_>]) -> Vec<Sender> {
        let mut senders = vec![];
        for at in moments {
            let has_entered = self.recorded_rounds(at.id).is_some_and(|count| count >= at.round);
            if !has_entered || !self.is_running(at.id) {
                continue;
            }

            // A recording may end in a panic of `send`. A coin that is read only here need not be in
            // the recording, so this gets a copy of the context.
            let Ok(receivers) = self.model.receivers(self.place(), &at.clone()) else { continue };
            let mut sender = Sender { id: at.id, unaddressed: vec![], is_missed: false };
            for (p, record) in recorded.records().filter(|(p, _)| self.is_running(*p)) {
                if receivers.contains(&p) {
                    sender.is_missed |= !has_heard(record, at.id);
                } else if !recorded.is_forged(at.id, p) {
                    sender.unaddressed.push(p);
                }
            }
            senders.push(sender);
        }
        senders
    }

    fn with_silent(
        &self,
        recorded: &Recorded<'_>,
        senders: &[Sender],
        silent: Silent,
    ) -> HeardOfData {
        let mut heard = vec![Set::new(); self.n()];
        for (p, record) in recorded.records().filter(|(p, _)| self.is_running(*p)) {
            let senders = record.heard.iter().map(|(q, _)| *q);
            heard[p.index()]
                .refill(senders.filter(|q| self.may_send(*q) || recorded.is_forged(*q, p)));
        }

        let counts = |sender: &&Sender| match silent {
            Silent::All => true,
            Silent::InKernel => self.kernel.contains(&sender.id),
            Silent::Unmissed => self.kernel.contains(&sender.id) && !sender.is_missed,
            Silent::Nobody => false,
        };
        for Sender { id, unaddressed, .. } in senders.iter().filter(counts) {
            unaddressed.iter().for_each(|p| heard[p.index()].insert(*id));
        }

        let safe = |(p, heard): (Pid, &Set<Pid>)| {
            heard.filter(|q| self.is_running(*q) && !recorded.is_forged(*q, p))
        };
        HeardOfData {
            safe: Pid::all(self.n()).zip(&heard).map(safe).collect(),
            heard,
            coins: recorded.coins.clone(),
            active: recorded.records().map(|(p, _)| p).filter(|p| self.is_running(*p)).collect(),
            byzantine: self.setup.byzantine.clone(),
            round: self.round,
            kernel_before: self.kernel.clone(),
            parameters: self.setup.parameters.clone(),
        }
    }

    /// The safety predicates that are false for these sets of the next round.
    pub fn violated_by(&self, sets: &HeardOfData) -> Vec<usize> {
        let is_violated = |spec: &usize| {
            self.can_evaluate(*spec) && !self.allows(*spec, self.before.as_ref(), sets)
        };
        self.safety.iter().copied().filter(is_violated).collect()
    }

    /// Whether a predicate has a value in the next round.
    pub(in crate::trace) fn can_evaluate(&self, spec: usize) -> bool {
        match self.setup.machine.algorithm().specs[spec].speaks {
            Speaks::StateHeard => self.has_all_states,
            Speaks::HeardTwice => self.before.is_some(),
            _ => true,
        }
    }

    /// Whether a predicate holds of the next round, or needs the round `before` and there is none. One
    /// that panics does not hold.
    fn allows(&self, spec: usize, before: Option<&HeardOfData>, now: &HeardOfData) -> bool {
        let machine = self.setup.machine;
        match machine.algorithm().specs[spec].speaks {
            Speaks::StateHeard => self.model.allows(spec, now) == Ok(true),
            speaks => Subject::of_round(speaks, None, before, now)
                .is_none_or(|subject| machine.holds(spec, subject) == Ok(true)),
        }
    }

    /// The `recorded` sets, with sets for the `absent` processes that the safety predicates allow.
    pub(super) fn completed(&self, recorded: &HeardOfData, absent: &[Pid]) -> Option<HeardOfData> {
        let running: Set<Pid> = recorded.active.iter().chain(absent).copied().collect();
        let with = |set: &Set<Pid>, hears_itself: bool| {
            let mut sets = HeardOfData { active: running.clone(), ..recorded.clone() };
            for p in absent {
                let heard: Set<Pid> =
                    set.iter().copied().chain(hears_itself.then_some(*p)).collect();
                sets.safe[p.index()] = heard.filter(|q| self.is_running(*q));
                sets.heard[p.index()] = heard;
            }
            sets
        };
        let is_allowed = |sets: &HeardOfData| {
            self.safety.iter().all(|spec| self.allows(*spec, self.completed_before.as_ref(), sets))
        };

        // The kernel stays the recorded one, because each candidate contains a recorded set.
        let others = recorded.active.iter().map(|p| &recorded.heard[p.index()]);
        let like_others = others.flat_map(|set| [(set, false), (set, true)]);
        let candidates = like_others.chain([(&running, false)]);
        candidates.map(|(set, hears_itself)| with(set, hears_itself)).find(is_allowed)
    }
}
