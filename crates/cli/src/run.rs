//! `run`: one process of a real cluster.

mod long_lived;

use crate::args;
use crate::registry::{Entry, Registry};
use crate::show::spinner;
use crate::{Failure, Verdict};
use heardof_core::ir::inflow::Inflow;
use heardof_core::ir::size_limits::SizeLimits;
use heardof_core::{Datum, Pid};
use heardof_drivers::terminal::print_event;
use heardof_drivers::typed::default_input;
use heardof_net::cluster::assumed_predicates;
use heardof_net::{Cluster, Ending, Event, Options, Outcome, Recovery, TransportKind};
use heardof_net::{consent, directory};
use heardof_node::Output;
use rustls::pki_types::ServerName;
use serde_json::json;
use std::path::Path;

/// The safety predicates that the algorithm does not enforce by waiting: the network must keep
/// them.
pub(crate) fn assumed(entry: &Entry) -> Vec<String> {
    assumed_predicates(entry.machine.algorithm())
}

/// The cluster file, if it fits the algorithm and the arguments.
fn cluster_of(entry: &Entry, args: &args::Run) -> Result<Cluster, Failure> {
    let mut cluster = Cluster::read(&args.cluster)?;
    if args.insecure {
        cluster.protection = heardof_net::Protection::Waived;
    }
    cluster.accepts(entry.machine.algorithm(), cluster.recovery == Some(Recovery::Disk))?;
    if args.id >= cluster.n() {
        let message = format!(
            "{}: expected an --id of 0 to {}, found {}",
            args.cluster.display(),
            cluster.n() - 1,
            args.id
        );
        return Err(Failure::usage(message));
    }
    Ok(cluster)
}

/// Refuses a start that may have forgotten the votes of an earlier one. The peers may have exited
/// or forgotten them too, so only the operator can know.
fn check_storage(cluster: &Cluster, args: &args::Run) -> Result<(), Failure> {
    let has_consent = args.new_cluster || consent::is_in_environment();
    match (&args.storage, cluster.recovery) {
        (None, Some(Recovery::None)) if !args.in_memory => Err(Failure::usage(format!(
            "expected --storage FOLDER, with recovery = \"disk\" in {}; or --in-memory, for a \
             process that is never started again",
            args.cluster.display()
        ))),
        (Some(folder), Some(Recovery::Disk))
            if !has_consent && !directory(folder).log_path(Pid::new(args.id)).exists() =>
        {
            Err(Failure::usage(format!(
                "{} has no state of p{}. If the process has run before, start it with its folder: \
                 check the path and the mounts. If this is its first start, add --new-cluster",
                std::path::absolute(folder).as_ref().unwrap_or(folder).display(),
                args.id
            )))
        }
        // The driver refuses a folder that does not fit the cluster file.
        _ => Ok(()),
    }
}

pub(crate) fn run(registry: &Registry, args: &args::Run) -> Result<Verdict, Failure> {
    let entry = registry.running(&args.algorithm)?;
    let cluster = cluster_of(entry, args)?;
    let (a, assumed) = (entry.machine.algorithm(), assumed(entry));
    let input = match &args.input {
        Some(input) => input.clone(),
        None => {
            let input = default_input(&a.input, args.id, cluster.n());
            input
                .ok_or_else(|| Failure::usage(format!("--input is required: a {}", a.input)))?
                .to_string()
        }
    };
    let limits = SizeLimits::of(&entry.program());
    // The driver reports an input that does not parse.
    if let Ok(value) = Datum::parse(&input, &a.input) {
        let checked = limits.check(Inflow::Input, &value);
        checked.map_err(|why| Failure::usage(format!("--input {input}: {why}")))?;
    }

    check_storage(&cluster, args)?;

    let mut options = Options::new(entry.fingerprint);
    (options.trace, options.storage) = (args.trace.clone(), args.storage.clone());
    (options.wait, options.linger, options.time_limit) = (args.wait, args.linger, args.time_limit);
    options.passes_on = entry.program().forwards_outputs();
    options.seed = args.seed.unwrap_or(options.seed);
    if !assumed.is_empty() {
        // Synchrony is assumed: no process runs ahead of the clock.
        options.grace = Some(cluster.round_timeout);
    }
    let predicates = if assumed.is_empty() {
        String::new()
    } else {
        format!(", assuming {}", assumed.join(", "))
    };
    let banner = (!args.json).then(|| {
        format!("p{} of {}: {} with input {input}{predicates}", args.id, cluster.n(), entry.name)
    });
    let process = Process { entry, args, cluster, input, limits, options, banner };
    if args.long_lived || entry.program().lifetime().is_long_lived() {
        return long_lived::run(process);
    }
    if args.rounds.is_some() || args.no_rest {
        return Err(Failure::usage(format!(
            "{} decides once: --rounds and --no-rest need --long-lived",
            entry.name
        )));
    }
    decide(process)
}

/// A process that is about to start.
struct Process<'a> {
    entry: &'a Entry,
    args: &'a args::Run,
    cluster: Cluster,
    input: String,
    limits: SizeLimits,
    options: Options,
    /// Its first line. It comes with the first event, so a process that fails to start says only
    /// why.
    banner: Option<String>,
}

