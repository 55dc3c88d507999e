//! The development tasks of the project, for example `cargo run -p xtask -- tidy`.

mod cache;
mod deep;
mod earlier;
mod files;
mod history;
mod instructions;
mod manifest;
mod package;
mod production;
mod semver;
mod solver;
mod tidy;

use instructions::Measured;
use std::path::Path;
use std::process::ExitCode;

const HELP: &str = "\
The development tasks of the project.

Usage: cargo run -p xtask -- <COMMAND>

Commands:
  tidy          Checks the architecture invariants; prints each violation as `file:line: what`
  solver        Finds z3 on the PATH, or has pip install it into target/solver
  instructions  Counts the instructions of a decided instance; exits with 3 without valgrind
  production    Builds heardof-store into target/production with profile-guided optimisation
  earlier       Builds earlier releases for the upgrade tests, and prints their directory
  semver        Checks that no published library breaks the API of a baseline release
  package       Packages the published crates into target/package, and checks the archives
  deep          Runs canaries, campaigns and fuzz targets within a time limit; see `deep --help`
  help          Prints this

Example: cargo run -p xtask -- tidy

Exit codes: 0 passed; 1 a check failed; 2 usage or environment";

fn main() -> ExitCode {
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).parent().expect("xtask is in the workspace");
    let mut arguments = std::env::args().skip(1);
    let command = arguments.next().unwrap_or_else(|| "help".into());

    run(root, &command, &Vec::from_iter(arguments)).unwrap_or_else(|error| {
        eprintln!("{command}: {error}");
        ExitCode::from(2)
    })
}

fn run(root: &Path, command: &str, arguments: &[String]) -> Result<ExitCode, String> {
    match command {
        "deep" => return deep::run(root, arguments),
        "help" | "--help" | "-h" => println!("{HELP}"),
        _ if arguments == ["--help"] || arguments == ["-h"] => println!("{HELP}"),
        "tidy" => return Ok(report(command, &tidy::run(root).map_err(|error| error.to_string())?)),
        "package" => return Ok(report(command, &package::run(root)?)),
        "instructions" => return Ok(report_instructions(instructions::run(root)?)),
        "semver" => {
            let broken = semver::run(root)?;
            if !broken.is_empty() {
                println!("semver: not compatible with {}", broken.join(", "));
                return Ok(ExitCode::from(1));
            }
            let releases = history::BASELINE_RELEASES.join(" or ");
            println!("semver: no library breaks the API of {releases}");
        }
        "solver" => println!("solver: {}", solver::run(root)?),
        "production" => println!("production: {}", production::run(root)?.display()),
        "earlier" => println!("{}", earlier::run(root)?.display()),
        _ => return Err(format!("unknown command\n\n{HELP}")),
    }
    Ok(ExitCode::SUCCESS)
}

fn report(command: &str, findings: &[impl std::fmt::Display]) -> ExitCode {
    if findings.is_empty() {
        println!("{command}: no findings");
        return ExitCode::SUCCESS;
    }
    findings.iter().for_each(|finding| println!("{finding}"));
    println!("{command}: {} findings", findings.len());
    ExitCode::from(1)
}

fn report_instructions(measured: Measured) -> ExitCode {
    match measured {
        Measured::Kept(each) => {
            println!(
                "instructions: {each} per decided instance of LastVoting, three processes \
                 together, 1 000 in flight"
            );
            ExitCode::SUCCESS
        }
        Measured::Broken(each, limit) => {
            println!("instructions: {each} per decided instance, above the limit of {limit}");
            ExitCode::from(1)
        }
        Measured::NoValgrind => {
            eprintln!(
                "instructions: NOTHING WAS MEASURED: valgrind is not installed (`apt-get install \
                 valgrind`)"
            );
            ExitCode::from(3)
        }
    }
}
