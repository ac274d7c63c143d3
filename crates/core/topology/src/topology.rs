//! A validated topology, and what a runtime needs to know about it.

use std::fmt;
use std::sync::Arc;

use crate::dataflow::{Plan, Subtopology, WatermarkSpec};
use crate::planted::KafkaStreamsBug;
use crate::store::StoreSpec;

/// An immutable graph of operators and stores. Cheap to clone. `Display` describes it.
#[derive(Clone)]
pub struct Topology(pub(crate) Arc<Plan>);

impl Topology {
    /// The id of the application: its group id, and the prefix of its internal topics.
    pub fn application_id(&self) -> &str {
        &self.0.application_id
    }

    /// The subtopologies. The index of each is its id.
    pub fn subtopologies(&self) -> &[Subtopology] {
        &self.0.subtopologies
    }

    /// The watermarks that this topology depends on, and that the runtime must supply to its tasks.
    pub fn watermarks(&self) -> &[WatermarkSpec] {
        &self.0.watermarks
    }

    /// The stores of all subtopologies.
    pub fn stores(&self) -> &[StoreSpec] {
        &self.0.stores
    }

    /// The stores of global tables. Each is restored from all partitions of the topic that is its
    /// `changelog`.
    pub fn global_stores(&self) -> &[StoreSpec] {
        &self.0.global_stores
    }

    /// The store of this name, global or not.
    pub fn store(&self, name: &str) -> Option<&StoreSpec> {
        self.stores().iter().chain(self.global_stores()).find(|store| store.name == name)
    }

    /// The sink, repartition and changelog topics that the topology writes to, excluding
    /// dynamically chosen sink topics.
    pub fn written_topics(&self) -> &[String] {
        &self.0.written_topics
    }

    /// The repartition topics. Each comes after the ones from which its records are derived.
    pub fn repartition_topics(&self) -> &[String] {
        &self.0.repartition_topics
    }

    /// Plants bugs for this crate's tests. This method is not part of the supported API.
    #[doc(hidden)]
    #[must_use]
    pub fn with_planted(mut self, bugs: &[KafkaStreamsBug]) -> Topology {
        let plan = Arc::get_mut(&mut self.0).expect("the topology has not been cloned");
        plan.planted = bugs.to_vec();
        assert!(
            bugs.iter().all(|bug| plan.has_planted(*bug)),
            "planted bugs need debug assertions"
        );

        if plan.has_planted(KafkaStreamsBug::EarlyExpiry) {
            plan.stores.iter_mut().for_each(|spec| spec.join_margin_ms = 0);
        }
        self
    }
}

impl fmt::Debug for Topology {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("Topology").field(&self.application_id()).finish()
    }
}

impl fmt::Display for Topology {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let plan = &*self.0;
        for (id, subtopology) in plan.subtopologies.iter().enumerate() {
            writeln!(f, "Subtopology {id}")?;
            for node in subtopology.nodes.iter().map(|id| plan.node(*id)) {
                write!(f, "  {}: {}", node.id.0, node.label)?;
                let read = plan.sources.iter().find(|source| source.node == node.id);
                for topic in read.map(|source| source.topic).iter().chain(&node.writes) {
                    write!(f, " {}", plan.topic(*topic))?;
                }
                for store in node.store.iter().chain(&node.other_stores) {
                    write!(f, " [{}]", plan.stores[store.0].name)?;
                }
                for (index, child) in node.children.iter().enumerate() {
                    write!(f, "{}{}", if index == 0 { " -> " } else { ", " }, child.0)?;
                }
                writeln!(f)?;
            }
        }
        for store in &plan.global_stores {
            writeln!(f, "Global table {} [{}]", store.topic, store.name)?;
        }
        Ok(())
    }
}
