//! A random algorithm in parts, before it is written with or without the features.
//!
//! Example: seed 0 has declared late messages, and seed 5 has a restart with a limit. The seed
//! modulo the length of `MIX` selects the features, so that a small sample has them all.

use super::rules::{self, Destination, Envelope};
use crate::dice::Dice;
use crate::grammar::{Grammar, Rule};

/// How many claims of each kind are drawn about a round, and how many about random flags.
const CLAIMS_PER_ROUND: usize = 3;
const RANDOM_CLAIMS: usize = 4;

const HALTED: &str = "fn halted(&self) -> bool { self.c }";

/// The late messages of a design.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Late {
    Never,
    Declared,
    /// As with `check --late COUNT`.
    Bounded {
        count: u8,
        is_declared: bool,
    },
}

impl Late {
    pub(super) fn is_declared(self) -> bool {
        matches!(self, Late::Declared | Late::Bounded { is_declared: true, .. })
    }

    /// Whether only `--late` brings them.
    pub(super) fn is_undeclared(self) -> bool {
        matches!(self, Late::Bounded { is_declared: false, .. })
    }
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Restarts {
    Never,
    Free,
    Limited,
}

/// Late messages, restarts, and whether there are roles.
const MIX: [(Late, Restarts, bool); 15] = [
    (Late::Declared, Restarts::Never, false),
    (Late::Bounded { count: 1, is_declared: false }, Restarts::Never, false),
    (Late::Never, Restarts::Free, false),
    (Late::Never, Restarts::Never, true),
    (Late::Declared, Restarts::Free, false),
    (Late::Never, Restarts::Limited, false),
    (Late::Declared, Restarts::Never, true),
    (Late::Bounded { count: 2, is_declared: true }, Restarts::Never, false),
    (Late::Never, Restarts::Never, true),
    (Late::Never, Restarts::Limited, true),
    (Late::Declared, Restarts::Never, false),
    (Late::Never, Restarts::Free, false),
    (Late::Never, Restarts::Never, true),
    (Late::Never, Restarts::Limited, false),
    (Late::Bounded { count: 1, is_declared: true }, Restarts::Limited, true),
];

pub(super) struct Design {
    pub(super) late: Late,
    pub(super) restart: Option<Restart>,
    pub(super) roles: Option<Roles>,
    pub(super) extras: Extras,
    /// The first values of `a`, `b` and `c`.
    pub(super) initial: [String; 3],
    pub(super) rounds: Vec<Round>,
    /// Further items of `impl Process`.
    pub(super) members: &'static str,
    /// The `#[safety]` predicate.
    pub(super) network: Option<String>,
    pub(super) claims: Vec<Claim>,
    pub(super) bounds: Bounds,
}

/// The optional parts of the state and of the context.
#[derive(Clone, Copy)]
pub(super) struct Extras {
    pub(super) has_input: bool,
    pub(super) has_requests: bool,
    pub(super) has_ghost: bool,
    pub(super) has_peer: bool,
    /// The histories are `#[sent]` fields.
    pub(super) has_histories: bool,
    /// There is a `#[restarts]` field.
    pub(super) has_counter: bool,
    /// There are good phases. The algorithm then tosses no coin, because the encoding needs it.
    pub(super) has_liveness: bool,
}

pub(super) struct Restart {
    /// `None`: it assigns a whole new state, which keeps only `a`.
    pub(super) statements: Option<String>,
    pub(super) limit: Option<String>,
}

pub(super) struct Roles {
    /// The variants of `Role`.
    pub(super) names: &'static [&'static str],
    /// They are a field of the parameters.
    pub(super) is_nested: bool,
    /// The `#[resilience]` constraint on `n` and `roles`.
    pub(super) sizes: String,
}

pub(super) struct Round {
    pub(super) envelope: Envelope,
    pub(super) guard: String,
    pub(super) flag: String,
    /// The two parts of a [`Destination`].
    pub(super) outbox: String,
    pub(super) receives: String,
    /// Statements that read the mailbox of flags `heard`.
    pub(super) update: String,
}

