//! Finds the records of a file: JSON objects or EDN maps, alone or in arrays, on any number of lines,
//! among other lines, or inside the lines and records of a logger. This module finds where an object
//! ends, and a library parses it. So a long array is never in memory as a whole.
//!
//! Example: `12:00:01 INFO {"op":"restart"}` and `{"message":"{\"op\":\"restart\"}"}` have a record, and
//! `12:00:02 INFO connected` is skipped.

use crate::edn;
use crate::gaps::{Gap, Gaps};
use crate::input::{Cursor, File, Line, Malformed, Problem};
use crate::repeated::repeated_key;
use serde_json::{Map, Value};
use std::collections::VecDeque;

/// The braces of a line that may begin no object, before the rest is given up.
const MAX_STRAY_BRACES: usize = 16;
/// How many loggers may have quoted a record.
const MAX_QUOTATIONS: usize = 4;
/// The bytes that show what begins at some place.
const LOOKAHEAD: usize = 256;

pub(crate) type Object = Map<String, Value>;

/// How much something is like a record.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Likeness {
    Record,
    Suspect,
    Other,
}

/// The record of one format.
pub(crate) trait Record: Sized {
    /// Whether it may be in EDN.
    const HAS_EDN: bool;

    /// `is_nested`: the object is a part of another one.
    fn likeness(object: &Object, is_nested: bool) -> Likeness;
    /// The same for text that does not parse.
    fn likeness_of_text(text: &str) -> Likeness;
    fn from_object(object: Object) -> Self;

    /// A faster way to the usual record, from a JSON object without further objects.
    fn from_flat_json(_text: &str) -> Option<Self> {
        None
    }

    /// Whether a crash explains that the record before it is cut off.
    fn follows_crash(&self) -> bool {
        false
    }
}

enum Item<R> {
    Record(R),
    /// A record that does not parse, and whether a crash may have cut it off.
    Damaged(Problem, bool),
    Suspect,
}

pub(crate) struct Records<'a, R> {
    cursor: Cursor<'a>,
    /// Where the arrays begin that are still open.
    arrays: Vec<Line>,
    found: VecDeque<(Line, Item<R>)>,
    /// It is an error unless the file ends with it, or a crash explains it.
    cut_off: Option<Malformed>,
    last_record: Option<u32>,
    last_skipped: Option<u32>,
}

impl<'a, R: Record> Records<'a, R> {
    pub(crate) fn new(files: &'a [File], index: usize) -> Result<Self, Malformed> {
        Ok(Records {
            cursor: Cursor::new(files, index)?,
            arrays: vec![],
            found: VecDeque::new(),
            cut_off: None,
            last_record: None,
            last_skipped: None,
        })
    }

    /// The number of the last line so far that has no record.
    pub(crate) fn last_skipped(&self) -> Option<u32> {
        self.last_skipped
    }

    /// The next record. It is not to be called after the last one.
    pub(crate) fn next(&mut self, gaps: &mut Gaps) -> Result<Option<(Line, R)>, Malformed> {
        loop {
            let Some((place, item)) = self.found.pop_front() else {
                if self.read(gaps)? {
                    continue;
                }
                self.finish(gaps);
                return Ok(None);
            };

            let is_first = self.last_record != Some(place.number);
            let line = if is_first { Line { column: 0, ..place } } else { place };
            match (item, self.cut_off.take()) {
                (Item::Record(record), Some(error)) if !record.follows_crash() => {
                    return Err(error);
                }
                (Item::Record(record), cut_off) => {
                    cut_off.into_iter().for_each(|error| gaps.add(Gap::CutOff, error.line));
                    self.last_record = Some(place.number);
                    return Ok(Some((line, record)));
                }
                (Item::Damaged(..), Some(error)) => return Err(error),
                (Item::Damaged(problem, false), None) => return Err(line.error(problem)),
                (Item::Damaged(problem, true), None) => self.cut_off = Some(line.error(problem)),
                (Item::Suspect, cut_off) => {
                    self.cut_off = cut_off;
                    gaps.add(Gap::Suspect, line);
                }
            }
        }
    }

    fn finish(&mut self, gaps: &mut Gaps) {
        let end = (!self.arrays.is_empty()).then(|| self.cursor.line());
        let cut_off = self.cut_off.take().and_then(|error| error.line).or(end);
        cut_off.into_iter().for_each(|line| gaps.add(Gap::CutOff, line));
        self.cursor.first_zero().into_iter().for_each(|line| gaps.add(Gap::Zeros, line));
        if self.last_record.is_none() {
            gaps.add(Gap::NoRecord, Line { number: 1, ..self.cursor.line() });
        }
    }

