//! Parses a command line into values (`ArgumentParserImpl.parseArgs`).

use std::collections::VecDeque;

use super::argument::{Action, Argument, Count};
use super::halt::{Halt, Reason};
use super::help::is_help;
use super::positional::Positionals;
use super::{Parser, Value, Values};
use crate::files::read_text;

pub fn parse<'a>(parser: &'a Parser, arguments: &[String]) -> Result<Values, Halt<'a>> {
    let mut state = State {
        words: arguments.iter().cloned().collect(),
        from_file: 0,
        separated: false,
        values: Values::default(),
        deferred: None,
    };
    state.run(&[parser])?;
    match state.deferred {
        Some(halt) => Err(halt),
        None => Ok(state.values),
    }
}

/// The state shared by a tool's parser and its subcommand parsers.
pub(super) struct State<'a> {
    /// The unparsed arguments.
    words: VecDeque<String>,
    /// The number of unparsed arguments that came from an argument file.
    from_file: usize,
    /// Whether `--` was seen, after which no argument is an option.
    separated: bool,
    pub(super) values: Values,
    /// A missing-argument error, reported only if there is no other error.
    deferred: Option<Halt<'a>>,
}

impl<'a> State<'a> {
    fn run(&mut self, chain: &[&'a Parser]) -> Result<(), Halt<'a>> {
        let Some(parser) = chain.last().copied() else { return Ok(()) };
        for argument in parser.positionals.iter().chain(&parser.options).filter(|it| !is_help(it)) {
            self.values.put(&argument.dest_name(), argument.default_value());
        }

        let mut run = Run {
            chain,
            parser,
            used: vec![false; parser.options.len()],
            positionals: Positionals::new(parser),
        };
        while self.expand_files(chain)? {
            let word = self.words[0].clone();
            if self.is_flag(&word) && word != "--" {
                run.option(self, &word)?;
            } else if word == "--" && !self.separated {
                self.separated = true;
                self.take();
            } else if run.positionals.wants_more() {
                run.accumulate(self)?;
            } else if !self.separated && !parser.commands.is_empty() {
                return run.command(self, &word);
            } else {
                let rest: Vec<String> = self.words.iter().cloned().collect();
                let message = self.unrecognized(parser, &rest.join(" "));
                return Err(Halt::new(chain, Reason::Other, message));
            }
        }

        if !parser.commands.is_empty() {
            return Err(Halt::new(chain, Reason::Other, "too few arguments"));
        }
        run.finish(self)
    }

    pub(super) fn take(&mut self) -> Option<String> {
        self.from_file = self.from_file.saturating_sub(1);
        self.words.pop_front()
    }

    /// Whether `word` is an option. A negative number is not.
    pub(super) fn is_flag(&self, word: &str) -> bool {
        if self.separated {
            return false;
        }
        let body = word.trim_start_matches('-');
        let is_number = !body.is_empty()
            && body.len() + 1 == word.len()
            && body.bytes().all(|letter| letter.is_ascii_digit());
        word == "--" || (body.len() < word.len() && !body.is_empty() && !is_number)
    }

    /// If the next word names an argument file, replaces it with the file's lines. Returns false if
    /// no word is left.
    pub(super) fn expand_files(&mut self, chain: &[&'a Parser]) -> Result<bool, Halt<'a>> {
        let prefix = chain.last().and_then(|parser| parser.file_prefix);
        while let Some(word) = self.words.front() {
            let path = match prefix {
                Some(prefix) if word.starts_with(prefix) => word.trim_start_matches(prefix),
                _ => return Ok(true),
            };
            if path.is_empty() {
                return Ok(true);
            }
            let text = read_text(path).map_err(|_| {
                let message = format!("Could not read arguments from file '{path}'");
                Halt::new(chain, Reason::Other, message)
            })?;
            self.take();
            let lines: Vec<String> = text.lines().map(str::to_owned).collect();
            self.from_file += lines.len();
            for line in lines.into_iter().rev() {
                self.words.push_front(line);
            }
        }
        Ok(false)
    }

    /// Takes the next word unless it is an option.
    pub(super) fn next_text(&mut self, chain: &[&'a Parser]) -> Result<Option<String>, Halt<'a>> {
        if !self.expand_files(chain)? || self.is_flag(&self.words[0]) {
            return Ok(None);
        }
        Ok(self.take())
    }

    fn unrecognized(&self, parser: &Parser, words: &str) -> String {
        let mut message = format!("unrecognized arguments: '{words}'");
        if let Some(prefix) = parser.file_prefix.filter(|_| self.from_file > 0) {
            message.push_str(&format!(
                "\nChecking trailing white spaces or new lines in {prefix}file may help."
            ));
        }
        message
    }
}

/// The parsing state of one tool or subcommand.
struct Run<'a, 'c> {
    chain: &'c [&'a Parser],
    parser: &'a Parser,
    used: Vec<bool>,
    positionals: Positionals<'a>,
}

impl<'a> Run<'a, '_> {
    fn refused(&self, message: impl Into<String>) -> Halt<'a> {
        Halt::new(self.chain, Reason::Other, message)
    }

    fn refused_argument(&self, argument: &Argument, message: &str) -> Halt<'a> {
        self.refused(format!("argument {}: {message}", argument.textual_name()))
    }

    fn find(&self, flag: &str) -> Option<usize> {
        self.parser.options.iter().position(|option| option.names.contains(&flag))
    }

    /// Finds the option that `flag` names, exactly or as an unambiguous prefix.
    fn resolve(&self, flag: &str) -> Result<Option<usize>, Halt<'a>> {
        if let Some(found) = self.find(flag) {
            return Ok(Some(found));
        }
        let flags = self.parser.options.iter().flat_map(|option| option.names);
        let mut candidates: Vec<&str> =
            flags.copied().filter(|known| known.starts_with(flag)).collect();
        let first_two: String = flag.chars().take(2).collect();
        if candidates.is_empty() {
            return Ok(None);
        } else if self.is_cluster(flag) {
            candidates.push(&first_two);
        } else if let [one] = candidates.as_slice() {
            return Ok(self.find(one));
        }
        candidates.sort_unstable();
        let message = format!("ambiguous option: {flag} could match {}", candidates.join(", "));
        Err(self.refused(message))
    }

    /// Whether `word` could be several combined short options.
    fn is_cluster(&self, word: &str) -> bool {
        let Some(letters) =
            word.strip_prefix('-').filter(|it| !it.is_empty() && !it.starts_with('-'))
        else {
            return false;
        };
        for letter in letters.chars() {
            match self.find(&format!("-{letter}")) {
                None => return false,
                Some(found) if self.parser.options[found].action.takes_text() => return true,
                Some(_) => {}
            }
        }
        true
    }

    fn option(&mut self, state: &mut State<'a>, word: &str) -> Result<(), Halt<'a>> {
        let (flag, value) = match word.split_once('=') {
            Some((flag, value)) => (flag, Some(value.to_owned())),
            None => (word, None),
        };

        if let Some(index) = self.resolve(flag)? {
            state.take();
            return self.apply_option(state, index, value);
        }

        let unknown = |state: &State<'a>| {
            let message = state.unrecognized(self.parser, word);
            Halt::new(self.chain, Reason::UnknownOption(word.to_owned()), message)
        };
        // Parse the word as combined short options, of which the last may have its value attached.
        let letters = match word.strip_prefix('-') {
            Some(letters) if !letters.starts_with('-') => letters,
            _ => return Err(unknown(state)),
        };

        for (at, letter) in letters.char_indices() {
            let Some(index) = self.find(&format!("-{letter}")) else { return Err(unknown(state)) };
            if self.parser.options[index].action.takes_text() {
                let rest = &letters[at + letter.len_utf8()..];
                state.take();
                return self.apply_option(
                    state,
                    index,
                    (!rest.is_empty()).then(|| rest.to_owned()),
                );
            }
            self.apply_option(state, index, None)?;
        }

        state.take();
        Ok(())
    }

    fn apply_option(
        &mut self,
        state: &mut State<'a>,
        index: usize,
        value: Option<String>,
    ) -> Result<(), Halt<'a>> {
        let option = &self.parser.options[index];
        self.check_exclusive(index)?;
        let dest = option.dest_name();

        if !option.action.takes_text() {
            if let Some(value) = value {
                return Err(
                    self.refused_argument(option, &format!("ignore implicit argument '{value}'"))
                );
            }
            if is_help(option) {
                return Err(Halt::new(self.chain, Reason::Help, "Help Screen"));
            }
            if option.action == Action::Show {
                return Err(Halt::new(self.chain, Reason::Shown, option.shown.as_str()));
            }
            state.values.put(&dest, Some(Value::Bool(true)));
        } else {
            let value = self.value(state, option, value)?;
            match option.action {
                Action::Append => {
                    state.values.append(&dest, value.unwrap_or(Value::List(Vec::new())))
                }
                _ => state.values.put(&dest, value),
            }
        }

        self.used[index] = true;
        Ok(())
    }

