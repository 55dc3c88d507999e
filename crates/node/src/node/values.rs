//! Connects a node to its [bodies](crate::bodies) and its [screen](crate::screen). For example, a
//! packed vote is expanded, and then handled like a whole one.

use super::Node;
use crate::InstanceId;
use crate::app::App;
use crate::bodies::{Bodies, Hash, Unpacked};
use crate::screen::{Judge, Screen};
use crate::signal::{BodySignal, Signal};
use crate::wire::{Section, SectionKind};
use heardof_core::Pid;
use heardof_core::process::Process;

impl<P: Process> Node<P> {
    /// Makes a [guarded](Node::guard) node send each long value once to a peer, and its digest
    /// after that, in the instances whose processes may lie. Peers without this setting get whole
    /// messages.
    pub fn pack_bodies(&mut self, sha256: Hash) {
        assert!(self.guard.is_some(), "the guard tells when a peer restarts");
        let config = &self.shared.config;
        let bodies = Bodies::new::<P>(config.me, config.n, config.timing.round_timeout, sha256);
        self.shared.values.bodies = Some(Box::new(bodies));
    }

    /// Lets the instances of a [guarded](Node::guard) node hear a message or adopt a decision only
    /// if every value of the input type in it is valid. The caller checks its own inputs.
    pub fn screen_inputs(&mut self, judge: Judge<P::Input>) {
        assert!(self.guard.is_some(), "only a guarded node has timers for held sections");
        let screen = Screen::new(judge, self.shared.config.n);
        self.shared.values.screen = Some(Box::new(screen));
    }

    /// Asks the application soon about the values of this instance whose validity was unknown.
    pub fn judge_again(&mut self, instance: InstanceId) {
        self.shared.values.screen.iter_mut().for_each(|screen| screen.hurry(instance));
    }

    /// The bodies, told that a section of `from` is being handled.
    fn bodies_for(&mut self, now: u64, from: Pid) -> Option<&mut Bodies> {
        let bodies = self.shared.values.bodies.as_deref_mut()?;
        bodies.meet(now, from, self.guard.as_ref().and_then(|guard| guard.incarnation_of(from)));
        Some(bodies)
    }

    /// Handles a section that was not packed.
    #[inline]
    pub(super) fn whole_section(
        &mut self,
        now: u64,
        from: Pid,
        section: &Section<'_>,
        app: &mut dyn App<P>,
    ) {
        let has_bodies = self.bodies_for(now, from).is_some_and(|all| all.learn(from, section));
        self.round_section(now, from, section, app);
        if has_bodies {
            self.bodies_arrived(now, from, app);
        }
    }

    #[cold]
    fn bodies_arrived(&mut self, now: u64, from: Pid, app: &mut dyn App<P>) {
        self.shared.signal(from, 0, 0, Signal::Body(BodySignal::ReadsPacked));

        let ready = self.shared.values.bodies.as_mut().map(|bodies| bodies.take_ready());
        for held in ready.unwrap_or_default() {
            self.packed_section(now, held.from, &held.section(), app);
        }
    }

    #[cold]
    pub(super) fn body_signal(
        &mut self,
        now: u64,
        from: Pid,
        section: &Section<'_>,
        signal: BodySignal<'_>,
        app: &mut dyn App<P>,
    ) {
        let Some(bodies) = self.bodies_for(now, from) else {
            return self.shared.counters.messages_malformed += 1;
        };
        bodies.note_reader(from);

        match signal {
            BodySignal::ReadsPacked => {}
            BodySignal::Packed { kind, payload } => {
                self.packed_section(now, from, &Section { kind, payload, ..*section }, app)
            }
            BodySignal::Want { kind } => {
                match bodies.take_sent(from, &Section { kind, ..*section }) {
                    Some(whole) => {
                        self.shared.send(from, kind, section.instance, section.round, &whole)
                    }
                    None => self.shared.counters.pulls_too_old += 1,
                }
            }
        }
    }

    fn packed_section(&mut self, now: u64, from: Pid, packed: &Section<'_>, app: &mut dyn App<P>) {
        if self.is_late(packed) {
            return self.round_section(now, from, &Section { payload: &[], ..*packed }, app);
        }

        let Some(bodies) = &mut self.shared.values.bodies else { return };
        match bodies.unpack(from, packed) {
            Unpacked::Whole(whole) => {
                self.round_section(now, from, &Section { payload: &whole, ..*packed }, app)
            }
            Unpacked::Held => {}
            Unpacked::Wanted => self.want(from, packed),
            Unpacked::Malformed => self.shared.counters.messages_malformed += 1,
        }
    }

    /// Whether it is a message of a past round, whose payload the instance does not read.
    fn is_late(&self, section: &Section<'_>) -> bool {
        section.kind == SectionKind::Message
            && self.round(section.instance).is_some_and(|current| section.round < current)
    }

    fn want(&mut self, from: Pid, packed: &Section<'_>) {
        let signal = Signal::Body(BodySignal::Want { kind: packed.kind });
        self.shared.counters.pulls_out += 1;
        self.shared.signal(from, packed.instance, packed.round, signal);
    }

    /// Asks for the bodies that are overdue, and judges the held sections again.
    #[inline(never)]
    pub(super) fn retry_held_sections(&mut self, now: u64, app: &mut dyn App<P>) {
        let values = &mut self.shared.values;
        let overdue = values.bodies.as_mut().map(|bodies| bodies.take_overdue(now));
        let unjudged = values.screen.as_mut().map(|screen| screen.take_due(now));
        if self.guard.as_ref().is_some_and(|guard| now >= guard.tick_at) {
            values.bodies.iter_mut().for_each(|bodies| bodies.expire(now));
        }

        let mut overdue = overdue.unwrap_or_default().into_iter();
        self.guarded(now, app, |node, app| {
            let Some(held) = overdue.next() else { return false };
            if node.is_late(&held.section()) {
                node.packed_section(now, held.from, &held.section(), app);
            } else {
                node.want(held.from, &held.section());
            }
            true
        });

        let mut unjudged = unjudged.unwrap_or_default().into_iter();
        self.guarded(now, app, |node, app| {
            let Some(held) = unjudged.next() else { return false };
            node.round_section(now, held.from, &held.section(), app);
            true
        });
    }
}
