//! Runs ksqlDB's own query tests as an independent reference. They are not open source, so they are
//! read from the `confluentinc/ksql` checkout at `HEADWATER_KSQL_CHECKOUT`. Run them with
//! `./test --full ksql`.
//!
//! A test run passes if each sink has the expected records in order, and the sources have the
//! expected columns and formats. A case that expects an error passes with any error. Checks of
//! internal topics, and cases that need ksqlDB's test-only functions, are skipped.

mod case;
mod json;

use std::path::PathBuf;

use json::Json;

const DIRECTORY: &str = "ksqldb-functional-tests/src/test/resources/query-validation-tests";

#[rustfmt::skip]
const TEST_FUNCTIONS: [&str; 15] = [
    "BAD_UDF", "FIVE_ARG", "FOUR_ARG", "GENERIC_VAR_ARG", "MID_VAR_ARG", "MULTI_ARG", "OBJ_COL_ARG", "TEST_UDAF", "TEST_UDF",
    "TEST_UDTF", "THROWING_UDTF", "TOSTRUCT", "VAR_ARG", "WHENCONDITION", "WHENRESULT",
];

/// Expands a test case into one run for each of its formats and configurations.
fn runs(case: &Json) -> Vec<(String, Json)> {
    let choices = |name| {
        Some(case.get(name).items().iter().map(Json::plain).collect::<Vec<_>>())
            .filter(|it| !it.is_empty())
    };
    let text = case.to_string();
    let mut runs = Vec::new();
    let has_function =
        TEST_FUNCTIONS.iter().any(|name| text.to_uppercase().contains(&format!("{name}(")));
    if has_function || case.get("enabled").plain() == "false" {
        return runs;
    }
    for format in choices("format").unwrap_or(vec![String::new()]) {
        for config in choices("config").unwrap_or(vec![String::new()]) {
            let run = Json::parse(&text.replace("{FORMAT}", &format).replace("{CONFIG}", &config));
            runs.push((format!("{} {format} {config}", case.get("name").plain()), run));
        }
    }
    runs
}

#[test]
#[ignore = "needs a checkout of ksqlDB"]
#[expect(clippy::print_stdout, reason = "the report is the result")]
fn most_of_the_query_tests_of_ksqldb_pass() {
    let checkout = PathBuf::from(
        std::env::var_os("HEADWATER_KSQL_CHECKOUT")
            .expect("HEADWATER_KSQL_CHECKOUT names a checkout"),
    );
    let files =
        std::fs::read_dir(checkout.join(DIRECTORY)).expect("the checkout has the query tests");
    let mut files: Vec<PathBuf> = files.map(|entry| entry.expect("an entry").path()).collect();
    files.sort();

    // The (passed, total) counts of the test runs that expect output, and of those that expect an
    // error.
    let mut counts = [(0, 0); 2];
    for file in files {
        let cases = Json::parse(&std::fs::read_to_string(&file).expect("a readable file"));
        for (name, run) in cases.get("tests").items().iter().flat_map(runs) {
            let expects_error = *run.get("expectedException") != Json::Null;
            let outcome = match std::panic::catch_unwind(|| case::run(&run)) {
                Err(_) => Err("panicked".to_owned()),
                Ok(Err(case::Failure::Refused(_))) if expects_error => Ok(()),
                Ok(_) if expects_error => Err("not refused".to_owned()),
                Ok(outcome) => outcome.map_err(
                    |(case::Failure::Refused(reason) | case::Failure::Differs(reason))| reason,
                ),
            };

            let (passed, all) = &mut counts[usize::from(expects_error)];
            (*passed, *all) = (*passed + usize::from(outcome.is_ok()), *all + 1);
            if let Err(reason) = outcome {
                println!(
                    "{}: {}: {reason}",
                    file.file_stem().expect("a name").display(),
                    name.trim()
                );
            }
        }
    }

    let [(passed, runs), (refused, errors)] = counts;
    println!(
        "{passed} of {runs} runs give the expected output, and {refused} of {errors} error cases \
         are refused"
    );
    assert!(runs > 1_800 && 100 * passed >= 95 * runs && 100 * refused >= 90 * errors);
}
