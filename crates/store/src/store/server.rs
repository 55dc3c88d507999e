//! What clients ask about the server and not about keys.

use super::commands::COMMANDS;
use super::numbers::is;
use super::pattern::is_like;
use super::reply::Reply;
use super::{Answer, Store, WORDS, integer};

/// Settings of Redis that cannot matter to clients, as they only say how values lie in memory: each
/// may be set to any number.
const LAYOUT: [(&[u8], &[u8]); 12] = [
    (b"hash-max-listpack-entries", b"512"),
    (b"hash-max-listpack-value", b"64"),
    (b"hash-max-ziplist-entries", b"512"),
    (b"hash-max-ziplist-value", b"64"),
    (b"list-compress-depth", b"0"),
    (b"list-max-listpack-size", b"-2"),
    (b"list-max-ziplist-size", b"-2"),
    (b"set-max-intset-entries", b"512"),
    (b"zset-max-listpack-entries", b"128"),
    (b"zset-max-listpack-value", b"64"),
    (b"zset-max-ziplist-entries", b"128"),
    (b"zset-max-ziplist-value", b"64"),
];

/// Settings that are as they are: how long a text may be, and that nothing is ever evicted. Tools
/// want to know whether it writes to a disk as Redis does.
const FIXED: [(&[u8], &[u8]); 5] = [
    (b"appendonly", b""),
    (b"databases", b"1"),
    (b"maxmemory-policy", b"noeviction"),
    (b"proto-max-bulk-len", b"536870912"),
    (b"save", b""),
];

pub(super) fn request(store: &Store, name: &str, words: &[&[u8]], out: &mut Reply<'_>) -> Answer {
    match (name, words) {
        ("PING", []) => out.line("+PONG"),
        ("PING" | "ECHO", [text]) => out.bulk(text),
        ("TIME", []) => {
            let time = store.now.saturating_sub_signed(store.clock_offset);
            out.list(2);
            out.bulk((time / 1000).to_string().as_bytes());
            out.bulk((time % 1000 * 1000).to_string().as_bytes());
        }
        // The connection has put the other sections into the request.
        ("INFO", [sections]) => out.bulk(&[sections, store.keyspace_section().as_bytes()].concat()),
        ("SELECT", [number]) => match integer(number)? {
            0 => out.ok(),
            _ => return Err("-ERR DB index is out of range\r\n"),
        },
        ("CONFIG", [what, names @ ..]) if is(what, "GET") && !names.is_empty() => {
            let limit = store.limit_bytes().to_string();
            let all =
                LAYOUT.into_iter().chain(FIXED).chain([(&b"maxmemory"[..], limit.as_bytes())]);
            let found: Vec<_> = all
                .filter(|(name, _)| {
                    names.iter().any(|said| is_like(&said.to_ascii_lowercase(), name))
                })
                .collect();
            out.map(found.len());
            for (name, value) in found {
                out.bulk(name);
                out.bulk(value);
            }
        }
        ("CONFIG", [what, pairs @ ..])
            if is(what, "SET") && !pairs.is_empty() && pairs.len().is_multiple_of(2) =>
        {
            let is_layout = |pair: &[&[u8]]| {
                LAYOUT.iter().any(|(name, _)| name.eq_ignore_ascii_case(pair[0]))
                    && integer(pair[1]).is_ok()
            };
            let is_so = |pair: &[&[u8]]| {
                FIXED
                    .iter()
                    .any(|(name, value)| name.eq_ignore_ascii_case(pair[0]) && *value == pair[1])
            };
            // Otherwise the connection has turned it into a write.
            if pairs.chunks(2).any(|pair| is(pair[0], "maxmemory")) {
                return Err("-ERR CONFIG SET failed: set maxmemory alone and outside of a \
                            transaction, to a size such as 4gb\r\n");
            }
            if !pairs.chunks(2).all(|pair| is_layout(pair) || is_so(pair)) {
                return Err("-ERR CONFIG SET failed: the store has no such setting, or it cannot \
                            be changed\r\n");
            }
            out.ok();
        }
        // Another way to say how lists lie in memory.
        ("DEBUG", [what, _]) if is(what, "QUICKLIST-PACKED-THRESHOLD") => out.ok(),
        ("COMMAND", []) => out.list(0),
        ("COMMAND", [what, ..]) if is(what, "DOCS") => out.map(0),
        ("COMMAND", [what]) if is(what, "COUNT") => out.count(COMMANDS.len()),
        ("COMMAND", [what]) if is(what, "LIST") => {
            out.all(COMMANDS.iter().map(|command| command.name.to_lowercase()))
        }
        ("CONFIG" | "COMMAND" | "DEBUG", [what, ..]) => {
            let what =
                String::from_utf8_lossy(&what[..what.len().min(64)]).replace(['\r', '\n'], " ");
            out.line(&format!(
                "-ERR unknown subcommand, or a wrong number of arguments, for '{what}'"
            ));
        }
        // What concerns a connection cannot come from a transaction.
        _ if name != "PING" => return Err("-ERR '@' is not allowed in transactions\r\n"),
        _ => return Err(WORDS),
    }
    Ok(())
}

impl Store {
    /// The last section of `INFO`. As in Redis, an empty database has no line.
    pub(crate) fn keyspace_section(&self) -> String {
        match self.keys.counts() {
            (0, _) => "# Keyspace\r\n".into(),
            (keys, expires) => {
                format!("# Keyspace\r\ndb0:keys={keys},expires={expires},avg_ttl=0\r\n")
            }
        }
    }
}
