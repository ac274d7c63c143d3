//! Fetched bytes into records.

use std::fmt::Debug;
use std::ops::Range;
use std::rc::Rc;

use headwater_client::Error;
use headwater_client::machine::decode::{Fetched, Located};
use headwater_records::{BatchBuilder, BatchOptions, Scratch};

type New = fn(Rc<Vec<u8>>, Range<usize>, i64, Option<Vec<(i64, i64)>>, bool) -> Fetched;

pub fn check() -> Result<(), Error> {
    has! {
        Located: Clone, Debug;
        Fetched: Debug;
    }
    are! {
        New = Fetched::new;
        fn(&Fetched) -> i64 = Fetched::end, Fetched::position;
        fn(
            &mut Fetched, usize, &mut Scratch, &mut Vec<Located>
        ) -> Result<(), Error> = Fetched::take;
        fn(&mut Fetched, &mut Scratch) -> Result<Option<Located>, Error> = Fetched::take_one;
        fn(&Fetched) -> bool = Fetched::is_done;
    }
    let mut builder = BatchBuilder::new(BatchOptions::default());
    builder.append(7, Some(b"k"), Some(b"v"), &[]);
    let bytes = Rc::new(builder.build());
    let range = 0..bytes.len();
    let mut fetched = Fetched::new(bytes, range, 0, None, true);
    let Located {
        offset,
        leader_epoch: _,
        timestamp,
        log_append_time,
        key,
        value,
        headers,
        source,
    } = fetched.take_one(&mut Scratch::new())?.expect("a record");
    assert_eq!((offset, timestamp, log_append_time, headers.len()), (0, 7, false, 0));
    assert_eq!(
        (&source[key.expect("a key")], &source[value.expect("a value")]),
        (&b"k"[..], &b"v"[..])
    );
    Ok(())
}
