mod browser;

use super::story::{End, Field, Mark, Message, Process, Round, Run, Step, Story};
use super::*;

fn message(from: usize) -> Message {
    Message { from, text: "<1>".into(), forged: false, late: None }
}

/// Two processes; in each round p0 hears both and takes 1, and p1 hears only itself.
pub(crate) fn two(rounds: usize) -> Run {
    let state = |x: &str, decision: &str| vec![x.to_string(), decision.to_string()];
    let field = |name: &str, output: bool| Field { name: name.into(), output, sort: None };
    let step = |heard: &[usize], missed: &[usize], after: Vec<String>| Step {
        acts: true,
        heard: heard.iter().map(|q| message(*q)).collect(),
        missed: missed.iter().map(|q| message(*q)).collect(),
        after,
        ..Step::default()
    };
    let round = |number: usize| Round {
        number,
        name: "Exchange".into(),
        phase: number,
        steps: vec![
            step(&[0, 1], &[], state("1", "Some(1)")),
            step(&[1], &[0], state("1", "None")),
        ],
        ..Round::default()
    };
    let start = |x: &str| Process { start: state(x, "None"), ..Process::default() };
    let marks = vec![Mark { after: rounds, process: None, says: "✗ agreement".into() }];
    Run {
        fields: vec![field("x", false), field("decision", true)],
        processes: vec![start("0"), start("1")],
        rounds: (0..rounds).map(round).collect(),
        marks,
    }
}

pub(crate) fn page(runs: Vec<Run>) -> Page {
    let mut page = Page::new("a & b");
    for run in runs {
        let (verdict, reproduce) =
            ("`agreement` does not hold".into(), "heardof check it -n 2".into());
        page.story(Story {
            of: "it, n = 2".into(),
            verdict,
            holds: false,
            remarks: vec![],
            reproduce,
            run,
        });
    }
    page
}

#[test]
fn a_page_shows_every_message_every_change_and_the_command_and_needs_nothing_else() {
    let text = page(vec![two(2)]).text();
    for part in [
        "<title>a &amp; b</title>",
        "<h2 class=bad><code>agreement</code> does not hold</h2>",
        "<code>heardof check it -n 2</code>",
        "<title>p1 → p0: &lt;1&gt;</title>",
        "<title>p0 → p1: &lt;1&gt;, not heard</title>",
        "✗ agreement</text>",
        "<tr data-round=1><th scope=row>1 Exchange<small>phase 1</small></th>",
        "<div class=hears>hears <s>p0</s> p1</div>",
        "<div class=new>x <del>0</del> → <b>1</b></div><div class=new>decision <del>None</del> → \
         <b>Some(1)</b></div>",
        "<div class=same>x 1</div>",
        "has decided 1</span>",
    ] {
        assert!(text.contains(part), "{part} is missing in\n{text}");
    }
    assert_eq!(
        (text.matches("<path class=\"h to").count(), text.matches("<path class=\"x to").count()),
        (6, 2)
    );
    let outside = ["http", "src=", "url(", "@import", "<link"];
    assert_eq!(
        outside.iter().filter(|word| text.contains(*word)).collect::<Vec<_>>(),
        Vec::<&&str>::new()
    );
}

#[test]
fn long_runs_go_on_below_and_lose_their_middle() {
    let mut run = two(200);
    run.marks.push(Mark { after: 100, process: None, says: "✗ early".into() });
    let run = run.shortened(MOST_ROUNDS);
    assert_eq!(
        (run.rounds.len(), run.rounds[29].number, run.rounds[30].number),
        (MOST_ROUNDS, 29, 140)
    );
    let rows = diagram::draw(&run);
    assert!(rows.len() > 5 && rows.iter().all(|row| row.width <= 1200.0), "{}", rows.len());
    let all: String = rows.iter().map(|row| row.body.as_str()).collect();
    assert!(all.contains(">110 rounds</text>") && all.contains(">left out</text>"));
    assert_eq!(
        ["✗ early</text>", "✗ agreement</text>"].map(|mark| all.matches(mark).count()),
        [1, 1],
        "what is wrong is never left out"
    );
    assert_eq!(all.matches("<g class=\"round\"").count(), MOST_ROUNDS);
    assert_eq!(
        diagram::drawn(&run).height,
        rows.iter().map(|row| row.height + 20.0).sum::<f64>() - 20.0
    );
}

#[test]
fn many_processes_are_squares_only() {
    let mut run = two(1);
    let n = diagram::MOST_PROCESSES + 1;
    run.processes.resize(n, run.processes[1].clone());
    let step = run.rounds[0].steps[1].clone();
    run.rounds[0].steps.resize(n, step);
    let text = page(vec![run]).text();
    assert!(!text.contains("<path class=\"h to") && text.contains("drawn for up to 16 processes"));
    // By receiver: p0 hears two, the others one each.
    let heard = text
        .split("<path class=\"cell h\" d=\"")
        .nth(1)
        .and_then(|rest| rest.split('"').next())
        .expect("squares");
    assert_eq!(heard.matches('M').count(), n + 1);
}

#[test]
fn who_ends_says_how_and_a_run_without_processes_is_only_a_verdict() {
    let mut run = two(2);
    run.processes[1].end = Some((1, End::Crashed));
    (run.rounds[1].steps[1].acts, run.rounds[1].steps[1].heard) = (false, vec![]);
    let told = vec![("decision".to_string(), "Some(2)".to_string())];
    run.processes[0].end = Some((2, End::Told(told)));
    let text = page(vec![run, Run::default()]).text();
    for part in [
        "✕ crashed</text>",
        "learned: decision = 2</text>",
        "crashed in round 1",
        "learned in round 2: decision = Some(2)",
    ] {
        assert!(text.contains(part), "{part} is missing in\n{text}");
    }
    assert_eq!(
        (text.matches("<section class=story").count(), text.matches("<figure>").count()),
        (2, 1)
    );
}
