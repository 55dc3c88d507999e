//! Records a command that panics before the process can abort. For example, with `panic = "abort"`
//! a division by zero in `apply` leaves the file [`unfinished`](super::Unfinished).
//!
//! A library cannot tell whether panics abort: a flag of the final crate alone can decide that. So
//! the first panic of each replica is recorded in every build. If the command returns after all,
//! that removes the record.

use super::Activity;
use crate::events::{COMMAND_FAILED, Event, EventSink};
use std::cell::{Cell, RefCell};
use std::panic::{self, PanicHookInfo};
use std::rc::{Rc, Weak};
use std::sync::{Arc, Once};

thread_local! {
    /// Those of the replicas on this thread.
    static HOOKS: RefCell<Vec<Weak<PanicHook>>> = const { RefCell::new(vec![]) };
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
    has_recorded: Cell<bool>,
}

impl PanicHook {
    /// Watches a replica that runs on the calling thread. The program's own hook still runs.
    pub(crate) fn install(
        activity: Arc<Activity>,
        events: EventSink,
        restart: Restart,
        run: u64,
    ) -> Rc<Self> {
        static CHAINED: Once = Once::new();
        // A thread that panics must not change the hook.
        if !std::thread::panicking() {
            CHAINED.call_once(|| {
                let previous = panic::take_hook();
                panic::set_hook(Box::new(move |info| {
                    let hooks = HOOKS.try_with(|hooks| hooks.borrow().clone()).unwrap_or_default();
                    hooks.iter().filter_map(Weak::upgrade).for_each(|hook| hook.record(info));
                    previous(info);
                }));
            });
        }

        let has_recorded = Cell::new(false);
        let hook = Rc::new(PanicHook { activity, events, restart, run, has_recorded });
        HOOKS.with_borrow_mut(|hooks| {
            hooks.retain(|hook| hook.strong_count() > 0);
            hooks.push(Rc::downgrade(&hook));
        });
        hook
    }

    fn record(&self, info: &PanicHookInfo<'_>) {
        let Some(position) = self.activity.running_command() else { return };
        if self.has_recorded.replace(true) {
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
        assert!(panic::catch_unwind(|| panic!("a defect")).is_err());

        let event = events.try_recv().expect("the hook has reported");
        assert!(event.contains("event=command_failed index=7"), "{event}");
    }
}