pub(super) struct Claim {
    pub(super) name: String,
    pub(super) kind: Kind,
    pub(super) body: String,
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Kind {
    State,
    Step,
    /// An invariant of a field that only the features fill.
    Filled,
    /// A termination with one stage of progress.
    Staged,
    /// A termination under consecutive good phases.
    Consecutive,
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) struct Bounds {
    pub(super) n: usize,
    pub(super) phases: usize,
    /// A claim reads the round, so the checker stops after `phases` and seeks no fixpoint.
    pub(super) has_clock: bool,
}

impl Design {
    pub(super) fn new(seed: u64) -> Design {
        let (late, restarts, has_roles) = MIX[(seed % MIX.len() as u64) as usize];
        let mut drawing = Drawing::new(seed, late, restarts);
        let roles = has_roles.then(|| drawing.roles());

        // Every feature, and a further item of `impl Process`, multiplies the successors.
        let members = drawing.members(late, restarts);
        let costs =
            [late != Late::Never, restarts != Restarts::Never, has_roles, !members.is_empty()];
        let cost = costs.into_iter().filter(|is_used| *is_used).count();

        // Without reduction, every assignment of roles is explored.
        let is_small = roles.as_ref().is_none_or(|r| r.names.len() == 2 && !r.is_nested);
        let has_three = cost == 1 && drawing.dice.percent(if has_roles { 30 } else { 8 });
        let n = if has_three && is_small { 3 } else { 2 };
        let count = if n == 2 && cost < 3 && drawing.dice.percent(35) { 2 } else { 1 };

        let phases = if n == 3 || count == 2 { 2 } else { 3 };
        let phases = phases + usize::from(cost == 1 && n == 2 && drawing.dice.percent(35));
        let has_clock = !drawing.extras.has_liveness && (n == 3 || drawing.dice.percent(60));

        let rounds = Vec::from_iter((0..count).map(|k| drawing.round(k)));
        let restart = (restarts != Restarts::Never).then(|| drawing.restart(restarts));
        drawing.random_claims();

        let first = if drawing.extras.has_input { "input" } else { "true" };
        let initial = [first.into(), drawing.text("@bool"), "false".into()];

        // No process hears a halted one, so a predicate might end every run.
        let has_network = drawing.dice.percent(35) && members != HALTED;
        Design {
            late,
            members,
            restart,
            roles,
            extras: drawing.extras,
            initial,
            rounds,
            network: has_network.then(|| drawing.text("@network")),
            claims: drawing.claims,
            bounds: Bounds { n, phases, has_clock },
        }
    }

    /// Its features in words.
    pub(super) fn features(&self) -> String {
        let late = match self.late {
            Late::Never => None,
            Late::Declared => Some("late messages"),
            Late::Bounded { .. } => Some("--late"),
        };
        let restart = self.restart.as_ref().map(|restart| match restart.limit {
            Some(_) => "limited restarts",
            None => "restarts",
        });
        let roles = self.roles.as_ref().map(|_| "roles");
        Vec::from_iter([late, restart, roles].into_iter().flatten()).join(" + ")
    }
}

/// A design while it is drawn.
struct Drawing {
    dice: Dice,
    grammar: Grammar,
    extras: Extras,
    destinations: Vec<Destination>,
    /// The flags as arguments of a rule, in the order of the last round that was drawn.
    flags: String,
    claims: Vec<Claim>,
}

impl Drawing {
    fn new(seed: u64, late: Late, restarts: Restarts) -> Drawing {
        let mut dice = Dice::new(seed);
        let has_liveness = !matches!(late, Late::Bounded { .. }) && dice.percent(15);
        let extras = Extras {
            has_input: dice.percent(50),
            has_requests: dice.percent(15),
            has_ghost: dice.percent(if restarts == Restarts::Never { 10 } else { 50 }),
            has_peer: dice.percent(12),
            has_histories: late.is_declared() && dice.percent(60),
            // With a counter, the checker would seek a fixpoint for termination in vain.
            has_counter: restarts != Restarts::Never && !has_liveness && dice.percent(40),
            has_liveness,
        };

        let mut grammar = Grammar::default();
        let optional: [(bool, &[Rule]); 7] = [
            (true, rules::COMMON),
            (!extras.has_liveness && dice.percent(30), rules::COINS),
            (extras.has_requests, rules::REQUESTS),
            (extras.has_ghost, rules::GHOST),
            (extras.has_peer, rules::PEER),
            (extras.has_counter, rules::COUNTER),
            (extras.has_histories, rules::HISTORY),
        ];
        for (_, rules) in optional.into_iter().filter(|(is_used, _)| *is_used) {
            grammar.add(rules);
        }

        let mut destinations = rules::DESTINATIONS.to_vec();
        if extras.has_peer {
            destinations.extend([rules::TO_PEER; 4]);
        }
        Drawing { dice, grammar, extras, destinations, flags: String::new(), claims: vec![] }
    }

    fn text(&mut self, template: &str) -> String {
        self.grammar.expand(template, &mut self.dice)
    }

    /// An alternative of `rule` for the current flags.
    fn of_flags(&mut self, rule: &str) -> String {
        self.text(&format!("@{rule}`{}`", self.flags))
    }

