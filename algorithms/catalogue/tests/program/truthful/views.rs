//! What the program says about a design on the terminal, with `--json` and with `--html`.

use heardof_explorer::checking::Checked;
use heardof_explorer::page::prose;
use heardof_explorer::repetition::Loop;
use serde_json::{Value, json};
use std::path::Path;
use std::process::Command;

#[derive(Clone, Copy, Debug, Default)]
pub struct Bounds {
    pub n: Option<usize>,
    pub phases: Option<usize>,
}

pub struct Views {
    /// Without its line breaks.
    terminal: String,
    json: Value,
    /// Its sections of the page.
    sections: Vec<String>,
}

/// The views of each file.
pub fn of(here: &Path, files: &[String], Bounds { n, phases }: Bounds) -> Vec<Views> {
    let printed = |flags: &[&str]| {
        let mut command = Command::new(env!("CARGO_BIN_EXE_heardof"));
        command.current_dir(here).arg("check").args(files).args(flags).args(["--threads", "1"]);
        command.args(n.map(|n| format!("-n{n}"))).args(phases.map(|it| format!("--phases={it}")));

        let output = command.output().expect("the program starts");
        assert_ne!(output.status.code(), Some(2), "{}", String::from_utf8_lossy(&output.stderr));
        String::from_utf8(output.stdout).expect("it prints text")
    };
    let terminal = printed(&["--details", "--html", "page.html"]);
    let json: Value = serde_json::from_str(&printed(&["--json"])).expect("it prints JSON");
    let page = std::fs::read_to_string(here.join("page.html")).expect("it was written");

    let reports = terminal.split(": read, not compiled)").skip(1);
    let mut sections = page.split("<section").skip(1).map(String::from);
    let results = json["algorithms"].as_array().expect("it lists them");
    let views = Vec::from_iter(reports.zip(results).map(|(report, json)| {
        let count = json["violations"].as_array().map_or(0, Vec::len).max(1);
        let sections = sections.by_ref().take(count).collect();
        Views { terminal: unwrapped(report), json: json.clone(), sections }
    }));
    assert_eq!(views.len(), files.len(), "{terminal}");
    views
}

impl Views {
    /// The names in these views that the tools have made up. An object has no process either.
    pub fn generated_names(&self, is_object: bool) -> Vec<String> {
        let of_objects = ["[p0]", "p0.", "i = p0", "before = "].into_iter().filter(|_| is_object);
        let names = ["Heardof", "heardof_", "$", ".is_calm"].into_iter().chain(of_objects);

        let violations = self.json["violations"].as_array().into_iter().flatten();
        let reasons = String::from_iter(violations.map(|it| it["why"].to_string()));
        let page = self.sections.concat();
        let page = page.split("</section>").filter(|part| part.contains("class=\"sequence\""));
        let views =
            [("the terminal", &self.terminal), ("--json", &reasons), ("--html", &page.collect())];

        let of_name = |name: &'static str| {
            let showing = views.iter().filter(move |(_, text)| text.contains(name));
            showing.map(move |(view, _)| format!("{view} has the name {name}"))
        };
        names.flat_map(of_name).collect()
    }

    /// Where these views, or the `playground`, say something else than `checked`.
    pub fn disagreements(&self, checked: &Checked, playground: &Value) -> Vec<String> {
        let mut faults = vec![];
        let mut expect = |view: &str, what: &str, agrees: bool| {
            faults.extend((!agrees).then(|| format!("{view} differs in {what}")));
        };

        let (verdict, summary) = (checked.verdict().word(), checked.summary());
        for (view, value) in [("--json", &self.json), ("the playground", playground)] {
            expect(view, &summary, value["verdict"] == verdict && value["summary"] == summary);
            let count = value["violations"].as_array().map(Vec::len);
            expect(view, "the number of violations", count == Some(checked.diagnoses.len()));
        }
        expect("the terminal", &summary, self.terminal.contains(&unwrapped(&summary)));
        if checked.diagnoses.is_empty() {
            expect("--html", &summary, self.sections.concat().contains(&prose(&summary)));
        }

        for (k, diagnosis) in checked.diagnoses.iter().enumerate() {
            let (violation, json) = (&diagnosis.violation, &self.json["violations"][k]);
            let section = self.sections.get(k).map_or("", String::as_str);
            for line in [violation.explanation.clone()].iter().chain(&diagnosis.remarks()) {
                expect("the terminal", line, self.terminal.contains(&unwrapped(line)));
                expect("--html", line, section.contains(&prose(line)));
            }

            let has_loop = violation.loop_start.is_some();
            expect("--html", "the loop", section.contains("rounds repeat for ever") == has_loop);
            if let Some(mark) = Loop::of(violation).map(Loop::mark) {
                expect("--html", &mark, section.contains(&format!("{mark}<")));
                expect("the terminal", &mark, self.terminal.contains(&mark));
            }
            expect("--json", "the loop", json["loop_start"] == json!(violation.loop_start));
            expect("--json", &violation.explanation, json["explanation"] == violation.explanation);
            let why = json!(diagnosis.reason.as_ref().map(|reason| reason.json()));
            expect(
                "--json",
                "the reason",
                json["why"] == why && json["notes"] == json!(diagnosis.notes),
            );

            let mut findings = playground["violations"].as_array().into_iter().flatten();
            let is_listed = findings.any(|finding| {
                finding["title"].as_str().is_some_and(|it| it.ends_with(&violation.explanation))
                    && finding["why"] == json!(diagnosis.remarks())
            });
            expect("the playground", &violation.explanation, is_listed);
        }
        faults
    }
}

fn unwrapped(text: &str) -> String {
    Vec::from_iter(text.split_whitespace()).join(" ")
}
