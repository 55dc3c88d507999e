//! Keeps the results of costly helpers that a specification calls, for each thread.
//!
//! Only a helper whose arguments are all values is kept: nothing else can change its result.
//!
//! Example: a search for a linearization gets the same list of operations in many states, whichever
//! processes have executed them.

use super::{AnyValue, Frame, Step};
use crate::program::code::{Code, Routine};
use crate::program::converted::digest;
use std::cell::RefCell;

/// The entries of a direct-mapped cache.
const ENTRIES: usize = 1 << 14;

/// A call that evaluates fewer closures and helpers is not kept.
const MIN_INSTANCES: u32 = 64;

struct Entry {
    /// The number of the program, and of the helper in its typed form.
    callee: (u64, usize),
    args: Box<[AnyValue]>,
    result: AnyValue,
    /// They count again, so that a limit does not depend on what the thread has seen.
    instances: u32,
}

thread_local! {
    static RESULTS: RefCell<Vec<Option<Box<Entry>>>> = const { RefCell::new(vec![]) };
}

impl<'a> Frame<'a> {
    /// As [`Frame::call`], for the helper with the number `callee` in the typed program.
    pub(super) fn call_cached(
        &mut self,
        callee: usize,
        routine: &'a Routine,
        args: &'a [Code],
    ) -> Step<AnyValue> {
        // A process of a node never sees the same arguments again.
        if self.sight.ctx.is_some() {
            return self.call(routine, args);
        }
        let start = self.push_arguments(args)?;
        let callee = (self.program.number, callee);
        let args = &self.memory.stack[start..];
        let hash = args.iter().fold(callee.1 as u64, |hash, arg| digest(arg, hash));
        let place = (hash >> 40) as usize % ENTRIES;

        let known = RESULTS.with_borrow(|entries| {
            let entry = entries.get(place)?.as_ref()?;
            let is_same = entry.callee == callee && *entry.args == *args;
            is_same.then(|| (entry.result.clone(), entry.instances))
        });
        if let Some((result, instances)) = known {
            self.memory.stack.truncate(start);
            return self.count_instances(instances).map(|()| result);
        }

        let (args, before) = (args.into(), self.instances);
        let result = self.inside(routine, start)?;
        let instances = self.instances - before;
        if instances >= MIN_INSTANCES {
            let entry = Entry { callee, args, result: result.clone(), instances };
            RESULTS.with_borrow_mut(|entries| {
                entries.resize_with(ENTRIES, || None);
                entries[place] = Some(Box::new(entry));
            });
        }
        Ok(result)
    }
}
