//! The usage line and the help page (`printUsage`, `printHelp`).

use super::Parser;
use super::argument::{Action, Argument, Count};
use super::wrap::{entry, wrap};

/// If `usage: <tool>` is wider than this, the arguments start on a new line.
const WIDEST_USAGE: usize = 30;
/// The indentation of arguments that start on a new line.
const USAGE_INDENT: usize = 6;

/// The help page of the last parser in `chain`, which leads from the tool to a subcommand.
pub fn help_page(chain: &[&Parser], width: usize) -> String {
    let mut page = usage(chain, width);
    let Some(parser) = chain.last() else { return page };
    if !parser.about.is_empty() {
        page.push_str(&format!("\n{}\n", wrap(parser.about, width, 0, "")));
    }

    let with_positionals = !parser.commands.is_empty() && parser.commands_title.is_empty();
    if has_plain(parser, &parser.positionals) || with_positionals {
        page.push_str("\npositional arguments:\n");
        plain_entries(parser, &parser.positionals, width, &mut page);
        if with_positionals {
            command_entries(parser, width, &mut page);
        }
    }

    if has_plain(parser, &parser.options) {
        page.push_str("\noptional arguments:\n");
        plain_entries(parser, &parser.options, width, &mut page);
    }
    if !parser.commands.is_empty() && !with_positionals {
        page.push_str(&format!("\n{}:\n", parser.commands_title));
        command_entries(parser, width, &mut page);
    }

    for (index, group) in parser.groups.iter().enumerate().filter(|(_, group)| group.has_section())
    {
        page.push('\n');
        if !group.title.is_empty() {
            page.push_str(&format!("{}:\n", group.title));
        }
        if !group.about.is_empty() {
            page.push_str(&format!("  {}\n\n", wrap(group.about, width, 2, "  ")));
        }
        for argument in parser.members(index) {
            argument_entry(parser, argument, width, &mut page);
        }
    }

    page
}

fn command_entries(parser: &Parser, width: usize, page: &mut String) {
    entry(&command_names(parser), "", width, page);
    for command in parser.commands.iter().filter(|command| !command.help.is_empty()) {
        entry(&format!("  {}", command.name), command.help, width, page);
    }
}

fn is_plain(parser: &Parser, argument: &Argument) -> bool {
    !parser.group_of(argument).is_some_and(|group| group.has_section())
}

fn has_plain(parser: &Parser, arguments: &[Argument]) -> bool {
    arguments.iter().any(|argument| is_plain(parser, argument))
}

fn plain_entries(parser: &Parser, arguments: &[Argument], width: usize, page: &mut String) {
    for argument in arguments.iter().filter(|argument| is_plain(parser, argument)) {
        argument_entry(parser, argument, width, page);
    }
}

fn argument_entry(parser: &Parser, argument: &Argument, width: usize, page: &mut String) {
    let mut help = argument.help.clone();
    if let Some(default) = argument.default.as_ref().filter(|_| parser.shows_defaults) {
        if !help.is_empty() {
            help.push(' ');
        }
        help.push_str(&format!("(default: {default})"));
    }
    entry(&title(argument), &help, width, page);
}

/// An argument's flags, each with its value syntax.
fn title(argument: &Argument) -> String {
    if !argument.is_option {
        return metavar(argument);
    }
    let taken = taken(argument);
    let flags: Vec<String> = argument
        .names
        .iter()
        .map(|flag| if taken.is_empty() { (*flag).to_owned() } else { format!("{flag} {taken}") })
        .collect();
    flags.join(", ")
}

fn metavar(argument: &Argument) -> String {
    if let Some(metavar) = argument.metavar {
        return metavar.to_owned();
    }
    if !argument.choices.is_empty() {
        return argument.choice_text();
    }
    let dest = argument.dest_name();
    if argument.is_option { dest.to_uppercase() } else { dest }
}

/// The value syntax after a flag, such as `NAME [NAME ...]`.
fn taken(argument: &Argument) -> String {
    if !argument.action.takes_text() {
        return String::new();
    }
    let metavar = metavar(argument);
    match argument.count {
        Count::One => metavar,
        Count::Optional => format!("[{metavar}]"),
        Count::Any => format!("[{metavar} [{metavar} ...]]"),
        Count::AtLeastOne => format!("{metavar} [{metavar} ...]"),
        Count::Exactly(count) => vec![metavar; count].join(" "),
    }
}

