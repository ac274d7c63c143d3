//! The public API of `headwater_serdes` at release ec0ba18. Written by the client's `tests/api/api_codegen.py`; do not edit.
#![allow(warnings, unused, clippy::all, clippy::pedantic)]

fn send(_: impl Send) {}
fn sync(_: impl Sync) {}
fn unpin(_: impl Unpin) {}

use headwater_serdes::block_on as _;
use headwater_serdes::Builder;
use headwater_serdes::JsonClient;
use headwater_serdes::Registration;
use headwater_serdes::RegistryClient;
use headwater_serdes::SubjectVersion;
use headwater_serdes::Version;
use headwater_serdes::Decoded;
use headwater_serdes::Encoder;
use headwater_serdes::IdPlacement;
use headwater_serdes::header_in as _;
use headwater_serdes::id_header as _;
use headwater_serdes::Error;
use headwater_serdes::Result as _;
use headwater_serdes::SubjectNameStrategy;
use headwater_serdes::Headers;
use headwater_serdes::Part;
use headwater_serdes::AvroStyle;
use headwater_serdes::Frame;
use headwater_serdes::JsonOptions;
use headwater_serdes::RecordCodec;
use headwater_serdes::RecordError;
use headwater_serdes::SchemaId;
use headwater_serdes::SchemaType;
use headwater_serdes::Reference;
use headwater_serdes::ResolvedSchema;
use headwater_serdes::SchemaText;
use headwater_serdes::AvroSerde;
use headwater_serdes::JsonSerde;
use headwater_serdes::ProtobufSerde;
use headwater_serdes::SchemaSelection;
use headwater_serdes::Serde;

// headwater_serdes::block_on
fn block_on<T>(future: impl Future<Output = T>) -> T { headwater_serdes::block_on::<T>(future) }

