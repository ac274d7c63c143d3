//! The text output of arrays, `hstore`, `bytea` and bit strings.

/// Parses a PostgreSQL array literal into its elements; `None` for a multidimensional array.
pub fn array(text: &str, delimiter: char) -> Option<Vec<Option<String>>> {
    // Skip the bounds prefix, such as `[0:2]=`, of an array whose lower bound is not 1.
    let text = if text.starts_with('[') { text.split_once('=')?.1 } else { text };
    let mut rest =
        text.strip_prefix('{')?.strip_suffix('}').filter(|inner| !inner.starts_with('{'))?;
    let mut elements = Vec::new();
    while !rest.is_empty() {
        if !elements.is_empty() {
            rest = rest.strip_prefix(delimiter)?;
        }
        elements.push(if rest.starts_with('"') {
            Some(quoted(&mut rest)?)
        } else {
            let bare;
            (bare, rest) = rest.split_at(rest.find(delimiter).unwrap_or(rest.len()));
            (bare != "NULL").then(|| bare.to_owned())
        });
    }
    Some(elements)
}

/// Parses an `hstore` literal such as `"a"=>"b", "c"=>NULL` into pairs.
pub fn hstore(mut rest: &str) -> Option<Vec<(String, Option<String>)>> {
    let mut pairs = Vec::new();
    while !rest.is_empty() {
        if !pairs.is_empty() {
            rest = rest.strip_prefix(", ")?;
        }
        let key = quoted(&mut rest)?;
        rest = rest.strip_prefix("=>")?;
        let value = match rest.strip_prefix("NULL") {
            Some(after) => {
                rest = after;
                None
            }
            None => Some(quoted(&mut rest)?),
        };
        pairs.push((key, value));
    }
    Some(pairs)
}

/// Takes a string in double quotes, with backslash escapes, from the start of `rest`.
fn quoted(rest: &mut &str) -> Option<String> {
    let mut characters = rest.strip_prefix('"')?.chars();
    let mut text = String::new();
    loop {
        match characters.next()? {
            '"' => break,
            '\\' => text.push(characters.next()?),
            other => text.push(other),
        }
    }
    *rest = characters.as_str();
    Some(text)
}

/// Converts a bit string to bytes like Java's `BitSet.toByteArray`: little-endian, without the
/// bytes above the highest set bit.
pub fn bits(text: &str) -> Option<Vec<u8>> {
    let byte = |digits: &[u8]| u8::from_str_radix(str::from_utf8(digits).ok()?, 2).ok();
    text.trim_start_matches('0').as_bytes().rchunks(8).map(byte).collect()
}
