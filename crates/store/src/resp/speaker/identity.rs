//! The commands about a connection itself, such as `HELLO 3` and `CLIENT SETNAME till`.

use super::Speaker;
use crate::encoding::put_bulk;
use crate::resp::figures::{VERSION, client_info};
use crate::resp::{NO_NOTIFICATIONS, Resp, WRONG_PASSWORD};
use heardof_log::{ReplicaHandle, Wake};

const MAX_NAME_BYTES: usize = 1024;
const LONG_NAME: &str = "-ERR a client name may have 1024 bytes";

impl Speaker {
    /// `HELLO version AUTH user password SETNAME name`, all of it optional.
    pub(in crate::resp) fn hello(
        &mut self,
        options: &[&[u8]],
        protocol: &Resp,
        replica: &mut dyn ReplicaHandle,
    ) {
        let (version, mut rest) = options
            .split_first()
            .map_or((if self.three { &b"3"[..] } else { b"2" }, options), |(v, rest)| (*v, rest));
        if !matches!(version, b"2" | b"3") {
            return self.says(replica, "-NOPROTO unsupported protocol version");
        }
        let mut name = None;
        while let Some((word, more)) = rest.split_first() {
            rest = match more {
                [user, said, more @ ..] if word.eq_ignore_ascii_case(b"AUTH") => {
                    self.authenticate(protocol.is_right(Some(user), said));
                    if !self.known {
                        return self.says(replica, WRONG_PASSWORD);
                    }
                    more
                }
                [said, more @ ..] if word.eq_ignore_ascii_case(b"SETNAME") => {
                    if said.len() > MAX_NAME_BYTES {
                        return self.says(replica, LONG_NAME);
                    }
                    name = Some(said.to_vec());
                    more
                }
                _ => return self.says(replica, "-ERR syntax error in HELLO"),
            };
        }
        if !protocol.is_known(self) {
            return self.says(
                replica,
                "-NOAUTH HELLO must say AUTH with the user's name and the password",
            );
        }
        self.name = name.unwrap_or_else(|| std::mem::take(&mut self.name));
        self.three = version == b"3";
        let mut text = if self.three { b"%7\r\n".to_vec() } else { b"*14\r\n".to_vec() };
        for (name, value) in
            [("server", "redis"), ("version", VERSION), ("mode", "standalone"), ("role", "master")]
        {
            put_bulk(&mut text, name.as_bytes());
            put_bulk(&mut text, value.as_bytes());
        }
        text.extend_from_slice(
            format!("$5\r\nproto\r\n:{}\r\n", if self.three { 3 } else { 2 }).as_bytes(),
        );
        text.extend_from_slice(
            format!("$2\r\nid\r\n:{}\r\n$7\r\nmodules\r\n*0", replica.client()).as_bytes(),
        );
        self.says(replica, &String::from_utf8_lossy(&text));
    }

    /// `CLIENT`: what has no effect here is refused.
    pub(super) fn client(&mut self, words: &[&[u8]], replica: &mut dyn ReplicaHandle) {
        let word = |at: usize| {
            words
                .get(at)
                .map(|word| String::from_utf8_lossy(word).to_ascii_uppercase())
                .unwrap_or_default()
        };
        let number = words.get(1).and_then(|id| std::str::from_utf8(id).ok()?.parse::<u64>().ok());
        match (&*word(0), &*word(1), words.len()) {
            ("ID", _, 1) => {
                let id = replica.client();
                self.says(replica, &format!(":{id}"));
            }
            ("INFO", _, 1) => {
                let text =
                    client_info(replica.client(), &self.name, if self.three { 3 } else { 2 });
                self.says_bytes(replica, text.as_bytes());
            }
            ("GETNAME", _, 1) if self.name.is_empty() => {
                self.says(replica, if self.three { "_" } else { "$-1" })
            }
            ("GETNAME", _, 1) => {
                let name = self.name.clone();
                self.says_bytes(replica, &name);
            }
            ("SETNAME", _, 2) if words[1].len() > MAX_NAME_BYTES => self.says(replica, LONG_NAME),
            ("SETNAME", _, 2) if words[1].iter().all(u8::is_ascii_graphic) => {
                self.name = words[1].to_vec();
                self.says(replica, "+OK");
            }
            ("SETNAME", _, 2) => self.says(
                replica,
                "-ERR Client names cannot contain spaces, newlines or special characters.",
            ),
            // SETINFO only describes the client; nothing is ever evicted or tracked; and replies
            // are always on.
            ("SETINFO", _, 3)
            | ("NO-EVICT", "ON" | "OFF", 2)
            | ("TRACKING", "OFF", 2)
            | ("REPLY", "ON", 2) => self.says(replica, "+OK"),
            ("MAINT_NOTIFICATIONS", ..) => self.says(replica, NO_NOTIFICATIONS),
            ("TRACKING", ..) => self.says(
                replica,
                "-ERR CLIENT TRACKING: the store does not tell clients which keys have changed",
            ),
            ("UNBLOCK", _, 2 | 3) => match (number, &*word(2)) {
                (Some(client), how @ ("" | "TIMEOUT" | "ERROR")) => {
                    let was = replica
                        .unblock(client, if how == "ERROR" { Wake::Refused } else { Wake::Over });
                    self.says(replica, if was { ":1" } else { ":0" });
                }
                (None, _) => self.says(replica, "-ERR value is not an integer or out of range"),
                _ => self.says(replica, "-ERR CLIENT UNBLOCK reason should be TIMEOUT or ERROR"),
            },
            (name, ..) => {
                let name: String =
                    name.chars().filter(|character| !character.is_control()).take(64).collect();
                self.says(
                    replica,
                    &format!(
                        "-ERR unknown subcommand, or a wrong number of arguments, for 'client \
                         {name}'"
                    ),
                );
            }
        }
    }
}
