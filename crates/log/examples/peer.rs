//! A replica for side-by-side benchmarks of replication libraries: it counts and folds commands.
//!
//! `peer --id 1 --peers a,b,c --clients a,b,c`; ids begin with 1. A request is `length 4 │ id 8 │ payload`, its answer the id, once the command
//! is decided and applied. The id 2^64 − 1 asks whether the replica leads, 2^64 − 3 for a digest of its state. SIGTERM ends it.

use heardof_log::{Protocol, ReplicaHandle, Setup, StateMachine};
use std::net::SocketAddr;
use std::sync::atomic::{AtomicBool, Ordering::Relaxed};
use std::sync::{Arc, LazyLock};

const ASK_LEADER: u64 = u64::MAX;
const NOT_LEADER: u64 = u64::MAX - 1;
const ASK_DIGEST: u64 = u64::MAX - 2;

static ENDS: LazyLock<Arc<AtomicBool>> = LazyLock::new(Arc::default);

#[derive(Default)]
struct Fold {
    count: u64,
    fold: u64,
}

impl StateMachine for Fold {
    #[inline]
    fn apply(&mut self, command: &[u8], answer: &mut Vec<u8>) {
        let (id, payload) = command.split_at(8);
        self.count += 1;
        let mut h = self.fold ^ payload.len() as u64;
        let chunks = payload.chunks_exact(8);
        let rest = chunks.remainder();
        for c in chunks {
            h = (h ^ u64::from_le_bytes(c.try_into().expect("eight bytes"))).wrapping_mul(0x9e37_79b9_7f4a_7c15);
        }
        if !rest.is_empty() {
            let mut word = [0; 8];
            word[..rest.len()].copy_from_slice(rest);
            h = (h ^ u64::from_le_bytes(word)).wrapping_mul(0x9e37_79b9_7f4a_7c15);
        }
        self.fold = h;
        answer.extend_from_slice(id);
    }
    fn snapshot(&self, out: &mut Vec<u8>) {
        [self.count, self.fold].iter().for_each(|word| out.extend_from_slice(&word.to_le_bytes()));
    }
    fn restore(&mut self, snapshot: &[u8]) -> bool {
        let word = |k: usize| snapshot.get(8 * k..8 * k + 8).and_then(|bytes| Some(u64::from_le_bytes(bytes.try_into().ok()?)));
        word(0).zip(word(1)).map(|(count, fold)| *self = Fold { count, fold }).is_some()
    }
}

struct Harness;

impl Protocol for Harness {
    type Connection = ();
    fn hear(&mut self, (): &mut (), bytes: &[u8], replica: &mut dyn ReplicaHandle) -> Option<usize> {
        let mut rest = bytes;
        while let Some((head, more)) = rest.split_first_chunk::<4>()
            && let Some((request, more)) = more.split_at_checked(u32::from_le_bytes(*head) as usize)
        {
            match u64::from_le_bytes(*request.first_chunk::<8>()?) {
                ASK_LEADER => replica.say(&if replica.leads() { ASK_LEADER } else { NOT_LEADER }.to_le_bytes()),
                ASK_DIGEST => replica.say(&replica.digest().to_le_bytes()),
                _ => replica.submit(request),
            }
            rest = more;
        }
        Some(bytes.len() - rest.len())
    }
    fn answer(&mut self, (): &mut (), answer: &[u8], out: &mut Vec<u8>) {
        out.extend_from_slice(answer);
    }
}

fn main() -> Result<(), Box<dyn std::error::Error>> {
    let words: Vec<String> = std::env::args().collect();
    let after = |name: &str| words.iter().skip_while(|word| *word != name).nth(1).ok_or(format!("{name} is missing"));
    let addresses =
        |name: &str| after(name)?.split(',').map(|a| a.parse().map_err(|e| format!("{a}: {e}"))).collect::<Result<Vec<SocketAddr>, _>>();
    let storage = if after("--mode").is_ok_and(|mode| mode == "fsync") { Some(after("--dir")?.into()) } else { None };
    let me = after("--id")?.parse::<usize>()?.checked_sub(1).ok_or("--id: expected 1 or more")?;
    signal_hook::flag::register(signal_hook::consts::SIGTERM, ENDS.clone())?;
    let setup = Setup { storage, ends: || ENDS.load(Relaxed), ..Setup::new(me, addresses("--peers")?, addresses("--clients")?) };
    heardof_log::run(&setup, Fold::default(), Harness)?;
    Ok(())
}
