use super::*;
use heardof_core::Pid;
use heardof_node::storage;
use heardof_test_support::by_tier;
use std::collections::BTreeSet;

const NUMBER: u64 = 9;

fn owner() -> Owner {
    Owner { cluster: 1, fingerprint: 2, process: Pid::new(0) }
}

/// Reuses `file` for a journal with a batch for each of these values.
fn written(mut file: Vec<u8>, number: u64, values: &[Vec<u8>]) -> Vec<u8> {
    let generation = Generation::of(&file).map_or(Generation::FIRST, Generation::next);
    assert!(generation.ignores(0, &file));

    let mut stamper = Stamper::new(generation);
    let (mut bytes, mut log) = storage::create(&owner());
    for value in values {
        log.put_parts(7, None, &[value]);
        bytes.extend(log.seal().unwrap());
        let full = stamper.append(number, &bytes, |_, _| Err(io::ErrorKind::StorageFull.into()));
        assert!(full.is_err());

        let end = stamper.end_of(bytes.len()) as usize;
        let write_at = |part: &[u8], offset| {
            file[offset as usize..end][..part.len()].copy_from_slice(part);
            Ok(())
        };
        stamper.append(number, &std::mem::take(&mut bytes), write_at).unwrap();
    }
    file
}

/// An obsolete journal whose batches have the places and numbers of these, and go on behind them.
fn spare(values: &[Vec<u8>]) -> Vec<u8> {
    let lengths = values.iter().map(Vec::len).chain([300, 300]);
    let old: Vec<_> = lengths.map(|length| vec![1; length]).collect();
    let sectors = 3 + old.concat().len() / PAYLOAD;
    written(vec![FILLER; sectors * SECTOR], NUMBER - 3, &old)
}

/// The values that a replica would start with.
fn accepted(file: &[u8]) -> Option<Vec<Vec<u8>>> {
    let mut values = vec![];
    let mut visit = |_, _, value: &[u8]| values.push(value.to_vec());
    let tail = visit_journal(&owner(), Some(NUMBER), Cursor::new(file), &mut visit).unwrap();
    (tail == Ok(Tail::Filled)).then_some(values)
}

fn sector(position: usize) -> std::ops::Range<usize> {
    position * SECTOR..(position + 1) * SECTOR
}

#[test]
fn every_torn_write_is_dropped_and_no_old_batch_is_read() {
    for padding in 0..PAYLOAD {
        let values = [vec![2; padding], vec![3; 600]];
        let before = written(spare(&values), NUMBER, &values[..1]);
        let after = written(spare(&values), NUMBER, &values);
        let changed: Vec<_> = (0..after.len() / SECTOR)
            .filter(|position| before[sector(*position)] != after[sector(*position)])
            .collect();
        assert_eq!(accepted(&before).unwrap(), values[..1]);
        assert_eq!(accepted(&after).unwrap(), values);

        for reached in 1..(1 << changed.len()) - 1 {
            let mut torn = before.clone();
            for (_, position) in changed.iter().enumerate().filter(|(k, _)| reached >> k & 1 == 1) {
                torn[sector(*position)].copy_from_slice(&after[sector(*position)]);
            }
            // The last sector may hold only the trailer.
            let found = accepted(&torn).unwrap();
            assert!(found == values[..1] || found == values, "{padding}, {reached:b}");
        }
    }
}

#[test]
#[ignore = "slow"]
fn damage_never_hides_a_write() {
    for padding in (380..440).step_by(by_tier(15, 3)) {
        // A value may look like a sector that was not written.
        let values = [vec![2; padding], vec![FILLER; 2 * PAYLOAD - 41]];
        let whole = written(spare(&values), NUMBER, &values);
        let check = |file: &[u8], at: usize| match accepted(file) {
            Some(found) => assert!(found == values && (at >= 4 * SECTOR || file == whole), "{at}"),
            None => assert!(at < 5 * SECTOR, "byte {at} is unused"),
        };

        for at in 0..whole.len() {
            check(&whole[..at], at);

            let mut flipped = whole.clone();
            flipped[at] ^= 1 << (at % 8);
            check(&flipped, at);

            for (lost, length) in [(0, 4), (0, SECTOR), (0, whole.len()), (0xff, SECTOR)] {
                let mut damaged = whole.clone();
                damaged[at..(at + length).min(whole.len())].fill(lost);
                check(&damaged, at);
            }
        }
    }
}

#[test]
fn a_lost_or_misdirected_write_is_refused() {
    let values = [vec![2; 1700], vec![3; 600], vec![4; 10]];
    let old = spare(&values);
    let whole = written(old.clone(), NUMBER, &values);
    assert_eq!(accepted(&old), None);

    for position in 0..5 {
        for wrong in [&old[sector(position)], &whole[sector(position + 1)]] {
            let mut file = whole.clone();
            file[sector(position)].copy_from_slice(wrong);
            assert_eq!(accepted(&file), None, "sector {position}");
        }
    }
}

/// The checksum is linear, so what a flip does to it depends on neither content nor position.
#[test]
fn no_flipped_bit_changes_a_generation() {
    let spread = |number: u32| number.wrapping_mul(GENERATION_FACTOR);
    let differences: BTreeSet<u32> =
        (1..256).flat_map(|a| (1..a).map(move |b| spread(a) ^ spread(b))).collect();
    assert!(differences.iter().all(|difference| difference.count_ones() > 1));

    for bit in 0..8 * PAYLOAD {
        let mut payload = [0; PAYLOAD];
        payload[bit / 8] = 1 << (bit % 8);
        assert!(!differences.contains(&(crc32(&payload) ^ crc32(&[0; PAYLOAD]))), "bit {bit}");
    }
}

#[test]
fn a_generation_that_returns_does_not_ignore_its_old_sectors() {
    let mut file = spare(&[vec![2; 900]]);
    for _ in 1..255 {
        file = written(file, NUMBER, &[vec![]]);
    }

    let next = Generation::of(&file).unwrap().next();
    assert!(next.ignores(0, &file[..2 * SECTOR]) && !next.ignores(0, &file));
}

/// A torn write would leave it within a batch, where it would look like damage.
#[test]
fn an_invalid_sector_is_not_reused() {
    let mut file = spare(&[vec![2; 900]]);
    assert!(Generation::FIRST.next().ignores(0, &file));

    file[SECTOR] ^= 1;
    assert!(!Generation::FIRST.next().ignores(0, &file));
}

#[test]
fn a_long_write_is_stamped_in_parts() {
    let values = [vec![2; 30], (0..2 * PART_BYTES).map(|at| (at % 251) as u8).collect(), vec![4]];
    assert!(accepted(&written(spare(&values), NUMBER, &values)).unwrap() == values);
}

/// The stamps were computed with zlib.
#[test]
fn stored_bytes_are_stable() {
    let sector = |content: &[u8], stamp: u32| {
        [content, &[FILLER; PAYLOAD][content.len()..], &stamp.to_le_bytes()].concat()
    };
    let expected =
        [sector(b"HRLG\x02\x09\0\0\0\0\0\0\0", 0x2f94_477e), sector(b"abc", 0x58f0_54a2)].concat();

    let mut file = vec![];
    let write_at = |part: &[u8], _| io::Write::write_all(&mut file, part);
    Stamper::new(Generation::FIRST.next()).append(NUMBER, b"abc", write_at).unwrap();
    assert_eq!(file, expected);
}
