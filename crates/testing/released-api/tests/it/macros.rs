//! Uses each form of the exported macros of release 0.2.0, which the generator cannot record.

use headwater_connect_data::{ConnectError, Properties, Result, choices, parsed_by, settings};

choices! {
    /// An enum with an alias.
    pub enum Mode {
        /// A variant can have attributes.
        Insert = "insert",
        Upsert = "upsert" | "merge",
    }
}

choices! {
    enum Format in "com.example." {
        Json = "Json",
    }
}

struct Table(String);

fn parse_table(text: &str) -> Result<Table> {
    if text.contains(' ') {
        return Err(ConnectError::config("A table name has no spaces"));
    }
    Ok(Table(text.to_owned()))
}

parsed_by!(Table, parse_table);

settings! {
    #[derive(Debug)]
    pub struct Server(default_host: &str, default_port: u16) {
        .group("Connection");
        /// The server's host.
        host: String = string("host").default(default_host);
        port: u16 = int("port").default(default_port);
        .ignore(&["pool.*"]);
    }
}

settings! {
    struct Sink {
        server: Server = Server::declaration("localhost", 80).prefixed("server.");
        mode: Mode = string("mode").default("insert");
        format: Format = class("format").default("com.example.Json");
        table: Table = string("table").required();
        driver: Properties = string("driver.*");
    }
}

#[test]
fn the_settings_macros_accept_their_released_syntax() {
    let settings = [("server.port", "81"), ("mode", "MERGE"), ("table", "t"), ("driver.a", "b")];
    let properties = settings.map(|(name, value)| (name.to_owned(), value.to_owned())).into();

    let sink = Sink::declaration().parse(&properties).expect("valid settings");

    assert_eq!((sink.server.host.as_str(), sink.server.port), ("localhost", 81));
    assert_eq!(sink.mode, Mode::Upsert);
    assert_eq!(sink.format.to_string(), "com.example.Json");
    assert_eq!(sink.table.0, "t");
    assert_eq!(sink.driver["a"], "b");
    assert_eq!(Mode::NAMES, ["insert", "upsert", "merge"]);
}
