//! The heard-of sets of a run with Byzantine or value faults, and the rounds of its absent
//! processes.
//!
//! A correct process is *absent* from the rounds after its recording, because it has finished,
//! crashed or fallen behind. It is not faulty. In the model it hears the same as a process that
//! recorded the round, its *stand-in*, and no recorded process hears it.
//!
//! Example: p0 decides in round 2 and waits. p1 and p2 decide in round 5 with the help of the
//! faulty p3. In the model p0 executes the rounds 3 to 5 with the mailboxes of p1.

use super::forged::Forged;
use super::step::context;
use super::{Oracle, Recording, Run};
use crate::task::is_true;
use heardof_core::process::{Faults, Process, Round, RoundVisitor, Rounds};
use heardof_core::spec::{Spec, Specified};
use heardof_core::trace::{Mismatch, What};
use heardof_core::value::decode_all;
use heardof_core::{Mailbox, Outbox, Pid, Set, System};

impl<P: Specified> Oracle<P> {
    /// The processes that count as Byzantine. A crashed process violates an assumption such as
    /// synchrony unless it counts, so it does if the bound allows. `#[initial]` was evaluated with
    /// the faulty members alone, and rules that out.
    pub(crate) fn byzantine(
        &self,
        parameters: &P::Parameters,
        faulty: &Set<Pid>,
        alive: &[bool],
    ) -> Set<Pid> {
        let with_crashed: Set<Pid> =
            Pid::all(alive.len()).filter(|p| !alive[p.index()] || faulty.contains(p)).collect();
        let is_needed = !self.enforces && !self.safety.is_empty() && !self.has_initial;
        let is_allowed = matches!(P::faults(parameters), Faults::Byzantine { at_most } if with_crashed.len() <= at_most);
        if is_needed && is_allowed { with_crashed } else { faulty.clone() }
    }
}

impl<P: Specified> Run<'_, P> {
    /// Sets the heard-of sets of all correct processes that have not halted. A correct process that
    /// sent nothing counts as heard.
    pub(super) fn hear_with_faults(&mut self, round: usize) {
        let silent = self.silent(true);
        self.hear(round, &silent);
        let Run { heard: [Some(heard), _], system, recordings, forged, .. } = self else { return };
        let data = heard.data_mut();
        data.byzantine.clone_from(&forged.byzantine);
        for (p, safe) in Pid::all(system.n()).zip(&mut data.safe) {
            safe.retain(|q| !forged.byzantine.contains(q) && forged.get(round, p, *q).is_none());
        }
        data.active = system.set(|p| !system[p].halted());
        let Some(stand_in) = stand_in(recordings, round) else { return };
        let (heard, safe) =
            (data.heard[stand_in.index()].clone(), data.safe[stand_in.index()].clone());
        for p in Pid::all(system.n()) {
            if !data.active.contains(&p) {
                (data.heard[p.index()], data.safe[p.index()]) = (Set::new(), Set::new());
            } else if recordings[p.index()].rounds.len() <= round {
                (data.heard[p.index()], data.safe[p.index()]) = (heard.clone(), safe.clone());
            }
        }
    }

    /// For each process, the processes that sent it nothing in the next round. Hearing them changes
    /// nothing. A process that entered the round and did not complete it is included if
    /// `with_unfinished`.
    pub(super) fn silent(&self, with_unfinished: bool) -> Vec<Vec<Pid>> {
        P::Rounds::visit(
            self.system.round() % P::Rounds::len(),
            &mut Default::default(),
            Silent { run: self, with_unfinished },
        )
    }

    /// The lost message that a violated predicate needed, if the network was timely. The node is to
    /// blame for that.
    pub(super) fn untimely(&mut self, predicate: &Spec<P>, round: usize) -> Option<Mismatch> {
        let recorded = self.heard[0].clone().filter(|_| self.forged.is_timely)?;
        let data = self.heard[0].as_mut()?.data_mut();
        let acting = data.active.filter(|p| self.recordings[p.index()].rounds.len() > round);
        let mut pairs = acting.iter().flat_map(|p| acting.iter().map(move |q| (*p, *q)));
        let (p, q) = pairs.find(|(p, q)| !data.heard[p.index()].contains(q))?;
        data.heard.iter_mut().chain(&mut data.safe).for_each(|set| *set = set.union(&acting));
        let would_hold = self.holds(predicate);
        self.heard[0] = Some(recorded);
        let expected = format!(
            "a message, because `{}` is assumed and the network was timely",
            predicate.name
        );
        would_hold.then(|| Mismatch {
            process: p,
            round,
            what: What::Message(q),
            expected,
            found: "none".into(),
        })
    }

    /// The states of the absent processes after the next round. `None` if the algorithm panics: no
    /// node has executed these steps.
    pub(super) fn continued(&mut self) -> Option<Vec<(Pid, P)>> {
        let Run { heard: [Some(heard), _], system, recordings, forged, .. } = self else {
            return None;
        };
        let (round, data, mut states) = (system.round(), &*heard.data_mut(), vec![]);
        let stand_in = stand_in(recordings, round)?;
        let absent = data.active.iter().filter(|p| recordings[p.index()].rounds.len() <= round);
        let has_results = is_true(|| {
            for p in absent {
                let step = Continue {
                    system,
                    recordings,
                    forged,
                    process: *p,
                    stand_in,
                    heard: &data.heard[p.index()],
                };
                states.push((
                    *p,
                    P::Rounds::visit(round % P::Rounds::len(), &mut Default::default(), step),
                ));
            }
            true
        });
        has_results.then_some(states)
    }
}

