//! The commands whose panics have aborted this replica. A later run does not execute them, and goes
//! on as if it had caught the panic: the log gives its [verdict](super::panics).
//!
//! The file `unfinished` names the last one. It moves to the file `aborted` before the replica goes
//! on, because another abort may come before the verdict is durable:
//!
//! ```text
//!   aborted 1 CHECKSUM
//!   49154
//! ```

use super::panics::CommandId;
use crate::activity::{Activity, PanicHook, Restart, Unfinished};
use crate::events::EventSink;
use crate::platform::fs::FileSystem;
use heardof_core::value::digest_bytes;
use std::collections::BTreeMap;
use std::io;
use std::path::{Path, PathBuf};
use std::rc::Rc;
use std::sync::Arc;

const NAME: &str = "aborted";
const HEADER: &str = "aborted 1";
/// The file keeps the last so many. Each has cost a restart, so earlier ones have their verdicts.
const MAX_COMMANDS: usize = 4096;

pub(super) struct Aborted {
    files: Arc<dyn FileSystem>,
    path: PathBuf,
    /// By index, with the id of each command that this run has met.
    commands: BTreeMap<u64, Option<CommandId>>,
    /// The index that only the file `unfinished` has.
    unsaved: Option<u64>,
    _hook: Rc<PanicHook>,
}

impl Aborted {
    /// Reads the records of earlier runs, and records this one. An unreadable file names no command.
    pub(super) fn open(
        files: Arc<dyn FileSystem>,
        directory: &Path,
        activity: Arc<Activity>,
        events: EventSink,
        restart: Restart,
    ) -> Aborted {
        let path = directory.join(NAME);
        let bytes = files.read(&path).ok().flatten().unwrap_or_default();
        let last = Unfinished::read_panic(&*files, directory).ok().flatten();
        let unsaved = last.map(|position| position.index);

        let indices = parse(&bytes).unwrap_or_default().into_iter().chain(unsaved);
        let commands = indices.map(|index| (index, None)).collect();
        Aborted {
            files,
            path,
            commands,
            unsaved,
            _hook: PanicHook::install(activity, events, restart),
        }
    }

    pub(super) fn is_empty(&self) -> bool {
        self.commands.is_empty()
    }

    /// Whether this command is one of them. Then the file `unfinished` may be removed.
    pub(super) fn meet(&mut self, index: u64, id: CommandId) -> io::Result<bool> {
        let Some(met) = self.commands.get_mut(&index) else { return Ok(false) };
        *met = Some(id);
        if self.unsaved == Some(index) {
            self.save()?;
        }
        Ok(true)
    }

    /// Another replica has executed the command, so the next program here has to try it again.
    pub(super) fn forget(&mut self, id: CommandId) -> io::Result<()> {
        let before = self.commands.len();
        self.commands.retain(|_, met| *met != Some(id));
        if self.commands.len() < before { self.save() } else { Ok(()) }
    }

    fn save(&self) -> io::Result<()> {
        let kept = self.commands.keys().rev().take(MAX_COMMANDS);
        let lines = String::from_iter(kept.map(|index| format!("{index}\n")));
        let checksum = digest_bytes(lines.as_bytes());
        self.files.replace(&self.path, format!("{HEADER} {checksum:x}\n{lines}").as_bytes())
    }
}

/// A damaged index could name a command that was acknowledged, so the lines have a checksum.
fn parse(bytes: &[u8]) -> Option<Vec<u64>> {
    let (header, lines) = str::from_utf8(bytes).ok()?.split_once('\n')?;
    let checksum = digest_bytes(lines.as_bytes());
    let lines = (header == format!("{HEADER} {checksum:x}")).then_some(lines)?;
    lines.lines().map(|line| line.parse().ok()).collect()
}
