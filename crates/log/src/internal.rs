//! What other crates of this project share with the log, for example
//! `let (sender, pending) = channel()`. It is no part of the public API.

use crate::encoding::{decode_command, encode_command};
use crate::platform::environment;
use crate::{Error, Pending};
use serde::{Serialize, de::DeserializeOwned};
use std::sync::{Mutex, MutexGuard};

pub use crate::batch::{Batch, put_command};
pub use crate::disk::Disk;
pub use crate::events::date;
pub use crate::replica::{Replica, WINDOW};
pub use crate::request::waiters::Waiters;
pub use crate::secret::is_equal;
#[cfg(feature = "canaries")]
pub use crate::{
    injected_bug::{Bug, inject},
    simulation::{Kind, ORDERINGS, digest_of, run_deployment, run_ordered, run_timers},
};
pub use heardof_algorithms_log::PROOFS;

/// Gives the answer of a [`Pending`]. If it is dropped, the answer is [`Error::Unknown`].
pub type Sender<T> = oneshot::Sender<Result<T, Error>>;

/// An answer that is still to come.
pub fn channel<T>() -> (Sender<T>, Pending<T>) {
    Pending::new()
}

/// An answer that is known already.
pub fn known<T>(answer: Result<T, Error>) -> Pending<T> {
    Pending::known(answer)
}

/// A refusal that [is transient](Error::is_transient).
pub fn refused_for_now(why: impl std::fmt::Display) -> Error {
    Error::refused_for_now(why)
}

/// Appends a value in format 2, and verifies that it is read back unchanged.
pub fn encode<T: Serialize + DeserializeOwned>(value: &T, out: &mut Vec<u8>) -> Result<(), Error> {
    encode_command(value, out)
        .map_err(|error| Error::Refused(format!("the value cannot be stored: {error}").into()))
}

/// Reads what [`encode`] wrote.
pub fn decode<T: Serialize + DeserializeOwned>(
    bytes: &[u8],
) -> Result<T, impl std::fmt::Display + use<T>> {
    decode_command(bytes, &[], &mut |_| ())
}

/// Locks a mutex whose content stays valid if its holder panics.
pub fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    environment::lock(mutex)
}

/// A thread with a stack for deep values.
pub fn thread(name: &str) -> std::thread::Builder {
    environment::thread(name)
}

/// A random number from the operating system.
pub fn random_number() -> u64 {
    environment::random_number()
}

/// The message of a panic.
pub fn panic_message(panic: &(dyn std::any::Any + Send)) -> String {
    crate::state::fault::message(panic)
}