    /// Passes one piece of the file. Returns whether there was one.
    fn read(&mut self, gaps: &mut Gaps) -> Result<bool, Malformed> {
        let blanks = blanks(self.cursor.ahead(LOOKAHEAD)?);
        self.cursor.advance(blanks);
        let rest = self.cursor.ahead(LOOKAHEAD)?;
        let start = &rest[..rest.len().min(LOOKAHEAD)];

        match start {
            [] => return Ok(false),
            [b'{', ..] => self.read_object(gaps)?,
            _ if self::blanks(start) > 0 => {}
            [b'[' | b'(', inner @ ..] if begins_element(inner) => {
                self.arrays.push(self.cursor.line());
                self.cursor.advance(1);
            }
            [b']' | b')', ..] if self.arrays.pop().is_some() => self.cursor.advance(1),
            [b';', ..] if R::HAS_EDN && !has_json_record(start) => {
                let length = self.cursor.line_length(usize::MAX)?;
                self.cursor.advance(length);
            }
            [b'#', b'_', inner @ ..] if R::HAS_EDN => {
                let at = 2 + self::blanks(inner);
                let at = at + tag_length(&start[at..]).unwrap_or(0);
                let is_bracket = matches!(start.get(at), Some(b'{' | b'[' | b'('));
                match if is_bracket { Some(self.extent(at)?) } else { None } {
                    Some(Extent::Closed(length)) => self.cursor.advance(at + length),
                    _ => self.read_line(gaps)?,
                }
            }
            _ => match tag_length(start).filter(|_| R::HAS_EDN) {
                Some(length) => self.cursor.advance(length),
                None => self.read_line(gaps)?,
            },
        }
        Ok(true)
    }

    /// Of the bracket at this distance.
    fn extent(&mut self, at: usize) -> Result<Extent, Malformed> {
        loop {
            let extent = extent(&self.cursor.rest()[at..], self.cursor.place().column as usize);
            if !matches!(extent, Extent::Open) || !self.cursor.more()? {
                return Ok(extent);
            }
        }
    }

    fn read_object(&mut self, gaps: &mut Gaps) -> Result<(), Malformed> {
        let place = self.cursor.place();
        let extent = self.extent(0)?;
        let text = match extent {
            Extent::Closed(length) | Extent::Broken(length) => &self.cursor.rest()[..length],
            Extent::Open => self.cursor.rest(),
        };
        let length = text.len();

        let mut search = Search { place, found: &mut self.found, quotations: 0 };
        let parsed = match extent {
            Extent::Closed(_) => search.object(text),
            _ => Err(Problem::Syntax("a bracket or a string is not closed".into())),
        };
        if self.found.is_empty() {
            let has_lines = text.trim_ascii_end().contains(&b'\n');
            match parsed {
                Ok(()) if !self.arrays.is_empty() => self.found.push_back((place, Item::Suspect)),
                Ok(()) if has_lines => self.skip(gaps),
                Err(problem) if has_lines && likeness::<R>(text) == Likeness::Record => {
                    let is_cut = matches!(extent, Extent::Open);
                    // In JSON, other lines may follow a record that is cut off.
                    let first = text.split(|byte| *byte == b'\n').next().unwrap_or_default();
                    if is_json(text) && likeness::<R>(first) == Likeness::Record {
                        return self.read_line(gaps);
                    }
                    self.found.push_back((place, Item::Damaged(problem, is_cut)));
                }
                _ => return self.read_line(gaps),
            }
        }
        self.cursor.advance(length);
        Ok(())
    }

    /// Looks for records anywhere in the rest of the line.
    fn read_line(&mut self, gaps: &mut Gaps) -> Result<(), Malformed> {
        let place = self.cursor.place();
        let length = self.cursor.line_length(usize::MAX)?;
        let text = &self.cursor.rest()[..length];
        Search { place, found: &mut self.found, quotations: 0 }.text(text);

        if self.found.is_empty() && (!self.arrays.is_empty() || is_respelled::<R>(text)) {
            self.found.push_back((place, Item::Suspect));
        } else if self.found.is_empty() && self.last_record != Some(place.number) {
            self.skip(gaps);
        }
        self.cursor.advance(length);
        Ok(())
    }

