//! Cluster files: whatever is read is whole.

use heardof_algorithms::flood_min::Crashes;
use heardof_algorithms::last_voting::Leader;
use heardof_net::Cluster;

/// Fails where a file is accepted that makes no sense, or refused without saying why.
pub fn run(data: &[u8]) {
    let Ok(text) = std::str::from_utf8(data) else { return };
    let cluster = match Cluster::parse("fuzz.toml", text) {
        Ok(cluster) => cluster,
        Err(error) => return assert!(error.to_string().starts_with("fuzz.toml:")),
    };
    assert!(
        cluster.n() > 0 && !cluster.round_timeout.is_zero() && (0.0..1.0).contains(&cluster.loss)
    );
    assert!(cluster.process(cluster.n() - 1).is_ok() && cluster.process(cluster.n()).is_err());
    // Read, or refused in words.
    let parameters = (
        cluster.parameters::<Leader>(),
        cluster.parameters::<Crashes>(),
        cluster.parameters::<()>(),
    );
    for error in [parameters.0.err(), parameters.1.err(), parameters.2.err()].into_iter().flatten()
    {
        assert!(error.to_string().starts_with("fuzz.toml: "));
    }
}

/// A file with everything in it, and a small one.
pub fn seeds() -> Vec<(&'static str, Vec<u8>)> {
    let whole = "cluster = \"demo\"\nalgorithm = \"last_voting\"\ntransport = \
                 \"tls\"\ncertificates = \"here\"\nround_timeout = \"20ms\"\nassume = \
                 [\"crashes\"]\nloss = 0.25\n[parameters]\nfirst = \"p1\"\nshortcut = \
                 true\n[[process]]\nid = 1\naddress = \"127.0.0.1:7001\"\n[[process]]\nid = \
                 0\naddress = \"[::1]:7000\"\n";
    let small =
        "cluster = \"x\"\n[parameters]\nf = 2\n[[process]]\nid = 0\naddress = \"1.2.3.4:5\"\n";
    vec![("whole", whole.into()), ("small", small.into())]
}
