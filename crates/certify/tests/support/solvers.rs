//! The solvers that certificates are given to.

use heardof_certify::SolverProgram;
use heardof_test_support::{Tool, not_tested, require};
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::sync::OnceLock;

#[path = "../../../logic/src/solver/fetch.rs"]
mod fetch;

/// z3 of the PATH, or else one that is fetched into `target/solver`, once for all tests.
fn z3() -> Result<PathBuf, String> {
    static Z3: OnceLock<Result<PathBuf, String>> = OnceLock::new();
    let found = || {
        let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../target/solver");
        let fetched = fetch::program(&folder);
        match [PathBuf::from("z3"), fetched.clone()].into_iter().find(|program| runs(program)) {
            Some(z3) => Ok(z3),
            None => fetch::fetch(&folder).map(|()| fetched),
        }
    };
    Z3.get_or_init(found).clone()
}

/// z3 and cvc5, with so many seconds. Outside CI, z3 replaces a missing cvc5, and the result is
/// `None` without z3.
pub fn solvers(seconds: u64) -> Option<[SolverProgram; 2]> {
    let z3 = match z3() {
        Ok(z3) => z3,
        Err(why) => {
            not_tested(format!("there is no z3: {why}"));
            return None;
        }
    };
    let z3 = || SolverProgram::z3(z3.clone(), seconds);
    let second = require(Tool::Cvc5).map_or_else(z3, |cvc5| SolverProgram::cvc5(cvc5, seconds));
    Some([z3(), second])
}

fn runs(program: impl AsRef<Path>) -> bool {
    Command::new(program.as_ref())
        .arg("--version")
        .stdout(Stdio::null())
        .stderr(Stdio::null())
        .status()
        .is_ok_and(|status| status.success())
}
