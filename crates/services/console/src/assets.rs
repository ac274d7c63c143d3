//! The built pages, embedded in the binary. `web/` has their sources.

use std::io::Read as _;
use std::sync::Arc;

use axum::extract::State;
use axum::http::{HeaderMap, Method, StatusCode, Uri, header};
use axum::response::{IntoResponse as _, Response};
use base64::prelude::{BASE64_STANDARD, Engine as _};
use flate2::read::GzDecoder;
use sha2::{Digest as _, Sha256};

use crate::api::ApiError;
use crate::console::Console;
use crate::error::Result;

#[derive(rust_embed::Embed)]
#[folder = "assets"]
#[allow_missing = true]
struct Assets;

const INDEX: &str = "index.html";
/// The path prefix of the files that the web UI's build generates. File names under its
/// `immutable/` contain a content hash.
const BUILD_DIRECTORY: &str = "_app/";

/// The Content-Security-Policy directives that work only in an HTTP header. `index.html` contains
/// the rest of the policy, with the hash of its start script.
const PAGE_POLICY: &str =
    "frame-ancestors 'none'; base-uri 'none'; object-src 'none'; form-action 'self'";
/// The Content-Security-Policy of all responses except the HTML page. It lets no script run.
pub(crate) const DATA_POLICY: &str = "default-src 'none'; frame-ancestors 'none'";

/// Serves an embedded file. Other paths get `index.html`, which does client-side routing.
pub(crate) async fn serve(
    State(console): State<Arc<Console>>,
    method: Method,
    uri: Uri,
    request: HeaderMap,
) -> Result<Response> {
    let path = uri.path().trim_start_matches('/');
    let absent = || ApiError::not_found(format!("There is no {method} {}.", uri.path()));
    if path.starts_with("api/") || !matches!(method, Method::GET | Method::HEAD) {
        return Err(absent());
    }

    // Scripts and styles are embedded in compressed form.
    let compressed = Assets::get(&format!("{path}.gz"));
    let is_compressed = compressed.is_some();
    let (name, mut file) = match compressed.or_else(|| Assets::get(path)) {
        Some(file) => (path, file),
        None if path.starts_with(BUILD_DIRECTORY) => return Err(absent()),
        None => (INDEX, Assets::get(INDEX).ok_or_else(absent)?),
    };
    let mut hash = file.metadata.sha256_hash();
    let base = console.context.base_path();
    if name == INDEX && !base.is_empty() {
        file.data = with_base_path(&String::from_utf8_lossy(&file.data), base).into_bytes().into();
        hash = Sha256::digest(&file.data).into();
    }

    let tag = format!("W/\"{}\"", crate::records::hex(&hash[..12]));
    let is_immutable = name.starts_with("_app/immutable/");
    let headers = [
        (header::CONTENT_TYPE, content_type(name)),
        (
            header::CACHE_CONTROL,
            if is_immutable { "public, max-age=31536000, immutable" } else { "no-cache" },
        ),
        (header::CONTENT_SECURITY_POLICY, if name == INDEX { PAGE_POLICY } else { DATA_POLICY }),
        (header::REFERRER_POLICY, "same-origin"),
        (header::VARY, "Accept-Encoding"),
        (header::ETAG, &tag),
    ];

    let value = |name| request.get(name).and_then(|it| it.to_str().ok()).unwrap_or_default();
    if value(header::IF_NONE_MATCH).contains(&tag) {
        return Ok((StatusCode::NOT_MODIFIED, headers).into_response());
    }
    if !is_compressed {
        return Ok((headers, file.data).into_response());
    }
    if accepts_gzip(value(header::ACCEPT_ENCODING)) {
        return Ok((headers, [(header::CONTENT_ENCODING, "gzip")], file.data).into_response());
    }

    let mut body = Vec::new();
    GzDecoder::new(&*file.data).read_to_end(&mut body).expect("`web/run` compressed the file");
    Ok((headers, body).into_response())
}

/// Whether an `Accept-Encoding` header lists gzip with a weight above zero.
fn accepts_gzip(encodings: &str) -> bool {
    encodings.split(',').any(|encoding| {
        let (name, weight) = encoding.split_once(';').unwrap_or((encoding, ""));
        let is_refused = weight.split_once('=').is_some_and(|(_, q)| q.trim().parse() == Ok(0.0));
        name.trim().eq_ignore_ascii_case("gzip") && !is_refused
    })
}

/// Inserts the base path into the HTML page, including SvelteKit's start script, and updates that
/// script's hash in the Content-Security-Policy.
fn with_base_path(page: &str, base: &str) -> String {
    let script_hash = |page: &str| {
        let script = page.split_once("<script>").and_then(|(_, rest)| rest.split_once("</script>"));
        BASE64_STANDARD.encode(Sha256::digest(script.unwrap_or_default().0))
    };
    let moved = page
        .replace("\"/", &format!("\"{base}/"))
        .replace("base: \"\"", &format!("base: \"{base}\""));
    moved.replace(&script_hash(page), &script_hash(&moved))
}

fn content_type(name: &str) -> &'static str {
    match name.rsplit('.').next() {
        Some("html") => "text/html; charset=utf-8",
        Some("js") => "text/javascript; charset=utf-8",
        Some("css") => "text/css; charset=utf-8",
        Some("json") => "application/json",
        Some("svg") => "image/svg+xml",
        Some("png") => "image/png",
        Some("woff2") => "font/woff2",
        _ => "text/plain; charset=utf-8",
    }
}
