//! Recordings, node logs and running clusters identify an algorithm by its fingerprint, so a
//! release must not change it.

/// `fingerprints.txt` has each algorithm's value in the release that introduced it, or in 0.1.1 for
/// older ones. Add a line for a new algorithm; never change one.
#[test]
#[ignore = "slow"]
fn fingerprints_are_pinned() {
    let registry = heardof_catalogue::registry();
    let actual: Vec<String> = registry
        .entries()
        .iter()
        .map(|entry| format!("{} {:016x}", entry.name, entry.fingerprint))
        .collect();
    assert_eq!(actual, include_str!("fingerprints.txt").lines().collect::<Vec<_>>());
}
