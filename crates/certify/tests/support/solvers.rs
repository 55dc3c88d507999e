//! The solvers that certificates are given to.

use heardof_certify::SolverProgram;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::sync::OnceLock;

#[path = "../../../logic/src/solver/fetch.rs"]
mod fetch;
#[path = "../../../prove/tests/support/not_tested.rs"]
mod not_tested;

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

/// z3 and cvc5, with so many seconds. Where there is no cvc5 z3 is asked twice; without z3 the test is over. Both are said.
pub fn solvers(seconds: u64) -> Option<[SolverProgram; 2]> {
    let z3 = match z3() {
        Ok(z3) => z3,
        Err(why) => {
            not_tested::not_tested(format!("there is no z3: {why}"));
            return None;
        }
    };
    let z3 = || SolverProgram::z3(z3.clone(), seconds);
    let cvc5 = runs("cvc5").then(|| SolverProgram::cvc5("cvc5", seconds));
    Some([
        z3(),
        cvc5.unwrap_or_else(|| {
            not_tested::not_tested("there is no cvc5: z3 is asked twice");
            z3()
        }),
    ])
}

fn runs(program: impl AsRef<Path>) -> bool {
    Command::new(program.as_ref())
        .arg("--version")
        .stdout(Stdio::null())
        .stderr(Stdio::null())
        .status()
        .is_ok_and(|status| status.success())
}
