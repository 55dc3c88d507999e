//! Every operation on mailboxes goes through every tool. A failure names the step of "Add an operation on mailboxes" (ARCHITECTURE.md).

use heardof_campaign::dice::Dice;
use heardof_campaign::meaning::{axioms_are_satisfiable, rounds};
use heardof_campaign::reading::read;
use heardof_core::ir::explain::explain;
use heardof_core::machine::Moment;
use heardof_core::{Datum, Interpreted, Machine, Mailbox, Map, Phase, Pid, Program, Set, Value};
use heardof_prove::lower::lower;

/// A use of an operation as text, with its type, and as compiled code.
struct Row {
    call: &'static str,
    result: &'static str,
    compiled: fn(&Mailbox<usize>, Pid) -> Datum,
}

macro_rules! rows {
    (|$mailbox:ident, $me:ident| $($call:expr => $result:ty,)*) => {
        &[$(Row { call: stringify!($call), result: stringify!($result), compiled: |$mailbox, #[allow(unused)] $me| $call.to_datum() }),*]
    };
}

const ROWS: &[Row] = rows! { |mailbox, me|
    mailbox.len() => usize,
    mailbox.is_empty() => bool,
    mailbox.senders().contains(&me) => bool,
    mailbox.from(me).cloned() => Option<usize>,
    mailbox.count(|m| *m > 0) => usize,
    mailbox.any(|m| *m > 0) => bool,
    mailbox.all(|m| *m > 0) => bool,
    mailbox.pick(|m| *m > 0).cloned() => Option<usize>,
    mailbox.min().cloned() => Option<usize>,
    mailbox.max().cloned() => Option<usize>,
    mailbox.max_by_key(|m| *m).cloned() => Option<usize>,
    mailbox.most_often().cloned() => Option<usize>,
    mailbox.ranked(1).cloned() => Option<usize>,
    mailbox.mean_ranked(0, 1, 2) => Option<usize>,
    mailbox.join(|m| Set::of([*m])).is_some_and(|all| all.contains(&1)) => bool,
    mailbox.merge(|m| Map::on(&Set::of([*m]), |_| true)).len() => usize,
    mailbox.map(|m| if *m > 0 { Some(*m) } else { None }).len() => usize,
};

/// The prover reports these rows as not covered. It joins values of a `JoinSemilattice`, but no sets of numbers.
const WITHOUT_FORMULA: [&str; 3] = ["mean_ranked", "join", "merge"];

const ALGORITHM: &str = "
use heardof::prelude::*;
#[derive(State)]
pub struct P { pub x: usize, pub result: Option<RESULT> }
#[process]
impl Process for P {
    type Input = usize;
    type Rounds = (R,);
    fn init(x: usize, _ctx: &Context) -> Self { Self { x, result: None } }
}
pub struct R;
#[round]
impl Round<P> for R {
    type Message = usize;
    fn send(p: &P, _ctx: &Context) -> Outbox<usize> { broadcast(p.x) }
    fn update(p: &mut P, mailbox: &Mailbox<usize>, ctx: &Context) { let me = ctx.id(); p.result = Some(CALL); }
}
#[spec]
impl P {
    #[invariant]
    fn equal(s: &System<Self>) -> bool { s.forall_pairs(|i, j| s[i].result == s[j].result && s[i].x == s[j].x) }
}";

fn name(row: &Row) -> &'static str {
    row.call.split(['.', '(']).nth(1).expect("a method call")
}

#[test]
fn every_operation_has_a_row() {
    let methods = include_str!("../../syntax/src/lower/builtins.rs");
    let blocks = include_str!("../../core/src/mailbox.rs").split("\nimpl");
    let blocks = blocks.filter(|block| block.lines().next().is_some_and(|head| head.contains(" Mailbox<")));
    let public = blocks.flat_map(|block| block.split("    pub fn ").skip(1)).filter_map(|rest| rest.split(['(', '<']).next());
    let operations = public.filter(|name| methods.contains(&format!("(\"{name}\", &[")));
    assert_eq!(operations.collect::<Set<_>>(), ROWS.iter().map(name).collect());
}

#[test]
fn all_tools_agree_with_the_compiled_operation() {
    let (me, parameters) = (Pid::new(1), &().to_datum());
    let at = Moment {
        id: me,
        n: 4,
        round: 0,
        phase: Phase::new(0),
        coordinator: me,
        parameters,
        coin: false,
        request: None,
        drew: false.into(),
    };
    for row @ Row { call, result, compiled } in ROWS {
        let text = ALGORITHM.replace("RESULT", result).replace("CALL", call);
        let algorithm = read(&text).unwrap_or_else(|error| panic!("steps 2 and 3, {call}: {error}"));
        let (interpreted, program) = (Interpreted::new(algorithm.clone()), Program::new(&algorithm).expect(call));
        for (step, machine) in [(4, &interpreted as &dyn Machine), (5, &program)] {
            let state = machine.init(&Datum::nat(0), &at).expect(call);
            // Two bits for each sender: no message, or one of three values.
            for bits in 0..256usize {
                let mailbox: Mailbox<usize> =
                    Pid::all(4).filter_map(|q| Some((q, (bits >> (2 * q.index()) & 3).checked_sub(1)?))).collect();
                let found = machine.update(0, &state, &mailbox.map(|m| Some(m.to_datum())), &at);
                let found = found.map(|state| state.field("result").expect("a field").to_string());
                assert_eq!(found, Ok(format!("Some({})", compiled(&mailbox, me))), "step {step}, {call} of {mailbox:?}");
            }
        }
        assert!(!explain(&algorithm).contains(&format!("{}(mb_p", name(row))), "step 6, {call}: no words");
        let problem = lower(&algorithm);
        assert_eq!(problem.uncovered.is_empty(), !WITHOUT_FORMULA.contains(&name(row)), "step 7, {call}: {:?}", problem.uncovered);
        if problem.uncovered.is_empty() {
            assert_eq!(axioms_are_satisfiable(&algorithm, &problem, 80, &mut Dice::new(1)), Ok(()), "step 7, {call}");
            let compared = rounds(&algorithm, &problem, 80, &mut Dice::new(1));
            assert!(compared.as_ref().is_ok_and(|counts| counts.iter().all(|count| *count > 20)), "step 7, {call}: {compared:?}");
        }
    }
}
