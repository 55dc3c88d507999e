use super::*;
use proptest::prelude::*;

fn owner() -> Owner {
    Owner { cluster: 7, fingerprint: 0xabcdef, process: Pid::new(3) }
}

fn state(round: u64, size: usize) -> Entry {
    Entry::State {
        round,
        bytes: (0..size).map(|k| (k as u8).wrapping_mul(31) ^ round as u8).collect(),
    }
}

/// A log of these batches, and the lengths after each of them.
fn log(batches: &[Vec<(u64, Entry)>]) -> (Vec<u8>, Vec<usize>) {
    let (mut bytes, mut log) = create(&owner());
    let mut ends = vec![bytes.len()];
    for batch in batches {
        batch.iter().for_each(|(instance, entry)| log.put(*instance, entry));
        bytes.extend(log.seal().expect("a batch has entries"));
        ends.push(bytes.len());
    }
    (bytes, ends)
}

/// A naive reference: the entries after these batches.
fn after(batches: &[Vec<(u64, Entry)>]) -> BTreeMap<u64, Entry> {
    batches.iter().flatten().cloned().collect()
}

fn three() -> Vec<Vec<(u64, Entry)>> {
    vec![
        vec![(1, state(4, 30)), (2, state(8, 700))],
        vec![(1, state(5, 1500)), (9, Entry::Over { bytes: vec![1, 2] })],
        vec![(2, state(9, 600)), (3, state(1, 0)), (1, Entry::Over { bytes: vec![] })],
    ]
}

#[test]
fn what_was_written_is_recovered_and_the_log_goes_on() {
    let (mut bytes, _) = log(&three());
    let Recovered { mut log, entries, whole } = recover(&owner(), &bytes).unwrap();
    assert_eq!((entries, whole), (after(&three()), bytes.len()));
    assert_eq!(log.seal(), None);
    log.put(5, &state(77, 3));
    bytes.extend(log.seal().unwrap());
    assert_eq!(recover(&owner(), &bytes).unwrap().entries[&5], state(77, 3));
}

/// A batch that is torn at any byte recovers to the state before it.
#[test]
fn a_torn_batch_is_dropped_wherever_it_is_cut() {
    let (bytes, ends) = log(&three());
    for cut in 0..=bytes.len() {
        let batches = ends.iter().filter(|end| **end <= cut).count();
        let found = recover(&owner(), &bytes[..cut]).unwrap_or_else(|why| panic!("{cut}: {why}"));
        let (whole, known) = if batches == 0 { (0, 0) } else { (ends[batches - 1], batches - 1) };
        assert_eq!((found.whole, found.entries), (whole, after(&three()[..known])), "cut at {cut}");
    }
}

/// Unwritten 512-byte sectors of a batch hold zeros or old data. Each batch is tested as the last
/// one.
#[test]
fn a_batch_of_which_some_sectors_are_missing_is_dropped() {
    for last in 0..3 {
        let (bytes, ends) = log(&three()[..=last]);
        let start = ends[last];
        let sectors: Vec<usize> = (start / 512..=bytes.len() / 512).collect();
        for (old, missing) in [0_u8, 0xff, 0x5a]
            .into_iter()
            .flat_map(|old| (1..1_u32 << sectors.len()).map(move |missing| (old, missing)))
        {
            let mut torn = bytes.clone();
            for (_, sector) in sectors.iter().enumerate().filter(|(k, _)| missing >> k & 1 == 1) {
                let (from, to) = ((sector * 512).max(start), ((sector + 1) * 512).min(bytes.len()));
                torn[from..to].fill(old);
            }
            let found = recover(&owner(), &torn).unwrap_or_else(|why| panic!("{missing:b}: {why}"));
            let (whole, known) =
                if torn == bytes { (bytes.len(), last + 1) } else { (start, last) };
            assert_eq!(
                (found.whole, found.entries),
                (whole, after(&three()[..known])),
                "batch {last}, {missing:b} of {old}"
            );
        }
    }
}

/// With one flipped bit anywhere, recovery never returns any state but the latest. Each batch is
/// tested as the last one.
#[test]
fn a_flipped_bit_is_a_refusal() {
    for last in 0..3 {
        let (bytes, ends) = log(&three()[..=last]);
        let (mut header, mut middle, mut end) = (0, 0, 0);
        for bit in 0..8 * bytes.len() {
            let mut rotten = bytes.clone();
            rotten[bit / 8] ^= 1 << (bit % 8);
            match recover(&owner(), &rotten) {
                Err(Refusal::Damaged { at: 0, .. } | Refusal::NoLog) => header += 1,
                Err(Refusal::Damaged { at, .. }) if at == ends[last] => end += 1,
                Err(Refusal::Damaged { .. }) => middle += 1,
                other => panic!("batch {last}, bit {bit}: {other:?}"),
            }
        }
        assert_eq!(
            [header, middle, end],
            [8 * HEADER, 8 * (ends[last] - HEADER), 8 * (bytes.len() - ends[last])]
        );
    }
}

