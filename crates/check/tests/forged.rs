//! What Byzantine processes forge: exactly the valid signatures and certificates, and the extreme
//! numbers that a process calculates with.

use heardof_check::{CheckError, Options, Report, Values, check, induction, mutants};
use heardof_core::machine::{Interpreted, Machine, Moment};
use heardof_core::{Datum, Mailbox, Phase, Pid};
use std::cell::Cell;
use std::collections::BTreeSet;
use std::path::Path;

/// An algorithm with one Byzantine process and the rounds `Sign` and `Show`. Only `Show` has
/// messages.
#[derive(Clone, Copy)]
struct Case {
    statement: &'static str,
    message: &'static str,
    sign: &'static str,
    send: &'static str,
    update: &'static str,
    halted: &'static str,
    /// A property of the process `i`.
    claim: &'static str,
}

const BASE: Case = Case {
    statement: "u8",
    message: "Signed<u8>",
    sign: "",
    send: "silent()",
    update: "",
    halted: "false",
    claim: "s[i].seen.is_none()",
};

impl Case {
    fn machine(&self) -> Interpreted {
        let Case { statement, message, sign, send, update, halted, claim } = self;
        let source = format!(
            "use heardof::prelude::*;
            use heardof::signatures::{{Certificate, Signed, SigningKey}};
            #[derive(State)]
            pub struct P {{ pub input: bool, pub key: SigningKey<{statement}>, pub own: \
             Option<Signed<{statement}>>, pub seen: Option<u8> }}
            #[process] impl Process for P {{
                type Input = bool;
                type Rounds = (Sign, Show);
                fn init(input: bool, ctx: &Context) -> Self {{ Self {{ input, key: \
             SigningKey::new(), own: None, seen: None }} }}
                fn faults(_: &()) -> Faults {{ Faults::Byzantine {{ at_most: 1 }} }}
                fn halted(&self) -> bool {{ {halted} }}
            }}
            pub struct Sign;
            #[round] impl Round<P> for Sign {{
                type Message = ();
                fn send(p: &P, ctx: &Context) -> Outbox<()> {{ broadcast(()) }}
                fn update(p: &mut P, mailbox: &Mailbox<()>, ctx: &Context) {{ {sign} }}
            }}
            pub struct Show;
            #[round] impl Round<P> for Show {{
                type Message = {message};
                fn send(p: &P, ctx: &Context) -> Outbox<{message}> {{ {send} }}
                fn update(p: &mut P, mailbox: &Mailbox<{message}>, ctx: &Context) {{ {update} }}
            }}
            #[spec] impl P {{ #[property] pub fn claim(s: &System<Self>) -> bool {{ s.forall(|i| \
             {claim}) }} }}"
        );
        let load = |_: &Path| Ok(source.clone().into_bytes());
        let problems = include_str!("../../language/src/problems.rs");
        let mut reading = heardof_reader::read(Path::new("case.rs"), &load, problems)
            .expect("the source is in memory");
        assert!(reading.errors.is_empty(), "{:?} in\n{source}", reading.errors);
        Interpreted::new(reading.algorithms.remove(0).algorithm)
    }

    /// The result of a check, whose counterexamples replay.
    fn check(&self, n: usize, phases: usize) -> Report {
        let machine = self.machine();
        let report = check(&machine, &options(n, phases), &|_| {})
            .unwrap_or_else(|error| panic!("{}: {error}", self.update));
        report
            .violations
            .iter()
            .for_each(|violation| violation.run.replay(&machine).expect("the run replays"));
        report
    }
}

fn options(n: usize, phases: usize) -> Options {
    Options { n: Some(n..=n), phases: Some(phases), ..Options::default() }
}

