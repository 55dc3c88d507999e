//! The event log. A separate thread writes it, so that a slow or stopped reader never delays a
//! client.

use std::io::Write;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::mpsc::{self, Sender};
use std::time::Duration;

/// How many lines wait at most; those that come then are lost, and counted.
const MOST: usize = 1024;
/// How long the end waits for the last lines to be read.
const PATIENCE: Duration = Duration::from_secs(1);

enum Line {
    Text(String),
    /// Answered when everything before is written.
    Last(Sender<()>),
}

/// Lines on their way.
pub(crate) struct Lines {
    queue: Sender<Line>,
    waiting: Arc<AtomicUsize>,
    lost: AtomicUsize,
}

impl Lines {
    pub(crate) fn to(mut out: impl Write + Send + 'static) -> Lines {
        let (queue, lines) = mpsc::channel();
        let waiting = Arc::new(AtomicUsize::new(0));
        let fewer = waiting.clone();
        std::thread::spawn(move || {
            for line in lines {
                match line {
                    // The reader may be gone, and so may the thread that waits for the last line.
                    Line::Text(text) => {
                        let _ = writeln!(out, "{text}");
                        fewer.fetch_sub(1, Ordering::Relaxed);
                    }
                    Line::Last(all) => _ = all.send(()),
                }
            }
        });
        Lines { queue, waiting, lost: AtomicUsize::new(0) }
    }

    /// Never waits. The line after some that were lost says how many.
    pub(crate) fn put(&self, mut text: String) {
        if self.waiting.load(Ordering::Relaxed) >= MOST {
            self.lost.fetch_add(1, Ordering::Relaxed);
            return;
        }
        let lost = self.lost.swap(0, Ordering::Relaxed);
        if lost > 0 {
            text += &format!(" lines_lost={lost}");
        }
        self.waiting.fetch_add(1, Ordering::Relaxed);
        // The thread ends with the program.
        let _ = self.queue.send(Line::Text(text));
    }

    /// Waits until everything is written, unless the reader has stopped.
    pub(crate) fn end(&self) {
        let (all, is_written) = mpsc::channel();
        let _ = self.queue.send(Line::Last(all));
        let _ = is_written.recv_timeout(PATIENCE);
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::io;
    use std::sync::Mutex;

    /// A writer that blocks while the mutex is held.
    struct Held(Arc<Mutex<Vec<u8>>>);

    impl Write for Held {
        fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
            self.0.lock().expect("nobody panics").write(bytes)
        }
        fn flush(&mut self) -> io::Result<()> {
            Ok(())
        }
    }

    #[test]
    fn nobody_waits_for_who_does_not_read() {
        let read = Arc::new(Mutex::new(vec![]));
        let lines = Lines::to(Held(read.clone()));
        let held = read.lock().expect("nobody panics");
        let all = MOST + 100;
        (0..all).for_each(|k| lines.put(format!("line {k}")));
        drop(held);
        lines.end();
        lines.put("the last one".into());
        lines.end();
        let text =
            String::from_utf8(read.lock().expect("nobody panics").clone()).expect("it is text");
        let (first, last) = text.trim_end().rsplit_once('\n').expect("several lines");
        let written = first.lines().count();
        assert!(
            first.lines().enumerate().all(|(k, line)| line == format!("line {k}"))
                && written >= MOST,
            "{text}"
        );
        assert_eq!(last, format!("the last one lines_lost={}", all - written));
    }
}
