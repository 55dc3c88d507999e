//! Values in few characters, for labels and cells.
//!
//! Example: a signed vote is `(φ0, Prepare, 7) by p1`.

use heardof_core::Datum;

/// A value without the names of structs and fields, not escaped: `[Entry { term: φ1, command: 0 }]`
/// is `[(φ1, 0)]`.
pub fn terse(value: &Datum) -> String {
    let list =
        |values: &mut dyn Iterator<Item = &Datum>| values.map(terse).collect::<Vec<_>>().join(", ");
    match value.as_btree().unwrap_or(value) {
        _ if let Some(elements) = value.as_sequence() => {
            format!("[{}]", list(&mut elements.iter()))
        }
        Datum::Option(Some(content)) => format!("Some({})", terse(content)),
        Datum::Struct("Signed", ["signer", _], fields) => {
            format!("{} by {}", terse(&fields[1]), fields[0])
        }
        Datum::Struct(_, [_], fields) => list(&mut fields.iter()),
        Datum::Tuple(fields) | Datum::Struct(_, [_, ..], fields) => {
            format!("({})", list(&mut fields.iter()))
        }
        Datum::Variant(_, name, [_, ..], fields) => format!("{name}({})", list(&mut fields.iter())),
        Datum::Set(elements) => format!("{{{}}}", list(&mut elements.iter())),
        Datum::Map(entries) => {
            let entries: Vec<String> = entries
                .iter()
                .map(|(key, entry)| format!("{}: {}", terse(key), terse(entry)))
                .collect();
            format!("{{{}}}", entries.join(", "))
        }
        other => other.to_string(),
    }
}

/// The elements that a set or a sequence has gained, if it has changed in no other way.
pub fn added(old: &Datum, new: &Datum) -> Option<String> {
    let gained: Vec<String> = match (old, new) {
        _ if let (Some(old), Some(new)) = (old.as_sequence(), new.as_sequence()) => {
            new.strip_prefix(old)?.iter().map(terse).collect()
        }
        (Datum::Struct(_, [_], old), Datum::Struct(_, _, new)) => return added(&old[0], &new[0]),
        (Datum::Set(old), Datum::Set(new)) if old.is_subset(new) => {
            new.iter().filter(|element| !old.contains(element)).map(terse).collect()
        }
        _ => return None,
    };
    Some(gained.join(", "))
}
