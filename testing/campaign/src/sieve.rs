//! Texts without the claims that few processes refute: the prover learns nothing from those, and
//! what is left is mostly true.

use crate::dice::Dice;
use crate::panics::guarded;
use crate::places::{Edit, Places, edited};
use crate::reading::read;
use heardof_check::{Options, check};
use heardof_core::machine::Interpreted;

/// How often in a hundred times a false claim stays.
const STAYS: usize = 10;

/// The text without most of what is false of two processes.
pub(crate) fn sieve(mut text: String, dice: &mut Dice) -> String {
    for _ in 0..3 {
        let Ok(algorithm) = read(&text) else { return text };
        let options = Options {
            n: Some(1..=2),
            limit_asked: Some(2_000),
            limit_states: 2_000,
            ..Options::default()
        };
        let Ok(Ok(report)) = guarded(|| check(&Interpreted::new(algorithm), &options, &|_| {}))
        else {
            return text;
        };
        let Some(places) = Places::of(&text) else { return text };
        let violated =
            |name: &String| report.violations.iter().any(|violation| violation.property == *name);
        let those =
            places.functions.iter().filter(|(name, _)| violated(name) && !dice.percent(STAYS));
        let edits: Vec<Edit> = those.map(|(_, range)| Edit::without(range.clone())).collect();
        let left = edited(&text, &edits);
        if edits.is_empty() || read(&left).is_err() {
            return text;
        }
        text = left;
    }
    text
}
