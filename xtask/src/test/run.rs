//! Runs rings side by side as the machine has room, and tells what became of each.

use std::fmt::Write as _;
use std::path::PathBuf;
use std::time::{Duration, Instant};

use super::Places;
use super::controls::Control;
use super::process::{Ended, Running};
use super::rings::{RINGS, Ring, When};
use super::schedule::{Capacity, next};
use super::sums::{Sums, failed_setup, failures, skipped, sums};
use crate::Outcome;

/// How often it is looked whether a ring has ended.
const LOOK: Duration = Duration::from_millis(100);
/// A ring is ended after so many times its budget: what hangs must not hold up the rest.
const PATIENCE: u32 = 4;
/// A second try begins no later than this.
const LAST_SECOND_TRY: Duration = Duration::from_secs(3_600);

/// One run of the rings.
struct Run<'a> {
    places: &'a Places,
    logs: PathBuf,
    environment: Vec<(&'static str, String)>,
    quick: bool,
    begun: Instant,
    report: Vec<String>,
    total: Sums,
    skipped: u64,
}

/// A ring under way.
struct Active {
    ring: &'static Ring,
    process: Running,
    /// Why the set-up of the first try failed, if this is the second.
    first: Option<String>,
    control: Option<Control>,
    /// What `$clients` stands for.
    clients: String,
}

/// Which rings run.
#[derive(Clone, Copy)]
pub enum Selection<'a> {
    /// All that are due.
    All,
    /// Those of these that are due: `--quick` and the controls' memory still apply.
    Among(&'a [String]),
    /// Exactly these.
    Named(&'a [String]),
}

pub fn run(places: &Places, quick: bool, selection: Selection<'_>) -> Outcome {
    let names = if let Selection::Named(names) = selection { names } else { &[] };
    if let Some(unknown) = names.iter().find(|name| RINGS.iter().all(|ring| ring.name != **name)) {
        return Err(format!("there is no ring {unknown}\n{}", super::rings::listed()));
    }
    let logs = places.target.join("test-logs");
    std::fs::create_dir_all(&logs).map_err(|error| format!("{}: {error}", logs.display()))?;
    let mut environment = places.environment();
    environment.push(("quick", if quick { "1".to_owned() } else { String::new() }));
    let mut run = Run {
        places,
        logs,
        environment,
        quick,
        begun: Instant::now(),
        report: Vec::new(),
        total: Sums::default(),
        skipped: 0,
    };
    run.play(selection)?;
    eprintln!();
    for line in &run.report {
        eprintln!("{line}");
    }
    eprintln!("{} s in all", run.begun.elapsed().as_secs());
    let mut closing = format!("{} passed, {} failed", run.total.passed, run.total.failed);
    if run.skipped > 0 {
        closing += &format!(", {} skipped", run.skipped);
    }
    crate::say(&closing);
    if run.total.failed == 0 { Ok(closing) } else { Err(closing) }
}

impl Run<'_> {
    fn play(&mut self, selection: Selection<'_>) -> Result<(), String> {
        let cores = std::thread::available_parallelism().map_or(1, |cores| cores.get() as u32);
        let capacity = Capacity(cores * 100);
        let is_due = |ring: &Ring| ring.when == When::Always || !self.quick;
        let wanted = |ring: &&Ring| match selection {
            Selection::All => is_due(ring),
            Selection::Among(names) => is_due(ring) && names.iter().any(|name| name == ring.name),
            Selection::Named(names) => names.iter().any(|name| name == ring.name),
        };
        let mut waiting: Vec<&'static Ring> = RINGS.iter().filter(wanted).collect();
        let mut active: Vec<Active> = Vec::new();
        while !waiting.is_empty() || !active.is_empty() {
            let running: Vec<&Ring> = active.iter().map(|active| active.ring).collect();
            if let Some(at) = next(&waiting, &running, capacity) {
                let ring = waiting.remove(at);
                active.extend(self.begin(ring, !matches!(selection, Selection::Named(_)))?);
                continue;
            }
            std::thread::sleep(LOOK);
            for mut one in std::mem::take(&mut active) {
                match one.process.ended().map_err(|error| format!("{}: {error}", one.ring.name))? {
                    Some(ended) => active.extend(self.end(one, ended)?),
                    None => active.push(one),
                }
            }
        }
        Ok(())
    }

    /// Starts a ring, unless its result is known. What is named runs always.
    fn begin(&mut self, ring: &'static Ring, may_spare: bool) -> Result<Option<Active>, String> {
        let control = Control::of(&self.places.root, ring)?;
        let names = control.as_ref().map(|control| control.names(may_spare));
        if names.as_ref().is_some_and(Vec::is_empty) {
            self.tell(format!("{:<16} passed before, with the same files", ring.name));
            return Ok(None);
        }
        let clients = names.unwrap_or_default().join(" ");
        Ok(Some(Active { ring, process: self.start(ring, &clients)?, first: None, control, clients }))
    }

    fn start(&self, ring: &Ring, clients: &str) -> Result<Running, String> {
        let log = self.logs.join(format!("{}.log", ring.name));
        let limit = Duration::from_secs(ring.budget_s) * PATIENCE;
        let mut environment = self.environment.clone();
        environment.push(("clients", clients.to_owned()));
        Running::start(ring.run, &self.places.root, &log, limit, &environment)
            .map_err(|error| format!("{}: {error}", ring.name))
    }

    /// A ring has ended: it is told of, or begun once more.
    fn end(&mut self, one: Active, ended: Ended) -> Result<Option<Active>, String> {
        let log = one.process.log().to_owned();
        let output = String::from_utf8_lossy(&std::fs::read(&log).unwrap_or_default()).into_owned();
        if let Some(reason) = skipped(&output, ended.code) {
            self.tell(format!("{:<16} skipped: {reason}", one.ring.name));
            self.skipped += 1;
            return Ok(None);
        }
        let may_repeat = ended.code != 0 && one.first.is_none() && self.begun.elapsed() < LAST_SECOND_TRY;
        if let Some(reason) = failed_setup(&output).filter(|_| may_repeat) {
            let kept = log.with_extension("first.log");
            std::fs::rename(&log, &kept).map_err(|error| format!("{}: {error}", kept.display()))?;
            let process = self.start(one.ring, &one.clients)?;
            return Ok(Some(Active { process, first: Some(reason.to_owned()), ..one }));
        }
        let sums = sums(&output, ended.code);
        self.tell(line(one.ring, ended, sums, one.first.is_some()));
        if let Some(first) = &one.first {
            self.detail("the first set-up failed: ", &[first]);
        }
        if sums.failed > 0 {
            self.detail("", &failures(&output, 20));
            let lines: Vec<&str> = output.lines().collect();
            self.detail("| ", &lines[lines.len().saturating_sub(15)..]);
            self.detail("see ", &[&log.display().to_string()]);
        } else if let Some(control) = one.control {
            control.remember()?;
        }
        self.total.passed += sums.passed;
        self.total.failed += sums.failed;
        Ok(None)
    }

    fn tell(&mut self, line: String) {
        eprintln!("{line}");
        self.report.push(line);
    }

    fn detail(&self, mark: &str, lines: &[&str]) {
        for line in lines {
            eprintln!("    {mark}{line}");
        }
    }
}

