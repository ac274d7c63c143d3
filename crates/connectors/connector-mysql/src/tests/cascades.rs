//! Tests against a server that no cascade leaves rows in a topic unnoticed.

use headwater_connector_api::Connector as _;
use headwater_connector_api::gaps::Repair;
use headwater_connector_api::suite::SourceFixture as _;

use super::database::{Database, properties};
use super::migrations::{gaps, run_until};
use crate::BinlogConnector;

const CHILD: &str = "INSERT INTO t VALUES (1); CREATE TABLE child (id int PRIMARY KEY); INSERT \
                     INTO child VALUES (1)";
const CASCADE: &str =
    "ALTER TABLE child ADD CONSTRAINT up FOREIGN KEY (id) REFERENCES t (id) ON DELETE CASCADE";
const ACCEPTED: (&str, &str) = ("headwater.accept.cascades", "true");

#[tokio::test]
#[ignore = "needs MySQL"]
async fn a_new_connector_refuses_a_cascade_that_the_log_lacks() {
    let mut database = Database::create("cascading").await;
    database.run(&format!("{CHILD}; {CASCADE}")).await;
    let is_logged = database.logs_cascades().await;

    for (settings, is_refused) in [
        (&[][..], !is_logged),
        (&[ACCEPTED], false),
        (&[("table.include.list", "cascading.t")], false),
        (&[("snapshot.mode", "initial_only")], false),
    ] {
        let properties = properties("cascading", settings);
        let problems = BinlogConnector::MariaDb.check(&properties, &database.context).await;
        let errors = Vec::from_iter(problems.iter().filter(|it| !it.is_warning));
        assert_eq!(errors.len(), usize::from(is_refused), "{settings:?}");

        let failure = database.start(settings).await.err();
        assert_eq!(failure.is_some(), is_refused, "{settings:?}");
        assert!(failure.iter().all(|it| it.message().contains("headwater.accept.cascades=true")));
    }
    assert_eq!(gaps(&database), [""; 0]);
}

#[tokio::test]
#[ignore = "needs MySQL"]
async fn a_later_cascade_has_events_or_is_a_gap_until_it_is_accepted() {
    let mut database = Database::create("cascaded").await;
    database.run(CHILD).await;
    database.read(&[], 2).await.expect("a snapshot");

    database.run(&format!("{CASCADE}; DELETE FROM t")).await;
    database.append(2..3).await;
    let is_inserted = |_: &Database, events: &[String]| events.iter().any(|it| it.starts_with('c'));
    let events = run_until(&mut database, &[], is_inserted).await;
    if database.logs_cascades().await {
        assert_eq!(events, ["d ", "d ", "c Struct{id=2}"]);
        assert_eq!(gaps(&database), [""; 0]);
        return;
    }

    let repair = |database: &Database| database.context.open_gaps()[0].gap.repair;
    assert_eq!(gaps(&database), ["missed-changes child"]);
    assert_eq!(repair(&database), Repair::Manual);

    database.start(&[ACCEPTED]).await.expect("a task");
    assert_eq!(repair(&database), Repair::Verification);
    assert!(database.context.report().warnings.concat().contains("cascaded.child cascades"));
}
