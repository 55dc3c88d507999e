//! The proofs that this process has accepted, by the type of the state. serde gives a `Deserialize`
//! no context, so a stored object finds its claims here.

use super::magnitude;
use heardof_core::Value;
use heardof_node::proof::ProvedObject;
use std::any::TypeId;
use std::sync::OnceLock;

/// A list that only grows. Each command looks its proof up, which takes no lock.
static FIRST: OnceLock<Proof> = OnceLock::new();

pub(super) struct Proof {
    state: TypeId,
    pub(super) object: ProvedObject,
    /// No limit applies to a number up to this magnitude.
    unlimited: u64,
    next: Box<OnceLock<Proof>>,
}

impl Proof {
    /// The exact check builds an untyped copy, so most operations avoid it.
    #[inline]
    pub(super) fn check_operation(&self, operation: &impl Value) -> Result<(), String> {
        if self.unlimited == u64::MAX || magnitude::largest(operation) <= self.unlimited {
            return Ok(());
        }
        self.object.check_operation(operation).map_err(|why| why.to_string())
    }
}

/// All proofs of one type are about the same source, so the first one stays.
pub(super) fn insert<S: 'static>(object: ProvedObject) {
    let state = TypeId::of::<S>();
    let limit = object.least_limit().and_then(|bits| 1_u64.checked_shl(bits));
    let unlimited = limit.map_or(u64::MAX, |limit| limit - 1);
    let new = || Proof { state, object: object.clone(), unlimited, next: Box::default() };

    let mut proof = FIRST.get_or_init(new);
    while proof.state != state {
        proof = proof.next.get_or_init(new);
    }
}

#[inline]
pub(super) fn find<S: 'static>() -> Option<&'static Proof> {
    let mut all = std::iter::successors(FIRST.get(), |proof| proof.next.get());
    all.find(|proof| proof.state == TypeId::of::<S>())
}
