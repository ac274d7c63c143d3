//! Uses the two methods that release 0.4.0 gained after `v0_4_0` was recorded.
#![allow(dead_code, reason = "the compiler checks these calls, and no test makes them")]

use headwater_client::{Admin, Consumer, Result};

async fn confirm_brokers(admin: &Admin) -> Result<()> {
    admin.confirm_brokers().await
}

async fn confirm_leaders(consumer: &Consumer, admin: &Admin, topics: Vec<String>) -> Result<()> {
    consumer.confirm_leaders(admin, topics).await
}
