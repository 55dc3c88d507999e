//! Reading values from text, as people type them on a command line: `7`, `true`, `p2`, `None`,
//! `Some(3)`, `(1, false)`.

use crate::datum::{Datum, Sort, leak_names};
use crate::{MAX_PROCESSES, Pid, phase_from_u64};
use std::fmt;
use std::sync::Arc;

/// Text that is not a value of a sort.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct ParseError {
    /// The byte at which reading stopped.
    pub at: usize,
    /// What was expected there.
    pub expected: String,
    /// What was found.
    pub found: String,
}

impl fmt::Display for ParseError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "expected {} at byte {}, found `{}`", self.expected, self.at, self.found)
    }
}

impl std::error::Error for ParseError {}

impl Datum {
    /// Reads a value of `sort`, as `Display` prints it; process ids also as plain numbers, strings
    /// also without quotes.
    pub fn parse(text: &str, sort: &Sort) -> Result<Datum, ParseError> {
        if *sort == Sort::Text && !text.starts_with('"') {
            return Ok(Datum::Text(text.into()));
        }
        let mut parser = Parser { text, at: 0 };
        let datum = parser.value(sort)?;
        parser.space();
        if parser.at == text.len() { Ok(datum) } else { parser.fail("the end") }
    }
}

struct Parser<'a> {
    text: &'a str,
    at: usize,
}

