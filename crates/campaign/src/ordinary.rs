//! Random algorithms in ordinary Rust: collections, iterator chains, loops, early exits, methods and mutable references.
//!
//! The rows of the table do not say how std borrows, so these sources come from a grammar, `ordinary/grammar.txt`. Each seed enables
//! a few fields of the state, and expands only the productions that mention no other field.

use crate::dice::Dice;
use std::fmt::Write;

const GRAMMAR: &str = include_str!("ordinary/grammar.txt");

/// The fields besides `a`: name, type, and the statement that keeps its values few.
const FIELDS: [(&str, &str, &str); 11] = [
    ("v", "Vec<usize>", "p.v.truncate(2);"),
    ("o", "Option<usize>", ""),
    ("r", "[usize; 2]", ""),
    ("e", "Vec<Entry>", "p.e.truncate(2);"),
    ("q", "Set<Entry>", ""),
    ("s", "Set<usize>", "p.s.retain(|x| *x < 3);"),
    ("m", "Map<usize, usize>", "p.m.retain(|x, y| *x < 2 && *y < 3);"),
    ("w", "Map<Pid, usize>", ""),
    ("t", "BTreeSet<usize>", "p.t.retain(|x| *x < 3);"),
    ("b", "BTreeMap<usize, usize>", "p.b.retain(|x, y| *x < 2 && *y < 3);"),
    ("k", "Role", ""),
];

/// The items that a source has if it contains the text before them.
const ITEMS: [(&str, &str); 9] = [
    ("BTree", "use std::collections::{BTreeMap, BTreeSet};"),
    ("LIMIT", "#[pure]\nconst LIMIT: usize = 1 + 1;"),
    ("halved(", "#[pure]\nfn halved(x: Option<usize>) -> Option<usize> {\nSome(x?.checked_sub(1)? / 2)\n}"),
    ("raise(", "#[pure]\nfn raise(x: &mut usize, to: usize) {\nif *x >= to { return; }\n*x = to;\n}"),
    (
        "first_above(",
        "#[pure]\nfn first_above(v: &[usize], bound: usize) -> Option<usize> {\nfor x in v { if *x > bound { return Some(*x); } }\nNone\n}",
    ),
    ("advance(", "#[pure]\nimpl Case {\nfn advance(&mut self, to: usize) -> bool {\nlet is_new = to > self.a;\nself.a = to;\nis_new\n}\n}"),
    ("Role", "#[derive(Data, Default)]\npub enum Role { #[default] Follower, Leader { next: usize, acks: usize } }"),
    ("Entry", "#[derive(Data, Default)]\npub struct Entry { pub term: usize, pub done: bool }"),
    (
        "Entry",
        "#[pure]\nimpl Entry {\nfn weight(&self) -> usize { self.term + self.done as usize }\n\
         fn finish(&mut self, term: usize) -> bool {\nif self.term != term { return false; }\nself.done = true;\ntrue\n}\n}",
    ),
];

/// What a hole may use.
#[derive(Clone)]
struct Scope {
    /// The expressions that `P` stands for.
    states: Vec<&'static str>,
    /// The numbers that closures and patterns have bound.
    numbers: Vec<&'static str>,
    /// A production that contains one of these does not apply.
    absent: Vec<String>,
}

