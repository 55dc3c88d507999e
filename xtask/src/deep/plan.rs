//! The steps of each part of `deep`, as Cargo commands.
//!
//! For example, `fuzz` has a build, and a search for each program in `fuzz/Cargo.toml`. The crates
//! outside the workspace get its target directory and profiles, and so share third-party artifacts.

use super::options::{Options, Part};
use crate::Fallible;
use crate::files::write;
use crate::{earlier, manifest};
use fs_err as fs;
use std::path::{Path, PathBuf};
use std::process::Command;

const CANARIES: &str = "testing/canaries";
const FUZZ: &str = "fuzz";
const BENCHES: &str = "benches/peers";
const ELECTION: &str = "examples/raft-election";
const WORKSPACE: &str = ".";

/// The package and the target of each program in [`CAMPAIGNS`], with the directory of its
/// workspace. Without a package, a program shares its libraries with `heardof`.
const TOOLS: (&str, &str) = (WORKSPACE, "--bin heardof-campaign");
const LOG: (&str, &str) = (CANARIES, "--bin log-canaries");
const RUNTIME: (&str, &str) = (CANARIES, "--bin runtime-canaries");
const FRAMES: (&str, &str) = (WORKSPACE, "-p heardof-node -F examples --example hostile");
const CERTIFICATES: (&str, &str) =
    (WORKSPACE, "-p heardof-certify -F examples --example corruptions");

/// Name, program, arguments, and the number of seeds in a batch. In the arguments, `FIRST` stands
/// for the first seed of a batch, and `COUNT` for that number.
const CAMPAIGNS: [(&str, (&str, &str), &str, u64); 26] = [
    ("verdicts", TOOLS, "--seed FIRST --cases COUNT", 100),
    ("verdicts, ordinary Rust", TOOLS, "--ordinary --seed FIRST --cases COUNT", 50),
    ("verdicts, loops and sums", TOOLS, "--loops --seed FIRST --cases COUNT", 16),
    ("rustc", TOOLS, "compile --seed FIRST --cases COUNT", 100),
    ("rustc, ordinary Rust", TOOLS, "compile --ordinary --seed FIRST --cases COUNT", 100),
    ("rewrites", TOOLS, "rewrite --seed FIRST --cases COUNT", 200),
    ("reductions", TOOLS, "reduction --seed FIRST --cases COUNT", 200),
    ("stored ids", TOOLS, "renaming --seed FIRST --cases COUNT", 200),
    ("stored phases", TOOLS, "phases --seed FIRST --cases COUNT", 200),
    ("decision diagrams", TOOLS, "diagrams --seed FIRST --cases COUNT", 200),
    ("compositions", TOOLS, "compose --seed FIRST --cases COUNT", 100),
    ("late messages, restarts, roles", TOOLS, "features --seed FIRST --cases COUNT", 150),
    ("calls and restarts", TOOLS, "observe --seed FIRST --cases COUNT", 150),
    ("fairness and ranks", TOOLS, "ranks --seed FIRST --cases COUNT", 200),
    ("log simulation", LOG, "campaign FIRST COUNT", 200),
    ("log with algorithms", LOG, "campaign FIRST COUNT mixed", 200),
    ("log with stable_log", LOG, "campaign FIRST COUNT stable_log", 200),
    ("log with raft", LOG, "campaign FIRST COUNT raft", 200),
    ("log with failing algorithms", LOG, "campaign FIRST COUNT failing", 200),
    ("log with new programs", LOG, "deployments FIRST COUNT", 200),
    ("log with timers", LOG, "timers FIRST COUNT", 200),
    ("runtime simulation", RUNTIME, "campaign FIRST COUNT", 200),
    ("runtime with a faulty member", RUNTIME, "campaign FIRST COUNT byzantine", 200),
    ("runtime with calls", RUNTIME, "campaign FIRST COUNT calls", 200),
    ("hostile frames", FRAMES, "--seed FIRST", 1),
    ("corrupt certificates", CERTIFICATES, "--count 200 --seed FIRST crates/certify/proofs", 1),
];

