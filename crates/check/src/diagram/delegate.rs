//! Judges the claims of a search on a second thread, while the first one computes further layers.
//!
//! The second thread has its own stepper, which copies the numbers of the first one. It only confirms
//! that claims hold. In every other case the caller explores again on one thread, so no result depends
//! on the threads.
//!
//! Example: Raft's thirteen claims take about as long as its layers.

use super::claims::{Claims, Layer};
use super::effort::{Effort, Stop};
use super::moves::Tools;
use super::steps::Steps;
use crate::explore::{Halt, Reach};
use crate::judge::Judge;
use crate::limits::Limit;
use crate::step::{Copied, Numbers, Stepper};
use std::sync::{Arc, mpsc};

/// Makes a new stepper and a new judge for the system that is explored.
pub(crate) type NewWorker<'a> = &'a (dyn Fn() -> Option<(Stepper<'a>, Judge<'a>)> + Sync);

/// Where a claim must hold.
pub(crate) enum Subject {
    States(Arc<Layer>),
    Steps(Steps),
}

/// The first thread's access to the second one.
pub(crate) struct Delegate {
    jobs: mpsc::Sender<Job>,
    copied: Copied,
    is_used: bool,
}

struct Job {
    subject: Subject,
    spec: usize,
    /// The most work for this job and all earlier ones.
    allowance: u64,
    numbers: Numbers,
    start: Vec<u32>,
    firsts: Vec<u32>,
}

/// What the second thread has done.
pub(crate) enum Judged {
    Nothing,
    /// All claims hold. It took so much work.
    Confirmed(u64),
    /// A claim is violated or undecided.
    Unconfirmed,
}

/// The state of the second thread.
struct Worker<'a> {
    stepper: Stepper<'a>,
    judge: Judge<'a>,
    claims: Claims,
    spent: u64,
}

impl Delegate {
    /// Runs `search`, and waits until the claims that it has submitted are judged.
    pub(crate) fn beside(
        new_worker: NewWorker<'_>,
        reach: Reach<'_>,
        search: impl FnOnce(&mut Delegate),
    ) -> Judged {
        let (jobs, queue) = mpsc::channel::<Job>();
        let mut spent = None;
        let work = |worker: &mut Option<_>, job| Worker::confirm(worker, new_worker, reach, job);
        let result = heardof_parallel::stream(
            1,
            queue,
            || Ok(None),
            work,
            |results| {
                let mut delegate = Delegate { jobs, copied: Copied::default(), is_used: false };
                search(&mut delegate);

                // The results end when no further job can come.
                drop(delegate.jobs);
                spent = delegate.is_used.then(|| results.last().unwrap_or(0));
            },
        );

        match result {
            Ok(()) => spent.map_or(Judged::Nothing, Judged::Confirmed),
            Err(()) => Judged::Unconfirmed,
        }
    }

    /// Has the claim `spec` judged. It ends the search if an earlier claim is unconfirmed.
    pub(crate) fn submit(
        &mut self,
        tools: &Tools<'_, '_, '_>,
        spec: usize,
        subject: Subject,
    ) -> Result<(), Stop> {
        self.is_used = true;
        let job = Job {
            subject,
            spec,
            allowance: tools.effort.allowance_for_claims(),
            numbers: tools.stepper.numbers_after(&mut self.copied),
            start: tools.start.clone(),
            firsts: tools.firsts.clone(),
        };
        self.jobs.send(job).map_err(|_| Stop::Halt(Halt::Interrupted(Limit::Time)))
    }
}

impl<'a> Worker<'a> {
    /// The work so far, if the claim of `job` holds.
    fn confirm(
        worker: &mut Option<Worker<'a>>,
        new_worker: NewWorker<'a>,
        reach: Reach<'_>,
        Job { subject, spec, allowance, numbers, start, firsts }: Job,
    ) -> Result<u64, ()> {
        let Worker { stepper, judge, claims, spent } = match worker {
            Some(worker) => worker,
            None => {
                let (stepper, mut judge) = new_worker().ok_or(())?;
                judge.begin(stepper.set.facts, &firsts, stepper.set.fault.byzantine);
                worker.insert(Worker { stepper, judge, claims: Claims::default(), spent: 0 })
            }
        };
        stepper.copy_numbers(numbers);

        let mut effort = Effort::new(stepper.signals, reach, *spent);
        effort.allow(allowance);
        let tools = &mut Tools { stepper, judge, effort, firsts, start };
        let holds = match subject {
            Subject::States(layer) => claims.violation(tools, &layer, spec).map(|it| it.is_none()),
            Subject::Steps(steps) => steps.failing_classes(tools, spec).map(|it| it.is_none()),
        };

        *spent = tools.effort.spent();
        holds.is_ok_and(|holds| holds).then_some(*spent).ok_or(())
    }
}
