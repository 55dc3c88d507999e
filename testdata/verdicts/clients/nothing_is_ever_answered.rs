// expect: prove --threads 1 => exit 1 3
// The copies are unconnected. `answer` reads `self.result` for `next.result`, so no run has an
// answer.
use heardof::prelude::*;

#[derive(Data, Copy)]
pub enum Op {
    Put(bool),
    Get,
}

#[derive(State, Default)]
#[requests(Op)]
pub struct Node {
    pub value: bool,
    pub op: Option<Op>,
    pub result: Option<bool>,
    pub id: u64,
    pub puts: Map<u64, bool>,
}

type Ctx = Context<(), Op>;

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
    type Message = ();
    fn send(_: &Node, _: &Ctx) -> Outbox<()> {
        silent()
    }
    fn update(p: &mut Node, _: &Mailbox<()>, ctx: &Ctx) {
        if p.op.is_some() {
            if let Some(Op::Put(value)) = p.op {
                p.value = value;
            }
            p.result = p.op.map(|_| p.value);
            p.op = None;
        } else {
            p.result = None;
            p.op = ctx.request().copied();
            if let Some(Op::Put(value)) = p.op {
                p.id += 1;
                p.puts.insert(p.id, value);
            }
        }
    }
}

#[pure]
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
        self.op.and(self.result)
    }
}

#[pure]
impl AtomicRegister for Node {
    fn write_of(value: &bool) -> Op {
        Op::Put(*value)
    }
    fn writes(&self) -> &Map<u64, bool> {
        &self.puts
    }
    fn writing(&self) -> Option<u64> {
        self.op.filter(|op| *op != Op::Get).map(|_| self.id)
    }
    fn position_of(s: &System<Self>, writer: Pid, number: u64) -> Option<u64> {
        None
    }
    fn version_of(_s: &System<Self>, _client: Pid) -> Option<(u64, Pid, u64)> {
        None
    }
    fn returned_to(s: &System<Self>, client: Pid) -> Option<(u64, Pid, u64)> {
        None
    }
}

#[spec(Linearizable, AtomicRegister)]
impl Node {
    #[invariant]
    pub fn numbered(s: &System<Self>) -> bool {
        s.forall(|i| (s[i].op.is_none() || s[i].result.is_none()) && s[i].puts.iter().all(|(k, _)| *k <= s[i].id))
    }
}
