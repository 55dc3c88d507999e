//! The file `digest`, which release 0.1.6 has written at an orderly stop and after each comparison:
//!
//! ```text
//!   digest 1 CHECKSUM
//!   INDEX FIELDS DIGEST
//! ```

use crate::machine::digests::Digest;

/// The index and the digest in its second line.
pub(crate) fn parse(body: &[u8]) -> Option<(u64, Digest)> {
    let words = Vec::from_iter(str::from_utf8(body).ok()?.split_whitespace());
    let [index, fields, value] = words[..] else { return None };

    let digest = Digest::new(Some(0), value.parse().ok()?);
    Some((index.parse().ok()?, Digest { fields: fields.parse().ok()?, ..digest }))
}
