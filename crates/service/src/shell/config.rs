//! The configuration file: what the command line says, for all replicas in one place.
//! `crates/store/deploy/heardof-store.toml` is an example.

use super::error::Error;
use super::settings::Settings;
use super::text_file::read_text;
use heardof_log::Address;
use serde::Deserialize;
use serde::de::{self, DeserializeOwned, Unexpected, Visitor};
use std::fmt;
use std::path::{Path, PathBuf};

/// Reads the file. Paths in it are relative to its folder.
pub(crate) fn read(path: &Path, has_http: bool) -> Result<Settings, Error> {
    if !has_http {
        return Ok(parse(path)?.settings(path, Replica::clone));
    }

    let file: File<HttpReplica> = parse(path)?;
    let entries = file.replica.iter().map(|replica| Some(replica.http.as_ref()?.to_string()));
    // An entry that is left out matters only to its own replica.
    let entries = Vec::from_iter(entries.map(Option::unwrap_or_default));
    let http = Some(entries.join(","));
    Ok(Settings { http, ..file.settings(path, HttpReplica::without_http) })
}

fn parse<R: DeserializeOwned>(path: &Path) -> Result<File<R>, Error> {
    let text = read_text(path).map_err(|source| Error::ReadConfig { path: path.into(), source })?;
    toml::from_str(&text).map_err(|error| {
        let line = error
            .span()
            .map_or(1, |span| 1 + text[..span.start.min(text.len())].matches('\n').count());
        Error::ParseConfig { path: path.into(), line, problem: error.message().replace('\n', ", ") }
    })
}

impl<R> File<R> {
    fn settings(self, path: &Path, replica: fn(&R) -> Replica) -> Settings {
        let replicas = Vec::from_iter(self.replica.iter().map(replica));
        let folder = path.parent().unwrap_or(Path::new(""));
        let resolve = |relative: PathBuf| folder.join(relative).display().to_string();
        let list = |entry: fn(&Replica) -> String| {
            replicas.iter().map(entry).collect::<Vec<_>>().join(",")
        };
        Settings {
            id: self.id.map(|id| id.to_string()),
            peers: Some(list(|replica| {
                replica.name.as_ref().map_or(String::new(), |name| format!("{name}="))
                    + &replica.peers.to_string()
            })),
            clients: Some(list(|replica| replica.clients.to_string())),
            listen_peers: self.listen_peers.map(|address| address.to_string()),
            listen_clients: self.listen_clients.map(|address| address.to_string()),
            storage: self.storage.map(resolve),
            password: self.password.map(resolve),
            certificates: self.certificates.map(resolve),
            timeout: self.timeout,
            compare: self.compare,
            transfer_share: self.transfer_share.map(|percent| percent.to_string()),
            operators: self.operators.map(|names| names.join(",")),
            hold_formats: self.hold_formats,
            http: None,
        }
    }
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct File<R> {
    id: Option<usize>,
    #[serde(default, deserialize_with = "time")]
    timeout: Option<String>,
    #[serde(default, deserialize_with = "time")]
    compare: Option<String>,
    #[serde(default, deserialize_with = "optional_address")]
    listen_peers: Option<Address>,
    #[serde(default, deserialize_with = "optional_address")]
    listen_clients: Option<Address>,
    storage: Option<PathBuf>,
    password: Option<PathBuf>,
    certificates: Option<PathBuf>,
    transfer_share: Option<u64>,
    operators: Option<Vec<String>>,
    hold_formats: Option<String>,
    replica: Vec<R>,
}

#[derive(Clone, Deserialize)]
#[serde(deny_unknown_fields)]
struct Replica {
    name: Option<String>,
    #[serde(deserialize_with = "address")]
    peers: Address,
    #[serde(deserialize_with = "address")]
    clients: Address,
}

/// The entry of a program that serves HTTP. A flattened [`Replica`] would accept unknown keys.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct HttpReplica {
    name: Option<String>,
    #[serde(deserialize_with = "address")]
    peers: Address,
    #[serde(deserialize_with = "address")]
    clients: Address,
    #[serde(default, deserialize_with = "optional_address")]
    http: Option<Address>,
}

