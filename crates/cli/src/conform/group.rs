//! The process group of the program under test, so that no process of it outlives `conform`.
//!
//! The leader of the group is a shell that waits for the end of its input, and then kills the group.
//! So that also happens if `conform` is interrupted or killed.
//!
//! Example: `sh -c 'python3 broker.py; exit $?'` hangs. At the time-out, Python ends with the shell.

use std::process::{Child, Command};

/// `None` on a system without process groups or without a shell.
pub(crate) struct Group(Option<Child>);

impl Group {
    /// A new group, which `command` will join.
    #[cfg(unix)]
    pub(crate) fn of(command: &mut Command) -> Group {
        use std::os::unix::process::CommandExt;
        use std::process::Stdio;

        let mut leader = Command::new("/bin/sh");
        leader.args(["-c", "read line; kill -s KILL 0"]).process_group(0);
        let leader = leader.stdin(Stdio::piped()).stdout(Stdio::null()).stderr(Stdio::null());
        let leader = leader.spawn().ok();

        if let Some(id) = leader.as_ref().and_then(|leader| leader.id().try_into().ok()) {
            command.process_group(id);
        }
        Group(leader)
    }

    #[cfg(not(unix))]
    pub fn of(_: &mut Command) -> Group {
        Group(None)
    }

    pub(crate) fn kill(&mut self) {
        // `wait` closes the input first. It fails only if the leader is gone.
        let _ = self.0.as_mut().map(Child::wait);
    }
}
