//! A handler with three kinds of messages. `committed` holds between two messages only because it
//! holds of the senders, and `send` has a loop too.
use heardof::prelude::*;

#[derive(Data, Copy)]
pub enum Message { Append, Commit(u64), Snapshot { len: u64, commit: u64 } }

#[derive(State)]
pub struct Replica { pub len: u64, pub commit: u64, pub peers: Set<Pid> }

#[process]
impl Process for Replica {
    type Input = ();
    type Rounds = (Handle,);
    fn init(_: (), _ctx: &Context) -> Self { Self { len: 0, commit: 0, peers: Set::new() } }
}

#[pure]
impl Replica {
    fn handle(&mut self, message: Message) {
        match message {
            Message::Append => self.len += 1,
            Message::Commit(upto) => self.commit = self.commit.max(upto.min(self.len)),
            Message::Snapshot { len, commit } => {
                if commit <= self.commit {
                    return;
                }
                self.len = len;
                self.commit = commit;
            }
        }
    }
}

pub struct Handle;
#[round]
impl Round<Replica> for Handle {
    type Message = Message;
    fn send(p: &Replica, _ctx: &Context) -> Outbox<Message> {
        let is_odd = p.peers.iter().fold(false, |is_odd, _| !is_odd);
        broadcast(match is_odd {
            true => Message::Snapshot { len: p.len, commit: p.commit },
            false if p.commit < p.len => Message::Commit(p.len),
            false => Message::Append,
        })
    }
    fn update(p: &mut Replica, mailbox: &Mailbox<Message>, _ctx: &Context) {
        for (from, message) in mailbox.iter() {
            p.peers.insert(from);
            p.handle(*message);
        }
    }
}

#[spec]
impl Replica {
    #[invariant]
    pub fn committed(s: &System<Self>) -> bool { s.forall(|i| s[i].commit <= s[i].len) }
    #[property]
    pub fn rises(old: &System<Self>, new: &System<Self>) -> bool {
        new.forall(|i| old[i].commit <= new[i].commit)
    }
}
