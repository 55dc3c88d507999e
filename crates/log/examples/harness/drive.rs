//! Runs a local replica in a Tokio task.

use heardof_log::LocalReplica;
use std::io::{ErrorKind, Result};
use std::os::fd::AsFd;
use tokio::net::unix::pipe::Receiver;
use tokio::time::{Instant, sleep_until};

pub async fn drive(mut replica: LocalReplica) -> Result<()> {
    // Tokio watches any descriptor as a pipe. `AsyncFd` does the same, but its constructor is
    // unsafe.
    let descriptor = Receiver::from_owned_fd_unchecked(replica.as_fd().try_clone_to_owned()?)?;
    let mut timer = std::pin::pin!(sleep_until(Instant::now()));
    while let Some(idle) = replica.turn() {
        if idle.is_zero() {
            tokio::task::yield_now().await;
            continue;
        }
        // Setting a timer costs a system call, and an early turn does no harm.
        let deadline = Instant::now() + idle;
        if timer.is_elapsed() || deadline < timer.deadline() {
            timer.as_mut().reset(deadline);
        }
        tokio::select! {
            ready = descriptor.readable() => ready?,
            () = &mut timer => {}
        }
        // This clears the readiness.
        let _ = descriptor.try_io(|| Err::<(), _>(ErrorKind::WouldBlock.into()));
    }
    Ok(())
}
