//! The book as plain text, for `heardof manual` and for the site. `xtask` uses this file too: it
//! needs the standard library alone.
//!
//! For example, `[Recover](recovery.md)` becomes ``Recover (`heardof manual recovery`)``.

/// The table of contents, among the files of the book.
const SUMMARY: &str = "SUMMARY.md";
/// Where the files of the book are in the repository.
const DIRECTORY: [&str; 3] = ["docs", "book", "src"];
/// Paragraphs wrap at this width. Tables and code keep their lines.
const COLUMNS: usize = 80;
/// How deeply `{{#include}}` is followed, as in mdBook. A file may include itself.
const MAX_INCLUDE_DEPTH: usize = 10;
const FENCE: &str = "```";

/// The name and the content of each file of the book.
#[derive(Clone, Copy)]
pub struct Book<'a>(pub &'a [(&'a str, &'a str)]);

/// A line of the table of contents.
pub enum Contents<'a> {
    Part(&'a str),
    Page { name: &'a str, title: &'a str, is_nested: bool },
}

/// A page in plain text.
pub struct Page<'a> {
    pub name: &'a str,
    /// The first one has the title of the page.
    pub sections: Vec<Section>,
}

/// A heading, with the text up to the next heading of any level.
pub struct Section {
    pub level: usize,
    pub title: String,
    pub text: String,
}

impl<'a> Book<'a> {
    pub fn contents(self) -> impl Iterator<Item = Contents<'a>> {
        // The first line is the title of the table itself.
        self.file(SUMMARY).unwrap_or_default().lines().skip(1).filter_map(|line| {
            if let Some(title) = line.strip_prefix("# ") {
                return Some(Contents::Part(title));
            }

            let (title, target) = line.split_once('[')?.1.split_once("](")?;
            let name = target.strip_suffix(".md)")?;
            Some(Contents::Page { name, title, is_nested: line.starts_with(' ') })
        })
    }

    /// The pages, in the order of the table of contents.
    pub fn pages(self) -> impl Iterator<Item = Page<'a>> {
        self.contents().filter_map(move |line| match line {
            Contents::Page { name, .. } => self.page(name),
            Contents::Part(_) => None,
        })
    }

    pub fn page(self, name: &'a str) -> Option<Page<'a>> {
        let markdown = self.with_includes(self.file(&format!("{name}.md"))?, MAX_INCLUDE_DEPTH);

        let mut writer = Writer::new(name);
        markdown.lines().for_each(|line| writer.add_line(line));
        Some(Page { name, sections: writer.finish() })
    }

    fn file(self, name: &str) -> Option<&'a str> {
        self.0.iter().find(|(file, _)| *file == name).map(|(_, content)| *content)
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
pub fn joined(sections: &[Section]) -> String {
    let written = sections.iter().map(|Section { level, title, text }| {
        format!("{} {title}\n\n{text}", "#".repeat(*level)).trim_end().to_string() + "\n"
    });
    Vec::from_iter(written).join("\n")
}

/// Converts the lines of one page.
struct Writer<'a> {
    page: &'a str,
    sections: Vec<Section>,
    /// The text since the last heading.
    text: String,
    /// The lines of the unfinished paragraph or list item. A link may span them.
    paragraph: String,
    block: Block,
}

#[derive(Clone, Copy, PartialEq)]
enum Block {
    Prose,
    Comment,
    Rust,
    OtherCode,
}

