//! Clients of the key-value store: whatever they say, in whatever parts it comes.

use heardof_log::{Figures, MAX_COMMAND, Protocol, ReplicaHandle, StateMachine, Wake};
use heardof_store::{Resp, Store};

/// Executes at once.
#[derive(Default)]
struct Alone {
    store: Store,
    /// The answers of commands, and what is said at once (`Err`), in their order.
    executed: Vec<Result<Vec<u8>, Vec<u8>>>,
    /// What the client is told.
    answers: Vec<u8>,
}

impl ReplicaHandle for Alone {
    fn submit(&mut self, command: &[u8]) {
        assert!(command.len() <= MAX_COMMAND, "a replica takes no longer ones");
        let mut answer = vec![];
        self.store.apply(command, &mut answer);
        self.executed.push(Ok(answer));
    }
    fn say(&mut self, bytes: &[u8]) {
        self.executed.push(Err(bytes.to_vec()));
    }
    fn leads(&self) -> bool {
        true
    }
    fn figures(&self) -> Figures {
        Figures::default()
    }
    fn digest(&self) -> u64 {
        0
    }
    fn random(&mut self) -> u64 {
        7
    }
}

/// What comes of it if at most so many bytes come at once; the last: whether the client is hung up
/// on.
fn heard(data: &[u8], at_once: usize) -> (Alone, bool) {
    let (mut front, mut speaker, mut alone, mut waiting) =
        (Resp::default(), Default::default(), Alone::default(), vec![]);
    for part in data.chunks(at_once.max(1)) {
        waiting.extend_from_slice(part);
        loop {
            let used = front.hear(&mut speaker, &waiting, &mut alone);
            let executed = std::mem::take(&mut alone.executed);
            for answer in &executed {
                match answer {
                    Ok(answer) => front.answer(&mut speaker, answer, &mut alone.answers),
                    Err(said) => alone.answers.extend_from_slice(said),
                }
            }
            // Nobody else is there who could put in what it waits for.
            if front.waits(&speaker).is_some() {
                front.wake(&mut speaker, Wake::Over, &mut alone);
            }
            match used {
                None => return (alone, true),
                Some(0) if executed.is_empty() => break,
                Some(used) => waiting.drain(..used),
            };
        }
    }
    (alone, false)
}

/// Fails where it matters in which parts something comes, or a store is not what its snapshot says.
pub fn run(data: &[u8]) {
    let Some((at_once, data)) = data.split_first() else { return };
    let ((whole, ends), (parts, end)) = (heard(data, usize::MAX), heard(data, (*at_once).into()));
    assert!(whole.answers == parts.answers && whole.executed == parts.executed && ends == end);
    let (mut snapshot, mut again) = (vec![], Store::default());
    whole.store.snapshot(&mut snapshot);
    assert!(again.restore(&snapshot) && again == whole.store);
}

/// Requests of both kinds, several at once, and a question in HTTP.
pub fn seeds() -> Vec<(&'static str, Vec<u8>)> {
    let requests = "*3\r\n$3\r\nSET\r\n$1\r\nk\r\n$2\r\n\0\n\r\nMULTI\r\nINCR n\r\nEXPIRE n \
                    7\r\nEXEC\r\nRPUSH l 1 2 3\r\nLRANGE l -2 9\r\n";
    let kinds = "SADD s b a b\r\nHSET h a 1 b 2\r\nHGETALL h\r\nSPOP s\r\nHELLO 3\r\nINFO\r\nDEL \
                 h\r\nSET k v PX 5\r\nTTL k\r\n";
    let more = "HELLO 3\r\nWATCH k\r\nMULTI\r\nSET k 1.5 EX 9 GET\r\nEXEC\r\nINCRBYFLOAT k \
                2\r\nGETRANGE k 0 -2\r\nSETRANGE k 9 x\r\nSCAN 0 MATCH [a-k]* COUNT 1\r\nKEYS \
                \\k?\r\n";
    let lists = "RPUSH l a b a\r\nLINSERT l AFTER a c\r\nLREM l -1 a\r\nLTRIM l 0 -2\r\nLMOVE l m \
                 LEFT RIGHT\r\nLPOP m 2\r\nSADD s a b\r\nSADD t b\r\nSDIFFSTORE u s t\r\nHINCRBY \
                 h f 2\r\n";
    let news = "ZADD z 1 a 2 b\r\nBZPOPMIN z 0\r\nBLPOP none 1\r\nWATCH z\r\nMULTI\r\nZRANGE z 0 \
                -1\r\nSPOP none\r\nEXEC\r\nSETBIT b 9 1\r\nSORT l \
                ALPHA\r\nMULTI\r\nNONE\r\nEXEC\r\nQUIT\r\n";
    let locks = "LEASE me 1000\r\nLOCK door me\r\nOWNER door\r\nUNLOCK door me\r\nLOCK door \
                 me\r\nEND me\r\nRENAME s k\r\nGETEX k PERSIST\r\n";
    vec![
        ("more", [b"\x30", more.as_bytes()].concat()),
        ("news", [b"\x05", news.as_bytes()].concat()),
        ("lists", [b"\x09", lists.as_bytes()].concat()),
        ("locks", [b"\x03", locks.as_bytes()].concat()),
        ("requests", [b"\x07", requests.as_bytes()].concat()),
        ("kinds", [b"\x01", kinds.as_bytes()].concat()),
        ("http", b"\xffGET /metrics HTTP/1.1\r\n\r\n".to_vec()),
    ]
}
