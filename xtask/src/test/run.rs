//! Runs suites in parallel as capacity allows, and reports their results.

use std::fmt::Write as _;
use std::path::PathBuf;
use std::time::{Duration, Instant};

use super::controls::Control;
use super::cpu::{CpuMeter, CpuTimes};
use super::process::{Ended, Running, TIMED_OUT};
use super::report::{Report, other_suites};
use super::rotation::{self, Turn};
use super::schedule::{Machine, next};
use super::selection::Selection;
use super::suites::{Load, Suite, When};
use super::sums::{Sums, failed_setup, failures, ignored, skips, sums};
use super::times::{RECORD, Times};
use super::{Directories, PROFILE_VARIABLE};
use crate::Outcome;

/// The interval at which running suites are polled.
const POLL_INTERVAL: Duration = Duration::from_millis(100);
/// A suite that runs longer than this hangs, and is stopped. On a slow machine, `integration` needs
/// 15 minutes of CPU time, and shares the cores.
const TIMEOUT: Duration = Duration::from_secs(30 * 60);
/// The timeout of a background suite, which may get little CPU time.
const BACKGROUND_TIMEOUT: Duration = Duration::from_secs(80 * 60);
/// The idle policy yields the CPU at once, and the nice value makes `/proc/stat` count the time
/// separately.
const LOWER_PRIORITY: &str = "renice -n 19 -p $$ >/dev/null; chrt --idle --pid 0 $$";
/// How often the running suites are printed.
const PROGRESS_INTERVAL: Duration = Duration::from_secs(30);
/// A failed set-up is retried only within this time from the start of the run.
const LAST_SECOND_TRY: Duration = Duration::from_secs(3_600);

/// The options that leave out the tests which compute for too long without optimization.
const SKIP_SLOW_TESTS: &str = "--skip simulation:: --skip hostile:: --skip random_histories \
                               --skip every_crash_point --skip a_million";

/// The state of one test run.
struct Run<'a> {
    places: &'a Directories,
    logs: PathBuf,
    environment: Vec<(&'static str, String)>,
    begun: Instant,
    selection: &'a Selection,
    quick: bool,
    /// The line of each suite that has ended.
    lines: Vec<String>,
    report: Report,
    failed_suites: Vec<&'static str>,
}

/// A running suite.
struct Active {
    suite: &'static Suite,
    process: Running,
    /// Why the set-up of the first try failed, if this is the second.
    first: Option<String>,
    control: Option<Control>,
    /// The value of `$clients`.
    clients: String,
}

pub fn run(places: &Directories, quick: bool, selection: &Selection) -> Outcome {
    let turn = (*selection == Selection::Rest).then(|| Turn::choose(places)).transpose()?;
    let suites = selection.suites(quick, turn.as_ref())?;

    let profile = selection.profile(std::env::var(PROFILE_VARIABLE).ok().as_deref())?;
    let programs = places.target.join(if profile == "dev" { "debug" } else { profile });
    super::tools::provide(places, &suites)?;

    let logs = places.target.join("test-logs");
    std::fs::create_dir_all(&logs).map_err(|error| format!("{}: {error}", logs.display()))?;

    let mut environment = places.environment();
    environment.push((PROFILE_VARIABLE, profile.to_owned()));
    environment.push(("programs", programs.display().to_string()));
    let skip_slow_tests = if profile == "dev" { SKIP_SLOW_TESTS } else { "" };
    environment.push(("skip_slow_tests", skip_slow_tests.to_owned()));
    environment.push(("quick", if quick { "1".to_owned() } else { String::new() }));
    if std::env::var_os("HEADWATER_BINARY").is_none() {
        environment.push(("HEADWATER_BINARY", programs.join("headwater").display().to_string()));
    }

    eprintln!("{} suites; their logs are in {}", suites.len(), logs.display());
    let cpu_before = CpuTimes::read();
    let mut run = Run {
        places,
        logs,
        environment,
        begun: Instant::now(),
        selection,
        quick,
        lines: Vec::new(),
        report: Report::new(super::in_ci()),
        failed_suites: Vec::new(),
    };
    run.run_suites(suites.clone())?;

    eprintln!("\n{}\n{} s in all", run.lines.join("\n"), run.begun.elapsed().as_secs());
    if let Some((before, after)) = cpu_before.zip(CpuTimes::read()) {
        eprintln!("The machine used {} CPU s.", after.busy_since(before).as_secs());
    }

    run.report.skipped_lines().for_each(|line| eprintln!("{line}"));
    if profile == "dev" {
        eprintln!(
            "Left out: the longest seeded tests, and the tests of the connectors' crates, of the \
             Streams and serializer libraries, and of the test tools. `./test \
             --all` or {PROFILE_VARIABLE}=checked adds them."
        );
    }
    match selection {
        Selection::Basic => eprintln!(
            "Left out: linters, real clients and servers, and most of the simulation. `./test \
             --all` adds these suites: {}",
            other_suites(&suites)
        ),
        Selection::All if !quick => eprintln!("Left out: the areas of `./test --full`."),
        Selection::All | Selection::Rest => eprintln!(
            "Left out: the areas of `./test --full`, and these suites: {}",
            other_suites(&suites)
        ),
        Selection::Among(_) | Selection::Named(_) => {}
    }

    if let Some(turn) = turn.filter(|turn| !turn.postponed.is_empty()) {
        eprintln!("The changes also concern these, which stay due: {}", turn.postponed.join(" "));
    }

    let closing = run.report.closing_line();
    crate::say(&closing);
    if run.report.total.failed == 0 { Ok(closing) } else { Err(closing) }
}

