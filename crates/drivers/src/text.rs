//! Algorithms read from source at run time: those embedded in a program, with their related data,
//! and those in files. One type runs them all.
//!
//! An embedded algorithm is parsed on first use, so that no command waits for algorithms that it
//! does not need.

use crate::Failure;
use crate::typed::{Campaign, Fixed, Of, Typed};
use heardof_core::ir::Algorithm;
use heardof_core::machine::wrapper::Wrapper;
use heardof_core::machine::{Compiled, Stuck};
use heardof_core::program::TextInput;
use heardof_core::trace::{Findings, Forgeries, ReplayError, Replayer, Trace};
use heardof_core::{Datum, Machine, Pid, Program, TextProcess};
use heardof_net::{
    Application, Cluster, Event, FaultyOptions, Load, Measured, Options, Outcome, ServeOptions,
    Session, Summary, load,
};
use heardof_node::InstanceId;
use heardof_node::faulty::Lie;
use heardof_sim::{Coverage, Judged, Liars, Plan, Tally, What};
use std::collections::BTreeMap;
use std::path::Path;
use std::sync::{Arc, LazyLock};

/// An algorithm of a program, and what belongs to it.
#[derive(Clone, Copy, Debug)]
pub struct Text {
    /// Its type in snake case.
    pub name: &'static str,
    /// The source of its file.
    pub text: &'static str,
    /// See [`Text::reasons()`].
    pub reasons: &'static str,
    /// See [`Text::gap()`].
    pub gap: Option<&'static str>,
    /// See [`Text::wrong()`].
    pub wrong: Option<&'static str>,
}

impl Text {
    /// The algorithm of this name (its type in snake case), which is the only one in `text`. That
    /// may use other texts of the program, as modules beside it or of `heardof_algorithms`.
    pub const fn new(name: &'static str, text: &'static str) -> Text {
        Text { name, text, reasons: "", gap: None, wrong: None }
    }
    /// With the written reasons of its mutants that survive: lines `<mutant id> = <reason>`.
    pub const fn reasons(self, reasons: &'static str) -> Text {
        Text { reasons, ..self }
    }
    /// Not proved for every n yet: why, and what was checked instead.
    pub const fn gap(self, why: &'static str) -> Text {
        Text { gap: Some(why), ..self }
    }
    /// A wrong variant, and what is wrong with it: `--all` leaves it out.
    pub const fn wrong(self, why: &'static str) -> Text {
        Text { wrong: Some(why), ..self }
    }
    /// Reads it, and the texts `beside` it that it uses.
    pub fn reading(self, beside: &[Text], problems: &str) -> heardof_reader::Reading {
        let named = |path: &Path| beside.iter().find(|text| path.to_str() == Some(&text.path()));
        let load = |path: &Path| {
            let path = path.strip_prefix(heardof_reader::CATALOGUE).unwrap_or(path);
            named(path).map(|text| text.text.into()).ok_or(std::io::ErrorKind::NotFound.into())
        };
        let path = self.path();
        heardof_reader::read(Path::new(&path), &load, problems)
            .unwrap_or_else(|error| panic!("{path}: {error}"))
    }
    fn program(self, beside: &[Text], problems: &str) -> &'static Program {
        let path = self.path();
        let reading = self.reading(beside, problems);
        let found = reading.algorithms.iter().find(|read| read.algorithm.name == self.name);
        program(
            &found
                .unwrap_or_else(|| {
                    panic!("{path} has no algorithm of this name: {:?}", reading.errors)
                })
                .algorithm,
        )
    }
    fn path(self) -> String {
        format!("{}.rs", self.name)
    }
}

fn program(algorithm: &Algorithm) -> &'static Program {
    Program::new(algorithm).expect("the reader rejects an algorithm with sort errors").permanent()
}

type Make = Box<dyn FnOnce() -> &'static Program + Send + Sync>;

