//! What is known of a connection: its transaction, what it watches and waits for, and which parts
//! of a long command have gone.

use super::figures::{VERSION, client_info, info};
use super::{
    AGAIN, MAX_REQUEST, NEW, PART, Resp, SAYS, SEED, THREE, TOGETHER, UNTOUCHED, WAIT, WATCH_KEYS,
    WRONG_PASSWORD, put_bulk, put_request,
};
use crate::store::commands::{Command, CommandKind, Group, find, refusal};
use crate::store::parts::{HEAD, part};
use heardof_log::{MAX_COMMAND, ReplicaHandle, Wait, Wake};
use std::time::Duration;

/// What a connection has said so far.
#[derive(Clone, Debug, Default)]
pub struct Speaker {
    /// Requests since `MULTI`.
    together: Option<Together>,
    /// It has said the password.
    pub(super) known: bool,
    /// It speaks version 3.
    three: bool,
    watched: Vec<Watched>,
    /// How often it has asked, and was answered.
    asked: u64,
    answered: u64,
    /// How many commands are not answered.
    open: usize,
    /// What comes next has to wait until all are.
    holds: bool,
    /// It has sent a [marked](NEW) command.
    has_marked: bool,
    name: Vec<u8>,
    /// A long request that has not come completely.
    pub(super) gathered: Option<super::Gathered>,
    /// A long command that has not gone completely.
    parts: Option<Parts>,
    waits: Option<Waits>,
}

/// Keys that it watches.
#[derive(Clone, Debug)]
struct Watched {
    /// The number of the question for their digest, and the answer.
    question: u64,
    digest: Option<[u8; 8]>,
    keys: Vec<u8>,
}

/// What a transaction is made of so far.
#[derive(Clone, Debug, Default)]
struct Together {
    requests: Vec<u8>,
    /// One of them was none.
    spoilt: bool,
    /// One of them needs random numbers.
    random: bool,
}

#[derive(Clone, Debug)]
struct Parts {
    number: u64,
    command: Vec<u8>,
    from: usize,
}

/// A command that waits until there is something to take.
#[derive(Clone, Debug)]
struct Waits {
    command: Vec<u8>,
    keys: Vec<Vec<u8>>,
    time: Option<Duration>,
    /// It has been tried, and there was nothing.
    in_vain: bool,
}

impl Waits {
    fn new(name: &str, words: &[&[u8]], request: &[u8]) -> Option<Waits> {
        let (keys, time) = match (name, words) {
            ("BLMPOP" | "BZMPOP", [_, time, number, rest @ ..]) => {
                (rest.get(..std::str::from_utf8(number).ok()?.parse().ok()?)?, time)
            }
            ("BRPOPLPUSH" | "BLMOVE", [_, _, .., time]) => (&words[1..2], time),
            (_, [_, keys @ .., time]) => (keys, time),
            _ => return None,
        };
        let time = std::str::from_utf8(time)
            .ok()?
            .parse()
            .ok()
            .and_then(|time| Duration::try_from_secs_f64(time).ok())?;
        let keys = keys.iter().map(|key| key.to_vec()).collect();
        Some(Waits {
            command: request.to_vec(),
            keys,
            time: Some(time).filter(|time| !time.is_zero()),
            in_vain: false,
        })
    }
}

impl Speaker {
    /// Has a command executed, in parts if it is too long for one.
    #[inline]
    fn submit(&mut self, command: &[u8], replica: &mut dyn ReplicaHandle) {
        if command.len() > MAX_COMMAND {
            self.parts =
                Some(Parts { number: replica.random(), command: command.to_vec(), from: 0 });
            return self.send_parts(replica);
        }
        self.open += 1;
        replica.submit(command);
    }

    /// As many parts as there is room for.
    fn send_parts(&mut self, replica: &mut dyn ReplicaHandle) {
        while let Some(parts) = &mut self.parts
            && replica.room() > 0
        {
            let mut command = vec![PART];
            parts.from = part(
                parts.number,
                &parts.command,
                parts.from,
                MAX_COMMAND - HEAD - 1,
                &mut command,
            );
            if parts.from == parts.command.len() {
                self.parts = None;
            }
            self.open += 1;
            replica.submit(&command);
        }
    }

    pub(super) fn has_parts(&self) -> bool {
        self.parts.is_some()
    }

    /// Whether no request is taken now.
    pub(super) fn is_busy(&mut self, replica: &mut dyn ReplicaHandle) -> bool {
        self.holds = false;
        self.send_parts(replica);
        self.has_parts() || self.waits.is_some()
    }

