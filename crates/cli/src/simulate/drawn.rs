//! What `simulate` puts on a page: the run that fails, or what a round costs.

use super::subject::{Runs, Subject};
use crate::Failure;
use crate::args::Pictures;
use crate::check::cpu_seconds;
use crate::show::{grouped, now, program};
use heardof_drivers::typed::Campaign;
use heardof_explorer::page::plot::{Axis, Plot, Series};
use heardof_explorer::page::story::{Mark, Story};
use heardof_explorer::page::{Page, tell};
use heardof_sim::{Judged, Swarm};

/// The page as far as it is written, if one is wanted.
pub(crate) struct Album<'a> {
    wanted: &'a Pictures,
    page: Page,
    costs: Vec<Series>,
}

/// The command that shows the run of a seed again.
type Reproduce<'a> = &'a dyn Fn(u64) -> String;

impl<'a> Album<'a> {
    /// An empty one.
    pub(crate) fn new(wanted: &'a Pictures) -> Album<'a> {
        Album { wanted, page: Page::new(&format!("{} simulate", program())), costs: vec![] }
    }

    /// Adds a campaign: the first run that fails, as small as it was made, or else what a round
    /// costs.
    pub(crate) fn add(
        &mut self,
        subject: &Subject<'_>,
        campaign: &Campaign<'_>,
        runs: &Runs,
        smallest: Option<&Judged>,
        reproduce: Reproduce<'_>,
    ) -> Result<(), Failure> {
        if !self.wanted.any() {
            return Ok(());
        }
        match smallest {
            Some(smallest) => self.page.story(story(subject, smallest, campaign, reproduce)?),
            None => {
                let count = format!("{} runs", grouped(runs.tally.runs.into()));
                match subject.untested(runs) {
                    Some(why) => self.page.verdict(
                        &subject.entry.name,
                        "Undecided",
                        false,
                        &format!("{count}: {why}"),
                    ),
                    None => self.page.verdict(&subject.entry.name, "No run fails", true, &count),
                }
                self.costs.push(cost(subject, campaign));
            }
        }
        Ok(())
    }

    /// Adds one run; if it fails, as small as it can be made.
    pub(crate) fn one(
        &mut self,
        subject: &Subject<'_>,
        campaign: &Campaign<'_>,
        judged: &Judged,
        reproduce: Reproduce<'_>,
    ) -> Result<(), Failure> {
        if self.wanted.any() {
            let smallest = judged
                .failures
                .first()
                .map(|failure| subject.typed().shrink(&judged.plan, failure.what, campaign))
                .transpose()?;
            self.page.story(story(
                subject,
                smallest.as_ref().unwrap_or(judged),
                campaign,
                reproduce,
            )?);
        }
        Ok(())
    }

    /// Writes what is wanted.
    pub(crate) fn write(mut self, quiet: bool) -> Result<(), Failure> {
        if !self.costs.is_empty() {
            self.page.plot(&growth(self.costs));
        }
        self.wanted.write(&self.page, quiet)
    }
}

/// The instance of a run that is worth looking at: where something is wrong, else where most
/// happens.
fn telling(judged: &Judged) -> usize {
    let findings = &judged.outcome.findings;
    let wrong = findings.iter().position(|f| f.mismatch.is_some() || !f.broken.is_empty());
    let alarm = judged.outcome.alarms.first().map(|(_, instance, _)| *instance as usize);
    let open = judged
        .outcome
        .undecided
        .first()
        .filter(|_| judged.excused.is_none())
        .map(|(_, instance)| *instance as usize);
    let longest = (0..findings.len()).max_by_key(|k| findings[*k].process_rounds);
    wrong.or(alarm).or(open).or(longest).unwrap_or(0)
}

/// A run as a page tells it.
fn story(
    subject: &Subject<'_>,
    judged: &Judged,
    campaign: &Campaign<'_>,
    reproduce: Reproduce<'_>,
) -> Result<Story, Failure> {
    let instance = telling(judged);
    let (traces, alive, forgeries) = subject.typed().traces(&judged.plan, instance, campaign)?;
    let undrawn =
        |why| Failure::usage(format!("{}: the run cannot be drawn: {why}", subject.entry.name));
    let mut run = tell::traces(&*subject.entry.machine, &traces, &forgeries, &|p| alive[p])
        .map_err(undrawn)?;
    if let Some(findings) = judged.outcome.findings.get(instance) {
        let broken = findings.broken.iter().map(|(name, after)| Mark {
            after: *after,
            process: None,
            says: format!("✗ {name}"),
        });
        run.marks.extend(broken);
        run.marks.extend(findings.mismatch.iter().map(|m| {
            let says = format!("✗ {}: {} differs", m.process, m.what);
            Mark { after: m.round + 1, process: Some(m.process.index()), says }
        }));
    }
    let here = format!("instance {instance}: ");
    let (mut own, others): (Vec<&str>, Vec<&str>) = judged
        .failures
        .iter()
        .map(|failure| failure.says.as_str())
        .partition(|says| says.starts_with(&here));
    own.extend(others);
    let mut said = own.into_iter().map(|says| says.strip_prefix(&here).unwrap_or(says).to_string());
    let verdict = said.next().unwrap_or_else(|| "An execution of the model".into());
    let outside =
        judged.outside.iter().map(|name| format!("The run violates the assumed `{name}`."));
    let excused = judged.excused.iter().map(|why| format!("Missing decisions are excused: {why}."));
    let plan = std::iter::once(format!("Simulated with {}.", subject.describe(&judged.plan)));
    Ok(Story {
        of: format!("{}, seed {}, instance {instance}", subject.entry.name, judged.plan.seed),
        verdict,
        holds: judged.failures.is_empty(),
        remarks: plan.chain(said.take(3)).chain(outside).chain(excused).collect(),
        reproduce: reproduce(judged.plan.seed),
        run,
    })
}

/// How long each number of processes is measured, in seconds.
const MEASURED: f64 = 0.25;

/// Of more numbers of processes only some are measured, each about half as large again as the one
/// before.
const MANY: usize = 9;

/// What a round of a process costs with more and more processes, in microseconds: node, simulated
/// network and replay.
fn cost(subject: &Subject<'_>, campaign: &Campaign<'_>) -> Series {
    let (mut sizes, mut last, mut points) = (campaign.swarm.sizes.clone(), 0, vec![]);
    sizes.sort_unstable();
    sizes.dedup();
    let many = sizes.len() > MANY;
    for n in sizes {
        if many && 2 * n < 3 * last {
            continue;
        }
        last = n;
        let (begun, cpu) = (now(), cpu_seconds());
        let going = |_| begun.elapsed().as_secs_f64() < MEASURED;
        let swarm = Swarm { sizes: vec![n], ..campaign.swarm.clone() };
        // Not every algorithm has parameters for every number of processes.
        let Ok((tally, _)) = subject.typed().simulate(&Campaign {
            swarm,
            seeds: 0..u64::MAX,
            threads: 1,
            going: &going,
        }) else {
            continue;
        };
        let seconds = cpu_seconds()
            .zip(cpu)
            .map_or_else(|| begun.elapsed().as_secs_f64(), |(now, then)| now - then);
        points.push((n as f64, 1e6 * seconds / tally.process_rounds.max(1) as f64));
    }
    Series { name: subject.entry.name.clone(), points }
}

/// The costs of several algorithms as curves.
fn growth(series: Vec<Series>) -> Plot {
    Plot {
        title: "What a round costs a process as n grows".into(),
        x: Axis { says: "processes (n)".into(), log: true },
        y: Axis {
            says: "µs of one core per process and round: node, simulated network, replay".into(),
            log: true,
        },
        series,
    }
}
