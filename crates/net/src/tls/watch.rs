//! Notices that the files of a process's certificates have changed. For example, a tool replaces
//! the certificate and then the key, and only the second change is reported.

use crate::{Deadline, NetError};
use std::path::Path;
use std::time::Duration;

/// The least time between two looks at the files.
const INTERVAL: Duration = Duration::from_secs(1);

/// A digest of the files. One that cannot be read counts as empty.
pub(super) type Contents = [u8; 32];

pub(super) fn contents(files: [&Path; 3]) -> Contents {
    crate::sha256(&files.map(|path| std::fs::read(path).unwrap_or_default()).concat())
}

#[derive(Default)]
pub(super) struct Watch {
    next_look: Option<Deadline>,
    /// Files that could not be used, and how often they were tried.
    refused: Option<(Contents, u64)>,
    news: Option<Result<(), NetError>>,
}

impl Watch {
    pub(super) fn take_due(&mut self) -> bool {
        let is_due = self.next_look.is_none_or(|deadline| deadline.remaining().is_none());
        if is_due {
            self.next_look = Some(Deadline::after(INTERVAL));
        }
        is_due
    }

    /// Changed files were tried. A failure is news when it recurs: the change may have been half done.
    pub(super) fn note(&mut self, contents: Contents, result: Result<(), NetError>) {
        let earlier = self.refused.take().filter(|(known, _)| *known == contents);
        let attempts = 1 + earlier.map_or(0, |(_, attempts)| attempts);
        if result.is_err() {
            self.refused = Some((contents, attempts));
        }
        if result.is_ok() || attempts == 2 {
            self.news = Some(result);
        }
    }

    pub(super) fn take_news(&mut self) -> Option<Result<(), NetError>> {
        self.news.take()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_lasting_failure_is_reported_once() {
        let mut watch = Watch::default();
        for (contents, is_valid, news) in [
            (1, false, None),
            (2, true, Some(true)),
            (3, false, None),
            (3, false, Some(false)),
            (3, false, None),
            (3, true, Some(true)),
        ] {
            let error = NetError::Certificate { path: "p0.pem".into(), why: "it is wrong".into() };
            watch.note([contents; 32], if is_valid { Ok(()) } else { Err(error) });
            assert_eq!(watch.take_news().map(|result| result.is_ok()), news, "{contents}");
        }
    }
}
