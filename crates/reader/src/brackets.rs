//! Brackets that do not match, and nesting that would exhaust a stack: found before the parser,
//! which can say neither well.
//!
//! Worked example: in `fn f() { (1 + 2 }` the `(` is never closed. The parser reports the end of
//! the file; here the error is at the `(`.

use crate::Diagnostic;
use crate::file::at;

/// How deep brackets may nest.
const MAX_DEPTH: usize = 128;
/// How many tokens may stand between an outermost item and an innermost expression without `;`, `,`
/// or a closed block between them. No recursion over the syntax tree is deeper.
const MAX_CHAIN: usize = 8192;

struct Open {
    bracket: char,
    line: usize,
    column: usize,
    /// Tokens since the last separator before it.
    tokens: usize,
    /// Those of them that a comma does not end.
    held: usize,
}

/// Looks at every bracket outside of comments and literals.
pub(crate) fn check(text: &str) -> Result<(), Diagnostic> {
    let mut scanner = Scanner { rest: text, line: 1, column: 1 };
    // `chain` counts the tokens of all open brackets, `tokens` those behind the last one.
    let (mut open, mut chain, mut tokens): (Vec<Open>, usize, usize) = (vec![], 0, 0);
    // `<` and `|` since the last end of a statement. A comma does not end what they open:
    // `A<B, A<B, ..`, `|a, b| |a, b| ..`.
    let (mut held, mut is_after_block) = (0, false);
    while let Some((c, word)) = scanner.token() {
        // A block ends a statement, unless an operator, `else` or `as` continues it.
        if std::mem::take(&mut is_after_block)
            && (matches!(c, '{' | '#') || !matches!(word, "" | "else" | "as"))
        {
            (tokens, held) = (0, 0);
        }
        let (line, column) = (scanner.line, scanner.column);
        match c {
            '(' | '[' | '{' => {
                open.push(Open { bracket: c, line, column, tokens, held });
                (chain, tokens, held) = (chain + tokens, 0, 0);
                if open.len() > MAX_DEPTH {
                    let help =
                        "give an inner part a name with `let`, or put it into a `#[pure] fn`";
                    return Err(at(
                        line,
                        column,
                        format!("brackets are nested more than {MAX_DEPTH} deep"),
                        help,
                    ));
                }
            }
            ')' | ']' | '}' => match open.pop() {
                Some(before) if closes(before.bracket) == c => {
                    chain -= before.tokens;
                    (tokens, held, is_after_block) = (before.tokens + 1, before.held, c == '}');
                }
                Some(before) => {
                    let message = format!(
                        "this `{c}` does not close the `{}` of line {}, column {}",
                        before.bracket, before.line, before.column
                    );
                    return Err(at(
                        line,
                        column,
                        message,
                        format!(
                            "write `{}` before it, or delete one of the two",
                            closes(before.bracket)
                        ),
                    ));
                }
                None => {
                    return Err(at(
                        line,
                        column,
                        format!("this `{c}` closes nothing"),
                        "delete it, or add the opening bracket",
                    ));
                }
            },
            ';' => (tokens, held) = (0, 0),
            ',' => tokens = held,
            '<' | '|' => (tokens, held) = (tokens + 1, held + 1),
            _ => tokens += 1,
        }
        if chain + tokens > MAX_CHAIN {
            let help = "give parts of it names with `let`, or put them into `#[pure]` functions";
            return Err(at(
                line,
                column,
                format!("an expression has more than {MAX_CHAIN} parts"),
                help,
            ));
        }
        scanner.step(c.len_utf8());
    }
    match open.pop() {
        Some(Open { bracket, line, column, .. }) => {
            let help = format!("write `{}` where it ends", closes(bracket));
            Err(at(line, column, format!("this `{bracket}` is never closed"), help))
        }
        None => Ok(()),
    }
}

fn closes(bracket: char) -> char {
    match bracket {
        '(' => ')',
        '[' => ']',
        _ => '}',
    }
}

/// Walks over text; comments, strings and characters are passed as a whole.
struct Scanner<'a> {
    rest: &'a str,
    line: usize,
    column: usize,
}

impl<'a> Scanner<'a> {
    fn step(&mut self, bytes: usize) {
        let (passed, rest) = self.rest.split_at(bytes.min(self.rest.len()));
        for c in passed.chars() {
            (self.line, self.column) =
                if c == '\n' { (self.line + 1, 1) } else { (self.line, self.column + 1) };
        }
        self.rest = rest;
    }

