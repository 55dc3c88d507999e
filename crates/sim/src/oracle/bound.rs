//! Checks the proved bound on the number of good phases until all processes have decided.
//!
//! The proof counts phases whose heard-of sets satisfy the liveness predicates, and allows any phases between them. A run records its
//! heard-of sets, so its good phases can be counted under any faults. A process that has completed as many as the proof requires must have
//! decided. The count starts again after a phase that violates an `eventually_always` predicate.

use super::{Oracle, Recording, Run, context};
use heardof_core::ir::EVENTUALLY_ALWAYS;
use heardof_core::process::{Process, Round, RoundVisitor, Rounds};
use heardof_core::spec::Specified;
use heardof_core::{Mailbox, Pid};

/// The result of checking the bound in a run.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Bound {
    /// There were fewer good phases.
    Open,
    /// Every process that took part in all of them has decided.
    Kept,
    /// This process has not.
    Missed(Pid),
}

impl<P: Specified> Oracle<P> {
    /// Counts the good phases of an instance whose recordings replay and satisfy the safety predicates. A process that has retired, crashed
    /// or never joined gets the heard-of set of another process, and no process hears it.
    pub fn bound(&self, inputs: &[P::Input], parameters: &P::Parameters, recordings: &[Recording]) -> Bound {
        if self.stages == 0 {
            return Bound::Open;
        }
        let mut run = self.start(inputs, parameters, recordings, &[]);
        let (names, mut boxes, mut reached) = (P::Rounds::names(), Default::default(), 0);
        let phases = recordings.iter().map(|recording| recording.rounds.len()).max().unwrap_or(0) / P::Rounds::len();
        for phase in 0..phases {
            let (mut good, mut keeps_stage) = (true, true);
            for (k, name) in names.iter().enumerate() {
                let silent = P::Rounds::visit(k, &mut boxes, Silent(&run));
                run.hear(phase * P::Rounds::len() + k, &silent);
                run.hears_in_absence();
                let is_good_for =
                    |stage| self.liveness.iter().all(|predicate| !predicate.kind.constrains(stage, name) || run.holds(predicate));
                good &= is_good_for(reached + 1);
                keeps_stage &= is_good_for(EVENTUALLY_ALWAYS);
                if run.round(&mut boxes).is_err() {
                    return Bound::Open;
                }
            }
            reached = if keeps_stage { reached + usize::from(good) } else { 0 };
            if good && reached == self.stages {
                let there = |p: &Pid| recordings[p.index()].rounds.len() >= (phase + 1) * P::Rounds::len();
                let late = Pid::all(inputs.len()).filter(there).find(|p| !run.system[*p].settled());
                return late.map_or(Bound::Kept, Bound::Missed);
            }
        }
        Bound::Open
    }
}

impl<P: Specified> Run<'_, P> {
    /// Predicates range over all processes, so absent ones need a heard-of set too.
    fn hears_in_absence(&mut self) {
        let [Some(heard), _] = &mut self.heard else { return };
        let data = heard.data_mut();
        let Some(here) = data.active.iter().next().copied() else { return };
        for p in Pid::all(data.heard.len()).filter(|p| !data.active.contains(p)).collect::<Vec<_>>() {
            data.heard[p.index()] = data.heard[here.index()].clone();
            data.safe[p.index()] = data.safe[here.index()].clone();
        }
        data.active.refill(Pid::all(data.heard.len()));
    }
}

/// For each process, the processes that executed the round and sent it nothing. Hearing them changes nothing, so they count as heard.
struct Silent<'a, 'b, P: Process>(&'a Run<'b, P>);

impl<P: Specified> RoundVisitor<P> for Silent<'_, '_, P> {
    type Output = Vec<Vec<Pid>>;
    fn visit<R: Round<P>>(self, _: &mut Mailbox<R::Message>) -> Self::Output {
        let Run { system, recordings, parameters, .. } = self.0;
        let (round, mut silent) = (system.round(), vec![vec![]; recordings.len()]);
        for q in Pid::all(recordings.len()).filter(|q| recordings[q.index()].rounds.len() > round) {
            let outbox = R::send(&system[q], &context::<P>(recordings, parameters, round, q));
            for p in Pid::all(recordings.len()).filter(|p| outbox.message_to(*p).is_none()) {
                silent[p.index()].push(q);
            }
        }
        silent
    }
}