    /// Whether a request has to wait; `None`: the connection ends.
    pub(super) fn has_to_wait(
        &mut self,
        words: &[&[u8]],
        replica: &mut dyn ReplicaHandle,
    ) -> Option<bool> {
        let Some(word) = words.first() else { return Some(false) };
        let is = |name: &str| word.eq_ignore_ascii_case(name.as_bytes());
        if is("QUIT") && self.open == 0 {
            replica.say(b"+OK\r\n");
            return None;
        }
        self.holds =
            is("QUIT") || is("EXEC") && self.watched.iter().any(|watched| watched.digest.is_none());
        Some(self.holds)
    }

    /// An answer that needs no command, in its place among the others.
    pub(super) fn says(&mut self, replica: &mut dyn ReplicaHandle, answer: &str) {
        self.submit(&[&[SAYS], answer.as_bytes(), b"\r\n"].concat(), replica);
    }

    fn says_bytes(&mut self, replica: &mut dyn ReplicaHandle, bytes: &[u8]) {
        let mut answer = vec![SAYS];
        put_bulk(&mut answer, bytes);
        self.submit(&answer, replica);
    }

    pub(super) fn request(
        &mut self,
        word: &[u8],
        words: &[&[u8]],
        request: &[u8],
        replica: &mut dyn ReplicaHandle,
    ) {
        // What is asked most often is not looked for.
        let is = |name: &str| word.eq_ignore_ascii_case(name.as_bytes());
        let is_plain = self.together.is_none() && !self.three && request.first() == Some(&b'*');
        if is_plain && (is("GET") || (is("SET") || is("INCR")) && self.has_marked) {
            return self.submit(request, replica);
        }
        let Some(command) = find(word).filter(|command| command.takes(words.len())) else {
            if let Some(together) = &mut self.together {
                together.spoilt = true;
            }
            return self.says(replica, &refusal(words).unwrap_or_default());
        };
        if command.name == "INFO" {
            // The store appends the section on keys, in the order of the commands.
            let text = info(replica);
            let words = [b"INFO", text.as_bytes()];
            return self.execute_or_queue(command, &words, b"", replica);
        }

        if command.group == Group::Connection {
            self.of_connection(command.name, words, replica);
        } else {
            self.execute_or_queue(command, words, request, replica);
        }
    }

    /// `request` has the words as the client has sent them, and is empty if they are rewritten.
    fn execute_or_queue(
        &mut self,
        command: &Command,
        words: &[&[u8]],
        request: &[u8],
        replica: &mut dyn ReplicaHandle,
    ) {
        let length = || request.len().max(words.iter().map(|word| word.len()).sum());
        match &mut self.together {
            None => self.execute(command, words, request, replica),
            Some(together) if together.requests.len() + length() + 16 > MAX_REQUEST => {
                together.spoilt = true;
                self.says(replica, &format!("-ERR a transaction may have {MAX_REQUEST} bytes"));
            }
            Some(together) => {
                put_request(&mut together.requests, words);
                together.random |= command.kind == CommandKind::Random;
                self.says(replica, "+QUEUED");
            }
        }
    }

    fn execute(
        &mut self,
        command: &Command,
        words: &[&[u8]],
        request: &[u8],
        replica: &mut dyn ReplicaHandle,
    ) {
        // A replica of 0.1.7 restricts its clients to the commands of 0.1.0 while the log has
        // writes but no mark. So the first write of a connection is marked, whatever it is.
        let is_marked =
            command.kind.is_marked() || command.kind != CommandKind::Reads && !self.has_marked;
        if request.first() == Some(&b'*')
            && !self.three
            && !is_marked
            && command.kind != CommandKind::Random
        {
            return self.submit(request, replica);
        }
        let mut whole = self.head(command.kind == CommandKind::Random, is_marked, replica);
        put_request(&mut whole, words);
        if command.kind == CommandKind::Waits {
            self.waits = Waits::new(command.name, words, &whole);
        }
        self.submit(&whole, replica);
    }

    /// What comes before a command.
    fn head(&mut self, random: bool, is_marked: bool, replica: &mut dyn ReplicaHandle) -> Vec<u8> {
        let mut head = if self.three { vec![THREE] } else { vec![] };
        if random {
            head.push(SEED);
            head.extend_from_slice(&replica.random().max(1).to_le_bytes());
        }
        head.extend(is_marked.then_some(NEW));
        self.has_marked |= is_marked;
        head
    }

