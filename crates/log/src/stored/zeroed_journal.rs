//! The end of a journal that an early release has filled with zeros. There a zeroed end looks like
//! an unused one, so only the marker of the directory shows whether it is damage.

use crate::journal::{BATCH_HEAD, Tail, is_all};
use heardof_node::storage::{HEADER, Refusal, batch_length, visit_batch};

/// `rest` follows the valid batches, from the offset `at` on. `None`: such a journal does not end so.
pub(crate) fn tail(at: usize, rest: &[u8]) -> Option<Result<Tail, Refusal>> {
    // Such a release may have torn the first write of a journal. No batch can follow that.
    let lacks_header = at == 0 && is_all(&rest[..rest.len().min(HEADER)], 0);

    match is_all(rest, 0) {
        false if !lacks_header => None,
        false if has_valid_batch(rest) => {
            Some(Err(Refusal::Damaged { at, why: "the header is zeroed" }))
        }
        _ => Some(Ok(Tail::Unfilled { at })),
    }
}

fn has_valid_batch(bytes: &[u8]) -> bool {
    let is_valid = |rest: &[u8]| {
        let batch = rest.get(..batch_length(*rest.first_chunk()?)?)?;
        let number = u64::from_le_bytes(*batch[BATCH_HEAD..].first_chunk()?);
        (number > 0 && visit_batch(batch, number, &mut |_, _, _| ())).then_some(())
    };
    (0..bytes.len()).any(|at| is_valid(&bytes[at..]).is_some())
}
