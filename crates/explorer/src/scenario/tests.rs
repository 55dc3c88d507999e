use super::text::{parse, print};
use heardof_algorithms::OneThirdRule;
use heardof_core::machine::{Machine, Native};

const SETUP: &str = "algorithm one_third_rule\nprocesses 2\ninput p0 = 0\ninput p1 = 1\n";

fn machine() -> Native<OneThirdRule<u8>> {
    Native::new().expect("its text can be read")
}

#[test]
fn a_scenario_is_written_in_the_oldest_version_that_has_its_statements() {
    let machine = machine();
    let algorithm = machine.algorithm();
    for (version, statements) in [
        (1, "\nphase 0 Exchange\n  lose p0 to p1\n"),
        (2, "\nphase 0 Exchange\n  crash p0\n"),
        (3, "\nphase 0 Exchange\n  restart p0\n"),
        (3, "allow 1 late message\n"),
        (3, "start phase 1 Exchange\nsent p0 to p1 in Exchange = 0\n"),
        (
            3,
            "allow 1 late message\n\nphase 1 Exchange\n  lose p0 to p0\n  late p0 to p1 from \
             phase 0\n  cut p1 to p1\n",
        ),
    ] {
        let text = format!("heardof scenario {version}\n{SETUP}{statements}");
        let scenario = parse(&text, algorithm).expect("it is well-formed");
        assert_eq!(print(&scenario, algorithm), text);
    }
}
