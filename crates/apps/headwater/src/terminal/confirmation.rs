//! Asks before a command deletes something.

use std::io::{self, IsTerminal as _};

use crate::failure::Failure;

#[derive(Debug, clap::Args)]
pub struct Confirmation {
    /// Do not ask.
    #[arg(long)]
    yes: bool,
}

impl Confirmation {
    /// Fails unless the user agrees. `consequence` is a sentence that says what is deleted.
    pub fn require(&self, consequence: &str) -> Result<(), Failure> {
        if self.yes {
            return Ok(());
        }
        if !io::stdin().is_terminal() {
            return Err(Failure(format!("{consequence} Add --yes to do so.")));
        }

        eprint!("{consequence} Continue? [y/N] ");
        if is_confirmed()? { Ok(()) } else { Err(Failure::of("Nothing was changed.")) }
    }
}

/// Reads the answer to a question that ends with `[y/N]`.
pub fn is_confirmed() -> Result<bool, Failure> {
    let mut answer = String::new();
    io::stdin().read_line(&mut answer).map_err(|error| Failure::about("standard input", error))?;
    Ok(matches!(answer.trim(), "y" | "Y" | "yes"))
}
