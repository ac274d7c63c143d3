//! Optional terminal colours.

/// A text style.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Style {
    /// The terminal style for section headings in `headwater status`: bold cyan.
    Title,
    /// Secondary information.
    Faint,
    /// Bold text, for important information.
    Strong,
    /// A healthy state.
    Good,
    /// A state that may need attention.
    Warning,
    /// Bold red, for text that reports a problem.
    Bad,
}

/// Applies styles if colours are enabled.
#[derive(Clone, Copy, Debug)]
pub struct Paint {
    colours: bool,
}

impl Paint {
    pub fn new(colours: bool) -> Self {
        Self { colours }
    }

    /// Wraps `text` in the ANSI escape codes for `style`, if colours are enabled.
    pub fn text(self, style: Style, text: impl std::fmt::Display) -> String {
        if !self.colours {
            return text.to_string();
        }
        let code = match style {
            Style::Title => "1;36",
            Style::Faint => "2",
            Style::Strong => "1",
            Style::Good => "1;32",
            Style::Warning => "1;33",
            Style::Bad => "1;31",
        };
        format!("\x1b[{code}m{text}\x1b[0m")
    }

    /// Draws a usage bar, such as for disk space, that is `width` characters wide and filled to the
    /// fraction `part`.
    pub fn bar(self, width: usize, part: f64) -> String {
        let cells = (part.clamp(0.0, 1.0) * width as f64).round() as usize;
        let style = match part {
            part if part >= 0.98 => Style::Bad,
            part if part >= 0.9 => Style::Warning,
            _ => Style::Good,
        };
        let (full, empty) = if self.colours { ("█", "░") } else { ("#", ".") };
        self.text(style, full.repeat(cells)) + &self.text(Style::Faint, empty.repeat(width - cells))
    }
}
