//! The texts by which generated code refers to a component.
//!
//! Example: the functions of copies get the further argument `$key`.

use heardof_model::ir::{Algorithm, Component, Sort};

/// The last argument of the functions of a copy.
pub(super) fn key_argument(component: &Component) -> &'static str {
    if component.key.is_some() { "$key" } else { "" }
}

/// The last argument of the functions of a component with its own requests, in the state `p`.
pub(super) fn request_argument(component: &Component, outer: &Algorithm) -> String {
    let call = || format!("(call {} p)", component.member("request"));
    component.has_own_requests(outer).then(call).unwrap_or_default()
}

/// The component's parameters, given the text of those of `outer`.
pub(super) fn parameters(component: &Component, outer: &Algorithm, given: &str) -> String {
    let written = component.member("parameters");
    match outer.function(&written) {
        Some(_) => format!("(call {written} {given} {})", key_argument(component)),
        None if component.algorithm.parameters == Sort::Unit => "(unit)".into(),
        None => given.into(),
    }
}

/// The component's state inside the outer state `p`, or `initial` before its first update.
pub(super) fn state_or(component: &Component, p: &str, initial: &str) -> String {
    let mut stored = format!("(field {p} {})", component.field);
    if component.key.is_some() {
        stored = format!("(method get {stored} $key)");
    }
    format!("(match {stored} (arm (pv Some ((0 state))) state) (arm (pv None ()) {initial}))")
}
