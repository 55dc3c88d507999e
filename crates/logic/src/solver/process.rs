//! A child process behind two pipes, with a time limit on every wait.
//!
//! Three small threads do the blocking I/O: one writes, one reads the answers, one collects
//! standard error. The owner waits only on a channel, with a time-out.

use std::io::{self, Read, Write};
use std::process::{Child, Stdio};
use std::sync::mpsc::{Receiver, RecvTimeoutError, Sender, channel};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError, Weak};
use std::thread;
use std::time::Duration;

/// How much of what the process complains is kept, in bytes.
const COMPLAINT: u64 = 4096;
/// How long the end of a process that has closed its output may take.
const ENDING: Duration = Duration::from_secs(1);

/// Tells the C library's allocator to keep what the solver gives back, which needs it again at
/// once: else a tenth of the time of all proofs goes into getting memory from the system. Where
/// there is another allocator it means nothing.
const KEEPS_MEMORY: [(&str, &str); 3] = [
    ("MALLOC_TRIM_THRESHOLD_", "4000000000"),
    ("MALLOC_MMAP_THRESHOLD_", "4000000000"),
    ("MALLOC_TOP_PAD_", "67108864"),
];
/// Asks that allocator for huge pages. Page faults are half of the time that z3 takes to start.
const HUGE_PAGES: [(&str, &str); 1] = [("GLIBC_TUNABLES", "glibc.malloc.hugetlb=1")];

/// The children of all [`Process`] values.
static RUNNING: Mutex<Vec<Weak<Mutex<Child>>>> = Mutex::new(vec![]);

/// Kills every solver, for a program that is about to exit. A thread that then starts a solver or
/// notices the end of one waits for ever, so it reports no error.
pub fn kill_all_before_exit() {
    let running = lock(&RUNNING);
    for child in running.iter().filter_map(Weak::upgrade) {
        let mut locked = lock(&child);
        // This fails only if the process has ended.
        let _ = locked.kill();
        std::mem::forget(locked);
    }
    std::mem::forget(running);
}

fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

/// A running process; it is killed when this is dropped.
pub(super) struct Process {
    child: Arc<Mutex<Child>>,
    input: Option<Sender<String>>,
    output: Receiver<Vec<u8>>,
    complaints: Receiver<String>,
}

/// Why nothing came.
pub(super) enum Silence {
    /// The time is up.
    Late,
    /// The process has closed its output.
    Ended,
}

impl Process {
    pub(super) fn start(program: &str, arguments: &[&str]) -> io::Result<Process> {
        let mut running = lock(&RUNNING);
        let mut child = super::fetch::tool(program)
            .args(arguments)
            .envs(KEEPS_MEMORY)
            .envs(HUGE_PAGES)
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .stderr(Stdio::piped())
            .spawn()?;
        let missing = || io::Error::other("a pipe is missing");
        let mut stdin = child.stdin.take().ok_or_else(missing)?;
        let mut stdout = child.stdout.take().ok_or_else(missing)?;
        let stderr = child.stderr.take().ok_or_else(missing)?;

        let child = Arc::new(Mutex::new(child));
        running.retain(|other| other.strong_count() > 0);
        running.push(Arc::downgrade(&child));
        drop(running);

        let (input, lines) = channel::<String>();
        let (chunks, output) = channel();
        let (sayings, complaints) = channel();
        // A process that no longer reads has ended or is about to: the reader notices.
        thread::spawn(move || {
            lines
                .iter()
                .try_for_each(|text| stdin.write_all(text.as_bytes()).and_then(|()| stdin.flush()))
        });
        thread::spawn(move || {
            let mut buffer = vec![0; 1 << 16];
            while let Ok(read) = stdout.read(&mut buffer)
                && read > 0
                && chunks.send(buffer[..read].to_vec()).is_ok()
            {}
        });
        thread::spawn(move || {
            let (mut stderr, mut said) = (stderr, Vec::new());
            let read = stderr
                .by_ref()
                .take(COMPLAINT)
                .read_to_end(&mut said)
                .and_then(|_| io::copy(&mut stderr, &mut io::sink()));
            // The receiver is gone when the output is no longer needed.
            let _ = sayings.send(String::from_utf8_lossy(&said).trim().to_string());
            read
        });
        Ok(Process { child, input: Some(input), output, complaints })
    }

    /// Hands text over; it is written as fast as the process reads.
    pub(super) fn write(&self, text: String) {
        if let Some(input) = &self.input {
            // A writer that has ended is noticed by the caller that waits for an answer.
            let _ = input.send(text);
        }
    }
    /// Closes the process's input.
    pub(super) fn close(&mut self) {
        self.input = None;
    }
    /// What the process writes next, waiting for it at most `limit`.
    pub(super) fn read(&self, limit: Duration) -> Result<Vec<u8>, Silence> {
        self.output.recv_timeout(limit).map_err(|error| match error {
            RecvTimeoutError::Timeout => Silence::Late,
            RecvTimeoutError::Disconnected => Silence::Ended,
        })
    }
    pub(super) fn kill(&mut self) {
        // Fails only when the process has ended, which is what we want; `wait` takes it off the
        // system's table.
        let mut child = lock(&self.child);
        let _ = child.kill();
        let _ = child.wait();
    }
    /// How a process that has ended did so, and what it said about it besides `answered`.
    pub(super) fn obituary(&mut self, answered: String) -> String {
        let complained = self.complaints.recv_timeout(ENDING).unwrap_or_default();
        self.kill();
        let status = lock(&self.child).wait();
        let status = status.map_or_else(|error| error.to_string(), |status| status.to_string());
        let said = [answered, complained].join(" ");
        if said.trim().is_empty() { status } else { format!("{status}; it said: {}", said.trim()) }
    }
}

impl Drop for Process {
    fn drop(&mut self) {
        self.kill();
    }
}
