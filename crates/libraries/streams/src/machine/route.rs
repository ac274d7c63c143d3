//! The path of records from their original topics to a subtopology that needs watermarks. It leads
//! through repartition topics, and through the other applications that write its source topics.

use headwater_topology::{Topology, WatermarkSpec};

/// Another application whose results reach this one. It must commit its offsets as this library
/// does, and emit no results of windowed aggregations.
#[doc(hidden)]
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Upstream {
    pub application_id: String,
    pub source_topics: Vec<String>,
    /// Those of the source topics whose writers' event time is also that of this application.
    pub followed_topics: Vec<String>,
    /// The repartition topics, each after those that feed it.
    pub repartition_topics: Vec<String>,
    pub sink_topic: String,
}

/// A topic, and the group that reads it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Stage {
    pub(crate) group: String,
    pub(crate) topic: String,
}

#[derive(Debug, Default, PartialEq, Eq)]
pub(crate) struct Route {
    /// The original topics, whose committed times determine the watermark.
    pub(crate) origins: Vec<Stage>,
    /// The topics that records pass on their way, each after those that feed it.
    pub(crate) hops: Vec<Stage>,
    /// The subtopology's inputs at which the path ends.
    pub(crate) ends: Vec<String>,
    /// The application's source topics that upstream applications write.
    pub(crate) followed: Vec<Stage>,
}

fn stage(group: &str, topic: &str) -> Stage {
    Stage { group: group.to_owned(), topic: topic.to_owned() }
}

impl Route {
    /// `upstream` lists each application after those that it follows. Only such earlier ones count
    /// as the writers of its topics, so the route has no cycle.
    pub(crate) fn new(topology: &Topology, spec: &WatermarkSpec, upstream: &[Upstream]) -> Route {
        let group = topology.application_id();
        let part = &topology.subtopologies()[spec.subtopology];
        let mut route = Route::default();

        for topic in &spec.source_topics {
            if !(spec.followed_topics.contains(topic) && route.add_writers(topic, upstream)) {
                route.origins.push(stage(group, topic));
                continue;
            }

            route.followed.push(stage(group, topic));
            if part.inputs.contains(topic) {
                route.ends.push(topic.clone());
            } else {
                route.hops.push(stage(group, topic));
            }
        }

        route.hops.extend(spec.intermediate_topics.iter().map(|topic| stage(group, topic)));
        route.ends.extend(part.repartition_source_topics.iter().map(|topic| topic.name.clone()));
        route
    }

    /// Adds the stages of the applications that write `topic`. Returns whether there are any.
    fn add_writers(&mut self, topic: &str, upstream: &[Upstream]) -> bool {
        let mut has_writer = false;
        for (index, writer) in upstream.iter().enumerate().filter(|(_, it)| it.sink_topic == topic)
        {
            has_writer = true;
            let group = &writer.application_id;
            if self.origins.iter().chain(&self.hops).any(|stage| stage.group == *group) {
                continue;
            }

            for source in &writer.source_topics {
                let is_derived = writer.followed_topics.contains(source)
                    && self.add_writers(source, &upstream[..index]);
                let stages = if is_derived { &mut self.hops } else { &mut self.origins };
                stages.push(stage(group, source));
            }
            self.hops.extend(writer.repartition_topics.iter().map(|topic| stage(group, topic)));
        }
        has_writer
    }
}

#[cfg(test)]
mod tests {
    use headwater_topology::graph::{AnyFormat, AnyTopic, Formats, Graph};
    use headwater_topology::{Materialized, Text};

    use super::*;

    fn route(upstream: &[(&str, &str, &str)]) -> [Vec<String>; 2] {
        let formats = Formats { key: AnyFormat::new(Text), value: AnyFormat::new(Text) };
        let mut graph = Graph::new("reader");
        graph.use_watermarks();
        let stream = graph.stream(&AnyTopic::new("c", formats));
        graph.follow_writers("c");
        graph.restore_order(&stream, true, Materialized::new("order"));
        let topology = graph.build().unwrap();

        let application = |(id, source, sink): &(&str, &str, &str)| Upstream {
            application_id: (*id).to_owned(),
            source_topics: vec![(*source).to_owned()],
            followed_topics: vec![(*source).to_owned()],
            repartition_topics: vec![format!("{id}-key")],
            sink_topic: (*sink).to_owned(),
        };
        let upstream: Vec<_> = upstream.iter().map(application).collect();
        let route = Route::new(&topology, &topology.watermarks()[0], &upstream);

        let name = |stage: &Stage| format!("{} reads {}", stage.group, stage.topic);
        [route.origins, route.hops].map(|stages| stages.iter().map(name).collect())
    }

    #[test]
    fn a_route_begins_at_the_original_topics_and_has_each_stage_once() {
        let [origins, hops] = route(&[("x", "a", "b"), ("y", "b", "c"), ("z", "b", "c")]);
        assert_eq!(origins, ["x reads a"]);
        assert_eq!(
            hops,
            ["x reads x-key", "y reads b", "y reads y-key", "z reads b", "z reads z-key"]
        );
    }

    #[test]
    fn a_topic_without_an_earlier_writer_is_an_original_one() {
        assert_eq!(route(&[])[0], ["reader reads c"]);
        assert_eq!(route(&[("x", "c", "b"), ("y", "b", "c")])[0], ["x reads c"]);
    }
}
