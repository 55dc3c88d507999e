//! Runs programs under callgrind, and reads the totals of its profiles. `benches/peers` includes
//! this file.

use std::path::Path;
use std::process::Command;

/// The functions of the C library through which Rust allocates.
const ALLOCATORS: [&str; 4] = ["malloc", "calloc", "realloc", "posix_memalign"];
const SYNCS: [&str; 2] = ["fsync", "fdatasync"];
/// Callgrind counts each byte of a `rep movsb` as an instruction, so glibc must not use it.
const TUNABLES: &str =
    "glibc.cpu.x86_rep_movsb_threshold=0x7fffffff:glibc.cpu.x86_rep_stosb_threshold=0x7fffffff";

/// The totals of a profile, over all threads.
#[derive(Clone, Copy, Default, PartialEq, Debug)]
pub(crate) struct Counts {
    /// In user space.
    pub instructions: u64,
    /// Reallocations count too.
    pub allocations: u64,
    pub system_calls: u64,
    pub syncs: u64,
}

/// The caller adds the program. Each of its calls of `getppid` dumps the counts since the last one,
/// to `PROFILE.1`, `PROFILE.2` and so on.
pub(crate) fn command(profile: &Path) -> Command {
    let mut command = Command::new("valgrind");
    command
        .args(["--tool=callgrind", "--quiet", "--collect-systime=yes", "--compress-strings=no"])
        .args(["--dump-before=getppid", "--vgdb=no"])
        .arg(format!("--callgrind-out-file={}", profile.display()))
        .env("GLIBC_TUNABLES", TUNABLES);
    command
}

impl Counts {
    pub(crate) fn read(profile: &Path) -> Result<Counts, String> {
        let name = profile.display();
        let text = std::fs::read_to_string(profile).map_err(|error| format!("{name}: {error}"))?;
        Counts::parse(&text).ok_or_else(|| format!("{name}: expected a whole profile of callgrind"))
    }

    fn parse(profile: &str) -> Option<Counts> {
        let words = |key| Some(profile.lines().find_map(|line| line.strip_prefix(key))?.split(' '));
        let total = |event| {
            let column = words("events: ")?.position(|name| name == event)?;
            // Callgrind omits zeros at the end of a line.
            words("totals: ")?.nth(column).unwrap_or("0").parse().ok()
        };

        Some(Counts {
            instructions: total("Ir")?,
            allocations: calls(profile, &ALLOCATORS)?,
            system_calls: total("sysCount")?,
            syncs: calls(profile, &SYNCS)?,
        })
    }
}

/// How often other functions have called one of these.
fn calls(profile: &str, functions: &[&str]) -> Option<u64> {
    // A name may end in a symbol version or a recursion depth.
    let is_listed =
        |name: &str| name.split(['@', '\'']).next().is_some_and(|name| functions.contains(&name));
    let mut caller = "";
    let mut callee = "";
    let mut sum = 0;

    for (key, value) in profile.lines().filter_map(|line| line.split_once('=')) {
        match key {
            "fn" => caller = value,
            "cfn" => callee = value,
            "calls" if is_listed(callee) && !is_listed(caller) => {
                sum += value.split(' ').next()?.parse::<u64>().ok()?;
            }
            _ => {}
        }
    }
    Some(sum)
}

#[cfg(test)]
mod tests {
    use super::*;

    const BODY: &str = "events: Ir sysCount sysTime\nfn=main\ncfn=malloc\ncalls=5 0\ncfn=free\n\
        calls=9 0\ncfn=realloc'2\ncalls=2 0\ncfn=fdatasync@@GLIBC_2.2.5\ncalls=3 0\nfn=realloc\n\
        cfn=malloc\ncalls=1 0\n";

    #[test]
    fn a_nested_allocation_counts_once() {
        let expected = Counts { instructions: 900, allocations: 7, system_calls: 4, syncs: 3 };
        assert_eq!(Counts::parse(&format!("{BODY}totals: 900 4\n")), Some(expected));
    }

    #[test]
    fn a_truncated_profile_is_rejected() {
        assert_eq!(Counts::parse(BODY), None);
    }
}
