//! The alternatives from which a design is drawn, in the notation of [`crate::grammar`].
//!
//! The state has the flags `a`, `b` and `c`. Where a rule has three arguments, they are these names
//! in some order: a round sends `$0`, and stores what it hears in `$1`. For example, `@fresh`
//! claims that `b` rises only while some process has `a`, which a late message refutes.

use crate::grammar::Rule;

pub(super) const COMMON: &[Rule] = &[
    ("not", &["", "!"]),
    ("flag", &["a", "b", "c"]),
    ("bool", &["false", "false", "true"]),
    ("choice", &["ctx.choose_from(&Set::of([false, true])) == Some(true)"]),
    // What a process knows without its mailbox.
    ("local", &["p.@flag", "!p.@flag", "p.@flag", "!p.@flag", "ctx.is_coordinator()"]),
    ("guard", &["true", "true", "true", "p.$0", "p.$0", "!p.$1", "@local"]),
    ("value", &["p.$0", "p.$0", "p.$0", "p.$0", "p.$0 && @local"]),
    (
        "heard",
        &[
            "heard.any(|m| *m)",
            "heard.any(|m| *m)",
            "heard.any(|m| *m)",
            "2 * heard.count(|m| *m) > ctx.n()",
            "heard.count(|m| *m) == ctx.n()",
            "!heard.is_empty() && heard.all(|m| *m)",
            "heard.get(ctx.id()) == Some(&true)",
            "heard.get(ctx.coordinator()) == Some(&true)",
            "heard.pick(|_| true) == Some(&true)",
            "heard.any(|m| *m) && heard.any(|m| !*m)",
        ],
    ),
    (
        "store",
        &[
            "p.$1 = @heard;",
            "p.$1 = @heard;",
            "p.$1 = p.$1 || (@heard);",
            "if @heard { p.$1 = true; p.$2 = @local; }",
            "if !heard.is_empty() { p.$1 = @heard; }",
            "if p.$2 { return; } p.$1 = @heard;",
            "*p = Case { $1: @heard, ..p.clone() };",
        ],
    ),
    (
        "change",
        &[
            "p.$0 = !p.$0;",
            "p.$0 = !p.$0;",
            "p.$0 = false;",
            "p.$0 = @choice;",
            "p.$0 = p.$0 && @choice;",
            "p.$0 = p.$0 != p.$1;",
            "p.$0 = !p.$0 && !p.$2; p.$2 = p.$2 || p.$0;",
            "if @local { p.$0 = !p.$0; }",
            "if p.$1 { p.$0 = false; p.$2 = true; }",
            "p.$2 = p.$0; p.$0 = !p.$0 && @local;",
        ],
    ),
    (
        "restart",
        &[
            "p.$0 = !p.$0;",
            "p.$1 = false;",
            "p.$1 = @bool; p.$2 = !p.$2;",
            "p.$0 = false; p.$2 = true;",
            "p.$1 = @local;",
            "p.$1 = p.$1 && @choice;",
            "if @local { return; } p.$1 = false;",
            "if @local { p.$0 = @bool; }",
        ],
    ),
    (
        "limit",
        &[
            "s.count(|i| @atom`s;i`) <= 1",
            "s.exists(|i| @atom`s;i`)",
            "s.forall(|i| @atom`s;i` || @atom`s;i`)",
            "s.forall_pairs(|i, j| s[i].$1 == s[j].$1)",
            "s.forall(|i| s[i].a == s.initially(i).a)",
            "s.round() != 2",
        ],
    ),
    (
        "network",
        &[
            "ho.min_len() > 0",
            "ho.min_len() == ho.n()",
            "ho.uniform()",
            "ho.forall(|i| ho.of(i).contains(&i))",
            "ho.kernel().contains(&ho.coordinator())",
            "ho.forall_pairs(|i, j| ho.of(i).contains(&j) || ho.of(j).contains(&i))",
        ],
    ),
    ("atom", &["@not $0[$1].@flag", "@not $0[$1].@flag"]),
    (
        "state",
        &[
            "s.forall(|i| @not s[i].$0 || @not s[i].$1)",
            "s.forall(|i| @not s[i].$0 || @not s[i].$1 || @not s[i].$2)",
            "s.forall_pairs(|i, j| !s[i].$1 || @not s[j].$0)",
            "s.forall_pairs(|i, j| !s[i].$1 || @not s[j].$0 || @atom`s;j`)",
            "s.forall(|i| !s[i].$1 || s.exists(|j| @not s[j].$0))",
            "s.forall(|i| !s[i].$1 || s.exists(|j| s.initially(j).a))",
            "s.forall_pairs(|i, j| s[i].$0 == s[j].$0)",
            "s.count(|i| s[i].$1 && @atom`s;i`) <= 1",
        ],
    ),
    (
        "step",
        &[
            "new.forall(|i| !old[i].$1 || new[i].$1)",
            "new.forall(|i| old[i].$1 == new[i].$1 || @not old[i].$0)",
            "new.forall(|i| old[i].$1 == new[i].$1 || @atom`new;i`)",
            "new.forall(|i| @not new[i].$0 || @not old[i].$0 || @atom`old;i`)",
        ],
    ),
    ("fresh", &["new.forall(|i| !new[i].$1 || old[i].$1 || old.exists(|j| old[j].$0))"]),
    (
        "cause",
        &[
            "new.forall(|i| !new[i].$1 || old[i].$1 || old.exists(|j| @atom`old;j`))",
            "new.forall_pairs(|i, j| !new[i].$1 || old[i].$1 || @not old[j].$0)",
            "new.forall(|i| new[i].$1 || !old[i].$1 || old.exists(|j| @not old[j].$0))",
        ],
    ),
    ("goal", &["s.forall_pairs(|i, j| s[i].$1 == s[j].$1)", "s.forall(|i| @not s[i].$1)"]),
];

