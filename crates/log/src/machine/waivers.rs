//! What heartbeats say about a command that has panicked. A run that is far behind cannot speak on
//! it in the log, and gets no state before the verdict. So it gives its answers up instead:
//!
//! ```text
//!   suspect 7 24       the verdict waits for run 7, whose commands up to number 24 are in the log
//!   waiver 7 24 900    run 7 answers none of them from a state after index 900
//! ```

use std::collections::BTreeMap;
use std::fmt;

/// It stays true for ever, so any replica may use it, however late.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct Waiver {
    pub(crate) run: u64,
    pub(crate) number: u64,
    pub(crate) index: u64,
}

#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct WaiverReport {
    /// The runs whose waivers the sender asks for, each with the number of a command.
    pub(crate) suspects: BTreeMap<u64, u64>,
    pub(crate) own: Option<Waiver>,
}

impl WaiverReport {
    /// Takes the words of a line.
    pub(crate) fn read(&mut self, words: &[&str]) -> Option<()> {
        let word = |position: usize| words.get(position)?.parse().ok();
        let run = word(1)?;
        let number = word(2)?;

        if words[0] == "suspect" {
            self.suspects.insert(run, number);
        } else {
            self.own = Some(Waiver { run, number, index: word(3)? });
        }
        Some(())
    }
}

impl fmt::Display for WaiverReport {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        for (run, number) in &self.suspects {
            writeln!(f, "suspect {run} {number}")?;
        }
        match self.own {
            Some(Waiver { run, number, index }) => writeln!(f, "waiver {run} {number} {index}"),
            None => Ok(()),
        }
    }
}
