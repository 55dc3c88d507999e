//! Gives the explorer the clock of a browser, and enforces its limits without a thread.
//!
//! Example: "Find a violation" polls its interrupt, and every 256th poll reads the clock.

use heardof_check::{Interrupt, Limit};
use heardof_core::ir::Algorithm;
use heardof_explorer::explore::{Host, Session, Settings};
use heardof_explorer::scenario::model::Model;
use heardof_explorer::scenario::run::Run;
use heardof_reader::File;
use std::cell::Cell;
use std::time::Duration;
use wasm_bindgen::prelude::*;

/// Reading the clock costs more than the work between two polls.
const POLLS_PER_READING: u64 = 256;

#[wasm_bindgen]
extern "C" {
    /// Shows what a check is doing.
    #[wasm_bindgen(js_namespace = heardofWorker)]
    pub fn progress(text: &str);

    /// Gives the reason for the trap that follows.
    #[wasm_bindgen(js_namespace = heardofWorker)]
    pub fn panicked(message: &str);

    #[wasm_bindgen(js_namespace = performance, js_name = now)]
    fn milliseconds() -> f64;
}

thread_local! {
    static DEADLINE: Cell<Duration> = const { Cell::new(Duration::ZERO) };
    static POLLS: Cell<u64> = const { Cell::new(0) };
}

/// A session that opens with `run`. Its host lasts as long as the worker.
pub fn session<'a>(model: Model<'a>, run: Run, files: &[File]) -> Session<'a> {
    let host = Box::leak(Box::new(BrowserHost { files: files.to_vec() }));
    Session::new(model, run, vec![], host, Settings::default())
}

struct BrowserHost {
    files: Vec<File>,
}

impl Host for BrowserHost {
    /// An edited source gets another worker.
    fn changed_algorithm(&mut self, _name: &str) -> Option<Result<Algorithm, String>> {
        None
    }

    fn sources(&self) -> &[File] {
        &self.files
    }

    fn now(&self) -> Duration {
        now()
    }

    fn run_limited(&self, time: Duration, work: &mut dyn FnMut(&Interrupt)) {
        DEADLINE.set(now() + time);
        work(&Interrupt::polling(watchdog));
    }
}

fn now() -> Duration {
    Duration::from_secs_f64(milliseconds() / 1000.0)
}

fn watchdog() -> Option<Limit> {
    let polls = POLLS.replace(POLLS.get() + 1);
    (polls.is_multiple_of(POLLS_PER_READING) && now() >= DEADLINE.get()).then_some(Limit::Time)
}
