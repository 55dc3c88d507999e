//! The branches of `send`, `update` and their helpers that no run of a check took.
//!
//! The check runs on [`Recorder::machine`], so every call counts, in whichever part of the search
//! it is made. A reduction skips only calls that equal another one up to the names of processes,
//! and those take the same branches.
//!
//! Example: ``raft.rs:97:9: the condition is never true, in `update` of Ack``.

mod split;

pub(crate) use split::SplitRecorder;

use crate::registry::Entry;
use heardof_check::scope::describe;
use heardof_check::{Assessment, Report};
use heardof_core::Datum;
use heardof_core::ir::components::is_generated;
use heardof_core::machine::wrapper::Wrapper;
use heardof_core::machine::{Machine, Moment, Stuck};
use heardof_core::mailbox::{Mailbox, Outbox, Tape};
use heardof_core::program::Program;
use heardof_core::program::branches::{Branch, Branches, Way};
use serde_json::{Value, json};

/// Runs an algorithm and records its branches.
pub(crate) struct Recorder<'a> {
    entry: &'a Entry,
    /// Whether the results come from the compiled functions. The program then repeats the calls
    /// that may take a new branch.
    is_compiled: bool,
    program: Program,
    branches: Branches,
}

impl<'a> Recorder<'a> {
    /// With `interpret`, compiled functions are not used.
    pub(crate) fn new(entry: &'a Entry, interpret: bool) -> Result<Self, crate::Failure> {
        let recording = entry.machine.typed_program().map(Program::recording_typed);
        let (program, branches) =
            recording.map_err(|error| crate::Failure::usage(format!("{}: {error}", entry.name)))?;
        Ok(Recorder { entry, is_compiled: entry.is_compiled && !interpret, program, branches })
    }

    /// The machine to check.
    pub(crate) fn machine(&self) -> &dyn Machine {
        if self.is_compiled { self } else { &self.program }
    }

    /// The lines of the report; none if every branch was taken.
    pub(crate) fn text(&self, assessment: &Assessment<Report>) -> String {
        let Some(bounds) = bounds(assessment) else { return String::new() };
        let mut out = String::new();
        for line in self.lines() {
            if out.is_empty() {
                out += &format!("branches that no explored run took ({bounds}):\n");
            }
            out += &format!("  {line}\n");
        }
        if self.branches.has_native() {
            out += "note: branches are not recorded in helpers, nor in a `send` or `update` that \
                    uses native code\n";
        }
        out
    }

    /// A description of each branch that no call has taken.
    pub(crate) fn lines(&self) -> Vec<String> {
        let line = |branch: &Branch| {
            let place = match self.file(branch) {
                Some(file) => format!("{file}:{}:{}", branch.at.line, branch.at.column),
                None => format!("line {}", branch.at.line),
            };
            let round = branch.round.as_ref().map_or(String::new(), |round| format!(" of {round}"));
            format!("{place}: {}, in `{}`{round}", description(branch.way), branch.function)
        };
        self.untaken().map(line).collect()
    }

    /// The field `branches` of `--json`.
    pub(crate) fn json(&self, assessment: &Assessment<Report>) -> Value {
        let Some(bounds) = bounds(assessment) else { return Value::Null };
        let one = |branch: &Branch| {
            json!({
                "function": branch.function, "round": branch.round, "file": self.file(branch), "line": branch.at.line,
                "column": branch.at.column, "branch": name(branch.way),
            })
        };
        json!({ "bounds": bounds, "untaken": self.untaken().map(one).collect::<Vec<_>>(), "native": self.branches.has_native() })
    }

    /// Records the branches of a call that another machine has made.
    fn repeat_update(&self, k: usize, state: &Datum, mailbox: &Mailbox<Datum>, at: &Moment<'_>) {
        // The first call has used up the tape.
        let ties = Tape::new(mailbox.tape().map_or(vec![], |tape| tape.script()));
        let _ = self.program.update(k, state, &mailbox.clone().with_ties(ties), &at.clone());
    }

    /// The untaken branches of the algorithm's own code. A component is checked by itself.
    fn untaken(&self) -> impl Iterator<Item = &Branch> {
        self.branches.untaken().filter(|branch| {
            !is_generated(&branch.function) && !branch.round.as_deref().is_some_and(is_generated)
        })
    }

    /// The file of a branch. Positions in the IR name no file, so it is the only one that has the
    /// keyword there and the function.
    fn file(&self, branch: &Branch) -> Option<&str> {
        let keyword = if matches!(branch.way, Way::Arm(_)) { "match" } else { "if" };
        let has_branch = |text: &str| {
            let line = text.lines().nth((branch.at.line as usize).checked_sub(1)?)?;
            let rest: String =
                line.chars().skip((branch.at.column as usize).checked_sub(1)?).collect();
            Some(rest.starts_with(keyword) && text.contains(&branch.function))
        };
        let mut files =
            self.entry.sources.iter().filter(|(_, text)| has_branch(text) == Some(true));
        files.next().filter(|_| files.next().is_none()).map(|(file, _)| file.as_str())
    }
}

