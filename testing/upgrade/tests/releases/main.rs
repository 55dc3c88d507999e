//! Programs written against earlier releases, with the data that those releases stored. They also
//! pin the API: if one no longer compiles, repair the library and not the program.

mod depot;
mod ledger;
mod orders;
mod rolling;
