//! Streams with the batches of a faulty p3, as p0 of four members reads them.

use super::*;
use crate::commands::Commands;
use crate::inbox::Inbox;
use crate::payload::{self, Content};
use crate::versions::Decodes;
use heardof_core::Set;
use heardof_log::Pending;
use heardof_sim::platform::keys_of;

const UPGRADING: Provenance = Provenance::Inherited(KeySupport::Quorum);
const OWN_ORIGIN: u64 = 7;

fn pen(cluster: &str) -> Pen {
    Pen { cluster: cluster.into(), keys: keys_of(Pid::all(4).collect::<Set<_>>()), digest: 0 }
}

/// Each letter is a command. `?` cannot be decoded.
fn unsigned(origin: u64, first: u64, letters: &str) -> RawBatch {
    let encode = |letter| if letter == '?' { vec![] } else { payload::encode(&letter).unwrap() };
    let commands: Vec<Vec<u8>> = letters.chars().map(encode).collect();
    RawBatch::new(origin, first, commands.iter().map(Vec::as_slice))
}

/// The salt of a member is its id.
fn by(member: usize, batch: RawBatch) -> RawBatch {
    pen("test").sign(Pid::new(member), member as u64, &batch)
}

fn introduction(member: usize) -> RawBatch {
    by(member, unsigned(member as u64, 0, ""))
}

fn vote(member: usize) -> RawBatch {
    by(member, RawBatch::seal(Pid::new(member)))
}

struct Member {
    notary: Notary,
    batcher: Batcher,
    provenance: Provenance,
    inbox: Inbox<()>,
}

impl Member {
    fn new(provenance: Provenance) -> Member {
        Member::with_earlier(provenance, vec![])
    }

    fn with_earlier(provenance: Provenance, earlier: Vec<Decodes>) -> Member {
        let versions = Versions::new(earlier, 4, 1);
        let notary = Notary::new(Pid::new(0), 1, Ok(pen("test")), Urgency::None, versions);
        let mut batcher = Batcher::new(OWN_ORIGIN);
        batcher.expect_liars(Pid::new(0), notary.vocabulary());
        let mut member = Member { notary, batcher, provenance, inbox: Inbox::new(1 << 20) };
        member.read([]);
        member
    }

    fn introduced() -> Member {
        let mut member = Member::new(Provenance::Founded);
        member.read([0, 1, 2, 3].map(introduction));
        member
    }

    /// Returns the commands so far, `!` if their reader fails, and `|` if they are sealed.
    fn read<const N: usize>(&mut self, batches: [RawBatch; N]) -> String {
        let received = batches.map(|batch| RawBatch::parse(batch.bytes().to_vec()).unwrap());
        self.notary.commit(self.provenance, received.into(), &mut self.batcher).unwrap();

        let mut commands = Commands::<char>::new(self.batcher.feed.clone());
        let letters = std::iter::from_fn(|| commands.try_next().ok()?).map(|(_, letter)| letter);
        let mut text = String::from_iter(letters);
        text.extend(commands.try_next().is_err().then_some('!'));
        text.extend(self.batcher.seal.is_committed().then_some('|'));
        text
    }

    fn submit(&mut self, letter: char) -> Pending<u64> {
        let command = payload::encode(&letter).unwrap();
        self.inbox.push(1, None, |ticket| self.batcher.push(command, ticket))
    }

    fn offers(&self) -> Offers {
        self.notary.offers(&self.batcher)
    }

    fn offer(&mut self) -> RawBatch {
        let (batch, _) = self.batcher.batch().unwrap();
        self.batcher.was_read(&batch);
        self.notary.present(&batch)
    }
}

#[test]
fn a_batch_counts_only_with_the_signature_of_its_member_for_this_cluster() {
    let p1 = Pid::new(1);
    let batch = unsigned(9, 0, "x");
    let genuine = by(1, batch.clone());
    for forged in [
        batch.clone(),
        batch.signed(p1, by(3, batch.clone()).signature().unwrap()),
        batch.signed(Pid::new(200), genuine.signature().unwrap()),
        unsigned(9, 0, "y").signed(p1, genuine.signature().unwrap()),
        unsigned(9, 1, "x").signed(p1, genuine.signature().unwrap()),
        unsigned(8, 0, "x").signed(p1, genuine.signature().unwrap()),
        pen("other").sign(p1, 1, &batch),
        pen("test").sign(p1, 99, &batch),
    ] {
        let mut member = Member::introduced();
        assert_eq!(member.read([forged]), "");
        assert_eq!(member.read([genuine.clone(), genuine.clone()]), "x");
    }
}

#[test]
fn a_faulty_signer_harms_only_its_own_commands() {
    let mut member = Member::introduced();
    let own = member.submit('o');
    let offered = member.offer();
    let faulty = |first, letters| by(3, unsigned(OWN_ORIGIN, first, letters));

    assert_eq!(member.read([faulty(0, "a"), faulty(0, "b"), faulty(5, "c")]), "a");
    assert_eq!(member.read([faulty(0, "d?e"), faulty(u64::MAX - 1, "f"), offered]), "aeo");
    assert_eq!(own.wait(), Ok(3));
}

