//! How the operator changes the ordering: for example, by restarting one member at a time with a
//! program that lacks the running algorithm.

use super::TIMEOUT;
use super::world::{Crash, World};
use crate::ordering::{Ordering, Orderings};

/// A few entries, or some dozens.
const SEGMENT_BYTES: [u64; 3] = [1, 4000, 16_000];
/// How often the operator asks for an abandoned ordering.
const MAX_RETRIES: usize = 8;

impl World {
    /// Gives all hosts a program with one of these orderings, before they start.
    pub(super) fn use_orderings(&mut self, orderings: Vec<Ordering>) {
        self.orderings = orderings;
        if !self.orderings.is_empty() {
            let program = self.draw_program();
            self.hosts.iter().for_each(|host| _ = host.machine.orderings.replace(program.clone()));
        }
    }

    fn draw_program(&mut self) -> Orderings {
        let preferred = self.random.below(self.orderings.len() as u64) as usize;
        let program = Orderings {
            preferred: self.orderings[preferred].clone(),
            accepted: self.orderings.clone(),
            segment_bytes: self.random.pick(&SEGMENT_BYTES),
            allows_unproved: true,
            ..Orderings::default()
        };
        self.trace(format_args!("{program:?}"));
        program
    }

    /// Restarts all hosts with another program. The switch itself falls into the next fault.
    pub(super) fn change_ordering(&mut self, pending_removals: usize) {
        let members = self.members();
        let may_lose_one = members.len() >= 3 && pending_removals == 0;
        if !self.shape.has_disks && !may_lose_one {
            return;
        }

        let mut program = self.draw_program();
        let is_settled =
            |host| members.contains(&host) || self.oracle.borrow().removed.contains(&host);
        let links_one =
            may_lose_one && (0..self.hosts.len()).all(is_settled) && self.random.one_in(2);
        if links_one {
            self.await_preferred_ordering();
            program.accepted.clear();
        }
        self.count(if links_one {
            "rollouts without the old ordering"
        } else {
            "rollouts with both orderings"
        });

        // A rollout takes seconds, so the highest load would be most of the work of a run.
        let load = self.load;
        self.load = load.map(|pause| pause.max(TIMEOUT));
        for host in 0..self.hosts.len() {
            if links_one || !self.shape.has_disks {
                self.make_whole();
            }
            self.hosts[host].machine.orderings.replace(program.clone());
            if self.hosts[host].is_running() {
                let applied = self.hosts[host].view().applied;
                self.crash(host, Crash::Process);
                self.start(host);
                if links_one && members.contains(&host) {
                    // Until then it may vote in an earlier segment, and not know what it lacks.
                    let is_back = |world: &World| world.hosts[host].view().applied >= applied;
                    self.load = Some(TIMEOUT);
                    self.recover("a member does not catch up", is_back);
                }
                let pause = self.random.below(2 * TIMEOUT);
                self.run_for(pause);
            }
        }
        self.load = load;
    }

    pub(super) fn await_preferred_ordering(&mut self) {
        if self.orderings.is_empty() {
            return;
        }
        let preferred =
            self.hosts[0].machine.orderings.borrow().support(self.members().len()).preferred;
        let have_switched = |world: &World| {
            let has_switched = |host: usize| world.hosts[host].view().segment.ordering == preferred;
            world.members().into_iter().all(has_switched)
        };
        let have_abandoned = |world: &World| {
            world.members().into_iter().all(|host| world.hosts[host].view().has_abandoned)
        };

        for _ in 0..MAX_RETRIES {
            self.recover("the members do not switch to their ordering", |world| {
                world.is_whole() && (have_switched(world) || have_abandoned(world))
            });
            if have_switched(self) {
                return;
            }
            self.retry_ordering();
        }
        panic!("the members do not return to their ordering:\n{}", self.describe());
    }
}
