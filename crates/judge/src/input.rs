//! Reads a file in pieces, and names its places and its faults.
//!
//! Example: `p0.log:17` is a line, and `calls.json:1:4096` is a record that is not the first of its line.

use heardof_drivers::json_values::Unfit;

/// The bytes that are read at once, at least.
const PIECE: usize = 1 << 16;

/// Fills the start of a buffer with the bytes at an offset, and returns their number: 0 at the end.
type ReadAt = dyn Fn(u64, &mut [u8]) -> Result<usize, String>;

/// A file that was recorded. It has less than 4 GiB.
pub struct File {
    name: String,
    length: u64,
    read_at: Box<ReadAt>,
}

/// A place in one of the files.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub struct Line {
    /// The index of the file.
    pub file: u32,
    /// It counts from 1.
    pub number: u32,
    /// It counts bytes from 1. It is 0 for the first record of a line.
    pub column: u32,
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
    /// It cannot be read.
    #[error("{0}")]
    Unreadable(String),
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

impl File {
    /// `read_at` must give the same `length` bytes each time.
    pub fn new(name: String, length: u64, read_at: Box<ReadAt>) -> File {
        File { name, length, read_at }
    }

    pub(crate) fn length(&self) -> u64 {
        self.length
    }
}

impl Line {
    /// `p0.log:17`
    pub fn shown(self, files: &[File]) -> String {
        format!("{}:{}", files[self.file as usize].name, self.within_file())
    }

    /// `17`
    pub fn within_file(self) -> String {
        match self.column {
            0 => self.number.to_string(),
            column => format!("{}:{column}", self.number),
        }
    }

    pub(crate) fn first(file: usize) -> Line {
        Line { file: file as u32, number: 1, column: 0 }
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

    pub(crate) fn encoding() -> Problem {
        Problem::Syntax("it is not in UTF-8; save the file as UTF-8".into())
    }
}

/// A position in a file, and the bytes that follow it. Other log lines may be in any encoding, so only
/// records are checked for UTF-8.
pub(crate) struct Cursor<'a> {
    file: &'a File,
    /// Of the next read.
    offset: u64,
    /// For a file that begins with the byte order mark of UTF-16.
    decoder: Option<encoding_rs::Decoder>,
    buffer: Vec<u8>,
    at: usize,
    has_ended: bool,
    place: Line,
    first_zero: Option<Line>,
}

impl<'a> Cursor<'a> {
    pub(crate) fn new(files: &'a [File], index: usize) -> Result<Self, Malformed> {
        let place = Line { column: 1, ..Line::first(index) };
        let file = &files[index];
        let mut cursor = Cursor {
            file,
            offset: 0,
            decoder: None,
            buffer: vec![],
            at: 0,
            has_ended: false,
            place,
            first_zero: None,
        };

        let start = cursor.ahead(4)?;
        match encoding_rs::Encoding::for_bom(start) {
            Some((encoding, length)) => {
                let is_wide = encoding != encoding_rs::UTF_8;
                cursor.decoder = is_wide.then(|| encoding.new_decoder_without_bom_handling());
                cursor.offset = length as u64;
                cursor.buffer.clear();
                cursor.has_ended = false;
            }
            // Such a file can be valid UTF-8, but every other character is then NUL.
            None if matches!(start, [0, 1..=255, 0, ..] | [1..=255, 0, 1..=255, 0, ..]) => {
                return Err(Line::first(index).error(Problem::Utf16));
            }
            None => {}
        }
        Ok(cursor)
    }

    /// With its column.
    pub(crate) fn place(&self) -> Line {
        self.place
    }

    /// Without its column.
    pub(crate) fn line(&self) -> Line {
        Line { column: 0, ..self.place }
    }

    /// The first line so far with a zero byte. A file system leaves these in place of lost records.
    pub(crate) fn first_zero(&self) -> Option<Line> {
        self.first_zero
    }

    /// The bytes that are read so far.
    pub(crate) fn rest(&self) -> &[u8] {
        &self.buffer[self.at..]
    }

    /// At least so many bytes, unless the file ends.
    pub(crate) fn ahead(&mut self, length: usize) -> Result<&[u8], Malformed> {
        while self.rest().len() < length && self.more()? {}
        Ok(self.rest())
    }

    /// The length of the rest of the line with its newline, but at most `limit`.
    pub(crate) fn line_length(&mut self, limit: usize) -> Result<usize, Malformed> {
        loop {
            let rest = &self.rest()[..limit.min(self.rest().len())];
            let length = rest.len();
            match rest.iter().position(|byte| *byte == b'\n') {
                Some(end) => return Ok(end + 1),
                None if length == limit || !self.more()? => return Ok(length),
                None => {}
            }
        }
    }

    pub(crate) fn advance(&mut self, length: usize) {
        let passed = &self.buffer[self.at..self.at + length];
        self.at += length;
        if self.first_zero.is_none() && passed.contains(&0) {
            let before = passed.iter().take_while(|byte| **byte != 0);
            let number = self.place.number + before.filter(|byte| **byte == b'\n').count() as u32;
            self.first_zero = Some(Line { number, ..self.line() });
        }

        if !passed.contains(&b'\n') {
            self.place.column = self.place.column.saturating_add(length as u32);
            return;
        }

        let last_line = passed.iter().rev().take_while(|byte| **byte != b'\n').count();
        self.place.number += passed.iter().filter(|byte| **byte == b'\n').count() as u32;
        self.place.column = last_line as u32 + 1;
    }

    /// Reads as much again as is left, so that a long record is scanned only a few times. Returns
    /// whether the file had more.
    pub(crate) fn more(&mut self) -> Result<bool, Malformed> {
        if self.has_ended {
            return Ok(false);
        }
        self.buffer.drain(..self.at);
        self.at = 0;

        let kept = self.buffer.len();
        self.buffer.resize(kept + kept.max(PIECE), 0);
        let read = (self.file.read_at)(self.offset, &mut self.buffer[kept..]);
        let read = read.map_err(|why| self.line().error(Problem::Unreadable(why)))?;
        self.buffer.truncate(kept + read);
        self.offset += read as u64;
        self.has_ended = read == 0;

        if let Some(decoder) = &mut self.decoder {
            let wide = self.buffer.split_off(kept);
            let size = decoder.max_utf8_buffer_length(read).expect("a piece fits into memory");
            let mut text = String::with_capacity(size);
            _ = decoder.decode_to_string(&wide, &mut text, self.has_ended);
            self.buffer.extend(text.as_bytes());
        }
        Ok(!self.has_ended)
    }
}
