//! The requests that the application of one process makes in a run.
//!
//! Example: in a plan with `hostile` and `burst: 5`, every process of a long-lived algorithm gets
//! five requests at random events, and five more after a pause.

use crate::chance::Chance;
use crate::plan::Plan;
use heardof_core::Value;

/// How many requests are drawn for each number of processes. All runs choose among them.
const POOL: usize = 256;

/// The number of opportunities without a request after a burst.
const PAUSE: u64 = 200;

/// Random requests for a system of `n` processes.
pub(crate) fn pool<R: Value>(n: usize) -> Vec<R> {
    let (sort, mut chance) = (R::sort(), Chance::of(0, 9100));
    (0..POOL)
        .filter_map(|_| R::from_datum(&sort.draw(n, &mut |bound| chance.below(bound))?))
        .collect()
}

/// The source of one process's requests.
#[derive(Debug)]
pub(crate) struct Requests<'a, R> {
    pool: &'a [R],
    chance: Chance,
    /// The probability of a request at each opportunity, in thousandths. All processes of a run
    /// have the same.
    share: u32,
    /// The requests of a burst; 0 if this process gets none.
    burst: u64,
    /// The requests and skipped opportunities since the burst began.
    position: u64,
}

impl<'a, R: Clone> Requests<'a, R> {
    /// Bursts of `burst` requests from `pool` for process `k`.
    pub(crate) fn new(plan: &Plan, k: usize, pool: &'a [R], burst: u64) -> Self {
        let mut common = Chance::of(plan.seed, 9101);
        let (share, only) =
            (*common.of_these(&[100, 400, 1000, 1000]), common.below(plan.n as u64) as usize);
        let gets_some = !pool.is_empty() && (plan.hostile || k == only);
        Requests {
            pool,
            chance: Chance::of(plan.seed, 10_000 + k as u64),
            share,
            burst: if gets_some { burst } else { 0 },
            position: 0,
        }
    }

    /// Whether this process gets no requests.
    pub(crate) fn is_empty(&self) -> bool {
        self.burst == 0
    }

    /// The request that the application makes at this opportunity, if any.
    pub(crate) fn poll(&mut self) -> Option<R> {
        let pauses = self.position >= self.burst;
        let requests = !pauses && self.chance.permille(self.share);
        self.position = (self.position + u64::from(pauses || requests)) % (self.burst + PAUSE);
        requests.then(|| self.chance.of_these(self.pool).clone())
    }

    /// True at one call in twenty.
    pub(crate) fn rarely(&mut self) -> bool {
        self.chance.permille(50)
    }
}
