//! What is told of a replica: in `INFO`, and to Prometheus.

use heardof_log::{Figures, Health, Progress, ReplicaHandle, Role};

/// What clients look at to know which commands there are.
pub(super) const VERSION: &str = "7.0.0";

/// Figures, by name.
fn figures(of: &Figures, health: &Health) -> [(&'static str, u64, &'static str); 11] {
    [
        ("slots_applied_total", of.applied, "Slots of the log that are applied."),
        ("replicas", of.replicas as u64, "Members of the cluster, as known to this replica."),
        ("changes_total", of.epoch, "Membership changes."),
        ("leads", of.leads.into(), "1 if this replica leads."),
        ("takes_part", of.takes_part.into(), "1 if this replica votes."),
        ("connections", of.connections as u64, "Connections of clients and replicas."),
        ("commands_open", of.open, "Commands of this replica's clients that are in flight."),
        ("disk_full_total", of.full_disk, "How often the disk was full."),
        ("ready", health.is_ready.into(), "1 if this replica has the state and reaches a majority that votes."),
        ("verified_slot", health.verified.unwrap_or(0), "The last slot at which a majority had the state of this replica."),
        ("replicas_differing", health.differing as u64, "Replicas whose state differed from this one's at the last comparison."),
    ]
}

/// `INFO`. Every replica takes writes, so each is a master.
pub(super) fn info(replica: &dyn ReplicaHandle) -> String {
    let figures = replica.figures();
    let mut text = format!("# Server\r\nredis_version:{VERSION}\r\nredis_mode:standalone\r\nserver_name:heardof\r\n");
    text += &format!("# Clients\r\nconnected_clients:{}\r\nblocked_clients:{}\r\n", figures.connections, replica.waiting());
    text += &replica.memory().map(|bytes| format!("# Memory\r\nused_memory:{bytes}\r\n")).unwrap_or_default();
    text += "# Replication\r\nrole:master\r\nconnected_slaves:0\r\n# Heardof\r\n";
    self::figures(&figures, &replica.health().cloned().unwrap_or_default())
        .iter()
        .for_each(|(name, value, _)| text += &format!("{name}:{value}\r\n"));
    text
}

/// A gauge with a line for each replica. Names contain nothing that a label would have to escape.
fn by_replica(health: &Health, name: &str, help: &str, value: fn(&Progress) -> Option<u64>) -> String {
    let line = |replica: &Progress| Some(format!("heardof_{name}{{replica=\"{}\"}} {}\n", replica.name(), value(replica)?));
    format!("# HELP heardof_{name} {help}\n# TYPE heardof_{name} gauge\n") + &health.replicas.iter().filter_map(line).collect::<String>()
}

/// An answer in HTTP: figures as Prometheus reads them, and whether the replica is of use.
pub(super) fn page(path: &[u8], of: &Figures, health: &Health) -> String {
    let (status, text) = match path {
        b"/metrics" => {
            let kind = |name: &str| if name.ends_with("_total") { "counter" } else { "gauge" };
            let lines = figures(of, health).map(|(name, value, help)| {
                format!("# HELP heardof_{name} {help}\n# TYPE heardof_{name} {}\nheardof_{name} {value}\n", kind(name))
            });
            let up = by_replica(health, "replica_up", "1 if that replica answers.", |of| Some((of.role != Role::Silent).into()));
            let behind = by_replica(health, "replica_slots_behind", "Slots by which that replica lags the furthest.", |of| of.behind);
            ("200 OK", lines.concat() + &up + &behind)
        }
        b"/health" => ("200 OK", "it runs\n".into()),
        b"/ready" if health.is_ready => ("200 OK", "it takes part\n".into()),
        b"/ready" if of.takes_part => ("503 Service Unavailable", "it reaches no majority that votes, or is fetching the state\n".into()),
        b"/ready" => ("503 Service Unavailable", "it learns where the others are\n".into()),
        _ => ("404 Not Found", "expected /metrics, /health or /ready\n".into()),
    };
    let head = format!("HTTP/1.1 {status}\r\nContent-Type: text/plain; version=0.0.4\r\nContent-Length: {}\r\n", text.len());
    head + "Connection: close\r\n\r\n" + &text
}
