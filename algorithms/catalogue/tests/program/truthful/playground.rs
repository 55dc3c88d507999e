//! The playground's own code, compiled for this machine with a host that needs no browser.

#[path = "../../../../../site/src/check.rs"]
mod check;
#[path = "../../../../../site/src/source.rs"]
#[expect(dead_code, reason = "only the page shows diagnostics")]
pub mod source;

use super::views::Bounds;
use serde_json::{Value, json};

mod host {
    pub use crate::truthful::page::session;

    pub fn progress(_: &str) {}
}

/// What the page gets for the fields of its form.
pub fn outcome(source: &source::Source, Bounds { n, phases }: Bounds) -> Value {
    let text = |number: Option<usize>| number.map(|number| number.to_string());
    let form = json!({ "n": text(n), "phases": text(phases) });
    let bounds = serde_json::from_value(form).expect("these are fields of the form");
    json!(check::check(source, &bounds).expect("it is checked"))
}
