//! `#[sometimes]` and `#[restart_limit]` in the IR.
//!
//! [`SpecKind`] is frozen, so such a function has the kind [`SpecKind::Helper`] and a reserved
//! name: the [`SpecText`] `commits` contains the function `sometimes:commits`. No Rust function has
//! such a name, so nothing calls it. A tool that does not know the mark neither assumes the
//! function nor claims it.

use super::{Algorithm, SpecKind, SpecText};

const PREFIX: &str = "sometimes:";
/// The prefix of a limit. The attributes also register it under a name with this prefix.
const LIMIT: &str = "restart_limit:";

impl SpecText {
    /// Whether it is marked `#[sometimes]`: some reachable state, or some step, has to satisfy it.
    pub fn is_sometimes(&self) -> bool {
        self.kind == SpecKind::Helper && self.function.name.starts_with(PREFIX)
    }

    /// Whether it is marked `#[restart_limit]`: a restart leads only to states that satisfy it.
    pub fn is_restart_limit(&self) -> bool {
        self.kind == SpecKind::Helper && self.function.name.starts_with(LIMIT)
    }

    /// Whether other functions can call it.
    pub fn is_callable(&self) -> bool {
        self.kind == SpecKind::Helper && !self.is_sometimes() && !self.is_restart_limit()
    }

    /// The IR of a marked function. Of the marks, only these two are registered with the kind
    /// [`SpecKind::Helper`].
    pub fn marked(mut self) -> SpecText {
        if let Some(name) = self.name.strip_prefix(LIMIT) {
            self.function.name = format!("{LIMIT}{name}");
            self.name = name.into();
        } else if self.kind == SpecKind::Helper {
            self.function.name.insert_str(0, PREFIX);
        }
        self
    }
}

impl Algorithm {
    /// The functions that are marked `#[sometimes]`, each with its index in [`Algorithm::specs`].
    pub fn sometimes(&self) -> impl Iterator<Item = (usize, &SpecText)> {
        self.specs.iter().enumerate().filter(|(_, spec)| spec.is_sometimes())
    }

    /// The same for `#[restart_limit]`.
    pub fn restart_limits(&self) -> impl Iterator<Item = (usize, &SpecText)> {
        self.specs.iter().enumerate().filter(|(_, spec)| spec.is_restart_limit())
    }
}

/// The name that a function of the IR has in the source.
pub fn written_name(function: &str) -> &str {
    [PREFIX, LIMIT].iter().find_map(|prefix| function.strip_prefix(prefix)).unwrap_or(function)
}
