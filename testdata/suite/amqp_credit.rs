//! AMQP 1.0 link credit: a broker sends numbered deliveries to a consumer with a bounded prefetch
//! buffer. It is safe because credit is relative to the delivery count in the same flow frame, so
//! even an old frame allows no more than processed + PREFETCH deliveries.
use heardof::prelude::*;
use heardof::roles::Roles;

#[derive(Data, Copy)]
pub enum Role {
    Broker,
    Consumer,
}

const PREFETCH: u64 = 256;

#[derive(Data, Copy)]
pub enum Frame {
    Transfer { id: u64 },
    Flow { delivery_count: u64, credit: u64 },
}

#[derive(State, Default)]
#[parameters(Roles<Role>)]
pub struct Node {
    /// Broker: deliveries issued, deliveries acknowledged, and remaining credit.
    pub issued: u64,
    pub acked: u64,
    pub credit: u64,
    /// Consumer: deliveries received, and those that the application has processed.
    pub received: u64,
    pub processed: u64,
}

type Ctx = Context<Roles<Role>>;

#[process]
impl Process for Node {
    type Input = ();
    type Rounds = (Link,);
    const LATE_MESSAGES: bool = true;
    fn init(_: (), _: &Ctx) -> Self {
        Self::default()
    }
}

pub struct Link;

#[round]
impl Round<Node> for Link {
    type Message = Frame;
    fn send(p: &Node, ctx: &Ctx) -> Outbox<Frame> {
        let roles = ctx.parameters();
        match roles.of(ctx.id()) {
            Role::Broker if p.acked < p.issued => {
                to(roles.only(Role::Consumer), Frame::Transfer { id: p.acked })
            }
            Role::Broker => silent(),
            Role::Consumer => {
                let credit = PREFETCH - (p.received - p.processed);
                to(roles.only(Role::Broker), Frame::Flow { delivery_count: p.received, credit })
            }
        }
    }
    fn update(p: &mut Node, mailbox: &Mailbox<Frame>, ctx: &Ctx) {
        match mailbox.pick(|_| true) {
            Some(&Frame::Transfer { id }) if id == p.received => p.received += 1,
            Some(&Frame::Flow { delivery_count, credit }) => {
                p.acked = p.acked.max(delivery_count);
                p.credit = (delivery_count + credit).saturating_sub(p.issued);
            }
            _ => {}
        }
        if ctx.coin() {
            if p.credit > 0 {
                p.credit -= 1;
                p.issued += 1;
            }
            if p.processed < p.received {
                p.processed += 1;
            }
        }
    }
}

#[spec]
impl Node {
    #[resilience]
    pub fn sizes(_n: usize, roles: &Roles<Role>) -> bool {
        roles.count(Role::Broker) == 1 && roles.count(Role::Consumer) == 1
    }
    #[property]
    pub fn buffer_bounded(s: &System<Self>) -> bool {
        s.forall(|i| s[i].received <= s[i].processed + PREFETCH)
    }
    #[sometimes]
    pub fn window_slides(s: &System<Self>) -> bool {
        s.exists(|i| s[i].processed > 1)
    }
}
