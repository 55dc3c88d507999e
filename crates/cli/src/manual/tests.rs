//! The plain text, the addresses and the search, on small books.

use super::search::{self, MAX_EXCERPT_COLUMNS, MAX_RESULTS};
use super::{MAX_SUGGESTIONS, OMITTED, index, lookup};
use crate::markdown::Book;

const fn book<'a>(files: &'a [(&'a str, &'a str)]) -> Book<'a> {
    Book { files, omitted: OMITTED }
}

const BOOK: Book = book(&[
    (
        "SUMMARY.md",
        "# Summary\n\n# Operate\n\n- [Recover](recovery.md)\n  - [Renew keys](store-tls.md)\n\
         - [Flags](command-line.md)\n\n# Measurements\n\n- [Checker](speed.md)\n",
    ),
    (
        "recovery.md",
        "# Recover\n\nA clock, or a certificate.\n\n## A lost `majority`\n\nStop.\n\n### Then\n\n\
         Start.\n\n## Locks\n\nA lock\nexpires.\n",
    ),
    ("speed.md", "# Checker\n\nA certificate takes a second.\n"),
    ("store-tls.md", "# Renew\n\nA certificate expires.\n\n## Certificates\n\nCopy them.\n"),
]);

/// The plain text of a page with this text below its title.
fn plain(markdown: &str) -> String {
    let page = format!("# Title\n\n{markdown}\n");
    let files = [
        ("here.md", page.as_str()),
        BOOK.files[0],
        ("part.txt", "a\n// ANCHOR: middle\nb\n// ANCHOR_END: middle\nc\n"),
        ("again.txt", "x{{#include again.txt}}"),
    ];

    let text = lookup(book(&files), "here").unwrap();
    text.trim_start_matches("# Title\n\n").trim_end().into()
}

fn found(query: &str) -> String {
    let report = search::report(BOOK, query).unwrap_or_default();
    Vec::from_iter(report.lines().filter_map(|line| line.strip_prefix("heardof manual "))).join(" ")
}

#[test]
fn markdown_becomes_plain_text() {
    for (markdown, expected) in [
        ("[A\nlabel](tls.md).", "A label (`heardof manual tls`)."),
        ("[`s[i]`](tls.md#limits)", "`s[i]` (`heardof manual tls#limits`)"),
        ("[1] and [φ](#top)", "[1] and φ (`heardof manual here#top`)"),
        ("[a](../../reasons/b.md#c)", "a (docs/reasons/b.md in Heardof's sources)"),
        ("[a](../../../site)", "a (site in Heardof's sources)"),
        ("[a](https://example.org/b.md)", "a (https://example.org/b.md)"),
        ("![A round](img/round.svg)", "[Picture: A round]"),
        ("`f[k](x)`", "`f[k](x)`"),
        (
            "| a | b |\n|--|--|\n| `\\|q\\|` | [a](tls.md) |",
            "| a | b |\n|-------|\n| `|q|` | a (`heardof manual tls`) |",
        ),
        ("[a](speed.md#b)", "a (docs/book/src/speed.md in Heardof's sources)"),
        ("[a](command-line.md#prove)", "a (`heardof COMMAND --help`)"),
        (
            "1. **a**\n\n   ```sh\n   b\n   ```\n\n2. c",
            "1. **a**\n\n   ```sh\n   b\n   ```\n\n2. c",
        ),
        ("<!-- a\nb -->\nc", "c"),
        ("- a\n  b\n  - c\n1. d", "- a b\n  - c\n1. d"),
        ("```rust,no_run\n# use a;\n#\n#[b]\n```", "```rust\n#[b]\n```"),
        ("```sh exit-1\n# [a](b.md)\nc\n```", "```sh\n# [a](b.md)\nc\n```"),
        ("{{#include part.txt:middle}}", "b"),
        ("{{#include part.txt:5}} {{#include part.txt::1}}", "c a"),
        ("{{#include part.txt}}", "a // ANCHOR: middle b // ANCHOR_END: middle c"),
        ("{{#include part.txt:end}}", "{{#include part.txt:end}}"),
        ("{{#include again.txt}}", "xxxxxxxxxx{{#include again.txt}}"),
    ] {
        assert_eq!(plain(markdown), expected, "{markdown}");
    }
}

#[test]
fn a_list_item_wraps_outside_of_code() {
    let word = "x".repeat(76);
    assert_eq!(plain(&format!("- {word} a b")), format!("- {word} a\n  b"));
    assert_eq!(plain(&format!("1. {word} `a b`")), format!("1. {word}\n   `a b`"));
}

#[test]
fn an_address_selects_a_section_with_its_subsections() {
    let majority = "## A lost `majority`\n\nStop.\n\n### Then\n\nStart.\n";
    for (address, expected) in [
        ("recovery#a-lost-majority", majority),
        ("Recovery.md#A lost majority", majority),
        ("recovery.html#then", "### Then\n\nStart.\n"),
    ] {
        assert_eq!(lookup(BOOK, address).unwrap(), expected, "{address}");
    }
}

#[test]
fn an_unknown_address_gets_suggestions() {
    for (address, expected) in [
        ("recvoery", "did you mean recovery?"),
        ("tls", "did you mean store-tls?"),
        ("key", "did you mean store-tls?"),
        ("speed", "leaves out the page `speed`; it is on the site"),
        ("command-line#prove", "`heardof COMMAND --help` prints the same"),
        ("zzz", "no page `zzz`\n`heardof manual` lists"),
        ("recovery#lock", "\n  heardof manual recovery#locks"),
    ] {
        let error = lookup(BOOK, address).unwrap_err().to_string();
        assert!(error.contains(expected), "{address}: {error}");
    }

    let summary = "- [Store](store.md)\n".repeat(2 * MAX_SUGGESTIONS);
    let error = lookup(book(&[("SUMMARY.md", &summary)]), "stor").unwrap_err().to_string();
    assert_eq!(error.matches("store").count(), MAX_SUGGESTIONS);
}

#[test]
fn the_index_has_the_parts_and_their_pages() {
    let pages =
        "\nOperate\n  recovery               Recover\n    store-tls            Renew keys\n";
    assert!(index(BOOK).ends_with(pages), "{}", index(BOOK));
}

#[test]
fn a_search_finds_the_best_sections() {
    for (query, expected) in [
        ("Expired certificates", "store-tls"),
        ("certificate", "store-tls#certificates recovery store-tls"),
        ("`lock`:", "recovery#locks"),
        ("majority zzz", "recovery#a-lost-majority"),
        ("zzz", ""),
        ("?", ""),
    ] {
        assert_eq!(found(query), expected, "{query}");
    }

    let partial = "No section has all the words. These have 2 of them.\n\n\
                   heardof manual recovery#locks\n    A lock expires.\n";
    assert_eq!(search::report(BOOK, "lock expired zzz").unwrap(), partial);
}

#[test]
fn a_search_limits_its_output() {
    let row = "|".repeat(MAX_EXCERPT_COLUMNS);
    let page = format!("## Word\n{row}cut\n").repeat(MAX_RESULTS + 1);
    let files = [("SUMMARY.md", "# Summary\n[A](a.md)"), ("a.md", page.as_str())];

    let report = search::report(book(&files), "word").unwrap();
    assert_eq!(report.matches(&format!("{row} ..\n")).count(), MAX_RESULTS);
    assert!(report.contains("Not shown: 1 more"), "{report}");
}
