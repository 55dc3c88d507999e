//! A lock service with leases and fencing tokens.

use heardof::objects::*;
use heardof::prelude::*;

/// A `ttl` is in milliseconds. The answer is the lease afterwards, or `None` for a refusal.
#[derive(Data)]
pub enum Op {
    Acquire { lock: String, ttl: u32 },
    Renew { lock: String, token: u64, ttl: u32 },
    Release { lock: String, token: u64 },
}

#[derive(Data, Copy)]
pub struct Lease {
    token: u64,
    expires: u64,
}

#[derive(Data, Default)]
pub struct Locks {
    now: u64,
    last_token: u64,
    leases: Map<String, Lease>,
}

#[pure]
impl Locks {
    #[allow(clippy::ptr_arg, reason = "the functions of an object take no `&str`")]
    fn grant(&mut self, lock: &String, token: u64, ttl: u32) -> Option<Lease> {
        let lease = Lease { token, expires: self.now + u64::from(ttl) };
        self.leases.insert(lock.clone(), lease);
        Some(lease)
    }
    fn holds(&self, lock: &String, token: u64) -> bool {
        self.leases.get(lock).is_some_and(|lease| lease.token == token)
    }
}

#[pure]
impl Sequential<Op, Option<Lease>> for Locks {
    fn advance(&mut self, now: u64) {
        self.now = now;
        self.leases.retain(|_, lease| now < lease.expires);
    }
    fn due(&self) -> Option<u64> {
        self.leases.iter().map(|(_, lease)| lease.expires).min()
    }
    fn apply(&mut self, operation: &Op) -> Option<Lease> {
        match operation {
            Op::Acquire { lock, ttl } if !self.leases.contains_key(lock) => {
                self.last_token += 1;
                self.grant(lock, self.last_token, *ttl)
            }
            Op::Renew { lock, token, ttl } if self.holds(lock, *token) => {
                self.grant(lock, *token, *ttl)
            }
            Op::Release { lock, token } if self.holds(lock, *token) => self.grant(lock, *token, 0),
            _ => None,
        }
    }
}

#[spec]
impl Locks {
    /// No step takes a lock from its holder before the lease ends.
    #[property]
    fn mutual_exclusion(old: &Locks, new: &Locks, now: u64) -> bool {
        old.leases.iter().all(|(lock, lease)| lease.expires <= now || new.holds(lock, lease.token))
    }
    /// Only a request with the holder's token changes a lease.
    #[property]
    fn fenced(old: &Locks, new: &Locks, operation: &Op) -> bool {
        old.leases.iter().all(|(lock, lease)| match operation {
            Op::Renew { token, .. } | Op::Release { token, .. } if *token == lease.token => true,
            _ => new.leases.get(lock) == Some(lease),
        })
    }
    /// A client that acquires a lock holds it, with a token above all earlier ones.
    #[property]
    fn rising_tokens(old: &Locks, new: &Locks, operation: &Op, answer: &Option<Lease>) -> bool {
        let (Op::Acquire { lock, .. }, Some(lease)) = (operation, answer) else { return true };
        new.holds(lock, lease.token)
            && old.last_token < lease.token
            && lease.token <= new.last_token
    }
    #[property]
    fn tokens_stay_used(old: &Locks, new: &Locks) -> bool {
        old.last_token <= new.last_token
    }
}

fn main() -> std::process::ExitCode {
    heardof_service::proved::<Locks, Op, Option<Lease>>(include_bytes!("main.proof"))
        .query("expires", |locks, lock: String| Some(locks.leases.get(&lock)?.expires))
        .run()
}
