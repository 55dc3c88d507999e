//! Random algorithms: one file each.
//!
//! The shape is drawn first (fields, rounds, parameters, requests, the coordinator, whether
//! processes halt), then the functions from what is in scope. Claims are drawn in `claim`; nearly
//! all random claims are false, so `mutate` and `sieve` contribute true ones.

mod claim;
mod expression;
mod patterns;
mod theme;

use crate::dice::Dice;
use expression::{Scope, TYPES, Type, value};
use std::fmt::Write;
use theme::Theme;

/// What the functions of an algorithm have in common.
#[derive(Debug)]
struct Shape {
    fields: Vec<(String, Type)>,
    input: Option<Type>,
    /// The type of the messages of each round.
    rounds: Vec<Type>,
    parameter: bool,
    /// The type of requests.
    requests: Option<&'static str>,
    coordinator: bool,
    theme: Theme,
}

/// The state that every text has.
const NAME: &str = "Case";
/// How deep expressions are nested.
const DEPTH: usize = 3;

impl Shape {
    fn random(dice: &mut Dice) -> Shape {
        // Of a small text more is proved, and nothing else is in the way of what is wrong.
        let small = dice.percent(50);
        let fields = (0..if small { 1 } else { 1 + dice.below(3) })
            .map(|k| (["a", "b", "c"][k].to_string(), *dice.one_of(&TYPES)))
            .collect();
        let input = dice
            .percent(70)
            .then(|| *dice.one_of(&[Type::Bool, Type::Word, Type::Count, Type::MaybeCount]));
        let rounds = (0..if small { 1 } else { *dice.one_of(&[1, 1, 1, 2, 2, 3]) })
            .map(|_| *dice.one_of(&TYPES))
            .collect();
        Shape {
            fields,
            input,
            rounds,
            parameter: dice.percent(20),
            requests: dice.percent(20).then(|| *dice.one_of(&["u8", "()"])),
            coordinator: dice.percent(30),
            theme: Theme::random(dice),
        }
    }
    fn context(&self) -> String {
        let parameters = if self.parameter { "Limits" } else { "()" };
        match self.requests {
            None if !self.parameter => "Context".into(),
            None => format!("Context<{parameters}>"),
            Some(ty) => format!("Context<{parameters}, {ty}>"),
        }
    }
    /// The fields of a state that is called `of`.
    fn fields_of(&self, of: &str) -> impl Iterator<Item = (Type, String)> {
        self.fields.iter().map(move |(name, ty)| (*ty, format!("{of}.{name}")))
    }
    /// What a context can be asked.
    fn asked(&self, dice: &mut Dice, starts: bool) -> Scope {
        let mut atoms = vec![
            (Type::Pid, "ctx.id()".to_string()),
            (Type::Count, "ctx.n()".into()),
            (Type::Pids, "ctx.processes()".into()),
        ];
        if self.coordinator && !starts {
            atoms.extend([
                (Type::Pid, "ctx.coordinator()".into()),
                (Type::Bool, "ctx.is_coordinator()".into()),
            ]);
        }
        if self.parameter {
            atoms.push((Type::Count, "ctx.parameters().f".into()));
        }
        match self.requests.filter(|_| !starts) {
            Some("u8") => atoms.push((Type::MaybeWord, "ctx.request().cloned()".into())),
            Some(_) => atoms.push((Type::Bool, "ctx.request().is_some()".into())),
            None => {}
        }
        if !starts && dice.percent(25) {
            atoms.push((
                Type::Count,
                if dice.percent(50) { "ctx.phase().number()" } else { "ctx.round()" }.into(),
            ));
        }
        if !starts && dice.percent(if self.theme == Theme::Echo { 60 } else { 15 }) {
            atoms.push((Type::Bool, "ctx.coin()".into()));
        }
        Scope { atoms, ..Scope::default() }
    }
}

/// A random text.
pub(crate) fn generate(dice: &mut Dice) -> String {
    source(&Shape::random(dice), dice, claim::spec)
}

/// A random algorithm with several fields, and many claims that each read a few of them.
pub(crate) fn with_patterns(dice: &mut Dice) -> String {
    let mut shape = Shape::random(dice);
    shape.fields = ["a", "b", "c"].map(|name| (name.to_string(), *dice.one_of(&TYPES))).into();
    source(&shape, dice, patterns::spec)
}

fn source(shape: &Shape, dice: &mut Dice, spec: fn(&Shape, &mut Dice, &mut String)) -> String {
    let mut out = String::from("//! A random algorithm.\n\nuse heardof::prelude::*;\n\n");
    if shape.parameter {
        out.push_str("#[derive(Data)]\npub struct Limits {\n    pub f: usize,\n}\n\n");
    }
    state(shape, &mut out);
    process(shape, dice, &mut out);
    for k in 0..shape.rounds.len() {
        round(shape, k, dice, &mut out);
    }
    spec(shape, dice, &mut out);
    let _ = write!(out, "\nheardof::cli!({NAME});\n");
    out
}

fn state(shape: &Shape, out: &mut String) {
    out.push_str("#[derive(State)]\n");
    if shape.parameter {
        out.push_str("#[parameters(Limits)]\n");
    }
    if let Some(ty) = shape.requests {
        let _ = writeln!(out, "#[requests({ty})]");
    }
    let _ = writeln!(out, "pub struct {NAME} {{");
    for (name, ty) in &shape.fields {
        let _ = writeln!(out, "    pub {name}: {},", ty.name());
    }
    for (name, ty, _) in shape.theme.fields() {
        let mark = if matches!(shape.theme, Theme::Outputs(_)) { "    #[output]\n" } else { "" };
        let _ = writeln!(out, "{mark}    pub {name}: {ty},");
    }
    out.push_str("}\n\n");
}

