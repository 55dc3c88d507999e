//! Numbers of a machine word are in its range, and what may leave it is to be shown not to: what
//! only holds without overflow is not proved, and no counterexample has numbers that the program
//! has not.

use heardof_algorithms::OneThirdRule;
use heardof_core::describe::describe;
use heardof_core::ir::text::parse_functions;
use heardof_core::ir::{Algorithm, Speaks, SpecKind, SpecText};
use heardof_core::machine::Moment;
use heardof_core::{Datum, Described, Interpreted, Machine, Mailbox, Native, Phase, Pid};
use heardof_prove::lower::lower;
use heardof_prove::prove::{Settings, Verdict, prove};
use heardof_prove::refutation::{Replay, explain, replay};
use heardof_prove::solver::{Choice, locate};
use heardof_test_support::not_tested;
use std::cell::Cell;
use std::time::Duration;

/// A process whose number changes in every round, whatever it hears, and that is said never to
/// become another.
macro_rules! changing {
    ($name:ident, $word:ident, |$x:ident| $change:expr, $never:expr) => {
        mod $name {
            use heardof::prelude::*;

            #[derive(State)]
            pub struct Changing {
                pub x: $word,
                #[output]
                pub before: Option<$word>,
            }

            #[process]
            impl Process for Changing {
                type Input = $word;
                type Rounds = (Change,);
                fn init(input: $word, _: &Context) -> Self {
                    Self { x: input, before: None }
                }
            }

            pub struct Change;

            #[round]
            impl Round<Changing> for Change {
                type Message = ();
                fn send(_: &Changing, _: &Context) -> Outbox<()> {
                    silent()
                }
                fn update(p: &mut Changing, _: &Mailbox<()>, _: &Context) {
                    let $x = p.x;
                    p.before = Some($x);
                    p.x = $change;
                }
            }

            #[spec]
            impl Changing {
                #[invariant]
                pub fn never(s: &System<Self>) -> bool {
                    s.forall(|i| s[i].x != $never)
                }
            }
        }
    };
}

changing!(next_u8, u8, |x| x + 1, 0);
changing!(guarded_u8, u8, |x| if x < 255 { x + 1 } else { 7 }, 255);
changing!(next_u64, u64, |x| x + 1, 0);
changing!(next_i64, i64, |x| x + 1, 0);
changing!(less_u16, u16, |x| x - 3, 65533);
changing!(less_u64, u64, |x| x - 3, 5);
changing!(less_i32, i32, |x| x - 3, 0 - 5);
changing!(twice_u32, u32, |x| 2 * x, 6);
changing!(twice_i32, i32, |x| x * 2, 0 - 6);
changing!(half_u8, u8, |x| x / 2, 128);
changing!(half_i32, i32, |x| x / 2, 0 - 3);
changing!(rest_u8, u8, |x| x % 4, 4);
changing!(rest_i32, i32, |x| x % 4, 0 - 3);
changing!(rest_again_i32, i32, |x| x % 4, 0 - 4);
changing!(at_least_u64, u64, |x| x.saturating_sub(9), 3);
changing!(at_least_i32, i32, |x| x.saturating_sub(9), 0 - 2147483647 - 1);
changing!(apart_i32, i32, |x| if x.abs_diff(5) == 7 { 1 } else { 0 }, 1);
changing!(option_i32, i32, |x| Some(0 - 1).map_or(5, |y| y), 5);
changing!(
    matched_i32,
    i32,
    |x| match x - 1 {
        0 => 3,
        _ => 4,
    },
    3
);

/// Whether the round is stuck where a process has this number.
fn is_stuck(algorithm: &Algorithm, x: &str) -> bool {
    // The text, for it is stuck without a panic.
    let machine = Interpreted::new(algorithm.clone());
    let x = Datum::parse(x, &algorithm.input)
        .unwrap_or_else(|error| panic!("the program has no such number: {error}"));
    let (id, phase, parameters) = (Pid::new(0), Phase::new(0), &Datum::Unit);
    let at = Moment {
        id,
        n: 1,
        round: 0,
        phase,
        coordinator: id,
        parameters,
        coin: false,
        request: None,
        drew: Cell::new(false),
    };
    let state = machine.init(&x, &at).expect("`init` has a result");
    machine.update(0, &state, &Mailbox::default(), &at).is_err()
}

