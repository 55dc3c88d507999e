//! Runs tests on an implementation, and keeps what was compared and the earliest failure of each
//! kind.
//!
//! Example: the program resolves a tie in another way than the run does. The run is then executed
//! again with that choice, so the later mailboxes are still those of a run of the model.

use super::case::{Answer, Call, Case, Op};
use super::mutants::Mutants;
use super::oracle::{Coins, Oracle, Rejection};
use super::protocol::{self, Malformed, Reply};
use super::suite::Error;
use crate::outcomes::{Difference, Part};
use heardof_core::{Datum, Pid};
use heardof_explorer::scenario::model::Model;
use heardof_explorer::scenario::run::Run;
use std::collections::{BTreeMap, BTreeSet};

/// The program under test: takes a line, and returns the line that answers it.
pub type Implementation<'a> = &'a mut dyn FnMut(&str) -> Result<String, NoAnswer>;

/// Why the program has not answered.
pub type NoAnswer = Box<dyn std::error::Error>;

/// Why a test has failed.
#[derive(Debug)]
pub enum Cause {
    /// The model does not allow the answer.
    Differs(Difference),
    /// This line is no answer.
    Malformed(String, Malformed),
    /// The program has not answered.
    Silent(NoAnswer),
}

/// A failed test.
pub struct Failed {
    /// The run up to the round of the call, with the choices that the program has made.
    pub run: Run,
    /// The process that the program has played.
    pub process: Pid,
    /// The last call.
    pub call: Call,
    /// Its line.
    pub line: String,
    /// What is wrong.
    pub cause: Cause,
}

/// What the tests so far have covered.
#[derive(Default, Debug)]
pub struct Tally {
    /// The tests that the program has not skipped.
    pub tests: usize,
    /// Their rounds.
    pub rounds: usize,
    /// By process: the tests that it has skipped.
    pub skipped: BTreeMap<Pid, usize>,
    /// The tests in which it made other choices than the suite.
    pub diverted: usize,
    /// Those that ended early, because no run of the model was found to go on with.
    pub shortened: usize,
    /// The tests that were given up, because the model allows too many states.
    pub undecided: usize,
    /// By part: how often it was compared after `init`, and how often it could have been.
    pub parts: BTreeMap<Part, (usize, usize)>,
    /// Whether a field or a message was compared in some round. Silence alone does not count.
    pub has_compared: bool,
}

/// Tests one implementation.
pub struct Tester<'a> {
    model: &'a Model<'a>,
    coins: Coins,
    tally: Tally,
    /// The earliest come first. No two have the same function and part.
    failures: Vec<Failed>,
    /// The calls of each test of the suite that has passed, and what was reported after them.
    passed: Vec<(Case, BTreeSet<(Call, Part)>)>,
}

/// A test in progress. The run and the case explain all answers so far.
struct Trial<'a> {
    run: Run,
    case: Case,
    oracle: Oracle<'a>,
    answers: Vec<Answer>,
    is_diverted: bool,
}

impl<'a> Tester<'a> {
    /// A tester that has run no test.
    pub fn new(model: &'a Model<'a>, coins: Coins) -> Self {
        Tester { model, coins, tally: Tally::default(), failures: vec![], passed: vec![] }
    }

    /// It is complete only if no test has failed.
    pub fn tally(&self) -> &Tally {
        &self.tally
    }

    /// The earliest failure of each function and part. The one with the fewest rounds is the first.
    pub fn failures(&self) -> &[Failed] {
        &self.failures
    }

    /// How many mutants would have failed if they had reported what the program has.
    pub fn kills(&self, mutants: &Mutants) -> usize {
        let killed = mutants.iter().filter(|mutant| {
            self.passed.iter().any(|(case, reported)| {
                mutant.fails(
                    self.model,
                    case,
                    &|call, it| reported.contains(&(call, it)),
                    self.coins,
                )
            })
        });
        killed.count()
    }

