//! Every sentence of a report is true, in every view: the short run violates the claim, each fact
//! has its stated value, and the terminal, `--json`, `--html`, the playground and the explorer agree.

mod page;
mod playground;
mod random;
mod replay;
mod views;

use crate::claims::random::wrong_object;
use crate::files::{folder, run};
use heardof_check::coordinators::explored_machine;
use heardof_check::{Monitor, Options, Violation};
use heardof_core::machine::Machine;
use heardof_core::round::{Act, Run};
use heardof_explorer::checking::Plan;
use heardof_explorer::diagnosis::Diagnosis;
use heardof_explorer::scenario::model::Model;
use heardof_explorer::scenario::{self, import};
use heardof_test_support::{by_tier, twins};
use playground::source::Source;
use replay::{Reader, Unprinted};
use std::path::Path;
use views::Bounds;

const ROOT: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../..");

/// The designs of one command.
const BATCH: u64 = 25;

/// What has been examined, and what was wrong with it.
#[derive(Default, Debug)]
struct Tally {
    violated: usize,
    shortened: usize,
    facts: usize,
    faults: Vec<String>,
}

impl Tally {
    /// Compares the views of these files in `here`, and examines their violations.
    fn examine(&mut self, here: &Path, files: &[String], bounds: Bounds, readings: &[Unprinted]) {
        for (file, views) in files.iter().zip(views::of(here, files, bounds)) {
            let text = std::fs::read_to_string(here.join(file)).expect("it was written");
            let source = Source::read(file, &text).expect("it is read");
            let model = source.model().expect("it has one algorithm");

            let (n, phases) = (bounds.n.map(|n| n..=n), bounds.phases);
            let options = Options { n, phases, ..Plan::default().options };
            let plan = Plan { options, ..Plan::default() };
            let checked = plan.run((&model, None), Monitor::default(), &|_| {}, &|| true);
            let checked = checked.expect("it is checked");

            let mut faults = views.disagreements(&checked, &playground::outcome(&source, bounds));
            faults.extend(views.generated_names(model.algorithm().is_object()));
            for diagnosis in &checked.diagnoses {
                faults.extend(self.falsehoods(&source, &model, diagnosis, readings));
            }
            self.violated += usize::from(!checked.diagnoses.is_empty());
            let place = here.join(file);
            self.faults
                .extend(faults.iter().map(|it| format!("{} {bounds:?}: {it}", place.display())));
        }
    }

    fn falsehoods(
        &mut self,
        source: &Source,
        model: &Model<'_>,
        diagnosis: &Diagnosis,
        readings: &[Unprinted],
    ) -> Vec<String> {
        let explored = explored_machine(model.plain()).expect("it was checked");
        let machine = explored.as_ref().map_or(model.plain() as &dyn Machine, |machine| machine);
        let Diagnosis { violation, outline, reason, .. } = diagnosis;
        if violation.run.start().now.is_empty() {
            return vec![];
        }

        let mut faults = vec![];
        let outline = outline.as_ref().expect("the run replays");
        self.shortened += usize::from(outline.left_out > Some(0));
        for unprinted in readings.iter().copied().filter(|_| outline.left_out.is_some()) {
            let replayed = Reader { machine, violation, outline, unprinted }.replay();
            faults.extend(replayed.err().map(|why| format!("short run, {unprinted:?}: {why}")));
        }

        let lines = reason.as_ref().map_or(vec![], |reason| reason.lines());
        let is_of_claim = violation.run.stuck.is_none() && machine.algorithm().is_object();
        faults.extend((is_of_claim && lines.is_empty()).then(|| "it has no reason".into()));
        self.facts += lines.iter().filter(|line| line.starts_with('`')).count();
        let run = import::violation(model, &source.subject(model), violation, None);
        faults.extend(page::faults(model, run.expect("it is a scenario"), diagnosis));
        faults
    }

    #[track_caller]
    fn assert_true(&self) {
        let Tally { violated, shortened, facts, faults } = self;
        println!("{violated} violated designs, {shortened} shortened runs, {facts} facts");
        assert!(faults.is_empty(), "{}", faults.join("\n"));
        assert!(*shortened > violated / 4 && *facts > violated / 2, "{self:?}");
    }
}

