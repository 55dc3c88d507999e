//! A disk may or may not store a write, and may or may not acknowledge it.
use heardof::prelude::*;

#[derive(State, Default)]
pub struct Disk {
    pub stored: bool,
    pub acknowledged: bool,
}

#[process]
impl Process for Disk {
    type Input = ();
    type Rounds = (Write,);
    fn init(_: (), _: &Context) -> Self {
        Self::default()
    }
}

pub struct Write;
#[round]
impl Round<Disk> for Write {
    type Message = ();
    fn send(_: &Disk, _: &Context) -> Outbox<()> {
        silent()
    }
    fn update(p: &mut Disk, _: &Mailbox<()>, ctx: &Context) {
        if ctx.coin() {
            p.stored = true;
        }
        if ctx.coin() {
            p.acknowledged = true;
        }
    }
}

#[spec]
impl Disk {
    #[property]
    pub fn acknowledged_is_stored(s: &System<Self>) -> bool {
        s.forall(|i| implies(s[i].acknowledged, s[i].stored))
    }
}
