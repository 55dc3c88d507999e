//! A sent message that an instance keeps for blocked peers. For example, a kept precommit shares its
//! block with the state.

use super::packed::{self, Packed};
use super::{Digest, Hash, find, with_digest};
use heardof_core::Sort;
use std::borrow::Cow;
use std::collections::BTreeMap;
use std::sync::Arc;

#[derive(Clone, Debug)]
pub(crate) enum KeptMessage {
    Whole(Arc<[u8]>),
    Split(Arc<Split>),
}

#[derive(Debug)]
pub(crate) struct Split {
    packed: Vec<u8>,
    bodies: BTreeMap<Digest, Arc<Vec<u8>>>,
}

impl KeptMessage {
    /// Keeps a payload that begins with a value of this sort, without a copy of its bodies.
    pub(super) fn split(sort: &Sort, payload: &Arc<[u8]>, hash: Hash) -> KeptMessage {
        let mut bodies = BTreeMap::new();
        let mut references = vec![];
        for range in find(sort, payload) {
            let (body, digest) = with_digest(&payload[range.clone()], hash);
            bodies.insert(digest, body);
            references.push((range, digest));
        }

        if references.is_empty() {
            return KeptMessage::Whole(payload.clone());
        }
        KeptMessage::Split(Arc::new(Split { packed: packed::pack(payload, &references), bodies }))
    }

    pub(crate) fn payload(&self) -> Cow<'_, [u8]> {
        let Split { packed, bodies } = match self {
            KeptMessage::Whole(payload) => return Cow::Borrowed(payload),
            KeptMessage::Split(split) => &**split,
        };

        let body = |digest: &Digest| bodies.get(digest).map(|body| body.as_slice());
        let whole = Packed::read(packed).and_then(|packed| packed.expand(usize::MAX, body));
        Cow::Owned(whole.expect("a kept message has its bodies"))
    }
}
