//! `manual --search`: finds the sections that contain the most of some words.
//!
//! For example, "expired certificates" finds a section that says "a certificate expires".

use super::command;
use crate::markdown::{Book, Page, Section};
use std::cmp::Reverse;
use std::collections::BTreeSet;

/// How many sections a search shows.
pub(super) const MAX_RESULTS: usize = 10;
/// How many lines of each it quotes.
const EXCERPT_LINES: usize = 2;
/// A longer line, such as a row of a table, is cut.
pub(super) const MAX_EXCERPT_COLUMNS: usize = 200;
/// A word loses its ending only if this many letters remain.
const MIN_STEM_LETTERS: usize = 4;

/// The sections that have the most words of `query`, the best first. `None` if no word occurs.
pub(super) fn report(book: Book, query: &str) -> Option<String> {
    let query = Query::new(query);
    let pages = Vec::from_iter(book.pages());
    let sections = pages.iter().flat_map(|page| page.sections.iter().map(move |it| (page, it)));
    let mut hits = Vec::from_iter(sections.map(|(page, section)| query.judge(page, section)));

    let most = hits.iter().map(|hit| hit.words).max().filter(|most| *most > 0)?;
    hits.retain(|hit| hit.words == most);
    hits.sort_by_key(|hit| Reverse(hit.relevance));

    let mut paragraphs = vec![];
    if most < query.stems.len() {
        paragraphs.push(format!("No section has all the words. These have {most} of them.\n"));
    }
    let shown = hits.iter().take(MAX_RESULTS);
    paragraphs.extend(shown.map(|hit| format!("{}\n{}", hit.command, hit.excerpt)));
    if hits.len() > MAX_RESULTS {
        let hidden = hits.len() - MAX_RESULTS;
        paragraphs.push(format!("Not shown: {hidden} more. Add a word to narrow the search.\n"));
    }
    Some(paragraphs.join("\n"))
}

struct Query {
    /// The words in their order, in lower case.
    phrase: String,
    stems: BTreeSet<String>,
}

struct Hit {
    command: String,
    /// How many words of the query the section has.
    words: usize,
    relevance: Relevance,
    excerpt: String,
}

/// The first field that differs decides the order.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct Relevance {
    words_in_heading: usize,
    has_phrase: bool,
    words_in_excerpt: usize,
    occurrences: usize,
}

impl Query {
    fn new(query: &str) -> Query {
        let phrase = on_one_line(query);
        let words = phrase.split(' ').map(|word| word.trim_matches(is_punctuation));
        let stems = words.filter(|word| !word.is_empty()).map(|word| stem(word).into()).collect();
        Query { phrase, stems }
    }

    fn judge(&self, page: &Page, section: &Section) -> Hit {
        let text = on_one_line(&format!("{} {}", section.title, section.text));
        let excerpt = self.excerpt(&section.text);
        let relevance = Relevance {
            words_in_heading: self.words_in(&section.title),
            has_phrase: text.contains(&self.phrase),
            words_in_excerpt: self.words_in(&excerpt.join(" ")),
            occurrences: self.stems.iter().map(|stem| occurrences(stem, &text)).sum(),
        };

        Hit {
            command: command(page, section),
            words: self.words_in(&text),
            relevance,
            excerpt: excerpt.into_iter().map(quoted).collect(),
        }
    }

    fn words_in(&self, text: &str) -> usize {
        let text = text.to_lowercase();
        self.stems.iter().filter(|stem| occurrences(stem, &text) > 0).count()
    }

    /// The first of the runs of lines that have the most words, and begin with the most.
    fn excerpt<'a>(&self, text: &'a str) -> Vec<&'a str> {
        let lines = Vec::from_iter(text.lines().map(str::trim));
        let runs = (0..lines.len()).map(|start| {
            let run = lines[start..].iter().copied().take(EXCERPT_LINES);
            Vec::from_iter(run.take_while(|line| !line.is_empty()))
        });

        let words = |run: &[&str]| (self.words_in(&run.join(" ")), self.words_in(run[0]));
        runs.filter(|run| !run.is_empty()).min_by_key(|run| Reverse(words(run))).unwrap_or_default()
    }
}

/// In lower case, with one space between words.
fn on_one_line(text: &str) -> String {
    Vec::from_iter(text.split_whitespace()).join(" ").to_lowercase()
}

/// A flag keeps its dashes.
fn is_punctuation(character: char) -> bool {
    !character.is_alphanumeric() && character != '-'
}

/// What the inflected forms of an English word have in common.
fn stem(word: &str) -> &str {
    let endings = ["ies", "ied", "ing", "es", "ed", "s", "e", "y"];
    let mut stems = endings.iter().filter_map(|ending| word.strip_suffix(ending));
    stems.find(|stem| stem.len() >= MIN_STEM_LETTERS).unwrap_or(word)
}

/// How many words of `text` begin with `stem`. So "lock" is not found in "clock".
fn occurrences(stem: &str, text: &str) -> usize {
    let starts = text.match_indices(stem).map(|(start, _)| start);
    starts.filter(|start| !text[..*start].ends_with(char::is_alphanumeric)).count()
}

fn quoted(line: &str) -> String {
    match line.char_indices().nth(MAX_EXCERPT_COLUMNS) {
        Some((end, _)) => format!("    {} ..\n", &line[..end]),
        None => format!("    {line}\n"),
    }
}
