//! The book as plain text, for `heardof manual` and for the site. `xtask` uses this file too, so it
//! uses nothing else of its crate.
//!
//! For example, `[Recover](recovery.md)` becomes ``Recover (`heardof manual recovery`)``.

use pulldown_cmark::{CodeBlockKind, Event, Options, Parser, Tag, TagEnd};
use std::ops::Range;
use textwrap::{WordSeparator, WordSplitter, WrapAlgorithm};

/// The table of contents, among the files of the book.
const SUMMARY: &str = "SUMMARY.md";
/// The page that repeats `--help`.
pub(crate) const COMMAND_LINE: &str = "command-line";
/// Where the files of the book are in the repository.
const DIRECTORY: [&str; 3] = ["docs", "book", "src"];
/// Paragraphs wrap at this width. Tables and code keep their lines.
const COLUMNS: usize = 80;
/// How deeply `{{#include}}` is followed, as in mdBook. A file may include itself.
const MAX_INCLUDE_DEPTH: usize = 10;
const FENCE: &str = "```";
/// Stands for a space in inline code while a paragraph wraps, so that a command can be copied.
const NO_BREAK_SPACE: &str = "\u{a0}";

/// The book, or a selection of it.
#[derive(Clone, Copy)]
pub(crate) struct Book<'a> {
    /// The name and the content of each file.
    pub files: &'a [(&'a str, &'a str)],
    /// The titles of the parts and the names of the pages that are left out.
    pub omitted: &'a [&'a str],
}

/// A line of the table of contents.
pub(crate) enum Contents<'a> {
    Part(&'a str),
    Page { name: &'a str, title: &'a str, is_nested: bool },
}

/// A page in plain text.
pub(crate) struct Page<'a> {
    pub name: &'a str,
    /// The first one has the title of the page.
    pub sections: Vec<Section>,
}

/// A heading, with the text up to the next heading of any level.
pub(crate) struct Section {
    pub level: usize,
    pub title: String,
    pub text: String,
}

impl<'a> Book<'a> {
    pub(crate) fn contents(self) -> impl Iterator<Item = Contents<'a>> {
        self.summary().filter(|(_, is_omitted)| !is_omitted).map(|(line, _)| line)
    }

    /// Whether the book has this page, and the selection lacks it.
    pub(crate) fn omits(self, page: &str) -> bool {
        self.summary().any(|(line, is_omitted)| {
            is_omitted && matches!(line, Contents::Page { name, .. } if name == page)
        })
    }

    /// The whole table of contents, and whether each line is left out.
    fn summary(self) -> impl Iterator<Item = (Contents<'a>, bool)> {
        let mut is_part_omitted = false;

        // The first line is the title of the table itself.
        self.file(SUMMARY).unwrap_or_default().lines().skip(1).filter_map(move |line| {
            if let Some(title) = line.strip_prefix("# ") {
                is_part_omitted = self.omitted.contains(&title);
                return Some((Contents::Part(title), is_part_omitted));
            }

            let (title, target) = line.split_once('[')?.1.split_once("](")?;
            let name = target.strip_suffix(".md)")?;
            let page = Contents::Page { name, title, is_nested: line.starts_with(' ') };
            Some((page, is_part_omitted || self.omitted.contains(&name)))
        })
    }

    /// The pages, in the order of the table of contents.
    pub(crate) fn pages(self) -> impl Iterator<Item = Page<'a>> {
        self.contents().filter_map(move |line| match line {
            Contents::Page { name, .. } => self.page(name),
            Contents::Part(_) => None,
        })
    }

    pub(crate) fn page(self, name: &'a str) -> Option<Page<'a>> {
        let markdown = self.file(&format!("{name}.md")).filter(|_| !self.omits(name))?;
        let markdown = &self.with_includes(markdown, MAX_INCLUDE_DEPTH);

        let mut writer = Writer::new(self, name, markdown);
        for (event, range) in Parser::new_ext(markdown, Options::ENABLE_TABLES).into_offset_iter() {
            writer.add(event, range);
        }
        Some(Page { name, sections: writer.finish() })
    }

    fn file(self, name: &str) -> Option<&'a str> {
        self.files.iter().find(|(file, _)| *file == name).map(|(_, content)| *content)
    }

    /// An `{{#include}}` that names nothing stays in the text, as in mdBook. A test finds it there.
    fn with_includes(self, markdown: &str, depth: usize) -> String {
        let mut parts = markdown.split("{{#include ");
        let mut expanded = String::from(parts.next().unwrap_or_default());

        for part in parts {
            let directive = part.split_once("}}").filter(|_| depth > 0);
            match directive.and_then(|(target, rest)| Some((self.excerpt(target.trim())?, rest))) {
                Some((excerpt, rest)) => {
                    expanded += &(self.with_includes(&excerpt, depth - 1) + rest)
                }
                None => expanded += &format!("{{{{#include {part}"),
            }
        }
        expanded
    }

    /// `FILE`, `FILE:LINE`, `FILE:FIRST:LAST` with optional bounds, or `FILE:ANCHOR`.
    fn excerpt(self, target: &str) -> Option<String> {
        let (file, selection) = target.split_once(':').unwrap_or((target, ""));
        let lines = self.file(file)?.lines();

        let selected: Vec<&str> = if selection.starts_with(char::is_alphabetic) {
            let has_mark = |line: &str, mark| line.contains(mark) && line.ends_with(selection);
            let mut lines = lines.skip_while(|line| !has_mark(line, "ANCHOR: "));
            lines.next()?;
            let inside = lines.take_while(|line| !has_mark(line, "ANCHOR_END: "));
            inside.filter(|line| !line.contains("ANCHOR")).collect()
        } else {
            let (first, last) = selection.split_once(':').unwrap_or((selection, selection));
            let skipped = first.parse().unwrap_or(1usize).saturating_sub(1);
            lines.take(last.parse().unwrap_or(usize::MAX)).skip(skipped).collect()
        };
        Some(selected.join("\n"))
    }
}

