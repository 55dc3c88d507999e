//! Algorithms given as files instead of names: reading a file, showing its errors, and naming it in
//! messages.

use crate::args::Command;
pub(crate) use crate::registry::parts;
use crate::registry::{Place, Registry, outermost};
use annotate_snippets::{AnnotationKind, Group, Level, Renderer, Snippet};
use heardof_core::ir::{Algorithm, Pos};
use heardof_reader::{Diagnostic, File, Read, Reading};
use serde_json::{Value, json};
use std::io::{self, IsTerminal, Read as _};
use std::path::{Path, PathBuf};

/// Whether a word of the command line is a file, not a name.
pub(crate) fn is_file(word: &str) -> bool {
    let (file, _) = parts(word);
    file == "-" || file.ends_with(".rs") || file.contains(['/', '\\'])
}

/// Whether a word means standard input. It can be read once, and not by every process of a cluster.
pub(crate) fn is_standard_input(word: &str) -> bool {
    parts(word).0 == "-"
}

/// The words of a command that name algorithms, and whether it prints JSON.
fn words(command: &Command) -> (Vec<String>, bool) {
    match command {
        Command::List(a) => (a.algorithms.clone(), a.json),
        Command::Explain(a) => (a.algorithms.clone(), a.json),
        Command::Check(a) => (a.algorithms.clone(), a.json),
        Command::Explore(a) => (vec![a.algorithm.clone()], false),
        Command::Prove(a) => (a.algorithms.clone(), a.json),
        Command::Mutants(a) => (a.algorithms.clone(), a.json),
        Command::Conform(a) => (vec![a.algorithm.clone()], a.json),
        Command::Judge(a) => (vec![a.model.clone()], a.json),
        Command::Certify(a) => (a.algorithms.clone(), a.json),
        Command::Replay(a) => (a.algorithms(), a.json),
        Command::Simulate(a) => (a.algorithms.clone(), a.json),
        Command::Run(a) => (vec![a.algorithm.clone()], a.json),
        Command::Cluster(a) => (vec![a.algorithm.clone()], a.json),
        Command::FaultyMember(a) => (vec![a.algorithm.clone()], false),
        Command::Bench(a) => (vec![a.algorithm.clone()], a.json),
        _ => (vec![], false),
    }
}

/// What came of the files of a command line.
pub(crate) enum Files {
    /// All of them were read.
    Good,
    /// Something is wrong, and it was shown.
    Bad,
}

/// Reads the files that `command` names and adds their algorithms to the registry. What is wrong
/// with them is printed.
pub(crate) fn read(registry: &mut Registry, command: &Command) -> Files {
    let (words, is_json) = words(command);
    let mut wrong: Vec<Wrong> = vec![];
    for word in words.iter().filter(|word| is_file(word)) {
        if let Err(error) = add(registry, outermost(word)) {
            wrong.push(error);
        }
    }
    if wrong.is_empty() {
        return Files::Good;
    }
    if is_json {
        println!("{}", to_json(&wrong));
    } else {
        wrong.iter().for_each(|w| eprint!("{}", w.text(&terminal_renderer())));
    }
    Files::Bad
}

/// A file that gives no algorithm.
struct Wrong {
    file: String,
    /// Why it cannot be read at all, or which of its algorithms is not there.
    message: Option<String>,
    reading: Reading,
}

fn add(registry: &mut Registry, word: &str) -> Result<(), Wrong> {
    let (file, name) = parts(word);
    let fail = |message: String, reading: Reading| Wrong {
        file: file.to_string(),
        message: Some(message),
        reading,
    };
    let mut reading =
        load(file, registry).map_err(|error| fail(error.to_string(), Reading::default()))?;
    if !reading.errors.is_empty() {
        return Err(Wrong { file: file.to_string(), message: None, reading });
    }
    let algorithms = std::mem::take(&mut reading.algorithms);
    let names: Vec<String> = algorithms.iter().map(|r| r.algorithm.name.clone()).collect();
    if let Some(name) = name.filter(|name| !names.iter().any(|n| n == name)) {
        return Err(fail(
            format!("there is no algorithm `{name}` in it; it defines {}", names.join(", ")),
            reading,
        ));
    }

    let shown = |path: String| if path == "-" { "standard input".to_string() } else { path };
    let placed = |Read { algorithm, file: k, at }| {
        let argument =
            if names.len() > 1 { format!("{file}:{}", algorithm.name) } else { file.to_string() };
        let path = reading.files.get(k).map_or(file.to_string(), |f| f.path.display().to_string());
        (algorithm, Place { word: word.to_string(), argument, file: shown(path), at })
    };
    let source = |file: &File| (shown(file.path.display().to_string()), file.text.clone());
    let sources = Vec::from_iter(reading.files.iter().map(source));
    registry.add_read(&Vec::from_iter(algorithms.into_iter().map(placed)), name, &sources);
    Ok(())
}