pub(super) const COINS: &[Rule] = &[("local", &["ctx.coin()"])];

pub(super) const REQUESTS: &[Rule] =
    &[("local", &["ctx.request().is_some()", "ctx.request() == Some(&true)"])];

/// With the ghost field `seen`.
pub(super) const GHOST: &[Rule] = &[
    ("atom", &["@not $0[$1].seen"]),
    ("state", &["s.forall(|i| s[i].seen == s[i].$1)", "s.forall(|i| !s[i].seen || s[i].$1)"]),
    ("step", &["new.forall(|i| !old[i].seen || new[i].seen)"]),
];

/// With the field `peer: Option<Pid>`.
pub(super) const PEER: &[Rule] = &[
    ("local", &["p.peer == Some(ctx.id())"]),
    ("restart", &["p.peer = None;", "p.peer = ctx.choose_from(&ctx.processes());"]),
    ("state", &["s.forall_pairs(|i, j| s[i].peer != Some(j) || @atom`s;j`)"]),
    ("cause", &["new.forall_pairs(|i, j| new[i].peer != Some(j) || @atom`old;j`)"]),
];

/// With the `#[restarts]` field.
pub(super) const COUNTER: &[Rule] = &[
    (
        "limit",
        &[
            "s.count(|i| s[i].restarts > 0) <= 1",
            "s.count(|i| s[i].restarts > 0) < s.n()",
            "s.forall(|i| s[i].restarts <= 1)",
            "s.forall(|i| s[i].restarts == 0 || @atom`s;i`)",
        ],
    ),
    (
        "counted",
        &[
            "s.exists(|i| s[i].restarts == 0)",
            "s.forall(|i| s[i].restarts <= 1)",
            "s.forall(|i| s[i].restarts == 0 || @atom`s;i`)",
            "s.exists(|i| s[i].restarts > 0) || @state`$0;$1;$2`",
        ],
    ),
];

/// Invariants of the `#[sent]` field `$3`. `$4` is the flag in the message of its entry `e`.
pub(super) const HISTORY: &[Rule] = &[(
    "history",
    &[
        "s.forall(|i| s[i].$3.all(|e| !$4 || s[i].$0))",
        "s.forall(|i| s[i].$3.all(|e| @not $4 || @atom`s;i`))",
        "s.forall(|i| s[i].$3.all(|e| @not $4))",
        "s.forall(|i| s[i].$3.all(|e| e.0 == i || @atom`s;i`))",
        "s.forall(|i| s[i].$3.all(|e| !$4) || s.exists(|j| s.initially(j).a))",
        "s.forall(|i| !s[i].$1 || s.exists(|j| s[j].$3.any(|e| e.0 == i && $4)))",
        "s.forall(|i| !s[i].$1 || s.exists(|j| s[j].$3.any(|e| e.0 == i && $4)))",
    ],
)];

