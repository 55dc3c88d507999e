//! Random algorithms for the rules by which the prover over-approximates: loops with arbitrary
//! bodies, and operations of which it knows only some laws.
//!
//! Each has one theme of `loops.txt`. For example, `update` runs `if x == p.a + 1 { p.a = x; }` for
//! each message, and the claims are `p.a >= o.a`, which holds, and `p.a <= o.a + 1`, which does not.

use super::{Scope, filled};
use crate::dice::Dice;
use std::fmt::Write;

const GRAMMAR: &str = include_str!("loops.txt");

/// The themes, each with the fields of which it gets one besides `a` and `b`.
const THEMES: &[(&str, &[&str])] = &[
    ("loop", &["a", "c", "o", "s", "v", "m", "w"]),
    ("sum", &["a", "v", "v", "s", "m", "w"]),
    ("remainder", &["a"]),
    ("sort", &["v"]),
    ("sets", &["z"]),
    ("chains", &["y"]),
    ("keys", &["u"]),
    ("ids", &["q"]),
    ("operation", &["a"]),
];

/// Name, type and first value of each field.
const FIELDS: [(&str, &str, &str); 12] = [
    ("a", "usize", "input.0 as usize + input.1 as usize"),
    ("b", "usize", "input.1 as usize"),
    ("c", "Cell", "Cell::Empty"),
    ("o", "Option<usize>", "input.0.then_some(1)"),
    ("s", "Set<usize>", "Set::of([input.0 as usize])"),
    ("v", "Vec<usize>", "vec![1, input.0 as usize]"),
    ("m", "Map<usize, usize>", "[(0, 1)].into_iter().collect()"),
    ("w", "Map<Pid, usize>", "Map::new()"),
    ("z", "Set<Set<Pid>>", "Set::new()"),
    ("u", "Map<Set<Pid>, bool>", "Map::new()"),
    ("q", "Set<Option<Pid>>", "Set::new()"),
    ("y", "Set<Vec<bool>>", "Set::of([vec![input.0]])"),
];

/// The most claims of one source. They share the cost of reading and exploring it.
const CLAIMS: usize = 20;

/// The source of a seed. Its state is called `Case`.
pub fn source(seed: u64) -> String {
    let dice = &mut Dice::new(seed);
    // Loops and sums vary the most, so they get more seeds.
    let (theme, fields) = match dice.below(8) {
        0..4 => THEMES[0],
        4 => THEMES[1],
        _ => *dice.one_of(THEMES),
    };
    let fields = ["a", "b", *dice.one_of(fields)];

    let scope = scope_of(&|name| fields.contains(&name));
    let body = *dice.one_of(&scope.productions(theme));
    let depth = 2 + dice.below(2);
    let update = filled(dice, body, &scope, depth);

    let mentioned = scope_of(&|name| update.contains(&format!("p.{name}")));
    let relevant = mentioned.productions(&format!("{theme}_claim"));
    let first = dice.below(relevant.len());
    let mut claims = vec![];
    for (k, claim) in relevant.iter().cycle().skip(first).take(CLAIMS).enumerate() {
        // A repeated claim is weakened, which makes some false ones true.
        let exception = if k < relevant.len() { "" } else { "«exception» || " };
        let claim = filled(dice, exception, &scope, 2) + &filled(dice, claim, &scope, 1);
        if !claims.contains(&claim) {
            claims.push(claim);
        }
    }
    written(&fields, &update, &claims)
}

fn scope_of(has_field: &dyn Fn(&str) -> bool) -> Scope {
    let others = FIELDS.iter().filter(|(name, ..)| !has_field(name));
    let absent = others.flat_map(|(name, ..)| [format!("P.{name}"), format!("p.{name}")]);
    Scope { grammar: GRAMMAR, states: vec!["p"], numbers: vec![], absent: absent.collect() }
}

fn written(fields: &[&str], update: &str, claims: &[String]) -> String {
    let mut declared = String::new();
    let mut initial = String::new();
    for (name, ty, first) in FIELDS.iter().filter(|(name, ..)| fields.contains(name)) {
        let _ = write!(declared, "pub {name}: {ty}, ");
        let _ = write!(initial, "{name}: {first}, ");
    }

    let mut properties = String::new();
    for (k, claim) in claims.iter().enumerate() {
        let _ = writeln!(
            properties,
            "#[property]\npub fn claim_{k}(old: &System<Self>, new: &System<Self>) -> bool {{
new.forall(|i| {{ let o = &old[i]; let p = &new[i]; {claim} }})\n}}"
        );
    }

    format!(
        "use heardof::prelude::*;
#[derive(Data, Copy)]\npub enum Cell {{ Empty, Locked, Done }}
#[derive(State)]\npub struct Case {{ {declared}}}
#[process]\nimpl Process for Case {{\ntype Input = (bool, bool);\ntype Rounds = (First,);
fn init(input: (bool, bool), _ctx: &Context) -> Self {{\nSelf {{ {initial}}}\n}}\n}}
pub struct First;\n#[round]\nimpl Round<Case> for First {{\ntype Message = usize;
fn send(p: &Case, _ctx: &Context) -> Outbox<usize> {{\nbroadcast(p.a)\n}}
fn update(p: &mut Case, mailbox: &Mailbox<usize>, ctx: &Context) {{
let o = p.clone();\n{update}\n}}\n}}
#[spec]\nimpl Case {{\n{properties}}}\n"
    )
}
