//! Writes the JavaScript bindings of a module: `heardof-bindgen MODULE.wasm DIRECTORY`.
//!
//! Unlike an installed `wasm-bindgen`, this program always has the version of the lock file.

use std::error::Error;
use wasm_bindgen_cli_support::Bindgen;

fn main() -> Result<(), Box<dyn Error>> {
    let arguments: Vec<_> = std::env::args_os().collect();
    let [_, module, directory] = arguments.as_slice() else {
        return Err("expected a module and a directory".into());
    };

    let mut bindgen = Bindgen::new();
    bindgen.input_path(module).web(true)?.demangle(false).remove_name_section(true);
    Ok(bindgen.generate(directory)?)
}
