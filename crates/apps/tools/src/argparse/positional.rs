//! Positional arguments: values are collected first and assigned at the end
//! (`accumulatePositionalArg`, `processPositionalArgs`).

use super::argument::{Argument, Count};
use super::halt::{Halt, Reason};
use super::parse::State;
use super::{Parser, Value, Values};

/// The values collected so far for a parser's positional arguments.
pub struct Positionals<'a> {
    arguments: &'a [Argument],
    /// The index of the argument that receives the next word.
    next: usize,
    /// The number of command-line values collected so far for the current positional argument.
    taken: usize,
    words: Vec<String>,
}

impl<'a> Positionals<'a> {
    pub fn new(parser: &'a Parser) -> Self {
        Self { arguments: &parser.positionals, next: 0, taken: 0, words: Vec::new() }
    }

    /// Whether any positional argument can take another word.
    pub fn wants_more(&self) -> bool {
        self.next < self.arguments.len()
    }

    /// Collects the words of the next positional argument.
    pub fn accumulate(
        &mut self,
        state: &mut State<'a>,
        chain: &[&'a Parser],
    ) -> Result<(), Halt<'a>> {
        let count = self.arguments[self.next].count;
        if count.is_single() {
            self.words.extend(state.take());
            self.next += 1;
            return Ok(());
        }
        let (_, most) = count.range();
        while self.taken < most {
            let Some(word) = state.next_text(chain)? else { break };
            self.words.push(word);
            self.taken += 1;
        }
        if self.taken == most {
            self.next += 1;
            self.taken = 0;
        }
        Ok(())
    }

    /// Distributes the command-line words among the positional arguments. Each argument takes as
    /// many as it can while leaving enough for the later ones.
    pub fn read(&mut self, values: &mut Values, chain: &[&'a Parser]) -> Result<(), Halt<'a>> {
        let fewest = |arguments: &[Argument]| -> usize {
            arguments.iter().map(|it| it.count.range().0).sum()
        };
        if fewest(self.arguments) > self.words.len() {
            return Err(Halt::new(chain, Reason::Other, "too few arguments"));
        }
        let mut words = std::mem::take(&mut self.words).into_iter();
        for (index, argument) in self.arguments.iter().enumerate() {
            let left = words.len().saturating_sub(fewest(&self.arguments[index + 1..]));
            let (_, most) = argument.count.range();
            let mut found = Vec::new();
            for word in words.by_ref().take(left.min(most)) {
                found.push(argument.convert(&word).map_err(|why| {
                    let message = format!("argument {}: {why}", argument.textual_name());
                    Halt::new(chain, Reason::Other, message)
                })?);
            }
            if found.is_empty() {
                continue;
            }
            let value = match argument.count {
                Count::One | Count::Optional => found.pop(),
                _ => Some(Value::List(found)),
            };
            values.put(&argument.dest_name(), value);
        }
        Ok(())
    }
}
