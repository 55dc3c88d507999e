//! Switches flood packets, and learn the next hop to a source from its first packet. The heard-of
//! sets are the topology. A ghost time of learning states that routes have no cycles.

use heardof::prelude::*;

#[derive(State)]
pub struct Switch {
    /// The source of the packet that is being flooded.
    pub packet: Option<Pid>,
    pub next_hop: Map<Pid, Pid>,
    #[ghost]
    pub learned: Map<Pid, usize>,
}

#[process]
impl Process for Switch {
    type Input = ();
    type Rounds = (Flood,);
    fn init(_input: (), _ctx: &Context) -> Self {
        Self { packet: None, next_hop: Map::new(), learned: Map::new() }
    }
}

pub struct Flood;

#[round]
impl Round<Switch> for Flood {
    type Message = Pid;
    fn send(p: &Switch, _ctx: &Context) -> Outbox<Self::Message> {
        broadcast_some(&p.packet)
    }
    fn update(p: &mut Switch, mailbox: &Mailbox<Self::Message>, ctx: &Context) {
        p.packet = Some(ctx.id());
        if let Some(port) = ctx.choose_from(&mailbox.senders())
            && let Some(source) = mailbox.from(port)
        {
            p.packet = Some(*source);
            if *source != ctx.id() && !p.next_hop.contains_key(source) {
                p.next_hop.insert(*source, port);
                p.learned.insert(*source, ctx.round());
            }
        }
    }
}

#[spec]
impl Switch {
    #[property]
    pub fn no_cycle(s: &System<Self>) -> bool {
        s.forall(|i| {
            s[i].next_hop.iter().all(|(source, hop)| {
                hop == source
                    || (s[*hop].next_hop.contains_key(source)
                        && s[*hop].learned.get(source) < s[i].learned.get(source))
            })
        })
    }
    #[sometimes]
    pub fn two_hops(s: &System<Self>) -> bool {
        s.exists(|i| s[i].next_hop.iter().any(|(source, hop)| hop != source))
    }
}
