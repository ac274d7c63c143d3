//! Adjusts schema and field names so that they are valid in Avro, by Debezium's rules.

use std::fmt::Write as _;

use crate::choices;

choices! {
    /// How names are made valid for Avro.
    #[derive(Default)]
    pub enum Adjustment {
        #[default]
        None = "none",
        Avro = "avro",
        AvroUnicode = "avro_unicode",
    }
}

impl Adjustment {
    pub fn schema_name(self, name: &str) -> String {
        self.adjust(name, true)
    }

    pub fn field_name(self, name: &str) -> String {
        self.adjust(name, false)
    }

    fn adjust(self, name: &str, keeps_dots: bool) -> String {
        let mut adjusted = String::new();
        for (index, c) in name.char_indices() {
            let is_valid = c.is_ascii_alphabetic()
                || (index > 0 && (c.is_ascii_digit() || (c == '.' && keeps_dots)));
            if is_valid || self == Self::None {
                adjusted.push(c);
            } else if self == Self::Avro {
                adjusted.push_str(&"_".repeat(c.len_utf16()));
                adjusted.extend(c.is_ascii_digit().then_some(c));
            } else {
                for unit in c.encode_utf16(&mut [0; 2]) {
                    let _ = write!(adjusted, "_u{}{unit:x}", if *unit <= 0xff { "00" } else { "" });
                }
            }
        }
        adjusted
    }
}
