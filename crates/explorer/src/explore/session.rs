//! Answers the requests of the page. It keeps the run of the last answer, and reads the algorithm
//! again when its file changes.
//!
//! Example: a request has the URL of the last answer and the action `Next`. The session evaluates
//! one round, and encodes only that one.

use super::action::{Action, File, Reply, Request, SetupEdit};
use super::address::{Address, Focus};
use super::host::Host;
use super::inspector::Inspector;
use super::search::{Found, Settings, search, search_setups};
use super::view::{self, Notice};
use super::{address, crash, edit};
use crate::scenario::findings::Kind;
use crate::scenario::model::Model;
use crate::scenario::run::Run;
use crate::scenario::start::suggested;
use crate::scenario::{Choices, Scenario};
use crate::scenario::{MAX_BYTES, MAX_ROUNDS, Subject, import, itf, text};
use crate::{Verdict, report};
use heardof_check::Values;
use heardof_check::run::onward::forgeable;
use heardof_check::scope::counted;
use heardof_core::{Datum, Pid};

/// The most forged messages that the page offers.
const MAX_SUGGESTIONS: usize = 200;

pub struct Session<'a> {
    model: Model<'a>,
    subject: Subject,
    host: &'a mut dyn Host,
    /// How often the source has been read.
    version: usize,
    /// The diagnostics of the source, if it has errors.
    errors: Option<String>,
    settings: Settings,
    /// The URL of the run that the command has opened, and what is said about that run.
    opening: (String, Vec<String>),
    /// `None` after the source has changed.
    current: Option<Current>,
    inspector: Inspector,
}

/// A run with its encoding.
struct Current {
    run: Run,
    /// One for each round.
    sections: Vec<String>,
    encoded: String,
}

impl Current {
    fn new(model: &Model<'_>, run: Run) -> Current {
        let mut current = Current { run, sections: vec![], encoded: String::new() };
        current.encode(model, 0);
        current
    }

    /// Encodes the run, of which the first `unchanged` rounds are as before. The last of these may
    /// have become the last of all, or no longer be.
    fn encode(&mut self, model: &Model<'_>, unchanged: usize) {
        let (scenario, algorithm) = (self.run.scenario(), model.algorithm());
        self.sections.truncate(unchanged.min(scenario.rounds.len()).saturating_sub(1));
        let missing = self.sections.len()..scenario.rounds.len();
        self.sections.extend(
            missing.map(|index| address::encode(&text::section(scenario, algorithm, index))),
        );
        self.encoded = address::encode(&text::head(scenario, algorithm)) + &self.sections.concat();
    }

    /// The frame to show first: where the verdict is decided, or else the last.
    fn highlight(&self, model: &Model<'_>) -> usize {
        self.run.report(model).headline().and_then(|(frame, _)| *frame).unwrap_or(self.last())
    }

    fn last(&self) -> usize {
        self.run.frames().len().saturating_sub(1)
    }
}

impl<'a> Session<'a> {
    /// A session that starts with `run`, and shows `remarks` beside it.
    pub fn new(
        model: Model<'a>,
        run: Run,
        remarks: Vec<String>,
        host: &'a mut dyn Host,
        settings: Settings,
    ) -> Session<'a> {
        let subject = run.scenario().subject.clone();
        let current = Current::new(&model, run);
        let url = address::join(&current.encoded, &Focus::default(), current.highlight(&model));
        let mut session = Session {
            model,
            subject,
            inspector: Inspector::new(host.sources()),
            host,
            version: 0,
            errors: None,
            settings,
            opening: (url, remarks),
            current: Some(current),
        };

