//! Patterns, as `KEYS` has them.

/// Whether a text is like a pattern: `*` for any characters, `?` for one, `[a-z]` and `[^x]` for
/// one of some, `\*` for a star.
pub(super) fn is_like(pattern: &[u8], text: &[u8]) -> bool {
    let (mut p, mut t, mut star) = (0, 0, None);
    while t < text.len() {
        match one(&pattern[p..], text[t]) {
            Some(0) => {
                // The shortest text for the star, first.
                star = Some((p + 1, t));
                p += 1;
            }
            Some(length) => (p, t) = (p + length, t + 1),
            None => {
                let Some((after, from)) = star else { return false };
                star = Some((after, from + 1));
                (p, t) = (after, from + 1);
            }
        }
    }
    pattern[p..].iter().all(|byte| *byte == b'*')
}

/// How long the part of a pattern is that stands for this character; 0: a star.
fn one(pattern: &[u8], character: u8) -> Option<usize> {
    match pattern {
        [] => None,
        [b'*', ..] => Some(0),
        [b'?', ..] => Some(1),
        [b'\\', escaped, ..] => (*escaped == character).then_some(2),
        [b'[', set @ ..] => {
            let (not, set) = set.strip_prefix(b"^").map_or((false, set), |set| (true, set));
            let (end, mut k, mut found) =
                (set.iter().position(|byte| *byte == b']').unwrap_or(set.len()), 0, false);
            while k < end {
                let to = if k + 2 < end && set[k + 1] == b'-' { set[k + 2] } else { set[k] };
                found |= (set[k].min(to)..=set[k].max(to)).contains(&character);
                k += if k + 2 < end && set[k + 1] == b'-' { 3 } else { 1 };
            }
            (found != not).then_some((1 + usize::from(not) + end + 1).min(pattern.len()))
        }
        [own, ..] => (*own == character).then_some(1),
    }
}
