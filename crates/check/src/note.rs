//! A remark in a report, such as "every sequence of coordinators was tried".

use std::fmt;
use std::ops::Deref;

/// A sentence about a search.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Note {
    /// What was assumed or left out. It can limit the verdict.
    Scope(String),
    /// How the states were reduced. That affects only the speed.
    Reduction(String),
}

impl Deref for Note {
    type Target = str;

    fn deref(&self) -> &str {
        let (Note::Scope(text) | Note::Reduction(text)) = self;
        text
    }
}

impl fmt::Display for Note {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self)
    }
}
