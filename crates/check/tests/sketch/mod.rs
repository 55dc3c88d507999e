//! Small algorithms of one round, written as the parts in which they differ.

use heardof_check::{Assessment, Monitor, Options, Report, assess};
use heardof_core::machine::Interpreted;
use std::path::Path;

const PROBLEMS: &str = include_str!("../../../language/src/problems.rs");

/// Every process hears all.
pub const GOOD: &str =
    "#[liveness] pub fn good(ho: &HeardOf<Self>) -> bool { ho.min_len() == ho.n() }";
/// Every process is done.
pub const ENDS: &str =
    "#[termination] pub fn ends(s: &System<Self>) -> bool { s.forall(|i| s[i].done) }";
/// No process is done.
pub const NEVER: &str =
    "#[property] pub fn never(s: &System<Self>) -> bool { s.forall(|i| !s[i].done) }";

/// An algorithm `P` with a field `done` and a round `A`.
#[derive(Clone, Copy)]
pub struct Sketch<'a> {
    /// More fields, and their initial values.
    pub fields: (&'a str, &'a str),
    pub input: &'a str,
    /// More items of `impl Process`.
    pub process: &'a str,
    pub send: &'a str,
    pub update: &'a str,
    /// The body of `ready`; empty for the default.
    pub ready: &'a str,
    pub specs: &'a [&'a str],
}

pub const BASE: Sketch<'static> = Sketch {
    fields: ("", ""),
    input: "()",
    process: "",
    send: "broadcast(true)",
    update: "",
    ready: "",
    specs: &[GOOD, ENDS],
};

impl Sketch<'_> {
    pub fn machine(&self) -> Interpreted {
        self.edited(&|source| source)
    }

    /// The machine of the source after `edit`.
    pub fn edited(&self, edit: &dyn Fn(String) -> String) -> Interpreted {
        let Sketch { fields: (fields, initial), input, process, send, update, ready, specs } = self;
        let ready = match *ready {
            "" => String::new(),
            body => format!(
                "fn ready(p: &P, mailbox: &Mailbox<bool>, ctx: &Context) -> Progress {{ {body} }}"
            ),
        };
        let source = format!(
            "use heardof::prelude::*;
            #[derive(State)] pub struct P {{ pub done: bool, {fields} }}
            #[process] impl Process for P {{
                type Input = {input};
                type Rounds = (A,);
                fn init(input: {input}, ctx: &Context) -> Self {{ Self {{ done: false, {initial} \
             }} }}
                {process}
            }}
            pub struct A;
            #[round] impl Round<P> for A {{
                type Message = bool;
                fn send(p: &P, ctx: &Context) -> Outbox<bool> {{ {send} }}
                fn update(p: &mut P, mailbox: &Mailbox<bool>, ctx: &Context) {{ {update} }}
                {ready}
            }}
            #[spec] impl P {{ {} }}",
            specs.join("\n")
        );
        let source = edit(source);
        let load = |_: &Path| Ok(source.clone().into_bytes());
        let mut reading = heardof_reader::read(Path::new("sketch.rs"), &load, PROBLEMS)
            .expect("the source is in memory");
        assert!(reading.errors.is_empty(), "{:?} in\n{source}", reading.errors);
        Interpreted::new(reading.algorithms.remove(0).algorithm)
    }

    /// The result of a check, whose counterexamples replay.
    pub fn assess(&self, options: &Options) -> Assessment<Report> {
        let machine = self.machine();
        let assessment =
            assess(&machine, options, Monitor::default()).expect("the checker covers it");
        assessment
            .report
            .violations
            .iter()
            .for_each(|violation| violation.run.replay(&machine).expect("the run replays"));
        assessment
    }
}

/// Options for one number of processes.
pub fn with(n: usize) -> Options {
    Options { n: Some(n..=n), ..Options::default() }
}
