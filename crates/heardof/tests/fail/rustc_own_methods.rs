//! Methods of the user that the text would erase, or take for those of `Ord`.

mod base;
use base::*;

#[derive(Data)]
pub struct Cloned(u64);

impl Cloned {
    pub fn clone(&self) -> Cloned {
        Cloned(0)
    }
}

#[derive(Data)]
pub struct Copied(u64);

impl Copied {
    pub fn copied(&self) -> Copied {
        Copied(0)
    }
}

#[derive(Data)]
pub struct Borrowed(u64);

impl Borrowed {
    pub fn borrow(&self) -> &Borrowed {
        &Borrowed(0)
    }
}

#[derive(Data)]
pub struct Ordered(u64);

impl Ordered {
    pub fn max(&self, _: &Ordered) -> Ordered {
        Ordered(0)
    }
}

#[derive(Data)]
pub struct Pointer(u64, u64);

impl std::ops::Deref for Pointer {
    type Target = u64;
    fn deref(&self) -> &u64 {
        &self.0
    }
}

pub struct R;

#[round]
impl Round<X> for R {
    type Message = u64;
    fn send(p: &X, _: &Ctx) -> Outbox<u64> {
        broadcast(p.x)
    }
    fn update(p: &mut X, _: &Mailbox<u64>, _: &Ctx) {
        p.x = Cloned(1).clone().0.max(Copied(1).copied().0);
    }
}

#[pure]
impl AtomicCommit for X {
    fn vote(&self) -> bool {
        self.ready
    }
    fn decision(&self) -> Option<bool> {
        None
    }
}

impl X {
    fn vote(&self) -> bool {
        true
    }
}

#[spec(AtomicCommit)]
impl X {
    #[property]
    fn all_vote(s: &System<Self>) -> bool {
        s.forall(|i| s[i].vote())
    }
}

fn main() {}