    /// The first character of the next token, which is not passed yet; words count as one token.
    /// Also the word, if it is one.
    fn token(&mut self) -> Option<(char, &'a str)> {
        loop {
            let c = self.rest.chars().next()?;
            let word = |text: &str| {
                text.find(|c: char| !c.is_alphanumeric() && c != '_').unwrap_or(text.len())
            };
            let literal = self.literal();
            if literal > 0 {
                self.step(literal);
            } else if c.is_whitespace() {
                self.step(c.len_utf8());
            } else if c.is_alphanumeric() || c == '_' {
                // All but its last character, which is passed with the token.
                let last =
                    self.rest[..word(self.rest)].chars().next_back().map_or(0, char::len_utf8);
                let whole = &self.rest[..word(self.rest)];
                self.step(whole.len() - last);
                return Some((self.rest.chars().next()?, whole));
            } else {
                return Some((c, ""));
            }
        }
    }

    /// How many bytes of comment, string or character begin here.
    fn literal(&self) -> usize {
        let text = self.rest;
        if text.starts_with("//") {
            return text.find('\n').unwrap_or(text.len());
        }
        if text.starts_with("/*") {
            return comment(text);
        }
        let prefix =
            ["br", "cr", "r", "b", "c"].into_iter().find(|p| text.starts_with(p)).unwrap_or("");
        let behind = &text[prefix.len()..];
        if prefix.ends_with('r') {
            let hashes = behind.len() - behind.trim_start_matches('#').len();
            if behind[hashes..].starts_with('"') {
                let end = format!("\"{}", "#".repeat(hashes));
                let start = prefix.len() + hashes + 1;
                return text[start..].find(&end).map_or(text.len(), |k| start + k + end.len());
            }
        }
        if behind.starts_with('"') {
            return prefix.len() + quoted(behind, '"');
        }
        // `'a'` and `'\n'` are characters, `'a` is a lifetime.
        let behind = if prefix == "b" || prefix.is_empty() { behind } else { "" };
        let mut chars = behind.chars();
        match (chars.next(), chars.next(), chars.next()) {
            (Some('\''), Some('\\'), _) => prefix.len() + quoted(behind, '\''),
            (Some('\''), Some(c), Some('\'')) => prefix.len() + 2 + c.len_utf8(),
            _ => 0,
        }
    }
}

/// The length of a comment, which may have others inside.
fn comment(text: &str) -> usize {
    let (mut depth, mut at) = (0, 0);
    while at < text.len() {
        let rest = &text.as_bytes()[at..];
        if rest.starts_with(b"/*") {
            (depth, at) = (depth + 1, at + 2);
        } else if rest.starts_with(b"*/") {
            (depth, at) = (depth - 1, at + 2);
            if depth == 0 {
                return at;
            }
        } else {
            at += 1;
        }
    }
    text.len()
}

/// The length of what stands between two of `quote`, both included.
fn quoted(text: &str, quote: char) -> usize {
    let mut escaped = true;
    for (k, c) in text.char_indices() {
        match c {
            _ if escaped => escaped = false,
            '\\' => escaped = true,
            c if c == quote => return k + 1,
            _ => {}
        }
    }
    text.len()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn brackets_are_found_where_they_are() {
        let deep = |k: usize| format!("{}{}", "(".repeat(k), ")".repeat(k));
        type Error<'a> = (u32, u32, &'a str);
        let table: [(&str, Option<Error<'_>>); 14] = [
            ("fn f() { (1 + [2]) }", None),
            (
                "// ((\n/* ( /* { */ ( */ \"( \\\" {\" r#\"(\" {\"# '(' '\\'' b'{' br\"(\" 'a ()",
                None,
            ),
            ("fn r() { bar(b) } // r", None),
            (
                "fn f() { (1 + 2 }",
                Some((1, 17, "this `}` does not close the `(` of line 1, column 10")),
            ),
            ("fn f() {\n  (1)\n", Some((1, 8, "this `{` is never closed"))),
            ("é ) x", Some((1, 3, "this `)` closes nothing"))),
            ("\"(", None),
            ("/* (", None),
            (&deep(128), None),
            (&deep(10_000), Some((1, 129, "brackets are nested more than 128 deep"))),
            (&"!".repeat(8192), None),
            (&"!".repeat(8193), Some((1, 8193, "an expression has more than 8192 parts"))),
            (&"a, ".repeat(100_000), None),
            (&"{}".repeat(100_000), None),
        ];
        for (text, want) in table {
            let found = check(text).err().map(|d| (d.from.line, d.from.column, d.message));
            let start: String = text.chars().take(60).collect();
            assert_eq!(found.as_ref().map(|(l, c, m)| (*l, *c, m.as_str())), want, "{start}");
        }
    }
}
