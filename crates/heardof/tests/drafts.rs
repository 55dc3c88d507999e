//! First drafts of deployed protocols, in ordinary Rust. Each gets a verdict, and the same one as a
//! file and when it is compiled.

use heardof_check::{Options, Report, check};
use heardof_core::describe::Described;
use heardof_core::ir::Algorithm;
use heardof_core::machine::{Interpreted, Machine, Native};
use std::path::Path;

/// The only algorithm of a source, or its errors.
pub fn read(source: &str) -> Result<Algorithm, String> {
    let load = |path: &Path| {
        if path.ends_with("main.rs") {
            Ok(source.into())
        } else {
            Err(std::io::ErrorKind::NotFound.into())
        }
    };
    let mut reading = heardof_reader::read(
        Path::new("main.rs"),
        &load,
        include_str!("../../language/src/problems.rs"),
    )
    .expect("the file is there");
    let errors = reading
        .errors
        .iter()
        .map(|error| format!("{}: {}; {}\n", error.from.line, error.message, error.help));
    reading.algorithms.pop().map(|read| read.algorithm).ok_or_else(|| errors.collect())
}

/// The names of the functions that one or two processes violate within some phases. The file and
/// the compiled code must agree in every figure.
pub fn violated<P: Described>(source: &str, phases: usize) -> Vec<String> {
    compared(&Native::<P>::new().unwrap_or_else(|error| panic!("{error}")), source, phases)
}

fn compared(compiled: &dyn Machine, source: &str, phases: usize) -> Vec<String> {
    let file = Interpreted::new(read(source).unwrap_or_else(|errors| panic!("{errors}")));
    let options = Options { n: Some(1..=2), phases: Some(phases), ..Options::default() };
    assert_eq!(file.algorithm().fingerprint(), compiled.algorithm().fingerprint());
    let report = |machine: &dyn Machine| -> Report {
        check(machine, &options, &|_| ()).unwrap_or_else(|error| panic!("{error}"))
    };
    let of_file = report(&file);
    assert_eq!(of_file, report(compiled));
    assert!(!of_file.figures.is_empty(), "nothing was explored");
    of_file.violations.into_iter().map(|violation| violation.property).collect()
}

/// A module and a test for each draft: its state, the number of phases, and what is violated.
macro_rules! drafts {
    ($($name:ident: $state:ty, $phases:literal, $violated:expr;)*) => {$(
        #[allow(clippy::all, dead_code)]
        mod $name;

        #[test]
        fn $name() {
            let expected: &[&str] = &$violated;
            assert_eq!(violated::<$state>(include_str!(concat!("drafts/", stringify!($name), ".rs")), $phases), expected);
        }
    )*};
}

drafts! {
    abd: abd::Abd, 1, [];
    chain: chain::Chain, 2, [];
    flexible_paxos: flexible_paxos::FlexiblePaxos<u64>, 2, [];
    mongo_reconfig: mongo_reconfig::Mongo, 1, [];
    multi_paxos: multi_paxos::MultiPaxos<u64>, 2, [];
    orswot: orswot::Replica, 2, [];
    prevote: prevote::Node, 2, ["serves"];
    raft_log: raft_log::Raft, 2, [];
    raft_membership: raft_membership::Raft, 1, [];
}
