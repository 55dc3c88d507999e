//! `deep`: runs the tests that are too long for every change, within a time limit.
//!
//! For example, `deep --minutes 20 fuzz` builds the fuzz targets and runs each for a minute. `plan`
//! lists the steps of each part, and a `Supervisor` enforces their limits.

mod options;
mod plan;

use crate::Fallible;
use crate::process::{Status, Supervisor};
use options::{HELP, Options};
use plan::{Step, Work};
use std::path::Path;
use std::process::ExitCode;
use std::time::Duration;

/// The searches together get the time limit divided by this. Builds and tests get the rest.
const SEARCH_DIVISOR: u32 = 4;
/// The limit of a build or a test of fixed size. The repetitions need more than an hour on two
/// slow cores.
const STEP_LIMIT: Duration = Duration::from_hours(2);
/// How long a search may exceed its share, to finish a batch or to shrink a failing input.
const SEARCH_GRACE: Duration = Duration::from_mins(15);

/// Runs the command. It succeeds only if every step has run and passed.
pub(crate) fn run(root: &Path, arguments: &[String]) -> Fallible<ExitCode> {
    if arguments.iter().any(|argument| argument == "--help" || argument == "-h") {
        println!("{HELP}");
        return Ok(ExitCode::SUCCESS);
    }
    let options = Options::parse(arguments).map_err(|error| format!("{error}; see --help"))?;
    let supervisor = Supervisor::new(options.limit).stop_on_signals()?;
    let rows = execute(plan::steps(root, &options)?, &options, &supervisor)?;

    println!("\n== deep: summary");
    for Row { name, status, time } in &rows {
        println!("{name:<36} {:>6} s  {status}", time.as_secs());
    }
    let passed = rows.iter().filter(|row| row.status == Status::Passed).count();
    let seconds = supervisor.elapsed().as_secs();
    println!("deep: {passed} of {} steps passed in {seconds} s", rows.len());
    Ok(ExitCode::from(u8::from(passed < rows.len())))
}

/// A line of the summary.
struct Row {
    name: String,
    status: Status,
    time: Duration,
}

fn execute(steps: Vec<Step>, options: &Options, supervisor: &Supervisor) -> Fallible<Vec<Row>> {
    let total = steps.len();
    let searches: u32 = steps.iter().map(|step| u32::from(step.work.is_search())).sum();
    let share = options.limit / SEARCH_DIVISOR / searches.max(1);

    let mut broken_parts = vec![];
    let mut rows = vec![];
    for Step { part, name, work } in steps {
        let name = format!("{}: {name}", part.name());
        if broken_parts.contains(&part) || supervisor.is_over() {
            rows.push(Row { name, status: Status::NotRun, time: Duration::ZERO });
            continue;
        }

        let start = supervisor.elapsed();
        println!("\n== deep {}/{total}, at {} s: {name}", rows.len() + 1, start.as_secs());
        let is_setup = matches!(work, Work::Setup(_));
        let status = perform(work, share, options.seed, supervisor)?;
        if is_setup && status != Status::Passed {
            broken_parts.push(part);
        }
        rows.push(Row { name, status, time: supervisor.elapsed() - start });
    }
    Ok(rows)
}

/// Runs one step. A search starts at `seed`, and lasts for `share`.
fn perform(
    work: Work,
    share: Duration,
    mut seed: u64,
    supervisor: &Supervisor,
) -> Fallible<Status> {
    let start = supervisor.elapsed();
    let search_deadline = start + share + SEARCH_GRACE;
    match work {
        Work::Setup(command) | Work::Test(command) => {
            Ok(supervisor.run(command, start + STEP_LIMIT)?)
        }
        Work::Fuzz(mut command) => {
            // To libFuzzer, a time of 0 means no limit, and a seed of 0 a random one.
            command.arg(format!("-max_total_time={}", share.as_secs().max(1)));
            command.arg(format!("-seed={}", seed + 1));
            Ok(supervisor.run(command, search_deadline)?)
        }
        // At least one batch runs, so a search cannot pass without testing anything.
        Work::Batches { seeds, command } => loop {
            let status = supervisor.run(command(seed), search_deadline)?;
            if status != Status::Passed || supervisor.elapsed() >= start + share {
                return Ok(status);
            }
            seed += seeds;
        },
    }
}

#[cfg(all(test, unix))]
mod tests {
    use super::options::Part;
    use super::*;
    use std::process::Command;

    fn shell(script: &str) -> Command {
        let mut command = Command::new("sh");
        command.args(["-c", script]);
        command
    }

    fn statuses(limit: Duration, steps: Vec<(Part, Work)>) -> Vec<Status> {
        let options = Options { limit, ..Options::parse(&[]).unwrap() };
        let steps = steps.into_iter().map(|(part, work)| Step { part, name: "step".into(), work });
        let rows = execute(steps.collect(), &options, &Supervisor::new(limit)).unwrap();
        rows.into_iter().map(|row| row.status).collect()
    }

    #[test]
    fn a_failed_setup_skips_only_its_part() {
        let command = Box::new(|seed| shell(&format!("test {seed} != 20")));
        let steps = vec![
            (Part::Fuzz, Work::Setup(shell("false"))),
            (Part::Fuzz, Work::Test(shell("true"))),
            (Part::Campaigns, Work::Batches { seeds: 10, command }),
            (Part::Campaigns, Work::Test(shell("true"))),
        ];
        assert_eq!(
            statuses(Duration::from_mins(2), steps),
            [Status::Failed, Status::NotRun, Status::Failed, Status::Passed]
        );
    }

    #[test]
    fn nothing_passes_after_the_time_limit() {
        let steps = vec![(Part::Fuzz, Work::Test(shell("true")))];
        assert_eq!(statuses(Duration::ZERO, steps), [Status::NotRun]);
    }

    #[test]
    fn a_timeout_kills_the_children_of_a_step() {
        let (reader, writer) = std::io::pipe().unwrap();
        let mut command = shell("(sleep 60; echo survived) & wait");
        command.stdout(writer);

        let status = Supervisor::new(STEP_LIMIT).run(command, Duration::from_millis(100));
        assert_eq!(status, Ok(Status::TimedOut));
        assert_eq!(std::io::read_to_string(reader).unwrap(), "");
    }
}