/// A process with the input `true` signs 7, which is outside the enumerated values, and never sends
/// it.
const SEVEN: Case = Case { sign: "if p.input { p.key.sign(7, ctx); }", ..BASE };
/// It accepts a signature of 7 that the sender has not made.
const RELAYED: Case = Case {
    update: "if mailbox.senders().any(|q| mailbox.from(*q).is_some_and(|m| m.signer() != *q && \
             *m.value() == 7)) { p.seen = Some(7); }",
    ..SEVEN
};
const CERTIFIED: Case = Case {
    message: "Certificate<u8>",
    update: "p.seen = mailbox.max().map(|c| *c.value());",
    ..SEVEN
};
/// A process that hears all signs the number of the phase. It accepts its own signature from
/// anybody.
const REPLAYED: Case = Case {
    sign: "p.own = None; if mailbox.len() == ctx.n() { p.own = \
           Some(p.key.sign(ctx.phase().number() as u8, ctx)); }",
    send: "broadcast_some(&p.own)",
    update: "if p.own.is_none() && mailbox.any(|m| m.signer() == ctx.id()) { p.seen = Some(0); }",
    ..BASE
};

#[test]
#[rustfmt::skip]
fn the_adversary_has_exactly_the_valid_signatures() {
    let cases = [
        ("no signature is made up", Case { claim: "s[i].seen.is_none() || s.exists(|j| s[j].input)", ..RELAYED }, 3, 1, true),
        ("a lost signature is known", RELAYED, 3, 1, false),
        ("so is that of a halted process", Case { halted: "self.key.has_signed(&7)", ..RELAYED }, 3, 1, false),
        ("a signature of this round is not", Case { sign: "", update: "if !p.key.has_signed(&7) && mailbox.any(|m| m.signer() == ctx.id()) { p.seen = Some(7); } p.key.sign(7, ctx);", ..BASE }, 2, 2, true),
        ("nothing is replayed in the first phase", REPLAYED, 2, 1, true),
        ("an old signature is replayed", REPLAYED, 2, 2, false),
        ("a certificate needs two correct signers", Case { claim: "s[i].seen.is_none() || s[i].seen == Some(7) && s.count(|j| s[j].input) >= 2", ..CERTIFIED }, 4, 1, true),
        ("the faulty member completes it", Case { claim: "s[i].seen.is_none() || s.count(|j| s[j].input) >= 3", ..CERTIFIED }, 4, 1, false),
        ("inside other types", Case { message: "(bool, Vec<Option<Certificate<u8>>>)", update: "if mailbox.any(|m| m.0 && m.1.len() == 2 && m.1.iter().all(|c| c.is_some())) { p.seen = Some(7); }", ..SEVEN }, 2, 1, false),
        ("inside a map", Case { message: "Map<Pid, Signed<u8>>", update: "if mailbox.any(|m| m.get(&ctx.id()).is_some_and(|s| *s.value() == 7)) { p.seen = Some(7); }", ..SEVEN }, 2, 1, false),
        ("a faulty member signs the largest number", Case { update: "p.seen = mailbox.max().map(|m| m.value().saturating_add(1));", claim: "s[i].seen != Some(255)", ..BASE }, 2, 1, false),
        ("but has no certificate of it", Case { update: "p.seen = mailbox.max().map(|c| c.value() + 1);", claim: "true", ..CERTIFIED }, 2, 1, true),
    ];
    for (name, case, n, phases, holds) in cases {
        let report = case.check(n, phases);
        assert_eq!(report.holds(), holds, "{name}: {:?}", report.violations);
        assert!(report.violations.iter().all(|violation| violation.property == "claim"), "{name}: {:?}", report.violations);
    }
}

#[test]
#[rustfmt::skip]
fn extreme_numbers_are_forged_where_a_process_calculates() {
    let cases = [
        ("u64", "if mailbox.all(|m| *m + 1 > *m) { p.seen = None; }", false),
        ("(bool, i64)", "if mailbox.any(|m| m.0 && m.1 - 1 == 5) { p.seen = None; }", false),
        ("Phase", "if mailbox.count(|m| m.number() + 1 == 9) > 0 { p.seen = None; }", false),
        ("u8", "if p.seen.is_some_and(|k| 2 * k == 9) { p.input = true; } p.seen = mailbox.max().cloned();", false),
        ("usize", "if mailbox.any(|m| *m < 100 && *m + 1 == 9) { p.seen = None; }", true),
    ];
    for (message, update, holds) in cases {
        let report = Case { message, update, claim: "true", ..BASE }.check(2, 2);
        assert_eq!(report.violations.iter().map(|violation| violation.kind.word()).collect::<Vec<_>>(), ["stuck"][..usize::from(!holds)], "{update}");
    }
    let report = Case { message: "u8", update: "p.seen = mailbox.max().map(|m| m + 1);", claim: "true", ..BASE }.check(2, 1);
    assert!(report.violations[0].explanation.ends_with("after it received the forged 255 from p0"), "{:?}", report.violations);
    // Without a calculation, 255 is forged because the claim names it.
    assert!(!Case { message: "u8", update: "p.seen = mailbox.max().cloned();", claim: "s[i].seen != Some(255)", ..BASE }.check(2, 1).holds());
}

