//! The state of a replica as text: the answers to `INFO`, and to `/metrics`, `/health` and
//! `/ready`.

use crate::Store;
use heardof_log::ReplicaHandle;

/// What clients look at to know which commands there are.
pub(super) const VERSION: &str = "7.0.0";

/// The state as far as this replica has applied it.
pub(super) fn store_of(replica: &dyn ReplicaHandle) -> Option<&Store> {
    replica.view()?.downcast_ref()
}

/// `INFO` up to the section on keys, which the store adds. Every replica takes writes, so each is a
/// master.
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
    text += "# Memory\r\n";
    text.extend(replica.memory().map(|bytes| format!("used_memory:{bytes}\r\n")));
    text.extend(store_of(replica).map(|store| {
        let (used, limit) = (store.used_bytes(), store.limit_bytes());
        format!(
            "used_memory_dataset:{used}\r\nmaxmemory:{limit}\r\nmaxmemory_policy:noeviction\r\n"
        )
    }));
    text += "# Replication\r\nrole:master\r\nconnected_slaves:0\r\n# Heardof\r\n";
    let metrics = replica.metrics();
    text.extend(
        metrics.samples().iter().map(|sample| format!("{}:{}\r\n", sample.name, sample.value)),
    );
    text
}

/// `CLIENT INFO`. Client libraries expect every number, so those that the store does not keep are 0.
pub(super) fn client_info(id: u64, name: &[u8], protocol: u8) -> String {
    let name = String::from_utf8_lossy(name);
    format!(
        "id={id} name={name} age=0 idle=0 flags=N db=0 sub=0 psub=0 ssub=0 multi=-1 qbuf=0 \
         qbuf-free=0 argv-mem=0 multi-mem=0 obl=0 oll=0 omem=0 tot-mem=0 cmd=client|info \
         user=default redir=-1 resp={protocol}\n"
    )
}

/// The metrics that the store adds to those of the log.
fn gauges(replica: &dyn ReplicaHandle) -> String {
    let Some(store) = store_of(replica) else { return String::new() };
    let gauges = [
        ("data_bytes", store.used_bytes(), "The size of the data, as its limit counts it."),
        ("data_limit_bytes", store.limit_bytes(), "The limit on the data; 0 if there is none."),
    ];
    let lines = gauges.map(|(name, value, help)| {
        let name = format!("heardof_{name}");
        format!("# HELP {name} {help}\n# TYPE {name} gauge\n{name} {value}\n")
    });
    lines.concat()
}

/// An answer in HTTP: figures as Prometheus reads them, and whether the replica is of use.
pub(super) fn page(target: &[u8], replica: &dyn ReplicaHandle) -> String {
    let path = target.split(|byte| *byte == b'?').next().unwrap_or_default();
    let health = replica.health().cloned().unwrap_or_default();
    let (status, text) = match path {
        b"/metrics" => ("200 OK", format!("{}{}", replica.metrics(), gauges(replica))),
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
