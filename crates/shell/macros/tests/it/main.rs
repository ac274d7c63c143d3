//! A function with `#[boxed]` behaves as the plain `async fn`, but its state is not part of its
//! caller's future.

use std::future::pending;
use std::pin::pin;
use std::rc::Rc;
use std::task::{Context, Poll, Waker};

use headwater_macros::boxed;

fn poll_once<F: Future>(future: F) -> Poll<F::Output> {
    pin!(future).poll(&mut Context::from_waker(Waker::noop()))
}

struct Names(Vec<String>);

impl Names {
    #[boxed(Send)]
    async fn add(&mut self, names: &[&str], mut count: usize) -> usize {
        self.0.extend(names.iter().map(|name| (*name).to_owned()));
        count += names.len();
        count
    }
}

#[boxed]
async fn wait_with_buffer(_guard: Rc<()>) -> u8 {
    let buffer = [0; 4096];
    buffer[pending::<usize>().await]
}

#[test]
fn the_body_runs_when_the_future_is_polled() {
    let mut names = Names(Vec::new());
    let unpolled: Box<dyn Send> = Box::new(names.add(&["a"], 0));
    drop(unpolled);
    assert_eq!(poll_once(names.add(&["b", "c"], 1)), Poll::Ready(3));
    assert_eq!(names.0, ["b", "c"]);
}

#[test]
fn an_unused_argument_lives_until_the_future_is_dropped() {
    let guard = Rc::new(());
    let mut future = Box::pin(wait_with_buffer(Rc::clone(&guard)));
    assert_eq!(poll_once(&mut future), Poll::Pending);
    assert_eq!(Rc::strong_count(&guard), 2);
    drop(future);
    assert_eq!(Rc::strong_count(&guard), 1);
}

#[test]
fn the_state_of_the_body_is_on_the_heap() {
    assert!(size_of_val(&wait_with_buffer(Rc::new(()))) < 100);
}
