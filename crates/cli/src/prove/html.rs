//! `prove --html`: one self-contained page of all conditions with their formulas, verdicts and
//! proofs in words.

use super::explain_proof::{BY_QUANTIFIERS, CONTRADICTION, FOLLOW, SUPPOSE};
use super::judgement::{Judged, Judgement};
use super::output::{NO_CLAIM, verdict_text};
use heardof_explorer::page::{document, escaped};
use heardof_prove::condition::{Condition, Problem};
use heardof_prove::explain::Explanation;
use heardof_prove::prove::{Method, Verdict};
use std::fmt::Write;

/// The page as far as it is written.
#[derive(Default)]
pub(crate) struct ProofPage {
    sections: String,
    /// The value of `--only`.
    only: Option<String>,
}

const STYLE: &str = "code,.f{font-family:monospace;white-space:pre-wrap}summary{cursor:pointer;\
                     padding:.3em 0}details{border-bottom:1px solid var(--faint);padding:0 \
                     .5em}details>:not(summary){margin-left:1.5em}.proved{color:var(--good)}.\
                     refuted,.vacuous{color:var(--bad)}.unknown{color:var(--d1)}.why{color:\
                     var(--dim)}li{margin:.4em 0}";

impl ProofPage {
    pub(crate) fn new(only: Option<String>) -> ProofPage {
        ProofPage { sections: String::new(), only }
    }

