//! The playground's worker: reads one source, checks it, and hosts the explorer.
//!
//! Arguments and results are JSON. Example: `new Playground("agree.rs", text).check('{"n":"4"}')`.
//! The page starts another worker for every edit and every check, which frees all memory.

mod check;
mod host;
mod source;

use heardof_explorer::explore::{DOCUMENT, SCRIPT, Session, style};
use heardof_explorer::scenario::start::suggested;
use heardof_explorer::scenario::{Choices, import};
use serde_json::json;
use source::Source;
use wasm_bindgen::prelude::*;

/// A source, and its explorer.
#[wasm_bindgen]
pub struct Playground {
    source: Source,
    session: Option<Session<'static>>,
}

#[wasm_bindgen]
impl Playground {
    /// Reads `text` as the file `file`.
    #[wasm_bindgen(constructor)]
    pub fn new(file: &str, text: &str) -> Result<Playground, String> {
        std::panic::set_hook(Box::new(|panic| host::panicked(&panic.to_string())));
        Ok(Playground { source: Source::read(file, text)?, session: None })
    }

    /// The errors of the source, or else its warnings.
    pub fn diagnostics(&self) -> String {
        json!(self.source.diagnostics()).to_string()
    }

    /// Checks the algorithm within `bounds`, as `heardof check` does.
    pub fn check(&self, bounds: &str) -> Result<String, String> {
        let bounds = serde_json::from_str(bounds).map_err(|error| error.to_string())?;
        Ok(json!(check::check(&self.source, &bounds)?).to_string())
    }

    /// Answers a request of the explorer's page.
    pub fn explore(&mut self, request: &str) -> Result<String, String> {
        let request = serde_json::from_str(request).map_err(|error| error.to_string())?;
        Ok(json!(self.session()?.answer(request)).to_string())
    }

    /// Whether this source can replay the run of `url`, which was made with another source.
    pub fn fits(&mut self, url: &str) -> Result<String, String> {
        let url: String = serde_json::from_str(url).map_err(|error| error.to_string())?;
        Ok(json!(self.session()?.fits(&url)).to_string())
    }

    fn session(&mut self) -> Result<&mut Session<'static>, String> {
        Ok(match &mut self.session {
            Some(session) => session,
            empty => empty.insert(new_session(&self.source)?),
        })
    }
}

/// What the build of the site takes from the crates: the explorer's page, and the catalogue.
#[wasm_bindgen]
pub fn assets() -> String {
    // This file has an algorithm only together with an object.
    let texts = heardof_algorithms::TEXTS.iter().filter(|(name, _)| *name != "replicated");
    let texts = Vec::from_iter(texts);
    json!({ "document": DOCUMENT, "script": SCRIPT, "style": style(), "texts": texts }).to_string()
}

/// A session that opens with one round without faults.
fn new_session(source: &Source) -> Result<Session<'static>, String> {
    let model = source.model()?;
    let setup = suggested(&model, None, &[])
        .ok_or("No admissible parameters were found for a small system.")?;
    let mut run = import::begin(&model, &source.subject(&model), setup)?;
    run.set(&model, 0, Choices::default());
    Ok(host::session(model, run, source.files()))
}
