//! Checks that the record of each algorithm that is read covers the same file, compiled:
//! `cargo run -F heardof-catalogue/examples --example identities [PATH..]`. The default is the catalogue and all test data.
//!
//! The files become the modules of one crate in `target/identities`. A file that rustc rejects is
//! tried in a `#[pure] mod`, and is then left out.

use heardof_language::PROBLEMS;
use heardof_node::proof::{Record, Records};
use heardof_reader::snapshot::Snapshot;
use heardof_reader::{CATALOGUE, File};
use heardof_test_support::twins;
use serde_json::Value;
use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::process::{Command, ExitCode};
use std::{env, fs, io};

const ROOT: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../..");

/// A snapshot calls `serve` with the type of each algorithm. Here that describes it.
const PRELUDE: &str = r#"#![allow(warnings, arithmetic_overflow, unconditional_panic)]
extern crate self as harness;
macro_rules! cli { ($($any:tt)*) => {} }
pub use heardof_core::describe as serve;
pub use heardof_algorithms::pbft_normal;
pub type Described = Result<heardof_core::ir::Algorithm, heardof_core::describe::DescribeError>;
pub struct Module<const NUMBER: usize>;
pub trait Entry<const INDEX: usize> { fn serve() -> Described; }

fn main() {
    let [mut same, mut different, mut refused] = [0; 3];
    for (file, records, describe) in CASES {
        let records = heardof_node::proof::Records::parse(records.as_bytes()).unwrap();
        match describe() {
            Ok(compiled) if records.all()[0].is_about(&compiled) => same += 1,
            Ok(compiled) => { different += 1; println!("DIFFERENT: {file}: {}", compiled.name) }
            Err(error) => { refused += 1; println!("refused when compiled: {file}: {error}") }
        }
    }
    println!("{same} algorithms have the same identity, {different} another, {refused} none");
    std::process::exit((different > 0 || same == 0).into());
}
"#;

struct Module {
    origin: PathBuf,
    is_wrapped: bool,
    /// With an `Entry` for each algorithm.
    text: String,
    records: Vec<Records>,
}

impl Module {
    /// `None` if the reader refuses the file.
    fn read(origin: &Path, is_wrapped: bool) -> Option<Module> {
        let mut text = fs::read_to_string(origin).ok()?.replace('\u{feff}', "");
        if is_wrapped {
            text = format!("use heardof::prelude::*;\n#[pure]\npub mod wrapped {{\n{text}\n}}\n");
        }
        let load = |path: &Path| match path.strip_prefix(CATALOGUE) {
            _ if path == origin => Ok(text.clone().into_bytes()),
            Ok(file) => fs::read(Path::new(ROOT).join("algorithms/src").join(file)),
            Err(_) => fs::read(path),
        };

        let mut snapshot = Snapshot::read(origin, &load, PROBLEMS).ok()?;
        let mut files = vec![File { path: origin.into(), text: text.clone() }];
        if snapshot.files.len() > 1 {
            files = heardof_reader::read(origin, &load, PROBLEMS).ok()?.files;
        }
        let surroundings = heardof_reader::surroundings(&files, &load).ok()?;
        let mut records = vec![];
        for algorithm in &mut snapshot.algorithms {
            algorithm.surroundings.0.extend(surroundings.clone());
            records.push_mut(Records::default()).insert(Record::new(algorithm, "prove".into()));
        }

        let own = snapshot.locate(origin).ok()?;
        Some(Module {
            origin: origin.into(),
            is_wrapped,
            text: snapshot.files.remove(&own)?,
            records,
        })
    }

    /// The entries look marked, so that they are no part of the surroundings.
    fn source(&self, number: usize) -> String {
        let line = |line: &str| match line.contains("::heardof::Entry") {
            true => line
                .replace("const _: ()", "#[cfg_attr(any(), pure)] const _: ()")
                .replace("::heardof::Entry", "::harness::Entry")
                .replace("crate::HeardofHarness", &format!("::harness::Module<{number}>"))
                .replace("{ ::heardof::serve", "-> ::harness::Described { ::harness::serve"),
            false => line.replace("heardof::cli!", "cli!"),
        };
        self.text.split_inclusive('\n').map(line).collect()
    }
}

