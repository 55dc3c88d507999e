//! Records the attempts that led to proofs, so that they are tried first the next time.
//!
//! Half of the time of a proof goes into attempts that fail. The same attempt succeeds every time
//! while the algorithm is unchanged, and a *way* records it in one line. A way proves nothing: the
//! attempt is made again, and if it fails, all others follow.

use crate::portfolio::{Attempt, GROWTH, SHARE, known};
use std::collections::BTreeMap;
use std::fmt;
use std::str::FromStr;
use std::time::Duration;

/// What was tried, for how many shares of the time, and in which pass.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Way {
    pub(crate) attempt: Attempt,
    pub(crate) shares: u32,
    pub(crate) pass: u32,
}

/// By the name of the condition.
pub type Ways = BTreeMap<String, Way>;

impl Way {
    /// How long it may take.
    pub(crate) fn time(self) -> Duration {
        SHARE * GROWTH.saturating_pow(self.pass) * self.shares
    }
}

/// `pass shares attempt`
impl fmt::Display for Way {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} {} {:?}", self.pass, self.shares, self.attempt)
    }
}

impl FromStr for Way {
    type Err = String;
    fn from_str(text: &str) -> Result<Way, String> {
        let (pass, rest) = text
            .split_once(' ')
            .ok_or_else(|| format!("expected a pass, shares and an attempt, found `{text}`"))?;
        let pass =
            pass.parse().map_err(|_| format!("expected the number of a pass, found `{pass}`"))?;
        let ways = known().map(|(attempt, shares)| Way { attempt, shares, pass });
        ways.into_iter()
            .find(|way| way.to_string() == text)
            .ok_or_else(|| format!("unknown attempt: `{rest}`"))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::condition::{Condition, ConditionKind, Problem};
    use crate::prove::{Settings, Verdict, prove};
    use crate::solver::{Choice, locate};
    use crate::term::Terms;

    #[test]
    #[ignore = "slow"]
    fn no_way_proves_a_false_condition() {
        if let Err(error) = locate(&Choice::Z3) {
            return heardof_test_support::not_tested(error);
        }
        let ways: Ways = known()
            .map(|(attempt, shares)| (format!("{attempt:?}"), Way { attempt, shares, pass: 0 }))
            .collect();
        let mut terms = Terms::new();
        let goal = terms.bool(false);
        let condition = |name: &String| Condition {
            name: name.clone(),
            kind: ConditionKind::Property,
            hypotheses: vec![],
            goal,
            steps: vec![],
            missing: vec![],
        };
        let conditions = ways.keys().map(condition).collect();
        let problem = Problem { terms, conditions, assumed: vec![], uncovered: vec![], ways };
        let settings =
            Settings { solver: Choice::Z3, seed: 0, timeout: Duration::from_secs(60), threads: 1 };

        for proof in prove(&problem, &settings, &|_| ()).expect("the solver answers") {
            assert!(matches!(proof.verdict, Verdict::Refuted(_)), "{}", proof.name);
        }
    }

    #[test]
    fn a_way_is_a_line() {
        for text in
            ["0 24 Core(4, Heavy)", "2 8 Ground(Spoken, Strict)", "1 4 Quantified", "1 40 Rounds"]
        {
            assert_eq!(text.parse::<Way>().expect("a way").to_string(), text);
        }
        for text in ["", "0", "0 7 Quantified", "x 4 Quantified", "0 4 Guess"] {
            assert!(text.parse::<Way>().is_err(), "{text}");
        }
    }
}
