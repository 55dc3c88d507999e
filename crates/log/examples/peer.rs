//! A bare replica for the [benchmark](harness): its clients are served in its own loop. SIGTERM
//! ends it.

mod harness;

use harness::{ASK_DIGEST, ASK_LEADER, Fold, NOT_LEADER};
use heardof_log::{Config, Protocol, ReplicaHandle, Start, StateMachine};
use std::sync::atomic::{AtomicBool, Ordering::Relaxed};
use std::sync::{Arc, LazyLock};

static ENDS: LazyLock<Arc<AtomicBool>> = LazyLock::new(Arc::default);

impl StateMachine for Fold {
    #[inline]
    fn apply(&mut self, command: &[u8], answer: &mut Vec<u8>) {
        let (id, payload) = command.split_at(8);
        self.add(payload);
        answer.extend_from_slice(id);
    }
    fn snapshot(&self, out: &mut Vec<u8>) {
        [self.count, self.fold].iter().for_each(|word| out.extend_from_slice(&word.to_le_bytes()));
    }
    fn restore(&mut self, snapshot: &[u8]) -> bool {
        let word = |k: usize| {
            snapshot
                .get(8 * k..8 * k + 8)
                .and_then(|bytes| Some(u64::from_le_bytes(bytes.try_into().ok()?)))
        };
        word(0).zip(word(1)).map(|(count, fold)| *self = Fold { count, fold }).is_some()
    }
}

struct Harness;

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
    heardof_log::run_as(
        &Config { ends: || ENDS.load(Relaxed), ..harness::config()? },
        &Start::Member,
        Fold::default(),
        Harness,
    )?;
    Ok(())
}
