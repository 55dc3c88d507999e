//! Ledger recovery as in BookKeeper, with majority quorums: a writer appends entries, while a
//! second client fences the bookies and closes the ledger at the greatest length reported. It is
//! safe because the quorum of each confirmed entry intersects the fenced quorum, and a fenced
//! bookie accepts no entry.
use heardof::prelude::*;
use heardof::roles::Roles;

#[derive(Data, Copy)]
pub enum Role {
    Bookie,
    Writer,
    Recoverer,
}

#[derive(Data, Copy)]
pub enum Op {
    Add(u64),
    Fence,
}

#[derive(State, Default)]
#[parameters(Roles<Role>)]
pub struct Node {
    /// Bookie, on disk.
    pub length: u64,
    pub fenced: bool,
    /// Both clients: the bookies that have answered the current operation.
    pub acks: Set<Pid>,
    /// Writer: the number of confirmed entries.
    pub confirmed: u64,
    /// Recoverer.
    pub longest: u64,
    pub closed: Option<u64>,
}

type Ctx = Context<Roles<Role>>;

#[process]
impl Process for Node {
    type Input = ();
    type Rounds = (Call, Reply);
    const LATE_MESSAGES: bool = true;
    fn init(_: (), _: &Ctx) -> Self {
        Self::default()
    }
}

pub struct Call;

#[round]
impl Round<Node> for Call {
    type Message = Op;
    fn send(p: &Node, ctx: &Ctx) -> Outbox<Op> {
        let bookies = ctx.parameters().members(Role::Bookie);
        match ctx.parameters().of(ctx.id()) {
            Role::Writer => to_all(&bookies, Op::Add(p.confirmed)),
            Role::Recoverer if p.closed.is_none() => to_all(&bookies, Op::Fence),
            _ => silent(),
        }
    }
    fn update(p: &mut Node, mailbox: &Mailbox<Op>, _: &Ctx) {
        for op in mailbox.values() {
            match *op {
                Op::Add(entry) if !p.fenced && entry == p.length => p.length += 1,
                Op::Add(_) => {}
                Op::Fence => p.fenced = true,
            }
        }
    }
}

pub struct Reply;

#[round]
impl Round<Node> for Reply {
    type Message = u64;
    fn send(p: &Node, ctx: &Ctx) -> Outbox<u64> {
        let roles = ctx.parameters();
        match roles.of(ctx.id()) {
            Role::Bookie if p.fenced => to(roles.only(Role::Recoverer), p.length),
            Role::Bookie => to(roles.only(Role::Writer), p.length),
            _ => silent(),
        }
    }
    fn update(p: &mut Node, mailbox: &Mailbox<u64>, ctx: &Ctx) {
        let bookies = ctx.parameters().count(Role::Bookie);
        match ctx.parameters().of(ctx.id()) {
            Role::Writer => {
                let stored = mailbox.filter(|&length| length > p.confirmed).senders();
                p.acks.extend(stored);
                if 2 * p.acks.len() > bookies {
                    p.confirmed += 1;
                    p.acks.clear();
                }
            }
            Role::Recoverer if p.closed.is_none() => {
                for (bookie, &length) in mailbox.iter() {
                    p.acks.insert(bookie);
                    p.longest = p.longest.max(length);
                }
                if 2 * p.acks.len() > bookies {
                    p.closed = Some(p.longest);
                }
            }
            _ => {}
        }
    }
}

#[spec]
impl Node {
    #[resilience]
    pub fn sizes(_n: usize, roles: &Roles<Role>) -> bool {
        roles.count(Role::Writer) == 1 && roles.count(Role::Recoverer) == 1
    }
    #[property]
    pub fn no_confirmed_entry_lost(s: &System<Self>) -> bool {
        s.forall_pairs(|w, r| s[r].closed.is_none_or(|end| s[w].confirmed <= end))
    }
    #[sometimes]
    pub fn closes_after_a_write(s: &System<Self>) -> bool {
        s.exists(|w| s[w].confirmed > 0) && s.exists(|r| s[r].closed.is_some())
    }
}
