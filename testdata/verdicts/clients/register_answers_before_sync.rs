// expect: prove --threads 1 => exit 1
// Put(true) is answered, a restart loses it, and Get returns false. The restart also clears
// `result`.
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
    pub last: u64,
    pub puts: Map<u64, bool>,
    pub disk: (bool, u64, Map<u64, bool>),
}

type Ctx = Context<(), Op>;

#[process]
impl Process for Node {
    type Input = ();
    type Rounds = (Step,);
    fn init(_: (), _: &Ctx) -> Self {
        Self::default()
    }
    fn restart(p: &mut Self, _: &Ctx) {
        p.value = p.disk.0;
        p.last = p.disk.1;
        p.puts = p.disk.2.clone();
        p.op = None;
        p.result = None;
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
        p.disk = (p.value, p.last, p.puts.clone());
        if let Some(Op::Put(value)) = p.op {
            p.value = value;
            p.last = p.id;
        }
        p.result = p.op.map(|_| p.value);
        if ctx.id().index() == 0 {
            p.op = ctx.request().copied();
        }
        if let Some(Op::Put(value)) = p.op {
            p.id += 1;
            p.puts.insert(p.id, value);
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
        next.result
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
        Some(number).filter(|number| *number <= s[writer].last)
    }
    fn version_of(_s: &System<Self>, _client: Pid) -> Option<(u64, Pid, u64)> {
        None
    }
    fn returned_to(s: &System<Self>, client: Pid) -> Option<(u64, Pid, u64)> {
        Some((s[client].last, client, s[client].last)).filter(|_| client.index() == 0)
    }
}

#[spec(Linearizable, AtomicRegister)]
impl Node {
    #[invariant]
    pub fn numbered(s: &System<Self>) -> bool {
        s.forall(|i| {
            let p = &s[i];
            (i.index() == 0 || p.op.is_none() && p.id == 0)
                && p.last <= p.id
                && p.puts.iter().all(|(k, _)| 0 < *k && *k <= p.id)
                && (if p.last == 0 { !p.value } else { p.puts.get(&p.last) == Some(&p.value) })
                && match p.op {
                    Some(Op::Put(value)) => p.last < p.id && p.puts.get(&p.id) == Some(&value),
                    _ => true,
                }
        })
    }
}
