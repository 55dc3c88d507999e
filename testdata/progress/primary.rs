//! A replicated log that the process with the lowest id writes, and the others copy. It makes
//! progress only while that process is connected.

use heardof::prelude::*;

#[derive(State)]
#[requests(u64)]
pub struct Primary {
    pub primary: Pid,
    #[output]
    pub applied: Vec<u64>,
    /// The length of the shortest log in the last phase.
    pub next: usize,
}

#[process]
impl Process for Primary {
    type Input = ();
    type Rounds = (Forward, Replicate);
    const TRANSFERABLE: bool = false;
    fn init(_input: (), ctx: &Context<(), u64>) -> Self {
        Self { primary: ctx.coordinator(), applied: Vec::new(), next: 0 }
    }
}

pub struct Forward;
pub struct Replicate;

#[round]
impl Round<Primary> for Forward {
    type Message = (usize, Option<u64>);
    fn send(p: &Primary, ctx: &Context<(), u64>) -> Outbox<Self::Message> {
        broadcast((p.applied.len(), ctx.request().copied()))
    }
    fn update(p: &mut Primary, mailbox: &Mailbox<Self::Message>, ctx: &Context<(), u64>) {
        if ctx.id() == p.primary {
            p.next = mailbox.values().map(|(length, _)| *length).min().unwrap_or(0);
            p.applied.extend(mailbox.values().filter_map(|(_, request)| *request));
        }
    }
}

#[round]
impl Round<Primary> for Replicate {
    type Message = (usize, Vec<u64>);
    fn send(p: &Primary, ctx: &Context<(), u64>) -> Outbox<Self::Message> {
        if ctx.id() == p.primary {
            broadcast((p.next, p.applied[p.next..].to_vec()))
        } else {
            silent()
        }
    }
    fn update(p: &mut Primary, mailbox: &Mailbox<Self::Message>, _ctx: &Context<(), u64>) {
        if let Some((start, entries)) = mailbox.from(p.primary)
            && *start <= p.applied.len()
        {
            p.applied.truncate(*start);
            p.applied.extend_from_slice(entries);
        }
    }
}

#[pure]
impl ReplicatedLog for Primary {
    type Entry = u64;
    fn committed(&self) -> &[u64] {
        &self.applied
    }
    /// Makes `validity` vacuous, so that only the clients of a simulation notice an invented entry.
    fn has_requested(&self, _entry: &u64) -> bool {
        true
    }
}

#[spec(ReplicatedLog)]
impl Primary {
    #[property]
    pub fn copies(s: &System<Self>) -> bool {
        s.forall_pairs(|i, j| {
            s[i].applied.starts_with(&s[j].applied) || s[j].applied.starts_with(&s[i].applied)
        })
    }
}
