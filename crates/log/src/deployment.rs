//! The rules that keep results stable while programs are replaced, and while commands panic. For
//! example, the [`lineage`] says whether a state is that of the program whose results count.
//!
//! The [machine](crate::apply::machine) carries their decisions out. What replicas tell each other
//! about them is in [`crate::machine`], because the server transports it.

pub(crate) mod aborted;
pub(crate) mod gate;
pub(crate) mod lineage;
pub(crate) mod overdue;
pub(crate) mod panics;
pub(crate) mod progress;
pub(crate) mod stopped;
