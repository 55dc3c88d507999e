//! `explore`: a page on which the user plays the adversary, one round at a time.
//!
//! ```text
//!   browser ── URL, action ──► server ──► session ──► edit ──► scenario::Run
//!      ▲                                     │
//!      └────────── new URL, HTML ◄── view ◄──┘
//! ```
//!
//! The URL holds the whole run, so the session is only a cache. The script of the page sends
//! actions and shows the answers.

mod action;
mod address;
mod coverage;
mod crash;
mod edit;
mod host;
mod inspector;
mod search;
mod session;
mod view;

pub use action::{Reply, Request};
pub use coverage::marks;
pub use host::Host;
pub use search::Settings;
pub use session::Session;

/// The document of the page. It loads `/explore.css` and `/explore.js`.
pub const DOCUMENT: &str = include_str!("explore/explore.html");

/// The script of the page.
pub const SCRIPT: &str = include_str!("explore/explore.js");

/// The style sheet of the page.
pub fn style() -> String {
    crate::page::palette() + crate::page::sequence::STYLE + include_str!("explore/explore.css")
}