fn decide(
    Process { entry, args, cluster, input, options, mut banner, .. }: Process<'_>,
) -> Result<Verdict, Failure> {
    let bar = spinner(args.json);
    bar.set_message(format!("p{} waits for the others", args.id));
    let (mut entered, mut broken) = (false, vec![]);
    let mut tell = |news: &Event<'_>| {
        if let (Event::Refused(refused), false) = (news, args.json) {
            // It still waits, perhaps for this peer.
            return bar.suspend(|| eprintln!("{refused}"));
        }
        if let Some(banner) = banner.take() {
            bar.finish_and_clear();
            eprintln!("{banner}");
        }
        if let Event::Broken { predicate, .. } = news {
            if broken.contains(predicate) {
                return;
            }
            broken.push(*predicate);
        }
        if !matches!(news, Event::Output(Output::Entered { .. }))
            || !std::mem::replace(&mut entered, true)
        {
            print_event(news, args.json);
        }
    };
    let outcome = entry.typed.run(&cluster, args.id, &input, &options, &mut tell);
    bar.finish_and_clear();
    let outcome = outcome?;
    if args.json {
        println!("{}", end_event(&outcome));
    }
    if outcome.ending == Ending::TimeLimit && !args.json {
        // Why there is no decision, as far as this process can tell.
        outcome.seen.iter().filter(|seen| seen.lately > 0).for_each(|seen| eprintln!("{seen}"));
    }
    if outcome.counters.panics > 0 && !matches!(outcome.ending, Ending::Stopped(_)) {
        eprintln!(
            "warning: received values made `update` panic, so their messages counted as lost; \
             `prove` finds such arithmetic"
        );
    }
    Ok(match outcome.ending {
        _ if !broken.is_empty() => Verdict::Violated,
        Ending::Retired => Verdict::Holds,
        Ending::Stopped(_) => Verdict::Violated,
        Ending::TimeLimit => Verdict::Undecided,
    })
}

/// The last line of `run --json`.
fn end_event(outcome: &Outcome) -> serde_json::Value {
    let counters: serde_json::Map<String, serde_json::Value> =
        outcome.counters.iter().map(|(name, value)| (name.into(), value.into())).collect();
    json!({
        "event": "end", "ending": format!("{:?}", outcome.ending), "rounds": outcome.rounds, "counters": counters, "overflow": outcome.overflow,
        "strangers": outcome.strangers, "refused": outcome.refused.iter().map(ToString::to_string).collect::<Vec<_>>(),
        "injected_loss": outcome.injected_loss, "milliseconds": outcome.decided_after.as_millis() as u64,
        "predicates": outcome.seen.iter().map(|seen| json!({ "name": seen.predicate, "rounds": seen.rounds, "broken": seen.broken,
            "lately": seen.lately })).collect::<Vec<_>>(),
        "forwarded": outcome.forwarded_by.map(|p| p.index()), "recovered": outcome.recovered, "full_disk": outcome.full_disk,
    })
}

/// A cluster for one run gets its certificates and signing keys with its file, if it needs them.
pub(crate) fn secure(transport: TransportKind, signs: bool, file: &Path) -> Result<(), Failure> {
    if transport == TransportKind::Tls || signs {
        heardof_net::make_certificates(&Cluster::read(file)?)?;
    }
    Ok(())
}

/// `certificates`: creates or renews those of a cluster.
pub(crate) fn certificates(args: &args::Certificates) -> Result<Verdict, Failure> {
    let cluster = Cluster::read(&args.cluster)?;
    check_name(&cluster)?;

    let folder = cluster.certificates.display();
    let issuance = heardof_net::Issuance::default();
    let issuance = args.days.map_or(issuance, |days| issuance.valid_for_days(days));
    let has = |file| cluster.certificates.join(file).exists();

    if args.renew {
        issuance.renew(&cluster)?;
        println!("{folder}: renewed two files for each process, such as p0.pem and p0.key");
    } else if has(heardof_net::AUTHORITY) && has("signers.pem") {
        return Err(Failure::usage(format!(
            "{folder} has certificates, which were not overwritten; to replace them, add --renew \
             --days DAYS"
        )));
    } else if has(heardof_net::AUTHORITY) {
        issuance.make(&cluster)?;
        println!(
            "{folder}: kept the certificates; added signers.pem for all processes, and a signing \
             key for each, such as p0.sign"
        );
        return Ok(Verdict::Holds);
    } else {
        issuance.make(&cluster)?;
        println!(
            "{folder}: ca.pem and signers.pem for all processes, and three files for each \
             process, such as p0.pem, p0.key and p0.sign"
        );
    }

    let key = heardof_net::authority_key(&cluster.certificates);
    println!(
        "the certificates are {issuance} (--days); store {} offline, for --renew",
        key.display()
    );
    Ok(Verdict::Holds)
}

/// Refuses a cluster whose processes would refuse their own certificates. Without TLS they use only
/// the signing keys, for which any name will do.
fn check_name(cluster: &Cluster) -> Result<(), Failure> {
    // A server name may end with a dot, but then it matches no certificate.
    let is_valid = |name: String| !name.ends_with('.') && ServerName::try_from(name).is_ok();
    let mut names = Pid::all(cluster.n()).map(|p| heardof_net::certificate_name(cluster, p));
    if cluster.transport != TransportKind::Tls || names.all(is_valid) {
        return Ok(());
    }

    let problem = format!(
        "with TLS, expected a cluster name of letters, digits, `-` and `.` that is a valid DNS \
         name, found {:?}; see `heardof manual tls#the-name-of-the-cluster`",
        cluster.name
    );
    Err(cluster.problem(problem).into())
}
