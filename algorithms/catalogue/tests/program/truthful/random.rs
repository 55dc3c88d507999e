//! Small random designs whose violations are hard to explain: steps that prevent something, set
//! several fields or replace a message by an equal one, and claims with casts, helpers and patterns.

use rand_xoshiro::Xoshiro256PlusPlus;
use rand_xoshiro::rand_core::{RngCore, SeedableRng};

const DESIGN: &str = "
use heardof::prelude::*;

#[derive(Data, Copy)]
pub enum Mode { Idle, Busy(u8), Done { by: Pid } }

#[derive(State)]
#[requests(bool)]
pub struct Node {
    pub a: u8, pub b: u8, pub f: bool, pub g: bool, pub wide: u32,
    pub vote: Option<Pid>, pub mode: Mode, pub queue: Vec<u8>, pub outbox: Option<u8>,
}

type Ctx = Context<(), bool>;

#[process]
impl Process for Node {
    type Input = ();
    type Rounds = (Step,);
    fn init(_: (), _: &Ctx) -> Self {
        Node {
            a: 0, b: 0, f: false, g: false, wide: 0,
            vote: None, mode: Mode::Idle, queue: Vec::new(), outbox: None,
        }
    }
    FAULTS
}

#[pure]
fn is_within(commit: u8, length: u8) -> bool {
    let last = length + 1;
    commit <= last
}

pub struct Step;

#[round]
impl Round<Node> for Step {
    type Message = u8;
    fn send(p: &Node, ctx: &Ctx) -> Outbox<u8> { SEND }
    fn update(p: &mut Node, mailbox: &Mailbox<u8>, ctx: &Ctx) { UPDATE }
}

#[spec]
impl Node {
    #[property]
    pub fn claim(SYSTEMS) -> bool { CLAIM }
}";

const FAULTS: &[&str] = &[
    "",
    "",
    "",
    "",
    "const LATE_MESSAGES: bool = true;",
    "fn restart(p: &mut Self, _: &Ctx) { p.a = 0; p.f = false; }",
];

/// The body of `send`, how `update` begins, and how it posts a message.
const SENDS: &[(&str, &str, &str)] = &[
    ("broadcast(p.a)", "", ""),
    ("if p.f { broadcast(p.b) } else { silent() }", "", "p.f = true;"),
    ("if ctx.request().is_some() { to(Pid::new(0), p.a) } else { silent() }", "", ""),
    ("broadcast_some(&p.outbox)", "p.outbox = None;", "p.outbox = Some(p.a);"),
    (
        "broadcast_some(&p.queue.first().copied())",
        "if !p.queue.is_empty() { p.queue.remove(0); }",
        "if p.queue.len() < 2 { p.queue.push(1); }",
    ),
];

/// Each with an action that can change it.
const CONDITIONS: &[(&str, &str)] = &[
    ("ctx.request() == Some(&true)", ""),
    ("ctx.request() == Some(&false)", ""),
    ("ctx.request().is_some() && !p.f", "p.f = true;"),
    ("!mailbox.is_empty()", "POST"),
    ("mailbox.is_empty()", "POST"),
    ("mailbox.len() == ctx.n()", "POST"),
    ("mailbox.any(|m| *m > 0)", "p.a = 1; p.b = 1; POST"),
    ("p.f || p.g", "(p.f, p.g) = (true, true);"),
    ("p.f && !p.g", "p.f = !p.f;"),
    ("!p.g", "p.g = true;"),
    ("p.a > p.b", "p.a = (p.a + 1) % 4;"),
    ("p.vote.is_some()", "p.vote = Some(ctx.id());"),
    ("ctx.coin()", ""),
];

/// So many conditions come first that need no earlier step.
const REQUESTS: usize = 3;

const ACTIONS: &[&str] = &[
    "p.a = (p.a + 1) % 4;",
    "p.b = p.a;",
    "p.b = mailbox.max().copied().unwrap_or(p.b);",
    "p.a = mailbox.pick(|_| true).copied().unwrap_or(1);",
    "p.f = true;",
    "p.g = true;",
    "p.f = !p.f;",
    "(p.f, p.g) = (true, true);",
    "p.wide = (p.wide + 128) % 512;",
    "p.vote = ctx.choose_from(&mailbox.senders());",
    "p.mode = Mode::Busy(p.a);",
    "p.mode = Mode::Done { by: ctx.id() };",
    "POST",
];