        // The file may have been saved while the command was looking for a counterexample.
        session.read_source();
        session
    }

    /// Counts the changes of the source, which is read again if it has changed.
    pub fn version(&mut self) -> usize {
        self.read_source();
        self.version
    }

    fn read_source(&mut self) {
        let Some(read) = self.host.changed_algorithm(&self.subject.algorithm) else { return };
        self.version += 1;
        self.errors = read.as_ref().err().cloned();
        self.inspector = Inspector::new(self.host.sources());

        if let Some(algorithm) = read.ok().filter(|algorithm| algorithm != self.model.algorithm()) {
            (self.model, self.current) = (Model::interpreting(&algorithm), None);
            self.subject.algorithm = algorithm.name;
        }
    }

    /// Whether the run of `url` was made for an algorithm of this name, and all its choices apply.
    pub fn fits(&self, url: &str) -> bool {
        let scenario = text::parse(&recovered(url), self.model.algorithm()).ok();
        scenario.filter(|run| run.subject.algorithm == self.subject.algorithm).is_some_and(|run| {
            let findings = Run::new(&self.model, run).report(&self.model).findings;
            // A finding without a frame, such as "nothing is tested", applies to a new run too.
            !findings.iter().any(|(at, found)| at.is_some() && found.kind == Kind::Inapplicable)
        })
    }

    pub fn answer(&mut self, Request { url, action }: Request) -> Reply {
        let version = self.version();
        let (before, url) =
            (self.model.evaluated.get(), if url.is_empty() { self.opening.0.clone() } else { url });
        let mut reply = Reply { version, ..Reply::default() };
        if let Some(errors) = &self.errors {
            return Reply { url, html: view::source_errors(&self.subject, errors), ..reply };
        }
        let mut notices = vec![];
        let mut at = match (self.open(&url, &mut notices), &action) {
            (Ok(at), _) => at,
            (Err(_), Action::New | Action::Load { .. }) => {
                self.current = None;
                0
            }
            (Err(problem), _) => {
                return Reply {
                    html: view::unreadable(&self.subject, &problem, &recovered(&url)),
                    url,
                    ..reply
                };
            }
        };
        let result = self.act(&action, &mut at, &mut reply, &mut notices);
        // The URL does not have a bound that follows from the late messages of its run.
        let edited = self.current.as_ref().and_then(|it| it.run.scenario().with_implied_bound());
        edited.into_iter().for_each(|scenario| self.replace(scenario));

        let Some(current) = &self.current else {
            let text = if let Action::Load { value } = action { value } else { recovered(&url) };
            return Reply {
                html: view::unreadable(&self.subject, &result.err().unwrap_or_default(), &text),
                url,
                ..reply
            };
        };
        notices.extend(result.err().map(Notice::Refusal));
        if address::split(&self.opening.0).is_ok_and(|opened| opened.run == current.encoded)
            && version <= 1
        {
            notices.extend(self.opening.1.iter().cloned().map(Notice::Remark));
        }
        let at = at.min(current.last());
        self.inspector.compile(&self.model, &current.run);
        let html = view::page(&self.model, &current.run, at, &self.inspector, &notices);
        Reply {
            url: address::join(&current.encoded, &self.inspector.focus, at),
            html,
            evaluated: self.model.evaluated.get() - before,
            ..reply
        }
    }

    /// Makes the run of `url` the current one, and returns the frame to show.
    fn open(&mut self, url: &str, notices: &mut Vec<Notice>) -> Result<usize, String> {
        let Address { run: encoded, focus, at } =
            address::split(url).map_err(|why| format!("The URL is malformed: {why}"))?;
        self.inspector.focus = focus;
        if self.current.as_ref().is_none_or(|current| current.encoded != encoded) {
            let text =
                address::decode(encoded).map_err(|why| format!("The URL is malformed: {why}"))?;
            self.load(&text, notices)
                .map_err(|why| format!("The run in the URL cannot be opened: {why}"))?;
        }
        match &self.current {
            Some(current) if at <= current.run.scenario().rounds.len() => {
                Ok(at.min(current.last()))
            }
            _ => {
                Err(format!("The URL is malformed: `at={at}` is beyond the last round of its run"))
            }
        }
    }

    fn load(&mut self, text: &str, notices: &mut Vec<Notice>) -> Result<(), text::Malformed> {
        let mut scenario = text::parse(text, self.model.algorithm())?;
        let other = Some(std::mem::replace(&mut scenario.subject, self.subject.clone()).algorithm)
            .filter(|name| *name != self.subject.algorithm);
        notices
            .extend(other.map(|other| Notice::Remark(format!("This run was made for `{other}`."))));
        self.replace(scenario);
        Ok(())
    }

    fn replace(&mut self, scenario: Scenario) {
        let run = match self.current.take() {
            Some(Current { mut run, .. }) => {
                run.replace(&self.model, scenario);
                run
            }
            None => Run::new(&self.model, scenario),
        };
        self.current = Some(Current::new(&self.model, run));
    }

    /// How the page labels the current run if an action drops its rounds after the frame `at`.
    fn label(&self, at: usize) -> Option<String> {
        let run =
            &self.current.as_ref().filter(|current| at < current.run.scenario().rounds.len())?.run;
        let report = run.report(&self.model);
        let outcome = match report.headline().map(|(_, cause)| &cause.function) {
            None => "no violation".into(),
            Some(_) if report.verdict == Verdict::Undecided => "undecided".into(),
            Some(function) => format!("✗ {}", function.as_deref().unwrap_or("fails")),
        };
        Some(format!("{}, {outcome}", counted(run.scenario().rounds.len(), "round")))
    }

    /// The actions that replace the scenario.
    fn act(
        &mut self,
        action: &Action,
        at: &mut usize,
        reply: &mut Reply,
        notices: &mut Vec<Notice>,
    ) -> Result<(), String> {
        let left = match action {
            Action::New | Action::Load { .. } | Action::Setup(SetupEdit::Size { .. }) => {
                self.label(1)
            }
            Action::Branch | Action::Search => self.label(*at),
            _ => None,
        };
        let before =
            left.as_ref().and(self.current.as_ref()).map(|current| current.encoded.clone());
        match (action, &mut self.current) {
            (Action::New, _) => {
                // After an edit of the source, the command line may no longer fit.
                let setup = suggested(&self.model, self.settings.n, &self.settings.parameters)
                    .or_else(|| suggested(&self.model, None, &[]))
                    .ok_or("no admissible parameters were found for a small system")?;
                self.replace(Scenario {
                    subject: self.subject.clone(),
                    setup,
                    ..Scenario::default()
                });
                *at = 0;
            }
            (Action::Load { value }, _) => {
                self.load(value, notices)
                    .map_err(|why| format!("The scenario cannot be opened: {why}"))?;
                *at = self.current.as_ref().map_or(0, |current| current.highlight(&self.model));
            }
            (Action::Setup(change), Some(current)) => {
                let scenario = edit::setup(&self.model, current.run.scenario().clone(), change)?;
                self.replace(scenario);
            }
            (Action::Focus(change), Some(_)) => self.inspector.edit(change)?,
            (_, Some(current)) => {
                Turn { model: &self.model, current, at, host: self.host, settings: &self.settings }
                    .act(action, reply, notices)?
            }
            (_, None) => return Err("no run is open".into()),
        }
        reply.left = left
            .filter(|_| before.as_ref() != self.current.as_ref().map(|current| &current.encoded));
        Ok(())
    }
}

