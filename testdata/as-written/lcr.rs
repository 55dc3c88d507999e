use heardof::prelude::*;

/// LCR leader election on a synchronous ring.
#[derive(State)]
pub struct Lcr {
    pub uid: u64,
    pub send: Option<u64>,
    pub leader: bool,
}

#[process]
impl Process for Lcr {
    type Input = u64;
    type Rounds = (Pass,);
    fn init(uid: u64, _ctx: &Context) -> Self {
        Self { uid, send: Some(uid), leader: false }
    }
}

pub struct Pass;

#[round]
impl Round<Lcr> for Pass {
    type Message = u64;
    fn send(p: &Lcr, ctx: &Context) -> Outbox<u64> {
        match p.send {
            Some(v) => to(ctx.id().successor(ctx.n()), v),
            None => silent(),
        }
    }
    fn update(p: &mut Lcr, mailbox: &Mailbox<u64>, _ctx: &Context) {
        p.send = None;
        if let Some(v) = mailbox.max() {
            if *v > p.uid {
                p.send = Some(*v);
            } else if *v == p.uid {
                p.leader = true;
            }
        }
    }
}

#[spec]
impl Lcr {
    #[initial]
    pub fn unique(s: &System<Self>) -> bool {
        s.forall_pairs(|i, j| i == j || s[i].uid != s[j].uid)
    }
    #[safety]
    pub fn synchronous(ho: &HeardOf<Self>) -> bool {
        ho.min_len() == ho.n()
    }
    #[property]
    pub fn one_leader(s: &System<Self>) -> bool {
        s.count(|i| s[i].leader) <= 1
    }
    #[invariant]
    pub fn stays_unique(s: &System<Self>) -> bool {
        s.forall_pairs(|i, j| i == j || s[i].uid != s[j].uid)
    }
    /// A uid that has travelled from `j` to `i` is the largest on that arc.
    #[invariant]
    pub fn beats_its_arc(s: &System<Self>) -> bool {
        s.forall_pairs(|i, j| {
            s[i].send != Some(s[j].uid)
                || s.forall(|k| {
                    let on_arc = if j <= i { j <= k && k <= i } else { j <= k || k <= i };
                    !on_arc || s[k].uid <= s[j].uid
                })
        })
    }
    #[invariant]
    pub fn leader_is_largest(s: &System<Self>) -> bool {
        s.forall_pairs(|i, k| !s[i].leader || s[k].uid <= s[i].uid)
    }
}
