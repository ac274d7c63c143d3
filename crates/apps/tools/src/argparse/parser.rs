//! The argument definitions of a tool or subcommand (`ArgumentParserImpl`, `ArgumentGroupImpl`,
//! `SubparsersImpl`).

use super::argument::{Argument, option};

/// Arguments that belong together: a section of the help page, or options that exclude each other.
#[derive(Clone, Debug, Default)]
pub struct Group {
    pub(super) title: &'static str,
    pub(super) about: &'static str,
    pub(super) exclusive: bool,
    pub(super) required: bool,
}

impl Group {
    /// Creates a group of arguments that the help page lists under `title`.
    pub fn section(title: &'static str) -> Self {
        Self { title, ..Self::default() }
    }

    /// Mutually exclusive options.
    pub fn exclusive() -> Self {
        Self { exclusive: true, ..Self::default() }
    }

    /// Requires one of the group's options.
    pub fn required(self) -> Self {
        Self { required: true, ..self }
    }

    /// Sets the title of the group's help section.
    pub fn title(self, title: &'static str) -> Self {
        Self { title, ..self }
    }

    /// Sets the description in the group's help section.
    pub fn about(self, about: &'static str) -> Self {
        Self { about, ..self }
    }

    /// Whether the group has its own section on the help page.
    pub(super) fn has_section(&self) -> bool {
        !self.exclusive || !self.title.is_empty() || !self.about.is_empty()
    }
}

/// A subcommand of a tool: its name, help text and argument parser.
#[derive(Clone, Debug)]
pub(super) struct Command {
    pub(super) name: &'static str,
    pub(super) help: &'static str,
    pub(super) parser: Parser,
}

/// A tool's command line, or that of one of its commands.
#[derive(Clone, Debug)]
pub struct Parser {
    pub(super) program: &'static str,
    pub(super) about: &'static str,
    /// Whether the help page shows defaults.
    pub(super) shows_defaults: bool,
    /// The character that marks a word as the path of a file with one argument per line.
    pub(super) file_prefix: Option<char>,
    pub(super) options: Vec<Argument>,
    pub(super) positionals: Vec<Argument>,
    pub(super) groups: Vec<Group>,
    pub(super) commands: Vec<Command>,
    /// The title of the subcommands' help section. If empty, they are listed with the positional
    /// arguments.
    pub(super) commands_title: &'static str,
    /// The generic name of a subcommand in help text. If empty, all names are shown.
    pub(super) command_metavar: &'static str,
}

impl Parser {
    /// A top-level parser. Its help page shows defaults.
    pub fn new(program: &'static str, about: &'static str) -> Self {
        Self { program, about, shows_defaults: true, ..Self::bare() }
    }

    fn bare() -> Self {
        let help = option(&["-h", "--help"], "show this help message and exit").asks_for_help();
        Self {
            program: "",
            about: "",
            shows_defaults: false,
            file_prefix: None,
            options: vec![help],
            positionals: Vec::new(),
            groups: Vec::new(),
            commands: Vec::new(),
            commands_title: "",
            command_metavar: "",
        }
    }

    /// Sets the description on a subcommand's help page.
    pub fn about(self, about: &'static str) -> Self {
        Self { about, ..self }
    }

    /// Gives the subcommands their own help section, and a generic name in usage lines.
    pub fn commands_titled(self, title: &'static str, metavar: &'static str) -> Self {
        Self { commands_title: title, command_metavar: metavar, ..self }
    }

    /// Sets the prefix that marks a word as the path of an argument file.
    pub fn file_prefix(self, letter: char) -> Self {
        Self { file_prefix: Some(letter), ..self }
    }

    /// Adds an argument.
    pub fn argument(mut self, argument: Argument) -> Self {
        if argument.is_option {
            self.options.push(argument);
        } else {
            self.positionals.push(argument);
        }
        self
    }

    /// Adds an argument group and its arguments to the parser.
    pub fn group(mut self, group: Group, arguments: impl IntoIterator<Item = Argument>) -> Self {
        let index = self.groups.len();
        self.groups.push(group);
        arguments.into_iter().fold(self, |parser, argument| {
            parser.argument(Argument { group: Some(index), ..argument })
        })
    }

    /// Adds a subcommand, whose arguments `build` declares. The selected name is stored under
    /// `command`.
    pub fn command(
        mut self,
        name: &'static str,
        help: &'static str,
        build: impl FnOnce(Self) -> Self,
    ) -> Self {
        let parser =
            build(Self { program: self.program, file_prefix: self.file_prefix, ..Self::bare() });
        self.commands.push(Command { name, help, parser });
        self
    }

    /// The option group (a help section or a set of mutually exclusive options) that `argument`
    /// belongs to, if any.
    pub(super) fn group_of(&self, argument: &Argument) -> Option<&Group> {
        argument.group.and_then(|index| self.groups.get(index))
    }

    /// The options of a group.
    pub(super) fn members(&self, group: usize) -> impl Iterator<Item = &Argument> {
        self.options
            .iter()
            .chain(&self.positionals)
            .filter(move |argument| argument.group == Some(group))
    }
}