impl<'a> Writer<'a> {
    fn new(page: &'a str) -> Writer<'a> {
        let text = String::new();
        Writer { page, sections: vec![], text, paragraph: String::new(), block: Block::Prose }
    }

    fn add_line(&mut self, line: &str) {
        let trimmed = line.trim();
        match self.block {
            Block::Prose => self.add_prose(line),
            Block::Comment if trimmed.ends_with("-->") => self.block = Block::Prose,
            Block::Comment => {}
            // rustdoc and mdBook hide these lines.
            Block::Rust if trimmed == "#" || trimmed.starts_with("# ") => {}
            Block::Rust | Block::OtherCode => {
                self.write(line);
                if trimmed == FENCE {
                    self.block = Block::Prose;
                }
            }
        }
    }

    fn add_prose(&mut self, line: &str) {
        let trimmed = line.trim();

        if let Some((indent, info)) = line.split_once(FENCE).filter(|_| trimmed.starts_with(FENCE))
        {
            // The words after the language are for the tests of the book.
            let language = info.split([' ', ',']).next().unwrap_or_default();
            self.write(&format!("{indent}{FENCE}{language}"));
            self.block = if language == "rust" { Block::Rust } else { Block::OtherCode };
        } else if let Some((level, title)) = heading(line) {
            self.end_section();
            self.sections.push(Section { level, title: title.into(), text: String::new() });
        } else if trimmed.starts_with("<!--") {
            self.block = Block::Comment;
            self.add_line(line);
        } else if trimmed.is_empty() || trimmed.starts_with('|') {
            self.write(&with_plain_links(line, self.page).replace("\\|", "|"));
        } else if self.paragraph.is_empty() || marker_width(trimmed) > 0 {
            self.end_paragraph();
            self.paragraph = line.into();
        } else {
            self.paragraph += &format!(" {trimmed}");
        }
    }

    fn write(&mut self, line: &str) {
        self.end_paragraph();
        self.text += line;
        self.text.push('\n');
    }

    fn end_paragraph(&mut self) {
        let paragraph = std::mem::take(&mut self.paragraph);
        if !paragraph.is_empty() {
            self.text += &wrapped(&with_plain_links(&paragraph, self.page));
        }
    }

    fn end_section(&mut self) {
        self.end_paragraph();
        if let Some(section) = self.sections.last_mut() {
            section.text = std::mem::take(&mut self.text).trim_matches('\n').into();
        }
    }

    fn finish(mut self) -> Vec<Section> {
        self.end_section();
        self.sections
    }
}

/// The level and the title.
fn heading(line: &str) -> Option<(usize, &str)> {
    let (marks, title) = line.split_once(' ')?;
    let is_heading = !marks.is_empty() && marks.chars().all(|mark| mark == '#');
    is_heading.then_some((marks.len(), title.trim()))
}

/// The width of the `- ` or `12. ` that begins a list item, or 0.
fn marker_width(line: &str) -> usize {
    let marker = line.split_once(' ').map_or("", |(marker, _)| marker);
    let is_number = marker.strip_suffix('.').is_some_and(|digits| digits.parse::<u8>().is_ok());
    if is_number || marker == "-" || marker == "*" { marker.len() + 1 } else { 0 }
}

/// A paragraph or a list item, in lines of at most [`COLUMNS`]. Inline code stays on one line, so
/// that a command can be copied.
fn wrapped(paragraph: &str) -> String {
    let item = paragraph.trim_start();
    let indent = paragraph.len() - item.len() + marker_width(item);
    let (start, words) = paragraph.split_at(indent);

    let mut is_code = false;
    let words = words.split(|character| {
        is_code ^= character == '`';
        character == ' ' && !is_code
    });

    let mut text = String::from(start);
    let mut column = indent;
    for word in words.filter(|word| !word.is_empty()) {
        let width = word.chars().count();
        if column > indent && column + 1 + width > COLUMNS {
            text += &format!("\n{:indent$}", "");
            column = indent;
        } else if column > indent {
            text.push(' ');
            column += 1;
        }
        text += word;
        column += width;
    }
    text + "\n"
}

/// Replaces each link outside of inline code by its label and the way to its target.
fn with_plain_links(markdown: &str, page: &str) -> String {
    let mut text = String::new();
    let mut label_start = None;
    let mut is_code = false;
    let mut rest = markdown;

    while let Some(character) = rest.chars().next() {
        let link = rest.strip_prefix("](").and_then(|rest| rest.split_once(')'));
        if let (Some(start), Some((target, after)), false) = (label_start, link, is_code) {
            if text[..start].ends_with('!') {
                text.replace_range(start - 1..=start, "[Picture: ");
                text.push(']');
            } else {
                text.remove(start);
                text += &format!(" ({})", destination(target, page));
            }
            label_start = None;
            rest = after;
            continue;
        }

        match character {
            '`' => is_code = !is_code,
            '[' if !is_code => label_start = Some(text.len()),
            _ => {}
        }
        text.push(character);
        rest = &rest[character.len_utf8()..];
    }
    text
}

/// The command that prints the target of a link, or its path in the repository, or its URL.
fn destination(target: &str, page: &str) -> String {
    let (file, anchor) = target.split_at(target.find('#').unwrap_or(target.len()));
    let outside = file.trim_start_matches("../");
    let levels_up = (file.len() - outside.len()) / "../".len();

    match file.strip_suffix(".md") {
        _ if target.contains("://") => target.into(),
        _ if file.is_empty() => format!("`heardof manual {page}{anchor}`"),
        Some(name) if levels_up == 0 => format!("`heardof manual {name}{anchor}`"),
        _ => {
            let parents = &DIRECTORY[..DIRECTORY.len().saturating_sub(levels_up)];
            format!("{} in Heardof's sources", [parents, &[outside]].concat().join("/"))
        }
    }
}
