//! The development tasks of the project, for example `cargo run -p xtask -- tidy`.

mod arguments;
mod bugs;
mod cache;
mod deep;
mod documented;
mod earlier;
mod files;
mod history;
mod installed;
mod instructions;
mod manifest;
mod package;
mod plain_book;
mod process;
mod production;
mod solver;
mod suite;
mod tidy;
mod twins;

use std::path::Path;
use std::process::ExitCode;

/// Any error ends the command with its message and exit code 2.
type Fallible<T> = Result<T, Box<dyn std::error::Error>>;

const HELP: &str = "\
The development tasks of the project.

Usage: cargo run -p xtask -- <COMMAND>

Commands:
  tidy          Checks the architecture invariants; prints each violation as `file:line: what`
  solver        Finds z3 on the PATH, or has pip install it into target/solver
  instructions  Checks the budgets of the engine and the log; exits with 3 without valgrind
  production    Builds heardof-store into target/production with profile-guided optimisation
  earlier       Builds the last release for the upgrade tests, and prints its directory
  documented    Type-checks the programs that the documents of the last release show
  package       Packages the published crates into target/package, and checks the archives
  installed     Installs heardof from those packages alone, and runs its first commands
  plain-book    Writes the book as plain text, and llms.txt, into target/site
  deep          Runs canaries, campaigns and fuzz targets within a time limit; see `deep --help`
  suite         Measures the inference of invariants, and prints a table; see `suite --help`
  bugs          Measures how soon `check` refutes wrong algorithms; see `bugs --help`
  twins         Writes the algorithms that testdata stores as patches into target/twins, and prints
                their paths; with TEXT.., only those whose path contains one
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

fn run(root: &Path, command: &str, arguments: &[String]) -> Fallible<ExitCode> {
    match command {
        "deep" => return deep::run(root, arguments),
        "bugs" => return bugs::run(root, arguments),
        "suite" => return suite::run(root, arguments),
        "help" | "--help" | "-h" => println!("{HELP}"),
        _ if arguments == ["--help"] || arguments == ["-h"] => println!("{HELP}"),
        "twins" => return twins::run(root, arguments),
        "tidy" => return Ok(report(command, &tidy::run(root)?)),
        "package" => return Ok(report(command, &package::run(root)?)),
        "installed" => println!("installed: {}", installed::run(root)?.display()),
        "plain-book" => {
            println!("plain-book: {} pages", plain_book::run(root, &root.join("target/site"))?)
        }
        "instructions" => return check_budgets(root),
        "documented" => return Ok(report(command, &documented::run(root)?)),
        "solver" => println!("solver: {}", solver::run(root)?),
        "production" => println!("production: {}", production::run(root)?.display()),
        "earlier" => println!("{}", earlier::run(root)?.display()),
        _ => return Err(format!("unknown command\n\n{HELP}").into()),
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

fn check_budgets(root: &Path) -> Fallible<ExitCode> {
    if !instructions::has_valgrind() {
        eprintln!(
            "instructions: NOTHING WAS MEASURED: valgrind is not installed (`apt-get install \
             valgrind`)"
        );
        return Ok(ExitCode::from(3));
    }

    let measured = instructions::run(root)?;
    measured.iter().for_each(|count| println!("{count}"));
    let passes = measured.iter().all(instructions::Measured::passes);
    Ok(if passes { ExitCode::SUCCESS } else { ExitCode::from(1) })
}
