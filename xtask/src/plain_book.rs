//! `plain-book`: writes the book as plain text for the site, with an index in `llms.txt`.
//!
//! For example, `tutorial.txt` has what `heardof manual tutorial` prints. The index has the format
//! of <https://llmstxt.org>.

#[path = "../../crates/cli/src/markdown.rs"]
mod markdown;

use crate::Fallible;
use crate::files::write;
use fs_err as fs;
use markdown::{Book, Contents};
use std::path::Path;

/// The summary is one line, because the parser of the format reads no more.
const INDEX_HEAD: &str = "\
# Heardof

> Heardof is a language for fault-tolerant distributed algorithms, embedded in plain Rust. It comes \
with a model checker, a prover, a replicated log and a key-value store.

These files are the manual in plain text. They refer to each other by the command that prints them:
`heardof manual PAGE#SECTION` is a section of `PAGE.txt`. [llms-full.txt](llms-full.txt) has all
pages in one file.

## Start

";

/// Writes the files into `site`, and returns the number of pages.
pub(crate) fn run(root: &Path, site: &Path) -> Fallible<usize> {
    let sources = read_files(&root.join("docs/book/src"))?;
    let files = Vec::from_iter(sources.iter().map(|(name, text)| (name.as_str(), text.as_str())));
    let book = Book { files: &files, omitted: &[] };

    let mut pages = vec![];
    for page in book.pages() {
        let text = markdown::joined(&page.sections);
        write(&site.join(format!("{}.txt", page.name)), &text)?;
        pages.push(format!("$ heardof manual {}\n\n{text}", page.name));
    }

    write(&site.join("llms-full.txt"), pages.join("\n"))?;
    write(&site.join("llms.txt"), index(book))?;
    Ok(pages.len())
}

/// The name and the content of each file directly in `directory`, except for hidden ones.
fn read_files(directory: &Path) -> Fallible<Vec<(String, String)>> {
    let mut files = vec![];
    for entry in fs::read_dir(directory)? {
        let path = entry?.path();
        let name = path.file_name().unwrap_or_default().to_string_lossy().into_owned();
        if path.is_file() && !name.starts_with('.') {
            files.push((name, fs::read_to_string(&path)?));
        }
    }
    Ok(files)
}

fn index(book: Book) -> String {
    let lines = book.contents().map(|line| match line {
        Contents::Part(title) => format!("\n## {title}\n\n"),
        Contents::Page { name, title, is_nested } => {
            format!("{}- [{title}]({name}.txt)\n", if is_nested { "  " } else { "" })
        }
    });
    INDEX_HEAD.to_string() + &String::from_iter(lines)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_index_links_every_page_and_the_whole_text() {
        let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("..");
        let site = std::env::temp_dir().join(format!("heardof-plain-book-{}", std::process::id()));
        let pages = run(&root, &site).unwrap();
        let read = |file: &str| fs::read_to_string(site.join(file)).expect(file);

        let index = read("llms.txt");
        let whole = read("llms-full.txt");
        let links = index.split("](").skip(1).filter_map(|rest| rest.split(')').next());
        assert_eq!(links.filter(|file| whole.contains(&read(file))).count(), pages + 1);
        assert!(index.contains("\n- [Tutorial](tutorial.txt)\n"), "{index}");
        assert_eq!(index.matches("\n> ").count(), 1, "{index}");
        assert!(read("introduction.txt").contains("`heardof manual install`"));

        fs::remove_dir_all(&site).unwrap();
    }
}
