//! The explorer in this process, and the facts of a reason as expressions in it.

use heardof_check::Interrupt;
use heardof_core::ir::Algorithm;
use heardof_explorer::diagnosis::Diagnosis;
use heardof_explorer::explore::{Host, Reply, Session, Settings};
use heardof_explorer::page::{escaped, prose};
use heardof_explorer::repetition::Loop;
use heardof_explorer::scenario::model::Model;
use heardof_explorer::scenario::run::Run;
use heardof_reader::File;
use serde_json::{Value, json};
use std::time::Duration;

/// It has no files, and its clock stands still.
struct StillHost;

impl Host for StillHost {
    fn changed_algorithm(&mut self, _: &str) -> Option<Result<Algorithm, String>> {
        None
    }

    fn sources(&self) -> &[File] {
        &[]
    }

    fn now(&self) -> Duration {
        Duration::ZERO
    }

    fn run_limited(&self, _: Duration, work: &mut dyn FnMut(&Interrupt)) {
        work(&Interrupt::default());
    }
}

pub fn session<'a>(model: Model<'a>, run: Run, _: &[File]) -> Session<'a> {
    Session::new(model, run, vec![], Box::leak(Box::new(StillHost)), Settings::default())
}

/// What is wrong with the `run` of a diagnosis in the explorer.
pub fn faults(model: &Model<'_>, run: Run, diagnosis: &Diagnosis) -> Vec<String> {
    let lines = diagnosis.reason.as_ref().map_or(vec![], |reason| reason.lines());
    let coins_differ = diagnosis.violation.loop_start.is_some() && lacks_a_coin(&run, diagnosis);
    let mut session = session(Model::of(model.plain()), run, &[]);
    let mut call = |url: &str, action: Value| -> Reply {
        let request = json!({ "url": url, "action": action });
        session.answer(serde_json::from_value(request).expect("it is a request"))
    };

    let Reply { url: end, html, .. } = call("", json!({ "do": "last" }));
    let missing = lines.iter().filter(|line| !html.contains(&prose(line)));
    let mut faults = Vec::from_iter(missing.map(|line| format!("the explorer lacks {line}")));
    let is_same_loop = match Loop::of(&diagnosis.violation) {
        Some(repeated) => {
            html.contains(&format!("{}<", repeated.mark()))
                && html.contains(&format!("repeats for ever from round {}", repeated.start))
        }
        None => !html.contains("rounds repeat for ever"),
    };
    let violation = &diagnosis.violation;
    let lap = violation.loop_start.iter().flat_map(|start| &violation.run.path.acts[*start..]);
    let is_coin_hidden = lap.flatten().any(|act| act.coin) && !html.contains("coin: true");
    if !is_same_loop || coins_differ || is_coin_hidden {
        faults.push("the explorer differs in the loop, or in its coins".into());
    }
    if !html.contains("class=\"verdict violated\"") {
        faults.push("the explorer shows no violation".into());
    }

    let generated =
        ["one_object", ".is_calm</code>"].into_iter().filter(|name| html.contains(name));
    faults.extend(generated.map(|name| format!("the explorer has the name {name}")));

    for (code, stated) in lines.iter().flat_map(|line| statements(line)) {
        let html = call(&end, json!({ "do": "watch", "index": 0, "value": code })).html;
        let between = |start: &str, end: &str| Some(html.split_once(start)?.1.split_once(end)?.0);
        let found = between(" current\" title=\"", "\"");

        // A long value is cut, in the reason and on the page.
        let is_right = found.is_some_and(|found| match escaped(stated).split_once('…') {
            Some((start, _)) => found.starts_with(start),
            None => found == escaped(stated),
        });
        if !is_right {
            let found = found.or(between("<p class=\"error\">", "</p>"));
            faults.push(format!("fact: `{code}` is not {stated}, but {found:?}"));
        }
    }
    faults
}

/// Whether a coin is true in the run of the checker, and false in that of the explorer.
fn lacks_a_coin(run: &Run, diagnosis: &Diagnosis) -> bool {
    let rounds = run.frames().iter().filter_map(|frame| frame.round.as_ref());
    rounds.zip(&diagnosis.violation.run.path.acts).any(|(round, acts)| {
        round.sets.active.any(|p| acts[p.index()].coin && !round.sets.coins[p.index()])
    })
}

/// Each `` `code` is value `` of a line.
fn statements(line: &str) -> Vec<(&str, &str)> {
    let parts = Vec::from_iter(line.split('`'));
    let pairs = parts[1..].chunks_exact(2);
    let stated = pairs.filter_map(|pair| Some((pair[0], pair[1].strip_prefix(" is ")?)));
    let truth = |rest: &str| ["true", "false"].into_iter().find(|it| rest.starts_with(it));
    stated.map(|(code, rest)| (code, truth(rest).unwrap_or(rest.trim_end_matches(", ")))).collect()
}
