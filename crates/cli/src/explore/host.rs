//! Gives the explorer the files, the clock and the memory limit of this process.

use crate::check::watchdog::{Limits, default_memory_limit};
use crate::registry::Registry;
use crate::show::now;
use crate::{source, watch};
use heardof_check::Interrupt;
use heardof_core::ir::Algorithm;
use heardof_explorer::explore::Host;
use heardof_reader::File;
use std::collections::BTreeMap;
use std::path::PathBuf;
use std::time::{Duration, Instant};

pub(crate) struct LocalHost<'a> {
    /// `None` if the algorithm has no file that can change.
    file: Option<&'a str>,
    sources: Vec<File>,
    registry: &'a Registry,
    /// What the file and those that it uses contained when they were last read.
    contents: Option<BTreeMap<PathBuf, Vec<u8>>>,
    start: Instant,
}

impl<'a> LocalHost<'a> {
    pub(crate) fn new(file: Option<&'a str>, sources: Vec<File>, registry: &'a Registry) -> Self {
        LocalHost { file, sources, registry, contents: None, start: now() }
    }
}

impl Host for LocalHost<'_> {
    fn changed_algorithm(&mut self, name: &str) -> Option<Result<Algorithm, String>> {
        let file = self.file?;
        if self.contents.as_ref().is_some_and(watch::is_unchanged) {
            return None;
        }

        // The contents are taken first, so that a save during the reading counts as another change.
        self.contents = Some(watch::contents(&[file.into()], self.registry));
        let reading = source::load(file, self.registry);
        self.sources = reading.as_ref().map_or(vec![], |reading| reading.files.clone());
        Some(source::reread(file, name, reading))
    }

    fn sources(&self) -> &[File] {
        &self.sources
    }

    fn now(&self) -> Duration {
        self.start.elapsed()
    }

    fn run_limited(&self, time: Duration, work: &mut dyn FnMut(&Interrupt)) {
        Limits { time: Some(time), memory: default_memory_limit() }.reusing_memory().enforce(work);
    }
}
