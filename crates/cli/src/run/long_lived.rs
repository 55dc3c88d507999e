//! `run` of a long-lived algorithm: a request for each line of standard input, and a line of
//! standard output for each output.

use super::{Process, end_event};
use crate::{Failure, Verdict};
use heardof_drivers::terminal::Terminal;
use heardof_net::{Ending, Impairment, Session, TransportKind};
use heardof_node::LongLived;
use heardof_sim::Lasting;
use std::time::Duration;

pub(super) fn run(
    Process { entry, args, cluster, input, limits, options, banner }: Process<'_>,
) -> Result<Verdict, Failure> {
    if cluster.transport == TransportKind::Udp && args.storage.is_some() && !args.json {
        eprintln!(
            "warning: UDP loses large messages, so a process that falls behind may never catch up; \
             set transport = \"tcp\" or \"tls\" in the cluster file"
        );
    }

    // Huge pages suit the checker. A service would grow by 2 MB whenever its allocator touches a
    // new one. A kernel that refuses the call changes only that.
    #[cfg(target_os = "linux")]
    let _ = rustix::thread::disable_transparent_huge_pages(true);

    let typed = entry.program();
    let settings = LongLived::of_typed(&typed);
    let mut session =
        Session::new(options, if args.no_rest { settings.without_rest() } else { settings });
    session.rounds = args.rounds.map(|rounds| rounds as u64);
    if let Some((condition, seed)) = args.condition.zip(args.condition_seed) {
        let lasting = Lasting::of(condition, seed, cluster.n());
        let link_delays = (0..cluster.n()).map(|to| lasting.delay(args.id, to)).collect();
        session.impairment = Some(Impairment::new(link_delays, lasting.sync_delay(args.id)));
        // A deaf member hears no peer, and must not exit for that.
        session.options.wait = Duration::MAX;
    }

    let mut terminal = Terminal::new(&typed, limits, cluster.n(), args.json, banner);
    let outcome =
        entry.typed.run_long_lived(&cluster, args.id, &input, &session, &mut terminal)?.outcome;
    if args.json {
        let mut event = end_event(&outcome);
        if outcome.ending == Ending::TimeLimit
            && session.rounds.is_some_and(|limit| outcome.rounds >= limit)
        {
            event["ending"] = "RoundLimit".into();
        }
        println!("{event}");
    }
    match (outcome.ending, terminal.rejected_lines()) {
        (Ending::Stopped(_), _) => Ok(Verdict::Violated),
        _ if terminal.has_broken_predicate() => Ok(Verdict::Violated),
        (_, 0) => Ok(Verdict::Holds),
        (_, count) => {
            Err(Failure::usage(format!("standard input: lines that were not requests: {count}")))
        }
    }
}
