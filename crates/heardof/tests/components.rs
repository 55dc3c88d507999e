//! A composed algorithm is the same as a file and when it is compiled.

#[path = "../../../testdata/components/layered.rs"]
mod layered;
#[path = "../../../testdata/components/nested.rs"]
mod nested;

use crate::drafts::{read, violated};
use heardof_core::describe;
use heardof_core::ir::components::standalone;

const LAYERED: &str = include_str!("../../../testdata/components/layered.rs");
const NESTED: &str = include_str!("../../../testdata/components/nested.rs");

#[test]
fn compiled_components_take_the_steps_of_the_generated_code() {
    assert!(violated::<layered::Upper>(LAYERED, 2).is_empty());
    assert!(violated::<nested::Nested>(NESTED, 1).is_empty());
}

#[test]
fn a_stored_component_is_its_algorithm() {
    let outer = describe::<nested::Nested>().expect("it is in the subset");
    let inner = standalone(&outer.components[0], &outer).expect("it is well typed");
    assert_eq!(Ok(inner), describe::<nested::Clocks>());
}

#[test]
fn the_fingerprint_has_the_code_of_a_component_and_the_digest_also_its_claims() {
    let identity = |old: &str, new: &str| {
        let algorithm = read(&NESTED.replace(old, new)).expect("it is in the subset");
        [algorithm.fingerprint(), algorithm.digest()]
    };
    let original = identity("", "");
    let kept = |old, new| {
        let edited = identity(old, new);
        [edited[0] == original[0], edited[1] == original[1]]
    };

    assert_eq!(kept("#[property]", "/// More.\n#[property]"), [true, true]);
    assert_eq!(kept("ticks == s.round()", "ticks <= s.round()"), [true, false]);
    assert_eq!(kept("ctx.round() + 1", "ctx.round() + 2"), [false, false]);
}

#[test]
fn no_other_function_is_taken_for_that_of_a_component() {
    let inherent = "pub struct Below; impl Below { fn parameters(_: &()) {} }";
    let call = "fn input(_p: &Nested) { Below::parameters(&()) }";
    let hiding =
        "pub struct Relay; impl Relay { fn send(_: &Urb, _: &Context) -> Outbox<()> { silent() } }";
    let table = [
        (
            NESTED.replace("pub struct Below;", inherent).replace("fn input(_p: &Nested) {}", call),
            "`Below::parameters` is reserved",
        ),
        (LAYERED.replace("pub struct Relay;", hiding), "`Relay::send` is not a function of"),
    ];

    for (source, expected) in table {
        let errors = read(&source).expect_err(expected);
        assert!(errors.contains(expected), "{errors}");
    }
}
