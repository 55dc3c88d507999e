//! The configuration file: what the command line says, for all replicas in one place. `deploy/heardof-store.toml` is an example.

use serde::Deserialize;
use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::path::{Path, PathBuf};

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct File {
    id: Option<usize>,
    timeout: Option<u64>,
    storage: Option<PathBuf>,
    password: Option<PathBuf>,
    certificates: Option<PathBuf>,
    replica: Vec<Replica>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Replica {
    peers: SocketAddr,
    clients: SocketAddr,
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
    let list = |address: fn(&Replica) -> SocketAddr| file.replica.iter().map(|r| address(r).to_string()).collect::<Vec<_>>().join(",");
    let options = [
        ("--id", file.id.map(|id| id.to_string())),
        ("--timeout", file.timeout.map(|timeout| timeout.to_string())),
        ("--storage", file.storage.as_ref().map(place)),
        ("--password", file.password.as_ref().map(place)),
        ("--certificates", file.certificates.as_ref().map(place)),
        ("--peers", Some(list(|replica| replica.peers))),
        ("--clients", Some(list(|replica| replica.clients))),
    ];
    Ok(options.into_iter().filter_map(|(name, value)| Some((name.to_string(), value?))).collect())
}
