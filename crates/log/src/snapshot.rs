//! The parts in which a state goes to another replica or into a backup, and their checksum.

use heardof_core::value::digest_bytes;

/// How many bytes of a snapshot are in one message: few enough for the buffer of a connection.
pub(crate) const PART: u32 = 60 * 1024;

/// The checksum of a stream or a backup, with one more part. Four words at a time do not wait for
/// each other: every byte that a replica sends or takes goes through this.
pub(crate) fn extend_checksum(digest: u64, part: &[u8]) -> u64 {
    let mut lanes = [digest, 1, 2, 3];
    let (blocks, rest) = part.as_chunks::<32>();
    for block in blocks {
        let (words, _) = block.as_chunks::<8>();
        for (lane, word) in lanes.iter_mut().zip(words) {
            let word = u64::from_le_bytes(*word);
            let product = u128::from(*lane ^ word) * 0x9e37_79b9_7f4a_7c15_u128;
            *lane = (product >> 64) as u64 ^ product as u64 ^ word.rotate_left(32);
        }
    }
    lanes.into_iter().chain([digest_bytes(rest)]).fold(part.len() as u64, |digest, lane| {
        digest_bytes([digest, lane].map(u64::to_le_bytes).as_flattened())
    })
}
