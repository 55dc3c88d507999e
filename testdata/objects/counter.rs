//! A counter on one server that restarts, with each kind of call that `AtomicObject` knows. An
//! increment enters the order or is refused, a read stays outside, and a client that restarts abandons
//! its call.
use heardof::objects::*;
use heardof::prelude::*;

/// 1: a read returns what its client has seen last. 2: the server refuses a call that it has executed.
/// 3: a restart loses the count.
const BUG: u8 = 0;
const SERVER: Pid = Pid::new(0);

#[derive(Data, Copy)]
pub enum Op {
    Next,
    Read,
}

/// The count before the operation, or a refusal.
type Reply = Option<usize>;

#[derive(State, Default)]
#[requests(Op)]
pub struct Counter {
    // Server.
    pub count: usize,
    /// The last increment of each client, and its reply.
    pub sessions: Map<Pid, (u64, Reply)>,
    #[ghost]
    pub order: Vec<(Pid, u64)>,
    #[ghost]
    pub positions: Map<(Pid, u64), usize>,
    // Client.
    pub number: u64,
    pub op: Option<Op>,
    /// The count that a pending read has heard.
    pub seen: Option<usize>,
    pub last: usize,
    pub result: Option<Reply>,
    #[ghost]
    pub started: Map<u64, Op>,
}

type Ctx = Context<(), Op>;

#[process]
impl Process for Counter {
    type Input = ();
    type Rounds = (Call, Respond);
    fn init(_: (), _: &Ctx) -> Self {
        Self::default()
    }
    fn restart(p: &mut Self, _: &Ctx) {
        (p.op, p.seen) = (None, None);
        if BUG == 3 {
            p.count = 0;
        }
    }
}

pub struct Call;

#[round]
impl Round<Counter> for Call {
    type Message = u64;
    fn send(p: &Counter, _: &Ctx) -> Outbox<u64> {
        if p.op == Some(Op::Next) { to(SERVER, p.number) } else { silent() }
    }
    fn update(p: &mut Counter, mailbox: &Mailbox<u64>, ctx: &Ctx) {
        p.result = None;
        if let Some((client, &number)) = mailbox.iter().next()
            && p.sessions.get(&client).is_none_or(|&(last, _)| last < number)
        {
            let is_busy = ctx.coin();
            p.sessions.insert(client, (number, (!is_busy).then_some(p.count)));
            if !is_busy || BUG == 2 {
                p.positions.insert((client, number), p.order.len());
                p.order.push((client, number));
                p.count += 1;
            }
        }
    }
}

pub struct Respond;

#[round]
impl Round<Counter> for Respond {
    type Message = (usize, Option<(u64, Reply)>);
    fn send(p: &Counter, ctx: &Ctx) -> Outbox<Self::Message> {
        each(&ctx.processes(), |client| Some((p.count, p.sessions.get(&client).copied())))
    }
    fn update(p: &mut Counter, mailbox: &Mailbox<Self::Message>, ctx: &Ctx) {
        p.result = None;
        if let Some(count) = p.seen.take() {
            (p.op, p.result, p.last) = (None, Some(Some(count)), count);
        } else if let Some(&(count, session)) = mailbox.get(SERVER) {
            if p.op == Some(Op::Read) {
                p.seen = Some(if BUG == 1 { p.last } else { count });
            } else if let Some((number, reply)) = session
                && p.op.is_some()
                && number == p.number
            {
                (p.op, p.result) = (None, Some(reply));
                if reply.is_none() {
                    p.started.remove(&number);
                }
            }
        }

        if p.op.is_none()
            && let Some(&op) = ctx.request()
        {
            (p.op, p.number) = (Some(op), p.number + 1);
            if op == Op::Next {
                p.started.insert(p.number, op);
            }
        }
    }
}

impl Linearizable for Counter {
    type Object = usize;
    type Answer = Reply;
    fn initial_object() -> usize {
        0
    }
    fn execute(count: &usize, op: &Op) -> (usize, Reply) {
        (if *op == Op::Next { *count + 1 } else { *count }, Some(*count))
    }
    fn pending(&self) -> Option<Op> {
        self.op
    }
    fn answer(&self, next: &Self) -> Option<Reply> {
        next.result
    }
    fn is_refusal(reply: &Reply) -> bool {
        reply.is_none()
    }
}

impl AtomicObject for Counter {
    fn calls(&self) -> &Map<u64, Op> {
        &self.started
    }
    fn call_number(&self) -> u64 {
        self.number
    }
    fn length(s: &System<Self>, _: Pid) -> usize {
        s[SERVER].order.len()
    }
    fn call_at(s: &System<Self>, _: Pid, position: usize) -> Option<(Pid, u64)> {
        s[SERVER].order.get(position).copied()
    }
    fn position_of(s: &System<Self>, _: Pid, call: (Pid, u64)) -> Option<usize> {
        s[SERVER].positions.get(&call).copied()
    }
    fn object_after(_: &System<Self>, _: Pid, positions: usize) -> Option<usize> {
        Some(positions)
    }
    fn read_position(s: &System<Self>, client: Pid) -> Option<usize> {
        s[client].seen
    }
}

#[spec(Linearizable, AtomicObject)]
impl Counter {
    /// Only increments are recorded.
    #[invariant(always)]
    pub fn clients(s: &System<Self>) -> bool {
        s.forall(|i| {
            let p = &s[i];
            p.started.iter().all(|(number, op)| *number <= p.number && *op == Op::Next)
                && p.op.is_none_or(|op| p.started.contains_key(&p.number) == (op == Op::Next))
                && p.seen.is_none_or(|count| p.op == Some(Op::Read) && count <= s[SERVER].count)
        })
    }
    #[invariant(always)]
    pub fn ordered(s: &System<Self>) -> bool {
        let p = &s[SERVER];
        p.count == p.order.len()
            && (0..p.order.len()).all(|k| {
                let (client, number) = p.order[k];
                p.positions.get(&(client, number)) == Some(&k)
                    && s[client].started.contains_key(&number)
                    && p.sessions.get(&client).is_some_and(|&(last, reply)| {
                        number < last || number == last && reply.is_some()
                    })
            })
    }
    #[invariant(always)]
    pub fn replies(s: &System<Self>) -> bool {
        let p = &s[SERVER];
        p.sessions.iter().all(|(client, &(number, reply))| {
            reply.is_none_or(|k| p.order.get(k) == Some(&(*client, number)))
        })
    }
}
