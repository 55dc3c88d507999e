//! Reads requests from lines of JSON, on a thread of its own. It stays a few lines ahead of the
//! algorithm, so a fast writer is slowed down.

use crate::json_values::Reader;
use encoding_rs::UTF_8;
use heardof_core::{Datum, Sort};
use heardof_net::Waker;
use std::io::{BufRead, Read};
use std::sync::mpsc::{Receiver, sync_channel};

/// The most bytes of a line, with its end.
const LONGEST_LINE: u64 = 64 << 20;

/// How many parsed lines wait for the algorithm.
pub(crate) const READ_AHEAD: usize = 16;

/// A line that is not blank.
pub(crate) struct Line {
    /// From 1.
    pub number: u64,
    /// Its request, or why it has none.
    pub request: Result<Datum, String>,
}

/// Starts to read standard input.
pub(crate) fn spawn(sort: Sort, reader: Reader, waker: Waker) -> Receiver<Line> {
    let (send, lines) = sync_channel(READ_AHEAD);
    std::thread::spawn(move || {
        read(&mut std::io::stdin().lock(), &sort, reader, LONGEST_LINE, &mut |line| {
            send.send(line).inspect(|()| waker.wake()).is_ok()
        });
    });
    lines
}

/// Passes each line to `take` until the input ends or fails, or `take` returns false.
fn read(
    input: &mut dyn BufRead,
    sort: &Sort,
    reader: Reader,
    longest: u64,
    take: &mut dyn FnMut(Line) -> bool,
) {
    for number in 1.. {
        let mut bytes = vec![];
        let request = match input.take(longest).read_until(b'\n', &mut bytes) {
            Ok(0) => return,
            Ok(length) if length as u64 == longest && !bytes.ends_with(b"\n") => input
                .skip_until(b'\n')
                .map(|_| Err(format!("expected at most {longest} bytes, found more"))),
            Ok(_) if bytes.trim_ascii().is_empty() => continue,
            result => result.map(|_| parse(bytes.trim_ascii_end(), sort, reader)),
        };
        let has_failed = request.is_err();
        if !take(Line { number, request: request.unwrap_or_else(|error| Err(error.to_string())) })
            || has_failed
        {
            return;
        }
    }
}

fn parse(line: &[u8], sort: &Sort, reader: Reader) -> Result<Datum, String> {
    // The input is split at the byte of a line feed, which cuts UTF-16 within a character.
    let (line, encoding, has_errors) = UTF_8.decode(line);
    if encoding != UTF_8 {
        return Err("expected UTF-8, found UTF-16".into());
    } else if has_errors {
        return Err("expected UTF-8, found other bytes".into());
    }

    let json = serde_json::from_str(&line)
        .map_err(|error| format!("invalid JSON: {}", error.to_string().replace(" line 1 ", " ")))?;
    reader.read(&json, sort).map_err(|error| error.to_string())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_bad_line_is_named_and_the_next_one_is_read() {
        let mut input = &b"\xef\xbb\xbf7\r\n\n{x\n\xff\n1234567890\n-1\n\xff\xfe7\0\n8"[..];
        let mut found = vec![];
        read(&mut input, &Sort::Nat, Reader { n: 1 }, 8, &mut |line| {
            found.push(format!(
                "{}: {}",
                line.number,
                line.request.map_or_else(|why| why, |request| request.to_string())
            ));
            true
        });
        let expected = [
            "1: 7",
            "3: invalid JSON: key must be a string at column 2",
            "4: expected UTF-8, found other bytes",
            "5: expected at most 8 bytes, found more",
            "6: expected a number of type usize, found -1",
            "7: expected UTF-8, found UTF-16",
            "8: 8",
        ];
        assert_eq!(found, expected);
    }
}
