//! The counting rule for sums: a certificate is accepted, and each corruption is rejected.

use crate::solvers::solvers;
use heardof_certify::check_condition;

/// A sum of natural numbers is at least its summand at 3.
const CONDITION: &str = r#"(certificate 2)
(condition "summand")
(declare total () Int)
(declare entry (Int) Int)
(declare other (Int) Int)
(declare A () (Set Process))
(sum total entry)
(assume "natural" (forall ((v0 Int)) (<= 0 (entry v0))))
(assume "negated goal" (< total (entry 3)))
"#;
const STEPS: &str = "(counting ((-1 total)) 0 (exact 3) (guards) (witness w) (context))
(instance 0 (w))
(instance 1 ())
";

#[test]
fn corruptions_of_a_lemma_about_a_sum_are_rejected() {
    let Some([z3, _]) = solvers(20) else { return };
    let certificate = format!("{CONDITION}{STEPS}");
    assert_eq!(check_condition(&certificate, CONDITION, &z3).err(), None);

    for (right, wrong, reason) in [
        ("certificate 2", "certificate 1", "`sum` has the wrong arguments"),
        ("certificate 2", "certificate 3", "`certificate` has the wrong arguments"),
        ("sum total entry", "sum total other", "in the condition"),
        ("sum total entry", "sum n entry", "in the condition"),
        ("sum total entry", "sum entry other", "cannot be the sum"),
        ("(sum total entry)", "(sum total entry) (sum total other)", "cannot be the sum"),
        ("(-1 total)", "(1 total)", "do not suffice"),
        ("(-1 total)", "(-1 total) (1 A)", "the same sort"),
        ("0 (exact 3)", "-1 (exact 3)", "needs the bound 0"),
        ("0 (exact 3)", "1 (exact 3)", "needs the bound 0"),
        ("(sum total entry)", "", "do not suffice"),
        ("(exact 3)", "(exact)", "do not suffice"),
        ("(exact 3)", "(exact 3 3)", "do not suffice"),
        ("(witness w)", "(witness total)", "no new symbol"),
    ] {
        let rejected = check_condition(&certificate.replace(right, wrong), CONDITION, &z3);
        let rejected = rejected.expect_err(wrong);
        assert!(rejected.why.contains(reason), "{wrong}: {rejected}");
    }
}
