//! Date and time patterns in the syntax of Java's `DateTimeFormatter`, with English names.

mod format;
mod parse;
mod zone;

pub(crate) use zone::Zone;

const MONTHS: [&str; 12] = [
    "January",
    "February",
    "March",
    "April",
    "May",
    "June",
    "July",
    "August",
    "September",
    "October",
    "November",
    "December",
];
const WEEKDAYS: [&str; 7] = ["Monday", "Tuesday", "Wednesday", "Thursday", "Friday", "Saturday", "Sunday"];
const EPOCH: jiff::civil::Date = jiff::civil::Date::constant(1970, 1, 1);
pub(crate) const DAY_MS: i64 = 86_400_000;
/// The nesting limit for a pattern's optional sections, which are formatted and parsed recursively.
const MAX_DEPTH: usize = 16;

type Result<T> = std::result::Result<T, String>;

#[derive(Clone, Debug, PartialEq, Eq)]
enum Item {
    Literal(char),
    /// A pattern letter, and how often it is repeated.
    Field(char, usize),
    Optional(Vec<Item>),
}

/// A compiled date and time pattern.
#[derive(Clone, Debug)]
pub(crate) struct Pattern {
    text: String,
    items: Vec<Item>,
}

impl Pattern {
    pub(crate) fn compile(text: &str) -> Result<Pattern> {
        let items = section(&mut text.chars().peekable(), 0)
            .map_err(|reason| format!("The date pattern '{text}' is invalid: {reason}."))?;
        Ok(Pattern { text: text.to_owned(), items })
    }
}

fn section(chars: &mut std::iter::Peekable<std::str::Chars<'_>>, depth: usize) -> Result<Vec<Item>> {
    let mut items = Vec::new();
    while let Some(next) = chars.next() {
        match next {
            '[' if depth == MAX_DEPTH => return Err("too many nested sections".to_owned()),
            '[' => items.push(Item::Optional(section(chars, depth + 1)?)),
            ']' if depth > 0 => break,
            ']' | '{' | '}' | '#' => return Err(format!("{next} has to be in single quotes")),
            '\'' if chars.next_if_eq(&'\'').is_some() => items.push(Item::Literal('\'')),
            '\'' => loop {
                match chars.next().ok_or("a quote is not closed")? {
                    '\'' if chars.next_if_eq(&'\'').is_none() => break,
                    quoted => items.push(Item::Literal(quoted)),
                }
            },
            letter if letter.is_ascii_alphabetic() => {
                let count = 1 + std::iter::from_fn(|| chars.next_if_eq(&letter)).count();
                items.push(field(letter, count)?);
            }
            other => items.push(Item::Literal(other)),
        }
    }
    Ok(items)
}

fn field(letter: char, count: usize) -> Result<Item> {
    let is_valid = match letter {
        'a' | 'F' | 'W' => count == 1,
        'd' | 'h' | 'H' | 'k' | 'K' | 'm' | 's' | 'w' => count <= 2,
        'D' => count <= 3,
        'z' => count <= 4,
        'G' | 'M' | 'L' | 'Q' | 'q' | 'E' | 'e' | 'c' | 'X' | 'x' | 'Z' => count <= 5,
        'S' => count <= 9,
        'y' | 'u' | 'Y' | 'A' | 'n' | 'N' => count <= 19,
        'V' => count == 2,
        'O' => count == 1 || count == 4,
        _ => return Err(format!("{letter} is not a pattern letter; put text in single quotes")),
    };
    is_valid
        .then_some(Item::Field(letter, count))
        .ok_or_else(|| format!("{letter} cannot be repeated {count} times"))
}

/// A month or weekday name in the style that the number of pattern letters selects: short, full (4) or narrow (5).
fn styled(name: &str, count: usize) -> &str {
    match count {
        4 => name,
        5 => &name[..1],
        _ => &name[..3],
    }
}

fn out_of_range(_: jiff::Error) -> String {
    "the date is outside the years -9999 to 9999".to_owned()
}