    fn skip(&mut self, gaps: &mut Gaps) {
        gaps.skipped_lines += 1;
        self.last_skipped = Some(self.cursor.line().number);
    }
}

/// Looks for the records at one place.
struct Search<'a, R> {
    place: Line,
    found: &'a mut VecDeque<(Line, Item<R>)>,
    quotations: usize,
}

impl<R: Record> Search<'_, R> {
    fn push(&mut self, item: Item<R>) {
        self.found.push_back((self.place, item));
    }

    /// `text` is a pair of braces.
    fn object(&mut self, text: &[u8]) -> Result<(), Problem> {
        let is_json = is_json(text) || !R::HAS_EDN;
        let text = std::str::from_utf8(text).map_err(|_| Problem::encoding())?;
        if is_json
            && !text[1..].contains('{')
            && let Some(record) = R::from_flat_json(text)
        {
            self.push(Item::Record(record));
            return Ok(());
        }

        if !is_json {
            if let (Value::Object(object), _) = edn::first(text)? {
                self.take(object, false);
            }
            return Ok(());
        }

        let object = serde_json::from_str(text).map_err(|error| {
            Problem::Syntax(error.to_string().split(" at line ").next().unwrap_or_default().into())
        })?;
        let before = self.found.len();
        if let Some(wrapper) = self.take(object, false) {
            wrapper.into_iter().for_each(|(_, member)| self.member(member));
        }
        if self.found.len() > before
            && let Some(key) = repeated_key(text)
        {
            self.found.truncate(before);
            self.push(Item::Damaged(Problem::key(&key, "each key only once in an object"), false));
        }
        Ok(())
    }

    /// Returns an object that is about something else.
    fn take(&mut self, object: Object, is_nested: bool) -> Option<Object> {
        match R::likeness(&object, is_nested) {
            Likeness::Record => self.push(Item::Record(R::from_object(object))),
            Likeness::Suspect => self.push(Item::Suspect),
            Likeness::Other => return Some(object),
        }
        None
    }

    /// A part of a logger's record.
    fn member(&mut self, value: Value) {
        match value {
            Value::Object(object) => {
                let wrapper = self.take(object, true).into_iter().flatten();
                wrapper.for_each(|(_, member)| self.member(member));
            }
            Value::Array(parts) => parts.into_iter().for_each(|part| self.member(part)),
            Value::String(text)
                if text.contains(['{', '}']) && self.quotations < MAX_QUOTATIONS =>
            {
                self.quotations += 1;
                self.text(text.as_bytes());
                self.quotations -= 1;
            }
            _ => {}
        }
    }

    /// Text with objects or quoted objects in it.
    fn text(&mut self, text: &[u8]) {
        // What belongs to no object, and why the first brace in it begins none.
        let mut plain = vec![];
        let mut failure = None;
        let mut strays = 0;
        let mut at = 0;

        while let Some(skipped) = text[at..].iter().position(|byte| *byte == b'{')
            && strays < MAX_STRAY_BRACES
        {
            let brace = at + skipped;
            let before = self.found.len();
            match self.at_brace(&text[at..], skipped) {
                Ok(object) => {
                    plain.extend(&text[at..at + object.start]);
                    at += object.end;
                }
                Err(problem) => {
                    plain.extend(&text[at..=brace]);
                    at = brace + 1;
                    failure.get_or_insert(problem);
                    strays += 1;
                }
            }

            if self.found.len() > before {
                let earlier = remains(&std::mem::take(&mut plain), failure.take());
                earlier.into_iter().for_each(|item| self.found.insert(before, (self.place, item)));
            }
        }

        plain.extend(&text[at..]);
        remains(&plain, failure).into_iter().for_each(|item| self.push(item));
    }

    /// Reads the object that begins at a brace, or the string that quotes it. Returns its range.
    fn at_brace(&mut self, text: &[u8], brace: usize) -> Result<std::ops::Range<usize>, Problem> {
        let quote = text[..brace].iter().rposition(|byte| *byte == b'"');
        if let Some(start) = quote.filter(|_| text[brace + 1..].starts_with(b"\\\""))
            && let Some(length) = edn::string_length(&text[start..])
            && let Ok(quoted) = serde_json::from_slice(&text[start..start + length])
        {
            self.member(quoted);
            return Ok(start..start + length);
        }

        let Extent::Closed(length) = extent(&text[brace..], 0) else {
            return Err(Problem::Syntax("a bracket or a string is not closed".into()));
        };
        self.object(&text[brace..brace + length]).map(|()| brace..brace + length)
    }
}

