//! One option of a tool.

use std::borrow::Cow;

/// Whether an option takes an argument.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Argument {
    None,
    Required,
    /// The option's argument is optional: the next command-line word is used unless it looks like
    /// an option.
    Optional,
}

/// The type of an option's argument.
#[derive(Clone, Copy, Debug)]
pub enum Kind {
    /// Any text.
    Text,
    /// A 32-bit integer argument (`java.lang.Integer`).
    Integer,
    /// The option's argument must be a signed 64-bit integer (`java.lang.Long`).
    Long,
    /// A floating-point argument (`java.lang.Double`).
    Double,
    /// Text that matches a pattern.
    Pattern {
        /// The argument pattern as the help page shows it (jopt-simple's `valuePattern`).
        shown: &'static str,
        /// Checks whether a command-line value is valid for the option.
        fits: fn(&str) -> bool,
    },
}

/// The definition of one option.
#[derive(Clone, Debug)]
pub struct Row {
    /// The option's names in help page order, short ones first.
    pub names: &'static [&'static str],
    /// The description on the help page.
    pub about: Cow<'static, str>,
    pub argument: Argument,
    /// The argument's type.
    pub kind: Kind,
    /// The argument's name on the help page.
    pub label: &'static str,
    /// The values to use if the option is absent.
    pub defaults: &'static [&'static str],
    pub required: bool,
    /// If this option is given, required options may be absent.
    pub for_help: bool,
    /// The separator between several values in one argument.
    pub separator: Option<char>,
    /// If not empty, the option is valid only together with one of these options.
    pub available_if: &'static [&'static str],
}

/// An option without argument.
pub const fn flag(names: &'static [&'static str], about: &'static str) -> Row {
    Row {
        names,
        about: Cow::Borrowed(about),
        argument: Argument::None,
        kind: Kind::Text,
        label: "",
        defaults: &[],
        required: false,
        for_help: false,
        separator: None,
        available_if: &[],
    }
}

/// An option with an argument that the help page calls `label`.
pub const fn takes(
    names: &'static [&'static str],
    label: &'static str,
    about: &'static str,
) -> Row {
    let mut row = flag(names, about);
    row.argument = Argument::Required;
    row.label = label;
    row
}

/// An option that may have an argument.
pub const fn takes_maybe(
    names: &'static [&'static str],
    label: &'static str,
    about: &'static str,
) -> Row {
    let mut row = takes(names, label, about);
    row.argument = Argument::Optional;
    row
}

impl Row {
    /// Sets the argument's type.
    pub const fn kind(mut self, kind: Kind) -> Self {
        self.kind = kind;
        self
    }

    /// Requires the option's argument to be a 32-bit integer (a Java `int`).
    pub const fn integer(self) -> Self {
        self.kind(Kind::Integer)
    }

    /// Requires the option's argument to be a 64-bit integer (a Java `long`).
    pub const fn long(self) -> Self {
        self.kind(Kind::Long)
    }

    /// Sets the values to use if the option is absent.
    pub const fn defaults(mut self, defaults: &'static [&'static str]) -> Self {
        self.defaults = defaults;
        self
    }

    pub const fn required(mut self) -> Self {
        self.required = true;
        self
    }

    /// Marks a help option, with which required options may be absent.
    pub const fn for_help(mut self) -> Self {
        self.for_help = true;
        self
    }

    /// Lets the option's argument hold several values, separated by `separator`.
    pub const fn separated_by(mut self, separator: char) -> Self {
        self.separator = Some(separator);
        self
    }

    /// Allows the option only together with one of `others`.
    pub const fn available_if(mut self, others: &'static [&'static str]) -> Self {
        self.available_if = others;
        self
    }

    /// The names joined by `/`, as in joptsimple's messages.
    pub fn slashed(&self) -> String {
        self.names.join("/")
    }

    /// Formats the option's names like joptsimple's `toString`: `[name]`.
    pub fn bracketed(&self) -> String {
        format!("[{}]", self.names.join(", "))
    }

    /// Whether an argument is valid for the option's type.
    pub fn accepts(&self, argument: &str) -> bool {
        match self.kind {
            Kind::Text => true,
            Kind::Integer => argument.parse::<i32>().is_ok(),
            Kind::Long => argument.parse::<i64>().is_ok(),
            Kind::Double => crate::java::parse_double(argument).is_some(),
            Kind::Pattern { fits, .. } => fits(argument),
        }
    }
}
