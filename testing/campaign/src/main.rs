//! The command: a long campaign, one case of it, or files.

#![forbid(unsafe_code)]

mod commands;

use clap::Parser;
use heardof_campaign::cases::{Drawn, Sources};
use heardof_campaign::oracle::{Fault, Figures, Findings, Judge, Uses};
use heardof_campaign::reading::read;
use heardof_campaign::shrink;
use heardof_core::ir::Algorithm;
use heardof_prove::clock::Stopwatch;
use std::collections::BTreeMap;
use std::path::PathBuf;
use std::process::ExitCode;
use std::time::Duration;

/// Tests the checker, the prover and the certificate checker on random algorithms.
///
/// Without a subcommand, each seed generates an algorithm. The tools must agree on it: proved
/// claims hold for n = 1..3 and in simulated runs, the interpreter can replay counterexamples,
/// certificates are accepted, and reduction changes no verdict. An algorithm that exposes a fault
/// is shrunk and printed.
#[derive(Parser, Debug)]
#[command(
    name = "heardof-campaign",
    args_conflicts_with_subcommands = true,
    after_help = "Examples:
  cargo run --release -p heardof-campaign -- --minutes 10             # ten minutes, from seed 0
  cargo run --release -p heardof-campaign -- --seed 815 --cases 1     # repeat seed 815
  cargo run --release -p heardof-campaign -- target/campaign/815.rs   # a saved algorithm
  cargo run --release -p heardof-campaign -- compile --cases 2000     # compare with rustc
  cargo run --release -p heardof-campaign -- rewrite --cases 10000    # rewrites that must keep \
                  the verdict
  cargo run --release -p heardof-campaign -- reduction --cases 10000  # the checker with and \
                  without reduction
  cargo run --release -p heardof-campaign -- renaming --cases 5000    # the same for stored \
                  process ids
  cargo run --release -p heardof-campaign -- compose --cases 5000     # modular proofs
  cargo run --release -p heardof-campaign -- features --cases 3000    # late messages, restarts \
                  and roles
  cargo run --release -p heardof-campaign -- observe --cases 3000     # calls and restarts
  cargo run --release -p heardof-campaign -- ranks --cases 2000       # fairness and ranks

Exit codes: 0 no fault; 1 a fault was found (and shown); 2 usage or environment."
)]
struct Arguments {
    #[command(subcommand)]
    command: Option<commands::Command>,
    /// Files with algorithms to test instead of random ones.
    files: Vec<PathBuf>,
    /// The first seed.
    #[arg(long, default_value_t = 0)]
    seed: u64,
    /// The maximum number of algorithms.
    #[arg(long)]
    cases: Option<u64>,
    /// Stop once this many conditions are judged.
    #[arg(long)]
    conditions: Option<usize>,
    /// The time limit, in minutes.
    #[arg(long, default_value_t = 10)]
    minutes: u64,
    /// The prover's time limit for one condition, in milliseconds.
    #[arg(long, default_value_t = 300)]
    timeout: u64,
    /// Folders with algorithms to mutate, instead of those of this project.
    #[arg(long)]
    from: Vec<PathBuf>,
    /// Use only algorithms with collections, loops and methods.
    #[arg(long, conflicts_with = "from")]
    ordinary: bool,
    /// Use only algorithms with arbitrary loop bodies and over-approximated operations.
    #[arg(long, conflicts_with_all = ["from", "ordinary"])]
    loops: bool,
    /// The folder for shrunk algorithms that expose a fault.
    #[arg(long, default_value = "target/campaign")]
    keep: PathBuf,
    /// Stop at the first fault, and do not shrink the algorithm.
    #[arg(long)]
    first: bool,
    /// Print every algorithm before it is tested.
    #[arg(long)]
    print: bool,
}

/// How many texts of each kind of fault are made short.
const OF_EACH: usize = 2;
/// How long a text may be made shorter.
const LONGEST: Duration = Duration::from_secs(40);
/// How often progress is told.
const NEWS: Duration = Duration::from_secs(10);

fn main() -> ExitCode {
    let mut arguments = Arguments::parse();
    if let Some(command) = arguments.command.take() {
        return command.run().unwrap_or_else(|error| failed(&error.to_string()));
    }
    let judge = match Judge::new(Duration::from_millis(arguments.timeout)) {
        Ok(judge) => judge,
        Err(error) => return failed(&error.to_string()),
    };
    let campaign = Campaign {
        arguments,
        judge,
        kinds: BTreeMap::new(),
        figures: Figures::default(),
        axioms: BTreeMap::new(),
    };
    campaign.run().unwrap_or_else(|error| failed(&error))
}

fn failed(why: &str) -> ExitCode {
    eprintln!("{why}");
    ExitCode::from(2)
}

struct Campaign {
    arguments: Arguments,
    judge: Judge,
    /// How often each kind of fault was found.
    kinds: BTreeMap<String, usize>,
    figures: Figures,
    axioms: BTreeMap<String, Uses>,
}

