//! Random algorithms in ordinary Rust: collections, iterator chains, loops, early exits, methods
//! and mutable references.
//!
//! The rows of the table do not say how std borrows, so these sources come from a grammar,
//! `ordinary/grammar.txt`. Each seed enables a few fields of the state, and expands only the
//! productions that mention no other field.

pub mod loops;

use crate::dice::Dice;
use std::fmt::Write;

const GRAMMAR: &str = include_str!("ordinary/grammar.txt");

/// A field of the state: name, type, first value, and the statement that keeps its values few.
type Field = (&'static str, &'static str, &'static str, &'static str);

/// The fields besides `a` and `seen`.
const FIELDS: [Field; 12] = [
    ("v", "Vec<usize>", "vec![]", "p.v.truncate(2);"),
    ("o", "Option<usize>", "Default::default()", ""),
    ("r", "[u8; 2]", "[0, 1]", ""),
    ("e", "Vec<Entry>", "Vec::new()", "p.e.truncate(2);"),
    ("q", "Set<Entry>", "Default::default()", ""),
    ("s", "Set<usize>", "Default::default()", "p.s.retain(|x| *x < 3);"),
    ("m", "Map<usize, usize>", "Default::default()", "p.m.retain(|x, y| *x < 2 && *y < 3);"),
    ("w", "Map<Pid, usize>", "Default::default()", ""),
    ("t", "BTreeSet<usize>", "Default::default()", "p.t.retain(|x| *x < 3);"),
    ("b", "BTreeMap<usize, usize>", "Default::default()", "p.b.retain(|x, y| *x < 2 && *y < 3);"),
    ("k", "Role", "Default::default()", ""),
    (
        "n",
        "Nest",
        "Nest::Open { log: vec![1], queue: vec![0, 2] }",
        "if let Nest::Open { log, queue } = &mut p.n { log.truncate(2); queue.truncate(2); }",
    ),
];

/// The items that a source has if it contains the text before them.
const ITEMS: [(&str, &str); 11] = [
    (
        "Nest",
        "#[derive(Data)]\npub enum Nest { Closed, Open { log: Vec<usize>, queue: Vec<usize> } }",
    ),
    ("turn(", "#[pure]\nfn turn(x: &mut usize) -> usize {\n*x = (*x % 3 + 1) % 3;\n*x\n}"),
    ("BTree", "use std::collections::{BTreeMap, BTreeSet};"),
    ("LIMIT", "#[pure]\nconst LIMIT: usize = 1 + 1;"),
    (
        "halved(",
        "#[pure]\nfn halved(x: Option<usize>) -> Option<usize> {\nSome(x?.checked_sub(1)? / 2)\n}",
    ),
    (
        "raise(",
        "#[pure]\nfn raise(x: &mut usize, to: usize) {\nif *x >= to { return; }\n*x = to;\n}",
    ),
    (
        "first_above(",
        "#[pure]\nfn first_above(v: &[usize], bound: usize) -> Option<usize> {\nfor x in v { if \
         *x > bound { return Some(*x); } }\nNone\n}",
    ),
    (
        "advance(",
        "#[pure]\nimpl Case {\nfn advance(&mut self, to: usize) -> bool {\nlet is_new = to > \
         self.a;\nself.a = to;\nis_new\n}\n}",
    ),
    (
        "Role",
        "#[derive(Data, Default)]\npub enum Role { #[default] Follower, Leader { next: usize, \
         acks: usize } }",
    ),
    ("Entry", "#[derive(Data, Default)]\npub struct Entry { pub term: usize, pub done: bool }"),
    (
        "Entry",
        "#[pure]\nimpl Entry {\nfn weight(&self) -> usize { self.term + self.done as usize }\nfn \
         finish(&mut self, term: usize) -> bool {\nif self.term != term { return false; \
         }\nself.done = true;\ntrue\n}\n}",
    ),
];

/// What a hole may use.
#[derive(Clone)]
struct Scope {
    /// The productions, one in each line.
    grammar: &'static str,
    /// The expressions that `P` stands for.
    states: Vec<&'static str>,
    /// The numbers that closures and patterns have bound.
    numbers: Vec<&'static str>,
    /// A production that contains one of these does not apply.
    absent: Vec<String>,
}

