//! The verdict of the prover on one condition, in words.

use heardof_prove::prove::{self, Method, Proof};

/// How an attempt says that it has simply not succeeded.
const ROUTINE: [&str; 4] =
    ["no contradiction", "no counterexample found", "with quantifiers", "the goal contains"];

pub fn word(proof: &Proof) -> &'static str {
    match proof.verdict {
        prove::Verdict::Proved(_) => "proved",
        prove::Verdict::Refuted(_) => "REFUTED",
        prove::Verdict::Unknown(_) => "UNKNOWN",
    }
}

pub fn means(proof: &Proof) -> String {
    match &proof.verdict {
        prove::Verdict::Proved(Method::Quantified) => "the solver's quantifiers".into(),
        prove::Verdict::Proved(Method::Rounds(proofs)) => {
            format!("round by round, {} conditions", proofs.len())
        }
        prove::Verdict::Proved(Method::Ground { figures: f, .. }) => {
            let part = |count: usize, what: &str| match count {
                0 => None,
                1 => Some(format!("1 {what}")),
                k => Some(format!("{k} {what}s")),
            };
            let parts = [
                part(f.instances, "instance"),
                part(f.cuts, "counting lemma"),
                part(f.witnesses, "witness"),
            ];
            let parts: Vec<String> = parts.into_iter().flatten().collect();
            if parts.is_empty() {
                "propositional".into()
            } else {
                parts.join(", ").replace("witnesss", "witnesses")
            }
        }
        prove::Verdict::Refuted(model) => format!("a counterexample with n = {}, below", model.n),
        prove::Verdict::Unknown(why) if proof.is_abandoned() => {
            format!("{why}; --keep-going tries longer")
        }
        prove::Verdict::Unknown(why) if why.is_empty() => "out of time".into(),
        prove::Verdict::Unknown(why) => obstacles(why),
    }
}

/// The reasons of the attempts that the user can act on, such as a limit.
fn obstacles(reasons: &str) -> String {
    let is_routine = |reason: &&str| ROUTINE.iter().any(|start| reason.starts_with(start));
    let (routine, mut others): (Vec<_>, Vec<_>) = reasons.split("; ").partition(is_routine);
    if !routine.is_empty() {
        others.insert(0, "no proof and no counterexample");
    }
    others.join("; ")
}