/// The same for a durable batch followed by one that is torn at any byte. A simulation with bit rot
/// and torn writes found this case.
#[test]
fn a_flipped_bit_before_a_torn_batch_is_a_refusal() {
    let (bytes, ends) = log(&[vec![(1, state(4, 30))], vec![(1, state(5, 20))]]);
    for cut in ends[1]..ends[2] {
        for bit in 8 * ends[0]..8 * ends[1] {
            let mut rotten = bytes[..cut].to_vec();
            rotten[bit / 8] ^= 1 << (bit % 8);
            assert!(
                matches!(recover(&owner(), &rotten), Err(Refusal::Damaged { at, .. }) if at == ends[0]),
                "bit {bit}, cut at {cut}"
            );
        }
    }
}

#[test]
fn a_batch_in_the_wrong_place_is_a_refusal() {
    let (bytes, ends) = log(&three());
    // The second batch is not there: the write went elsewhere.
    let missing = [&bytes[..ends[1]], &bytes[ends[2]..]].concat();
    assert_eq!(
        recover(&owner(), &missing),
        Err(Refusal::Damaged { at: ends[1], why: "a batch is missing before it" })
    );
    // The batch is present but has a hole, and a valid batch follows.
    let mut hole = bytes.clone();
    hole[ends[1]..ends[2]].fill(0);
    assert_eq!(
        recover(&owner(), &hole),
        Err(Refusal::Damaged { at: ends[1], why: "an invalid batch is followed by a valid one" })
    );
}

#[test]
fn logs_of_others_are_refused_by_name() {
    let (bytes, _) = log(&three());
    for (other, what) in [
        (Owner { cluster: 8, ..owner() }, "cluster"),
        (Owner { fingerprint: 1, ..owner() }, "algorithm"),
        (Owner { process: Pid::new(2), ..owner() }, "process"),
    ] {
        assert_eq!(recover(&other, &bytes), Err(Refusal::Foreign { what }));
    }
    assert_eq!(
        recover(&owner(), b"something else, and long enough for a header"),
        Err(Refusal::NoLog)
    );
    assert_eq!(recover(&owner(), &[]).unwrap().whole, 0);
}

proptest! {
    /// Arbitrary bytes are recovered or refused, and the prefix reported as valid is valid.
    #[test]
    fn no_bytes_make_it_panic(tail in proptest::collection::vec(any::<u8>(), 0..300), keep in 0_usize..2000) {
        let (bytes, _) = log(&three());
        let bytes = [&bytes[..keep.min(bytes.len())], &tail].concat();
        if let Ok(found) = recover(&owner(), &bytes) {
            let again = recover(&owner(), &bytes[..found.whole]).expect("it is whole");
            prop_assert_eq!(again, found);
        }
    }

    /// Compares the fast search for a flipped bit with brute force.
    #[test]
    fn one_flip_is_found_where_there_is_one(size in 0_usize..40, flips in proptest::collection::vec(any::<proptest::sample::Index>(), 0..4)) {
        let (bytes, ends) = log(&[vec![(6, state(3, size))]]);
        let mut batch = bytes[ends[0]..].to_vec();
        for flip in flips {
            let bit = flip.index(8 * batch.len());
            batch[bit / 8] ^= 1 << (bit % 8);
        }
        let whole = |bytes: &[u8]| super::batch(bytes).is_some();
        let one = (0..8 * batch.len()).any(|bit| {
            let mut mended = batch.clone();
            mended[bit / 8] ^= 1 << (bit % 8);
            whole(&mended)
        });
        prop_assert_eq!(is_one_flip(&batch), one && !whole(&batch));
    }
}

#[test]
fn a_log_is_read_a_batch_at_a_time() {
    let (bytes, ends) = log(&three());
    let mut found = BTreeMap::new();
    for (number, end) in ends[1..].iter().enumerate() {
        let batch = &bytes[ends[number]..*end];
        assert_eq!(batch_length(*batch.first_chunk().unwrap()), Some(batch.len()));
        let mut visit = |instance, round: Option<u64>, bytes: &[u8]| {
            let bytes = bytes.to_vec();
            found.insert(
                instance,
                round.map_or(Entry::Over { bytes: bytes.clone() }, |round| Entry::State {
                    round,
                    bytes,
                }),
            );
        };
        assert!(visit_batch(batch, number as u64, &mut visit));
        assert!(
            !visit_batch(batch, number as u64 + 1, &mut visit)
                && !visit_batch(&batch[..batch.len() - 1], number as u64, &mut visit)
        );
        let flipped: Vec<u8> =
            batch.iter().enumerate().map(|(k, byte)| byte ^ u8::from(k == 40)).collect();
        assert!(!visit_batch(&flipped, number as u64, &mut visit));
    }
    assert_eq!(found, after(&three()));
    assert_eq!(batch_length([0; 8]), None);
}
