//! Clients withdraw through a stateless server from a database, after P's tutorial "Client Server", with retries.
//! Expected: proved. The database takes a write only if its request number is new.
//! Only safety is claimed: a retry can overwrite the answer for ever.
use heardof::prelude::*;
use heardof::roles::Roles;
use std::collections::BTreeMap;

const OPENING: u32 = 100;
const MINIMUM: u32 = 10;

#[derive(Data, Copy)]
pub enum Role {
    Database,
    Server,
    Client,
}

#[derive(Data, Copy)]
pub struct Account {
    pub last: u64,
    pub balance: u32,
}

#[derive(Data, Copy)]
pub enum Msg {
    Withdraw { id: u64, amount: u32 },
    Read(Pid),
    Write(Pid, Account),
    Row(Pid, Account),
    Done(Account),
}

#[derive(State)]
#[parameters(Roles<Role>)]
#[requests(u32)]
pub struct Node {
    pub out: Option<(Pid, Msg)>,
    // Database.
    pub rows: BTreeMap<Pid, Account>,
    // Server.
    pub serving: Option<(Pid, u64, u32)>,
    // Client.
    pub known: Account,
    #[ghost]
    pub expected: u32,
    #[sent(Deliver)]
    pub sent: Set<(Pid, Msg)>,
}

type Ctx = Context<Roles<Role>, u32>;
const NEW: Account = Account { last: 0, balance: OPENING };

fn withdraw(balance: u32, amount: u32) -> u32 {
    balance.checked_sub(amount).filter(|&rest| rest >= MINIMUM).unwrap_or(balance)
}

impl Node {
    fn handle(&mut self, from: Pid, msg: Msg, database: Pid) {
        match msg {
            Msg::Withdraw { id, amount } if self.serving.is_none() => {
                self.serving = Some((from, id, amount));
                self.out = Some((database, Msg::Read(from)));
            }
            Msg::Read(client) => {
                self.out = Some((from, Msg::Row(client, *self.rows.get(&client).unwrap_or(&NEW))))
            }
            Msg::Write(client, account) => {
                let row = self.rows.entry(client).or_insert(NEW);
                if account.last > row.last {
                    *row = account;
                }
                self.out = Some((from, Msg::Row(client, *row)));
            }
            Msg::Row(client, row) => match self.serving {
                Some((c, id, _)) if c == client && row.last >= id => {
                    self.serving = None;
                    self.out = Some((client, Msg::Done(row)));
                }
                Some((c, id, amount)) if c == client && row.last + 1 == id => {
                    let account = Account { last: id, balance: withdraw(row.balance, amount) };
                    self.out = Some((database, Msg::Write(client, account)));
                }
                _ => {}
            },
            Msg::Done(account) => {
                if let Some((_, Msg::Withdraw { id, amount })) = self.out
                    && id == account.last
                {
                    self.expected = withdraw(self.expected, amount);
                    self.known = account;
                    self.out = None;
                }
            }
            _ => {}
        }
    }
}

#[process]
impl Process for Node {
    type Input = ();
    type Rounds = (Deliver,);
    const LATE_MESSAGES: bool = true;
    fn init(_: (), _: &Ctx) -> Self {
        Self {
            out: None,
            rows: BTreeMap::new(),
            serving: None,
            known: NEW,
            expected: OPENING,
            sent: Set::new(),
        }
    }
    fn restart(p: &mut Self, ctx: &Ctx) {
        if !ctx.parameters().is(ctx.id(), Role::Client) {
            p.serving = None;
            p.out = None;
        }
    }
}

pub struct Deliver;
#[round]
impl Round<Node> for Deliver {
    type Message = Msg;
    fn send(p: &Node, _: &Ctx) -> Outbox<Msg> {
        p.out.map_or_else(silent, |(q, msg)| to(q, msg))
    }
    fn update(p: &mut Node, mailbox: &Mailbox<Msg>, ctx: &Ctx) {
        let roles = ctx.parameters();
        for (from, &msg) in mailbox.iter() {
            p.handle(from, msg, roles.only(Role::Database));
        }
        if roles.is(ctx.id(), Role::Client)
            && p.out.is_none()
            && let Some(&amount) = ctx.request()
        {
            p.out =
                Some((roles.only(Role::Server), Msg::Withdraw { id: p.known.last + 1, amount }));
        }
    }
}

#[spec]
impl Node {
    #[resilience]
    pub fn one_each(_: usize, roles: &Roles<Role>) -> bool {
        roles.count(Role::Database) == 1 && roles.count(Role::Server) == 1
    }
    /// A client is told the right balance, and the database has no more than that.
    #[property]
    pub fn balance_is_right(s: &System<Self>) -> bool {
        let rows = &s[s.parameters().only(Role::Database)].rows;
        s.forall(|c| {
            s[c].known.balance == s[c].expected
                && rows.get(&c).unwrap_or(&NEW).balance <= s[c].expected
        })
    }