#[test]
fn a_run_with_an_invalid_signature_does_not_replay() {
    let mut run = RELAYED.check(2, 1).violations.remove(0).run;
    // Without the round in which it was signed.
    run.rounds.remove(0);
    run.path.acts.remove(0);
    run.path.states.remove(1);
    run.path.states[0].round = 1;
    let replayed = run.replay(&RELAYED.machine());
    assert!(matches!(replayed, Err(heardof_check::ReplayError::Unsigned(..))), "{replayed:?}");
}

#[test]
fn the_limits_apply_to_valid_messages() {
    let with_values = |case: Case, values| {
        check(&case.machine(), &Options { values: Values::Fixed(values), ..options(2, 1) }, &|_| {})
    };
    assert!(
        with_values(BASE, 64).is_ok_and(|report| report.holds()),
        "64 of 128 signatures are those of the faulty process"
    );
    assert!(matches!(with_values(BASE, 65), Err(CheckError::TooLarge { .. })));
    let many = Case {
        message: "Set<Certificate<u8>>",
        sign: "for k in 0..13 { p.key.sign(k, ctx); }",
        ..BASE
    };
    let refusal =
        with_values(many, 2).map(|report| report.holds()).map_err(|error| error.to_string());
    assert!(
        refusal.as_ref().is_err_and(|why| why.contains("8192 or more ways to forge")),
        "{refusal:?}"
    );
}

#[test]
fn induction_starts_from_states_with_valid_signatures() {
    let is_inductive = |claim| {
        let machine = Case { claim, ..BASE }.machine();
        let options = Options { values: Values::Fixed(1), ..options(1, 1) };
        induction(&machine, &options, &|_, _| {})
            .unwrap_or_else(|error| panic!("{error}"))
            .violations
            .is_empty()
    };
    assert!(is_inductive("s[i].own.as_ref().is_none_or(|own| s[i].key.has_signed(own.value()))"));
    assert!(!is_inductive("s[i].own.is_none()"));
}

#[test]
fn mutants_leave_the_library_of_signatures_alone() {
    let all = mutants::generate(REPLAYED.machine().algorithm());
    assert!(!all.is_empty());
    for mutant in all {
        assert!(
            mutant.id.starts_with("Sign.")
                || mutant.id.starts_with("Show.")
                || !mutant.id.contains("::"),
            "{}",
            mutant.id
        );
        assert!(heardof_core::typed::Typed::new(&mutant.algorithm).is_ok(), "{}", mutant.id);
    }
}

/// Every reachable state with the given faulty process, without caches, reductions or the checker's
/// notion of validity.
struct BruteForce<'a> {
    machine: &'a Interpreted,
    n: usize,
    faulty: Option<usize>,
}