fn sources(path: &Path, found: &mut BTreeSet<PathBuf>) -> io::Result<()> {
    if path.is_dir() {
        return fs::read_dir(path)?.try_for_each(|entry| sources(&entry?.path(), found));
    }
    if path.extension().is_some_and(|extension| extension == "rs") {
        found.insert(path.canonicalize()?);
    }
    Ok(())
}

fn write_crate(directory: &Path, modules: &BTreeMap<usize, Module>) -> io::Result<()> {
    let mut main = PRELUDE.to_string();
    let mut cases = String::new();
    for (number, module) in modules {
        fs::write(directory.join(format!("src/m{number}.rs")), module.source(*number))?;
        main += &format!("mod m{number};\n");
        for (index, records) in module.records.iter().enumerate() {
            let describe = format!("<Module<{number}> as Entry<{index}>>::serve");
            cases += &format!("({:?}, {:?}, {describe}),\n", module.origin, records.to_string());
        }
    }
    main += &format!("const CASES: &[(&str, &str, fn() -> Described)] = &[{cases}];\n");
    fs::write(directory.join("src/main.rs"), main)
}

/// The numbers of the modules in which Cargo's messages have errors.
fn rejected(messages: &[u8]) -> BTreeSet<usize> {
    let module = |line: &str| {
        let message = &line.parse::<Value>().ok()?["message"];
        let text = message["rendered"].as_str().filter(|_| message["level"] == "error")?;
        text.split_once("src/m")?.1.split_once(".rs")?.0.parse().ok()
    };
    String::from_utf8_lossy(messages).lines().filter_map(module).collect()
}

fn main() -> io::Result<ExitCode> {
    let root = Path::new(ROOT).canonicalize()?;
    let mut paths = Vec::from_iter(env::args_os().skip(1).map(PathBuf::from));
    if paths.is_empty() {
        paths.push(root.join("algorithms/src"));
        for name in twins::names("testdata").map_err(io::Error::other)? {
            paths.push(twins::file(&name).map_err(io::Error::other)?);
        }
    }
    let mut files = BTreeSet::new();
    paths.iter().try_for_each(|path| sources(path, &mut files))?;
    let mut modules =
        BTreeMap::from_iter(files.iter().filter_map(|file| Module::read(file, false)).enumerate());
    println!("the reader accepts {} of {} files", modules.len(), files.len());

    let directory = root.join("target/identities");
    let manifest = "package = { name = 'identities', edition = '2024' }\n\
                    profile.dev = { debug = false, incremental = false }\n\
                    [workspace]\n[dependencies]\nheardof.path = '../../crates/heardof'\n\
                    heardof-algorithms.path = '../../algorithms'\n\
                    heardof-core.path = '../../crates/core'\n\
                    heardof-node.path = '../../crates/node'\n";
    fs::create_dir_all(directory.join("src"))?;
    fs::write(directory.join("Cargo.toml"), manifest)?;
    fs::copy(root.join("Cargo.lock"), directory.join("Cargo.lock"))?;
    let cargo = |verb: &str| {
        let mut command = Command::new(env!("CARGO"));
        command.current_dir(&directory).args([verb, "--quiet", "--target-dir=target"]);
        command
    };

    loop {
        write_crate(&directory, &modules)?;
        let rejected = rejected(&cargo("build").arg("--message-format=json").output()?.stdout);
        if rejected.is_empty() {
            return Ok(ExitCode::from(u8::from(!cargo("run").status()?.success())));
        }

        println!("rustc rejects {} modules", rejected.len());
        for number in rejected {
            let Module { origin, is_wrapped, .. } =
                modules.remove(&number).expect("it was written");
            match (!is_wrapped).then(|| Module::read(&origin, true)).flatten() {
                Some(wrapped) => _ = modules.insert(number, wrapped),
                None => println!("not compiled: {}", origin.display()),
            }
        }
    }
}
