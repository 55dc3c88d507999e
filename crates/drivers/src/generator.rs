//! Generates requests for `bench` of a long-lived algorithm, and counts what the process reports.

use heardof_core::{Datum, Sort};
use heardof_net::{Application, Report};
use heardof_sim::Chance;

/// The application of a process under load.
pub struct Generator<'a> {
    /// `None` if the algorithm reads no requests, or has rejected a generated one.
    pub sort: Option<&'a Sort>,
    n: usize,
    chance: Chance,
    /// The number of requests that the algorithm has read.
    pub requests: u64,
    /// The number of outputs that it has produced.
    pub outputs: u64,
}

impl<'a> Generator<'a> {
    /// The generator of process `id` of `n`.
    pub fn new(sort: Option<&'a Sort>, id: usize, n: usize) -> Self {
        Generator { sort, n, chance: Chance::of(0, id as u64), requests: 0, outputs: 0 }
    }
}

impl Application for Generator<'_> {
    fn request(&mut self) -> Option<Datum> {
        self.sort?.draw(self.n, &mut |bound| self.chance.below(bound))
    }
    fn report(&mut self, report: Report<'_>) {
        match report {
            Report::Read { .. } => self.requests += 1,
            Report::Output { .. } => self.outputs += 1,
            Report::Rejected => self.sort = None,
            _ => {}
        }
    }
}