/// As much of the scenario in a URL as can be read.
fn recovered(url: &str) -> String {
    address::decode(address::split(url).map_or(url.trim_start_matches("run="), |parts| parts.run))
        .unwrap_or_default()
}

/// The sentence on the bound on late messages that a search from `run` has, if there is one.
fn late_bound(run: &Run) -> String {
    let sentence =
        |count: u8| format!(" A run has at most {}.", counted(count.into(), "late message"));
    run.scenario().late.bound.map(sentence).unwrap_or_default()
}

/// An action on the current run.
struct Turn<'a> {
    model: &'a Model<'a>,
    current: &'a mut Current,
    at: &'a mut usize,
    host: &'a dyn Host,
    settings: &'a Settings,
}

impl Turn<'_> {
    fn act(
        mut self,
        action: &Action,
        reply: &mut Reply,
        notices: &mut Vec<Notice>,
    ) -> Result<(), String> {
        let (model, at, run) = (self.model, *self.at, &self.current.run);
        let file = |extension: &str, text| {
            Some(File { name: format!("{}.{extension}", model.algorithm().name), text })
        };
        match action {
            Action::Show
            | Action::New
            | Action::Load { .. }
            | Action::Setup(_)
            | Action::Focus(_) => {}
            Action::Go { at } => *self.at = *at,
            Action::Back => *self.at = at.saturating_sub(1),
            Action::Last => *self.at = self.current.last(),
            Action::Next if at < self.current.last() => *self.at += 1,
            Action::Next => {
                self.advance(run.scenario().rounds.get(at).cloned().unwrap_or_default())?
            }
            Action::Repeat => self.advance(edit::repeated(run.scenario(), at))?,
            Action::Crash { p } => {
                let round = run.frames().get(at).and_then(|frame| frame.round.as_ref());
                let active = &round.ok_or("there is no round at the start")?.sets.active;
                let process = active.iter().copied().find(|active| active.index() == *p);
                let process = process.ok_or_else(|| format!("p{p} takes no step in this round"))?;
                crash::toggle(model, &mut self.current.run, at, process)?;
                self.current.encode(model, at - 1);
            }
            Action::Branch => {
                self.current.run.truncate(at);
                self.current.encode(model, at);
            }
            Action::Round(change) => {
                edit::round(model, &mut self.current.run, at, change)?;
                self.current.encode(model, at - 1);
            }
            Action::Search => notices.push(Notice::Remark(self.search()?)),
            Action::Text => reply.text = Some(text::print(run.scenario(), model.algorithm())),
            Action::SaveScenario => {
                reply.file = file("scenario", text::print(&run.as_test(model), model.algorithm()))
            }
            Action::SaveItf if run.frames().is_empty() => {
                return Err("the run has no first state".into());
            }
            Action::SaveItf => reply.file = file("itf.json", itf::trace(model, run)),
            Action::Suggest => reply.suggestions = self.suggestions(),
        }
        Ok(())
    }

    /// Sets the choices of the next round, and shows it.
    fn advance(&mut self, choices: Choices) -> Result<(), String> {
        let (at, run) = (*self.at, &mut self.current.run);
        let state = &run
            .frames()
            .get(at)
            .filter(|frame| !frame.is_stuck())
            .ok_or("the run cannot continue: it has no state here")?
            .state;
        if state.round >= MAX_ROUNDS || self.current.encoded.len() > MAX_BYTES / 2 {
            return Err(format!(
                "a run has at most {MAX_ROUNDS} rounds, and its URL at most {} MB",
                MAX_BYTES >> 21
            ));
        }
        run.set(self.model, at, choices);
        crash::follow_losses(self.model, run, at);
        self.current.encode(self.model, at);
        *self.at += 1;
        Ok(())
    }

    /// Replaces the later rounds by a run to a violation. Returns what happened.
    fn search(&mut self) -> Result<String, String> {
        let (model, at, run) = (self.model, *self.at, &mut self.current.run);
        let frame = run
            .frames()
            .get(at)
            .filter(|frame| !frame.is_stuck())
            .ok_or("the run has no state here")?;
        if let Some(outside) = run.frames()[..=at].iter().position(|frame| frame.is_outside()) {
            return Err(format!(
                "the run breaks an assumption {}, so a violation would say nothing",
                run.place(model, outside)
            ));
        } else if let Some(found) =
            frame.findings.iter().find(|found| found.kind == Kind::Violation)
        {
            return Err(format!(
                "{} here already; go back to search from an earlier state",
                found.text
            ));
        }
        let schedule = if model.has_arbitrary_coordinator {
            " Only the chosen sequence of coordinators was searched."
        } else {
            ""
        };

        // At the setup, the user's own inputs get the first half of the time.
        let varies_setup = at == 0 && run.scenario().setup.origin.is_none();
        let time = if varies_setup { self.settings.time / 2 } else { self.settings.time };
        let settings = &Settings { time, ..self.settings.clone() };
        let is_whole = run.frames()[0].state.now == run.frames()[0].state.first;
        let clients = model.clients.as_ref().filter(|_| is_whole);
        let points = || Vec::from_iter(run.frames()[..=at].iter().map(|frame| frame.point()));
        let earlier = clients.and_then(|it| it.calls(run.machine(model), &points()));
        let earlier = earlier.unwrap_or_default();
        let violation =
            match search(run.machine(model), (&earlier, &frame.state), settings, self.host)
                .map_err(|error| format!("the search failed: {error}"))?
            {
                Found::Nothing(_) if varies_setup => return self.search_setups(settings),
                Found::Nothing(covered) => return Ok(covered + schedule + &late_bound(run)),
                Found::Violation(violation) => violation,
            };
        let old = run.scenario().clone();
        run.truncate(at);
        if let Err(failure) = import::extend(model, run, &violation.run) {
            run.replace(model, old);
            return Err(failure.into());
        }

        let added = run.scenario().rounds[at..].iter();
        let recoveries: String = added
            .flat_map(|choices| choices.transitions.keys())
            .map(|p| format!(" {p} recovers, which the fault model allows."))
            .collect();
        self.current.encode(model, at);
        *self.at = self.current.last();
        Ok(format!(
            "The checker has added {}: {}.{recoveries}",
            counted(*self.at - at, "round"),
            violation.explanation
        ))
    }

    /// Replaces the whole run by one from another setup to a violation. Returns what happened.
    fn search_setups(&mut self, settings: &Settings) -> Result<String, String> {
        let run = &self.current.run;
        let max_late = run.scenario().late.bound;
        let first = &run.frames()[0].state;
        let found = search_setups((self.model, max_late), first, settings, self.host);
        let violation = match found.map_err(|error| format!("the search failed: {error}"))? {
            Found::Nothing(covered) => return Ok(covered + &late_bound(run)),
            Found::Violation(violation) => violation,
        };

        let subject = &run.scenario().subject;
        let run = import::violation(self.model, subject, &violation, max_late)?;
        let setup = &run.scenario().setup;
        let parameters = setup.parameters.iter().map(|(name, it)| format!(", {name} = {it}"));
        let correct = setup.inputs.iter().filter(|(p, _)| !setup.faulty.contains(p));
        let inputs = correct.map(|(p, input)| format!(", input {p} = {input}"));
        let faulty = setup.faulty.iter().map(|p| format!(", {p} is faulty"));
        let mut remark = format!(
            "The checker has chosen a setup (n = {}{}) and {}: {}.",
            setup.n,
            parameters.chain(inputs).chain(faulty).collect::<String>(),
            counted(run.scenario().rounds.len(), "round"),
            violation.explanation
        );
        remark.extend(report::caveat(self.model, &run).map(|caveat| format!(" {caveat}")));

        *self.current = Current::new(self.model, run);
        *self.at = self.current.last();
        Ok(remark)
    }

    /// What the correct processes send in the round that is shown, then the other messages that the
    /// checker would forge.
    fn suggestions(&self) -> Vec<String> {
        let (run, at) = (&self.current.run, *self.at);
        let Some(round) = run.frames().get(at).and_then(|frame| frame.round.as_ref()) else {
            return vec![];
        };
        let (before, n) = (&run.frames()[at - 1].state, run.scenario().setup.n);
        let sent = Pid::all(n)
            .flat_map(|from| Pid::all(n).filter_map(move |to| round.sent(from, to).cloned()));
        let mut all: Vec<Datum> = vec![];
        for message in sent.chain(forgeable(
            run.machine(self.model),
            before,
            Values::Fixed(self.settings.values()),
        )) {
            all.extend((all.len() < MAX_SUGGESTIONS && !all.contains(&message)).then_some(message));
        }
        all.iter().map(Datum::to_string).collect()
    }
}
