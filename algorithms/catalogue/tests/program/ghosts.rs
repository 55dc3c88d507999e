//! A `#[ghost]` field that influences the behaviour of a process gets a warning, and one that does
//! not gets none.

use crate::files::{folder, run};
use heardof_core::typed::{Typed, ghost};

const SOURCE: &str = "use heardof::prelude::*;
#[derive(State)]
pub struct P { pub x: bool, pub seen: Set<bool>, #[ghost] pub g: bool, #[ghost] pub last: \
                      Option<bool> }
#[process]
impl Process for P {
    type Input = bool;
    type Rounds = (A,);
    fn init(input: bool, _ctx: &Context) -> Self { Self { x: input, seen: Set::new(), g: input, \
                      last: None } }
    fn halted(&self) -> bool { /* halted */ false }
}
#[pure]
fn real(p: &P) -> bool { p.x }
#[pure]
fn secret(p: &P) -> bool { p.g }
#[pure]
fn first(a: bool, _b: bool) -> bool { a }
pub struct A;
#[round]
impl Round<P> for A {
    type Message = bool;
    fn send(p: &P, ctx: &Context) -> Outbox<bool> { /* send */ broadcast(p.x) }
    fn update(p: &mut P, mailbox: &Mailbox<bool>, ctx: &Context) { /* update */ }
    fn ready(p: &P, mailbox: &Mailbox<bool>, ctx: &Context) -> Progress { /* ready */ \
                      Progress::Deadline }
}
#[spec]
impl P {
    #[property]
    pub fn anything(s: &System<Self>) -> bool { s.n() > 0 }
}
";

const X: &str = "`g` influences the field `x` in A";

#[test]
fn data_and_control_flow_are_followed() {
    let table: [(&str, &str, &[&str]); 23] = [
        ("update", "p.g = p.x; p.last = Some(p.g); if p.g { p.last = None; }", &[]),
        ("update", "p.x = p.g;", &[X]),
        ("update", "if p.g { p.x = true; }", &[X]),
        ("update", "let t = p.g; let u = (p.x, t); p.x = u.0;", &[]),
        ("update", "let (a, b) = (p.x, p.g); p.x = a && b;", &[X]),
        ("update", "p.x = p.g; p.x = true;", &[]),
        ("update", "p.g = p.x; p.x = !p.g;", &[]),
        ("update", "p.x = real(p) && first(p.x, p.g);", &[]),
        ("update", "p.x = secret(p);", &[X]),
        ("update", "let copy = p.clone(); p.x = copy.x;", &[]),
        ("update", "let copy = p.clone(); p.x = copy.g;", &[X]),
        ("update", "*p = P { x: true, ..p.clone() };", &[]),
        ("update", "*p = P { x: p.g, ..p.clone() };", &[X]),
        (
            "update",
            "p.x = *p == P { x: true, seen: Set::new(), g: true, last: None };",
            &[X, "`last` influences the field `x` in A"],
        ),
        ("update", "p.x = mailbox.any(|m| *m == p.g);", &[X]),
        (
            "update",
            "if let Some(v) = p.last { p.seen.insert(true); }",
            &["`last` influences the field `seen` in A"],
        ),
        (
            "update",
            "match (p.x, p.g) { (true, _) => p.x = false, (false, g) => p.last = Some(g) }",
            &[],
        ),
        ("update", "match p.x { true if p.g => {} _ => p.x = true }", &[X]),
        ("update", "let mut t = false; if p.g { t = true; } p.x = t;", &[X]),
        (
            "send",
            "to_all(&ctx.processes().filter(|q| p.g), p.x)",
            &["`g` influences the messages of A"],
        ),
        (
            "send",
            "if p.g { silent() } else { broadcast(true) }",
            &["`g` influences the messages of A"],
        ),
        (
            "ready",
            "if secret(p) { Progress::GoAhead } else { Progress::Deadline }",
            &["`g` influences `ready` of A"],
        ),
        ("halted", "self.last.is_some()", &["`last` influences `halted`"]),
    ];
    for (function, body, expected) in table {
        let (before, rest) =
            SOURCE.split_once(&format!("/* {function} */")).expect("the source has this function");
        let source = format!(
            "{before}{body}{}",
            &rest[rest.find(" }\n").expect("the function ends on its line")..]
        );
        let reading =
            heardof_reader::read("ghost.rs".as_ref(), &|_| Ok(source.clone().into_bytes()), "")
                .expect("the source is in memory");
        assert!(reading.errors.is_empty(), "{body}: {:?}", reading.errors);
        let leaks = ghost::leaks(
            &Typed::new(&reading.algorithms[0].algorithm)
                .expect("the reader has checked the types"),
        );
        let expected: Vec<String> =
            expected.iter().map(|leak| format!("the ghost field {leak}")).collect();
        assert_eq!(leaks.iter().map(ToString::to_string).collect::<Vec<_>>(), expected, "{body}");
        assert!(leaks.iter().all(|leak| leak.at.line > 0), "{body}");
    }
}

#[test]
fn three_commands_warn_with_the_place() {
    let here = folder("ghosts");
    std::fs::write(here.join("p.rs"), SOURCE.replace("/* update */", "p.x = secret(p);"))
        .expect("the folder is writable");
    for line in ["check p.rs -n 1", "prove p.rs --list", "simulate p.rs --seeds 2"] {
        let (code, printed) = run(&here, line, "");
        assert!(
            code == Some(0)
                && printed.contains(&format!("warning: p: the ghost field {X}\n  --> p.rs:14:")),
            "{line}: {printed}"
        );
    }
    let (_, printed) = run(&here, "check recover_by_quorum -n 1", "");
    assert!(printed.contains("holds, checked") && !printed.contains("warning"), "{printed}");
}
