//! A linear-time regex matcher (NFA simulation): it follows all paths at once, so each instruction
//! runs at most once per character.
//!
//! The linear-time matcher tracks no captures, so it cannot match backreferences. It delegates
//! lookaround to the backtracking matcher.

use std::collections::VecDeque;

use super::{Instruction, Matcher};
use crate::limits::Exhausted;

impl Matcher<'_> {
    /// Whether the pattern matches anywhere in the text.
    pub(super) fn search_linear(&mut self) -> Result<bool, Exhausted> {
        let program = &self.regex.program;
        self.budget.spend(program.len())?;

        // For each `Run` instruction, the character indexes at which active match paths entered it,
        // in ascending order.
        let mut entries = vec![VecDeque::new(); program.len()];
        let mut visited_at = vec![usize::MAX; program.len()];
        let mut active_runs = Vec::new();
        let mut reached = Vec::new();

        let characters = self.text.char_indices().map(|(position, c)| (position, Some(c)));
        for (index, (position, next)) in characters.chain([(self.text.len(), None)]).enumerate() {
            reached.push(0);
            while let Some(at) = reached.pop() {
                if std::mem::replace(&mut visited_at[at], index) == index {
                    continue;
                }
                self.budget.spend(1)?;
                match program[at] {
                    Instruction::Match => return Ok(true),
                    Instruction::Run { min, max, .. } => {
                        let is_first = entries[at].is_empty();
                        active_runs.extend(is_first.then_some(at));
                        // Record the text position at which this repetition starts. If it has no
                        // maximum count, keep only the earliest start, which can match everything
                        // that later starts can.
                        entries[at].extend((is_first || max != usize::MAX).then_some(index));
                        reached.extend((min == 0).then_some(at + 1));
                    }
                    Instruction::Split(first, second) => {
                        reached.extend([first, second].map(|it| at.wrapping_add_signed(it)))
                    }
                    Instruction::Save(_) | Instruction::Progress(_) => reached.push(at + 1),
                    _ => {
                        reached.extend(self.execute(at, position, false)?.map(|(at, _)| at));
                        self.pending.clear();
                    }
                }
            }

            self.budget.spend(active_runs.len())?;
            active_runs.retain(|at| {
                let Instruction::Run { class, min, max } = program[*at] else { return false };
                let entries = &mut entries[*at];
                let longest =
                    |entries: &VecDeque<usize>| entries.front().map(|entry| index + 1 - entry);
                if !next.is_some_and(|c| self.regex.classes[class].contains(c)) {
                    entries.clear();
                } else if longest(entries) > Some(max) {
                    entries.pop_front();
                }
                reached.extend((longest(entries) >= Some(min)).then_some(at + 1));
                !entries.is_empty()
            });
        }

        Ok(false)
    }
}
