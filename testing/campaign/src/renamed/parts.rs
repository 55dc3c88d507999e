//! The parts of algorithms that store process ids.
//!
//! In `update`, `@some` and `@held` are an `Option<Pid>`, `@set` is a `Set<Pid>`, `@test` a `bool`,
//! and `@store` a statement. ``@put`id` `` stores an `Option<Pid>`. In any function,
//! ``@has`state;id` `` tells whether a state holds an id, and ``@ids`state` `` is the set of those
//! that it holds.
//!
//! Example: the field `vote` adds `p.vote = $0;` to `@put`.

use crate::grammar::Rule;

/// A field with ids.
pub(super) struct Field {
    pub(super) declaration: &'static str,
    pub(super) initial: &'static [&'static str],
    pub(super) rules: &'static [Rule],
}

pub(super) const FIELDS: &[Field] = &[
    Field {
        declaration: "pub one: Pid,",
        initial: &["one: ctx.id(),"],
        rules: &[
            ("has", &["($0.one == $1)"]),
            ("ids", &["Set::of([$0.one])"]),
            ("held", &["Some(p.one)"]),
            ("put", &["p.one = $0.unwrap_or(p.one);"]),
            ("fact", &["s[s[$0].one].flag", "(s[s[$0].one].one == $0)"]),
        ],
    },
    Field {
        declaration: "pub vote: Option<Pid>,",
        initial: &["vote: None,", "vote: None,", "vote: x.then_some(ctx.id()),"],
        rules: &[
            ("has", &["($0.vote == Some($1))"]),
            ("ids", &["$0.vote.iter().copied().collect::<Set<Pid>>()"]),
            ("held", &["p.vote"]),
            ("put", &["p.vote = $0;", "p.vote = p.vote.or($0);"]),
            ("fact", &["s[$0].vote.is_some_and(|l| s[l].x)"]),
        ],
    },
    Field {
        declaration: "pub known: Set<Pid>,",
        initial: &["known: Set::new(),", "known: Set::of([ctx.id()]),"],
        rules: &[
            ("has", &["$0.known.contains(&$1)"]),
            ("ids", &["$0.known.clone()"]),
            ("put", &["p.known.extend($0);", "p.known = $0.into_iter().collect();"]),
            ("store", &["p.known = @set;", "for (q, _) in mailbox { p.known.insert(q); }"]),
        ],
    },
    Field {
        declaration: "pub table: Map<Pid, bool>,",
        initial: &["table: Map::new(),"],
        rules: &[
            ("has", &["($0.table.get(&$1) == Some(&true))", "$0.table.contains_key(&$1)"]),
            ("ids", &["$0.table.keys()"]),
            ("put", &["if let Some(r) = $0 { p.table.insert(r, p.x); }"]),
            (
                "store",
                &[
                    "p.table = mailbox.iter().map(|(q, _)| (q, p.x)).collect();",
                    "p.table.extend(mailbox.iter().map(|(q, _)| (q, true)));",
                    "p.table.retain(|q, _| *q != ctx.id());",
                    "for (q, _) in mailbox { \
                     let is_new = !p.table.contains_key(&q); \
                     if is_new { p.table.insert(q, p.x); } }",
                ],
            ),
        ],
    },
    Field {
        declaration: "pub list: Vec<Pid>,",
        initial: &["list: vec![],", "list: vec![ctx.id()],"],
        rules: &[
            ("has", &["$0.list.contains(&$1)", "($0.list.last() == Some(&$1))"]),
            ("ids", &["$0.list.iter().copied().collect::<Set<Pid>>()"]),
            ("held", &["p.list.first().copied()"]),
            ("put", &["if p.list.len() < 2 { p.list.extend($0); }"]),
            ("store", &["p.list.reverse();"]),
        ],
    },
    Field {
        declaration: "pub ballot: Option<Ballot>,",
        initial: &["ballot: None,"],
        rules: &[
            ("has", &["($0.ballot == Some(Ballot { high: true, owner: $1 }))"]),
            ("ids", &["$0.ballot.iter().map(|b| b.owner).collect::<Set<Pid>>()"]),
            ("held", &["p.ballot.map(|b| b.owner)"]),
            ("put", &["p.ballot = $0.map(|owner| Ballot { high: p.x, owner });"]),
            (
                "flaw",
                &["p.ballot = mailbox.iter().map(|(q, _)| Ballot { high: p.x, owner: q }).max();"],
            ),
        ],
    },
];

