//! The file `progress`, from which a run learns how far the earlier ones have come. It is overwritten
//! in place, mostly without a sync. So it survives the end of a process, and after a power failure
//! it may be old or damaged, which only makes the next run know less.
//!
//! ```text
//!   progress 1 CHECKSUM
//!   program ID                  the program of the last run; the lines after the next two are about it
//!   attested TERM INDEX SUM     how far this replica has come as an authority; the sum is for 0.1.7
//!   closed                      it has been and met no authority since it has stored its state at a stop
//!   authorities RUN RUN..       the last runs that were authorities
//!   starts COUNT                how many runs in a row have died young
//!   inside INDEX                the command that is being executed, in a run after such a death
//!   deaths INDEX COUNT          how many runs in a row have died in that command
//! ```

use crate::machine::programs::Attestation;
use crate::note::{LogNote, Notes};
use crate::program_id::ProgramId;
use std::fmt;

const NAME: &str = "progress";
const FORMAT: u8 = 1;
/// With its first line the file fills one sector.
const BODY_BYTES: usize = 480;
const MAX_AUTHORITIES: usize = 8;
/// A run that has been ready for so long has not died young, in milliseconds.
const YOUTH: u64 = 10_000;
/// One death in a command may be a coincidence.
const MAX_DEATHS: u32 = 2;

#[derive(Clone, PartialEq, Eq, Debug, Default)]
struct Content {
    program: Option<ProgramId>,
    attested: Option<Attestation>,
    is_closed: bool,
    authorities: Vec<u64>,
    starts: u32,
    inside: Option<u64>,
    deaths: Option<(u64, u32)>,
}

pub(crate) struct ProgressFile {
    note: LogNote,
    content: Content,
    /// The program of the last run, if it is another one.
    replaced: Option<ProgramId>,
    /// What the file has. A start that is refused writes nothing, so this is `None` during the replay.
    written: Option<Content>,
    /// The attestation of an earlier run, until this one has come there.
    expected: Option<Attestation>,
    /// Its position.
    recorded: u64,
    ready_since: Option<u64>,
    has_failed: bool,
}

impl ProgressFile {
    pub(crate) fn open(notes: &Notes, program: ProgramId) -> ProgressFile {
        let note = notes.named(NAME);
        let body = note.read(FORMAT).ok().flatten();
        let mut content = body.and_then(|body| Content::parse(&body)).unwrap_or_default();

        let replaced = content.program.filter(|last| *last != program);
        if content.program != Some(program) {
            // If this program is refused for its results, it must be after a power failure, too.
            let attested = content.attested.inspect(|_| note.sync());
            let is_closed = content.is_closed;
            content = Content { program: Some(program), attested, is_closed, ..Content::default() };
        }
        if let Some(index) = content.inside.take() {
            let earlier = content.deaths.filter(|(at, _)| *at == index).map_or(0, |(_, n)| n);
            content.deaths = Some((index, earlier.saturating_add(1)));
        }

        let expected = content.attested;
        let recorded = expected.map_or(0, |attested| attested.position);
        ProgressFile {
            note,
            content,
            replaced,
            written: None,
            expected,
            recorded,
            ready_since: None,
            has_failed: false,
        }
    }

    pub(crate) fn replaced_program(&self) -> Option<ProgramId> {
        self.replaced
    }

    /// An earlier run knew that the reference program had come to this index, without an open inquiry.
    pub(crate) fn recorded(&self) -> u64 {
        self.recorded
    }

    #[inline]
    pub(crate) fn is_pending(&self) -> bool {
        self.expected.is_some()
    }

    /// The attestation of the earlier run, once, when the machine has reached this index.
    pub(crate) fn pass(&mut self, index: u64) -> Option<Attestation> {
        self.expected.take_if(|expected| expected.position <= index)
    }

    pub(crate) fn attest(&mut self, attestation: Attestation) {
        if attestation.position >= self.content.attested.map_or(0, |known| known.position) {
            self.content.attested = Some(attestation);
        }
    }

    pub(crate) fn is_closed(&self) -> bool {
        self.content.is_closed
    }

    /// A power failure may lose this mark, but must not bring it back.
    pub(crate) fn set_closed(&mut self, is_closed: bool) {
        let was_closed = std::mem::replace(&mut self.content.is_closed, is_closed);
        self.store();
        if was_closed && !is_closed {
            self.note.sync();
        }
    }

    pub(crate) fn note_authority(&mut self, run: u64) {
        let runs = &mut self.content.authorities;
        if runs.last() != Some(&run) {
            runs.push(run);
            runs.drain(..runs.len().saturating_sub(MAX_AUTHORITIES));
        }
    }

    /// Whether that run had the present program, and was an authority.
    pub(crate) fn was_authority(&self, run: u64) -> bool {
        self.content.authorities.contains(&run)
    }

