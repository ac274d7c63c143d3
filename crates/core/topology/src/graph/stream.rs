//! Sources, sinks, stateless operators, repartitioning and processors.

use std::marker::PhantomData;
use std::time::Duration;

use super::{AnyTopic, Flow, Graph, Role, TopicKind, key_value_layout};
use crate::dataflow::{Carrier, RecordFn, Source};
use crate::error::Result;
use crate::format::Formats;
use crate::id::{NodeId, StoreId};
use crate::operator::{Branch, Emitter, PassThrough, Sink, SinkTopic, Transform};
use crate::processor::{Processor, ProcessorSupplier, Typed};
use crate::record::{AnyRecord, Data, TopicId};
use crate::store::{Layout, Materialized, Segmented, Shape};
use crate::window::to_ms;

impl Graph {
    /// Reads a topic.
    pub fn stream(&mut self, topic: &AnyTopic) -> Flow {
        let id = self.user_topic(topic);
        if self.sources.iter().any(|source| source.topic == id) {
            let name = &topic.name;
            self.mistake(format!(
                "The topic \"{name}\" is read twice. Read it once and use that stream in both \
                 places."
            ));
        }
        let node = self.add_source(id, topic.formats.clone(), false);
        self.sources.last_mut().expect("just added").extractor = topic.extractor.clone();
        Flow::new(node, Some(topic.formats.clone()))
    }

    /// Reads a topic whose timestamps come from `reader`. Unlike a timestamp extractor, it can
    /// reject a record with an error.
    pub fn stream_with_timestamps(
        &mut self,
        topic: &AnyTopic,
        reader: super::TimestampReader,
    ) -> Flow {
        let flow = self.stream(topic);
        self.sources.last_mut().expect("just added").timestamp_reader = Some(reader);
        flow
    }

    pub(super) fn add_source(&mut self, topic: TopicId, formats: Formats, changes: bool) -> NodeId {
        let node = self.add("source", Role::Stream, &[], PassThrough);
        self.sources.push(Source {
            node,
            topic,
            formats,
            extractor: None,
            changes,
            carrier: Carrier::None,
            is_followed: false,
            timestamp_reader: None,
        });
        node
    }

    /// Writes a stream, or the updates of a table, to a topic.
    pub fn sink(&mut self, flow: &Flow, topic: &AnyTopic) {
        let id = self.user_topic(topic);
        let node =
            self.add("sink", Role::Stream, &[flow.node], user_sink(SinkTopic::Fixed(id), topic));
        self.nodes[node.0].writes = Some(id);
    }

    /// Writes each record to the topic that `choose` returns for it, with the serialization formats
    /// and partitioner of the template topic `like`.
    pub fn dynamic_sink(&mut self, flow: &Flow, like: &AnyTopic, choose: RecordFn<String>) {
        self.add("sink", Role::Stream, &[flow.node], user_sink(SinkTopic::Dynamic(choose), like));
    }

    /// Turns each record of a stream into any number of records.
    pub fn transform(
        &mut self,
        stream: &Flow,
        changes_keys: bool,
        transform: impl Fn(AnyRecord, &mut Emitter<'_, '_>) -> Result<()> + Send + Sync + 'static,
    ) -> Flow {
        let node = self.add("transform", Role::Stream, &[stream.node], Transform(transform));
        result_of(stream, node, changes_keys)
    }

    /// Merges two streams into one.
    pub fn merge(&mut self, first: &Flow, second: &Flow) -> Flow {
        let node = self.add("merge", Role::Stream, &[first.node, second.node], PassThrough);
        Flow { key_changed: first.key_changed || second.key_changed, ..first.at(node) }
    }

    /// Splits a stream into `count` branches. `choose` returns the index of the branch for each
    /// record; a record whose index is out of range is dropped.
    pub fn branch(&mut self, stream: &Flow, count: usize, choose: RecordFn<usize>) -> Vec<Flow> {
        let node = self.add("split", Role::Stream, &[stream.node], Branch(choose));
        (0..count)
            .map(|_| stream.at(self.add("branch", Role::Stream, &[node], PassThrough)))
            .collect()
    }

