//! Requests with their headers. A decoded request can be encoded again without a change, and the
//! two decoders of Produce agree.

use std::collections::BTreeMap;
use std::sync::LazyLock;

use headwater_protocol::header::{ParsedHeader, read_request_header, write_request_header};
use headwater_protocol::messages::produce_request::ProduceRequest;
use headwater_protocol::view::ProduceRequestView;
use headwater_protocol::{ApiKey, Reader, Writer};

use super::Target;
use crate::entry::Entry;
use crate::{fixtures, generator, notation, registry};

pub const TARGET: Target =
    Target { name: "requests", seeds, check, max_heap_bytes: 4 << 20, is_text: false };

/// The requests by the name of their API. The newest definition of a request is listed last.
static REQUESTS: LazyLock<BTreeMap<&str, &Entry>> = LazyLock::new(|| {
    registry::ALL.iter().filter_map(|it| Some((it.name.strip_suffix("Request")?, it))).collect()
});

fn seeds() -> Vec<Vec<u8>> {
    // The directory also has the list of error codes, which is in another notation.
    let files = fixtures::texts("crates/types/protocol/spec", ".txt");
    let messages = Vec::from_iter(files.flat_map(|it| notation::parse(&it).unwrap_or_default()));

    let mut seeds = Vec::new();
    for api in ApiKey::rows() {
        let entry = REQUESTS.get(api.name).expect(api.name);
        let message = messages.iter().find(|it| it.name == entry.name).expect(entry.name);
        for version in entry.min_version..=entry.max_version {
            let mut header = Writer::new();
            write_request_header(&mut header, api.key, version, 1, None).expect("it is valid");
            let body = generator::sample(message, version, 0).bytes;
            seeds.push([header.into_bytes(), body].concat());
        }
    }
    seeds
}

fn check(input: &[u8]) {
    let mut reader = Reader::new(input);
    let Ok(ParsedHeader::Known { key, header }) = read_request_header(&mut reader) else { return };
    let body = &input[input.len() - reader.remaining()..];
    let version = header.request_api_version;

    let entry = REQUESTS[key.row().name];
    if let Ok(recoded) = (entry.recode)(body, version) {
        assert!((entry.same)(body, &recoded.bytes, version), "{key:?} version {version} changed");
    }

    if key == ApiKey::Produce {
        check_produce_view(body, version);
    }
}

fn check_produce_view(body: &[u8], version: i16) {
    let view = ProduceRequestView::parse(body, version);
    let owned = ProduceRequest::decode(&mut Reader::new(body), version);
    assert_eq!(view.as_ref().err(), owned.as_ref().err());

    let (Ok(view), Ok(owned)) = (view, owned) else { return };
    assert_eq!((view.acks, view.transactional_id), (owned.acks, owned.transactional_id));
    assert_eq!(view.topics.len(), owned.topic_data.len());
    for (view, owned) in view.topics.into_iter().zip(owned.topic_data) {
        assert_eq!((view.name, view.topic_id), (owned.name, owned.topic_id));

        let records =
            view.partitions.into_iter().map(|it| (it.index, it.records.map(|range| &body[range])));
        assert!(records.eq(owned.partition_data.iter().map(|it| (it.index, it.records.bytes()))));
    }
}
