//! Parses the Prometheus text from a node's metrics endpoint.

use std::collections::BTreeMap;
use std::sync::OnceLock;

/// The labels and value of one metric sample.
type Sample = (BTreeMap<String, String>, f64);

/// All scraped metric samples, by metric name.
#[derive(Debug, Default)]
pub struct Samples {
    by_name: BTreeMap<String, Metric>,
}

/// A metric's lines, which are parsed at their first use. Most lines describe single partitions,
/// and no reader needs them all.
#[derive(Debug, Default)]
struct Metric {
    lines: String,
    samples: OnceLock<Vec<Sample>>,
}

impl Samples {
    /// Parses the Prometheus text format as Headwater writes it; other lines are skipped.
    pub fn parse(text: &str) -> Self {
        let mut samples = Self::default();
        for line in text.lines().filter(|line| !line.starts_with('#')) {
            let Some(end) = line.bytes().position(|it| it == b'{' || it == b' ') else { continue };
            let (name, rest) = line.split_at(end);
            let metric = match samples.by_name.get_mut(name) {
                Some(metric) => metric,
                None => samples.by_name.entry(name.to_owned()).or_default(),
            };
            metric.lines.extend([rest, "\n"]);
        }
        samples
    }

    /// All samples of the named metric.
    pub fn of(&self, name: &str) -> &[Sample] {
        let Some(metric) = self.by_name.get(name) else { return &[] };
        metric.samples.get_or_init(|| metric.lines.lines().filter_map(sample).collect())
    }

    /// The value of the first sample that has at least these labels.
    pub fn get(&self, name: &str, labels: &[(&str, &str)]) -> Option<f64> {
        let has = |known: &BTreeMap<String, String>| {
            labels
                .iter()
                .all(|(label, value)| known.get(*label).is_some_and(|known| known == value))
        };
        self.of(name).iter().find(|(known, _)| has(known)).map(|(_, value)| *value)
    }

    /// The value of a metric's sample that has no labels.
    pub fn plain(&self, name: &str) -> Option<f64> {
        self.of(name).iter().find(|(labels, _)| labels.is_empty()).map(|(_, value)| *value)
    }

    /// The value of a label in a metric's first sample.
    pub fn label(&self, name: &str, label: &str) -> Option<&str> {
        self.of(name).first()?.0.get(label).map(String::as_str)
    }

    /// The sum of a metric's samples.
    pub fn sum(&self, name: &str) -> f64 {
        self.of(name).iter().map(|(_, value)| value).sum()
    }
}

/// Parses what follows the metric's name in a line.
fn sample(mut rest: &str) -> Option<Sample> {
    let mut labels = BTreeMap::new();
    if let Some(inside) = rest.strip_prefix('{') {
        rest = inside;
        while let Some((label, value)) = rest.split_once("=\"") {
            let (value, behind) = quoted(value)?;
            labels.insert(label.trim_start_matches(',').to_owned(), value);
            rest = behind;
            if rest.starts_with('}') {
                break;
            }
        }
        rest = rest.strip_prefix('}')?;
    }
    Some((labels, rest.trim().parse().ok()?))
}

fn quoted(text: &str) -> Option<(String, &str)> {
    let mut value = String::new();
    let mut chars = text.char_indices();
    while let Some((at, c)) = chars.next() {
        match c {
            '"' => return Some((value, &text[at + 1..])),
            '\\' => match chars.next()?.1 {
                'n' => value.push('\n'),
                c => value.push(c),
            },
            c => value.push(c),
        }
    }
    None
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn samples() {
        let samples = Samples::parse(
            "# HELP a b\na 1\na{x=\"1,}\\\"\",y=\"\"} 2.5\nb{q=\"0.5\"} NaN\nbroken\nc +Inf\n",
        );
        assert_eq!(
            (samples.plain("a"), samples.get("a", &[("x", "1,}\"")])),
            (Some(1.0), Some(2.5))
        );
        assert_eq!((samples.sum("a"), samples.label("b", "q")), (3.5, Some("0.5")));
        assert!(
            samples.get("b", &[]).is_some_and(f64::is_nan)
                && samples.plain("c") == Some(f64::INFINITY)
        );
    }

    #[test]
    fn only_the_metrics_that_are_read_are_parsed() {
        let samples = Samples::parse("a{x=\"1\"} 1\nb 2\na{x=\"2\"} 3\nc\n");
        assert_eq!(samples.sum("a"), 4.0);

        let parsed = samples.by_name.iter().filter(|(_, it)| it.samples.get().is_some());
        assert_eq!(Vec::from_iter(parsed.map(|(name, _)| name)), ["a"]);
    }
}