impl BruteForce<'_> {
    fn moment(&self, p: usize, round: usize) -> Moment<'static> {
        let (id, phase, coordinator, drew) =
            (Pid::new(p), Phase::new(round / 2), Pid::new(round / 2 % self.n), Cell::new(false));
        Moment {
            id,
            n: self.n,
            round,
            phase,
            coordinator,
            parameters: &Datum::Unit,
            coin: false,
            request: None,
            drew,
        }
    }

    /// The statements are 0 and 1.
    fn forgeries(&self, states: &[Datum], round: usize) -> Vec<Datum> {
        let sort = &self.machine.algorithm().rounds[round % 2].message;
        let signed = |p: usize, statement: &Datum| {
            let key = states[p].field("key").and_then(|key| key.field("heardof_signed"));
            Some(p) == self.faulty
                || matches!(key, Some(Datum::Set(statements)) if statements.contains(statement))
        };
        let is_valid =
            |message: &Datum| match (message.field("signer"), message.field("heardof_value")) {
                (Some(Datum::Pid(signer)), Some(statement)) => signed(signer.index(), statement),
                (_, Some(statement)) => {
                    2 * (0..self.n).filter(|p| signed(*p, statement)).count() > self.n + 1
                }
                _ => true,
            };
        sort.enumerate(&heardof_core::Bounds { n: self.n, values: 2, phases: 1, nat: 0 })
            .into_iter()
            .filter(is_valid)
            .collect()
    }

    fn outcomes(&self, states: &[Datum], round: usize, p: usize) -> Vec<Datum> {
        let is_active =
            |q: usize| Some(q) != self.faulty && self.machine.halted(&states[q]) == Ok(false);
        if !is_active(p) {
            return vec![states[p].clone()];
        }
        let mut mailboxes = vec![vec![]];
        for q in 0..self.n {
            let sent = || {
                self.machine
                    .send(round % 2, &states[q], &self.moment(q, round))
                    .expect("a message")
                    .message_to(Pid::new(p))
                    .cloned()
            };
            let messages = if Some(q) == self.faulty {
                self.forgeries(states, round)
            } else {
                is_active(q).then(sent).flatten().into_iter().collect()
            };
            let with = |m: Datum| {
                mailboxes
                    .iter()
                    .map(move |mailbox| [mailbox, &[(Pid::new(q), m.clone())][..]].concat())
            };
            mailboxes = messages.into_iter().flat_map(with).chain(mailboxes.clone()).collect();
        }
        let update = |mailbox| {
            self.machine.update(
                round % 2,
                &states[p],
                &Mailbox::from_iter(mailbox),
                &self.moment(p, round),
            )
        };
        mailboxes
            .into_iter()
            .map(|mailbox| update(mailbox).expect("a state"))
            .collect::<BTreeSet<_>>()
            .into_iter()
            .collect()
    }

    /// The states, summed over all inputs and rounds.
    fn count(&self, rounds: usize) -> u64 {
        let init = |p: usize, input| {
            self.machine.init(&Datum::Bool(input), &self.moment(p, 0)).expect("a state")
        };
        let firsts = |p: usize| {
            if Some(p) == self.faulty {
                vec![init(p, false)]
            } else {
                vec![init(p, false), init(p, true)]
            }
        };
        let mut level: BTreeSet<Vec<Datum>> =
            heardof_core::datum::product((0..self.n).map(firsts)).into_iter().collect();
        let mut count = level.len();
        for round in 0..rounds {
            let successors = |states: &Vec<Datum>| {
                heardof_core::datum::product((0..self.n).map(|p| self.outcomes(states, round, p)))
            };
            level = level.iter().flat_map(successors).collect();
            count += level.len();
        }
        count as u64
    }
}

#[test]
fn a_brute_force_reaches_as_many_states() {
    let signs = Case {
        sign: "if mailbox.len() == ctx.n() { p.key.sign(u8::from(p.input), ctx); }",
        claim: "s.round() < 9",
        ..BASE
    };
    let others = Case {
        update: "p.seen = mailbox.pick(|m| m.signer() == ctx.id()).map(|m| *m.value());",
        ..signs
    };
    let certified = Case { message: "Certificate<u8>", update: CERTIFIED.update, ..signs };
    let halting = Case { halted: "self.key.has_signed(&1)", ..certified };
    for (case, n, phases) in [
        (others, 2, 2),
        (certified, 2, 2),
        (halting, 3, 1),
        (Case { claim: signs.claim, ..REPLAYED }, 2, 2),
    ] {
        let machine = &case.machine();
        let faulty = (0..n).map(Some).chain([None]);
        let expected: u64 =
            faulty.map(|faulty| BruteForce { machine, n, faulty }.count(2 * phases)).sum();
        assert_eq!(
            case.check(n, phases).figures.iter().map(|figures| figures.states).sum::<u64>(),
            expected,
            "{}",
            case.update
        );
    }
}