    fn any_order(&mut self) -> &'static str {
        self.dice.one_of::<&str>(&["a;b;c", "a;c;b", "b;a;c", "b;c;a", "c;a;b", "c;b;a"])
    }

    /// Adds a claim, unless it is there already.
    fn claim(&mut self, kind: Kind, template: &str) {
        let body = self.text(template);
        if self.claims.iter().all(|claim| claim.body != body) {
            self.claims.push(Claim { name: format!("claim_{}", self.claims.len()), kind, body });
        }
    }

    fn roles(&mut self) -> Roles {
        let names = &["First", "Second", "Third"][..2 + usize::from(self.dice.percent(20))];
        let is_nested = self.dice.percent(25);
        self.grammar.add(rules::ROLES);
        self.grammar.add(if is_nested { rules::NESTED_ROLES } else { rules::PLAIN_ROLES });
        self.destinations.extend([rules::TO_ROLE; 3]);
        if names.len() == 3 {
            self.grammar.add(rules::THIRD_ROLE);
        }

        if self.dice.percent(40) {
            self.grammar.add(rules::ONLY);
            self.destinations.extend([rules::TO_ONLY; 3]);
            return Roles { names, is_nested, sizes: "roles.count(Role::First) == 1".into() };
        }
        Roles { names, is_nested, sizes: self.text("@sizes`roles`") }
    }

    fn round(&mut self, k: usize) -> Round {
        // Only `a` is true at first, so the first round sends it.
        self.flags = if k == 0 { "a;b;c" } else { self.any_order() }.into();
        let envelope = match self.dice.below(100) {
            0..15 => rules::STAMPED,
            15..50 if self.extras.has_peer => rules::ADDRESSED,
            _ => rules::BARE,
        };

        let mut update = self.of_flags("store") + " " + &self.of_flags("change");
        if self.extras.has_peer {
            update += " p.peer = ctx.choose_from(&heard.senders());";
        }
        if self.extras.has_ghost {
            update += &self.text(" p.seen = p.seen || p.@flag;");
        }

        let flags = self.flags.clone();
        self.claim(Kind::Step, &format!("@fresh`{flags}`"));
        for _ in 0..CLAIMS_PER_ROUND {
            self.claim(Kind::Step, &format!("@cause`{flags}`"));
            self.claim(Kind::State, &format!("@state`{flags}`"));
            self.claim(Kind::Step, &format!("@step`{flags}`"));
        }
        if self.extras.has_histories {
            let template = format!("@history`{flags};sent_{k};{}`", envelope.in_history);
            self.claim(Kind::Filled, &template);
            self.claim(Kind::Filled, &template);
        }

        let (outbox, receives) = *self.dice.one_of(&self.destinations);
        Round {
            envelope,
            guard: self.of_flags("guard"),
            flag: self.of_flags("value"),
            outbox: self.text(outbox),
            receives: self.text(receives),
            update,
        }
    }

    fn restart(&mut self, restarts: Restarts) -> Restart {
        Restart {
            statements: self.dice.percent(80).then(|| self.of_flags("restart")),
            limit: (restarts == Restarts::Limited).then(|| self.of_flags("limit")),
        }
    }

    fn random_claims(&mut self) {
        for k in 0..RANDOM_CLAIMS {
            let (kind, rule) = [(Kind::State, "state"), (Kind::Step, "step")][k % 2];
            let flags = self.any_order();
            self.claim(kind, &format!("@{rule}`{flags}`"));
        }

        if self.extras.has_counter {
            self.claim(Kind::Filled, &format!("@counted`{}`", self.flags));
            self.claim(Kind::Filled, &format!("@counted`{}`", self.flags));
        }
        if self.extras.has_liveness {
            let kind = *self.dice.one_of(&[Kind::Staged, Kind::Consecutive]);
            let body = self.of_flags("goal");
            self.claims.push(Claim { name: "goal".into(), kind, body });
        }
    }

    /// A further item of `impl Process` that the tools support together with these features.
    fn members(&mut self, late: Late, restarts: Restarts) -> &'static str {
        let may_forge = late == Late::Never && !self.extras.has_peer;
        match self.dice.below(100) {
            0..6 => {
                "fn coordinator(phase: Phase, n: usize, _: &Config) -> Pid { phase.any_process(n) }"
            }
            6..11 if may_forge => {
                "fn faults(_: &Config) -> Faults { Faults::Value { at_most: 1 } }"
            }
            11..16 if may_forge => {
                "fn faults(_: &Config) -> Faults { Faults::Byzantine { at_most: 1 } }"
            }
            16..30 if late.is_undeclared() && restarts == Restarts::Never => HALTED,
            _ => "",
        }
    }
}
