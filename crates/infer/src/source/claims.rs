//! Restates the invariants that were inferred for the algorithm of an object as claims of the object.
//!
//! Example: `fn f(s: &System<Self>) -> bool { s.forall(|i| s[i].object.now <= s[i].time) }` becomes
//! `fn f(s: &Self, now: u64) -> bool { s.now <= now }`.

use crate::Function;

/// With one process, each of these is its closure.
const QUANTIFIERS: [&str; 3] = ["s.forall(|", "s.exists(|", "s.forall_pairs(|"];
const PROCESSES: [&str; 3] = ["i", "j", "m"];
const INDENT: &str = "    ";

/// The sources of the functions, for the `#[spec]` block of the object.
pub fn as_claims(functions: &[Function]) -> String {
    functions.iter().map(|function| claim(&function.source)).collect()
}

fn claim(source: &str) -> String {
    let mut text = source.to_string();
    while let Some(shorter) = QUANTIFIERS.iter().find_map(|it| without_quantifier(&text, it)) {
        text = shorter;
    }

    let reads_time = text.contains("].time");
    for process in PROCESSES {
        let object = format!("s[{process}].object");
        text = text.replace(&format!("{object}."), "s.").replace(&object, "(*s)");
        text = text.replace(&format!("s[{process}].time"), "now");
    }
    text.replace("s: &System<Self>", if reads_time { "s: &Self, now: u64" } else { "s: &Self" })
}

/// The text with the body of the first such quantifier in its place.
fn without_quantifier(text: &str, quantifier: &str) -> Option<String> {
    let is_system = |before: &str| !before.ends_with(|c: char| c.is_alphanumeric() || c == '_');
    let (start, _) = text.match_indices(quantifier).find(|(at, _)| is_system(&text[..*at]))?;
    let (before, closure) = (&text[..start], &text[start + quantifier.len()..]);
    let (_, rest) = closure.split_once('|')?;

    let mut depth = 1;
    let end = rest.find(|c| {
        depth += i32::from(c == '(') - i32::from(c == ')');
        depth == 0
    })?;
    let (body, after) = (rest[..end].trim(), &rest[end + 1..]);

    let is_whole = before.trim_end().ends_with('{') && after.trim_start().starts_with('}');
    let body = match body.strip_prefix('{').and_then(|it| it.strip_suffix('}')) {
        Some(block) if is_whole => block.trim().replace(&format!("\n{INDENT}"), "\n"),
        None if is_whole => body.into(),
        _ => format!("({body})"),
    };
    Some(format!("{before}{body}{after}"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn quantifiers_over_processes_go_and_the_time_becomes_a_parameter() {
        let table = [
            ("s.forall(|i| s[i].object.now <= s[i].time)", "s: &Self, now: u64", "s.now <= now"),
            (
                "s.forall_pairs(|i, j| {\n    s[i].object == s[j].object\n})",
                "s: &Self",
                "(*s) == (*s)",
            ),
            ("!s.exists(|i| s[i].object.a || f(s[i].object.b))", "s: &Self", "!(s.a || f(s.b))"),
        ];
        for (body, parameters, expected) in table {
            let function = |head: &str, body: &str| format!("fn f({head}) -> bool {{ {body} }}");
            assert_eq!(claim(&function("s: &System<Self>", body)), function(parameters, expected));
        }
    }
}
