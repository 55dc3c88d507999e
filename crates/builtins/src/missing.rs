//! What to write instead of the methods of std that the table lacks. The hints are in `missing.txt`.
//!
//! Example: the hint for `rfind` is ``for `it.rfind(..)` write `it.rev().find(..)` ``.

use crate::DerivedOwner;

/// The hint for the method `name` of `owner`. Without an owner, it covers every type that has one.
pub fn hint(owner: Option<DerivedOwner>, name: &str) -> Option<String> {
    let mut hints = vec![];
    for line in include_str!("missing.txt").lines() {
        let Some((left, right)) = line.split_once(" => ") else { continue };
        let Some((receiver, methods)) = left.split_once(['.', ':']) else { continue };
        if line.starts_with('#') || owner.is_some_and(|owner| !receivers(owner).contains(&receiver))
        {
            continue;
        }

        match methods.split_once('(') {
            Some((method, _)) if method == name => {
                hints.push(format!("for `{left}` write `{right}`"))
            }
            None if methods.split(' ').any(|method| method == name) => {
                hints.push(right.to_string())
            }
            _ => {}
        }
    }
    (!hints.is_empty()).then(|| hints.join(", or "))
}

/// The variables that have this type in the hints.
fn receivers(owner: DerivedOwner) -> &'static [&'static str] {
    match owner {
        DerivedOwner::Vec => &["v", "vs"],
        DerivedOwner::Iterator => &["it", "pairs"],
        DerivedOwner::Option => &["o", "pair"],
        DerivedOwner::Set | DerivedOwner::BTreeSet => &["s"],
        DerivedOwner::Map | DerivedOwner::BTreeMap => &["m"],
        _ => &[],
    }
}
