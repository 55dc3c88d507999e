//! The files of proved implications, such as `~/.cache/heardof/proofs/DIGEST`.
//!
//! A line is `GOAL HYPOTHESIS .. CHECKSUM`. Each line is a fact by itself, and its checksum also
//! covers the format and the owner of the file. So processes append without a lock: a torn, damaged
//! or foreign line is ignored. An error of the file system only loses lines.

use super::digest::sha256;
use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::fs::{self, File};
use std::io::{self, Read, Write};
use std::path::Path;

const FORMAT: &str = "proofs 1";
/// A file of this size takes no more lines. One of half this size loses its older lines when it is
/// opened.
const MAX_FILE_BYTES: usize = 4 << 20;
/// Beyond this number, the files that were written longest ago are removed.
const MAX_FILES: usize = 32;

pub(crate) struct Store {
    /// The digest of format and owner.
    name: String,
    /// The lines at the time of opening, by goal. Their checksums are not yet verified.
    lines: BTreeMap<String, Vec<String>>,
    /// `None` if the file is not writable.
    appender: Option<File>,
}

impl Store {
    /// The implications that were stored under the same `owner`.
    pub(crate) fn open(directory: &Path, owner: &str) -> Store {
        let name = sha256(&format!("{FORMAT} {owner}"));
        let path = directory.join(&name);
        let mut bytes = vec![];
        let _ = File::open(&path).map(|f| f.take(MAX_FILE_BYTES as u64).read_to_end(&mut bytes));

        let mut lines: BTreeMap<String, Vec<String>> = BTreeMap::new();
        for line in String::from_utf8_lossy(&bytes).lines() {
            if let Some((goal, _)) = line.split_once(' ') {
                lines.entry(goal.into()).or_default().push(line.into());
            }
        }

        if bytes.len() > MAX_FILE_BYTES / 2 {
            let _ = fs::write(&path, &bytes[bytes.len() - MAX_FILE_BYTES / 2..]);
        }
        let _ = fs::create_dir_all(directory);
        let appender = File::options().create(true).append(true).open(&path).ok();
        let _ = evict_others(directory, &path);
        Store { name, lines, appender }
    }

    /// Whether some of the hypotheses are known to imply the goal.
    pub(crate) fn implies(&self, hypotheses: &[&str], goal: &str) -> bool {
        let lines = self.lines.get(goal).into_iter().flatten();
        lines.filter_map(|line| line.rsplit_once(' ')).any(|(fact, checksum)| {
            fact.split(' ').skip(1).all(|needed| hypotheses.contains(&needed))
                && checksum == self.checksum(fact)
        })
    }

    /// Stores that the hypotheses imply the goal.
    pub(crate) fn add(&self, hypotheses: &[&str], goal: &str) {
        let Some(mut file) = self.appender.as_ref() else { return };
        let fact = [&[goal], hypotheses].concat().join(" ");
        // The line feed comes first, so that a torn line does not damage the next one.
        let line = format!("\n{fact} {}", self.checksum(&fact));

        let room = MAX_FILE_BYTES.saturating_sub(line.len()) as u64;
        if file.metadata().is_ok_and(|file| file.len() < room) && !self.implies(hypotheses, goal) {
            let _ = file.write_all(line.as_bytes());
        }
    }

    fn checksum(&self, fact: &str) -> String {
        sha256(&format!("{} {fact}", self.name))
    }
}

fn evict_others(directory: &Path, own: &Path) -> io::Result<()> {
    let mut others = vec![];
    for entry in fs::read_dir(directory)? {
        let entry = entry?;
        let path = entry.path();
        // A name of another length is not a digest, so the file is not ours.
        if path != own && path.as_os_str().len() == own.as_os_str().len() {
            others.push((Reverse(entry.metadata()?.modified()?), path));
        }
    }

    others.sort();
    others.iter().skip(MAX_FILES - 1).try_for_each(|(_, path)| fs::remove_file(path))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn concurrent_writers_keep_their_lines() {
        let directory = tempfile::tempdir().unwrap();
        let open = || Store::open(directory.path(), "owner");
        let [first, second] = [open(), open()];
        first.add(&["a", "b"], "g");
        second.add(&[], "h");

        assert!(open().implies(&["c", "b", "a"], "g") && open().implies(&[], "h"));
        assert!(!open().implies(&["a", "c"], "g") && !open().implies(&["a", "b"], "i"));
    }

    #[test]
    fn a_damaged_or_foreign_line_proves_nothing() {
        let directory = tempfile::tempdir().unwrap();
        let open = |owner| Store::open(directory.path(), owner);
        let path = |owner| directory.path().join(open(owner).name);
        open("old").add(&["a", "b"], "g");
        let bytes = fs::read(path("old")).unwrap();

        fs::write(path("new"), &bytes).unwrap();
        assert!(!open("new").implies(&["a", "b"], "g"));

        for k in 1..bytes.len() {
            let rest = bytes.get(k + 2..).unwrap_or_default();
            for tail in [&[], rest, &[b"\xff\xff", rest].concat()] {
                fs::write(path("old"), [&bytes[..k], tail].concat()).unwrap();
                assert!(!open("old").implies(&["a", "b"], "g"), "byte {k}");

                open("old").add(&["a", "b"], "g");
                assert!(open("old").implies(&["a", "b"], "g"), "byte {k}");
            }
        }
    }

    #[test]
    fn sizes_are_bounded() {
        let directory = tempfile::tempdir().unwrap();
        let open = |owner: usize| Store::open(directory.path(), &owner.to_string());
        let large = "a".repeat(MAX_FILE_BYTES / 4);
        let store = open(0);
        (0..5).for_each(|goal| store.add(&[&large], &goal.to_string()));
        assert!(fs::read(directory.path().join(&store.name)).unwrap().len() <= MAX_FILE_BYTES);

        open(0).add(&[&large], "new");
        let store = open(0);
        assert!(store.implies(&[&large], "new") && !store.implies(&[&large], "0"));

        (0..2 * MAX_FILES).for_each(|owner| drop(open(owner)));
        assert_eq!(fs::read_dir(directory.path()).unwrap().count(), MAX_FILES);
    }
}
