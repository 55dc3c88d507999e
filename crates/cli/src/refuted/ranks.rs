//! What to do about a rank that fails a condition.
//!
//! Example: if no event lowers the place in a queue, the holder of the lock may have to act.

use heardof_prove::condition::Condition;
use heardof_prove::name::Topic;

/// `None` unless the condition is about a rank. `stall` is the command that shows a fair run
/// without the goal, if the checker has found one.
pub(super) fn advice(condition: &Condition, stall: Option<&str>) -> Option<String> {
    let (goal, remedy) = match condition.topic()? {
        Topic::NeverRises { claim } => {
            (claim, "put a component that falls in this phase in front of the one that rises")
        }
        Topic::Falls { claim } => (
            claim,
            "add a component to the rank that falls in such a phase; if another process has to \
             act, make it the last component",
        ),
        _ => return None,
    };

    Some(match stall {
        Some(check) => format!(
            "no rank helps, because a fair run never reaches `{goal}`: repair the algorithm, or \
             assume more; `{check}` shows the run"
        ),
        None => format!("{remedy}. If no run reaches such a state, exclude it by an invariant"),
    })
}
