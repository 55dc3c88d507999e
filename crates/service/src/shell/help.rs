//! The two pages of help: `-h` fits a screen, and `--help` has everything.
//!
//! For example, `--compare` is only in `--help`, because it is not in [`COMMON_OPTIONS`].

use clap::{Arg, Command};

/// What `--help` and `--version` say about a program.
#[derive(Clone, Debug)]
pub struct Description {
    /// The name of the executable.
    pub name: &'static str,
    /// What `--version` prints after the name.
    pub version: &'static str,
    /// The first line of the help.
    pub about: &'static str,
    /// The example of `-h`.
    pub short_example: String,
    /// The example of `--help`.
    pub example: String,
    /// A paragraph of `--help` about the program's own behaviour.
    pub details: String,
    /// Whether clients use HTTP at an address of its own, which `--http` sets.
    pub has_http: bool,
}

/// The name of that option.
pub(crate) const HTTP: &str = "http";

/// Help wraps at the width of the terminal, and at most at this many columns.
pub(crate) const MAX_COLUMNS: usize = 100;

/// The parser does not wrap the usage, so its lines have at most 80 columns.
const USAGE: &str = "\
PROGRAM --id NUMBER --peers ADDRESS,.. --clients ADDRESS,..
        INDENT --storage FOLDER [--new-cluster] [--timeout MILLISECONDS] HTTP
       PROGRAM --config FILE [--id NUMBER] ..
       PROGRAM --join ADDRESS --peers ADDRESS --clients ADDRESS
        INDENT --storage FOLDER [--timeout MILLISECONDS] HTTP
       PROGRAM --follow ADDRESS --peers ADDRESS --clients ADDRESS HTTP
       PROGRAM --members ADDRESS [--remove NAME | --transfer-leader NAME]
       PROGRAM --snapshot ADDRESS | --reload-certificates ADDRESS
       PROGRAM --finalize-formats ADDRESS
       PROGRAM --backup ADDRESS --to FILE
       PROGRAM --verify-backup FILE
       PROGRAM --restore FILE --peers ADDRESS --clients ADDRESS
        INDENT --storage FOLDER
       PROGRAM --inspect FOLDER
       PROGRAM --recover FOLDER [--with FOLDER].. --id NUMBER
        INDENT --peers ADDRESS,.. --clients ADDRESS,..
        INDENT [--skip-command INDEX].. [--assume-unfinished NAME]..
       PROGRAM --certify FOLDER --peers ADDRESS,.. --clients ADDRESS,..
        INDENT [--days DAYS]";

const FOUNDING: &str = "\
Empty folders found a cluster only if some replica has --new-cluster. Leave it out from the second \
start on: replicas with the wrong folders then wait, instead of serving an empty store.

Every replica has the whole state in memory. With --storage a command is answered once it is on \
the disks of a majority, and all replicas may stop at once. With --in-memory, a restarted replica \
fetches the state from the others: at least half of all replicas must still have it.";

const SIGNALS: &str = "\
SIGTERM and SIGINT stop a replica: it answers the commands it has accepted and hands over \
leadership. SIGHUP makes a replica with --certificates read them again. Events are logged to \
standard output, one per line, as key=value pairs.

Exit codes: 2 usage, environment, data that is damaged or of another cluster, or a state that \
differs from that of the others";

const SHORT_USAGE: &str = "\
PROGRAM --id NUMBER --peers ADDRESS,.. --clients ADDRESS,.. HTTP
       PROGRAM --config FILE [--id NUMBER] ..";

const SHORT_EPILOGUE: &str =
    "`--help` shows all options, including backups, recovery and changes of members.";

/// The options that `-h` shows, each with its line.
const COMMON_OPTIONS: [(&str, &str); 11] = [
    ("config", "A configuration file; options override it"),
    ("id", "The index of this replica in the lists, from 0"),
    ("peers", "The addresses for traffic between replicas"),
    ("clients", "The addresses at which replicas accept clients"),
    (HTTP, "The address at which this replica serves HTTP"),
    ("storage", "The folder for journals and snapshots"),
    ("new_cluster", "Found the cluster; only at its first start"),
    ("password", "A file with the password of the cluster"),
    ("certificates", "A folder with certificates, for TLS"),
    ("join", "Join a cluster through a client address"),
    ("members", "List the replicas, as that replica sees them"),
];

/// Gives `command` the name, the page of `--help` and the own options of a program.
pub(crate) fn describe(command: Command, program: &Description) -> Command {
    let Description { example, details, .. } = program;
    let command = command
        .name(program.name)
        .version(program.version)
        .about(program.about)
        .override_usage(usage(USAGE, program))
        .after_help(format!("{example}\n\n{FOUNDING}\n\n{details}\n\n{SIGNALS}"));
    if !program.has_http {
        return command;
    }

    let http = Arg::new(HTTP).long(HTTP).value_name("ADDRESS").help_heading("The replica").help(
        "Where this replica serves HTTP: one address, or one for each entry of --peers. Beyond \
         loopback it needs --certificates and --password",
    );
    // `mut_arg` would move an option to the end.
    command.arg(http.display_order(3)).mut_args(|option| match option.get_id().as_str() {
        "clients" => option.help(OPERATOR_ADDRESSES),
        "listen_clients" => option
            .help("Where this replica listens for operators, if not at its entry of --clients"),
        "password" => option.help(
            "A file with the password with which clients (Authorization: Bearer) and replicas \
             authenticate",
        ),
        _ => option,
    })
}

const OPERATOR_ADDRESSES: &str = "The addresses for operators and joining replicas";

/// Reduces the help of `command` to the page of `-h`.
pub(crate) fn shorten(command: Command, program: &Description) -> Command {
    let epilogue = format!("{}\n{SHORT_EPILOGUE}", program.short_example);
    command.override_usage(usage(SHORT_USAGE, program)).after_help(epilogue).mut_args(|option| {
        match COMMON_OPTIONS.iter().find(|(id, _)| option.get_id() == id) {
            Some(("clients", _)) if program.has_http => option.help_heading(None),
            Some((_, line)) => option.help(line).help_heading(None),
            None => option.hide_short_help(true),
        }
    })
}

/// A line that goes on is aligned with the first option. `HTTP` marks the forms that serve.
fn usage(forms: &str, program: &Description) -> String {
    let indent = " ".repeat(program.name.len());
    let http = if program.has_http { "\n        INDENT --http ADDRESS" } else { "" };
    forms.replace(" HTTP", http).replace("INDENT ", &indent).replace("PROGRAM", program.name)
}
