//! Numbers as Java's `printf` writes them.

/// Formats a number like Java's `%.4f`.
pub fn fixed4(value: f64) -> String {
    if value.is_infinite() {
        return if value > 0.0 { "Infinity".to_owned() } else { "-Infinity".to_owned() };
    }
    format!("{value:.4}")
}
