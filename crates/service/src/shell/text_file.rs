//! Reads the text files that operators write: the configuration and the password.

use std::io::{self, ErrorKind};
use std::path::Path;

/// Reads UTF-8, or UTF-16 with a byte-order mark, as Windows PowerShell writes it.
///
/// # Errors
/// If the file cannot be read or has another encoding, in which a password would be misread.
pub(crate) fn read_text(path: &Path) -> io::Result<String> {
    let bytes = std::fs::read(path)?;
    let (text, _, is_malformed) = encoding_rs::UTF_8.decode(&bytes);
    if is_malformed {
        let problem = "the file is not valid UTF-8; save it as UTF-8";
        return Err(io::Error::new(ErrorKind::InvalidData, problem));
    }
    Ok(text.into_owned())
}
