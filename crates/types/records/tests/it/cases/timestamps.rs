//! Batch validation test cases for record timestamps that are too early, too late, missing, or of
//! the wrong timestamp type.

use headwater_records::{BatchOptions, Codec};

use super::{Case, HOUR, NOW, Reference, batch_of, options};

pub(super) fn r7() -> Vec<Case> {
    /// Go's zero time, in milliseconds since 1970.
    const YEAR_1: i64 = -62_135_596_800_000;
    const LATE: i64 = 253_402_300_799_000;
    const EXPECT: &str = "refused INVALID_TIMESTAMP: One or more records have been rejected due to \
                          invalid timestamp";

    let mut cases = Vec::new();
    for codec in Codec::ALL {
        let mut add = |name: &str, timestamps: &[i64], change: fn(&mut Case)| {
            let request = batch_of(options(codec), timestamps, true);
            cases.push(Case::new(&format!("r7 {codec:?} {name}"), request, EXPECT).with(change));
        };

        add("year 9999", &[NOW, LATE], |_| {});
        add("just too late", &[NOW, NOW + HOUR + 1, NOW], |_| {});
        add("just in time", &[NOW, NOW + HOUR], |case| case.expect = "batch");
        add("largest", &[i64::MAX], |_| {});
        add("largest allowed", &[i64::MAX], |case| {
            case.after = i64::MAX;
            case.expect = "batch";
        });
        add("smallest", &[i64::MIN], |_| {});
        add("just too early", &[NOW - 1001, NOW], |case| case.before = 1000);
        add("early enough", &[NOW - 1000, NOW, -1], |case| {
            case.before = 1000;
            case.expect = "batch";
        });
        add("no time", &[-1], |case| case.expect = "batch");
        add("many", &[LATE, NOW, LATE, LATE + 1, LATE, LATE], |_| {});
        add("any in append time", &[LATE, 5], |case| {
            case.append_time = true;
            case.before = 1;
            case.expect = "batch";
        });

        add("before 1970", &[NOW, -5, YEAR_1, -1], |case| case.expect = "batch 0..3");
        add("before 1970 alone", &[YEAR_1], |case| case.expect = "batch");
        add("before 1970 and too early", &[NOW, -5], |case| case.before = NOW);
        add("before 1970 and early enough", &[NOW, -5], |case| {
            case.before = NOW + 5;
            case.expect = "batch";
        });
        add("before 1970, compressed anew", &[NOW, YEAR_1], |case| {
            case.compression = if case.name.contains("Zstd") { "lz4" } else { "zstd" };
            case.expect = "batch";
            case.reference = Reference::Differs("refused UNKNOWN_SERVER_ERROR");
        });

        let typed = BatchOptions { log_append_time: Some(NOW), ..options(codec) };
        let request = batch_of(typed, &[NOW; 2], codec != Codec::Gzip);
        let name = format!("r7 {codec:?} type set by the client");
        cases.push(Case::new(&name, request, EXPECT).with(|case| case.append_time = true));
        let typed = BatchOptions { log_append_time: Some(-1), ..options(codec) };
        let name = format!("r7 {codec:?} type set without a time");
        cases.push(Case::new(&name, batch_of(typed, &[NOW; 2], false), EXPECT));
    }

    cases
}