/// The type of a message, with `@message` for its value.
pub(super) const MESSAGES: &[(&str, &[Rule])] = &[
    (
        "bool",
        &[
            ("message", &["p.x", "p.flag"]),
            ("test", &["mailbox.any(|m| *m)"]),
            ("set", &["mailbox.filter(|m| *m).senders()"]),
            (
                "store",
                &[
                    "p.x = mailbox.all(|m| *m);",
                    "let mut all: Vec<bool> = mailbox.values().copied().collect(); all.sort(); \
                     p.flag = all.get(1) == Some(&true);",
                ],
            ),
            (
                "flaw",
                &[
                    "p.flag = mailbox.values().next() == Some(&true) && mailbox.any(|m| !*m);",
                    "let mut all: Vec<bool> = mailbox.values().copied().collect(); \
                     all.sort_by_key(|_| p.x); p.flag = all == [true, false];",
                ],
            ),
        ],
    ),
    (
        "Pid",
        &[
            ("message", &["ctx.id()", "@held.unwrap_or(ctx.id())"]),
            (
                "some",
                &["mailbox.pick(|_| true).copied()", "mailbox.pick(|m| *m != ctx.id()).copied()"],
            ),
            ("set", &["mailbox.values().copied().collect::<Set<Pid>>()"]),
            (
                "test",
                &[
                    "(mailbox.count(|m| *m == ctx.id()) > 1)",
                    "mailbox.iter().any(|(q, m)| q == *m)",
                ],
            ),
            ("flaw", &["@put`mailbox.min().copied()`", "@put`mailbox.most_often().copied()`"]),
        ],
    ),
    (
        "(bool, Pid)",
        &[
            ("message", &["(p.x, ctx.id())"]),
            (
                "some",
                &["mailbox.max_by_key(|m| m.0).map(|m| m.1)", "mailbox.pick(|m| m.0).map(|m| m.1)"],
            ),
            (
                "flaw",
                &[
                    "@put`mailbox.max().map(|m| m.1)`",
                    "@put`mailbox.values().max_by_key(|m| m.0).map(|m| m.1)`",
                ],
            ),
        ],
    ),
    (
        "Set<Pid>",
        &[
            ("message", &["@ids`p`"]),
            ("set", &["mailbox.join(|m| m.clone()).unwrap_or(Set::new())"]),
            ("test", &["mailbox.any(|m| m.contains(&ctx.id()))"]),
            ("flaw", &["p.flag = mailbox.max().is_some_and(|m| m.contains(&ctx.id()));"]),
        ],
    ),
    (
        "Map<bool, Pid>",
        &[
            ("message", &["Map::from([(p.x, ctx.id())])"]),
            ("some", &["mailbox.merge(|m| m.clone()).get(&true).copied()"]),
        ],
    ),
    (
        "Vec<Pid>",
        &[
            ("message", &["[Some(ctx.id()), @held].into_iter().flatten().collect::<Vec<Pid>>()"]),
            ("some", &["mailbox.pick(|_| true).and_then(|m| m.last().copied())"]),
            ("test", &["mailbox.any(|m| m.len() == 2 && m.first() != m.last())"]),
        ],
    ),
];

/// What every algorithm has.
pub(super) const COMMON: &[Rule] = &[
    ("held", &["(!@has`p;ctx.id()`).then_some(ctx.id())"]),
    ("some", &["ctx.choose_from(&mailbox.senders())", "Some(ctx.id())", "@held"]),
    ("set", &["mailbox.senders()", "mailbox.senders().filter(|q| *q != ctx.id())"]),
    (
        "test",
        &[
            "p.x",
            "!p.flag",
            "(mailbox.len() == ctx.n())",
            "(2 * mailbox.len() > ctx.n())",
            "@has`p;ctx.id()`",
            "@ids`p`.is_subset(&mailbox.senders())",
            "(0..ctx.n()).map(Pid::new).any(|q| q != ctx.id() && @has`p;q`)",
        ],
    ),
    (
        "store",
        &[
            "let id = @some; @put`id`",
            "let id = @some; if @test { @put`id` }",
            "let id = ctx.choose_from(&@set); @put`id`",
        ],
    ),
    ("react", &["p.flag = @test;", "if @test && @test { p.flag = true; }", "p.x = p.x && @test;"]),
    (
        "send",
        &[
            "broadcast(@message)",
            "if p.x { broadcast(@message) } else { silent() }",
            "if p.flag { silent() } else { broadcast(@message) }",
            "to_all(&@ids`p`.union(&Set::of([ctx.id()])), @message)",
            "to_all(&ctx.processes().difference(&@ids`p`), @message)",
        ],
    ),
];

