//! A replica with open requests is away for longer than the log remembers request ids, or the
//! programs that propose. For example, it is paused while a client retries elsewhere, and resumes
//! four hours later.

use super::ledger::{Answer, Command, ID_LIFETIME};
use super::operator::RECOVERY_TIME;
use super::world::{Crash, World};
use super::{MS, TIMEOUT};
use crate::{Request, RequestError, RequestId};
use heardof_sim::platform::Cut;

const MINUTE: u64 = 60_000 * MS;
pub(super) const HOUR: u64 = 60 * MINUTE;

/// A command with an id that no client of the load knows.
pub(super) struct Order {
    pub(super) operation: usize,
    pub(super) id: RequestId,
    pub(super) command: Command,
}

impl World {
    pub(super) fn order(&self, key: u8, amount: u8) -> Order {
        let (operation, command) = self.oracle.borrow_mut().call(self.now(), key, amount, false);
        Order { operation, id: RequestId::new(format!("order {operation}"), 0), command }
    }

    pub(super) fn await_handles(&mut self) {
        self.recover("not all members open", |world| {
            world.is_whole() && world.members().into_iter().all(|host| world.handle(host).is_some())
        });
    }

    pub(super) fn attempt(&self, host: usize, order: &Order) -> Request<Answer> {
        self.wake(host);
        self.handle(host).expect("it is open").submit(Some(&order.id), order.command)
    }

    /// Retries as a client should.
    pub(super) fn outcome(&mut self, host: usize, order: &Order) -> Result<Answer, RequestError> {
        for _ in 0..5 {
            match self.wait_for(host, self.attempt(host, order), RECOVERY_TIME) {
                Some(Err(error)) if error.is_transient() => self.run_for(TIMEOUT),
                outcome => return outcome.expect("an attempt ends"),
            }
        }
        panic!("host {host} refuses every attempt")
    }

    pub(super) fn execute(&mut self, host: usize, order: &Order) -> Answer {
        let answer = self.outcome(host, order).expect("a fresh request is executed");
        self.oracle.borrow_mut().answer(self.now(), order.operation, false, answer);
        answer
    }

    /// Lets time pass in which no replica runs.
    pub(super) fn freeze(&mut self, duration: u64) {
        for host in &self.hosts {
            host.machine.blocked_until.update(|until| until.max(self.now() + duration));
        }
        let load = self.load.take();
        self.run_for(duration);
        self.load = load;
    }

    /// For a new cluster of three with a typed state.
    pub(super) fn stay_away(&mut self) {
        self.count("pauses longer than ids are kept");
        for host in &mut self.hosts {
            host.skew = self.random.pick(&[0, 0, 10 * HOUR / MS]);
        }
        self.await_handles();
        // The first slot starts the clock of the log. Until then, each replica goes by its own.
        self.read_ledger(0);
        self.load = self.random.pick(&[None, Some(50 * MS)]);
        self.run_for(5 * TIMEOUT);

        // The first attempts are stuck at different stages, and so is a retry.
        let away = self.random.below(3) as usize;
        let other = (away + 1) % 3;
        let orders = [0, 1, 2].map(|key| self.order(key, 1));
        if self.random.one_in(2) {
            self.execute(other, &orders[2]);
        }
        let cut = self.random.pick(&[Cut::Isolate(away), Cut::Deaf(away), Cut::Deaf(away)]);
        self.network.borrow_mut().weather.cut = Some((self.now() + 10 * TIMEOUT, cut));
        let plain = self.order(3, 1).command;
        drop(self.handle(away).expect("it is open").propose(plain));
        let sent = self.attempt(away, &orders[0]);
        let delay = self.random.below(2 * TIMEOUT);
        self.run_for(delay);
        self.hosts[away].machine.blocked_until.set(u64::MAX);
        let stuck = [sent, self.attempt(away, &orders[1]), self.attempt(away, &orders[2])];
        let answers = orders.each_ref().map(|order| self.execute(other, order));

        self.go_on_without(away, other);
        self.calm();
        let fresh = self.order(0, 1);
        self.execute(away, &fresh);
        for (request, first) in stuck.into_iter().zip(answers) {
            match self.wait_for(away, request, RECOVERY_TIME).expect("a late attempt ends") {
                Ok(answer) => {
                    assert_eq!(answer, first, "a late attempt is executed again");
                    self.count("answered late attempts");
                }
                Err(error) => {
                    assert!(matches!(error, RequestError::TooOld | RequestError::Unknown))
                }
            }
        }

        self.check();
    }

    fn go_on_without(&mut self, away: usize, other: usize) {
        let absence = self.random.pick(&[ID_LIFETIME.as_nanos() as u64 + HOUR, 50 * HOUR]);
        for duration in [absence, self.random.pick(&[0, MINUTE])] {
            self.freeze(duration);
            let fresh = self.order(0, 1);
            self.execute(other, &fresh);
        }

        if absence > 24 * HOUR {
            // The log has forgotten the absent program, which needs a snapshot of a new epoch.
            self.join();
            self.run_until(20 * TIMEOUT, |world| world.members().len() > 3);
            let present: Vec<usize> = (0..self.hosts.len()).filter(|host| *host != away).collect();
            for host in present {
                self.take_snapshot(host);
                self.crash(host, Crash::Process);
                self.hosts[host].skew = 0;
                self.start(host);
                self.run_for(2 * TIMEOUT);
            }
        }
    }
}
