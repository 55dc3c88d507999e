//! `completions`: the script with which a shell completes commands and options.
//!
//! Example: after `source <(heardof completions bash)`, the tab key turns `heardof explo` into
//! `heardof explore`.

use crate::show::program;
use crate::{Verdict, args};
use clap::CommandFactory;

pub(crate) fn completions(args: &args::Completions) -> Verdict {
    let mut script = vec![];
    clap_complete::generate(args.shell, &mut args::Args::command(), program(), &mut script);
    print!("{}", String::from_utf8_lossy(&script));
    Verdict::Holds
}
