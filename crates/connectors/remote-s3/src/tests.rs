use std::collections::VecDeque;

use headwater_http_client::test_server::{Reply, Request, TestServer};
use headwater_runtime::{RealConfig, RealGround};
use tokio::sync::oneshot;

use super::*;

type Server = TestServer<(VecDeque<Reply>, Vec<Request>)>;

/// A bucket whose server sends these responses in order, and records the requests.
async fn bucket(replies: Vec<Reply>) -> (Bucket, Server) {
    let server = Server::start((replies.into(), Vec::new()), |(replies, requests), request| {
        requests.push(request);
        replies.pop_front().unwrap()
    })
    .await;
    let settings = [
        ("s3.bucket.name", "logs"),
        ("s3.region", "test"),
        ("s3.endpoint.url", server.url()),
        ("s3.storage.class", "STANDARD_IA"),
        ("aws.access.key.id", "id"),
        ("aws.secret.access.key", "secret"),
    ];
    let settings = settings.map(|(name, value)| (name.to_owned(), value.to_owned()));
    (config::open(&settings.into()).unwrap(), server)
}

fn error(status: u16, code: &str) -> Reply {
    Reply::new(status, format!("<Error><Code>{code}</Code></Error>"))
}

#[tokio::test]
async fn only_a_missing_key_is_not_found() {
    for (code, is_missing) in [("NoSuchKey", true), ("NoSuchBucket", false), ("", false)] {
        let (bucket, _server) = bucket(vec![error(404, code); 2]).await;
        let error = bucket.get("a", None).await.unwrap_err();
        assert_eq!(matches!(error, StoreError::NotFound), is_missing, "{code}");
        assert_eq!(bucket.delete("a").await.is_ok(), is_missing, "{code}");
    }
}

#[tokio::test]
async fn a_range_ends_with_the_object() {
    let short = Reply::new(206, "cd").header("content-range", "bytes 2-3/4");
    let (bucket, _server) = bucket(vec![short, error(416, "InvalidRange")]).await;
    assert_eq!(bucket.get("a", Some(2..9)).await.unwrap(), b"cd");
    assert_eq!(bucket.get("a", Some(4..9)).await.unwrap(), b"");
}

#[tokio::test]
async fn an_upload_has_the_storage_class_and_is_not_hashed() {
    let (bucket, server) = bucket(vec![Reply::new(200, "").header("etag", "1")]).await;
    bucket.put("a", vec![1]).await.unwrap();
    let request = server.state().1.remove(0);
    assert_eq!(request.header("x-amz-storage-class"), "STANDARD_IA");
    assert_eq!(request.header("x-amz-content-sha256"), "UNSIGNED-PAYLOAD");
}

#[tokio::test]
async fn an_error_body_with_status_200_fails_a_completion() {
    let (bucket, _server) = bucket(vec![error(200, "InvalidPart"), Reply::new(404, "")]).await;
    let result = bucket.complete_upload("a", "1".to_owned(), vec!["tag".to_owned()]).await;
    let Err(StoreError::Client(cause)) = result else { panic!("{result:?}") };
    let cause = cause.downcast_ref::<ConnectError>().unwrap();
    assert!(cause.find_source::<object_store::Error>().is_some(), "{cause}");
}

#[tokio::test]
async fn only_the_uploads_of_the_key_are_aborted() {
    let listing = "<Upload><Key>t/a</Key><UploadId>1</UploadId></Upload><Upload><Key>t/ab</Key><UploadId>2</UploadId></Upload>";
    let (bucket, server) = bucket(vec![Reply::new(200, listing), Reply::new(204, "")]).await;
    bucket.abort_uploads("t/a").await.unwrap();
    let requests: Vec<_> =
        server.state().1.iter().map(|it| format!("{} {}", it.method, it.target)).collect();
    assert_eq!(requests, ["GET /logs?uploads=&prefix=t%2Fa", "DELETE /logs/t/a?uploadId=1"]);
}

#[tokio::test]
async fn a_refused_listing_of_uploads_is_not_an_error() {
    for (status, code, is_ok) in
        [(403, "AccessDenied", true), (501, "NotImplemented", true), (503, "SlowDown", false)]
    {
        let (bucket, _server) = bucket(vec![error(status, code)]).await;
        assert_eq!(bucket.abort_uploads("a").await.is_ok(), is_ok, "{code}");
    }
}

#[test]
fn an_error_quotes_the_invalid_value_unchanged() {
    RealGround::start(&RealConfig::default()).unwrap().block_on(|runtime| async move {
        let settings = [("s3.bucket.name", "logs"), ("s3.region", "worker/1")];
        let settings = settings.map(|(name, value)| (name.to_owned(), value.to_owned()));
        let error = S3Store::new(&runtime, &settings.into(), "").unwrap_err();
        assert!(error.message().contains("worker/1"), "{error}");
    });
}

#[test]
fn a_worker_survives_a_panic_and_cancels_abandoned_requests() {
    RealGround::start(&RealConfig::default()).unwrap().block_on(|runtime| async move {
        let worker = Worker::start(&runtime).unwrap();
        assert!(worker.run::<()>(Box::pin(async { panic!("deliberate") })).await.is_err());
        let (held, released) = oneshot::channel::<()>();
        drop(worker.run::<()>(Box::pin(async move {
            let _held = held;
            std::future::pending().await
        })));
        assert!(runtime.timeout(std::time::Duration::from_secs(60), released).await.is_ok());
        assert_eq!(worker.run(Box::pin(async { Ok(1) })).await.unwrap(), 1);
    });
}
