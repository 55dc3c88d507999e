//! A request that is too long to wait where it comes in.

use super::{MAX_LINE, MAX_REQUEST, line, size, words};

/// What has come of it.
#[derive(Clone)]
pub(super) struct Gathered {
    bytes: Vec<u8>,
    /// Where the next word begins, and how many have not come.
    at: usize,
    missing: usize,
}

impl Gathered {
    /// With its beginning, that is no whole request.
    pub(super) fn begin(bytes: &[u8]) -> Result<Gathered, &'static str> {
        let (head, at) = line(bytes).ok_or("too big inline request")?;
        let mut gathered = Gathered { bytes: vec![], at, missing: words(head)?.unwrap_or(0) };
        gathered.add(bytes).map(|_| gathered)
    }

    /// Adds what belongs to it: how many bytes, and whether it is complete.
    pub(super) fn add(&mut self, bytes: &[u8]) -> Result<(usize, bool), &'static str> {
        let before = self.bytes.len();
        self.bytes.extend_from_slice(bytes);
        while self.missing > 0 && self.at < self.bytes.len() {
            let Some((head, length)) = line(&self.bytes[self.at..]) else {
                if self.bytes.len() - self.at > MAX_LINE {
                    return Err("expected '$' and a length");
                }
                break;
            };
            let end = self.at + length + size(head)? + 2;
            if end > MAX_REQUEST {
                return Err("a request is too long");
            }
            if end > self.bytes.len() {
                break;
            }
            (self.at, self.missing) = (end, self.missing - 1);
        }
        if self.missing > 0 {
            return Ok((bytes.len(), false));
        }
        self.bytes.truncate(self.at);
        Ok((self.at - before, true))
    }

    pub(super) fn len(&self) -> usize {
        self.bytes.len()
    }

    pub(super) fn bytes(self) -> Vec<u8> {
        self.bytes
    }
}