fn short(argument: &Argument) -> String {
    let bare = bare(argument);
    if argument.is_option && !argument.required { format!("[{bare}]") } else { bare }
}

fn bare(argument: &Argument) -> String {
    let taken = taken(argument);
    match (argument.is_option, taken.is_empty()) {
        (false, _) => taken,
        (true, true) => argument.names[0].to_owned(),
        (true, false) => format!("{} {taken}", argument.names[0]),
    }
}

fn command_names(parser: &Parser) -> String {
    if !parser.command_metavar.is_empty() {
        return parser.command_metavar.to_owned();
    }
    let names: Vec<&str> = parser.commands.iter().map(|command| command.name).collect();
    format!("{{{}}}", names.join(","))
}

/// Formats the usage lines of a command. `chain` lists the parsers from the top-level command down
/// to that command.
pub fn usage(chain: &[&Parser], width: usize) -> String {
    let Some((parser, upper)) = chain.split_last() else { return String::new() };
    let mut pieces = Vec::new();
    for (depth, above) in upper.iter().enumerate() {
        pieces.extend(command_name(chain, depth));
        above_pieces(above, &mut pieces);
    }
    pieces.extend(command_name(chain, upper.len()));
    own_pieces(parser, &mut pieces);
    let mut page = format!("usage: {}", parser.program);
    let (mut used, indent) = match page.chars().count() {
        taken if taken > WIDEST_USAGE => {
            page.push_str(&format!("\n{}", " ".repeat(USAGE_INDENT)));
            (2 * USAGE_INDENT, USAGE_INDENT)
        }
        taken => (taken, taken),
    };
    for (index, piece) in pieces.iter().enumerate() {
        let length = piece.chars().count();
        if index > 0 && used + length + 1 > width {
            page.push_str(&format!("\n{}", " ".repeat(indent)));
            used = indent;
        }
        page.push_str(&format!(" {piece}"));
        used += 1 + length;
    }
    page.push('\n');
    page
}

fn command_name(chain: &[&Parser], depth: usize) -> Option<String> {
    let above = chain.get(depth.checked_sub(1)?)?;
    let found =
        above.commands.iter().find(|command| std::ptr::eq(&raw const command.parser, chain[depth]));
    found.map(|command| command.name.to_owned())
}

fn own_pieces(parser: &Parser, pieces: &mut Vec<String>) {
    let exclusive = |it: &&Argument| parser.group_of(it).is_some_and(|group| group.exclusive);
    pieces.extend(parser.options.iter().filter(|it| !exclusive(it)).map(short));
    for (index, group) in parser.groups.iter().enumerate().filter(|(_, group)| group.exclusive) {
        exclusive_pieces(parser, index, group.required, pieces);
    }
    pieces.extend(parser.positionals.iter().map(short));
    if !parser.commands.is_empty() {
        pieces.push(command_names(parser));
        pieces.push("...".to_owned());
    }
}

/// Appends the arguments that a parent parser requires before its subcommand.
fn above_pieces(parser: &Parser, pieces: &mut Vec<String>) {
    let exclusive = |it: &Argument| parser.group_of(it).is_some_and(|group| group.exclusive);
    pieces.extend(parser.options.iter().filter(|it| it.required && !exclusive(it)).map(short));
    for (index, _) in
        parser.groups.iter().enumerate().filter(|(_, group)| group.exclusive && group.required)
    {
        exclusive_pieces(parser, index, true, pieces);
    }
    pieces.extend(parser.positionals.iter().map(short));
}

fn exclusive_pieces(parser: &Parser, index: usize, required: bool, pieces: &mut Vec<String>) {
    let members: Vec<&Argument> = parser.members(index).collect();
    let (open, close) = if required { ("(", ")") } else { ("[", "]") };
    match members.as_slice() {
        [] => {}
        [one] => pieces.push(if required { bare(one) } else { short(one) }),
        [first, between @ .., last] => {
            pieces.push(format!("{open}{}", bare(first)));
            for member in between {
                pieces.push("|".to_owned());
                pieces.push(bare(member));
            }
            pieces.push("|".to_owned());
            pieces.push(format!("{}{close}", bare(last)));
        }
    }
}

/// Whether an argument is the help option.
pub fn is_help(argument: &Argument) -> bool {
    argument.action == Action::Help
}
