//! Preserves the order of appends that must first wait for schema validation or for the transaction
//! coordinator.
//!
//! A request handler must not block, and a producer's batches must be appended in arrival order. So
//! a delayed append runs as a separate task, and later appends from the same connection to the same
//! partition wait for it.

use std::sync::Arc;

use headwater_runtime::sync::{Reservation, oneshot};
use headwater_storage::partition::{
    Acks, Arrival, DeferredAppends, Partition, PendingAppend, ProduceOptions, Refused,
    TransactionalBatch,
};

use super::transactional_appends::VerifiedAppend;
use crate::broker::Broker;
use crate::request::OrderedAppends;

/// The target partition and options of one batch in a Produce request.
pub(super) struct Append<'a> {
    pub(super) partition: Arc<Partition>,
    pub(super) acks: Acks,
    /// The Produce request version.
    pub(super) version: i16,
    pub(super) reservation: Option<&'a Arc<Reservation>>,
    pub(super) arrival: Arrival,
}

impl OrderedAppends {
    /// Appends a batch immediately, or queues it if it must wait for schema validation, transaction
    /// verification or an earlier append to the partition.
    pub(super) fn append(
        &self,
        broker: &Arc<Broker>,
        Append { partition, acks, version, reservation, arrival }: Append<'_>,
        transactional_id: Option<&str>,
        batch: &mut [u8],
        deferred: Option<&mut DeferredAppends>,
    ) -> PendingAppend {
        let validation = match broker.schema_validation.admit(&partition, batch.len()) {
            Ok(validation) => validation,
            Err(refused) => {
                return PendingAppend::Made(Err(partition.refuse(refused, batch.len())));
            }
        };

        let transaction =
            transactional_id.and_then(|id| Some((id, TransactionalBatch::of(batch)?)));
        let verified =
            transaction.and_then(|(id, it)| VerifiedAppend::start(&partition, id, it, version));
        if validation.is_none() && verified.is_none() && !self.is_waiting(&partition.id) {
            let terms = ProduceOptions {
                deferred: deferred.filter(|_| transaction.is_none()),
                reservation,
                arrival,
                ..ProduceOptions::default()
            };
            return partition.append(&broker.runtime, batch, acks, version, terms);
        }

        let (before, made) = self.enqueue(partition.id);
        let (sender, result) = oneshot::channel();
        let broker = Arc::clone(broker);
        let mut batch = batch.to_vec();
        let reservation = reservation.cloned();

        broker.clone().runtime.spawn_detached("ordered append", async move {
            if let Some(before) = before {
                // Proceed whether the previous append succeeded or failed.
                let _ = before.await;
            }

            let append = async {
                if let Some(validation) = validation {
                    let bytes = batch.len();
                    let validated =
                        validation.validate(&broker.runtime, &partition, version, batch).await;
                    batch = validated.map_err(|refused| partition.refuse(refused, bytes))?;
                }

                let verification = match verified {
                    Some(verified) => Some(verified.ask(&broker).await.map_err(Refused::code)?),
                    None => None,
                };
                let terms = ProduceOptions {
                    verification,
                    reservation: reservation.as_ref(),
                    arrival,
                    ..ProduceOptions::default()
                };
                Ok(partition.append(&broker.runtime, &mut batch, acks, version, terms))
            };
            let pending = append.await.unwrap_or_else(|refused| PendingAppend::Made(Err(refused)));

            // Let the next append proceed, because this one's order is now fixed. Ignore send
            // errors: the receivers are gone if the connection has closed.
            let _ = made.send(());
            let _ = sender.send(pending.made().await);
        });

        PendingAppend::Queued(result)
    }
}
