//! Lets an application enter an instance after its peers, without losing their messages. For
//! example, p1 proposes for height 8 only when it has applied block 7, and then votes at once.

use super::Node;
use crate::InstanceId;
use crate::app::App;
use crate::early::Unjoined;
use crate::injected_bug::{Bug, injected};
use crate::wire::Section;
use heardof_core::Pid;
use heardof_core::process::Process;

impl<P: Process> Node<P> {
    /// Keeps the messages that the application answers with [`Join::No`](crate::Join::No), and
    /// delivers them when their instance starts. Each sender has a
    /// [limit](crate::limits::UNJOINED_BYTES). Implies [large messages](Node::allow_large_messages).
    pub fn keep_unjoined_messages(&mut self) {
        self.allow_large_messages();

        let n = self.shared.config.n;
        self.shared.early.unjoined.get_or_insert_with(|| Unjoined::new(n));
    }

    /// Frees the [kept messages](Node::keep_unjoined_messages) of an instance that will never start
    /// here, because the application has learned its result elsewhere.
    pub fn discard_unjoined(&mut self, instance: InstanceId) {
        self.shared.early.unjoined.iter_mut().for_each(|unjoined| drop(unjoined.take(instance)));
    }

    pub(super) fn keep_unjoined(&mut self, from: Pid, instance: InstanceId, section: &Section<'_>) {
        if let Some(unjoined) = &mut self.shared.early.unjoined
            && !injected(Bug::UnjoinedDropped)
        {
            self.shared.counters.early_dropped += unjoined.insert(from, instance, section);
        }
    }

    /// Passes an instance that has just started what has arrived before.
    #[cfg_attr(not(debug_assertions), inline(always))]
    pub(super) fn deliver_unjoined(&mut self, instance: InstanceId, app: &mut dyn App<P>) {
        if self.shared.early.unjoined.is_some() {
            self.deliver_stored(instance, app);
        }
    }

    #[inline(never)]
    fn deliver_stored(&mut self, instance: InstanceId, app: &mut dyn App<P>) {
        let Some(unjoined) = &mut self.shared.early.unjoined else { return };
        let mut sections = unjoined.take(instance).into_iter();

        self.guarded(self.now, app, |node, app| {
            // The application is not asked again about an instance that has failed to start.
            let is_known = node.index.get(instance).is_some();
            let Some(stored) = sections.next().filter(|_| is_known) else { return false };
            node.round_section(node.now, stored.from, &stored.section(instance), app);
            true
        });
    }
}
