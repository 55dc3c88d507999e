//! Sweeps against the difference of two sets, and a process whose peer says anything.

use super::catch_up::CatchUp;
use super::message::{Holdings, MAX_INSTANCES, Message};
use super::record::Attestation;
use super::supplier::{Reply, Supplier};
use super::*;
use heardof_algorithms::PbftNormal;
use heardof_core::Faults;
use heardof_node::disk::decisions::{Floor, Span, Summary};
use heardof_node::storage::Owner;
use heardof_sim::platform::{MS, Mount, Random, Volume};

fn members(me: usize) -> Members {
    Members::new(Pid::new(me), 4, Faults::Byzantine { at_most: 1 }, true)
}

/// A store in which the last three instances are not committed.
fn store(instances: &BTreeSet<u64>, has_files: bool) -> Decisions {
    let files = Arc::new(Mount::new(&<Volume>::default()));
    let directory = Directory { files, path: "data".into(), size_divisor: 1 };
    let owner = Owner { cluster: 0, fingerprint: 0, process: Pid::new(0) };
    let mut store = if has_files {
        Decisions::open(&directory, &owner).unwrap()
    } else {
        Decisions::in_memory()
    };
    for (k, instance) in instances.iter().enumerate() {
        if k + 3 == instances.len() {
            store.commit().unwrap();
        }
        store.put(*instance, Origin::Decided, vec![]).unwrap();
    }
    store
}

fn holdings(store: &mut Decisions, from: u64, summary: Summary) -> Holdings {
    let mut supplier = Supplier::new(1);
    supplier.survey(0, Pid::new(0), (from, summary), store).unwrap();
    let Some((_, Reply::Message(sent))) = supplier.replies.pop() else { panic!("no answer") };
    let Some(Message::Holdings(holdings)) = Message::from_bytes(&sent.to_bytes()) else {
        panic!("{sent:?} is malformed")
    };
    holdings
}

#[test]
fn a_sweep_finds_exactly_the_missing_instances() {
    // The distance of the numbers, one in how many is missing, and whether the peer has files.
    for (stride, gap, has_files) in
        [(1, 2, true), (1, 400, false), (1 << 50, 300, true), (9, 5, false)]
    {
        let mut random = Random::new(stride + gap);
        let theirs: BTreeSet<u64> = (0..1500).map(|k| k * stride + random.below(stride)).collect();
        let mut own: BTreeSet<u64> =
            theirs.iter().copied().filter(|_| !random.one_in(gap)).collect();
        own.pop_last();
        own.extend([1 << 63, 700 * stride + 1]);
        let [mut own_store, mut their_store] = [store(&own, true), store(&theirs, has_files)];

        let mut found = BTreeSet::new();
        let mut cursor = Some(0);
        let mut surveys = 0;
        while let Some(from) = cursor {
            let answer =
                holdings(&mut their_store, from, own_store.summary(from..=u64::MAX).unwrap());
            let mut missing = vec![];
            cursor = sweep::compare(&mut own_store, &answer, &mut missing).unwrap();
            found.extend(missing);
            surveys += 1;
        }

        assert_eq!(found, &theirs - &own, "{stride} {gap}");
        assert!(surveys <= 3 * found.len().min(50) + 3, "{surveys} surveys for {stride} {gap}");
    }
}

/// Runs p0 for ten seconds. The `liars` claim every instance and deliver none, and the other peers
/// have what p0 has. Returns whether p0 is behind, and how many messages it has sent to p1.
fn beside_boasters(liars: usize) -> (bool, usize) {
    let mut own = store(&(0..10).collect(), true);
    let mut catch_up = CatchUp::new(members(0));
    let mut health = Health::default();
    health.has_majority = true;
    let mut sent = 0;
    for now in (0..10_000).map(|k| k * MS) {
        let mut out = vec![];
        catch_up.observe(now, &health);
        catch_up.advance(now, true, &mut own, &mut out).unwrap();
        for (q, message) in out {
            sent += usize::from(q.index() == 1);
            let Message::Survey(from, _) = message else {
                catch_up.handle_serving(now, q, 0, &[]);
                continue;
            };
            let summary = Summary { count: u64::MAX - from, hash: 0 };
            let all =
                (q.index() <= liars).then_some(Span { first: from, last: u64::MAX - 1, summary });
            let spans = all.into_iter().collect();
            let answer = Holdings { from, floor: Floor::default(), spans, recent: vec![] };
            catch_up.handle_holdings(now, q, &answer, &mut own).unwrap();
        }
    }

    catch_up.amend_health(&mut health);
    (health.is_behind, sent)
}