#[test]
fn a_seal_needs_the_votes_of_two_members_of_this_cluster() {
    let p1 = Pid::new(1);
    let earlier = [unsigned(99, 0, ""), RawBatch::seal(p1)];
    let mut member = Member::introduced();
    member.read(earlier.map(|batch| pen("test").sign(p1, 99, &batch)));
    assert_eq!(member.read([RawBatch::seal(p1), vote(3), vote(3), by(3, RawBatch::seal(p1))]), "");

    let mut member = Member::introduced();
    let sealed = member.inbox.push(0, None, |it| member.batcher.seal.request(Pid::new(0), it));
    let own = member.offer();
    member.read([own]);
    let _command = member.submit('a');
    let command = member.offer();
    assert_eq!(member.read([command, vote(2), by(1, unsigned(9, 0, "b"))]), "a|");
    assert_eq!(sealed.wait(), Ok(()));
}

#[test]
fn only_a_cluster_that_began_unsigned_has_an_unsigned_seal() {
    let stream = || [unsigned(1, 0, "a"), RawBatch::seal(Pid::new(3)), unsigned(1, 0, "ab")];
    for (provenance, expected, offers) in [
        (Provenance::Founded, "ab", Offers::Introduction),
        (Provenance::Inherited(KeySupport::Few), "a|", Offers::Nothing),
        (Provenance::Inherited(KeySupport::All), "a|", Offers::Nothing),
    ] {
        let mut member = Member::new(Provenance::Undecided);
        assert_eq!((member.read(stream()), member.offers()), (String::new(), Offers::Nothing));
        member.provenance = provenance;
        assert_eq!((member.read([]), member.offers()), (expected.into(), offers));
    }
}

#[test]
fn a_command_is_committed_once_on_either_side_of_the_switch() {
    for is_before in [true, false] {
        let mut member = Member::new(UPGRADING);
        assert_eq!(member.offers(), Offers::Unsigned);
        let _first = member.submit('a');
        let first = member.offer();
        member.read([first, unsigned(9, 4, "gap")]);

        let _second = member.submit('b');
        let mut stream = [member.offer(), introduction(1)];
        stream.rotate_left(usize::from(!is_before));
        assert_eq!(member.read(stream), if is_before { "ab" } else { "a" });
        assert_eq!(member.offers(), Offers::Introduction);

        let (own, _) = member.notary.introduction(&mut member.batcher);
        member.read([own, RawBatch::seal(Pid::new(3))]);
        let third = member.submit('c');
        let signed = member.offer();
        assert_eq!(member.read([signed]), "abc");
        assert_eq!(third.wait(), Ok(2));
    }
}

#[test]
fn a_forgery_during_an_upgrade_is_not_acknowledged_and_ends_the_trust() {
    for (first, letters, expected) in [(0, "z", "z"), (0, "az", "az"), (1, "z", "")] {
        let mut member = Member::new(UPGRADING);
        let own = member.submit('a');
        member.offer();
        assert_eq!(member.read([unsigned(OWN_ORIGIN, first, letters)]), expected);
        assert_eq!((own.wait(), member.offers()), (Err(Error::Unknown), Offers::Introduction));
    }
}

#[test]
fn signed_batches_wait_for_confirmed_keys_and_stop_a_process_without_any() {
    let mut member = Member::new(Provenance::Inherited(KeySupport::Few));
    let stream = || [unsigned(9, 0, "a"), introduction(1), by(1, unsigned(9, 1, "b"))];
    assert_eq!((member.read(stream()), member.offers()), ("a".into(), Offers::Nothing));
    member.provenance = UPGRADING;
    assert_eq!(member.read([]), "ab");

    let versions = Versions::new(vec![], 4, 1);
    let mut keyless =
        Notary::new(Pid::new(0), 1, Err("no p0.sign".into()), Urgency::None, versions);
    let few = Provenance::Inherited(KeySupport::Few);
    let error = keyless.commit(few, stream().into(), &mut Batcher::new(7)).unwrap_err();
    assert!(error.to_string().contains("no p0.sign"), "{error}");
}

fn announcement(member: usize, version: u64) -> RawBatch {
    by(member, RawBatch::announcement(version))
}

#[test]
fn new_commands_count_from_the_announcement_of_the_third_member_on() {
    let is_small =
        |bytes: &[u8]| heardof_log::internal::decode(bytes).is_ok_and(char::is_lowercase);
    let mut member = Member::with_earlier(Provenance::Founded, vec![is_small]);
    member.read([0, 1, 2, 3].map(introduction));
    assert_eq!(member.offers(), Offers::Announcement(2));

    let forged = RawBatch::announcement(2).signed(Pid::new(1), &[0; _]);
    member.read([announcement(0, 2), announcement(3, 2), announcement(3, u64::MAX), forged]);
    assert_eq!(member.read([by(3, unsigned(9, 0, "aB?"))]), "a");
    assert_eq!(member.offers(), Offers::Signed);

    member.read([announcement(1, 2), announcement(3, 0)]);
    assert_eq!(member.read([by(3, unsigned(9, 3, "C?d"))]), "aCd");
}

#[test]
fn an_outdated_program_stops_where_others_may_apply_a_command() {
    let mut member = Member::introduced();
    member.read([announcement(2, 2), announcement(3, 2)]);
    assert_eq!(member.read([by(3, unsigned(9, 0, "?a"))]), "a");
    assert_eq!(member.read([announcement(1, 2), by(3, unsigned(9, 2, "b?c"))]), "ab!");

    // The new program has not declared its version.
    let mut member = Member::introduced();
    assert_eq!(member.read([by(3, unsigned(9, 0, "?a?")), by(2, unsigned(8, 0, "b?c"))]), "ab!");
}
