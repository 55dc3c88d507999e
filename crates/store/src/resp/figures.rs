//! The state of a replica as text: the answers to `INFO`, and to `/metrics`, `/health` and
//! `/ready`.

use heardof_log::{Figures, Health, Metrics, ReplicaHandle};

/// What clients look at to know which commands there are.
pub(super) const VERSION: &str = "7.0.0";

/// `INFO`. Every replica takes writes, so each is a master.
pub(super) fn info(replica: &dyn ReplicaHandle) -> String {
    let figures = replica.figures();
    let mut text = format!(
        "# Server\r\nredis_version:{VERSION}\r\nredis_mode:standalone\r\nserver_name:heardof\r\n"
    );
    text += &format!(
        "# Clients\r\nconnected_clients:{}\r\nblocked_clients:{}\r\n",
        figures.connections,
        replica.waiting()
    );
    text += &replica
        .memory()
        .map(|bytes| format!("# Memory\r\nused_memory:{bytes}\r\n"))
        .unwrap_or_default();
    text += "# Replication\r\nrole:master\r\nconnected_slaves:0\r\n# Heardof\r\n";
    let metrics = Metrics::new(&figures, &replica.health().cloned().unwrap_or_default());
    text.extend(
        metrics.samples().iter().map(|sample| format!("{}:{}\r\n", sample.name, sample.value)),
    );
    text
}

/// An answer in HTTP: figures as Prometheus reads them, and whether the replica is of use.
pub(super) fn page(path: &[u8], of: &Figures, health: &Health) -> String {
    let (status, text) = match path {
        b"/metrics" => ("200 OK", Metrics::new(of, health).to_string()),
        b"/health" => ("200 OK", "it runs\n".into()),
        b"/ready" if health.is_ready => ("200 OK", "it takes part\n".into()),
        b"/ready" => {
            let why = health.waits_for().unwrap_or_else(|| "the replica is starting".into());
            ("503 Service Unavailable", why + "\n")
        }
        _ => ("404 Not Found", "expected /metrics, /health or /ready\n".into()),
    };
    let head = format!(
        "HTTP/1.1 {status}\r\nContent-Type: text/plain; version=0.0.4\r\nContent-Length: {}\r\n",
        text.len()
    );
    head + "Connection: close\r\n\r\n" + &text
}
