//! Starts that could decide a second value: without a directory, or with the wrong ones.

use crate::support::{Site, all, assert_says};
use heardof_algorithms::OneThirdRule;
use heardof_runtime::{Builder, Event, Runtime};
use std::sync::mpsc::channel;
use std::time::Duration;

fn builder(site: &Site, id: usize) -> Builder<OneThirdRule<u64>> {
    Runtime::builder(site.cluster.clone(), id).on_event(|_| ())
}

#[test]
fn a_process_needs_a_directory_or_the_choice_to_have_none() {
    let site = Site::new("no-storage", 1);
    assert_says(builder(&site, 0).new_cluster().start_instances(Some), "`Builder::in_memory`");
}

#[test]
#[ignore = "slow"]
fn empty_directories_found_a_cluster_only_with_consent() {
    let site = Site::new("consent", 3);
    let at = |place: &str, id| builder(&site, id).storage(site.directory.join(place));

    // The first start has the consent of one process, and the second needs none.
    for (value, has_consent) in [(7, true), (8, false)] {
        let processes = site.all(|id| {
            let builder = at("data", id);
            let builder = if has_consent && id == 1 { builder.new_cluster() } else { builder };
            builder.start_instances(move |_| Some(value))
        });
        assert_eq!(processes[0].propose(0, value).wait().unwrap().decision, Some(7));
        all(processes.iter().map(|process| process.close()).collect());
    }

    let (sender, events) = channel();
    let _waiting = [0, 1, 2].map(|id| {
        let sender = sender.clone();
        let builder = at("elsewhere", id).on_event(move |event| _ = sender.send(event.clone()));
        builder.start_instances(Some)
    });
    let events = std::iter::from_fn(|| events.recv_timeout(Duration::from_secs(60)).ok());
    let waits = events.filter(|event| matches!(event, Event::WaitingForCluster(_)));
    assert_eq!(waits.take(3).count(), 3);
}
