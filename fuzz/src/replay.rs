//! The inputs that are kept, for ordinary tests.

use std::path::Path;

/// Runs every input that is kept, and looks whether the seeds are among them.
pub fn replay(target: &str, seeds: Vec<(&'static str, Vec<u8>)>, run: fn(&[u8])) {
    let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../fuzz/corpus").join(target);
    for (name, bytes) in &seeds {
        let path = folder.join(name);
        if std::env::var_os("BLESS").is_some() {
            std::fs::create_dir_all(&folder)
                .and_then(|()| std::fs::write(&path, bytes))
                .expect("written");
        }
        assert_eq!(
            std::fs::read(&path).ok().as_ref(),
            Some(bytes),
            "{}: `BLESS=1 cargo test -p {}` writes it",
            path.display(),
            env!("CARGO_PKG_NAME")
        );
    }
    for file in std::fs::read_dir(&folder).expect("there are seeds") {
        let path = file.expect("readable").path();
        println!("{}", path.display());
        run(&std::fs::read(&path).expect("readable"));
    }
}
