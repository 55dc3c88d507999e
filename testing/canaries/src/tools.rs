//! Injects bugs in checker, prover, simulator and certificate checker, one at a time, and prints
//! after how many conditions the campaign of random algorithms shows them.
//!
//! `cargo run --release --manifest-path testing/canaries/Cargo.toml --bin tool-canaries -- 2000`:
//! in so many conditions at most; names of bugs after it: only these; files (`.rs`): these instead
//! of its known input. Each bug has a process of its own, for some end the prover with a full
//! stack. Ends with 1 if one is not found, or if its input also fails without it.

use heardof_campaign::cases::{Drawn, Sources};
use heardof_campaign::oracle::{Fault, Judge};
use heardof_campaign::reading::read;
use heardof_campaign::{diagrams, features, phases, ranked, renamed};
use heardof_canaries::wrong_axioms::WRONG_AXIOMS;
use heardof_certify::injected_bug::SORTS_APART;
use heardof_check::injected_bug as check;
use heardof_core::ir::Algorithm;
use heardof_logic::injected_bug::{CHOICE_DRAWN_OUT, PHASE_IS_COUNT};
use heardof_prove::injected_bug as prove;
use heardof_sim::injected_bug as sim;
use std::io::{BufRead, BufReader};
use std::process::{Command, ExitCode, Stdio};
use std::sync::atomic::Ordering;
use std::time::Duration;

/// The most that the prover may take for one condition.
const TIMEOUT: Duration = Duration::from_millis(300);
/// The first word of the line with which a hunt tells its conditions so far.
const SO_FAR: &str = "...";

/// The bugs that random texts rarely expose, each with a file that does.
const KNOWN_FILES: [(&str, &str); 11] = [
    ("always-passed-on", "testdata/soundness/ticket.rs"),
    ("choice-drawn-out", "testdata/soundness/filter.rs"),
    ("crashed-compared", "testing/canaries/testdata/same_count.rs"),
    ("first-apart", "testdata/soundness/h2_first_states.rs"),
    ("halted-heard", "testdata/soundness/l1_halted_leaves_too_few.rs"),
    ("one-occurrence", "testdata/soundness/min_len.rs"),
    ("option-is-natural", "testdata/soundness/option_order.rs"),
    ("phase-is-count", "testdata/soundness/phase_as_count.rs"),
    ("renamed", "testdata/soundness/ticket.rs"),
    ("requests-forgotten", "testdata/soundness/requests.rs"),
    ("resilience-assumed", "testdata/soundness/resilience.rs"),
];

/// What is injected.
#[derive(Clone, Copy)]
enum Injected {
    Nothing,
    Check(check::Bug),
    Prove(prove::Bug),
    Simulate(sim::Bug),
    Certify,
}

impl Injected {
    fn all() -> Vec<Injected> {
        // `axiom-canaries` injects the wrong axioms.
        let prove = prove::Bug::ALL
            .iter()
            .copied()
            .filter(|bug| WRONG_AXIOMS.iter().all(|(axiom, _)| axiom != bug));
        let check = check::Bug::ALL.iter().copied();
        let bugs = check
            .map(Injected::Check)
            .chain(prove.map(Injected::Prove))
            .chain(sim::Bug::ALL.iter().copied().map(Injected::Simulate));
        [Injected::Nothing].into_iter().chain(bugs).chain([Injected::Certify]).collect()
    }
    fn name(self) -> &'static str {
        match self {
            Injected::Nothing => "nothing",
            Injected::Check(bug) => bug.name(),
            Injected::Prove(bug) => bug.name(),
            Injected::Simulate(bug) => bug.name(),
            Injected::Certify => "sorts-apart",
        }
    }
    fn says(self) -> &'static str {
        match self {
            Injected::Nothing => "No algorithm may expose a fault.",
            Injected::Check(bug) => bug.says(),
            Injected::Prove(bug) => bug.says(),
            Injected::Simulate(bug) => bug.says(),
            Injected::Certify => {
                "The certificate checker rejects formulas that mix counts, values and phases."
            }
        }
    }
    /// These files, or else the known one, if it has any.
    fn files(self, given: &[String]) -> Vec<String> {
        let known = KNOWN_FILES.iter().find(|(name, _)| *name == self.name());
        match known.filter(|_| given.is_empty()) {
            Some((_, path)) => vec![format!("{}/../../{path}", env!("CARGO_MANIFEST_DIR"))],
            None => given.to_vec(),
        }
    }
    /// In the place of what was injected before.
    fn inject(self) {
        check::inject(if let Injected::Check(bug) = self { Some(bug) } else { None });
        prove::inject(if let Injected::Prove(bug) = self { Some(bug) } else { None });
        sim::inject(if let Injected::Simulate(bug) = self { Some(bug) } else { None });
        CHOICE_DRAWN_OUT.store(prove::injected(prove::Bug::ChoiceDrawnOut), Ordering::Relaxed);
        PHASE_IS_COUNT.store(prove::injected(prove::Bug::PhaseIsCount), Ordering::Relaxed);
        SORTS_APART.store(matches!(self, Injected::Certify), Ordering::Relaxed);
    }
}

