//! The report and the verdict of `conform`: lines as the results come, or one JSON object at the end.
//!
//! Example: `never compared: handled, messages of Ask`.

use crate::{Verdict, args, brief, show};
use heardof_check::run::search::survey::Extent;
use heardof_check::scope::counted;
use heardof_core::ir::Algorithm;
use heardof_explorer::scenario::run::Run;
use heardof_judge::conform::{Part, Suite, Survival, Tally};
use serde_json::{Value, json};
use std::fmt;
use std::path::Path;
use std::time::Duration;

pub(crate) struct Report<'a> {
    args: &'a args::Conform,
    algorithm: &'a Algorithm,
    mutants: usize,
    figures: Value,
    /// The reasons why a success is undecided.
    doubts: Vec<String>,
    outcome: Outcome,
}

enum Outcome {
    Generated,
    Passes { tests: usize, rounds: usize, never: usize },
    NothingCompared,
    Differs,
}

/// The sampled runs that the program has played.
#[derive(Default)]
pub(crate) struct Tested {
    runs: usize,
    /// The most of one run.
    processes: usize,
    rounds: usize,
}

impl Tested {
    pub(crate) fn add(&mut self, run: &Run) {
        self.runs += 1;
        self.processes = self.processes.max(run.scenario().setup.n);
        self.rounds = self.rounds.max(run.frames().len() - 1);
    }
}

impl fmt::Display for Tested {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let runs = counted(self.runs, "sampled run");
        write!(f, "{runs}, up to n = {} and {}", self.processes, counted(self.rounds, "round"))
    }
}

impl<'a> Report<'a> {
    pub(crate) fn new(args: &'a args::Conform, algorithm: &'a Algorithm, mutants: usize) -> Self {
        let figures = json!({ "algorithm": algorithm.name, "mutants": mutants });
        Report { args, algorithm, mutants, figures, doubts: vec![], outcome: Outcome::Generated }
    }

    fn say(&self, text: &str) {
        if !self.args.json {
            brief::print(text);
        }
    }

    fn list(&self, title: &str, items: &[String]) {
        if !items.is_empty() {
            self.say(&format!("{title}: {}", items.join(", ")));
        }
    }

    pub(crate) fn doubt(&mut self, reason: String) {
        self.doubts.push(reason);
    }

    /// `untaken` describes the branches that no test takes.
    pub(crate) fn suite(&mut self, suite: &Suite, untaken: &[String]) {
        let rounds: usize = suite.runs.iter().map(|run| run.frames().len() - 1).sum();
        let runs = counted(suite.runs.len(), "run");
        self.say(&format!("{}: {runs}, {} in all", self.algorithm.name, counted(rounds, "round")));
        suite.extents.iter().for_each(|extent| self.say(&searched(*extent)));

        let included = Vec::from_iter(suite.included.iter().map(ToString::to_string));
        self.list("the runs include", &included);
        self.doubts.extend(suite.missing.iter().map(|element| format!("no test has {element}")));
        for Extent { n, .. } in suite.extents.iter().filter(|_| self.args.n.is_some()) {
            if suite.runs.iter().all(|run| run.scenario().setup.n != *n) {
                self.doubts.push(format!("no test has n = {n}"));
            }
        }

        self.branches("branches", untaken);

        let survivors = |wanted: Survival| {
            let all = suite.survivors.iter().filter(|(survival, _)| *survival == wanted);
            Vec::from_iter(all.map(|(_, name)| name))
        };
        let killed = self.mutants - suite.survivors.len();
        self.say(&format!("mutants: {killed} of {} killed", self.mutants));
        for (survival, why) in [
            (Survival::Unreached, "different only in steps that no test leads them to"),
            (Survival::Alike, "like the model in every searched step"),
        ] {
            match survivors(survival) {
                names if names.is_empty() => {}
                names if self.args.details => {
                    self.say(&format!("  {} {why}:", names.len()));
                    names.iter().for_each(|name| self.say(&format!("    {name}")));
                }
                names => self.say(&format!("  {} {why}; --details lists them", names.len())),
            }
        }

        let extent =
            |it: &Extent| json!({ "n": it.n, "exhausted": it.exhausted, "sampled": it.sampled });
        self.figures["suite"] = json!({
            "runs": suite.runs.len(),
            "rounds": rounds,
            "phases": Vec::from_iter(suite.extents.iter().map(extent)),
            "included": included,
            "untaken": untaken,
            "killed": killed,
            "unreached": survivors(Survival::Unreached),
            "alike": survivors(Survival::Alike),
        });
    }

