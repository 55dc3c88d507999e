//! The end of a journal that an early release has filled with zeros. There a zeroed end looks like
//! an unused one, so only the marker of the directory shows whether it is damage.

use heardof_node::storage::{HEADER, Refusal, batch_length, visit_batch};

/// Whether such a journal ends in `rest`, which follows the valid batches from the offset `at` on.
pub(crate) fn is_unfilled(at: usize, rest: &[u8]) -> Result<bool, Refusal> {
    let is_zero = |bytes: &[u8]| bytes.iter().all(|byte| *byte == 0);

    // Such a release may have torn the first write of a journal. No batch can follow that.
    let lacks_header = at == 0 && is_zero(&rest[..rest.len().min(HEADER)]);
    if lacks_header && !is_zero(rest) && has_valid_batch(rest) {
        return Err(Refusal::Damaged { at, why: "the header is zeroed" });
    }
    Ok(lacks_header || is_zero(rest))
}

fn has_valid_batch(bytes: &[u8]) -> bool {
    let is_valid = |rest: &[u8]| {
        let head = *rest.first_chunk()?;
        let batch = rest.get(..batch_length(head)?)?;
        let number = u64::from_le_bytes(*batch[head.len()..].first_chunk()?);
        (number > 0 && visit_batch(batch, number, &mut |_, _, _| ())).then_some(())
    };
    (0..bytes.len()).any(|at| is_valid(&bytes[at..]).is_some())
}
