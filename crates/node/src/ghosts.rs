//! Keeps the ghost fields of a long-lived instance from growing. For example, `abd` notes every
//! written value for its proof, and a service keeps the last 64.

use crate::limits::GHOST_ENTRIES;
use heardof_core::history::Object;
use heardof_core::ir::growth::inert_ghosts;
use heardof_core::process::State;
use heardof_core::typed::Typed;

/// The ghost fields on which nothing that a process does can depend.
#[derive(Clone, Debug, Default)]
pub struct Ghosts {
    fields: Vec<&'static str>,
}

impl Ghosts {
    /// Those of an algorithm, which may serve an `object`.
    pub fn of(typed: &Typed, object: Option<&Object>) -> Ghosts {
        // A signature covers the whole of its value.
        let is_needed = |k: usize| {
            typed.source.fields[k].sort.has_signatures()
                || object.is_some_and(|object| object.read_fields()[k])
        };
        Ghosts { fields: inert_ghosts(typed, &is_needed) }
    }

    #[inline]
    pub(crate) fn shorten(&self, state: &mut impl State) {
        self.fields.iter().for_each(|field| state.heardof_shorten_ghost(field, GHOST_ENTRIES));
    }
}