/// `@roles` is the table of roles in the parameters of `$0`.
pub(super) const ROLES: &[Rule] = &[
    ("role", &["Role::First", "Role::Second"]),
    (
        "is",
        &["@roles`$0`.is($1, @role)", "@roles`$0`.of($1) == @role", "@roles`$0`.of($1) != @role"],
    ),
    ("local", &["@is`ctx;ctx.id()`", "@is`ctx;ctx.id()`", "@roles`ctx`.count(@role) == 1"]),
    ("guard", &["@is`ctx;ctx.id()`", "@is`ctx;ctx.id()`", "@is`ctx;ctx.coordinator()`"]),
    (
        "heard",
        &[
            "heard.iter().any(|(q, m)| *m && @is`ctx;q`)",
            "heard.iter().any(|(q, m)| *m && @is`ctx;q`)",
            "2 * heard.count(|m| *m) > @roles`ctx`.count(@role)",
            "@roles`ctx`.members(@role).all(|q| heard.get(*q) == Some(&true))",
            // The order of ids makes the arrangement of the roles matter.
            "heard.senders().first().is_some_and(|q| @is`ctx;*q`)",
        ],
    ),
    (
        "change",
        &[
            "if @is`ctx;ctx.id()` { p.$0 = !p.$0; }",
            "p.$2 = @is`ctx;ctx.id()`; p.$0 = p.$0 && p.$2;",
            "match @roles`ctx`.of(ctx.id()) { Role::First => p.$0 = true, _ => p.$2 = p.$1 }",
        ],
    ),
    ("network", &["@roles`ho`.members(@role).is_subset(&ho.kernel())"]),
    ("atom", &["@is`$0;$1`"]),
    (
        "state",
        &[
            "s.forall(|i| @is`s;i` || @not s[i].$1)",
            "s.count(|i| s[i].$1) <= @roles`s`.count(@role)",
            "@roles`s`.members(@role).all(|i| s.forall(|j| j != *i || @not s[j].$1))",
        ],
    ),
    (
        "sizes",
        &[
            "true",
            "$0.count(Role::First) > 0",
            "$0.count(Role::Second) > 0",
            "2 * $0.count(Role::First) >= n",
            "$0.count(Role::Second) <= $0.count(Role::First)",
        ],
    ),
];

pub(super) const THIRD_ROLE: &[Rule] = &[("role", &["Role::Third"])];

pub(super) const PLAIN_ROLES: &[Rule] = &[("roles", &["$0.parameters()"])];

/// With the roles in a struct of parameters.
pub(super) const NESTED_ROLES: &[Rule] =
    &[("roles", &["$0.parameters().roles"]), ("local", &["ctx.parameters().is_set"])];

/// Where exactly one process has the first role.
pub(super) const ONLY: &[Rule] = &[
    ("heard", &["heard.get(@roles`ctx`.only(Role::First)) == Some(&true)"]),
    ("local", &["ctx.id() == @roles`ctx`.only(Role::First)"]),
    ("state", &["s.forall(|i| i != @roles`s`.only(Role::First) || @not s[i].$1)"]),
];

/// The outbox with the message `m`, and independently the condition that `q` receives it.
pub(super) type Destination = (&'static str, &'static str);

pub(super) const DESTINATIONS: [Destination; 8] = [
    ("broadcast(m)", "true"),
    ("broadcast(m)", "true"),
    ("broadcast_some(&Some(m))", "true"),
    ("to(ctx.coordinator(), m)", "q == ctx.coordinator()"),
    ("to(ctx.id().successor(ctx.n()), m)", "q.index() == (ctx.id().index() + 1) % ctx.n()"),
    ("to_all(&ctx.processes().filter(|q| *q != ctx.id()), m)", "q != ctx.id()"),
    ("each(&ctx.processes(), |q| (p.a || q == ctx.id()).then_some(m))", "p.a || q == ctx.id()"),
    ("if p.b { to(ctx.id(), m) } else { broadcast(m) }", "!p.b || q == ctx.id()"),
];

pub(super) const TO_PEER: Destination =
    ("match p.peer { Some(q) => to(q, m), None => broadcast(m) }", "p.peer.unwrap_or(q) == q");

pub(super) const TO_ROLE: Destination =
    ("to_all(&@roles`ctx`.members(Role::Second), m)", "@roles`ctx`.of(q) == Role::Second");

pub(super) const TO_ONLY: Destination =
    ("to(@roles`ctx`.only(Role::First), m)", "@roles`ctx`.of(q) == Role::First");

/// How a message carries a flag.
#[derive(Clone, Copy)]
pub(super) struct Envelope {
    pub(super) ty: &'static str,
    /// The message with `flag`.
    pub(super) packed: &'static str,
    /// The flag of the message `m`, if the receiver accepts it.
    pub(super) accepted: &'static str,
    /// The flag of the entry `e` of a history.
    pub(super) in_history: &'static str,
}

pub(super) const BARE: Envelope =
    Envelope { ty: "bool", packed: "flag", accepted: "Some(*m)", in_history: "e.1" };

/// The usual defence against late messages.
pub(super) const STAMPED: Envelope = Envelope {
    ty: "(Phase, bool)",
    packed: "(ctx.phase(), flag)",
    accepted: "(m.0 == ctx.phase() || p.c).then_some(m.1)",
    in_history: "e.1.1",
};

pub(super) const ADDRESSED: Envelope = Envelope {
    ty: "(Option<Pid>, bool)",
    packed: "(p.peer, flag)",
    accepted: "m.0.is_none_or(|q| q == ctx.id()).then_some(m.1)",
    in_history: "e.1.1",
};
