//! Reads the text of the editor. The algorithms of the catalogue are the files beside it.
//!
//! Example: `use crate::pbft_normal::View;` reads the catalogue's `pbft_normal.rs`.

use heardof_core::ir::Pos;
use heardof_core::typed::Typed;
use heardof_explorer::scenario::Subject;
use heardof_explorer::scenario::model::Model;
use heardof_explorer::warnings::warnings;
use heardof_reader::{CATALOGUE, Diagnostic, File, Reading};
use serde_json::{Value, json};
use std::io::ErrorKind;
use std::path::Path;

pub struct Source {
    file: String,
    reading: Reading,
}

impl Source {
    pub fn read(file: &str, text: &str) -> Result<Source, String> {
        let load = |path: &Path| {
            let found = if path == file { Some(text) } else { catalogue_text(path) };
            found.map(Vec::from).ok_or(ErrorKind::NotFound.into())
        };
        let reading = heardof_reader::read(Path::new(file), &load, heardof_language::PROBLEMS)
            .map_err(|error| format!("{file}: {error}"))?;
        Ok(Source { file: file.into(), reading })
    }

    pub fn files(&self) -> &[File] {
        &self.reading.files
    }

    /// The model of the only algorithm, so that its verdict is that of the file.
    pub fn model(&self) -> Result<Model<'static>, String> {
        let algorithm = match self.reading.algorithms.as_slice() {
            _ if !self.reading.errors.is_empty() => return Err("The source has errors.".into()),
            [only] => &only.algorithm,
            all => return Err(format!("Expected one algorithm, found {}.", all.len())),
        };
        if let Some(native) = algorithm.all_functions().find(|function| function.body.is_err()) {
            return Err(format!("`{}` is native: only a compiled program runs it.", native.name));
        }
        Ok(Model::interpreting(algorithm))
    }

    pub fn subject(&self, model: &Model<'_>) -> Subject {
        Subject { algorithm: model.algorithm().name.clone(), file: Some(self.file.clone()) }
    }

    pub fn diagnostics(&self) -> Vec<Value> {
        let programs = self.reading.algorithms.iter().flat_map(|read| Typed::new(&read.algorithm));
        let warnings = programs
            .flat_map(|typed| warnings(&typed))
            .map(|found| diagnostic("warning", [found.at; 2], &found.message, found.help));
        self.reading.errors.iter().map(|error| self.error(error)).chain(warnings).collect()
    }

    fn error(&self, Diagnostic { file, from, to, message, help }: &Diagnostic) -> Value {
        match self.files().get(*file) {
            // The editor shows only the first file.
            Some(other) if *file > 0 => {
                let message = format!("{}:{}: {message}", other.path.display(), from.line);
                diagnostic("error", [Pos::default(); 2], &message, help)
            }
            _ => diagnostic("error", [*from, *to], message, help),
        }
    }
}

fn diagnostic(severity: &str, span: [Pos; 2], message: &str, help: &str) -> Value {
    let [from, to] = span.map(|at| json!({ "line": at.line.max(1), "column": at.column.max(1) }));
    json!({ "severity": severity, "from": from, "to": to, "message": message, "help": help })
}

fn catalogue_text(path: &Path) -> Option<&'static str> {
    let wanted = path.strip_prefix(CATALOGUE).unwrap_or(path).to_str()?.strip_suffix(".rs")?;
    heardof_algorithms::TEXTS.iter().find(|(name, _)| *name == wanted).map(|(_, text)| *text)
}
