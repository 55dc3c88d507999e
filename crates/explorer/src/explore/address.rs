//! A run in the fragment of a URL: the text of its scenario, and the point that is shown.
//!
//! Example: `run=heardof+scenario+1;algorithm+raft;processes+3;phase+0+Vote;lose+p0+to+p1;&at=2`.
//! The point comes last, so a URL that was cut off is noticed. Before it may stand a focus:
//! `&watch=p.term&process=1`. The version of the URL is that of the scenario.

use crate::page::cut;

/// The most expressions of a page.
pub(crate) const MAX_EXPRESSIONS: usize = 8;

/// What the user inspects.
#[derive(Default)]
pub(crate) struct Focus {
    pub expressions: Vec<String>,
    /// The index of the process whose branches are shown.
    pub process: Option<usize>,
}

/// The parts of a fragment.
pub(crate) struct Address<'a> {
    /// The encoded scenario.
    pub run: &'a str,
    pub focus: Focus,
    pub at: usize,
}

/// Encodes lines of a scenario, without their indentation.
pub(crate) fn encode(text: &str) -> String {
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

pub(crate) fn decode(encoded: &str) -> Result<String, String> {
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

pub(crate) fn join(run: &str, focus: &Focus, at: usize) -> String {
    let watch = |text: &String| format!("&watch={}", encode(text).trim_end_matches(';'));
    let expressions: String = focus.expressions.iter().map(watch).collect();
    let process = focus.process.map_or(String::new(), |p| format!("&process={p}"));
    format!("run={run}{expressions}{process}&at={at}")
}

pub(crate) fn split(fragment: &str) -> Result<Address<'_>, String> {
    let rest = fragment
        .strip_prefix("run=")
        .ok_or_else(|| format!("expected `#run=`, found `#{}`", cut(fragment, 30)))?;
    let (rest, at) =
        rest.rsplit_once("&at=").ok_or("expected `&at=` at its end; it may have been cut off")?;
    let (rest, process) = match rest.rsplit_once("&process=") {
        Some((rest, process)) => (rest, Some(number("process", process)?)),
        None => (rest, None),
    };

    let mut parts = rest.split("&watch=");
    let run = parts.next().unwrap_or_default();
    let expressions = parts.map(decode).collect::<Result<Vec<_>, _>>()?;
    if expressions.len() > MAX_EXPRESSIONS {
        return Err(format!("expected at most {MAX_EXPRESSIONS} expressions"));
    }
    Ok(Address { run, focus: Focus { expressions, process }, at: number("at", at)? })
}

fn number(key: &str, text: &str) -> Result<usize, String> {
    text.parse()
        .map_err(|_| format!("expected a number after `&{key}=`, found `{}`", cut(text, 30)))
}