/// The coverage instrumentation that guides libFuzzer. Only sanitizers need a nightly compiler.
const FUZZ_FLAGS: &str = "--cfg fuzzing -Cdebug-assertions -Cpasses=sancov-module \
                          -Cllvm-args=-sanitizer-coverage-level=4 \
                          -Cllvm-args=-sanitizer-coverage-inline-8bit-counters \
                          -Cllvm-args=-sanitizer-coverage-pc-table \
                          -Cllvm-args=-sanitizer-coverage-trace-compares";
/// An input that takes longer is a finding.
const FUZZ_INPUT_SECONDS: u32 = 60;

pub(crate) struct Step {
    pub part: Part,
    pub name: String,
    pub work: Work,
}

pub(crate) enum Work {
    /// The later steps of the part run only if this passes.
    Setup(Command),
    Test(Command),
    /// A search by libFuzzer, which is given its time as an argument.
    Fuzz(Command),
    /// A search in batches of `seeds` seeds. `command` takes the first seed of a batch.
    Batches {
        seeds: u64,
        command: Box<dyn Fn(u64) -> Command>,
    },
}

impl Work {
    pub(crate) fn is_search(&self) -> bool {
        matches!(self, Work::Fuzz(_) | Work::Batches { .. })
    }
}

/// The steps of the selected parts. It also writes the files that they need.
pub(crate) fn steps(root: &Path, options: &Options) -> Fallible<Vec<Step>> {
    let cargo = Cargo::prepare(root, &options.profile)?;
    let mut steps = vec![];
    for &part in &options.parts {
        let works = match (part, options.check) {
            (Part::Canaries, false) => canaries(&cargo)?,
            (Part::Canaries, true) => check(&cargo, CANARIES, ""),
            (Part::Campaigns, false) => campaigns(&cargo),
            // The workspace and the canaries contain all campaigns.
            (Part::Campaigns, true) => vec![],
            (Part::Fuzz, false) => fuzz(&cargo)?,
            (Part::Fuzz, true) => check(&cargo, FUZZ, "--no-default-features"),
            (Part::Algorithms, false) => algorithms(&cargo),
            (Part::Algorithms, true) => check_algorithms(&cargo),
            (Part::Repetitions, false) => repetitions(&cargo),
            (Part::Users, false) => users(&cargo),
            (Part::Conformance, false) => conformance(&cargo),
            (Part::Repetitions | Part::Users | Part::Conformance, true) => vec![],
            (Part::Benches, false) => check(&cargo, BENCHES, "--locked --all-features"),
            // The feature adds only the program of openraft, and many dependencies.
            (Part::Benches, true) => check(&cargo, BENCHES, "--locked"),
        };
        steps.extend(works.into_iter().map(|(name, work)| Step { part, name, work }));
    }

    if steps.is_empty() {
        return Err("nothing to check: the workspace and `canaries` contain these parts".into());
    }
    Ok(steps)
}

type Works = Vec<(String, Work)>;

fn solver(cargo: &Cargo) -> (String, Work) {
    ("solver".into(), Work::Setup(cargo.command("run --quiet -p xtask -- solver")))
}

fn canaries(cargo: &Cargo) -> Fallible<Works> {
    let mut works = vec![
        solver(cargo),
        ("build".into(), Work::Setup(cargo.with_profile("build", CANARIES, "--bins --tests"))),
        ("test".into(), Work::Test(cargo.with_profile("test", CANARIES, "-- --include-ignored"))),
    ];
    for program in cargo.programs(CANARIES)? {
        let run = cargo.with_profile("run", CANARIES, &format!("--quiet --bin {program}"));
        works.push((program, Work::Test(run)));
    }
    Ok(works)
}

