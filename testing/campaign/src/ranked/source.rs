//! Random algorithms with fairness and a rank. Each counts `x` down to its goal under a random
//! guard, and most have a rule that may disturb that. The rank and the assumptions often fit.
//!
//! Example: `if ctx.coin() { p.x -= 1 }` with the fair `ho.coin(q)` and the rank `s[p].x`.

use crate::dice::Dice;

/// A guard of `update`, and a function that makes it true of `q`, from its parameters on.
const GUARDS: [(&str, &str); 8] = [
    ("ctx.coin()", "(ho: &HeardOf<Self>, q: Pid) -> bool { ho.coin(q) }"),
    ("!ctx.coin()", "(ho: &HeardOf<Self>, q: Pid) -> bool { !ho.coin(q) }"),
    ("ctx.coin()", "(ho: &HeardOf<Self>) -> bool { ho.forall(|q| ho.coin(q)) }"),
    ("mailbox.len() == ctx.n()", "(ho: &HeardOf<Self>) -> bool { ho.min_len() == ho.n() }"),
    (
        "mailbox.contains_key(&FIRST)",
        "(ho: &HeardOf<Self>, q: Pid) -> bool { ho.of(q).contains(&FIRST) }",
    ),
    ("p.flag", "(s: &System<Self>, q: Pid) -> bool { s[q].flag }"),
    ("ctx.coin()", "(_old: &System<Self>, new: &System<Self>, q: Pid) -> bool { new[q].flag }"),
    (
        "ctx.coin()",
        "(s: &System<Self>, ho: &HeardOf<Self>, q: Pid) -> bool { s[q].x == 0 || ho.coin(q) }",
    ),
];

/// Guards that no assumption is made for.
const OTHER_GUARDS: [&str; 7] = [
    "!ctx.coin()",
    "!p.flag",
    "p.x == 1",
    "mailbox.len() < ctx.n()",
    "ctx.id() == FIRST",
    "mailbox.any(|x| *x > p.x)",
    "mailbox.get(FIRST) == Some(&2)",
];

const DISTURBANCES: [&str; 5] =
    ["p.x = 2;", "if p.x < 2 { p.x += 1; }", "p.flag = false;", "p.flag = !p.flag;", "p.x = 1;"];

/// What happens to the flag at the end of a round.
const FLAGS: [&str; 4] =
    ["", "p.flag = ctx.coin();", "p.flag = ctx.coin();", "p.flag |= ctx.coin();"];

/// Communication predicates.
const NETWORKS: [&str; 3] =
    ["ho.min_len() == ho.n()", "ho.kernel().contains(&FIRST)", "ho.coin(FIRST)"];

/// The goal, with ranks that may suit it. Both are given from their parameters on.
fn goal_and_rank(dice: &mut Dice, follows_first: bool) -> (&'static str, String) {
    let (goal, parameter, process) = match dice.below(10) {
        0..6 => ("(s: &System<Self>, p: Pid) -> bool { s[p].x == 0 }", ", p: Pid", "p"),
        6..8 => ("(s: &System<Self>) -> bool { s[FIRST].x == 0 }", "", "FIRST"),
        8 => ("(s: &System<Self>) -> bool { s.exists(|q| s[q].x == 0) }", "", "FIRST"),
        _ => ("(s: &System<Self>) -> bool { s.forall(|q| s[q].x == 0) }", "", "FIRST"),
    };

    let own = format!("s[{process}]");
    let mut parts = vec![("u8", format!("{own}.x"))];
    if follows_first && dice.percent(85) {
        parts.push(("u8", "s[FIRST].x".into()));
    }
    if dice.percent(25) {
        let part = match dice.below(4) {
            0 => ("bool", format!("{own}.flag")),
            1 => ("usize", "s.count(|q| s[q].x > 0)".into()),
            _ => ("bool", format!("!{own}.flag")),
        };
        parts.insert(dice.below(parts.len() + 1), part);
    }
    if (follows_first || parameter.is_empty()) && dice.percent(85) {
        parts.push(match dice.below(4) {
            0 => ("Option<Pid>", "(s[FIRST].x > 0).then_some(FIRST)".into()),
            _ => ("Pid", "FIRST".into()),
        });
    }

    let (types, values): (Vec<_>, Vec<_>) = parts.into_iter().unzip();
    let (mut result, mut value) = (types.join(", "), values.join(", "));
    if types.len() > 1 {
        (result, value) = (format!("({result})"), format!("({value})"));
    }
    (goal, format!("(s: &System<Self>{parameter}) -> {result} {{ {value} }}"))
}

