//! Runs rustc on batches of sources.
//!
//! A batch links the libraries that Cargo built for the running program, so nothing else is
//! compiled and nothing is downloaded. All algorithms of a batch are modules of one unoptimized
//! crate, in which they share the instantiations of generic code.

use super::{Disagreement, Outcome, driver};
use crate::tree::STATE_NAME;
use std::fmt::{self, Write};
use std::path::{Path, PathBuf};
use std::process::{Command, Output};
use std::sync::atomic::{AtomicUsize, Ordering};
use std::{fs, io};

/// rustc, this crate's library, and a scratch directory that is removed on drop.
#[derive(Debug)]
pub struct Compiler {
    dependencies: PathBuf,
    library: PathBuf,
    scratch: PathBuf,
}

/// Why a batch could not be compiled or run.
#[derive(Debug)]
#[non_exhaustive]
pub enum CompilerError {
    /// A file could not be read or written, or a program could not be started.
    Io(PathBuf, io::Error),
    /// This directory does not have the library that the running program was built from. The string
    /// is rustc's last error.
    NoLibrary(PathBuf, String),
    /// rustc failed with this output, which names none of the sources.
    Rustc(String),
}

impl fmt::Display for CompilerError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            CompilerError::Io(path, error) => write!(f, "{}: {error}", path.display()),
            CompilerError::NoLibrary(directory, error) => {
                write!(
                    f,
                    "{} has no library of this build of heardof-campaign; start it with `cargo \
                     run`\n{error}",
                    directory.display()
                )
            }
            CompilerError::Rustc(output) => {
                write!(f, "rustc failed outside the generated algorithms:\n{output}")
            }
        }
    }
}

impl std::error::Error for CompilerError {}

const ROOT: &str = "batch.rs";
const PROGRAM: &str = "batch";
/// The lines of `ROOT` before those of the sources. The batch is itself the crate `heardof`, so
/// only one library has to be identified.
const HEADER: [&str; 3] = [
    "extern crate self as heardof;",
    "pub use heardof_campaign::compiled::driver::heardof::*;",
    "use heardof_campaign::compiled::driver;",
];

#[derive(Clone, Copy)]
enum Emit {
    Metadata,
    Program,
}

fn at(path: &Path) -> impl Fn(io::Error) -> CompilerError {
    move |error| CompilerError::Io(path.to_path_buf(), error)
}

impl Compiler {
    /// Finds the libraries in the target directory of the running program. The environment variable
    /// `RUSTC` names another compiler.
    ///
    /// # Errors
    /// If rustc cannot be run, or the program was copied out of its target directory.
    pub fn new() -> Result<Compiler, CompilerError> {
        static COUNT: AtomicUsize = AtomicUsize::new(0);
        let program = std::env::current_exe().map_err(at(Path::new("the running program")))?;
        // Tests are in `deps`, and programs beside it.
        let profile = program
            .ancestors()
            .skip(1)
            .find(|directory| !directory.ends_with("deps"))
            .unwrap_or(&program);
        let dependencies = profile.join("deps");
        let is_library = |path: &PathBuf| {
            path.extension().is_some_and(|extension| extension == "rlib")
                && path
                    .file_name()
                    .is_some_and(|name| name.to_string_lossy().starts_with("libheardof_campaign-"))
        };
        let entries = fs::read_dir(&dependencies).into_iter().flatten().flatten();
        let mut libraries: Vec<PathBuf> =
            entries.map(|entry| entry.path()).filter(is_library).collect();
        libraries.sort_by_key(|path| {
            std::cmp::Reverse(path.metadata().and_then(|metadata| metadata.modified()).ok())
        });
        let scratch = profile.join(format!(
            "campaign-{}-{}",
            std::process::id(),
            COUNT.fetch_add(1, Ordering::Relaxed)
        ));
        fs::create_dir_all(&scratch).map_err(at(&scratch))?;
        let (mut compiler, mut last_error) =
            (Compiler { dependencies, library: PathBuf::new(), scratch }, String::new());
        // Cargo keeps a library for each set of features. Only the one inside this program is known
        // to be up to date.
        compiler.write(
            ROOT,
            "fn main() { print!(\"{}\", heardof_campaign::compiled::driver::build_id()); }",
        )?;
        for library in libraries {
            compiler.library = library;
            let output = compiler.rustc(Emit::Program)?;
            if output.status.success()
                && compiler.execute(0)?.stdout == driver::build_id().as_bytes()
            {
                return Ok(compiler);
            }
            last_error = String::from_utf8_lossy(&output.stderr).into_owned();
        }
        Err(CompilerError::NoLibrary(compiler.dependencies.clone(), last_error))
    }

    /// For each source, rustc's first error.
    pub(super) fn type_check(
        &self,
        texts: &[&str],
    ) -> Result<Vec<Result<(), String>>, CompilerError> {
        self.build(texts, Emit::Metadata)
    }

