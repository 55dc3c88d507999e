//! What the virtual replicas replicate.

use heardof_linear::Object;
use heardof_log::StateMachine;
use std::collections::BTreeMap;

/// The length of a command: `key 1 │ by 1 │ unique 4`.
pub const COMMAND: usize = 6;

/// Counters: a command adds and returns the sum; 0 reads.
#[derive(Clone, Default, PartialEq, Eq, Debug)]
pub struct Counters {
    sums: BTreeMap<u8, u32>,
    pub clock: u64,
    /// Every command with the time of the log, in order: no two are the same.
    pub executed: Vec<(Vec<u8>, u64)>,
}

impl StateMachine for Counters {
    fn is_read(&self, command: &[u8]) -> bool {
        // The others go through the log.
        command[1] == 0 && !command[2].is_multiple_of(4)
    }
    fn read(&mut self, command: &[u8], answer: &mut Vec<u8>) {
        answer.extend_from_slice(&self.sums.get(&command[0]).copied().unwrap_or(0).to_le_bytes());
    }
    fn apply(&mut self, command: &[u8], answer: &mut Vec<u8>) {
        let sum = self.sums.entry(command[0]).or_default();
        *sum += u32::from(command[1]);
        answer.extend_from_slice(&sum.to_le_bytes());
        self.executed.push((command.to_vec(), self.clock));
    }
    fn time(&mut self, now: u64) {
        assert!(now >= self.clock, "the clock of the log does not go back");
        self.clock = now;
    }
    fn snapshot(&self, out: &mut Vec<u8>) {
        for (command, clock) in &self.executed {
            out.extend_from_slice(command);
            out.extend_from_slice(&clock.to_le_bytes());
        }
    }
    fn restore(&mut self, snapshot: &[u8]) -> bool {
        *self = Counters::default();
        for executed in snapshot.chunks(COMMAND + 8) {
            let (command, clock) = executed.split_at(COMMAND);
            self.clock = u64::from_le_bytes(clock.try_into().expect("eight bytes"));
            self.apply(command, &mut vec![]);
        }
        true
    }
}

/// One of them, for the checker of linearizability.
pub struct Counter;

impl Object for Counter {
    type Input = u8;
    type Output = u32;
    type State = u32;
    fn step(state: &u32, by: &u8) -> (u32, u32) {
        (state + u32::from(*by), state + u32::from(*by))
    }
}
