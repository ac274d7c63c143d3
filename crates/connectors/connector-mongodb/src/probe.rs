//! Asks MongoDB with a second client whether it is working for a task that gets no answer. The
//! driver has no timeout for a response, and its monitor only notices a server that is silent for
//! everyone.

use std::time::Duration;

use headwater_connector_api::async_trait;
use headwater_connector_api::silence::{Activity, Probe, SILENCE_LIMIT, SilenceWatch};
use mongodb::bson::doc;

use crate::connection::{APP_NAME, Deployment, code};

/// The server shows nothing while a response of up to 16 MiB travels, so the usual limit is too
/// short.
const LIMIT: Duration = SILENCE_LIMIT.saturating_mul(3);
/// The operations that are younger can be those of other tasks, such as their waits for changes.
const MIN_RUNNING_S: i64 = 2;

pub fn silence_watch(deployment: &Deployment) -> SilenceWatch {
    SilenceWatch::new(OperationProbe(deployment.clone()), LIMIT)
}

struct OperationProbe(Deployment);

#[async_trait]
impl Probe for OperationProbe {
    async fn activity(&self, waited: Duration) -> Activity {
        let Ok(connection) = self.0.connect().await else { return Activity::Idle };
        let began_with_wait = doc! {
            "appName": self.0.uri.app_name.as_deref().unwrap_or(APP_NAME),
            "secs_running": { "$gte": MIN_RUNNING_S, "$lte": waited.as_secs().cast_signed() + 2 },
            // The driver's monitor keeps one of these waiting.
            "command.hello": { "$exists": false },
            "command.isMaster": { "$exists": false },
        };

        // A user may list its own operations without any privilege.
        let admin = connection.client.database("admin");
        let pipeline = [doc! { "$currentOp": {} }, doc! { "$match": began_with_wait }];
        match async { admin.aggregate(pipeline).await?.advance().await }.await {
            Ok(true) => Activity::Working,
            Err(error) if code(&error).is_some() => Activity::Unknown,
            Ok(false) | Err(_) => Activity::Idle,
        }
    }
}

#[cfg(test)]
mod tests {
    use headwater_connector_api::{Context, FileAccess};

    use super::*;
    use crate::connection::ConnectionConfig;

    #[tokio::test]
    #[ignore = "needs MongoDB"]
    async fn only_a_long_operation_of_the_same_client_is_work() {
        let uri = std::env::var("MONGODB_URI").expect("MONGODB_URI is set");
        let config = ConnectionConfig::declaration(&uri).parse(&[].into()).unwrap();
        let context = Context::new("test", 0, FileAccess::Unrestricted);
        let mut deployment = config.deployment(&context).map_err(|it| it.message).unwrap();
        deployment.uri.app_name = Some("probed".to_owned());

        let client = deployment.connect().await.unwrap().client;
        let items = client.database("probed").collection::<mongodb::bson::Document>("items");
        items.insert_one(doc! {}).await.unwrap();
        let probe = OperationProbe(deployment);
        tokio::time::sleep(Duration::from_secs(3)).await;
        assert_eq!(probe.activity(LIMIT).await, Activity::Idle);

        let found = async { while probe.activity(LIMIT).await != Activity::Working {} };
        let slow = items.find_one(doc! { "$where": "sleep(30000) || true" });
        tokio::select! {
            ended = slow => panic!("{ended:?}"),
            () = found => {}
        }
    }
}
