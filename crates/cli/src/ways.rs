//! The file that records which strategy proved each condition: `algorithm │ condition │ way`, one
//! per line.

use crate::Failure;
use crate::registry::Registry;
use heardof_prove::prove::{Method, Proof, Verdict};
use heardof_prove::ways::Ways;
use std::collections::BTreeMap;
use std::fmt;
use std::path::Path;

const BETWEEN: &str = " │ ";

/// What is known, by algorithm.
#[derive(Debug, Default)]
pub(crate) struct Known(BTreeMap<String, Ways>);

impl Known {
    /// What this file says, if it is there, and otherwise what the program was built with.
    pub(crate) fn read(registry: &Registry, path: Option<&Path>) -> Result<Known, Failure> {
        let Some(path) = path.filter(|path| path.exists()) else {
            return Known::parse(registry.ways()).map_err(Failure::usage);
        };
        let text = std::fs::read_to_string(path).map_err(|e| e.to_string());
        text.and_then(|text| Known::parse(&text))
            .map_err(|e| Failure::usage(format!("{}: {e}", path.display())))
    }

    fn parse(text: &str) -> Result<Known, String> {
        let mut known = Known::default();
        for (k, line) in text.lines().enumerate() {
            let [algorithm, condition, way] = line.split(BETWEEN).collect::<Vec<_>>()[..] else {
                return Err(format!(
                    "line {}: expected `algorithm{BETWEEN}condition{BETWEEN}way`, found `{line}`",
                    k + 1
                ));
            };
            let way = way.parse().map_err(|e| format!("line {}: {e}", k + 1))?;
            known.0.entry(algorithm.into()).or_default().insert(condition.into(), way);
        }
        Ok(known)
    }

    /// What is known of an algorithm.
    pub(crate) fn of(&self, algorithm: &str) -> Ways {
        self.0.get(algorithm).cloned().unwrap_or_default()
    }

    /// What led to these proofs. What is known of other conditions stays.
    pub(crate) fn learn(&mut self, algorithm: &str, proofs: &[Proof]) {
        for proof in proofs {
            let ways = self.0.entry(algorithm.into()).or_default();
            match (proof.way, &proof.verdict) {
                (Some(way), Verdict::Proved(_)) => _ = ways.insert(proof.name.clone(), way),
                _ if proof.is_abandoned() => {}
                _ => _ = ways.remove(&proof.name),
            }
            if let Verdict::Proved(Method::Rounds(steps)) = &proof.verdict {
                self.learn(algorithm, steps);
            }
        }
    }
}

impl fmt::Display for Known {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let lines = self.0.iter().flat_map(|(algorithm, ways)| {
            ways.iter().map(move |(condition, way)| (algorithm, condition, way))
        });
        lines.into_iter().try_for_each(|(algorithm, condition, way)| {
            writeln!(f, "{algorithm}{BETWEEN}{condition}{BETWEEN}{way}")
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_is_written_is_read() {
        let text = "a │ property/x │ 0 24 Core(4, Heavy)\na │ property/y │ 1 4 Quantified\nb │ \
                    property/x │ 0 20 Ground(Universal, Plain)\n";
        assert_eq!(Known::parse(text).expect("ways").to_string(), text);
        for (wrong, why) in
            [("a │ b", "line 1: expected"), ("a │ b │ 0 4 Guess", "line 1: unknown attempt")]
        {
            assert!(Known::parse(wrong).expect_err("is refused").starts_with(why), "{wrong}");
        }
    }
}