impl Campaign {
    fn run(mut self) -> Result<ExitCode, String> {
        let started = Stopwatch::start();
        for file in self.arguments.files.clone() {
            let text = std::fs::read_to_string(&file)
                .map_err(|error| format!("{}: {error}", file.display()))?;
            let algorithm = read(&text).map_err(|error| format!("{}: {error}", file.display()))?;
            let findings = self.judge.judge(&algorithm);
            self.note(&text, &file.display().to_string(), findings, false);
        }
        if self.arguments.files.is_empty() {
            self.random(started)?;
        }
        println!("{} ({:.0} s)", told(&self.figures), started.elapsed().as_secs_f64());
        for (axiom, Uses { conditions, proved }) in &self.axioms {
            println!("  axiom {axiom}: in {conditions} conditions, {proved} proved");
        }
        for (kind, count) in &self.kinds {
            println!("{count} × {kind}");
        }
        Ok(ExitCode::from(u8::from(!self.kinds.is_empty())))
    }

    fn random(&mut self, started: Stopwatch) -> Result<(), String> {
        let folders = &self.arguments.from;
        let sources = match folders.as_slice() {
            [] if self.arguments.ordinary => Ok(Sources::ordinary()),
            [] if self.arguments.loops => Ok(Sources::loops()),
            [] => Sources::of_the_project(),
            _ => Sources::of(folders),
        };
        let sources = sources.map_err(|error| format!("{folders:?}: {error}"))?;
        let (first, limit) =
            (self.arguments.seed, Duration::from_secs(60 * self.arguments.minutes));
        let mut seeds =
            first..self.arguments.cases.map_or(u64::MAX, |cases| first.saturating_add(cases));
        let mut told_at = Duration::ZERO;
        while started.elapsed() <= limit && !self.is_done() {
            if started.elapsed() > told_at + NEWS {
                told_at = started.elapsed();
                eprintln!(
                    "seed {}: {} ({} s)",
                    seeds.start,
                    told(&self.figures),
                    told_at.as_secs()
                );
            }
            let batch = sources.batch(&mut seeds);
            if batch.is_empty() {
                break;
            }
            if self.arguments.print {
                batch.iter().for_each(|Drawn { seed, case, .. }| {
                    println!("// seed {seed}, of {:?}\n{}", case.of, case.text)
                });
            }
            let algorithms: Vec<&Algorithm> = batch.iter().map(|drawn| &drawn.algorithm).collect();
            for (Drawn { seed, case, .. }, findings) in
                batch.iter().zip(self.judge.judge_all(&algorithms))
            {
                self.note(&case.text, &seed.to_string(), findings, true);
            }
        }
        Ok(())
    }

    fn is_done(&self) -> bool {
        (self.arguments.first && !self.kinds.is_empty())
            || self.arguments.conditions.is_some_and(|most| self.figures.conditions >= most)
    }

    /// Tells what a text shows; `random` ones are made short.
    fn note(
        &mut self,
        text: &str,
        name: &str,
        Findings { figures, axioms, faults }: Findings,
        random: bool,
    ) {
        self.figures += figures;
        for (axiom, uses) in axioms {
            *self.axioms.entry(axiom).or_default() += uses;
        }

        let mut seen = vec![];
        for fault in faults {
            if seen.contains(&fault.kind) {
                continue;
            }
            seen.push(fault.kind.clone());
            let count = self.kinds.entry(fault.kind.clone()).or_default();
            *count += 1;
            if !random {
                println!("{name}: {fault}");
            } else if *count <= OF_EACH {
                println!("seed {name}, after {} conditions: {fault}", self.figures.conditions);
                if !self.arguments.first {
                    self.show(text, name, &fault);
                }
            }
        }
    }

    fn show(&self, text: &str, name: &str, fault: &Fault) {
        let started = Stopwatch::start();
        let mut shows = |text: &str| {
            if started.elapsed() > LONGEST {
                return false;
            }
            let found =
                read(text).map(|algorithm| self.judge.judge(&algorithm).faults).unwrap_or_default();
            found.iter().any(|found| found.kind == fault.kind)
        };
        let short = shrink(text, &mut shows);
        println!("{short}");
        let words: String =
            fault.kind.chars().map(|c| if c.is_ascii_alphanumeric() { c } else { '_' }).collect();
        let file = self.arguments.keep.join(format!("{name}_{words}.rs"));
        match std::fs::create_dir_all(&self.arguments.keep)
            .and_then(|()| std::fs::write(&file, short))
        {
            Ok(()) => {
                println!("reproduce: cargo run --release -p heardof-campaign -- {}", file.display())
            }
            Err(error) => println!("{}: {error}", file.display()),
        }
        let generator = match self.arguments {
            Arguments { loops: true, .. } => " --loops",
            Arguments { ordinary: true, .. } => " --ordinary",
            _ => "",
        };
        println!(
            "the algorithm before shrinking: cargo run --release -p heardof-campaign -- --print \
             --cases 1 --seed {name}{generator}\n"
        );
    }
}

fn told(figures: &Figures) -> String {
    let Figures {
        conditions,
        proved,
        refuted,
        certificates,
        replayed,
        evaluated,
        simulated,
        violated,
        uncovered,
        ..
    } = figures;
    let verdicts = format!(
        "{proved} proved ({certificates} certificates), {refuted} refuted ({replayed} replayed)"
    );
    format!(
        "{conditions} conditions: {verdicts}, {evaluated} formulas evaluated, {simulated} runs \
         simulated, {violated} claims violated, {uncovered} algorithms not covered"
    )
}
