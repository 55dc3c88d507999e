//! The cluster serves nothing for longer than request ids live, and clients then retry. For
//! example, all members are down for two days, and one of them returns with an empty disk.

use super::absence::{HOUR, Order};
use super::ledger::{Answer, ID_LIFETIME};
use super::world::{Crash, World};
use super::{MS, TIMEOUT};
use crate::RequestId;

impl World {
    /// For a new cluster of three with a typed state.
    pub(super) fn retry_after_outages(&mut self) {
        self.await_handles();
        let mut executed: Vec<(Order, Answer)> = vec![];

        for outage in 0..3 {
            self.load = self.random.pick(&[None, Some(50 * MS)]);
            let key = self.order(0, 1);
            let counted = Order { id: RequestId::new("till", outage + 1), ..self.order(1, 1) };
            for order in [key, counted] {
                let host = self.random.below(3) as usize;
                let answer = self.execute(host, &order);
                executed.push((order, answer));
            }

            self.interrupt_service();
            // The first retry may come before the slot that moves the clock, or long after it.
            if self.random.one_in(2) {
                self.move_tables();
            }
            for (order, first) in &executed {
                let host = self.random.below(3) as usize;
                assert_eq!(self.outcome(host, order), Ok(*first), "the retry of {}", order.id);
            }
            self.count("retries after long outages");
        }
        self.check();
    }

    /// Some members are down, and the others have no majority or are paused.
    fn interrupt_service(&mut self) {
        let crash = self.random.pick(&[Crash::Process, Crash::Power]);
        let down = self.random.pick(&[0..3, 0..3, 0..2, 1..3, 0..0]);
        down.for_each(|host| self.crash(host, crash));
        let pause = self.random.pick(&[0, 60 * TIMEOUT]);
        self.run_for(pause);

        let duration = self.random.pick(&[ID_LIFETIME.as_nanos() as u64 + HOUR, 50 * HOUR]);
        self.freeze(duration);
        self.calm();
        self.supervise();
        self.await_handles();
    }

    /// Lets the log forget the expired ids, and a member get its own from a disk or from a peer.
    fn move_tables(&mut self) {
        for _ in 0..2 {
            let fresh = self.order(2, 1);
            self.execute(0, &fresh);
            self.freeze(HOUR);
        }

        let host = self.random.below(3) as usize;
        if self.random.one_in(2) {
            self.make_whole();
            self.lose_data(host);
        } else {
            self.take_snapshot(host);
        }
        self.make_whole();
        self.await_handles();
    }
}
