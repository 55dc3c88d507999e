//! Random algorithms that store and compare phases. Every second one also has a use that shows more
//! than their order: a number, a constant, a remainder, a gap, or a process that the phase selects.
//!
//! Example: a process adopts the largest timestamp that it hears, and a claim says that no two
//! timestamps are adjacent.

use crate::dice::Dice;
use crate::grammar::{Grammar, Rule};

/// In these rules, `$0` is a state, and `$1` is a context or a system.
const COMMON: &[Rule] = &[
    ("phase", &["$0.a", "$0.a", "@other`$0`", "@other`$0`", "Some($1.phase())"]),
    ("order", &["<", "<=", "==", "!=", ">"]),
    (
        "test",
        &[
            "$0.a @order @other`$0`",
            "$0.a @order @other`$0`",
            "@phase`$0;$1` @order @phase`$0;$1`",
            "$0.a.is_some()",
            "@other`$0`.is_some()",
            "$0.flag",
            "!$0.flag",
        ],
    ),
    (
        "guard",
        &[
            "@test`p;ctx`",
            "@test`p;ctx` && @heard",
            "@heard",
            "@heard",
            "ctx.is_coordinator() && @heard",
            "ctx.coin()",
        ],
    ),
    (
        "heard",
        &[
            "mailbox.len() == ctx.n()",
            "mailbox.from(ctx.coordinator()).is_some()",
            "mailbox.any(|m| *m > p.a)",
            "mailbox.any(|m| *m == @other`p`)",
            "!mailbox.is_empty()",
        ],
    ),
    (
        "value",
        &[
            "Some(ctx.phase())",
            "p.a",
            "p.a",
            "mailbox.max().and_then(|m| *m)",
            "mailbox.min().and_then(|m| *m)",
            "mailbox.from(ctx.coordinator()).and_then(|m| *m)",
        ],
    ),
    (
        "action",
        &["p.a = @value;", "p.a = Some(ctx.phase());", "p.flag = @test`p;ctx`;", "p.a = None;"],
    ),
    (
        "send",
        &[
            "broadcast(p.a)",
            "broadcast(@phase`p;ctx`)",
            "to(ctx.coordinator(), p.a)",
            "if ctx.is_coordinator() { broadcast(@phase`p;ctx`) } else { silent() }",
            "if @test`p;ctx` { broadcast(p.a) } else { silent() }",
        ],
    ),
    (
        "situation",
        &[
            "s.exists(|i| @test`s[i];s` && @test`s[i];s`)",
            "s.exists(|i| @test`s[i];s` && @test`s[i];s` && @test`s[i];s`)",
            "s.forall(|i| @test`s[i];s`) && s.exists(|i| @test`s[i];s`)",
            "s.exists(|i| s.exists(|j| s[i].a.is_some() && s[i].a < @other`s[j]` && @test`s[j];s`))",
            "s.exists(|i| s[i].a.is_some() && s[i].a < s[s.coordinator()].a && @test`s[i];s`)",
            "s.exists(|i| s[i].a != s.initially(i).a && @test`s[i];s`)",
            "s.exists_phase(|t| s.exists(|i| s[i].a >= Some(t) && @other`s[i]` < Some(t) && @test`s[i];s`))",
        ],
    ),
    (
        "step",
        &[
            "new.exists(|i| @phase`old[i];old` @order @phase`new[i];new` && @test`old[i];old`)",
            "new.exists(|i| new.exists(|j| old[i].a.is_some() && old[i].a < old[j].a && new[i].a @order new[j].a))",
            "new.forall(|i| old[i].a.is_some() && old[i].a < new[i].a && @test`old[i];old`)",
        ],
    ),
];

/// The reader refuses this quantifier beside late messages and restarts.
const OCCURRING: &[Rule] = &[(
    "situation",
    &["s.exists_value(|t: &Phase| s.exists(|i| Some(*t) < s[i].a && Some(*t) > @other`s[i]`))"],
)];

/// The second field: its declaration, its initial value, how it is read and how it stores `$0`.
const FIELDS: &[(&str, &str, &[&str], &[&str])] = &[
    ("pub b: Option<Phase>", "None", &["$0.b"], &["p.b = $0;", "p.b = p.b.max($0);"]),
    ("#[ghost] pub b: Option<Phase>", "None", &["$0.a"], &["p.b = $0;"]),
    ("pub b: Phase", "ctx.phase()", &["Some($0.b)"], &["if let Some(t) = $0 { p.b = t; }"]),
    ("pub b: Phase", "Phase::new(0)", &["Some($0.b)"], &["p.b = $0.unwrap_or(p.b);"]),
    (
        "pub b: Set<Phase>",
        "Set::new()",
        &["$0.b.first().copied()", "$0.b.last().copied()"],
        &["if let Some(t) = $0 { if p.b.len() > 1 { p.b.clear(); } p.b.insert(t); }"],
    ),
    (
        "pub b: Map<Phase, bool>",
        "Map::new()",
        &["$0.b.max_key().copied()", "$0.b.keys().first().copied()"],
        &["if let Some(t) = $0 { if p.b.len() > 1 { p.b.clear(); } p.b.insert(t, p.flag); }"],
    ),
    (
        "pub b: Vec<Phase>",
        "Vec::new()",
        &["$0.b.first().copied()", "$0.b.last().copied()"],
        &["if let Some(t) = $0 { p.b.truncate(1); p.b.push(t); }"],
    ),
    (
        "pub b: Option<(Phase, Pid)>",
        "None",
        &["$0.b.map(|b| b.0)"],
        &["p.b = $0.map(|t| (t, ctx.coordinator()));"],
    ),
];