/// The text of the algorithm of a seed. Its goal is called `goal`.
pub fn source(seed: u64) -> String {
    let dice = &mut Dice::new(seed);
    let has_two_rounds = dice.percent(20);
    let follows_first = dice.percent(20);

    let mut guards = vec!["p.x > 0"];
    let mut assumptions = vec![];
    for k in 0..*dice.one_of(&[1, 1, 1, 2, 2]) {
        let (guard, fitting) = *dice.one_of(&GUARDS);
        let function = if dice.percent(85) { fitting } else { dice.one_of(&GUARDS).1 };
        let rounds =
            if has_two_rounds { ["", "(rounds(Count))", "(rounds(Rest))"] } else { [""; 3] };
        guards.push(guard);
        assumptions.push(format!("#[fair{}] fn fair_{k}{function}", dice.one_of(&rounds)));
    }
    if dice.percent(10) {
        guards.push(*dice.one_of(&OTHER_GUARDS));
    }
    if follows_first {
        guards.push("(ctx.id() == FIRST || mailbox.get(FIRST) == Some(&0))");
    }

    for (name, mark, share) in [("lasting", "(eventually_always)", 50), ("good", "", 25)] {
        if dice.percent(share) || follows_first && name == "lasting" {
            let predicate = dice.one_of(&NETWORKS);
            let function = format!("fn {name}(ho: &HeardOf<Self>) -> bool {{ {predicate} }}");
            assumptions.push(format!("#[liveness{mark}] {function}"));
        }
    }

    let disturbance = |dice: &mut Dice| {
        format!("if {} {{ {} }}", dice.one_of(&OTHER_GUARDS), dice.one_of(&DISTURBANCES))
    };
    let mut rules = vec![format!("if {} {{ p.x -= 1; }}", guards.join(" && "))];
    if dice.percent(if follows_first { 20 } else { 60 }) {
        rules.push("if p.x == 0 && ctx.coin() { p.x = 2; }".into());
    }
    if dice.percent(45) {
        rules.push(disturbance(dice));
    }

    let mut rounds = vec![("Count", format!("{} {}", rules.join(" else "), dice.one_of(&FLAGS)))];
    if has_two_rounds {
        let rest =
            if dice.percent(40) { disturbance(dice) } else { dice.one_of(&FLAGS).to_string() };
        rounds.push(("Rest", rest));
    }

    let (goal, rank) = goal_and_rank(dice, follows_first);
    let names = String::from_iter(rounds.iter().map(|(name, _)| format!("{name},")));
    let rounds = String::from_iter(rounds.iter().map(|(name, update)| round(name, update)));
    let assumptions = assumptions.join("\n    ");
    format!(
        "use heardof::prelude::*;
#[pure]
const FIRST: Pid = Pid::new(0);
#[derive(State)]
pub struct Case {{ pub x: u8, pub flag: bool }}
#[process]
impl Process for Case {{
    type Input = ();
    type Rounds = ({names});
    fn init(_: (), _: &Context) -> Self {{ Self {{ x: 2, flag: false }} }}
}}
{rounds}#[spec]
impl Case {{
    {assumptions}
    #[termination] fn goal{goal}
    #[rank(goal)] fn rank{rank}
}}
"
    )
}

fn round(name: &str, update: &str) -> String {
    format!(
        "pub struct {name};
#[round]
impl Round<Case> for {name} {{
    type Message = u8;
    fn send(p: &Case, _: &Context) -> Outbox<u8> {{ broadcast(p.x) }}
    fn update(p: &mut Case, mailbox: &Mailbox<u8>, ctx: &Context) {{
        {update}
    }}
}}
"
    )
}
