//! The pages in a real browser: headless Chromium, where there is one.

use super::*;
use crate::page::tell::tests::{that, wrong};
use heardof_algorithms::published::BenOrTwoVotes;
use heardof_test_support::{Tool, require};
use std::process::Command;

/// Only root needs to do without a sandbox, and only root may.
#[cfg(unix)]
fn is_root() -> bool {
    std::fs::metadata("/proc/self").is_ok_and(|own| std::os::unix::fs::MetadataExt::uid(&own) == 0)
}
#[cfg(not(unix))]
fn is_root() -> bool {
    false
}

/// The document as the browser has it once the script has run, of the page at `#place`; `None`
/// without a browser.
fn shown(page: &Page, place: &str) -> Option<String> {
    let browser = require(Tool::Chromium)?;
    // Beside this program: a browser that is kept in a box may not see temporary folders.
    let folder = std::env::current_exe()
        .expect("this test")
        .with_extension(format!("page-{}", std::process::id()));
    std::fs::create_dir_all(&folder).expect("where this test was written");
    let file = folder.join("page.html");
    std::fs::write(&file, page.text()).expect("the folder was created");
    let mut command = Command::new(browser);
    command.args([
        "--headless",
        "--disable-gpu",
        "--no-first-run",
        "--disable-background-networking",
        "--disable-component-update",
    ]);
    command
        .args(["--disable-sync", "--timeout=30000", "--dump-dom"])
        .args(is_root().then_some("--no-sandbox"));
    command
        .arg(format!("--user-data-dir={}", folder.join("profile").display()))
        .arg(format!("file://{}#{place}", file.display()));
    let output = command.output().expect("it said its version");
    // Only a courtesy: the browser may still be tidying up there.
    let _ = std::fs::remove_dir_all(&folder);
    assert!(output.status.success(), "{command:?}: {}", String::from_utf8_lossy(&output.stderr));
    Some(String::from_utf8(output.stdout).expect("a document is UTF-8"))
}

#[test]
#[ignore = "slow"]
fn the_diagram_has_an_arrow_for_each_message_heard_and_a_chosen_round_stands_out() {
    let runs = vec![two(3), that(wrong::<BenOrTwoVotes>(3), "agreement")];
    let heard: usize = runs.iter().map(Run::heard).sum();
    let Some(document) = shown(&page(runs), "s1.3") else { return };
    assert_eq!(document.matches("<path class=\"h to").count(), heard, "{document}");
    // What only the script writes: the keys of each story, and the round asked for, in picture and
    // table.
    assert_eq!(document.matches("<p class=\"keys\">").count(), 2, "{document}");
    assert_eq!(document.matches("class=\"story chosen\"").count(), 1, "{document}");
    assert_eq!(
        (
            document.matches("class=\"round on\"").count(),
            document.matches("class=\"round later\"").count()
        ),
        (1, 1),
        "{document}"
    );
    assert!(document.contains("<tr data-round=\"3\" class=\"on\">"), "{document}");
}
