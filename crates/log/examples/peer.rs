//! A bare replica for the [benchmark](harness): its clients are served in its own loop. SIGTERM
//! ends it. It encodes structured commands with MessagePack.

#![allow(unreachable_pub, reason = "a program exports nothing")]

mod harness;

use harness::{ASK_DIGEST, ASK_LEADER, Fold, NOT_LEADER, Operation};
use heardof_log::{Config, Protocol, ReplicaHandle, StateMachine};
use std::sync::atomic::{AtomicBool, Ordering::Relaxed};
use std::sync::{Arc, LazyLock};

static ENDS: LazyLock<Arc<AtomicBool>> = LazyLock::new(Arc::default);

struct Machine {
    state: Fold,
    structs: bool,
}

impl StateMachine for Machine {
    #[inline]
    fn apply(&mut self, command: &[u8], answer: &mut Vec<u8>) {
        let (id, payload) = command.split_at(8);
        if self.structs {
            self.state.execute(&rmp_serde::from_slice(payload).expect("a replica has encoded it"));
        } else {
            self.state.add(payload);
        }
        answer.extend_from_slice(id);
    }
    fn snapshot(&self, out: &mut Vec<u8>) {
        [self.state.count, self.state.fold]
            .iter()
            .for_each(|word| out.extend_from_slice(&word.to_le_bytes()));
    }
    fn restore(&mut self, snapshot: &[u8]) -> bool {
        let word = |k: usize| {
            snapshot
                .get(8 * k..8 * k + 8)
                .and_then(|bytes| Some(u64::from_le_bytes(bytes.try_into().ok()?)))
        };
        word(0).zip(word(1)).map(|(count, fold)| self.state = Fold { count, fold }).is_some()
    }
}

struct Harness {
    structs: bool,
    encoded: Vec<u8>,
}

impl Protocol for Harness {
    type Connection = ();
    fn hear(
        &mut self,
        (): &mut (),
        bytes: &[u8],
        replica: &mut dyn ReplicaHandle,
    ) -> Option<usize> {
        let mut rest = bytes;
        while let Some(request) = harness::request(&mut rest) {
            match u64::from_le_bytes(*request.first_chunk::<8>()?) {
                ASK_LEADER => replica
                    .say(&if replica.leads() { ASK_LEADER } else { NOT_LEADER }.to_le_bytes()),
                ASK_DIGEST => replica.say(&replica.digest().to_le_bytes()),
                id if self.structs => {
                    self.encoded.clear();
                    self.encoded.extend(id.to_le_bytes());
                    let operation = Operation::parse(&request[8..]);
                    rmp_serde::encode::write(&mut self.encoded, &operation).ok()?;
                    replica.submit(&self.encoded);
                }
                _ => replica.submit(request),
            }
        }
        Some(bytes.len() - rest.len())
    }
    fn answer(&mut self, (): &mut (), answer: &[u8], out: &mut Vec<u8>) {
        out.extend_from_slice(answer);
    }
}

fn main() -> Result<(), Box<dyn std::error::Error>> {
    signal_hook::flag::register(signal_hook::consts::SIGTERM, ENDS.clone())?;
    let structs = harness::has_flag("--structs");
    let config = Config { ends: || ENDS.load(Relaxed), ..harness::config()? };
    heardof_log::Builder::new(config)
        .in_memory()
        .new_cluster()
        .run(Machine { state: Fold::default(), structs }, Harness { structs, encoded: vec![] })?;
    Ok(())
}