/// The algorithm `name` in a new `reading` of `file`, or the only one in it. The error is the plain
/// text that a command would print.
pub(crate) fn reread(
    file: &str,
    name: &str,
    reading: io::Result<Reading>,
) -> Result<Algorithm, String> {
    let fail = |message, reading| {
        Wrong { file: file.to_string(), message, reading }.text(&Renderer::plain())
    };
    let mut reading = reading.map_err(|error| fail(Some(error.to_string()), Reading::default()))?;
    let is_wanted = |read: &Read| read.algorithm.name == name || reading.algorithms.len() == 1;
    match reading.algorithms.iter().position(is_wanted) {
        _ if !reading.errors.is_empty() => Err(fail(None, reading)),
        Some(index) => Ok(reading.algorithms.swap_remove(index).algorithm),
        None => Err(fail(Some(format!("there is no algorithm `{name}` in it")), reading)),
    }
}

/// Reads a file, or standard input for `-`.
pub(crate) fn load(file: &str, registry: &Registry) -> io::Result<Reading> {
    // One byte more than the limit shows that a file is too large, even if it is an endless device.
    let load = |path: &Path| {
        let source: Box<dyn io::Read> = if path == Path::new("-") {
            Box::new(io::stdin().lock())
        } else if let Some(text) = registry.module(path) {
            Box::new(text.as_bytes())
        } else {
            Box::new(std::fs::File::open(path)?)
        };
        let mut bytes = vec![];
        source.take(heardof_reader::MAX_BYTES as u64 + 1).read_to_end(&mut bytes)?;
        Ok(bytes)
    };
    heardof_reader::read(&PathBuf::from(file), &load, registry.problems())
}

/// The byte at a place of a text, at most its length.
fn byte(text: &str, at: Pos) -> usize {
    let start: usize =
        text.split_inclusive('\n').take(at.line.saturating_sub(1) as usize).map(str::len).sum();
    let line = &text[start.min(text.len())..];
    start
        + line
            .char_indices()
            .nth(at.column.saturating_sub(1) as usize)
            .map_or(line.len(), |(k, _)| k)
}

fn terminal_renderer() -> Renderer {
    if io::stderr().is_terminal() && std::env::var_os("NO_COLOR").is_none() {
        Renderer::styled()
    } else {
        Renderer::plain()
    }
}

impl Wrong {
    /// As a person reads it: each error with its line of the file.
    fn text(&self, renderer: &Renderer) -> String {
        let mut out = String::new();
        for error in &self.reading.errors {
            out += &shown(renderer, self.reading.files.get(error.file), error);
            out += "\n\n";
        }
        match (&self.message, self.reading.errors.len()) {
            (Some(message), _) => out += &format!("error: {}: {message}\n", self.file),
            (None, count) => {
                let errors =
                    if count == 1 { "1 error".to_string() } else { format!("{count} errors") };
                out += &format!("{}: {errors}; the file was read, not compiled\n", self.file);
            }
        }
        out
    }
}

fn shown(renderer: &Renderer, file: Option<&File>, error: &Diagnostic) -> String {
    let title = Level::ERROR.primary_title(&error.message);
    let help = Group::with_title(Level::HELP.secondary_title(&error.help));
    let Some(file) = file.filter(|file| !file.text.is_empty()) else {
        let path = file.map_or(String::new(), |file| file.path.display().to_string());
        let place = format!(" --> {path}:{}:{}", error.from.line, error.from.column);
        return format!(
            "{}\n{place}\n{}",
            renderer.render(&[Group::with_title(title)]),
            renderer.render(&[help])
        );
    };
    let from = byte(&file.text, error.from);
    let to = byte(&file.text, error.to).max(from);
    let snippet = Snippet::source(&file.text)
        .path(file.path.display().to_string())
        .annotation(AnnotationKind::Primary.span(from..to));
    renderer.render(&[title.element(snippet), help])
}

/// One JSON object with a line for each error, so that an editor finds file, line and column by a
/// pattern.
fn to_json(wrong: &[Wrong]) -> String {
    let one = |w: &Wrong| -> Vec<Value> {
        let place = |e: &Diagnostic| {
            let file = w
                .reading
                .files
                .get(e.file)
                .map_or(w.file.clone(), |f| f.path.display().to_string());
            json!({ "file": file, "line": e.from.line, "column": e.from.column, "end_line": e.to.line, "end_column": e.to.column,
                "severity": "error", "message": e.message, "help": e.help })
        };
        let whole = w.message.iter().map(|m| json!({ "file": w.file, "line": 1, "column": 1, "severity": "error", "message": m }));
        w.reading.errors.iter().map(place).chain(whole).collect()
    };
    let lines: Vec<String> =
        wrong.iter().flat_map(one).map(|error| format!("    {error}")).collect();
    format!("{{\n  \"verdict\": \"unreadable\",\n  \"errors\": [\n{}\n  ]\n}}", lines.join(",\n"))
}