/// The seed of the first text that shows a fault, how, and after how many conditions.
struct Hunt {
    conditions: usize,
    found: Option<(u64, Fault)>,
}

fn hunt(judge: &Judge, sources: &Sources, first: u64, most: usize) -> Hunt {
    let mut seeds = first..u64::MAX;
    let mut conditions = 0;
    while conditions < most {
        println!("{SO_FAR} {conditions} conditions before seed {}", seeds.start);
        let batch = sources.batch(&mut seeds);
        let algorithms: Vec<&Algorithm> = batch.iter().map(|drawn| &drawn.algorithm).collect();
        for (Drawn { seed, .. }, findings) in batch.iter().zip(judge.judge_all(&algorithms)) {
            conditions += findings.figures.conditions;
            if let Some(fault) = findings.faults.into_iter().next() {
                return Hunt { conditions, found: Some((*seed, fault)) };
            }
        }
    }
    Hunt { conditions, found: None }
}

/// The same with a comparison that may find a difference for each seed. A seed counts as one
/// condition.
fn hunt_difference(
    first: u64,
    most: usize,
    kind: &str,
    compare: fn(u64) -> Option<String>,
) -> Hunt {
    for (seed, conditions) in (first..).zip(1..=most) {
        if let Some(difference) = compare(seed) {
            let fault = Fault { kind: kind.into(), what: difference };
            return Hunt { conditions, found: Some((seed, fault)) };
        }
    }
    Hunt { conditions: most, found: None }
}

/// What is found in files.
fn look(judge: &Judge, files: &[String]) -> Result<Hunt, String> {
    let mut hunt = Hunt { conditions: 0, found: None };
    for file in files {
        let text = std::fs::read_to_string(file).map_err(|error| format!("{file}: {error}"))?;
        let findings = judge.judge(&read(&text).map_err(|error| format!("{file}: {error}"))?);
        hunt.conditions += findings.figures.conditions;
        hunt.found = hunt.found.or(findings.faults.into_iter().next().map(|fault| (0, fault)));
    }
    Ok(hunt)
}

const HELP: &str = "\
Injects a bug in the tools, and searches for an algorithm that exposes it.

Usage: tool-canaries [CONDITIONS] [BUG]... [FILE.rs]...

CONDITIONS limits the conditions tested per bug (default: 2000). Without BUG, all bugs are \
                    injected in turn. The BUG `nothing` injects none.

Example: cargo run --release --manifest-path testing/canaries/Cargo.toml --bin tool-canaries -- \
                    2000 option-is-natural

Exit codes: 0 all bugs were found; 1 a bug was missed, or a fault appeared without an injected \
                    bug; 2 usage or environment.";

fn main() -> ExitCode {
    let mut words = std::env::args().skip(1).peekable();
    if words.peek().is_some_and(|word| word == "--help" || word == "-h") {
        println!("{HELP}");
        return ExitCode::SUCCESS;
    }
    let most = words.next().and_then(|most| most.parse().ok()).unwrap_or(2_000);
    let (files, names): (Vec<String>, Vec<String>) = words.partition(|word| word.ends_with(".rs"));
    let known: Vec<&str> = Injected::all().into_iter().map(Injected::name).collect();
    if let Some(name) = names.iter().find(|name| !known.contains(&name.as_str())) {
        eprintln!("unknown bug `{name}`; expected one of {}", known.join(", "));
        return ExitCode::from(2);
    }
    // Without a bug, the search is that of `heardof-campaign`.
    let is_wanted = |injected: &Injected| {
        names.iter().any(|name| name == injected.name())
            || names.is_empty() && !matches!(injected, Injected::Nothing)
    };
    let injected = Vec::from_iter(Injected::all().into_iter().filter(is_wanted));
    let ended = match injected.as_slice() {
        [one] => alone(*one, most, &one.files(&files)),
        many => many
            .iter()
            .try_fold(true, |well, one| Ok(apart(*one, most, &one.files(&files))? && well)),
    };
    match ended {
        Ok(true) => ExitCode::SUCCESS,
        Ok(false) => ExitCode::FAILURE,
        Err(why) => {
            eprintln!("{why}");
            ExitCode::from(2)
        }
    }
}

