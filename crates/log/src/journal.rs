//! The durable state of a replica, in the format of [`heardof_node::storage`].
//!
//! ```text
//!   slot s, round r      a vote: what it adopted, and when
//!   slot s, over         what the slot has decided, where that is not the last vote in it
//!   mark                 from where to where this journal knows what is decided; before which slot it may have led; from where on it may vote; which formats are held
//!   lives                the incarnations with which the log began
//!   standing             the identity of the cluster, and how this replica has joined it
//!   rounds               what the node of a segment has heard, if an algorithm orders the log
//! ```
//!
//! So each value is written once. A mark is only written with the next vote: a replica that loses
//! it can learn its position again.

mod batches;
mod reading;
mod rounds;
mod sectors;
mod snapshot;

pub(crate) use batches::{FILLER, SECTOR, TRAILER, Tail, needed_length};
pub(crate) use reading::Reading;
pub(crate) use rounds::{RoundEntry, Seat, StoredRounds};
pub(crate) use sectors::{Generation, Stamper};
#[cfg(any(test, feature = "testing"))]
pub(crate) use sectors::{stamped_offset, unstamp};
pub(crate) use snapshot::{SnapshotFile, visit_snapshot, write_snapshot_file};

use crate::batch::Batch;
use crate::cluster::standing::Standing;
use crate::injected_bug::{Bug, injected};
use crate::machine::InnerMachine;
use crate::ordering::ending::StoredVote;
use crate::replica::{Incarnations, Replica, Vote, WINDOW};
use heardof_core::Phase;
use heardof_node::InstanceId;
use heardof_node::storage::{self, Log, Owner};
use std::collections::BTreeMap;

/// Stands where a slot has its number.
const MARK: u64 = u64::MAX;
const LIVES: u64 = u64::MAX - 1;
const STANDING: u64 = u64::MAX - 2;
/// Unlike the standing, these entries have a round. Earlier releases refuse that, whereas they would
/// take another number for a slot.
const ROUNDS: u64 = STANDING;
/// How many slots a replica may lead beyond what it has applied, before something must be written
/// again.
pub(crate) const AHEAD: u64 = 4 * WINDOW;
/// How many bytes may wait for a vote to be written with.
const MUCH: usize = 1 << 20;

/// The writer of a journal.
#[derive(Debug)]
pub(crate) struct Journal {
    log: Log,
    /// The instances that wait for the next write.
    waits: Vec<(InstanceId, u64)>,
    /// In which epoch of the replicas.
    epoch: u64,
    /// Votes in slots that are not applied.
    votes: BTreeMap<u64, Vote>,
    /// The slots whose last vote is still to be written. While the disk is full, a slot may have
    /// any number of rounds, and only the last one counts.
    unwritten: Vec<u64>,
    /// What the slots from the first to the second have decided can be read. What was before is in
    /// the snapshot, if that was written in time, or in journals before: a replica that has taken
    /// the state of another one has slots of which neither knows.
    begun: u64,
    noted: u64,
    /// How many bytes are not written, more or less.
    size: usize,
    reserved: u64,
    /// What the last mark has for [`Replica::votes_from`].
    votes_from: Option<u64>,
    tells_lives: bool,
    /// What the last write had for `noted`, and the epoch of the members then.
    sealed: u64,
    sealed_epoch: u64,
    /// The standing in this journal.
    standing: Standing,
    /// The node of a segment waits for the next write.
    has_new_rounds: bool,
}

/// Bytes to write in one piece, and the instances that wait for them.
#[derive(Debug)]
pub(crate) struct Write {
    /// The bytes.
    pub bytes: Vec<u8>,
    /// Instances, and the rounds that they enter.
    waits: Vec<(InstanceId, u64)>,
    /// In which epoch of the replicas: in the next one an instance with the same number waits for
    /// votes of its own.
    epoch: u64,
    /// After this write, the replica may lead the slots before this one.
    pub reserves: u64,
    /// The writes before it have recorded the decisions before this slot.
    pub follows: u64,
}

impl Write {
    /// How many instances wait for it.
    pub(crate) fn instances(&self) -> usize {
        self.waits.len()
    }

    /// Reports the write as durable, so the replica may lead further slots. Returns the instances
    /// that resume, and the rounds that they enter.
    pub(crate) fn done<S: InnerMachine>(self, replica: &mut Replica<S>) -> Vec<(InstanceId, u64)> {
        replica.reserve(self.reserves);
        if self.epoch == replica.epoch() { self.waits } else { vec![] }
    }
}

