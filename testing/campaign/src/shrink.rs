//! From a text that shows a fault to a short one that shows the same.

use crate::places::{Edit, Places, edited};
use crate::reading::read;

/// How many texts are judged on the way.
const MOST: usize = 600;

/// The shortest text found for which `shows` is true, as it is for `text`. Only texts that can be
/// read are asked about.
pub fn shrink(text: &str, shows: &mut dyn FnMut(&str) -> bool) -> String {
    let (mut text, mut asked) = (plain(text), 0);
    // Comments may be all that is left of a text, but they show nothing.
    let mut from = 0;
    while asked < MOST {
        let Some(places) = Places::of(&text) else { break };
        let steps = steps(&text, &places);
        let mut found = None;
        for (k, edits) in
            steps.iter().enumerate().skip(from).chain(steps.iter().enumerate().take(from))
        {
            let shorter = tidy(&edited(&text, edits));
            if shorter.len() < text.len() && asked < MOST && read(&shorter).is_ok() {
                asked += 1;
                if shows(&shorter) {
                    found = Some((k, shorter));
                    break;
                }
            }
        }
        let Some((k, shorter)) = found else { break };
        // What did not help before rarely helps now.
        (from, text) = (k.min(steps.len().saturating_sub(1)), shorter);
    }
    text
}

/// Without comments.
fn plain(text: &str) -> String {
    let lines = text.lines().filter(|line| !line.trim_start().starts_with("//"));
    tidy(&lines.collect::<Vec<_>>().join("\n"))
}

/// Without empty lines.
fn tidy(text: &str) -> String {
    text.lines()
        .filter(|line| !line.trim().is_empty() && line.trim() != ",")
        .map(|line| format!("{}\n", line.trim_end()))
        .collect()
}

/// Whether no letter or digit goes on before or after these bytes.
fn is_word(text: &str, at: usize, length: usize) -> bool {
    let goes_on = |c: Option<char>| c.is_some_and(|c| c.is_alphanumeric() || c == '_');
    !goes_on(text[..at].chars().next_back()) && !goes_on(text[at + length..].chars().next())
}

/// Ways to make a text shorter, those that leave out most first.
fn steps(text: &str, places: &Places) -> Vec<Vec<Edit>> {
    let mut steps: Vec<Vec<Edit>> = vec![];
    // A round with all that belongs to it.
    for (name, _) in
        places.items.iter().filter(|(name, _)| text.contains(&format!("> for {name} ")))
    {
        let mut edits: Vec<Edit> = places
            .items
            .iter()
            .filter(|(of, _)| of == name)
            .map(|(_, range)| Edit::without(range.clone()))
            .collect();
        let list = text.find("type Rounds = (").map(|at| at + "type Rounds = (".len());
        let end = list.and_then(|start| Some(start + text[start..].find(')')?));
        if let (Some(start), Some(end)) = (list, end)
            && let Some((at, _)) = text[start..end]
                .match_indices(name.as_str())
                .find(|(at, _)| is_word(&text[start..end], *at, name.len()))
        {
            // The last one may have no comma, and leaves the one before it.
            let comma = usize::from(text[start + at + name.len()..].starts_with(','));
            edits.push(Edit::without(start + at..start + at + name.len() + comma));
            steps.push(edits);
        }
    }
    steps.extend(places.functions.iter().map(|(_, range)| vec![Edit::without(range.clone())]));
    for (name, ranges) in &places.fields {
        let with_comma = |range: &std::ops::Range<usize>| {
            let comma = usize::from(text[range.end..].starts_with(','));
            Edit::without(range.start..range.end + comma)
        };
        let assigned = places
            .statements
            .iter()
            .filter(|range| text[(*range).clone()].starts_with(&format!("p.{name} = ")));
        steps.push(
            ranges.iter().map(with_comma).chain(assigned.cloned().map(Edit::without)).collect(),
        );
    }
    steps.extend(places.statements.iter().map(|range| vec![Edit::without(range.clone())]));
    for place in &places.expressions {
        let here = |new: &str| vec![Edit { range: place.range.clone(), new: new.to_string() }];
        steps.extend(place.inside.iter().map(|inside| here(&text[inside.clone()])));
        if place.range.len() > 5 {
            steps.extend(["true", "false", "0", "1", "None", "()"].map(here));
        }
    }
    // Remove the inputs.
    let between = |from: &str, to: &str| {
        text.find(from).and_then(|at| Some(at + from.len()..at + text[at..].find(to)?))
    };
    if let (Some(ty), Some(argument)) =
        (between("type Input = ", ";"), between("fn init(input: ", ","))
    {
        steps.push([ty, argument].map(|range| Edit { range, new: "()".into() }).into());
    }
    steps
}
