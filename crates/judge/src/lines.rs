//! Finds the records among the lines of a file. A record may follow a prefix, such as a time.
//!
//! Example: `12:00:01 INFO {"op":"restart"}` is a record, and `12:00:02 INFO connected` is skipped.

use heardof_conform::repeated_key;
use heardof_drivers::json_values::Unfit;
use serde_json::{Map, Value};

/// The braces before the key of a record at which it may begin.
const MAX_PREFIX_BRACES: usize = 16;

/// A file that was recorded.
#[derive(Debug)]
pub struct File {
    name: String,
    text: String,
}

/// A line of one of the files.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub struct Line {
    /// The index of the file.
    pub file: usize,
    /// It counts from 1.
    pub number: usize,
}

/// The lines that contain no record.
#[derive(Default, Debug)]
pub struct Skipped {
    /// How many are about something else. Blank ones do not count.
    pub others: usize,
    /// The records that a crash has cut off.
    pub cut_off: Vec<Line>,
}

/// Why the files cannot be judged.
#[derive(Debug)]
pub struct Malformed {
    /// `None` if no single line is to blame.
    pub line: Option<Line>,
    /// What is wrong.
    pub problem: Problem,
}

/// What is wrong with a file.
#[derive(Debug, thiserror::Error)]
pub enum Problem {
    /// It has another encoding.
    #[error("the file is in UTF-16; save it as UTF-8")]
    Utf16,
    /// A record does not parse, and no crash explains that.
    #[error("the record is malformed: {0}")]
    Syntax(String),
    /// A record has a key that it cannot have, or lacks one.
    #[error("\"{0}\": expected {1}")]
    Key(String, String),
    /// The value of this key has another type in the model.
    #[error("\"{0}\": {1}")]
    Value(String, Unfit),
    /// The records do not fit together.
    #[error("{0}")]
    Sequence(String),
    /// The model is of a kind that cannot be judged.
    #[error("{0}")]
    Model(String),
}

pub(crate) type Record = Map<String, Value>;

impl File {
    /// Other log lines may be in any encoding, so only a record with invalid UTF-8 is an error.
    ///
    /// # Errors
    /// If it is in UTF-16 without a byte order mark.
    pub fn new(name: String, bytes: &[u8]) -> Result<File, Problem> {
        let (text, ..) = encoding_rs::UTF_8.decode(bytes);

        // Such a file can be valid UTF-8, but every other character is then NUL.
        if text.chars().take(2).any(|c| c == '\0') {
            return Err(Problem::Utf16);
        }
        Ok(File { name, text: text.into_owned() })
    }

    /// The lines that are not blank. `index` is that of this file.
    pub(crate) fn lines(&self, index: usize) -> impl Iterator<Item = (Line, &str)> {
        // A file system may fill the lost end of a file with zeros, and concatenated files have a
        // byte order mark each.
        let is_blank = |c: char| c.is_whitespace() || c == '\0' || c == '\u{feff}';
        let numbered =
            self.text.lines().zip(1..).map(move |(text, number)| {
                (Line { file: index, number }, text.trim_matches(is_blank))
            });
        numbered.filter(|(_, text)| !text.is_empty())
    }

    pub(crate) fn ends_with_newline(&self) -> bool {
        self.text.ends_with('\n')
    }
}

impl Line {
    /// `p0.log:17`
    pub fn shown(self, files: &[File]) -> String {
        format!("{}:{}", files[self.file].name, self.number)
    }

    pub(crate) fn error(self, problem: Problem) -> Malformed {
        Malformed { line: Some(self), problem }
    }
}

impl From<Problem> for Malformed {
    fn from(problem: Problem) -> Malformed {
        Malformed { line: None, problem }
    }
}

impl Problem {
    pub(crate) fn key(key: &str, expected: impl Into<String>) -> Problem {
        Problem::Key(key.into(), expected.into())
    }
}

/// The JSON object that ends a line. A prefix may contain JSON too, but not the `key` of a record.
pub(crate) fn json(text: &str, key: &str) -> Result<Record, Problem> {
    // A JSON array with one record on each line has commas and a bracket behind them.
    let text = text.trim_end_matches([',', ']']);
    let prefix = &text[..text.find(key).unwrap_or(0)];
    let parsed = |start: usize| serde_json::from_str(&text[start..]).map(|it| (it, &text[start..]));

    let starts = prefix.match_indices('{').map(|(start, _)| start).take(MAX_PREFIX_BRACES);
    let mut result = Err("expected an object".to_string());
    for start in starts {
        result = result.or_else(|_| parsed(start).map_err(|error| error.to_string()));
    }
    let without_place = |why: String| why.split(" at line ").next().unwrap_or_default().into();
    let (record, text) = result.map_err(|why| Problem::Syntax(without_place(why)))?;

    if let Some(key) = repeated_key(text) {
        return Err(Problem::key(&key, "each key only once in an object"));
    }
    check_encoding(text).map(|()| record)
}

/// Two texts with different invalid bytes would otherwise be equal.
pub(crate) fn check_encoding(text: &str) -> Result<(), Problem> {
    if text.contains(char::REPLACEMENT_CHARACTER) {
        return Err(Problem::Syntax("it is not in UTF-8; save the file as UTF-8".into()));
    }
    Ok(())
}
