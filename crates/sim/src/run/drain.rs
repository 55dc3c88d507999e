//! The end of a turn of a simulated process, in the order of [`turn::settle`]. A pending crash takes
//! effect between its steps: for example after the records, and after two of five frames.
//!
//! A write does not block the process here. Its end is an event, which confirms the rounds.

use super::{Event, World, mixed};
use crate::machine::{Crash, Member};
use heardof_core::Pid;
use heardof_node::turn::{self, Durable, Io};

impl World<'_> {
    /// Takes a node's outputs, frames and timer.
    pub(super) fn drain(&mut self, p: usize) {
        let crash = self.machines[p].crash.take();
        if let Some(Crash { frames: None, back: back @ Some(_) }) = crash {
            return self.crash(p, back);
        }

        self.machines[p].request(self.now);
        if let Err(crash) = turn::settle_blocking(&mut Process { world: self, p, crash }) {
            return self.crash(p, crash.back);
        }

        let machine = &mut self.machines[p];
        if let Some(at) = machine.wakes(self.now)
            && at < machine.armed
        {
            machine.armed = self.agenda.put(at, p, Event::Timer);
        }
    }
}

/// Process `p` in its turn.
struct Process<'w, 'a> {
    world: &'w mut World<'a>,
    p: usize,
    crash: Option<Crash>,
}

impl<'a> Io for Process<'_, 'a> {
    type Node = dyn Member + 'a;
    type Error = Crash;

    fn node(&mut self) -> &mut Self::Node {
        &mut *self.world.machines[self.p].member
    }

    fn record(&mut self) -> Result<(), Crash> {
        let World { machines, outcome, news, now, .. } = self.world;
        let keeps = outcome.forgot.is_none();
        let log = &mut |what| outcome.log = mixed(outcome.log, what);
        let alarm = |instance, alarm| outcome.alarms.push((Pid::new(self.p), instance, alarm));
        if machines[self.p].outputs(keeps, log, alarm) {
            *news = (*news).max(*now);
        }

        // A process that never restarts is judged by its full recording: its application may have
        // received a decision in this event.
        self.crash.filter(|crash| crash.frames.is_none()).map_or(Ok(()), Err)
    }

    fn send(&mut self) {
        self.world.send(self.p, self.crash.and_then(|crash| crash.frames).unwrap_or(u64::MAX));
    }

    async fn sync(&mut self) -> Result<Option<Durable>, Crash> {
        let Process { world, p, crash } = self;
        if world.machines[*p].disk.as_mut().is_some_and(|disk| disk.begin()) {
            let at = world.now + world.latency(*p) + world.network.lasting.sync_delay(*p);
            world.agenda.put(at, *p, Event::Written(world.machines[*p].crashes));
        }
        crash.map_or(Ok(None), Err)
    }
}
