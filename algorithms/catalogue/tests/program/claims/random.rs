//! Compares `check` and `prove` with a direct search, on small objects with one random claim.

use super::Source;
use crate::files::run;
use heardof_test_support::by_tier;
use rand_xoshiro::Xoshiro256PlusPlus;
use rand_xoshiro::rand_core::{RngCore, SeedableRng};
use std::collections::BTreeSet;

type State = [usize; 2];
/// The fields after a step, and its answer. Each is an index into `[a, b, 0, 1, 2]`.
type Step = [usize; 3];

const TERMS: [&str; 5] = ["self.a", "self.b", "0", "1", "2"];
/// The parameters of each form of claim, and how many of [`OPERANDS`] it can read.
const FORMS: [(&str, usize); 4] = [
    ("new: &O", 2),
    ("old: &O, new: &O", 4),
    ("old: &O, new: &O, second: &bool", 5),
    ("old: &O, new: &O, second: &bool, answer: &u8", 6),
];
const OPERANDS: [&str; 6] = ["new.a", "new.b", "old.a", "old.b", "u8::from(*second)", "*answer"];

struct Case {
    operations: [Step; 2],
    advance: Option<Step>,
    form: usize,
    /// The claim excludes that these two operands have these values.
    excluded: [(usize, usize); 2],
}

impl Case {
    fn new(seed: u64) -> Case {
        let mut random = Xoshiro256PlusPlus::seed_from_u64(seed);
        let mut below = |limit: usize| random.next_u32() as usize % limit;
        let [first, second, advance] = [(); 3].map(|()| [(); 3].map(|()| below(TERMS.len())));
        let form = seed as usize % FORMS.len();
        let operands = FORMS[form].1;
        Case {
            operations: [first, second],
            advance: (below(2) == 1).then_some(advance),
            form,
            excluded: [(operands - 1, below(2)), (below(operands), below(3))],
        }
    }

    fn source(&self) -> String {
        let step = |step: Step| {
            let [a, b, answer] = step.map(|term| TERMS[term]);
            format!(
                "{{ let all: (u8, u8, u8) = ({a}, {b}, {answer}); self.a = all.0; self.b = all.1;"
            )
        };
        let [first, second] = self.operations.map(step);
        let advance =
            self.advance.map(|it| format!("fn advance(&mut self, _: u64) {} }}", step(it)));
        let [left, right] = self.excluded.map(|(k, value)| format!("{} != {value}", OPERANDS[k]));
        format!(
            "use heardof::objects::*;\nuse heardof::prelude::*;
            #[derive(Data, Default)] struct O {{ a: u8, b: u8 }}
            impl Sequential<bool, u8> for O {{
                fn apply(&mut self, second: &bool) -> u8 {{
                    if *second {second} all.2 }} else {first} all.2 }}
                }}
                {}
            }}
            #[spec] impl O {{ #[property] fn claim({}) -> bool {{ {left} || {right} }} }}",
            advance.unwrap_or_default(),
            FORMS[self.form].0,
        )
    }

    fn holds(&self) -> bool {
        let take = |[a, b]: State, step: Step| step.map(|term| [a, b, 0, 1, 2][term]);
        let breaks = |values: &[usize]| {
            values.len() >= FORMS[self.form].1
                && self.excluded.iter().all(|(k, value)| values[*k] == *value)
        };

        let (mut seen, mut pending) = (BTreeSet::new(), vec![[0, 0]]);
        while let Some(mut old) = pending.pop() {
            if !seen.insert(old) {
                continue;
            }
            let mut views = vec![old.to_vec()];
            if let Some(advance) = self.advance {
                let [a, b, _] = take(old, advance);
                views.push(vec![a, b, old[0], old[1]]);
                old = [a, b];
                pending.push(old);
            }
            for (second, operation) in self.operations.into_iter().enumerate() {
                let [a, b, answer] = take(old, operation);
                views.push(vec![a, b, old[0], old[1], second, answer]);
                pending.push([a, b]);
            }
            if views.iter().any(|values| breaks(values)) {
                return false;
            }
        }
        true
    }
}

/// An object whose claim is false, if this seed gives one.
pub fn wrong_object(seed: u64) -> Option<String> {
    let case = Case::new(seed);
    (!case.holds()).then(|| case.source())
}

#[test]
#[ignore = "slow"]
fn false_claims_of_each_form_are_refuted_and_never_proved() {
    let (mut refuted, mut proved) = (BTreeSet::new(), 0);
    for seed in 0..by_tier(24, 400) {
        let case = Case::new(seed);
        let (text, holds) = (case.source(), case.holds());
        let source = Source::new("random", &text);

        let (checked, output) = run(&source.0, "check a.rs --phases 9", "");
        assert_eq!(checked, Some((!holds).into()), "seed {seed}: {text}\n{output}");
        let (code, output) = run(&source.0, "prove a.rs --no-infer", "");
        assert!(code == Some(1) || holds && code == Some(0), "seed {seed}: {text}\n{output}");

        refuted.extend((!holds).then_some(case.form));
        proved += usize::from(code == Some(0));
    }
    assert!(refuted.len() == FORMS.len() && proved > 0, "{refuted:?}, {proved} proved");
}
