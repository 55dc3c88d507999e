//! `demo`: a short tour of the main commands.
//!
//! For example, it prints `$ heardof prove one_third_rule`, and then the result in a few lines.

use crate::args::{Args, Command, Demo};
use crate::brief::Detail;
use crate::registry::Registry;
use crate::show::{now, program};
use crate::{Failure, Verdict};
use clap::Parser;

pub(crate) fn demo(registry: &Registry, args: &Demo) -> Result<Verdict, Failure> {
    let start = now();
    let program = program();
    let detail = if args.full { Detail::Full } else { Detail::Brief };

    let mut verdict = Verdict::Holds;
    for words in registry.demos() {
        println!("$ {program} {}", words.join(" "));
        verdict = verdict.and(step(registry, &words, detail)?);
        println!();
    }

    let hint = match detail {
        Detail::Full => String::new(),
        Detail::Short | Detail::Brief => {
            format!("; `{program} demo --full` prints the whole reports")
        }
    };
    println!("demo: {} ({:.1} s){hint}", verdict.word(), start.elapsed().as_secs_f64());
    Ok(verdict)
}

/// Runs one command as it is printed. Only the report is shorter, of `check`, `prove` and `cluster`.
fn step(registry: &Registry, words: &[String], detail: Detail) -> Result<Verdict, Failure> {
    let parsed = Args::try_parse_from(["heardof".to_string()].iter().chain(words));
    let mut command = parsed.map_err(|error| Failure::usage(error.to_string()))?.command;
    match &mut command {
        Command::Check(args) => args.report.of_demo = Some(detail),
        Command::Prove(args) => args.aids.report.of_demo = Some(detail),
        Command::Cluster(args) => args.detail = detail,
        Command::Demo(_) => return Err(Failure::usage("a demo does not run itself")),
        _ => {}
    }

    crate::dispatch(registry, command)
}