    /// Repartitions a stream through the topic `<application id>-<name>-repartition`, so that equal
    /// keys reach the same task.
    pub fn repartition(&mut self, stream: &Flow, name: &str, partitions: Option<i32>) -> Flow {
        if partitions.is_some_and(|count| count < 1) {
            self.mistake(format!("The repartitioning \"{name}\" needs at least one partition."));
        }
        let formats = self.formats(stream, &format!("The repartitioning \"{name}\""));
        let topic = self.add_topic(
            repartition_name(name),
            TopicKind::Repartition { partitions },
            Some(formats.clone()),
        );
        let node = self.add("repartition", Role::Stream, &[stream.node], PassThrough);
        self.nodes[node.0].writes = Some(topic);
        let sink = Sink {
            topic: SinkTopic::Fixed(topic),
            formats: formats.clone(),
            partitioner: None,
            key_suffix: 0,
            drop_null_keys: false,
            carrier: Carrier::None,
        };
        self.repartition_sinks.push((node, sink));
        Flow { key_changed: false, ..stream.at(self.add_source(topic, formats, false)) }
    }

    /// Repartitions a stream if its keys may have changed since it was read.
    pub fn repartition_if_needed(&mut self, stream: &Flow, name: &str) -> Flow {
        if stream.key_changed { self.repartition(stream, name, None) } else { stream.clone() }
    }

    /// Adds a key-value store for processors.
    pub fn key_value_store(&mut self, options: Materialized, formats: Formats) -> StoreId {
        let layout = key_value_layout(&options);
        self.add_store(options, layout, formats)
    }

    /// Adds a window store for processors, or without `size` a session store. The options must have
    /// a retention.
    pub fn window_store(
        &mut self,
        options: Materialized,
        formats: Formats,
        size: Option<Duration>,
    ) -> StoreId {
        let retention_ms = options.retention_ms.unwrap_or(0);
        if retention_ms < size.map_or(0, to_ms).max(1) {
            let name = &options.name;
            self.mistake(format!(
                "The store \"{name}\" needs a positive retention of at least the size of its \
                 windows."
            ));
        }
        let shape = size.map_or(Shape::Session, |size| Shape::Window { size_ms: to_ms(size) });
        self.add_store(options, Layout::Segmented(Segmented::new(shape, retention_ms)), formats)
    }

    /// Runs a processor, which can use the given stores. `supplier` makes one instance for each
    /// task.
    pub fn process<K: Data, V: Data, P: Processor<K, V>>(
        &mut self,
        stream: &Flow,
        changes_keys: bool,
        stores: &[StoreId],
        supplier: impl Fn() -> P + Send + Sync + 'static,
    ) -> Flow {
        let supplier = ProcessorSupplier(Box::new(move || {
            Box::new(Typed::<K, V, P>(supplier(), PhantomData))
        }));
        let node = self.add("processor", Role::Stream, &[stream.node], supplier);
        if stores.iter().all(|store| store.0 < self.stores.len()) {
            self.nodes[node.0].other_stores = stores.to_vec();
        } else {
            self.mistake("A processor was given a store of another builder.".to_owned());
        }
        result_of(stream, node, changes_keys)
    }
}

fn result_of(stream: &Flow, node: NodeId, changes_keys: bool) -> Flow {
    if changes_keys {
        Flow { key_changed: true, ..Flow::new(node, None) }
    } else {
        stream.keys_at(node)
    }
}

fn user_sink(topic: SinkTopic, like: &AnyTopic) -> Sink {
    let formats = like.formats.clone();
    let partitioner = like.partitioner.clone();
    Sink {
        topic,
        key_suffix: formats.key.key_suffix(),
        formats,
        partitioner,
        drop_null_keys: false,
        carrier: Carrier::None,
    }
}

pub(super) fn repartition_name(name: &str) -> String {
    format!("{}-repartition", name.strip_suffix("-repartition").unwrap_or(name))
}
