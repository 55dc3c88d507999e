//! Runs a workload on the lock-step model, where every message of a working link is heard. A stall
//! there is part of the algorithm's design, and no effect of timing or of earlier faults.
//!
//! Example: Raft's p1 cannot reach p0. While p0 commits in each of its terms, p1 is out of date in
//! each of its own.

use crate::chance::Chance;
use crate::conditions::Lasting;
use crate::task::is_true;
use crate::told::first;
use crate::workload::{Cluster, Workload};
use heardof_core::lockstep::{Choice, step};
use heardof_core::process::Rounds;
use heardof_core::{Pid, Process, System, Value};

/// A client gives up after this many phases for each member.
const PHASES_PER_MEMBER: usize = 16;

pub(crate) struct LockStep<P: Process> {
    system: System<P>,
    choice: Choice<P>,
    coins: Chance,
}

impl<P: Process> LockStep<P> {
    pub(crate) fn new(inputs: &[P::Input], parameters: &P::Parameters, lasting: &Lasting) -> Self {
        let n = inputs.len();
        let heard = |p| Pid::all(n).filter(|q| lasting.delay(q.index(), p).is_some()).collect();
        LockStep {
            system: System::start(first(inputs, parameters), parameters.clone()),
            choice: Choice::new((0..n).map(heard).collect()),
            coins: Chance::of(0, 9303),
        }
    }

    fn round(&mut self, workload: &Workload<'_>) {
        for (p, client) in workload.clients.iter().enumerate() {
            self.choice.coins[p] = self.coins.permille(500);
            self.choice.requests[p] =
                client.request(&[]).and_then(|(_, request)| P::Request::from_datum(&request));
        }

        self.system = step(&self.system, &self.choice);
        for (client, state) in workload.clients.iter().zip(self.system.states()) {
            client.report(&client.unreported(&|field, skip| state.heardof_output(field, skip)));
        }
    }
}

impl<P: Process> Cluster for LockStep<P> {
    fn wait(&mut self, workload: &Workload<'_>, is_done: &dyn Fn() -> bool) {
        let rounds = PHASES_PER_MEMBER * self.system.n() * P::Rounds::len();

        // A panic of the algorithm ends the wait, and so counts as a stall.
        is_true(|| {
            (0..rounds).take_while(|_| !is_done()).for_each(|_| self.round(workload));
            true
        });
    }

    fn kill(&mut self, member: usize) {
        for set in self.choice.heard.iter_mut().chain([&mut self.choice.acting]) {
            set.retain(|q| q.index() != member);
        }
    }
}
