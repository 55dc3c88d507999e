//! Expected: holds.
//! CRAQ: writes flow from the head to the tail, and every node serves reads. A dirty node asks the
//! tail for the version. The k-th write stores k. The history of the clients is linearizable.
use heardof::prelude::*;

#[derive(Data, Copy)]
pub enum Command {
    Read,
    Write,
}

#[derive(State, Default)]
#[requests(Command)]
pub struct Node {
    pub newest: u64,
    pub clean: u64,
    pub pending: Option<Command>,
    /// What the last round has answered.
    pub result: Option<u64>,
}

#[process]
impl Process for Node {
    type Input = ();
    type Rounds = (Step,);
    fn init(_: (), _: &Context<(), Command>) -> Self {
        Self::default()
    }
}

pub struct Step;

#[round]
impl Round<Node> for Step {
    type Message = (u64, u64);
    fn send(p: &Node, _: &Context<(), Command>) -> Outbox<(u64, u64)> {
        broadcast((p.newest, p.clean))
    }
    fn update(p: &mut Node, mailbox: &Mailbox<(u64, u64)>, ctx: &Context<(), Command>) {
        let (me, tail) = (ctx.id().index(), ctx.n() - 1);
        let from = |index| mailbox.get(Pid::new(index)).copied();
        if let Some((newest, _)) = me.checked_sub(1).and_then(from) {
            p.newest = newest;
        }
        if me == tail {
            p.clean = p.newest;
        } else if let Some((_, clean)) = from(me + 1) {
            p.clean = clean;
        }
        p.result = None;
        if let Some(command) = p.pending {
            p.result = match command {
                _ if p.clean == p.newest => Some(p.clean),
                Command::Read => from(tail).map(|(_, clean)| clean),
                Command::Write => None,
            };
            if p.result.is_some() {
                p.pending = None;
            }
        } else if let Some(&command) = ctx.request()
            && (command == Command::Read || me == 0)
        {
            p.newest += u64::from(command == Command::Write);
            p.pending = Some(command);
        }
    }
}

#[pure]
impl Linearizable for Node {
    type Object = u64;
    type Answer = u64;
    fn initial_object() -> u64 {
        0
    }
    fn execute(register: &u64, command: &Command) -> (u64, u64) {
        let value = *register + u64::from(*command == Command::Write);
        (value, value)
    }
    fn pending(&self) -> Option<Command> {
        self.pending
    }
    fn answer(&self, next: &Self) -> Option<u64> {
        next.result
    }
}

#[spec(Linearizable)]
impl Node {}
