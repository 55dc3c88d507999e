//! Every mistake has a message, a place and a hint: each file of `fail` with what rustc prints for
//! it beside it.
//!
//! After a deliberate change of a message:
//! `TRYBUILD=overwrite cargo test --test compile_fail -- --ignored`.

#[test]
#[ignore = "slow"]
fn mistakes_are_explained() {
    trybuild::TestCases::new().compile_fail("tests/fail/*.rs");
}