/// What became of the conditions that the round never makes the number, and that its operations are
/// defined: `+` is proved, `-` has a counterexample, which the program confirms.
fn outcomes<P: Described>() -> String {
    let machine = Native::<P>::new().expect("a description");
    let mut problem = lower(machine.algorithm(), Duration::MAX).problem;
    assert_eq!(problem.uncovered, []);
    problem
        .conditions
        .retain(|c| c.name.starts_with("defined/Change/") || c.name.starts_with("inductive/"));
    let settings =
        Settings { solver: Choice::Z3, seed: 0, timeout: Duration::from_secs(60), threads: 1 };
    let proofs = prove(&problem, &settings, &|_| ()).expect("the solver answers");
    let told = proofs.iter().zip(&problem.conditions).map(|(proof, condition)| {
        let what = condition.name.split(['/', ':', '@']).nth(3).unwrap_or("never");
        match &proof.verdict {
            Verdict::Proved(_) => format!("{what} +"),
            Verdict::Refuted(model) if what == "never" => {
                assert_eq!(
                    replay(&problem, &machine, condition, model, Duration::MAX),
                    Replay::Same,
                    "{}",
                    model.show(&problem.terms)
                );
                format!("{what} -")
            }
            Verdict::Refuted(model) => {
                let x = &explain(&problem, machine.algorithm(), condition, model, Duration::MAX)
                    .table[1][1];
                assert!(is_stuck(machine.algorithm(), x), "{} with {x}", condition.name);
                format!("{what} -")
            }
            Verdict::Unknown(why) => format!("{what} unknown: {why}"),
        }
    });
    told.collect::<Vec<_>>().join(", ")
}

#[test]
fn what_leaves_its_word_is_found_and_nothing_else() {
    if let Err(error) = locate(&Choice::Z3) {
        return not_tested(error);
    }
    macro_rules! table {
        ($($name:ident: $expected:expr;)*) => {$(
            assert_eq!(outcomes::<$name::Changing>(), $expected, "{}", stringify!($name));
        )*};
    }
    table! {
        next_u8: "never +, add -";
        guarded_u8: "never -, add +";
        next_u64: "never +";
        next_i64: "never -";
        less_u16: "never +, sub -";
        less_u64: "never -, sub -";
        less_i32: "never -, sub -, sub +";
        twice_u32: "never -, mul -";
        twice_i32: "never -, mul -, mul -";
        half_u8: "never +";
        half_i32: "never -";
        rest_u8: "never +";
        rest_i32: "never -";
        rest_again_i32: "never +";
        at_least_u64: "never -";
        at_least_i32: "never -";
        apart_i32: "never -";
        option_i32: "never +, sub +, sub +";
        matched_i32: "never -, sub -, sub +";
    }
}

/// One-Third Rule with one more property, of numbers as a file may have them that no compiler has
/// seen.
#[test]
fn numbers_that_are_too_large_have_no_formula() {
    for (text, expected) in [
        ("(op > (op + (method n s) 1000000000000) 0)", None),
        (
            "(op > (method n s) 9223372036854775807)",
            Some("9223372036854775807 is too large a number"),
        ),
        ("(op > (op * 1000000000 1000000000) (method n s))", Some("`*` makes too large a number")),
        (
            "(op > (op * 1000000000 (op * (method n s) 1000000000)) 1)",
            Some("`*` makes too large a number"),
        ),
        (
            "(block (let a (op * 1000000000 1000000)) (op > (op + (op + a a) (method n s)) 1))",
            Some("`+` makes too large a number"),
        ),
    ] {
        let mut algorithm = describe::<OneThirdRule<u64>>().expect("a description");
        let function = parse_functions(&format!("(fn large (s) {text})")).expect(text).remove(0);
        let (kind, speaks, doc) = (SpecKind::Property, Speaks::State, String::new());
        algorithm.specs.push(SpecText {
            name: "large".into(),
            kind,
            speaks,
            problem: None,
            doc,
            function,
        });
        let uncovered = lower(&algorithm, Duration::MAX).problem.uncovered;
        match expected {
            None => assert_eq!(uncovered, [], "{text}"),
            Some(why) => {
                assert!(
                    uncovered.iter().any(|gap| gap.to_string().contains(why)),
                    "{text}: {uncovered:?}"
                )
            }
        }
    }
}