    /// `may_die`: a command can end this process.
    pub(crate) fn end_replay(&mut self, may_die: bool) {
        self.note.remove_if_stale();
        self.content.starts = self.content.starts.saturating_add(may_die.into());
        self.written = Some(Content::default());

        // The members will count on this program. The next run must know that after a power failure.
        if self.replaced.is_some() {
            self.store();
            self.note.sync();
        }
    }

    /// Writes what has changed. Only the first of several failures in a row is reported.
    pub(crate) fn store(&mut self) {
        if self.written.as_ref().is_none_or(|written| *written == self.content) {
            return;
        }

        let body = format!("{:BODY_BYTES$}", self.content.to_string());
        let result = self.note.overwrite(FORMAT, body.as_bytes());
        if !std::mem::replace(&mut self.has_failed, result.is_err()) {
            self.note.report(result);
        }
        self.written = Some(self.content.clone());
    }
}

/// Commands that end the process without a panic, for example for lack of memory.
impl ProgressFile {
    /// Whether each command is to be [marked](ProgressFile::mark), which costs two writes.
    #[inline]
    pub(crate) fn is_careful(&self) -> bool {
        self.content.starts > 1 || self.content.deaths.is_some()
    }

    pub(crate) fn mark(&mut self, inside: Option<u64>) {
        if inside == self.content.inside {
            return;
        }
        if inside.is_none() {
            self.content.deaths.take_if(|(index, _)| Some(*index) <= self.content.inside);
        }
        self.content.inside = inside;
        self.store();
    }

    pub(crate) fn has_died_in(&self, index: u64) -> bool {
        self.content.deaths.is_some_and(|(at, _)| at == index)
    }

    /// Whether this run is to stop before the command. The next one tries it once more.
    pub(crate) fn refuses(&mut self, index: u64) -> bool {
        let is_fatal = |(at, count): &&mut (u64, u32)| *at == index && *count >= MAX_DEATHS;
        let fatal = self.content.deaths.as_mut().filter(is_fatal);
        fatal.map(|(_, count)| *count = MAX_DEATHS - 1).is_some()
    }

    /// The machine has passed the record with this index.
    pub(crate) fn note_health(&mut self, is_ready: bool, index: u64, now: u64) {
        self.ready_since = is_ready.then(|| self.ready_since.unwrap_or(now));
        if self.ready_since.is_some_and(|since| now >= since + YOUTH) {
            self.content.starts = 0;
            self.content.deaths.take_if(|(at, _)| *at < index);
        }
    }

    /// The run ends by itself.
    pub(crate) fn close(&mut self) {
        self.content.starts = 0;
        self.content.inside = None;
    }
}

impl Content {
    fn parse(body: &[u8]) -> Option<Content> {
        let mut content = Content::default();
        for line in str::from_utf8(body).ok()?.lines() {
            let (name, rest) = line.split_once(' ').unwrap_or((line, ""));
            let numbers = Vec::<u64>::from_iter(rest.split(' ').flat_map(str::parse));
            match (name, &numbers[..]) {
                ("program", _) => content.program = rest.parse().ok(),
                ("attested", &[term, position, answers]) => {
                    content.attested = Some(Attestation { term, position, answers })
                }
                ("closed", _) => content.is_closed = true,
                ("authorities", _) => content.authorities = numbers,
                ("starts", &[count]) => content.starts = count.try_into().ok()?,
                ("inside", &[index]) => content.inside = Some(index),
                ("deaths", &[index, count]) => {
                    content.deaths = Some((index, count.try_into().ok()?))
                }
                _ => {}
            }
        }
        Some(content)
    }
}

impl fmt::Display for Content {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.program.iter().try_for_each(|program| writeln!(f, "program {program}"))?;
        if let Some(Attestation { term, position, answers }) = self.attested {
            writeln!(f, "attested {term} {position} {answers}")?;
        }
        if self.is_closed {
            writeln!(f, "closed")?;
        }

        let runs = String::from_iter(self.authorities.iter().map(|run| format!(" {run}")));
        writeln!(f, "authorities{runs}")?;
        writeln!(f, "starts {}", self.starts)?;
        self.inside.iter().try_for_each(|index| writeln!(f, "inside {index}"))?;
        self.deaths.iter().try_for_each(|(index, count)| writeln!(f, "deaths {index} {count}"))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_longest_content_fits_and_is_read_back() {
        const MAX: u64 = u64::MAX;
        let content = Content {
            program: Some(ProgramId(MAX)),
            attested: Some(Attestation { term: MAX, position: MAX, answers: MAX }),
            is_closed: true,
            authorities: vec![MAX; MAX_AUTHORITIES],
            starts: u32::MAX,
            inside: Some(MAX),
            deaths: Some((MAX, u32::MAX)),
        };

        let body = format!("{:BODY_BYTES$}", content.to_string());
        assert_eq!(body.len(), BODY_BYTES);
        assert_eq!(Content::parse(body.as_bytes()), Some(content));
    }
}
