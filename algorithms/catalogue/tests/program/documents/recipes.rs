//! The recipes of the book hold, fail with a typical mistake, and are named by errors.
//!
//! A block `` ```text recipe-lease `` of the page is a part of `examples/recipes/lease.rs`.

use super::markdown::{blocks, root};
use crate::files::{folder, run};
use std::fs;

const PAGE: &str = "docs/book/src/recipes.md";
const LOOPS: &str = "loops-and-collections";

/// Each recipe, with a text in it and a replacement that violates its claim.
const MISTAKES: [(&str, &str, &str); 4] = [
    ("fifo", "sent.get(p.delivered.len())", "sent.last()"),
    ("lease", "2 * LEASE_TICKS", "LEASE_TICKS"),
    ("choices", "p.on_first && p.on_second", "p.on_first"),
    ("collections", "0..p.done.len()", "0..1"),
];

/// Edits that make a first draft of a recipe, and the section that its diagnostic names.
const DRAFTS: [(&str, &str, &str, &str); 5] = [
    ("fifo", "sent: Vec<u8>", "sent: VecDeque<u8>", "a-fifo-channel"),
    (
        "choices",
        "ctx.choose_from(&Set::from([0, 1])) == Some(1)",
        "ctx.coin()",
        "independent-random-choices",
    ),
    ("collections", "for _ in 0..p.done.len()", "while true", LOOPS),
    ("collections", "queues: BTreeMap", "queues: HashMap", LOOPS),
    ("collections", "= p.queues.get_mut(&sender)", "= p.queues.get_mut(&sender).or(None)", LOOPS),
];

fn source(name: &str) -> String {
    fs::read_to_string(root().join(format!("examples/recipes/{name}.rs"))).expect("it is there")
}

/// Runs the command in the first comment of a recipe on this text.
fn check(test: &str, name: &str, text: &str, options: &str) -> (Option<i32>, String) {
    let directory = folder(test);
    fs::write(directory.join(format!("{name}.rs")), text).expect("the directory is writable");

    let command = text.lines().find_map(|line| line.strip_prefix("//! `heardof "));
    let command = command.expect("it has a command").trim_end_matches('`');
    run(&directory, &format!("{command} {options}"), "")
}

#[test]
#[ignore = "slow"]
fn each_recipe_compiles_holds_and_notices_a_mistake() {
    for (name, right, wrong) in MISTAKES {
        let (code, output) = check("recipes", name, &source(name), "--rustc");
        assert_eq!(code, Some(0), "{output}");

        let (code, output) = check("recipes", name, &source(name).replace(right, wrong), "");
        assert_eq!(code, Some(1), "{output}");
    }
}

#[test]
fn diagnostics_name_the_recipe() {
    for (name, right, draft, section) in DRAFTS {
        let (_, output) = check("recipe_drafts", name, &source(name).replace(right, draft), "");
        assert!(output.contains(&format!(" manual recipes#{section}`")), "{draft}:\n{output}");
    }
}

#[test]
fn the_page_quotes_each_recipe() {
    let words = |text: &str| Vec::from_iter(text.split_whitespace()).join(" ");
    let blocks = blocks(PAGE);
    assert_eq!(blocks.len(), MISTAKES.len());

    for (block, (name, ..)) in blocks.iter().zip(MISTAKES) {
        assert!(block.says(&format!("recipe-{name}")), "{PAGE}:{}", block.line);
        assert!(words(&source(name)).contains(&words(&block.text().join(" "))), "{name}");
    }
}