/// The program of a text, which is made when it is first needed; and what is fixed in its
/// simulations.
#[derive(Clone)]
pub struct Lazy(Arc<LazyLock<&'static Program, Make>>, Fixed);

impl Lazy {
    /// That of a text of the program, which has the others `beside` it.
    pub fn of(text: Text, beside: &'static [Text], problems: &'static str) -> Lazy {
        Lazy(
            Arc::new(LazyLock::new(Box::new(move || text.program(beside, problems)))),
            Fixed::default(),
        )
    }
    /// That of an algorithm which was read.
    pub fn read(algorithm: &Algorithm) -> Lazy {
        let program = program(algorithm);
        Lazy(Arc::new(LazyLock::new(Box::new(move || program))), Fixed::default())
    }
    fn program(&self) -> &'static Program {
        **self.0
    }
    fn run<T>(&self, work: impl FnOnce(&Of<TextProcess>) -> T) -> T {
        self.program().in_force(|| work(&Of::new(self.1.clone())))
    }
}

impl Wrapper for Lazy {
    fn inner(&self) -> &dyn Machine {
        self.program()
    }
}

impl Compiled for Lazy {
    fn digest_state(&self, state: &Datum) -> Result<u64, Stuck> {
        self.program().digest_state(state)
    }
    fn digest_message(&self, k: usize, message: &Datum) -> Result<u64, Stuck> {
        self.program().digest_message(k, message)
    }
}

impl Typed for Lazy {
    fn run(
        &self,
        cluster: &Cluster,
        id: usize,
        input: &str,
        options: &Options,
        on_news: &mut dyn FnMut(&Event<'_>),
    ) -> Result<Outcome, Failure> {
        Lazy::run(self, |of| of.run(cluster, id, input, options, on_news))
    }
    fn run_long_lived(
        &self,
        cluster: &Cluster,
        id: usize,
        input: &str,
        session: &Session,
        app: &mut dyn Application,
    ) -> Result<Summary, Failure> {
        Lazy::run(self, |of| of.run_long_lived(cluster, id, input, session, app))
    }
    fn run_faulty(
        &self,
        cluster: &Cluster,
        id: usize,
        inputs: &[String],
        options: &FaultyOptions,
        stop: &dyn Fn() -> bool,
    ) -> Result<BTreeMap<Lie, u64>, Failure> {
        Lazy::run(self, |of| of.run_faulty(cluster, id, inputs, options, stop))
    }
    fn replay(
        &self,
        replayer: Replayer<'_>,
        traces: &[Trace],
        fingerprint: u64,
    ) -> Result<Findings, ReplayError> {
        Lazy::run(self, |of| of.replay(replayer, traces, fingerprint))
    }
    fn simulate(&self, campaign: &Campaign<'_>) -> Result<(Tally, Coverage), Failure> {
        Lazy::run(self, |of| of.simulate(campaign))
    }
    fn shrink(&self, plan: &Plan, what: What, campaign: &Campaign<'_>) -> Result<Judged, Failure> {
        Lazy::run(self, |of| of.shrink(plan, what, campaign))
    }
    fn simulate_one(&self, seed: u64, campaign: &Campaign<'_>) -> Result<Judged, Failure> {
        Lazy::run(self, |of| of.simulate_one(seed, campaign))
    }
    fn traces(
        &self,
        plan: &Plan,
        instance: usize,
        campaign: &Campaign<'_>,
    ) -> Result<(Vec<Trace>, Vec<bool>, Forgeries), Failure> {
        Lazy::run(self, |of| of.traces(plan, instance, campaign))
    }
    fn liars(&self, plan: &Plan) -> Liars {
        Lazy::run(self, |of| of.liars(plan))
    }
    fn fixed(&self) -> &Fixed {
        &self.1
    }
    fn fixing(&self, fixed: Fixed) -> Box<dyn Typed> {
        Box::new(Lazy(self.0.clone(), fixed))
    }
    fn takes_load(&self) -> bool {
        true
    }
    fn load(
        &self,
        cluster: &Cluster,
        me: Pid,
        options: &ServeOptions,
        amount: Load,
    ) -> Result<Measured, Failure> {
        let input =
            |instance: InstanceId, me: Pid| TextInput::drawn(instance << 16 | me.index() as u64);
        let subject =
            heardof_net::Workload::<TextProcess> { input, decision: TextProcess::digest_outputs };
        Lazy::run(self, |_| Ok(load(cluster, me, options, amount, &subject)?))
    }
}