/// A file of the test data, or an algorithm of the catalogue.
fn source(name: &str) -> String {
    if name.ends_with(".rs") { twins::source(name) } else { heardof_algorithms::text(name).into() }
}

/// `HEARDOF_DESIGNS=2000` sets the number of violated designs.
#[test]
#[ignore = "slow"]
fn the_reports_of_random_designs_are_true() {
    let given = std::env::var("HEARDOF_DESIGNS").ok().map(|it| it.parse().expect("it is a number"));
    let wanted = given.unwrap_or(by_tier(100, 2000));
    let here = folder("truthful-random");

    let mut tally = Tally::default();
    let mut seeds = 0..;
    while tally.violated < wanted {
        let write = |seed: u64| {
            let file = format!("d{seed}.rs");
            std::fs::write(here.join(&file), random::design(seed)).expect("the folder is writable");
            file
        };
        let files = Vec::from_iter(seeds.by_ref().take(BATCH as usize).map(write));
        let readings = [Unprinted::DoesNotHappen, Unprinted::HappensWithoutCauses];
        tally.examine(&here, &files, Bounds { n: Some(2), phases: Some(3) }, &readings);
        assert!(tally.faults.is_empty(), "{}", tally.faults.join("\n"));
        println!("{} violated designs", tally.violated);
    }
    tally.assert_true();
}

#[test]
#[ignore = "slow"]
fn the_reports_of_random_objects_are_true() {
    let here = folder("truthful-objects");
    let write = |(k, object): (usize, String)| {
        let file = format!("o{k}.rs");
        let object = object.replace(" O ", &format!(" O{k} ")).replace("&O", &format!("&O{k}"));
        std::fs::write(here.join(&file), object).expect("the folder is writable");
        file
    };
    let objects = (0..).filter_map(wrong_object).take(by_tier(16, 200));
    let files = Vec::from_iter(objects.enumerate().map(write));

    let mut tally = Tally::default();
    tally.examine(&here, &files, Bounds { n: None, phases: Some(9) }, &[]);
    assert_eq!((tally.faults, tally.violated), (vec![], files.len()));
    assert!(tally.facts >= files.len(), "{} facts", tally.facts);
}

/// `HEARDOF_TWINS=objects/` selects the twins that have this in their name.
#[test]
#[ignore = "slow"]
fn the_reports_of_wrong_twins_are_true() {
    let is_wrong = |name: &&str| name.starts_with("published/") || name.starts_with("newcomer/");
    let catalogue = heardof_algorithms::TEXTS.iter().map(|(name, _)| *name).filter(is_wrong);
    let stored = twins::names("testdata").expect("it is a directory");
    let stored = stored.iter().map(String::as_str).filter(|name| name.ends_with("_bug.rs"));
    // The searches of handlers take longest.
    let mut names = Vec::from_iter(catalogue.chain(stored));
    names.sort_by_key(|name| name.starts_with("testdata/handlers"));

    let selected = std::env::var("HEARDOF_TWINS").ok();
    let object = names.iter().position(|name| name.starts_with("testdata/objects/"));
    let object = object.expect("an object has a twin");
    let is_sampled = |(k, name): &(usize, &str)| match &selected {
        Some(part) => name.contains(part),
        None => k.is_multiple_of(by_tier(12, 1)) || *k == object,
    };

    let (here, mut tally) = (folder("truthful-twins"), Tally::default());
    for (_, name) in names.into_iter().enumerate().filter(is_sampled) {
        let file = format!("{}.rs", name.trim_end_matches(".rs").replace('/', "_"));
        std::fs::write(here.join(&file), source(name)).expect("the folder is writable");
        tally.examine(&here, &[file], Bounds::default(), &[Unprinted::DoesNotHappen]);
        println!("{name}: {} faults so far", tally.faults.len());
    }
    // A selection may have no run that can be shortened.
    assert!(tally.faults.is_empty() && tally.facts > 0, "{}", tally.faults.join("\n"));
    if selected.is_none() {
        tally.assert_true();
    }
}

