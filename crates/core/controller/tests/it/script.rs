//! Splits script commands into words.

/// Splits a script line at spaces. Quoted text is one word, and `x*250` expands to `x` repeated 250
/// times.
pub fn words(line: &str) -> Vec<String> {
    let mut words = Vec::new();
    let mut word = String::new();
    let mut quoted = false;
    let mut any = false;
    for c in line.chars() {
        match c {
            '"' => {
                quoted = !quoted;
                any = true;
            }
            ' ' if !quoted => {
                if any {
                    words.push(expand(&word));
                }
                word.clear();
                any = false;
            }
            c => {
                word.push(c);
                any = true;
            }
        }
    }
    if any {
        words.push(expand(&word));
    }
    words
}

fn expand(word: &str) -> String {
    let Some((text, count)) = word.rsplit_once('*') else { return word.to_owned() };
    match (text.char_indices().next_back(), count.parse::<usize>()) {
        (Some((at, last)), Ok(count)) => text[..at].to_owned() + &last.to_string().repeat(count),
        _ => word.to_owned(),
    }
}

/// Splits a test script command into lines, and each line into words.
pub fn lines(command: &str) -> Vec<Vec<String>> {
    command.lines().map(words).collect()
}
