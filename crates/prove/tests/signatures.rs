//! Signatures: the prover's adversary can do what the checker's can, and nothing more.

use super::translation::read_source;
use heardof_certify::{SolverProgram, check_condition};
use heardof_core::Interpreted;
use heardof_core::ir::Algorithm;
use heardof_prove::certificate;
use heardof_prove::crosscheck::{Mismatch, Options, cross_check};
use heardof_prove::lower::lower;
use heardof_prove::prove::{Settings, Verdict, prove};
use heardof_prove::refutation::{Replay, replay};
use heardof_prove::solver::{Choice, locate};
use heardof_test_support::not_tested;
use std::time::Duration;

const BYZANTINE: &str = "Faults::Byzantine { at_most: q.f }";

/// An algorithm that sends the field `held`. The claim is about the states `old` and `new` of a
/// correct process. `{signed}` in it stands for "a correct process had signed the statement in
/// `got` before the round".
fn algorithm(faults: &str, statement: &str, message: &str, update: &str, claim: &str) -> Algorithm {
    let claim = claim.replace(
        "{signed}",
        "new.got.as_ref().is_none_or(|t| before.exists(|j| before[j].key.has_signed(t)))",
    );
    read_source(&format!(
        "use heardof::prelude::*;
        use heardof::signatures::{{Certificate, Signed, SigningKey}};
        type T = {statement};
        #[derive(Data)]
        pub struct Q {{ pub f: usize }}
        #[derive(Data)]
        pub enum Mixed {{ Plain(T), One(Signed<T>), Many(bool, Certificate<T>) }}
        #[derive(State)]
        #[parameters(Q)]
        pub struct P {{
            pub x: T, pub key: SigningKey<T>, pub own: Option<Signed<T>>, pub held: \
         Option<{message}>, pub got: Option<T>, pub signer: Pid,
        }}
        #[process]
        impl Process for P {{
            type Input = T;
            type Rounds = (R,);
            fn init(x: T, ctx: &Context<Q>) -> Self {{
                Self {{ x, key: SigningKey::new(), own: None, held: None, got: None, signer: \
         ctx.id() }}
            }}
            fn faults(q: &Q) -> Faults {{ {faults} }}
        }}
        pub struct R;
        #[round]
        impl Round<P> for R {{
            type Message = {message};
            fn send(p: &P, _ctx: &Context<Q>) -> Outbox<Self::Message> {{ broadcast_some(&p.held) \
         }}
            fn update(p: &mut P, mailbox: &Mailbox<Self::Message>, ctx: &Context<Q>) {{
                p.got = None;
                if let Some(m) = mailbox.from(ctx.coordinator()) {{ {update} }}
            }}
        }}
        #[spec]
        impl P {{
            #[resilience]
            fn enough(n: usize, q: &Q) -> bool {{ n > q.f }}
            #[property]
            fn claim(before: &System<Self>, s: &System<Self>) -> bool {{
                s.forall(|i| {{ let (old, new) = (&before[i], &s[i]); {claim} }})
            }}
        }}"
    ))
}

/// The types of the statement and of the message.
const SHAPES: &[(&str, &str)] = &[
    ("u64", "Signed<T>"),
    ("()", "Signed<T>"),
    ("Pid", "Certificate<T>"),
    ("bool", "(Option<Signed<T>>, Option<Certificate<T>>)"),
    ("Option<Phase>", "Mixed"),
    ("bool", "Vec<Mixed>"),
    ("bool", "[Signed<T>; 2]"),
    ("usize", "Set<Signed<T>>"),
    ("bool", "Map<Pid, Certificate<T>>"),
    ("bool", "Map<Certificate<T>, Vec<Signed<T>>>"),
];