/// The bounds within which every run was explored. A violation makes the list pointless, and may
/// have ended the search.
fn bounds(assessment: &Assessment<Report>) -> Option<String> {
    describe(&assessment.scope).filter(|_| assessment.report.violations.is_empty())
}

fn name(way: Way) -> String {
    match way {
        Way::Then => "then".into(),
        Way::Else => "else".into(),
        Way::Arm(k) => format!("arm {}", k + 1),
    }
}

fn description(way: Way) -> String {
    match way {
        Way::Then => "the condition is never true".into(),
        Way::Else => "the condition is never false".into(),
        Way::Arm(k) => format!("arm {} is never chosen", k + 1),
    }
}

/// The compiled functions. The result of a repeated call is not needed: tests compare the two
/// machines.
impl Wrapper for Recorder<'_> {
    fn inner(&self) -> &dyn Machine {
        &*self.entry.machine
    }
    fn on_send(&self, k: usize, state: &Datum, at: &Moment<'_>) -> Result<Outbox<Datum>, Stuck> {
        if self.branches.is_send_open(k) {
            let _ = self.program.send(k, state, &at.clone());
        }
        self.entry.machine.send(k, state, at)
    }
    fn on_update(
        &self,
        k: usize,
        state: &Datum,
        mailbox: &Mailbox<Datum>,
        at: &Moment<'_>,
    ) -> Result<Datum, Stuck> {
        let next = self.entry.machine.update(k, state, mailbox, at)?;
        if self.branches.is_update_open(k) {
            self.repeat_update(k, state, mailbox, at);
        }
        Ok(next)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::Registry;
    use heardof_algorithms::BenOr;
    use heardof_check::{Monitor, Options, assess};
    use heardof_core::{Phase, Pid, Value};
    use heardof_drivers::text::Lazy;

    mod forgetful {
        use heardof::prelude::*;

        #[derive(State)]
        pub(crate) struct Forgetful {
            pub remembers: bool,
        }

        #[process]
        impl Process for Forgetful {
            type Input = ();
            type Rounds = (Idle,);
            fn init(_: (), _: &Context) -> Self {
                Self { remembers: true }
            }
            fn restart(p: &mut Self, _: &Context) {
                p.remembers = false;
            }
        }

        pub(crate) struct Idle;

        #[round]
        impl Round<Forgetful> for Idle {
            type Message = ();
            fn send(_: &Forgetful, _: &Context) -> Outbox<()> {
                silent()
            }
            fn update(_: &mut Forgetful, _: &Mailbox<()>, _: &Context) {}
        }

        #[spec]
        impl Forgetful {}
    }

    #[test]
    fn wrappers_restart_like_their_machine() {
        let registry = Registry::new().with::<forgetful::Forgetful>();
        let entry = &registry.entries()[0];
        let recorder = Recorder::new(entry, false).expect("its types fit");
        let split = SplitRecorder::new(&recorder, false).expect("its types fit");
        let lazy = Lazy::read(entry.machine.algorithm());

        let at = Moment {
            id: Pid::new(0),
            n: 1,
            round: 0,
            phase: Phase::new(0),
            coordinator: Pid::new(0),
            parameters: &().to_datum(),
            coin: false,
            request: None,
            drew: false.into(),
        };
        let [before, after] =
            [true, false].map(|remembers| forgetful::Forgetful { remembers }.to_datum());
        for wrapper in [&recorder as &dyn Machine, &split, &lazy] {
            assert_eq!(wrapper.restart(&before, None, &at).as_ref(), Ok(&after));
        }
    }

    #[test]
    fn compiled_functions_take_the_branches_that_the_program_takes() {
        let registry = Registry::new().with::<BenOr>();
        let untaken = |n: usize, interpret: bool| {
            let recorder = Recorder::new(&registry.entries()[0], interpret).expect("its types fit");
            let options =
                Options { n: Some(n..=n), phases: Some(1), liveness: false, ..Options::default() };
            let assessment = assess(recorder.machine(), &options, Monitor::default())
                .expect("the checker covers it");
            recorder.json(&assessment)["untaken"].as_array().expect("nothing is violated").clone()
        };
        assert_eq!(untaken(1, false), untaken(1, true));
        assert_eq!(untaken(2, false), untaken(2, true));
        assert!(
            untaken(2, false).len() < untaken(1, false).len(),
            "a single process never sees two values"
        );
    }
}
