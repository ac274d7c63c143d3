//! The public API of release 0.3.0. Written by `api_codegen.py`; do not edit.

use super::*;

// headwater_serdes::block_on
fn block_on<T>(future: impl Future<Output = T>) -> T { headwater_serdes::block_on::<T>(future) }

// headwater_serdes::Registration
fn Registration_members(a: &Registration) { match a { Registration { id: b0, guid: b1 } => { let _: *const i32 = b0; let _: *const Option<[u8; 16]> = b1; } } }
fn Registration_traits(a: Box<Registration>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + Copy + std::fmt::Debug + PartialEq + Eq> { a }

// headwater_serdes::RegistryClient
fn RegistryClient_members(a: &RegistryClient) { match a { RegistryClient { .. } => {  } } }
fn RegistryClient_schema(this: &RegistryClient, id: SchemaId) -> impl Future<Output = headwater_serdes::Result<std::sync::Arc<ResolvedSchema>>> { <RegistryClient>::schema(this, id) }
fn RegistryClient_schema_is_send(this: &RegistryClient, id: SchemaId) { send(<RegistryClient>::schema(this, id)) }
fn RegistryClient_schema_is_sync(this: &RegistryClient, id: SchemaId) { sync(<RegistryClient>::schema(this, id)) }
fn RegistryClient_schema_in(this: &RegistryClient, subject: &str, id: SchemaId) -> impl Future<Output = headwater_serdes::Result<std::sync::Arc<ResolvedSchema>>> { <RegistryClient>::schema_in(this, subject, id) }
fn RegistryClient_schema_in_is_send(this: &RegistryClient, subject: &str, id: SchemaId) { send(<RegistryClient>::schema_in(this, subject, id)) }
fn RegistryClient_schema_in_is_sync(this: &RegistryClient, subject: &str, id: SchemaId) { sync(<RegistryClient>::schema_in(this, subject, id)) }
fn RegistryClient_resolve(this: &RegistryClient, schema: SchemaText) -> impl Future<Output = headwater_serdes::Result<std::sync::Arc<ResolvedSchema>>> { <RegistryClient>::resolve(this, schema) }
fn RegistryClient_resolve_is_send(this: &RegistryClient, schema: SchemaText) { send(<RegistryClient>::resolve(this, schema)) }
fn RegistryClient_resolve_is_sync(this: &RegistryClient, schema: SchemaText) { sync(<RegistryClient>::resolve(this, schema)) }
fn RegistryClient_resolve_in(this: &RegistryClient, subject: &str, schema: SchemaText) -> impl Future<Output = headwater_serdes::Result<std::sync::Arc<ResolvedSchema>>> { <RegistryClient>::resolve_in(this, subject, schema) }
fn RegistryClient_resolve_in_is_send(this: &RegistryClient, subject: &str, schema: SchemaText) { send(<RegistryClient>::resolve_in(this, subject, schema)) }
fn RegistryClient_resolve_in_is_sync(this: &RegistryClient, subject: &str, schema: SchemaText) { sync(<RegistryClient>::resolve_in(this, subject, schema)) }
fn RegistryClient_new(urls: &str) -> headwater_serdes::Result<RegistryClient> { <RegistryClient>::new(urls) }
fn RegistryClient_builder(urls: &str) -> headwater_serdes::Builder { <RegistryClient>::builder(urls) }
fn RegistryClient_from_properties(properties: &headwater_client::config::Properties) -> headwater_serdes::Result<RegistryClient> { <RegistryClient>::from_properties(properties) }
fn RegistryClient_latest_ttl(this: &RegistryClient) -> std::time::Duration { <RegistryClient>::latest_ttl(this) }
fn RegistryClient_subjects(this: &RegistryClient) -> impl Future<Output = headwater_serdes::Result<Vec<String>>> { <RegistryClient>::subjects(this) }
fn RegistryClient_subjects_is_send(this: &RegistryClient) { send(<RegistryClient>::subjects(this)) }
fn RegistryClient_subjects_is_sync(this: &RegistryClient) { sync(<RegistryClient>::subjects(this)) }
fn RegistryClient_versions(this: &RegistryClient, subject: &str) -> impl Future<Output = headwater_serdes::Result<Vec<i32>>> { <RegistryClient>::versions(this, subject) }
fn RegistryClient_versions_is_send(this: &RegistryClient, subject: &str) { send(<RegistryClient>::versions(this, subject)) }
fn RegistryClient_versions_is_sync(this: &RegistryClient, subject: &str) { sync(<RegistryClient>::versions(this, subject)) }
fn RegistryClient_usages(this: &RegistryClient, subject: &str, id: i32) -> impl Future<Output = headwater_serdes::Result<Vec<(String, i32)>>> { <RegistryClient>::usages(this, subject, id) }
fn RegistryClient_usages_is_send(this: &RegistryClient, subject: &str, id: i32) { send(<RegistryClient>::usages(this, subject, id)) }
fn RegistryClient_usages_is_sync(this: &RegistryClient, subject: &str, id: i32) { sync(<RegistryClient>::usages(this, subject, id)) }
fn RegistryClient_delete_subject(this: &RegistryClient, subject: &str, permanent: bool) -> impl Future<Output = headwater_serdes::Result<Vec<i32>>> { <RegistryClient>::delete_subject(this, subject, permanent) }
fn RegistryClient_delete_subject_is_send(this: &RegistryClient, subject: &str, permanent: bool) { send(<RegistryClient>::delete_subject(this, subject, permanent)) }
fn RegistryClient_delete_subject_is_sync(this: &RegistryClient, subject: &str, permanent: bool) { sync(<RegistryClient>::delete_subject(this, subject, permanent)) }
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
fn RegistryClient_decode(this: &RegistryClient, part: headwater_client::typed::Part, data: &[u8], headers: &[(String, Option<Vec<u8>>)]) -> impl Future<Output = headwater_serdes::Result<Decoded>> { <RegistryClient>::decode(this, part, data, headers) }
fn RegistryClient_decode_is_send(this: &RegistryClient, part: headwater_client::typed::Part, data: &[u8], headers: &[(String, Option<Vec<u8>>)]) { send(<RegistryClient>::decode(this, part, data, headers)) }
fn RegistryClient_decode_is_sync(this: &RegistryClient, part: headwater_client::typed::Part, data: &[u8], headers: &[(String, Option<Vec<u8>>)]) { sync(<RegistryClient>::decode(this, part, data, headers)) }
fn RegistryClient_decode_frame(this: &RegistryClient, frame: Frame<'_>, options: JsonOptions) -> impl Future<Output = headwater_serdes::Result<Decoded>> { <RegistryClient>::decode_frame(this, frame, options) }
fn RegistryClient_decode_frame_is_send(this: &RegistryClient, frame: Frame<'_>, options: JsonOptions) { send(<RegistryClient>::decode_frame(this, frame, options)) }
fn RegistryClient_decode_frame_is_sync(this: &RegistryClient, frame: Frame<'_>, options: JsonOptions) { sync(<RegistryClient>::decode_frame(this, frame, options)) }
fn RegistryClient_decode_from(this: &RegistryClient, topic: &str, part: headwater_client::typed::Part, frame: Frame<'_>, options: JsonOptions) -> impl Future<Output = headwater_serdes::Result<Decoded>> { <RegistryClient>::decode_from(this, topic, part, frame, options) }
fn RegistryClient_decode_from_is_send(this: &RegistryClient, topic: &str, part: headwater_client::typed::Part, frame: Frame<'_>, options: JsonOptions) { send(<RegistryClient>::decode_from(this, topic, part, frame, options)) }
fn RegistryClient_decode_from_is_sync(this: &RegistryClient, topic: &str, part: headwater_client::typed::Part, frame: Frame<'_>, options: JsonOptions) { sync(<RegistryClient>::decode_from(this, topic, part, frame, options)) }
fn RegistryClient_traits(a: Box<RegistryClient>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug> { a }

// headwater_serdes::SubjectVersion
fn SubjectVersion_members(a: &SubjectVersion) { match a { SubjectVersion { subject: b0, version: b1, registration: b2, schema: b3 } => { let _: *const String = b0; let _: *const i32 = b1; let _: *const Registration = b2; let _: *const SchemaText = b3; } } }
fn SubjectVersion_traits(a: Box<SubjectVersion>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + PartialEq + Eq> { a }

// headwater_serdes::Version
fn Version_members(a: &Version) { match a { Version::Latest => {  } Version::Number(b0) => { let _: *const i32 = b0; } } }
fn Version_traits(a: Box<Version>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + Copy + std::fmt::Debug + PartialEq + Eq + std::fmt::Display> { a }

// headwater_serdes::Builder
fn Builder_members(a: &headwater_serdes::Builder) { match a { headwater_serdes::Builder { .. } => {  } } }
fn Builder_set(this: headwater_serdes::Builder, name: &str, value: impl Into<String>) -> headwater_serdes::Builder { <headwater_serdes::Builder>::set(this, name, value) }
fn Builder_properties(this: headwater_serdes::Builder, properties: &headwater_client::config::Properties) -> headwater_serdes::Builder { <headwater_serdes::Builder>::properties(this, properties) }
fn Builder_basic_auth(this: headwater_serdes::Builder, user: &str, password: &str) -> headwater_serdes::Builder { <headwater_serdes::Builder>::basic_auth(this, user, password) }
fn Builder_bearer_auth(this: headwater_serdes::Builder, token: impl Fn() -> String + Send + Sync + 'static) -> headwater_serdes::Builder { <headwater_serdes::Builder>::bearer_auth(this, token) }
fn Builder_authorization(this: headwater_serdes::Builder, header: impl Into<String>) -> headwater_serdes::Builder { <headwater_serdes::Builder>::authorization(this, header) }
fn Builder_build(this: headwater_serdes::Builder) -> headwater_serdes::Result<RegistryClient> { <headwater_serdes::Builder>::build(this) }
fn Builder_build_json(this: headwater_serdes::Builder, name: &'static str) -> headwater_serdes::Result<JsonClient> { <headwater_serdes::Builder>::build_json(this, name) }
fn Builder_traits(a: Box<headwater_serdes::Builder>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone> { a }

// headwater_serdes::JsonClient
fn JsonClient_members(a: &JsonClient) { match a { JsonClient { .. } => {  } } }
fn JsonClient_call(this: &JsonClient, method: &str, segments: &[&str], query: &str, body: Option<&serde_json::Value>) -> impl Future<Output = headwater_serdes::Result<serde_json::Value>> { <JsonClient>::call(this, method, segments, query, body) }
fn JsonClient_call_is_send(this: &JsonClient, method: &str, segments: &[&str], query: &str, body: Option<&serde_json::Value>) { send(<JsonClient>::call(this, method, segments, query, body)) }
fn JsonClient_call_is_sync(this: &JsonClient, method: &str, segments: &[&str], query: &str, body: Option<&serde_json::Value>) { sync(<JsonClient>::call(this, method, segments, query, body)) }
fn JsonClient_traits(a: Box<JsonClient>) -> Box<impl ?Sized + Send + Sync + Unpin> { a }

// headwater_serdes::topic_subject
fn topic_subject(topic: &str, part: headwater_client::typed::Part) -> String { headwater_serdes::topic_subject(topic, part) }

// headwater_serdes::Decoded
fn Decoded_members(a: &Decoded) { match a { Decoded { json: b0, id: b1, schema: b2 } => { let _: *const String = b0; let _: *const SchemaId = b1; let _: *const std::sync::Arc<ResolvedSchema> = b2; } } }
fn Decoded_traits(a: Box<Decoded>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug> { a }

// headwater_serdes::Encoder
fn Encoder_members(a: &Encoder) { match a { Encoder { .. } => {  } } }
fn Encoder_new(codec: RecordCodec, registration: Registration, part: headwater_client::typed::Part, placement: IdPlacement) -> headwater_serdes::Result<Encoder> { <Encoder>::new(codec, registration, part, placement) }
fn Encoder_codec<'this>(this: &'this Encoder) -> (&'this RecordCodec,) { let returned = (<Encoder>::codec(this),); returned }
fn Encoder_encode(this: &Encoder, json: &str, headers: &mut headwater_client::typed::Headers) -> headwater_serdes::Result<Vec<u8>> { <Encoder>::encode(this, json, headers) }
fn Encoder_frame(this: &Encoder, size: usize, headers: &mut headwater_client::typed::Headers, write: impl FnOnce(&mut Vec<u8>) -> headwater_serdes::Result<()>) -> headwater_serdes::Result<Vec<u8>> { <Encoder>::frame(this, size, headers, write) }
fn Encoder_traits(a: Box<Encoder>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug> { a }

// headwater_serdes::IdPlacement
fn IdPlacement_members(a: &IdPlacement) { match a { IdPlacement::Prefix => {  } IdPlacement::Header => {  } } }
fn IdPlacement_traits(a: Box<IdPlacement>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + Copy + std::fmt::Debug + Default + PartialEq + Eq> { a }

// headwater_serdes::header_in
fn header_in<'a>(part: headwater_client::typed::Part, headers: impl Iterator<Item = (&'a [u8], Option<&'a [u8]>)>) -> Option<&'a [u8]> { headwater_serdes::header_in(part, headers) }

// headwater_serdes::id_header
fn id_header(part: headwater_client::typed::Part, headers: &[(String, Option<Vec<u8>>)]) -> Option<&[u8]> { headwater_serdes::id_header(part, headers) }

// headwater_serdes::Error
fn Error_members(a: &headwater_serdes::Error) { match a { headwater_serdes::Error::Config(b0) => { let _: *const String = b0; } headwater_serdes::Error::Unavailable(b0) => { let _: *const String = b0; } headwater_serdes::Error::Refused { status: b0, code: b1, message: b2 } => { let _: *const u16 = b0; let _: *const i32 = b1; let _: *const String = b2; } headwater_serdes::Error::Schema(b0) => { let _: *const String = b0; } headwater_serdes::Error::Record(b0) => { let _: *const String = b0; } _ => {  } } }
fn Error_is_not_found(this: &headwater_serdes::Error) -> bool { <headwater_serdes::Error>::is_not_found(this) }
fn Error_is_incompatible(this: &headwater_serdes::Error) -> bool { <headwater_serdes::Error>::is_incompatible(this) }
fn Error_is_bad_data(this: &headwater_serdes::Error) -> bool { <headwater_serdes::Error>::is_bad_data(this) }
fn Error_traits(a: Box<headwater_serdes::Error>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + PartialEq + Eq + std::error::Error + std::fmt::Display + From<SchemaError> + From<RecordError>> { a }
fn Error_traits_2(a: Box<headwater_client::Error>) -> Box<impl ?Sized + From<headwater_serdes::Error>> { a }
fn Error_traits_3(a: Box<headwater_client::typed::FormatError>) -> Box<impl ?Sized + From<headwater_serdes::Error>> { a }

// headwater_serdes::Result
fn Result_alias<T>(a: Box<headwater_serdes::Result<T>>) -> Box<Result<T, headwater_serdes::Error>> { a }

// headwater_serdes::Reference
fn Reference_members(a: &Reference) { match a { Reference { name: b0, subject: b1, version: b2 } => { let _: *const String = b0; let _: *const String = b1; let _: *const i32 = b2; } } }
fn Reference_parse_list(json: &str) -> headwater_serdes::Result<Vec<Reference>> { <Reference>::parse_list(json) }
fn Reference_traits(a: Box<Reference>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + PartialEq + Eq + serde::Serialize> { a }
fn Reference_traits_2<'de>(a: Box<Reference>) -> Box<impl ?Sized + serde::Deserialize<'de>> { a }

// headwater_serdes::ResolvedSchema
fn ResolvedSchema_members(a: &ResolvedSchema) { match a { ResolvedSchema { .. } => {  } } }
fn ResolvedSchema_format(this: &ResolvedSchema) -> headwater_serdes::SchemaType { <ResolvedSchema>::format(this) }
fn ResolvedSchema_source<'this>(this: &'this ResolvedSchema) -> (&'this SchemaText,) { let returned = (<ResolvedSchema>::source(this),); returned }
fn ResolvedSchema_dependencies<'this>(this: &'this ResolvedSchema) -> (&'this [(String, String)],) { let returned = (<ResolvedSchema>::dependencies(this),); returned }
fn ResolvedSchema_parsed<'this>(this: &'this ResolvedSchema) -> (&'this headwater_schema::Schema,) { let returned = (<ResolvedSchema>::parsed(this),); returned }
fn ResolvedSchema_codec<'this>(this: &'this ResolvedSchema) -> headwater_serdes::Result<&'this RecordCodec> { <ResolvedSchema>::codec(this) }
fn ResolvedSchema_is_same(this: &ResolvedSchema, other: &ResolvedSchema) -> bool { <ResolvedSchema>::is_same(this, other) }
fn ResolvedSchema_traits(a: Box<ResolvedSchema>) -> Box<impl ?Sized + Send + Sync + Unpin + std::fmt::Debug> { a }

// headwater_serdes::SchemaText
fn SchemaText_members(a: &SchemaText) { match a { SchemaText { format: b0, text: b1, references: b2 } => { let _: *const headwater_serdes::SchemaType = b0; let _: *const String = b1; let _: *const Vec<Reference> = b2; } } }
fn SchemaText_new(format: headwater_serdes::SchemaType, text: impl Into<String>) -> SchemaText { <SchemaText>::new(format, text) }
fn SchemaText_traits(a: Box<SchemaText>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + PartialEq + Eq> { a }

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
fn AvroSerde_schema<'this, T: serde::Serialize + serde::de::DeserializeOwned>(this: &'this AvroSerde<T>) -> (&'this ResolvedSchema,) { let returned = (<AvroSerde<T>>::schema(this),); returned }
fn JsonSerde_schema<'this, T: serde::Serialize + serde::de::DeserializeOwned>(this: &'this JsonSerde<T>) -> (&'this ResolvedSchema,) { let returned = (<JsonSerde<T>>::schema(this),); returned }
fn ProtobufSerde_schema<'this, T: prost::Message + Default>(this: &'this ProtobufSerde<T>) -> (&'this ResolvedSchema,) { let returned = (<ProtobufSerde<T>>::schema(this),); returned }
fn Serde_traits<M>(a: Box<Serde<M>>) -> Box<impl ?Sized + Send + Sync> where M: Sync + Send { a }
fn Serde_traits_2<M>(a: Box<Serde<M>>) -> Box<impl ?Sized + Unpin + Clone + std::fmt::Debug> { a }
fn AvroSerde_traits_3<T: serde::Serialize + serde::de::DeserializeOwned + Sync>(a: Box<AvroSerde<T>>) -> Box<impl ?Sized + AsyncSerializer<T>> { a }
fn JsonSerde_traits_3<T: serde::Serialize + serde::de::DeserializeOwned + Sync>(a: Box<JsonSerde<T>>) -> Box<impl ?Sized + AsyncSerializer<T>> { a }
fn ProtobufSerde_traits_3<T: prost::Message + Default + Sync>(a: Box<ProtobufSerde<T>>) -> Box<impl ?Sized + AsyncSerializer<T>> { a }
fn AvroSerde_traits_4<T: serde::Serialize + serde::de::DeserializeOwned>(a: Box<AvroSerde<T>>) -> Box<impl ?Sized + AsyncDeserializer<T> + Serializer<T> + Deserializer<T>> { a }
fn JsonSerde_traits_4<T: serde::Serialize + serde::de::DeserializeOwned>(a: Box<JsonSerde<T>>) -> Box<impl ?Sized + AsyncDeserializer<T> + Serializer<T> + Deserializer<T>> { a }
fn ProtobufSerde_traits_4<T: prost::Message + Default>(a: Box<ProtobufSerde<T>>) -> Box<impl ?Sized + AsyncDeserializer<T> + Serializer<T> + Deserializer<T>> { a }

// headwater_serdes::AvroSerde
fn AvroSerde_alias<T>(a: Box<AvroSerde<T>>) -> impl Send + Sync { a }

// headwater_serdes::JsonSerde
fn JsonSerde_alias<T>(a: Box<JsonSerde<T>>) -> impl Send + Sync { a }

// headwater_serdes::ProtobufSerde
fn ProtobufSerde_alias<T>(a: Box<ProtobufSerde<T>>) -> impl Send + Sync { a }