    /// For each source, rustc's first error or the outcome of the driver.
    pub(super) fn run(
        &self,
        texts: &[&str],
    ) -> Result<Vec<Result<Outcome, String>>, CompilerError> {
        let built = self.build(texts, Emit::Program)?;
        let (count, mut outcomes) = (built.iter().flatten().count(), Vec::<Outcome>::new());
        while outcomes.len() < count {
            let output = self.execute(outcomes.len())?;
            outcomes.extend(
                String::from_utf8_lossy(&output.stdout)
                    .lines()
                    .map_while(|line| serde_json::from_str(line).ok()),
            );
            // The source after the last answer ended the process. The next run starts behind it.
            if outcomes.len() < count {
                let error = String::from_utf8_lossy(&output.stderr);
                outcomes.push(Outcome::Disagree(
                    Disagreement::Crash,
                    format!("{}: {}", output.status, error.trim()),
                ));
            }
        }
        let mut outcomes = outcomes.into_iter();
        Ok(built
            .into_iter()
            .map(|built| {
                built.map(|()| outcomes.next().expect("every compiled source has an outcome"))
            })
            .collect())
    }

    /// Compiles the sources, and again without those that have errors: an error can hide those of
    /// later compiler passes.
    fn build(&self, texts: &[&str], emit: Emit) -> Result<Vec<Result<(), String>>, CompilerError> {
        for (k, text) in texts.iter().enumerate() {
            self.write(&format!("case{k}.rs"), text)?;
        }
        let mut results = vec![Ok(()); texts.len()];
        loop {
            let remaining: Vec<usize> = (0..texts.len()).filter(|k| results[*k].is_ok()).collect();
            if remaining.is_empty() {
                return Ok(results);
            }
            self.write(ROOT, &root(&remaining))?;
            let output = self.rustc(emit)?;
            if output.status.success() {
                return Ok(results);
            }
            let output = String::from_utf8_lossy(&output.stderr);
            let errors: Vec<(usize, &str)> =
                output.lines().filter_map(|line| located_error(line, &remaining)).collect();
            if errors.is_empty() {
                return Err(CompilerError::Rustc(output.into_owned()));
            }
            for (k, error) in errors.into_iter().rev() {
                results[k] = Err(error.to_string());
            }
        }
    }

    fn write(&self, name: &str, text: &str) -> Result<(), CompilerError> {
        let path = self.scratch.join(name);
        fs::write(&path, text).map_err(at(&path))
    }

    fn rustc(&self, emit: Emit) -> Result<Output, CompilerError> {
        let rustc = PathBuf::from(std::env::var_os("RUSTC").unwrap_or_else(|| "rustc".into()));
        let mut command = Command::new(&rustc);
        command.current_dir(&self.scratch).args([
            ROOT,
            "--edition=2024",
            "--error-format=short",
            "--crate-name",
            PROGRAM,
        ]);
        command.args([
            "-Copt-level=0",
            "-Cdebuginfo=0",
            "-Ccodegen-units=1",
            "-Cembed-bitcode=no",
            "-Cstrip=symbols",
        ]);
        // The evaluator checks overflows and `debug_assert!`.
        command.args(["-Coverflow-checks=yes", "-Cdebug-assertions=yes"]);
        // The last two lints refuse code that is certain to panic. Such code has a meaning, which
        // is to be compared.
        command.args(["-Awarnings", "-Aarithmetic_overflow", "-Aunconditional_panic"]);
        command.arg(match emit {
            Emit::Metadata => "--emit=metadata",
            Emit::Program => "--emit=link",
        });
        command.arg(format!("-Ldependency={}", self.dependencies.display()));
        command.arg(format!("--extern=heardof_campaign={}", self.library.display()));
        command.output().map_err(at(&rustc))
    }

    fn execute(&self, skipped: usize) -> Result<Output, CompilerError> {
        let program = self.scratch.join(PROGRAM);
        Command::new(&program).arg(skipped.to_string()).output().map_err(at(&program))
    }
}

impl Drop for Compiler {
    fn drop(&mut self) {
        // What cannot be removed stays in the target directory.
        let _ = fs::remove_dir_all(&self.scratch);
    }
}

/// The root of the crate: the header, one line for each source, and `main`.
fn root(cases: &[usize]) -> String {
    let mut text = HEADER.join("\n") + "\n";
    for k in cases {
        let _ = writeln!(
            text,
            "mod case{k}; const CASE{k}: driver::Constructor = \
             driver::machine::<case{k}::{STATE_NAME}>;"
        );
    }
    let list: Vec<String> =
        cases.iter().map(|k| format!("(include_str!(\"case{k}.rs\"), CASE{k})")).collect();
    text + &format!("fn main() {{ driver::main(&[{}]); }}\n", list.join(", "))
}

/// The source that a line of rustc's output blames, and the error:
/// `case3.rs:7:5: error[E0308]: ..`.
fn located_error<'a>(line: &'a str, cases: &[usize]) -> Option<(usize, &'a str)> {
    let (file, error) = line.split_once(':').filter(|(_, error)| error.contains(": error"))?;
    let case = match file {
        ROOT => *cases
            .get(error.split(':').next()?.parse::<usize>().ok()?.checked_sub(HEADER.len() + 1)?)?,
        _ => file
            .strip_prefix("case")?
            .strip_suffix(".rs")?
            .parse()
            .ok()
            .filter(|case| cases.contains(case))?,
    };
    Some((case, error))
}
