//! The rules under which a command was proposed (`stamp 1`). A state on disk chooses the
//! [value](crate::DiskState::stamp), and the log stores it with the command:
//!
//! ```text
//!   C1 53 │ stamp 8 │ command
//! ```
//!
//! Earlier releases stop at these bytes, so none of them has executed a stamped command.

use crate::Formats;
use std::sync::OnceLock;

/// The first [protocols](crate::cluster::PROTOCOL) with each of the [`Stamps`].
const PROTOCOLS: [u32; 4] = [5, 6, 7, 8];
/// To an earlier release this is a command in an unknown [format](crate::encoding::Format).
const MARK: [u8; 2] = [0xC1, b'S'];

/// The stamps of a state that releases 0.1.4 to 0.1.6 understand, and its current one.
pub(crate) type Stamps = [Option<u64>; PROTOCOLS.len()];

/// Those that all members can read.
#[derive(Default)]
pub(crate) struct Allowed([OnceLock<u64>; PROTOCOLS.len()]);

impl Allowed {
    #[inline]
    pub(crate) fn latest(&self) -> Option<u64> {
        self.0.iter().rev().find_map(OnceLock::get).copied()
    }

    /// Takes the stamps that this protocol allows. Returns whether another may follow without an
    /// operator.
    pub(crate) fn take(&self, stamps: &mut Stamps, protocol: u32, formats: Formats) -> bool {
        let mut is_pending = false;
        for ((stamp, allowed), first) in stamps.iter_mut().zip(&self.0).zip(PROTOCOLS) {
            if let Some(stamp) = stamp.take_if(|_| protocol >= first) {
                allowed.get_or_init(|| stamp);
            }
            let is_held = matches!(formats, Formats::Held(release) if release.protocol() < first);
            is_pending |= stamp.is_some() && !is_held;
        }
        is_pending
    }
}

pub(crate) fn write(stamp: u64, out: &mut Vec<u8>) {
    out.extend_from_slice(&MARK);
    out.extend_from_slice(&stamp.to_le_bytes());
}

/// The stamp, if there is one, and the encoded command.
#[inline]
pub(crate) fn split(bytes: &[u8]) -> (Option<u64>, &[u8]) {
    match bytes.strip_prefix(&MARK).and_then(<[u8]>::split_first_chunk) {
        Some((stamp, command)) => (Some(u64::from_le_bytes(*stamp)), command),
        None => (None, bytes),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::encoding::{command_format, encode_cbor_command};

    #[test]
    fn a_stamp_waits_for_its_protocol() {
        use crate::Release::{V0_1_3, V0_1_4, V0_1_5, V0_1_6};

        let allowed = Allowed::default();
        let mut stamps = [Some(1), Some(2), Some(3), Some(4)];
        for (protocol, formats, expected) in [
            (4, Formats::Held(V0_1_3), (false, None)),
            (4, Formats::Held(V0_1_4), (true, None)),
            (5, Formats::Held(V0_1_4), (false, Some(1))),
            (5, Formats::Pending, (true, Some(1))),
            (6, Formats::Held(V0_1_5), (false, Some(2))),
            (6, Formats::Pending, (true, Some(2))),
            (7, Formats::Held(V0_1_6), (false, Some(3))),
            (7, Formats::Pending, (true, Some(3))),
            (8, Formats::Final, (false, Some(4))),
        ] {
            assert_eq!((allowed.take(&mut stamps, protocol, formats), allowed.latest()), expected);
        }
    }

    #[test]
    fn a_stamp_is_no_command_of_an_earlier_release() {
        let mut bytes = vec![];
        write(7, &mut bytes);
        encode_cbor_command(&1_u8, &mut bytes).unwrap();

        assert_eq!(bytes, b"\xC1S\x07\0\0\0\0\0\0\0\xC1\x02\x01");
        assert_eq!(split(&bytes), (Some(7), &bytes[10..]));
        assert_eq!(split(&bytes[10..]), (None, &bytes[10..]));
        assert!(command_format(&bytes).is_err());
    }
}