/// What the text between the objects of a line may have been.
fn remains<R: Record>(text: &[u8], failure: Option<Problem>) -> Option<Item<R>> {
    let count = |brace: u8| text.iter().filter(|byte| **byte == brace).count();
    match likeness::<R>(text) {
        Likeness::Record => {
            let problem = failure.unwrap_or_else(|| Problem::Syntax("expected an object".into()));
            Some(Item::Damaged(problem, count(b'{') > count(b'}')))
        }
        Likeness::Other if !text.starts_with(b"{\"") && text.trim_ascii() != b"{" => None,
        _ => Some(Item::Suspect),
    }
}

fn likeness<R: Record>(text: &[u8]) -> Likeness {
    R::likeness_of_text(&String::from_utf8_lossy(text).replace('\\', ""))
}

/// Whether it is an object that would resemble a record in lower case and with double quotes.
fn is_respelled<R: Record>(text: &[u8]) -> bool {
    if !text.starts_with(b"{") {
        return false;
    }

    let text = String::from_utf8_lossy(text);
    let respelled = text.to_lowercase().replace('\'', "\"");
    R::likeness_of_text(&text) == Likeness::Other
        && R::likeness_of_text(&respelled) != Likeness::Other
}

/// Whether the first line has one, so that a semicolon before it begins no comment.
fn has_json_record(text: &[u8]) -> bool {
    let line = text.split(|byte| *byte == b'\n').next().unwrap_or_default();
    String::from_utf8_lossy(line).contains("\"type\":")
}

fn is_json(object: &[u8]) -> bool {
    object[1..].trim_ascii_start().starts_with(b"\"")
}

/// A file system may fill the lost end of a file with zeros, and concatenated files have a byte order
/// mark each.
fn blanks(text: &[u8]) -> usize {
    let mut at = 0;
    loop {
        match text[at..] {
            [b' ' | b'\t' | b'\r' | b'\n' | b',' | 0, ..] => at += 1,
            [0xef, 0xbb, 0xbf, ..] => at += 3,
            _ => return at,
        }
    }
}

/// Whether the text behind a bracket is that of an array of records, and no prefix of a line.
fn begins_element(text: &[u8]) -> bool {
    let text = &text[blanks(text)..];
    matches!(text, [] | [b'{' | b';' | b']' | b')', ..] | [b'#', b'_', ..])
        || tag_length(text).is_some()
}

/// The length of a tag before a map, such as `#jepsen.history.Op`.
fn tag_length(text: &[u8]) -> Option<usize> {
    let is_name = |byte: &&u8| byte.is_ascii_alphanumeric() || b"._-/".contains(byte);
    let name = text.strip_prefix(b"#")?.iter().take_while(is_name).count();
    let length = 1 + name + usize::from(text.get(1 + name) == Some(&b' '));
    (name > 0 && text.get(length) == Some(&b'{')).then_some(length)
}

#[derive(Clone, Copy)]
enum Extent {
    /// The bracket is closed after so many bytes.
    Closed(usize),
    /// It is not, and something else begins there.
    Broken(usize),
    /// The text ends first.
    Open,
}

/// How far the bracket reaches with which `text` begins. A line that begins with a brace at its `column`
/// or before is the next record, because nested objects are indented.
fn extent(text: &[u8], column: usize) -> Extent {
    let is_json = text[0] == b'{' && is_json(text);
    let mut depth = 0;
    let mut at = 0;

    while let Some(&byte) = text.get(at) {
        at += 1;
        match byte {
            b'"' => loop {
                match text.get(at) {
                    None => return Extent::Open,
                    Some(b'\n') if is_json => return Extent::Broken(at),
                    Some(b'\\') => at += 2,
                    Some(b'"') => break at += 1,
                    Some(_) => at += 1,
                }
            },
            b'{' | b'[' | b'(' => depth += 1,
            b'}' | b']' | b')' if depth == 1 => return Extent::Closed(at),
            b'}' | b']' | b')' => depth -= 1,
            b'\\' => at += 1,
            b';' if !is_json => at += text[at..].iter().take_while(|byte| **byte != b'\n').count(),
            b'\n' if text[0] == b'{' => {
                let indent = text[at..].iter().take_while(|byte| **byte == b' ').count();
                if indent < column.min(LOOKAHEAD) && text.get(at + indent) == Some(&b'{') {
                    return Extent::Broken(at);
                }
            }
            _ => {}
        }
    }
    Extent::Open
}
