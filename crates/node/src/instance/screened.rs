//! Shows a section to the [screen](crate::screen) before the instance handles it. For example, the
//! proposal of an invalid block tells the instance only that its sender has reached the round.

use super::calls::outputs;
use super::{Instance, Turn};
use crate::screen::{Screen, Validity, Visit};
use crate::shared::{Doing, Shared};
use crate::wire::{Section, SectionKind};
use heardof_core::process::{Process, Round, RoundVisitor, Rounds};
use heardof_core::value::{Value, decode_all};
use heardof_core::{Mailbox, Pid};
use std::any::Any;

/// Decodes the message at the start of a payload, and judges it.
struct Examine<'a> {
    section: &'a Section<'a>,
    state: Visit<'a>,
    shared: &'a mut Shared,
}

impl<P: Process> RoundVisitor<P> for Examine<'_> {
    type Output = Option<Validity>;

    fn visit<R: Round<P>>(self, _: &mut Mailbox<R::Message>) -> Option<Validity> {
        let mut payload = self.section.payload;
        let message = self.shared.run(Doing::Decode, || R::Message::decode(&mut payload)).ok()?;
        Some(screen(self.shared).judge(self.section.instance, &|f| message.visit(f), self.state))
    }
}

fn screen(shared: &mut Shared) -> &mut Screen {
    shared.values.screen.as_mut().expect("only a node with a screen judges sections")
}

impl<P: Process> Instance<P> {
    /// Whether the instance may handle this section. Otherwise it is held or dropped here.
    #[cold]
    #[inline(never)]
    pub(super) fn passes_screen(
        &mut self,
        turn: &mut Turn<'_, P>,
        from: Pid,
        section: &Section<'_>,
    ) -> bool {
        let section = &Section { instance: self.id, count: 1, ..*section };
        match self.validity(turn.shared, section) {
            None | Some(Validity::Valid) => return true,
            Some(Validity::Unknown) => {
                let is_held = screen(turn.shared).hold(turn.now, from, section);
                turn.shared.counters.early_dropped += u64::from(!is_held);
            }
            Some(Validity::Invalid) if section.kind == SectionKind::Decision => {
                turn.shared.counters.decisions_malformed += 1
            }
            Some(Validity::Invalid) => {
                turn.shared.counters.messages_malformed += 1;
                // The deadline of a round may wait for its sender.
                let announcement = Section { kind: SectionKind::Ask, payload: &[], ..*section };
                self.section(turn, from, &announcement);
            }
        }
        false
    }

    /// `None` if the payload is malformed, or if the instance has no use for it.
    fn validity(&self, shared: &mut Shared, section: &Section<'_>) -> Option<Validity> {
        self.life.awaits()?;
        let state = |f: &mut dyn FnMut(&dyn Any)| self.state.visit(f);

        match section.kind {
            SectionKind::Message if section.round >= self.round => {
                let k = (section.round % P::Rounds::len() as u64) as usize;
                let examine = Examine { section, state: &state, shared };
                P::Rounds::visit(k, &mut Default::default(), examine)
            }
            SectionKind::Decision if self.is_undecided() => {
                let payload = section.payload.get(1..)?;
                let theirs: P = shared.run(Doing::Decode, || decode_all(payload)).ok()?;
                let adopted = self.with_outputs(outputs(&theirs));
                Some(screen(shared).judge(self.id, &|f| adopted.visit(f), &state))
            }
            _ => None,
        }
    }
}
