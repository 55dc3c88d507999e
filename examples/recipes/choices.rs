//! Recipe: independent random choices. Each of two disks may lose a write.
//!
//! `heardof check choices.rs -n 1`

use heardof::prelude::*;

#[derive(State, Default)]
pub struct Mirror {
    pub on_first: bool,
    pub on_second: bool,
    pub acknowledged: bool,
}

#[process]
impl Process for Mirror {
    type Input = ();
    type Rounds = (Write,);
    fn init(_: (), _: &Context) -> Self {
        Self::default()
    }
}

pub struct Write;

#[round]
impl Round<Mirror> for Write {
    type Message = ();
    fn send(_: &Mirror, _: &Context) -> Outbox<()> {
        silent()
    }
    fn update(p: &mut Mirror, _: &Mailbox<()>, ctx: &Context) {
        p.on_first |= ctx.choose_from(&Set::from([0, 1])) == Some(1);
        p.on_second |= ctx.choose_from(&Set::from([0, 1])) == Some(1);
        p.acknowledged = p.on_first && p.on_second;
    }
}

#[spec]
impl Mirror {
    #[property]
    pub fn mirrored(s: &System<Self>) -> bool {
        s.forall(|i| implies(s[i].acknowledged, s[i].on_first && s[i].on_second))
    }
    /// Two calls of `coin()` would never reach this state.
    #[sometimes]
    pub fn one_disk_fails(s: &System<Self>) -> bool {
        s.exists(|i| s[i].on_first != s[i].on_second)
    }
}