/// Statements that depend on the order or the numbers of processes.
pub(super) const FLAWS: &[Rule] = &[(
    "flaw",
    &[
        "@put`mailbox.senders().first().copied()`",
        "@put`mailbox.iter().map(|(q, _)| q).last()`",
        "@put`mailbox.iter().map(|(q, _)| (q == ctx.id(), q)).min().map(|(_, q)| q)`",
        "@put`mailbox.iter().max_by_key(|(q, _)| *q == ctx.id()).map(|(q, _)| q)`",
        "@put`Some(ctx.id().successor(ctx.n()))`",
        "if @test { @put`Some(Pid::new(ctx.n() - 1))` }",
        "if ctx.id().index() % 2 == 1 { p.flag = @test; }",
        "p.flag = @ids`p`.any(|q| *q < ctx.id());",
        "p.flag = @ids`p` < mailbox.senders();",
        "p.flag = @ids`p`.iter().next() == Some(&ctx.id());",
        "p.flag = (1..ctx.n()).map(Pid::new).any(|q| @has`p;q`);",
        "for (q, _) in mailbox { @put`Some(q)` }",
        "let mut all: Vec<Pid> = mailbox.senders().iter().copied().collect(); all.sort(); \
         @put`all.first().copied()`",
        "let by_flag: Map<bool, Pid> = mailbox.iter().map(|(q, _)| (p.x, q)).collect(); \
         @put`by_flag.get(&true).copied()`",
        "let mut last = Map::new(); for (q, _) in mailbox { last.insert(ctx.id(), q); } \
         @put`last.get(&ctx.id()).copied()`",
        "let mut seen = Map::new(); \
         for (q, _) in mailbox { seen.insert(q, seen.contains_key(&ctx.id())); } \
         p.flag = seen.values().contains(&true);",
        "p.flag = mailbox.senders().any(|q| *q == ctx.id() \
         || mailbox.from(ctx.id()).is_none() \
         || (!p.x).then_some(true).unwrap());",
    ],
)];

/// Formulas. ``@fact`i` `` is about one process of `s`, and ``@link`i;j` `` about two.
pub(super) const SPECIFICATION: &[Rule] = &[
    (
        "fact",
        &[
            "s[$0].flag",
            "!s[$0].x",
            "@has`s[$0];$0`",
            "(@ids`s[$0]`.len() > 1)",
            "@ids`s[$0]`.any(|l| s[*l].flag)",
            "@ids`s[$0]`.any(|l| s.initially(*l).x != s.initially($0).x)",
        ],
    ),
    (
        "link",
        &[
            "@has`s[$0];$1`",
            "($0 != $1 && @has`s[$0];$1`)",
            "(@has`s[$0];$1` && !@has`s[$1];$0`)",
            "(@ids`s[$0]` != @ids`s[$1]`)",
        ],
    ),
    (
        "rare",
        &[
            "s.exists(|i| @fact`i` && @fact`i`)",
            "s.forall(|i| @fact`i`)",
            "s.exists(|i| s.exists(|j| @link`i;j` && @fact`i` && !@fact`j`))",
            "s.forall(|i| s.exists(|j| i != j && @link`i;j`))",
            "s.exists(|i| s.count(|j| @link`j;i`) == 2 && @fact`i`)",
            "!s.forall_pairs(|i, j| !(@link`i;j` && @link`j;i` && s[i].x && !s[j].x))",
            "s.exists(|i| @fact`i`) && s.exists(|k| s.initially(k).x)",
            "s.exists(|i| !s[i].x && @ids`s[i]`.any(|l| *l != i && s.initially(*l).x))",
            "s.exists(|k| s.initially(k).x && s.forall(|j| \
             !@ids`s.initially(k)`.is_disjoint(&@ids`s[j]`)))",
            "s.exists_value(|v: &Pid| s.forall(|i| @has`s[i];*v`))",
        ],
    ),
    (
        "rare_step",
        &[
            "new.exists(|i| @has`old[i];i` && !@has`new[i];i`)",
            "new.exists(|i| !@ids`old[i]`.is_subset(&@ids`new[i]`))",
            "new.exists(|i| @ids`new[i]`.any(|l| old[*l].flag && !new[*l].flag))",
            "!new.forall(|i| old[i].flag || @ids`old[i]` == @ids`new[i]` || !new[i].flag)",
        ],
    ),
    (
        "claim",
        &[
            "#[property] pub fn $0(s: &System<Self>) -> bool { !(@rare) }",
            "#[invariant] pub fn $0(s: &System<Self>) -> bool { \
             s.forall(|i| !(@fact`i` && @fact`i`)) }",
            "#[property] pub fn $0(s: &System<Self>) -> bool { \
             s.forall_pairs(|i, j| !(@link`i;j` && @fact`j`)) }",
            "#[property] pub fn $0(old: &System<Self>, new: &System<Self>) -> bool { \
             !(@rare_step) }",
            "#[property] pub fn $0(old: &System<Self>, new: &System<Self>) -> bool { \
             new.forall(|i| implies(@has`old[i];i`, @has`new[i];i`)) }",
        ],
    ),
    (
        "witness",
        &[
            "#[sometimes] pub fn $0(s: &System<Self>) -> bool { @rare }",
            "#[sometimes] pub fn $0(s: &System<Self>) -> bool { @rare }",
            "#[sometimes] pub fn $0(old: &System<Self>, new: &System<Self>) -> bool { @rare_step }",
        ],
    ),
    (
        "predicate",
        &[
            "(ho: &HeardOf<Self>) -> bool { ho.min_len() + 1 >= ho.n() }",
            "(ho: &HeardOf<Self>) -> bool { ho.uniform() }",
            "(ho: &HeardOf<Self>) -> bool { ho.crashes(1) }",
            "(ho: &HeardOf<Self>) -> bool { ho.kernel().len() + 1 >= ho.n() }",
            "(ho: &HeardOf<Self>) -> bool { ho.forall(|i| ho.of(i).len() == 1) }",
            "(s: &System<Self>, ho: &HeardOf<Self>) -> bool { \
             ho.forall(|i| @ids`s[i]`.is_subset(ho.of(i)) && ho.of(i).contains(&i)) }",
            "(s: &System<Self>, ho: &HeardOf<Self>) -> bool { \
             ho.uniform() && ho.forall(|i| implies(@fact`i`, ho.kernel().contains(&i))) }",
        ],
    ),
    ("good", &["ho.min_len() == ho.n()", "ho.uniform() && 2 * ho.min_len() > ho.n()"]),
    (
        "goal",
        &[
            "s.forall(|i| @fact`i` || @fact`i`)",
            "s.forall_pairs(|i, j| @ids`s[i]` == @ids`s[j]`)",
            "s.forall(|i| !@ids`s[i]`.is_empty())",
            "!(@rare)",
        ],
    ),
];