/// The source of a seed. Its state is called `Case`.
pub fn source(seed: u64) -> String {
    let dice = &mut Dice::new(seed);
    // Logs are the main use of collections, so half of the states have a `Vec`.
    let chosen = [dice.below(FIELDS.len()), if dice.percent(50) { 0 } else { dice.below(FIELDS.len()) }];
    let (fields, others): (Vec<_>, Vec<_>) = FIELDS.iter().enumerate().partition(|(k, _)| chosen.contains(k));
    let mut absent: Vec<String> = others.iter().flat_map(|(_, (name, ..))| [format!("P.{name}"), format!("p.{name}")]).collect();
    let sends_logs = chosen.contains(&0) && dice.percent(40);
    let (mailbox, message, sent) = if sends_logs { ("logs", "Vec<usize>", "p.v.clone()") } else { ("mailbox", "usize", "p.a") };
    absent.extend([if sends_logs { "mailbox" } else { "logs" }, "{ break", "» break", "{ continue;"].map(String::from));
    let process = Scope { states: vec!["p"], numbers: vec![], absent };
    let mut claim = Scope { states: vec!["s[i]", "s[j]"], ..process.clone() };
    claim.absent.extend(["mailbox", "logs", "ctx"].map(String::from));

    // `seen` makes one claim true by construction, unless the two expansions differ.
    let observed = expand(dice, "int", &Scope { states: vec!["§"], ..claim.clone() }, 2);
    let predicted =
        if dice.percent(70) { observed.clone() } else { expand(dice, "int", &Scope { states: vec!["§"], ..claim.clone() }, 1) };
    let mut update = format!("let o = p.clone();\np.seen = {};\n", observed.replace('§', "o"));
    for _ in 0..1 + dice.below(2) {
        let depth = 1 + dice.below(3);
        let _ = writeln!(update, "{}", expand(dice, "do", &process, depth));
    }
    if dice.percent(70) {
        let _ = writeln!(update, "p.a = p.a.min(2);\n{}", fields.iter().map(|(_, (.., bound))| *bound).collect::<String>());
    }
    let declared: String = fields.iter().map(|(_, (name, ty, _))| format!("pub {name}: {ty}, ")).collect();
    let first = |name: &str, ty: &str| {
        if ty.starts_with('[') {
            "[0, 1]"
        } else if name == "v" || name == "e" {
            "vec![]"
        } else {
            "Default::default()"
        }
    };
    let initial: String = fields.iter().map(|(_, (name, ty, _))| format!("{name}: {}, ", first(name, ty))).collect();
    let (invariant, property) = (expand(dice, "bool", &claim, 2), expand(dice, "bool", &claim, 2));
    let predicted = predicted.replace('§', "old[i]");
    let text = format!(
        "#[derive(State)]\npub struct Case {{ {declared}pub a: usize, pub seen: usize }}
#[process]\nimpl Process for Case {{\ntype Input = bool;\ntype Rounds = (First,);
fn init(input: bool, _ctx: &Context) -> Self {{\nSelf {{ {initial}a: input as usize, seen: 0 }}\n}}\n}}
pub struct First;\n#[round]\nimpl Round<Case> for First {{\ntype Message = {message};
fn send(p: &Case, _ctx: &Context) -> Outbox<{message}> {{\nbroadcast({sent})\n}}
fn update(p: &mut Case, {mailbox}: &Mailbox<{message}>, ctx: &Context) {{\n{update}}}\n}}
#[spec]\nimpl Case {{
#[property]\npub fn predicted(old: &System<Self>, new: &System<Self>) -> bool {{\nnew.forall(|i| new[i].seen == {predicted})\n}}
#[invariant]\npub fn kept(s: &System<Self>) -> bool {{\ns.forall_pairs(|i, j| {invariant})\n}}
#[property]\npub fn claim(s: &System<Self>) -> bool {{\ns.forall_pairs(|i, j| {property})\n}}\n}}\n"
    );
    let items = ITEMS.iter().filter(|(name, _)| text.contains(name)).map(|(_, item)| *item);
    std::iter::once("use heardof::prelude::*;").chain(items).chain([text.as_str()]).collect::<Vec<_>>().join("\n")
}

/// Code of this kind, with holes nested at most `depth` deep.
fn expand(dice: &mut Dice, kind: &str, scope: &Scope, depth: usize) -> String {
    if kind == "int" && !scope.numbers.is_empty() && dice.percent(if depth == 0 { 75 } else { 35 }) {
        return format!("({})", dice.one_of(&scope.numbers));
    }
    let is_leaf = depth == 0 || (kind != "do" && dice.percent(20));
    let productions = GRAMMAR.lines().filter_map(|line| line.strip_prefix(kind)?.strip_prefix(" = "));
    let applies = |code: &&str| !(is_leaf && code.contains('«')) && !scope.absent.iter().any(|text| mentions(code, text));
    let code = dice.one_of(&productions.filter(applies).collect::<Vec<_>>()).to_owned();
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
                "loop" => inner.absent.retain(|text| !text.contains("break") && !text.contains("continue")),
                number => inner.numbers.push(number),
            }
        }
        out.push_str(&expand(dice, kind, &inner, depth - 1));
    }
    out
}

/// Whether `code` contains `text`, and no letter follows it.
fn mentions(code: &str, text: &str) -> bool {
    code.match_indices(text).any(|(at, _)| !code[at + text.len()..].starts_with(char::is_alphabetic))
}

/// Whether `code` has a variable with the name of that in `number`, which is written like `x`, `*x` or `e.term`.
fn binds(code: &str, number: &str) -> bool {
    let name = number.trim_start_matches('*').split('.').next().unwrap_or(number);
    code.split(|c: char| !c.is_alphanumeric() && c != '_').any(|word| word == name)
}
