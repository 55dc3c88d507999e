// expect: prove --threads 1 => exit 1 3
// After 400 idle rounds the owner writes a value that no client has asked for. Beside the native
// function `describe`, the rule against that cannot be added, so nothing covers `linearizable`.
use heardof::prelude::*;

#[derive(Data, Copy)]
pub enum Op {
    Put(bool),
    Get,
}

/// p0 owns the register. A reader fetches its copy, and answers when it hears p0 again.
#[derive(State, Default)]
#[requests(Op)]
pub struct Node {
    pub copy: (u64, bool),
    pub op: Option<Op>,
    pub fetched: Option<(u64, bool)>,
    pub result: Option<bool>,
    pub idle: u64,
    #[ghost]
    pub puts: Map<u64, bool>,
    #[ghost]
    pub returned: u64,
}
type Ctx = Context<(), Op>;
const OWNER: Pid = Pid::new(0);

#[process]
impl Process for Node {
    type Input = ();
    type Rounds = (Step,);
    fn init(_: (), _: &Ctx) -> Self {
        Self::default()
    }
}

pub struct Step;
#[round]
impl Round<Node> for Step {
    type Message = (u64, bool);
    fn send(p: &Node, _: &Ctx) -> Outbox<(u64, bool)> {
        broadcast(p.copy)
    }
    fn update(p: &mut Node, mailbox: &Mailbox<(u64, bool)>, ctx: &Ctx) {
        p.result = None;
        if p.op.is_none() {
            p.idle += 1;
            match ctx.request().copied().or((p.idle == 400).then_some(Op::Put(true))) {
                Some(Op::Put(value)) if ctx.id() == OWNER => {
                    p.copy = (p.copy.0 + 1, value);
                    p.puts.insert(p.copy.0, value);
                    p.fetched = Some(p.copy);
                    p.op = Some(Op::Put(value));
                }
                Some(Op::Get) => p.op = Some(Op::Get),
                _ => {}
            }
        } else if let Some(copy) = mailbox.get(OWNER) {
            if let Some((version, value)) = p.fetched.take() {
                p.result = Some(value);
                p.returned = version;
                p.op = None;
            } else {
                p.fetched = Some(*copy);
            }
        }
    }
}

impl Linearizable for Node {
    type Object = bool;
    type Answer = bool;
    fn initial_object() -> bool {
        false
    }
    fn execute(register: &bool, op: &Op) -> (bool, bool) {
        match *op {
            Op::Put(value) => (value, value),
            Op::Get => (*register, *register),
        }
    }
    fn pending(&self) -> Option<Op> {
        self.op
    }
    fn answer(&self, next: &Self) -> Option<bool> {
        next.result
    }
}

impl AtomicRegister for Node {
    fn write_of(value: &bool) -> Op {
        Op::Put(*value)
    }
    fn writes(&self) -> &Map<u64, bool> {
        &self.puts
    }
    fn writing(&self) -> Option<u64> {
        self.op.filter(|op| *op != Op::Get).map(|_| self.copy.0)
    }
    fn position_of(_: &System<Self>, _: Pid, number: u64) -> Option<u64> {
        Some(number)
    }
    fn version_of(s: &System<Self>, client: Pid) -> Option<(u64, Pid, u64)> {
        s[client].fetched.map(|(version, _)| (version, OWNER, version))
    }
    fn returned_to(s: &System<Self>, client: Pid) -> Option<(u64, Pid, u64)> {
        Some((s[client].returned, OWNER, s[client].returned))
    }
}

#[spec(Linearizable, AtomicRegister)]
impl Node {
    #[native("for logs")]
    pub fn describe(p: &Node) -> String {
        format!("{p:?}")
    }
    pub fn is_written(s: &System<Self>, copy: (u64, bool)) -> bool {
        copy.0 <= s[OWNER].copy.0
            && if copy.0 == 0 { !copy.1 } else { s[OWNER].puts.get(&copy.0) == Some(&copy.1) }
    }
    #[invariant]
    pub fn versions(s: &System<Self>) -> bool {
        Self::is_written(s, s[OWNER].copy)
            && s.forall(|i| {
                s[i].returned <= s[OWNER].copy.0
                    && s[i].puts.iter().all(|(k, _)| i == OWNER && *k <= s[i].copy.0)
                    && s[i].fetched.is_none_or(|it| s[i].op.is_some() && s[i].returned <= it.0 && Self::is_written(s, it))
                    && match s[i].op {
                        Some(Op::Put(value)) => {
                            i == OWNER && s[i].copy.0 > 0 && s[i].copy.1 == value && s[i].fetched == Some(s[i].copy)
                        }
                        _ => true,
                    }
            })
    }
}
