//! Reads the text files that operators write: the configuration and the password.

use std::io::{self, ErrorKind};
use std::path::Path;

/// Reads a UTF-8 file, without the byte-order mark that some editors on Windows put before the
/// text.
///
/// # Errors
/// If the file cannot be read or has another encoding.
pub fn read_text(path: &Path) -> io::Result<String> {
    let bytes = std::fs::read(path)?;
    let invalid = |problem: &str| {
        io::Error::new(ErrorKind::InvalidData, format!("{problem}; save it as UTF-8"))
    };
    // Windows PowerShell writes UTF-16 when output is redirected to a file.
    if let [0xff, 0xfe, ..] | [0xfe, 0xff, ..] = bytes[..] {
        return Err(invalid("the file is encoded as UTF-16"));
    }
    let text = std::str::from_utf8(&bytes).map_err(|_| invalid("the file is not valid UTF-8"))?;
    Ok(text.strip_prefix('\u{feff}').unwrap_or(text).into())
}