    /// Adds an algorithm. `explanations` go with the proofs.
    pub(crate) fn algorithm(
        &mut self,
        name: &str,
        problem: &Problem,
        judged: &[Judged<'_>],
        explanations: &[Vec<Explanation>],
        seconds: f64,
    ) {
        let proved = judged.iter().filter(|j| j.is_proved()).count();
        let head =
            format!("{} conditions, {proved} proved for every n ({seconds:.2} s)", judged.len());
        self.add(format_args!("<h2>{}</h2>\n<p>{head}</p>\n", escaped(name)));
        for open in judged.iter().filter(|it| !it.is_proved() && !it.is_superseded) {
            let (verdict, name) = (open.shown_word().to_lowercase(), escaped(&open.proof.name));
            let class = if open.lacks_run() { "unknown" } else { &verdict };
            self.add(format_args!("<p class={class}>{verdict}: <code>{name}</code></p>\n"));
        }
        if let Some(only) = self.only.as_deref().map(escaped) {
            self.add(format_args!(
                "<p class=unknown>skipped: all conditions that <code>--only {only}</code> does not \
                 select</p>\n"
            ));
        }
        for p in &problem.assumed {
            self.add(format_args!("<p>assumed of the network: {}</p>\n", escaped(p)));
        }
        for u in &problem.uncovered {
            self.add(format_args!(
                "<p class=unknown>not covered: {}</p>\n",
                escaped(&u.to_string())
            ));
        }
        for ((condition, judged), found) in problem.conditions.iter().zip(judged).zip(explanations)
        {
            self.condition(problem, condition, judged, found);
        }
    }

    /// Adds the verdicts on the requirements of the last algorithm.
    pub(crate) fn requirements(&mut self, judgement: &Judgement<'_>) {
        self.add(format_args!("<h3>Requirements</h3>\n<ul>\n"));
        for assumption in judgement.assumptions.lines() {
            self.add(format_args!("<li>{}</li>\n", escaped(&assumption)));
        }
        for (requirement, status) in &judgement.requirements {
            let (name, verdict) = (
                escaped(&requirement.name),
                escaped(&verdict_text(judgement, requirement, status)),
            );
            self.add(format_args!(
                "<li>{} <code>{name}</code>: {verdict}</li>\n",
                requirement.mark()
            ));
        }
        self.add(format_args!("</ul>\n"));
        if !judgement.has_claim {
            self.add(format_args!(
                "<p class=unknown>nothing to prove: {}</p>\n",
                escaped(NO_CLAIM)
            ));
        }
        for line in super::cross_check::lines(judgement.cross_check) {
            self.add(format_args!("<p>{}</p>\n", escaped(&line)));
        }
    }

    /// Adds what is known at the time limit.
    pub(crate) fn unfinished(&mut self, verdict: &str, text: &str) {
        self.add(format_args!("<h2 class=unknown>{}</h2>\n", escaped(verdict)));
        self.preformatted(text);
    }

    /// Adds a part of the printed report, unless it is empty.
    pub(crate) fn preformatted(&mut self, text: &str) {
        if !text.is_empty() {
            self.add(format_args!("<pre>{}</pre>\n", escaped(text)));
        }
    }

    /// Adds an algorithm whose formulas have failed the cross-check.
    pub(crate) fn defect(&mut self, name: &str, objection: &super::cross_check::Objection) {
        let (name, text) = (escaped(name), escaped(&objection.text()));
        self.add(format_args!("<h2>{name}</h2>\n<pre>{text}</pre>\n"));
    }

    fn condition(
        &mut self,
        problem: &Problem,
        condition: &Condition,
        judged: &Judged<'_>,
        explanations: &[Explanation],
    ) {
        let verdict = judged.shown_word().to_lowercase();
        let class = if judged.lacks_run() { "unknown" } else { &verdict };
        // What was not proved is what the reader looks for.
        let open = if judged.is_proved() || judged.is_superseded { "" } else { " open" };
        self.add(format_args!(
            "<details{open}><summary><code>{}</code> <b class={class}>{verdict}</b> <span \
             class=why>{:.2} s, {}</span></summary>\n",
            escaped(&condition.name),
            judged.proof.time.as_secs_f64(),
            escaped(&judged.means),
        ));
        self.add(format_args!("<details><summary>hypotheses and goal</summary>\n<ul>\n"));
        for hypothesis in &condition.hypotheses {
            let (label, formula) =
                (escaped(&hypothesis.label), escaped(&problem.terms.display(hypothesis.formula)));
            self.add(format_args!(
                "<li><span class=why>{label}:</span> <span class=f>{formula}</span></li>\n"
            ));
        }
        let goal = escaped(&problem.terms.display(condition.goal));
        self.add(format_args!(
            "</ul>\n<p><b>goal:</b> <span class=f>{goal}</span></p>\n</details>\n"
        ));
        match (&judged.proof.verdict, &judged.refuted) {
            _ if judged.is_superseded => {}
            (_, Some(refuted)) => self.preformatted(&refuted.text()),
            _ if let Some(hint) = &judged.hint => self.preformatted(&hint.text(&condition.name)),
            _ if judged.is_vacuous() => {}
            (Verdict::Proved(Method::Quantified), _) => {
                self.add(format_args!("<p>{BY_QUANTIFIERS}</p>\n"))
            }
            _ => explanations.iter().for_each(|explanation| self.explanation(explanation)),
        }
        self.add(format_args!("</details>\n"));
    }

    fn explanation(&mut self, explanation: &Explanation) {
        self.add(format_args!(
            "<h4>{}</h4>\n<p>{SUPPOSE}</p>\n<ul>\n",
            escaped(&explanation.condition)
        ));
        for name in &explanation.names {
            self.add(format_args!("<li class=f>{}</li>\n", escaped(name)));
        }
        self.add(format_args!("</ul>\n<p>{FOLLOW}</p>\n<ol>\n"));
        for step in &explanation.steps {
            let (says, why) = (escaped(&step.says), escaped(&step.why));
            self.add(format_args!(
                "<li><span class=f>{says}</span><br><span class=why>{why}</span></li>\n"
            ));
        }
        self.add(format_args!("</ol>\n<p>{CONTRADICTION}</p>\n"));
    }

    fn add(&mut self, text: std::fmt::Arguments<'_>) {
        self.sections.write_fmt(text).expect("a string takes all text");
    }

    /// The whole page.
    pub(crate) fn text(&self) -> String {
        document("Proofs", STYLE, &self.sections)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use heardof_prove::condition::{ConditionKind, Hypothesis, Uncovered};
    use heardof_prove::explain::Step;
    use heardof_prove::prove::{Failure, Proof, Unknown};
    use heardof_prove::term::Terms;
    use std::time::Duration;

    #[test]
    fn a_page_has_every_condition_with_its_formulas_and_its_proof_and_needs_nothing_else() {
        let mut terms = Terms::new();
        let (n, zero) = (terms.n(), terms.int(0));
        let (some, none) = (terms.lt(zero, n), terms.le(n, zero));
        let condition = |name: &str| Condition {
            name: name.into(),
            kind: ConditionKind::Property,
            hypotheses: vec![Hypothesis { label: "invariant a & b".into(), formula: none }],
            goal: some,
            steps: vec![],
            missing: vec![],
        };
        let conditions = ["one", "two", "three", "four"]
            .map(|name| condition(&format!("property/{name}")))
            .to_vec();
        let uncovered = vec![Uncovered { name: "a".into(), reason: "<thing>".into() }];
        let problem = Problem {
            terms,
            conditions,
            assumed: vec!["majority".into()],
            uncovered,
            ways: Default::default(),
        };
        let rounds = Verdict::Proved(Method::Rounds(vec![]));
        let verdicts = [
            rounds.clone(),
            Verdict::Unknown(Unknown::Failed(vec![Failure::OutOfTime])),
            Verdict::Proved(Method::Quantified),
            rounds,
        ];
        let (time, way) = (Duration::from_millis(1500), None);
        let proofs = problem.conditions.iter().zip(verdicts).map(|(c, verdict)| Proof {
            name: c.name.clone(),
            kind: c.kind,
            verdict,
            way,
            time,
        });
        let proofs: Vec<Proof> = proofs.collect();
        let step = Step { why: "invariant a & b".into(), says: "n ≤ 0".into() };
        let words = [
            ("proved", "by rounds"),
            ("UNKNOWN", "out of time"),
            ("proved", "quantifiers"),
            ("VACUOUS", "of nothing"),
        ];
        let judged = |(proof, (word, means)): (_, (&'static str, &str))| Judged {
            proof,
            verdict: crate::Verdict::Holds,
            word,
            means: means.into(),
            refuted: None,
            is_superseded: false,
            second: None,
            is_reused: false,
            hint: None,
        };
        let judged: Vec<Judged<'_>> = proofs.iter().zip(words).map(judged).collect();
        let explanation = Explanation {
            condition: "property/one".into(),
            names: vec!["p1: some process".into()],
            steps: vec![step],
        };
        let mut page = ProofPage::default();
        page.algorithm(
            "mine",
            &problem,
            &judged,
            &[vec![explanation.clone()], vec![], vec![], vec![explanation]],
            2.0,
        );
        let text = page.text();
        for part in [
            "<h2>mine</h2>\n<p>4 conditions, 2 proved for every n (2.00 s)</p>",
            "<details><summary><code>property/one</code> <b class=proved>proved</b> <span \
             class=why>1.50 s, ",
            "<details open><summary><code>property/two</code> <b class=unknown>unknown</b> <span \
             class=why>1.50 s, out of time</span>",
            "<details open><summary><code>property/four</code> <b class=vacuous>vacuous</b> <span \
             class=why>1.50 s, of nothing</span>",
            "<li><span class=why>invariant a &amp; b:</span> <span class=f>n ≤ 0</span></li>",
            "<b>goal:</b> <span class=f>0 &lt; n</span>",
            "<li class=f>p1: some process</li>",
            "<li><span class=f>n ≤ 0</span><br><span class=why>invariant a &amp; b</span></li>",
            "assumed of the network: majority",
            "not covered: a: &lt;thing&gt;",
            BY_QUANTIFIERS,
        ] {
            assert!(text.contains(part), "{part} is missing in\n{text}");
        }
        assert!(
            !text.contains("http") && !text.contains("<script") && !text.contains("src="),
            "{text}"
        );
        // What is vacuous has no proof.
        assert_eq!(text.matches(CONTRADICTION).count(), 1);
        assert_eq!(text.matches("<details").count(), text.matches("</details>").count());
    }
}
