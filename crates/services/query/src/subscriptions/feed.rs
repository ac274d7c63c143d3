//! Finds or starts the *feed* of a relation, which is its one reader on this server.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use headwater_client::TopicPartition;
use headwater_client::admin::IsolationLevel;
use headwater_sql::{Collection, CollectionKind, RowQuery};
use tokio::sync::{mpsc, oneshot};

use super::audience::{Admission, Application, Audience, Floor};
use super::position::MAX_PARTITIONS;
use super::{Obstacle, cannot_follow, stream, table_feed};
use crate::catalog::State;
use crate::copies::{self, Origin, only_partition};
use crate::failure::{Failure, Result};
use crate::mutex::lock;
use crate::server::Server;
use crate::topics::offsets;

/// By the address of a table's copy, which its feed keeps alive, or by the topic of a stream.
#[derive(Default)]
pub(super) struct Feeds(Mutex<BTreeMap<(usize, String), mpsc::UnboundedSender<Application>>>);

/// The partitions of a relation's topic. Fails if no position can have all their offsets.
pub(super) async fn partitions(
    server: &Arc<Server>,
    source: &Collection,
) -> Result<Vec<TopicPartition>> {
    let partitions = offsets::partitions(&server.context.clients().admin()?, &source.topic).await?;
    if partitions.len() > MAX_PARTITIONS {
        return Err(cannot_follow(
            &server.catalog().await?.current(),
            source,
            Obstacle::ManyPartitions,
        ));
    }
    Ok(partitions)
}

impl Feeds {
    /// Joins the feed of `source`, at a state that has everything which was committed before the call.
    pub(super) async fn join(
        &self,
        server: &Arc<Server>,
        (state, source): (&State, &Collection),
        query: &RowQuery,
        progress_interval: Duration,
    ) -> Result<Admission> {
        let origin = Origin::of(server, state, source);
        let copy = (source.kind == CollectionKind::Table)
            .then(|| copies::subscribed_copy_of(server, origin.as_ref(), source));
        let cut_topic = origin.map(|origin| table_feed::cut_topic(server, origin));

        let listed = match &cut_topic {
            Some(topic) => vec![only_partition(topic)],
            None => partitions(server, source).await?,
        };
        let admin = server.context.clients().admin()?;
        let ends = offsets::ends(&admin, listed, IsolationLevel::ReadCommitted).await;
        // The cut topic of a view appears when its query starts.
        let ends = ends.map_err(|it| Failure::unavailable(it.message))?.into_values();
        let floor = match cut_topic {
            Some(topic) => Floor::Cut(topic, ends.sum()),
            None => Floor::Ends(ends.collect()),
        };

        let key = (copy.as_ref().map_or(0, |it| Arc::as_ptr(it).addr()), source.topic.clone());
        let start = || {
            let (sender, mut audience) = Audience::new(Arc::clone(server));
            let (own, source) = (Arc::clone(server), source.clone());
            server.context.spawn("subscriptions", |stop| async move {
                let follow = async {
                    match copy {
                        Some(copy) => table_feed::follow(&own, copy, &mut audience).await,
                        None => stream::follow(&own, &source, &mut audience).await,
                    }
                };
                if let Some(Err(failure)) = stop.run_until_cancelled(follow).await {
                    audience.fail(&failure);
                }
                Ok(())
            });
            sender
        };

        let (reply, admission) = oneshot::channel();
        {
            let (input, index_keys) = (query.input.clone(), query.index_keys.clone());
            let application = Application { input, index_keys, progress_interval, floor, reply };
            let mut feeds = lock(&self.0);
            feeds.retain(|_, feed| !feed.is_closed());
            // A feed that has just ended drops the reply, and the subscriber applies again.
            let _ = feeds.entry(key).or_insert_with(start).send(application);
        }

        let interrupted = |_| Failure::unavailable("The relation has changed. Try again.");
        admission.await.map_err(interrupted)?
    }
}
