//! What the page asks of the session, and what it gets back, as JSON.
//!
//! Example: a click on a message sends
//! `{"url": "run=..&at=3", "action": {"do": "toggle", "from": 0, "to": 1}}`.

use serde::{Deserialize, Serialize};

#[derive(Deserialize, Debug)]
pub struct Request {
    /// The fragment of the page's URL. If it is empty, it means the run that the command has
    /// opened.
    pub url: String,
    pub action: Action,
}

/// The script adds the `value` of a form field. An action on a round applies to the one that is
/// shown.
#[derive(Serialize, Deserialize, Clone, Debug)]
#[serde(tag = "do", rename_all = "snake_case")]
pub enum Action {
    Show,
    /// Shows the state after so many rounds of the run.
    Go {
        at: usize,
    },
    Back,
    /// Shows the next round; at the end of the run, appends one without faults.
    Next,
    Last,
    /// Gives the next round the losses of this one.
    Repeat,
    /// Crashes `p`, or lets it run again.
    Crash {
        p: usize,
    },
    /// Drops the later rounds.
    Branch,
    Search,
    /// Starts a new run.
    New,
    /// Opens the text of a scenario.
    Load {
        value: String,
    },
    /// Asks for the text of the scenario as it is.
    Text,
    SaveScenario,
    SaveItf,
    /// Asks for messages that can be forged.
    Suggest,
    #[serde(untagged)]
    Round(RoundEdit),
    #[serde(untagged)]
    Setup(SetupEdit),
    #[serde(untagged)]
    Focus(FocusEdit),
}

/// A change to what the page shows of the run.
#[derive(Serialize, Deserialize, Clone, Debug)]
#[serde(tag = "do", rename_all = "snake_case")]
pub enum FocusEdit {
    /// Shows the source as `p` executes it.
    Select { p: usize },
    /// Replaces or appends an expression. An empty value removes it.
    Watch { index: usize, value: String },
    /// Removes an expression. Its index may have changed since the click.
    Unwatch { text: String },
}

/// A change to the choices of a round. An empty value removes a choice.
#[derive(Serialize, Deserialize, Clone, Debug)]
#[serde(tag = "do", rename_all = "snake_case")]
pub enum RoundEdit {
    Toggle {
        from: usize,
        to: usize,
    },
    Isolate {
        p: usize,
    },
    /// Toggles all links from `p` to the others.
    Silence {
        p: usize,
    },
    Coin {
        p: usize,
    },
    Request {
        p: usize,
        value: String,
    },
    Forge {
        from: usize,
        to: usize,
        value: String,
    },
    /// The value is the end of the statement `late`, such as `from phase 1`.
    Late {
        from: usize,
        to: usize,
        value: String,
    },
    /// Restarts `p` after this round, or takes that back.
    Restart {
        p: usize,
    },
    Pick {
        p: usize,
        value: String,
    },
    Reset,
}

/// A change to what is chosen before the first round.
#[derive(Serialize, Deserialize, Clone, Debug)]
#[serde(tag = "do", rename_all = "snake_case")]
pub enum SetupEdit {
    Size {
        value: String,
    },
    Parameter {
        name: String,
        value: String,
    },
    Input {
        p: usize,
        value: String,
    },
    Faulty {
        p: usize,
    },
    Coordinator {
        phase: usize,
        value: String,
    },
    /// Bounds the late messages. With an empty value, the algorithm's declaration applies.
    MaxLate {
        value: String,
    },
}

#[derive(Serialize, Default, Debug)]
pub struct Reply {
    /// The new fragment.
    pub url: String,
    pub html: String,
    /// Counts the changes of the algorithm's source.
    pub version: usize,
    /// How many rounds were evaluated for this reply.
    pub evaluated: usize,
    /// The action has dropped rounds, so the page keeps a link to the earlier run under this label.
    pub left: Option<String>,
    pub file: Option<File>,
    pub text: Option<String>,
    pub suggestions: Vec<String>,
}

/// A file for the browser to save.
#[derive(Serialize, Debug)]
pub struct File {
    pub name: String,
    pub text: String,
}