fn campaigns(cargo: &Cargo) -> Works {
    let mut works = vec![solver(cargo)];
    for (directory, target) in [TOOLS, LOG, RUNTIME, FRAMES, CERTIFICATES] {
        let name = format!("build {}", target.rsplit(' ').next().unwrap_or(target));
        works.push((name, Work::Setup(cargo.with_profile("build", directory, target))));
    }

    for (name, (directory, target), arguments, seeds) in CAMPAIGNS {
        let cargo = cargo.clone();
        let line = format!("--quiet {target} -- {arguments}").replace("COUNT", &seeds.to_string());
        let command = Box::new(move |first: u64| {
            cargo.with_profile("run", directory, &line.replace("FIRST", &first.to_string()))
        });
        works.push((name.into(), Work::Batches { seeds, command }));
    }
    works
}

fn fuzz(cargo: &Cargo) -> Fallible<Works> {
    let instrumented = |verb, line: &str| {
        // With an explicit target, the flags do not apply to build scripts and macros.
        let mut command = cargo.with_profile(verb, FUZZ, &format!("--target host-tuple {line}"));
        command.env("RUSTFLAGS", FUZZ_FLAGS).env_remove("CARGO_ENCODED_RUSTFLAGS");
        command
    };

    let mut works = vec![("build".into(), Work::Setup(instrumented("build", "--bins")))];
    for program in cargo.programs(FUZZ)? {
        let corpus = cargo.scratch().join("corpus").join(&program);
        fs::create_dir_all(&corpus)?;

        let mut run = instrumented("run", &format!("--quiet --bin {program} --"));
        // libFuzzer adds inputs only to the first directory, so the committed seeds do not change.
        run.arg(corpus).arg(format!("{FUZZ}/corpus/{program}"));
        run.arg(format!("-artifact_prefix={}-", cargo.scratch().join(&program).display()));
        run.arg(format!("-timeout={FUZZ_INPUT_SECONDS}"));
        run.args(["-verbosity=0", "-print_funcs=0", "-print_final_stats=1"]);
        works.push((program, Work::Fuzz(run)));
    }
    Ok(works)
}

fn algorithms(cargo: &Cargo) -> Works {
    let test = |rest| {
        let line = format!("--features heardof-catalogue/every-algorithm --test native {rest}");
        cargo.with_profile("test", WORKSPACE, &line)
    };
    vec![
        ("build".into(), Work::Setup(test("--no-run"))),
        ("compare".into(), Work::Test(test("-- --include-ignored"))),
    ]
}

fn repetitions(cargo: &Cargo) -> Works {
    // The slow tests are written for their own profile, and `.cargo/rustc` optimises the
    // simulations. CI runs those that need a tool or a privilege, so here they may print NOT TESTED.
    let test = |rest| {
        let mut command =
            cargo.command(&format!("test --locked --profile slow -F programs {rest}"));
        command.env("HEARDOF_DEEP", "1").env("HEARDOF_OPTIMISE_SIMULATION", "1");
        command.env("CI", "false");
        command.env("HEARDOF_EARLIER", cargo.root.join(earlier::DIRECTORY));
        command
    };

    vec![
        solver(cargo),
        ("earlier".into(), Work::Setup(cargo.command("run --quiet -p xtask -- earlier"))),
        ("build".into(), Work::Setup(test("--tests --no-run"))),
        ("test".into(), Work::Test(test("--tests --no-fail-fast -- --ignored"))),
        ("native".into(), Work::Test(test("--test native -- --ignored"))),
        ("rolling".into(), Work::Test(test("--test rolling -- --ignored"))),
    ]
}

fn users(cargo: &Cargo) -> Works {
    vec![
        solver(cargo),
        ("installed".into(), Work::Test(cargo.command("run --quiet -p xtask -- installed"))),
        (
            "identities".into(),
            Work::Test(cargo.command(
                "run --quiet --profile slow -F heardof-catalogue/examples --example identities",
            )),
        ),
    ]
}

