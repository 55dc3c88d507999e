//! The verdict of the prover on one condition, in words.

use heardof_prove::prove::{self, Failure, Method, Proof, Unknown};

pub(crate) fn word(proof: &Proof) -> &'static str {
    match proof.verdict {
        prove::Verdict::Proved(_) => "proved",
        prove::Verdict::Refuted(_) => "REFUTED",
        prove::Verdict::Unknown(_) => "UNKNOWN",
    }
}

pub(crate) fn means(proof: &Proof) -> String {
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
        prove::Verdict::Unknown(why @ Unknown::Abandoned) => {
            format!("{why}; --keep-going tries longer")
        }
        prove::Verdict::Unknown(Unknown::Failed(failures)) => obstacles(failures),
        prove::Verdict::Unknown(why) => why.to_string(),
    }
}

/// The reasons of the attempts that the user can act on, such as a limit.
fn obstacles(failures: &[Failure]) -> String {
    if failures.is_empty() {
        return Failure::OutOfTime.to_string();
    }

    let routine =
        failures.iter().any(Failure::is_routine).then(|| "no proof and no counterexample".into());
    let others = failures.iter().filter(|failure| !failure.is_routine()).map(Failure::to_string);
    Vec::from_iter(routine.into_iter().chain(others)).join("; ")
}