fn put_vote(log: &mut Log, slot: u64, Vote { epoch, round, ts, x }: &Vote) {
    // 0: it has not voted.
    let ts = ts.map_or(0, |phase| phase.number() as u64 + 1);
    log.put_parts(slot, Some(*round), &[&epoch.to_le_bytes(), &ts.to_le_bytes(), x.bytes()]);
}

fn read_vote(round: u64, bytes: &[u8]) -> Option<Vote> {
    let (epoch, bytes) = bytes.split_first_chunk()?;
    let (ts, batch) = bytes.split_first_chunk()?;
    let ts = u64::from_le_bytes(*ts).checked_sub(1).map(|phase| Phase::new(phase as usize));
    Some(Vote { epoch: u64::from_le_bytes(*epoch), round, ts, x: Batch::from_bytes(batch).ok()? })
}

impl Journal {
    /// Starts a journal at the position of `replica` and returns its first write. It belongs with a
    /// current snapshot. It has the rounds of the current segment, so that older journals may be
    /// deleted.
    pub(crate) fn new<S: InnerMachine>(
        owner: &Owner,
        replica: &Replica<S>,
        votes: BTreeMap<u64, Vote>,
        rounds: &StoredRounds,
    ) -> (Journal, Write) {
        Journal::since(replica.applied(), owner, replica, votes, rounds)
    }

    /// The same for a snapshot from before this slot. The first write has the slots since.
    pub(crate) fn since<S: InnerMachine>(
        first_slot: u64,
        owner: &Owner,
        replica: &Replica<S>,
        votes: BTreeMap<u64, Vote>,
        rounds: &StoredRounds,
    ) -> (Journal, Write) {
        let (mut bytes, log) = storage::create(owner);
        let noted = replica.applied();
        let mut journal = Journal {
            log,
            waits: vec![],
            epoch: replica.epoch(),
            votes,
            unwritten: vec![],
            begun: noted,
            noted,
            size: 0,
            reserved: 0,
            votes_from: None,
            tells_lives: false,
            sealed: noted,
            sealed_epoch: 0,
            standing: Standing::default(),
            has_new_rounds: false,
        };
        let Journal { log, votes, .. } = &mut journal;
        votes.retain(|slot, _| *slot >= noted);
        votes.iter().for_each(|(slot, kept)| put_vote(log, *slot, kept));
        let applied = replica.log_from(first_slot).filter(|_| first_slot < noted);
        for (slot, batch) in (first_slot..).zip(applied.into_iter().flatten()) {
            log.put_parts(slot, None, &[batch]);
        }
        replica
            .remembered()
            .iter()
            .for_each(|(slot, batch)| log.put_parts(*slot, None, &[batch.bytes()]));
        rounds.write(log);
        let first = journal.seal(replica);
        bytes.extend(first.bytes);
        (journal, Write { bytes, ..first })
    }

    /// The votes in slots that are not applied.
    pub(crate) fn votes(&self) -> &BTreeMap<u64, Vote> {
        &self.votes
    }

    pub(crate) fn put_round(&mut self, seat: &Seat, entry: &RoundEntry) {
        entry.write(seat, &mut self.log);
        self.has_new_rounds = true;
    }

    pub(crate) fn put_vote(&mut self, vote: &StoredVote) {
        rounds::write_vote(vote, &mut self.log);
        self.has_new_rounds = true;
    }

    pub(crate) fn has_new_rounds(&self) -> bool {
        self.has_new_rounds
    }

    /// The last write has recorded the decisions before this slot.
    pub(crate) fn sealed(&self) -> u64 {
        self.sealed
    }

    /// It has collected the decisions before this slot.
    pub(crate) fn noted(&self) -> u64 {
        self.noted
    }

    /// The epoch of the members as of the last write.
    pub(crate) fn sealed_epoch(&self) -> u64 {
        self.sealed_epoch
    }

    /// Takes the instances that wait for unwritten votes: a new journal that starts with all votes
    /// serves them as well.
    pub(crate) fn take_waits(&mut self) -> Vec<(InstanceId, u64)> {
        std::mem::take(&mut self.waits)
    }