#[test]
fn one_peer_cannot_make_a_process_behind_or_busy() {
    let (is_behind, sent) = beside_boasters(1);
    assert!(!is_behind && sent < 30, "{sent}");
    assert!(beside_boasters(2).0);
}

/// The keys of all processes: a signature is the digest of its signer and its text.
struct AnyKeys;

impl Keys for AnyKeys {
    fn sign(&self, signer: Pid, text: &[u8]) -> Option<[u8; 64]> {
        heardof_net::sha256(&[&encoded(&signer), text].concat()).repeat(2).try_into().ok()
    }
    fn verify(&self, signer: Pid, text: &[u8], signature: &[u8; 64]) -> bool {
        self.sign(signer, text) == Some(*signature)
    }
}

type Pbft = PbftNormal<u64>;

fn results() -> Results<Pbft> {
    Results::new(members(0), "test", Ok(Arc::new(AnyKeys)), None)
}

/// A peer, the decision that it sends for instance 7, and signatures: each with the process that it
/// names, and the one that has made it.
type Claim<'a> = (usize, u64, &'a [(usize, usize)]);

fn adopted(claims: &[Claim<'_>]) -> Option<u64> {
    let mut results = results();
    for (from, value, signers) in claims {
        let mut state: Pbft = heardof_core::Value::decode(&mut &[0; 99][..]).unwrap();
        state.committed = Some(*value);
        let mut attestation = Attestation::unsigned(results.projection.apply(&state).0);
        let text = results.signer.scope.text(7, &attestation.digest);
        let sign =
            |(named, by): &_| (Pid::new(*named), AnyKeys.sign(Pid::new(*by), &text).unwrap());
        attestation.signatures.0.extend(signers.iter().map(sign));

        let from = Pid::new(*from);
        let payload = &[&[1], &encoded(&state)[..]].concat();
        let section =
            Section { kind: SectionKind::Decision, instance: 7, count: 1, round: 0, payload };
        results.handle_message(0, from, &Message::Attest(7, attestation).to_bytes());
        assert!(results.intercept(0, from, &section, false));
    }
    if let Outcome::Ready(state) = results.result(7) { state.unwrap().committed } else { None }
}

#[test]
fn only_a_certificate_or_enough_equal_claims_are_believed() {
    assert_eq!(adopted(&[(1, 5, &[(1, 1)]), (1, 5, &[(1, 1)])]), None);
    assert_eq!(adopted(&[(1, 5, &[(1, 1), (2, 1)])]), None);
    assert_eq!(adopted(&[(1, 5, &[(1, 1)]), (2, 6, &[(2, 2)])]), None);
    assert_eq!(adopted(&[(1, 5, &[(2, 2), (3, 3)])]), Some(5));
    assert_eq!(adopted(&[(1, 5, &[]), (2, 6, &[]), (3, 6, &[])]), Some(6));
}

#[test]
fn a_flood_of_requests_gets_few_answers_and_starves_no_other_peer() {
    let mut results = results();
    results.finish(0, 7, 3, None, None);
    let inquiry = Message::Inquire(vec![7; MAX_INSTANCES]).to_bytes();
    (0..100).for_each(|_| results.handle_message(0, Pid::new(1), &inquiry));
    let answers = results.supplier.replies.len();
    assert!((1000..3000).contains(&answers), "{answers}");

    results.handle_message(0, Pid::new(2), &inquiry);
    assert_eq!(results.supplier.replies.len(), answers + MAX_INSTANCES);
}
