//! Seeded random transactions: the footprint equals a recount, no forecast is too low, and neither
//! the steps of an expiry nor a discarded reply shows in the state.

use super::any::random_request;
use super::*;
use crate::store::footprint::{ELEMENT, NODE};
use rand_xoshiro::SplitMix64;
use rand_xoshiro::rand_core::{RngCore, SeedableRng};

/// Requests that expire or that multiply data; `?` is a key.
const SHAPES: &[&str] = &[
    "PEXPIRE ? 20",
    "PEXPIRE ? 3",
    "SET ? v PX 10",
    "LEASE ? 9",
    "LOCK ? ?",
    "UNLOCK ? ?",
    "OWNER ?",
    "END ?",
    "DBSIZE",
    "KEYS *",
    "SETBIT ? 900000 1",
    "SETRANGE ? 70000 x",
    "BITFIELD ? SET u8 #50000 1",
    "BITOP OR ? ? ?",
    "COPY ? ? REPLACE",
    "RENAME ? ?",
    "RPUSH ? a b c d e a b c d e",
    "SADD ? a b c d e @",
    "ZADD ? 1 a 2 @",
    "LREM ? -2 a",
    "SUNIONSTORE ? ? ?",
    "SDIFFSTORE ? ? ?",
    "SORT ? BY none GET * GET # STORE ?",
    "SORT ? ALPHA LIMIT 0 2 GET * STORE ?",
];

fn recount(store: &Store) -> usize {
    let strings =
        |lengths: Vec<usize>| lengths.iter().map(|length| ELEMENT + length).sum::<usize>();
    let values = store.keys.iter().map(|(key, held)| {
        let value = match &**held {
            Held::Text(text) => ELEMENT + text.len(),
            Held::List(list) => ELEMENT + strings(list.iter().map(Vec::len).collect()),
            Held::Hash(hash) => {
                NODE + strings(hash.iter().flat_map(|(f, v)| [f.len(), v.len()]).collect())
            }
            Held::Set(set) => NODE + strings(set.names().map(<[u8]>::len).collect()),
            Held::Sorted(it) => NODE + 2 * strings(it.scores.names().map(<[u8]>::len).collect()),
        };
        ELEMENT + key.len() + value
    });
    let deadlines = strings(store.keys.deadlines().map(|(key, _)| key.len()).collect());

    let mut locks = vec![];
    store.locks.snapshot(&mut locks);
    let (mut rest, mut names) = (&locks[..], vec![]);
    while let Parsed::Request(words, length) = parse(rest) {
        match words[..] {
            [b"LEASED", owner, _] => names.push(owner.len()),
            [b"LOCKED", lock, owner, _] => names.extend([lock.len(), owner.len()]),
            _ => {}
        }
        rest = &rest[length..];
    }
    values.sum::<usize>() + 2 * deadlines + 2 * strings(names)
}

fn snapshot_of(store: &Store) -> Vec<u8> {
    let mut snapshot = vec![];
    store.freeze()(&mut snapshot);
    snapshot
}

/// Moves the clock, and reclaims nothing.
fn hide(store: &mut Store, now: u64) {
    store.now = now;
    store.keys.time(now);
    store.locks.time(now);
    store.watched.time(now);
}

