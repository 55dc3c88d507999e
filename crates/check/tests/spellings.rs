//! A predicate on single heard-of sets is recognised in every spelling.

use crate::sketch::{BASE, NEVER, Sketch, with};
use heardof_check::Options;

/// The states and the assignments of a check, in which a process halts by its coin.
fn figures(n: usize, predicate: &str) -> (u64, u128) {
    let specs =
        &[NEVER, &format!("#[safety] pub fn p(ho: &HeardOf<Self>) -> bool {{ {predicate} }}")];
    let sketch = Sketch {
        fields: ("pub tired: bool", "tired: false"),
        process: "fn halted(&self) -> bool { self.tired }",
        update: "p.tired = ctx.coin();",
        specs,
        ..BASE
    };
    let result = sketch.assess(&Options { phases: Some(2), ..with(n) });
    assert!(result.holds(), "{predicate}");
    (result.report.figures[0].states, result.report.figures[0].assignments)
}

/// Six processes have far too many assignments to evaluate a predicate on each. The test of the kernel
/// is always true, and makes the checker do that for three.
#[test]
fn each_spelling_admits_what_the_whole_predicate_admits() {
    for predicate in [
        "ho.forall_pairs(|p, q| ho.of(p).contains(&q))",
        "ho.forall_pairs(|q, p| ho.of(p).contains(&q))",
        "ho.forall(|p| ho.forall(|q| ho.of(p).contains(&q)))",
        "ho.forall(|q| ho.forall(|p| p == q || ho.of(p).contains(&q)))",
        "ho.round() > 0 || 3 * ho.min_len() > 2 * ho.n()",
        "implies(ho.round() == 0, ho.kernel().contains(&ho.coordinator()))",
        "!ho.exists(|p| ho.exists(|q| !ho.of(p).contains(&q)))",
        "ho.forall(|p| { let heard = ho.of(p); ho.count(|q| heard.contains(&q)) > 0 })",
        "let c = ho.coordinator(); ho.forall(|p| ho.of(c).contains(&p) && ho.of(p).contains(&c)) \
         && ho.exists(|p| p == c)",
    ] {
        let whole = format!("({{ {predicate} }}) != (ho.kernel().len() > ho.n())");
        assert_eq!(figures(3, predicate), figures(3, &whole), "{predicate}");
        figures(6, predicate);
    }
}
