//! Numbers have one meaning: on the edges of every word, compiled code and the interpreter of its
//! text have the same results, and are stuck for the same reason.

use heardof::prelude::*;
use heardof_core::Program;
use heardof_core::datum::{Datum, Sort};
use heardof_core::machine::{Interpreted, Machine, Moment, Native, Stuck, Subject};
use heardof_core::system::SystemData;
use std::cell::Cell;
use std::collections::BTreeMap;

/// A process that calculates with two numbers of a word; the message says what.
macro_rules! calculator {
    ($module:ident, $word:ident) => {
        mod $module {
            use heardof::prelude::*;

            #[derive(State)]
            pub struct Calculator {
                pub a: $word,
                pub b: $word,
                pub maybe: Option<$word>,
                pub holds: bool,
                #[output]
                pub done: Option<bool>,
            }

            #[pure]
            pub fn doubled(k: $word) -> $word {
                k * 2
            }

            #[process]
            impl Process for Calculator {
                type Input = $word;
                type Rounds = (Calculate,);
                fn init(input: $word, _: &Context) -> Self {
                    Self { a: input, b: 1, maybe: None, holds: false, done: None }
                }
            }

            pub struct Calculate;

            #[round]
            impl Round<Calculator> for Calculate {
                type Message = usize;
                fn send(p: &Calculator, _: &Context) -> Outbox<usize> {
                    if p.a - p.b > 0 { broadcast(1) } else { silent() }
                }
                fn update(p: &mut Calculator, mailbox: &Mailbox<usize>, _: &Context) {
                    match mailbox.len() {
                        0 => p.a += p.b,
                        1 => p.a -= p.b,
                        2 => p.a *= p.b,
                        3 => p.a /= p.b,
                        4 => p.a %= p.b,
                        5 => p.a = p.a.min(p.b),
                        6 => p.a = p.a.max(5),
                        7 => p.a = p.a.saturating_sub(p.b),
                        8 => p.holds = p.a.abs_diff(p.b) > 3,
                        9 => p.a += 1,
                        10 => p.a = 100 - p.a,
                        11 => p.a = doubled(p.a) - 7,
                        12 => p.maybe = Some(p.a).filter(|k| *k < 100).map(|k| k * p.b),
                        13 => p.holds = Set::of([p.a, 3]).contains(&p.b),
                        14 => p.a = p.maybe.unwrap_or(127) + 1,
                        15 => {
                            p.a = match p.a {
                                0 => 4,
                                k @ (1 | 2) => k - 2,
                                127 => 0,
                                k => k / 2,
                            }
                        }
                        _ => p.holds = p.a <= p.b && p.maybe.is_none_or(|k| k + p.b > p.a),
                    }
                }
            }

            #[spec]
            impl Calculator {
                #[property]
                pub fn sums(s: &System<Self>) -> bool {
                    s.forall(|i| s[i].a + s[i].b > 3) || s.exists_value(|v: &$word| v - 1 < 100)
                }
            }
        }
    };
}

calculator!(of_u8, u8);
calculator!(of_u16, u16);
calculator!(of_u32, u32);
calculator!(of_u64, u64);
calculator!(of_usize, usize);
calculator!(of_i32, i32);
calculator!(of_i64, i64);

const OPERATIONS: usize = 17;

/// How often each outcome was met: a result, or why there is none.
type Outcomes = BTreeMap<&'static str, usize>;

fn compare(native: &dyn Machine, word: &Sort, outcomes: &mut Outcomes) {
    let text = Interpreted::new(native.algorithm().clone());
    assert_eq!(text.algorithm(), native.algorithm(), "the text stays as it was written");
    let program = Program::new(native.algorithm()).expect("its sorts fit");
    let range = word.range().expect("a word has numbers");
    let (least, most) = (*range.start(), *range.end());
    let edges = [
        least,
        least + 1,
        -128,
        -7,
        -2,
        -1,
        0,
        1,
        2,
        3,
        7,
        64,
        100,
        127,
        most / 2 + 1,
        most - 1,
        most,
    ];
    let numbers: Vec<Datum> = edges.iter().filter_map(|k| word.number(*k)).collect();
    let at = Moment {
        id: Pid::new(0),
        n: OPERATIONS,
        round: 0,
        phase: Phase::new(0),
        coordinator: Pid::new(0),
        parameters: &Datum::Unit,
        coin: false,
        request: None,
        drew: Cell::new(false),
    };
    let both = |of: &str, f: &dyn Fn(&dyn Machine) -> Result<String, Stuck>| {
        // Most panics are wanted here.
        let hook = std::panic::take_hook();
        std::panic::set_hook(Box::new(|_| ()));
        let compiled = f(native);
        std::panic::set_hook(hook);
        for text in [&text as &dyn Machine, &program] {
            assert_eq!(f(text), compiled, "{of} of {word}: the text, then the code");
        }
        match compiled {
            Ok(_) => "a result",
            Err(Stuck::Overflow) => "overflow",
            Err(Stuck::Underflow) => "underflow",
            Err(Stuck::DivisionByZero) => "division by zero",
            Err(other) => panic!("{of} of {word}: {other}"),
        }
    };
    for a in &numbers {
        let first = native.init(a, &at).expect("`init` has a result");
        assert_eq!(text.init(a, &at).as_ref(), Ok(&first));
        for b in &numbers {
            let state = first.clone().with_field("b", b.clone()).expect("a field");
            let outcome = both(&format!("{a} - {b} > 0"), &|m| {
                m.send(0, &state, &at).map(|sent| format!("{sent:?}"))
            });
            *outcomes.entry(outcome).or_default() += 1;
            let (now, parameters) = (vec![state.clone()], Datum::Unit);
            let system = SystemData {
                first: now.clone(),
                now,
                round: 0,
                parameters,
                kernel: Set::new(),
                byzantine: Set::new(),
            };
            let outcome = both(&format!("{a} + {b} > 3"), &|m| {
                m.holds(0, Subject::State(&system)).map(|holds| holds.to_string())
            });
            *outcomes.entry(outcome).or_default() += 1;
            for maybe in [Datum::NONE, Datum::some(b.clone())] {
                let state = state.clone().with_field("maybe", maybe).expect("a field");
                for operation in 0..OPERATIONS {
                    let mailbox: Mailbox<Datum> =
                        Pid::all(operation).map(|q| (q, Datum::nat(1))).collect();
                    let of = format!("operation {operation} on {state}");
                    let outcome = both(&of, &|m| {
                        m.update(0, &state, &mailbox, &at).map(|after| after.to_string())
                    });
                    *outcomes.entry(outcome).or_default() += 1;
                }
            }
        }
    }
}

#[test]
fn every_word_has_the_meaning_that_rustc_gives_it() {
    let mut all = Outcomes::new();
    macro_rules! compare_all {
        ($($module:ident, $word:ident;)*) => {$(
            let native = Native::<$module::Calculator>::new().expect("a description");
            let mut outcomes = Outcomes::new();
            compare(&native, &<$word as Value>::sort(), &mut outcomes);
            assert_eq!(outcomes.len(), 4, "of {}: {outcomes:?}", stringify!($word));
            outcomes.into_iter().for_each(|(outcome, count)| *all.entry(outcome).or_default() += count);
        )*};
    }
    compare_all! {
        of_u8, u8;
        of_u16, u16;
        of_u32, u32;
        of_u64, u64;
        of_usize, usize;
        of_i32, i32;
        of_i64, i64;
    }
    assert!(all.values().sum::<usize>() > 10_000, "{all:?}");
}