impl HttpReplica {
    fn without_http(&self) -> Replica {
        Replica {
            name: self.name.clone(),
            peers: self.peers.clone(),
            clients: self.clients.clone(),
        }
    }
}

fn address<'de, D: serde::Deserializer<'de>>(from: D) -> Result<Address, D::Error> {
    String::deserialize(from)?.parse().map_err(de::Error::custom)
}

fn optional_address<'de, D: serde::Deserializer<'de>>(
    from: D,
) -> Result<Option<Address>, D::Error> {
    address(from).map(Some)
}

/// A number or a string such as "2s", in the form of the command line.
fn time<'de, D: serde::Deserializer<'de>>(from: D) -> Result<Option<String>, D::Error> {
    from.deserialize_any(TimeVisitor).map(Some)
}

struct TimeVisitor;

impl Visitor<'_> for TimeVisitor {
    type Value = String;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("u64, or a time such as \"200ms\" or \"5m\"")
    }

    fn visit_u64<E: de::Error>(self, number: u64) -> Result<String, E> {
        Ok(number.to_string())
    }

    fn visit_i64<E: de::Error>(self, number: i64) -> Result<String, E> {
        if number < 0 {
            Err(E::invalid_value(Unexpected::Signed(number), &self))
        } else {
            Ok(number.to_string())
        }
    }

    fn visit_str<E: de::Error>(self, text: &str) -> Result<String, E> {
        humantime::parse_duration(text)
            .map(|_| text.into())
            .map_err(|_| E::invalid_type(Unexpected::Str(text), &self))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const CLEAN: &str = "# A comment\nid = 0\npassword = \"password\"\n[[replica]]\npeers = \
                         \"127.0.0.1:1\"\nclients = \"127.0.0.1:2\"\n";

    fn read(path: &Path) -> Result<Settings, Error> {
        super::read(path, false)
    }

    fn with_file<T>(name: &str, bytes: &[u8], read: fn(&Path) -> T) -> T {
        let path =
            std::env::temp_dir().join(format!("heardof-config-{name}-{}", std::process::id()));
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
            assert_eq!(
                with_file("windows", text.as_bytes(), read).expect("it is valid"),
                expected,
                "{text:?}"
            );
        }
    }

    #[test]
    fn only_a_program_with_http_has_that_key() {
        let text = format!("{CLEAN}http = \"127.0.0.1:3\"\n");
        let settings = with_file("http", text.as_bytes(), |path| super::read(path, true));
        assert_eq!(settings.expect("it is valid").http.as_deref(), Some("127.0.0.1:3"));

        let error = with_file("http", text.as_bytes(), read).expect_err("the key is unknown");
        assert!(error.to_string().contains(":7: unknown field `http`"), "{error}");
    }

    #[test]
    fn a_time_is_a_number_or_has_a_unit() {
        let timeout = |value: &str| {
            with_file("time", format!("timeout = {value}\n{CLEAN}").as_bytes(), read).ok()?.timeout
        };
        assert_eq!(["70", "\"2s\""].map(timeout), [Some("70".into()), Some("2s".into())]);
        assert_eq!(["-1", "1.5", "\"70\"", "\"long\""].map(timeout), [None, None, None, None]);
    }

    #[test]
    fn a_byte_order_mark_is_no_part_of_the_text() {
        assert_eq!(
            with_file("text", "\u{feff}sesame\r\n".as_bytes(), read_text).expect("it is UTF-8"),
            "sesame\r\n"
        );
    }

    #[test]
    fn utf_16_is_read_and_other_encodings_are_refused() {
        for encode in [u16::to_le_bytes, u16::to_be_bytes] {
            let bytes: Vec<u8> =
                format!("\u{feff}{CLEAN}").encode_utf16().flat_map(encode).collect();
            assert_eq!(with_file("utf-16", &bytes, read_text).expect("it has a mark"), CLEAN);
        }
        let error = with_file("latin-1", b"s\xe9same", read_text).expect_err("it is not UTF-8");
        assert!(error.to_string().ends_with("save it as UTF-8"), "{error}");
    }
}