/// Hunts in this process, and prints what came of it: whether a bug was found, or nothing where
/// none is injected.
fn alone(injected: Injected, most: usize, files: &[String]) -> Result<bool, String> {
    use check::Bug::{ImageLosesMessage, OrderIgnored, ProjectionTooCoarse, UnionDropsNode};
    use check::Bug::{PhaseConstantRenamed, PhaseGapsIgnored, PhaseNumberIgnored};
    use check::Bug::{PhasePeriodIgnored, RotatesNamedProcesses};
    use prove::Bug::{EventsCoincide, OnlyFirstComponent, RankMayRise};

    injected.inject();
    let judge = Judge::new(TIMEOUT).map_err(|error| error.to_string())?;
    let search = |first, most| match injected {
        Injected::Check(OrderIgnored) => {
            let compare = |seed| renamed::compare(&renamed::source(seed)).err();
            hunt_difference(first, most, "renaming changes a result", compare)
        }
        Injected::Check(ImageLosesMessage | UnionDropsNode | ProjectionTooCoarse) => {
            let compare = |seed| diagrams::compare_source(&diagrams::source(seed)).err();
            hunt_difference(first, most, "diagrams change a result", compare)
        }
        Injected::Check(
            PhaseNumberIgnored
            | PhaseConstantRenamed
            | PhaseGapsIgnored
            | PhasePeriodIgnored
            | RotatesNamedProcesses,
        ) => {
            let compare = |seed| phases::compare(&phases::source(seed)).err();
            hunt_difference(first, most, "ranks of phases change a result", compare)
        }
        Injected::Prove(RankMayRise | EventsCoincide | OnlyFirstComponent) => {
            let compare = |seed| {
                let settings = features::prover_settings().expect("the judge has found the solver");
                ranked::compare(&ranked::source(seed), &settings).err().map(|why| why.details)
            };
            hunt_difference(first, most, "the tools differ on a goal with a rank", compare)
        }
        _ => hunt(&judge, &Sources::of_the_catalogue(), first, most),
    };

    let Hunt { conditions, found } =
        if files.is_empty() { search(0, most) } else { look(&judge, files)? };
    let input = |seed| if files.is_empty() { format!("seed {seed}") } else { "a file".into() };
    let how = found.as_ref().map(|(seed, fault)| format!("{}: {}", input(*seed), fault.kind));
    tell(injected, conditions, how);
    let Some((seed, _)) = found else { return Ok(matches!(injected, Injected::Nothing)) };
    if matches!(injected, Injected::Nothing) {
        return Ok(false);
    }

    Injected::Nothing.inject();
    let without = if files.is_empty() { search(seed, 1) } else { look(&judge, files)? };
    if without.found.is_some_and(|(first, _)| first == seed) {
        println!("    That input also fails without the bug.");
        return Ok(false);
    }
    Ok(true)
}

/// The same in a process of its own. One that a signal ends has shown its bug.
fn apart(injected: Injected, most: usize, files: &[String]) -> Result<bool, String> {
    let program = std::env::current_exe().map_err(|error| error.to_string())?;
    let mut command = Command::new(program);
    command
        .arg(most.to_string())
        .arg(injected.name())
        .args(files)
        .stdout(Stdio::piped())
        .stderr(Stdio::null());
    let mut child = command.spawn().map_err(|error| error.to_string())?;
    let output = BufReader::new(child.stdout.take().expect("it is piped"));

    let mut conditions = 0;
    for line in output.lines().map_while(Result::ok) {
        match progress(&line) {
            Some(so_far) => conditions = so_far,
            None => println!("{line}"),
        }
    }

    match child.wait().map_err(|error| error.to_string())?.code() {
        Some(0) => Ok(true),
        Some(1) => Ok(false),
        Some(_) => {
            Err(format!("{}: the search failed; run this bug alone to see why", injected.name()))
        }
        None => {
            tell(injected, conditions, Some("the program was killed by a signal".into()));
            Ok(!matches!(injected, Injected::Nothing))
        }
    }
}

/// The number of conditions in a line that begins with [`SO_FAR`].
fn progress(line: &str) -> Option<usize> {
    line.strip_prefix(SO_FAR)?.split_whitespace().next()?.parse().ok()
}

fn tell(injected: Injected, conditions: usize, how: Option<String>) {
    let found = how.map_or(format!("not found in {conditions} conditions"), |how| {
        format!("{conditions:>6} conditions, {how}")
    });
    println!("{:<20}{found}\n    {}", injected.name(), injected.says());
}
