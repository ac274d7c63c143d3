//! Exports the setting definitions of the service host and of each service as JSON, for the manual.

use headwater_base::config::{Definition, Fallback};
use headwater_host::HOST_SETTINGS;
use serde_json::{Value, json};

use super::table::table;

pub fn definitions() -> Vec<Value> {
    let host = json!({"name": "services", "settings": settings(HOST_SETTINGS)});
    let services = table().into_iter().map(|it| {
        json!({
            "name": it.name,
            "settings": settings(it.settings),
            "url_variable": it.url_variable,
            "path": it.prefix
        })
    });
    std::iter::once(host).chain(services).collect()
}

fn settings(rows: &[Definition]) -> Value {
    let describe = |row: &Definition| {
        let default = if let Fallback::Text(text) = row.default { text } else { "" };
        json!({
            "name": row.name,
            "type": format!("{:?}", row.kind),
            "default": default,
            "about": row.documentation
        })
    };
    rows.iter().filter(|row| !row.internal).map(describe).collect()
}