    /// Collects the replica's new entries. Returns false if it has installed another replica's
    /// state, which only a snapshot can store.
    /// The values of the `rounds` that this journal has are not written again.
    pub(crate) fn note<S: InnerMachine>(
        &mut self,
        replica: &mut Replica<S>,
        rounds: &mut StoredRounds,
    ) -> bool {
        if self.epoch != replica.epoch() {
            self.epoch = replica.epoch();
            self.waits.clear();
        }
        for (slot, kept) in replica.votes_to_store() {
            self.waits.push((slot, kept.round));
            // What a slot has decided may have been learned while its instance went on here. Its
            // votes must not be taken for that.
            if slot >= self.noted
                && !injected(Bug::VoteUnkept)
                && let Some(kept) = kept.stored_after(self.votes.get(&slot))
            {
                self.votes.insert(slot, kept);
                if !self.unwritten.contains(&slot) {
                    self.unwritten.push(slot);
                }
            }
        }
        let Some(batches) = replica.log_from(self.noted) else { return false };
        for batch in batches {
            // Only a vote that is written can stand for the decision.
            let is_unwritten =
                self.unwritten.extract_if(.., |slot| *slot == self.noted).count() > 0;
            let written = self.votes.remove(&self.noted).filter(|_| !is_unwritten);
            if written.is_none_or(|kept| kept.x.bytes() != batch)
                && !rounds.write_reference(self.noted, batch, &mut self.log)
            {
                self.size += batch.len();
                self.log.put_parts(self.noted, None, &[batch]);
            }
            self.noted += 1;
        }
        true
    }

    /// The next write, if one is due, for example because an instance waits for it.
    pub(crate) fn write<S: InnerMachine>(&mut self, replica: &Replica<S>) -> Option<Write> {
        let urgent = !self.waits.is_empty()
            || self.size > MUCH
            || replica.applied() + AHEAD / 2 > self.reserved;
        (urgent || self.has_more_than_slots(replica)).then(|| self.seal(replica))
    }

    /// Whether anything besides the instances of slots waits for the next write.
    pub(crate) fn has_more_than_slots<S: InnerMachine>(&self, replica: &Replica<S>) -> bool {
        // Without it a restart before the first vote would count as the loss of the disk.
        let has_place = || {
            replica.votes_from() != self.votes_from
                || *replica.membership.standing() != self.standing
        };
        // A removed replica exits when the others have stored the change.
        let has_members = self.sealed_epoch != replica.members().epoch;
        // The next segment starts only after its seal is durable.
        let has_seal = (self.sealed + 1..=self.noted).contains(&replica.segment().first);
        self.has_new_rounds || has_members || has_seal || has_place()
    }

    /// Like [`write`](Journal::write), for a replica that is about to exit: its next start is to
    /// find every slot that it has applied.
    pub(crate) fn write_last<S: InnerMachine>(&mut self, replica: &Replica<S>) -> Option<Write> {
        if self.noted > self.sealed { Some(self.seal(replica)) } else { self.write(replica) }
    }

