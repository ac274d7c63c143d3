//! Counts the words of the topic `lines`, exactly once, and writes the counts to `counts`. Start it
//! again to share the work.
//!
//! ```text
//! cargo run -p headwater-streams --example word_count -- localhost:9092
//! ```

use headwater_streams::prelude::*;

fn topology() -> Result<Topology> {
    let app = Builder::new("word-count");
    app.stream(&Topic::<String, String>::new("lines", Text, Text))
        .flat_map_values(|line| line.split_whitespace().map(str::to_lowercase).collect::<Vec<_>>())
        .group_by("by-word", Text, |_, word| word.clone())
        .count("words")
        .to(&Topic::new("counts", Text, Number));
    Ok(app.build()?)
}

#[tokio::main]
async fn main() -> Result<()> {
    let bootstrap = std::env::args().nth(1).unwrap_or_else(|| "localhost:9092".to_owned());
    let running = topology()?.connect(&bootstrap).start().await?;
    running.until_signal().await
}
