//! The configuration file: what the command line says, for all replicas in one place. `deploy/heardof-store.toml` is an example.

use heardof_log::Address;
use serde::Deserialize;
use std::collections::BTreeMap;
use std::io::{self, ErrorKind};
use std::path::{Path, PathBuf};

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct File {
    id: Option<usize>,
    timeout: Option<u64>,
    compare: Option<u64>,
    storage: Option<PathBuf>,
    password: Option<PathBuf>,
    certificates: Option<PathBuf>,
    replica: Vec<Replica>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Replica {
    name: Option<String>,
    #[serde(deserialize_with = "address")]
    peers: Address,
    #[serde(deserialize_with = "address")]
    clients: Address,
}

fn address<'de, D: serde::Deserializer<'de>>(from: D) -> Result<Address, D::Error> {
    String::deserialize(from)?.parse().map_err(serde::de::Error::custom)
}

/// Reads a UTF-8 file, without the byte-order mark that some editors on Windows put before the text.
///
/// # Errors
/// If the file cannot be read or has another encoding.
pub fn read_text(path: &Path) -> io::Result<String> {
    let bytes = std::fs::read(path)?;
    let invalid = |problem: &str| io::Error::new(ErrorKind::InvalidData, format!("{problem}; save it as UTF-8"));
    // Windows PowerShell writes UTF-16 when output is redirected to a file.
    if let [0xff, 0xfe, ..] | [0xfe, 0xff, ..] = bytes[..] {
        return Err(invalid("the file is encoded as UTF-16"));
    }
    let text = std::str::from_utf8(&bytes).map_err(|_| invalid("the file is not valid UTF-8"))?;
    Ok(text.strip_prefix('\u{feff}').unwrap_or(text).into())
}

/// The options that a file stands for, by their names. Folders and files are found from where it is.
///
/// # Errors
/// In words, with the line.
pub fn read(path: &Path) -> Result<BTreeMap<String, String>, String> {
    let text = read_text(path).map_err(|error| format!("{}: {error}", path.display()))?;
    let file: File = toml::from_str(&text).map_err(|error| {
        let line = error.span().map_or(1, |span| 1 + text[..span.start.min(text.len())].matches('\n').count());
        format!("{}:{line}: {}", path.display(), error.message().replace('\n', ", "))
    })?;
    let folder = path.parent().unwrap_or(Path::new(""));
    let place = |place: &PathBuf| folder.join(place).display().to_string();
    let list = |address: fn(&Replica) -> String| file.replica.iter().map(address).collect::<Vec<_>>().join(",");
    let options = [
        ("--id", file.id.map(|id| id.to_string())),
        ("--timeout", file.timeout.map(|timeout| timeout.to_string())),
        ("--compare", file.compare.map(|seconds| seconds.to_string())),
        ("--storage", file.storage.as_ref().map(place)),
        ("--password", file.password.as_ref().map(place)),
        ("--certificates", file.certificates.as_ref().map(place)),
        (
            "--peers",
            Some(list(|replica| replica.name.as_ref().map_or(String::new(), |name| format!("{name}=")) + &replica.peers.to_string())),
        ),
        ("--clients", Some(list(|replica| replica.clients.to_string()))),
    ];
    Ok(options.into_iter().filter_map(|(name, value)| Some((name.to_string(), value?))).collect())
}

#[cfg(test)]
mod tests {
    use super::*;

    const CLEAN: &str = "# A comment\nid = 0\npassword = \"password\"\n[[replica]]\npeers = \"127.0.0.1:1\"\nclients = \"127.0.0.1:2\"\n";

    fn with_file<T>(name: &str, bytes: &[u8], read: fn(&Path) -> T) -> T {
        let path = std::env::temp_dir().join(format!("heardof-config-{name}-{}", std::process::id()));
        std::fs::write(&path, bytes).expect("the file can be created");
        let result = read(&path);
        std::fs::remove_file(&path).expect("it exists");
        result
    }

    #[test]
    fn a_byte_order_mark_and_windows_line_ends_are_ignored() {
        let expected = with_file("windows", CLEAN.as_bytes(), read).expect("it is valid");
        for (mark, line_end) in [("\u{feff}", "\n"), ("", "\r\n"), ("\u{feff}", "\r\n")] {
            let text = format!("{mark}{}", CLEAN.replace('\n', line_end));
            assert_eq!(with_file("windows", text.as_bytes(), read).as_ref(), Ok(&expected), "{text:?}");
        }
    }

    #[test]
    fn a_byte_order_mark_is_no_part_of_the_text() {
        assert_eq!(with_file("text", "\u{feff}sesame\r\n".as_bytes(), read_text).expect("it is UTF-8"), "sesame\r\n");
    }

    #[test]
    fn a_file_in_utf_16_is_refused_with_the_cause() {
        for encode in [u16::to_le_bytes, u16::to_be_bytes] {
            let bytes: Vec<u8> = format!("\u{feff}{CLEAN}").encode_utf16().flat_map(encode).collect();
            let message = with_file("utf-16", &bytes, read).expect_err("it is not UTF-8");
            assert!(message.ends_with("the file is encoded as UTF-16; save it as UTF-8"), "{message}");
        }
    }
}
