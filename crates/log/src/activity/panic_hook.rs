//! Records a command that panics before the process can abort. For example, with `panic = "abort"`
//! a division by zero in `apply` leaves the file [`unfinished`](super::Unfinished).
//!
//! A library cannot tell whether panics abort: a flag of the final crate alone can decide that. So
//! the first panic of each replica is recorded in every build. If the command returns after all,
//! that removes the record.

use super::Activity;
use crate::events::{COMMAND_FAILED, Event, EventSink};
use std::cell::RefCell;
use std::panic::{self, PanicHookInfo};
use std::sync::atomic::{AtomicBool, Ordering::Relaxed};
use std::sync::{Arc, Once, Weak};

thread_local! {
    /// Those of the replicas whose commands this thread may execute.
    static HOOKS: RefCell<Vec<(Weak<PanicHook>, Thread)>> = const { RefCell::new(vec![]) };
}

/// Which thread of a replica.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Thread {
    Replica,
    /// The one to which it lends a large state.
    Worker,
}

/// What the next run does with a command that has aborted the process.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Restart {
    /// As with any panic of a state in memory.
    LeavesOut,
    /// As with any failure of a state on disk.
    Retries,
}

/// It records until it is dropped.
pub(crate) struct PanicHook {
    activity: Arc<Activity>,
    events: EventSink,
    restart: Restart,
    /// The incarnation with which this run proposes its commands.
    run: u64,
    /// A process that has outlived one panic does not abort.
    has_recorded: AtomicBool,
}

impl PanicHook {
    /// Watches a replica that runs on the calling thread. The program's own hook still runs.
    pub(crate) fn install(
        activity: Arc<Activity>,
        events: EventSink,
        restart: Restart,
        run: u64,
    ) -> Arc<Self> {
        static CHAINED: Once = Once::new();
        // A thread that panics must not change the hook.
        if !std::thread::panicking() {
            CHAINED.call_once(|| {
                let previous = panic::take_hook();
                panic::set_hook(Box::new(move |info| {
                    let hooks = HOOKS.try_with(|hooks| hooks.borrow().clone()).unwrap_or_default();
                    for (hook, thread) in hooks {
                        hook.upgrade().inspect(|hook| hook.record(info, thread));
                    }
                    previous(info);
                }));
            });
        }

        let has_recorded = AtomicBool::new(false);
        let hook = Arc::new(PanicHook { activity, events, restart, run, has_recorded });
        hook.watch(Thread::Replica);
        hook
    }

    /// Watches the calling thread, unless it does so already.
    pub(crate) fn watch(self: &Arc<Self>, thread: Thread) {
        let entry = Arc::downgrade(self);
        HOOKS.with_borrow_mut(|hooks| {
            let is_same = |hook: &Weak<Self>, of: Thread| hook.ptr_eq(&entry) && of == thread;
            hooks.retain(|(hook, of)| hook.strong_count() > 0 && !is_same(hook, *of));
            hooks.push((entry.clone(), thread));
        });
    }

    fn record(&self, info: &PanicHookInfo<'_>, thread: Thread) {
        // A panic in the other thread is not that of the command.
        let has_state = self.activity.unless_lent().is_some() == (thread == Thread::Replica);
        let Some(position) = self.activity.running_command().filter(|_| has_state) else { return };
        if self.has_recorded.swap(true, Relaxed) {
            return;
        }

        let stored = match self.restart {
            Restart::LeavesOut => self.activity.unfinished.record_panic(position, self.run),
            Restart::Retries => self.activity.unfinished.record(position, &|| true),
        };
        // A skip needs the index, and a recovery that skips records no later command.
        // A state in memory reports its panic when it has caught it, or after the restart.
        if cfg!(panic = "abort") || self.restart == Restart::Retries {
            let why = info.payload_as_str().unwrap_or("no message");
            let event = Event::warn(COMMAND_FAILED).with("index", position.index);
            self.events.emit(&event.with("why", format_args!("it has panicked: {why}")));
            if let Err(error) = stored {
                self.events.emit(&Event::warn("unfinished_not_stored").with("why", error));
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_index_to_skip_is_reported_before_the_process_can_abort() {
        let (sender, events) = std::sync::mpsc::channel();
        let sink = EventSink::new("a", Arc::new(move |event| _ = sender.send(event.to_string())));
        let activity = Arc::new(Activity::default());
        let _hook = PanicHook::install(activity.clone(), sink, Restart::Retries, 1);
        activity.enter_slot(1);
        activity.enter_command(7);

        activity.set_lent(true);
        assert!(panic::catch_unwind(|| panic!("in another thread than the command")).is_err());
        assert!(events.try_recv().is_err());

        activity.set_lent(false);
        assert!(panic::catch_unwind(|| panic!("a defect")).is_err());

        let event = events.try_recv().expect("the hook has reported");
        assert!(event.contains("event=command_failed index=7"), "{event}");
    }
}
