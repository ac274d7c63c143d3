//! The public API of release 0.3.0. Written by `api_codegen.py`; do not edit.

use super::*;

// headwater_http_client::Client
fn Client_members(a: &Client) { match a { Client { .. } => {  } } }
fn Client_new(options: &headwater_http_client::Options) -> headwater_connect_data::Result<Client> { <Client>::new(options) }
fn Client_reqwest<'this>(this: &'this Client) -> (&'this reqwest::Client,) { let returned = (<Client>::reqwest(this),); returned }
fn Client_request(this: &Client, method: headwater_http_client::Method, url: headwater_http_client::Url) -> headwater_http_client::RequestBuilder { <Client>::request(this, method, url) }
fn Client_send(this: &Client, request: headwater_http_client::RequestBuilder) -> impl Future<Output = headwater_connect_data::Result<Response>> { <Client>::send(this, request) }
fn Client_send_is_send(this: &Client, request: headwater_http_client::RequestBuilder) { send(<Client>::send(this, request)) }
fn Client_send_retrying(this: &Client, request: headwater_http_client::RequestBuilder, retries: Retries) -> impl Future<Output = headwater_connect_data::Result<Response>> { <Client>::send_retrying(this, request, retries) }
fn Client_send_retrying_is_send(this: &Client, request: headwater_http_client::RequestBuilder, retries: Retries) { send(<Client>::send_retrying(this, request, retries)) }
fn Client_traits(a: Box<Client>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug> { a }

// headwater_http_client::Options
fn Options_members(a: &headwater_http_client::Options) { match a { headwater_http_client::Options { tls: b0, connect_timeout: b1, request_timeout: b2, max_response_bytes: b3, proxy: b4 } => { let _: *const Tls = b0; let _: *const std::time::Duration = b1; let _: *const std::time::Duration = b2; let _: *const usize = b3; let _: *const Option<Proxy> = b4; } } }
fn Options_new(tls: Tls) -> headwater_http_client::Options { <headwater_http_client::Options>::new(tls) }
fn Options_traits(a: Box<headwater_http_client::Options>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone> { a }

// headwater_http_client::Proxy
fn Proxy_members(a: &Proxy) { match a { Proxy { url: b0, credentials: b1 } => { let _: *const headwater_http_client::Url = b0; let _: *const Option<(String, String)> = b1; } } }
fn Proxy_new(url: headwater_http_client::Url, user: Option<&str>, password: &Secret) -> Proxy { <Proxy>::new(url, user, password) }
fn Proxy_config_def(prefix: &str, user: &str) -> ConfigDef { <Proxy>::config_def(prefix, user) }
fn Proxy_from_config(config: &Config, prefix: &str, user: &str) -> headwater_connect_data::Result<Option<Proxy>> { <Proxy>::from_config(config, prefix, user) }
fn Proxy_traits(a: Box<Proxy>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone> { a }

// headwater_http_client::ProxyConfig
fn ProxyConfig_members(a: &ProxyConfig) { match a { ProxyConfig { host: b0, port: b1, user: b2, password: b3 } => { let _: *const Named<Option<String>> = b0; let _: *const u16 = b1; let _: *const Option<String> = b2; let _: *const Secret = b3; } } }
fn ProxyConfig_declaration(user_setting: &str) -> Declaration<ProxyConfig> { <ProxyConfig>::declaration(user_setting) }
fn ProxyConfig_proxy(this: &ProxyConfig) -> headwater_connect_data::Result<Option<Proxy>, ConfigProblem> { <ProxyConfig>::proxy(this) }
fn ProxyConfig_traits(a: Box<ProxyConfig>) -> Box<impl ?Sized + Send + Sync + Unpin> { a }

// headwater_http_client::delivery::Delivery
fn Delivery_members<D>(a: &headwater_http_client::delivery::Delivery<D>) { match a { headwater_http_client::delivery::Delivery { .. } => {  } } }
fn Delivery_new<D: Destination>(destination: D, retries: Retries, reporter: &ReporterConfig, context: Context) -> headwater_http_client::delivery::Delivery<D> { <headwater_http_client::delivery::Delivery<D>>::new(destination, retries, reporter, context) }
fn Delivery_traits<D>(a: Box<headwater_http_client::delivery::Delivery<D>>) -> Box<impl ?Sized + Send> where D: Send { a }
fn Delivery_traits_2<D>(a: Box<headwater_http_client::delivery::Delivery<D>>) -> Box<impl ?Sized + Sync> where D: Sync { a }
fn Delivery_traits_3<D>(a: Box<headwater_http_client::delivery::Delivery<D>>) -> Box<impl ?Sized + Unpin> where D: Unpin { a }
fn Delivery_traits_4<D: Destination>(a: Box<headwater_http_client::delivery::Delivery<D>>) -> Box<impl ?Sized + SinkTask> { a }

// headwater_http_client::delivery::Destination
fn Destination_send<'life0, 'life1, 'async_trait, This: Destination>(this: &'life0 mut This, records: &'life1 [SinkRecord]) -> std::pin::Pin<Box<dyn Future<Output = Exchange> + Send + 'async_trait>> where This: 'async_trait, 'life0: 'async_trait, 'life1: 'async_trait { <This as Destination>::send(this, records) }
fn Destination_omits<This: Destination>(this: &This, a1: &SinkRecord) -> bool { <This as Destination>::omits(this, a1) }
fn Destination_reject<This: Destination>(this: &This, index: usize, record: &SinkRecord, error: &ConnectError, put: &mut PutContext) -> headwater_connect_data::Result<()> { <This as Destination>::reject(this, index, record, error, put) }
fn Destination_supertraits<This: Destination>(a: This) -> impl Send { a }
const _: () = { struct Own<This>(*const This); impl<This: Destination> Destination for Own<This> where Self: Send { fn send<'life0, 'life1, 'async_trait>(self: &'life0 mut Self, records: &'life1 [SinkRecord]) -> std::pin::Pin<Box<dyn Future<Output = Exchange> + Send + 'async_trait>> where Self: 'async_trait, 'life0: 'async_trait, 'life1: 'async_trait { loop {} } fn reject(self: &Self, index: usize, record: &SinkRecord, error: &ConnectError, put: &mut PutContext) -> headwater_connect_data::Result<()> { loop {} } } };
const _: () = { struct Own<This>(*const This); impl<This: Destination> Destination for Own<This> where Self: Send { fn send<'life0, 'life1, 'async_trait>(self: &'life0 mut Self, records: &'life1 [SinkRecord]) -> std::pin::Pin<Box<dyn Future<Output = Exchange> + Send + 'async_trait>> where Self: 'async_trait, 'life0: 'async_trait, 'life1: 'async_trait { loop {} } fn reject(self: &Self, index: usize, record: &SinkRecord, error: &ConnectError, put: &mut PutContext) -> headwater_connect_data::Result<()> { loop {} } fn omits(self: &Self, _record: &SinkRecord) -> bool { loop {} } } };
fn Destination_dyn(_: &dyn Destination) {  }

// headwater_http_client::delivery::Exchange
fn Exchange_members(a: &Exchange) { match a { Exchange { count: b0, response: b1, result: b2, is_retried: b3 } => { let _: *const usize = b0; let _: *const Option<Response> = b1; let _: *const headwater_connect_data::Result<()> = b2; let _: *const bool = b3; } } }
fn Exchange_without_response(count: usize, result: headwater_connect_data::Result<()>) -> Exchange { <Exchange>::without_response(count, result) }
fn Exchange_traits(a: Box<Exchange>) -> Box<impl ?Sized + Send + Sync + Unpin> { a }

// headwater_http_client::Token
fn Token_members(a: &Token) { match a { Token { .. } => {  } } }
fn Token_from_response(response: Response) -> headwater_connect_data::Result<Token> { <Token>::from_response(response) }
fn Token_field<'this>(this: &'this Token, name: &str) -> headwater_connect_data::Result<&'this str> { <Token>::field(this, name) }
fn Token_traits(a: Box<Token>) -> Box<impl ?Sized + Send + Sync + Unpin> { a }

// headwater_http_client::Response
fn Response_members(a: &Response) { match a { Response { status: b0, headers: b1, body: b2, url: b3, .. } => { let _: *const headwater_http_client::StatusCode = b0; let _: *const reqwest::header::HeaderMap = b1; let _: *const Vec<u8> = b2; let _: *const headwater_http_client::Url = b3; } } }
fn Response_header<'this>(this: &'this Response, name: &str) -> Option<&'this str> { <Response>::header(this, name) }
fn Response_is_retriable(this: &Response) -> bool { <Response>::is_retriable(this) }
fn Response_date(this: &Response) -> Option<std::time::SystemTime> { <Response>::date(this) }
fn Response_retry_after(this: &Response) -> Option<std::time::Duration> { <Response>::retry_after(this) }
fn Response_error(this: &Response) -> ConnectError { <Response>::error(this) }
fn Response_success(this: Response) -> headwater_connect_data::Result<Response> { <Response>::success(this) }
fn Response_content<'this>(this: &'this Response) -> (&'this [u8],) { let returned = (<Response>::content(this),); returned }
fn Response_unexpected(this: &Response, expected: &str, why: impl std::fmt::Display) -> ConnectError { <Response>::unexpected(this, expected, why) }
fn Response_traits(a: Box<Response>) -> Box<impl ?Sized + Send + Sync + Unpin + std::fmt::Debug> { a }

// headwater_http_client::is_retriable
fn is_retriable(status: u16) -> bool { headwater_http_client::is_retriable(status) }

// headwater_http_client::Retries
fn Retries_members(a: &Retries) { match a { Retries { .. } => {  } } }
fn Retries_new(max_retries: u32, backoff: std::time::Duration) -> Retries { <Retries>::new(max_retries, backoff) }
fn Retries_wait(this: &mut Retries, retry_after: Option<std::time::Duration>) -> impl Future<Output = bool> { <Retries>::wait(this, retry_after) }
fn Retries_wait_is_send(this: &mut Retries, retry_after: Option<std::time::Duration>) { send(<Retries>::wait(this, retry_after)) }
fn Retries_wait_is_sync(this: &mut Retries, retry_after: Option<std::time::Duration>) { sync(<Retries>::wait(this, retry_after)) }
fn Retries_back_off(this: &mut Retries, retry_after: Option<std::time::Duration>, put: &mut PutContext) -> impl Future<Output = bool> { <Retries>::back_off(this, retry_after, put) }
fn Retries_back_off_is_send(this: &mut Retries, retry_after: Option<std::time::Duration>, put: &mut PutContext) { send(<Retries>::back_off(this, retry_after, put)) }
fn Retries_back_off_is_sync(this: &mut Retries, retry_after: Option<std::time::Duration>, put: &mut PutContext) { sync(<Retries>::back_off(this, retry_after, put)) }
fn Retries_traits(a: Box<Retries>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + Copy + std::fmt::Debug> { a }

// headwater_http_client::test_server::Reply
fn Reply_members(a: &Reply) { match a { Reply { .. } => {  } } }
fn Reply_new(status: u16, body: impl std::string::ToString) -> Reply { <Reply>::new(status, body) }
fn Reply_header(this: Reply, name: &'static str, value: &str) -> Reply { <Reply>::header(this, name, value) }
fn Reply_traits(a: Box<Reply>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug> { a }

// headwater_http_client::test_server::Request
fn Request_members(a: &headwater_http_client::test_server::Request) { match a { headwater_http_client::test_server::Request { method: b0, target: b1, headers: b2, body: b3 } => { let _: *const String = b0; let _: *const String = b1; let _: *const reqwest::header::HeaderMap = b2; let _: *const String = b3; } } }
fn Request_header<'this>(this: &'this headwater_http_client::test_server::Request, name: &str) -> (&'this str,) { let returned = (<headwater_http_client::test_server::Request>::header(this, name),); returned }
fn Request_parameter(this: &headwater_http_client::test_server::Request, name: &str) -> Option<String> { <headwater_http_client::test_server::Request>::parameter(this, name) }
fn Request_traits(a: Box<headwater_http_client::test_server::Request>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug> { a }

// headwater_http_client::test_server::TestServer
fn TestServer_members<S>(a: &TestServer<S>) { match a { TestServer { .. } => {  } } }
fn TestServer_start<S: Send + 'static>(state: S, handler: fn(&mut S, headwater_http_client::test_server::Request) -> Reply) -> impl Future<Output = TestServer<S>> { <TestServer<S>>::start(state, handler) }
fn TestServer_start_is_send<S: Send + 'static + Send + Sync>(state: S, handler: fn(&mut S, headwater_http_client::test_server::Request) -> Reply) { send(<TestServer<S>>::start(state, handler)) }
fn TestServer_start_is_sync<S: Send + 'static + Send + Sync>(state: S, handler: fn(&mut S, headwater_http_client::test_server::Request) -> Reply) { sync(<TestServer<S>>::start(state, handler)) }
fn TestServer_url<'this, S: Send + 'static>(this: &'this TestServer<S>) -> (&'this str,) { let returned = (<TestServer<S>>::url(this),); returned }
fn TestServer_state<'this, S: Send + 'static>(this: &'this TestServer<S>) -> std::sync::MutexGuard<'this, S> { <TestServer<S>>::state(this) }
fn TestServer_traits<S>(a: Box<TestServer<S>>) -> Box<impl ?Sized + Send + Sync> where S: Send { a }
fn TestServer_traits_2<S>(a: Box<TestServer<S>>) -> Box<impl ?Sized + Unpin> { a }

// headwater_http_client::Tls
fn Tls_members(a: &Tls) { match a { Tls { .. } => {  } } }
fn Tls_config_def(prefix: &str) -> ConfigDef { <Tls>::config_def(prefix) }
fn Tls_from_config(config: &Config, prefix: &str, context: &Context) -> headwater_connect_data::Result<Tls> { <Tls>::from_config(config, prefix, context) }
fn Tls_load(config: &TlsConfig, context: &Context) -> headwater_connect_data::Result<Tls, ConfigProblem> { <Tls>::load(config, context) }
fn Tls_system() -> Tls { <Tls>::system() }
fn Tls_traits(a: Box<Tls>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug> { a }

// headwater_http_client::TlsConfig
fn TlsConfig_members(a: &TlsConfig) { match a { TlsConfig { trust_store: b0, trust_store_password: b1, trust_store_type: b2, trusted_certificates: b3, key_store: b4, key_store_password: b5, key_store_type: b6, certificate_chain: b7, key: b8, key_password: b9, protocols: b10, cipher_suites: b11, host_name_check: b12 } => { let _: *const Named<String> = b0; let _: *const Secret = b1; let _: *const String = b2; let _: *const Secret = b3; let _: *const Named<String> = b4; let _: *const Secret = b5; let _: *const String = b6; let _: *const Secret = b7; let _: *const Secret = b8; let _: *const Secret = b9; let _: *const Named<Vec<String>> = b10; let _: *const Vec<String> = b11; let _: *const Option<String> = b12; } } }
fn TlsConfig_declaration() -> Declaration<TlsConfig> { <TlsConfig>::declaration() }
fn TlsConfig_traits(a: Box<TlsConfig>) -> Box<impl ?Sized + Send + Sync + Unpin> { a }

// headwater_http_client::check_url
fn check_url(text: &str) -> headwater_connect_data::Result<()> { headwater_http_client::check_url(text) }

// headwater_http_client::origin
fn origin(url: &headwater_http_client::Url) -> String { headwater_http_client::origin(url) }

// headwater_http_client::parse_url
fn parse_url(text: &str) -> headwater_connect_data::Result<headwater_http_client::Url> { headwater_http_client::parse_url(text) }

// headwater_http_client::push_encoded
fn push_encoded(url: &mut String, text: &str) { headwater_http_client::push_encoded(url, text) }
