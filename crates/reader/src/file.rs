//! Bytes as text: what rustc reads, or the name of what is in the way.

use crate::Diagnostic;
use heardof_core::ir::Pos;
use std::path::PathBuf;

/// The largest file that is read. The algorithms of the catalogue have some ten thousand bytes.
pub const MAX_BYTES: usize = 1 << 20;

/// A file that was read.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct File {
    /// Where it is.
    pub path: PathBuf,
    /// Its text, without a byte-order mark.
    pub text: String,
}

/// A diagnostic of a place in file number 0; the caller knows better.
pub(crate) fn at(
    line: usize,
    column: usize,
    message: impl Into<String>,
    help: impl Into<String>,
) -> Diagnostic {
    let pos = |column: usize| Pos {
        line: u32::try_from(line).unwrap_or(u32::MAX),
        column: u32::try_from(column).unwrap_or(u32::MAX),
    };
    Diagnostic {
        file: 0,
        from: pos(column),
        to: pos(column + 1),
        message: message.into(),
        help: help.into(),
    }
}

/// The text of a file, or why it has none.
pub(crate) fn decode(bytes: Vec<u8>) -> Result<String, Diagnostic> {
    if bytes.len() > MAX_BYTES {
        let message = format!("the file has too many bytes: at most {MAX_BYTES} are read");
        return Err(at(
            1,
            1,
            message,
            "give the file of an algorithm; data and generated code belong elsewhere",
        ));
    }

    let text = match String::from_utf8(bytes) {
        Ok(text) => text,
        Err(error) => {
            let (valid, rest) = error.as_bytes().split_at(error.utf8_error().valid_up_to());
            let before = String::from_utf8_lossy(valid);
            let (line, column) = (
                before.matches('\n').count() + 1,
                before.chars().rev().take_while(|c| *c != '\n').count() + 1,
            );
            let byte = rest.first().copied().unwrap_or_default();
            let message = format!(
                "byte 0x{byte:02x} is not UTF-8: the file seems to be in another encoding, such as \
                 UTF-16 or Windows-1252"
            );
            return Err(at(line, column, message, "save it as UTF-8, which is what rustc reads"));
        }
    };
    let text = text.strip_prefix('\u{feff}').map(str::to_string).unwrap_or(text);
    if text.contains('\r') && !text.contains('\n') {
        return Err(at(
            1,
            1,
            "the lines end with a carriage return alone",
            "save it with the line ends of Unix or Windows",
        ));
    }
    Ok(text)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn text_as_people_save_it_is_read_or_named() {
        let utf16 = |bytes: fn(u16) -> [u8; 2], mark: &[u8]| {
            [mark, &"pub struct X;".encode_utf16().flat_map(bytes).collect::<Vec<u8>>()].concat()
        };
        type Error<'a> = (&'a str, u32, u32);
        let table: [(Vec<u8>, Result<&str, Error<'_>>); 7] = [
            (b"struct X;\n".to_vec(), Ok("struct X;\n")),
            (b"\xef\xbb\xbfstruct X;\r\n".to_vec(), Ok("struct X;\r\n")),
            (utf16(u16::to_le_bytes, &[0xff, 0xfe]), Err(("UTF-16", 1, 1))),
            (utf16(u16::to_be_bytes, &[0xfe, 0xff]), Err(("UTF-16", 1, 1))),
            (b"// x\n// caf\xe9\n".to_vec(), Err(("byte 0xe9 is not UTF-8", 2, 7))),
            (b"struct X;\rstruct Y;".to_vec(), Err(("carriage return", 1, 1))),
            (vec![b' '; MAX_BYTES + 1], Err(("at most 1048576 are read", 1, 1))),
        ];
        for (bytes, want) in table {
            match (decode(bytes), want) {
                (Ok(text), Ok(want)) => assert_eq!(text, want),
                (Err(found), Err((words, line, column))) => {
                    assert!(found.message.contains(words) && !found.help.is_empty(), "{found:?}");
                    assert_eq!(found.from, Pos { line, column }, "{found:?}");
                }
                (found, want) => panic!("{found:?}, not {want:?}"),
            }
        }
    }
}