fn run(seed: u64, steps: u64) {
    let mut random = SplitMix64::seed_from_u64(seed);
    let mut next = |most: usize| random.next_u64() as usize % most;
    let long = "x".repeat(30_000);
    let [mut eager, mut lazy, mut foreign] = [(); 3].map(|()| Store::default());
    let mut with_expired = 0;

    for now in 1..steps {
        let (mut requests, mut allowance, mut is_exact) = (vec![], 0, true);
        for _ in 0..=next(5) {
            let Some(mut words) = random_request(&mut next, now) else { continue };
            if next(2) == 0 {
                let shape = SHAPES[next(SHAPES.len())];
                let word = |word| match word {
                    "?" => ["a", "b", "c", "d", "e"][next(5)].as_bytes(),
                    "@" => long.as_bytes(),
                    _ => str::as_bytes(word),
                };
                words = shape.split(' ').map(word).collect();
            }
            // Which key comes next may depend on the expired ones.
            is_exact &= !matches!(words[0], b"RANDOMKEY" | b"SCAN");
            allowance += 2 * NODE + words.iter().map(|it| 4 * (ELEMENT + it.len())).sum::<usize>();
            crate::encoding::put_request(&mut requests, &words);
        }

        let mut command = [&[SEED][..], &now.to_le_bytes(), &[NEW, TOGETHER], &requests].concat();
        if next(8) == 0 {
            command = vec![WATCH_KEYS];
            crate::encoding::put_request(&mut command, &[&[b'a' + next(5) as u8]]);
        }
        let context =
            format!("seed {seed}, step {now}: {:.900}", command.escape_ascii().to_string());

        let need = Forecast::new(&eager, Basis::Current).add_all(&requests).expect("it is current");
        if need > 1 << 20 {
            // The state stays small.
            command = b"*1\r\n$8\r\nFLUSHALL\r\n".to_vec();
        }
        let before = eager.used_bytes();
        let mut answers = [vec![], vec![]];
        eager.apply(&command, &mut answers[0]);
        lazy.apply(&command, &mut answers[1]);
        foreign.apply_unanswered(&command, &mut vec![]);
        while eager.reclaim() {}
        assert!(answers[0] == answers[1] || !is_exact, "{context}");
        assert!(eager.used_bytes() <= need.saturating_add(before + allowance), "{context}");

        eager.time(now);
        foreign.time(now);
        hide(&mut lazy, now);
        lazy.keys.reclaim(0);
        lazy.locks.reclaim(usize::from(next(8) == 0));
        with_expired += u64::from(lazy.is_reclaiming());
        assert_eq!(eager.used_bytes(), recount(&eager), "{context}");
        assert!(eager == lazy && eager == foreign, "{context}");

        if next(50) == 0 {
            assert!(snapshot_of(&lazy) == snapshot_of(&eager), "{context}");
            assert_eq!(lazy.frozen().digest_data(), eager.digest_data(), "{context}");
            assert!(foreign.restore(&snapshot_of(&lazy)));
            foreign.time(now);
            assert_eq!(foreign.used_bytes(), eager.used_bytes(), "{context}");
        }
    }
    assert!(with_expired > steps / 10, "{with_expired} steps had something to reclaim");
}

#[test]
fn sizes_forecasts_and_steps_agree_with_their_definitions() {
    run(1, 2000);
}

#[test]
#[ignore = "slow"]
fn they_agree_for_more_seeds() {
    (2..8).for_each(|seed| run(seed, 5000));
}

#[test]
fn a_mass_expiry_is_reclaimed_in_steps() {
    let mut store = Store::default();
    said(&mut store, "SET kept v");
    said(&mut store, "LEASE owner 10");
    for k in 0..3000 {
        said(&mut store, &format!("SET key{k} v PX 10"));
        said(&mut store, &format!("LOCK lock{k} owner"));
    }
    store.reclaim();

    says(&mut store, &[("@ 10", ""), ("DBSIZE", ":1"), ("RANDOMKEY", "$4 kept")]);
    says(&mut store, &[("LEASE owner 10", "+OK"), ("OWNER lock2999", "*-1"), ("END owner", ":0")]);
    assert_eq!([(); 3].map(|()| store.reclaim()), [true, true, false]);
    assert_eq!(store.used_bytes(), recount(&store));
}

#[test]
fn a_command_that_multiplies_data_is_found_and_named() {
    let mut store = Store::default();
    said(&mut store, "SETRANGE page:1 1000000 x");
    said(&mut store, &format!("RPUSH visits{}", " 1".repeat(1000)));
    let copies = "COPY page:1 a;".repeat(600);
    for (requests, is_hazardous, summary) in [
        ("SET k secret", false, "SET k"),
        ("SETBIT k 4294967295 1", false, "SETBIT k"),
        ("SORT visits GET page:* STORE all", true, "SORT visits"),
        ("SORT visits LIMIT 0 9 GET page:* STORE all", false, "SORT visits"),
        ("RPUSH new 1; SORT new GET page:* STORE all", false, "MULTI of 2 requests, with SORT new"),
        ("COPY visits b; SORT b GET page:* STORE c", true, "MULTI of 2 requests, with COPY visits"),
        (
            "SETBIT a 4000000000 1; SETBIT a 4000000001 1",
            false,
            "MULTI of 2 requests, with SETBIT a",
        ),
        (
            "SETBIT a 4000000000 1; SETBIT b 4000000000 1",
            true,
            "MULTI of 2 requests, with SETBIT a",
        ),
        (&copies, true, "MULTI of 600 requests, with COPY page:1"),
    ] {
        let command = super::replies::command(requests);
        let found = (store.is_hazardous(&command), store.describe(&command));
        assert_eq!(found, (is_hazardous, summary.into()), "{requests:.60}");
    }
}

#[test]
fn a_read_that_needs_too_much_fails() {
    let mut store = Store::default();
    said(&mut store, &format!("SADD s0 {}", "x".repeat(1 << 20)));
    let keys = Vec::from_iter((0..600).map(|k| format!("s{k}")));
    keys[1..].iter().for_each(|key| _ = said(&mut store, &format!("COPY s0 {key}")));

    let mut answer = vec![];
    store.apply(&super::replies::command(&format!("SUNION {}", keys.join(" "))), &mut answer);
    assert_eq!(answer, TOO_LARGE.as_bytes());
}