    /// Lets the program play each correct process of each run, as long as it answers.
    pub fn test<'r>(
        &mut self,
        runs: impl Iterator<Item = &'r Run>,
        program: Implementation<'_>,
    ) -> Result<(), Error> {
        for run in runs {
            for case in Case::all(self.model, run).map_err(Error::Stuck)? {
                let Some(failed) = self.test_case(run, case, program) else { continue };

                // The program may have ended, or its lines may be out of step.
                if failed.kind().is_none() {
                    self.failures.extend(self.failures.is_empty().then_some(failed));
                    return Ok(());
                }
                self.add(failed);
            }
        }
        Ok(())
    }

    /// The same for a sampled run. These are too many for [`Tester::kills`], which leaves them out.
    pub fn test_sample(&mut self, run: &Run, program: Implementation<'_>) -> Result<(), Error> {
        let known = self.passed.len();
        let result = self.test(std::iter::once(run), program);
        self.passed.truncate(known);
        result
    }

    fn add(&mut self, failed: Failed) {
        let is_alike = |other: &Failed| other.kind() == failed.kind();
        if !self.failures.iter().any(|other| is_alike(other) && other.call <= failed.call) {
            self.failures.retain(|other| !is_alike(other));
            self.failures.push(failed);
            self.failures.sort_by_key(|failed| failed.call);
        }
    }

    fn test_case(&mut self, run: &Run, case: Case, program: Implementation<'_>) -> Option<Failed> {
        let planned = case.expected.len();
        let process = case.script.setup.id;
        let oracle = Oracle::new(self.model, &case.script, self.coins);
        let mut trial =
            Trial { run: run.clone(), case, oracle, answers: vec![], is_diverted: false };

        while let Some(&(call, _)) = trial.case.expected.get(trial.answers.len()) {
            let line = protocol::line(self.model.algorithm(), &trial.case.script, call);
            let answer = match trial.ask(self.model, call, &line, program) {
                Ok(Reply::Answer(answer)) => answer,
                Ok(Reply::Skip) => {
                    *self.tally.skipped.entry(process).or_default() += 1;
                    return None;
                }
                Err(cause) => return Some(trial.fail(call, line, cause)),
            };

            match trial.oracle.accept(&trial.case.script, call, &answer) {
                Ok(()) if trial.follow(self.model, answer) => {}
                Ok(()) => break,
                Err(Rejection::Differs(it)) => {
                    return Some(trial.fail(call, line, Cause::Differs(it)));
                }
                Err(Rejection::TooManyOutcomes) => {
                    self.tally.undecided += 1;
                    break;
                }
            }
        }

        self.tally.shortened += usize::from(trial.is_diverted && trial.answers.len() < planned);
        self.record(trial);
        None
    }

    fn record(&mut self, Trial { mut case, answers, is_diverted, .. }: Trial<'_>) {
        self.tally.tests += 1;
        self.tally.diverted += usize::from(is_diverted);
        case.expected.truncate(answers.len());

        let mut reported = BTreeSet::new();
        for ((call, _), answer) in case.expected.iter().zip(&answers) {
            reported.extend(answer.iter().map(|(part, _)| (*call, *part)));
            self.tally.rounds += usize::from(call.op == Op::Update);

            if call.op == Op::Init {
                continue;
            }

            self.tally.has_compared |= answer.iter().any(|(part, value)| match part {
                Part::Field(_) => true,
                Part::Halted => false,
                Part::Messages(_) => *value != Datum::map(vec![]),
            });
            for part in case.script.parts(self.model.algorithm(), *call) {
                let (compared, possible) = self.tally.parts.entry(part).or_default();
                *compared += usize::from(reported.contains(&(*call, part)));
                *possible += 1;
            }
        }
        self.passed.push((case, reported));
    }
}

impl Failed {
    /// The function and the part that differ; `None` if the program has given no proper answer.
    fn kind(&self) -> Option<(Op, Part)> {
        let Cause::Differs(difference) = &self.cause else { return None };
        Some((self.call.op, difference.part))
    }
}

impl Trial<'_> {
    fn ask(
        &self,
        model: &Model<'_>,
        call: Call,
        line: &str,
        program: Implementation<'_>,
    ) -> Result<Reply, Cause> {
        let algorithm = model.algorithm();
        let text = program(line).map_err(Cause::Silent)?;
        let malformed = |why| Cause::Malformed(text.clone(), why);
        let reply =
            protocol::reply(algorithm, &self.case.script, call, &text).map_err(malformed)?;

        let point = |call: Call| (call.op, self.case.script.place(algorithm, call));
        let mut so_far = self.case.expected.iter().zip(&self.answers);
        if let Reply::Answer(answer) = &reply
            && let Some((_, earlier)) = so_far.find(|((other, _), _)| point(*other) == point(call))
        {
            let parts = |answer: &Answer| BTreeSet::from_iter(answer.iter().map(|(part, _)| *part));
            if let Some(part) = parts(answer).symmetric_difference(&parts(earlier)).next() {
                return Err(malformed(Malformed::Omitted(part.name(algorithm))));
            }
        }
        Ok(reply)
    }

    /// Adds an answer that the oracle has accepted, and changes the choices of the run if they do not
    /// explain it. Returns whether the test can go on.
    fn follow(&mut self, model: &Model<'_>, answer: Answer) -> bool {
        let index = self.answers.len();
        if !self.case.expected[index].1.gives(&answer) {
            self.is_diverted = true;
            let Some((run, case)) = self.diverted(model, index) else { return false };
            self.run = run;
            self.case = case;
        }
        self.answers.push(answer);
        true
    }

    /// The run with the oracle's choices, if it has the same calls up to `index`. A message that the
    /// program does not report may have changed an earlier mailbox.
    fn diverted(&self, model: &Model<'_>, index: usize) -> Option<(Run, Case)> {
        let p = self.case.script.setup.id;
        let mut scenario = self.run.scenario().clone();
        for (round, (coin, choices)) in self.oracle.explanation().iter().enumerate() {
            scenario.decide(round, p, *coin, choices);
        }
        let mut run = self.run.clone();
        run.replace(model, scenario);
        let case = Case::of(model, &run, p).ok()??;

        let mut calls = self.case.expected.iter().zip(case.expected.get(..=index)?);
        let is_same = calls.all(|((old, _), (new, _))| {
            let [before, after] = [&self.case, &case].map(|it| it.script.steps.get(old.step));
            let mailboxes = before.zip(after).map(|(a, b)| a.mailbox.iter().eq(b.mailbox.iter()));
            old == new && (old.op != Op::Update || mailboxes == Some(true))
        });
        is_same.then_some((run, case))
    }

    fn fail(mut self, call: Call, line: String, cause: Cause) -> Failed {
        self.run.truncate(if call.op == Op::Init { 0 } else { call.step + 1 });
        Failed { run: self.run, process: self.case.script.setup.id, call, line, cause }
    }
}