/// How processes can be named: an attribute of the state, the type of the context, an item of
/// `impl Process`, and rules.
pub(super) const NAMES: &[(&str, &str, &str, &[Rule])] = &[
    ("", "Context", "", COORDINATED),
    (
        "",
        "Context",
        "fn coordinator(phase: Phase, n: usize, _: &()) -> Pid { phase.any_process(n) }",
        COORDINATED,
    ),
    (
        "#[parameters(Named)]",
        "Context<Named>",
        "fn coordinator(_: Phase, _: usize, named: &Named) -> Pid { named.id }",
        COORDINATED,
    ),
    (
        "#[parameters(Named)]",
        "Context<Named>",
        "",
        &[
            ("some", &["Some(ctx.parameters().id)"]),
            ("test", &["@has`p;ctx.parameters().id`"]),
            ("fact", &["@has`s[$0];s.parameters().id`"]),
        ],
    ),
    ("", "Context", "fn faults(_: &()) -> Faults { Faults::Byzantine { at_most: 1 } }", &[]),
];

/// The name of a constant with the number 1.
pub(super) const SPECIAL: &str = "SPECIAL";

/// Rules that name p1 by that constant.
pub(super) const CONSTANT: &[Rule] = &[
    ("some", &["Some(Pid::new(SPECIAL))"]),
    ("test", &["(ctx.id().index() == SPECIAL)", "mailbox.from(Pid::new(SPECIAL)).is_some()"]),
    ("send", &["to(Pid::new(SPECIAL), @message)"]),
    ("fact", &["@has`s[$0];Pid::new(SPECIAL)`", "($0.index() != SPECIAL)"]),
];

const COORDINATED: &[Rule] = &[
    ("some", &["Some(ctx.coordinator())"]),
    ("test", &["ctx.is_coordinator()", "mailbox.from(ctx.coordinator()).is_some()"]),
    (
        "send",
        &[
            "to(ctx.coordinator(), @message)",
            "if ctx.is_coordinator() { broadcast(@message) } else { silent() }",
        ],
    ),
    ("fact", &["@has`s[$0];s.coordinator()`"]),
];