    /// `untaken` describes the branches that neither they nor the suite take.
    pub(crate) fn samples(&mut self, tested: &Tested, untaken: &[String]) {
        let Tested { runs, processes, rounds } = tested;
        self.say(&match runs {
            0 => "tested: only the runs of the suite".into(),
            _ => format!("tested: the runs of the suite, and {tested}"),
        });
        if self.figures["suite"]["untaken"] != json!(untaken) {
            self.branches("with these runs, branches", untaken);
        }
        self.figures["samples"] =
            json!({ "runs": runs, "n": processes, "rounds": rounds, "untaken": untaken });
    }

    fn branches(&self, title: &str, untaken: &[String]) {
        self.say(&format!(
            "{title}{}",
            if untaken.is_empty() { ": all taken" } else { " not taken:" }
        ));
        untaken.iter().for_each(|branch| self.say(&format!("  {branch}")));
    }

    pub(crate) fn written(&mut self, directory: &Path) {
        self.say(&format!("written: {}", directory.display()));
        self.figures["written"] = json!(directory.display().to_string());
    }

    /// No test has failed. `killed` mutants would have.
    pub(crate) fn tally(&mut self, tally: &Tally, killed: usize) {
        let Tally { tests, rounds, diverted, shortened, undecided, .. } = *tally;
        let [mut always, mut partly, mut never] = [vec![], vec![], vec![]];
        for part in Part::all(self.algorithm) {
            let name = part.name(self.algorithm);
            match tally.parts.get(&part) {
                None | Some((0, _)) => never.push(name),
                Some((times, of)) if times < of => partly.push(format!("{name} ({times} of {of})")),
                Some(_) => always.push(name),
            }
        }

        let skipped = tally.skipped.iter().map(|(p, k)| format!("{p} in {}", counted(*k, "run")));
        self.list("skipped", &Vec::from_iter(skipped));
        self.list("compared", &always);
        self.list("not always compared", &partly);
        self.list("never compared", &never);
        if diverted > 0 {
            let tests = counted(diverted, "test");
            self.say(&format!(
                "other allowed choices: in {tests}, of which {shortened} ended early"
            ));
        }
        self.say(&format!(
            "these comparisons kill {killed} of {}{}",
            counted(self.mutants, "mutant"),
            if self.figures["samples"].is_null() { "" } else { " in the suite alone" }
        ));

        if undecided > 0 {
            let tests = counted(undecided, "test");
            self.doubt(format!("in {tests} the model allows too many states; report more fields"));
        }
        self.outcome = match tally.has_compared {
            true => Outcome::Passes { tests, rounds, never: never.len() },
            false => Outcome::NothingCompared,
        };
        self.figures["tests"] = json!({
            "run": tests,
            "rounds": rounds,
            "skipped": tally.skipped.values().sum::<usize>(),
            "other_choices": diverted,
            "ended_early": shortened,
            "compared": always,
            "not_always_compared": partly,
            "never_compared": never,
            "killed": killed,
        });
    }

    pub(crate) fn difference(&mut self, text: &str, figures: Value) {
        // Wrapping would break the values and the command.
        if !self.args.json {
            println!("{text}");
        }
        self.figures["difference"] = figures;
        self.outcome = Outcome::Differs;
    }

    pub(crate) fn finish(mut self, time: Duration) -> Verdict {
        let (verdict, line) = match self.outcome {
            Outcome::Differs => {
                (Verdict::Violated, "fails: the program differs from the model".into())
            }
            Outcome::NothingCompared => (
                Verdict::Violated,
                "fails: no field and no message was compared, at most silence".into(),
            ),
            _ if !self.doubts.is_empty() => {
                (Verdict::Undecided, format!("undecided: {}", self.doubts.join("; ")))
            }
            Outcome::Generated => {
                (Verdict::Holds, "generated; `-- PROGRAM` tests a program".into())
            }
            Outcome::Passes { tests, rounds, never } => {
                let mut line =
                    format!("passes {}, {}", counted(tests, "test"), counted(rounds, "round"));
                if never > 0 {
                    line += &format!("; {} never compared", counted(never, "item"));
                }
                (Verdict::Holds, line)
            }
        };

        self.say(&format!("{line} ({:.2} s)", time.as_secs_f64()));
        if self.args.json {
            self.figures["undecided"] = json!(self.doubts);
            println!("{}", show::json(verdict, time.as_secs_f64(), self.figures));
        }
        verdict
    }
}

fn searched(Extent { n, exhausted, sampled }: Extent) -> String {
    let all = format!("all runs of {}", counted(exhausted, "phase"));
    let some = format!("some runs of up to {}", counted(sampled, "phase"));
    let extent = match (exhausted, sampled) {
        (0, 0) => "not finished, or without runs".into(),
        (0, _) => some,
        _ if sampled <= exhausted => all,
        _ => format!("{all}, and {some}"),
    };
    format!("  searched n = {n}: {extent}")
}
