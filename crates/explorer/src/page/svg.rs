//! What pictures are made of: escaped text, elements, and one palette for light and dark.

use std::fmt::{Arguments, Write};

/// A colour: its name in style sheets, and what it is on white and on black.
pub(crate) type Colour = (&'static str, &'static str, &'static str);

/// The palette. What is written or drawn in `ink`, `dim` and the colours after them can be read on
/// `paper` and on `band`, and `on` on every `d..`: these are the colours of decisions, which
/// colour-blind readers can distinguish, too.
pub(crate) const PALETTE: [Colour; 17] = [
    ("paper", "#ffffff", "#12161b"),
    ("band", "#f2f5f8", "#1b2128"),
    ("on", "#ffffff", "#0d1116"),
    ("faint", "#c3ccd5", "#434e59"),
    ("ink", "#1c2630", "#e4e9ee"),
    ("dim", "#586572", "#9eabb7"),
    ("heard", "#4d6a86", "#8daac6"),
    ("lost", "#c02440", "#ff8593"),
    ("forged", "#7b3fb5", "#c79bf7"),
    ("good", "#17713f", "#62cf92"),
    ("bad", "#b01a35", "#ff8593"),
    ("d0", "#0b5fb3", "#6db5ff"),
    ("d1", "#a34800", "#f5a35d"),
    ("d2", "#006b57", "#51cfb0"),
    ("d3", "#8b3586", "#e59ae0"),
    ("d4", "#665600", "#d8c25a"),
    ("d5", "#4a4fa8", "#a9b1ff"),
];

/// How many colours there are for decisions; more of them take turns.
pub(crate) const DECISIONS: usize = 6;

/// The style of pictures, in terms of the palette.
pub(crate) const STYLE: &str = include_str!("picture.css");

/// Text that is no markup.
pub fn escaped(text: &str) -> String {
    text.replace('&', "&amp;").replace('<', "&lt;").replace('>', "&gt;").replace('"', "&quot;")
}

/// Text of at most `most` characters; the end is left out.
pub fn cut(text: &str, most: usize) -> String {
    if text.chars().count() <= most {
        text.to_string()
    } else {
        text.chars().take(most - 1).chain(['…']).collect()
    }
}

/// A drawing as far as it is done.
#[derive(Clone, PartialEq, Debug, Default)]
pub struct Drawing {
    /// Its width.
    pub width: f64,
    /// Its height.
    pub height: f64,
    /// Its elements.
    pub body: String,
}

impl Drawing {
    /// Adds markup.
    pub fn add(&mut self, markup: Arguments<'_>) {
        self.body.write_fmt(markup).expect("a string takes all text");
    }

    /// Adds a text whose base line begins at a point, or ends or is centred there if the class says
    /// so.
    pub fn text(&mut self, class: &str, x: f64, y: f64, text: &str) {
        self.add(format_args!(
            "<text class=\"{class}\" x=\"{x:.0}\" y=\"{y:.0}\">{}</text>",
            escaped(text)
        ));
    }

    /// Adds a straight line.
    pub fn line(&mut self, class: &str, from: (f64, f64), to: (f64, f64)) {
        let ((x1, y1), (x2, y2)) = (from, to);
        self.add(format_args!("<path class=\"{class}\" d=\"M{x1:.1} {y1:.1}L{x2:.1} {y2:.1}\"/>"));
    }

    /// The picture as an element of a page, with what it shows in words.
    pub fn inline(&self, title: &str) -> String {
        let Drawing { width, height, body } = self;
        format!(
            "<svg class=picture viewBox=\"0 0 {width:.0} {height:.0}\" width=\"{width:.0}\" \
             height=\"{height:.0}\" role=img aria-label=\"{}\">{body}</svg>\n",
            escaped(title)
        )
    }

    /// The picture as a file of its own: light, and in a style that programs for papers and slides
    /// understand, too.
    pub fn file(&self, title: &str) -> String {
        let Drawing { width, height, body } = self;
        let style = PALETTE.iter().fold(STYLE.to_string(), |style, (name, light, _)| {
            style.replace(&format!("var(--{name})"), light)
        });
        // A line for each element, so that a change can be read.
        let body = body.replace("><", ">\n<").replace(">\n</", "></");
        format!(
            "<svg xmlns=\"http://www.w3.org/2000/svg\" viewBox=\"0 0 {width:.0} {height:.0}\" \
             width=\"{width:.0}\" height=\"{height:.0}\" role=\"img\" \
             class=\"picture\">\n<title>{}</title>\n<style>\n{style}</style>\n<rect \
             class=\"paper\" width=\"{width:.0}\" height=\"{height:.0}\"/>\n{body}\n</svg>\n",
            escaped(title)
        )
    }
}

/// 1234567 → `1 234 567`
pub fn grouped(number: u128) -> String {
    let digits = number.to_string();
    let mut out = String::new();
    for (k, c) in digits.chars().enumerate() {
        if k > 0 && (digits.len() - k).is_multiple_of(3) {
            out.push(' ');
        }
        out.push(c);
    }
    out
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The relative luminance of `#rrggbb`, as WCAG 2 defines it.
    fn luminance(colour: &str) -> f64 {
        let channel = |k: usize| {
            let c = f64::from(
                u8::from_str_radix(&colour[k..k + 2], 16).expect("two hexadecimal digits"),
            ) / 255.0;
            if c <= 0.04045 { c / 12.92 } else { ((c + 0.055) / 1.055).powf(2.4) }
        };
        0.2126 * channel(1) + 0.7152 * channel(3) + 0.0722 * channel(5)
    }

    fn contrast(a: &str, b: &str) -> f64 {
        let (a, b) = (luminance(a), luminance(b));
        (a.max(b) + 0.05) / (a.min(b) + 0.05)
    }

    #[test]
    fn everything_can_be_read_in_light_and_dark() {
        let [paper, band, on, _, written @ ..] = &PALETTE;
        for (name, light, dark) in written {
            for (ground, on_light, on_dark) in [paper, band] {
                let found = contrast(light, on_light).min(contrast(dark, on_dark));
                assert!(found >= 4.5, "{name} on {ground}: {found:.2}");
            }
            let found = contrast(light, on.1).min(contrast(dark, on.2));
            assert!(!name.starts_with('d') || found >= 4.5, "on {name}: {found:.2}");
        }
        assert_eq!(
            PALETTE.iter().filter(|(name, ..)| name.len() == 2 && name.starts_with('d')).count(),
            DECISIONS
        );
        assert!((contrast("#ffffff", "#000000") - 21.0).abs() < 0.01);
    }

    #[test]
    fn a_file_needs_no_variables_and_its_text_is_no_markup() {
        let mut drawing = Drawing { width: 10.0, height: 20.0, ..Drawing::default() };
        drawing.text("note", 1.0, 2.0, "a < b & \"c\"");
        let file = drawing.file("<title>");
        assert!(
            file.contains(">a &lt; b &amp; &quot;c&quot;</text>")
                && file.contains("<title>&lt;title&gt;</title>"),
            "{file}"
        );
        assert!(!file.contains("var("), "{file}");
        assert_eq!(cut("abcd", 3), "ab…");
        assert_eq!(cut("äöü", 3), "äöü");
    }
}
