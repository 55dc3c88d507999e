//! The arguments of `manual`.

use super::help::{Brief, Epilogue};
use clap::Args as Arguments;

/// `manual`
#[derive(Arguments, Debug)]
#[command(epilogue = "Examples:\n  heardof manual tutorial\n  heardof manual\n  heardof manual \
                      tls#renew-certificates\n  heardof manual --search expired \
                      certificate\n\nThe program contains the manual of its own version, so it \
                      needs no network.\n\nExit codes: 0 printed; 1 the search found nothing; 2 \
                      usage, or an unknown page or section")]
pub(crate) struct Manual {
    /// The page to print, or one of its sections with the subsections [default: the list of pages]
    #[arg(value_name = "PAGE[#SECTION]", brief = "What to print [default: the list of pages]")]
    pub page: Option<String>,
    /// Lists the sections that contain these words, or as many of them as possible. Case and
    /// endings such as -s and -ed do not matter. All further arguments are words, even `--seed`
    #[arg(long, value_name = "WORDS", num_args = 1.., allow_hyphen_values = true)]
    #[arg(conflicts_with = "page", brief = "Lists the sections that contain these words")]
    pub search: Vec<String>,
}
