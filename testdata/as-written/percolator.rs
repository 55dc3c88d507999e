//! Percolator (Peng and Dabek, OSDI 2010) with parallel prewrites: p0 is the client, p1 holds the primary key, the others secondary keys.
//! Expected: `check` holds.
use heardof::prelude::*;

#[pure]
fn client() -> Pid { Pid::new(0) }
#[pure]
fn primary() -> Pid { Pid::new(1) }

#[derive(Data, Copy, Default)]
pub enum Cell { #[default] Empty, Locked, Committed, RolledBack }

#[derive(Data)]
pub enum Role {
    Client { locked: Set<Pid> },
    Tablet { cell: Cell, askers: Set<Pid> },
}

#[derive(Data)]
pub enum Request { Prewrite, Commit, Resolve }

#[derive(State)]
pub struct Percolator { pub role: Role }

#[process]
impl Process for Percolator {
    type Input = ();
    type Rounds = (Ask, Answer);
    fn init(_: (), ctx: &Context) -> Self {
        let role = if ctx.id() == client() { Role::Client { locked: Set::new() } } else { Role::Tablet { cell: Cell::default(), askers: Set::new() } };
        Self { role }
    }
}

pub struct Ask;
#[round]
impl Round<Percolator> for Ask {
    type Message = Request;
    fn send(p: &Percolator, ctx: &Context) -> Outbox<Request> {
        match &p.role {
            Role::Client { locked } if locked.len() == ctx.n() - 1 => to(primary(), Request::Commit),
            Role::Client { .. } => broadcast(Request::Prewrite),
            Role::Tablet { cell: Cell::Locked, .. } => to(primary(), Request::Resolve),
            Role::Tablet { .. } => silent(),
        }
    }
    fn update(p: &mut Percolator, mailbox: &Mailbox<Request>, _ctx: &Context) {
        let Role::Tablet { cell, askers } = &mut p.role else { return };
        for (from, request) in mailbox.iter() {
            askers.insert(from);
            *cell = match (request, *cell) {
                (Request::Prewrite, Cell::Empty) => Cell::Locked,
                (Request::Commit, Cell::Locked) => Cell::Committed,
                (Request::Resolve, Cell::Empty | Cell::Locked) => Cell::RolledBack,
                (_, same) => same,
            };
        }
    }
}

pub struct Answer;
#[round]
impl Round<Percolator> for Answer {
    type Message = Cell;
    fn send(p: &Percolator, _ctx: &Context) -> Outbox<Cell> {
        match &p.role {
            Role::Tablet { cell, askers } => to_all(askers, *cell),
            Role::Client { .. } => silent(),
        }
    }
    fn update(p: &mut Percolator, mailbox: &Mailbox<Cell>, _ctx: &Context) {
        match &mut p.role {
            Role::Client { locked } => locked.extend(mailbox.iter().filter(|(_, c)| **c == Cell::Locked).map(|(q, _)| q)),
            Role::Tablet { cell, askers } => {
                askers.clear();
                if let Some(fate @ (Cell::Committed | Cell::RolledBack)) = mailbox.from(primary()) {
                    *cell = *fate;
                }
            }
        }
    }
}

#[spec]
impl Percolator {
    fn has(s: &System<Self>, c: Cell) -> bool {
        s.exists(|i| matches!(s[i].role, Role::Tablet { cell, .. } if cell == c))
    }
    #[resilience]
    pub fn has_primary(n: usize, _: &()) -> bool { n >= 2 }
    #[property]
    pub fn atomic(s: &System<Self>) -> bool {
        !Self::has(s, Cell::Committed) || !(Self::has(s, Cell::RolledBack) || Self::has(s, Cell::Empty))
    }

    // The proof.

    fn is(s: &System<Self>, i: Pid, c: Cell) -> bool {
        matches!(s[i].role, Role::Tablet { cell, .. } if cell == c)
    }
    /// There is one client. It has acknowledgements only from tablets that were prewritten.
    #[invariant(always)]
    pub fn prewritten(s: &System<Self>) -> bool {
        s.forall(|i| match &s[i].role {
            Role::Client { locked } => {
                i == client() && locked.all(|q| *q != i && !Self::is(s, *q, Cell::Empty))
            }
            Role::Tablet { .. } => i != client(),
        })
    }
    /// A secondary key only copies the fate of the primary.
    #[invariant(always)]
    pub fn primary_decides(s: &System<Self>) -> bool {
        implies(Self::has(s, Cell::Committed), Self::is(s, primary(), Cell::Committed))
            && implies(Self::has(s, Cell::RolledBack), Self::is(s, primary(), Cell::RolledBack))
    }
    /// The primary commits only after every prewrite.
    #[invariant(always)]
    pub fn commit_after_prewrites(s: &System<Self>) -> bool {
        implies(Self::is(s, primary(), Cell::Committed), !Self::has(s, Cell::Empty))
    }
}