/// The text of consecutive sections, with their headings.
pub(crate) fn joined(sections: &[Section]) -> String {
    let written = sections.iter().map(|Section { level, title, text }| {
        format!("{} {title}\n\n{text}", "#".repeat(*level)).trim_end().to_string() + "\n"
    });
    Vec::from_iter(written).join("\n")
}

/// Wraps at spaces alone, so that no path or flag is split.
pub(crate) fn at_spaces<'a>(columns: usize) -> textwrap::Options<'a> {
    textwrap::Options::new(columns)
        .break_words(false)
        .word_separator(WordSeparator::AsciiSpace)
        .word_splitter(WordSplitter::NoHyphenation)
        .wrap_algorithm(WrapAlgorithm::FirstFit)
}

/// Converts the events of one page.
struct Writer<'a> {
    book: Book<'a>,
    page: &'a str,
    markdown: &'a str,
    sections: Vec<Section>,
    /// The text of the unfinished heading, paragraph, row or block of code.
    pending: String,
    /// For each open list item or quotation, what its next line begins with.
    margins: Vec<String>,
    /// What follows the label of the open link.
    destination: String,
    is_rust: bool,
}

impl<'a> Writer<'a> {
    fn new(book: Book<'a>, page: &'a str, markdown: &'a str) -> Writer<'a> {
        Writer {
            book,
            page,
            markdown,
            sections: vec![],
            pending: String::new(),
            margins: vec![],
            destination: String::new(),
            is_rust: false,
        }
    }

    fn add(&mut self, event: Event<'_>, range: Range<usize>) {
        match event {
            Event::Start(tag) => self.start(tag, range),
            Event::End(tag) => self.end(tag),
            Event::Text(text) | Event::InlineHtml(text) | Event::Html(text) => {
                self.pending += &text
            }
            Event::Code(code) => {
                self.pending += &format!("`{}`", code.replace(' ', NO_BREAK_SPACE))
            }
            Event::SoftBreak | Event::HardBreak => self.pending.push(' '),
            _ => {}
        }
    }

    fn start(&mut self, tag: Tag<'_>, range: Range<usize>) {
        match tag {
            Tag::Emphasis => self.pending += "*",
            Tag::Strong => self.pending += "**",
            Tag::Link { dest_url, .. } => self.destination = self.way_to(&dest_url),
            Tag::Image { .. } => self.pending += "[Picture: ",
            Tag::TableCell => self.pending += "| ",
            Tag::Item | Tag::BlockQuote(_) => {
                self.start_block(range.start);
                let marker = self.markdown[range].split_whitespace().next().unwrap_or_default();
                self.margins.push(format!("{marker} "));
            }
            Tag::CodeBlock(kind) => {
                self.start_block(range.start);
                // The words after the language are for the tests of the book.
                let info = if let CodeBlockKind::Fenced(info) = &kind { &**info } else { "" };
                let language = info.split([' ', ',']).next().unwrap_or_default();
                self.is_rust = language == "rust";
                self.pending = format!("{FENCE}{language}\n");
            }
            Tag::Paragraph | Tag::Heading { .. } | Tag::Table(_) | Tag::HtmlBlock => {
                self.start_block(range.start);
            }
            _ => {}
        }
    }

    fn end(&mut self, tag: TagEnd) {
        match tag {
            TagEnd::Emphasis => self.pending += "*",
            TagEnd::Strong => self.pending += "**",
            TagEnd::Link => self.pending += &format!(" ({})", self.destination),
            TagEnd::Image => self.pending += "]",
            TagEnd::TableCell => self.pending += " ",
            TagEnd::TableHead | TagEnd::TableRow => {
                let row = std::mem::take(&mut self.pending);
                self.write(&format!("{row}|"));
                if tag == TagEnd::TableHead {
                    self.write(&format!("|{}|", "-".repeat(row.chars().count() - 1)));
                }
            }
            TagEnd::Heading(level) => {
                let title = std::mem::take(&mut self.pending).replace(NO_BREAK_SPACE, " ");
                self.sections.push(Section { level: level as usize, title, text: String::new() });
            }
            TagEnd::CodeBlock => {
                let (code, is_rust) = (std::mem::take(&mut self.pending) + FENCE, self.is_rust);
                // rustdoc and mdBook hide these lines.
                let is_hidden = |line: &str| is_rust && line.trim().split(' ').next() == Some("#");
                code.lines().filter(|line| !is_hidden(line)).for_each(|line| self.write(line));
            }
            TagEnd::HtmlBlock if self.pending.trim_start().starts_with("<!--") => {
                self.pending.clear()
            }
            TagEnd::Paragraph | TagEnd::HtmlBlock => self.end_paragraph(),
            TagEnd::Item | TagEnd::BlockQuote(_) => {
                self.end_paragraph();
                self.margins.pop();
            }
            _ => {}
        }
    }

    /// A block follows an empty line where it does so in the source.
    fn start_block(&mut self, offset: usize) {
        // The text of an item in a tight list has no event at its end.
        self.end_paragraph();

        let follows_gap = self.markdown[..offset].trim_end_matches(' ').ends_with("\n\n");
        if let Some(Section { text, .. }) = self.sections.last_mut()
            && follows_gap
            && !text.ends_with("\n\n")
        {
            text.push('\n');
        }
    }

    fn end_paragraph(&mut self) {
        let paragraph = std::mem::take(&mut self.pending);
        if !paragraph.is_empty() {
            let columns = COLUMNS.saturating_sub(self.margins.concat().len());
            textwrap::wrap(&paragraph, at_spaces(columns)).iter().for_each(|line| self.write(line));
        }
    }

    fn write(&mut self, line: &str) {
        let line = self.margins.concat() + &line.replace(NO_BREAK_SPACE, " ");
        if let Some(section) = self.sections.last_mut() {
            section.text += line.trim_end();
            section.text.push('\n');
        }

        // Only the first line of an item has its marker.
        self.margins.iter_mut().for_each(|margin| *margin = " ".repeat(margin.len()));
    }

    fn finish(mut self) -> Vec<Section> {
        for section in &mut self.sections {
            section.text = section.text.trim_matches('\n').into();
        }
        self.sections
    }

    /// The command that prints the target of a link, or its path in the repository, or its URL.
    fn way_to(&self, target: &str) -> String {
        let (file, anchor) = target.split_at(target.find('#').unwrap_or(target.len()));
        let outside = file.trim_start_matches("../");
        let levels_up = (file.len() - outside.len()) / "../".len();
        let command = |words: String| format!("`heardof {words}`").replace(' ', NO_BREAK_SPACE);

        match file.strip_suffix(".md") {
            _ if target.contains("://") => target.into(),
            _ if file.is_empty() => command(format!("manual {}{anchor}", self.page)),
            Some(name) if levels_up == 0 && !self.book.omits(name) => {
                command(format!("manual {name}{anchor}"))
            }
            Some(COMMAND_LINE) => command("COMMAND --help".into()),
            _ => {
                let parents = &DIRECTORY[..DIRECTORY.len().saturating_sub(levels_up)];
                format!("{} in Heardof's sources", [parents, &[outside]].concat().join("/"))
            }
        }
    }
}