impl Scope {
    /// The productions of this kind that apply.
    fn productions(&self, kind: &str) -> Vec<&'static str> {
        let all =
            self.grammar.lines().filter_map(|line| line.strip_prefix(kind)?.strip_prefix(" = "));
        all.filter(|code| self.admits(code)).collect()
    }

    /// Whether `code` mentions nothing that is absent. `p.e` is not mentioned by `p.extend`.
    fn admits(&self, code: &str) -> bool {
        let mentions = |text: &String| {
            code.match_indices(text)
                .any(|(at, _)| !code[at + text.len()..].starts_with(char::is_alphabetic))
        };
        !self.absent.iter().any(mentions)
    }
}

/// The parts in which sources differ.
struct Parts {
    fields: Vec<Field>,
    sends_logs: bool,
    update: String,
    /// What `seen` is after a round, the invariant, and the property.
    claims: [String; 3],
}

/// The source of a seed. Its state is called `Case`.
pub fn source(seed: u64) -> String {
    let dice = &mut Dice::new(seed);
    // Logs are the main use of collections, so half of the states have a `Vec`.
    let chosen =
        [*dice.one_of(&FIELDS), if dice.percent(50) { FIELDS[0] } else { *dice.one_of(&FIELDS) }];
    let (fields, others): (Vec<Field>, Vec<Field>) =
        FIELDS.iter().partition(|field| chosen.contains(field));
    let mut absent: Vec<String> =
        others.iter().flat_map(|(name, ..)| [format!("P.{name}"), format!("p.{name}")]).collect();
    let sends_logs = chosen.contains(&FIELDS[0]) && dice.percent(40);
    absent.extend(
        [if sends_logs { "mailbox" } else { "logs" }, "{ break", "» break", "{ continue;"]
            .map(String::from),
    );
    let process = Scope { grammar: GRAMMAR, states: vec!["p"], numbers: vec![], absent };
    let mut claim = Scope { states: vec!["s[i]", "s[j]"], ..process.clone() };
    claim.absent.extend(["mailbox", "logs", "ctx"].map(String::from));

    // The claim about `seen` is true if both expansions are the same.
    let of_one_state = Scope { states: vec!["§"], ..claim.clone() };
    let observed = expand(dice, "int", &of_one_state, 2);
    let predicted =
        if dice.percent(70) { observed.clone() } else { expand(dice, "int", &of_one_state, 1) };
    let mut update = format!("p.seen = {};\n", observed.replace('§', "o"));
    for _ in 0..1 + dice.below(2) {
        let depth = 1 + dice.below(3);
        let _ = writeln!(update, "{}", expand(dice, "do", &process, depth));
    }
    if dice.percent(70) {
        let _ = writeln!(
            update,
            "p.a = p.a.min(2);\n{}",
            fields.iter().map(|(.., bound)| *bound).collect::<String>()
        );
    }
    let claims = [
        predicted.replace('§', "old[i]"),
        expand(dice, "bool", &claim, 2),
        expand(dice, "bool", &claim, 2),
    ];
    written(&Parts { fields, sends_logs, update, claims })
}

/// A source with each production once, except for those that need a loop around them or logs as
/// messages.
pub fn every_production() -> String {
    let scope = Scope {
        grammar: GRAMMAR,
        states: vec!["p"],
        numbers: vec![],
        absent: ["logs", "{ break", "» break", "{ continue;"].map(String::from).into(),
    };
    let (dice, mut update) = (&mut Dice::new(0), String::new());
    let productions = GRAMMAR
        .lines()
        .filter(|line| !line.starts_with('#'))
        .filter_map(|line| line.split_once(" = "));
    for (kind, code) in productions.filter(|(_, code)| scope.admits(code)) {
        let code = filled(dice, code, &scope, 1);
        let _ = match kind {
            "do" => writeln!(update, "{code}"),
            "sibling" => {
                writeln!(update, "if let Nest::Open {{ log, queue }} = &mut p.n {{ {code} }}")
            }
            "iter" | "exact" => writeln!(update, "let _ = {code}.count();"),
            _ => writeln!(update, "let _ = &{code};"),
        };
    }
    written(&Parts {
        fields: FIELDS.into(),
        sends_logs: false,
        update,
        claims: ["0", "true", "s.correct().contains(&i)"].map(String::from),
    })
    .replace(
        "#[invariant]",
        "#[safety]\npub fn crashes(ho: &HeardOf<Self>) -> bool { ho.crashes(1) }\n#[invariant]",
    )
}

