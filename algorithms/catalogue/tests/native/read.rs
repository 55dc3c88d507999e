//! The program's texts, read without a compiler, are the algorithms that were compiled from them:
//! the same data, and the same figures when they are checked.

use crate::compiled::{right_descriptions, right_machines, wrong_descriptions, wrong_machines};
use heardof_check::{Options, check};
use heardof_core::Machine;
use heardof_node::proof::Records;

#[test]
#[ignore = "slow"]
fn what_is_read_is_what_is_compiled() {
    let registry = heardof_catalogue::registry();
    let compiled = [right_descriptions(), wrong_descriptions()].concat();
    assert_eq!(compiled.len(), registry.entries().len());
    for algorithm in &compiled {
        let entry = registry.find(&algorithm.name).unwrap_or_else(|error| panic!("{error}"));
        assert_eq!(entry.machine.algorithm(), algorithm, "{}", entry.name);
        assert_eq!(entry.fingerprint, algorithm.fingerprint(), "{}", entry.name);
    }
    let shipped = Records::parse(heardof_algorithms::PROOFS.as_bytes()).expect("they are intact");
    for record in shipped.all() {
        let algorithm = compiled.iter().find(|algorithm| algorithm.name == record.algorithm);
        assert!(
            algorithm.is_some_and(|algorithm| record.is_about(algorithm)),
            "{}",
            record.algorithm
        );
    }
    for machine in right_machines().iter().chain(&wrong_machines()) {
        let entry =
            registry.find(&machine.algorithm().name).unwrap_or_else(|error| panic!("{error}"));
        for n in 1..=2 {
            let options = Options { n: Some(n..=n), ..Options::default() };
            let report = |machine: &dyn Machine| {
                check(machine, &options, &|_| ()).map_err(|e| e.to_string())
            };
            assert_eq!(report(&*entry.machine), report(&**machine), "{}, n = {n}", entry.name);
        }
    }
}
