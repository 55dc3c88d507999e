//! Applies the committed commands on the thread of the process: see
//! [`Runtime::apply`](crate::Runtime::apply).

use crate::commands::Commands;
use crate::inbox::Ticket;
use heardof_log::Error;
use heardof_log::internal::panic_message;
use serde::{Serialize, de::DeserializeOwned};
use std::panic::{AssertUnwindSafe, catch_unwind};

pub struct Applier {
    apply_new: Box<dyn FnMut() -> Result<(), Error> + Send>,
    ticket: Ticket<()>,
}

impl Applier {
    pub(crate) fn new<T: Serialize + DeserializeOwned + 'static>(
        mut commands: Commands<T>,
        mut apply: impl FnMut(u64, T) + Send + 'static,
        ticket: Ticket<()>,
    ) -> Applier {
        let apply_new = Box::new(move || {
            while let Some((index, command)) = commands.try_next()? {
                apply(index, command);
            }
            Ok(())
        });
        Applier { apply_new, ticket }
    }

    /// Applies the new commands. Returns whether it goes on.
    pub(crate) fn run(&mut self) -> bool {
        // After a panic the function is never called again.
        let applied = catch_unwind(AssertUnwindSafe(&mut self.apply_new))
            .unwrap_or_else(|panic| Err(Error::Panicked(panic_message(&*panic))));
        applied.map_err(|error| self.fail(error)).is_ok()
    }

    pub(crate) fn fail(&mut self, error: Error) {
        self.ticket.answer(Err(error));
    }
}
