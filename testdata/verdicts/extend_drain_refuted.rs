// expect: check -n 1 => exit 0
// Compiled, `pending` is empty and the invariant holds.
use heardof::prelude::*;

#[derive(Data)]
pub enum Role { Follower, Leader { log: Vec<u8>, pending: Vec<u8> } }

#[derive(State)]
pub struct P { pub bad: bool, pub role: Role }

#[process]
impl Process for P {
    type Input = ();
    type Rounds = (A,);
    fn init(input: (), ctx: &Context) -> Self { Self { bad: false, role: Role::Follower } }
}

pub struct A;

#[round]
impl Round<P> for A {
    type Message = bool;
    fn send(p: &P, ctx: &Context) -> Outbox<bool> { broadcast(true) }
    fn update(p: &mut P, mailbox: &Mailbox<bool>, ctx: &Context) {
        p.role = Role::Leader { log: vec![], pending: vec![7] };
        if let Role::Leader { log, pending } = &mut p.role {
            log.extend(pending.drain(..));
            p.bad = !pending.is_empty();
        }
    }
}

#[spec]
impl P {
    #[invariant(always)]
    pub fn never_bad(s: &System<Self>) -> bool { s.forall(|i| !s[i].bad) }
}
