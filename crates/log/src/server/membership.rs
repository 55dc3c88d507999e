//! Which replicas there are: requests to change that (see [`crate::admin`]), and how a replica leaves an epoch that has ended.

use super::messages::kind;
use super::versions::VERSION;
use super::{Protocol, Server};
use crate::machine::StateMachine;
use crate::members::Members;
use heardof_net::{ClientId, Clients};

impl<S: StateMachine, F: Protocol> Server<S, F> {
    /// Answers which replicas there are, or begins to change that: `add PEER DOOR`, `remove PEER`.
    pub(super) fn answer_members(&mut self, to: ClientId, question: &str) {
        let answer = if question == VERSION { VERSION.into() } else { self.change_members(question) };
        self.send(to, kind::MEMBERS, &[&[0; 8], answer.as_bytes()]);
    }

    fn change_members(&mut self, question: &str) -> String {
        let leader = self.replica.leader();
        let changed = match question.split_once(' ') {
            None => None,
            Some(_) if leader != self.me => {
                self.replica.demand_progress();
                let address = self.peers.list.get(leader.index()).and_then(|peer| peer.endpoints.clients.address());
                return address.map_or("wait".into(), |address| format!("ask {address}"));
            }
            Some(_) if self.disk.is_none() => Some(Err("replicas without disks cannot change: they would forget who they are".into())),
            Some(("add", member)) => {
                match Members::parse(&format!("epoch 0\n{member}")).and_then(|members| members.list.first().copied()) {
                    Some(member) if self.members.place(member.peer).is_some() => None,
                    Some(member) => Some(Ok(self.members.with(member))),
                    None => Some(Err(format!("{member}: expected two addresses"))),
                }
            }
            Some(("remove", peer)) => match peer.parse() {
                Ok(peer) if self.members.place(peer).is_none() => None,
                Ok(peer) => Some(self.members.without(peer)),
                Err(_) => Some(Err(format!("{peer}: expected an address"))),
            },
            Some((what, _)) => Some(Err(format!("{what}: expected add or remove"))),
        };
        match changed {
            // As far as it is applied here: a replica that has just joined does not know yet.
            None => self.replica.members().to_string(),
            Some(Err(why)) => format!("error {why}"),
            // The rest could decide nothing, not even the slots after which a restarted replica votes again.
            Some(Ok(members)) if members.list.len() < self.members.list.len() && !self.has_majority_of(&members) => "wait".into(),
            Some(Ok(members)) => {
                self.replica.change(members);
                "wait".into()
            }
        }
    }

    /// Asks the other replicas whether they have gone on to the next epoch: they answer with the members that they know.
    pub(super) fn ask_who_has_moved(&mut self, clients: &mut Clients) {
        self.ask(self.others(), clients, kind::MEMBERS, &[&[0; 8]]);
    }

    /// A replica has answered with the members that it knows.
    pub(super) fn heard_members(&mut self, from: ClientId, theirs: &Members) {
        if theirs.epoch > self.members.epoch
            && let Some(who) = self.peers.at(from)
        {
            self.peers.list[who].has_moved = true;
        }
    }

    /// Whether the replicas have changed, and do without what this one knows in the old epoch. One that is removed stays until most of the others have
    /// gone on: until then it may be the only one that knows what was decided last.
    pub(super) fn may_go(&self) -> bool {
        let next = self.replica.members();
        let stays = self.replica.is_learner() || next.place(self.members.list[self.me.index()].peer).is_some();
        let moved = self.peers.list.iter().filter(|peer| peer.has_moved).count();
        self.replica.has_left_epoch() && (stays || 2 * moved > next.list.len())
    }
}