/// Uses that show more than the order of phases, or that tell processes apart.
const LEAKS: &[&[Rule]] = &[
    &[(
        "leak",
        &["$0.a.is_some_and(|t| t.number() == 2)", "$0.a.is_some_and(|t| t.number() % 2 == 1)"],
    )],
    &[("leak", &["$0.a.is_some_and(|t| t.number() + 2 == $1.phase().number())"])],
    &[("leak", &["$0.a.is_some_and(|t| t.is_first())", "$0.a.is_some_and(|t| !t.is_first())"])],
    &[(
        "leak",
        &[
            "$0.a == Some(Phase::new(1))",
            "$0.a > Some(Phase::new(1))",
            "$1.phase() > Phase::new(3)",
        ],
    )],
    &[(
        "leak",
        &[
            "$0.a == Some(Phase::new($1.n()))",
            "$0.a.map(|t| Phase::new(t.number() + 1)) == Some($1.phase())",
        ],
    )],
    &[("leak", &["$1.phase().is_first()", "!$1.phase().is_first()"])],
    &[("leak", &["$1.phase().number() % 3 == 2", "$1.round() % 4 == 3"])],
    &[("leak", &["$1.phase().number() == 4", "$1.round() > 3"])],
    &[("leak", &["$0.a.is_some_and(|t| t.rotate($1.n()) == $1.coordinator())"])],
    &[("leak", &["$1.coordinator() == Pid::new(0)", "$1.coordinator().index() + 1 == $1.n()"])],
    &[
        ("leak", &["$0.a.is_some()"]),
        (
            "first",
            &[
                "s.exists_phase(|t| s.exists(|i| s[i].a.is_some()) && s.forall(|i| Some(t) > s[i].a && t < s.phase()))",
            ],
        ),
        (
            "first",
            &["s.exists_phase(|t| s.forall(|i| Some(t) < s[i].a && Some(t) != @other`s[i]`))"],
        ),
    ],
];

/// A leak is as likely as this share of the other tests.
const LEAKING_TESTS: &[Rule] = &[("test", &["@leak`$0;$1`", "@leak`$0;$1`"])];

/// Further items of `impl Process`.
const PROCESS: &[&str] = &[
    "fn coordinator(phase: Phase, n: usize, _: &()) -> Pid { Pid::new(0) }",
    "fn coordinator(phase: Phase, n: usize, _: &()) -> Pid { phase.rotate_from(Pid::new(n - 1), n) }",
    "fn coordinator(phase: Phase, n: usize, _: &()) -> Pid { Pid::new(phase.number() / 2 % n) }",
    "fn halted(&self) -> bool { self.flag && self.a.is_some() }",
    "fn restart(p: &mut Self, ctx: &Context) { p.a = None; }",
    "fn restart(p: &mut Self, ctx: &Context) { p.a = Some(ctx.phase()); }",
    "const LATE_MESSAGES: bool = true;",
];

/// The algorithm of a seed.
pub fn source(seed: u64) -> String {
    let dice = &mut Dice::new(seed);
    let (field, initial, other, store) = *dice.one_of(FIELDS);
    let mut grammar = Grammar::default();
    grammar.add(COMMON);
    grammar.add(&[("other", other), ("store", store), ("first", &["@situation"])]);
    if dice.percent(50) {
        grammar.add(LEAKS[dice.below(LEAKS.len())]);
        grammar.add(LEAKING_TESTS);
    }

    let process = if dice.percent(30) { dice.one_of(PROCESS) } else { "" };
    if process.is_empty() {
        grammar.add(OCCURRING);
    }
    let names: &[&str] = if dice.percent(25) { &["A", "B"] } else { &["A"] };
    let rounds: String = names.iter().map(|name| round(name)).collect();
    let predicate = match dice.percent(15) {
        true => "#[safety] pub fn some(ho: &HeardOf<Self>) -> bool { ho.min_len() > 0 }",
        false => "",
    };

    let source = format!(
        "use heardof::prelude::*;
#[derive(State)] pub struct Case {{ pub flag: bool, pub a: Option<Phase>, {field} }}
#[process] impl Process for Case {{
    type Input = ();
    type Rounds = ({},);
    fn init(input: (), ctx: &Context) -> Self {{ Self {{ flag: false, a: None, b: {initial} }} }}
    {process}
}}
{rounds}#[spec] impl Case {{
    {predicate}
    #[property] pub fn first(s: &System<Self>) -> bool {{ !(@first) }}
    #[property] pub fn second(s: &System<Self>) -> bool {{ !(@situation) }}
    #[invariant] pub fn between_phases(s: &System<Self>) -> bool {{ !(@first) }}
    #[invariant(always)] pub fn always(s: &System<Self>) -> bool {{ !(@situation && @situation) }}
    #[property] pub fn steps(old: &System<Self>, new: &System<Self>) -> bool {{ !(@step) }}
    #[property] pub fn own_steps(old: &System<Self>, new: &System<Self>) -> bool {{
        new.forall(|i| @test`old[i];old` || @test`new[i];new` || old[i].a @order new[i].a)
    }}
    #[sometimes] pub fn witness(s: &System<Self>) -> bool {{ @situation }}
}}
",
        names.join(", ")
    );
    grammar.expand(&source, dice)
}

/// A round, before its references are expanded.
fn round(name: &str) -> String {
    format!(
        "pub struct {name};
#[round] impl Round<Case> for {name} {{
    type Message = Option<Phase>;
    fn send(p: &Case, ctx: &Context) -> Outbox<Option<Phase>> {{ @send }}
    fn update(p: &mut Case, mailbox: &Mailbox<Option<Phase>>, ctx: &Context) {{
        if @guard {{ let value = @value; @store`value` }}
        if @guard {{ p.a = Some(ctx.phase()); }} else if @guard {{ @action }}
    }}
}}
"
    )
}
