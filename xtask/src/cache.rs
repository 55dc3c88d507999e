//! Keeps build results that do not depend on the checkout in `$XDG_CACHE_HOME/heardof`, by default
//! `~/.cache/heardof`. Any entry may be deleted between runs.

use crate::Fallible;
use crate::files::empty_directory;
use etcetera::base_strategy::{BaseStrategy, Xdg};
use fs_err::{self as fs, File};
use std::hash::{DefaultHasher, Hash, Hasher};
use std::path::{Path, PathBuf};

/// The user's cache. Without a home directory, it is in `target`.
pub(crate) fn directory(root: &Path) -> PathBuf {
    let base = Xdg::new().map_or_else(|_| root.join("target/cache"), |xdg| xdg.cache_dir());
    base.join("heardof")
}

/// Returns the subdirectory of `cache` for `name` and `inputs`. If it is missing, `fill` writes its
/// content.
pub(crate) fn entry(
    cache: &Path,
    name: &str,
    inputs: impl Hash,
    fill: impl FnOnce(&Path) -> Fallible<()>,
) -> Fallible<PathBuf> {
    let mut hasher = DefaultHasher::new();
    inputs.hash(&mut hasher);
    let entry = cache.join(format!("{name}-{:016x}", hasher.finish()));
    let _lock = lock(cache, name)?;

    if !entry.exists() {
        // The rename is atomic, so an interrupted build leaves no entry.
        let partial = cache.join(format!("{name}.partial"));
        empty_directory(&partial)?;
        fill(&partial)?;
        fs::rename(&partial, &entry)?;
    }
    Ok(entry)
}

/// Waits for the lock `name` in `directory`, and holds it until the file is dropped.
pub(crate) fn lock(directory: &Path, name: &str) -> Fallible<File> {
    fs::create_dir_all(directory)?;
    let path = directory.join(format!("{name}.lock"));
    let file = File::create(&path)?;
    file.lock()?;
    Ok(file)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_complete_entry_with_the_same_inputs_is_reused() {
        let cache = Path::new(env!("CARGO_MANIFEST_DIR")).join("../target/tmp/cache");
        empty_directory(&cache).expect("it is writable");
        let fail = |entry: &Path| {
            fs::write(entry.join("half"), "").expect("it is writable");
            Err("interrupted".into())
        };

        assert!(entry(&cache, "a", 1, fail).is_err());
        let filled = entry(&cache, "a", 1, |_| Ok(())).expect("it is filled");
        assert!(!filled.join("half").exists());

        assert_eq!(entry(&cache, "a", 1, fail).expect("it is reused"), filled);
        assert!(entry(&cache, "a", 2, fail).is_err());
    }
}
