//! `list --html` and `explain --html`: what algorithms look like when they run.

use crate::Failure;
use crate::registry::Entry;
use crate::show::program;
use heardof_core::ir::SpecKind;
use heardof_core::machine::Stuck;
use heardof_core::{Datum, Faults, round};
use heardof_drivers::typed::default_input;
use heardof_explorer::page::Page;
use heardof_explorer::page::played::{Start, played, terminates};
use heardof_explorer::page::story::{Run, Story};
use heardof_explorer::parameters::{admissible, has_zero};
use heardof_sim::Chance;

/// How many processes there are, if parameters admit so many: four show majorities and lies, and
/// can be followed.
const SIZES: [usize; 9] = [4, 3, 5, 6, 7, 8, 9, 2, 1];

/// How many inputs are drawn to find some that may go together.
const DRAWS: usize = 1000;
/// How many of them are tried in search of a run in which all processes decide.
const TRIES: usize = 50;
/// The same runs every time.
const SEED: u64 = 1;

/// A page with two runs of each algorithm.
pub(crate) fn gallery(title: &str, entries: &[&Entry]) -> Result<Page, Failure> {
    let mut page = Page::new(title);
    for entry in entries {
        let undrawn =
            |why: Stuck| Failure::usage(format!("{}: a run cannot be drawn: {why}", entry.name));
        let starts = starts(entry).map_err(undrawn)?;
        // Prefer a start from which all processes decide when nothing fails.
        let mut good = None;
        for start in starts.iter().take(TRIES) {
            let run = played(&*entry.machine, start, 0, SEED).map_err(undrawn)?;
            let all = decided(&run) == run.processes.len();
            if all || good.is_none() {
                good = Some((start, run));
            }
            if all || !terminates(entry.machine.algorithm()) {
                break;
            }
        }
        let Some((start, good)) = good else {
            page.verdict(
                &entry.name,
                "Not drawn: no admissible parameters and inputs found for a small system",
                false,
                "",
            );
            continue;
        };
        let bad = (entry.machine.algorithm().rounds.len() + 1).max(3);
        let worse = played(&*entry.machine, start, bad, SEED).map_err(undrawn)?;
        for (bad, run) in [(0, good), (bad, worse)] {
            page.story(Story {
                of: format!(
                    "{}, {}",
                    entry.name,
                    if bad == 0 { "nothing fails" } else { "a bad start" }
                ),
                verdict: ending(entry, &run),
                holds: true,
                remarks: remarks(entry, start, bad),
                reproduce: format!("{} explain {} --html runs.html", program(), entry.argument()),
                run,
            });
        }
    }
    Ok(page)
}

/// How many processes have decided in the end.
fn decided(run: &Run) -> usize {
    run.rounds.last().map_or(0, |last| {
        (0..run.processes.len())
            .filter(|p| run.decided(*p, &last.steps[*p].after).is_some())
            .count()
    })
}

/// What has become of it.
fn ending(entry: &Entry, run: &Run) -> String {
    let (rounds, all) =
        (run.rounds.len(), run.processes.iter().filter(|process| !process.byzantine).count());
    match decided(run) {
        _ if !terminates(entry.machine.algorithm()) => {
            format!("The algorithm runs forever; {rounds} rounds are shown")
        }
        decided if decided == all => format!(
            "All processes decided after {rounds} round{}",
            if rounds == 1 { "" } else { "s" }
        ),
        decided => format!("{decided} of {all} processes decided after {rounds} rounds"),
    }
}

fn remarks(entry: &Entry, start: &Start, bad: usize) -> Vec<String> {
    let mut remarks = vec![];
    if start.parameters != Datum::Unit {
        remarks.push(format!("Parameters: {}.", start.parameters));
    }
    if bad > 0 {
        let who = match entry.machine.faults(&start.parameters) {
            Ok(Faults::Byzantine { at_most: 1.. }) => ", and one process sends arbitrary messages",
            Ok(Faults::Value { at_most: 1.. }) => ", and others are altered",
            _ => "",
        };
        let assumed: Vec<String> = entry
            .machine
            .algorithm()
            .specs
            .iter()
            .filter(|s| s.kind == SpecKind::Safety)
            .map(|s| format!("`{}`", s.name))
            .collect();
        let within = if assumed.is_empty() {
            String::new()
        } else {
            format!(", as far as {} allows", assumed.join(" and "))
        };
        remarks.push(format!(
            "In the first {bad} rounds messages are lost{who}{within}. Then the network is good."
        ));
    }
    remarks
}

/// Parameters and inputs that the algorithm may begin with: such that there is something to bear,
/// if possible.
fn starts(entry: &Entry) -> Result<Vec<Start>, Stuck> {
    let machine = &*entry.machine;
    let sort = &machine.algorithm().input;
    for demanding in [true, false] {
        for n in SIZES {
            let Some(parameters) = admissible(machine, n, &[]).find(|d| !demanding || !has_zero(d))
            else {
                continue;
            };
            // All different, if they may be; else whatever may go together.
            let mut chance = Chance::of(SEED, n as u64);
            let any = (0..DRAWS).map(|_| (0..n).map(|_| chance.below(1000) as usize).collect());
            let mut starts = vec![];
            for of in std::iter::once((1..=n).collect::<Vec<usize>>()).chain(any) {
                let Some(inputs) = of
                    .into_iter()
                    .map(|k| default_input(sort, k, n))
                    .collect::<Option<Vec<Datum>>>()
                else {
                    break;
                };
                if round::may_begin(machine, &round::start(machine, &parameters, &inputs)?)? {
                    starts.push(Start { parameters: parameters.clone(), inputs });
                }
                if starts.len() == TRIES {
                    break;
                }
            }
            if !starts.is_empty() {
                return Ok(starts);
            }
        }
    }
    Ok(vec![])
}
