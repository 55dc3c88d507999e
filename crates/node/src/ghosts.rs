//! Keeps the ghost fields of a long-lived instance from growing. For example, `abd` notes every
//! written value for its proof, and a service keeps the last 64. `Replicated` notes a copy of its
//! object for each call, which a service does not make at all.

use crate::limits::GHOST_ENTRIES;
use heardof_core::Context;
use heardof_core::history::Object;
use heardof_core::ir::growth::inert_ghosts;
use heardof_core::process::State;
use heardof_core::typed::Typed;

/// The ghost fields on which nothing that a process does can depend.
#[derive(Clone, Debug, Default)]
pub struct Ghosts {
    fields: Vec<&'static str>,
    /// The algorithm has no other ghost field.
    are_all: bool,
}

impl Ghosts {
    /// Those of an algorithm, which may serve an `object`.
    pub fn of(typed: &Typed, object: Option<&Object>) -> Ghosts {
        // A signature covers the whole of its value.
        let is_needed = |k: usize| {
            typed.source.fields[k].sort.has_signatures()
                || object.is_some_and(|object| object.read_fields()[k])
        };
        let fields = inert_ghosts(typed, &is_needed);
        let are_all = fields.len() == typed.source.fields.iter().filter(|it| it.ghost).count();
        Ghosts { fields, are_all }
    }

    #[inline]
    pub(crate) fn shorten<Q, C>(&self, state: &mut impl State, ctx: &mut Context<Q, C>) {
        for field in &self.fields {
            state.heardof_shorten_ghost(field, GHOST_ENTRIES);
            if self.are_all {
                ctx.note_inert_ghosts();
            }
        }
    }
}