fn written(
    Parts { fields, sends_logs, update, claims: [predicted, invariant, property] }: &Parts,
) -> String {
    let (mailbox, message, sent) = if *sends_logs {
        ("logs", "Vec<usize>", "p.v.clone()")
    } else {
        ("mailbox", "usize", "p.a")
    };
    let declared: String =
        fields.iter().map(|(name, ty, ..)| format!("pub {name}: {ty}, ")).collect();
    let initial: String =
        fields.iter().map(|(name, _, first, _)| format!("{name}: {first}, ")).collect();
    let text = format!(
        "#[derive(State)]\npub struct Case {{ {declared}pub a: usize, pub seen: usize }}
#[process]\nimpl Process for Case {{\ntype Input = bool;\ntype Rounds = (First,);
fn init(input: bool, _ctx: &Context) -> Self {{\nSelf {{ {initial}a: input as usize, seen: 0 }}\n}}\n}}
pub struct First;\n#[round]\nimpl Round<Case> for First {{\ntype Message = {message};
fn send(p: &Case, _ctx: &Context) -> Outbox<{message}> {{\nbroadcast({sent})\n}}
fn update(p: &mut Case, {mailbox}: &Mailbox<{message}>, ctx: &Context) {{\nlet o = p.clone();\n{update}}}\n}}
#[spec]\nimpl Case {{
#[property]\npub fn predicted(old: &System<Self>, new: &System<Self>) -> bool {{\nnew.forall(|i| new[i].seen == {predicted})\n}}
#[invariant]\npub fn kept(s: &System<Self>) -> bool {{\ns.forall_pairs(|i, j| {invariant})\n}}
#[property]\npub fn claim(s: &System<Self>) -> bool {{\ns.forall_pairs(|i, j| {property})\n}}\n}}\n"
    );
    let items = ITEMS.iter().filter(|(name, _)| text.contains(name)).map(|(_, item)| *item);
    std::iter::once("use heardof::prelude::*;")
        .chain(items)
        .chain([text.as_str()])
        .collect::<Vec<_>>()
        .join("\n")
}

/// Code of this kind, with holes nested at most `depth` deep.
fn expand(dice: &mut Dice, kind: &str, scope: &Scope, depth: usize) -> String {
    if kind == "int" && !scope.numbers.is_empty() && dice.percent(if depth == 0 { 75 } else { 35 })
    {
        return format!("({})", dice.one_of(&scope.numbers));
    }
    let is_leaf = depth == 0 || (kind != "do" && dice.percent(20));
    let mut productions = scope.productions(kind);
    productions.retain(|code| !(is_leaf && code.contains('«')));
    let code = *dice.one_of(&productions);
    filled(dice, code, scope, depth)
}

/// A production with its holes expanded.
fn filled(dice: &mut Dice, code: &'static str, scope: &Scope, depth: usize) -> String {
    let mut out = String::new();
    for (k, part) in code.split(['«', '»']).enumerate() {
        if k % 2 == 0 {
            out.push_str(&part.replace("P.", &format!("{}.", dice.one_of(&scope.states))));
            continue;
        }
        let (mut words, mut inner) = (part.split(' '), scope.clone());
        let kind = words.next().unwrap_or(part);
        // A binder of the production hides an outer number of its name, in all holes.
        inner.numbers.retain(|number| !binds(code, number));
        for word in words {
            match word {
                "!" => inner.states = vec!["o"],
                "loop" => inner
                    .absent
                    .retain(|text| !text.contains("break") && !text.contains("continue")),
                number => inner.numbers.push(number),
            }
        }
        out.push_str(&expand(dice, kind, &inner, depth - 1));
    }
    out
}

/// Whether `code` has a variable with the name of that in `number`, which is written like `x`, `*x`
/// or `e.term`.
fn binds(code: &str, number: &str) -> bool {
    let name = number.trim_start_matches('*').split('.').next().unwrap_or(number);
    code.split(|c: char| !c.is_alphanumeric() && c != '_').any(|word| word == name)
}