impl Run<'_> {
    fn run_suites(&mut self, mut waiting: Vec<&'static Suite>) -> Result<(), String> {
        let cores = std::thread::available_parallelism().map_or(1, |cores| cores.get());
        let mut meter = CpuMeter::default();
        let mut last_progress = Instant::now();
        let mut active: Vec<Active> = Vec::new();

        while !waiting.is_empty() || !active.is_empty() {
            let running: Vec<&Suite> = active.iter().map(|active| active.suite).collect();
            let utilization = CpuTimes::read().and_then(|it| meter.sample(Instant::now(), it));
            let machine = Machine { cores, utilization };
            if let Some(at) = next(&waiting, &running, machine) {
                if let Some(started) = self.begin(waiting.remove(at))? {
                    active.push(started);
                    // The next decision needs a measurement that includes this suite.
                    meter = CpuMeter::default();
                }
                continue;
            }

            if last_progress.elapsed() >= PROGRESS_INTERVAL {
                last_progress = Instant::now();
                self.print_progress(&active, waiting.len());
            }

            std::thread::sleep(POLL_INTERVAL);
            for mut one in std::mem::take(&mut active) {
                match one.process.ended().map_err(|error| format!("{}: {error}", one.suite.name))? {
                    Some(ended) => active.extend(self.end(one, ended)?),
                    None => active.push(one),
                }
            }
        }
        Ok(())
    }

    fn print_progress(&self, active: &[Active], waiting: usize) {
        let describe = |one: &Active| {
            let log = std::fs::read_to_string(one.process.log()).unwrap_or_default();
            match current_crate(&log).filter(|_| one.suite.load == Load::Background) {
                Some(name) => format!("{} ({name})", one.suite.name),
                None => one.suite.name.to_owned(),
            }
        };
        let running: Vec<String> = active.iter().map(describe).collect();
        let seconds = self.begun.elapsed().as_secs();
        eprintln!(
            "  [{}:{:02}] running {}; {waiting} waiting",
            seconds / 60,
            seconds % 60,
            running.join(", ")
        );
    }

    /// Starts a suite unless it has passed with the same files. A suite named on the command line
    /// always runs.
    fn begin(&mut self, suite: &'static Suite) -> Result<Option<Active>, String> {
        // After a failed build, the suite would test the programs of an earlier one.
        if let Some(failed) = suite.after.iter().find(|name| self.failed_suites.contains(name)) {
            self.tell(format!("{:<18} not run: {failed} failed", suite.name));
            self.failed_suites.push(suite.name);
            self.report.leave_out(&format!("{failed} failed"));
            return Ok(None);
        }

        let may_spare = !matches!(self.selection, Selection::Named(_));
        let control = Control::of(&self.places.root, suite)?;
        let names = control.as_ref().map(|control| control.names(may_spare));
        if names.as_ref().is_some_and(Vec::is_empty) {
            self.tell(format!("{:<18} passed before, with the same files", suite.name));
            return Ok(None);
        }

        let clients = names.unwrap_or_default().join(" ");
        Ok(Some(Active {
            suite,
            process: self.start(suite, &clients)?,
            first: None,
            control,
            clients,
        }))
    }

    fn start(&self, suite: &Suite, clients: &str) -> Result<Running, String> {
        let log = self.logs.join(format!("{}.log", suite.name));
        let (line, limit) = match suite.load {
            Load::Background => (format!("{LOWER_PRIORITY}; {}", suite.run), BACKGROUND_TIMEOUT),
            Load::Shared | Load::Heavy | Load::Alone => (suite.run.to_owned(), TIMEOUT),
        };
        let mut environment = self.environment.clone();
        environment.push(("clients", clients.to_owned()));
        Running::start(&line, &self.places.root, &log, limit, &environment)
            .map_err(|error| format!("{}: {error}", suite.name))
    }

    /// Reports a finished suite, or restarts it after a failed set-up.
    fn end(&mut self, one: Active, ended: Ended) -> Result<Option<Active>, String> {
        let log = one.process.log().to_owned();
        let output = String::from_utf8_lossy(&std::fs::read(&log).unwrap_or_default()).into_owned();

        let may_repeat =
            ended.code != 0 && one.first.is_none() && self.begun.elapsed() < LAST_SECOND_TRY;
        if let Some(reason) = failed_setup(&output).filter(|_| may_repeat) {
            let kept = log.with_extension("first.log");
            std::fs::rename(&log, &kept).map_err(|error| format!("{}: {error}", kept.display()))?;
            let process = self.start(one.suite, &one.clients)?;
            return Ok(Some(Active { process, first: Some(reason.to_owned()), ..one }));
        }

        // With `--all`, other suites run the ignored tests.
        if one.suite.when == When::Basic && *self.selection != Selection::All {
            ignored(&output).for_each(|reason| self.report.leave_out(reason));
        }

        let skips = skips(&output);
        let sums = self.report.add(sums(&output, ended.code), &skips);
        self.tell(line(one.suite, ended, sums, one.first.is_some()));
        self.detail("skipped: ", &skips);
        if let Some(first) = &one.first {
            self.detail("the first set-up failed: ", &[first]);
        }

        if !self.quick && skips.is_empty() {
            let recorded = self.record(one.suite, ended, sums.failed == 0);
            recorded.map_err(|error| format!("the result of {}: {error}", one.suite.name))?;
        }

        if sums.failed > 0 {
            self.failed_suites.push(one.suite.name);
            self.detail("", &failures(&output, 20));
            let lines: Vec<&str> = output.lines().collect();
            self.detail("| ", &lines[lines.len().saturating_sub(15)..]);
            self.detail("see ", &[&log.display().to_string()]);
        } else if let Some(control) = one.control.filter(|_| skips.is_empty()) {
            control.remember()?;
        }

        Ok(None)
    }

    /// Keeps a suite's result for the rotation, and its time if it has passed.
    fn record(&self, suite: &Suite, ended: Ended, has_passed: bool) -> std::io::Result<()> {
        if suite.rotates() {
            rotation::record(self.places, suite, has_passed)?;
        }
        if !has_passed {
            return Ok(());
        }

        let measured = self.logs.join("times.tsv");
        let mut times = Times::read(&[&self.places.root.join(RECORD), &measured]);
        times.set(suite.name, ended);
        times.write(&measured)
    }

    fn tell(&mut self, line: String) {
        eprintln!("{line}");
        self.lines.push(line);
    }

    fn detail(&self, mark: &str, lines: &[&str]) {
        for line in lines {
            eprintln!("    {mark}{line}");
        }
    }
}

