//! A `#[pure] mod` is the same algorithm when it is compiled and when it is read.

#[allow(clippy::all)]
mod module;

use crate::drafts::{read, violated};
use heardof::prelude::*;
use heardof_check::{Options, check};
use heardof_core::machine::Interpreted;

#[test]
fn a_module_needs_one_attribute() {
    let source = include_str!("guesses/module.rs");
    assert_eq!(violated::<module::guessed::Node>(source, 2), [""; 0]);
    assert_eq!(violated::<module::guessed::Node>(&source.replace("#[pure]", ""), 2), [""; 0]);
    assert_eq!(module::guessed::report(), "2");
}

#[test]
fn a_trait_of_the_user_keeps_its_methods() {
    trait Own {
        fn get(&self, _: Pid) -> &str {
            "own"
        }
        fn sum(&self) -> &str {
            "own"
        }
    }
    impl Own for Mailbox<u8> {}
    impl Own for Set<u8> {}

    assert_eq!(Mailbox::<u8>::default().get(Pid::new(0)), "own");
    assert_eq!(Set::from([1_u8]).sum(), "own");
}

#[test]
#[ignore = "slow"]
fn first_drafts_are_checked_as_they_were_written() {
    let read = |name: &str| {
        let path = format!("{}/../../testdata/as-written/{name}.rs", env!("CARGO_MANIFEST_DIR"));
        read(&std::fs::read_to_string(path).expect(name))
    };
    let drafts = "composed hermes paxos_commit percolator read_index streamlet swim weighted";
    let minimal = "alias_new const_pid local_enum mailbox_get";
    let options = Options { n: Some(2..=2), phases: Some(2), ..Options::default() };

    for (directory, names) in [("drafts", drafts), ("minimal", minimal)] {
        for name in names.split(' ') {
            let machine = Interpreted::new(read(&format!("{directory}/{name}")).expect(name));
            let report = check(&machine, &options, &|_| ()).expect(name);
            assert!(report.violations.is_empty() && !report.figures.is_empty(), "{name}");
        }
    }

    // It does not compile: `Set::count` takes a closure.
    let errors = read("drafts/matchmaker").err().unwrap_or_default();
    assert!(errors.contains("write `len()` for the number of distinct elements"), "{errors}");
    assert!(errors.contains("to count all, write `map.iter()"), "{errors}");
}
