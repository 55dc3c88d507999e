//! The flag that gives processes their roles, as in `check wal.rs --roles Store=1,Writer=2`.

use clap::Args as Arguments;
use heardof_core::MAX_PROCESSES;

/// The roles of the processes, if the command line gives them.
#[derive(Arguments, Clone, Debug)]
pub(crate) struct Roles {
    /// For an algorithm with `Roles`: the size of each role, such as `Store=1,Writer=2`, or the role
    /// of each process, such as `Writer,Store,Writer`. It also sets the number of processes
    #[arg(long, value_parser = GivenRoles::parse, value_name = "ROLE=SIZE,..")]
    pub roles: Option<GivenRoles>,
}

/// The value of `--roles`.
#[derive(Clone, Debug)]
pub(crate) struct GivenRoles {
    /// As it was written.
    pub text: String,
    /// Each role that it names, and how many processes in a row have it.
    pub runs: Vec<(String, usize)>,
    /// It gives sizes, and leaves open which processes have a role.
    pub has_sizes: bool,
}

impl GivenRoles {
    /// The number of processes.
    pub(crate) fn n(&self) -> usize {
        self.runs.iter().fold(0, |sum, (_, size)| sum.saturating_add(*size))
    }

    fn parse(text: &str) -> Result<GivenRoles, String> {
        let has_sizes = text.contains('=');
        let run = |part: &str| {
            let (role, size) = if has_sizes { part.split_once('=')? } else { (part, "1") };
            let role = Some(role.trim()).filter(|role| !role.is_empty())?;
            Some((role.to_string(), size.trim().parse().ok()?))
        };
        let runs: Vec<(String, usize)> = text.split(',').map(run).collect::<Option<_>>().ok_or(
            "expected sizes such as Store=1,Writer=2, or a role for each process such as \
             Writer,Store,Writer",
        )?;

        let is_repeated = |k: &usize| runs[..*k].iter().any(|(role, _)| *role == runs[*k].0);
        if has_sizes && let Some(k) = (0..runs.len()).find(is_repeated) {
            return Err(format!("expected one size for {}, found several", runs[k].0));
        }

        let given = GivenRoles { text: text.into(), runs, has_sizes };
        match given.n() {
            1..=MAX_PROCESSES => Ok(given),
            _ => Err(format!("expected 1 to {MAX_PROCESSES} processes in all")),
        }
    }
}
