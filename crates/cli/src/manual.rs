//! `manual`: prints and searches the book, which the program contains.
//!
//! Example: `heardof manual tls#renew-certificates` prints one section of `tls.md`.

mod search;
#[cfg(test)]
mod tests;

use crate::markdown::{self, Book, COMMAND_LINE, Contents, Page, Section};
use crate::{Failure, Verdict, args};
use std::io::{self, ErrorKind, Write};
use std::sync::OnceLock;

/// How many pages the error for an unknown one suggests.
const MAX_SUGGESTIONS: usize = 5;
/// A name is suggested if at least this share of its letters needs no edit.
const MIN_SIMILARITY: f64 = 0.6;

/// The parts and pages of the book that only the site has.
const OMITTED: &[&str] = &["Internals", "Measurements", COMMAND_LINE];

static BOOK: OnceLock<Book<'static>> = OnceLock::new();

/// Gives `manual` the result of `heardof_bundle::book!()`.
pub fn embed_book(files: &'static [(&'static str, &'static str)]) {
    BOOK.get_or_init(|| Book { files, omitted: OMITTED });
}

pub(crate) fn manual(args: &args::Manual) -> Result<Verdict, Failure> {
    let book = *BOOK.get().ok_or_else(|| {
        Failure::usage("only the program `heardof` contains the manual: run `heardof manual`")
    })?;

    let text = match &args.page {
        Some(address) => lookup(book, address)?,
        None if args.search.is_empty() => index(book),
        None => {
            let query = args.search.join(" ");
            let Some(report) = search::report(book, &query) else {
                eprintln!("the manual has none of these words: {query}");
                return Ok(Verdict::Violated);
            };
            report
        }
    };

    match io::stdout().write_all(text.as_bytes()) {
        // A closed pipe is no error: its reader, such as `head`, has read enough.
        Err(error) if error.kind() != ErrorKind::BrokenPipe => {
            Err(Failure::usage(format!("cannot write to standard output: {error}")))
        }
        _ => Ok(Verdict::Holds),
    }
}

fn index(book: Book) -> String {
    let mut text = String::from(
        "`heardof manual PAGE` prints a page, and `heardof manual PAGE#SECTION` a part of it.\n\
         `heardof manual --search WORDS` finds sections.\n\n",
    );

    for line in book.contents() {
        text += &match line {
            Contents::Part(title) => format!("\n{title}\n"),
            Contents::Page { name, title, is_nested: false } => format!("  {name:<22} {title}\n"),
            Contents::Page { name, title, is_nested: true } => format!("    {name:<20} {title}\n"),
        };
    }
    text
}

/// The text at `PAGE` or `PAGE#SECTION`. The name of the page's file is accepted too.
fn lookup(book: Book, address: &str) -> Result<String, Failure> {
    let address = address.to_lowercase();
    let (file, wanted) = address.split_once('#').unwrap_or((&address, ""));
    let name = file.trim_end_matches(".md").trim_end_matches(".html");

    let page = book.page(name).ok_or_else(|| unknown_page(book, name))?;
    if wanted.is_empty() {
        return Ok(markdown::joined(&page.sections));
    }

    let start = page.sections.iter().position(|section| anchor(&section.title) == anchor(wanted));
    let rest = &page.sections[start.ok_or_else(|| unknown_section(&page, wanted))?..];
    let subsections = rest[1..].iter().take_while(|section| section.level > rest[0].level).count();
    Ok(markdown::joined(&rest[..=subsections]))
}

/// The name of a section in a link, as mdBook and GitHub form it.
fn anchor(title: &str) -> String {
    let title = title.to_lowercase().replace(' ', "-");
    title.chars().filter(|c| c.is_alphanumeric() || matches!(c, '-' | '_')).collect()
}

/// The command that prints a section.
fn command(page: &Page, section: &Section) -> String {
    match section.level {
        1 => format!("heardof manual {}", page.name),
        _ => format!("heardof manual {}#{}", page.name, anchor(&section.title)),
    }
}

fn unknown_page(book: Book, wanted: &str) -> Failure {
    if book.omits(wanted) {
        let instead = match wanted {
            COMMAND_LINE => "`heardof COMMAND --help` prints the same".into(),
            _ => {
                format!("it is on the site, and in docs/book/src/{wanted}.md of Heardof's sources")
            }
        };
        return Failure::usage(format!("the manual leaves out the page `{wanted}`; {instead}"));
    }

    let similarity = |word: &str| strsim::normalized_damerau_levenshtein(wanted, word);
    let mut near = vec![];
    for line in book.contents() {
        let Contents::Page { name, title, .. } = line else { continue };
        let title = anchor(title);
        let words = [name, &title].into_iter().chain(name.split('-')).chain(title.split('-'));
        near.push((words.map(similarity).fold(0.0, f64::max), name));
    }

    near.retain(|(similarity, _)| *similarity >= MIN_SIMILARITY);
    near.sort_by(|a, b| b.0.total_cmp(&a.0));
    let names = Vec::from_iter(near.iter().take(MAX_SUGGESTIONS).map(|(_, name)| *name));

    let hint = match &names[..] {
        [] => String::new(),
        names => format!("; did you mean {}?", names.join(", ")),
    };
    Failure::usage(format!(
        "the manual has no page `{wanted}`{hint}\n`heardof manual` lists the pages, and `heardof \
         manual --search WORDS` searches them"
    ))
}

fn unknown_section(page: &Page, wanted: &str) -> Failure {
    let commands = page.sections.iter().map(|section| format!("\n  {}", command(page, section)));
    Failure::usage(format!(
        "the page `{}` has no section `{wanted}`; expected one of:{}",
        page.name,
        String::from_iter(commands)
    ))
}
