//! Where z3 is: on the PATH, beside this program, in `target/solver` of a project, in the user's
//! cache, or in Python's folder of programs. Where there is none it is fetched into the cache,
//! once.

use super::fetch::{PACKAGE, fetch, program};
use super::{Choice, Options, Solver, SolverError, version_of};
use std::env;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::sync::OnceLock;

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
    let (here, own) = (env::current_dir().ok(), env::current_exe().ok());
    let beside = own
        .as_deref()
        .and_then(Path::parent)
        .map(|folder| folder.join(format!("z3{}", env::consts::EXE_SUFFIX)));
    let projects = here.iter().chain(&own).flat_map(|path| path.ancestors());
    let in_projects = projects.map(|folder| program(&folder.join("target").join("solver")));
    beside.into_iter().chain(in_projects).chain([program(&cache())]).collect()
}

/// Where Python puts the programs of its packages, for all and for this user.
fn of_python() -> Vec<PathBuf> {
    let asks = "import sysconfig as s; print(s.get_path('scripts')); print(s.get_path('scripts', \
                s.get_preferred_scheme('user')))";
    let said = Command::new("python3").args(["-c", asks]).output();
    let said =
        said.map(|output| String::from_utf8_lossy(&output.stdout).into_owned()).unwrap_or_default();
    said.lines()
        .map(|folder| Path::new(folder).join(format!("z3{}", env::consts::EXE_SUFFIX)))
        .collect()
}

/// Where it is fetched to.
fn cache() -> PathBuf {
    let of_user =
        |name: &str| env::var_os(name).filter(|value| !value.is_empty()).map(PathBuf::from);
    let folder = of_user("XDG_CACHE_HOME")
        .or_else(|| of_user("LOCALAPPDATA"))
        .or_else(|| of_user("HOME").map(|home| home.join(".cache")));
    folder.unwrap_or_else(env::temp_dir).join("heardof").join(PACKAGE.replace("==", "-"))
}

fn fetched() -> Result<String, String> {
    let folder = cache();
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
