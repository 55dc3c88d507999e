//! Loops of liveness failures, choices and arbitrary coordinators, in compiled algorithms.

use heardof::prelude::*;
use heardof_check::{Options, Report, check};
use heardof_core::context::Coin;
use heardof_core::machine::{Interpreted, Machine, Moment, Native};
use heardof_core::trace::recorded_update;
use heardof_core::value::{Value, digest};
use heardof_core::{Datum, Described};
use std::collections::BTreeSet;

fn checked(machine: &dyn Machine, n: usize, phases: usize) -> Report {
    let report = check(
        machine,
        &Options { n: Some(n..=n), phases: Some(phases), ..Options::default() },
        &|_| {},
    )
    .expect("it is covered");
    report
        .violations
        .iter()
        .for_each(|violation| assert_eq!(violation.run.replay(machine), Ok(())));
    report
}

fn native<P: Described>() -> Native<P> {
    Native::new().expect("it has a description")
}

/// A bit that changes in every round.
#[derive(State)]
pub struct Flip {
    /// The bit.
    pub x: bool,
}

#[process]
impl Process for Flip {
    type Input = bool;
    type Rounds = (Negate,);
    fn init(x: bool, _ctx: &Context) -> Self {
        Self { x }
    }
}

/// Negates the bit.
pub struct Negate;

#[round]
impl Round<Flip> for Negate {
    type Message = ();
    fn send(_p: &Flip, _ctx: &Context) -> Outbox<()> {
        silent()
    }
    fn update(p: &mut Flip, _mailbox: &Mailbox<()>, _ctx: &Context) {
        p.x = !p.x;
    }
}

#[spec]
impl Flip {
    /// Any round is good.
    #[liveness(eventually_always)]
    pub fn good(ho: &HeardOf<Self>) -> bool {
        ho.n() > 0
    }
    /// Different bits stay different.
    #[termination]
    pub fn equal(s: &System<Self>) -> bool {
        s.forall_pairs(|i, j| s[i].x == s[j].x)
    }
}

#[test]
fn a_loop_returns_to_the_same_state_and_not_to_a_renaming() {
    let machine = native::<Flip>();
    assert!(machine.algorithm().has_consecutive_good_phases());
    let report = checked(&machine, 2, 1);
    let [violation] = report.violations.as_slice() else { panic!("{:?}", report.violations) };
    assert_eq!((violation.loop_start, violation.run.rounds.len()), (Some(0), 2));
    assert_eq!(violation.run.end().now, violation.run.start().now);
    assert!(violation.run.rounds.iter().all(|round| round.good));
}

/// Two numbers that the coordinator chooses.
#[derive(State)]
pub struct Dice {
    /// The numbers of the last round; `None` if the process did not coordinate it.
    pub thrown: (Option<u8>, Option<u8>),
    /// Whether it also coordinated the round before.
    pub again: bool,
}

#[process]
impl Process for Dice {
    type Input = ();
    type Rounds = (Throw,);
    fn init(_: (), _ctx: &Context) -> Self {
        Self { thrown: (None, None), again: false }
    }
    fn coordinator(phase: Phase, n: usize, _: &()) -> Pid {
        phase.any_process(n)
    }
}

/// Chooses the numbers.
pub struct Throw;

#[round]
impl Round<Dice> for Throw {
    type Message = ();
    fn send(_p: &Dice, _ctx: &Context) -> Outbox<()> {
        silent()
    }
    fn update(p: &mut Dice, _mailbox: &Mailbox<()>, ctx: &Context) {
        let sides = if ctx.is_coordinator() { Set::of([1, 2, 3]) } else { Set::new() };
        p.again = p.thrown.0.is_some() && ctx.is_coordinator();
        p.thrown = (ctx.choose_from(&sides), ctx.choose_from(&sides));
    }
}

#[spec]
impl Dice {
    /// False if a process coordinates twice in a row.
    #[property]
    pub fn unlucky(s: &System<Self>) -> bool {
        s.forall(|i| !(s[i].again && s[i].thrown == (Some(3), Some(2))))
    }
}

#[test]
fn every_choice_of_every_coordinator_is_explored() {
    let machine = native::<Dice>();
    // One first state, and nine after the round. The processes are interchangeable.
    let one_phase = checked(&machine, 2, 1);
    assert_eq!((one_phase.figures[0].states, one_phase.violations.len()), (10, 0));
    let two_phases = checked(&machine, 2, 2);
    assert_eq!((&two_phases.figures[0].parameters, two_phases.violations.len()), (&Datum::Unit, 1));
}

#[test]
fn the_choices_of_a_node_are_found_again_and_cover_the_set() {
    let (compiled, first) = (native::<Dice>(), Dice { thrown: (None, None), again: false });
    let (interpreted, id, phase) =
        (Interpreted::new(compiled.algorithm().clone()), Pid::new(0), Phase::new(0));
    let at = Moment {
        id,
        n: 1,
        round: 0,
        phase,
        coordinator: id,
        parameters: &Datum::Unit,
        coin: false,
        request: None,
        drew: false.into(),
    };
    let (mut ctx, mut seen) = (Context::new(id, 1, 0, phase, id, ()), BTreeSet::new());
    for seed in 0..64 {
        let mut after = first.clone();
        ctx.enter(0, phase, id, Coin::Of(seed, 0));
        Throw::update(&mut after, &Mailbox::default(), &ctx);
        assert_eq!(
            recorded_update(
                &compiled,
                0,
                &first.to_datum(),
                &Mailbox::default(),
                &at,
                digest(&after)
            ),
            Ok(after.to_datum())
        );
        assert_eq!(
            recorded_update(
                &interpreted,
                0,
                &first.to_datum(),
                &Mailbox::default(),
                &at,
                digest(&after)
            ),
            Ok(after.to_datum())
        );
        seen.insert(after.thrown);
    }
    assert_eq!(seen.len(), 9);
    let impossible = Dice { thrown: (Some(4), Some(1)), again: false };
    assert_ne!(
        recorded_update(
            &compiled,
            0,
            &first.to_datum(),
            &Mailbox::default(),
            &at,
            digest(&impossible)
        ),
        Ok(impossible.to_datum())
    );
}

/// Chooses where no tool looks.
#[derive(State)]
pub struct Hidden {
    /// The result.
    pub x: bool,
}

#[process]
impl Process for Hidden {
    type Input = ();
    type Rounds = (Tell,);
    fn init(_: (), _ctx: &Context) -> Self {
        Self { x: false }
    }
}

/// Chooses in a native `send`.
pub struct Tell;

#[round]
#[native("hides a choice")]
impl Round<Hidden> for Tell {
    type Message = Option<bool>;
    fn send(_p: &Hidden, ctx: &Context) -> Outbox<Option<bool>> {
        broadcast(ctx.choose_from(&Set::of([false, true])))
    }
    fn update(p: &mut Hidden, mailbox: &Mailbox<Option<bool>>, _ctx: &Context) {
        p.x = mailbox.any(|m| *m == Some(true));
    }
}

#[spec]
impl Hidden {
    /// False with one of the choices.
    #[property]
    pub fn unset(s: &System<Self>) -> bool {
        s.forall(|i| !s[i].x)
    }
}

#[test]
fn a_choice_in_a_native_send_is_refused() {
    let error =
        check(&native::<Hidden>(), &Options { n: Some(1..=1), ..Options::default() }, &|_| {})
            .expect_err("it is not explored");
    assert!(error.to_string().contains("only `update` may call `choose_from`"), "{error}");
}