fn process(shape: &Shape, dice: &mut Dice, out: &mut String) {
    let rounds: Vec<String> = (0..shape.rounds.len()).map(round_name).collect();
    let input = shape.input.map_or("()", Type::name);
    let _ = write!(
        out,
        "#[process]\nimpl Process for {NAME} {{\n    type Input = {input};\n    type Rounds = \
         ({},);\n    fn init(input: {input}, ctx: &{}) -> Self {{\n",
        rounds.join(", "),
        shape.context()
    );
    let mut scope = shape.asked(dice, true);
    scope.atoms.extend(shape.input.map(|ty| (ty, "input".into())));
    let random =
        shape.fields.iter().map(|(name, ty)| format!("{name}: {}", value(dice, &scope, *ty, 1)));
    let themed = shape.theme.fields().iter().map(|(name, _, first)| format!("{name}: {first}"));
    let fields: Vec<String> = random.chain(themed).collect();
    let _ = write!(out, "        Self {{ {} }}\n    }}\n", fields.join(", "));
    out.push_str(shape.theme.process());
    if shape.theme.process().is_empty() && dice.percent(15) {
        let scope = Scope { atoms: shape.fields_of("self").collect(), ..Scope::default() };
        let _ = write!(
            out,
            "    fn halted(&self) -> bool {{\n        {}\n    }}\n",
            value(dice, &scope, Type::Bool, 2)
        );
    }
    if shape.coordinator && dice.percent(70) {
        let parameters = if shape.parameter { "Limits" } else { "()" };
        let by = *dice.one_of(&[
            "phase.rotate(n)",
            "phase.rotate(n - 2)",
            "phase.rotate(n).successor(n)",
            "phase.rotate(n + 1)",
            "phase.rotate(n - 1)",
        ]);
        let _ = write!(
            out,
            "    fn coordinator(phase: Phase, n: usize, _p: &{parameters}) -> Pid {{\n        \
             {by}\n    }}\n"
        );
    }
    out.push_str("}\n\n");
}

fn round_name(k: usize) -> String {
    ["First", "Second", "Third"][k].into()
}

fn round(shape: &Shape, k: usize, dice: &mut Dice, out: &mut String) {
    let (name, message, context) = (round_name(k), shape.rounds[k], shape.context());
    let ty = message.name();
    let _ = write!(
        out,
        "pub struct {name};\n#[round]\nimpl Round<{NAME}> for {name} {{\n    type Message = \
         {ty};\n"
    );
    let mut scope = shape.asked(dice, false);
    scope.atoms.extend(shape.fields_of("p"));
    let sent = value(dice, &scope, message, 1);
    let when = value(dice, &scope, Type::Bool, 2);
    let when =
        if shape.theme == Theme::Echo { expression::known_truth(dice, &scope) } else { when };
    let outbox = match dice.below(8) {
        _ if shape.theme == Theme::Echo => {
            format!("if {when} {{ broadcast({sent}) }} else {{ silent() }}")
        }
        k if k < 5 || shape.theme.is_alone() => format!("broadcast({sent})"),
        5 | 6 => format!("if {when} {{ broadcast({sent}) }} else {{ silent() }}"),
        _ => format!(
            "each(&ctx.processes(), |q| if {when} || q == ctx.id() {{ Some({sent}) }} else {{ \
             None }})"
        ),
    };
    let _ = write!(
        out,
        "    fn send(p: &{NAME}, ctx: &{context}) -> Outbox<{ty}> {{\n        {outbox}\n    }}\n"
    );
    let _ =
        writeln!(out, "    fn update(p: &mut {NAME}, mailbox: &Mailbox<{ty}>, ctx: &{context}) {{");
    scope.mailbox = Some(message);
    scope.atoms.extend(["mailbox.len()", "mailbox.len()"].map(|size| (Type::Count, size.into())));
    scope.atoms.push((Type::Bool, "mailbox.is_empty()".into()));
    if k == 0 {
        shape.theme.statement(dice, &scope, &when, out);
    }
    for _ in 0..1 + dice.below(2) {
        statement(shape, dice, &scope, 2, out);
    }
    out.push_str("    }\n}\n\n");
}

fn statement(shape: &Shape, dice: &mut Dice, scope: &Scope, indent: usize, out: &mut String) {
    let space = "    ".repeat(indent);
    if indent < 4 && dice.percent(45) {
        let option = *dice.one_of(&[Type::MaybeBool, Type::MaybeCount, Type::MaybeWord]);
        let (head, inner) = match dice.percent(30) {
            true => {
                let variable = format!("w{indent}");
                let inside = option.inside().unwrap_or(Type::Bool);
                (
                    format!("let Some({variable}) = {}", value(dice, scope, option, 2)),
                    scope.with(inside, variable),
                )
            }
            false => (value(dice, scope, Type::Bool, DEPTH), scope.clone()),
        };
        let _ = writeln!(out, "{space}if {head} {{");
        statement(shape, dice, &inner, indent + 1, out);
        if dice.percent(35) {
            let _ = writeln!(out, "{space}}} else {{");
            statement(shape, dice, scope, indent + 1, out);
        }
        let _ = writeln!(out, "{space}}}");
        return;
    }
    let (name, ty) = dice.one_of(&shape.fields).clone();
    let mut new = value(dice, scope, ty, DEPTH);
    // What grows for ever takes for ever to explore.
    if ty == Type::Count && new.contains(['+', '*']) && dice.percent(85) {
        new = format!("{}.min({})", expression::tight(&new), 1 + dice.below(3));
    }
    let _ = writeln!(out, "{space}p.{name} = {new};");
}
