//! The public API of release 0.5.0. Written by `api_codegen.py`; do not edit.
#![allow(warnings, unused, clippy::all, clippy::pedantic)]

mod client;
mod connector_api;
mod streams;
mod topology;

use headwater_client::Admin;
use headwater_client::Consumer;
use headwater_connect_data::ConnectError;
use headwater_connector_api::Connector;
use headwater_connector_api::Context;
use headwater_connector_api::Durable;
use headwater_connector_api::Fields;
use headwater_connector_api::Flush;
use headwater_connector_api::PutContext;
use headwater_connector_api::RecordFailure;
use headwater_connector_api::SignalTopic;
use headwater_connector_api::SinkRecord;
use headwater_connector_api::SinkTask;
use headwater_connector_api::SourceBatch;
use headwater_connector_api::SourceConnector;
use headwater_connector_api::SourceOffsets;
use headwater_connector_api::SourceTask;
use headwater_connector_api::WriteObserver;
use headwater_connector_api::catalog as _;
use headwater_connector_api::catalog::ADOPTION;
use headwater_connector_api::catalog::Catalog;
use headwater_connector_api::catalog::CatalogEntry;
use headwater_connector_api::gaps::GapSubject;
use headwater_connector_api::gaps::kinds::FOREIGN_RECORDS;
use headwater_connector_api::gaps::kinds::ROWS_DELETED;
use headwater_connector_api::gaps::kinds::STOPPED_TABLE;
use headwater_connector_api::provisioning::APPENDS;
use headwater_connector_api::provisioning::ColumnOrder;
use headwater_connector_api::provisioning::ColumnRequest;
use headwater_connector_api::provisioning::FOREIGN_TABLE;
use headwater_connector_api::provisioning::Inspection;
use headwater_connector_api::provisioning::Provisioner;
use headwater_connector_api::provisioning::TableName;
use headwater_connector_api::tables::ScanInterrupted;
use headwater_connector_api::tables::SourceTables;
use headwater_listener::Output;
use headwater_streams::Query;
use headwater_streams::StoreReader;
use headwater_streams::StoreSnapshot;
use headwater_topology::Entry;
use headwater_topology::Page;
use headwater_topology::Processor;
use headwater_topology::ProcessorContext;
use headwater_topology::Schedule;

fn send(_: impl Send) {}
fn sync(_: impl Sync) {}
fn unpin(_: impl Unpin) {}
