//! Random objects with clients, as source text.
//!
//! Example: a counter at p0 that gives up a call without a majority, stores its value at the start
//! of the next round, and may restart once.

use crate::dice::Dice;

/// The sequential object.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum Object {
    Register,
    Counter,
    Stack,
    Queue,
    /// `Close` panics without an `Open`.
    Gauge,
}

/// Where calls arrive, and where they are executed.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
enum Layout {
    /// At the server.
    Single,
    /// At each process, on its own copy.
    Copies,
    /// At each process, which sends them to the server.
    Remote,
}

/// When a process reads a request.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
enum Intake {
    /// While no operation is pending after the round's work.
    Free,
    /// While none was pending before the round.
    Idle,
    /// Always, and it ignores the request while it is busy.
    Ignoring,
    /// Always, and the request replaces the pending operation.
    Replacing,
    /// As `Idle`, but it serves the last kind of operation at once, which is never pending.
    Immediate,
}

/// What becomes of a call that its round does not answer.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
enum Timeout {
    Wait,
    Abandon,
    /// It is not pending for one round, and then again.
    Park,
    /// The client is told that it had no effect.
    Refuse,
}

#[derive(Clone, Copy, Debug)]
struct Restart {
    statements: &'static str,
    limit: Option<&'static str>,
}

/// A property of steps.
#[derive(Clone, Copy, Debug)]
pub(super) struct StepClaim {
    pub(super) name: &'static str,
    /// The fields that it reads.
    pub(super) fields: &'static [&'static str],
    body: &'static str,
}

const STEP_CLAIMS: [StepClaim; 6] = [
    StepClaim {
        name: "irrevocable",
        fields: &["output"],
        body: "new.forall(|i| old[i].output.is_none() || new[i].output == old[i].output)",
    },
    StepClaim {
        name: "irrevocable_by_helper",
        fields: &["output"],
        body: "let earlier = old; !new.exists(|i| has(earlier, i) && !same(new, earlier, i))",
    },
    StepClaim {
        name: "kept_unless_restarted",
        fields: &["output", "restarts"],
        body: "new.forall(|i| new[i].restarts > old[i].restarts || !has(old, i) || has(new, i))",
    },
    StepClaim {
        name: "output_or_restart",
        fields: &["output", "restarts"],
        body: "old.forall(|i| !has(new, i) || has(old, i) || new[i].restarts == old[i].restarts)",
    },
    StepClaim {
        name: "saved_stays",
        fields: &["saved"],
        body: "new.count(|i| new[i].saved.is_some()) >= old.count(|i| old[i].saved.is_some())",
    },
    StepClaim {
        name: "ticks",
        fields: &["tick"],
        body: "new.forall(|i| new[i].tick != old[i].tick)",
    },
];

const QUORUM: &str = "2 * mailbox.len() > ctx.n()";

/// One algorithm.
#[derive(Clone, Debug)]
pub(super) struct Design {
    /// `None`: it has no clients, and only decides an output.
    pub(super) object: Option<Object>,
    pub(super) has_roles: bool,
    pub(super) has_late_messages: bool,
    pub(super) claims: Vec<StepClaim>,
    layout: Layout,
    intake: Intake,
    timeout: Timeout,
    executes: &'static str,
    answers: &'static str,
    /// The answer of the first try is kept for the later ones.
    remembers: bool,
    /// A process stores its state before the round's work, and not after it.
    syncs_late: bool,
    halts: bool,
    restart: Option<Restart>,
}

