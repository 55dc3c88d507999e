//! The faulty members of a local cluster: `--faulty 3 --lies twins,claim`. Each is an OS process of
//! the hidden command `faulty-member`.

use super::Plan;
use crate::registry::{Entry, Registry};
use crate::run::assumed;
use crate::{Failure, Verdict, args};
use heardof_core::{Datum, Pid, Set};
use heardof_net::{Cluster, FaultyOptions, Options};
use heardof_node::LongLived;
use heardof_node::faulty::{Behaviour, Lie};
use heardof_sim::campaign::tolerated;
use serde_json::{Map, json};
use std::path::Path;
use std::process::Command;

/// Lies as `--lies` takes them.
pub(super) fn names(lies: &[Lie]) -> String {
    lies.iter().map(|lie| lie.name()).collect::<Vec<_>>().join(",")
}

/// The members that `--faulty` names, if the algorithm tolerates them.
pub(super) fn members(
    entry: &Entry,
    args: &args::Cluster,
    parameters: &Datum,
) -> Result<Set<Pid>, Failure> {
    if let Some(id) = args.liars.faulty.iter().find(|id| **id >= args.n()) {
        return Err(Failure::usage(format!(
            "--faulty {id}: expected a process of this cluster, 0 to {}",
            args.n() - 1
        )));
    }
    if let Some((id, _)) = args.kills.iter().find(|(id, _)| args.liars.faulty.contains(id)) {
        return Err(Failure::usage(format!(
            "--kill {id}: expected a correct process, found one of --faulty"
        )));
    }
    let members: Set<Pid> = args.liars.faulty.iter().map(|id| Pid::new(*id)).collect();
    let most = entry.machine.faults(parameters).map_or(0, tolerated).min(args.n() - 1);
    if members.len() > most {
        let (name, n, found) = (&entry.name, args.n(), members.len());
        return Err(Failure::usage(format!(
            "--faulty: with {n} processes {name} tolerates {most} faulty members, found {found}"
        )));
    }
    Ok(members)
}

impl Plan<'_> {
    pub(super) fn is_faulty(&self, id: usize) -> bool {
        self.faulty.contains(&Pid::new(id))
    }

    /// Adds the arguments that start a faulty member. Its second twin has the input of another
    /// process.
    pub(super) fn faulty_arguments(&self, command: &mut Command, file: &Path, id: usize) {
        let own = &self.inputs[id];
        let other = self.inputs.iter().find(|input| *input != own).unwrap_or(own);
        command.args(["faulty-member", self.entry.argument(), "--cluster"]).arg(file);
        command.args([
            format!("--id={id}"),
            format!("--input={own}"),
            format!("--input={other}"),
            format!("--seed={}", self.seed),
        ]);
        command.arg(format!("--lies={}", names(&self.args.liars.lies)));
        command.args(self.faulty.iter().map(|p| format!("--accomplice={}", p.index())));
        if let Some(run) = self.long_lived {
            command.arg("--long-lived").args((!run.has_requests).then_some("--no-rest"));
        }
    }
}

/// `faulty-member`: runs until its standard input ends, and then prints how often it has lied.
pub(crate) fn run(registry: &Registry, args: &args::FaultyMember) -> Result<Verdict, Failure> {
    let (entry, cluster) = (registry.running(&args.algorithm)?, Cluster::read(&args.cluster)?);
    let mut options = Options::new(entry.fingerprint);
    (options.seed, options.passes_on) = (args.seed, entry.program().forwards_outputs());
    options.grace = (!assumed(entry).is_empty()).then_some(cluster.round_timeout);
    let mut behaviour = Behaviour::new(&args.lies, args.seed);
    behaviour.accomplices =
        args.accomplices.iter().map(|id| cluster.process(*id)).collect::<Result<_, _>>()?;
    let mut faulty = FaultyOptions::new(options, behaviour);
    let settings = args.long_lived.then(|| LongLived::of_typed(&entry.program()));
    faulty.long_lived =
        settings.map(|settings| if args.no_rest { settings.without_rest() } else { settings });
    let reader = std::thread::spawn(|| std::io::copy(&mut std::io::stdin(), &mut std::io::sink()));
    let told = entry
        .typed
        .run_faulty(&cluster, args.id, &args.inputs, &faulty, &|| reader.is_finished())?;
    let lies: Map<_, _> =
        told.into_iter().map(|(lie, times)| (lie.to_string(), json!(times))).collect();
    println!("{}", json!({ "event": "end", "lies": lies }));
    Ok(Verdict::Holds)
}
