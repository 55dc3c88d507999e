//! Each case of `standard/cases.rs` has the same result as compiled code, as the text of the macros
//! and as that of the reader, on random states with the ends of each type.

#[rustfmt::skip]
#[allow(clippy::all, clippy::pedantic)]
mod cases;

use cases::{Fault, Stage, Standard};
use heardof::prelude::*;
use heardof_core::Program;
use heardof_core::datum::Datum;
use heardof_core::machine::{Machine, Moment, Native};
use rand_xoshiro::SplitMix64;
use rand_xoshiro::rand_core::{RngCore, SeedableRng};
use std::cell::Cell;
use std::time::Duration;

const CASES: usize = 75;
const STATES: u64 = 150;

struct Random(SplitMix64);

impl Random {
    fn one_of<T: Copy>(&mut self, all: &[T]) -> T {
        all[(self.0.next_u64() % all.len() as u64) as usize]
    }

    fn small(&mut self) -> u64 {
        self.one_of(&[0, 1, 2, 3])
    }

    fn large(&mut self) -> u64 {
        self.one_of(&[0, 0, 1, 1, 999, 1 << 40, u64::MAX / 2, u64::MAX - 1, u64::MAX])
    }

    fn duration(&mut self) -> Duration {
        Duration::new(self.large(), self.one_of(&[0, 0, 1, 1_999_999, 500_000_000, 999_999_999]))
    }

    fn state(&mut self, case: usize) -> Standard {
        let [small, other] = [self.small(), self.small()];
        let duration = self.duration();
        Standard {
            case,
            a: self.small(),
            b: self.small(),
            large: self.large(),
            k: self.one_of(&[0, 1, 2, 7, 1_000_000_000, u32::MAX]),
            flag: self.one_of(&[false, true]),
            o: self.small().checked_sub(1),
            r: self.one_of(&[
                Ok(small),
                Ok(2),
                Err(Fault::Full),
                Err(Fault::Late),
                Err(Fault::Code(1)),
            ]),
            s: self.one_of(&[Ok(other), Err(other)]),
            m: (0..self.small()).map(|_| (self.small(), self.small())).collect(),
            set: (0..self.small()).map(|_| self.small()).collect(),
            keys: vec![],
            d: self.duration(),
            e: self.duration(),
            t: self.one_of(&[None, Some(duration)]),
            stage: self.one_of(&[Stage::Late, Stage::Full, Stage::Done { at: 2 }]),
        }
    }
}

#[test]
#[ignore = "slow"]
fn the_text_of_each_case_means_what_its_code_does() {
    let native = Native::<Standard>::new().unwrap_or_else(|e| panic!("{e}"));
    let file =
        crate::drafts::read(include_str!("standard/cases.rs")).unwrap_or_else(|e| panic!("{e}"));
    assert_eq!(file.fingerprint(), native.algorithm().fingerprint());
    let programs = [native.algorithm(), &file]
        .map(|text| Program::new(text).unwrap_or_else(|e| panic!("{e}")));

    let id = Pid::new(0);
    let at = Moment {
        id,
        n: 1,
        round: 0,
        phase: Phase::new(0),
        coordinator: id,
        parameters: &().to_datum(),
        coin: false,
        request: None,
        drew: Cell::new(false),
    };
    let step =
        |machine: &dyn Machine, state: &Datum| machine.update(0, state, &Mailbox::default(), &at);

    for case in 0..CASES {
        let mut random = Random(SplitMix64::seed_from_u64(case as u64 * STATES));
        let mut has_effect = false;
        for _ in 0..STATES {
            let state = random.state(case);
            let has_empty_tree = state.m.is_empty() || state.set.is_empty();
            let state = state.to_datum();

            let code = step(&native, &state).ok();
            has_effect |= code.as_ref().is_some_and(|next| *next != state);
            for text in programs.iter().map(|program| step(program, &state)) {
                let may_differ =
                    has_empty_tree && text.as_ref().is_err_and(|stuck| stuck.is_reversed_range());
                assert!(
                    may_differ || text.as_ref().ok() == code.as_ref(),
                    "case {case} in {state}:\n  code {code:?}\n  text {text:?}"
                );
            }
        }
        assert!(has_effect, "case {case} never changes the state");
    }
}

/// Types of the user that have the names of those of std.
#[pure]
mod own {
    use heardof::prelude::*;

    #[derive(Data, Copy)]
    pub struct Duration(u8);

    impl Duration {
        const ZERO: Duration = Duration(7);
        fn from_secs(secs: u8) -> Duration {
            Duration(secs + 1)
        }
    }

    #[derive(Data, Copy)]
    pub enum Result {
        Err(u8),
        Ok(u8),
    }

    #[derive(State)]
    pub struct Own {
        pub wait: Duration,
        pub is_ordered: bool,
        pub result: Result,
    }

    #[process]
    impl Process for Own {
        type Input = ();
        type Rounds = (Step,);
        fn init(_: (), _: &Context) -> Self {
            let result = Result::Err(1);
            Self { wait: Duration::from_secs(1), is_ordered: result < Result::Ok(0), result }
        }
    }

    pub struct Step;

    #[round]
    impl Round<Own> for Step {
        type Message = ();
        fn send(_: &Own, _: &Context) -> Outbox<()> {
            silent()
        }
        fn update(p: &mut Own, _: &Mailbox<()>, _: &Context) {
            use self::Result::*;
            if let Err(k) = p.result {
                p.result = Result::Ok(k);
                p.wait = Duration::ZERO;
            }
        }
    }

    #[spec]
    impl Own {}
}

#[test]
fn types_of_the_user_keep_their_meaning() {
    let native = Native::<own::Own>::new().unwrap_or_else(|e| panic!("{e}"));
    let text = native
        .algorithm()
        .all_functions()
        .map(heardof_core::ir::text::print_function)
        .collect::<String>();
    assert!(text.contains("(fn Duration::from_secs") && text.contains("(pv Result::Err"), "{text}");
    assert!(!text.contains("time::") && !text.contains("$result"), "{text}");
}