impl<'a> Parser<'a> {
    fn rest(&self) -> &'a str {
        &self.text[self.at..]
    }
    fn space(&mut self) {
        self.at += self.rest().len() - self.rest().trim_start().len();
    }
    fn fail<T>(&self, expected: impl Into<String>) -> Result<T, ParseError> {
        Err(ParseError {
            at: self.at,
            expected: expected.into(),
            found: self.rest().chars().take(20).collect(),
        })
    }
    fn eat(&mut self, token: &str) -> bool {
        self.space();
        let found = self.rest().starts_with(token);
        if found {
            self.at += token.len();
        }
        found
    }
    fn expect(&mut self, token: &str) -> Result<(), ParseError> {
        if self.eat(token) { Ok(()) } else { self.fail(format!("`{token}`")) }
    }
    fn word(&mut self) -> &'a str {
        self.space();
        let len = self
            .rest()
            .find(|c: char| !(c.is_alphanumeric() || c == '_' || c == '-'))
            .unwrap_or(self.rest().len());
        let word = &self.rest()[..len];
        self.at += len;
        word
    }
    fn read<T: std::str::FromStr>(&mut self, expected: &str) -> Result<T, ParseError> {
        self.space();
        let at = self.at;
        let word = self.word();
        word.parse().map_err(|_| ParseError { at, expected: expected.into(), found: word.into() })
    }

    /// `open item, item close`
    fn list(
        &mut self,
        open: &str,
        close: &str,
        mut item: impl FnMut(&mut Self, usize) -> Result<(), ParseError>,
    ) -> Result<(), ParseError> {
        self.expect(open)?;
        for k in 0.. {
            if self.eat(close) {
                break;
            }
            if k > 0 {
                self.expect(",")?;
            }
            item(self, k)?;
        }
        Ok(())
    }

    fn fields(
        &mut self,
        open: &str,
        close: &str,
        named: bool,
        fields: &[(&'static str, Sort)],
    ) -> Result<Arc<Vec<Datum>>, ParseError> {
        let mut values = vec![];
        if !fields.is_empty() {
            self.list(open, close, |parser, k| {
                let Some((name, sort)) = fields.get(k) else {
                    return parser.fail(format!("`{close}`"));
                };
                if named {
                    parser.expect(crate::datum::shown_field(name))?;
                    parser.expect(":")?;
                }
                values.push(parser.value(sort)?);
                Ok(())
            })?;
        }
        if values.len() == fields.len() {
            Ok(Arc::new(values))
        } else {
            self.fail(format!("{} values", fields.len()))
        }
    }

    /// `[a, b]`; `len` is the length of an array.
    fn sequence(&mut self, element: &Sort, len: Option<usize>) -> Result<Datum, ParseError> {
        let mut items = vec![];
        self.list("[", "]", |parser, _| {
            items.push(parser.value(element)?);
            Ok(())
        })?;
        match len {
            Some(len) if len != items.len() => self.fail(format!("{len} values")),
            _ => Ok(Datum::sequence(items)),
        }
    }

    /// `[A, B]` or `{p0: A, p1: B}`, as a value of `sort`.
    fn roles(&mut self, sort: &Sort, role: &Sort) -> Result<Datum, ParseError> {
        let is_list = self.rest().starts_with('[');
        let (open, close) = if is_list { ("[", "]") } else { ("{", "}") };
        let mut assignment = crate::roles::Assignment::new();
        self.list(open, close, |parser, k| {
            let process = match is_list {
                true if k >= MAX_PROCESSES => return parser.fail("`]`"),
                true => Datum::Pid(Pid::new(k)),
                false => parser.value(&Sort::Pid)?,
            };
            if assignment.contains_key(&process) {
                return parser.fail(format!("one role for {process}"));
            }
            if !is_list {
                parser.expect(":")?;
            }
            assignment.insert(process, parser.value(role)?);
            Ok(())
        })?;
        Ok(sort.around_roles(Datum::Map(Arc::new(assignment))))
    }

    fn value(&mut self, sort: &Sort) -> Result<Datum, ParseError> {
        if let Some(role) = sort.as_roles() {
            self.space();
            // `Roles { roles: .. }` is read like any struct.
            if !self.rest().starts_with("Roles") {
                return self.roles(sort, role);
            }
        }
        if let Some(element) = sort.as_sequence() {
            return self.sequence(element, sort.array_len());
        }
        if let Some(contents) = sort.as_btree() {
            return self.value(contents).map(Datum::btree);
        }
        Ok(match sort {
            Sort::Unit => {
                self.expect("(")?;
                self.expect(")")?;
                Datum::Unit
            }
            Sort::Bool => Datum::Bool(self.read("true or false")?),
            Sort::Nat | Sort::Word(_) => self.number(sort)?,
            Sort::Text => self.string()?,
            Sort::Pid => {
                self.eat("p");
                let index: usize = self.read("a process id such as p0")?;
                if index >= MAX_PROCESSES {
                    return self.fail(format!("a process number below {MAX_PROCESSES}"));
                }
                Datum::Pid(Pid::new(index))
            }
            Sort::Phase => {
                self.eat("φ");
                Datum::Phase(phase_from_u64(self.read("a phase number")?))
            }
            Sort::Tuple(sorts) => {
                let fields: Vec<(&'static str, Sort)> =
                    sorts.iter().map(|s| ("", s.clone())).collect();
                Datum::Tuple(self.fields("(", ")", false, &fields)?)
            }
            Sort::Option(sort) => {
                if self.eat("None") {
                    return Ok(Datum::NONE);
                }
                self.expect("Some")?;
                self.expect("(")?;
                let value = self.value(sort)?;
                self.expect(")")?;
                Datum::some(value)
            }
            Sort::Struct(name, fields) => {
                self.expect(name)?;
                let named = !matches!(fields.first(), Some(("0", _)));
                let (open, close) = if named { ("{", "}") } else { ("(", ")") };
                Datum::Struct(name, leak_names(fields), self.fields(open, close, named, fields)?)
            }
            Sort::Enum(_, variants) => {
                let at = self.at;
                let word = self.word();
                let Some(k) = variants.iter().position(|(name, _)| *name == word) else {
                    let names: Vec<&str> = variants.iter().map(|(name, _)| *name).collect();
                    return Err(ParseError {
                        at,
                        expected: format!("one of {}", names.join(", ")),
                        found: word.into(),
                    });
                };
                let (name, fields) = &variants[k];
                let named = !matches!(fields.first(), Some(("0", _)));
                let (open, close) = if named { ("{", "}") } else { ("(", ")") };
                Datum::Variant(
                    k as u32,
                    name,
                    leak_names(fields),
                    self.fields(open, close, named, fields)?,
                )
            }
            Sort::Set(sort) => {
                let mut items = vec![];
                self.list("{", "}", |parser, _| {
                    items.push(parser.value(sort)?);
                    Ok(())
                })?;
                Datum::set(items)
            }
            Sort::Map(key, value) => {
                let mut items = vec![];
                self.list("{", "}", |parser, _| {
                    let k = parser.value(key)?;
                    parser.expect(":")?;
                    items.push((k, parser.value(value)?));
                    Ok(())
                })?;
                Datum::Map(Arc::new(items.into_iter().collect()))
            }
        })
    }

    /// A number that the sort has.
    fn number(&mut self, sort: &Sort) -> Result<Datum, ParseError> {
        self.space();
        let at = self.at;
        let word = self.word();
        let number = word.parse().ok().and_then(|k| sort.number(k));
        number.ok_or_else(|| {
            let expected = match sort.range().filter(|range| *range.end() != i128::from(u64::MAX)) {
                Some(range) => format!("a number from {} to {}", range.start(), range.end()),
                None => "a number".into(),
            };
            ParseError { at, expected, found: word.into() }
        })
    }

    fn string(&mut self) -> Result<Datum, ParseError> {
        self.expect("\"")?;
        let mut out = String::new();
        let mut chars = self.rest().char_indices();
        while let Some((offset, c)) = chars.next() {
            match c {
                '"' => {
                    self.at += offset + 1;
                    return Ok(Datum::Text(out.into()));
                }
                '\\' => match chars.next() {
                    Some((_, 'n')) => out.push('\n'),
                    Some((_, 't')) => out.push('\t'),
                    Some((_, 'r')) => out.push('\r'),
                    Some((_, '0')) => out.push('\0'),
                    Some((_, 'u')) => {
                        let digits: String = chars
                            .by_ref()
                            .map(|(_, c)| c)
                            .take_while(|c| *c != '}')
                            .take(8)
                            .collect();
                        let code = digits
                            .strip_prefix('{')
                            .and_then(|digits| u32::from_str_radix(digits, 16).ok());
                        let Some(c) = code.and_then(char::from_u32) else {
                            return self.fail("a character such as \\u{7f}");
                        };
                        out.push(c);
                    }
                    Some((_, c @ ('"' | '\\' | '\''))) => out.push(c),
                    _ => {
                        return self
                            .fail("a known escape: \\n, \\r, \\t, \\0, \\u{..}, \\\", \\\\");
                    }
                },
                c => out.push(c),
            }
        }
        self.fail("a closing `\"`")
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::datum::Bounds;

    #[test]
    fn every_escape_of_a_displayed_text_parses_back() {
        let text = Datum::Text("a\r\n\t\0\u{7f}\u{301}\u{10ffff}\"\\' #é".into());
        assert_eq!(Datum::parse(&text.to_string(), &Sort::Text), Ok(text));
    }

    #[test]
    fn what_is_displayed_parses_back() {
        let leader = Sort::Struct(
            "Leader",
            vec![("first", Sort::Pid), ("at", Sort::Option(Box::new(Sort::Phase)))],
        );
        let kind = Sort::Enum(
            "Kind",
            vec![("A", vec![]), ("B", vec![("0", Sort::Bool)]), ("C", vec![("x", Sort::Unit)])],
        );
        let (bare, pair) = (
            Sort::Struct("Bare", vec![]),
            Sort::Struct("Pair", vec![("0", Sort::Bool), ("1", Sort::Pid)]),
        );
        let sorts = [
            Sort::Bool,
            Sort::Nat,
            Sort::Word("i64"),
            leader,
            bare,
            pair,
            kind.clone(),
            Sort::Tuple(vec![Sort::Pid, kind]),
        ];
        let bounds = Bounds { n: 3, values: 2, phases: 2, nat: 3 };
        for sort in &sorts {
            let values = sort.enumerate(&bounds);
            assert!(!values.is_empty());
            for value in values {
                assert_eq!(Datum::parse(&value.to_string(), sort), Ok(value));
            }
        }
        let texts = Sort::Set(Box::new(Sort::Text));
        let value = Datum::set([Datum::Text("a \"b\"\n".into()), Datum::Text("ü".into())]);
        assert_eq!(Datum::parse(&value.to_string(), &texts), Ok(value));
        assert_eq!(Datum::parse("2", &Sort::Pid), Ok(Datum::Pid(Pid::new(2))));
        assert_eq!(Datum::parse("bare words", &Sort::Text), Ok(Datum::Text("bare words".into())));
    }

    #[test]
    fn a_word_is_enumerated_from_zero_and_a_signed_one_around_it() {
        for (word, values, least, most, count) in [
            ("u64", 3, "0", "2", 3),
            ("u8", 300, "0", "255", 256),
            ("i32", 2, "-1", "0", 2),
            ("i64", 5, "-2", "2", 5),
        ] {
            let found = Sort::Word(word).enumerate(&Bounds { n: 1, values, phases: 1, nat: 1 });
            let ends =
                [found.first(), found.last()].map(|d| d.map(Datum::to_string).unwrap_or_default());
            assert_eq!((ends, found.len()), ([least, most].map(String::from), count), "{word}");
        }
    }

    #[test]
    fn a_word_has_its_numbers_and_no_others() {
        for (word, fit, others) in [
            ("u8", ["0", "255"], ["-1", "256"]),
            ("u64", ["0", "18446744073709551615"], ["-1", "18446744073709551616"]),
            ("i32", ["-2147483648", "2147483647"], ["-2147483649", "2147483648"]),
            (
                "i64",
                ["-9223372036854775808", "9223372036854775807"],
                ["-9223372036854775809", "9223372036854775808"],
            ),
        ] {
            for text in fit {
                assert_eq!(
                    Datum::parse(text, &Sort::Word(word)).map(|d| d.to_string()).as_deref(),
                    Ok(text),
                    "{word}"
                );
            }
            for text in others {
                let error = Datum::parse(text, &Sort::Word(word)).unwrap_err();
                assert!(error.expected.starts_with("a number"), "{text} of {word}: {error}");
            }
        }
        assert_eq!(
            Datum::parse("256", &Sort::Word("u8")).unwrap_err().expected,
            "a number from 0 to 255"
        );
    }

    #[test]
    fn other_text_is_refused_with_a_place() {
        let pair = Sort::Tuple(vec![Sort::Bool, Sort::Nat]);
        for (text, sort, at) in [
            ("x", &Sort::Nat, 0),
            ("(true, x)", &pair, 7),
            ("(true)", &pair, 6),
            ("p9999", &Sort::Pid, 5),
            ("1 2", &Sort::Nat, 2),
        ] {
            assert_eq!(Datum::parse(text, sort).unwrap_err().at, at, "{text}");
        }
    }
}