/// A search takes seconds to find these runs.
#[test]
#[ignore = "slow"]
fn the_reports_of_the_stored_runs_of_wrong_handlers_are_true() {
    let mut tally = Tally::default();
    let names = twins::names("testdata/handlers").expect("it is a directory");
    for name in names.iter().filter(|name| name.ends_with("_bug.rs")) {
        let source = Source::read("twin.rs", &twins::source(name)).expect("it is read");
        let model = source.model().expect("it has one algorithm");
        let text = Path::new(ROOT).join(name).with_extension("scenario");
        let text = std::fs::read_to_string(text).expect("each has a scenario");
        let stored = scenario::text::parse(&text, model.algorithm()).expect("it is a scenario");

        let (machine, found) = violation_of(&model, &scenario::run::Run::new(&model, stored));
        let diagnosis = Diagnosis::new(model.algorithm(), machine, &found, &|| true);
        let faults = tally.falsehoods(&source, &model, &diagnosis, &[Unprinted::DoesNotHappen]);
        tally.faults.extend(faults.iter().map(|fault| format!("{name}: {fault}")));
        tally.violated += 1;
    }
    tally.assert_true();
}

/// The first violation of a claim in `run`.
fn violation_of<'m>(
    model: &'m Model<'_>,
    run: &scenario::run::Run,
) -> (&'m dyn Machine, Violation) {
    let n = run.scenario().setup.n;
    let input = |p| run.input(model, p).expect("the run starts from inputs");
    let mut path = Run { inputs: heardof_core::Pid::all(n).map(input).collect(), ..Run::default() };

    for frame in run.frames() {
        path.states.push(frame.state.clone());
        path.acts.extend(frame.round.iter().map(|round| {
            let act = |p: usize| {
                let heard = round.sets.heard[p].intersection(&round.sets.active);
                let act = Act::new(heard, round.sets.coins[p], round.requests[p].clone());
                act.with(Default::default(), round.scripts[p].clone())
            };
            Vec::from_iter((0..n).map(act))
        }));
        if let Some(name) = frame.findings.iter().find_map(|finding| finding.function.as_ref()) {
            let machine = run.machine(model);
            return (machine, Violation::of_run(machine, name, &path).expect("it has a start"));
        }
    }
    panic!("the scenario violates nothing")
}

/// With `-n`, the playground once stopped after the default phases, where `check` went on.
#[test]
#[ignore = "slow"]
fn the_playground_checks_as_the_program_does() {
    let (here, mut tally) = (folder("truthful-playground"), Tally::default());
    for (name, n, phases) in [
        ("testdata/reports/late_violation.rs", Some(2), None),
        ("testdata/reports/late_violation.rs", None, None),
        ("testdata/reports/late_violation.rs", Some(2), Some(3)),
        ("newcomer/otr_half", None, None),
        ("one_third_rule", Some(3), None),
        ("testdata/designs/stuck_counter.rs", Some(2), Some(4)),
    ] {
        std::fs::write(here.join("a.rs"), source(name)).expect("the folder is writable");
        tally.examine(&here, &["a.rs".into()], Bounds { n, phases }, &[Unprinted::DoesNotHappen]);
    }
    assert_eq!((tally.faults, tally.violated), (vec![], 4));
}

#[test]
#[ignore = "slow"]
fn the_reports_of_loops_and_of_unusual_objects_are_true() {
    let (here, mut tally) = (folder("truthful-unusual"), Tally::default());
    let turns = source("testdata/objects/turns.rs");
    let cases = [
        (source("testdata/reports/starved_reader.rs"), Some(2), 2),
        (source("testdata/liveness/quiet_moment_bug.rs"), Some(3), 2),
        (source("testdata/liveness/own_lease_bug.rs"), Some(3), 4),
        (source("testdata/liveness/restarts_never_end.rs"), Some(2), 2),
        (source("testdata/liveness/answered_fairly.rs").replace("ho.coin(p)", "true"), Some(2), 2),
        (source("testdata/reports/latch.rs"), None, 3),
        (source("testdata/objects/semaphore.rs").replace("self.held[&owner];", "1;"), None, 3),
        (turns.replace("self.has_waiter = false;", "self.ends = None;"), None, 3),
    ];
    for (k, (text, n, phases)) in cases.iter().enumerate() {
        let file = format!("u{k}.rs");
        std::fs::write(here.join(&file), text).expect("the folder is writable");
        let bounds = Bounds { n: *n, phases: Some(*phases) };
        tally.examine(&here, &[file], bounds, &[Unprinted::DoesNotHappen]);
    }
    assert_eq!((tally.faults, tally.violated), (vec![], cases.len()));
}