/// Conditions on the processes `i` and `j` of the system `s`. Each holds in the first state, and has
/// an action that can break it.
const CLAUSES: &[(&str, &str)] = &[
    ("s[i].a == s[j].b", "p.a = (p.a + 1) % 4;"),
    ("!(s[i].g && s[j].a > 0)", "p.g = true; p.a = 1;"),
    ("s[i].b < 2", "p.b = (p.b + 1) % 4;"),
    ("s[i].wide as u8 as u32 == s[i].wide", "p.wide = (p.wide + 128) % 512;"),
    ("{ let last = s[i].a + 1; is_within(last, s[j].b) }", "p.a = (p.a + 1) % 4;"),
    ("{ let (x, y) = (s[i].a, s[j].a); x - x / 2 <= y }", "p.a = (p.a + 1) % 4;"),
    ("s[i].vote.is_none_or(|q| s[q].f)", "p.vote = ctx.choose_from(&ctx.processes());"),
    ("s[i].vote == s[j].vote", "p.vote = Some(ctx.id());"),
    (
        "match s[i].mode { Mode::Idle => true, Mode::Busy(k) => k == s[j].b, Mode::Done { by } => s[by].g }",
        "p.mode = if p.f { Mode::Done { by: ctx.id() } } else { Mode::Busy(1) };",
    ),
    ("!matches!(s[i].mode, Mode::Busy(1..))", "p.mode = Mode::Busy(p.a + 1);"),
    ("{ let few = s.count(|q| s[q].g || s[q].a > 1); 2 * few < s.n() }", "p.a = (p.a + 1) % 4;"),
    ("s[i].queue.iter().all(|m| *m <= s[j].b)", "if p.queue.len() < 2 { p.queue.push(1); }"),
    ("s[i].queue.starts_with(&s[j].queue)", "if p.queue.len() < 2 { p.queue.push(p.a); }"),
    ("(if s[i].f { s[i].a } else { s[j].b }) < 1", "p.b = 1;"),
    ("(s[i].a | s[j].b) & 2 == 0", "p.b = (p.b + 1) % 4;"),
];

/// The same for a step from `old` to `s`.
const STEP_CLAUSES: &[(&str, &str)] = &[
    ("old[i].a <= s[i].a", "p.a = 1 - p.a.min(1);"),
    ("!old[i].f || s[i].f", "p.f = !p.f;"),
    ("old[i].b == s[i].b || old[j].g", "p.b = 1;"),
];

struct Dice(Xoshiro256PlusPlus);

impl Dice {
    fn below(&mut self, bound: usize) -> usize {
        self.0.next_u32() as usize % bound
    }

    fn of<T: Copy>(&mut self, all: &[T]) -> T {
        all[self.below(all.len())]
    }
}

pub fn design(seed: u64) -> String {
    let mut dice = Dice(Xoshiro256PlusPlus::seed_from_u64(seed));
    let (send, first, post) = dice.of(SENDS);
    let is_of_step = dice.below(5) == 0;
    let (clause, breach) = dice.of(if is_of_step { STEP_CLAUSES } else { CLAUSES });
    let clauses = match dice.below(4) {
        0 => format!("({clause}) && ({})", dice.of(CLAUSES).0),
        1 => format!("({clause}) || !({})", dice.of(CLAUSES).0),
        _ => clause.into(),
    };

    // A request enables the condition of the breach, or prevents it. The rest is noise.
    let (condition, cause) = dice.of(CONDITIONS);
    let mut statements = vec![
        format!("if {condition} {{ {breach} }}"),
        format!("if {} {{ {cause} }}", dice.of(&CONDITIONS[..REQUESTS]).0),
    ];
    for _ in 0..1 + dice.below(2) {
        let noise = format!("if {} {{ {} }}", dice.of(CONDITIONS).0, dice.of(ACTIONS));
        statements.insert(dice.below(statements.len() + 1), noise);
    }
    let update = format!("{first}\n{}", statements.join("\n")).replace("POST", post);

    let old = if is_of_step { "old: &System<Self>, " } else { "" };
    DESIGN
        .replace("FAULTS", dice.of(FAULTS))
        .replace("SEND", send)
        .replace("UPDATE", &update)
        .replace("SYSTEMS", &format!("{old}s: &System<Self>"))
        .replace("CLAIM", &format!("s.forall(|i| s.forall(|j| {clauses}))"))
        .replace("Node", &format!("Node{seed}"))
}