fn stand_in(recordings: &[Recording], round: usize) -> Option<Pid> {
    Pid::all(recordings.len()).find(|p| recordings[p.index()].rounds.len() > round)
}

fn outbox<P: Process, R: Round<P>>(
    system: &System<P>,
    recordings: &[Recording],
    sender: Pid,
) -> Outbox<R::Message> {
    R::send(
        &system.states()[sender.index()],
        &context::<P>(recordings, system.parameters(), system.round(), sender),
    )
}

struct Silent<'a, 'b, P: Process> {
    run: &'a Run<'b, P>,
    with_unfinished: bool,
}

impl<P: Process> RoundVisitor<P> for Silent<'_, '_, P> {
    type Output = Vec<Vec<Pid>>;
    fn visit<R: Round<P>>(self, _: &mut Mailbox<R::Message>) -> Self::Output {
        let Run { system, recordings, forged, .. } = self.run;
        let mut silent = vec![vec![]; recordings.len()];
        let has_entered = |q: &Pid| {
            recordings[q.index()].rounds.len() + usize::from(self.with_unfinished) > system.round()
        };
        for q in
            Pid::all(recordings.len()).filter(|q| !forged.byzantine.contains(q)).filter(has_entered)
        {
            // A recording may end in a panic of `send`.
            is_true(|| {
                if system[q].halted() {
                    return false;
                }
                let outbox = outbox::<P, R>(system, recordings, q);
                Pid::all(recordings.len())
                    .filter(|p| outbox.message_to(*p).is_none())
                    .for_each(|p| silent[p.index()].push(q));
                true
            });
        }
        silent
    }
}

/// A round of an absent process.
struct Continue<'a, P: Process> {
    system: &'a System<P>,
    recordings: &'a [Recording],
    forged: &'a Forged,
    process: Pid,
    stand_in: Pid,
    heard: &'a Set<Pid>,
}

impl<P: Process> RoundVisitor<P> for Continue<'_, P> {
    type Output = P;
    fn visit<R: Round<P>>(self, mailbox: &mut Mailbox<R::Message>) -> P {
        let Continue { system, recordings, forged, process, stand_in, heard } = self;
        for q in heard.iter().copied() {
            let message = match forged.get(system.round(), stand_in, q) {
                Some(bytes) => decode_all(bytes).ok(),
                None if forged.faulty.contains(&q) => None,
                None => outbox::<P, R>(system, recordings, q).message_to(process).cloned(),
            };
            message.into_iter().for_each(|message| _ = mailbox.deliver(q, message));
        }
        let mut state = system[process].clone();
        R::update(
            &mut state,
            mailbox,
            &context::<P>(recordings, system.parameters(), system.round(), process),
        );
        state
    }
}
