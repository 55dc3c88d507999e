//! `simulate` with requests and long-lived algorithms: what it finds, and when it says that it has
//! tested nothing.

use crate::files::{folder, run};

/// Becomes `set` on a request. The cases replace its marked parts.
const SOURCE: &str = "use heardof::prelude::*;
#[derive(State)]
#[requests(Option<(u64, String)>)]
pub struct P { #[output] pub set: Option<bool>, pub rounds: usize }
#[process]
impl Process for P {
    type Input = ();
    type Rounds = (A,);
    fn init(_input: (), _ctx: &Context<(), Option<(u64, String)>>) -> Self { Self { set: None, \
                      rounds: 0 } }
}
pub struct A;
#[round]
impl Round<P> for A {
    type Message = ();
    fn send(_p: &P, _ctx: &Context<(), Option<(u64, String)>>) -> Outbox<()> { broadcast(()) }
    fn update(p: &mut P, _mailbox: &Mailbox<()>, ctx: &Context<(), Option<(u64, String)>>) {
        p.rounds += 1;
        if CONDITION { p.set = Some(true); }
    }
}
#[spec]
impl P { SPEC }
";

const READS: &str = "ctx.request().is_some()";
const NEVER: &str =
    "#[property] pub fn never(s: &System<Self>) -> bool { s.forall(|i| s[i].set.is_none()) }";
const TRUE: &str = "#[property] pub fn only_true(s: &System<Self>) -> bool { s.forall(|i| \
                    s[i].set != Some(false)) }";
/// With these, the algorithm decides once.
const FINAL: &str = "#[property] pub fn stays(old: &System<Self>, new: &System<Self>) -> bool {
        new.forall(|i| old[i].set.is_none() || new[i].set == old[i].set) }
    #[property] pub fn equal(s: &System<Self>) -> bool {
        s.forall_pairs(|i, j| s[i].set.is_none() || s[j].set.is_none() || s[i].set == s[j].set) }";
const IMPOSSIBLE: &str =
    "#[safety] pub fn impossible(ho: &HeardOf<Self>) -> bool { ho.min_len() > ho.n() }";
const FIVE_ROUNDS: &str = "#[safety] pub fn early(s: &System<Self>, _ho: &HeardOf<Self>) -> bool \
                           { s.forall(|i| s[i].rounds < 5) }";
const BOUND: &str = "#[liveness] pub fn all(ho: &HeardOf<Self>) -> bool { ho.min_len() == ho.n() }
    #[progress(stage = 1)] pub fn once(s: &System<Self>) -> bool { s.forall(|i| s[i].rounds > 0) }";
const ENDS: &str =
    "#[termination] pub fn ends(s: &System<Self>) -> bool { s.forall(|i| s[i].rounds > 0) }";
const ENDS_LATE: &str =
    "#[termination] pub fn ends(s: &System<Self>) -> bool { s.forall(|i| s[i].rounds > 1000) }";

#[test]
#[ignore = "slow"]
fn an_algorithm_is_judged_by_its_specification_and_by_what_was_tested() {
    let table: [(&str, &[&str], &str, i32, &str); 20] = [
        (READS, &[NEVER], "", 1, "still fails with n = 3, 1 instances, bursts of 1 requests"),
        (READS, &[NEVER], "--rounds 7", 1, " --instances 2 --rounds 7 --faults none"),
        (READS, &[TRUE], "", 0, "2 long-lived instances (the first for 100 rounds)"),
        (READS, &[FINAL, NEVER], "", 1, "runs of 2 instances,"),
        (READS, &[FINAL], "", 0, "requests read"),
        (
            "p.rounds > 150 && ctx.request().is_none()",
            &[NEVER],
            "--rounds 160",
            1,
            "`never` does not hold after 15",
        ),
        (
            "p.rounds > 150 && ctx.request().is_none()",
            &[NEVER],
            "",
            3,
            "UNDECIDED: the algorithm never read a request",
        ),
        (READS, &[], "", 3, "UNDECIDED: there is no `#[property]`"),
        (
            READS,
            &[NEVER, IMPOSSIBLE],
            "",
            3,
            "UNDECIDED: every run violated an assumption (`impossible`)",
        ),
        (READS, &[NEVER, IMPOSSIBLE], "--json", 3, "\"requests_read\": 0"),
        (
            "ctx.request().is_some() || p.rounds == 5",
            &[NEVER, FIVE_ROUNDS],
            "",
            1,
            "`never` does not hold",
        ),
        (
            "(ctx.request().is_some() && false) || p.rounds == 6",
            &[NEVER, FIVE_ROUNDS],
            "",
            0,
            "assumptions violated: `early` in 4 runs",
        ),
        ("false", &[FINAL, BOUND, ENDS], "", 0, "and the termination property held by then"),
        (
            "false",
            &[FINAL, BOUND, ENDS_LATE],
            "",
            1,
            "`#[termination]` does not hold after as many good phases",
        ),
        (
            READS,
            &[BOUND, ENDS_LATE],
            "",
            1,
            "`#[termination]` does not hold after as many good phases",
        ),
        ("false", &[FINAL, ENDS_LATE], "", 0, "left to check: ends"),
        (
            READS,
            &["#[invariant] pub fn unset(s: &System<Self>) -> bool { s.forall(|i| \
               s[i].set.is_none()) }"],
            "",
            1,
            "`unset` does not hold",
        ),
        (
            READS,
            &["#[invariant] pub fn no_false(s: &System<Self>) -> bool { s.forall(|i| s[i].set != \
               Some(false)) }"],
            "",
            0,
            "no run fails",
        ),
        (READS, &[ENDS], "", 0, "in 4 runs the termination property held"),
        (READS, &[ENDS_LATE], "", 3, "no run reached a `#[termination]`"),
    ];
    let here = folder("simulated_services");
    for (condition, spec, options, code, expected) in table {
        let source = SOURCE.replace("CONDITION", condition).replace("SPEC", &spec.join("\n"));
        let (found, printed) = run(
            &here,
            &format!("simulate - -n 3 --seeds 4 --instances 2 --faults none {options}"),
            &source,
        );
        assert!(
            found == Some(code) && printed.contains(expected),
            "{condition}, {spec:?}, {options}: {found:?}\n{printed}"
        );
    }
}