    fn seal<S: InnerMachine>(&mut self, replica: &Replica<S>) -> Write {
        for slot in self.unwritten.drain(..) {
            put_vote(&mut self.log, slot, &self.votes[&slot]);
        }

        self.reserved = replica.applied() + AHEAD;
        self.votes_from = replica.votes_from();
        let from = self.votes_from.unwrap_or(u64::MAX);
        if !self.tells_lives && *replica.incarnations() != Incarnations::default() {
            self.tells_lives = true;
            self.log.put_parts(LIVES, None, &[&replica.incarnations().to_bytes()]);
        }
        if *replica.membership.standing() != self.standing {
            self.standing = replica.membership.standing().clone();
            self.log.put_parts(STANDING, None, &[self.standing.to_string().as_bytes()]);
        }
        let follows = self.sealed;
        (self.sealed, self.sealed_epoch) = (self.noted, replica.members().epoch);
        // The held release ignores this word, whereas it would refuse a line in the standing.
        let hold = self.standing.formats.hold().map(|protocol| u64::from(protocol).to_le_bytes());
        let hold = hold.as_slice().as_flattened();
        self.log.put_parts(
            MARK,
            Some(self.noted),
            &[&self.reserved.to_le_bytes(), &from.to_le_bytes(), &self.begun.to_le_bytes(), hold],
        );
        self.size = 0;
        self.has_new_rounds = false;
        Write {
            bytes: self.log.seal().expect("there is a mark"),
            waits: std::mem::take(&mut self.waits),
            epoch: self.epoch,
            reserves: self.reserved,
            follows,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::batch::put_command;
    use crate::replica::Past;
    use crate::{Members, machine::Plain};
    use heardof_algorithms_log::SlotVoting;
    use heardof_core::Pid;
    use heardof_node::{App, Join};
    use std::ops::Range;

    #[test]
    fn a_value_in_the_rounds_is_written_once_and_outlasts_them() {
        let owner = Owner { cluster: 1, fingerprint: 2, process: Pid::new(0) };
        let seat = Seat { segment: Default::default(), me: Pid::new(0), n: 3 };
        let mut replica = Replica::new(Pid::new(0), 3, 7, Plain::default());
        let (mut journal, first) =
            Journal::new(&owner, &replica, BTreeMap::new(), &StoredRounds::default());
        let mut rounds = StoredRounds::default();

        // The second value is in no round, and the last one is beyond the search.
        let batches = [1, 2, 3, 4].map(|number| Batch::new(8, number, None, 0, &[]));
        let [a, _, c, d] = batches.each_ref().map(Batch::bytes);
        let entry = RoundEntry { key: 0, round: 0, bytes: [b"head", a, c, &[0; 600], d].concat() };
        journal.put_round(&seat, &entry);
        rounds.push(&seat, entry);
        (0..).zip(batches.clone()).for_each(|(slot, batch)| replica.learn(slot, batch));
        assert!(journal.note(&mut replica, &mut rounds));
        journal.put_round(&seat, &RoundEntry::default());

        let file = [first.bytes, journal.write(&replica).unwrap().bytes].concat();
        let copies = |batch: &Batch| file.windows(a.len()).filter(|w| *w == batch.bytes()).count();
        assert_eq!(batches.each_ref().map(copies), [1, 1, 1, 2]);
        let past = Past::read(&owner, None, [&file[..]]).unwrap();
        assert_eq!(past.decided, (0..).zip(batches).collect());
    }

    #[test]
    fn who_waits_in_an_epoch_does_not_go_on_in_the_next() {
        let owner = Owner { cluster: 1, fingerprint: 2, process: Pid::new(0) };
        for (epoch, expected) in [(0, vec![(5, 2)]), (1, vec![])] {
            let mut replica = Replica::new(Pid::new(0), 3, 7, Plain::default());
            let mut journal =
                Journal::new(&owner, &replica, BTreeMap::new(), &StoredRounds::default()).0;
            let x = Batch::new(7, 1, None, 0, &[]);
            replica.keep(
                5,
                2,
                &SlotVoting {
                    x,
                    ts: Some(Phase::new(0)),
                    vote: None,
                    ready: false,
                    decision: None,
                },
            );
            assert!(journal.note(&mut replica, &mut StoredRounds::default()));
            let write = journal.write(&replica).expect("somebody waits");
            // The replicas change while the disk works.
            replica.seat(Pid::new(0), &Members { epoch, list: vec![] });
            assert_eq!(write.done(&mut replica), expected, "epoch {epoch}");
        }
    }

    #[test]
    fn only_the_last_vote_of_a_slot_waits_for_a_full_disk() {
        let owner = Owner { cluster: 1, fingerprint: 2, process: Pid::new(0) };
        let mut replica = Replica::new(Pid::new(0), 3, 7, Plain::default());
        let (mut journal, first) =
            Journal::new(&owner, &replica, BTreeMap::new(), &StoredRounds::default());
        for round in 1..=100 {
            for slot in 0..2 {
                let ts = Some(Phase::new(round as usize));
                let state =
                    SlotVoting { x: batch(slot), ts, vote: None, ready: false, decision: None };
                replica.keep(slot, round, &state);
            }
            assert!(journal.note(&mut replica, &mut StoredRounds::default()));
        }
        learn(&mut replica, 0..1);
        assert!(journal.note(&mut replica, &mut StoredRounds::default()));

        let file = [first.bytes, journal.write(&replica).unwrap().bytes].concat();
        let copies = |value: Batch| {
            file.windows(value.bytes().len()).filter(|it| *it == value.bytes()).count()
        };
        assert_eq!([0, 1].map(batch).map(copies), [1, 1]);

        let past = Past::read(&owner, None, [&file[..]]).unwrap();
        assert_eq!(past.decided, BTreeMap::from([(0, batch(0))]));
        assert_eq!(past.votes[&1].round, 100);
    }

    #[test]
    fn an_unchanged_vote_is_seldom_written_again_and_its_round_is_always_covered() {
        let owner = Owner { cluster: 1, fingerprint: 2, process: Pid::new(0) };
        let mut replica = Replica::new(Pid::new(0), 3, 7, Plain::default());
        let (mut journal, first) =
            Journal::new(&owner, &replica, BTreeMap::new(), &StoredRounds::default());
        let mut file = first.bytes;

        for round in (2..200).step_by(2) {
            let (x, phase) = if round < 150 { (batch(0), 0) } else { (batch(1), 37) };
            let ts = Some(Phase::new(phase));
            let state = SlotVoting { x, ts, vote: None, ready: false, decision: None };
            replica.keep(0, round, &state);
            assert!(journal.note(&mut replica, &mut StoredRounds::default()));
            let write = journal.write(&replica).expect("the instance waits");
            file.extend(&write.bytes);
            assert_eq!(write.done(&mut replica), [(0, round)]);

            let stored = &Past::read(&owner, None, [&file[..]]).unwrap().votes[&0];
            assert!(stored.round >= round && (stored.ts, &stored.x) == (ts, &state.x), "{round}");
        }

        let value = batch(0);
        let copies = file.windows(value.bytes().len()).filter(|it| *it == value.bytes()).count();
        assert_eq!(copies, 6);
    }

    /// What slot `slot` decides.
    fn batch(slot: u64) -> Batch {
        let mut records = vec![];
        put_command(&mut records, 0, 1 + slot as u32, b"a command");
        Batch::new(1, slot, None, 0, &records)
    }

    fn learn(replica: &mut Replica<Plain>, slots: Range<u64>) {
        slots.for_each(|slot| replica.learn(slot, batch(slot)));
    }

    /// A replica takes the state of another one, votes in later slots, which are decided, and dies
    /// before that state is on its disk. What it knows has a gap.
    #[test]
    fn what_was_decided_after_a_gap_is_remembered() {
        let me = Pid::new(2);
        let owner = Owner { cluster: 1, fingerprint: 2, process: me };
        let (begins, ends) = (2000, 2010);
        let mut other = Replica::new(Pid::new(0), 3, 5, Plain::default());
        learn(&mut other, 0..begins);

        let mut replica = Replica::new(me, 3, 7, Plain::default());
        let (mut journal, first) =
            Journal::new(&owner, &replica, BTreeMap::new(), &StoredRounds::default());
        let mut journals = vec![first.bytes];
        learn(&mut replica, 0..10);
        assert!(journal.note(&mut replica, &mut StoredRounds::default()));
        journals[0].extend(journal.seal(&replica).bytes);
        replica.restore(&other.snapshot()).expect("a snapshot");
        assert!(
            !journal.note(&mut replica, &mut StoredRounds::default()),
            "the journal cannot go on"
        );
        let (mut journal, first) =
            Journal::new(&owner, &replica, journal.votes().clone(), &StoredRounds::default());
        journals.push(first.bytes);
        for slot in begins..ends {
            // In half of the slots it had no vote, or another one.
            if slot % 2 == 0 {
                replica.keep(
                    slot,
                    2,
                    &SlotVoting {
                        x: batch(slot),
                        ts: Some(Phase::new(0)),
                        vote: None,
                        ready: false,
                        decision: None,
                    },
                );
            }
            assert!(journal.note(&mut replica, &mut StoredRounds::default()));
            learn(&mut replica, slot..slot + 1);
        }
        assert!(journal.note(&mut replica, &mut StoredRounds::default()));
        journals[1].extend(journal.seal(&replica).bytes);

        // It may die again when its disk has a snapshot of before the gap, and nothing older.
        let mut snapshot = None;
        for lives in 2..5 {
            let past = Past::read(&owner, snapshot.take(), journals.iter().map(Vec::as_slice))
                .expect("it is whole");
            let mut replica =
                Replica::recovered(me, 3, lives, Plain::default(), past).expect("its own state");
            assert_eq!(replica.applied(), 10, "life {lives}");
            assert_eq!(
                replica.reach(),
                Some(ends),
                "life {lives}: a read must not miss what this replica has voted for"
            );
            let (journal, first) =
                Journal::new(&owner, &replica, BTreeMap::new(), &StoredRounds::default());
            (snapshot, journals) = (Some(replica.snapshot()), vec![first.bytes]);
            drop(journal);

            // The others have forgotten the last slots, or never knew what they have decided.
            learn(&mut replica, 10..begins - 1);
            assert!(
                matches!(replica.join(begins), Join::Finished),
                "life {lives}: it votes again in a slot that is decided"
            );
            learn(&mut replica, begins - 1..begins);
            assert_eq!(replica.applied(), ends, "life {lives}: what was decided is lost");
        }
    }
}
