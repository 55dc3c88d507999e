//! Where z3 is: on the PATH, beside this program, in `solver` of the `target` directory that contains
//! this program, in the user's cache, or in Python's folder of programs. Where there is none it is
//! fetched into the cache, once. No place depends on the working directory.

use super::fetch::{PACKAGE, fetch, program, tool};
use super::{Choice, Options, Solver, SolverError, version_of};
use etcetera::BaseStrategy;
use std::env;
use std::path::{Path, PathBuf};
use std::sync::OnceLock;

/// The environment variable that moves the [cache](cache_directory).
pub const CACHE_VARIABLE: &str = "XDG_CACHE_HOME";

/// The solver that `choice` means, which runs here and is recent enough. A z3 that is missing is
/// fetched, and standard error says so.
///
/// # Errors
/// When there is none and it cannot be fetched; for cvc5 when it is not on the PATH.
pub fn locate(choice: &Choice) -> Result<Choice, SolverError> {
    match choice {
        Choice::Z3 => {
            z3().map(|found| if found == "z3" { Choice::Z3 } else { Choice::At(found.into()) })
        }
        other => Solver::start(other, &Options::default()).map(|_| other.clone()),
    }
}

/// What starts z3 here.
pub(super) fn z3() -> Result<String, SolverError> {
    static FOUND: OnceLock<Result<String, SolverError>> = OnceLock::new();
    FOUND.get_or_init(find).clone()
}

fn find() -> Result<String, SolverError> {
    let grace = Options::default().grace;
    let runs = |program: &String| version_of(program, "z3", grace).is_ok();
    let files = |places: Vec<PathBuf>| {
        places
            .into_iter()
            .filter(|path| path.is_file())
            .map(|path| path.to_string_lossy().into_owned())
    };
    // Python takes a while to say where its programs are.
    let on_path = std::iter::once_with(|| "z3".to_string());
    let found = on_path.chain(files(places())).find(runs).or_else(|| files(of_python()).find(runs));
    let missing = |why| {
        let help =
            "one of these installs it:\n    sudo apt-get install z3\n    pip install z3-solver";
        SolverError::NotStarted {
            program: "z3".into(),
            reason: format!("there is no z3 here (4.8.12 or newer), and {why}; {help}"),
        }
    };
    found.map_or_else(|| fetched().map_err(missing), Ok)
}

/// Where a z3 may be that is not on the PATH.
fn places() -> Vec<PathBuf> {
    let own = env::current_exe().ok();
    let beside = own
        .as_deref()
        .and_then(Path::parent)
        .map(|folder| folder.join(format!("z3{}", env::consts::EXE_SUFFIX)));
    let targets = own.iter().flat_map(|own| own.ancestors()).filter(|dir| dir.ends_with("target"));
    let folders = targets.map(|target| target.join("solver")).chain(cache());
    beside.into_iter().chain(folders.map(|folder| program(&folder))).collect()
}

/// Where Python puts the programs of its packages, for all and for this user.
fn of_python() -> Vec<PathBuf> {
    let asks = "import sysconfig as s; print(s.get_path('scripts')); print(s.get_path('scripts', \
                s.get_preferred_scheme('user')))";
    let said = tool("python3").args(["-c", asks]).output();
    let said =
        said.map(|output| String::from_utf8_lossy(&output.stdout).into_owned()).unwrap_or_default();
    said.lines()
        .filter(|folder| Path::new(folder).is_absolute())
        .map(|folder| Path::new(folder).join(format!("z3{}", env::consts::EXE_SUFFIX)))
        .collect()
}

/// The user's cache of Heardof. It holds programs and proofs, so neither a relative path nor the
/// temporary directory, which other users share, counts.
pub fn cache_directory() -> Option<PathBuf> {
    let cache = etcetera::choose_base_strategy().ok()?.cache_dir();
    cache.is_absolute().then(|| cache.join("heardof"))
}

/// Where it is fetched to.
fn cache() -> Option<PathBuf> {
    Some(cache_directory()?.join(PACKAGE.replace("==", "-")))
}

fn fetched() -> Result<String, String> {
    let folder = cache()
        .ok_or(format!("neither {CACHE_VARIABLE} nor HOME is an absolute path to fetch it to"))?;
    eprintln!(
        "there is no z3 here (4.8.12 or newer): pip fetches {PACKAGE} into {}, once",
        folder.display()
    );
    if let Some(parent) = folder.parent() {
        std::fs::create_dir_all(parent)
            .map_err(|error| format!("{}: {error}", parent.display()))?;
    }
    fetch(&folder)?;
    Ok(program(&folder).to_string_lossy().into_owned())
}