impl Design {
    pub(super) fn new(seed: u64) -> Design {
        use {Intake::*, Layout::*, Object::*, Timeout::*};

        let dice = &mut Dice::new(seed);
        let kind = *dice.one_of(&[Register, Register, Counter, Counter, Stack, Queue, Gauge]);
        let object = dice.percent(75).then_some(kind);
        let restart = (object.is_none() || dice.percent(50)).then(|| Restart::new(dice, object));
        let layout = *dice.one_of(&[Single, Single, Single, Copies, Remote]);
        let mut claims = STEP_CLAIMS.to_vec();
        claims.retain(|_| object.is_none() && dice.percent(60));
        claims.extend((object.is_none() && claims.is_empty()).then_some(STEP_CLAIMS[0]));

        let halts = restart.is_none() && dice.percent(25);
        Design {
            object,
            has_roles: dice.percent(30),
            has_late_messages: !halts && layout != Remote && dice.percent(10),
            claims,
            layout,
            intake: *dice.one_of(&[Free, Free, Idle, Ignoring, Ignoring, Replacing, Immediate]),
            timeout: *dice.one_of(&[Wait, Wait, Abandon, Abandon, Park, Refuse]),
            executes: dice.one_of::<&str>(&["true", QUORUM]),
            answers: dice.one_of::<&str>(&["true", QUORUM]),
            remembers: dice.percent(50),
            syncs_late: dice.percent(40),
            halts,
            restart,
        }
    }

    pub(super) fn may_restart(&self) -> bool {
        self.restart.is_some()
    }

    pub(super) fn source(&self) -> String {
        let object = self.object.unwrap_or(Object::Counter);
        let (variants, ty) = (object.variants(), object.ty());
        let parameters = if self.has_roles { "Roles<Role>" } else { "()" };
        let marks = if self.has_roles { "#[parameters(Roles<Role>)]\n" } else { "" };
        let counts = if self.may_restart() { "#[restarts]" } else { "" };
        let is_server = match self.has_roles {
            true => "ctx.parameters().is(ctx.id(), Role::Server)",
            false => "ctx.id().index() == 0",
        };

        format!(
            "use heardof::prelude::*;
use heardof::roles::Roles;

#[derive(Data, Copy)]
pub enum Role {{ Server, Client }}

#[derive(Data, Copy)]
pub enum Op {{ {variants} }}

#[derive(State, Default)]
{marks}#[requests(Op)]
pub struct Case {{
    pub object: {ty},
    pub disk: {ty},
    pub op: Option<Op>,
    pub parked: Option<Op>,
    pub kept: Option<u64>,
    pub result: Option<Option<u64>>,
    pub replies: Map<Pid, u64>,
    pub has_sent: bool,
    pub output: Option<bool>,
    pub saved: Option<bool>,
    pub tick: bool,
    {counts}
    pub restarts: usize,
}}

type Ctx = Context<{parameters}, Op>;
type Message = (Option<Op>, Map<Pid, u64>);

fn is_server(ctx: &Ctx) -> bool {{ {is_server} }}
fn apply(object: &{ty}, op: Op) -> ({ty}, u64) {{ {} }}
fn has(s: &System<Case>, i: Pid) -> bool {{ s[i].output.is_some() }}
fn same(a: &System<Case>, b: &System<Case>, i: Pid) -> bool {{ a[i].output == b[i].output }}

#[process]
impl Process for Case {{
    type Input = ();
    type Rounds = (Step,);
    fn init(_: (), _: &Ctx) -> Self {{ Self::default() }}
{}}}

pub struct Step;

#[round]
impl Round<Case> for Step {{
    type Message = Message;
    fn send(p: &Case, _: &Ctx) -> Outbox<Message> {{ {} }}
    fn update(p: &mut Case, mailbox: &Mailbox<Message>, ctx: &Ctx) {{
{}    }}
}}
{}",
            object.execute(),
            self.declarations(),
            self.send(),
            self.update(),
            self.specification(),
        )
    }

    fn declarations(&self) -> String {
        let mut text = String::new();
        if self.has_late_messages {
            text += "    const LATE_MESSAGES: bool = true;\n";
        }
        if self.halts {
            text += "    fn halted(&self) -> bool { self.result.is_some() }\n";
        }
        if let Some(Restart { statements, .. }) = self.restart {
            text += &format!("    fn restart(p: &mut Self, ctx: &Ctx) {{ {statements} }}\n");
        }
        text
    }

