//! The rules under which a command was proposed (`stamp 1`). A state on disk chooses the
//! [value](crate::DiskState::stamp), and the log stores it with the command:
//!
//! ```text
//!   C1 53 │ stamp 8 │ command
//! ```

/// No command of a known [format](crate::encoding::Format) begins like this.
const MARK: [u8; 2] = [0xC1, b'S'];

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
    use crate::encoding::{command_format, encode_command};

    #[test]
    fn a_stamp_is_no_command() {
        let mut bytes = vec![];
        write(7, &mut bytes);
        encode_command(&1_u8, &mut bytes).unwrap();

        assert_eq!(bytes, b"\xC1S\x07\0\0\0\0\0\0\0\xC1\x02\x01");
        assert_eq!(split(&bytes), (Some(7), &bytes[10..]));
        assert_eq!(split(&bytes[10..]), (None, &bytes[10..]));
        assert!(command_format(&bytes).is_err());
    }
}
