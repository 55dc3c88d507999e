//! Runs a replica with the signals and the event log of a service.

use super::Program;
use super::error::Error;
use super::lines::Lines;
use super::options::Serving;
use super::settings::Listen;
use heardof_log::{Address, Builder, Config, Event, Start, internal};
use signal_hook::consts::{SIGHUP, SIGINT, SIGTERM};
use std::ffi::c_int;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

/// A replica that is about to start.
#[derive(Debug)]
#[non_exhaustive]
pub struct Replica {
    /// It has the settings of the command line, the signals and the event log.
    pub builder: Builder,
    /// The configuration in that builder.
    pub config: Config,
    /// The address that `--http` gives this replica.
    pub http: Option<Address>,
    /// Whether the operator has accepted the risk of an unprotected address.
    pub is_insecure: bool,
    /// Set by the signals that stop the replica.
    pub stop: Arc<AtomicBool>,
}

/// Returns when the replica is stopped by a signal, is removed, or fails.
pub(crate) fn serve(serving: Serving, program: impl Program) -> Result<(), Error> {
    let Serving { config, start, listen, http, hold, transfer_share, operators, flags } = serving;
    if start == Start::Member && config.storage.is_none() && !flags.in_memory {
        return Err(Error::NoStorage);
    }

    let stop = flag_of(&[SIGTERM, SIGINT])?;
    // Without certificates there is nothing to reload, and closing the terminal ends the replica.
    let reload = flag_of(if config.certificates.is_some() { &[SIGHUP] } else { &[] })?;
    let lines = Arc::new(Lines::to(std::io::stdout()));
    let is_removed = Arc::<AtomicBool>::default();
    let log = {
        let lines = lines.clone();
        let is_removed = is_removed.clone();
        move |event: &Event| {
            is_removed.fetch_or(event.event == "not_a_member", Ordering::Relaxed);
            lines.put(format!("time={} {event}", internal::date(heardof_net::unix_time())))
        }
    };
    log(&start_event(&config, &listen, &http));

    let stops = stop.clone();
    let mut builder = program
        .configure(Builder::new(config.clone()))
        .start(start)
        .operators(operators)
        .on_event(log.clone())
        .stop_when(move || stops.load(Ordering::Relaxed))
        .reload_certificates_when(move || reload.swap(false, Ordering::Relaxed));
    if flags.insecure {
        builder = builder.insecure();
    }
    if let Some(address) = listen.peers {
        builder = builder.listen_for_peers(address);
    }
    if let Some(address) = listen.clients {
        builder = builder.listen_for_clients(address);
    }
    if let Some(release) = hold {
        builder = builder.hold_formats(release);
    }
    if let Some(percent) = transfer_share {
        builder = builder.transfer_share(percent);
    }
    if flags.new_cluster {
        builder = builder.new_cluster();
    }
    if flags.in_memory {
        builder = builder.in_memory();
    }

    let is_insecure = flags.protection() == heardof_net::Protection::Waived;
    let served = program.serve(Replica { builder, config, http, is_insecure, stop });
    if served.is_ok() {
        log(&Event::info("ended"));
    }
    lines.end();
    if flags.exit_zero_if_removed && is_removed.load(Ordering::Relaxed) {
        return Ok(());
    }
    Ok(served?)
}

/// A flag that each of these signals sets.
fn flag_of(signals: &[c_int]) -> Result<Arc<AtomicBool>, Error> {
    let flag = Arc::<AtomicBool>::default();
    for signal in signals {
        signal_hook::flag::register(*signal, flag.clone()).map_err(Error::Signal)?;
    }
    Ok(flag)
}

fn start_event(config: &Config, listen: &Listen, http: &Option<Address>) -> Event {
    let Config { me, peer_addresses, client_addresses, storage, certificates, .. } = config;
    let event = Event::info("starts")
        .with("clients", &client_addresses[*me])
        .with("peers", &peer_addresses[*me]);
    let mut event = event
        .with("replicas", peer_addresses.len())
        .with("disk", storage.is_some())
        .with("tls", certificates.is_some());
    for (name, address) in
        [("listen_clients", &listen.clients), ("listen_peers", &listen.peers), ("http", http)]
    {
        event.fields.extend(address.as_ref().map(|address| (name, address.to_string())));
    }
    event
}