    fn send(&self) -> &'static str {
        match self.layout {
            Layout::Remote => "broadcast((p.op.filter(|_| !p.has_sent), p.replies.clone()))",
            Layout::Single | Layout::Copies => "broadcast((None, Map::new()))",
        }
    }

    fn update(&self) -> String {
        let (sync, work) = match self.object {
            Some(object) => ("p.disk = p.object.clone();", self.serve() + &self.take(object)),
            None => ("p.saved = p.output;", self.decide()),
        };
        let (first, last) = if self.syncs_late { (sync, "") } else { ("", sync) };
        format!("        {first}\n{work}        {last}\n")
    }

    fn decide(&self) -> String {
        let condition = self.executes;
        format!(
            "        p.tick = !p.tick;
        if p.output.is_none() && {condition} {{ p.output = Some(ctx.request().is_some()); }}\n"
        )
    }

    /// The work on the pending operation.
    fn serve(&self) -> String {
        let Design { executes, answers, .. } = self;
        let timeout = match self.timeout {
            Timeout::Wait => "",
            Timeout::Abandon => "p.op = None;",
            Timeout::Park => "p.parked = p.op.take();",
            Timeout::Refuse => "p.result = Some(None);",
        };
        let forget = if self.remembers { "" } else { "p.kept = None;" };

        let attempt = match self.layout {
            Layout::Remote => "if p.has_sent {
                p.result = mailbox.values().find_map(|m| m.1.get(&ctx.id()).copied()).map(Some);
            }
            let is_due = p.has_sent;
            p.has_sent = !is_due;"
                .into(),
            Layout::Single | Layout::Copies => format!(
                "{forget}
            if p.kept.is_none() && {executes} {{
                let (object, answer) = apply(&p.object, op);
                p.object = object;
                p.kept = Some(answer);
            }}
            if {answers} {{ p.result = p.kept.map(Some); }}
            let is_due = true;"
            ),
        };
        format!(
            "        p.result = None;
        let was_idle = p.op.is_none() && p.parked.is_none();
        p.replies = Map::new();
        for (client, message) in mailbox.iter() {{
            if is_server(ctx) && let Some(op) = message.0 {{
                let (object, answer) = apply(&p.object, op);
                p.object = object;
                p.replies.insert(client, answer);
            }}
        }}
        if let Some(op) = p.op {{
            {attempt}
            if is_due && p.result.is_none() {{ {timeout} }}
            if p.result.is_some() {{ p.op = None; }}
            if p.op.is_none() && p.parked.is_none() {{ p.kept = None; }}
        }} else {{
            p.op = p.parked.take();
        }}\n"
        )
    }

    /// The start of the next operation.
    fn take(&self, object: Object) -> String {
        let is_taker = if self.layout == Layout::Single { "is_server(ctx)" } else { "true" };
        let request = match object {
            Object::Gauge => "ctx.request().copied().filter(|op| *op == Op::Open || p.object > 0)",
            _ => "ctx.request().copied()",
        };
        let last = object.variants().rsplit(", ").next().unwrap_or_default();

        let intake = match self.intake {
            Intake::Free => {
                format!("if p.op.is_none() && p.parked.is_none() {{ p.op = {request}; }}")
            }
            Intake::Idle => format!("if was_idle {{ p.op = {request}; }}"),
            Intake::Ignoring => format!("let request = {request}; p.op = p.op.or(request);"),
            Intake::Replacing => {
                format!(
                    "if let Some(op) = {request} {{ p.op = Some(op); p.has_sent = false; p.tick = !p.tick; }}"
                )
            }
            Intake::Immediate => {
                format!("if was_idle {{ p.op = {request}.filter(|op| *op != Op::{last}); }}")
            }
        };
        format!("        if {is_taker} {{ {intake} }}\n")
    }

    fn specification(&self) -> String {
        let mut functions = String::new();
        if self.has_roles {
            functions += "    #[resilience]
    pub fn sizes(_: usize, roles: &Roles<Role>) -> bool { roles.count(Role::Server) == 1 }\n";
        }
        if let Some(limit) = self.restart.and_then(|restart| restart.limit) {
            functions += &format!(
                "    #[restart_limit]\n    pub fn limit(s: &System<Self>) -> bool {{ {limit} }}\n"
            );
        }
        for StepClaim { name, body, .. } in &self.claims {
            functions += &format!(
                "    #[property]
    pub fn {name}(old: &System<Self>, new: &System<Self>) -> bool {{ {body} }}\n"
            );
        }
        let Some(object) = self.object else {
            return format!("#[spec]\nimpl Case {{\n{functions}}}\n");
        };

        let refusal = match self.timeout {
            Timeout::Refuse => "fn is_refusal(answer: &Option<u64>) -> bool { answer.is_none() }",
            _ => "",
        };
        format!(
            "impl Linearizable for Case {{
    type Object = {ty};
    type Answer = Option<u64>;
    fn initial_object() -> {ty} {{ Default::default() }}
    fn execute(object: &{ty}, op: &Op) -> ({ty}, Option<u64>) {{
        let (object, answer) = apply(object, *op);
        (object, Some(answer))
    }}
    fn pending(&self) -> Option<Op> {{ self.op }}
    fn answer(&self, next: &Self) -> Option<Option<u64>> {{ next.result }}
    {refusal}
}}