/// What is told of a ring that has ended.
fn line(ring: &Ring, ended: Ended, sums: Sums, repeated: bool) -> String {
    let (took, processor) = (ended.took.as_secs(), ended.processor.as_secs());
    let mut line = format!(
        "{:<16} {:>6} passed {:>4} failed {took:>5} s of {:>4} s, {processor:>5} s of processor time",
        ring.name, sums.passed, sums.failed, ring.budget_s
    );
    // Writing to a string cannot fail.
    let marks =
        [(took > ring.budget_s, "OVER BUDGET"), (sums.failed > 0, "FAILED"), (repeated, "SET UP TWICE")];
    for (_, mark) in marks.iter().filter(|(holds, _)| *holds) {
        let _ = write!(line, "  {mark}");
    }
    line
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_is_told_of_a_ring() {
        let ended = Ended { code: 0, took: Duration::from_secs(400), processor: Duration::from_secs(30) };
        let ring = Ring { name: "unit", budget_s: 300, ..super::super::rings::RING };
        let told = line(&ring, ended, Sums { passed: 5, failed: 0 }, true);
        let words: Vec<&str> = told.split_whitespace().collect();
        assert_eq!(
            words.join(" "),
            "unit 5 passed 0 failed 400 s of 300 s, 30 s of processor time OVER BUDGET SET UP TWICE"
        );
    }
}
