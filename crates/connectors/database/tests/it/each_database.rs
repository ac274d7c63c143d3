use std::path::Path;

use headwater_database::testing::TestDatabase;
use headwater_database::{
    Cell, ColumnType, Connection, Database, Dialect, ErrorKind, Result, TableName,
};

const DIRECTORY: &str = env!("CARGO_TARGET_TMPDIR");

#[tokio::test]
async fn names_and_text_stay_what_they_are() {
    let odd = "a\"b`c'; --\\ ?:x é";
    for mut database in TestDatabase::all(DIRECTORY, odd).await {
        let dialect = database.dialect;
        let text = Cell::from(odd);
        let quoted = dialect.quote(odd);
        database
            .run(&format!(
                "CREATE TABLE {quoted} (id BIGINT NOT NULL PRIMARY KEY, {quoted} TEXT, price \
                 DECIMAL(9,2))"
            ))
            .await;
        let mut insert = format!("INSERT INTO {quoted} (id, {quoted}) VALUES (1, ");
        dialect.push_parameter(&mut insert, 0);
        insert.push(')');
        assert_eq!(database.connection.execute(&insert, &[&text]).await, Ok(1));
        assert_eq!(
            database.connection.execute(&insert, &[&text]).await.map_err(|it| it.kind()),
            Err(ErrorKind::BadRow)
        );
        assert_eq!(
            database
                .rows(&format!(
                    "SELECT {quoted} FROM {quoted} WHERE {quoted} = {}",
                    dialect.literal(&text)
                ))
                .await,
            [odd]
        );

        let name = TableName { schema: None, name: odd.to_owned() };
        let table = database.connection.table(&name).await.expect("a look-up").expect("the table");
        let columns: Vec<_> = table
            .columns
            .iter()
            .map(|it| (it.name.as_str(), it.column_type, it.is_nullable))
            .collect();
        assert_eq!(
            columns,
            [
                ("id", ColumnType::Integer(64), false),
                (odd, ColumnType::Text, true),
                ("price", ColumnType::Decimal(Some((9, 2))), true)
            ]
        );
        assert_eq!(table.primary_key, ["id"]);
    }
}

#[tokio::test]
async fn a_statement_cannot_name_a_local_file() {
    let file = format!("{DIRECTORY}/not-allowed.db");
    for mut database in TestDatabase::all(DIRECTORY, "files").await {
        database.run("CREATE TABLE files (line TEXT)").await;
        let statements = match database.dialect {
            Dialect::Postgres => vec![],
            Dialect::MySql => vec![format!(
                "LOAD DATA LOCAL INFILE '{}/Cargo.toml' INTO TABLE files",
                env!("CARGO_MANIFEST_DIR")
            )],
            Dialect::Sqlite => vec![
                format!("ATTACH '{file}' AS other"),
                format!("VACUUM INTO '{file}'"),
                format!("PRAGMA temp_store_directory = '{DIRECTORY}'"),
            ],
        };
        for sql in statements {
            let outcome = TestDatabase::open(&database.url).await.connection.query(&sql).await;
            assert_eq!(outcome.map_err(|error| error.kind()), Err(ErrorKind::Fatal), "{sql}");
        }
        assert_eq!(database.rows("SELECT * FROM files").await, [""; 0]);
    }
    assert!(!Path::new(&file).exists());
}

#[tokio::test]
#[ignore = "needs the servers of conformance/services/jdbc"]
async fn tls_and_passwords() {
    let certificates =
        std::env::var("HEADWATER_TEST_CERTIFICATES").expect("the directory of the certificates");
    let connect = async |url: &str| -> Result<Connection> {
        let database =
            Database::parse(url, &|path: &Path| Ok(Path::new(&certificates).join(path)))?;
        Connection::open(&database).await
    };

    let servers = TestDatabase::all(DIRECTORY, "tls").await.split_off(1);
    assert_eq!(servers.len(), 2);

    for database in servers {
        let by_address = database.url.split_once('?').expect("a URL with parameters").0;
        let by_name = by_address.replace("127.0.0.1", "localhost");
        let client_key = database.dialect.choose(["client.pk8", "client.key", ""]);

        for (base, parameters, is_accepted) in [
            (by_address, "sslmode=prefer", true),
            (by_address, "sslmode=require", true),
            (by_address, "sslmode=disable", false),
            (by_address, "sslmode=require&password=s3cr3t", false),
            (by_address, "sslmode=require&sslrootcert=other.pem", false),
            // `verify-ca` by IP address works only with PostgreSQL, because the MySQL driver always
            // verifies the host name along with the certificate.
            (
                by_address,
                "sslmode=verify-ca&sslrootcert=ca.pem",
                database.dialect == Dialect::Postgres,
            ),
            (by_address, "sslmode=verify-full&sslrootcert=ca.pem", false),
            (&by_name, "sslmode=verify-full&sslrootcert=ca.pem", true),
            (&by_name, "sslmode=verify-full&sslrootcert=other.pem", false),
            (&by_name, "sslmode=verify-full", false),
            (by_address, "sslmode=require&user=certified", false),
            (
                by_address,
                &format!("sslmode=require&user=certified&sslcert=client.pem&sslkey={client_key}"),
                true,
            ),
        ] {
            let url = format!("{base}?user=secure&password=s3cr3t%2F%40%2Bx&{parameters}");
            let error = connect(&url).await.err();
            assert_eq!(error.is_none(), is_accepted, "{url}: {error:?}");
            assert!(
                error.as_ref().is_none_or(
                    |it| it.kind() == ErrorKind::Fatal && !it.to_string().contains("s3cr3t")
                ),
                "{url}: {error:?}"
            );
        }
    }
}