    fn of_connection(&mut self, name: &str, words: &[&[u8]], replica: &mut dyn ReplicaHandle) {
        match (name, self.together.is_some()) {
            ("MULTI", false) => {
                self.together = Some(Together::default());
                self.says(replica, "+OK");
            }
            ("MULTI", true) => self.says(replica, "-ERR MULTI calls can not be nested"),
            ("EXEC", false) => self.says(replica, "-ERR EXEC without MULTI"),
            ("EXEC", true) => self.exec(replica),
            ("DISCARD", false) => self.says(replica, "-ERR DISCARD without MULTI"),
            ("DISCARD", true) => {
                (self.together, self.watched) = (None, vec![]);
                self.says(replica, "+OK");
            }
            ("WATCH", true) => self.says(replica, "-ERR WATCH inside MULTI is not allowed"),
            ("WATCH", false) => {
                let mut keys = vec![];
                put_request(&mut keys, &words[1..]);
                self.asked += 1;
                self.submit(&[&[WATCH_KEYS], &keys[..]].concat(), replica);
                self.watched.push(Watched { question: self.asked, digest: None, keys });
            }
            ("UNWATCH", false) => {
                self.watched.clear();
                self.says(replica, "+OK");
            }
            ("RESET", _) => {
                (self.together, self.watched, self.three, self.known) =
                    (None, vec![], false, false);
                self.name.clear();
                self.says(replica, "+RESET");
            }
            ("UNWATCH", true) => {
                // It would come too late to change anything.
                if let Some(together) = &mut self.together {
                    put_request(&mut together.requests, &[b"ECHO", b"OK"]);
                }
                self.says(replica, "+QUEUED");
            }
            (_, true) => {
                if let Some(together) = &mut self.together {
                    together.spoilt = true;
                }
                self.says(replica, &format!("-ERR {name} is not allowed in transactions"));
            }
            (_, false) => self.client(&words[1..], replica),
        }
    }

    /// Has what came since `MULTI` done.
    fn exec(&mut self, replica: &mut dyn ReplicaHandle) {
        let (together, watched) =
            (self.together.take().unwrap_or_default(), std::mem::take(&mut self.watched));
        if together.spoilt {
            return self
                .says(replica, "-EXECABORT Transaction discarded because of previous errors.");
        }
        let mut command = self.head(together.random, true, replica);
        command.push(TOGETHER);
        for Watched { digest, keys, .. } in &watched {
            command.push(UNTOUCHED);
            command.extend_from_slice(&digest.unwrap_or_default());
            command.extend_from_slice(keys);
        }
        command.extend_from_slice(&together.requests);
        self.submit(&command, replica);
    }

    #[inline]
    pub(super) fn answer(&mut self, answer: &[u8], out: &mut Vec<u8>) {
        self.open = self.open.saturating_sub(1);
        match answer {
            [PART] => {}
            [WAIT] => {
                if let Some(waits) = &mut self.waits {
                    waits.in_vain = true;
                }
            }
            [WATCH_KEYS, digest @ ..] => {
                self.answered += 1;
                let watched =
                    self.watched.iter_mut().find(|watched| watched.question == self.answered);
                watched.into_iter().for_each(|watched| watched.digest = digest.try_into().ok());
                out.extend_from_slice(b"+OK\r\n");
            }
            _ => {
                if self.open == 0 {
                    self.waits = None;
                }
                out.extend_from_slice(answer);
            }
        }
    }

    pub(super) fn waits(&self) -> Option<Wait<'_>> {
        match &self.waits {
            Some(waits) if waits.in_vain => Some(Wait {
                names: waits.keys.iter().map(Vec::as_slice).collect(),
                time: waits.time,
            }),
            _ => (self.holds && self.open > 0).then(Wait::default),
        }
    }

    pub(super) fn wake(&mut self, why: Wake, replica: &mut dyn ReplicaHandle) {
        let Some(waits) = self.waits.as_mut().filter(|waits| waits.in_vain) else { return };
        match why {
            Wake::Ready => {
                waits.in_vain = false;
                let command = [&[AGAIN], &waits.command[..]].concat();
                self.submit(&command, replica);
            }
            Wake::Over => {
                self.waits = None;
                replica.say(if self.three { b"_\r\n" } else { b"*-1\r\n" });
            }
            Wake::Refused => {
                self.waits = None;
                replica.say(b"-UNBLOCKED client unblocked via CLIENT UNBLOCK\r\n");
            }
        }
    }

    /// `HELLO version AUTH user password SETNAME name`, all of it optional.
    pub(super) fn hello(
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
                    self.known = protocol.is_right(Some(user), said);
                    if !self.known {
                        return self.says(replica, WRONG_PASSWORD);
                    }
                    more
                }
                [said, more @ ..] if word.eq_ignore_ascii_case(b"SETNAME") => {
                    name = Some(said.to_vec());
                    more
                }
                _ => return self.says(replica, "-ERR syntax error in HELLO"),
            };
        }
        if !protocol.0.is_empty() && !self.known {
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
    fn client(&mut self, words: &[&[u8]], replica: &mut dyn ReplicaHandle) {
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
