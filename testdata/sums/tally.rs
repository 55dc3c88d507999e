//! An election in which votes carry their stake, and candidates add it up over many rounds. The
//! list of stakes may have any length.

use heardof::prelude::*;

#[derive(Data)]
pub struct Stakes {
    pub of: Vec<u64>,
}

#[pure]
impl Stakes {
    fn stake(&self, q: Pid) -> u64 {
        self.of.get(q.index()).copied().unwrap_or(0)
    }
}

#[derive(State)]
#[parameters(Stakes)]
pub struct Tally {
    pub choice: Pid,
    pub stake: u64,
    pub voters: Set<Pid>,
    pub weight: u64,
}

#[process]
impl Process for Tally {
    type Input = Pid;
    type Rounds = (Vote,);
    fn init(choice: Pid, ctx: &Context<Stakes>) -> Self {
        Self { choice, stake: ctx.parameters().stake(ctx.id()), voters: Set::new(), weight: 0 }
    }
}

pub struct Vote;

#[round]
impl Round<Tally> for Vote {
    type Message = u64;
    fn send(p: &Tally, _ctx: &Context<Stakes>) -> Outbox<u64> {
        to(p.choice, p.stake)
    }
    fn update(p: &mut Tally, mailbox: &Mailbox<u64>, _ctx: &Context<Stakes>) {
        for (q, stake) in mailbox.iter() {
            if !p.voters.contains(&q) {
                p.voters.insert(q);
                p.weight += stake;
            }
        }
    }
}

#[spec]
impl Tally {
    #[property]
    pub fn one_leader(s: &System<Self>) -> bool {
        let total: u64 = s.parameters().of.iter().sum();
        s.forall_pairs(|i, j| i == j || 2 * s[i].weight.min(s[j].weight) <= total)
    }
    #[invariant]
    pub fn counted(s: &System<Self>) -> bool {
        s.forall(|i| {
            s[i].stake == s.parameters().stake(i)
                && s[i].voters.all(|q| s[*q].choice == i)
                && s[i].weight == s[i].voters.iter().map(|q| s[*q].stake).sum::<u64>()
        })
    }
}
