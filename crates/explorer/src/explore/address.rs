//! A run in the fragment of a URL: the text of its scenario, and the point that is shown.
//!
//! Example: `run=heardof+scenario+1;algorithm+raft;processes+3;phase+0+Vote;lose+p0+to+p1;&at=2`.
//! The point comes last, so a URL that was cut off is noticed. The version of the URL is that of
//! the scenario.

use crate::page::cut;

/// Encodes lines of a scenario, without their indentation.
pub fn encode(text: &str) -> String {
    let mut encoded = String::with_capacity(text.len());
    for byte in text.lines().flat_map(|line| line.trim_start().bytes().chain([b'\n'])) {
        match byte {
            b' ' => encoded.push('+'),
            b'\n' => encoded.push(';'),
            _ if byte.is_ascii_alphanumeric() || b"-_.=,:".contains(&byte) => {
                encoded.push(char::from(byte))
            }
            _ => encoded.push_str(&format!("%{byte:02X}")),
        }
    }
    encoded
}

pub fn decode(encoded: &str) -> Result<String, String> {
    let (mut bytes, mut rest) = (vec![], encoded.as_bytes());
    while let [first, after @ ..] = rest {
        rest = after;
        bytes.push(match first {
            b'+' => b' ',
            b';' => b'\n',
            b'%' => {
                let digit = |index: usize| char::from(*after.get(index)?).to_digit(16);
                let (high, low) =
                    digit(0).zip(digit(1)).ok_or("expected two hexadecimal digits after `%`")?;
                rest = &after[2..];
                (high * 16 + low) as u8
            }
            other => *other,
        });
    }
    String::from_utf8(bytes).map_err(|_| "its `%` escapes are not UTF-8".into())
}

pub fn join(run: &str, at: usize) -> String {
    format!("run={run}&at={at}")
}

/// The encoded run, and the point.
pub fn split(fragment: &str) -> Result<(&str, usize), String> {
    let rest = fragment
        .strip_prefix("run=")
        .ok_or_else(|| format!("expected `#run=`, found `#{}`", cut(fragment, 30)))?;
    let (run, at) =
        rest.rsplit_once("&at=").ok_or("expected `&at=` at its end; it may have been cut off")?;
    Ok((
        run,
        at.parse()
            .map_err(|_| format!("expected a number after `&at=`, found `{}`", cut(at, 30)))?,
    ))
}
