//! Upgrades under load: first of the release, with all members stopped, then a rolling one of the
//! program. For example, a request is executed before its command gains a field, and retried
//! afterwards.

#[cfg(test)]
mod tests;

use super::absence::Order;
use super::ledger::{Command, Program};
use super::volume::Mount;
use super::world::{Crash, World, address};
use super::{CLIENT_PORT, MS, PEER_PORT, TIMEOUT};
use crate::cluster::formats::FormatState;
use crate::cluster::standing::Standing;
use crate::journal::Reading;
use crate::platform::environment::lock;
use crate::platform::fs::FileSystem;
use crate::progress::Heartbeat;
use crate::{Formats, Location, RequestError};
use heardof_node::storage;
use std::io::Cursor;

/// The final and the held protocol in the directories of some releases.
const OLD_FORMATS: [(Option<u32>, Option<u32>); 4] =
    [(None, None), (None, Some(4)), (Some(7), None), (Some(7), Some(7))];

impl World {
    /// For a new cluster of three with a typed state.
    pub(super) fn upgrade(&mut self) {
        self.count("rolling upgrades");
        self.load = Some(50 * MS);
        self.upgrade_release();
        self.upgrade_program();
        self.expect_final(&[0, 1, 2]);
        self.check();
    }

    /// All members die with undecided votes. Any two of them go on, and the third follows.
    fn upgrade_release(&mut self) {
        self.count("old directories");
        self.await_handles();
        let order = self.order(1, 1);
        let answer = self.execute(0, &order);

        let formats = self.random.pick(&OLD_FORMATS);
        (0..3).for_each(|host| self.crash(host, Crash::Process));
        (0..3).for_each(|host| self.backdate(host, formats));

        let late = self.random.below(3) as usize;
        let majority = [(late + 1) % 3, (late + 2) % 3];
        majority.into_iter().for_each(|host| self.start(host));
        self.expect_final(&majority);

        self.await_handles();
        assert_eq!(self.outcome(late, &order), Ok(answer), "a retry across an upgrade");
    }

    /// Gives a stopped directory one more journal, which has the formats of an earlier release.
    fn backdate(&mut self, host: usize, (finalized, hold): (Option<u32>, Option<u32>)) {
        const MARK: u64 = u64::MAX;
        const STANDING: u64 = u64::MAX - 2;

        let owner = Location::plain(address(PEER_PORT, host), address(CLIENT_PORT, host)).owner();
        let files = lock(&self.hosts[host].volume).files();
        let journals = files.iter().filter_map(|(name, bytes)| {
            Some((name.strip_prefix("journal.")?.parse::<u64>().ok()?, bytes))
        });
        let (last, bytes) = journals.max_by_key(|(number, _)| *number).expect("it has run");
        let mut reading = Reading::default();
        let tail = reading.journal(&owner, Some(last), Cursor::new(&bytes[..]));
        tail.expect("memory can be read").expect("the journal is whole");
        let (past, standing) = reading.end();

        let mut formats = FormatState::default();
        finalized.into_iter().for_each(|protocol| formats.finalize(protocol));
        let standing = Standing { formats, witness: Default::default(), ..standing };
        let words = [past.reserved, past.votes_from.unwrap_or(u64::MAX), 0];
        let words = words.into_iter().chain(hold.map(u64::from));

        let (mut journal, mut log) = storage::create(&owner);
        log.put_parts(STANDING, None, &[standing.to_string().as_bytes()]);
        log.put_parts(MARK, Some(0), &[&Vec::from_iter(words.flat_map(u64::to_le_bytes))]);
        journal.extend(log.seal().expect("there are entries"));
        let name = format!("journal.{}", last + 1);
        let mount = Mount::new(&self.hosts[host].volume);
        mount.replace(name.as_ref(), &journal).expect("there is room");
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

    fn expect_final(&mut self, hosts: &[usize]) {
        self.run_for(4000 * MS);
        for host in hosts {
            let answer = self.ask(*host, &Heartbeat::default().to_string());
            let beat = answer.and_then(|text| Heartbeat::parse(&text));
            let formats = beat.map(|beat| beat.formats.state.formats());
            assert_eq!(formats, Some(Formats::Final), "host {host}");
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
