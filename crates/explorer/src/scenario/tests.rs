use super::model::Model;
use super::run::Run;
use super::text::{parse, parse_extended, print, print_extended};
use heardof_algorithms::OneThirdRule;
use heardof_core::machine::{Machine, Native};

const SETUP: &str = "algorithm one_third_rule\nprocesses 2\ninput p0 = 0\ninput p1 = 1\n";

fn machine() -> Native<OneThirdRule<u8>> {
    Native::new().expect("its text can be read")
}

#[test]
fn only_a_text_without_disturbances_is_a_plain_scenario() {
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
        let extended = parse_extended(&text, algorithm).expect("it is well-formed");
        assert_eq!(print_extended(&extended, algorithm), text);

        let plain = parse(&text, algorithm).ok().map(|plain| print(&plain, algorithm));
        assert_eq!(plain, (version < 3).then_some(text));
    }
}

#[test]
#[should_panic(expected = "late messages or restarts")]
fn a_run_that_gets_late_messages_has_no_plain_scenario() {
    let machine = machine();
    let model = Model::of(&machine);
    let scenario = parse(&format!("heardof scenario 1\n{SETUP}"), model.algorithm());
    let mut run = Run::new(&model, scenario.expect("it is well-formed"));
    assert_eq!(run.scenario().setup.n, 2);

    run.allow_late_messages(&model, 1);
    run.scenario();
}
