//! Keeps build results that do not depend on the checkout in `$XDG_CACHE_HOME/heardof`, by default
//! `~/.cache/heardof`. Any entry may be deleted between runs.

use crate::files::{at, empty_directory, output};
use std::fs::{self, File};
use std::hash::{DefaultHasher, Hash, Hasher};
use std::path::{Path, PathBuf};
use std::process::Command;

/// A directory with one subdirectory for each complete result.
pub struct Cache {
    directory: PathBuf,
    /// The version and the host of the compiler, which are a part of every key.
    toolchain: String,
}

impl Cache {
    /// The user's cache. Without a home directory, it is in `target`.
    pub fn open(root: &Path) -> Result<Cache, String> {
        let base = std::env::var_os("XDG_CACHE_HOME")
            .map(PathBuf::from)
            .filter(|path| path.is_absolute())
            .or_else(|| Some(std::env::home_dir()?.join(".cache")))
            .unwrap_or_else(|| root.join("target/cache"));
        let toolchain = output(Command::new("rustc").arg("-vV").current_dir(root))?;

        Ok(Cache { directory: base.join("heardof"), toolchain })
    }

    /// Returns the directory for `name` and `inputs`. If it is missing, `fill` writes its content.
    pub fn entry(
        &self,
        name: &str,
        inputs: impl Hash,
        fill: impl FnOnce(&Path) -> Result<(), String>,
    ) -> Result<PathBuf, String> {
        let mut hasher = DefaultHasher::new();
        (&self.toolchain, inputs).hash(&mut hasher);
        let entry = self.directory.join(format!("{name}-{:016x}", hasher.finish()));
        let _lock = lock(&self.directory, name)?;

        if !entry.exists() {
            // The rename is atomic, so an interrupted build leaves no entry.
            let partial = self.directory.join(format!("{name}.partial"));
            empty_directory(&partial)?;
            fill(&partial)?;
            fs::rename(&partial, &entry).map_err(at(&entry))?;
        }
        Ok(entry)
    }
}

/// Waits for the lock `name` in `directory`, and holds it until the file is dropped.
pub fn lock(directory: &Path, name: &str) -> Result<File, String> {
    fs::create_dir_all(directory).map_err(at(directory))?;
    let path = directory.join(format!("{name}.lock"));
    let file = File::create(&path).map_err(at(&path))?;
    file.lock().map_err(at(&path))?;
    Ok(file)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_complete_entry_with_the_same_inputs_is_reused() {
        let directory = Path::new(env!("CARGO_MANIFEST_DIR")).join("../target/tmp/cache");
        empty_directory(&directory).expect("it is writable");
        let cache = Cache { directory, toolchain: "1".into() };
        let fail = |entry: &Path| {
            fs::write(entry.join("half"), "").expect("it is writable");
            Err("interrupted".to_string())
        };

        assert!(cache.entry("a", 1, fail).is_err());
        let entry = cache.entry("a", 1, |_| Ok(())).expect("it is filled");
        assert!(!entry.join("half").exists());

        assert_eq!(cache.entry("a", 1, fail), Ok(entry));
        assert!(cache.entry("a", 2, fail).is_err());
        assert!(Cache { toolchain: "2".into(), ..cache }.entry("a", 1, fail).is_err());
    }
}
