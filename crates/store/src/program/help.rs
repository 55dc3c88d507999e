//! The two pages of help: `-h` fits a screen, and `--help` has everything.
//!
//! For example, `--compare` is only in `--help`, because it is not in [`COMMON_OPTIONS`].

use clap::Command;

/// Help wraps at the width of the terminal, and at most at this many columns.
pub(crate) const MAX_COLUMNS: usize = 100;

/// The parser does not wrap the usage, so its lines have at most 80 columns.
pub(crate) const USAGE: &str = "\
heardof-store --id NUMBER --peers ADDRESS,.. --clients ADDRESS,..
                     --storage FOLDER [--new-cluster] [--timeout MILLISECONDS]
       heardof-store --config FILE [--id NUMBER] ..
       heardof-store --join ADDRESS --peers ADDRESS --clients ADDRESS
                     --storage FOLDER [--timeout MILLISECONDS]
       heardof-store --follow ADDRESS --peers ADDRESS --clients ADDRESS
       heardof-store --members ADDRESS [--remove NAME | --transfer-leader NAME]
       heardof-store --snapshot ADDRESS | --reload-certificates ADDRESS
       heardof-store --finalize-formats ADDRESS
       heardof-store --backup ADDRESS --to FILE
       heardof-store --verify-backup FILE
       heardof-store --restore FILE --peers ADDRESS --clients ADDRESS
                     --storage FOLDER
       heardof-store --inspect FOLDER
       heardof-store --recover FOLDER [--with FOLDER].. --id NUMBER
                     --peers ADDRESS,.. --clients ADDRESS,..
                     [--skip-command INDEX].. [--assume-unfinished NAME]..
       heardof-store --certify FOLDER --peers ADDRESS,.. --clients ADDRESS,..
                     [--days DAYS]";

pub(crate) const EPILOGUE: &str = "\
Example, each in a terminal of its own:
  heardof-store --id 0 --peers 127.0.0.1:7100,127.0.0.1:7101,127.0.0.1:7102 \\
      --clients 127.0.0.1:6380,127.0.0.1:6381,127.0.0.1:6382 --storage data0 \\
      --new-cluster
  heardof-store --id 1 ..the same addresses.. --storage data1
  heardof-store --id 2 ..the same addresses.. --storage data2
  redis-cli -p 6381 set greeting hello

Empty folders found a cluster only if some replica has --new-cluster. Leave it out from the second \
start on: replicas with the wrong folders then wait, instead of serving an empty store.

Every replica has the whole state in memory. With --storage a command is answered once it is on \
the disks of a majority, and all replicas may stop at once. With --in-memory, a restarted replica \
fetches the state from the others: at least half of all replicas must still have it.

The data may take 2 GB. Beyond that, writes get the error OOM and deletions work. \
`redis-cli config set maxmemory 8gb` at any replica changes the limit for all.

SIGTERM and SIGINT stop a replica: it answers the commands it has accepted and hands over \
leadership. SIGHUP makes a replica with --certificates read them again. Events are logged to \
standard output, one per line, as key=value pairs.

Exit codes: 2 usage, environment, data that is damaged or of another cluster, or a state that \
differs from that of the others";

const SHORT_USAGE: &str = "\
heardof-store --id NUMBER --peers ADDRESS,.. --clients ADDRESS,..
       heardof-store --config FILE [--id NUMBER] ..";

const SHORT_EPILOGUE: &str = "\
Example: heardof-store --id 0 --peers 127.0.0.1:7100 --clients 127.0.0.1:6380 \\
             --storage data --new-cluster
`--help` shows all options, including backups, recovery and changes of members.";

/// The options that `-h` shows, each with its line.
const COMMON_OPTIONS: [(&str, &str); 10] = [
    ("config", "A configuration file; options override it"),
    ("id", "The index of this replica in the lists, from 0"),
    ("peers", "The addresses for traffic between replicas"),
    ("clients", "The addresses at which replicas accept clients"),
    ("storage", "The folder for journals and snapshots"),
    ("new_cluster", "Found the cluster; only at its first start"),
    ("password", "A file with the password of the cluster"),
    ("certificates", "A folder with certificates, for TLS"),
    ("join", "Join a cluster through a client address"),
    ("members", "List the replicas, as that replica sees them"),
];

/// Reduces the help of `command` to the page of `-h`.
pub(crate) fn shorten(command: Command) -> Command {
    command.override_usage(SHORT_USAGE).after_help(SHORT_EPILOGUE).mut_args(|option| {
        match COMMON_OPTIONS.iter().find(|(id, _)| option.get_id() == id) {
            Some((_, line)) => option.help(line).help_heading(None),
            None => option.hide_short_help(true),
        }
    })
}