#[spec(Linearizable)]
impl Case {{\n{functions}}}\n",
            ty = object.ty()
        )
    }
}

impl Restart {
    fn new(dice: &mut Dice, object: Option<Object>) -> Restart {
        let with_clients = [
            "p.op = None; p.result = None; p.kept = None; p.has_sent = false;",
            "p.op = None; p.result = None; p.kept = None; p.has_sent = false; p.object = \
             p.disk.clone();",
            "p.object = p.disk.clone(); p.result = None;",
            "p.kept = None;",
            "p.op = p.op.or(p.parked); p.parked = None;",
            "if !is_server(ctx) { p.op = None; p.result = None; p.has_sent = false; }",
        ];
        let without = [
            "p.output = p.saved;",
            "p.output = p.saved; p.tick = false;",
            "*p = Case { saved: p.saved, output: p.saved, restarts: p.restarts, ..Case::default() };",
            "if ctx.choose_from(&Set::of([false, true])) == Some(true) { p.output = p.saved; }",
            "p.output = None;",
            "p.has_sent = true;",
        ];
        let limits = [
            "s.count(|i| s[i].restarts > 0) <= 1",
            "s.forall(|i| s[i].restarts <= 1)",
            "s.forall(|i| s[i].restarts <= 1 && s[i].op.is_none())",
        ];
        Restart {
            statements: dice.one_of::<&str>(if object.is_some() {
                &with_clients
            } else {
                &without
            }),
            limit: dice.percent(70).then(|| *dice.one_of(&limits)),
        }
    }
}

impl Object {
    /// The last one only reads or takes.
    fn variants(self) -> &'static str {
        match self {
            Object::Register => "Put(bool), Get",
            Object::Counter => "Next",
            Object::Stack | Object::Queue => "Push(bool), Pop",
            Object::Gauge => "Open, Close",
        }
    }

    fn ty(self) -> &'static str {
        match self {
            Object::Register | Object::Counter | Object::Gauge => "u64",
            Object::Stack | Object::Queue => "Vec<u64>",
        }
    }

    fn execute(self) -> String {
        let collection = |push: &str| {
            format!(
                "let mut items = object.clone(); let answer = match op {{ Op::Push(x) => {{ \
                 {push}; 0 }} Op::Pop => items.pop().unwrap_or(0) }}; (items, answer)"
            )
        };
        match self {
            Object::Register => {
                "match op { Op::Put(x) => (1 + u64::from(x), 0), Op::Get => (*object, *object) }"
                    .into()
            }
            Object::Counter => "(*object + 1, *object + 1)".into(),
            Object::Stack => collection("items.push(1 + u64::from(x))"),
            Object::Queue => collection("items.insert(0, 1 + u64::from(x))"),
            Object::Gauge => {
                "let open = if op == Op::Open { *object + 1 } else { *object - 1 }; (open, open)"
                    .into()
            }
        }
    }
}