#[test]
#[ignore = "slow"]
fn a_loop_names_the_starved_process_and_has_the_coins_that_make_it_fair() {
    let here = folder("truthful-loop");
    let design = source("testdata/reports/starved_reader.rs");
    std::fs::write(here.join("a.rs"), &design).expect("the folder is writable");

    let (_, text) = run(&here, "check a.rs -n 2 --phases 2", "");
    for part in ["`served(p1)` need not hold", "why: reader = p1", "← coin true (no effect)"] {
        assert!(text.contains(part), "{part}: {text}");
    }

    // The saved loop is no longer one if its numbers fall.
    run(&here, "explore a.rs --check -n 2 --phases 2 --save a.scenario", "");
    let saved = std::fs::read_to_string(here.join("a.scenario")).expect("it was written");
    assert!(saved.contains("heardof scenario 5") && saved.contains("coin p0"), "{saved}");
    let is_open = || run(&here, "replay a.scenario a.rs", "").1.contains("`repeat` has no effect");
    assert!(!is_open());
    let falling = design.replace("rounds: u64", "rounds: i64").replace("+= 1", "-= 1");
    std::fs::write(here.join("a.rs"), falling).expect("the folder is writable");
    assert!(is_open());
}

/// Each design with the words that its report has, and those that it lacks.
#[test]
#[ignore = "slow"]
fn a_report_shows_the_step_that_is_the_bug() {
    let here = Path::new(ROOT).join("testdata/reports");
    for (line, present, absent) in [
        (
            "equal_to_itself.rs -n 1",
            "`p0.term as u8 as u32 == p0.term` is false: 0 != 256",
            "left out",
        ),
        (
            "helper_has_same_name.rs -n 1",
            "`p0.applied + 1 <= p0.length + 1` is false: 4 > 2",
            "`last",
        ),
        ("latch.rs", "`old` is Held(\"a\", 1)", "p0"),
        ("lost_count.rs -n 1", "count: 2", "left out"),
        ("paused_copy.rs -n 1", "paused: true ← request true", "left out"),
        ("two_fields_suffice.rs -n 1", "leads: true, has_lease: true ← request", "left out"),
    ] {
        let (code, text) = run(&here, &format!("check {line} --phases 9"), "");
        assert!(code == Some(1) && text.contains(present) && !text.contains(absent), "{text}");
    }

    let (_, text) = run(&here, "check stale_nack.rs -n 2 --phases 11", "");
    assert!(text.contains("links: {p0: [Nack(0)]} again"), "{text}");
    assert_eq!(text.matches("← Append { after: 1, up_to: 1 } from p0").count(), 2, "{text}");
}

#[test]
#[ignore = "slow"]
fn a_search_that_its_budget_has_ended_says_so() {
    let here = Path::new(ROOT).join("testdata/reports");
    let (code, text) =
        run(&here, "check last_voting -n 3 --time-limit 2s --no-liveness --details", "");
    let last = text.trim_end().lines().last().unwrap_or_default();
    assert!(code == Some(0) && last.starts_with("no violation found, checked for n = 3"), "{text}");
}

#[test]
#[ignore = "slow"]
fn a_violated_premise_says_that_the_history_is_linearizable() {
    let here = folder("truthful-premise");
    let wrong = source("testdata/objects/server.rs")
        .replace("kinds/", &format!("{ROOT}/testdata/objects/kinds/"))
        .replace("positions.get(&call).copied()", "positions.get(&call).map(|k| k + 1)");
    std::fs::write(here.join("a.rs"), wrong).expect("the folder is writable");

    let (code, text) = run(&here, "check a.rs -n 2 --phases 4", "");
    assert!(
        code == Some(1) && text.contains("note: the history of this run is still linearizable"),
        "{text}"
    );
}