// headwater_serdes::Builder
fn Builder_members(a: &Builder) { match a { Builder { .. } => {  } } }
fn Builder_set(this: Builder, name: &str, value: impl Into<String>) -> Builder { <Builder>::set(this, name, value) }
fn Builder_properties(this: Builder, properties: &headwater_client::config::Properties) -> Builder { <Builder>::properties(this, properties) }
fn Builder_basic_auth(this: Builder, user: &str, password: &str) -> Builder { <Builder>::basic_auth(this, user, password) }
fn Builder_bearer_auth(this: Builder, token: impl Fn() -> String + Send + Sync + 'static) -> Builder { <Builder>::bearer_auth(this, token) }
fn Builder_authorization(this: Builder, header: impl Into<String>) -> Builder { <Builder>::authorization(this, header) }
fn Builder_build(this: Builder) -> headwater_serdes::Result<RegistryClient> { <Builder>::build(this) }
fn Builder_build_json(this: Builder, name: &'static str) -> headwater_serdes::Result<JsonClient> { <Builder>::build_json(this, name) }
fn Builder_traits(a: Box<Builder>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone> { a }

// headwater_serdes::JsonClient
fn JsonClient_members(a: &JsonClient) { match a { JsonClient { .. } => {  } } }
fn JsonClient_call(this: &JsonClient, method: &str, segments: &[&str], query: &str, body: Option<&serde_json::Value>) -> impl Future<Output = headwater_serdes::Result<serde_json::Value>> { <JsonClient>::call(this, method, segments, query, body) }
fn JsonClient_call_is_send(this: &JsonClient, method: &str, segments: &[&str], query: &str, body: Option<&serde_json::Value>) { send(<JsonClient>::call(this, method, segments, query, body)) }
fn JsonClient_call_is_sync(this: &JsonClient, method: &str, segments: &[&str], query: &str, body: Option<&serde_json::Value>) { sync(<JsonClient>::call(this, method, segments, query, body)) }
fn JsonClient_traits(a: Box<JsonClient>) -> Box<impl ?Sized + Send + Sync + Unpin> { a }

// headwater_serdes::Registration
fn Registration_members(a: &Registration) { match a { Registration { id: b0, guid: b1 } => { let _: &i32 = b0; let _: &Option<[u8; 16]> = b1; } } }
fn Registration_traits(a: Box<Registration>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + Copy + std::fmt::Debug + PartialEq + Eq> { a }

// headwater_serdes::RegistryClient
fn RegistryClient_members(a: &RegistryClient) { match a { RegistryClient { .. } => {  } } }
fn RegistryClient_schema(this: &RegistryClient, id: SchemaId) -> impl Future<Output = headwater_serdes::Result<std::sync::Arc<ResolvedSchema>>> { <RegistryClient>::schema(this, id) }
fn RegistryClient_schema_is_send(this: &RegistryClient, id: SchemaId) { send(<RegistryClient>::schema(this, id)) }
fn RegistryClient_schema_is_sync(this: &RegistryClient, id: SchemaId) { sync(<RegistryClient>::schema(this, id)) }
fn RegistryClient_resolve(this: &RegistryClient, schema: SchemaText) -> impl Future<Output = headwater_serdes::Result<std::sync::Arc<ResolvedSchema>>> { <RegistryClient>::resolve(this, schema) }
fn RegistryClient_resolve_is_send(this: &RegistryClient, schema: SchemaText) { send(<RegistryClient>::resolve(this, schema)) }
fn RegistryClient_resolve_is_sync(this: &RegistryClient, schema: SchemaText) { sync(<RegistryClient>::resolve(this, schema)) }
fn RegistryClient_new(urls: &str) -> headwater_serdes::Result<RegistryClient> { <RegistryClient>::new(urls) }
fn RegistryClient_builder(urls: &str) -> Builder { <RegistryClient>::builder(urls) }
fn RegistryClient_from_properties(properties: &headwater_client::config::Properties) -> headwater_serdes::Result<RegistryClient> { <RegistryClient>::from_properties(properties) }
fn RegistryClient_latest_ttl(this: &RegistryClient) -> std::time::Duration { <RegistryClient>::latest_ttl(this) }
fn RegistryClient_subjects(this: &RegistryClient) -> impl Future<Output = headwater_serdes::Result<Vec<String>>> { <RegistryClient>::subjects(this) }
fn RegistryClient_subjects_is_send(this: &RegistryClient) { send(<RegistryClient>::subjects(this)) }
fn RegistryClient_subjects_is_sync(this: &RegistryClient) { sync(<RegistryClient>::subjects(this)) }
fn RegistryClient_versions(this: &RegistryClient, subject: &str) -> impl Future<Output = headwater_serdes::Result<Vec<i32>>> { <RegistryClient>::versions(this, subject) }
fn RegistryClient_versions_is_send(this: &RegistryClient, subject: &str) { send(<RegistryClient>::versions(this, subject)) }
fn RegistryClient_versions_is_sync(this: &RegistryClient, subject: &str) { sync(<RegistryClient>::versions(this, subject)) }
fn RegistryClient_version(this: &RegistryClient, subject: &str, version: Version) -> impl Future<Output = headwater_serdes::Result<SubjectVersion>> { <RegistryClient>::version(this, subject, version) }
fn RegistryClient_version_is_send(this: &RegistryClient, subject: &str, version: Version) { send(<RegistryClient>::version(this, subject, version)) }
fn RegistryClient_version_is_sync(this: &RegistryClient, subject: &str, version: Version) { sync(<RegistryClient>::version(this, subject, version)) }
fn RegistryClient_latest_versions(this: &RegistryClient, prefix: &str) -> impl Future<Output = headwater_serdes::Result<Vec<SubjectVersion>>> { <RegistryClient>::latest_versions(this, prefix) }
fn RegistryClient_latest_versions_is_send(this: &RegistryClient, prefix: &str) { send(<RegistryClient>::latest_versions(this, prefix)) }
fn RegistryClient_latest_versions_is_sync(this: &RegistryClient, prefix: &str) { sync(<RegistryClient>::latest_versions(this, prefix)) }
fn RegistryClient_register(this: &RegistryClient, subject: &str, schema: &SchemaText, normalize: bool) -> impl Future<Output = headwater_serdes::Result<Registration>> { <RegistryClient>::register(this, subject, schema, normalize) }
fn RegistryClient_register_is_send(this: &RegistryClient, subject: &str, schema: &SchemaText, normalize: bool) { send(<RegistryClient>::register(this, subject, schema, normalize)) }
fn RegistryClient_register_is_sync(this: &RegistryClient, subject: &str, schema: &SchemaText, normalize: bool) { sync(<RegistryClient>::register(this, subject, schema, normalize)) }
fn RegistryClient_lookup(this: &RegistryClient, subject: &str, schema: &SchemaText, normalize: bool) -> impl Future<Output = headwater_serdes::Result<SubjectVersion>> { <RegistryClient>::lookup(this, subject, schema, normalize) }
fn RegistryClient_lookup_is_send(this: &RegistryClient, subject: &str, schema: &SchemaText, normalize: bool) { send(<RegistryClient>::lookup(this, subject, schema, normalize)) }
fn RegistryClient_lookup_is_sync(this: &RegistryClient, subject: &str, schema: &SchemaText, normalize: bool) { sync(<RegistryClient>::lookup(this, subject, schema, normalize)) }
fn RegistryClient_check(this: &RegistryClient, subject: &str, schema: &SchemaText, normalize: bool) -> impl Future<Output = headwater_serdes::Result<Vec<String>>> { <RegistryClient>::check(this, subject, schema, normalize) }
fn RegistryClient_check_is_send(this: &RegistryClient, subject: &str, schema: &SchemaText, normalize: bool) { send(<RegistryClient>::check(this, subject, schema, normalize)) }
fn RegistryClient_check_is_sync(this: &RegistryClient, subject: &str, schema: &SchemaText, normalize: bool) { sync(<RegistryClient>::check(this, subject, schema, normalize)) }
fn RegistryClient_compatibility_level(this: &RegistryClient, subject: &str) -> impl Future<Output = headwater_serdes::Result<Option<String>>> { <RegistryClient>::compatibility_level(this, subject) }
fn RegistryClient_compatibility_level_is_send(this: &RegistryClient, subject: &str) { send(<RegistryClient>::compatibility_level(this, subject)) }
fn RegistryClient_compatibility_level_is_sync(this: &RegistryClient, subject: &str) { sync(<RegistryClient>::compatibility_level(this, subject)) }
fn RegistryClient_decode(this: &RegistryClient, part: Part, data: &[u8], headers: &[(String, Option<Vec<u8>>)]) -> impl Future<Output = headwater_serdes::Result<Decoded>> { <RegistryClient>::decode(this, part, data, headers) }
fn RegistryClient_decode_is_send(this: &RegistryClient, part: Part, data: &[u8], headers: &[(String, Option<Vec<u8>>)]) { send(<RegistryClient>::decode(this, part, data, headers)) }
fn RegistryClient_decode_is_sync(this: &RegistryClient, part: Part, data: &[u8], headers: &[(String, Option<Vec<u8>>)]) { sync(<RegistryClient>::decode(this, part, data, headers)) }
fn RegistryClient_decode_frame(this: &RegistryClient, frame: Frame<'_>, options: JsonOptions) -> impl Future<Output = headwater_serdes::Result<Decoded>> { <RegistryClient>::decode_frame(this, frame, options) }
fn RegistryClient_decode_frame_is_send(this: &RegistryClient, frame: Frame<'_>, options: JsonOptions) { send(<RegistryClient>::decode_frame(this, frame, options)) }
fn RegistryClient_decode_frame_is_sync(this: &RegistryClient, frame: Frame<'_>, options: JsonOptions) { sync(<RegistryClient>::decode_frame(this, frame, options)) }
fn RegistryClient_traits(a: Box<RegistryClient>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug> { a }

// headwater_serdes::SubjectVersion
fn SubjectVersion_members(a: &SubjectVersion) { match a { SubjectVersion { subject: b0, version: b1, registration: b2, schema: b3 } => { let _: &String = b0; let _: &i32 = b1; let _: &Registration = b2; let _: &SchemaText = b3; } } }
fn SubjectVersion_traits(a: Box<SubjectVersion>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + PartialEq + Eq> { a }

// headwater_serdes::Version
fn Version_members(a: &Version) { match a { Version::Latest => {  } Version::Number(b0) => { let _: &i32 = b0; } } }
fn Version_traits(a: Box<Version>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + Copy + std::fmt::Debug + PartialEq + Eq + std::fmt::Display> { a }

// headwater_serdes::Decoded
fn Decoded_members(a: &Decoded) { match a { Decoded { json: b0, id: b1, schema: b2 } => { let _: &String = b0; let _: &SchemaId = b1; let _: &std::sync::Arc<ResolvedSchema> = b2; } } }
fn Decoded_traits(a: Box<Decoded>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug> { a }

// headwater_serdes::Encoder
fn Encoder_members(a: &Encoder) { match a { Encoder { .. } => {  } } }
fn Encoder_new(codec: RecordCodec, registration: Registration, part: Part, placement: IdPlacement) -> headwater_serdes::Result<Encoder> { <Encoder>::new(codec, registration, part, placement) }
fn Encoder_codec<'this>(this: &'this Encoder) -> &'this RecordCodec { <Encoder>::codec(this) }
fn Encoder_encode(this: &Encoder, json: &str, headers: &mut Headers) -> headwater_serdes::Result<Vec<u8>> { <Encoder>::encode(this, json, headers) }
fn Encoder_frame(this: &Encoder, size: usize, headers: &mut Headers, write: impl FnOnce(&mut Vec<u8>) -> headwater_serdes::Result<()>) -> headwater_serdes::Result<Vec<u8>> { <Encoder>::frame(this, size, headers, write) }
fn Encoder_traits(a: Box<Encoder>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug> { a }

// headwater_serdes::IdPlacement
fn IdPlacement_members(a: &IdPlacement) { match a { IdPlacement::Prefix => {  } IdPlacement::Header => {  } } }
fn IdPlacement_traits(a: Box<IdPlacement>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + Copy + std::fmt::Debug + Default + PartialEq + Eq> { a }

// headwater_serdes::header_in
fn header_in<'a>(part: Part, headers: impl Iterator<Item = (&'a [u8], Option<&'a [u8]>)>) -> Option<&'a [u8]> { headwater_serdes::header_in(part, headers) }

// headwater_serdes::id_header
fn id_header(part: Part, headers: &[(String, Option<Vec<u8>>)]) -> Option<&[u8]> { headwater_serdes::id_header(part, headers) }

// headwater_serdes::Error
fn Error_members(a: &Error) { match a { Error::Config(b0) => { let _: &String = b0; } Error::Unavailable(b0) => { let _: &String = b0; } Error::Refused { status: b0, code: b1, message: b2 } => { let _: &u16 = b0; let _: &i32 = b1; let _: &String = b2; } Error::Schema(b0) => { let _: &String = b0; } Error::Record(b0) => { let _: &String = b0; } _ => {  } } }
fn Error_is_not_found(this: &Error) -> bool { <Error>::is_not_found(this) }
fn Error_is_incompatible(this: &Error) -> bool { <Error>::is_incompatible(this) }
fn Error_is_bad_data(this: &Error) -> bool { <Error>::is_bad_data(this) }
fn Error_traits(a: Box<Error>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + PartialEq + Eq + std::fmt::Display + std::error::Error + From<headwater_schema::SchemaError> + From<RecordError>> { a }
fn Error_traits_2(a: Box<headwater_client::Error>) -> Box<impl ?Sized + From<Error>> { a }
fn Error_traits_3(a: Box<headwater_client::typed::FormatError>) -> Box<impl ?Sized + From<Error>> { a }

// headwater_serdes::Result
fn Result_alias<T>(a: Box<headwater_serdes::Result<T>>) -> Box<Result<T, Error>> { a }

// headwater_serdes::SubjectNameStrategy
fn SubjectNameStrategy_members(a: &SubjectNameStrategy) { match a { SubjectNameStrategy::Topic => {  } SubjectNameStrategy::Record => {  } SubjectNameStrategy::TopicRecord => {  } } }
fn SubjectNameStrategy_subject(this: SubjectNameStrategy, topic: &str, is_key: bool, record_name: Option<&str>) -> Option<String> { <SubjectNameStrategy>::subject(this, topic, is_key, record_name) }
fn SubjectNameStrategy_traits(a: Box<SubjectNameStrategy>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + Copy + std::fmt::Debug + Default + PartialEq + Eq> { a }

// headwater_serdes::AvroStyle
fn AvroStyle_members(a: &AvroStyle) { match a { AvroStyle::Standard => {  } AvroStyle::Plain => {  } } }
fn AvroStyle_traits(a: Box<AvroStyle>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + Copy + std::fmt::Debug + PartialEq + Eq> { a }

// headwater_serdes::Frame
fn Frame_members<'a>(a: &Frame<'a>) { match a { Frame { id: b0, .. } => { let _: &SchemaId = b0; } } }
fn Frame_read<'a>(header: Option<&'a [u8]>, data: &'a [u8]) -> Result<Frame<'a>, RecordError> { <Frame<'a>>::read(header, data) }
fn Frame_traits<'a>(a: Box<Frame<'a>>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + Copy + std::fmt::Debug> { a }

// headwater_serdes::JsonOptions
fn JsonOptions_members(a: &JsonOptions) { match a { JsonOptions { avro_style: b0, protobuf_declared_names: b1, protobuf_defaults: b2, max_bytes: b3 } => { let _: &AvroStyle = b0; let _: &bool = b1; let _: &bool = b2; let _: &usize = b3; } } }
fn JsonOptions_traits(a: Box<JsonOptions>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + Copy + std::fmt::Debug + PartialEq + Eq + Default> { a }

// headwater_serdes::RecordCodec
fn RecordCodec_members(a: &RecordCodec) { match a { RecordCodec { .. } => {  } } }
fn RecordCodec_prefix(this: &RecordCodec, id: SchemaId) -> Vec<u8> { <RecordCodec>::prefix(this, id) }
fn RecordCodec_open<'a>(this: &RecordCodec, frame: &Frame<'a>) -> Result<(RecordCodec, &'a [u8]), RecordError> { <RecordCodec>::open(this, frame) }
fn RecordCodec_rows(this: &RecordCodec, columns: &[impl AsRef<str>]) -> Result<headwater_schema::RowEncoder, RecordError> { <RecordCodec>::rows(this, columns) }
fn RecordCodec_with_options(this: RecordCodec, options: JsonOptions) -> RecordCodec { <RecordCodec>::with_options(this, options) }
fn RecordCodec_with_message(this: &RecordCodec, name: &str) -> Result<RecordCodec, headwater_schema::SchemaError> { <RecordCodec>::with_message(this, name) }
fn RecordCodec_kind(this: &RecordCodec) -> SchemaType { <RecordCodec>::kind(this) }
fn RecordCodec_record_name<'this>(this: &'this RecordCodec) -> Option<&'this str> { <RecordCodec>::record_name(this) }
fn RecordCodec_protobuf_messages(this: &RecordCodec) -> Option<Vec<headwater_schema::ProtobufMessage>> { <RecordCodec>::protobuf_messages(this) }
fn RecordCodec_validate(this: &RecordCodec, record: &[u8]) -> Result<(), RecordError> { <RecordCodec>::validate(this, record) }
fn RecordCodec_to_json(this: &RecordCodec, record: &[u8], out: &mut String) -> Result<(), RecordError> { <RecordCodec>::to_json(this, record, out) }
fn RecordCodec_from_json(this: &RecordCodec, text: &str, out: &mut Vec<u8>) -> Result<(), RecordError> { <RecordCodec>::from_json(this, text, out) }
fn RecordCodec_resolve(this: &RecordCodec, writer: &RecordCodec, record: &[u8], out: &mut Vec<u8>) -> Result<(), RecordError> { <RecordCodec>::resolve(this, writer, record, out) }
fn RecordCodec_traits(a: Box<RecordCodec>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug> { a }

// headwater_serdes::RecordError
fn RecordError_members(a: &RecordError) { match a { RecordError { field: b0, offset: b1, .. } => { let _: &String = b0; let _: &Option<usize> = b1; } } }
fn RecordError_is_limit(this: &RecordError) -> bool { <RecordError>::is_limit(this) }
fn RecordError_traits(a: Box<RecordError>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + PartialEq + Eq + std::fmt::Display + std::error::Error> { a }

// headwater_serdes::SchemaId
fn SchemaId_members(a: &SchemaId) { match a { SchemaId::Id(b0) => { let _: &i32 = b0; } SchemaId::Guid(b0) => { let _: &[u8; 16] = b0; } } }
fn SchemaId_traits(a: Box<SchemaId>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + Copy + std::fmt::Debug + PartialEq + Eq + PartialOrd + Ord + std::hash::Hash + std::fmt::Display> { a }

// headwater_serdes::SchemaType
fn SchemaType_members(a: &SchemaType) { match a { SchemaType::Avro => {  } SchemaType::Json => {  } SchemaType::Protobuf => {  } } }
fn SchemaType_as_str(this: SchemaType) -> &'static str { <SchemaType>::as_str(this) }
fn SchemaType_from_name(name: &str) -> Option<SchemaType> { <SchemaType>::from_name(name) }
fn SchemaType_traits(a: Box<SchemaType>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + Copy + std::fmt::Debug + PartialEq + Eq + PartialOrd + Ord + std::hash::Hash> { a }

// headwater_serdes::Reference
fn Reference_members(a: &Reference) { match a { Reference { name: b0, subject: b1, version: b2 } => { let _: &String = b0; let _: &String = b1; let _: &i32 = b2; } } }
fn Reference_parse_list(json: &str) -> headwater_serdes::Result<Vec<Reference>> { <Reference>::parse_list(json) }
fn Reference_traits(a: Box<Reference>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + PartialEq + Eq + serde::Serialize> { a }
fn Reference_traits_2<'de>(a: Box<Reference>) -> Box<impl ?Sized + serde::Deserialize<'de>> { a }

// headwater_serdes::ResolvedSchema
fn ResolvedSchema_members(a: &ResolvedSchema) { match a { ResolvedSchema { .. } => {  } } }
fn ResolvedSchema_format(this: &ResolvedSchema) -> SchemaType { <ResolvedSchema>::format(this) }
fn ResolvedSchema_source<'this>(this: &'this ResolvedSchema) -> &'this SchemaText { <ResolvedSchema>::source(this) }
fn ResolvedSchema_parsed<'this>(this: &'this ResolvedSchema) -> &'this headwater_schema::Schema { <ResolvedSchema>::parsed(this) }
fn ResolvedSchema_codec<'this>(this: &'this ResolvedSchema) -> headwater_serdes::Result<&'this RecordCodec> { <ResolvedSchema>::codec(this) }
fn ResolvedSchema_is_same(this: &ResolvedSchema, other: &ResolvedSchema) -> bool { <ResolvedSchema>::is_same(this, other) }
fn ResolvedSchema_traits(a: Box<ResolvedSchema>) -> Box<impl ?Sized + Send + Sync + Unpin + std::fmt::Debug> { a }

// headwater_serdes::SchemaText
fn SchemaText_members(a: &SchemaText) { match a { SchemaText { format: b0, text: b1, references: b2 } => { let _: &SchemaType = b0; let _: &String = b1; let _: &Vec<Reference> = b2; } } }
fn SchemaText_new(format: SchemaType, text: impl Into<String>) -> SchemaText { <SchemaText>::new(format, text) }
fn SchemaText_traits(a: Box<SchemaText>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + PartialEq + Eq> { a }

// headwater_serdes::AvroSerde
fn AvroSerde_alias<T>(a: Box<AvroSerde<T>>) -> impl Send + Sync { a }

// headwater_serdes::JsonSerde
fn JsonSerde_alias<T>(a: Box<JsonSerde<T>>) -> impl Send + Sync { a }

// headwater_serdes::ProtobufSerde
fn ProtobufSerde_alias<T>(a: Box<ProtobufSerde<T>>) -> impl Send + Sync { a }

// headwater_serdes::SchemaSelection
fn SchemaSelection_members(a: &SchemaSelection) { match a { SchemaSelection::Register => {  } SchemaSelection::Lookup => {  } SchemaSelection::Latest => {  } } }
fn SchemaSelection_traits(a: Box<SchemaSelection>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + Copy + std::fmt::Debug + Default + PartialEq + Eq> { a }

// headwater_serdes::Serde
fn Serde_members<M>(a: &Serde<M>) { match a { Serde { .. } => {  } } }
fn Serde_new<T: serde::Serialize + serde::de::DeserializeOwned>(client: &RegistryClient) -> headwater_serdes::Result<AvroSerde<T>> where T: apache_avro::AvroSchema { <AvroSerde<T>>::new(client) }
fn Serde_with_schema<T: serde::Serialize + serde::de::DeserializeOwned>(client: &RegistryClient, schema: &str) -> headwater_serdes::Result<AvroSerde<T>> { <AvroSerde<T>>::with_schema(client, schema) }
fn Serde_new_2<T: serde::Serialize + serde::de::DeserializeOwned>(client: &RegistryClient) -> headwater_serdes::Result<JsonSerde<T>> where T: schemars::JsonSchema { <JsonSerde<T>>::new(client) }
fn Serde_with_schema_2<T: serde::Serialize + serde::de::DeserializeOwned>(client: &RegistryClient, schema: &str) -> headwater_serdes::Result<JsonSerde<T>> { <JsonSerde<T>>::with_schema(client, schema) }
fn Serde_new_3<T: prost::Message + Default>(client: &RegistryClient) -> headwater_serdes::Result<ProtobufSerde<T>> where T: prost_reflect::ReflectMessage { <ProtobufSerde<T>>::new(client) }
fn Serde_with_schema_3<T: prost::Message + Default>(client: &RegistryClient, schema: &str, message: &str) -> headwater_serdes::Result<ProtobufSerde<T>> { <ProtobufSerde<T>>::with_schema(client, schema, message) }
fn AvroSerde_subject_name_strategy<T: serde::Serialize + serde::de::DeserializeOwned>(this: AvroSerde<T>, strategy: SubjectNameStrategy) -> AvroSerde<T> { <AvroSerde<T>>::subject_name_strategy(this, strategy) }
fn JsonSerde_subject_name_strategy<T: serde::Serialize + serde::de::DeserializeOwned>(this: JsonSerde<T>, strategy: SubjectNameStrategy) -> JsonSerde<T> { <JsonSerde<T>>::subject_name_strategy(this, strategy) }
fn ProtobufSerde_subject_name_strategy<T: prost::Message + Default>(this: ProtobufSerde<T>, strategy: SubjectNameStrategy) -> ProtobufSerde<T> { <ProtobufSerde<T>>::subject_name_strategy(this, strategy) }
fn AvroSerde_id_placement<T: serde::Serialize + serde::de::DeserializeOwned>(this: AvroSerde<T>, placement: IdPlacement) -> AvroSerde<T> { <AvroSerde<T>>::id_placement(this, placement) }
fn JsonSerde_id_placement<T: serde::Serialize + serde::de::DeserializeOwned>(this: JsonSerde<T>, placement: IdPlacement) -> JsonSerde<T> { <JsonSerde<T>>::id_placement(this, placement) }
fn ProtobufSerde_id_placement<T: prost::Message + Default>(this: ProtobufSerde<T>, placement: IdPlacement) -> ProtobufSerde<T> { <ProtobufSerde<T>>::id_placement(this, placement) }
fn AvroSerde_schema_selection<T: serde::Serialize + serde::de::DeserializeOwned>(this: AvroSerde<T>, selection: SchemaSelection) -> AvroSerde<T> { <AvroSerde<T>>::schema_selection(this, selection) }
fn JsonSerde_schema_selection<T: serde::Serialize + serde::de::DeserializeOwned>(this: JsonSerde<T>, selection: SchemaSelection) -> JsonSerde<T> { <JsonSerde<T>>::schema_selection(this, selection) }
fn ProtobufSerde_schema_selection<T: prost::Message + Default>(this: ProtobufSerde<T>, selection: SchemaSelection) -> ProtobufSerde<T> { <ProtobufSerde<T>>::schema_selection(this, selection) }
fn AvroSerde_normalized<T: serde::Serialize + serde::de::DeserializeOwned>(this: AvroSerde<T>) -> AvroSerde<T> { <AvroSerde<T>>::normalized(this) }
fn JsonSerde_normalized<T: serde::Serialize + serde::de::DeserializeOwned>(this: JsonSerde<T>) -> JsonSerde<T> { <JsonSerde<T>>::normalized(this) }
fn ProtobufSerde_normalized<T: prost::Message + Default>(this: ProtobufSerde<T>) -> ProtobufSerde<T> { <ProtobufSerde<T>>::normalized(this) }
fn AvroSerde_for_keys<T: serde::Serialize + serde::de::DeserializeOwned>(this: AvroSerde<T>) -> AvroSerde<T> { <AvroSerde<T>>::for_keys(this) }
fn JsonSerde_for_keys<T: serde::Serialize + serde::de::DeserializeOwned>(this: JsonSerde<T>) -> JsonSerde<T> { <JsonSerde<T>>::for_keys(this) }
fn ProtobufSerde_for_keys<T: prost::Message + Default>(this: ProtobufSerde<T>) -> ProtobufSerde<T> { <ProtobufSerde<T>>::for_keys(this) }
fn AvroSerde_schema<'this, T: serde::Serialize + serde::de::DeserializeOwned>(this: &'this AvroSerde<T>) -> &'this ResolvedSchema { <AvroSerde<T>>::schema(this) }
fn JsonSerde_schema<'this, T: serde::Serialize + serde::de::DeserializeOwned>(this: &'this JsonSerde<T>) -> &'this ResolvedSchema { <JsonSerde<T>>::schema(this) }
fn ProtobufSerde_schema<'this, T: prost::Message + Default>(this: &'this ProtobufSerde<T>) -> &'this ResolvedSchema { <ProtobufSerde<T>>::schema(this) }
fn Serde_traits<M>(a: Box<Serde<M>>) -> Box<impl ?Sized + Send + Sync> where M: Sync + Send { a }
fn Serde_traits_2<M>(a: Box<Serde<M>>) -> Box<impl ?Sized + Unpin + Clone + std::fmt::Debug> { a }
fn AvroSerde_traits_3<T: serde::Serialize + serde::de::DeserializeOwned + Sync>(a: Box<AvroSerde<T>>) -> Box<impl ?Sized + headwater_client::typed::AsyncSerializer<T>> { a }
fn JsonSerde_traits_3<T: serde::Serialize + serde::de::DeserializeOwned + Sync>(a: Box<JsonSerde<T>>) -> Box<impl ?Sized + headwater_client::typed::AsyncSerializer<T>> { a }
fn ProtobufSerde_traits_3<T: prost::Message + Default + Sync>(a: Box<ProtobufSerde<T>>) -> Box<impl ?Sized + headwater_client::typed::AsyncSerializer<T>> { a }
fn AvroSerde_traits_4<T: serde::Serialize + serde::de::DeserializeOwned>(a: Box<AvroSerde<T>>) -> Box<impl ?Sized + headwater_client::typed::AsyncDeserializer<T> + headwater_client::typed::Serializer<T> + headwater_client::typed::Deserializer<T>> { a }
fn JsonSerde_traits_4<T: serde::Serialize + serde::de::DeserializeOwned>(a: Box<JsonSerde<T>>) -> Box<impl ?Sized + headwater_client::typed::AsyncDeserializer<T> + headwater_client::typed::Serializer<T> + headwater_client::typed::Deserializer<T>> { a }
fn ProtobufSerde_traits_4<T: prost::Message + Default>(a: Box<ProtobufSerde<T>>) -> Box<impl ?Sized + headwater_client::typed::AsyncDeserializer<T> + headwater_client::typed::Serializer<T> + headwater_client::typed::Deserializer<T>> { a }
