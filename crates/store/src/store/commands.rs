//! Which commands there are, and how many words each has.

/// Which part of the store answers a command.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Group {
    Strings,
    Bits,
    Keys,
    Hashes,
    Lists,
    Sets,
    Sorted,
    Locks,
    Server,
    /// What concerns the connection alone: it never comes to the store.
    Connection,
}

/// What is special about a command.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum CommandKind {
    /// It may change something.
    Writes,
    /// The same, and in logs of release 0.1.0, which do not [mark](crate::encoding::NEW) it, it
    /// did that in another way.
    Changed,
    /// The same, and there it was unknown.
    New,
    /// It changes nothing, whatever the state: it needs no place in the log.
    Reads,
    /// Its answer depends on random numbers, too.
    Random,
    /// It waits until there is something to take. New, too.
    Waits,
}

impl CommandKind {
    /// Whether the log says that it is meant as it is now.
    pub(crate) fn is_marked(self) -> bool {
        matches!(self, CommandKind::Changed | CommandKind::New | CommandKind::Waits)
    }
}

/// What bounds the memory that a command needs. The [forecast](super::forecast) has the amounts.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Default)]
pub(crate) enum Growth {
    /// It adds at most a deadline, so a full store executes it.
    #[default]
    None,
    /// The length of the request.
    Request,
    /// A size that the request states, such as an offset.
    Stated,
    /// The values that it copies or combines.
    Sources,
}

/// A command.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct Command {
    pub(crate) name: &'static str,
    /// How many words a request has, the name included; negative: at least so many.
    pub(crate) words: i8,
    pub(crate) group: Group,
    pub(crate) kind: CommandKind,
    pub(crate) growth: Growth,
}

impl Command {
    /// Whether it changes nothing, whatever the state.
    pub(crate) fn is_read(&self) -> bool {
        self.kind == CommandKind::Reads || self.kind == CommandKind::Random && self.name != "SPOP"
    }

    pub(crate) fn takes(&self, words: usize) -> bool {
        if self.words < 0 {
            words >= usize::from(self.words.unsigned_abs())
        } else {
            words == usize::from(self.words.unsigned_abs())
        }
    }
}

/// The command with this name, in capitals or not.
pub(crate) fn find(name: &[u8]) -> Option<&'static Command> {
    let mut upper = [0; 20];
    let upper = upper.get_mut(..name.len())?;
    upper.copy_from_slice(name);
    upper.make_ascii_uppercase();
    COMMANDS
        .binary_search_by(|command| command.name.as_bytes().cmp(upper))
        .ok()
        .map(|at| &COMMANDS[at])
}

/// The commands for scripts. The locks of client libraries, such as redis-py's, release with one.
const SCRIPTING: [&str; 8] =
    ["EVAL", "EVAL_RO", "EVALSHA", "EVALSHA_RO", "FCALL", "FCALL_RO", "FUNCTION", "SCRIPT"];

/// What a request with a wrong name or a wrong number of words is told.
pub(crate) fn refusal(words: &[&[u8]]) -> Option<String> {
    let (name, arguments) = words.split_first()?;
    let shown = |word: &[u8]| {
        String::from_utf8_lossy(&word[..word.len().min(128)]).replace(['\r', '\n'], " ")
    };
    match find(name) {
        Some(command) if command.takes(words.len()) => None,
        Some(command) => Some(format!(
            "-ERR wrong number of arguments for '{}' command",
            command.name.to_lowercase()
        )),
        None if SCRIPTING.iter().any(|known| name.eq_ignore_ascii_case(known.as_bytes())) => {
            Some(format!(
                "-ERR unknown command '{}': the store runs no scripts, so a lock of a client \
                 library cannot be released; use LEASE, LOCK and UNLOCK: see `heardof manual \
                 store-redis`",
                shown(name)
            ))
        }
        None => {
            let arguments: String =
                arguments.iter().take(8).map(|word| format!("'{}' ", shown(word))).collect();
            Some(format!(
                "-ERR unknown command '{}', with args beginning with: {arguments}",
                shown(name)
            ))
        }
    }
}

