//! p0 appends the requests of all. The algorithm declares liars only so that its batches are
//! signed. The samples contain its fingerprint.

use heardof::prelude::*;

#[derive(Data)]
pub struct Faulty {
    pub f: usize,
}

#[derive(State)]
#[parameters(Faulty)]
#[requests(C)]
pub struct Minutes<C> {
    #[output]
    pub log: Vec<C>,
    pub wish: Option<C>,
}

#[process]
impl<C: Value> Process for Minutes<C> {
    type Input = ();
    type Rounds = (Tell,);
    const TRANSFERABLE: bool = false;
    fn init(_: (), _: &Context<Faulty, C>) -> Self {
        Self { log: Vec::new(), wish: None }
    }
    fn faults(faulty: &Faulty) -> Faults {
        Faults::Byzantine { at_most: faulty.f }
    }
}

pub struct Tell;

#[round]
impl<C: Value> Round<Minutes<C>> for Tell {
    type Message = (Vec<C>, Option<C>);
    fn send(p: &Minutes<C>, _: &Context<Faulty, C>) -> Outbox<Self::Message> {
        broadcast((p.log.clone(), p.wish.clone()))
    }
    fn update(p: &mut Minutes<C>, mailbox: &Mailbox<Self::Message>, ctx: &Context<Faulty, C>) {
        p.wish = ctx.request().cloned();
        if ctx.id() == Pid::new(0) {
            for (_, message) in mailbox.iter() {
                p.log.extend(message.1.clone());
            }
        } else if let Some(message) = mailbox.from(Pid::new(0)) {
            p.log = message.0.clone();
        }
    }
}

#[spec]
impl<C: Value> Minutes<C> {
    #[resilience]
    pub fn enough(n: usize, faulty: &Faulty) -> bool {
        n > 3 * faulty.f
    }
}
