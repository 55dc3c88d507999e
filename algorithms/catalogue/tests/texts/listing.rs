//! The rows of `heardof list` that the program embeds are those that reading the algorithms gives.

use std::path::Path;

const BLESS: &str = "BLESS=1 cargo test --test texts listing -- --include-ignored";

#[test]
#[ignore = "slow"]
fn the_stored_rows_are_true() {
    let listing = heardof_cli::current_listing(&heardof_catalogue::registry());
    let path = Path::new(env!("CARGO_MANIFEST_DIR")).join("testdata/list.txt");
    if std::env::var_os("BLESS").is_some() {
        std::fs::write(&path, &listing).expect("the file can be written");
    }

    let stored = std::fs::read_to_string(&path).expect("the file exists");
    assert_eq!(listing, stored, "to accept: {BLESS}");
}
