//! The two pages of help: `-h` fits a screen, and `--help` has everything.
//!
//! The attributes of the arguments call these methods. For example, `#[arg(brief = "..")]` puts an
//! option into `-h`; without it, the option is only in `--help`.

use clap::{Arg, ArgAction, Command};

/// Help wraps at the width of the terminal, and at most at this many columns.
pub(crate) const MAX_COLUMNS: usize = 100;

/// `--help` and `--version`. Unlike the parser's own flags, they take no lines of `-h`.
pub(crate) fn flags() -> [Arg; 2] {
    let flag = |long, short| Arg::new(long).long(long).short(short).hide_short_help(true);
    let help = flag("help", 'h').action(ArgAction::Help).global(true).display_order(usize::MAX);
    let version = flag("version", 'V').action(ArgAction::Version);

    [
        help.help("Prints this help; -h prints a summary"),
        version.help("Prints the version, and the commit if it is known"),
    ]
}

pub(crate) trait Brief {
    /// Shows the argument in `-h` with this line. Its doc comment remains for `--help`.
    fn brief(self, line: &'static str) -> Self;
}

impl Brief for Arg {
    fn brief(self, line: &'static str) -> Arg {
        let details = self.get_help().cloned().unwrap_or_default();
        self.long_help(details).help(line)
    }
}

pub(crate) trait Epilogue {
    /// Ends `--help` with `text`, which has the examples and the exit codes, and `-h` with the
    /// first example. Removes the arguments without a [`Brief::brief`] line from `-h`.
    fn epilogue(self, text: &'static str) -> Self;
}

impl Epilogue for Command {
    fn epilogue(self, text: &'static str) -> Command {
        let example = text.lines().find_map(|line| Some(&line[line.find("heardof ")?..]));
        let example = example.expect("a test finds an example in every epilogue");
        let short =
            format!("Example: {example}\n`--help` shows all options, examples and exit codes.");

        self.after_help(short).after_long_help(text).mut_args(|argument| {
            let is_rare = argument.get_long_help().is_none();
            argument.hide_short_help(is_rare)
        })
    }
}