#[test]
#[ignore = "slow"]
fn the_formulas_admit_what_the_checker_admits() {
    for (statement, message) in SHAPES {
        let algorithm = algorithm(
            BYZANTINE,
            statement,
            message,
            "p.held = Some(m.clone()); p.own = Some(p.key.sign(p.x.clone(), ctx));",
            "old.x == new.x",
        );
        let lowering = lower(&algorithm, Duration::MAX);
        assert!(
            lowering.problem.conditions.iter().all(|condition| condition.missing.is_empty()),
            "{message}"
        );
        let report =
            cross_check(&lowering, &Interpreted::new(algorithm), &Options::default().runs(60));
        let report = report.unwrap_or_else(|found| panic!("{message}: {found}"));
        for name in ["signatures in held", "signatures in forged messages of R"] {
            let tally = report.formulas.iter().find(|tally| tally.name == name);
            assert!(
                tally.is_some_and(|tally| tally.held > 0 && tally.failed > 0),
                "{message}, {name}: {tally:?} in {report}"
            );
        }
    }
}

#[test]
fn the_cross_check_notices_another_quorum() {
    let with = |faults| {
        algorithm(faults, "bool", "Certificate<T>", "p.held = Some(m.clone());", "old.x == new.x")
    };
    let lowering = lower(&with("Faults::Byzantine { at_most: q.f + 1 }"), Duration::MAX);
    let found = cross_check(&lowering, &Interpreted::new(with(BYZANTINE)), &Options::default())
        .expect_err("the quorums differ");
    assert!(
        found.formula.starts_with("signatures in") && found.mismatch == Mismatch::Value(true),
        "{found}"
    );
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
enum Expected {
    Certified,
    /// With a step that the program takes.
    Refuted,
    /// The assumption has no formula.
    Unknown,
}
use Expected::{Certified, Refuted, Unknown};

const TAKE: &str = "p.got = Some(m.value().clone());";
const TAKE_SIGNER: &str = "p.got = Some(m.value().clone()); p.signer = m.signer();";

/// A loop without a closed form, which takes every other message.
const TOGGLE: &str = "for m in mailbox.values() { p.got = p.got.is_none().then_some(*m.value()); }";

/// The faults, the types of the statement and of the message, what a process does with the message
/// `m`, the claim, and its verdict.
const CLAIMS: &[(&str, &str, &str, &str, &str, Expected)] = &[
    (BYZANTINE, "u64", "Certificate<T>", TAKE, "{signed}", Certified),
    ("Faults::Benign", "u64", "Signed<T>", TAKE, "{signed}", Certified),
    (
        BYZANTINE,
        "u64",
        "Signed<T>",
        TAKE_SIGNER,
        "!s.exists(|j| j == new.signer) || {signed}",
        Certified,
    ),
    (BYZANTINE, "u64", "Certificate<T>", TOGGLE, "{signed}", Certified),
    // A faulty process signs anything.
    (BYZANTINE, "u64", "Signed<T>", TOGGLE, "{signed}", Refuted),
    (BYZANTINE, "u64", "Signed<T>", TAKE, "{signed}", Refuted),
    // It forwards the signature of a correct process, also one that no correct process has
    // received.
    (
        BYZANTINE,
        "u64",
        "Signed<T>",
        TAKE_SIGNER,
        "new.got.is_none() || s.exists(|j| before[j].held.is_some()) || s.forall(|j| j != \
         new.signer)",
        Refuted,
    ),
    // It completes a certificate with its own signature.
    (
        BYZANTINE,
        "u64",
        "Certificate<T>",
        TAKE,
        "new.got.as_ref().is_none_or(|t| 2 * s.count(|j| before[j].key.has_signed(t)) > s.n() + \
         s.parameters().f)",
        Refuted,
    ),
    (
        BYZANTINE,
        "u64",
        "Certificate<T>",
        TAKE,
        "new.got.as_ref().is_none_or(|t| 2 * s.count(|j| before[j].key.has_signed(t)) + \
         s.parameters().f > s.n())",
        Certified,
    ),
    // What is signed in a round cannot be forwarded in that round.
    (
        BYZANTINE,
        "u64",
        "Certificate<T>",
        "p.got = Some(*m.value()); p.own = Some(p.key.sign(*m.value(), ctx));",
        "{signed}",
        Certified,
    ),
    // A certificate says nothing about the value beside it.
    (BYZANTINE, "u64", "(T, Certificate<T>)", "p.got = Some(m.0);", "{signed}", Refuted),
    (
        BYZANTINE,
        "u64",
        "(T, Certificate<T>)",
        "p.got = Some(m.0).filter(|t| t == m.1.value());",
        "{signed}",
        Certified,
    ),
    // A faulty process can send a message without a certificate although no certificate exists.
    (
        BYZANTINE,
        "u64",
        "Option<Certificate<T>>",
        "p.got = Some(p.x);",
        "new.got.is_none() || s.exists(|j| before[j].held.is_some() || \
         !before[j].key.signed().is_empty())",
        Refuted,
    ),
    (
        BYZANTINE,
        "(Phase, u64)",
        "Mixed",
        "if let Mixed::Many(_, c) = m { p.got = Some(*c.value()); }",
        "{signed}",
        Certified,
    ),
    (
        BYZANTINE,
        "(Phase, u64)",
        "Mixed",
        "if let Mixed::Plain(t) = m { p.got = Some(*t); }",
        "{signed}",
        Refuted,
    ),
    (
        BYZANTINE,
        "u64",
        "Vec<Certificate<T>>",
        "p.got = m.last().map(|c| *c.value());",
        "{signed}",
        Certified,
    ),
    (
        BYZANTINE,
        "u64",
        "Map<Pid, Certificate<T>>",
        "p.got = m.get(&ctx.id()).map(|c| *c.value());",
        "{signed}",
        Certified,
    ),
    // Sets of options of process ids have no symbols.
    (
        BYZANTINE,
        "u64",
        "(Certificate<T>, Set<Option<Signed<T>>>)",
        "p.got = Some(*m.0.value());",
        "{signed}",
        Unknown,
    ),
];

#[test]
#[ignore = "slow"]
fn claims_get_their_verdicts() {
    let checker = match locate(&Choice::Z3) {
        Ok(Choice::At(program)) => SolverProgram::z3(program, 60),
        Ok(_) => SolverProgram::z3("z3", 60),
        Err(error) => return not_tested(error),
    };
    let settings =
        Settings { solver: Choice::Z3, seed: 0, timeout: Duration::from_secs(60), threads: 1 };
    for &(faults, statement, message, update, claim, expected) in CLAIMS {
        let row = format!("{message}: {update} {claim}");
        let algorithm = algorithm(faults, statement, message, update, claim);
        let mut problem = lower(&algorithm, Duration::MAX).problem;
        problem.conditions.retain(|condition| condition.name.starts_with("property/"));
        let proofs =
            prove(&problem, &settings, &|_| ()).unwrap_or_else(|error| panic!("{row}: {error}"));
        let ([condition], [proof]) = (problem.conditions.as_slice(), proofs.as_slice()) else {
            panic!("{row}: {:?}", problem.uncovered)
        };
        match (&proof.verdict, expected) {
            (Verdict::Proved(_), Certified) => {
                let (asked, certificates) = (
                    certificate::condition(&problem.terms, condition),
                    proof.certificates(condition),
                );
                assert!(!certificates.is_empty(), "{row}");
                certificates.iter().for_each(|(_, text)| {
                    assert!(check_condition(text, &asked, &checker).is_ok(), "{row}\n{text}")
                });
            }
            (Verdict::Refuted(model), Refuted) => {
                assert_eq!(
                    replay(&problem, &Interpreted::new(algorithm), condition, model, Duration::MAX),
                    Replay::Same,
                    "{row}"
                );
            }
            (Verdict::Unknown(why), Unknown) => {
                assert!(why.to_string().contains("`signatures` has no translation"), "{row}: {why}")
            }
            (verdict, _) => panic!("{row}: {verdict:?}, expected {expected:?}"),
        }
    }
}