fn conformance(cargo: &Cargo) -> Works {
    let build = cargo.command(&format!("build --locked --manifest-path {ELECTION}/Cargo.toml"));
    let line = format!("--quiet --bin heardof -- conform {ELECTION}/election.rs --save");
    let mut test = cargo.with_profile("run", WORKSPACE, &line);
    test.arg(cargo.scratch().join("election.scenario"));
    test.arg("--").arg(cargo.target.join("debug/raft-election"));

    let logs = cargo.scratch().join("election-logs");
    let mut record = Command::new(cargo.target.join("debug/cluster"));
    record.arg("100000").arg(&logs);
    let line = format!("--quiet --bin heardof -- judge {ELECTION}/election.rs --save");
    let mut judge = cargo.with_profile("run", WORKSPACE, &line);
    judge.arg(cargo.scratch().join("logs.scenario"));
    judge.args(["p0.log", "p1.log", "p2.log"].map(|name| logs.join(name)));

    vec![
        ("build".into(), Work::Setup(build)),
        ("raft".into(), Work::Test(test)),
        ("record".into(), Work::Setup(record)),
        ("judge".into(), Work::Test(judge)),
    ]
}

fn check_algorithms(cargo: &Cargo) -> Works {
    // With the arguments of CI's run of Clippy, only the catalogue is checked again.
    let line = "clippy --quiet --workspace --locked --test native \
                --features heardof-catalogue/every-algorithm -- -D warnings";
    vec![("types".into(), Work::Test(cargo.command(line)))]
}

fn check(cargo: &Cargo, directory: &str, features: &str) -> Works {
    let format = cargo.command(&format!("fmt --check --manifest-path {directory}/Cargo.toml"));
    let types =
        cargo.in_workspace("check", directory, &format!("--quiet --all-targets {features}"));
    vec![("format".into(), Work::Test(format)), ("types".into(), Work::Test(types))]
}

/// Creates the commands. Each `line` is a list of arguments, separated by spaces.
#[derive(Clone)]
struct Cargo {
    root: PathBuf,
    target: PathBuf,
    profile: String,
}

impl Cargo {
    fn prepare(root: &Path, profile: &str) -> Fallible<Cargo> {
        let target = manifest::target_directory(root)?;
        let cargo = Cargo { root: root.into(), target, profile: profile.into() };
        write(&cargo.config(), manifest::profiles(root)?)?;

        // These crates have no committed lock file. They test the versions that the workspace uses.
        for directory in [CANARIES, FUZZ] {
            fs::copy(root.join("Cargo.lock"), root.join(directory).join("Cargo.lock"))?;
        }
        Ok(cargo)
    }

    fn scratch(&self) -> PathBuf {
        self.target.join("deep")
    }

    fn config(&self) -> PathBuf {
        self.scratch().join("profiles.toml")
    }

    fn command(&self, line: &str) -> Command {
        let mut command = manifest::cargo(&self.root);
        command.args(line.split_whitespace()).env("CARGO_TARGET_DIR", &self.target);
        command
    }

    fn in_workspace(&self, verb: &str, directory: &str, line: &str) -> Command {
        let mut command = self.command(&format!("{verb} --manifest-path {directory}/Cargo.toml"));
        command.arg("--config").arg(self.config()).args(line.split_whitespace());
        command
    }

    fn with_profile(&self, verb: &str, directory: &str, line: &str) -> Command {
        self.in_workspace(verb, directory, &format!("--profile={} {line}", self.profile))
    }

    /// The names of the `[[bin]]` sections of the crate in `directory`.
    fn programs(&self, directory: &str) -> Fallible<Vec<String>> {
        let manifest = manifest::read(&self.root.join(directory))?;
        let sections = manifest.get("bin").and_then(toml::Value::as_array);
        let sections = sections.ok_or(format!("{directory}/Cargo.toml lists no program"))?;
        Ok(sections.iter().filter_map(|bin| Some(bin.get("name")?.as_str()?.into())).collect())
    }
}