    /// Parses an option's value, either embedded in the option or from the following words.
    fn value(
        &self,
        state: &mut State<'a>,
        option: &Argument,
        embedded: Option<String>,
    ) -> Result<Option<Value>, Halt<'a>> {
        let convert = |text: String| {
            option.convert(&text).map_err(|error| self.refused_argument(option, &error.to_string()))
        };

        if option.count.is_single() {
            let text = match embedded {
                Some(text) => Some(text),
                None => state.next_text(self.chain)?,
            };
            return match text {
                Some(text) => convert(text).map(Some),
                None if option.count == Count::Optional => Ok(None),
                None => Err(self.refused_argument(option, "expected one argument")),
            };
        }

        let (fewest, most) = option.count.range();
        let mut values = Vec::new();
        match embedded {
            Some(text) => values.push(convert(text)?),
            None => {
                while values.len() < most {
                    let Some(text) = state.next_text(self.chain)? else { break };
                    values.push(convert(text)?);
                }
            }
        }

        if values.len() < fewest {
            return Err(self.refused_argument(option, &format!("expected {fewest} argument(s)")));
        }
        Ok(Some(Value::List(values)))
    }

    fn check_exclusive(&self, index: usize) -> Result<(), Halt<'a>> {
        let option = &self.parser.options[index];
        if !self.parser.group_of(option).is_some_and(|group| group.exclusive) {
            return Ok(());
        }
        let other = self
            .parser
            .options
            .iter()
            .zip(&self.used)
            .enumerate()
            .find(|(at, (other, used))| **used && *at != index && other.group == option.group);
        match other {
            Some((_, (other, _))) => {
                let message = format!("not allowed with argument {}", other.textual_name());
                Err(self.refused_argument(option, &message))
            }
            None => Ok(()),
        }
    }

    fn accumulate(&mut self, state: &mut State<'a>) -> Result<(), Halt<'a>> {
        self.positionals.accumulate(state, self.chain)
    }

    /// Continues parsing with a subcommand's parser.
    fn command(&mut self, state: &mut State<'a>, word: &str) -> Result<(), Halt<'a>> {
        self.finish(state)?;

        let commands = &self.parser.commands;
        let exact = commands.iter().find(|command| command.name == word);
        let command = match exact {
            Some(command) => Some(command),
            None if word.is_empty() => None,
            None => {
                let mut fitting: Vec<_> =
                    commands.iter().filter(|it| it.name.starts_with(word)).collect();
                if fitting.len() > 1 {
                    fitting.sort_by_key(|command| command.name);
                    let names: Vec<&str> = fitting.iter().map(|command| command.name).collect();
                    let names = names.join(", ");
                    return Err(
                        self.refused(format!("ambiguous command: {word} could match {names}"))
                    );
                }
                fitting.pop()
            }
        };

        let Some(command) = command else {
            let names: Vec<String> =
                commands.iter().map(|command| format!("'{}'", command.name)).collect();
            let message = format!("invalid choice: '{word}' (choose from {})", names.join(", "));
            return Err(Halt::new(self.chain, Reason::UnknownCommand(word.to_owned()), message));
        };

        state.take();
        let mut chain = self.chain.to_vec();
        chain.push(&command.parser);
        state.run(&chain)?;
        state.values.put("command", Some(Value::Text(command.name.to_owned())));
        Ok(())
    }

    /// Parses the positional arguments and checks for required ones. If several are missing, the
    /// last is reported.
    fn finish(&mut self, state: &mut State<'a>) -> Result<(), Halt<'a>> {
        self.positionals.read(&mut state.values, self.chain)?;
        if state.deferred.is_some() {
            return Ok(());
        }
        let mut options = self.parser.options.iter().zip(&self.used).rev();
        let missing = options.find(|(option, used)| option.required && !**used);
        if let Some((option, _)) = missing {
            state.deferred =
                Some(self.refused(format!("argument {} is required", option.textual_name())));
            return Ok(());
        }
        for (index, group) in self.parser.groups.iter().enumerate() {
            let mut options = self.parser.options.iter().zip(&self.used);
            let is_used = options.any(|(option, used)| *used && option.group == Some(index));
            if group.exclusive && group.required && !is_used {
                let names: String = self
                    .parser
                    .members(index)
                    .map(|it| format!("{} ", it.textual_name()))
                    .collect();
                state.deferred =
                    Some(self.refused(format!("one of the arguments {names}is required")));
            }
        }
        Ok(())
    }
}
