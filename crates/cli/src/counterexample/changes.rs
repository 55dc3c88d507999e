//! The difference between two states, as text.
//!
//! Example: `leader: true`, or `log: +{7: φ3}` for a long map that got one more entry.

use heardof_core::Datum;

/// A value of more characters is described by the parts of it that changed.
const MAX_WHOLE_VALUE: usize = 32;

/// The fields of a state as `name: value`, except those that are `left_out`.
pub(crate) fn fields(state: &Datum, left_out: &[&str]) -> Vec<String> {
    match state {
        Datum::Struct(_, names, values) => names
            .iter()
            .zip(values.iter())
            .filter(|(name, _)| !left_out.contains(name))
            .map(|(name, value)| format!("{name}: {value}"))
            .collect(),
        other => vec![other.to_string()],
    }
}

/// The fields that differ, with their new values.
pub(crate) fn changes(before: &Datum, after: &Datum) -> Vec<String> {
    let mut found = vec![];
    match (before, after) {
        (Datum::Struct(_, names, old), Datum::Struct(_, _, new)) if is_record(after) => {
            names
                .iter()
                .zip(old.iter().zip(new.iter()))
                .for_each(|(name, (old, new))| change(name, old, new, &mut found));
        }
        _ => change("state", before, after, &mut found),
    }
    found
}

fn change(path: &str, before: &Datum, after: &Datum, found: &mut Vec<String>) {
    if before == after {
        return;
    }
    let whole = vec![format!("{path}: {after}")];
    let length = |items: &[String]| items.iter().map(|item| item.chars().count()).sum::<usize>();
    let parts = if after.to_string().chars().count() > MAX_WHOLE_VALUE {
        changed_parts(path, before, after)
    } else {
        vec![]
    };
    found.extend(if !parts.is_empty() && length(&parts) < length(&whole) { parts } else { whole });
}

/// The elements of a sequence that changed, or else all from the first difference on.
fn changed_elements(path: &str, old: &[Datum], new: &[Datum]) -> Vec<String> {
    let mut found = vec![];
    if old.len() == new.len() {
        old.iter()
            .zip(new)
            .enumerate()
            .for_each(|(k, (old, new))| change(&format!("{path}[{k}]"), old, new, &mut found));
    } else {
        let common = old.iter().zip(new).take_while(|(old, new)| old == new).count();
        found.push(format!("{path}[{common}..]: {}", Datum::sequence(new[common..].to_vec())));
    }
    found
}

fn is_record(value: &Datum) -> bool {
    matches!(value, Datum::Struct(..))
        && value.as_sequence().is_none()
        && value.as_btree().is_none()
}

/// The changes inside a struct, optional struct, tuple, sequence, set or map.
fn changed_parts(path: &str, before: &Datum, after: &Datum) -> Vec<String> {
    if let (Some(old), Some(new)) = (before.as_sequence(), after.as_sequence()) {
        return changed_elements(path, old, new);
    }
    let (before, after) = (before.as_btree().unwrap_or(before), after.as_btree().unwrap_or(after));
    let (mut found, mut added, mut removed) = (vec![], vec![], vec![]);
    match (before, after) {
        (Datum::Struct(_, names, old), Datum::Struct(_, _, new)) => {
            for (name, (old, new)) in names.iter().zip(old.iter().zip(new.iter())) {
                change(
                    &format!("{path}.{}", heardof_core::datum::shown_field(name)),
                    old,
                    new,
                    &mut found,
                );
            }
        }
        (Datum::Option(Some(old)), Datum::Option(Some(new))) if is_record(new) => {
            return changed_parts(path, old, new);
        }
        (Datum::Tuple(old), Datum::Tuple(new)) => {
            old.iter()
                .zip(new.iter())
                .enumerate()
                .for_each(|(k, (old, new))| change(&format!("{path}.{k}"), old, new, &mut found));
        }
        (Datum::Set(old), Datum::Set(new)) => {
            added.extend(new.iter().filter(|element| !old.contains(element)).map(Datum::to_string));
            removed
                .extend(old.iter().filter(|element| !new.contains(element)).map(Datum::to_string));
        }
        (Datum::Map(old), Datum::Map(new)) => {
            for (key, value) in new.iter() {
                match old.get(key) {
                    Some(previous) => {
                        change(&format!("{path}[{key}]"), previous, value, &mut found)
                    }
                    None => added.push(format!("{key}: {value}")),
                }
            }
            removed.extend(
                old.iter()
                    .filter(|(key, _)| new.get(key).is_none())
                    .map(|(key, value)| format!("{key}: {value}")),
            );
        }
        _ => {}
    }
    for (sign, items) in
        [('+', added), ('-', removed)].into_iter().filter(|(_, items)| !items.is_empty())
    {
        found.push(format!("{path}: {sign}{{{}}}", items.join(", ")));
    }
    found
}

#[cfg(test)]
mod tests {
    use super::*;
    use heardof_core::Sort;

    #[test]
    fn long_values_are_described_by_their_changed_parts() {
        let set = Sort::Set(Box::new(Sort::Nat));
        let map = Sort::Map(Box::new(Sort::Nat), Box::new(set.clone()));
        let pair = Sort::Tuple(vec![Sort::Bool, set.clone()]);
        let (list, btree) = (Sort::sequence(Sort::Nat), Sort::btree(set.clone()));
        let table = [
            (&list, "[L]", "[L, 7]", "state[5..]: [7]"),
            (&list, "[L, 7]", "[L]", "state[5..]: []"),
            (&list, "[1, L]", "[2, L]", "state[0]: 2"),
            (&btree, "{L}", "{2, L}", "state: +{2}"),
            (&set, "{1}", "{1}", ""),
            (&set, "{1}", "{1, 2}", "state: {1, 2}"),
            (&set, "{1, L}", "{2, L}", "state: +{2}; state: -{1}"),
            (&set, "{1}", "{L}", "state: {L}"),
            (
                &map,
                "{0: {L}, 1: {}}",
                "{0: {1, L}, 2: {3}}",
                "state[0]: +{1}; state: +{2: {3}}; state: -{1: {}}",
            ),
            (&pair, "(false, {L})", "(true, {L})", "state.0: true"),
        ];
        let long = |text: &str| {
            text.replace('L', "1000000000, 2000000000, 3000000000, 4000000000, 5000000000")
        };
        for (sort, before, after, expected) in table {
            let [before, after] = [before, after]
                .map(|text| Datum::parse(&long(text), sort).expect("it has this sort"));
            assert_eq!(changes(&before, &after).join("; "), long(expected));
        }
    }
}
