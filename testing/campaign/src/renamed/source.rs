//! Random algorithms that store process ids. One in four also depends on their order or numbers.
//!
//! Example: each process votes for a sender, and a property says that no two vote for each other.

use super::parts::{
    COMMON, CONSTANT, FIELDS, FLAWS, Field, MESSAGES, NAMES, SPECIAL, SPECIFICATION,
};
use crate::dice::Dice;
use crate::grammar::Grammar;

/// The algorithm of a seed.
pub fn source(seed: u64) -> String {
    let dice = &mut Dice::new(seed);
    let mut fields: Vec<&Field> = vec![dice.one_of(FIELDS)];
    let second = dice.one_of(FIELDS);
    if dice.percent(20) && second.declaration != fields[0].declaration {
        fields.push(second);
    }
    let (attribute, context, naming, named) =
        if dice.percent(35) { *dice.one_of(NAMES) } else { ("", "Context", "", &[][..]) };

    let (constant, by_constant) = match dice.percent(15) {
        true => (format!("const {SPECIAL}: usize = 1;"), CONSTANT),
        false => (String::new(), &[][..]),
    };

    let grammar = |message| {
        let mut grammar = Grammar::default();
        for rules in [COMMON, FLAWS, SPECIFICATION, named, by_constant, message] {
            grammar.add(rules);
        }
        fields.iter().for_each(|field| grammar.add(field.rules));
        grammar
    };

    let names: &[&str] = if dice.percent(30) { &["A", "B"] } else { &["A"] };
    let flawed = dice.percent(25).then(|| *dice.one_of(names));
    let mut rounds = String::new();
    for name in names {
        let (message, rules) = *dice.one_of(MESSAGES);
        let round = round(name, message, context, flawed == Some(*name), dice);
        rounds += &grammar(rules).expand(&round, dice);
    }

    let declarations: String = fields.iter().map(|field| field.declaration).collect();
    let initial: String = fields.iter().map(|field| *dice.one_of(field.initial)).collect();
    let (input, x) = if dice.percent(70) { ("bool", "input") } else { ("()", "true") };
    let specification =
        grammar(&[]).expand(&specification(naming.contains("Byzantine"), dice), dice);
    // The reader refuses `crashes` if processes halt.
    let halts = dice.percent(10) && !specification.contains("crashes");
    let halted = if halts { "fn halted(&self) -> bool { self.flag }" } else { "" };
    format!(
        "use heardof::prelude::*;
{constant}
#[derive(Data, Copy)] pub struct Ballot {{ pub high: bool, pub owner: Pid }}
#[derive(Data)] pub struct Named {{ pub id: Pid }}
#[derive(State)] {attribute}
pub struct Case {{ pub x: bool, pub flag: bool, {declarations} }}
#[process] impl Process for Case {{
    type Input = {input};
    type Rounds = ({},);
    fn init(input: {input}, ctx: &{context}) -> Self {{
        let x = {x};
        Self {{ x, flag: false, {initial} }}
    }}
    {naming}
    {halted}
}}
{rounds}#[spec] impl Case {{
{specification}}}
",
        names.join(", ")
    )
}

/// A round, before its references are expanded.
fn round(name: &str, message: &str, context: &str, is_flawed: bool, dice: &mut Dice) -> String {
    let store = match dice.below(10) {
        0 => "if ctx.coin() { @store }",
        1..=4 => "if !p.flag { @store }",
        _ => "@store",
    };
    let flaw = if is_flawed { "@flaw" } else { "" };
    let ready = match dice.percent(10) {
        true => format!(
            "fn ready(p: &Case, mailbox: &Mailbox<{message}>, ctx: &{context}) -> Progress {{
        if @test {{ Progress::GoAhead }} else {{ Progress::Block }}
    }}"
        ),
        false => String::new(),
    };
    format!(
        "pub struct {name};
#[round] impl Round<Case> for {name} {{
    type Message = {message};
    fn send(p: &Case, ctx: &{context}) -> Outbox<{message}> {{ @send }}
    fn update(p: &mut Case, mailbox: &Mailbox<{message}>, ctx: &{context}) {{
        {store}
        @react
        {flaw}
    }}
    {ready}
}}
"
    )
}

/// The marked functions, before their references are expanded.
fn specification(has_liars: bool, dice: &mut Dice) -> String {
    // A look-up of a Byzantine process panics. That violates a claim, but in a witness or a
    // termination it ends the check with an error, if the search gets that far.
    let mut items = if has_liars {
        vec![]
    } else {
        vec!["@witness`first_witness`", "@witness`second_witness`"]
    };
    if dice.percent(80) {
        items.push("#[safety] pub fn admitted@predicate");
    }

    // A violated claim ends the check before liveness, so most algorithms have only one kind.
    let has_liveness = !has_liars && dice.percent(50);
    if has_liveness {
        items.push("#[liveness] pub fn good(ho: &HeardOf<Self>) -> bool { @good }");
        items.push("#[termination] pub fn ends(s: &System<Self>) -> bool { @goal }");
        if dice.percent(25) {
            items.push("#[progress(stage = 1)] pub fn stage(s: &System<Self>) -> bool { @goal }");
        }
    }
    if !has_liveness || dice.percent(20) {
        items.extend(["@claim`first_claim`", "@claim`second_claim`"]);
    }
    items.iter().flat_map(|item| ["    ", item, "\n"]).collect()
}