    fn row(s: &System<Self>, c: Pid) -> Account {
        *s[s.parameters().only(Role::Database)].rows.get(&c).unwrap_or(&NEW)
    }

    fn pending(&self) -> Option<u32> {
        if let Some((_, Msg::Withdraw { amount, .. })) = self.out { Some(amount) } else { None }
    }

    fn has_asked(&self, id: u64, amount: u32) -> bool {
        id <= self.known.last || id == self.known.last + 1 && self.pending() == Some(amount)
    }

    fn awaits(&self, account: Account) -> bool {
        account.last == self.known.last + 1
            && self
                .pending()
                .is_some_and(|amount| account.balance == withdraw(self.known.balance, amount))
    }

    fn explains(&self, account: Account) -> bool {
        account.last < self.known.last || account == self.known || self.awaits(account)
    }

    fn is_routed(s: &System<Self>, from: Pid, to: Pid, msg: Msg) -> bool {
        let database = s.parameters().only(Role::Database);
        let server = s.parameters().only(Role::Server);
        match msg {
            Msg::Withdraw { .. } => s.parameters().is(from, Role::Client) && to == server,
            Msg::Read(_) | Msg::Write(..) => from == server && to == database,
            Msg::Row(..) => from == database && to == server,
            Msg::Done(_) => from == server && s.parameters().is(to, Role::Client),
        }
    }

    fn is_explained(s: &System<Self>, to: Pid, msg: Msg) -> bool {
        match msg {
            // The database ignores an old write, whatever its balance is.
            Msg::Write(c, account) => account.last <= s[c].known.last || s[c].awaits(account),
            Msg::Row(c, account) => s[c].explains(account),
            Msg::Done(account) => s[to].explains(account),
            _ => true,
        }
    }

    fn is_stored(s: &System<Self>, to: Pid, msg: Msg) -> bool {
        match msg {
            Msg::Row(c, account) => account.last <= Self::row(s, c).last,
            Msg::Done(account) => account.last <= Self::row(s, to).last,
            _ => true,
        }
    }

    fn fits(s: &System<Self>, from: Pid, to: Pid, msg: Msg) -> bool {
        Self::is_routed(s, from, to, msg)
            && Self::is_explained(s, to, msg)
            && Self::is_stored(s, to, msg)
    }

    #[invariant]
    pub fn old_messages_fit(s: &System<Self>) -> bool {
        s.forall(|i| {
            s[i].sent.iter().all(|&(to, msg)| {
                Self::fits(s, i, to, msg)
                    && !matches!(msg, Msg::Withdraw { id, amount } if !s[i].has_asked(id, amount))
            })
        })
    }

    #[invariant]
    pub fn next_message_fits(s: &System<Self>) -> bool {
        s.forall(|i| {
            s[i].out.is_none_or(|(to, msg)| {
                Self::fits(s, i, to, msg)
                    && !matches!(msg, Msg::Withdraw { id, .. } if id != s[i].known.last + 1)
            })
        })
    }

    #[invariant]
    pub fn served_was_asked(s: &System<Self>) -> bool {
        s.forall(|i| {
            s[i].serving.is_none_or(|(c, id, amount)| {
                s.parameters().is(c, Role::Client) && s[c].has_asked(id, amount)
            })
        })
    }

    #[invariant]
    pub fn rows_are_current(s: &System<Self>) -> bool {
        s.forall(|c| {
            s[c].known.balance == s[c].expected
                && (Self::row(s, c) == s[c].known || s[c].awaits(Self::row(s, c)))
        })
    }

    #[lemma]
    pub fn client_waits_or_learns(old: &System<Self>, new: &System<Self>) -> bool {
        old.forall(|c| {
            new[c].known == old[c].known
                && (old[c].pending().is_none() || new[c].pending() == old[c].pending())
                || old[c].awaits(new[c].known) && new[c].known == Self::row(old, c)
        })
    }

    #[lemma]
    pub fn row_stays_or_advances(old: &System<Self>, new: &System<Self>) -> bool {
        old.forall(|c| Self::row(new, c) == Self::row(old, c) || old[c].awaits(Self::row(new, c)))
    }

    #[lemma]
    pub fn answer_was_explained(old: &System<Self>, new: &System<Self>) -> bool {
        old.forall(|i| new[i].out.is_none_or(|(to, msg)| Self::is_explained(old, to, msg)))
    }
}
