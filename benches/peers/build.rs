//! Compiles the libraries that are preloaded into replicas, with `cc`, which Rust needs as its linker.

use std::process::Command;

fn main() {
    let out = std::env::var("OUT_DIR").expect("Cargo sets it");
    for name in ["disk", "dump", "links"] {
        let source = format!("src/bin/peerbench/{name}.c");
        println!("cargo::rerun-if-changed={source}");

        let status = Command::new("cc")
            .args(["-O2", "-Wall", "-shared", "-fPIC", "-pthread", &source, "-ldl", "-o"])
            .arg(format!("{out}/{name}.so"))
            .status();
        assert!(status.is_ok_and(|status| status.success()), "`cc` cannot compile {source}");
    }
}
