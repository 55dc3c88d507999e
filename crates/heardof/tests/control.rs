//! Each case of `control/cases.rs` has the same result as compiled code, as the text of the macros
//! and as that of the reader, on random states.

#[rustfmt::skip]
#[allow(clippy::all, clippy::pedantic)]
mod cases;

use cases::{Control, Pair, Role};
use heardof::prelude::*;
use heardof_core::Program;
use heardof_core::datum::Datum;
use heardof_core::machine::{Machine, Moment, Native};
use rand_xoshiro::SplitMix64;
use rand_xoshiro::rand_core::{RngCore, SeedableRng};
use std::cell::Cell;
use std::collections::BTreeMap;
use std::path::Path;

const CASES: usize = 86;
const STATES: usize = 120;

struct Random(SplitMix64);

impl Random {
    fn below(&mut self, k: usize) -> usize {
        (self.0.next_u64() % k as u64) as usize
    }

    fn small(&mut self) -> usize {
        self.below(4)
    }

    fn many<T, C: FromIterator<T>>(&mut self, one: impl Fn(&mut Self) -> T) -> C {
        (0..self.below(5)).map(|_| one(self)).collect()
    }

    fn state(&mut self, case: usize) -> Control {
        Control {
            case,
            a: self.small(),
            b: self.small(),
            byte: [0, 1, 128, 255][self.small()],
            signed: [i32::MIN, -5, -1, 0, 7, i32::MAX][self.below(6)],
            flag: self.small() < 2,
            o: self.below(5).checked_sub(1),
            v: self.many(Self::small),
            w: self.many(Self::small),
            pairs: self.many(|random| (random.small(), random.small())),
            pair: Pair { x: self.small(), y: self.small() },
            m: self.many(|random| (random.small(), random.small())),
            lists: self.many(|random| (random.small(), random.many(Self::small))),
            set: self.many(Self::small),
            role: match self.below(3) {
                0 => Role::Idle,
                1 => Role::Voter(self.small(), self.small() < 2),
                _ => Role::Leader { next: self.many(Self::small), term: self.small() },
            },
        }
    }
}

#[test]
#[ignore = "slow"]
fn the_text_of_each_case_means_what_its_code_does() {
    let native = Native::<Control>::new().unwrap_or_else(|e| panic!("{e}"));
    let file = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/control/cases.rs");
    let reading = heardof_reader::read(
        &file,
        &|path: &Path| std::fs::read(path),
        include_str!("../../language/src/problems.rs"),
    )
    .expect("it is there");
    assert_eq!(reading.errors, []);
    let programs = [native.algorithm(), &reading.algorithms[0].algorithm]
        .map(|text| Program::new(text).unwrap_or_else(|e| panic!("{e}")));
    let (id, parameters) = (Pid::new(0), ().to_datum());
    let phase = Phase::new(0);
    let at = Moment {
        id,
        n: 1,
        round: 0,
        phase,
        coordinator: id,
        parameters: &parameters,
        coin: false,
        request: None,
        drew: Cell::new(false),
    };
    let step = |machine: &dyn Machine, state: &Datum| {
        let sent = machine.send(0, state, &at).map(|outbox| outbox.message_to(id).cloned());
        (sent.ok(), machine.update(0, state, &Mailbox::default(), &at).ok())
    };
    let mut wrong = BTreeMap::new();
    for case in 0..CASES {
        let (mut random, mut has_effect) = (Random(SplitMix64::seed_from_u64(case as u64)), false);
        for _ in 0..STATES {
            let state = random.state(case).to_datum();
            let code = step(&native, &state);
            has_effect |= code.1.as_ref().is_some_and(|next| *next != state);
            if let Some(text) =
                programs.iter().map(|program| step(program, &state)).find(|text| *text != code)
            {
                wrong.insert(
                    case,
                    format!("case {case} in {state}:\n  code {code:?}\n  text {text:?}"),
                );
            }
        }
        assert!(has_effect, "case {case} never changes the state");
    }
    assert!(wrong.is_empty(), "{}", wrong.into_values().collect::<Vec<_>>().join("\n"));
}