/// The crate that cargo started last, according to its output.
fn current_crate(log: &str) -> Option<&str> {
    log.lines().rev().map(str::trim_start).find_map(|line| {
        line.strip_prefix("Compiling ").or(line.strip_prefix("Checking "))?.split(' ').next()
    })
}

/// The report line of a finished suite.
fn line(suite: &Suite, ended: Ended, sums: Sums, repeated: bool) -> String {
    let took = ended.took.as_secs();
    let processor = ended.processor.as_secs();
    let mut line = format!(
        "{:<18} {:>6} passed {:>4} failed {took:>5} s {processor:>5} CPU s",
        suite.name, sums.passed, sums.failed
    );
    // Writing to a string cannot fail.
    let marks = [
        (ended.code == TIMED_OUT, "TIMED OUT"),
        (sums.failed > 0, "FAILED"),
        (repeated, "SET UP TWICE"),
    ];
    for (_, mark) in marks.iter().filter(|(holds, _)| *holds) {
        let _ = write!(line, "  {mark}");
    }
    line
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn progress_names_the_last_crate() {
        let log = "   Compiling syn v3.0.9\n    Checking headwater-log v0.1.0 (crates/core/log)\n\
                   warning: unused\n";
        assert_eq!(current_crate(log), Some("headwater-log"));
        assert_eq!(current_crate("ok produce\n"), None);
    }

    #[test]
    fn the_report_line_has_counts_times_and_marks() {
        let ended =
            Ended { code: 0, took: Duration::from_secs(400), processor: Duration::from_secs(30) };
        let suite = Suite { name: "unit", ..super::super::suites::DEFAULTS };
        let told = line(&suite, ended, Sums { passed: 5, failed: 0 }, true);
        let words: Vec<&str> = told.split_whitespace().collect();
        assert_eq!(words.join(" "), "unit 5 passed 0 failed 400 s 30 CPU s SET UP TWICE");
    }
}
