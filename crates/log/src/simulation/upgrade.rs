//! Rolling upgrades under load: first of the release, then of the program. For example, a request
//! is executed before its command gains a field, and retried afterwards.

use super::absence::Order;
use super::ledger::{Command, Program};
use super::world::{Crash, World};
use super::{MS, TIMEOUT};
use crate::journal::Generation;
use crate::operation::Action;
use crate::platform::environment::lock;
use crate::progress::Heartbeat;
use crate::{Formats, OperationError, Release, RequestError};

impl World {
    /// For a new cluster of three with a typed state.
    pub(super) fn upgrade(&mut self) {
        self.count("rolling upgrades");
        self.load = Some(50 * MS);
        let holder = self.random.pick(&[None, Some(0), Some(1), Some(2)]);
        self.upgrade_release(holder);
        self.upgrade_program();
        if holder.is_some() {
            self.finalize_formats();
        }
        self.expect_formats(Formats::Final);
        self.check();
    }

    /// Only the first start of `holder` in the new release asks for a hold.
    fn upgrade_release(&mut self, holder: Option<usize>) {
        self.hosts.iter().for_each(|host| host.machine.is_earlier_release.set(true));
        self.await_handles();
        self.roll(|world, host| {
            assert!(
                !world.oracle.borrow().has_tag_2(),
                "the log has a tag that a member cannot read"
            );
            assert!(!world.oracle.borrow().has_groups(), "a member cannot read a group in the log");
            let mut files = world.hosts.iter().flat_map(|host| lock(&host.volume).files());
            assert!(
                files.all(|(_, bytes)| Generation::of(&bytes).is_none()),
                "a member cannot return to the earlier release"
            );
            let machine = &world.hosts[host].machine;
            machine.is_earlier_release.set(false);
            machine.hold.set((holder == Some(host)).then_some(Release::V0_1_3));
        });
        self.hosts.iter().for_each(|host| host.machine.hold.set(None));
        self.recover("the log keeps the old tag", |world| world.oracle.borrow().has_tag_2());
        for host in self.members() {
            // A member may write tag 1 until it has applied that slot.
            let order = self.order(0, 0);
            self.execute(host, &order);
        }

        // The digests by position do not survive the following change, so their clients give up.
        self.await_answers();
        self.load = None;
        self.await_answers();
        self.oracle.borrow_mut().retries.clear();
        self.load = Some(50 * MS);
    }

    fn upgrade_program(&mut self) {
        // The simulated store is positional, so its state cannot gain a field.
        let added = (!self.shape.has_store).then(|| self.random.pick(&[0, 7]));
        self.roll(|world, host| world.hosts[host].program = Program::Extended { added });

        // This program leaves zeros out, so only the name of a field tells these two apart.
        let order = self.order(0, 1);
        self.execute(0, &order);
        let other = Order { command: Command { key: 1, amount: 0, ..order.command }, ..order };
        assert_eq!(self.outcome(1, &other), Err(RequestError::IdReused));
    }

    /// A hold survives every fault, and so does its end.
    fn finalize_formats(&mut self) {
        self.count("held formats");
        let lost = self.random.below(3) as usize;
        self.lose_data(lost);
        self.make_whole();
        self.lose_all_power();
        self.expect_formats(Formats::Held(Release::V0_1_3));

        let asked = self.random.below(3) as usize;
        let finalize = |world: &mut World| {
            let call = world.call(asked, Action::FinalizeFormats);
            world.finish(call, 100 * TIMEOUT).0.expect("the operation ends")
        };
        self.crash((asked + 1) % 3, Crash::Process);
        self.run_for(TIMEOUT);
        let refused = finalize(self);
        assert!(matches!(refused, Err(OperationError::NotUpgraded(_))), "{refused:?}");
        self.expect_formats(Formats::Held(Release::V0_1_3));

        finalize(self).expect("all members answer");
        self.hosts.iter().for_each(|host| host.machine.hold.set(Some(Release::V0_1_3)));
        self.lose_all_power();
    }

    fn lose_all_power(&mut self) {
        (0..3).for_each(|host| self.crash(host, Crash::Power));
    }

    fn expect_formats(&mut self, expected: Formats) {
        self.await_handles();
        self.run_for(20 * TIMEOUT);
        for host in 0..3 {
            let answer = self.ask(host, &Heartbeat::default().to_string());
            let report = answer.and_then(|text| Heartbeat::parse(&text)?.formats);
            assert_eq!(report.map(|report| report.state.formats()), Some(expected), "host {host}");
        }
    }

    /// Restarts the members in turn. Each then gets a retry of a request from before.
    fn roll(&mut self, change: impl Fn(&mut World, usize)) {
        let first = self.random.below(3) as usize;
        for host in (first..first + 3).map(|host| host % 3) {
            let order = self.order(1, 1);
            let answer = self.execute(host, &order);
            self.terminate(host);
            change(self, host);
            self.await_handles();
            assert_eq!(self.outcome(host, &order), Ok(answer), "a retry across an upgrade");

            // The longer pause lets the replicas compare their states.
            let pause = self.random.pick(&[0, 20 * TIMEOUT]);
            self.run_for(pause);
            self.supervise();
        }
    }
}
