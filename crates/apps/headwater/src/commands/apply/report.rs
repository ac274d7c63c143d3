//! Prints the plan of `apply`, and its result.

use std::process::ExitCode;

use headwater_apply::{Plan, Problem};
use headwater_health::words::things;
use serde_json::{Value, json};

use crate::failure::Failure;
use crate::terminal::{self, OutputFormat};

/// The exit code of `--check` for a cluster that differs.
const DRIFT: u8 = 3;

pub enum Outcome {
    Blocked,
    Checked,
    /// With the plan after the last write.
    Applied(Plan),
    Interrupted(Failure),
}

pub struct Report {
    format: OutputFormat,
    /// The plan before the first write.
    plan: Plan,
    prunes: bool,
    warnings: Vec<Problem>,
}

fn lines<'a>(label: &'a str, problems: &'a [Problem]) -> impl Iterator<Item = String> + 'a {
    problems.iter().map(move |Problem { place, message }| format!("{place}: {label}: {message}\n"))
}

fn to_json(problems: &[Problem]) -> Value {
    let item = |Problem { place, message }: &Problem| {
        let file: &str = &place.file;
        json!({ "file": file, "line": place.line, "message": message })
    };
    problems.iter().map(item).collect()
}

impl Report {
    pub fn new(format: OutputFormat, plan: Plan, prunes: bool) -> Report {
        Report { format, plan, prunes, warnings: Vec::new() }
    }

    /// Prints the plan as text. JSON has it together with the result.
    pub fn print_plan(&self) -> Result<(), Failure> {
        if self.format != OutputFormat::Text {
            return Ok(());
        }

        let changes = self.plan.changes.iter().map(|change| {
            let remark = if change.is_unchecked { " (unchecked)" } else { "" };
            format!("{}{remark}\n", change.summary)
        });
        let others =
            lines("undeclared", &self.plan.undeclared).chain(lines("note", &self.plan.notes));
        terminal::print(&String::from_iter(changes.chain(others)))
    }

    pub fn warn(&mut self, warning: Problem) {
        eprintln!("{}: warning: {}", warning.place, warning.message);
        self.warnings.push(warning);
    }

    pub fn finish(self, outcome: Outcome) -> Result<ExitCode, Failure> {
        let last = if let Outcome::Applied(last) = &outcome { last } else { &self.plan };
        let (result, sentence) = self.conclusion(&outcome, last);

        let changes = self.plan.changes.iter().map(|change| {
            json!({
                "file": *change.place.file,
                "line": change.place.line,
                "change": change.summary,
                "unchecked": change.is_unchecked,
            })
        });
        let json = json!({
            "result": result,
            "changes": Value::from_iter(changes),
            "undeclared": to_json(&last.undeclared),
            "blockers": to_json(&last.blockers),
            "failures": to_json(&last.failures),
            "notes": to_json(&[&self.plan.notes[..], &self.warnings].concat()),
        });

        let errors = String::from_iter(
            lines("error", &last.blockers).chain(lines("failed", &last.failures)),
        );
        let failure = match &outcome {
            Outcome::Blocked => format!("{errors}{sentence}"),
            Outcome::Interrupted(failure) => format!("{failure}\n{sentence}"),
            Outcome::Applied(_) if !last.failures.is_empty() => format!("{errors}{sentence}"),
            Outcome::Applied(_) | Outcome::Checked => {
                self.format.print(&format!("{errors}{sentence}\n"), &json)?;
                let has_drift = matches!(outcome, Outcome::Checked) && last.has_drift();
                return Ok(if has_drift { ExitCode::from(DRIFT) } else { ExitCode::SUCCESS });
            }
        };
        self.format.print("", &json)?;
        Err(Failure(failure))
    }

    /// The result as a word for JSON, and as the last line of the text.
    fn conclusion(&self, outcome: &Outcome, last: &Plan) -> (&'static str, String) {
        let changes = things(self.plan.changes.len() as u64, "change");
        let undeclared = match last.undeclared.len() {
            0 => String::new(),
            count if self.prunes => {
                format!(" Undeclared settings, credentials and ACLs that stay: {count}.")
            }
            count => format!(
                " Undeclared settings, credentials and ACLs, which --prune removes: {count}."
            ),
        };

        match outcome {
            Outcome::Blocked => ("blocked", "Nothing was changed.".to_owned()),
            Outcome::Interrupted(_) => {
                ("failed", "The changes before this one stay. Apply again to finish.".to_owned())
            }
            _ if !self.plan.has_drift() => {
                ("unchanged", "The cluster matches the files.".to_owned())
            }
            Outcome::Checked => ("drift", format!("The cluster needs {changes}.{undeclared}")),
            Outcome::Applied(_) => ("applied", format!("Applied {changes}.{undeclared}")),
        }
    }
}
