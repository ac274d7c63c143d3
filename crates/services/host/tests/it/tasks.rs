//! Tests of the service host's named background tasks, its detection of stored work, its state
//! directory and its shutdown order.

use std::net::TcpListener;
use std::sync::Mutex;

use axum::Router;
use axum::extract::State;
use axum::routing::get;
use headwater_host::{Context, Host, Service};
use headwater_test_broker::TestBroker;
use headwater_testkit::wait_until;

use crate::support::{ECHO, get_from, options, send};

#[test]
fn a_failed_task_shows_in_health_until_it_runs_again() {
    static FAILING: Service = Service::new("failing", "/failing", |context| {
        context.spawn("reader", async |_| panic!("a bug in a task"));
        let again =
            async |State(context): State<Context>| context.spawn("reader", async |_| Ok(()));
        Router::new().route("/again", get(again)).with_state(context)
    });
    let host = Host::open(&[&FAILING], &options("127.0.0.1:1")).unwrap();
    wait_until("the failure is seen", || get_from(&host, "/health").status == 503);
    get_from(&host, "/metrics")
        .assert(200, r#"headwater_services_task_failed{task="failing/reader"} 1"#);
    get_from(&host, "/failing/again").assert(200, "");
    get_from(&host, "/health").assert(200, "healthy");
}

#[test]
fn a_shutdown_finishes_requests_before_it_stops_tasks() {
    static EVENTS: Mutex<Vec<&str>> = Mutex::new(Vec::new());
    static SLOW: Service = Service::new("slow", "/slow", |context| {
        context.spawn("writer", async |shutdown| {
            shutdown.cancelled().await;
            EVENTS.lock().unwrap().push("task stopped");
            Ok(())
        });
        let slow = async || {
            EVENTS.lock().unwrap().push("request began");
            tokio::time::sleep(std::time::Duration::from_millis(300)).await;
            EVENTS.lock().unwrap().push("request ended");
        };
        Router::new().route("/", get(slow))
    });
    let patient = options("127.0.0.1:1").set("headwater.services.shutdown.timeout.ms", "120000");
    let host = Host::open(&[&SLOW], &patient).unwrap();
    let url = host.url().to_owned();
    let request = std::thread::spawn(move || send(&url, "GET /slow", &[], ""));
    wait_until("the request began", || !EVENTS.lock().unwrap().is_empty());
    drop(host);
    assert_eq!(*EVENTS.lock().unwrap(), ["request began", "request ended", "task stopped"]);
    request.join().unwrap().assert(200, "");
}

#[test]
fn a_task_that_does_not_stop_does_not_hold_the_shutdown() {
    static STUCK: Service = Service::new("stuck", "/stuck", |context| {
        context.spawn("forever", |_| std::future::pending());
        Router::new()
    });
    let hasty = options("127.0.0.1:1").set("headwater.services.shutdown.timeout.ms", "50");
    let host = Host::open(&[&STUCK], &hasty).unwrap();
    let stop = std::thread::spawn(move || drop(host));
    wait_until("the host stopped", || stop.is_finished());
}

#[test]
fn an_unused_service_opens_no_connection() {
    let broker = TcpListener::bind("127.0.0.1:0").unwrap();
    broker.set_nonblocking(true).unwrap();
    let host = Host::open(&[&ECHO], &options(&broker.local_addr().unwrap().to_string())).unwrap();
    for path in ["/", "/health", "/metrics", "/echo/me", "/echo/write/t"] {
        get_from(&host, path).assert(200, "");
    }
    drop(host);
    assert!(broker.accept().is_err());
}

#[test]
fn stored_work_resumes_only_if_its_topic_exists() {
    static RESUMED: Mutex<Vec<std::path::PathBuf>> = Mutex::new(Vec::new());
    static STORED: Service = Service::new("stored", "/stored", |context| {
        context.resume_if_topic_exists("missing", async |_| {
            RESUMED.lock().unwrap().push("missing".into());
            Ok(())
        });
        context.clone().resume_if_topic_exists("present", async move |_| {
            let directory = context.state_directory().await?;
            RESUMED.lock().unwrap().push(directory);
            Ok(())
        });
        let topics = async |caller: headwater_host::Caller| {
            caller.clients().admin().unwrap().list_topics().await.unwrap().len().to_string()
        };
        Router::new().route("/topics", get(topics))
    });

    let broker = TestBroker::builder().topic("present", 1).start().unwrap();
    let parent = headwater_testkit::TempDir::new("host");
    let directory = parent.join("data.services");
    let options = options(broker.bootstrap_servers())
        .set("headwater.services.resume.interval.ms", "0")
        .set("headwater.services.dir", directory.to_str().unwrap());
    let host = Host::open(&[&STORED], &options).unwrap();

    wait_until("all tasks ended", || {
        get_from(&host, "/metrics").body.contains("headwater_services_tasks 0")
    });
    get_from(&host, "/health").assert(200, "healthy");
    assert_eq!(get_from(&host, "/stored/topics").body, "1");

    let resumed = RESUMED.lock().unwrap();
    assert!(
        resumed.len() == 1 && resumed[0].is_dir() && resumed[0].ends_with("stored"),
        "{resumed:?}"
    );

    headwater_host::delete_state(&directory).unwrap();
    assert!(!directory.exists());
}
