//! The command of the replicas that use a typed handle.

use serde::{Deserialize, Deserializer, Serialize, Serializer};

/// Bytes that serde takes at once, not one by one.
pub struct Payload(pub Vec<u8>);

impl Serialize for Payload {
    fn serialize<S: Serializer>(&self, to: S) -> Result<S::Ok, S::Error> {
        to.serialize_bytes(&self.0)
    }
}

impl<'de> Deserialize<'de> for Payload {
    fn deserialize<D: Deserializer<'de>>(from: D) -> Result<Payload, D::Error> {
        <&[u8]>::deserialize(from).map(|bytes| Payload(bytes.to_vec()))
    }
}