#[cfg(test)]
mod tests {
    use super::*;

    /// 2021-07-04 15:06:07.089 UTC, a Sunday.
    const MOMENT: i64 = 1_625_411_167_089;

    fn pattern(text: &str) -> Pattern {
        Pattern::compile(text).expect("a valid pattern")
    }

    #[test]
    fn each_letter_is_formatted() {
        let zone = Zone::find("America/New_York").expect("a zone");
        for (text, expected) in [
            ("yyyy-MM-dd'T'HH:mm:ss.SSSXXX", "2021-07-04T11:06:07.089-04:00"),
            ("EEE, d MMM yy h:mm a z", "Sun, 4 Jul 21 11:06 AM EDT"),
            ("EEEE MMMM D Q QQQ G", "Sunday July 185 3 Q3 AD"),
            ("VV Z X O OOOO", "America/New_York -0400 -04 GMT-4 GMT-04:00"),
            ("k K S SSSSSS A 'o''clock' ''", "11 11 0 089000 39967089 o'clock '"),
            ("YYYY-ww W e F", "2021-28 2 1 1"),
        ] {
            assert_eq!(pattern(text).format_timestamp(MOMENT, &zone).as_deref(), Ok(expected));
        }
        assert_eq!(pattern("yyyy[ HH]").format_date(0).as_deref(), Ok("1970"));
        assert!(pattern("yyyy HH").format_date(0).is_err());
    }

    #[test]
    fn parsing_is_strict_about_widths_and_ranges() {
        let parse = |text, input| pattern(text).parse_timestamp(input, &Zone::utc());
        assert_eq!(parse("yyyyMMddHHmmssSSS", "20210704150607089"), Ok(MOMENT));
        assert_eq!(parse("d MMM yy h:mm:ss.SSS a z", "4 JUL 21 11:06:07.089 am EDT"), Ok(MOMENT));
        assert_eq!(parse("yyyy-DDD HH:mm:ss.SSSX", "2021-185 17:36:07.089+0230"), Ok(MOMENT));
        assert_eq!(parse("HH[:mm]", "01"), Ok(3_600_000));
        assert_eq!(parse("yyyy-MM-dd", "1970-02-31"), Ok(58 * DAY_MS), "the day is clamped, as in Java");
        for input in ["1970-1-01", "1970-13-01", "1970-01-32", "1970-01-01 ", "70-01-01", ""] {
            assert!(parse("yyyy-MM-dd", input).is_err(), "{input}");
        }
        assert_eq!(pattern("yyyy-MM-dd").parse_date_leniently("1970-13-1 and more"), Ok(365));
        assert!(pattern("hh:mm").parse_time("01:00").is_err(), "AM or PM is missing");
    }

    #[test]
    fn random_patterns_and_texts_never_panic_and_complete_patterns_round_trip() {
        let alphabet: Vec<char> = "yMdHhmsSaEzXxZVOQwWYDAn'[] -+:019é".chars().collect();
        let whole = pattern("uuuu MMMM d, EEE hh:mm:ss.SSS a XXXXX");
        let zone = Zone::find("Europe/Berlin").expect("a zone");
        let mut state = 1_u64;
        let mut next = move |bound: usize| {
            state = state.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1_442_695_040_888_963_407);
            (state >> 16) as usize % bound
        };
        for _ in 0..5_000 {
            let ms = next(1 << 46) as i64 - (1 << 45);
            let text = whole.format_timestamp(ms, &zone).expect("in range");
            assert_eq!(whole.parse_timestamp(&text, &Zone::utc()), Ok(ms), "{text}");
            let [source, input]: [String; 2] =
                std::array::from_fn(|_| (0..next(8)).map(|_| alphabet[next(alphabet.len())]).collect());
            if let Ok(pattern) = Pattern::compile(&source) {
                for input in [input, pattern.format_timestamp(ms, &zone).unwrap_or_default()] {
                    let _ = (pattern.parse_timestamp(&input, &zone), pattern.parse_date_leniently(&input));
                }
            }
        }
    }
}
