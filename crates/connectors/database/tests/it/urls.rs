use std::path::{Path, PathBuf};

use headwater_connect_data::{ConnectError, ErrorKind};
use headwater_database::{
    Database, Dialect, NameError, Password, Result, ServerSettings, TableName, TlsMode,
};
use headwater_testkit::{Random, seeds};

fn parse(url: &str) -> Result<Database> {
    let resolve = |path: &Path| {
        if path.is_relative() {
            Ok(Path::new("/allowed").join(path))
        } else {
            Err(ConnectError::config("not allowed"))
        }
    };
    Database::parse(url, &resolve)
}

fn server(url: &str) -> ServerSettings {
    match parse(url).expect("the URL is valid") {
        Database::Postgres(server) | Database::MySql(server) => server,
        Database::Sqlite(_) => panic!("{url} names a server"),
    }
}

#[test]
fn jdbc_urls_and_ordinary_ones_mean_the_same() {
    assert_eq!(
        server("jdbc:postgresql://db/shop?user=ann&password=a%2Fb+c"),
        server("postgres://ann:a%2fb%20c@db:5432/shop")
    );
    assert_eq!(
        server("jdbc:mariadb://db/shop?user=ann&serverTimezone=UTC"),
        server("mysql://ann@db:3306/shop")
    );
    assert_eq!(server("postgres://ann:a@b+c@db").password, Some(Password::new("a@b+c")));
    assert_eq!(
        parse("jdbc:postgresql://[::1]:1,b/shop").expect("valid").to_string(),
        "[::1]:1,b:5432/shop"
    );
    for url in ["jdbc:sqlite:a b.db", "sqlite://a b.db", "jdbc:sqlite:file:a%20b.db?busy_timeout=1"]
    {
        assert_eq!(parse(url), Ok(Database::Sqlite(PathBuf::from("/allowed/a b.db"))));
    }
}

#[test]
fn each_driver_has_its_own_words_for_tls() {
    for (query, mode) in [
        ("", TlsMode::Prefer),
        ("ssl=true", TlsMode::VerifyFull),
        ("ssl=true&sslfactory=org.postgresql.ssl.NonValidatingFactory", TlsMode::Require),
        ("sslmode=verify-ca&ssl=true", TlsMode::VerifyCa),
        ("sslMode=VERIFY_IDENTITY", TlsMode::VerifyFull),
        ("useSSL=false", TlsMode::Disable),
        ("useSSL=true&requireSSL=true&verifyServerCertificate=false", TlsMode::Require),
        ("useSSL=true&verifyServerCertificate=true", TlsMode::VerifyCa),
    ] {
        assert_eq!(server(&format!("jdbc:mysql://db/shop?{query}")).tls.mode, mode, "{query}");
    }
}

#[test]
fn files_are_checked_and_unknown_parameters_are_refused_by_name() {
    for (url, expected) in [
        ("jdbc:sqlite:/etc/a.db", "not allowed"),
        ("jdbc:sqlite:file:%2Fetc/a.db", "not allowed"),
        ("jdbc:sqlite:a.db?vfs=unix-none", "vfs"),
        ("jdbc:sqlite::memory:", "must name a file"),
        ("postgres://db?sslrootcert=/a", "sslrootcert: not allowed"),
        ("postgres://db?sslcert=/a", "sslcert: not allowed"),
        ("postgres://db?sslkey=/a", "sslkey: not allowed"),
        ("postgres://db?passfile=a", "passfile"),
        ("postgres://%2Frun%2Fpostgresql/shop", "HOST:PORT"),
        ("mysql://db?serverSslCert=/a", "serverSslCert: not allowed"),
        ("mysql://db?allowLoadLocalInfile=true", "allowLoadLocalInfile"),
        ("jdbc:oracle:thin:@db:1521:orcl", "must begin with"),
    ] {
        let message = parse(url).expect_err(url).to_string();
        assert!(message.contains(expected), "{url}: {message}");
    }
}

#[test]
fn no_message_has_a_password_that_lacks_percent_encoding() {
    for seed in seeds(3000) {
        let mut random = Random::new(seed);
        let password: String =
            (0..4).map(|_| *random.pick(&["4711", "4711", "/", "?", ":", "%", "é", "#"])).collect();
        let url = match random.below(2) {
            0 => format!("postgres://ann:{password}@db/shop?sslmode=require"),
            _ => format!("jdbc:mysql://db/shop?password={password}"),
        };
        let shown = parse(&url)
            .map_or_else(|error| error.to_string(), |database| format!("{database} {database:?}"));
        assert!(!shown.contains("4711"), "{url}: {shown}");
    }
}

#[test]
fn a_quoted_table_name_is_read_back() {
    for seed in seeds(500) {
        let mut random = Random::new(seed);
        let mut part = || {
            (0..=random.below(4))
                .map(|_| *random.pick(&["a", ".", "\"", "`", "é"]))
                .collect::<String>()
        };
        let name = TableName { schema: Some(part()), name: part() };
        for dialect in [Dialect::Postgres, Dialect::MySql] {
            assert_eq!(
                TableName::parse(&dialect.quote_table(&name), dialect).as_ref(),
                Ok(&name),
                "seed {seed}"
            );
        }
    }
    assert!(matches!(
        TableName::parse(&"a".repeat(64), Dialect::Postgres),
        Err(NameError::TooLong(_))
    ));
}

#[test]
fn a_forbidden_file_is_a_fatal_error_that_keeps_its_cause() {
    for url in ["jdbc:sqlite:/a.db", "postgres://db?sslkey=/a"] {
        let error = ConnectError::from(parse(url).expect_err("the path is absolute"));
        assert_eq!(error.kind(), ErrorKind::Fatal);
        assert_eq!(error.find_source(), Some(&ConnectError::config("not allowed")));
    }
}
