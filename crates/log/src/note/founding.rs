//! The file `founding`, which has the state with which the log has begun:
//!
//! ```text
//!   founding 1 CHECKSUM
//!   founding confirmed LAYOUT:DIGEST
//!   a snapshot, for a state in memory
//! ```

use super::{Damaged, Note};
use crate::machine::founding::FoundingReport;
use crate::platform::environment::Environment;
use std::path::Path;

pub(crate) const NAME: &str = "founding";
pub(crate) const FORMAT: u8 = 1;

/// What the file of any directory says.
pub(crate) fn stored_founding(env: &Environment, directory: &Path) -> Option<FoundingReport> {
    let body = Note::new(env.files.clone(), directory, NAME).read(FORMAT).ok()??;
    split(&body).ok().map(|(report, _)| report)
}

/// The report and the snapshot in what follows the first line.
pub(crate) fn split(body: &[u8]) -> Result<(FoundingReport, &[u8]), Damaged> {
    let end = body.iter().position(|byte| *byte == b'\n').ok_or(Damaged)?;
    let line = String::from_utf8_lossy(&body[..end]);
    let [_, standing, digest] = Vec::from_iter(line.split(' '))[..] else { return Err(Damaged) };
    Ok((FoundingReport::parse(standing, digest).ok_or(Damaged)?, &body[end + 1..]))
}
