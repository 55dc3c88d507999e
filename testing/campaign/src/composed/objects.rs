//! Random objects with narrow numbers, inside a host that is generic in its object.
//!
//! Example: `let free: u8 = 0; free - 1` in `apply`, where only the type of the answers says that
//! `free` is a `u8`. The prover sees the object without the host, and the checker sees both.

use crate::dice::Dice;
use heardof_core::ir::text::parse_functions;
use heardof_core::ir::{Algorithm, Boundary, Speaks, SpecKind, SpecText};

const NUMBERS: [&str; 5] = ["u8", "u8", "u16", "u32", "u64"];

/// The values of `x`, which has no type from the state or from the operation.
const FIRST_VALUES: [&str; 3] =
    ["if self.is_used { 0 } else { 1 }", "if self.is_used { 200 } else { 100 }", "2"];

/// Calculations on `x`. Some are defined only in an `i32`.
const RESULTS: [&str; 9] = [
    "x",
    "x - 1",
    "x + x",
    "x.saturating_sub(1)",
    "less(x)",
    "less(x + 1)",
    "x.checked_sub(1).map(|y| y + 1).unwrap_or_else(|| x - 1)",
    "[x, x].iter().sum()",
    "6 / (x.wrapping_sub(1) / 4 + 1)",
];

/// Which of the types are equal, and whether the host knows that.
#[derive(Clone, Copy, PartialEq)]
enum Sharing {
    Nothing,
    /// The host applies a request to its object.
    OperationIsObject,
    /// The host applies an operation to an answer.
    AnswerIsObject,
    /// The host passes an answer as the next operation.
    AnswerIsOperation,
}

/// A file whose first algorithm is such a host.
pub(super) fn file(dice: &mut Dice) -> String {
    use Sharing::*;
    let sharing = *dice.one_of(&[
        Nothing,
        Nothing,
        Nothing,
        OperationIsObject,
        AnswerIsObject,
        AnswerIsOperation,
    ]);
    let number = *dice.one_of(&NUMBERS);

    // The type parameters for operations and answers, and their arguments.
    let ((op, operation), (a, answer)) = match sharing {
        Nothing => (("Op", "Level"), ("A", number)),
        OperationIsObject => (("O", "Thing"), ("A", number)),
        AnswerIsObject => (("Op", "Level"), ("O", "Thing")),
        AnswerIsOperation => (("A", "Level"), ("A", "Level")),
    };
    let mut own = vec![("O", "Thing"), (op, operation), (a, answer)];
    own.sort_by_key(|(name, _)| *name != "O");
    own.dedup();
    let (names, arguments): (Vec<_>, Vec<_>) = own.into_iter().unzip();
    let plain = String::from_iter(names[1..].iter().map(|name| format!(", {name}: Value")));
    let generics = format!("<O: Sequential<{op}, {a}>{plain}>");
    let host = format!("Host<{}>", names.join(", "));

    let guard = if dice.percent(50) { "assert!(self.is_valid);" } else { "" };
    let (first, result) = (dice.one_of(&FIRST_VALUES), dice.one_of(&RESULTS));
    let last = match sharing {
        Nothing | OperationIsObject => "y".into(),
        AnswerIsObject => format!("Thing {{ is_used: y > 0, is_valid: {} }}", dice.percent(50)),
        AnswerIsOperation => "if y > 0 { Level::High } else { Level::Low }".into(),
    };
    let step = match sharing {
        Nothing => "p.result = Some(p.object.apply(request));",
        OperationIsObject => {
            "let mut other = request.clone(); p.result = Some(other.apply(&p.object));"
        }
        AnswerIsObject => {
            "let mut other = p.object.apply(request); p.result = Some(other.apply(request));"
        }
        AnswerIsOperation => {
            "let first = p.object.apply(request); p.result = Some(p.object.apply(&first));"
        }
    };
    // The host shares a helper with the object.
    let shared = match dice.percent(30) {
        true => format!("p.is_large = less({}) > 0;", dice.below(3)),
        false => String::new(),
    };

    format!(
        "use heardof::objects::*;
use heardof::prelude::*;

#[derive(Data)]
pub enum Level {{ Low, High }}

#[derive(Data)]
pub struct Thing {{ is_used: bool, is_valid: bool }}

#[pure]
impl Default for Thing {{
    fn default() -> Self {{ Thing {{ is_used: false, is_valid: true }} }}
}}

#[pure]
fn less(x: {number}) -> {number} {{ x - 1 }}

#[pure]
impl Sequential<{operation}, {answer}> for Thing {{
    fn apply(&mut self, _: &{operation}) -> {answer} {{
        {guard}
        let x: {number} = {first};
        let y: {number} = {result};
        self.is_used = true;
        {last}
    }}
}}

#[derive(State)]
#[requests({op})]
pub struct {host} {{ pub object: O, pub result: Option<{a}>, pub last: Option<{op}>, pub is_large: bool }}

#[process]
impl{generics} Process for {host} {{
    type Input = ();
    type Rounds = (Apply,);
    fn init(_: (), _: &Context<(), {op}>) -> Self {{
        Self {{ object: O::default(), result: None, last: None, is_large: false }}
    }}
}}

pub struct Apply;

#[round]
impl{generics} Round<{host}> for Apply {{
    type Message = ();
    fn send(_: &{host}, _: &Context<(), {op}>) -> Outbox<()> {{ silent() }}
    fn update(p: &mut {host}, _: &Mailbox<()>, ctx: &Context<(), {op}>) {{
        if let Some(request) = ctx.request() {{ {step} {shared} }}
    }}
}}

#[spec]
impl{generics} {host} {{
    #[property]
    pub fn remembers(old: &System<Self>, new: &System<Self>) -> bool {{
        new.forall(|i| old[i].result.is_none() || new[i].result.is_some())
    }}
}}

heardof::cli!(Host<{}>);
",
        arguments.join(", "),
    )
}

/// The object of such a file by itself, with the invariant that `prove` would infer.
pub(super) fn with_invariant(mut object: Algorithm) -> Algorithm {
    let text =
        "(fn is_valid (s) (method forall s (lam (i) (field (field (index s i) object) is_valid))))";
    object.specs.push(SpecText {
        name: "is_valid".into(),
        kind: SpecKind::Invariant(Boundary::Always),
        speaks: Speaks::State,
        problem: None,
        doc: String::new(),
        function: parse_functions(text).expect("it is well formed").remove(0),
    });
    heardof_core::ir::sorts::infer(&mut object).expect("every such object has this field");
    object
}
