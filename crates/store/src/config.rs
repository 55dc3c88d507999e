//! The configuration file: what the command line says, for all replicas in one place. `deploy/heardof-store.toml` is an example.

use heardof_log::Address;
use serde::Deserialize;
use std::collections::BTreeMap;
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

/// The options that a file stands for, by their names. Folders and files are found from where it is.
///
/// # Errors
/// In words, with the line.
pub fn read(path: &Path) -> Result<BTreeMap<String, String>, String> {
    let text = std::fs::read_to_string(path).map_err(|error| format!("{}: {error}", path.display()))?;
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