macro_rules! commands {
    ($($group:ident $kind:ident $growth:ident: $($name:literal $words:literal),+;)+) => {
        &[$($(Command { name: $name, words: $words, group: Group::$group, kind: CommandKind::$kind, growth: Growth::$growth }),+),+]
    };
}

const fn is_before(a: &[u8], b: &[u8]) -> bool {
    let mut k = 0;
    while k < a.len() && k < b.len() {
        if a[k] != b[k] {
            return a[k] < b[k];
        }
        k += 1;
    }
    a.len() < b.len()
}

const fn sorted<const N: usize>(all: &[Command]) -> [Command; N] {
    let mut sorted = [all[0]; N];
    let mut k = 0;
    while k < N {
        let mut at = k;
        while at > 0 && is_before(all[k].name.as_bytes(), sorted[at - 1].name.as_bytes()) {
            sorted[at] = sorted[at - 1];
            at -= 1;
        }
        sorted[at] = all[k];
        k += 1;
    }
    sorted
}

const BY_GROUP: &[Command] = commands! {
    Strings Reads None: "GET" 2, "MGET" -2, "STRLEN" 2, "GETRANGE" 4, "SUBSTR" 4, "LCS" -3;
    Strings Writes None: "GETDEL" 2, "GETEX" -2;
    Strings Writes Request: "SET" -3, "SETEX" 4, "PSETEX" 4, "SETNX" 3, "GETSET" 3, "MSET" -3,
        "MSETNX" -3, "INCR" 2, "DECR" 2, "INCRBY" 3, "DECRBY" 3, "APPEND" 3;
    Strings Writes Stated: "SETRANGE" 4;
    Strings Changed Request: "INCRBYFLOAT" 3;
    Bits Reads None: "GETBIT" 3, "BITCOUNT" -2, "BITPOS" -3, "BITFIELD_RO" -2;
    Bits New Stated: "SETBIT" 4, "BITFIELD" -2;
    Bits New Sources: "BITOP" -4;
    Keys Reads None: "EXISTS" -2, "TOUCH" -2, "TYPE" 2, "TTL" 2, "PTTL" 2, "EXPIRETIME" 2,
        "PEXPIRETIME" 2, "DBSIZE" 1, "KEYS" 2, "SCAN" -2, "MEMORY" -2, "OBJECT" -2, "DUMP" 2;
    Keys Reads Sources: "SORT_RO" -2;
    Keys Random None: "RANDOMKEY" 1;
    Keys Writes None: "PERSIST" 2, "DEL" -2, "UNLINK" -2, "FLUSHALL" -1, "FLUSHDB" -1;
    Keys Writes Request: "RENAME" 3, "RENAMENX" 3;
    Keys Changed None: "EXPIRE" -3, "PEXPIRE" -3, "EXPIREAT" -3, "PEXPIREAT" -3;
    Keys New Stated: "RESTORE" -4;
    Keys New Sources: "COPY" -3, "SORT" -2;
    Hashes Reads None: "HGET" 3, "HMGET" -3, "HLEN" 2, "HEXISTS" 3, "HSTRLEN" 3, "HGETALL" 2,
        "HKEYS" 2, "HVALS" 2, "HSCAN" -3;
    Hashes Random None: "HRANDFIELD" -2;
    Hashes Writes None: "HDEL" -3;
    Hashes Writes Request: "HSET" -4, "HMSET" -4, "HSETNX" 4, "HINCRBY" 4;
    Hashes Changed Request: "HINCRBYFLOAT" 4;
    Lists Reads None: "LLEN" 2, "LINDEX" 3, "LRANGE" 4, "LPOS" -3;
    Lists Writes None: "LPOP" -2, "RPOP" -2, "LTRIM" 4, "LREM" 4;
    Lists Writes Request: "LPUSH" -3, "RPUSH" -3, "LPUSHX" -3, "RPUSHX" -3, "LSET" 4, "LINSERT" 5,
        "RPOPLPUSH" 3, "LMOVE" 5;
    Lists New None: "LMPOP" -4;
    Lists Waits None: "BLPOP" -3, "BRPOP" -3, "BLMPOP" -5;
    Lists Waits Request: "BRPOPLPUSH" 4, "BLMOVE" 6;
    Sets Reads None: "SCARD" 2, "SISMEMBER" 3, "SMISMEMBER" -3, "SMEMBERS" 2, "SINTERCARD" -3,
        "SSCAN" -3;
    Sets Reads Sources: "SINTER" -2, "SUNION" -2, "SDIFF" -2;
    Sets Random None: "SPOP" -2, "SRANDMEMBER" -2;
    Sets Writes None: "SREM" -3;
    Sets Writes Request: "SADD" -3, "SMOVE" 4;
    Sets Writes Sources: "SINTERSTORE" -3, "SUNIONSTORE" -3, "SDIFFSTORE" -3;
    Sorted Reads None: "ZCARD" 2, "ZSCORE" 3, "ZMSCORE" -3, "ZCOUNT" 4, "ZLEXCOUNT" 4, "ZRANK" 3,
        "ZREVRANK" 3, "ZRANGE" -4, "ZREVRANGE" -4, "ZRANGEBYSCORE" -4, "ZREVRANGEBYSCORE" -4,
        "ZRANGEBYLEX" -4, "ZREVRANGEBYLEX" -4, "ZINTERCARD" -3, "ZSCAN" -3;
    Sorted Reads Sources: "ZUNION" -3, "ZINTER" -3, "ZDIFF" -3;
    Sorted Random None: "ZRANDMEMBER" -2;
    Sorted New None: "ZREM" -3, "ZREMRANGEBYRANK" 4, "ZREMRANGEBYSCORE" 4, "ZREMRANGEBYLEX" 4,
        "ZPOPMIN" -2, "ZPOPMAX" -2, "ZMPOP" -4;
    Sorted New Request: "ZADD" -4, "ZINCRBY" 4;
    Sorted New Sources: "ZRANGESTORE" -5, "ZUNIONSTORE" -4, "ZINTERSTORE" -4, "ZDIFFSTORE" -4;
    Sorted Waits None: "BZPOPMIN" -3, "BZPOPMAX" -3, "BZMPOP" -5;
    Locks Writes None: "UNLOCK" 3, "END" 2;
    Locks Writes Request: "LEASE" 3, "LOCK" 3;
    Locks Reads None: "OWNER" 2;
    Server Reads None: "PING" -1, "ECHO" 2, "TIME" 1, "SELECT" 2, "CONFIG" -2, "COMMAND" -1,
        "DEBUG" -2;
    Connection Reads None: "AUTH" -2, "HELLO" -1, "QUIT" -1, "RESET" 1, "CLIENT" -2, "INFO" -1,
        "MULTI" 1, "EXEC" 1, "DISCARD" 1, "WATCH" -2, "UNWATCH" 1;
};

/// In the order of their names.
pub(crate) static COMMANDS: [Command; BY_GROUP.len()] = sorted(BY_GROUP);

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_command_is_found() {
        assert!(COMMANDS.is_sorted_by(|a, b| a.name < b.name), "each once, in order");
        assert!(
            COMMANDS
                .iter()
                .all(|command| find(command.name.to_lowercase().as_bytes()) == Some(command))
        );
        assert_eq!(find(b"a name that no command has"), None);
    }

    #[test]
    fn the_book_names_each_command() {
        let page = std::path::Path::new(env!("CARGO_MANIFEST_DIR"))
            .join("../../docs/book/src/store-redis.md");
        let text = std::fs::read_to_string(page).expect("the page on the store");
        let missing: Vec<&str> = COMMANDS
            .iter()
            .map(|command| command.name)
            .filter(|name| !text.contains(&format!("`{name}`")))
            .collect();
        assert!(missing.is_empty(), "{missing:?} are not in the table of the book");
    }
}
